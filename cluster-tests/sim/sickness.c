/* SPDX-License-Identifier: Apache-2.0 */
/* Injects sickness, and watches an episode with a probe of each kind at each node. */
#include "sim/sickness.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "node/member/member_health.h"
#include "sim/probe.h"

enum {
    STEP_MS = 5,
    WARM_MS = 3000,
    WAIT_MS_MAX = 1000,
    QUICK_MS = 30,
    STOPPED_MS = 300, /* the probes write more often */
    LEADER_CHANGES_MAX = 2,
    LOSSES_PER_MILLION = 20000,
    FOR_EVER_S = 3600,
};

struct watch {
    struct world *world;
    const struct episode *episode;
    struct node *sick;  /* NULL: all disks */
    struct node *other; /* the far end of a cut link, or the node that dies */
    struct probe probes[WORLD_NODES_MAX][PROBE_KIND_COUNT];
    uint64_t began_us;                  /* of the sickness; UINT64_MAX / 2: not yet */
    uint64_t applied_index, applied_us; /* the sick node's last progress */
    uint64_t elections_before;
    uint64_t write_count, quick_count; /* writes that began after the grace period */
    char *verdict;
};

unsigned sickness_weaken_named(const char *name)
{
    static const struct world_rule rules[] = {
        {"step-down", HEALTH_WEAKEN_STEP_DOWN}, {"slow-leader", HEALTH_WEAKEN_HANDOVER},
        {"reach", HEALTH_WEAKEN_REACH},         {"comparison", HEALTH_WEAKEN_COMPARISON},
        {"patience", HEALTH_WEAKEN_PATIENCE},   {"shunning", HEALTH_WEAKEN_SHUNNING},
        {"lagging", HEALTH_WEAKEN_LAGGING},     {"absence", HEALTH_WEAKEN_ABSENCE},
    };
    return world_find_rule(rules, sizeof rules / sizeof rules[0], name);
}

/* --- faults --- */

/* A stalled lane starts no job, so a power failure loses the work of those that wait. */
static void stall(struct node *n, enum lane lane, uint64_t until_us)
{
    n->lane_free_us[lane] = until_us > n->lane_free_us[lane] ? until_us : n->lane_free_us[lane];
}

static void degrade_links(struct node *n, struct fake_net_trouble trouble)
{
    for (size_t i = 0; i < n->world->node_count; i++) {
        if (i != n->number) {
            fake_net_degrade(n->world->net, n->number, i, trouble);
            fake_net_degrade(n->world->net, i, n->number, trouble);
        }
    }
}

/* Stalls and slow syncs end by themselves at 'until_us'. */
static void infect(struct node *n, struct node *other, const struct episode *e, uint64_t until_us)
{
    static const enum lane other_lanes[] = {LANE_POOL, LANE_READ, LANE_ARCHIVE, LANE_TIER,
                                            LANE_COLD};
    struct world *w = n->world;
    bool is_outbound = random_chance(&w->random, 1, 2);
    world_say(w, "%s gets sickness %d, with %" PRIu64 " ms", n->name, (int)e->kind, e->ms);
    switch (e->kind) {
    case SICK_SLOW_SYNCS:
        n->sync_us = e->ms * WORLD_MS;
        n->sync_until_us = until_us;
        break;
    case SICK_LOG_STALL:
    case SICK_APPLY_STALL:
        stall(n, e->kind == SICK_LOG_STALL ? LANE_LOG : LANE_APPLY, until_us);
        break;
    case SICK_OTHER_STALL:
        stall(n, other_lanes[random_below(&w->random, sizeof other_lanes / sizeof *other_lanes)],
              until_us);
        break;
    case SICK_SLOW_LINKS:
        degrade_links(n, (struct fake_net_trouble){.delay_us = e->ms * WORLD_MS});
        break;
    case SICK_LOSSY_LINKS:
        degrade_links(n, (struct fake_net_trouble){.resend_us = e->ms * WORLD_MS,
                                                   .resends_per_million = LOSSES_PER_MILLION});
        break;
    case SICK_CUT_LINK:
    case SICK_ONE_WAY:
        CHECK(other != NULL);
        fake_net_block(w->net, n->number, other->number, e->kind == SICK_CUT_LINK || is_outbound,
                       w->now_us);
        fake_net_block(w->net, other->number, n->number, e->kind == SICK_CUT_LINK || !is_outbound,
                       w->now_us);
        break;
    case SICK_PAUSES:
        n->pause_period_us = e->ms * WORLD_MS;
        n->pauses_until_us = until_us;
        break;
    case SICK_KIND_COUNT:
        PANIC("no sickness");
    }
}

