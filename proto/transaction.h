/* SPDX-License-Identifier: Apache-2.0 */
/* The body of a TRANSACTION command, a log.v1.Transaction: a list of steps.
 *
 * The steps take effect in order at one log index, all or none. The concatenation of two bodies is
 * a body, and so is a body that is cut between two steps.
 *
 * Readers refuse fields that they do not know. A later release can therefore add a kind of step or
 * a condition without the risk that an older node ignores it. Reading borrows from the body. */
#ifndef TIDEMARK_PROTO_TRANSACTION_H
#define TIDEMARK_PROTO_TRANSACTION_H

#include "base/bytes.h"
#include "base/err.h"

enum step_kind {
    STEP_WRITE = 1,    /* tidemark.v1.WriteRequest */
    STEP_DELETE = 2,   /* log.v1.SeriesChange */
    STEP_SET_TAGS = 3, /* log.v1.SeriesChange */
};

struct step {
    enum step_kind kind;
    struct bytes body;
};

/* A log.v1.SeriesChange without its lists. */
struct series_change {
    struct bytes database;
    struct bytes table;
    uint64_t table_id;
    bool all_series;
    int64_t first; /* both included */
    int64_t last;
    size_t key_count; /* set by the reader */
};

void transaction_put_step(struct buf *transaction, const struct step *step);
/* The next step of a cursor that is not at its end. ERR_INVALID. */
MUST_CHECK enum err_code transaction_next_step(struct cursor *transaction, struct step *out,
                                               struct err *e);

/* These three append to the body of a step, in any order. */
void transaction_put_change(struct buf *body, const struct series_change *change);
void transaction_put_key(struct buf *body, struct bytes key);
void transaction_put_tag(struct buf *body, const char *tag, const struct bytes *text_or_null);

/* ERR_INVALID. */
MUST_CHECK enum err_code transaction_read_change(struct bytes body, struct series_change *out,
                                                 struct err *e);
/* The next key of a body that transaction_read_change() has accepted; false at its end. */
bool transaction_next_key(struct cursor *body, struct bytes *key);

#endif
