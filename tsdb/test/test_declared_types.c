/* SPDX-License-Identifier: Apache-2.0 */
/* What writers and readers other than SQL see of declared types. */
#include "ingest/lines/line_batch.h"
#include "proto/tidemark/v1/data.fields.h"
#include "tsdb/test/ordinary_fixture.h"

enum { OID_DATE = 1082 };

/* Replaces the table m by a copy that 'change' has edited. */
static void redefine(struct fixture *f, void (*change)(struct table *t))
{
    struct buf steps = {0};
    struct table *t = table_next_version(table_named(f, "m"));
    change(t);
    step_exchange(&steps, table_named(f, "m"), t);
    EXPECT_OK(commit_steps(f, &steps));
}

static struct column *column_named(struct table *t, const char *name)
{
    struct stored_index index;
    REQUIRE(table_edit_find_field(t, name, &index));
    return &t->columns[index.in_storage];
}

static void limit_strings(struct table *t)
{
    (void)declared_set_characters_max(&column_named(t, "s")->declared, 2);
    (void)declared_set_characters_max(&t->tags[0].declared, 2);
}

TEST(declared_types, a_write_request_is_checked_in_characters)
{
    struct fixture f = fixture_open_ordinary();
    redefine(&f, limit_strings);
    EXPECT_OK(put(&f, "äö 1 true", "1000 1 1.5 true °C"));
    EXPECT(put(&f, "a 1 true", "1000 1 1.5 true abc") == ERR_RANGE);
    EXPECT_CONTAINS(f.result.text, "3 characters, at most 2");
    EXPECT(put(&f, "abc 1 true", "1000 1 1.5 true a") == ERR_RANGE);
    EXPECT_CONTAINS(scan_all(&f), "°C");
    fixture_close(&f);
}

TEST(declared_types, a_line_with_too_many_characters_is_left_out_alone)
{
    struct fixture f = fixture_open_ordinary();
    redefine(&f, limit_strings);
    struct line_batch *batch = line_batch_open();
    const struct line_options options = {.database = bytes_str("d"), .unit_ns = 1000000};
    struct bytes lines = bytes_str("m,host=äö,rack=1 s=\"°C\" 1\n"
                                   "m,host=a,rack=1 s=\"abc\" 2\n"
                                   "m,host=abc,rack=1 s=\"a\" 3\n");
    EXPECT_OK(line_batch_read(batch, f.db->versions.current->catalog, &options, lines, &f.err));
    EXPECT_UINT(line_batch_counts(batch)->refused, 2);
    EXPECT_CONTAINS(line_batch_counts(batch)->reason.text, "line 2: field \"s\": a string of 3");
    line_batch_close(batch);
    fixture_close(&f);
}

static void declare_date(struct table *t)
{
    column_named(t, "i")->declared = (struct declared_field){.type_oid = OID_DATE, .modifier = -1};
}

static void declare_date_tag(struct table *t)
{
    t->tags[1].declared = (struct declared_field){.type_oid = OID_DATE, .modifier = -1};
}

static const char *scan_column(struct fixture *f, const char *table, const char *column)
{
    struct buf request = {0};
    scan_of(&request, table);
    wire_put_str(&request, PB_SCAN_REQUEST_COLUMNS, column);
    const char *text = scan_text(f, buf_bytes(&request));
    buf_deinit(&request);
    return text;
}

TEST(declared_types, a_scan_request_never_gets_a_stored_form)
{
    struct fixture f = fixture_open_ordinary();
    EXPECT_OK(put(&f, "a 1 true", "1000 19787 1.5 true one"));
    redefine(&f, declare_date);
    EXPECT_CONTAINS(scan_column(&f, "m", "i"), "column \"i\" has a type that only SQL can read");
    EXPECT_CONTAINS(scan_column(&f, "m", "s"), "one");
    redefine(&f, declare_date_tag);
    EXPECT_CONTAINS(scan_column(&f, "m", "s"), "tag \"rack\" has a type that only SQL can read");
    EXPECT_CONTAINS(scan_column(&f, "o", "name"), "read it through SQL");
    fixture_close(&f);
}
