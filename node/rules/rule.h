/* SPDX-License-Identifier: Apache-2.0 */
/* The definition of an alerting rule, a recording rule or a continuous query.
 *
 *   encoded:  version u8 | flags u8 | id, author, position, limit, four durations: varints
 *             | database, file, group, name, receivers, query: blobs that end with a zero byte
 *             | labels, annotations, relations: blobs of packed labels
 *
 * A decoded rule is immutable and reference-counted. Any thread. */
#ifndef TIDEMARK_NODE_RULES_RULE_H
#define TIDEMARK_NODE_RULES_RULE_H

#include "base/limits.h"
#include "node/rules/sightings.h"

enum {
    RULES_MAX = 10000, /* in a cluster */
    RULES_OF_DATABASE_MAX = 2000,
    RULE_SIZE_MAX = 32 * LIMIT_KIB,          /* encoded */
    RULE_PAIRS_MAX = 64,                     /* labels, and annotations */
    RULE_ALERTS_MAX = 1000,                  /* of a rule without a limit of its own */
    RULE_EXCESS_MAX = 10000,                 /* rows beyond that limit that a run still reads */
    RULE_RECORDED_SIZE_MAX = 32 * LIMIT_MIB, /* the series of one run */
    RULE_EVERY_MS_MIN = 100,
    RULE_EVERY_MS = 60 * 1000,
    RULE_CONTINUOUS_EVERY_MS_MIN = 1000,
    RULE_OFFSET_MS = 30 * 1000,
    RULE_TIMEOUT_MS_MIN = 10 * 1000,
    RULE_TIMEOUT_MS_MAX = 60 * 1000,
};

struct rule {
    uint64_t id;       /* positive as an int64; a replacement keeps it */
    uint64_t author;   /* a user's id; 0: the cluster had no users */
    uint64_t position; /* in its file */
    uint64_t limit;    /* of a run's alerts or series; 0: the default */
    int64_t every_ms, for_ms, keep_ms, offset_ms;
    bool records, is_promql, is_paused;
    /* A continuous query. Those of a database form the group "" of the file "". Their positions
     * start at 1, and rise in the order of creation. */
    bool is_continuous;
    const char *database;
    const char *file; /* "": made by CREATE ALERT, and the group has the rule's name */
    const char *group;
    const char *name;
    const char *receivers; /* separated by commas */
    const char *query;
    struct bytes labels, annotations;
    struct bytes relations; /* has a label for each table or view that the query reads */

    /* Only in a decoded rule: */
    atomic_uint references;
    struct bytes encoded;
};

/* Starts as {0}, and holds a reference to each item. */
struct rule_list {
    struct rule **items;
    size_t count, capacity;
};

void rule_encode(const struct rule *r, struct buf *out);
/* The caller owns one reference. NULL: the bytes are malformed. */
struct rule *rule_decode(struct bytes encoded);
struct rule *rule_ref(struct rule *r);
void rule_unref(struct rule *r); /* NULL is fine */
/* Whether both compute the same alerts or series, in whichever file and group they are. */
bool rule_is_twin(const struct rule *a, const struct rule *b);
/* Equal for the rules of one group. */
uint64_t rule_group_key(const struct rule *r);
/* Returns the time at which a run evaluates PromQL and records its samples. It is even, and stale
 * markers take the millisecond before it. So a marker never replaces the sample of any rule. */
int64_t rule_sample_ms(const struct rule *r, int64_t run_ms);
/* Returns how long a run may take. */
unsigned rule_timeout_ms(const struct rule *r);
/* Returns how many alerts the rule may have. */
size_t rule_alerts_max(const struct rule *r);

void rule_list_add(struct rule_list *l, struct rule *r);                   /* takes the reference */
const struct rule *rule_list_find(const struct rule_list *l, uint64_t id); /* or NULL */
/* Sorts by database, file and position, so that the rules of a group are adjacent. */
void rule_list_sort(struct rule_list *l);
void rule_list_deinit(struct rule_list *l);

#endif
