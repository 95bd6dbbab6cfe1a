/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the grant records on disk over several simulated runs of the arbiter, in a temporary directory. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/file.h"
#include "qnetd/state/state_dir.h"
#include "tests/unit/support/unit.h"

#define LONGEST_MS 300000

static char top[64], lock_path[96], state_path[96];
static struct pid_lock lock;
static struct state_dir state_dir;
static char restored[256]; /* names of the clusters that were restored */

static const struct wire_bytes name_a = {(const uint8_t *)"a", 1};
static const struct wire_bytes name_b = {(const uint8_t *)"b", 1};

static int set_up(void **state)
{
    (void)state;
    snprintf(top, sizeof(top), "/tmp/test_state_dir.XXXXXX");
    assert_non_null(mkdtemp(top));
    snprintf(lock_path, sizeof(lock_path), "%s/run/q.pid", top);
    snprintf(state_path, sizeof(state_path), "%s/run/state", top);
    return 0;
}

static int tear_down(void **state)
{
    char command[128];

    (void)state;
    snprintf(command, sizeof(command), "rm -rf %s", top);
    return system(command);
}

FIXTURE(set_up, tear_down);

static void on_record(void *context, const struct grant_record *record)
{
    (void)context;
    strncat(restored, (const char *)record->name.data, record->name.size);
}

/* Starts a simulated run of the arbiter. Returns whether all earlier grants are known. */
static bool begin_life_that(bool records_grants)
{
    struct q_failure why;

    restored[0] = '\0';
    if (pid_lock_take(&lock, lock_path, &why) != Q_OK)
        fail_msg("%s", why.text);
    state_dir_open(&state_dir, state_path, &lock, LONGEST_MS, records_grants);
    state_dir_restore(&state_dir, on_record, NULL);
    state_dir_touch(&state_dir);
    return state_dir.unknown_since_ms == 0;
}

static bool begin_life(void)
{
    return begin_life_that(true);
}

/* Starts a simulated run and marks its records as complete. */
static void begin_knowing_life(void)
{
    begin_life();
    state_dir.unknown_since_ms = 0;
    state_dir_touch(&state_dir);
}

static void end_life_without_flush(void)
{
    struct pid_lock_trace directory;

    pid_lock_remove(&lock, &directory);
    state_dir_close(&state_dir, &directory);
    pid_lock_release(&lock);
}

static void end_life(void)
{
    state_dir_flush(&state_dir);
    end_life_without_flush();
}

/* Ends the run as a kill would: descriptors are closed, and the files stay as they are. */
static void crash(void)
{
    close(state_dir.marker_fd);
    close(state_dir.fd);
    deferred_files_fini(&state_dir.deferred);
    free(state_dir.path);
    free(state_dir.failed_names);
    pid_lock_release(&lock);
}

static enum arbiter_persist_result persist(struct wire_bytes name)
{
    struct grant_holder holders[] = {{1, 19000}, {2, 19000}};
    struct grant_record record;
    struct q_buf buf;
    enum arbiter_persist_result result;

    grant_record_init(&record);
    record.name = name;
    record.holders = holders;
    record.holder_count = 2;
    q_buf_init(&buf);
    grant_record_encode(&buf, &record);
    result = state_dir_persist(&state_dir, name, q_buf_bytes(&buf), buf.size);
    q_buf_fini(&buf);
    return result;
}

TEST(first_start_reports_its_records_as_incomplete)
{
    assert_false(begin_life());
    assert_non_null(state_dir.start_reason);
    assert_int_equal(state_dir_status(&state_dir), STATE_DIR_WORKING);
    end_life();
}

TEST(directory_that_another_user_can_change_is_not_trusted)
{
    begin_knowing_life();
    crash();
    /* Only root can change a directory's owner. Other users make it group-writable instead. */
    assert_int_equal(geteuid() == 0 ? chown(state_path, 65534, 0) : chmod(state_path, 0770), 0);
    assert_false(begin_life());
    assert_int_equal(state_dir_status(&state_dir), STATE_DIR_OFF);
    end_life();
    assert_int_equal(chown(state_path, geteuid(), (gid_t)-1), 0);
    assert_int_equal(chmod(state_path, 0702), 0);
    assert_false(begin_life());
    assert_int_equal(state_dir_status(&state_dir), STATE_DIR_OFF);
    end_life();
}

