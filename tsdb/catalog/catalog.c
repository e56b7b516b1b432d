/* SPDX-License-Identifier: Apache-2.0 */
/* Looks up databases and tables in the catalog's sorted lists, and builds modified copies of a
 * catalog. */
#include "tsdb/catalog/catalog.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/catalog_state.h"
#include "tsdb/catalog/history.h"

static __attribute__((unused)) size_t count_in_databases(const struct catalog *c)
{
    size_t count = 0;
    for (size_t i = 0; i < c->database_count; i++) {
        count += catalog_count_tables(c, bytes_str(c->databases[i].name));
    }
    return count;
}

void catalog_check_invariants(const struct catalog *c)
{
    size_t count = catalog_table_count(c);
    CHECK(c->database_count <= LIMIT_DATABASES_MAX);
    CHECK(count - c->level_count <= catalog_limits(c).tables);
    CHECK(count == catalog_list_count(c, CATALOG_BY_ID));
    VERIFY(count == 0 || catalog_list_at(c, CATALOG_BY_ID, count - 1)->id < c->table_id_next);
    for (size_t i = 1; i < c->database_count; i++) {
        VERIFY(strcmp(c->databases[i - 1].name, c->databases[i].name) < 0);
    }
    VERIFY(count_in_databases(c) == count);
}

/* Returns an empty catalog with capacity for the given number of databases. */
struct catalog *catalog_with_room(size_t databases)
{
    struct catalog *c = mem_zalloc(sizeof *c);
    atomic_init(&c->references, 1);
    c->cluster_version = CLUSTER_VERSION_1;
    c->table_id_next = 1;
    c->databases = mem_array(databases + 1, sizeof *c->databases);
    c->shares = mem_array(databases + 1, sizeof *c->shares);
    return c;
}

struct catalog *catalog_new(void)
{
    return catalog_with_room(0);
}

struct catalog *catalog_ref(struct catalog *c)
{
    unsigned before = atomic_fetch_add_explicit(&c->references, 1, memory_order_relaxed);
    CHECK(before > 0);
    return c;
}

void catalog_unref(struct catalog *c)
{
    if (c == NULL) {
        return;
    }
    unsigned before = atomic_fetch_sub_explicit(&c->references, 1, memory_order_acq_rel);
    CHECK(before > 0);
    if (before > 1) {
        return;
    }
    for (size_t i = 0; i < CATALOG_LIST_COUNT; i++) {
        table_list_deinit(&c->lists[i]);
    }
    table_unref(c->internal);
    mem_free(c->databases);
    mem_free(c->shares);
    mem_free(c);
}

uint32_t catalog_cluster_version(const struct catalog *c)
{
    return c->cluster_version;
}

size_t catalog_database_count(const struct catalog *c)
{
    return c->database_count;
}

const char *catalog_database(const struct catalog *c, size_t i)
{
    CHECK(i < c->database_count);
    return c->databases[i].name;
}

size_t catalog_table_count(const struct catalog *c)
{
    return c->lists[CATALOG_BY_NAME].count;
}

struct table *catalog_table(const struct catalog *c, size_t i)
{
    return table_list_at(&c->lists[CATALOG_BY_NAME], i);
}

struct table *catalog_internal_table(const struct catalog *c)
{
    return c->internal;
}

size_t catalog_stored_count(const struct catalog *c)
{
    return catalog_table_count(c) + (c->internal != NULL ? 1 : 0);
}

struct table *catalog_stored_table(const struct catalog *c, size_t i)
{
    CHECK(i < catalog_stored_count(c));
    struct table *t = i < catalog_table_count(c) ? catalog_table(c, i) : c->internal;
    return t->store != NULL ? t->store : t;
}

/* Returns whether the database exists. Sets *place to its position or its insertion point. */
bool catalog_place_of_database(const struct catalog *c, struct bytes name, size_t *place)
{
    size_t low = 0;
    size_t high = c->database_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = bytes_compare(bytes_str(c->databases[middle].name), name);
        if (order == 0) {
            *place = middle;
            return true;
        }
        if (order < 0) {
            low = middle + 1;
        }
        high = order < 0 ? high : middle;
    }
    *place = low;
    return false;
}

