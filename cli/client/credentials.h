/* SPDX-License-Identifier: Apache-2.0 */
/* The login of the client: a user with a password, a token, or nothing.
 *
 * No flag takes a secret itself, because other users of the machine can read command lines. */
#ifndef TIDEMARK_CLI_CLIENT_CREDENTIALS_H
#define TIDEMARK_CLI_CLIENT_CREDENTIALS_H

#include "base/limits.h"
#include "io/secret_file.h"

/* Where a login comes from. A field is NULL if it is not given. A file takes precedence over a
 * password or token given directly. */
struct credentials_source {
    const char *user;
    const char *password_file, *password;
    const char *token_file, *token;
    bool may_prompt; /* prompt for the password if only a user is given */
};

/* All texts are empty without a login. Either 'token' or 'user' and 'password' are set. */
struct credentials {
    char user[LIMIT_NAME_SIZE_MAX + 1];
    char password[SECRET_FILE_SIZE_MAX + 1];
    char token[SECRET_FILE_SIZE_MAX + 1];
    char authorization[2 * SECRET_FILE_SIZE_MAX]; /* value of the authorization header */
};

/* Loads the login. Returns ERR_INVALID if the given user, password and token do not fit together,
 * or an error of secret_file_read(). */
MUST_CHECK enum err_code credentials_load(const struct credentials_source *source,
                                          struct credentials *out, struct err *e);

/* Reads a line from the terminal on standard input, without echo. */
MUST_CHECK enum err_code credentials_prompt(const char *prompt, char dst[SECRET_FILE_SIZE_MAX + 1],
                                            struct err *e);

#endif
