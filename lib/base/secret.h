/* SPDX-License-Identifier: Apache-2.0 */
/* Tokens, and the handling of secrets, on top of OpenSSL. Any thread.
 *
 *   token:  "tmk_" | 64 hex digits of 32 random bytes
 *
 * A cluster stores only the SHA-256 hash of a token. A token is too long to guess, so its hash
 * needs no salt and takes well under a microsecond. */
#ifndef TIDEMARK_BASE_SECRET_H
#define TIDEMARK_BASE_SECRET_H

#include "base/bytes.h"

enum {
    SECRET_HASH_SIZE = 32,
    SECRET_TOKEN_SIZE = 4 + 64 + 1, /* including the NUL */
};

struct secret_hash {
    uint8_t bytes[SECRET_HASH_SIZE];
};

void secret_random(void *dst, size_t size);
struct secret_hash secret_sha256(struct bytes data);
struct secret_hash secret_hmac(struct bytes key, struct bytes data); /* with SHA-256 */
/* PBKDF2 with HMAC-SHA-256. 'iterations' is at least 1. */
struct secret_hash secret_pbkdf2(struct bytes password, struct bytes salt, uint32_t iterations);
/* Constant-time comparison. Its duration depends only on the sizes. */
bool secret_equal(struct bytes a, struct bytes b);
/* Overwrites memory with zeros in a way that the compiler cannot remove. */
void secret_wipe(void *p, size_t size);

/* Writes a new token and returns its hash, which is secret_sha256() of its text. */
struct secret_hash secret_new_token(char token[SECRET_TOKEN_SIZE]);

void secret_put_base64(struct buf *out, struct bytes data);
/* Appends the decoded bytes. False: 'text' is not padded base64, and nothing was appended. */
bool secret_read_base64(struct bytes text, struct buf *out);

static inline struct bytes secret_bytes(const struct secret_hash *h)
{
    return bytes_of(h->bytes, sizeof h->bytes);
}

#endif
