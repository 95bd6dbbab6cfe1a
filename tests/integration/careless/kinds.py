# SPDX-License-Identifier: BSD-3-Clause
"""What a careless administrator may do. The list follows what the daemons read, not what the doctor checks, and some
changes are harmless. README.md says which are left out, and why.

A script runs in /etc/corosync. $SELF and $PEER are the names of this node and the other, and $LAB has each machine's
disk. Files in /etc are put back afterwards, so `undo` is only for the rest.
"""

import dataclasses

NODE, NODES, ARBITER, SPARE = "one node", "one node or both", "arbiter", "spare"
RELOAD = "corosync-cfgtool -R"


@dataclasses.dataclass(frozen=True)
class Kind:
    where: str
    script: str
    then: str = ""
    """A command that puts the change into effect. The administrator forgets it half of the time."""
    undo: str = ""
    at_boot: bool = False
    """The script stands for a lasting state, and runs again at each boot."""
    on_spare: str = ""
    """Runs first, on the spare machine."""
    sticks: bool = False
    """After `then`, upstream's corosync keeps the change until it restarts."""


def _sed(expression, path="corosync.conf"):
    """Fails if nothing changes. Writes in place, because /etc/hosts is a mount point."""
    return f'new=$(sed "{expression}" {path}); test "$new" != "$(cat {path})"; echo "$new" >{path}'


def _edit(expression, **options):
    return Kind(NODES, _sed(expression), RELOAD, **options)


def _add(section, *lines, **options):
    return _edit(rf"/^\s*{section} {{/a " + r"\\n".join(lines), **options)


def _heuristic(mode, command):
    return _add(
        "device", "heuristics {", f"mode: {mode}", "interval: 2000", "timeout: 2000", f"exec_check: {command}", "}"
    )


def _broken_script(damage):
    """The heuristic has passed once. With "mode: sync", its next run is the one that decides a tie."""
    script = rf"""cp /usr/bin/dash sh; printf '#!/etc/corosync/sh\n' >check; chmod +x check
        {_heuristic("sync", "/etc/corosync/check").script}; {RELOAD}; sleep 3; {damage}"""
    return Kind(NODE, script, undo=RELOAD)


def _options(unit, words):
    variable = unit.upper().replace("-", "_") + "_OPTIONS"
    script = f"echo '{variable}=\"{words}\"' >/etc/default/{unit}"
    return Kind(ARBITER if unit == "corosync-qnetd" else NODE, script, f"systemctl restart {unit}")


def _firewall(where, rule):
    return Kind(where, f"iptables -A {rule}", undo="iptables -F", at_boot=True)


def _read_only(where, path):
    return Kind(where, f"mount --bind -o ro {path} {path}", undo=f"umount -l {path}", at_boot=True)


def _full(where, path):
    script = f"cd {path}; mount -t tmpfs -o size=256k none {path}; cp -a . {path}; ! cat /dev/zero >{path}/junk"
    return Kind(where, script, undo=f"rm {path}/junk", at_boot=True)


def _moved(where, path):
    return Kind(where, f"mv {path} {path}.old", undo=f"test -e {path} || mv {path}.old {path}")


def _delete_user(name):
    return f"grep -v ^{name}: /etc/passwd >/run/passwd; mount --bind /run/passwd /etc/passwd"


def _arbiter_at(address):
    return _sed(f"s/^10.2.0.254 /{address} /", "/etc/hosts")


_RESTART_DEVICE = "systemctl restart corosync-qdevice"
_RESTART_ARBITER = "systemctl restart corosync-qnetd"
_COPY_ARBITER = "cp -a $LAB/arbiter/saved/etc/qnetd .; systemctl enable --now corosync-qnetd"
_CLONE = """cp -a $LAB/n2/saved/etc/. .; ip addr add 10.1.0.2/32 dev arb; ip addr add 10.1.0.3/32 dev arb
    hostname {name}; {edit}; systemctl start corosync-qdevice"""
