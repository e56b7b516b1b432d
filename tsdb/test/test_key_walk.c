/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/key_walk.h"

#include "tsdb/test/keyed_fixture.h"

/* The candidates of the id of d.k as "code:row number", with a star if the row has that key. */
static const char *walk(struct fixture *f, int64_t low, int64_t high, bool descending)
{
    const struct table *t = table_named(f, "k");
    const struct key_fields fields = fields_named(t, "id", NULL);
    struct tsdb_view *v = tsdb_view_pin(f->db);
    struct key_walk *w = NULL;
    const struct key_entry *entry = NULL;
    REQUIRE_OK(key_walk_open(&(struct key_subject){v, t, &fields, {0}}, &w, &f->err));
    buf_reset(&f->text);
    size_t left = 0;
    if (w != NULL) {
        EXPECT_OK(key_walk_seek(w, (struct key_range){low, high, descending}, &left, &f->err));
        EXPECT_OK(key_walk_next(w, &entry, &f->err));
    }
    while (entry != NULL) {
        struct bytes key;
        EXPECT(left-- > 0);
        EXPECT_OK(key_walk_reread(w, entry->row_id, &key, &f->err));
        bool is_current = key.size > 0 && key_code(t, &fields, key) == entry->code;
        buf_printf(&f->text, "%d:%d%s ", (int)entry->code, (int)(entry->row_id - FIRST_ROW_ID),
                   is_current ? "*" : "");
        EXPECT_OK(key_walk_next(w, &entry, &f->err));
    }
    buf_printf(&f->text, "%s", w == NULL ? "no index" : "");
    buf_put_u8(&f->text, 0);
    key_walk_close(w);
    tsdb_view_unpin(v);
    return (const char *)f->text.data;
}

TEST(key_walk, gives_each_candidate_once_in_order)
{
    struct fixture f = fixture_open_keyed();
    struct keyed_row rows[] = {numbered_row(1), numbered_row(2)};
    insert_numbered(&f, "k", 0, 4);
    EXPECT_OK(checkpoint(&f, NULL));
    rows[0].values[0] = -1;
    commit_keyed(&f, "k", rows, rows, 2);
    EXPECT_STR(walk(&f, INT64_MIN, INT64_MAX, false), "-1:1* 0:0* 1:1 2:2* 3:3* ");
    EXPECT_STR(walk(&f, -1, 2, true), "2:2* 1:1 0:0* -1:1* ");
    EXPECT_STR(walk(&f, 2, 1, true), "");
    fixture_close(&f);
}

TEST(key_walk, without_memory_there_is_none)
{
    struct fixture f = fixture_open_keyed();
    limit_key_cache(&f, key_cache_index_size(4));
    insert_numbered(&f, "k", 0, 4);
    EXPECT_STR(walk(&f, 3, 3, false), "3:3* ");
    insert_numbered(&f, "k", 4, 5);
    EXPECT_STR(walk(&f, 3, 3, false), "no index");
    fixture_close(&f);
}
