/* SPDX-License-Identifier: BSD-3-Clause */
/* The main program of quorate: it parses the command line, and runs the command. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/array.h"
#include "common/base/text.h"
#include "common/os/arbiter_paths.h"
#include "common/os/clock.h"
#include "common/os/options.h"
#include "common/os/terminal.h"
#include "common/os/version.h"
#include "common/probe/environment.h"
#include "quorate/command.h"
#include "quorate/data/data.h"
#include "quorate/gather/gather.h"
#include "quorate/json.h"
#include "quorate/logic/doctor/can_stop.h"
#include "quorate/logic/doctor/findings.h"
#include "quorate/logic/status/headline.h"
#include "quorate/logic/status/metrics.h"
#include "quorate/logic/status/screen.h"
#include "quorate/logic/words/words.h"
#include "quorate/programs.h"

#define PROGRAM "quorate"
/* A daemon that does not answer within this time is reported as hung. */
#define DEFAULT_TIMEOUT_MS 2000

/* ---- the commands that only gather and print ---- */

static enum q_err ask(const struct call *call, enum gather_depth depth, const struct facts **facts,
                      struct q_failure *why)
{
    if (call->json)
        gather_follow_service_log();
    *facts = gather(call->timeout_ms, depth);
    if (*facts == NULL)
        return q_fail(why, Q_ERR_IO, "Cannot start the processes that ask the daemons: %s", strerror(errno));
    return Q_OK;
}

/* Prints and frees the buffer. Sets the exit status to `status`, or to EXIT_NOT_DONE if printing fails. */
static enum q_err print(struct call *call, struct q_buf *out, int status)
{
    bool written = !out->failed && fwrite(q_buf_bytes(out), 1, out->size, stdout) == out->size;

    q_buf_fini(out);
    call->exit_status = written ? status : EXIT_NOT_DONE;
    return Q_OK;
}

typedef void put_function(const struct facts *facts, const struct findings *findings, bool colour,
                          struct q_buf *out);

static enum q_err show(struct call *call, enum gather_depth depth, put_function *put_text,
                       struct q_failure *why)
{
    const struct facts *facts;
    put_function *put = call->json ? json_put : put_text;
    static struct findings findings;
    struct q_buf out = {0};
    int status;

    if (ask(call, depth, &facts, why) != Q_OK)
        return Q_ERR_IO;
    findings_find(facts, &findings);
    words_set_columns(terminal_columns());
    put(facts, &findings, terminal_has_colour(), &out);
    status = headline_exit_status(facts, &findings);
    gather_free(facts);
    return print(call, &out, status);
}

static enum q_err run_can_stop(struct call *call, struct q_failure *why)
{
    const struct facts *facts;
    const struct node_facts *node;
    struct stop_advice advice;
    struct q_buf out = {0};

    gather_set_stopping_node(call->words[1]);
    if (ask(call, GATHER_SHUTDOWN, &facts, why) != Q_OK)
        return Q_ERR_IO;
    if (can_stop_answer(facts, call->words[1], call->replication_ok, &node, &advice, why) != Q_OK) {
        gather_free(facts);
        return Q_ERR_NOT_FOUND;
    }
    if (call->json)
        json_put_stop_advice(node, &advice, &out);
    else
        text_append(&out, "%s\n", words_unmark(advice.text));
    gather_free(facts);
    return print(call, &out, (int)advice.answer);
}

static enum q_err run_status(struct call *call, struct q_failure *why)
{
    return show(call, GATHER_HOST, screen_put, why);
}

static enum q_err run_doctor(struct call *call, struct q_failure *why)
{
    return show(call, GATHER_THOROUGH, screen_put_doctor, why);
}

static enum q_err run_metrics(struct call *call, struct q_failure *why)
{
    return show(call, GATHER_HOST, metrics_put, why);
}

static enum q_err run_version(struct call *call, struct q_failure *why)
{
    (void)call;
    (void)why;
    printf(PROGRAM " %s (%s)\n", PACKAGE_VERSION, version_build);
    return Q_OK;
}

/* ---- the command line ---- */

static enum q_err run_help(struct call *call, struct q_failure *why);

