/* SPDX-License-Identifier: Apache-2.0 */
/* Applies one ALTER TABLE request to a copy of a table. It adds, drops, renames or widens a column
 * or tag, or changes the retention. */
#include "tsdb/catalog/alteration.h"

#include "base/check.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire_message.h"
#include "tsdb/catalog/schema_rules.h"
#include "tsdb/catalog/table_edit.h"
#include "tsdb/catalog/written_name.h"

struct change {
    uint32_t cluster_version;
    uint32_t version; /* the table version that the request expects */
    uint32_t kind;    /* number of the protobuf field that specifies the change */
    unsigned kinds;
    struct bytes subject; /* value of the field 'kind': a name or a definition */
    struct bytes name_new;
    uint64_t type;
    uint32_t size_max;
    uint32_t characters_max;
};

static enum err_code read_change(struct bytes request, uint32_t cluster_version, struct change *out,
                                 struct err *e)
{
    *out = (struct change){.cluster_version = cluster_version};
    struct cursor c = cursor_of(request);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        switch (f.number) {
        case PB_ALTER_TABLE_REQUEST_VERSION:
            out->version = wire_uint32(&c, &f);
            break;
        case PB_ALTER_TABLE_REQUEST_ADD_COLUMN:
        case PB_ALTER_TABLE_REQUEST_ADD_TAG:
        case PB_ALTER_TABLE_REQUEST_DROP:
        case PB_ALTER_TABLE_REQUEST_RENAME:
        case PB_ALTER_TABLE_REQUEST_WIDEN:
        case PB_ALTER_TABLE_REQUEST_RETENTION:
            out->kind = f.number;
            out->kinds++;
            out->subject = wire_bytes(&c, &f);
            break;
        case PB_ALTER_TABLE_REQUEST_RENAME_TO:
            out->name_new = wire_bytes(&c, &f);
            break;
        case PB_ALTER_TABLE_REQUEST_WIDEN_TYPE:
            out->type = wire_uint(&c, &f);
            break;
        case PB_ALTER_TABLE_REQUEST_WIDEN_SIZE_MAX:
            out->size_max = wire_uint32(&c, &f);
            break;
        case PB_ALTER_TABLE_REQUEST_WIDEN_CHARACTERS_MAX:
            out->characters_max = cluster_version >= CLUSTER_VERSION_3 ? wire_uint32(&c, &f) : 0;
            break;
        default:
            break;
        }
    }
    if (c.bad) {
        return err_set(e, ERR_INVALID, "the request is malformed");
    }
    if (out->kinds != 1) {
        return err_set(e, ERR_INVALID, "the request asks for %u changes, not for one", out->kinds);
    }
    return ERR_OK;
}

static int shown(struct bytes name)
{
    return (int)(name.size < LIMIT_SCHEMA_NAME_SIZE_MAX ? name.size : LIMIT_SCHEMA_NAME_SIZE_MAX);
}

static enum err_code must_find(const struct table *t, struct bytes name, struct stored_index *out,
                               struct err *e)
{
    if (table_find_field(t, name, out)) {
        return ERR_OK;
    }
    return err_set(e, ERR_NOT_FOUND, "no column or tag \"%.*s\" in table \"%s\"", shown(name),
                   (const char *)name.data, t->name);
}

static enum err_code must_be_new(const struct table *t, struct bytes name, struct err *e)
{
    struct stored_index found;
    if (!table_find_field(t, name, &found)) {
        return ERR_OK;
    }
    return err_set(e, ERR_EXISTS, "%s \"%.*s\" exists in table \"%s\"",
                   table_field(t, found).is_tag ? "tag" : "column", shown(name),
                   (const char *)name.data, t->name);
}

static enum err_code check_added(const struct table *t, const char *name, bool not_null,
                                 struct err *e)
{
    enum err_code code = must_be_new(t, bytes_str(name), e);
    /* Existing rows are null in a new column or tag, so it cannot be NOT NULL. */
    return code == ERR_OK && not_null
               ? err_set(e, ERR_INVALID, "\"%s\" is added to a table: it can't be not null", name)
               : code;
}

