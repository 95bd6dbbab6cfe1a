/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests udpu between nodes on the loopback network: which nodes hear each other. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/transport/ip_address.h"
#include "tests/unit/core/support/transport_lab.h"
#include "tests/unit/support/unit.h"

static int set_up(void **state)
{
    (void)state;
    lab_init(CORE_TRANSPORT_UDPU, 3, 1);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    lab_fini();
    return 0;
}

FIXTURE(set_up, tear_down);

TEST(unicast_and_broadcast_reach_only_their_recipients)
{
    lab_start_all(3);
    lab_send(1, 0, 1, 100);
    lab_send(1, 3, 2, 100);
    lab_send(1, 1, 3, 100);
    lab_send(1, 0, 4, 100);
    assert_true(lab_wait_heard(2, 1, 4));
    assert_true(lab_wait_heard(3, 1, 4));
    assert_int_equal(lab_nodes[2].heard_count, 2);
    assert_int_equal(lab_nodes[3].heard_count, 3);
    assert_int_equal(lab_nodes[3].heard[1].number, 2);
    /* A node does not hear itself. */
    lab_send(2, 1, 5, 100);
    assert_true(lab_wait_heard(1, 2, 5));
    assert_int_equal(lab_nodes[1].heard_count, 1);
}

TEST(datagram_for_an_unlisted_node_is_dropped)
{
    lab_start_all(3);
    lab_send(1, 4, 1, 100);
    lab_send(1, 77, 2, 100);
    lab_send(1, 2, 3, 100);
    assert_true(lab_wait_heard(2, 1, 3));
    assert_int_equal(lab_nodes[2].heard_count, 1);
}

TEST(largest_udp_datagram_is_delivered_and_a_larger_one_dropped)
{
    lab_start_all(2);
    lab_send(1, 0, 1, 65507);
    lab_send(1, 0, 2, 1500);
    assert_true(lab_wait_heard(2, 1, 1));
    assert_true(lab_wait_heard(2, 1, 2));
    /* A datagram that is too large for UDP is dropped, and later datagrams still arrive. */
    lab_send(1, 0, 3, 65536);
    lab_send(1, 0, 4, 100);
    assert_true(lab_wait_heard(2, 1, 4));
    assert_int_equal(lab_heard(2, 1, 3), 0);
}

TEST(large_batch_of_datagrams_arrives_in_order)
{
    static uint8_t bytes[500][200];

    lab_start_all(3);
    for (uint32_t i = 0; i < 500; i++) {
        lab_fill(bytes[i], sizeof(bytes[i]), 1, 0, i);
        transport_send(lab_nodes[1].transport, 0, bytes[i], sizeof(bytes[i]));
    }
    transport_flush(lab_nodes[1].transport);
    assert_true(lab_wait_heard(2, 1, 499));
    assert_true(lab_wait_heard(3, 1, 499));
    for (uint32_t i = 0; i < 500; i++) {
        assert_int_equal(lab_nodes[2].heard[i].number, i);
        assert_int_equal(lab_nodes[3].heard[i].number, i);
    }
}

/* Sends node 1 a datagram that claims to be from node 2, from the address that ends in `last_byte`. */
static void unknown_host_sends(uint8_t last_byte, uint32_t number)
{
    struct conf_address from, to;
    struct sockaddr_storage endpoint;
    uint8_t bytes[100];
    socklen_t size;
    int fd = socket(AF_INET, SOCK_DGRAM, 0);

    lab_address(1, 0, &from);
    lab_address(1, 0, &to);
    from.bytes[3] = last_byte;
    size = ip_address_to_sockaddr(&from, 0, 0, &endpoint);
    assert_int_equal(bind(fd, (struct sockaddr *)&endpoint, size), 0);
    size = ip_address_to_sockaddr(&to, LAB_PORT, 0, &endpoint);
    lab_fill(bytes, sizeof(bytes), 2, 0, number);
    assert_int_equal(sendto(fd, bytes, sizeof(bytes), 0, (struct sockaddr *)&endpoint, size), sizeof(bytes));
    close(fd);
}

static uint8_t unknown_host(void)
{
    struct conf_address own;

    lab_address(1, 0, &own);
    return (uint8_t)(own.bytes[3] ^ 0x80);
}

TEST(unlisted_sender_is_dropped_only_with_block_unlisted_ips)
{
    lab_start_all(2);
    unknown_host_sends(unknown_host(), 1);
    lab_send(2, 1, 2, 100);
    assert_true(lab_wait_heard(1, 2, 2));
    assert_int_equal(lab_nodes[1].heard_count, 1);

    lab_nodes[1].config.totem.block_unlisted_ips = false;
    lab_reconfigure(1);
    unknown_host_sends(unknown_host(), 3);
    assert_true(lab_wait_heard(1, 2, 3));

    lab_nodes[1].config.totem.block_unlisted_ips = true;
    lab_reconfigure(1);
    unknown_host_sends(unknown_host(), 4);
    lab_send(2, 1, 5, 100);
    assert_true(lab_wait_heard(1, 2, 5));
    assert_int_equal(lab_heard(1, 2, 4), 0);
}

TEST(datagram_from_the_own_address_is_dropped)
{
    struct conf_address own;

    lab_nodes[1].config.totem.block_unlisted_ips = false;
    lab_start_all(2);
    lab_address(1, 0, &own);
    unknown_host_sends(own.bytes[3], 1);
    lab_send(2, 1, 2, 100);
    assert_true(lab_wait_heard(1, 2, 2));
    assert_int_equal(lab_nodes[1].heard_count, 1);
}

