/* SPDX-License-Identifier: Apache-2.0 */
/* The commands that change a catalog (catalog.h). */
#include "base/check.h"
#include "proto/cluster_version.h"
#include "proto/command.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire_message.h"
#include "tsdb/catalog/alteration.h"
#include "tsdb/catalog/catalog_state.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/policy_links.h"
#include "tsdb/catalog/references.h"
#include "tsdb/catalog/schema_rules.h"

/* The fields that requests about databases and tables share. */
struct request {
    struct bytes database;
    struct bytes table;
    bool flag; /* the request's if_not_exists or cascade option */
};

/* Field 1 is the database. Field 2 is the table if 'has_table' is set, and otherwise the flag. */
static enum err_code read_request(struct bytes message, bool has_table, struct request *r,
                                  struct err *e)
{
    *r = (struct request){0};
    const struct wire_target fields[] = {
        wire_to_bytes(PB_DROP_TABLE_REQUEST_DATABASE, &r->database),
        wire_to_bytes(has_table ? PB_DROP_TABLE_REQUEST_TABLE : 0, &r->table),
        wire_to_bool(PB_DROP_DATABASE_REQUEST_CASCADE, &r->flag),
    };
    return WIRE_READ(message, fields) ? ERR_OK
                                      : err_set(e, ERR_INVALID, "the request is malformed");
}

/* Validates and sets the name of a new database. The name "parent/policy" creates a linked database
 * if the parent has separate_policies on. */
static enum err_code name_database(const struct catalog *c, struct bytes name, struct database *d,
                                   struct err *e)
{
    struct policy_link link;
    if (c->cluster_version >= CLUSTER_VERSION_5 && policy_link_read(name, &link)) {
        const struct database *parent = catalog_find_database(c, link.parent);
        if (parent != NULL && policy_is_separating(parent)) {
            enum err_code code = policy_name_database(link, d, e);
            if (code == ERR_OK) {
                code = quota_inherit(parent, d, e);
            }
            return code == ERR_OK ? policy_check_database(c, d, e) : code;
        }
    }
    enum err_code code = schema_check_database(c->cluster_version, name, e);
    if (code == ERR_OK) {
        CHECK(name.data != NULL); /* a valid name is not empty */
        memcpy(d->name, name.data, name.size);
    }
    return code;
}

