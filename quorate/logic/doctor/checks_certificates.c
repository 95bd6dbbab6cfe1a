/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks of the certificate stores, and of test connections. */
#include <stdlib.h>
#include <string.h>

#include "common/base/expiry.h"
#include "quorate/logic/doctor/checks.h"

#define MIGRATION_COPY "/var/backups/corosync-qnetd-before-quorate.tar"

#define CLOCK_OFFSET_MAX_S 60

/* A command at the end of the advice is marked as such, so that it stays in one piece. */
void say_how_to_repair_store(const struct store_contents *contents, struct finding *f)
{
    static const char lead[] = ", run: ";
    const char *text = contents->problem, *end = strstr(text, lead);

    if (end == NULL)
        remedy_add(f, "%s", text);
    else
        remedy_add(f, "%.*s, run `%s`.", (int)(end - text), text, end + strlen(lead));
}

bool check_node_store(const struct facts *facts, struct finding *f)
{
    if (facts->examination.node_store.contents.problem[0] == '\0' || !facts_device_is_configured(facts))
        return false;
    SAY(f->subject.name, "%s", facts->examination.node_store.directory);
    SAY(f->what, "This node has no usable certificate in %s.", facts->examination.node_store.directory);
    if (!facts->examination.node_store.contents.is_repairable)
        SAY(f->evidence, "%s", facts->examination.node_store.contents.problem);
    say_how_to_enrol(facts, f);
    return true;
}

bool check_arbiter_store(const struct facts *facts, struct finding *f)
{
    const struct store_facts *store = &facts->examination.arbiter_store;

    if (store->contents.problem[0] == '\0')
        return false;
    SAY(f->subject.name, "%s", store->directory);
    if (store->contents.is_repairable) {
        SAY(f->what, "The arbiter's certificates are in %s, but it cannot use them as they are.",
            store->directory);
        say_how_to_repair_store(&store->contents, f);
        return true;
    }
    SAY(f->evidence, "%s", store->contents.problem);
    if (store->contents.is_unsuitable) {
        SAY(f->what, "The arbiter's certificates in %s do not meet Quorate's requirements.",
            store->directory);
        remedy_add(f, "With an external CA, import new certificates. Otherwise, if the arbiter's own "
                      "certificate is the cause, run `corosync-qnetd-certutil --renew`.");
        remedy_branch(f, "If the CA is the cause, replace it. That locks out every node until step 3:");
        remedy_step(f, "Here, run `corosync-qnetd-certutil --roll-over begin`.");
        remedy_step(f, "Here, run `corosync-qnetd-certutil --roll-over finish --force`.");
        remedy_step(f, "Invite all nodes again.");
        return true;
    }
    SAY(f->what, "The arbiter's certificates in %s are missing or damaged.", store->directory);
    remedy_add(f, "If you have a backup, run `quorate restore FILE --replace`.");
    if (!facts->arbiter.has_data_dir) {
        remedy_branch(f, "Otherwise, if the migration has left the copy " MIGRATION_COPY ":");
        remedy_step(f, "Here, run `tar -xPf " MIGRATION_COPY "`.");
        remedy_step(f, "Here, run `systemctl restart corosync-qnetd`.");
        remedy_step(f, "Repeat any later revocations, which the copy lacks. A node that has taken over a "
                       "revoked name then needs a new invitation.");
    }
    remedy_add(f, "A new CA would lock out every node: only as a last resort, run "
                  "`corosync-qnetd-certutil -i`, and then invite all nodes again.");
    return true;
}

/* Adds a command for the parent of the store that is inaccessible, if any. It comes first in the list. */
static void add_parent(const struct access_facts *access, const char *directory, struct words *command)
{
    for (const char *slash = directory; *slash != '\0' && (slash = strchr(slash + 1, '/')) != NULL;) {
        struct words parent = {0}, entry = {0}, list = {0};

        SAY(parent.text, "%.*s", (int)(slash - directory), directory);
        SAY(entry.text, " %s ", shell_word(parent.text).text);
        SAY(list.text, "%s ", access->unreadable);
        if (text_starts_with(list.text, entry.text))
            SAY(command->text, " && chmod a+x %s", shell_word(parent.text).text);
    }
}

bool check_arbiter_access(const struct facts *facts, struct finding *f)
{
    const struct access_facts *access = &facts->examination.arbiter_access;
    const struct store_facts *store = &facts->examination.arbiter_store;
    struct shell_word directory = shell_word(store->directory);
    struct words above = {0};

    if (access->lacks_user)
        SAY(f->what, "The arbiter's user, coroqnetd, does not exist.");
    else if (access->unreadable[0] != '\0')
        SAY(f->what, "The arbiter's user, coroqnetd, cannot read%s.", access->unreadable);
    else
        return false;
    add_parent(access, store->directory, &above);
    remedy_add(f, "Run `%schgrp -R coroqnetd %s && chmod -R g+rX %s%s`.",
               access->lacks_user ? "systemd-sysusers && " : "", directory.text, directory.text, above.text);
    return true;
}

