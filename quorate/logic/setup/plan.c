/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/setup/plan.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/array.h"
#include "common/base/hash.h"
#include "common/base/text.h"
#include "common/base/well_known.h"
#include "core/services/votequorum/rules.h"
#include "quorate/logic/outlook/outlook.h"
#include "quorate/logic/words/services.h"
#include "quorate/logic/words/stale.h"
#include "quorate/logic/words/vote.h"

/* ---- counting votes (docs/spec/votequorum.md, sections 1.2 and 3.2) ---- */

static uint32_t number(const struct config_file_facts *conf, enum conf_key key, uint32_t otherwise)
{
    uint64_t value = otherwise;

    (void)text_parse_number(conf->value[key], 0, UINT32_MAX, &value);
    return (uint32_t)value;
}

static bool has_device(const struct config_file_facts *conf)
{
    return conf->value[CONF_DEVICE_MODEL][0] != '\0';
}

static uint32_t node_votes(const struct core_facts *core)
{
    return facts_count_votes(core, facts_is_member) + facts_count_votes(core, facts_is_missing);
}

static uint32_t device_votes(const struct core_facts *core, const struct config_file_facts *conf)
{
    return has_device(conf) ? number(conf, CONF_DEVICE_VOTES, node_votes(core) - 1) : 0;
}

bool plan_needs_vote(const struct core_facts *core)
{
    return core->quorate && facts_count_votes(core, facts_is_member) < core->quorum &&
           !core->auto_tie_breaker;
}

/* ---- comparing a file with the running corosync ---- */

bool plan_same_quorum(const struct config_file_facts *one, const struct config_file_facts *other)
{
    for (int key = 0; key < CONF_KEY_COUNT; key++)
        if (text_starts_with(conf_key_names[key], "quorum.") &&
            strcmp(one->value[key], other->value[key]) != 0)
            return false;
    return one->known && other->known;
}

uint64_t plan_digest(const struct config_file_facts *conf)
{
    static const enum conf_key keys[] = {CONF_DEVICE_HOST, CONF_DEVICE_PORT, CONF_DEVICE_ALGORITHM,
                                         CONF_DEVICE_TIE_BREAKER, CONF_DEVICE_STALE_NODE};
    uint64_t hash = HASH_START + number(conf, CONF_TWO_NODE, 0);

    for (size_t i = 0; has_device(conf) && i < ARRAY_COUNT(keys); i++)
        hash = hash_bytes(hash, conf->value[keys[i]], strlen(conf->value[keys[i]]) + 1);
    return hash;
}

bool plan_same_arbiter(const struct device_facts *device, const struct config_file_facts *conf)
{
    char arbiter[2 * FACTS_TEXT_SIZE];

    snprintf(arbiter, sizeof(arbiter), "%s:%" PRIu32, conf->value[CONF_DEVICE_HOST],
             number(conf, CONF_DEVICE_PORT, ARBITER_PORT_DEFAULT));
    return strcmp(device->arbiter, arbiter) == 0;
}

bool plan_is_loaded(const struct core_facts *core, const struct config_file_facts *conf)
{
    return plan_same_quorum(&core->running, conf) && core->counts_votes &&
           core->device_votes == device_votes(core, conf) && (has_device(conf) || !plan_needs_vote(core));
}

bool plan_device_is_refused(const struct core_facts *core, const struct config_file_facts *conf)
{
    return has_device(conf) && core->refuses_device;
}

bool plan_changes_config(const struct facts *facts, const struct config_file_facts *conf)
{
    return !plan_is_loaded(&facts->core, conf) || facts->change.state == CHANGE_UNFINISHED;
}

/* ---- the default of stale_node ---- */

/*
 * Without the key, the rule for stale nodes begins only when the probe has answered on every node. If the
 * probe fails, replicated data would be left unprotected, so the administrator has to decide.
 */
enum q_err plan_check_stale_node(const struct facts *facts, const struct conf_request *request,
                                 struct q_failure *why)
{
    const struct config_file_facts *file = &facts->file;
    /* join writes stale_node only when it adds an arbiter, and keeps a value that the file has. */
    bool is_settled =
        file->value[CONF_DEVICE_HOST][0] != '\0' || file->value[CONF_DEVICE_STALE_NODE][0] != '\0';

    if (request->stale_node != NULL || is_settled || !facts_services_are_unknown(facts) ||
        facts->proxmox.is_here)
        return Q_OK;
    return q_fail(why, Q_ERR_INVALID,
                  "%s So it is unknown whether the cluster has replicated data, and nothing was changed. "
                  "On every node, add --stale-node=wait if it has, or else --stale-node=vote.",
                  facts->services.problem);
}

