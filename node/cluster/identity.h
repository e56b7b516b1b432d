/* SPDX-License-Identifier: Apache-2.0 */
/* Node identity. A member is identified by its data directory, not by its name
 * (safety-rules.md B2). From the known starts of a directory, this module decides
 * whether a hello comes from that directory or from an older image of it. It
 * does no I/O and reads no clock.
 *
 * The protocol on a link, in both directions (rpc/peer_net.h):
 *
 *   Hello ──► identity_judge() ─┬─ ACCEPT, BOOTSTRAP ► Welcome{accepted}
 *                               ├─ STORE ─► identity_store(), hard state written
 *                               │           ─► Welcome{accepted}
 *                               ├─ ASK ───► Welcome{ask_nonce_of} ─► Hello again,
 *                               │           with the nonce of that start
 *                               └─ REFUSE_* ─► Welcome{reason ...}, link closed
 *
 * A node uses no message of a link before it has sent Welcome{accepted}, that
 * is, before the peer's start is durable in its own hard state. There may be no
 * leader to store it elsewhere (docs/decisions/0001). Each side repeats its
 * Hello on an open link when its start, cluster id or addresses change
 * (PeerMessage.hello). Once a newer start is accepted, links with an older one
 * must be judged again and closed.
 *
 * An image draws its own nonces once it starts. So either its counter is too
 * low, or it cannot give the nonce of a start that the original made after the
 * image was taken. */
#ifndef TIDEMARK_NODE_CLUSTER_IDENTITY_H
#define TIDEMARK_NODE_CLUSTER_IDENTITY_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "node/disk/hard_state.h"
#include "rpc/peer_hello.h"
#include "tsdb/tsdb.h"

enum { IDENTITY_TEXT_SIZE = 256 };

/* This node's own identity, as input for identity_hello_make(). */
struct identity_self {
    const struct hard_state *state;
    const char *peer_address;
    const char *client_address;
    const char *version;
};

/* Builds this node's hello. It includes the nonce of the earlier start 'ask_nonce_of', which a
 * Welcome has asked for. With 0, it includes the nonce of the previous start. The receiver usually
 * knows that start, so a raised start counter can be announced on an open link without another
 * round trip. */
void identity_hello_make(const struct identity_self *self, uint64_t ask_nonce_of,
                         struct peer_hello *out);

enum identity_verdict {
    IDENTITY_ACCEPT,    /* the sender's start is known and stored, so its messages may be used */
    IDENTITY_STORE,     /* the sender has a new start: store the start, then send the Welcome */
    IDENTITY_BOOTSTRAP, /* one side has no cluster, so only bootstrap messages are accepted */
    IDENTITY_ASK,       /* the sender must first give the nonce of its start 'ask_nonce_of' */
    /* The sender no longer has the requested nonce; the link is closed, but both nodes keep their
     * data. */
    IDENTITY_UNPROVEN,
    /* The sender is an old disk image: a later start, or a different start with this counter, was
     * seen. */
    IDENTITY_ROLLED_BACK,
    IDENTITY_FOREIGN, /* the sender belongs to another cluster */
    IDENTITY_REMOVED, /* the sender's id was removed from the cluster */
    IDENTITY_OWN_ID,  /* the sender claims this node's id */
    IDENTITY_BAD,     /* incompatible protocol or cluster version, or a missing id */
};

struct identity_judgement {
    enum identity_verdict verdict;
    uint64_t ask_nonce_of; /* for IDENTITY_ASK: the start counter whose nonce is wanted */
    /* For IDENTITY_STORE: the start to store; for IDENTITY_ROLLED_BACK: the start seen earlier. */
    struct hard_state_seen seen;
    char text[IDENTITY_TEXT_SIZE]; /* the reason for the operator, unless the hello is accepted */
};

/* What the receiver of a hello knows about the other nodes. */
struct identity_view {
    const struct hard_state *state;
    const struct tsdb_node *nodes; /* the nodes in the replicated state; may be NULL */
    size_t node_count;
};

void identity_judge(const struct identity_view *view, const struct peer_hello *hello,
                    struct identity_judgement *out);

/* After identity_judge(): refuses a sender whose program cannot run at 'cluster_version'. This
 * replaces the verdicts that make a node set its data aside, because a program that is too old
 * must change nothing. */
