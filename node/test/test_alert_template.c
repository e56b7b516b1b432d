/* SPDX-License-Identifier: Apache-2.0 */
#include "io/io.h"
#include "node/rules/alert_template.h"
#include "sql/core/sql_strings.h"
#include "testkit/test.h"

struct template_run {
    struct rule rule;
    size_t used_size;
    struct io io;
    struct sql_settings settings;
    struct sql_context context;
    struct sql_arena arena;
    struct alert_template_fault fault;
    struct buf pairs[2]; /* of the rule */
    struct buf labels, annotations;
};

static void expand_alert(void *argument)
{
    struct template_run *r = argument;
    const struct sighting row = {.labels = bytes_str("\1x\1y"), .value = 2};
    r->rule =
        (struct rule){.labels = buf_bytes(&r->pairs[0]), .annotations = buf_bytes(&r->pairs[1])};
    struct alert_templates *t = alert_templates_parse(&r->arena, &r->rule, 0, &r->fault);
    alert_templates_annotate(t, row, r->used_size, &r->annotations);
    alert_templates_set_labels(t, row, &r->labels);
}

static void run_templates(struct template_run *r, const char *label, const char *annotation)
{
    labels_put(&r->pairs[0], bytes_str("l"), bytes_str(label));
    labels_put(&r->pairs[1], bytes_str("a"), bytes_str(annotation));
    labels_put(&r->pairs[1], bytes_str("summary"), bytes_str("{{ $labels.x }} has {{ $value }}"));
    r->arena.context = &r->context;
    sql_context_init(&r->context, &r->settings, NULL);
    EXPECT(sql_guard_run(&r->context, expand_alert, r));
}

static const char *pair_of(struct template_run *r, const struct buf *pairs, const char *name)
{
    return sql_string(&r->arena, promql_labels_get(buf_bytes(pairs), bytes_str(name)));
}

static void end_templates(struct template_run *r)
{
    buf_deinit(&r->pairs[0]);
    buf_deinit(&r->pairs[1]);
    buf_deinit(&r->labels);
    buf_deinit(&r->annotations);
    sql_arena_deinit(&r->arena);
    sql_context_deinit(&r->context);
}

TEST(alert_template, the_fault_of_a_label_comes_first)
{
    struct template_run r = {0};
    run_templates(&r, "{{ one }}", "{{ two }}");
    EXPECT(r.fault.is_of_label);
    EXPECT_STR(r.fault.text, "label \"l\": {{ one }}: there is no function one");
    struct buf text = {0};
    buf_printf(&text, "%s", r.fault.text);
    alert_templates_describe(&r.context, &r.rule, &text);
    EXPECT_STR(sql_keep_buf(&r.arena, &text),
               "label \"l\": {{ one }}: there is no function one\n"
               "annotation \"a\": {{ two }}: there is no function two");
    end_templates(&r);
}

TEST(alert_template, only_long_annotations_are_shortened)
{
    struct template_run r = {.used_size = TEMPLATE_OUTPUT_SIZE_MAX - 36};
    run_templates(&r, "", "{{ range 100 }}é{{ end }}");
    EXPECT_STR(pair_of(&r, &r.annotations, "a"), "éééé");
    EXPECT_STR(pair_of(&r, &r.annotations, "summary"), "y has 2");
    EXPECT_CONTAINS(r.fault.text, "cut short");
    end_templates(&r);
}

static uint64_t read_racing_clock(struct io *io)
{
    static uint64_t now_us;
    (void)io;
    return now_us += 6000000;
}

TEST(alert_template, the_time_limit_spares_labels)
{
    static const struct io_ops ops = {.monotonic_us = read_racing_clock};
    struct template_run r = {.io.ops = &ops, .settings.io = &r.io};
    run_templates(&r, "{{ match `y` $labels.x }}", "{{ match `y` $labels.x }}");
    EXPECT_STR(pair_of(&r, &r.labels, "l"), "true");
    EXPECT_STR(pair_of(&r, &r.annotations, "summary"), "y has 2");
    EXPECT_CONTAINS(r.fault.text, "more than 5000 ms");
    end_templates(&r);
}
