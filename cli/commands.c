/* SPDX-License-Identifier: Apache-2.0 */
/* Joins the commands of all command_*.c files into one table. */
#include "cli/commands.h"

#include "base/check.h"
#include "cli/command/setup_commands.h"

enum { COMMANDS_MAX = 96 };

/* The first call builds the table, and later calls return it unchanged. */
const struct cli_command *commands_all(size_t *count)
{
    static struct cli_command all[COMMANDS_MAX];
    static size_t all_count;
    if (all_count == 0) {
        const struct cli_commands parts[] = {
            commands_of_status,       commands_of_settings,   commands_of_databases,
            commands_of_tables,       commands_of_sql,        commands_of_import,
            commands_of_influx,       commands_of_prometheus, commands_of_mqtt(),
            commands_of_export,       commands_of_scan,       commands_of_delete,
            commands_of_tags,         commands_of_rules,      commands_of_nodes,
            commands_of_recovery,     commands_of_users,      commands_of_upgrade,
            commands_of_state,        commands_of_pruning,    commands_of_backup,
            commands_of_archive,      commands_of_changes,    commands_of_cluster,
            commands_of_certificates, commands_of_wal,        commands_of_bench,
            commands_of_drill,        commands_of_program,    commands_of_doctor,
        };
        for (size_t p = 0; p < sizeof parts / sizeof parts[0]; p++) {
            for (size_t i = 0; i < parts[p].count; i++) {
                CHECK(all_count < COMMANDS_MAX);
                all[all_count++] = parts[p].items[i];
            }
        }
    }
    *count = all_count;
    return all;
}
