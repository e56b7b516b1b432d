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
#include "node/member/member_health.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "tsdb/state/nodes.h"

enum {
    MEMBER_PEERS_MAX = 2 * LIMIT_NODES_MAX,
    MEMBER_PROGRESS_MS = 500, /* interval between progress reports to the peers */
    /* How long a refusal stays in the status; longer than the reconnect interval. */
    MEMBER_REFUSED_MS = 5000,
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
    /* The state of the link to the peer. */
    uint64_t id;
    uint64_t met_ms;    /* when we first heard of the peer */
    bool connected;     /* both sides have accepted each other */
    bool unreachable;   /* the peer's address refused a connection, or the link broke */
    bool told;          /* the peer has stored our current hello */
    uint64_t hello_ms;  /* when to send the hello again */
    bool join_refused;  /* our refusal of the peer's join request is logged already */
    bool response_lost; /* a response to the peer was dropped because the send queue was full */

    /* From the peer's hello. */
    uint64_t counter; /* start counter */
    uint64_t nonce;
    uint64_t cluster_id; /* if it differs from ours, only bootstrap messages are accepted */
    char client_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char peer_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char name[LIMIT_NAME_SIZE_MAX + 1];
    char version[PEER_VERSION_SIZE_MAX + 1]; /* the release that the peer runs */
    uint32_t cluster_version_max;

    /* From the peer's last progress report. */
    uint64_t checkpoint_index; /* the peer's newest durable checkpoint */
    uint64_t applied_index;
    bool disk_full;
    uint64_t series_budget;      /* as in struct member_options */
    bool compaction_blocked;     /* the peer lacks disk space for the current compaction */
    uint64_t clock_ms;           /* the peer's wall clock, since 1970; 0: no report yet */
    uint64_t clock_at_ms;        /* when the report arrived */
    uint64_t archive_check_term; /* the term in which the peer last checked its archive directory */
    /* archive_place_id() of the archive directory that the peer finds lost; 0: none. */
    uint64_t archive_lost_id;
    struct erasure_report erasure;
    struct peer_health health;

    /* For the divergence check; see struct member_divergence. */
    struct hash128 checkpoint_hash; /* hash of the peer's manifest; 0: unknown */
    uint64_t read_index;
    struct hash128 content;
    uint64_t reading_index;
    uint64_t equal_index; /* the last checkpoint whose manifest equalled ours */
    bool compared; /* the manifests differ after equal_index, and the contents were compared */
    bool differs;  /* the peer's checkpoint is known to differ from ours */

    /* When the peer last requested a file of our checkpoints, and from which checkpoint. */
    uint64_t fetch_ms;
    uint64_t fetch_index;
    /* Log index of a command that the peer forwarded, until its commit is announced to the peer. */
    uint64_t index_awaited;
};

/* A voter from which this node hears nothing. */
struct absent_voter {
    uint64_t id;
    uint64_t since_ms;
    bool is_reported;
    bool is_reported_empty;
};

struct member_peers {
    struct peer items[MEMBER_PEERS_MAX];
    size_t count;
    struct nodes nodes;   /* a copy of the node list of the replicated state */
    size_t stores_out;    /* hard state writes in flight that record a peer's start */
    uint64_t progress_ms; /* when to send the next progress report */
    struct buf send_buf;  /* reused for every message */

    char refused[IDENTITY_TEXT_SIZE + 240]; /* reason of the last refusal, by either side */
    uint64_t refused_ms;                    /* when the last refusal happened */
    uint64_t followed_id; /* the last leader that this process has followed; 0: none */
    uint64_t unproven_ms; /* before this time, a refusal triggers no further leadership transfer */

    struct absent_voter absent[LIMIT_NODES_MAX];
    size_t absent_count;
    bool majority_is_lost;
};

/* These return the peer with this id, or NULL if it is unknown. */
struct peer *member_peer(struct member *m, uint64_t id);
const struct peer *member_peer_find(const struct member *m, uint64_t id);
/* Whether this node waits for the peer: it is connected, is not a read replica (rule B6), and is
 * not stalled (rule H6). */
bool member_peer_is_awaited(const struct member *m, const struct peer *p);
/* Whether the peer is connected, has reported its progress recently, and is not stalled. */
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
void member_send_progress(struct member *m);
void member_send_bytes(struct member *m, uint64_t peer_id, uint32_t field, struct bytes body);
/* False: the message was dropped; see host.send(). */
bool member_send_message(struct member *m, uint64_t peer_id,
                         const Tidemark__Peer__V1__PeerMessage *message);
void member_send_question(struct member *m, uint64_t peer_id,
                          Tidemark__Peer__V1__FetchQuestion *question);
/* A response to the peer was dropped. Its link is closed at the next tick. */
void member_response_lost(struct member *m, uint64_t peer_id);

/* --- member_peer_hello.c --- */

/* Our hello is outdated. Notifies the host and all connected peers. */
void member_hello_changed(struct member *m);
void member_hello_send(struct member *m);
/* These handle a peer's messages on an open link. */
void member_hello_take(struct member *m, uint64_t peer_id, struct bytes body);
void member_hello_take_stored(struct member *m, uint64_t peer_id,
                              const Tidemark__Peer__V1__HelloStored *stored);
void member_hello_note(struct peer *p, const struct peer_hello *hello);
void member_hello_propose_start(struct member *m, const struct peer_hello *hello);

/* --- member_peer_voters.c --- */

/* Logs the loss and the return of voters and of the majority. */
void member_voters_tick(struct member *m);

/* --- member_peer_nodes.c --- */

struct member_name {
    char text[LIMIT_NAME_SIZE_MAX + 1];
};
/* The name of a node, for messages; "-" if it is unknown. */
struct member_name member_name_of(const struct member *m, uint64_t id);

/* Copies the node list from the tsdb, which must be idle. */
void member_nodes_load(struct member *m);
/* Updates the member's copy of the node list after a NODE_START command was applied. */
void member_nodes_start(struct member *m, const struct command *command);
/* Updates the member's copy of the node list after a NODE_REMOVED command was applied. */
void member_nodes_remove(struct member *m, const struct command *command);

#endif
