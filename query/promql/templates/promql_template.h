/* SPDX-License-Identifier: Apache-2.0 */
/* The templates of labels and annotations: Go's template language with Prometheus's functions.
 * docs/reference/alert-templates.md lists the differences.
 *
 *   text ── template_parse() ──► tree ── template_expand() ──► text
 *
 * Neither step refuses a template. An action that is malformed, or that fails, stays in the output
 * as it was written, and is reported as a fault. Only the text given to template_parse()
 * is ever parsed, so the value of a label is never read as a template.
 *
 * Under a guard (sql_guard.h), a lack of memory or an interruption leaves the guard. */
#ifndef TIDEMARK_PROMQL_TEMPLATES_PROMQL_TEMPLATE_H
#define TIDEMARK_PROMQL_TEMPLATES_PROMQL_TEMPLATE_H

#include "promql/values/promql_values.h"
#include "sql/functions/sql_function.h"

enum {
    TEMPLATE_OUTPUT_SIZE_MAX = 16 * 1024, /* expansion stops once the output is larger */
    TEMPLATE_TEXT_SIZE_MAX = 256 * 1024,  /* of a function's result */
    TEMPLATE_DEPTH_MAX = 100,             /* nested blocks, parentheses and calls of templates */
    /* The work of one expansion. A byte that is read or kept counts 1, so this bounds memory too. */
    TEMPLATE_WORK_MAX = 8 * 1024 * 1024,
    TEMPLATE_WORK_STEP = 64,
    TEMPLATE_RESULTS_SIZE_MAX = 16 * 1024 * 1024, /* of all queries of a batch */
    TEMPLATE_FAULT_SIZE_MAX = 260,
    TEMPLATE_FAULTS_MAX = 100, /* that one template reports */
};

enum template_fault_kind {
    TEMPLATE_MALFORMED, /* an action cannot be parsed */
    TEMPLATE_UNENDED,   /* a block lacks its {{ end }}, and so reaches to the end of the text */
    TEMPLATE_MISUSED,   /* an action fails whatever the data, as with arguments of a wrong type */
    TEMPLATE_FAILED,    /* an action fails with this data */
    TEMPLATE_STARVED,   /* an action lacked time or another resource, and may work the next time */
};

struct template_fault {
    enum template_fault_kind kind;
    const char *text; /* the action and the reason, in valid UTF-8 */
};

/* The expansions for one run of a rule, which share the results of queries. The caller sets the
 * first fields, and zeroes the rest. */
struct template_batch {
    struct sql_arena *arena; /* 'query' reads the database and the view of its context */
    int64_t time_ms;         /* of 'query' and 'now' */
    /* Looks for faults without data: every branch is expanded, and queries are only parsed. */
    bool is_trial;
    /* Once its expansions have taken this long, it starts no query, no regular expression and no
     * long expansion. 0: no limit. */
    unsigned ms_max;

    uint64_t spent_us;
    struct promql_map results;
    size_t results_size;
    struct sql_site patterns;
};

struct template_data {
    struct bytes labels; /* packed (promql_values.h) */
    double value;
    /* Results. They live in the batch's arena, and add up over the expansions. */
    struct sql_list faults;               /* struct template_fault, each once */
    const struct template_fault *starved; /* the first of that kind, or NULL */
    struct bytes missing;                 /* a label that was named, and that 'labels' lacks */
};

struct template_tree;

/* The tree lives in the arena, and borrows the text. */
const struct template_tree *template_parse(struct sql_arena *a, struct bytes text);
/* Replaces the content of 'out' by valid UTF-8. One 'data' belongs to one tree. */
void template_expand(struct template_batch *batch, const struct template_tree *tree,
                     struct template_data *data, struct buf *out);
/* Returns the longest start of a valid text that fits, and that splits no character. */
struct bytes template_cut(struct bytes text, size_t size_max);

#endif
