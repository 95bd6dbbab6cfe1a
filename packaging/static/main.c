/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The static executable is several programs, like BusyBox. It runs the one whose name it was called by, or
 * else the one that its first argument names, or else quorate.
 */
#include <nss.h>
#include <string.h>
#include <sys/prctl.h>

#include "common/base/array.h"
#include "packaging/static/programs.h"

static const struct program {
    const char *name;
    int (*main)(int argc, char **argv);
} programs[] = {
    {"corosync-qnetd", qnetd_main},
    {"corosync-qnetd-certutil", qnetd_certutil_main},
    {"corosync-qnetd-enrol", qnetd_enrol_main},
    {"corosync-qnetd-tool", qnetd_tool_main},
    {"quorate-http", quorate_http_main},
};

/* Returns the program of that name, or NULL. */
static const struct program *find(const char *name)
{
    for (size_t i = 0; i < ARRAY_COUNT(programs); i++) {
        if (strcmp(programs[i].name, name) == 0)
            return &programs[i];
    }
    return NULL;
}

/*
 * For other sources than these, glibc would load the modules that the host's nsswitch.conf names. Those
 * belong to another version of glibc, and can crash this one.
 */
static void use_built_in_name_services(void)
{
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
    __nss_configure_lookup("services", "files");
    __nss_configure_lookup("hosts", "files dns");
}

int main(int argc, char **argv)
{
    const struct program *program = argc > 0 ? find(basename(argv[0])) : NULL;

    use_built_in_name_services();
    if (program == NULL && argc > 1 && (program = find(argv[1])) != NULL) {
        argc--;
        argv++;
    }
    if (program == NULL)
        return quorate_main(argc, argv);
    (void)prctl(PR_SET_NAME, program->name); /* or ps would show "exe" */
    return program->main(argc, argv);
}
