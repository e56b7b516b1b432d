/* SPDX-License-Identifier: Apache-2.0 */
/* A file that holds one password or token.
 *
 * The secret is the file's only line, in UTF-8. A byte order mark before it and blank lines after
 * it are dropped. Blanks in its line belong to the secret. No error message quotes the content. */
#ifndef TIDEMARK_IO_SECRET_FILE_H
#define TIDEMARK_IO_SECRET_FILE_H

#include "io/io.h"

enum { SECRET_FILE_SIZE_MAX = 1024 };

/* Reads the secret from a file or a pipe. Returns ERR_INVALID unless the content is one line of
 * UTF-8. Other errors come from io_read_file(). */
MUST_CHECK enum err_code secret_file_read(struct io *io, const char *path,
                                          char dst[SECRET_FILE_SIZE_MAX + 1], struct err *e);
MUST_CHECK enum err_code secret_file_parse(struct bytes content, char dst[SECRET_FILE_SIZE_MAX + 1],
                                           struct err *e);

#endif
