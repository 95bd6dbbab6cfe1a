# SPDX-License-Identifier: BSD-3-Clause
"""The live page in Chromium, without daemons. Its status comes from facts, as in tests/cases, or is edited here."""

import contextlib
import json
import shutil
import subprocess

import pytest

from build_info import BUILD, SRC
from lab.browser import Browser
from lab.wait import wait_for

pytestmark = pytest.mark.busy

_DESKTOP, _PHONE = (1280, 800), (320, 667)
_LONG_COMMAND = "systemctl disable pacemaker corosync corosync-qdevice && sync"
_PROBE = 'probe "manager": "Pacemaker", "nodes": [{"name": "n1"}, {"name": "n2"}]'
_GUIDE = "/usr/share/doc/quorate/howto/replicated-data.md"

# What a stale node goes through while its administrator takes the way out of the wait.
_WITHHELD = "vote=withheld peers=2 left_s=4294967295 wait=stale current=2"
_WAITING = [f"no-vote {_WITHHELD}"]
_STOPPING, _SILENT, _STOPPED = ["corosync refuses"], ["corosync silent"], ["corosync absent"]
_CONFIRMED = ["pacemaker_is_manual = yes", "device.cause = vote=granted winners=1 newer=2"]
_RESTART = [_STOPPING, _STOPPED, _SILENT, _WAITING, _STOPPED, _WAITING]


def _status(*facts):
    """Returns the status that quorate gives for these lines of tests/cases/README.md."""
    lines = "".join(f"{line}\n" for line in facts)
    return json.loads(subprocess.check_output([BUILD / "tests/cases/run_case", "json"], input=lines, text=True))


def _stale_node(facts):
    probe = 'probe "manager": "Pacemaker", "promotable": true'
    return _status(probe, "missing n2", f"event -9s vote 0 {_WITHHELD}", *facts)


def _runs_on(node):
    return f'then "services": [{{"name": "db", "node": "{node}"}}], "issues": []'


def _finding(name, severity="advice", blocks=None):
    """Returns a finding whose remedy is the command "fix NAME", or these (step, *parts)."""
    blocks = blocks or [(None, "Run ", f"fix {name}", ".")]
    return {
        "id": name,
        "severity": severity,
        "what": f"Something is wrong with {name}.",
        "details": f"Details of {name}.",
        "remedy_parts": blocks[0][1:],
        "remedy_blocks": [{"step": step, "parts": parts} for step, *parts in blocks],
    }


def _event(second, text):
    return {"time": f"2027-01-15T07:00:{second:02}.000+00:00", "name": "node_joined", "node": "n2", "text": text}


class Page:
    """The page in a browser, and the file from which its server takes the status."""

    def __init__(self, browser, directory, server):
        self.browser, self.server = browser, server
        self._directory, self._shown = directory, 0

    def show(self, status):
        """Serves this status, and waits until the page has drawn it."""
        self._shown += 1
        draft = self._directory / "draft"
        draft.write_text(json.dumps({**status, "version": str(self._shown)}), encoding="utf-8")
        draft.rename(self._directory / "status.json")
        self.browser.wait("the status", f"document.querySelector('#version')?.textContent === 'v{self._shown}'")

    def on(self, selector, code):
        """Returns the value of JavaScript code, in which `it` is the first element that the selector finds."""
        return self.browser.value(f"((it) => {code})(document.querySelector({json.dumps(selector)}))")

    def select(self, selector, words):
        """Selects the first occurrence of these words within an element, as with the mouse."""
        self.on(
            selector,
            f"""{{
                const words = {json.dumps(words)}, texts = document.createTreeWalker(it, NodeFilter.SHOW_TEXT);
                while (texts.nextNode() && !texts.currentNode.data.includes(words));
                const text = texts.currentNode, start = text.data.indexOf(words);
                getSelection().setBaseAndExtent(text, start, text, start + words.length);
            }}""",
        )
        assert self.selected() == words

    def selected(self):
        return self.browser.value("getSelection().toString()")

    def focus_copy(self, command):
        self.on(f'[aria-label="Copy {command}"]', "it.focus()")
        assert self.focused() == f"Copy {command}"

    def focused(self):
        return self.browser.value("document.activeElement.ariaLabel")

    def top(self, element):
        """Returns where the element that this JavaScript names is on the screen, once the browser has painted it."""
        painted = "new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))"
        return self.browser.value(f"{painted}.then(() => {element}.getBoundingClientRect().top)")

    def copy(self):
        """Presses Enter, and returns what that has copied, or None."""
        self.browser.value("window.copied = null, document.oncopy = () => { copied = getSelection().toString(); }")
        self.browser.type("\n")
        return self.browser.value("copied")


