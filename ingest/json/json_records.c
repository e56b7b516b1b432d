/* SPDX-License-Identifier: Apache-2.0 */
/* Maps JSON documents to records. It flattens nested objects, converts each member for its column,
 * and gives a record without a timestamp its time of arrival. */
#include "ingest/json/json_records.h"

#include <stdio.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/text/calendar.h"
#include "ingest/json/json_parts.h"
#include "ingest/lines/line_table.h"
#include "ingest/lines/line_value.h"
#include "tsdb/apply/loss_account.h"
#include "tsdb/catalog/table_field.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/catalog/written_name.h"

enum { MICROSECOND_NS = 1000, STORED_DIGITS_MAX = 9 };

_Static_assert(JSON_DOCUMENTS_MAX <= UINT64_MAX >> JSON_DOCUMENT_SHIFT, "a position has room");

/* A read position, with all state needed to resume at the next record. */
struct place {
    size_t document;
    size_t size_before;  /* total bytes of the preceding documents */
    size_t record_count; /* records read so far, across all documents */
    struct json_stream stream;
    int64_t clock_ns; /* the earliest time that the next record without a timestamp may get */
};

/* Identifies the first record that was assigned a given arrival time within a series. */
struct claim {
    uint64_t hash;
    uint64_t position;
};

struct json_records {
    const struct json_request *request;
    int64_t now_ns;
    struct time_zone *zone;
    struct buf time_name;
    bool has_tag[LIMIT_TAGS_MAX]; /* for each tag name in the request: whether any record had it */
    struct place *stops;
    size_t stop_count;
    size_t stop_capacity;
    struct index_map claims;
    struct arena claim_arena;
    struct json_findings findings;

    /* Reset by json_records_start(): */
    struct json_columns columns;
    struct json_values values;
    /* Nanoseconds per unit of the time column; 0: the arrival time is not used for it. */
    int64_t clock_unit_ns;
    /* Nanoseconds per unit of a replacing table's key timestamp; otherwise 0. */
    int64_t key_unit_ns;
    struct place place;

    /* State of the last record read: */
    struct place before;
    struct json_record parsed;
    struct json_row *row;
    struct sql_record_value *items;
    size_t item_capacity;
    struct json_column **fresh; /* the record's new columns, which have no type yet */
    size_t fresh_count;
    size_t fresh_capacity;
    struct json_column *twins; /* the first column with a 'twin_value' */
    struct buf series;
    bool has_time_value;
    bool has_good_field;
    /* Why the record's last bad field was dropped; the code is ERR_OK if none was. */
    struct err dropped;
};

struct json_position json_position_of(uint64_t position)
{
    return (struct json_position){
        .document = (uint32_t)(position >> JSON_DOCUMENT_SHIFT),
        .number = (position >> JSON_LINE_BITS) & ((UINT64_C(1) << JSON_NUMBER_BITS) - 1),
        .line = position & ((UINT64_C(1) << JSON_LINE_BITS) - 1),
    };
}

/* --- opening and closing --- */

static enum err_code read_format(struct bytes name, struct json_values *v, struct err *e)
{
    static const char *const names[] = {[TIME_AUTO] = "",
                                        [TIME_EPOCH_S] = "s",
                                        [TIME_EPOCH_MS] = "ms",
                                        [TIME_EPOCH_US] = "us",
                                        [TIME_EPOCH_NS] = "ns"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (bytes_equal(name, bytes_str(names[i]))) {
            v->time_format.kind = (enum time_kind)i;
            return ERR_OK;
        }
    }
    char text[TIME_TEXT_PATTERN_SIZE] = "";
    struct time_format format = {.kind = TIME_AUTO};
    if (name.size < sizeof text) {
        memcpy(text, name.data, name.size);
    }
    if (strlen(text) != name.size || time_text_format(text, &format, e) != ERR_OK) {
        return err_set(e, ERR_INVALID,
                       "the unit of the times must be one of s, ms, us, ns. A time format is ymd, "
                       "dmy, mdy, serial, or a pattern such as %%d.%%m.%%Y");
    }
    if (format.kind <= TIME_EPOCH_NS) {
        v->time_format.kind = format.kind;
    } else {
        v->date_format = format;
    }
    return ERR_OK;
}

