/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and prints the clause KEEP, and applies it to a database. */
#include "sql/statements/keep_clause.h"

#include <ctype.h>

#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "sql/core/sql_strings.h"
#include "sql/describe/history_omissions.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/parser/sql_print.h"
#include "sql/statements/keep_slices.h"
#include "sql/transaction/relations/expiring_rows.h"
#include "sql/transaction/sql_relations.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/table_role.h"

enum { GRACE_MS = 86400000 };

const struct keep_clause keep_clause_drop = {.drops = true};

static void refuse(struct sql_parser *p, uint32_t position, const char *reason)
{
    sql_fail_at(p->arena->context, position, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", reason);
}

static uint64_t parse_period(struct sql_parser *p, const char *reason_if_zero)
{
    uint32_t position = p->token.position;
    const char *warning = p->warning;
    uint64_t ms = sql_parse_period(p);
    if (p->warning != warning) {
        p->warning = warning;
        refuse(p, position, "the unit M is ambiguous: write mon for months, or m for minutes");
    } else if (ms == 0) {
        refuse(p, position, reason_if_zero);
    }
    return ms;
}

static uint64_t parse_span(struct sql_parser *p)
{
    if (sql_accept(p, "forever") || sql_accept(p, "for ever")) {
        return 0;
    }
    sql_expect(p, "for");
    return parse_period(p, "a period of KEEP cannot be 0: write FOREVER to keep all data");
}

/* Of all units, only months contain "mo" and only years begin with "y". */
static bool has_calendar_unit(const struct sql_parser *p, uint32_t position)
{
    bool has = false;
    for (size_t i = position; i < p->previous_end; i++) {
        int before = (tolower)(p->text.data[i - 1]); /* the macro nests too deeply for the linter */
        int letter = (tolower)(p->text.data[i]);
        has |= (before == 'm' && letter == 'o') || (!isalpha(before) && letter == 'y');
    }
    return has;
}

static uint64_t parse_width(struct sql_parser *p)
{
    uint32_t position = p->token.position;
    uint64_t ms = parse_period(p, "the width of a level of history cannot be 0");
    if (!sql_failed(p->arena->context) && has_calendar_unit(p, position)) {
        refuse(p, position,
               "a level of history cannot follow calendar months or years: keep a level of 1d, "
               "which queries can group by month or year");
    }
    return ms;
}

static void parse_level(struct sql_parser *p, struct keep_clause *k)
{
    uint32_t position = p->token.position;
    if (k->policy.level_count == ROLLUP_LEVELS_MAX) {
        sql_fail_at(p->arena->context, position, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "history may have at most %d levels", ROLLUP_LEVELS_MAX);
        return;
    }
    size_t i = k->policy.level_count++;
    struct history_period *level = &k->policy.levels[i];
    level->width_ms = parse_width(p);
    level->retention_ms = parse_span(p);
    struct err e;
    if (history_policy_check(&k->policy, &e) != ERR_OK) {
        refuse(p, position, e.text);
    } else if (history_policy_retention(&k->policy, i, k->rows_ms) != level->retention_ms) {
        refuse(p, position,
               "a level of history must be kept at least as long as the rows and the levels before "
               "it");
    }
}

const struct keep_clause *keep_clause_parse(struct sql_parser *p, bool of_table)
{
    struct sql_context *c = p->arena->context;
    struct keep_clause *k = sql_new(p->arena, 1, sizeof *k);
    sql_expect(p, "rows");
    uint32_t position = p->token.position;
    k->rows_ms = parse_span(p);
    struct err e;
    if (table_check_retention(k->rows_ms, &e) != ERR_OK) {
        refuse(p, position, e.text);
    }
    while (!sql_failed(c) && sql_accept(p, ",")) {
        parse_level(p, k);
    }
    if (p->token.kind != SQL_TOKEN_END && isdigit((unsigned char)p->token.text[0])) {
        refuse(p, p->token.position, "KEEP needs a comma before each level of history");
    } else if (k->policy.level_count == 0 && sql_at(p, "except")) {
        refuse(p, p->token.position,
               "EXCEPT needs a level of history, as in KEEP ROWS FOR 30d, 1h FOR 5y EXCEPT (note)");
    } else if (!of_table && sql_at(p, "except")) {
        refuse(p, p->token.position, "EXCEPT names columns of one table: use ALTER TABLE ... KEEP");
    } else if (sql_accept(p, "except")) {
        k->excepted = sql_parse_names(p);
    }
    return k;
}

const struct keep_clause *keep_clause_of_text(struct sql_arena *a, const char *text, bool of_table)
{
    struct sql_parser p;
    sql_parser_init(&p, a, bytes_str(text));
    const struct keep_clause *k =
        of_table && sql_accept(&p, "off") ? &keep_clause_drop : keep_clause_parse(&p, of_table);
    if (p.token.kind != SQL_TOKEN_END) {
        sql_syntax_error(&p);
    }
    /* The position of an error would refer to 'text', not to the client's statement. */
    a->context->error.position = 0;
    return k;
}

bool keep_check_levels(struct sql_context *c, const struct history_policy *old,
                       const struct keep_clause *k, const char *name)
{
    struct err e;
    if (k->policy.level_count > 0 || old->level_count == 0) {
        return true;
    }
    (void)history_policy_refuse_omission(old->levels[0].width_ms, name, &e);
    return sql_fail_definition(c, &e);
}

uint64_t keep_start_ms(const struct sql_context *c)
{
    return sql_now_ms(c) + GRACE_MS;
}

void keep_tell_of_start(struct sql_execution *x, const struct keep_clause *k)
{
    if (k->rows_ms > 0) {
        struct buf period = {0};
        history_print_period(k->rows_ms, &period);
        sql_session_notice(
            x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
            "rows older than %s begin to expire in a day, %s", sql_keep_buf(x->arena, &period),
            k->policy.level_count > 0 ? "once their history is stored. Load old rows before then"
                                      : "and leave no history");
    }
}

static const char *period_text(struct sql_arena *a, uint64_t ms)
{
    struct buf text = {0};
    history_print_period(ms, &text);
    return sql_keep_buf(a, &text);
}

void keep_tell_of_shortening(struct sql_execution *x, const struct history_policy *old,
                             const struct keep_clause *k)
{
    for (size_t i = 0, at = 0; i < k->policy.level_count && at < old->level_count; i++) {
        const struct history_period *level = &k->policy.levels[i];
        if (level->width_ms != old->levels[at].width_ms) {
            continue;
        }
        uint64_t old_ms = old->levels[at++].retention_ms;
        if (level->retention_ms > 0 && (old_ms == 0 || old_ms > level->retention_ms)) {
            sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                               "the level %s was kept for %s, and its history older than %s will "
                               "now expire. To prevent that, correct KEEP within a day",
                               period_text(x->arena, level->width_ms),
                               old_ms > 0 ? period_text(x->arena, old_ms) : "ever",
                               period_text(x->arena, level->retention_ms));
        }
    }
}

