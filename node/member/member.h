/* SPDX-License-Identifier: Apache-2.0 */
/* The core of a node: all its state machines, driven by events. The same code
 * runs in production (node/host/) and in the simulator (sim/).
 *
 *   open ──► OPENING ──┬─► FORMING (bootstrap or join) ──► STARTING
 *                      ├─► STARTING
 *                      └─► STANDALONE (one node without Raft)
 *
 *   STARTING ◄──► REPAIRING     the Raft log is corrupt
 *   STARTING ◄──► RUNNING       back to repair the log or to raise the term
 *   RUNNING ──► STANDALONE      a single node leaves level 3
 *   STANDALONE ──► STARTING     it enters level 3
 *   any ──► STOPPING ──► STOPPED
 *
 * The member runs on the loop thread. It reaches the disk only through jobs
 * (lane.h) and peers only through host->send(). Its only clock is the now_ms
 * that the host passes in. The host calls member_deadline_ms() again after
 * every call. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_H
#define TIDEMARK_NODE_MEMBER_MEMBER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/log.h"
#include "node/cluster/identity.h"
#include "node/disk/recovery.h"
#include "node/member/lane.h"
#include "proto/actor.h"
#include "proto/command.h"
#include "raft/repair.h"
#include "tsdb/tsdb.h"
#include "tsdb/tsdb_install.h"

struct member;
struct request_list;
struct storage;

/* What a member needs from the world. All calls return at once. */
struct member_host {
    void *context;
    /* Takes the job; runs work on its lane, then done on the loop. */
    void (*submit)(void *context, struct job *job);
    /* A PeerMessage to a connected peer. False: it was dropped, since the peer is not connected
     * or too much waits for it. */
    bool (*send)(void *context, uint64_t peer_id, struct bytes message);
    /* The peer addresses to keep links to (besides those that dial us). */
    void (*dial)(void *context, const char *const *addresses, size_t count);
    /* The answer to an offered link (member_hello), one of three. */
    void (*accept)(void *context, uint64_t offer);
    void (*refuse)(void *context, uint64_t offer, const struct peer_refusal *refusal);
    void (*ask)(void *context, uint64_t offer, uint64_t start_counter);
    /* Our Hello changed: use member_make_hello() again. */
    void (*hello_changed)(void *context);
    /* Cuts the link of a peer; the host tries again by itself. */
    void (*disconnect)(void *context, uint64_t peer_id, const char *reason);
    /* A peer asks for our status: member_answer_status() is called, now or later. */
    void (*status)(void *context, uint64_t peer_id, uint64_t token);
    /* A peer has forwarded the cancel request of a SQL client. Returns whether a connection of this
     * node has that key. May be NULL. */
    bool (*cancel_statement)(void *context, uint32_t process_id, uint32_t secret);
    /* Appends the response to a peer's request of member_ask_sessions(). May be NULL. */
    void (*sessions)(void *context, struct bytes request, struct buf *response);
    /* A setting was applied. */
    void (*settings_changed)(void *context);
    /* Whether a client's call has no answer yet: a clean stop waits for it. NULL: never. */
    bool (*has_calls)(void *context);
    /* The member is done: end the process with this code. Called once. */
    void (*stopped)(void *context, int exit_code, const char *reason);
};

struct cold_store;
struct object_stores;

/* The object store for cold parts. The pointers are borrowed, and all NULL without one. A number
 * that is 0 takes its default. */
struct member_tier_options {
    const char *url; /* without a final slash */
    const struct object_stores *stores;
    struct cold_store *cold; /* for reads, with the cache; it has the same URL */
    uint32_t object_size;    /* COLD_OBJECT_SIZE */
    uint32_t claim_count;    /* claims between the release of a key and its deletion: 24 */
    uint64_t claim_ms;       /* between two claims: an hour */
    uint64_t listing_ms;     /* between two listings, and two scrubs of one part: a day */
    uint64_t retry_ms;       /* after a failed request, doubled up to 16 times that: a second */
    uint64_t look_ms;        /* between two searches for parts that are due: 10 s */
    uint64_t gather_ms;      /* a step waits so long for a checkpoint before it causes one: 10 s */
    bool is_thorough;        /* for tests: parts that compaction could still join are due too */
};

