/* SPDX-License-Identifier: Apache-2.0 */
/* What 'tidemark backup' shares with its subcommands. */
#ifndef TIDEMARK_CLI_BACKUP_BACKUP_COMMANDS_H
#define TIDEMARK_CLI_BACKUP_BACKUP_COMMANDS_H

#include "cli/cli.h"

/* Verifies the backups to keep at the location that the command's argument names. Then prunes
 * according to --keep and --archive. Reports on standard error. */
MUST_CHECK enum err_code backup_commands_prune(struct cli *cli, struct err *e);
/* Follows the verification of a directory's newest backup, and names each backup with its result. */
enum cli_exit backup_commands_verify_earlier(struct cli *cli, enum cli_exit of_newest);

/* Calls run() with the cluster's id in place of each {cluster} in the command's argument. */
enum cli_exit backup_commands_expand(struct cli *cli, enum cli_exit (*run)(struct cli *cli));

/* Carries out --rehearse for the backups that the command's argument names, and reports on standard
 * error. 'is_live': the running cluster has just made the newest one. */
MUST_CHECK enum err_code backup_commands_rehearse(struct cli *cli, bool is_live, struct err *e);

enum { BACKUP_HASH_SIZE = 32 + 1 };

/* Runs `tidemarkd restore --trial`. Unless 'until' is 0, it replays --archive up to that entry. */
MUST_CHECK enum err_code backup_commands_try(struct cli *cli, const char *place, uint64_t until,
                                             char hash[BACKUP_HASH_SIZE], struct err *e);

struct archive_header;
struct io;

MUST_CHECK enum err_code backup_commands_read_header(struct io *io, const char *path,
                                                     struct archive_header *out, struct err *e);

/* Runs 'tidemark backup TARGET' inside another command, whose cluster is open. Prints only errors. */
enum cli_exit backup_commands_take(struct cli *cli, const char *target);

#endif
