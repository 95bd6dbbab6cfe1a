/* SPDX-License-Identifier: BSD-3-Clause */
/* What --version prints, so that a bug report can name the build and not only the release. */
#ifndef QUORATE_COMMON_OS_VERSION_H
#define QUORATE_COMMON_OS_VERSION_H

/* Describes the build, for example "commit 0123456789ab, static". */
extern const char version_build[];

#endif