/* This also covers corosync-keygen, which writes its key with the same function. */
TEST(file_replace_does_not_write_into_a_planted_temporary_file)
{
    int directory = open(top, O_RDONLY | O_DIRECTORY);
    int planted = openat(directory, "key.new", O_RDWR | O_CREAT, 0666);
    char byte;

    assert_true(file_replace(directory, "key", "key.new", "secret", 6));
    assert_int_equal(read(planted, &byte, 1), 0);
    close(planted);
    close(directory);
}

TEST(failed_replacement_leaves_no_temporary_file)
{
    int directory = open(top, O_RDONLY | O_DIRECTORY);

    assert_int_equal(mkdirat(directory, "taken", 0700), 0);
    assert_false(file_replace(directory, "taken", "taken.1", "x", 1));
    assert_int_equal(errno, EISDIR);
    assert_int_equal(faccessat(directory, "taken.1", F_OK, 0), -1);
    assert_false(file_replace_durably(directory, "taken", "taken.2", "x", 1));
    assert_int_equal(faccessat(directory, "taken.2", F_OK, 0), -1);
    close(directory);
}

TEST(records_survive_both_a_crash_and_a_clean_stop)
{
    begin_knowing_life();
    assert_int_equal(persist(name_a), ARBITER_PERSIST_DONE);
    crash();
    assert_true(begin_life());
    assert_string_equal(restored, "a");
    end_life();
    assert_true(begin_life());
    assert_string_equal(restored, "a");
    state_dir_forget(&state_dir, name_a);
    end_life();
    assert_true(begin_life());
    assert_string_equal(restored, "");
    end_life();
}

/*
 * With vote_lease=upstream, the arbiter sends ACKs without recording them, so the records of earlier runs
 * become out of date.
 */
TEST(records_are_not_trusted_after_a_run_in_upstream_timing_mode)
{
    for (int i = 0; i < 2; i++) {
        begin_knowing_life();
        assert_int_equal(persist(name_a), ARBITER_PERSIST_DONE);
        end_life();
        assert_true(begin_life_that(false));
        if (i == 0)
            end_life();
        else
            crash();
        assert_false(begin_life());
        assert_true(state_dir.unknown_since_ms > 0);
        end_life();
    }
}

TEST(incomplete_state_keeps_its_start_time_across_a_restart)
{
    uint64_t since_ms;

    assert_false(begin_life());
    since_ms = state_dir.unknown_since_ms;
    assert_int_equal(persist(name_a), ARBITER_PERSIST_DONE);
    crash();
    assert_false(begin_life());
    assert_true(state_dir.unknown_since_ms == since_ms);
    assert_string_equal(restored, "a");
    end_life();
}

/* Creates and removes the lock file, until the clock of the file system has moved on. */
static void visit_lock_directory(void)
{
    struct stat before, after;
    char directory[96];
    FILE *file;

    snprintf(directory, sizeof(directory), "%s/run", top);
    assert_int_equal(stat(directory, &before), 0);
    do {
        file = fopen(lock_path, "w");
        assert_non_null(file);
        fclose(file);
        unlink(lock_path);
        assert_int_equal(stat(directory, &after), 0);
    } while (after.st_mtim.tv_nsec == before.st_mtim.tv_nsec);
}

TEST(records_are_not_trusted_if_another_arbiter_ran_in_between)
{
    FILE *file;

    begin_knowing_life();
    crash();
    file = fopen(lock_path, "w");
    assert_non_null(file);
    fprintf(file, "12345\n");
    fclose(file);
    assert_false(begin_life());
    end_life();
    /* Another arbiter is also detected after a clean shutdown, even if it has removed its lock file again. */
    begin_knowing_life();
    end_life();
    visit_lock_directory();
    assert_false(begin_life());
    end_life();
}

