/* SPDX-License-Identifier: Apache-2.0 */
/* A proposed entry, which member_propose.c creates and member_resolve.c ends. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_PROPOSAL_H
#define TIDEMARK_NODE_MEMBER_COMMIT_PROPOSAL_H

#include "node/member/member_internal.h"
#include "tsdb/tsdb_parsed.h"

/* An entry that was proposed here, and its requests in command order. */
struct proposal {
    struct proposal *next;
    uint64_t index;
    uint64_t term;
    uint64_t memory_size;        /* bytes of memory that the entry's rows may take */
    struct parsed_writes parsed; /* owned, until the entry goes to the apply lane */
    struct entry **entries;      /* the entries that hold the commands; one reference each */
    size_t entry_count;
    size_t count;
    struct member_request *requests[]; /* NULL: cancelled */
};

static inline void unslot(struct member_request *r)
{
    r->slot = NULL;
    r->phase = REQUEST_IDLE;
}

/* Fails the requests of the batch that has not been proposed yet. */
void member_refuse_batch(struct member *m, enum err_code code, const char *text);

#endif
