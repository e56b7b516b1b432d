/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the input of an import in pieces, from a file or from a pipe.
 *
 *   import_input_open ──► import_input_read ... until 'ended' ──► import_input_close
 */
#ifndef TIDEMARK_CLI_IMPORT_IMPORT_INPUT_H
#define TIDEMARK_CLI_IMPORT_IMPORT_INPUT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

enum { IMPORT_PIECE_SIZE = 64 * 1024 };

struct import_input {
    int fd; /* owned, unless it is that of the standard input */
    bool regular;
    bool ended;    /* the last piece was empty: nothing follows */
    uint64_t size; /* of the file; 0: not known */
    uint8_t piece[IMPORT_PIECE_SIZE];
};

/* "-" is the standard input. ERR_IO names the path. */
MUST_CHECK enum err_code import_input_open(struct import_input *in, const char *path,
                                           struct err *e);
void import_input_close(struct import_input *in); /* also after a failed open, or one of zeros */
/* Whether the next read would not wait. */
bool import_input_is_ready(const struct import_input *in, int wait_ms);
/* The next bytes, valid until the next call. Waits for some. ERR_IO. */
MUST_CHECK enum err_code import_input_read(struct import_input *in, struct bytes *piece,
                                           struct err *e);

#endif
