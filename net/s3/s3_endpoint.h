/* SPDX-License-Identifier: Apache-2.0 */
/* The HTTP addresses of a store and of the services that issue keys. Nothing here connects. */
#ifndef TIDEMARK_BUCKET_S3_ENDPOINT_H
#define TIDEMARK_BUCKET_S3_ENDPOINT_H

#include "s3/s3_profile.h"

enum s3_addressing {
    S3_ADDRESS_AUTO, /* the bucket is in the host at Amazon, and in the path elsewhere */
    S3_ADDRESS_PATH,
    S3_ADDRESS_VIRTUAL, /* in the host, if both the bucket and the host allow it */
};

struct s3_place {
    char endpoint[S3_VALUE_SIZE]; /* normalized; "": Amazon S3 */
    char region[S3_VALUE_SIZE];
    enum s3_addressing addressing;
};

/* Turns the text into "SCHEME://HOST[:PORT][/PATH]", without a final slash and without the scheme's
 * own port. False: it is no such URL of HTTP or HTTPS. */
bool s3_endpoint_normalize(char *endpoint);
/* For a URL that begins with a normalized endpoint and has no query. The path may be empty. */
void s3_endpoint_split(struct bytes url, struct bytes *host, struct bytes *path);
/* The domain of Amazon's services in a region, such as "amazonaws.com". */
const char *s3_endpoint_domain(const char *region);

/* Appends the endpoint for a bucket. True: its host names the bucket. Otherwise the caller appends
 * the bucket to the path. */
bool s3_endpoint_put_bucket(const struct s3_place *place, struct bytes bucket, struct buf *out);

/* Whether a container's token may go to this URL: it uses HTTPS, or its host is loopback or an
 * address of the agents of ECS and EKS. */
bool s3_endpoint_suits_container(const char *url);

#endif
