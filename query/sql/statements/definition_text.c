/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the statements that recreate a relation, for SHOW CREATE and EXPORT. */
#include <inttypes.h>

#include "base/mem.h"
#include "sql/catalog/key_comments.h"
#include "sql/describe/keep_text.h"
#include "sql/describe/sql_describe.h"
#include "sql/statements/definitions.h"
#include "tsdb/catalog/catalog.h"

static const struct sql_print_style style = {.pretty = true, .hides_schema = true};

static void print_name(const char *before, const char *name, struct buf *out)
{
    buf_put_bytes(out, bytes_str(before));
    sql_quote_name(bytes_str(name), out);
}

/* --- sequences --- */

static void print_sequence_options(const struct sequence_options *s, struct buf *out)
{
    buf_printf(out,
               "START %" PRId64 " INCREMENT %" PRId64 " MINVALUE %" PRId64 " MAXVALUE %" PRId64,
               s->start, s->increment, s->minimum, s->maximum);
    if (s->cache != 1) {
        buf_printf(out, " CACHE %" PRId64, s->cache);
    }
    buf_printf(out, "%s", s->cycles ? " CYCLE" : "");
}

static void print_sequence(const struct table *t, struct buf *out)
{
    print_name("CREATE SEQUENCE ", t->name, out);
    buf_printf(out, " AS %s ", sql_type_name(sql_type_of_oid(t->declared.sequence.type_oid)));
    print_sequence_options(&t->declared.sequence, out);
}

/* --- columns --- */

void sql_print_field_type(const struct table *t, const struct sql_field *field, struct buf *out)
{
    const struct value_type_row *row = &value_types[field->type];
    bool limited = value_is_long(field->type) && field->size_max < LIMIT_STRING_SIZE_MAX;
    struct stored_index index;
    if (table_is_view(t) && table_find_field(t, bytes_str(field->name), &index)) {
        struct sql_column column = sql_stored_attribute(t, index).column;
        sql_print_type(column.type, column.modifier, out);
    } else if (field->written.type == SQL_VARCHAR && field->written.modifier >= 0) {
        buf_printf(out, "varchar(%d)", field->written.modifier - SQL_MODIFIER_BIAS);
    } else if (field->written.type == SQL_BPCHAR && field->written.modifier < 0) {
        buf_printf(out, "bpchar");
    } else if (field->written.type == SQL_TIMESTAMPTZ && table_traits(t)->keeps_equal_times) {
        /* The same spelling as for a time column without a declared SQL type. */
        buf_printf(out, "timestamptz(%d)", field->written.modifier);
    } else if (field->written.type != SQL_NONE) {
        sql_print_type(field->written.type, field->written.modifier, out);
    } else if (field->type == VALUE_TIMESTAMP) {
        bool is_default =
            !table_traits(t)->replaces_duplicates && t->precision == SQL_DEFAULT_PRECISION;
        buf_printf(out, is_default ? "timestamptz" : "timestamptz(%u)", t->precision);
    } else if (limited) {
        buf_printf(out, "%s(%u)", field->type == VALUE_STRING ? "varchar" : "varbytes",
                   field->size_max);
    } else {
        buf_printf(out, "%s", row->sql_is_wider ? row->name : row->sql_name);
    }
}

static void print_default(struct sql_arena *a, const struct table *t,
                          const struct declared_field *field, struct buf *out)
{
    if (field->default_text != NULL) {
        buf_printf(out, " DEFAULT ");
        sql_normal_print_expression(a, t, field->default_text,
                                    (struct sql_print_style){.hides_schema = true}, out);
    }
    const struct table *sequence = field->identity != IDENTITY_NONE
                                       ? catalog_relation(a->context->catalog, field->sequence_id)
                                       : NULL;
    if (sequence != NULL) {
        buf_printf(out, " GENERATED %s AS IDENTITY ",
                   field->identity == IDENTITY_ALWAYS ? "ALWAYS" : "BY DEFAULT");
        print_name("(SEQUENCE NAME ", sequence->name, out);
        buf_put_u8(out, ' ');
        print_sequence_options(&sequence->declared.sequence, out);
        buf_put_u8(out, ')');
    }
}

/* Begins the next line of a list in parentheses. */
static void begin_element(struct buf *out)
{
    buf_printf(out, "%s\n    ", out->data[out->size - 1] == '(' ? "" : ",");
}

/* Prints the definitions of fields 'first' to 'end'. With 'marks_tags', as in the column list of a
 * replacing table, non-primary tags get the keyword TAG. */
