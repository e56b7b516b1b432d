/* SPDX-License-Identifier: Apache-2.0 */
/* The content encodings of Prometheus's protocols: Snappy's block format, and zstd. Any thread. */
#ifndef TIDEMARK_PROTO_INGEST_BODY_ENCODING_H
#define TIDEMARK_PROTO_INGEST_BODY_ENCODING_H

#include "base/bytes.h"

enum body_encoding { BODY_PLAIN, BODY_SNAPPY, BODY_ZSTD };

/* Decompresses 'body', replacing the content of 'out'. The encoding must not be BODY_PLAIN.
 * ERR_INVALID: the body is malformed. ERR_RANGE: the result would exceed 'size_max' bytes. */
MUST_CHECK enum err_code body_encoding_unpack(enum body_encoding encoding, struct bytes body,
                                              size_t size_max, struct buf *out, struct err *e);
/* Appends a Snappy block. 'plain' has less than 4 GiB. */
void body_encoding_put_snappy(struct buf *out, struct bytes plain);

#endif
