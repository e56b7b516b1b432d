/* SPDX-License-Identifier: Apache-2.0 */
/* A twin is a small record stored in two checksummed copies, "NAME.0" and "NAME.1".
 *
 *   copy:  magic u32 | format u32 | sequence u64 | size u32 | crc32c u32 | payload
 *
 * An update writes and syncs copy 0 before it touches copy 1, so a crash leaves at least one
 * copy intact. The newest intact copy is authoritative. It is an error if both are corrupt. Each
 * copy is zero-padded to IO_TWIN_SIZE bytes and overwritten in place, so no directory entry can
 * be lost.
 *
 * All formats have the same layout. A program checks the format before it writes anything, so
 * raising the format locks out older programs.
 *
 * A twin belongs to one thread. */
#ifndef TIDEMARK_IO_IO_TWIN_H
#define TIDEMARK_IO_IO_TWIN_H

#include "io/io.h"

enum { IO_TWIN_SIZE = 64 * 1024, IO_TWIN_HEADER_SIZE = 24, IO_TWIN_FORMAT_MAX = 7 };

struct io_twin;

/* Opens a twin. Rewrites and syncs both files from the newest intact copy, so that the content
 * that was read is durable. 'magic' identifies the kind of record.
 *
 *   ERR_NOT_FOUND    neither file exists; use io_twin_create()
 *   ERR_CORRUPT      no copy is intact
 *   ERR_IO           no copy is intact, and a read failed
 *   ERR_UNSUPPORTED  a copy has a newer format */
MUST_CHECK enum err_code io_twin_open(struct io *io, const char *dir, const char *name,
                                      uint32_t magic, struct io_twin **out, struct err *e);
/* Appends the payload that io_twin_open() would choose, with the same errors. Writes nothing, so
 * the payload may not be durable yet. */
MUST_CHECK enum err_code io_twin_read(struct io *io, const char *dir, const char *name,
                                      uint32_t magic, struct buf *payload, struct err *e);
/* The same for the format. */
MUST_CHECK enum err_code io_twin_read_format(struct io *io, const char *dir, const char *name,
                                             uint32_t magic, uint32_t *format, struct err *e);
/* Creates both copies, and syncs them and their directory. This is not atomic, so create a
 * directory's twins before the file that marks the directory as in use.
 *
 * Overwrites the remains of an earlier attempt. Returns ERR_EXISTS if the twin was updated after
 * its creation, because its state must not be erased. */
MUST_CHECK enum err_code io_twin_create(struct io *io, const char *dir, const char *name,
                                        uint32_t magic, struct bytes payload, struct io_twin **out,
                                        struct err *e);
/* Replaces the payload durably in both copies. It may have at most IO_TWIN_SIZE -
 * IO_TWIN_HEADER_SIZE bytes. After an error, further writes fail with ERR_STATE and the process
 * must stop. */
MUST_CHECK enum err_code io_twin_write(struct io_twin *t, struct bytes payload, struct err *e);
/* A new twin has format 1. */
uint32_t io_twin_format(const struct io_twin *t);
/* Writes the payload again in a higher format, as io_twin_write() does. The format never falls. */
MUST_CHECK enum err_code io_twin_raise_format(struct io_twin *t, uint32_t format, struct err *e);
/* The current payload; borrowed until the next write or close. */
struct bytes io_twin_payload(const struct io_twin *t);
/* Copies found bad at open (0 or 1), for the operator's report. */
unsigned io_twin_bad_copies(const struct io_twin *t);
void io_twin_close(struct io_twin *t);

#endif
