/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/state/deferred_files.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "common/os/file.h"

struct deferred_file {
    LIST_ENTRY(deferred_file) list;
    const char *name; /* stored after the contents */
    size_t size;
    char bytes[];
};

static int compare_names(const void *one, const void *other)
{
    return strcmp(((const struct deferred_file *)one)->name, ((const struct deferred_file *)other)->name);
}

void deferred_files_put(struct deferred_files *files, const char *name, const void *bytes, size_t size)
{
    size_t name_size = strlen(name) + 1;
    struct deferred_file *file = q_malloc(sizeof(*file) + size + name_size);

    file->size = size;
    memcpy(file->bytes, bytes, size);
    file->name = memcpy(file->bytes + size, name, name_size);
    deferred_files_remove(files, name);
    q_require_memory(tsearch(file, &files->by_name, compare_names) != NULL);
    LIST_INSERT_HEAD(&files->list, file, list);
}

void deferred_files_remove(struct deferred_files *files, const char *name)
{
    const struct deferred_file key = {.name = name};
    struct deferred_file **found = tfind(&key, &files->by_name, compare_names);
    struct deferred_file *file;

    if (found == NULL)
        return;
    file = *found;
    tdelete(file, &files->by_name, compare_names);
    LIST_REMOVE(file, list);
    free(file);
}

bool deferred_files_write(const struct deferred_files *files, int directory_fd, const char *temporary_name)
{
    for (const struct deferred_file *file = LIST_FIRST(&files->list); file != NULL;
         file = LIST_NEXT(file, list)) {
        if (!file_replace(directory_fd, file->name, temporary_name, file->bytes, file->size))
            return false;
    }
    return true;
}

void deferred_files_fini(struct deferred_files *files)
{
    tdestroy(files->by_name, free);
    *files = (struct deferred_files){0};
}
