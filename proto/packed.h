/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of a log entry, compressed: the body of a PACKED command (command.h).
 *
 *   body:  method u8 (1 lz4, 2 zstd) | size varint, of the commands | compressed bytes
 *
 * An entry is compressed once, by the node that accepted the writes. The result is the payload that
 * the log checksums and that every replica stores. Any node can read it, whatever its own
 * wal_compression says.
 *
 * A body is untrusted input. Its stated size is checked before memory is allocated, and no decoder
 * writes beyond that size. */
#ifndef TIDEMARK_PROTO_PACKED_H
#define TIDEMARK_PROTO_PACKED_H

#include "base/bytes.h"
#include "base/limits.h"

/* The values of the setting wal_compression, in the order of its choices. */
enum packed_method {
    PACKED_OFF = 0,
    PACKED_LZ4 = 1,
    PACKED_ZSTD = 2,
};

enum {
    PACKED_SIZE_MIN = 256, /* fewer bytes are not worth compressing */
    /* The limit on the uncompressed size. It admits the largest write, which may compress into a
     * single entry. */
    PACKED_SIZE_MAX = LIMIT_MESSAGE_SIZE_MAX + LIMIT_ENTRY_OVERHEAD_SIZE_MAX,
};

/* Compresses 'commands' into a PACKED command and appends that to 'entry'. Returns false, and
 * appends nothing, if compression is off, the input is too small or too large, or it does not
 * shrink enough. */
bool packed_put(struct buf *entry, enum packed_method method, struct bytes commands);
/* Like packed_put(), but compresses any bytes and appends only the body. */
bool packed_put_body(struct buf *body, enum packed_method method, struct bytes plain);
/* Decompresses the body of a PACKED command into *commands. ERR_CORRUPT: the body is malformed. */
MUST_CHECK enum err_code packed_read(struct bytes body, struct buf *commands, struct err *e);

#endif
