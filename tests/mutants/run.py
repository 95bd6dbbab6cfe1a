#!/usr/bin/python3 -B
# SPDX-License-Identifier: BSD-3-Clause
"""Plants one-line bugs in the logic of the arbiter and the device, and lists those that no fast test catches.

A mutant swaps && and ||, == and !=, or MIN and MAX, or it drops a call, an assignment through a pointer, or a guard:
an `if` with only a `return` or a `continue`. It is compiled outside the tree, and tried with the unit tests, traces and
fuzz targets of its component, the quickest first.
The simulator is left out on purpose: what it catches by the luck of a seed, it may miss after the next change.

The run fails unless survivors.txt lists exactly the survivors. Results are kept in mutants.log in the build directory,
so an interrupted run resumes, and after a change of the tests only the survivors are tried again. Delete that file to
try all mutants again.
"""

import argparse
import collections
import functools
import hashlib
import os
import re
import resource
import shlex
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

SRC = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("Q_BUILD", SRC / "build")).resolve()
COMPONENTS = ("qnetd", "qdevice")
EXEMPT = {
    "qdevice/logic/agent/check.c",
    "qdevice/logic/agent/status/cause.c",
    "qdevice/logic/agent/status/explain.c",
    "qdevice/logic/agent/status/status.c",
}
"""A file below COMPONENT/logic is exempt only if no change in it can alter a vote, a lease or a record. These files
only read the agent's state, for assertions and for the status."""
SLOW = {"test_identity", "test_ffsplit", "test_lms"}
"""These take seconds, so test_NAME runs only for the mutants of NAME.c."""
INSTRUMENTED = "test_work"
"""This test counts the work of its own copy of the logic, so it cannot try a mutant."""
HARMLESS_HEADING = "== These cannot change a vote, a lease or a record =="

MUTANT_FLAGS = ["-O0", "-g0", "-w", "-fPIC", "-shared", "-ftrivial-auto-var-init=pattern"]
"""A mutant may read a variable that nothing has set. The last flag makes the outcome the same in every run."""

SWAPS = {"&&": "||", "||": "&&", "==": "!=", "!=": "==", "MIN": "MAX", "MAX": "MIN"}
SWAPPED = re.compile(r"&&|\|\||[!=]=|\b(?:MIN|MAX)(?=\()")
NOT_A_RULE = re.compile(
    r"""/\*.*?\*/ | "(?:\\.|[^"\\])*" | \b(?:assert|free|q_require_memory)\([^;]*(?=;)""",
    re.DOTALL | re.VERBOSE,
)
ASSIGNMENT = re.compile(r"(?<=^ {4}) *(?:\*\w+|\w+->[\w.>\[\]+-]+?)(?: [-+&|]?= [^;]*|\+\+|--);", re.MULTILINE)
CALL = re.compile(
    r"""(?: [;{}):] | \belse ) \s*\n\ +  # a statement begins here, so nothing uses the result
        (?P<call> (?:\(void\))? (?P<name>\w+) \( [^;]* \) ) (?=;)""",
    re.VERBOSE,
)
GUARD = re.compile(r"\bif \((?P<condition>[^;{}]*)\)\s*\n +(?P<exit>return\b[^;]*|continue)(?=;(?!\s*else\b))")
FUNCTION = re.compile(r"^(?=\w)[^(\n]*?(\w+)\(", re.MULTILINE)

Mutant = collections.namedtuple("Mutant", "name line source")
Test = collections.namedtuple("Test", "path link arguments cpu_s")


def find_changes(source, code):
    """Yield (start, end, new text, description). `code` is the source with blanks in place of NOT_A_RULE."""
    for found in SWAPPED.finditer(code):
        word_before, word_after = source[: found.start()].split()[-1], source[found.end() :].split()[0]
        yield *found.span(), SWAPS[found[0]], f"{word_before} [{SWAPS[found[0]]}] {word_after}"
    for found in ASSIGNMENT.finditer(code):
        yield *found.span(), ";", f"drop {found[0].split()[0]}"
    for found in CALL.finditer(code):
        yield *found.span("call"), "", f"drop {found['name']}()"
    for found in GUARD.finditer(code):
        first_words = source[slice(*found.span("condition"))].split()[:3]
        yield *found.span("exit"), "", f"drop if {' '.join(first_words)}"


def find_mutants(path):
    """A mutant's name has no line number, so that survivors.txt outlasts changes elsewhere in the file."""
    source = (SRC / path).read_text(encoding="utf-8")
    code = NOT_A_RULE.sub(lambda found: re.sub(r".", " ", found[0]), source)
    seen = collections.Counter()
    for start, end, text, description in sorted(find_changes(source, code)):
        name = f"{path} {FUNCTION.findall(code, 0, start)[-1]}: {description}"
        seen[name] += 1
        if seen[name] > 1:
            name += f" ({seen[name]})"
        yield Mutant(name, source.count("\n", 0, start) + 1, source[:start] + text + source[end:])


def output_of(*argv):
    return subprocess.run(argv, cwd=BUILD, check=True, stdout=subprocess.PIPE, text=True).stdout


def build_commands():
    """Ask make how it builds each file. Returns the commands without their -o, by target."""
    commands = {}
    for line in output_of("make", "-n", "V=1", "-W", "config.h", "check-build").splitlines():
        if found := re.fullmatch(r"(.*) -o (\S+) (.*)", line):
            commands[found[2]] = f"{found[1]} {{}} {found[3]}"
    return commands


