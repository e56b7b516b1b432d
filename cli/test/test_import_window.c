/* SPDX-License-Identifier: Apache-2.0 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/random.h"
#include "cli/import/import_window.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "testkit/test.h"

static struct window_batch batches[64];
static uint64_t keys[64];

/* What the window has said when the attempt began. */
struct attempt {
    struct window_batch *batch;
    uint64_t sequence, sequence_open, timeout_ms;
    unsigned number;
};

static void add(struct import_window *w, int which, uint64_t key)
{
    keys[which] = key;
    batches[which] = (struct window_batch){.keys = &keys[which], .key_count = 1};
    import_window_add(w, &batches[which]);
}

static struct attempt next(struct import_window *w, uint64_t now)
{
    uint64_t wake = 0;
    struct window_batch *b = import_window_next(w, now, &wake);
    REQUIRE(b != NULL);
    return (struct attempt){b, b->sequence, import_window_sequence_open(w),
                            import_window_timeout_ms(w, b), b->attempts};
}

static uint64_t expect_none(struct import_window *w, uint64_t now)
{
    uint64_t wake = 0;
    EXPECT(import_window_next(w, now, &wake) == NULL);
    return wake;
}

/* Returns the batch if it is acknowledged. */
static void *end_with(struct import_window *w, const struct attempt *a, const struct window_end *e,
                      uint64_t now)
{
    return import_window_ended(w, a->batch, e, now) ? a->batch : NULL;
}

static void *end(struct import_window *w, const struct attempt *a, enum grpc_status status,
                 uint64_t now)
{
    return end_with(w, a, &(struct window_end){.status = status, .message = "why"}, now);
}

TEST(import_window, sends_several_batches_at_once)
{
    struct import_window *w = &(struct import_window){.count_max = 3};
    EXPECT(w->count == 0);
    for (int i = 0; i < 3; i++) {
        EXPECT(import_window_has_room(w));
        add(w, i, (uint64_t)i);
    }
    EXPECT(!import_window_has_room(w));
    for (int i = 0; i < 3; i++) {
        struct attempt a = next(w, 0);
        EXPECT(a.batch == &batches[i]);
        EXPECT_UINT(a.sequence, (uint64_t)i + 1);
        EXPECT_UINT(a.sequence_open, 1);
        EXPECT_UINT(a.number, 1);
    }
    EXPECT_UINT(expect_none(w, 0), UINT64_MAX);
}

TEST(import_window, holds_a_batch_that_overrides_an_open_one)
{
    struct import_window *w = &(struct import_window){.count_max = 4};
    add(w, 0, 7);
    add(w, 1, 8);
    add(w, 2, 7);
    add(w, 3, 7);
    struct attempt first = next(w, 0);
    struct attempt second = next(w, 0);
    EXPECT(second.batch == &batches[1]);
    EXPECT_UINT(expect_none(w, 0), UINT64_MAX);
    EXPECT(end(w, &second, GRPC_OK, 0) == &batches[1]);
    EXPECT_UINT(expect_none(w, 0), UINT64_MAX);
    EXPECT(end(w, &first, GRPC_OK, 0) == &batches[0]);
    struct attempt third = next(w, 0);
    EXPECT(third.batch == &batches[2]);
    EXPECT_UINT(third.sequence_open, 3);
    EXPECT_UINT(expect_none(w, 0), UINT64_MAX);
    EXPECT(end(w, &third, GRPC_OK, 0) == &batches[2]);
    EXPECT(next(w, 0).batch == &batches[3]);
}

TEST(import_window, a_retry_has_the_same_request_id_and_waits_a_little)
{
    struct import_window *w = &(struct import_window){.count_max = 4};
    add(w, 0, 1);
    struct attempt a = next(w, 1000);
    EXPECT(end(w, &a, GRPC_UNAVAILABLE, 1000) == NULL);
    EXPECT_UINT(expect_none(w, 1000), 1010);
    struct attempt b = next(w, 1010);
    EXPECT_UINT(b.sequence, a.sequence);
    EXPECT_UINT(b.number, 2);
    EXPECT(end(w, &b, GRPC_ABORTED, 1020) == NULL);
    EXPECT_UINT(expect_none(w, 1020), 1040);
}

