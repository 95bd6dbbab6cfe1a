/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/version.h"

#ifdef Q_STATIC
const char version_build[] = "commit " Q_COMMIT ", static";
#else
const char version_build[] = "commit " Q_COMMIT;
#endif
