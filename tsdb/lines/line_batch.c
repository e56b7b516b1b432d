/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/lines/line_batch.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/utf8.h"
#include "proto/line_protocol.h"
#include "proto/wire.h"
#include "tsdb/core/index_map.h"
#include "tsdb/lines/line_limits.h"
#include "tsdb/lines/line_value.h"
#include "tsdb/lines/row_draft.h"

enum {
    REQUEST_SIZE_MAX = LIMIT_ENTRY_SIZE_MAX - 64 * LIMIT_KIB,
    /* A row with more text may not fit in any request. */
    ROW_TEXT_SIZE_MAX = LIMIT_MESSAGE_SIZE_MAX - LIMIT_MIB,
    TAG_OVERHEAD_SIZE = 16, /* of a tag in the key of its series, at most */
};

_Static_assert(ROW_TEXT_SIZE_MAX < LINE_BATCH_SIZE / 4, "a row of many lines ends within a batch");

struct known_column {
    struct bytes written;
    struct draft_column *column;
    uint64_t line; /* the last one that has it */
    size_t place;  /* among the fields of that line */
};

struct line_table {
    struct row_draft draft;
    struct index_map columns; /* struct known_column, by what is written and by what it means */
    /* Lines of one table mostly have the same fields in the same order. */
    struct known_column **order;
    size_t order_count;
    size_t order_capacity;
    int64_t unit_ns;       /* of the table's times */
    size_t not_null_count; /* columns that each row must have, besides the time */
};

struct line_series {
    struct bytes written; /* or its key */
    struct line_table *table;
    struct draft_series *draft; /* one for all ways to write its tags */
};

/* The tags of one series, by their place in the draft. */
struct tag_list {
    struct bytes values[LIMIT_TAGS_MAX];
    struct bytes stored[LIMIT_TAGS_MAX]; /* the same value has one form */
    size_t count;                        /* that are set */
    size_t size;
};

/* A field of the line that is being read. */
struct pending {
    struct draft_column *column;
    uint64_t word;
    struct bytes text;
};

struct command_list {
    struct line_command *items;
    size_t count;
    size_t capacity;
};

struct line_batch {
    const struct catalog *catalog;
    struct line_options options;
    struct line_limits room;
    struct arena arena;
    struct buf scratch;
    struct index_map table_map;  /* struct line_table */
    struct index_map series_map; /* struct line_series */
    struct line_table **tables;
    size_t table_count;
    size_t table_capacity;
    struct pending *pending;
    size_t pending_count;
    size_t pending_capacity;
    struct pending *carried; /* of a row that goes on in the next request */
    size_t carried_count;
    size_t carried_capacity;
    size_t width;     /* that the pending fields add to each row */
    size_t text_size; /* of the pending fields */
    size_t not_null_count;
    size_t tag_mark;    /* tags of the table before a new series was read */
    size_t fresh_count; /* pending columns that neither the table nor a row had before */
    size_t size;        /* of rows and writes, about */
    const uint8_t *end; /* in the text: lines from there on are for the next batch */
    struct line_counts counts;
    struct command_list changes;
    struct command_list writes;
};

static int shown(struct bytes text)
{
    return (int)(text.size < LIMIT_NAME_SIZE_MAX ? text.size : LIMIT_NAME_SIZE_MAX);
}

/* What was meant, for as long as the batch reads. */
static struct bytes unescape(struct line_batch *b, enum line_part part, struct bytes written)
{
    struct bytes text = line_unescape(part, written, &b->scratch);
    return text.data == written.data ? text : arena_copy(&b->arena, text);
}

/* --- life --- */

static void free_commands(struct command_list *l)
{
    for (size_t i = 0; i < l->count; i++) {
        buf_deinit(&l->items[i].body);
    }
    l->count = 0;
}

struct line_batch *line_batch_open(void)
{
    return mem_zalloc(sizeof(struct line_batch));
}

void line_batch_close(struct line_batch *b)
{
    if (b == NULL) {
        return;
    }
    free_commands(&b->changes);
    free_commands(&b->writes);
    line_limits_deinit(&b->room);
    buf_deinit(&b->scratch);
    mem_free(b->tables);
    mem_free(b->pending);
    mem_free(b->carried);
    mem_free(b->changes.items);
    mem_free(b->writes.items);
    mem_free(b);
}