@contextlib.contextmanager
def _open(lab, status, size=_DESKTOP):
    host = lab.host("viewer", {"arb": 100})
    directory = lab.scratch / "site"
    directory.mkdir()
    shutil.copy(SRC / "quorate/http/page.html", directory / "index.html")
    (directory / "status.json").write_text(json.dumps(status), encoding="utf-8")
    server = host.start(["/usr/bin/python3", "-m", "http.server", "--bind", "127.0.0.1", "--directory", directory])
    wait_for("the port", lambda: host.run(["/usr/bin/ss", "-Hltn", "sport = :8000"]).out, 20)
    with Browser(host, "http://127.0.0.1:8000/", size) as browser:
        page = Page(browser, directory, server)
        page.show(status)
        yield page
        if server.running:
            browser.check_clean()


# ---- what the reader is doing ----


def test_page_arbiter_picture__keeps_a_selection_through_updates_and_a_split(lab):
    whole = _status("arbiter", "cluster alpha n1 votes n2 votes")
    split = _status("arbiter", "cluster alpha n1 votes n2 refused")
    with _open(lab, whole) as page:
        page.select(".picture", "n2")
        for status, group_count in ((whole, 1), (split, 2), (whole, 1)):
            page.show(status)
            assert page.on(".picture", "it.querySelectorAll('.group').length") == group_count
            assert page.selected() == "n2"


def test_page_history__keeps_selection_and_scroll_position_when_rows_come_and_go(lab):
    status = _status()
    events = status["events"] = [_event(second, f"Event {second} happened.") for second in range(50)]
    top = "[...it.children].find((row) => row.textContent.includes('Event 20 ')).getBoundingClientRect().top"
    with _open(lab, status) as page:
        page.on("#events ol", "it.scrollTop = 600")
        page.select("#events", "Event 20")
        before = page.on("#events ol", top)

        # Two rows are equal, and another one has the same time as the selected row.
        events[21:21] = [_event(20, "Its twin happened.")]
        events += [_event(55, "The same happened."), _event(55, "The same happened.")]
        del events[:3]
        page.show(status)
        assert page.selected() == "Event 20"
        texts = page.on("#events ol", "[...it.children].map((row) => row.lastChild.textContent)")
        assert texts == [event["text"] for event in reversed(events)]

        del events[18]
        page.show(status)
        assert page.on("#events ol", top) == pytest.approx(before, abs=1)


def test_page_copy_button__keeps_its_command_or_loses_the_focus(lab):
    status = _status()
    status["findings"] = [_finding("b"), _finding("c")]
    with _open(lab, status) as page:
        page.on("#findings details", "it.open = true")
        page.focus_copy("fix b")
        for names in ("abc", "cab", "bca", "b"):
            status["findings"] = [_finding(name) for name in names]
            page.show(status)
            assert page.copy() == "fix b", f"among the findings {names}"

        status["findings"] = [_finding("b", blocks=[(None, "Run ", "break b", ".")])]
        page.show(status)
        assert page.copy() is None, "after the command has changed"

        page.focus_copy("break b")
        status["findings"] = [_finding("c")]
        page.show(status)
        assert page.copy() is None, "after the finding has ended"


def test_page_folds__stay_as_the_reader_left_them_and_hide_no_focus(lab):
    status = _status()
    silenced = {**_finding("s"), "silenced": True}
    status["findings"] = [silenced]
    with _open(lab, status) as page:
        page.on("#findings details", "it.open = true")
        status["findings"] = [_finding("p", "problem"), _finding("a"), silenced]
        page.show(status)
        assert page.on("#findings", "[...it.children].map((fold) => fold.open)") == [False, True]

        page.focus_copy("fix p")
        page.select("#remedy", "Details of p")
        status["findings"] = [_finding(name, "problem") for name in "klmnp"]
        page.show(status)
        assert "fix p" in page.on("#remedy details", "it.innerText")
        assert (page.focused(), page.selected()) == ("Copy fix p", "Details of p")


