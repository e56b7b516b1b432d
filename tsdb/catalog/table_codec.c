/* SPDX-License-Identifier: Apache-2.0 */
/* Parses a table definition (table.h) from a request, writes it into a response, and encodes and
 * decodes it for the manifest of a checkpoint. */
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "tsdb/catalog/declared_printer.h"
#include "tsdb/catalog/schema_rules.h"
#include "tsdb/catalog/table.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/catalog/written_name.h"

enum {
    FLAG_NOT_NULL = 1,
    FLAG_PRIMARY = 2,
    FLAG_POSITION = 4,
    FLAG_JOINS_ROWS = 16,
    FLAG_INTERNAL = 32,
    FLAG_DECLARATIONS = 64,
    FLAG_RETENTION_START = 128,
    PRECISION_DEFAULT = 3
};

/* A table while it is being put together. */
struct draft {
    struct table *table;
    size_t column_capacity;
    size_t tag_capacity;
    bool tags_optional;
    uint32_t cluster_version; /* the version whose schema rules the request must follow */
};

static struct draft draft_begin(void)
{
    struct draft d = {.table = mem_zalloc(sizeof(struct table))};
    atomic_init(&d.table->references, 1);
    d.table->version = 1;
    d.table->time_floor = INT64_MIN;
    return d;
}

/* A column is a tag that is never primary, so this file reads and writes both as a struct tag. */
static struct tag as_tag(const struct column *c)
{
    struct tag g = {c->id, c->type, c->size_max, c->position, false, c->not_null, c->declared, ""};
    memcpy(g.name, c->name, sizeof g.name);
    return g;
}

static struct column as_column(const struct tag *g)
{
    struct column c = {g->id, g->type, g->size_max, g->position, g->not_null, g->declared, ""};
    memcpy(c.name, g->name, sizeof c.name);
    return c;
}

static void draft_add(struct draft *d, bool is_tag, const struct tag *field)
{
    struct table *t = d->table;
    if (is_tag) {
        t->tags = mem_grow(t->tags, &d->tag_capacity, t->tag_count + 1, sizeof *t->tags);
        t->tags[t->tag_count++] = *field;
    } else {
        t->columns =
            mem_grow(t->columns, &d->column_capacity, t->column_count + 1, sizeof *t->columns);
        t->columns[t->column_count++] = as_column(field);
    }
}

/* The field numbers of a ColumnDefinition or a TagDefinition. */
struct numbers {
    const char *noun;
    uint32_t primary; /* 0: the message has no "primary" field */
    uint32_t name, type, not_null, size_max, position, characters_max;
    uint32_t type_oid, sql_type, without_zone, has_default;
};

#define NUMBERS(m)                                                                                 \
    m##_NAME, m##_TYPE, m##_NOT_NULL, m##_SIZE_MAX, m##_POSITION, m##_CHARACTERS_MAX,              \
        m##_SQL_TYPE_OID, m##_SQL_TYPE, m##_WITHOUT_ZONE, m##_HAS_DEFAULT
static const struct numbers of_column = {"column", 0, NUMBERS(PB_COLUMN_DEFINITION)};
static const struct numbers of_tag = {"tag", PB_TAG_DEFINITION_PRIMARY, NUMBERS(PB_TAG_DEFINITION)};

/* Returns whether a series may have no primary tag at all, because none is NOT NULL. */
static bool may_lack_all_tags(const struct table *t)
{
    for (size_t i = 0; i < t->tag_count; i++) {
        if (t->tags[i].primary && t->tags[i].not_null) {
            return false;
        }
    }
    return true;
}

/* Requires at least one NOT NULL primary tag. This applies unless the definition makes tags
 * optional. */
static enum err_code check_identity(const struct table *t, struct err *e)
{
    if (t->primary_count == 0) {
        return err_set(e, ERR_INVALID, "the table has 0 primary tags: at least 1 is needed");
    }
    return may_lack_all_tags(t)
               ? err_set(e, ERR_INVALID, "at least one primary tag must be not null")
               : ERR_OK;
}

/* --- parsing a request --- */

