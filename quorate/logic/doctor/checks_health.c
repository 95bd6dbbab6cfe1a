/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What "healthy" promises: no daemon reports a problem, the cluster is known to survive any one failure, and
 * this machine would come back from a reboot as it is now.
 */
#include <string.h>

#include "quorate/logic/doctor/checks.h"
#include "quorate/logic/facts/settings.h"
#include "quorate/logic/facts/vote.h"
#include "quorate/logic/outlook/outlook.h"

bool check_condition(const struct facts *facts, const char *daemon, const struct condition_facts *condition,
                     struct finding *f)
{
    const char *prefix = strcmp(daemon, "corosync") == 0 ? "" : "corosync-";
    long long minutes = (facts->now - condition->since) / 60;
    size_t length = strlen(condition->text);

    SAY(f->name, "%s.%s", daemon, condition->code);
    /* To keep its log short, the device ends this one only when a connection has lasted for a moment. */
    if (strcmp(f->name, "qdevice.arbiter_connection") == 0 && facts->device.connected)
        return false;
    f->severity = strcmp(condition->severity, "problem") == 0  ? SEVERITY_PROBLEM
                  : strcmp(condition->severity, "advice") == 0 ? SEVERITY_ADVICE
                                                               : SEVERITY_WARNING;
    SAY(f->what, "%s%s reports: %s%s", prefix, daemon, condition->text,
        length > 0 && condition->text[length - 1] == '.' ? "" : ".");
    if (minutes >= 2)
        SAY(f->evidence, "This began %s ago.", text_duration((uint64_t)minutes * 60).text);
    if (strcmp(f->name, "qdevice.vote_forced") == 0)
        SAY(f->remedy, DO_NOT_RESTART);
    else if (facts->arbiter.has_data_dir)
        SAY(f->remedy, "For details, see the output of quorate arbiter.");
    else
        SAY(f->remedy, "For details, run journalctl -u %s%s -n 30.", prefix, daemon);
    return true;
}

/* ---- any one failure ---- */

bool check_arbiter_on_node(const struct facts *facts, struct finding *f)
{
    const struct node_facts *host = facts_arbiter_node(facts);

    if (host == NULL || !facts_device_is_configured(facts))
        return false;
    SAY(f->what,
        "The arbiter runs on %s, one of the nodes, so the cluster loses both votes when that machine fails.",
        host->name);
    SAY(f->remedy, "Set up an arbiter on a machine outside the cluster, and run quorate join HOST --replace "
                   "on every node.");
    return true;
}

static bool find_members(const struct facts *facts,
                         bool (*wanted)(const struct facts *, const struct node_facts *),
                         char names[FACTS_TEXT_SIZE])
{
    bool chosen[FACTS_NODES_MAX] = {false};

    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        const struct node_facts *node = &facts->core.nodes[i];

        chosen[i] = node->is_member && node->id != facts->core.own_id && wanted(facts, node);
    }
    return words_chosen(&facts->core, chosen, "and", names, FACTS_TEXT_SIZE) > 0;
}

bool check_other_arbiter(const struct facts *facts, struct finding *f)
{
    char names[FACTS_TEXT_SIZE];

    if (!find_members(facts, facts_has_other_arbiter, names))
        return false;
    SAY(f->what, "The nodes seem to use different arbiters, so a network partition would cause split brain.");
    SAY(f->evidence, "An arbiter's vote counts on %s, but it is not from this node's arbiter at %s.", names,
        facts->device.address);
    SAY(f->remedy, "Run quorate on each node to compare their arbiters. Stop and disable the old one, and "
                   "correct corosync.conf, DNS or /etc/hosts.");
    return true;
}

bool check_second_arbiter(const struct facts *facts, struct finding *f)
{
    const struct candidate_facts *first, *second = facts_rival_arbiter(facts, &first);

    if (second == NULL)
        return false;
    SAY(f->what, "This node can reach two arbiters that do not share etcd, so a network partition can cause "
                 "split brain.");
    SAY(f->evidence, "quorum.device.net.host leads to one at %s, and to another at %s.", first->address,
        second->address);
    SAY(f->remedy, "Stop and disable one of them, and remove it from corosync.conf, DNS or /etc/hosts.");
    return true;
}

