/* SPDX-License-Identifier: Apache-2.0 */
/* Turns draft table definitions into hypertables, and chooses their primary tags. */
#include "sql/hypertables/hypertables.h"
#include "sql/statements/keep_clause.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/time_unit.h"

bool check_time_series(struct sql_context *c, const struct table *t)
{
    if (table_has_row_ids(t)) {
        sql_fail(c, SQLSTATE_WRONG_OBJECT_TYPE, "%s \"%s\" is not a hypertable",
                 sql_relation_noun(t), t->name);
        sql_hint(c, "create_hypertable() turns a table into one.");
    }
    return !table_has_row_ids(t);
}

/* --- what can be the time or a tag --- */

/* Whether a type can be a tag, for which equal values must have equal bytes. Floats cannot, because
 * zero has two representations and NaN has many. */
static bool may_be_tag(const struct sql_stored_type *s)
{
    return !s->is_opaque && s->stored != VALUE_FLOAT && s->stored != VALUE_DOUBLE;
}

static bool check_time_type(struct sql_context *c, const char *name,
                            const struct sql_stored_type *s)
{
    if (s->stored != VALUE_TIMESTAMP && s->type != SQL_DATE && !sql_type_is_integer(s->type)) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "the time column \"%s\" of a hypertable cannot be of type %s", name,
                 sql_type_name(s->type));
        sql_hint(c, "Convert it to timestamptz, timestamp, date or an integer type with ALTER "
                    "COLUMN ... TYPE.");
        return false;
    }
    return true;
}

bool check_hypertable_type(struct sql_context *c, struct table_field field,
                           const struct sql_stored_type *s)
{
    if (field.is_tag && !may_be_tag(s)) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "the primary tag \"%s\" of a hypertable cannot be of type %s", field.name,
                 sql_type_name(s->type));
        sql_hint(c, "First leave it out of timescaledb.segmentby, with ALTER TABLE ... SET.");
        return false;
    }
    return field.is_tag || !field.is_key || check_time_type(c, field.name, s);
}

bool check_hypertable_key(struct sql_context *c, const char *time, const struct constraint *k)
{
    if (constraint_is_unique(k) && !constraint_key_lists(k, time)) {
        sql_fail(c, SQLSTATE_INVALID_TABLE_DEFINITION,
                 "the unique key \"%.63s\" of a hypertable must include the time column \"%s\"",
                 k->name, time);
        sql_hint(c, "Add the time column to the key, or do without the key.");
        return false;
    }
    return true;
}

/* --- choosing tags --- */

/* Whether a column plausibly identifies a data source, and so suits a tag. A column with a sequence
 * or a volatile default does not, because each row would get its own series. */
static bool names_source(struct table_draft *d, const char *name, bool takes_uuid)
{
    struct sql_arena *a = d->x->arena;
    struct sql_stored_expression e = {0};
    struct stored_index index;
    if (!find_column(d->table, name, &index)) {
        return false;
    }
    const struct declared_field *declared = table_field(d->table, index).declared;
    enum sql_type type = sql_stored_type_of(d->table, index).type;
    bool fits = type == SQL_INT2 || type == SQL_INT4 || type == SQL_INT8 || type == SQL_TEXT ||
                type == SQL_VARCHAR || type == SQL_BPCHAR || (type == SQL_UUID && takes_uuid);
    if (fits && declared->default_text != NULL) {
        sql_expression_store(a, d->table, SQL_USE_DEFAULT,
                             sql_fragment_of_default(a, declared, d->table->database), type, &e);
    }
    return fits && declared->sequence_id == 0 && !e.is_volatile;
}

/* Counts the key's columns before the time if that is an integer or a date, and returns 0
 * otherwise. Such a time is often too coarse for a key, so later columns only distinguish its rows,
 * as in Zabbix's (itemid, clock, ns). */
static size_t count_leading(const struct table *t, const char *time, const struct constraint *k)
{
    struct stored_index index;
    size_t count = 0;
    if (find_column(t, time, &index) && table_field(t, index).type != VALUE_TIMESTAMP) {
        while (strcmp(k->fields[count], time) != 0) {
            count++;
        }
    }
    return count;
}

/* Returns the tags that an index suggests. The list is empty unless the index has the time column,
 * and its other columns identify a data source. */
