/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the entry of the function registry for a call.
 *
 * Each argument has a cost, and the entry with the lowest sum wins. The costs follow the order of
 * PostgreSQL's rules: exact types, then preferred types, then the likeliest type of a literal. */
#include <stdio.h>

#include "base/suggestion.h"
#include "base/text/ascii.h"
#include "sql/access/rights_table.h"
#include "sql/binder/binder.h"
#include "sql/catalog/sql_class.h"
#include "sql/core/sql_hints.h"

enum { NO_MATCH = 1000000 };

struct candidate {
    const struct sql_function *function;
    struct sql_list args;  /* in the order of the signature */
    enum sql_type element; /* the type inferred for SQL_ANYELEMENT */
    int64_t cost;
    unsigned defaults; /* a bit for each argument that is a default, which costs nothing */
};

static bool is_preferred(enum sql_type type)
{
    return type == SQL_FLOAT8 || type == SQL_TEXT || type == SQL_TIMESTAMPTZ ||
           type == SQL_INTERVAL || type == SQL_BOOL;
}

static int64_t literal_cost(enum sql_type to)
{
    if (to > SQL_TYPE_END && to < SQL_ARRAY) {
        return to == SQL_ANYARRAY ? 30 : 4;
    }
    if (to == SQL_TEXT) {
        return 1;
    }
    return is_preferred(to) ? 2 : 3;
}

static int64_t argument_cost(struct candidate *c, enum sql_type from, enum sql_type to)
{
    if (from == to) {
        return 0;
    }
    if (from == SQL_UNKNOWN) {
        /* unnest() treats an untyped literal as an array, not as the jsonb result of lttb(). */
        bool is_chart = to == SQL_JSONB && strcmp(c->function->name, "unnest") == 0;
        return is_chart ? NO_MATCH : literal_cost(to);
    }
    if (to == SQL_ANY) {
        /* text[] || text appends an item, and does not convert the array to text. */
        return from >= SQL_ARRAY && c->function->name[0] == '|' ? NO_MATCH : 125;
    }
    if (to == SQL_ANYELEMENT || to == SQL_ANYARRAY) {
        enum sql_type element = to == SQL_ANYARRAY ? sql_type_element(from) : from;
        if (element == SQL_NONE || c->element == SQL_NONE) {
            return NO_MATCH;
        }
        /* An array result gets the widest element type. Stored views rely on that type, because
         * their text has no explicit casts of arrays. */
        c->element = c->function->result == SQL_ANYARRAY ? sql_widest_type(c->element, element)
                                                         : sql_common_type(c->element, element);
        if (c->element == SQL_NONE) {
            return NO_MATCH;
        }
        return to == SQL_ANYARRAY ? 50 : 120;
    }
    if (sql_cast_level(from, to) != SQL_CAST_IMPLICIT) {
        return NO_MATCH;
    }
    if (is_preferred(to)) {
        return 100;
    }
    return to > from && to <= SQL_FLOAT8 ? 110 + (int64_t)(to - from) : 118;
}

static enum sql_type declared_type(const struct sql_function *f, size_t index)
{
    size_t arity = sql_function_arity(f);
    return f->args[index < arity ? index : arity - 1];
}

static struct sql_expr *named_argument(struct sql_list args, const char *const *names, size_t index,
                                       struct bytes name)
{
    if (index < args.count && (names == NULL || names[index] == NULL)) {
        return args.items[index];
    }
    for (uint32_t i = 0; names != NULL && i < args.count; i++) {
        if (names[i] != NULL && bytes_equal(bytes_str(names[i]), name)) {
            return args.items[i];
        }
    }
    return NULL;
}

/* Puts the arguments in the order of the parameters, and adds the defaults. */
static bool arrange(struct sql_binder *b, struct candidate *c, const char *const *names)
{
    struct sql_list given = c->args;
    size_t used = 0;
    c->args = (struct sql_list){0};
    for (const char *at = c->function->parameters; *at != 0; at += *at == ',' ? 1 : 0) {
        size_t size = strcspn(at, ",");
        size_t name_size = strcspn(at, "=,");
        struct sql_expr *arg = named_argument(given, names, c->args.count, bytes_of(at, name_size));
        used += arg != NULL ? 1 : 0;
        if (arg == NULL && name_size == size) {
            return false;
        }
        if (arg == NULL) {
            c->defaults |= 1U << c->args.count;
            union sql_value text =
                sql_text(b->arena, bytes_of(at + name_size + 1, size - name_size - 1));
            arg = sql_constant(b->program, SQL_UNKNOWN, (struct sql_datum){.value = text});
        }
        sql_list_add(b->arena, &c->args, arg);
        at += size;
    }
    return used == given.count;
}

static bool is_operator(const char *name)
{
    return (uint8_t)name[0] < 0x80 && !ascii_is_letter((uint8_t)name[0]) && name[0] != '_';
}