static enum err_code open_zone(struct json_records *j, struct io *io, struct err *e)
{
    struct bytes name = j->request->time_zone;
    char text[TIME_ZONE_NAME_SIZE_MAX + 1];
    if (name.size == 0) {
        return ERR_OK;
    }
    (void)snprintf(text, sizeof text, "%.*s", line_table_shown(name), (const char *)name.data);
    if (time_text_open_zone(io, text, &j->zone, e) != ERR_OK) {
        e->code = ERR_INVALID;
        return ERR_INVALID;
    }
    j->values.time_format.zone = j->zone;
    return ERR_OK;
}

static enum err_code name_time(struct json_records *j, struct err *e)
{
    struct bytes field = j->request->time_field;
    if (field.size > LIMIT_SCHEMA_NAME_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "the name of the time has %zu bytes, at most %d are allowed",
                       field.size, LIMIT_SCHEMA_NAME_SIZE_MAX);
    }
    buf_put_bytes(&j->time_name, field.size > 0 ? field : bytes_str("time"));
    for (size_t i = 0; i < j->time_name.size; i++) {
        j->time_name.data[i] = j->time_name.data[i] == '.' ? '_' : j->time_name.data[i];
    }
    return ERR_OK;
}

enum err_code json_records_open(const struct json_request *request, struct io *io, int64_t now_ns,
                                struct json_records **out, struct err *e)
{
    for (size_t i = 0; i < request->document_count; i++) {
        CHECK(request->documents[i].text.size <= JSON_DOCUMENT_SIZE_MAX);
    }
    struct json_records *j = mem_zalloc(sizeof *j);
    j->request = request;
    j->now_ns = now_ns;
    j->values.io = io;
    if (json_options_read(request, &j->values.options, e) != ERR_OK ||
        read_format(request->time_unit, &j->values, e) != ERR_OK || open_zone(j, io, e) != ERR_OK ||
        name_time(j, e) != ERR_OK) {
        json_records_close(j);
        return ERR_INVALID;
    }
    *out = j;
    return ERR_OK;
}

void json_records_close(struct json_records *j)
{
    if (j == NULL) {
        return;
    }
    time_zone_close(j->zone);
    buf_deinit(&j->time_name);
    mem_free(j->stops);
    index_map_deinit(&j->claims);
    arena_deinit(&j->claim_arena);
    json_columns_deinit(&j->columns);
    arena_deinit(&j->values.arena);
    buf_deinit(&j->values.scratch);
    json_record_deinit(&j->parsed);
    mem_free(j->items);
    mem_free((void *)j->fresh);
    buf_deinit(&j->series);
    buf_deinit(&j->findings.row_keys);
    buf_deinit(&j->findings.series_keys);
    mem_free(j);
}

struct bytes json_records_time_name(const struct json_records *j)
{
    return buf_bytes(&j->time_name);
}

const struct bytes *json_records_absent_tag(const struct json_records *j)
{
    for (size_t i = 0; i < j->request->tag_name_count; i++) {
        if (!j->has_tag[i]) {
            return &j->request->tag_names[i];
        }
    }
    return NULL;
}

const struct json_findings *json_records_findings(const struct json_records *j)
{
    return &j->findings;
}

/* --- read positions --- */

/* Returns the unit, in ns, in which the arrival time fills the time column, or 0 if it does not. A
 * replacing table ignores a default such as now(), which would give all rows the same time. */
static int64_t find_clock_unit(const struct json_columns *c)
{
    const struct table *t = c->table;
    struct stored_index index;
    if (t == NULL || c->time == NULL || !table_find_field(t, c->time->name, &index)) {
        return t == NULL ? 1 : 0;
    }
    struct table_field field = table_field(t, index);
    if (!table_traits(t)->replaces_duplicates &&
        (!field.not_null || declared_has_default(field.declared))) {
        return 0;
    }
    if (table_has_row_ids(t)) {
        return c->time->target == JSON_TO_INTEGER ? 0 : 1;
    }
    int64_t unit_ns = table_time_unit_ns(t);
    if (table_has_counted_time(t) || field.declared->type_oid == 0 ||
        field.declared->modifier < 0) {
        return unit_ns;
    }
    int64_t declared_ns = 1;
    for (int32_t digits = field.declared->modifier; digits < STORED_DIGITS_MAX; digits++) {
        declared_ns *= 10;
    }
    return declared_ns > unit_ns ? declared_ns : unit_ns;
}

