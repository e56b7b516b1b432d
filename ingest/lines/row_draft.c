/* SPDX-License-Identifier: Apache-2.0 */
/* Buffers the rows of one table in columnar form, tracks their encoded size, and encodes the write
 * requests and the schema changes that they need. */
#include "ingest/lines/row_draft.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "proto/write_builder.h"
#include "tsdb/store/memtable.h"

enum {
    ROWS_MIN = 64,
    FIELD_SIZE = 12, /* most bytes of a protobuf field's tag and length */
    /* The definition of a new table must fit in one log entry. Columns beyond this size are
     * added when the lines are read again. */
    NEW_COLUMNS_SIZE_MAX = LIMIT_ENTRY_SIZE_MAX / 4 * 3,
    TIME_SIZE = 8,
    PLACE_SIZE = 3, /* bytes of a series position as a varint */
    NULL_SIZE = 3,  /* most bytes of a null tag */
};

_Static_assert(LIMIT_WRITE_ROWS_MAX <= 1 << (7 * PLACE_SIZE), "a place fits");

/* --- columns and tags --- */

struct draft_column *row_draft_add_column(struct row_draft *d, const struct draft_column *column)
{
    struct draft_column *c = arena_take(d->arena, sizeof *c);
    *c = *column;
    return c;
}

static void use_column(struct row_draft *d, struct draft_column *c)
{
    d->columns = mem_grow(d->columns, &d->column_capacity, d->column_count + 1, sizeof *d->columns);
    d->columns[d->column_count++] = c;
    c->used = true;
    d->fresh_count += c->fresh ? 1 : 0;
}

size_t row_draft_column_count(const struct row_draft *d)
{
    return (d->table == NULL ? 1 : d->table->column_count) + d->fresh_count;
}

size_t row_draft_find_tag(const struct row_draft *d, struct bytes name, size_t hint)
{
    if (hint < d->tag_count && bytes_equal(d->tags[hint].name, name)) {
        return hint;
    }
    for (size_t i = 0; i < d->tag_count; i++) {
        if (bytes_equal(d->tags[i].name, name)) {
            return i;
        }
    }
    return SIZE_MAX;
}

size_t row_draft_add_tag(struct row_draft *d, const struct draft_tag *tag)
{
    d->tags = mem_grow(d->tags, &d->tag_capacity, d->tag_count + 1, sizeof *d->tags);
    d->tags[d->tag_count] = *tag;
    return d->tag_count++;
}

void row_draft_forget_tags(struct row_draft *d, size_t tag_count)
{
    CHECK(tag_count <= d->tag_count);
    CHECK(tag_count >= d->tag_named);
    d->tag_count = tag_count;
}

/* --- setup and cleanup --- */

/* Returns the bytes needed to add the tags that the request does not name yet. They are null in all
 * its existing series. */
static size_t new_tags_size(const struct row_draft *d)
{
    size_t size = 0;
    for (size_t i = d->tag_named; i < d->tag_count; i++) {
        size += d->tags[i].name.size + FIELD_SIZE + d->series_count * NULL_SIZE;
    }
    return size;
}

static void name_tags(struct row_draft *d)
{
    d->other_size += new_tags_size(d);
    d->tag_named = d->tag_count;
}

static void begin_request(struct row_draft *d)
{
    d->request++;
    d->row_count = 0;
    d->series_count = 0;
    d->row_size = TIME_SIZE + PLACE_SIZE;
    d->other_size = d->database.size + d->name.size + d->time_name.size + (size_t)7 * FIELD_SIZE;
    d->tag_named = 0;
    name_tags(d);
}

void row_draft_init(struct row_draft *d, struct arena *arena, struct bytes database,
                    struct bytes name, const struct table *table)
{
    *d = (struct row_draft){.arena = arena, .database = database, .name = name, .table = table};
    d->time_name = bytes_str(table == NULL ? "time" : table->columns[0].name);
    for (size_t i = 0; table != NULL && i < table->tag_count; i++) {
        const struct tag *t = &table->tags[i];
        if (t->primary || t->not_null) {
            struct draft_tag tag = {.name = bytes_str(t->name),
                                    .type = t->type,
                                    .size_max = t->size_max,
                                    .characters_max = declared_characters_max(&t->declared),
                                    .primary = t->primary,
                                    .not_null = t->not_null};
            tag.written = written_name_of(table_field(table, table_tag_index(table, i)));
            (void)row_draft_add_tag(d, &tag);
        }
    }
    begin_request(d);
}

void row_draft_name_time(struct row_draft *d, struct bytes name)
{
    CHECK(d->table == NULL);
    CHECK(d->row_total == 0);
    d->time_name = name;
    begin_request(d);
}