static struct sql_list tags_of_index(struct table_draft *d, const char *time,
                                     const struct constraint *k)
{
    struct sql_list tags = {0};
    bool fits = constraint_has_index(k) && constraint_lists(k, time) &&
                index_has_only_columns(index_clause_of(d->x->arena, k));
    size_t leading = fits ? count_leading(d->table, time, k) : 0;
    for (size_t i = 0; fits && i < (leading > 0 ? leading : k->field_count); i++) {
        if (strcmp(k->fields[i], time) != 0) {
            fits = names_source(d, k->fields[i], leading > 0);
            sql_names_add(d->x->arena, &tags, k->fields[i]);
        }
    }
    return fits ? tags : (struct sql_list){0};
}

static struct sql_list tags_of_first_index(struct table_draft *d, const char *time)
{
    struct sql_list tags = {0};
    for (size_t i = 0; tags.count == 0 && i < d->table->declared.constraint_count; i++) {
        tags = tags_of_index(d, time, &d->table->declared.constraints[i]);
    }
    return tags;
}

struct sql_list hypertable_tags(struct sql_arena *a, const struct table *t)
{
    struct sql_list tags = {0};
    for (size_t i = 0; i < t->tag_count; i++) {
        sql_names_add(a, &tags, t->tags[i].name);
    }
    return tags;
}

/* Whether the table has exactly these tags. 'tags' must have no duplicates. */
static bool has_tags(const struct table *t, struct sql_list tags)
{
    bool same = t->tag_count == tags.count;
    for (size_t i = 0; same && i < t->tag_count; i++) {
        same = sql_names_have(tags, t->tags[i].name);
    }
    return same;
}

bool has_tags_of_index(struct table_draft *d)
{
    return has_tags(d->table, tags_of_first_index(d, d->table->columns[0].name));
}

bool hypertable_covers(const struct table *t, const struct constraint *k)
{
    bool covers = table_traits(t)->tags_are_columns;
    for (size_t i = 0; covers && i < k->field_count; i++) {
        struct stored_index index;
        covers = find_column(t, k->fields[i], &index) && table_field(t, index).is_key;
    }
    return covers;
}

static struct sql_list usable_tags(struct table_draft *d, const char *time, struct sql_list names)
{
    struct sql_context *c = d->x->context;
    struct sql_list tags = {0};
    for (uint32_t i = 0; i < names.count && sql_continue(c); i++) {
        const char *name = sql_name_at(names, i);
        struct stored_index index;
        if (!need_column(c, d->table, name, &index) || sql_names_have(tags, name) ||
            strcmp(name, time) == 0) {
            continue;
        }
        struct sql_stored_type s = sql_stored_type_of(d->table, index);
        if (may_be_tag(&s)) {
            sql_names_add(d->x->arena, &tags, name);
        } else {
            sql_notify(d->x,
                       "\"%.63s\" does not become a primary tag, because equal values of type %s "
                       "can be stored differently",
                       name, sql_type_name(s.type));
        }
    }
    if (tags.count > LIMIT_TAGS_MAX) {
        sql_fail(c, SQLSTATE_TOO_MANY_COLUMNS, "a table may have at most %d tags", LIMIT_TAGS_MAX);
    }
    return tags;
}

static const char *describe_tags(struct sql_arena *a, const struct table *t)
{
    struct buf text = {0};
    buf_printf(&text, "hypertable \"%.63s\" ", t->name);
    if (t->tag_count == 0) {
        buf_printf(&text, "has no primary tags, so the rows of all sources are stored together. "
                          "For smaller files and faster queries, name the columns that identify a "
                          "source in ");
    } else {
        buf_printf(&text, "has the primary tags (");
        for (size_t i = 0; i < t->tag_count && i < 3; i++) {
            buf_printf(&text, "%s%.40s", i > 0 ? ", " : "", t->tags[i].name);
        }
        buf_printf(&text,
                   "%s): the rows that agree in them are a series. To choose other columns, use ",
                   t->tag_count > 3 ? ", ..." : "");
    }
    buf_printf(&text, "ALTER TABLE ... SET (timescaledb.segmentby = '...')");
    return sql_keep_buf(a, &text);
}

static void lay_out(struct table_draft *d, const char *time, struct sql_list tags)
{
    if (!sql_failed(d->x->context)) {
        table_edit_make_hypertable(d->table, time, (const char *const *)tags.items, tags.count);
        d->changes_storage = true;
        d->notice = describe_tags(d->x->arena, d->table);
    }
}

bool draft_set_tags(struct table_draft *d, struct sql_list tags)
{
    const char *time = d->table->columns[0].name;
    tags = usable_tags(d, time, tags);
    bool changes = !has_tags(d->table, tags);
    if (changes) {
        lay_out(d, time, tags);
    }
    return changes;
}

