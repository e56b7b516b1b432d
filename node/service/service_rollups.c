/* SPDX-License-Identifier: Apache-2.0 */
/* The metrics of materialized views. */
#include <stdio.h>

#include "base/mem.h"
#include "node/member/commit/member_clock.h"
#include "node/service/metrics_text.h"
#include "node/service/service_internal.h"
#include "tsdb/access/access.h"
#include "tsdb/rollup/rollup_status.h"

static const struct {
    const char *name;
    const char *help;
    bool is_ms; /* the value is in milliseconds, and is exported in seconds */
} families[] = {
    {"tidemark_view_size_bytes", "Size of the stored buckets, as of the last checkpoint.", false},
    {"tidemark_view_dirty_buckets",
     "Time buckets whose rows have changed, and that the view has yet to store. Queries compute "
     "them from the rows, which is slower.",
     false},
    {"tidemark_view_lag_seconds", "How long the oldest dirty bucket has waited to be stored.",
     true},
    {"tidemark_view_expiry_delay_seconds",
     "How long the expiry of rows has waited for the view to store their buckets.", true},
};

static void put_sample(struct buf *out, size_t family, const struct rollup_status *s)
{
    const uint64_t values[] = {s->size, s->dirty_count, s->lag_ms, s->expiry_delay_ms};
    char view[sizeof s->database + sizeof s->name];
    (void)snprintf(view, sizeof view, "%s.%s", s->database, s->name);
    const struct metrics_label label = {"view", view};
    if (families[family].is_ms) {
        metrics_text_us(out, families[family].name, label, values[family] * 1000);
    } else {
        metrics_text_uint(out, families[family].name, label, values[family]);
    }
}

/* Moves the views on which the reader has a privilege to the front, and returns their number. */
static size_t keep_visible(const struct service *s, struct actor reader,
                           struct rollup_status *views, size_t count)
{
    struct access *a = member_access(s->member);
    size_t kept = 0;
    for (size_t i = 0; a != NULL && i < count; i++) {
        if (access_may_see(a, reader, bytes_str(views[i].database), bytes_str(views[i].name))) {
            views[kept++] = views[i];
        }
    }
    access_unref(a);
    return kept;
}

void service_rollup_metrics(const struct service *s, struct actor reader, struct buf *out)
{
    struct tsdb *db = member_tsdb(s->member);
    size_t count = 0;
    uint64_t trusted_ms = member_trusted_time_ms(s->member);
    uint64_t now_ms = trusted_ms != 0 ? trusted_ms : member_wall_ms(s->member);
    struct rollup_status *views = db != NULL ? tsdb_rollup_statuses(db, now_ms, &count) : NULL;
    count = keep_visible(s, reader, views, count);
    for (size_t f = 0; count > 0 && f < sizeof families / sizeof families[0]; f++) {
        metrics_text_family(out, families[f].name, METRICS_GAUGE, families[f].help);
        for (size_t i = 0; i < count; i++) {
            put_sample(out, f, &views[i]);
        }
    }
    mem_free(views);
}
