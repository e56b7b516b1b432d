/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/core/sql_remarks.h"

#include "testkit/test.h"

static void add(struct sql_context *c, enum sql_remark_kind kind, int number)
{
    struct buf text = {0};
    buf_printf(&text, "remark %d", number);
    sql_remark_add(c, kind, &text);
}

TEST(sql_remarks, each_is_made_once_and_notices_do_not_crowd_out_a_warning)
{
    const struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    for (int i = 0; i < 100; i++) {
        add(&c, SQL_REMARK_RESOLUTION, i / 2);
        EXPECT((sql_remark_take(&c) != NULL) == (i % 2 == 0 && i / 2 < SQL_REMARKS_MAX));
    }
    add(&c, SQL_REMARK_INCOMPLETE, 100);
    EXPECT(sql_remark_take(&c) != NULL);
    sql_context_deinit(&c);
}