struct member_options {
    const struct member_host *host;
    const struct log *log;
    struct storage *storage;  /* open; the member's until STOPPED */
    const char *peer_address; /* as others reach it */
    const char *client_address;
    const char *const *peers;   /* the sorted list of all founders' peer addresses, own included */
    size_t peer_count;          /* 0: one node alone */
    unsigned wal_level;         /* of a new directory that founds alone: 0..3 */
    uint64_t log_keep;          /* entries kept below a checkpoint for slow followers, no more;
                                 0: 1,024, and what max_slot_wal_keep_size allows */
    size_t part_size;           /* of the pieces of a large write, and of an append; 0: 1 MiB */
    size_t cache_size_max;      /* applied entries kept in memory for followers; 0: 32 MiB */
    uint64_t rows_size_max;     /* caps ts.mem_segment_size.max_limit on this node; 0: no cap */
    uint64_t series_budget;     /* bytes of memory that series may take here; 0: no limit */
    uint64_t scrub_pause_ms;    /* from one round of the scrubber to the next; 0: by the settings */
    uint64_t recovery_grace_ms; /* rule A11; UINT64_MAX: for ever */
    size_t checkpoint_step;     /* bytes of a checkpoint written at a time; 0: 1 MiB */
    uint64_t seed;              /* of election timeouts and random waits */
    unsigned weaken;            /* rules that a test takes out (member_weaken.h); 0 in production */
    unsigned weaken_state;      /* the same of the state: enum tsdb_weaken */
    /* A new cluster or standalone node starts at this cluster version, if all initial members
     * support it. 0: version 1. */
    uint32_t cluster_version_new;
    /* The simulator plays an older program with this. 0: CLUSTER_VERSION_MAX. */
    uint32_t cluster_version_max;
    const char *archive_dir;                    /* NULL or "": none */
    const struct object_stores *archive_stores; /* borrowed; set if archive_dir is a URL */
    bool archive_command_allowed;
    struct member_tier_options tier;
    unsigned weaken_tier; /* enum tier_weaken, for the member and its state */
};

enum member_state {
    MEMBER_OPENING,
    MEMBER_FORMING,
    MEMBER_REPAIRING,
    MEMBER_STARTING,
    MEMBER_RUNNING,
    MEMBER_STANDALONE,
    MEMBER_STOPPING,
    MEMBER_STOPPED,
};

/* Exit code of host->stopped(): open storage and member again, as a newcomer. */
enum { MEMBER_EXIT_AGAIN = 75 };

/* Starts opening; the rest comes by jobs and events. */
struct member *member_open(const struct member_options *options, uint64_t now_ms);
/* As a crash would: takes part in nothing any more, and nothing is written.
 * Jobs that are out are still given back, then member_close(). */
void member_abort(struct member *m);
/* Only when STOPPED, or to drop a crashed node (simulator): no job may be out. */
void member_close(struct member *m);

uint64_t member_deadline_ms(const struct member *m);
void member_tick(struct member *m, uint64_t now_ms);
/* The end of a round of events: proposes what has gathered, in one entry, and sends the
 * requests for locks. The host calls it once before it waits for new events. */
void member_flush(struct member *m, uint64_t now_ms);
/* After job->done(job): the host passes the time in first. */
void member_time(struct member *m, uint64_t now_ms);
/* Clean stop: hands leadership over, drains, syncs (alone: checkpoint), then
 * host->stopped(0). After deadline_ms it stops without waiting for what is open. */
void member_stop(struct member *m, uint64_t deadline_ms);

/* --- peers --- */