/* A name that is too long for the cluster version is refused at once, and never truncated. */
static enum err_code read_name(struct cursor *c, const struct wire_field *f, const char *what,
                               uint32_t cluster_version, char dst[LIMIT_SCHEMA_NAME_SIZE_MAX + 1],
                               struct err *e)
{
    enum err_code code = schema_check_name_size(cluster_version, what, wire_bytes(c, f).size, e);
    if (code == ERR_OK) {
        wire_str(c, f, dst, LIMIT_SCHEMA_NAME_SIZE_MAX + 1);
    }
    return code;
}

static enum err_code read_type(struct cursor *c, const struct wire_field *f,
                               uint32_t cluster_version, enum value_type *type, struct err *e)
{
    uint64_t v = wire_uint(c, f);
    if (!value_type_is_valid(v)) {
        c->bad = true;
        return ERR_OK;
    }
    *type = (enum value_type)v;
    return schema_check_type(cluster_version, *type, e);
}

static enum err_code limit_characters(uint32_t count, struct tag *field, struct err *e)
{
    if (count == 0) {
        return ERR_OK;
    }
    if (field->type != VALUE_STRING || count > LIMIT_STRING_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "characters_max is for strings, and at most %d",
                       LIMIT_STRING_SIZE_MAX);
    }
    field->size_max = declared_set_characters_max(&field->declared, count);
    return ERR_OK;
}

/* Parses a column or tag definition. Older releases do not know 'position', 'without_zone' and
 * 'characters_max', so these must be ignored at their cluster versions. */
static enum err_code read_field(struct bytes message, const struct numbers *n, size_t place,
                                uint32_t cluster_version, struct tag *out, struct err *e)
{
    struct cursor c = cursor_of(message);
    struct wire_field f;
    uint32_t characters_max = 0;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && wire_next(&c, &f)) {
        if (f.number == n->name) {
            code = read_name(&c, &f, n->noun, cluster_version, out->name, e);
        } else if (f.number == n->type) {
            code = read_type(&c, &f, cluster_version, &out->type, e);
        } else if (f.number == n->primary) {
            out->primary = wire_bool(&c, &f);
        } else if (f.number == n->not_null) {
            out->not_null = wire_bool(&c, &f);
        } else if (f.number == n->size_max) {
            out->size_max = wire_uint32(&c, &f);
        } else if (f.number == n->position && cluster_version >= CLUSTER_VERSION_2) {
            out->position = wire_uint32(&c, &f);
        } else if (f.number == n->without_zone && cluster_version >= CLUSTER_VERSION_3) {
            out->declared.was_timestamp = wire_bool(&c, &f);
        } else if (f.number == n->characters_max && cluster_version >= CLUSTER_VERSION_3) {
            characters_max = wire_uint32(&c, &f);
        }
    }
    if (code == ERR_OK && (c.bad || !value_type_is_valid(out->type))) {
        code = err_set(
            e, ERR_INVALID,
            "the definition of %s %zu (\"%.63s\") is malformed: a name and a type are needed",
            n->noun, place + 1, out->name);
    }
    return code == ERR_OK ? limit_characters(characters_max, out, e) : code;
}

enum err_code table_read_column(struct bytes message, size_t place, uint32_t cluster_version,
                                struct column *column, struct err *e)
{
    struct tag field = as_tag(column);
    enum err_code code = read_field(message, &of_column, place, cluster_version, &field, e);
    *column = as_column(&field);
    return code;
}

enum err_code table_read_tag(struct bytes message, size_t place, uint32_t cluster_version,
                             struct tag *tag, struct err *e)
{
    return read_field(message, &of_tag, place, cluster_version, tag, e);
}

static enum err_code parse_field(struct bytes message, bool is_tag, struct draft *d, struct err *e)
{
    struct table *t = d->table;
    size_t place = is_tag ? t->tag_count : t->column_count;
    if (!is_tag && place == LIMIT_COLUMNS_MAX) {
        return err_set(e, ERR_RANGE, "at most %d columns are allowed", LIMIT_COLUMNS_MAX);
    }
    enum err_code code = is_tag ? schema_check_tag_count(d->cluster_version, place + 1, e) : ERR_OK;
    if (code == ERR_OK) {
        struct tag field = {.id = is_tag ? t->tag_id_next++ : t->column_id_next++};
        code = read_field(message, is_tag ? &of_tag : &of_column, place, d->cluster_version, &field,
                          e);
        draft_add(d, is_tag, &field);
        written_name_record(t, is_tag, message, d->cluster_version);
    }
    return code;
}

