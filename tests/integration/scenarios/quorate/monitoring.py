# SPDX-License-Identifier: BSD-3-Clause
"""quorate metrics, checked by Debian's promtool; hooks; the archive of quorate report."""

import json
import os
import pathlib
import re
import tarfile
import time

import pytest

from lab.admin import root
from lab.arbiter import ARBITER_NUMBER
from lab.programs import program
from lab.doctor import OF_THE_MACHINE, add_hook, healthy_cluster, own_etc, quorate, wait_finding, wait_names
from lab.serve import Serve, start
from lab.wait import wait_for

from .. import ANY_MIX, OUR_CORE

_MONITORING = pathlib.Path(__file__).resolve().parents[4] / "docs/monitoring"
_PROMTOOL = "/usr/bin/promtool"
_NOTICED_S = 20
_SCRAPED_S = 30

_DB = 'probe "manager": "Pacemaker", "nodes": [{"name": "n1"}, {"name": "n2"}],\n'
_SHUT_DOWN = "missing n2\nn2.left_without_device = yes\n"
_CASES = [
    (_DB + 'probe "issues": [{"name": "db", "cause": "failed"}]\n', ["QuorateProblem"], ["QuorateProblem"]),
    ("missing n2\n", ["QuorateProblem"], ["QuorateProblem"]),
    (_SHUT_DOWN, [], ["QuorateWarning"]),
    (_SHUT_DOWN + "silence node_missing n2\n", [], []),
    ("arbiter\ncluster alpha n1 off n2 off\n", ["QuorateProblem"], ["QuorateProblem"]),
    ("n2.links[1].up = no\n", [], ["QuorateWarning"]),
    ("nodes 3 ffsplit\n", [], []),
]
"""Facts as in tests/cases, and the alerts after one minute and after eleven."""

_DASHBOARDS = (
    "ha_cluster_corosync_quorate{instance='n1'}",
    "ha_cluster_corosync_ring_errors{instance='n1'}",
    *(
        f"ha_cluster_corosync_quorum_votes{{instance='n1',type='{kind}'}}"
        for kind in ("expected_votes", "highest_expected", "total_votes", "quorum")
    ),
    "count(ha_cluster_corosync_quorate == 1) by (job) / count(ha_cluster_corosync_quorate) by (job)",
    "sum(ha_cluster_corosync_quorate) by (job) / count(ha_cluster_corosync_quorate) by (job)",
)
"""What the Grafana dashboards of ClusterLabs' ha_cluster_exporter ask about corosync."""


def _metrics(node):
    """{series: value}, after promtool has had no complaint."""
    text = quorate(node, "metrics").out
    checked = node.host.run([_PROMTOOL, "check", "metrics"], stdin=text)
    assert checked.status == 0 and not checked.out + checked.err, f"promtool check metrics: {checked} about {text}"
    return dict(line.rsplit(" ", 1) for line in text.splitlines() if not line.startswith("#"))


def _with_labels(series, node):
    """As Prometheus stores what it has scraped from this node."""
    name, _, labels = series.partition("{")
    return f"{name}{{job='alpha',instance='{node.host.name}'" + (f",{labels}" if labels else "}")