/* The cluster repeats what it has answered: there may be room by now. */
TEST(import_window, a_batch_that_found_no_room_is_a_new_request)
{
    static const struct window_end full = {
        .status = GRPC_RESOURCE_EXHAUSTED, .no_effect = true, .message = ""};
    for (int uncertain = 0; uncertain < 2; uncertain++) {
        struct import_window *w = &(struct import_window){.count_max = 4};
        add(w, 0, 1);
        struct attempt a = next(w, 0);
        if (uncertain != 0) { /* it may have taken effect, and must not again */
            EXPECT(end(w, &a, GRPC_DEADLINE_EXCEEDED, 0) == NULL);
            a = next(w, 100);
        }
        uint64_t before = a.sequence;
        EXPECT(end_with(w, &a, &full, 100) == NULL);
        a = next(w, 1000);
        EXPECT_UINT(a.sequence, before + (uncertain != 0 ? 0 : 1));
        EXPECT_UINT(a.sequence_open, a.sequence);
        EXPECT(end(w, &a, GRPC_OK, 1000) == &batches[0]);
    }
}

/* For however long: what waits for it must not keep it from being sent. */
TEST(import_window, no_room_can_last)
{
    static const struct window_end full = {
        .status = GRPC_RESOURCE_EXHAUSTED, .no_effect = true, .message = ""};
    struct import_window *w = &(struct import_window){.count_max = 4};
    add(w, 0, 1);
    add(w, 1, 1);
    for (uint64_t i = 0; i < 10 * WINDOW_BATCHES_MAX; i++) {
        struct attempt a = next(w, i * 1000);
        EXPECT(end_with(w, &a, &full, i * 1000) == NULL);
    }
    struct attempt a = next(w, 1000000);
    EXPECT(end(w, &a, GRPC_OK, 1000000) == &batches[0]);
}

TEST(import_window, a_named_leader_is_asked_at_once_but_only_the_first_time)
{
    struct import_window *w = &(struct import_window){.count_max = 4};
    add(w, 0, 1);
    struct window_end named = {.status = GRPC_UNAVAILABLE, .leader_named = true, .message = ""};
    struct attempt a = next(w, 5);
    EXPECT(end_with(w, &a, &named, 5) == NULL);
    a = next(w, 5);
    EXPECT(end_with(w, &a, &named, 5) == NULL);
    EXPECT_UINT(expect_none(w, 5), 25);
}

TEST(import_window, waits_longer_for_answers_that_come_late)
{
    struct import_window *w = &(struct import_window){.count_max = 1};
    add(w, 0, 1);
    uint64_t before = 0;
    for (int i = 0; i < 12; i++) {
        struct attempt a = next(w, (uint64_t)i * 100000);
        EXPECT(i > 0 || a.timeout_ms == 300);
        EXPECT(a.timeout_ms >= before);
        EXPECT(a.timeout_ms <= 10000);
        before = a.timeout_ms;
        EXPECT(end(w, &a, GRPC_DEADLINE_EXCEEDED, (uint64_t)i * 100000) == NULL);
    }
    EXPECT_UINT(before, 10000);
}

TEST(import_window, a_slow_cluster_is_given_more_time)
{
    struct import_window *w = &(struct import_window){.count_max = 1};
    for (uint64_t i = 0; i < 100; i++) {
        add(w, 0, 1);
        struct attempt a = next(w, i * 10000);
        EXPECT(end(w, &a, GRPC_OK, i * 10000 + 500) == &batches[0]);
    }
    add(w, 0, 1);
    struct attempt a = next(w, 2000000);
    EXPECT(a.timeout_ms > 3900);
    EXPECT(a.timeout_ms <= 4000);
}

