# SPDX-License-Identifier: BSD-3-Clause
"""A release's site is complete, has no broken link, and loads nothing from elsewhere."""
import html
import json
import os
import re
import subprocess

import pytest

from lab.guides import blocks, front_page_commands
from lint import tree

pytestmark = [pytest.mark.ci, pytest.mark.xdist_group("site")]


@pytest.fixture(name="site", scope="module")
def site_fixture(tmp_path_factory):
    directory = tmp_path_factory.mktemp("site")
    tarball = tmp_path_factory.mktemp("source") / "quorate-1.2.3.tar.xz"
    tarball.touch()
    subprocess.run([os.path.join(tree.SRC, "packaging/site/build"), directory, tarball], check=True)
    return directory


def pages(site):
    """{path: HTML without comments}. The page for errors is left out, because its links depend on the server."""
    paths = [path for path in site.rglob("*.html") if path.name != "404.html"]
    return {path: re.sub(r"(?s)<!--.*?-->", "", path.read_text(encoding="utf-8")) for path in paths}


def test_sidebar_and_search_have_every_document_and_manual(site):
    sources = [path for path in tree.files(".md", ".5", ".8") if path.startswith("docs/")]
    wanted = {path.removesuffix(".md").replace("README", "index") + ".html" for path in sources}
    sidebar = re.search(r"(?s)<nav.*?</nav>", pages(site)[site / "index.html"])[0]
    indexed = json.loads((site / "search/search_index.json").read_bytes())["docs"]
    assert not wanted - set(re.findall(r'href="(.*?)"', sidebar))
    assert not wanted - {entry["location"] for entry in indexed}


def test_front_page_offers_the_source_and_installs_from_the_repository(site):
    text = pages(site)[site / "index.html"]
    assert 'href="quorate-1.2.3.tar.xz"' in text and 'href="#quick-start">packages' in text
    add_repository, on_arbiter, on_node = front_page_commands(site, "http://host")
    assert add_repository.strip() == "URL=http://host\n" + blocks("docs/howto/install.md")["sh", "repository"].strip()
    assert on_arbiter.startswith("sudo apt install quorate-arbiter &&\n")
    assert on_node.startswith("sudo apt install quorate-device &&\n")


def test_manuals_keep_all_their_sections(site):
    for path in tree.files(".5", ".8"):
        text = (site / f"{path}.html").read_text(encoding="utf-8")
        assert text.count('<div class="manual">') == tree.read(path).count("\n.Sh "), path


def test_links_lead_to_a_file_and_its_heading(site):
    texts = pages(site)
    for path, text in texts.items():
        for name, anchor in set(re.findall(r'(?:href|src)="([^":#]*)#?([^":]*)"', text)):
            target = (path.parent / name).resolve() if name else path
            assert target.exists() and (not anchor or f'id="{anchor}"' in texts[target]), (path, name, anchor)


def test_no_markdown_is_left_unrendered(site):
    for path, text in pages(site).items():
        prose = html.unescape(re.sub(r"(?s)<(code|pre|script)\b.*?</\1>", "", text))
        assert not re.findall(r".*(?:```|\|---|\]\().*", prose), path


def test_nothing_is_loaded_from_elsewhere(site):
    for path in [*site.rglob("*.html"), *site.rglob("*.css")]:
        text = path.read_text(encoding="utf-8")
        assert not re.findall(r"""(?:src=|<link[^>]*href=|url\(|@import )["']?(?:https?:)?//\S+""", text), path
    assert not [path for path in site.rglob("*") if path.is_symlink()]
