/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs quorate's logic without its I/O: run_case COMMAND [ARGUMENT...] <FACTS. It prints the command's
 * output, and in brackets the side effects that the real command would have.
 */
#include <err.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/text.h"
#include "quorate/json.h"
#include "quorate/logic/doctor/can_stop.h"
#include "quorate/logic/doctor/outages.h"
#include "quorate/logic/doctor/rescue.h"
#include "quorate/logic/doctor/silences.h"
#include "quorate/logic/facts/settings.h"
#include "quorate/logic/notify/notice.h"
#include "quorate/logic/setup/pending.h"
#include "quorate/logic/setup/plan.h"
#include "quorate/logic/status/headline.h"
#include "quorate/logic/status/metrics.h"
#include "quorate/logic/status/screen.h"
#include "quorate/logic/words/last_primary.h"
#include "quorate/logic/words/served.h"
#include "quorate/logic/words/services.h"
#include "quorate/logic/words/stale.h"
#include "tests/cases/given.h"

static struct findings findings;
static struct q_buf out;
static int first_wait;

static void put_refusal(const struct q_failure *why)
{
    words_wrap(&out, "", why->text);
    text_append(&out, "[refused]\n");
}

static void run_status(char **words)
{
    (void)words;
    screen_put(&facts, &findings, false, &out);
    text_append(&out, "[exit %d]\n", headline_exit_status(&facts, &findings));
}

static void run_services(char **words)
{
    struct headline headline;

    (void)words;
    headline_find(&facts, &findings, &headline);
    text_append(&out, "%s.\n", headline.text);
    for (uint32_t i = 0; i < facts.core.node_count; i++) {
        char text[FACTS_WHY_SIZE] = "";

        services_describe_node(&facts, &facts.core.nodes[i], text, sizeof(text));
        if (text[0] != '\0')
            text_append(&out, "%s %s.\n", facts.core.nodes[i].name, text);
    }
    for (uint32_t i = 0; i < facts.services.summary_count; i++) {
        const struct service_summary *service = &facts.services.summaries[i];

        text_append(&out, "[%s: %s]\n", service->name, service_state_names[outages_state(&facts, service)]);
    }
}

static void run_health(char **words)
{
    (void)words;
    headline_put(&facts, &findings, &out);
}

static void run_doctor(char **words)
{
    (void)words;
    screen_put_doctor(&facts, &findings, false, &out);
    text_append(&out, "[exit %d]\n", headline_exit_status(&facts, &findings));
}

static void run_metrics(char **words)
{
    (void)words;
    metrics_put(&facts, &findings, false, &out);
}

static void run_json(char **words)
{
    json_t *all = json_from(&facts, &findings);
    json_t *wanted = words[0] != NULL ? json_object_get(all, words[0]) : all;

    q_json_write(json_incref(wanted), JSON_INDENT(2), &out);
    json_decref(all);
}

static void restart(struct alerts *alerts, uint64_t now_ms)
{
    struct q_buf saved = {0};

    alerts_save(alerts, &saved);
    q_buf_append_u8(&saved, '\0');
    alerts_fini(alerts);
    alerts_init(alerts, (const char *)q_buf_bytes(&saved), now_ms);
    q_buf_fini(&saved);
}

/*
 * Prints the changed alerts that the message counts but does not name. Prints nothing if there are 100 alerts
 * or more.
 */
static void put_counted(const struct alerts *alerts, const struct notice *notice)
{
    for (size_t i = 0; i < alerts->count && alerts->count < 100; i++) {
        struct words title = notice_title(&alerts->list[i], facts.host);

        if (alerts->list[i].news != PRIORITY_NONE && strstr(notice->title, title.text) == NULL &&
            strstr(notice->body, title.text) == NULL)
            text_append(&out, "  [counted: %s]\n", title.text);
    }
}

/*
 * Prints the alerts of a long-running sender that polls every second. After the last change of the facts, the
 * sender runs for another 15 minutes.
 */