TEST(drain_discards_waiting_datagrams)
{
    lab_start_all(3);
    for (uint32_t i = 0; i < 100; i++)
        lab_send(1, 0, i, 200);
    transport_drain(lab_nodes[2].transport);
    lab_send(1, 0, 100, 200);
    assert_true(lab_wait_heard(2, 1, 100));
    assert_int_equal(lab_nodes[2].heard_count, 1);
    assert_true(lab_wait_heard(3, 1, 100));
    assert_int_equal(lab_nodes[3].heard_count, 101);
}

TEST(drain_from_the_receive_callback_discards_the_remaining_datagrams)
{
    lab_start_all(2);
    lab_nodes[2].drains = true;
    for (uint32_t i = 0; i < 100; i++)
        lab_send(1, 0, i, 200);
    assert_true(lab_wait_heard(2, 1, 0));
    lab_send(1, 0, 100, 200);
    assert_true(lab_wait_heard(2, 1, 100));
    assert_int_equal(lab_nodes[2].heard_count, 2);
}

TEST(reconfigure_adds_and_removes_nodes)
{
    lab_set_list(&lab_nodes[1], (const uint32_t[]){1, 2}, 2);
    lab_start_all(3);
    lab_send(3, 0, 1, 100);
    lab_send(1, 0, 2, 100);
    lab_send(2, 0, 3, 100);
    assert_true(lab_wait_heard(1, 2, 3));
    assert_true(lab_wait_heard(2, 3, 1));
    assert_true(lab_wait_heard(3, 2, 3));
    assert_int_equal(lab_heard(1, 3, 1), 0);
    assert_int_equal(lab_heard(3, 1, 2), 0);

    lab_set_list(&lab_nodes[1], (const uint32_t[]){3, 1, 2}, 3);
    lab_reconfigure(1);
    lab_send(3, 0, 4, 100);
    lab_send(1, 0, 5, 100);
    assert_true(lab_wait_heard(1, 3, 4));
    assert_true(lab_wait_heard(3, 1, 5));

    lab_set_list(&lab_nodes[1], (const uint32_t[]){1, 3}, 2);
    lab_reconfigure(1);
    lab_send(2, 0, 6, 100);
    lab_send(1, 0, 7, 100);
    lab_send(3, 0, 8, 100);
    assert_true(lab_wait_heard(1, 3, 8));
    assert_true(lab_wait_heard(3, 1, 7));
    assert_int_equal(lab_heard(1, 2, 6), 0);
    assert_int_equal(lab_heard(2, 1, 7), 0);
}

TEST(link_table_lists_one_link_per_node)
{
    const struct link_status_table *table;
    struct conf_address address;

    lab_set_list(&lab_nodes[1], (const uint32_t[]){3, 1, 2}, 3);
    lab_start(1);
    table = transport_links(lab_nodes[1].transport);
    assert_int_equal(table->count, 3);
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(table->nodes[i].node_id, i + 1);
        assert_true(table->nodes[i].reachable);
        assert_true(table->nodes[i].links[0].exists && table->nodes[i].links[0].enabled);
        lab_address(i + 1, 0, &address);
        assert_string_equal(table->nodes[i].links[0].source, address.text);
        assert_string_equal(table->nodes[i].links[0].destination, "");
        assert_int_equal(table->nodes[i].links[0].mtu, 1410);
        assert_false(table->nodes[i].links[1].exists);
    }
}

TEST(start_fails_if_the_address_is_in_use)
{
    const struct transport_handlers none = {0};
    struct transport *transport;
    struct q_failure why;

    lab_start(1);
    assert_int_equal(transport_new(&transport, lab_loop, &lab_nodes[1].config, 1, &none, &why), Q_ERR_IO);
    assert_non_null(strstr(why.text, lab_nodes[1].config.links[0].local.text));
    assert_non_null(strstr(why.text, "Address already in use"));
}

TEST(transport_starts_disconnected_if_its_address_is_missing)
{
    struct conf_address elsewhere = {.family = 4, .bytes = {203, 0, 113, 1}, .text = "203.0.113.1"};
    const struct link_status_table *table;

    lab_nodes[1].config.links[0].local = elsewhere;
    lab_start_all(2);
    lab_send(1, 2, 1, 100);
    lab_send(2, 1, 2, 100);
    transport_drain(lab_nodes[1].transport);
    table = transport_links(lab_nodes[1].transport);
    assert_false(table->nodes[1].links[0].connected);
}

static bool has_ipv6_loopback(void)
{
    struct sockaddr_in6 address = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    int fd = socket(AF_INET6, SOCK_DGRAM, 0);
    bool is_bound;

    if (fd < 0)
        return false;
    is_bound = bind(fd, (struct sockaddr *)&address, sizeof(address)) == 0;
    close(fd);
    return is_bound;
}

TEST(datagrams_are_delivered_over_ipv6)
{
    struct conf_address here = {.family = 6, .bytes = {[15] = 1}, .text = "::1"};

    if (!has_ipv6_loopback())
        skip_for_lack_of("the IPv6 address ::1");
    for (size_t i = 0; i < 3; i++)
        lab_nodes[1].list[i].addresses[0] = here;
    lab_nodes[1].config.links[0].local = here;
    lab_nodes[1].config.links[0].port = (uint16_t)(20000 + getpid() % 20000);
    lab_start(1);
    /* All nodes have the address ::1 here, so a datagram for node 2 comes back to node 1. */
    lab_send(1, 2, 1, 60000);
    assert_true(lab_wait_heard(1, 1, 1));
}
