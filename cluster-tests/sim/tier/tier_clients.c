/* SPDX-License-Identifier: Apache-2.0 */
/* Generates the SQL of the tiering workload's writer, reader and administrator, and checks the
 * results against the ledger. */
#include "sim/tier/tier_clients.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/sqlstate.h"
#include "sim/tier/tiering.h"

enum { SLOTS_PER_KEY = 8, CURRENT_KEYS = 3, VALUE_MAX = 1000000 };
enum { WRITER_PAUSE_MS = 160, READER_PAUSE_MS = 1500, ADMIN_PAUSE_MS = 4000, RETRY_MS = 100 };
enum { SETUP_COUNT = 4, METER_RETENTION_S = 480, GAUGE_RETENTION_S = 240 };

static const char *const rule_names[] = {"override", "merge", "discard"};

static unsigned draw(struct tier_clients *c, unsigned limit)
{
    return (unsigned)random_below(&c->random, limit);
}

/* In worlds without retention the second table is a hypertable with a primary key. */
static bool is_hypertable(const struct tier_clients *c, unsigned table)
{
    return table == 1 && c->ledger->retention_s[table] == 0;
}

/* --- statements --- */

void tier_clients_connect(struct tier_clients *c, enum tier_role role, struct node *n)
{
    if (role == TIER_READER) {
        c->is_in_transaction = false;
        c->has_moment = false;
    }
    c->of[role].node = n;
    c->of[role].is_asking = true;
    connection_connect(c->of[role].connection, n, c->world->calm ? "15000" : "2000");
}

void tier_clients_send(struct tier_clients *c, enum tier_role role, const char *text)
{
    c->of[role].is_asking = true;
    connection_send(c->of[role].connection, text);
}

/* Sends 'text' as a statement, and frees it. */
static void send_built(struct tier_clients *c, enum tier_role role, struct buf *text)
{
    buf_put_u8(text, 0);
    tier_clients_send(c, role, (const char *)text->data);
    buf_deinit(text);
}

static void put_definition(const struct tier_clients *c, unsigned table, struct buf *out)
{
    buf_printf(out, "CREATE TABLE IF NOT EXISTS %s (ts timestamptz NOT NULL, a int8, b int8",
               tier_table_name(table));
    if (is_hypertable(c, table)) {
        buf_printf(out, ", key int NOT NULL, PRIMARY KEY (ts, key)); "
                        "SELECT create_hypertable('gauge', 'ts', if_not_exists => true)");
        return;
    }
    buf_printf(out, ") TAGS (key int NOT NULL) PRIMARY TAGS (key)");
    if (c->ledger->retention_s[table] != 0) {
        buf_printf(out, " RETENTIONS %" PRId64 "m", c->ledger->retention_s[table] / 60);
    }
}

void tier_clients_set_up(struct tier_clients *c)
{
    struct buf text = {0};
    CHECK(c->setup_count < SETUP_COUNT);
    if (c->setup_count < TIER_TABLES) {
        put_definition(c, (unsigned)c->setup_count, &text);
    } else if (c->setup_count == TIER_TABLES) {
        buf_printf(&text, "SET CLUSTER SETTING ts.dedup.rule = '%s'", rule_names[c->rule]);
    } else {
        buf_printf(&text, "SET CLUSTER SETTING ts.partition_interval = '1m'; "
                          "SET CLUSTER SETTING ts.checkpoint.keep = 0; "
                          "SET CLUSTER SETTING ts.tier.cold_after = '1m'");
        if (c->world->seed % 2 == 0 && !c->world->calm) {
            buf_printf(&text, "; SET CLUSTER SETTING ts.manifest.page_size = '2KiB'");
        }
    }
    c->is_setting_up = true;
    send_built(c, TIER_WRITER, &text);
}

static void put_time(struct buf *out, unsigned slot)
{
    unsigned s = slot * TIER_SLOT_S;
    buf_printf(out, "'" WORLD_TIER_EPOCH " %02u:%02u:%02u+00'", s / 3600, s / 60 % 60, s % 60);
}

static void put_value(struct buf *out, int32_t value)
{
    if (value == 0) {
        buf_printf(out, ", NULL");
    } else {
        buf_printf(out, ", %" PRId32, value);
    }
}

