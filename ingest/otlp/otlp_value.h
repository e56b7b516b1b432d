/* SPDX-License-Identifier: Apache-2.0 */
/* The text of an attribute's value, as Prometheus 3 puts it into a label. Bytes become base64, and
 * arrays and maps become JSON. Each function appends to 'out'. */
#ifndef TIDEMARK_TSDB_METRICS_OTLP_VALUE_H
#define TIDEMARK_TSDB_METRICS_OTLP_VALUE_H

#include "base/bytes.h"

/* Splits a KeyValue into its key and its AnyValue. False: it is malformed. */
MUST_CHECK bool otlp_value_split(struct bytes message, struct bytes *key, struct bytes *value);
/* Appends the text of an AnyValue. Returns false if it is malformed or has too many members. */
MUST_CHECK bool otlp_value_put(struct buf *out, struct bytes message);
/* Appends a bucket bound as its shortest decimal form without an exponent, or as +Inf, -Inf or
 * NaN. */
void otlp_value_put_bound(struct buf *out, double bound);

#endif
