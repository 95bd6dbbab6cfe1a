/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks for networks that are slow, lossy, or not independent of each other. */
#include <inttypes.h>
#include <string.h>

#include "quorate/logic/doctor/checks.h"
#include "quorate/logic/words/events.h"

/* A link is unstable if it has gone down more than this many times, and more than once a day on average. */
#define DOWN_MAX 3
/* Fewer retransmissions than this are ignored, because some are normal when nodes come and go. */
#define SENT_AGAIN_MIN 100
/* libknet reports an MTU below this value until it has measured the path. */
#define UNMEASURED_MTU 576
#define HEADERS_MAX 200 /* the bytes that IP, UDP, libknet and encryption add to a packet */

bool check_link_one_way(const struct facts *facts, struct finding *f)
{
    const struct node_facts *node = f->subject.node;

    (void)facts;
    for (int link = 0; link < FACTS_LINKS_MAX; link++)
        if (node->links[link].is_one_way)
            SAY(f->evidence, "%s%s: %s is heard here, but does not hear this node.",
                f->evidence[0] == '\0' ? "" : " ", words_link(node, link).text, node->name);
    if (f->evidence[0] == '\0')
        return false;
    SAY(f->what, "A network between this node and %s works in one direction only.", node->name);
    remedy_add(f,
               "On %s, look at the firewall: UDP port 5405 and those that follow must be open to the other "
               "nodes. Then look at the switches in between.",
               node->name);
    return true;
}

/* Counts how often the node has left since corosync started here. Its links went down each time. */
static uint32_t count_departures(const struct facts *facts, const struct node_facts *node)
{
    const struct history *history = facts->history;
    const struct event *event;
    uint32_t count = 0;

    if (history == NULL)
        return 0;
    for (uint64_t i = history->count - 1; (event = events_get(history, i)) != NULL; i--) {
        if (event->time_ms / 1000 >= facts->corosync_started && event->kind == EVENT_NODE_LEFT)
            count += strcmp(event->node, node->name) == 0;
    }
    return count;
}

bool check_link_unstable(const struct facts *facts, struct finding *f)
{
    const struct node_facts *node = f->subject.node;
    int64_t days = (facts->now - facts->corosync_started) / DAY_S;
    uint32_t departures = count_departures(facts, node);

    for (int link = 0; facts->corosync_started > 0 && link < FACTS_LINKS_MAX; link++) {
        uint32_t count = node->links[link].down_count;

        if (node->is_member && count > DOWN_MAX + departures && count > days + departures)
            SAY(f->evidence, "%s%s went down %" PRIu32 " times.", f->evidence[0] == '\0' ? "" : " ",
                words_link(node, link).text, count);
    }
    if (f->evidence[0] == '\0')
        return false;
    SAY(f->what, "A link to %s keeps going down.", node->name);
    remedy_add(
        f, "Unless the other node was restarted that often, check the cable, switch and interface of that "
           "network; `ip -s link` counts errors. To reset the count, run `corosync-cmapctl -C knet`.");
    return true;
}

bool check_packets_lost(const struct facts *facts, struct finding *f)
{
    const struct ring_facts *ring = &facts->core.ring;

    if (ring->sent_again < SENT_AGAIN_MIN || ring->sent_again * 100 < ring->messages)
        return false;
    SAY(f->what, "The network between the nodes loses packets.");
    SAY(f->evidence, "corosync sent %" PRIu64 " messages and %" PRIu64 " retransmissions.", ring->messages,
        ring->sent_again);
    remedy_add(f, "Run `ping -f -c 1000 ADDRESS` for each of the other nodes, and look at what `ip -s link` "
                  "counts as dropped. To reset the counts, run `corosync-cmapctl -C totem`.");
    return true;
}

/*
 * Warns if one round of the token takes a fifth of its timeout, which leaves little room for lost packets or
 * a busy machine. Each hop takes half a round trip.
 */
