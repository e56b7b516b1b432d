/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/catalog.h"

#include <inttypes.h>
#include <stdatomic.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "proto/command.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "tsdb/catalog/alteration.h"
#include "tsdb/catalog/schema_rules.h"

struct catalog {
    atomic_uint references;
    uint32_t cluster_version;
    uint64_t table_id_next;
    size_t database_count;
    struct database *databases; /* sorted */
    size_t table_count;
    struct table **tables;  /* one reference each; sorted by database, then name */
    struct table *internal; /* one reference, or NULL */
};

/* The fields that requests about databases and tables share. */
struct request {
    struct bytes database;
    struct bytes table;
    bool flag; /* if_not_exists, cascade */
};

static void check_invariants(const struct catalog *c)
{
    CHECK(c->database_count <= LIMIT_DATABASES_MAX);
    CHECK(c->table_count <= LIMIT_TABLES_MAX);
    for (size_t i = 1; i < c->database_count; i++) {
        VERIFY(strcmp(c->databases[i - 1].name, c->databases[i].name) < 0);
    }
    for (size_t i = 0; i < c->table_count; i++) {
        VERIFY(c->tables[i]->id < c->table_id_next);
        VERIFY(catalog_has_database(c, bytes_str(c->tables[i]->database)));
    }
}

/* Empty, with room for so many. */
static struct catalog *catalog_with_room(size_t databases, size_t tables)
{
    struct catalog *c = mem_zalloc(sizeof *c);
    atomic_init(&c->references, 1);
    c->cluster_version = CLUSTER_VERSION_1;
    c->table_id_next = 1;
    c->databases = mem_array(databases + 1, sizeof *c->databases);
    c->tables = mem_array(tables + 1, sizeof *c->tables);
    return c;
}

struct catalog *catalog_new(void)
{
    return catalog_with_room(0, 0);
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
    for (size_t i = 0; i < c->table_count; i++) {
        table_unref(c->tables[i]);
    }
    table_unref(c->internal);
    mem_free(c->databases);
    mem_free(c->tables);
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
    return c->table_count;
}

struct table *catalog_table(const struct catalog *c, size_t i)
{
    CHECK(i < c->table_count);
    return c->tables[i];
}

struct table *catalog_internal_table(const struct catalog *c)
{
    return c->internal;
}

size_t catalog_stored_count(const struct catalog *c)
{
    return c->table_count + (c->internal != NULL ? 1 : 0);
}

struct table *catalog_stored_table(const struct catalog *c, size_t i)
{
    CHECK(i < catalog_stored_count(c));
    return i < c->table_count ? c->tables[i] : c->internal;
}

/* The place of a name, or where it would stand. */
static bool find_database(const struct catalog *c, struct bytes name, size_t *place)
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
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    *place = low;
    return false;
}

static int compare_table(const struct table *t, struct bytes database, struct bytes name)
{
    int order = bytes_compare(bytes_str(t->database), database);
    return order != 0 ? order : bytes_compare(bytes_str(t->name), name);
}

