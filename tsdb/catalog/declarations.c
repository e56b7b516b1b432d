/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes, decodes and validates the SQL metadata of a relation: declared types, defaults,
 * constraints and dependencies. */
#include "tsdb/catalog/declarations.h"

#include <string.h>

#include "base/mem.h"
#include "tsdb/catalog/table_field.h"
#include "tsdb/catalog/time_unit.h"

enum { FLAG_UNVALIDATED = 1, FLAG_MATCHES_FULL = 2, FLAG_DEFERRABLE = 4, FLAG_DEFERRED = 8 };
enum { FLAG_PARTIAL = 16 };
enum { RELATION_FILLING = 1, RELATION_ROLLUP = 2, RELATION_OFFSET = 4 };
enum { RELATION_HISTORY = 8, RELATION_LINEAGE = 16, RELATION_TIME_UNIT = 64 };
enum { FIELD_OPAQUE = 1, FIELD_WAS_TIMESTAMP = 2, FIELD_LACKS_HISTORY = 4, FIELD_LINEAGE = 8 };

struct kept_text {
    struct kept_text *next;
    char text[];
};

static const char *keep(struct declarations *d, struct bytes text)
{
    if (text.size == 0) {
        return NULL;
    }
    struct kept_text *kept = mem_alloc(sizeof *kept + text.size + 1);
    memcpy(kept->text, text.data, text.size);
    kept->text[text.size] = 0;
    kept->next = d->texts;
    d->texts = kept;
    return kept->text;
}

const char *declarations_keep_text(struct table *t, const char *text)
{
    return text != NULL ? keep(&t->declared, bytes_str(text)) : NULL;
}

void declarations_deinit(struct declarations *d)
{
    while (d->texts != NULL) {
        struct kept_text *next = d->texts->next;
        mem_free(d->texts);
        d->texts = next;
    }
    mem_free(d->constraints);
    mem_free(d->dependencies);
    mem_free(d->rollup.measures);
}

uint32_t declared_set_characters_max(struct declared_field *f, uint32_t count)
{
    enum { UTF8_SIZE_MAX = 4 };
    f->type_oid = DECLARED_VARCHAR;
    f->modifier = (int32_t)count + DECLARED_LENGTH_BIAS;
    return count < LIMIT_STRING_SIZE_MAX / UTF8_SIZE_MAX ? count * UTF8_SIZE_MAX
                                                         : LIMIT_STRING_SIZE_MAX;
}

const struct constraint *declarations_constraint(const struct table *t, uint32_t id)
{
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        if (t->declared.constraints[i].id == id) {
            return &t->declared.constraints[i];
        }
    }
    return NULL;
}

/* If an index shares its name with a check or foreign key, the check or foreign key is returned. */
const struct constraint *declarations_constraint_named(const struct table *t, const char *name)
{
    const struct constraint *found = NULL;
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        if (strcmp(k->name, name) == 0 && (found == NULL || !constraint_has_index(k))) {
            found = k;
        }
    }
    return found;
}

static struct declared_field *field_at(const struct table *t, size_t i)
{
    return i < t->column_count ? &t->columns[i].declared : &t->tags[i - t->column_count].declared;
}

/* --- encoding --- */

static void put_text(struct buf *out, const char *text)
{
    buf_put_str(out, text != NULL ? text : "");
}

static void put_names(struct buf *out, const char *const *names, size_t count)
{
    buf_put_varint(out, count);
    for (size_t i = 0; i < count; i++) {
        put_text(out, names[i]);
    }
}

static void put_flag(struct buf *out, bool flag)
{
    buf_put_u8(out, flag ? 1 : 0);
}

