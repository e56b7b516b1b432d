/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the key fields of a written or stored row as canonical bytes, and decodes them. */
#include "tsdb/query/row_key.h"

#include <math.h>

#include "base/check.h"

#define NAN_BITS UINT64_C(0x7ff8000000000000)

static struct key_fields find_fields(const struct table *t, const char *const *names, size_t count)
{
    struct key_fields fields = {.count = count};
    for (size_t i = 0; i < count; i++) {
        bool found = table_find_field(t, bytes_str(names[i]), &fields.indexes[i]);
        CHECK(found);
    }
    return fields;
}

struct key_fields key_fields_of(const struct table *t, const struct constraint *k)
{
    return find_fields(t, k->fields, k->field_count);
}

struct key_fields key_condition_fields_of(const struct table *t, const struct constraint *k)
{
    return find_fields(t, k->fields + k->field_count, k->condition_field_count);
}

bool key_is_series_and_time(const struct table *t, const struct constraint *k)
{
    if (!table_traits(t)->keeps_equal_times || !constraint_identifies_rows(k) ||
        k->field_count != 1 + t->primary_count) {
        return false;
    }
    const struct key_fields fields = key_fields_of(t, k);
    bool is = true;
    for (size_t i = 0; i < fields.count && is; i++) {
        is = table_field(t, fields.indexes[i]).is_key;
        for (size_t j = 0; j < i && is; j++) {
            is = fields.indexes[j].in_storage != fields.indexes[i].in_storage;
        }
    }
    return is;
}

/* --- fields --- */

void key_put_word(struct buf *key, enum value_type type, uint64_t word)
{
    if (value_is_real(type)) {
        double value = 0;
        word = value_widen(type, VALUE_DOUBLE, word);
        memcpy(&value, &word, sizeof value);
        if (value == 0) {
            word = 0;
        }
        if (isnan(value)) {
            word = NAN_BITS;
        }
    }
    buf_put_u64(key, word);
}

void key_put_long(struct buf *key, struct bytes value)
{
    buf_put_blob(key, value);
}

uint64_t key_next_word(struct cursor *key, enum value_type type)
{
    uint8_t stored[sizeof(uint64_t)];
    uint64_t word = cursor_u64(key);
    bytes_put_u64(stored, word);
    /* Convert a FLOAT as for a tag, because both keys and tags store it as a double. */
    return type == VALUE_FLOAT ? value_word_of_tag(type, bytes_of(stored, sizeof stored)) : word;
}

struct bytes key_next_long(struct cursor *key)
{
    return cursor_blob(key);
}

/* The functions below return the number of nulls that they have put. */

static size_t put_null(struct buf *key, enum value_type type)
{
    if (value_is_long(type)) {
        key_put_long(key, bytes_str(""));
    } else {
        key_put_word(key, type, 0);
    }
    return 1;
}

static size_t put_tag(struct buf *key, const struct tag *tag, struct bytes tags)
{
    struct bytes stored;
    if (!tags_find(tags, tag->id, &stored)) {
        return put_null(key, tag->type);
    }
    if (value_is_long(tag->type)) {
        key_put_long(key, stored);
    } else {
        key_put_word(key, tag->type, value_word_of_tag(tag->type, stored));
    }
    return 0;
}

/* --- rows of a request --- */

static const struct write_column *written_column(const struct write_batch *w, size_t place)
{
    if (place < w->column_count && w->columns[place].place == place) {
        return &w->columns[place];
    }
    for (size_t i = 0; i < w->column_count; i++) {
        if (w->columns[i].place == place) {
            return &w->columns[i];
        }
    }
    return NULL;
}

static size_t put_written(struct buf *key, const struct write_batch *w, size_t place, size_t row)
{
    const struct write_column *c = written_column(w, place);
    if (c == NULL || write_column_is_null(c, row)) {
        return put_null(key, w->table->columns[place].type);
    }
    if (value_is_long(c->type)) {
        key_put_long(key, c->strings[row]);
    } else if (c->type == VALUE_BOOL) {
        key_put_word(key, c->type, c->values.data[row]);
    } else {
        key_put_word(key, c->type, bytes_get_u64(c->values.data + (row * sizeof(uint64_t))));
    }
    return 0;
}

size_t key_of_written(const struct write_batch *w, size_t row, const struct key_fields *fields,
                      struct buf *out)
{
    const struct table *t = w->table;
    size_t null_count = 0;
    for (size_t i = 0; i < fields->count; i++) {
        size_t at = fields->indexes[i].in_storage;
        null_count += at < t->column_count ? put_written(out, w, at, row)
                                           : put_tag(out, &t->tags[at - t->column_count],
                                                     write_batch_series(w, row)->tags);
    }
    return null_count;
}

/* --- stored rows --- */

static const struct rows_column *found_column(const struct rows *rows, size_t place)
{
    if (place <= rows->column_count && rows->columns[place - 1].place == place) {
        return &rows->columns[place - 1];
    }
    for (size_t i = 0; i < rows->column_count; i++) {
        if (rows->columns[i].place == place) {
            return &rows->columns[i];
        }
    }
    PANIC("a row lacks column %zu of its key", place);
}

static size_t put_found(struct buf *key, const struct found_row *row, size_t place)
{
    if (place == 0) {
        key_put_word(key, VALUE_INT64, (uint64_t)row->rows->times[row->at]);
        return 0;
    }
    const struct rows_column *c = found_column(row->rows, place);
    if (c->nulls[row->at] != 0) {
        return put_null(key, c->type);
    }
    if (value_is_long(c->type)) {
        key_put_long(key, rows_string(row->rows, c->words[row->at]));
    } else {
        key_put_word(key, c->type, c->words[row->at]);
    }
    return 0;
}

size_t key_of_found(const struct table *t, const struct found_row *row,
                    const struct key_fields *fields, struct buf *out)
{
    size_t null_count = 0;
    for (size_t i = 0; i < fields->count; i++) {
        size_t at = fields->indexes[i].in_storage;
        null_count += at < t->column_count
                          ? put_found(out, row, at)
                          : put_tag(out, &t->tags[at - t->column_count], row->tags);
    }
    return null_count;
}

bool key_matches_found(const struct table *t, const struct found_row *row,
                       const struct key_fields *fields, const struct key_condition *condition,
                       struct bytes key, struct buf *scratch)
{
    buf_reset(scratch);
    if (key_of_found(t, row, fields, scratch) > 0 || !bytes_equal(buf_bytes(scratch), key)) {
        return false;
    }
    return condition == NULL || condition->holds(condition->self, row);
}
