/* SPDX-License-Identifier: Apache-2.0 */
/* The state that disaster.c and disaster_mistakes.c, which act, share with disaster_check.c, which
 * writes and judges. */
#ifndef TIDEMARK_SIM_DISASTER_INTERNAL_H
#define TIDEMARK_SIM_DISASTER_INTERNAL_H

#include "proto/recovery_plan.h"
#include "sim/disaster.h"
#include "sim/numbered_rows.h"

enum { DISASTER_CLUSTERS_MAX = 3, DISASTER_ROWS_MAX = NUMBERED_ROWS_MAX };

struct disaster_row {
    size_t cluster; /* a position in disaster.clusters */
    uint64_t index; /* of its log entry; 0: not acknowledged */
    /* disaster.seed_requests when a survivor acknowledged it; 0: another node did. */
    unsigned seed_requests;
};

struct disaster_node {
    struct member_request request; /* must be the first field */
    struct node *node;
    bool is_writing;
    struct disaster_row *row; /* NULL: the request draws from the sequence */
    bool is_survivor;
    bool is_stranger;      /* it has no data of its own, so it gets no writes, crashes or checks */
    bool is_off;           /* it is not started */
    size_t met_cluster;    /* the newest cluster whose hello it has had */
    uint64_t stored_index; /* the last entry of the first cluster that it held as committed */
    uint64_t start_us;     /* not before this time */
    uint64_t rename_last;  /* its disk stops soon after so many renames */
};

struct disaster {
    struct member_request request; /* the operator's; must be the first field */
    bool is_asking;
    struct world *world;
    struct disaster_counts *counts;
    struct disaster_node nodes[WORLD_NODES_MAX];
    struct disaster_cluster {
        uint64_t id;
        int64_t value_first, value_last; /* of the sequence */
    } clusters[DISASTER_CLUSTERS_MAX];   /* the oldest first */
    size_t cluster_count;
    size_t cluster_count_max; /* one more than the recoveries that were asked for */
    uint64_t inherited_index; /* the newest cluster must have the first one's rows up to here */
    size_t row_count;
    struct disaster_row rows[DISASTER_ROWS_MAX];

    bool is_partition;  /* the lost nodes run on; otherwise they crash */
    bool is_away;       /* they are lost now */
    bool was_wiped;     /* they have come back empty */
    uint64_t change_us; /* when they next return or leave */
    unsigned faults_left;
    bool writes;
    unsigned seed_requests; /* all but the last have come to nothing */
    bool hesitates;         /* the operator tries to cancel now and then */
    bool needs_no_recovery; /* the first cluster is healthy, and every node can reach it */
    /* As in release 0.6.0, a node does not answer an older start of a peer that it has a link to. */
    bool drops_older_hellos;
};

/* --- disaster.c --- */

struct disaster_command {
    unsigned endpoints;          /* a bit for each node; 0: the survivors */
    const struct node *original; /* the only endpoint is a copy of this node; NULL: it is not */
    bool cancels;
    bool stops_at_seed; /* the command is killed just before that step */
};

bool disaster_one_in(struct disaster *d, uint32_t n);
/* A time that is so far ahead. */
uint64_t disaster_within_ms(struct disaster *d, uint64_t low, uint64_t high);
bool disaster_answers(const struct node *n);
/* A later tick starts the node again. */
void disaster_crash(struct disaster *d, struct disaster_node *dn);
void disaster_set_away(struct disaster *d, bool is_away);
void disaster_tick(struct disaster *d);
void disaster_run_until(struct disaster *d, bool (*holds)(struct disaster *d), const char *failure);
/* Takes one step, like a command that is killed after each. All other nodes are named as lost. */
enum recovery_step_kind disaster_operate(struct disaster *d, struct disaster_command command);

/* --- disaster_mistakes.c --- */

/* Perhaps tries to recover the first cluster, which must go on as before. */
void disaster_recover_needlessly(struct disaster *d);
/* Perhaps begins a recovery, and gives it up when the lost nodes return. */
void disaster_abandon_recovery(struct disaster *d);
/* Perhaps makes the seed's copy take long, and brings the lost nodes back meanwhile. */
void disaster_prolong_copy(struct disaster *d, const struct node *seed);
/* The lost voters run for a while on empty disks, with no survivor in their --peers. */
void disaster_start_empty_voters(struct disaster *d);

/* --- disaster_check.c --- */

void disaster_write(struct disaster_node *dn);
void disaster_check_node(struct disaster_node *dn);
/* Call it when the survivors have converged, and all other nodes are fenced and readable. */
void disaster_check_rows(struct disaster *d);

#endif
