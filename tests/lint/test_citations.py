# SPDX-License-Identifier: BSD-3-Clause
"""Citations: every page that comments, scripts and documents cite exists, and so do the cited sections."""
import os
import re

import pytest

from lint import tree

pytestmark = pytest.mark.quick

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


def citing_files():
    """Not the lints, which have wrong samples."""
    paths = tree.files(".c", ".h", ".py", ".md", ".mk", ".am", ".sh", ".trace")
    return [path for path in paths if not path.startswith("tests/lint/")]


def test_cited_pages_and_sections_exist():
    tree.assert_clean(citing_files(), check_citations)


def test_specifications_refer_to_existing_sections_of_their_own():
    tree.assert_clean([path for path in citing_files() if path.startswith(SPEC)], check_own)


WRONG = {
    "a missing page": "see docs/spec/nothing.md",
    "a missing section": "(docs/spec/tools.md section 99)",
    "one of several sections, on the next line": "/* (docs/spec/tools.md sections 1,\n * 2.1 and 99.1.) */",
    "a section of a page cited by its name alone": "tools.md section 99",
}


@pytest.mark.parametrize("sample", WRONG)
def test_wrong_sample_is_reported(sample):
    assert check_citations("a.c", WRONG[sample])


def test_finds_a_missing_section_of_the_page_itself():
    assert check_own(SPEC + "/tools.md", "as in §99")
