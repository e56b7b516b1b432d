/* SPDX-License-Identifier: Apache-2.0 */
/* Signs requests with AWS Signature Version 4. The signature covers the method, the host, the path,
 * the query, the time and the SHA-256 of the body, so the store refuses a damaged body. */
#ifndef TIDEMARK_BUCKET_S3_SIGNER_H
#define TIDEMARK_BUCKET_S3_SIGNER_H

#include "s3/s3_keys.h"

struct s3_signed {
    const char *method;
    struct bytes host;  /* with its port, if the endpoint names one */
    struct bytes path;  /* already percent-encoded */
    struct bytes query; /* escaped NAME=VALUE pairs, sorted by name and joined by & */
    struct bytes body;
    int64_t time_s;
    const char *region;
    const char *service;        /* "s3" or "sts" */
    const char *content_header; /* a further line "content-NAME:value" to sign; NULL: none */
};

/* Appends the text with %XX for all but the unreserved characters and, in a path, the slash. */
void s3_signer_escape(struct bytes text, bool is_path, struct buf *out);
/* Appends the header lines "name:value" that the request needs, each with a zero byte after it. */
void s3_signer_put_headers(const struct s3_keys *keys, const struct s3_signed *request,
                           struct buf *out);

#endif