void keep_tell_of_omissions(struct sql_execution *x, const struct table *t,
                            const struct table *known)
{
    static const char *const reasons[] = {
        [OMISSION_SUMS] = "it has only count, first and last of an interval, and before cluster "
                          "version 6 of a long numeric. "
                          "Before rows expire, change the type to float8, bigint or numeric(18, s)",
        [OMISSION_GROUPS] =
            "a hypertable without primary tags mixes all devices. If a column names the device, "
            "run ALTER TABLE ... SET (tsdb.segmentby = ...) before rows expire",
    };
    for (enum history_omission i = 0; t != NULL && i < SQL_COUNT(reasons); i++) {
        const char *omitted = history_omission_text(x->arena, t, known, i);
        if (omitted != NULL) {
            sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                               "the history of \"%.63s\" omits %s, because %s", t->name, omitted,
                               reasons[i]);
        }
    }
}

void keep_tell_of_drop(struct sql_execution *x, const char *name, uint64_t retention_ms)
{
    if (retention_ms > 0) {
        sql_session_notice(
            x->session, "WARNING", SQLSTATE_WARNING,
            "the rows of \"%.63s\" still expire, and now leave no history. KEEP ROWS "
            "FOREVER retains them",
            name);
    }
}

/* Returns what a user must know about a table whose database gets KEEP, or NULL. */
static const char *remark_on(const struct table *t, const struct keep_clause *k)
{
    if (table_has_row_ids(t)) {
        return NULL;
    }
    if (!table_can_have_history(t)) {
        return k->policy.level_count > 0
                   ? "gets no history, because its time is no timestamp"
                   : "stays as it is, because its time is no timestamp: use ALTER TABLE ... KEEP";
    }
    if (t->declared.history.is_own) {
        return "stays as it is, because it has its own KEEP or DROP HISTORY";
    }
    if (k->policy.level_count > 0 && history_column_count(t) > HISTORY_COLUMNS_MAX) {
        return "has too many columns for history, so its rows do not expire: leave some out with "
               "ALTER TABLE ... KEEP ... EXCEPT";
    }
    return !table_has_history(t) && k->rows_ms > 0 && t->retention_ms > k->rows_ms
               ? "had a longer retention, which KEEP replaces"
               : NULL;
}