static size_t offset_of(const struct place *p)
{
    return p->size_before + p->stream.at;
}

static void enter_document(struct json_records *j, size_t index)
{
    struct place *p = &j->place;
    const struct json_request *r = j->request;
    p->size_before += p->stream.text.size;
    p->document = index;
    p->stream =
        json_stream_of(index < r->document_count ? r->documents[index].text : (struct bytes){0});
}

void json_records_start(struct json_records *j, const struct table *table, size_t offset)
{
    json_columns_start(&j->columns, j->request, table, buf_bytes(&j->time_name));
    int64_t unit_ns = line_value_unit(table == NULL ? ROW_DRAFT_PRECISION : table->precision);
    j->values.unit_ns = j->columns.is_plain ? unit_ns : 0;
    j->clock_unit_ns = find_clock_unit(&j->columns);
    bool has_key = table != NULL && table_traits(table)->replaces_duplicates &&
                   j->columns.time != NULL && j->columns.time->target == JSON_TO_INSTANT;
    j->key_unit_ns = has_key ? j->clock_unit_ns : 0;
    j->fresh_count = 0;
    j->place = (struct place){.clock_ns = INT64_MIN};
    enter_document(j, 0);
    for (size_t i = j->stop_count; offset_of(&j->place) != offset; i--) {
        CHECK(i > 0);
        j->place = j->stops[i - 1];
    }
}

void json_records_stop(struct json_records *j)
{
    j->stops = mem_grow(j->stops, &j->stop_capacity, j->stop_count + 1, sizeof *j->stops);
    j->stops[j->stop_count++] = j->before;
}

void json_records_keep(struct json_records *j)
{
    for (size_t i = 0; i < j->fresh_count; i++) {
        j->fresh[i]->target = j->fresh[i]->target_new;
    }
}

/* --- the values of a record --- */

static inline struct sql_record_value *
add_value(struct json_records *j, const struct json_column *c, enum sql_record_type type)
{
    struct sql_record_value *v = &j->items[j->row->record.value_count++];
    *v = (struct sql_record_value){.name = c->name, .type = type};
    return v;
}

/* Flags the record as suspicious for the write account. Only one column can be named per record, so
 * none is named if there are different reasons. */
static void add_doubt(struct json_records *j, enum write_reason reason, const struct json_column *c)
{
    struct write_doubts *doubts = &j->row->record.doubts;
    doubts->reasons |= write_reason_bit(reason);
    doubts->column = doubts->reasons == write_reason_bit(reason) ? c->name : bytes_str("");
}

static void add_tag(struct json_records *j, const struct json_column *c, struct bytes text)
{
    add_value(j, c, SQL_RECORD_TAG)->text = text;
    uint8_t *key = buf_extend(&j->series, (2 * sizeof(uint32_t)) + text.size);
    bytes_put_u32(key, c->id);
    bytes_put_u32(key + sizeof(uint32_t), (uint32_t)text.size);
    memcpy(key + (2 * sizeof(uint32_t)), text.data, text.size);
    if (c->renames_tag) {
        add_doubt(j, WRITE_REASON_TAG_RENAMED, c);
    }
    if (c->tag_name > 0) {
        j->has_tag[c->tag_name - 1] = true;
    }
}

static enum err_code add_constants(struct json_records *j, struct err *e)
{
    const struct json_document *d = &j->request->documents[j->place.document];
    for (size_t i = 0; i < d->tag_count; i++) {
        const struct json_tag *tag = &j->request->tags[d->tag_first + i];
        struct json_column *c = json_columns_find(&j->columns, tag->name, e);
        if (c == NULL) {
            return ERR_RANGE;
        }
        if (tag->value.size > LIMIT_STRING_SIZE_MAX) {
            return err_set(e, ERR_RANGE, "a tag has %zu bytes, at most %d are allowed",
                           tag->value.size, LIMIT_STRING_SIZE_MAX);
        }
        c->constant_by = j->row->record.position;
        c->constant = tag->value;
        add_tag(j, c, tag->value);
    }
    return ERR_OK;
}

/* Whether the member is parsed as a point in time. An integer time column stores a number
 * unchanged, unless both the column and the request specify a unit. */
