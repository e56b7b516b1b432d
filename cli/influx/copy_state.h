/* SPDX-License-Identifier: Apache-2.0 */
/* The file that lets an interrupted copy continue.
 *
 *   file:   "TMINFLX1" | entry ... | hash u64                little-endian
 *   entry:  key u64 | next i64
 *
 * A key is a hash of a table's source, target and range, so a run with other arguments finds none.
 * All rows before 'next' are acknowledged. The file is replaced atomically. One thread. */
#ifndef TIDEMARK_CLI_INFLUX_COPY_STATE_H
#define TIDEMARK_CLI_INFLUX_COPY_STATE_H

#include "io/io.h"

/* The caller sets 'io' and 'path', which are borrowed, and zeroes the rest. */
struct copy_state {
    struct io *io;
    const char *path;
    struct buf entries;
};

void copy_state_deinit(struct copy_state *s);
/* Loads the state. A missing file gives an empty state. Returns ERR_CORRUPT if the file is not a
 * valid state file. */
MUST_CHECK enum err_code copy_state_load(struct copy_state *s, struct err *e);
/* Saves the state, or removes the file if the state is empty. */
MUST_CHECK enum err_code copy_state_save(struct copy_state *s, struct err *e);

bool copy_state_get(const struct copy_state *s, uint64_t key, int64_t *next);
void copy_state_set(struct copy_state *s, uint64_t key, int64_t next);
void copy_state_forget(struct copy_state *s, uint64_t key);

#endif
