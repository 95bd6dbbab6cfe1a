#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# The resource agent of the services in day.py, and under the names fence_* their fence agent.
# A service is a file in /run that holds its role. The file /var/lib/faults/NAME.ACTION makes that action go wrong.
# For the judge, /run/starting-NAME exists during a start, and a monitor that finds a failure leaves /run/noticed-NAME.
# /run/stopping-NAME exists until a stop has succeeded, and each stop or demotion leaves /run/stopped-NAME.
# The stop that follows a live migration leaves neither. Each change of role that fails is added to /var/lib/failed.

# Returns whether the action succeeds. A fault that has shown itself leaves a file in /run/shown.
try() {
    read -r fault 2>/dev/null <"/var/lib/faults/$name.$1" || return 0
    : >"/run/shown/$name.$1"
    case $fault in
    "is slow") sleep 45 ;;
    "takes "*) sleep "${fault#takes }" ;;
    "fails slowly") sleep 45 && return 1 ;;
    "does not last") (sleep 2 && rm -f "$state") </dev/null >/dev/null 2>&1 & ;;
    *) return 1 ;;
    esac
}

score() {
    [ "$name" != db ] || crm_attribute -l reboot -n master-db "$@"
}

# Asks the lab for a power cycle. fence_kdump would wait for a crash dump, which a power cut does not make.
fence() {
    name=fence request=$(cat)
    case $request in
    *action=metadata*) echo '<resource-agent name="fence_lab"><parameters/><actions/></resource-agent>' ;;
    *action=reboot* | *action=off*)
        [ "${0##*/}" != fence_kdump ] && try off || exit 1
        echo "$request" | sed -n s/^nodename=//p >/run/victim.new
        mv /run/victim.new /run/victim
        while [ -e /run/victim ]; do sleep 1; done
        ;;
    *) [ ! -e /var/lib/faults/fence.monitor ] || try monitor ;;
    esac
}

name=${OCF_RESOURCE_INSTANCE%:*}
state=/run/service-$name
case $1 in
start | promote | demote | stop)
    trap '[ $? = 0 ] || echo "$(date -Iseconds) $name" >>/var/lib/failed; rm -f "/run/starting-$name"' EXIT
    ;;
esac
case ${0##*/}:$1 in
fence_*) fence ;;
*:meta-data) echo '<resource-agent name="service"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
*:start)
    : >"/run/starting-$name"
    try start && echo started >"$state" && score -v 10
    ;;
*:promote) try promote && echo promoted >"$state" && score -v 20 ;;
*:demote)
    : >"/run/stopped-$name"
    [ -e "$state" ] || exit 7 && echo started >"$state" && score -v 10
    ;;
*:migrate_to) try migrate_to && : >"/run/migrated-$name" ;;
*:migrate_from) try migrate_from && echo started >"$state" ;;
*:stop)
    if [ -e "/run/migrated-$name" ]; then
        rm -f "$state" "/run/migrated-$name" && try stop
        exit
    fi
    : >"/run/stopping-$name"
    try stop && : >"/run/stopped-$name" && rm -f "$state" "/run/stopping-$name" && score -D
    ;;
*:monitor)
    [ "${OCF_RESKEY_CRM_meta_interval:-0}" != 0 ] || try probe
    if ! read -r role 2>/dev/null <"$state"; then
        [ "${OCF_RESKEY_CRM_meta_interval:-0}" = 0 ] || : >"/run/noticed-$name"
        exit 7
    fi
    [ "${OCF_RESKEY_CRM_meta_interval:-0}" != 0 ] || { rm -f "/run/stopping-$name" && score -v 10; }
    [ "$role" != promoted ] || exit 8
    ;;
*) exit 3 ;;
esac
