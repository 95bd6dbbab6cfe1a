/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the files that keep the ring's state across a restart. They must match upstream's byte for byte, and
 * invalid files must be handled.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/array.h"
#include "core/host/ring_store.h"
#include "tests/unit/support/unit.h"

static char directory[64];
static struct q_failure why;

static void path_of(const char *name, char path[128])
{
    snprintf(path, 128, "%s/%s", directory, name);
}

static void write_file(const char *name, const void *bytes, size_t size)
{
    char path[128];
    FILE *file;

    path_of(name, path);
    file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(bytes, 1, size, file), size);
    fclose(file);
}

static size_t read_file(const char *name, void *bytes, size_t size)
{
    char path[128];
    size_t got;
    FILE *file;

    path_of(name, path);
    file = fopen(path, "r");
    if (file == NULL)
        return SIZE_MAX;
    got = fread(bytes, 1, size, file);
    fclose(file);
    return got;
}

static void open_store(struct ring_store *store)
{
    assert_int_equal(ring_store_open(store, directory, 7, &why), Q_OK);
}

static int make_directory(void **state)
{
    (void)state;
    strcpy(directory, "/tmp/qr-ring-store-XXXXXX");
    return mkdtemp(directory) == NULL;
}

static int remove_directory(void **state)
{
    static const char *const names[] = {"ringid_7", "ringid_7.new", "ev_tracking", "ev_tracking.new"};
    char path[128];

    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        path_of(names[i], path);
        unlink(path);
    }
    return rmdir(directory);
}

FIXTURE(make_directory, remove_directory);

TEST(first_load_creates_the_file_with_ring_number_zero)
{
    struct ring_store store;
    uint64_t seq = 1, stored = 1;
    struct stat status;
    char path[128];

    open_store(&store);
    assert_int_equal(ring_store_load(&store, &seq, &why), Q_OK);
    assert_int_equal(seq, 0);
    assert_string_equal(why.text, "");
    assert_int_equal(read_file("ringid_7", &stored, sizeof(stored)), sizeof(stored));
    assert_int_equal(stored, 0);
    path_of("ringid_7", path);
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(status.st_mode & 07777, 0600);
    ring_store_close(&store);
}

TEST(saved_ring_number_is_loaded_back)
{
    struct ring_store store;
    uint64_t seq = 0, stored[2] = {0, 0};

    open_store(&store);
    assert_int_equal(ring_store_save(&store, 0x123456789abcull, &why), Q_OK);
    assert_int_equal(ring_store_load(&store, &seq, &why), Q_OK);
    assert_int_equal(seq, 0x123456789abcull);
    assert_int_equal(read_file("ringid_7", stored, sizeof(stored)), 8);
    assert_int_equal(stored[0], 0x123456789abcull);
    ring_store_close(&store);
}

TEST(file_of_the_wrong_size_is_reported_and_replaced)
{
    struct ring_store store;
    const uint64_t long_file[2] = {5, 6};
    uint64_t seq;

    open_store(&store);
    for (size_t size = 0; size <= sizeof(long_file); size++) {
        write_file("ringid_7", long_file, size);
        assert_int_equal(ring_store_load(&store, &seq, &why), Q_OK);
        assert_int_equal(seq, size == 8 ? 5 : 0);
        assert_int_equal(strstr(why.text, "ringid_7") != NULL, size != 8);
        assert_int_equal(ring_store_load(&store, &seq, &why), Q_OK);
        assert_string_equal(why.text, "");
        write_file("ev_tracking", long_file, size);
        assert_int_equal(ring_store_load_expected(&store, &why), size == 4 ? 5 : 0);
        assert_int_equal(strstr(why.text, "ev_tracking") != NULL, size != 4);
    }
    ring_store_close(&store);
}

TEST(expected_votes_are_saved_in_a_separate_file)
{
    struct ring_store store;
    uint32_t stored = 0;

    open_store(&store);
    assert_int_equal(ring_store_load_expected(&store, &why), 0);
    assert_int_equal(ring_store_save_expected(&store, 5, &why), Q_OK);
    assert_int_equal(ring_store_load_expected(&store, &why), 5);
    assert_int_equal(read_file("ev_tracking", &stored, sizeof(stored)), 4);
    assert_int_equal(stored, 5);
    ring_store_close(&store);
}

TEST(io_errors_name_the_path)
{
    struct ring_store store;
    char path[128];
    uint64_t seq;

    assert_int_equal(ring_store_open(&store, "/nowhere/at/all", 7, &why), Q_ERR_IO);
    assert_non_null(strstr(why.text, "/nowhere/at/all"));
    open_store(&store);
    path_of("ringid_7.new", path);
    assert_int_equal(mkdir(path, 0700), 0);
    assert_int_equal(ring_store_save(&store, 1, &why), Q_ERR_IO);
    assert_non_null(strstr(why.text, "ringid_7"));
    assert_int_equal(ring_store_load(&store, &seq, &why), Q_ERR_IO);
    assert_int_equal(rmdir(path), 0);
    ring_store_close(&store);
}

/* A node must be able to form a ring even if it has run out of descriptors. */
TEST(saving_works_when_file_descriptors_are_exhausted)
{
    struct ring_store store;
    struct rlimit before, none;
    uint64_t seq;

    open_store(&store);
    assert_int_equal(ring_store_load(&store, &seq, &why), Q_OK);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    none = (struct rlimit){.rlim_cur = 0, .rlim_max = before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    assert_int_equal(ring_store_save(&store, 8, &why), Q_OK);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(ring_store_load(&store, &seq, &why), Q_OK);
    assert_int_equal(seq, 8);
    ring_store_close(&store);
}

TEST(saving_recreates_a_deleted_file)
{
    struct ring_store store;
    char path[128];
    uint64_t seq;

    open_store(&store);
    assert_int_equal(ring_store_save(&store, 4, &why), Q_OK);
    path_of("ringid_7", path);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(ring_store_save(&store, 8, &why), Q_OK);
    assert_int_equal(ring_store_load(&store, &seq, &why), Q_OK);
    assert_int_equal(seq, 8);
    ring_store_close(&store);
}

TEST(saving_works_after_the_directory_was_replaced)
{
    struct ring_store store;
    uint64_t seq = 0;

    open_store(&store);
    assert_int_equal(ring_store_save(&store, 4, &why), Q_OK);
    assert_int_equal(remove_directory(NULL), 0);
    assert_int_equal(mkdir(directory, 0700), 0);
    assert_int_equal(ring_store_save_expected(&store, 3, &why), Q_OK);
    assert_int_equal(ring_store_save(&store, 8, &why), Q_OK);
    assert_int_equal(read_file("ringid_7", &seq, sizeof(seq)), sizeof(seq));
    assert_int_equal(seq, 8);
    ring_store_close(&store);
}
