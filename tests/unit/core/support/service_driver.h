/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Drives a single service, for the tests of cmap, cfg and others. It builds requests as the client libraries
 * do, with garbage as padding, and on the heap so that overreads are detected. It also inspects the outbox
 * after a step. The outbox and the request belong to the driver, and are valid until the next step.
 */
#ifndef QUORATE_TESTS_UNIT_CORE_SUPPORT_SERVICE_DRIVER_H
#define QUORATE_TESTS_UNIT_CORE_SUPPORT_SERVICE_DRIVER_H

#include "core/services/outbox.h"
#include "core/services/service.h"

#define DRIVER_REQUEST_MAX 20000

struct service_driver {
    void (*step)(void *service, const struct service_event *event, struct outbox *out);
    void *service;
    uint64_t now_ms;
    struct outbox out;
    uint8_t request[DRIVER_REQUEST_MAX];
    size_t request_size;
    uint8_t *sent;
};

void driver_init(struct service_driver *driver, void *service,
                 void (*step)(void *service, const struct service_event *event, struct outbox *out));
void driver_fini(struct service_driver *driver);

void driver_step(struct service_driver *driver, struct service_event event);
void driver_connect(struct service_driver *driver, uint64_t conn);
void driver_gone(struct service_driver *driver, uint64_t conn);
void driver_time(struct service_driver *driver, uint64_t now_ms);
/* Delivers a ring message, which starts with its exec header, from a heap copy of the exact size. */
void driver_deliver(struct service_driver *driver, uint32_t sender, enum totem_order order, const void *bytes,
                    size_t size);

/* Starts a request of `size` bytes: writes its header, and fills the rest with garbage. */
void request_begin(struct service_driver *driver, int32_t id, size_t size);
void request_u8(struct service_driver *driver, size_t offset, uint8_t value);
void request_u32(struct service_driver *driver, size_t offset, uint32_t value);
void request_u64(struct service_driver *driver, size_t offset, uint64_t value);
void request_bytes(struct service_driver *driver, size_t offset, const void *bytes, size_t size);
/* Writes a name field of 264 bytes: a 16-bit length, padding, and 256 bytes of text. */
void request_name(struct service_driver *driver, size_t offset, const char *name);
/* Sends the request that has been built. */
void request_send(struct service_driver *driver, uint64_t conn);

/* Sends only the first `size` bytes of the request. */
void request_send_part(struct service_driver *driver, uint64_t conn, size_t size);

/* Returns the outbox item number `n` (from 0) of this type, or NULL if there are fewer. */
const struct outbox_item *out_item(const struct service_driver *driver, enum outbox_type type, size_t n);
size_t out_count(const struct service_driver *driver, enum outbox_type type);
const uint8_t *out_bytes(const struct service_driver *driver, const struct outbox_item *item);
/* Returns the text of a task or note, NUL-terminated and valid until the next call. */
const char *out_text(const struct service_driver *driver, const struct outbox_item *item);
/* Asserts that the outbox has exactly one answer, with this header and zero padding. Returns its bytes. */
const uint8_t *out_answer(const struct service_driver *driver, uint64_t conn, int32_t id, size_t size,
                          enum cs_error error);
/* Asserts that task number `n` (from 0) in the outbox is of this kind, and returns it. */
const struct outbox_item *out_task(const struct service_driver *driver, size_t n, enum outbox_task task);

#endif
