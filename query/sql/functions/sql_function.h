/* SPDX-License-Identifier: Apache-2.0 */
/* The registry of functions, operators, aggregates and set-returning functions.
 *
 * A source file defines one struct sql_function_set, which is declared below and listed in
 * sql_function.c. An operator is a function whose name is the operator. A name may have many
 * entries: the binder chooses by PostgreSQL's rules, takes the first of equally good ones, and
 * converts the arguments to the declared types.
 *
 *   static bool twice(struct sql_call *call)
 *   {
 *       call->result.real = 2 * call->args[0].real;
 *       return true;
 *   }
 *   static const struct sql_function functions[] = {
 *       {"twice", SQL_FLOAT8, {SQL_FLOAT8}, .call = twice},
 *   };
 *   const struct sql_function_set sql_example_functions = {functions, SQL_COUNT(functions)};
 *
 * The flags are all that the planner knows about a function. Without flags, it may be called on any
 * thread, in any order, more often than the query says, or not at all.
 *
 * An implementation fails with "return sql_fail(call->context, ...)". */
#ifndef TIDEMARK_SQL_FUNCTIONS_SQL_FUNCTION_H
#define TIDEMARK_SQL_FUNCTIONS_SQL_FUNCTION_H

#include "sql/types/sql_type.h"

enum { SQL_SIGNATURE_SIZE = 8 };

enum sql_function_flag {
    /* Without this flag, a null argument gives null, or an aggregate skips the row. */
    SQL_CALLED_ON_NULL = 1,
    SQL_VOLATILE = 2, /* the same arguments may give another result within a statement */
    SQL_VARIADIC = 4, /* the last argument may be repeated */
    SQL_RETURNS_SET = 8,
    SQL_ORDERED_SET = 16, /* an aggregate whose last argument comes from WITHIN GROUP */
    SQL_WINDOW_ONLY =
        32,           /* the executor implements it; 'variant' is its enum sql_window_function */
    SQL_DEFINES = 64, /* may call sql_execution_run_later(), so it is allowed only in a query */
    /* The statement needs a read view, for a current catalog or for table sizes. */
    SQL_READS_CATALOG = 128,
    /* With SQL_VOLATILE: a call changes something, or waits. It runs as often and in the same order
     * as in PostgreSQL, also if nothing reads its result (planner/effects.h). */
    SQL_EFFECTS = 256,
    SQL_SEES_EFFECTS = 512,  /* the result depends on earlier calls with side effects */
    SQL_USES_SESSION = 1024, /* reads settings by name, the backend or the sessions' activity */
    /* A function with one of these runs only on the statement's thread. */
    SQL_NOT_PARALLEL = SQL_VOLATILE | SQL_DEFINES | SQL_READS_CATALOG | SQL_USES_SESSION,
};

struct sql_function;
struct sql_state_codec;

/* The state that one call site in a statement keeps from row to row. */
struct sql_site {
    void *cache;             /* NULL at first. For example a compiled pattern; see sql_defer(). */
    struct sql_arena *arena; /* lives as long as the statement */
    /* Frees 'cache'; may be NULL. For a volatile function whose cache must not outlive the cursor's
     * read view. */
    void (*release)(void *cache);
    /* For a function with side effects: how many more calls with the same arguments are certain to
     * follow, unless the statement fails. */
    size_t calls_ahead;
};

struct sql_call {
    struct sql_context *context;
    const struct sql_function *function;
    /* For results that are pointers; a result may also point into the arguments. The arena of a
     * scalar call is reset between batches. That of an aggregate lives as long as its state. */
    struct sql_arena *arena;
    struct sql_site *site;
    size_t count; /* number of arguments */
    const enum sql_type *types;
    const union sql_value *args; /* valid during the call: an aggregate must copy what it keeps */
    const uint8_t *nulls;        /* null flag of each argument; all 0 without SQL_CALLED_ON_NULL */
    enum sql_type result_type;
    int32_t modifier; /* for a cast: the type modifier of the result */

    union sql_value result;
    bool result_null; /* false at the start of each call */

    /* A set-returning function is called with index 0, 1, 2, ... until it sets 'done' in place of a
     * result. 'position' is zero at first and is free for the function to use. If the function has
     * 'columns', it fills 'row' in place of 'result'. */
    uint64_t index;
    union sql_value position;
    struct sql_datum *row;
    bool done;
};

