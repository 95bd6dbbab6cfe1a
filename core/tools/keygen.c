/* SPDX-License-Identifier: BSD-3-Clause */
/* corosync-keygen: generates the key that the nodes of a cluster share, as the upstream tool does. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/file.h"
#include "core/tools/tool.h"

#define PROGRAM "corosync-keygen"
#define SIZE_MIN 128
#define SIZE_MAX_ 4096
#define EXIT_NOT_WRITTEN 2

static const char help[] =
    "usage: " PROGRAM " [-k FILE] [-s BYTES] [-r FILE]\n"
    "\n"
    "Generates a key for encrypting cluster traffic. Copy it to all nodes, readable only by root.\n"
    "\n"
    "  -k, --key-file=FILE     output file (default: " Q_CONFDIR "/authkey); it is overwritten\n"
    "  -s, --size=BYTES        128 to 4096 (default: 256)\n"
    "  -r, --random-file=FILE  where random bytes come from (default: /dev/urandom)\n"
    "  -l, --less-secure       ignored\n"
    "  -h, --help              this text\n"
    "      --version           the version of Quorate\n"
    "\n"
    "Exit status: 0 done, 1 wrong usage or no random bytes, 2 the file cannot be written.\n";

struct keygen_options {
    const char *key_file;
    const char *random_file;
    uint64_t size;
    bool less_secure;
};

static bool read_random(const char *path, uint8_t *key, size_t size)
{
    FILE *file = fopen(path, "r");
    size_t got;

    if (file == NULL)
        return false;
    setvbuf(file, NULL, _IONBF, 0);
    got = fread(key, 1, size, file);
    fclose(file);
    return got == size;
}

/* Replaces the key file atomically. The new file is readable only by its owner from the start. */
static bool write_key(const char *path, const uint8_t *key, size_t size)
{
    char *new_path;
    bool written;

    if (asprintf(&new_path, "%s.new", path) < 0)
        return false;
    umask(0777 & ~S_IRUSR);
    written = file_replace(AT_FDCWD, path, new_path, key, size);
    free(new_path);
    return written;
}

int main(int argc, char **argv)
{
    static const struct option_program program = {PROGRAM, help, .usage_status = CORE_TOOL_FAILED};
    struct keygen_options options = {
        .key_file = Q_CONFDIR "/authkey", .random_file = "/dev/urandom", .size = 256};
    uint8_t key[SIZE_MAX_];
    const struct option_row rows[] = {
        {'k', "key-file", .text = &options.key_file},
        {'s', "size", .number = &options.size, .min = SIZE_MIN, .max = SIZE_MAX_,
         .expected = "is not a number from 128 to 4096"},
        {'r', "random-file", .text = &options.random_file},
        {'l', "less-secure", .flag = &options.less_secure},
        {0},
    };

    options_read(&program, rows, argc, argv);
    printf("Corosync Cluster Engine Authentication key generator.\n");
    printf("Gathering %" PRIu64 " bits for key from %s.\n", 8 * options.size, options.random_file);
    fflush(stdout);
    errno = 0;
    if (!read_random(options.random_file, key, options.size)) {
        fprintf(stderr, PROGRAM ": Failed to read random bytes from %s: %s\n", options.random_file,
                errno != 0 ? strerror(errno) : "it has too few");
        return CORE_TOOL_FAILED;
    }
    if (!write_key(options.key_file, key, options.size)) {
        fprintf(stderr, PROGRAM ": Cannot write the key to %s: %s\n", options.key_file, strerror(errno));
        return EXIT_NOT_WRITTEN;
    }
    printf("Writing corosync key to %s.\n", options.key_file);
    return CORE_TOOL_OK;
}
