/* SPDX-License-Identifier: Apache-2.0 */
/* Copies the frozen history of a table that is rewritten into hidden levels (view_successors.h). */
#include "base/text/digits.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/core/sql_strings.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/bucket_writer.h"
#include "sql/functions/sql_cast.h"
#include "sql/transaction/relations/expiring_rows.h"
#include "sql/transaction/relations/relation_steps.h"
#include "sql/transaction/relations/view_successors.h"
#include "tsdb/catalog/history.h"
#include "tsdb/rollup/bucket_convert.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_state.h"

bool history_successors_need_copy(const struct view_successors *s)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = s->removed != NULL
                       ? history_levels_of(sql_view_catalog(s->x->view), s->removed, levels)
                       : 0;
    bool needs = false;
    for (size_t i = 0; i < count; i++) {
        needs |= rollup_frozen_in(s->x->view, levels[i]) > INT64_MIN ||
                 sql_has_bucket_steps(s->x->transaction, levels[i]);
    }
    return needs;
}

static bool is_number(const struct sql_stored_type *s)
{
    return s->type == SQL_NUMERIC ||
           (!s->is_declared && (value_is_real(s->stored) || value_is_integer(s->stored)));
}

static int32_t scale_of(const struct sql_stored_type *s)
{
    return sql_stored_scale(s) > 0 ? sql_stored_scale(s) : 0;
}

/* Whether a field gets its old value, at most with a cast to its new type. */
static bool is_cast(const struct sql_target *target, const char *name, enum sql_type type)
{
    const struct sql_node *n = target->value;
    if (n->kind == SQL_NODE_CAST && n->type->type == type) {
        n = n->args.items[0];
    }
    return n->kind == SQL_NODE_NAME && strcmp(n->text, name) == 0;
}

static void warn(const struct view_successors *s, const char *field, const char *text)
{
    sql_session_notice(s->x->session, "WARNING", SQLSTATE_WARNING, "the history of \"%.63s\" %s",
                       field, text);
}

static void warn_of_loss(const struct view_successors *s, const char *field, const char *text)
{
    warn(s, field,
         sql_printf(s->x->arena, "%s%s", text, expiring_rows_lost_history(s->x, s->removed)));
}

static void warn_of_rounding(const struct view_successors *s, const char *field)
{
    warn(s, field, "has its sums rounded for each bucket, and not for each expired row");
}

static struct bucket_origin origin_of_column(const struct view_successors *s,
                                             struct declared_index index, size_t old_place,
                                             bool *has_rounded)
{
    struct table_field field = table_declared_field(s->added, index);
    struct sql_stored_type from = sql_stored_type_of(s->removed, table_column_index(old_place));
    struct sql_stored_type to = sql_stored_type_of(s->added, table_column_index(field.place));
    struct bucket_origin origin = {true, s->removed->columns[old_place].id, 0};
    if (!sql_names_have(s->converted, field.name) || field.declared->lacks_history) {
        return origin;
    }
    if (!is_number(&from) || !is_number(&to) ||
        !is_cast(s->rows->targets.items[index.in_declaration], field.name, to.type)) {
        warn_of_loss(
            s, field.name,
            "begins again with the rows that exist now, because only a cast between numbers can "
            "convert it");
        return (struct bucket_origin){0};
    }
    if (value_is_long(from.stored) != value_is_long(to.stored)) {
        return origin;
    }
    origin.exponent = scale_of(&to) - scale_of(&from);
    if (value_is_integer(to.stored) && (value_is_real(from.stored) || origin.exponent < 0)) {
        has_rounded[field.place] = true;
    }
    return origin;
}

static const struct bucket_origin *find_origins(const struct view_successors *s, bool *has_rounded)
{
    struct sql_context *c = s->x->context;
    struct bucket_origin *origins = sql_new(s->x->arena, s->added->column_count, sizeof *origins);
    for (size_t i = 0; i < table_declared_count(s->added) && !sql_failed(c); i++) {
        struct table_field field = table_declared_field(s->added, (struct declared_index){i});
        struct stored_index before;
        if (!table_find_field(s->removed, bytes_str(field.name), &before)) {
            continue;
        }
        struct table_field old = table_field(s->removed, before);
        bool is_time = !field.is_tag && field.place == 0;
        if (is_time != (before.in_storage == 0) ||
            ((is_time || old.is_tag) && sql_names_have(s->converted, field.name))) {
            sql_fail(c, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                     "cannot convert \"%s\", because the history of the table is stored by it",
                     field.name);
            sql_hint(c,
                     "Copy the rows into a new table, or use ALTER TABLE ... DROP HISTORY first.");
        } else if (old.is_tag != field.is_tag) {
            warn_of_loss(
                s, field.name,
                "is null for the times whose rows have expired, because the primary tags change");
        } else if (!field.is_tag) {
            origins[field.place] =
                origin_of_column(s, (struct declared_index){i}, old.place, has_rounded);
        }
    }
    return origins;
}

