#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Documents: their links into the tree, and the make targets and tests that they name, exist."""
import fnmatch
import glob
import os
import re
import subprocess
import sys

import tree

LINK = re.compile(r"\]\(([^)\s]+)\)")
TARGET = re.compile(r"\bmake ((?:[a-z][a-z-]*)(?: |`|$))", re.MULTILINE)
# Targets that automake provides.
STANDARD = {"install", "uninstall", "install-core-tools", "dist", "distcheck", "all", "clean"}


def check_links(path, text):
    findings = []
    for link in LINK.findall(text):
        if re.match(r"[a-z]+:|#", link):
            continue
        target = os.path.normpath(os.path.join(os.path.dirname(path), link.split("#")[0]))
        if not os.path.exists(os.path.join(tree.SRC, target)):
            findings.append("%s: link to %s, which does not exist" % (path, link))
    return findings


def check_targets(path, text, targets):
    """Only in code: prose uses the word in other ways."""
    code = re.findall(r"```.*?```|`[^`\n]+`", text, re.DOTALL)
    return ["%s: there is no target for make %s" % (path, name.strip(" `"))
            for block in code for name in TARGET.findall(block) if name.strip(" `") not in targets]


def check_tests(path, text):
    """Tests named test_FILE.c:TEST, and traces."""
    findings = []
    for name, test in re.findall(r"`(test_\w+\.c):(\w+)`", text):
        sources = glob.glob(os.path.join(tree.SRC, "tests/unit/*", name))
        if not any(re.search(r"\b%s\b" % test, tree.read(source)) for source in sources):
            findings.append("%s: %s has no test %s" % (path, name, test))
    for name in re.findall(r"`(\w+\.trace)`", text):
        if not os.path.exists(os.path.join(tree.SRC, "tests/trace/scenarios", name)):
            findings.append("%s: there is no %s" % (path, name))
    return findings


def scenario_names():
    listed = subprocess.run([sys.executable, os.path.join(tree.SRC, "tests/integration/run.py"), "--list"],
                            stdout=subprocess.PIPE, text=True, check=True).stdout
    return [line for line in listed.splitlines() if not line.startswith(" ")]


def check_scenarios(path, text, names):
    """Names in code in a table of faults or promises, and names device_... and hostile_... in docs/, with or without wildcards."""
    table = "".join(re.findall(r"\| (?:fault|promise) \|.*", text, re.DOTALL))
    named = re.findall(r"`([a-z0-9_]*[*a-z0-9_]*_[*a-z0-9_]*)`", table)
    if path.startswith("docs/"):
        named += re.findall(r"`((?:device|hostile)_[a-z0-9_]*\*?)`", text)
    return ["%s: there is no scenario %s" % (path, name)
            for name in sorted(set(named)) if not fnmatch.filter(names, name)]


def check_tour(text, sources):
    """The architecture tour draws exactly the directories that have C files, and the C files that it names exist."""
    drawn, parents = set(), []
    for indent, name in re.findall(r"^( *)(\w+)/ ", text.split("```")[1], re.MULTILINE):
        parents[len(indent) // 2:] = [name]
        drawn.add("/".join(parents))
    real = {os.path.dirname(path) for path in sources if not path.startswith("tests/")}
    real |= {path.split("/")[0] for path in real}
    return (["the tour does not draw %s/" % name for name in sorted(real - drawn)] +
            ["the tour draws %s/, which does not exist" % name for name in sorted(drawn - real)] +
            ["the tour names %s, which does not exist" % name for name in re.findall(r"`([\w/*]+\.[ch])`", text)
             if not fnmatch.filter(["/" + path for path in sources], "*/" + name)])


def main():
    with tree.Tap() as tap:
        targets = STANDARD | {name for line in re.findall(r"^([a-z][a-z -]*):", tree.read("GNUmakefile"), re.MULTILINE)
                              for name in line.split()}
        documents = tree.files(".md")
        tree.tell(tap, "documents have no broken links",
                  [finding for path in documents for finding in check_links(path, tree.read(path))])
        tree.tell(tap, "documents name make targets that exist",
                  [finding for path in documents for finding in check_targets(path, tree.read(path), targets)])
        tree.tell(tap, "documents name unit tests and traces that exist",
                  [finding for path in documents for finding in check_tests(path, tree.read(path))])
        names = scenario_names()
        tree.tell(tap, "documents name scenarios that exist",
                  [finding for path in documents for finding in check_scenarios(path, tree.read(path), names)])
        tour, sources = tree.read("docs/design/architecture.md"), tree.files(".c", ".h")
        tree.tell(tap, "the architecture tour matches the tree", check_tour(tour, sources))
        tree.tell_sample(tap, "a directory that the tour lacks", check_tour(tour, sources + ["qnetd/new/a.c"]))
        tree.tell_sample(tap, "a file of the tour that does not exist", check_tour(tour + "`nothing.c`", sources))
        tree.tell_sample(tap, "a test that does not exist", check_tests("a.md", "`test_lease.c:nobody_wrote_this`"))
        tree.tell_sample(tap, "a trace that does not exist", check_tests("a.md", "`S99_nothing.trace`"))
        tree.tell_sample(tap, "a scenario that does not exist", check_scenarios("docs/a.md", "`device_dances`", names))
        tree.tell_sample(tap, "a scenario of the table that does not exist",
                         check_scenarios("a.md", "| fault |\n|---|\n| `chaos_0_*` |", names))
        tree.tell_sample(tap, "a link to nowhere", check_links("docs/a.md", "see [b](nowhere.md)"))
        tree.tell_sample(tap, "a target that does not exist", check_targets("a.md", "`make coffee`", targets))


main()
