/* SPDX-License-Identifier: Apache-2.0 */
/* SCRAM-SHA-256 (RFC 5802, RFC 7677): password verifiers, and both sides of the exchange.
 *
 *   verifier as text:  SCRAM-SHA-256$iterations:salt$stored key:server key     base64
 *
 *   client-first ──► server-first ──► client-final ──► server-final
 *
 * As in PostgreSQL, the user name inside the exchange is ignored, and a password that SASLprep
 * refuses is used as it is. The server offers the channel binding tls-server-end-point
 * (RFC 5929) if it has the hash of its certificate. The client never binds. Any thread. */
#ifndef TIDEMARK_BASE_SCRAM_H
#define TIDEMARK_BASE_SCRAM_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/saslprep.h"
#include "base/secret.h"

#define SCRAM_MECHANISM "SCRAM-SHA-256"
#define SCRAM_MECHANISM_PLUS SCRAM_MECHANISM "-PLUS"

enum {
    SCRAM_ITERATIONS = 4096, /* used for new verifiers; also the accepted minimum */
    SCRAM_ITERATIONS_MAX = 100000,
    SCRAM_SALT_SIZE = 16,
    SCRAM_SALT_SIZE_MAX = 48,
    SCRAM_PASSWORD_SIZE_MAX = 1024,
    SCRAM_MESSAGE_SIZE_MAX = 1024,
};

struct scram_verifier {
    uint32_t iterations;
    uint32_t salt_size;
    uint8_t salt[SCRAM_SALT_SIZE_MAX];
    struct secret_hash stored_key;
    struct secret_hash server_key;
};

/* --- verifiers. Hashing a password takes milliseconds, so keep it off the event loop --- */

/* Makes a verifier with a new salt. Text in the form of a verifier is taken as that verifier, so
 * a client can hash a password itself. ERR_INVALID, ERR_RANGE; no message quotes the password. */
MUST_CHECK enum err_code scram_verifier_make(struct bytes password, struct scram_verifier *out,
                                             struct err *e);
/* Checks a password. Verifiers made with SASLPREP_LEGACY work too. */
bool scram_verifier_accepts(const struct scram_verifier *v, struct bytes password);
/* A verifier for a user that does not exist. It accepts no password, takes as long as a real one,
 * and has the same salt whenever 'seed' and 'name' are the same. */
struct scram_verifier scram_verifier_mock(const struct secret_hash *seed, struct bytes name);

void scram_verifier_put(const struct scram_verifier *v, struct buf *text);
/* Parses the text form of a verifier. Fails with ERR_INVALID or ERR_RANGE. */
MUST_CHECK enum err_code scram_verifier_read(struct bytes text, struct scram_verifier *out,
                                             struct err *e);

/* --- the exchange. Each step appends the next message to 'out'. ERR_INVALID: a malformed
 * message. ERR_PERMISSION: the other side does not know the password --- */

/* The state of either side. It starts as zeros. */
struct scram {
    struct scram_verifier verifier;
    struct buf nonce;      /* a test may preset this side's part of the nonce */
    struct buf transcript; /* the AuthMessage so far */
    struct buf binding;    /* server: in base64, what the client must send as 'c' */
    /* A server sets these before the first step. */
    struct bytes end_point;    /* borrowed certificate hash; empty to offer no channel binding */
    bool binds;                /* the client has chosen SCRAM_MECHANISM_PLUS */
    enum saslprep_rules rules; /* a client may set this before the first step */
};

void scram_deinit(struct scram *s);

MUST_CHECK enum err_code scram_server_first(struct scram *s, const struct scram_verifier *v,
                                            struct bytes client_first, struct buf *out,
                                            struct err *e);
MUST_CHECK enum err_code scram_server_final(struct scram *s, struct bytes client_final,
                                            struct buf *out, struct err *e);

void scram_client_first(struct scram *s, struct buf *out);
MUST_CHECK enum err_code scram_client_final(struct scram *s, struct bytes password,
                                            struct bytes server_first, struct buf *out,
                                            struct err *e);
MUST_CHECK enum err_code scram_client_verify(struct scram *s, struct bytes server_final,
                                             struct err *e);

#endif
