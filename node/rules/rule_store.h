/* SPDX-License-Identifier: Apache-2.0 */
/* The tables that hold rules and alerts, in the hidden database (tsdb/catalog/hidden_database.h).
 *
 *   rules  (id, db, data)                 rule.h
 *   alerts (id, data)                     node/alerts/alert_ledger.h
 *   marks  (id, serial, owner, beat_ms)   one row for each of those tables
 *   progress (id, last_ns, due_ns)        one row for each continuous query
 *
 * The row -1 of 'progress' holds the fields of struct outage_streak.
 *
 * A transaction on rules or alerts first raises the serial of that table, and so locks it.
 *
 * A store is a SQL session of the node itself, on the thread and the connection of another session
 * or a task. The caller checks the user's rights. The first error stays in 'error', and later calls
 * do nothing. */
#ifndef TIDEMARK_NODE_RULES_RULE_STORE_H
#define TIDEMARK_NODE_RULES_RULE_STORE_H

#include "node/rules/rule.h"
#include "node/sql/sql_node_backend.h"
#include "sql/session/sql_session.h"
#include "tsdb/cold/cold_wait.h"

enum rule_store_table { STORE_RULES = 1, STORE_ALERTS = 2 };

struct rule_store_mark {
    uint64_t serial;
    uint64_t owner;  /* the runner that changed the alerts last */
    int64_t beat_ms; /* the time up to which it had run the rules; 0: no rule was running */
};

/* As struct influxql_progress. */
struct rule_progress {
    int64_t last_ns, due_ns;
};

/* See node/alerts/outage_watch.h. Zeros: there is no streak. */
struct outage_streak {
    int64_t last_wall_ms; /* when its last wait began */
    int64_t silence_ms;   /* how long it had kept the rules from running by then */
};

struct rule_store {
    struct sql_error error;

    /* Private to rule_store.c. */
    struct sql_node_backend node;
    struct sql_session *session;
    struct buf rows; /* of the last query: a u64 for each integer, and a blob for other values */
    struct buf changes;
    struct cold_wait outer_wait;
    bool was_paused;
};

/* A client that ignores notices, and keeps the first error in *error. It takes no rows. */
struct sql_client rule_quiet_client(struct sql_error *error);

/* Whether the tables exist. The first rule creates them. */
bool rule_store_exists(const struct catalog *c);
/* 'outer' must be the backend of a node. The store must not move until it is closed. */
void rule_store_open(struct rule_store *s, const struct sql_backend *outer);
void rule_store_close(struct rule_store *s); /* rolls back, and keeps 'error' */
bool rule_store_is_ok(const struct rule_store *s);
void rule_store_create(struct rule_store *s);

/* --- Each read includes a read barrier. --- */

/* 'marks' is indexed by the table. */
void rule_store_read_marks(struct rule_store *s, struct rule_store_mark marks[STORE_ALERTS + 1]);
/* Adds the sorted rules of a database, or of all if it is NULL. */
void rule_store_read_rules(struct rule_store *s, const char *database, struct rule_list *out);
uint64_t rule_store_count_rules(struct rule_store *s);
/* Appends a blob for each alert, oldest first. */
void rule_store_read_alerts(struct rule_store *s, struct buf *out);
struct outage_streak rule_store_read_streak(struct rule_store *s);
/* Reads the rules of a database for a statement, whose context gets any error. */
bool rule_store_list(struct sql_context *c, const char *database, struct rule_list *out);

/* --- transactions --- */

/* Returns the table's mark as it was before. */
struct rule_store_mark rule_store_begin(struct rule_store *s, enum rule_store_table table);
void rule_store_put_rule(struct rule_store *s, const struct rule *r);
void rule_store_delete_rule(struct rule_store *s, uint64_t id);
/* 'changes' has an id as a u64 and a blob for each alert. An empty blob deletes it. */
void rule_store_put_alerts(struct rule_store *s, struct bytes changes, struct rule_store_mark mark);
void rule_store_put_streak(struct rule_store *s, struct outage_streak streak);
void rule_store_commit(struct rule_store *s);

/* Deletes the rules of a dropped database. After a failure, the leader deletes them. */
void rule_store_forget(const struct sql_backend *b, const char *database);

/* --- the progress of continuous queries --- */

/* In the transaction that stores a query: makes it due at 'now_ns' at the latest. */
void rule_store_start_progress(struct rule_store *s, uint64_t id, int64_t now_ns);
/* A query that was dropped is never due. */
struct rule_progress rule_store_read_progress(struct rule_store *s, uint64_t id);
/* Commits that rules[0] has done its runs from 'due_ns' on. The other rules may read its results,
 * so those that have run since that time go back to it. Returns whether any did. */
bool rule_store_advance(struct rule_store *s, struct rule *const *rules, size_t count,
                        int64_t due_ns, struct rule_progress reached);

#endif
