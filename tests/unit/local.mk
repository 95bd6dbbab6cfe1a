# SPDX-License-Identifier: BSD-3-Clause
# Unit tests: one cmocka program per module, in the directory of its component. Add its name to the list in the
# local.mk there. All tests of a directory link the same static libraries, and take from them only what they use.
# _SOURCES is needed only if there is more than test_X.c. support/unit.h shows how to write a case.

check_LIBRARIES = libunit.a
libunit_a_SOURCES = tests/unit/support/unit.c

SAMPLES_FLAGS = $(AM_CPPFLAGS) -DSAMPLES='"$(abs_top_srcdir)/tests/samples"'
WIRE_TEXT = tests/unit/support/wire_text.c
TLS_TEST_SOURCES = tests/unit/support/certs.c tests/unit/support/tls_pair.c

include tests/unit/common/local.mk
include tests/unit/qnetd/local.mk
if BUILD_DEVICE
include tests/unit/qdevice/local.mk
endif
if BUILD_CORE
include tests/unit/core/local.mk
endif
include tests/unit/certs/local.mk
include tests/unit/quorate/local.mk