static bool is_whole_transaction(struct sql_execution *x)
{
    return sql_transaction_is_fresh(x->transaction) && sql_execution_is_alone(x);
}

static bool propose(struct sql_execution *x, const char *name, const struct keep_clause *k,
                    uint64_t start_ms, bool waits)
{
    struct buf policy = {0};
    struct buf body = {0};
    bool sets_retention = start_ms != 0 || k->rows_ms != 0;
    CHECK(k->drops == (k->policy.level_count == 0 && !sets_retention));
    history_policy_encode(&k->policy, &policy);
    wire_put_str(&body, PB_KEEP_HISTORY_DATABASE, name);
    wire_put_bytes(&body, PB_KEEP_HISTORY_POLICY, buf_bytes(&policy));
    wire_put_uint(&body, PB_KEEP_HISTORY_RETENTION_MS, k->rows_ms);
    wire_put_uint(&body, PB_KEEP_HISTORY_START_MS, start_ms);
    buf_deinit(&policy);
    return sql_define(x, COMMAND_KEEP_HISTORY, &body, waits, ERR_OK);
}

static void tell_of_tables(struct sql_execution *x, const struct catalog *before, const char *name,
                           const struct keep_clause *k)
{
    struct sql_list ordinary = {0};
    const struct table *t = NULL;
    for (size_t at = 0; (t = catalog_next(before, TABLES_LISTED, name, &at)) != NULL;) {
        if (remark_on(t, k) != NULL) {
            sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING, "table \"%.63s\" %s",
                               t->name, remark_on(t, k));
        }
        if (history_follows_database(t)) {
            struct table kept = *t;
            kept.declared.history = k->policy;
            keep_tell_of_omissions(x, &kept, NULL);
        } else if (table_is_base_table(t) && table_has_row_ids(t)) {
            sql_list_add(x->arena, &ordinary, sql_string(x->arena, bytes_str(t->name)));
        }
    }
    if (ordinary.count > 0 && (k->rows_ms > 0 || k->policy.level_count > 0)) {
        sql_session_notice(
            x->session, "WARNING", SQLSTATE_WARNING,
            "KEEP skips ordinary tables, so the rows of %s do not expire and get no history. If "
            "such a table holds a time series, convert it with create_hypertable()",
            history_omitted_names(x->arena, ordinary));
    }
}

/* Returns the warnings about rows that are older than the last level. Counting can take long, so it
 * precedes the change, where the user can still cancel. */
static struct sql_list describe_old_rows(struct sql_execution *x, const struct catalog *before,
                                         const char *name, const struct keep_clause *k)
{
    struct sql_list warnings = {0};
    const struct table *t = NULL;
    for (size_t at = 0; sql_continue(x->context) &&
                        (t = catalog_next(before, TABLES_LISTED, name, &at)) != NULL;) {
        if (!history_follows_database(t)) {
            continue;
        }
        const char *warning = k->drops ? expiring_rows_removed_history(x, t, NULL)
                                       : expiring_rows_beyond_history(x, t, &k->policy);
        if (warning != NULL) {
            sql_list_add(x->arena, &warnings, sql_string(x->arena, bytes_str(warning)));
        }
    }
    return warnings;
}

/* --- a database without levels --- */

static bool check_database_levels(struct sql_context *c, const char *name,
                                  const struct keep_clause *k)
{
    const struct database *d = catalog_find_database(c->catalog, bytes_str(name));
    return d == NULL || keep_check_levels(c, &d->history, k, name);
}

static bool clear_default_retention(struct sql_execution *x, const char *name)
{
    struct buf body = {0};
    wire_put_str(&body, PB_ALTER_DATABASE_REQUEST_DATABASE, name);
    return sql_define(x, COMMAND_ALTER_DATABASE, &body, true, ERR_OK);
}

