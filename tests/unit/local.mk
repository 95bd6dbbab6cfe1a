# SPDX-License-Identifier: BSD-3-Clause
# Unit tests: one cmocka program per module, in the directory of its component. Add one to the local.mk there:
#   UNIT_TESTS += tests/unit/common/test_X
#   tests_unit_common_test_X_LDADD = $(PURE_LIBS) $(CMOCKA_LIBS)
# Put a component's library first (libqnetd_logic.a); code that does I/O needs $(SHELL_LIBS) instead of $(PURE_LIBS).
# _SOURCES is needed only if there is more than test_X.c. Include tests/unit/support/unit.h to get cmocka.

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
