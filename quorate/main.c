/* SPDX-License-Identifier: BSD-3-Clause */
/* The main program of quorate: it parses the command line, and runs the command. */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/os/arbiter_paths.h"
#include "common/os/options.h"
#include "common/os/terminal.h"
#include "quorate/data/data.h"
#include "quorate/gather/gather.h"
#include "quorate/json.h"
#include "quorate/logic/findings.h"
#include "quorate/logic/metrics.h"
#include "quorate/logic/screen.h"
#include "quorate/logic/words.h"
#include "quorate/serve.h"
#include "quorate/setup/setup.h"
#include "quorate/silence.h"
#include "quorate/watch.h"

#define PROGRAM "quorate"
#define DEFAULT_TIMEOUT_MS 2000 /* until a daemon is reported as hung */
#define EXIT_NOT_DONE 3         /* 0 to 2 depend on the findings */

static const char help[] =
    "usage: " PROGRAM " [status | doctor | metrics | watch] [--format=text|json] [--timeout=SECONDS]\n"
    "       " PROGRAM " can-stop [NODE] [--format=text|json] [--timeout=SECONDS]\n"
    "       " PROGRAM " serve [--listen=ADDRESS:PORT] [--public] [--user=NAME] [--timeout=SECONDS]\n"
    "       " PROGRAM " silence CHECK | unsilence CHECK\n"
    "       " PROGRAM " join HOST [--port=PORT] [--replace] [--yes] [--dry-run] [--wait]\n"
    "       " PROGRAM " leave [--yes] [--dry-run] [--wait]\n"
    "       " PROGRAM " arbiter --data=DIR [--port=PORT] [-- OPTION...]\n"
    "       " PROGRAM " invite CLUSTER NODE... [--host=HOST] [--port=PORT]\n"
    "       " PROGRAM " backup FILE | restore FILE [--replace]\n"
    "       " PROGRAM " report | help\n"
    "\n"
    "Shows whether this node's cluster is quorate, and why, and what happens if one part fails.\n"
    "\n"
    "  status                  the state, its cause, and what happens next (default)\n"
    "  can-stop [NODE]         whether this node, or NODE, can be shut down now\n"
    "  doctor                  problems, recent losses of quorum, and what to do\n"
    "  silence CHECK           stop counting this advice or warning on this host\n"
    "  unsilence CHECK         count it again\n"
    "  metrics                 the state for Prometheus\n"
    "  watch                   live status and events, until Ctrl-C\n"
    "  serve                   the same as a live page, metrics and JSON over HTTP\n"
    "  report                  write a support archive, without keys or passwords\n"
    "  help                    this text\n"
    "\n"
    "On each node:\n"
    "  join HOST               add the arbiter at HOST to the running cluster\n"
    "  leave                   remove the arbiter from the running cluster\n"
    "\n"
    "On the arbiter:\n"
    "  arbiter                 run an arbiter, as any user; OPTIONs are for corosync-qnetd\n"
    "  invite CLUSTER NODE...  print the join command and a code for each node\n"
    "  backup FILE             save its keys, certificates and settings\n"
    "  restore FILE            bring them back\n"
    "\n"
    "      --data=DIR          use the arbiter whose files are in DIR (default: $" ARBITER_DATA_VARIABLE ")\n"
    "      --format=text|json  json: for programs, see quorate(8)\n"
    "      --timeout=SECONDS   how long to wait for a daemon's answer (default: 2)\n"
    "      --listen=ADDRESS:PORT\n"
    "                          where serve listens (default: " SERVE_LISTEN ")\n"
    "      --public            serve: allow access from other hosts\n"
    "      --user=NAME         serve: the user of its HTTP process (default: " SERVE_USER ")\n"
    "      --host=HOST         invite: the name or address at which nodes reach the arbiter\n"
    "      --port=PORT         arbiter, invite, join: the arbiter's port (default: 5403)\n"
    "      --replace           join: switch arbiters; restore: overwrite the certificates\n"
    "      --yes               join, leave: do not ask before changing corosync.conf\n"
    "      --dry-run           join, leave: only show the change\n"
    "      --wait              join, leave: wait for the other nodes in the foreground\n"
    "  -h, --help              this text\n"
    "      --version           the version\n"
    "\n"
    "Exit status: 0 all is well, 1 warnings, 2 trouble, 3 wrong usage or internal error.\n"
    "For can-stop: 0 yes, 1 no, 2 unknown, 3 as above.\n";

