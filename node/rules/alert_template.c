/* SPDX-License-Identifier: Apache-2.0 */
/* Parses a rule's templates once, and expands them for each of its alerts. */
#include "node/rules/alert_template.h"

#include <stdio.h>

#include "sql/core/sql_strings.h"
#include "sql/functions/text/sql_chars.h"

enum {
    NAME_SHOWN_SIZE_MAX = 60,
    SIZE_PREFIX_SIZE = 3,
    /* Half of the shortest time limit of a run, so that slow annotations stop no alert. */
    ANNOTATIONS_MS_MAX = 5000,
};

/* A label or an annotation. */
struct pair {
    bool is_label;
    struct bytes name, source;
    const struct template_tree *tree;
    struct template_data data; /* keeps the faults of all its expansions */
};

struct alert_templates {
    struct template_batch batch;
    struct sql_list labels, annotations; /* struct pair */
    struct alert_template_fault *fault;
};

static struct sql_list parse_pairs(struct sql_arena *a, struct bytes packed, bool is_label)
{
    struct sql_list pairs = {0};
    for (struct metric_label l; promql_labels_next(&packed, &l);) {
        struct pair *p = sql_take(a, sizeof *p);
        *p = (struct pair){is_label, l.name, l.value, .tree = template_parse(a, l.value)};
        sql_list_add(a, &pairs, p);
    }
    return pairs;
}

struct alert_templates *alert_templates_parse(struct sql_arena *a, const struct rule *r,
                                              int64_t time_ms, struct alert_template_fault *fault)
{
    struct alert_templates *t = sql_take(a, sizeof *t);
    *t = (struct alert_templates){.batch = {.arena = a, .time_ms = time_ms},
                                  .labels = parse_pairs(a, r->labels, true),
                                  .annotations = parse_pairs(a, r->annotations, false),
                                  .fault = fault};
    return t;
}

static const char *describe(const struct alert_templates *t, const struct pair *p, const char *text)
{
    struct bytes name = template_cut(p->name, NAME_SHOWN_SIZE_MAX);
    return sql_printf(t->batch.arena, "%s \"%.*s\": %s", p->is_label ? "label" : "annotation",
                      (int)name.size, (const char *)name.data, text);
}

static void report(struct alert_templates *t, const struct pair *p, const char *text)
{
    struct alert_template_fault *f = t->fault;
    _Static_assert(TEMPLATE_FAULT_SIZE_MAX + NAME_SHOWN_SIZE_MAX + 20 < sizeof f->text, "it fits");
    if (f->text[0] == '\0' || (p->is_label && !f->is_of_label)) {
        f->is_of_label = p->is_label;
        (void)snprintf(f->text, sizeof f->text, "%s", describe(t, p, text));
    }
}

static void expand(struct alert_templates *t, struct pair *p, struct sighting row, struct buf *out)
{
    p->data.labels = row.labels;
    p->data.value = row.value;
    t->batch.ms_max = p->is_label && !t->batch.is_trial ? 0 : ANNOTATIONS_MS_MAX;
    template_expand(&t->batch, p->tree, &p->data, out);
    if (p->data.faults.count > 0) {
        const struct template_fault *first = p->data.faults.items[0];
        report(t, p, first->text);
    }
}

void alert_templates_set_labels(struct alert_templates *t, struct sighting row, struct buf *labels)
{
    struct buf text = {0};
    for (uint32_t i = 0; i < t->labels.count; i++) {
        struct pair *p = t->labels.items[i];
        expand(t, p, row, &text);
        if (p->data.starved != NULL) {
            promql_fail(t->batch.arena->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "%s",
                        describe(t, p, p->data.starved->text));
        }
        labels_set(labels, p->name, buf_bytes(&text));
    }
    buf_deinit(&text);
}

/* Short annotations stay whole, and the long ones get equal shares of the rest. */
static size_t find_share(struct bytes annotations, size_t room)
{
    size_t low = 0;
    for (size_t high = room; low < high;) {
        size_t share = high - ((high - low) / 2);
        size_t size = 0;
        struct bytes rest = annotations;
        for (struct metric_label l; promql_labels_next(&rest, &l);) {
            size += l.name.size + (l.value.size < share ? l.value.size : share) +
                    ((size_t)2 * SIZE_PREFIX_SIZE);
        }
        low = size <= room ? share : low;
        high = size <= room ? high : share - 1;
    }
    return low;
}

static void shorten(struct alert_templates *t, size_t room, struct buf *annotations)
{
    struct buf text = {0};
    size_t share = find_share(buf_bytes(annotations), room);
    for (uint32_t i = 0; i < t->annotations.count; i++) {
        const struct pair *p = t->annotations.items[i];
        struct bytes whole = promql_labels_get(buf_bytes(annotations), p->name);
        if (whole.size > share) {
            report(t, p, "it is cut short, because an alert can have at most 16 KiB");
            buf_reset(&text);
            buf_put_bytes(&text, template_cut(whole, share));
            labels_set(annotations, p->name, buf_bytes(&text));
        }
    }
    buf_deinit(&text);
}

