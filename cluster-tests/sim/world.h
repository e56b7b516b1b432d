/* SPDX-License-Identifier: Apache-2.0 */
/* One simulated cluster: production members on fake disks and a fake network,
 * in one thread and virtual time, from one seed. SQL sessions take turns with that thread.
 *
 *   world_create ──► world_run (faults, healing, checks, a start of all, checks) ──► world_destroy
 *
 * Parts:
 *   world.c   time: whose turn is next
 *   node.c    a directory, and the process on it: lanes, start, crash
 *   links.c   its peer connections
 *   chaos.c   when what breaks, within what the cluster must survive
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
 * A violation ends the process by abort(): it says the seed, the time and what
 * was seen, to standard error. */
#ifndef TIDEMARK_SIM_WORLD_H
#define TIDEMARK_SIM_WORLD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/log.h"
#include "base/random.h"
#include "node/disk/hard_state.h"
#include "node/disk/storage.h"
#include "node/member/member.h"
#include "sim/world_counts.h"
#include "sim/world_weaken.h"
#include "testkit/fake_disk.h"
#include "testkit/fake_net.h"

enum {
    WORLD_NODES_MAX = LIMIT_VOTERS_MAX + 1,
    WORLD_OFFERS_MAX = 64,
    WORLD_CLIENTS = 4,
    WORLD_LANES = LANE_COUNT + 1, /* the last one: a thread of the pool for reads of all rows */
    WORLD_SEGMENT_SIZE = 64 * 1024,
    WORLD_SMALL_CLOCK_STEP_MS = 200, /* how far a clock may be off beside materialized views */
};

#define WORLD_MS UINT64_C(1000)
#define WORLD_SECOND UINT64_C(1000000)

/* The wall clock of a world with tiering starts on that day, and runs so many times as fast. */
#define WORLD_TIER_EPOCH "2026-01-01"
#define WORLD_TIER_EPOCH_S INT64_C(1767225600)
enum { WORLD_TIER_SPEED = 60 };

struct world;
struct sql_side;

/* What one side of a link knows. */
struct link {
    bool up;          /* of the network */
    bool accepted;    /* we accepted them */
    bool accepted_by; /* they accepted us */
    bool announced;   /* the member was told */
    uint64_t offer;
    struct peer_hello hello; /* theirs */
    uint64_t retry_us;
};

struct node {
    struct world *world;
    size_t number;
    char name[16];
    char address[32];
    struct fake_disk *disk;
    struct log log;
    bool is_read_replica;    /* it is to be one, also while it is a spare */
    bool is_away;            /* such a node stays down, and the others must do without it */
    uint64_t snapshot_index; /* the highest that such a node has installed */

    /* the process */
    bool old_program;         /* it supports only cluster version 1 */
    uint32_t cluster_version; /* as last seen; 0: not yet */
    bool up;
    bool losing_power; /* its disk has gone, or is about to */
    bool paused;
    uint64_t incarnation;
    struct storage *storage;
    struct member *member;
    bool refused; /* its directory was not opened: it stays down */
    bool stopped; /* host->stopped was called */
    int exit_code;
    struct job_queue lanes[WORLD_LANES];   /* waiting */
    struct job_queue working[WORLD_LANES]; /* worked on, not given back yet */
    uint64_t lane_free_us[WORLD_LANES];
    struct link links[WORLD_NODES_MAX];
    bool dial[WORLD_NODES_MAX];
    struct sql_side *sql; /* connection.c; NULL: this process has had no connection */

