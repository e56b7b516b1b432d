/* SPDX-License-Identifier: Apache-2.0 */
/* What the parts of the member share. Only node/member*.c may include this. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_INTERNAL_H
#define TIDEMARK_NODE_MEMBER_MEMBER_INTERNAL_H

#include "base/check.h"
#include "base/limits.h"
#include "base/log_news.h"
#include "base/mem.h"
#include "base/random.h"
#include "node/cluster/bootstrap.h"
#include "node/cluster/bootstrap_wire.h"
#include "node/disk/log_map.h"
#include "node/disk/recovery.h"
#include "node/disk/storage.h"
#include "node/member/member.h"
#include "node/member/member_weaken.h"
#include "node/member/rate_limiter.h"
#include "node/member/space_backoff.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "raft/repair.h"
#include "tsdb/nodes.h"
#include "tsdb/tsdb_checkpoint.h"
#include "tsdb/tsdb_install.h"
#include "tsdb/tsdb_repair.h"

enum {
    MEMBER_PEERS_MAX = 2 * LIMIT_NODES_MAX,
    MEMBER_BATCH_COMMANDS_MAX = 512,   /* commands gathered into one entry */
    MEMBER_BATCH_SIZE_MAX = 1 << 20,   /* bytes after which an entry is proposed at once */
    MEMBER_APPLY_ENTRIES_MAX = 64,     /* entries of one apply job */
    MEMBER_MARK_IDLE_MS = 50,          /* safety.md A3 */
    MEMBER_STOPPED_MS = 1500,          /* between two ticks: the process was stopped meanwhile */
    MEMBER_DISK_HANG_MS = 2000,        /* safety.md H2 */
    MEMBER_SWAP_HANG_MS = 300000,      /* of a log that begins anew, in one job */
    MEMBER_PROGRESS_MS = 500,          /* how often peers are told of our progress */
    MEMBER_TRAILING_ENTRIES = 1024,    /* kept in the log below a checkpoint for slow followers */
    MEMBER_CACHE_SIZE = 32 << 20,      /* bytes of applied entries kept in memory for followers */
    MEMBER_GATE_MS = 1000,             /* how long a start waits for the voters' welcome */
    MEMBER_SCRUB_PAUSE_MS = 10000,     /* small logs and parts are not read all the time */
    MEMBER_REFUSED_MS = 5000,          /* a refusal is news for so long; we dial again sooner */
    MEMBER_ROOM_CHECKPOINT_MS = 10000, /* between checkpoints made because a disk is full */
    MEMBER_MEMORY_WAIT_MS = 10000,     /* of a write, for a checkpoint that makes room */
    MEMBER_WRITE_STEP = 1 << 20, /* bytes of a checkpoint written at a time, if it may take time */
};

/* The settings that the member itself follows, as last applied. */
struct member_settings {
    unsigned wal_level;
    unsigned heartbeat_ms;
    unsigned election_ms;
    uint64_t checkpoint_interval_ms;
    unsigned completion_target; /* thousandths of the interval over which a checkpoint spreads */
    uint64_t wal_size_max;
    uint64_t slot_size_max;   /* bytes of Raft log kept for slow replicas */
    uint64_t segments_kept;   /* of the Raft log, whoever needs them */
    uint64_t memory_size_max; /* bytes of rows in memory; at half of it too */
    unsigned wal_compression; /* enum packed_method of the entries made here */
    uint64_t writer_delay_ms; /* an answer without a sync gets one after this long */
    uint64_t scrub_rate;      /* bytes per second; 0: off */
    uint64_t snapshot_rate;   /* bytes per second, given; 0: no limit */
};

/* One entry that was proposed here: whom to answer, in command order. */
struct proposal {
    struct proposal *next;
    uint64_t index, term;
    uint64_t memory_size; /* that its rows may take */
    size_t count;
    struct member_request *requests[]; /* NULL: cancelled */
};

/* Our newest checkpoint beside those of the others. */
struct agreement {
    uint64_t index;          /* of that checkpoint: named on disk, the state that we have */
    struct hash128 manifest; /* 0: not known */
    uint64_t read_index;     /* the last one that was read to its end; 0: none */
    struct hash128 content;  /* what that one says */
    uint64_t reading_index;  /* the one that is being read; 0: none */
    uint64_t tried_index;    /* the last one of which that was begun */
    uint64_t begun_ms;       /* when that was */
    uint64_t again_ms;       /* not before, unless another node begins */
    struct tsdb_view *view;  /* that is being read; NULL: none */
    bool disputed;           /* others differ, and no majority has either */
    char text[200];          /* for people; "": all agree */
};

/* Requests in a list of the member's (reads, forwards, checkpoints). */
struct request_list {
    struct member_request *first, *last;
    size_t count;
    size_t held_size; /* bytes of the commands that wait with them */
};