struct call {
    uint32_t timeout_ms;
    bool json;
    const char *const *words; /* the command and its arguments, then NULL */
    int argument_count;
    struct setup_options setup;
    struct serve_options serve;
};

/* ---- input and output ---- */

/* NULL after an error message. */
static const struct facts *ask(const struct call *call, enum gather_depth depth)
{
    const struct facts *facts = gather(call->timeout_ms, depth);

    if (facts == NULL)
        fprintf(stderr, PROGRAM ": Cannot start the processes that ask the daemons: %s\n", strerror(errno));
    return facts;
}

/* Prints and frees the buffer. Returns `status` if that worked. */
static int print(struct q_buf *out, int status)
{
    bool written =
        !out->failed && fwrite(q_buf_bytes(out), 1, out->size, stdout) == out->size && fflush(stdout) == 0;

    q_buf_fini(out);
    return written ? status : EXIT_NOT_DONE;
}

/* ---- commands ---- */

/* A name takes precedence over an ID. NULL: there is no such node. */
static const struct node_facts *find_node(const struct core_facts *core, const char *word)
{
    const struct node_facts *found = NULL;

    for (uint32_t i = 0; i < core->node_count; i++) {
        char id[16];

        snprintf(id, sizeof(id), "%" PRIu32, core->nodes[i].id);
        if (strcmp(word, core->nodes[i].name) == 0)
            return &core->nodes[i];
        if (strcmp(word, id) == 0)
            found = &core->nodes[i];
    }
    return found;
}

static int run_can_stop(const struct call *call)
{
    const struct facts *facts = ask(call, GATHER_NODE);
    const struct node_facts *node;
    struct stop_advice advice;
    struct q_buf out;

    if (facts == NULL)
        return EXIT_NOT_DONE;
    node = call->words[1] != NULL ? find_node(&facts->core, call->words[1])
                                  : facts_node(&facts->core, facts->core.own_id);
    if (node == NULL && call->words[1] != NULL && facts->core.state == SOURCE_ANSWERS) {
        fprintf(stderr, PROGRAM ": This cluster has no node \"%s\". Run " PROGRAM " to list its nodes.\n",
                call->words[1]);
        return EXIT_NOT_DONE;
    }
    outlook_can_stop(facts, node, &advice);
    q_buf_init(&out);
    if (call->json)
        json_put_stop_advice(node, &advice, &out);
    else
        text_append(&out, "%s\n", advice.text);
    return print(&out, (int)advice.answer);
}

static int run_help(const struct call *call)
{
    (void)call;
    return fputs(help, stdout) >= 0 && fflush(stdout) == 0 ? 0 : EXIT_NOT_DONE;
}

static void put_doctor(const struct facts *facts, const struct findings *findings, bool colour,
                       struct q_buf *out)
{
    char summary[1024];

    screen_summary(facts, summary, sizeof(summary));
    words_wrap(out, "", summary);
    findings_put_all(facts, findings, colour, out);
}

static int run_silence(const struct call *call)
{
    return silence_add(call->words[1]) ? 0 : EXIT_NOT_DONE;
}

static int run_unsilence(const struct call *call)
{
    return silence_remove(call->words[1]) ? 0 : EXIT_NOT_DONE;
}

static int run_watch(const struct call *call)
{
    return watch_run(call->timeout_ms, call->json) ? 0 : EXIT_NOT_DONE;
}

static int run_serve(const struct call *call)
{
    return serve_run(&call->serve, call->timeout_ms);
}

typedef void put_function(const struct facts *facts, const struct findings *findings, bool colour,
                          struct q_buf *out);

static int conclude(enum q_err err, const struct q_failure *why)
{
    if (err == Q_OK)
        return fflush(stdout) == 0 ? 0 : EXIT_NOT_DONE;
    fprintf(stderr, PROGRAM ": %s\n", why->text);
    return EXIT_NOT_DONE;
}

