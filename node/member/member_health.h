/* SPDX-License-Identifier: Apache-2.0 */
/* Notices that this node is sick rather than dead, and keeps that from the cluster's clients
 * (safety-rules.md H2 to H6).
 *
 * With each progress report, a node measures one delay for each enum slow_cause, and tells its
 * peers the highest. It judges only itself, by comparison, so equally slow nodes change nothing.
 *
 *   slow      for three intervals, a delay is at its floor and four times that of a majority
 *   lagging   those delays reach the election timeout; or the disk is stalled while a majority
 *             commits without this node
 *   stalled   the log lane has made no progress for MEMBER_DISK_STALL_MS; this needs no peer
 *   shunned   the node is slow, or has recently given up the leadership because it was sick
 *
 * Nothing here is stored, and no rule of durability depends on it. A wrong verdict costs a term. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_HEALTH_H
#define TIDEMARK_NODE_MEMBER_MEMBER_HEALTH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/cluster/wait_meter.h"
#include "node/member/member.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"

struct peer;

/* Test switches, like those of member_weaken.h. */
enum health_weaken {
    HEALTH_WEAKEN_STEP_DOWN = 1U << 0,  /* H2: a stalled leader never steps down */
    HEALTH_WEAKEN_HANDOVER = 1U << 1,   /* H3: a slow leader stays */
    HEALTH_WEAKEN_REACH = 1U << 2,      /* H3: a leader that reaches too few voters stays */
    HEALTH_WEAKEN_COMPARISON = 1U << 3, /* H2, H3: every peer counts as faster */
    HEALTH_WEAKEN_PATIENCE = 1U << 4,   /* H3: one slow interval is enough */
    HEALTH_WEAKEN_SHUNNING = 1U << 5,   /* H4: no node is shunned */
    HEALTH_WEAKEN_LAGGING = 1U << 6,    /* H5: requests wait for a lagging node */
    HEALTH_WEAKEN_ABSENCE = 1U << 7,    /* H6: a stalled peer counts as present */
};

/* What this node knows of a peer's health, and of the link to it. It begins anew with each link. */
struct peer_health {
    bool has_reported;
    bool is_stalled, is_shunned;
    bool hears_us;
    uint32_t voters_reached;
    struct delay_history delays;
    uint64_t heard_ms; /* when its last bytes arrived */
    uint64_t sent_ms;  /* its clock in its last report, to be echoed */
    uint64_t echo_ms;  /* the last time of ours that it has echoed */
    uint64_t trip_ms;  /* the last round trip; 0 if the link was busy */
    /* Bytes in both directions since the last echo, and between the two before. */
    uint64_t traffic_size, traffic_size_before;
};

/* Times on this node's clock; 0: none. See member_recovery_point_ms(). */
struct recovery_point {
    uint64_t proven_ms;
    /* Of a report of the leader, which the applied state is not yet known to have passed. */
    uint64_t sent_ms, arrived_ms;
};

/* One cause of slowness. */
struct health_signal {
    struct wait_meter meter;
    unsigned slow_count;    /* slow intervals in a row; those without a wait do not count */
    unsigned lagging_count; /* the same, with delays of at least the election timeout */
    uint64_t slow_until_ms, lagging_until_ms;
    uint64_t delay_ms; /* of the last slow interval */
};

enum health_level { HEALTH_WELL, HEALTH_SLOW, HEALTH_LAGGING, HEALTH_STALLED };

struct health_leader {
    unsigned unreached_count; /* intervals in a row in which another voter has reached more */
    uint64_t retry_ms;        /* no further transfer begins before this */
    uint64_t shunned_until_ms;
    uint64_t shun_ms; /* the length of the last shunning */
    uint64_t count;   /* attempts since the start */
};

struct member_health {
    struct recovery_point recovery_point;
    struct health_signal signals[SLOW_CAUSE_COUNT];
    uint64_t probe_ms;         /* when the next probe of the timers is due */
    uint64_t probing_until_ms; /* until then, probes are frequent */
    uint64_t overtaken_ms;     /* when a majority had finished the running checkpoint; 0: not yet */
    bool awaits_space;         /* the running checkpoint has found the disk full */
    bool is_left_behind;       /* the disk is stalled while a majority commits without this node */
    enum health_level logged;  /* the worst level since the node was last well */
    uint64_t sick_ms;          /* when it was last not well */
    struct health_leader leader;
};

/* --- member_health.c --- */

bool member_health_is_weakened(const struct member *m, enum health_weaken rule);
/* Follows the log's indexes, and sends waiting requests away. Call it after each round of events. */
void member_health_flush(struct member *m);
void member_health_tick(struct member *m);
uint64_t member_health_deadline_ms(const struct member *m);
/* Ends an interval and judges it. Call it just before each regular progress report. */
void member_health_assess(struct member *m);
/* The highest delay of the last interval. */
uint64_t member_health_delay_ms(const struct member *m);
struct member_sickness member_sickness(const struct member *m);
/* Describes the sickness and what to check. Leaves 'dst' unchanged if the node is well. */
void member_health_message(const struct member *m, char *dst, size_t size);

/* --- member_health_peers.c --- */

/* Bytes have arrived from the peer. 'size' is 0 for a part of a message. */
void member_health_heard(struct member *m, uint64_t peer_id, size_t size);
/* Fills the report for one peer. */
void member_health_put_report(const struct member *m, const struct peer *p,
                              Tidemark__Peer__V1__Health *out);
void member_health_take_report(struct member *m, struct peer *p,
                               const Tidemark__Peer__V1__Health *report);
/* Whether a majority of the voters, without this node, has stayed at or below 'delay_ms' for
 * 'span_ms'. */
bool member_health_majority_is_within(const struct member *m, uint64_t delay_ms, uint64_t span_ms);
/* The other voters with which this node can talk in both directions. */
uint32_t member_health_voters_reached(const struct member *m);
/* The round trip to the nearest majority; 0 if it is unknown. */
uint64_t member_health_trip_ms(const struct member *m);
/* Whether the peer has reported a stalled disk, and so counts as absent (H6). */
bool member_peer_is_stalled(const struct member *m, const struct peer *p);

/* --- member_health_leader.c --- */

/* Gives up the leadership if another node would serve better. Runs once in each interval. */
void member_health_hand_over(struct member *m);
bool member_health_is_shunned(const struct member *m);

#endif