static void print_fields(struct sql_arena *a, const struct table *t, size_t first, size_t end,
                         bool marks_tags, struct buf *out)
{
    for (struct declared_index i = {first}; i.in_declaration < end; i.in_declaration++) {
        struct sql_field field = sql_field_of(t, i);
        begin_element(out);
        print_name("", field.name, out);
        buf_put_u8(out, ' ');
        sql_print_field_type(t, &field, out);
        buf_printf(out, "%s",
                   field.not_null
                       ? " NOT NULL"
                       : (field.primary && table_traits(t)->replaces_duplicates ? " NULL" : ""));
        print_default(a, t, table_declared_field(t, i).declared, out);
        buf_printf(out, "%s", marks_tags && field.is_tag && !field.primary ? " TAG" : "");
    }
}

/* --- tables --- */

static bool repeats_key(const struct table *t, const struct constraint *unique)
{
    bool repeats = false;
    for (size_t i = 0; i < t->declared.constraint_count && !repeats; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        repeats = k->field_count == unique->field_count &&
                  (k->kind == CONSTRAINT_PRIMARY_KEY ||
                   (k->kind == CONSTRAINT_UNIQUE && k->id < unique->id));
        for (size_t field = 0; repeats && field < k->field_count; field++) {
            repeats = strcmp(k->fields[field], unique->fields[field]) == 0;
        }
    }
    return repeats;
}

/* Whether a constraint must be added by ALTER TABLE. A foreign key needs its parent table, and
 * existing rows may violate a NOT VALID check. CREATE TABLE would also merge two keys with the same
 * columns. */
static bool is_added_later(const struct table *t, const struct constraint *k)
{
    return k->kind == CONSTRAINT_FOREIGN_KEY ||
           (k->kind == CONSTRAINT_CHECK && k->is_unvalidated) ||
           (k->kind == CONSTRAINT_UNIQUE && repeats_key(t, k));
}

static void print_constraint(struct sql_arena *a, const struct sql_constraint *k, struct buf *out)
{
    print_name("CONSTRAINT ", k->name, out);
    buf_put_u8(out, ' ');
    sql_describe_constraint(a, k, style, out);
}

static void print_constraints(struct sql_arena *a, const struct table *t, struct buf *out)
{
    struct sql_constraint k;
    for (size_t i = 0; sql_constraint_at(a->context->catalog, t, i, &k); i++) {
        if (k.oid != 0 && k.declared->id != 0 && !is_added_later(t, k.declared)) {
            begin_element(out);
            print_constraint(a, &k, out);
        }
    }
}

/* Returns the index of the first field to print in the TAGS clause. With a PRIMARY KEY, the clause
 * lists only the trailing non-primary tags, so that the order of all fields is preserved. */
static size_t find_tags_clause(const struct table *t, bool has_key)
{
    size_t place = table_declared_count(t);
    for (; place > 0; place--) {
        struct sql_field field = sql_field_of(t, (struct declared_index){place - 1});
        if (!field.is_tag || (has_key && field.primary)) {
            break;
        }
    }
    return place;
}

static void print_key(const struct table *t, bool with_time, struct buf *out)
{
    const char *separator = with_time ? ", " : "";
    buf_put_u8(out, '(');
    if (with_time) {
        sql_quote_name(bytes_str(t->columns[0].name), out);
    }
    for (size_t i = 0; i < t->tag_count; i++) {
        if (t->tags[i].primary) {
            buf_printf(out, "%s", separator);
            sql_quote_name(bytes_str(t->tags[i].name), out);
            separator = ", ";
        }
    }
    buf_put_u8(out, ')');
}

/* Prints the WITH options that follow RETENTIONS for a replacing table or materialized view. */
static void print_last_options(struct sql_arena *a, const struct table *t, struct buf *out)
{
    const char *start = sql_describe_retention_start(a, t);
    const char *keep = keep_text_of_table(a, t);
    size_t count = 0;
    if (keep != NULL) {
        buf_printf(out, " WITH (%s = ", keep_option_name(t));
        sql_print_string(keep, out);
        count++;
    }
    if (start != NULL) {
        buf_printf(out, "%sretention_start = '%s'", count++ > 0 ? ", " : " WITH (", start);
    }
    if (t->joins_rows) {
        buf_printf(out, "%sjoins_rows", count++ > 0 ? ", " : " WITH (");
    }
    buf_printf(out, "%s", count > 0 ? ")" : "");
}

/* Whether a primary tag is an identity column. CREATE TABLE would then make an ordinary table,
 * unless it has a time-series clause. */
