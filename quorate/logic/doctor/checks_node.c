/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks of this node's links, files and processes. */
#include <inttypes.h>
#include <string.h>

#include "common/base/text.h"
#include "quorate/logic/doctor/checks.h"
#include "quorate/logic/facts/redact.h"
#include "quorate/logic/facts/settings.h"

/* ---- network ---- */

/* Returns whether `text` is a numeric address in 127.0.0.0/8, and not a name. */
static bool is_literal_loopback(const char *text)
{
    return text_starts_with(text, "127.") && text[strspn(text, "0123456789.")] == '\0';
}

/*
 * Returns whether corosync.conf gives every node a different, numeric loopback address on link 0. Such a
 * cluster is meant to run on one machine, where its nodes do hear each other.
 */
static bool is_cluster_on_one_machine(const struct core_facts *core)
{
    for (uint32_t i = 0; i < core->node_count; i++) {
        const char *address = core->nodes[i].links[0].address;

        if (!is_literal_loopback(address))
            return false;
        for (uint32_t earlier = 0; earlier < i; earlier++) {
            if (strcmp(address, core->nodes[earlier].links[0].address) == 0)
                return false;
        }
    }
    return true;
}

bool check_loopback_address(const struct facts *facts, struct finding *f)
{
    const struct core_facts *core = &facts->core;

    if (core->loopback_address[0] == '\0' || is_cluster_on_one_machine(core))
        return false;
    f->is_outage = !core->quorate;
    SAY(f->what,
        "This node's own name, %s, resolves to %s here: corosync talks to itself, and no other node hears "
        "it.",
        core->loopback_name, core->loopback_address);
    remedy_add(f,
               "In /etc/hosts, give %s the address that the other nodes reach it by, in place of %s. Then "
               "run `systemctl restart corosync`.",
               core->loopback_name, core->loopback_address);
    return true;
}

/*
 * Returns whether corosync has failed to set up this link. Such a link is configured but has no statistics,
 * while another link does have them.
 */
static bool is_left_out(const struct node_facts *node, int link)
{
    bool has_statistics = false;

    for (int i = 0; i < FACTS_LINKS_MAX; i++)
        has_statistics |= node->links[i].known;
    return has_statistics && !node->links[link].known && node->links[link].address[0] != '\0';
}

bool check_link_down(const struct facts *facts, struct finding *f)
{
    const struct node_facts *node = f->subject.node;

    (void)facts;
    for (int link = 0; node->is_member && link < FACTS_LINKS_MAX; link++) {
        const char *space = f->evidence[0] == '\0' ? "" : " ";

        if (is_left_out(node, link))
            SAY(f->evidence, "%s%s could not be set up; corosync's log says why.", space,
                words_link(node, link).text);
        else if (node->links[link].known && !node->links[link].up && !node->links[link].is_one_way)
            SAY(f->evidence, "%s%s is down.", space, words_link(node, link).text);
    }
    if (f->evidence[0] == '\0')
        return false;
    SAY(f->what, "A network between this node and %s is down. A node is lost when its last link fails.",
        node->name);
    SAY(f->short_remedy, "Check its cable, switch and interface.");
    remedy_add(f, "Check the cable, switch and interface of that network: ping that link's address. corosync "
                  "uses the link again by itself.");
    return true;
}

bool check_one_link(const struct facts *facts, struct finding *f)
{
    uint32_t others = 0;

    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        const struct node_facts *node = &facts->core.nodes[i];

        if (node->id == facts->core.own_id || !node->is_configured)
            continue;
        others++;
        if (!node->links[0].known || node->links[1].known || is_left_out(node, 1))
            return false;
    }
    if (others == 0)
        return false;
    SAY(f->what, "The nodes have only one network between them: when it fails, the cluster splits.");
    remedy_add(f, "Give each node a second address, ring1_addr, on another network: corosync.conf(5).");
    remedy_act(facts, REMEDY_EDIT, f);
    return true;
}

/* ---- configuration ---- */

/*
 * Returns whether a change is unfinished, and its command has died or is waiting for other nodes. Any other
 * unfinished change completes within seconds.
 */
static bool is_stuck(const struct change_facts *change)
{
    return change->state == CHANGE_UNFINISHED && (!change->is_running || change->detail[0] != '\0');
}

