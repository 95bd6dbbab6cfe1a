/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/probe/probe.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/hash.h"
#include "common/base/text.h"
#include "common/os/capture.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/script.h"
#include "common/probe/service_log.h"
#include "common/probe/tracker.h"

/*
 * The pause between runs is this multiple of the probe's CPU time. The factor is high because the daemons
 * that the probe queries use CPU time too.
 */
#define PAUSE_FACTOR 200
#define PAUSE_MS_MAX 60000
#define OVERDUE_MS 2000

/*
 * The tracker's record is discarded after this long without an answer: a service may have worked meanwhile.
 */
#define GAP_MS 900000

/*
 * This file holds a `struct header`, the probe's latest answer, and the tracker's record after that answer.
 */
#define RECENT SERVICES_DIRECTORY "/services"

/* The header of the file RECENT. The answer is valid until until_ms. Both times are monotonic. */
struct header {
    uint64_t answered_ms, until_ms, answer_size;
};

static const char *find_probe(void)
{
    struct stat st;

    return lstat(SERVICES_PROBE_CUSTOM, &st) == 0 ? SERVICES_PROBE_CUSTOM : SERVICES_PROBE_BUILT_IN;
}

/* Replaces the output with an answer that says what went wrong. */
static void describe_failure(struct capture *run, enum q_err err)
{
    struct q_buf *out = &run->output;
    const char *flaw = err == Q_OK ? script_flaw(run->argv[0]) : NULL;

    q_buf_reset(out);
    text_append(out, "{\"problem\": \"The services probe %s ", run->argv[0]);
    if (err == Q_ERR_AGAIN)
        text_append(out, "does not answer in time");
    else if (err == Q_ERR_INVALID)
        text_append(out, "prints too much");
    else if (err != Q_OK || run->status == CAPTURE_CANNOT_RUN)
        text_append(out, "cannot be executed");
    else
        text_append(out, "failed with status %d", run->status);
    if (flaw != NULL)
        text_append(out, ": %s", flaw);
    if (err == Q_ERR_AGAIN && run->cancel_fd < 0) /* the caller is quorate, not the device */
        text_append(out, " (try a longer --timeout)");
    text_append(out, ".\"}");
}

/*
 * Saves the answer and the tracker's record for other processes. If this fails, they run the probe
 * themselves.
 */
static void remember(const struct q_buf *answer, struct tracker_record *record, struct header header)
{
    char temporary[sizeof(RECENT) + 16];
    struct q_buf file = {0};

    snprintf(temporary, sizeof(temporary), RECENT ".%d", (int)getpid());
    q_buf_append(&file, &header, sizeof(header));
    q_buf_append(&file, q_buf_bytes(answer), answer->size);
    tracker_record_encode(record, &file);
    (void)mkdir(SERVICES_DIRECTORY, 0755);
    if (!file.failed)
        (void)file_replace(AT_FDCWD, RECENT, temporary, q_buf_bytes(&file), file.size);
    q_buf_fini(&file);
}

/* Reads what remember() has saved. Returns a header of zeros if there is nothing, or it is damaged. */
static struct header read_recent(struct q_buf *file)
{
    struct header header;

    if (!file_read_path(RECENT, file) || file->size < sizeof(header))
        return (struct header){0};
    memcpy(&header, q_buf_bytes(file), sizeof(header));
    return header.answer_size <= file->size - sizeof(header) ? header : (struct header){0};
}

/* Applies the tracker's saved record to a report from the time `answered_ms`. Returns the updated record. */
static struct tracker_record track(const struct q_buf *file, struct header saved,
                                   struct services_report *report, uint64_t answered_ms)
{
    int64_t wall_ms = clock_wall_ms() - (int64_t)(clock_monotonic_ms() - answered_ms);
    size_t start = sizeof(saved) + saved.answer_size;
    struct tracker_record record = {0};

    if (saved.answered_ms != 0 && answered_ms < saved.answered_ms + GAP_MS)
        tracker_record_decode(&record, q_buf_bytes(file) + start, file->size - start);
    tracker_step(&record, report, answered_ms, wall_ms / 1000);
    return record;
}