static void run_notify(char **words)
{
    uint64_t start_ms = (uint64_t)facts.now * 1000;
    static struct alerts alerts;
    unsigned s = 0;

    (void)words;
    alerts_init(&alerts, "", 0);
    for (int wait = first_wait;; wait = given_read(stdin)) {
        findings_find(&facts, &findings);
        if (wait == GIVEN_RESTART)
            restart(&alerts, start_ms + s * 1000);
        for (int left = wait == GIVEN_END ? 900 : wait; left > 0; left--, s++) {
            const struct alert *leader = alerts_step(&alerts, &facts, &findings, start_ms + s * 1000);
            struct notice notice;

            if (leader == NULL)
                continue;
            notice_write(&alerts, leader, &facts, &notice);
            text_append(&out, "[after %u s: %s] %s\n", s, notice_priority_names[notice.priority],
                        notice.title);
            words_wrap(&out, "  ", notice.body);
            put_counted(&alerts, &notice);
        }
        if (wait == GIVEN_END)
            break;
    }
    if (out.size == 0)
        text_append(&out, "[no message]\n");
}

static void run_silence(char **words)
{
    struct q_failure why;
    struct words limit;

    if (silences_check(&facts, &findings, words[0], words[1], &limit, &why) != Q_OK) {
        put_refusal(&why);
        return;
    }
    if (limit.text[0] != '\0')
        words_wrap(&out, "", limit.text);
    text_append(&out, "[create %s]\n", findings_silence_key(words[0], words[1]).text);
}

static void run_log(char **words)
{
    const struct cause cause = cause_read(words[0]);
    char text[FACTS_WHY_SIZE] = "";

    if (!served_decision(&facts.arbiter.clusters[0], &cause, text, sizeof(text)))
        SAY(text, "[the arbiter's own words]");
    words_wrap(&out, "", text);
}

static void run_history(char **words)
{
    json_t *events = json_from_history(&facts, true);

    (void)words;
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        char time[16] = "", text[2 * FACTS_WHY_SIZE] = "";

        SAY(time, "%.8s  ", q_json_string(event, "time") + strlen("2027-01-15T"));
        SAY(text, "%s", q_json_string(event, "text"));
        words_continue(text, sizeof(text), q_json_string(event, "cause"));
        words_wrap(&out, time, text);
    }
    text_append(&out, "[%zu events]\n", json_array_size(events));
    json_decref(events);
}

static void run_can_stop(char **words)
{
    const struct node_facts *node;
    struct stop_advice advice;
    struct q_failure why;
    bool replication_ok = words[0] != NULL && strcmp(words[0], "--replication-ok") == 0;

    if (replication_ok)
        words++;
    if (can_stop_answer(&facts, words[0], replication_ok, &node, &advice, &why) != Q_OK) {
        put_refusal(&why);
        return;
    }
    words_wrap(&out, "", advice.text);
    text_append(&out, "[exit %d]\n", (int)advice.answer);
}

static void run_confirm_off(char **words)
{
    static const char *const ways[] = {[RESCUE_REFUSED] = "refused",
                                       [RESCUE_BY_HAND] = "by hand",
                                       [RESCUE_CONFIRM] = "confirm",
                                       [RESCUE_FORCE] = "force"};
    struct rescue rescue = {.text = "left over"};

    rescue_plan(&facts, (const char *const *)words, &rescue);
    if (rescue.loss[0] != '\0')
        words_wrap(&out, "", rescue.loss);
    if (rescue.text[0] != '\0')
        words_wrap(&out, "", rescue.text);
    text_append(&out, "[%s%s]\n", ways[rescue.way], rescue.way != RESCUE_REFUSED ? rescue.ids : "");
}

static enum q_err put_plan(enum conf_action action, const struct q_buf *old, const struct conf_edit *edit,
                           struct q_failure *why)
{
    static struct settings_facts settings;
    static struct plan plan;
    struct config_file_facts conf = {.known = true};
    bool is_risky = false;

