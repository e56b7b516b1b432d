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
    struct bytes text;          /* a copy, to which trees may point */
    struct sql_list statements; /* struct sql_parsed */
};

/* A bound statement. */
struct sql_bound {
    unsigned references;
    struct sql_context context;
    struct sql_arena arena;
    struct catalog *catalog; /* one reference */
    uint64_t epoch;          /* of the session, when it was bound */
    struct sql_statistics statistics;
    struct sql_binding binding;
};

struct sql_prepared {
    unsigned references;
    struct sql_prepared *next; /* in the session's list */
    char *name;                /* NULL: it is in no list */
    struct sql_script *script;
    const struct sql_parsed *parsed; /* NULL: the text has no statement */
    struct sql_bound *bound;         /* NULL before the first binding */
    bool described;                  /* a client may rely on the types of its result */
    enum sql_type *parameter_types;  /* declared, and complete after the first binding */
    uint32_t *parameter_oids;
    size_t parameter_count;
    char *normalized; /* its text without constants; NULL before its first run */
};

/*   READY ── start ──► RUNNING ── last row ──► DONE */
enum sql_portal_state { SQL_PORTAL_READY, SQL_PORTAL_RUNNING, SQL_PORTAL_DONE };

struct sql_portal {
    struct sql_execution execution; /* first: see sql_portal_of() */
    struct sql_portal *next;        /* in the session's list */
    const char *name;
    uint64_t serial;
    uint64_t checked_epoch; /* of the session, when the rights were last checked */
    enum sql_portal_state state;
    bool counts; /* its tag ends with the number of rows */
    bool held;   /* a cursor that outlives the commit of its transaction */
    bool kept;   /* it has outlived that commit */
    bool closed; /* it is freed after the running statement */
    struct sql_prepared *prepared;
    struct sql_bound *bound;
    struct sql_context context;
    struct sql_arena arena;
    struct sql_shape shape;
    struct sql_datum *parameters;
    struct sql_rows rows; /* from sql_execution_add_row() */
    size_t rows_taken;
    uint64_t rows_given; /* by sql_portal_pull(), in all */
    int64_t run_ns;      /* of its Execute messages so far, and their rows */
    uint64_t run_rows;
    struct sql_batch batch; /* from the source, and how much of it was passed on */
    size_t batch_taken;
    struct sql_vector *vectors; /* the rest of the batch */
};

/* The only statement of the open transaction, if a write conflict makes it run again. */
struct sql_lone_statement {
    struct sql_prepared *prepared;   /* borrowed; NULL: there is none */
    const struct sql_portal *portal; /* has its parameters; NULL: it has none */
    char tag[SQL_TAG_SIZE];
    bool tag_is_sent; /* another run must then have the same tag */
};

struct sql_session {
    struct sql_backend backend;
    struct sql_client client;
    struct sql_activity *activity;
    struct access *access; /* one reference; NULL: the backend has none */
    struct sql_locks *locks;
    struct sql_transaction *transaction;
    struct sql_lone_statement lone;
    struct sql_drawn_values drawn_values;
    struct sql_slot_advances slot_advances;
    bool transaction_has_time; /* settings.now is fixed until the transaction ends */

    struct sql_variables *variables;
    uint64_t variables_applied; /* the generations that the fields below and the client follow */
    uint64_t variables_reported;
    uint64_t cluster_defaults_hash; /* of those that it has taken */
    bool is_configured;
    struct sql_settings settings;
    struct sql_context zones; /* keeps the session's time zones open */
    char user[SQL_LIMIT_NAME_SIZE + 1];
    char database[SQL_LIMIT_NAME_SIZE + 1];
    struct sql_samples samples;
    struct sql_statistics *statistics; /* of the statement that is being bound, or NULL */
    uint64_t epoch;                    /* grows with each change of a setting that affects plans */
    uint64_t statement_timeout_ms;
    uint64_t transaction_timeout_ms;
    uint64_t idle_timeout_ms;
    uint64_t idle_transaction_timeout_ms;
    int64_t slow_ms;                     /* log_min_duration_statement; -1: off */
    const struct sql_encoding *encoding; /* of the client; NULL: texts need no conversion */
    bool cut_off;                        /* as in_hot_standby has it */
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

