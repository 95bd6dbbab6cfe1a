# SPDX-License-Identifier: BSD-3-Clause
"""quorate serve behind Debian's nginx, set up as docs/howto/hardening.md says."""

import base64
import http.client

import pytest

from build_info import UPSTREAM
from lab.guides import blocks
from lab.serve import GUEST, STARTED_S, start
from lab.wait import wait_for

_GUIDE = "docs/howto/hardening.md"
_CONFIG = """daemon off; master_process off; user root; pid /run/nginx.pid; events {{}}
http {{ access_log off; {paths} server {{ listen 80; {recipe} }} }}"""
_TEMPORARY = " ".join(f"{name}_temp_path /run/{name};" for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))


def _start_nginx(host):
    config = host.path("output", "nginx.conf")
    config.with_name("quorate.passwd").write_text("admin:{PLAIN}secret\n")
    config.with_name("proxy_params").write_text((UPSTREAM / "etc/nginx/proxy_params").read_text())
    recipe = blocks(_GUIDE)["nginx", "proxy"].replace("/etc/nginx", str(config.parent))
    config.write_text(_CONFIG.format(paths=_TEMPORARY, recipe=recipe))
    host.start(["/usr/sbin/nginx", "-e", "stderr", "-c", config])


def _get(address, path, login=b"admin:secret"):
    """Returns the status and the text. The status is 0 if there is no connection."""
    connection = http.client.HTTPConnection(address, timeout=20)
    headers = {"Host": "status.example", "Authorization": f"Basic {base64.b64encode(login).decode()}"}
    try:
        connection.request("GET", path, headers=headers)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    except ConnectionError:
        return 0, ""
    finally:
        connection.close()


@pytest.mark.ci
@pytest.mark.parametrize("has_option", [True, False])
def test_proxy_of_the_guide__serves_the_page_or_names_the_missing_option(lab, has_option):
    """With the guide's option, the page is served after a login. Without it, the answer names that option."""
    host, address = lab.host("web", {"lan": 1}), lab.wires.address("lan", 1)
    option = blocks(_GUIDE)["sh", "proxy-options"].split('"')[1]
    lab.wires.attach("lan", GUEST)
    start(host, *[option] * has_option)
    _start_nginx(host)
    wanted = 200 if has_option else 421
    wait_for(f"status {wanted}", lambda: _get(address, "/status.json")[0] == wanted, STARTED_S)
    assert ("<title>Quorate" if has_option else option) in _get(address, "/")[1]
    assert _get(address, "/status.json", b"admin:wrong")[0] == 401
