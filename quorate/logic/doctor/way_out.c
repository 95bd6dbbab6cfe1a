/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The administrator may ask again after any step, and even after a reboot. So the list is valid from any
 * point on, and leaves out the steps that this node is known to have behind it.
 *
 * The choice never asks whether the current nodes can be started. Trying that beside a running stale node is
 * what loses the data. Instead, the list ends with what to do if they turn out to be dead.
 */
#include "quorate/logic/doctor/way_out.h"

#include <stdio.h>
#include <string.h>

#include "quorate/logic/words/stale.h"

/* A longer list of names is not repeated in every step, so that the last steps still fit into the remedy. */
#define NAMES_MAX 60
#define UNITS_TO_STOP "pacemaker corosync corosync-qdevice"
#define UNITS_TO_START "corosync corosync-qdevice pacemaker"

static bool is_only_here(const struct sides *sides)
{
    return sides->is_stale && sides->stale.count == 1;
}

/* Returns where a step for the stale nodes is done, as the beginning of a sentence. */
static struct words on_stale_nodes(const struct sides *sides)
{
    struct words where = {0};

    if (is_only_here(sides))
        SAY(where.text, "Here");
    else
        SAY(where.text, "On %s", sides->stale.text);
    return where;
}

static bool is_stopped(const struct facts *facts)
{
    return facts->core.state == SOURCE_ABSENT;
}

static bool may_start_at_boot(const struct facts *facts)
{
    return !facts->device_unit.known || !facts->core_is_manual || facts->device_unit.starts_at_boot;
}

static void say_enable_again(const struct sides *sides, struct finding *f)
{
    remedy_step(f, "%s, enable the units that were enabled before. For all three, run `systemctl enable %s`.",
                on_stale_nodes(sides).text, UNITS_TO_STOP);
}

/* ---- the current nodes are dead ---- */

/* Returns whether the daemons that `quorate confirm-off` needs are running. */
static bool can_confirm_now(const struct facts *facts)
{
    return !is_stopped(facts) && facts->device.state != SOURCE_ABSENT;
}

static void say_if_known_dead(const struct facts *facts, const struct sides *sides, struct finding *f)
{
    bool is_one = sides->current.count == 1;

    remedy_branch(f, "If %s %s known to be dead, you can give up what %s written alone.", sides->current.text,
                  is_one ? "is" : "are", is_one ? "it has" : "they have");
    remedy_add(f, "Only if you have seen for yourself that %s off, run `%s` on this node.",
               sides->is_pair ? "it is" : "every node in this command is", sides->confirm_off.text);
    if (facts->services.is_stopped)
        remedy_add(f, "Then run `systemctl start pacemaker` here.");
}

/* Pacemaker starts last, because without quorum it may fence its own node before the command can be typed. */
static void say_if_found_dead(const struct facts *facts, const struct sides *sides, struct finding *f)
{
    struct words where = on_stale_nodes(sides);
    bool is_one = sides->current.count == 1;

    if (!can_confirm_now(facts))
        remedy_branch(f, "If %s %s known to be dead, or then %s not start at all,", sides->current.text,
                      is_one ? "is" : "are", is_one ? "does" : "do");
    else
        remedy_branch(f, "If %s then %s not start at all,", sides->current.text, is_one ? "does" : "do");
    remedy_add(f, "you can give up what %s written alone:", is_one ? "it has" : "they have");
    remedy_step(f, "See for yourself that %s switched off.",
                sides->is_pair ? "it is" : "every node in the command of step 3 is");
    remedy_step(f, "%s, run `systemctl start corosync corosync-qdevice`.", where.text);
    remedy_step(f, "Here, run `%s`.", sides->confirm_off.text);
    remedy_step(f, "Once this node has quorum, run `systemctl start pacemaker` %s.",
                is_only_here(sides) ? "here" : "on the nodes of step 2");
    say_enable_again(sides, f);
}

/* ---- the current nodes start first ---- */

/*
 * The units are disabled before they are stopped. Pacemaker fences its own node if a stop fails, and a
 * current node fences the stale one when it starts. The stale node would then boot and rejoin. The sync makes
 * sure that the change survives if fencing cuts the power.
 */
