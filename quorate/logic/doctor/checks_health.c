/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks behind the word "healthy". It means that no daemon reports a problem, that the cluster is known
 * to survive any one failure, and that this machine would work the same way after a reboot.
 */
#include <string.h>

#include "quorate/logic/doctor/checks.h"
#include "quorate/logic/doctor/outages.h"
#include "quorate/logic/doctor/unjoined.h"
#include "quorate/logic/doctor/way_out.h"
#include "quorate/logic/facts/settings.h"
#include "quorate/logic/outlook/outlook.h"
#include "quorate/logic/words/stale.h"

/* Returns whether the condition's own text asks for an edit of corosync.conf. */
static bool asks_for_edit(enum condition_code code)
{
    return code == CONDITION_CONFIG_ADVICE || code == CONDITION_CONFIG_IGNORED ||
           code == CONDITION_CONFIG_REJECTED || code == CONDITION_UNEQUAL_VOTES ||
           code == CONDITION_NOT_REGISTERED;
}

bool check_condition(const struct facts *facts, enum daemon_id daemon,
                     const struct condition_facts *condition, struct finding *f)
{
    enum condition_code code = condition_code_parse(condition->code);
    const char *prefix = daemon == DAEMON_CORE ? "" : "corosync-";
    long long minutes = (facts->now - condition->since) / 60;
    size_t length = strlen(condition->text);

    SAY(f->name, "%s.%s", daemon_names[daemon], condition->code);
    /*
     * Ignore this condition once the device is connected. To keep its log short, the device clears the
     * condition only after the connection has lasted a while.
     */
    if (code == CONDITION_ARBITER_CONNECTION && facts->device.connected)
        return false;
    f->severity = SEVERITY_WARNING;
    if (strcmp(condition->severity, "problem") == 0)
        f->severity = SEVERITY_PROBLEM;
    if (strcmp(condition->severity, "advice") == 0)
        f->severity = SEVERITY_ADVICE;
    SAY(f->what, "%s%s reports: %s%s", prefix, daemon_names[daemon], condition->text,
        length > 0 && condition->text[length - 1] == '.' ? "" : ".");
    SAY(f->title, "%s", words_title(condition->text).text);
    SAY(f->short_what, "%s", f->what + strcspn(f->what, ":") + strlen(": "));
    if (minutes >= 2)
        SAY(f->evidence, "This began %s ago.", text_duration((uint64_t)minutes * 60).text);
    if (asks_for_edit(code))
        remedy_act(facts, REMEDY_EDIT, f);
    if (code == CONDITION_VOTE_FORCED)
        remedy_add(f, DO_NOT_RESTART);
    else if (facts->arbiter.has_data_dir)
        remedy_add(f, "For details, see the output of quorate arbiter.");
    else
        remedy_add(f, "For details, run `journalctl -u %s%s -n 30`.", prefix, daemon_names[daemon]);
    return true;
}

/* ---- any one failure ---- */

bool check_arbiter_on_node(const struct facts *facts, struct finding *f)
{
    const struct node_facts *host = f->subject.node;
    const char *presence = facts->device.presence;

    if (host != facts_arbiter_node(facts) || !facts_device_is_configured(facts))
        return false;
    /*
     * A local address is no evidence while a node is absent. All nodes might reach the arbiter through
     * tunnels, in which case each of them finds it at a local address.
     */
    if (fields_find(presence, "local") != NULL && fields_find(presence, "absent") != NULL)
        return false;
    SAY(f->what,
        "The arbiter runs on %s, one of the nodes, so the cluster loses both votes when that machine fails.",
        host->name);
    remedy_add(f, "Set up an arbiter on a machine outside the cluster, and run `quorate join HOST --replace` "
                  "on every node.");
    return true;
}

static bool is_neighbour(const struct facts *facts, const struct node_facts *node)
{
    return node->is_member && node->id != facts->core.own_id;
}