/* clang-format off */
#define DATA    {"--data=DIR", "the arbiter's data directory (default: $" ARBITER_DATA_VARIABLE ")"}
#define FORMAT  {"--format=text|json", "json is for programs; see quorate(8)"}
#define PORT    {"--port=PORT", "the arbiter's port (default: 5403)"}
#define WAIT    {"--wait", "wait for the other nodes in the foreground"}
#define CONFIRM {"--dry-run", "only show what would change"}, \
                {"--yes", "do not ask for confirmation"}, \
                {"--force", "like --yes, and go ahead despite a warning"}
#define ON_EVERY_NODE "Run it on every node. Exit status: 0 done, 3 failed, 4 waiting."
#define EXIT_BY_FINDINGS "Exit status: 0 all is well, 1 warnings, 2 problems, 3 wrong usage or error."

static const struct command commands[] = {
    {"status", "", "the state, its cause, and the outlook (default)", run_status, 0, 0,
     .heading = "On any host:",
     .options = {FORMAT, DATA},
     .notes = EXIT_BY_FINDINGS},
    {"doctor", "", "problems, recent losses of quorum, and what to do", run_doctor, 0, 0,
     .options = {FORMAT, DATA},
     .notes = EXIT_BY_FINDINGS},
    {"can-stop", "[NODE]", "whether this host, or NODE, can be shut down now", run_can_stop, 0, 1,
     .options = {{"--replication-ok", "the replicas of the data have been checked"}, FORMAT, DATA},
     .notes = "NODE may also be the word arbiter.\n"
              "To check replicas, see " Q_DOCDIR "/howto/replicated-data.md.\n"
              "Exit status: 0 yes, 1 no, 2 unknown, 3 wrong usage or error."},
    {"notify", "[URL]", "send a message when a problem begins or ends", run_notify, 0, 1,
     .options = {{"--test", "send a test message to all targets and hooks"},
                 {"--remove", "stop notifying the target with this URL or name"},
                 {"--run", "be the sender, as quorate-notify.service is"},
                 DATA},
     .notes = "Without a URL, it lists the targets. With -, it reads one from standard input.\n"
              "    https://ntfy.sh/TOPIC    ntfy\n"
              "    ntfy+https://HOST/TOPIC  your own ntfy server\n"
              "    https://HOST/PATH        Discord, Gotify, Slack, Telegram, or any webhook\n"
              "    mailto:ADDRESS           mail, through sendmail"},
    {"silence", "CHECK [SUBJECT]", "stop counting this advice or warning here", run_silence, 1, 2,
     .options = {DATA},
     .notes = "SUBJECT is a node, service, cluster or file. quorate doctor shows both words."},
    {"unsilence", "CHECK [SUBJECT]", "count a silenced check again", run_unsilence, 1, 2,
     .options = {DATA}},
    {"metrics", "", "the state for Prometheus", run_metrics, 0, 0,
     .options = {DATA},
     .notes = EXIT_BY_FINDINGS},
    {"log", "[CLUSTER]", "this node's history, or the arbiter's decisions", run_log, 0, 1,
     .options = {FORMAT, DATA}},
    {"watch", "", "live status and events, until Ctrl-C", run_watch, 0, 0,
     .options = {FORMAT, DATA}},
    {"serve", "", "a live page, metrics and JSON over HTTP", run_serve, 0, 0,
     .options = {{"--listen=ADDRESS:PORT", "where to listen (default: " SERVE_LISTEN ")"},
                 {"--public", "allow access from other hosts"},
                 {"--user=NAME", "the user of the HTTP process (default: " SERVE_USER ")"},
                 DATA}},
    {"report", "", "write a support archive, without keys", run_report, 0, 0,
     .notes = "The archive goes into the current directory."},
    {"version", "", "print the version", run_version, 0, 0,
     .notes = "It is the same as quorate --version."},
    {"help", "[COMMAND]", "list the commands, or the options of one", run_help, 0, 1,
     .notes = "The manual page is quorate(8)."},

    {"enrol", "HOST", "only get a certificate from the arbiter at HOST", run_enrol, 1, 1,
     .heading = "On a node:",
     .options = {{"--port=PORT", "the arbiter's port (default: as configured, or 5403)"},
                 {"--cluster=NAME", "default: from corosync.conf, or from the code"},
                 {"--node=NAME", "default: from corosync.conf, or the host name"},
                 {"--pem", "store PEM files instead of an NSS database"},
                 {"--replace", "overwrite the certificates of another arbiter"},
                 {"--force", "do so even while this node is connected to it"}},
     .notes = "It reads the code of quorate invite from standard input. corosync need not run."},
    {"join", "HOST", "add the arbiter at HOST to the running cluster", run_join, 1, 1,
     .may_wait = true,
     .options = {PORT, {"--replace", "move from another arbiter"},
                 {"--stale-node=VALUE", "wait or vote (default: wait if data is replicated)"}, CONFIRM, WAIT},
     .notes = "It reads the code of quorate invite from standard input.\n" ON_EVERY_NODE},
    {"leave", "", "remove the arbiter from the running cluster", run_leave, 0, 0,
     .may_wait = true,
     .options = {{"--two-node", "set two_node instead, which needs fencing"}, CONFIRM, WAIT},
     .notes = ON_EVERY_NODE},
    {"set", "SETTING VALUE", "change how the cluster uses the arbiter", run_set, 2, 2,
     .may_wait = true,
     .options = {CONFIRM, WAIT},
     .notes = "Settings and their values:\n"
              "    algorithm        ffsplit or lms\n"
              "    stale_node       wait or vote: what a node does that has missed writes\n"
              "    tie_breaker      lowest (default): the side with the services, then the\n"
              "                     lowest ID. Or highest, or a node: always that side\n"
              "    without_arbiter  a number of seconds, or always\n\n" ON_EVERY_NODE},
    {"confirm-off", "NODE...", "these nodes are off: get quorum without them", run_confirm_off,
     1, FACTS_NODES_MAX,
     .options = {{"--yes", "do not ask whether they are really off"},
                 {"--force", "like --yes, and force quorum if the arbiter is dead too"}},
     .may_wait = true,
     .notes = "If one of them is running, this causes split brain.\n"
              "Exit status: 0 done, 3 failed, 4 confirmed but quorum or fencing is lacking."},
    {"cancel", "", "call off a join, leave or set that waits here", run_cancel, 0, 0,
     .options = {{"--force", "forget an unfinished change that you have repaired by hand"}}},

    {"arbiter", "[-- ARG...]", "run an arbiter in a data directory, as any user", run_arbiter, 0, INT_MAX,
     .heading = "On the arbiter:",
     .options = {DATA, PORT},
     .notes = "Each ARG is passed to corosync-qnetd.",
     .creates_data = true},
    {"invite", "CLUSTER NODE...", "print the join command and a code for each node", run_invite,
     1, 1 + FACTS_NODES_MAX,
     .options = {{"--host=HOST", "the name or address at which nodes reach the arbiter"},
                 {"--port=PORT", "the port at which they reach it (default: its own)"},
                 {"--expires=TIME", "such as 30m, 2h or 7d (default: 1h)"},
                 {"--identity=ID", "the nodes belong to the cluster with this identity"},
                 {"--another", "they are a new cluster that takes over the name"},
                 {"--force", "print codes even if the arbiter cannot enrol now"},
                 DATA},
     .notes = "Use the names in corosync.conf. Without a NODE, it prints one code for any node."},
    {"revoke", "CLUSTER [NODE]", "lock out a cluster, or one of its nodes", run_revoke, 1, 2,
     .options = {{"--identity=ID|none|all", "select among clusters with the same name"}, CONFIRM, DATA}},
    {"forget", "CLUSTER", "stop reporting that this cluster has vanished", run_forget, 1, 1,
     .options = {DATA}},
    {"backup", "FILE", "save the arbiter's keys, certificates and settings", run_backup, 1, 1,
     .options = {DATA},
     .keeps_root = true},
    {"restore", "FILE", "restore the arbiter from a backup", run_restore, 1, 1,
     .options = {{"--replace", "overwrite this host's certificates"}, CONFIRM, DATA},
     .creates_data = true, .keeps_root = true},
    {0},
};
/* clang-format on */

