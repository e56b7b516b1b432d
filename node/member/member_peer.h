/* SPDX-License-Identifier: Apache-2.0 */
/* The table of peers, and the messages that the member exchanges with them. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_PEER_H
#define TIDEMARK_NODE_MEMBER_MEMBER_PEER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/limits.h"
#include "node/cluster/identity.h"
#include "node/member/checkpoint/member_erasure.h"
#include "node/member/member.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "tsdb/state/nodes.h"

enum {
    MEMBER_PEERS_MAX = 2 * LIMIT_NODES_MAX,
    MEMBER_PROGRESS_MS = 500, /* between two progress reports to the peers */
    MEMBER_REFUSED_MS = 5000, /* how long a refusal shows in the status; we redial sooner */
};

/* Fields of PeerMessage that carry another message's bytes. */
enum {
    PEER_FIELD_RAFT = 1,
    PEER_FIELD_REPAIR_QUESTION = 2,
    PEER_FIELD_REPAIR_ANSWER = 3,
    PEER_FIELD_FOUND_QUESTION = 4,
    PEER_FIELD_FOUND_ANSWER = 5,
    PEER_FIELD_HELLO = 13,
    PEER_FIELD_LOCKS = 21,
};

struct peer {
    /* The link. */
    uint64_t id;
    uint64_t met_ms;    /* when we first heard of the peer */
    bool connected;     /* both sides have accepted each other */
    bool unreachable;   /* its address refused a connection, or the link broke */
    bool told;          /* it has stored our current hello */
    uint64_t hello_ms;  /* when to send the hello again */
    bool join_refused;  /* the refusal is logged already */
    bool response_lost; /* a response to it was dropped from a full queue */

    /* From its hello. */
    uint64_t counter; /* start counter */
    uint64_t nonce;
    uint64_t cluster_id; /* unless it is ours, only bootstrap messages count */
    char client_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char peer_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char name[LIMIT_NAME_SIZE_MAX + 1];
    char version[PEER_VERSION_SIZE_MAX + 1]; /* of its program */
    uint32_t cluster_version_max;

    /* From its last progress report. */
    uint64_t checkpoint_index; /* its newest durable checkpoint */
    uint64_t applied_index;
    bool disk_full;              /* its disk is full */
    uint64_t series_budget;      /* as in struct member_options */
    bool compaction_blocked;     /* it lacks space for the current compaction */
    uint64_t clock_ms;           /* its wall clock, since 1970; 0: no report yet */
    uint64_t clock_at_ms;        /* when the report arrived */
    uint64_t archive_check_term; /* in which it last checked its archive directory */
    uint64_t archive_lost_id;    /* the archive_place_id() of the one that it misses; 0: none */
    struct erasure_report erasure;

    /* For the divergence check; see struct member_divergence. */
    struct hash128 checkpoint_hash; /* of the manifest; 0: unknown */
    uint64_t read_index;
    struct hash128 content;
    uint64_t reading_index;
    uint64_t equal_index; /* the last checkpoint whose manifest equalled ours */
    bool compared;        /* the manifests differ since, and contents were compared */
    bool differs;         /* its checkpoint is known to differ from ours */

    /* Its last request for a file of our checkpoints. */
    uint64_t fetch_ms;
    uint64_t fetch_index;
    uint64_t index_awaited; /* of a command that it forwarded, until the commit is announced */
};

struct member_peers {
    struct peer items[MEMBER_PEERS_MAX];
    size_t count;
    struct nodes nodes;   /* a copy of the node list of the replicated state */
    size_t stores_out;    /* hard state writes in flight that record a peer's start */
    uint64_t progress_ms; /* when to send the next progress report */
    struct buf send_buf;  /* reused for every message */

    char refused[IDENTITY_TEXT_SIZE + 240]; /* reason of the last refusal, by either side */
    uint64_t refused_ms;                    /* when that was */
    uint64_t mistaken_ms; /* when another cluster last took us for its member; 0: never */
    uint64_t followed_id; /* the last leader that this process has followed; 0: none */
    uint64_t unproven_ms; /* a refusal causes no leadership transfer before this */
};

/* NULL: unknown. */
struct peer *member_peer(struct member *m, uint64_t id);
const struct peer *member_peer_find(const struct member *m, uint64_t id);
/* It is connected, and is not a read replica (rule B6). */
bool member_peer_is_awaited(const struct member *m, const struct peer *p);
/* It is connected, and has reported its progress just now. */
bool member_peer_is_lively(const struct member *m, const struct peer *p);
/* Finds or adds the peer. NULL: the table is full. */
struct peer *member_peer_add(struct member *m, uint64_t id);
/* The id of the connected peer at an address; 0: none. A wiped node counts as
 * two peers until its old link is closed, and the newer one is returned. */
uint64_t member_peer_at(const struct member *m, const char *address);
/* The clock for timeouts of a request to that peer: the arrival time of its
 * last progress report. Its messages arrive in order, so a slow link slows this
 * clock too. With 'token' 0 no request is in flight, and the result is the
 * current time. It is also the current time for a read replica, which nobody waits for. */
uint64_t member_peer_time_ms(const struct member *m, uint64_t id, uint64_t token);

void member_peer_tick(struct member *m);
/* Gives the host the addresses to keep links to. */
void member_dial(struct member *m);
/* Our hello is outdated. Notifies the host and all connected peers. */
void member_hello_changed(struct member *m);
void member_send_progress(struct member *m);
void member_send_bytes(struct member *m, uint64_t peer_id, uint32_t field, struct bytes body);
/* False: the message was dropped; see host.send(). */
bool member_send_message(struct member *m, uint64_t peer_id,
                         const Tidemark__Peer__V1__PeerMessage *message);
void member_send_question(struct member *m, uint64_t peer_id,
                          Tidemark__Peer__V1__FetchQuestion *question);
/* A response to the peer was dropped. Its link is closed at the next tick. */
void member_response_lost(struct member *m, uint64_t peer_id);

/* --- member_peer_nodes.c --- */

/* Copies the node list from the tsdb, which must be idle. */
void member_nodes_load(struct member *m);
/* The tsdb has applied this NODE_START command. */
void member_nodes_start(struct member *m, const struct command *command);
/* The tsdb has applied this NODE_REMOVED command. */
void member_nodes_remove(struct member *m, const struct command *command);

#endif