/* A batch that fails again and again must not see its answer forgotten. */
TEST(import_window, a_stuck_batch_stops_new_ones_before_its_answer_can_be_forgotten)
{
    struct import_window *w = &(struct import_window){.count_max = 2};
    add(w, 0, 0);
    struct attempt stuck = next(w, 0);
    unsigned passed = 0;
    while (import_window_has_room(w)) {
        add(w, 1, 1000 + passed);
        struct attempt a = next(w, 0);
        EXPECT_UINT(a.sequence_open, stuck.sequence);
        EXPECT(end(w, &a, GRPC_OK, 0) != NULL);
        passed++;
        REQUIRE(passed < 100);
    }
    EXPECT_UINT(passed, WINDOW_BATCHES_MAX - 1);
    EXPECT(end(w, &stuck, GRPC_OK, 0) == &batches[0]);
    EXPECT(import_window_has_room(w));
}

TEST(import_window, a_refusal_ends_the_import)
{
    struct import_window *w = &(struct import_window){.count_max = 2};
    add(w, 0, 1);
    add(w, 1, 2);
    struct attempt a = next(w, 0);
    EXPECT(w->state != WINDOW_FAILED);
    EXPECT(end(w, &a, GRPC_INVALID_ARGUMENT, 0) == NULL);
    EXPECT(w->state == WINDOW_FAILED);
    EXPECT_STR(w->failure.text, "INVALID_ARGUMENT: why");
    EXPECT_INT(w->failure.code, ERR_INVALID);
    EXPECT(!import_window_has_room(w));
    EXPECT_UINT(expect_none(w, 99999), UINT64_MAX);
    REQUIRE_UINT(w->count, 2);
    EXPECT(w->batches[0] == &batches[0]);
    EXPECT(w->batches[1] == &batches[1]);
}

static void forget(struct import_window *w, const struct attempt *a)
{
    struct window_end e = {.status = GRPC_ABORTED, .session_unknown = true, .message = "forgotten"};
    EXPECT(end_with(w, a, &e, 0) == NULL);
}

TEST(import_window, a_forgotten_session_is_replaced_when_nothing_is_uncertain)
{
    struct import_window *w = &(struct import_window){.count_max = 3};
    add(w, 0, 1);
    struct attempt done = next(w, 0);
    add(w, 1, 2);
    add(w, 2, 3);
    struct attempt a = next(w, 0);
    EXPECT(end(w, &done, GRPC_OK, 0) != NULL);
    forget(w, &a);
    EXPECT(w->state == WINDOW_SESSION_NEEDED);
    EXPECT(!import_window_has_room(w));
    import_window_renewed(w);
    EXPECT(w->state != WINDOW_FAILED);
    a = next(w, 0);
    EXPECT(a.batch == &batches[1]);
    EXPECT_UINT(a.sequence, 1);
    a = next(w, 0);
    EXPECT(a.batch == &batches[2]);
    EXPECT_UINT(a.sequence, 2);
}

TEST(import_window, a_forgotten_session_ends_the_import_when_rows_were_on_no_disk)
{
    struct import_window *w = &(struct import_window){.count_max = 3};
    struct window_end unsafe = {
        .status = GRPC_OK, .durability = TIDEMARK__V1__DURABILITY__FILE_SYSTEM, .message = ""};
    add(w, 0, 1);
    struct attempt a = next(w, 0);
    EXPECT(end_with(w, &a, &unsafe, 0) == &batches[0]);
    add(w, 1, 2);
    a = next(w, 0);
    EXPECT(end(w, &a, GRPC_OK, 0) == &batches[1]); /* the level was raised meanwhile */
    add(w, 2, 3);
    a = next(w, 0);
    forget(w, &a);
    EXPECT(w->state == WINDOW_FAILED);
    EXPECT_INT(w->failure.code, ERR_UNKNOWN_OUTCOME);
}

static void *acknowledge(struct import_window *w, int which, int durability, uint64_t start)
{
    struct window_end end = {
        .status = GRPC_OK, .durability = durability, .start = start, .message = ""};
    add(w, which, (uint64_t)which);
    struct attempt a = next(w, 0);
    return end_with(w, &a, &end, 0);
}

