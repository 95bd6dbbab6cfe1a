/* SPDX-License-Identifier: BSD-3-Clause */
/* `quorate join` and `quorate leave`, up to the point at which the cluster is changed (cluster.c). */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "quorate/gather/gather.h"
#include "quorate/setup/cluster.h"
#include "quorate/setup/conf_file.h"
#include "quorate/setup/enrol.h"
#include "quorate/setup/setup.h"

/* ---- before anything is changed ---- */

static enum q_err check_node(const struct facts *facts, struct q_failure *why)
{
    if (facts == NULL)
        return q_fail(why, Q_ERR_IO, "Cannot start the processes that ask corosync.");
    if (geteuid() != 0)
        return q_fail(why, Q_ERR_ACCESS, "Run this command with sudo.");
    if (facts->core.state != SOURCE_ANSWERS)
        return q_fail(why, Q_ERR_IO, "corosync must be running on this node. Run quorate doctor.");
    if (facts->core.running.value[CONF_CLUSTER_NAME][0] == '\0')
        return q_fail(why, Q_ERR_INVALID,
                      "The cluster needs a name: set totem.cluster_name in corosync.conf.");
    return Q_OK;
}

static void print_buffer(FILE *file, const struct q_buf *text)
{
    if (text->size > 0)
        fwrite(q_buf_bytes(text), 1, text->size, file);
}

static enum q_err explain_refusal(const char *path, const struct conf_request *request,
                                  const struct facts *facts, struct q_failure *why)
{
    struct q_buf section = {0};
    uint32_t node_count = 0;

    fprintf(stderr, "Cannot edit %s. %s\n", path, why->text);
    if (request->host == NULL)
        return q_fail(
            why, Q_ERR_INVALID,
            "Nothing was changed. Fix that, or remove the device section by hand on every node, stop "
            "corosync-qdevice, and run corosync-cfgtool -R.");
    for (uint32_t i = 0; i < facts->core.node_count; i++)
        node_count += facts->core.nodes[i].is_configured;
    conf_edit_section(request, node_count, &section);
    fprintf(stderr,
            "\nTo do it by hand, put this into the quorum section on every node, remove two_node, and "
            "run\ncorosync-cfgtool -R:\n\n");
    print_buffer(stderr, &section);
    q_buf_fini(&section);
    return q_fail(why, Q_ERR_INVALID, "Nothing was changed.");
}

/* Shows the change to corosync.conf, and has it confirmed. */
static enum q_err propose(const struct setup_options *options, const struct conf_request *request,
                          const struct facts *facts, struct q_failure *why)
{
    const char *path = conf_file_is_shared() ? CONF_FILE_SHARED : CONF_FILE_OWN;
    struct conf_edit edit;
    enum q_err err = conf_file_plan(path, request, &edit, why);

    if (err == Q_ERR_INVALID)
        err = explain_refusal(path, request, facts, why);
    if (err == Q_ERR_BUSY)
        strcat(why->text, " To move to the new one, add --replace.");
    if (err == Q_OK && edit.changes.size == 0)
        printf("%s needs no change.\n", path);
    if (err == Q_OK && edit.changes.size > 0) {
        printf("When this command has been run on every node, %s changes:\n\n", path);
        print_buffer(stdout, &edit.changes);
        printf("\nThen corosync reloads it, and corosync-qdevice is %s. Services keep running.\n",
               request->host != NULL ? "enabled and started" : "stopped and disabled");
        err = options->dry_run ? Q_OK : setup_confirm(options, false, why);
    }
    conf_edit_fini(&edit);
    return err;
}

/* ---- the commands ---- */

static enum q_err change_node(const struct setup_options *options, const char *host, struct q_failure *why)
{
    const struct facts *facts = gather(options->timeout_ms, GATHER_NODE);
    struct cluster_change change = {
        .request = {.host = host,
                    .port = options->port != 0 ? (uint16_t)options->port : CONF_EDIT_PORT_DEFAULT,
                    .replace = options->replace},
        .stays_in_foreground = options->wait,
        .timeout_ms = options->timeout_ms};
    enum q_err err = check_node(facts, why);

    setvbuf(stdout, NULL, _IOLBF, 0); /* other programs write in between */
    if (err == Q_OK)
        err = propose(options, &change.request, facts, why);
    if (err == Q_OK && !options->dry_run && host != NULL) {
        const struct enrol_request request = {host, change.request.port, options->replace, NULL};

        err = enrol_node(facts, &request, &change.has_new_certificate, why);
    }
    gather_free(facts);
    return err == Q_OK && !options->dry_run ? cluster_change(&change, why) : err;
}

enum q_err setup_join(const struct setup_options *options, const char *host, struct q_failure *why)
{
    if (!conf_edit_is_host(host))
        return q_fail(why, Q_ERR_INVALID, "The arbiter must be given as a host name or an IP address.");
    return change_node(options, host, why);
}

enum q_err setup_leave(const struct setup_options *options, struct q_failure *why)
{
    return change_node(options, NULL, why);
}