/* --- a long numeric, which storage knows only as a string --- */

struct numeric_caster {
    const struct view_successors *successors;
    struct sql_context context; /* takes the error of a cast, which the converter reports itself */
    struct sql_arena arena;     /* holds one value */
    bool *has_rounded;          /* for each new column: some sum has lost digits */
};

static struct sql_stored_type old_type_of(const struct view_successors *s, size_t place)
{
    size_t old = table_find_column(s->removed, bytes_str(s->added->columns[place].name), place);
    return sql_stored_type_of(s->removed, table_column_index(old));
}

/* For a type that is not declared. */
static bool word_of_number(struct sql_arena *a, enum value_type type, union sql_value value,
                           uint64_t *word)
{
    if (value_is_unsigned(type)) {
        struct buf text = {0};
        sql_numeric_print(sql_numeric_round(a, value.numeric, 0, SQL_ROUND_HALF_AWAY), &text);
        return digits_read(bytes_str(sql_keep_buf(a, &text)), UINT64_MAX, word);
    }
    *word = (uint64_t)value.integer;
    if (type == VALUE_FLOAT) {
        uint32_t bits = 0;
        memcpy(&bits, &(float){(float)value.real}, sizeof bits);
        *word = bits;
    }
    return true;
}

static bool read_sum(struct sql_arena *a, const struct sql_stored_type *type, const uint64_t *words,
                     struct bytes string, union sql_value *out)
{
    if (value_is_long(type->stored)) {
        return sql_input(a, SQL_NUMERIC, string, out);
    }
    if (value_is_real(type->stored)) {
        out->integer = (int64_t)words[0];
        return words[1] == 0 && sql_cast(a, SQL_FLOAT8, SQL_NUMERIC, out);
    }
    out->numeric =
        sql_numeric_of(a, ((int64_t)words[1] * ((sql_wide)1 << 64)) + words[0], scale_of(type));
    return true;
}

/* Gives the digits of 'x', without its point, as a sum of integers. */
static bool put_coefficient(const struct sql_numeric *x, uint64_t *words)
{
    enum { LIMBS_MAX = 4 }; /* of nine digits, within 128 bits */
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE || sql_numeric_limb_count(x) > LIMBS_MAX) {
        return false;
    }
    sql_wide n = 0;
    for (uint32_t i = sql_numeric_limb_count(x); i-- > 0;) {
        n = (n * SQL_NUMERIC_BASE) + sql_numeric_limb(x, i);
    }
    n = sql_numeric_is_negative(x) ? -n : n;
    words[0] = (uint64_t)n;
    words[1] = (uint64_t)(n >> 64);
    return true;
}

/* A sum gets the scale of the new type, but may exceed its range. */
static bool cast_sum(struct numeric_caster *k, size_t place, union sql_value sum, uint64_t *words,
                     struct bytes *string)
{
    struct sql_arena *a = &k->arena;
    const struct sql_stored_type to =
        sql_stored_type_of(k->successors->added, table_column_index(place));
    if (value_is_real(to.stored)) {
        bool fits = sql_cast(a, SQL_NUMERIC, SQL_FLOAT8, &sum);
        words[0] = (uint64_t)sum.integer;
        words[1] = 0;
        return fits;
    }
    if (to.modifier >= 0 || !value_is_long(to.stored)) {
        int32_t scale = to.modifier >= 0 ? sql_numeric_limit_of(to.modifier).scale : 0;
        /* A sum of floats does not show how many digits its rows had. */
        k->has_rounded[place] |= sql_numeric_scale(sum.numeric) > scale ||
                                 value_is_real(old_type_of(k->successors, place).stored);
        sum.numeric = sql_numeric_round(a, sum.numeric, scale, SQL_ROUND_HALF_AWAY);
    }
    if (!value_is_long(to.stored)) {
        return put_coefficient(sum.numeric, words);
    }
    *string = sql_stored_encode(a, &to, sum).bytes;
    return !sql_failed(&k->context);
}

