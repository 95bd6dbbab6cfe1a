# SPDX-License-Identifier: BSD-3-Clause
"""Checks that each part of the device's struct agent is written by one file only.

A member of the type `struct X_part` belongs to X.c. If there is no such file, it belongs to agent.c, like all other
members. The compiler does the checking: each file is compiled with a copy of state.h in which the members that belong
to other files are const.
"""
import os
import re
import subprocess

import pytest

from lint import tree

pytestmark = pytest.mark.quick

AGENT = "qdevice/logic/agent/"
STATE = AGENT + "state.h"
SCRATCH = "message"
"""This member holds no state, so any file may write it."""
STRUCT = re.compile(r"^struct agent \{$.*?^\};", re.MULTILINE | re.DOTALL)
MEMBER = re.compile(r"^(?P<type>    \w[\w ]*[ *])(?P<name>\w+)(?=[\[;])", re.MULTILINE)


def sources():
    return [path for path in tree.files(".c") if path.startswith(AGENT)]


def writer(member_type):
    """The name of the file that may write a member of this type."""
    part = re.search(r"struct (\w+)_part ", member_type)
    if part and part[1] + ".c" in map(os.path.basename, sources()):
        return part[1] + ".c"
    return "agent.c"


def state_for(path):
    """The text of state.h in which this file can write only its own members."""

    def protect(member):
        if member["name"] == SCRATCH or writer(member["type"]) == os.path.basename(path):
            return member[0]
        return member["type"] + "const " + member["name"]

    return STRUCT.sub(lambda struct: MEMBER.sub(protect, struct[0]), tree.read(STATE))


def check(path, text, directory):
    state = directory / STATE
    state.parent.mkdir(parents=True, exist_ok=True)
    state.write_text(state_for(path), encoding="utf-8")
    done = subprocess.run(
        ["cc", "-fsyntax-only", "-Werror", "-I", directory, "-I", tree.SRC, "-x", "c", "-"],
        input='#line 1 "%s"\n%s' % (path, text),
        cwd=directory,
        stderr=subprocess.PIPE,
        encoding="utf-8",
        check=False,
    )
    return [done.stderr] if done.returncode != 0 else []


def sample(statement):
    return '#include <string.h>\n#include "%s"\nvoid f(struct agent *a) { %s; }\n' % (STATE, statement)


def test_each_file_writes_only_its_own_part(tmp_path):
    tree.assert_clean(sources(), check, tmp_path)


WRITES = {
    "an assignment": ("verdict.c", "a->verdict.deadline_ms = 0"),
    "a write through a pointer": ("store.c", "struct store_part *store = &a->store; store->is_writing = false"),
    "a write by a function": ("rounds.c", "memset(a->rounds.hosts, 0, 1)"),
    "a part without a file of its own": ("agent.c", "a->core.has_ring = false"),
    "a member outside the parts": ("agent.c", "a->hosts[0] = NULL"),
}


@pytest.mark.parametrize("write", WRITES)
def test_only_the_owner_may_make(write, tmp_path):
    owner, statement = WRITES[write]
    tree.assert_none(check(AGENT + owner, sample(statement), tmp_path))
    assert check(AGENT + "vote.c", sample(statement), tmp_path)
