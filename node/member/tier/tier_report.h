/* SPDX-License-Identifier: Apache-2.0 */
/* What a member tells its peers about tiering, and its encoding as a peer.v1.TierReport.
 *
 * A report describes a state and replaces the one before it. No message is acknowledged or repeated.
 * The leader's report also has its orders, which hold until a report omits them. */
#ifndef TIDEMARK_NODE_MEMBER_TIER_TIER_REPORT_H
#define TIDEMARK_NODE_MEMBER_TIER_TIER_REPORT_H

#include "node/member/tier/member_tier.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "tsdb/tier/tier_state.h"

enum { TIER_NOTES_MAX = 512 };

/* The objects stored under one key, and the part that they hold. */
struct tier_object {
    struct tier_place place;
    struct cold_location location;
    uint64_t size; /* size of the part in bytes */
};

/* What a member knows about an object key. An order of the leader asks for TIER_FACT_VERIFIED or
 * TIER_FACT_FILE. */
enum tier_fact {
    TIER_FACT_VERIFIED = 1 << 0, /* the member has downloaded the objects, and their hashes match */
    TIER_FACT_FILE = 1 << 1,     /* the member keeps an intact local file of the part */
    TIER_FACT_DAMAGED = 1 << 2,  /* an object is missing or wrong */
    TIER_FACT_SAME = 1 << 3,     /* the member's own part has the same hash as the upload */
    TIER_FACT_DIFFERENT = 1 << 4,
};

struct tier_note {
    struct tier_object object;
    unsigned facts;
};

/* A list of object keys with the facts about each. A zeroed struct is empty. */
struct tier_notes {
    struct tier_note *items;
    size_t count;
    size_t capacity;
};

/* A member's tiering report. Initialize it with zeros. */
struct tier_report {
    uint64_t store; /* a hash of the URL of --object-store; 0: none */
    /* The member needs no key that was retired up to this index (rule O10). */
    uint64_t needed_index;
    uint64_t kept_index;  /* the same for its kept checkpoints; 0: it keeps none */
    uint64_t files_index; /* the member keeps no file of a part that became cold up to this index */
    struct tier_blocker trouble; /* what stops the member's downloads */
    struct tier_notes notes;

    /* The following fields are zero unless the member leads. */
    uint64_t log_index; /* the leader's last log entry; the orders reflect no later one */
    struct tier_notes orders;
    struct tier_blocker blockers[TIER_WORK_COUNT];
    uint64_t damaged_count;
    struct tier_amount orphans;
    uint64_t foreign_claims[MEMBER_TIER_CLAIMS_MAX];
    size_t foreign_claim_count;
    bool is_urgent; /* a client waits for the work */
};

struct tier_object tier_object_of(const struct part *cold);

/* Adds a note. It is dropped if the list already has TIER_NOTES_MAX notes. */
void tier_notes_add(struct tier_notes *n, const struct tier_object *object, unsigned facts);
/* Returns the mask of enum tier_fact noted for the key, or 0 if there is no note. */
unsigned tier_notes_facts(const struct tier_notes *n, const struct cold_key *key);

#define TIER_NO_STORE_TEXT "runs without --object-store; restart it with the URL of the store"

/* Whether only an operator can remove the cause. */
bool tier_cause_is_firm(enum tier_cause cause);
/* Records in 'b' why tiering is blocked, unless 'b' has a cause already. */
void tier_block(struct tier_blocker *b, enum tier_cause cause, const char *node, const char *format,
                ...) ERR_FORMAT(4, 5);

/* Empties the report, but keeps its allocated memory. */
void tier_report_clear(struct tier_report *r);
void tier_report_deinit(struct tier_report *r);
void tier_report_encode(const struct tier_report *r, struct buf *out);
/* Decodes a report into 'out', replacing its content. Malformed notes and unknown causes are
 * skipped. */
void tier_report_read(const Tidemark__Peer__V1__TierReport *in, struct tier_report *out);

#endif