_THIRD_NODE = r"/^nodelist {/a node {\\nring0_addr: n3\\nname: n3\\nnodeid: 3\\n}"
_DROP_IN = r"""cd /etc/systemd/system; mkdir -p {0}.service.d
    printf '[Service]\nExecStart=\nExecStart=/usr/sbin/{0} -f -x\n' >{0}.service.d/override.conf"""
_AS_ROOT = r"""(cd /etc/systemd/system; mkdir -p corosync-qnetd.service.d
    printf '[Service]\nUser=root\n' >corosync-qnetd.service.d/root.conf; chown -R root: /run/corosync-qnetd)"""
_SECOND_ADDRESS = "echo '{} arbiter4' >>/etc/hosts"

KINDS = {
    # corosync.conf as a file
    "conf_deleted": Kind(NODE, "rm corosync.conf"),
    "conf_truncated": Kind(NODE, "truncate -s 200 corosync.conf", RELOAD),
    "conf_from_before_join": Kind(NODES, "cp corosync.conf.* corosync.conf", RELOAD, sticks=True),
    "conf_comment": _add("totem", "# harmless"),
    "conf_brace_missing": _edit("0,/^}/{/^}/d}"),
    "conf_colon_missing": _add("logging", "debug on"),
    # totem, nodelist, logging, system
    "token_changed": _add("totem", "token: 5000"),
    "consensus_changed": _add("totem", "consensus: 20000"),
    "token_with_unit": _add("totem", "token: 5s"),
    "token_too_small": _add("totem", "token: 10"),
    "cluster_renamed": _edit("s/alpha/beta/"),
    "config_version": _add("totem", "config_version: 1${SELF#n}", sticks=True),
    "transport_changed": _edit("s/transport: knet/transport: udpu/"),
    "cipher_changed": _edit("s/aes256/aes128/", sticks=True),
    "cipher_deleted": _edit("/crypto_/d", sticks=True),
    "ring_over_sctp": _add("totem", "interface {", "knet_transport: sctp", "linknumber: 0", "}", sticks=True),
    "ring_port": _add("totem", "interface {", "mcastport: 5415", "linknumber: 0", "}"),
    "ring_ipv6": _add("totem", "ip_version: ipv6"),
    "node_address": _edit("s/ring0_addr: $PEER/ring0_addr: n9/"),
    "node_id": _edit("s/nodeid: 2/nodeid: 5/", sticks=True),
    "node_added": _edit(_THIRD_NODE, sticks=True),
    "node_without_vote": _edit("/name: $PEER/a quorum_votes: 0", sticks=True),
    "node_votes": _edit("/name: $SELF/a quorum_votes: 2", sticks=True),
    "node_votes_with_lms": _edit(r"s/ffsplit/lms/; /^\s*votes:/d; /name: n1/a quorum_votes: 2", sticks=True),
    "log_file_elsewhere": _edit("s|/var/log/corosync/|/var/log/cluster/|"),
    "log_priority_misspelt": _add("logging", "syslog_priority: warn"),
    "state_dir_elsewhere": Kind(NODE, r"printf 'system {\nstate_dir: /var/lib/x/y\n}\n' >>corosync.conf", RELOAD),
    "uidgid_unknown_user": Kind(NODE, r"printf 'uidgid {\nuid: nobody-here\n}\n' >uidgid.d/app"),
    "uidgid_user_deleted": Kind(
        NODE,
        rf"printf 'uidgid {{\nuid: daemon\n}}\n' >uidgid.d/app; quorate || true; {_delete_user('daemon')}",
        undo="umount /etc/passwd",
        at_boot=True,
    ),
    # quorum
    "provider_deleted": _edit("/provider:/d", sticks=True),
    "two_node": _add("quorum", "two_node: 1", sticks=True),
    "expected_votes": _add("quorum", "expected_votes: 5", sticks=True),
    "expected_votes_one": _add("quorum", "expected_votes: 1", sticks=True),
    "allow_downscale": _add("quorum", "allow_downscale: 1", sticks=True),
    "wait_for_all": _add("quorum", "wait_for_all: 1"),
    "auto_tie_breaker": _add("quorum", "auto_tie_breaker: 1", sticks=True),
    "last_man_standing": _add("quorum", "last_man_standing: 1", sticks=True),
    # quorum.device
    "model_misspelt": _edit("s/model: net/model: qnet/"),
    "device_votes_deleted": _edit(r"/^\s*votes:/d", sticks=True),
    "device_votes_two": _edit(r"s/^\s*votes: 1/votes: 2/", sticks=True),
    "device_timeout_in_seconds": _add("device", "timeout: 10"),
    "sync_timeout_in_seconds": _add("device", "sync_timeout: 30"),
    "sync_timeout_short": _add("device", "sync_timeout: 1000"),
    "algorithm_changed": _edit("s/ffsplit/lms/"),
    "tie_breaker_changed": _add("net", "tie_breaker: highest"),
    "tie_breaker_unknown": _add("net", "tie_breaker: 7"),
    "tie_breaker_misplaced": _add("device", "tie_breaker: highest"),
    "without_arbiter_misspelt": _add("net", "without_arbiter: allways"),
    "without_arbiter_off": _add("net", "without_arbiter: 0"),
    "host_misspelt": _edit("s/arbiter4/10.2.0.245/"),
    "port_changed": _add("net", "port: 5404"),
    "tls_off": _edit(r"/^\s*tls:/d; /host:/a tls: off"),
    "ip_version_forced": _add("net", "force_ip_version: 6"),
    "heuristic_passes": _heuristic("on", "/usr/bin/true"),
    "heuristic_missing": _heuristic("sync", "/usr/local/bin/no-such-check"),
    "heuristic_without_path": _heuristic("on", "true"),
    "heuristic_hangs": _heuristic("sync", "/usr/bin/sleep 100"),
    "heuristic_not_executable": _broken_script("chmod -x check"),
    "heuristic_interpreter_deleted": _broken_script("rm sh"),
    # keys and certificates
    "key_deleted": Kind(NODE, "rm authkey"),
    "key_replaced": Kind(NODE, "head -c 256 /dev/urandom >authkey", RELOAD, sticks=True),
    "key_replaced_device_restarted": Kind(
        NODE, f"head -c 256 /dev/urandom >authkey; {_RESTART_DEVICE}", RELOAD, sticks=True
    ),
    "key_public": Kind(NODE, "chmod 644 authkey"),
    "node_store_deleted": Kind(NODE, "rm -r qdevice", _RESTART_DEVICE),
    "node_key_damaged": Kind(NODE, "truncate -s 100 qdevice/net/nssdb/key4.db", _RESTART_DEVICE),
    "node_store_copied": Kind(NODE, "cp -a $LAB/$PEER/saved/etc/qdevice .", _RESTART_DEVICE),
    "ca_deleted": Kind(ARBITER, "rm -r qnetd", _RESTART_ARBITER),
    "ca_recreated": Kind(ARBITER, "rm -r qnetd; corosync-qnetd-certutil -i", _RESTART_ARBITER),
    "ca_owned_by_root": Kind(ARBITER, "chown -R root:root qnetd", _RESTART_ARBITER),
    "ca_parent_closed": Kind(ARBITER, "chmod 700 ."),
    "revocations_damaged": Kind(ARBITER, "echo nonsense >qnetd/nssdb/revoked", _RESTART_ARBITER),
    "node_revoked": Kind(ARBITER, "quorate revoke --force alpha n2", undo="systemctl stop corosync-qnetd"),
    "arbiter_renewed": Kind(ARBITER, "corosync-qnetd-certutil --renew"),
    # options and units
    "arbiter_port": _options("corosync-qnetd", "-p 5404"),
    "arbiter_on_loopback": _options("corosync-qnetd", "-l 127.0.0.1"),
    "arbiter_without_tls": _options("corosync-qnetd", "-s off"),
    "arbiter_two_clients": _options("corosync-qnetd", "-m 2"),
    "arbiter_option_misspelt": _options("corosync-qnetd", "-S durabel_dir=/srv"),
    "arbiter_debug": _options("corosync-qnetd", "-d"),
    "device_store_option": _options("corosync-qdevice", "-S net_nss_db_dir=/etc/pki"),
    "device_renamed": _options("corosync-qdevice", "-S votequorum_device_name=other"),
    "device_slow_heartbeat": _options("corosync-qdevice", "-S net_heartbeat_interval_min=30000"),
    "device_master_wins": _options("corosync-qdevice", "-S master_wins=on"),
    "corosync_option_unknown": _options("corosync", "-x"),
    "corosync_option_debug": _options("corosync", "-d"),
    "arbiter_disabled": Kind(ARBITER, "systemctl disable corosync-qnetd"),
    "arbiter_stopped": Kind(ARBITER, "systemctl stop corosync-qnetd"),
    "arbiter_masked": Kind(ARBITER, "ln -s /dev/null /etc/systemd/system/corosync-qnetd.service"),
    "arbiter_drop_in": Kind(ARBITER, _DROP_IN.format("corosync-qnetd")),
    "arbiter_drop_in_after_restart": Kind(ARBITER, f"{_RESTART_ARBITER}; {_DROP_IN.format('corosync-qnetd')}"),
    "arbiter_drop_in_deleted": Kind(
        ARBITER,
        rf"""{_AS_ROOT}; chown -R root:root qnetd; {_RESTART_ARBITER}; quorate || true
        rm -r /etc/systemd/system/corosync-qnetd.service.d""",
        undo="systemctl stop corosync-qnetd; chown -R coroqnetd: /run/corosync-qnetd /var/lib/corosync-qnetd",
    ),
    "arbiter_started_by_hand": Kind(
        ARBITER,
        "systemctl stop corosync-qnetd; chown -R root:root qnetd /run/corosync-qnetd; corosync-qnetd",
        undo="""systemctl stop corosync-qnetd; corosync-qnetd-tool -H || true
        ! test -e /run/corosync-qnetd/state || flock /run/corosync-qnetd/state true  # locked until the daemon exits
        chown -R coroqnetd: /run/corosync-qnetd /var/lib/corosync-qnetd""",
    ),
    "device_disabled": Kind(NODES, "systemctl disable corosync-qdevice"),
    "device_stopped": Kind(NODES, "systemctl stop corosync-qdevice"),
    "device_drop_in": Kind(NODE, _DROP_IN.format("corosync-qdevice")),
    "corosync_disabled": Kind(NODES, "systemctl disable corosync"),
    "cluster_disabled": Kind(NODES, "systemctl disable corosync corosync-qdevice"),
    "corosync_masked": Kind(NODE, "ln -s /dev/null /etc/systemd/system/corosync.service"),
    "device_uninstalled": Kind(
        NODE,
        "mount --bind /dev/null /usr/sbin/corosync-qdevice",
        undo="umount /usr/sbin/corosync-qdevice",
        at_boot=True,
    ),
    "arbiter_user_deleted": Kind(ARBITER, _delete_user("coroqnetd"), undo="umount /etc/passwd", at_boot=True),
    # names, addresses, firewalls
    "arbiter_name_deleted": Kind(NODES, _sed("/arbiter4/d", "/etc/hosts")),
    "arbiter_name_wrong": Kind(NODES, _arbiter_at("10.2.0.245"), _RESTART_DEVICE),
    "peer_name_deleted": Kind(NODE, _sed("/ $PEER$/d", "/etc/hosts")),
    "own_name_on_loopback": Kind(NODE, _sed("1i 127.0.1.1 $SELF", "/etc/hosts")),
    "host_renamed": Kind(NODE, "hostname db", undo="hostname $SELF", at_boot=True),
    "host_named_like_peer": Kind(NODE, "hostname $PEER", undo="hostname $SELF", at_boot=True),
    "arbiter_renumbered": Kind(
        ARBITER,
        "ip addr del 10.2.0.254/24 dev arb; ip addr add 10.2.0.200/24 dev arb",
        undo="ip addr add 10.2.0.254/24 dev arb",
        at_boot=True,
    ),
    "arbiter_blocks_new": _firewall(ARBITER, "INPUT -p tcp --syn -j DROP"),
    "arbiter_blocks_node": _firewall(ARBITER, "INPUT -s 10.2.0.2 -j DROP"),
    "node_blocks_new": _firewall(NODES, "OUTPUT -p tcp --syn -j DROP"),
    "node_blocks_ring": _firewall(NODE, "INPUT -i lan -p udp -j DROP"),
    # disks
    "node_disk_full": _full(NODE, "/var/lib/corosync"),
    "node_disk_read_only": _read_only(NODE, "/var/lib"),
    "device_disk_full": _full(NODE, "/var/lib/corosync-qdevice"),
    "log_disk_read_only": _read_only(NODE, "/var/log/corosync"),
    "arbiter_disk_full": _full(ARBITER, "/var/lib/corosync-qnetd"),
    "arbiter_disk_read_only": _read_only(ARBITER, "/var/lib"),
    "ring_dir_moved": _moved(NODE, "/var/lib/corosync"),
    "log_dir_moved": _moved(NODE, "/var/log/corosync"),
    "device_state_damaged": Kind(NODE, "for f in /var/lib/corosync-qdevice/*; do echo x >$f; done", _RESTART_DEVICE),
    "arbiter_records_deleted": Kind(ARBITER, "rm -r /var/lib/corosync-qnetd/*", _RESTART_ARBITER),
    "arbiter_grants_deleted": Kind(ARBITER, "rm -r /run/corosync-qnetd/state", undo="systemctl stop corosync-qnetd"),
    # commands, and work that is left half done
    "leave_on_one_node": Kind(NODE, "quorate leave --two-node --force || test $? = 4", undo="quorate cancel"),
    "set_on_one_node": Kind(NODE, "quorate set algorithm lms --force || test $? = 4", undo="quorate cancel"),
    "rollover_begun": Kind(ARBITER, "corosync-qnetd-certutil --roll-over begin"),
    "rollover_forced": Kind(
        ARBITER, "for step in begin 'finish --force'; do corosync-qnetd-certutil --roll-over $step; done"
    ),
    "expected_votes_raised": Kind(NODE, "corosync-quorumtool -e 4", undo="corosync-quorumtool -e 3"),
    "key_set_at_run_time": Kind(NODE, "corosync-cmapctl -s totem.token u32 9000", undo=RELOAD),
    "arbiter_moved_old_one_on": Kind(NODE, _arbiter_at("10.2.0.253"), _RESTART_DEVICE, on_spare=_COPY_ARBITER),
    "second_arbiter_listed": _edit("s/arbiter4/arbiter4,10.2.0.253/", on_spare=_COPY_ARBITER),
    "second_arbiter_by_name": Kind(NODES, _SECOND_ADDRESS.format("10.2.0.253"), on_spare=_COPY_ARBITER),
    "arbiter_name_with_dead_address": Kind(NODES, _SECOND_ADDRESS.format("10.2.0.245")),
    "arbiter_on_each_node": Kind(
        NODES, f"{_COPY_ARBITER}; {_sed('s/arbiter4/127.0.0.1/')}", RELOAD, undo="systemctl stop corosync-qnetd"
    ),
    "arbiter_moved_to_node": Kind(
        NODES,
        f"if test $SELF = n1; then {_COPY_ARBITER}; fi; {_sed('s/arbiter4/10.2.0.1/')}",
        RELOAD,
        undo="systemctl stop corosync-qnetd",
    ),
    "node_cloned": Kind(SPARE, _CLONE.format(name="n2", edit="true")),
    "removed_node_on": Kind(SPARE, _CLONE.format(name="n3", edit=_sed(_THIRD_NODE))),
}