/* The session can be older than the rows, and survive them. */
TEST(import_window, a_new_start_ends_the_import_when_rows_were_on_no_disk)
{
    enum { FLUSH = TIDEMARK__V1__DURABILITY__FILE_SYSTEM, SYNC = TIDEMARK__V1__DURABILITY__DISK };
    struct import_window *w = &(struct import_window){.count_max = 3};
    EXPECT(acknowledge(w, 0, SYNC, 7) == &batches[0]);
    EXPECT(acknowledge(w, 1, FLUSH, 8) == &batches[1]); /* all before it was on disk */
    EXPECT(acknowledge(w, 2, FLUSH, 8) == &batches[2]);
    EXPECT(w->state != WINDOW_FAILED);
    EXPECT(acknowledge(w, 3, SYNC, 9) == &batches[3]);
    EXPECT(w->state == WINDOW_FAILED);
    EXPECT_INT(w->failure.code, ERR_UNKNOWN_OUTCOME);
    EXPECT_CONTAINS(w->failure.text, "the node restarted");
}

TEST(import_window, a_forgotten_session_waits_for_what_is_still_out)
{
    struct import_window *w = &(struct import_window){.count_max = 3};
    add(w, 0, 1);
    add(w, 1, 2);
    struct attempt a = next(w, 0);
    struct attempt b = next(w, 0);
    forget(w, &a);
    EXPECT(w->state != WINDOW_SESSION_NEEDED);
    EXPECT(w->state != WINDOW_FAILED);
    EXPECT_UINT(expect_none(w, 99999), UINT64_MAX);
    EXPECT(end(w, &b, GRPC_OK, 0) == &batches[1]);
    EXPECT(w->state == WINDOW_SESSION_NEEDED);
}

TEST(import_window, a_forgotten_session_ends_the_import_when_an_answer_is_missing)
{
    struct import_window *w = &(struct import_window){.count_max = 3};
    add(w, 0, 1);
    struct attempt a = next(w, 0);
    EXPECT(end(w, &a, GRPC_UNAVAILABLE, 0) == NULL);
    a = next(w, 1000);
    forget(w, &a);
    EXPECT(w->state == WINDOW_FAILED);
    EXPECT_INT(w->failure.code, ERR_UNKNOWN_OUTCOME);
}

/* An attempt that no server ever had leaves nothing uncertain. */
TEST(import_window, an_attempt_that_was_never_processed_is_not_uncertain)
{
    struct import_window *w = &(struct import_window){.count_max = 3};
    add(w, 0, 1);
    struct attempt a = next(w, 0);
    struct window_end never = {.status = GRPC_UNAVAILABLE, .no_effect = true, .message = ""};
    EXPECT(end_with(w, &a, &never, 0) == NULL);
    a = next(w, 1000);
    forget(w, &a);
    EXPECT(w->state != WINDOW_FAILED);
    EXPECT(w->state == WINDOW_SESSION_NEEDED);
}

/* --- random worlds ---
 *
 * A cluster in miniature: one state that remembers answers as tsdb/state/sessions.h does,
 * a network that delays requests past their time-out, loses them, and loses answers. */

enum { KEYS = 40, ROWS = 3, BATCHES = 60, MESSAGES_MAX = 512, WORLDS = 150 };

struct model_batch {
    struct window_batch state; /* first */
    unsigned number;
    uint64_t keys[ROWS];
    unsigned applied;
    bool acknowledged;
    bool uncertain;   /* an attempt was left without an answer */
    unsigned waiting; /* the attempt that the client waits for; 0: none */
    uint64_t waits_until_ms;
};

struct message {
    bool there;
    struct model_batch *batch;
    uint64_t session, sequence, sequence_open;
    unsigned attempt;
    uint64_t arrives_ms;
    bool answer_lost;
};

