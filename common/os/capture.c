/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/capture.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/clock.h"

#define OUTPUT_SIZE_MAX ((size_t)16 << 20)
/*
 * How often to check whether the program has exited. End of file does not tell us, because its children may
 * keep the pipe open.
 */
#define LOOK_MS 10

static _Noreturn void execute(const struct capture *capture, int input_fd, int output_fd)
{
    int null = open("/dev/null", O_RDWR);
    sigset_t none;

    if (capture->mode == CAPTURE_OUTPUT) {
        setpgid(0, 0);
        prctl(PR_SET_PDEATHSIG, SIGKILL);
    } else {
        setsid();
    }
    for (int number = 1; number < NSIG; number++)
        signal(number, SIG_DFL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    dup2(input_fd, STDIN_FILENO);
    if (capture->mode == CAPTURE_OUTPUT)
        dup2(output_fd, STDOUT_FILENO);
    else if (capture->mode < CAPTURE_SHOW_ALL)
        dup2(null, STDOUT_FILENO);
    if (capture->mode < CAPTURE_SHOW_ERRORS)
        dup2(null, STDERR_FILENO);
    closefrom(STDERR_FILENO + 1);
    execvp(capture->argv[0], (char *const *)(uintptr_t)capture->argv);
    _exit(CAPTURE_CANNOT_RUN);
}

/* Checks for exit without reaping the process, so that its process group ID cannot be reused yet. */
static bool has_exited(pid_t pid)
{
    siginfo_t info = {0};

    return waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid != 0;
}

static enum q_err collect(struct capture *capture, pid_t pid, int fd)
{
    struct pollfd fds[] = {{.fd = fd, .events = POLLIN}, {.fd = capture->cancel_fd}};
    uint64_t end_ms = clock_monotonic_ms() + capture->timeout_ms;

    while (clock_monotonic_ms() < end_ms && fds[1].revents == 0) {
        bool is_over = has_exited(pid);
        char bytes[16384];
        ssize_t size;
        int wait_ms = is_over ? 0 : LOOK_MS;

        if (poll(fds, 2, wait_ms) == 0 && is_over)
            return Q_OK;
        if (fds[0].revents == 0)
            continue;
        size = read(fd, bytes, sizeof(bytes));
        if (size > 0)
            q_buf_append(&capture->output, bytes, (size_t)size);
        else
            fds[0].fd = -1;
        if (capture->output.size > OUTPUT_SIZE_MAX || capture->output.failed)
            return Q_ERR_INVALID;
    }
    return Q_ERR_AGAIN;
}

static uint64_t microseconds(struct timeval time)
{
    return (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_usec;
}

static enum q_err run(struct capture *capture, int input_fd)
{
    struct rusage usage = {0};
    enum q_err err = Q_ERR_IO;
    int ends[2], status = 0;
    pid_t pid;

    if (pipe(ends) != 0)
        return Q_ERR_IO;
    pid = fork();
    if (pid == 0)
        execute(capture, input_fd, ends[1]);
    close(ends[1]);
    if (pid > 0) {
        if (capture->mode == CAPTURE_OUTPUT)
            setpgid(pid, pid);
        err = collect(capture, pid, ends[0]);
        if (capture->mode == CAPTURE_OUTPUT || err != Q_OK)
            kill(-pid, SIGKILL);
        wait4(pid, &status, 0, &usage);
    }
    close(ends[0]);
    capture->status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    capture->cpu_us = microseconds(usage.ru_utime) + microseconds(usage.ru_stime);
    return err;
}

enum q_err capture_run(struct capture *capture)
{
    enum q_err err = Q_OK;
    int ends[2];

    if (pipe(ends) != 0)
        return Q_ERR_IO;
    if (capture->input != NULL && write(ends[1], capture->input, strlen(capture->input)) < 0)
        err = Q_ERR_IO;
    close(ends[1]);
    if (err == Q_OK)
        err = run(capture, ends[0]);
    close(ends[0]);
    return err;
}