static struct candidate rate(struct sql_binder *b, const struct sql_function *f,
                             struct sql_list args, const char *const *names)
{
    struct candidate c = {f, args, SQL_UNKNOWN, NO_MATCH, 0};
    size_t arity = sql_function_arity(f);
    if (f->parameters != NULL ? !arrange(b, &c, names) : names != NULL) {
        return c;
    }
    if (c.args.count < arity || (c.args.count > arity && (f->flags & SQL_VARIADIC) == 0)) {
        return c;
    }
    int64_t cost = 0;
    for (uint32_t i = 0; i < c.args.count; i++) {
        int64_t more = argument_cost(&c, sql_expr_at(c.args, i)->type, declared_type(f, i));
        if (more == NO_MATCH) {
            return c;
        }
        cost += i < arity && (c.defaults >> i & 1) == 0 ? more : 0;
    }
    /* Between two untyped literals, prefer the array operator to the jsonb or inet operator. */
    if (is_operator(f->name) && cost == 2 * literal_cost(f->args[0]) && f->args[0] >= SQL_JSONB &&
        f->args[0] <= SQL_CIDR) {
        cost = 2 * literal_cost(SQL_ANYARRAY);
    }
    /* An operator first assumes that a literal has the type of the other operand. */
    if (is_operator(f->name) && arity == 2 && f->args[0] == f->args[1] && cost < 10) {
        cost -= 10;
    }
    if (is_operator(f->name) && f->args[0] == SQL_ANYARRAY && f->args[1] == SQL_ANYARRAY &&
        c.element != SQL_UNKNOWN) {
        cost -= 30;
    }
    if (c.element == SQL_UNKNOWN) {
        c.element = SQL_TEXT;
    }
    c.cost = cost;
    return c;
}

static const char *similar_name(const char *name)
{
    const char *best = NULL;
    const struct sql_function_set *set = NULL;
    for (size_t i = 0; (set = sql_function_set_at(i)) != NULL; i++) {
        for (size_t j = 0; j < set->count; j++) {
            const char *pair[] = {set->functions[j].name, best};
            if (strchr(pair[0], ' ') == NULL) {
                best = suggestion_find(name, pair, best != NULL ? 2 : 1);
            }
        }
    }
    return best;
}

/* Returns a hint for a function or operator name that other databases have and this one lacks. */
static const char *advice_for(const char *name, struct sql_list args)
{
    static const struct {
        const char *names;
        const char *advice;
    } habits[] = {
        {" == ", "Use = to compare."},
        {" mean average ", "Use avg()."},
        {" median ", "Use percentile_cont(0.5) WITHIN GROUP (ORDER BY value)."},
        {" ifnull nvl isnull ", "Use coalesce()."},
        {" getdate sysdate ", "Use now()."},
        {" from_unixtime ", "Use to_timestamp()."},
        {" unix_timestamp ", "Use extract(epoch FROM time)."},
        {" date_format strftime ", "Use to_char()."},
        {" group_concat ", "Use string_agg()."},
        {" tdigest ", "Use percentile_agg() or uddsketch()."},
        {" extrapolated_delta extrapolated_rate increase ",
         "Use delta(counter_agg(time, value)) or rate(counter_agg(time, value)). For buckets, use "
         "interpolated_delta() or interpolated_rate()."},
        {" compact_state_agg ", "Use state_agg()."},
        {" heartbeat_agg ", "Add up lead(time) OVER (ORDER BY time) - time for each state."},
        {" freq_agg mcv_agg topn count_min_sketch ",
         "Use GROUP BY value ORDER BY count(*) DESC with LIMIT."},
        {" min_n max_n min_n_by max_n_by ", "Use ORDER BY with LIMIT, or row_number()."},
        {" asap_smooth gp_lttb timevector ", "Use lttb(time, value, resolution)."},
        {" chunks_detailed_size chunk_compression_stats ",
         "Use hypertable_size(). A table has no chunks, and all its rows are compressed."},
        {" to_tsvector to_tsquery plainto_tsquery phraseto_tsquery websearch_to_tsquery ts_rank "
         "ts_rank_cd ts_headline setweight similarity word_similarity @@ ",
         SQL_HINT_TEXT_SEARCH},
        {" add_job ",
         "Tidemark has no stored functions. Run the statements from a scheduler, such as cron."},
        {" set_integer_now_func ",
         "Tidemark has no stored functions. Declare what the time counts since 1970, as in ALTER "
         "TABLE ... SET (time_unit = 's'). Ages then follow the clock."},
        {" create_distributed_hypertable ",
         "Use create_hypertable(). Every node of the cluster has all rows."},
    };
    char padded[SQL_LIMIT_NAME_SIZE + 3];
    (void)snprintf(padded, sizeof padded, " %s ", name);
    for (size_t i = 0; i < SQL_COUNT(habits); i++) {
        if (strstr(habits[i].names, padded) != NULL) {
            return habits[i].advice;
        }
    }
    bool rounds = strcmp(name, "round") == 0 || strcmp(name, "trunc") == 0;
    enum sql_type first = args.count == 2 ? sql_expr_at(args, 0)->type : SQL_NONE;
    return rounds && (first == SQL_FLOAT4 || first == SQL_FLOAT8)
               ? "A number of digits needs a numeric, as in round(value::numeric, 2)."
               : NULL;
}

