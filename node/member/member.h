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
#include "node/member/member_host.h"
#include "node/member/member_progress.h"
#include "proto/actor.h"
#include "proto/command.h"
#include "raft/repair.h"
#include "tsdb/tsdb.h"
#include "tsdb/tsdb_install.h"

struct member;
struct request_list;
struct storage;

struct cold_store;
struct object_stores;

/* The object store for cold parts. The pointers are borrowed, and all NULL without one. A number
 * that is 0 takes its default. */
struct member_tier_options {
    const char *url; /* without a final slash */
    const struct object_stores *stores;
    struct cold_store *cold; /* serves reads through the cache; it has the same URL */
    uint32_t object_size;    /* bytes per object; default: COLD_OBJECT_SIZE */
    /* Claim intervals between the release of an object key and its deletion; default: 24. */
    uint32_t claim_count;
    /* Interval between two writes of the cluster's claim object; default: an hour. */
    uint64_t claim_ms;
    /* Interval between two listings of the store, and two scrubs of one part; default: a day. */
    uint64_t listing_ms;
    /* Delay after a failed request, doubling up to 16 times this value; default: 1 s. */
    uint64_t retry_ms;
    uint64_t look_ms; /* interval between two searches for parts to move; default: 10 s */
    /* How long a tiering step waits for a checkpoint before it triggers one; default: 10 s. */
    uint64_t gather_ms;
    bool is_thorough; /* for tests: also move parts that compaction could still combine */
};

