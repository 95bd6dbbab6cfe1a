# SPDX-License-Identifier: BSD-3-Clause
"""Sets up certificates from scratch: with upstream's procedure, with mixed tools, and with the commands that pcs
runs."""

import os
import re
import shutil
import stat
import subprocess

import pytest

from lab import doctor
from lab.admin import Site
from lab.certs_by_hand import ARBITER_DB, AS_PCS, NODE_DB, Hands, make_bare_ca, run, seen_from_outside, stored
from lab.programs import program
from lab.wait import now_ns, wait_for

pytestmark = pytest.mark.busy

ARBITER_NICKNAMES = {"QNet CA": "CTu", "QNetd Cert": "u"}
NODE_NICKNAMES = {"QNet CA": "CT", "Cluster Cert": "u"}


def _mode(host, path):
    return stat.S_IMODE(seen_from_outside(host, path).stat().st_mode)


@pytest.mark.ci
def test_certs_ours_for_upstream_daemons__are_accepted(lab):
    """Certificates made with our tools on all hosts serve the upstream arbiter and the upstream device; databases,
    nicknames and trust are upstream's."""
    hands = Hands(lab, arbiter="upstream", device="upstream")
    hands.upstream_flow("ours", "ours")
    assert hands.nicknames(hands.arbiter.host, ARBITER_DB) == ARBITER_NICKNAMES, "the arbiter's database"
    for node in hands.nodes:
        assert hands.nicknames(node, NODE_DB) == NODE_NICKNAMES, "a node's database"
    hands.start()
    assert "client certificate verified" in hands.arbiter.tool("-l", "-v").out, "certificates of clients are verified"


def test_certs_upstream_tools_on_nodes__work_with_our_tool_on_the_arbiter(lab):
    """Our tool on the arbiter, upstream's on the nodes; our daemons."""
    hands = Hands(lab)
    hands.upstream_flow("ours", "upstream")
    hands.start()


def test_certs_upstream_tool_on_arbiter__works_with_our_tools_on_the_nodes(lab):
    """The upstream tool on the arbiter, ours on the nodes; the upstream device. Then ours signs in the database that
    the upstream one made, and leaves the count of its serial numbers to it."""
    hands = Hands(lab, device="upstream")
    hands.upstream_flow("upstream", "ours")
    serial = seen_from_outside(hands.arbiter.host, f"{ARBITER_DB}/serial.txt")
    before = int(serial.read_text())
    for flavour, number in (("ours", before), ("upstream", before + 1), ("ours", before + 1)):
        hands.qnetd(flavour, "-s", "-c", "/etc/corosync/answer", "-n", hands.name)
        assert int(serial.read_text()) == number, f"the upstream script's last serial number after {flavour}"
    hands.start()


@pytest.mark.ci
def test_certs_bare_ca__works_without_extensions_with_either_arbiter(lab):
    """A CA without any extension gives our devices the vote, first from upstream's arbiter and then from ours. The
    doctor finds nothing wrong with it, and the vote decides a partition."""
    hands = Hands(lab, arbiter="upstream")
    arbiter, cluster = hands.arbiter, hands.cluster
    make_bare_ca(lambda *argv: run(arbiter.host, *argv))
    hands.certify_nodes(f"{ARBITER_DB}/qnetd-cacert.crt", "upstream", "upstream")
    hands.start()

    arbiter.stop()
    arbiter.start(flavour="ours")
    arbiter.wait_all_known()
    wait_for("our arbiter's votes", lambda: arbiter.votes(hands.name) == {1: "ACK", 2: "ACK"}, 60)
    cluster.wait_all()
    for machine in (arbiter, *cluster.nodes.values()):
        doctor.wait_certificates_fine(machine)
    cluster.partition([1], [2])
    cluster.wait_quorate([1], not_quorate=[2])