/* Prints the help of a command, or with NULL the list of commands. */
static enum q_err print_help(const char *name, struct q_failure *why)
{
    const struct command *command = name != NULL ? command_find(commands, name, why) : NULL;

    if (name == NULL)
        command_print_list(commands);
    else if (command != NULL)
        command_print_help(command);
    else
        return Q_ERR_NOT_FOUND;
    return Q_OK;
}

static enum q_err run_help(struct call *call, struct q_failure *why)
{
    return print_help(call->words[1], why);
}

/*
 * Parses the command line. Returns the command, or NULL with the reason in `why`. Options may precede the
 * command, so the options of all commands are parsed first, and checked against the command afterwards.
 */
static const struct command *parse(int argc, char **argv, struct call *call, struct q_failure *why)
{
    static const struct option_program program = {PROGRAM, .usage_status = EXIT_NOT_DONE};
    struct option_row rows[] = {
        {'h', "help", .flag = &call->help},
        {0, "data", .text = &call->data, .min = 1, .expected = "is not a directory"},
        {0, "format", .json = &call->json},
        {0, "timeout", OPTION_SECONDS(&call->timeout_ms)},
        {0, "replication-ok", .flag = &call->replication_ok},
        {0, "listen", .text = &call->serve.listen},
        {0, "public", .flag = &call->serve.is_public},
        {0, "user", .text = &call->serve.user},
        {0, "test", .flag = &call->notify.test},
        {0, "remove", .flag = &call->notify.remove},
        {0, "run", .flag = &call->notify.run},
        {0, "identity", .text = &call->enrol.identity},
        {0, "another", .flag = &call->enrol.another},
        {0, "expires", .text = &call->enrol.expires},
        {0, "cluster", .text = &call->enrol.cluster},
        {0, "node", .text = &call->enrol.node},
        {0, "pem", .flag = &call->enrol.pem},
        {0, "host", .text = &call->setup.host},
        {0, "port", .number32 = &call->setup.port, .min = 1, .max = UINT16_MAX,
         .expected = "is not a port (1 to 65535)"},
        {0, "replace", .flag = &call->setup.replace},
        {0, "stale-node", .text = &call->setup.stale_node},
        {0, "yes", .flag = &call->setup.yes},
        {0, "force", .flag = &call->setup.force},
        {0, "dry-run", .flag = &call->setup.dry_run},
        {0, "two-node", .flag = &call->setup.two_node},
        {0, "wait", .flag = &call->setup.wait},
        {0},
    };
    int counts[ARRAY_COUNT(rows)] = {0};
    const struct command *command;

    for (size_t i = 0; rows[i].name != NULL; i++)
        rows[i].count = &counts[i];
    options_read(&program, rows, argc, argv);
    call->words = (const char *const *)argv + optind;
    call->argument_count = optind < argc ? argc - optind - 1 : 0;
    call->setup.timeout_ms = call->timeout_ms;
    command = command_find(commands, optind < argc ? argv[optind] : "status", why);
    if (command == NULL || call->help || command->run == run_help)
        return command;
    return command_check(command, rows, call->words + 1, call->argument_count, why) == Q_OK ? command : NULL;
}