static bool votes_while_absent(const struct facts *facts, const struct node_facts *node)
{
    return node->has_device_vote && facts_is_absent(facts, node);
}

bool check_neighbour_absent(const struct facts *facts, struct finding *f)
{
    char names[FACTS_TEXT_SIZE];

    if (!find_members(facts, votes_while_absent, names))
        return false;
    SAY(f->what, "The arbiter has no connection from %s, where a vote still counts.", names);
    SAY(f->remedy, "If this lasts for more than a few seconds, run quorate doctor there, and check that all "
                   "nodes use the same arbiter.");
    return true;
}

static bool is_read_only(const struct facts *facts, const struct node_facts *node)
{
    return fields_has_id(facts->device.presence, "read_only", node->id);
}

bool check_neighbour_disk(const struct facts *facts, struct finding *f)
{
    char names[FACTS_TEXT_SIZE];

    if (!find_members(facts, is_read_only, names))
        return false;
    SAY(f->what,
        "corosync cannot write to its disk on %s, and will exit there when any node joins or leaves.", names);
    SAY(f->remedy, "Run quorate doctor there, before you stop any node.");
    return true;
}

static bool has_long_token(const struct facts *facts, const struct node_facts *node)
{
    return fields_has_id(facts->device.presence, "long_token", node->id);
}

bool check_unequal_tokens(const struct facts *facts, struct finding *f)
{
    char names[FACTS_TEXT_SIZE];

    if (fields_find(facts->device.presence, "long_token") == NULL)
        return false;
    SAY(f->what, "The nodes have different token timeouts, so a network partition can interrupt quorum on "
                 "both sides.");
    if (find_members(facts, has_long_token, names))
        SAY(f->evidence, "It is longer on %s.", names);
    SAY(f->remedy, "Give totem.token the same value on all nodes, and run corosync-cfgtool -R.");
    return true;
}

bool check_node_lists(const struct facts *facts, struct finding *f)
{
    /* A removed node that still runs has its old list, but that does not change how the members count. */
    if (!fields_is(facts->device.presence, "node_lists", "differ") ||
        vote_unlisted(&facts->core, facts->device.cause).count > 0)
        return false;
    SAY(f->what, "The nodes have different node lists, so one failure can cost all of them quorum.");
    SAY(f->remedy, "Give all nodes the same corosync.conf, and run corosync-cfgtool -R.");
    return true;
}

bool check_short_timeout(const struct facts *facts, struct finding *f)
{
    const char *key = settings_find_short_timeout(facts);

    if (key == NULL)
        return false;
    SAY(f->what, "%s is only %s milliseconds, so a node that depends on the arbiter's vote will lose quorum.",
        key, settings_get(&facts->core.settings, key));
    SAY(f->remedy, "Correct or remove it in corosync.conf, and run corosync-cfgtool -R.");
    return true;
}

bool check_unproven(const struct facts *facts, struct finding *f)
{
    char weakness[sizeof(f->what)];

    if (outlook_is_proven(facts, facts->services.has_fencing, weakness, sizeof(weakness)))
        return false;
    SAY(f->what, "The cluster may not survive one failure. %s", weakness);
    if (facts_device_is_configured(facts))
        SAY(f->remedy, "Run quorate doctor on the other nodes, and on the arbiter's host.");
    else
        SAY(f->remedy, "Add a node, or an arbiter on another machine: see invite and join in quorate(8).");
    return true;
}

/* ---- a reboot ---- */

/* The device's unit requires corosync's, and so starts it too. */
bool check_core_boot(const struct facts *facts, struct finding *f)
{
    if (facts->core.state != SOURCE_ANSWERS || !facts->device_unit.known || !facts->core_is_manual ||
        facts->device_unit.starts_at_boot)
        return false;
    SAY(f->what, "corosync is not started at boot, so after a reboot this node stays out of the cluster.");
    SAY(f->remedy,
        "Run systemctl enable corosync%s. If you start the cluster by hand on purpose, run quorate silence "
        "%s.",
        facts_device_is_configured(facts) ? " corosync-qdevice" : "", f->name);
    return true;
}

