/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes change log records into struct change, and tracks the SHAPE and SERIES records that they
 * refer to. */
#include "tsdb/changes/change_decoder.h"

#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/series.h"
#include "tsdb/core/arena.h"

struct change_decoder {
    struct change change;
    bool in_transaction;
    bool has_shape;
    uint64_t sequence_next;
    struct arena shape;   /* memory for the current SHAPE's names, fields and series tags */
    struct bytes *series; /* the encoded tags of each SERIES record */
    size_t series_count;
    size_t series_capacity;
};

struct change_decoder *change_decoder_open(void)
{
    return mem_zalloc(sizeof(struct change_decoder));
}

static void forget_tables(struct change *c)
{
    table_unref(c->old_table);
    table_unref(c->new_table);
    c->old_table = NULL;
    c->new_table = NULL;
}

void change_decoder_close(struct change_decoder *d)
{
    forget_tables(&d->change);
    arena_deinit(&d->shape);
    mem_free(d->series);
    mem_free(d);
}

static void require(struct cursor *in, bool condition)
{
    in->bad = in->bad || !condition;
}

static struct bytes take_rest(struct cursor *in)
{
    return cursor_take(in, in->size);
}

/* --- transactions and shapes --- */

static void forget_shape(struct change_decoder *d)
{
    d->has_shape = false;
    d->change.database = (struct bytes){0};
    d->change.table = (struct bytes){0};
}

static void read_begin(struct change_decoder *d, struct cursor *in)
{
    struct change *c = &d->change;
    uint64_t lsn = cursor_varint(in);
    require(in, lsn >= c->lsn && lsn > 0);
    if (lsn != c->lsn) {
        d->sequence_next = 0;
    }
    c->lsn = lsn;
    c->xid = cursor_varint(in);
    c->commit_time_us = cursor_varint(in);
}

static struct change_field *read_fields(struct change_decoder *d, struct cursor *in, bool are_tags,
                                        size_t *count)
{
    uint64_t claimed = cursor_varint(in);
    require(in, claimed <= (are_tags ? LIMIT_TAGS_MAX : LIMIT_COLUMNS_MAX));
    *count = in->bad ? 0 : (size_t)claimed;
    struct change_field *fields = arena_array(&d->shape, *count + 1, sizeof *fields);
    for (size_t i = 0; i < *count && !in->bad; i++) {
        struct change_field *f = &fields[i];
        f->id = are_tags ? (uint32_t)cursor_varint(in) : 0;
        uint8_t type = cursor_u8(in);
        require(in, value_type_is_valid(type));
        f->type = (enum value_type)type;
        f->primary = are_tags && cursor_u8(in) != 0;
        f->name = arena_copy(&d->shape, cursor_blob(in));
    }
    return fields;
}

static void read_declared(struct cursor *in, struct change_field *fields, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        fields[i].type_oid = (uint32_t)cursor_varint(in);
        fields[i].modifier = (int32_t)cursor_u32(in);
        fields[i].key_part = cursor_u8(in);
    }
}

static void read_declared_shape(struct change *c, struct cursor *in)
{
    uint8_t kind = cursor_u8(in);
    require(in, kind < TABLE_KIND_COUNT && table_kinds[kind].holds_rows);
    c->table_kind = in->bad ? TABLE_REPLACING : (enum table_kind)kind;
    read_declared(in, c->tags, c->tag_count);
    read_declared(in, c->columns, c->column_count);
}

static void read_shape(struct change_decoder *d, struct cursor *in)
{
    struct change *c = &d->change;
    arena_reset(&d->shape);
    d->series_count = 0;
    d->has_shape = true;
    c->database = arena_copy(&d->shape, cursor_blob(in));
    c->table = arena_copy(&d->shape, cursor_blob(in));
    c->precision = cursor_u8(in);
    uint8_t rule = cursor_u8(in);
    c->rule = (enum dedup_rule)rule;
    c->tags = read_fields(d, in, true, &c->tag_count);
    c->columns = read_fields(d, in, false, &c->column_count);
    require(in, c->precision <= 9 && rule <= DEDUP_KEEP && c->column_count > 0);
    c->table_kind = TABLE_REPLACING;
    if (in->size > 0) {
        read_declared_shape(c, in);
    }
}

static void read_series(struct change_decoder *d, struct cursor *in)
{
    d->series = mem_grow(d->series, &d->series_capacity, d->series_count + 1, sizeof *d->series);
    d->series[d->series_count++] = arena_copy(&d->shape, take_rest(in));
}

/* --- values --- */

static struct change_value read_value(struct cursor *in, enum value_type type)
{
    struct change_value v = {.null = cursor_u8(in) == 0};
    if (!v.null && value_is_long(type)) {
        v.text = cursor_blob(in);
    } else if (!v.null) {
        v.word = type == VALUE_BOOL ? cursor_u8(in) : cursor_u64(in);
    }
    return v;
}

static void read_values(struct change *c, struct cursor *in, bool before)
{
    for (size_t i = 1; i < c->column_count; i++) {
        struct change_field *f = &c->columns[i];
        *(before ? &f->before : &f->value) = read_value(in, f->type);
    }
}

static struct change_value tag_value_of(struct cursor *in, enum value_type type,
                                        struct bytes stored)
{
    if (value_is_long(type)) {
        return (struct change_value){.text = stored};
    }
    bool fits = stored.size == (type == VALUE_BOOL ? 1 : sizeof(uint64_t));
    require(in, fits);
    return (struct change_value){.word = fits ? value_word_of_tag(type, stored) : 0};
}