def test_certs_renewal_replaces_rsa(lab):
    """--renew -k ec replaces the upstream tool's RSA key with one on P-256, which the upstream device accepts."""
    hands = Hands(lab, device="upstream")
    hands.upstream_flow("upstream", "ours")

    def certificate():
        return run(hands.arbiter.host, "/usr/bin/certutil", "-L", "-d", ARBITER_DB, "-n", "QNetd Cert").out

    assert "RSA Public Key" in certificate(), "the upstream tool should make an RSA key"
    hands.qnetd("ours", "--renew", "-k", "ec")
    renewed = certificate()
    assert "prime256v1" in renewed and "RSA Public Key" not in renewed, f"the renewed certificate: {renewed}"
    hands.start()


@pytest.mark.ci
@pytest.mark.parametrize("options", ["-g 3072", "-k ec -q nistp384"], ids=["rsa3072", "p384"])
def test_certs_chosen_kind_of_key__gets_the_upstream_device_its_vote(lab, options):
    """The CA, the arbiter and the cluster all have that kind of key."""
    hands = Hands(lab, device="upstream")
    hands.upstream_flow("ours", "ours", *options.split())
    hands.qnetd("ours", "--renew")
    hands.start()


@pytest.mark.ci
def test_certs_pcs_calls__succeed_with_our_tools(lab):
    """The calls that pcs makes, in its environment (certificates.md 6): setup, client set-up over the files of a former
    cluster, request, signing, import on all nodes, a node that is added later, and the check of deployment tools."""
    hands = Hands(lab, nodes=3, device="upstream")
    arbiter, first = hands.arbiter.host, hands.nodes[0]
    hands.qnetd("ours", "-i")
    assert _mode(arbiter, f"{ARBITER_DB}/key4.db") == 0o640, "mode of the arbiter's keys"
    ca = seen_from_outside(arbiter, f"{ARBITER_DB}/qnetd-cacert.crt").read_bytes()

    def client_setup(node):
        run(node, "/bin/rm", "-rf", NODE_DB)
        run(node, "/bin/mkdir", "-m", "700", NODE_DB)
        seen_from_outside(node, f"{NODE_DB}/qnetd-cacert.crt").write_bytes(ca)
        hands.device(node, "ours", "-i", "-c", f"{NODE_DB}/qnetd-cacert.crt")
        assert _mode(node, NODE_DB) == 0o700, "mode of the directory, as pcs made it"

    def certificate_for(nodes):
        request = stored(hands.device(first, "ours", "-r", "-n", hands.name))
        hands.carry(first, request, arbiter, "/etc/corosync/request.pcs")
        signed = stored(hands.qnetd("ours", "-s", "-c", "/etc/corosync/request.pcs", "-n", hands.name))
        hands.carry(arbiter, signed, first, "/etc/corosync/signed.pcs")
        packed = stored(hands.device(first, "ours", "-M", "-c", "/etc/corosync/signed.pcs"))
        for node in nodes:
            hands.carry(first, packed, node, "/etc/corosync/packed.pcs")
            hands.device(node, "ours", "-m", "-c", "/etc/corosync/packed.pcs")

    for node in hands.nodes[:2]:
        client_setup(node)
        client_setup(node)
    certificate_for(hands.nodes[:2])
    # pcs makes a new request on an old node whenever it adds one: nothing piles up, and the other nodes keep their
    # certificates.
    client_setup(hands.nodes[2])
    certificate_for([first, hands.nodes[2]])
    for node in hands.nodes:
        assert hands.nicknames(node, NODE_DB) == NODE_NICKNAMES, "nicknames"
        assert hands.keys(node, NODE_DB) == 1, "number of keys"
        shown = run(node, "/usr/bin/certutil", "-d", NODE_DB, "-L", "-n", "Cluster Cert").out
        assert f'Subject: "CN={hands.name}"' in shown
        exported = run(node, "/usr/bin/certutil", "-d", NODE_DB, "-L", "-n", "QNet CA", "-a").out
        pem = re.compile(r"-----BEGIN CERTIFICATE-----\s+(.*?)\s+-----END CERTIFICATE-----", re.S)
        assert (
            pem.search(exported)[1] == pem.search(ca.decode().replace("\r", ""))[1]
        ), "CA as certutil exports it, and in the file"
    hands.start()