def test_page_steps__keep_focus_and_selection_when_another_finding_takes_them_over(lab):
    waiting, stopping, silent, stopped, confirmed = map(
        _stale_node, (_WAITING, _STOPPING, _SILENT, _STOPPED, _CONFIRMED)
    )
    with _open(lab, waiting) as page:
        for status, name, command, words in (
            (stopping, "corosync", "systemctl stop corosync corosync-qdevice pacemaker", "Switch n2 on"),
            (silent, "corosync", "systemctl stop corosync corosync-qdevice pacemaker", "Switch n2 on"),
            (stopped, "corosync", "systemctl stop corosync corosync-qdevice pacemaker", "Switch n2 on"),
            (stopping, "corosync", "systemctl start corosync corosync-qdevice", "See for yourself"),
            (waiting, "no_quorum", "systemctl start corosync corosync-qdevice", "See for yourself"),
            (confirmed, "may_be_stale", "quorate confirm-off n2", "See for yourself"),
        ):
            page.focus_copy(command)
            page.select("#remedy", words)
            page.show(status)
            assert page.on("#remedy li", "it.dataset.key") == name
            assert (page.focused(), page.selected()) == (f"Copy {command}", words)


def test_page_paragraphs__keep_a_selection_when_corosync_stops_and_starts(lab):
    with _open(lab, _stale_node(_WAITING)) as page:
        for words, end in ((_GUIDE, None), ("you can give up", None), (_GUIDE, ".steps code")):
            page.select("#remedy", words)
            if end:
                page.on(end, "getSelection().extend(it.firstChild, it.firstChild.length)")
            selected = page.selected()
            assert selected.startswith(words)
            for facts in _RESTART:
                page.show(_stale_node(facts))
                assert page.selected() == selected, facts


def test_page_reworded_paragraph__keeps_only_the_selection_of_words_that_stay(lab):
    """Only a node whose corosync runs can know that n2 is up, so the words before the guide's path change."""
    peer_is_up = _stale_node([*_WAITING, "device.presence = stale_node=wait current=2 connected=1,2"])
    with _open(lab, peer_is_up) as page:
        page.select("#remedy", _GUIDE)
        for status, words in ((_stale_node(_STOPPED), "Unless n2 is known"), (peer_is_up, "The services must start")):
            page.show(status)
            assert words in page.browser.text()
            assert page.selected() == _GUIDE
        page.select("#remedy", "services must")
        page.show(_stale_node(_STOPPED))
        assert page.selected() == ""


def test_page_equal_paragraphs__keep_the_selection_in_its_own_finding(lab):
    status = _status()
    status["findings"] = [_finding(name, "problem", [(None, "Read the guide.")]) for name in "ab"]
    with _open(lab, status) as page:
        page.select("#remedy [data-key=b]", "the guide")
        del status["findings"][0]
        page.show(status)
        assert page.selected() == "the guide"


_FOCUSED, _SELECTED = "document.activeElement", "getSelection().anchorNode.parentElement"


@pytest.mark.parametrize("size", [_PHONE, _DESKTOP], ids=["phone", "desktop"])
@pytest.mark.parametrize("edge", ["start", "end"])
def test_page_focused_step__stays_where_it_is_on_the_screen(lab, size, edge):
    """The step is at an edge of the screen, or the page is scrolled as far as it goes."""
    with _open(lab, _stale_node(_WAITING), size) as page:
        for command, course in (
            ("systemctl stop corosync corosync-qdevice pacemaker", _RESTART),
            ("quorate confirm-off n2", [*_RESTART, _CONFIRMED]),
        ):
            page.focus_copy(command)
            page.browser.value(f"{_FOCUSED}.scrollIntoView({{block: '{edge}'}})")
            for facts in course:
                before = page.top(_FOCUSED)
                page.show(_stale_node(facts))
                assert page.focused() == f"Copy {command}"
                assert page.top(_FOCUSED) == pytest.approx(before, abs=1), (command, facts)

        before = page.top(_FOCUSED)
        page.server.kill()
        page.browser.wait_text("quorate serve does not answer")
        assert page.top(_FOCUSED) == pytest.approx(before, abs=1)


def test_page_selected_path__stays_where_it_is_on_the_screen(lab):
    with _open(lab, _stale_node(_WAITING), _PHONE) as page:
        page.select("#remedy", _GUIDE)
        for facts in _RESTART:
            before = page.top(_SELECTED)
            page.show(_stale_node(facts))
            assert page.top(_SELECTED) == pytest.approx(before, abs=1), facts