/* Our own Hello; 'ask_nonce_of' != 0: with the nonce of that start of ours. */
void member_make_hello(const struct member *m, uint64_t ask_nonce_of, struct peer_hello *out);
/* The nonce of an earlier start of ours, 0: no longer kept. */
uint64_t member_nonce_of(const struct member *m, uint64_t start_counter);
/* A node offers a link. host->accept, refuse or ask follows, now or after the
 * start is stored; nothing of the link is given to the member before that. */
void member_hello(struct member *m, uint64_t offer, const struct peer_hello *hello);
/* Our Hello was refused there ('peer_id' 0: it did not say who it is). */
void member_refused(struct member *m, uint64_t peer_id, const struct peer_refusal *refusal);
/* Both sides have accepted each other. */
void member_peer_up(struct member *m, const struct peer_hello *hello);
void member_peer_down(struct member *m, uint64_t peer_id);
/* After down: its address refuses connections, its process is dead (safety-rules.md I). */
void member_peer_dead(struct member *m, uint64_t peer_id);
void member_peer_message(struct member *m, uint64_t peer_id, struct bytes message);

/* --- requests --- */

struct member_reply {
    enum err_code code; /* ERR_OK, or why not; a command's own refusal too */
    const char *text;   /* "" when OK, or what else is to be said; borrowed for the call */
    uint64_t index;
    uint64_t blocked_ms;       /* how long writes had to wait for a change of ts.wal.wal_level */
    const char *leader;        /* client address of the leader, "" unknown */
    struct tsdb_result result; /* of a command */
    struct bytes data;         /* of a status; borrowed for the call */
};

/* Whether a standalone node syncs a change of rows before it replies. Raft always syncs. */
enum member_commit { MEMBER_COMMIT_BY_LEVEL, MEMBER_COMMIT_UNSYNCED, MEMBER_COMMIT_SYNCED };

struct parsed_write;

/* One request; embedded in the requester's own struct, which lives until done.
 * done() may submit jobs and send answers, but not call the member: it can be in the middle of a step. */
struct member_request {
    void (*done)(struct member_request *r, const struct member_reply *reply);
    struct member_request *next; /* the member's */
    struct member_request *prev;
    uint64_t deadline_ms; /* 0: none */
    enum member_commit commit;
    struct actor actor; /* who asks; the leader refuses with ERR_PERMISSION */
    /* NULL, or the parsed write of the command. The member may take it, and then clears this. */
    struct parsed_write *parsed;
    uint64_t token; /* the member's, as all that follows */
    uint64_t index;
    uint64_t peer;   /* that was asked; only_index: that asks */
    bool only_index; /* a read of another node: it waits for the index itself */
    int phase;
    struct buf held;        /* its command, while it waits to be proposed */
    uint64_t held_ms;       /* since when it waits for memory */
    unsigned cold_refusals; /* see member_recall.h */
    struct member_request **slot;
    struct request_list *list;
    struct member *member;
};

/* Proposes a command here, or hands it to the leader. Replies once it is
 * applied here (or at the leader) and durable as the level promises.
 * ERR_UNKNOWN_OUTCOME: it may take effect, now or later. With anything else it has none and never
 * will: ERR_UNAVAILABLE: no leader, retry. ERR_FULL: too much is open. */
void member_propose(struct member *m, const struct command *command, struct member_request *r);
/* The same for a command whose body lies in 'owner'. Takes the buffer and leaves it empty. This
 * spares the event loop a copy of a large write. */
void member_propose_taking(struct member *m, const struct command *command, struct buf *owner,
                           struct member_request *r);
/* The same for a command that command_put() has encoded. Takes the buffer and leaves it empty. This
 * spares the event loop a copy of a large transaction. */
void member_propose_encoded(struct member *m, struct buf *encoded, struct member_request *r);
/* Replies when a read may run on this node: reply->index is applied here.
 * 'stale': at once. 'index_min': also waits for that index. */
void member_read(struct member *m, bool stale, uint64_t index_min, struct member_request *r);
/* Replies when all entries that this node has applied would survive a power failure. Only a
 * standalone node may have to sync for that. */