static void encode_field(const struct declared_field *f, struct buf *out)
{
    buf_put_varint(out, f->type_oid);
    buf_put_u32(out, (uint32_t)f->modifier);
    buf_put_u8(out, (uint8_t)((f->is_opaque ? FIELD_OPAQUE : 0) |
                              (field_lineage_is_set(&f->lineage) ? FIELD_LINEAGE : 0) |
                              (f->lacks_history ? FIELD_LACKS_HISTORY : 0) |
                              (f->was_timestamp ? FIELD_WAS_TIMESTAMP : 0)));
    buf_put_u8(out, (uint8_t)f->identity);
    buf_put_varint(out, f->sequence_id);
    put_text(out, f->default_text);
    put_text(out, f->comment);
    if (field_lineage_is_set(&f->lineage)) {
        buf_put_varint(out, f->lineage.origin);
        buf_put_varint(out, f->lineage.conversion);
        buf_put_varint(out, f->lineage.restore_mark);
    }
}

static void encode_constraint(const struct constraint *k, struct buf *out)
{
    buf_put_varint(out, k->id);
    buf_put_u8(out, (uint8_t)k->kind);
    buf_put_u8(out, (uint8_t)((k->is_unvalidated ? FLAG_UNVALIDATED : 0) |
                              (k->matches_full ? FLAG_MATCHES_FULL : 0) |
                              (k->is_deferrable ? FLAG_DEFERRABLE : 0) |
                              (k->is_deferred ? FLAG_DEFERRED : 0) |
                              (k->is_partial ? FLAG_PARTIAL : 0)));
    put_text(out, k->name);
    put_names(out, k->fields, k->field_count);
    if (k->is_partial) {
        put_names(out, k->fields + k->field_count, k->condition_field_count);
    }
    put_text(out, k->text);
    put_text(out, k->comment);
    buf_put_varint(out, k->parent_id);
    buf_put_varint(out, k->parent_key);
    buf_put_u8(out, (uint8_t)k->on_delete);
    buf_put_u8(out, (uint8_t)k->on_update);
}

static void encode_sequence(const struct sequence_options *s, struct buf *out)
{
    buf_put_u64(out, (uint64_t)s->start);
    buf_put_u64(out, (uint64_t)s->increment);
    buf_put_u64(out, (uint64_t)s->minimum);
    buf_put_u64(out, (uint64_t)s->maximum);
    buf_put_u64(out, (uint64_t)s->cache);
    buf_put_varint(out, s->type_oid);
    put_flag(out, s->cycles);
}

void declarations_encode(const struct table *t, struct buf *out)
{
    const struct declarations *d = &t->declared;
    bool has_policy = d->history.is_own || table_has_history(t);
    buf_put_u8(out, (uint8_t)d->kind);
    buf_put_u8(out, (uint8_t)((d->is_filling ? RELATION_FILLING : 0) |
                              (table_is_rollup(t) ? RELATION_ROLLUP : 0) |
                              (d->lineage_id != 0 ? RELATION_LINEAGE : 0) |
                              (has_policy ? RELATION_HISTORY : 0) |
                              (d->time_unit_ns != 0 ? RELATION_TIME_UNIT : 0) |
                              (d->rollup.start_offset.is_set ? RELATION_OFFSET : 0)));
    buf_put_varint(out, d->origin_id);
    buf_put_varint(out, d->closed_index);
    buf_put_varint(out, d->closed_lease);
    buf_put_varint(out, d->constraint_id_last);
    put_text(out, d->comment);
    put_text(out, d->query);
    if (d->kind == TABLE_SEQUENCE) {
        encode_sequence(&d->sequence, out);
    }
    if (table_is_rollup(t)) {
        rollup_definition_encode(&d->rollup, out);
    }
    if (d->time_unit_ns != 0) {
        buf_put_varint(out, (uint64_t)d->time_unit_ns);
    }
    if (has_policy) {
        history_policy_encode(&d->history, out);
    }
    if (d->lineage_id != 0) {
        buf_put_varint(out, d->lineage_id);
    }
    for (size_t i = 0; i < table_field_count(t); i++) {
        encode_field(field_at(t, i), out);
    }
    buf_put_varint(out, d->constraint_count);
    for (size_t i = 0; i < d->constraint_count; i++) {
        encode_constraint(&d->constraints[i], out);
    }
    buf_put_varint(out, d->dependency_count);
    for (size_t i = 0; i < d->dependency_count; i++) {
        buf_put_varint(out, d->dependencies[i].relation_id);
        put_text(out, d->dependencies[i].field);
    }
}

