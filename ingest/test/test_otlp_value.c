/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/otlp/otlp_value.h"

#include <math.h>

#include "proto/wire.h"
#include "testkit/test.h"
#include "tsdb/metrics/metric_tables.h"

#define BYTES(text) bytes_of(text, sizeof(text) - 1)

static void expect_text(struct buf *text, const char *wanted)
{
    buf_put_u8(text, 0);
    EXPECT_STR((const char *)text->data, wanted);
    buf_deinit(text);
}

static void expect_value(struct bytes message, const char *wanted)
{
    struct buf text = {0};
    EXPECT(otlp_value_put(&text, message));
    expect_text(&text, wanted);
}

TEST(otlp_value, a_bound_never_has_an_exponent_and_an_attribute_seldom)
{
    static const struct {
        double real;
        const char *bound, *attribute;
    } cases[] = {
        {0.25, "0.25", "0.25"},
        {-1.25e-5, "-0.0000125", "-0.0000125"},
        {1e-7, "0.0000001", "1e-7"},
        {1.5e16, "15000000000000000", "15000000000000000"},
        {1234567890123456.5, "1234567890123456.5", "1234567890123456.5"},
        {1e21, "1000000000000000000000", "1e+21"},
        {(double)INFINITY, "+Inf", "Infinity"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buf text = {0};
        otlp_value_put_bound(&text, cases[i].real);
        expect_text(&text, cases[i].bound);
        wire_put_fixed64(&text, 4, metric_value_bits(cases[i].real));
        expect_value(buf_bytes(&text), cases[i].attribute);
        buf_deinit(&text);
    }
}

TEST(otlp_value, arrays_and_maps_become_json_with_sorted_keys)
{
    expect_value(BYTES("\72\2hi"), "aGk=");
    expect_value(BYTES("\52\0"), "[]");
    expect_value(BYTES("\52\17\12\3\12\1\"\12\2\20\1\12\0\12\2\52\0"), "[\"\\\"\",true,null,[]]");
    expect_value(BYTES("\62\22\12\7\12\1z\22\2\30\7\12\7\12\1y\22\2\62\0"), "{\"y\":{},\"z\":7}");
}

TEST(otlp_value, a_malformed_member_is_noticed)
{
    struct buf text = {0};
    EXPECT(!otlp_value_put(&text, BYTES("\52\3\12\1\12")));
    buf_deinit(&text);
}
