/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes and validates the records of the change log (change_record.h), in their order.
 *
 * A decoder keeps the current shape and its series. One thread at a time. */
#ifndef TIDEMARK_TSDB_CHANGES_CHANGE_DECODER_H
#define TIDEMARK_TSDB_CHANGES_CHANGE_DECODER_H

#include "tsdb/catalog/database.h"
#include "tsdb/changes/change_record.h"
#include "tsdb/codec/rows.h"

struct change_value {
    bool null;
    uint64_t word;     /* a fixed-size value, represented as in rows.h */
    struct bytes text; /* the value of a STRING or BYTES field */
};

/* A column or a tag, with its values in one change. */
struct change_field {
    struct bytes name;
    enum value_type type;
    uint32_t id;       /* tags only */
    bool primary;      /* tags only */
    uint32_t type_oid; /* with 'modifier', the declared SQL type (declarations.h) */
    int32_t modifier;
    uint8_t key_part; /* position in the declared primary key, from 1; 0: not in the key */
    /* Old value. Set for columns in UPDATE and DELETE, and for tags in SET_TAGS. */
    struct change_value before;
    /* New value. Set for columns in INSERT and UPDATE, and for tags in any change of one series. */
    struct change_value value;
};

struct change {
    enum change_kind kind;
    uint64_t lsn;
    uint64_t sequence; /* position among the changes with this LSN, from 0 */
    uint64_t xid;
    uint64_t commit_time_us;
    struct bytes database; /* empty for BEGIN and COMMIT */
    struct bytes table;    /* empty for BEGIN, COMMIT and changes of a database */

    /* Changes of rows and tags. */
    enum table_kind table_kind;
    unsigned precision;
    enum dedup_rule rule;
    struct change_field *tags;
    size_t tag_count;
    struct change_field *columns; /* the first is the timestamp, and has no values */
    size_t column_count;
    bool all_series; /* DELETE_RANGE: the delete covers every series */
    int64_t time;    /* the row's time. DELETE_RANGE: start of the range. EXPIRE: the cutoff */
    int64_t time_last;

    /* Changes of definitions. */
    struct database database_definition;
    struct table *old_table; /* definition before the change; not set for a CREATE */
    struct table *new_table; /* definition after the change; not set for a DROP */
};

struct change_decoder;

struct change_decoder *change_decoder_open(void);
void change_decoder_close(struct change_decoder *d);
/* Decodes one record. *out is NULL for a SHAPE or SERIES record. The change borrows from the
 * decoder and from 'body' until the next call. After ERR_CORRUPT, only close the decoder. */
MUST_CHECK enum err_code change_decoder_take(struct change_decoder *d, uint8_t kind,
                                             struct bytes body, const struct change **out,
                                             struct err *e);

#endif