/* Entries waiting to be applied, one reference each. */
struct entry_queue {
    struct entry **items;
    size_t head, count, capacity;
};

/* Entries being applied, and their answers. */
struct apply_batch {
    struct job job; /* on LANE_APPLY, then for the local copy on LANE_LOG */
    struct member *member;
    struct apply_batch *next_free;
    size_t count;
    struct entry *entries[MEMBER_APPLY_ENTRIES_MAX];
    struct tsdb_results results[MEMBER_APPLY_ENTRIES_MAX];
    enum err_code code;
    struct err err;
    bool wait_copy; /* answers wait until the local copy is synced */
    bool copy_metadata_only;
};

struct peer {
    uint64_t id;
    uint64_t met_ms;           /* when we first heard of it */
    bool connected;            /* both sides have welcomed each other */
    bool told;                 /* it has stored our hello as it is now */
    bool join_refused;         /* and logged */
    uint64_t hello_ms;         /* when to say it again */
    bool unreachable;          /* its address refused, or the link broke */
    uint64_t counter, nonce;   /* the start that it said */
    uint64_t cluster_id;       /* that it said; only founding messages count unless it is ours */
    uint64_t checkpoint_index; /* last one it said it holds durably */
    uint64_t applied_index;
    bool no_room;         /* its disk is full */
    bool no_merge_room;   /* ... or has no room for the merge that is under way */
    uint64_t clock_ms;    /* since 1970, as it said last; 0: not yet */
    uint64_t clock_at_ms; /* when that was */
    char client_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char peer_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char name[LIMIT_NAME_SIZE_MAX + 1];
    struct hash128 checkpoint_hash; /* of that checkpoint's manifest; 0: not known */
    uint64_t read_index;            /* as those of struct agreement */
    struct hash128 content;
    uint64_t reading_index;
    uint64_t equal_index;           /* the last one at which its manifest was ours */
    bool compared;                  /* the manifests differ since, and what they say was compared */
    bool differs;                   /* its checkpoint does from ours, as far as known */
    uint64_t fetch_ms, fetch_index; /* when it last fetched from a checkpoint of ours, and which */
    bool answer_lost;               /* one that it waits for found no room in its queue */
};

struct answer_job;
struct checkpoint_job;
struct bootstrap;
struct install;
struct level_switch;
struct manage;
struct refill;
struct scrub;
struct settings;

struct member {
    enum member_state state;
    uint64_t now_ms;
    uint64_t ticked_ms; /* last tick; a long gap means that the process was stopped */
    struct member_host host;
    const struct log *log;
    struct log_news news; /* what lasts: refusals, waits */
    struct storage *storage;
    char peer_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char client_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char **peers; /* founders' addresses, sorted */
    size_t peer_address_count;
    unsigned wal_level_new;
    uint64_t log_keep;
    size_t part_size; /* a larger write stands in parts of this size */
    size_t cache_size_max;
    uint64_t scrub_pause_ms;
    size_t checkpoint_step;
    unsigned weaken; /* member_weaken.h */
    struct random random;

    struct hard_state hard;  /* as last given to the log lane */
    uint64_t term_durable;   /* stored: only that is told to a node that repairs (safety.md C2.3) */
    struct control control;  /* the same */
    struct settings *values; /* all of them, as last applied */
    struct member_settings settings;
    size_t jobs_out, log_jobs_out;
    uint64_t log_progress_ms; /* when the log lane last finished something, or got its first job */
    unsigned log_pulse;       /* storage_pulse(), when last looked at */
    struct {
        struct storage_room found; /* unit 0: not known yet */
        uint64_t appended;         /* bytes given to the log lane since 'found' was asked for */
        uint64_t appended_before;  /* of them, those before the question that is out */
        uint64_t next_ms;          /* when to ask again */
        bool asked;                /* the question is out */
        struct job_queue waits;    /* jobs that found none */
        uint64_t retry_ms;         /* when they are tried again */
        bool low;                  /* writes are refused, appends dropped */
        uint64_t needed;           /* bytes that the last one refused would need */
        uint64_t hand_over_ms;     /* when the lead may be handed over for that */
        bool ahead;                /* the logs make a second file ready */
        uint64_t checkpoint_ms, clean_ms; /* of the next checkpoint, and clean, for that */
        bool copy_left_out;               /* the last local copy found none */
        uint64_t applied;                 /* applied_index when it was last asked */
    } room;
    bool mark_due; /* a log was written to since the last MARK */
    uint64_t appended_ms;
    struct storage_log_settings log_settings; /* as last given to the log lane */
    uint64_t log_sync_ms; /* when what was answered without a sync gets one; 0: nothing was */
    char message[400];    /* for people; see member_set_message() */
    char refused[IDENTITY_TEXT_SIZE + 240]; /* why we or another node refused the other, last */
    uint64_t claimed_ms; /* when another cluster last took us for a member of its own; 0: never */
    uint64_t refused_ms, unproven_ms; /* last; when the lead may be handed over for that */

