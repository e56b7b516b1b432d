/* SPDX-License-Identifier: Apache-2.0 */
/* pg_logical_slot_get_changes() and pg_logical_slot_peek_changes(), and their binary forms.
 *
 * All stream their rows from one read view, so memory stays flat. To get changes, a first pass
 * finds the last LSN and proves that the changes can be read. The second pass returns the rows. The
 * session advances the slot once the client has them (sql/session/sql_slot_advances.h). */
#include "base/mem.h"
#include "sql/catalog/sql_declared_printer.h"
#include "sql/slots/slot_calls.h"
#include "sql/types/sql_text.h"
#include "sql/types/sql_time.h"
#include "tsdb/changes/change_reader.h"
#include "tsdb/changes/change_text.h"

enum { GET = 1, BINARY = 2 }; /* the bits of a function's variant */
enum { FIRST_OPTION = 3 };

/* The options of PostgreSQL's test_decoding. Those after FORCE_BINARY have no effect, because the
 * stream has no empty or unfinished transactions, none from another origin, and no rows from table
 * rewrites. */
enum { INCLUDE_XIDS, INCLUDE_TIMESTAMP, FORCE_BINARY, OPTION_COUNT = 7 };
static const char *const option_names[OPTION_COUNT] = {
    "include-xids", "include-timestamp", "force-binary",  "skip-empty-xacts",
    "only-local",   "include-rewrites",  "stream-changes"};

/* The state of one function call. It is released after the last row, or at the end of the
 * statement. */
struct reading {
    const struct sql_backend *backend;
    struct tsdb_view *view; /* NULL once the reading has ended */
    struct change_reader *reader;
    uint64_t after_lsn; /* 0: the confirmed LSN of the slot */
    uint64_t until_lsn;
    uint64_t count_max; /* the row limit, checked only between LSNs */
    uint64_t count;
    uint64_t last_lsn;
    bool options[OPTION_COUNT];
    struct buf text;
};

static void end_reading(void *object)
{
    struct reading *r = object;
    change_reader_close(r->reader);
    if (r->view != NULL) {
        r->backend->unpin(r->backend->self, r->view);
    }
    buf_deinit(&r->text);
    *r = (struct reading){0};
}

static void free_reading(void *object)
{
    end_reading(object);
    mem_free(object);
}

static bool read_option(struct sql_call *call, struct bytes name, struct bytes text,
                        struct reading *r)
{
    struct sql_context *c = call->context;
    size_t i = 0;
    while (i < OPTION_COUNT && !bytes_equal(name, bytes_str(option_names[i]))) {
        i++;
    }
    if (i == OPTION_COUNT) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "option \"%.*s\" = \"%.*s\" is unknown",
                 (int)name.size, (const char *)name.data, (int)text.size, (const char *)text.data);
        sql_hint(c, "The options are those of test_decoding, such as include-xids, "
                    "include-timestamp and skip-empty-xacts.");
        return false;
    }
    union sql_value value;
    if (!sql_input(call->arena, SQL_BOOL, text, &value)) {
        c->error = (struct sql_error){0};
        return sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "option \"%s\" needs a Boolean value, not \"%.*s\"", option_names[i],
                        (int)text.size, (const char *)text.data);
    }
    r->options[i] = value.integer != 0;
    return true;
}

static bool read_options(struct sql_call *call, struct reading *r)
{
    r->options[INCLUDE_XIDS] = true;
    for (size_t i = FIRST_OPTION; i < call->count; i += 2) {
        if (i + 1 == call->count || call->nulls[i] != 0 || call->nulls[i + 1] != 0) {
            return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                            "options must be pairs of a name and a value");
        }
        if (!read_option(call, sql_text_arg(call, i), sql_text_arg(call, i + 1), r)) {
            return false;
        }
    }
    return !r->options[FORCE_BINARY] || (call->function->variant & BINARY) != 0 ||
           sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "option \"force-binary\" needs pg_logical_slot_get_binary_changes() or "
                    "pg_logical_slot_peek_binary_changes()");
}

static bool start_pass(struct sql_call *call, struct reading *r)
{
    struct err e;
    change_reader_close(r->reader);
    r->count = 0;
    r->last_lsn = 0;
    return change_reader_open(r->view, sql_text_arg(call, 0), r->after_lsn, &r->reader, &e) ==
               ERR_OK ||
           sql_fail_with(call->context, &e);
}

/* Returns the next change, or NULL at the end or after an error. */
static const struct change *next_change(struct sql_call *call, struct reading *r)
{
    const struct change *c = NULL;
    struct err e;
    if (change_reader_next(r->reader, r->view, &c, &e) != ERR_OK) {
        sql_fail_with(call->context, &e);
        return NULL;
    }
    if (c == NULL || c->lsn > r->until_lsn || (r->count >= r->count_max && c->lsn > r->last_lsn) ||
        !sql_keep_going(call, r->count)) {
        return NULL;
    }
    r->count++;
    r->last_lsn = c->lsn;
    return c;
}

