/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of the rights that each statement, system function and statistics view requires, and
 * their lookup. */
#include "sql/access/rights_table.h"

#include "sql/access/sql_rights.h"
#include "sql/functions/sql_function.h"

#define LOGIN NULL, 0
#define ADMIN(action) action, 0
#define TARGET(rights) NULL, rights
#define ANY_RIGHT NULL, ACCESS_ALL
/* For statements that users may run on their own account, and admins on any. access_change_check()
 * or the statement itself enforces that. */
#define SELF_OR_ADMIN NULL, 0

const struct sql_rule sql_missing_rule = {"", ADMIN("use this feature")};
static const struct sql_rule ordinary = {"", LOGIN};

static const struct sql_rule statements[] = {
    {"", LOGIN},
    {"insert", TARGET(ACCESS_INSERT)},
    {"copy", TARGET(ACCESS_INSERT)},
    {"update", TARGET(ACCESS_UPDATE)},
    {"delete", TARGET(ACCESS_DELETE)},
    {"truncate", TARGET(ACCESS_DELETE)},
    {"lock", ANY_RIGHT}, /* LOCK also checks the rights that its lock mode needs */

    {"begin", LOGIN},
    {"start transaction", LOGIN},
    {"commit", LOGIN},
    {"end", LOGIN},
    {"rollback", LOGIN},
    {"abort", LOGIN},
    {"savepoint", LOGIN},
    {"release", LOGIN},
    {"set constraints", LOGIN},
    {"set transaction", LOGIN},
    {"set local transaction", LOGIN},
    {"set session transaction", LOGIN},
    {"set session characteristics as transaction", LOGIN},
    {"prepare transaction", LOGIN},

    /* These wrap another statement, which is checked by its own rule. */
    {"prepare", LOGIN},
    {"execute", LOGIN},
    {"deallocate", LOGIN},
    {"declare", LOGIN},
    {"fetch", LOGIN},
    {"move", LOGIN},
    {"close", LOGIN},

    {"set", LOGIN},
    {"reset", LOGIN},
    {"use", LOGIN},
    {"show", LOGIN},
    {"discard all", LOGIN},
    {"discard plans", LOGIN},
    {"discard sequences", LOGIN},
    {"discard temp", LOGIN},
    {"discard temporary", LOGIN},
    {"listen", LOGIN},
    {"unlisten", LOGIN},
    {"unlisten *", LOGIN},
    {"create schema", LOGIN}, /* the statement is a no-op */

    {"create database", ADMIN("create databases")},
    {"create ts database", ADMIN("create databases")},
    {"drop database", ADMIN("drop databases")},
    {"drop ts database", ADMIN("drop databases")},
    {"comment on database", ADMIN("comment on databases")},
    {"alter database", TARGET(ACCESS_DEFINE)},
    {"alter ts database", TARGET(ACCESS_DEFINE)},
    {"create table", TARGET(ACCESS_DEFINE)},
    {"alter table", TARGET(ACCESS_DEFINE)},
    {"drop table", TARGET(ACCESS_DEFINE)},
    {"alter schema public owner to", LOGIN},
    {"create view", TARGET(ACCESS_DEFINE)},
    {"create or replace view", TARGET(ACCESS_DEFINE)},
    {"alter view", TARGET(ACCESS_DEFINE)},
    {"drop view", TARGET(ACCESS_DEFINE)},
    {"create materialized view", TARGET(ACCESS_DEFINE)},
    {"alter materialized view", TARGET(ACCESS_DEFINE)},
    {"refresh materialized view", TARGET(ACCESS_DEFINE)},
    {"drop materialized view", TARGET(ACCESS_DEFINE)},
    {"create unlogged table", TARGET(ACCESS_DEFINE)},
    {"create temp table", TARGET(ACCESS_DEFINE)},
    {"create temporary table", TARGET(ACCESS_DEFINE)},
    {"create local temp table", TARGET(ACCESS_DEFINE)},
    {"create local temporary table", TARGET(ACCESS_DEFINE)},
    {"create global temp table", TARGET(ACCESS_DEFINE)},
    {"create global temporary table", TARGET(ACCESS_DEFINE)},
    {"create index", TARGET(ACCESS_DEFINE)},
    {"create unique index", TARGET(ACCESS_DEFINE)},
    {"alter index", TARGET(ACCESS_DEFINE)},
    {"drop index", TARGET(ACCESS_DEFINE)},
    {"reindex", TARGET(ACCESS_DEFINE)},
    {"create sequence", TARGET(ACCESS_DEFINE)},
    {"alter sequence", TARGET(ACCESS_DEFINE)},
    {"drop sequence", TARGET(ACCESS_DEFINE)},
    {"comment on", TARGET(ACCESS_DEFINE)},
    {"create extension", LOGIN}, /* the statement is a no-op */
    {"alter extension", LOGIN},
    {"drop extension", LOGIN},
    {"call", LOGIN}, /* the procedure checks the rights on its table */

    {"show databases", LOGIN},
    {"show tables", LOGIN},
    {"show create database", ANY_RIGHT},
    {"show retentions on table", ANY_RIGHT},
    {"show columns from", ANY_RIGHT},
    {"show tags from", ANY_RIGHT},
    {"show cardinality", LOGIN},
    {"show cardinality from", ANY_RIGHT},
    {"show cardinality by metric", LOGIN}, /* these two check SELECT on the tables of metrics */
    {"show cardinality by label", LOGIN},
    {"show quotas", LOGIN},
    {"show create", ANY_RIGHT},
    {"show create table", ANY_RIGHT},
    {"show create view", ANY_RIGHT},
    {"show create materialized view", ANY_RIGHT},
    {"show create sequence", ANY_RIGHT},

    {"show nodes", LOGIN},
    {"show cluster setting", LOGIN},
    {"show cluster settings", LOGIN},
    {"show all cluster settings", LOGIN},
    {"set cluster setting", ADMIN("change settings")},
    {"reset cluster setting", ADMIN("change settings")},
    {"alter system set", ADMIN("change settings")},
    {"alter system reset", ADMIN("change settings")},
    {"checkpoint", ADMIN("start a checkpoint")},
    {"show checkpoints", ADMIN("list the kept checkpoints")},
    {"vacuum", ADMIN("vacuum")},
    {"analyze", ADMIN("analyze")},
    {"analyse", ADMIN("analyze")},

    {"export into csv", ADMIN("write files on the server")},
    {"export into parquet", ADMIN("write files on the server")},
    {"restore table", ADMIN("restore data")},
    {"restore view", ADMIN("restore data")},
    {"restore materialized view", ADMIN("restore data")},
    {"restore database", ADMIN("restore data")},
    {"import database", ADMIN("read files on the server")},
    {"import table", ADMIN("read files on the server")},
    {"import into", ADMIN("read files on the server")},
    {"export into csv stdout", LOGIN},
    {"export into parquet stdout", LOGIN},
    {"import from stdin", TARGET(ACCESS_INSERT)},

    {"create user", ADMIN("create users")},
    {"create role", ADMIN("create users")},
    {"drop user", ADMIN("drop users")},
    {"drop role", ADMIN("drop users")},
    {"grant", ADMIN("grant privileges")},
    {"revoke", ADMIN("revoke privileges")},
    {"alter user", SELF_OR_ADMIN},
    {"alter role", SELF_OR_ADMIN},
    {"create token", SELF_OR_ADMIN},
    {"drop token", SELF_OR_ADMIN},
    {"create alert", TARGET(ACCESS_DEFINE)},
    {"create or replace alert", TARGET(ACCESS_DEFINE)},
    {"alter alert", TARGET(ACCESS_DEFINE)},
    {"drop alert", TARGET(ACCESS_DEFINE)},
    {"create rules", TARGET(ACCESS_DEFINE)},
    {"create or replace rules", TARGET(ACCESS_DEFINE)},
    {"drop rules", TARGET(ACCESS_DEFINE)},
    {"create continuous query", TARGET(ACCESS_DEFINE)},
    {"create or replace continuous query", TARGET(ACCESS_DEFINE)},
    {"drop continuous query", TARGET(ACCESS_DEFINE)},
    {"show rules", TARGET(ACCESS_SELECT)},
    {"show alerts", TARGET(ACCESS_SELECT)},
    {"show receivers", LOGIN},
    {"show health alerts", ADMIN("list the health alerts")},

    {"show users", SELF_OR_ADMIN},
    {"show grants", SELF_OR_ADMIN},
    {"show tokens", SELF_OR_ADMIN},
};

