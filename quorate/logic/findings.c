/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/findings.h"

#include "common/base/text.h"

const char *const severity_names[] = {"good", "warning", "trouble"};

/* Causes come before their effects. */
static const struct {
    const char *name;
    enum severity severity;
    check_function *check;
} checks[] = {
    {"two_node_with_device", SEVERITY_PROBLEM, check_two_node_with_device},
    {"corosync", SEVERITY_PROBLEM, check_core},
    {"loopback_address", SEVERITY_PROBLEM, check_loopback},
    {"no_quorum", SEVERITY_PROBLEM, check_quorum},
    {"unequal_votes", SEVERITY_PROBLEM, check_unequal_votes},
    {"device", SEVERITY_PROBLEM, check_device},
    {"certificate_ended", SEVERITY_PROBLEM, check_certificate_ended},
    {"arbiter", SEVERITY_PROBLEM, check_arbiter},
    {"arbiter_daemon", SEVERITY_PROBLEM, check_arbiter_daemon},
    {"arbiter_etcd", SEVERITY_PROBLEM, check_arbiter_etcd},
    {"clusters_without_vote", SEVERITY_PROBLEM, check_clusters_without_vote},
    {"node_missing", SEVERITY_WARNING, check_missing},
    {"neighbour_device", SEVERITY_WARNING, check_neighbours},
    {"certificate_ends", SEVERITY_WARNING, check_certificate_ends},
    {"device_boot", SEVERITY_WARNING, check_device_boot},
    {"half_deaf", SEVERITY_WARNING, check_half_deaf},
    {"link_down", SEVERITY_WARNING, check_link_down},
    {"link_unstable", SEVERITY_WARNING, check_link_unstable},
    {"packets_lost", SEVERITY_WARNING, check_loss},
    {"latency", SEVERITY_WARNING, check_latency},
    {"packet_size", SEVERITY_WARNING, check_packet_size},
    {"no_fencing", SEVERITY_WARNING, check_fencing},
    {"sbd_watchdog", SEVERITY_WARNING, check_sbd},
    {"even_without_device", SEVERITY_WARNING, check_even},
    {"odd_with_ffsplit", SEVERITY_WARNING, check_odd},
    {"clusters_partly", SEVERITY_WARNING, check_clusters_partly},
    {"arbiter_group", SEVERITY_WARNING, check_arbiter_group},
    {"arbiter_warnings", SEVERITY_WARNING, check_arbiter_warnings},
    {"file_not_read", SEVERITY_WARNING, check_file},
    {"files_differ", SEVERITY_WARNING, check_versions},
    {"pauses", SEVERITY_WARNING, check_pauses},
    {"arbiter_network", SEVERITY_WARNING, check_arbiter_network},
    {"one_link", SEVERITY_WARNING, check_one_link},
    {"shared_interface", SEVERITY_WARNING, check_shared_interface},
    {"not_encrypted", SEVERITY_WARNING, check_encryption},
    {"key_file", SEVERITY_WARNING, check_key_file},
    {"priority", SEVERITY_WARNING, check_priority},
    {"memory_not_locked", SEVERITY_WARNING, check_memory},
    {"clock", SEVERITY_WARNING, check_clock},
};

#define CHECK_COUNT (sizeof(checks) / sizeof(checks[0]))
_Static_assert(CHECK_COUNT <= FINDINGS_MAX, "there is room for every finding");

void findings_find(const struct facts *facts, struct findings *findings)
{
    findings->count = 0;
    for (enum severity severity = SEVERITY_PROBLEM; severity > SEVERITY_GOOD; severity--) {
        for (size_t i = 0; i < CHECK_COUNT; i++) {
            struct finding *finding = &findings->list[findings->count];

            if (checks[i].severity != severity)
                continue;
            *finding = (struct finding){.name = checks[i].name, .severity = severity};
            findings->count += checks[i].check(facts, finding);
        }
    }
}

enum severity findings_worst(const struct findings *findings)
{
    return findings->count == 0 ? SEVERITY_GOOD : findings->list[0].severity;
}

void findings_put(const struct finding *finding, bool colour, struct q_buf *out)
{
    bool problem = finding->severity == SEVERITY_PROBLEM;

    if (colour)
        text_append(out, "\033[1;%sm", problem ? "31" : "33");
    words_wrap(out, problem ? "PROBLEM  " : "WARNING  ", finding->what);
    if (colour)
        text_append(out, "\033[0m");
    if (finding->evidence[0] != '\0')
        words_wrap(out, "  seen   ", finding->evidence);
    words_wrap(out, "  do     ", finding->remedy);
}