    struct tsdb *db;
    uint64_t applied_index, applied_term;
    bool formed;
    struct configuration configuration; /* in force, as far as known */
    struct configuration committed;     /* as applied */

    /* proposing */
    struct buf gather; /* commands of the next entry */
    struct member_request *gathered[MEMBER_BATCH_COMMANDS_MAX];
    size_t gathered_count;
    bool gathered_large; /* one write, that takes several entries */
    struct tsdb_load gathered_load;
    uint64_t load_size; /* memory that all that is gathered or proposed may take */
    struct proposal *proposals_first, *proposals_last;
    struct request_list forwards; /* handed to the leader, by token */
    uint64_t token_next;
    uint64_t deadlines_ms; /* when to look for requests past their deadline */

    /* applying */
    struct entry_queue apply_queue;
    struct apply_batch *applying; /* NULL: the apply lane has no entries of ours */
    struct apply_batch *free_batches;

    /* raft */
    struct replica *replica;
    uint64_t generation; /* of the replica; answers to an older one are ignored */
    struct actions actions;
    bool running_actions;
    struct request_list reads_asked;   /* the replica proves leadership for them */
    struct request_list reads_remote;  /* the leader was asked for its read index */
    struct request_list reads_waiting; /* for applied_index */
    uint64_t reads_index_min;          /* none of them waits for a lower one */
    struct request_list status_asked;  /* of peers */
    struct request_list transfers;     /* for another node to lead; one at most */
    uint64_t leader_gone_ms;           /* 0: no; else when EVENT_LEADER_GONE is due (safety.md I) */
    uint64_t leader_gone_id;
    uint64_t leader_gone_again_ms;
    uint64_t leader_seen_ms; /* when one was known last */
    uint64_t gate_open_ms;   /* STARTING: who is silent until then is out of reach */
    bool gate_ready;
    struct identity_gate gate; /* STARTING: every voter in reach is asked first (B2) */
    struct entry **loaded;     /* STARTING: whole entries of the log */
    size_t loaded_count;
    uint64_t loaded_first;
    bool loaded_ready;

    /* local commit */
    uint64_t local_index, local_term; /* of the last entry given to the local WAL */
    struct recovery recovery;
    struct recovery_steps redo; /* of the Raft log, not applied yet */
    uint64_t replay_next;       /* index to go on reading from when less is queued; 0: none */
    bool local_read;            /* all of the local WAL is read, and being applied */
    bool local_ready;           /* ... and is applied */

    struct level_switch *level; /* a change of ts.wal.wal_level is under way */

    /* peers */
    struct peer known[MEMBER_PEERS_MAX];
    size_t known_count;
    size_t stores_out;    /* starts of peers on their way to the disk */
    struct nodes nodes;   /* as the replicated state knows them */
    uint64_t progress_ms; /* when to tell them again */
    struct buf send_buf;  /* reused */

    /* founding and joining */
    struct bootstrap *bootstrap;
    uint64_t found_ms;        /* when to ask the peers again */
    uint64_t join_ms;         /* when to ask again to be added */
    uint64_t formed_proposed; /* index of the command that says that all have adopted */

    /* repair */
    struct repair *repair;
    struct repair_actions repair_actions;
    struct log_map map; /* of the Raft log; valid in REPAIRING and at start */
    struct configuration repair_configurations[3];
    struct repair_status repair_total; /* of all repairs since the start */
    struct answer_job *answering;      /* what was read from disk for the question at hand */

