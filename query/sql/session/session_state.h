/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a session, shared by the sources of this folder.
 *
 *   portal ──► prepared ──► script
 *      └──► bound ◄──┘
 *
 * Each arrow is a counted reference. A portal can therefore outlive the name of its statement, and
 * keep a plan that the statement has replaced. */
#ifndef TIDEMARK_SQL_SESSION_SESSION_STATE_H
#define TIDEMARK_SQL_SESSION_SESSION_STATE_H

#include "sql/locks/sql_locks.h"
#include "sql/planner/joins/sql_statistics.h"
#include "sql/session/sql_drawn_values.h"
#include "sql/session/sql_session.h"
#include "sql/session/sql_slot_advances.h"
#include "sql/session/sql_statement_kind.h"
#include "sql/session/sql_transaction.h"
#include "sql/session/sql_variables.h"
#include "sql/types/sql_rows.h"
#include "tsdb/settings/settings.h"

enum { SQL_TAG_SIZE = 64, SQL_SESSION_STATEMENTS_MAX = 10000, SQL_SESSION_PORTALS_MAX = 1000 };

/* A parsed text. */
struct sql_script {
    unsigned references;
    struct sql_context context;
    struct sql_arena arena;
    struct bytes text;          /* a copy of the text; the syntax trees may point into it */
    struct sql_list statements; /* struct sql_parsed */
};

/* A bound statement. */
struct sql_bound {
    unsigned references;
    struct sql_context context;
    struct sql_arena arena;
    struct catalog *catalog; /* holds a reference */
    uint64_t epoch;          /* the session's 'epoch' at the time of binding */
    struct sql_statistics statistics;
    struct sql_binding binding;
};

struct sql_prepared {
    unsigned references;
    struct sql_prepared *next; /* in the session's list */
    char *name;                /* NULL if the statement is not in the session's list */
    struct sql_script *script;
    const struct sql_parsed *parsed; /* NULL: the text has no statement */
    struct sql_bound *bound;         /* NULL before the first binding */
    bool described; /* a client may rely on the result types, so rebinding must not change them */
    /* The declared types; the first binding infers the missing ones. */
    enum sql_type *parameter_types;
    uint32_t *parameter_oids;
    size_t parameter_count;
    char *normalized; /* the statement's text without constants; NULL before the first run */
};

/*   READY ── start ──► RUNNING ── last row ──► DONE */
enum sql_portal_state { SQL_PORTAL_READY, SQL_PORTAL_RUNNING, SQL_PORTAL_DONE };

struct sql_portal {
    struct sql_execution execution; /* must be the first member: see sql_portal_of() */
    struct sql_portal *next;        /* in the session's list */
    const char *name;
    uint64_t serial;
    uint64_t checked_epoch; /* the session's 'epoch' when the rights were last checked */
    enum sql_portal_state state;
    bool counts; /* the command tag ends with the row count */
    bool held;   /* a cursor that outlives the commit of its transaction */
    bool kept;   /* the transaction of this WITH HOLD cursor has committed */
    bool closed; /* the portal will be freed after the running statement */
    struct sql_prepared *prepared;
    struct sql_bound *bound;
    struct sql_context context;
    struct sql_arena arena;
    struct sql_shape shape;
    struct sql_datum *parameters;
    struct sql_rows rows; /* from sql_execution_add_row() */
    size_t rows_taken;
    uint64_t rows_given; /* total rows returned by sql_portal_pull() */
    /* Total time of the portal's Execute messages; 'run_rows' is their total row count. */
    int64_t run_ns;
    uint64_t run_rows;
    /* The source's current batch, of which 'batch_taken' rows have been returned. */
    struct sql_batch batch;
    size_t batch_taken;
    struct sql_vector *vectors; /* the rest of the batch */
};

/* The only statement of the open transaction, kept so that it can be retried after a write
 * conflict. */
