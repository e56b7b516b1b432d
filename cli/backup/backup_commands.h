/* SPDX-License-Identifier: Apache-2.0 */
/* What 'tidemark backup' shares with 'tidemark backup prune'. */
#ifndef TIDEMARK_CLI_BACKUP_BACKUP_COMMANDS_H
#define TIDEMARK_CLI_BACKUP_BACKUP_COMMANDS_H

#include "cli/cli.h"

/* Verifies the kept backups of the command's argument, and then prunes as its flags --keep and
 * --archive say. It reports on standard error. */
MUST_CHECK enum err_code backup_commands_prune(struct cli *cli, struct err *e);

#endif
