/* SPDX-License-Identifier: Apache-2.0 */
/* A Raft replica, as a state machine that takes events and returns actions.
 *
 * It wraps libraft 0.22.1 and its guards (raft_guard.h). It adds a log cache, leadership checks
 * for reads, the barrier entry of a new leader, leadership transfer and membership changes.
 *
 *   replica_start ──► RUNNING ── replica_step(event) ──► actions ...
 *                        └── libraft reports broken safety ──► ACTION_STOP
 *
 * It uses no files, sockets, clocks or threads, so the same events always give the same actions.
 * Each event carries the time. Disk writes are requested by actions and confirmed by events.
 *
 * After ACTION_HARD_STATE, the replica holds back all messages until EVENT_HARD_STATE_DURABLE
 * (safety-rules.md B1). The caller runs actions in order. ACTION_HARD_STATE, ACTION_APPEND and
 * ACTION_INSTALL must go through one FIFO queue, the log lane.
 *
 * The log must have no holes. repair.h removes them first. */
#ifndef TIDEMARK_RAFT_REPLICA_H
#define TIDEMARK_RAFT_REPLICA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "raft/configuration.h"
#include "raft/entry.h"

struct replica;

enum replica_role { REPLICA_FOLLOWER, REPLICA_CANDIDATE, REPLICA_LEADER };

/* What a candidate's log must reach before this node campaigns or votes (rule A11, tail_doubt.h).
 * All zeros: any log will do. */
struct replica_floor {
    bool closed;   /* do not vote or campaign at all */
    uint64_t term; /* the minimum last term and last index of a candidate */
    uint64_t index;
};

struct replica_options {
    uint64_t id;
    char address[LIMIT_ADDRESS_SIZE_MAX + 1];
    uint64_t seed;         /* randomizes election timeouts */
    unsigned heartbeat_ms; /* typically 100 */
    unsigned election_ms;  /* typically 500 */
    size_t cache_size_max; /* bytes of applied entries kept for followers */
    size_t append_size;    /* size limit of an append with several entries; 0 means 1 MiB */
    unsigned guards_off;   /* guards that a test disables (raft_guard.h) */
    struct replica_floor floor;
};

struct raft_log_run;

/* The verified on-disk state from which a replica starts. */
struct replica_state {
    uint64_t term;
    uint64_t voted_for;      /* 0: nobody */
    uint64_t snapshot_index; /* 0: none */
    uint64_t snapshot_term;
    struct configuration snapshot_configuration; /* count 0: none */
    uint64_t log_first; /* index of entries[0]; snapshot_index + 1 or lower */
    size_t count;
    struct entry **entries; /* borrowed; the replica takes its own references */
    /* The terms of the entries before log_first. Those are read from disk when a follower needs
     * them. */
    const struct raft_log_run *older; /* up to log_first - 1; borrowed */
    size_t older_count;
    /* The commit index that an earlier process recorded. It does not cause entries to be
     * applied. It only detects a leader that contradicts them (rule A12). */
    uint64_t commit_stated;
};

enum event_type {
    EVENT_TICK,               /* time passed; see replica_deadline_ms() */
    EVENT_MESSAGE,            /* from a peer */
    EVENT_SUBMIT,             /* leader: entries to append */
    EVENT_HARD_STATE_DURABLE, /* the oldest pending ACTION_HARD_STATE is done */
    EVENT_APPEND_DURABLE,     /* the ACTION_APPEND 'token' and all before it are synced */
    EVENT_LOG_READ,           /* answer to ACTION_READ_LOG; fewer entries than asked are fine,
                                 none means that they can't be read now */
    EVENT_APPLIED,            /* all entries up to 'index' are applied */
    EVENT_CHECKPOINT,         /* a durable checkpoint of our own; the log keeps entries > cut */
    EVENT_INSTALLED,          /* answer to ACTION_INSTALL */
    EVENT_READ,               /* a linearizable read wants its index */
    EVENT_TRANSFER,           /* transfer leadership; times out after two election timeouts */
    EVENT_CHANGE,         /* leader: propose 'configuration' (one server, one step) once majorities
                                 answer: ACTION_CONFIGURATION or ACTION_CHANGE_FAILED follows */
    EVENT_LEADER_GONE,    /* follower: the leader's process is dead (safety-rules.md I) */
    EVENT_SNAPSHOT_ENDED, /* the transfer of our snapshot to peer 'id' ended (or broke) */
    EVENT_TIMERS,         /* heartbeat_ms and election_ms changed */
    EVENT_FLOOR,          /* 'floor' is in force from now on */
    EVENT_PEER_LINKED,    /* a new link to peer 'id' is up: its process may have restarted */
    EVENT_COMMIT_WANTED,  /* leader: peer 'id' waits to hear that 'index' is committed */
    EVENT_ARRIVING,       /* a part of a long message from peer 'id' has arrived */
    EVENT_STEP_DOWN,      /* leader: become a follower of the next term (safety-rules.md H2) */
    EVENT_SHUN,           /* whether this node leaves elections to the others (H4) */
};

