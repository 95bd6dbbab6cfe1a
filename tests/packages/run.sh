#!/bin/bash
# SPDX-License-Identifier: BSD-3-Clause
# Usage: .ci/debian bookworm|trixie make check-packages|check-image
# Tests what `make packages` and `make image` have made, as people use it: runs the parts (files of this directory) that it is given.
# Only for a machine that is thrown away afterwards, without systemd: tests/vm has that.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
if ((EUID != 0)) || [[ -d /run/systemd/system || $PWD != /usr/src/quorate ]]; then
    echo "This changes what is installed on the machine it runs on: .ci/debian bookworm make check-packages" >&2
    exit 1
fi
export DEBIAN_FRONTEND=noninteractive
log=$(mktemp)
passed=0 failed=0

# Runs a command that must succeed.
ok() {
    local name=$1
    shift
    if "$@" </dev/null >"$log" 2>&1; then
        echo "ok - $name"
        ((++passed))
    else
        echo "not ok - $name"
        sed 's/^/# /' "$log" | tail -n 40
        ((++failed))
    fi
}

# Runs a script in a network of its own, and ends what it leaves behind.
apart() { timeout 120 unshare --net --pid --fork --kill-child --mount-proc bash -ec "ip link set lo up; $1"; }
install() { apt-get install -y --no-install-recommends "$@"; }
# Makes this machine the only node of a cluster with that name. What follows it stands in the section quorum.
configure_node() {
    mkdir -p /etc/corosync
    cat >/etc/corosync/corosync.conf <<END
totem {
    version: 2
    cluster_name: $1
    transport: knet
}
nodelist {
    node {
        ring0_addr: 127.0.0.1
        name: mine
        nodeid: 1
    }
}
quorum {
    provider: corosync_votequorum${2-}
}
END
}

for part in "$@"; do
    # shellcheck source=/dev/null
    . "tests/packages/$part.sh"
done
echo "$passed passed, $failed failed"
((failed == 0))
