/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/functions/format/sql_template.h"
#include "testkit/test.h"

TEST(sql_template, items_are_keywords_with_modifiers_or_characters)
{
    struct sql_template t = {.text = bytes_str("FMDDth\"D\\\"\"Monä")};
    struct sql_template_item item;
    struct buf seen = {0};
    while (sql_template_next_of_time(&t, &item)) {
        if (item.keyword != NULL) {
            buf_printf(&seen, "<%s %d %c %d>", item.keyword->name, item.compact,
                       item.ordinal != 0 ? item.ordinal : '-', (int)item.letter_case);
        } else {
            buf_put_bytes(&seen, item.character);
        }
    }
    buf_put_u8(&seen, 0);
    EXPECT_STR((const char *)seen.data, "<DD 1 t 0>D\"<MON 0 - 2>ä");
    buf_deinit(&seen);
}