def passes(program, test, library_path=""):
    """A mutant may loop for ever. The limit is on CPU time, so that a busy machine catches no mutant."""
    argv = ["prlimit", f"--cpu={1 + round(10 * test.cpu_s)}", "--as=1000000000", "--core=0", program, *test.arguments]
    environment = {**os.environ, "Q_SRC": str(SRC), "LD_LIBRARY_PATH": library_path}
    done = subprocess.run(argv, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False)
    return done.returncode == 0


def children_cpu_s():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


@functools.cache
def functions_in(*paths):
    return set(re.findall(r" T (\w+)", output_of("nm", *paths))) - {"main"}


def find_tests(source, commands):
    """The tests of the component's pure logic that contain this file. All tests are linked with all libraries,
    so only their symbols show what they use."""
    component, functions, tests = source.parts[0], functions_in(source.with_suffix(".o")), []
    foreign = functions_in(f"lib{component}.a", "libquorate_logic.a") - functions_in(f"lib{component}_logic.a")
    for suite, path in map(str.split, (BUILD / "tests.list").read_text(encoding="utf-8").splitlines()):
        name, link, linked = Path(path).name, commands[path], functions_in(path)
        if suite == "sim" or name == INSTRUMENTED or (suite != "trace" and foreign & linked):
            continue
        if name in SLOW - {f"test_{source.stem}"} or not functions <= linked:
            continue
        corpus = (SRC / f"tests/fuzz/corpus/{name.removeprefix('fuzz_')}.hex",) if suite == "fuzz" else ()
        test, before_s = Test(path, link, corpus, 60), children_cpu_s()
        if not passes(BUILD / path, test):
            sys.exit(f"{path} fails without a mutant.")
        tests.append(test._replace(cpu_s=children_cpu_s() - before_s))
    if not tests:
        sys.exit(f"No test contains {source}.")
    return tests


class Trials:
    """Tries the mutants of one file.

    Linking takes longer than most tests run. So each test is linked only once, into `directory`, with the file as a
    shared library. A mutant is another library of the same name.
    """

    def __init__(self, path, commands, directory):
        compile_only = shlex.split(commands[path.removesuffix(".c") + ".o"].split("{}")[0])
        self.compile = [word for word in compile_only if word != "-c"] + MUTANT_FLAGS
        self.tests = find_tests(Path(path), commands)
        self.kills = collections.Counter()
        inputs = [*(BUILD / test.path for test in self.tests), *SRC.glob("tests/trace/scenarios/*.trace")]
        self.tests_digest = hashlib.sha256(b"".join(map(Path.read_bytes, sorted(inputs)))).hexdigest()
        self.log = BUILD / "mutants.log"
        self.log.touch()
        self.results = dict(map(str.split, self.log.read_text(encoding="utf-8").splitlines()))
        self.programs = {test: f"{directory}/{Path(test.path).name}" for test in self.tests}
        original = (SRC / path).read_text(encoding="utf-8")
        self._build_library(original, directory)
        # The shared library comes before the static ones, so the linker takes nothing from the original object.
        library = f"-L{directory} -Wl,--no-as-needed -lmutant -Wl,--as-needed"
        for test, program in self.programs.items():
            output_of(*shlex.split(test.link.format(f"-s -o {program} {library}")))
        if self._is_caught(original):
            sys.exit(f"{path} fails a test without a mutant.")

    def _build_library(self, source, directory):
        Path(directory, "mutant.c").write_text(source, encoding="utf-8")
        output_of(*self.compile, "-o", f"{directory}/libmutant.so", f"{directory}/mutant.c")

    def _is_caught(self, source):
        with tempfile.TemporaryDirectory() as directory:
            self._build_library(source, directory)
            for test in sorted(self.tests, key=lambda test: test.cpu_s / (1 + self.kills[test])):
                if not passes(self.programs[test], test, directory):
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


def listed_survivors():
    """Return the names in survivors.txt, as two sets: those above HARMLESS_HEADING, and those below it."""
    text = (SRC / "tests/mutants/survivors.txt").read_text(encoding="utf-8")
    return [set(re.findall(r"^ +(.*?)(?:  # .*)?$", part, re.MULTILINE)) for part in text.split(HARMLESS_HEADING)]


def logic_files():
    return [path.relative_to(SRC) for component in COMPONENTS for path in sorted(SRC.glob(f"{component}/logic/**/*.c"))]


def main():
    rules = [str(path) for path in logic_files() if str(path) not in EXEMPT]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", nargs="*", default=rules, help="in qnetd/logic or qdevice/logic (default: all)")
    parser.add_argument("--jobs", type=int, default=1)
    options = parser.parse_args()
    for path in options.files:
        if Path(path) not in logic_files():
            parser.error(f"{path} is not a C file in qnetd/logic or qdevice/logic")

    commands = build_commands()
    counted, harmless = listed_survivors()
    accepted = {name for name in counted | harmless if name.split()[0] in options.files}
    survivors, total = set(), 0
    for path in options.files:
        mutants = list(find_mutants(path))
        total += len(mutants)
        with tempfile.TemporaryDirectory() as directory, ThreadPoolExecutor(options.jobs) as pool:
            trials = Trials(path, commands, directory)
            for mutant, survives in zip(mutants, pool.map(trials.survives, mutants)):
                if survives:
                    survivors.add(mutant.name)
                    print("known" if mutant.name in accepted else "NEW  ", f"{mutant.line:4} {mutant.name}", flush=True)
    for name in sorted(accepted - survivors):
        print("Remove from survivors.txt:", name)
    print(f"{len(survivors)} of {total} mutants survive; {len(survivors - accepted)} of them are not in survivors.txt.")
    print(f"{len(survivors - harmless)} of the survivors may change a vote, a lease or a record.")
    sys.exit(survivors != accepted)


if __name__ == "__main__":
    main()
