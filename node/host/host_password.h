/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the password of the first admin: in --admin-password-file, or in --generated-password-file.
 *
 * The generated file is durable before the data directory is created. So a first start that is
 * interrupted leaves either a new directory, or a password that the next start uses. */
#ifndef TIDEMARK_NODE_HOST_HOST_PASSWORD_H
#define TIDEMARK_NODE_HOST_HOST_PASSWORD_H

#include "base/scram.h"
#include "node/config/config.h"

/* Sets *found, and *out if it is true. Blocks on the disk. */
MUST_CHECK enum err_code host_password_find(const struct config *c, struct io *io,
                                            const struct log *log, bool *found,
                                            struct scram_verifier *out, struct err *e);

#endif