    /* checkpoints */
    bool checkpoint_running;
    bool checkpoint_cleans; /* a job removes files, and knows nothing of those that come in */
    struct checkpoint_job *checkpoint_paused; /* between two steps; NULL: none */
    uint64_t checkpoint_started_ms;
    size_t checkpoint_memory; /* bytes of rows when it was frozen */
    uint64_t checkpoint_next_ms;
    uint64_t checkpoint_retry_ms; /* one was proposed: the next not before, unless it is applied */
    uint64_t checkpoint_proposed; /* its index: while it is open, another would only wait for it */
    uint64_t checkpoint_before;   /* the one before the newest; kept for transfers */
    uint64_t checkpoint_fetched;  /* an older one, kept for a transfer that is slow; 0: none */
    uint64_t checkpoint_needed;   /* due until one has this index: the disk lost what is below */
    bool checkpoint_leaves;       /* transfers or scans may have kept files that the next removes */
    uint64_t log_size;            /* of entries applied since the last checkpoint */
    uint64_t changed_index;       /* last applied entry that is worth a checkpoint */
    uint64_t slot_index;          /* lowest index in the log that may be kept for slow replicas */
    uint64_t kept_index;          /* lowest index that wal_keep_segments keeps */
    char retained_by[200]; /* why the last checkpoint did not cut the Raft log to its index */
    struct {
        struct tsdb_compaction made; /* as far as it is */
        uint64_t started_ms;
        uint64_t checkpoint_ms;     /* when the last checkpoint ended */
        uint64_t between_ms;        /* from the end of the one before it; 0: not known */
        unsigned passed;            /* checkpoints since the one that decided it */
        bool out;                   /* a step is in the pool */
        bool stuck;                 /* at a part that is damaged */
        bool short_of_room;         /* and the log says so */
        uint64_t retry_ms;          /* not before */
        struct space_backoff retry; /* of a step that found none */
    } merge;
    bool memory_full; /* rows have reached the limit: writes wait */
    struct request_list memory_waiting;
    struct configuration checkpoint_configuration; /* committed as of the freeze */
    struct configuration named_configuration;      /* as of the checkpoint that control names */
    bool cut_waits;         /* the log is cut up to our checkpoint once a majority holds it */
    uint64_t cut_index_min; /* a peer lacks this entry, which is damaged: it gets a checkpoint */
    struct request_list checkpoint_requests;
    struct install *install;
    uint64_t install_ended_ms; /* the last one, however; 0: there was none */
    struct rate_limiter send_limiter;
    size_t chunks_out;     /* being read for other nodes */
    size_t views;          /* pinned by scans */
    uint64_t retention_ms; /* when to look whether rows expire */

    /* damage found while running */
    struct refill *refill; /* NULL: no damaged part was ever seen */
    struct scrub *scrub;   /* NULL: not begun yet */
    struct agreement agree;
    bool long_read; /* one is out */
    struct member_damage damage;
    struct checkpoint_job *checkpoint_waits; /* for parts that it can't read, or for room */

    struct manage *manage;
    uint64_t led_ms;    /* when the role last changed */
    uint64_t led_index; /* last entry then: with it applied, a leader has all of those before */
    uint64_t replacement_id; /* the newcomer that a person gave its name's seat; 0: none */
    /* Out of the committed configuration, and the state does not say so yet. */
    uint64_t gone[LIMIT_NODES_MAX];
    size_t gone_count;
    uint64_t gone_ms; /* when to propose it (again) */

    /* stopping */
    int exit_code;
    char reason[ERR_TEXT_SIZE];
    uint64_t stop_by_ms;
    bool stop_asked;
    uint64_t stop_checkpoint; /* index of the last one that was proposed for it; 0: none yet */
    atomic_bool stop_closed;  /* long reads on the lanes end then */

    uint64_t writes, rows_written, reads;
};

/* --- member.c --- */

void member_set_state(struct member *m, enum member_state next);
/* What a person should know now; "" clears it. Logged when it changes. */
void member_set_message(struct member *m, const char *format, ...) ERR_FORMAT(2, 3);
bool member_is_ending(const struct member *m);
/* Alone, or all founders have adopted: clients are served. */
bool member_serves_clients(const struct member *m);
void member_submit(struct member *m, struct job *job, enum lane lane, void (*work)(struct job *),
                   void (*done)(struct job *));
/* A read of all rows, by the pool once nothing else of the member waits for it. */
void member_submit_long(struct member *m, struct job *job, void (*work)(struct job *),
                        void (*done)(struct job *));
/* First statement of every job's done(): keeps the books. False: the member is
 * ending or the disk failed, only free the job. */
bool member_job_ended(struct member *m, const struct job *job);
/* Hands the current m->hard (m->control) to the log lane. */
void member_put_hard(struct member *m);
void member_put_control(struct member *m);
/* The directory is ready: log loaded whole, or repair, or local. */
void member_begin(struct member *m);
void member_adopt_state(struct member *m);
void member_go_local(struct member *m);
struct peer *member_peer_add(struct member *m, uint64_t id);
bool member_is_known_alone(const struct member *m); /* by the configurations of hard state */

/* --- member_stop.c --- */

/* The node can't keep its promises: stops taking part at once, ends with 1. */
void member_fail(struct member *m, const char *format, ...) ERR_FORMAT(2, 3);
/* This directory may no longer vote under its id (safety.md B3): its data is set
 * aside, the process starts again as a newcomer. */
void member_give_up_identity(struct member *m, const char *why);
void member_stop_tick(struct member *m);
/* Last of a tick: STOPPED once no job is out. */
void member_end_if_idle(struct member *m);

/* --- member_status.c --- */