struct sql_lone_statement {
    struct sql_prepared *prepared;   /* borrowed; NULL if no statement is kept */
    const struct sql_portal *portal; /* holds the parameter values; NULL if there are none */
    char tag[SQL_TAG_SIZE];
    bool tag_is_sent; /* the client has the command tag, so a retry must produce the same tag */
};

struct sql_session {
    struct sql_backend backend;
    struct sql_client client;
    struct sql_activity *activity;
    struct access *access; /* a reference to the users and rights; NULL if the backend has none */
    struct access *confined_access; /* owned; NULL: it is not confined (sql_confinement.h) */
    struct sql_locks *locks;
    struct sql_transaction *transaction;
    struct sql_lone_statement lone;
    struct sql_drawn_values drawn_values;
    struct sql_slot_advances slot_advances;
    bool transaction_has_time; /* settings.now is fixed until the transaction ends */

    struct sql_variables *variables;
    /* The generation of 'variables' that the fields below reflect. 'variables_reported' is the
     * generation last sent to the client. */
    uint64_t variables_applied;
    uint64_t variables_reported;
    /* Hash of the cluster-wide defaults that the session has loaded. */
    uint64_t cluster_defaults_hash;
    bool is_configured;
    struct sql_settings settings;
    struct sql_context zones; /* keeps the session's time zones open */
    char user[SQL_LIMIT_NAME_SIZE + 1];
    char database[SQL_LIMIT_NAME_SIZE + 1];
    struct sql_samples samples;
    /* Planner statistics for the statement being bound, or NULL. */
    struct sql_statistics *statistics;
    uint64_t epoch; /* grows with each change of a setting that affects plans */
    uint64_t statement_timeout_ms;
    uint64_t transaction_timeout_ms;
    uint64_t idle_timeout_ms;
    uint64_t idle_transaction_timeout_ms;
    int64_t slow_ms;                     /* log_min_duration_statement; -1: off */
    const struct sql_encoding *encoding; /* client_encoding; NULL: texts need no conversion */
    bool cut_off; /* the node is cut off from the cluster, as reported in in_hot_standby */
    bool stale_reads;
    bool refuses_effects;
    bool refreshed; /* the running statement has called sql_session_refresh() */
    bool transaction_writes;
    char shown
        [SETTING_VALUE_SIZE]; /* the last result of sql_session_setting(), if it was computed */

    struct sql_prepared *prepared; /* the most recently used first */
    size_t prepared_count;
    struct sql_portal *portals;
    size_t portal_count;
    uint64_t portal_serial;

    uint64_t deadline_ms; /* monotonic time at which the running statement times out; 0: never */
    /* Monotonic time at which the transaction times out; 0: never. */
    uint64_t transaction_deadline_ms;
    bool is_deadline_capped; /* 'deadline_ms' comes from max_statement_time */
    bool is_running;         /* the request is counted as running in backend.usage */
    bool ignores_interruptions;
    bool demotes_warnings;
    atomic_bool cancelled;
    atomic_bool terminated;
};

/* --- prepared.c. Errors go to 'c'. --- */

struct sql_script *sql_script_parse(struct sql_session *s, struct sql_context *c,
                                    struct bytes text);
void sql_script_unref(struct sql_script *script);
void sql_bound_unref(struct sql_bound *bound); /* NULL is fine */

/* Copies the result columns of 'from' to 'b', which may outlive the plan of 'from'. */
void sql_binding_copy_columns(struct sql_binding *b, const struct sql_binding *from);

/* The caller owns one reference to the result. */
struct sql_prepared *sql_prepared_new(struct sql_script *script, const struct sql_parsed *parsed,
                                      const enum sql_type *types, size_t type_count);
void sql_prepared_unref(struct sql_prepared *p);
/* Binds the statement unless its plan is up to date. Uses the catalog of 'view', or of the
 * transaction if 'view' is NULL. */
bool sql_prepared_bind(struct sql_session *s, struct sql_context *c, struct sql_prepared *p,
                       const struct tsdb_view *view);
/* Registers 'p' in the session under 'name', with a reference of its own. */
bool sql_prepared_add(struct sql_session *s, struct sql_context *c, const char *name,
                      struct sql_prepared *p);
