/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and writes the hidden tables of rules and alerts through SQL. */
#include "node/rules/rule_store.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/text/quote.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/hidden_database.h"

#define DATABASE "\"" HIDDEN_DATABASE "\""
#define RULES DATABASE ".public.rules"
#define ALERTS DATABASE ".public.alerts"
#define MARKS DATABASE ".public.marks"
#define PROGRESS DATABASE ".public.progress"
#define STREAK_ID "-1" /* no rule has a negative id */
#define OR_REPLACE " ON CONFLICT (id) DO UPDATE SET data = excluded.data;"

static void keep_error(struct sql_error *error, const char *state, const char *message)
{
    if (error->state[0] == '\0') {
        (void)snprintf(error->state, sizeof error->state, "%s", state);
        (void)snprintf(error->message, sizeof error->message, "%s", message);
    }
}

static void take_report(void *error, const struct sql_report *report)
{
    if (report->is_error) {
        keep_error(error, report->state, report->message);
    }
}

static void ignore_tag(void *self, const char *tag)
{
    (void)self;
    (void)tag;
}

static bool ignore_shape(void *self, const struct sql_shape *shape)
{
    (void)self;
    (void)shape;
    return true;
}

struct sql_client rule_quiet_client(struct sql_error *error)
{
    return (struct sql_client){
        .self = error, .describe = ignore_shape, .complete = ignore_tag, .report = take_report};
}

static bool take_rows(void *store, const struct sql_context *c, const struct sql_shape *shape,
                      const struct sql_vector *columns, size_t count)
{
    _Static_assert(offsetof(struct rule_store, error) == 0, "the client's 'self' is both");
    struct rule_store *s = store;
    (void)c;
    for (size_t row = 0; row < count; row++) {
        for (size_t i = 0; i < shape->column_count; i++) {
            CHECK(!sql_is_null(columns[i], row));
            if (sql_type_is_integer(shape->columns[i].type)) {
                buf_put_u64(&s->rows, (uint64_t)columns[i].values[row].integer);
            } else {
                buf_put_blob(&s->rows, *columns[i].values[row].text);
            }
        }
    }
    return true;
}

bool rule_store_exists(const struct catalog *c)
{
    struct table *t = NULL;
    return catalog_has_database(c, bytes_str(HIDDEN_DATABASE)) &&
           catalog_find(c, bytes_str(HIDDEN_DATABASE), bytes_str("marks"), &t, NULL) == ERR_OK;
}

void rule_store_open(struct rule_store *s, const struct sql_backend *outer)
{
    /* These override the defaults that an operator has set for clients. */
    static const struct sql_startup_parameter parameters[] = {
        {"user", "(node)"},
        {"default_transaction_read_only", "off"},
        {"default_transaction_isolation", "read committed"},
        {"stale_reads", "off"},
        {"statement_timeout", "0"},
        {"transaction_timeout", "0"},
        {"lock_timeout", "20s"},
        {"synchronous_commit", "on"}};
    const struct sql_node_backend *b = outer->self;
    *s = (struct rule_store){.node = {.ops = b->ops,
                                      .node = b->node,
                                      .io = b->io,
                                      .ids = b->ids,
                                      .interruption = b->interruption,
                                      .owner = b->owner,
                                      .actor.user = ACTOR_NODE,
                                      .process_id = b->process_id},
                             .was_paused = sql_guard_pause(),
                             .outer_wait = cold_wait_set((struct cold_wait){0})};
    struct sql_backend backend = sql_node_backend_calls(&s->node, NULL);
    backend.actor = s->node.actor;
    backend.process_id = outer->process_id;
    backend.row_ids = outer->row_ids;
    struct sql_client client = rule_quiet_client(&s->error);
    client.rows = take_rows;
    s->session = sql_session_open(&backend, &client, parameters, SQL_COUNT(parameters));
}

void rule_store_close(struct rule_store *s)
{
    sql_session_close(s->session);
    buf_deinit(&s->rows);
    buf_deinit(&s->changes);
    (void)cold_wait_set(s->outer_wait);
    sql_guard_resume(s->was_paused);
}

bool rule_store_is_ok(const struct rule_store *s)
{
    return s->error.state[0] == '\0';
}

/* Runs the statements that wait in 'changes', and then 'text'. Returns the rows. */
static struct cursor run(struct rule_store *s, const char *text)
{
    buf_reset(&s->rows);
    buf_printf(&s->changes, "%s", text);
    if (rule_store_is_ok(s) && !sql_session_query(s->session, buf_bytes(&s->changes))) {
        buf_reset(&s->rows);
    }
    buf_reset(&s->changes);
    return cursor_of(buf_bytes(&s->rows));
}