static bool find_table(const struct catalog *c, struct bytes database, struct bytes name,
                       size_t *place)
{
    size_t low = 0;
    size_t high = c->table_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = compare_table(c->tables[middle], database, name);
        if (order == 0) {
            *place = middle;
            return true;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    *place = low;
    return false;
}

bool catalog_has_database(const struct catalog *c, struct bytes name)
{
    size_t place = 0;
    return find_database(c, name, &place);
}

const struct database *catalog_find_database(const struct catalog *c, struct bytes name)
{
    size_t place = 0;
    return find_database(c, name, &place) ? &c->databases[place] : NULL;
}

static enum err_code no_database(struct bytes name, struct err *e)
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
    if (find_table(c, database, table, &place)) {
        *out = c->tables[place];
        return ERR_OK;
    }
    if (!catalog_has_database(c, database)) {
        return no_database(database, e);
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
    bool found = find_table(c, bytes_str(t->database), bytes_str(t->name), &place);
    return found && c->tables[place]->id == t->id ? c->tables[place] : NULL;
}

/* --- changes --- */

/* Field 1 database, 2 table (or the flag, where there is no table), 2 flag. */
static enum err_code read_request(struct bytes message, bool has_table, struct request *r,
                                  struct err *e)
{
    *r = (struct request){0};
    struct cursor c = cursor_of(message);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == PB_DROP_TABLE_REQUEST_DATABASE) {
            r->database = wire_bytes(&c, &f);
        } else if (f.number == PB_DROP_TABLE_REQUEST_TABLE && has_table) {
            r->table = wire_bytes(&c, &f);
        } else if (f.number == PB_DROP_DATABASE_REQUEST_CASCADE) {
            r->flag = wire_bool(&c, &f);
        }
    }
    return c.bad ? err_set(e, ERR_INVALID, "the request is malformed") : ERR_OK;
}

/* The same databases and tables with room for one more of each. */
static struct catalog *copy(const struct catalog *c)
{
    struct catalog *n = catalog_with_room(c->database_count + 1, c->table_count + 1);
    n->cluster_version = c->cluster_version;
    n->table_id_next = c->table_id_next;
    n->database_count = c->database_count;
    memcpy(n->databases, c->databases, c->database_count * sizeof *c->databases);
    n->table_count = c->table_count;
    for (size_t i = 0; i < c->table_count; i++) {
        n->tables[i] = table_ref(c->tables[i]);
    }
    n->internal = c->internal != NULL ? table_ref(c->internal) : NULL;
    return n;
}

struct catalog *catalog_with_internal_table(const struct catalog *c, struct table *t)
{
    struct catalog *n = copy(c);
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
    struct catalog *n = copy(c);
    n->cluster_version = version;
    return n;
}

struct catalog *catalog_with_table(const struct catalog *c, struct table *t)
{
    size_t place = 0;
    bool found = find_table(c, bytes_str(t->database), bytes_str(t->name), &place);
    CHECK(found);
    CHECK(c->tables[place]->id == t->id);
    struct catalog *n = copy(c);
    table_unref(n->tables[place]);
    n->tables[place] = t;
    return n;
}

static void insert_database(struct catalog *c, size_t place, const struct database *database)
{
    memmove(c->databases + place + 1, c->databases + place,
            (c->database_count - place) * sizeof *c->databases);
    c->databases[place] = *database;
    c->database_count++;
}

/* Takes the table. */
static void insert_table(struct catalog *c, size_t place, struct table *table)
{
    memmove(c->tables + place + 1, c->tables + place,
            (c->table_count - place) * sizeof(struct table *));
    c->tables[place] = table;
    c->table_count++;
}

static void remove_table(struct catalog *c, size_t place)
{
    CHECK(place < c->table_count);
    table_unref(c->tables[place]);
    c->table_count--;
    memmove(c->tables + place, c->tables + place + 1,
            (c->table_count - place) * sizeof(struct table *));
}

