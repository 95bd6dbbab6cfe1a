#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Documents: their links, and the make targets, tests, messages and metrics that they name, exist. Prose is wrapped, and
uses no retired word."""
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
COLUMNS_MAX = 100
# Words that this project once invented, and what everybody else calls these things.
RETIRED = {
    r"packaged": "upstream",
    r"quorate halves": "split brain",
    r"(?<!certificate )authorit(y|ies)": "CA",
    r"mend(s|ed|ing)?": "fix",
    r"strangers?": "unauthenticated client",
    r"newcomers?": "new connection",
    r"ghosts?": "expiring grant",
    r"caution": "startup grace period",
    r"pulses?": "keep-alive",
    r"bur(y|ies|ied|ial)": "evict",
    r"stor(y|ies)": "trace",
    r"goodbye": "clean shutdown",
    r"live[sd]? on (the|its) vote": "depends on the arbiter's vote",
    r"folders?": "directory",
}


def without_code(text):
    """The same lines, with code blocks blanked."""
    return re.sub(r"^ *```.*?^ *```", lambda block: "\n" * block[0].count("\n"), text, flags=re.DOTALL | re.MULTILINE)


def anchors(path):
    """The anchors that GitHub makes of a page's headings."""
    headings = re.findall(r"^#+ (.*)", without_code(tree.read(path)), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def link_targets(path, text):
    """(path, anchor) of each link into the tree."""
    links = [link.partition("#") for link in LINK.findall(text) if not re.match(r"[a-z]+:", link)]
    return [
        (os.path.normpath(os.path.join(os.path.dirname(path), name)) if name else path, anchor)
        for name, _, anchor in links
    ]


def check_links(path, text):
    findings = []
    for target, anchor in link_targets(path, text):
        if not os.path.exists(os.path.join(tree.SRC, target)):
            findings.append("%s: link to %s, which does not exist" % (path, target))
        elif anchor and anchor not in anchors(target):
            findings.append("%s: %s has no heading #%s" % (path, target, anchor))
    return findings


def check_index(documents):
    listed = {
        target
        for index in ("docs/README.md", "docs/spec/README.md")
        for target, _ in link_targets(index, tree.read(index))
    }
    return [
        "%s is not in the index" % path
        for path in documents
        if path.startswith("docs/") and path not in listed | {"docs/README.md"}
    ]


def check_width(path, text):
    """Tables, headings, code and single long words cannot be wrapped."""
    return [
        "%s:%d: %d columns" % (path, number, len(line))
        for number, line in enumerate(without_code(text).splitlines(), 1)
        if len(line) > COLUMNS_MAX and not re.match(r" *[|#]|    |!\[", line) and " " in line.lstrip(" *-")
    ]


def check_words(path, text):
    """Names of options and JSON values are interfaces, and keep their words."""
    prose = re.sub(r"`[^`\n]+`|\\?\"\w+\\?\"|vote_lease=packaged|^\.Cm .*", "", text, flags=re.MULTILINE)
    return [
        '%s: write "%s", not "%s"' % (path, better, found[0])
        for word, better in RETIRED.items()
        for found in re.finditer(r"\b%s\b" % word, prose, re.IGNORECASE)
    ]


def check_messages(text, program_text):
    """The first column of the troubleshooting tables quotes messages."""
    cells = re.findall(r"^\| (`.*?`) \|", text[text.index("## By message") :], re.MULTILINE)
    return [
        'no program says "%s"' % message
        for cell in cells
        for message in re.findall(r"`(.*?)`", cell)
        if message not in program_text
    ]


def check_metrics(text, source):
    documented, real = (set(re.findall(r"\b(?:quorate|ha_cluster_corosync)_\w+", one)) for one in (text, source))
    return [
        "%s is only in the %s" % (name, "program" if name in real else "document") for name in sorted(documented ^ real)
    ]


def check_targets(path, text, targets):
    """Only in code: prose uses the word in other ways."""
    code = re.findall(r"```.*?```|`[^`\n]+`", text, re.DOTALL)
    return [
        "%s: there is no target for make %s" % (path, name.strip(" `"))
        for block in code
        for name in TARGET.findall(block)
        if name.strip(" `") not in targets
    ]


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
    listed = subprocess.run(
        [sys.executable, os.path.join(tree.SRC, "tests/integration/run.py"), "--list"],
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    ).stdout
    return [line for line in listed.splitlines() if not line.startswith(" ")]


def check_scenarios(path, text, names):
    """Names in code in a table of faults or promises, and names device_... and hostile_... in docs/, with or without wildcards."""
    table = "".join(re.findall(r"\| (?:fault|promise) \|.*", text, re.DOTALL))
    named = re.findall(r"`([a-z0-9_]*[*a-z0-9_]*_[*a-z0-9_]*)`", table)
    if path.startswith("docs/"):
        named += re.findall(r"`((?:device|hostile)_[a-z0-9_]*\*?)`", text)
    return [
        "%s: there is no scenario %s" % (path, name) for name in sorted(set(named)) if not fnmatch.filter(names, name)
    ]


def check_tour(text, sources):
    """The architecture tour draws exactly the directories that have C files, and the C files that it names exist."""
    drawn, parents = set(), []
    for indent, name in re.findall(r"^( *)(\w+)/ ", text.split("```")[1], re.MULTILINE):
        parents[len(indent) // 2 :] = [name]
        drawn.add("/".join(parents))
    real = {os.path.dirname(path) for path in sources if not path.startswith("tests/")}
    real |= {path.split("/")[0] for path in real}
    return (
        ["the tour does not draw %s/" % name for name in sorted(real - drawn)]
        + ["the tour draws %s/, which does not exist" % name for name in sorted(drawn - real)]
        + [
            "the tour names %s, which does not exist" % name
            for name in re.findall(r"`([\w/*]+\.[ch])`", text)
            if not fnmatch.filter(["/" + path for path in sources], "*/" + name)
        ]
    )


def main():
    with tree.Tap() as tap:
        targets = STANDARD | {
            name
            for line in re.findall(r"^([a-z][a-z -]*):", tree.read("GNUmakefile"), re.MULTILINE)
            for name in line.split()
        }
        documents = tree.files(".md")
        tree.tell(
            tap,
            "documents have no broken links",
            [finding for path in documents for finding in check_links(path, tree.read(path))],
        )
        tree.tell(
            tap,
            "documents name make targets that exist",
            [finding for path in documents for finding in check_targets(path, tree.read(path), targets)],
        )
        tree.tell(
            tap,
            "documents name unit tests and traces that exist",
            [finding for path in documents for finding in check_tests(path, tree.read(path))],
        )
        tree.tell(tap, "the index lists every document", check_index(documents))
        tree.tell(
            tap,
            "prose wraps at %d columns" % COLUMNS_MAX,
            [finding for path in documents for finding in check_width(path, tree.read(path))],
        )
        tree.tell(
            tap,
            "documents, manual pages, messages and comments use no retired word",
            [
                finding
                for path in tree.files(".md", ".5", ".8", ".c", ".h")
                for finding in check_words(path, tree.read(path))
            ],
        )
        programs = re.sub(
            r'"\s*"', "", "".join(tree.read(path) for path in tree.files(".c") if not path.startswith("tests/"))
        )
        tree.tell(
            tap,
            "the troubleshooting guide quotes real messages",
            check_messages(tree.read("docs/troubleshooting.md"), programs),
        )
        metrics = tree.read("quorate/logic/metrics.c")
        tree.tell(
            tap, "the list of metrics is complete", check_metrics(tree.read("docs/reference/metrics.md"), metrics)
        )
        names = scenario_names()
        tree.tell(
            tap,
            "documents name scenarios that exist",
            [finding for path in documents for finding in check_scenarios(path, tree.read(path), names)],
        )
        tour, sources = tree.read("docs/design/architecture.md"), tree.files(".c", ".h")
        tree.tell(tap, "the architecture tour matches the tree", check_tour(tour, sources))
        tree.tell_sample(tap, "a directory that the tour lacks", check_tour(tour, sources + ["qnetd/new/a.c"]))
        tree.tell_sample(tap, "a file of the tour that does not exist", check_tour(tour + "`nothing.c`", sources))
        tree.tell_sample(tap, "a test that does not exist", check_tests("a.md", "`test_lease.c:nobody_wrote_this`"))
        tree.tell_sample(tap, "a trace that does not exist", check_tests("a.md", "`S99_nothing.trace`"))
        tree.tell_sample(tap, "a scenario that does not exist", check_scenarios("docs/a.md", "`device_dances`", names))
        tree.tell_sample(
            tap,
            "a scenario of the table that does not exist",
            check_scenarios("a.md", "| fault |\n|---|\n| `chaos_0_*` |", names),
        )
        tree.tell_sample(tap, "a link to nowhere", check_links("docs/a.md", "see [b](nowhere.md)"))
        tree.tell_sample(tap, "a link to a missing heading", check_links("docs/a.md", "see [b](README.md#nowhere)"))
        tree.tell_sample(tap, "a document outside the index", check_index(["docs/a.md"]))
        tree.tell_sample(tap, "a long line", check_width("a.md", "word " * 21))
        tree.tell_sample(tap, "a retired word", check_words("a.md", "The packaged arbiter"))
        tree.tell_sample(tap, "an invented message", check_messages("## By message\n| `out of coffee` | |", programs))
        tree.tell_sample(tap, "a metric that is not documented", check_metrics("", metrics))
        tree.tell_sample(tap, "a target that does not exist", check_targets("a.md", "`make coffee`", targets))


main()
