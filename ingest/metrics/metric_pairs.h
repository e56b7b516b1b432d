/* SPDX-License-Identifier: Apache-2.0 */
/* Deduplicates high-availability pairs: keeps one copy of each series that several senders scrape
 * (decision 51).
 *
 * Such senders share the label 'cluster', and each has its own label '__replica__'. One of them is
 * chosen (pair_choice.c), and never waits. Each sample of another sender is compared with the
 * stored samples of its series (pair_neighbors.c):
 *
 *   the series has                                     the sample
 *   samples around it, at their usual interval         is discarded
 *   this sender's own sample as its newest             is stored
 *   anything else                                      waits until the chosen sender's next sample
 *                                                      is overdue, and is then stored
 *
 * A sender that continues a series of a silent chosen sender becomes the chosen one. A node that
 * lags may store both senders, but discards only for committed samples. Any thread. */
#ifndef TIDEMARK_TSDB_METRICS_METRIC_PAIRS_H
#define TIDEMARK_TSDB_METRICS_METRIC_PAIRS_H

#include "ingest/metrics/metric_write.h"

struct tsdb_view;

enum {
    /* Interval between a sender's progress rows in the table 'replicas'. */
    METRIC_PAIRS_ROW_MS = 2000,
    METRIC_PAIRS_MARGIN_MS = 15000, /* allowed lag between the send queues of one sender */
    METRIC_PAIRS_GAP_MS = 20000,    /* a larger jump in a sender's 'reached' time counts as a gap */
    /* A sender without a progress row for this long counts as silent. */
    METRIC_PAIRS_STALL_MS = 30000,
    METRIC_PAIRS_INTERVAL_MS =
        60000, /* scrape interval assumed until a series shows its own; Prometheus's default */
    METRIC_PAIRS_INTERVAL_MS_MAX = 300000, /* longest scrape interval; equals PromQL's lookback */
};

enum metric_verdict { METRIC_STORE, METRIC_WAIT };

/* Returns whether the write has samples, and all come from one sender of a high-availability
 * pair. */
bool metric_pairs_applies(const struct metric_write *w);
/* Counts the samples as doubtful if the write mixes a sender of a high-availability pair with other
 * senders, or names a replica without a cluster. */
void metric_pairs_count_mixed(struct metric_write *w);
/* Removes duplicate samples from the write and counts them in it. *out applies to the remaining
 * samples. After METRIC_WAIT, call again with a later view. With METRIC_STORE, progress rows may be
 * added to the write. w->notes must be set. Fails like a scan. */
MUST_CHECK enum err_code metric_pairs_decide(struct tsdb_view *v, struct bytes database,
                                             struct metric_write *w, enum metric_verdict *out,
                                             struct err *e);

#endif
