/* SPDX-License-Identifier: Apache-2.0 */
/* CREATE SEQUENCE and ALTER SEQUENCE, and the sequences of serial and identity columns. */
#include <inttypes.h>

#include "sql/tables/table_changes.h"

struct sequence_statement {
    struct sql_table_name name;
    bool tolerant; /* IF EXISTS or IF NOT EXISTS */
    struct sequence_clause clause;
    const char *name_new; /* the new name in RENAME TO */
    bool names_owner;     /* OWNER TO */
};

/* --- options --- */

static int64_t largest_of(enum sql_type type)
{
    if (type == SQL_INT2) {
        return INT16_MAX;
    }
    return type == SQL_INT4 ? INT32_MAX : INT64_MAX;
}

static int64_t number_or(const struct sequence_clause *clause, enum sequence_option option,
                         int64_t otherwise)
{
    return clause->options[option].has_value ? clause->options[option].number : otherwise;
}

/* Sets MINVALUE and MAXVALUE. A bound that was the limit of the old type becomes the limit of the
 * new type. */
static void set_bounds(struct sequence_options *s, const struct sequence_clause *clause,
                       bool is_new)
{
    int64_t before = largest_of(sql_type_of_oid(s->type_oid));
    bool retypes = clause->options[SEQUENCE_TYPE].is_given;
    if (retypes) {
        s->type_oid = sql_type_oid(clause->type);
    }
    int64_t largest = largest_of(sql_type_of_oid(s->type_oid));
    if (retypes && !is_new && s->maximum == before) {
        s->maximum = largest;
    } else if (is_new || clause->options[SEQUENCE_MAXIMUM].is_given) {
        s->maximum = s->increment > 0 ? largest : -1;
    }
    if (retypes && !is_new && s->minimum == -before - 1) {
        s->minimum = -largest - 1;
    } else if (is_new || clause->options[SEQUENCE_MINIMUM].is_given) {
        s->minimum = s->increment > 0 ? 1 : -largest - 1;
    }
    s->maximum = number_or(clause, SEQUENCE_MAXIMUM, s->maximum);
    s->minimum = number_or(clause, SEQUENCE_MINIMUM, s->minimum);
}

static bool check_within(struct sql_context *c, const struct sequence_options *s, const char *what,
                         int64_t value)
{
    return (value >= s->minimum && value <= s->maximum) ||
           sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "%s value (%" PRId64 ") cannot be %s (%" PRId64 ")", what, value,
                    value < s->minimum ? "less than MINVALUE" : "greater than MAXVALUE",
                    value < s->minimum ? s->minimum : s->maximum);
}

static bool set_options(struct sql_context *c, struct sequence_options *s,
                        const struct sequence_clause *clause, bool is_new)
{
    if (clause->options[SEQUENCE_TYPE].is_given && !sql_type_is_integer(clause->type)) {
        return sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the type of a sequence or an identity column must be smallint, integer, "
                        "or bigint");
    }
    s->increment = number_or(clause, SEQUENCE_INCREMENT, s->increment);
    s->cache = number_or(clause, SEQUENCE_CACHE, s->cache);
    if (clause->options[SEQUENCE_CYCLE].is_given) {
        s->cycles = clause->options[SEQUENCE_CYCLE].has_value;
    }
    set_bounds(s, clause, is_new);
    int64_t first = s->increment > 0 ? s->minimum : s->maximum;
    s->start = number_or(clause, SEQUENCE_START, is_new ? first : s->start);
    enum sql_type type = sql_type_of_oid(s->type_oid);
    if (s->increment == 0) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "INCREMENT must not be zero");
    } else if (s->maximum > largest_of(type) || s->minimum < -largest_of(type) - 1) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "%s (%" PRId64 ") is out of range for sequence data type %s",
                 s->maximum > largest_of(type) ? "MAXVALUE" : "MINVALUE",
                 s->maximum > largest_of(type) ? s->maximum : s->minimum, sql_type_name(type));
    } else if (s->minimum >= s->maximum) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "MINVALUE (%" PRId64 ") must be less than MAXVALUE (%" PRId64 ")", s->minimum,
                 s->maximum);
    } else if (s->cache < 1) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "CACHE (%" PRId64 ") must be greater than zero", s->cache);
    }
    return !sql_failed(c) && check_within(c, s, "START", s->start);
}

