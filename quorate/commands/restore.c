/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `quorate restore`: check, stage, commit, verify, and undo on failure. The arbiter keeps running until the
 * commit. swap.h describes the state that is left if the command is killed.
 */
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "certs/enrol/invitations.h"
#include "certs/store/capacity.h"
#include "certs/store/daemon_options.h"
#include "certs/x509/chain.h"
#include "common/base/array.h"
#include "common/base/shell_word.h"
#include "common/control/json.h"
#include "common/os/clock.h"
#include "common/os/data_dir.h"
#include "common/os/kept_text.h"
#include "quorate/commands/setup.h"
#include "quorate/commands/unit.h"
#include "quorate/data/data.h"
#include "quorate/data/lineage.h"
#include "quorate/data/swap.h"
#include "quorate/gather/gather.h"

#define UNIT "corosync-qnetd"
#define START_TIMEOUT_MS 30000
#define POLL_MS 100

struct restore {
    const struct setup_options *options;
    struct backup wanted, present;
    /* The present state was read completely. This is false if the arbiter's files are missing or damaged. */
    bool is_present_whole;
    enum restore_ca ca;
    /* This host's revocations. After the check, only those remain that the restore keeps. */
    struct revocations revoked;
    bool has_unread_revocations;
    /* The path of the backup that was taken of the present state, or NULL. */
    const char *saved;
    bool has_unit, was_active, has_stopped, has_started;
    struct swap swap;
};

/* ---- check ---- */

static enum restore_ca compare_cas(const struct restore *restore)
{
    STACK_OF(X509) *trusted = restore->present.server.ca_certs;
    struct certs_identity as_nodes_see_it = restore->wanted.server;
    int kept = certs_count_on_list(trusted, restore->wanted.server.ca_certs);

    if (trusted == NULL)
        return RESTORE_CA_UNKNOWN;
    if (kept == 0 && lineage_compare(&restore->wanted, area_of_store(restore->present.form)) == LINEAGE_SAME)
        return RESTORE_CA_REPLACED;
    if (kept == 0)
        return RESTORE_CA_OTHER;
    as_nodes_see_it.ca_certs = trusted;
    if (kept < sk_X509_num(trusted) || chain_check_server(&as_nodes_see_it, NULL) == Q_ERR_INVALID)
        return RESTORE_CA_ROLLOVER;
    return RESTORE_CA_SAME;
}

/*
 * Returns whether `backup` has a file that is missing or different in `other`. CERTS_UPSTREAM_COUNT is
 * ignored, because an NSS store always has that file.
 */
static bool has_other_files(const struct backup *backup, const struct backup *other)
{
    const char *name;
    json_t *file;

    for (enum area_id id = 0; id < AREA_COUNT; id++) {
        json_object_foreach(backup_files(backup, id), name, file)
        {
            if (strcmp(name, CERTS_UPSTREAM_COUNT) != 0 &&
                !json_equal(file, json_object_get(backup_files(other, id), name)))
                return true;
        }
    }
    return false;
}

static enum q_err refuse_to_replace(const struct certs_directory *directory, const char *name, void *context,
                                    struct q_failure *why)
{
    (void)name;
    (void)context;
    return q_fail(why, Q_ERR_BUSY,
                  "%s already has an arbiter's certificates, perhaps only from its installation. "
                  "To replace them, add --replace.",
                  directory->path);
}

static enum q_err check_may_replace(const struct restore *restore, struct q_failure *why)
{
    enum q_err err;

    if (restore->options->replace || (swap_was_interrupted() && !restore_changes_ca(restore->ca)))
        return Q_OK;
    err = area_visit(CERTS_ARBITER_NSS, area_get(AREA_NSS)->converted, refuse_to_replace, NULL, why);
    if (err == Q_OK)
        err = area_visit(CERTS_ARBITER_PEM, area_get(AREA_PEM)->converted, refuse_to_replace, NULL, why);
    return err;
}

