/* SPDX-License-Identifier: Apache-2.0 */
/* The state machine that orders and retries the batches of an import. import_window.h states its
 * rules. */
#include "cli/import/import_window.h"

#include <stdlib.h>

#include "base/backoff.h"
#include "base/check.h"
#include "base/limits.h"
#include "base/sorted.h"
#include "cli/client/retry.h"
#include "proto/tidemark/v1/data.pb-c.h"

/* An attempt times out after a multiple of the recent latency, so that a hung leader is abandoned
 * early but a slow disk causes no retries. The timeout doubles for each further node, which reports
 * by itself when a new leader is elected. */
enum { ATTEMPT_MS_MIN = 300, ATTEMPT_MS_MAX = 10000, ATTEMPT_LATENCIES = 8, LATE_MAX = 6 };

_Static_assert(WINDOW_BATCHES_MAX <= LIMIT_SESSION_ANSWERS / 2,
               "the state remembers the answer to every sequence that is open");
_Static_assert(WINDOW_BATCHES_MAX <= 32, "a bit for each batch");

static const unsigned allowed[] = {
    [WINDOW_OPEN] = 1U << WINDOW_SESSION_LOST | 1U << WINDOW_FAILED,
    [WINDOW_SESSION_LOST] = 1U << WINDOW_SESSION_NEEDED | 1U << WINDOW_FAILED,
    [WINDOW_SESSION_NEEDED] = 1U << WINDOW_OPEN | 1U << WINDOW_FAILED,
    [WINDOW_FAILED] = 0,
};

static void set_state(struct import_window *w, enum window_state next)
{
    CHECK((allowed[w->state] & 1U << next) != 0);
    w->state = next;
}

/* Fails the window with an unknown outcome, unless it has already failed. */
static void fail_in_doubt(struct import_window *w, const char *cause)
{
    if (w->state != WINDOW_FAILED) {
        (void)err_set(&w->failure, ERR_UNKNOWN_OUTCOME, "%s; run the import again", cause);
        set_state(w, WINDOW_FAILED);
    }
}

uint64_t import_window_sequence_open(const struct import_window *w)
{
    uint64_t lowest = w->sequence_last + 1;
    for (unsigned i = 0; i < w->count; i++) {
        if (w->batches[i]->sequence != 0 && w->batches[i]->sequence < lowest) {
            lowest = w->batches[i]->sequence;
        }
    }
    return lowest;
}

static bool has_sequence(const struct import_window *w)
{
    return w->sequence_last + 1 - import_window_sequence_open(w) < WINDOW_BATCHES_MAX;
}

bool import_window_has_room(const struct import_window *w)
{
    return w->state == WINDOW_OPEN && w->count < w->count_max && has_sequence(w);
}

/* --- keys --- */

static bool share_a_key(const struct window_batch *a, const struct window_batch *b)
{
    size_t i = 0;
    size_t j = 0;
    while (i < a->key_count && j < b->key_count && a->keys[i] != b->keys[j]) {
        if (a->keys[i] < b->keys[j]) {
            i++;
        } else {
            j++;
        }
    }
    return i < a->key_count && j < b->key_count;
}

void import_window_add(struct import_window *w, struct window_batch *b)
{
    CHECK(import_window_has_room(w));
    CHECK(w->count < WINDOW_BATCHES_MAX);
    if (b->key_count > 0) {
        qsort(b->keys, b->key_count, sizeof *b->keys, sorted_compare_u64);
    }
    for (unsigned i = 0; i < w->count; i++) {
        if (share_a_key(w->batches[i], b)) {
            b->waits_for |= 1U << i;
        }
    }
    w->batches[w->count++] = b;
}

/* --- sending --- */

struct window_batch *import_window_next(struct import_window *w, uint64_t now_ms, uint64_t *wake_ms)
{
    *wake_ms = UINT64_MAX;
    for (unsigned i = 0; i < w->count && w->state == WINDOW_OPEN; i++) {
        struct window_batch *b = w->batches[i];
        if (b->is_sent || b->waits_for != 0 || (b->sequence == 0 && !has_sequence(w))) {
            continue;
        }
        if (b->due_ms <= now_ms) {
            if (b->sequence == 0) {
                b->sequence = ++w->sequence_last;
            }
            CHECK(b->sequence - import_window_sequence_open(w) < WINDOW_BATCHES_MAX);
            b->is_sent = true;
            b->attempts++;
            b->sent_ms = now_ms;
            return b;
        }
        if (b->due_ms < *wake_ms) {
            *wake_ms = b->due_ms;
        }
    }
    return NULL;
}