_FAKE = """#!/bin/sh
# ssh HOST LINE or scp FROM TO between namespaces: a host is the process that holds it.
pid_of() {{ case ${{1#root@}} in {cases} *) exit 1;; esac; }}
case "$*" in *"{broken}"*) echo "no such luck" >&2; exit 1;; esac
if [ "$1" = ssh ]; then
    pid_of "$2"; shift 2
    exec nsenter --net=/proc/$pid/ns/net --mount=/proc/$pid/ns/mnt --uts=/proc/$pid/ns/uts -- sh -c "$*"
fi
case $2 in root@*) pid_of "${{2%%:*}}"; from=/proc/$pid/root${{2#*:}};; *) from=$2;; esac
case $3 in root@*) pid_of "${{3%%:*}}"; to=/proc/$pid/root${{3#*:}};; *) to=$3;; esac
exec cp "$from" "$to"
"""


def test_certs_quick_start__finishes_when_repeated_after_a_failure(lab):
    """-Q sets up all hosts over ssh and scp. Interrupted half way, because the arbiter cannot sign, it says which step
    failed, and the same command, repeated, finishes. Nodes that are already set up are then refused."""
    hands = Hands(lab)
    hosts = {host.name: host.pid for host in [hands.arbiter.host, *hands.nodes]}
    script = lab.scratch / "fake"
    cases = " ".join(f"{name}) pid={pid};;" for name, pid in hosts.items())
    first = hands.nodes[0]

    def quick(broken="nothing", status=0):
        script.write_text(_FAKE.format(cases=cases, broken=broken), encoding="ascii")
        script.chmod(0o755)
        return hands.device(
            first,
            "ours",
            "-Q",
            "-n",
            hands.name,
            "-S",
            f"{script} ssh",
            "-C",
            f"{script} scp",
            "arbiter",
            *[node.name for node in hands.nodes],
            status=status,
        )

    # The arbiter's tool is found by its name: ours is installed in place of upstream's.
    run(
        hands.arbiter.host,
        "/usr/bin/mount",
        "--bind",
        program("corosync-qnetd-certutil", "ours"),
        "/usr/bin/corosync-qnetd-certutil",
    )
    failed = quick(broken="corosync-qnetd-certutil' '-s'", status=1)
    assert "Signing the request on arbiter failed" in failed.err, f"which step failed: {failed}"
    quick()
    again = quick(status=1)
    assert "already" in again.err, f"a second quick start: {again}"
    hands.start()


def test_certs_pem_flow__daemons_find_the_files_without_a_setting(lab):
    """The same flow with PEM files: our daemons find them without a setting; each node can have its own key."""
    hands = Hands(lab)
    hands.upstream_flow("ours", "ours", "--pem")
    second, arbiter = hands.nodes[1], hands.arbiter.host
    # A separate certificate for the second node, instead of the first one's key.
    request = stored(hands.device(second, "ours", "-r", "-n", hands.name))
    hands.carry(second, request, arbiter, "/etc/corosync/request")
    signed = stored(hands.qnetd("ours", "-s", "-c", "/etc/corosync/request", "-n", hands.name))
    hands.carry(arbiter, signed, second, "/etc/corosync/signed")
    hands.device(second, "ours", "-M", "-c", "/etc/corosync/signed")
    keys = {
        run(node, "/usr/bin/openssl", "pkey", "-in", "/etc/corosync/qdevice/net/pem/node.pem", "-pubout").out
        for node in hands.nodes
    }
    assert len(keys) == 2, "number of different keys"
    for host, path in (
        (arbiter, "/etc/corosync/qnetd/pem/server.pem"),
        (arbiter, "/etc/corosync/qnetd/pem/ca.key"),
        (second, "/etc/corosync/qdevice/net/pem/node.pem"),
    ):
        assert _mode(host, path) == 0o640, f"mode of {path}"
    hands.start()


