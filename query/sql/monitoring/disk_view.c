/* SPDX-License-Identifier: Apache-2.0 */
/* The view pg_stat_disk, which breaks down the disk usage of this node's data directory. */
#include "sql/catalog/sql_class.h"
#include "sql/catalog/sql_virtual.h"
#include "sql/core/sql_spill_space.h"
#include "sql/session/sql_backend.h"
#include "sql/session/sql_figures.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/temporary_catalog.h"

/* Adds a row for each visible table. Returns the bytes on local disk of all tables, including those
 * that the user may not see. */
static uint64_t add_tables(struct sql_row *r)
{
    struct sql_context *c = r->context;
    uint64_t sum = 0;
    for (size_t i = 0; c->catalog != NULL && i < catalog_table_count(c->catalog); i++) {
        const struct table *t = catalog_table(c->catalog, i);
        const struct table *stored = catalog_stored_table(c->catalog, i);
        if (!table_traits(stored)->holds_rows || table_is_temporary(t) || !sql_continue(c)) {
            continue;
        }
        struct table_estimate size = sql_table_size(c, stored, ESTIMATE_PARTS);
        sum += size.size - size.cold_size;
        if (sql_class_may_see(c, t)) {
            sql_row_text(r, "kind", table_is_rollup(t) ? "materialized view" : "table");
            sql_row_text(r, "datname", t->database);
            sql_row_text(r, "relname", t->name);
            sql_row_integer(r, "bytes", (int64_t)(size.size - size.cold_size));
            sql_row_integer(r, "cold_bytes", (int64_t)size.cold_size);
            sql_row_add(r);
        }
    }
    return sum;
}

static void fill_disk(struct sql_row *r)
{
    const struct sql_backend *b = r->context->settings->backend;
    uint64_t of_tables = add_tables(r);
    struct sql_disk_figures f;
    struct err e;
    if (b == NULL || b->measure_disk == NULL) {
        return;
    }
    if (b->measure_disk(b->self, &f, &e) != ERR_OK) {
        sql_fail_with(r->context, &e);
        return;
    }
    struct sql_kept_figures kept = {0};
    if (!sql_figures_read(r->context, SQL_FIGURES_KEPT, &kept)) {
        return;
    }
    uint64_t listed = of_tables + kept.size;
    const struct {
        const char *kind;
        uint64_t size;
    } rest[] = {
        {"checkpoint overhead", f.checkpoints > listed ? f.checkpoints - listed : 0},
        {"kept checkpoints", kept.size},
        {"raft log", f.raft_log},
        {"local wal", f.local_wal},
        {"cache", f.cache},
        {"spill", b->spill != NULL ? atomic_load(&b->spill->used) : 0},
        {"exports", f.exports},
        {"set aside", f.set_aside},
        {"other", f.other},
    };
    for (size_t i = 0; i < SQL_COUNT(rest); i++) {
        sql_row_text(r, "kind", rest[i].kind);
        sql_row_integer(r, "bytes", (int64_t)rest[i].size);
        sql_row_add(r);
    }
}

static const struct sql_virtual_table tables[] = {
    {"pg_stat_disk", 12481, 'v', "kind:text datname:name relname:name bytes:int8 cold_bytes:int8",
     fill_disk},
};

const struct sql_virtual_set sql_disk_tables = {tables, SQL_COUNT(tables), true};