static enum err_code add_column(const struct table *t, const struct change *c, struct table *n,
                                struct err *e)
{
    struct column column = {.id = n->column_id_next++};
    if (t->column_count == LIMIT_COLUMNS_MAX) {
        return err_set(e, ERR_RANGE, "at most %d columns are allowed", LIMIT_COLUMNS_MAX);
    }
    enum err_code code =
        table_read_column(c->subject, t->column_count, c->cluster_version, &column, e);
    if (code == ERR_OK) {
        code = check_added(t, column.name, column.not_null, e);
    }
    column.position = table_next_position(t);
    n->columns[n->column_count++] = column;
    written_name_record(n, false, c->subject, c->cluster_version);
    return code;
}

static enum err_code add_tag(const struct table *t, const struct change *c, struct table *n,
                             struct err *e)
{
    struct tag tag = {.id = n->tag_id_next++};
    enum err_code code = schema_check_tag_count(c->cluster_version, t->tag_count + 1, e);
    if (code != ERR_OK) {
        return code;
    }
    code = table_read_tag(c->subject, t->tag_count, c->cluster_version, &tag, e);
    if (code == ERR_OK) {
        code = check_added(t, tag.name, tag.not_null, e);
    }
    tag.position = table_next_position(t);
    n->tags[n->tag_count++] = tag;
    written_name_record(n, true, c->subject, c->cluster_version);
    return code;
}

static enum err_code drop(const struct table *t, const struct change *c, struct table *n,
                          struct err *e)
{
    struct stored_index found;
    enum err_code code = must_find(t, c->subject, &found, e);
    if (code != ERR_OK) {
        return code;
    }
    struct table_field field = table_field(t, found);
    if (found.in_storage == 0) {
        return err_set(e, ERR_INVALID, "\"%s\" is the table's timestamp: it can't be dropped",
                       field.name);
    }
    if (field.is_key) {
        return err_set(e, ERR_INVALID,
                       "\"%s\" is a primary tag: without it several series would be one",
                       field.name);
    }
    table_edit_drop_field(n, found);
    return ERR_OK;
}