struct world {
    struct random random;
    struct import_window window;
    uint64_t now_ms;
    uint64_t session; /* of the client */
    uint64_t known;   /* session that the state knows */
    uint64_t floor;
    uint64_t full_until_ms;
    bool answered[BATCHES * 64]; /* by sequence */
    bool refused[BATCHES * 64];  /* of them: there was no room */
    unsigned stored[KEYS];       /* number of the batch whose row is stored */
    struct model_batch batches[BATCHES];
    struct message messages[MESSAGES_MAX];
    unsigned attempts;
    bool forgets; /* sessions, now and then */
};

static void end_attempt(struct world *w, struct model_batch *b, const struct window_end *e)
{
    b->waiting = 0;
    if (import_window_ended(&w->window, &b->state, e, w->now_ms)) {
        EXPECT(!b->acknowledged);
        b->acknowledged = true;
    }
}

/* As the state judges a request; true: answered with OK. */
static bool apply(struct world *w, const struct message *m, bool *session_unknown)
{
    *session_unknown = m->session != w->known;
    if (*session_unknown) {
        return false;
    }
    if (m->sequence_open > w->floor + 1) {
        w->floor = m->sequence_open - 1;
    }
    if (m->sequence <= w->floor) {
        return false;
    }
    if (!w->answered[m->sequence]) {
        w->answered[m->sequence] = true;
        /* One that may have taken effect keeps its number, and is refused until the import ends. */
        bool heard = !m->answer_lost && m->batch->waiting == m->attempt && !m->batch->uncertain;
        w->refused[m->sequence] = heard && w->now_ms < w->full_until_ms;
    } else {
        return true;
    }
    if (!w->refused[m->sequence]) {
        m->batch->applied++;
        for (unsigned i = 0; i < ROWS; i++) {
            w->stored[m->batch->keys[i]] = m->batch->number;
        }
    }
    return true;
}

static void deliver(struct world *w, struct message *m)
{
    bool session_unknown = false;
    bool good = apply(w, m, &session_unknown);
    m->there = false;
    if (m->answer_lost || m->batch->waiting != m->attempt) {
        return;
    }
    bool refused = good && w->refused[m->sequence];
    struct window_end e = {
        .status = refused ? GRPC_RESOURCE_EXHAUSTED
                  : good  ? GRPC_OK
                          : GRPC_ABORTED,
        .no_effect = refused,
        .session_unknown = session_unknown,
        .message = "",
    };
    end_attempt(w, m->batch, &e);
}

static void send(struct world *w, struct model_batch *b)
{
    unsigned i = 0;
    while (w->messages[i].there) {
        i++;
        REQUIRE(i < MESSAGES_MAX);
    }
    unsigned attempt = ++w->attempts;
    b->waiting = attempt;
    b->waits_until_ms = w->now_ms + 20 + random_below(&w->random, 100);
    if (random_chance(&w->random, 1, 10)) {
        return; /* lost on the way */
    }
    w->messages[i] = (struct message){
        .there = true,
        .batch = b,
        .session = w->session,
        .sequence = b->state.sequence,
        .sequence_open = import_window_sequence_open(&w->window),
        .attempt = attempt,
        .arrives_ms =
            w->now_ms + random_below(&w->random, random_chance(&w->random, 1, 8) ? 900 : 15),
        .answer_lost = random_chance(&w->random, 1, 6),
    };
}

static void give_up_late(struct world *w)
{
    static const enum grpc_status statuses[] = {GRPC_DEADLINE_EXCEEDED, GRPC_UNAVAILABLE,
                                                GRPC_ABORTED, GRPC_INTERNAL};
    for (unsigned i = 0; i < BATCHES; i++) {
        struct model_batch *b = &w->batches[i];
        if (b->waiting != 0 && b->waits_until_ms <= w->now_ms) {
            struct window_end e = {.status = statuses[random_below(&w->random, 4)], .message = ""};
            b->uncertain = true;
            end_attempt(w, b, &e);
        }
    }
}

