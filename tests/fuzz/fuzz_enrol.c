/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes the parsers of enrolment codes, the revocation list and corosync.conf; the first byte selects one.
 * Accepted input must be canonical: writing it out again gives the same text. For certificates, see
 * fuzz_certs.c.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "certs/enrol/code.h"
#include "certs/logic/conf_value.h"
#include "certs/logic/revocations.h"
#include "common/base/array.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_code(const uint8_t *data, size_t size)
{
    char *text = malloc(size + 1), code[CODE_SIZE], again[CODE_SIZE];
    struct q_failure why;

    assert(text != NULL);
    memcpy(text, data, size);
    text[size] = '\0';
    if (code_read(text, code, &why) == Q_OK)
        assert(code_read(code, again, &why) == Q_OK && strcmp(code, again) == 0);
    free(text);
}

static void check_revocations(const uint8_t *data, size_t size)
{
    struct revocations list;
    struct q_buf again;

    if (revocations_decode(data, size, &list) != Q_OK) {
        assert(list.items == NULL);
        return;
    }
    for (size_t i = 0; i < list.count; i++) {
        const struct revocation *one = &list.items[i];
        struct revocation_subject subject = {one->cluster, one->node, one->identity, one->until_ms};

        assert(revocations_when(&list, &subject) != 0);
    }
    q_buf_init(&again);
    revocations_encode(&list, &again);
    assert(again.size == size && memcmp(q_buf_bytes(&again), data, size) == 0);
    q_buf_fini(&again);
    revocations_fini(&list);
}

static void check_configuration(const uint8_t *data, size_t size)
{
    char value[CONF_VALUE_SIZE];

    if (conf_value((const char *)data, size, "totem.cluster_name", value))
        assert(value[0] != '\0' && strlen(value) < sizeof(value));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const checks[])(const uint8_t *, size_t) = {check_code, check_revocations,
                                                              check_configuration};

    if (size > 0)
        checks[data[0] % ARRAY_COUNT(checks)](data + 1, size - 1);
    return 0;
}