/* --- owners --- */

static bool is_of_identity(const struct sql_context *c, const struct table *sequence)
{
    const struct table *owner = sql_owner_of(c->catalog, sequence);
    struct stored_index index;
    if (owner == NULL || !find_column(owner, sequence->declared.dependencies[0].field, &index)) {
        return false;
    }
    const struct declared_field *f = table_field(owner, index).declared;
    return f->identity != IDENTITY_NONE && f->sequence_id == table_relation_id(sequence);
}

static void set_owner(struct table_draft *d, const struct sequence_clause *clause)
{
    struct sql_context *c = d->x->context;
    if (is_of_identity(c, d->table)) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "cannot change ownership of identity sequence");
    }
    d->table->declared.dependency_count = 0;
    if (!clause->options[SEQUENCE_OWNER].has_value) {
        return;
    }
    const struct table *owner =
        sql_named_find(d->x, clause->owner, SQL_RELATION_TABLE, false).table;
    struct stored_index index;
    if (owner != NULL && strcmp(owner->database, d->table->database) != 0) {
        sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "sequence must be in the same database as the table it is linked to");
    } else if (owner != NULL && need_column(c, owner, clause->owner_column, &index) &&
               sql_relation_lock(d->x, owner, LOCK_ACCESS_SHARE)) {
        table_edit_add_dependency(d->table, table_relation_id(owner), clause->owner_column);
    }
}

/* --- creating and altering --- */

static void check_counter(const struct table_draft *d)
{
    struct sql_execution *x = d->x;
    struct tsdb_view *view = sql_transaction_view(x->transaction, x->context, false);
    if (view != NULL) {
        check_within(x->context, &d->table->declared.sequence, "RESTART",
                     sql_sequence_get_newest(x->transaction, x->context, view, d->before).value);
        sql_transaction_release(x->transaction, view);
    }
}

static const struct table *put(struct table_draft *d, const struct sequence_clause *clause)
{
    struct sql_context *c = d->x->context;
    struct sequence_options *s = &d->table->declared.sequence;
    if (!set_options(c, s, clause, d->before == NULL)) {
        return NULL;
    }
    bool restarts = clause->options[SEQUENCE_RESTART].is_given;
    struct counter counter = {number_or(clause, SEQUENCE_RESTART, s->start), false};
    if (restarts) {
        check_within(c, s, "RESTART", counter.value);
    } else if (d->before != NULL) {
        check_counter(d);
    }
    if (clause->options[SEQUENCE_OWNER].is_given) {
        set_owner(d, clause);
    }
    const struct table *t = table_draft_put(d);
    return t != NULL && (!restarts || sql_sequence_set(d->x->transaction, c, t, counter, true))
               ? t
               : NULL;
}

static bool begin_sequence(struct table_draft *d, struct sql_execution *x, const char *database,
                           const char *name)
{
    if (!table_draft_create(d, x, TABLE_SEQUENCE, database, name)) {
        return false;
    }
    table_edit_add_column(d->table, "last_value", VALUE_INT64)->not_null = true;
    table_edit_add_column(d->table, "log_cnt", VALUE_INT64)->not_null = true;
    table_edit_add_column(d->table, "is_called", VALUE_BOOL)->not_null = true;
    d->table->declared.sequence =
        (struct sequence_options){.increment = 1, .cache = 1, .type_oid = sql_type_oid(SQL_INT8)};
    return true;
}