static void run_one_ms(struct world *w)
{
    w->now_ms++;
    for (unsigned i = 0; i < MESSAGES_MAX; i++) {
        if (w->messages[i].there && w->messages[i].arrives_ms <= w->now_ms) {
            deliver(w, &w->messages[i]);
        }
    }
    give_up_late(w);
    if (random_chance(&w->random, 1, 300)) {
        w->full_until_ms =
            w->now_ms + random_below(&w->random, random_chance(&w->random, 1, 10) ? 5000 : 60);
    }
    if (w->forgets && random_chance(&w->random, 1, 400)) {
        w->known = 0;
    }
    if (w->window.state == WINDOW_SESSION_NEEDED) {
        w->session++;
        w->known = w->session;
        w->floor = 0;
        memset(w->answered, 0, sizeof w->answered);
        memset(w->refused, 0, sizeof w->refused);
        import_window_renewed(&w->window);
    }
    uint64_t wake = 0;
    struct window_batch *due = import_window_next(&w->window, w->now_ms, &wake);
    while (due != NULL) {
        send(w, (struct model_batch *)due);
        due = import_window_next(&w->window, w->now_ms, &wake);
    }
}

struct outcome {
    bool whole; /* everything was acknowledged */
    bool wrong; /* a stored row is not the last of the file, or a batch took effect twice */
};

static struct outcome play(uint64_t seed, bool forgets, bool hold_back)
{
    struct world *w = mem_zalloc(sizeof *w);
    w->random = random_seeded(seed);
    w->window.count_max = 1 + (unsigned)random_below(&w->random, 8);
    w->session = 1;
    w->known = 1;
    w->forgets = forgets;
    unsigned want[KEYS] = {0};
    unsigned added = 0;
    struct outcome o = {.whole = true};
    while (added < BATCHES || w->window.count > 0) {
        if (w->window.state == WINDOW_FAILED) {
            EXPECT_INT(w->window.failure.code, ERR_UNKNOWN_OUTCOME);
            o.whole = false;
            break;
        }
        while (added < BATCHES && import_window_has_room(&w->window)) {
            struct model_batch *b = &w->batches[added];
            b->number = ++added;
            for (unsigned i = 0; i < ROWS; i++) {
                b->keys[i] = random_below(&w->random, KEYS);
                want[b->keys[i]] = b->number;
            }
            b->state = (struct window_batch){.keys = b->keys, .key_count = hold_back ? ROWS : 0};
            import_window_add(&w->window, &b->state);
        }
        run_one_ms(w);
        REQUIRE(w->now_ms < 1000 * 1000);
    }
    for (unsigned i = 0; i < 1000; i++) { /* what is still on its way */
        run_one_ms(w);
    }
    for (unsigned i = 0; i < BATCHES; i++) {
        o.wrong = o.wrong || (w->batches[i].acknowledged && w->batches[i].applied != 1) ||
                  w->batches[i].applied > 1;
    }
    o.wrong = o.wrong || (o.whole && memcmp(want, w->stored, sizeof want) != 0);
    mem_free(w);
    return o;
}

TEST(import_window, in_any_world_rows_are_stored_once_and_the_last_one_wins)
{
    for (uint64_t seed = 1; seed <= WORLDS; seed++) {
        struct outcome o = play(seed, false, true);
        EXPECT(o.whole);
        if (o.wrong) {
            (void)fprintf(stderr, "seed %" PRIu64 "\n", seed);
        }
        EXPECT(!o.wrong);
    }
}

TEST(import_window, a_world_that_forgets_sessions_loses_nothing_silently)
{
    unsigned whole = 0;
    for (uint64_t seed = 1; seed <= WORLDS; seed++) {
        struct outcome o = play(seed, true, true);
        whole += o.whole ? 1 : 0;
        if (o.wrong) {
            (void)fprintf(stderr, "seed %" PRIu64 "\n", seed);
        }
        EXPECT(!o.wrong);
    }
    EXPECT(whole > 0);
    EXPECT(whole < WORLDS);
}

/* The checker has teeth: the same worlds, without rule 1. */
TEST(import_window, without_holding_batches_back_an_older_row_wins)
{
    unsigned wrong = 0;
    for (uint64_t seed = 1; seed <= WORLDS; seed++) {
        wrong += play(seed, false, false).wrong ? 1 : 0;
    }
    EXPECT(wrong > WORLDS / 3);
}