void member_sync(struct member *m, struct member_request *r);
/* How old the state is that a stale read finds, at most; see replica_age_ms(). */
uint64_t member_age_ms(const struct member *m);
/* The requester no longer cares: done is never called (an open command may still take effect). */
void member_cancel(struct member *m, struct member_request *r);

/* MEMBER_MARK makes a read replica. MEMBER_PROMOTE removes that mark first. */
enum member_change { MEMBER_ADD, MEMBER_PROMOTE, MEMBER_REMOVE, MEMBER_REPLACE, MEMBER_MARK };

struct member_change_request {
    enum member_change change;
    const char *name;
    uint64_t id;              /* ADD, or REMOVE when a name has two; else 0 */
    const char *peer_address; /* ADD */
};

/* Leader only (ERR_NOT_LEADER names it): steps until the change is committed. */
void member_change(struct member *m, const struct member_change_request *change,
                   struct member_request *r);
/* Leader only. Replies once another node leads: the status names it. ERR_DEADLINE:
 * nobody took the lead in two election timeouts, this node leads on. ERR_UNKNOWN_OUTCOME: it
 * no longer does, and heard of no other leader. 'name' "": who is most up to date. */
void member_transfer(struct member *m, const char *name, struct member_request *r);
/* Proposes a checkpoint; replies when this node has it durable. ERR_UNAVAILABLE: it does not
 * lead, or no longer. */
void member_checkpoint(struct member *m, struct member_request *r);
/* The same on any node. It replies when the leader has the checkpoint durable. */
void member_checkpoint_at_leader(struct member *m, struct member_request *r);

/* Raises the cluster version to the highest that this program supports. reply->index is 0 if this
 * node is at that version already. ERR_NOT_LEADER names the leader. ERR_STATE names the members
 * that are unreachable or run an older program. */
void member_finalize(struct member *m, struct member_request *r);

/* Clears the report of a contradiction (rule A12) on this node. */
void member_acknowledge(struct member *m, struct member_request *r);

/* 'status' is this node's encoded tidemark.v1.NodeStatusResponse. */
void member_answer_status(struct member *m, uint64_t peer_id, uint64_t token, struct bytes status);
/* The status of a connected peer. done(): reply->data is its encoded
 * tidemark.v1.NodeStatusResponse. ERR_UNAVAILABLE: not connected. */
void member_ask_status(struct member *m, uint64_t peer_id, struct member_request *r);
/* The same for a request about its SQL connections. ERR_UNSUPPORTED: its program is too old. */
void member_ask_sessions(struct member *m, uint64_t peer_id, struct bytes request,
                         struct member_request *r);
/* Sends the cancel request of a SQL client to the connected peers. Replies when one of them has the
 * connection, or when all have answered. ERR_FULL: too many such requests are open. */
void member_forward_cancel(struct member *m, uint32_t process_id, uint32_t secret,
                           struct member_request *r);

/* --- looking --- */

/* Damage found while running, since the start. */
struct member_damage {
    uint64_t parts_found, parts_refilled;
    uint64_t parts_waiting;             /* for a node that has them */
    uint64_t parts_dropped;             /* no longer needed before they were refilled */
    uint64_t scrubbed;                  /* bytes of logs and parts read by the scrubber */
    uint64_t rounds_parts, rounds_logs; /* times that it has read all of them */
};

/* A checkpoint that is taken from other nodes. */
struct member_snapshot {
    uint64_t index; /* 0: none is */
    struct tsdb_install_progress progress;
    uint64_t size_fetched;
    uint64_t ms; /* since it began */
    char from[LIMIT_NAME_SIZE_MAX + 1];
};

/* What is wrong with the clocks, as this node sees it. Zeros: nothing. */
struct member_clock_faults {
    uint64_t held_ms;   /* the voters' clocks have jumped so far ahead, and are not trusted */
    uint64_t future_ms; /* the commit time is so far ahead of the voters' clocks */
    int64_t skew_ms;    /* this node's clock is so far ahead of the voters' clocks */
};

