/* SPDX-License-Identifier: Apache-2.0 */
/* Converts line protocol text, or the points of another parser, into catalog changes and write
 * requests. line_batch.h describes the rules. */
#include "ingest/lines/line_batch.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/utf8.h"
#include "ingest/lines/line_account.h"
#include "ingest/lines/line_fields.h"
#include "ingest/lines/line_series.h"
#include "ingest/lines/line_value.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "tsdb/apply/loss_account.h"
#include "tsdb/catalog/schema_rules.h"
#include "tsdb/store/extent.h"
#include "tsdb/store/parsed_write.h"

enum {
    REQUEST_SIZE_MAX = LIMIT_ENTRY_SIZE_MAX - 64 * LIMIT_KIB,
    /* A row with more text may not fit in any request. */
    ROW_TEXT_SIZE_MAX = LIMIT_MESSAGE_SIZE_MAX - LIMIT_MIB,
};

_Static_assert(ROW_TEXT_SIZE_MAX < LINE_BATCH_SIZE / 4, "a row of many lines ends within a batch");

struct command_list {
    struct line_command *items;
    size_t count;
    size_t capacity;
};

struct line_batch {
    struct line_options options;
    const struct line_source *source; /* the source that is being read */
    struct line_tables tables;
    struct line_series_map series;
    struct line_fields fields; /* fields of the current line */
    struct line_cell *carried; /* values of a row that moves into the next request */
    size_t carried_count;
    size_t carried_capacity;
    size_t size;        /* approximate bytes of the buffered rows and encoded writes */
    const uint8_t *end; /* text position at which the next batch starts */
    struct line_counts counts;
    struct line_account account;
    const struct line_table *table; /* table of the current line, or NULL */
    struct command_list changes;
    struct command_list writes;
    struct line_span *spans;
    size_t span_count;
    size_t span_capacity;
};

/* --- opening, closing and accessors --- */

