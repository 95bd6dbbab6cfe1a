/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Formats the device's status as upstream's text (docs/spec/tools.md section 4) or as JSON
 * (docs/reference/json.md). The device must have read its configuration.
 */
#ifndef QUORATE_QDEVICE_STATUS_STATUS_H
#define QUORATE_QDEVICE_STATUS_STATUS_H

#include <stdbool.h>

#include "common/base/buf.h"

struct device;

void status_text(const struct device *device, bool verbose, struct q_buf *out);
void status_json(const struct device *device, struct q_buf *out);

#endif
