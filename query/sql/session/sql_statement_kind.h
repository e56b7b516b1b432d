/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds of statements, and what the session offers to their code.
 *
 *   text ── parse ──► tree ── bind ──► plan ── run ──► changes, rows, command tag
 *
 * A tree is bound again whenever the catalog or a session setting that affects plans has changed.
 * A plan may run many times. Each step reports failure through its context (sql_context.h). */
#ifndef TIDEMARK_SQL_SESSION_SQL_STATEMENT_KIND_H
#define TIDEMARK_SQL_SESSION_SQL_STATEMENT_KIND_H

#include "sql/session/sql_backend.h"
#include "sql/sql.h"

#define SQL_DEFAULT_DATABASE "defaultdb"

struct sql_client;
struct sql_encoding;
struct sql_rows;
struct sql_session;
struct sql_transaction;

struct sql_binding {
    struct sql_session *session;
    struct sql_arena *arena; /* lives as long as the plan; its context has the catalog */
    const void *tree;
    bool may_define; /* the statement runs its query with sql_execution_run_whole() */
    /* Binding one part of a statement with WITH; this and 'outer_with' go to struct
     * sql_bind_options. */
    bool is_part;
    struct sql_outer_with *outer_with;

    /* On entry the declared types, where SQL_NONE is to be inferred; on return all types. */
    const enum sql_type *parameter_types;
    size_t parameter_count;
    const struct sql_column *columns; /* the result columns; NULL: the statement returns no rows */
    /* The source table column of each result column; may be NULL. */
    const struct sql_origin *origins;
    size_t column_count;
    bool needs_view; /* execution needs a read view, and the plan is bound to that view's catalog */
    bool reads_replacing; /* the statement reads a replacing table */
    bool changes_one_row; /* it reads only the row that it changes, by a unique key (rule L7) */
    bool only_inserts; /* it adds rows to an ordinary table, and reads and returns none (rule L9) */
    bool has_nanoseconds; /* a query of the statement does not round its times to microseconds */
    const struct sql_query *first_query; /* the first query bound for the statement; may be NULL */
    const void *plan;
};

/* Binds a query that is part of the statement, and updates the parameter types and 'needs_view'.
 * 'targets' is as in struct sql_bind_options, and may be NULL. Returns NULL on failure. */
const struct sql_query *sql_binding_query(struct sql_binding *b, struct sql_select *select,
                                          const struct sql_column *targets, size_t target_count);
/* Like sql_binding_query(), for a complete query or EXPLAIN statement. */
const struct sql_query *sql_binding_statement(struct sql_binding *b,
                                              const struct sql_statement *statement,
                                              const struct sql_column *targets,
                                              size_t target_count);

struct sql_execution {
    struct sql_session *session;
    const struct sql_backend *backend;
    struct sql_transaction *transaction;
    struct sql_context *context; /* has the catalog of the plan */
    struct sql_arena *arena;     /* lives until the statement has ended */
    const void *tree;
    const void *plan;
    const struct sql_datum *parameters;
    struct tsdb_view *view; /* the snapshot with the transaction's writes, if the plan needs it */

    const char *tag;    /* the command tag; initially that of the statement kind */
    uint64_t row_count; /* the count in the command tag; the session counts result rows itself */
    const char *where;  /* the context of an error, as in struct sql_report; may stay NULL */

    /* A statement with a result either calls sql_execution_add_row(), or streams its rows by
     * setting 'source', 'next' and 'close'. */
    void *source;
    /* Returns the next batch, or false at the end or after an error. The session uses at most
     * 'wanted' rows now, and keeps the rest for later. */
    bool (*next)(void *source, size_t wanted, struct sql_batch *out);
    void (*close)(void *source); /* may be NULL */

    /* If set, added rows are stored here instead of being sent to the client. */
    struct sql_rows *kept;
    struct sql_list later; /* the calls deferred by sql_execution_run_later() */
};

/* Defers the schema change of a function with SQL_DEFINES. A query cannot change the catalog that
 * it reads, so 'run' is called after the query's last row is computed and before the first is
 * sent. */
void sql_execution_run_later(struct sql_execution *x,
                             void (*run)(struct sql_execution *x, const void *argument),
                             const void *argument);
/* Runs a query to completion, and then the calls deferred by sql_execution_run_later(). With
 * 'keeps_rows', the query's rows become the statement's result. */
