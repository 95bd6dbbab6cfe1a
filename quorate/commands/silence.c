/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Implements `quorate silence` and `unsilence`. Each silenced check has a file in /etc/quorate/silenced (with
 * --data, in DIR/silenced), whose name comes from findings_silence_key(). The file's content is ignored, so
 * the administrator can note a reason there.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/arbiter_paths.h"
#include "quorate/commands/commands.h"
#include "quorate/gather/gather.h"
#include "quorate/logic/doctor/silences.h"

/* Reports the error in errno, after an attempt to `verb` the file. */
static enum q_err fail(struct q_failure *why, const char *verb, const char *path)
{
    if (geteuid() != 0 && arbiter_data_dir() == NULL)
        return q_fail(why, Q_ERR_ACCESS, "Run this command with sudo.");
    return q_fail(why, Q_ERR_IO, "Cannot %s %s: %s.", verb, path, strerror(errno));
}

enum q_err run_silence(struct call *call, struct q_failure *why)
{
    const char *name = call->words[1], *subject = call->words[2];
    const struct facts *facts = gather(call->timeout_ms, GATHER_HOST);
    static struct findings findings;
    struct words limit;
    char path[PATH_MAX], id[FACTS_WHY_SIZE] = "";
    enum q_err err;
    int fd = -1;

    if (facts == NULL)
        return q_fail(why, Q_ERR_IO, "Cannot start the processes that ask the daemons: %s", strerror(errno));
    findings_find(facts, &findings);
    err = silences_check(facts, &findings, name, subject, &limit, why);
    gather_free(facts);
    if (err != Q_OK)
        return Q_ERR_INVALID;
    snprintf(path, sizeof(path), "%s/%s", gather_silenced_directory(),
             findings_silence_key(name, subject).text);
    if (arbiter_data_dir() == NULL)
        (void)mkdir(Q_SYSCONFDIR "/quorate", 0755);
    if (mkdir(gather_silenced_directory(), 0755) == 0 || errno == EEXIST)
        fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0)
        return fail(why, "create", path);
    close(fd);
    SAY(id, "%s", name);
    if (subject != NULL)
        SAY(id, " %s", words_shell(subject).text);
    printf("The check %s is silenced on this host. To undo this, run quorate unsilence %s.\n", id, id);
    if (limit.text[0] != '\0')
        puts(limit.text);
    return Q_OK;
}

/* Runs `quorate unsilence`. It also removes a hand-made file whose name matches no check. */
enum q_err run_unsilence(struct call *call, struct q_failure *why)
{
    const char *name = call->words[1], *subject = call->words[2];
    char path[PATH_MAX];

    snprintf(path, sizeof(path), "%s/%s", gather_silenced_directory(),
             findings_silence_key(name, subject).text);
    if (unlink(path) == 0) {
        printf("Removed %s.\n", path);
        return Q_OK;
    }
    if (errno != ENOENT)
        return fail(why, "remove", path);
    if (findings_can_silence(name, subject, why) != Q_OK)
        return Q_ERR_INVALID;
    printf("Nothing was silenced with exactly these arguments. %s lists what is.\n",
           gather_silenced_directory());
    return Q_OK;
}
