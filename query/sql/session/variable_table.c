/* SPDX-License-Identifier: Apache-2.0 */
/* The table of session settings, and the checks of their values. */
#include <math.h>
#include <stdlib.h>

#include "base/text/ascii.h"
#include "base/text/duration.h"
#include "sql/session/memory_defaults.h"
#include "sql/session/sql_variables.h"
#include "sql/session/time_settings.h"
#include "sql/session/variable_definitions.h"
#include "sql/types/sql_encoding.h"
#include "tsdb/settings/parameter.h"

enum { APPLICATION_NAME_SIZE_MAX = 63 };

static bool invalid(struct sql_context *c, const struct sql_variable_definition *d,
                    const char *text)
{
    return sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "invalid value for parameter \"%s\": \"%.100s\"", d->name, text);
}

static bool unsupported(struct sql_context *c, const struct sql_variable_definition *d,
                        const char *text)
{
    sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
             "the value \"%.100s\" of parameter \"%s\" is not supported", text, d->name);
    sql_hint(c, "Supported values: %s.", d->choices);
    return false;
}

static bool read_text(struct sql_context *c, const struct sql_variable_definition *d,
                      const char *text, struct buf *out)
{
    (void)c;
    (void)d;
    buf_put_bytes(out, bytes_str(text));
    return true;
}

static bool read_label(struct sql_context *c, const struct sql_variable_definition *d,
                       const char *text, struct buf *out)
{
    (void)c;
    (void)d;
    for (size_t i = 0; text[i] != 0 && i < APPLICATION_NAME_SIZE_MAX; i++) {
        buf_put_u8(out, text[i] >= ' ' && text[i] <= '~' ? (uint8_t)text[i] : '?');
    }
    return true;
}

static bool put_choice(const struct sql_variable_definition *d, const char *text, struct buf *out)
{
    for (const char *choice = d->choices; *choice != 0;) {
        size_t size = strcspn(choice, "|");
        if (ascii_is_word(bytes_of(choice, size), text)) {
            buf_put(out, choice, size);
            return true;
        }
        choice += size + (choice[size] != 0 ? 1 : 0);
    }
    return false;
}

static bool read_choice(struct sql_context *c, const struct sql_variable_definition *d,
                        const char *text, struct buf *out)
{
    return put_choice(d, text, out) || unsupported(c, d, text);
}

const char *sql_variable_switch_word(const char *text)
{
    bool on = false;
    if (!ascii_read_bool(bytes_str(text), &on)) {
        return NULL;
    }
    return on ? "on" : "off";
}

static bool read_bool(struct sql_context *c, const struct sql_variable_definition *d,
                      const char *text, struct buf *out)
{
    const char *word = sql_variable_switch_word(text);
    return word != NULL ? (d->choices != NULL ? read_choice : read_text)(c, d, word, out)
                        : sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                                   "parameter \"%s\" requires a Boolean value", d->name);
}

/* Reads an enum setting that supports all of PostgreSQL's values. Any Boolean spelling is accepted
 * for on and off. */
static bool read_mode(struct sql_context *c, const struct sql_variable_definition *d,
                      const char *text, struct buf *out)
{
    const char *word = sql_variable_switch_word(text);
    if (put_choice(d, word != NULL ? word : text, out)) {
        return true;
    }
    invalid(c, d, text);
    sql_hint(c, "Available values: %s.", d->choices);
    return false;
}

static bool read_integer(struct sql_context *c, const struct sql_variable_definition *d,
                         const char *text, struct buf *out)
{
    char *end = NULL;
    long value = strtol(text, &end, 10);
    if (end == text || *end != 0 || value < INT32_MIN || value > INT32_MAX) {
        return invalid(c, d, text);
    }
    buf_printf(out, "%ld", value);
    return true;
}

static bool read_count(struct sql_context *c, const struct sql_variable_definition *d,
                       const char *text, struct buf *out)
{
    if (strtol(text, NULL, 10) < 1) {
        invalid(c, d, text);
        sql_hint(c, "Give a whole number of at least 1.");
        return false;
    }
    return read_integer(c, d, text, out);
}

bool sql_variable_read_ms(const char *text, uint64_t *ms)
{
    return duration_parse(text, (struct duration_rules){.ms_max = INT32_MAX, .bare_unit = "ms"},
                          ms);
}

