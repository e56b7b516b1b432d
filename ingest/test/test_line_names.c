/* SPDX-License-Identifier: Apache-2.0 */
/* The names that lines may use, and the names under which they are stored. */
#include "ingest/test/line_fixture.h"

TEST(line_names, a_tag_with_the_name_of_a_column_gets_a_suffix)
{
    static const char text[] = "m b\\ c=1,v=1 1\nm,b\\ c=x v=2 2\nm x=1,v=x\nm,x=1 v=4 4";
    struct lines l = begin();
    for (int round = 0; round < 2; round++) { /* without the table, then with it */
        EXPECT_CONTAINS(read_lines(&l, text), "line 3: ");
        EXPECT_STR(changes(&l), round == 0 ? "6 " : "");
        EXPECT_STR(rows(&l),
                   "m time=1 b c=1 v=1;m b c_tag=x time=2 b c=- v=2;m x=1 time=4 b c=- v=4;");
    }
    end(&l);
}

TEST(line_names, a_field_with_the_name_of_a_tag_or_the_timestamp_gets_a_suffix)
{
    struct lines l = begin();
    for (int round = 0; round < 2; round++) {
        EXPECT_STR(read_lines(&l, "valve,mode=auto mode=2i,time=9i 1\nvalve mode=3i 2"), "");
        EXPECT_STR(changes(&l), round == 0 ? "6 " : "");
        EXPECT_STR(rows(&l), "valve mode=auto time=1 mode_field=2 time_field=9;"
                             "valve time=2 mode_field=3 time_field=-;");
    }
    EXPECT_STR(read_lines(&l, "strict,host=a must=1i,at=5i,note=6i 1000000"), "");
    EXPECT_STR(rows(&l), "strict host=a at=1 must=1 at_field=5 note_field=6;");
    end(&l);
}

TEST(line_names, long_names_many_tags_and_large_unsigned_values_are_stored)
{
    struct buf texts[3] = {{0}};
    buf_printf(&texts[0], "m%0254d,t%0254d=x f%0254d=1 1", 0, 0, 0);
    for (int i = 0; i < LIMIT_TAGS_MAX; i++) {
        buf_printf(&texts[1], "labels,k%d=x v=1 1\n", i);
    }
    buf_printf(&texts[2], "counter v=9223372036854775808u 1");
    for (size_t i = 0; i < 3; i++) {
        struct lines l = begin();
        test_context("text %zu", i);
        buf_put_u8(&texts[i], 0);
        EXPECT_STR(read_lines(&l, (const char *)texts[i].data), "");
        EXPECT(rows(&l)[0] != '\0');
        if (i == 1) {
            EXPECT_CONTAINS(read_lines(&l, "labels,more=x v=1"), "at most 512 tags");
        }
        buf_deinit(&texts[i]);
        end(&l);
    }
}

TEST(line_names, the_widest_table_is_created_in_commands_that_fit_the_log)
{
    struct lines l = begin();
    struct buf text = {0};
    buf_printf(&text, "m v=1");
    for (int i = 2; i < LIMIT_COLUMNS_MAX; i++) {
        buf_printf(&text, ",f%0254d=1", i);
    }
    buf_put_u8(&text, 0);
    EXPECT_STR(read_lines(&l, (const char *)text.data), "");
    size_t count = 0;
    const struct line_command *all = line_batch_changes(l.batch, &count);
    EXPECT(all[0].body.size < LIMIT_ENTRY_SIZE_MAX - LIMIT_ENTRY_OVERHEAD_SIZE_MAX);
    REQUIRE_OK(line_batch_read(l.batch, l.catalog, &l.options, bytes_str((const char *)text.data),
                               &l.err));
    (void)line_batch_changes(l.batch, &count);
    EXPECT(count > 0); /* the other columns */
    buf_deinit(&text);
    end(&l);
}

TEST(line_names, quotes_and_outer_blanks_are_stored)
{
    static const char text[] = "m,\\ t=x a\"b=1,c\\ =2 1\nm a\\\"b=3 2";
    struct lines l = begin();
    EXPECT_STR(read_lines(&l, text), "");
    EXPECT_STR(rows(&l), "m  t=x time=1 a\"b=1 c =2;m time=2 a\"b=3 c =-;");
    end(&l);
}
