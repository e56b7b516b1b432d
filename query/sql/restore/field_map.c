/* SPDX-License-Identifier: Apache-2.0 */
/* Pairs the fields of an old and a live table, and finds conflicts between them. */
#include "sql/restore/field_map.h"

#include "tsdb/catalog/series.h"
#include "tsdb/catalog/written_name.h"

static bool refuse(const struct field_map *m, const struct restorer *r, const char *field,
                   const char *reason)
{
    sql_fail(r->x->context, SQLSTATE_DATATYPE_MISMATCH,
             "\"%s\" cannot take the old rows, because its column \"%s\" %s", m->live->name, field,
             reason);
    sql_hint(r->x->context, RESTORE_HINT_AS);
    return false;
}

/* Finds the field of 'other' that has the lineage of a field of 't'. */
static bool find_kin(const struct restorer *r, const struct table *t, struct table_field f,
                     const struct table *other, struct stored_index *out)
{
    uint64_t origin = table_field_origin(t, f);
    for (out->in_storage = 0; !r->is_foreign && out->in_storage < table_field_count(other);
         out->in_storage++) {
        if (table_field_origin(other, table_field(other, *out)) == origin) {
            return true;
        }
    }
    return false;
}

bool field_map_find(const struct restorer *r, const struct table *old, struct table_field f,
                    const struct table *live, struct stored_index *out)
{
    struct stored_index rival;
    if (find_kin(r, old, f, live, out)) {
        return true;
    }
    if (!f.is_tag && f.place == 0) {
        *out = table_column_index(0);
        return true;
    }
    return table_find_field(live, bytes_str(f.name), out) &&
           !written_names_differ(f, table_field(live, *out)) &&
           !find_kin(r, live, table_field(live, *out), old, &rival);
}

bool field_map_may_descend(const struct table *old, const struct table *live)
{
    return table_relation_id(old) == table_relation_id(live) && old->version < live->version &&
           (old->id == live->id ? old->index_created == live->index_created : old->id < live->id);
}

/* Without a lineage, ids are the only sign of a rename. Most rewrites preserve them. */
static bool seems_renamed(const struct field_map *m, struct table_field old)
{
    for (struct stored_index i = {0}; i.in_storage < table_field_count(m->live); i.in_storage++) {
        struct table_field live = table_field(m->live, i);
        if (live.is_tag == old.is_tag &&
            table_field_id(m->live, live) == table_field_id(m->old, old)) {
            return i.in_storage > 0 && strcmp(live.name, old.name) != 0;
        }
    }
    return false;
}

/* The digits after the second that a timestamp field may have. */
static uint32_t digits_of(const struct table *t, struct table_field f)
{
    return f.declared->type_oid != 0 && f.declared->modifier >= 0 ? (uint32_t)f.declared->modifier
                                                                  : t->precision;
}

static bool can_convert(const struct field_map *m, struct table_field old, struct table_field live)
{
    if ((declared_is_encoded(old.declared) || declared_is_encoded(live.declared)) &&
        (old.declared->type_oid != live.declared->type_oid ||
         old.declared->modifier != live.declared->modifier)) {
        return false;
    }
    if (old.type == VALUE_TIMESTAMP && live.type == old.type &&
        digits_of(m->old, old) > digits_of(m->live, live)) {
        return false;
    }
    if (old.type == VALUE_TIMESTAMP && m->old->precision != m->live->precision) {
        return live.type == old.type && !old.is_tag && m->old->precision < m->live->precision;
    }
    if (old.is_tag && old.type != live.type) {
        return live.type == VALUE_STRING ||
               (value_is_integer(old.type) && value_can_widen(old.type, live.type));
    }
    return old.type == live.type || value_can_widen(old.type, live.type);
}

static bool have_same_origin(const struct field_map *m, struct table_field old,
                             struct table_field live)
{
    return !m->is_foreign && table_field_origin(m->old, old) == table_field_origin(m->live, live);
}

static bool is_converted(const struct field_map *m, struct table_field old, struct table_field live)
{
    uint64_t then = old.declared->lineage.conversion;
    uint64_t now = live.declared->lineage.conversion;
    if (have_same_origin(m, old, live)) {
        return now != then;
    }
    if (!m->is_traced && field_map_may_descend(m->old, m->live)) {
        return now != then || (m->old->id != m->live->id && old.type != live.type);
    }
    return now != 0 && now != then &&
           !(m->is_foreign && then != 0); /* two sites may run the same migration */
}

static bool has_kept_values(const struct field_map *m, struct table_field old,
                            struct table_field live)
{
    if (!live.is_tag && live.place == 0) {
        return true; /* its restore_mark is a merge mark (restore_doubts.c) */
    }
    uint64_t restore_mark = live.declared->lineage.restore_mark;
    if (have_same_origin(m, old, live) || restore_mark != 0) {
        return restore_mark == old.declared->lineage.restore_mark;
    }
    return !m->is_traced && (!field_map_may_descend(m->old, m->live) ||
                             table_field_id(m->live, live) < m->old->column_id_next);
}

static bool is_stricter(struct table_field old, struct table_field live)
{
    uint32_t then = declared_characters_max(old.declared);
    uint32_t now = declared_characters_max(live.declared);
    return (live.not_null && !old.not_null) || live.size_max < old.size_max ||
           (now > 0 && (then == 0 || now < then));
}

/* Whether the writers of a missing field now fill a new one, whose name differs in a suffix. Adding
 * the old field beside it would split its values or its series. */
