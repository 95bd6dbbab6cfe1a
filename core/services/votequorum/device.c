/* SPDX-License-Identifier: BSD-3-Clause */
#include <string.h>

#include "common/base/printable.h"
#include "core/services/votequorum/machine.h"

bool votequorum_device_has(const struct votequorum *vq, uint32_t flags)
{
    return (votequorum_own(vq)->flags & flags) == flags;
}

/* The buffer size for a device name in which every byte needs escaping. */
#define PRINTABLE_NAME_SIZE (4 * VOTEQUORUM_NAME_SIZE + 1)

static void set_name(char name[VOTEQUORUM_NAME_SIZE], const char *from)
{
    memset(name, 0, VOTEQUORUM_NAME_SIZE);
    memcpy(name, from, strnlen(from, VOTEQUORUM_NAME_SIZE - 1));
}

/* ---- the device's state -------------------------------------------------------------------------------- */

/* Stops waiting for the device, so that the synchronisation can continue. */
static void end_wait(struct votequorum *vq)
{
    vq->device_is_awaited = false;
    if (vq->pass_is_due) {
        vq->pass_is_due = false;
        outbox_sync_done(vq->out, SERVICE_VOTEQUORUM);
    }
}

/*
 * Sets the flags of this node's device, and tells all nodes if they changed.
 *
 * A new vote counts once the ring has delivered that message, but a withdrawn vote stops counting at once.
 * The reason is that a ring that has lost a member delivers nothing until the next ring has formed. For those
 * seconds, this node would otherwise keep using a vote that other nodes may have been given.
 */
static void set_flags(struct votequorum *vq, uint32_t flags)
{
    struct votequorum_node *own = votequorum_own(vq);
    uint32_t before = own->flags;

    own->flags = (before & ~(uint32_t)VOTEQUORUM_DEVICE_FLAGS) | flags;
    if (own->flags == before)
        return;
    votequorum_send_own_info(vq);
    if ((before & ~own->flags & (VOTEQUORUM_FLAG_DEVICE_CAST_VOTE | VOTEQUORUM_FLAG_DEVICE_MASTER_WINS)) != 0)
        votequorum_count(vq, (struct votequorum_question){false, false});
}

static uint32_t device_flags(const struct votequorum *vq)
{
    return votequorum_own(vq)->flags & VOTEQUORUM_DEVICE_FLAGS;
}

/*
 * After a pause, the device's polls count as NO for this many device timeouts. That is enough for an upstream
 * device to notice a silent arbiter, which takes two heartbeats of 0.8 timeouts each.
 */
#define STALE_POLLS_TIMEOUTS 2

bool votequorum_was_paused(struct votequorum *vq, uint64_t since_ms, uint64_t now_ms)
{
    if (now_ms - since_ms < vq->settings.device_timeout_ms)
        return false;
    vq->polls_stale_until_ms = now_ms + STALE_POLLS_TIMEOUTS * (uint64_t)vq->settings.device_timeout_ms;
    return true;
}

void votequorum_await_device(struct votequorum *vq)
{
    char name[PRINTABLE_NAME_SIZE];

    /* Trust the polls again, because a poll that names the new ring cannot be older than that ring. */
    vq->polls_stale_until_ms = 0;
    vq->device_is_awaited =
        votequorum_device_has(vq, VOTEQUORUM_FLAG_DEVICE_REGISTERED | VOTEQUORUM_FLAG_DEVICE_ALIVE);
    if (!vq->device_is_awaited)
        return;
    vq->device_deadline_ms = vq->now_ms + vq->settings.device_sync_timeout_ms;
    printable_text(vq->device_name, strlen(vq->device_name), name, sizeof(name));
    outbox_note(vq->out, SERVICE_VOTEQUORUM, LOG_INFO,
                "the new ring waits for the vote of %s, for up to %u ms", name,
                vq->settings.device_sync_timeout_ms);
}

