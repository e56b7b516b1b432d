/* SPDX-License-Identifier: Apache-2.0 */
/* Wrong clocks, and the check that they move nothing into the future. */
#include "sim/clock_leaps.h"

#include <inttypes.h>

#include "node/member/member_internal.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/state/db.h"

enum { PAUSE_MIN_MS = 300, PAUSE_MAX_MS = 4000, YEARS_MAX = 20 };
enum { MARGIN_MS = WORLD_SMALL_CLOCK_STEP_MS + 100 };

struct clock_leaps {
    struct member_request request; /* must be the first member */
    struct world *world;
    struct random random;
    bool asked;
    bool has_accepted_past; /* a past time was accepted, so nodes may distrust the correct time */
    uint64_t hold_index;    /* log index of the last counted clock hold */
    uint64_t next_us;
};

void clock_leaps_open(struct world *w, bool on)
{
    if (on) {
        w->clock_leaps = mem_zalloc(sizeof *w->clock_leaps);
        w->clock_leaps->world = w;
        w->clock_leaps->random = random_seeded((w->seed * UINT64_C(0x9E3779B97F4A7C15)) + 63);
    }
}

void clock_leaps_close(struct world *w)
{
    /* Closing the nodes has completed any request. */
    CHECK(w->clock_leaps == NULL || !w->clock_leaps->asked);
    mem_free(w->clock_leaps);
}

static uint64_t latest_ms(const struct world *w)
{
    return ((uint64_t)world_wall_us(w) / WORLD_MS) + MARGIN_MS;
}

/* --- faults --- */

static void set_clock(struct node *n, int64_t years, bool restarts)
{
    world_say(n->world, "the clock of %s is off by %" PRId64 " years", n->name, years);
    n->world->wall_offset_us[n->number] = years * WORLD_YEAR_US;
    if (restarts && node_is_serving(n) && !n->losing_power) {
        node_crash(n, false);
        node_start(n);
    }
}

static void leap(struct clock_leaps *c)
{
    struct world *w = c->world;
    int64_t years = (int64_t)random_between(&c->random, 1, YEARS_MAX);
    int64_t sign = random_chance(&c->random, 3, 5) ? 1 : -1;
    size_t one = (size_t)random_below(&c->random, w->node_count);
    bool moves_all = random_chance(&c->random, 1, 2);
    bool restarts = random_chance(&c->random, 1, 5);
    for (size_t i = 0; i < w->node_count; i++) {
        if (moves_all || i == one) {
            set_clock(&w->nodes[i], sign * years, restarts);
        }
    }
    w->counts.clock_leaps++;
}

static void on_answer(struct member_request *r, const struct member_reply *reply)
{
    struct clock_leaps *c = (struct clock_leaps *)r;
    c->asked = false;
    c->world->counts.clock_accepts += reply->code == ERR_OK ? 1 : 0;
}

/* Calls accept_clock() on a node unless the time is in the future. Accepting a past time destroys
 * nothing and lowers the commit time. It also clears the cutoffs of materialized views, which
 * downsampler.c does not model, so it is skipped there. */
static void accept_at(struct clock_leaps *c, struct node *n)
{
    struct world *w = c->world;
    if (c->asked || !node_is_serving(n) || !member_may_propose(n->member) ||
        n->member->level != NULL) {
        return;
    }
    uint64_t time_ms = member_time_of_voters_ms(n->member);
    bool is_past = time_ms + CLOCK_JUMP_MS_MAX < latest_ms(w);
    if (time_ms == 0 || time_ms > latest_ms(w) || (is_past && w->downsampler != NULL)) {
        return;
    }
    c->has_accepted_past |= is_past;
    c->asked = true;
    c->request = (struct member_request){.done = on_answer};
    member_propose(n->member, &(struct command){.kind = COMMAND_ACCEPT_CLOCK}, &c->request);
}

void clock_leaps_run(struct world *w)
{
    struct clock_leaps *c = w->clock_leaps;
    /* Wait for the first write. Without a commit time, the cluster cannot detect a clock jump. */
    if (c == NULL || w->calm || w->now_us < c->next_us || w->counts.acked_writes == 0) {
        return;
    }
    c->next_us = w->now_us + (random_between(&c->random, PAUSE_MIN_MS, PAUSE_MAX_MS) * WORLD_MS);
    uint64_t choice = random_below(&c->random, 4);
    if (choice == 0) {
        clock_leaps_heal(w);
    } else if (choice == 1) {
        for (size_t i = 0; i < w->node_count; i++) {
            accept_at(c, &w->nodes[i]);
        }
    } else {
        leap(c);
    }
}

void clock_leaps_heal(struct world *w)
{
    for (size_t i = 0; w->clock_leaps != NULL && i < w->node_count; i++) {
        set_clock(&w->nodes[i], 0, false);
    }
}

/* --- checks --- */

static void check_time(struct node *n, const char *what, int64_t time_ms, uint64_t age_ms)
{
    int64_t allowed_ms = (int64_t)(latest_ms(n->world) - age_ms);
    if (time_ms > allowed_ms) {
        world_fail(n->world, "%s: %s is %" PRId64 " ms ahead of the real time", n->name, what,
                   time_ms - allowed_ms);
    }
}

void clock_leaps_check_step(struct node *n)
{
    struct clock_leaps *c = n->world->clock_leaps;
    if (c == NULL || !member_may_view(n->member)) {
        return;
    }
    const struct version *v = n->member->db->versions.current;
    for (size_t i = 0; i < catalog_table_count(v->catalog); i++) {
        const struct table *t = catalog_stored_table(v->catalog, i);
        const struct rollup_state *s = rollups_find(v->rollups, t->id);
        check_time(n, "a retention cutoff", table_time_ms(t, t->time_floor), t->retention_ms);
        if (s != NULL) {
            check_time(n, "a frozen boundary", table_time_ms(t, s->frozen), 0);
            check_time(n, "a watermark", table_time_ms(t, s->watermark), 0);
        }
    }
    struct clock_state state = clock_state_of(n->member->db);
    check_time(n, "the commit time", (int64_t)(state.time_us / WORLD_MS), 0);
    if (state.ahead_ms != 0 && state.index > c->hold_index) {
        c->hold_index = state.index;
        n->world->counts.clock_holds++;
    }
}

void clock_leaps_check_end(struct world *w)
{
    const struct clock_leaps *c = w->clock_leaps;
    for (size_t i = 0; c != NULL && !c->has_accepted_past && i < w->node_count; i++) {
        struct member *m = w->nodes[i].member;
        if (member_trusted_time_ms(m) != 0 && m->clock.guard.held_ms != 0) {
            world_fail(w, "%s holds a clock that is right", w->nodes[i].name);
        }
    }
}