/* ---- the facts afterwards ---- */

static bool device_must_stop(const struct facts *facts, enum conf_action action, const struct facts *after)
{
    const struct device_rules old = facts_device_rules(facts), new = facts_device_rules(after);
    const struct device_facts *device = &facts->device;

    if (action == CONF_LEAVE || old.algorithm != new.algorithm)
        return true;
    if (action == CONF_SET) /* only upstream's device needs a restart for a new tie-breaker */
        return !device->is_ours && !wire_tie_breaker_equal(old.tie_breaker, new.tie_breaker);
    /*
     * Keep the device running if quorum depends on its extended lease. A restart would end the lease, whereas
     * a new arbiter honours it.
     */
    if (device->extended_left_s > 0 && plan_needs_vote(&facts->core))
        return false;
    return !plan_same_arbiter(device, &after->file) || !(device->connected || device->votes_yes);
}

static void assume_devices(struct facts *after, bool run)
{
    static const struct device_facts running = {.state = SOURCE_ANSWERS,
                                                .connected = true,
                                                .votes_yes = true,
                                                .arbiter_is_ours = true,
                                                .keeps_active = true,
                                                .is_ours = true};

    for (struct node_facts *node = after->core.nodes; node < after->core.nodes + after->core.node_count;
         node++)
        node->has_device = node->has_registered_device = node->has_device_vote = run && node->is_member;
    after->device = run ? running : (struct device_facts){.state = SOURCE_ABSENT};
    after->device_has_process = run;
    /* Suppress findings about the unit and the certificate, because join will set up both. */
    after->device_unit.known = after->certificate.known = false;
}

static void count_again(struct core_facts *core)
{
    const struct votequorum_options options = {.two_node = number(&core->running, CONF_TWO_NODE, 0) != 0};
    struct votequorum_voter voters[FACTS_NODES_MAX] = {{0}};
    struct votequorum_view view = {
        .options = &options, .voters = voters, .device_votes = device_votes(core, &core->running)};
    uint32_t expected =
        MAX(node_votes(core) + view.device_votes, number(&core->running, CONF_EXPECTED_VOTES, 0));
    const struct node_facts *own = facts_node(core, core->own_id);

    for (const struct node_facts *node = core->nodes; node < core->nodes + core->node_count; node++) {
        if (node->is_member)
            voters[view.voter_count++] = (struct votequorum_voter){node->id, node->votes, expected, 0};
    }
    core->two_node = options.two_node;
    core->device_votes = view.device_votes;
    core->expected_votes = core->own_expected_votes = expected;
    core->quorum = votequorum_quorum_if(&view, expected);
    core->total_votes = votequorum_total_votes(&view, own != NULL && own->has_device_vote);
    core->quorate = core->total_votes >= core->quorum;
}

static void predict(const struct facts *facts, enum conf_action action, const struct config_file_facts *conf,
                    struct plan *plan)
{
    struct facts *after = &plan->after;

    *after = *facts;
    after->file = after->core.running = *conf;
    after->device.has_rules = false; /* so that facts_device_rules() reads the configuration */
    after->device.extended_left_s =
        MIN(after->device.extended_left_s, number(conf, CONF_DEVICE_WITHOUT_ARBITER, WIRE_FOREVER_S));
    plan->changes_config = plan_changes_config(facts, conf);
    plan->stops_device = device_must_stop(facts, action, after);
    if (plan->stops_device && action != CONF_SET)
        assume_devices(after, action == CONF_JOIN);
    if (plan->changes_config || action == CONF_JOIN)
        count_again(&after->core);
    after->device.is_planned = true;
    after->device.will_have_weights = facts->services.has_weight && after->device.arbiter_is_ours &&
                                      after->device.weights.count == 0 &&
                                      facts_device_rules(after).tie_breaker.mode == WIRE_TIE_BREAKER_LOWEST;
}

/* ---- what must not be done at all ---- */

/*
 * Returns whether a node outside our ring is connected to the arbiter. It reads device.presence, because the
 * latest verdict omits nodes that connected after it or have not reported yet.
 */
static bool missing_node_is_connected(const struct facts *facts)
{
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        const struct node_facts *node = &facts->core.nodes[i];

        if (!node->is_member && fields_has_id(facts->device.presence, "connected", node->id))
            return true;
    }
    return false;
}

static enum q_err refuse(const struct facts *facts, const struct plan *plan, struct q_failure *why)
{
    const struct core_facts *core = &facts->core;
    uint32_t unlisted = vote_unlisted(core, &facts->device.cause).id;
    struct words names = words_missing(core);

