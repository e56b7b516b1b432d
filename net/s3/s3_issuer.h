/* SPDX-License-Identifier: Apache-2.0 */
/* Gets new temporary keys as a plan says: from STS, a program, a container's agent or an instance's
 * metadata service (IMDSv2). A token's file is read each time, because its owner rotates it.
 * Requests for metadata use no proxy. Calls block. Any thread. */
#ifndef TIDEMARK_BUCKET_S3_ISSUER_H
#define TIDEMARK_BUCKET_S3_ISSUER_H

#include <stdatomic.h>

#include "s3/s3_config.h"

/* Makes one attempt to get unexpired keys, and aborts soon after *stop is set. After
 * ERR_UNAVAILABLE a retry may help. Other errors are ERR_PERMISSION, ERR_INVALID and
 * ERR_CANCELLED. */
MUST_CHECK enum err_code s3_issuer_fetch(struct io *io, const struct s3_plan *plan,
                                         const atomic_bool *stop, struct s3_keys *out,
                                         struct err *e);

#endif
