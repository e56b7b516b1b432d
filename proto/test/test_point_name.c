/* SPDX-License-Identifier: Apache-2.0 */
/* The suffixes of tags and fields whose names are taken. */
#include "proto/ingest/point_name.h"

#include "testkit/test.h"

static enum point_part holder_of(const void *self, struct bytes name)
{
    static const struct {
        const char *name;
        enum point_part part;
    } held[] = {{"time", POINT_TIME}, {"h", POINT_TAG},       {"v", POINT_FIELD},
                {"x", POINT_FIELD},   {"x_tag", POINT_FIELD}, {"x_tag_tag", POINT_TAG},
                {"y", POINT_FIELD},   {"y_tag", POINT_FIELD}};
    (void)self;
    for (size_t i = 0; i < sizeof held / sizeof held[0]; i++) {
        if (bytes_equal(name, bytes_str(held[i].name))) {
            return held[i].part;
        }
    }
    return POINT_NOTHING;
}

TEST(point_name, a_closed_table_differs_only_where_the_name_would_be_new)
{
    static const struct {
        enum point_part part;
        const char *name;
        const char *stored[2];
    } cases[] = {{POINT_TAG, "h", {"h", "h"}},
                 {POINT_TAG, "new", {"new", "new"}},
                 {POINT_TAG, "x", {"x_tag_tag", "x_tag_tag"}},
                 {POINT_TAG, "v", {"v_tag", "v"}},
                 {POINT_TAG, "y", {"y_tag_tag", "y_tag"}},
                 {POINT_FIELD, "h", {"h_field", "h"}},
                 {POINT_FIELD, "time", {"time_field", "time"}}};
    struct buf scratch = {0};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        for (size_t closed = 0; closed < 2; closed++) {
            test_context("case %zu, closed %zu", i, closed);
            const struct point_table t = {.holder_of = holder_of, .is_closed = closed == 1};
            EXPECT(bytes_equal(
                point_name_resolve(&t, cases[i].part, bytes_str(cases[i].name), &scratch),
                bytes_str(cases[i].stored[closed])));
        }
    }
    buf_deinit(&scratch);
}

TEST(point_name, a_stem_lacks_one_suffix_of_its_own_kind)
{
    EXPECT(bytes_equal(point_name_stem(POINT_TAG, bytes_str("x_tag_tag")), bytes_str("x_tag")));
    EXPECT_UINT(point_name_stem(POINT_TAG, bytes_str("x_field")).size, 0);
    EXPECT_UINT(point_name_stem(POINT_FIELD, bytes_str("_field")).size, 0);
}

/* `tidemark influx copy` writes the stored names. */
TEST(point_name, a_stored_name_gets_no_further_suffix)
{
    static const char *const names[] = {"time", "h", "v", "x", "x_tag", "y", "new"};
    const struct point_table t = {.holder_of = holder_of};
    struct buf first = {0};
    struct buf second = {0};
    for (size_t i = 0; i < 2 * (sizeof names / sizeof names[0]); i++) {
        enum point_part part = i % 2 == 0 ? POINT_TAG : POINT_FIELD;
        struct bytes stored = point_name_resolve(&t, part, bytes_str(names[i / 2]), &first);
        EXPECT(bytes_equal(point_name_resolve(&t, part, stored, &second), stored));
    }
    buf_deinit(&first);
    buf_deinit(&second);
}
