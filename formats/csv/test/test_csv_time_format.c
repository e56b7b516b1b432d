/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/test/reading.h"
#include "testkit/test.h"

static const struct reading *read_times(const char *name, const char *first, const char *second)
{
    char text[200];
    (void)snprintf(text, sizeof text, "%s;v\n%s;1\n%s;2\n", name, first, second);
    return READ(text, .time_column = name);
}

TEST(csv_time_format, the_sample_shows_the_format)
{
    static const char *const cases[][3] = {
        {"1/2/2026", "13/2/2026", "2026-02-01T00:00:00|1"},
        {"1/2/2026", "1/13/2026 7:05 pm", "2026-01-02T00:00:00|1\n2026-01-13T19:05:00|2"},
        {"2/1/99", "2/13/99", "1999-02-01T"},
        {"14.02.26", "15.02.26", "2026-02-14T"},
        {"26-02-14", "26-02-15", "2026-02-14T"},
        {"01-Feb-26", "01-Feb-27", "2026-02-01T"},
        {"20260201", "20260202", "2026-02-01T"},
        {"1769904000.25", "1769904001", "2026-02-01T00:00:00.250Z|1"},
        {"1769904000000,5", "1769904001000", "2026-02-01T00:00:00.000500Z|1"},
        {"46054,04166667", "46054,5", "2026-02-01T01:00:00|1\n2026-02-01T12:00:00|2"},
        {"1769904000", "2026-02-01T00:00:01Z", "2026-02-01T00:00:00|1\n2026-02-01T00:00:01|2"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct reading *r = read_times("at", cases[i][0], cases[i][1]);
        EXPECT(!r->refused);
        EXPECT_CONTAINS(r->rows, cases[i][2]);
    }
}

TEST(csv_time_format, ambiguous_times_are_refused_with_the_formats_that_settle_them)
{
    static const char *const cases[][3] = {
        {"1.2.2026 3:04", "3.4.2026 3:04", "'%d.%m.%Y %H:%M' or '%m.%d.%Y %H:%M'"},
        {"13/2/2026", "2/13/2026", "has the day first, but '2/13/2026' on line 3 has the month"},
        {"14/02/26", "15/03/27", "--time-format ymd or --time-format dmy"},
        {"46054", "46055", "--time-format serial or --time-format epoch_s"},
        {"2025", "2026", "--time-format %Y or"},
        {"2026020100", "2026020101", "--time-format %Y%m%d%H or"},
        {"0.5", "1.5", "--time-format epoch_ms or"},
        {"soon", "later", "line 2: time: 'soon' is not a time"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct reading *r = read_times("at", cases[i][0], cases[i][1]);
        EXPECT(r->refused);
        EXPECT_CONTAINS(r->rows, cases[i][2]);
    }
}

/* A table must hold what its own export has written, also in rows beyond the sample. */
TEST(csv_time_format, the_precision_is_that_of_what_is_written)
{
    static const char *const cases[][2] = {
        {"2014-01-01T00:00:00Z", ":00|2"},
        {"2014-01-01T00:00:00.5Z", ".500Z|2"},
        {"2014-01-01T00:00:00.120000000Z", ".120000000Z|2"},
        {"2014-01-01T00:00:00.000000Z", ".000000Z|2"},
        {"1700000000000000000", ".000000000Z|2"},
        {"1700000000000000", ".000000Z|2"},
        {"9999-12-31T00:00:00.000000000Z", "9999-12-31T00:00:00|2"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        EXPECT_CONTAINS(read_times("ts", "2014-01-01", cases[i][0])->rows, cases[i][1]);
    }
    EXPECT_STR(READ("ts\n1\n", .precision = 6)->rows, "1970-01-01T00:00:01.000000Z\n");
}
