/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses which of the senders that scrape the same targets is stored (decision 51).
 *
 * Such senders have one label 'cluster', and each its own label '__replica__'. The chosen one adds a
 * row to the table 'replicas' with its samples, every few seconds. The row says that its samples are
 * stored without a gap from 'since' to 'reached'.
 *
 *   no sender has a recent row     the request's sender is chosen
 *   several have                   the one with the earliest 'since' is chosen
 *
 *   the time of a request of another sender     verdict
 *   before 'since'                              STORE: it may fill a gap
 *   well before 'reached'                       DISCARD
 *   later                                       WAIT: it is needed if the chosen one stops
 *
 * A node that lags may store both senders, but discards nothing that is not committed. Any thread. */
#ifndef TIDEMARK_TSDB_METRICS_METRIC_PAIRS_H
#define TIDEMARK_TSDB_METRICS_METRIC_PAIRS_H

#include "tsdb/metrics/metric_write.h"

struct tsdb_view;

enum {
    METRIC_PAIRS_ROW_MS = 2000,     /* between two rows */
    METRIC_PAIRS_MARGIN_MS = 15000, /* by which the queues of one sender may differ */
    METRIC_PAIRS_GAP_MS = 20000,    /* a longer step of 'reached' is a gap */
    METRIC_PAIRS_STALL_MS = 30000,  /* an older row is not recent */
};

enum metric_verdict { METRIC_STORE, METRIC_DISCARD, METRIC_WAIT };

/* Whether the write has samples, all of one such sender. */
bool metric_pairs_applies(const struct metric_write *w);
/* With METRIC_STORE it may add a row to the write. The errors are those of a scan. */
MUST_CHECK enum err_code metric_pairs_decide(struct tsdb_view *v, struct bytes database,
                                             struct metric_write *w, enum metric_verdict *out,
                                             struct err *e);

#endif