static void free_commands(struct command_list *l)
{
    for (size_t i = 0; i < l->count; i++) {
        buf_deinit(&l->items[i].body);
        parsed_write_close(l->items[i].parsed);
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
    line_tables_deinit(&b->tables);
    line_fields_deinit(&b->fields);
    write_tally_deinit(&b->account.tally);
    mem_free(b->carried);
    mem_free(b->spans);
    mem_free(b->changes.items);
    mem_free(b->writes.items);
    mem_free(b);
}

const struct line_counts *line_batch_counts(const struct line_batch *b)
{
    return &b->counts;
}

const struct write_tally *line_batch_tally(const struct line_batch *b)
{
    return &b->account.tally;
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

const struct line_span *line_batch_spans(const struct line_batch *b, size_t *count)
{
    *count = b->span_count;
    return b->spans;
}

void line_batch_move_write(struct line_batch *b, size_t from, size_t to)
{
    CHECK(to <= from);
    CHECK(from < b->writes.count);
    struct line_command *items = b->writes.items;
    struct line_command moved = items[from];
    memmove(items + to + 1, items + to, (from - to) * sizeof moved);
    items[to] = moved;
}

void line_batch_drop_writes(struct line_batch *b)
{
    free_commands(&b->writes);
}

void line_batch_parse_writes(struct line_batch *b, const struct catalog *catalog)
{
    for (size_t i = 0; i < b->writes.count && b->changes.count == 0; i++) {
        struct line_command *c = &b->writes.items[i];
        CHECK(c->parsed == NULL);
        if (parsed_write_open(catalog, buf_bytes(&c->body), &c->parsed, NULL) == ERR_OK &&
            parsed_write_is_bulky(c->parsed)) {
            parsed_write_close(line_batch_take_parsed(b, i));
        }
    }
}

void line_batch_compare_writes(struct line_batch *b)
{
    line_account_compare_whole(&b->account, b->writes.items);
}

struct parsed_write *line_batch_take_parsed(struct line_batch *b, size_t place)
{
    CHECK(place < b->writes.count);
    struct parsed_write *parsed = b->writes.items[place].parsed;
    b->writes.items[place].parsed = NULL;
    return parsed;
}

void line_batch_append(struct line_batch *b, struct line_batch *next)
{
    struct command_list *l = &b->writes;
    CHECK(next->changes.count == 0);
    CHECK(next->counts.refused == 0);
    CHECK(next->span_count == 0);
    for (size_t i = 0; i < next->writes.count; i++) {
        l->items = mem_grow(l->items, &l->capacity, l->count + 1, sizeof *l->items);
        l->items[l->count++] = next->writes.items[i];
    }
    next->writes.count = 0;
    write_tally_merge(&b->account.tally, &next->account.tally);
    b->counts.lines += next->counts.lines;
    b->counts.size = next->counts.size;
    b->counts.uses_clock |= next->counts.uses_clock;
}

/* --- rows --- */

static enum err_code check_row_size(size_t size, struct err *e)
{
    return size <= ROW_TEXT_SIZE_MAX
               ? ERR_OK
               : err_set(e, ERR_RANGE, "the lines of this series and time take more than %d bytes",
                         ROW_TEXT_SIZE_MAX);
}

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

/* Moves the values that earlier lines put into the current row into the next request. A row must
 * not be split between requests, because ts.dedup.rule=discard would keep only the first piece. */
static enum err_code carry_row(struct line_batch *b, struct row_draft *d,
                               const struct draft_series *s, struct err *e)
{
    size_t size = b->fields.text_size;
    for (size_t i = 0; i < d->column_count; i++) {
        struct line_cell p = {.column = d->columns[i]};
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
    size_t size = row_draft_size_with(d, s->draft, b->fields.width, b->fields.text_size);
    enum err_code code = ERR_OK;
    enum write_reason loss =
        goes_on ? line_account_judge_join(&b->account, s, &b->fields) : WRITE_REASON_COUNT;
    b->carried_count = 0;
    /* The request has only this row, so it may exceed the usual size. */
    if (goes_on && d->row_count == 1) {
        code = check_row_size(size, e);
    } else if (d->row_count > 0 &&
               (size > b->options.size_max || row_draft_is_full(d, b->fields.count))) {
        code = goes_on ? carry_row(b, d, s->draft, e) : ERR_OK;
        if (code == ERR_OK) {
            put_write(b, t);
        }
    }
    if (code != ERR_OK) {
        return code;
    }
    line_account_take(&b->account, s, time, goes_on, loss);
    size_t row = row_draft_row(d, s->draft, time);
    for (size_t i = 0; i < b->carried_count; i++) {
        row_draft_put(d, b->carried[i].column, row, b->carried[i].word, b->carried[i].text);
    }
    for (size_t i = 0; i < b->fields.count; i++) {
        const struct line_cell *cell = &b->fields.cells[i];
        if (!row_draft_append(d, cell->column, row, cell->word)) {
            row_draft_put(d, cell->column, row, cell->word, cell->text);
        }
    }
    line_limits_keep(&b->tables.limits);
    return ERR_OK;
}

/* Returns whether options.left_out excludes this time of table 't'. 't' is NULL for a new table. */
static bool is_left_out(const struct line_batch *b, const struct table *t, int64_t time)
{
    if (b->options.left_out == NULL || t == NULL) {
        return false;
    }
    const struct extent *x = extents_find(b->options.left_out, t->id);
    return x != NULL && time >= x->time_first && time <= x->time_last;
}

static enum err_code convert_time(const struct line_batch *b, const struct line_table *t,
                                  int64_t written, int64_t *time, struct err *e)
{
    written = b->options.guesses_unit ? line_value_guess_ns(written) : written;
    enum err_code code = line_value_time(written, b->options.unit_ns, t->unit_ns, time, e);
    return code == ERR_OK && b->options.future.refuses
               ? future_rule_check(&b->options.future, *time, t->unit_ns, e)
               : code;
}

/* Checks the size of the current line's row. For the first row of a new table, also checks the
 * limit on tables. */
static enum err_code check_row(struct line_batch *b, const struct line_table *t, struct err *e)
{
    enum err_code code = check_row_size(b->fields.text_size, e);
    bool is_first = t->draft.table == NULL && t->draft.row_total == 0;
    return code == ERR_OK && is_first ? line_limits_take_table(&b->tables.limits, e) : code;
}

static enum err_code count_row(struct line_batch *b, const struct line_series *s, int64_t time,
                               struct err *e)
{
    size_t size = row_draft_size(&s->table->draft);
    enum err_code code = store_row(b, s, time, e);
    b->size += row_draft_size(&s->table->draft) - size;
    return code;
}

/* Reads one line into the batch. ERR_STATE: the batch is full, and the line belongs to the next
 * batch. The lines of one row stay together, unless refused lines among them grow the batch to
 * twice its size limit. ERR_UNSUPPORTED: only SQL can write the line's table. */
static enum err_code read_line(struct line_batch *b, struct line_reader *r, struct err *e)
{
    struct line_series made = {0};
    /* Excludes this line, so that a batch always takes at least one line. */
    size_t size = b->tables.arena.size + b->size;
    bool full = size > LINE_BATCH_SIZE || r->series.data >= b->end;
    if (size > 2 * LINE_BATCH_SIZE) {
        return ERR_STATE;
    }
    line_limits_begin(&b->tables.limits);
    b->fields.type_conflict = false;
    const struct line_series *s = line_series_find(&b->series, r->series);
    bool new = s == NULL;
    enum err_code code =
        new ? line_series_read(&b->series, &b->tables, r->series, &made, e) : ERR_OK;
    if (new) {
        s = &made;
    }
    b->table = s->table;
    if (code == ERR_OK) {
        code = line_fields_read(&b->fields, &b->tables, s->table, r, e);
    }
    if (code == ERR_OK) {
        code = check_row(b, s->table, e);
    }
    int64_t time = 0;
    if (code == ERR_OK && r->has_time) {
        code = convert_time(b, s->table, r->time, &time, e);
    } else if (code == ERR_OK) {
        time = b->options.now_ns / s->table->unit_ns;
    }
    if (code == ERR_OK && full && !row_draft_goes_on(&s->table->draft, s->draft, time)) {
        code = ERR_STATE;
    }
    if (code != ERR_OK || is_left_out(b, s->table->draft.table, time)) {
        line_series_forget(&b->series, &made);
        return code;
    }
    b->counts.uses_clock |= !r->has_time;
    if (new) {
        line_series_keep(&b->series, &b->tables, r->series, s);
    }
    return count_row(b, s, time, e);
}

/* Like read_line(), for a point from a line_source. */
static enum err_code take_point(struct line_batch *b, struct line_table *t,
                                const struct line_point *p, struct err *e)
{
    size_t size = b->tables.arena.size + b->size;
    bool full = size > LINE_BATCH_SIZE || (b->options.end > 0 && p->offset >= b->options.end);
    if (size > 2 * LINE_BATCH_SIZE) {
        return ERR_STATE;
    }
    line_limits_begin(&b->tables.limits);
    const struct line_series *known = line_series_find(&b->series, p->series);
    struct line_series made = {.table = known == NULL ? t : NULL};
    const struct line_series *s = known == NULL ? &made : known;
    enum err_code code =
        known == NULL ? line_series_take(&b->series, &b->tables, p, &made, e) : ERR_OK;
    if (code == ERR_OK) {
        code = line_fields_take(&b->fields, &b->tables, t, p, e);
    }
    if (code == ERR_OK) {
        code = check_row(b, t, e);
    }
    int64_t time = 0;
    if (code == ERR_OK) {
        code = convert_time(b, t, p->time, &time, e);
    }
    if (code == ERR_OK && full && !row_draft_goes_on(&t->draft, s->draft, time)) {
        code = ERR_STATE;
    }
    if (code != ERR_OK || is_left_out(b, t->draft.table, time)) {
        line_series_forget(&b->series, &made);
        return code;
    }
    b->counts.uses_clock |= p->uses_clock;
    if (known == NULL) {
        line_series_keep(&b->series, &b->tables,
                         p->is_canonical ? p->series : arena_copy(&b->tables.arena, p->series), s);
    }
    if (b->source->keep != NULL) {
        b->source->keep(b->source->self);
    }
    return count_row(b, s, time, e);
}

/* --- creating missing databases, tables and columns --- */

static void put_database(struct line_batch *b)
{
    if (b->changes.count == 0 && !catalog_has_database(b->tables.catalog, b->options.database)) {
        struct buf *out = add_command(&b->changes, COMMAND_CREATE_DATABASE);
        wire_put_bytes(out, PB_CREATE_DATABASE_REQUEST_DATABASE, b->options.database);
        wire_put_uint(out, PB_CREATE_DATABASE_REQUEST_IF_NOT_EXISTS, 1);
    }
}

/* Reserves a table with the columns and tags of an encoded TableDefinition. */
static enum err_code reserve_table(struct line_limits *limits, struct bytes definition,
                                   struct err *e)
{
    struct cursor c = cursor_of(definition);
    struct wire_field f;
    enum err_code code = ERR_OK;
    line_limits_begin(limits);
    while (code == ERR_OK && wire_next(&c, &f)) {
        if (f.number == PB_TABLE_DEFINITION_COLUMNS || f.number == PB_TABLE_DEFINITION_TAGS) {
            code = limits->taken.tables == 0 ? line_limits_take_table(limits, e)
                                             : line_limits_take_column(limits, e);
        }
    }
    if (code == ERR_OK) {
        line_limits_keep(limits);
    }
    return code;
}

/* Returns false if a quota forbids the table. A limit of the cluster is not the sender's fault, so
 * it is left to the log, and the sender retries. */
static bool put_defined_table(struct line_batch *b, struct err *e)
{
    struct buf definition = {0};
    wire_put_bytes(&definition, PB_TABLE_DEFINITION_DATABASE, b->options.database);
    wire_put_bytes(&definition, PB_TABLE_DEFINITION_TABLE, b->source->table);
    b->source->define(b->source->self, &definition);
    bool is_allowed = reserve_table(&b->tables.limits, buf_bytes(&definition), e) != ERR_RANGE;
    if (is_allowed) {
        put_database(b);
        wire_put_bytes(add_command(&b->changes, COMMAND_CREATE_TABLE),
                       PB_CREATE_TABLE_REQUEST_DEFINITION, buf_bytes(&definition));
    }
    buf_deinit(&definition);
    return is_allowed;
}

static void put_changes(struct line_batch *b, const struct row_draft *d)
{
    put_database(b);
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
    if (catalog_has_database(b->tables.catalog, name)) {
        return ERR_OK;
    }
    if (!b->options.create) {
        return err_set(e, ERR_NOT_FOUND, "database not found: \"%.*s\"", line_table_shown(name),
                       (const char *)name.data);
    }
    return catalog_database_count(b->tables.catalog) < LIMIT_DATABASES_MAX
               ? schema_check_database(CLUSTER_VERSION_MIN, name, e)
               : err_set(e, ERR_RANGE, "at most %d databases are allowed", LIMIT_DATABASES_MAX);
}

size_t line_batch_count_refused(struct line_reader *r, struct err *e)
{
    size_t more = r->why == NULL ? 0 : line_swallowed(r);
    /* In some code pages, the second byte of a character can look like a backslash. */
    if (r->why != NULL &&
        !utf8_is_valid(bytes_of(r->series.data, (size_t)(line_end(r) - r->series.data)))) {
        (void)err_set(e, ERR_INVALID, UTF8_REFUSAL);
    }
    if (more > 0) {
        (void)err_wrap(e, "with %zu lines after it (a quote may be missing)", more);
    }
    return more + 1;
}

static void refuse_lines(struct line_batch *b, uint64_t number, size_t count, const struct err *e)
{
    if (b->options.refused != NULL) {
        b->options.refused(b->options.context, number, e);
    }
    /* The start of a malformed line may be any text, so the account names only tables that exist. */
    bool exists = b->table != NULL && b->table->draft.table != NULL;
    write_tally_add(&b->account.tally, exists ? b->table->draft.name : (struct bytes){0},
                    loss_account_reason_of_refusal(e->cause, b->fields.type_conflict), count,
                    b->fields.type_conflict ? b->fields.conflict_column : (struct bytes){0});
    b->counts.lines += count;
    b->counts.refused += count;
    if (b->counts.refused == count) {
        b->counts.reason = *e;
        b->counts.type_conflict = b->fields.type_conflict;
        (void)err_wrap(&b->counts.reason, "line %llu", (unsigned long long)number);
    }
}

static struct line_span span_of(struct line_reader *r, struct bytes text)
{
    size_t end = (size_t)(line_end(r) - text.data);
    return (struct line_span){(size_t)(r->series.data - text.data), end + (end < text.size ? 1 : 0),
                              r->number};
}

static void add_to_spans(struct line_batch *b, struct line_span span)
{
    if (b->span_count > 0 && b->spans[b->span_count - 1].end == span.start) {
        b->spans[b->span_count - 1].end = span.end;
        return;
    }
    b->spans = mem_grow(b->spans, &b->span_capacity, b->span_count + 1, sizeof *b->spans);
    b->spans[b->span_count++] = span;
}

static void read_lines(struct line_batch *b, struct bytes text)
{
    struct line_reader r;
    line_reader_init(&r, text);
    if (b->counts.size > 0) {
        line_reader_go_to(&r, text.data + b->counts.size, b->counts.number);
    }
    b->end = text.data + (b->options.end == 0 ? text.size : b->options.end);
    line_series_expect(&b->series, (size_t)(b->end - text.data) - b->counts.size);
    enum err_code code = ERR_OK;
    while (code != ERR_STATE && line_next(&r)) {
        struct err why;
        code = read_line(b, &r, &why);
        if (code == ERR_OK) {
            b->counts.lines++;
        } else if (code == ERR_UNSUPPORTED) {
            add_to_spans(b, span_of(&r, text));
        } else if (code != ERR_STATE) {
            size_t count = line_batch_count_refused(&r, &why);
            refuse_lines(b, r.number, count, &why);
        }
    }
    b->counts.size = code == ERR_STATE ? (size_t)(r.series.data - text.data) : text.size;
    b->counts.number = r.number;
}

static void take_points(struct line_batch *b, struct line_table *t)
{
    const struct line_source *source = b->source;
    struct line_point point = {0};
    struct err why;
    for (;;) {
        enum line_step step = source->next(source->self, &point, &why);
        b->fields.type_conflict = point.is_type_conflict;
        b->fields.conflict_column = point.bad_column;
        if (step == LINE_DONE) {
            return;
        }
        enum err_code code = step == LINE_BAD ? ERR_INVALID : take_point(b, t, &point, &why);
        if (code == ERR_STATE) {
            if (source->stop != NULL) {
                source->stop(source->self);
            }
            b->counts.size = point.offset;
            return;
        }
        if (code == ERR_OK) {
            b->counts.lines++;
            write_tally_add_doubts(&b->account.tally, source->table, point.doubts, 1);
        } else {
            refuse_lines(b, point.number, 1, &why);
        }
    }
}

/* Fast path that lets the source encode all its points as write requests itself. Returns false if
 * some point may have to be refused, skipped, or left for the next batch. */
static bool take_whole(struct line_batch *b, struct line_table *t, size_t start)
{
    const struct line_source *source = b->source;
    int64_t latest = 0;
    struct err why;
    if (source->fits_whole == NULL || t->draft.table == NULL || b->tables.limits.series_counted ||
        b->options.left_out != NULL || b->counts.size > LINE_BATCH_SIZE ||
        (b->options.end > 0 && b->options.end < source->end) ||
        !source->fits_whole(source->self, t->draft.table, &latest) ||
        convert_time(b, t, latest, &latest, &why) != ERR_OK) {
        return false;
    }
    size_t first = b->writes.count;
    for (size_t at = start; at < source->end;) {
        struct buf *body = add_command(&b->writes, COMMAND_WRITE);
        at += source->put_request(source->self, t->draft.table, at, b->options.size_max, body);
        b->size += body->size;
    }
    b->account.whole = (struct whole_writes){t->draft.table, first, b->writes.count - first};
    b->counts.lines += source->end - start;
    t->line_count += source->end - start;
    return true;
}

static void refuse_points(struct line_batch *b, const struct err *why)
{
    struct line_point point;
    struct err own;
    while (b->source->next(b->source->self, &point, &own) != LINE_DONE) {
        refuse_lines(b, point.number, 1, why);
    }
}

static enum err_code read_source(struct line_batch *b, size_t start, size_t end, struct err *e)
{
    const struct line_source *source = b->source;
    struct line_table *t = NULL;
    struct err why = {0};
    b->table = NULL;
    b->fields.type_conflict = false;
    enum err_code code = line_tables_find(&b->tables, source->table, &t, &why);
    if (code == ERR_UNSUPPORTED) {
        add_to_spans(b, (struct line_span){.start = start, .end = end});
        return ERR_OK;
    }
    if (code == ERR_OK && t->draft.table == NULL && source->define == NULL) {
        row_draft_name_time(&t->draft, source->time_name);
        code = schema_check_name(CLUSTER_VERSION_MIN, "time", source->time_name, &why);
    }
    if (code != ERR_OK) {
        return err_set_caused(e, code, why.cause, "%s", why.text);
    }
    b->table = t;
    source->start(source->self, t->draft.table, start);
    if (t->draft.table == NULL && source->define != NULL) {
        if (!put_defined_table(b, &why)) {
            refuse_points(b, &why);
        }
    } else if (!take_whole(b, t, start)) {
        line_series_expect(&b->series, b->counts.size - start);
        take_points(b, t);
    }
    return ERR_OK;
}

/* Reads the points of all sources. An error that concerns a table fails the whole input. */
static enum err_code read_points(struct line_batch *b, size_t text_size, struct err *e)
{
    size_t start = b->counts.size;
    enum err_code code = ERR_OK;
    b->tables.is_literal = true;
    b->counts.size = text_size;
    for (b->source = b->options.source;
         b->source != NULL && code == ERR_OK && b->counts.size == text_size;
         b->source = b->source->following) {
        size_t end = b->source->following != NULL ? b->source->end : text_size;
        if (start < end || b->source->following == NULL) {
            code = read_source(b, start, end, e);
            start = end;
        }
    }
    return code;
}

/* Encodes the remaining commands and frees the parsing state, because the commands may wait for a
 * long time. */
static void end_tables(struct line_batch *b)
{
    for (size_t i = 0; i < b->tables.count; i++) {
        struct line_table *t = b->tables.items[i];
        if (t->draft.row_total > 0) {
            put_changes(b, &t->draft);
        }
        if (t->draft.row_count > 0) {
            put_write(b, t);
        }
        line_account_end_table(&b->account, t, b->writes.items, b->writes.count);
    }
    line_series_clear(&b->series);
    line_tables_end(&b->tables);
}

enum err_code line_batch_read(struct line_batch *b, const struct catalog *catalog,
                              const struct line_options *options, struct bytes text, struct err *e)
{
    free_commands(&b->changes);
    free_commands(&b->writes);
    write_tally_deinit(&b->account.tally);
    b->account = (struct line_account){.catalog = catalog, .options = &b->options};
    b->size = 0;
    b->span_count = 0;
    b->options = *options;
    b->options.size_max = options->size_max == 0 ? REQUEST_SIZE_MAX : options->size_max;
    b->options.now_ns -= options->now_ns % options->unit_ns;
    b->counts = options->before;
    line_tables_begin(&b->tables, catalog, options->database, options->create,
                      &options->series_limits, text.size);
    b->tables.has_stored_names = options->has_stored_names || options->source != NULL;
    enum err_code code = check_database(b, e);
    if (code == ERR_OK && options->source != NULL) {
        code = read_points(b, text.size, e);
    } else if (code == ERR_OK) {
        read_lines(b, text);
    }
    end_tables(b);
    CHECK(b->counts.refused <= b->counts.lines);
    CHECK(b->counts.size <= text.size);
    return code;
}