void rule_store_create(struct rule_store *s)
{
    (void)run(s, "CREATE DATABASE IF NOT EXISTS " DATABASE);
    (void)run(s, "CREATE TABLE IF NOT EXISTS " RULES
                 " (id int8 PRIMARY KEY, db bytea NOT NULL, data bytea NOT NULL)");
    (void)run(s,
              "CREATE TABLE IF NOT EXISTS " ALERTS " (id int8 PRIMARY KEY, data bytea NOT NULL)");
    (void)run(s, "CREATE TABLE IF NOT EXISTS " PROGRESS
                 " (id int8 PRIMARY KEY, last_ns int8 NOT NULL, due_ns int8 NOT NULL)");
    (void)run(
        s,
        "CREATE TABLE IF NOT EXISTS " MARKS
        " (id int8 PRIMARY KEY, serial int8 NOT NULL, owner int8 NOT NULL, beat_ms int8 NOT NULL)");
}

static struct rule_store_mark take_mark(struct cursor *rows)
{
    struct rule_store_mark mark = {.serial = cursor_u64(rows)};
    mark.owner = cursor_u64(rows);
    mark.beat_ms = (int64_t)cursor_u64(rows);
    return mark;
}

void rule_store_read_marks(struct rule_store *s, struct rule_store_mark marks[STORE_ALERTS + 1])
{
    marks[STORE_RULES] = marks[STORE_ALERTS] = (struct rule_store_mark){0};
    for (struct cursor rows = run(s, "TABLE " MARKS); rows.size > 0 && !rows.bad;) {
        size_t table = cursor_u64(&rows) == STORE_RULES ? STORE_RULES : STORE_ALERTS;
        marks[table] = take_mark(&rows);
    }
}

static void put_bytea(struct buf *out, struct bytes value, const char *after)
{
    quote_put_hex(out, "'\\x", value);
    buf_printf(out, "'%s", after);
}

void rule_store_read_rules(struct rule_store *s, const char *database, struct rule_list *out)
{
    buf_printf(&s->changes, "SELECT data FROM " RULES "%s", database != NULL ? " WHERE db = " : "");
    if (database != NULL) {
        put_bytea(&s->changes, bytes_str(database), "");
    }
    for (struct cursor rows = run(s, ""); rows.size > 0;) {
        struct rule *r = rule_decode(cursor_blob(&rows));
        if (r == NULL) {
            keep_error(&s->error, SQLSTATE_DATA_CORRUPTED, "a stored rule has an unknown format");
            return;
        }
        rule_list_add(out, r);
    }
    rule_list_sort(out);
}

uint64_t rule_store_count_rules(struct rule_store *s)
{
    struct cursor rows = run(s, "SELECT count(*) FROM " RULES);
    return cursor_u64(&rows);
}

void rule_store_read_alerts(struct rule_store *s, struct buf *out)
{
    struct cursor rows = run(s, "SELECT data FROM " ALERTS " ORDER BY id");
    buf_put(out, rows.data, rows.size);
}

struct outage_streak rule_store_read_streak(struct rule_store *s)
{
    struct cursor rows = run(s, "SELECT last_ns, due_ns FROM " PROGRESS " WHERE id = " STREAK_ID);
    struct outage_streak streak = {.last_wall_ms = (int64_t)cursor_u64(&rows)};
    streak.silence_ms = (int64_t)cursor_u64(&rows);
    return streak;
}

bool rule_store_list(struct sql_context *c, const char *database, struct rule_list *out)
{
    struct rule_store s;
    if (!rule_store_exists(c->catalog)) {
        return true;
    }
    rule_store_open(&s, c->settings->backend);
    rule_store_read_rules(&s, database, out);
    rule_store_close(&s);
    return rule_store_is_ok(&s) ||
           sql_fail(c, s.error.state, "cannot read the rules: %s", s.error.message);
}

struct rule_store_mark rule_store_begin(struct rule_store *s, enum rule_store_table table)
{
    buf_printf(&s->changes, "BEGIN; INSERT INTO " MARKS " AS m VALUES (%d, 1, 0, 0)", (int)table);
    struct cursor rows = run(s, " ON CONFLICT (id) DO UPDATE SET serial = m.serial + 1 RETURNING "
                                "serial - 1, owner, beat_ms");
    return take_mark(&rows);
}

void rule_store_put_rule(struct rule_store *s, const struct rule *r)
{
    buf_printf(&s->changes, "INSERT INTO " RULES " VALUES (%" PRIu64 ", ", r->id);
    put_bytea(&s->changes, bytes_str(r->database), ", ");
    struct buf data = {0};
    rule_encode(r, &data);
    put_bytea(&s->changes, buf_bytes(&data), ")");
    buf_deinit(&data);
    (void)run(s, OR_REPLACE);
}

void rule_store_delete_rule(struct rule_store *s, uint64_t id)
{
    buf_printf(&s->changes, "DELETE FROM " RULES " WHERE id = %" PRIu64 ";", id);
    buf_printf(&s->changes, "DELETE FROM " PROGRESS " WHERE id = %" PRIu64 ";", id);
}

