/* SPDX-License-Identifier: Apache-2.0 */
/* What 'tidemark backup' shares with 'tidemark backup prune'. */
#ifndef TIDEMARK_CLI_BACKUP_BACKUP_COMMANDS_H
#define TIDEMARK_CLI_BACKUP_BACKUP_COMMANDS_H

#include "cli/cli.h"

/* Verifies the backups to keep at the location that the command's argument names. Then prunes
 * according to --keep and --archive. Reports on standard error. */
MUST_CHECK enum err_code backup_commands_prune(struct cli *cli, struct err *e);
/* Follows the verification of a directory's newest backup, and names each backup with its result. */
enum cli_exit backup_commands_verify_earlier(struct cli *cli, enum cli_exit of_newest);

#endif