/* --- decoding --- */

/* Returns 'number'. If it exceeds 'max', marks the cursor as bad and returns 0. */
static uint32_t limit_to(struct cursor *in, uint64_t number, uint64_t max)
{
    in->bad = in->bad || number > max;
    return in->bad ? 0 : (uint32_t)number;
}

static uint32_t get_byte(struct cursor *in, uint64_t max)
{
    return limit_to(in, cursor_u8(in), max);
}

static uint32_t get_varint(struct cursor *in, uint64_t max)
{
    return limit_to(in, cursor_varint(in), max);
}

static const char *get_text(struct cursor *in, struct declarations *d)
{
    struct bytes text = cursor_blob(in);
    in->bad = in->bad || (text.size > 0 && memchr(text.data, 0, text.size) != NULL);
    return keep(d, text);
}

/* Reads a list of names and returns its length. */
static size_t get_names(struct cursor *in, struct declarations *d, const char **names,
                        size_t count_max)
{
    size_t count = get_varint(in, count_max);
    for (size_t i = 0; i < count; i++) {
        names[i] = get_text(in, d);
        in->bad = in->bad || names[i] == NULL;
    }
    return count;
}

static void decode_field(struct cursor *in, struct declarations *d, struct declared_field *f)
{
    f->type_oid = get_varint(in, UINT32_MAX);
    f->modifier = (int32_t)cursor_u32(in);
    uint32_t flags =
        get_byte(in, FIELD_OPAQUE | FIELD_WAS_TIMESTAMP | FIELD_LACKS_HISTORY | FIELD_LINEAGE);
    f->lacks_history = (flags & FIELD_LACKS_HISTORY) != 0;
    f->is_opaque = (flags & FIELD_OPAQUE) != 0;
    f->was_timestamp = (flags & FIELD_WAS_TIMESTAMP) != 0;
    f->identity = (enum identity)get_byte(in, IDENTITY_ALWAYS);
    f->sequence_id = cursor_varint(in);
    f->default_text = get_text(in, d);
    f->comment = get_text(in, d);
    if ((flags & FIELD_LINEAGE) != 0) {
        f->lineage.origin = cursor_varint(in);
        f->lineage.conversion = cursor_varint(in);
        f->lineage.restore_mark = cursor_varint(in);
        in->bad = in->bad || !field_lineage_is_set(&f->lineage);
    }
}

static void decode_constraint(struct cursor *in, struct declarations *d, struct constraint *k)
{
    k->id = get_varint(in, d->constraint_id_last);
    k->kind = (enum constraint_kind)get_byte(in, CONSTRAINT_RECORDED_INDEX);
    uint32_t flags = get_byte(in, (2 * FLAG_PARTIAL) - 1);
    k->is_unvalidated = (flags & FLAG_UNVALIDATED) != 0;
    k->matches_full = (flags & FLAG_MATCHES_FULL) != 0;
    k->is_deferrable = (flags & FLAG_DEFERRABLE) != 0;
    k->is_deferred = (flags & FLAG_DEFERRED) != 0;
    k->is_partial = (flags & FLAG_PARTIAL) != 0;
    k->name = get_text(in, d);
    k->field_count = get_names(in, d, k->fields, KEY_FIELDS_MAX);
    if (k->is_partial) {
        k->condition_field_count =
            get_names(in, d, k->fields + k->field_count, KEY_FIELDS_MAX - k->field_count);
    }
    k->text = get_text(in, d);
    k->comment = get_text(in, d);
    k->parent_id = cursor_varint(in);
    k->parent_key = get_varint(in, UINT32_MAX);
    k->on_delete = (enum referential_action)get_byte(in, REFERENCE_SET_DEFAULT);
    k->on_update = (enum referential_action)get_byte(in, REFERENCE_SET_DEFAULT);
    in->bad = in->bad || k->name == NULL;
}