enum err_code catalog_create_database(struct catalog *c, struct bytes request, struct catalog **out,
                                      struct err *e)
{
    *out = NULL;
    struct request r;
    enum err_code code = read_request(request, false, &r, e);
    struct database database = {.retention_ms = 0};
    if (code == ERR_OK) {
        code = name_database(c, r.database, &database, e);
    }
    if (code == ERR_OK && c->cluster_version >= CLUSTER_VERSION_2) {
        code = database_read_retention(request, &database, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    size_t place = 0;
    if (catalog_place_of_database(c, bytes_str(database.name), &place)) {
        if (r.flag) {
            *out = catalog_ref(c);
            return ERR_OK;
        }
        return err_set(e, ERR_EXISTS, "database \"%s\" exists", database.name);
    }
    if (c->database_count == LIMIT_DATABASES_MAX) {
        return err_set(e, ERR_FULL, "there are %d databases, no more are allowed",
                       LIMIT_DATABASES_MAX);
    }
    *out = catalog_copy(c);
    catalog_insert_database(*out, place, &database);
    catalog_check_invariants(*out);
    return ERR_OK;
}

typedef enum err_code database_edit(struct bytes request, struct database *d, struct err *e);

static enum err_code edit_database(struct catalog *c, struct bytes name, struct bytes request,
                                   database_edit *edit, struct catalog **out, struct err *e)
{
    *out = NULL;
    size_t place = 0;
    if (!catalog_place_of_database(c, name, &place)) {
        return catalog_no_database(name, e);
    }
    struct database database = c->databases[place];
    enum err_code code = edit(request, &database, e);
    if (code == ERR_OK && c->cluster_version >= CLUSTER_VERSION_5) {
        const char *policy_before = database_policy(&c->databases[place]);
        if (strcmp(policy_before, database_policy(&database)) != 0) {
            policy_keep_former(&database, policy_before);
        }
        code = policy_check_database(c, &database, e);
        if (code == ERR_OK) {
            code = quota_check_settings(&database, e);
        }
    }
    if (code == ERR_OK) {
        *out = catalog_copy(c);
        (*out)->databases[place] = database;
    }
    return code;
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
    return edit_database(c, r.database, request, database_read_retention, out, e);
}

static void remove_database(struct catalog *c, size_t place)
{
    struct table_range range = catalog_tables_of(c, bytes_str(c->databases[place].name));
    for (size_t i = range.end; i-- > range.first;) {
        catalog_remove_table(c, i);
    }
    CHECK(c->shares[place].columns == 0);
    size_t after = --c->database_count - place;
    memmove(c->databases + place, c->databases + place + 1, after * sizeof *c->databases);
    memmove(c->shares + place, c->shares + place + 1, after * sizeof *c->shares);
}

/* Returns whether dropping database 'name' drops the database at 'place'. A drop includes the
 * linked databases that hold retention policies. */
static bool is_dropped_with(const struct catalog *c, size_t place, struct bytes name)
{
    const struct database *d = &c->databases[place];
    return bytes_equal(bytes_str(d->name), name) ||
           (c->cluster_version >= CLUSTER_VERSION_5 && policy_is_linked_to(d, name));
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
    if (!catalog_place_of_database(c, r.database, &place)) {
        return catalog_no_database(r.database, e);
    }
    for (size_t i = 0; i < c->database_count && !r.flag; i++) {
        const char *name = c->databases[i].name;
        size_t tables =
            is_dropped_with(c, i, r.database) ? catalog_count_tables(c, bytes_str(name)) : 0;
        if (tables > 0) {
            return err_set(e, ERR_STATE,
                           "%sdatabase \"%s\" is not empty (%zu tables): drop them first, or use "
                           "cascade",
                           i == place ? "" : "the linked ", name, tables);
        }
    }
    *out = catalog_copy(c);
    for (size_t i = c->database_count; i-- > 0;) {
        if (is_dropped_with(c, i, r.database)) {
            remove_database(*out, i);
        }
    }
    catalog_check_invariants(*out);
    return ERR_OK;
}

/* Takes over the reference to 'table'. */
static enum err_code add_table(struct catalog *c, struct table *table, bool if_not_exists,
                               struct catalog **out, struct err *e)
{
    size_t place = 0;
    bool exists = false;
    enum err_code code = catalog_check_new_table(c, table, &place, &exists, e);
    if (code == ERR_OK) {
        code = quota_check_exchange(c, NULL, table, e);
    }
    if (code != ERR_OK) {
        table_unref(table);
        if (exists && if_not_exists) {
            *out = catalog_ref(c);
            return ERR_OK;
        }
        return code;
    }
    *out = catalog_copy(c);
    table->id = (*out)->table_id_next++;
    catalog_insert_table(*out, table);
    code = history_follow(*out, NULL, table, e);
    if (code != ERR_OK) {
        catalog_unref(*out);
        *out = NULL;
        return code;
    }
    catalog_check_invariants(*out);
    return ERR_OK;
}

enum err_code catalog_create_table(struct catalog *c, struct bytes request, uint64_t index,
                                   struct catalog **out, struct err *e)
{
    *out = NULL;
    struct bytes definition = {0};
    bool if_not_exists = false;
    bool own_retention = false;
    const struct wire_target fields[] = {
        wire_to_bytes(PB_CREATE_TABLE_REQUEST_DEFINITION, &definition),
        wire_to_bool(PB_CREATE_TABLE_REQUEST_IF_NOT_EXISTS, &if_not_exists),
        wire_to_bool(c->cluster_version >= CLUSTER_VERSION_2 ? PB_CREATE_TABLE_REQUEST_OWN_RETENTION
                                                             : 0,
                     &own_retention),
    };
    if (!WIRE_READ(request, fields)) {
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
    return catalog_exchange(c, table, NULL, out, e);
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
    if (code == ERR_OK) {
        code = references_check_alteration(c, table, altered, e);
    }
    if (code != ERR_OK) {
        table_unref(altered);
        return code;
    }
    return catalog_exchange(c, table, altered, out, e);
}

enum err_code catalog_change(struct catalog *c, const struct command *command, uint64_t index,
                             struct catalog **out, struct err *e)
{
    _Static_assert(COMMAND_KIND_COUNT == 35, "does the new command change the catalog?");
    switch ((int)command->kind) {
    case COMMAND_CREATE_DATABASE:
        return catalog_create_database(c, command->body, out, e);
    case COMMAND_ALTER_DATABASE:
        return catalog_alter_database(c, command->body, out, e);
    case COMMAND_DATABASE_SETTING:
        return edit_database(c, command_object(command).database, command->body,
                             database_change_setting, out, e);
    case COMMAND_KEEP_HISTORY:
        return history_change_database(c, command->body, out, e);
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
