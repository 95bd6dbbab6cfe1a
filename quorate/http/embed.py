#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Writes page.html as C, with a policy that lets browsers run the script that is in it, and no other.

Usage: embed.py page.html >page.c"""
import base64
import hashlib
import re
import sys


def source(page, tag):
    """The source expression of the page's only element of this kind."""
    text = re.search(r"<%s>(.*?)</%s>" % (tag, tag), page, re.DOTALL).group(1)
    return "'sha256-%s'" % base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()


def quoted(text):
    """A string of C; octal escapes, because they end after three digits."""
    return '"%s"' % "".join(
        chr(byte) if 32 <= byte < 127 and byte not in b'"\\?' else "\\%03o" % byte for byte in text.encode()
    )


def main():
    with open(sys.argv[1], encoding="utf-8") as file:
        page = file.read()
    policy = (
        "default-src 'none'; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; "
        "frame-ancestors 'none'; "
        "script-src %s; style-src %s" % (source(page, "script"), source(page, "style"))
    )
    print('#include "quorate/http/page.h"\n\nconst char page_policy[] = %s;\nconst char page_html[] =' % quoted(policy))
    print("\n".join(quoted(line) for line in page.splitlines(keepends=True)) + ";")


main()
