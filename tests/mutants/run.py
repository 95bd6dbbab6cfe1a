#!/usr/bin/python3 -B
# SPDX-License-Identifier: BSD-3-Clause
"""Plants one-line bugs in the voting rules, one at a time, and lists those that no fast test catches.

A mutant swaps && and ||, swaps == and !=, or drops an assignment through a pointer. It is compiled outside the tree,
and linked into the unit tests, traces and fuzz targets of its component, the quickest first. The simulator is left out
on purpose: what it catches by the luck of a seed, it may miss after the next change.

The run fails unless survivors.txt lists exactly the survivors. Results are kept in mutants.log in the build directory,
so an interrupted run resumes, and after a change of the tests only the survivors are tried again. Delete that file to
try all mutants again.
"""

import argparse
import collections
import hashlib
import os
import re
import shlex
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

SRC = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("Q_BUILD", SRC / "build")).resolve()
NOT_RULES = {
    "qnetd": "applicants arbiter departure dispatch emit grant_record init owner registry report"
    " services session verdict",
    "qdevice": "act agent cause check command_line conversation device_config endpoint heuristics keys link"
    " node_keys presence problem request rounds status supervisor timing weight",
}
"""All other C files below COMPONENT/logic hold voting rules, so a rule that moves to a new file is still tried."""
SLOW = {"test_identity", "test_ffsplit", "test_lms"}
"""These take seconds, so test_NAME runs only for the mutants of NAME.c."""
SURVIVORS_PERCENT_MAX = 5

SWAPS = {"&&": "||", "||": "&&", "==": "!=", "!=": "=="}
NOT_A_RULE = re.compile(
    r"""/\*.*?\*/ | "(?:\\.|[^"\\])*" | \b(?:assert|q_require_memory)\([^;]*;""",
    re.DOTALL | re.VERBOSE,
)
ASSIGNMENT = re.compile(r"(?<=^ {4}) *(?:\*\w+|\w+->[\w.>\[\]+-]+?)(?: [-+&|]?= [^;]*|\+\+|--);", re.MULTILINE)
FUNCTION = re.compile(r"^\w[^(\n]*?(\w+)\(", re.MULTILINE)

Mutant = collections.namedtuple("Mutant", "name line source")
Test = collections.namedtuple("Test", "path link arguments limit_s")


def find_mutants(path):
    """A mutant's name has no line number, so that survivors.txt outlasts changes elsewhere in the file."""
    source = (SRC / path).read_text(encoding="utf-8")
    code = NOT_A_RULE.sub(lambda found: re.sub(r".", " ", found[0]), source)
    places = [*re.finditer(r"&&|\|\||[!=]=", code), *ASSIGNMENT.finditer(code)]
    seen = collections.Counter()
    for place in sorted(places, key=re.Match.start):
        before, after = source[: place.start()], source[place.end() :]
        if place[0] in SWAPS:
            change = f"{before.split()[-1]} [{SWAPS[place[0]]}] {after.split()[0]}"
        else:
            change = "drop " + place[0].split()[0]
        name = f"{path} {FUNCTION.findall(code, 0, place.start())[-1]}: {change}"
        seen[name] += 1
        if seen[name] > 1:
            name += f" ({seen[name]})"
        yield Mutant(name, before.count("\n") + 1, before + SWAPS.get(place[0], ";") + after)


def output_of(*argv):
    return subprocess.run(argv, cwd=BUILD, check=True, stdout=subprocess.PIPE, text=True).stdout


def build_commands():
    """Ask make how it builds each file. Returns the commands without their -o, by target."""
    commands = {}
    for line in output_of("make", "-n", "V=1", "-W", "config.h", "check-build").splitlines():
        if found := re.fullmatch(r"(.*) -o (\S+) (.*)", line):
            commands[found[2]] = f"{found[1]} {{}} {found[3]}"
    return commands


def passes(program, test):
    """A mutant may loop for ever. The limit is on CPU time, so that a busy machine catches no mutant."""
    argv = ["prlimit", f"--cpu={test.limit_s}", "--as=1000000000", "--core=0", program, *test.arguments]
    environment = {**os.environ, "Q_SRC": str(SRC)}
    done = subprocess.run(argv, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False)
    return done.returncode == 0


def functions_in(*paths):
    return set(re.findall(r" T (\w+)", output_of("nm", *paths))) - {"main"}