void identity_judge_version(uint32_t cluster_version, const struct peer_hello *hello,
                            struct identity_judgement *judgement);

/* Finds the newest known start of a node, in the hard state and the replicated state. With equal
 * counters the hard state wins. Returns false if no start is known. */
bool identity_known(const struct identity_view *view, uint64_t directory_id,
                    struct hard_state_seen *out);

/* Handles IDENTITY_STORE: puts judgement->seen into 'next', a copy of the hard state. The caller
 * must write 'next' before it sends the Welcome. ERR_FULL: see hard_state_see(). */
MUST_CHECK enum err_code identity_store(struct hard_state *next,
                                        const struct identity_judgement *judgement,
                                        const uint64_t *members, size_t member_count,
                                        struct err *e);
/* Records that a peer has welcomed our start 'counter', so that its nonce is kept for as long as
 * this peer may ask for it. If both nodes lose power, the peer may be away for longer than other
 * nonces are kept. Returns true if 'next' has changed and should be written soon. */
bool identity_welcomed(struct hard_state *next, uint64_t directory_id, uint64_t counter);

/* Whether the leader should propose a NodeStart command for this hello, because the replicated
 * state has an older start or other addresses. */
bool identity_is_news(const struct identity_view *view, const struct peer_hello *hello);

/* Builds the response to a refused hello. It names the refused start and the start that was seen
 * earlier. */
void identity_refusal_make(const struct peer_hello *heard,
                           const struct identity_judgement *judgement, struct peer_refusal *out);

/* --- handling the response to our own hello --- */

enum identity_fate {
    IDENTITY_GO_ON, /* welcomed, asked, or refused in a way that says nothing about our data */
    /* This node is an old disk image: set the data aside and join under a new id (B3). */
    IDENTITY_CONDEMNED,
    IDENTITY_GONE, /* this node was removed: set the data aside and join under a new id */
};

struct identity_standing {
    const struct hard_state *state;
    bool leader;            /* we lead now */
    bool linked_to_leader;  /* the link to the last leader that this process followed is up */
    const uint64_t *voters; /* ids of the voters, according to the configuration in our own log */
    size_t voter_count;
};

/* Decides whether a peer's refusal of our hello makes this node give up its data and id. Only
 * another voter's refusal can do so, or any peer's if our own log does not name us a voter. A
 * refusal of a start other than the current one is stale and is ignored.
 *
 * A removed node keeps its id while it is linked to its last leader. It was removed while running
 * and is about to be stopped, so a late connection to another member must not make it rejoin.
 * 'text' gets the message for the operator. */
enum identity_fate identity_judge_refusal(const struct identity_standing *standing,
                                          uint64_t refuser_id, const struct peer_refusal *refusal,
                                          char text[IDENTITY_TEXT_SIZE]);

/* --- before the first vote of a start --- */

/* Delays Raft after a node starts. The replica is not started, and no Raft message is answered or
 * sent, until each other voter in our own log's configuration has welcomed this start or is
 * unreachable. The struct owns no resources. */
struct identity_gate {
    size_t count;
    struct {
        uint64_t id;
        bool answered;
        bool out_of_reach;
    } voters[LIMIT_VOTERS_MAX];
    /* A connected voter that has not responded by this time counts as unreachable. */
    uint64_t deadline_ms;
};

/* The gate is open at once if this node is not a voter, or is the only voter. */
void identity_gate_init(struct identity_gate *g, uint64_t own_id, const uint64_t *voters,
                        size_t voter_count, uint64_t deadline_ms);
/* Stops waiting for voter 'id'. It has welcomed this start, or we have refused it as rolled back,
 * so that it cannot vouch for us. */
void identity_gate_answered(struct identity_gate *g, uint64_t id);
/* Marks voter 'id' as unreachable: the connection was refused, or broke before a response. */
void identity_gate_out_of_reach(struct identity_gate *g, uint64_t id);
bool identity_gate_is_open(const struct identity_gate *g, uint64_t now_ms);
/* Fills 'ids' with the voters that the gate still waits for, and returns their number. */
size_t identity_gate_missing(const struct identity_gate *g, uint64_t ids[LIMIT_VOTERS_MAX]);

#endif