void alert_templates_annotate(struct alert_templates *t, struct sighting row, size_t used_size,
                              struct buf *out)
{
    struct buf text = {0};
    for (uint32_t i = 0; i < t->annotations.count && used_size <= TEMPLATE_OUTPUT_SIZE_MAX; i++) {
        struct pair *p = t->annotations.items[i];
        expand(t, p, row, &text);
        labels_set(out, p->name, buf_bytes(&text));
    }
    buf_deinit(&text);
    if (out->size > 0 && used_size + out->size > TEMPLATE_OUTPUT_SIZE_MAX) {
        shorten(t, TEMPLATE_OUTPUT_SIZE_MAX - used_size, out);
        CHECK(used_size + out->size <= TEMPLATE_OUTPUT_SIZE_MAX);
    }
}

/* --- without a run --- */

struct trial {
    struct sql_arena *results;
    const struct rule *rule;
    struct bytes example;
    struct sql_context context;
    struct sql_arena arena;
    struct alert_template_review review;
};

static void try_pair(struct trial *k, struct alert_templates *t, struct pair *p)
{
    struct buf texts[2] = {{0}, {0}};
    expand(t, p, (struct sighting){.labels = k->example, .value = 1}, &texts[0]);
    if (p->is_label) {
        expand(t, p, (struct sighting){.labels = k->example, .value = 2}, &texts[1]);
        k->review.has_value_in_label |= !bytes_equal(buf_bytes(&texts[0]), buf_bytes(&texts[1]));
    }
    buf_deinit(&texts[0]);
    buf_deinit(&texts[1]);
    k->review.missing = p->data.missing.size > 0 ? p->data.missing : k->review.missing;
    for (uint32_t i = 0; i < p->data.faults.count; i++) {
        const struct template_fault *fault = p->data.faults.items[i];
        const char *text = sql_string(k->results, bytes_str(describe(t, p, fault->text)));
        struct alert_template_finding *f = sql_take(k->results, sizeof *f);
        *f = (struct alert_template_finding){fault->kind, p->is_label, p->name, p->source, text};
        sql_list_add(k->results, &k->review.findings, f);
    }
}

static void run_trial(void *trial)
{
    struct trial *k = trial;
    struct alert_template_fault first = {0};
    struct alert_templates *t = alert_templates_parse(&k->arena, k->rule, 0, &first);
    t->batch.is_trial = true;
    for (uint32_t i = 0; i < t->labels.count; i++) {
        try_pair(k, t, t->labels.items[i]);
    }
    for (uint32_t i = 0; i < t->annotations.count; i++) {
        try_pair(k, t, t->annotations.items[i]);
    }
}

struct alert_template_review alert_templates_review(struct sql_arena *a, const struct rule *r,
                                                    struct bytes example)
{
    struct trial k = {.results = a, .rule = r, .example = example, .arena.context = &k.context};
    if (r->records) {
        return k.review;
    }
    bool was_paused = sql_guard_pause();
    sql_context_init(&k.context, a->context->settings, NULL);
    if (!sql_guard_run(&k.context, run_trial, &k)) {
        sql_fail(a->context, k.context.error.state, "%s", k.context.error.message);
    }
    sql_arena_deinit(&k.arena);
    sql_context_deinit(&k.context);
    sql_guard_resume(was_paused);
    return k.review;
}

void alert_templates_describe(struct sql_context *c, const struct rule *r, struct buf *out)
{
    struct sql_arena arena = {.context = c};
    struct sql_list findings = alert_templates_review(&arena, r, bytes_str("")).findings;
    for (uint32_t i = 0; i < findings.count; i++) {
        const struct alert_template_finding *f = findings.items[i];
        if (out->size == 0 ||
            sql_chars_find(buf_bytes(out), 0, bytes_str(f->text)) == SQL_NOT_FOUND) {
            buf_printf(out, "%s%s", out->size > 0 ? "\n" : "", f->text);
        }
    }
    sql_arena_deinit(&arena);
}

void alert_template_expand(const char *text, struct bytes labels, double value, struct buf *out)
{
    static const struct sql_settings settings;
    struct sql_context context;
    struct sql_arena arena = {.context = &context};
    struct template_data data = {.labels = labels, .value = value};
    sql_context_init(&context, &settings, NULL);
    template_expand(&(struct template_batch){.arena = &arena},
                    template_parse(&arena, bytes_str(text)), &data, out);
    sql_arena_deinit(&arena);
    sql_context_deinit(&context);
}