bool draft_suggest_tags(struct table_draft *d, struct sql_list tags)
{
    struct sql_context *c = d->x->context;
    const struct table *t = d->table;
    tags = usable_tags(d, t->columns[0].name, tags);
    for (struct stored_index i = {0}; i.in_storage < table_field_count(t) && !sql_failed(c);
         i.in_storage++) {
        struct table_field field = table_field(t, i);
        if (field.is_tag != sql_names_have(tags, field.name) &&
            sql_dependent_rollup(c->catalog, t, field.name) != NULL) {
            sql_notify(
                d->x,
                "the primary tags of \"%.63s\" stay as they are, because a materialized view "
                "reads \"%.63s\" as a %s. To change the other tags, %s timescaledb.segmentby",
                t->name, field.name, field.is_tag ? "tag" : "column",
                field.is_tag ? "list it in" : "leave it out of");
            return false;
        }
    }
    return draft_set_tags(d, tags);
}

void draft_follow_index(struct table_draft *d, const struct constraint *k)
{
    if (!table_traits(d->table)->tags_are_columns || d->table->tag_count > 0 ||
        sql_dependent_rollup(d->x->context->catalog, d->table, NULL) != NULL) {
        return;
    }
    struct sql_list tags = tags_of_index(d, d->table->columns[0].name, k);
    bool is_empty = false;
    if (tags.count > 0 && sql_relation_is_empty(d->x, d->before, &is_empty) && is_empty) {
        draft_set_tags(d, tags);
    }
}

const struct table *hypertable_without_tag(struct sql_execution *x, const struct table *t,
                                           const char *tag)
{
    struct table_draft d;
    struct sql_list tags = {0};
    for (size_t i = 0; i < t->tag_count; i++) {
        if (strcmp(t->tags[i].name, tag) != 0) {
            sql_names_add(x->arena, &tags, t->tags[i].name);
        }
    }
    return table_draft_change(&d, x, t) && draft_set_tags(&d, tags) ? table_draft_put(&d) : NULL;
}

/* --- converting --- */

static bool is_in_index_condition(const struct table *t, const char *field)
{
    bool is = false;
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        is |= constraint_condition_lists(&t->declared.constraints[i], field);
    }
    return is;
}

/* Restores the type timestamp of columns that a replacing table treated as timestamptz. Skips
 * columns that a view depends on, because a view keeps its original types. Also skips columns in a
 * partial index's condition, which could otherwise depend on the session's zone. */
static void restore_timestamps(struct table_draft *d)
{
    struct table *t = d->table;
    for (struct stored_index i = {0}; i.in_storage < table_field_count(t); i.in_storage++) {
        struct table_field field = table_field(t, i);
        struct sql_stored_type s = sql_stored_type_of(t, i);
        size_t place = 0;
        if (field.declared->was_timestamp && !is_in_index_condition(t, field.name) &&
            sql_next_dependent(d->x->context->catalog, table_relation_id(t), field.name, &place) ==
                NULL &&
            sql_stored_type_choose(SQL_TIMESTAMP,
                                   s.modifier < 0 && t->precision != SQL_DEFAULT_PRECISION
                                       ? (int32_t)t->precision
                                       : s.modifier,
                                   t->precision, &s)) {
            set_stored_type(t, i, &s);
        }
        table_edit_declared(t, i)->was_timestamp = false;
    }
}

/* Turns the implicit key of a replacing table into a declared constraint, which rejects duplicates
 * from now on. Nulls in the key are distinct, as in any table. */
static void declare_key(struct table_draft *d)
{
    const struct table *t = d->before;
    struct constraint k = {.kind = CONSTRAINT_PRIMARY_KEY,
                           .name = sql_printf(d->x->arena, "%.200s_pkey", t->name)};
    struct sql_list names = {0};
    for (size_t i = 0; i <= t->primary_count; i++) {
        struct table_field field = table_field(t, table_key_field(t, i));
        sql_names_add(d->x->arena, &names, field.name);
        k.kind = field.not_null || i == 0 ? k.kind : CONSTRAINT_UNIQUE;
    }
    if (set_constraint_fields(d->x->context, &k, names) &&
        check_index_name(d->x, d->table, k.name)) {
        table_edit_add_constraint(d->table, &k);
    }
}

/* Tells the user that the hypertable keeps the column types of a replacing table. CREATE TABLE
 * converted them, and the types as written were not recorded. */