    if (has_device(&plan->after.file) && (core->auto_tie_breaker || core->allow_downscale))
        return q_fail(why, Q_ERR_INVALID,
                      "corosync was started with auto_tie_breaker or allow_downscale, and accepts no arbiter "
                      "until it is restarted without them.");
    if (plan->changes_config && unlisted != 0)
        return q_fail(why, Q_ERR_INVALID,
                      "Node %" PRIu32 " is not in the node list, but is connected to the arbiter, so this "
                      "change could cause split brain. Stop corosync there first.",
                      unlisted);
    if (!plan->changes_config || names.count == 0)
        return Q_OK;
    if (!core->quorate && facts->change.state != CHANGE_UNFINISHED) {
        if (facts_missing_were_shut_down(facts))
            (void)q_fail(why, Q_ERR_INVALID,
                         "This node has no quorum, and %s would keep the old configuration. That could cause "
                         "split brain. Run quorate doctor.",
                         names.text);
        else
            (void)q_fail(
                why, Q_ERR_INVALID,
                "This node has no quorum, so the services may be running on %s. Changing the votes here "
                "could cause split brain. Run quorate doctor.",
                names.text);
        stale_add_loss(facts, why->text, sizeof(why->text));
        return Q_ERR_INVALID;
    }
    if (missing_node_is_connected(facts) || vote_tells_of_split(core, &facts->device.cause))
        return q_fail(
            why, Q_ERR_INVALID,
            "The cluster is split, and %s would keep the old configuration. That could cause split "
            "brain. Fix the network first, or remove nodes that are gone for good from the node list.",
            names.text);
    if (!plan->after.core.quorate)
        return q_fail(
            why, Q_ERR_INVALID,
            "Without %s, this change would cost the cluster its quorum. Start the missing nodes first, "
            "or remove them from the node list if they are gone for good.",
            names.text);
    return Q_OK;
}

/*
 * Refuses to add an arbiter if Pacemaker trusts a reset by SBD whose timeouts would no longer fit. A cluster
 * that has an arbiter already is no worse off, and may need the join as a repair.
 */
static enum q_err refuse_unsafe_sbd(const struct facts *facts, const struct plan *plan, struct q_failure *why)
{
    static const enum check_id checks[] = {CHECK_SBD_WATCHDOG, CHECK_SBD_FENCE_WAIT};

    if (facts_device_is_configured(facts) || facts->services.fence_wait_s == 0)
        return Q_OK;
    for (size_t i = 0; i < ARRAY_COUNT(checks); i++) {
        const struct finding *finding = findings_of_check(&plan->findings_after, checks[i], NULL);

        if (finding != NULL && !finding->silenced)
            return q_fail(
                why, Q_ERR_INVALID,
                "Pacemaker relies on SBD's watchdog, and with an arbiter these timeouts could let a "
                "service run twice, or reset a healthy node. Nothing was changed. Set the timeouts "
                "first, as in the guide \"Fence with SBD\".");
    }
    return Q_OK;
}

/* ---- warnings ---- */

__attribute__((format(printf, 3, 4))) static void warn(struct plan *plan, struct q_buf *out,
                                                       const char *format, ...)
{
    char text[OUTLOOK_TEXT_SIZE];
    va_list arguments;

    va_start(arguments, format);
    text[0] = '\0';
    words_vadd(text, sizeof(text), format, arguments);
    va_end(arguments);
    text_append(out, "\n");
    words_wrap(out, "WARNING  ", text);
    plan->is_risky = true;
}

static bool can_have_split_brain(const struct facts *facts)
{
    struct failure failures[OUTLOOK_FAILURES_MAX];
    struct outlook outlook = {0};

    for (size_t i = outlook_failures(facts, failures); i-- > 0 && outlook.outcome != OUTCOME_SPLIT_BRAIN;)
        outlook_find(facts, failures[i], &outlook);
    return outlook.outcome == OUTCOME_SPLIT_BRAIN;
}

