/* SPDX-License-Identifier: Apache-2.0 */
/* The state of one ingest request, shared by the files named below. It belongs to the event
 * loop, except while the pool or a SQL session runs a job of the request. */
#ifndef TIDEMARK_NODE_INGEST_INGEST_INTERNAL_H
#define TIDEMARK_NODE_INGEST_INGEST_INTERNAL_H

#include "ingest/lines/line_outage.h"
#include "ingest/lines/line_pieces.h"
#include "node/ingest/ingest.h"

/* A follower's queue to the leader has no room for all writes of a large request. */
enum { PENDING_WRITES_MAX = 8 };

/* ingest.c has the diagram and the transitions. */
enum ingest_state {
    STARTING,
    ROUTING,          /* takes the node's catalog and settings, and chooses the database */
    PARSING,          /* the pool turns one batch of the text into commands */
    GATED,            /* the protocol's gate() has the call, until ingest_resume() */
    CATCHING_UP,      /* waits until this node has applied all that the leader has committed */
    CHANGING_CATALOG, /* proposes one missing database, table or column */
    WRITING,          /* proposes the next few writes of the batch */
    SKIPPING_COLD,    /* excludes the times whose rows are in an unreachable cold tier */
    ENDING_BATCH,     /* adds the counts of the batch to those of the request */
    INSERTING,        /* a SQL session stores the records that no batch could take */
    ANSWERING,
    FAILING,   /* responds with the error in 'err' */
    SUSPENDED, /* never entered: a step returns it when no next state is due yet */
};

/* Whether the protocol's prepare() has yet to run. */
enum ingest_body { BODY_RAW, BODY_PREPARED };

/* A current catalog has every change that was acknowledged before the request arrived. */
enum ingest_freshness { CATALOG_MAY_LAG, CATALOG_CURRENT };

enum ingest_outage {
    OUTAGE_NONE,
    OUTAGE_FOUND,     /* a write has failed because the cold tier is unreachable */
    OUTAGE_TOLERATED, /* the request is safe to repeat, so its other lines are stored */
};

struct pending_write {
    struct member_request request; /* must be first */
    struct ingest *ingest;         /* NULL: the slot is free */
};

struct ingest {
    struct call call; /* must be first; its request serves CHANGING_CATALOG and CATCHING_UP */
    struct ingest_request request;
    enum ingest_state state;
    enum ingest_state deferred; /* the state that defer() has scheduled */
    enum ingest_body body;
    struct err err; /* of the last parse or proposal */

    /* What ROUTING has taken from the node. */
    struct catalog *catalog; /* the batch borrows from it */
    enum ingest_freshness freshness;
    struct access *access; /* checked with the first batch; the leader checks every command */
    struct line_options options;
    char database[WRITE_NAME_SIZE]; /* a copy for the write account, which outlives the call */
    bool is_proposer;               /* this node validates the writes, instead of forwarding them */
    bool fails_for_expired;         /* the setting for the report */

    /* The current batch. */
    struct line_batch *batch;
    unsigned catch_up_count;
    struct line_pieces *pieces;                 /* NULL unless several threads are parsing */
    struct job piece_jobs[LINE_PIECES_MAX - 1]; /* the call's own job parses the first piece */
    size_t job_count;                           /* parsing jobs that have not ended */
    size_t change_next;                         /* index of the next catalog change to propose */
    size_t write_next;                          /* index of the next write to propose */
    struct pending_write writes[PENDING_WRITES_MAX];
    size_t pending_count;
    enum ingest_state recovery;       /* the state that handles the failed write in 'err' */
    struct write_losses batch_losses; /* since the batch was last parsed */
    struct write_tally batch_tally;   /* the same losses, by table */

    /* The results of the batches that have ended. */
    struct ingest_refusals refusals; /* followed by those of the current batch */
    size_t refusals_before;          /* how many precede the current batch */
    bool may_have_stored;            /* some rows stay even if the request fails */
    struct write_losses losses;
    struct write_tally tally;
    struct line_span *spans; /* the text that is left for INSERTING */
    size_t span_count;
    size_t span_capacity;
    struct ingest_records *records; /* NULL before INSERTING */

    /* New series that a limit on all tables has refused. */
    struct err batch_series_err; /* the first such refusal since the batch was last parsed */
    struct err series_err;       /* if set, it fails the request, so that the sender repeats it */
    bool has_stored_clock; /* a stored line got the current time, so a repeat would add it again */

    /* An outage of the cold tier. */
    enum ingest_outage outage;
    struct err outage_err;     /* fails the request after its last batch */
    struct extents cold_times; /* lines with these times are skipped */
};

/* --- ingest_call.c --- */

/* The table that all records are for. Empty: there may be several. */
struct bytes ingest_table_of(const struct ingest_request *r);

/* --- ingest.c --- */

/* Takes a new request through its states. It may be freed on return. */
void ingest_run(struct ingest *in);

/* --- ingest_parse.c --- */

/* Parses the next batch in the pool, into 'batch' and 'err'. Sets 'job_count', and calls done() on
 * the loop for each of those jobs. */
void ingest_parse_submit(struct ingest *in, void (*done)(struct job *));

/* --- ingest_answer.c: the steps of ANSWERING and FAILING, which end the call --- */

void ingest_answer(struct ingest *in);
void ingest_fail(struct ingest *in);

#endif