class _Prometheus:
    """Stages of a scenario, each 15 minutes long, as a test of promtool."""

    def __init__(self, *hosts):
        self.hosts = hosts
        self.stages = []

    def scrape(self):
        """Adds a stage with the present metrics."""
        self.stages.append(
            {
                _with_labels(series, host): float(value)
                for host in self.hosts
                for series, value in _metrics(host).items()
            }
        )

    def scrape_case(self, facts):
        """Adds a stage with the metrics that these facts give."""
        host = self.hosts[0]
        text = host.host.run([program("tests/cases/run_case", "ours"), "metrics"], stdin=facts, ok=True).out
        lines = [line.rsplit(" ", 1) for line in text.splitlines() if not line.startswith("#")]
        self.stages.append({_with_labels(series, host): float(value) for series, value in lines})

    def scrape_dead(self, dead):
        """Adds a stage in which these hosts do not answer. Neither does a target that is none of ours."""
        stage = {_with_labels("up", host): float(host not in dead) for host in self.hosts}
        self.stages.append({**stage, "up{job='printer',instance='p'}": 0.0})

    def check(self, expressions, alerts):
        """Each expression has a value in the second stage. `alerts` lists who fires in each, early and late."""
        rules = _MONITORING / "alerts.yml"
        questions = [(f"count({expression}) > bool 0", "19m", 1) for expression in expressions]
        for number, both in enumerate(alerts):
            questions += [
                (
                    f"count(ALERTS{{alertname='{name}',alertstate='firing'}}) > bool 0 or vector(0)",
                    f"{15 * number + minute}m",
                    int(name in wanted),
                )
                for minute, wanted in zip((1, 11), both)
                for name in re.findall(r"alert: (\w+)", rules.read_text(encoding="utf-8"))
            ]
        series = sorted({name for stage in self.stages for name in stage})
        test = {
            "interval": "15s",
            "input_series": [
                {
                    "series": name,
                    "values": " ".join(
                        f"{stage[name]:.10g}x59" if name in stage else "stale _x59" for stage in self.stages
                    ),
                }
                for name in series
            ],
            "promql_expr_test": [
                {"expr": question, "eval_time": at, "exp_samples": [{"labels": "{}", "value": value}]}
                for question, at, value in questions
            ],
        }
        path = self.hosts[0].host.path("output", "promtool.yml")
        path.write_text(
            json.dumps({"rule_files": [str(rules)], "evaluation_interval": "15s", "tests": [test]}, indent=1),
            encoding="utf-8",
        )
        self.hosts[0].host.run([_PROMTOOL, "test", "rules", path], ok=True)


def _our_dashboard():
    """What our dashboard for arbiters asks."""
    panels = json.loads((_MONITORING / "grafana-arbiter.json").read_text(encoding="utf-8"))["panels"]
    tiles = [target for panel in panels if panel["type"] == "stat" for target in panel["targets"]]
    assert all(tile["instant"] for tile in tiles), "a range query would show the last value of a dead arbiter"
    return [target["expr"].replace("$instance", ".*") for panel in panels for target in panel["targets"]]


@pytest.mark.ci
@pytest.mark.mixes(*ANY_MIX)
def test_metrics_and_alerts__promtool_accepts_the_metrics_and_the_rules_fire(lab):
    """promtool accepts the metrics; the dashboards of ha_cluster_exporter find theirs; our alert rules fire for a dead
    link, a lost quorum, a dead service and dead hosts, late for a clean shutdown, and not for what is silenced."""
    lab.arbiter()
    cluster = healthy_cluster(lab)
    one = cluster.nodes[1]
    for machine in (one, lab.the_arbiter):
        own_etc(machine)
        for name in OF_THE_MACHINE:
            quorate(machine, "silence", name)
    wait_names(one, [])
    prometheus = _Prometheus(one, lab.the_arbiter)
    prometheus.scrape()
    metrics = _metrics(one)
    answered = {
        name: float(value) for name, value in metrics.items() if name.startswith("quorate_link_pings_answered_total")
    }
    assert len(answered) == 2 and all(answered.values()), f"answered pings on both links in {metrics}"
    if lab.device_flavour == "ours":
        assert float(metrics["quorate_device_lease_left_seconds"]) > 0, f"a lease in {metrics}"

    lab.wires.unplug("lan", "n2")
    wait_names(one, ["link_down"])
    prometheus.scrape()
    quorate(one, "silence", "link_down", "n2")
    prometheus.scrape()
    lab.wires.heal("lan", "n2")
    wait_names(one, [])

    cluster.block_arbiter(1)
    lab.wires.unplug("lan", "n2")
    cluster.wait_quorate([], not_quorate=[1])
    wait_for("the device to notice", lambda: _metrics(one)["quorate_device_connected"] == "0", _NOTICED_S)
    wait_finding(lab.the_arbiter, "clusters_degraded")
    prometheus.scrape()
    for facts, *_ in _CASES:
        prometheus.scrape_case(facts)
    for dead in ([], [one], [], prometheus.hosts):
        prometheus.scrape_dead(dead)
    host_down, all_down = ["QuorateHostDown"], ["QuorateAllHostsDown"]
    deaths = [([], []), ([], host_down), ([], []), (all_down, all_down + host_down)]
    problem, warning = ["QuorateProblem"], ["QuorateWarning"]
    prometheus.check(
        [
            *_DASHBOARDS,
            *(asked for asked in _our_dashboard() if lab.arbiter_flavour == "ours" or "decisions" not in asked),
        ],
        [([], []), ([], warning), ([], []), (problem, problem + warning), *(case[1:] for case in _CASES), *deaths],
    )

    served = _metrics(lab.the_arbiter)
    assert served["quorate_arbiter_up"] == "1", "quorate_arbiter_up"
    assert (
        'quorate_certificate_expiry_timestamp_seconds{of="arbiter"}' in served
    ), f"the arbiter's certificate in {served}"
    one.hang_corosync()
    metrics = _metrics(one)
    assert metrics["quorate_corosync_up"] == "0", "quorate_corosync_up of a core that hangs"
    assert not [name for name in metrics if name.startswith("ha_cluster")], f"nothing stale in {metrics}"
    one.wake_corosync()