void row_draft_deinit(struct row_draft *d)
{
    for (size_t i = 0; i < d->column_count; i++) {
        mem_free(d->columns[i]->nulls);
        mem_free(d->columns[i]->words);
        mem_free(d->columns[i]->texts);
    }
    mem_free(d->columns);
    mem_free(d->tags);
    mem_free(d->series);
    mem_free(d->times);
    mem_free(d->series_of_row);
    *d = (struct row_draft){0};
}

/* --- sizes --- */

size_t row_draft_width(const struct row_draft *d, const struct draft_column *c)
{
    if (c->request == d->request) {
        return 0;
    }
    size_t null_bit = 1; /* the null bit is rounded up to a byte */
    if (value_is_long(c->type)) {
        return null_bit + 1 + PLACE_SIZE;
    }
    return null_bit + (c->type == VALUE_BOOL ? 1 : 8);
}

static size_t series_size(const struct row_draft *d, const struct draft_series *s)
{
    size_t size = FIELD_SIZE + d->tag_count * (1 + PLACE_SIZE);
    for (size_t i = 0; i < s->count; i++) {
        size += s->values[i].text.size;
    }
    return size;
}

size_t row_draft_size_with(const struct row_draft *d, const struct draft_series *s, size_t width,
                           size_t text_size)
{
    size_t series = s->request == d->request ? 0 : series_size(d, s) + new_tags_size(d);
    return (d->row_count + 1) * (d->row_size + width) + d->other_size + series + text_size;
}

size_t row_draft_size(const struct row_draft *d)
{
    return d->values_size + d->row_count * d->row_size + d->other_size;
}

bool row_draft_is_full(const struct row_draft *d, size_t value_count)
{
    size_t columns = memtable_charged_columns(CLUSTER_VERSION_MIN, row_draft_column_count(d),
                                              1 + d->column_count + value_count);
    uint64_t memory = memtable_write_size(columns, d->series_count + 1, d->row_count + 1);
    return memory > LIMIT_WRITE_MEMORY_SIZE_MAX / 2 || d->row_count == LIMIT_WRITE_ROWS_MAX;
}

/* --- rows --- */

static void name_series(struct row_draft *d, struct draft_series *s)
{
    d->series = mem_grow(d->series, &d->series_capacity, d->series_count + 1, sizeof *d->series);
    name_tags(d);
    d->other_size += series_size(d, s);
    s->request = d->request;
    s->place = (uint32_t)d->series_count;
    s->row_last = SIZE_MAX;
    d->series[d->series_count++] = s;
}

bool row_draft_goes_on(const struct row_draft *d, const struct draft_series *s, int64_t time)
{
    return s->request == d->request && s->row_last != SIZE_MAX && s->time_last == time;
}

size_t row_draft_row(struct row_draft *d, struct draft_series *s, int64_t time)
{
    if (s->request != d->request) {
        name_series(d, s);
    }
    if (row_draft_goes_on(d, s, time)) {
        return s->row_last;
    }
    CHECK(d->row_count < LIMIT_WRITE_ROWS_MAX);
    size_t row = d->row_count++;
    if (row == d->row_capacity) {
        d->row_capacity = row == 0 ? ROWS_MIN : row * 2;
        d->times = mem_resize(d->times, d->row_capacity * sizeof *d->times);
        d->series_of_row = mem_resize(d->series_of_row, d->row_capacity * sizeof *d->series_of_row);
    }
    d->times[row] = (uint64_t)time;
    d->series_of_row[row] = s->place;
    d->row_total++;
    s->row_last = row;
    s->time_last = time;
    return row;
}

/* Grows one column to hold 'row_count' rows. Each column has its own capacity, because a single
 * line may add thousands of columns to a request with thousands of rows. */
static void grow_column(struct row_draft *d, struct draft_column *c, size_t row_count)
{
    size_t capacity = c->capacity;
    CHECK(row_count > capacity);
    if (value_is_long(c->type)) {
        c->texts = mem_grow(c->texts, &capacity, row_count, sizeof *c->texts);
        d->values_size += (capacity - c->capacity) * sizeof *c->texts;
    } else {
        c->words = mem_grow(c->words, &capacity, row_count, sizeof *c->words);
        d->values_size += (capacity - c->capacity) * sizeof *c->words;
    }
    size_t size = (c->capacity + 7) / 8;
    c->nulls = mem_resize(c->nulls, (capacity + 7) / 8);
    memset(c->nulls + size, 0, (capacity + 7) / 8 - size);
    c->capacity = capacity;
}