static bool takes_instant(const struct json_records *j, const struct json_member *m)
{
    const struct table *t = j->columns.table;
    if (t == NULL || !table_has_integer_time(t)) {
        return t == NULL || !table_has_row_ids(t);
    }
    return table_time_unit_ns(t) != 0 &&
           (m->kind >= JSON_KIND_STRING || j->values.time_format.kind != TIME_AUTO ||
            json_times_have_format(&j->values));
}

static void note_fresh(struct json_records *j, struct json_column *c, enum sql_record_type type)
{
    c->target_new = type == SQL_RECORD_FLOAT    ? JSON_TO_DOUBLE
                    : type == SQL_RECORD_BOOL   ? JSON_TO_BOOL
                    : type == SQL_RECORD_STRING ? JSON_TO_TEXT
                                                : JSON_TO_INTEGER;
    j->fresh = (struct json_column **)mem_grow((void *)j->fresh, &j->fresh_capacity,
                                               j->fresh_count + 1, sizeof *j->fresh);
    j->fresh[j->fresh_count++] = c;
}

/* Flags a number that goes into a column whose type was guessed as text. Quoted digits are often an
 * id, so a string counts as a number only with a decimal point. */
static void check_guessed_text(struct json_records *j, const struct json_column *c,
                               const struct json_member *m, struct bytes text)
{
    enum json_kind kind = m->kind;
    bool may_be_reading = j->request->documents[j->place.document].is_untyped ||
                          (text.size > 0 && memchr(text.data, '.', text.size) != NULL);
    if (json_kind_is_number(kind) ||
        (may_be_reading && json_values_as_number(&j->values, &text, &kind))) {
        add_doubt(j, WRITE_REASON_NUMBER_AS_TEXT, c);
        write_name_copy(j->findings.text_column, c->name);
    }
}

static enum err_code add_field(struct json_records *j, struct json_column *c,
                               const struct json_member *m, struct err *e)
{
    struct sql_record_value *v = add_value(j, c, SQL_RECORD_NULL);
    if (m->kind == JSON_KIND_ARRAY && json_target_is_scalar(c->target)) {
        j->row->is_type_conflict = true;
        return err_set(e, ERR_INVALID, "it is an array, but the column's type is %s",
                       value_type_name(c->type));
    }
    if (json_values_convert(&j->values, m, c->target, v, e) != ERR_OK) {
        return ERR_INVALID;
    }
    if (c->target == JSON_TO_NEW) {
        c->type = line_value_type(json_records_line_type(v->type));
    }
    if (j->values.options.keeps_good_fields &&
        json_fit_check(&j->columns, c, v, j->values.io, e) != ERR_OK) {
        return ERR_INVALID;
    }
    if (c->target == JSON_TO_NEW) {
        note_fresh(j, c, v->type);
    }
    if (c->type == VALUE_STRING && c->is_guessed) {
        check_guessed_text(j, c, m, v->text);
    }
    j->has_good_field |= c != j->columns.time;
    return ERR_OK;
}

static void add_null(struct json_records *j, const struct json_column *c)
{
    if (!j->columns.is_plain && c->exists && c != j->columns.time) {
        (void)add_value(j, c, SQL_RECORD_NULL);
    }
}

/* Whether 'c' is neither the time nor a tag. Those identify the row, so no option may drop them or
 * make them null. */
static bool is_field(const struct json_records *j, const struct json_column *c)
{
    return !c->is_tag && c != j->columns.time;
}

static bool is_marker(struct json_records *j, const struct json_column *c,
                      const struct json_member *m)
{
    const struct json_options *o = &j->values.options;
    struct bytes text = {0};
    bool is_numeric = json_kind_is_number(m->kind) || json_target_is_scalar(c->target) ||
                      c->target == JSON_TO_NUMERIC;
    return (json_kind_is_string(m->kind) ||
            (o->marker_count > 0 && json_kind_is_number(m->kind))) &&
           is_field(j, c) && json_values_text(&j->values, m, &text, NULL) == ERR_OK &&
           (json_options_mean_null(o, text, c->target) ||
            (is_numeric && json_options_name_number(o, text)));
}

/* Drops the field that add_field() rejected, if the options allow it. The column gets a null,
 * because its default would invent a reading. */
static bool drop_field(struct json_records *j, const struct json_column *c, const struct err *why)
{
    if (!j->values.options.keeps_good_fields || !is_field(j, c) ||
        (c->exists && table_field(j->columns.table, c->index).not_null)) {
        return false;
    }
    CHECK(j->row->record.value_count > 0);
    j->row->record.value_count--;
    j->row->is_type_conflict = false;
    add_null(j, c);
    add_doubt(j, WRITE_REASON_FIELD_DROPPED, c);
    j->dropped = *why;
    return true;
}