const struct peer *member_peer_look(const struct member *m, uint64_t id); /* NULL: unknown */
struct peer *member_peer(struct member *m, uint64_t id);                  /* NULL: unknown */
/* The clock by which a question to that node is asked again or given up: it stands at when that
 * node last told how far it is. What it says comes in order, over a slow link its answer too.
 * (It ends with the link; that of a node that has stopped may take some seconds.) 'token' 0: no
 * question is out, it is now. */
uint64_t member_answer_time_ms(const struct member *m, uint64_t id, uint64_t token);
/* Others refuse us, and nobody leads us: m->refused says why. */
bool member_is_refused(const struct member *m);
/* We are alone, and another cluster takes us for a member that it has lost: what was written
 * here, none of its nodes would ever see. */
bool member_is_claimed(const struct member *m);

/* --- member_propose.c --- */

void member_reply_error(struct member_request *r, enum err_code code, const char *format, ...)
    ERR_FORMAT(3, 4);
void member_reply_ok(struct member_request *r, uint64_t index);
/* The proposals' entry 'index' of 'term' was applied with these results. */
void member_resolve(struct member *m, uint64_t index, uint64_t term,
                    const struct tsdb_results *results);
/* Everything up to 'index' came with a checkpoint: the answers to it are not known here. */
void member_resolve_installed(struct member *m, uint64_t index);
/* The log from 'index' on is replaced, or nobody is there to commit it. What was proposed there is
 * lost here, but of five voters another one may still hold it, lead next, and commit it. */
void member_lost_from(struct member *m, uint64_t index, const char *why);
/* Every public call that takes a request begins with this. */
void member_start_request(struct member *m, struct member_request *r);
/* The entry at 'index' was not written after all (the disk is full). */
void member_refuse_proposal(struct member *m, uint64_t index, enum err_code code, const char *text);
/* Every open request ends with this (stopping). */
void member_reply_all(struct member *m, enum err_code code, const char *text);
void member_reads_lost(struct member *m);       /* those that the replica was asked for */
void member_checkpoints_lost(struct member *m); /* those that clients asked for */
void member_expire(struct member *m);
/* Of one list; *next: the next deadline in it. */
void member_expire_list(struct member *m, struct request_list *list, uint64_t *next);
void list_push(struct request_list *list, struct member_request *r);
void list_remove(struct request_list *list, struct member_request *r);
struct member_request *list_find(const struct request_list *list, uint64_t token);
/* The command waits in 'list', with its request. False: so much waits that there is no room. */
bool member_hold(struct request_list *list, const struct command *command,
                 struct member_request *r);
/* Proposes the first that waits. */
void member_propose_held(struct member *m, struct request_list *list);
bool member_is_leader(const struct member *m);
/* Why no leader is known; for the client, who may retry. */
const char *member_why_no_leader(const struct member *m);
/* For who asks this node for what only a leader does: 'text', unless there is none to ask. */
const char *member_why_not_here(const struct member *m, const char *text);
/* Client address of the leader, "" when unknown. */
const char *member_leader_address(struct member *m, char dst[LIMIT_ADDRESS_SIZE_MAX + 1]);
/* Proposes a command that no client waits for. */
void member_propose_own(struct member *m, enum command_kind kind, struct bytes body);
/* Whatever waits for a change of the level: this one does not. 'r' may be NULL. */
void member_propose_now(struct member *m, const struct command *command, struct member_request *r);
/* Index of the newest entry that was proposed here and is open; 0: none is. */
uint64_t member_last_proposed(const struct member *m);
/* Whether that entry is open: neither applied nor lost. */
bool member_is_open(const struct member *m, uint64_t index);
/* LOCAL: as an entry of its own. */
void member_propose_configuration(struct member *m, const struct configuration *c);

/* --- member_apply.c --- */

void member_apply_push(struct member *m, struct entry *entry); /* takes the reference */
void member_apply_pump(struct member *m);
void member_apply_clear(struct member *m);
/* The state says that this id is removed. */
void member_forget_gone(struct member *m, uint64_t id);
bool member_is_checkpoint(const struct entry *entry);
void member_load_settings(struct member *m); /* before the lanes run, or from a result */
/* By a change, or with a checkpoint of a peer: tells the next start and the host. */
void member_settings_applied(struct member *m);
/* A read whose index is known: now, if the state is as far, else as soon as it is. */
void member_serve_read(struct member *m, struct member_request *r);
/* The same in the middle of an event: member_serve_reads() follows. */
void member_hold_read(struct member *m, struct member_request *r);
void member_serve_reads(struct member *m);

/* --- member_standalone.c --- */

void member_standalone_start(struct member *m);
/* The apply lane has finished a batch: perhaps the last one of the replay. */
void member_standalone_applied(struct member *m);
/* Appends the entry (its index and term are set here) and applies it. */
void member_standalone_submit(struct member *m, struct entry *entry);

/* --- member_recover.c --- */

