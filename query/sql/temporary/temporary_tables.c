/* SPDX-License-Identifier: Apache-2.0 */
/* Connects a session's temporary tables to its transactions: ids, memory limits, ON COMMIT actions,
 * and catalogs and views that combine them with the shared tables. */
#include "sql/temporary/temporary_tables.h"

#include "base/check.h"
#include "base/mem.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/catalog/table_edit.h"
#include "tsdb/temporary/temporary_store.h"

enum {
    COPY_COUNT = 2, /* each row is held twice: in the steps and in the readable view */
    RESERVE_SIZE = 16 * LIMIT_MIB, /* allowance above the size limit for steps that add no rows */
};

/* A temporary relation that the session has created, and may since have dropped. */
struct sql_temporary_relation {
    uint64_t id;
    enum sql_on_commit on_commit;
    struct sql_own_counter counter; /* all zero until a commit sets it */
};

struct sql_joined_view {
    struct tsdb_view view;
    struct version version;            /* has a reference to its catalog, and borrows the rest */
    struct temporary_reading *reading; /* holds one reference */
};

/* Finds a temporary relation by id, or returns NULL. The list is sorted, because ids only grow. */
static struct sql_temporary_relation *find_relation(const struct sql_transaction *t, uint64_t id)
{
    size_t i = id >= TEMPORARY_ID_FIRST ? t->temporary.relation_count : 0;
    while (i > 0 && t->temporary.relations[i - 1].id > id) {
        i--;
    }
    return i > 0 && t->temporary.relations[i - 1].id == id ? &t->temporary.relations[i - 1] : NULL;
}

/* Returns the bytes of outdated temporary views that only open cursors keep alive. A shared view's
 * size is split among its cursors. */
static size_t held_size(const struct sql_transaction *t)
{
    size_t size = 0;
    for (const struct sql_reading *r = t->reads.all; r != NULL; r = r->next) {
        const struct temporary_reading *held = r->joined != NULL ? r->joined->reading : NULL;
        if (held != NULL && !temporary_store_keeps(t->temporary.store, held)) {
            size += overlay_size(held->overlay) / held->references;
        }
    }
    return size;
}

/* Updates the memory account of the temporary tables. Returns false, with the error in
 * t->temporary.memory, if the node lacks the memory. */
static bool account(struct sql_transaction *t)
{
    struct sql_temporary *p = &t->temporary;
    size_t size =
        p->store != NULL ? (COPY_COUNT * temporary_store_size(p->store)) + held_size(t) : 0;
    p->memory.error = (struct sql_error){0};
    sql_account(&p->memory, p->accounted, size);
    /* Undo the charge: an overdrawn pool would also refuse the statements that free space. */
    if (sql_failed(&p->memory)) {
        sql_account(&p->memory, size, p->accounted);
        return false;
    }
    p->accounted = size;
    return true;
}

static bool fail_without_memory(const struct sql_transaction *t, struct sql_context *c)
{
    const struct sql_error *error = &t->temporary.memory.error;
    sql_fail(c, error->state, "the temporary tables do not fit: %s", error->message);
    sql_hint(c, "Close cursors, drop or truncate temporary tables, or use an ordinary table.");
    return false;
}

/* --- changing --- */

uint64_t sql_temporary_new_id(struct sql_transaction *t, struct sql_context *c)
{
    struct sql_temporary *p = &t->temporary;
    if (p->store == NULL) {
        p->store = temporary_store_open(t->backend->settings(t->backend->self));
        p->settings = (struct sql_settings){.pool = t->backend->pool, .memory_limit = SIZE_MAX / 2};
        sql_context_init(&p->memory, &p->settings, NULL);
        /* Reuse ids only after half of them are spent, so that an OID that a client has cached does
         * not soon mean another table. */
        if (p->id_next == 0 || p->id_next > (TEMPORARY_ID_FIRST + TEMPORARY_ID_END) / 2) {
            p->id_next = TEMPORARY_ID_FIRST;
        }
    }
    if (p->id_next == TEMPORARY_ID_END) {
        sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "this session has used up the ids for temporary tables");
        sql_hint(c, "Run DISCARD TEMP, or connect again.");
        return 0;
    }
    p->relations =
        mem_grow(p->relations, &p->relation_capacity, p->relation_count + 1, sizeof *p->relations);
    p->relations[p->relation_count++] = (struct sql_temporary_relation){.id = p->id_next};
    return p->id_next++;
}

