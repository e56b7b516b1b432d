/* SPDX-License-Identifier: Apache-2.0 */
/* Crash recovery, which wal_open() runs in these steps:
 *
 *   find      list the files, reject those of another log, and recycle those outside the extent
 *   state     store the highest recorded durable LSN in the extent, before any record
 *             is changed (safety-rules.md A3)
 *   replay    classify every slot of every segment, and build the table
 *   decide    local WAL only: apply the recovery mode to the losses
 *   settle    rewrite and sync what may be only in the page cache, and zero a torn
 *             tail (wal_settle.h)
 *   go on     position the writer at the end, and store that end in the extent
 *
 * After a crash in any step, recovery starts over and reaches the same result. */
#ifndef TIDEMARK_WAL_WAL_RECOVERY_H
#define TIDEMARK_WAL_WAL_RECOVERY_H

#include "wal/wal_state.h"

/* 'w' has been initialised from the options and is deinitialised by the caller
 * after an error. */
MUST_CHECK enum err_code wal_recover(struct wal *w, const struct wal_options *options,
                                     struct wal_report *report, struct err *e);
/* Takes only the steps of wal_recover() that read and decide. 'w' is then fit only for
 * wal_abandon(). */
MUST_CHECK enum err_code wal_recovery_check(struct wal *w, const struct wal_options *options,
                                            uint64_t lsn_synced, struct wal_checked *out,
                                            struct err *e);

#endif