void rule_store_put_alerts(struct rule_store *s, struct bytes changes, struct rule_store_mark mark)
{
    struct buf deleted = {0};
    struct buf *out = &s->changes;
    CHECK(out->size == 0);
    for (struct cursor in = cursor_of(changes); in.size > 0;) {
        uint64_t id = cursor_u64(&in);
        struct bytes data = cursor_blob(&in);
        CHECK(!in.bad);
        if (data.size == 0) {
            buf_printf(&deleted, "%s%" PRIu64, deleted.size == 0 ? "" : ",", id);
        } else {
            buf_printf(out, "%s(%" PRIu64 ",",
                       out->size == 0 ? "INSERT INTO " ALERTS " VALUES " : ",", id);
            put_bytea(out, data, ")");
        }
    }
    buf_printf(out, "%s", out->size > 0 ? OR_REPLACE : "");
    if (deleted.size > 0) {
        buf_printf(out, "DELETE FROM " ALERTS " WHERE id IN (%.*s);", (int)deleted.size,
                   (const char *)deleted.data);
    }
    buf_printf(out,
               "UPDATE " MARKS " SET owner = %" PRIu64 ", beat_ms = %" PRId64 " WHERE id = %d;",
               mark.owner, mark.beat_ms, STORE_ALERTS);
    buf_deinit(&deleted);
}

void rule_store_put_streak(struct rule_store *s, struct outage_streak streak)
{
    buf_printf(&s->changes,
               "INSERT INTO " PROGRESS " VALUES (" STREAK_ID ", %" PRId64 ", %" PRId64 ") ON "
               "CONFLICT (id) DO UPDATE SET last_ns = excluded.last_ns, due_ns = excluded.due_ns;",
               streak.last_wall_ms, streak.silence_ms);
}

void rule_store_commit(struct rule_store *s)
{
    (void)run(s, "COMMIT");
}

void rule_store_forget(const struct sql_backend *b, const char *database)
{
    struct catalog *c = b->catalog(b->self);
    bool exists = rule_store_exists(c);
    catalog_unref(c);
    if (!exists) {
        return;
    }
    struct rule_store s;
    struct rule_list rules = {0};
    rule_store_open(&s, b);
    (void)rule_store_begin(&s, STORE_RULES);
    rule_store_read_rules(&s, database, &rules);
    for (size_t i = 0; i < rules.count; i++) {
        rule_store_delete_rule(&s, rules.items[i]->id);
    }
    c = b->catalog(b->self); /* another client may have created the database and its rules again */
    if (rules.count > 0 && !catalog_has_database(c, bytes_str(database))) {
        rule_store_commit(&s);
    }
    catalog_unref(c);
    rule_store_close(&s);
    rule_list_deinit(&rules);
}

void rule_store_start_progress(struct rule_store *s, uint64_t id, int64_t now_ns)
{
    buf_printf(&s->changes, "INSERT INTO " PROGRESS " AS p VALUES (%" PRIu64 ", 0, %" PRId64 ")",
               id, now_ns);
    (void)run(s, " ON CONFLICT (id) DO UPDATE SET due_ns = least(p.due_ns, excluded.due_ns)");
}

struct rule_progress rule_store_read_progress(struct rule_store *s, uint64_t id)
{
    buf_printf(&s->changes, "SELECT last_ns, due_ns FROM " PROGRESS " WHERE id = %" PRIu64, id);
    struct cursor rows = run(s, "");
    struct rule_progress p = {.last_ns = (int64_t)cursor_u64(&rows)};
    p.due_ns = rows.bad ? INT64_MAX : (int64_t)cursor_u64(&rows);
    return p;
}

bool rule_store_advance(struct rule_store *s, struct rule *const *rules, size_t count,
                        int64_t due_ns, struct rule_progress reached)
{
    CHECK(count > 0);
    /* The condition keeps a deposed leader from undoing the return to an earlier time. */
    buf_printf(&s->changes,
               "BEGIN; UPDATE " PROGRESS " SET last_ns = %" PRId64 ", due_ns = %" PRId64
               " WHERE id = %" PRIu64 " AND due_ns >= %" PRId64 ";",
               reached.last_ns, reached.due_ns, rules[0]->id, due_ns);
    if (count > 1) {
        buf_printf(&s->changes,
                   "UPDATE " PROGRESS " SET last_ns = %" PRId64 ", due_ns = %" PRId64
                   " WHERE last_ns >= %" PRId64 " AND id IN (",
                   due_ns - 1, due_ns, due_ns);
    }
    for (size_t i = 1; i < count; i++) {
        buf_printf(&s->changes, "%" PRIu64 "%s", rules[i]->id,
                   i + 1 < count ? "," : ") RETURNING id;");
    }
    return run(s, "COMMIT").size > 0;
}
