/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the constraints and indexes of stored tables, and derives OIDs for them and for column
 * defaults. */
#include "sql/catalog/sql_constraint.h"

#include <stdio.h>

#include "base/check.h"
#include "base/hash.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/table_role.h"

/* Layout of the offsets that are added to SQL_OID_FIRST_INDEX and SQL_OID_FIRST_CONSTRAINT.
 * Implicit primary keys come first, and use their relation id as the offset. */
enum {
    RANGE_BITS = 27,
    RANGE_SIZE = 1 << RANGE_BITS,
    FIRST_PACKED = 2 * RANGE_SIZE,
    FIRST_HASHED = 3 * RANGE_SIZE,
    CONSTRAINT_BITS = 10,
    FIELD_BITS = 13,
};

static const struct constraint undeclared_key = {.kind = CONSTRAINT_PRIMARY_KEY};

static bool has_older_twin(const struct catalog *catalog, uint64_t id, uint64_t modulus)
{
    if (id < modulus || id / modulus <= catalog_table_count(catalog)) {
        bool has = false;
        for (uint64_t other = id % modulus; !has && other < id; other += modulus) {
            has = catalog_relation(catalog, other) != NULL;
        }
        return has;
    }
    for (size_t i = 0; i < catalog_table_count(catalog); i++) {
        uint64_t other = table_relation_id(catalog_table(catalog, i));
        if (other < id && other % modulus == id % modulus) {
            return true;
        }
    }
    return false;
}

static uint32_t offset_of(const struct catalog *catalog, const struct table *t, uint64_t number,
                          unsigned bits)
{
    uint64_t id = table_relation_id(t);
    uint64_t modulus = (uint64_t)RANGE_SIZE >> bits;
    if (number >> bits == 0 && !has_older_twin(catalog, id, modulus)) {
        return FIRST_PACKED + (uint32_t)((id % modulus) << bits | number);
    }
    char text[48];
    (void)snprintf(text, sizeof text, "%llu %llu", (unsigned long long)id,
                   (unsigned long long)number);
    return FIRST_HASHED + (uint32_t)(hash64(bytes_str(text)) % RANGE_SIZE);
}

static void name_key(const struct table *t, char name[SQL_LIMIT_NAME_SIZE + 1])
{
    static const char suffix[] = "_pkey";
    size_t size = strlen(t->name);
    while (size + sizeof suffix > SQL_LIMIT_NAME_SIZE + 1 || (t->name[size] & 0xc0) == 0x80) {
        size--;
    }
    memcpy(name, t->name, size);
    memcpy(name + size, suffix, sizeof suffix);
}

struct sql_constraint sql_constraint_of(const struct catalog *catalog, const struct table *t,
                                        const struct constraint *declared)
{
    struct sql_constraint k = {.table = t, .declared = declared};
    uint32_t offset = (uint32_t)table_relation_id(t);
    if (declared->id == 0) {
        name_key(t, k.name);
        k.field_count = 1 + t->primary_count;
    } else {
        (void)snprintf(k.name, sizeof k.name, "%s", declared->name);
        k.field_count = declared->field_count;
        offset = offset_of(catalog, t, declared->id, CONSTRAINT_BITS);
    }
    bool is_only_index =
        declared->kind == CONSTRAINT_UNIQUE_INDEX || declared->kind >= CONSTRAINT_INDEX;
    k.oid = is_only_index ? 0 : SQL_OID_FIRST_CONSTRAINT + offset;
    k.index_oid = constraint_has_index(declared) ? SQL_OID_FIRST_INDEX + offset : 0;
    return k;
}

bool sql_constraint_at(const struct catalog *catalog, const struct table *t, size_t place,
                       struct sql_constraint *out)
{
    size_t first = table_traits(t)->replaces_duplicates ? 1 : 0;
    if (place >= first + t->declared.constraint_count || !table_is_among(t, TABLES_NAMED)) {
        return false;
    }
    *out = sql_constraint_of(
        catalog, t, place < first ? &undeclared_key : &t->declared.constraints[place - first]);
    return true;
}

static bool may_have_offset(const struct table *t, uint64_t offset)
{
    uint64_t id = table_relation_id(t);
    if (offset < FIRST_PACKED) {
        return id == offset;
    }
    return offset >= FIRST_HASHED ||
           id % (RANGE_SIZE >> CONSTRAINT_BITS) == (offset - FIRST_PACKED) >> CONSTRAINT_BITS;
}

static bool find_oid(const struct catalog *catalog, const struct table *t, int64_t oid,
                     struct sql_constraint *out)
{
    for (size_t k = 0; t != NULL && sql_constraint_at(catalog, t, k, out); k++) {
        if (out->oid == oid || out->index_oid == oid) {
            return true;
        }
    }
    return false;
}

bool sql_constraint_of_oid(const struct catalog *catalog, int64_t oid, struct sql_constraint *out)
{
    if (catalog == NULL || oid < SQL_OID_FIRST_INDEX) {
        return false;
    }
    uint64_t offset = (uint64_t)oid % SQL_OID_FIRST_INDEX;
    uint64_t likely_id =
        offset < FIRST_PACKED ? offset : (offset - FIRST_PACKED) >> CONSTRAINT_BITS;
    bool is_found = find_oid(catalog, catalog_relation(catalog, likely_id), oid, out);
    for (size_t i = 0; !is_found && i < catalog_table_count(catalog); i++) {
        const struct table *t = catalog_table(catalog, i);
        is_found = may_have_offset(t, offset) && find_oid(catalog, t, oid, out);
    }
    return is_found;
}

bool sql_constraint_parent(const struct catalog *catalog, const struct sql_constraint *k,
                           struct sql_constraint *out)
{
    const struct table *parent = catalog_relation(catalog, k->declared->parent_id);
    const struct constraint *key =
        parent != NULL ? declarations_constraint(parent, k->declared->parent_key) : NULL;
    if (key != NULL) {
        *out = sql_constraint_of(catalog, parent, key);
    }
    return key != NULL;
}

struct stored_index sql_constraint_field(const struct sql_constraint *k, size_t index)
{
    if (k->declared->id == 0) {
        return table_key_field(k->table, index);
    }
    struct stored_index field;
    bool found = table_find_field(k->table, bytes_str(k->declared->fields[index]), &field);
    CHECK(found);
    return field;
}

void sql_constraint_print_fields(const struct sql_constraint *k, struct buf *out)
{
    for (size_t i = 0; i < k->field_count; i++) {
        buf_put(out, ", ", i > 0 ? 2 : 0);
        sql_quote_name(bytes_str(table_field(k->table, sql_constraint_field(k, i)).name), out);
    }
}

uint32_t sql_default_oid(const struct catalog *catalog, const struct table *t,
                         struct stored_index field)
{
    struct table_field f = table_field(t, field);
    uint64_t id = f.is_tag ? t->tags[f.place].id : t->columns[f.place].id;
    return SQL_OID_FIRST_DEFAULT + offset_of(catalog, t, (2 * id) + (f.is_tag ? 1 : 0), FIELD_BITS);
}
