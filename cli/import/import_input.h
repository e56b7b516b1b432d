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
    int fd; /* owned, unless it is standard input */
    bool regular;
    bool ended;    /* a read has reached the end of the input */
    uint64_t size; /* file size in bytes; 0: unknown */
    uint8_t piece[IMPORT_PIECE_SIZE];
};

/* Opens 'path', or standard input for "-". Returns ERR_IO, with the path in the message. */
MUST_CHECK enum err_code import_input_open(struct import_input *in, const char *path,
                                           struct err *e);
/* Also safe after a failed open, or on a zeroed struct. */
void import_input_close(struct import_input *in);
/* Waits up to 'wait_ms' for input. Returns true if a read would not block. */
bool import_input_is_ready(const struct import_input *in, int wait_ms);
/* Reads the next piece, which is valid until the next call. Blocks until data arrives. Returns
 * ERR_IO on failure. */
MUST_CHECK enum err_code import_input_read(struct import_input *in, struct bytes *piece,
                                           struct err *e);

#endif
