/* SPDX-License-Identifier: Apache-2.0 */
/* What every stage of a statement shares: session settings, the first error and the memory account.
 *
 * Errors are sticky. The first sql_fail() is kept and later calls are ignored, so a stage may
 * continue with harmless placeholder values and test sql_failed() where it is convenient.
 *
 * Allocation never returns NULL. An allocation that does not fit fails the statement with SQLSTATE
 * 53200 and leaves the running guard (sql_guard.h) without taking the memory. Outside a guard it
 * succeeds. Code there must test sql_continue() in every loop whose length depends on data.
 *
 * A context and its arenas belong to one thread at a time. */
#ifndef TIDEMARK_SQL_CORE_SQL_CONTEXT_H
#define TIDEMARK_SQL_CORE_SQL_CONTEXT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/mem.h"
#include "base/sqlstate.h"
#include "proto/actor.h"
#include "sql/limits.h"

#define SQL_COUNT(array) (sizeof(array) / sizeof((array)[0]))

struct access;
struct catalog;
struct io;
struct sql_activities;
struct sql_backend;
struct sql_context;
struct sql_spill_space;
struct time_zone;
struct tsdb_view;

enum { SQL_ERROR_TEXT_SIZE = 400 };

/* Tells apart errors of one SQLSTATE, for code that reacts to them. Never test a message. */
enum sql_cause {
    SQL_CAUSE_NONE,
    SQL_CAUSE_UNEXPECTED_TOKEN, /* the message quotes the token */
    SQL_CAUSE_RESULT_CHANGED,   /* a prepared statement would return other types */
    SQL_CAUSE_TRANSACTION_SIZE,
    SQL_CAUSE_MEMORY_IN_USE, /* the allocation would fit if others released their memory */
};

/* What a violated constraint belongs to. Names that do not apply are empty. */
struct sql_violation {
    char schema[sizeof "pg_temp"];
    char table[SQL_LIMIT_NAME_SIZE + 1];
    char column[SQL_LIMIT_NAME_SIZE + 1];
    char constraint[SQL_LIMIT_NAME_SIZE + 1];
};

struct sql_error {
    enum sql_cause cause;
    enum err_cause inner_cause; /* of the error of another component that this one reports */
    char state[SQLSTATE_SIZE];  /* SQLSTATE; empty: no error */
    uint32_t position;          /* 1 + the offset in bytes in the parsed text; 0: none */
    char message[SQL_ERROR_TEXT_SIZE];
    char hint[SQL_ERROR_TEXT_SIZE / 2];   /* may be empty */
    char detail[SQL_ERROR_TEXT_SIZE / 2]; /* may be empty */
    struct sql_violation violation;
    bool sealed; /* a later error was ignored, so its hint, position and cause are ignored too */
};

/* Memory that the statements of a node share, or those of one user. Any thread. */
struct sql_memory_pool {
    atomic_size_t used;
    atomic_size_t limit;
    struct sql_memory_pool *parent; /* for a user's pool: the node's pool, which is charged too */
    atomic_size_t reserve;          /* bytes that this pool may use even if its parent is full */
    /* For the node's pool: cache of freed large blocks; may be NULL. */
    struct sql_spare_blocks *spares;
};

/* Changes an allocation's accounted size from 'before' to 'after'. Returns the pool whose limit it
 * exceeds, or NULL. */
const struct sql_memory_pool *sql_pool_resize(struct sql_memory_pool *pool, size_t before,
                                              size_t after);
/* Fails with SQLSTATE 53200 (out of memory), because the pool 'full' is exhausted. */
bool sql_fail_pool(struct sql_context *c, const struct sql_memory_pool *full);

/* Threads that take over parts of a scan. Any thread. */
struct sql_helpers {
    /* Calls job(argument, i) for each i below 'count', and returns when all calls have ended. The
     * caller's thread makes call 0. */
    void (*run)(void *threads, size_t count, void (*job)(void *argument, size_t index),
                void *argument);
    void *threads;
    size_t core_count; /* calls that can run at the same time */
    /* Fewest rows of a scan for which the operators above it run on several threads. */
    size_t rows_min;
};

/* A session setting, for pg_settings. */
struct sql_setting_info {
    const char *name;
    const char *initial;
    const char *description;
    bool read_only;
};

/* The order of the fields in a date such as 03/02/2025. */
enum sql_date_order { SQL_DATE_MDY, SQL_DATE_DMY, SQL_DATE_YMD };

