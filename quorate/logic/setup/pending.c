/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/setup/pending.h"

#include <string.h>

#include "common/base/text.h"
#include "quorate/logic/facts/settings.h"
#include "quorate/logic/words/words.h"

static bool may_be_pending(const char *key)
{
    return text_starts_with(key, "logging.") || text_starts_with(key, "quorum.device.") ||
           strcmp(key, conf_key_names[CONF_TWO_NODE]) == 0 ||
           strcmp(key, conf_key_names[CONF_EXPECTED_VOTES]) == 0 ||
           strcmp(key, conf_key_names[CONF_VERSION]) == 0;
}

static const char *remedy(const struct facts *facts)
{
    /* After an unfinished change, do not advise a reload: the nodes' files may name different arbiters. */
    if (facts->change.state == CHANGE_UNFINISHED)
        return "Undo that change, then run this command again.";
    return "Undo that change, or make it on all nodes and run corosync-cfgtool -R. Then run this command "
           "again.";
}

static enum q_err check_file(const struct facts *facts, const struct settings_facts *file,
                             struct q_failure *why)
{
    struct setting_difference one = {0};

    if (!file->is_complete || !facts->core.settings.is_complete)
        return q_fail(why, Q_ERR_AGAIN,
                      "Cannot compare corosync.conf with the running corosync. Run quorate doctor.");
    while (settings_next_difference(facts, file, &one)) {
        if (text_starts_with(one.key, "nodelist."))
            return q_fail(why, Q_ERR_BUSY,
                          "The node list in corosync.conf is not the one that corosync runs with, and this "
                          "command would load it. %s",
                          remedy(facts));
        /*
         * The message truncates the key. If a line lacks its colon, the key includes part of the value, which
         * may be a secret.
         */
        if (!may_be_pending(one.key))
            return q_fail(
                why, Q_ERR_BUSY,
                "%.*s in corosync.conf is not what corosync runs with, and this command would load it. %s",
                (int)strcspn(one.key, " ="), one.key, remedy(facts));
    }
    return Q_OK;
}

enum q_err pending_check(const struct facts *facts, const struct conf_edit *edit, bool key_has_changed,
                         struct q_failure *why)
{
    struct settings_facts after = {0};
    enum q_err err;

    settings_read_file(q_buf_bytes(&edit->text), edit->text.size, &after);
    err = check_file(facts, &after, why);
    /*
     * If nothing is edited, check the node's own file too. On Proxmox, it is replaced only when the shared
     * file changes.
     */
    if (err == Q_OK && edit->changes.size == 0)
        err = check_file(facts, &facts->file_settings, why);
    if (err == Q_OK && key_has_changed)
        return q_fail(why, Q_ERR_BUSY,
                      "The ring's key has changed since corosync read it, and this command would load it. %s",
                      remedy(facts));
    return err;
}

bool pending_put(const struct facts *facts, const struct q_buf *old, const struct conf_edit *edit,
                 struct q_buf *out)
{
    struct settings_facts before = {0}, after = {0};
    struct setting_difference one = {0};
    bool has_heading = false, concerns_quorum = false;

    settings_read_file(q_buf_bytes(old), old->size, &before);
    settings_read_file(q_buf_bytes(&edit->text), edit->text.size, &after);
    while (settings_next_difference(facts, &after, &one)) {
        if (strcmp(settings_get(&before, one.key), one.written) != 0) /* the command's own change */
            continue;
        if (!has_heading)
            text_append(out, "\nThe reload also applies these earlier edits of the file:\n\n");
        has_heading = true;
        if (one.used[0] != '\0')
            text_append(out, "- %s: %s\n", one.key, one.used);
        if (one.written[0] != '\0')
            text_append(out, "+ %s: %s\n", one.key, one.written);
        if (text_starts_with(one.key, "quorum."))
            concerns_quorum = true;
    }
    if (!concerns_quorum || !facts_device_is_configured(facts) || facts->change.state == CHANGE_UNFINISHED)
        return false;
    text_append(out, "\n");
    words_wrap(out, "WARNING  ",
               "These edits change how this node votes. Make sure that all nodes have them.");
    return true;
}
