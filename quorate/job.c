/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/job.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/os/file.h"

#define LOCK_FILE EVENT_LOG_DIRECTORY "/setup.lock"
#define RECORD_DIRECTORY Q_STATEDIR "/quorate"
#define RECORD_NAME "change"
#define RECORD_FILE RECORD_DIRECTORY "/" RECORD_NAME

/* The bytes of LOCK_FILE that are locked. These are open-file locks, so a child process inherits them. */
enum byte {
    WORKING, /* locked by the command that is at work */
    NEXT     /* locked by a command while it waits for WORKING */
};

static int lock_fd = -1;
static volatile sig_atomic_t was_signalled;

static bool set_lock(enum byte byte, short type)
{
    const struct flock lock = {.l_type = type, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};

    return fcntl(lock_fd, F_OFD_SETLKW, &lock) == 0;
}

static bool is_locked_by_another(int fd, enum byte byte)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};

    return fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

static void on_signal(int number)
{
    (void)number;
    was_signalled = true;
}

enum q_err job_begin(struct q_failure *why)
{
    const struct sigaction cancel = {.sa_handler = on_signal, .sa_flags = SA_RESTART};

    (void)mkdir(EVENT_LOG_DIRECTORY, 0755);
    lock_fd = open(LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (lock_fd < 0 || !set_lock(NEXT, F_WRLCK) || !set_lock(WORKING, F_WRLCK) || !set_lock(NEXT, F_UNLCK))
        return q_fail(why, Q_ERR_IO, "Cannot lock " LOCK_FILE ": %s.", strerror(errno));
    sigaction(SIGINT, &cancel, NULL);
    sigaction(SIGTERM, &cancel, NULL);
    /* A lost ssh connection must not end the command half-way. */
    signal(SIGHUP, SIG_IGN);
    signal(SIGPIPE, SIG_IGN);
    return Q_OK;
}

bool job_is_superseded(void)
{
    return is_locked_by_another(lock_fd, NEXT);
}

bool job_is_cancelled(void)
{
    return was_signalled || job_is_superseded();
}

bool job_detach(int status)
{
    int log = open(JOB_LOG, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    pid_t child;

    if (log < 0)
        return false;
    fflush(stdout);
    child = freopen("/dev/null", "r", stdin) != NULL ? fork() : -1;
    if (child > 0)
        _exit(status);
    if (child == 0) {
        (void)setsid();
        (void)dup2(log, STDOUT_FILENO);
        (void)dup2(log, STDERR_FILENO);
    }
    close(log);
    return child == 0;
}

/* ---- the record: three lines, with the state, the command and the detail ---- */

static const char *const state_names[] = {"none", "waiting", "failed", "unfinished", NULL};

enum q_err job_record(enum change_state state, const char *command, const char *detail, struct q_failure *why)
{
    char text[32 + FACTS_COMMAND_SIZE + FACTS_WHY_SIZE];
    enum q_err err = Q_OK;
    int directory;

    if (state == CHANGE_NONE)
        return unlink(RECORD_FILE) == 0 || access(RECORD_FILE, F_OK) != 0
                   ? Q_OK
                   : q_fail(why, Q_ERR_IO, "Cannot remove " RECORD_FILE ": %s.", strerror(errno));
    snprintf(text, sizeof(text), "%s\n%s\n%s\n", state_names[state], command, detail);
    (void)file_make_directory(RECORD_DIRECTORY, 0755);
    directory = open(RECORD_DIRECTORY, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0 ||
        !file_replace_durably(directory, RECORD_NAME, RECORD_NAME ".new", text, strlen(text)))
        err = q_fail(why, Q_ERR_IO, "Cannot write " RECORD_FILE ": %s.", strerror(errno));
    if (directory >= 0)
        close(directory);
    return err;
}

static void read_line(FILE *file, char *line, int size)
{
    if (fgets(line, size, file) != NULL)
        line[strcspn(line, "\n")] = '\0';
}

void job_read_record(struct change_facts *change)
{
    FILE *file = fopen(RECORD_FILE, "re");
    int state = CHANGE_UNFINISHED, fd;
    char name[32] = "";

    *change = (struct change_facts){0};
    if (file == NULL)
        return;
    read_line(file, name, sizeof(name));
    read_line(file, change->command, sizeof(change->command));
    read_line(file, change->detail, sizeof(change->detail));
    fclose(file);
    (void)text_parse_choice(name, state_names, &state);
    change->state = (enum change_state)state;
    fd = open(LOCK_FILE, O_RDONLY | O_CLOEXEC);
    if (fd >= 0) {
        change->is_running = is_locked_by_another(fd, WORKING);
        close(fd);
    }
}
