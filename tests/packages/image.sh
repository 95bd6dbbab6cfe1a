# SPDX-License-Identifier: BSD-3-Clause
# Docker runs the arbiter's image in a network of its own, with the commands of docs/howto/nas.md, and this machine is a node.

# The page's code of that name.
block() { sed -n "/^\`\`\`[a-z]* $1\$/,/^\`\`\`\$/{//!p}" /usr/src/quorate/docs/howto/nas.md | grep .; }
there() { nsenter --net="/proc/$network/ns/net" "$@"; }
# Waits until a script succeeds, and shows its last words.
within() { timeout "$1" bash -c "until ($2) &>/said; do sleep 0.2; done"; local status=$?; cat /said; return $status; }
has_vote() { within 60 'corosync-qdevice-tool -s; corosync-qdevice-tool -s | grep "^Vote:[[:blank:]]*Yes"'; }

starts() {
    there ip link set lo up
    there dockerd --storage-driver=vfs --cgroup-parent=/quorate-test >/dockerd.log 2>&1 &
    within 60 'docker ps' || tail /dockerd.log
    (cd build/static && eval "$(block load | sed "s/amd64/$(dpkg --print-architecture)/")") | grep "Loaded image"
}
# A new arbiter remembers for a while that it may not know earlier votes: with this option for 21 seconds instead of five minutes.
runs() {
    there bash -ec "$(block run) arbiter -- -S heartbeat_interval_max=8000"
    within 60 'docker exec quorate corosync-qnetd-tool -s'
}
has_only_the_program() {
    tar -xOf build/static/quorate-arbiter-*.tar layer.tar.gz | tar -tz |
        diff - <(printf '%s\n' NOTICES bin/ bin/corosync-qnetd-{certutil,tool} bin/quorate data/)
}
joins() {
    eval "$(block invite)" | sed -n 's/^n1:.* code //p' | there corosync-qdevice-net-certutil --join - --host 127.0.0.1
}
# By another way, after a death without a clean shutdown.
is_recreated() {
    within 60 'grep "^unknown 0*$" '"$volume/run/state/marker"
    docker rm -f quorate
    mkdir /arbiter
    block compose >/arbiter/compose.yaml
    there docker-compose -f /arbiter/compose.yaml up -d
    within 20 'docker exec quorate corosync-qnetd-tool -s'
    docker logs quorate 2>&1 | tee /said
    grep "Arbiter .* started" /said && ! grep "not known for certain" /said
}
shows_the_page() {
    within 60 "nsenter --net=/proc/$network/ns/net curl -fsS http://127.0.0.1:5480/status.json | grep mycluster"
}
exits_without_certificates() {
    rm -r "$volume/certificates"
    docker restart quorate
    within 20 'docker logs quorate 2>&1 | grep "certificates in .* are missing"' && [[ ! -e $volume/certificates/pem ]]
}
is_restored() {
    there bash -ec "cd /root; $(block restore)" && within 60 'docker exec quorate corosync-qnetd-tool -l | grep ACK' && has_vote
}
needs_its_directory() {
    mkdir /closed
    { docker run --rm -v /closed:/data quorate-arbiter || true; } 2>&1 | grep "Give the directory to user 5403"
}

unshare --net sleep infinity &
network=$!
volume=/var/lib/docker/volumes/quorate/_data
# Debian 13 has a separate package with the command.
ok "Docker and a node's packages are installed" install docker.io $(apt-cache pkgnames docker-cli) docker-compose curl iptables iproute2 psmisc ./build/packages/quorate-{core,device,monitor}_*.deb
ok "Docker loads the image" starts
ok "it has nothing but the program" has_only_the_program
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
ok "a second container shows the page" shows_the_page
ok "without its certificates it exits, and makes no others" exits_without_certificates
ok "restored from the backup, it gives the node its vote" is_restored
ok "it says whose a directory must be" needs_its_directory

there killall corosync-qdevice corosync
docker ps -aq | xargs docker rm -f >/dev/null
kill "$(cat /var/run/docker.pid)" "$network"
wait
find /sys/fs/cgroup -depth -type d -path '*/quorate-test*' -exec rmdir {} \;
