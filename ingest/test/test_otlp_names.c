/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/otlp/otlp_names.h"

#include "testkit/test.h"

static void expect_text(struct buf *text, const char *wanted)
{
    buf_put_u8(text, 0);
    EXPECT_STR((const char *)text->data, wanted);
    buf_deinit(text);
}

TEST(otlp_names, a_metric_gets_its_unit_and_its_kind_as_suffixes)
{
    static const struct {
        const char *name, *unit;
        enum otlp_kind kind;
        const char *wanted;
    } cases[] = {
        {"http.server.duration", "ms", OTLP_OTHER, "http_server_duration_milliseconds"},
        {"net.io", "By/s", OTLP_MONOTONIC_SUM, "net_io_bytes_per_second_total"},
        {"total.bytes__read", "By", OTLP_MONOTONIC_SUM, "bytes_read_total"},
        {"ratio.cpu", "1", OTLP_GAUGE, "cpu_ratio"},
        {"cpu", "1", OTLP_OTHER, "cpu"},
        {"2xx", "{request}/min", OTLP_GAUGE, "_2xx_per_min"},
        {"a:b", "m^2 (net)", OTLP_GAUGE, "a:b_m_2_net_"},
        {"..", "", OTLP_GAUGE, ""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buf text = {0};
        otlp_names_put_metric(&text, bytes_str(cases[i].name), bytes_str(cases[i].unit),
                              cases[i].kind);
        expect_text(&text, cases[i].wanted);
    }
}

TEST(otlp_names, a_label_has_only_letters_digits_and_underscores)
{
    static const char *const cases[][2] = {{"http..route", "http__route"},
                                           {"2xx", "key_2xx"},
                                           {"_a", "key_a"},
                                           {"__a", "__a"},
                                           {"größe", "gr__e"},
                                           {"._", ""}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buf text = {0};
        EXPECT(otlp_names_put_label(&text, bytes_str(cases[i][0])) == (cases[i][1][0] != '\0'));
        expect_text(&text, cases[i][1]);
    }
}