    /* faults */
    uint64_t restart_us;       /* 0: not planned */
    uint64_t resume_us;        /* of a pause */
    uint64_t slow_until_us;    /* the disk is slow */
    uint64_t full_until_us;    /* the disk has next to no room; 0: it has */
    uint64_t applied_index;    /* as last seen */
    uint64_t bytes_merged;     /* by this process */
    uint64_t checkpoint_index; /* highest that was durable here, before a wipe too: a leader
                                      can't know of the wipe */
    struct hard_state hard;    /* when the process ended */
    struct control control;    /* the same */
    bool damaged;              /* something of its log was broken and is not repaired yet */
    bool hurt;                 /* while it ran, a log or a part was, and was not read since: */
    uint64_t hurt_rounds_logs, hurt_rounds_parts; /* the rounds of its scrubber by then */
    bool diverted;                 /* its process began with another state than it had */
    bool replaced;                 /* wiped or rolled back, not a voter again yet */
    struct fake_disk_image *image; /* an older state, to roll back to ... */
    uint64_t image_counter;        /* ... its start */
    uint64_t image_id;             /* ... and whose it is */
    struct configuration image_configuration;
};

struct client;

/* What happens to the cluster version. */
enum world_versions {
    WORLD_SCENE,   /* it starts at 1; the test sets node.old_program, and may finalize */
    WORLD_NEWEST,  /* it starts at the highest version */
    WORLD_MIXED,   /* it stays at 1, and each start is of the old or the new program */
    WORLD_UPGRADE, /* as MIXED at first; then the nodes are upgraded and it is finalized */
};

struct world_options {
    enum world_versions versions;
    uint64_t seed;
    unsigned weaken;       /* rules that every node breaks */
    unsigned weaken_state; /* the same of the state: enum tsdb_weaken */
    unsigned weaken_sql;   /* the same of the sessions: enum sql_weaken */
    unsigned weaken_tier;  /* the same of tiering: enum tier_weaken */
    bool verbose;
    bool calm;         /* no faults but those that the test makes; a network as it should be */
    bool fixed_sizes;  /* the seed draws no size of logs, fragments or checkpoint steps */
    size_t cache_size; /* of members: applied entries in memory; 0: as in production */
    bool aging;        /* a table whose rows expire is written to as well */
    bool transactions; /* three more tables are changed in transactions */
    bool locks;        /* sessions commit under locks, from cluster version 3 on */
    bool tables;       /* SQL clients use the shop, and the others do little; needs WORLD_NEWEST */
    bool rollups;      /* a table with materialized views is changed too; needs WORLD_NEWEST */
    bool clocks;       /* clocks leap by years (clock_leaps.h); needs WORLD_NEWEST */
    bool archive;      /* archive_mode is turned on; needs WORLD_NEWEST */
    size_t nodes;      /* 0: three. One: it changes the way it commits too. Eight: the first one
                          founds no cluster with the others, it joins theirs */
    size_t replicas;   /* read replicas, which come before those; needs WORLD_NEWEST */
    bool tier;         /* parts go cold, and only the clients of tier/ write; needs WORLD_NEWEST */
    /* With 'tier': a copy shares the time and the object store of its parent. */
    struct world *parent;
    struct fake_disk *disks[WORLD_NODES_MAX]; /* of a copy; taken */
    const char *data_dir;                     /* on those; NULL: /data */
};