uint32_t votequorum_device_wait_ms(const struct votequorum *vq)
{
    return votequorum_device_has(vq, VOTEQUORUM_FLAG_DEVICE_CAST_VOTE) ? vq->settings.device_sync_timeout_ms
                                                                       : 0;
}

void votequorum_on_device_time(struct votequorum *vq)
{
    char name[PRINTABLE_NAME_SIZE];

    if (vq->now_ms < vq->device_deadline_ms)
        return;
    vq->device_deadline_ms = SERVICE_NEVER;
    printable_text(vq->device_name, strlen(vq->device_name), name, sizeof(name));
    outbox_note(vq->out, SERVICE_VOTEQUORUM, LOG_WARNING,
                "the device %s is silent, so its vote no longer counts; check corosync-qdevice", name);
    set_flags(vq, device_flags(vq) &
                      ~(uint32_t)(VOTEQUORUM_FLAG_DEVICE_ALIVE | VOTEQUORUM_FLAG_DEVICE_CAST_VOTE));
    end_wait(vq);
}

/* ---- requests ------------------------------------------------------------------------------------------ */

static enum cs_error check_registered(const struct votequorum *vq, const char *name)
{
    if (!votequorum_device_has(vq, VOTEQUORUM_FLAG_DEVICE_REGISTERED))
        return CS_ERROR_NOT_EXIST;
    if (strcmp(name, vq->device_name) != 0)
        return CS_ERROR_INVALID_PARAM;
    return CS_ERROR_OK;
}

/*
 * Registers the device. Unless the result is known at once, the client is answered when the ring has
 * delivered the registration.
 */
void votequorum_register(struct votequorum *vq, uint64_t conn, bool can_send, const char *name)
{
    enum cs_error error = CS_ERROR_OK;

    if (!vq->settings.device_can_operate)
        error = CS_ERROR_ACCESS;
    else if (name[0] == '\0')
        error = CS_ERROR_INVALID_PARAM;
    else if (votequorum_device_has(vq, VOTEQUORUM_FLAG_DEVICE_REGISTERED))
        error = strcmp(name, vq->device_name) == 0 ? CS_ERROR_OK : CS_ERROR_EXIST;
    else if (vq->registering || !can_send)
        error = CS_ERROR_TRY_AGAIN;
    else {
        vq->registering = true;
        vq->registering_conn = conn;
        set_name(vq->registering_name, name);
        votequorum_send_registration(vq, true, name);
        return;
    }
    outbox_answer(vq->out, conn, 0, error);
}

enum cs_error votequorum_unregister(struct votequorum *vq, const char *name)
{
    enum cs_error error = check_registered(vq, name);

    if (error != CS_ERROR_OK)
        return error;
    vq->device_deadline_ms = SERVICE_NEVER;
    set_flags(vq, 0);
    votequorum_send_registration(vq, false, name);
    end_wait(vq);
    return CS_ERROR_OK;
}

enum cs_error votequorum_rename(struct votequorum *vq, const char *name, const char *new_name)
{
    struct votequorum_message message = {.type = VOTEQUORUM_DEVICE_RENAME};
    enum cs_error error = check_registered(vq, name);

    if (error != CS_ERROR_OK)
        return error;
    if (new_name[0] == '\0')
        return CS_ERROR_INVALID_PARAM;
    set_name(message.u.rename.old_name, name);
    set_name(message.u.rename.new_name, new_name);
    votequorum_send(vq, &message);
    return CS_ERROR_OK;
}

