/* SPDX-License-Identifier: Apache-2.0 */
/* A "world" is one simulated cluster: production members on fake disks and a fake network, in one
 * thread and virtual time, from one seed. SQL sessions take turns with that thread.
 *
 *   world_create ──► world_run (faults, healing, checks, restart of all, checks) ──► world_destroy
 *
 * Parts:
 *   world.c   virtual time and scheduling
 *   node.c    a directory, and the process on it: lanes, start, crash
 *   links.c   its peer connections
 *   chaos.c   random faults, within what the cluster must survive
 *   sickness.c slow nodes and links, and the checks of progress meanwhile
 *   disaster.c the loss of a majority, and the recovery from it
 *   operator.c an operator's mistakes with directories and --peers
 *   client.c  writers, deleters and readers, and the history of what they were told
 *   leveler.c changes of ts.wal.wal_level
 *   upgrader.c old and new programs, and the finalization of an upgrade
 *   read_replicas.c the operator of read replicas, and their long absences
 *   aging.c   rows that expire, tags that change
 *   ledger.c  transactions over two tables
 *   bank.c    concurrent transfers, which conflict
 *   downsampler.c materialized views, and their ledger
 *   lockers.c commits under locks
 *   connection.c SQL sessions on the nodes
 *   shop.c    SQL clients of tables with constraints
 *   tier/     parts that go cold, and their object store
 *   check.c   what must hold at every step, and at the end
 *
 * A violation ends the process by abort(): it prints the seed, the time and what was seen, to
 * standard error. */
#ifndef TIDEMARK_SIM_WORLD_H
#define TIDEMARK_SIM_WORLD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/log.h"
#include "base/random.h"
#include "node/disk/hard_state.h"
#include "node/disk/storage.h"
#include "node/member/member.h"
#include "sim/workloads.h"
#include "sim/world_counts.h"
#include "sim/world_weaken.h"
#include "testkit/fake_disk.h"
#include "testkit/fake_net.h"

enum {
    WORLD_NODES_MAX = LIMIT_VOTERS_MAX + 1,
    WORLD_OFFERS_MAX = 64,
    WORLD_CLIENTS = 4,
    WORLD_LANES = LANE_COUNT + 1, /* the extra lane models a pool thread for full-table reads */
    WORLD_SEGMENT_SIZE = 64 * 1024,
    WORLD_SMALL_CLOCK_STEP_MS = 200, /* maximum clock error in worlds with materialized views */
};

#define WORLD_MS UINT64_C(1000)
#define WORLD_SECOND UINT64_C(1000000)

/* With tiering, the wall clock starts on this day and runs WORLD_TIER_SPEED times as fast as
 * virtual time. */
#define WORLD_TIER_EPOCH "2026-01-01"
#define WORLD_TIER_EPOCH_S INT64_C(1767225600)
enum { WORLD_TIER_SPEED = 60 };

struct world;
struct sql_side;

/* One node's state of its connection to a peer. */
struct link {
    bool up;          /* the simulated network connection is open */
    bool accepted;    /* this node has accepted the peer's Hello */
    bool accepted_by; /* the peer has accepted this node's Hello */
    bool announced;   /* the member was told that the link is up */
    uint64_t offer;
    struct peer_hello hello; /* the peer's Hello */
    uint64_t retry_us;
};

struct node {
    struct world *world;
    size_t number;
    char name[16];
    char address[32];
    struct fake_disk *disk;
    struct log log;
    bool is_read_replica;    /* meant to be a read replica, even while still a spare */
    bool is_away;            /* a read replica that is kept down while the others converge */
    unsigned peer_set;       /* in an operated world, a bit for each node in its --peers */
    uint64_t snapshot_index; /* the newest snapshot that this read replica has installed */

    /* The state of the node's process. */
    bool old_program;         /* the process supports only upgrader_old_version() */
    uint32_t cluster_version; /* the node's version when last checked; 0: not checked yet */
    bool up;
    bool losing_power; /* a power failure is under way: the disk has stopped, or soon will */
    bool paused;
    uint64_t incarnation;
    struct storage *storage;
    struct member *member;
    bool refused; /* the data directory could not be opened, so the node stays down */
    bool stopped; /* host->stopped was called */
    int exit_code;
    struct job_queue lanes[WORLD_LANES];   /* jobs that wait to run */
    struct job_queue working[WORLD_LANES]; /* jobs that have run, but whose done() is pending */
    uint64_t lane_free_us[WORLD_LANES];
    struct link links[WORLD_NODES_MAX];
    bool dial[WORLD_NODES_MAX];
    struct sql_side *sql; /* state of connection.c; NULL until the process's first SQL connection */

