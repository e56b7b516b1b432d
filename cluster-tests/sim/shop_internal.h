/* SPDX-License-Identifier: Apache-2.0 */
/* The "shop" workload of the simulator: tables with constraints, and SQL clients that compete for
 * few keys.
 *
 *   parents    uid | id (primary key) | code (unique at times)
 *   children   uid | parent (foreign key at times) | amount (checked at times) | n (serial)
 *   readings   a time-series table: uid | parent (foreign key at times) | v
 *   journal    a row for each transaction of several statements: uid | turn
 *   tally      one row, which counts the transactions that have incremented it
 *
 * Every inserted row has a uid of its own. A turn is one more than the highest, and only an
 * advisory lock keeps it unique.
 *
 *   shop.c           the clients, and what they were told
 *   shop_scripts.c   the statements of a transaction, and what they may do
 *   shop_state.c     reads the states of the nodes, and checks each by itself
 *   shop_history.c   checks the sequence of states against what the clients were told */
#ifndef TIDEMARK_SIM_SHOP_INTERNAL_H
#define TIDEMARK_SIM_SHOP_INTERNAL_H

#include "sim/connection.h"

enum {
    SHOP_CLIENTS = 5,
    SHOP_IDS = 6, /* distinct ids in the table parents */
    SHOP_CODES = 10,
    SHOP_AMOUNT_END = 90, /* upper bound in the CHECK constraint on amount */
    SHOP_STATEMENTS_MAX = 24,
    SHOP_DELETED_MAX = 8,
};

enum shop_table { PARENTS, CHILDREN, READINGS, JOURNAL, TALLY, SHOP_TABLES };

/* Schema features that transactions add and drop. A set of them is a mask of 1 << feature. */
enum shop_feature {
    UNIQUE_CODE,
    CHILD_KEY,
    READING_KEY,
    AMOUNT_CHECK,
    WIDE_CODE, /* the column code is widened to bigint */
    WIDE_AMOUNT,
    WIDE_READING,
    COPY_TABLE,
    SHOP_FEATURES,
};

/* Tags in the first column of a result row, which identify the other columns. */
enum {
    RETURNS_DELETED = 1 /* a deleted uid follows */,
    RETURNS_DRAWN = 2 /* a uid and its sequence value follow */
};

enum shop_outcome { SHOP_OPEN, SHOP_ACKED, SHOP_REFUSED, SHOP_UNKNOWN };

/* A client's transaction. The observed database states are numbered from 1 in log order, and 0
 * means none. */
struct shop_transaction {
    enum shop_outcome outcome;
    uint64_t index;     /* log index of the acknowledged commit; 0: it changed nothing */
    size_t state_begun; /* the last state before the transaction began */
    size_t state_shown; /* the first state that has the transaction's changes */
    bool is_journaled;
    bool moves; /* the transaction may change a row's parent or id */
    bool takes_turn;
    unsigned increments;
    /* Per table: bit mask of the ids or parents whose rows it may remove. */
    unsigned removes[SHOP_TABLES];
    unsigned adds, drops;             /* masks of enum shop_feature */
    size_t deleted[SHOP_DELETED_MAX]; /* uids that its DELETE ... RETURNING reported */
    size_t deleted_count;
};

enum shop_fate { ROW_INSERTED, ROW_OPTIONAL, ROW_ROLLED_BACK };

struct shop_row {
    enum shop_table table;
    enum shop_fate fate; /* what becomes of the row if its transaction commits */
    size_t transaction;
    int64_t group; /* the row's id or parent, as last seen */
    size_t state_first, state_last;
    size_t deleter; /* 1 + the number of the transaction that reported deleting the row */
};

struct shop_state {
    uint64_t index;
    unsigned features;
    int64_t tally;
    bool has_closed; /* some table is hidden, or closed to writes */
};

struct shop_script {
    struct buf texts; /* the statements, each NUL-terminated */
    size_t offsets[SHOP_STATEMENTS_MAX];
    size_t count;
    size_t commit_at; /* the statement that commits; SIZE_MAX: none does */
    bool holds_session_lock;
};

enum shop_step { SHOP_IDLE, SHOP_CONNECTING, SHOP_THINKING, SHOP_ASKING, SHOP_CLEANING };

struct shop_client {
    struct connection *connection;
    enum shop_step step;
    uint64_t next_us;
    size_t transaction;
    struct shop_script script;
    size_t at; /* index of the current statement in 'script' */
};

struct shop {
    struct world *world;
    struct random random;
    struct sql_trial trial;
    struct shop_client clients[SHOP_CLIENTS];
    size_t client_count;
    size_t setup_count;    /* setup statements completed */
    uint64_t index_ready;  /* log index from which the tables exist; 0: not yet */
    uint64_t healed_count; /* commits since the faults have ended */
    uint64_t active_us;    /* when a client last did something */

    struct shop_transaction *transactions;
    size_t transaction_count, transaction_capacity;
    struct shop_row *rows; /* indexed by uid */
    size_t row_count, row_capacity;
    struct shop_state *states;
    size_t state_count, state_capacity;
    int64_t *drawers; /* for each sequence value: 1 + the uid of the row that got it */
    size_t drawer_capacity;
    uint64_t *digests; /* hash of the state at each log index; 0: not read */
    size_t digest_capacity;
    uint64_t index_checked[WORLD_NODES_MAX];
    uint64_t incarnation_checked[WORLD_NODES_MAX];
};

/* --- shop_scripts.c --- */

/* Returns statement 'i' of the table setup, or NULL after the last. Each is idempotent. */
const char *shop_setup_statement(size_t i);
/* Generates and records a random transaction, and returns its number. */
size_t shop_draw_script(struct shop *s, struct shop_script *script);

/* --- shop_state.c --- */

/* Starts the state checks after the setup, at the highest index that any node has applied. */
void shop_begin_checks(struct shop *s);
void shop_note_drawn(struct shop *s, int64_t uid, int64_t value);

/* --- shop_history.c --- */

/* Records that a row is present in the newest state. */
void shop_note_row(struct shop *s, enum shop_table table, int64_t uid, int64_t group);
void shop_check_history(struct shop *s);

#endif
