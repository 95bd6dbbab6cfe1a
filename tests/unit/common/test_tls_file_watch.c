/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests when credentials must be loaded again because their files have changed. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/tls/file_watch.h"
#include "tests/unit/support/certs.h"
#include "tests/unit/support/unit.h"

struct place {
    char *dir, *one, *other;
    struct tls_credentials_source source;
    struct tls_file_watch files;
};

static void make(struct place *place, const char *first, const char *second)
{
    place->dir = test_dir_make();
    place->one = test_path(place->dir, first);
    place->other = test_path(place->dir, second);
    test_write_text(place->one, "1");
    test_write_text(place->other, "2");
}

static void drop(struct place *place)
{
    free(place->one);
    free(place->other);
    test_dir_remove(place->dir);
}

/* Replaces a file by renaming a new one over it. */
static void replace(const struct place *place, const char *path)
{
    char *fresh = test_path(place->dir, "fresh");

    test_write_text(fresh, "another");
    assert_int_equal(rename(fresh, path), 0);
    free(fresh);
}

static bool is_old(struct place *place)
{
    return tls_file_watch_changed(&place->files, &place->source);
}

static void check_all(struct place *place)
{
    tls_file_watch_reset(&place->files, &place->source);
    assert_false(is_old(place));
    assert_false(is_old(place));
    replace(place, place->one);
    assert_false(is_old(place)); /* not yet: the other file may be about to change too */
    replace(place, place->other);
    assert_false(is_old(place));
    assert_true(is_old(place));
    assert_true(is_old(place)); /* stays true until the reset */
    tls_file_watch_reset(&place->files, &place->source);
    assert_false(is_old(place));
    /* A deleted file counts as a change, so that the attempt to reload reports it. */
    assert_int_equal(unlink(place->other), 0);
    assert_false(is_old(place));
    assert_true(is_old(place));
    tls_file_watch_reset(&place->files, &place->source);
    assert_false(is_old(place));
    test_write_text(place->other, "3");
    assert_false(is_old(place));
    assert_true(is_old(place));
    drop(place);
}

TEST(changes_to_nss_database_files_are_detected)
{
    struct place place;

    make(&place, "cert9.db", "key4.db");
    place.source = (struct tls_credentials_source){.kind = TLS_SOURCE_NSS, .nss = {.dir = place.dir}};
    check_all(&place);
    make(&place, "cert8.db", "key3.db");
    place.source = (struct tls_credentials_source){.kind = TLS_SOURCE_NSS, .nss = {.dir = place.dir}};
    check_all(&place);
}

TEST(changes_to_pem_files_are_detected)
{
    struct place place;

    make(&place, "server.pem", "ca.pem");
    place.source = (struct tls_credentials_source){
        .kind = TLS_SOURCE_PEM,
        .pem = {.cert_file = place.one, .key_file = place.one, .ca_file = place.other}};
    check_all(&place);
}

/* The arbiter must reload then, or it would not watch the revocations in a restored directory. */
TEST(file_restored_with_its_inode_and_mtime_is_detected)
{
    struct place place;
    struct stat before, after;

    make(&place, "cert9.db", "key4.db");
    place.source = (struct tls_credentials_source){.kind = TLS_SOURCE_NSS, .nss = {.dir = place.dir}};
    tls_file_watch_reset(&place.files, &place.source);
    assert_int_equal(stat(place.one, &before), 0);
    do { /* until the file system's clock has ticked */
        assert_int_equal(
            utimensat(AT_FDCWD, place.one, (struct timespec[]){before.st_atim, before.st_mtim}, 0), 0);
        assert_int_equal(stat(place.one, &after), 0);
    } while (after.st_ctim.tv_sec == before.st_ctim.tv_sec &&
             after.st_ctim.tv_nsec == before.st_ctim.tv_nsec);
    assert_false(is_old(&place));
    assert_true(is_old(&place));
    drop(&place);
}