static enum q_err check_host(struct restore *restore, struct q_failure *why)
{
    bool is_system = arbiter_data_dir() == NULL;
    enum q_err err = data_become_owner(why);

    if (is_system && geteuid() == 0 && getpwnam(INVITATIONS_USER) == NULL)
        return q_fail(why, Q_ERR_NOT_FOUND,
                      "The arbiter's user, " INVITATIONS_USER ", does not exist. Install the "
                      "package quorate-arbiter, or name a data directory with --data.");
    if (err == Q_OK)
        err = areas_lock(why);
    if (err != Q_OK)
        return err;
    restore->is_present_whole = backup_take(&restore->present, NULL, NULL) == Q_OK;
    restore->ca = compare_cas(restore);
    restore->has_unread_revocations = !swap_read_revocations(
        restore->present.form, restore->ca == RESTORE_CA_UNKNOWN ? &restore->wanted : NULL,
        &restore->revoked);
    restore->has_unit = is_system && unit_exists(UNIT);
    restore->was_active = restore->has_unit && unit_is_active(UNIT);
    err = backup_check_options(&restore->present, why);
    if (err == Q_OK)
        err = check_may_replace(restore, why);
    return err == Q_OK && !restore->was_active ? data_check_stopped(why) : err;
}

static bool has_expired(const struct backup *backup)
{
    return chain_check_server(&backup->server, NULL) == Q_ERR_EXPIRED;
}

static enum q_err show_plan(const struct restore *restore, bool *is_risky, struct q_failure *why)
{
    const struct backup *wanted = &restore->wanted, *present = &restore->present;
    const struct facts *facts = gather(restore->options->timeout_ms, GATHER_DAEMONS);
    time_t made = (time_t)json_integer_value(json_object_get(wanted->json, "time"));
    struct restore_plan plan = {.has_data_dir = arbiter_data_dir() != NULL,
                                .has_unit = restore->has_unit,
                                .ca = restore->ca,
                                .has_newer_records = has_other_files(present, wanted),
                                .has_expired = has_expired(wanted),
                                .has_unread_revocations = restore->has_unread_revocations,
                                .left_out = present->left_out,
                                .revoked_now = &restore->revoked,
                                .revoked_then = &wanted->revoked,
                                .options_now = present->options,
                                .options_then = wanted->options};
    struct q_buf text = {0};
    char date[32] = "";
    struct tm tm;

    gather_stop();
    if (facts == NULL)
        return q_fail(why, Q_ERR_IO, "Cannot start the processes that ask the arbiter.");
    plan.arbiter = &facts->arbiter;
    *is_risky = restore_plan_put(&plan, &text);
    if (localtime_r(&made, &tm) != NULL)
        strftime(date, sizeof(date), "%Y-%m-%d %H:%M", &tm);
    printf("This restores the backup of %s from %s.\n%.*s", q_json_string(wanted->json, "host"), date,
           (int)text.size, (const char *)q_buf_bytes(&text));
    fflush(stdout);
    q_buf_fini(&text);
    gather_free(facts);
    return Q_OK;
}

static enum q_err keep_revocations(struct restore *restore, struct q_failure *why)
{
    if (!restore_keeps_revocations(restore->ca))
        revocations_fini(&restore->revoked);
    return backup_add_revocations(&restore->wanted, &restore->revoked, why);
}

static enum q_err check(struct restore *restore, const char *file, bool *is_risky, struct q_failure *why)
{
    struct q_failure reason;
    enum q_err err = backup_load(file, &restore->wanted, &reason);

    if (err == Q_OK)
        err = backup_check_options(&restore->wanted, &reason);
    if (err == Q_OK)
        err = check_host(restore, &reason);
    if (err == Q_OK)
        err = show_plan(restore, is_risky, &reason);
    if (err == Q_OK)
        err = keep_revocations(restore, &reason);
    return err == Q_OK ? Q_OK : q_fail(why, err, "%s Nothing was changed.", reason.text);
}

/* ---- stage and commit ---- */