def test_page_scrolled_away__keeps_what_is_in_view_and_not_the_focus(lab):
    second_list = "document.querySelectorAll('.steps')[1]"
    with _open(lab, _stale_node(_WAITING), _PHONE) as page:
        page.focus_copy("systemctl stop corosync corosync-qdevice pacemaker")
        page.browser.value(f"{second_list}.scrollIntoView()")
        for facts in _RESTART:
            before = page.top(second_list)
            page.show(_stale_node(facts))
            assert page.top(second_list) == pytest.approx(before, abs=1), facts

        page.focus_copy("quorate confirm-off n2")
        page.browser.value("scrollTo(0, 0)")
        for facts in _RESTART:
            page.show(_stale_node(facts))
            assert page.top("document.body") == 0, facts


def test_page_end_of_the_steps__leaves_no_blank_space_and_shows_the_next_alarm(lab):
    healthy = _status()
    healthy["findings"] = [_finding("a")]
    with _open(lab, healthy) as page:
        height = page.on("body", "it.offsetHeight")
        for edge in ("start", "end"):
            page.show(_stale_node(_WAITING))
            page.focus_copy("quorate confirm-off n2")
            page.browser.value(f"{_FOCUSED}.scrollIntoView({{block: '{edge}'}})")
            page.show(_stale_node(_CONFIRMED))
            page.show(healthy)
            assert page.on("body", "it.offsetHeight") == height

        page.on("#findings details", "it.open = true")
        page.focus_copy("fix a")
        healthy["findings"].insert(0, _finding("wait", "problem", _PROCEDURE))
        page.show(healthy)
        assert page.top("document.body") == 0


def test_page_ticking_text__keeps_a_selection_beside_the_number(lab):
    status = _status()
    finding = _finding("a", "problem")
    status["findings"] = [finding]
    finding["details"] = "The link to 10.1.0.2 has failed 9 times, says knet."
    with _open(lab, status) as page:
        for count, words in ((10, "10.1.0.2"), (999, "says knet"), (1000, "failed 999 times")):
            page.select("#remedy", words)
            finding["details"] = f"The link to 10.1.0.2 has failed {count} times, says knet."
            page.show(status)
            assert finding["details"] in page.browser.text()
            assert page.selected() == words.replace("999", "1000")


def test_page_clusters__keep_the_focus_when_their_order_changes(lab):
    alpha = "cluster alpha n1 votes n2 votes"
    with _open(lab, _status("arbiter", alpha, "cluster beta n3 votes n4 votes")) as page:
        for name, beta in (("alpha", "n3 votes n4 off"), ("beta", "n3 votes n4 votes")):
            page.on(f"[data-cluster={name}]", "it.focus()")
            page.show(_status("arbiter", alpha, f"cluster beta {beta}"))
            assert page.on("#rows tbody:last-child button", "it.textContent") == name
            assert page.browser.value("document.activeElement.textContent") == name


def test_page_copied__is_said_by_one_button_and_fades(lab):
    status = _status()
    status["findings"] = [_finding(name, "problem", [(None, "Run ", "fix", ".")]) for name in "ab"]
    labels = "[...document.querySelectorAll('.copy')].map((one) => getComputedStyle(one, '::after').content).join()"
    with _open(lab, status) as page:
        # This listener runs just after the page's own, so a slow test cannot miss the label.
        page.browser.value(f"addEventListener('click', () => {{ window.labels = {labels}; }})")
        page.focus_copy("fix")
        assert page.copy() == "fix"
        assert page.browser.value("labels") == '"Copied","Copy"'
        page.browser.wait("Copy again", f"""{labels} === '"Copy","Copy"'""")


# ---- a phone, and a lost server ----

_PROCEDURE = [
    (None, "The wait does not end by itself. If n2 is known to be dead:"),
    (1, "On n1, run ", "quorate confirm-off n2", "."),
    (2, "Check that <b>db</b> runs."),
    (None, "Otherwise, before you switch n2 on:"),
    *((step, "On n1, run ", _LONG_COMMAND, ".") for step in range(1, 11)),
    (None, "See /usr/share/doc/quorate/howto/replicated-data.md."),
]


def _waiting_node():
    status = _status(_PROBE, _runs_on("n1"), "lasts 60", "missing n2", "no-vote vote=withheld wait=stale current=2")
    status["findings"] = [_finding("wait", "problem", _PROCEDURE), _finding("a", "warning"), _finding("b")]
    return status