static bool read_timeout(struct sql_context *c, const struct sql_variable_definition *d,
                         const char *text, struct buf *out)
{
    uint64_t ms = 0;
    if (!sql_variable_read_ms(text, &ms)) {
        invalid(c, d, text);
        sql_hint(c, "Give up to 24 days, with the unit ms, s, min, h or d. 0 means no limit.");
        return false;
    }
    char printed[DURATION_TEXT_SIZE];
    buf_put_bytes(out, bytes_str(duration_print_postgres(ms, printed)));
    return true;
}

static bool read_threshold(struct sql_context *c, const struct sql_variable_definition *d,
                           const char *text, struct buf *out)
{
    uint64_t ms = 0;
    if (sql_variable_read_ms(text, &ms)) {
        return read_timeout(c, d, text, out);
    }
    if (strcmp(text, "-1") == 0) {
        return read_text(c, d, text, out);
    }
    invalid(c, d, text);
    sql_hint(c, "Give up to 24 days, with the unit ms, s, min, h or d. -1 turns it off.");
    return false;
}

static bool read_size(struct sql_context *c, const struct sql_variable_definition *d,
                      const char *text, struct buf *out)
{
    int64_t size = 0;
    if (!parameter_read_size(text, "kB", &size) || size == 0) {
        invalid(c, d, text);
        sql_hint(c, "Give a size above 0, with the unit B, kB, MB or GB.");
        return false;
    }
    char printed[PARAMETER_NUMBER_SIZE];
    buf_put_bytes(out, bytes_str(parameter_print_size(size, printed)));
    return true;
}

static bool read_statement_memory(struct sql_context *c, const struct sql_variable_definition *d,
                                  const char *text, struct buf *out)
{
    int64_t size = 0;
    if (!parameter_read_size(text, "kB", &size) ||
        size / LIMIT_MIB < SQL_STATEMENT_MEMORY_MIB_MIN ||
        size > (int64_t)SQL_STATEMENT_MEMORY_MIB_MAX * LIMIT_MIB) {
        invalid(c, d, text);
        sql_hint(c, "Give a size from %dMB to %dGB.", SQL_STATEMENT_MEMORY_MIB_MIN,
                 SQL_STATEMENT_MEMORY_MIB_MAX / 1024);
        return false;
    }
    return read_size(c, d, text, out);
}

static bool read_encoding(struct sql_context *c, const struct sql_variable_definition *d,
                          const char *text, struct buf *out)
{
    const struct sql_encoding *encoding = sql_encoding_find(bytes_str(text));
    if (encoding != NULL) {
        return read_text(c, d, encoding->name, out);
    }
    sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "the client_encoding \"%.100s\" is not supported",
             text);
    sql_hint(c, "The encodings are " SQL_ENCODING_NAMES
                ". psql takes its encoding from PGCLIENTENCODING, or else from the locale.");
    return false;
}

#define ISOLATION_LEVELS "read uncommitted|read committed|repeatable read"
#define NO_EFFECT "Accepted for compatibility, and has no effect."