static const struct sql_rule functions[] = {
    {"pg_sleep", LOGIN},
    {"pg_advisory_lock", LOGIN},
    {"pg_advisory_lock_shared", LOGIN},
    {"pg_try_advisory_lock", LOGIN},
    {"pg_try_advisory_lock_shared", LOGIN},
    {"pg_advisory_xact_lock", LOGIN},
    {"pg_advisory_xact_lock_shared", LOGIN},
    {"pg_try_advisory_xact_lock", LOGIN},
    {"pg_try_advisory_xact_lock_shared", LOGIN},
    {"pg_advisory_unlock", LOGIN},
    {"pg_advisory_unlock_shared", LOGIN},
    {"pg_advisory_unlock_all", LOGIN},
    {"pg_cancel_backend", SELF_OR_ADMIN},
    {"pg_terminate_backend", SELF_OR_ADMIN},
    {"pg_current_wal_lsn", LOGIN},
    {"pg_current_wal_insert_lsn", LOGIN},
    {"pg_current_wal_flush_lsn", LOGIN},
    {"pg_last_wal_receive_lsn", LOGIN},
    {"pg_last_wal_replay_lsn", LOGIN},
    {"pg_last_xact_replay_timestamp", LOGIN},
    {"pg_walfile_name", LOGIN},
    {"pg_walfile_name_offset", LOGIN},
    {"pg_control_checkpoint", LOGIN},
    {"pg_current_xact_id", LOGIN},
    {"pg_current_xact_id_if_assigned", LOGIN},
    {"pg_current_snapshot", LOGIN},
    {"pg_reload_conf", ADMIN("change settings")},
    {"pg_stat_statements_reset", ADMIN("reset statistics")},
    {"pg_switch_wal", ADMIN("start a new archive file")},
    {"pg_create_restore_point", ADMIN("create restore points")},
    {"pg_create_logical_replication_slot", ADMIN("create slots")},
    {"pg_drop_replication_slot", ADMIN("drop slots")},
    {"pg_replication_slot_advance", ADMIN("advance slots")},
    {"pg_logical_slot_get_binary_changes", ADMIN("read the change stream")},
    {"pg_logical_slot_get_changes", ADMIN("read the change stream")},
    {"pg_logical_slot_peek_binary_changes", ADMIN("read the change stream")},
    {"pg_logical_slot_peek_changes", ADMIN("read the change stream")},
    {"accept_clock", ADMIN("accept the clock")},
    {"tier_now", ADMIN("move parts to the object store")},
    {"tier_dismiss_claim", ADMIN("dismiss claims")},
};

