/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/file_writer.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/queue.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/thread.h"

#define TEMPORARY_NAME "writing"
#define FINISH_MS 2000

struct job {
    STAILQ_ENTRY(job) queue;
    struct file_writer_tag tag;
    uint64_t queued_ms;
    char name[NAME_MAX + 1];
    bool removes;
    size_t size;
    char bytes[];
};

/* There are no locks: while the thread runs, the main thread only reads `job`, and leaves `error` alone. */
struct file_writer {
    qb_loop_t *loop;
    const char *directory;
    file_writer_done_fn done;
    void *context;
    STAILQ_HEAD(, job) queue;
    struct job *job; /* the job being written, or NULL */
    int error;       /* the result of `job`: 0 or an errno value */
    int done_fd;     /* an eventfd, readable when the result is there */
    pthread_t thread;
    bool has_thread;
};

/* Opens the directory, and creates it first if it is missing. */
static int open_directory(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd >= 0 || errno != ENOENT || !file_make_directory(path, 0700))
        return fd;
    return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static bool carry_out(const struct job *job, int directory_fd)
{
    if (job->removes)
        return (unlinkat(directory_fd, job->name, 0) == 0 || errno == ENOENT) && fsync(directory_fd) == 0;
    return file_replace_durably(directory_fd, job->name, TEMPORARY_NAME, job->bytes, job->size);
}

static void *write_job(void *data)
{
    struct file_writer *writer = data;
    int fd = open_directory(writer->directory);

    writer->error = fd >= 0 && carry_out(writer->job, fd) ? 0 : errno;
    if (fd >= 0)
        close(fd);
    (void)eventfd_write(writer->done_fd, 1);
    return NULL;
}

static void start_next(struct file_writer *writer)
{
    if (writer->job != NULL || STAILQ_EMPTY(&writer->queue))
        return;
    writer->job = STAILQ_FIRST(&writer->queue);
    STAILQ_REMOVE_HEAD(&writer->queue, queue);
    writer->has_thread = thread_start(&writer->thread, write_job, writer);
    if (writer->has_thread)
        return;
    writer->error = EAGAIN;
    (void)eventfd_write(writer->done_fd, 1);
}

/* Frees the finished job, and returns its result. Call it when done_fd is readable. */
static int finish_job(struct file_writer *writer, struct file_writer_tag *tag)
{
    eventfd_t count;

    (void)eventfd_read(writer->done_fd, &count);
    if (writer->has_thread)
        pthread_join(writer->thread, NULL);
    *tag = writer->job->tag;
    free(writer->job);
    writer->job = NULL;
    return writer->error;
}

static int32_t on_done(int32_t fd, int32_t revents, void *data)
{
    struct file_writer *writer = data;
    struct file_writer_tag tag;
    int error = finish_job(writer, &tag);

    (void)fd;
    (void)revents;
    start_next(writer);
    writer->done(writer->context, tag, error);
    return 0;
}

struct file_writer *file_writer_new(qb_loop_t *loop, const char *directory, file_writer_done_fn done,
                                    void *context)
{
    struct file_writer *writer = malloc(sizeof(*writer));

    if (writer == NULL)
        return NULL;
    *writer = (struct file_writer){.loop = loop, .directory = directory, .done = done, .context = context};
    STAILQ_INIT(&writer->queue);
    writer->done_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (writer->done_fd >= 0 &&
        qb_loop_poll_add(loop, QB_LOOP_MED, writer->done_fd, POLLIN, writer, on_done) == 0)
        return writer;
    if (writer->done_fd >= 0)
        close(writer->done_fd);
    free(writer);
    return NULL;
}

bool file_writer_replace(struct file_writer *writer, const char *name, const void *bytes, size_t size,
                         struct file_writer_tag tag)
{
    struct job *job = malloc(sizeof(*job) + size);

    if (job == NULL)
        return false;
    job->tag = tag;
    job->queued_ms = clock_monotonic_ms();
    snprintf(job->name, sizeof(job->name), "%s", name);
    job->size = size;
    job->removes = bytes == NULL;
    if (!job->removes)
        memcpy(job->bytes, bytes, size);
    STAILQ_INSERT_TAIL(&writer->queue, job, queue);
    start_next(writer);
    return true;
}

uint64_t file_writer_waiting_ms(const struct file_writer *writer)
{
    return writer->job != NULL ? clock_monotonic_ms() - writer->job->queued_ms : 0;
}

void file_writer_free(struct file_writer *writer)
{
    uint64_t until_ms = clock_monotonic_ms() + FINISH_MS;

    if (writer == NULL)
        return;
    qb_loop_poll_del(writer->loop, writer->done_fd);
    while (writer->job != NULL) {
        struct file_writer_tag tag;

        if (clock_monotonic_ms() >= until_ms)
            return; /* leak the writer: the thread still uses it, and the process is about to exit */
        if (clock_poll_until(writer->done_fd, POLLIN, until_ms)) {
            (void)finish_job(writer, &tag);
            start_next(writer);
        }
    }
    close(writer->done_fd);
    free(writer);
}