def _keep_screenshots(browser, name):
    for screen, size in (("desktop", _DESKTOP), ("phone", _PHONE)):
        browser.resize(size)
        for scheme in ("light", "dark"):
            browser.dark(scheme == "dark")
            browser.keep_screenshot(f"{name}-{screen}-{scheme}.png")


def test_page_steps__are_numbered_lists_that_fit_a_phone(lab):
    with _open(lab, _waiting_node(), _PHONE) as page:
        blocks = page.on("#remedy li > div", "[...it.children].map((one) => one.tagName)")
        assert blocks == ["DIV", "P", "OL", "P", "OL", "P"]
        steps = page.on("#remedy", "[...it.querySelectorAll('ol')].map((list) => list.innerText.split('\\n'))")
        assert steps == [
            ["On n1, run quorate confirm-off n2.", "Check that <b>db</b> runs."],
            [f"On n1, run {_LONG_COMMAND}."] * 10,
        ]
        assert page.on("#remedy ol > li", "getComputedStyle(it).listStyleType") == "decimal"
        assert page.on("#remedy", "it.scrollWidth <= it.clientWidth")
        assert page.on("html", "it.scrollWidth") <= _PHONE[0]
        page.focus_copy(_LONG_COMMAND)
        assert page.copy() == _LONG_COMMAND
        _keep_screenshots(page.browser, "steps")


def test_page_copy_target__is_large_enough_for_a_finger(lab):
    with _open(lab, _waiting_node(), _PHONE) as page:
        page.on("#findings details", "it.open = true")
        boxes = page.on("main", "[...it.querySelectorAll('.copy')].map((one) => one.getBoundingClientRect().toJSON())")
        assert min(min(box["width"], box["height"]) for box in boxes) >= 24


# The lowest contrast of any text, as WCAG 2 defines it, and that text. A canvas blends the colours.
_WORST_CONTRAST = """(() => {
    const canvas = document.createElement("canvas").getContext("2d", {willReadFrequently: true});
    const paint = (colour, opacity) => {
        Object.assign(canvas, {fillStyle: colour, globalAlpha: opacity}).fillRect(0, 0, 1, 1);
        const [red, green, blue] = [...canvas.getImageData(0, 0, 1, 1).data].map((byte) => byte / 255)
            .map((value) => value <= .04045 ? value / 12.92 : ((value + .055) / 1.055) ** 2.4);
        return .2126 * red + .7152 * green + .0722 * blue + .05;
    };
    const lineage = (element) => element ? [...lineage(element.parentElement), element] : [];
    const contrast = (element) => {
        let opacity = 1, ground;
        for (const style of lineage(element).map((one) => getComputedStyle(one)))
            ground = paint(style.backgroundColor, opacity *= style.opacity);
        const ink = paint(getComputedStyle(element).color, opacity);
        return Math.max(ink / ground, ground / ink);
    };
    const hasText = (one) => one.matches(".copy") || [...one.childNodes].some((child) => child.data?.trim());
    return [...document.querySelectorAll("body *")].filter((one) => one.checkVisibility() && hasText(one))
        .map((one) => [contrast(one), one.outerHTML]).sort(([a], [b]) => a - b)[0];
})()"""


def test_page_lost_server__stays_readable_and_keeps_the_selection(lab):
    status = _waiting_node()
    status["served_clusters"] = _status("arbiter", "cluster beta n3 votes n4 refused")["served_clusters"]
    with _open(lab, status) as page:
        page.select("#remedy", "Details of wait")
        page.server.kill()
        page.browser.wait_text("quorate serve does not answer")
        for is_dark in (False, True):
            page.browser.dark(is_dark)
            contrast, element = page.browser.value(_WORST_CONTRAST)
            assert contrast >= 4.5, element
        assert page.selected() == "Details of wait"
        _keep_screenshots(page.browser, "lost-server")


# ---- services ----

