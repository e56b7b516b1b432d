/* SPDX-License-Identifier: Apache-2.0 */
/* Searches the sorted lists of a catalog's tables, and keeps them and the totals up to date. */
#include "tsdb/catalog/catalog_lists.h"

#include "base/check.h"
#include "tsdb/catalog/catalog_state.h"
#include "tsdb/catalog/table_field.h"

struct key {
    enum catalog_list list;
    uint64_t number;
    struct bytes database;
    struct bytes name;
};

static struct key key_of(enum catalog_list list, const struct table *t)
{
    uint64_t origin = list == CATALOG_REWRITTEN ? t->declared.origin_id : 0;
    return (struct key){list, list == CATALOG_BY_ID ? t->id : origin, bytes_str(t->database),
                        bytes_str(t->name)};
}

static bool is_before(const struct table *t, const void *key)
{
    const struct key *k = key;
    if (k->list == CATALOG_BY_ID || k->list == CATALOG_REWRITTEN) {
        uint64_t number = k->list == CATALOG_BY_ID ? t->id : t->declared.origin_id;
        if (number != k->number) {
            return number < k->number;
        }
    }
    int order = bytes_compare(bytes_str(t->database), k->database);
    return (order != 0 ? order : bytes_compare(bytes_str(t->name), k->name)) < 0;
}

static size_t search(const struct catalog *c, struct key key)
{
    return table_list_search(&c->lists[key.list], is_before, &key);
}

static bool has_foreign_key(const struct table *t)
{
    bool has = false;
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        has |= t->declared.constraints[i].kind == CONSTRAINT_FOREIGN_KEY;
    }
    return has;
}

static bool is_linked(const struct table *t)
{
    const struct declarations *d = &t->declared;
    bool is = d->constraint_count > 0 || d->dependency_count > 0 || d->origin_id != 0 ||
              (table_is_rollup(t) && !table_is_history(t)); /* a level always fits its table */
    for (size_t i = 0; !is && d->size > 0 && i < table_field_count(t); i++) {
        is = table_field(t, (struct stored_index){i}).declared->sequence_id != 0;
    }
    return is;
}

bool catalog_list_takes(enum catalog_list list, const struct table *t)
{
    switch ((int)list) {
    case CATALOG_REWRITTEN:
        return t->declared.origin_id != 0;
    case CATALOG_ROLLUPS:
        return table_is_rollup(t);
    case CATALOG_CHILDREN:
        return has_foreign_key(t);
    case CATALOG_CLOSED:
        return t->declared.closed_index != 0;
    case CATALOG_LINKED:
        return is_linked(t);
    default:
        return true;
    }
}

size_t catalog_list_count(const struct catalog *c, enum catalog_list list)
{
    return c->lists[list].count;
}

struct table *catalog_list_at(const struct catalog *c, enum catalog_list list, size_t i)
{
    return table_list_at(&c->lists[list], i);
}

bool catalog_place_of_table(const struct catalog *c, struct bytes database, struct bytes name,
                            size_t *place)
{
    *place = search(c, (struct key){CATALOG_BY_NAME, 0, database, name});
    const struct table *t = *place < catalog_table_count(c) ? catalog_table(c, *place) : NULL;
    return t != NULL && bytes_equal(bytes_str(t->name), name) &&
           bytes_equal(bytes_str(t->database), database);
}

/* Returns the first table whose id or origin_id is at least 'number', or NULL. */
static struct table *first_from(const struct catalog *c, enum catalog_list list, uint64_t number)
{
    size_t place = search(c, (struct key){list, number, bytes_str(""), bytes_str("")});
    return place < c->lists[list].count ? catalog_list_at(c, list, place) : NULL;
}

struct table *catalog_table_of_id(const struct catalog *c, uint64_t id)
{
    struct table *t = first_from(c, CATALOG_BY_ID, id);
    return t != NULL && t->id == id ? t : NULL;
}