/*
 * Chooses between NSS and PEM. pcs and pvecm need NSS, so an installed arbiter gets PEM only if the
 * administrator has chosen PEM on this host, or on the host that the backup comes from, or if NSS cannot hold
 * the keys.
 */
static enum certs_form choose_form(const struct restore *restore)
{
    const struct backup *wanted = &restore->wanted;

    if (certs_form_check(CERTS_NSS, &wanted->server, NULL) != Q_OK)
        return CERTS_PEM;
    if (arbiter_data_dir() != NULL || json_is_true(json_object_get(wanted->json, "wants_pem")))
        return CERTS_PEM;
    return restore->present.form;
}

static enum q_err stage(struct restore *restore, struct q_failure *why)
{
    struct swap *swap = &restore->swap;
    enum q_err err = data_dir_create(why);
    int64_t now_ms = clock_wall_ms();
    const char *saved;
    char date[24];

    swap->backup = &restore->wanted;
    swap->kept = &restore->revoked;
    swap->form = choose_form(restore);
    swap->has_options = strcmp(restore->present.options, restore->wanted.options) != 0;
    /*
     * If the file of options stays, so does a setting that the arbiter has from elsewhere, such as its unit.
     */
    if (swap->has_options)
        nicknames_read_options(&swap->nicknames, restore->wanted.options);
    else
        daemon_options_nicknames(&swap->nicknames);
    strftime(date, sizeof(date), "%Y%m%d-%H%M%S", gmtime(&(time_t){now_ms / 1000}));
    snprintf(swap->old_name, sizeof(swap->old_name), "before-restore-%s.%03d", date, (int)(now_ms % 1000));
    if (err == Q_OK)
        err = swap_stage(swap, why);
    if (err != Q_OK || !restore->is_present_whole)
        return err;
    saved = kept_text("%s/%s.backup", arbiter_data_dir() != NULL ? arbiter_data_dir() : INVITATIONS_PARENT,
                      swap->old_name);
    err = backup_save(&restore->present, saved, why);
    if (err == Q_OK)
        restore->saved = saved;
    return err;
}

static enum q_err commit(struct restore *restore, struct q_failure *why)
{
    enum q_err err = restore->has_unit ? unit_control("stop", UNIT, why) : Q_OK;

    restore->has_stopped = true; /* a stop that has failed may still take effect */
    return err == Q_OK ? swap_commit(&restore->swap, why) : err;
}

/* ---- verify ---- */

static enum q_err verify_files(const struct swap *swap, struct q_failure *why)
{
    const struct backup *wanted = swap->backup;
    struct backup found = {0};
    enum q_err err = backup_take(&found, &swap->nicknames, why);

    if (err == Q_OK && (!certs_same(found.server.cert, wanted->server.cert) ||
                        certs_count_on_list(wanted->server.ca_certs, found.server.ca_certs) !=
                            sk_X509_num(wanted->server.ca_certs) ||
                        (found.ca_key == NULL) != (wanted->ca_key == NULL) ||
                        has_other_files(wanted, &found) || strcmp(found.options, wanted->options) != 0))
        err = q_fail(why, Q_ERR_IO, "The restored files differ from the backup.");
    backup_fini(&found);
    return err;
}

/*
 * Waits until the arbiter answers, and returns whether it does. Unless the unit has Type=notify, "systemctl
 * start" returns before the arbiter has read its files.
 */
static bool wait_for_arbiter(void)
{
    static const char request[] = "status \n";
    uint64_t end_ms = clock_monotonic_ms() + START_TIMEOUT_MS;

    do {
        struct control_answer answer;
        bool answers;

        control_ask(arbiter_path(ARBITER_PATH_SOCKET), request, strlen(request), START_TIMEOUT_MS, &answer);
        answers = answer.outcome == CONTROL_OK;
        control_answer_fini(&answer);
        if (answers)
            return true;
        (void)poll(NULL, 0, POLL_MS);
    } while (clock_monotonic_ms() < end_ms && unit_is_active(UNIT));
    return false;
}

