#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# quorate-backup: `quorate backup FILE` and `quorate restore FILE [--replace]` run it.
#
# A backup has no record of grants or agreements, and a restore deletes those on the host. An old record
# could hide a lease that was granted later, and an empty one would claim that no node holds the vote.
# Without any, the arbiter waits for every lease that may exist.
set -eu
umask 077
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin

certificates=@sysconfdir@/corosync/qnetd
state=@localstatedir@/lib/corosync-qnetd
grants=@runstatedir@/corosync-qnetd/state
options="@sysconfdir@/default/corosync-qnetd @sysconfdir@/sysconfig/corosync-qnetd"

fail() {
    echo "quorate: $*" >&2
    exit 3
}

# Usage: check_options ROOT
check_options() {
    for one in $options; do
        if grep -Esq '^[^#]*(_dir|_file)=' "$1$one"; then
            fail "$one names files in other places, which this command does not cover. Nothing was done."
        fi
    done
}

# Usage: write_archive FILE. The certificate tools take the same locks, in this order.
write_archive() {
    archive=$1
    set --
    for one in $certificates $state $options; do
        [ ! -e "$one" ] || set -- "$@" "${one#/}"
    done
    set -- tar -C / --exclude='agreement-*' --exclude='*.new' -czf "$work/archive" "$@"
    [ ! -d $state ] || set -- flock -w 60 $state "$@"
    flock -w 60 $certificates "$@" || fail "Cannot read the arbiter's files. Run this command with sudo."
    (set -C && cat "$work/archive" >"$archive") || fail "Cannot write $archive."
    sync "$archive"
}

backup() {
    [ -d $certificates ] || fail "This host has no arbiter: $certificates does not exist."
    [ ! -e "$1" ] || fail "$1 exists. Choose another name."
    check_options ""
    write_archive "$1"
    echo "$1 has the arbiter's keys, certificates and settings. Keep it secret, on another machine."
}

restore() {
    tar -C "$work" -xpzf "$1" || fail "Cannot unpack $1. Nothing was changed."
    [ -e "$work$certificates/nssdb" ] || [ -e "$work$certificates/pem" ] ||
        fail "$1 is not a backup of an arbiter. Nothing was changed."
    check_options "$work"
    check_options ""
    if [ -d $certificates ] && [ -n "$(ls -A $certificates)" ]; then
        [ "${2-}" = --replace ] ||
            fail "This host already has an arbiter's certificates, perhaps only from its installation." \
                "To replace them, add --replace. Nothing was changed."
        saved=$state-before-restore-$(date +%Y%m%d-%H%M%S)-$$.tar.gz
        write_archive "$saved"
        echo "The previous state is in $saved."
    fi

    if systemctl stop corosync-qnetd 2>/dev/null; then has_unit=true; else has_unit=false; fi
    if corosync-qnetd-tool -s >/dev/null 2>&1; then
        fail "corosync-qnetd is running. Stop it, then run this command again. Nothing was changed."
    fi
    trap 'rm -rf "$work"; fail "The restore is incomplete. Fix the error above, then run this command again."' EXIT
    rm -rf $grants
    for one in $certificates $state; do
        # The directories themselves may be mount points.
        [ ! -d "$one" ] || find "$one" -mindepth 1 -delete
    done
    rm -f "$work$state"/agreement-*
    for one in $certificates $state $options; do
        [ ! -e "$work$one" ] || { (umask 022 && mkdir -p "${one%/*}") && cp -aT "$work$one" "$one"; } || exit
    done
    sync
    trap 'rm -rf "$work"' EXIT

    if $has_unit; then
        systemctl start corosync-qnetd ||
            fail "The files are restored, but the arbiter does not start. See journalctl -u corosync-qnetd."
        echo "The arbiter is restored and running. Nodes reconnect once it has its old name or address."
    else
        echo "The arbiter is restored. Start corosync-qnetd; nodes reconnect once it has its old name or address."
    fi
}

[ $# -ge 2 ] || fail "Run quorate backup FILE, or quorate restore FILE."
work=$(mktemp -d) || exit 3
trap 'rm -rf "$work"' EXIT
case $1 in
backup) backup "$2" ;;
restore) shift && restore "$@" ;;
*) fail "Run quorate backup FILE, or quorate restore FILE." ;;
esac
