/* SPDX-License-Identifier: Apache-2.0 */
/* The temporary keys that the stores of a process share, and their renewal.
 *
 *   issued ──── fresh ────► due ──── still used ────► spent ──► expired
 *
 * Keys are due 5 minutes before they expire, and spent 1 minute before. Keys that are issued for a
 * short time are due after half of it, and spent after nine tenths.
 *
 * A request that finds them due starts a thread that gets new ones (s3_issuer.h), and goes on with
 * the old ones. Only a request that finds no keys, or spent keys, waits for that thread. One such
 * thread runs at a time, and after a failure the next one starts only after a pause. Any thread. */
#ifndef TIDEMARK_BUCKET_S3_CREDENTIALS_H
#define TIDEMARK_BUCKET_S3_CREDENTIALS_H

#include "io/object_store.h"
#include "s3/s3_config.h"

/* Takes the io and the warning function from the sources. The caller owns the result. */
struct s3_credentials *s3_credentials_open(const struct s3_sources *sources);
/* Call it after closing all stores that use the credentials. It stops a running renewal. Accepts
 * NULL. */
void s3_credentials_close(struct s3_credentials *c);

/* Returns current keys, waiting for a renewal if necessary. A changed plan discards the cached
 * keys. Cancelling 'waiter' ends the wait but not the renewal. The errors are those of
 * s3_issuer_fetch(). */
MUST_CHECK enum err_code s3_credentials_get(struct s3_credentials *c, const struct s3_plan *plan,
                                            const struct object_store *waiter, struct s3_keys *out,
                                            struct err *e);
/* Discards keys that the store has rejected. Returns true if s3_credentials_get() may now give
 * other keys. This happens at most once in ten seconds, because new keys may be rejected too. */
bool s3_credentials_discard(struct s3_credentials *c, const struct s3_keys *keys);

/* Passes a warning about the configuration on, unless it is empty or the same as the last one. */
void s3_credentials_warn(struct s3_credentials *c, const char *text);

#endif
