/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/lines/line_fields.h"

#include "ingest/test/line_catalog.h"
#include "testkit/test.h"

static struct err err;

/* Reads one line for table plant.strict. Only the counts of 'fields' stay valid. */
static enum err_code read_line(const char *line, struct line_fields *fields)
{
    struct catalog *c = line_catalog();
    struct line_tables set = {0};
    struct line_table *t = NULL;
    struct line_reader r;
    *fields = (struct line_fields){0};
    line_reader_init(&r, bytes_str(line));
    REQUIRE(line_next(&r));
    line_tables_begin(&set, c, bytes_str("plant"), true, NULL, 100);
    REQUIRE_OK(line_tables_find(&set, bytes_str("strict"), &t, &err));
    enum err_code code = line_fields_read(fields, &set, t, &r, &err);
    line_fields_deinit(fields);
    line_tables_deinit(&set);
    catalog_unref(c);
    return code;
}

TEST(line_fields, a_repeated_field_is_one_cell)
{
    struct line_fields fields;
    EXPECT_OK(read_line("strict must=1i,host=1,must=2i,host=2", &fields));
    EXPECT_UINT(fields.count, 2);
    EXPECT_UINT(fields.fresh_count, 1);
}

TEST(line_fields, a_suffix_never_overwrites_another_field_of_the_line)
{
    struct line_fields fields;
    EXPECT_OK(read_line("strict must=1i,host=1,host_field=2", &fields));
    EXPECT_UINT(fields.count, 3);
    EXPECT_OK(read_line("strict must=1i,at_field=1,at=2", &fields));
    EXPECT_UINT(fields.count, 3);
}

TEST(line_fields, only_another_type_is_a_type_conflict)
{
    struct line_fields fields;
    EXPECT_ERR(read_line("strict must=1.5", &fields), ERR_INVALID);
    EXPECT(fields.type_conflict);
    EXPECT_ERR(read_line("strict must=1i,i16=70000i", &fields), ERR_RANGE);
    EXPECT(!fields.type_conflict);
}
