/* SPDX-License-Identifier: BSD-3-Clause */
#include "probe/cib.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/base/text.h"
#include "probe/answer.h"
#include "probe/xml.h"

/*
 * The names of DRBD's devices: /dev/drbd0, /dev/drbd_NAME, and udev's links below /dev/drbd/. The usual
 * volume group for DRBD's backing disks, /dev/drbdpool, is not one of them.
 */
#define DRBD_PREFIX "/dev/drbd"
#define DRBD_DEVICE DRBD_PREFIX "[0-9_/]*"
#define LINBIT_AGENT(type) RESOURCES "//*[@provider='linbit' and @type='" type "']"

/* Matches the elements whose instance attributes reach a service's agent. A group passes on its own. */
#define PASSES_PARAMETERS                                                                                    \
    "not(@class='stonith' or self::op or self::template[not(@id=" RESOURCES "//primitive/@template)])"

bool cib_is_false(const char *word)
{
    return text_parse_choice(word, (const char *const[]){"false", "no", "n", "off", "0", NULL}, &(int){0});
}

bool cib_is_true(const char *word)
{
    return word[0] != '\0' && !cib_is_false(word);
}

long long cib_score(const char *text)
{
    if (strstr(text, "INFINITY") != NULL)
        return text[0] == '-' ? -SCORE_INFINITY : SCORE_INFINITY;
    return MAX(MIN(strtoll(text, NULL, 10), SCORE_INFINITY), -SCORE_INFINITY);
}

int cib_duration_s(const char *text)
{
    char unit[3] = "";
    int number = 0;

    if (sscanf(text, "%7d %2s", &number, unit) < 1 || number <= 0)
        return number < 0 ? -1 : 0;
    if (strcasecmp(unit, "ms") == 0)
        return MAX(number / 1000, 1);
    if (unit[0] == 'h')
        return MIN(number, 1000) * 3600;
    if (unit[0] == 'm')
        return number * 60;
    return number;
}

const char *cib_option(const xmlNodeSet *options, const char *name)
{
    return xml_attribute(xml_find(options, "name", name), "value");
}

/*
 * Returns whether Pacemaker knows the fencing-* options. Version 3.0.2 renamed the stonith-* options. It
 * prefers the new names, and older versions ignore them.
 */
static bool knows_new_names(const xmlNodeSet *options)
{
    const char *version = cib_option(options, "dc-version");

    if (version[0] != '\0')
        return strverscmp(version, "3.0.2") >= 0;
    return cib_option(options, "fencing-enabled")[0] != '\0' ||
           cib_option(options, "fencing-watchdog-timeout")[0] != '\0';
}

static const char *renamed_option(const xmlNodeSet *options, const char *new_name, const char *old_name)
{
    if (knows_new_names(options) && cib_option(options, new_name)[0] != '\0')
        return cib_option(options, new_name);
    return cib_option(options, old_name);
}

static int watchdog_wait_s(const xmlNodeSet *options)
{
    return cib_duration_s(renamed_option(options, "fencing-watchdog-timeout", "stonith-watchdog-timeout"));
}

bool cib_has_watchdog_fencing(const xmlNodeSet *options)
{
    int wait_s = watchdog_wait_s(options);

    /* A positive timeout implies that SBD runs, because Pacemaker would refuse to run otherwise. */
    return wait_s > 0 || (wait_s < 0 && access(Q_RUNDIR "/sbd.pid", F_OK) == 0);
}

/* Returns whether a promotable resource is configured. <master> is the old form of a promotable clone. */
static bool has_promotable(xmlDoc *cib)
{
    xmlNodeSet *pairs = xml_select(cib, "/cib/configuration//meta_attributes/nvpair[@name='promotable']");
    bool found = xml_exists(cib, RESOURCES "/master | " PROMOTABLE_BUNDLES);

    for (int i = 0; i < pairs->nodeNr && !found; i++)
        found = cib_is_true(xml_attribute(pairs->nodeTab[i], "value"));
    xmlXPathFreeNodeSet(pairs);
    return found;
}

/*
 * Returns whether a name-value pair is a parameter of a service. The pair, or its whole set, may be defined
 * elsewhere and included by an id-ref.
 */
static bool is_parameter(xmlDoc *cib, const xmlNode *pair)
{
    const char *id = xml_attribute(pair, "id"), *set = xml_attribute(pair->parent, "id");

    return xml_exists(cib,
                      RESOURCES "//instance_attributes[@id='%s' or @id-ref='%s' or nvpair/@id-ref='%s']"
                                "/parent::*[" PASSES_PARAMETERS "]",
                      set, set, id);
}

/*
 * Returns whether a service uses DRBD. DRBD 9 promotes a device when it is opened, so it needs no promotable
 * resource, and may show only as a parameter of a file system or an iSCSI target. A UUID or a logical volume
 * hides it, unless the agent drbd-attr publishes its state.
 */
static bool uses_drbd(xmlDoc *cib)
{
    xmlNodeSet *pairs = xml_select(cib, "/cib/configuration//nvpair[starts-with(@value, '" DRBD_PREFIX "')]");
    bool found = xml_exists(cib, LINBIT_AGENT("drbd-attr"));

    for (int i = 0; i < pairs->nodeNr && !found; i++)
        found = fnmatch(DRBD_DEVICE, xml_attribute(pairs->nodeTab[i], "value"), 0) == 0 &&
                is_parameter(cib, pairs->nodeTab[i]);
    xmlXPathFreeNodeSet(pairs);
    return found;
}

static void describe_replication(xmlDoc *cib, json_t *answer)
{
    bool has_drbd = uses_drbd(cib), promotes = has_promotable(cib);
    bool promotes_drbd = promotes && xml_exists(cib, LINBIT_AGENT("drbd"));

    json_object_set_new(answer, "promotable", json_boolean(has_drbd || promotes));
    /* If DRBD promotes itself, no instance shows which nodes have a copy, so any node may. */
    if (has_drbd && !promotes_drbd)
        answer_set(answer, "node_storage", "DRBD");
}

void cib_describe_options(xmlDoc *cib, json_t *answer)
{
    static const char *const policies[] = {"stop", "demote", "freeze", "ignore", NULL};
    xmlNodeSet *options = xml_select(cib, OPTIONS);
    bool fences = !cib_is_false(renamed_option(options, "fencing-enabled", "stonith-enabled"));
    bool has_device = xml_exists(cib, FENCE_DEVICES) || cib_has_watchdog_fencing(options);
    const char *policy = cib_option(options, "no-quorum-policy");
    bool fences_itself = fences && (strcasecmp(policy, "suicide") == 0 || strcasecmp(policy, "fence") == 0);
    int index = 0;
    json_t *fencing = json_object();

    (void)text_parse_choice(policy, policies, &index);
    answer_set(answer, "without_quorum", fences_itself ? "fence" : policies[index]);
    json_object_set_new(answer, "quorum_ignored", json_boolean(strcasecmp(policy, "ignore") == 0));
    q_json_set_bool(&fencing, "enabled", fences);
    q_json_set_bool(&fencing, "device", has_device);
    q_json_set_integer(&fencing, "wait_s", watchdog_wait_s(options));
    q_json_set_bool(&fencing, "new_names", knows_new_names(options));
    json_object_set_new(answer, "fencing", fencing);
    describe_replication(cib, answer);
    xmlXPathFreeNodeSet(options);
}
