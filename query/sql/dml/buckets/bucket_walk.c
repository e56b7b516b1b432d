/* SPDX-License-Identifier: Apache-2.0 */
/* Computes buckets piece by piece, as a walk asks for them. */
#include "sql/dml/buckets/bucket_walk.h"

#include "base/check.h"
#include "sql/states/view_engine.h"

void bucket_walk_init(struct bucket_walk *w, struct sql_context *c, const struct tsdb_view *v,
                      const struct table *view, uint64_t through_id)
{
    *w = (struct bucket_walk){.context = c, .engine = sql_view_engine_open(c->settings->io)};
    w->compute = rollup_compute_open(v, view, through_id, w->engine);
}

void bucket_walk_deinit(struct bucket_walk *w)
{
    rollup_compute_close(w->compute);
    sql_view_engine_close(w->engine);
    *w = (struct bucket_walk){0};
}

void bucket_walk_begin(struct bucket_walk *w, const struct series *s, struct time_range times)
{
    CHECK(times.last < INT64_MAX);
    w->series = s;
    w->rest = times;
    w->at = 0;
    w->count = 0;
    w->invalid = INT64_MIN;
}

int64_t bucket_walk_seek(struct bucket_walk *w, int64_t time)
{
    for (;;) {
        for (; w->at < w->count; w->at++) {
            if (rollup_compute_start(w->compute, w->at) >= time) {
                return rollup_compute_start(w->compute, w->at);
            }
        }
        if (w->series == NULL || w->rest.first > w->rest.last || w->failure.code != ERR_OK ||
            !sql_continue(w->context)) {
            return BUCKET_WALK_END;
        }
        int64_t reached = w->rest.last;
        struct err e;
        enum err_code code =
            rollup_compute_run(w->compute, w->series, w->rest.first, w->rest.last, &reached, &e);
        if (code == ERR_INVALID) {
            w->invalid = reached;
        } else if (code != ERR_OK) {
            w->failure = e;
        }
        w->rest.first = reached + 1;
        w->at = 0;
        w->count = code == ERR_OK ? rollup_compute_count(w->compute) : 0;
    }
}

struct bucket_words bucket_walk_current(struct bucket_walk *w)
{
    CHECK(w->at < w->count);
    return rollup_compute_bucket(w->compute, w->at);
}

void bucket_walk_check(const struct bucket_walk *w)
{
    if (w->failure.code != ERR_OK) {
        sql_fail_with(w->context, &w->failure);
    }
}