static bool cast_numeric(void *caster, size_t place, bool is_sum, uint64_t *word,
                         struct bytes *string)
{
    struct numeric_caster *k = caster;
    struct sql_arena *a = &k->arena;
    const struct sql_stored_type from = old_type_of(k->successors, place);
    const struct sql_stored_type to =
        sql_stored_type_of(k->successors->added, table_column_index(place));
    sql_arena_reset(a);
    if (is_sum) {
        union sql_value sum = {0};
        return read_sum(a, &from, word, *string, &sum) && cast_sum(k, place, sum, word, string);
    }
    struct sql_datum datum = sql_stored_decode(a, &from, (struct sql_stored_value){*word, *string});
    if (datum.null || !sql_cast(a, from.type, to.type, &datum.value)) {
        return false;
    }
    if (!to.is_declared) {
        return word_of_number(a, to.stored, datum.value, word);
    }
    if (!sql_stored_assign(a, &to, &datum.value)) {
        return false;
    }
    const struct sql_stored_value stored = sql_stored_encode(a, &to, datum.value);
    *word = stored.word;
    *string = stored.bytes;
    return true;
}

static void begin_casts(struct numeric_caster *k, const struct view_successors *s,
                        const struct bucket_origin *origins, struct bucket_converter *converter,
                        bool *has_rounded)
{
    *k = (struct numeric_caster){.successors = s, .arena.context = &k->context};
    k->has_rounded = has_rounded;
    sql_context_init(&k->context, s->x->context->settings, NULL);
    for (size_t i = 1; i < s->added->column_count; i++) {
        const struct column *c = &s->added->columns[i];
        if (origins[i].exists && sql_names_have(s->converted, c->name) &&
            (value_is_long(c->type) || value_is_long(old_type_of(s, i).stored))) {
            bucket_converter_set_cast(converter, i, cast_numeric, k);
        }
    }
}

static void end_casts(struct numeric_caster *k)
{
    sql_arena_deinit(&k->arena);
    sql_context_deinit(&k->context);
}

/* --- the default of a new column --- */

/* Whether the field is a new column with history, to which the rewrite gives values. */
static bool gets_default(const struct view_successors *s, struct declared_index index)
{
    struct table_field field = table_declared_field(s->added, index);
    struct stored_index before;
    if (field.is_tag || field.declared->lacks_history ||
        table_find_field(s->removed, bytes_str(field.name), &before)) {
        return false;
    }
    const struct sql_target *target = s->rows->targets.items[index.in_declaration];
    return target->value->kind != SQL_NODE_NULL;
}

static bool adds_default(const struct view_successors *s)
{
    bool adds = false;
    for (size_t i = 0; i < table_declared_count(s->added); i++) {
        adds |= gets_default(s, (struct declared_index){i});
    }
    return adds;
}

/* A stored row gets the default, but a frozen bucket that counts the row already does not. The
 * cause is not GAP_NOT_KEPT, because RESTORE would close that gap when it fills the buckets from a
 * dropped column of the same name. Returns whether the hidden level has got gaps. */
static bool put_default_gaps(const struct view_successors *s, const struct table *level,
                             const struct table *hidden, const struct late_plan *plan)
{
    if (sql_failed(s->x->context) || !adds_default(s)) {
        return false;
    }
    struct rollup_gap gap = {.cause = GAP_CONVERTED,
                             .subject = GAP_OF_COLUMN,
                             .functions = GAP_ALL_FUNCTIONS,
                             .times = late_plan_find_settled(plan, s->x, level)};
    struct bucket_writer w = {
        .x = s->x, .view = hidden, .commit = view_successors_commit_apart, .owner = s->removed};
    for (struct declared_index i = {0}; i.in_declaration < table_declared_count(s->added);
         i.in_declaration++) {
        if (gets_default(s, i)) {
            gap.id = s->added->columns[table_declared_field(s->added, i).place].id;
            bucket_writer_put_gap(&w, s->added, &gap, false);
        }
    }
    bucket_writer_end(&w);
    return gap.times.first <= gap.times.last;
}