static enum err_code parse_fields(struct bytes definition, struct draft *d, struct err *e)
{
    struct cursor c = cursor_of(definition);
    struct wire_field f;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && wire_next(&c, &f)) {
        switch (f.number) {
        case PB_TABLE_DEFINITION_DATABASE:
            code = read_name(&c, &f, "database", d->cluster_version, d->table->database, e);
            break;
        case PB_TABLE_DEFINITION_TABLE:
            code = read_name(&c, &f, "table", d->cluster_version, d->table->name, e);
            break;
        case PB_TABLE_DEFINITION_COLUMNS:
        case PB_TABLE_DEFINITION_TAGS:
            code = parse_field(wire_bytes(&c, &f), f.number == PB_TABLE_DEFINITION_TAGS, d, e);
            break;
        case PB_TABLE_DEFINITION_PRECISION:
            d->table->precision = wire_uint32(&c, &f);
            break;
        case PB_TABLE_DEFINITION_TAGS_OPTIONAL:
            d->tags_optional = wire_bool(&c, &f);
            break;
        case PB_TABLE_DEFINITION_RETENTION_MS:
            d->table->retention_ms = wire_uint(&c, &f);
            break;
        case PB_TABLE_DEFINITION_JOINS_ROWS:
            d->table->joins_rows = wire_bool(&c, &f);
            break;
        default:
            break;
        }
    }
    if (code == ERR_OK && c.bad) {
        code = err_set(e, ERR_INVALID, "the definition of the table is malformed");
    }
    return code;
}

enum err_code table_parse(struct bytes definition, uint32_t cluster_version, struct table **out,
                          struct err *e)
{
    *out = NULL;
    struct draft d = draft_begin();
    d.cluster_version = cluster_version;
    enum err_code code = parse_fields(definition, &d, e);
    if (code == ERR_OK) {
        code = table_check_rules(d.table, cluster_version, e);
    }
    if (code == ERR_OK) {
        if (d.table->precision == 0) {
            d.table->precision = PRECISION_DEFAULT;
        }
        code = table_finish(d.table, e);
    }
    if (code == ERR_OK && !d.tags_optional) {
        code = check_identity(d.table, e);
    }
    if (code != ERR_OK) {
        table_unref(d.table);
        return code;
    }
    *out = d.table;
    return ERR_OK;
}

/* --- encoding for responses and files, and decoding --- */

static void put_field(const struct table *t, const struct tag *g, const struct numbers *n,
                      const struct declared_printer *printer, struct buf *b, uint32_t field)
{
    /* The columns of a view have only declared types. */
    bool shows_sql_type = declared_is_encoded(&g->declared) || table_is_view(t);
    size_t mark = wire_begin(b, field);
    wire_put_str(b, n->name, g->name);
    wire_put_uint(b, n->type, (uint64_t)g->type);
    wire_put_uint(b, n->primary, g->primary ? 1 : 0);
    wire_put_uint(b, n->not_null, g->not_null ? 1 : 0);
    wire_put_uint(b, n->size_max, g->size_max);
    wire_put_uint(b, n->position, g->position);
    wire_put_uint(b, n->characters_max, declared_characters_max(&g->declared));
    wire_put_uint(b, n->type_oid, shows_sql_type ? g->declared.type_oid : 0);
    wire_put_uint(b, n->without_zone, g->declared.was_timestamp);
    wire_put_uint(b, n->has_default, declared_has_default(&g->declared));
    if (shows_sql_type && printer != NULL) {
        size_t type = wire_begin(b, n->sql_type);
        printer->put_type(g->declared.type_oid, g->declared.modifier, b);
        wire_end(b, type);
    }
    wire_end(b, mark);
}

