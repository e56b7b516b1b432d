/* SPDX-License-Identifier: Apache-2.0 */
/* Temporary files without a name. The system frees their space when they are closed or the process
 * ends, and no backup or check of a directory sees them. Any thread. */
#ifndef TIDEMARK_IO_UNLINKED_FILE_H
#define TIDEMARK_IO_UNLINKED_FILE_H

#include "io/io.h"

/* Creates 'dir' if it is missing, creates the file 'name' in it, and unlinks that file. A crash can
 * leave the name of an empty file. The caller closes *out. */
MUST_CHECK enum err_code unlinked_file_create(struct io *io, const char *dir, const char *name,
                                              struct file **out, struct err *e);
/* ERR_NO_SPACE if 'size' more bytes in 'dir' would leave less than the log's 'reserve' free. */
MUST_CHECK enum err_code unlinked_file_check_space(struct io *io, const char *dir, uint64_t size,
                                                   uint64_t reserve, struct err *e);

#endif
