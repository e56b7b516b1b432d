/* SPDX-License-Identifier: Apache-2.0 */
/* struct member, for the files under node/member/ and their tests.
 *
 * The member consists of modules, each with its own header and its own struct, which struct member
 * holds. A module may read the other structs, and as a rule changes them through their owners'
 * functions, on the loop thread. node/README.md lists the modules and the exceptions to that
 * rule. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_INTERNAL_H
#define TIDEMARK_NODE_MEMBER_MEMBER_INTERNAL_H

#include "base/check.h"
#include "base/limits.h"
#include "base/log_news.h"
#include "base/mem.h"
#include "base/random.h"
#include "node/disk/storage.h"
#include "node/member/checkpoint/member_autovacuum.h"
#include "node/member/checkpoint/member_checkpoint.h"
#include "node/member/checkpoint/member_checkpoint_schedule.h"
#include "node/member/checkpoint/member_compaction.h"
#include "node/member/checkpoint/member_erasure.h"
#include "node/member/checkpoint/member_keys.h"
#include "node/member/checkpoint/member_relief.h"
#include "node/member/checkpoint/member_retention.h"
#include "node/member/checkpoint/member_rollups.h"
#include "node/member/checkpoint/member_series.h"
#include "node/member/checkpoint/member_snapshot.h"
#include "node/member/checkpoint/member_snapshot_send.h"
#include "node/member/checkpoint/member_truncate.h"
#include "node/member/commit/member_apply.h"
#include "node/member/commit/member_clock.h"
#include "node/member/commit/member_commit_time.h"
#include "node/member/commit/member_disk_space.h"
#include "node/member/commit/member_forward.h"
#include "node/member/commit/member_handover.h"
#include "node/member/commit/member_level.h"
#include "node/member/commit/member_log.h"
#include "node/member/commit/member_memory.h"
#include "node/member/commit/member_outcomes.h"
#include "node/member/commit/member_propose.h"
#include "node/member/commit/member_raft.h"
#include "node/member/commit/member_raft_load.h"
#include "node/member/commit/member_read.h"
#include "node/member/commit/member_reserve.h"
#include "node/member/commit/member_standalone.h"
#include "node/member/commit/member_streams.h"
#include "node/member/locks/member_locks.h"
#include "node/member/member.h"
#include "node/member/member_durable.h"
#include "node/member/member_health.h"
#include "node/member/member_jobs.h"
#include "node/member/member_peer.h"
#include "node/member/member_recover.h"
#include "node/member/member_request.h"
#include "node/member/member_settings.h"
#include "node/member/member_stop.h"
#include "node/member/member_weaken.h"
#include "node/member/membership/member_alone.h"
#include "node/member/membership/member_bootstrap.h"
#include "node/member/membership/member_copy.h"
#include "node/member/membership/member_fence.h"
#include "node/member/membership/member_leadership.h"
#include "node/member/membership/member_manage.h"
#include "node/member/membership/member_reach.h"
#include "node/member/membership/member_succession.h"
#include "node/member/membership/member_upgrade.h"
#include "node/member/repair/member_contradiction.h"
#include "node/member/repair/member_divergence.h"
#include "node/member/repair/member_doubt.h"
#include "node/member/repair/member_manifest_repair.h"
#include "node/member/repair/member_part_repair.h"
#include "node/member/repair/member_repair.h"
#include "node/member/repair/member_scrub.h"
#include "node/member/tier/tier_hooks.h"

/* The options of member_open(), with defaults filled in. */
struct member_config {
    char peer_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char client_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char **peers; /* addresses of the initial members, sorted; owned */
    size_t peer_count;
    unsigned wal_level; /* the initial WAL level of a new data directory */
    bool is_wal_level_default;
    uint32_t cluster_version_new;
    uint32_t cluster_version_min;
    uint32_t cluster_version_max;
    uint64_t log_keep;
    bool listens_first;
    bool may_be_dialed;
    bool audits_state;
    bool pages_all_keys;
    bool users_end_links;
    size_t part_size; /* a larger write is split into fragments of this size */
    size_t cache_size_max;
    uint64_t rows_size_max;
    uint64_t series_budget;
    uint64_t scrub_pause_ms;
    uint64_t recovery_grace_ms;
    uint64_t disk_timeout_ms;
    size_t checkpoint_step;
    unsigned weaken;         /* safety rules that a test disables (member_weaken.h) */
    unsigned weaken_state;   /* tsdb rules that a test disables: enum tsdb_weaken */
    unsigned weaken_tier;    /* tiering rules that a test disables: enum tier_weaken */
    unsigned weaken_health;  /* rules for sick nodes that a test disables: enum health_weaken */
    unsigned weaken_history; /* enum history_weaken */
    struct member_tier_options tier;
};

