/* SPDX-License-Identifier: Apache-2.0 */
/* The table of all commands, in the order of the help. */
#ifndef TIDEMARK_CLI_COMMANDS_H
#define TIDEMARK_CLI_COMMANDS_H

#include "cli/cli.h"

const struct cli_command *commands_all(size_t *count);

/* The commands that one command_*.c file defines. */
struct cli_commands {
    const struct cli_command *items;
    size_t count;
};

#define CLI_COMMANDS(array) {array, sizeof(array) / sizeof *(array)}

extern const struct cli_commands commands_of_status;
extern const struct cli_commands commands_of_doctor;
extern const struct cli_commands commands_of_settings;
extern const struct cli_commands commands_of_databases;
extern const struct cli_commands commands_of_tables;
extern const struct cli_commands commands_of_sql;
extern const struct cli_commands commands_of_import;
extern const struct cli_commands commands_of_influx;
extern const struct cli_commands commands_of_prometheus;
extern const struct cli_commands commands_of_rules;
struct cli_commands commands_of_mqtt(void);
extern const struct cli_commands commands_of_export;
extern const struct cli_commands commands_of_scan;
extern const struct cli_commands commands_of_delete;
extern const struct cli_commands commands_of_tags;
extern const struct cli_commands commands_of_nodes;
extern const struct cli_commands commands_of_recovery;
extern const struct cli_commands commands_of_users;
extern const struct cli_commands commands_of_upgrade;
extern const struct cli_commands commands_of_state;
extern const struct cli_commands commands_of_drill;
/* Listed before commands_of_backup, because "backup" would also match "backup prune". */
extern const struct cli_commands commands_of_pruning;
extern const struct cli_commands commands_of_backup;
extern const struct cli_commands commands_of_archive;
extern const struct cli_commands commands_of_certificates;
extern const struct cli_commands commands_of_changes;
extern const struct cli_commands commands_of_wal;
extern const struct cli_commands commands_of_bench;
extern const struct cli_commands commands_of_program;

/* Runs `import --lines`, which shares only its flags with the CSV import. */
enum cli_exit command_import_lines(struct cli *cli);
enum cli_exit command_import_json(struct cli *cli);

#endif