bool check_latency(const struct facts *facts, struct finding *f)
{
    uint64_t slowest_us = 0, round_ms;
    uint32_t members = facts_count_nodes(&facts->core, facts_is_member);

    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        const struct node_facts *node = &facts->core.nodes[i];
        uint64_t best_us = UINT64_MAX;

        for (int link = 0; link < FACTS_LINKS_MAX; link++)
            if (node->is_member && node->links[link].known && node->links[link].up &&
                node->links[link].latency_us < best_us)
                best_us = node->links[link].latency_us;
        if (best_us != UINT64_MAX && best_us > slowest_us)
            slowest_us = best_us;
    }
    round_ms = slowest_us * members / 2000;
    if (facts->core.ring.token_ms == 0 || round_ms * 5 < facts->core.ring.token_ms)
        return false;
    SAY(f->what, "The network between the nodes is too slow for the token timeout: a few lost packets, and a "
                 "node is declared dead.");
    SAY(f->evidence, "The token takes about %" PRIu64 " ms to pass all nodes, and has %" PRIu32 " ms.",
        round_ms, facts->core.ring.token_ms);
    remedy_add(f, "Give corosync a faster network.");
    say_longer_token(facts, (uint32_t)(round_ms / 100 + 1) * 1000, f);
    return true;
}

bool check_packet_size(const struct facts *facts, struct finding *f)
{
    const struct node_facts *node = f->subject.node;

    for (int number = 0; number < FACTS_LINKS_MAX; number++) {
        const struct link_facts *link = &node->links[number];
        const struct interface_facts *interface = &facts->core.interfaces[number];

        if (node->is_member && link->up && link->mtu > UNMEASURED_MTU &&
            link->mtu + HEADERS_MAX < interface->mtu)
            SAY(f->evidence,
                "%s%s is set up for packets of %" PRIu32 " bytes; those with more than %" PRIu32
                " bytes of data do not reach %s.",
                f->evidence[0] == '\0' ? "" : " ", interface->name, interface->mtu, link->mtu, node->name);
    }
    if (f->evidence[0] == '\0')
        return false;
    SAY(f->what,
        "Large packets are lost on the way to %s. corosync falls back to small ones, but other programs may "
        "hang.",
        node->name);
    remedy_add(f, "Give all interfaces and switches of that network the same MTU; 1500 always works: `ip "
                  "link set dev INTERFACE mtu 1500`.");
    return true;
}

/* Returns the interface that all links use, or NULL if there are several or it is unknown. */
static const struct interface_facts *only_interface(const struct core_facts *core)
{
    const struct interface_facts *only = &core->interfaces[0];

    for (int i = 1; i < FACTS_LINKS_MAX; i++)
        if (core->interfaces[i].name[0] != '\0' && strcmp(core->interfaces[i].name, only->name) != 0)
            return NULL;
    return only->name[0] != '\0' ? only : NULL;
}

bool check_shared_interface(const struct facts *facts, struct finding *f)
{
    const struct interface_facts *only = only_interface(&facts->core);

    if (only == NULL || facts->core.interfaces[1].name[0] == '\0')
        return false;
    SAY(f->what, "All links use the same interface, %s: when it fails, so do all of them.", only->name);
    remedy_add(f, "Give ring1_addr an address on another network, with another cable and switch.");
    remedy_act(facts, REMEDY_EDIT, f);
    return true;
}

bool check_arbiter_network(const struct facts *facts, struct finding *f)
{
    const struct interface_facts *only = only_interface(&facts->core);

    if (only == NULL || strcmp(only->name, facts->examination.arbiter_interface) != 0)
        return false;
    SAY(f->what,
        "This node reaches the arbiter over the cluster's only network, %s: when that fails, the arbiter "
        "cannot help.",
        only->name);
    remedy_add(f, "Connect the nodes to each other, or to the arbiter, by a second network. For the latter, "
                  "also add a heuristic that pings the clients' router, or a node that no client reaches can "
                  "keep the vote: corosync-qdevice(8).");
    return true;
}
