# SPDX-License-Identifier: BSD-3-Clause
"""Documents: their links, and the make targets, tests, messages and metrics that they name, exist. Prose is wrapped,
and uses no retired word."""
import fnmatch
import glob
import os
import re

import pytest

from lint import tree

pytestmark = pytest.mark.quick

LINK = re.compile(r"\]\(([^)\s]+)\)")
# The targets of a make command, and the name of a soak.
MAKE = re.compile(r"\bmake(?: -C \S+)?((?: [a-z][a-z0-9-]*(?![\w/=.-]))+)(?: NAME=([a-z0-9-]+))?")
# Targets that GNUmakefile passes on to automake's Makefile.
AUTOMAKE = {"install", "uninstall", "dist", "distcheck", "install-core-tools", "check-build", "bench-build"}
COLUMNS_MAX = 100
TOUR = "docs/design/architecture.md"
METRICS = "quorate/logic/status/metrics.c"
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
    prose = re.sub(r"`[^`\n]+`|\\?\"\w+\\?\"|^\.Cm .*", "", text, flags=re.MULTILINE)
    return [
        '%s: write "%s", not "%s"' % (path, better, found[0])
        for found in re.finditer(r"\b(?:%s)\b" % "|".join(RETIRED), prose, re.IGNORECASE)
        for word, better in RETIRED.items()
        if re.fullmatch(word, found[0], re.IGNORECASE)
    ]


def check_messages(text, sources):
    """The first column of the troubleshooting tables quotes messages."""
    cells = re.findall(r"^\| (`.*?`) \|", text[text.index("## By message") :], re.MULTILINE)
    return [
        'no program says "%s"' % message
        for cell in cells
        for message in re.findall(r"`(.*?)`", cell)
        if message not in sources
    ]


def check_metrics(text, source):
    documented, real = (set(re.findall(r"\b(?:quorate|ha_cluster_corosync)_\w+", one)) for one in (text, source))
    return [
        "%s is only in the %s" % (name, "program" if name in real else "document") for name in sorted(documented ^ real)
    ]


def check_targets(path, text, targets, soaks):
    """Only in code: prose uses the word in other ways. Outside Markdown, code is what stands between backticks."""
    code = r"(?s:```.*?```)|`[^`\n]+`|^    .*" if path.endswith(".md") else r"`[^`\n]+`"
    findings = []
    for block in re.findall(code, text, re.MULTILINE):
        for names, soak in MAKE.findall(block):
            findings += ["%s: there is no target for make %s" % (path, name) for name in set(names.split()) - targets]
            if soak and soak not in soaks:
                findings.append("%s: there is no soak %s" % (path, soak))
    return findings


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
    """The names of the scenarios as documents cite them: SUBJECT for test_SUBJECT__OUTCOME."""
    paths = [path for path in tree.files(".py") if path.startswith("tests/integration/scenarios/")]
    names = [name for path in paths for name in re.findall(r"^def test_(\w+)", tree.read(path), re.MULTILINE)]
    return [name.partition("__")[0] for name in names]


def check_scenarios(path, text, names):
    """Names in code in a table of faults or promises, and names device_... and hostile_... in docs/, with or without
    wildcards."""
    table = "".join(re.findall(r"\| (?:fault|promise) \|.*?(?:\n\n|\Z)", text, re.DOTALL))
    named = re.findall(r"`([a-z0-9_]*[*a-z0-9_]*_[*a-z0-9_]*)`", table)
    if path.startswith("docs/") and path != "docs/reference/checks.md":  # device_boot is a check
        named += re.findall(r"`((?:device|hostile)_[a-z0-9_]*\*?)`", text)
    return [
        "%s: there is no scenario %s" % (path, name) for name in sorted(set(named)) if not fnmatch.filter(names, name)
    ]