static int run_invite(const struct call *call)
{
    struct q_failure why;

    return conclude(
        setup_invite(&call->setup, call->words[1], call->words + 2, (size_t)call->argument_count - 1, &why),
        &why);
}

static int run_arbiter(const struct call *call)
{
    struct q_failure why;

    if (arbiter_data_dir() == NULL)
        return conclude(q_fail(&why, Q_ERR_INVALID, "Name a directory for the arbiter's files with --data."),
                        &why);
    if (call->words[1] != NULL && call->words[1][0] != '-')
        return conclude(q_fail(&why, Q_ERR_INVALID,
                               "Unexpected argument \"%s\". Run " PROGRAM " help for the usage.",
                               call->words[1]),
                        &why);
    return conclude(data_run_arbiter(call->setup.port, call->words + 1, &why), &why);
}

static int run_join(const struct call *call)
{
    struct q_failure why;

    return conclude(setup_join(&call->setup, call->words[1], &why), &why);
}

static int run_leave(const struct call *call)
{
    struct q_failure why;

    return conclude(setup_leave(&call->setup, &why), &why);
}

/* A shell script beside this program, whose name ends with `suffix`. */
static int run_script(const char *suffix, const char *first, const char *second, const char *third)
{
#ifdef Q_STATIC
    (void)second;
    (void)third;
    fprintf(stderr, PROGRAM ": In the static build, %s %s.\n", first != NULL ? first : suffix + 1,
            first != NULL ? "needs --data" : "is not available");
#else
    char path[PATH_MAX];
    ssize_t size = readlink("/proc/self/exe", path, sizeof(path) - strlen(suffix) - 1);

    if (size > 0) {
        memcpy(path + size, suffix, strlen(suffix) + 1);
        execl(path, path, first, second, third, NULL);
    }
    fprintf(stderr, PROGRAM ": Cannot run " PROGRAM "%s: %s\n", suffix, strerror(errno));
#endif
    return EXIT_NOT_DONE;
}

static int run_report(const struct call *call)
{
    (void)call;
    return run_script("-report", NULL, NULL, NULL);
}

static int run_backup(const struct call *call)
{
    struct q_failure why;

    if (arbiter_data_dir() == NULL)
        return run_script("-backup", "backup", call->words[1], NULL);
    return conclude(data_backup(call->words[1], &why), &why);
}

static int run_restore(const struct call *call)
{
    struct q_failure why;

    if (arbiter_data_dir() == NULL)
        return run_script("-backup", "restore", call->words[1], call->setup.replace ? "--replace" : NULL);
    return conclude(data_restore(call->words[1], call->setup.replace, &why), &why);
}

static const struct command {
    const char *name;
    enum gather_depth depth;
    put_function *put;
    int (*run)(const struct call *call); /* instead of printing once */
    int arguments_min, arguments_max;
    bool has_dry_run;
    bool creates_data; /* the data directory may be new */
    bool keeps_root;   /* main does not become the owner of the data directory */
} commands[] = {
    {"status", GATHER_HOST, .put = screen_put},
    {"can-stop", .run = run_can_stop, .arguments_max = 1},
    {"doctor", GATHER_THOROUGH, .put = put_doctor},
    {"silence", .run = run_silence, .arguments_max = 1},
    {"unsilence", .run = run_unsilence, .arguments_max = 1},
    {"metrics", GATHER_HOST, .put = metrics_put},
    {"watch", .run = run_watch},
    {"serve", .run = run_serve},
    {"arbiter", .run = run_arbiter, .arguments_max = INT_MAX - 1, .creates_data = true},
    {"invite", .run = run_invite, .arguments_min = 2, .arguments_max = 1 + FACTS_NODES_MAX},
    {"join", .run = run_join, .arguments_min = 1, .arguments_max = 1, .has_dry_run = true},
    {"leave", .run = run_leave, .has_dry_run = true},
    {"backup", .run = run_backup, .arguments_min = 1, .arguments_max = 1, .keeps_root = true},
    {"restore", .run = run_restore, .arguments_min = 1, .arguments_max = 1, .creates_data = true,
     .keeps_root = true},
    {"report", .run = run_report},
    {"help", .run = run_help},
};