struct member_options {
    const struct member_host *host;
    const struct log *log;
    struct storage *storage;  /* already open; the member uses it until STOPPED */
    const char *peer_address; /* the address at which other nodes reach this one */
    const char *client_address;
    /* The sorted peer addresses of all initial members, including our own. */
    const char *const *peers;
    size_t peer_count;         /* 0: a standalone node */
    unsigned wal_level;        /* the initial WAL level of a new standalone node: 0..3 */
    bool is_wal_level_default; /* no option names that level, which is therefore sync */
    /* An empty node gives a survivor time to dial it, before it founds a cluster with its peers
     * (rule S15). True in production. */
    bool listens_first;
    bool may_be_dialed; /* a cluster on other machines could link to this node (rule B7) */
    /* Exactly this many entries are kept below a checkpoint for slow followers. 0: 1,024, and more
     * as far as max_slot_wal_keep_size allows. */
    uint64_t log_keep;
    /* Maximum bytes of a fragment of a large write, and of one append; 0: 1 MiB. */
    size_t part_size;
    size_t cache_size_max;   /* bytes of applied entries kept in memory for followers; 0: 32 MiB */
    uint64_t rows_size_max;  /* caps ts.mem_segment_size.max_limit on this node; 0: no cap */
    uint64_t series_budget;  /* bytes of memory that series may take here; 0: no limit */
    uint64_t scrub_pause_ms; /* pause between two rounds of the scrubber; 0: as the settings say */
    /* How long a node whose log may have lost its tail holds back elections (rule A11); UINT64_MAX:
     * forever. */
    uint64_t recovery_grace_ms;
    /* The node stops if its disk makes no progress for this long (rule H2); 0: five minutes;
     * UINT64_MAX: never. */
    uint64_t disk_timeout_ms;
    size_t checkpoint_step;  /* bytes of a checkpoint written at a time; 0: 1 MiB */
    uint64_t seed;           /* random seed for election timeouts and delays */
    unsigned weaken_history; /* enum history_weaken; 0 in production */
    unsigned weaken; /* safety rules that a test disables (member_weaken.h); 0 in production */
    unsigned weaken_state; /* safety rules of the tsdb that a test disables: enum tsdb_weaken */
    /* A new cluster or standalone node starts at this cluster version, if all initial members
     * support it. 0: the lowest that the program serves. */
    uint32_t cluster_version_new;
    /* The highest supported cluster version. The simulator lowers it to imitate an older release,
     * which then serves at that version. 0: CLUSTER_VERSION_MAX. */
    uint32_t cluster_version_max;
    const char *archive_dir;                    /* NULL or "": none */
    const struct object_stores *archive_stores; /* borrowed; set if archive_dir is a URL */
    bool archive_command_allowed;
    /* The host links peers without a certificate, but only while the cluster has no users. */
    bool users_end_links;
    bool audits_state;   /* for tests: state_audit() follows each entry */
    bool pages_all_keys; /* for tests: small indexes are paged too */
    struct member_tier_options tier;
    /* Tiering rules that a test disables in the member and the tsdb: enum tier_weaken. */
    unsigned weaken_tier;
    unsigned weaken_health; /* rules for sick nodes that a test disables: enum health_weaken */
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

/* With this exit code, host->stopped() asks the host to reopen the storage and the member as a new
 * node. */
enum { MEMBER_EXIT_AGAIN = 75 };

/* Creates the member and begins its startup, which continues asynchronously through jobs and
 * events. */
struct member *member_open(const struct member_options *options, uint64_t now_ms);
/* Stops the member as a crash would: it takes part in nothing and writes nothing more. The host
 * must still complete the jobs in flight, and then call member_close(). */
void member_abort(struct member *m);
/* Frees the member. It must be STOPPED, or have crashed in the simulator. No job may be in
 * flight. */
void member_close(struct member *m);

uint64_t member_deadline_ms(const struct member *m);
void member_tick(struct member *m, uint64_t now_ms);
/* Proposes the batched commands as one entry, and sends the pending lock requests. The host calls
 * it once after each round of events, before it waits for new ones. */
void member_flush(struct member *m, uint64_t now_ms);
/* Updates the member's clock. The host calls it before it runs the done() callbacks of jobs. */
void member_time(struct member *m, uint64_t now_ms);
/* Begins a clean shutdown: transfers leadership, drains requests, syncs (a standalone node makes a
 * checkpoint), and calls host->stopped(0). After deadline_ms it stops without waiting for open
 * requests. */
void member_stop(struct member *m, uint64_t deadline_ms);

/* --- peers --- */

/* Builds this node's Hello. If 'ask_nonce_of' is not 0, the Hello includes the nonce of our start
 * with that counter. */
void member_make_hello(const struct member *m, uint64_t ask_nonce_of, struct peer_hello *out);
/* Returns the nonce of an earlier start of this node, or 0 if it is no longer kept. */
uint64_t member_nonce_of(const struct member *m, uint64_t start_counter);
/* Handles a peer's offer of a link. The member calls host->accept, refuse or ask, either at once or
 * after it has stored the peer's start. Until then the host must deliver no message from that
 * link. */
void member_hello(struct member *m, uint64_t offer, const struct peer_hello *hello);
/* A peer has refused our Hello. 'peer_id' is 0 if it did not identify itself. */
void member_refused(struct member *m, uint64_t peer_id, const struct peer_refusal *refusal);
/* The hello that came with a refusal. */
void member_peer_answered(struct member *m, const struct peer_hello *hello);
/* The link to a peer is up: both sides have accepted each other. */
void member_peer_up(struct member *m, const struct peer_hello *hello);
void member_peer_down(struct member *m, uint64_t peer_id);
/* Bytes have arrived from the peer, perhaps only a part of a message. */
void member_peer_arriving(struct member *m, uint64_t peer_id);
/* Follows member_peer_down() if the peer's address refuses connections, which means that its
 * process is dead (safety-rules.md I). */
void member_peer_dead(struct member *m, uint64_t peer_id);
void member_peer_message(struct member *m, uint64_t peer_id, struct bytes message);

/* --- requests --- */

struct member_reply {
    enum err_code code; /* ERR_OK or the error, which may also come from applying the command */
    enum err_cause cause;
    const char *text; /* the error message, or on success a note or ""; valid only during done() */
    uint64_t index;
    uint64_t blocked_ms;       /* how long writes had to wait for a change of ts.wal.wal_level */
    const char *leader;        /* client address of the leader; "" if unknown */
    struct tsdb_result result; /* the result, if the request was a command */
    struct bytes data;         /* the response to a status request; valid only during done() */
    bool lags; /* a read has failed because this node is behind, and not for lack of a leader */
};

/* Whether a standalone node syncs a change of rows before it replies. Raft always syncs. */
enum member_commit { MEMBER_COMMIT_BY_LEVEL, MEMBER_COMMIT_UNSYNCED, MEMBER_COMMIT_SYNCED };

struct parsed_write;

/* An asynchronous request to the member. The requester embeds it in its own struct, which must live
 * until done() is called. done() may submit jobs and send responses. It must not call the member,
 * which can be in the middle of a step. */
struct member_request {
    void (*done)(struct member_request *r, const struct member_reply *reply);
    struct member_request *next; /* list links, private to the member */
    struct member_request *prev;
    uint64_t deadline_ms; /* 0: none */
    enum member_commit commit;
    /* For a read: it fails instead of waiting for a lagging node, because its client can use another
     * node, or holds locks (rule H5). */
    bool is_impatient;
    /* The requesting user; without the rights, the leader refuses with ERR_PERMISSION. */
    struct actor actor;
    /* NULL, or the parsed write of the command. The member may take it, and then clears this. */
    struct parsed_write *parsed;
    uint64_t token; /* this field and all following ones are private to the member */
    uint64_t index;
    /* The peer that the request was sent to; with only_index, the peer that sent it. */
    uint64_t peer;
    /* A read for another node, which needs only the read index and waits for it there. */
    bool only_index;
    int phase;
    struct buf held;  /* the request's command, while it waits to be proposed */
    uint64_t held_ms; /* when the request began to wait for memory */
    /* How often the write was refused because it needs rows of cold parts (member_recall.h). */
    unsigned cold_refusals;
    struct member_request **slot;
    struct request_list *list;
    struct member *member;
};

/* Proposes a command, or forwards it to the leader. Replies once it is applied here (or at the
 * leader) and is as durable as the WAL level promises.
 *
 * After ERR_UNKNOWN_OUTCOME the command may take effect, now or later. After any other error it
 * never will. ERR_UNAVAILABLE: there is no leader; retry. ERR_FULL: too many requests are
 * pending. */
void member_propose(struct member *m, const struct command *command, struct member_request *r);
/* Like member_propose(), for a command whose body lies in 'owner'. Takes the buffer and leaves it
 * empty. This spares the event loop a copy of a large write. */
void member_propose_taking(struct member *m, const struct command *command, struct buf *owner,
                           struct member_request *r);
/* Like member_propose(), for a command that command_put() has encoded. Takes the buffer and leaves
 * it empty. This spares the event loop a copy of a large transaction. */
void member_propose_encoded(struct member *m, struct buf *encoded, struct member_request *r);
/* The read barrier. Replies when a read may run on this node, with reply->index applied here. A
 * 'stale' read does not wait for the leader. The reply also waits until 'index_min' is applied. */
void member_read(struct member *m, bool stale, uint64_t index_min, struct member_request *r);
/* Replies when all entries that this node has applied would survive a power failure. Only a
 * standalone node may have to sync for that. */
void member_sync(struct member *m, struct member_request *r);
/* Returns an upper bound on the age of the state that a stale read sees. See replica_age_ms(). */
uint64_t member_age_ms(const struct member *m);
/* Cancels a request, so that its done() is never called. A pending command may still take
 * effect. */
void member_cancel(struct member *m, struct member_request *r);

/* MEMBER_MARK makes a read replica. MEMBER_PROMOTE removes that mark first. */
enum member_change { MEMBER_ADD, MEMBER_PROMOTE, MEMBER_REMOVE, MEMBER_REPLACE, MEMBER_MARK };

struct member_change_request {
    enum member_change change;
    const char *name;
    /* The node id for MEMBER_ADD, or for MEMBER_REMOVE if two nodes share the name; else 0. */
    uint64_t id;
    const char *peer_address; /* only for MEMBER_ADD */
};

/* Carries out a membership change, and replies when it is committed. On a follower it fails with
 * ERR_NOT_LEADER, which names the leader. */
void member_change(struct member *m, const struct member_change_request *change,
                   struct member_request *r);
/* Transfers leadership to the node 'name', or with "" to the most up-to-date node. Leader only.
 * Replies once another node leads, which the status then names. ERR_DEADLINE: no node took over
 * within two election timeouts, and this node still leads. ERR_UNKNOWN_OUTCOME: this node has
 * stepped down but knows no new leader. */
void member_transfer(struct member *m, const char *name, struct member_request *r);
/* Proposes a checkpoint, and replies when it is durable on this node. ERR_UNAVAILABLE: this node is
 * not the leader, or has lost leadership. */
void member_checkpoint(struct member *m, struct member_request *r);
/* Like member_checkpoint(), but works on any node. Replies when the checkpoint is durable on the
 * leader. */
void member_checkpoint_at_leader(struct member *m, struct member_request *r);

/* Raises the cluster version to the highest that this program supports. reply->index is 0 if this
 * node is at that version already. ERR_NOT_LEADER names the leader. ERR_STATE names the members
 * that are unreachable or run an older program. */
void member_finalize(struct member *m, struct member_request *r);

/* Clears this node's report that the cluster has contradicted its history (rule A12). */
void member_acknowledge(struct member *m, struct member_request *r);

/* Responds to a peer's status request. 'status' is this node's encoded
 * tidemark.v1.NodeStatusResponse. */
void member_answer_status(struct member *m, uint64_t peer_id, uint64_t token, struct bytes status);
/* Requests a peer's status. In done(), reply->data is the encoded tidemark.v1.NodeStatusResponse.
 * ERR_UNAVAILABLE: the peer is not connected. */
void member_ask_status(struct member *m, uint64_t peer_id, struct member_request *r);
/* Like member_ask_status(), for a request about the peer's SQL connections. ERR_UNSUPPORTED: the
 * peer runs too old a release. */
void member_ask_sessions(struct member *m, uint64_t peer_id, struct bytes request,
                         struct member_request *r);
/* Sends the cancel request of a SQL client to the connected peers. Replies when one of them has the
 * connection, or when all have answered. ERR_FULL: too many such requests are open. */
void member_forward_cancel(struct member *m, uint32_t process_id, uint32_t secret,
                           struct member_request *r);

/* --- status and getters --- */

struct member_status {
    enum member_state state;
    uint64_t cluster_id, directory_id;
    uint64_t start_counter;
    char name[64];
    char peer_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char client_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    struct replica_status replica; /* valid in MEMBER_RUNNING */
    uint64_t applied_index, checkpoint_index;
    /* When the last checkpoint became durable, since 1970; 0: not known. */
    uint64_t checkpoint_time_ms;
    /* Duration of the last checkpoint, and the bytes that it wrote. */
    uint64_t checkpoint_ms, checkpoint_bytes;
    /* Why the Raft log keeps entries that the checkpoint covers; may be "". */
    char raft_retained_by[200];
    unsigned wal_level;
    uint32_t cluster_version; /* the version in the applied state; 0: not known yet */
    bool formed;
    bool healthy;
    bool disk_full; /* writes are refused, or a checkpoint waits for disk space */
    bool stalled;   /* a follower that stores nothing although its leader has committed more */
    /* The cluster has contradicted this node's history, and no operator has acknowledged it; see
     * 'message'. */
    bool contradicted;
    bool has_loss;     /* likewise for a start that has dropped log records (rule A14) */
    bool fenced;       /* a recovery has replaced this node's cluster (rule S10) */
    bool in_doubt;     /* the end of the Raft log may be lost (rule A11) */
    char message[720]; /* for the operator; "" when all is well */
    uint64_t writes, rows_written, reads;
    struct write_losses losses;    /* rows lost by the writes counted in 'writes' */
    struct repair_status repair;   /* valid in MEMBER_REPAIRING */
    struct repair_status repaired; /* totals of the log repairs that have ended since startup */
    struct member_clock_faults clock;
    struct member_sickness sickness;
    struct member_damage damage;
    struct member_snapshot snapshot;
    struct recovery recovery;           /* the recovery at this startup */
    struct recovery_view recovery_view; /* the current progress of 'recovery' */
};

struct member_status member_status(const struct member *m);
/* Like member_status(), but leaves the text fields unchanged. It is meant for callers that poll
 * after every event. */
void member_status_poll(const struct member *m, struct member_status *s);
enum member_state member_state(const struct member *m);
unsigned member_wal_level(const struct member *m);
/* Whether startup has read the checkpoint and the logs, and a standalone node has replayed its WAL.
 * This never depends on a peer. False again once the member stops. */
bool member_has_read_logs(const struct member *m);
/* Whether the member is stopping or has stopped because of a failure. */
bool member_has_failed(const struct member *m);
const struct configuration *member_configuration(const struct member *m);
/* Whether the current configuration marks member 'id', which may be this node, as a read replica
 * (rule B6). */
bool member_is_read_replica(const struct member *m, uint64_t id);
/* A member's addresses at its last known start, or else those with which it was added. The strings
 * are borrowed until the next event, and are "" if unknown. */
struct member_addresses {
    const char *peer, *client;
};
struct member_addresses member_addresses_of(const struct member *m, uint64_t id);
const char *member_state_name(enum member_state state);
/* Whether a scan may open a read view. False while a peer's snapshot is replacing the tsdb. The
 * tsdb stays valid from member_view_opened() to member_view_closed(), both called on the loop. */
bool member_may_view(const struct member *m);
void member_view_opened(struct member *m);
/* Whether old versions of the state, which only read views keep alive, take too much memory. */
bool member_views_are_large(const struct member *m);
uint64_t member_applied_index(const struct member *m);
void member_view_closed(struct member *m);
/* Reserves the right to read all rows. Such a read occupies a pool thread for minutes or hours, so
 * the services and the member run only one at a time. Returns false if another is running. */
bool member_long_read_begin(struct member *m);
void member_long_read_end(struct member *m);
/* Reports that a read of the tsdb failed with ERR_CORRUPT or ERR_IO, so that the member checks for
 * parts to repair. */
void member_damage_seen(struct member *m);
/* Whether there are other nodes from which a corrupt part can be repaired. */
bool member_has_others(const struct member *m);
/* The tsdb, for jobs that the services run on LANE_APPLY; NULL while there is none. */
struct tsdb *member_tsdb(const struct member *m);
/* Returns the users and rights in the applied state, or NULL while there is no tsdb. The caller
 * owns one reference. */
struct access *member_access(const struct member *m);
struct storage *member_storage(const struct member *m);
const struct member_tier_options *member_tier_options(const struct member *m);
const struct member_host *member_host(const struct member *m);
bool member_peer_connected(const struct member *m, uint64_t id);

#endif