enum sql_interval_style {
    SQL_INTERVAL_POSTGRES,
    SQL_INTERVAL_VERBOSE,
    SQL_INTERVAL_STANDARD,
    SQL_INTERVAL_ISO_8601,
};

struct sql_settings {
    const char *database;
    const char *user;
    const struct access *access; /* the users and their rights; NULL: there are none */
    struct actor actor;
    const struct sql_backend
        *backend; /* the node (session/sql_backend.h); NULL outside a session */
    struct sql_activities *activities; /* registry of all sessions of the node; may be NULL */
    int32_t process_id; /* the connection's backend process id, as reported to the client */
    const struct time_zone *zone; /* NULL: UTC */
    struct io *io;                /* reads the time zones that a statement names; may be NULL */
    int64_t now;                  /* start of the transaction, as a timestamp (sql_time.h) */
    int64_t statement_start;      /* the value of statement_timestamp(); 0: use 'now' */
    uint64_t random_seed;         /* seed of random(); should differ between statements */
    bool push_down_off;           /* read while binding: scans return all rows, in no order */
    bool rewrites_off;   /* read while binding: joins and subqueries run as they are written */
    bool ties_by_value;  /* first() and last() break ties in time by value; see struct tsdb_query */
    bool serves_fdw;     /* the setting fdw_compatibility: ctid is a tid, and EXPLAIN has costs */
    size_t memory_limit; /* 0: SQL_LIMIT_STATEMENT_MEMORY */
    struct sql_memory_pool *pool; /* may be NULL */
    size_t work_memory; /* bytes above which an operator spills to disk; 0: SQL_LIMIT_WORK_MEMORY */
    struct sql_spill_space *spill;     /* NULL: nothing is spilled */
    atomic_uint_least64_t *spill_held; /* bytes of the session's spill files; may be NULL */
    const struct sql_helpers *helpers; /* may be NULL */
    enum sql_date_order date_order;
    enum sql_interval_style interval_style;
    /* The effects of pg_temp's position in search_path. All false if the path does not list
     * pg_temp. */
    struct sql_temporary_place {
        bool follows_public;
        bool follows_system;
        bool takes_new_tables;
    } temporary_place;

    void *session; /* argument for the callbacks below, each of which may be NULL */
    /* Called at least once a batch. Returns the message of error 57014 to stop, else NULL. */
    const char *(*interrupted)(void *session);
    /* The value of a session setting; NULL: there is none of that name. */
    const char *(*setting)(void *session, const char *name);
    /* As SET [LOCAL]; a NULL value resets. On failure the error is in 'c'. */
    bool (*set_setting)(void *session, struct sql_context *c, const char *name, const char *value,
                        bool local);
};

/* A local time that the clocks of the session's zone skip, and the time that it was read as. Both
 * are in seconds since 1970. sql/types/sql_skipped_times.h keeps the last few of a statement. */
struct sql_skipped_time {
    int64_t local_s;
    int64_t utc_s;
};

enum { SQL_SKIPPED_TIMES_MAX = 4 };

struct sql_skipped_times {
    size_t count; /* total number of skipped local times seen */
    struct sql_skipped_time recent[SQL_SKIPPED_TIMES_MAX];
    bool is_stored;
    /* The first skipped time that was stored in a table, if 'is_stored' is set. */
    struct sql_skipped_time stored;
};

struct sql_block;
struct sql_cleanup;
struct sql_with_rows;

struct sql_context {
    const struct sql_settings *settings; /* borrowed */
    const struct catalog *catalog;       /* borrowed; may be NULL for parsing */
    const struct tsdb_view *view; /* the cursor's read view, used for table sizes; may be NULL */
    struct sql_error error;
    size_t memory_used;
    size_t memory_peak;
    uint64_t random_count; /* random numbers drawn */
    int64_t uuid_tick;     /* the time in the last result of uuidv7() */
    bool all_digits;       /* sql_format() prints times with nanoseconds, not microseconds */
    /* Rights that this kind of statement needs on its target (sql/access/rights_table.h). */
    unsigned target_rights;
    /* Text position of the table whose scan needs no SELECT right; see sql_allow_own_scan(). */
    uint32_t own_scan_position;
    /* Materialized rows of WITH items (binder/sql_outer_with.h); may be NULL. */
    const struct sql_with_rows *with_rows;
    struct sql_skipped_times skipped;
    struct sql_cleanup *cleanups;
    struct sql_block *blocks;   /* all memory of the context's arenas and of sql_resize() */
    bool abandoned;             /* a guard was left by longjmp, so some blocks may have no owner */
    bool survives_failed_check; /* set by tests that break an SQL_CHECK on purpose */
};