    settings_read_file(q_buf_bytes(&edit->text), edit->text.size, &settings);
    for (int key = 0; key < CONF_KEY_COUNT; key++)
        SAY(conf.value[key], "%s", settings_get(&settings, conf_key_names[key]));
    if (edit->changes.size > 0 || plan_changes_config(&facts, &conf)) {
        if (pending_check(&facts, edit, facts.examination.boot.found[BOOT_KEY_CHANGED][0].evidence[0] != '\0',
                          why) != Q_OK)
            return Q_ERR_INVALID;
        is_risky = pending_put(&facts, old, edit, &out);
    }
    if (plan_make(&facts, action, &conf, &plan, &out, why) != Q_OK)
        return Q_ERR_INVALID;
    text_append(&out, "[%s%s%s]\n", plan.changes_config ? "reload" : "no reload",
                plan.stops_device ? ", stop the device" : "",
                is_risky || plan.is_risky ? ", needs --force" : "");
    return Q_OK;
}

static void change(struct conf_request request)
{
    char text[GIVEN_TEXT_SIZE];
    struct q_buf old = {0};
    struct conf_edit edit;
    struct q_failure why;

    given_conf(text);
    text_append(&old, "%s", text);
    request.port = ARBITER_PORT_DEFAULT;
    request.raise_version = facts.proxmox.is_here;
    if (conf_edit(text, strlen(text), &request, &edit, &why) != Q_OK ||
        put_plan(request.action, &old, &edit, &why) != Q_OK)
        put_refusal(&why);
    conf_edit_fini(&edit);
    q_buf_fini(&old);
}

static void run_join(char **words)
{
    struct conf_request request = {.action = CONF_JOIN, .host = words[0]};
    struct q_failure why;

    if (words[1] != NULL && text_starts_with(words[1], "--stale-node="))
        request.stale_node = strchr(words[1], '=') + 1;
    else
        request.replace = words[1] != NULL;
    if (plan_check_stale_node(&facts, &request, &why) == Q_OK)
        change(request);
    else
        put_refusal(&why);
}

static void run_leave(char **words)
{
    change((struct conf_request){.action = CONF_LEAVE, .two_node = words[0] != NULL});
}

static void run_set(char **words)
{
    change((struct conf_request){.action = CONF_SET, .key = words[0], .value = words[1]});
}

/* Says where the last primary is, unless one runs, or no data is replicated. */
static void run_primary(char **words)
{
    static const char *const places[] = {[PRIMARY_UNKNOWN] = "unknown",
                                         [PRIMARY_AWAITED] = "awaited",
                                         [PRIMARY_REPLACED] = "replaced",
                                         [PRIMARY_HERE] = "here"};

    (void)words;
    if (!stale_may_have_promotable(&facts))
        text_append(&out, "[not replicated]\n");
    else if (!outages_lack_primary(&facts))
        text_append(&out, "[runs]\n");
    else
        text_append(&out, "[%s]\n", places[last_primary_find(&facts).place]);
}

static void run_restore(char **words)
{
    (void)words;
    if (restore_plan_put(&restore, &out))
        text_append(&out, "[needs --force]\n");
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(char **words);
    } commands[] = {{"status", run_status},   {"doctor", run_doctor},     {"metrics", run_metrics},
                    {"json", run_json},       {"notify", run_notify},     {"silence", run_silence},
                    {"log", run_log},         {"can-stop", run_can_stop}, {"confirm-off", run_confirm_off},
                    {"join", run_join},       {"leave", run_leave},       {"set", run_set},
                    {"restore", run_restore}, {"services", run_services}, {"health", run_health},
                    {"history", run_history}, {"primary", run_primary}};

    words_set_command_style("`", "`");
    given_init();
    first_wait = given_read(stdin);
    findings_find(&facts, &findings);
    for (size_t i = 0; argc > 1 && i < ARRAY_COUNT(commands); i++) {
        if (strcmp(argv[1], commands[i].name) != 0)
            continue;
        commands[i].run(argv + 2);
        return out.failed || fwrite(q_buf_bytes(&out), 1, out.size, stdout) != out.size;
    }
    errx(1, "no such command");
}
