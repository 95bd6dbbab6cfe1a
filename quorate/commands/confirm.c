/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <unistd.h>

#include "quorate/commands/setup.h"

static bool ask_to_continue(void)
{
    char answer[256];

    fputs("Continue? [y/N] ", stderr);
    return fgets(answer, sizeof(answer), stdin) != NULL && (answer[0] == 'y' || answer[0] == 'Y');
}

enum q_err setup_confirm(const struct setup_options *options, bool is_risky, struct q_failure *why)
{
    bool can_ask = !options->yes && isatty(STDIN_FILENO) == 1;

    if (options->force || (options->yes && !is_risky))
        return Q_OK;
    fflush(stdout);
    if (!can_ask && is_risky)
        return q_fail(why, Q_ERR_INVALID,
                      "Nothing was changed. To go ahead despite the warning, add --force.");
    if (!can_ask)
        return q_fail(why, Q_ERR_INVALID, "Nothing was changed. Without a terminal, confirm with --yes.");
    return ask_to_continue() ? Q_OK : q_fail(why, Q_ERR_INVALID, "Nothing was changed.");
}
