/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/child.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/file.h"

#define ANSWER_FD (STDERR_FILENO + 1)
#define ANSWER_SIZE_MAX ((size_t)256 << 20)
#define EXIT_NO_ANSWER 100

/* Runs in the child. Writes the output, or the failure's text, to `fd`, and exits with the negated error. */
static _Noreturn void answer(child_function *function, const void *context, int fd)
{
    FILE *stream = dup2(fd, ANSWER_FD) >= 0 ? fdopen(ANSWER_FD, "w") : NULL;
    struct q_failure why = {""};
    struct q_buf out = {0};
    enum q_err err;
    int null;

    null = open("/dev/null", O_RDWR);
    /* If there is no /dev, use a descriptor that can be neither read nor written. */
    if (null < 0)
        null = open("/", O_PATH);
    for (int standard = STDIN_FILENO; standard <= STDERR_FILENO; standard++)
        dup2(null, standard);
    closefrom(ANSWER_FD + 1);
    err = function(context, &out, &why);
    if (err != Q_OK) {
        q_buf_reset(&out);
        q_buf_append(&out, why.text, strlen(why.text));
    }
    if (stream == NULL || out.failed || fwrite(q_buf_bytes(&out), 1, out.size, stream) != out.size ||
        fclose(stream) != 0)
        _exit(EXIT_NO_ANSWER);
    _exit(-err);
}

enum q_err child_call(child_function *function, const void *context, struct q_buf *out, struct q_failure *why)
{
    int ends[2], status;
    bool has_answer;
    pid_t child;

    if (pipe(ends) != 0)
        return q_fail(why, Q_ERR_IO, "Cannot create a pipe: %s.", strerror(errno));
    child = fork();
    if (child == 0)
        answer(function, context, ends[1]);
    close(ends[1]);
    has_answer = file_read(ends[0], ANSWER_SIZE_MAX, out);
    if (child < 0 || waitpid(child, &status, 0) != child || !has_answer || !WIFEXITED(status) ||
        WEXITSTATUS(status) == EXIT_NO_ANSWER)
        return q_fail(why, Q_ERR_IO, "A child process could not start, or was killed.");
    if (WEXITSTATUS(status) == 0)
        return Q_OK;
    return q_fail(why, (enum q_err)(-WEXITSTATUS(status)), "%.*s", (int)out->size,
                  (const char *)q_buf_bytes(out));
}
