/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the changes of one slot in order. Reading does not advance the slot.
 *
 * A reader keeps nothing of a view between calls, so each call may get a newer view. It then
 * continues where it was. One thread at a time. */
#ifndef TIDEMARK_TSDB_CHANGES_CHANGE_READER_H
#define TIDEMARK_TSDB_CHANGES_CHANGE_READER_H

#include "tsdb/changes/change_decoder.h"
#include "tsdb/changes/slots.h"
#include "tsdb/tsdb.h"

struct change_reader;

/* Opens a reader that starts after 'after_lsn', or after the slot's confirmed LSN if 'after_lsn' is
 * 0. Reads no file. Fails like slots_find_intact(), or with ERR_RANGE if 'after_lsn' is below the
 * confirmed LSN or above the view's index. */
MUST_CHECK enum err_code change_reader_open(const struct tsdb_view *v, struct bytes slot,
                                            uint64_t after_lsn, struct change_reader **out,
                                            struct err *e);
void change_reader_close(struct change_reader *r); /* NULL is fine */
/* Returns the slot as it was when the reader was opened. */
const struct replication_slot *change_reader_slot(const struct change_reader *r);

/* The next change, valid until the next call. *out is NULL if the view has no more. After an error
 * the reader can only be closed. ERR_NOT_FOUND, ERR_STATE: the slot was dropped, is lost, or was
 * advanced past the reader. ERR_CORRUPT, ERR_IO: a part cannot be read. */
MUST_CHECK enum err_code change_reader_next(struct change_reader *r, const struct tsdb_view *v,
                                            const struct change **out, struct err *e);
/* The reader has returned all changes up to this LSN. */
uint64_t change_reader_complete_lsn(const struct change_reader *r);

#endif
