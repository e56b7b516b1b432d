/* SPDX-License-Identifier: Apache-2.0 */
/* The SQL clients of the "shop" workload (shop_internal.h). The first client creates the tables.
 *
 *   IDLE ──► CONNECTING ──► IDLE ──► THINKING ◄──► ASKING ──► CLEANING ──► IDLE
 *
 * Half of the seeds take no locks on rows and keys, and half rewrite through hidden tables. */
#include <inttypes.h>
#include <string.h>

#include "base/mem.h"
#include "base/sqlstate.h"
#include "node/member/locks/member_locks.h"
#include "sim/shop_internal.h"

enum {
    HEALED_COMMITS = 5,
    QUIET_MS = 5500, /* long enough for the leader to end a silent node's lease */
    IDLE_MS_MAX = 150,
};

static void wait(struct shop *s, struct shop_client *c, enum shop_step next, uint64_t ms_max)
{
    c->step = next;
    c->next_us = s->world->now_us + random_below(&s->random, ms_max * WORLD_MS);
}

static bool is_done(const struct shop *s)
{
    return s->healed_count >= HEALED_COMMITS;
}

/* --- responses --- */

static bool is_among(const char *state, const char *list)
{
    return strstr(list, state) != NULL;
}

static void check_error(struct shop *s, const struct shop_transaction *t,
                        const struct connection_result *r)
{
    static const char races[] = "23503 23505 23514 40001 40P01";
    static const char faults[] = "08006 40003 53100 53200 57014 57P01 57P03 58030 XX001";
    static const char redefinitions[] = "25001 42704 42710 42P01 42P07";
    if (!is_among(r->state, races) && !is_among(r->state, faults) &&
        ((t->adds | t->drops) == 0 || !is_among(r->state, redefinitions))) {
        world_fail(s->world, "unexpected SQL error %s: %s", r->state, r->message);
    }
}

static void take_rows(struct shop *s, struct shop_transaction *t, const struct connection_result *r)
{
    for (size_t i = 0; i < r->row_count; i++) {
        const int64_t *values = r->rows[i].values;
        if (values[0] == RETURNS_DRAWN) {
            shop_note_drawn(s, values[1], values[2]);
        } else if (values[0] == RETURNS_DELETED && t->deleted_count < SHOP_DELETED_MAX) {
            t->deleted[t->deleted_count++] = (size_t)values[1];
        }
    }
}

static void note_commit(struct shop *s, struct shop_transaction *t, uint64_t index)
{
    struct shop_counts *counts = &s->world->shop_counts;
    t->outcome = SHOP_ACKED;
    t->index = index;
    counts->acked++;
    counts->definitions += (t->adds | t->drops) != 0 ? 1 : 0;
    counts->turns += t->takes_turn ? 1 : 0;
    s->healed_count += world_is_healing(s->world) && index != 0 ? 1 : 0;
}

static void note_failure(struct shop *s, struct shop_transaction *t, const char *state,
                         bool commits)
{
    struct shop_counts *counts = &s->world->shop_counts;
    bool is_unknown = commits && (sqlstate_is(state, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN) ||
                                  sqlstate_is(state, SQLSTATE_CONNECTION_FAILURE));
    bool is_violation = is_among(state, "23503 23505 23514");
    t->outcome = is_unknown ? SHOP_UNKNOWN : SHOP_REFUSED;
    counts->unknown += is_unknown ? 1 : 0;
    counts->violations += is_violation ? 1 : 0;
    counts->failed += !is_unknown && !is_violation ? 1 : 0;
}

static void clean_up(struct shop *s, struct shop_client *c)
{
    c->step = SHOP_CLEANING;
    if (c->script.holds_session_lock || random_chance(&s->random, 1, 8)) {
        connection_disconnect(c->connection);
    } else if (c->script.count > 1) {
        connection_send(c->connection, "ROLLBACK");
    }
}

static void take_answer(struct shop *s, struct shop_client *c)
{
    const struct connection_result *r = connection_result(c->connection);
    struct shop_transaction *t = &s->transactions[c->transaction];
    bool commits = c->at == c->script.commit_at;
    world_trace(s->world, c->transaction, r->commit_index, (uint8_t)r->state[4]);
    world_say(s->world, "transaction %zu statement %zu: index %" PRIu64 " %s %s", c->transaction,
              c->at, r->commit_index, r->state, r->message);
    take_rows(s, t, r);
    if (r->state[0] != '\0') {
        check_error(s, t, r);
        if (t->outcome == SHOP_OPEN) {
            note_failure(s, t, r->state, commits);
        }
        clean_up(s, c);
        return;
    }
    if (commits) {
        note_commit(s, t, r->commit_index);
    }
    if (++c->at < c->script.count) {
        wait(s, c, SHOP_THINKING, random_chance(&s->random, 1, 20) ? 500 : 10);
        return;
    }
    /* A transaction that is still open here was rolled back. */
    t->outcome = t->outcome == SHOP_OPEN ? SHOP_REFUSED : t->outcome;
    wait(s, c, SHOP_IDLE, IDLE_MS_MAX);
}

static void take_setup_answer(struct shop *s, struct shop_client *c)
{
    const struct connection_result *r = connection_result(c->connection);
    world_say(s->world, "setup: index %" PRIu64 " %s %s", r->commit_index, r->state, r->message);
    if (r->state[0] != '\0') {
        check_error(s, &(struct shop_transaction){.adds = 1}, r);
    } else if (shop_setup_statement(++s->setup_count) == NULL) {
        shop_begin_checks(s);
    }
    wait(s, c, SHOP_IDLE, 5);
}

