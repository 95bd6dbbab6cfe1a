/* SPDX-License-Identifier: BSD-3-Clause */

#include "core/services/cmap/machine.h"

/* Updates service->sampled from the current statistics. */
static enum cs_error take_sample(struct cmap_service *service, struct cmap_changes *changes)
{
    const struct cmap_store *now = &service->statistics;
    enum cs_error error = cmap_store_prune(&service->sampled, "", cmap_store_has, now, changes);
    struct cmap_value value;
    const char *name = "";

    while (error == CS_ERROR_OK && (name = cmap_store_next(now, "", name, &value)) != NULL)
        error = cmap_store_set(&service->sampled, name, value, changes);
    return error;
}

static void forget_sample(struct cmap_service *service)
{
    cmap_store_fini(&service->sampled);
    service->sample_at_ms = SERVICE_NEVER;
}

void cmap_sample_tidy(struct cmap_service *service)
{
    if (service->sample_at_ms != SERVICE_NEVER && service->sampled.handle_count == 0)
        forget_sample(service);
}

enum cs_error cmap_sample_tracker_add(struct cmap_service *service, struct cmap_connection *connection,
                                      uint64_t now_ms, const char *name, uint32_t bits, uint64_t cookie,
                                      uint64_t *handle)
{
    enum cs_error error;

    if ((bits & CMAP_ON_PREFIX) != 0) {
        /* Trackers of a prefix are notified of new and deleted keys, not of each changed number. */
        if ((bits & CMAP_ON_ADD) == 0 || (bits & CMAP_ON_DELETE) == 0)
            return CS_ERROR_NOT_SUPPORTED;
        bits &= ~(uint32_t)CMAP_ON_MODIFY;
    }
    if (service->sample_at_ms == SERVICE_NEVER) {
        error = take_sample(service, NULL);
        if (error != CS_ERROR_OK) {
            forget_sample(service);
            return error;
        }
        service->sampled_at_ms = now_ms;
        service->sample_at_ms = now_ms + CMAP_SAMPLE_INTERVAL_MS;
    }
    error = cmap_tracker_add(&service->sampled, &connection->sampled, name, bits, cookie, handle);
    cmap_sample_tidy(service);
    return error;
}

enum cs_error cmap_sample_tracker_remove(struct cmap_service *service, struct cmap_connection *connection,
                                         uint64_t handle, uint64_t *cookie)
{
    enum cs_error error = cmap_tracker_remove(&service->sampled, &connection->sampled, handle, cookie);

    cmap_sample_tidy(service);
    return error;
}

enum cs_error cmap_sample(struct cmap_service *service, uint64_t now_ms, struct outbox *out)
{
    enum cs_error error;

    if (now_ms < service->sample_at_ms)
        return CS_ERROR_OK;
    service->sampled_at_ms = now_ms;
    service->sample_at_ms = now_ms + CMAP_SAMPLE_INTERVAL_MS;
    error = take_sample(service, &service->changes);
    cmap_service_send_events(service, &service->changes, out);
    cmap_changes_reset(&service->changes);
    return error;
}

void cmap_service_hasten(struct cmap_service *service)
{
    uint64_t soon_ms = service->sampled_at_ms + CMAP_SAMPLE_DISTANCE_MS;

    if (service->sample_at_ms != SERVICE_NEVER && service->sample_at_ms > soon_ms)
        service->sample_at_ms = soon_ms;
}