struct member {
    enum member_state state;
    uint64_t now_ms;
    struct member_config options;
    struct member_host host;
    const struct log *log;
    struct log_news news; /* keeps repeated refusals and waits out of the log */
    struct random random;
    char message[400]; /* the status text; see member_set_message() */
    struct member_jobs jobs;
    struct member_health health;
    struct member_requests requests;
    struct member_peers peers;
    struct member_recovery recovery;
    struct member_stop stop;

    /* The data directory. */
    struct storage *storage;
    struct member_durable *durable; /* hard state and control file */

    /* The replicated state. */
    struct tsdb *db;
    uint64_t applied_index;
    bool formed;                        /* all initial members have joined */
    struct configuration configuration; /* the newest known Raft configuration, committed or not */
    struct configuration committed;     /* the last applied Raft configuration */
    struct member_settings settings;

    /* State of the modules in repair/. */
    struct replica *replica; /* NULL unless RUNNING */
    struct member_raft raft;
    struct member_loader loader;
    struct member_standalone standalone;
    struct level_switch *level; /* NULL: the WAL level is not being changed */
    struct member_proposer proposer;
    struct member_clock clock;
    struct member_commit_time commit_time;
    struct member_forwarder forwarder;
    struct member_handover handover;
    struct member_outcomes outcomes;
    struct member_apply apply;
    struct member_reads reads;
    struct member_stream_list streams;
    struct member_logs logs;
    struct member_reserve reserve;
    struct member_disk_space disk_space;

    /* locks/ */
    struct member_locks locks;

    /* membership/ */
    struct member_alone alone;
    struct member_bootstrap bootstrap;
    struct member_copy copy;
    struct member_membership membership;
    struct member_leadership leadership;
    struct member_upgrade upgrade;
    struct member_succession succession;
    struct member_reach reach;
    struct member_fence fence;

    /* checkpoint/ */
    struct member_relief relief;
    struct member_schedule schedule;
    struct member_checkpointer checkpointer;
    struct member_compaction compaction;
    struct member_retention retention;
    struct member_series series;
    struct member_rollups rollups;
    struct member_autovacuum autovacuum;
    struct member_erasure erasure;
    struct member_kept *kept;
    struct request_list kept_waiting; /* changes that wait until kept checkpoints are removed */
    struct member_keys keys;
    struct member_snapshots snapshot;
    struct archiver *archiver;

    /* tier/ */
    struct tier_mover *tier;
    struct tier_requests tier_requests;

    /* repair/ */
    struct member_repair repair;
    struct part_repair *part_repair;         /* NULL: no corrupt part was ever seen */
    struct scrub *scrub;                     /* NULL: not started yet */
    struct manifest_repair *manifest_repair; /* NULL: the checkpoint was never lost */
    struct member_divergence divergence;
    struct member_doubt doubt;
    struct member_contradiction contradiction;
    struct member_damage damage;
};

/* Whether a test has disabled this rule. */
static inline bool member_breaks(const struct member *m, enum history_weaken rule)
{
    return MEMBER_CAN_WEAKEN != 0 && (m->options.weaken_history & (unsigned)rule) != 0;
}

/* --- member.c --- */

void member_set_state(struct member *m, enum member_state next);
/* Whether the state is MEMBER_STOPPING or MEMBER_STOPPED. */
bool member_is_ending(const struct member *m);
/* Sets the text of the status; "" clears it. A change is logged. */
void member_set_message(struct member *m, const char *format, ...) ERR_FORMAT(2, 3);
/* Continues startup once the tsdb is open: bootstraps, loads the Raft log, or replays the local
 * WAL. */
void member_begin(struct member *m);
/* Copies configuration, settings and nodes from the tsdb, which must be idle. */
void member_load_state(struct member *m);
void member_enter_standalone(struct member *m);

/* --- member_status.c --- */

/* Peers refuse this node and it has no leader; m->peers.refused has the reason. */
bool member_is_refused(const struct member *m);
/* The node runs Raft, or is standalone and has replayed its WAL. */
bool member_is_active(const struct member *m);

#endif