/* Flags a time in 1970 as suspicious. The storage engine does not check this for an ordinary table,
 * whose time is a normal column. */
static void check_field_time(struct json_records *j, const struct json_column *c,
                             const struct json_member *m)
{
    int64_t time_ns = 0;
    struct err ignored;
    if (c->target == JSON_TO_INSTANT &&
        json_times_read(&j->values, m, &time_ns, &ignored) == ERR_OK &&
        (uint64_t)time_ns < loss_account_end_of_1970(1)) {
        add_doubt(j, WRITE_REASON_TIME_IN_1970, c);
    }
}

static enum err_code add_member(struct json_records *j, struct json_column *c,
                                const struct json_member *m, struct err *e)
{
    struct sql_record *record = &j->row->record;
    if (c == j->columns.time) {
        j->has_time_value = true;
        record->has_time = takes_instant(j, m);
        if (record->has_time) {
            enum err_code code = json_times_read(&j->values, m, &record->time, e);
            return code == ERR_OK && j->key_unit_ns > 1
                       ? json_times_round(&j->values.options, j->key_unit_ns, &record->time, e)
                       : code;
        }
        check_field_time(j, c, m);
    }
    if (c->is_tag) {
        if (m->kind >= JSON_KIND_ARRAY && c->target != JSON_TO_JSON) {
            return err_set(e, ERR_INVALID, "a tag must be a string, a number or a boolean");
        }
        bool is_time = !j->columns.is_plain && json_times_have_format(&j->values) &&
                       (c->target == JSON_TO_DATE || c->target == JSON_TO_INSTANT);
        struct sql_record_value tag = {0};
        enum err_code code =
            json_values_convert(&j->values, m, is_time ? c->target : JSON_TO_TEXT, &tag, e);
        if (code == ERR_OK) {
            add_tag(j, c, tag.text);
        }
        return code;
    }
    return add_field(j, c, m, e);
}

static enum err_code take_member(struct json_records *j, const struct json_key *key,
                                 const struct json_member *m, struct err *e)
{
    struct json_column *c = key->column;
    uint64_t position = j->row->record.position;
    if (c->constant_by == position && c != j->columns.time) {
        struct bytes text = {0};
        if (m->kind == JSON_KIND_NULL || (json_values_text(&j->values, m, &text, e) == ERR_OK &&
                                          bytes_equal(text, c->constant))) {
            return ERR_OK;
        }
        c = json_columns_suffixed(&j->columns, c->name, e);
        if (c == NULL) {
            return ERR_RANGE;
        }
    }
    if (c->filled_by == position) {
        return err_set(e, ERR_INVALID, "two fields would be stored as \"%.*s\": rename one of them",
                       line_table_shown(c->name), (const char *)c->name.data);
    }
    c->filled_by = position;
    if (c->twin != NULL && m->kind != JSON_KIND_NULL && m->kind < JSON_KIND_ARRAY) {
        c->twin_value = m;
        c->twin_next = j->twins;
        j->twins = c;
    }
    if (m->kind == JSON_KIND_NULL || is_marker(j, c, m)) {
        add_null(j, c);
        return ERR_OK;
    }
    if (add_member(j, c, m, e) == ERR_OK) {
        return ERR_OK;
    }
    (void)err_wrap(e, "field \"%.*s\"", line_table_shown(key->name), (const char *)key->name.data);
    j->row->bad_column = c->name;
    return drop_field(j, c, e) ? ERR_OK : ERR_INVALID;
}

/* A key that has become a tag identifies the series even if the request does not name it. It fills
 * its column too, which the writer's queries may read. A record may also give the tag itself. */
static enum err_code add_twins(struct json_records *j, struct err *e)
{
    uint64_t position = j->row->record.position;
    for (const struct json_column *c = j->twins; c != NULL; c = c->twin_next) {
        struct json_column *tag = json_columns_find(&j->columns, bytes_str(c->twin), e);
        if (tag == NULL || (tag->filled_by != position && tag->constant_by != position &&
                            add_member(j, tag, c->twin_value, e) != ERR_OK)) {
            return ERR_INVALID;
        }
    }
    return ERR_OK;
}

