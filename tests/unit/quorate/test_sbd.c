/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks that the SBD timeouts in corosync-qnetd(8) and in the how-to follow the rule that the doctor
 * applies.
 */
#include <stdio.h>

#include "quorate/logic/doctor/checks.h"
#include "tests/unit/support/unit.h"

#define ROWS_MAX 10

struct row {
    unsigned token_ms, sync_timeout_ms, watchdog_s, fence_wait_s;
    float margin_s;
};

struct table {
    struct row rows[ROWS_MAX];
    size_t count;
};

#define FIELDS(row) &row.token_ms, &row.sync_timeout_ms, &row.watchdog_s, &row.fence_wait_s, &row.margin_s

static struct table read_table(const char *path)
{
    struct table table = {0};
    FILE *file = fopen(path, "re");
    char line[256];
    struct row row;

    assert_non_null(file);
    while (fgets(line, sizeof(line), file) != NULL)
        if (sscanf(line, ".It %*s Ta %u Ta %*f s Ta %u Ta %u Ta %u Ta %f s", FIELDS(row)) == 5 ||
            sscanf(line, "| %*s | %*s | %u | %u | %u | %u | %f s", FIELDS(row)) == 5) {
            assert_true(table.count < ROWS_MAX);
            table.rows[table.count++] = row;
        }
    fclose(file);
    assert_true(table.count > 0);
    return table;
}

TEST(sbd_timeouts_in_the_manual_page_match_the_computed_values)
{
    struct table manual = read_table(SOURCE_DIR "/docs/man/corosync-qnetd.8");

    for (const struct row *row = manual.rows; row < manual.rows + manual.count; row++) {
        assert_int_equal(row->watchdog_s, sbd_watchdog_s(row->sync_timeout_ms));
        assert_int_equal(row->fence_wait_s, sbd_fence_wait_s(row->sync_timeout_ms, row->watchdog_s));
    }
}

TEST(sbd_table_in_the_how_to_matches_the_manual_page)
{
    struct table manual = read_table(SOURCE_DIR "/docs/man/corosync-qnetd.8");
    struct table how_to = read_table(SOURCE_DIR "/docs/howto/sbd.md");

    assert_int_equal(how_to.count, manual.count);
    assert_memory_equal(how_to.rows, manual.rows, manual.count * sizeof(struct row));
}

/* crmsh 5.1 requires a watchdog timeout of at least 15 s, and sets the fencing wait to exactly twice that. */
TEST(documented_sbd_timeouts_for_crmsh_meet_its_constraints)
{
    FILE *file = fopen(SOURCE_DIR "/docs/howto/sbd.md", "re");
    struct row row = {0};
    char line[256];

    assert_non_null(file);
    while (fgets(line, sizeof(line), file) != NULL)
        (void)!sscanf(line, "| any | Quorate, with crmsh | %*u | %u | %u | %u", &row.sync_timeout_ms,
                      &row.watchdog_s, &row.fence_wait_s);
    fclose(file);
    assert_true(row.watchdog_s >= 15 && row.watchdog_s >= sbd_watchdog_s(row.sync_timeout_ms));
    assert_int_equal(row.fence_wait_s, 2 * row.watchdog_s);
    assert_int_equal(row.fence_wait_s, sbd_fence_wait_s(row.sync_timeout_ms, row.watchdog_s));
}