void member_recovery_step(struct member *m, const struct recovery_step *step);
/* All of the log is applied. */
void member_recovery_end(struct member *m);
/* The Raft log: it will be read; is read up to the last of these steps; is read, in these
 * steps (taken); more of it is applied. */
void member_recovery_load(struct member *m);
void member_recovery_read(struct member *m, struct recovery_steps *steps);
void member_recovery_loaded(struct member *m, struct recovery_steps *steps);
void member_recovery_applied(struct member *m);

/* --- member_level.c --- */

/* True: it was a change of ts.wal.wal_level, and is answered from there. */
bool member_level_take(struct member *m, const struct command *command, struct member_request *r);
/* Changes wait until the level is changed: member_level_hold() instead of proposing. */
bool member_level_holds(const struct member *m);
void member_level_hold(struct member *m, const struct command *command, struct member_request *r);
/* The way to commit is being changed: reads are served at once meanwhile. */
bool member_level_reads_here(const struct member *m);
void member_level_tick(struct member *m);
void member_level_expire(struct member *m, uint64_t *next);
/* A stop was asked for: gives up what can be given up. */
void member_level_stop(struct member *m);
void member_level_close(struct member *m);

/* --- member_raft.c --- */

/* STARTING: loads the log on the log lane, waits for the gate, starts. */
void member_raft_load(struct member *m);
void member_raft_try_start(struct member *m);
void member_raft_close(struct member *m);
/* RUNNING: ends the core, to be started again by member_raft_load(). False: not now, a
 * checkpoint is being put in place of the state, or the way to commit is being changed. */
bool member_raft_stop(struct member *m);
/* One event into the replica, its actions run. */
enum err_code member_raft_step(struct member *m, struct event *event, struct err *e);
void member_raft_tick(struct member *m);
void member_raft_read(struct member *m, struct member_request *r);
void member_mark(struct member *m);

/* member_log.c: the settings of the logs changed; something was appended to the
 * local WAL and answered without a sync. */
void member_log_follow(struct member *m);
void member_log_unsynced(struct member *m);
void member_log_tick(struct member *m);
void member_configuration_changed(struct member *m, const struct configuration *c);
void member_run_actions(struct member *m);

/* --- member_forward.c --- */

void member_forward(struct member *m, const struct command *command, struct member_request *r);
void member_forward_read(struct member *m, struct member_request *r);
void member_take_forward(struct member *m, uint64_t peer_id, const Tidemark__Peer__V1__Forward *f);
void member_take_forward_answer(struct member *m, const Tidemark__Peer__V1__ForwardAnswer *a);
void member_take_status_answer(struct member *m, const Tidemark__Peer__V1__StatusAnswer *a);
/* Answers what waits for a leader once there has been none for a while: it may take days. */
void member_leader_tick(struct member *m);
/* What was handed to an earlier leader is answered now: that one may sleep. */
void member_leader_changed(struct member *m, uint64_t leader);
/* What was handed to a peer whose link broke. */
void member_forwards_lost(struct member *m, uint64_t peer_id);

/* --- member_disk_space.c: a disk that is full (safety.md H1) --- */

void member_disk_space_tick(struct member *m);
uint64_t member_disk_space_deadline_ms(const struct member *m);
/* The log began anew: a follower takes nothing before the next look, which comes at once. */
void member_disk_space_forget(struct member *m);
/* Counts what is given to the log lane. */
void member_disk_space_appended(struct member *m, size_t payload_size);
/* Whether a change of that size may be taken. ERR_NO_SPACE names the directory and the need. */
MUST_CHECK enum err_code member_disk_space_for(struct member *m, size_t size, struct err *e);
/* A leader that has room: what no majority can store would hold up all changes behind it, also those
 * that make room. ERR_NO_SPACE names one of those who have none. */
MUST_CHECK enum err_code member_disk_space_of_majority(const struct member *m, struct err *e);
/* For what a leader sends: no more than the space that the log has for certain. */
struct replica_room member_disk_space_for_appends(const struct member *m);
/* At the end of a job of the log lane that found the disk full and did nothing that it can't do
 * again: once more in a second, or when the member ends. */
void member_disk_space_wait(struct member *m, struct job *job);
void member_disk_space_retry(struct member *m); /* now */
/* Whether so many bytes can be taken by what could also be done later. */
bool member_disk_space_beside(const struct member *m, uint64_t size);
bool member_disk_space_of_peer_is_low(const struct member *m); /* of a connected peer */
/* Our disk or a peer's is full, and the last checkpoint for that is a while ago. */
bool member_disk_space_wants_checkpoint(const struct member *m);
/* What to tell people; while there is room, what checkpoints have to tell. */
void member_disk_space_message(const struct member *m, char *dst, size_t size);

/* --- member_peer.c --- */