static bool is_json_path(const char *name, struct sql_list args)
{
    return strncmp(name, "jsonb_path_", strlen("jsonb_path_")) == 0 ||
           ((strcmp(name, "@?") == 0 || strcmp(name, "@@") == 0) && args.count == 2 &&
            sql_expr_at(args, 0)->type == SQL_JSONB);
}

static void fail_no_function(struct sql_binder *b, const char *name, struct sql_list args,
                             uint32_t position)
{
    if (is_json_path(name, args)) {
        sql_fail_at(b->context, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "JSON path is not supported");
        sql_hint(b->context, "Use ->, #>, @> or jsonb_array_elements().");
        return;
    }
    struct buf types = {0};
    for (uint32_t i = 0; i < args.count && i < 10; i++) {
        buf_printf(&types, "%s%s", i > 0 ? ", " : "", sql_type_name(sql_expr_at(args, i)->type));
    }
    buf_put_u8(&types, 0);
    if (is_operator(name) && args.count > 0) {
        sql_fail_at(b->context, position, SQLSTATE_UNDEFINED_FUNCTION,
                    "operator does not exist: %s %s %s",
                    args.count == 2 ? sql_type_name(sql_expr_at(args, 0)->type) : "", name,
                    sql_type_name(sql_expr_at(args, args.count - 1)->type));
    } else {
        sql_fail_at(b->context, position, SQLSTATE_UNDEFINED_FUNCTION,
                    "function %s(%s) does not exist", name, (const char *)types.data);
    }
    buf_deinit(&types);
    const char *similar =
        sql_function_named(name) == NULL && !is_operator(name) ? similar_name(name) : NULL;
    const char *advice = advice_for(name, args);
    if (advice != NULL) {
        sql_hint(b->context, "%s", advice);
    } else if (similar != NULL) {
        sql_hint(b->context, "Did you mean %s()?", similar);
    } else if (sql_function_named(name) != NULL) {
        sql_hint(b->context, "Check the number of arguments, or add explicit type casts.");
    }
}

static enum sql_type concrete_type(const struct candidate *c, enum sql_type type)
{
    if (type == SQL_ANYARRAY) {
        return SQL_ARRAY_OF(c->element);
    }
    return type == SQL_ANYELEMENT ? c->element : type;
}

static struct sql_expr *build_call(struct sql_binder *b, const struct candidate *c,
                                   uint32_t position)
{
    struct sql_list args = {0};
    for (uint32_t i = 0; i < c->args.count; i++) {
        struct sql_expr *arg = c->args.items[i];
        enum sql_type type = declared_type(c->function, i);
        if (type == SQL_ANY) {
            arg = sql_settle(b, arg);
        } else if (type != SQL_ANYARRAY || sql_type_element(arg->type) != c->element) {
            arg = sql_coerce(b, arg, concrete_type(c, type), SQL_CAST_IMPLICIT);
        }
        sql_list_add(b->arena, &args, arg);
    }
    if (c->function->result == SQL_ANYARRAY && c->element >= SQL_ARRAY) {
        sql_fail_at(b->context, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "an array of several dimensions is not supported");
    }
    struct sql_expr *call =
        sql_call_new(b->program, c->function, concrete_type(c, c->function->result), args);
    sql_adjust_time_call(b, &call);
    call->position = position;
    return call;
}

struct sql_expr *sql_resolve(struct sql_binder *b, const char *name, struct sql_list args,
                             const char *const *names, uint32_t position)
{
    struct candidate best = {.cost = NO_MATCH};
    const struct sql_function_set *set = NULL;
    char spelling[SQL_LIMIT_NAME_SIZE + 1];
    if (sql_postgres_spelling(name, spelling) && sql_function_named(spelling) != NULL) {
        name = sql_function_named(spelling)->name;
    }
    for (size_t i = 0; !sql_failed(b->context) && (set = sql_function_set_at(i)) != NULL; i++) {
        for (size_t j = 0; j < set->count; j++) {
            const struct sql_function *f = &set->functions[j];
            if (f->name[0] == name[0] && strcmp(f->name, name) == 0) {
                struct candidate c = rate(b, f, args, names);
                best = c.cost < best.cost ? c : best;
            }
        }
    }
    if (best.function != NULL) {
        if ((best.function->flags & SQL_DEFINES) != 0 && !b->program->may_define) {
            sql_fail_at(b->context, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "%s() is only supported in a SELECT statement of its own", name);
        }
        sql_rule_check(b->context, sql_rule_of_function(best.function));
        return build_call(b, &best, position);
    }
    if (!sql_failed(b->context)) {
        fail_no_function(b, name, args, position);
    }
    return sql_bind_null(b, SQL_UNKNOWN);
}