static const struct sql_rule views[] = {
    {"pg_stat_activity", SELF_OR_ADMIN},
    {"sys_stat_activity", SELF_OR_ADMIN},
    {"pg_stat_ssl", SELF_OR_ADMIN},
    {"pg_stat_statements", SELF_OR_ADMIN},
    {"pg_stat_all_tables", LOGIN},
    {"pg_stat_user_tables", LOGIN},
    {"pg_stat_all_indexes", LOGIN},
    {"pg_stat_user_indexes", LOGIN},
    {"pg_stat_undo", SELF_OR_ADMIN},
    {"pg_stat_wal", LOGIN},
    {"pg_stat_wal_receiver", LOGIN},
    {"pg_stat_replication", LOGIN},
    {"pg_stat_archiver", LOGIN},
    {"pg_replication_slots", LOGIN},
    {"pg_stat_materialized_views", LOGIN},
    {"pg_stat_tier", LOGIN},
    {"pg_stat_database", LOGIN},
    {"pg_stat_database_conflicts", LOGIN},
    {"pg_stat_bgwriter", LOGIN},
    {"pg_stat_cluster_activity", SELF_OR_ADMIN},
    {"pg_stat_cluster_statements", SELF_OR_ADMIN},
    {"pg_stat_disk", LOGIN},
    {"tidemark_write_account", LOGIN},
};

static const struct sql_rule *find(const struct sql_rule *rules, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(rules[i].name, name) == 0) {
            return &rules[i];
        }
    }
    return &sql_missing_rule;
}

static bool starts_with(const char *name, const char *prefix)
{
    return strncmp(name, prefix, strlen(prefix)) == 0;
}

const struct sql_rule *sql_rule_of_statement(const char *words)
{
    return find(statements, SQL_COUNT(statements), words);
}

const struct sql_rule *sql_rule_of_function(const struct sql_function *f)
{
    if (!starts_with(f->name, "pg_") && !starts_with(f->name, "tier_") &&
        strcmp(f->name, "accept_clock") != 0) {
        return &ordinary;
    }
    const struct sql_rule *rule = find(functions, SQL_COUNT(functions), f->name);
    return rule != &sql_missing_rule || (f->flags & SQL_VOLATILE) != 0 ? rule : &ordinary;
}

const struct sql_rule *sql_rule_of_view(const char *name, bool has_rows)
{
    bool listed = starts_with(name, "pg_stat") || starts_with(name, "sys_stat") ||
                  starts_with(name, "pg_replication");
    return listed && has_rows ? find(views, SQL_COUNT(views), name) : &ordinary;
}

bool sql_rule_check(struct sql_context *c, const struct sql_rule *rule)
{
    return rule->admin_action == NULL || sql_need_admin(c, rule->admin_action);
}
