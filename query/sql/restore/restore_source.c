/* SPDX-License-Identifier: Apache-2.0 */
/* Opens a kept checkpoint or a backup as a second state, and explains why one cannot be read. */
#include <inttypes.h>

#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire_message.h"
#include "sql/restore/restorer.h"
#include "sql/restore/sql_backups.h"
#include "sql/transfer/transfer.h"
#include "tsdb/catalog/hidden_database.h"
#include "tsdb/cold/cold_wait.h"

static uint64_t base_id_of(const struct table *t)
{
    return table_is_rollup(t) ? t->declared.rollup.source_id : t->id;
}

static bool wants(void *source, const struct catalog *c, const struct table *t)
{
    const struct restorer *r = ((const struct restore_source *)source)->restorer;
    if (restore_is_of_database(r)) {
        return strcmp(t->database, r->old_database) == 0 ||
               database_is_hidden(bytes_str(t->database));
    }
    const struct table *named =
        restore_find_named(r, r->source.catalog != NULL ? r->source.catalog : c);
    named = named != NULL ? catalog_relation(c, table_relation_id(named)) : NULL;
    return named != NULL && base_id_of(named) == base_id_of(t);
}

/* Series count toward the node's memory for SQL, but not toward the limit of one statement. */
static bool reserve(void *source, size_t size)
{
    struct restore_source *s = source;
    struct sql_context *c = s->restorer->x->context;
    const struct sql_memory_pool *full =
        sql_pool_resize(c->settings->pool, s->reserved_size, s->reserved_size + size);
    if (full != NULL) {
        sql_fail_pool(c, full);
        sql_hint(c,
                 "RESTORE needs %zu MiB for the series. Restore single tables, or use a node with "
                 "more memory.",
                 ((s->reserved_size + size) / LIMIT_MIB) + 1);
        return false;
    }
    s->reserved_size += size;
    return true;
}

static bool compare_clusters(struct restorer *r, uint64_t backup_cluster_id)
{
    const struct sql_backend *b = r->x->backend;
    struct buf status = {0};
    uint64_t id = 0;
    struct err e;
    if (b->cluster_status(b->self, &status, &e) != ERR_OK) {
        sql_fail_with(r->x->context, &e);
    }
    (void)wire_read_one(buf_bytes(&status),
                        wire_to_fixed64(PB_CLUSTER_STATUS_RESPONSE_CLUSTER_ID, &id));
    buf_deinit(&status);
    r->is_foreign = id != backup_cluster_id;
    return !sql_failed(r->x->context);
}

static bool open_backup(struct restore_source *s, struct tsdb_excerpt *files)
{
    struct sql_execution *x = s->restorer->x;
    const struct sql_backups *backups = x->backend->backups;
    struct err e;
    if (backups == NULL) {
        return sql_fail(x->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "backups are not available here");
    }
    if (backups->open(backups, s->restorer->tree->backup, transfer_patience(x), &s->backup, &e) !=
        ERR_OK) {
        return transfer_fail_file(x->context, &e);
    }
    *files = s->backup->files;
    s->time_us = s->backup->time_ms * 1000;
    return compare_clusters(s->restorer, s->backup->cluster_id);
}

static bool open_checkpoint(struct restore_source *s, struct tsdb_excerpt *files)
{
    struct restorer *r = s->restorer;
    const struct kept_checkpoint *k = kept_list_find(&r->kept, s->index);
    s->pin = k != NULL ? sql_kept_pin(r->x, s->index) : NULL;
    if (s->pin != NULL) {
        *files = (struct tsdb_excerpt){
            .io = s->pin->io, .dir = s->pin->dir, .index = s->index, .cold = s->pin->cold};
        s->time_us = k->time_us;
    } else if (!sql_failed(r->x->context)) {
        sql_fail(r->x->context, SQLSTATE_UNDEFINED_OBJECT,
                 "this node does not keep checkpoint %" PRIu64, s->index);
        restore_name_other_node(r, s->index);
    }
    return s->pin != NULL;
}

bool restore_source_open(struct restorer *r, uint64_t index, struct restore_source *s)
{
    struct tsdb_excerpt files = {0};
    struct err e;
    *s = (struct restore_source){.restorer = r, .index = index};
    damage_watch_suspend();
    if (!(index == 0 ? open_backup(s, &files) : open_checkpoint(s, &files))) {
        return false;
    }
    files.self = s;
    files.wants = wants;
    files.reserve = reserve;
    if (tsdb_open_excerpt(&files, &s->db, &e) != ERR_OK) {
        return restore_source_fail(s, &e);
    }
    s->view = tsdb_view_pin(s->db);
    s->catalog = sql_view_catalog(s->view);
    return true;
}

void restore_source_close(struct restore_source *s)
{
    if (s->view != NULL) {
        tsdb_view_unpin(s->view);
    }
    tsdb_close(s->db);
    if (s->backup != NULL) {
        s->backup->close(s->backup);
    }
    kept_pin_unref(s->pin);
    if (s->reserved_size > 0) {
        (void)sql_pool_resize(s->restorer->x->context->settings->pool, s->reserved_size, 0);
    }
    *s = (struct restore_source){.time_us = s->time_us};
}

bool restore_source_continue(const struct restore_source *s)
{
    struct sql_context *c = s->restorer->x->context;
    if (sql_continue(c) && s->pin != NULL && kept_pin_is_lost(s->pin)) {
        sql_fail(c, SQLSTATE_UNDEFINED_OBJECT, "this node has just released checkpoint %" PRIu64,
                 s->index);
        restore_name_other_node(s->restorer, s->index);
    }
    return !sql_failed(c);
}

bool restore_source_fail(const struct restore_source *s, const struct err *e)
{
    struct sql_context *c = s->restorer->x->context;
    struct err why = *e;
    if (!restore_source_continue(s)) {
        return false;
    }
    if (s->backup == NULL) {
        (void)err_wrap(&why, "cannot read checkpoint %" PRIu64 " on this node", s->index);
        sql_fail_with(c, &why);
        restore_name_other_node(s->restorer, s->index);
        return false;
    }
    bool is_outage = s->backup->check(s->backup, &why) != ERR_OK;
    (void)err_wrap(&why, "cannot read the backup");
    transfer_fail_file(c, &why);
    if (!is_outage) {
        sql_hint(c, "Check it with 'tidemark backup verify', or use another backup.");
    }
    return false;
}
