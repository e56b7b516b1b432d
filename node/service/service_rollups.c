/* SPDX-License-Identifier: Apache-2.0 */
/* The metrics of materialized views. */
#include <inttypes.h>
#include <stdio.h>

#include "base/mem.h"
#include "node/member/commit/member_clock.h"
#include "node/service/metrics_text.h"
#include "node/service/service_internal.h"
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

static void put_sample(struct buf *out, size_t family, const struct rollup_status *s,
                       bool hides_name)
{
    const uint64_t values[] = {s->size, s->dirty_count, s->lag_ms, s->expiry_delay_ms};
    char view[sizeof s->database + sizeof s->name];
    if (hides_name) {
        (void)snprintf(view, sizeof view, "%" PRIu64, s->id);
    } else {
        (void)snprintf(view, sizeof view, "%s.%s", s->database, s->name);
    }
    const struct metrics_label label = {"view", view};
    if (families[family].is_ms) {
        metrics_text_us(out, families[family].name, label, values[family] * 1000);
    } else {
        metrics_text_uint(out, families[family].name, label, values[family]);
    }
}

void service_rollup_metrics(const struct service *s, struct buf *out)
{
    struct tsdb *db = member_tsdb(s->member);
    size_t count = 0;
    uint64_t trusted_ms = member_trusted_time_ms(s->member);
    uint64_t now_ms = trusted_ms != 0 ? trusted_ms : member_wall_ms(s->member);
    struct rollup_status *views = db != NULL ? tsdb_rollup_statuses(db, now_ms, &count) : NULL;
    for (size_t f = 0; count > 0 && f < sizeof families / sizeof families[0]; f++) {
        metrics_text_family(out, families[f].name, METRICS_GAUGE, families[f].help);
        for (size_t i = 0; i < count; i++) {
            put_sample(out, f, &views[i], s->hides_metrics_names);
        }
    }
    mem_free(views);
}