    uint64_t deadline_ms;             /* of the running statement; 0: none */
    uint64_t transaction_deadline_ms; /* 0: none */
    bool is_deadline_capped;          /* max_statement_time has set it */
    bool is_running;                  /* the request counts in backend.usage */
    bool ignores_interruptions;
    atomic_bool cancelled;
    atomic_bool terminated;
};

/* --- prepared.c. Errors go to 'c'. --- */

struct sql_script *sql_script_parse(struct sql_session *s, struct sql_context *c,
                                    struct bytes text);
void sql_script_unref(struct sql_script *script);
void sql_bound_unref(struct sql_bound *bound); /* NULL is fine */

/* Gives a statement the result of another one, whose plan it may outlive. */
void sql_binding_copy_columns(struct sql_binding *b, const struct sql_binding *from);

/* One reference, the caller's. */
struct sql_prepared *sql_prepared_new(struct sql_script *script, const struct sql_parsed *parsed,
                                      const enum sql_type *types, size_t type_count);
void sql_prepared_unref(struct sql_prepared *p);
/* Binds unless the plan is current. 'view' NULL: to the transaction's catalog. */
bool sql_prepared_bind(struct sql_session *s, struct sql_context *c, struct sql_prepared *p,
                       const struct tsdb_view *view);
/* Gives the session a reference under that name. */
bool sql_prepared_add(struct sql_session *s, struct sql_context *c, const char *name,
                      struct sql_prepared *p);
/* 'c' may be NULL, for no error. */
struct sql_prepared *sql_prepared_find(struct sql_session *s, struct sql_context *c,
                                       const char *name);
void sql_prepared_remove(struct sql_session *s, const char *name); /* NULL: all */

/* --- portal.c. Errors go to the portal's context. --- */

/* With room for the parameters, which are not null. The caller owns it. */
struct sql_portal *sql_portal_new(struct sql_session *s, struct sql_prepared *prepared);
void sql_portal_free(struct sql_portal *portal);
/* Passes the portal to the session, under that name. On failure the caller keeps it. */
bool sql_portal_add(struct sql_session *s, struct sql_portal *portal, const char *name);
struct sql_portal *sql_portal_find(struct sql_session *s, const char *name);
void sql_portal_close_all(struct sql_session *s);
void sql_portal_sweep(struct sql_session *s);       /* frees the closed portals */
void sql_portal_stop_closed(struct sql_session *s); /* they give no more rows, but stay */
bool sql_portal_start(struct sql_portal *portal);
/* The next rows, at most 'wanted'. False: the end, or an error. */
bool sql_portal_pull(struct sql_portal *portal, size_t wanted, struct sql_batch *out);
/* Ends a running portal if it has no further row. This may compute the next batch. */
void sql_portal_look_ahead(struct sql_portal *portal);
/* Passes the error of a portal to the statement that reads it, and closes it. True: it has none. */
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
/* Whether a session could make the assignment. It is also asked for ALTER DATABASE. */
bool sql_session_check_setting(struct sql_session *s, struct sql_context *c, const char *name,
                               const char *value);
/* Fails with 42501 if only an admin may set or reset it, and the user is none. */
bool sql_session_may_change(struct sql_context *c, const char *name);
/* Warns if the assignment is one of a search_path that lacks the only schema. */
void sql_session_warn_of_path(struct sql_session *s, const char *name, const char *value);
/* Brings the fields of the session in line with its variables. */
void sql_session_apply_variables(struct sql_session *s);
/* Brings in_hot_standby in line with the node, and returns it. */
bool sql_session_follow_node(struct sql_session *s);

/* --- session_parameters.c --- */

/* Fails if the assignment asks for synced commits of a node that writes no log. */
bool sql_session_check_commit_mode(struct sql_session *s, struct sql_context *c, const char *name,
                                   const char *value);
/* Tells the backend the session's synchronous_commit. */
void sql_session_follow_commit_mode(struct sql_session *s);
/* The wait of remote_apply. If it is interrupted, the client gets a warning. */
void sql_session_await_commit(struct sql_session *s);