bool check_change_unfinished(const struct facts *facts, struct finding *f)
{
    const struct change_facts *change = &facts->change;

    if (!is_stuck(change))
        return false;
    SAY(f->what, "\"%s\" is unfinished. The device may be stopped, and the nodes may have different files.",
        change->command);
    SAY(f->evidence, "%s", change->detail);
    remedy_add(
        f, "Run the same command %son every node that it waits for. Do not start corosync-qdevice by hand.",
        change->is_running ? "" : "here, and then ");
    if (!facts->core.quorate && facts->file.value[CONF_DEVICE_HOST][0] != '\0')
        remedy_add(
            f, "If the missing nodes are dead, keep them off and run `quorate join %s` to get the vote back.",
            words_shell(facts->file.value[CONF_DEVICE_HOST]).text);
    return true;
}

bool check_change(const struct facts *facts, struct finding *f)
{
    const struct change_facts *change = &facts->change;

    if (change->state == CHANGE_NONE || is_stuck(change))
        return false;
    if (change->state == CHANGE_UNFINISHED) {
        SAY(f->what, "\"%s\" is changing this node right now.", change->command);
        remedy_add(f, "Wait a minute.");
    } else if (change->state == CHANGE_WAITING && change->is_running) {
        SAY(f->what, "\"%s\" is pending on this node. %s", change->command, change->detail);
        remedy_add(f, "Run the same command there, or `quorate cancel` here.");
    } else {
        SAY(f->what, "\"%s\" has not succeeded.", change->command);
        SAY(f->evidence, "%s",
            change->state == CHANGE_FAILED ? change->detail
                                           : "It was killed while it waited, perhaps by a reboot.");
        remedy_add(f, "Run it again on every node, or run `quorate cancel` here to dismiss this warning.");
    }
    return true;
}

static const char *or_not_set(const char *value)
{
    return value[0] != '\0' ? value : "not set";
}

/* Returns whether the lines that say if the running ring is encrypted have been deleted from the file. */
static bool file_has_lost_encryption(const struct facts *facts)
{
    const struct config_file_facts *running = &facts->core.running;

    return facts_leaves_encryption_open(&facts->file) && !facts_leaves_encryption_open(running) &&
           !text_starts_with(running->value[CONF_TRANSPORT], "udp");
}

/* Returns whether the file would move a ring from knet to udp or udpu, or from encryption to plain text. */
static bool file_leads_to_plain_text(const struct facts *facts)
{
    const struct core_facts *core = &facts->core;

    if (text_starts_with(facts->file.value[CONF_TRANSPORT], "udp"))
        return !text_starts_with(core->running.value[CONF_TRANSPORT], "udp");
    return facts_encryption(&facts->file, ENCRYPTION_UNKNOWN) == ENCRYPTION_OFF &&
           facts_encryption(&core->running, core->default_encryption) == ENCRYPTION_ON;
}

bool check_file_not_read(const struct facts *facts, struct finding *f)
{
    struct setting_difference one;

    if (facts->core.reload_refused) {
        SAY(f->what,
            "corosync refused to reload corosync.conf on this node, and still uses the previous settings.");
        SAY(f->evidence, "%s", facts->core.reload_error);
        remedy_add(f, "Correct the file or undo the change; `journalctl -u corosync -n 30` shows what "
                      "corosync objects to. Until then, every reload fails in the same way.");
        remedy_act(facts, REMEDY_EDIT_AND_RELOAD, f);
        return true;
    }
    if (!settings_differ(facts, &one))
        return false;
    SAY(f->what, "The running corosync does not use the current corosync.conf of this node.");
    /* Do not show secrets. If a line lacks its colon, the key includes part of the value, so truncate it. */
    if (redact_is_secret(one.key) || strpbrk(one.key, " =") != NULL)
        SAY(f->evidence, "%.*s differs.", (int)strcspn(one.key, " ="), one.key);
    else
        SAY(f->evidence, "%s is %s in the file, and %s in corosync.", one.key, or_not_set(one.written),
            or_not_set(one.used));
    if (file_leads_to_plain_text(facts))
        remedy_add(f,
                   "With this file the ring would be in plain text, which the usual builds of corosync 3.2 "
                   "refuse, like udp and udpu. If a node runs such a build, undo the change. "
                   "The rest applies only if none does.");
    if (file_has_lost_encryption(facts)) {
        remedy_add(f, "Put the lines with secauth, crypto_cipher or crypto_hash back into corosync.conf. "
                      "Without them, corosync 3.2 usually encrypts, 3.1 does not, and Quorate's core does "
                      "not start if a key exists.");
        remedy_act(facts, REMEDY_EDIT, f);
    } else if (strcmp(one.key, "totem.cluster_name") == 0 || strcmp(one.key, "totem.transport") == 0) {
        remedy_add(f,
                   "A reload cannot change this setting, and a node that starts with it cannot join the "
                   "others. Undo the change, or plan an outage: stop corosync on all nodes, then start it.");
        remedy_act(facts, REMEDY_STOP_CLUSTER, f);
    } else if (one.needs_restart) {
        remedy_add(f, "corosync reads this setting only when it starts. Undo the change, or restart corosync "
                      "on one node at a time.");
        remedy_act(facts, REMEDY_EDIT, f);
    } else {
        remedy_act(facts, REMEDY_RELOAD, f);
        remedy_add(f, "If that does not help, the setting needs a restart of corosync.");
    }
    return true;
}

