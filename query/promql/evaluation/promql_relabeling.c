/* SPDX-License-Identifier: Apache-2.0 */
/* The functions that make labels: label_replace(), label_join(), absent() and absent_over_time(). */
#include "base/text/ascii.h"
#include "base/text/digits.h"
#include "base/utf8.h"
#include "promql/evaluation/promql_evaluation.h"
#include "sql/functions/text/sql_chars.h"
#include "sql/functions/text/sql_regex.h"

struct relabeler {
    struct promql_task *task;
    struct bytes target;
    struct sql_regex *pattern;
};

struct bytes promql_label_name(struct promql_task *t, const struct promql_node *n)
{
    if (n->text.size == 0 || !utf8_is_valid(n->text)) {
        promql_fail(t->arena->context, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid label name %s",
                    promql_quote(t->scratch, n->text));
    }
    return n->text;
}

/* Emits 's' with the target label set to 'value', and frees 'value'. */
static void emit_with(const struct relabeler *r, const struct promql_series *s, struct buf *value)
{
    struct promql_task *t = r->task;
    if (!sql_check_size(t->arena->context, value->size)) {
        promql_leave(t->arena->context);
    }
    if (!utf8_is_valid(buf_bytes(value))) {
        promql_fail(t->arena->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "%s() makes a label value that is not valid UTF-8", t->node->function->name);
    }
    struct promql_series out = *s;
    out.labels = promql_labels_set(t->scratch, s->labels, r->target, buf_bytes(value));
    buf_deinit(value);
    promql_emit(t, &out);
}

/* --- label_replace() --- */

/* Consumes the name or {name} that follows a dollar sign from *rest. Returns an empty string if
 * there is none. */
static struct bytes take_reference(struct bytes *rest)
{
    size_t first = rest->size > 0 && rest->data[0] == '{';
    size_t end = first;
    while (end < rest->size && (ascii_is_alnum(rest->data[end]) || rest->data[end] == '_')) {
        end++;
    }
    if (end == first || (first == 1 && (end == rest->size || rest->data[end] != '}'))) {
        return (struct bytes){0};
    }
    struct bytes name = bytes_of(rest->data + first, end - first);
    *rest = bytes_of(rest->data + end + first, rest->size - end - first);
    return name;
}

static struct bytes group_text(const struct sql_regex *r, struct bytes name, struct bytes source)
{
    uint64_t number = 0;
    bool is_number = digits_read(name, sql_regex_group_count(r), &number) &&
                     (name.size == 1 || name.data[0] != '0');
    size_t group = is_number ? number : sql_regex_group_named(r, name, 0);
    while (group != SQL_NOT_FOUND) {
        struct sql_regex_span span = sql_regex_group(r, group);
        if (span.first != SQL_NOT_FOUND) {
            return bytes_of(source.data + span.first, span.end - span.first);
        }
        group = is_number ? SQL_NOT_FOUND : sql_regex_group_named(r, name, group);
    }
    return bytes_str("");
}

void promql_put_replacement(const struct sql_regex *r, struct bytes source, struct bytes rest,
                            size_t size_max, struct buf *out)
{
    sql_charge(rest.size);
    while (rest.size > 0 && out->size <= size_max) {
        uint8_t c = rest.data[0];
        bool is_doubled = c == '$' && rest.size > 1 && rest.data[1] == '$';
        rest = bytes_of(rest.data + 1 + is_doubled, rest.size - 1 - is_doubled);
        struct bytes name = c == '$' && !is_doubled ? take_reference(&rest) : (struct bytes){0};
        buf_put_bytes(out, name.size > 0 ? group_text(r, name, source) : bytes_of(&c, 1));
    }
}

static void replace_label(void *relabeler, const struct promql_series *s)
{
    const struct relabeler *r = relabeler;
    const struct promql_node *n = r->task->node;
    struct bytes source = promql_labels_get(s->labels, promql_arg(n, 3)->text);
    if (!sql_regex_find(r->pattern, source, 0)) {
        promql_emit(r->task, s);
        return;
    }
    struct buf value = {0};
    promql_put_replacement(r->pattern, source, promql_arg(n, 2)->text, SIZE_MAX, &value);
    emit_with(r, s, &value);
}

void promql_run_label_replace(struct promql_task *t)
{
    struct relabeler r = {t, promql_label_name(t, promql_arg(t->node, 1)),
                          promql_regex(t->arena->context, promql_arg(t->node, 4)->text)};
    promql_each(t, promql_arg(t->node, 0), (struct promql_sink){replace_label, &r});
}

/* --- label_join() --- */

static void join_labels(void *relabeler, const struct promql_series *s)
{
    const struct relabeler *r = relabeler;
    const struct promql_node *n = r->task->node;
    struct buf value = {0};
    for (size_t i = 3; i < n->args.count; i++) {
        sql_charge(s->labels.size + SQL_WORK_STEP);
        if (i > 3) {
            buf_put_bytes(&value, promql_arg(n, 2)->text);
        }
        buf_put_bytes(&value, promql_labels_get(s->labels, promql_arg(n, i)->text));
    }
    emit_with(r, s, &value);
}

void promql_run_label_join(struct promql_task *t)
{
    struct relabeler r = {t, promql_label_name(t, promql_arg(t->node, 1)), NULL};
    for (size_t i = 3; i < t->node->args.count; i++) {
        promql_label_name(t, promql_arg(t->node, i));
    }
    promql_each(t, promql_arg(t->node, 0), (struct promql_sink){join_labels, &r});
}

/* --- absent() and absent_over_time() --- */

/* Returns the labels that the selector's equality matchers fix to exactly one value, without the
 * metric name. */
static struct bytes labels_of_selector(struct promql_task *t, const struct promql_node *n)
{
    struct promql_map seen = {.arena = t->arena};
    struct bytes labels = {0};
    for (uint32_t i = 0; i < n->matchers.count; i++) {
        struct promql_matcher *m = n->matchers.items[i];
        struct promql_entry *entry = promql_map_put(&seen, m->name);
        bool is_first = m->is_equality && entry->value == NULL && utf8_is_valid(m->values[0]);
        labels =
            promql_labels_set(t->arena, labels, m->name, is_first ? m->values[0] : bytes_str(""));
        entry->value = m->is_equality ? m : entry->value;
    }
    return promql_labels_drop_name(t->arena, labels);
}

static void clear_present(void *absent, const struct promql_series *s)
{
    struct promql_series *out = absent;
    double *values = out->values + (s->times - out->times);
    for (size_t i = 0; i < s->count; i++) {
        values[i] = promql_has(s, i) ? PROMQL_NONE.value : values[i];
    }
}

void promql_run_absent(struct promql_task *t)
{
    const struct promql_node *input = promql_arg(t->node, 0);
    struct promql_series *out = promql_series_new(t->arena, labels_of_selector(t, input), t->grid);
    for (size_t i = 0; i < out->count; i++) {
        out->values[i] = 1;
    }
    struct promql_task inner = *t;
    inner.sink = (struct promql_sink){clear_present, out};
    if (input->type == PROMQL_MATRIX) {
        promql_run_over_time(&inner);
    } else {
        promql_each(t, input, inner.sink);
    }
    promql_emit(t, out);
}
