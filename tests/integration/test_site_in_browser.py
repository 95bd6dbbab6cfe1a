# SPDX-License-Identifier: BSD-3-Clause
"""A release's site in Chromium. As on GitHub Pages, it is not at the root of its server."""

import contextlib
import json
import subprocess
import urllib.parse

import pytest

from build_info import SRC
from lab.browser import Browser
from lab.wait import wait_for

pytestmark = pytest.mark.busy

URL = "http://127.0.0.1:8000/quorate"
FOUND_ON = {
    "--replication-ok": "docs/man/quorate.8.html",
    "stale_node: wait": "index.html",
    "5403/tcp": "index.html",
    "quorum.device.timeout": "docs/man/corosync-qdevice.8.html",
    "Can-Stop": "docs/man/quorate.8.html",
}


@pytest.fixture(scope="module")
def served(tmp_path_factory):
    directory = tmp_path_factory.mktemp("served")
    tarball = directory / "quorate-1.2.3.tar.xz"
    tarball.touch()
    subprocess.run([SRC / "packaging/site/build", directory / "quorate", tarball], check=True)
    return directory


@contextlib.contextmanager
def browse(lab, served):
    """Opens the front page. Afterwards, no request may have failed, and no script."""
    host = lab.host("viewer", {"arb": 100})
    host.start(["/usr/bin/python3", "-m", "http.server", "--bind", "127.0.0.1", "--directory", served])
    wait_for("the port", lambda: host.run(["/usr/bin/ss", "-Hltn", "sport = :8000"]).out, 20)
    with Browser(host, f"{URL}/") as browser:
        load(browser, "")
        yield browser
        browser.check_clean()


def load(browser, page):
    url = f"{URL}/{page}"
    browser.visit(url)
    browser.wait(url, f"location.href === {json.dumps(url)} && !!window.SphinxRtdTheme?.Navigation.navBar")


def search(browser, query):
    """Returns the page of each result, in order."""
    load(browser, f"search.html?q={urllib.parse.quote_plus(query)}")
    browser.wait(f"results for {query!r}", "!document.body.innerText.includes('Searching...')")
    links = browser.value("[...document.querySelectorAll('article a')].map((link) => link.href)")
    return [link.removeprefix(f"{URL}/").partition("#")[0] for link in links]


def wait_in_view(browser, selector):
    browser.wait(
        selector,
        f"""(() => {{
            const element = document.querySelector({json.dumps(selector)});
            const box = element.getBoundingClientRect();
            return document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2) === element;
        }})()""",
    )


def test_site_front_page__knows_its_address_and_needs_no_fonts(lab, served):
    with browse(lab, served) as browser:
        assert browser.value("document.fonts.size") == 0
        icons = browser.value("[...document.all].map((one) => getComputedStyle(one, '::before').content).join()")
        assert not [icon for icon in icons if "\ue000" <= icon <= "\uf8ff"], "these need an icon font"
        assert f"URL={URL}\n" in browser.text()
        browser.resize((390, 800))
        wait_in_view(browser, ".fa-bars")
        browser.value("document.querySelector('.fa-bars').click()")
        wait_in_view(browser, "nav input[name=q]")


@pytest.mark.parametrize("path", [";URL=other.example;x=%2f../", "$(id)%2f../", "&id&%2f../", "'%2f../"])
def test_site_crafted_link__cannot_change_the_install_commands(lab, served, path):
    with browse(lab, served) as browser:
        load(browser, path)
        assert "URL=ADDRESS_OF_THIS_SITE\n" in browser.text()


def test_site_search_box__stays_in_view(lab, served):
    with browse(lab, served) as browser:
        for page in ("docs/man/quorate.8.html", "SECURITY.html"):
            load(browser, page)
            browser.value("document.querySelector('.toctree-l1.current > a').scrollIntoView()")
            wait_in_view(browser, "nav input[name=q]")
            wait_in_view(browser, ".toctree-l1.current > a")


def test_site_search__takes_punctuation_literally(lab, served):
    with browse(lab, served) as browser:
        for query, page in FOUND_ON.items():
            assert page in search(browser, query), query
        for query in ("a:b", "^", "+", "-", "*", "%"):
            search(browser, query)
        for query in ("foo~", ""):
            assert not search(browser, query)


def test_site_ranking__puts_the_specifications_last(lab, served):
    with browse(lab, served) as browser:
        is_specification = [page.startswith("docs/spec/") for page in search(browser, "heuristics")]
        assert set(is_specification) == {False, True}
        assert is_specification == sorted(is_specification)