/* If 'c' is NULL, a missing statement is not reported as an error. */
struct sql_prepared *sql_prepared_find(struct sql_session *s, struct sql_context *c,
                                       const char *name);
void sql_prepared_remove(struct sql_session *s, const char *name); /* a NULL name removes all */

/* --- portal.c. Errors go to the portal's context. --- */

/* Creates a portal that the caller owns. Its parameters are allocated as zeroed, non-null
 * values. */
struct sql_portal *sql_portal_new(struct sql_session *s, struct sql_prepared *prepared);
void sql_portal_free(struct sql_portal *portal);
/* Passes the portal to the session, under that name. On failure the caller keeps it. */
bool sql_portal_add(struct sql_session *s, struct sql_portal *portal, const char *name);
struct sql_portal *sql_portal_find(struct sql_session *s, const char *name);
void sql_portal_close_all(struct sql_session *s);
void sql_portal_sweep(struct sql_session *s); /* frees the closed portals */
/* Closed portals release their row sources, but are not freed yet. */
void sql_portal_stop_closed(struct sql_session *s);
bool sql_portal_start(struct sql_portal *portal);
/* Fetches up to 'wanted' rows. Returns false at the end or after an error. */
bool sql_portal_pull(struct sql_portal *portal, size_t wanted, struct sql_batch *out);
/* Ends a running portal if it has no further row. This may compute the next batch. */
void sql_portal_look_ahead(struct sql_portal *portal);
/* If the portal has failed, copies its error to 'to', closes the portal and returns false. */
bool sql_portal_pass_error(struct sql_portal *portal, struct sql_context *to);
void sql_portal_tag(const struct sql_portal *portal, char tag[SQL_TAG_SIZE]);

static inline struct sql_portal *sql_portal_of(struct sql_execution *x)
{
    return (struct sql_portal *)x;
}

/* --- session_settings.c --- */

/* Fills s->settings, and applies the parameters of the startup message. */
bool sql_session_configure(struct sql_session *s, struct sql_context *c,
                           const struct sql_startup_parameter *parameters, size_t count);
bool sql_session_set(struct sql_session *s, struct sql_context *c, const char *name,
                     const char *value, enum sql_variable_scope scope);
/* Whether a session may set 'name' to 'value'. Also used for ALTER DATABASE ... SET. */
bool sql_session_check_setting(struct sql_session *s, struct sql_context *c, const char *name,
                               const char *value);
/* Fails with 42501 if only an admin may set or reset 'name' and the user is not an admin. */
bool sql_session_may_change(struct sql_context *c, const char *name);
/* Warns if search_path is set to a value without "public", which is the only schema. */
void sql_session_warn_of_path(struct sql_session *s, const char *name, const char *value);
/* Updates the session's fields from its current settings. */
void sql_session_apply_variables(struct sql_session *s);
/* Sets in_hot_standby to whether the node is cut off from the cluster, and returns that value. */
bool sql_session_follow_node(struct sql_session *s);

/* --- session_parameters.c --- */

/* Fails if the assignment asks for synced commits of a node that writes no log. */
bool sql_session_check_commit_mode(struct sql_session *s, struct sql_context *c, const char *name,
                                   const char *value);
/* Tells the backend the session's synchronous_commit. */
void sql_session_follow_commit_mode(struct sql_session *s);
/* Waits after a commit as synchronous_commit = remote_apply requires. If the wait is interrupted,
 * the client gets a warning. */
void sql_session_await_commit(struct sql_session *s);

/* --- lone_statement.c --- */

/* Call it after the first statement of an implicit transaction. If a write conflict could require a
 * retry, the session keeps the statement and its command tag, and this returns true. 'portal' may
 * be NULL. */
bool sql_session_keep_lone(struct sql_session *s, struct sql_prepared *prepared,
                           const struct sql_portal *portal, const char *tag);
/* Sends the kept statement's command tag if it is still pending, and gives up retrying that
 * statement. */