static enum q_err use_data(const struct command *command, const char *directory, struct q_failure *why)
{
    enum q_err err;

    if (directory == NULL || directory[0] == '\0' || command->run == run_help || command->run == run_version)
        return Q_OK;
    if (!command_has_option(command, "data"))
        return q_fail(why, Q_ERR_INVALID, "%s does not work while " ARBITER_DATA_VARIABLE " is set.",
                      command->name);
    err = data_select(directory, command->creates_data, why);
    return err != Q_OK || command->keeps_root ? err : data_become_owner(why);
}

/* Prints why a command has failed, if it has. Returns the exit status. */
static int conclude(const struct call *call, enum q_err err, const struct q_failure *why)
{
    if (err == Q_OK)
        return fflush(stdout) == 0 ? call->exit_status : EXIT_NOT_DONE;
    fprintf(stderr, PROGRAM ": %s\n", why->text);
    return EXIT_NOT_DONE;
}

int main(int argc, char **argv)
{
    struct call call = {.timeout_ms = DEFAULT_TIMEOUT_MS,
                        .data = getenv(ARBITER_DATA_VARIABLE),
                        .serve = {.listen = SERVE_LISTEN, .user = SERVE_USER}};
    struct q_failure why;
    const struct command *command = parse(argc, argv, &call, &why);
    enum q_err err;

    programs_extend_path();
    services_clean_environment();
    words_set_time_zone(clock_utc_offset_s);
    if (command != NULL && call.help)
        return conclude(&call, print_help(call.words[0], &why), &why);
    if (command == NULL || use_data(command, call.data, &why) != Q_OK)
        return conclude(&call, Q_ERR_INVALID, &why);
    if (terminal_has_colour())
        words_set_command_style("\033[1m", "\033[22m");
    err = command->run(&call, &why);
    if (err == Q_ERR_AGAIN && command->may_wait) {
        puts(why.text);
        return EXIT_WAITING;
    }
    return conclude(&call, err, &why);
}