    /* The state of injected faults. */
    uint64_t restart_us;             /* when to restart the node; 0: not scheduled */
    uint64_t resume_us;              /* when the current pause ends */
    uint64_t slow_until_us;          /* the disk is slow until then */
    uint64_t sync_us, sync_until_us; /* each sync takes so long, until then */
    uint64_t pulse_us;               /* when the current one ends */
    /* The process runs for a tenth of each period, until then. */
    uint64_t pause_period_us, pauses_until_us;
    bool is_throttled;      /* the current pause is one of those */
    uint64_t full_until_us; /* the disk is nearly full until then; 0: it is not */
    uint64_t applied_index; /* at the last check */
    uint64_t bytes_merged;  /* bytes that this process has rewritten in compactions */
    /* The highest checkpoint that was ever durable here. It survives a wipe, which a leader cannot
     * know about. */
    uint64_t checkpoint_index;
    struct hard_state hard; /* the hard state when the process last ended */
    struct control control; /* the control file when the process last ended */
    bool damaged;           /* the log was corrupted and is not repaired yet */
    bool hurt;              /* a log or part was corrupted at run time, and is not scrubbed yet */
    /* The scrubber's round counts when 'hurt' was set. */
    uint64_t hurt_rounds_logs, hurt_rounds_parts;
    bool diverted;                 /* a test restarted the node with a diverged state */
    bool replaced;                 /* wiped or rolled back, not a voter again yet */
    struct fake_disk_image *image; /* an older disk image to roll back to */
    uint64_t image_counter;        /* the start counter in 'image' */
    uint64_t image_id;             /* the node id in 'image' */
    struct configuration image_configuration;
};

struct client;

/* What happens to the cluster version. */
enum world_versions {
    WORLD_SCENE,     /* starts at the lowest served version; the test sets node.old_program */
    WORLD_NEWEST,    /* starts at the highest version */
    WORLD_MIXED,     /* stays at the lowest, and each node start picks the old or new binary */
    WORLD_UPGRADE,   /* as MIXED at first; then the nodes are upgraded and it is finalized */
    WORLD_MIGRATION, /* as UPGRADE, but from programs of a version that is not served any more */
};

struct world_options {
    enum world_versions versions;
    uint64_t seed;
    unsigned weaken;            /* safety rules to disable in every node */
    unsigned weaken_state;      /* rules to disable in the state machine: enum tsdb_weaken */
    unsigned weaken_sql;        /* rules to disable in SQL sessions: enum sql_weaken */
    unsigned weaken_tier;       /* rules to disable in tiering: enum tier_weaken */
    unsigned weaken_health;     /* rules to disable for sick nodes: enum health_weaken */
    unsigned weaken_succession; /* enum succession_weaken */
    unsigned weaken_history;    /* enum history_weaken */
    bool verbose;
    bool is_operated;  /* operator.h starts the nodes, writes and checks; needs 'calm' */
    bool sick;         /* the random faults include those of sickness.h */
    bool calm;         /* no random faults and a reliable network; the test injects its own */
    bool slow_links;   /* links have a long round trip and little bandwidth */
    bool fixed_sizes;  /* do not randomize the sizes of logs, fragments and checkpoint steps */
    size_t cache_size; /* each member's cache of applied entries; 0: as in production */
    bool aging;        /* a table whose rows expire is written to as well */
    bool ended;        /* series retire at every chance (retirer.h), from cluster version 5 on */
    bool transactions; /* three more tables are changed in transactions */
    bool locks;        /* sessions commit under locks, from cluster version 3 on */
    bool tables;       /* run the SQL workload of shop.c, and little else; needs WORLD_NEWEST */
    bool rollups;      /* a table with materialized views is changed too; needs WORLD_NEWEST */
    bool clocks;       /* clocks leap by years (clock_leaps.h); needs WORLD_NEWEST */
    bool archive;      /* archive_mode is turned on; needs WORLD_NEWEST */
    /* The number of nodes; 0 means three. A single node also switches between its commit logs. Of
     * eight nodes, the first joins after the others have bootstrapped. */
    size_t nodes;
    size_t replicas; /* additional read replicas, numbered first; needs WORLD_NEWEST */
    bool tier;       /* parts go cold, and only the clients of tier/ write; needs WORLD_NEWEST */
    /* With 'tier': the world that this one is a copy of. They share the time and the object
     * store. */
    struct world *parent;
    struct fake_disk *disks[WORLD_NODES_MAX]; /* the disks of a copy, which the world then owns */
    const char *data_dir;                     /* the data directory on those disks; NULL: /data */
};