static void warn_of_defaults(const struct view_successors *s)
{
    for (struct declared_index i = {0}; i.in_declaration < table_declared_count(s->added);
         i.in_declaration++) {
        if (gets_default(s, i)) {
            warn(s, table_declared_field(s->added, i).name,
                 "lacks the default of the stored rows that frozen buckets already count");
        }
    }
}

/* --- copying --- */

/* The caller owns the result. */
static struct table *make_hidden(const struct view_successors *s, size_t level, uint64_t parent_id)
{
    struct table *t =
        history_level_new(s->added, level, NULL, catalog_cluster_version(s->x->context->catalog));
    t->id = sql_relation_new_id(s->x, t->database);
    t->declared.rollup.parent_id = parent_id;
    struct table *hidden =
        t->id != 0 && sql_relation_finish(s->x, t) ? sql_relation_hidden_copy(t, true) : NULL;
    table_unref(t);
    return hidden;
}

static void finish_level(const struct view_successors *s, const struct table *level,
                         const struct table *hidden, const struct late_plan *plan,
                         const bool *has_rounded)
{
    struct bucket_writer w = {
        .x = s->x, .view = hidden, .commit = view_successors_commit_apart, .owner = s->removed};
    late_plan_mark(plan, &w);
    for (size_t i = 1; i < s->added->column_count; i++) {
        if (has_rounded[i]) {
            view_successors_put_rounded(s, level, &w, i);
        }
    }
    bucket_writer_end(&w);
}

void history_successors_copy(const struct view_successors *s, const struct rollup_tag_source *tags,
                             struct copy_pace *pace)
{
    struct sql_execution *x = s->x;
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = history_levels_of(sql_view_catalog(x->view), s->removed, levels);
    bool *has_rounded = sql_new(x->arena, s->added->column_count, sizeof *has_rounded);
    const struct bucket_origin *origins = find_origins(s, has_rounded);
    struct late_plan plans[ROLLUP_LEVELS_MAX];
    late_plans_make(s, levels, count, plans);
    uint64_t parent_id = 0;
    bool lacks_defaults = false;
    if (count != s->added->declared.history.level_count) {
        (void)sql_transaction_ask_rerun(x->transaction, x->context, "the history has changed");
    }
    for (size_t i = 0; i < count && !sql_failed(x->context); i++) {
        if (sql_has_bucket_steps(x->transaction, levels[i]) ||
            rollups_find(x->view->version->rollups, levels[i]->id) == NULL) {
            sql_fail(
                x->context, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                "cannot rewrite table \"%s\", because this transaction has changed its history",
                s->removed->name);
            sql_hint(x->context, "Commit the transaction first, or change the table at its start.");
        }
        struct table *hidden = make_hidden(s, i, parent_id);
        if (hidden == NULL) {
            return;
        }
        parent_id = hidden->id;
        hidden->time_floor = hidden->retention_ms > 0 ? levels[i]->time_floor : INT64_MIN;
        if (!sql_failed(x->context) && sql_relation_begin_hidden(x, hidden, s->removed) != 0) {
            struct bucket_converter *converter = bucket_converter_open(
                &levels[i]->declared.rollup, &hidden->declared.rollup, s->added, origins);
            struct numeric_caster caster;
            begin_casts(&caster, s, origins, converter, has_rounded);
            struct late_view source;
            late_view_init(&source, x->view, levels[i], plans[i].joined);
            struct view_successors of_level = *s;
            of_level.buckets = &source.view;
            view_successors_copy_buckets(&of_level, levels[i], hidden, tags, pace, converter);
            late_view_deinit(&source);
            finish_level(s, levels[i], hidden, &plans[i], has_rounded);
            lacks_defaults |= put_default_gaps(s, levels[i], hidden, &plans[i]);
            end_casts(&caster);
            bucket_converter_close(converter);
        }
        table_unref(hidden);
    }
    for (size_t i = 1; i < s->added->column_count && !sql_failed(x->context); i++) {
        if (has_rounded[i]) {
            warn_of_rounding(s, s->added->columns[i].name);
        }
    }
    if (lacks_defaults && !sql_failed(x->context)) {
        warn_of_defaults(s);
    }
}