void member_peer_tick(struct member *m);
void member_dial(struct member *m);
void member_tell_progress(struct member *m);
/* Fields of PeerMessage that carry another message's bytes. */
enum {
    PEER_FIELD_RAFT = 1,
    PEER_FIELD_REPAIR_QUESTION = 2,
    PEER_FIELD_REPAIR_ANSWER = 3,
    PEER_FIELD_FOUND_QUESTION = 4,
    PEER_FIELD_FOUND_ANSWER = 5,
    PEER_FIELD_HELLO = 13,
};
void member_send_bytes(struct member *m, uint64_t peer_id, uint32_t field, struct bytes body);
/* False: dropped, as host.send() says. */
bool member_send_message(struct member *m, uint64_t peer_id,
                         const Tidemark__Peer__V1__PeerMessage *message);
/* It waits for an answer that found no room: its link ends at the next tick. */
void member_answer_lost(struct member *m, uint64_t peer_id);
/* The connected peer that listens at an address, 0: none. A directory that was wiped is two
 * peers until the link of its old self is given up: the new one counts. */
uint64_t member_peer_at(const struct member *m, const char *address);
/* Our Hello is no longer true: tell the host and everybody who is connected. */
void member_hello_changed(struct member *m);

/* --- member_bootstrap.c --- */

void member_bootstrap_open(struct member *m);
void member_bootstrap_resume(struct member *m);
void member_bootstrap_start(struct member *m);
/* LOCAL: a new directory gets the level that it was started with. */
void member_standalone_first(struct member *m);
void member_bootstrap_alone(struct member *m);
/* This node as the only member. */
void member_own_configuration(const struct member *m, struct configuration *out);
/* The body of a SetSetting command. */
void member_put_level(struct buf *body, unsigned level);
void member_propose_formed(struct member *m);
void member_bootstrap_tick(struct member *m);
uint64_t member_bootstrap_deadline_ms(const struct member *m);
void member_bootstrap_peer(struct member *m, const char *address, bool up);
void member_bootstrap_question(struct member *m, uint64_t peer_id, struct bytes question);
void member_bootstrap_answer(struct member *m, struct bytes answer);
void member_bootstrap_close(struct member *m);
void member_formed_tick(struct member *m);

/* --- member_repair.c --- */

void member_repair_start(struct member *m);
void member_repair_tick(struct member *m);
void member_repair_message(struct member *m, uint64_t peer_id, struct bytes answer);
void member_repair_question(struct member *m, uint64_t peer_id, struct bytes question);
void member_repair_peers(struct member *m);
void member_repair_installed(struct member *m, uint64_t index, uint64_t term);
void member_repair_close(struct member *m);
uint64_t member_repair_deadline_ms(const struct member *m);
/* Hard state's term is at least 'term', with no vote if it was lower: true, to be
 * made durable before what asked for it. */
bool member_raise_term(struct member *m, uint64_t term);
/* A peer lacks what is damaged here (safety.md C6): leaves, repairs, comes back. False: stays. */
bool member_repair_again(struct member *m, uint64_t index, const char *what);

/* --- member_checkpoint.c --- */

void member_checkpoint_tick(struct member *m);
/* Goes on with one that pauses, if it is time or somebody waits for it. */
void member_checkpoint_resume(struct member *m);
void member_checkpoint_frozen(struct member *m);
/* Highest checkpoint that a majority of voters hold durably, 0: none (safety.md E3). */
uint64_t member_checkpoint_majority(const struct member *m);
void member_checkpoint_cut(struct member *m);
/* Our checkpoint can't be used any more: the node starts again without one, and
 * takes its state from its log, or a checkpoint from another node (repair). */
void member_checkpoint_lost(struct member *m, const char *why);
/* Gives up the checkpoint that pauses or waits for parts. */
void member_checkpoint_close(struct member *m);
/* Parts may have been refilled: the checkpoint that waits for them, if one does, is tried again. */
void member_checkpoint_again(struct member *m);
bool member_checkpoint_lacks_room(const struct member *m);     /* one waits for it */
void member_checkpoint_need(struct member *m, uint64_t index); /* see checkpoint_needed */
void member_checkpoint_propose(struct member *m);
/* The command's body as it has to be now, behind what is there. */
void member_checkpoint_body(const struct member *m, struct buf *out);

/* --- member_compaction.c --- */

void member_compaction_tick(struct member *m);
void member_compaction_checkpointed(struct member *m); /* a checkpoint has ended */
void member_compaction_again(struct member *m);        /* parts may have been refilled */
bool member_compaction_is_whole(const struct member *m);
bool member_compaction_is_in_the_way(const struct member *m); /* of its checkpoint: a step is out */
bool member_compaction_lacks_room(const struct member *m);    /* this node's disk has none for it */
void member_compaction_message(const struct member *m, char *dst, size_t size); /* of that; or "" */
/* What a checkpoint that is proposed now takes in; 0: none. */
uint64_t member_compaction_that_joins(const struct member *m);

