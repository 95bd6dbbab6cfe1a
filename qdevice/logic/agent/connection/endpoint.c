/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares addresses, and finds them among those that the lookups have brought. */
#include "qdevice/logic/agent/connection/endpoint.h"

#include <string.h>

bool endpoint_equal(const struct endpoint *one, const struct endpoint *other)
{
    return one->host == other->host && strcmp(one->address.text, other->address.text) == 0;
}

uint32_t endpoint_index(const struct known_host *host, const struct agent_address *address)
{
    uint32_t i = 0;

    while (i < host->count && strcmp(host->addresses[i].address.text, address->text) != 0)
        i++;
    return i;
}

bool endpoint_is_known(const struct agent *a, const struct endpoint *endpoint)
{
    const struct known_host *host = &a->rounds.hosts[endpoint->host];

    return endpoint_index(host, &endpoint->address) < host->count;
}