/* Returns whether the table has changed. */
static bool set_table_retention(struct sql_execution *x, const struct table *t,
                                const struct keep_clause *k)
{
    if (!history_follows_database(t) ||
        !keep_check_levels(x->context, &t->declared.history, k, t->name) ||
        t->retention_ms == k->rows_ms || !sql_relation_lock(x, t, LOCK_ACCESS_EXCLUSIVE)) {
        return false;
    }
    struct table *changed = table_copy(t);
    changed->retention_ms = k->rows_ms;
    if (changed->retention_start_ms < keep_start_ms(x->context)) {
        changed->retention_start_ms = keep_start_ms(x->context);
    }
    const char *warning = expiring_rows_describe(x, t, changed);
    bool is_put = sql_relation_put(x, t, changed, NULL) != NULL;
    expiring_rows_report(x, warning);
    return is_put;
}

static void keep_only_rows(struct sql_execution *x, const struct catalog *before, const char *name,
                           const struct keep_clause *k)
{
    bool has_changed = false;
    bool is_alone = is_whole_transaction(x);
    if (!check_database_levels(x->context, name, k)) {
        return;
    }
    const struct table *t = NULL;
    for (size_t at = 0; sql_continue(x->context) &&
                        (t = catalog_next(before, TABLES_LISTED, name, &at)) != NULL;) {
        has_changed |= set_table_retention(x, t, k);
    }
    /* The tables commit first, so that the checkpoint which they keep has the old default. */
    if (sql_failed(x->context) ||
        (is_alone && !sql_transaction_finish(x->transaction, x->context))) {
        return;
    }
    /* The step also covers the tables that other sessions create before the commit. */
    if (!propose(x, name, k, keep_start_ms(x->context), true)) {
        return;
    }
    if (has_changed) {
        keep_tell_of_start(x, k);
    }
    if (k->rows_ms > 0) {
        sql_session_notice(
            x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
            "in replacing tables that are created later, rows older than %s expire at once",
            period_text(x->arena, k->rows_ms));
    }
    tell_of_tables(x, before, name, k);
}

/* --- the statements of a database --- */

void keep_alter_database(struct sql_execution *x, const char *name, const struct keep_clause *k)
{
    if (sql_execution_newest_catalog(x, false) == NULL || !sql_need_database(x, name) ||
        !keep_slices_commit(x, name, k)) {
        return;
    }
    const struct catalog *before = sql_execution_newest_catalog(x, false);
    if (before == NULL) {
        return;
    }
    const struct database *d = catalog_find_database(before, bytes_str(name));
    if (!k->drops && k->policy.level_count == 0) {
        keep_only_rows(x, before, name, k);
        return;
    }
    /* Outside a block, the same message may go on with LOAD HISTORY or VACUUM, which allow no step. */
    bool waits = k->drops || sql_transaction_status(x->transaction) != 'I';
    struct sql_list old_rows = describe_old_rows(x, before, name, k);
    if (!propose(x, name, k, k->drops ? 0 : keep_start_ms(x->context), waits)) {
        return;
    }
    if (k->drops) {
        for (uint32_t i = 0; i < old_rows.count; i++) {
            expiring_rows_notify(x, old_rows.items[i]);
        }
        keep_tell_of_drop(x, name, d != NULL ? d->retention_ms : 0);
        return;
    }
    if (d == NULL || d->retention_ms != k->rows_ms ||
        !history_policy_has_same_levels(&d->history, &k->policy)) {
        keep_tell_of_start(x, k);
    }
    if (d != NULL) {
        keep_tell_of_shortening(x, &d->history, k);
    }
    for (uint32_t i = 0; i < old_rows.count; i++) {
        expiring_rows_report(x, old_rows.items[i]);
    }
    tell_of_tables(x, before, name, k);
}

void keep_set_default(struct sql_execution *x, const char *name, const char *text)
{
    struct sql_context *c = x->context;
    const struct keep_clause *k = text != NULL ? keep_clause_of_text(x->arena, text, false) : NULL;
    if (k == NULL) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "the KEEP of a database cannot be reset");
        sql_hint(c, "ALTER DATABASE ... DROP HISTORY removes it, with the history of the tables.");
    } else if (!sql_failed(c) && sql_need_database(x, name)) {
        if (k->policy.level_count > 0) {
            (void)propose(x, name, k, 0, false);
        } else if (check_database_levels(c, name, k)) {
            if (k->rows_ms > 0) {
                (void)propose(x, name, k, 0, true);
            } else {
                (void)clear_default_retention(x, name);
            }
        }
    }
}