/* The log's free space in bytes (safety-rules.md H1). Received entries that do not fit are
 * ignored, and the leader resends them later. */
struct replica_room {
    uint64_t all;       /* for entries of any kind */
    uint64_t reserved;  /* extra space for barriers, configurations and checkpoint commands */
    uint64_t per_entry; /* maximum overhead per entry */
};

struct event {
    enum event_type type;
    uint64_t now_ms; /* monotonic; never falls */

    uint64_t id;            /* MESSAGE: sender. TRANSFER: target or 0. SNAPSHOT_ENDED: peer.
                             READ: the peer that serves it, 0: this node.
                             LEADER_GONE: the leader that is gone, 0: the one we follow */
    struct bytes message;   /* MESSAGE: payload of PeerMessage.raft, not yet trusted */
    struct entry **entries; /* borrowed; SUBMIT (the replica sets index and term), LOG_READ */
    size_t count;
    uint64_t index;         /* APPLIED, CHECKPOINT, INSTALLED, APPEND_DURABLE (last of the append),
                             LOG_READ (first) */
    uint64_t term;          /* APPEND_DURABLE, CHECKPOINT, INSTALLED */
    uint64_t peer_clock_ms; /* ARRIVING: the time that the peer has last sent on this link */
    uint64_t cut;           /* CHECKPOINT */
    const struct replica_room *room; /* MESSAGE: borrowed; NULL for unlimited space */
    /* READ, LOG_READ: identifies the read. APPEND_DURABLE: the last synced ACTION_APPEND, or 0
     * for the oldest pending one that ends at (index, term). */
    uint64_t token;
    const struct configuration *configuration; /* CHANGE, CHECKPOINT */
    unsigned heartbeat_ms, election_ms;        /* TIMERS */
    struct replica_floor floor;                /* FLOOR */
    bool is_shunned;                           /* SHUN */
};

enum action_type {
    ACTION_HARD_STATE, /* make (term, id = vote) durable in both copies */
    ACTION_APPEND,     /* append entries[0 .. count); replaces from entries[0]->index on; sync;
                          'token' comes back with EVENT_APPEND_DURABLE */
    ACTION_SEND,       /* 'message' to peer 'id'; may be lost */
    /* Read 'count' entries from 'index' on, and report EVENT_LOG_READ with 'token'. The read may
     * stop after 'size' bytes. */
    ACTION_READ_LOG,
    ACTION_APPLY,      /* entries are committed and durable here: apply in order */
    ACTION_READ_READY, /* read 'token' may be served once 'index' is applied */
    ACTION_READ_FAILED,
    ACTION_INSTALL,       /* fetch snapshot (index, term, configuration) from peer 'id', install it
                          in place of the log, then EVENT_INSTALLED. If that can't be done:
                          replica_close(), and replica_start() from what the disk holds */
    ACTION_ROLE,          /* role, term, id = leader or 0 */
    ACTION_CONFIGURATION, /* 'configuration' is now in force (appended, not yet committed) */
    ACTION_CHANGE_FAILED, /* the change last asked for was not proposed, 'reason' says why */
    ACTION_CUT_OK,        /* entries <= index (of term) are no longer needed by libraft */
    ACTION_PEER_LOST,     /* peer 'id' lacks entries up to 'index' that it had acknowledged: this
                             leader steps down, and the next one sends them again (rule A13) */
    ACTION_STOP,          /* safety is broken or memory ran out: stop the node, 'reason' says why.
                             'index' not 0: leader 'id' has 'term' at that index, where this node
                             has committed another term (rule A12) */
};

