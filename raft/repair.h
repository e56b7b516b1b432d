/* SPDX-License-Identifier: Apache-2.0 */
/* Repairs a corrupt Raft log before the node starts Raft (safety-rules.md C).
 *
 * For each hole, the repair fetches the entry from a peer, drops it if it is provably
 * uncommitted, or waits. Like replica.h, it is a state machine that takes events and returns
 * actions. The code calls a request a "question" and a response an "answer".
 *
 *   repair_start ──► WAITING ◄──► ASKING ──► FETCHING ──► CHANGING ──► DONE
 *                       ▲            ▲           │            │
 *                       │            └───────────┴────────────┘ holes are left
 *                       └── no rule applies: report what is missing, and retry later
 *
 *   ASKING    Every peer is asked for its slots at and next to our holes. If that is not enough,
 *             it is asked to store a term above ours and to describe its whole log.
 *   FETCHING  The responses determine which entries belong in our log. They are fetched by index
 *             and term from any peer, so an outdated response cannot bring in a wrong entry.
 *   CHANGING  The caller runs one action on the disk, and reports its completion. That is a
 *             change, or the read of an entry that no peer has (C8).
 *
 * The only durable state is the log, the stored term and 'term_began'. After a crash at any
 * point, the repair restarts from these.
 *
 * The caller maintains 'term_began' in the hard state (C2). It saves the current term there
 * before repair_start(), and before repair_answer() can raise the term. A restarted repair
 * reuses the value. The caller clears it durably after REPAIR_DONE, before the node acknowledges
 * an entry or votes.
 *
 * Configurations. A rule that counts voters (C2.3, and C3 without a leader) must hold in every
 * configuration in force at or after the lowest index that it changes. It must also cover
 * configurations that this node does not know:
 *
 *   - A leader may have counted our acknowledgement under the next configuration, whose entry lies
 *     after our log's end or in a lost slot. Majorities of adjacent configurations overlap, but
 *     half of an even number of voters need not. So with more than two voters, or if a lost slot
 *     may be a membership change, the other voters that respond must be a majority. With two
 *     voters, the other voter and all standbys except read replicas must respond, because a
 *     standby may have become the third voter.
 *   - A second change is made only after the first is committed, so some node of that majority has
 *     the first. If a lost slot of ours may be a membership change (it is unknown, or damaged with
 *     type ENTRY_CHANGE or no known type), the rule must also hold in each later configuration that
 *     a counted peer reports. A peer that has lost such a slot itself is not counted.
 *
 * A cluster of two voters with such a slot therefore has to wait for another rule to apply. */
#ifndef TIDEMARK_RAFT_REPAIR_H
#define TIDEMARK_RAFT_REPAIR_H

#include "raft/replica.h"

struct repair;

enum slot_kind { SLOT_NEVER_HAD, SLOT_WHOLE, SLOT_DAMAGED, SLOT_UNKNOWN, SLOT_CUT };

/* The state of one log index. WHOLE is intact. DAMAGED is corrupt with a known term, and UNKNOWN
 * without one. CUT was removed by prefix truncation. */
struct slot {
    enum slot_kind kind;
    uint64_t term;        /* for WHOLE, DAMAGED, and the CUT slot at first - 1; 0 if unknown */
    enum entry_type type; /* for WHOLE and DAMAGED; 0 if unknown */
};

/* Read access to the slots of our own log, as in wal.h. On a running node it shows the replica's
 * view, which includes unsynced entries. */
struct log_view {
    void *context;
    uint64_t (*first)(void *context);                 /* lowest index that is not truncated */
    uint64_t (*last)(void *context);                  /* first - 1 if the log is empty */
    bool (*end_unknown)(void *context);               /* entries after 'last' may have been lost */
    struct slot (*at)(void *context, uint64_t index); /* first - 1 .. last */
    /* Whether the disk has an intact record of this entry that the log does not count, because a
     * lost record may have superseded it (C8). May be NULL. */
    bool (*has_copy)(void *context, uint64_t index, uint64_t term);
};

struct repair_options {
    uint64_t id;
    uint64_t seed;       /* for request ids; must be new at each start, so that ids never repeat */
    uint64_t term_began; /* term stored when this repair began, kept durably (C2) */
    uint64_t term;       /* the currently stored term */
    uint64_t snapshot_index; /* our own durable checkpoint; 0: none */
    uint64_t snapshot_term;
    /* The configurations of our checkpoint and of the log after it, oldest first. The repair
     * copies them and maintains its copy. */
    const struct configuration *configurations;
    size_t configuration_count;
    struct log_view log;
    /* The response timeout, and the first retry delay. The delay doubles up to 16 times this
     * value, and is reset when another peer connects. */
    uint64_t ask_interval_ms;
};

enum repair_event_type {
    REPAIR_TICK,
    REPAIR_MESSAGE,   /* payload of PeerMessage.repair_answer from 'id' */
    REPAIR_PERSISTED, /* REPAIR_PERSIST_TERM is durable; 'term' is what is stored now */
    REPAIR_FILLED,    /* the log changed as REPAIR_FILL, REPLACE or DROP asked, durably */
    /* REPAIR_SNAPSHOT has installed the snapshot with 'index', 'term' and 'configuration'. Index
     * 0 means that the fetch failed. */
    REPAIR_INSTALLED,
    REPAIR_PEERS,  /* the set of connected peers has changed */
    REPAIR_COPIED, /* REPAIR_READ has ended, with 'entry' */
};

