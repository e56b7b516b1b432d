/* SPDX-License-Identifier: Apache-2.0 */
/* All kinds of log commands. Each reader of the list takes the columns that it needs:
 *
 *   column           meaning                                         read by
 *   kind, number     the number is stored, and never reused          proto/command.h
 *   name             as `tidemark wal dump` prints it                proto/command.c
 *   cluster version  the first at which it may be proposed           proto/command.c
 *   traits           enum command_trait                              proto/command.c
 *   object           the fields of the body that name its table      proto/command.c
 *   rights           what its sender needs, and the audit log's text tsdb/access/command_rights.c
 *   validate         before it is proposed; NULL: nothing to check   tsdb/apply/command_handlers.c
 *   apply            NULL: apply.c handles the whole entry           tsdb/apply/command_handlers.c
 *
 * A new command needs a row here and its functions in tsdb/apply/command_handlers.c. The comment before a
 * row names the format of the body. */
#ifndef TIDEMARK_PROTO_COMMAND_LIST_H
#define TIDEMARK_PROTO_COMMAND_LIST_H

/* Removes the parentheses around a column of several values. */
#define COMMAND_COLUMN(...) __VA_ARGS__

/* clang-format off */
#define COMMAND_LIST(X)                                                                            \
    /* Body: tidemark.v1.WriteRequest */                                                                 \
    X(COMMAND_WRITE, 1, "write", 1, COMMAND_OF_CLIENT | COMMAND_ADDS_ROWS,                         \
      (.database_field = PB_WRITE_REQUEST_DATABASE, .table_field = PB_WRITE_REQUEST_TABLE),        \
      (.need = NEED_RIGHT, .rights = ACCESS_INSERT), validate_write, apply_write)                  \
    /* Body: log.v1.OpenSession */                                                                       \
    X(COMMAND_OPEN_SESSION, 2, "open_session", 1, COMMAND_OF_CLIENT,                               \
      (0), (.need = NEED_LOGIN), NULL, apply_open_session)                                         \
    /* Body: log.v1.SetSetting */                                                                        \
    X(COMMAND_SET_SETTING, 3, "set_setting", 1,                                                    \
      COMMAND_OF_CLIENT | COMMAND_METADATA | COMMAND_FREES_SPACE,                                  \
      (.database_field = PB_SET_SETTING_NAME), (.need = NEED_ADMIN, .action = "change setting"),   \
      validate_setting, apply_set_setting)                                                         \
    /* Body: tidemark.v1.CreateDatabaseRequest */                                                        \
    X(COMMAND_CREATE_DATABASE, 4, "create_database", 1, COMMAND_OF_CLIENT | COMMAND_METADATA,      \
      (.database_field = PB_CREATE_DATABASE_REQUEST_DATABASE),                                     \
      (.need = NEED_ADMIN, .action = "create database"), validate_catalog, apply_catalog)          \
    /* Body: tidemark.v1.DropDatabaseRequest */                                                          \
    X(COMMAND_DROP_DATABASE, 5, "drop_database", 1,                                                \
      COMMAND_OF_CLIENT | COMMAND_METADATA | COMMAND_FREES_SPACE,                                  \
      (.database_field = PB_DROP_DATABASE_REQUEST_DATABASE),                                       \
      (.need = NEED_ADMIN, .action = "drop database"), validate_catalog, apply_catalog)            \
    /* Body: tidemark.v1.CreateTableRequest */                                                           \
    X(COMMAND_CREATE_TABLE, 6, "create_table", 1, COMMAND_OF_CLIENT | COMMAND_METADATA,            \
      (.database_field = PB_TABLE_DEFINITION_DATABASE, .table_field = PB_TABLE_DEFINITION_TABLE,   \
       .outer_field = PB_CREATE_TABLE_REQUEST_DEFINITION),                                         \
      (.need = NEED_RIGHT, .rights = ACCESS_DEFINE, .rights_for_lines = ACCESS_INSERT,             \
       .action = "create table"), validate_catalog, apply_catalog)                                 \
    /* Body: tidemark.v1.DropTableRequest */                                                             \
    X(COMMAND_DROP_TABLE, 7, "drop_table", 1,                                                      \
      COMMAND_OF_CLIENT | COMMAND_METADATA | COMMAND_FREES_SPACE,                                  \
      (.database_field = PB_DROP_TABLE_REQUEST_DATABASE,                                           \
       .table_field = PB_DROP_TABLE_REQUEST_TABLE),                                                \
      (.need = NEED_RIGHT, .rights = ACCESS_DEFINE, .action = "drop table"),                       \
      validate_catalog, apply_catalog)                                                             \
    /* Body: log.v1.Checkpoint */                                                                        \
    X(COMMAND_CHECKPOINT, 8, "checkpoint", 1, COMMAND_STANDS_ALONE,                                \
      (0), (.need = NEED_ADMIN), NULL, NULL)                                                       \
    /* Body: log.v1.NodeStart */                                                                         \
    X(COMMAND_NODE_START, 9, "node_start", 1, COMMAND_METADATA,                                    \
      (0), (.need = NEED_ADMIN), NULL, apply_nodes)                                                \
    /* Body: log.v1.ClusterFormed */                                                                     \
    X(COMMAND_CLUSTER_FORMED, 10, "cluster_formed", 1, COMMAND_METADATA,                           \
      (0), (.need = NEED_ADMIN), NULL, apply_nodes)                                                \
    /* Body: log.v1.NodeRemoved */                                                                       \
    X(COMMAND_NODE_REMOVED, 11, "node_removed", 1, COMMAND_METADATA,                               \
      (0), (.need = NEED_ADMIN), NULL, apply_nodes)                                                \
    /* Body: a fragment of a large command */                                                            \
    X(COMMAND_PART, 12, "part", 1, COMMAND_STANDS_ALONE,                                           \
      (0), (.need = NEED_ADMIN), refuse_proposal, NULL)                                            \
    /* Body: other commands, compressed */                                                               \
    X(COMMAND_PACKED, 13, "packed", 1, COMMAND_STANDS_ALONE,                                       \
      (0), (.need = NEED_ADMIN), refuse_proposal, NULL)                                            \
    /* Body: tidemark.v1.AlterTableRequest */                                                            \
    X(COMMAND_ALTER_TABLE, 14, "alter_table", 1,                                                   \
      COMMAND_OF_CLIENT | COMMAND_METADATA | COMMAND_FREES_SPACE,                                  \
      (.database_field = PB_ALTER_TABLE_REQUEST_DATABASE,                                          \
       .table_field = PB_ALTER_TABLE_REQUEST_TABLE),                                               \
      (.need = NEED_RIGHT, .rights = ACCESS_DEFINE, .rights_for_lines = ACCESS_INSERT,             \
       .action = "alter table"), validate_catalog, apply_catalog)                                  \
    /* Body: tidemark.v1.DeleteRequest */                                                                \
    X(COMMAND_DELETE, 15, "delete", 1, COMMAND_OF_CLIENT | COMMAND_MAY_EMPTY_SERIES,               \
      (.database_field = PB_DELETE_REQUEST_DATABASE, .table_field = PB_DELETE_REQUEST_TABLE),      \
      (.need = NEED_RIGHT, .rights = ACCESS_DELETE), validate_delete, apply_delete)                \
    /* Body: tidemark.v1.SetTagsRequest */                                                               \
    X(COMMAND_SET_TAGS, 16, "set_tags", 1, COMMAND_OF_CLIENT,                                      \
      (.database_field = PB_SET_TAGS_REQUEST_DATABASE, .table_field = PB_SET_TAGS_REQUEST_TABLE),  \
      (.need = NEED_RIGHT, .rights = ACCESS_UPDATE), validate_tags, apply_tags)                    \
    /* Body: log.v1.Expire */                                                                            \
    X(COMMAND_EXPIRE, 17, "expire", 1, COMMAND_METADATA | COMMAND_MAY_EMPTY_SERIES,                \
      (0), (.need = NEED_ADMIN), NULL, apply_expire)                                               \
    /* Body: log.v1.ClusterVersion */                                                                    \
    X(COMMAND_CLUSTER_VERSION, 18, "cluster_version", 1,                                           \
      COMMAND_METADATA | COMMAND_MAY_EMPTY_SERIES,                                                 \
      (0), (.need = NEED_ADMIN, .action = "raise the cluster version"),                            \
      NULL, apply_cluster_version)                                                                 \
    /* Body: tidemark.v1.AlterDatabaseRequest */                                                         \
    X(COMMAND_ALTER_DATABASE, 19, "alter_database", 2, COMMAND_OF_CLIENT | COMMAND_METADATA,       \
      (.database_field = PB_ALTER_DATABASE_REQUEST_DATABASE),                                      \
      (.need = NEED_RIGHT, .rights = ACCESS_DEFINE, .action = "alter database"),                   \
      validate_catalog, apply_catalog)                                                             \
    /* Body: log.v1.Transaction (transaction.h) */                                                       \
    X(COMMAND_TRANSACTION, 20, "transaction", 2,                                                   \
      COMMAND_OF_CLIENT | COMMAND_ADDS_ROWS | COMMAND_MAY_EMPTY_SERIES,                            \
      (0), (.need = NEED_STEPS), validate_transaction, apply_transaction)                          \
    /* Body: see tsdb/access/access_change.h */                                                              \
    X(COMMAND_ACCESS, 21, "access", 2, COMMAND_OF_CLIENT | COMMAND_METADATA,                       \
      (0), (.need = NEED_CHANGES), validate_access, apply_access)                                  \
    /* Body: see archive_event.h */                                                                          \
    X(COMMAND_ARCHIVE, 22, "archive", 2, COMMAND_OF_CLIENT | COMMAND_METADATA,                     \
      (0), (.need = NEED_ADMIN, .action = "control the archive"),                                  \
      validate_archive, apply_archive)                                                             \
    /* Body: log.v1.SlotChange */                                                                        \
    X(COMMAND_SLOT, 23, "slot", 2, COMMAND_OF_CLIENT | COMMAND_METADATA | COMMAND_FREES_SPACE,     \
      (0), (.need = NEED_ADMIN), NULL, apply_slot)                                                 \
    /* Body: log.v1.Vacuum */                                                                            \
    X(COMMAND_VACUUM, 24, "vacuum", 2, COMMAND_OF_CLIENT | COMMAND_METADATA,                       \
      (0), (.need = NEED_ADMIN, .action = "vacuum or analyze"), NULL, apply_vacuum)                \
    /* Body: log.v1.TableControl */                                                                      \
    X(COMMAND_TABLE_CONTROL, 25, "table_control", 3, COMMAND_OF_CLIENT,                            \
      (.database_field = PB_TABLE_CONTROL_DATABASE, .table_field = PB_TABLE_CONTROL_TABLE),        \
      (.need = NEED_CONTROL, .rights = ACCESS_INSERT | ACCESS_UPDATE | ACCESS_DELETE),             \
      NULL, apply_table_control)                                                                   \
    /* Body: log.v1.LeaseChange (lease_change.h) */                                                      \
    X(COMMAND_LEASE, 26, "lease", 3, COMMAND_METADATA,                                             \
      (0), (.need = NEED_ADMIN), NULL, apply_lease)                                                \
    /* Body: log.v1.RollupChange (rollup_change.h) */                                                    \
    X(COMMAND_ROLLUP, 27, "rollup", 3, COMMAND_OF_CLIENT | COMMAND_MAY_EMPTY_SERIES,               \
      (.database_field = PB_ROLLUP_CHANGE_DATABASE, .table_field = PB_ROLLUP_CHANGE_VIEW),         \
      (.need = NEED_RIGHT, .rights = ACCESS_DEFINE, .action = "change the buckets of"),            \
      validate_rollup, apply_rollup)                                                               \
    /* Body: log.v1.RollupAdvance */                                                                     \
    X(COMMAND_ROLLUP_ADVANCE, 28, "rollup_advance", 3, 0,                                          \
      (0), (.need = NEED_ADMIN), NULL, apply_rollup_advance)                                       \
    /* Body: see tsdb/rollup/rollup_refresh.h */                                                             \
    X(COMMAND_ROLLUP_REFRESH, 29, "rollup_refresh", 3, 0,                                          \
      (0), (.need = NEED_ADMIN), NULL, apply_rollup_refresh)                                       \
    /* Body: log.v1.DatabaseSetting */                                                                   \
    X(COMMAND_DATABASE_SETTING, 30, "database_setting", 4, COMMAND_OF_CLIENT | COMMAND_METADATA,   \
      (.database_field = PB_DATABASE_SETTING_DATABASE),                                            \
      (.need = NEED_RIGHT, .rights = ACCESS_DEFINE, .action = "change a setting of database"),     \
      validate_catalog, apply_catalog)                                                             \
    /* Body: tidemark.v1.RecordBackupRequest */                                                          \
    X(COMMAND_RECORD_BACKUP, 31, "record_backup", 4, COMMAND_OF_CLIENT | COMMAND_METADATA,         \
      (0), (.need = NEED_BACKUP, .action = "record a backup"),                                     \
      validate_record_backup, apply_record_backup)                                                 \
    /* Body: see clock_change.h */                                                                           \
    X(COMMAND_HOLD_CLOCK, 32, "hold_clock", 5, COMMAND_METADATA,                                   \
      (0), (.need = NEED_ADMIN), NULL, apply_hold_clock)                                           \
    /* Body: see clock_change.h */                                                                           \
    X(COMMAND_ACCEPT_CLOCK, 33, "accept_clock", 5,                                                 \
      COMMAND_OF_CLIENT | COMMAND_METADATA | COMMAND_FREES_SPACE,                                  \
      (0), (.need = NEED_ADMIN, .action = "accept the clock"), NULL, apply_accept_clock)          \
    /* Body: log.v1.KeepHistory */                                                                 \
    X(COMMAND_KEEP_HISTORY, 34, "keep_history", 5, COMMAND_OF_CLIENT | COMMAND_METADATA,           \
      (.database_field = PB_KEEP_HISTORY_DATABASE),                                                \
      (.need = NEED_RIGHT, .rights = ACCESS_DEFINE, .action = "change the history of database"),   \
      validate_catalog, apply_catalog)
/* clang-format on */

#endif
