/* SPDX-License-Identifier: Apache-2.0 */
/* What the target of a copy has done with the samples, summed over its responses. */
#ifndef TIDEMARK_CLI_PROMETHEUS_COPY_TALLY_H
#define TIDEMARK_CLI_PROMETHEUS_COPY_TALLY_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "base/bytes.h"
#include "base/err.h"

struct http_client;

/* The kinds of loss that the target reports, each in its own response header. */
enum copy_loss { COPY_EXPIRED, COPY_FROZEN, COPY_TAG_VALUES, COPY_FUTURE, COPY_LOSS_COUNT };

struct copy_tally {
    uint64_t sent_count, stored_count;
    uint64_t refused_count; /* samples dropped for a reason other than their age */
    uint64_t losses[COPY_LOSS_COUNT];
};

/* Counts the samples of a WriteRequest and the outcome in the last response of 'http'. Returns
 * false if the response has no sample count, which means that the whole write failed. */
bool copy_tally_add(struct copy_tally *t, struct bytes request, struct http_client *http,
                    long status);
/* Prints the total and the remedy of each kind of loss. */
void copy_tally_warn(const struct copy_tally *t, FILE *out);
/* Returns ERR_INVALID if any data did not reach a table or a materialized view. */
enum err_code copy_tally_check(const struct copy_tally *t, struct err *e);

#endif
