/* SPDX-License-Identifier: Apache-2.0 */
/* The names that lines may use, and the names under which they are stored. */
#include "tsdb/test/line_fixture.h"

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