static void decode_sequence(struct cursor *in, struct sequence_options *s)
{
    s->start = (int64_t)cursor_u64(in);
    s->increment = (int64_t)cursor_u64(in);
    s->minimum = (int64_t)cursor_u64(in);
    s->maximum = (int64_t)cursor_u64(in);
    s->cache = (int64_t)cursor_u64(in);
    s->type_oid = get_varint(in, UINT32_MAX);
    s->cycles = get_byte(in, 1) != 0;
}

void declarations_decode(struct cursor *in, struct table *t)
{
    struct declarations *d = &t->declared;
    d->kind = (enum table_kind)get_byte(in, TABLE_SEQUENCE);
    uint32_t known = RELATION_FILLING | RELATION_ROLLUP | RELATION_OFFSET | RELATION_TIME_UNIT |
                     RELATION_HISTORY | RELATION_LINEAGE;
    uint32_t flags = cursor_u8(in);
    in->bad = in->bad || (flags & ~known) != 0;
    in->bad = in->bad || (flags & (RELATION_ROLLUP | RELATION_OFFSET)) == RELATION_OFFSET;
    d->is_filling = (flags & RELATION_FILLING) != 0;
    d->origin_id = cursor_varint(in);
    d->closed_index = cursor_varint(in);
    d->closed_lease = cursor_varint(in);
    d->constraint_id_last = get_varint(in, UINT32_MAX);
    d->comment = get_text(in, d);
    d->query = get_text(in, d);
    if (d->kind == TABLE_SEQUENCE) {
        decode_sequence(in, &d->sequence);
    }
    if ((flags & RELATION_ROLLUP) != 0) {
        d->rollup.start_offset.is_set = (flags & RELATION_OFFSET) != 0;
        rollup_definition_decode(in, &d->rollup);
    }
    if ((flags & RELATION_TIME_UNIT) != 0) {
        d->time_unit_ns = (int64_t)cursor_varint(in);
        in->bad = in->bad || time_unit_name(d->time_unit_ns) == NULL;
    }
    if ((flags & RELATION_HISTORY) != 0) {
        history_policy_decode(in, &d->history);
    }
    if ((flags & RELATION_LINEAGE) != 0) {
        d->lineage_id = cursor_varint(in);
        in->bad = in->bad || d->lineage_id == 0;
    }
    for (size_t i = 0; i < table_field_count(t); i++) {
        decode_field(in, d, field_at(t, i));
    }
    d->constraint_count = get_varint(in, TABLE_CONSTRAINTS_MAX);
    d->constraints = mem_array(d->constraint_count + 1, sizeof *d->constraints);
    for (size_t i = 0; i < d->constraint_count; i++) {
        decode_constraint(in, d, &d->constraints[i]);
    }
    d->dependency_count = get_varint(in, TABLE_DECLARATIONS_SIZE_MAX / 2);
    d->dependencies = mem_array(d->dependency_count + 1, sizeof *d->dependencies);
    for (size_t i = 0; i < d->dependency_count; i++) {
        d->dependencies[i].relation_id = cursor_varint(in);
        d->dependencies[i].field = get_text(in, d);
    }
}

/* --- checking --- */

/* Only a check or foreign key may share its name with an index, and only if the index is not a
 * PRIMARY KEY or UNIQUE constraint. Release 0.3.0 rejects such a pair, so SQL proposes none below
 * cluster version 4. */
static bool may_share_name(const struct constraint *a, const struct constraint *b)
{
    const struct constraint *index = constraint_has_index(a) ? a : b;
    return constraint_has_index(a) != constraint_has_index(b) &&
           index->kind != CONSTRAINT_PRIMARY_KEY && index->kind != CONSTRAINT_UNIQUE;
}

