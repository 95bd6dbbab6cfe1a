# SPDX-License-Identifier: BSD-3-Clause
"""Options: what a program accepts (its tables in the source), what --help shows and what its manual page describes are
the same. Every setting of -S is in the page."""
import functools
import re
import subprocess

import pytest

from build_info import BUILD
from lint import tree

pytestmark = pytest.mark.quick

CERTS = ("certs/tools/tool.c", "common/os/options.c")
DAEMON = ("common/daemon/daemon.c", "common/daemon/daemon.h")
TOOL = ("common/control/tool.c", "common/control/tool.h", "common/os/options.c")
CORE_TOOL = ("common/os/options.c",)
# program: (where its tables are, the arguments that make it show all options)
PROGRAMS = {
    "corosync-qnetd": (("qnetd/settings.c",) + DAEMON, ["-h"]),
    "corosync-qdevice": (("qdevice/settings.c",) + DAEMON, ["-h"]),
    "corosync-core": (("core/settings.c", "core/settings.h"), ["-h"]),
    "corosync-qnetd-tool": (("qnetd/tool/tool.c", "qnetd/tool/tool.h") + TOOL, ["--help"]),
    "corosync-qdevice-tool": (("qdevice/tool/main.c",) + TOOL, ["--help"]),
    "corosync-blackbox": (("core/tools/blackbox.c",) + CORE_TOOL, ["--help"]),
    "corosync-cfgtool": (("core/tools/cfgtool.c",) + CORE_TOOL, ["--help"]),
    "corosync-cmapctl": (("core/tools/cmapctl.c",) + CORE_TOOL, ["--help"]),
    "corosync-cpgtool": (("core/tools/cpgtool.c",) + CORE_TOOL, ["--help"]),
    "corosync-keygen": (("core/tools/keygen.c",) + CORE_TOOL, ["--help"]),
    "corosync-quorumtool": (("core/tools/quorumtool.c",) + CORE_TOOL, ["--help"]),
    "corosync-qnetd-certutil": (("certs/tools/qnetd_main.c",) + CERTS, ["--help"]),
    "corosync-qdevice-net-certutil": (("certs/tools/device_main.c",) + CERTS, ["--help"]),
    "quorate": (
        ("quorate/main.c", "common/os/options.c"),
        ["--help"],
        *(["help", command] for command in tree.quorate_commands()),
    ),
}


def spelled(word):
    return "-" + word if len(word) == 1 else "--" + word


def in_tables(text):
    """Options of all tables of struct option_row."""
    letters = dict(re.findall(r"\b([A-Z_]+) = '(.)'", text))
    found = set()
    for table in re.findall(r"struct option_row (?!advanced)\w+\[\] = \{(.*?)\n *\};", text, re.DOTALL):
        for key, name in re.findall(r" \{('.'|\w[^,}]*),(?: \"([\w-]+)\")?", table):
            letter = key[1] if key.startswith("'") else letters.get(key)
            found |= {spelled(word) for word in (letter, name) if word}
    return found


def in_page(text):
    """What follows .Fl, except for another program's: "Fl x No of Xr program"."""
    found = set()
    for line in re.sub(r"^.* of Xr .*$", "", text, flags=re.MULTILINE).splitlines():
        macro = ""
        for word in line.lstrip(".").split() if line.startswith(".") else []:
            if re.fullmatch(r"[A-Z][a-z]", word):
                macro = word
            elif macro == "Fl" and re.fullmatch(r"[A-Za-z0-9]|-[a-z][a-z-]+", word):
                found.add("-" + word)
    return found


def in_help(text, others=()):
    """-x, --name, and letters grouped in brackets, except those after the names of other programs."""
    for other in others:
        text = re.sub(re.escape(other) + r" --?[a-z-]+", "", text)
    found = {"--" + name for name in re.findall(r"(?<![\w-])--([a-z][a-z-]*)", text)}
    for letters in re.findall(r"(?<![\w-])-([A-Za-z0-9])\b|\[-([A-Za-z0-9]+)\]", text):
        found |= {"-" + letter for letter in "".join(letters)}
    return found


def settings(text):
    """Names of -S."""
    tables = re.findall(r"struct option_row advanced\[\] = \{(.*?)\n *\};", text, re.DOTALL)
    return set(re.findall(r"\{0, \"(\w+)\"", "".join(tables)))


