/* SPDX-License-Identifier: Apache-2.0 */
/* The texts inside gRPC's headers: grpc-timeout, grpc-status, grpc-message.
 *
 *   grpc-timeout:  1 to 8 digits, then H, M, S, m, u or n
 *   grpc-message:  UTF-8; bytes outside 0x20..0x7e and '%' as %XX */
#ifndef TIDEMARK_RPC_GRPC_TEXT_H
#define TIDEMARK_RPC_GRPC_TEXT_H

#include <stdbool.h>

#include "base/bytes.h"
#include "rpc/grpc_status.h"

/* Parses grpc-timeout into milliseconds, rounded up. Returns false if it is malformed. */
bool grpc_timeout_parse(struct bytes text, uint64_t *ms);
enum { GRPC_TIMEOUT_TEXT_SIZE = 12 };
/* Formats grpc-timeout in the finest unit that fits. A longer time is clamped to the maximum. */
void grpc_timeout_format(char dst[GRPC_TIMEOUT_TEXT_SIZE], uint64_t ms);

/* Parses grpc-status. Returns false if it is not a number. An undefined number gives
 * GRPC_UNKNOWN. */
bool grpc_status_parse(struct bytes text, enum grpc_status *status);

/* Appends the percent-encoded message, without a terminating NUL. At most 'size_max' bytes are put,
 * never part of a character. A byte that is not valid UTF-8 becomes '?'. */
void grpc_message_encode(struct buf *out, const char *message, size_t size_max);
/* Decodes grpc-message into a NUL-terminated string, truncated if necessary. An invalid escape is
 * copied literally. */
void grpc_message_decode(struct bytes text, char *dst, size_t dst_size);

#endif
