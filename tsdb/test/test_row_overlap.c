/* SPDX-License-Identifier: Apache-2.0 */
/* Counting the rows that replace each other, under each rule and in any number of writes. */
#include "tsdb/store/row_overlap.h"

#include "ingest/test/line_fixture.h"
#include "tsdb/account/write_tally.h"

/* What the batch and storage count together. */
static uint64_t count_lost(const char *text, enum dedup_rule rule, size_t write_size_max)
{
    struct lines l = begin();
    struct table *t = NULL;
    l.options.size_max = write_size_max;
    l.options.overlap.dedup = rule;
    EXPECT_STR(read_lines(&l, text), "");
    REQUIRE_OK(catalog_find(l.catalog, l.options.database, bytes_str("m"), &t, &l.err));
    t->joins_rows = false;
    EXPECT_STR(read_lines(&l, text), "");
    uint64_t lost = write_tally_replaced(line_batch_tally(l.batch));
    struct write_batch w = {0};
    size_t count = 0;
    const struct line_command *writes = line_batch_writes(l.batch, &count);
    for (size_t i = 0; i < count; i++) {
        REQUIRE_OK(write_batch_read(&w, l.catalog, buf_bytes(&writes[i].body), &l.err));
        lost += row_overlap_count(&w, rule, INT64_MIN);
    }
    write_batch_deinit(&w);
    end(&l);
    return lost;
}

TEST(row_overlap, a_row_counts_only_if_the_rule_gives_up_a_value)
{
    static const enum dedup_rule rules[] = {DEDUP_OVERRIDE, DEDUP_MERGE, DEDUP_DISCARD};
    static const struct {
        const char *text;
        uint64_t lost[3];
    } cases[] = {
        {"m a=1 3\nm a=2 2\nm,h=x a=3 3", {0, 0, 0}},
        {"m a=1 1\nm a=1 2\nm a=1 1", {0, 0, 0}},
        {"m a=1 -1\nm a=1 2\nm a=2 -1", {1, 1, 1}},
        {"m s=\"x\" 1\nm a=1 2\nm s=\"y\" 1", {1, 1, 1}},
        {"m on=t 1\nm a=1 2\nm on=f 1", {1, 1, 1}},
        {"m a=1 1\nm a=1 2\nm b=1 1", {1, 0, 1}},
        {"m a=1 1\nm a=1 2\nm a=1,b=1 1", {0, 0, 1}},
        {"m a=1,b=1 1\nm a=1 2\nm a=1 1", {1, 0, 0}},
        {"m a=1 1\nm a=1 2\nm b=1 1\nm a=1 3\nm a=2 1", {2, 1, 2}},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        for (size_t k = 0; k < 3; k++) {
            test_context("case %zu, rule %zu", i, k);
            EXPECT_UINT(count_lost(cases[i].text, rules[k], 0), cases[i].lost[k]);
            EXPECT_UINT(count_lost(cases[i].text, rules[k], 1), cases[i].lost[k]);
        }
    }
}