bool services_probe_recall(struct services_report *report)
{
    struct q_buf file = {0};
    struct header saved = read_recent(&file);
    bool is_recent = clock_monotonic_ms() < saved.until_ms;

    if (is_recent) {
        struct tracker_record record;

        services_decode(q_buf_bytes(&file) + sizeof(saved), saved.answer_size, report);
        report->is_cached = true;
        record = track(&file, saved, report, saved.answered_ms);
        tracker_record_fini(&record);
    }
    q_buf_fini(&file);
    return is_recent;
}

/*
 * Decodes what the probe has just printed, or why it has failed. Returns the tracker's next record. The
 * answer is dated at the probe's start. Otherwise a slow probe would make a service seem to have run for
 * longer than was observed.
 */
static struct tracker_record take_answer(struct capture *run, enum q_err err, uint64_t start_ms,
                                         struct services_report *report)
{
    struct q_buf file = {0};
    struct header saved = read_recent(&file);
    struct tracker_record record;

    if (err != Q_OK || run->status != 0)
        describe_failure(run, err);
    services_decode(q_buf_bytes(&run->output), run->output.size, report);
    record = track(&file, saved, report, start_ms);
    q_buf_fini(&file);
    return record;
}

uint32_t services_probe_run(uint64_t timeout_ms, int cancel_fd, struct services_report *report)
{
    const char *argv[] = {find_probe(), NULL};
    struct capture run = {.argv = argv, .timeout_ms = timeout_ms, .cancel_fd = cancel_fd};
    uint64_t start_ms = clock_monotonic_ms();
    enum q_err err = capture_run(&run);
    uint64_t took_ms = clock_monotonic_ms() - start_ms;
    uint64_t pause_ms = MIN(MAX(run.cpu_us * PAUSE_FACTOR / 1000, SERVICES_PAUSE_MS_MIN), PAUSE_MS_MAX);
    struct tracker_record record;

    if (err == Q_ERR_AGAIN && timeout_ms < SERVICES_PROBE_TIMEOUT_MS && services_probe_recall(report)) {
        q_buf_fini(&run.output);
        return (uint32_t)pause_ms;
    }
    record = take_answer(&run, err, start_ms, report);
    report->digest = hash_bytes_32(q_buf_bytes(&run.output), run.output.size);
    /* If another process has overtaken our probe, saving our answer would bring an old state back. */
    if (!tracker_has_later_answer(&record, start_ms))
        remember(&run.output, &record,
                 (struct header){.answered_ms = start_ms,
                                 .until_ms = start_ms + 2 * took_ms + pause_ms + OVERDUE_MS,
                                 .answer_size = run.output.size});
    tracker_record_fini(&record);
    q_buf_fini(&run.output);
    return (uint32_t)pause_ms;
}

void services_probe_forecast(const char *question, uint64_t timeout_ms, struct services_report *report)
{
    const char *argv[] = {find_probe(), NULL};
    struct capture run = {.argv = argv, .timeout_ms = timeout_ms, .cancel_fd = -1};
    uint64_t start_ms = clock_monotonic_ms();
    struct tracker_record record;
    enum q_err err;

    setenv(SERVICES_FORECAST_VARIABLE, question, true);
    err = capture_run(&run);
    unsetenv(SERVICES_FORECAST_VARIABLE);
    record = take_answer(&run, err, start_ms, report);
    tracker_record_fini(&record);
    q_buf_fini(&run.output);
}

void services_record(enum event_log_role role, const struct services_report *report, bool quorate)
{
    static struct service_log log;
    struct q_buf lines = {0};

    if (!event_log_become_services_writer(role)) {
        service_log_reset(&log);
        return;
    }
    service_log_step(&log, report, quorate, clock_monotonic_ms(), clock_wall_ms(), &lines);
    if (lines.failed)
        service_log_reset(&log);
    else if (lines.size > 0)
        event_log_services(&lines);
    q_buf_fini(&lines);
}
