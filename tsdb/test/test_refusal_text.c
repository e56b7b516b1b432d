/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/core/refusal_text.h"

#include "testkit/test.h"
#include "tsdb/test/fixture_series.h"

TEST(refusal_text, a_limit_on_series_has_the_same_cause_as_its_text)
{
    static const char *const settings[] = {"ts.series.max_count", "ts.series.max_per_table"};
    static const enum err_cause causes[] = {ERR_CAUSE_ALL_SERIES, ERR_CAUSE_TABLE_SERIES};
    for (size_t i = 0; i < 2; i++) {
        struct fixture f = open_with_files("65536");
        EXPECT_OK(set_setting(&f, settings[i], "2"));
        EXPECT_ERR(put_hosts(&f, 0, 3, 1), ERR_FULL);
        EXPECT(f.results.items[0].cause == causes[i]);
        EXPECT(refusal_text_cause(ERR_FULL, f.results.items[0].text) == causes[i]);
        fixture_close(&f);
    }
}

TEST(refusal_text, quoted_names_and_values_give_no_cause)
{
    const char *quota = "quota exceeded: database \"d\" may have 1 tables";
    EXPECT(refusal_text_cause(ERR_RANGE, quota) == ERR_CAUSE_QUOTA);
    EXPECT(refusal_text_cause(ERR_INVALID, quota) == ERR_CAUSE_NONE);
    EXPECT(refusal_text_cause(ERR_FULL,
                              "cannot add series: the limit is 2; d.a for each table has 2") ==
           ERR_CAUSE_ALL_SERIES);
}