TEST(damaged_record_is_deleted_and_the_state_reported_as_incomplete)
{
    char path[160];
    FILE *file;

    begin_knowing_life();
    persist(name_a);
    persist(name_b);
    crash();
    snprintf(path, sizeof(path), "%s/cluster-a.grants", state_path);
    file = fopen(path, "r+");
    assert_non_null(file);
    fputc('x', file);
    fclose(file);
    assert_false(begin_life());
    assert_string_equal(restored, "b");
    assert_int_not_equal(access(path, F_OK), 0);
    end_life();
}

TEST(trusted_record_is_restored_even_if_it_cannot_be_read_a_second_time)
{
    struct q_failure why;

    begin_knowing_life();
    persist(name_a);
    crash();
    assert_int_equal(pid_lock_take(&lock, lock_path, &why), Q_OK);
    state_dir_open(&state_dir, state_path, &lock, LONGEST_MS, true);
    assert_int_equal(state_dir.unknown_since_ms, 0);
    assert_int_equal(unlinkat(state_dir.fd, "cluster-a.grants", 0), 0);
    state_dir_restore(&state_dir, on_record, NULL);
    assert_string_equal(restored, "a");
    end_life();
}

TEST(records_are_not_trusted_after_a_failed_write)
{
    char path[160];

    begin_knowing_life();
    assert_int_equal(persist(name_a), ARBITER_PERSIST_DONE);
    /* A directory in place of the temporary file makes every write fail, for root too. */
    snprintf(path, sizeof(path), "%s/writing", state_path);
    assert_int_equal(mkdir(path, 0700), 0);
    assert_int_equal(persist(name_b), ARBITER_PERSIST_VOLATILE);
    assert_int_equal(state_dir_status(&state_dir), STATE_DIR_FAILING);
    state_dir_touch(&state_dir);
    crash();
    assert_false(begin_life());
    end_life();
}

TEST(deleted_directory_is_noticed_before_the_next_grant)
{
    char command[160];

    begin_knowing_life();
    snprintf(command, sizeof(command), "rm -r %s", state_path);
    assert_int_equal(system(command), 0);
    state_dir_touch(&state_dir);
    assert_int_equal(state_dir_status(&state_dir), STATE_DIR_FAILING);
    assert_int_equal(persist(name_a), ARBITER_PERSIST_VOLATILE);
    end_life();
    assert_false(begin_life());
    end_life();
}

TEST(records_are_trusted_again_once_the_failed_write_is_repeated)
{
    char path[160];

    begin_knowing_life();
    snprintf(path, sizeof(path), "%s/writing", state_path);
    assert_int_equal(mkdir(path, 0700), 0);
    assert_int_equal(persist(name_b), ARBITER_PERSIST_VOLATILE);
    assert_int_equal(rmdir(path), 0);
    assert_int_equal(persist(name_a), ARBITER_PERSIST_DONE);
    /* The record of cluster b is still missing. */
    assert_int_equal(state_dir_status(&state_dir), STATE_DIR_FAILING);
    assert_int_equal(persist(name_b), ARBITER_PERSIST_DONE);
    assert_int_equal(state_dir_status(&state_dir), STATE_DIR_WORKING);
    crash();
    assert_true(begin_life());
    end_life();
}

TEST(records_are_not_trusted_after_the_directory_was_deleted)
{
    char command[160];

    begin_knowing_life();
    persist(name_a);
    snprintf(command, sizeof(command), "rm -rf %s", state_path);
    assert_int_equal(system(command), 0);
    assert_int_equal(persist(name_b), ARBITER_PERSIST_VOLATILE);
    crash();
    assert_false(begin_life());
    assert_string_equal(restored, "");
    end_life();
}

TEST(arbiter_runs_without_persistence_if_the_directory_is_unusable)
{
    snprintf(state_path, sizeof(state_path), "/proc/nowhere");
    assert_false(begin_life());
    assert_int_equal(state_dir_status(&state_dir), STATE_DIR_OFF);
    assert_int_equal(persist(name_a), ARBITER_PERSIST_VOLATILE);
    state_dir_forget(&state_dir, name_a);
    end_life();
}