void sql_temporary_set_on_commit(struct sql_transaction *t, const struct table *table,
                                 enum sql_on_commit action)
{
    struct sql_temporary_relation *r = find_relation(t, table_relation_id(table));
    CHECK(r != NULL);
    r->on_commit = action;
}

enum sql_on_commit sql_temporary_on_commit(const struct sql_transaction *t,
                                           const struct table *table)
{
    const struct sql_temporary_relation *r = find_relation(t, table_relation_id(table));
    return r != NULL ? r->on_commit : SQL_PRESERVE_ROWS;
}

static bool fits(const struct sql_transaction *t, struct sql_context *c, size_t added, size_t max)
{
    CHECK(t->temporary.store != NULL);
    if (temporary_store_size(t->temporary.store) + added <= max) {
        return true;
    }
    sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
             "the temporary tables of one session may take at most %d MiB",
             SQL_TEMPORARY_SIZE_MAX / LIMIT_MIB);
    sql_hint(c, "Drop or truncate temporary tables and commit, stage fewer rows at once, or use an "
                "ordinary table.");
    return false;
}

bool sql_temporary_has_space(const struct sql_transaction *t, struct sql_context *c, size_t size)
{
    return fits(t, c, size, SQL_TEMPORARY_SIZE_MAX);
}

/* Keeps the step that was just added if it is within the limits, and rolls it back otherwise. Steps
 * that add no rows get an allowance, so that a session at the limit can still free space. */
static bool admit(struct sql_transaction *t, struct sql_context *c, bool adds_rows)
{
    bool ok = fits(t, c, 0, SQL_TEMPORARY_SIZE_MAX + (adds_rows ? 0 : RESERVE_SIZE));
    if (ok && !account(t) && adds_rows) {
        ok = fail_without_memory(t, c);
    }
    sql_temporary_rewind(t, t->now.temporary_count + (ok ? 1 : 0));
    return ok;
}

bool sql_temporary_define(struct sql_transaction *t, struct sql_context *c,
                          const struct definition_step *d, struct err *refusal)
{
    CHECK(t->temporary.store != NULL);
    return temporary_store_define(t->temporary.store, d, refusal) == ERR_OK && admit(t, c, false);
}

bool sql_temporary_fail_dropped(struct sql_context *c, const struct table *relation)
{
    return sql_fail(c, SQLSTATE_UNDEFINED_TABLE, "temporary %s \"%s\" was dropped",
                    table_traits(relation)->noun, relation->name);
}

static bool stores_rows(enum step_kind kind)
{
    switch (kind) {
    case STEP_WRITE:
    case STEP_UPDATE_ROWS:
        return true;
    case STEP_DELETE:
    case STEP_SET_TAGS:
    case STEP_REMOVE_ROWS:
    case STEP_STAMP:
    case STEP_BASIS:
    case STEP_RESERVATIONS:
    case STEP_DEFINITION:
    case STEP_CONTROL:
    case STEP_RECALL:
        break;
    }
    return false;
}

/* The table may be gone: a statement that commits in batches outlives a table with ON COMMIT
 * DROP. */
bool sql_temporary_change(struct sql_transaction *t, struct sql_context *c,
                          const struct table *table, const struct step *step)
{
    struct temporary_store *s = t->temporary.store;
    if (s == NULL || catalog_version(temporary_store_catalog(s), table) == NULL) {
        return sql_temporary_fail_dropped(c, table);
    }
    temporary_store_change(s, table, step);
    return admit(t, c, stores_rows(step->kind));
}

struct sql_own_counter *sql_temporary_counter(const struct sql_transaction *t, uint64_t id)
{
    struct sql_temporary_relation *r = find_relation(t, id);
    return r != NULL && r->counter.table_id != 0 ? &r->counter : NULL;
}

/* --- dropping. These steps count against no limit, and the catalog only shrinks. --- */

