/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/csv_sample.h"
#include "testkit/test.h"

static bool is_on_line(const struct csv_record *record, void *line)
{
    return record->line == *(uint64_t *)line;
}

TEST(csv_sample, keeps_copies_of_the_records_that_pass_the_filter)
{
    char text[] = "a";
    struct csv_field fields[] = {{{0}, false, false}, {bytes_str(text), true, false}};
    struct csv_sample s = {0};
    for (uint64_t line = 1; line <= 3; line++, text[0]++) {
        csv_sample_add(&s, &(struct csv_record){line, fields, 2});
    }
    csv_sample_filter(&s, is_on_line, &(uint64_t){2});
    REQUIRE_UINT(s.count, 1);
    EXPECT(bytes_equal(s.records[0].fields[1].text, bytes_str("b")));
    EXPECT(s.records[0].fields[1].quoted);
    csv_sample_deinit(&s);
}
