/* SPDX-License-Identifier: Apache-2.0 */
/* The key of a row: the values of some of its fields, as bytes.
 *
 *   key:  for each field, 8 bytes (little-endian) or a blob
 *
 * Equal values give equal bytes, whatever the width of their type: an integer or a time is its 64
 * bits, and a floating-point number is a double with one zero and one NaN. The bytes are hashed
 * into the log, so they never change. Any thread. */
#ifndef TIDEMARK_TSDB_QUERY_ROW_KEY_H
#define TIDEMARK_TSDB_QUERY_ROW_KEY_H

#include "tsdb/catalog/table_field.h"
#include "tsdb/query/row_lookup.h"

struct key_fields {
    size_t count;
    struct stored_index indexes[KEY_FIELDS_MAX];
};

/* Selects the rows that have a key at all, as the condition of a partial index does. */
struct key_condition {
    bool (*holds)(void *self, const struct found_row *row);
    void *self;
    /* The fields that the condition reads; the row may lack other columns. */
    struct key_fields fields;
};

struct key_fields key_fields_of(const struct table *t, const struct constraint *k);
struct key_fields key_condition_fields_of(const struct table *t, const struct constraint *k);
/* Whether 'k' is a unique key of a hypertable that consists of the time and the primary tags. Two
 * inserts with the same such key are a write conflict, so it needs no reservations. */
bool key_is_series_and_time(const struct table *t, const struct constraint *k);

/* Both append the key of a row, and return how many of its fields are null. A key with a null
 * equals no other, and its bytes mean nothing. A found row must have the columns of the key. */
size_t key_of_written(const struct write_batch *w, size_t row, const struct key_fields *fields,
                      struct buf *out);
size_t key_of_found(const struct table *t, const struct found_row *row,
                    const struct key_fields *fields, struct buf *out);

/* Whether a found row has that key and meets the condition, which may be NULL. */
bool key_matches_found(const struct table *t, const struct found_row *row,
                       const struct key_fields *fields, const struct key_condition *condition,
                       struct bytes key, struct buf *scratch);

/* These append one key field: a fixed-size value as a 64-bit word (rows.h), or the bytes of a
 * variable-length value. */
void key_put_word(struct buf *key, enum value_type type, uint64_t word);
void key_put_long(struct buf *key, struct bytes value);
/* The next field of a key, as rows have it: a word of the field's type, or its bytes. */
uint64_t key_next_word(struct cursor *key, enum value_type type);
struct bytes key_next_long(struct cursor *key);

#endif