struct action {
    enum action_type type;
    uint64_t id;
    uint64_t index;
    uint64_t term;
    uint64_t token;
    size_t count;
    size_t size;
    struct entry **entries; /* owned references; see actions_reset() */
    struct buf message;     /* SEND: payload of PeerMessage.raft */
    enum replica_role role;
    struct configuration *configuration;
    const char *reason;
};

/* A reusable list; owned by the caller. */
struct actions {
    struct action *items;
    size_t count;
    size_t capacity;
};

/* Drops references and memory of all items; keeps the list's memory. A receiver
 * that keeps an item's entries or message sets them to NULL / {0} first. */
void actions_reset(struct actions *a);
void actions_deinit(struct actions *a);

/* Starts a replica and appends its first actions. Returns ERR_CORRUPT if libraft could not start
 * from the state, for example because terms decrease or entry 1 is not a configuration. */
MUST_CHECK enum err_code replica_start(const struct replica_options *options,
                                       const struct replica_state *state, uint64_t now_ms,
                                       struct replica **out, struct actions *actions,
                                       struct err *e);
void replica_close(struct replica *r); /* NULL is fine */

/* Processes an event and appends to 'actions'. A refused event has no effect:
 *
 *   ERR_NOT_LEADER  the event needs a leader
 *   ERR_STATE       a change or transfer is pending, or our barrier is not committed yet
 *   ERR_FULL        too many entries are uncommitted
 *   ERR_INVALID     an unknown id, or a membership change of more than one step
 *   ERR_CORRUPT     a malformed message */
MUST_CHECK enum err_code replica_step(struct replica *r, struct event *event,
                                      struct actions *actions, struct err *e);

/* When the next EVENT_TICK is due. */
uint64_t replica_deadline_ms(const struct replica *r);

struct replica_status {
    enum replica_role role;
    uint64_t term;
    uint64_t leader; /* 0: unknown */
    uint64_t last_index, last_term;
    uint64_t commit_index, durable_index, applied_index;
    uint64_t commit_heard; /* highest commit index reported by a leader; at least commit_index */
    uint64_t first_index;
    bool leader_ready; /* this term's barrier is committed, so reads and changes are allowed */
    bool installing;
    bool is_shunned;
    uint64_t transferee; /* 0: none */
    size_t cache_bytes, cache_entries;
};

struct replica_status replica_status(const struct replica *r);
/* The latest, even if uncommitted. */
const struct configuration *replica_configuration(const struct replica *r);
/* Leader: highest index known durable at a peer, and ms since it was heard. False: not known. */
bool replica_peer(const struct replica *r, uint64_t id, uint64_t *match_index, uint64_t *silent_ms);
/* Leader: how long a peer takes to store an entry, as the lower of two measurements. 0: not known. */
uint64_t replica_peer_store_ms(const struct replica *r, uint64_t id);
/* Returns the staleness of the applied state: the time since it was last known to include all
 * acknowledged writes. Returns UINT64_MAX if that has not been known since the start. The true
 * age can be two election timeouts higher, because a shorter partition or pause goes unnoticed. */
uint64_t replica_age_ms(const struct replica *r, uint64_t now_ms);
/* Returns the last leader if it has been silent for between half an election timeout and two. It
 * will then soon be heard again or be replaced. Otherwise returns 0. */
uint64_t replica_overdue_leader(const struct replica *r, uint64_t now_ms);
bool replica_term_at(const struct replica *r, uint64_t index, uint64_t *term);
/* Returns a borrowed entry from the cache, or NULL if it is not cached. */
struct entry *replica_entry(const struct replica *r, uint64_t index);

#endif
