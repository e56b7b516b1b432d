/* SPDX-License-Identifier: Apache-2.0 */
/* The templates of labels and annotations: the part of Go's template language that rule files use.
 * docs/reference/alerts.md lists it. Any other action stays in the output as text. The value of a
 * label is never read as a template. */
#ifndef TIDEMARK_NODE_RULES_ALERT_TEMPLATE_H
#define TIDEMARK_NODE_RULES_ALERT_TEMPLATE_H

#include "base/bytes.h"

enum { TEMPLATE_OUTPUT_SIZE_MAX = 16 * 1024 }; /* expansion stops once the output is larger */

struct template_data {
    struct bytes labels; /* packed (sightings.h) */
    double value;
    /* Results, which point into a template. They stay unchanged if there is nothing to report. */
    struct bytes unsupported; /* an action that stayed as text */
    struct bytes missing;     /* a label that was used, and that 'labels' lacks */
};

/* Replaces the content of 'out'. */
void alert_template_expand(struct bytes text, struct template_data *data, struct buf *out);
/* Expands the value of each packed pair, and sets it in 'labels'. */
void alert_template_expand_all(struct bytes pairs, struct template_data *data, struct buf *labels);

/* --- template_functions.c --- */

struct template_value {
    enum { TEMPLATE_TEXT, TEMPLATE_NUMBER, TEMPLATE_LABELS } kind;
    struct bytes text; /* or the packed labels */
    double number;
};

void template_value_print(struct template_value v, struct buf *out);
/* Appends a function's result. Returns false if it is unknown, or its arguments do not fit. */
bool template_function_call(struct bytes name, const struct template_value *args, size_t count,
                            struct buf *out);

#endif
