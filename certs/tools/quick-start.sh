#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# corosync-qdevice-net-certutil -Q (certificates.md 5), built into that program: runs its other operations on the arbiter and on all nodes of a
# cluster, by ssh and scp as root. Every step is checked, files travel through directories that nobody else can prepare, and the next run
# repairs one that stopped half way.
#   sh -c SCRIPT PROGRAM ARBITER_DATABASE NODE_DIRECTORY CLUSTER SSH SCP ARBITER_KEY NODE_KEY ARBITER NODE...
# ARBITER_KEY and NODE_KEY are the options for their new keys, and may be empty.
set -f
arbiter_db=$1 node_db=$2/nssdb node_dir=$2 cluster=$3 ssh=$4 scp=$5 arbiter_key=$6 node_key=$7 arbiter=$8 first=$9
# On every node from before the first step until after the last: a database beside it is our own, and not complete.
unfinished=$node_dir/quick-start-unfinished

stop() { # STATUS TEXT
    echo "$2" >&2
    exit "$1"
}

failed() { # HOST WHAT
    stop 1 "$2 on $1 failed. Put right what it says above and run the quick start again."
}

on() { # HOST WORD...: runs the words there, whatever characters they have
    to=root@$1 line=
    shift
    for word; do
        line="$line'$(printf %s "$word" | sed "s/'/'\\\\''/g")' "
    done
    $ssh "$to" "$line"
}

address() { # HOST
    case $1 in *:*) echo "root@[$1]";; *) echo "root@$1";; esac
}

deliver() { # HOST FILE TARGET WORD...: runs the words on the target, with a copy of that file of the host behind them
    from=$(address "$1"):$2 target=$3
    shift 3
    remote=$(on "$target" mktemp -d)
    case $remote in /*) ;; *) return 1;; esac
    # shellcheck disable=SC2086 # the command may have options
    $scp "$from" "$here/file" && $scp "$here/file" "$(address "$target"):$remote/file" && on "$target" "$@" "$remote/file"
    status=$?
    rm -f "$here/file"
    on "$target" rm -rf "$remote"
    return $status
}

[ $# -ge 8 ] || stop 2 "Name the arbiter's host, and then the nodes."
[ $# -ge 9 ] || stop 2 "Name the nodes after the arbiter's host."
shift 7
for host; do
    case $host in -* | '') stop 2 "\"$host\" is not a host";; esac
done
shift
here=$(mktemp -d) || exit 1
trap 'rm -rf "$here"' EXIT

# Nothing is done anywhere before all nodes are found to be ready.
for node; do
    # shellcheck disable=SC2016 # expanded there
    on "$node" sh -c 'command -v "$0" >/dev/null' "$0" || stop 1 "Cannot run $0 on $node. Check ssh, and install it there."
    if on "$node" test -e "$unfinished"; then
        on "$node" rm -rf "$node_db" || failed "$node" "Removing an unfinished database"
    elif on "$node" test -e "$node_db/cert9.db" -o -e "$node_db/cert8.db"; then
        stop 1 "$node has certificates already. To start over, remove $node_db there."
    fi
done
for node; do
    on "$node" mkdir -p "$node_dir" && on "$node" touch "$unfinished" || failed "$node" "Beginning"
done
# shellcheck disable=SC2086 # several options
on "$arbiter" test -e "$arbiter_db/qnetd-cacert.crt" -a -e "$arbiter_db/cert9.db" ||
    on "$arbiter" corosync-qnetd-certutil -i $arbiter_key ||
    failed "$arbiter" "Making the arbiter's certificates"
for node; do
    deliver "$arbiter" "$arbiter_db/qnetd-cacert.crt" "$node" "$0" -i -c || failed "$node" "Taking the arbiter's CA"
done
# shellcheck disable=SC2086 # several options
on "$first" "$0" -r -n "$cluster" $node_key || failed "$first" "Making the request"
deliver "$first" "$node_db/qdevice-net-node.crq" "$arbiter" corosync-qnetd-certutil -s -n "$cluster" -c ||
    failed "$arbiter" "Signing the request"
deliver "$arbiter" "$arbiter_db/cluster-$cluster.crt" "$first" "$0" -M -c || failed "$first" "Taking the certificate"
for node; do
    [ "$node" = "$first" ] || deliver "$first" "$node_db/qdevice-net-node.p12" "$node" "$0" -m -c ||
        failed "$node" "Taking the cluster's certificate"
done
for node; do
    on "$node" rm "$unfinished" || failed "$node" "Finishing"
done
