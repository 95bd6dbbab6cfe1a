# SPDX-License-Identifier: BSD-3-Clause
"""Compares what quorate says with the files *.cases (README.md).

As a program, it writes the present output into them."""

import difflib
import json
import os
import re
import shlex
import subprocess

import pytest

from build_info import BUILD, SRC

pytestmark = pytest.mark.quick

_FILES = sorted((SRC / "tests/cases").glob("*.cases"))


def _run(facts, command):
    argv = [*os.environ.get("Q_EMULATOR", "").split(), BUILD / "tests/cases/run_case", *shlex.split(command)]
    done = subprocess.run(argv, input=facts, capture_output=True, encoding="utf-8", timeout=60, check=False)
    assert done.returncode == 0, f"{facts}$ {command}\n{done.stderr}"
    return re.sub(r"(?m) +$", "", done.stdout)


def _read(path):
    """The opening comment, and (title, facts, commands) for each case."""
    head, *cases = re.split(r"(?m)^=== ", path.read_text(encoding="utf-8"))
    for case in cases:
        assert "\n$ " in case, f'{path.name}: the case "{case.splitlines()[0]}" has no line with a command ("$ status")'
    parts = [re.match(r"(?ms)(.*?)\n(.*?)(^\$ .*)", case).groups() for case in cases]
    return head, [(title, facts, re.findall(r"(?m)^\$ (.*)", rest)) for title, facts, rest in parts]


def _paragraphs(output):
    """Splits at empty lines, and before each message, bullet, labelled part of a finding, or result."""
    return re.split(r"(?m)^\n|^(?=\[|  - |  (?:seen|do|check)  )", output)


def _difference(plain, other):
    """The paragraphs of `other` that differ, with "..." for the others. Those that it lacks are counted."""
    old, new = [list(filter(None, _paragraphs(output))) for output in (plain, other)]
    text = ""
    for kind, begin, end, new_begin, new_end in difflib.SequenceMatcher(None, old, new, autojunk=False).get_opcodes():
        if kind == "equal":
            text += "...\n"
        elif kind == "delete":
            text += f"[{end - begin} left out]\n"
        else:
            text += "".join(new[new_begin:new_end])
    return text


def _regenerate(path):
    text, cases = _read(path)
    for title, facts, commands in cases:
        text += f"=== {title}\n{facts}"
        for command in commands:
            plain, proxmox = _run(facts, command), _run("proxmox.is_here = yes\n" + facts, command)
            text += f"$ {command}\n{plain}"
            if proxmox != plain:
                text += f"--- on Proxmox VE\n{_difference(plain, proxmox)}"
        text += "\n"
    return text[:-1]


def _all_cases():
    return "".join(path.read_text(encoding="utf-8") for path in _FILES)


def _rows():
    """The rows of the table of checks, as C source."""
    source = (SRC / "quorate/logic/doctor/findings.c").read_text(encoding="utf-8")
    return re.search(r"(?s)\bchecks\[\] = \{(.*?)\n\};", source)[1].split("\n    {")[1:]


def _checks():
    """{name: (severity, subject)} from the table of checks, in the words of the reference page."""
    checks = {}
    for row in _rows():
        severity = re.search(r"SEVERITY_(\w+)", row)[1].lower() + (" (vote)" if "costs_vote" in row else "")
        checks[row.split('"')[1]] = severity, "".join(re.findall(r"SUBJECT_(\w+)", row)).lower()
    return checks


@pytest.mark.parametrize("path", _FILES, ids=lambda path: path.stem)
def test_output_matches_the_recorded_case(path):
    expected, found = path.read_text(encoding="utf-8"), _regenerate(path)
    if found != expected:
        lines = difflib.unified_diff(expected.split("\n"), found.split("\n"), path.name, "now", n=6, lineterm="")
        pytest.fail("\n".join([*lines, "If this is what you want, run make cases."]), pytrace=False)


def test_every_check_has_a_case():
    assert set(_checks()) - set(re.findall(r"(?m)^  check  (\S+)", _all_cases())) == set()


def test_id_and_function_of_a_check_carry_its_name():
    for row in _rows():
        check_id, name, function = re.findall(r"\w+", row)[:3]
        assert check_id == f"CHECK_{name.upper()}" and function in (f"check_{name}", "NULL")