static bool consume(struct sql_call *call, struct reading *r)
{
    while (next_change(call, r) != NULL) {
    }
    if (sql_failed(call->context)) {
        return false;
    }
    const struct slot_change change = {
        .action = SLOT_ADVANCE,
        .name = sql_text_arg(call, 0),
        .lsn = r->last_lsn,
        .from_lsn =
            r->after_lsn != 0 ? r->after_lsn : change_reader_slot(r->reader)->confirmed_lsn};
    if (r->count > 0) {
        sql_slot_advances_add(call->context, &change);
    }
    return start_pass(call, r);
}

static bool begin_reading(struct sql_call *call, struct reading *r)
{
    struct sql_context *c = call->context;
    struct err e;
    end_reading(r);
    r->backend = sql_slots_backend(c);
    if (r->backend == NULL || !read_options(call, r)) {
        return false;
    }
    if (call->nulls[0] != 0) {
        return sql_fail(c, SQLSTATE_NULL_VALUE_NOT_ALLOWED, "slot name must not be null");
    }
    r->after_lsn = sql_slot_advances_position(c, sql_text_arg(call, 0));
    r->until_lsn = call->nulls[1] != 0 ? UINT64_MAX : (uint64_t)call->args[1].integer;
    r->count_max = call->nulls[2] != 0 || call->args[2].integer <= 0
                       ? UINT64_MAX
                       : (uint64_t)call->args[2].integer;
    const struct sql_backend *b = r->backend;
    if (b->pin(b->self, false, &r->view, &e) != ERR_OK ||
        (b->sync != NULL && b->sync(b->self, &e) != ERR_OK)) {
        return sql_fail_with(c, &e);
    }
    return start_pass(call, r) && ((call->function->variant & GET) == 0 || consume(call, r));
}

static bool read_changes(struct sql_call *call)
{
    if (call->site->cache == NULL) {
        call->site->cache = mem_zalloc(sizeof(struct reading));
        sql_defer(call->context, free_reading, call->site->cache);
    }
    struct reading *r = call->site->cache;
    const struct change *c =
        call->index > 0 || begin_reading(call, r) ? next_change(call, r) : NULL;
    call->done = c == NULL;
    if (call->done) {
        end_reading(r);
        return !sql_failed(call->context);
    }
    enum slot_plugin plugin = change_reader_slot(r->reader)->plugin;
    buf_reset(&r->text);
    bool is_test_decoding = plugin == SLOT_PLUGIN_TEST_DECODING;
    if (is_test_decoding && !r->options[INCLUDE_XIDS] && c->kind <= CHANGE_COMMIT) {
        buf_put_bytes(&r->text, bytes_str(c->kind == CHANGE_BEGIN ? "BEGIN" : "COMMIT"));
    } else {
        change_text_put(&r->text, c, plugin, &sql_declared_printer);
    }
    if (is_test_decoding && r->options[INCLUDE_TIMESTAMP] && c->kind == CHANGE_COMMIT) {
        buf_printf(&r->text, " (at ");
        sql_time_print(call->context, SQL_TIMESTAMPTZ, (int64_t)c->commit_time_us * 1000, &r->text);
        buf_printf(&r->text, ")");
    }
    call->row[0] = (struct sql_datum){.value = sql_integer((int64_t)c->lsn)};
    call->row[1] = (struct sql_datum){.value = sql_integer((int64_t)c->xid)};
    call->row[2] = (struct sql_datum){.value = sql_text(call->arena, buf_bytes(&r->text))};
    return true;
}

static const struct sql_column binary_columns[] = {
    {"lsn", SQL_LSN, -1}, {"xid", SQL_INT8, -1}, {"data", SQL_BYTEA, -1}, {NULL, SQL_NONE, -1}};
static const struct sql_column text_columns[] = {
    {"lsn", SQL_LSN, -1}, {"xid", SQL_INT8, -1}, {"data", SQL_TEXT, -1}, {NULL, SQL_NONE, -1}};

enum { FLAGS = SQL_RETURNS_SET | SQL_VOLATILE | SQL_EFFECTS | SQL_CALLED_ON_NULL };

#define READER(name, manner, result)                                                               \
    {name,                                                                                         \
     SQL_RECORD,                                                                                   \
     {SQL_NAME, SQL_LSN, SQL_INT4},                                                                \
     read_changes,                                                                                 \
     FLAGS,                                                                                        \
     .variant = (manner),                                                                          \
     .columns = (result),                                                                          \
     .parameters = "slot_name,upto_lsn=7FFFFFFF/FFFFFFFF,upto_nchanges=0"},                        \
    {                                                                                              \
        name, SQL_RECORD, {SQL_NAME, SQL_LSN, SQL_INT4, SQL_TEXT}, read_changes,                   \
            FLAGS | SQL_VARIADIC, .variant = (manner), .columns = (result)                         \
    }

static const struct sql_function functions[] = {
    READER("pg_logical_slot_get_changes", GET, text_columns),
    READER("pg_logical_slot_peek_changes", 0, text_columns),
    READER("pg_logical_slot_get_binary_changes", GET | BINARY, binary_columns),
    READER("pg_logical_slot_peek_binary_changes", BINARY, binary_columns),
};

const struct sql_function_set sql_change_functions = {functions, SQL_COUNT(functions)};
