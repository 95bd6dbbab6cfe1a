#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Usage: apply.py SRCDIR FILE

Prints SRCDIR/FILE with the patches of this directory applied. The build of the simulators calls it.

A patch looks like a unified diff, but it names functions instead of line numbers and it ignores white
space, so that it still applies after code has been moved or reformatted:

    # A comment.
    --- core/totem/file.c
    @@ function_name
     text that stays
    -text that is removed
    +text that is added

The text need not consist of whole lines. What stays and what is removed must together occur exactly once
in the function.
"""
import dataclasses
import pathlib
import re
import sys


@dataclasses.dataclass
class Hunk:
    origin: str  # patch and line, for messages
    path: str
    function: str
    old: str = ""
    new: str = ""


def read_hunks(patch):
    hunks, path = [], None
    for number, line in enumerate(patch.read_text(encoding="utf-8").splitlines(), 1):
        if not line or line.startswith("#"):
            continue
        if line.startswith("--- "):
            path = line[4:]
        elif line.startswith("@@ ") and path:
            hunks.append(Hunk(f"{patch}:{number}", path, line[3:]))
        elif line[0] in " -+" and hunks:
            if line[0] != "+":
                hunks[-1].old += " " + line[1:].strip()
            if line[0] != "-":
                hunks[-1].new += " " + line[1:].strip()
        else:
            sys.exit(f"{patch}:{number}: error: this line is not part of a hunk")
    return hunks


def fail(hunk, problem):
    sys.exit(
        f"{hunk.origin}: error: this hunk no longer applies to {hunk.path}: {problem}\n"
        'Update the hunk as described under "Mutations" in tests/sim/README.md.'
    )


def apply(hunk, source):
    """Keeps the number of lines, so that the compiler and assert() report positions in the original."""
    function = re.search(rf"^(?:\w[^\n(]*)?\b{re.escape(hunk.function)}\([^;{{]*^{{.*?^}}", source, re.M | re.S)
    if not function:
        fail(hunk, f"there is no function {hunk.function}()")
    tokens = [
        rf"\b{token}\b" if re.match(r"\w", token) else re.escape(token) for token in re.findall(r"\w+|\S", hunk.old)
    ]
    found = list(re.compile(r"\s*".join(tokens)).finditer(source, function.start(), function.end()))
    if len(found) != 1:
        fail(hunk, f"{hunk.function}() contains `{hunk.old.strip()}` {len(found)} times instead of once")
    match = found[0]
    return source[: match.start()] + hunk.new.strip() + "\n" * match.group().count("\n") + source[match.end() :]


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    srcdir, path = sys.argv[1:]
    source = pathlib.Path(srcdir, path).read_text(encoding="utf-8")
    for patch in sorted(pathlib.Path(__file__).parent.glob("*.patch")):
        for hunk in read_hunks(patch):
            if hunk.path == path:
                source = apply(hunk, source)
    print(f'#include "tests/sim/mutations/mutations.h"\n#line 1 "{srcdir}/{path}"\n{source}', end="")


main()
