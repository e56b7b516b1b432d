/* SPDX-License-Identifier: Apache-2.0 */
/* Reads one profile of a credentials file or a config file in AWS's format.
 *
 *   [default]                       or [NAME], [profile NAME] or [services NAME]
 *   aws_access_key_id = ...         # a comment
 *   s3 =
 *     endpoint_url = ...            these nested settings count, and that of "sts"
 *     addressing_style = ...
 *
 * Names of settings have any case, and unknown ones are ignored. A value may be in quotes. The text
 * is UTF-8. No message quotes the content. */
#ifndef TIDEMARK_BUCKET_S3_PROFILE_H
#define TIDEMARK_BUCKET_S3_PROFILE_H

#include "base/bytes.h"

enum s3_field {
    S3_KEY_ID,
    S3_SECRET,
    S3_TOKEN,
    S3_REGION,
    S3_ENDPOINT,
    S3_CA_BUNDLE,
    S3_STS_ENDPOINT, /* this and later settings may be repeated, and the last value wins */
    S3_ADDRESSING,
    S3_SERVICES,
    S3_ROLE_ARN, /* this and later settings are about temporary keys */
    S3_SESSION_NAME,
    S3_EXTERNAL_ID,
    S3_DURATION,
    S3_SOURCE_PROFILE,
    S3_CREDENTIAL_SOURCE,
    S3_IDENTITY_FILE,
    S3_PROCESS,
    S3_MFA_SERIAL,
    S3_SSO_ROLE,
    S3_FIELD_COUNT
};

enum { S3_VALUE_SIZE = 8192 }; /* session tokens are long */

struct s3_profile {
    char values[S3_FIELD_COUNT][S3_VALUE_SIZE]; /* "": not given */
};

/* 'name' is that of a profile, or "services NAME".
 * Sets all of *out. ERR_INVALID names a line. ERR_NOT_FOUND: there is no such profile. */
MUST_CHECK enum err_code s3_profile_parse(struct bytes text, const char *name,
                                          struct s3_profile *out, struct err *e);

#endif