_DAY = [_PROBE, _runs_on("n1"), "lasts 60"]
_STOPS = 'then "services": [], "issues": [{"name": "db", "cause": "starting"}]'
_FAILOVER = [_STOPS, "lasts 5", _runs_on("n2"), "lasts 60"]
_WAIT = ["core.quorate = no", "lasts 240"]
_RETURN = ["core.quorate = yes", "lasts 10"]
_TOTALS = {
    "No interruptions recorded since 08:00": _DAY,
    "1 interruption since 08:00, about 5 seconds in total": _DAY + _FAILOVER,
    "No interruptions recorded since 08:00; state unknown for 4 minutes": _DAY + _WAIT + _RETURN,
    "1 interruption since 08:00, at least 5 seconds in total; state unknown for 4 minutes": (
        _DAY + _FAILOVER + _WAIT + _RETURN
    ),
    # A later gap takes nothing away from a short interruption that was measured.
    "1 interruption since 08:00, about 5 seconds in total; state unknown for 4 minutes": (
        _DAY + [_STOPS, "lasts 4", _runs_on("n2"), "lasts 60"] + _WAIT + _RETURN
    ),
    # The gap has not ended yet, and then the interruption has not been seen to end either.
    "1 interruption since 08:00, at least 5 seconds in total; state unknown for 8 minutes": (
        _DAY + _FAILOVER + _WAIT + _WAIT
    ),
    "1 interruption since 08:00, at least 60 seconds in total; state unknown for 4 minutes": (
        _DAY + [_STOPS, "lasts 60"] + _WAIT
    ),
    # This node has crashed, and db has failed over meanwhile.
    "1 interruption since 07:45, of unknown length; state unknown for 10 minutes": [
        *("saved -900s running db n1", "saved -600s alive", "reset -60s"),
        *(_PROBE, _runs_on("n2"), "lasts 10"),
    ],
    # Only a part of this gap is in the last 24 hours.
    "No interruptions recorded; state unknown for 23 hours": [
        *("saved -99000s running db n2", "saved -90000s alive", "reset -60s"),
        *(_PROBE, _runs_on("n2"), "lasts 3600"),
    ],
    "Not recorded": [_PROBE, _runs_on("n1")],
}


def test_page_total_of_a_service__is_exact_only_without_a_gap(lab):
    with _open(lab, _status()) as page:
        for total, facts in _TOTALS.items():
            page.show(_status(*facts))
            assert page.on(".service small", "it.textContent") == total
            if "unknown length" in total:
                assert not page.on(".beats", "it.querySelector('.warn, .bad') !== null"), "the bar dates the failover"


def test_page_what_if__has_no_tick_while_the_survivor_cannot_take_the_services(lab):
    standby = 'then "nodes": [{"name": "n1", "unavailable": "is in standby"}, {"name": "n2"}]'
    rows = "[...it.querySelectorAll('.rows > li')].map((row) => `${row.firstChild.classList[1]}: ${row.textContent}`)"
    with _open(lab, _status(_PROBE, _runs_on("n2"))) as page:
        assert "good: If n2 fails, n1 keeps quorum." in page.on("#what-if", rows)
        page.show(_status(_PROBE, _runs_on("n2"), standby))
        assert page.on("#what-if", rows)[:2] == [
            "good: If n1 fails, n2 keeps quorum.",
            "warn: If n2 fails, n1 keeps quorum. But no node can take the services over: n1 is in standby.",
        ]


def test_page_quorate_side__is_not_said_to_be_fit_for_services(lab):
    with _open(lab, _stale_node(_CONFIRMED)) as page:
        assert "may have old data" in page.browser.text()
        assert (
            page.on(".group.good", "[...it.querySelectorAll('p')].map((one) => one.textContent).join('')")
            == "Has quorum"
        )


def test_page_stopped_manager__is_an_outage_but_no_service(lab):
    stopped = 'then "problem": "Pacemaker is not running on this node.", "stopped": true, "nodes": [], "services": []'
    day = [*_DAY, stopped, 'then "issues": [{"name": "Pacemaker", "cause": "no_manager"}]']
    names = "[...it.querySelectorAll('.service b')].map((one) => one.textContent)"
    with _open(lab, _status(*day, "lasts 5")) as page:
        assert page.on("#services", names) == ["db"]
        page.show(_status(*day, "lasts 300"))
        assert page.on("#services", names) == ["db"]
        assert "Pacemaker is down" in page.browser.text()


def test_page_history__shows_a_vote_despite_newer_data(lab):
    waited = ["event -90s vote 0 vote=withheld wait=stale current=2", "event -90s quorum 0"]
    with _open(lab, _status(*waited, "event -9s vote 1 vote=granted newer=2", "event -9s quorum 1")) as page:
        assert "although n2 may have newer data" in page.on("#events", "it.textContent")


def test_page_arbiter__says_where_the_services_are_shown(lab):
    with _open(lab, _status("arbiter", "cluster alpha n1 votes n2 votes")) as page:
        assert "The arbiter does not see the services. They are shown on the nodes." in page.browser.text()
        _keep_screenshots(page.browser, "arbiter-alone")