/* Fills c->tags from encoded tags. Both are sorted by id. The encoded tags may include tags that
 * the table has dropped. */
static void set_tags(struct change *c, struct cursor *in, struct bytes encoded)
{
    struct cursor tags = cursor_of(encoded);
    struct bytes stored = {0};
    uint32_t id = 0;
    bool more = tags_next(&tags, &id, &stored);
    for (size_t i = 0; i < c->tag_count; i++) {
        struct change_field *f = &c->tags[i];
        while (more && id < f->id) {
            more = tags_next(&tags, &id, &stored);
        }
        f->before = f->value;
        f->value = more && id == f->id ? tag_value_of(in, f->type, stored)
                                       : (struct change_value){.null = true};
    }
    require(in, !tags.bad);
}

/* --- changes --- */

static void read_series_change(struct change_decoder *d, struct cursor *in)
{
    struct change *c = &d->change;
    uint64_t number = cursor_varint(in);
    c->all_series = number == 0;
    require(in, d->has_shape && number <= d->series_count);
    require(in, number > 0 || c->kind == CHANGE_DELETE_RANGE);
    if (in->bad) {
        return;
    }
    set_tags(c, in, number > 0 ? d->series[number - 1] : (struct bytes){0});
    if (c->kind == CHANGE_SET_TAGS) {
        set_tags(c, in, take_rest(in));
        return;
    }
    c->time = (int64_t)cursor_u64(in);
    if (c->kind == CHANGE_DELETE_RANGE) {
        c->time_last = (int64_t)cursor_u64(in);
    }
    if (c->kind == CHANGE_UPDATE || c->kind == CHANGE_DELETE) {
        read_values(c, in, true);
    }
    if (c->kind == CHANGE_UPDATE || c->kind == CHANGE_INSERT) {
        read_values(c, in, false);
    }
}

static void read_table(struct change *c, struct cursor *in, struct table **out)
{
    require(in, !in->bad && table_decode(in, out, NULL) == ERR_OK);
    if (*out != NULL) {
        c->database = bytes_str((*out)->database);
        c->table = bytes_str((*out)->name);
    }
}

static enum change_kind kind_for(enum change_kind kind, const struct table *t)
{
    static const enum change_kind of_views[] = {CHANGE_CREATE_VIEW, CHANGE_ALTER_VIEW,
                                                CHANGE_DROP_VIEW, CHANGE_ALTER_VIEW};
    static const enum change_kind of_sequences[] = {CHANGE_CREATE_SEQUENCE, CHANGE_ALTER_SEQUENCE,
                                                    CHANGE_DROP_SEQUENCE, CHANGE_ALTER_SEQUENCE};
    if (t == NULL || table_traits(t)->holds_rows) {
        return kind;
    }
    return (table_is_view(t) ? of_views : of_sequences)[kind - CHANGE_CREATE_TABLE];
}

static void read_definition(struct change_decoder *d, struct cursor *in)
{
    struct change *c = &d->change;
    forget_shape(d);
    if (c->kind <= CHANGE_DROP_DATABASE) {
        database_decode(in, CLUSTER_VERSION_2, &c->database_definition);
        c->database = in->bad ? (struct bytes){0} : bytes_str(c->database_definition.name);
        return;
    }
    if (c->kind != CHANGE_CREATE_TABLE) {
        read_table(c, in, &c->old_table);
    }
    if (c->kind != CHANGE_DROP_TABLE) {
        read_table(c, in, &c->new_table);
    }
    c->kind = kind_for(c->kind, c->new_table != NULL ? c->new_table : c->old_table);
}

static void read_record(struct change_decoder *d, uint8_t kind, struct cursor *in)
{
    require(in, d->in_transaction == (kind != CHANGE_BEGIN));
    d->in_transaction = kind != CHANGE_COMMIT;
    d->change.kind = (enum change_kind)kind;
    if (kind == CHANGE_BEGIN) {
        read_begin(d, in);
    } else if (kind == CHANGE_COMMIT) {
        forget_shape(d);
    } else if (kind == CHANGE_SHAPE) {
        read_shape(d, in);
    } else if (kind == CHANGE_SERIES) {
        read_series(d, in);
    } else if (kind >= CHANGE_INSERT && kind <= CHANGE_SET_TAGS) {
        read_series_change(d, in);
    } else if (kind == CHANGE_EXPIRE) {
        require(in, d->has_shape);
        d->change.time = (int64_t)cursor_u64(in);
    } else if (kind >= CHANGE_CREATE_DATABASE && kind <= CHANGE_RELOAD_TABLE) {
        read_definition(d, in);
    } else {
        in->bad = true;
    }
}

enum err_code change_decoder_take(struct change_decoder *d, uint8_t kind, struct bytes body,
                                  const struct change **out, struct err *e)
{
    struct cursor in = cursor_of(body);
    *out = NULL;
    forget_tables(&d->change);
    read_record(d, kind, &in);
    if (!cursor_done(&in)) {
        return err_set(e, ERR_CORRUPT, "a record of kind %u in the change log is malformed", kind);
    }
    if (kind < CHANGE_SHAPE) {
        d->change.sequence = d->sequence_next++;
        *out = &d->change;
    }
    return ERR_OK;
}