_SCRAPING = """
global: {{scrape_interval: 1s, evaluation_interval: 1s}}
rule_files: [{rules}]
scrape_configs: [{{job_name: alpha, static_configs: [{{targets: {targets}}}]}}]
"""


@pytest.mark.mixes(*ANY_MIX)
def test_prometheus_scrapes__node_and_arbiter_deliver_their_metrics(lab):
    """Debian's Prometheus, with our alert rules, scrapes a node and an arbiter."""
    lab.arbiter()
    one = lab.cluster().nodes[1]
    targets = []
    for host, number in (one.host, 1), (lab.the_arbiter.host, ARBITER_NUMBER):
        targets.append(f"{lab.wires.address('arb', number)}:5480")
        start(host, f"--listen={targets[-1]}", "--public")
    config = one.host.path("output", "prometheus.yml")
    config.write_text(_SCRAPING.format(rules=_MONITORING / "alerts.yml", targets=targets), encoding="utf-8")
    one.host.start(
        [
            "/usr/bin/prometheus",
            f"--config.file={config}",
            "--storage.tsdb.path=/run/prometheus",
            "--web.listen-address=127.0.0.1:9090",
        ]
    )

    def answer(query):
        return one.host.run([_PROMTOOL, "query", "instant", "http://127.0.0.1:9090", query]).out.strip()

    for target, query in zip(
        targets, ("ha_cluster_corosync_quorate == 1", "quorate_arbiter_clusters{state='healthy'} == 1")
    ):
        wait_for(f"{query} from {target}", lambda target=target, query=query: target in answer(query), _SCRAPED_S)
    assert answer("up == 0") == "", "hosts that Prometheus does not reach"


@pytest.mark.mixes(*ANY_MIX)
def test_hooks_in_order__each_runs_once_per_event_even_if_another_hangs(lab):
    """Each hook is run once for each event, in order, whatever another one does that never ends."""
    lab.arbiter()
    cluster = healthy_cluster(lab)
    one = cluster.nodes[1]
    own_etc(one)
    for name, script in {
        "note": 'echo "$1 $2 $3" >>/var/log/events',
        "hang": "echo $1 >>/var/log/hung; exec sleep 1000",
        "not.a.hook": "touch /var/log/wrong",
    }.items():
        add_hook(one, name, script)
    events = one.host.path("log", "events")
    events.touch()

    def told(about):
        return [
            name
            for name, node, *_ in map(str.split, events.read_text(encoding="utf-8").splitlines())
            if node == "n2" and name.startswith(about)
        ]

    Serve(lab, one.host, "lan", 1).status()
    for _ in range(2):
        lab.wires.unplug("lan", "n2")
        wait_for("link_down", lambda: told("link")[-1:] == ["link_down"], _NOTICED_S)
        lab.wires.heal("lan", "n2")
        wait_for("link_up", lambda: told("link")[-1:] == ["link_up"], _NOTICED_S)
    cluster.nodes[2].kill()
    wait_for("node_left", lambda: told("node")[-1:] == ["node_left"], _NOTICED_S)
    assert told("link")[:4] == ["link_down", "link_up"] * 2, "what happened to the link"
    assert (
        one.host.path("log", "hung").read_text(encoding="ascii").split()[0]
        == events.read_text(encoding="utf-8").split()[0]
    ), "what the hook that hangs was told"
    assert not one.host.path("log", "wrong").exists(), "a file that is not a hook was run"


