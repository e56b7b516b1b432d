/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a transaction (transaction_state.h), each under the name of the source that owns it.
 *
 * A list without a count has it in struct sql_progress, so that a savepoint restores it. */
#ifndef TIDEMARK_SQL_CHANGES_TRANSACTION_PARTS_H
#define TIDEMARK_SQL_CHANGES_TRANSACTION_PARTS_H

#include "proto/command.h"
#include "sql/core/sql_context.h"
#include "tsdb/catalog/counters.h"
#include "tsdb/transaction/step_walk.h"

/* --- snapshot.c --- */

/* A view that statements read: the snapshot, an overlay on it, or either of them joined with the
 * temporary tables. */
struct sql_reading {
    struct sql_reading *next;
    unsigned references;
    struct tsdb_view *view;
    struct sql_reading *snapshot; /* what the overlay or the joined view rests on; one reference */
    struct overlay *overlay;
    struct sql_joined_view *joined;
    size_t steps_size; /* that the overlay has */
    size_t accounted;
};

struct sql_reads {
    struct sql_reading *all; /* also those that outlive their transaction */
    /* These four have one reference each, or are NULL. */
    struct sql_reading *snapshot;
    struct sql_reading *own;     /* the snapshot with the transaction's changes */
    struct sql_reading *present; /* newer than a snapshot that has to stay; for checks of keys */
    struct sql_reading *present_own;
    struct catalog *catalog; /* one reference; NULL: that of the snapshot */
    uint64_t floor;          /* the snapshot of the steps that name no later one */
    bool is_fixed;           /* the snapshot no longer moves */
    bool is_blind;           /* it lacks rows that the transaction has put into a hidden table */
};

/* --- definition_steps.c --- */

struct sql_definition_steps {
    struct buf steps;      /* a copy of the steps that are definitions */
    struct step_walk walk; /* their result; its catalog may be NULL */
    struct catalog *base;  /* what they were applied to; one reference */
    uint64_t id_next;      /* the table ids that the transaction has reserved */
    uint64_t id_end;
    uint64_t id_total;
};

/* --- definitions.c --- */

/* A definition that waits for the commit, and is a command of its own then. */
struct sql_deferred {
    enum command_kind kind;
    struct buf body;
    struct catalog *catalog; /* as it will be afterwards; one reference */
    char statement[32];
};

struct sql_deferred_commands {
    struct sql_deferred *items;
    size_t capacity;
    uint64_t table_id_seen; /* higher ids are of tables that these commands create */
};

/* --- transaction_counters.c --- */

/* The counter of a relation that the transaction has created or restarted. */
struct sql_own_counter {
    uint64_t table_id;
    struct counter counter;
    bool is_sequence;
    bool is_new; /* no other session knows the relation */
    bool is_temporary;
};

struct sql_own_counters {
    struct sql_own_counter *items;
    size_t capacity;
};

/* --- closures.c --- */

/* A table that the transaction has closed, or a hidden one that it fills. */
struct sql_closure {
    uint64_t table_id;
    uint64_t index;
    bool is_filling;
    bool was_seen; /* this node has applied it, so its catalog tells whether it has ended */
    char database[LIMIT_SCHEMA_NAME_SIZE_MAX + 1]; /* with the table whose rights count */
    char table[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
};

/* A definition that a statement has relied on before it had the table's lock. */
struct sql_table_version {
    uint64_t id;
    uint32_t version;
    const char *name;
};

struct sql_closures {
    struct sql_closure *items;
    size_t count;
    size_t capacity;
    struct sql_table_version *unlocked; /* the tables that it changes without locks; no names */
    size_t unlocked_capacity;
};

/* --- temporary/. Unlike the other parts, it lasts from one transaction to the next. --- */

struct sql_temporary {
    struct temporary_store *store; /* NULL: the session has no temporary relation */
    struct sql_temporary_relation *relations;
    size_t relation_count;
    size_t relation_capacity;
    uint64_t id_next;
    struct catalog *joined; /* of the next two; one reference each, or NULL */
    struct catalog *joined_shared;
    struct catalog *joined_own;
    struct sql_settings settings;
    struct sql_context memory; /* accounts for the store */
    size_t accounted;
};

/* --- keys/ --- */

struct sql_key_checks {
    struct buf checks;
    uint64_t checked_index; /* of the oldest view on which one of them has passed */
    size_t accounted;
    struct buf deferrals; /* of SET CONSTRAINTS, DISABLE TRIGGER and ENABLE TRIGGER */
    struct buf disabled;  /* u64: the relations whose triggers earlier transactions have disabled */
};

#endif
