/* SPDX-License-Identifier: Apache-2.0 */
/* Answers the Admin service's requests to list settings, databases and tables. */
#include "tsdb/state/ask.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire_message.h"
#include "tsdb/access/access.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/settings/parameter.h"
#include "tsdb/state/db.h"

/* A page of tables ends with the table that reaches this size. Most gRPC clients accept 4 MiB. */
enum { PAGE_FULL_SIZE = 1024 * 1024 };

/* The value of a setting that was never changed. */
static const char *default_of(const struct version *v, size_t i)
{
    bool is_old =
        i == SETTING_KEY_TS_WAL_LEVEL && catalog_cluster_version(v->catalog) < CLUSTER_VERSION_7;
    return is_old ? settings_at(i)->initial_before_7 : settings_at(i)->initial;
}

/* Appends the fields of a tidemark.v1.Setting, without an enclosing tag. A free-text value, such as
 * a shell command, may hold a secret, so only an admin sees it. */
static void put_setting(const struct version *v, struct actor actor, size_t i, struct buf *b)
{
    const struct settings *s = v->settings;
    const struct setting *x = settings_at(i);
    char range[SETTING_RANGE_SIZE];
    settings_range(x, range);
    bool hidden = x->type == SETTING_TEXT && !access_is_admin(v->access, actor);
    wire_put_str(b, PB_SETTING_NAME, x->name);
    wire_put_str(b, PB_SETTING_VALUE, hidden ? "(hidden)" : settings_text(s, i));
    wire_put_str(b, PB_SETTING_DEFAULT_VALUE, default_of(v, i));
    wire_put_str(b, PB_SETTING_TYPE, settings_type_name(x->type));
    wire_put_str(b, PB_SETTING_UNIT, x->unit);
    wire_put_str(b, PB_SETTING_RANGE, range);
    wire_put_str(b, PB_SETTING_SCOPE, x->scope);
    wire_put_uint(b, PB_SETTING_RESTART, x->restart ? 1 : 0);
    wire_put_str(b, PB_SETTING_DESCRIPTION, x->description);
    wire_put_uint(b, PB_SETTING_CHANGED_INDEX, settings_changed(s, i));
}

static enum err_code malformed(struct err *e)
{
    return err_set(e, ERR_INVALID, "the request is malformed");
}

static enum err_code list_settings(const struct version *v, struct actor actor,
                                   struct bytes request, struct buf *answer, struct err *e)
{
    const struct settings *s = v->settings;
    struct bytes pattern = {0};
    bool changed_only = false;
    const struct wire_target fields[] = {
        wire_to_bytes(PB_LIST_SETTINGS_REQUEST_PATTERN, &pattern),
        wire_to_bool(PB_LIST_SETTINGS_REQUEST_CHANGED_ONLY, &changed_only),
    };
    if (!WIRE_READ(request, fields)) {
        return malformed(e);
    }
    for (size_t i = 0; i < settings_count(); i++) {
        struct bytes name = bytes_str(settings_at(i)->name);
        bool named =
            name.size >= pattern.size && bytes_equal(bytes_of(name.data, pattern.size), pattern);
        bool changed = strcmp(settings_text(s, i), default_of(v, i)) != 0;
        bool exists = settings_exists_at(settings_at(i), catalog_cluster_version(v->catalog));
        if (exists && named && (changed || !changed_only)) {
            size_t mark = wire_begin(answer, PB_LIST_SETTINGS_RESPONSE_SETTINGS);
            put_setting(v, actor, i, answer);
            wire_end(answer, mark);
        }
    }
    return ERR_OK;
}

static enum err_code get_setting(const struct version *v, struct actor actor, struct bytes request,
                                 struct buf *answer, struct err *e)
{
    struct bytes name = {0};
    if (!wire_read_one(request, wire_to_bytes(PB_GET_SETTING_REQUEST_NAME, &name))) {
        return malformed(e);
    }
    uint32_t version = catalog_cluster_version(v->catalog);
    struct parameter p;
    for (size_t i = 0; parameter_at(i, &p); i++) {
        if (bytes_equal(name, bytes_str(p.name))) {
            name = bytes_str(p.setting->name);
        }
    }
    size_t i = 0;
    enum err_code code = settings_find_at(name, version, &i, e);
    if (code == ERR_OK) {
        put_setting(v, actor, i, answer);
    }
    return code;
}

/* The number of parts, rows and bytes that one table has on disk. */
struct table_storage {
    uint64_t table_id;
    size_t place; /* the table's position in the catalog */
    struct tsdb_storage held;
};

static int compare_ids(const void *a, const void *b)
{
    uint64_t x = ((const struct table_storage *)a)->table_id;
    uint64_t y = ((const struct table_storage *)b)->table_id;
    return x < y ? -1 : x > y;
}

static int compare_places(const void *a, const void *b)
{
    size_t x = ((const struct table_storage *)a)->place;
    size_t y = ((const struct table_storage *)b)->place;
    return x < y ? -1 : x > y;
}

/* Adds a part's rows and bytes to the tables' totals. Both lists are sorted by table id, so one
 * pass is enough. */
static void add_part(const struct extents *part, struct table_storage *tables, size_t count)
{
    size_t at = 0;
    for (size_t i = 0; i < part->count; i++) {
        const struct extent *x = &part->items[i];
        while (at < count && tables[at].table_id < x->table_id) {
            at++;
        }
        if (at < count && tables[at].table_id == x->table_id) {
            tables[at].held.parts++;
            tables[at].held.rows += x->row_count;
            tables[at].held.size += x->size;
        }
    }
}