bool check_different_arbiters(const struct facts *facts, struct finding *f)
{
    const struct node_facts *node = f->subject.node;

    if (!is_neighbour(facts, node) || !facts_has_other_arbiter(facts, node))
        return false;
    SAY(f->what, "The nodes seem to use different arbiters, so a network partition would cause split brain.");
    SAY(f->evidence, "An arbiter's vote counts on %s, but it is not from this node's arbiter at %s.",
        node->name, facts->device.address);
    remedy_add(f, "Run `corosync-qdevice-tool -s` on each node to compare their arbiters. Stop and disable "
                  "the old one, and "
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
    remedy_add(f, "Stop and disable one of them, and remove it from corosync.conf, DNS or /etc/hosts.");
    return true;
}

bool check_neighbour_absent(const struct facts *facts, struct finding *f)
{
    const struct node_facts *node = f->subject.node;

    if (!is_neighbour(facts, node) || !node->has_device_vote || !facts_is_absent(facts, node))
        return false;
    SAY(f->what, "The arbiter has no connection from %s, where a vote still counts.", node->name);
    remedy_add(
        f,
        "If this lasts for more than a few seconds, run `corosync-qdevice-tool -s` there, and check that all "
        "nodes use the same arbiter.");
    return true;
}

bool check_neighbour_disk(const struct facts *facts, struct finding *f)
{
    const struct node_facts *node = f->subject.node;

    if (!is_neighbour(facts, node) || !fields_has_id(facts->device.presence, "read_only", node->id))
        return false;
    SAY(f->what,
        "corosync cannot write to its disk on %s, and will exit there when any node joins or leaves.",
        node->name);
    remedy_add(f, "Run `quorate doctor` there, before you stop any node.");
    return true;
}

bool check_unequal_tokens(const struct facts *facts, struct finding *f)
{
    if (!fields_has_id(facts->device.presence, "long_token", f->subject.node->id))
        return false;
    SAY(f->what, "The nodes have different token timeouts, so a network partition can interrupt quorum on "
                 "both sides.");
    SAY(f->evidence, "It is longer on %s.", f->subject.name);
    remedy_add(f, "Choose one value for totem.token in corosync.conf.");
    remedy_act(facts, REMEDY_EDIT_AND_RELOAD, f);
    return true;
}

bool check_node_lists_differ(const struct facts *facts, struct finding *f)
{
    if (!outlook_node_lists_differ(facts))
        return false;
    SAY(f->what, "The nodes have different node lists, so one failure can cost all of them quorum.");
    remedy_add(f, "Correct the node list in corosync.conf.");
    remedy_act(facts, REMEDY_EDIT_AND_RELOAD, f);
    return true;
}

bool check_quorum_settings_differ(const struct facts *facts, struct finding *f)
{
    if (!outlook_settings_differ(facts))
        return false;
    SAY(f->what, "The nodes run with different quorum settings, so a failure may affect them differently.");
    remedy_add(f,
               "Compare the output of `corosync-cmapctl quorum.` on all nodes, and correct corosync.conf.");
    remedy_act(facts, REMEDY_EDIT_AND_RELOAD, f);
    return true;
}

bool check_short_timeout(const struct facts *facts, struct finding *f)
{
    const char *key = settings_find_short_timeout(facts);

    if (key == NULL)
        return false;
    SAY(f->what, "%s is only %s milliseconds, so a node that depends on the arbiter's vote will lose quorum.",
        key, settings_get(&facts->core.settings, key));
    remedy_add(f, "Correct or remove it in corosync.conf.");
    remedy_act(facts, REMEDY_EDIT_AND_RELOAD, f);
    return true;
}

bool check_unproven(const struct facts *facts, struct finding *f)
{
    char weakness[sizeof(f->what)];

    if (outlook_is_proven(facts, facts->services.has_fencing, weakness, sizeof(weakness)))
        return false;
    SAY(f->what, "The cluster may not survive one failure. %s", weakness);
    if (facts_device_is_configured(facts))
        remedy_add(f, "Check that all nodes are connected to the arbiter: run `corosync-qnetd-tool -l -v` on "
                      "its host.");
    else
        remedy_add(f, "Add a node, or an arbiter on another machine: see invite and join in quorate(8).");
    return true;
}

/* ---- a reboot ---- */

/*
 * Reports that corosync does not start at boot. An enabled device unit is enough, because it requires
 * corosync's unit. The checks of the boot wait for quorum, because the way out of a wait disables the units.
 */
bool check_corosync_boot(const struct facts *facts, struct finding *f)
{
    struct words units = way_out_units(facts);

    if (facts->core.state != SOURCE_ANSWERS || !facts->device_unit.known || !facts->core_is_manual ||
        facts->device_unit.starts_at_boot)
        return false;
    SAY(f->what, "corosync is not started at boot, so after a reboot this node stays out of the cluster.");
    /* This must not undo step 1 of the way out. */
    if (outages_lack_primary(facts) || (stale_may_have_promotable(facts) && unjoined_find(facts) != NULL))
        remedy_add(f, "Unless you are keeping it out for now, run `systemctl enable %s`.", units.text);
    else
        remedy_add(f, "Run `systemctl enable %s`.", units.text);
    remedy_add(f, "If you start the cluster by hand on purpose, run `quorate silence %s`.", f->name);
    return true;
}

/*
 * Reports that corosync starts at boot, but Pacemaker does not. If neither starts, check_corosync_boot()
 * covers both.
 */
bool check_pacemaker_boot(const struct facts *facts, struct finding *f)
{
    bool core_starts = !facts->core_is_manual || facts->device_unit.starts_at_boot;

    if (!core_starts || !facts->pacemaker_is_manual || strcmp(facts->services.manager, "Pacemaker") != 0)
        return false;
    SAY(f->what,
        "Pacemaker is not started at boot, so after a reboot this node votes, but runs no services.");
    SAY(f->short_remedy, "Run `systemctl enable pacemaker` here.");
    remedy_add(
        f, "Run `systemctl enable pacemaker`. If you start it by hand on purpose, run `quorate silence %s`.",
        f->name);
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
    remedy_add(f, "Run `hostnamectl set-hostname %s`.", words_shell(own->name).text);
    return true;
}

/* Returns whether the CA or corosync.conf is missing. Without either, the host's role is unknown. */
static bool lacks_main_files(const struct facts *facts)
{
    if (facts->examination.arbiter_store.contents.problem[0] != '\0')
        return true;
    return !facts->file.known && (facts_is_node(facts) || !facts_is_arbiter(facts));
}

/* Returns whether a copy has the CA. facts_is_arbiter() cannot tell, because it may need the deleted CA. */
static bool has_arbiters_copy(const struct facts *facts)
{
    for (size_t i = 0; i < FACTS_PURGE_COPIES_MAX; i++) {
        if (strstr(facts->purge_copies[i], "/corosync-qnetd-") != NULL)
            return true;
    }
    return false;
}

bool check_purge_interrupted(const struct facts *facts, struct finding *f)
{
    struct words copy = words_shell(facts->purge_copies[0]);

    if (facts->purge_copies[0][0] == '\0')
        return false;
    if (lacks_main_files(facts))
        f->severity = SEVERITY_PROBLEM;
    SAY(f->what, "dpkg was interrupted during a purge, which may have deleted the CA, corosync.conf or a "
                 "daemon's options.");
    if (facts_is_arbiter(facts))
        remedy_add(f,
                   "If you have replaced the CA since then, delete the arbiter's copy without unpacking it.");
    remedy_step(f, "To put back what is missing, run `tar -xPf %s --skip-old-files`.", copy.text);
    /* That keeps a file which a full disk or a power cut has truncated while it was being put back. */
    remedy_step(f,
                "If `tar -dPf %s` then lists a file that you have not changed since, that file is damaged: "
                "delete it, and unpack again.",
                copy.text);
    if (has_arbiters_copy(facts))
        remedy_step(f, "Once `corosync-qnetd-certutil --list` can load the CA, delete the copy.");
    else
        remedy_step(f, "Delete the copy.");
    for (size_t i = 1; i < FACTS_PURGE_COPIES_MAX && facts->purge_copies[i][0] != '\0'; i++)
        remedy_add(f, "Do the same with %s.", facts->purge_copies[i]);
    return true;
}

bool check_not_examined(const struct facts *facts, struct finding *f)
{
    if (!facts->examination.timed_out && !facts->files_timed_out)
        return false;
    SAY(f->what, "It is unknown whether this machine would come back from a reboot: its files or names could "
                 "not be checked in time.");
    remedy_add(f, "Check storage and DNS. If the machine is just slow, use --timeout.");
    return true;
}

static const struct {
    const char *what;
    const char *remedy; /* a printf format for `command`, if that is set */
    const char *command;
    bool names_subject; /* the format takes the subject instead, quoted for a shell */
    enum remedy_action action;
} boot_texts[BOOT_PROBLEM_COUNT] = {
    [BOOT_FILE_INVALID] =
        {.what = "corosync would not start again with the configuration that is on this node's disk.",
         .remedy = "Run `%s` to see the error. Correct it, or copy corosync.conf from another node.",
         .command = "corosync -t",
         .action = REMEDY_EDIT},
    [BOOT_KEY_MISSING] = {.what = "corosync would not start again, because its key is gone.",
                          .remedy = "Copy the key from another node."},
    [BOOT_KEY_CHANGED] = {.what = "The key has changed since corosync read it, so after a restart this node "
                                  "could not join the others.",
                          .remedy =
                              "Make sure that all nodes have the same key, then run `%s` on one of them.",
                          .command = "corosync-cfgtool -R"},
    [BOOT_NAME] = {.what = "A name in corosync.conf no longer resolves to the address that is in use.",
                   .remedy = "Correct DNS or /etc/hosts. If the arbiter has moved, stop the old one."},
    [BOOT_PORT] = {.what = "corosync does not use the port that corosync.conf gives it, so after a restart "
                           "this node could not join the others.",
                   .remedy = "Undo the change, or plan an outage: stop corosync on all nodes, then start it.",
                   .action = REMEDY_STOP_CLUSTER},
    [BOOT_DIRECTORY] =
        {.what = "A directory that the cluster needs cannot be written.",
         .remedy = "Free some space, mount the file system read-write, or create the directory again."},
    [BOOT_HEURISTIC] = {.what = "A heuristic cannot be executed, so this node would lose every tie.",
                        .remedy =
                            "Install the program, or correct quorum.device.heuristics in corosync.conf.",
                        .action = REMEDY_EDIT},
    [BOOT_PROGRAM] = {.what = "A running daemon could not be started again.",
                      .remedy = "Reinstall its package."},
    [BOOT_MASKED] = {.what = "A running daemon would not start at boot.",
                     .remedy = "Undo that with `systemctl unmask %s`.",
                     .names_subject = true},
    [BOOT_OPTIONS] =
        {.what = "A daemon would start differently from how it runs now.",
         .remedy = "Undo the change, or restart the daemon now, while you can watch it. Ask `%s` first.",
         .command = "quorate can-stop"},
    [BOOT_OLD_VERSION] = {.what = "A daemon still runs the version from before an upgrade.",
                          .remedy = "Restart the daemon, or reboot, one machine at a time. Ask `%s` first.",
                          .command = "quorate can-stop"},
    [BOOT_SKIPPED_LINE] = {.what = "A daemon does not get its options, because systemd skips their line.",
                           .remedy =
                               "Begin the line with the variable's name, in capitals, and without "
                               "\"export\" or a byte order mark. Then restart the daemon. Ask `%s` first.",
                           .command = "quorate can-stop"},
};

bool check_boot(const struct facts *facts, enum boot_problem problem, uint32_t index, struct finding *f)
{
    const struct boot_finding *found = &facts->examination.boot.found[problem][index];

    if (found->evidence[0] == '\0')
        return false;
    SAY(f->subject.name, "%s", found->subject);
    SAY(f->what, "%s", boot_texts[problem].what);
    SAY(f->evidence, "%s.", found->evidence);
    remedy_add(f, boot_texts[problem].remedy,
               boot_texts[problem].names_subject ? shell_word(found->subject).text
                                                 : boot_texts[problem].command);
    remedy_act(facts, boot_texts[problem].action, f);
    return true;
}