/* Maps the rows of a batch to the aggregate states of their groups. */
struct sql_states {
    uint8_t *first;
    size_t stride;          /* bytes from the state of one group to that of the next */
    const uint32_t *groups; /* group number of each row; NULL: all rows go to the first state */
};

static inline void *sql_state_of(struct sql_states s, size_t row)
{
    return s.groups != NULL ? s.first + (s.groups[row] * s.stride) : s.first;
}

struct sql_aggregate {
    size_t state_size; /* a state starts as zeros, is aligned to 8 bytes, and may be moved */
    bool (*step)(struct sql_call *call, void *state);
    /* Sets the result. A window may call step() again afterwards. 'args' is not set. */
    bool (*finish)(struct sql_call *call, void *state);
    /* Optional and faster: step() for 'count' values of the only argument, none of them null. An
     * ordered-set aggregate gets values of its last argument, and the others in 'args'. */
    bool (*step_many)(struct sql_call *call, void *state, const union sql_value *values,
                      size_t count);
    /* Optional and faster: step() for 'count' rows that may belong to different groups. args[i] has
     * the values of argument i. With SQL_CALLED_ON_NULL, a batch that has nulls goes to step(). */
    bool (*step_rows)(struct sql_call *call, struct sql_states states,
                      const union sql_value *const *args, size_t count);
    /* Optional, for parallel aggregation: merges the state of later rows into 'state', copying any
     * data that it keeps. */
    bool (*merge)(struct sql_call *call, void *state, const void *later);
    const struct sql_state_codec *codec; /* optional: the state can be stored (sql_state.h) */
    bool grows; /* with merge(): the state grows with its rows, and their order does not matter */
};

/* The variant of a window function. */
enum sql_window_function {
    SQL_WINDOW_ROW_NUMBER,
    SQL_WINDOW_RANK,
    SQL_WINDOW_DENSE_RANK,
    SQL_WINDOW_PERCENT_RANK,
    SQL_WINDOW_CUME_DIST,
    SQL_WINDOW_NTILE,
    SQL_WINDOW_LAG,
    SQL_WINDOW_LEAD,
    SQL_WINDOW_FIRST_VALUE,
    SQL_WINDOW_LAST_VALUE,
    SQL_WINDOW_NTH_VALUE,
    SQL_WINDOW_PREVIOUS, /* these three replace nulls by values of other rows */
    SQL_WINDOW_NEXT,
    SQL_WINDOW_LINEAR,
};

struct sql_function {
    const char *name;
    enum sql_type result;
    enum sql_type args[SQL_SIGNATURE_SIZE]; /* ends at the first SQL_NONE */
    bool (*call)(struct sql_call *call);
    unsigned flags;
    int variant; /* lets several entries share one implementation */
    /* In place of 'call', or beside it, and faster: computes 'count' results at once. args[i] has
     * the values of argument i, none of which is null. No result can be null. The effects are
     * those of one call after the other. */
    bool (*kernel)(struct sql_call *call, const union sql_value *const *args, size_t count,
                   union sql_value *results);
    /* The names of the arguments, for name => value, with the texts of defaults: "a,b=0". */
    const char *parameters;
    const struct sql_aggregate *aggregate;
    const struct sql_column *columns; /* fields of a set of SQL_RECORD; ends with a NULL name */
};

struct sql_function_set {
    const struct sql_function *functions;
    size_t count;
};

/* Defined in functions/summaries/. */
extern const struct sql_function_set sql_advisory_functions;
/* In slots/. */
extern const struct sql_function_set sql_slot_functions;
extern const struct sql_function_set sql_change_functions;

/* In tables/. */
extern const struct sql_function_set sql_sequence_functions;
/* In hypertables/. */
extern const struct sql_function_set sql_hypertable_functions;
extern const struct sql_function_set sql_policy_functions;
extern const struct sql_function_set sql_job_functions;
/* In rollups/. */
extern const struct sql_function_set sql_refresh_functions;
extern const struct sql_function_set sql_bucket_export_functions;