bool check_host_name(const struct facts *facts, struct finding *f)
{
    const struct core_facts *core = &facts->core;
    const struct node_facts *own = facts_node(core, core->own_id);
    size_t length = strcspn(facts->host, ".");
    const struct node_facts *namesake = NULL;

    for (const struct node_facts *node = core->nodes; node < core->nodes + core->node_count; node++) {
        if (strcspn(node->name, ".") != length || strncmp(node->name, facts->host, length) != 0)
            continue;
        if (node == own)
            return false;
        namesake = node;
    }
    if (namesake == NULL || own == NULL)
        return false;
    SAY(f->what,
        "This is %s, but its host name is %s, so after a restart corosync would take it for that node.",
        own->name, facts->host);
    SAY(f->remedy, "Run hostnamectl set-hostname %s.", own->name);
    return true;
}

bool check_examination(const struct facts *facts, struct finding *f)
{
    if (!facts->examination_timed_out)
        return false;
    SAY(f->what, "It is unknown whether this machine would come back from a reboot: its files or names could "
                 "not be checked in time.");
    SAY(f->remedy, "Check storage and DNS. If the machine is just slow, use --timeout.");
    return true;
}

static bool say_boot(const char *evidence, const char *what, const char *remedy, struct finding *f)
{
    if (evidence[0] == '\0')
        return false;
    SAY(f->what, "%s", what);
    SAY(f->evidence, "%s.", evidence);
    SAY(f->remedy, "%s", remedy);
    return true;
}

bool check_file_invalid(const struct facts *facts, struct finding *f)
{
    return say_boot(facts->boot.evidence[BOOT_FILE_INVALID],
                    "corosync would not start again with the configuration that is on this node's disk.",
                    "Run corosync -t to see the error. Correct it, or copy corosync.conf from another node.",
                    f);
}

bool check_key_missing(const struct facts *facts, struct finding *f)
{
    return say_boot(facts->boot.evidence[BOOT_KEY_MISSING],
                    "corosync would not start again, because its key is gone.",
                    "Copy the key from another node.", f);
}

bool check_key_changed(const struct facts *facts, struct finding *f)
{
    return say_boot(
        facts->boot.evidence[BOOT_KEY_CHANGED],
        "The key has changed since corosync read it, so after a restart this node could not join the others.",
        "Make sure that all nodes have the same key, then run corosync-cfgtool -R on one of them.", f);
}

bool check_name_changed(const struct facts *facts, struct finding *f)
{
    return say_boot(facts->boot.evidence[BOOT_NAME],
                    "A name in corosync.conf no longer resolves to the address that is in use.",
                    "Correct DNS or /etc/hosts. If the arbiter has moved, stop the old one.", f);
}

bool check_port_changed(const struct facts *facts, struct finding *f)
{
    return say_boot(facts->boot.evidence[BOOT_PORT],
                    "corosync does not use the port that corosync.conf gives it, so after a restart this "
                    "node could not join the others.",
                    "Undo the change, or plan an outage: stop corosync on all nodes, then start it.", f);
}

bool check_disk(const struct facts *facts, struct finding *f)
{
    return say_boot(facts->boot.evidence[BOOT_DIRECTORY],
                    "A directory that the cluster needs cannot be written.",
                    "Free some space, mount the file system read-write, or create the directory again.", f);
}

bool check_heuristic_missing(const struct facts *facts, struct finding *f)
{
    return say_boot(facts->boot.evidence[BOOT_HEURISTIC],
                    "A heuristic cannot be executed, so this node would lose every tie.",
                    "Install the program, or correct quorum.device.heuristics in corosync.conf.", f);
}

bool check_program_missing(const struct facts *facts, struct finding *f)
{
    return say_boot(facts->boot.evidence[BOOT_PROGRAM], "A running daemon could not be started again.",
                    "Reinstall its package.", f);
}

bool check_unit_masked(const struct facts *facts, struct finding *f)
{
    return say_boot(facts->boot.evidence[BOOT_MASKED], "A running daemon would not start at boot.",
                    "Undo that with systemctl unmask.", f);
}

bool check_options_changed(const struct facts *facts, struct finding *f)
{
    return say_boot(
        facts->boot.evidence[BOOT_OPTIONS], "A daemon would start differently from how it runs now.",
        "Undo the change, or restart the daemon now, while you can watch it. Ask quorate can-stop first.", f);
}
