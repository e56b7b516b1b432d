/* SPDX-License-Identifier: Apache-2.0 */
/* The parsers inside of functions and types: patterns, templates, json, encodings and times.
 *
 * The lines of an input are the name of a function and the texts of its arguments. Each entry of
 * that name is called. It succeeds or sets an error, a text result is UTF-8, a json result is JSON,
 * a jsonb result has its normal form, and all memory is returned. The size of the input chooses DateStyle and IntervalStyle. */
#include "base/check.h"
#include "base/utf8.h"
#include "sql/functions/sql_function.h"
#include "sql/types/sql_json.h"
#include "sql/types/sql_text.h"

enum { ROWS_MAX = 100, CHECKS_MAX = 20 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *interrupt_soon(void *checks)
{
    return ++*(int *)checks > CHECKS_MAX ? "canceled" : NULL;
}

static void check_result(const struct sql_call *call)
{
    if (sql_failed(call->context) || call->result_null || call->done) {
        return;
    }
    if (call->result_type == SQL_TEXT) {
        CHECK(utf8_is_valid(*call->result.text));
    } else if (call->result_type == SQL_JSON) {
        CHECK(sql_json_check(call->context, *call->result.text));
    } else if (call->result_type == SQL_JSONB) {
        union sql_value normal;
        CHECK(sql_input(call->arena, SQL_JSONB, *call->result.text, &normal));
        CHECK(bytes_equal(*normal.text, *call->result.text));
    }
}

static void run(struct sql_call *call)
{
    const struct sql_function *f = call->function;
    if (f->call == NULL) {
        const union sql_value *columns[SQL_SIGNATURE_SIZE];
        for (size_t i = 0; i < call->count; i++) {
            columns[i] = &call->args[i];
        }
        CHECK(f->kernel(call, columns, 1, &call->result) || sql_failed(call->context));
        return;
    }
    uint64_t rows = (f->flags & SQL_RETURNS_SET) != 0 ? ROWS_MAX : 1;
    for (; call->index < rows && !call->done && !sql_failed(call->context); call->index++) {
        call->result_null = false;
        CHECK(f->call(call) || sql_failed(call->context));
        check_result(call);
    }
}

static void call_entry(const struct sql_function *f, const struct bytes *texts, size_t count,
                       size_t style)
{
    int checks = 0;
    struct sql_settings settings = {.session = &checks,
                                    .interrupted = interrupt_soon,
                                    .date_order = (enum sql_date_order)(style % 3),
                                    .interval_style = (enum sql_interval_style)(style % 4)};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_arena a = {.context = &c};
    struct sql_site site = {.arena = &a};
    enum sql_type types[SQL_SIGNATURE_SIZE];
    union sql_value args[SQL_SIGNATURE_SIZE];
    const uint8_t nulls[SQL_SIGNATURE_SIZE] = {0};
    struct sql_datum row[SQL_SIGNATURE_SIZE];
    for (size_t i = 0; i < count; i++) {
        types[i] = f->args[i] == SQL_ANY ? SQL_TEXT : f->args[i];
        (void)sql_input(&a, types[i], texts[i], &args[i]);
    }
    if (!sql_failed(&c)) {
        run(&(struct sql_call){.context = &c,
                               .function = f,
                               .arena = &a,
                               .site = &site,
                               .count = count,
                               .types = types,
                               .args = args,
                               .nulls = nulls,
                               .result_type = f->result,
                               .row = row});
    }
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
    CHECK(c.memory_used == 0);
}

/* An entry needs the binder if it has a type that depends on the call. */
static bool can_call(const struct sql_function *f, size_t count)
{
    bool can = f->aggregate == NULL && (f->flags & (SQL_VOLATILE | SQL_WINDOW_ONLY)) == 0 &&
               sql_function_arity(f) == count && f->result != SQL_ANYELEMENT &&
               f->result != SQL_ANYARRAY;
    for (size_t i = 0; can && i < count; i++) {
        can = f->args[i] != SQL_ANYELEMENT && f->args[i] != SQL_ANYARRAY;
    }
    return can;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes lines[SQL_SIGNATURE_SIZE];
    size_t count = 0;
    if (size == 0 || !utf8_is_valid(bytes_of(data, size)) || memchr(data, 0, size) != NULL) {
        return 0;
    }
    for (size_t at = 0; at < size && count < SQL_COUNT(lines); at += lines[count++].size + 1) {
        const uint8_t *end = memchr(data + at, '\n', size - at);
        lines[count] = bytes_of(data + at, end != NULL ? (size_t)(end - data) - at : size - at);
    }
    const struct sql_function_set *set = NULL;
    for (size_t i = 0; count > 1 && (set = sql_function_set_at(i)) != NULL; i++) {
        for (const struct sql_function *f = set->functions; f < set->functions + set->count; f++) {
            if (bytes_equal(bytes_str(f->name), lines[0]) && can_call(f, count - 1)) {
                call_entry(f, lines + 1, count - 1, size);
            }
        }
    }
    return 0;
}