/* In catalog/. */
extern const struct sql_function_set sql_session_functions;
extern const struct sql_function_set sql_object_functions;
extern const struct sql_function_set sql_privilege_functions;
extern const struct sql_function_set sql_size_functions;
extern const struct sql_function_set sql_server_functions;
/* In describe/. */
extern const struct sql_function_set sql_definition_functions;
/* In monitoring/. */
extern const struct sql_function_set sql_activity_functions;
extern const struct sql_function_set sql_settings_functions;
extern const struct sql_function_set sql_lsn_functions;
extern const struct sql_function_set sql_transaction_id_functions;
extern const struct sql_function_set sql_statement_functions;

extern const struct sql_function_set sql_archive_functions;
extern const struct sql_function_set sql_accept_clock_functions;
extern const struct sql_function_set sql_tier_functions;
extern const struct sql_function_set sql_arithmetic_functions;
extern const struct sql_function_set sql_string_functions;
extern const struct sql_function_set sql_letter_functions;
extern const struct sql_function_set sql_quoting_functions;
extern const struct sql_function_set sql_like_functions;
extern const struct sql_function_set sql_regex_functions;
extern const struct sql_function_set sql_array_functions;
extern const struct sql_function_set sql_series_functions;
extern const struct sql_function_set sql_bucket_functions;
extern const struct sql_function_set sql_binary_functions;
extern const struct sql_function_set sql_math_functions;
extern const struct sql_function_set sql_uuid_functions;
extern const struct sql_function_set sql_numeric_functions;
extern const struct sql_function_set sql_field_functions;
extern const struct sql_function_set sql_clock_functions;
extern const struct sql_function_set sql_time_format_functions;
extern const struct sql_function_set sql_time_parse_functions;
extern const struct sql_function_set sql_number_format_functions;
extern const struct sql_function_set sql_json_builders;
extern const struct sql_function_set sql_json_part_functions;
extern const struct sql_function_set sql_json_edit_functions;
extern const struct sql_function_set sql_network_functions;
extern const struct sql_function_set sql_statistics_functions;
extern const struct sql_function_set sql_percentile_functions;
extern const struct sql_function_set sql_time_series_functions;
extern const struct sql_function_set sql_time_operators;
extern const struct sql_function_set sql_generic_functions;
extern const struct sql_function_set sql_basic_aggregates;
extern const struct sql_function_set sql_window_functions;
/* In functions/summaries/. */
extern const struct sql_function_set sql_counter_functions;
extern const struct sql_function_set sql_time_weight_functions;
extern const struct sql_function_set sql_stats_functions;
extern const struct sql_function_set sql_sketch_functions;
extern const struct sql_function_set sql_hyperloglog_functions;
extern const struct sql_function_set sql_candlestick_functions;
extern const struct sql_function_set sql_state_agg_functions;

/* Adds the functions of a component above this one. A process can register one set, and does so
 * before it starts a thread. */
void sql_function_set_register(const struct sql_function_set *set);
/* Returns function set number 'index', or NULL after the last. */
const struct sql_function_set *sql_function_set_at(size_t index);
size_t sql_function_arity(const struct sql_function *f);
/* Returns the first overload with this name, or NULL. */
const struct sql_function *sql_function_named(const char *name);

static inline struct bytes sql_text_arg(const struct sql_call *call, size_t index)
{
    return *call->args[index].text;
}

/* Call this in each round of a loop that may run long. Returns false after an error or an
 * interruption. */
static inline bool sql_keep_going(struct sql_call *call, size_t round)
{
    return round % 256 != 0 ? !sql_failed(call->context) : sql_continue(call->context);
}

/* Returns the first index in [first, end) whose value differs from values[first], or 'end'. */
size_t sql_run_end(const union sql_value *values, size_t first, size_t end);

/* The functions that set the result return false after an error. */
bool sql_return_integer(struct sql_call *call, int64_t integer);
bool sql_return_real(struct sql_call *call, double real);
/* Sets a result of text or bytea, as a copy. It fails if it is too large. */
bool sql_return_text(struct sql_call *call, struct bytes text);
/* Like sql_return_text(), and frees the buffer. */
bool sql_return_buf(struct sql_call *call, struct buf *text);
/* Like sql_return_text(), without a copy. The bytes must belong to an argument or to the call's
 * arena. */
bool sql_return_part(struct sql_call *call, struct bytes text);
bool sql_return_null(struct sql_call *call);
/* Sets an array as the result, for the caller to fill. If it would be too large, the statement
 * fails and the array is empty. */
struct sql_array *sql_return_array(struct sql_call *call, size_t count);

#endif