/* Finds a failure whose outcome would be worse after the change than it is now. */
static bool find_worse_outcome(const struct facts *facts, const struct facts *after, struct outlook *worse)
{
    static const int rank[] = {[OUTCOME_SPLIT_BRAIN] = 0,
                               [OUTCOME_STOPS] = 1,
                               [OUTCOME_UNKNOWN] = 2,
                               [OUTCOME_STOPS_LATER] = 3,
                               [OUTCOME_CONTINUES] = 4};
    struct failure failures[OUTLOOK_FAILURES_MAX];
    size_t count = outlook_failures(after, failures);

    for (size_t i = 0; i < count; i++) {
        const struct node_facts *node = failures[i].node;
        struct outlook today;

        outlook_find(after, failures[i], worse);
        outlook_find(
            facts,
            (struct failure){failures[i].kind, node != NULL ? facts_node(&facts->core, node->id) : NULL},
            &today);
        /*
         * Do not count a change from "unknown" to "stops". Here, "unknown" only means that the services might
         * continue on a missing node.
         */
        if (rank[worse->outcome] < rank[today.outcome] &&
            !(today.outcome == OUTCOME_UNKNOWN && worse->outcome == OUTCOME_STOPS))
            return true;
    }
    return false;
}

/* Returns how many of `total` votes the members can lose, while one of them remains quorate. */
static uint32_t spare_votes(const struct core_facts *core, uint32_t total)
{
    return total < core->quorum ? 0 : MIN(total - core->quorum, facts_count_votes(core, facts_is_member) - 1);
}

static struct words count_nodes(uint32_t count)
{
    struct words words = {0};

    if (count <= 1)
        SAY(words.text, count == 0 ? "no node" : "one node");
    else
        SAY(words.text, "%" PRIu32 " nodes", count);
    return words;
}

/*
 * Warns if the change makes the cluster more fragile. It compares the outlooks for single failures, and the
 * numbers of spare votes for multiple failures.
 */
static void compare_outlooks(const struct facts *facts, struct plan *plan, struct q_buf *out)
{
    const struct core_facts *old = &facts->core, *new = &plan->after.core;
    uint32_t members = facts_count_votes(old, facts_is_member);
    char sentence[OUTLOOK_TEXT_SIZE];
    struct outlook worse;

    if (find_worse_outcome(facts, &plan->after, &worse)) {
        outlook_sentence(&plan->after, &worse, sentence, sizeof(sentence));
        warn(plan, out, "This change makes the cluster more fragile. %s", sentence);
    } else if (spare_votes(new, new->total_votes) < spare_votes(old, old->total_votes)) {
        warn(plan, out, "Today the cluster survives the loss of %s. Afterwards it survives the loss of %s.",
             count_nodes(spare_votes(old, old->total_votes)).text,
             count_nodes(spare_votes(new, new->total_votes)).text);
    } else if (spare_votes(new, members) < spare_votes(old, members) && !can_have_split_brain(facts)) {
        warn(plan, out,
             "Today the cluster survives the loss of %s. Afterwards it does so only while the arbiter is "
             "up.%s",
             count_nodes(spare_votes(old, members)).text,
             node_votes(new) % 2 != 0
                 ? " A cluster with an odd number of nodes is better off without an arbiter."
                 : "");
    }
}

static void warn_of_transition(const struct facts *facts, struct plan *plan, struct q_buf *out)
{
    const struct core_facts *core = &facts->core;
    struct words names = words_missing(core);

    if (core->quorate && plan_needs_vote(&plan->after.core) && plan->stops_device)
        warn(
            plan, out,
            "Quorum will be interrupted, because the running nodes depend on the arbiter's vote. Without "
            "quorum, %s. A new arbiter can take 5 minutes or more to vote; `quorate doctor` then says how to "
            "shorten that.",
            services_consequence(facts));
    else if (plan_needs_vote(&plan->after.core) && plan->changes_config && !facts->device.connected)
        warn(plan, out,
             "Quorum may be interrupted, because this node has the vote only by a lease that the arbiter "
             "cannot renew now.");
    if (plan->changes_config && names.count > 0)
        warn(plan, out,
             "The change will not reach %s. A node that runs with the old configuration can cause split "
             "brain. "
             "Make sure that corosync is off there, and copy /etc/corosync/corosync.conf from this node "
             "before "
             "it starts again.",
             names.text);
}

/*
 * Says which writes may be lost if the change gives a waiting node quorum. It can do so once the nodes that
 * it waits for have been removed from the node list, and then has the effect of `quorate confirm-off`.
 */
static void warn_of_loss(const struct facts *facts, struct plan *plan, struct q_buf *out)
{
    char loss[FACTS_WHY_SIZE] = "";

    stale_add_loss(facts, loss, sizeof(loss));
    if (stale_is_node(facts, facts->core.own_id)) {
        warn(plan, out, "%s", loss);
    } else if (loss[0] != '\0') {
        text_append(out, "\n");
        words_wrap(out, "", loss);
    }
}

