#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Usage: quorate-report REDACTED-CONFIGURATION LOG-FILE   (report.c runs it; either may be empty)
# Implements `quorate report`, which packs this host's status and logs into an archive for support.
#
# All sources are read in parallel, with a time limit, so a daemon that hangs costs only its own file. The archive must
# contain no secrets: logs are filtered, and corosync.conf itself, private keys, certificate databases and the
# configuration keys in cmap are never read.
set -u
umask 077

[ $# -eq 2 ] || { echo "usage: quorate report: writes an archive into this directory" >&2; exit 3; }
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
export LC_ALL=C.UTF-8
name=quorate-report-$(uname -n)-$(date +%Y%m%d-%H%M%S)
directory=$(mktemp -d) || exit 3
trap 'rm -rf "$directory"' EXIT
trap 'exit 3' HUP INT PIPE TERM # a signal would otherwise skip the trap above
mkdir "$directory/$name"

# Usage: run_limited COMMAND...
# Runs a command with a time limit, and says so if it was stopped. quorate has its own timeouts, which add up to more
# than two minutes if it has to wait for the simulation of a failover.
run_limited() {
    limit_s=10
    [ "$1" != quorate ] || limit_s=150
    timeout --kill-after=1 $limit_s "$@"
    case $? in
    124 | 137) echo "$1 did not finish within $limit_s s." ;;
    esac
}

# Usage: take FILE COMMAND...
# Writes the command's output into the file, in the background, if the command exists.
take() {
    file=$directory/$name/$1
    shift
    command -v "$1" >/dev/null || return 0
    run_limited "$@" >"$file" 2>&1 </dev/null &
}

take quorate.txt quorate
take doctor.txt quorate doctor
take quorate.json quorate doctor --format=json
take metrics.txt quorate metrics
take events.txt grep -hs . /run/quorate/events.old /run/quorate/events
take service-events.txt grep -hs . /var/lib/quorate/service-events.old /var/lib/quorate/service-events
take events-saved.txt grep -hs . /var/lib/quorate/events.old /var/lib/quorate/events

take quorumtool.txt corosync-quorumtool -s
take cfgtool.txt corosync-cfgtool -s
take cmap-runtime.txt corosync-cmapctl runtime.
take cmap-stats.txt corosync-cmapctl -m stats
take qdevice-tool.txt corosync-qdevice-tool -s -v
take crm_mon.txt crm_mon -1

take qnetd-tool.txt corosync-qnetd-tool -s -v
take qnetd-list.txt corosync-qnetd-tool -l -v
take qnetd-decisions.txt quorate log
take arbiter.trace corosync-qnetd-tool --history

take system.txt sh -c 'cat /etc/os-release; uname -a; uptime; free -m'
take packages.txt dpkg -l 'quorate*' 'corosync*' 'libknet*' 'libqb*' 'pacemaker*' sbd
take network.txt sh -c 'ip -s address; ip route; ip -6 route; ss -uan; ss -tan "sport = :5403 or dport = :5403"'
take clock.txt timedatectl
take journal.txt journalctl --no-pager --quiet --since=-3days --lines=50000 --output=short-iso-precise -u corosync -u corosync-core \
    -u corosync-qdevice -u corosync-qnetd -u pacemaker -u sbd

printf %s "$1" >"$directory/$name/corosync.conf"
[ ! -f "$2" ] || take corosync.log tail -n 50000 "$2"
wait

# Logs also have secrets that are no longer in corosync.conf, so they are recognised by their context. In this order: the output of a
# heuristics command; a quoted line of corosync.conf; the commands in the log of upstream's device; parameters of Pacemaker's agents;
# a password in a URL.
for file in journal.txt corosync.log crm_mon.txt; do
    [ ! -f "$directory/$name/$file" ] || LC_ALL=C sed -i -E \
        -e 's/(Heuristics failed: exec_[^:]*:).*/\1 (left out)/' \
        -e 's/(totem\.key\b|heuristics\.exec_\w*|Can.t store key).*/\1 (left out)/' \
        -e 's/(exec-list-add|Can.t execute command).*/\1 (left out)/' \
        -e 's/(passw|secret)(\w*).*/\1\2 (left out)/I' \
        -e 's|://[^ ]*@|://(left out)@|g' "$directory/$name/$file" || exit 3
done

find "$directory/$name" -empty -delete
# Others may write into this directory, too: whatever has the archive's name there is replaced, not written to.
tar -C "$directory" -czf "$directory/$name.tar.gz" "$name" && mv -T "$directory/$name.tar.gz" "$name.tar.gz" || exit 3
echo "$name.tar.gz: send it to whoever helps you. Keys and known forms of passwords are left out; names, addresses and logs are not."