struct world {
    uint64_t seed;
    unsigned weaken;
    unsigned weaken_state;
    struct random random;
    uint64_t now_us;
    uint64_t fault_end_us, end_us;
    bool verbose;
    bool calm;
    bool discards;    /* ts.dedup.rule is discard, from before the first write on */
    bool diverges;    /* a test makes a node whose checkpoints differ */
    bool power_fails; /* crashes may lose what is not synced */
    const char *data_dir;
    size_t node_count;
    size_t replica_count; /* the first nodes; the others vote */
    struct node nodes[WORLD_NODES_MAX];
    struct fake_net *net;
    uint64_t trace;    /* a hash of all that happened: the same for the same seed */
    uint64_t log_keep; /* entries kept below a checkpoint; 0: as in production */
    size_t part_size;  /* of a piece of a large write; 0: none is that large */
    size_t cache_size;
    uint64_t grace_ms;       /* --recovery-grace; see recovery_grace_ms() in node.c */
    uint64_t long_read_us;   /* that a read of all rows takes; 0: no longer than other jobs */
    bool may_refuse;         /* a node may find its directory unfit to start from */
    uint64_t lowest_applied; /* of all nodes, after the end; and since when */
    uint64_t moved_us;
    size_t checkpoint_step; /* bytes of a checkpoint written at a time; 0: all */
    uint64_t chaos_us;      /* when the next fault is due */
    struct client *clients;
    struct leveler *leveler;
    enum world_versions versions;
    struct upgrader *upgrader;
    struct read_replicas *read_replicas;
    struct aging *aging;
    struct ledger *ledger;
    struct bank *bank;
    struct lockers *lockers;
    struct downsampler *downsampler; /* NULL: there are no materialized views */
    struct clock_leaps *clock_leaps; /* NULL: no clock leaps */
    struct connection *connections;  /* a list */
    struct shop *shop;               /* NULL: there is none */
    struct archivist *archivist;     /* NULL: there is no archive */
    struct tiering *tiering;         /* NULL: there is no object store */
    struct tier_counts tier_counts;
    struct world_counts counts;
    struct shop_counts shop_counts;
    struct rollup_counts rollup_counts;
    uint64_t leader_of_term_count;
    uint64_t cut_max;         /* highest checkpoint that a majority has held durably */
    uint64_t *leader_of_term; /* directory id, by term */
    uint64_t manifest_of_index_count;
    uint64_t *manifest_of_index; /* its hash, of the checkpoint first made anywhere */
    uint64_t applied_count;
    uint64_t *term_of_index; /* as first applied anywhere */
    int64_t wall_offset_us[WORLD_NODES_MAX];
};

/* --- world.c --- */

struct world *world_create(const struct world_options *options);
void world_run(struct world *w);
/* For calm worlds, whose test makes the faults: world_run() then only heals and checks. */
void world_run_for(struct world *w, uint64_t us);
struct world_rule {
    const char *name;
    unsigned rule;
};
unsigned world_find_rule(const struct world_rule *rules, size_t count, const char *name);
/* The bits of a name as in "simulator --weaken leader-gone"; 0: there is none. */
unsigned world_weaken_named(const char *name);
unsigned world_weaken_state_named(const char *name); /* the same for enum tsdb_weaken */
unsigned world_weaken_sql_named(const char *name);   /* and for enum sql_weaken */
void world_destroy(struct world *w);
__attribute__((noreturn)) void world_fail(struct world *w, const char *format, ...)
    ERR_FORMAT(2, 3);
void world_say(struct world *w, const char *format, ...) ERR_FORMAT(2, 3);
bool world_is_healing(const struct world *w);
int64_t world_wall_us(const struct world *w); /* of a right clock */
/* The caller owns the copy. */
struct fake_disk *world_copy_disk(const struct fake_disk *disk, uint64_t entropy_seed);
/* Something happened, and when: into the trace. */
void world_trace(struct world *w, uint64_t what, uint64_t a, uint64_t b);

/* --- node.c --- */

void node_open(struct world *w, size_t number);
void node_close(struct node *n);
void node_start(struct node *n);
/* 'power': unsynced writes are lost at random; else they survive. */
void node_crash(struct node *n, bool power);
void node_wipe(struct node *n);
void node_restore(struct node *n, const struct fake_disk_image *image);
/* Runs what is due; true if something was. */
bool node_run(struct node *n);
uint64_t node_next_us(struct node *n);
void node_event(struct node *n, const struct fake_net_event *event);
bool node_is_serving(const struct node *n);

/* --- links.c --- */

/* Sets the host's functions for peers. Its context must be the node. */
void links_serve(struct member_host *host);
/* Dials, and gives up slow handshakes. True if it did something. */
bool links_run(struct node *n);
uint64_t links_next_us(const struct node *n);
void links_take_event(struct node *n, const struct fake_net_event *event);

/* --- chaos.c --- */

void chaos_run(struct world *w);
void chaos_heal(struct world *w);
uint64_t chaos_next_us(const struct world *w);

/* --- leveler.c --- */

