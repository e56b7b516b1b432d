/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/alerts/test_peers.py compares the functions with those of Prometheus. */
#include "node/rules/alert_template.h"
#include "testkit/test.h"

/* A NULL 'result' expects an unsupported template, which stays as it is. */
static void expect_text(const char *text, const char *result)
{
    struct template_data data = {.labels = bytes_str("\1x\12{{$value}}"), .value = -1.5};
    struct buf out = {0};
    alert_template_expand(bytes_str(text), &data, &out);
    buf_put_u8(&out, 0);
    EXPECT_STR((const char *)out.data, result != NULL ? result : text);
    EXPECT((data.unsupported.size > 0) == (result == NULL));
    buf_deinit(&out);
}

TEST(alert_template, actions_are_expanded_once)
{
    expect_text("{{$labels.x}}{{ index $labels `x` }}", "{{$value}}{{$value}}");
    expect_text("a {{- /* c */ -}} b{{ \"}}\" }}", "ab}}");
    expect_text("{{ $value|printf \"%06.2f%%\" }}", "-01.50%");
    expect_text("{{ if $labels.y }}{{ with 1 }}a{{ else }}b{{ end }}{{ else }}c{{ end }}", "c");
}

TEST(alert_template, unsupported_actions_stay_as_text)
{
    expect_text("{{ with query \"up\" }}{{ . | first }}{{ else }}x{{ end }}", NULL);
    expect_text("{{ printf \"%n\" 1 }}{{ printf \"%s\" }}{{ end }}{{ $value", NULL);
}