/* An object that is being flattened. */
struct level {
    struct json_key *key;
    /* The link to the predicted next key, as seen in the previous record. */
    struct json_key **expected;
    size_t end;
};

static enum err_code take_members(struct json_records *j, struct err *e)
{
    struct level levels[JSON_RECORD_DEPTH_MAX];
    struct level *l = levels;
    j->twins = NULL;
    *l = (struct level){&j->columns.root, &j->columns.root.first, j->parsed.member_count};
    for (size_t i = 0; i < j->parsed.member_count;) {
        const struct json_member *m = &j->parsed.members[i];
        while (l > levels && i == l->end) {
            l--;
        }
        struct json_key *key = *l->expected;
        if (key == NULL || key->written.size != m->key.size ||
            memcmp(key->written.data, m->key.data, m->key.size) != 0) {
            key = json_columns_key(&j->columns, l->key, m->key, e);
            *l->expected = key;
        }
        if (key == NULL) {
            return ERR_INVALID;
        }
        l->expected = &key->next;
        if (m->kind == JSON_KIND_OBJECT && !key->is_skipped &&
            key->column->target != JSON_TO_JSON && key->column->tag_name == 0) {
            *++l = (struct level){key, &key->first, m->end};
            i++;
        } else if (key->is_skipped || take_member(j, key, m, e) == ERR_OK) {
            i = m->end;
        } else {
            return ERR_INVALID;
        }
    }
    return add_twins(j, e);
}

/* --- keys --- */

/* Hashes a record's primary tags, independently of their order. */
static uint64_t hash_series(const struct json_records *j, const struct sql_record *r)
{
    const struct table *t = j->columns.table;
    uint64_t hash = 1;
    for (const struct sql_record_value *v = r->values; v < r->values + r->value_count; v++) {
        size_t place = v->type == SQL_RECORD_TAG ? table_find_tag(t, v->name, 0) : SIZE_MAX;
        if (v->type == SQL_RECORD_TAG &&
            (place == SIZE_MAX ? j->columns.is_plain || written_name_find(t, true, v->name) != NULL
                               : t->tags[place].primary)) {
            hash += (hash64(v->name) | 1) * hash64(v->text);
        }
    }
    return hash;
}

/* Hashes a record's time, in the unit of the time column. */
static uint64_t hash_time(const struct json_records *j, const struct sql_record *r)
{
    int64_t time = j->clock_unit_ns > 1 ? calendar_floor_div(r->time, j->clock_unit_ns) : r->time;
    for (size_t i = 0; !r->has_time && j->columns.time != NULL && i < r->value_count; i++) {
        if (bytes_equal(r->values[i].name, j->columns.time->name)) {
            time = (int64_t)r->values[i].word;
        }
    }
    return hash64(bytes_of(&time, sizeof time));
}

/* Stores 'key' at 'index', so that rereading a record overwrites its earlier key. */
static void set_key(struct buf *keys, size_t index, uint64_t key)
{
    while (keys->size <= index * sizeof key) {
        buf_put_u64(keys, 0);
    }
    bytes_put_u64(keys->data + (index * sizeof key), key);
}

/* Records the row and series hashes for a replacing table. A missing table is skipped, because its
 * records are read again after it is created. */
static void note_keys(struct json_records *j, const struct sql_record *r, bool is_good)
{
    const struct table *t = j->columns.table;
    if (t == NULL || !table_traits(t)->replaces_duplicates) {
        return;
    }
    uint64_t series = is_good ? hash_series(j, r) : 0;
    if (j->place.record_count < JSON_KEYS_MAX) {
        set_key(&j->findings.row_keys, j->place.record_count,
                is_good ? series + hash_time(j, r) : 0);
    }
    if (j->parsed.number == 1) {
        set_key(&j->findings.series_keys, j->place.document, series);
    }
}

/* --- the time of arrival --- */

static bool is_claim(const void *item, const void *key)
{
    return ((const struct claim *)item)->hash == *(const uint64_t *)key;
}

/* Rejects a second record of a series with the same arrival time. With a coarse time unit, records
 * cannot get consecutive times instead, because those would collide with the next request's. */
