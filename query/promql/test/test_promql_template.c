/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/alerts/test_templates.py compares templates with Prometheus 2.42. These tests have
 * what it lacks, what differs on purpose, and the limits. */
#include "promql/test/promql_fixture.h"
#include "promql/test/template_fixture.h"

/* A NULL 'result' expects the template itself, and a NULL 'fault' none. */
static void expect_expansion(const char *text, const char *result, const char *fault)
{
    struct promql_fixture f;
    struct template_case k = {.text = bytes_str(text)};
    promql_fixture_open(&f);
    EXPECT(template_case_run(f.client->session, &k));
    buf_put_u8(&k.out, 0);
    buf_put_u8(&k.faults, 0);
    EXPECT_STR((const char *)k.out.data, result != NULL ? result : text);
    if (fault != NULL) {
        EXPECT_CONTAINS((const char *)k.faults.data, fault);
    } else {
        EXPECT_STR((const char *)k.faults.data, "");
    }
    buf_deinit(&k.out);
    buf_deinit(&k.faults);
    promql_fixture_close(&f);
}

TEST(promql_template, values_are_never_read_as_templates)
{
    expect_expansion("{{ $labels.x }}{{ printf $labels.x }}{{ \"{{ 1 }}\" | print }}",
                     "{{$value}}é{{$value}}é{{ 1 }}", NULL);
    expect_expansion("{{ slice $labels.x 11 }}", "\xef\xbf\xbd", NULL);
}

TEST(promql_template, later_releases_of_go_and_prometheus_are_followed)
{
    expect_expansion(
        "{{ range $i := 3 }}{{ $i }}{{ end }}{{ with 0 }}{{ else with 7 }}{{ . }}{{ end }}", "0127",
        NULL);
    expect_expansion(
        "{{ now }} {{ toDuration 3723.5 }} {{ toDuration 0.0015 }} {{ urlQueryEscape `a b&` }} "
        "{{ (toTime now).Add (toDuration (parseDuration `-1m`)) }} {{ (toDuration 90).Minutes }}",
        "450 1h2m3.5s 1.5ms a+b%26 1970-01-01 00:06:30 +0000 UTC 1.5", NULL);
}

TEST(promql_template, what_release_0_5_expanded_stays_the_same)
{
    expect_expansion("{{ printf `%d %s %.1f %.1f %d %q` 2.6 $value `2` 3 `a` 1.5 }}",
                     "3 -1.5 2.0 3.0 a 1.5", NULL);
    expect_expansion("{{ humanize `a` }}{{ humanize $labels.y }}{{ /* c */ }}{{ \"\\/\" }}"
                     "{{ humanizeTimestamp 1e10 }} {{ Inf }}",
                     "a/1e+10 +Inf", NULL);
    expect_expansion("{{ if 1 }}a{{ $value }}", "a-1.5", "{{ if 1 }}: its {{ end }} is missing");
}

TEST(promql_template, an_action_that_fails_stays_as_text)
{
    expect_expansion("{{ a }} {{ $value }} {{ toUpper 1 }}", "{{ a }} -1.5 {{ toUpper 1 }}",
                     "{{ a }}: there is no function a\n{{ toUpper 1 }}: toUpper needs string");
    expect_expansion("{{ with a }}{{ . }}{{ 1 }}{{ else if 1 }}{{ 2 }}{{ else }}{{ 3 }}{{ end }}",
                     "{{ with a }}{{ . }}1{{ else if 1 }}2{{ else }}3{{ end }}", "no function a");
    expect_expansion("{{ $a := query `(` }}{{ $a }}{{ end }}{{ $value", NULL, "lacks its }}");
    expect_expansion("{{ printf `%#x` 1 }}", NULL, "printf does not support %#x");
}

TEST(promql_template, endless_work_is_stopped)
{
    expect_expansion("{{ range 99999 }}{{ range 99999 }}{{ end }}{{ end }}", NULL,
                     "too many steps");
    expect_expansion("{{ define `t` }}{{ template `t` }}{{ end }}{{ template `t` }}", NULL,
                     "100 levels");
    expect_expansion("{{ $a := 1 }}{{ range 99 }}{{ $a = args $a $a }}{{ end }}{{ print $a }}",
                     "{{ print $a }}", "more than 262144 bytes");
    expect_expansion("{{ $a := `x` }}{{ range 19 }}{{ $a = print $a $a }}{{ end }}",
                     "{{ $a = print $a $a }}", "more than 262144 bytes");
    expect_expansion("{{ $a := printf `%9999s` `` }}{{ reReplaceAll `` $a $a }}",
                     "{{ reReplaceAll `` $a $a }}", "more than 262144 bytes");
}

TEST(promql_template, deep_nesting_is_refused)
{
    static const char *const openers[] = {"(", "{{ if 1 }}", "{{ else if 0 }}",
                                          "{{ block `b` 1 }}"};
    struct promql_fixture f;
    promql_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(openers); i++) {
        struct buf text = {0};
        buf_printf(&text, "{{ if 0 }}%s", i == 0 ? "{{" : "");
        for (int n = 0; n < 3000; n++) {
            buf_printf(&text, "%s", openers[i]);
        }
        buf_printf(&text, "}}");
        struct template_case k = {.text = buf_bytes(&text)};
        EXPECT(template_case_run(f.client->session, &k));
        buf_put_u8(&k.faults, 0);
        EXPECT_CONTAINS((const char *)k.faults.data, "nested too deeply");
        buf_deinit(&text);
        buf_deinit(&k.out);
        buf_deinit(&k.faults);
    }
    promql_fixture_close(&f);
}

TEST(promql_template, queries_end_at_the_time_limits)
{
    struct promql_fixture f;
    struct template_case k = {
        .text = bytes_str("{{ range 9999 }}{{ $a := query (print .) }}{{ end }}")};
    promql_fixture_open(&f);
    f.session.node.tick_ms = 1; /* each look at the clock takes a millisecond */
    promql_prepare(&f, bytes_str("SET statement_timeout = 200"));
    EXPECT(!template_case_run(f.client->session, &k));
    EXPECT_STR(k.error.state, SQLSTATE_QUERY_CANCELED);
    buf_deinit(&k.out);
    buf_deinit(&k.faults);
    promql_fixture_close(&f);
}
