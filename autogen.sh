#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Make ./configure from configure.ac and Makefile.am (needs autoconf, automake, pkg-config).
set -e
cd "$(dirname "$0")"
mkdir -p build-aux m4
autoreconf --install --warnings=all,no-portability "$@" || .ci/requirements
# After each check, configure removes a core dump named "core". Here that is a directory, and rm would complain.
sed -i 's/rm -f core /rm -f /' configure
