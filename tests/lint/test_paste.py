# SPDX-License-Identifier: BSD-3-Clause
"""Each block of commands in the documents is one command for the shell.

Without bracketed paste, the shell runs the first command while the other lines still wait in the terminal. They can
then answer a question of apt or sudo, or be discarded, or run although the first command has failed.
"""
import re
import subprocess
import textwrap

import pytest

from build_info import SRC
from lint import tree

pytestmark = pytest.mark.quick

BLOCK = re.compile(r"^ *```(\w*)[^\n]*\n(.*?)^ *```$", re.M | re.S)
# A block without a language may also be output or a file, so it counts only if a line begins like a command.
COMMAND = re.compile(r"^(sudo|apt|make|systemctl|docker|pcs|crm\w*|quorate|corosync-\S+|\./\S+) ", re.M)
ASSIGNMENT = re.compile(r"(export )?\w+=\S+( +#.*)?")


def is_complete(lines):
    """Return whether the shell would run these lines without waiting for more."""
    if lines[-1].endswith("\\"):
        return False
    parsed = subprocess.run(["bash", "-n"], input="\n".join(lines), capture_output=True, text=True, check=False)
    return not parsed.stderr  # an unfinished here-document is only a warning


def unsafe_blocks(text):
    for language, body in BLOCK.findall(text):
        body = textwrap.dedent(body)
        has_commands = language == "sh" or (not language and COMMAND.search(body))
        if not has_commands or body.startswith("#!"):
            continue
        lines = [line for line in body.splitlines() if not ASSIGNMENT.fullmatch(line)]
        if any(is_complete(lines[:count]) for count in range(1, len(lines))):
            yield body


def test_each_block_is_one_command():
    pages = [path for path in tree.files(".md") if not path.startswith(("tests/", "docs/spec/"))]
    assert not [(page, body) for page in pages for body in unsafe_blocks((SRC / page).read_text(encoding="utf-8"))]


def test_a_line_after_apt_is_found_unless_it_is_joined():
    assert list(unsafe_blocks("```\nsudo apt purge a\nsudo rm b\n```"))
    assert not list(unsafe_blocks("```\nsudo apt purge a &&\nsudo rm b\n```"))
