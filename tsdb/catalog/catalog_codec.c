/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes a catalog (catalog.h) for the manifest, and paginates table listings. */
#include <inttypes.h>

#include "proto/cluster_version.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire_message.h"
#include "tsdb/catalog/catalog_state.h"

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
    (void)catalog_place_of_table(c, database, table, &place);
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
    const struct wire_target fields[] = {
        wire_to_bytes(PB_LIST_TABLES_REQUEST_DATABASE, &database),
        wire_to_bytes(PB_LIST_TABLES_REQUEST_PAGE_TOKEN, &token),
        wire_to_bytes(PB_LIST_TABLES_REQUEST_TABLE, &table),
    };
    if (!WIRE_READ(request, fields)) {
        return err_set(e, ERR_INVALID, "the request is malformed");
    }
    if (database.size > 0 && !catalog_has_database(c, database)) {
        return catalog_no_database(database, e);
    }
    *first = 0;
    *end = catalog_table_count(c);
    if (database.size > 0) {
        /* An empty name sorts before all tables of the database. */
        bool found = catalog_place_of_table(c, database, table, first);
        *end = *first + (table.size == 0 ? catalog_count_tables(c, database) : found ? 1 : 0);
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
        table_encode(i < catalog_table_count(c) ? catalog_table(c, i) : c->internal, out);
    }
}

/* Names must come sorted, so that equal catalogs are equal bytes. */
static void decode_databases(struct cursor *in, struct catalog *c, uint64_t count)
{
    for (uint64_t i = 0; i < count && !in->bad; i++) {
        struct database d;
        database_decode(in, c->cluster_version, &d);
        size_t place = 0;
        if (in->bad || catalog_place_of_database(c, bytes_str(d.name), &place) || place != i) {
            in->bad = true;
            return;
        }
        catalog_insert_database(c, place, &d);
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
        code = catalog_check_new_table(c, t, &place, &exists, e);
        if (code != ERR_OK || t->internal || place != i || t->id >= c->table_id_next) {
            table_unref(t);
            return err_set(e, ERR_CORRUPT, "a table of the catalog stands where it can't");
        }
        catalog_insert_table(c, t);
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
    struct catalog *c = catalog_with_room(LIMIT_DATABASES_MAX);
    c->cluster_version = (uint32_t)version;
    c->table_id_next = table_id_next;
    uint64_t databases = cursor_varint(in);
    in->bad = in->bad || databases > LIMIT_DATABASES_MAX;
    decode_databases(in, c, databases);
    uint64_t tables = cursor_varint(in);
    in->bad = in->bad || tables > (catalog_limits(c).tables * (1 + ROLLUP_LEVELS_MAX)) + 1;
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
    catalog_check_invariants(c);
    *out = c;
    return ERR_OK;
}
