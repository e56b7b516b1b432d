/* SPDX-License-Identifier: Apache-2.0 */
/* The reasons under which the write account (write_account.h) counts records, and the advice shown
 * for each.
 *
 * A record is a line, a JSON record, a sample or a row. It is either stored, or counted under
 * exactly one reason whose outcome is "lost" or "duplicate". A record that is not refused may also
 * be counted under any number of "doubtful" reasons. The names are public: SQL, metrics and logs
 * show them. */
#ifndef TIDEMARK_TSDB_ACCOUNT_WRITE_REASON_H
#define TIDEMARK_TSDB_ACCOUNT_WRITE_REASON_H

#include <stdint.h>

enum write_outcome {
    WRITE_OUTCOME_LOST,      /* the record is not stored */
    WRITE_OUTCOME_DUPLICATE, /* the record is dropped, because another sender's copy is stored */
    WRITE_OUTCOME_DOUBTFUL,  /* the record is stored, but perhaps not as the writer intended */
    WRITE_OUTCOME_FAILED,    /* the count is of whole requests, whose records are not known */
};

enum write_reason {
    WRITE_REASON_REFUSED, /* the record is invalid, and no other reason says more */
    WRITE_REASON_TYPE_CONFLICT,
    WRITE_REASON_SERIES_LIMIT,
    WRITE_REASON_QUOTA,
    WRITE_REASON_EXPIRED,
    WRITE_REASON_REPLACED, /* replaced by a different record of the same request */
    /* Replaced by a record of the same request that differs in a non-key tag. */
    WRITE_REASON_TAG_OUTSIDE_KEY,
    WRITE_REASON_INVALID_SAMPLE, /* a metrics decoder dropped the sample */
    WRITE_REASON_DELTA_TEMPORALITY,
    /* An MQTT subscriber rejected a message, which counts as one record. */
    WRITE_REASON_MESSAGE_REJECTED,

    WRITE_REASON_PAIR_DUPLICATE,

    WRITE_REASON_NUMBER_AS_TEXT,
    WRITE_REASON_FIELD_DROPPED,
    WRITE_REASON_TAG_RENAMED,
    WRITE_REASON_TOPICS_SHARE_SERIES,
    WRITE_REASON_RESOURCES_SHARE_SERIES,
    WRITE_REASON_PAIR_DIFFERS,
    WRITE_REASON_PAIR_UNCHECKED,
    WRITE_REASON_SHARED_POLICY,
    WRITE_REASON_TIME_IN_1970,
    WRITE_REASON_FUTURE_TIME,
    WRITE_REASON_TAG_VALUE_DROPPED,
    WRITE_REASON_FROZEN_BUCKET,

    WRITE_REASON_REQUEST_REFUSED,
    WRITE_REASON_REQUEST_DENIED,
    WRITE_REASON_COUNT
};

struct write_reason_info {
    const char *name;
    enum write_outcome outcome;
    const char *cure; /* sentences without double quotes: what has happened, and what to do */
};

const struct write_reason_info *write_reason_info(enum write_reason reason);
const char *write_outcome_name(enum write_outcome outcome);

_Static_assert(WRITE_REASON_COUNT <= 32, "a set of reasons fits in 32 bits");

static inline uint32_t write_reason_bit(enum write_reason reason)
{
    return UINT32_C(1) << reason;
}

#endif