static void say_how_to_keep_out(const struct facts *facts, const struct sides *sides, struct finding *f)
{
    struct words where = on_stale_nodes(sides);

    if (!is_only_here(sides) || may_start_at_boot(facts)) {
        remedy_step(f, "%s, note which units are enabled: `systemctl is-enabled " UNITS_TO_STOP "`.",
                    where.text);
        remedy_step(f, "%s, run `systemctl disable " UNITS_TO_STOP " && sync`.", where.text);
    }
    if (!is_only_here(sides) || !is_stopped(facts))
        remedy_step(f, "%s, run `systemctl stop " UNITS_TO_STOP "`.", where.text);
}

static void say_how_to_start_current(const struct sides *sides, struct finding *f)
{
    if (sides->absent.count > 0) {
        remedy_step(f, "Switch %s on.", sides->absent.text);
        remedy_step(f, "On %s, run `systemctl start " UNITS_TO_START "`.", sides->absent.text);
    }
    if (sides->apart.count > 0)
        remedy_step(f, "Fix the network to %s.", sides->apart.text);
    remedy_step(f,
                "On %s, wait until the services have fully started, as `quorate` there will tell you. If "
                "they do not, "
                "repair what `crm_mon -1rf` shows.",
                sides->current.text);
}

static void say_how_to_rejoin(const struct sides *sides, struct finding *f)
{
    struct words where = on_stale_nodes(sides);

    remedy_step(f,
                "If %s crashed as the primary, save its data, check the data on %s, and only then rebuild "
                "the old copy.",
                is_only_here(sides) ? "this node" : "a stale node", sides->current.text);
    remedy_step(f, "%s, run `systemctl start " UNITS_TO_START "`.", where.text);
    say_enable_again(sides, f);
}

/* Begins the list. A condition such as "before you switch n2 on" must be read before any step. */
static void say_otherwise(const struct facts *facts, const struct sides *sides, struct finding *f)
{
    const char *stale = is_only_here(sides) ? "this node" : sides->stale.text;

    if (is_stopped(facts) || sides->absent.count == 0)
        remedy_branch(f,
                      "Otherwise keep %s out of the cluster for now, or an old copy may be promoted:", stale);
    else
        remedy_branch(f,
                      "Otherwise, before you switch %s on, take %s out of the cluster, or an old copy may be "
                      "promoted:",
                      sides->absent.text, stale);
}

/* Replaces a long list of names with a label, after saying once what that label stands for. */
static void abbreviate(struct words *names, const char *label, struct finding *f)
{
    if (names->count < 2 || strlen(names->text) <= NAMES_MAX)
        return;
    remedy_add(f, "Below, %s are %s.", label, names->text);
    snprintf(names->text, sizeof(names->text), "%s", label);
}

void way_out_say(const struct facts *facts, const struct sides *named, struct finding *f)
{
    struct sides brief = *named;
    const struct sides *sides = &brief;
    bool can_give_up = sides->confirm_off.text[0] != '\0' && sides->is_stale && !sides->has_current_member;

    abbreviate(&brief.current, "the current nodes", f);
    if (brief.absent.count == brief.current.count)
        brief.absent = brief.current;
    abbreviate(&brief.absent, "the absent nodes", f);
    abbreviate(&brief.stale, "the stale nodes", f);
    if (can_give_up && can_confirm_now(facts))
        say_if_known_dead(facts, sides, f);
    remedy_branch(f, "%s", stale_order_exceptions(sides->current).text);
    say_otherwise(facts, sides, f);
    say_how_to_keep_out(facts, sides, f);
    say_how_to_start_current(sides, f);
    say_how_to_rejoin(sides, f);
    if (can_give_up)
        say_if_found_dead(facts, sides, f);
    else if (sides->confirm_off.text[0] != '\0')
        remedy_add(f,
                   "Only if you have seen for yourself that every node in this command is off, run `%s` on "
                   "this node.",
                   sides->confirm_off.text);
}
