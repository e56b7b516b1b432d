/* SPDX-License-Identifier: Apache-2.0 */
/* What the commands `cert create` and `cluster init` share. */
#ifndef TIDEMARK_CLI_COMMAND_SETUP_COMMANDS_H
#define TIDEMARK_CLI_COMMAND_SETUP_COMMANDS_H

#include <sys/types.h>

#include "cli/commands.h"

#define CA_KEY_FILE "ca.key"

enum { CA_DAYS = 3650, PUBLIC_MODE = 0644, SECRET_MODE = 0600 };

extern const struct cli_commands commands_of_cluster;

/* Writes a file through a private temporary file, so that other users can never read a key and a
 * reloading node never sees a partial file. A replaced file keeps its owner, so that the node can
 * read a file that root has renewed. */
MUST_CHECK enum err_code setup_write_file(const char *dir, const char *name, const struct buf *text,
                                          mode_t mode, struct err *e);

#endif
