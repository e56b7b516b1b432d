/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/lines/line_limits.h"

#include "ingest/test/line_catalog.h"
#include "testkit/test.h"

struct fixture {
    struct catalog *catalog;
    struct table *table; /* plant.strict: host and rack are primary, note is not */
    struct line_limits room;
    struct arena arena;
    struct row_draft draft;
    struct err err;
};

static void begin(struct fixture *f, size_t text_size)
{
    *f = (struct fixture){.catalog = line_catalog()};
    REQUIRE_OK(
        catalog_find(f->catalog, bytes_str("plant"), bytes_str("strict"), &f->table, &f->err));
    row_draft_init(&f->draft, &f->arena, bytes_str("plant"), bytes_str("strict"), f->table);
    line_limits_init(&f->room, f->catalog, bytes_str("plant"), NULL, text_size);
}

static void end(struct fixture *f)
{
    row_draft_deinit(&f->draft);
    arena_deinit(&f->arena);
    line_limits_deinit(&f->room);
    catalog_unref(f->catalog);
}

TEST(line_limits, what_the_catalog_has_is_taken_already)
{
    struct fixture f;
    begin(&f, 100);
    EXPECT_UINT(f.room.left.tables, CATALOG_TABLES_MAX - 1);
    EXPECT_UINT(f.room.left.columns, CATALOG_COLUMNS_MAX - 7 - 3);
    EXPECT_UINT(f.room.series_limits.count_max, 20000000);
    end(&f);
}

TEST(line_limits, what_a_refused_line_took_is_free_again)
{
    struct fixture f;
    begin(&f, 100);
    f.room.left = (struct catalog_share){.tables = 1, .columns = 2};
    for (int i = 0; i < 2; i++) {
        line_limits_begin(&f.room);
        EXPECT_OK(line_limits_take_table(&f.room, &f.err));
        EXPECT_OK(line_limits_take_column(&f.room, &f.err));
        EXPECT_ERR(line_limits_take_column(&f.room, &f.err), ERR_FULL);
        EXPECT_ERR(line_limits_take_table(&f.room, &f.err), ERR_FULL);
    }
    line_limits_keep(&f.room);
    line_limits_begin(&f.room);
    EXPECT_ERR(line_limits_take_table(&f.room, &f.err), ERR_FULL);
    EXPECT_STR(f.err.text, "the limit on tables is reached (65536); "
                           "SHOW QUOTAS tells an admin which database has them");
    EXPECT_ERR(line_limits_take_column(&f.room, &f.err), ERR_FULL);
    end(&f);
}

/* By its primary tags, as a write request would find it. */
TEST(line_limits, a_series_that_is_there_takes_no_room)
{
    struct fixture f;
    struct buf key = {0};
    struct bytes tags[LIMIT_TAGS_MAX] = {{0}};
    begin(&f, SIZE_MAX / 2);
    EXPECT(f.room.series_counted);
    tags_put(&key, f.table->tags[0].id, bytes_str("a"));
    (void)series_set_add(f.table->series, 1, 1, buf_bytes(&key), buf_bytes(&key));
    f.room.series_limits.count_max = 1;
    tags[0] = bytes_str("b");
    EXPECT_OK(line_limits_take_series(&f.room, &f.draft, tags, &f.err));
    line_limits_keep(&f.room);
    EXPECT_ERR(line_limits_take_series(&f.room, &f.draft, tags, &f.err), ERR_FULL);
    tags[0] = bytes_str("a");
    EXPECT_OK(line_limits_take_series(&f.room, &f.draft, tags, &f.err));
    tags[1] = bytes_str("12345678");
    EXPECT_ERR(line_limits_take_series(&f.room, &f.draft, tags, &f.err), ERR_FULL);
    tags[1] = (struct bytes){0};
    struct draft_tag fresh = {.name = bytes_str("z"), .primary = true, .fresh = true};
    size_t place = row_draft_add_tag(&f.draft, &fresh);
    EXPECT_OK(line_limits_take_series(&f.room, &f.draft, tags, &f.err));
    tags[place] = bytes_str("c");
    EXPECT_ERR(line_limits_take_series(&f.room, &f.draft, tags, &f.err), ERR_FULL);
    buf_deinit(&key);
    end(&f);
}

TEST(line_limits, series_are_looked_up_only_when_the_text_could_name_too_many)
{
    struct fixture f;
    struct bytes tags[LIMIT_TAGS_MAX] = {{0}};
    begin(&f, 100);
    EXPECT(!f.room.series_counted);
    f.room.series_limits.count_max = 0;
    EXPECT_OK(line_limits_take_series(&f.room, &f.draft, tags, &f.err));
    end(&f);
}