void sql_execution_run_whole(struct sql_execution *x, const struct sql_query *query,
                             bool keeps_rows);

/* Appends a row of one datum for each column of the result, and copies its values. */
void sql_execution_add_row(struct sql_execution *x, const struct sql_datum *row);
void sql_execution_add_batch(struct sql_execution *x, struct sql_batch batch);
/* Appends a row to a result whose columns are all text. NULL items are nulls. */
void sql_execution_add_texts(struct sql_execution *x, const char *const *texts);
/* Waits for every acknowledged change, unless 'may_be_stale' and the session reads stale data.
 * Returns sql_transaction_definitions(), which also becomes the context's catalog, or NULL. */
const struct catalog *sql_execution_newest_catalog(struct sql_execution *x, bool may_be_stale);
/* Whether the text that the client sent has no other statement. */
bool sql_execution_is_alone(struct sql_execution *x);
/* Fails with 25006 in a read-only transaction. */
bool sql_execution_may_write(struct sql_execution *x);
/* Fails if a right that the statement has used was revoked. The session calls this before each
 * batch of a result. A statement that sends rows in another way calls it itself. */
bool sql_execution_check_rights(struct sql_execution *x);
/* Proposes the change, and reports its error or its note. 'value' NULL restores the default. */
void sql_execution_set_cluster_setting(struct sql_execution *x, const char *name,
                                       const char *value);

enum sql_statement_flag {
    SQL_STATEMENT_COUNTS = 1,   /* the command tag ends with the row count */
    SQL_STATEMENT_WRITES = 2,   /* refused in a read-only transaction */
    SQL_STATEMENT_RECOVERS = 4, /* allowed in a failed transaction block */
    /* The plan depends on session state, so it is bound again for each run. */
    SQL_STATEMENT_REBINDS = 8,
};

struct sql_statement_kind {
    /* The statement's leading keywords, as for sql_accept(); the longest match wins. */
    const char *words;
    const char *tag; /* the command tag, such as "CREATE TABLE" or "INSERT 0" */
    unsigned flags;
    /* Parses the text after 'words', and returns the tree. NULL if the statement consists only of
     * 'words'. */
    void *(*parse)(struct sql_parser *p);
    /* NULL if the statement has no parameters and no result, and needs no read view. */
    void (*bind)(struct sql_binding *b);
    void (*run)(struct sql_execution *x);
};

/* The kinds of one source file. sql_statement_kind.c lists all sets. */
struct sql_statement_set {
    const struct sql_statement_kind *kinds;
    size_t count;
};

extern const struct sql_statement_set sql_database_statements;
extern const struct sql_statement_set sql_create_table_statements;
extern const struct sql_statement_set sql_insert_statements;
extern const struct sql_statement_set sql_variable_statements;
extern const struct sql_statement_set sql_alter_table_statements;
extern const struct sql_statement_set sql_drop_statements;
extern const struct sql_statement_set sql_truncate_statements;
extern const struct sql_statement_set sql_index_statements;
extern const struct sql_statement_set sql_sequence_statements;
extern const struct sql_statement_set sql_comment_statements;
extern const struct sql_statement_set sql_view_statements;
extern const struct sql_statement_set sql_extension_statements;
extern const struct sql_statement_set sql_absent_statements;
extern const struct sql_statement_set sql_rollup_statements;
extern const struct sql_statement_set sql_refresh_statements;
extern const struct sql_statement_set sql_copy_statements;
extern const struct sql_statement_set sql_export_statements;
extern const struct sql_statement_set sql_import_statements;
extern const struct sql_statement_set sql_restore_statements;
extern const struct sql_statement_set sql_show_statements;
extern const struct sql_statement_set sql_cardinality_statements;
extern const struct sql_statement_set sql_kept_statements;
extern const struct sql_statement_set sql_cluster_statements;
extern const struct sql_statement_set sql_alter_system_statements;
extern const struct sql_statement_set sql_prepare_statements;
extern const struct sql_statement_set sql_cursor_statements;
extern const struct sql_statement_set sql_user_statements;
extern const struct sql_statement_set sql_grant_statements;
extern const struct sql_statement_set sql_show_access_statements;
extern const struct sql_statement_set sql_vacuum_statements;
extern const struct sql_statement_set sql_lock_statements;
extern const struct sql_statement_set sql_transaction_statements; /* BEGIN, COMMIT, ... */
extern const struct sql_statement_set sql_constraint_statements;
extern const struct sql_statement_set sql_delete_statements;
extern const struct sql_statement_set sql_update_statements;