static uint64_t draw_ms(struct world *w, enum sickness_kind kind)
{
    if (kind == SICK_SLOW_SYNCS) {
        return random_between(&w->random, 150, random_chance(&w->random, 1, 2) ? 500 : 3000);
    }
    return kind == SICK_PAUSES ? random_between(&w->random, 100, 300)
                               : random_between(&w->random, 100, 200);
}

void sickness_strike(struct world *w)
{
    size_t number = random_below(&w->random, w->node_count);
    size_t kinds = w->node_count > 1 ? SICK_KIND_COUNT : SICK_SLOW_LINKS;
    struct episode e = {.kind = (enum sickness_kind)random_below(&w->random, kinds)};
    e.ms = draw_ms(w, e.kind);
    uint64_t seconds = random_between(&w->random, 1, random_chance(&w->random, 1, 10) ? 60 : 6);
    infect(&w->nodes[number], &w->nodes[(number + 1) % w->node_count], &e,
           w->now_us + (seconds * WORLD_SECOND));
}

void sickness_heal(struct world *w)
{
    fake_net_heal(w->net, w->now_us);
    for (size_t i = 0; i < w->node_count; i++) {
        struct node *n = &w->nodes[i];
        n->sync_until_us = 0;
        n->pauses_until_us = 0;
        for (size_t lane = 0; lane < LANE_COUNT; lane++) {
            n->lane_free_us[lane] =
                n->lane_free_us[lane] < w->now_us ? n->lane_free_us[lane] : w->now_us;
        }
    }
}

struct episode sickness_draw(struct world *w)
{
    static const enum sickness_victim victims[] = {
        SICK_LEADER,   SICK_LEADER,    SICK_LEADER,    SICK_LEADER,     SICK_FOLLOWER,
        SICK_FOLLOWER, SICK_ALL_DISKS, SICK_ALL_DISKS, SICK_ANY_LEADER, SICK_SURVIVOR};
    struct random *r = &w->random;
    struct episode e = {.victim = victims[random_below(r, sizeof victims / sizeof *victims)]};
    e.victim = w->node_count == 1 ? SICK_ALL_DISKS : e.victim;
    if (e.victim == SICK_LEADER || e.victim == SICK_FOLLOWER) {
        e.kind = (enum sickness_kind)random_below(r, SICK_KIND_COUNT);
    } else if (e.victim == SICK_ALL_DISKS && random_chance(r, 1, 2)) {
        e.kind = SICK_LOG_STALL;
    }
    /* With a dead node, an election needs the slow disk four times. */
    e.ms = e.victim == SICK_SURVIVOR ? random_between(r, 100, 300) : draw_ms(w, e.kind);
    e.length_ms = random_between(r, 8000, random_chance(r, 1, 20) ? 60000 : 12000);
    /* A slow survivor shares its lane with checkpoints, so one write can take seconds. */
    e.length_ms = e.victim == SICK_ANY_LEADER || e.victim == SICK_SURVIVOR ? 20000 : e.length_ms;
    e.ends_in_power_failure = w->power_fails && random_chance(r, 1, 3);
    return e;
}

/* --- checks --- */

static void object(struct watch *t, const char *format, ...) ERR_FORMAT(2, 3);

static void object(struct watch *t, const char *format, ...)
{
    if (t->verdict[0] != '\0') {
        return;
    }
    int size = snprintf(t->verdict, SICKNESS_VERDICT_SIZE,
                        "%" PRIu64 " ms into sickness %d of victim %d (%" PRIu64 " ms): ",
                        (t->world->now_us - t->began_us) / WORLD_MS, (int)t->episode->kind,
                        (int)t->episode->victim, t->episode->ms);
    va_list args;
    va_start(args, format);
    (void)vsnprintf(t->verdict + size, SICKNESS_VERDICT_SIZE - (size_t)size, format, args);
    va_end(args);
}

static bool has_one_sick_node(const struct watch *t)
{
    return t->episode->victim == SICK_LEADER || t->episode->victim == SICK_FOLLOWER;
}

/* A node that is slow but does not lag keeps its locks, and others wait for them. The verdict
 * depends on the delay, so it may go either way near the election timeout. */
