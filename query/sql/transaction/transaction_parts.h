/* SPDX-License-Identifier: Apache-2.0 */
/* The substructures of a transaction (transaction_state.h), grouped by the source file that owns
 * them.
 *
 * If a list here has no count, its count is in struct sql_progress, so that a savepoint restores
 * it. */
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
    /* The view underneath the overlay or the joined view; holds one reference. */
    struct sql_reading *snapshot;
    struct overlay *overlay;
    struct sql_joined_view *joined;
    size_t steps_size; /* bytes of the transaction's steps that the overlay includes */
    size_t accounted;
};

struct sql_reads {
    /* List of all open views, including those that outlive their transaction. */
    struct sql_reading *all;
    /* These four have one reference each, or are NULL. */
    struct sql_reading *snapshot;
    struct sql_reading *own;     /* the snapshot with the transaction's changes */
    struct sql_reading *present; /* a newer view for key checks, if the snapshot cannot advance */
    struct sql_reading *present_own;
    struct catalog *catalog; /* holds one reference; NULL: use the snapshot's catalog */
    uint64_t floor;          /* snapshot index of the steps that name no later snapshot */
    bool is_fixed;           /* the snapshot no longer moves */
    /* The snapshot lacks rows that the transaction has committed to a hidden table. */
    bool is_blind;
};

/* --- definition_steps.c --- */

struct sql_definition_steps {
    struct buf steps;      /* a copy of the steps that are definitions */
    struct step_walk walk; /* the result of applying 'steps' to 'base'; walk.catalog may be NULL */
    struct catalog *base;  /* the catalog that 'steps' were applied to; holds one reference */
    /* [id_next, id_end): table ids that the transaction has reserved but not used. */
    uint64_t id_next;
    uint64_t id_end;
    uint64_t id_total;
};

/* --- definitions.c --- */

/* DDL that is postponed until the commit, which proposes it as a separate command. */
struct sql_deferred {
    enum command_kind kind;
    struct buf body;
    struct catalog *catalog; /* the catalog after this command; holds one reference */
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

/* A table that the transaction has closed to other writers, or a hidden table that it is
 * filling. */
struct sql_closure {
    uint64_t table_id;
    uint64_t index;
    bool is_filling;
    /* This node has applied the closure, so its catalog shows whether the closure has ended. */
    bool was_seen;
    /* 'database' and 'table' name the table on which rights are checked. */
    char database[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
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
    /* Tables that the transaction changes without locks; 'name' is not set. */
    struct sql_table_version *unlocked;
    size_t unlocked_capacity;
};

/* --- grown_tables.c --- */

struct sql_written_table {
    struct table *table;     /* one reference */
    struct catalog *catalog; /* for the table's sequences; one reference, or NULL */
};

/* The definitions that writes were checked against. A rollback to a savepoint removes none. */
struct sql_written_tables {
    struct sql_written_table *items;
    size_t count;
    size_t capacity;
};

/* --- temporary/; unlike the others, this state outlives a transaction --- */

struct sql_temporary {
    struct temporary_store *store; /* NULL: the session has no temporary relation */
    struct sql_temporary_relation *relations;
    size_t relation_count;
    size_t relation_capacity;
    uint64_t id_next;
    /* Cached union of joined_shared and joined_own; each holds one reference or is NULL. */
    struct catalog *joined;
    struct catalog *joined_shared;
    struct catalog *joined_own;
    struct sql_settings settings;
    struct sql_context memory; /* memory accounting for 'store' */
    size_t accounted;
};

/* --- keys/ --- */

struct sql_key_checks {
    struct buf checks;
    uint64_t checked_index; /* log index of the oldest view on which a check has passed */
    size_t accounted;
    struct buf deferrals; /* choices made by SET CONSTRAINTS, DISABLE TRIGGER and ENABLE TRIGGER */
    struct buf disabled;  /* u64: the relations whose triggers earlier transactions have disabled */
};

#endif
