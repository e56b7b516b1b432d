/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates a health check on the text of a node's metrics. */
#include "node/alerts/health_check.h"

#include <stdio.h>

#include "base/hash.h"
#include "node/rules/alert_template.h"
#include "node/rules/rule.h"

struct health_counter {
    uint64_t key;
    double value;
    int64_t grown_ms;
};

struct sample {
    struct bytes series; /* the name with its labels */
    double value;
};

static bool next_sample(const char **at, const char *metric, struct sample *out)
{
    for (const char *p; (p = strstr(*at, metric)) != NULL;) {
        char after = p[strlen(metric)];
        *at = p + strcspn(p, "\n");
        if (p[-1] != '\n' || (after != ' ' && after != '{')) {
            continue;
        }
        const char *number = *at;
        while (number[-1] != ' ') {
            number--;
        }
        out->series = bytes_of(p, (size_t)(number - 1 - p));
        return promql_read_number(bytes_of(number, (size_t)(*at - number)), &out->value);
    }
    return false;
}

static bool contains(struct bytes text, const char *part)
{
    for (size_t i = 0, size = strlen(part); i + size <= text.size; i++) {
        if (memcmp(text.data + i, part, size) == 0) {
            return true;
        }
    }
    return false;
}

/* Counters start at 0 with the process. */
static bool has_grown(struct health_input *in, struct sample s, int64_t window_ms)
{
    uint64_t key = hash64(s.series);
    size_t i = 0;
    while (i < in->counter_count && in->counters[i].key != key) {
        i++;
    }
    if (i == in->counter_count) {
        in->counters = mem_grow(in->counters, &in->counter_capacity, i + 1, sizeof *in->counters);
        in->counters[in->counter_count++] = (struct health_counter){.key = key};
    }
    struct health_counter *c = &in->counters[i];
    c->grown_ms = s.value > c->value ? in->now_ms : c->grown_ms;
    c->value = s.value;
    return c->value > 0 && in->now_ms - c->grown_ms < window_ms;
}

/* Replaces the sample's value with that of the term. */
static bool holds(const struct health_term *t, struct health_input *in, struct sample *s)
{
    const char *at = in->metrics;
    struct sample other;
    if (t->window_ms != 0) {
        s->value = has_grown(in, *s, t->window_ms) ? 1 : 0;
    } else if (t->operation != ' ') {
        if (!next_sample(&at, t->other, &other) || (t->operation == '/' && other.value == 0)) {
            return false;
        }
        s->value = t->operation == '/' ? s->value / other.value : s->value - other.value;
    }
    if (t->comparison == '=') {
        return s->value == t->threshold;
    }
    return t->comparison == '<' ? s->value < t->threshold : s->value > t->threshold;
}

static struct bytes label_text(struct bytes series)
{
    const uint8_t *brace = memchr(series.data, '{', series.size);
    return brace != NULL ? bytes_of(brace + 1, series.size - (size_t)(brace + 1 - series.data))
                         : bytes_str("");
}

/* As in PromQL, the condition is matched by its labels. */
static bool meets_condition(const struct health_check *check, struct health_input *in,
                            struct bytes series)
{
    const struct health_term *t = &check->condition;
    const char *at = in->metrics;
    if (t->metric == NULL) {
        return true;
    }
    for (struct sample s; next_sample(&at, t->metric, &s);) {
        if (bytes_equal(label_text(s.series), label_text(series)) && holds(t, in, &s)) {
            return !check->unless;
        }
    }
    return check->unless;
}

static void read_labels(struct bytes series, struct buf *labels)
{
    struct cursor in = cursor_of(label_text(series));
    struct buf value = {0};
    for (const uint8_t *equals; !in.bad && (equals = memchr(in.data, '=', in.size)) != NULL;) {
        struct bytes name = cursor_take(&in, (size_t)(equals - in.data));
        (void)cursor_take(&in, strlen("=\""));
        buf_reset(&value);
        for (uint8_t c = cursor_u8(&in); c != '"' && !in.bad; c = cursor_u8(&in)) {
            buf_put_u8(&value, c == '\\' ? cursor_u8(&in) : c);
        }
        (void)cursor_u8(&in);
        labels_set(labels, name, buf_bytes(&value));
    }
    buf_deinit(&value);
}

static void add_alert(const struct health_check *check, const struct health_input *in,
                      struct sample s, struct sightings *out)
{
    struct buf labels = {0};
    struct buf annotations = {0};
    struct buf summary = {0};
    buf_put_bytes(&labels, in->labels);
    read_labels(s.series, &labels);
    labels_set(&labels, LABEL_ALERT_NAME, bytes_str(check->name));
    labels_set(&labels, bytes_str("severity"), bytes_str(check->severity));
    alert_template_expand(check->summary, buf_bytes(&labels), s.value, &summary);
    labels_set(&annotations, bytes_str("summary"), buf_bytes(&summary));
    labels_set(&annotations, bytes_str("description"), bytes_str(check->description));
    bool is_new = true;
    for (size_t i = 0; i < out->count; i++) {
        is_new &= !bytes_equal(out->items[i].labels, buf_bytes(&labels));
    }
    if (is_new) {
        sightings_add(out, (struct sighting){buf_bytes(&labels), buf_bytes(&annotations), s.value});
    }
    buf_deinit(&labels);
    buf_deinit(&annotations);
    buf_deinit(&summary);
}

void health_check_run(const struct health_check *check, struct health_input *in,
                      struct sightings *out)
{
    for (size_t i = 0; i < HEALTH_TERMS_MAX && check->terms[i].metric != NULL; i++) {
        const struct health_term *t = &check->terms[i];
        const char *at = in->metrics;
        for (struct sample s; out->count < RULE_ALERTS_MAX && next_sample(&at, t->metric, &s);) {
            if (contains(s.series, t->filter) && holds(t, in, &s) &&
                meets_condition(check, in, s.series)) {
                add_alert(check, in, s, out);
            }
        }
    }
    const struct sighting *twice = sightings_sort(out);
    CHECK(twice == NULL);
}
