# SPDX-License-Identifier: BSD-3-Clause
# Checks of the tree itself, in TAP, each with wrong samples that it must detect. Add one with:
#   LINT_TESTS += tests/lint/X.py
# They look at the source tree and, for the first build, also at the result.

LINT_TESTS += \
	tests/lint/citations.py \
	tests/lint/documents.py \
	tests/lint/includes.py \
	tests/lint/manpages.py \
	tests/lint/options.py \
	tests/lint/promises.py \
	tests/lint/runner.py \
	tests/lint/scripts.py \
	tests/lint/style.py

if BUILD_EVERYTHING
LINT_TESTS += \
	tests/lint/completion.py \
	tests/lint/install.py \
	tests/lint/services.py \
	tests/lint/symbols.py
endif