/* Steps through the kinds of all sets; NULL after the last. */
const struct sql_statement_kind *sql_statement_kind_at(size_t index);

struct sql_parsed {
    const struct sql_statement_kind *kind;
    const void *tree;
    struct bytes text;   /* points into the parsed text */
    const char *warning; /* this and 'has_asof_alias' are copied from struct sql_parser */
    bool has_asof_alias;
};

/* Parses one statement of any kind, up to its semicolon. Returns NULL on failure. */
const struct sql_parsed *sql_parse_statement(struct sql_parser *p);
/* Appends a struct sql_parsed for each statement. The trees may point into the text. */
MUST_CHECK bool sql_parse_statements(struct sql_arena *a, struct bytes text, struct sql_list *out);
/* Parses a setting's name, which may contain dots. */
const char *sql_parse_setting_name(struct sql_parser *p);
/* Parses a comma-separated list of words, numbers and strings. Returns NULL for DEFAULT. */
const char *sql_parse_setting_value(struct sql_parser *p, bool of_names);

struct sql_assignment {
    const char *name;     /* NULL: all settings */
    const char *value;    /* NULL: the default */
    bool is_from_current; /* FROM CURRENT was given instead of a value */
};

struct sql_assignment sql_parse_assignment(struct sql_parser *p); /* what follows SET */
/* The setting that SHOW or RESET names; NULL for ALL. */
const char *sql_parse_setting_subject(struct sql_parser *p);

/* --- the session --- */

const struct sql_client *sql_session_client(const struct sql_session *s);
/* The client_encoding. NULL: texts need no conversion. */
const struct sql_encoding *sql_execution_encoding(const struct sql_execution *x);
/* Reports that the client is gone. Call it when a client callback returns false. */
bool sql_fail_without_client(struct sql_context *c);
/* Sends a message of severity "NOTICE" or "WARNING". */
void sql_session_notice(struct sql_session *s, const char *severity, const char *state,
                        const char *format, ...) ERR_FORMAT(4, 5);
/* While 'demotes' is set, a warning is sent as a notice. */
void sql_session_demote_warnings(struct sql_session *s, bool demotes);
/* The value of a session or cluster setting as SHOW prints it, valid until the next call. NULL if
 * there is no such setting. */
const char *sql_session_setting(struct sql_session *s, const char *name);
/* Returns the value that RESET would give a session setting, as SHOW prints it. *source is as in
 * pg_settings. */
const char *sql_session_initial_setting(struct sql_session *s, const char *name,
                                        const char **source);
/* What synchronous_commit is on a connection that has not set it. */
const char *sql_session_default_commit_mode(struct sql_session *s);
/* Iterates over the session and cluster settings in name order, starting from a zeroed *info.
 * info->initial is NULL for a cluster setting. Returns false after the last. */
bool sql_next_setting(struct sql_setting_info *info);
/* Catches up with the leader, at most once per statement. Without a leader it uses the node's local
 * state, so that settings and statistics can still be read. */
void sql_session_refresh(struct sql_session *s);
/* While 'ignores' is set, backend calls continue despite a cancel, a timeout or a closed
 * connection. */
void sql_session_ignore_interruptions(struct sql_session *s, bool ignores);

/* The transaction calls this each time that it ends, also an implicit one. The session then keeps
 * or undoes its SET statements, and closes its portals after the running statement. */
void sql_session_transaction_ended(struct sql_session *s, bool committed);

void sql_session_show_transaction(const struct sql_session *s,
                                  const struct sql_activity_transaction *t);
/* Returns the transaction of the context's session, or NULL outside a session. */
struct sql_transaction *sql_context_transaction(const struct sql_context *c);
/* Fails in a read-only transaction. SQL functions that change data call this. */
bool sql_context_may_write(struct sql_context *c, const char *function);

/* The state of a session at a savepoint. Free 'variables' with sql_variables_free_savepoint(). */
struct sql_session_savepoint {
    struct sql_variables_savepoint *variables;
    uint64_t portal_serial;
};

struct sql_session_savepoint sql_session_savepoint(const struct sql_session *s);
/* Undoes the SET statements since the savepoint, and closes the portals opened since then. */
void sql_session_rewind(struct sql_session *s, struct sql_session_savepoint savepoint);

#endif