static bool has_successor(const struct field_map *m, const struct restorer *r,
                          struct table_field old)
{
    size_t size = written_name_of(old).size;
    struct bytes written = size > 0 ? bytes_of(old.name, size) : bytes_str(old.name);
    const char *stored = written_name_find(m->live, old.is_tag, written);
    struct stored_index index;
    if (!table_find_field(m->live, stored != NULL ? bytes_str(stored) : written, &index)) {
        return false;
    }
    struct table_field live = table_field(m->live, index);
    return live.is_tag == old.is_tag && (!field_map_find(r, m->live, live, m->old, &index) ||
                                         table_field(m->old, index).is_tag != live.is_tag);
}

/* Returns why the live table cannot take the field, or NULL. */
static const char *map_field(struct field_map *m, const struct restorer *r, struct table_field old)
{
    struct mapped_field *f = &(old.is_tag ? m->tags : m->columns)[old.place];
    struct stored_index index;
    if (!m->is_traced && field_map_may_descend(m->old, m->live) && seems_renamed(m, old)) {
        return "may have been renamed";
    }
    if (!field_map_find(r, m->old, old, m->live, &index)) {
        m->missing_count++;
        if (table_find_field(m->live, bytes_str(old.name), &index)) {
            return "is another column now";
        }
        if (has_successor(m, r, old)) {
            return "has another name now";
        }
        return old.is_key && restore_is_same(r, m->old, m->live) ? "no longer tells series apart"
                                                                 : NULL;
    }
    struct table_field live = table_field(m->live, index);
    if (old.is_tag != live.is_tag || (old.is_key && !live.is_key) ||
        (old.is_tag ? field_map_old_tag : field_map_old_column)(m, live.place) != FIELD_MISSING) {
        return "has another role now";
    }
    if (!can_convert(m, old, live)) {
        return "has another type now";
    }
    if (is_converted(m, old, live)) {
        return "has converted values now";
    }
    m->is_stricter |= is_stricter(old, live);
    *f = (struct mapped_field){live.place, old.type, live.type, 1, has_kept_values(m, old, live)};
    for (uint32_t i = m->old->precision; old.type == VALUE_TIMESTAMP && i < m->live->precision;
         i++) {
        f->factor *= 10;
    }
    return NULL;
}

static bool init(struct field_map *m, const struct restorer *r, const struct table *old,
                 const struct table *live, bool needs_all)
{
    struct sql_context *c = r->x->context;
    *m = (struct field_map){.is_foreign = r->is_foreign,
                            .old = old,
                            .live = table_ref((struct table *)(uintptr_t)live)};
    m->columns = mem_array(table_field_count(old), sizeof *m->columns);
    m->tags = m->columns + old->column_count;
    for (size_t i = 0; i < table_field_count(old); i++) {
        m->columns[i].place = FIELD_MISSING;
    }
    struct stored_index time;
    m->is_traced = find_kin(r, old, table_field(old, table_column_index(0)), live, &time);
    if (table_traits(old) != table_traits(live) &&
        !(table_traits(old)->replaces_duplicates && table_traits(live)->keeps_equal_times)) {
        sql_fail(c, SQLSTATE_DATATYPE_MISMATCH, "\"%s\" was %s, and is %s now", live->name,
                 table_traits(old)->description, table_traits(live)->description);
        sql_hint(c, RESTORE_HINT_AS);
    }
    for (struct stored_index i = {0}; i.in_storage < table_field_count(old) && !sql_failed(c);
         i.in_storage++) {
        struct table_field f = table_field(old, i);
        const char *reason = map_field(m, r, f);
        if (reason != NULL && (needs_all || f.is_key)) {
            (void)refuse(m, r, f.name, reason);
        }
    }
    for (size_t i = 0; i < live->tag_count && !sql_failed(c); i++) {
        const struct tag *g = &live->tags[i];
        if (g->primary && (g->not_null || g->declared.default_text != NULL) &&
            field_map_old_tag(m, i) == FIELD_MISSING) {
            (void)refuse(m, r, g->name, "is a new part of the key");
        }
    }
    return !sql_failed(c);
}

bool field_map_init(struct field_map *m, const struct restorer *r, const struct table *old,
                    const struct table *live)
{
    return init(m, r, old, live, true);
}

bool field_map_init_partly(struct field_map *m, const struct restorer *r, const struct table *old,
                           const struct table *live)
{
    return init(m, r, old, live, false);
}

void field_map_deinit(struct field_map *m)
{
    table_unref(m->live);
    mem_free(m->columns);
    *m = (struct field_map){0};
}

static size_t find_place(const struct mapped_field *fields, size_t count, size_t live_place)
{
    for (size_t i = 0; i < count; i++) {
        if (fields[i].place == live_place) {
            return i;
        }
    }
    return FIELD_MISSING;
}

size_t field_map_old_column(const struct field_map *m, size_t live_place)
{
    return find_place(m->columns, m->old->column_count, live_place);
}

size_t field_map_old_tag(const struct field_map *m, size_t live_place)
{
    return find_place(m->tags, m->old->tag_count, live_place);
}

void field_map_key(const struct field_map *m, struct bytes old_tags, struct buf *key)
{
    struct buf text = {0};
    buf_reset(key);
    for (size_t i = 0; i < m->live->tag_count; i++) {
        size_t place = m->live->tags[i].primary ? field_map_old_tag(m, i) : FIELD_MISSING;
        struct bytes value;
        if (place == FIELD_MISSING || !tags_find(old_tags, m->old->tags[place].id, &value)) {
            continue;
        }
        if (m->tags[place].to == VALUE_STRING && m->tags[place].from != VALUE_STRING) {
            buf_reset(&text);
            (void)value_print_tag(m->tags[place].from, value, &text);
            value = buf_bytes(&text);
        }
        tags_put(key, m->live->tags[i].id, value);
    }
    buf_deinit(&text);
}