static void compare_findings(const struct facts *facts, struct plan *plan, struct q_buf *out)
{
    findings_find(facts, &plan->findings_before);
    findings_find(&plan->after, &plan->findings_after);
    for (unsigned i = 0; i < plan->findings_after.problems; i++) {
        const struct finding *finding = &plan->findings_after.list[i];

        /* Skip findings that exist already, and three checks that would only repeat the outlook. */
        if (findings_get(&plan->findings_before, finding->name, finding->subject.name) != NULL ||
            finding->check == CHECK_NO_RESERVE || finding->check == CHECK_UNPROVEN ||
            finding->check == CHECK_EVEN_WITHOUT_DEVICE)
            continue;
        text_append(out, "\n");
        findings_put(finding, false, out);
        plan->is_risky = true;
    }
}

/*
 * Tells the user if Pacemaker ignores quorum, which makes the new vote useless. The change itself does no
 * harm, so this does not require --force.
 */
static void show_ignored_quorum(struct plan *plan, struct q_buf *out)
{
    const struct finding *finding = findings_of_check(&plan->findings_after, CHECK_QUORUM_IGNORED, NULL);

    if (finding == NULL)
        return;
    text_append(out, "\n");
    findings_put(finding, false, out);
}

/*
 * Tells the user if the checks that need the probe could not run. This does not require --force, because a
 * change of the quorum may be just what a cluster with a hung resource manager needs.
 */
static void show_unknown_services(const struct facts *facts, struct q_buf *out)
{
    char text[FACTS_WHY_SIZE] = "";

    if (!facts_services_are_unknown(facts))
        return;
    SAY(text,
        "%s So it is unknown whether this change suits the services, their fencing and the watchdog. "
        "Run `quorate doctor` afterwards.",
        facts->services.problem);
    text_append(out, "\n");
    words_wrap(out, "", text);
}

static void add_stale_rule(const struct facts *after, enum conf_action action, char *text, size_t size)
{
    bool is_default = action == CONF_JOIN && after->file.value[CONF_DEVICE_STALE_NODE][0] == '\0';
    bool waits = stale_rule_is_wanted(after) && stale_rule_blocker(after) == NULL;
    char rule[FACTS_WHY_SIZE] = "";

    if (!after->device.connected)
        return;
    stale_add_rule(after, rule, sizeof(rule));
    if (waits && facts_count_configured(&after->core) > 2)
        words_continue(
            rule, sizeof(rule),
            "The price is that one of the nodes which had quorum last has to start again. If all of "
            "those are dead, the others need `quorate confirm-off`.");
    else if (waits)
        words_continue(rule, sizeof(rule),
                       "The price is that the node which stopped last has to start again. If it is dead, the "
                       "other one needs `quorate confirm-off`.");
    if (waits && is_default && after->services.has_promotable && after->services.node_storage[0] == '\0')
        SAY(rule, " If the promotable resource holds no data, as with conntrackd, add `--stale-node=vote`.");
    else if (is_default && !stale_rule_is_wanted(after))
        SAY(rule,
            "A node that was off can get the vote, until Pacemaker has a promotable resource. For other "
            "replicated data, add `--stale-node=wait`.");
    if (rule[0] != '\0')
        words_add(text, size, "\n%s", rule);
}

enum q_err plan_make(const struct facts *facts, enum conf_action action, const struct config_file_facts *conf,
                     struct plan *plan, struct q_buf *out, struct q_failure *why)
{
    char summary[OUTLOOK_TEXT_SIZE];

    plan->is_risky = false;
    predict(facts, action, conf, plan);
    if (refuse(facts, plan, why) != Q_OK)
        return Q_ERR_INVALID;
    outlook_summary(&plan->after, "\n", summary, sizeof(summary));
    if (plan->changes_config && summary[0] != '\0') {
        if (facts->core.removed_id != 0 && plan->stops_device && facts_device_is_configured(facts))
            SAY(summary,
                "\nA node that was removed must stay off, because the old arbiter would vote for it.");
        add_stale_rule(&plan->after, action, summary, sizeof(summary));
        text_append(out, "\nAfterwards:\n");
        words_wrap(out, "  ", summary);
    }
    if (plan->changes_config && facts->core.quorate)
        compare_outlooks(facts, plan, out);
    if (plan->changes_config && !facts->core.quorate)
        warn_of_loss(facts, plan, out);
    warn_of_transition(facts, plan, out);
    if (plan->changes_config) {
        compare_findings(facts, plan, out);
        show_unknown_services(facts, out);
    }
    if (!plan->changes_config || action != CONF_JOIN)
        return Q_OK;
    show_ignored_quorum(plan, out);
    return refuse_unsafe_sbd(facts, plan, why);
}