enum err_code catalog_create_database(struct catalog *c, struct bytes request, struct catalog **out,
                                      struct err *e)
{
    *out = NULL;
    struct request r;
    enum err_code code = read_request(request, false, &r, e);
    if (code == ERR_OK) {
        code = schema_check_database(c->cluster_version, r.database, e);
    }
    struct database database = {.retention_ms = 0};
    if (code == ERR_OK && c->cluster_version >= CLUSTER_VERSION_2) {
        code = database_read_retention(request, &database, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    size_t place = 0;
    if (find_database(c, r.database, &place)) {
        if (r.flag) {
            *out = catalog_ref(c);
            return ERR_OK;
        }
        return err_set(e, ERR_EXISTS, "database \"%.*s\" exists", (int)r.database.size,
                       (const char *)r.database.data);
    }
    if (c->database_count == LIMIT_DATABASES_MAX) {
        return err_set(e, ERR_FULL, "there are %d databases, no more are allowed",
                       LIMIT_DATABASES_MAX);
    }
    CHECK(r.database.data != NULL); /* a valid name is not empty */
    memcpy(database.name, r.database.data, r.database.size);
    *out = copy(c);
    insert_database(*out, place, &database);
    check_invariants(*out);
    return ERR_OK;
}

enum err_code catalog_alter_database(struct catalog *c, struct bytes request, struct catalog **out,
                                     struct err *e)
{
    *out = NULL;
    struct request r;
    enum err_code code = read_request(request, false, &r, e);
    if (code != ERR_OK) {
        return code;
    }
    size_t place = 0;
    if (!find_database(c, r.database, &place)) {
        return no_database(r.database, e);
    }
    struct database database = c->databases[place];
    code = database_read_retention(request, &database, e);
    if (code == ERR_OK) {
        *out = copy(c);
        (*out)->databases[place] = database;
    }
    return code;
}

static size_t tables_of(const struct catalog *c, struct bytes database)
{
    size_t count = 0;
    for (size_t i = 0; i < c->table_count; i++) {
        count += bytes_equal(bytes_str(c->tables[i]->database), database) ? 1 : 0;
    }
    return count;
}

static void remove_database(struct catalog *c, size_t place)
{
    struct bytes name = bytes_str(c->databases[place].name);
    for (size_t i = c->table_count; i-- > 0;) {
        if (bytes_equal(bytes_str(c->tables[i]->database), name)) {
            remove_table(c, i);
        }
    }
    c->database_count--;
    memmove(c->databases + place, c->databases + place + 1,
            (c->database_count - place) * sizeof *c->databases);
}

enum err_code catalog_drop_database(struct catalog *c, struct bytes request, struct catalog **out,
                                    struct err *e)
{
    *out = NULL;
    struct request r;
    enum err_code code = read_request(request, false, &r, e);
    if (code != ERR_OK) {
        return code;
    }
    size_t place = 0;
    if (!find_database(c, r.database, &place)) {
        return no_database(r.database, e);
    }
    size_t tables = tables_of(c, r.database);
    if (tables > 0 && !r.flag) {
        return err_set(e, ERR_STATE,
                       "database \"%.*s\" is not empty (%zu tables): drop them first, or use "
                       "cascade",
                       (int)r.database.size, (const char *)r.database.data, tables);
    }
    *out = copy(c);
    remove_database(*out, place);
    check_invariants(*out);
    return ERR_OK;
}

static size_t columns_of_all(const struct catalog *c)
{
    size_t count = 0;
    for (size_t i = 0; i < c->table_count; i++) {
        count += c->tables[i]->column_count + c->tables[i]->tag_count;
    }
    return count;
}

static enum err_code too_many_columns(size_t columns, struct err *e)
{
    return err_set(e, ERR_FULL,
                   "all tables together would have %zu columns and tags, at most %d are "
                   "allowed",
                   columns, LIMIT_CATALOG_COLUMNS_MAX);
}

/* Whether 'table' may be added; *exists: one of that name is there. */
static enum err_code check_new_table(const struct catalog *c, const struct table *table,
                                     size_t *place, bool *exists, struct err *e)
{
    struct bytes database = bytes_str(table->database);
    *exists = find_table(c, database, bytes_str(table->name), place);
    if (!catalog_has_database(c, database)) {
        return no_database(database, e);
    }
    if (*exists) {
        return err_set(e, ERR_EXISTS, "table \"%s\" exists in database \"%s\"", table->name,
                       table->database);
    }
    if (c->table_count == LIMIT_TABLES_MAX) {
        return err_set(e, ERR_FULL, "there are %d tables, no more are allowed", LIMIT_TABLES_MAX);
    }
    size_t columns = columns_of_all(c) + table->column_count + table->tag_count;
    if (columns > LIMIT_CATALOG_COLUMNS_MAX) {
        return too_many_columns(columns, e);
    }
    return ERR_OK;
}

/* Takes 'table'. */
static enum err_code add_table(struct catalog *c, struct table *table, bool if_not_exists,
                               struct catalog **out, struct err *e)
{
    size_t place = 0;
    bool exists = false;
    enum err_code code = check_new_table(c, table, &place, &exists, e);
    if (code != ERR_OK) {
        table_unref(table);
        if (exists && if_not_exists) {
            *out = catalog_ref(c);
            return ERR_OK;
        }
        return code;
    }
    *out = copy(c);
    table->id = (*out)->table_id_next++;
    insert_table(*out, place, table);
    check_invariants(*out);
    return ERR_OK;
}

enum err_code catalog_create_table(struct catalog *c, struct bytes request, uint64_t index,
                                   struct catalog **out, struct err *e)
{
    *out = NULL;
    struct bytes definition = {0};
    bool if_not_exists = false;
    bool own_retention = false;
    struct cursor in = cursor_of(request);
    struct wire_field f;
    while (wire_next(&in, &f)) {
        if (f.number == PB_CREATE_TABLE_REQUEST_DEFINITION) {
            definition = wire_bytes(&in, &f);
        } else if (f.number == PB_CREATE_TABLE_REQUEST_IF_NOT_EXISTS) {
            if_not_exists = wire_bool(&in, &f);
        } else if (f.number == PB_CREATE_TABLE_REQUEST_OWN_RETENTION &&
                   c->cluster_version >= CLUSTER_VERSION_2) {
            own_retention = wire_bool(&in, &f);
        }
    }
    if (in.bad) {
        return err_set(e, ERR_INVALID, "the request is malformed");
    }
    struct table *table = NULL;
    enum err_code code = table_parse(definition, c->cluster_version, &table, e);
    if (code != ERR_OK) {
        return code;
    }
    const struct database *database = catalog_find_database(c, bytes_str(table->database));
    if (database != NULL && table->retention_ms == 0 && !own_retention) {
        table->retention_ms = database->retention_ms;
    }
    table->index_created = index;
    return add_table(c, table, if_not_exists, out, e);
}

enum err_code catalog_drop_table(struct catalog *c, struct bytes request, struct catalog **out,
                                 struct err *e)
{
    *out = NULL;
    struct request r;
    struct table *table = NULL;
    enum err_code code = read_request(request, true, &r, e);
    if (code == ERR_OK) {
        code = catalog_find(c, r.database, r.table, &table, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    size_t place = 0;
    bool found = find_table(c, r.database, r.table, &place);
    CHECK(found);
    *out = copy(c);
    remove_table(*out, place);
    check_invariants(*out);
    return ERR_OK;
}

enum err_code catalog_alter_table(struct catalog *c, struct bytes request, struct catalog **out,
                                  struct err *e)
{
    *out = NULL;
    struct request r;
    struct table *table = NULL;
    struct table *altered = NULL;
    enum err_code code = read_request(request, true, &r, e);
    if (code == ERR_OK) {
        code = catalog_find(c, r.database, r.table, &table, e);
    }
    if (code == ERR_OK) {
        code = alteration_make(table, request, c->cluster_version, &altered, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    CHECK(table != NULL);
    size_t before = table->column_count + table->tag_count;
    size_t columns = columns_of_all(c) - before + altered->column_count + altered->tag_count;
    if (columns > LIMIT_CATALOG_COLUMNS_MAX) {
        table_unref(altered);
        return too_many_columns(columns, e);
    }
    size_t place = 0;
    bool found = find_table(c, r.database, r.table, &place);
    CHECK(found);
    *out = copy(c);
    table_unref((*out)->tables[place]);
    (*out)->tables[place] = altered;
    check_invariants(*out);
    return ERR_OK;
}

enum err_code catalog_change(struct catalog *c, const struct command *command, uint64_t index,
                             struct catalog **out, struct err *e)
{
    switch ((int)command->kind) {
    case COMMAND_CREATE_DATABASE:
        return catalog_create_database(c, command->body, out, e);
    case COMMAND_ALTER_DATABASE:
        return catalog_alter_database(c, command->body, out, e);
    case COMMAND_DROP_DATABASE:
        return catalog_drop_database(c, command->body, out, e);
    case COMMAND_CREATE_TABLE:
        return catalog_create_table(c, command->body, index, out, e);
    case COMMAND_DROP_TABLE:
        return catalog_drop_table(c, command->body, out, e);
    case COMMAND_ALTER_TABLE:
        return catalog_alter_table(c, command->body, out, e);
    default:
        PANIC("command kind %d changes no catalog", (int)command->kind);
    }
}

struct catalog *catalog_with_floors(struct catalog *c, catalog_floor *floor_of, const void *context)
{
    struct catalog *n = catalog_ref(c);
    for (size_t i = 0; i < catalog_stored_count(c); i++) {
        struct table *t = catalog_stored_table(c, i);
        int64_t floor = floor_of(context, t);
        if (floor == t->time_floor) {
            continue;
        }
        if (n == c) {
            catalog_unref(n);
            n = copy(c);
        }
        *(t->internal ? &n->internal : &n->tables[i]) = table_with_floor(t, floor);
        table_unref(t);
    }
    return n;
}

static int64_t floor_at(const void *now_ms, const struct table *t)
{
    return table_floor_at(t, *(const uint64_t *)now_ms);
}

struct catalog *catalog_expire(struct catalog *c, uint64_t now_ms)
{
    return catalog_with_floors(c, floor_at, &now_ms);
}

/* --- answers and files --- */

/* A page token holds the names of the next table, so it stays valid when tables are created or
 * dropped: database blob | table blob. */
void catalog_put_page_token(const struct catalog *c, size_t place, struct buf *answer)
{
    const struct table *t = catalog_table(c, place);
    size_t mark = wire_begin(answer, PB_LIST_TABLES_RESPONSE_NEXT_PAGE_TOKEN);
    buf_put_blob(answer, bytes_str(t->database));
    buf_put_blob(answer, bytes_str(t->name));
    wire_end(answer, mark);
}

static enum err_code skip_to_page(const struct catalog *c, struct bytes token, size_t *first,
                                  size_t end, struct err *e)
{
    struct cursor in = cursor_of(token);
    struct bytes database = cursor_blob(&in);
    struct bytes table = cursor_blob(&in);
    if (in.bad || in.size > 0) {
        return err_set(e, ERR_INVALID, "page_token is not the next_page_token of a response");
    }
    size_t place = 0;
    (void)find_table(c, database, table, &place);
    place = place < end ? place : end;
    *first = place > *first ? place : *first;
    return ERR_OK;
}

enum err_code catalog_find_listed(const struct catalog *c, struct bytes request, size_t *first,
                                  size_t *end, struct err *e)
{
    struct bytes database = {0};
    struct bytes table = {0};
    struct bytes token = {0};
    struct cursor in = cursor_of(request);
    struct wire_field f;
    while (wire_next(&in, &f)) {
        if (f.number == PB_LIST_TABLES_REQUEST_DATABASE) {
            database = wire_bytes(&in, &f);
        } else if (f.number == PB_LIST_TABLES_REQUEST_PAGE_TOKEN) {
            token = wire_bytes(&in, &f);
        } else if (f.number == PB_LIST_TABLES_REQUEST_TABLE) {
            table = wire_bytes(&in, &f);
        }
    }
    if (in.bad) {
        return err_set(e, ERR_INVALID, "the request is malformed");
    }
    if (database.size > 0 && !catalog_has_database(c, database)) {
        return no_database(database, e);
    }
    *first = 0;
    *end = c->table_count;
    if (database.size > 0) {
        bool found = find_table(c, database, table, first); /* no name: it stands before all */
        *end = *first + (table.size == 0 ? tables_of(c, database) : found ? 1 : 0);
    }
    return token.size == 0 ? ERR_OK : skip_to_page(c, token, first, *end, e);
}

void catalog_encode(const struct catalog *c, struct buf *out)
{
    if (c->cluster_version > CLUSTER_VERSION_1) {
        buf_put_varint(out, 0);
        buf_put_varint(out, c->cluster_version);
    }
    buf_put_varint(out, c->table_id_next);
    buf_put_varint(out, c->database_count);
    for (size_t i = 0; i < c->database_count; i++) {
        database_encode(&c->databases[i], c->cluster_version, out);
    }
    buf_put_varint(out, catalog_stored_count(c));
    for (size_t i = 0; i < catalog_stored_count(c); i++) {
        table_encode(catalog_stored_table(c, i), out);
    }
}

/* Names must come sorted, so that equal catalogs are equal bytes. */
static void decode_databases(struct cursor *in, struct catalog *c, uint64_t count)
{
    for (uint64_t i = 0; i < count && !in->bad; i++) {
        struct database d;
        database_decode(in, c->cluster_version, &d);
        size_t place = 0;
        if (in->bad || find_database(c, bytes_str(d.name), &place) || place != i) {
            in->bad = true;
            return;
        }
        insert_database(c, place, &d);
    }
}

static enum err_code decode_tables(struct cursor *in, struct catalog *c, uint64_t count,
                                   struct err *e)
{
    for (uint64_t i = 0; i < count; i++) {
        struct table *t = NULL;
        enum err_code code = table_decode(in, &t, e);
        if (code != ERR_OK) {
            return code;
        }
        if (t->internal && i + 1 == count && t->id < c->table_id_next &&
            c->cluster_version >= CLUSTER_VERSION_2) {
            c->internal = t;
            return ERR_OK;
        }
        size_t place = 0;
        bool exists = false;
        code = check_new_table(c, t, &place, &exists, e);
        if (code != ERR_OK || t->internal || place != i || t->id >= c->table_id_next) {
            table_unref(t);
            return err_set(e, ERR_CORRUPT, "a table of the catalog stands where it can't");
        }
        insert_table(c, place, t);
    }
    return ERR_OK;
}

enum err_code catalog_decode(struct cursor *in, struct catalog **out, struct err *e)
{
    *out = NULL;
    uint64_t version = CLUSTER_VERSION_1;
    uint64_t table_id_next = cursor_varint(in);
    if (table_id_next == 0) {
        version = cursor_varint(in);
        table_id_next = cursor_varint(in);
        in->bad = in->bad || version <= CLUSTER_VERSION_1 || table_id_next == 0;
    }
    if (!in->bad && version > CLUSTER_VERSION_MAX) {
        return err_set(e, ERR_UNSUPPORTED,
                       "it has cluster version %" PRIu64 ", this program supports up to %d",
                       version, CLUSTER_VERSION_MAX);
    }
    struct catalog *c = catalog_with_room(LIMIT_DATABASES_MAX, LIMIT_TABLES_MAX);
    c->cluster_version = (uint32_t)version;
    c->table_id_next = table_id_next;
    uint64_t databases = cursor_varint(in);
    in->bad = in->bad || databases > LIMIT_DATABASES_MAX;
    decode_databases(in, c, databases);
    uint64_t tables = cursor_varint(in);
    in->bad = in->bad || tables > LIMIT_TABLES_MAX + 1;
    enum err_code code = ERR_OK;
    if (in->bad) {
        code = err_set(e, ERR_CORRUPT, "the catalog is cut short or malformed");
    } else {
        code = decode_tables(in, c, tables, e);
    }
    if (code != ERR_OK) {
        catalog_unref(c);
        return code;
    }
    check_invariants(c);
    *out = c;
    return ERR_OK;
}
