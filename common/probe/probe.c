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

/* The pause is this many times the probe's processor time. The daemons that it asks need some too. */
#define PAUSE_FACTOR 200
#define PAUSE_MS_MAX 60000
#define OVERDUE_MS 2000

/* The monotonic time until which the answer is recent, as a uint64_t, and then the answer. */
#define RECENT SERVICES_DIRECTORY "/services"

static const char *find_probe(void)
{
    struct stat st;

    return lstat(SERVICES_PROBE_CUSTOM, &st) == 0 ? SERVICES_PROBE_CUSTOM : SERVICES_PROBE_BUILT_IN;
}

/* Replaces the output with an answer that says what went wrong. */
static void describe_failure(struct capture *run, enum q_err err)
{
    struct q_buf *out = &run->output;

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
    if (err == Q_ERR_AGAIN && run->cancel_fd < 0) /* the caller is quorate, not the device */
        text_append(out, " (try a longer --timeout)");
    text_append(out, ".\"}");
}

/* If this fails, others run the probe themselves. */
static void remember(const struct q_buf *answer, uint64_t until_ms)
{
    char temporary[sizeof(RECENT) + 16];
    struct q_buf file = {0};

    snprintf(temporary, sizeof(temporary), RECENT ".%d", (int)getpid());
    q_buf_append(&file, &until_ms, sizeof(until_ms));
    q_buf_append(&file, q_buf_bytes(answer), answer->size);
    (void)mkdir(SERVICES_DIRECTORY, 0755);
    if (!file.failed)
        (void)file_replace(AT_FDCWD, RECENT, temporary, q_buf_bytes(&file), file.size);
    q_buf_fini(&file);
}

bool services_probe_recall(struct services_report *report)
{
    struct q_buf file = {0};
    uint64_t until_ms = 0;
    bool is_recent;

    if (file_read_path(RECENT, &file) && file.size >= sizeof(until_ms))
        memcpy(&until_ms, q_buf_bytes(&file), sizeof(until_ms));
    is_recent = clock_monotonic_ms() < until_ms;
    if (is_recent) {
        services_decode(q_buf_bytes(&file) + sizeof(until_ms), file.size - sizeof(until_ms), report);
        report->is_cached = true;
    }
    q_buf_fini(&file);
    return is_recent;
}

uint32_t services_probe_run(uint64_t timeout_ms, int cancel_fd, struct services_report *report)
{
    const char *argv[] = {find_probe(), NULL};
    struct capture run = {.argv = argv, .timeout_ms = timeout_ms, .cancel_fd = cancel_fd};
    uint64_t start_ms = clock_monotonic_ms();
    enum q_err err = capture_run(&run);
    uint64_t took_ms = clock_monotonic_ms() - start_ms;
    uint64_t pause_ms = MIN(MAX(run.cpu_us * PAUSE_FACTOR / 1000, SERVICES_PAUSE_MS_MIN), PAUSE_MS_MAX);

    if (err == Q_ERR_AGAIN && timeout_ms < SERVICES_PROBE_TIMEOUT_MS && services_probe_recall(report)) {
        q_buf_fini(&run.output);
        return (uint32_t)pause_ms;
    }
    if (err != Q_OK || run.status != 0)
        describe_failure(&run, err);
    services_decode(q_buf_bytes(&run.output), run.output.size, report);
    report->digest = hash_bytes_32(q_buf_bytes(&run.output), run.output.size);
    remember(&run.output, clock_monotonic_ms() + pause_ms + took_ms + OVERDUE_MS);
    q_buf_fini(&run.output);
    return (uint32_t)pause_ms;
}

void services_probe_forecast(const char *question, uint64_t timeout_ms, struct services_report *report)
{
    const char *argv[] = {find_probe(), NULL};
    struct capture run = {.argv = argv, .timeout_ms = timeout_ms, .cancel_fd = -1};
    enum q_err err;

    setenv(SERVICES_FORECAST_VARIABLE, question, true);
    err = capture_run(&run);
    unsetenv(SERVICES_FORECAST_VARIABLE);
    if (err != Q_OK || run.status != 0)
        describe_failure(&run, err);
    services_decode(q_buf_bytes(&run.output), run.output.size, report);
    q_buf_fini(&run.output);
}