static void put_nulls(struct draft_column *c, size_t until)
{
    if (c->count < until && !c->any_null) {
        memset(c->nulls, 0, (c->capacity + 7) / 8);
        c->any_null = true;
    }
    for (; c->count < until; c->count++) {
        if (value_is_long(c->type)) {
            c->texts[c->count] = (struct bytes){0};
        } else {
            c->words[c->count] = 0;
        }
        c->nulls[c->count / 8] |= (uint8_t)(1U << (c->count % 8));
    }
}

static bool is_null(const struct draft_column *c, size_t row)
{
    return (c->nulls[row / 8] >> (row % 8) & 1) != 0;
}

bool row_draft_get(const struct row_draft *d, const struct draft_column *c, size_t row,
                   uint64_t *word, struct bytes *text)
{
    if (c->request != d->request || row >= c->count || (c->any_null && is_null(c, row))) {
        return false;
    }
    bool is_long = value_is_long(c->type);
    *word = is_long ? 0 : c->words[row];
    *text = is_long ? c->texts[row] : (struct bytes){0};
    return true;
}

static void remove_value(struct draft_column *c, size_t row)
{
    size_t behind = c->count - row - 1;
    if (value_is_long(c->type)) {
        memmove(c->texts + row, c->texts + row + 1, behind * sizeof *c->texts);
    } else {
        memmove(c->words + row, c->words + row + 1, behind * sizeof *c->words);
    }
    for (size_t i = row; c->any_null && i < c->count; i++) {
        unsigned bit = 1U << (i % 8);
        bool null = i + 1 < c->count && is_null(c, i + 1);
        c->nulls[i / 8] = (uint8_t)(null ? c->nulls[i / 8] | bit : c->nulls[i / 8] & ~bit);
    }
    c->count--;
}

void row_draft_remove(struct row_draft *d, const struct draft_series *s)
{
    size_t row = s->row_last;
    CHECK(s->request == d->request);
    CHECK(row < d->row_count);
    CHECK(d->row_count > 1);
    size_t behind = d->row_count - row - 1;
    memmove(d->times + row, d->times + row + 1, behind * sizeof *d->times);
    memmove(d->series_of_row + row, d->series_of_row + row + 1, behind * sizeof *d->series_of_row);
    for (size_t i = 0; i < d->column_count; i++) {
        if (d->columns[i]->request == d->request && row < d->columns[i]->count) {
            remove_value(d->columns[i], row);
        }
    }
    d->row_count--;
    d->row_total--;
}

void row_draft_put(struct row_draft *d, struct draft_column *c, size_t row, uint64_t word,
                   struct bytes text)
{
    CHECK(row < d->row_count);
    if (c->request != d->request) {
        d->row_size += row_draft_width(d, c);
        d->other_size += c->name.size + (size_t)4 * FIELD_SIZE;
        c->request = d->request;
        c->count = 0;
        c->any_null = false;
    }
    if (!c->used) {
        use_column(d, c);
    }
    if (row >= c->capacity) {
        grow_column(d, c, row + 1);
    }
    put_nulls(c, row);
    if (row == c->count) {
        c->count = row + 1;
    }
    if (c->any_null) {
        c->nulls[row / 8] &= (uint8_t)~(1U << (row % 8));
    }
    if (value_is_long(c->type)) {
        c->texts[row] = text;
        d->other_size += text.size;
    } else {
        c->words[row] = word;
    }
}

/* --- encoding --- */

static void encode_columns(struct row_draft *d, struct buf *out)
{
    write_builder_append_column(&(struct array_column){.name = d->time_name,
                                                       .type = VALUE_TIMESTAMP,
                                                       .count = d->row_count,
                                                       .words = d->times},
                                out);
    for (size_t i = 0; i < d->column_count; i++) {
        struct draft_column *c = d->columns[i];
        if (c->request != d->request) {
            continue;
        }
        if (d->row_count > c->capacity) {
            grow_column(d, c, d->row_count);
        }
        put_nulls(c, d->row_count);
        write_builder_append_column(&(struct array_column){c->name, c->type, c->count, c->words,
                                                           c->texts, c->any_null ? c->nulls : NULL},
                                    out);
    }
}

static void add_series(const struct row_draft *d, const struct draft_series *s,
                       struct write_builder *b)
{
    for (size_t i = 0, next = 0; i < d->tag_named; i++) {
        if (next < s->count && s->values[next].place == i) {
            write_builder_put_tag(b, s->values[next++].text);
        } else {
            write_builder_put_null_tag(b);
        }
    }
    (void)write_builder_add_series(b);
}