def compare(program, taken, page, shown):
    findings = ["%s accepts %s, but its manual page does not mention it" % (program, option) for option in taken - page]
    findings += [
        "%s does not accept %s, but its manual page mentions it" % (program, option) for option in page - taken
    ]
    if shown is not None:
        findings += ["%s accepts %s, but --help does not mention it" % (program, option) for option in taken - shown]
        findings += ["%s does not accept %s, but --help mentions it" % (program, option) for option in shown - taken]
    return sorted(findings)


def check_document(path, text, taken):
    """Commands in code: the options after our programs' names exist. `taken`: {program: options}."""
    findings = []
    for block in re.findall(r"```.*?```|`[^`\n]+`", text, re.DOTALL):
        for line in block.strip("`").replace("\\\n", " ").splitlines():
            for program, arguments in re.findall(r"(?<![\w/-])(corosync-[a-z-]+)((?: +[^\s|;&#)]+)*)", line):
                findings += [
                    "%s: %s has no option %s" % (path, program, option)
                    for option in re.findall(r" (--?[A-Za-z][\w-]*)", arguments)
                    if program in taken and not known(option, taken[program])
                ]
    return findings


def known(option, taken):
    """--name, -x, or grouped letters, also -xyARGUMENT."""
    return option in taken if option.startswith("--") else option[:2] in taken


def source_of(program):
    return "\n".join(tree.read(path) for path in PROGRAMS[program][0])


def accepted():
    return {program: in_tables(source_of(program)) for program in PROGRAMS}


def shown_by_help(program):
    """None if the build does not have the program."""
    path = BUILD / program / program if (BUILD / program).is_dir() else BUILD / program
    if not path.exists():
        return None
    calls = PROGRAMS[program][1:]
    text = "".join(
        subprocess.run([path, *call], stdout=subprocess.PIPE, text=True, check=False).stdout for call in calls
    )
    return in_help(text, [other for other in PROGRAMS if other != program])


@pytest.mark.parametrize("program", PROGRAMS)
def test_options_page_and_help_agree(program):
    page = tree.read("docs/man/%s.8" % program)
    tree.assert_none(compare(program, in_tables(source_of(program)), in_page(page), shown_by_help(program)))


@pytest.mark.parametrize("program", [program for program, (sources, *_) in PROGRAMS.items() if DAEMON[0] in sources])
def test_each_setting_is_in_the_page(program):
    names, page = settings(source_of(program)), tree.read("docs/man/%s.8" % program)
    assert names
    assert not [name for name in names if not re.search(r"\b%s\b" % name, page)]


def test_options_in_documents_exist():
    tree.assert_clean(tree.files(".md"), check_document, accepted())


def quorate(*words):
    return subprocess.run([BUILD / "quorate/quorate", *words], capture_output=True, text=True, check=False)


@functools.cache
def options_of(command):
    """{name: whether it takes a value}"""
    return dict(re.findall(r"^  (--[a-z-]+)(=?)", quorate("help", command).stdout, re.MULTILINE))


@pytest.mark.parametrize("command", [command for command in tree.quorate_commands() if command != "help"])
def test_command_of_quorate_has_its_own_help_and_options(command):
    assert f"usage: quorate {command} " in quorate(command, "--help").stdout
    own = options_of(command)
    every = {name: value for other in tree.quorate_commands() for name, value in options_of(other).items()}
    for name in every.keys() - own.keys():
        value = "=json" if name == "--format" else "=1" if every[name] else ""
        # The surplus arguments keep the command from running on this host if the option is accepted.
        refused = quorate(name + value, command, *["x"] * 1000)
        assert refused.returncode == 3 and f"{command} has no option {name}." in refused.stderr


@pytest.mark.parametrize("guess, meaning", [("version", "--version"), ("enroll --help", "enrol --help")])
def test_quorate_understands_the_obvious_guess(guess, meaning):
    assert quorate(*guess.split()).stdout == quorate(*meaning.split()).stdout != ""


TABLE = 'struct option_row own[] = {\n    {\'x\', "extra", .flag = 1},\n    {KEY, "more"},\n};\n'
WRONG = {
    "a command with an unknown option": lambda: check_document("x", "`corosync-qnetd-tool --nonsense`", accepted()),
    "an option that the page lacks": lambda: compare("p", in_tables(TABLE), in_page(".It Fl x , -more\n"), None),
    "an option that help lacks": lambda: compare("p", {"-x", "--more"}, {"-x", "--more"}, in_help("[-x]")),
    "an unknown option": lambda: compare("p", {"-x"}, in_page(".Op Fl x\n.Op Fl y Ar file\n"), {"-x"}),
}


@pytest.mark.parametrize("sample", WRONG)
def test_wrong_sample_is_reported(sample):
    assert WRONG[sample]()
