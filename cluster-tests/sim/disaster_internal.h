/* SPDX-License-Identifier: Apache-2.0 */
/* The state that disaster.c, which acts, shares with disaster_check.c, which writes and judges. */
#ifndef TIDEMARK_SIM_DISASTER_INTERNAL_H
#define TIDEMARK_SIM_DISASTER_INTERNAL_H

#include "sim/disaster.h"

enum { DISASTER_CLUSTERS_MAX = 3, DISASTER_ROWS_MAX = 4096 };

struct disaster_row {
    size_t cluster; /* a position in disaster.clusters */
    uint64_t index; /* of its log entry; 0: not acknowledged */
};

struct disaster_node {
    struct member_request request; /* must be the first field */
    struct node *node;
    bool is_writing;
    struct disaster_row *row; /* NULL: the request draws from the sequence */
    bool is_survivor;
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
};

/* --- disaster_check.c --- */

void disaster_write(struct disaster_node *dn);
void disaster_check_node(struct disaster_node *dn);
/* Call it when the survivors have converged, and all other nodes are fenced and readable. */
void disaster_check_rows(struct disaster *d);

#endif
