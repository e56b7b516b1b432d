/* SPDX-License-Identifier: Apache-2.0 */
/* Decides, for each sample from a sender of a high-availability pair, whether the other sender has
 * already delivered it. */
#include "ingest/metrics/metric_pairs.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/hash.h"
#include "ingest/metrics/pair_parts.h"
#include "ingest/metrics/series_notes.h"

enum { AHEAD_MS_MAX = 60 * 1000 }; /* a sample that is further in the future does not wait */
/* The growing time distance within which a sample's stored neighbors are searched. The first search
 * usually reads only memory. */
enum { REACH_MS_FIRST = 40 * 1000, REACH_FACTOR = 4, REACH_MS_MAX = 640 * 1000 };

_Static_assert(REACH_MS_MAX > 2 * METRIC_PAIRS_INTERVAL_MS_MAX, "two samples are within reach");

enum fate {
    DUPLICATE,
    UNDECIDED, /* the chosen sender may still deliver the sample */
    MISSING,   /* the chosen sender has not delivered the sample */
    ABANDONED, /* like MISSING, and the series stopped when the chosen sender stopped */
};

struct decision {
    struct metric_write *write;
    struct pair_choice choice;
    uint64_t sender_hash;
    bool is_unchecked[METRIC_SAMPLE_TABLE_COUNT];
    bool waits;
    bool has_abandoned;
};

/* --- the progress of the chosen sender --- */

static bool is_rival_silent(const struct decision *d)
{
    return d->write->now_ms - d->choice.rival.time_ms > METRIC_PAIRS_STALL_MS;
}

/* Whether a sample of that time from the chosen sender would have arrived by now. */
static bool is_overdue(const struct decision *d, int64_t time_ms)
{
    return time_ms + METRIC_PAIRS_MARGIN_MS <= d->choice.rival.reached_ms ||
           (is_rival_silent(d) && time_ms + METRIC_PAIRS_STALL_MS <= d->write->now_ms);
}