void sql_context_init(struct sql_context *c, const struct sql_settings *settings,
                      const struct catalog *catalog);
/* Runs the cleanups. The arenas of the context must be released first. */
void sql_context_deinit(struct sql_context *c);
/* Calls release(object) when the context ends. */
void sql_defer(struct sql_context *c, void (*release)(void *object), void *object);
/* The newest deferred object with that release function for which matches() holds, or NULL.
 * Without 'matches', every such object matches. */
void *sql_find_deferred(const struct sql_context *c, void (*release)(void *object),
                        bool (*matches)(const void *object, const void *key), const void *key);

/* --- errors. The functions that set an error return false. --- */

bool sql_fail(struct sql_context *c, const char *state, const char *format, ...) ERR_FORMAT(3, 4);
bool sql_fail_at(struct sql_context *c, uint32_t position, const char *state, const char *format,
                 ...) ERR_FORMAT(4, 5);
/* Fails with an error of another component, under the SQLSTATE that fits its code. */
bool sql_fail_with(struct sql_context *c, const struct err *e);
/* The same under a given SQLSTATE. */
bool sql_fail_as(struct sql_context *c, const char *state, const struct err *e);
/* Sets the hint, position or cause of the error, unless a second error was raised since. */
void sql_hint(struct sql_context *c, const char *format, ...) ERR_FORMAT(2, 3);
void sql_locate(struct sql_context *c, uint32_t position);
void sql_set_cause(struct sql_context *c, enum sql_cause cause);
/* The position as the protocol wants it: in characters of 'text', from 1. 0: none. */
uint32_t sql_error_character(const struct sql_error *error, struct bytes text);

static inline bool sql_failed(const struct sql_context *c)
{
    return c->error.state[0] != 0;
}

/* False after an error, and when the session interrupts the statement. */
bool sql_continue(struct sql_context *c);
/* Whether the session has interrupted the statement, which then fails. Unlike sql_continue(), it
 * asks the session even after another error. */
bool sql_interrupted(struct sql_context *c);

/* --- memory --- */

/* Fails with 54000 if one value of that size is too large. */
bool sql_check_size(struct sql_context *c, uint64_t size);
/* Returns the bytes that the statement may still allocate, within its own limit and the node's. */
size_t sql_memory_left(const struct sql_context *c);
/* Counts memory that the caller is about to take. If it does not fit, nothing is counted and the
 * statement fails. sql_account() gives it back. */
bool sql_take_memory(struct sql_context *c, size_t size);
/* Changes an accounted size from 'before' to 'after' bytes. Never jumps out of a guard
 * (sql_guard.h). */
void sql_account(struct sql_context *c, size_t before, size_t after);
/* Allocates or resizes an accounted block, to be given to sql_free(). */
void *sql_resize(struct sql_context *c, void *block, size_t size);
/* Like sql_resize(), but outside a guard it returns NULL if the size does not fit, and leaves the
 * block unchanged. */
void *sql_try_resize(struct sql_context *c, void *block, size_t size);
/* Zeroes memory in pieces, calling sql_charge() for each so that it can be interrupted. */
void sql_clear(void *data, size_t size);
void sql_free(struct sql_context *c, void *block); /* NULL is fine */
void sql_free_blocks(struct sql_context *c);       /* for sql_context_deinit() */

/* Accounted memory that is released all at once. Starts as {.context = c}. */
struct sql_arena {
    struct sql_context *context;
    struct sql_block *newest;
    size_t room;       /* bytes left at the end of the newest block */
    size_t size;       /* bytes held, all blocks */
    size_t block_size; /* size of the next block to allocate */
};

void sql_arena_deinit(struct sql_arena *a);
void sql_arena_reset(struct sql_arena *a);
/* Moves all blocks of 'other', which may belong to any context, into 'a'. Leaves 'other' empty. */
void sql_arena_adopt(struct sql_arena *a, struct sql_arena *other);
void *sql_take(struct sql_arena *a, size_t size); /* allocates uninitialized memory */
void *sql_new(struct sql_arena *a, size_t count, size_t item_size); /* allocates a zeroed array */
char *sql_string(struct sql_arena *a, struct bytes text); /* returns a NUL-terminated copy */

/* A growing list of pointers in an arena. Starts as {0}. */
struct sql_list {
    void **items;
    uint32_t count;
    uint32_t capacity;
};

void sql_list_add(struct sql_arena *a, struct sql_list *list, void *item);
void sql_list_extend(struct sql_arena *a, struct sql_list *list, struct sql_list more);

#endif
