/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the store, and where its keys come from. The first source that has a value wins:
 *
 *   1. the file that the caller names; then it alone says where the keys come from
 *   2. the variables AWS_*
 *   3. AWS_SHARED_CREDENTIALS_FILE, or ~/.aws/credentials
 *   4. AWS_CONFIG_FILE, or ~/.aws/config
 *
 * A key, its secret and its token always come from one source. Only if no source has keys, the
 * first of these gives temporary ones:
 *
 *   a. the profile's role_arn with source_profile or credential_source
 *   b. a web identity, from the variables or else from the profile
 *   c. the profile's credential_process
 *   d. the container's endpoint
 *   e. the instance's role, if the caller allows it
 *
 * As in AWS's tools, a profile's role wins over its own keys, a section of services wins over its
 * endpoint, and a missing profile is an error.
 *
 * Loading only reads files: it makes no request and runs no program. No message quotes a secret. */
#ifndef TIDEMARK_BUCKET_S3_CONFIG_H
#define TIDEMARK_BUCKET_S3_CONFIG_H

#include "io/object_url.h"
#include "s3/s3_endpoint.h"
#include "s3/s3_keys.h"

enum { S3_ROLES_MAX = 5, S3_ROLE_VALUE_SIZE = 2049 };

struct s3_credentials;

struct s3_sources {
    struct io *io;
    const char *(*environment)(const char *name); /* reads environment variables; may be NULL */
    const char *file;                             /* borrowed; NULL or "": none */
    bool allows_instance_role;
    /* Receives warnings, on the thread that makes a request. May be NULL. */
    void (*warn)(void *context, const char *text);
    void *context;
    /* Shared cache of temporary keys; borrowed; NULL: one per store. */
    struct s3_credentials *credentials;
};

enum s3_key_source {
    S3_FROM_KEYS,
    S3_FROM_WEB_IDENTITY, /* a token that STS exchanges for the first role's keys */
    S3_FROM_PROCESS,
    S3_FROM_CONTAINER,
    S3_FROM_INSTANCE,
};

struct s3_role {
    char arn[S3_ROLE_VALUE_SIZE];
    char session_name[S3_ROLE_VALUE_SIZE];
    char external_id[S3_ROLE_VALUE_SIZE]; /* may be empty, as may duration_s */
    char duration_s[S3_ROLE_VALUE_SIZE];
};

/* How to get keys. All its unused bytes are zero, so equal plans have equal bytes. */
struct s3_plan {
    enum s3_key_source source;
    struct s3_keys keys;         /* the static keys, for S3_FROM_KEYS */
    char address[S3_VALUE_SIZE]; /* the credential_process command, or the metadata service's URL */
    char token[S3_VALUE_SIZE];   /* authorization token for a container's credential endpoint */
    char token_file[S3_VALUE_SIZE]; /* file with the container's or web identity's token */
    /* A chain of roles, assumed from the last down to roles[0]. */
    struct s3_role roles[S3_ROLES_MAX];
    size_t role_count;
    char sts_endpoint[S3_VALUE_SIZE]; /* normalized, if there are roles */
    char region[S3_VALUE_SIZE];
    char ca_bundle[S3_VALUE_SIZE];
};

struct s3_config {
    struct s3_place place;
    struct s3_plan plan;
    char warning[ERR_TEXT_SIZE]; /* names a setting that has no effect; may be empty */
};

/* The caller owns *out. ERR_PERMISSION: there are no credentials. ERR_INVALID: a source is
 * unreadable or wrong. */
MUST_CHECK enum err_code s3_config_load(const struct s3_sources *sources, struct s3_config **out,
                                        struct err *e);
void s3_config_close(struct s3_config *c); /* wipes the secrets; accepts NULL */

#endif