const struct table *sequence_create_for(struct table_draft *owner, struct stored_index index,
                                        struct sequence_clause clause)
{
    struct sql_execution *x = owner->x;
    const struct table *t = owner->table;
    struct sql_list field = {0};
    sql_names_add(x->arena, &field, table_field(t, index).name);
    const char *name = clause.options[SEQUENCE_NAME].is_given
                           ? clause.name.name
                           : sql_name_choose(x->arena, t, field, "seq");
    if (clause.options[SEQUENCE_TYPE].is_given || clause.options[SEQUENCE_OWNER].is_given) {
        sql_fail(x->context, SQLSTATE_SYNTAX_ERROR, "conflicting or redundant options");
    }
    clause.options[SEQUENCE_TYPE].is_given = true;
    clause.type = sql_stored_type_of(t, index).type;
    struct table_draft d;
    if (!check_index_name(x, t, name) || !begin_sequence(&d, x, t->database, name)) {
        return NULL;
    }
    d.authority = t->name;
    table_edit_add_dependency(d.table, table_relation_id(t), sql_name_at(field, 0));
    return put(&d, &clause);
}

void sequence_alter(struct sql_execution *x, const struct table *sequence,
                    const struct sequence_clause *clause)
{
    struct table_draft d;
    if (table_draft_change(&d, x, sequence)) {
        put(&d, clause);
    }
}

/* --- the statements --- */

static void parse_options(struct sql_parser *p, struct sequence_statement *s)
{
    while (!sql_at(p, "sequence name") && parse_sequence_option(p, &s->clause)) {
        /* Stop at SEQUENCE NAME, which is valid only for an identity column. */
    }
}

static void *parse_create(struct sql_parser *p)
{
    struct sequence_statement *s = sql_new(p->arena, 1, sizeof *s);
    s->tolerant = sql_accept(p, "if not exists");
    s->name = sql_parse_table_name(p);
    parse_options(p, s);
    return s;
}

static void run_create(struct sql_execution *x)
{
    const struct sequence_statement *s = x->tree;
    const char *database = sql_database_by_path(x, s->name, true);
    struct table_draft d;
    if (sql_name_prepare(x, database, s->name.name, s->tolerant) &&
        begin_sequence(&d, x, database, s->name.name)) {
        put(&d, &s->clause);
    }
}

static void *parse_alter(struct sql_parser *p)
{
    struct sequence_statement *s = sql_new(p->arena, 1, sizeof *s);
    s->tolerant = sql_accept(p, "if exists");
    s->name = sql_parse_table_name(p);
    if (sql_accept(p, "rename to")) {
        s->name_new = sql_parse_name(p);
    } else if (sql_accept(p, "owner to")) {
        s->names_owner = true;
        sql_parse_label(p);
    } else if (p->token.kind != SQL_TOKEN_WORD) {
        sql_syntax_error(p);
    } else if (sql_at(p, "set")) {
        sql_unsupported(p, "this action of ALTER SEQUENCE");
    } else {
        parse_options(p, s);
    }
    return s;
}

static void run_alter(struct sql_execution *x)
{
    const struct sequence_statement *s = x->tree;
    sql_execution_newest_catalog(x, false);
    struct sql_named named = sql_named_find(x, s->name, SQL_RELATION_SEQUENCE, s->tolerant);
    if (named.table == NULL) {
        return;
    }
    if (s->name_new != NULL) {
        rename_relation(x, named, s->name_new);
    } else if (s->names_owner) {
        notify_of_owner(x);
    } else {
        sequence_alter(x, named.table, &s->clause);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"create sequence", "CREATE SEQUENCE", SQL_STATEMENT_WRITES, parse_create, NULL, run_create},
    {"alter sequence", "ALTER SEQUENCE", SQL_STATEMENT_WRITES, parse_alter, NULL, run_alter},
};
const struct sql_statement_set sql_sequence_statements = {kinds, SQL_COUNT(kinds)};
