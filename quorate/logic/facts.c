/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/facts.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *const conf_key_names[CONF_KEY_COUNT] = {
    [CONF_CLUSTER_NAME] = "totem.cluster_name",
    [CONF_VERSION] = "totem.config_version",
    [CONF_TRANSPORT] = "totem.transport",
    [CONF_CIPHER] = "totem.crypto_cipher",
    [CONF_HASH] = "totem.crypto_hash",
    [CONF_SECAUTH] = "totem.secauth",
    [CONF_KEYFILE] = "totem.keyfile",
    [CONF_TWO_NODE] = "quorum.two_node",
    [CONF_EXPECTED_VOTES] = "quorum.expected_votes",
    [CONF_DEVICE_MODEL] = "quorum.device.model",
    [CONF_DEVICE_VOTES] = "quorum.device.votes",
    [CONF_DEVICE_HOST] = "quorum.device.net.host",
    [CONF_DEVICE_PORT] = "quorum.device.net.port",
    [CONF_DEVICE_TLS] = "quorum.device.net.tls",
    [CONF_DEVICE_ALGORITHM] = "quorum.device.net.algorithm",
    [CONF_DEVICE_SYNC_TIMEOUT] = "quorum.device.sync_timeout",
};

bool facts_is_node(const struct facts *facts)
{
    /* On a busy arbiter's host it may take too long to find out that there is no corosync. */
    return facts->file.known || facts->core.state == SOURCE_ANSWERS || facts->core.state == SOURCE_DENIED;
}

bool facts_device_is_configured(const struct facts *facts)
{
    const struct config_file_facts *conf = facts->core.running.known ? &facts->core.running : &facts->file;

    return conf->value[CONF_DEVICE_MODEL][0] != '\0';
}

bool facts_is_refused(const struct facts *facts)
{
    return facts->probe.is_refused || strstr(facts->device.why, "refuses this node") != NULL;
}

void facts_arbiter_host(const struct facts *facts, char host[FACTS_TEXT_SIZE])
{
    const char *hosts = facts->core.running.value[CONF_DEVICE_HOST];

    snprintf(host, FACTS_TEXT_SIZE, "%.*s", (int)strcspn(hosts, ", "), hosts);
}

const struct node_facts *facts_node(const struct core_facts *core, uint32_t id)
{
    for (uint32_t i = 0; i < core->node_count; i++) {
        if (core->nodes[i].id == id)
            return &core->nodes[i];
    }
    return NULL;
}

/* The value of a line "NAME:<tabs>VALUE"; false: there is none. */
static bool read_line(const char *text, const char *name, char *value, size_t size)
{
    size_t length = strlen(name);

    while (text != NULL) {
        if (strncmp(text, name, length) == 0 && text[length] == ':') {
            text += length + 1;
            text += strspn(text, " \t");
            snprintf(value, size, "%.*s", (int)strcspn(text, "\n"), text);
            return true;
        }
        text = strchr(text, '\n');
        text = text != NULL ? text + 1 : NULL;
    }
    return false;
}

void facts_read_device(const char *text, struct device_facts *device)
{
    char value[FACTS_TEXT_SIZE];

    (void)read_line(text, "QNetd host", device->arbiter, sizeof(device->arbiter));
    (void)read_line(text, "Algorithm", device->algorithm, sizeof(device->algorithm));
    (void)read_line(text, "Tie-breaker", device->tie_breaker, sizeof(device->tie_breaker));
    (void)read_line(text, "Vote", device->why, sizeof(device->why));
    if (read_line(text, "State", value, sizeof(value)))
        device->connected = strcmp(value, "Connected") == 0;
    device->has_lease = read_line(text, "Vote lease left", value, sizeof(value));
    if (device->has_lease)
        device->lease_left_ms = (uint32_t)strtoul(value, NULL, 10);
    if (read_line(text, "Extended lease left", value, sizeof(value)))
        device->extended_left_s =
            strcmp(value, "always") == 0 ? WIRE_FOREVER_S : (uint32_t)strtoul(value, NULL, 10);
    if (read_line(text, "Pre-election", value, sizeof(value))) {
        device->elected = strcmp(value, "Elected") == 0;
        device->promised = !device->elected;
    }
    (void)read_line(text, "Without arbiter", device->without_arbiter, sizeof(device->without_arbiter));
    if (read_line(text, "Poll timer running", value, sizeof(value)))
        device->votes_yes = strcmp(value, "Yes (cast vote)") == 0;
}
