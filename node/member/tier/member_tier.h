/* SPDX-License-Identifier: Apache-2.0 */
/* Tiering, as the services see it: its status, and the requests of administrators.
 * tier_mover.h describes the protocol between the nodes and the object store. Loop thread. */
#ifndef TIDEMARK_NODE_MEMBER_TIER_MEMBER_TIER_H
#define TIDEMARK_NODE_MEMBER_TIER_MEMBER_TIER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/member/member.h"
#include "tsdb/cold/cold_store.h"

enum { MEMBER_TIER_TEXT_SIZE = 400, MEMBER_TIER_CLAIMS_MAX = 8 };

/* The prefix of the error message for a request that gave up waiting while tiering was blocked. */
#define MEMBER_TIER_BLOCKED "tiering is blocked: "

enum tier_work { TIER_COOLING, TIER_THAWING, TIER_DELETING, TIER_WORK_COUNT };

/* Why tiering is blocked. The values are sent between nodes. */
enum tier_cause {
    TIER_UNBLOCKED,
    TIER_NO_STORE,      /* a member runs without --object-store */
    TIER_OTHER_STORE,   /* a member has a different --object-store URL */
    TIER_STORE_FAILS,   /* a member's requests to the store fail */
    TIER_MEMBER_SILENT, /* a member does not report */
    TIER_MEMBER_NEEDS,  /* a member keeps a checkpoint, view or backup that needs a retired key */
    TIER_DIVERGED,      /* the voters disagree about their data */
    TIER_NO_SPACE,      /* a member has no disk space for a part */
    TIER_DAMAGED,       /* a part or its objects are damaged */
    TIER_FOREIGN_CLAIM, /* another cluster with the same id uses the store */
    TIER_CAUSE_COUNT,
};

struct tier_blocker {
    enum tier_cause cause;
    char node[LIMIT_NAME_SIZE_MAX + 1]; /* the node at fault; "": no single node */
    char text[MEMBER_TIER_TEXT_SIZE];   /* what blocks and what to do; "" if nothing does */
};

struct tier_amount {
    uint64_t count; /* number of parts or object keys */
    uint64_t size;
};

/* Counters since this process started. A tiering step is counted by the node that proposed it. */
struct tier_counters {
    uint64_t cooled_count, thawed_count, deleted_count, repaired_count;
    uint64_t uploaded_size, downloaded_size, scrubbed_size;
    uint64_t failure_count; /* failed store requests, excluding those of scans */
};

struct member_tier_status {
    bool has_store;
    const char *url; /* "" without a store; lives as long as the member */

    /* The replicated state, as of this node's last checkpoint entry. */
    struct tier_amount cold, uploading, thawed, borrowed, retired, released;
    /* Local parts that are to become cold, including those in 'uploading'. */
    struct tier_amount due;
    struct tier_amount held; /* local parts that have old rows but cannot become cold yet */
    char held_text[MEMBER_TIER_TEXT_SIZE]; /* why the parts in 'held' stay local, and what to do */
    struct tier_amount due_thaw;           /* cold parts that are to be rewritten */
    struct tier_amount unverified; /* cold parts whose files this node still keeps (rule O5) */

    /* The following fields are the leader's view. A follower repeats the leader's last report. */
    struct tier_blocker blockers[TIER_WORK_COUNT];
    uint64_t damaged_count;     /* cold parts whose objects are missing or wrong */
    struct tier_amount orphans; /* objects that the log does not know, at the last listing */
    /* Claims of other clusters on the store; shown as 16 hexadecimal digits. */
    uint64_t foreign_claims[MEMBER_TIER_CLAIMS_MAX];
    size_t foreign_claim_count;

    /* The following fields concern this node only. */
    /* How long store requests have been failing; 0: the last one was answered. */
    uint64_t failing_ms;
    char last_error[MEMBER_TIER_TEXT_SIZE]; /* "": none since the start */
    struct tier_counters counters;
    struct cold_store_counts cache;
};

/* Fills in the tiering status, which is cheap. If tiering was never used, only the fields about the
 * store are set. */
void member_tier_status(const struct member *m, struct member_tier_status *out);
const char *tier_cause_name(enum tier_cause cause); /* such as "no_store"; "" for TIER_UNBLOCKED */
/* NULL without --object-store. */
struct cold_store *member_cold_store(const struct member *m);
/* For the node's status: damage in the store, the first blocker, or failing reads. "": none. */
void member_tier_message(const struct member *m, char *dst, size_t size);

/* The requests work on any node, and need an administrator as r->actor. They have no time limit
 * but r->deadline_ms. ERR_UNAVAILABLE, ERR_UNKNOWN_OUTCOME: the leader changed or the store fails,
 * and the request can be repeated. ERR_STATE: something else blocks, which the text names. */

/* Moves all due parts to the object store now, beginning with a checkpoint. Replies when the parts
 * due after that checkpoint are cold, no connected member keeps their files, and nothing waits to
 * be thawed or copied. reply->result.rows is the number of parts that became cold meanwhile. */
void member_tier_now(struct member *m, struct member_request *r);
/* Dismisses another cluster's claim on the store, so that objects can be deleted again (rule O11).
 * ERR_NOT_FOUND: no such claim is listed. */
void member_tier_dismiss(struct member *m, uint64_t claim, struct member_request *r);

#endif
