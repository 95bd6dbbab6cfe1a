/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <unistd.h>

#include "quorate/setup/setup.h"

enum q_err setup_confirm(const struct setup_options *options, bool is_risky, struct q_failure *why)
{
    bool can_ask = !options->yes && isatty(STDIN_FILENO) == 1;
    char answer[16];

    if (options->force || (options->yes && !is_risky))
        return Q_OK;
    fflush(stdout);
    if (!can_ask && is_risky)
        return q_fail(why, Q_ERR_INVALID,
                      "Nothing was changed. To go ahead despite the warning, add --force.");
    if (!can_ask)
        return q_fail(why, Q_ERR_INVALID, "Nothing was changed. Without a terminal, confirm with --yes.");
    fputs("Continue? [y/N] ", stderr);
    if (fgets(answer, sizeof(answer), stdin) == NULL || (answer[0] != 'y' && answer[0] != 'Y'))
        return q_fail(why, Q_ERR_INVALID, "Nothing was changed.");
    return Q_OK;
}