bool check_private_keys(const struct facts *facts, struct finding *f)
{
    if (facts->examination.node_store.exposed[0] == '\0' &&
        facts->examination.arbiter_store.exposed[0] == '\0')
        return false;
    SAY(f->what, "Every user of this machine can read or replace the private key of a certificate.");
    remedy_add(f, "Run `chmod o=%s%s`. If this machine has other users, replace the key too.",
               facts->examination.node_store.exposed, facts->examination.arbiter_store.exposed);
    return true;
}

static bool expires_soon(const struct facts *facts, const char *what, int64_t not_after, struct finding *f)
{
    if (not_after == 0 || !expiry_needs_warning(not_after - facts->now))
        return false;
    SAY(f->what, "%s %s.", what, words_expiry(not_after - facts->now).text);
    SAY(f->evidence, "By this machine's clock, today is %s.", facts->today);
    return true;
}

static bool say_expiry(const struct facts *facts, const char *what, int64_t not_after, const char *remedy,
                       struct finding *f)
{
    if (!expires_soon(facts, what, not_after, f))
        return false;
    remedy_add(f, "If that date is right, run `corosync-qnetd-certutil %s` on the arbiter's host.", remedy);
    return true;
}

/*
 * A node that has renewed during a rollover goes on trusting the former CA, until it renews once more. It
 * cannot tell that from a CA that still has to be replaced, and must not begin one rollover after another.
 */
static bool say_trusted_ca_expiry(const struct facts *facts, struct finding *f)
{
    if (!expires_soon(facts, "A CA that this node trusts",
                      facts->examination.node_store.contents.ca_not_after, f))
        return false;
    remedy_add(f,
               "If that date is right, run `corosync-qdevice-net-certutil --renew` here, which fetches the "
               "arbiter's present CAs. If this warning stays, begin or finish a CA rollover: see %s.",
               words_guide("howto/certificates.md").text);
    return true;
}

bool check_arbiter_expiry(const struct facts *facts, struct finding *f)
{
    const struct store_contents *own = &facts->examination.arbiter_store.contents;

    return say_expiry(facts, "The arbiter's CA", own->ca_not_after,
                      own->is_in_rollover ? "--roll-over finish" : "--roll-over begin", f) ||
           say_trusted_ca_expiry(facts, f) ||
           say_expiry(facts, "The arbiter's certificate", own->not_after, "--renew", f) ||
           say_expiry(facts, "The arbiter's certificate", facts->examination.tested.not_after, "--renew", f);
}

bool check_rollover(const struct facts *facts, struct finding *f)
{
    if (!facts->examination.arbiter_store.contents.is_in_rollover)
        return false;
    SAY(f->what, "A CA rollover is in progress.");
    remedy_add(f, "Run `corosync-qnetd-certutil --roll-over finish`. If some nodes still have to renew their "
                  "certificates, it only lists them.");
    return true;
}

/*
 * Checks that the running arbiter uses the certificate in its store. The arbiter's status has no fingerprint,
 * so this compares expiry times: two certificates hardly ever expire in the same second.
 */
bool check_other_certificate(const struct facts *facts, struct finding *f)
{
    const struct arbiter_facts *arbiter = &facts->arbiter;
    const struct store_facts *store = &facts->examination.arbiter_store;

    if (arbiter->not_after == 0 || store->contents.not_after == 0 ||
        arbiter->not_after == store->contents.not_after)
        return false;
    SAY(f->what, "The running arbiter does not use the certificate in %s.", store->directory);
    remedy_add(f, "It loads a new one within seconds. If this persists, check its -S options and its log.");
    return true;
}

bool check_tls_off(const struct facts *facts, struct finding *f)
{
    if (!facts_device_is_configured(facts) || !facts_tls_is_off(facts))
        return false;
    SAY(f->what, "TLS to the arbiter is off, so anybody can pose as this cluster.");
    remedy_add(f, "Give each node a certificate, and set tls: on in quorum.device.net in corosync.conf.");
    remedy_act(facts, REMEDY_EDIT_AND_RELOAD, f);
    return true;
}

bool check_test_connection(const struct facts *facts, struct finding *f)
{
    if (facts->examination.tested.failures[0] == '\0')
        return false;
    SAY(f->what,
        "A test connection to the arbiter fails, so corosync-qdevice may not be able to connect next time.");
    SAY(f->evidence, "%s", facts->examination.tested.failures);
    remedy_add(f, "Check host and port in corosync.conf, and look at the arbiter's log.");
    return true;
}

bool check_clock_offset(const struct facts *facts, struct finding *f)
{
    long long offset_s = llabs(facts->examination.tested.ahead_s);

    if (offset_s <= CLOCK_OFFSET_MAX_S)
        return false;
    SAY(f->what, "This node's clock is %s %s the arbiter's, so certificates expire at the wrong time.",
        text_duration((uint64_t)offset_s).text,
        facts->examination.tested.ahead_s > 0 ? "behind" : "ahead of");
    remedy_add(f, "Correct the clock that is wrong, and run a time service such as chrony on both hosts.");
    return true;
}