uint64_t import_window_timeout_ms(const struct import_window *w, const struct window_batch *b)
{
    uint64_t usual = w->latency_us * ATTEMPT_LATENCIES / 1000;
    return backoff_pause(usual > ATTEMPT_MS_MIN ? usual : ATTEMPT_MS_MIN, ATTEMPT_MS_MAX, b->late);
}

/* --- outcomes of attempts --- */

/* Removes a batch from the window. Later batches move up by one position, and so do their bits in
 * waits_for. */
static void take_out(struct import_window *w, const struct window_batch *b)
{
    unsigned position = 0;
    while (w->batches[position] != b) {
        position++;
        CHECK(position < w->count);
    }
    uint32_t earlier = (1U << position) - 1;
    w->count--;
    for (unsigned i = position; i < w->count; i++) {
        struct window_batch *later = w->batches[i + 1];
        later->waits_for = (later->waits_for & earlier) | (later->waits_for >> 1 & ~earlier);
        w->batches[i] = later;
    }
}

/* Rule 5 of import_window.h: fail if a standalone node restarted after acknowledging unsynced
 * rows. */
static void note_durability(struct import_window *w, const struct window_end *end)
{
    if (w->unsafe && end->start != 0 && end->start != w->start) {
        fail_in_doubt(
            w,
            "the node restarted before it had synced all acknowledged rows, so some may be lost");
    }
    w->unsafe = w->unsafe || end->durability == TIDEMARK__V1__DURABILITY__MEMORY ||
                end->durability == TIDEMARK__V1__DURABILITY__FILE_SYSTEM;
    if (end->start != 0) {
        w->start = end->start;
    }
}

/* Rule 4 of import_window.h: once no attempt is in flight, decides whether the import can continue
 * in a new session. */
static void settle_lost_session(struct import_window *w)
{
    bool uncertain = false;
    for (unsigned i = 0; i < w->count; i++) {
        if (w->batches[i]->is_sent) {
            return;
        }
        uncertain = uncertain || w->batches[i]->uncertain;
    }
    if (uncertain) {
        fail_in_doubt(
            w, "the cluster no longer has this import's session, so it is unknown whether the "
               "unacknowledged rows are stored");
    } else if (w->unsafe) {
        fail_in_doubt(
            w,
            "the cluster lost this import's session before all acknowledged rows were synced, so "
            "some may be lost");
    } else {
        set_state(w, WINDOW_SESSION_NEEDED);
    }
}

static void plan_retry(struct import_window *w, struct window_batch *b,
                       const struct window_end *end, uint64_t now_ms)
{
    b->failures++;
    if (end->status == GRPC_DEADLINE_EXCEEDED && b->late < LATE_MAX) {
        b->late++;
    }
    b->due_ms = now_ms + (end->leader_named && b->failures == 1 ? 0 : retry_delay_ms(b->failures));
    if (end->session_unknown) {
        if (w->state == WINDOW_OPEN) {
            set_state(w, WINDOW_SESSION_LOST);
        }
    } else if (retry_may_have_happened(end->status, end->no_effect)) {
        b->uncertain = true;
    } else if (end->status == GRPC_RESOURCE_EXHAUSTED && !b->uncertain) {
        /* Retry as a new request. The session would repeat the out-of-space error even after space
         * is freed. */
        b->sequence = 0;
    }
}

bool import_window_ended(struct import_window *w, struct window_batch *b,
                         const struct window_end *end, uint64_t now_ms)
{
    CHECK(b->is_sent);
    b->is_sent = false;
    enum retry_verdict verdict = retry_judge(end->status);
    if (verdict == RETRY_DONE) {
        CHECK(now_ms >= b->sent_ms);
        w->latency_us = (w->latency_us * 7 + (now_ms - b->sent_ms) * 1000) / 8;
        take_out(w, b);
        note_durability(w, end);
    } else if (verdict != RETRY_NEVER) {
        plan_retry(w, b, end, now_ms);
    } else if (w->state != WINDOW_FAILED) {
        (void)err_set(&w->failure, grpc_status_to_err(end->status), "%s: %s",
                      grpc_status_name(end->status), end->message);
        set_state(w, WINDOW_FAILED);
    }
    if (w->state == WINDOW_SESSION_LOST) {
        settle_lost_session(w);
    }
    return verdict == RETRY_DONE;
}

void import_window_renewed(struct import_window *w)
{
    set_state(w, WINDOW_OPEN);
    w->sequence_last = 0;
    for (unsigned i = 0; i < w->count; i++) {
        w->batches[i]->sequence = 0;
        w->batches[i]->due_ms = 0;
    }
}