void leveler_open(struct world *w);
void leveler_close(struct world *w);
void leveler_run(struct world *w);
uint64_t leveler_next_us(const struct world *w);
/* Asks once, at this node. */
void leveler_set(struct world *w, struct node *n, unsigned level);
/* Whether the cluster keeps what it acknowledged at that level, as crashes are here. */
bool world_may_be_level(const struct world *w, unsigned level);

/* --- upgrader.c --- */

void upgrader_open(struct world *w);
void upgrader_close(struct world *w);
void upgrader_run(struct world *w);
uint64_t upgrader_next_us(const struct world *w);
/* Sets n->old_program for this start, once the directory is open. */
void upgrader_choose_program(struct node *n);
/* Replaces the old programs that an upgrade has left. */
void upgrader_heal(struct world *w);
void upgrader_check_step(struct node *n);
void upgrader_check_end(struct world *w);

/* --- archivist.c --- */

#define WORLD_ARCHIVE_DIR "/archive"

void archivist_open(struct world *w, bool on);
void archivist_close(struct world *w);
void archivist_run(struct world *w);
uint64_t archivist_next_us(const struct world *w);
void archivist_check_step(struct node *n);

/* --- aging.c --- */

void aging_open(struct world *w, bool on);
void aging_close(struct world *w);
void aging_run(struct world *w);
uint64_t aging_next_us(const struct world *w);

/* --- ledger.c --- */

void ledger_open(struct world *w, bool on);
void ledger_close(struct world *w);
void ledger_run(struct world *w);
uint64_t ledger_next_us(const struct world *w);
/* Every node has both tables as one transaction left them, and none that was acknowledged is lost. */
void ledger_check_end(struct world *w);

/* --- bank.c --- */

void bank_open(struct world *w, bool on);
void bank_close(struct world *w);
void bank_run(struct world *w);
uint64_t bank_next_us(const struct world *w);
void bank_check_end(struct world *w); /* every node has the total */

/* --- downsampler.c --- */

void downsampler_open(struct world *w, bool on);
void downsampler_close(struct world *w);
void downsampler_run(struct world *w);
uint64_t downsampler_next_us(const struct world *w);
void downsampler_check_step(struct node *n);
void downsampler_check_end(struct world *w);

/* --- lockers.c --- */

void lockers_open(struct world *w, bool on);
void lockers_close(struct world *w);
void lockers_run(struct world *w);
uint64_t lockers_next_us(const struct world *w);
void lockers_check_end(struct world *w); /* no lock is left */

/* --- connection.c --- */

/* Runs the sessions that can go on; true if one could. */
bool connections_run(struct world *w);
uint64_t connections_next_us(const struct world *w);
/* A node's process ends. The first call precedes member_abort(), the second member_close(). */
void connections_node_stopping(struct node *n);
void connections_node_lost(struct node *n);

/* --- shop.c, shop_state.c. In a calm world the shop has no clients of its own. --- */

void shop_open(struct world *w, const struct world_options *options);
void shop_close(struct world *w);
bool shop_run(struct world *w);
uint64_t shop_next_us(const struct world *w);
/* The clients have committed again after the faults, and have left. */
bool shop_is_settled(const struct world *w);
void shop_check_step(struct node *n);
void shop_check_end(struct world *w);

/* --- client.c --- */

void clients_open(struct world *w);
void clients_close(struct world *w);
bool clients_run(struct world *w);
uint64_t clients_next_us(const struct world *w);
/* A node's process ends: what was asked of it has an unknown outcome. */
void clients_node_lost(struct world *w, struct node *n);
bool clients_are_settled(const struct world *w);

/* --- client_check.c --- */

/* Every acknowledged row is on every node with its value, unless it was deleted; then
 * it is on none. */
void clients_check(struct world *w);

/* --- check.c --- */

void check_step(struct node *n);
/* All nodes are at one index with one state hash. */
void check_end(struct world *w);
bool check_is_converged(struct world *w);

#endif