static void put_insert(const struct tier_clients *c, const struct tier_change *change,
                       struct buf *out)
{
    static const char *const conflicts[] = {
        [TIER_OVERRIDE] = "UPDATE SET a = excluded.a, b = excluded.b",
        [TIER_MERGE] =
            "UPDATE SET a = coalesce(excluded.a, gauge.a), b = coalesce(excluded.b, gauge.b)",
        [TIER_DISCARD] = "NOTHING",
    };
    buf_printf(out, "INSERT INTO %s (key, ts, a, b) VALUES", tier_table_name(change->table));
    for (unsigned i = 0; i < change->slot_count; i++) {
        buf_printf(out, "%s (%u, ", i > 0 ? "," : "", change->key);
        put_time(out, change->slot + i);
        put_value(out, change->a);
        put_value(out, change->b);
        buf_printf(out, ")");
    }
    if (is_hypertable(c, change->table)) {
        buf_printf(out, " ON CONFLICT (ts, key) DO %s", conflicts[change->effect]);
    }
}

static void put_condition(const struct tier_change *change, struct buf *out)
{
    buf_printf(out, " WHERE ts >= ");
    put_time(out, change->slot);
    buf_printf(out, " AND ts < ");
    put_time(out, change->slot + change->slot_count);
    if (change->key != TIER_ALL_KEYS) {
        buf_printf(out, " AND key = %u", change->key);
    }
}

void tier_clients_change(struct tier_clients *c, struct tier_change change)
{
    struct buf text = {0};
    const char *table = tier_table_name(change.table);
    if (change.effect == TIER_UPDATE) {
        buf_printf(&text, "UPDATE %s SET a = %" PRId32, table, change.a);
        put_condition(&change, &text);
    } else if (change.effect == TIER_DELETE) {
        buf_printf(&text, "DELETE FROM %s", table);
        put_condition(&change, &text);
    } else {
        change.effect = c->rule;
        put_insert(c, &change, &text);
    }
    tier_ledger_add(c->ledger, change);
    send_built(c, TIER_WRITER, &text);
}

void tier_clients_begin_transaction(struct tier_clients *c)
{
    c->is_in_transaction = true;
    tier_clients_send(c, TIER_READER, "BEGIN ISOLATION LEVEL REPEATABLE READ");
}

void tier_clients_read(struct tier_clients *c, unsigned table)
{
    struct buf text = {0};
    buf_printf(&text, "SELECT key, extract(epoch FROM ts)::int8, a, b FROM %s",
               tier_table_name(table));
    c->read_table = table;
    if (!c->has_moment) {
        c->moment.certain_count = c->ledger->closed_count;
    }
    send_built(c, TIER_READER, &text);
}

void tier_clients_end_transaction(struct tier_clients *c)
{
    c->is_in_transaction = false;
    c->has_moment = false;
    tier_clients_send(c, TIER_READER, "ROLLBACK");
}

/* --- responses --- */

/* Whether the claim being dismissed no longer exists. That can happen, because a running clone
 * replaces its claim. */
static bool is_dismissed_claim_gone(const struct tier_clients *c)
{
    const struct fake_objects *objects = &c->world->tiering->bucket->store.objects;
    char name[32];
    (void)snprintf(name, sizeof name, "/claims/%016" PRIx64, c->dismissed_claim);
    for (size_t i = 0; i < objects->count; i++) {
        if (strstr(objects->items[i].url, name) != NULL) {
            return false;
        }
    }
    return c->dismissed_claim != 0;
}

static void check_error(struct tier_clients *c, enum tier_role role,
                        const struct connection_result *r)
{
    static const char faults[] =
        "08006 3D000 40001 40003 40P01 53100 53200 57014 57P01 57P03 58030";
    static const char repeats[] = "42P07 55000";
    const struct node *n = c->of[role].node;
    if (role == TIER_ADMIN && sqlstate_is(r->state, SQLSTATE_UNDEFINED_OBJECT) &&
        is_dismissed_claim_gone(c)) {
        return;
    }
    if (sqlstate_is(r->state, SQLSTATE_DATA_CORRUPTED)) {
        if (!tiering_may_see_damage(n)) {
            world_fail(c->world, "%s reports damage where there is none: %s", n->name, r->message);
        }
    } else if (strstr(faults, r->state) == NULL &&
               !((role == TIER_ADMIN || c->is_setting_up) && strstr(repeats, r->state) != NULL)) {
        world_fail(c->world, "unexpected SQL error %s: %s", r->state, r->message);
    }
}

static void take_change(struct tier_clients *c, const struct connection_result *r)
{
    struct tier_counts *counts = &c->world->tier_counts;
    bool is_acked = r->state[0] == '\0';
    bool is_unknown = sqlstate_is(r->state, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN) ||
                      sqlstate_is(r->state, SQLSTATE_CONNECTION_FAILURE);
    if (c->ledger->closed_count < c->ledger->count) {
        enum tier_outcome failure = is_unknown ? TIER_UNKNOWN : TIER_REFUSED;
        tier_ledger_end_statement(c->ledger, is_acked ? TIER_ACKED : failure);
        counts->changes += is_acked ? 1 : 0;
        counts->unknown += is_unknown ? 1 : 0;
    }
    c->current_count += is_acked && c->writes_current ? 1 : 0;
    c->setup_count += is_acked && c->is_setting_up ? 1 : 0;
    c->writes_current = false;
    c->is_setting_up = false;
}

