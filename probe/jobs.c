/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Proxmox VE keeps a job's state only on the guest's node. The module PVE::ReplicationState writes it as:
 *
 *     {"100": {"local/n2": {"fail_count": 0, "last_sync": 1700000000, ...}}}
 *
 * Here, 100 is the guest and n2 the target. fail_count counts the failures in a row, and last_sync is when
 * the last successful run began. Whatever is missing counts as 0, and that includes the file itself.
 */
#include "probe/jobs.h"

#include "common/base/services_report.h"
#include "common/base/text.h"
#include "common/base/well_known.h"
#include "common/os/file.h"
#include "probe/answer.h"
#include "probe/guests.h"

/* Returns the file's contents as a new object, or NULL if the file is damaged or cannot be read. */
static json_t *read_states(void)
{
    struct q_buf file = {0};
    json_t *states = NULL;

    if (!file_may_exist(PROXMOX_JOB_STATES))
        return json_object();
    if (file_read_path(PROXMOX_JOB_STATES, &file)) {
        if (file.size == 0)
            states = json_object();
        else
            states = q_json_parse(q_buf_bytes(&file), file.size, JSON_ALLOW_NUL, NULL);
    }
    q_buf_fini(&file);
    return states;
}

/* Reads a number, which Perl may have written as a string. Returns false if the value is something else. */
static bool read_number(const json_t *value, uint64_t *number)
{
    if (json_is_string(value))
        return text_parse_number(json_string_value(value), 0, UINT32_MAX, number);
    *number = (uint64_t)json_integer_value(value);
    return value == NULL || json_is_null(value) || (json_is_integer(value) && *number <= UINT32_MAX);
}

/* Returns a new issue about a job of a guest on this node, or NULL if the job's latest run has succeeded. */
static json_t *examine_job(json_t *states, const char *name, const char *node, const char *target)
{
    json_t *count_value = NULL, *time_value = NULL, *issue;
    uint64_t fail_count, last_sync;
    char key[SERVICES_TEXT_SIZE];

    snprintf(key, sizeof(key), "local/%s", target);
    if (json_unpack(states, "{s?{s?{s?o, s?o}}}", guest_id(name), key, "fail_count", &count_value,
                    "last_sync", &time_value) != 0 ||
        !read_number(count_value, &fail_count) || !read_number(time_value, &last_sync))
        return issue_new(name, "job_unreadable", node, false);
    if (fail_count == 0 && last_sync != 0)
        return NULL;
    issue = issue_new(name, "job_behind", node, false);
    q_json_set_integer(&issue, "fail_count", (json_int_t)fail_count);
    q_json_set_integer(&issue, "last_sync", (json_int_t)last_sync);
    return issue;
}

void jobs_add_issues(const char *own_node, const json_t *guests, const json_t *managed, json_t *issues)
{
    json_t *jobs = guests_read_sections(PROXMOX "/replication.cfg"), *states = read_states(), *job;
    const char *id;

    json_object_foreach(jobs, id, job)
    {
        const char *node, *target;
        char number[24], name[32];
        const json_t *guest;
        json_t *issue;

        snprintf(number, sizeof(number), "%ld", atol(id));
        guest = json_object_get(guests, number);
        snprintf(name, sizeof(name), "%s:%s", has(guest, "type", "qemu") ? "vm" : "ct", number);
        node = text(guest, "node");
        target = guests_job_target(job, node);
        if (guest == NULL || target == NULL || !set_has(managed, name))
            continue;
        if (strcmp(node, own_node) == 0)
            issue = examine_job(states, name, node, target);
        else
            issue = issue_new(name, "job_unseen", node, false);
        if (issue == NULL)
            continue;
        answer_set(issue, "job", id);
        answer_set(issue, "target", target);
        json_array_append_new(issues, issue);
    }
    json_decref(jobs);
    json_decref(states);
}