/* --- lone_statement.c --- */

/* After a statement has run in a transaction that was fresh before. If a conflict can make it run
 * again, the session keeps it with its tag and returns true. 'portal' may be NULL. */
bool sql_session_keep_lone(struct sql_session *s, struct sql_prepared *prepared,
                           const struct sql_portal *portal, const char *tag);
/* Sends its tag if that is due. It does not run again afterwards. */
void sql_session_release_lone(struct sql_session *s);
/* As sql_transaction_finish(), with the lone statement. s->lone.tag is then its final tag. */
bool sql_session_finish(struct sql_session *s, struct sql_context *c);

/* --- session_statistics.c --- */

struct sql_request;

/* Names the statement that the request works on. 'script' is NULL if nothing need keep it. */
void sql_request_name(struct sql_request *r, struct sql_script *script,
                      const struct sql_parsed *parsed);
void sql_request_log_success(const struct sql_request *r); /* if the statement was slow */
void sql_request_log_failure(const struct sql_request *r);
/* Shows the text in pg_stat_activity. */
void sql_session_show_query(const struct sql_session *s, struct bytes text, int64_t now);
/* Counts a run that has succeeded in pg_stat_statements. */
void sql_session_count_run(const struct sql_session *s, struct sql_prepared *p, int64_t ns,
                           uint64_t rows);

/* --- session_rights.c --- */

/* Takes over the users and rights that the node has now. */
void sql_session_follow_rights(struct sql_session *s);
/* The same, and fails if the session has no login or its login has ended. */
bool sql_session_check_login(struct sql_session *s, struct sql_context *c);
/* The same after sql_backend.confirm(). 'reads': the session is about to read stored data. */
bool sql_session_confirm_rights(struct sql_session *s, struct sql_context *c, bool reads);
/* Checks the rule of a bound statement that is about to run. */
bool sql_portal_authorize(struct sql_portal *portal);

/* --- sql_session.c --- */

/* One call of the protocol. */
struct sql_request {
    struct sql_session *session;
    struct sql_context context; /* takes the error */
    struct bytes text;          /* in which the error's position counts */
    const char *where;
    struct sql_script *script;       /* one reference, which keeps 'parsed'; may be NULL */
    const struct sql_parsed *parsed; /* the statement that the log names; NULL: none */
    bool tolerates_bad_rows; /* its caller reports them and goes on, so they are not logged */
};

void sql_request_begin(struct sql_request *r, struct sql_session *s);
/* Sets r->text to a statement text of the client, in UTF-8. It is valid until the request ends. */
bool sql_request_take_text(struct sql_request *r, struct bytes text);
/* Shows r->text in pg_stat_activity, as running until the request ends. */
void sql_request_announce(const struct sql_request *r);
/* Takes over the error of a portal, and closes it. True: it has none. */
bool sql_request_adopt(struct sql_request *r, struct sql_portal *portal);
/* Passes rows of a started portal to the client. 'limit' 0: all. */
bool sql_request_send_rows(struct sql_request *r, struct sql_portal *portal, uint64_t limit);
/* Commits unless a transaction block is open, and then advances slots (sql_slot_advances.h). */
bool sql_request_commit(struct sql_request *r);
/* Reports the error, if there is one, and the settings that have changed. False after an error. */
bool sql_request_end(struct sql_request *r);

/* Starts or stops the clock of transaction_timeout, after a change of it or of the transaction. */
void sql_session_time_transaction(struct sql_session *s);

/* Fails with 25P02 if the transaction block has failed and the statement does not end that, and
 * with 53400 if the user runs too many statements. */
bool sql_session_admit(struct sql_session *s, struct sql_context *c,
                       const struct sql_parsed *parsed);
/* Waits until this node has every acknowledged change. With 'stale' it returns at once. */
bool sql_session_catch_up(struct sql_session *s, struct sql_context *c, bool stale);

/* Names the kind that this thread works on, for the log of a crash. 'parsed' may be NULL. */
void sql_note_statement(const struct sql_parsed *parsed);

extern const struct sql_statement_kind sql_query_kind; /* query.c */
extern const struct sql_statement_kind sql_explain_kind;

#endif