struct repair_event {
    enum repair_event_type type;
    uint64_t now_ms;
    uint64_t id;
    uint64_t index; /* INSTALLED */
    uint64_t term;  /* PERSISTED, INSTALLED */
    struct bytes message;
    const uint64_t *peers; /* PEERS: ids that are connected; borrowed */
    size_t peer_count;
    const struct configuration *configuration; /* INSTALLED; borrowed */
    struct entry *entry; /* COPIED; borrowed. If NULL, has_copy() must be false from now on */
};

enum repair_action_type {
    REPAIR_ASK,     /* 'message' (PeerMessage.repair_question) to peer 'id'; may be lost */
    REPAIR_FILL,    /* wal_repair() with 'entries', then FILLED */
    REPAIR_REPLACE, /* wal_replace() from 'index' on with 'entries', then FILLED */
    /* Store a term of at least 'term', clearing the vote if the term rises, then report
     * PERSISTED. This precedes any FILL, REPLACE or DROP that relies on the term. */
    REPAIR_PERSIST_TERM,
    /* Call wal_drop(index) and sync, then report FILLED. An 'index' of last + 1 only discards an
     * unknown end. */
    REPAIR_DROP,
    /* Fetch peer 'id's snapshot at ('index', 'term') or a later one (C5). Store a term at least
     * as high as the snapshot's, install it as repair_keeps_later() decides, then report
     * INSTALLED. If our own checkpoint has that index, only truncate the log below it. */
    REPAIR_SNAPSHOT,
    REPAIR_READ, /* read our own copy of the entry ('index', 'term'), then COPIED */
    /* The repair is blocked, and 'text' names the entries and nodes that it needs (C4). Repeated
     * only when the text changes. */
    REPAIR_WAITS,
    REPAIR_DONE, /* no holes left: start the replica from disk */
};

struct repair_action {
    enum repair_action_type type;
    uint64_t id;
    uint64_t index;
    uint64_t term;
    const char *rule; /* FILL, REPLACE, DROP, SNAPSHOT: the rule's label, for logging */
    struct buf message;
    struct entry **entries; /* owned references; see repair_actions_reset() */
    size_t count;
    char *text; /* owned; freed with mem_free() */
};

struct repair_actions {
    struct repair_action *items;
    size_t count;
    size_t capacity;
};

/* Drops what the items own; a receiver that keeps an item's message, entries
 * or text sets it to {0} or NULL first. */
void repair_actions_reset(struct repair_actions *a);
void repair_actions_deinit(struct repair_actions *a);

/* Whether the log needs repair, because it has a hole above the checkpoint, an unknown end, or a
 * gap between the checkpoint and its first entry. */
bool repair_is_needed(const struct log_view *log, uint64_t snapshot_index);

/* C5: whether the entries after a repair's snapshot at (index, term) are kept. If so, call
 * wal_cut(). That includes a log with an unknown end before 'index', whose end stays unknown.
 * Otherwise the log is obsolete or conflicts with the snapshot, so call wal_reset(). */
bool repair_keeps_later(const struct log_view *log, uint64_t index, uint64_t term);

/* Starts a repair, which requires repair_is_needed(). Report the connected peers with
 * REPAIR_PEERS. The log view must stay valid until repair_close(). */
struct repair *repair_start(const struct repair_options *options, uint64_t now_ms,
                            struct repair_actions *actions);

/* Appends to 'actions'. ERR_CORRUPT: a message that can't be decoded; no effect. */
MUST_CHECK enum err_code repair_step(struct repair *r, const struct repair_event *event,
                                     struct repair_actions *actions, struct err *e);
uint64_t repair_deadline_ms(const struct repair *r); /* UINT64_MAX: none */
void repair_close(struct repair *r);                 /* NULL is fine */

/* Whether our own checkpoint, now at 'snapshot_index', has advanced since the repair began. It
 * may cover the missing entries, so close the repair and restart from disk. Returns false while
 * a disk change is pending, so check again afterwards. */
bool repair_is_overtaken(const struct repair *r, uint64_t snapshot_index);

struct repair_status {
    uint64_t holes;                                /* holes remaining */
    uint64_t filled, dropped, replaced, snapshots; /* slots filled; the others count operations */
    uint64_t index_waiting;                        /* first index waited for, 0: none */
};

struct repair_status repair_status(const struct repair *r);

/* --- responding to a peer's repair, while this node is running, repairing or unable to start
 * --- */

/* What a peer must know of us to judge its holes. */
struct repair_self {
    uint64_t id;
    uint64_t term;   /* stored, durable */
    uint64_t leader; /* the live leader that we follow (or are), 0: none */
    uint64_t leader_term;
    uint64_t snapshot_index; /* our durable checkpoint */
    uint64_t snapshot_term;
    const struct configuration *configuration; /* latest one known from our log; NULL: none */
    struct log_view log;
    void *context;
    /* Returns a new reference to an intact entry. If the entry must first be read from disk,
     * sets *need and returns NULL. */
    struct entry *(*entry)(void *context, uint64_t index, bool *need);
};

/* Exactly one of 'message', 'term_first' and 'need_count' is set. In the last two cases, do what
 * the field asks and call repair_answer() again with an updated repair_self. */
struct repair_reply {
    struct buf message; /* PeerMessage.repair_answer; the caller frees it */
    /* If not 0, first raise the term to at least this, without a vote, in both the hard state
     * and the replica (C2.3). A leader steps down. */
    uint64_t term_first;
    uint64_t need_index; /* entries to read from disk before answering */
    size_t need_count;
};

/* Builds the response to a peer's repair request. Returns ERR_CORRUPT if the request is
 * malformed. */
MUST_CHECK enum err_code repair_answer(const struct repair_self *self, uint64_t asker,
                                       struct bytes question, struct repair_reply *reply,
                                       struct err *e);

#endif
