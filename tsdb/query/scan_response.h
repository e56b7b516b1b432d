/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of a tidemark.v1.ScanResponse, appended to a message. Any thread. */
#ifndef TIDEMARK_TSDB_QUERY_SCAN_RESPONSE_H
#define TIDEMARK_TSDB_QUERY_SCAN_RESPONSE_H

#include "tsdb/codec/rows.h"

/* Some tags of a table. */
struct tag_choice {
    const struct table *table;
    const uint32_t *places;
    size_t count;
};

/* All of them; 'places' has room for them, and must stay. */
struct tag_choice scan_response_all_tags(const struct table *t, uint32_t places[LIMIT_TAGS_MAX]);

struct answer_column {
    const char *name;
    enum value_type type;
    const uint64_t *words;
    const uint8_t *nulls;    /* a byte a row; NULL: none is null */
    const struct rows *rows; /* STRING, BYTES: whose heap the words are of */
};

/* Of the first message: tag names and types, the index of the state. */
void scan_response_put_head(struct buf *b, const struct tag_choice *tags, uint64_t index);
/* One more series; 'encoded': all tags of one that has these (series.h). */
void scan_response_put_series(struct buf *b, const struct tag_choice *tags, struct bytes encoded);
/* For each row the place of its series among those put. */
void scan_response_put_places(struct buf *b, const uint32_t *places, size_t row_count);
void scan_response_put_column(struct buf *b, const struct answer_column *c, size_t row_count);
void scan_response_put_row_count(struct buf *b, size_t row_count);
/* Of the last message. */
void scan_response_put_end(struct buf *b, uint64_t rows_total);

#endif