def test_certs_converted__work_as_pem_files_and_as_databases_again(lab):
    """Databases made by the upstream tools are converted to PEM files and serve our daemons; converted back, they serve
    the upstream device again. Serial numbers continue, and a node that depends on the vote keeps it during a
    conversion."""
    hands = Hands(lab)
    hands.upstream_flow("upstream", "upstream")
    for to_form, gone in (("pem", "nssdb"), ("nss", "pem")):
        hands.qnetd("ours", "--convert", to_form)
        run(hands.arbiter.host, "/bin/mv", f"/etc/corosync/qnetd/{gone}", f"/etc/corosync/{gone}.old")
        for node in hands.nodes:
            hands.device(node, "ours", "--convert", to_form)
            hands.device(node, "ours", "--convert", to_form, status=1)
            run(node, "/bin/mv", f"/etc/corosync/qdevice/net/{gone}", f"/etc/corosync/{gone}.old")
        if to_form == "pem":
            hands.start()
            hands.cluster.partition([1], [2])
            hands.cluster.wait_quorate([1], not_quorate=[2])
            start = now_ns()
    for log in (lambda: hands.arbiter.log, hands.cluster.nodes[1].device.text):
        wait_for("the converted certificates to be loaded", lambda log=log: "Reload: new connections" in log(), 30)
    hands.cluster.check_quorate_since([1], start)
    hands.cluster.heal()
    hands.cluster.wait_all()
    serial = seen_from_outside(hands.arbiter.host, f"{ARBITER_DB}/serial.txt").read_text()
    assert serial == "103\n", "last serial number"
    lab.device_flavour = "upstream"
    for node in hands.cluster.nodes.values():
        assert node.device.stop() == 0, "exit status of our device"
        node.start_device_alone()
    hands.arbiter.stop()
    hands.arbiter.start()
    hands.cluster.wait_all()


def _foreign_certificates(directory, cluster):
    """Root, issuing CA, and certificates of arbiter and cluster, as from a company's CA; also faulty ones that
    must be refused: no name, another purpose, without the issuing CA."""

    def openssl(*argv):
        subprocess.run(
            ["/usr/bin/openssl", *argv], cwd=directory, check=True, stdin=subprocess.DEVNULL, capture_output=True
        )

    def sign(name, subject, extensions, issuer):
        openssl(
            "req",
            "-new",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:P-256",
            "-nodes",
            "-keyout",
            f"{name}.key",
            "-out",
            f"{name}.csr",
            "-subj",
            subject,
        )
        (directory / "extensions").write_text(extensions, encoding="ascii")
        openssl(
            "x509",
            "-req",
            "-in",
            f"{name}.csr",
            "-CA",
            f"{issuer}.crt",
            "-CAkey",
            f"{issuer}.key",
            "-CAcreateserial",
            "-days",
            "90",
            "-extfile",
            "extensions",
            "-out",
            f"{name}.crt",
        )

    directory.mkdir()
    openssl(
        "req",
        "-x509",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-keyout",
        "root.key",
        "-out",
        "root.crt",
        "-days",
        "90",
        "-subj",
        "/O=Company/CN=Company Root",
    )
    sign("issuing", "/O=Company/CN=Issuing", "basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign\n", "root")
    issuing = (directory / "issuing.crt").read_text()
    for name, subject, purpose in (
        ("arbiter", "/CN=Qnetd Server", "serverAuth"),
        ("node", f"/O=Company/CN={cluster}", "clientAuth"),
        ("no-name", "/CN=arbiter.example.org", "serverAuth"),
        ("purpose", "/CN=Qnetd Server", "clientAuth"),
    ):
        sign(name, subject, f"extendedKeyUsage={purpose}\n", "issuing")
        (directory / f"{name}-alone.crt").write_text((directory / f"{name}.crt").read_text(), encoding="ascii")
        (directory / f"{name}.crt").write_text((directory / f"{name}.crt").read_text() + issuing, encoding="ascii")