static enum q_err verify(struct restore *restore, struct q_failure *why)
{
    enum q_err err = verify_files(&restore->swap, why);

    if (err != Q_OK || !restore->has_unit)
        return err;
    restore->has_started = true;
    if (unit_control("start", UNIT, NULL) != Q_OK || !wait_for_arbiter())
        return q_fail(why, Q_ERR_IO, "The restored arbiter does not start; see journalctl -u " UNIT ".%s",
                      restore->swap.has_options
                          ? " If its options do not fit this host, edit them in the backup."
                          : "");
    return unit_control("enable", UNIT, why);
}

/* ---- undo ---- */

static enum q_err undo(struct restore *restore, const char *cause, struct q_failure *why)
{
    struct q_failure reason;

    if ((restore->has_started && unit_control("stop", UNIT, &reason) != Q_OK) ||
        swap_undo(&restore->swap, &reason) != Q_OK)
        return q_fail(why, Q_ERR_IO,
                      "%s The restore could not be undone either: %s Fix that, then run this "
                      "command again.",
                      cause, reason.text);
    if (restore->saved != NULL)
        (void)unlink(restore->saved);
    if (!restore->has_stopped)
        return q_fail(why, Q_ERR_IO, "%s Nothing was changed.", cause);
    if (restore->was_active && (unit_control("start", UNIT, NULL) != Q_OK || !wait_for_arbiter()))
        return q_fail(why, Q_ERR_IO, "%s The previous files are back, but the arbiter is not running.",
                      cause);
    return q_fail(why, Q_ERR_IO, "%s The previous state is back.", cause);
}

/* ---- the command ---- */

static void on_signal(int number)
{
    (void)number;
}

/*
 * Ignores the usual termination signals, so that losing the terminal cannot leave the arbiter stopped. It
 * uses an empty handler, because child programs would inherit SIG_IGN.
 */
static void survive_signals(void)
{
    static const int numbers[] = {SIGHUP, SIGINT, SIGPIPE, SIGTERM};

    for (size_t i = 0; i < ARRAY_COUNT(numbers); i++)
        sigaction(numbers[i], &(struct sigaction){.sa_handler = on_signal, .sa_flags = SA_RESTART}, NULL);
}

static enum q_err carry_out(struct restore *restore, struct q_failure *why)
{
    struct q_failure cause;

    survive_signals();
    if (stage(restore, &cause) != Q_OK || commit(restore, &cause) != Q_OK || verify(restore, &cause) != Q_OK)
        return undo(restore, cause.text, why);
    swap_finish(&restore->swap, restore->saved != NULL ? &restore->present : NULL);
    if (restore->saved != NULL && restore->present.left_out[0] != '\0')
        printf("%s has the previous state, except for %s. Only the replaced files have all keys.\n",
               restore->saved, restore->present.left_out);
    else if (restore->saved != NULL)
        printf("To go back, restore %s.\n", shell_word(restore->saved).text);
    puts("Notification targets are not in the backup. Check them with quorate notify.");
    puts(restore->has_unit
             ? "The arbiter is restored and running. Nodes reconnect once it has its old name or address."
             : "The arbiter is restored. Start it; nodes reconnect once it has its old name or address.");
    return Q_OK;
}

/* Runs `quorate restore`. It reads the file ("-" for stdin) before switching to a data directory's owner. */
enum q_err run_restore(struct call *call, struct q_failure *why)
{
    const struct setup_options *options = &call->setup;
    const char *file = call->words[1];
    struct restore restore = {.options = options};
    bool is_risky = false;
    enum q_err err = check(&restore, file, &is_risky, why);

    if (err == Q_OK && !options->dry_run) {
        err = setup_confirm(options, is_risky, why);
        if (err == Q_OK)
            err = carry_out(&restore, why);
    }
    backup_fini(&restore.wanted);
    backup_fini(&restore.present);
    revocations_fini(&restore.revoked);
    return err;
}
