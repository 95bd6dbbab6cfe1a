# SPDX-License-Identifier: BSD-3-Clause
"""Pastes a guide's block into a terminal on a machine, and answers the questions, as a person would."""
import os
import re
import select
import shlex
import subprocess
import time

from lab.admin import WAITING
from vm.machines import COMMAND_LIMIT_S, check

APT = r"ontinue\? \[Y/n\]"
CONFIRM = r"^Continue\? \[y/N\]"
ENTER_CODE = r"^Code:"
CTRL_C = "\x03"

_PROMPT = "paste here> "
# A question of any other form gets no answer, and fails the test at the time limit.
_QUESTION = re.compile(r"(\[y/n\]|\?|^Code:) $", re.I)
_CONTROL = re.compile(r"\x1b(\[[0-9;?]*[A-Za-z]|[78])|\r")
# After its first prompt, the shell exits with the last status as soon as no input is pending.
_EXIT_WHEN_IDLE = f'status=$?; [ -z "$has_prompted" ] || read -t 0 || exit $status; has_prompted=1; PS1="{_PROMPT}"'
_PLAIN_SU_PATH = "/usr/local/bin:/usr/bin:/bin"


def _converse(process, block, answers):
    """Type the block at the first prompt, and each answer at its question. Returns all output."""
    received, answers = b"", dict(answers)
    text, end = "", time.monotonic() + COMMAND_LIMIT_S
    while select.select([process.stdout], [], [], max(0, end - time.monotonic()))[0]:
        if not (more := os.read(process.stdout.fileno(), 65536)):
            return text
        received += more
        text = _CONTROL.sub("", received.decode(errors="replace"))
        line = text.rpartition("\n")[2]
        if block and line == _PROMPT:
            process.stdin.write(block.encode())
            block = None
        elif _QUESTION.search(line):
            question = next((pattern for pattern in answers if re.search(pattern, line)), None)
            assert question, f"an unexpected question:\n{text}"
            answer = answers.pop(question)
            process.stdin.write((answer if answer == CTRL_C else answer + "\n").encode())
    raise AssertionError(f"the block has not finished:\n{text}")


def paste(machine, block, answers=(), status=0, after_su=False, is_bracketed=False):
    """Paste the block all at once, and return the output. The user has a strict umask.

    `answers` is {pattern of a question: answer}. Each may be asked once, and any other question fails the test. So does
    another exit status, unless `status` is None. With `after_su`, the user leaves out sudo, and PATH lacks /usr/sbin.
    With `is_bracketed`, the shell reads all lines before it runs any, so that no program can discard them.
    """
    # A test that runs in the background would pass on that SIGINT is ignored.
    shell = ["env", "--default-signal", "TERM=dumb", "HISTFILE=", f"PROMPT_COMMAND={_EXIT_WHEN_IDLE}"]
    if after_su:
        block = block.replace("sudo ", "")
        shell.append(f"PATH={_PLAIN_SU_PATH}")
    block = block.strip()
    if is_bracketed:
        block = f"\x1b[200~{block}\x1b[201~"
    shell += ["script", "--quiet", "--return", "--command", "stty cols 200 rows 50; exec bash --norc", "/dev/null"]
    command = machine.command("umask 077; exec " + shlex.join(shell))
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as process:
        try:
            text = _converse(process, block + "\n", answers)
        except BaseException:
            process.kill()
            raise
    name = f"{machine.name}, at a terminal: {' '.join(block.split())!r}"
    check(status in (None, process.returncode), name, f"status {process.returncode}\n{text}")
    return text


def paste_in_turn(nodes, block, codes=None, after_su=False):
    """Paste a block that ends with `quorate join`, `leave` or `set` on each node, and return the last output.

    `codes` has a code for each node, or None for a node that must not ask for one."""
    for node, code in zip(nodes, codes or [None] * len(nodes), strict=True):
        answers = {APT: "y", CONFIRM: "y"}
        if code:
            answers[ENTER_CODE] = code
        text = paste(node, block, answers, 0 if node is nodes[-1] else WAITING, after_su)
    return text