static void exchange(struct temporary_store *s, const struct table *removed,
                     const struct table *added)
{
    struct buf encoded = {0};
    struct err e;
    if (added != NULL) {
        table_encode(added, &encoded);
    }
    const struct definition_step d = {.database = bytes_str(removed->database),
                                      .table = bytes_str(removed->name),
                                      .removed_id = removed->id,
                                      .removed_version = removed->version,
                                      .added = buf_bytes(&encoded)};
    enum err_code code = temporary_store_define(s, &d, &e);
    CHECK(code == ERR_OK);
    buf_deinit(&encoded);
}

void sql_transaction_drop_temporary(struct sql_transaction *t)
{
    struct temporary_store *s = t->temporary.store;
    while (s != NULL && catalog_table_count(temporary_store_catalog(s)) > 0) {
        exchange(s, catalog_table(temporary_store_catalog(s), 0), NULL);
        t->now.temporary_count++;
    }
}

/* Whether ON COMMIT DROP removes the relation. A sequence is dropped with the table that owns
 * it. */
static bool ends_now(const struct sql_transaction *t, const struct catalog *catalog, uint64_t id)
{
    const struct table *table = id >= TEMPORARY_ID_FIRST ? catalog_relation(catalog, id) : NULL;
    if (table != NULL && table->declared.dependency_count > 0) {
        table = catalog_relation(catalog, table->declared.dependencies[0].relation_id);
    }
    return table != NULL && sql_temporary_on_commit(t, table) == SQL_DROP_TABLE;
}

/* Removes the table's foreign keys and defaults that depend on a relation dropped by ON COMMIT
 * DROP, as DROP ... CASCADE would. */
static void detach(struct sql_transaction *t, const struct catalog *catalog,
                   const struct table *table)
{
    struct table *next = table_next_version(table);
    bool has_changed = false;
    for (size_t i = 0; i < table->declared.constraint_count; i++) {
        if (ends_now(t, catalog, table->declared.constraints[i].parent_id)) {
            table_edit_drop_constraint(next, table->declared.constraints[i].id);
            has_changed = true;
        }
    }
    for (struct stored_index i = {0}; i.in_storage < table_field_count(table); i.in_storage++) {
        struct declared_field *f = table_edit_declared(next, i);
        if (ends_now(t, catalog, f->sequence_id)) {
            f->default_text = NULL;
            f->sequence_id = 0;
            has_changed = true;
        }
    }
    if (has_changed) {
        struct err e;
        enum err_code code = table_finish(next, &e);
        CHECK(code == ERR_OK);
        exchange(t->temporary.store, table, next);
    }
    table_unref(next);
}

static void delete_rows(struct temporary_store *s, const struct table *table)
{
    struct buf body = {0};
    transaction_put_change(&body, &(struct series_change){.database = bytes_str(table->database),
                                                          .table = bytes_str(table->name),
                                                          .all_series = true,
                                                          .first = INT64_MIN,
                                                          .last = INT64_MAX});
    temporary_store_change(s, table, &(struct step){STEP_DELETE, buf_bytes(&body)});
    buf_deinit(&body);
}

static void run_commit_actions(struct sql_transaction *t)
{
    struct temporary_store *s = t->temporary.store;
    struct catalog *catalog = catalog_ref(temporary_store_catalog(s));
    bool drops = false;
    for (size_t i = 0; i < catalog_table_count(catalog); i++) {
        drops |= sql_temporary_on_commit(t, catalog_table(catalog, i)) == SQL_DROP_TABLE;
    }
    for (size_t i = 0; i < catalog_table_count(catalog); i++) {
        const struct table *table = catalog_table(catalog, i);
        if (drops && ends_now(t, catalog, table_relation_id(table))) {
            exchange(s, table, NULL);
            continue;
        }
        if (sql_temporary_on_commit(t, table) == SQL_DELETE_ROWS &&
            temporary_store_has_written(s, table)) {
            delete_rows(s, table);
        }
        if (drops) {
            detach(t, catalog, table);
        }
    }
    catalog_unref(catalog);
}

/* --- rollback and commit --- */

