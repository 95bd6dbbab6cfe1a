/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/file.h"
#include "common/os/script.h"
#include "tests/unit/support/unit.h"

static const char *flaw_of(const char *text)
{
    char path[] = "/tmp/quorate-script-XXXXXX";
    int fd = mkstemp(path);
    const char *flaw;

    assert_true(file_write_all(fd, text, strlen(text)));
    close(fd);
    flaw = script_flaw(path);
    unlink(path);
    return flaw != NULL ? flaw : "";
}

TEST(a_spoilt_first_line_is_named)
{
    assert_non_null(strstr(flaw_of("#!/bin/sh\r\necho\r\n"), "carriage return"));
    assert_non_null(strstr(flaw_of("#!/usr/bin/env python3\rprint()\r"), "carriage return"));
    assert_non_null(strstr(flaw_of("\xef\xbb\xbf#!/bin/sh\n"), "byte order mark"));
}

TEST(other_files_have_no_flaw)
{
    assert_string_equal(flaw_of("#!/bin/sh\nprintf '\r\n'\n"), "");
    assert_string_equal(flaw_of("\177ELF\r\n"), "");
    assert_string_equal(flaw_of(""), "");
    assert_null(script_flaw("/"));
    assert_null(script_flaw("/no/such/file"));
}
