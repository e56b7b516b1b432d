/* SPDX-License-Identifier: Apache-2.0 */
/* Validates a node's metrics in the Prometheus text format (0.0.4).
 *
 * Besides the syntax, it checks four rules. HELP and TYPE precede the samples of each family. No
 * family or series appears twice. Counters, and only counters, end in _total. Histogram buckets
 * are cumulative and end at the count. */
#ifndef TIDEMARK_TESTKIT_EXPOSITION_H
#define TIDEMARK_TESTKIT_EXPOSITION_H

#include <stdbool.h>
#include <stddef.h>

enum { EXPOSITION_WHY_SIZE = 256 };

/* Returns false for invalid text, with the problem and the offending line in 'why'. */
bool exposition_is_good(const char *text, char why[EXPOSITION_WHY_SIZE]);
/* Returns the value of a series, spelled exactly as in the text: name{label="value"}. Returns
 * NaN if the series is absent. */
double exposition_value(const char *text, const char *series);

#endif
