/* SPDX-License-Identifier: Apache-2.0 */
/* The text of a file that the node parses, read ahead into a queue. The file may be compressed, or
 * in another encoding. */
#ifndef TIDEMARK_CLI_IMPORT_IMPORT_TEXT_H
#define TIDEMARK_CLI_IMPORT_IMPORT_TEXT_H

#include "base/limits.h"
#include "cli/import/import_input.h"
#include "rpc/byte_queue.h"

/* Approximate limit of the read-ahead, in bytes. */
enum { IMPORT_TEXT_SIZE_MAX = LIMIT_MESSAGE_SIZE_MAX - LIMIT_MIB };

struct import_text {
    struct import_input input;
    struct csv_decoder *decoder;
    struct byte_queue queue; /* the caller drops what it has used */
    uint64_t size_read;      /* bytes read from the file so far */
    bool ended;              /* the whole file has been read into the queue */
};

/* Opens 'path', or standard input for "-". *t must be zeroed. 'encoding' may be NULL. */
MUST_CHECK enum err_code import_text_open(struct import_text *t, const char *path,
                                          const char *encoding, struct err *e);
void import_text_close(struct import_text *t); /* also safe after a failed open */
/* Blocks until text arrives, and then queues all that is available. Adds a final newline if the
 * file lacks one. */
MUST_CHECK enum err_code import_text_read(struct import_text *t, struct err *e);

/* Only a regular file can be read twice. */
bool import_text_is_regular(const char *path);
/* Reads all of a regular file, and fails if it is not in the encoding. Other errors are left to the import,
 * which stores the rows before them. */
MUST_CHECK enum err_code import_text_check(const char *path, const char *encoding, struct err *e);

/* Returns the node's name for the unit of a --time-format, or NULL if the format has no unit. */
const char *import_unit_of(const char *time_format);

#endif
