/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/prometheus/remote_write.h"

#include "base/random.h"
#include "ingest/test/metric_rows.h"
#include "proto/wire.h"
#include "testkit/test.h"

#define BYTES(text) bytes_of(text, sizeof(text) - 1)
#define SAMPLE "\22\13\11\0\0\0\0\0\0\0\100\20\7" /* 2 at time 7 */
#define REQUEST_1 "\12\40" SAMPLE "\12\17\12\10__name__\22\3m_t\32\0"
#define SYMBOLS "\42\0\42\10__name__\42\5m_sum"
#define REQUEST_2 SYMBOLS "\52\27\12\2\1\2" SAMPLE "\52\4\10\5\30\2"

static struct err err;

static enum err_code read_only(int version, struct bytes message)
{
    struct metric_write w = {0};
    enum err_code code =
        (version == 1 ? remote_write_read_1 : remote_write_read_2)(message, &w, &err);
    metric_write_deinit(&w);
    return code;
}

TEST(remote_write, version_1_may_have_labels_after_samples)
{
    struct metric_write w = {0};
    REQUIRE_OK(remote_write_read_1(BYTES(REQUEST_1), &w, &err));
    EXPECT_STR(metric_rows_text(&w, METRIC_TABLE_SAMPLES), "m_t|||{} 7 2\n");
    EXPECT_UINT(w.exemplar_count, 1);
    metric_write_deinit(&w);
}

TEST(remote_write, version_2_describes_the_family_of_a_series)
{
    struct metric_write w = {0};
    REQUIRE_OK(remote_write_read_2(BYTES(REQUEST_2), &w, &err));
    EXPECT_STR(metric_rows_text(&w, METRIC_TABLE_SAMPLES), "m_sum|||{} 7 2\n");
    EXPECT_STR(metric_rows_text(&w, METRIC_TABLE_METADATA), "m|summary||m_sum 0 0\n");
    metric_write_deinit(&w);
}

TEST(remote_write, a_malformed_message_is_refused)
{
    for (size_t size = 1; size < sizeof REQUEST_1 - 1; size++) {
        EXPECT_INT(read_only(1, bytes_of(REQUEST_1, size)), ERR_INVALID);
    }
    EXPECT_INT(read_only(2, BYTES(SYMBOLS "\52\4\12\2\1\3")), ERR_INVALID); /* no such symbol */
    EXPECT_INT(read_only(2, BYTES(SYMBOLS "\52\3\12\1\1")), ERR_INVALID);   /* no value */
}

TEST(remote_write, a_message_of_the_other_version_is_refused)
{
    EXPECT_INT(read_only(1, BYTES(REQUEST_2)), ERR_INVALID);
    EXPECT_INT(read_only(2, BYTES(REQUEST_1)), ERR_INVALID);
}

static void put_label(struct buf *out, const char *name, struct bytes value)
{
    size_t mark = wire_begin(out, 1);
    wire_put_str(out, 1, name);
    wire_put_bytes(out, 2, value);
    wire_end(out, mark);
}

/* Unknown fields and a name out of order send a series through the general paths. */
static void read_random_series(uint64_t seed, bool is_usual, struct metric_write *w)
{
    static const char *const names[] = {"__replica__", "a",   "ab", "cluster",
                                        "instance",    "job", "z\""};
    struct random r = random_seeded(seed);
    struct buf out = {0};
    size_t series = wire_begin(&out, 1);
    wire_put_uint(&out, 15, is_usual ? 0 : 1);
    put_label(&out, "__name__", bytes_str(is_usual ? "m" : ""));
    for (size_t i = 0; i < (seed % 10 == 0 ? 7U : 6U); i++) {
        uint8_t value[140];
        for (size_t k = 0; k < sizeof value; k++) {
            value[k] = (uint8_t)(random_chance(&r, 1, 80) ? random_below(&r, 130) : 'a' + (k % 26));
        }
        size_t size = random_below(&r, seed % 7 == 0 ? sizeof value : 20);
        if (random_chance(&r, 2, 3)) {
            put_label(&out, names[i], bytes_of(value, size));
        }
    }
    if (!is_usual) {
        put_label(&out, "__name__", bytes_str("m"));
    }
    size_t sample = wire_begin(&out, 2);
    wire_put_fixed64(&out, 1, metric_value_bits((double)random_below(&r, 3)));
    wire_put_uint(&out, 2, random_below(&r, UINT64_C(1) << (33 + (seed % 12))));
    wire_put_uint(&out, 15, is_usual ? 0 : 1);
    wire_end(&out, sample);
    wire_end(&out, series);
    EXPECT_OK(remote_write_read_1(buf_bytes(&out), w, &err));
    buf_deinit(&out);
}

TEST(remote_write, the_short_paths_give_the_rows_of_the_general_ones)
{
    for (unsigned seed = 1; seed <= 5000; seed++) {
        test_context("seed %u", seed);
        struct metric_write usual = {0};
        struct metric_write general = {0};
        read_random_series(seed, true, &usual);
        read_random_series(seed, false, &general);
        EXPECT_STR(metric_rows_text(&usual, METRIC_TABLE_SAMPLES),
                   metric_rows_text(&general, METRIC_TABLE_SAMPLES));
        EXPECT_UINT(usual.dropped_count, general.dropped_count);
        EXPECT(bytes_equal(usual.replica, general.replica));
        metric_write_deinit(&usual);
        metric_write_deinit(&general);
    }
}
