/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/influx/copy_lines.h"

#include "base/mem.h"
#include "testkit/test.h"

/* The table has one field with the given types. 'want' NULL: the line is not writable. */
static void expect_line(const char *field, const char *const *types, const char *tags,
                        const char *row, const char *want)
{
    struct copy_table t = {.name = mem_strdup("m")};
    for (size_t i = 0; types[i] != NULL; i++) {
        REQUIRE(copy_table_add_field(&t, field, types[i]));
    }
    copy_table_choose_columns(&t);
    struct copy_lines l;
    struct copy_line line;
    struct buf out = {0};
    copy_lines_init(&l, &t);
    REQUIRE(copy_lines_begin(&l, &(struct copy_series){.tags = bytes_str(tags)}));
    REQUIRE(copy_lines_put(&l, bytes_str(row), &out, &line));
    buf_put_u8(&out, 0);
    EXPECT(line.is_writable == (want != NULL));
    if (want != NULL) {
        EXPECT_STR((const char *)out.data, want);
    }
    buf_deinit(&out);
    copy_lines_deinit(&l);
    copy_table_deinit(&t);
}

TEST(copy_lines, unsigned_values_are_exact)
{
    const char *const alone[] = {"unsigned", NULL};
    const char *const mixed[] = {"unsigned", "integer", NULL};
    expect_line("v", alone, "{}", "[1,18446744073709551615]", "m v=18446744073709551615u 1\n");
    expect_line("v", mixed, "{}", "[1,-1,-1,18446744073709551615]", "m v=-1 1\n");
    expect_line("v", mixed, "{}", "[1,18446744073709552000,-1,18446744073709551615]",
                "m v=18446744073709552000,v_unsigned=18446744073709551615u 1\n");
}

TEST(copy_lines, a_name_that_a_node_would_misread_is_marked)
{
    const char *const types[] = {"float", NULL};
    expect_line("v", types, "{\"h\":\"a\\\\\"}", "[1,2]", NULL);
    expect_line("v", types, "{\"h\":\"a\\nb\"}", "[1,2]", NULL);
    expect_line("v\\", types, "{}", "[1,2]", NULL);
    expect_line("v\\,w", types, "{}", "[1,2]", NULL);
    expect_line("v\\\\", types, "{\"h\":\"a\\\\,b\"}", "[1,2]", "m,h=a\\\\,b v\\\\=2 1\n");
}