static enum err_code check_constraint(const struct table *t, const struct constraint *k,
                                      struct err *e)
{
    bool is_key = k->kind != CONSTRAINT_CHECK && k->kind != CONSTRAINT_RECORDED_INDEX;
    if (k->id == 0 || declarations_constraint(t, k->id) != k ||
        strlen(k->name) > LIMIT_SCHEMA_NAME_SIZE_MAX || (is_key && k->field_count == 0) ||
        (k->kind == CONSTRAINT_CHECK && k->text == NULL) ||
        (k->is_partial && (k->kind != CONSTRAINT_UNIQUE_INDEX || k->text == NULL))) {
        return err_set(e, ERR_INVALID, "constraint \"%.63s\" is malformed", k->name);
    }
    for (const struct constraint *other = t->declared.constraints; other < k; other++) {
        if (strcmp(other->name, k->name) == 0 && !may_share_name(k, other)) {
            return err_set(e, ERR_INVALID, "two constraints have the name \"%s\"", k->name);
        }
    }
    for (size_t i = 0; i < constraint_listed_count(k); i++) {
        struct stored_index index;
        if (!table_find_field(t, bytes_str(k->fields[i]), &index) ||
            (is_key && i < k->field_count && field_at(t, index.in_storage)->is_opaque)) {
            return err_set(e, ERR_INVALID, "constraint \"%s\" cannot use column \"%.63s\"", k->name,
                           k->fields[i]);
        }
    }
    return ERR_OK;
}

static enum err_code check_kind(const struct table *t, struct err *e)
{
    const struct declarations *d = &t->declared;
    const struct sequence_options *s = &d->sequence;
    bool good = (d->kind == TABLE_VIEW) == (d->query != NULL);
    if (table_has_row_ids(t)) {
        good = good && t->tag_count == 1 && t->tags[0].primary && t->tags[0].type == VALUE_INT64 &&
               !t->joins_rows;
    }
    if (table_is_rollup(t)) {
        good = good && d->kind == TABLE_VIEW && !t->internal &&
               (rollup_has_clock(&d->rollup) ||
                (t->retention_ms == 0 && !d->rollup.start_offset.is_set));
    } else if (table_has_row_ids(t)) {
        good = good && t->retention_ms == 0 && t->time_floor == INT64_MIN;
    }
    if (d->kind == TABLE_SEQUENCE) {
        good = good && s->increment != 0 && s->minimum < s->maximum && s->start >= s->minimum &&
               s->start <= s->maximum;
    }
    return good && (!d->is_filling || d->closed_index != 0)
               ? ERR_OK
               : err_set(e, ERR_INVALID, "the definition of \"%s\" does not fit its kind", t->name);
}

static bool field_needs_sql(const struct declared_field *f)
{
    return (f->type_oid != 0 && f->type_oid != DECLARED_VARCHAR) || f->default_text != NULL ||
           f->identity != IDENTITY_NONE;
}

enum err_code declarations_finish(struct table *t, struct err *e)
{
    struct declarations *d = &t->declared;
    if (d->constraint_count > TABLE_CONSTRAINTS_MAX) {
        return err_set(e, ERR_RANGE, "a table may have at most %d constraints and indexes",
                       TABLE_CONSTRAINTS_MAX);
    }
    if (table_has_history(t) && !table_can_have_history(t)) {
        return err_set(e, ERR_INVALID,
                       "\"%.63s\" cannot keep history, which needs a time-series table whose time "
                       "is a timestamp",
                       t->name);
    }
    enum err_code code = check_kind(t, e);
    d->needs_sql = !table_traits(t)->replaces_duplicates;
    for (size_t i = 0; i < d->constraint_count && code == ERR_OK; i++) {
        code = check_constraint(t, &d->constraints[i], e);
        d->needs_sql |= d->constraints[i].kind < CONSTRAINT_INDEX;
    }
    for (size_t i = 0; i < table_field_count(t); i++) {
        d->needs_sql |= field_needs_sql(field_at(t, i));
    }
    struct buf encoded = {0};
    declarations_encode(t, &encoded);
    d->size = bytes_is_zero(buf_bytes(&encoded)) ? 0 : encoded.size;
    buf_deinit(&encoded);
    return code != ERR_OK || d->size <= TABLE_DECLARATIONS_SIZE_MAX
               ? code
               : err_set(e, ERR_RANGE,
                         "the defaults, constraints, comments and query of \"%s\" take more than "
                         "%d KiB",
                         t->name, TABLE_DECLARATIONS_SIZE_MAX / LIMIT_KIB);
}
