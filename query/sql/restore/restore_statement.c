/* SPDX-License-Identifier: Apache-2.0 */
/* Parses RESTORE, takes its lock, and returns its result. */
#include "base/hash.h"
#include "csv/value_text.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/locks/sql_locks.h"
#include "sql/restore/restorer.h"
#include "sql/session/sql_transaction.h"
#include "sql/transfer/import_state.h"
#include "tsdb/catalog/hidden_database.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/catalog/temporary_catalog.h"

enum { RUNS_MAX = 5 };

static struct sql_table_name parse_object(struct sql_parser *p, enum sql_relation_kind kind)
{
    return kind == SQL_RELATION_ANY ? (struct sql_table_name){.name = sql_parse_name(p)}
                                    : sql_parse_table_name(p);
}

static uint64_t parse_checkpoint(struct sql_parser *p)
{
    const struct sql_token token = sql_advance(p);
    int64_t id = 0;
    if (!value_text_int64(bytes_str(token.text), &id) || id <= 0) {
        sql_fail_at(p->arena->context, token.position, SQLSTATE_SYNTAX_ERROR,
                    "FROM CHECKPOINT needs an id that SHOW CHECKPOINTS lists");
    }
    return (uint64_t)id;
}

static const char *parse_backup(struct sql_parser *p)
{
    return strstr(p->token.text, "://") == NULL && p->token.text[0] == '/' ? transfer_parse_text(p)
                                                                           : transfer_parse_url(p);
}

static void *parse(struct sql_parser *p, enum sql_relation_kind kind)
{
    struct restore_tree *tree = sql_new(p->arena, 1, sizeof *tree);
    tree->kind = kind;
    tree->name = parse_object(p, kind);
    if (sql_accept(p, "as")) {
        tree->as = parse_object(p, kind);
    }
    if (sql_accept(p, "from checkpoint")) {
        tree->checkpoint = parse_checkpoint(p);
    } else if (sql_accept(p, "from backup")) {
        tree->backup = parse_backup(p);
        if (sqlstate_is(p->arena->context->error.state, SQLSTATE_FEATURE_NOT_SUPPORTED)) {
            sql_hint(p->arena->context, "Write an absolute path within the node's --backup-dirs, "
                                        "nodelocal://1/PATH or s3://BUCKET/PREFIX.");
        }
    }
    tree->is_dry_run = sql_accept(p, "dry run");
    if (!sql_failed(p->arena->context) && (sql_at(p, "from") || sql_at(p, "as"))) {
        sql_fail_at(p->arena->context, p->token.position, SQLSTATE_SYNTAX_ERROR,
                    "syntax error at or near \"%s\"", p->token.text);
        sql_hint(p->arena->context,
                 "Write name [AS new] [FROM CHECKPOINT id | FROM BACKUP 'place'] [DRY RUN].");
    }
    return tree;
}

static void *parse_table(struct sql_parser *p)
{
    return parse(p, SQL_RELATION_TABLE);
}

static void *parse_view(struct sql_parser *p)
{
    return parse(p, SQL_RELATION_VIEW);
}

static void *parse_materialized(struct sql_parser *p)
{
    return parse(p, SQL_RELATION_MATERIALIZED_VIEW);
}

static void *parse_database(struct sql_parser *p)
{
    return parse(p, SQL_RELATION_ANY);
}

static void bind_restore(struct sql_binding *b)
{
    static const struct sql_column columns[] = {{"relation", SQL_TEXT, -1},
                                                {"created", SQL_BOOL, -1},
                                                {"restored", SQL_INT8, -1},
                                                {"present", SQL_INT8, -1}};
    b->columns = columns;
    b->column_count = SQL_COUNT(columns);
}

/* A qualifier may name a database that no longer exists. */
static const char *database_of(struct sql_context *c, struct sql_table_name name,
                               const char *otherwise)
{
    if (name.schema == NULL) {
        return otherwise;
    }
    if (name.database != NULL && strcmp(name.schema, "public") == 0) {
        return name.database;
    }
    return name.database == NULL && sql_schema_oid(name.schema) == 0
               ? name.schema
               : sql_database_of_name(c, name);
}

static bool resolve_names(struct restorer *r)
{
    struct sql_context *c = r->x->context;
    const struct restore_tree *tree = r->tree;
    if (restore_is_of_database(r)) {
        r->old_database = tree->name.name;
        r->database = tree->as.name != NULL ? tree->as.name : tree->name.name;
    } else {
        r->old_database = database_of(c, tree->name, c->settings->database);
        r->database = database_of(c, tree->as, r->old_database);
    }
    if (sql_failed(c)) {
        return false;
    }
    if (database_is_hidden(bytes_str(r->old_database)) ||
        database_is_hidden(bytes_str(r->database))) {
        return sql_fail(c, SQLSTATE_INVALID_CATALOG_NAME,
                        "database \"" HIDDEN_DATABASE "\" does not exist");
    }
    if (database_is_temporary(r->database)) {
        return sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "RESTORE cannot fill a temporary table");
    }
    const struct table *live = restore_is_of_database(r)
                                   ? NULL
                                   : catalog_named(c->catalog, r->old_database, tree->name.name);
    r->lineage = live != NULL ? table_lineage(live) : 0;
    r->relation_id = live != NULL && tree->backup == NULL ? table_relation_id(live) : 0;
    return true;
}

