# SPDX-License-Identifier: BSD-3-Clause
"""Checks with `nm` that pure code does no I/O and reads no clock.

Every symbol that a pure library uses must be defined by a pure library, or be in the list below.
"""
import os
import subprocess

import pytest

from build_info import BUILD
from lint import tree

pytestmark = [pytest.mark.quick, pytest.mark.usefixtures("complete_build", "plain_build")]

LIBRARIES = (
    "libwire.a",
    "libcommon.a",
    "libqnetd_logic.a",
    "libqdevice_logic.a",
    "libcore_logic.a",
    "libcerts_logic.a",
    "libquorate_logic.a",
)
ALLOWED = set(
    """
    memchr memmem memcmp memcpy memmove memset explicit_bzero strchr strrchr strcmp strncmp strcasecmp strncasecmp
    strlen strnlen strcpy strncpy stpcpy strcat strncat strstr strspn strcspn strpbrk strsep strtok_r fnmatch
    strtol strtoll strtoul strtoull __isoc23_strtol __isoc23_strtoll __isoc23_strtoul __isoc23_strtoull
    __ctype_b_loc __ctype_tolower_loc __ctype_toupper_loc tolower toupper abs labs llabs
    malloc calloc realloc reallocarray strdup strndup free qsort bsearch tsearch tfind tdelete twalk tdestroy
    snprintf vsnprintf sscanf __isoc99_sscanf __isoc23_sscanf bcmp __popcountdi2 __popcountsi2
    __assert_fail __stack_chk_fail __errno_location _GLOBAL_OFFSET_TABLE_
""".split()
)
FORTIFIED = {"__%s_chk" % name for name in ALLOWED}
ALLOWED_IN_OBJECT = {
    "alloc.o": {"abort", "fputs", "fwrite", "stderr"},  # like assert(), it may write a line and abort
    "target.o": {"curl_free", "curl_url", "curl_url_cleanup", "curl_url_get", "curl_url_set"},
}


def symbols(archive, *options):
    out = subprocess.run(
        ["nm", "--format=posix", *options, archive],
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        check=True,
        text=True,
    ).stdout
    member = ""
    for line in out.splitlines():
        if line.endswith("]:"):
            member = line[line.rindex("[") + 1 : -2]
        elif line.strip():
            yield member, line.split()[0]


def check(archives):
    defined = {name for archive in archives for _, name in symbols(archive, "--defined-only", "--extern-only")}
    return [
        "%s(%s) calls %s" % (os.path.basename(archive), member, name)
        for archive in archives
        for member, name in symbols(archive, "--undefined-only")
        if name not in defined | ALLOWED | FORTIFIED | ALLOWED_IN_OBJECT.get(member, set())
    ]


def sample(directory, name, text):
    """Compiles text into an archive."""
    source, archive = (os.path.join(directory, name + ending) for ending in (".c", ".a"))
    with open(source, "w") as file:
        file.write(text)
    subprocess.run(["cc", "-O2", "-c", "-o", source + ".o", source], check=True)
    subprocess.run(["ar", "cr", archive, source + ".o"], check=True)
    return archive


def test_pure_code_calls_only_pure_code_and_a_short_list():
    tree.assert_none(check([BUILD / name for name in LIBRARIES]))


WRONG = {
    "the clock": "#include <time.h>\nlong f(void) { return (long)time(0); }\n",
    "randomness": "#include <stdlib.h>\nint f(void) { return rand(); }\n",
    "output": '#include <stdio.h>\nvoid f(int i) { printf("%d", i); }\n',
    "exit": "#include <stdlib.h>\nvoid f(void) { exit(1); }\n",
    "abort outside the allocator": "#include <stdlib.h>\nvoid f(void) { abort(); }\n",
    "a library": "int SSL_read(void *);\nint f(void) { return SSL_read(0); }\n",
}


@pytest.mark.parametrize("name", WRONG)
def test_wrong_sample_is_reported(name, tmp_path):
    assert check([sample(tmp_path, "bad", WRONG[name])])


def test_archive_may_have_any_path(tmp_path):
    directory = tmp_path / "Téléchargements [1]"
    directory.mkdir()
    assert check([sample(directory, "bad", WRONG["exit"])]) == ["bad.a(bad.c.o) calls exit"]


def test_accepts_calls_between_pure_libraries(tmp_path):
    one = sample(tmp_path, "one", "int other(void);\nint f(void) { return other(); }\n")
    two = sample(tmp_path, "two", "int other(void) { return 1; }\n")
    tree.assert_none(check([one, two]))