/* Reports a member with another config_version. Nodes without that key cannot be compared. */
bool check_files_differ(const struct facts *facts, struct finding *f)
{
    const struct node_facts *node = f->subject.node, *own = facts_node(&facts->core, facts->core.own_id);

    if (own == NULL || own->config_version == 0 || !node->is_member || node->config_version == 0 ||
        node->config_version == own->config_version)
        return false;
    SAY(f->evidence, "%s runs with config_version %" PRIu64 ".", node->name, node->config_version);
    SAY(f->what, "The nodes have different corosync.conf files; this node's has config_version %" PRIu64 ".",
        own->config_version);
    remedy_add(f, "Put the newest settings into corosync.conf.");
    remedy_act(facts, REMEDY_EDIT_AND_RELOAD, f);
    return true;
}

bool check_not_encrypted(const struct facts *facts, struct finding *f)
{
    const struct config_file_facts *conf = &facts->core.running;

    if (!conf->known || facts_encryption(conf, facts->core.default_encryption) != ENCRYPTION_OFF)
        return false;
    SAY(f->what, "The nodes talk to each other in plain text: anyone on their network can read the traffic "
                 "and pose as a node. Any user of a node can pose as one too, and take over the cluster.");
    remedy_add(f, "Plan an outage, and then:");
    /* This comes first, because our core does not start with a key and a file that does not mention it. */
    remedy_edit_steps(facts, REMEDY_EDIT, "Set secauth: off in the totem section of corosync.conf, for now.",
                      f);
    remedy_step(f, "On one node, make a key with `corosync-keygen`.");
    remedy_step(f, "Copy /etc/corosync/authkey from there to all nodes.");
    remedy_edit_steps(facts, REMEDY_STOP_CLUSTER,
                      "Set transport: knet, secauth: on, crypto_cipher: aes256 and crypto_hash: sha256 in "
                      "the totem section of corosync.conf.",
                      f);
    return true;
}

bool check_key_file(const struct facts *facts, struct finding *f)
{
    const char *path = facts->file.value[CONF_KEYFILE][0] != '\0' ? facts->file.value[CONF_KEYFILE]
                                                                  : "/etc/corosync/authkey";

    if (!facts->key_is_public)
        return false;
    SAY(f->subject.name, "%s", path);
    SAY(f->what, "The cluster's secret key can be read by every user of this machine: %s.", path);
    remedy_add(f, "Run `chmod 400 %s`. If others use this machine, make a new key.", words_shell(path).text);
    if (facts->proxmox.is_here)
        remedy_add(f, "Proxmox VE writes it like that when a node is added.");
    return true;
}

/* ---- processes ---- */

/* The end of the remedies below. These findings do not justify restarting a node that the cluster needs. */
#define AT_NEXT_START                                                                                        \
    "That takes effect when corosync next starts; ask `quorate can-stop` before you restart it."

bool check_priority(const struct facts *facts, struct finding *f)
{
    if (!facts->without_real_time)
        return false;
    SAY(f->what, "corosync runs without real-time priority: on a busy machine it answers late, and the other "
                 "nodes declare this node dead.");
    remedy_add(f, "If corosync.conf has sched_rr: no, remove it. In a container, allow real-time priority "
                  "(CAP_SYS_NICE). " AT_NEXT_START);
    remedy_act(facts, REMEDY_EDIT, f);
    return true;
}

bool check_memory_not_locked(const struct facts *facts, struct finding *f)
{
    if (!facts->without_locked_memory)
        return false;
    SAY(f->what, "corosync's memory is not locked: when this machine swaps, corosync answers late, and the "
                 "other nodes declare this node dead.");
    remedy_add(f, "Let it lock memory: LimitMEMLOCK=infinity in its systemd unit; in a container, "
                  "CAP_IPC_LOCK and CAP_SYS_RESOURCE, too. " AT_NEXT_START);
    return true;
}