void table_put_definition(const struct table *t, const struct declared_printer *printer,
                          struct buf *b, uint32_t field)
{
    bool has_time = !table_has_row_ids(t);
    size_t definition = wire_begin(b, field);
    wire_put_str(b, PB_TABLE_DEFINITION_DATABASE, t->database);
    wire_put_str(b, PB_TABLE_DEFINITION_TABLE, t->name);
    for (size_t i = has_time ? 0 : 1; i < t->column_count; i++) {
        const struct tag column = as_tag(&t->columns[i]);
        put_field(t, &column, &of_column, printer, b, PB_TABLE_DEFINITION_COLUMNS);
    }
    for (size_t i = 0; has_time && i < t->tag_count; i++) {
        put_field(t, &t->tags[i], &of_tag, printer, b, PB_TABLE_DEFINITION_TAGS);
    }
    wire_put_uint(b, PB_TABLE_DEFINITION_PRECISION, has_time ? t->precision : 0);
    wire_put_fixed64(b, PB_TABLE_DEFINITION_ID, t->id);
    wire_put_uint(b, PB_TABLE_DEFINITION_VERSION, t->version);
    wire_put_uint(b, PB_TABLE_DEFINITION_TAGS_OPTIONAL, may_lack_all_tags(t) ? 1 : 0);
    wire_put_uint(b, PB_TABLE_DEFINITION_RETENTION_MS, t->retention_ms);
    wire_put_uint(b, PB_TABLE_DEFINITION_RETENTION_START_MS, t->retention_start_ms);
    if (table_has_counted_time(t)) {
        wire_put_uint(b, PB_TABLE_DEFINITION_TIME_UNIT_NS, (uint64_t)table_time_unit_ns(t));
    }
    wire_put_uint(b, PB_TABLE_DEFINITION_JOINS_ROWS, t->joins_rows ? 1 : 0);
    wire_put_uint(b, PB_TABLE_DEFINITION_KIND, table_traits(t)->api_number);
    wire_put_uint(b, PB_TABLE_DEFINITION_NEEDS_SQL, t->declared.needs_sql ? 1 : 0);
    wire_end(b, definition);
}

static void encode_field(const struct tag *g, struct buf *out)
{
    buf_put_varint(out, g->id);
    buf_put_u8(out, (uint8_t)g->type);
    buf_put_u8(out, (uint8_t)((g->not_null ? FLAG_NOT_NULL : 0) | (g->primary ? FLAG_PRIMARY : 0) |
                              (g->position != 0 ? FLAG_POSITION : 0)));
    buf_put_varint(out, g->size_max);
    if (g->position != 0) {
        buf_put_varint(out, g->position);
    }
    buf_put_str(out, g->name);
}

void table_encode(const struct table *t, struct buf *out)
{
    buf_put_varint(out, t->id);
    buf_put_varint(out, t->version);
    buf_put_varint(out, t->index_created);
    buf_put_varint(out, t->column_id_next);
    buf_put_varint(out, t->tag_id_next);
    buf_put_str(out, t->database);
    buf_put_str(out, t->name);
    buf_put_u8(out, (uint8_t)(t->precision | (t->joins_rows ? FLAG_JOINS_ROWS : 0) |
                              (t->internal ? FLAG_INTERNAL : 0) |
                              (t->declared.size > 0 ? FLAG_DECLARATIONS : 0) |
                              (t->retention_start_ms > 0 ? FLAG_RETENTION_START : 0)));
    buf_put_varint(out, t->retention_ms);
    if (t->retention_start_ms > 0) {
        buf_put_varint(out, t->retention_start_ms);
    }
    buf_put_u64(out, (uint64_t)t->time_floor);
    buf_put_varint(out, t->column_count);
    for (size_t i = 0; i < t->column_count; i++) {
        const struct tag column = as_tag(&t->columns[i]);
        encode_field(&column, out);
    }
    buf_put_varint(out, t->tag_count);
    for (size_t i = 0; i < t->tag_count; i++) {
        encode_field(&t->tags[i], out);
    }
    if (t->declared.size > 0) {
        declarations_encode(t, out);
    }
}

