# SPDX-License-Identifier: BSD-3-Clause
# Installs our packages, replaces them with Debian's, and installs ours again, purging the leftovers each time.

installed() { [[ $(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null) == installed ]]; }
only_ours() {
    dpkg-query -W -f '${Package} ${db:Status-Status}\n' 'corosync*' 'quorate*'
    installed pacemaker && installed pcs && installed crmsh && installed quorate-core && ! installed corosync && ! installed corosync-qdevice && ! installed corosync-qnetd
}
only_debians() {
    dpkg-query -W -f '${Package} ${db:Status-Status}\n' 'corosync*' 'quorate*'
    installed pacemaker && installed pcs && installed crmsh && ! installed quorate-core && installed corosync && installed corosync-qdevice && installed corosync-qnetd
}
# What an administrator has made is as it was, and units are started at boot.
kept() {
    (cd / && sha256sum --check --quiet /made) && ls /etc/systemd/system/multi-user.target.wants/corosync{,-qdevice,-qnetd}.service
}
records_untouched() { sha256sum --check /records && ! dpkg-divert --list | grep quorate; }
purge_debians() {
    bash -ec "$(sed -n '/^```sh purge$/,/^```$/{//!p}' docs/howto/migrate.md | sed 's/^sudo //; s/apt purge/& -y/')" &&
        ! dpkg-query -W -f '${db:Status-Status}\n' "${ours[@]}" | grep config-files
}

ours=(corosync-qnetd corosync-qdevice corosync)
# Programs that only other programs run have no manual pages. (An override would be needed on one release, and an error on another.)
ok "lintian has nothing serious to say" lintian --fail-on error,warning --suppress-tags no-manual-page build/packages/*.deb
ok "ours are installed, with Pacemaker, pcs and crm" install ./build/packages/*.deb pacemaker pcs crmsh resource-agents iproute2 procps
ok "no package of Debian's core, device or arbiter is" only_ours
ok "an image has no keys" test ! -e /etc/corosync/qnetd/nssdb
for program in corosync corosync-quorumtool corosync-qdevice corosync-qnetd quorate; do
    ok "$program runs" "$program" "$([[ $program == quorate ]] && echo --version || echo -h)"
done

corosync-qnetd-certutil -i >/dev/null
ok "ocf:heartbeat:corosync-qnetd starts, sees and stops the arbiter" apart '
    export OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_TYPE=corosync-qnetd OCF_RESOURCE_INSTANCE=arbiter OCF_CHECK_LEVEL=10
    agent=$OCF_ROOT/resource.d/heartbeat/corosync-qnetd
    $agent start
    $agent monitor
    $agent stop
    status=0
    $agent monitor || status=$?
    ((status == 7))'
configure_node mine
ok "pcs sees the core, and kills it" apart '
    corosync
    until pcs quorum status | tee /dev/stderr | grep -q "Quorate: *Yes"; do sleep 0.2; done
    pcs cluster kill
    while pgrep -x corosync; do sleep 0.2; done'
echo 'COROSYNC_QNETD_OPTIONS="-m 17"' >/etc/default/corosync-qnetd
systemctl --quiet enable corosync-qdevice
sha256sum /etc/corosync/corosync.conf /etc/default/corosync-qnetd /etc/corosync/qnetd/nssdb/*.db >/made
ok "Debian's take their place" install -o Dpkg::Options::=--force-confold "${ours[@]}"
ok "none of ours is left" only_debians
ok "what was made is kept" kept
ok "what is left of ours is purged" dpkg --purge quorate-arbiter quorate-device quorate-core
ok "what was made is kept" kept
sha256sum /var/lib/dpkg/info/corosync{,-qdevice,-qnetd}.postrm >/records
ok "ours take the place of Debian's, without a question" install ./build/packages/*.deb
ok "none of Debian's is left" only_ours
ok "dpkg's records of Debian's packages are untouched" records_untouched
ok "what is left of Debian's is purged as the migration guide says" purge_debians
ok "what was made is kept" kept
ok "ours are purged" dpkg --purge --force-depends quorate-arbiter quorate-device quorate-core
ok "the arbiter's certificates are kept" test -s /etc/corosync/qnetd/nssdb/key4.db
ok "ours are installed again" dpkg --install build/packages/*.deb
