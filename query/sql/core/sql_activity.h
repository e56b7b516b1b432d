/* SPDX-License-Identifier: Apache-2.0 */
/* What the sessions of a node are doing, for pg_stat_activity.
 *
 * Each session records its own activity, and any thread may read all of them. A session takes
 * only its own lock to record, so sessions do not slow each other down. */
#ifndef TIDEMARK_SQL_CORE_SQL_ACTIVITY_H
#define TIDEMARK_SQL_CORE_SQL_ACTIVITY_H

#include "sql/core/sql_context.h"

enum { SQL_ACTIVITY_QUERY_SIZE = 1024, SQL_ACTIVITY_ADDRESS_SIZE = 46 };

/* One end of a connection. An empty address is unknown. */
struct sql_endpoint {
    char address[SQL_ACTIVITY_ADDRESS_SIZE];
    uint16_t port;
    /* Static strings; NULL without TLS, and for the server's endpoint. */
    const char *tls_version, *tls_cipher;
    int tls_bits;
};

/* The open transaction of a session. 0: none. */
struct sql_activity_transaction {
    uint64_t id;
    uint64_t xmin; /* the first transaction id that its snapshot does not show */
    uint64_t undo_rows;
    uint64_t undo_size;
};

/* Times are timestamps as in sql_time.h; 0: none. */
struct sql_activity_record {
    int32_t process_id;
    struct sql_endpoint client, server;
    char user[SQL_LIMIT_NAME_SIZE + 1];
    char database[SQL_LIMIT_NAME_SIZE + 1];
    char application[SQL_LIMIT_NAME_SIZE + 1];
    /* Prefix of the text of the running or the last statement. */
    char query[SQL_ACTIVITY_QUERY_SIZE];
    char state;            /* 'A' active, or idle as in sql_session_status() */
    const char *lock_wait; /* static string: the kind of lock that the session waits for, or NULL */
    int64_t session_start, transaction_start, query_start, state_change;
    int64_t commit_start, commit_end; /* times of the last transaction that committed changes */
    struct sql_activity_transaction transaction;
};

struct sql_activities;
struct sql_activity;
struct sql_statement_stats;

/* Cancels a connection's statement, or with 'terminate' ends the connection. Returns false if there
 * is no such connection. */
typedef bool sql_activity_signaller(void *owner, int32_t process_id, bool terminate);

struct sql_activities *sql_activities_open(int64_t now, sql_activity_signaller *signaller,
                                           void *owner);
void sql_activities_close(struct sql_activities *all); /* all activities must be closed first */
int64_t sql_activities_start_time(const struct sql_activities *all);
struct sql_statement_stats *sql_activities_statements(const struct sql_activities *all);
bool sql_activities_signal(const struct sql_activities *all, int32_t process_id, bool terminate);
/* Asks the activity with this process id to stop (see sql_activity_is_marked()). Returns false if
 * there is no such activity. */
bool sql_activities_mark(struct sql_activities *all, int32_t process_id);
/* Copies of all records, oldest session first, in the arena. */
struct sql_list sql_activities_read(struct sql_activities *all, struct sql_arena *a);
/* Calls 'visit' for each record, oldest session first, while holding the record's lock. */
void sql_activities_visit(struct sql_activities *all,
                          void (*visit)(void *context, const struct sql_activity_record *record),
                          void *context);

/* --- for the session's own thread. If 'all' is NULL, the activity is NULL and nothing is recorded.
 * --- */

struct sql_activity *sql_activity_open(struct sql_activities *all,
                                       const struct sql_activity_record *first);
void sql_activity_close(struct sql_activity *a);
/* Whether sql_activities_mark() has asked this activity to stop. For work that has no connection to
 * signal. */
bool sql_activity_is_marked(const struct sql_activity *a);
void sql_activity_set_names(struct sql_activity *a, const char *user, const char *database,
                            const char *application);
/* Records the start of a statement. 'query' is UTF-8. */
void sql_activity_begin(struct sql_activity *a, struct bytes query, int64_t now);
void sql_activity_set_transaction(struct sql_activity *a, const struct sql_activity_transaction *t);
void sql_activity_set_lock_wait(struct sql_activity *a, const char *kind);
/* Records that a transaction that began at 'start' has committed changes. */
void sql_activity_commit(struct sql_activity *a, int64_t start, int64_t now);
void sql_activity_end(struct sql_activity *a, char state, int64_t now);

#endif
