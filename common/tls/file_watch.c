/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/tls/file_watch.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "common/base/hash.h"

static void mix(uint64_t *hash, uint64_t number)
{
    *hash = hash_bytes(*hash, &number, sizeof(number));
}

static bool mix_file(uint64_t *hash, const char *path)
{
    struct stat st;

    if (stat(path, &st) != 0)
        return false;
    mix(hash, (uint64_t)st.st_dev);
    mix(hash, (uint64_t)st.st_ino);
    mix(hash, (uint64_t)st.st_size);
    mix(hash, (uint64_t)st.st_mode);
    mix(hash, (uint64_t)st.st_uid << 32 | st.st_gid);
    /* A file that is restored from an archive gets its old mtime, and often its old inode number too. */
    mix(hash, (uint64_t)st.st_ctim.tv_sec);
    mix(hash, (uint64_t)st.st_ctim.tv_nsec);
    return true;
}

static bool mix_file_in(uint64_t *hash, const char *dir, const char *name)
{
    char path[PATH_MAX];

    return snprintf(path, sizeof(path), "%s/%s", dir, name) < (int)sizeof(path) && mix_file(hash, path);
}

/* Returns a hash of the state of the source's files, or 0 if they are not all there. */
static uint64_t look(const struct tls_credentials_source *source)
{
    uint64_t hash = HASH_START + (uint64_t)source->kind;
    bool there = false;

    switch (source->kind) {
    case TLS_SOURCE_NSS:
        there = (mix_file_in(&hash, source->nss.dir, "cert9.db") &&
                 mix_file_in(&hash, source->nss.dir, "key4.db")) ||
                (mix_file_in(&hash, source->nss.dir, "cert8.db") &&
                 mix_file_in(&hash, source->nss.dir, "key3.db"));
        (void)mix_file_in(&hash, source->nss.dir, "pwdfile.txt");
        break;
    case TLS_SOURCE_PEM:
        there = mix_file(&hash, source->pem.cert_file) && mix_file(&hash, source->pem.key_file) &&
                mix_file(&hash, source->pem.ca_file);
        break;
    }
    return there ? hash | 1 : 0;
}

void tls_file_watch_reset(struct tls_file_watch *files, const struct tls_credentials_source *source)
{
    files->loaded = files->seen = look(source);
}

bool tls_file_watch_changed(struct tls_file_watch *files, const struct tls_credentials_source *source)
{
    uint64_t now = look(source);
    bool settled = now == files->seen;

    files->seen = now;
    return settled && now != files->loaded;
}
