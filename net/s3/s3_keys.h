/* SPDX-License-Identifier: Apache-2.0 */
/* The keys that sign a request, and the documents in which temporary ones are issued. No message
 * quotes a document. */
#ifndef TIDEMARK_BUCKET_S3_KEYS_H
#define TIDEMARK_BUCKET_S3_KEYS_H

#include "s3/s3_profile.h"

struct s3_keys {
    char id[S3_VALUE_SIZE];
    char secret[S3_VALUE_SIZE];
    char token[S3_VALUE_SIZE]; /* may be empty */
    int64_t expiry_s;          /* in Unix seconds; 0: the keys never expire */
};

enum s3_keys_format {
    S3_KEYS_OF_PROCESS,  /* JSON with Version 1, AccessKeyId, SecretAccessKey and SessionToken */
    S3_KEYS_OF_METADATA, /* JSON with Token in place of SessionToken, and without a version */
    S3_KEYS_OF_STS,      /* XML with the same field names as S3_KEYS_OF_PROCESS */
};

/* Parses a credentials document, which may include Expiration. The keys in *out are safe to put in
 * an HTTP header. Returns ERR_INVALID if it is malformed. */
MUST_CHECK enum err_code s3_keys_parse(struct bytes text, enum s3_keys_format format,
                                       struct s3_keys *out, struct err *e);
/* Whether the keys have only visible ASCII characters. */
bool s3_keys_are_visible(const struct s3_keys *keys);

/* Overwrites and frees a buffer that has held a secret. */
void s3_wipe(struct buf *b);

#endif
