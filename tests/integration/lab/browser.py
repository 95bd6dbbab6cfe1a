# SPDX-License-Identifier: BSD-3-Clause
"""Chromium on a host of the lab, driven over a pipe by the DevTools protocol.

Usage:
    with Browser(host, "http://127.0.0.1:5480/") as browser:
        browser.wait("the title", "document.title === 'x'")
        browser.type("/beta")                     as if by keyboard
        browser.check_clean()                     nothing on the console, nothing loaded from elsewhere
"""

from __future__ import annotations

import base64
import json
import os
import pathlib
from typing import Any

from .host import Host
from .wait import Failure, check, wait_for

PROGRAM = "/usr/bin/chromium"
FLAGS = (
    "--headless",
    "--disable-gpu",
    "--hide-scrollbars",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--remote-debugging-pipe",
    "about:blank",
)
_SHOWN_S = 20
_KEYS = {"\t": ("Tab", 9), "\n": ("Enter", 13)}


class Browser:
    """See the module. `size` in pixels."""

    def __init__(self, host: Host, url: str, size: tuple[int, int] = (1100, 800)) -> None:
        check(os.path.exists(PROGRAM), "Chromium is missing: run `.ci/packages browser`")
        self.urls = []
        self.events = []
        self._last_id = 0
        self._unread = b""
        read_end, self._commands = os.pipe()
        self._answers, write_end = os.pipe()
        # Root, as whom the lab's programs run, cannot use Chromium's own sandbox.
        self.process = host.start(
            [
                "/bin/bash",
                "-c",
                f'exec "$@" 3<&{read_end} 4>&{write_end}',
                "bash",
                PROGRAM,
                "--no-sandbox",
                f"--user-data-dir={host.path('chromium')}",
                *FLAGS,
            ],
            log="chromium",
            pass_fds=(read_end, write_end),
        )
        os.close(read_end)
        os.close(write_end)
        self._session = {}
        target = next(one for one in self.call("Target.getTargets")["targetInfos"] if one["type"] == "page")
        self._session = {
            "sessionId": self.call("Target.attachToTarget", targetId=target["targetId"], flatten=True)["sessionId"]
        }
        for domain in ("Runtime", "Log", "Network", "Page"):
            self.call(f"{domain}.enable")
        self.resize(size)
        self.visit(url)

    def __enter__(self) -> Browser:
        return self

    def __exit__(self, *_: object) -> None:
        os.close(self._commands)
        os.close(self._answers)
        self.process.kill()

    def _next_message(self) -> dict[str, Any]:
        while b"\0" not in self._unread:
            piece = os.read(self._answers, 1 << 20)
            check(piece, f"Chromium has ended: {self.process.text()[-2000:]}")
            self._unread += piece
        message, self._unread = self._unread.split(b"\0", 1)
        return json.loads(message)

    def call(self, method: str, **params: Any) -> dict[str, Any]:
        """One command; returns its result. Events that arrive before it are kept."""
        self._last_id += 1
        os.write(
            self._commands,
            json.dumps({"id": self._last_id, "method": method, "params": params, **self._session}).encode() + b"\0",
        )
        while True:
            message = self._next_message()
            if message.get("id") == self._last_id:
                check("error" not in message, f"{method}: {message}")
                return message["result"]
            self.events.append(message)

    def visit(self, url: str) -> None:
        """Go to this page, unless it is there already."""
        if self.urls[-1:] != [url]:
            self.urls.append(url)
            self.call("Page.navigate", url=url)

    def resize(self, size: tuple[int, int]) -> None:
        """Give the window this width and height, and let the page react."""
        self.call(
            "Emulation.setDeviceMetricsOverride", width=size[0], height=size[1], deviceScaleFactor=1, mobile=False
        )
        self.value("new Promise((resolve) => requestAnimationFrame(resolve))")

    def value(self, expression: str) -> Any:
        """What a JavaScript expression is in the page."""
        result = self.call("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        check("exceptionDetails" not in result, f"{expression}: {result}")
        return result["result"].get("value")

    def text(self) -> str:
        """What the page shows."""
        return self.value("document.body.innerText")

    def wait(self, what: str, expression: str, deadline_s: float = _SHOWN_S) -> None:
        """Wait until an expression is true in the page."""
        try:
            wait_for(f"the page to show {what}", lambda: self.value(expression), deadline_s)
        except Failure as failure:
            raise Failure(f"{failure}; it shows {self.text()}") from None

    def wait_text(self, words: str, deadline_s: float = _SHOWN_S) -> None:
        """Wait until the page shows these words."""
        self.wait(repr(words), f"document.body?.innerText.includes({json.dumps(words)})", deadline_s)

    def type(self, keys: str) -> None:
        """Press these keys, one after the other."""
        for key in keys:
            name, code = _KEYS.get(key, (key, ord(key.upper())))
            described = {"key": name, "windowsVirtualKeyCode": code}
            self.call(
                "Input.dispatchKeyEvent",
                type="keyDown",
                **described,
                **({} if key == "\t" else {"text": key.replace("\n", "\r")}),
            )
            self.call("Input.dispatchKeyEvent", type="keyUp", **described)

    def dark(self, on: bool) -> None:
        """Prefer a dark page, or a light one."""
        self.call(
            "Emulation.setEmulatedMedia",
            features=[{"name": "prefers-color-scheme", "value": "dark" if on else "light"}],
        )

    def screenshot(self, path: str | pathlib.Path) -> None:
        """Write the whole page as PNG."""
        page = self.call("Page.getLayoutMetrics")["cssContentSize"]
        shot = self.call("Page.captureScreenshot", captureBeyondViewport=True, clip={**page, "scale": 1})
        with open(path, "wb") as file:
            file.write(base64.b64decode(shot["data"]))

    def keep_screenshot(self, name: str) -> None:
        """Write the page to this file in the directory Q_SCREENSHOTS, if that is set."""
        if directory := os.environ.get("Q_SCREENSHOTS"):
            self.screenshot(pathlib.Path(directory, name))

    def check_clean(self) -> None:
        """Nobody has complained on the console, and nothing was loaded but from the page's own host."""
        self.value("0")  # what has happened by now has been reported
        faults = [
            event
            for event in self.events
            if event["method"] in ("Runtime.exceptionThrown", "Log.entryAdded", "Runtime.consoleAPICalled")
        ]
        check(not faults, f"on the console: {faults[:3]}")
        loaded = {
            event["params"]["request"]["url"] for event in self.events if event["method"] == "Network.requestWillBeSent"
        }
        check(set(self.urls) <= loaded, f"the page was not loaded: {loaded}")
        foreign = [url for url in loaded if not url.startswith((*self.urls, "data:"))]
        check(not foreign, f"loaded from elsewhere: {foreign}")