static enum err_code change_name(const struct table *t, const struct change *c, struct table *n,
                                 struct err *e)
{
    struct stored_index found;
    enum err_code code = must_find(t, c->subject, &found, e);
    if (code == ERR_OK) {
        code = schema_check_name(c->cluster_version,
                                 table_field(t, found).is_tag ? "tag" : "column", c->name_new, e);
    }
    if (code == ERR_OK) {
        code = must_be_new(t, c->name_new, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    char name[LIMIT_SCHEMA_NAME_SIZE_MAX + 1] = {0};
    CHECK(c->name_new.data != NULL); /* a valid name is not empty */
    memcpy(name, c->name_new.data, c->name_new.size);
    table_edit_rename_field(n, found, name);
    return ERR_OK;
}

/* Widens a string whose old or new length limit is in characters rather than bytes. */
static enum err_code widen_characters(const struct change *c, const char *name, uint32_t *size_max,
                                      struct declared_field *declared, struct err *e)
{
    uint32_t before = declared_characters_max(declared);
    uint32_t count = c->characters_max > 0 ? c->characters_max : c->size_max;
    if (count == 0 || count >= LIMIT_STRING_SIZE_MAX) {
        declared->type_oid = 0;
        declared->modifier = 0;
        *size_max = LIMIT_STRING_SIZE_MAX;
        return ERR_OK;
    }
    if (count == before) {
        return err_set(e, ERR_EXISTS, "\"%s\" is so already", name);
    }
    uint32_t least = before > 0 ? before : *size_max;
    if (count < least) {
        return err_set(e, ERR_INVALID, "\"%s\" has at most %u characters: %u are not more", name,
                       least, count);
    }
    *size_max = declared_set_characters_max(declared, count);
    return ERR_OK;
}

/* Widens a column or tag by updating its 'type', 'size_max' and 'declared'. */
static enum err_code widen_value(const struct change *c, const char *name, enum value_type *type,
                                 uint32_t *size_max, struct declared_field *declared, struct err *e)
{
    uint64_t wanted = c->type == 0 ? (uint64_t)*type : c->type;
    uint32_t size = c->size_max == 0 && value_is_long(*type) ? LIMIT_STRING_SIZE_MAX : c->size_max;
    if (!value_type_is_valid(wanted) || !value_can_widen(*type, (enum value_type)wanted)) {
        const char *to =
            value_type_is_valid(wanted) ? value_type_name((enum value_type)wanted) : "unknown type";
        return err_set(e, ERR_INVALID, "\"%s\" is a %s: it can't be widened to %s", name,
                       value_type_name(*type), to);
    }
    if (*type == VALUE_STRING && (c->characters_max > 0 || declared_characters_max(declared) > 0)) {
        return widen_characters(c, name, size_max, declared, e);
    }
    if (size < *size_max) {
        return err_set(e, ERR_INVALID, "\"%s\" has at most %u bytes: %u are not more", name,
                       *size_max, size);
    }
    if (wanted == (uint64_t)*type && size == *size_max) {
        return err_set(e, ERR_EXISTS, "\"%s\" is so already", name);
    }
    *type = (enum value_type)wanted;
    *size_max = size;
    return ERR_OK;
}

static enum err_code widen(const struct table *t, const struct change *c, struct table *n,
                           struct err *e)
{
    struct stored_index found;
    enum err_code code = must_find(t, c->subject, &found, e);
    if (code != ERR_OK) {
        return code;
    }
    struct table_field field = table_field(t, found);
    if (!field.is_tag) {
        struct column *column = &n->columns[field.place];
        return widen_value(c, column->name, &column->type, &column->size_max, &column->declared, e);
    }
    struct tag *tag = &n->tags[field.place];
    if (tag->type == VALUE_FLOAT) {
        return err_set(e, ERR_INVALID,
                       "\"%s\" is a float32: as a double the same digits would name other series",
                       tag->name);
    }
    return widen_value(c, tag->name, &tag->type, &tag->size_max, &tag->declared, e);
}

static enum err_code retain(const struct table *t, const struct change *c, struct table *n,
                            struct err *e)
{
    n->retention_ms = 0;
    if (!wire_read_one(c->subject, wire_to_uint(PB_RETENTION_MS, &n->retention_ms))) {
        return err_set(e, ERR_INVALID, "the retention is malformed");
    }
    if (n->retention_ms == t->retention_ms) {
        return err_set(e, ERR_EXISTS, "table \"%s\" has that retention already", t->name);
    }
    if (n->retention_ms == 0 || n->retention_ms > t->retention_ms) {
        /* The old cutoff would hide newly written rows with older times. */
        n->time_floor = INT64_MIN;
    }
    return ERR_OK;
}

static enum err_code carry_out(const struct table *t, const struct change *c, struct table *n,
                               struct err *e)
{
    switch (c->kind) {
    case PB_ALTER_TABLE_REQUEST_ADD_COLUMN:
        return add_column(t, c, n, e);
    case PB_ALTER_TABLE_REQUEST_ADD_TAG:
        return add_tag(t, c, n, e);
    case PB_ALTER_TABLE_REQUEST_DROP:
        return drop(t, c, n, e);
    case PB_ALTER_TABLE_REQUEST_RENAME:
        return change_name(t, c, n, e);
    case PB_ALTER_TABLE_REQUEST_WIDEN:
        return widen(t, c, n, e);
    case PB_ALTER_TABLE_REQUEST_RETENTION:
        return retain(t, c, n, e);
    default:
        PANIC("change %u", c->kind);
    }
}

enum err_code alteration_make(const struct table *t, struct bytes request, uint32_t cluster_version,
                              struct table **out, struct err *e)
{
    *out = NULL;
    struct change c;
    enum err_code code = read_change(request, cluster_version, &c, e);
    if (code != ERR_OK) {
        return code;
    }
    if (c.version != 0 && c.version != t->version) {
        return err_set(e, ERR_STATE, "table \"%s\" has version %u, the change is meant for %u",
                       t->name, t->version, c.version);
    }
    if (t->version == UINT32_MAX || t->column_id_next == UINT32_MAX ||
        t->tag_id_next == UINT32_MAX) {
        return err_set(e, ERR_FULL, "table \"%s\" can't be changed any more", t->name);
    }
    bool is_retention =
        c.kind == PB_ALTER_TABLE_REQUEST_RETENTION && (!table_has_row_ids(t) || table_is_rollup(t));
    code = is_retention ? table_need_open(t, e) : table_need_plain(t, e);
    if (code != ERR_OK) {
        return code;
    }
    struct table *n = table_next_version(t);
    code = carry_out(t, &c, n, e);
    if (code == ERR_OK) {
        code = table_check_rules(n, cluster_version, e);
    }
    if (code == ERR_OK) {
        code = table_finish(n, e);
    }
    if (code != ERR_OK) {
        table_unref(n);
        return code;
    }
    *out = n;
    return ERR_OK;
}