static bool is_bounded(const struct watch *t, const struct probe *p)
{
    const struct episode *e = t->episode;
    bool is_cut = e->kind == SICK_CUT_LINK || e->kind == SICK_ONE_WAY;
    bool keeps_locks = e->kind == SICK_PAUSES || e->kind == SICK_SLOW_LINKS ||
                       e->kind == SICK_LOSSY_LINKS || (e->kind == SICK_SLOW_SYNCS && e->ms < 600);
    return has_one_sick_node(t) && (p->node != t->sick || is_cut) &&
           !(p->kind == PROBE_UPDATE && keeps_locks);
}

/* A stalled lane that no commit needs shows only when a checkpoint stops the applying. The node
 * cannot give up its locks before that, so their grace period begins then. */
static uint64_t onset_us(const struct watch *t, const struct probe *p)
{
    bool has_stopped = t->world->now_us > t->applied_us + (STOPPED_MS * WORLD_MS);
    return t->episode->kind == SICK_OTHER_STALL && p->kind == PROBE_UPDATE && has_stopped &&
                   t->applied_us > t->began_us
               ? t->applied_us
               : t->began_us;
}

static void follow_applying(struct watch *t)
{
    if (t->sick != NULL && t->sick->up &&
        member_applied_index(t->sick->member) != t->applied_index) {
        t->applied_index = member_applied_index(t->sick->member);
        t->applied_us = t->world->now_us;
    }
}

static void check_probe(struct watch *t, const struct probe *p, enum probe_event event)
{
    uint64_t now_us = t->world->now_us;
    uint64_t grace_us = onset_us(t, p) + (SICKNESS_GRACE_MS * WORLD_MS);
    uint64_t since_us = p->began_us > grace_us ? p->began_us : grace_us;
    bool is_late = p->began_us >= grace_us;
    bool may_fail = t->episode->victim != SICK_ALL_DISKS && !(is_late && is_bounded(t, p));
    if (event == PROBE_FAILED && !may_fail && now_us > t->began_us) {
        object(t, "%s at %s has failed: %s", probe_kind_name(p->kind), p->node->name,
               err_name(p->code));
    }
    if (p->step != PROBE_RESTING && is_bounded(t, p) &&
        now_us > since_us + (WAIT_MS_MAX * WORLD_MS)) {
        object(t, "%s at %s waits for over a second", probe_kind_name(p->kind), p->node->name);
    }
    if (event == PROBE_SUCCEEDED && is_late && p->kind == PROBE_WRITE && p->node != t->sick) {
        t->write_count++;
        t->quick_count += now_us - p->began_us <= QUICK_MS * WORLD_MS ? 1 : 0;
    }
}

static bool has_tried_to_hand_over(const struct world *w)
{
    bool has = false;
    for (size_t i = 0; i < w->node_count; i++) {
        has |= member_sickness(w->nodes[i].member).handover_count > 0;
    }
    return has;
}

/* If every leader gets sick, rule H4 lets each other voter lead once. */
static uint64_t leader_changes_max(const struct watch *t)
{
    if (t->episode->victim == SICK_ANY_LEADER) {
        return t->world->node_count - 1;
    }
    return t->episode->victim == SICK_ALL_DISKS ? 0 : LEADER_CHANGES_MAX;
}

static void check_end_of_episode(struct watch *t)
{
    const struct world *w = t->world;
    const struct episode *e = t->episode;
    uint64_t changes = w->counts.elections - t->elections_before;
    /* The round trips of a lossy link are mostly below the floor of a slow network. */
    bool must_be_quick = has_one_sick_node(t) && e->kind != SICK_LOSSY_LINKS;
    if (w->counts.fail_stops > 0) {
        object(t, "a node has exited");
    } else if (changes > leader_changes_max(t) && e->victim != SICK_SURVIVOR) {
        object(t, "the leader has changed %" PRIu64 " times", changes);
    } else if (e->victim == SICK_ALL_DISKS && has_tried_to_hand_over(w)) {
        object(t, "the leader has tried to hand over");
    } else if (must_be_quick && 2 * t->quick_count <= t->write_count) {
        object(t, "only %" PRIu64 " of %" PRIu64 " writes were quick", t->quick_count,
               t->write_count);
    } else if (e->victim == SICK_SURVIVOR && t->write_count == 0) {
        object(t, "no write has succeeded");
    }
}

/* --- an episode --- */

static struct node *find_leader(struct world *w)
{
    for (size_t i = 0; i < w->node_count; i++) {
        struct node *n = &w->nodes[i];
        struct member_status s = {0};
        if (n->up) {
            member_status_poll(n->member, &s);
        }
        if (s.replica.role == REPLICA_LEADER || s.state == MEMBER_STANDALONE) {
            return n;
        }
    }
    return NULL;
}

