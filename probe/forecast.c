/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The forecast says which services would be lost with a node. It is expensive, so the probe makes one only
 * on request, and keeps it in a file. All other runs report the saved forecast, and say whether a new one is
 * due.
 */
#include "probe/forecast.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/probe/probe.h"
#include "probe/answer.h"

#define KEPT SERVICES_DIRECTORY "/forecast"
#define PAUSE_MS 60000
/*
 * The next forecast is due after this multiple of the last one's duration, or after PAUSE_MS if that is
 * longer.
 */
#define PAUSE_FACTOR 20
/* A forecast is renewed after this long even if nothing has changed, since rules may depend on the time. */
#define UNCHANGED_MS 900000

bool forecast_is_for(const char *question)
{
    const char *asked = getenv(SERVICES_FORECAST_VARIABLE);

    return asked != NULL && strcmp(asked, question) == 0;
}

static void keep(const json_t *forecast)
{
    char *text = json_dumps(forecast, 0), temporary[sizeof(KEPT) + 16];

    snprintf(temporary, sizeof(temporary), KEPT ".%d", (int)getpid());
    (void)mkdir(SERVICES_DIRECTORY, 0755);
    if (text != NULL)
        (void)file_replace(AT_FDCWD, KEPT, temporary, text, strlen(text));
    free(text);
}

static uint64_t number(const json_t *forecast, const char *key)
{
    return (uint64_t)json_integer_value(json_object_get(forecast, key));
}

static void set_number(json_t *forecast, const char *key, uint64_t value)
{
    json_object_set_new(forecast, key, json_integer((json_int_t)value));
}

/*
 * Returns the saved forecast, or an empty one if the available nodes have changed. Without that check, each
 * reboot would end with a false alarm. The last duration and the deadline of an unfinished attempt are kept
 * in either case.
 */
static json_t *load(json_t *nodes)
{
    json_t *forecast = getenv("CIB_file") == NULL ? q_json_parse_file(KEPT) : NULL, *empty;

    if (json_equal(json_object_get(forecast, "nodes"), nodes))
        return forecast;
    empty = json_pack("{s:O, s:O*, s:O*}", "nodes", nodes, "took_s", json_object_get(forecast, "took_s"),
                      "deadline_ms", json_object_get(forecast, "deadline_ms"));
    json_decref(forecast);
    return empty;
}

static void renew(json_t *forecast, uint64_t digest, forecast_function *function, const void *state)
{
    uint64_t start_ms = clock_monotonic_ms(), took_ms;
    bool is_kept = !forecast_is_for("shutdown") && getenv("CIB_file") == NULL;
    json_t *issues = json_array();

    /* Save the deadline first. If a tool hangs or this process is killed, later runs can report that. */
    if (is_kept && !set_has(forecast, "deadline_ms")) {
        set_number(forecast, "deadline_ms", start_ms + SERVICES_FORECAST_TIMEOUT_MS);
        keep(forecast);
    }
    set_number(forecast, "time", (uint64_t)clock_wall_ms() / 1000);
    json_object_del(forecast, "deadline_ms");
    json_object_del(forecast, "problem");
    answer_set(forecast, "problem", function(state, issues));
    json_object_set_new(forecast, "issues", issues);
    set_number(forecast, "digest", digest);
    took_ms = clock_monotonic_ms() - start_ms;
    set_number(forecast, "took_s", took_ms / 1000);
    set_number(forecast, "due_ms", start_ms + MAX(PAUSE_MS, PAUSE_FACTOR * took_ms));
    if (is_kept)
        keep(forecast);
}

static const char *age_of(const json_t *forecast, uint64_t digest)
{
    bool is_unchanged = digest == number(forecast, "digest");
    uint64_t now_ms = clock_monotonic_ms();

    if (!set_has(forecast, "issues"))
        return "missing";
    if (set_has(forecast, "deadline_ms"))
        return "due";
    if (is_unchanged && digest != 0 && !set_has(forecast, "problem"))
        return now_ms < number(forecast, "due_ms") + UNCHANGED_MS ? "current" : "due";
    return now_ms < number(forecast, "due_ms") ? "recent" : "due";
}

/* Returns whether the caller wants a forecast for which the saved one cannot stand in. */
static bool must_renew(const json_t *forecast, uint64_t digest)
{
    if (getenv(SERVICES_FORECAST_VARIABLE) == NULL)
        return false;
    if (forecast_is_for("shutdown") || strcmp(age_of(forecast, digest), "current") != 0)
        return true;
    /* The digest covers neither the fencer nor the time, so the doctor looks again if that is cheap. */
    return forecast_is_for("doctor") && number(forecast, "took_s") < FORECAST_SLOW_S;
}

void forecast_describe(json_t *answer, uint64_t digest, forecast_function *function, const void *state)
{
    json_t *forecast = load(json_object_get(answer, "nodes"));

    if (must_renew(forecast, digest))
        renew(forecast, digest, function, state);
    answer_set(answer, "forecast", age_of(forecast, digest));
    json_object_set(answer, "forecast_time", json_object_get(forecast, "time"));
    json_object_set(answer, "forecast_s", json_object_get(forecast, "took_s"));
    json_array_extend(json_object_get(answer, "issues"), json_object_get(forecast, "issues"));
    json_object_set(answer, "forecast_problem", json_object_get(forecast, "problem"));
    if (set_has(forecast, "deadline_ms") && clock_monotonic_ms() > number(forecast, "deadline_ms"))
        answer_set(answer, "forecast_problem", "The simulation of a failover does not finish.");
    json_decref(forecast);
}