bool catalog_has_database(const struct catalog *c, struct bytes name)
{
    size_t place = 0;
    return catalog_place_of_database(c, name, &place);
}

const struct database *catalog_find_database(const struct catalog *c, struct bytes name)
{
    size_t place = 0;
    return catalog_place_of_database(c, name, &place) ? &c->databases[place] : NULL;
}

enum err_code catalog_no_database(struct bytes name, struct err *e)
{
    int shown =
        (int)(name.size < LIMIT_SCHEMA_NAME_SIZE_MAX ? name.size : LIMIT_SCHEMA_NAME_SIZE_MAX);
    return err_set(e, ERR_NOT_FOUND, "no database \"%.*s\"", shown, (const char *)name.data);
}

enum err_code catalog_find(const struct catalog *c, struct bytes database, struct bytes table,
                           struct table **out, struct err *e)
{
    *out = NULL;
    size_t place = 0;
    if (catalog_place_of_table(c, database, table, &place)) {
        *out = catalog_table(c, place);
        return ERR_OK;
    }
    if (!catalog_has_database(c, database)) {
        return catalog_no_database(database, e);
    }
    int shown =
        (int)(table.size < LIMIT_SCHEMA_NAME_SIZE_MAX ? table.size : LIMIT_SCHEMA_NAME_SIZE_MAX);
    return err_set(e, ERR_NOT_FOUND, "no table \"%.*s\" in database \"%.*s\"", shown,
                   (const char *)table.data, (int)database.size, (const char *)database.data);
}

uint64_t catalog_table_id_next(const struct catalog *c)
{
    return c->table_id_next;
}

struct table *catalog_version(const struct catalog *c, const struct table *t)
{
    if (t->internal) {
        return c->internal != NULL && c->internal->id == t->id ? c->internal : NULL;
    }
    size_t place = 0;
    bool found = catalog_place_of_table(c, bytes_str(t->database), bytes_str(t->name), &place);
    struct table *version =
        found && catalog_table(c, place)->id == t->id ? catalog_table(c, place) : NULL;
    if (version == NULL && c->cluster_version >= CLUSTER_VERSION_3) {
        version = catalog_table_of_id(c, t->id);
    }
    return version != NULL && t->is_store ? version->store : version;
}

/* --- making the next catalog --- */

/* Copies the catalog, with capacity for one more database. */
struct catalog *catalog_copy(const struct catalog *c)
{
    struct catalog *n = catalog_with_room(c->database_count + 1);
    n->cluster_version = c->cluster_version;
    n->table_id_next = c->table_id_next;
    n->database_count = c->database_count;
    memcpy(n->databases, c->databases, c->database_count * sizeof *c->databases);
    memcpy(n->shares, c->shares, c->database_count * sizeof *c->shares);
    n->column_count = c->column_count;
    n->level_count = c->level_count;
    n->declared_size = c->declared_size;
    for (size_t i = 0; i < CATALOG_LIST_COUNT; i++) {
        n->lists[i] = table_list_copy(&c->lists[i]);
    }
    n->internal = c->internal != NULL ? table_ref(c->internal) : NULL;
    return n;
}

struct catalog *catalog_with_internal_table(const struct catalog *c, struct table *t)
{
    struct catalog *n = catalog_copy(c);
    table_unref(n->internal);
    n->internal = t;
    if (t != NULL && t->id == 0) {
        t->id = n->table_id_next++;
    }
    return n;
}

struct catalog *catalog_with_cluster_version(const struct catalog *c, uint32_t version)
{
    CHECK(version >= c->cluster_version);
    CHECK(version <= CLUSTER_VERSION_MAX);
    struct catalog *n = catalog_copy(c);
    n->cluster_version = version;
    return n;
}

