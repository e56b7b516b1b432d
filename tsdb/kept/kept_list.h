/* SPDX-License-Identifier: Apache-2.0 */
/* The checkpoints that one node keeps for RESTORE, and why (decision 61). It is not replicated.
 *
 *   encoded:     format u8 | uncovered causes | traces | checkpoint ... | crc32c u32
 *   checkpoint:  index, time_us, age_ms, size: varints | causes   by ascending index
 *   causes:      count varint | cause ...
 *   cause:       kind u8 | flags u8 | index, time_us, relation_id, row_count, retention_ms:
 *                varints | database str | name str | user str
 *   flags:       1 has_gap, 2 was_denied
 *
 * Format 1, below cluster version 6, has no uncovered causes, traces, users or flag 2.
 *
 * A zeroed struct is empty. One thread. */
#ifndef TIDEMARK_TSDB_KEPT_KEPT_LIST_H
#define TIDEMARK_TSDB_KEPT_KEPT_LIST_H

#include "base/bytes.h"
#include "base/limits.h"

enum { KEPT_CHECKPOINTS_MAX = 1024, KEPT_CAUSES_MAX = 1024, KEPT_ALL_CAUSES_MAX = 4096 };

/* The numbers are stored. */
enum kept_kind {
    KEPT_DROP_DATABASE, /* names only the database */
    KEPT_DROP,
    KEPT_DROP_COLUMN,
    KEPT_DROP_HISTORY, /* of one level or all; it names their table */
    KEPT_REWRITE,      /* a converted column, or another change that copies the table */
    KEPT_TRUNCATE,
    KEPT_DELETE, /* of rows or buckets, also by drop_chunks() */
    KEPT_UPDATE,
    KEPT_RECOMPUTE,
    KEPT_RETENTION, /* shortened; the checkpoint has the old one */
    KEPT_EXPIRY,    /* the first after initial_start, a downtime or a clock jump */
    /* The next three kinds have no database, and name no relation. */
    KEPT_RESTORE_POINT, /* 'name' is that of the point */
    KEPT_LATER_ROWS,    /* has rows that arrived after a KEPT_RETENTION */
    KEPT_SMALL_CHANGE,
    KEPT_IMPORT, /* names a table, or only a database; cluster version 6 */
    /* The other kinds are traces, which keep no checkpoint. Their 'relation_id' is a lineage. */
    KEPT_EDITED,  /* rows got other values */
    KEPT_MOVED,   /* rows got another key, series or time */
    KEPT_RENAMED, /* 'name' is a former one of a table, or of the field with that origin */
    /* RESTORE has added rows. It logs a CONTROL_ANNOUNCE_IMPORT with the lineage as 'table_id'. */
    KEPT_REFILLED,
    KEPT_KIND_COUNT
};

/* A change after a checkpoint, or several of one kind and relation. */
struct kept_cause {
    enum kept_kind kind;
    bool has_gap;          /* the relation got rows between the checkpoint and the change */
    bool was_denied;       /* it got no checkpoint of its own; only its leader knows that */
    uint64_t index;        /* log index of the last such change */
    uint64_t time_us;      /* its commit time */
    uint64_t relation_id;  /* see table_relation_id(); 0: none */
    uint64_t row_count;    /* an estimate of the rows that were lost */
    uint64_t retention_ms; /* KEPT_RETENTION: the new one */
    char database[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    char name[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    char user[LIMIT_NAME_SIZE_MAX + 1]; /* of the last change; only its leader knows it */
    bool is_uncovered; /* from kept_search.h: no checkpoint is kept for it; not stored */
};

struct kept_causes {
    struct kept_cause *items;
    size_t count;
    size_t capacity;
};

struct kept_checkpoint {
    uint64_t index;   /* the id that users see, which is the same on all nodes */
    uint64_t time_us; /* its commit time */
    uint64_t age_ms;  /* how long the node has run since the last cause */
    uint64_t size;    /* bytes of its files that only kept checkpoints need */
    struct kept_causes causes;
};

struct kept_list {
    struct kept_checkpoint *items; /* oldest first */
    size_t count;
    size_t capacity;
    /* For each kind and relation, the last change that has no kept checkpoint. One without a
     * database stands for all that did not fit. */
    struct kept_causes uncovered;
    /* The last trace of each kind, lineage and name. They outlive the checkpoints, as backups do.
     * Lineage 0 stands for those that did not fit. */
    struct kept_causes traces;
};

const char *kept_kind_text(enum kept_kind kind);

void kept_causes_deinit(struct kept_causes *all);
/* Returns the cause with the kind and the names of 'like', or NULL. */
struct kept_cause *kept_causes_find(const struct kept_causes *all, const struct kept_cause *like);
/* Adds a cause, or merges it into its like. At KEPT_CAUSES_MAX, the one with the fewest rows is left
 * out. */
void kept_causes_add(struct kept_causes *all, const struct kept_cause *cause);
uint64_t kept_causes_row_count(const struct kept_causes *all);
/* Depends only on the kinds and the names. */
uint64_t kept_causes_hash(const struct kept_causes *all);

void kept_list_deinit(struct kept_list *l);
struct kept_checkpoint *kept_list_find(const struct kept_list *l, uint64_t index); /* or NULL */
/* Finds or adds a checkpoint. The result is valid until the list changes. */
struct kept_checkpoint *kept_list_put(struct kept_list *l, uint64_t index, uint64_t time_us);
/* Records a trace, or a change without a kept checkpoint. False: no checkpoint precedes the change,
 * so it is ignored. */
bool kept_list_note(struct kept_list *l, const struct kept_cause *cause);
/* The causes of 'k' become uncovered. */
void kept_list_remove(struct kept_list *l, struct kept_checkpoint *k);
bool kept_list_is_overfull(const struct kept_list *l);
/* Returns the indexes of all checkpoints, the most valuable first. The caller frees them. Those of
 * a recurring job come last. Otherwise more rows come first, and then newer checkpoints. */
uint64_t *kept_list_rank(const struct kept_list *l);

void kept_list_encode(const struct kept_list *l, uint32_t cluster_version, struct buf *out);
/* Returns false, and an empty list, if the bytes are malformed. */
bool kept_list_decode(struct bytes encoded, struct kept_list *out);

/* --- kept_share.c: which changes are small --- */

struct tsdb_view;

enum { KEPT_SMALL_ROWS_MAX = 1000, KEPT_SHARE_ROWS_MIN = 8 };

/* Whether a transaction updates or deletes at least KEPT_SHARE_ROWS_MIN rows of a table, and a
 * quarter of those in 'v'. It reads rows, so the session asks, and puts the answer into the stamp. */
bool kept_share_is_large(struct tsdb_view *v, struct bytes steps);

#endif
