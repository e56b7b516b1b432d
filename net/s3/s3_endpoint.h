/* SPDX-License-Identifier: Apache-2.0 */
/* The HTTP addresses of a store and of the services that issue keys. Nothing here connects. */
#ifndef TIDEMARK_BUCKET_S3_ENDPOINT_H
#define TIDEMARK_BUCKET_S3_ENDPOINT_H

#include "s3/s3_profile.h"

enum s3_addressing {
    S3_ADDRESS_AUTO, /* virtual-hosted style for Amazon, and path style elsewhere */
    S3_ADDRESS_PATH,
    S3_ADDRESS_VIRTUAL, /* the bucket is in the host name, if both names allow that */
};

struct s3_place {
    char endpoint[S3_VALUE_SIZE]; /* normalized; "": Amazon S3 */
    char region[S3_VALUE_SIZE];
    enum s3_addressing addressing;
};

/* Normalizes a URL in place to "SCHEME://HOST[:PORT][/PATH]", without a final slash or default
 * port. Returns false if it is not such an HTTP or HTTPS URL. */
bool s3_endpoint_normalize(char *endpoint);
/* Splits a URL into its host and path, which may be empty. It must begin with a normalized endpoint
 * and have no query. */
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