static bool prepare(struct restorer *r)
{
    struct sql_execution *x = r->x;
    if (!transfer_may_run(x, "RESTORE") || !sql_transaction_finish(x->transaction, x->context) ||
        sql_execution_newest_catalog(x, false) == NULL) {
        return false;
    }
    if (!resolve_names(r) || !restore_read_lists(r)) {
        return false;
    }
    do {
        restore_source_close(&r->source);
        uint64_t index = r->tree->backup == NULL ? restore_choose_checkpoint(r) : 0;
        if (sql_failed(x->context) || !restore_source_open(r, index, &r->source)) {
            return false;
        }
    } while (restore_skip_empty_source(r));
    return !sql_failed(x->context);
}

/* Two restores would both add the missing rows of a table without a key. The lock's lease also
 * keeps a late write of an interrupted restore from taking effect after the next has begun. */
static void run_locked(struct restorer *r)
{
    struct sql_context *c = r->x->context;
    struct sql_locks *locks = sql_transaction_locks(r->x->transaction);
    const struct lock lock = {
        .key = hash64(bytes_str(r->database)), .space = LOCK_SPACE_NAME, .mode = LOCK_EXCLUSIVE};
    bool is_planned = false;
    for (unsigned run = 1;; run++) {
        r->must_restart = false;
        if (sql_locks_acquire_for_session(locks, c,
                                          &(struct lock_request){&lock, 1, LOCK_WAIT, NULL})) {
            if (!is_planned) {
                is_planned = restore_plan(r);
                restore_plan_end(r);
            }
            restore_run_stages(r);
            (void)sql_locks_release_for_session(locks, lock);
        }
        if (run == RUNS_MAX || !sqlstate_is(c->error.state, SQLSTATE_SERIALIZATION_FAILURE)) {
            return;
        }
        RESTORE_NOTICE(r, "comparing again: %s", c->error.message);
        c->error = (struct sql_error){0};
    }
}

static void run_dry(struct restorer *r)
{
    if (restore_plan(r)) {
        restore_run_stages(r);
    }
    restore_plan_end(r);
    RESTORE_NOTICE(r, "this is a dry run, and nothing has changed");
}

static bool go_on_waiting(void *restorer, unsigned wait_count)
{
    enum { LONG_WAIT_COUNT = 10 };
    const struct restorer *r = restorer;
    if (wait_count == LONG_WAIT_COUNT) {
        RESTORE_NOTICE(r, "the series are near a limit; waiting until restored ones have ended");
    }
    return restore_source_continue(&r->source);
}

static void report(struct restorer *r)
{
    struct sql_context *c = r->x->context;
    if (sql_failed(c) && r->has_begun) {
        import_add_hint(c, "What is restored stays, and a repeated RESTORE adds the rest.");
    } else if (!sql_failed(c) && r->omission.state[0] != 0) {
        c->error = r->omission;
        import_add_hint(c, "RESTORE DATABASE skips only the relations that its warnings name.");
    }
    for (uint32_t i = 0; i < r->items.count && !sql_failed(c); i++) {
        const struct restore_item *item = r->items.items[i];
        const struct bytes name = bytes_str(item->name);
        const struct sql_datum row[] = {{.value.text = &name},
                                        {.value.integer = item->is_created},
                                        {.value.integer = (int64_t)item->restored_count},
                                        {.value.integer = (int64_t)item->counts.present}};
        if (!item->is_left_out) {
            sql_execution_add_row(r->x, row);
        }
    }
}

static void run_restore(struct sql_execution *x)
{
    struct restorer r = {
        .x = x, .tree = x->tree, .pace = {.after_pause = go_on_waiting, .owner = &r}};
    if (prepare(&r)) {
        struct sql_settings settings = *x->context->settings;
        struct sql_context old;
        settings.database = r.old_database;
        sql_context_init(&old, &settings, r.source.catalog);
        struct sql_arena arena = {.context = &old};
        r.old_arena = &arena;
        r.reported_ms = x->backend->monotonic_ms(x->backend->self);
        restore_describe_choice(&r);
        if (!sql_failed(x->context) && restore_list_items(&r)) {
            (r.tree->is_dry_run ? run_dry : run_locked)(&r);
        }
        report(&r);
        sql_arena_deinit(&arena);
        sql_context_deinit(&old);
    }
    restore_source_close(&r.source);
}

static const struct sql_statement_kind kinds[] = {
    {"restore table", "RESTORE", SQL_STATEMENT_WRITES, parse_table, bind_restore, run_restore},
    {"restore view", "RESTORE", SQL_STATEMENT_WRITES, parse_view, bind_restore, run_restore},
    {"restore materialized view", "RESTORE", SQL_STATEMENT_WRITES, parse_materialized, bind_restore,
     run_restore},
    {"restore database", "RESTORE", SQL_STATEMENT_WRITES, parse_database, bind_restore,
     run_restore},
};
const struct sql_statement_set sql_restore_statements = {kinds, SQL_COUNT(kinds)};