void row_draft_encode(struct row_draft *d, struct buf *out)
{
    CHECK(d->row_count > 0);
    struct write_builder b;
    write_builder_init(&b, 0);
    /* Include the table id, because the time unit and the series tags are valid only for this exact
     * table. */
    write_builder_set_table(&b, d->database, d->name, d->table == NULL ? 0 : d->table->id);
    for (size_t i = 0; i < d->tag_named; i++) {
        write_builder_add_tag(&b, d->tags[i].name);
    }
    for (size_t i = 0; i < d->series_count; i++) {
        add_series(d, d->series[i], &b);
    }
    for (size_t i = 0; i < d->row_count; i++) {
        write_builder_add_row(&b, d->series_of_row[i]);
    }
    buf_reserve(out, d->row_count * d->row_size + d->other_size);
    write_builder_encode(&b, out);
    write_builder_deinit(&b);
    encode_columns(d, out);
    begin_request(d);
}

/* --- changes: fields of tidemark.v1.CreateTableRequest and AlterTableRequest --- */

static void put_column(struct buf *out, uint32_t field, const struct draft_column *c)
{
    size_t mark = wire_begin(out, field);
    wire_put_bytes(out, PB_COLUMN_DEFINITION_NAME, c->name);
    wire_put_uint(out, PB_COLUMN_DEFINITION_TYPE, c->type);
    wire_put_uint(out, PB_COLUMN_DEFINITION_NOT_NULL, c->not_null ? 1 : 0);
    wire_put_uint(out, PB_COLUMN_DEFINITION_WRITTEN_SIZE, c->written.size);
    wire_end(out, mark);
}

static void put_tag(struct buf *out, uint32_t field, const struct draft_tag *tag)
{
    size_t mark = wire_begin(out, field);
    wire_put_bytes(out, PB_TAG_DEFINITION_NAME, tag->name);
    wire_put_uint(out, PB_TAG_DEFINITION_TYPE, tag->type);
    wire_put_uint(out, PB_TAG_DEFINITION_PRIMARY, 1);
    wire_put_uint(out, PB_TAG_DEFINITION_WRITTEN_SIZE, tag->written.size);
    wire_put_uint(out, PB_TAG_DEFINITION_WRITTEN_IN_JSON, tag->written.in_json);
    wire_end(out, mark);
}

static void put_new_table(const struct row_draft *d, struct buf *out)
{
    struct draft_column time = {.name = d->time_name, .type = VALUE_TIMESTAMP, .not_null = true};
    size_t definition = wire_begin(out, PB_CREATE_TABLE_REQUEST_DEFINITION);
    wire_put_bytes(out, PB_TABLE_DEFINITION_DATABASE, d->database);
    wire_put_bytes(out, PB_TABLE_DEFINITION_TABLE, d->name);
    put_column(out, PB_TABLE_DEFINITION_COLUMNS, &time);
    for (size_t i = 0; i < d->column_count && out->size < NEW_COLUMNS_SIZE_MAX; i++) {
        put_column(out, PB_TABLE_DEFINITION_COLUMNS, d->columns[i]);
    }
    for (size_t i = 0; i < d->tag_count; i++) {
        put_tag(out, PB_TABLE_DEFINITION_TAGS, &d->tags[i]);
    }
    wire_put_uint(out, PB_TABLE_DEFINITION_PRECISION, ROW_DRAFT_PRECISION);
    wire_put_uint(out, PB_TABLE_DEFINITION_TAGS_OPTIONAL, 1);
    wire_put_uint(out, PB_TABLE_DEFINITION_JOINS_ROWS, 1);
    wire_end(out, definition);
}

static bool put_alteration(const struct row_draft *d, size_t at, struct buf *out)
{
    const struct draft_column *c = at < d->column_count ? d->columns[at] : NULL;
    const struct draft_tag *tag = c == NULL ? &d->tags[at - d->column_count] : NULL;
    if (c != NULL ? !c->fresh : !tag->fresh) {
        return false;
    }
    wire_put_bytes(out, PB_ALTER_TABLE_REQUEST_DATABASE, d->database);
    wire_put_bytes(out, PB_ALTER_TABLE_REQUEST_TABLE, d->name);
    if (c != NULL) {
        put_column(out, PB_ALTER_TABLE_REQUEST_ADD_COLUMN, c);
    } else {
        put_tag(out, PB_ALTER_TABLE_REQUEST_ADD_TAG, tag);
    }
    return true;
}

bool row_draft_next_change(const struct row_draft *d, size_t *at, enum command_kind *kind,
                           struct buf *out)
{
    if (d->table == NULL) {
        if ((*at)++ > 0) {
            return false;
        }
        *kind = COMMAND_CREATE_TABLE;
        put_new_table(d, out);
        return true;
    }
    *kind = COMMAND_ALTER_TABLE;
    while (*at < d->column_count + d->tag_count) {
        if (put_alteration(d, (*at)++, out)) {
            return true;
        }
    }
    return false;
}