def _secrets(host):
    """Every piece of every file of this host that is a secret, or has one."""
    for path in host.path("etc").rglob("*"):
        if not path.is_file() or path.name in ("corosync.conf", "cert9.db", "pkcs11.txt") or path.suffix == ".crt":
            continue
        content = path.read_bytes()
        for offset in range(0, len(content) - 31, max(32, len(content) // 64)):
            piece = content[offset : offset + 32]
            if len(set(piece)) > 8:
                yield path.name, piece


def _lay_links(host, target):
    """As a user who may write into the directory and knows when root will make an archive there."""
    name = host.run(["/usr/bin/uname", "-n"]).out.strip()
    for second in range(120):
        when = time.strftime("%Y%m%d-%H%M%S", time.localtime(time.time() + second))
        host.path("log", f"quorate-report-{name}-{when}.tar.gz").symlink_to(target)


@pytest.mark.ci
@pytest.mark.mixes(*ANY_MIX)
def test_report_without_secrets__archive_has_the_state_but_no_keys(lab):
    """The archive of quorate report has the state of node and arbiter, and no key, password or code; links in its place
    lead it nowhere. What the arbiter saw can be played against the logic that votes, and the same is decided."""
    lab.arbiter()
    heuristics = {"mode": "on", "interval": 5000, "exec_ask": "/usr/bin/true --password Open-Sesame-9"}
    cluster = healthy_cluster(lab, links=1, heuristics=heuristics)
    with open(cluster.nodes[1].host.path("etc", "corosync.conf"), "a", encoding="ascii") as file:
        file.write("# key: Open-Sesame-7\n  #exec_former: /usr/bin/true --password Open-Sesame-8\n")
    invited = quorate(lab.the_arbiter, "invite", "--force", "beta", "x")
    codes = re.findall(r"\b[A-Za-z0-9]{4,}(?:-[A-Za-z0-9]{4,})+\b", invited.out)
    assert codes, f"a code in {invited}"
    cluster.partition([1], [2])
    cluster.wait_one_quorate()
    cluster.heal()
    cluster.wait_all()

    env = {"PATH": f"{os.environ['Q_BUILD']}:{os.environ['Q_BUILD']}/quorate:/usr/sbin:/usr/bin:/sbin:/bin"}
    for node in (cluster.nodes[1], lab.the_arbiter):
        _lay_links(node.host, "/var/log/elsewhere")
        done = node.host.run(
            ["/usr/bin/sh", "-c", f"cd /var/log && exec '{program('quorate/quorate', 'ours')}' report"],
            env=env,
            ok=True,
        )
        assert not node.host.path("log", "elsewhere").exists(), "the archive was written through a link"
        archives = [path for path in node.host.path("log").glob("quorate-report-*.tar.gz") if not path.is_symlink()]
        assert len(archives) == 1, f"archives after {done}"
        assert archives[0].stat().st_mode & 0o77 == 0, "rights of others"
        with tarfile.open(archives[0]) as archive:
            files = {
                pathlib.Path(member.name).name: archive.extractfile(member).read()
                for member in archive
                if member.isfile()
            }
        for secret, piece in (
            [("code", code.encode()) for code in codes] + [("password", b"Open-Sesame")] + list(_secrets(node.host))
        ):
            for name, content in files.items():
                assert piece not in content, f"{name} has a piece of {secret}: {piece}"
        assert {"quorate.txt", "doctor.txt", "metrics.txt", "network.txt"} <= set(files), f"files {sorted(files)}"
    if lab.arbiter_flavour == "ours":
        trace = lab.scratch / "arbiter.trace"
        trace.write_bytes(files["arbiter.trace"])
        replayed = lab.the_arbiter.host.run([program("tests/trace/run_trace", "ours"), trace])
        assert replayed.status == 0 and "decided ffsplit: 1 against 1" in trace.read_text(
            encoding="utf-8"
        ), f"{replayed} of {trace.read_text(encoding='utf-8')}"


def _report_of(node):
    """{name: text} of the files in a new archive, none of which may have the password."""
    env = {"PATH": f"/run/bin:{os.environ['Q_BUILD']}/quorate:/usr/sbin:/usr/bin"}
    done = node.host.run(["/usr/bin/sh", "-c", "cd /var/log && quorate report"], env=env, ok=True)
    with tarfile.open(node.host.path("log", done.out.split(":")[0])) as archive:
        files = {
            pathlib.Path(member.name).name: archive.extractfile(member).read().decode(errors="replace")
            for member in archive
            if member.isfile()
        }
    assert [name for name, text in files.items() if "Sesame" in text] == [], "files that have the password"
    return files


def test_report_of_slow_sources__waits_for_quorate_and_names_what_hangs(lab):
    """On a busy node, or while it simulates a failover, quorate takes longer than the other sources may."""
    arbiter = lab.arbiter()
    scripts = {
        "quorate": f"""[ "$1" = report ] || sleep 12; exec '{program("quorate/quorate", "ours")}' "$@" """,
        "crm_mon": "exec sleep 1000",
    }
    directory = root(arbiter, "/run/bin")
    directory.mkdir()
    for name, script in scripts.items():
        (directory / name).write_text(f"#!/bin/sh\n{script}\n", encoding="utf-8")
        (directory / name).chmod(0o755)
    files = _report_of(arbiter)
    assert "quorate_arbiter_up 1" in files["metrics.txt"]
    assert "crm_mon did not finish within 10 s" in files["crm_mon.txt"]


@pytest.mark.mixes(*OUR_CORE)
def test_report_of_untidy_files__still_leaves_out_the_secrets(lab):
    """Secrets stay out of the archive if they are dotted keys, if either device has logged them, and if the file is
    broken and upstream's core quotes it."""
    lab.arbiter()
    cluster = lab.cluster(
        start=False, cores={1: "upstream"}, heuristics={"mode": "on", "exec_a": "/usr/bin/ls /Sesame"}
    )
    for node, flavour in zip(cluster.nodes.values(), ("ours", "upstream")):
        lab.device_flavour = flavour
        node.start()
    nodes = list(cluster.nodes.values())
    wait_for("the password in both logs", lambda: all("Sesame" in node.device.text() for node in nodes), 30)
    log, conf = nodes[0].host.path("log", "all"), nodes[0].host.path("etc", "corosync.conf")
    agents = b"fence_a: passwd=\xff Sesame\nfence_b: https://me:Sesame@host/\n"
    log.write_bytes("".join(node.device.text() for node in nodes).encode() + agents)
    text = conf.read_text(encoding="ascii") + "logging.logfile: /var/log/all\n"

    conf.write_text(text + "totem.key: Sesame\nquorum.device.heuristics.exec_b: /bin/b Sesame\n", encoding="ascii")
    files = _report_of(nodes[0])
    assert "cluster_name: alpha" in files["corosync.conf"]
    assert "exec_a exited with status 2" in files["corosync.log"]
    assert "quorate" in files["packages.txt"]

    conf.write_text(text + "exec_b /bin/b Sesame:1\n", encoding="ascii")
    nodes[0].reload(ok=False)
    wait_for("the password in the core's log", lambda: "Sesame" in nodes[0].corosync.text(), 10)
    log.write_text(nodes[0].corosync.text(), encoding="utf-8")
    assert "Left out, because of an error" in _report_of(nodes[0])["corosync.conf"], "the broken file is left out"
