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

/* Starts with only 'io' and 'path' set, which are borrowed. */
struct copy_state {
    struct io *io;
    const char *path;
    struct buf entries;
};

void copy_state_deinit(struct copy_state *s);
/* A missing file is an empty state. ERR_CORRUPT: it is another kind of file. */
MUST_CHECK enum err_code copy_state_load(struct copy_state *s, struct err *e);
/* An empty state removes the file. */
MUST_CHECK enum err_code copy_state_save(struct copy_state *s, struct err *e);

bool copy_state_get(const struct copy_state *s, uint64_t key, int64_t *next);
void copy_state_set(struct copy_state *s, uint64_t key, int64_t next);
void copy_state_forget(struct copy_state *s, uint64_t key);

#endif
