/* SPDX-License-Identifier: Apache-2.0 */
/* Blocking steps for scripted tiering tests, and the closing scenario of each random seed. */
#include "sim/tier/tier_script.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/member/member_internal.h"
#include "sim/tier/tier_copies.h"

enum { STEP_MS = 10, RETRY_MS = 100, WAIT_SECONDS_MAX = 40 };
enum { OUTAGE_WRITES = 5, OUTAGE_CHECKPOINTS = 2 };

/* --- time --- */

static void step(struct world *w)
{
    struct world *first = w->tiering->parent != NULL ? w->tiering->parent : w;
    world_run_for(first, STEP_MS * WORLD_MS);
    if (first->tiering->copy != NULL) {
        world_run_for(first->tiering->copy, STEP_MS * WORLD_MS);
    }
}

static void say_status(const struct node *n)
{
    struct member_tier_status s;
    member_tier_status(n->member, &s);
    world_say(n->world,
              "%s: checkpoint %" PRIu64 " due %" PRIu64 " uploading %" PRIu64 " cold %" PRIu64
              " unverified %" PRIu64 " to thaw %" PRIu64 " thawed %" PRIu64 " retired %" PRIu64
              " released %" PRIu64 "; blocked: %s | %s | %s; %s",
              n->name, member_status(n->member).checkpoint_index, s.due.count, s.uploading.count,
              s.cold.count, s.unverified.count, s.due_thaw.count, s.thawed.count, s.retired.count,
              s.released.count, s.blockers[TIER_COOLING].text, s.blockers[TIER_THAWING].text,
              s.blockers[TIER_DELETING].text, member_status(n->member).message);
}

void tier_script_wait(struct world *w, uint64_t since_us, const char *what)
{
    if (w->now_us > since_us + (WAIT_SECONDS_MAX * WORLD_SECOND)) {
        w->verbose = true;
        for (size_t i = 0; i < w->node_count; i++) {
            if (w->nodes[i].up) {
                say_status(&w->nodes[i]);
            }
        }
        world_fail(w, "waited %d s for %s", WAIT_SECONDS_MAX, what);
    }
    step(w);
}

void tier_script_pass(struct world *w, uint64_t ms)
{
    for (uint64_t passed_ms = 0; passed_ms < ms; passed_ms += STEP_MS) {
        step(w);
    }
}

void tier_script_pass_claims(struct world *w)
{
    tier_script_pass(w, (uint64_t)3 * TIERING_CLAIM_COUNT * TIERING_CLAIM_MS);
}

struct node *tier_script_leader(struct world *w)
{
    for (uint64_t since_us = w->now_us;; tier_script_wait(w, since_us, "a leader")) {
        for (size_t i = 0; i < w->node_count; i++) {
            if (node_is_serving(&w->nodes[i]) && member_may_propose(w->nodes[i].member)) {
                return &w->nodes[i];
            }
        }
    }
}

struct member_tier_status tier_script_status(struct world *w)
{
    struct member_tier_status s;
    member_tier_status(tier_script_leader(w)->member, &s);
    return s;
}

/* --- statements --- */

const struct connection_result *tier_script_await(struct world *w, enum tier_role role)
{
    const struct tier_client *c = &w->tiering->clients->of[role];
    for (uint64_t since_us = w->now_us; c->is_asking || connection_is_busy(c->connection);) {
        tier_script_wait(w, since_us, "an answer");
    }
    return connection_result(c->connection);
}

void tier_script_connect(struct world *w, enum tier_role role)
{
    struct tier_clients *c = w->tiering->clients;
    (void)tier_script_await(w, role);
    for (uint64_t since_us = w->now_us; !connection_is_connected(c->of[role].connection);) {
        tier_script_wait(w, since_us, "a connection");
        tier_clients_connect(c, role, tier_script_leader(w));
        (void)tier_script_await(w, role);
    }
}

/* Waits for a statement and returns whether it succeeded. After an error it pauses, so that the
 * caller can retry. */
static bool succeeds(struct world *w, enum tier_role role, uint64_t since_us)
{
    const struct connection_result *r = tier_script_await(w, role);
    if (r->state[0] == '\0') {
        return true;
    }
    char what[sizeof r->message + 64];
    (void)snprintf(what, sizeof what, "a statement that fails with %s %s", r->state, r->message);
    tier_script_wait(w, since_us, what);
    tier_script_pass(w, RETRY_MS);
    return false;
}

void tier_script_run(struct world *w, const char *text)
{
    uint64_t since_us = w->now_us;
    do {
        tier_script_connect(w, TIER_ADMIN);
        tier_clients_send(w->tiering->clients, TIER_ADMIN, text);
    } while (!succeeds(w, TIER_ADMIN, since_us));
}

void tier_script_change(struct world *w, struct tier_change change)
{
    uint64_t since_us = w->now_us;
    do {
        tier_script_connect(w, TIER_WRITER);
        tier_clients_change(w->tiering->clients, change);
    } while (!succeeds(w, TIER_WRITER, since_us));
}