static bool has_identity_in_key(const struct table *t)
{
    bool has = false;
    for (size_t i = 0; i < t->tag_count; i++) {
        has |= t->tags[i].primary && t->tags[i].declared.identity != IDENTITY_NONE;
    }
    return has;
}

static void print_replacing(struct sql_arena *a, const struct table *t, bool states_retention,
                            struct buf *out)
{
    bool has_key = table_has_positions(t) || t->primary_count == 0;
    size_t clause = find_tags_clause(t, has_key);
    print_fields(a, t, 0, clause, true, out);
    if (has_key) {
        buf_printf(out, ",\n    PRIMARY KEY ");
        print_key(t, true, out);
    }
    print_constraints(a, t, out);
    if (clause < table_declared_count(t)) {
        buf_printf(out, "\n) TAGS (");
        print_fields(a, t, clause, table_declared_count(t), false, out);
    }
    buf_printf(out, "\n)");
    if (!has_key) {
        buf_printf(out, " PRIMARY TAGS ");
        print_key(t, false, out);
    }
    if (t->retention_ms > 0 || states_retention || has_identity_in_key(t)) {
        buf_printf(out, " RETENTIONS ");
        sql_print_period(t->retention_ms, out);
    }
    print_last_options(a, t, out);
}

/* Whether the primary key contains a timestamp, for which CREATE TABLE would make a replacing table
 * by default. */
static bool has_time_in_key(const struct catalog *catalog, const struct table *t)
{
    struct sql_constraint k;
    bool has = false;
    for (size_t i = 0; sql_constraint_at(catalog, t, i, &k); i++) {
        for (size_t f = 0; k.declared->kind == CONSTRAINT_PRIMARY_KEY && f < k.field_count; f++) {
            has |= table_field(t, sql_constraint_field(&k, f)).type == VALUE_TIMESTAMP;
        }
    }
    return has;
}

static void print_other_table(struct sql_arena *a, const struct table *t, struct buf *out)
{
    print_fields(a, t, 0, table_declared_count(t), false, out);
    print_constraints(a, t, out);
    buf_printf(out, "\n)");
    struct sql_list options = sql_describe_options(a, t);
    for (uint32_t i = 0; i < options.count; i++) {
        const char *option = options.items[i];
        int size = (int)strcspn(option, "=");
        buf_printf(out, "%s%.*s = ", i == 0 ? " WITH (" : ", ", size, option);
        sql_print_string(option + size + 1, out);
    }
    if (options.count > 0) {
        buf_put_u8(out, ')');
    } else if (has_time_in_key(a->context->catalog, t)) {
        buf_printf(out, " WITH (kind = ordinary)");
    }
}

void sql_print_relation(struct sql_arena *a, const struct table *t, bool states_retention,
                        struct buf *out)
{
    if (table_is_sequence(t)) {
        print_sequence(t, out);
    } else if (table_is_view(t)) {
        print_name(table_is_rollup(t) ? "CREATE MATERIALIZED VIEW " : "CREATE VIEW ", t->name, out);
        if (t->retention_ms > 0) {
            buf_printf(out, " RETENTIONS ");
            sql_print_period(t->retention_ms, out);
        }
        print_last_options(a, t, out);
        const char *offset = sql_describe_start_offset(a, t);
        if (offset != NULL) {
            buf_printf(out, " WITH (start_offset = '%s')", offset);
        }
        if (rollup_has_states(&t->declared.rollup) && t->declared.rollup.parent_id == 0) {
            buf_printf(out, " WITH (computed_by = 'sql')");
        }
        buf_printf(out, " AS\n");
        sql_reprint_select(a, t->declared.query, style, out);
    } else {
        print_name("CREATE TABLE ", t->name, out);
        buf_printf(out, " (");
        if (table_traits(t)->replaces_duplicates) {
            print_replacing(a, t, states_retention, out);
        } else {
            print_other_table(a, t, out);
        }
    }
}

/* --- statements that follow the CREATE --- */

static void print_owner(const struct catalog *catalog, const struct table *t, struct buf *out)
{
    const struct dependency *d = t->declared.dependencies;
    const struct table *owner = table_is_sequence(t) && t->declared.dependency_count > 0
                                    ? catalog_relation(catalog, d->relation_id)
                                    : NULL;
    if (owner != NULL && d->field != NULL && !sql_describe_is_identity(catalog, t)) {
        print_name("ALTER SEQUENCE ", t->name, out);
        print_name(" OWNED BY ", owner->name, out);
        print_name(".", d->field, out);
        buf_printf(out, ";\n");
    }
}

