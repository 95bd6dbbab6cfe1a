/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/log/condition.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/hash.h"
#include "common/base/printable.h"
#include "common/os/clock.h"

/*
 * How many different texts of one condition are logged. That suffices for a few arbiters that each fail
 * differently, but keeps a text with a changing number from flooding the log.
 */
#define SENTENCES_MAX 12

static struct entry {
    struct condition condition;
    uint64_t began_ms, expires_ms;  /* on the monotonic clock */
    uint64_t logged[SENTENCES_MAX]; /* hashes of the texts that were logged */
    size_t logged_count;
} entries[CONDITIONS_MAX];
static size_t entry_count;

static struct entry *find(enum condition_code code)
{
    for (size_t i = 0; i < entry_count; i++) {
        if (entries[i].condition.code == code)
            return &entries[i];
    }
    return NULL;
}

static void log_if_new(struct entry *entry, int priority)
{
    const char *text = entry->condition.text;
    uint64_t hash = hash_bytes(HASH_START, text, strlen(text));

    for (size_t i = 0; i < entry->logged_count; i++) {
        if (entry->logged[i] == hash)
            return;
    }
    if (entry->logged_count == SENTENCES_MAX)
        return;
    entry->logged[entry->logged_count++] = hash;
    log_line(priority, "%s [%s]", text, condition_code_name(entry->condition.code));
}

void condition_set(enum condition_code code, int priority, const char *format, ...)
{
    struct entry *entry = find(code), unlisted;
    va_list arguments;

    if (entry == NULL) {
        entry = entry_count < CONDITIONS_MAX ? &entries[entry_count++] : &unlisted;
        *entry = (struct entry){.condition = {.code = code, .since_ms = clock_wall_ms()},
                                .began_ms = clock_monotonic_ms()};
    }
    entry->expires_ms = UINT64_MAX;
    if (priority <= LOG_CRIT)
        entry->condition.severity = "problem";
    else if (priority <= LOG_WARNING)
        entry->condition.severity = "warning";
    else
        entry->condition.severity = "advice";
    va_start(arguments, format);
    vsnprintf(entry->condition.text, CONDITION_TEXT_SIZE, format, arguments);
    va_end(arguments);
    printable_disarm(entry->condition.text, strlen(entry->condition.text), false);
    log_if_new(entry, priority);
}

void condition_expire(enum condition_code code, uint64_t after_ms)
{
    struct entry *entry = find(code);

    if (entry != NULL)
        entry->expires_ms = clock_monotonic_ms() + after_ms;
}

void condition_clear(enum condition_code code)
{
    struct entry *entry = find(code);

    if (entry == NULL)
        return;
    log_line(LOG_NOTICE, "Resolved after %" PRIu64 " s [%s]", (clock_monotonic_ms() - entry->began_ms) / 1000,
             condition_code_name(code));
    ARRAY_REMOVE(entries, entry_count, (size_t)(entry - entries));
}

void conditions_tick(void)
{
    for (size_t i = entry_count; i-- > 0;) {
        if (clock_monotonic_ms() >= entries[i].expires_ms)
            condition_clear(entries[i].condition.code);
    }
}

const struct condition *condition_at(size_t index)
{
    return index < entry_count ? &entries[index].condition : NULL;
}