enum cs_error votequorum_poll(struct votequorum *vq, const char *name, struct totem_ring_id ring_id,
                              bool vote)
{
    enum cs_error error;
    uint32_t flags;

    if (!vq->settings.device_can_operate)
        return CS_ERROR_ACCESS;
    if (!votequorum_device_has(vq, VOTEQUORUM_FLAG_DEVICE_REGISTERED))
        return CS_ERROR_NOT_EXIST;
    /*
     * A YES for another ring does not count, and does not end the wait for the device. But a NO still
     * withdraws the vote, because an upstream device confirms the NO to the arbiter even if this poll fails.
     */
    if (!totem_ring_equal(&ring_id, &vq->ring_id)) {
        if (!vote && check_registered(vq, name) == CS_ERROR_OK)
            set_flags(vq, device_flags(vq) & ~(uint32_t)VOTEQUORUM_FLAG_DEVICE_CAST_VOTE);
        return CS_ERROR_MESSAGE_ERROR;
    }
    error = check_registered(vq, name);
    if (error != CS_ERROR_OK)
        return error;
    flags = device_flags(vq) | VOTEQUORUM_FLAG_DEVICE_ALIVE | VOTEQUORUM_FLAG_DEVICE_CAST_VOTE;
    if (!vote)
        vq->polls_stale_until_ms = 0; /* the device has given up the old vote */
    if (!vote || vq->now_ms < vq->polls_stale_until_ms)
        flags &= ~(uint32_t)VOTEQUORUM_FLAG_DEVICE_CAST_VOTE;
    vq->device_deadline_ms = vq->now_ms + vq->settings.device_timeout_ms;
    set_flags(vq, flags);
    end_wait(vq);
    return CS_ERROR_OK;
}

enum cs_error votequorum_master_wins(struct votequorum *vq, const char *name, uint32_t allow)
{
    enum cs_error error;
    uint32_t flags = device_flags(vq) & ~(uint32_t)VOTEQUORUM_FLAG_DEVICE_MASTER_WINS;

    if (!vq->settings.device_can_operate)
        return CS_ERROR_ACCESS;
    error = check_registered(vq, name);
    if (error != CS_ERROR_OK)
        return error;
    votequorum_publish(vq, "runtime.votequorum.qdevice_master_wins", CMAP_U8, allow);
    vq->master_wins = allow != 0;
    set_flags(vq, allow != 0 ? flags | VOTEQUORUM_FLAG_DEVICE_MASTER_WINS : flags);
    return CS_ERROR_OK;
}

/* ---- messages ------------------------------------------------------------------------------------------ */

/*
 * Completes a registration that a client asked for. Our other registration messages are ignored here: every
 * synchronisation sends one, just to tell new nodes the device's name.
 */
static void on_own_registration(struct votequorum *vq, const char *name)
{
    enum cs_error error = CS_ERROR_EXIST;

    if (!vq->registering || strcmp(name, vq->registering_name) != 0)
        return;
    vq->registering = false;
    if (strcmp(name, vq->device_name) == 0) {
        error = CS_ERROR_OK;
        votequorum_own(vq)->flags |= VOTEQUORUM_FLAG_DEVICE_REGISTERED;
        votequorum_send_device_info(vq);
        votequorum_send_own_info(vq);
    }
    if (vq->registering_conn != 0)
        outbox_answer(vq->out, vq->registering_conn, 0, error);
}

static bool somebody_is_registered(const struct votequorum *vq)
{
    for (size_t i = 0; i < vq->node_count; i++)
        if (vq->nodes[i].state == VOTEQUORUM_MEMBER &&
            (vq->nodes[i].flags & VOTEQUORUM_FLAG_DEVICE_REGISTERED) != 0)
            return true;
    return false;
}

void votequorum_on_registration(struct votequorum *vq, uint32_t sender,
                                const struct votequorum_message *message)
{
    const char *name = message->u.registration.name;

    if (!message->u.registration.registers) {
        if (!somebody_is_registered(vq))
            set_name(vq->device_name, "");
        return;
    }
    if (vq->device_name[0] == '\0')
        set_name(vq->device_name, name);
    if (sender == vq->own_id)
        on_own_registration(vq, name);
}

void votequorum_on_rename(struct votequorum *vq, const struct votequorum_message *message)
{
    if (strcmp(vq->device_name, message->u.rename.old_name) == 0)
        set_name(vq->device_name, message->u.rename.new_name);
}