static void end_comment(const char *text, struct buf *out)
{
    buf_printf(out, " IS ");
    if (declared_comment_text(text) == NULL) {
        buf_printf(out, "NULL");
    } else {
        sql_print_string(text, out);
    }
    buf_printf(out, ";\n");
}

static void print_comments(const struct catalog *catalog, const struct table *t, struct buf *out)
{
    const char *noun = table_is_view(t) ? "VIEW" : "TABLE";
    if (t->declared.comment != NULL) {
        buf_printf(out, "COMMENT ON %s%s", table_is_rollup(t) ? "MATERIALIZED " : "",
                   table_is_sequence(t) ? "SEQUENCE" : noun);
        print_name(" ", t->name, out);
        end_comment(t->declared.comment, out);
    }
    for (size_t i = 0; i < table_declared_count(t); i++) {
        struct table_field field = table_declared_field(t, (struct declared_index){i});
        if (field.declared->comment != NULL) {
            print_name("COMMENT ON COLUMN ", t->name, out);
            print_name(".", field.name, out);
            end_comment(field.declared->comment, out);
        }
    }
    struct sql_constraint k;
    for (size_t i = 0; sql_constraint_at(catalog, t, i, &k); i++) {
        if (key_comments_of_index(k.declared) != NULL) {
            print_name("COMMENT ON INDEX ", k.name, out);
            end_comment(key_comments_of_index(k.declared), out);
        }
        struct bytes own = key_comments_of_constraint(k.declared);
        if (own.size > 0) {
            char *text = mem_format("%.*s", (int)own.size, (const char *)own.data);
            print_name("COMMENT ON CONSTRAINT ", k.name, out);
            print_name(" ON ", t->name, out);
            end_comment(text, out);
            mem_free(text);
        }
    }
}

void sql_print_additions(struct sql_arena *a, const struct table *t, unsigned additions,
                         struct buf *out)
{
    const struct catalog *catalog = a->context->catalog;
    struct sql_constraint k;
    if ((additions & SQL_ADD_OWNER) != 0) {
        print_owner(catalog, t, out);
    }
    for (size_t i = 0; (additions & SQL_ADD_INDEXES) != 0 && sql_constraint_at(catalog, t, i, &k);
         i++) {
        if (k.oid == 0) {
            struct sql_index index = sql_index_of(a, &k);
            sql_index_print(a, &index, NULL, style, out);
            buf_printf(out, ";\n");
        }
    }
    for (size_t i = 0;
         (additions & SQL_ADD_CONSTRAINTS) != 0 && sql_constraint_at(catalog, t, i, &k); i++) {
        if (is_added_later(t, k.declared)) {
            print_name("ALTER TABLE ", t->name, out);
            buf_printf(out, " ADD ");
            print_constraint(a, &k, out);
            buf_printf(out, ";\n");
        }
    }
    if ((additions & SQL_ADD_COMMENTS) != 0) {
        print_comments(catalog, t, out);
    }
}

/* --- creation order --- */

static bool reads_any(const struct table *view, struct sql_list others)
{
    for (size_t i = 0; i < view->declared.dependency_count; i++) {
        const struct dependency *d = &view->declared.dependencies[i];
        for (uint32_t k = 0; d->field == NULL && k < others.count; k++) {
            if (table_relation_id(others.items[k]) == d->relation_id) {
                return true;
            }
        }
    }
    return false;
}

struct sql_list sql_order_relations(struct sql_arena *a, struct sql_list relations)
{
    struct sql_list ordered = {0};
    struct sql_list tables = {0};
    struct sql_list views = {0};
    for (uint32_t i = 0; i < relations.count; i++) {
        const struct table *t = relations.items[i];
        if (!table_is_sequence(t)) {
            sql_list_add(a, table_is_view(t) ? &views : &tables, relations.items[i]);
        } else if (!sql_describe_is_identity(a->context->catalog, t)) {
            sql_list_add(a, &ordered, relations.items[i]);
        }
    }
    sql_list_extend(a, &ordered, tables);
    for (uint32_t rounds = views.count; views.count > 0 && rounds > 0; rounds--) {
        struct sql_list waiting = {0};
        for (uint32_t i = 0; i < views.count; i++) {
            sql_list_add(a, rounds > 1 && reads_any(views.items[i], views) ? &waiting : &ordered,
                         views.items[i]);
        }
        views = waiting;
    }
    return ordered;
}