static int32_t value_of(int64_t column)
{
    return column < 0 ? 0 : (int32_t)column;
}

static void take_rows(struct tier_clients *c, const struct connection_result *r)
{
    struct tier_rows *rows = mem_zalloc(sizeof *rows);
    rows->table = c->read_table;
    for (size_t i = 0; i < r->row_count; i++) {
        const int64_t *v = r->rows[i].values;
        tier_rows_add(c->world, rows, v[0], v[1],
                      (struct tier_values){value_of(v[2]), value_of(v[3])});
    }
    if (!c->has_moment) {
        c->moment.possible_count = c->ledger->count;
    }
    c->has_moment = c->is_in_transaction;
    tier_ledger_compare(c->world, c->ledger, c->moment, rows, "a query");
    c->world->tier_counts.queries++;
    c->world->counts.replica_reads += c->of[TIER_READER].node->is_read_replica ? 1 : 0;
    mem_free(rows);
}

static void take_read(struct tier_clients *c, const struct connection_result *r)
{
    if (r->state[0] != '\0') {
        c->reads_left = 0;
    } else if (c->read_table < TIER_TABLES) {
        take_rows(c, r);
    }
    c->read_table = TIER_TABLES;
}

static void take_answer(struct tier_clients *c, enum tier_role role)
{
    const struct connection_result *r = connection_result(c->of[role].connection);
    c->of[role].is_asking = false;
    world_trace(c->world, role, r->commit_index, r->row_count);
    world_say(c->world, "tier client %d: index %" PRIu64 " rows %zu %s %s", (int)role,
              r->commit_index, r->row_count, r->state, r->message);
    if (r->state[0] != '\0') {
        check_error(c, role, r);
    }
    if (role == TIER_WRITER) {
        take_change(c, r);
    } else if (role == TIER_READER) {
        take_read(c, r);
    }
}

/* --- generating random statements --- */

/* Generates a row at the current time. The keys shift with time, so that older series have only
 * cold rows. */
static struct tier_change draw_current_row(struct tier_clients *c)
{
    struct tier_change row = {.slot = tier_slot_now(c->world), .slot_count = 1};
    row.table = draw(c, TIER_TABLES);
    row.key = ((row.slot / SLOTS_PER_KEY) + draw(c, CURRENT_KEYS)) % TIER_KEYS;
    unsigned null_column = c->changes_rule ? 2 : draw(c, 4);
    row.a = null_column == 0 ? 0 : 1 + (int32_t)draw(c, VALUE_MAX);
    row.b = null_column == 1 ? 0 : 1 + (int32_t)draw(c, VALUE_MAX);
    return row;
}

/* Makes the change late, by giving it the table, key and time of a random earlier change. */
static void make_late(struct tier_clients *c, struct tier_change *change, unsigned slot_count_max)
{
    const struct tier_change *old = &c->ledger->changes[draw(c, (unsigned)c->ledger->count)];
    unsigned room = change->slot + 1 - old->slot;
    unsigned count = 1 + draw(c, slot_count_max);
    change->table = old->table;
    change->key = old->key != TIER_ALL_KEYS ? old->key : change->key;
    change->slot = old->slot;
    change->slot_count = count < room ? count : room;
}

static void draw_change(struct tier_clients *c)
{
    struct tier_change change = draw_current_row(c);
    unsigned choice = c->ledger->count == 0 ? 0 : draw(c, 64);
    c->writes_current = choice < 42;
    if (choice >= 62) {
        make_late(c, &change, 3 * SLOTS_PER_KEY);
        change.effect = TIER_DELETE;
        change.key = TIER_ALL_KEYS;
    } else if (choice >= 54) {
        make_late(c, &change, SLOTS_PER_KEY);
        change.effect = choice >= 58 ? TIER_DELETE : TIER_UPDATE;
        change.a = 1 + (int32_t)draw(c, VALUE_MAX);
    } else if (choice >= 42) {
        make_late(c, &change, 2);
    }
    /* Delay some commits, so that the rows they have read may go cold meanwhile. */
    uint64_t held_ms = !c->writes_current && draw(c, 8) == 0 ? draw(c, 800) : 0;
    connection_hold_commits(c->of[TIER_WRITER].connection, c->world->now_us + (held_ms * WORLD_MS));
    tier_clients_change(c, change);
}

