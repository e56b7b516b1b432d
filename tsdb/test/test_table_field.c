/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/table_field.h"

#include "base/mem.h"
#include "testkit/test.h"

/* Declared as (site, host, used, ts), with the key (ts, host). */
struct example {
    struct column columns[2];
    struct tag tags[2];
    struct table table;
};

static const struct table *example_open(struct example *x, bool with_positions)
{
    uint32_t on = with_positions ? 1 : 0;
    *x = (struct example){.columns = {{.name = "ts", .position = 9 * on, .not_null = true},
                                      {.name = "used", .position = 5 * on}},
                          .tags = {{.name = "site", .position = on},
                                   {.name = "host", .position = 2 * on, .primary = true}}};
    x->table = (struct table){.columns = x->columns,
                              .column_count = 2,
                              .tags = x->tags,
                              .tag_count = 2,
                              .primary_count = 1};
    table_index_positions(&x->table);
    return &x->table;
}

TEST(table_field, the_two_orders_convert_both_ways)
{
    static const char *const names[][4] = {{"ts", "used", "site", "host"},
                                           {"site", "host", "used", "ts"}};
    for (size_t with_positions = 0; with_positions < 2; with_positions++) {
        struct example x;
        const struct table *t = example_open(&x, with_positions != 0);
        for (size_t i = 0; i < table_field_count(t); i++) {
            struct declared_index declared = {i};
            EXPECT_STR(table_declared_field(t, declared).name, names[with_positions][i]);
            EXPECT_STR(table_field(t, (struct stored_index){i}).name, names[0][i]);
            EXPECT_UINT(table_declared_index(t, table_stored_index(t, declared)).in_declaration, i);
        }
        EXPECT_UINT(table_next_position(t), 10 * with_positions);
        mem_free(x.table.fields_by_position);
    }
}

TEST(table_field, the_key_is_the_time_and_the_primary_tags)
{
    struct example x;
    const struct table *t = example_open(&x, false);
    struct table_field time = table_field(t, table_key_field(t, 0));
    struct table_field host = table_field(t, table_key_field(t, 1));
    EXPECT(time.is_key && !time.is_tag && time.place == 0);
    EXPECT(host.is_key && host.is_tag && host.place == 1);
    EXPECT(!table_field(t, table_column_index(1)).is_key);
    EXPECT(!table_field(t, table_tag_index(t, 0)).is_key);
}