static const struct sql_variable_definition definitions[] = {
    {"application_name", "", read_label, NULL, true, "The name of the client program."},
    {"atomic_changes", "on", read_bool, NULL, false,
     "Whether UPDATE, DELETE and INSERT ... SELECT are one transaction. If off, they commit in "
     "batches."},
    {"atomic_copy", "on", read_bool, NULL, false,
     "Whether COPY FROM is one transaction. If off, it commits in batches and has no size limit."},
    {"backslash_quote", "safe_encoding", read_mode, "safe_encoding|on|off", false, NO_EFFECT},
    {"bytea_output", "hex", read_choice, "hex", false, "The output format of bytea."},
    {"change_batch_rows", "10000", read_count, NULL, false,
     "The largest number of rows in a batch, if atomic_changes is off."},
    {"check_function_bodies", "on", read_bool, NULL, false, NO_EFFECT},
    {"client_connection_check_interval", "0", read_timeout, NULL, false, NO_EFFECT},
    {"client_encoding", "UTF8", read_encoding, NULL, true, "The client's character set."},
    {"client_min_messages", "notice", read_choice,
     "debug5|debug4|debug3|debug2|debug1|debug|log|info|notice|warning|error", false,
     "The lowest level of the messages that the client gets."},
    {"database", "defaultdb", read_text, NULL, false,
     "The database of the tables that are named without one."},
    {"date_order_stated", "off", read_bool, NULL, false,
     "Whether COPY and IMPORT take the order MDY as chosen. SET DateStyle turns it on."},
    {"DateStyle", "ISO, MDY", sql_variable_read_date_style, NULL, true,
     "The output format of dates, and the order of day, month and year in input."},
    {"default_statistics_target", "100", read_integer, NULL, false, NO_EFFECT},
    {"default_table_access_method", "heap", read_text, NULL, false, NO_EFFECT},
    {"default_tablespace", "", read_text, NULL, false, NO_EFFECT},
    {"default_text_search_config", "pg_catalog.simple", read_text, NULL, false, NO_EFFECT},
    {"default_transaction_deferrable", "off", read_bool, NULL, false, NO_EFFECT},
    {"default_transaction_isolation", "read committed", read_choice, ISOLATION_LEVELS, false,
     "The isolation level of new transactions."},
    {"default_transaction_read_only", "off", read_bool, NULL, true,
     "Whether new transactions refuse changes."},
    {"default_with_oids", "off", read_bool, "off", false, NO_EFFECT},
    {"effective_cache_size", "4GB", read_text, NULL, false, NO_EFFECT},
    {"enable_bitmapscan", "on", read_bool, NULL, false, NO_EFFECT},
    {"enable_hashagg", "on", read_bool, NULL, false, NO_EFFECT},
    {"enable_hashjoin", "on", read_bool, NULL, false, NO_EFFECT},
    {"enable_indexonlyscan", "on", read_bool, NULL, false, NO_EFFECT},
    {"enable_indexscan", "on", read_bool, NULL, false, NO_EFFECT},
    {"enable_material", "on", read_bool, NULL, false, NO_EFFECT},
    {"enable_mergejoin", "on", read_bool, NULL, false, NO_EFFECT},
    {"enable_nestloop", "on", read_bool, NULL, false, NO_EFFECT},
    {"enable_seqscan", "on", read_bool, NULL, false, NO_EFFECT},
    {"enable_sort", "on", read_bool, NULL, false, NO_EFFECT},
    {"escape_string_warning", "on", read_bool, NULL, false, NO_EFFECT},
    {"extra_float_digits", "1", read_integer, NULL, false,
     "Floats always have the shortest exact form, whatever the value."},
    {"fdw_compatibility", "off", read_bool, NULL, false,
     "Whether ctid has the type tid and EXPLAIN prints costs, as postgres_fdw needs."},
    {"from_collapse_limit", "8", read_integer, NULL, false, NO_EFFECT},
    {"geqo", "on", read_bool, NULL, false, NO_EFFECT},
    {"idle_in_transaction_session_timeout", "10min", read_timeout, NULL, false,
     "Ends a session that is idle for this long in a transaction block."},
    {"idle_session_timeout", "0", read_timeout, NULL, false,
     "Ends a session that is idle for this long outside a transaction block."},
    {"in_hot_standby", "off", NULL, NULL, true,
     "Whether this node was removed or has had no leader for some seconds."},
    {"integer_datetimes", "on", NULL, NULL, true, "Binary times are integers."},
    {"IntervalStyle", "postgres", read_choice, SQL_INTERVAL_STYLES, true,
     "The format of intervals."},
    {"is_superuser", "on", NULL, NULL, true, "Whether the user is an admin."},
    {"jit", "off", read_bool, NULL, false, NO_EFFECT},
    {"join_collapse_limit", "8", read_integer, NULL, false, NO_EFFECT},
    {"lc_collate", "C", NULL, NULL, false, "Text is ordered by code point."},
    {"lc_ctype", "C.UTF-8", NULL, NULL, false, "Letter case follows Unicode."},
    {"lc_messages", "C", read_text, NULL, false, NO_EFFECT},
    {"lc_monetary", "C", read_text, NULL, false, NO_EFFECT},
    {"lc_numeric", "C", read_text, NULL, false, NO_EFFECT},
    {"lc_time", "C", read_text, NULL, false, NO_EFFECT},
    {"lock_timeout", "0", read_timeout, NULL, false,
     "Cancels a statement that waits longer than this for locks."},
    {"log_min_duration_statement", "-1", read_threshold, NULL, false,
     "Logs each statement that takes at least this long; -1: none. Only an admin may change it."},
    {"maintenance_work_mem", "64MB", read_text, NULL, false, NO_EFFECT},
    {"max_connections", "", NULL, NULL, false, "The SQL connections that this node accepts."},
    {"max_identifier_length", "255", NULL, NULL, false, "The bytes that a name may have."},
    {"max_index_keys", "32", NULL, NULL, false, "Reported for compatibility."},
    {"max_parallel_workers_per_gather", "0", read_integer, NULL, false, NO_EFFECT},
    {"max_running_statements", "0", NULL, NULL, false,
     "The cap on the user's statements that run at once on a node."},
    {"max_statement_memory", sql_statement_memory_default, read_statement_memory, NULL, false,
     "The memory of one statement. Only an admin may change it."},
    {"max_statement_time", "0", NULL, NULL, false,
     "The cap on the time of a statement, whatever statement_timeout is."},
    {"max_user_memory", "0", NULL, NULL, false,
     "The cap on the memory of all the user's statements on a node."},
    {"on_short_history", "warn", read_mode, "warn|error", false,
     "Whether a query warns or fails if it leaves out expired rows that have a history."},
    {"ordinary_keys", "auto", read_mode, "auto|on|off", false,
     "Whether a primary key with a timestamp makes an ordinary table, which refuses duplicates. "
     "The default is the setting of the table's database."},
    {"password_encryption", "scram-sha-256", read_choice, "scram-sha-256", false,
     "How a client should hash a password before it sends ALTER USER."},
    {"plan_cache_mode", "auto", read_mode, "auto|force_generic_plan|force_custom_plan", false,
     NO_EFFECT},
    {"push_down", "on", read_bool, NULL, false,
     "Whether storage evaluates conditions and aggregates. Answers are the same without it."},
    {"query_rewrites", "on", read_bool, NULL, false,
     "Whether joins are reordered and subqueries become joins. Answers are the same without it."},
    {"random_page_cost", "4", read_text, NULL, false, NO_EFFECT},
    {"read_history", "on", read_bool, NULL, false,
     "Whether aggregates take expired times from the history of a table with KEEP."},
    {"row_security", "on", read_bool, NULL, false, NO_EFFECT},
    {"search_path", "\"$user\", public", read_text, NULL, false,
     "Stored tables are always found in the schema public, whatever the value."},
    {"server_encoding", "UTF8", NULL, NULL, true, "The character set of stored text."},
    {"server_version", "15.0", NULL, NULL, true, "The PostgreSQL version that clients may expect."},
    {"server_version_num", "150000", NULL, NULL, false, "That version as an integer."},
    {"session_authorization", "", NULL, NULL, true, "The user of the session."},
    {"ssl_renegotiation_limit", "0", read_integer, NULL, false, NO_EFFECT},
    {"stale_reads", "off", read_bool, NULL, false,
     "Whether queries read what this node has applied, without asking a quorum."},
    {"standard_conforming_strings", "on", read_bool, "on", true,
     "A backslash in a plain string is an ordinary character."},
    {"statement_timeout", "0", read_timeout, NULL, false,
     "Cancels a statement that takes longer than this."},
    {"synchronize_seqscans", "on", read_bool, NULL, false, NO_EFFECT},
    {"synchronous_commit", "auto", read_mode, "auto|off|local|remote_write|on|remote_apply", false,
     "What a commit waits for. The default is the cluster setting of the same name."},
    {"tcp_keepalives_count", "0", read_integer, NULL, false, NO_EFFECT},
    {"tcp_keepalives_idle", "0", read_text, NULL, false, NO_EFFECT},
    {"tcp_keepalives_interval", "0", read_text, NULL, false, NO_EFFECT},
    {"tcp_user_timeout", "0", read_timeout, NULL, false, NO_EFFECT},
    {"temp_buffers", "8MB", read_text, NULL, false, NO_EFFECT},
    {"TimeZone", "UTC", sql_variable_read_zone, NULL, true,
     "The zone in which times are read and printed."},
    {"transaction_deferrable", "off", read_bool, NULL, false, NO_EFFECT},
    {"transaction_isolation", "read committed", NULL, NULL, false,
     "The isolation level of the current transaction."},
    {"transaction_read_only", "off", NULL, NULL, false,
     "Whether the current transaction refuses changes, or in_hot_standby is on."},
    {"transaction_timeout", "0", read_timeout, NULL, false,
     "Ends a session whose transaction takes longer than this."},
    {"vacuum_cost_delay", "0", read_timeout, NULL, false, NO_EFFECT},
    {"wal_segment_size", "", NULL, NULL, false, "The size of a log segment on this node."},
    {"work_mem", sql_work_memory_default, read_size, NULL, false,
     "The memory of one sort, grouping or join, above which it spills rows to disk."},
    {"xmloption", "content", read_text, NULL, false, NO_EFFECT},
};

const struct sql_variable_definition *sql_variable_definition_at(size_t index)
{
    return index < SQL_COUNT(definitions) ? &definitions[index] : NULL;
}

bool sql_variable_needs_admin(const char *name)
{
    return ascii_is_word(bytes_str(name), "log_min_duration_statement") ||
           ascii_is_word(bytes_str(name), "max_statement_memory");
}