void sql_temporary_rewind(struct sql_transaction *t, size_t step_count)
{
    if (t->temporary.store != NULL) {
        temporary_store_rewind(t->temporary.store, step_count);
        t->now.temporary_count = step_count;
        (void)account(t);
    }
}

void sql_temporary_commit(struct sql_transaction *t)
{
    if (t->now.temporary_count == 0) {
        return;
    }
    for (size_t i = 0; i < t->now.counter_count; i++) {
        const struct sql_own_counter *own = &t->counters.items[i];
        struct sql_temporary_relation *r =
            own->is_temporary ? find_relation(t, own->table_id) : NULL;
        if (r != NULL) {
            r->counter = *own;
        }
    }
    run_commit_actions(t);
    temporary_store_commit(t->temporary.store);
    t->now.temporary_count = 0;
}

static void forget_joined(struct sql_temporary *p)
{
    catalog_unref(p->joined);
    catalog_unref(p->joined_shared);
    catalog_unref(p->joined_own);
    p->joined = p->joined_shared = p->joined_own = NULL;
}

void sql_temporary_close(struct sql_transaction *t)
{
    struct sql_temporary *p = &t->temporary;
    if (p->store != NULL) {
        temporary_store_close(p->store);
        p->store = NULL;
        (void)account(t);
        sql_context_deinit(&p->memory);
        forget_joined(p);
        mem_free(p->relations);
        *p = (struct sql_temporary){.id_next = p->id_next};
    }
}

void sql_temporary_end(struct sql_transaction *t)
{
    struct sql_temporary *p = &t->temporary;
    if (p->store == NULL) {
        return;
    }
    sql_temporary_rewind(t, 0);
    const struct catalog *catalog = temporary_store_catalog(p->store);
    if (catalog_table_count(catalog) == 0 && held_size(t) == 0) {
        sql_temporary_close(t);
    } else if (p->relation_count > 2 * catalog_table_count(catalog)) {
        /* Prune dropped relations; a live table has two entries if it was rewritten. */
        size_t count = 0;
        for (size_t i = 0; i < p->relation_count; i++) {
            uint64_t id = p->relations[i].id;
            if (catalog_table_of_id(catalog, id) != NULL || catalog_relation(catalog, id) != NULL) {
                p->relations[count++] = p->relations[i];
            }
        }
        p->relation_count = count;
    }
}

/* --- reading --- */

/* The last result is cached, because each new catalog object invalidates the cached plans. */
struct catalog *sql_temporary_join_catalog(struct sql_transaction *t, struct catalog *shared)
{
    struct sql_temporary *p = &t->temporary;
    if (p->store == NULL) {
        return shared;
    }
    struct catalog *own = temporary_store_catalog(p->store);
    if (p->joined_shared != shared || p->joined_own != own) {
        forget_joined(p);
        p->joined = temporary_catalog_join(shared, own);
        p->joined_shared = catalog_ref(shared);
        p->joined_own = catalog_ref(own);
    }
    catalog_unref(shared);
    return catalog_ref(p->joined);
}

struct sql_joined_view *sql_joined_view_open(struct sql_transaction *t, struct sql_context *c,
                                             const struct tsdb_view *shared)
{
    struct temporary_reading *reading = NULL;
    struct err e;
    if (temporary_store_read(t->temporary.store, &reading, &e) != ERR_OK) {
        sql_fail_with(c, &e);
        return NULL;
    }
    if (!account(t) && held_size(t) > 0) {
        (void)fail_without_memory(t, c);
        temporary_reading_unref(reading);
        return NULL;
    }
    struct sql_joined_view *j = mem_zalloc(sizeof *j);
    j->reading = reading;
    view_borrow(&j->view, &j->version, shared);
    j->version.catalog = sql_temporary_join_catalog(t, catalog_ref(shared->version->catalog));
    j->view.temporary = overlay_view(reading->overlay);
    return j;
}

struct tsdb_view *sql_joined_view_get(struct sql_joined_view *j)
{
    return &j->view;
}

void sql_joined_view_close(struct sql_joined_view *j)
{
    if (j != NULL) {
        catalog_unref(j->version.catalog);
        temporary_reading_unref(j->reading);
        mem_free(j);
    }
}