void tier_script_read(struct world *w)
{
    for (unsigned table = 0; table < TIER_TABLES; table++) {
        uint64_t since_us = w->now_us;
        do {
            tier_script_connect(w, TIER_READER);
            tier_clients_read(w->tiering->clients, table);
        } while (!succeeds(w, TIER_READER, since_us));
    }
}

void tier_script_erase(struct world *w)
{
    for (unsigned table = 0; table < TIER_TABLES; table++) {
        tier_script_change(w, (struct tier_change){.effect = TIER_DELETE,
                                                   .table = table,
                                                   .key = TIER_ALL_KEYS,
                                                   .slot_count = TIER_SLOTS});
    }
    tier_script_run(w, "VACUUM (COLD)");
    for (uint64_t since_us = w->now_us; tier_script_status(w).cold.count > 0;) {
        tier_script_wait(w, since_us, "the end of the cold parts");
    }
}

void tier_script_wait_for_deletion(struct world *w)
{
    for (uint64_t since_us = w->now_us;; tier_script_wait(w, since_us, "the deletion of keys")) {
        struct member_tier_status s = tier_script_status(w);
        if (s.retired.count + s.released.count == 0) {
            return;
        }
        if (s.foreign_claim_count > 0 && w->tier_counts.clones + w->tier_counts.salvages > 0) {
            char text[64];
            (void)snprintf(text, sizeof text, "SELECT tier_dismiss_claim('%016" PRIx64 "')",
                           s.foreign_claims[0]);
            tier_script_connect(w, TIER_ADMIN);
            w->tiering->clients->dismissed_claim = s.foreign_claims[0];
            tier_clients_send(w->tiering->clients, TIER_ADMIN, text);
            (void)tier_script_await(w, TIER_ADMIN);
            w->tiering->clients->dismissed_claim = 0;
        }
    }
}

/* --- the end of a seed --- */

/* Whether the voters have a checkpoint after 'index'. A minority may instead be waiting for the
 * file of a thawed part (rules O7 and O14). */
static bool have_checkpointed(const struct world *w, uint64_t index)
{
    size_t stalled_count = 0;
    for (size_t i = w->replica_count; i < w->node_count; i++) {
        const struct node *n = &w->nodes[i];
        if (n->checkpoint_index > index) {
            continue;
        }
        if (!n->up || !tier_fetch_stalls_checkpoint(n->member)) {
            return false;
        }
        stalled_count++;
    }
    return 2 * stalled_count < w->node_count - w->replica_count;
}

static void wait_for_checkpoints(struct world *w)
{
    uint64_t index = w->tiering->ledger->index_max;
    for (uint64_t since_us = w->now_us; !have_checkpointed(w, index);) {
        tier_script_wait(w, since_us, "a checkpoint during an outage");
    }
}

static void play_outage(struct world *w)
{
    struct tiering *t = w->tiering;
    uint64_t count = t->clients->current_count + OUTAGE_WRITES;
    tier_bucket_set_down(t->bucket, true);
    for (unsigned i = 0; i < OUTAGE_CHECKPOINTS; i++) {
        wait_for_checkpoints(w);
    }
    for (uint64_t since_us = w->now_us; t->clients->current_count < count;) {
        tier_script_wait(w, since_us, "writes during an outage");
    }
    tier_bucket_set_down(t->bucket, false);
}

static void wait_for_rest(struct world *w)
{
    w->tiering->clients->is_drawing = false;
    for (uint64_t since_us = w->now_us; !tier_clients_are_idle(w->tiering->clients) ||
                                        !check_is_converged(w) || tiering_has_damage(w);) {
        tier_script_wait(w, since_us, "the repairs, and all nodes and clients to rest");
    }
}

/* Makes a part go cold and reads the tables. It first writes an old row, because all earlier rows
 * may have expired while there was no majority. */
static void cool_and_read(struct world *w)
{
    unsigned old_slot = tier_slot_now(w) - (2 * WORLD_TIER_SPEED / TIER_SLOT_S);
    tier_script_change(w, (struct tier_change){.slot = old_slot, .slot_count = 1, .a = 1, .b = 1});
    uint64_t since_us = w->now_us;
    do {
        tier_script_wait(w, since_us, "a cold part");
        tier_script_run(w, "SELECT tier_now()");
    } while (tier_script_status(w).cold.count == 0);
    tier_script_read(w);
}

static void play_copy(struct world *w)
{
    switch (w->seed % 16) {
    case 1:
        tier_copies_start_clone(w);
        tier_copies_drop_and_end(w);
        break;
    case 4:
        if (w->tier_counts.backups > 0) {
            tier_copies_play_restore(w);
        }
        break;
    case 6:
        tier_copies_play_salvage(w);
        break;
    case 11:
        tier_copies_play_borrowing(w);
        break;
    default:
        break;
    }
}

void tier_script_end_seed(struct world *w)
{
    struct tiering *t = w->tiering;
    if (t == NULL || w->calm) {
        return;
    }
    tier_bucket_heal(t->bucket);
    play_outage(w);
    tier_bucket_heal(t->bucket);
    wait_for_rest(w);
    cool_and_read(w);
    play_copy(w);
    tier_script_run(w, "VACUUM (COLD)");
    tier_script_wait_for_deletion(w);
    tier_backup_check(t->backup);
}
