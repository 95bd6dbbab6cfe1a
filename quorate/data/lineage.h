/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds out whether a backup and a store on this host come from the same arbiter, even if they share no CA.
 * That is so on either side of a finished CA rollover, and it shows in the record of issued certificates: one
 * side's CA has signed a certificate that the other side has. Only plain files are read, so the store may be
 * damaged, or half way through a restore.
 */
#ifndef QUORATE_QUORATE_DATA_LINEAGE_H
#define QUORATE_QUORATE_DATA_LINEAGE_H

#include "quorate/data/backup.h"

enum lineage {
    LINEAGE_UNKNOWN, /* the store has no certificate that can be read */
    LINEAGE_SAME,
    LINEAGE_OTHER
};

/* Compares the backup with the files in `store`, which is AREA_NSS or AREA_PEM. */
enum lineage lineage_compare(const struct backup *backup, enum area_id store);

#endif
