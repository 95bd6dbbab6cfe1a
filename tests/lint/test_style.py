# SPDX-License-Identifier: BSD-3-Clause
"""Every file needs a licence line, and every header an opening comment. Files and lines must not be too long, and must
not contain a developer's own paths.
"""
import os
import re

import pytest

from lint import tree

pytestmark = pytest.mark.quick

CODE = (".c", ".h", ".py", ".sh", ".mk", ".am", ".ac")
SPDX = "SPDX-License-Identifier: BSD-3-Clause"
LINES_MAX = 800
COLUMNS_MAX = {".c": 110, ".h": 110, ".py": 120}
"""As in .clang-format and pyproject.toml. The formatters do not wrap comments or docstrings."""
SIZE_MAX = 300 * 1024
PARAGRAPH_MIN = 80
OPENING = re.compile(r"\A/\*[^\n]*\*/\s*/\*(.*?)\*/", re.DOTALL)
# Personal directories: they mean nothing on another machine.
FOREIGN = re.compile(r"(?<![\w.$)}])/(?:home|root|work|Users|tmp/w)/\w[^\s\"']*")
COUNTED_BY_HAND = re.compile(r"sizeof[ (][\w.>-]+\)?\s*/\s*sizeof[ (]+(?:\*|[\w.>-]+\)?\[0\])")
# In halves, so that this file does not find itself.
UNFINISHED = re.compile(r"\b(?:TO" r"DO|FIX" r"ME|XX" r"X)\b")


def check_licence(path, text):
    if path.endswith(CODE) and SPDX not in "\n".join(text.splitlines()[:3]):
        return ["%s: no line with %s at the top" % (path, SPDX)]
    return []


def check_paragraph(path, text):
    opening = OPENING.match(text)
    if path.endswith(".h") and (not opening or len(opening.group(1)) < PARAGRAPH_MIN):
        return ["%s: no paragraph on what it owns, who calls it, lifetime, invariants" % path]
    return []


def check_length(path, text):
    opening = OPENING.match(text)
    lines = text.count("\n")
    if path.endswith((".c", ".h", ".py")) and lines > LINES_MAX:
        if not opening or "Long because" not in opening.group(1):
            return ["%s: %d lines; split it, or give the reason at the top: Long because ..." % (path, lines)]
    return []


def check_columns(path, text):
    limit = COLUMNS_MAX.get(os.path.splitext(path)[1])
    if not limit:
        return []
    return [
        "%s:%d: %d columns, but the limit is %d" % (path, number, len(line), limit)
        for number, line in enumerate(text.splitlines(), 1)
        if len(line) > limit
    ]


def check_paths(path, text):
    return ["%s: %s exists only on one machine" % (path, found) for found in FOREIGN.findall(text)]


def check_finished(path, text):
    if path.endswith(CODE):
        return ["%s: %s" % (path, found) for found in UNFINISHED.findall(text)]
    return []


def check_mutations(path, text):
    if not path.startswith("tests/") and path.endswith((".c", ".h")) and "MUTATION" in text:
        return ["%s: mutations belong in tests/sim/mutations" % path]
    return []


def check_timers(path, text):
    if path.endswith((".c", ".h")) and not path.startswith("tests/") and "qb_loop_timer" in text:
        return ["%s: use common/os/loop_timer.h instead of libqb's timers" % path]
    return []


def check_array_count(path, text):
    if path.endswith((".c", ".h")) and path != "common/base/array.h" and COUNTED_BY_HAND.search(text):
        return ["%s: use ARRAY_COUNT of common/base/array.h" % path]
    return []


def check_size(path, _text):
    size = os.path.getsize(os.path.join(tree.SRC, path))
    return ["%s: %d bytes" % (path, size)] if size > SIZE_MAX else []


@pytest.mark.parametrize(
    "check",
    [
        check_licence,
        check_paragraph,
        check_length,
        check_columns,
        check_paths,
        check_finished,
        check_mutations,
        check_timers,
        check_array_count,
        check_size,
    ],
)
def test_tree_passes(check):
    """The fuzz corpora are data, which nobody has written."""
    tree.assert_clean([path for path in tree.files() if not path.startswith("tests/fuzz/corpus")], check)


LICENCE = "/* %s */\n" % SPDX
WRONG = {
    "a source without licence": (check_licence, "a.c", "int a;\n"),
    "a script without licence": (check_licence, "a.py", "#!/usr/bin/python3\nprint()\n"),
    "a header without paragraph": (check_paragraph, "a.h", LICENCE + "#ifndef A\n"),
    "a header with a single word": (check_paragraph, "a.h", LICENCE + "/* Things. */\n#ifndef A\n"),
    "a long file": (check_length, "a.c", LICENCE + "int a;\n" * LINES_MAX),
    "a long line": (check_columns, "a.c", "int " + "a" * COLUMNS_MAX[".c"] + ";\n"),
    "a long line of Python": (check_columns, "a.py", "#" + "a" * COLUMNS_MAX[".py"] + "\n"),
    "a home directory": (check_paths, "a.py", 'open("/ho' 'me/me/x")'),
    "a working directory": (check_paths, "a.md", "cd /wo" "rk/tree"),
    "an unfinished place": (check_finished, "a.c", "/* TO" "DO: later */"),
    "a mutation in the arbiter": (check_mutations, "qnetd/logic/a.c", "if (!MUTATION(rule))"),
    "a mutation in the core": (check_mutations, "core/a.c", "if (!MUTATION(rule))"),
    "a timer of libqb": (check_timers, "core/a.c", "qb_loop_timer_add(loop);"),
    "an array counted by hand": (check_array_count, "a.c", "n = sizeof(a) / sizeof(a[0]);"),
}


@pytest.mark.parametrize("sample", WRONG)
def test_wrong_sample_is_reported(sample):
    check, path, text = WRONG[sample]
    assert check(path, text)


def test_accepts_a_long_file_with_a_reason():
    tree.assert_none(check_length("a.c", LICENCE + "/* Long because it is a table. */\n" + "int a;\n" * LINES_MAX))