/* Commands of the node's own can go into the log: it leads, or is alone. */
bool member_may_propose(const struct member *m);

/* --- member_memory.c --- */

/* Rows in memory are at their limit: member_memory_hold() instead of proposing a write. */
bool member_memory_holds(struct member *m);
void member_memory_hold(struct member *m, const struct command *command, struct member_request *r);
/* There may be room, or somebody has waited for too long. */
void member_memory_look(struct member *m);
/* For people: that rows in memory keep writes out, and what for; "": they do not. */
void member_memory_message(const struct member *m, char *dst, size_t size);

/* --- member_retention.c --- */

void member_retention_tick(struct member *m);
/* This node's clock, in milliseconds since 1970. */
uint64_t member_wall_ms(const struct member *m);

/* --- member_snapshot.c --- */

void member_fetch_answer(struct member *m, uint64_t peer_id,
                         const Tidemark__Peer__V1__FetchAnswer *answer);
/* Fetches checkpoint 'index' (at least) from a peer and puts it in place of the state. */
void member_install_start(struct member *m, uint64_t peer_id, uint64_t index, uint64_t term,
                          bool for_repair);
void member_install_tick(struct member *m);
void member_install_close(struct member *m);
/* What was fetched is being put in place of the log and the state. */
bool member_install_swaps(const struct member *m);
/* As member_install_close(), but not in the middle of the swap: false. */
bool member_install_drop(struct member *m);
/* index 0: none is taken. */
struct member_snapshot member_snapshot(const struct member *m);
/* For people: how far it is. */
void member_snapshot_message(const struct member *m, char *dst, size_t size);

/* --- member_snapshot_send.c --- */

void member_fetch_question(struct member *m, uint64_t peer_id,
                           const Tidemark__Peer__V1__FetchQuestion *question);
void member_snapshot_send_tick(struct member *m);

/* --- member_part_repair.c --- */

/* Another node says that what it was given of this part is wrong. */
void member_suspect(struct member *m, const char *part);
void member_part_repair_tick(struct member *m);
void member_part_repair_close(struct member *m);
bool member_part_repair_is_due(const struct member *m); /* a part is damaged, or may be */
/* Parts that no node in reach has had whole for a minute: how many. */
size_t member_part_repair_lost(const struct member *m, struct tsdb_damage out[TSDB_DAMAGE_MAX]);
/* False: the answer is to another question. */
bool member_part_repair_answer(struct member *m, uint64_t peer_id,
                               const Tidemark__Peer__V1__FetchAnswer *answer);
/* For people: which part is damaged and what is done about it; "": none. */
void member_part_repair_message(const struct member *m, char *dst, size_t size);

/* --- member_divergence.c --- */

/* Our newest checkpoint's manifest has this hash. */
void member_divergence_own(struct member *m, struct hash128 manifest);
void member_divergence_peer(struct member *m, struct peer *p,
                            const Tidemark__Peer__V1__Progress *progress);
/* The state is another one now: what was read of the one before counts no more. */
void member_divergence_forget(struct member *m);
/* The member ends: no more is read. */
void member_divergence_close(struct member *m);
/* On a lane: reads the manifest; 0: it can't be read. */
struct hash128 member_manifest_hash(const struct member *m, uint64_t index);

/* --- member_scrub.c --- */

void member_scrub_tick(struct member *m);
uint64_t member_scrub_deadline_ms(const struct member *m);
void member_scrub_close(struct member *m);
/* A RepairAnswer while no repair runs: entries for holes that the scrubber found. */
void member_scrub_answer(struct member *m, struct bytes answer);

/* --- member_manage.c --- */

void member_manage_tick(struct member *m);
void member_manage_role(struct member *m);
void member_manage_failed(struct member *m, const char *reason);
void member_manage_close(struct member *m);
/* The newest member of that name: the one voter, or who is none yet. NULL: none. */
const struct server *member_server_named(const struct member *m, const char *name, bool voter);
void member_join_request(struct member *m, uint64_t peer_id, const char *name,
                         const char *peer_address);

/* --- member_leadership.c --- */

/* The connected voter that can lead soonest: one with room that holds nearly all of our log, else
 * who holds most of it. 0: none, or we do not lead. */
uint64_t member_leadership_successor(const struct member *m);
/* Stopping: to the successor, if there is one. Called until we no longer lead:
 * one that goes away meanwhile is followed by another. */
void member_leadership_give(struct member *m);
/* After every step of the replica, and when it is closed: answers who asked for a
 * hand-over, once it is known how that ended. */
void member_leadership_settle(struct member *m);

#endif