static void notify_of_types(const struct table_draft *d)
{
    const struct table *t = d->table;
    bool has_varchar = false;
    bool has_timestamp = false;
    for (struct stored_index i = {0}; i.in_storage < table_field_count(t); i.in_storage++) {
        has_varchar |= sql_stored_type_of(t, i).type == SQL_VARCHAR;
        has_timestamp |= table_field(t, i).declared->was_timestamp;
    }
    if (has_varchar || t->precision != SQL_DEFAULT_PRECISION) {
        sql_notify(
            d->x,
            "\"%.63s\" keeps the types of a replacing table: all its times have precision %u, "
            "and char(n) means varchar(n). CREATE TABLE ... WITH (tsdb.hypertable) avoids that",
            t->name, t->precision);
    }
    bool is_empty = true;
    if (has_timestamp && sql_relation_is_empty(d->x, d->before, &is_empty) && !is_empty) {
        sql_session_notice(
            d->x->session, "WARNING", SQLSTATE_WARNING,
            "the columns of \"%.63s\" that were declared as timestamp get their times as the zone "
            "%.63s shows them. Rows that were written in another zone shift. To avoid that, SET "
            "TIME ZONE to that zone before the conversion",
            t->name, sql_session_setting(d->x->session, "TimeZone"));
    }
}

void draft_inherit_retention(struct table_draft *d)
{
    struct sql_context *c = d->x->context;
    struct table *t = d->table;
    const struct database *home = catalog_find_database(c->catalog, bytes_str(t->database));
    if (sql_failed(c) || !history_keeps_only_rows(home)) {
        return;
    }
    if (!table_can_have_history(t)) {
        sql_session_notice(d->x->session, "WARNING", SQLSTATE_WARNING,
                           "the KEEP of its database skips \"%.63s\", because its time is no "
                           "timestamp: use ALTER TABLE ... KEEP",
                           t->name);
        return;
    }
    t->retention_ms = home->retention_ms;
    t->retention_start_ms = keep_start_ms(c);
    keep_tell_of_start(d->x, &(struct keep_clause){.rows_ms = t->retention_ms});
}

static void leave_replacing(struct table_draft *d, const char *time)
{
    struct table *t = d->table;
    const struct database *home =
        catalog_find_database(d->x->context->catalog, bytes_str(t->database));
    bool stays_under_keep = history_keeps_only_rows(home) && strcmp(time, t->columns[0].name) == 0;
    notify_of_types(d);
    restore_timestamps(d);
    declare_key(d);
    if (t->retention_ms > 0 && home != NULL && t->retention_ms == home->retention_ms &&
        !table_has_history(t) && !stays_under_keep) {
        t->retention_ms = 0;
        sql_notify(d->x,
                   "the rows of \"%.63s\" no longer expire, because a hypertable does not inherit "
                   "the retention of its database. add_retention_policy() sets its own",
                   t->name);
    }
}

static bool check_referrers(const struct table_draft *d)
{
    struct sql_context *c = d->x->context;
    const struct declarations *declared = &d->table->declared;
    struct referrer at = {0};
    bool is_parent = references_next_referrer(c->catalog, table_relation_id(d->table), &at);
    for (size_t i = 0; i < declared->constraint_count; i++) {
        is_parent |= declared->constraints[i].parent_id == table_relation_id(d->table);
    }
    if (is_parent) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "\"%s\" cannot become a hypertable, because a foreign key refers to it",
                 d->table->name);
        sql_hint(c, "Drop that foreign key. A hypertable can only refer to other tables.");
    }
    return !is_parent;
}

void draft_make_hypertable(struct table_draft *d, const char *time, const struct sql_list *tags)
{
    struct sql_context *c = d->x->context;
    struct table *t = d->table;
    struct stored_index index;
    if (sql_failed(c) || !need_column(c, t, time, &index)) {
        return;
    }
    struct sql_stored_type s = sql_stored_type_of(t, index);
    if (!check_time_type(c, time, &s) || !check_referrers(d)) {
        return;
    }
    if (table_traits(t)->replaces_duplicates) {
        leave_replacing(d, time);
    }
    for (size_t i = 0; i < t->declared.constraint_count && !sql_failed(c); i++) {
        check_hypertable_key(c, time, &t->declared.constraints[i]);
    }
    lay_out(d, time, tags != NULL ? usable_tags(d, time, *tags) : tags_of_first_index(d, time));
}