struct world {
    uint64_t seed;
    unsigned weaken;
    unsigned weaken_state;
    unsigned weaken_health;
    unsigned weaken_succession;
    unsigned weaken_history;
    struct random random;
    uint64_t now_us;
    uint64_t fault_end_us, end_us;
    bool verbose;
    bool calm;
    bool is_operated;
    bool sick;
    bool slow_links;
    bool discards;    /* ts.dedup.rule is discard, from before the first write on */
    bool diverges;    /* a test makes a node whose checkpoints differ */
    bool power_fails; /* crashes may lose what is not synced */
    const char *data_dir;
    size_t node_count;
    size_t replica_count; /* the first so many nodes are read replicas, and the rest vote */
    struct node nodes[WORLD_NODES_MAX];
    struct fake_net *net;
    uint64_t trace;    /* a hash of all that happened: the same for the same seed */
    uint64_t log_keep; /* entries kept below a checkpoint; 0: as in production */
    size_t part_size;  /* fragment size of large writes; 0: no write is fragmented */
    size_t cache_size;
    uint64_t grace_ms;     /* --recovery-grace; see recovery_grace_ms() in node.c */
    uint64_t long_read_us; /* duration of a full-table read; 0: like other jobs */
    bool may_refuse;       /* a node may refuse to start from its data directory */
    /* Lowest applied index of any node after end_us; it last rose at moved_us. */
    uint64_t lowest_applied;
    uint64_t moved_us;
    size_t checkpoint_step; /* bytes of a checkpoint written at a time; 0: all */
    uint64_t chaos_us;      /* when the next fault is due */
    struct client *clients;
    struct leveler *leveler;
    enum world_versions versions;
    struct upgrader *upgrader;
    struct read_replicas *read_replicas;
    struct aging *aging;
    struct retirer *retirer; /* NULL: no series retires */
    struct ledger *ledger;
    struct bank *bank;
    struct lockers *lockers;
    struct downsampler *downsampler; /* NULL: there are no materialized views */
    struct clock_leaps *clock_leaps; /* NULL: no clock leaps */
    struct connection *connections;  /* linked list of SQL connections */
    struct shop *shop;               /* NULL: no SQL workload */
    struct archivist *archivist;     /* NULL: there is no archive */
    struct tiering *tiering;         /* NULL: there is no object store */
    /* While this is set, it starts the nodes, writes and checks, because there are several clusters. */
    struct disaster *disaster;
    struct tier_counts tier_counts;
    struct world_counts counts;
    struct shop_counts shop_counts;
    struct rollup_counts rollup_counts;
    uint64_t leader_of_term_count;
    uint64_t cut_max;         /* highest checkpoint that a majority has held durably */
    uint64_t *leader_of_term; /* the leader's node id in each term */
    uint64_t manifest_of_index_count;
    uint64_t *manifest_of_index; /* by checkpoint index: hash of the first manifest written */
    uint64_t applied_count;
    uint64_t *term_of_index; /* by log index: the term with which it was first applied */
    int64_t wall_offset_us[WORLD_NODES_MAX];
};

/* --- world.c --- */

struct world *world_create(const struct world_options *options);
void world_run(struct world *w);
/* Advances virtual time by 'us', for tests that inject their own faults ('calm'). world_run() then
 * only heals and checks. */
void world_run_for(struct world *w, uint64_t us);
struct world_rule {
    const char *name;
    unsigned rule;
};
unsigned world_find_rule(const struct world_rule *rules, size_t count, const char *name);
/* Returns the bits of a rule name, as in "simulator --weaken leader-gone", or 0 if it is
 * unknown. */
unsigned world_weaken_named(const char *name);
unsigned world_weaken_state_named(const char *name); /* Looks a name up in enum tsdb_weaken. */
unsigned world_weaken_sql_named(const char *name);   /* Looks a name up in enum sql_weaken. */
void world_destroy(struct world *w);
__attribute__((noreturn)) void world_fail(struct world *w, const char *format, ...)
    ERR_FORMAT(2, 3);
void world_say(struct world *w, const char *format, ...) ERR_FORMAT(2, 3);
bool world_is_healing(const struct world *w);
/* Whether a script replaces the usual clients and checks, because there may be several clusters. */
bool world_is_scripted(const struct world *w);
/* Returns the true wall time, without any node's clock error. */
int64_t world_wall_us(const struct world *w);
/* The caller owns the copy. */
struct fake_disk *world_copy_disk(const struct fake_disk *disk, uint64_t entropy_seed);
/* Mixes an event and the current time into w->trace, the hash that verifies determinism. */
void world_trace(struct world *w, uint64_t what, uint64_t a, uint64_t b);

/* --- node.c --- */

void node_open(struct world *w, size_t number);
void node_close(struct node *n);
void node_start(struct node *n);
/* Kills a node. With 'power', unsynced writes are lost at random. Otherwise they survive. */
void node_crash(struct node *n, bool power);
void node_wipe(struct node *n);
void node_restore(struct node *n, const struct fake_disk_image *image);
/* Runs the node's due work. Returns true if there was any. */
bool node_run(struct node *n);
uint64_t node_next_us(struct node *n);
void node_event(struct node *n, const struct fake_net_event *event);
bool node_is_serving(const struct node *n);

/* --- links.c --- */

/* Sets the host's functions for peers. Its context must be the node. */
void links_serve(struct member_host *host);
/* Dials peers and times out handshakes. Returns true if it did anything. */
bool links_run(struct node *n);
uint64_t links_next_us(const struct node *n);
void links_take_event(struct node *n, const struct fake_net_event *event);

/* --- chaos.c --- */

void chaos_run(struct world *w);
void chaos_heal(struct world *w);
uint64_t chaos_next_us(const struct world *w);

/* --- check.c --- */

void check_step(struct node *n);
/* Checks that all nodes are at one index with one state hash. */
void check_end(struct world *w);
bool check_is_converged(struct world *w);

#endif
