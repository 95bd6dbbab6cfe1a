# SPDX-License-Identifier: BSD-3-Clause
"""The named code blocks of the documents, for the tests that follow them to the letter."""

import html
import pathlib
import re
import shlex

from . import admin

_SRC = pathlib.Path(__file__).resolve().parents[3]
REPLICATED_DATA = "docs/howto/replicated-data.md"
REBOOTS = "reboot was called"


def blocks(page: str) -> dict[tuple[str, str], str]:
    """{(language, name): text} of the code on that page of the documentation, several of one name joined."""
    found = {}
    text = (_SRC / page).read_text(encoding="utf-8")
    for language, name, body in re.findall(r"^```(\w+) ?(\S*)\n(.*?)^```$", text, re.M | re.S):
        found[language, name] = found.get((language, name), "") + body
    return found


def front_page_commands(site: pathlib.Path, url: str) -> list[str]:
    """The shell blocks of the quick start on a release's front page, as a browser shows them at `url`."""
    text = (site / "index.html").read_text(encoding="utf-8").replace("ADDRESS_OF_THIS_SITE", url)
    section = re.search(r'(?s)<h2 id="quick-start">.*?<h2', text)[0]
    return [html.unescape(block) for block in re.findall(r'(?s)<code class="language-sh">(.*?)</code>', section)]


def promotions_script() -> str:
    """The guide's command that prints the start of a node's log, and its promotions."""
    return 'sudo() { "$@"; }\n' + blocks(REPLICATED_DATA)["sh", "promotions"]


def duplicate_script() -> str:
    """The guide's command that runs redis-cli on a duplicate of a node's data."""
    return 'sudo() { "$@"; }\n' + blocks(REPLICATED_DATA)["sh", "duplicate"]


def reboot_script(service: str) -> str:
    """The guide's command for a reboot, with its check for this service. It prints REBOOTS instead of rebooting.

    Run it only in a sandbox, because it installs the check. As with some systems' sudo, that is not in PATH."""
    guide = blocks(REPLICATED_DATA)
    return f"""export PATH=/usr/sbin:/usr/bin
printf %s {shlex.quote(guide["sh", service])} >/usr/local/sbin/check-replication
chmod +x /usr/local/sbin/check-replication
sudo() {{ "$@"; }}
quorate() {{ {shlex.join(admin.command())} "$@"; }}
reboot() {{ echo {REBOOTS}; }}
{guide["sh", "reboot"].strip()} || true"""