const struct line_counts *line_batch_counts(const struct line_batch *b)
{
    return &b->counts;
}

const struct line_command *line_batch_changes(const struct line_batch *b, size_t *count)
{
    *count = b->changes.count;
    return b->changes.items;
}

const struct line_command *line_batch_writes(const struct line_batch *b, size_t *count)
{
    *count = b->writes.count;
    return b->writes.items;
}

void line_batch_drop_writes(struct line_batch *b)
{
    free_commands(&b->writes);
}

/* --- tables --- */

static bool is_table(const void *item, const void *key)
{
    return bytes_equal(((const struct line_table *)item)->draft.name, *(const struct bytes *)key);
}

/* Kept even when its line is refused: a table without rows is not made. */
static enum err_code new_table(struct line_batch *b, struct bytes name, struct line_table **out,
                               struct err *e)
{
    struct table *table = NULL;
    enum err_code code = catalog_find(b->catalog, b->options.database, name, &table, e);
    if (code != ERR_OK && b->options.create) {
        code = value_check_name("measurement", name, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    struct line_table *t = arena_array(&b->arena, 1, sizeof *t);
    t->unit_ns = line_value_unit(table == NULL ? ROW_DRAFT_PRECISION : table->precision);
    row_draft_init(&t->draft, &b->arena, b->options.database, name, table);
    for (size_t i = 1; table != NULL && i < table->column_count; i++) {
        t->not_null_count += table->columns[i].not_null ? 1 : 0;
    }
    b->tables = mem_grow(b->tables, &b->table_capacity, b->table_count + 1, sizeof *b->tables);
    b->tables[b->table_count++] = t;
    index_map_put(&b->table_map, hash64(name), t);
    *out = t;
    return ERR_OK;
}

/* --- tags --- */

static bool is_column_named(const void *item, const void *key)
{
    const struct known_column *k = item;
    return bytes_equal(k->column->name, *(const struct bytes *)key);
}

static bool is_column(const struct line_table *t, struct bytes name)
{
    const struct row_draft *d = &t->draft;
    const struct known_column *k =
        index_map_find(&t->columns, hash64(name), is_column_named, &name);
    return (k != NULL && k->column->used) || bytes_equal(d->time_name, name) ||
           (d->table != NULL && table_find_column(d->table, name, 0) != SIZE_MAX);
}

static enum err_code check_new_tag(struct line_batch *b, const struct line_table *t,
                                   struct bytes name, struct err *e)
{
    const struct row_draft *d = &t->draft;
    if (!b->options.create) {
        return err_set(e, ERR_NOT_FOUND, "no tag \"%.*s\" in table \"%.*s\"", shown(name),
                       (const char *)name.data, shown(d->name), (const char *)d->name.data);
    }
    if (is_column(t, name)) {
        return err_set(e, ERR_INVALID, "\"%.*s\" is a column of table \"%.*s\", not a tag",
                       shown(name), (const char *)name.data, shown(d->name),
                       (const char *)d->name.data);
    }
    size_t primary = 0;
    for (size_t i = 0; i < d->tag_count; i++) {
        primary += d->tags[i].primary ? 1 : 0;
    }
    size_t others = d->table == NULL ? 0 : d->table->tag_count - d->table->primary_count;
    if (primary >= LIMIT_PRIMARY_TAGS_MAX || primary + others >= LIMIT_TAGS_MAX) {
        return err_set(e, ERR_RANGE, "tag \"%.*s\": the table has as many tags as it may have",
                       shown(name), (const char *)name.data);
    }
    enum err_code code = value_check_name("tag", name, e);
    return code == ERR_OK ? line_limits_take_column(&b->room, e) : code;
}

/* One that the table has, but no line had until now; or a new one. */
static enum err_code add_tag(struct line_batch *b, struct line_table *t, struct bytes name,
                             size_t *place, struct err *e)
{
    const struct table *table = t->draft.table;
    size_t known = table == NULL ? SIZE_MAX : table_find_tag(table, name, 0);
    struct draft_tag tag = {.name = name, .type = VALUE_STRING, .primary = true, .fresh = true};
    tag.size_max = LIMIT_STRING_SIZE_MAX;
    if (known != SIZE_MAX) {
        tag = (struct draft_tag){
            .name = name, .type = table->tags[known].type, .size_max = table->tags[known].size_max};
    } else if (check_new_tag(b, t, name, e) != ERR_OK) {
        return e->code;
    }
    *place = row_draft_add_tag(&t->draft, &tag);
    return ERR_OK;
}

static enum err_code check_tag(struct line_batch *b, const struct draft_tag *tag,
                               struct bytes value, struct err *e)
{
    if (tag->type == VALUE_STRING && value.size <= tag->size_max && utf8_is_valid(value)) {
        return ERR_OK;
    }
    buf_reset(&b->scratch);
    return value_parse_tag(tag->type, tag->size_max, value, &b->scratch, e) == ERR_OK
               ? ERR_OK
               : err_wrap(e, "tag \"%.*s\"", shown(tag->name), (const char *)tag->name.data);
}

/* Takes one tag off the front of 'left'. */
static enum err_code read_tag(struct line_batch *b, struct line_table *t, struct bytes *left,
                              size_t i, struct tag_list *tags, struct err *e)
{
    struct bytes name;
    struct bytes value;
    enum err_code code = line_take_tag(left, &name, &value, e);
    if (code != ERR_OK) {
        return code;
    }
    name = unescape(b, LINE_NAME, name);
    value = unescape(b, LINE_NAME, value);
    size_t place = row_draft_find_tag(&t->draft, name, i);
    if (place == SIZE_MAX) {
        code = add_tag(b, t, name, &place, e);
    }
    if (code == ERR_OK && tags->values[place].data != NULL) {
        code = err_set(e, ERR_INVALID, "tag \"%.*s\" is given twice", shown(name),
                       (const char *)name.data);
    }
    if (code == ERR_OK) {
        code = check_tag(b, &t->draft.tags[place], value, e);
    }
    if (code == ERR_OK) {
        tags->values[place] = value;
        bool text = t->draft.tags[place].type == VALUE_STRING;
        tags->stored[place] = text ? value : arena_copy(&b->arena, buf_bytes(&b->scratch));
        tags->count++;
        tags->size += value.size + TAG_OVERHEAD_SIZE;
    }
    return code;
}

/* All of a series, from its text behind the measurement. */
static enum err_code read_tags(struct line_batch *b, struct line_table *t, struct bytes left,
                               struct tag_list *tags, struct err *e)
{
    for (size_t i = 0; left.size > 0; i++) {
        enum err_code code = read_tag(b, t, &left, i, tags, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    for (size_t i = 0; i < t->draft.tag_count; i++) {
        const struct draft_tag *tag = &t->draft.tags[i];
        if (tag->not_null && tags->values[i].data == NULL) {
            return err_set(e, ERR_INVALID, "tag \"%.*s\" is missing", shown(tag->name),
                           (const char *)tag->name.data);
        }
    }
    return tags->size <= LIMIT_SERIES_KEY_SIZE_MAX
               ? ERR_OK
               : err_set(e, ERR_RANGE, "its tags take more than %d bytes",
                         LIMIT_SERIES_KEY_SIZE_MAX);
}

/* --- series --- */

static bool is_series(const void *item, const void *key)
{
    return bytes_equal(((const struct line_series *)item)->written, *(const struct bytes *)key);
}

static struct line_series *find_series(const struct line_batch *b, struct bytes written)
{
    return index_map_find(&b->series_map, hash64(written), is_series, &written);
}

static void put_series(struct line_batch *b, struct bytes written, const struct line_series *like)
{
    struct line_series *s = arena_take(&b->arena, sizeof *s);
    *s = *like;
    s->written = written;
    index_map_put(&b->series_map, hash64(written), s);
}

/* What tells a series from others, however its tags are written: the values of the primary ones
 * as they are stored. It is kept beside the series' text, and can't be one. */
static struct bytes key_tags(struct line_batch *b, const struct row_draft *d,
                             const struct tag_list *tags)
{
    buf_reset(&b->scratch);
    buf_put_u8(&b->scratch, 0);
    buf_put_blob(&b->scratch, d->name);
    for (size_t i = 0; i < d->tag_count; i++) {
        if (d->tags[i].primary && tags->values[i].data != NULL) {
            buf_put_u16(&b->scratch, (uint16_t)i);
            buf_put_blob(&b->scratch, tags->stored[i]);
        }
    }
    return buf_bytes(&b->scratch);
}

/* With what the line has alone: one of a million series may have named a hundred tags. */
static struct draft_series *make_draft(struct line_batch *b, const struct tag_list *tags,
                                       size_t tag_count)
{
    struct draft_series *s = arena_array(&b->arena, 1, sizeof *s);
    s->values = arena_array(&b->arena, tags->count, sizeof *s->values);
    for (size_t i = 0; i < tag_count; i++) {
        if (tags->values[i].data != NULL) {
            s->values[s->count++] = (struct draft_value){i, tags->values[i]};
        }
    }
    CHECK(s->count == tags->count);
    return s;
}

/* The series of a line whose text was not seen yet. It is kept by keep_series(), if its
 * line is stored. */
static enum err_code new_series(struct line_batch *b, struct bytes written, struct line_series *out,
                                struct err *e)
{
    struct bytes left = written;
    struct bytes name = unescape(b, LINE_MEASUREMENT, line_take_measurement(&left));
    struct line_table *t = index_map_find(&b->table_map, hash64(name), is_table, &name);
    enum err_code code = t == NULL ? new_table(b, name, &t, e) : ERR_OK;
    struct tag_list tags = {0};
    *out = (struct line_series){.table = t};
    if (code != ERR_OK) {
        return code;
    }
    b->tag_mark = t->draft.tag_count;
    code = read_tags(b, t, left, &tags, e);
    if (code != ERR_OK) {
        return code;
    }
    struct bytes key = key_tags(b, &t->draft, &tags);
    const struct line_series *same = find_series(b, key);
    if (same != NULL) {
        *out = *same;
        return ERR_OK;
    }
    code = line_limits_take_series(&b->room, &t->draft, tags.stored, e);
    if (code == ERR_OK) {
        out->written = arena_copy(&b->arena, key);
        out->draft = make_draft(b, &tags, t->draft.tag_count);
    }
    return code;
}

/* Under its text, and under what key_tags() makes of it. */
static void keep_series(struct line_batch *b, struct bytes written, const struct line_series *s)
{
    if (find_series(b, s->written) == NULL) {
        put_series(b, s->written, s);
    }
    if (!bytes_equal(s->written, written)) {
        put_series(b, written, s);
    }
}

/* --- fields --- */

static bool is_column_written(const void *item, const void *key)
{
    return bytes_equal(((const struct known_column *)item)->written, *(const struct bytes *)key);
}

static enum err_code new_column(struct line_batch *b, struct line_table *t, struct bytes written,
                                struct known_column **out, struct err *e)
{
    struct row_draft *d = &t->draft;
    struct bytes name = unescape(b, LINE_NAME, written);
    if (bytes_equal(name, d->time_name)) {
        return err_set(e, ERR_INVALID, "\"%.*s\" is the table's timestamp, not a field",
                       shown(name), (const char *)name.data);
    }
    struct draft_column column = {.name = name, .fresh = true, .size_max = LIMIT_STRING_SIZE_MAX};
    size_t place = d->table == NULL ? SIZE_MAX : table_find_column(d->table, name, 0);
    if (place != SIZE_MAX) {
        column.type = d->table->columns[place].type;
        column.size_max = d->table->columns[place].size_max;
        column.not_null = d->table->columns[place].not_null;
        column.fresh = false;
    }
    struct known_column *k = arena_array(&b->arena, 1, sizeof *k);
    k->written = written;
    k->column = row_draft_add_column(d, &column);
    index_map_put(&t->columns, hash64(written), k);
    if (name.data != written.data) {
        index_map_put(&t->columns, hash64(name), k);
    }
    *out = k;
    return ERR_OK;
}

/* The column of the line's field number i. */
static enum err_code find_column(struct line_batch *b, struct line_table *t, struct bytes written,
                                 size_t i, struct known_column **out, struct err *e)
{
    if (i < t->order_count && t->order[i]->written.data == written.data) { /* as expected */
        *out = t->order[i];
        return ERR_OK;
    }
    *out = index_map_find(&t->columns, hash64(written), is_column_written, &written);
    enum err_code code = *out == NULL ? new_column(b, t, written, out, e) : ERR_OK;
    if (code == ERR_OK && i <= t->order_count) {
        t->order = mem_grow(t->order, &t->order_capacity, i + 1, sizeof(struct known_column *));
        t->order[i] = *out;
        t->order_count = i == t->order_count ? i + 1 : t->order_count;
    }
    return code;
}

/* A column that neither the table nor a row has takes the type of this field. */
static enum err_code begin_column(struct line_batch *b, const struct line_table *t,
                                  struct draft_column *c, enum line_type type, struct err *e)
{
    const struct row_draft *d = &t->draft;
    if (!b->options.create) {
        return err_set(e, ERR_NOT_FOUND, "no column \"%.*s\" in table \"%.*s\"", shown(c->name),
                       (const char *)c->name.data, shown(d->name), (const char *)d->name.data);
    }
    if (row_draft_find_tag(d, c->name, 0) != SIZE_MAX ||
        (d->table != NULL && table_find_tag(d->table, c->name, 0) != SIZE_MAX)) {
        return err_set(e, ERR_INVALID, "\"%.*s\" is a tag of table \"%.*s\", not a column",
                       shown(c->name), (const char *)c->name.data, shown(d->name),
                       (const char *)d->name.data);
    }
    if (row_draft_column_count(d) + b->fresh_count >= LIMIT_COLUMNS_MAX) {
        return err_set(e, ERR_RANGE, "column \"%.*s\": the table has as many as it may have",
                       shown(c->name), (const char *)c->name.data);
    }
    b->fresh_count++;
    c->type = line_value_type(type);
    enum err_code code = value_check_name("field", c->name, e);
    return code == ERR_OK ? line_limits_take_column(&b->room, e) : code;
}

static enum err_code read_field(struct line_batch *b, struct line_table *t, uint64_t line,
                                struct line_field *f, struct err *e)
{
    struct known_column *k = NULL;
    enum err_code code = find_column(b, t, f->name, b->pending_count, &k, e);
    if (code != ERR_OK) {
        return code;
    }
    struct draft_column *c = k->column;
    if (c->fresh && !c->used && k->line != line) {
        code = begin_column(b, t, c, f->type, e);
    }
    if (code == ERR_OK && f->type == LINE_STRING) {
        f->text = unescape(b, LINE_TEXT, f->text);
    }
    if (code == ERR_OK && line_value_convert(c->type, c->size_max, f, e) != ERR_OK) {
        code = err_wrap(e, "field \"%.*s\"", shown(c->name), (const char *)c->name.data);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (b->pending_count == b->pending_capacity) {
        b->pending =
            mem_grow(b->pending, &b->pending_capacity, b->pending_count + 1, sizeof *b->pending);
    }
    if (k->line != line) { /* else it is given again: the last one counts */
        k->line = line;
        k->place = b->pending_count++;
        b->width += row_draft_width(&t->draft, c);
        b->not_null_count += c->not_null ? 1 : 0;
    }
    b->text_size += f->text.size;
    b->pending[k->place] = (struct pending){c, f->word, f->text};
    return ERR_OK;
}

static enum line_step next_field(const struct line_batch *b, const struct line_table *t,
                                 struct line_reader *r, struct line_field *f)
{
    size_t i = b->pending_count;
    r->expected = i < t->order_count ? t->order[i]->written : (struct bytes){0};
    f->text = (struct bytes){0};
    return line_step(r, f);
}

static enum err_code check_row_size(size_t size, struct err *e)
{
    return size <= ROW_TEXT_SIZE_MAX
               ? ERR_OK
               : err_set(e, ERR_RANGE, "the lines of this series and time take more than %d bytes",
                         ROW_TEXT_SIZE_MAX);
}

static enum err_code read_fields(struct line_batch *b, struct line_table *t, struct line_reader *r,
                                 struct err *e)
{
    b->pending_count = 0;
    b->width = 0;
    b->text_size = 0;
    b->not_null_count = 0;
    b->fresh_count = 0;
    struct line_field f = {.type = LINE_FLOAT};
    enum line_step step = next_field(b, t, r, &f);
    for (; step == LINE_FIELD; step = next_field(b, t, r, &f)) {
        enum err_code code = read_field(b, t, r->number, &f, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    if (step == LINE_BAD) {
        return err_set(e, ERR_INVALID, "%s", r->why);
    }
    if (b->not_null_count != t->not_null_count) {
        return err_set(e, ERR_INVALID, "a column that must not be null is missing");
    }
    return check_row_size(b->text_size, e);
}

/* --- rows --- */

static struct buf *add_command(struct command_list *l, enum command_kind kind)
{
    l->items = mem_grow(l->items, &l->capacity, l->count + 1, sizeof *l->items);
    struct line_command *c = &l->items[l->count++];
    *c = (struct line_command){.kind = kind};
    return &c->body;
}

static void put_write(struct line_batch *b, struct line_table *t)
{
    struct buf *body = add_command(&b->writes, COMMAND_WRITE);
    row_draft_encode(&t->draft, body);
    b->size += body->size;
}

/* What the lines before this one have put into its row moves on into the next request: with
 * ts.dedup.rule=discard the first of two pieces would be all that stays. */
static enum err_code carry_row(struct line_batch *b, struct row_draft *d,
                               const struct draft_series *s, struct err *e)
{
    size_t size = b->text_size;
    for (size_t i = 0; i < d->column_count; i++) {
        struct pending p = {.column = d->columns[i]};
        if (row_draft_get(d, p.column, s->row_last, &p.word, &p.text)) {
            b->carried = mem_grow(b->carried, &b->carried_capacity, b->carried_count + 1, sizeof p);
            b->carried[b->carried_count++] = p;
            size += p.text.size;
        }
    }
    enum err_code code = check_row_size(size, e);
    if (code == ERR_OK) {
        row_draft_remove(d, s);
    }
    return code;
}

static enum err_code store_row(struct line_batch *b, const struct line_series *s, int64_t time,
                               struct err *e)
{
    struct line_table *t = s->table;
    struct row_draft *d = &t->draft;
    bool goes_on = row_draft_goes_on(d, s->draft, time);
    size_t size = row_draft_size_with(d, s->draft, b->width, b->text_size);
    enum err_code code = ERR_OK;
    b->carried_count = 0;
    if (goes_on && d->row_count == 1) { /* nothing else is in the request: it grows */
        code = check_row_size(size, e);
    } else if (d->row_count > 0 && (size > b->options.size_max || row_draft_is_full(d))) {
        code = goes_on ? carry_row(b, d, s->draft, e) : ERR_OK;
        if (code == ERR_OK) {
            put_write(b, t);
        }
    }
    if (code != ERR_OK) {
        return code;
    }
    size_t row = row_draft_row(d, s->draft, time);
    for (size_t i = 0; i < b->carried_count; i++) {
        row_draft_put(d, b->carried[i].column, row, b->carried[i].word, b->carried[i].text);
    }
    for (size_t i = 0; i < b->pending_count; i++) {
        row_draft_put(d, b->pending[i].column, row, b->pending[i].word, b->pending[i].text);
    }
    line_limits_keep(&b->room);
    return ERR_OK;
}

/* ERR_STATE: the batch is full, and this line for the next one. Lines of one row stay together,
 * unless others that are refused among them take as much again. */
static enum err_code read_line(struct line_batch *b, struct line_reader *r, struct err *e)
{
    struct line_series made = {0};
    size_t size = b->arena.size + b->size; /* without this line: a batch has one at least */
    bool full = size > LINE_BATCH_SIZE || r->series.data >= b->end;
    if (size > 2 * LINE_BATCH_SIZE) {
        return ERR_STATE;
    }
    line_limits_begin(&b->room);
    const struct line_series *s = find_series(b, r->series);
    bool new = s == NULL;
    enum err_code code = new ? new_series(b, r->series, &made, e) : ERR_OK;
    s = new ? &made : s;
    if (code == ERR_OK) {
        code = read_fields(b, s->table, r, e);
    }
    if (code == ERR_OK && s->table->draft.table == NULL && s->table->draft.row_total == 0) {
        code = line_limits_take_table(&b->room, e);
    }
    int64_t time = 0;
    if (code == ERR_OK && r->has_time) {
        code = line_value_time(r->time, b->options.unit_ns, s->table->unit_ns, &time, e);
    } else if (code == ERR_OK) {
        time = b->options.now_ns / s->table->unit_ns;
    }
    if (code == ERR_OK && full && !row_draft_goes_on(&s->table->draft, s->draft, time)) {
        code = ERR_STATE;
    }
    if (code != ERR_OK) {
        if (made.table != NULL) {
            row_draft_forget_tags(&made.table->draft, b->tag_mark);
        }
        return code;
    }
    if (new) {
        keep_series(b, r->series, s);
    }
    size = row_draft_size(&s->table->draft);
    code = store_row(b, s, time, e);
    b->size += row_draft_size(&s->table->draft) - size;
    return code;
}

/* --- what the catalog lacks --- */

static void put_changes(struct line_batch *b, const struct row_draft *d)
{
    if (b->changes.count == 0 && !catalog_has_database(b->catalog, d->database)) {
        struct buf *out = add_command(&b->changes, COMMAND_CREATE_DATABASE);
        wire_put_bytes(out, 1, d->database);
        wire_put_uint(out, 2, 1); /* if_not_exists */
    }
    struct buf body = {0};
    size_t at = 0;
    enum command_kind kind = COMMAND_CREATE_TABLE;
    while (row_draft_next_change(d, &at, &kind, &body)) {
        *add_command(&b->changes, kind) = body;
        body = (struct buf){0};
    }
}

static enum err_code check_database(const struct line_batch *b, struct err *e)
{
    struct bytes name = b->options.database;
    if (catalog_has_database(b->catalog, name)) {
        return ERR_OK;
    }
    if (!b->options.create) {
        return err_set(e, ERR_NOT_FOUND, "database not found: \"%.*s\"", shown(name),
                       (const char *)name.data);
    }
    return catalog_database_count(b->catalog) < LIMIT_DATABASES_MAX
               ? value_check_identifier("database", name, e)
               : err_set(e, ERR_RANGE, "at most %d databases are allowed", LIMIT_DATABASES_MAX);
}

static void refuse_line(struct line_batch *b, struct line_reader *r, struct err *e)
{
    size_t more = r->why == NULL ? 0 : line_swallowed(r);
    if (more > 0) {
        (void)err_wrap(e, "with %zu lines behind it (a quote may be missing)", more);
    }
    if (b->options.refused != NULL) {
        b->options.refused(b->options.context, r->number, e->text);
    }
    b->counts.lines += more;
    b->counts.refused += more + 1;
    if (b->counts.refused == more + 1) {
        b->counts.reason = *e;
        (void)err_wrap(&b->counts.reason, "line %llu", (unsigned long long)r->number);
    }
}

static void read_lines(struct line_batch *b, struct bytes text)
{
    struct line_reader r;
    line_reader_init(&r, text);
    if (b->counts.size > 0) {
        line_reader_go_to(&r, text.data + b->counts.size, b->counts.number);
    }
    b->end = text.data + (b->options.end == 0 ? text.size : b->options.end);
    enum err_code code = ERR_OK;
    while (code != ERR_STATE && line_next(&r)) {
        struct err why;
        code = read_line(b, &r, &why);
        b->counts.lines += code != ERR_STATE ? 1 : 0;
        if (code != ERR_OK && code != ERR_STATE) {
            refuse_line(b, &r, &why);
        }
    }
    b->counts.size = code == ERR_STATE ? (size_t)(r.series.data - text.data) : text.size;
    b->counts.number = r.number;
}

/* Commands are all that is kept: they may wait for long. */
static void end_tables(struct line_batch *b)
{
    for (size_t i = 0; i < b->table_count; i++) {
        struct line_table *t = b->tables[i];
        if (t->draft.row_total > 0) {
            put_changes(b, &t->draft);
        }
        if (t->draft.row_count > 0) {
            put_write(b, t);
        }
        row_draft_deinit(&t->draft);
        index_map_deinit(&t->columns);
        mem_free(t->order);
    }
    b->table_count = 0;
    index_map_deinit(&b->table_map);
    index_map_deinit(&b->series_map);
    arena_deinit(&b->arena);
}

enum err_code line_batch_read(struct line_batch *b, const struct catalog *catalog,
                              const struct line_options *options, struct bytes text, struct err *e)
{
    free_commands(&b->changes);
    free_commands(&b->writes);
    b->size = 0;
    b->catalog = catalog;
    b->options = *options;
    b->options.size_max = options->size_max == 0 ? REQUEST_SIZE_MAX : options->size_max;
    b->counts = options->before;
    line_limits_init(&b->room, catalog, text.size - options->before.size);
    enum err_code code = check_database(b, e);
    if (code == ERR_OK) {
        read_lines(b, text);
        end_tables(b);
    }
    return code;
}
