/* SPDX-License-Identifier: Apache-2.0 */
/* The checkpoints that one node keeps for RESTORE, and why (decision 61). It is not replicated.
 *
 *   encoded:     format u8 | checkpoint ... | crc32c u32                 by ascending index
 *   checkpoint:  index, time_us, age_ms, size, number of causes: varints | cause ...
 *   cause:       kind u8 | has_gap u8 | index, time_us, relation_id, row_count, retention_ms:
 *                varints | database str | name str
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
    /* The remaining kinds have no database, and name no relation. */
    KEPT_RESTORE_POINT, /* 'name' is that of the point */
    KEPT_LATER_ROWS,    /* has rows that arrived after a KEPT_RETENTION */
    KEPT_SMALL_CHANGE,
    KEPT_KIND_COUNT
};

/* A change after a checkpoint, or several of one kind and relation. */
struct kept_cause {
    enum kept_kind kind;
    bool has_gap;          /* the relation got rows between the checkpoint and the change */
    uint64_t index;        /* log index of the last such change */
    uint64_t time_us;      /* its commit time */
    uint64_t relation_id;  /* see table_relation_id(); 0: none */
    uint64_t row_count;    /* an estimate of the rows that were lost */
    uint64_t retention_ms; /* KEPT_RETENTION: the new one */
    char database[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    char name[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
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
void kept_list_remove(struct kept_list *l, struct kept_checkpoint *k);
bool kept_list_is_overfull(const struct kept_list *l);
/* Returns the indexes of all checkpoints, the most valuable first. The caller frees them. Those of
 * a recurring job come last. Otherwise more rows come first, and then newer checkpoints. */
uint64_t *kept_list_rank(const struct kept_list *l);

void kept_list_encode(const struct kept_list *l, struct buf *out);
/* Returns false, and an empty list, if the bytes are malformed. */
bool kept_list_decode(struct bytes encoded, struct kept_list *out);

#endif