def test_no_key_is_mistyped():
    """quorate ignores an unknown key of corosync.conf, so a case with one would prove nothing."""
    keys = set(re.findall(r"(?m)^(?:conf|file) (\S+)", _all_cases()))
    sources = [path for top in ("common", "core/config", "qdevice", "quorate") for path in (SRC / top).rglob("*.[ch]")]
    known = set(re.findall(r'[".](\w+)"', "".join(path.read_text(encoding="utf-8") for path in sources)))
    assert {key for key in keys if key.split(".")[-1] not in known} == set()


def test_reference_lists_every_check():
    page = (SRC / "docs/reference/checks.md").read_text(encoding="utf-8")
    rows = re.findall(r"(?m)^\| `(\w+)` \| (.+?) \| (\w*) ?\| \S", page)
    assert rows == sorted((name, *rest) for name, rest in _checks().items())


def test_every_refusal_has_a_case():
    """Each q_fail() of the logic, except for a lack of memory."""
    said = " ".join(_all_cases().split())
    sources = "".join(path.read_text(encoding="utf-8") for path in (SRC / "quorate/logic").rglob("*.c"))
    sources = re.sub(r'"\s+"', "", re.sub(r'"\s+PRI\w+\s+"', "u", sources))
    formats = re.findall(r'q_fail\(\s*why,\s*Q_ERR_(?!NO_MEMORY)\w+,\s*("(?:[^"\\]|\\.)*")', sources)
    assert formats
    for text in map(json.loads, formats):
        pieces = re.split(r"%[.*\d]*[sdu]", " ".join(text.split()))
        assert re.search(".{0,200}".join(map(re.escape, pieces)), said), text


def test_screens_fit_the_terminal():
    screens = re.findall(r"(?ms)^\$ (?:status|doctor)$(.*?)(?=^\$ |^=== |^# |\Z)", _all_cases())
    lines = [line for screen in screens for line in screen.split("\n")]
    lines = [line for line in lines if not re.fullmatch(r" *(?:do +|- )?`[^`]*`\W?", line)]  # a command may be longer
    assert max(len(line.replace("`", "")) for line in lines) <= 80


def test_no_command_is_broken():
    """What is in backticks stays on one line, and no command lacks them. Refusals are not wrapped in real life."""
    names = "|".join(re.findall(r'(?m)^    \{"([a-z-]+)", "', (SRC / "quorate/main.c").read_text(encoding="utf-8")))
    bare = (
        rf"[Rr]un\s+quorate|quorate\s+(?:{names})\s+[-A-Z]|quorate\s+doctor|systemctl|journalctl|(?:tool|crm_\w+)\s+-"
    )
    for output in re.findall(r"(?ms)^\$ (?!json|metrics).*?$(.*?)(?=^\$ |^=== |^# |\Z)", _all_cases()):
        if "[refused]" not in output:
            assert [line for line in output.split("\n") if line.count("`") % 2 != 0] == []
            prose = re.sub(r'`[^`]*`|"[^"]*"|(?m:^    corosync-.*)', "", output)
            assert not re.search(bare, prose), output


@pytest.mark.parametrize("path", _FILES, ids=lambda path: path.stem)
def test_alerts_are_short_and_name_hosts(path):
    """Every case is also run as a timeline, whether it has the command notify or not."""
    for _, facts, _ in _read(path)[1]:
        output = _run(facts, "notify") + _run("proxmox.is_here = yes\n" + facts, "notify")
        output = re.sub(r"(?m)^(  \[counted: .*|\[no message\])\n", "", output)
        for text in re.findall(r"(?s)\[after \d+ s: \w+\] (.*?)(?=\n\[after |\Z)", output):
            text = " ".join(text.split())
            assert len(text.replace("`", "")) <= 300 + 1, text  # the blank after the title
            assert not re.search(r"(?i)\bthis (node|host|machine|one)\b|\bhere\b", text), text
            assert text.count("`") % 2 == 0, text


def test_one_step_brings_one_alarm_for_each_priority():
    for title, facts, _ in _read(SRC / "tests/cases/steps.cases")[1]:
        *alarms, end = re.findall(r"(?m)^\[after \d+ s: (\w+)\] (.*)", _run(facts, "notify"))
        assert len(alarms) == len(dict(alarms)) > 0, title
        assert re.search("back|again|no longer", end[1]), title
        assert not [one for one in alarms if re.search("is back|again|no longer|Resolved", one[1])], title


if __name__ == "__main__":
    for file in _FILES:
        file.write_text(_regenerate(file), encoding="utf-8")