static enum err_code claim_time(struct json_records *j, const struct sql_record *r, struct err *e)
{
    CHECK(j->columns.table != NULL);
    uint64_t hash = hash_series(j, r) + hash_time(j, r);
    struct claim *claim = index_map_find(&j->claims, hash, is_claim, &hash);
    if (claim == NULL) {
        claim = arena_take(&j->claim_arena, sizeof *claim);
        *claim = (struct claim){hash, r->position};
        index_map_put(&j->claims, hash, claim);
    }
    return claim->position == r->position
               ? ERR_OK
               : err_set(e, ERR_INVALID,
                         "it has no time, and would replace a record of its series that arrived "
                         "with it: send times, or use a table with microseconds");
}

static enum err_code use_arrival(struct json_records *j, struct err *e)
{
    struct sql_record *r = &j->row->record;
    struct bytes named = j->request->time_field;
    int64_t unit_ns = j->clock_unit_ns;
    if (named.size > 0 && j->columns.time != NULL) {
        return err_set(e, ERR_INVALID, "the time is missing: the record has no field \"%.*s\"",
                       line_table_shown(named), (const char *)named.data);
    }
    if (unit_ns == 0) {
        return ERR_OK;
    }
    int64_t arrival_ns = j->values.arrival_ns;
    bool is_fine = unit_ns <= MICROSECOND_NS;
    if (is_fine && arrival_ns < j->place.clock_ns) {
        arrival_ns = j->place.clock_ns;
    }
    if (__builtin_mul_overflow(calendar_floor_div(arrival_ns, unit_ns), unit_ns, &r->time) ||
        r->time > INT64_MAX - unit_ns) {
        return err_set(e, ERR_RANGE, "the time of arrival is out of range");
    }
    j->place.clock_ns = r->time + unit_ns;
    r->has_time = true;
    j->row->uses_clock = true;
    return is_fine || !table_traits(j->columns.table)->replaces_duplicates ? ERR_OK
                                                                           : claim_time(j, r, e);
}

/* --- records --- */

static enum err_code map_record(struct json_records *j, struct err *e)
{
    /* A member with a twin gives two values. */
    size_t count =
        (2 * j->parsed.member_count) + j->request->documents[j->place.document].tag_count + 1;
    if (count > j->item_capacity) {
        j->items = mem_grow(j->items, &j->item_capacity, count, sizeof *j->items);
    }
    j->row->record.values = j->items;
    j->has_time_value = false;
    j->has_good_field = false;
    j->dropped.code = ERR_OK;
    int64_t arrival_ns = j->request->documents[j->place.document].arrival_ns;
    j->values.arrival_ns = arrival_ns == 0 ? j->now_ns : arrival_ns;
    arena_reset(&j->values.arena);
    buf_reset(&j->series);
    buf_put_u8(&j->series, 1);
    enum err_code code = add_constants(j, e);
    if (code == ERR_OK) {
        code = take_members(j, e);
    }
    if (code == ERR_OK && j->dropped.code != ERR_OK) {
        if (!j->has_good_field) {
            j->row->is_type_conflict = true;
            return err_set(e, ERR_INVALID, "%s", j->dropped.text);
        }
        j->findings.dropped = j->dropped;
    }
    j->row->series = buf_bytes(&j->series);
    return code == ERR_OK && !j->has_time_value ? use_arrival(j, e) : code;
}

enum json_step json_records_next(struct json_records *j, struct json_row *row, struct err *e)
{
    enum json_step step = JSON_STEP_END;
    j->fresh_count = 0;
    while (step == JSON_STEP_END && j->place.document < j->request->document_count) {
        j->before = j->place;
        step = json_stream_next(&j->place.stream, &j->parsed, e);
        if (step == JSON_STEP_END) {
            enter_document(j, j->place.document + 1);
        }
    }
    if (step == JSON_STEP_END) {
        return step;
    }
    *row = (struct json_row){
        .record = {.position = ((uint64_t)j->place.document << JSON_DOCUMENT_SHIFT) |
                               (j->parsed.number << JSON_LINE_BITS) | j->parsed.line,
                   .table = j->request->table},
        .offset = offset_of(&j->before),
    };
    j->row = row;
    if (step == JSON_STEP_RECORD && map_record(j, e) != ERR_OK) {
        step = JSON_STEP_BAD;
    }
    if (j->request->wants_keys) {
        note_keys(j, &row->record, step == JSON_STEP_RECORD);
    }
    j->place.record_count++;
    j->row = NULL;
    return step;
}