def find_tests(source, commands):
    """The tests of the component's pure logic that contain this file, the quickest first. All tests are linked with all
    libraries, so only their symbols show what they use."""
    component, functions, seconds = source.parts[0], functions_in(source.with_suffix(".o")), {}
    foreign = functions_in(f"lib{component}.a", "libquorate_logic.a") - functions_in(f"lib{component}_logic.a")
    for suite, path in map(str.split, (BUILD / "tests.list").read_text(encoding="utf-8").splitlines()):
        name, link, linked = Path(path).name, commands[path], functions_in(path)
        if suite == "sim" or (suite != "trace" and foreign & linked):
            continue
        if name in SLOW - {f"test_{source.stem}"} or not functions <= linked:
            continue
        corpus = (SRC / f"tests/fuzz/corpus/{name.removeprefix('fuzz_')}.hex",) if suite == "fuzz" else ()
        test, start = Test(path, link, corpus, 600), time.monotonic()
        if not passes(BUILD / path, test):
            sys.exit(f"{path} fails without a mutant.")
        seconds[test] = time.monotonic() - start
    if not seconds:
        sys.exit(f"No test contains {source}.")
    return [test._replace(limit_s=1 + round(10 * seconds[test])) for test in sorted(seconds, key=seconds.get)]


class Trials:
    """Tries the mutants of one file."""

    def __init__(self, path, commands):
        target = path.removesuffix(".c") + ".o"
        self.compile = shlex.split(commands[target].split("{}")[0]) + ["-O0", "-g0", "-w"]
        self.tests = find_tests(Path(path), commands)
        self.kills = collections.Counter()
        inputs = [*(BUILD / test.path for test in self.tests), *SRC.glob("tests/trace/scenarios/*.trace")]
        self.tests_digest = hashlib.sha256(b"".join(map(Path.read_bytes, sorted(inputs)))).hexdigest()
        self.log = BUILD / "mutants.log"
        self.log.touch()
        self.results = dict(map(str.split, self.log.read_text(encoding="utf-8").splitlines()))
        if self._is_caught((SRC / path).read_text(encoding="utf-8")):
            sys.exit(f"{path} fails a test without a mutant.")

    def _is_caught(self, source):
        with tempfile.TemporaryDirectory() as directory:
            program = f"{directory}/mutant"
            Path(f"{program}.c").write_text(source, encoding="utf-8")
            output_of(*self.compile, "-o", f"{program}.o", f"{program}.c")
            for test in sorted(self.tests, key=lambda test: -self.kills[test]):
                # The mutant comes before the libraries, so the linker takes nothing from the original.
                output_of(*shlex.split(test.link.format(f"-s -o {program} {program}.o")))
                if not passes(program, test):
                    self.kills[test] += 1
                    return True
        return False

    def survives(self, mutant):
        """The log has a line for each mutant: its digest, then "caught" or the digest of the tests that it passed."""
        digest = hashlib.sha256(mutant.source.encode()).hexdigest()
        result = self.results.get(digest)
        if result not in ("caught", self.tests_digest):
            result = "caught" if self._is_caught(mutant.source) else self.tests_digest
            with self.log.open("a", encoding="utf-8") as log:
                print(digest, result, file=log)
        return result != "caught"


def accepted_survivors():
    text = (SRC / "tests/mutants/survivors.txt").read_text(encoding="utf-8")
    return set(re.findall(r"^(\w.*)\n +\S", text, re.MULTILINE))


def logic_files():
    return [path.relative_to(SRC) for component in NOT_RULES for path in sorted(SRC.glob(f"{component}/logic/**/*.c"))]


def main():
    rules = [str(path) for path in logic_files() if path.stem not in NOT_RULES[path.parts[0]].split()]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", nargs="*", default=rules, help="in qnetd/logic or qdevice/logic (default: the rules)")
    parser.add_argument("--jobs", type=int, default=1)
    options = parser.parse_args()
    for path in options.files:
        if Path(path) not in logic_files():
            parser.error(f"{path} is not a C file in qnetd/logic or qdevice/logic")

    commands = build_commands()
    accepted = {name for name in accepted_survivors() if name.split()[0] in options.files}
    survivors, total = set(), 0
    for path in options.files:
        mutants, trials = list(find_mutants(path)), Trials(path, commands)
        total += len(mutants)
        with ThreadPoolExecutor(options.jobs) as pool:
            for mutant, survives in zip(mutants, pool.map(trials.survives, mutants)):
                if survives:
                    survivors.add(mutant.name)
                    print("known" if mutant.name in accepted else "NEW  ", f"{mutant.line:4} {mutant.name}", flush=True)
    for name in sorted(accepted - survivors):
        print("Remove from survivors.txt:", name)
    print(f"{len(survivors)} of {total} mutants survive; {len(survivors - accepted)} of them are not in survivors.txt.")
    if options.files == rules and 100 * len(survivors) > SURVIVORS_PERCENT_MAX * total:
        sys.exit(f"That is more than {SURVIVORS_PERCENT_MAX} %.")
    sys.exit(survivors != accepted)


if __name__ == "__main__":
    main()