struct member_status {
    enum member_state state;
    uint64_t cluster_id, directory_id;
    uint64_t start_counter;
    char name[64];
    char peer_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char client_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    struct replica_status replica; /* RUNNING */
    uint64_t applied_index, checkpoint_index;
    uint64_t checkpoint_time_ms; /* since 1970; when the last one became durable, 0: not known */
    uint64_t checkpoint_ms, checkpoint_bytes; /* how long it took and how much it wrote */
    char raft_retained_by[200]; /* for whom the Raft log keeps what the checkpoint holds; "" */
    unsigned wal_level;
    uint32_t cluster_version; /* as applied; 0: not known yet */
    bool formed;
    bool healthy;
    bool disk_full;    /* writes are refused, or a checkpoint waits for room */
    bool stalled;      /* a follower that stores nothing although its leader has committed more */
    bool contradicted; /* a contradiction is not acknowledged yet; 'message' describes it */
    bool in_doubt;     /* the end of the Raft log may be lost (rule A11) */
    char message[720]; /* for people; "" when all is well */
    uint64_t writes, rows_written, reads;
    struct write_losses losses;    /* of those writes */
    struct repair_status repair;   /* REPAIRING */
    struct repair_status repaired; /* all repairs that ended since the start */
    struct member_clock_faults clock;
    struct member_damage damage;
    struct member_snapshot snapshot;
    struct recovery recovery;           /* of this start */
    struct recovery_view recovery_view; /* ... now */
};

struct member_status member_status(const struct member *m);
/* The same but for the texts, which stay as they are: for who looks after every event. */
void member_status_poll(const struct member *m, struct member_status *s);
enum member_state member_state(const struct member *m);
unsigned member_wal_level(const struct member *m);
/* The start has read the checkpoint and the logs, and a standalone node has replayed its WAL.
 * This never depends on a peer. False again once the member stops. */
bool member_has_read_logs(const struct member *m);
/* It ends, or has ended, because something failed. */
bool member_has_failed(const struct member *m);
const struct configuration *member_configuration(const struct member *m);
/* That member, which may be this node, has the mark in the configuration in force (rule B6). */
bool member_is_read_replica(const struct member *m, uint64_t id);
/* Where a member started last, as far as the cluster has heard, else where it was added. Borrowed
 * until the next event; "": not known. */
struct member_addresses {
    const char *peer, *client;
};
struct member_addresses member_addresses_of(const struct member *m, uint64_t id);
const char *member_state_name(enum member_state state);
/* Scans pin the state: between opened and closed (on the loop) the tsdb stays.
 * False: not now, a checkpoint of a peer is being put in its place. */
bool member_may_view(const struct member *m);
void member_view_opened(struct member *m);
/* Old states, which only their readers keep, take too much memory. */
bool member_views_are_large(const struct member *m);
uint64_t member_applied_index(const struct member *m);
void member_view_closed(struct member *m);
/* A read of all rows takes a thread of the pool for minutes or hours: one is made at a time, by
 * the services or by the member. False: not now, another one is. */
bool member_long_read_begin(struct member *m);
void member_long_read_end(struct member *m);
/* A read of the tsdb found damage (ERR_CORRUPT, ERR_IO): parts are looked after. */
void member_damage_seen(struct member *m);
/* There are nodes that a damaged part can be refilled from. */
bool member_has_others(const struct member *m);
/* The tsdb, for jobs that the services run on LANE_APPLY; NULL while there is none. */
struct tsdb *member_tsdb(const struct member *m);
/* The users and rights as applied here; one reference, the caller's. NULL while there is no tsdb. */
struct access *member_access(const struct member *m);
struct storage *member_storage(const struct member *m);
const struct member_tier_options *member_tier_options(const struct member *m);
const struct member_host *member_host(const struct member *m);
bool member_peer_connected(const struct member *m, uint64_t id);

#endif
