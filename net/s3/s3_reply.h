/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the XML bodies of the responses of S3 and STS, and says what a refusal means.
 *
 * An error has our advice, the store's code and request id, and the store's own message. That
 * message can repeat a key or a token, so any word that contains part of a secret is hidden. */
#ifndef TIDEMARK_BUCKET_S3_REPLY_H
#define TIDEMARK_BUCKET_S3_REPLY_H

#include "io/object_store.h"

enum { S3_SECRETS_MAX = 3 };

struct s3_refusal {
    long status;
    struct bytes body;
    const char *region; /* the header x-amz-bucket-region; may be NULL */
    /* The request's secrets, to redact from messages; each may be NULL. */
    const char *secrets[S3_SECRETS_MAX];
};

enum s3_cause {
    S3_OTHER_CAUSE,
    S3_THROTTLED,  /* the server asks for fewer requests */
    S3_STALE_KEYS, /* new temporary keys may help */
    S3_DENIED,     /* the keys are valid, but lack a permission */
};

/* Appends the text of the first element of that name below the root. False: the body is not XML,
 * or has no such element. */
bool s3_reply_field(struct bytes body, const char *name, struct buf *out);
/* Parses a time like "2009-10-12T17:50:30.000Z", or with an offset such as +01:00. */
bool s3_reply_time(struct bytes text, int64_t *time_s);
/* Adds a ListObjectsV2 page to the listing, and replaces the continuation token. 'key_prefix' is
 * the request's prefix. Returns false and changes nothing if the body is not a valid page. */
bool s3_reply_page(struct bytes body, struct bytes key_prefix, struct object_page *page);

enum s3_cause s3_reply_cause(const struct s3_refusal *r);
/* Converts a store's error response to an error code of object_store.h. It never returns ERR_OK. */
MUST_CHECK enum err_code s3_reply_error(const struct s3_refusal *r, struct err *e);
/* Like s3_reply_error(), for the credential service named 'peer', whose body may also be JSON or
 * plain text. Returns ERR_UNAVAILABLE or ERR_PERMISSION. */
MUST_CHECK enum err_code s3_reply_issuer_error(const struct s3_refusal *r, const char *peer,
                                               struct err *e);
/* Whether the texts of two errors are equal up to a request id, which differs in each retry. */
bool s3_reply_is_repeat(const char *text, const char *earlier);

#endif
