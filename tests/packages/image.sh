# SPDX-License-Identifier: BSD-3-Clause
# Docker runs the arbiter's image in a network of its own, with the commands of docs/container.md, and this machine is a node.

# The page's code of that name.
block() { sed -n "/^\`\`\`[a-z]* $1\$/,/^\`\`\`\$/{//!p}" /usr/src/quorate/docs/container.md | grep .; }
there() { nsenter --net="/proc/$network/ns/net" "$@"; }
# Waits until a script succeeds, and shows its last words.
within() { timeout "$1" bash -c "until ($2) &>/said; do sleep 0.2; done"; local status=$?; cat /said; return $status; }
has_vote() { within 60 'corosync-qdevice-tool -s; corosync-qdevice-tool -s | grep "^Vote:[[:blank:]]*Yes"'; }

starts() {
    there ip link set lo up
    there dockerd --storage-driver=vfs --cgroup-parent=/quorate-test >/dockerd.log 2>&1 &
    within 60 'docker ps' || tail /dockerd.log
    (cd build/packages && eval "$(block load | sed "s/amd64/$(dpkg --print-architecture)/")") | grep "Loaded image"
}
# A new arbiter remembers for a while that it may not know earlier votes: with this option for 21 seconds instead of five minutes.
runs() {
    there bash -ec "$(block run) -S heartbeat_interval_max=8000"
    within 20 'docker exec quorate corosync-qnetd-tool -s'
}
has_no_key() {
    docker create --name content quorate-arbiter
    docker export content | tar -t >/content
    docker rm content
    grep -q bin/corosync-qnetd /content && ! grep -E 'bin/.*ssh|/\.?ssh/|\.(db|key|pem|crt)$' /content
}
joins() {
    local code
    code=$(eval "$(block invite)") && there bash -ec "$(block join | sed "s/^/echo $code | /; s/NAS/127.0.0.1/")"
}
# By another way, after a death without a clean shutdown.
is_recreated() {
    docker rm -f quorate
    mkdir /arbiter
    block compose >/arbiter/compose.yaml
    there docker-compose -f /arbiter/compose.yaml up -d
    within 20 'docker exec quorate corosync-qnetd-tool -s'
    docker logs quorate 2>&1 | tee /said
    grep "Arbiter .* started" /said && ! grep "not known for certain" /said
}
ends_without_a_key() {
    mv "$volume/certificates/nssdb/key4.db" /kept
    docker restart quorate
    within 20 'docker logs quorate 2>&1 | grep "key4.db cannot be read"' && [[ ! -e $volume/certificates/nssdb/key4.db ]]
}
ends_without_certificates() {
    mv "$volume/certificates" /kept.certificates
    docker restart quorate
    within 20 'docker logs quorate 2>&1 | grep "no certificate database"' && [[ ! -e $volume/certificates/nssdb ]]
}
goes_on() {
    rm -rf "$volume/certificates"
    mv /kept.certificates "$volume/certificates"
    mv /kept "$volume/certificates/nssdb/key4.db"
    docker restart quorate
    has_vote
}
needs_its_directory() {
    mkdir /closed
    { docker run --rm -v /closed:/var/lib/corosync-qnetd quorate-arbiter || true; } 2>&1 | grep "give its directory to user 5403"
}

unshare --net sleep infinity &
network=$!
volume=/var/lib/docker/volumes/quorate/_data
# Debian 13 has a separate package with the command.
ok "Docker and a node's packages are installed" install docker.io $(apt-cache pkgnames docker-cli) docker-compose iptables iproute2 psmisc ./build/packages/quorate-{core,device,monitor}_*.deb
ok "Docker loads the image" starts
ok "it has no key, and no ssh" has_no_key
ok "it runs" runs
configure_node mycluster "
    device {
        model: net
        votes: 1
        net {
            host: 127.0.0.1
            tls: required
            algorithm: ffsplit
        }
    }"
ok "a node joins" joins
ok "the node's core and device start" there bash -ec "corosync; corosync-qdevice"
ok "the node has the arbiter's vote" has_vote
ok "the container is healthy" within 60 'docker ps | grep "(healthy)"'
ok "the commands of the page work" bash -ec "cd /root; $(block look); $(block backup)"
ok "recreated, it knows the votes granted" is_recreated
ok "the node has its vote again" has_vote
ok "without its keys it ends, and makes no others" ends_without_a_key
ok "without any certificates, too" ends_without_certificates
ok "with them again, the node has its vote" goes_on
ok "it says whose a directory must be" needs_its_directory

there killall corosync-qdevice corosync
docker rm -f quorate >/dev/null
kill "$(cat /var/run/docker.pid)" "$network"
wait
find /sys/fs/cgroup -depth -type d -path '*/quorate-test*' -exec rmdir {} \;
