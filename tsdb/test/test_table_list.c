/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/table_list.h"

#include "testkit/test.h"
#include "tsdb/catalog/table_edit.h"

enum { COUNT = 1009, STRIDE = 389 };

static bool is_before(const struct table *t, const void *id)
{
    return t->id < *(const uint64_t *)id;
}

/* Inserts the ids from 0 to COUNT - 1 out of order. */
static struct table_list make_list(void)
{
    struct table_list l = {0};
    for (uint64_t i = 0; i < COUNT; i++) {
        struct table *t = table_edit_new(TABLE_ORDINARY, "d", "t");
        t->id = i * STRIDE % COUNT;
        table_list_insert(&l, table_list_search(&l, is_before, &t->id), t);
        table_unref(t);
    }
    return l;
}

TEST(table_list, a_copy_keeps_its_tables_while_the_original_is_emptied)
{
    struct table_list l = make_list();
    struct table_list copy = table_list_copy(&l);
    for (uint64_t i = 0; i < COUNT; i++) {
        uint64_t id = i * 7 % COUNT;
        size_t place = table_list_search(&l, is_before, &id);
        EXPECT_UINT(table_list_at(&l, place)->id, id);
        table_list_remove(&l, place);
    }
    EXPECT_UINT(l.run_count, 0);
    for (size_t i = 0; i < COUNT; i++) {
        EXPECT_UINT(table_list_at(&copy, i)->id, i);
    }
    table_list_deinit(&l);
    table_list_deinit(&copy);
}

TEST(table_list, the_common_ends_stop_at_a_change)
{
    struct table_list l = make_list();
    for (size_t i = 0; i < COUNT; i++) {
        struct table_list copy = table_list_copy(&l);
        table_list_remove(&copy, i);
        EXPECT_UINT(table_list_count_common(&l, &copy, false), i);
        EXPECT_UINT(table_list_count_common(&l, &copy, true), COUNT - 1 - i);
        table_list_deinit(&copy);
    }
    table_list_deinit(&l);
}
