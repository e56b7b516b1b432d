/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the templates of a rule's labels and annotations, and describes their faults.
 * promql/templates/promql_template.h has the language. */
#ifndef TIDEMARK_NODE_RULES_ALERT_TEMPLATE_H
#define TIDEMARK_NODE_RULES_ALERT_TEMPLATE_H

#include "node/rules/rule.h"
#include "promql/templates/promql_template.h"

/* The first fault of a run. A label's fault comes before any of an annotation. */
struct alert_template_fault {
    bool is_of_label;
    char text[SQL_ERROR_TEXT_SIZE]; /* empty: there is none */
};

/* --- a run, under the guard of the arena's context --- */

struct alert_templates;

/* The result lives in the arena. It borrows the rule, and 'fault', which it fills in. */
struct alert_templates *alert_templates_parse(struct sql_arena *a, const struct rule *r,
                                              int64_t time_ms, struct alert_template_fault *fault);
/* Sets the rule's labels in 'labels'. 'row' has the labels and the value that the query gave.
 * Fails the run if a label lacked time or memory, because another label would end the alert. */
void alert_templates_set_labels(struct alert_templates *t, struct sighting row, struct buf *labels);
/* Fills the empty 'out'. Shortens the annotations if they and 'used_size' bytes are too much for
 * an alert. */
void alert_templates_annotate(struct alert_templates *t, struct sighting row, size_t used_size,
                              struct buf *out);

/* --- without a run --- */

struct alert_template_finding {
    enum template_fault_kind kind;
    bool is_of_label;
    struct bytes name, source; /* of the label or annotation; they point into the rule */
    const char *text;          /* names it, the action and the reason */
};

struct alert_template_review {
    struct sql_list findings; /* struct alert_template_finding */
    struct bytes missing;     /* a label that a template names, and that the example lacks */
    bool has_value_in_label;
};

/* Tries every branch of the rule's templates on an example of its query's labels. It reads no
 * data. The result lives in the arena, whose context gets any error. */
struct alert_template_review alert_templates_review(struct sql_arena *a, const struct rule *r,
                                                    struct bytes example);
/* Appends what is wrong with the rule's templates, except what 'out' already says. */
void alert_templates_describe(struct sql_context *c, const struct rule *r, struct buf *out);
/* Expands a template of the program itself, which must be free of faults and of queries. */
void alert_template_expand(const char *text, struct bytes labels, double value, struct buf *out);

#endif
