/* SPDX-License-Identifier: Apache-2.0 */
/* When foreign keys are checked: SET CONSTRAINTS, and DISABLE or ENABLE TRIGGER ALL. The transaction
 * keeps its choices as a list, in which the last match counts:
 *
 *   choice:  relation id varint | constraint id varint | mode u8        id 0: all
 *
 * In PostgreSQL, disabled triggers skip the checks in all sessions. Here they only move the checks
 * of one session to the commit, so no row without its parent is ever stored. */
#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/constraints/key_checks.h"
#include "tsdb/catalog/catalog_lists.h"

enum { DEFERRALS_SIZE_MAX = 1024 * 1024 };

struct set_constraints {
    struct sql_list names; /* struct sql_table_name; empty for SET CONSTRAINTS ALL */
    bool defers;
};

enum mode { IMMEDIATE, DEFERRED, TRIGGERS_ENABLED, TRIGGERS_DISABLED };

struct choice {
    uint64_t relation_id;
    uint64_t constraint_id;
    enum mode mode;
};

static struct choice read_choice(struct cursor *in)
{
    struct choice choice;
    choice.relation_id = cursor_varint(in);
    choice.constraint_id = cursor_varint(in);
    choice.mode = (enum mode)cursor_u8(in);
    return choice;
}

static void add_choice(struct sql_transaction *t, struct sql_context *c, struct choice choice)
{
    if (t->keys.deferrals.size > DEFERRALS_SIZE_MAX) {
        sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "the transaction has too many SET CONSTRAINTS or DISABLE TRIGGER");
        return;
    }
    buf_put_varint(&t->keys.deferrals, choice.relation_id);
    buf_put_varint(&t->keys.deferrals, choice.constraint_id);
    buf_put_u8(&t->keys.deferrals, (uint8_t)choice.mode);
    t->now.deferrals_size = t->keys.deferrals.size;
}

/* --- triggers --- */

static bool sets_triggers_of(struct choice choice, uint64_t relation_id)
{
    return choice.mode >= TRIGGERS_ENABLED &&
           (choice.relation_id == 0 || choice.relation_id == relation_id);
}

void sql_transaction_set_triggers(struct sql_transaction *t, struct sql_context *c,
                                  uint64_t relation_id, bool disables)
{
    add_choice(t, c,
               (struct choice){relation_id, 0, disables ? TRIGGERS_DISABLED : TRIGGERS_ENABLED});
}

bool sql_triggers_are_disabled(const struct sql_transaction *t, uint64_t relation_id)
{
    bool are_disabled = false;
    for (struct cursor in = cursor_of(buf_bytes(&t->keys.disabled)); in.size > 0;) {
        are_disabled |= cursor_u64(&in) == relation_id;
    }
    for (struct cursor in = cursor_of(buf_bytes(&t->keys.deferrals)); in.size > 0;) {
        struct choice choice = read_choice(&in);
        if (sets_triggers_of(choice, relation_id)) {
            are_disabled = choice.mode == TRIGGERS_DISABLED;
        }
    }
    return are_disabled;
}

static void keep_choice(struct buf *disabled, struct choice choice)
{
    struct buf kept = {0};
    for (struct cursor in = cursor_of(buf_bytes(disabled)); in.size > 0;) {
        uint64_t relation_id = cursor_u64(&in);
        if (!sets_triggers_of(choice, relation_id)) {
            buf_put_u64(&kept, relation_id);
        }
    }
    if (choice.mode == TRIGGERS_DISABLED) {
        buf_put_u64(&kept, choice.relation_id);
    }
    buf_deinit(disabled);
    *disabled = kept;
}

void sql_triggers_commit(struct sql_transaction *t)
{
    for (struct cursor in = cursor_of(buf_bytes(&t->keys.deferrals)); in.size > 0;) {
        struct choice choice = read_choice(&in);
        if (choice.mode >= TRIGGERS_ENABLED) {
            keep_choice(&t->keys.disabled, choice);
        }
    }
}

/* --- SET CONSTRAINTS --- */

bool sql_constraint_is_deferred(const struct sql_transaction *t, const struct table *table,
                                const struct constraint *k)
{
    bool is_deferred = k->is_deferred;
    for (struct cursor in = cursor_of(buf_bytes(&t->keys.deferrals)); in.size > 0;) {
        struct choice choice = read_choice(&in);
        if (choice.mode <= DEFERRED &&
            (choice.relation_id == 0 ||
             (choice.relation_id == table_relation_id(table) && choice.constraint_id == k->id))) {
            is_deferred = choice.mode == DEFERRED;
        }
    }
    return is_deferred;
}

static void *parse_set_constraints(struct sql_parser *p)
{
    struct set_constraints *s = sql_new(p->arena, 1, sizeof *s);
    if (!sql_accept(p, "all")) {
        do {
            struct sql_table_name *name = sql_take(p->arena, sizeof *name);
            *name = sql_parse_table_name(p);
            sql_list_add(p->arena, &s->names, name);
        } while (sql_accept(p, ","));
    }
    s->defers = sql_accept(p, "deferred");
    if (!s->defers) {
        sql_expect(p, "immediate");
    }
    return s;
}

static void choose(struct sql_execution *x, uint64_t relation_id, uint32_t constraint_id)
{
    const struct set_constraints *s = x->tree;
    add_choice(x->transaction, x->context,
               (struct choice){relation_id, constraint_id, s->defers ? DEFERRED : IMMEDIATE});
}

static void choose_named(struct sql_execution *x, const struct catalog *catalog,
                         const struct sql_table_name *name)
{
    const struct set_constraints *s = x->tree;
    struct sql_context *c = x->context;
    bool found = false;
    for (size_t i = 0; i < catalog_list_count(catalog, CATALOG_LINKED); i++) {
        const struct table *table = catalog_list_at(catalog, CATALOG_LINKED, i);
        const struct constraint *k = declarations_constraint_named(table, name->name);
        if (k == NULL || !sql_is_local(c, table) ||
            !sql_may_see(c->settings, table->database, table->name)) {
            continue;
        }
        if (s->defers && !k->is_deferrable) {
            sql_fail_at(c, name->position, SQLSTATE_WRONG_OBJECT_TYPE,
                        "constraint \"%s\" is not deferrable", k->name);
        }
        choose(x, table_relation_id(table), k->id);
        found = true;
    }
    if (!found) {
        sql_fail_at(c, name->position, SQLSTATE_UNDEFINED_OBJECT,
                    "constraint \"%s\" does not exist", name->name);
    }
}

static void run_set_constraints(struct sql_execution *x)
{
    const struct set_constraints *s = x->tree;
    if (x->transaction->state == SQL_IMPLICIT && sql_transaction_is_fresh(x->transaction)) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_NO_ACTIVE_SQL_TRANSACTION,
                           "SET CONSTRAINTS can only be used in transaction blocks");
    }
    if (s->names.count == 0) {
        choose(x, 0, 0);
    }
    const struct catalog *catalog =
        s->names.count > 0 ? sql_execution_newest_catalog(x, false) : NULL;
    for (uint32_t i = 0; catalog != NULL && i < s->names.count; i++) {
        choose_named(x, catalog, s->names.items[i]);
    }
    if (!s->defers && !sql_failed(x->context)) {
        (void)sql_key_checks_run_deferred(x->transaction, x->context, false);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"set constraints", "SET CONSTRAINTS", 0, parse_set_constraints, NULL, run_set_constraints},
};

const struct sql_statement_set sql_constraint_statements = {kinds, SQL_COUNT(kinds)};
