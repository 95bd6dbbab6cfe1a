/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/probe/environment.h"

#include <unistd.h>

#include "common/base/array.h"
#include "common/base/text.h"

/*
 * CIB_file, CIB_shadow and CIB_port select a copy of the CIB, or another cluster. Our own variables may be
 * left over from trying the probe by hand. PCMK_* stays, because it selects no CIB, and the tools may need
 * PCMK_ipc_buffer to read a large one.
 */
static const char *const prefixes[] = {"CIB_", "QUORATE_FORECAST", "QUORATE_NODE_ID="};

static bool redirects_probe(const char *variable)
{
    for (size_t i = 0; i < ARRAY_COUNT(prefixes); i++) {
        if (text_starts_with(variable, prefixes[i]))
            return true;
    }
    return false;
}

void services_clean_environment(void)
{
    size_t kept = 0;

    for (char **variable = environ; *variable != NULL; variable++) {
        if (!redirects_probe(*variable))
            environ[kept++] = *variable;
    }
    environ[kept] = NULL;
}