/* Decodes a column or tag, whose id must be in [id_min, id_next). */
static struct tag decode_field(struct cursor *in, uint64_t id_min, uint64_t id_next)
{
    uint64_t id = cursor_varint(in);
    uint8_t type = cursor_u8(in);
    uint8_t flags = cursor_u8(in);
    uint64_t size_max = cursor_varint(in);
    uint64_t position = (flags & FLAG_POSITION) != 0 ? cursor_varint(in) : 0;
    if (id < id_min || id >= id_next || !value_type_is_valid(type) ||
        flags > (FLAG_NOT_NULL | FLAG_PRIMARY | FLAG_POSITION) || position > UINT32_MAX ||
        size_max > LIMIT_STRING_SIZE_MAX) {
        in->bad = true;
        return (struct tag){0};
    }
    struct tag g = {.id = (uint32_t)id,
                    .type = (enum value_type)type,
                    .size_max = (uint32_t)size_max,
                    .position = (uint32_t)position,
                    .primary = (flags & FLAG_PRIMARY) != 0,
                    .not_null = (flags & FLAG_NOT_NULL) != 0};
    cursor_str(in, g.name, sizeof g.name);
    return g;
}

static void decode_fields(struct cursor *in, bool are_tags, struct draft *d)
{
    uint64_t count = cursor_varint(in);
    in->bad = in->bad || count > (are_tags ? LIMIT_TAGS_MAX : LIMIT_COLUMNS_MAX);
    uint32_t id_next = are_tags ? d->table->tag_id_next : d->table->column_id_next;
    for (uint64_t i = 0, id_min = 0; i < count && !in->bad; i++) {
        const struct tag field = decode_field(in, id_min, id_next);
        id_min = (uint64_t)field.id + 1;
        draft_add(d, are_tags, &field);
    }
}

enum err_code table_decode(struct cursor *in, struct table **out, struct err *e)
{
    *out = NULL;
    struct draft d = draft_begin();
    struct table *t = d.table;
    t->id = cursor_varint(in);
    uint64_t version = cursor_varint(in);
    t->index_created = cursor_varint(in);
    uint64_t column_id_next = cursor_varint(in);
    uint64_t tag_id_next = cursor_varint(in);
    in->bad = in->bad || version == 0 || version > UINT32_MAX || column_id_next > UINT32_MAX ||
              tag_id_next > UINT32_MAX;
    t->version = (uint32_t)version;
    t->column_id_next = (uint32_t)column_id_next;
    t->tag_id_next = (uint32_t)tag_id_next;
    cursor_str(in, t->database, sizeof t->database);
    cursor_str(in, t->name, sizeof t->name);
    uint8_t precision = cursor_u8(in);
    t->precision = precision & ~(unsigned)(FLAG_JOINS_ROWS | FLAG_INTERNAL | FLAG_DECLARATIONS |
                                           FLAG_RETENTION_START);
    t->internal = (precision & FLAG_INTERNAL) != 0;
    t->joins_rows = (precision & FLAG_JOINS_ROWS) != 0;
    t->retention_ms = cursor_varint(in);
    if ((precision & FLAG_RETENTION_START) != 0) {
        t->retention_start_ms = cursor_varint(in);
        in->bad = in->bad || t->retention_ms == 0 || t->retention_start_ms == 0 ||
                  t->retention_start_ms > INT64_MAX;
    }
    t->time_floor = (int64_t)cursor_u64(in);
    decode_fields(in, false, &d);
    decode_fields(in, true, &d);
    if ((precision & FLAG_DECLARATIONS) != 0) {
        declarations_decode(in, t);
    }
    struct err why;
    if (in->bad || t->id == 0) {
        table_unref(t);
        return err_set(e, ERR_CORRUPT, "the definition of a table is cut short or malformed");
    }
    if (table_finish(t, &why) != ERR_OK) {
        table_unref(t);
        return err_set(e, ERR_CORRUPT, "the definition of a table is wrong: %s", why.text);
    }
    *out = t;
    return ERR_OK;
}