/* --- sending statements --- */

/* Sends the client's next statement. Some commits are delayed, so that other transactions intervene
 * after their constraint checks. */
static void ask(struct shop *s, struct shop_client *c)
{
    uint64_t held_ms = 0;
    if (c->at == c->script.commit_at && random_chance(&s->random, 1, 4)) {
        held_ms = random_below(&s->random, random_chance(&s->random, 1, 10) ? 2000 : 150);
    }
    connection_hold_commits(c->connection, s->world->now_us + held_ms * WORLD_MS);
    connection_send(c->connection, (const char *)c->script.texts.data + c->script.offsets[c->at]);
    c->step = SHOP_ASKING;
}

static void begin(struct shop *s, struct shop_client *c)
{
    struct world *w = s->world;
    bool is_connected = connection_is_connected(c->connection);
    if (is_connected && (is_done(s) || random_chance(&s->random, 1, 30))) {
        connection_disconnect(c->connection);
        c->step = SHOP_CLEANING;
    } else if (is_done(s)) {
        c->next_us = UINT64_MAX;
    } else if (s->index_ready == 0 && c != s->clients) {
        wait(s, c, SHOP_IDLE, IDLE_MS_MAX);
    } else if (!is_connected) {
        connection_connect(c->connection, &w->nodes[random_below(&s->random, w->node_count)],
                           random_chance(&s->random, 1, 8) ? "100" : "2000");
        c->step = SHOP_CONNECTING;
    } else if (s->index_ready == 0) {
        connection_send(c->connection, shop_setup_statement(s->setup_count));
        c->step = SHOP_ASKING;
    } else {
        c->transaction = shop_draw_script(s, &c->script);
        c->at = 0;
        ask(s, c);
    }
}

static void step(struct shop *s, struct shop_client *c)
{
    switch (c->step) {
    case SHOP_IDLE:
        begin(s, c);
        break;
    case SHOP_THINKING:
        ask(s, c);
        break;
    case SHOP_ASKING:
        (s->index_ready == 0 ? take_setup_answer : take_answer)(s, c);
        break;
    case SHOP_CONNECTING:
    case SHOP_CLEANING:
        wait(s, c, SHOP_IDLE, IDLE_MS_MAX);
        break;
    }
}

static uint64_t due_us(const struct shop_client *c)
{
    return connection_is_busy(c->connection) ? UINT64_MAX : c->next_us;
}

/* --- the shop of a world --- */

void shop_open(struct world *w, const struct world_options *options)
{
    if (!options->tables) {
        return;
    }
    struct shop *s = mem_zalloc(sizeof *s);
    s->world = w;
    s->random = random_seeded(w->seed * UINT64_C(0x9E3779B97F4A7C15) + 41);
    s->trial.weaken = options->weaken_sql;
    s->client_count = w->calm ? 0 : SHOP_CLIENTS;
    s->state_count = 1;
    s->states = mem_grow(NULL, &s->state_capacity, 1, sizeof *s->states);
    s->states[0] = (struct shop_state){0};
    if (!w->calm) {
        s->trial.skips_fine_locks = random_chance(&s->random, 1, 2);
        s->trial.fill_slice_rows =
            random_chance(&s->random, 1, 2) ? random_between(&s->random, 2, 8) : 0;
    }
    for (size_t i = 0; i < s->client_count; i++) {
        s->clients[i].connection = connection_open(w, &s->trial);
        s->clients[i].next_us = w->now_us + WORLD_SECOND;
    }
    w->shop = s;
}

void shop_close(struct world *w)
{
    struct shop *s = w->shop;
    if (s == NULL) {
        return;
    }
    for (size_t i = 0; i < s->client_count; i++) {
        connection_close(s->clients[i].connection);
        buf_deinit(&s->clients[i].script.texts);
    }
    mem_free(s->transactions);
    mem_free(s->rows);
    mem_free(s->states);
    mem_free(s->drawers);
    mem_free(s->digests);
    mem_free(s);
}

bool shop_run(struct world *w)
{
    struct shop *s = w->shop;
    bool any = false;
    for (size_t i = 0; s != NULL && i < s->client_count; i++) {
        if (due_us(&s->clients[i]) <= w->now_us) {
            step(s, &s->clients[i]);
            s->active_us = w->now_us;
            w->shop_counts.reruns = s->trial.rerun_count;
            any = true;
        }
    }
    return any;
}

uint64_t shop_next_us(const struct world *w)
{
    uint64_t at = UINT64_MAX;
    for (size_t i = 0; w->shop != NULL && i < w->shop->client_count; i++) {
        uint64_t due = due_us(&w->shop->clients[i]);
        at = due < at ? due : at;
    }
    return at;
}

static bool has_remains(const struct shop *s)
{
    bool has = s->states[s->state_count - 1].has_closed;
    for (size_t i = 0; i < s->world->node_count; i++) {
        const struct node *n = &s->world->nodes[i];
        has |= n->up && member_lock_stats(n->member).table.held_count > 0;
    }
    return has;
}

bool shop_is_settled(const struct world *w)
{
    const struct shop *s = w->shop;
    for (size_t i = 0; s != NULL && i < s->client_count; i++) {
        if (s->clients[i].next_us != UINT64_MAX) {
            return false;
        }
    }
    return s == NULL || !has_remains(s) || w->now_us >= s->active_us + QUIET_MS * WORLD_MS;
}