static void follow_leader(struct watch *t)
{
    struct node *leader = find_leader(t->world);
    if (leader != NULL && leader != t->sick) {
        t->sick->sync_until_us = 0;
        t->sick = leader;
        infect(leader, NULL, t->episode, t->world->now_us + (FOR_EVER_S * WORLD_SECOND));
    }
}

static void watch_for(struct watch *t, uint64_t ms)
{
    struct world *w = t->world;
    uint64_t until_us = w->now_us + (ms * WORLD_MS);
    while (w->now_us < until_us && t->verdict[0] == '\0' && w->counts.fail_stops == 0) {
        for (size_t i = 0; i < w->node_count * PROBE_KIND_COUNT; i++) {
            struct probe *p = &t->probes[i / PROBE_KIND_COUNT][i % PROBE_KIND_COUNT];
            check_probe(t, p, probe_run(p));
        }
        world_run_for(w, STEP_MS * WORLD_MS);
        follow_applying(t);
        if (t->episode->victim == SICK_ANY_LEADER && t->sick != NULL) {
            follow_leader(t);
        }
    }
}

static void begin(struct watch *t)
{
    struct world *w = t->world;
    const struct episode *e = t->episode;
    struct node *leader = find_leader(w);
    if (leader == NULL) {
        world_fail(w, "a calm world has no leader");
    }
    t->began_us = w->now_us;
    t->elections_before = w->counts.elections;
    uint64_t until_us = w->now_us + (FOR_EVER_S * WORLD_SECOND);
    for (size_t i = 0; i < w->node_count && e->victim == SICK_ALL_DISKS; i++) {
        infect(&w->nodes[i], NULL, e, until_us);
    }
    if (e->victim == SICK_ALL_DISKS) {
        return;
    }
    CHECK(w->node_count > 1);
    size_t others = w->node_count - 1;
    bool leads = e->victim == SICK_LEADER || e->victim == SICK_ANY_LEADER ||
                 (e->victim == SICK_SURVIVOR && random_chance(&w->random, 1, 3));
    size_t sick = leader->number + (leads ? 0 : random_between(&w->random, 1, others));
    t->sick = &w->nodes[sick % w->node_count];
    t->other = &w->nodes[(sick + random_between(&w->random, 1, others)) % w->node_count];
    infect(t->sick, t->other, e, until_us);
    if (e->victim == SICK_SURVIVOR) {
        node_crash(t->other, false);
    }
}

static void end(struct watch *t)
{
    struct world *w = t->world;
    for (size_t i = 0; i < w->node_count * PROBE_KIND_COUNT; i++) {
        probe_stop(&t->probes[i / PROBE_KIND_COUNT][i % PROBE_KIND_COUNT]);
    }
    for (size_t i = 0; i < w->node_count; i++) {
        struct node *n = &w->nodes[i];
        if (n->up && t->episode->ends_in_power_failure && (t->sick == NULL || t->sick == n)) {
            node_crash(n, true);
            w->counts.crashes++;
            w->counts.power_failures++;
        }
        if (!n->up) {
            node_start(n);
        }
    }
    sickness_heal(w);
}

bool sickness_play(struct world *w, const struct episode *episode,
                   char verdict[SICKNESS_VERDICT_SIZE])
{
    CHECK(w->calm);
    CHECK(w->replica_count == 0);
    struct watch t = {
        .world = w, .episode = episode, .began_us = UINT64_MAX / 2, .verdict = verdict};
    verdict[0] = '\0';
    w->end_us = UINT64_MAX / 2; /* the clients go on until world_run() */
    world_run_for(w, WARM_MS * WORLD_MS);
    for (size_t i = 0; i < w->node_count * PROBE_KIND_COUNT; i++) {
        t.probes[i / PROBE_KIND_COUNT][i % PROBE_KIND_COUNT] =
            (struct probe){.node = &w->nodes[i / PROBE_KIND_COUNT],
                           .kind = (enum probe_kind)(i % PROBE_KIND_COUNT)};
    }
    watch_for(&t, random_between(&w->random, 500, 1500));
    begin(&t);
    watch_for(&t, episode->length_ms);
    if (episode->victim == SICK_ALL_DISKS && !episode->ends_in_power_failure) {
        sickness_heal(w); /* the disks do not report their recovery at the same time */
        watch_for(&t, SICKNESS_GRACE_MS);
    }
    check_end_of_episode(&t);
    end(&t);
    w->counts.episodes++;
    w->counts.sick_leader_changes += w->counts.elections - t.elections_before;
    return verdict[0] == '\0';
}