def check_tour(text, sources):
    """The architecture tour draws exactly the directories that have C files, and the C files that it names exist."""
    drawn, parents = set(), []
    for indent, name in re.findall(r"^( *)(\w+)/ ", text.split("## The directories")[1].split("```")[1], re.MULTILINE):
        parents[len(indent) // 2 :] = [name]
        drawn.add("/".join(parents))
    real = {os.path.dirname(path) for path in sources if not path.startswith("tests/")}
    real |= {os.path.dirname(path) or path for path in real}
    return (
        ["the tour does not draw %s/" % name for name in sorted(real - drawn)]
        + ["the tour draws %s/, which does not exist" % name for name in sorted(drawn - real)]
        + [
            "the tour names %s, which does not exist" % name
            for name in re.findall(r"`([\w/*]+\.[ch])`", text)
            if not fnmatch.filter(["/" + path for path in sources], "*/" + name)
        ]
    )


def make_targets():
    """The rules soak-X are not among them: they are run as `make soak NAME=X`."""
    rules = re.findall(r"^([a-z][a-z0-9 -]*):(?!=)", tree.read("GNUmakefile"), re.MULTILINE)
    return AUTOMAKE | {"soak"} | set(" ".join(rules).split())


def soak_names():
    return set(re.findall(r"^soak-([a-z0-9-]+):", tree.read("tests/soaks.mk"), re.MULTILINE))


def program_text():
    """The sources of all programs, with adjacent strings joined."""
    return re.sub(r'"\s*"', "", "".join(tree.read(path) for path in tree.files(".c") if not path.startswith("tests/")))


def test_links_are_not_broken():
    tree.assert_clean(tree.files(".md"), check_links)


def test_make_targets_exist():
    paths = [path for path in tree.files(".md", ".py", ".sh", ".c", ".h") if not path.startswith("tests/lint/")]
    tree.assert_clean(paths, check_targets, make_targets(), soak_names())


def test_unit_tests_and_traces_exist():
    tree.assert_clean(tree.files(".md"), check_tests)


def test_scenarios_exist():
    tree.assert_clean(tree.files(".md"), check_scenarios, scenario_names())


def test_no_two_scenarios_have_the_same_subject():
    names = scenario_names()
    assert not {name for name in names if names.count(name) > 1}


def test_index_lists_every_document():
    tree.assert_none(check_index(tree.files(".md")))


def test_prose_is_wrapped():
    tree.assert_clean(tree.files(".md"), check_width)


def test_no_retired_word_is_used():
    tree.assert_clean(tree.files(".md", ".5", ".8", ".c", ".h"), check_words)


def test_troubleshooting_guide_quotes_real_messages():
    tree.assert_none(check_messages(tree.read("docs/troubleshooting.md"), program_text()))


def test_list_of_metrics_is_complete():
    tree.assert_none(check_metrics(tree.read("docs/reference/metrics.md"), tree.read(METRICS)))


def test_architecture_tour_matches_the_tree():
    tree.assert_none(check_tour(tree.read(TOUR), tree.files(".c", ".h")))


WRONG = {
    "a directory that the tour lacks": lambda: check_tour(tree.read(TOUR), tree.files(".c", ".h") + ["qnetd/new/a.c"]),
    "a missing file in the tour": lambda: check_tour(tree.read(TOUR) + "`nothing.c`", tree.files(".c", ".h")),
    "a missing test": lambda: check_tests("a.md", "`test_lease.c:nobody_wrote_this`"),
    "a missing trace": lambda: check_tests("a.md", "`S99_nothing.trace`"),
    "a missing scenario": lambda: check_scenarios("docs/a.md", "`device_dances`", scenario_names()),
    "a missing scenario in a table": lambda: check_scenarios("a.md", "| fault |\n| `chaos_0_*` |", scenario_names()),
    "a link to nowhere": lambda: check_links("docs/a.md", "see [b](nowhere.md)"),
    "a link to a missing heading": lambda: check_links("docs/a.md", "see [b](README.md#nowhere)"),
    "a document outside the index": lambda: check_index(["docs/a.md"]),
    "a long line": lambda: check_width("a.md", "word " * 21),
    "a retired word": lambda: check_words("a.md", "The packaged arbiter"),
    "an invented message": lambda: check_messages("## By message\n| `out of coffee` | |", program_text()),
    "a metric that is not documented": lambda: check_metrics("", tree.read(METRICS)),
    "a missing target": lambda: check_targets("a.md", "`make coffee`", make_targets(), soak_names()),
    "a second target": lambda: check_targets("a.md", "    make check coffee", make_targets(), soak_names()),
    "the rule of a soak": lambda: check_targets("a.py", "`make soak-sim`", make_targets(), soak_names()),
    "a missing soak": lambda: check_targets("a.md", "`make soak NAME=coffee`", make_targets(), soak_names()),
}


@pytest.mark.parametrize("sample", WRONG)
def test_wrong_sample_is_reported(sample):
    assert WRONG[sample]()
