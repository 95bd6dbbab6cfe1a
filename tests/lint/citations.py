#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Citations: every page that comments, scripts and documents cite exists, and so do the cited sections."""
import os
import re

import tree

SPEC = "docs/spec"
PAGE = re.compile(r"(?<![\w/.*-])((?:\.\./|[\w-]+/)*[\w-]+\.md)\b[`)]?")
# What may follow a page: "section 4", "sections 1, 2.1 and 3 to 5", "§4.2". Letters are left to the reader.
NUMBER = r"§?\d+(?:\.\d+)*"
SECTIONS = re.compile(r"(?:,? (?:sections?|§)? ?)(%s(?:(?:,? and|,? to|,) %s)*)" % (NUMBER, NUMBER))
HEADING = re.compile(r"^#+ (\d+(?:\.\d+)*)\.? ", re.MULTILINE)
OWN = re.compile(r"§(\d+(?:\.\d+)*)")
# How a comment continues on its next line.
FOLD = re.compile(r"\n[ \t]*(?:\*(?!/)|#|//)?[ \t]*")


def find_page(path, name):
    """A page is cited by its path from the top, by its path from the citing file's directory, or by its name alone."""
    for directory in ("", os.path.dirname(path), SPEC, "docs", "docs/design", "docs/howto", "docs/reference"):
        found = os.path.normpath(os.path.join(directory, name))
        if os.path.isfile(os.path.join(tree.SRC, found)):
            return found
    return None


def sections_of(page):
    return set(HEADING.findall(tree.read(page)))


def check_citations(path, text):
    findings = []
    text = FOLD.sub(" ", text)
    for match in PAGE.finditer(text):
        page = find_page(path, match.group(1))
        if not page:
            findings.append("%s: there is no %s" % (path, match.group(1)))
        cited = SECTIONS.match(text, match.end())
        if cited and page and page.startswith(SPEC + "/"):
            findings += [
                "%s: %s has no section %s" % (path, page, number)
                for number in re.findall(r"\d+(?:\.\d+)*", cited.group(1))
                if number not in sections_of(page)
            ]
    return findings


def check_own(path, text):
    """A § in a specification refers to its own section, unless it follows the name of another page."""
    text = re.sub(r"[\w-]+\.md`? §[\d., §]*(?:(?:and|to) §[\d.]+)?", "", FOLD.sub(" ", text))
    return ["%s: has no section %s" % (path, number) for number in OWN.findall(text) if number not in sections_of(path)]


def main():
    with tree.Tap() as tap:
        texts = {
            path: tree.read(path)
            for path in tree.files(".c", ".h", ".py", ".md", ".mk", ".am", ".sh", ".trace")
            if not path.startswith("tests/lint/")
        }  # these have wrong samples
        tree.tell(
            tap,
            "cited pages and sections exist",
            [finding for path in texts for finding in check_citations(path, texts[path])],
        )
        tree.tell(
            tap,
            "specifications refer to existing sections of their own",
            [finding for path in texts if path.startswith(SPEC) for finding in check_own(path, texts[path])],
        )
        page = SPEC + "/tools.md"
        samples = (
            ("a missing page", "see docs/spec/nothing.md"),
            ("a missing section", "(%s section 99)" % page),
            ("one of several sections, on the next line", "/* (%s sections 1,\n * 2.1 and 99.1.) */" % page),
            ("a section of a page cited by its name alone", "tools.md section 99"),
        )
        for name, text in samples:
            tree.tell_sample(tap, name, check_citations("a.c", text))
        tree.tell_sample(tap, "a missing section of the page itself", check_own(page, "as in §99"))


main()