struct catalog *catalog_with_table(const struct catalog *c, struct table *t)
{
    size_t place = 0;
    bool found = catalog_place_of_table(c, bytes_str(t->database), bytes_str(t->name), &place);
    CHECK(found);
    CHECK(catalog_table(c, place)->id == t->id);
    struct catalog *n = catalog_copy(c);
    catalog_remove_table(n, place);
    catalog_insert_table(n, t);
    return n;
}

void catalog_insert_database(struct catalog *c, size_t place, const struct database *database)
{
    memmove(c->databases + place + 1, c->databases + place,
            (c->database_count - place) * sizeof *c->databases);
    memmove(c->shares + place + 1, c->shares + place,
            (c->database_count - place) * sizeof *c->shares);
    c->databases[place] = *database;
    c->shares[place] = (struct catalog_share){0};
    c->database_count++;
}

size_t catalog_count_tables(const struct catalog *c, struct bytes database)
{
    struct table_range range = catalog_tables_of(c, database);
    return range.end - range.first;
}

/* Checks that 'table' may be added. Sets *exists if its name is already taken. */
enum err_code catalog_check_new_table(const struct catalog *c, const struct table *table,
                                      size_t *place, bool *exists, struct err *e)
{
    struct bytes database = bytes_str(table->database);
    *exists = catalog_place_of_table(c, database, bytes_str(table->name), place);
    if (!catalog_has_database(c, database)) {
        return catalog_no_database(database, e);
    }
    if (*exists) {
        return err_set(e, ERR_EXISTS, "table \"%s\" exists in database \"%s\"", table->name,
                       table->database);
    }
    return catalog_check_totals(c, table, e);
}

struct catalog *catalog_with_id_next(const struct catalog *c, uint64_t id)
{
    CHECK(id >= c->table_id_next);
    struct catalog *n = catalog_copy(c);
    n->table_id_next = id;
    return n;
}

enum err_code catalog_exchange(const struct catalog *c, const struct table *removed,
                               struct table *added, struct catalog **out, struct err *e)
{
    struct catalog *n = catalog_copy(c);
    size_t place = 0;
    bool exists = false;
    if (removed != NULL) {
        exists = catalog_place_of_table(n, bytes_str(removed->database), bytes_str(removed->name),
                                        &place);
        CHECK(exists);
        catalog_remove_table(n, place);
    }
    enum err_code code =
        added != NULL ? catalog_check_new_table(n, added, &place, &exists, e) : ERR_OK;
    if (code == ERR_OK && added != NULL) {
        code = quota_check_exchange(c, removed, added, e);
    }
    if (code != ERR_OK) {
        table_unref(added);
    } else if (added != NULL) {
        n->table_id_next = added->id < n->table_id_next ? n->table_id_next : added->id + 1;
        catalog_insert_table(n, added);
    }
    if (code == ERR_OK) {
        code = history_follow(n, removed, added, e);
    }
    if (code != ERR_OK) {
        catalog_unref(n);
        n = NULL;
    }
    *out = n;
    return code;
}

struct catalog *catalog_with_floors_in(struct catalog *c, struct table_range range,
                                       catalog_floor *floor_of, const void *context)
{
    struct catalog *n = catalog_ref(c);
    for (size_t i = range.first; i < range.end; i++) {
        const struct table *t = catalog_stored_table(c, i);
        int64_t floor = floor_of(context, t);
        if (floor == t->time_floor) {
            continue;
        }
        if (n == c) {
            catalog_unref(n);
            n = catalog_copy(c);
        }
        catalog_remove_table(n, i);
        catalog_insert_table(n, table_with_floor(catalog_table(c, i), floor));
    }
    int64_t floor = c->internal != NULL ? floor_of(context, c->internal) : 0;
    if (c->internal != NULL && floor != c->internal->time_floor) {
        struct catalog *before = n;
        n = catalog_with_internal_table(before, table_with_floor(c->internal, floor));
        catalog_unref(before);
    }
    return n;
}

struct catalog *catalog_with_floors(struct catalog *c, catalog_floor *floor_of, const void *context)
{
    return catalog_with_floors_in(c, (struct table_range){0, catalog_table_count(c)}, floor_of,
                                  context);
}
