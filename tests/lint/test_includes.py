# SPDX-License-Identifier: BSD-3-Clause
"""Checks the direction of includes: main -> shell -> logic -> common/wire.

Components do not include each other, except for those in BORROWED and for certs/, which is a library for all and uses
none of them.

Pure files (common/wire, common/base and every logic directory) include only each other and a short list of C headers,
so they have no access to clocks, descriptors or I/O libraries.

The subdirectories and modules (X.c with X.h) of a directory do not include each other in a cycle.

The headers of the arbiter's and the device's logic are private to it, unless PUBLIC lists them.

The files of other state machines share a header called X_internal.h or machine.h. Only files in or below its directory
may include it, and it may include their headers.
"""
import os
import re

import pytest

from lint import tree

pytestmark = pytest.mark.quick

COMPONENTS = ("qnetd", "qdevice", "core", "certs", "quorate", "probe")
LOGIC = (
    "qnetd/logic",
    "qdevice/logic",
    "core/totem",
    "core/cmap",
    "core/config",
    "core/services",
    "core/stack",
    "certs/logic",
    "quorate/logic",
)
C_HEADERS = {
    "assert.h",
    "ctype.h",
    "errno.h",
    "fnmatch.h",
    "inttypes.h",
    "limits.h",
    "search.h",
    "stdalign.h",
    "stdarg.h",
    "stdbool.h",
    "stddef.h",
    "stdint.h",
    "stdio.h",
    "stdlib.h",
    "string.h",
    "strings.h",
    "sys/param.h",  # for MIN and MAX
    "sys/queue.h",  # only macros
    "syslog.h",
}  # for its priorities; test_symbols.py finds the calls
# quorate predicts with the code that really votes.
BORROWED = {
    "quorate/logic/setup/plan.c": ("core/services/votequorum/rules.h",),
    "quorate/logic/outlook/trial.c": (
        "core/services/votequorum/rules.h",
        "core/services/votequorum/wire.h",
        "qnetd/logic/algorithms/reason.h",
        "qnetd/logic/algorithms/verdict.h",
    ),
}
# test_symbols.py checks that this file calls only the part of libcurl that does no I/O.
URL_PARSER = ("quorate/logic/notify/target.c", "curl/curl.h")
# The headers that the rest of the product may include. All others below these directories are private.
PUBLIC = {
    "qnetd/logic/": (
        "algorithms/reason.h",
        "algorithms/verdict.h",
        "arbiter.h",
        "cluster.h",
        "grant_record.h",
        "lease.h",
        "owner.h",
    ),
    "qdevice/logic/": (
        "agent/agent.h",
        "config/command_line.h",
        "config/device_config.h",
        "config/keys.h",
        "timing.h",
        "voter/supervisor.h",
        "voter/voting.h",
    ),
}
INSIDES = re.compile(r"(_internal|machine)\.h$")
INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*([<"])([^">]+)[">]', re.MULTILINE)


def directory(path):
    return path.rsplit("/", 1)[0] if "/" in path else ""


def layer(path):
    """wire, pure (common/base), logic (of one component), or shell."""
    if directory(path) == "common/wire":
        return "wire"
    if directory(path) == "common/base":
        return "pure"
    if path.startswith(LOGIC):
        return "logic"
    return "shell"


def is_hidden_from(path, header):
    for logic, public in PUBLIC.items():
        if header.startswith(logic):
            return not path.startswith(logic) and header.removeprefix(logic) not in public
    return INSIDES.search(header) and not path.startswith(directory(header) + "/")


def check(path, text, known):
    findings = []
    own = path.split("/")[0]
    mine = layer(path)
    for kind, header in INCLUDE.findall(text):
        wrong = None
        if kind == "<":
            if mine != "shell" and header not in C_HEADERS and (path, header) != URL_PARSER:
                wrong = "is not allowed in pure code"
        elif header == "config.h":
            wrong = "comes by itself"
        elif header not in known:
            wrong = "is not a path from the top of the tree"
        else:
            other = header.split("/")[0]
            if (
                own in COMPONENTS
                and other in COMPONENTS
                and other not in (own, "certs")
                and header not in BORROWED.get(path, ())
            ):
                wrong = "belongs to another component"
            elif own == "common" and other != "common":
                wrong = "depends on common, not the other way round"
            elif own != "tests" and other == "tests":
                wrong = "belongs to the tests"
            elif own != "tests" and is_hidden_from(path, header):
                wrong = "is private to its state machine"
            elif mine in ("wire", "pure") and layer(header) not in ("wire", "pure"):
                wrong = "is not pure"
            elif mine == "logic" and layer(header) == "shell":
                wrong = "is shell"
        if wrong:
            findings.append("%s: %s %s" % (path, header, wrong))
    return findings


def find_cycle(graph):
    """One cycle of a graph {node: {other node: the file that includes it}}, as findings."""
    graph = dict(graph)
    while True:
        ends = [node for node in graph if not graph[node].keys() & graph.keys()]
        if not ends:
            break
        for node in ends:
            del graph[node]
    if not graph:
        return []
    path = [min(graph)]
    while path[-1] not in path[:-1]:
        path.append(min(graph[path[-1]].keys() & graph.keys()))
    path = path[path.index(path[-1]) :]
    return ["a cycle: " + ", ".join("%s needs %s" % (graph[node][other], other) for node, other in zip(path, path[1:]))]


def siblings(path, other):
    """The two entries of the closest common directory that contain these files. Directories end with /."""
    ours, theirs = (re.findall(r"[^/]+/?", name.rsplit(".", 1)[0]) for name in (path, other))
    depth = len(os.path.commonprefix([ours, theirs])) + 1
    return "".join(ours[:depth]), "".join(theirs[:depth])


def check_cycles(texts):
    """texts: {path: text} of all files."""
    graph = {}
    for path, text in texts.items():
        for kind, header in INCLUDE.findall(text):
            if (
                kind == "<"
                or path.startswith("tests/")
                or INSIDES.search(path)
                and directory(path) == directory(header)
            ):
                continue
            entry, other = siblings(path, header)
            if entry != other:
                graph.setdefault(entry, {})[other] = path
    return find_cycle(graph)


def test_includes_point_from_main_to_shell_to_logic_to_wire():
    sources = tree.files(".c", ".h")
    tree.assert_clean(sources, check, set(sources))


def test_no_cycle_among_modules_or_directories():
    tree.assert_none(check_cycles({path: tree.read(path) for path in tree.files(".c", ".h")}))


SAMPLE_HEADERS = {
    "core/totem/machine.h",
    "common/base/err.h",
    "common/shell.h",
    "qnetd/shell.h",
    "qnetd/logic/a.h",
    "tests/a.h",
}
WRONG = {
    "the time in logic": ("qnetd/logic/a.c", "#include <time.h>"),
    "libqb in logic": ("qnetd/logic/a.c", "#include <qb/qbloop.h>"),
    "OpenSSL in logic": ("qnetd/logic/a.h", "# include <openssl/ssl.h>"),
    "NSS in logic": ("qnetd/logic/a.c", "#include <nss/nss.h>"),
    "system calls on the wire": ("common/wire/a.c", "#include <unistd.h>"),
    "sockets in pure common code": ("common/base/err.c", "#include <sys/socket.h>"),
    "shell in logic": ("qnetd/logic/a.c", '#include "qnetd/shell.h"'),
    "shell of common in logic": ("qnetd/logic/a.c", '#include "common/shell.h"'),
    "shell of common in pure common code": ("common/base/err.c", '#include "common/shell.h"'),
    "logic on the wire": ("common/wire/a.c", '#include "qnetd/logic/a.h"'),
    "a component in common": ("common/shell.c", '#include "qnetd/shell.h"'),
    "a component in another": ("qdevice/main.c", '#include "qnetd/shell.h"'),
    "a component in certs": ("certs/main.c", '#include "qnetd/shell.h"'),
    "tests in a program": ("qnetd/main.c", '#include "tests/a.h"'),
    "a path from the directory": ("qnetd/main.c", '#include "shell.h"'),
    "the insides of another directory's machine": ("core/main.c", '#include "core/totem/machine.h"'),
    "a header of the logic that is not listed as public": ("qnetd/main.c", '#include "qnetd/logic/a.h"'),
}
CYCLES = {
    "two modules": {"a/b.h": '#include "a/c.h"', "a/c.c": '#include "a/b.h"'},
    "three modules": {"a/b.c": '#include "a/c.h"', "a/c.c": '#include "a/d.h"', "a/d.h": '#include "a/b.h"'},
    "two directories": {"a/b.c": '#include "c/d.h"', "c/e.c": '#include "a/f.h"'},
    "a module and a directory": {"a/b.c": '#include "a/c/d.h"', "a/c/e.c": '#include "a/b.h"'},
}


@pytest.mark.parametrize("sample", WRONG)
def test_wrong_sample_is_reported(sample):
    assert check(*WRONG[sample], SAMPLE_HEADERS)


@pytest.mark.parametrize("sample", CYCLES)
def test_finds_a_cycle_of(sample):
    assert check_cycles(CYCLES[sample])


def test_accepts_logic_that_includes_what_it_may():
    good = '#include <stdint.h>\n#include "common/base/err.h"\n#include "qnetd/logic/a.h"\n'
    tree.assert_none(check("qnetd/logic/a.c", good, SAMPLE_HEADERS))


def test_accepts_a_machine_whose_files_share_its_internal_header():
    texts = {
        "a/b.c": '#include "a/b_machine.h"',
        "a/b_machine.h": '#include "a/b.h"',
        "a/c.c": '#include "a/b_machine.h"',
        "a/d.c": '#include "a/b.h"',
    }
    tree.assert_none(check_cycles(texts))