/* Starts a run that defers its writes, after one that has left a trusted record of cluster a. */
static void begin_deferring_life(void)
{
    begin_knowing_life();
    persist(name_a);
    end_life();
    assert_true(begin_life());
    state_dir_defer(&state_dir);
    state_dir_touch(&state_dir);
}

TEST(deferred_record_survives_a_run_in_which_its_cluster_never_connects)
{
    begin_deferring_life();
    end_life();
    assert_true(begin_life());
    assert_string_equal(restored, "a");
    end_life();
}

TEST(clean_exit_writes_the_deferred_changes)
{
    begin_deferring_life();
    assert_int_equal(state_dir_rewrite(&state_dir, name_b, (const uint8_t *)"old", 3), ARBITER_PERSIST_DONE);
    assert_int_equal(persist(name_b), ARBITER_PERSIST_DONE);
    state_dir_forget(&state_dir, name_a);
    end_life();
    assert_true(begin_life());
    assert_string_equal(restored, "b");
    end_life();
}

TEST(kill_of_a_deferring_run_leaves_neither_trust_nor_outdated_records)
{
    begin_deferring_life();
    persist(name_b);
    crash();
    assert_false(begin_life());
    assert_string_equal(restored, "");
    end_life();
}

TEST(deferred_records_are_not_trusted_after_a_kill_before_the_marker)
{
    begin_deferring_life();
    state_dir_flush(&state_dir);
    crash();
    assert_false(begin_life());
    end_life();
}

TEST(deferred_records_are_not_trusted_if_one_cannot_be_written)
{
    begin_deferring_life();
    persist(name_b);
    assert_int_equal(mkdirat(state_dir.fd, "cluster-a.grants", 0700), 0);
    state_dir_flush(&state_dir);
    assert_int_equal(unlinkat(state_dir.fd, "cluster-a.grants", AT_REMOVEDIR), 0);
    end_life_without_flush();
    assert_false(begin_life());
    end_life();
}

TEST(deferred_records_are_not_trusted_if_one_could_not_be_moved_into_memory)
{
    begin_knowing_life();
    assert_int_equal(mkdirat(state_dir.fd, "cluster-a.grants", 0700), 0);
    state_dir_defer(&state_dir);
    assert_int_equal(state_dir_status(&state_dir), STATE_DIR_FAILING);
    assert_int_equal(unlinkat(state_dir.fd, "cluster-a.grants", AT_REMOVEDIR), 0);
    end_life();
    assert_false(begin_life());
    end_life();
}

TEST(writes_are_not_deferred_while_the_marker_says_trusted)
{
    begin_knowing_life();
    close(state_dir.marker_fd);
    state_dir.marker_fd = openat(state_dir.fd, "marker", O_RDONLY);
    state_dir_defer(&state_dir);
    persist(name_b);
    crash();
    assert_true(begin_life());
    assert_string_equal(restored, "b");
    end_life();
}

TEST(deferring_run_that_records_no_grants_leaves_no_records)
{
    begin_deferring_life();
    end_life();
    assert_true(begin_life_that(false));
    state_dir_defer(&state_dir);
    end_life();
    assert_false(begin_life());
    assert_string_equal(restored, "");
    end_life();
}

TEST(time_for_which_an_exit_waits_for_the_disk_counts_as_downtime)
{
    begin_deferring_life();
    state_dir.alive_ms -= 61000;
    end_life();
    assert_false(begin_life());
    end_life();
}

TEST(second_instance_cannot_take_the_lock)
{
    struct q_failure why;
    struct pid_lock second;
    int status = 1;
    pid_t child;

    begin_life();
    /* The second attempt needs a child, because a process never conflicts with its own record locks. */
    child = fork();
    if (child == 0)
        _exit(pid_lock_take(&second, lock_path, &why) == Q_ERR_BUSY ? 0 : 1);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    end_life();
}
