/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps one copy of each series that several senders scrape (decision 51).
 *
 * Such senders have one label 'cluster', and each its own label '__replica__'. One of them is chosen
 * (pair_choice.c), and never waits. Each sample of another sender is compared with the stored
 * samples of its series (pair_neighbors.c):
 *
 *   the series has                                     the sample
 *   samples around it, at their usual interval         is discarded
 *   this sender's own sample as its newest             is stored
 *   anything else                                      waits until the chosen sender's next sample
 *                                                      is overdue, and is then stored
 *
 * A sender that continues a series of a silent chosen sender becomes the chosen one. A node that lags
 * may store both senders, but discards only for committed samples. Any thread. */
#ifndef TIDEMARK_TSDB_METRICS_METRIC_PAIRS_H
#define TIDEMARK_TSDB_METRICS_METRIC_PAIRS_H

#include "ingest/metrics/metric_write.h"

struct tsdb_view;

enum {
    METRIC_PAIRS_ROW_MS = 2000,     /* between two rows of the table 'replicas' */
    METRIC_PAIRS_MARGIN_MS = 15000, /* by which the queues of one sender may differ */
    METRIC_PAIRS_GAP_MS = 20000,    /* a longer step of 'reached' is a gap */
    METRIC_PAIRS_STALL_MS = 30000,  /* a sender without a row for longer is silent */
    METRIC_PAIRS_INTERVAL_MS =
        60000, /* assumed until a series shows its own: Prometheus's default */
    METRIC_PAIRS_INTERVAL_MS_MAX = 300000, /* PromQL's lookback */
};

enum metric_verdict { METRIC_STORE, METRIC_WAIT };

/* Whether the write has samples, all of one such sender. */
bool metric_pairs_applies(const struct metric_write *w);
/* Counts the samples as doubtful if the write mixes such a sender with other senders, or names a
 * replica without a cluster. */
void metric_pairs_count_mixed(struct metric_write *w);
/* Removes the duplicates from the write, and counts them there. The verdict is for the other
 * samples: after METRIC_WAIT, call it again with a later view. With METRIC_STORE it may add rows to
 * the write. The write must have notes. The errors are those of a scan. */
MUST_CHECK enum err_code metric_pairs_decide(struct tsdb_view *v, struct bytes database,
                                             struct metric_write *w, enum metric_verdict *out,
                                             struct err *e);

#endif