void sql_session_release_lone(struct sql_session *s);
/* Like sql_transaction_finish(), but retries the kept statement after a write conflict. s->lone.tag
 * then holds its final command tag. */
bool sql_session_finish(struct sql_session *s, struct sql_context *c);

/* --- session_statistics.c --- */

struct sql_request;

/* Records the request's current statement for logging. 'script' keeps 'parsed' alive, and may be
 * NULL if that is unnecessary. */
void sql_request_name(struct sql_request *r, struct sql_script *script,
                      const struct sql_parsed *parsed);
void sql_request_log_success(const struct sql_request *r); /* logs only a slow statement */
void sql_request_log_failure(const struct sql_request *r);
/* Shows the text in pg_stat_activity. */
void sql_session_show_query(const struct sql_session *s, struct bytes text, int64_t now);
/* Counts a run that has succeeded in pg_stat_statements. */
void sql_session_count_run(const struct sql_session *s, struct sql_prepared *p, int64_t ns,
                           uint64_t rows);

/* --- session_rights.c --- */

/* Updates the session's users and rights to the node's current ones. */
void sql_session_follow_rights(struct sql_session *s);
/* Updates the rights, and fails if the session has no login or its login is no longer valid. */
bool sql_session_check_login(struct sql_session *s, struct sql_context *c);
/* Calls sql_backend.confirm(), then sql_session_check_login(). 'reads' means that the session is
 * about to read stored data. */
bool sql_session_confirm_rights(struct sql_session *s, struct sql_context *c, bool reads);
/* Checks the rights that the kind of statement requires, just before the portal runs. */
bool sql_portal_authorize(struct sql_portal *portal);

/* --- sql_session.c --- */

/* The handling of one protocol message. */
struct sql_request {
    struct sql_session *session;
    struct sql_context context; /* receives the error */
    struct bytes text;          /* the text that an error position refers to */
    const char *where;
    struct sql_script *script;       /* a reference that keeps 'parsed' alive; may be NULL */
    const struct sql_parsed *parsed; /* the statement to log, or NULL */
    /* Errors caused by bad rows are not logged, because the caller reports them and continues. */
    bool tolerates_bad_rows;
};

void sql_request_begin(struct sql_request *r, struct sql_session *s);
/* Sets r->text to a statement text of the client, in UTF-8. It is valid until the request ends. */
bool sql_request_take_text(struct sql_request *r, struct bytes text);
/* Shows r->text in pg_stat_activity, as running until the request ends. */
void sql_request_announce(const struct sql_request *r);
/* If the portal has failed, moves its error to the request, closes the portal and returns false. */
bool sql_request_adopt(struct sql_request *r, struct sql_portal *portal);
/* Sends up to 'limit' rows of a started portal to the client, or all rows if 'limit' is 0. */
bool sql_request_send_rows(struct sql_request *r, struct sql_portal *portal, uint64_t limit);
/* Commits unless a transaction block is open, and then advances replication slots
 * (sql_slot_advances.h). */
bool sql_request_commit(struct sql_request *r);
/* Reports the error, if there is one, and the settings that have changed. False after an error. */
bool sql_request_end(struct sql_request *r);

/* Starts or stops the transaction_timeout timer. Call it when that setting or the transaction state
 * changes. */
void sql_session_time_transaction(struct sql_session *s);

/* Fails with 25P02 if the transaction block has failed and the statement cannot recover from that,
 * and with 53400 if the user runs too many statements. */
bool sql_session_admit(struct sql_session *s, struct sql_context *c,
                       const struct sql_parsed *parsed);
/* Waits until this node has every acknowledged change. With 'stale' it returns at once. */
bool sql_session_catch_up(struct sql_session *s, struct sql_context *c, bool stale);

/* Records the kind of statement that this thread is running, for the crash log. 'parsed' may be
 * NULL. */
void sql_note_statement(const struct sql_parsed *parsed);

extern const struct sql_statement_kind sql_query_kind; /* query.c */
extern const struct sql_statement_kind sql_explain_kind;

#endif