def test_certs_issuing_ca_stays_trusted(lab):
    """A node trusts only an issuing CA, and an archive repeats that and the node's own certificate: both keep their
    roles."""
    hands = Hands(lab)
    node, directory = hands.nodes[0], "/etc/corosync/company"
    _foreign_certificates(node.path("etc", "company"), hands.name)
    run(
        node,
        "/usr/bin/openssl",
        "pkcs12",
        "-export",
        "-passout",
        "pass:",
        "-inkey",
        f"{directory}/node.key",
        "-in",
        f"{directory}/node.crt",
        "-certfile",
        f"{directory}/node.crt",
        "-out",
        f"{directory}/node.p12",
    )
    hands.device(node, "ours", "-i", "-c", f"{directory}/issuing.crt")
    hands.device(node, "ours", "-m", "-c", f"{directory}/node.p12")
    listed = run(node, "/usr/bin/certutil", "-L", "-d", NODE_DB).out
    assert "CT," in listed, f"no CA is trusted: {listed}"
    assert "Cluster Cert" in listed, f"the node has no certificate: {listed}"


def test_certs_of_a_company__are_installed_only_if_devices_would_accept_them(lab):
    """Certificates from another CA, with an issuing one between: those that devices would not accept are refused with
    the name of the faulty field; the others serve our arbiter and the upstream device."""
    hands = Hands(lab, device="upstream")
    arbiter, directory = hands.arbiter.host, lab.scratch / "company"
    _foreign_certificates(directory, hands.name)
    for host in (arbiter, *hands.nodes):
        shutil.copytree(directory, host.path("etc", "company"))

    def files(name, key=None, ca="root.crt"):
        return [
            "--import",
            "--cert",
            f"/etc/corosync/company/{name}.crt",
            "--key",
            f"/etc/corosync/company/{key or name}.key",
            "--ca",
            f"/etc/corosync/company/{ca}",
        ]

    for arguments, field in (
        (files("no-name"), "field subject"),
        (files("purpose"), "extendedKeyUsage"),
        (files("arbiter", key="node"), "subjectPublicKey"),
        (files("arbiter-alone", key="arbiter"), "field issuer"),
        (files("arbiter", ca="node-alone.crt"), "basicConstraints"),
    ):
        refused = hands.qnetd("ours", *arguments, status=None)
        assert refused.status != 0 and field in refused.err, f"{field} in {refused}"
        assert not seen_from_outside(arbiter, f"{ARBITER_DB}/cert9.db").exists(), "no database of what was refused"
    hands.qnetd("ours", *files("arbiter"))
    wrong = hands.device(hands.nodes[0], "ours", *files("node"), "-n", "another", status=3)
    assert "field subject" in wrong.err, f"a cluster of another name: {wrong}"
    for node in hands.nodes:
        hands.device(node, "ours", *files("node"), "-n", hands.name)
    hands.start()


_FIPS_CONFIG = """openssl_conf = init
.include {installed}
[init]
providers = providers
alg_section = algorithms
[providers]
fips = fips_sect
base = base
[base]
activate = 1
[algorithms]
default_properties = fips=yes
"""


def _switch_fips_on(lab):
    """For `make soak NAME=unstable`: Debian 12 has no FIPS provider for OpenSSL, and its NSS accepts plain keys
    regardless."""
    usual = subprocess.check_output(["openssl", "info", "-modulesdir"], text=True).strip()
    modules = os.environ.get("OPENSSL_MODULES", usual)
    installed, config = lab.scratch / "fips.cnf", lab.scratch / "openssl.cnf"
    subprocess.run(["openssl", "fipsinstall", "-quiet", "-module", f"{modules}/fips.so", "-out", installed], check=True)
    config.write_text(_FIPS_CONFIG.format(installed=installed))
    for environment in (os.environ, AS_PCS):
        environment.update(NSS_FIPS="1", OPENSSL_CONF=str(config), OPENSSL_MODULES=modules)
    assert subprocess.run(["openssl", "md5", config], capture_output=True, check=False).returncode, "MD5 still works"


@pytest.mark.soak
def test_certs_fips_join__succeeds_in_fips_mode(lab):
    """The quick start in FIPS mode."""
    _switch_fips_on(lab)
    Site(lab).join()


@pytest.mark.soak
def test_certs_fips_by_hand__upstreams_procedure_works_in_fips_mode(lab):
    """Upstream's procedure with our tools and daemons, in FIPS mode."""
    _switch_fips_on(lab)
    hands = Hands(lab)
    hands.upstream_flow("ours", "ours")
    hands.start()