/* Between the steps of a transaction, two tables may share a relation id. The first name wins. */
struct table *catalog_relation(const struct catalog *c, uint64_t relation_id)
{
    struct table *original = catalog_table_of_id(c, relation_id);
    if (original != NULL && table_relation_id(original) != relation_id) {
        original = NULL;
    }
    struct table *copy = first_from(c, CATALOG_REWRITTEN, relation_id);
    if (copy == NULL || table_relation_id(copy) != relation_id) {
        return original;
    }
    struct key name = key_of(CATALOG_BY_NAME, copy);
    return original != NULL && is_before(original, &name) ? original : copy;
}

struct table *catalog_find_lineage(const struct catalog *c, const char *database, uint64_t lineage)
{
    struct table *t = catalog_relation(c, lineage);
    if (t != NULL) {
        return strcmp(t->database, database) == 0 ? t : NULL;
    }
    struct table_range range = catalog_tables_of(c, bytes_str(database));
    for (size_t i = range.first; i < range.end; i++) {
        t = catalog_table(c, i);
        if (table_lineage(t) == lineage && !t->declared.is_filling) {
            return t;
        }
    }
    return NULL;
}

static bool is_up_to_database(const struct table *t, const void *database)
{
    return bytes_compare(bytes_str(t->database), *(const struct bytes *)database) <= 0;
}

struct table_range catalog_tables_of(const struct catalog *c, struct bytes database)
{
    return (struct table_range){
        search(c, (struct key){CATALOG_BY_NAME, 0, database, bytes_str("")}),
        table_list_search(&c->lists[CATALOG_BY_NAME], is_up_to_database, &database)};
}

struct table_range catalog_tables_named(const struct catalog *c, struct bytes database,
                                        struct bytes name)
{
    size_t place = 0;
    bool exists = catalog_place_of_table(c, database, name, &place);
    return (struct table_range){place, place + (exists ? 1 : 0)};
}

struct table_range catalog_changed_tables(const struct catalog *c, const struct catalog *other)
{
    const struct table_list *a = &c->lists[CATALOG_BY_NAME];
    const struct table_list *b = &other->lists[CATALOG_BY_NAME];
    size_t first = table_list_count_common(a, b, false);
    size_t end = a->count - table_list_count_common(a, b, true);
    return (struct table_range){first, end > first ? end : first};
}

static void adjust(size_t *total, size_t amount, bool adds)
{
    CHECK(adds || amount <= *total);
    *total = adds ? *total + amount : *total - amount;
}

static void count_table(struct catalog *c, const struct table *t, bool adds)
{
    if (table_is_history(t)) {
        adjust(&c->level_count, 1, adds);
        return;
    }
    adjust(&c->column_count, t->column_count + t->tag_count, adds);
    adjust(&c->declared_size, t->declared.size, adds);
    size_t place = 0;
    /* The database of temporary tables is not listed. */
    if (catalog_place_of_database(c, bytes_str(t->database), &place)) {
        struct catalog_share share = quota_share_of(t);
        adjust(&c->shares[place].tables, share.tables, adds);
        adjust(&c->shares[place].columns, share.columns, adds);
    }
}

void catalog_insert_table(struct catalog *c, struct table *table)
{
    for (enum catalog_list list = 0; list < CATALOG_LIST_COUNT; list++) {
        if (catalog_list_takes(list, table)) {
            table_list_insert(&c->lists[list], search(c, key_of(list, table)), table);
        }
    }
    count_table(c, table, true);
    table_unref(table);
}

void catalog_remove_table(struct catalog *c, size_t place)
{
    struct table *t = table_ref(catalog_table(c, place));
    for (enum catalog_list list = 0; list < CATALOG_LIST_COUNT; list++) {
        if (catalog_list_takes(list, t)) {
            size_t at = search(c, key_of(list, t));
            CHECK(catalog_list_at(c, list, at) == t);
            table_list_remove(&c->lists[list], at);
        }
    }
    count_table(c, t, false);
    table_unref(t);
}