/* NULL after an error message. */
static const struct command *find_command(int count, char **words)
{
    const char *name = count > 0 ? words[0] : "status";

    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        int allowed = 1 + commands[i].arguments_max;

        if (strcmp(commands[i].name, name) != 0)
            continue;
        if (count > 0 && count <= commands[i].arguments_min) {
            fprintf(stderr, PROGRAM ": %s needs more arguments. Run " PROGRAM " help for the usage.\n", name);
            return NULL;
        }
        if (count <= allowed)
            return &commands[i];
        fprintf(stderr, PROGRAM ": Unexpected argument \"%s\". Run " PROGRAM " help for the usage.\n",
                words[allowed]);
        return NULL;
    }
    fprintf(stderr, PROGRAM ": There is no command \"%s\". Run " PROGRAM " help to list them.\n", name);
    return NULL;
}

static int run(const struct command *command, const struct call *call)
{
    const struct facts *facts = ask(call, command->depth);
    put_function *put = call->json ? json_put : command->put;
    static struct findings findings;
    struct q_buf out;

    if (facts == NULL)
        return EXIT_NOT_DONE;
    findings_find(facts, &findings);
    q_buf_init(&out);
    words_set_columns(terminal_columns());
    put(facts, &findings, terminal_has_colour(), &out);
    gather_free(facts);
    return print(&out, findings_exit_status(&findings));
}

static enum q_err use_data(const struct command *command, const char *directory, struct q_failure *why)
{
    enum q_err err;

    if (directory == NULL || directory[0] == '\0' || command->run == run_help)
        return Q_OK;
    if (command->run == run_join || command->run == run_leave || command->run == run_report)
        return q_fail(why, Q_ERR_INVALID, "%s does not work with --data or " ARBITER_DATA_VARIABLE ".",
                      command->name);
    err = data_select(directory, command->creates_data, why);
    return err != Q_OK || command->keeps_root ? err : data_become_owner(why);
}

int main(int argc, char **argv)
{
    static const struct option_program program = {PROGRAM, help, .usage_status = EXIT_NOT_DONE};
    const char *data = getenv(ARBITER_DATA_VARIABLE);
    const struct command *command;
    struct q_failure why;
    struct call call = {.timeout_ms = DEFAULT_TIMEOUT_MS,
                        .serve = {.listen = SERVE_LISTEN, .user = SERVE_USER}};
    const struct option_row rows[] = {
        {0, "data", .text = &data, .min = 1, .expected = "is not a directory"},
        {0, "format", .json = &call.json},
        {0, "timeout", OPTION_SECONDS(&call.timeout_ms)},
        {0, "listen", .text = &call.serve.listen},
        {0, "public", .flag = &call.serve.is_public},
        {0, "user", .text = &call.serve.user},
        {0, "host", .text = &call.setup.host},
        {0, "port", .number32 = &call.setup.port, .min = 1, .max = UINT16_MAX,
         .expected = "is not a port (1 to 65535)"},
        {0, "replace", .flag = &call.setup.replace},
        {0, "yes", .flag = &call.setup.yes},
        {0, "dry-run", .flag = &call.setup.dry_run},
        {0, "wait", .flag = &call.setup.wait},
        {0},
    };

    options_read(&program, rows, argc, argv);
    command = find_command(argc - optind, argv + optind);
    if (command == NULL)
        return EXIT_NOT_DONE;
    if (call.setup.dry_run && !command->has_dry_run) {
        fprintf(stderr, PROGRAM ": Only join and leave have --dry-run.\n");
        return EXIT_NOT_DONE;
    }
    if (use_data(command, data, &why) != Q_OK)
        return conclude(Q_ERR_INVALID, &why);
    call.words = (const char *const *)argv + optind;
    call.argument_count = argc - optind - 1;
    call.setup.timeout_ms = call.timeout_ms;
    return command->run != NULL ? command->run(&call) : run(command, &call);
}