static int64_t lesser(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static bool is_next_overdue(const struct decision *d, int64_t last_ms, int64_t interval_ms)
{
    return is_overdue(d, lesser(last_ms, d->write->now_ms) + lesser(interval_ms, REACH_MS_MAX));
}

/* --- one sample --- */

/* These return the scrape interval observed before or after a sample, or 0 if that side has too few
 * samples. */
static int64_t interval_before(const struct pair_neighbors *n)
{
    return n->before_count > 1 ? n->before_ms[0] - n->before_ms[1] : 0;
}

static int64_t interval_after(const struct pair_neighbors *n)
{
    return n->after_count > 1 ? n->after_ms[1] - n->after_ms[0] : 0;
}

/* Returns whether a step is a single scrape interval, with 50 % tolerance. A missed scrape would
 * double it. */
static bool is_one_step(int64_t step_ms, int64_t interval_ms)
{
    return 2 * step_ms <= 3 * interval_ms;
}

static bool is_covered(const struct pair_neighbors *n, int64_t time_ms, bool is_stale)
{
    if (n->before_count == 0) {
        return false;
    }
    int64_t age_ms = time_ms - n->before_ms[0];
    if (is_stale && n->has_ended && is_one_step(age_ms, interval_before(n))) {
        return true;
    }
    int64_t step_ms = n->after_ms[0] - n->before_ms[0];
    return n->after_count > 0 &&
           (is_one_step(step_ms, interval_before(n)) || is_one_step(step_ms, interval_after(n)));
}

/* Classifies a sample that is later than all stored samples. The stored samples may come from both
 * senders, but two of any three share a sender. So three samples span at least one scrape
 * interval. */
static enum fate judge_last(const struct decision *d, const struct pair_neighbors *n,
                            int64_t time_ms)
{
    if (n->before_count == 0 || n->has_ended) {
        return MISSING;
    }
    int64_t span_ms = n->before_count > 1 ? time_ms - n->before_ms[1] : METRIC_PAIRS_INTERVAL_MS;
    if (n->before_count > 2) {
        span_ms = lesser(span_ms, n->before_ms[0] - n->before_ms[2]);
    }
    if (!is_next_overdue(d, n->before_ms[0], span_ms)) {
        return UNDECIDED;
    }
    return d->choice.rival.reached_ms < n->before_ms[0] + interval_before(n) ? ABANDONED : MISSING;
}

/* Classifies a sample that is earlier than all stored samples. It is a separate scrape, not a
 * duplicate, if it is about one interval earlier or more. */
static enum fate judge_first(const struct decision *d, const struct pair_neighbors *n,
                             int64_t time_ms)
{
    if (time_ms < d->choice.rival.since_ms) {
        return MISSING;
    }
    if (n->after_count == 1) {
        return is_next_overdue(d, n->after_ms[0], METRIC_PAIRS_INTERVAL_MS) ? MISSING : UNDECIDED;
    }
    return 10 * (n->after_ms[0] - time_ms) < 9 * interval_after(n) ? DUPLICATE : MISSING;
}

/* Classifies a sample between two stored samples whose distance is not known to be the normal
 * scrape interval. */
static enum fate judge_between(const struct decision *d, const struct pair_neighbors *n,
                               int64_t time_ms)
{
    int64_t step_ms = n->after_ms[0] - n->before_ms[0];
    if (n->after_count > 1) {
        return MISSING;
    }
    /* With only two stored samples, their distance counts as the normal interval if the second ends
     * the series, or if the chosen sender paused between them. */
    if (n->before_count == 1 && (n->ends_next || d->choice.rival.since_ms > time_ms) &&
        is_one_step(step_ms, METRIC_PAIRS_INTERVAL_MS)) {
        return DUPLICATE;
    }
    /* If samples of both senders were stored alternately, a normal interval looks like a gap.
     * Filling it would keep storing both senders forever, so wait for the next interval to
     * decide. */
    bool may_be_usual =
        n->before_count == 1 || 10 * llabs(time_ms - n->before_ms[1] - step_ms) < step_ms;
    return may_be_usual && !is_next_overdue(d, n->after_ms[0], step_ms) ? UNDECIDED : MISSING;
}

static enum fate judge_uncovered(const struct decision *d, const struct pair_neighbors *n,
                                 int64_t time_ms)
{
    if (d->choice.is_chosen || time_ms > d->write->now_ms + AHEAD_MS_MAX) {
        return MISSING;
    }
    if (!is_rival_silent(d) && !is_overdue(d, time_ms)) {
        return UNDECIDED;
    }
    if (n->before_count > 0 && n->before_ms[0] == time_ms) {
        return DUPLICATE;
    }
    if (n->after_count == 0) {
        return judge_last(d, n, time_ms);
    }
    return n->before_count == 0 ? judge_first(d, n, time_ms) : judge_between(d, n, time_ms);
}

static bool has_sample_after(const struct pair_neighbors *n, int64_t time_ms)
{
    return n->after_count > 0 ? n->after_ms[n->after_count - 1] > time_ms
                              : n->before_count > 0 && n->before_ms[0] > time_ms;
}

static uint64_t hash_note(const struct decision *d, const struct metric_write_row *row)
{
    return hash64(row->series->key) + d->sender_hash;
}

static enum err_code judge(const struct decision *d, struct pair_reader *r,
                           const struct metric_write_row *row, bool is_stale, enum fate *out,
                           struct err *e)
{
    struct pair_neighbors n;
    struct series_note own = {.time_ms = INT64_MIN};
    (void)series_notes_find(d->write->notes, hash_note(d, row), &own);
    for (int64_t reach_ms = REACH_MS_FIRST; reach_ms <= REACH_MS_MAX; reach_ms *= REACH_FACTOR) {
        if (pair_reader_find(r, row, reach_ms, &n, e) != ERR_OK) {
            return e->code;
        }
        if (own.time_ms >= row->time_ms - reach_ms && !has_sample_after(&n, own.time_ms)) {
            *out = MISSING;
            return ERR_OK;
        }
        if (is_covered(&n, row->time_ms, is_stale)) {
            *out = DUPLICATE;
            return ERR_OK;
        }
    }
    *out = judge_uncovered(d, &n, row->time_ms);
    return ERR_OK;
}

/* --- the request --- */

/* Returns whether a sample may be a duplicate. The chosen sender's samples can duplicate only those
 * of the previously chosen sender. */
static bool needs_check(const struct decision *d, const struct metric_write_row *row)
{
    return !d->choice.is_chosen || row->time_ms - METRIC_PAIRS_MARGIN_MS <= d->choice.others_ms;
}

/* Removes the duplicate samples of one table. Once a sample must wait, the remaining samples are
 * not checked. */
static enum err_code remove_duplicates(struct decision *d, struct pair_reader *r,
                                       enum metric_table table, struct err *e)
{
    struct metric_write_rows *rows = &d->write->tables[table];
    enum err_code code = ERR_OK;
    size_t kept = 0;
    for (size_t i = 0; i < rows->count; i++) {
        const struct metric_write_row *row = &rows->items[i];
        enum fate fate = MISSING;
        if (code == ERR_OK && !d->waits && needs_check(d, row)) {
            code = judge(d, r, row, metric_write_is_stale(table, row), &fate, e);
        }
        d->waits |= fate == UNDECIDED;
        d->has_abandoned |= fate == ABANDONED;
        if (fate != DUPLICATE) {
            rows->items[kept++] = *row;
        }
    }
    d->write->counts[table][WRITE_REASON_PAIR_DUPLICATE] += rows->count - kept;
    rows->count = kept;
    return code;
}

/* Remembers the newest sample that this sender stored in each series, so that later samples need
 * not wait in series that only this sender has. */
static void note_own_samples(const struct decision *d, const struct metric_write_rows *rows)
{
    for (size_t i = 0; i < rows->count; i++) {
        const struct metric_write_row *row = &rows->items[i];
        uint64_t hash = hash_note(d, row);
        struct series_note note;
        if (row->time_ms <= d->write->now_ms + AHEAD_MS_MAX &&
            (!series_notes_find(d->write->notes, hash, &note) || note.time_ms < row->time_ms)) {
            series_notes_put(d->write->notes, hash, (struct series_note){.time_ms = row->time_ms});
        }
    }
}

static void accept_samples(const struct decision *d)
{
    struct metric_write *w = d->write;
    if (d->choice.is_chosen || (d->has_abandoned && is_rival_silent(d))) {
        pair_choice_claim(&d->choice, w);
        return;
    }
    for (size_t i = 0; i < METRIC_SAMPLE_TABLE_COUNT; i++) {
        note_own_samples(d, &w->tables[i]);
        w->counts[i][d->is_unchecked[i] ? WRITE_REASON_PAIR_UNCHECKED : WRITE_REASON_PAIR_DIFFERS] =
            w->tables[i].count;
    }
}

static void count_unchecked(struct metric_write *w)
{
    for (size_t i = 0; i < METRIC_SAMPLE_TABLE_COUNT; i++) {
        w->counts[i][WRITE_REASON_PAIR_UNCHECKED] = w->tables[i].count;
    }
}

bool metric_pairs_applies(const struct metric_write *w)
{
    return w->replica.size > 0 && !w->has_other_senders &&
           w->tables[METRIC_TABLE_SAMPLES].count + w->tables[METRIC_TABLE_HISTOGRAMS].count > 0;
}

void metric_pairs_count_mixed(struct metric_write *w)
{
    if (w->lacks_cluster || (w->replica.size > 0 && w->has_other_senders)) {
        count_unchecked(w);
    }
}

enum err_code metric_pairs_decide(struct tsdb_view *v, struct bytes database,
                                  struct metric_write *w, enum metric_verdict *out, struct err *e)
{
    CHECK(metric_pairs_applies(w));
    CHECK(w->notes != NULL);
    struct decision d = {.write = w, .sender_hash = w->database_hash + hash64(w->replica)};
    enum err_code code = pair_choice_init(&d.choice, v, database, w, e);
    for (enum metric_table i = 0; code == ERR_OK && i < METRIC_TABLE_METADATA; i++) {
        struct pair_reader reader;
        d.is_unchecked[i] = !pair_reader_init(&reader, v, database, i);
        if (!d.is_unchecked[i]) {
            code = remove_duplicates(&d, &reader, i, e);
        }
        pair_reader_deinit(&reader);
    }
    if (code == ERR_UNSUPPORTED) {
        count_unchecked(w);
        code = ERR_OK;
    } else if (code == ERR_OK && !d.waits) {
        accept_samples(&d);
    }
    pair_choice_deinit(&d.choice);
    *out = d.waits ? METRIC_WAIT : METRIC_STORE;
    return code;
}
