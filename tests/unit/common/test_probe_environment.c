/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdlib.h>

#include "common/base/array.h"
#include "common/probe/environment.h"
#include "tests/unit/support/unit.h"

TEST(only_the_variables_that_redirect_the_probe_are_removed)
{
    static const char *const removed[] = {"CIB_file",        "CIB_shadow",       "CIB_port",
                                          "QUORATE_NODE_ID", "QUORATE_FORECAST", "QUORATE_FORECAST_NODE_ID"};
    static const char *const kept[] = {"PCMK_ipc_buffer", "QUORATE_DATA", "MY_CIB_file"};

    for (size_t i = 0; i < ARRAY_COUNT(removed); i++)
        setenv(removed[i], "1", true);
    for (size_t i = 0; i < ARRAY_COUNT(kept); i++)
        setenv(kept[i], "CIB_", true);
    services_clean_environment();
    for (size_t i = 0; i < ARRAY_COUNT(removed); i++)
        assert_null(getenv(removed[i]));
    for (size_t i = 0; i < ARRAY_COUNT(kept); i++)
        assert_non_null(getenv(kept[i]));
}