/* Returns the storage totals of all tables, in catalog order. The caller frees the array. */
static struct table_storage *find_storage(const struct version *v)
{
    size_t count = catalog_table_count(v->catalog);
    struct table_storage *tables = mem_array(count + 1, sizeof *tables);
    for (size_t i = 0; i < count; i++) {
        tables[i] =
            (struct table_storage){.table_id = catalog_table(v->catalog, i)->id, .place = i};
    }
    qsort(tables, count, sizeof *tables, compare_ids);
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < v->parts->counts[i]; j++) {
            add_part(part_extents(v->parts->items[i][j]), tables, count);
        }
    }
    qsort(tables, count, sizeof *tables, compare_places);
    return tables;
}

static void list_databases(const struct version *v, struct actor actor, struct buf *answer)
{
    struct buf retentions = {0};
    for (size_t i = 0; i < catalog_database_count(v->catalog); i++) {
        struct bytes name = bytes_str(catalog_database(v->catalog, i));
        if (access_may_see(v->access, actor, name, bytes_str(""))) {
            wire_put_item(answer, PB_LIST_DATABASES_RESPONSE_DATABASES, name);
            buf_put_varint(&retentions, catalog_find_database(v->catalog, name)->retention_ms);
        }
    }
    wire_put_bytes(answer, PB_LIST_DATABASES_RESPONSE_RETENTION_MS, buf_bytes(&retentions));
    buf_deinit(&retentions);
}

static enum err_code list_tables(const struct version *v, struct asker asker, struct bytes request,
                                 struct buf *answer, struct err *e)
{
    size_t first = 0;
    size_t end = 0;
    enum err_code code = catalog_find_listed(v->catalog, request, &first, &end, e);
    if (code != ERR_OK) {
        return code;
    }
    uint64_t count_max = 0; /* 0: all tables in one response */
    (void)wire_read_one(request, wire_to_uint(PB_LIST_TABLES_REQUEST_PAGE_SIZE, &count_max));
    size_t size_max = answer->size + PAGE_FULL_SIZE;
    struct table_storage *tables = find_storage(v);
    uint64_t count = 0;
    for (size_t i = first; i < end; i++) {
        const struct table *t = catalog_table(v->catalog, i);
        if (!table_is_among(t, TABLES_LISTED) ||
            !access_may_see(v->access, asker.actor, bytes_str(t->database), bytes_str(t->name))) {
            continue;
        }
        if (count_max > 0 && (count++ == count_max || answer->size >= size_max)) {
            catalog_put_page_token(v->catalog, i, answer);
            break;
        }
        const struct tsdb_storage *s = &tables[i].held;
        table_put_definition(t, asker.printer, answer, 1);
        size_t mark = wire_begin(answer, PB_LIST_TABLES_RESPONSE_STORAGE);
        wire_put_uint(answer, PB_TABLE_STORAGE_PARTS, s->parts);
        wire_put_uint(answer, PB_TABLE_STORAGE_ROWS, s->rows);
        wire_put_uint(answer, PB_TABLE_STORAGE_BYTES, s->size);
        wire_end(answer, mark);
    }
    mem_free(tables);
    return code;
}

struct tsdb_storage tsdb_storage(struct tsdb *db)
{
    struct version *v = versions_pin(&db->versions);
    struct tsdb_storage s = {
        .written = atomic_load_explicit(&db->written, memory_order_relaxed),
        .written_first = atomic_load_explicit(&db->written_first, memory_order_relaxed),
    };
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < v->parts->counts[i]; j++) {
            const struct part_info *p = part_info(v->parts->items[i][j]);
            s.parts++;
            s.rows += p->row_count;
            s.size += p->size;
            if (part_is_cold(v->parts->items[i][j])) {
                s.cold_parts++;
                s.cold_size += p->size;
            }
        }
    }
    version_unpin(v);
    return s;
}

static enum err_code answer_in(const struct version *v, struct asker asker,
                               enum tsdb_question question, struct bytes request,
                               struct buf *answer, struct err *e)
{
    switch (question) {
    case TSDB_LIST_SETTINGS:
        return list_settings(v, asker.actor, request, answer, e);
    case TSDB_GET_SETTING:
        return get_setting(v, asker.actor, request, answer, e);
    case TSDB_LIST_DATABASES:
        list_databases(v, asker.actor, answer);
        return ERR_OK;
    case TSDB_LIST_TABLES:
        return list_tables(v, asker, request, answer, e);
    }
    PANIC("question %d", (int)question);
}

enum err_code tsdb_ask_as(struct tsdb *db, struct asker asker, enum tsdb_question question,
                          struct bytes request, struct buf *answer, struct err *e)
{
    struct version *v = versions_pin(&db->versions);
    size_t before = answer->size;
    enum err_code code = answer_in(v, asker, question, request, answer, e);
    version_unpin(v);
    if (code != ERR_OK) {
        answer->size = before;
    }
    return code;
}

enum err_code tsdb_ask(struct tsdb *db, enum tsdb_question question, struct bytes request,
                       struct buf *answer, struct err *e)
{
    return tsdb_ask_as(db, (struct asker){.actor.user = ACTOR_NODE}, question, request, answer, e);
}