static void draw_writer(struct tier_clients *c)
{
    if (!tier_clients_have_tables(c)) {
        tier_clients_set_up(c);
    } else if (c->changes_rule && draw(c, 16) == 0) {
        struct buf text = {0};
        buf_printf(&text, "SET CLUSTER SETTING ts.dedup.rule = '%s'", rule_names[draw(c, 2)]);
        send_built(c, TIER_WRITER, &text);
    } else {
        draw_change(c);
    }
}

static void draw_reader(struct tier_clients *c)
{
    if (c->is_in_transaction && c->reads_left == 0) {
        tier_clients_end_transaction(c);
    } else if (!c->is_in_transaction && draw(c, 3) == 0) {
        c->reads_left = 2 + draw(c, 2);
        tier_clients_begin_transaction(c);
    } else {
        c->reads_left -= c->is_in_transaction ? 1 : 0;
        tier_clients_read(c, draw(c, TIER_TABLES));
    }
}

static void draw_statement(struct tier_clients *c, enum tier_role role)
{
    static const unsigned pauses_ms[] = {WRITER_PAUSE_MS, READER_PAUSE_MS, ADMIN_PAUSE_MS};
    static const char *const chores[] = {"SELECT tier_now()", "VACUUM (COLD)", "VACUUM (ERASE)",
                                         "VACUUM"};
    struct world *w = c->world;
    struct tier_client *client = &c->of[role];
    bool is_connected = connection_is_connected(client->connection);
    bool is_ready = is_connected && tier_clients_have_tables(c);
    client->next_us = w->now_us + ((1 + draw(c, is_ready ? pauses_ms[role] : RETRY_MS)) * WORLD_MS);
    if (!is_connected) {
        tier_clients_connect(c, role, &w->nodes[draw(c, (unsigned)w->node_count)]);
    } else if (role == TIER_WRITER) {
        draw_writer(c);
    } else if (is_ready && role == TIER_READER) {
        draw_reader(c);
    } else if (is_ready) {
        tier_clients_send(c, role, chores[draw(c, sizeof chores / sizeof chores[0])]);
    }
}

/* --- the clients of a world --- */

struct tier_clients *tier_clients_open(struct world *w, struct tier_ledger *ledger)
{
    static const enum tier_effect rules[] = {TIER_OVERRIDE, TIER_MERGE, TIER_DISCARD, TIER_MERGE,
                                             TIER_MERGE};
    struct tier_clients *c = mem_zalloc(sizeof *c);
    c->world = w;
    c->ledger = ledger;
    c->random = random_seeded((w->seed * UINT64_C(0x9E3779B97F4A7C15)) + 47);
    c->rule = rules[w->seed % 5];
    c->changes_rule = w->seed % 5 == 4;
    c->is_drawing = !w->calm;
    c->read_table = TIER_TABLES;
    for (size_t i = 0; i < TIER_ROLES; i++) {
        c->of[i].connection = connection_open(w, &c->trial);
        c->of[i].next_us = w->now_us + WORLD_SECOND;
    }
    if (!w->calm) {
        ledger->retention_s[0] = w->seed % 3 == 0 ? METER_RETENTION_S : 0;
        ledger->retention_s[1] = w->seed % 3 != 2 ? GAUGE_RETENTION_S : 0;
    }
    return c;
}

void tier_clients_close(struct tier_clients *c)
{
    for (size_t i = 0; i < TIER_ROLES; i++) {
        connection_close(c->of[i].connection);
    }
    mem_free(c);
}

bool tier_clients_run(struct tier_clients *c)
{
    bool any = false;
    for (enum tier_role role = 0; role < TIER_ROLES; role++) {
        struct tier_client *client = &c->of[role];
        if (connection_is_busy(client->connection)) {
            continue;
        }
        if (client->is_asking) {
            take_answer(c, role);
            any = true;
        } else if (c->is_drawing && client->next_us <= c->world->now_us) {
            draw_statement(c, role);
            any = true;
        } else if (!c->is_drawing && !c->world->calm && role == TIER_READER &&
                   c->is_in_transaction) {
            tier_clients_end_transaction(c);
            any = true;
        }
    }
    return any;
}

uint64_t tier_clients_next_us(const struct tier_clients *c)
{
    uint64_t at = UINT64_MAX;
    for (size_t i = 0; c->is_drawing && i < TIER_ROLES; i++) {
        const struct tier_client *client = &c->of[i];
        at = !connection_is_busy(client->connection) && client->next_us < at ? client->next_us : at;
    }
    return at;
}

bool tier_clients_have_tables(const struct tier_clients *c)
{
    return c->setup_count == SETUP_COUNT;
}

bool tier_clients_are_idle(const struct tier_clients *c)
{
    for (size_t i = 0; i < TIER_ROLES; i++) {
        if (c->of[i].is_asking || connection_is_busy(c->of[i].connection)) {
            return false;
        }
    }
    return true;
}
