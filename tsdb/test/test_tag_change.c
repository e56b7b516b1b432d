/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/apply/tag_change.h"

#include "testkit/test.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/test/fixture.h"

static struct fixture with_rows(void)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a 1 true", "1 1"));
    EXPECT_OK(put(&f, "b 1 -", "1 1"));
    EXPECT_OK(put(&f, "c 2 true", "1 1"));
    return f;
}

TEST(tag_change, gives_matching_series_a_new_value)
{
    struct fixture f = with_rows();
    EXPECT_OK(set_tag(&f, "rack", "1", "up", "false"));
    EXPECT_UINT(f.result.rows, 2);
    EXPECT_STR(scan_all(&f), "a,1,false 1 1 - - -\nb,1,false 1 1 - - -\nc,2,true 1 1 - - -\n");
    EXPECT_OK(set_tag(&f, "host", "a", "up", "-"));
    EXPECT_OK(put(&f, "a 1 true", "2 2")); /* a write names it for new series only */
    EXPECT_STR(scan_all(&f), "a,1,- 1 1 - - -\na,1,- 2 2 - - -\nb,1,false 1 1 - - -\n"
                             "c,2,true 1 1 - - -\n");
    EXPECT_OK(delete_rows(&f, "up", "false", 0, 9));
    EXPECT_STR(scan_all(&f), "a,1,- 1 1 - - -\na,1,- 2 2 - - -\nc,2,true 1 1 - - -\n");
    fixture_close(&f);
}

static enum err_code set_by_key(struct fixture *f, const char *host, const char *rack,
                                const char *to)
{
    struct buf body = {0};
    make_tags_request(&body, "host", host, "up", to);
    size_t filter = wire_begin(&body, 8);
    wire_put_str(&body, 1, "rack");
    if (rack != NULL) {
        wire_put_str(&body, 2, rack);
    }
    wire_end(&body, filter);
    enum err_code code = apply_body(f, COMMAND_SET_TAGS, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

/* All primary tags are given: it is not looked for among all series. */
TEST(tag_change, finds_a_series_by_its_key)
{
    struct fixture f = with_rows();
    EXPECT_OK(set_by_key(&f, "a", "1", "false"));
    EXPECT_UINT(f.result.rows, 1);
    EXPECT_STR(scan_all(&f), "a,1,false 1 1 - - -\nb,1,- 1 1 - - -\nc,2,true 1 1 - - -\n");
    EXPECT_OK(set_by_key(&f, "a", "2", "true"));
    EXPECT_UINT(f.result.rows, 0);
    EXPECT_OK(set_by_key(&f, "a", NULL, "true"));
    EXPECT_UINT(f.result.rows, 0);
    fixture_close(&f);
}

/* Also a filter of that reader goes by them. */
TEST(tag_change, a_view_pinned_before_keeps_the_old_values)
{
    struct fixture f = with_rows();
    struct hash128 hash = state_hash(&f);
    struct tsdb_view *old = tsdb_view_pin(f.db);
    for (int i = 0; i < 5; i++) {
        EXPECT_OK(set_tag(&f, "host", "a", "up", i % 2 == 0 ? "false" : "-"));
        EXPECT_OK(put(&f, "b 1 -", "1 1"));
    }
    EXPECT(state_hash(&f).low != hash.low);
    struct hash128 then = {0};
    EXPECT_OK(tsdb_view_hash(old, &then, &f.err));
    EXPECT_SAME_HASH(then, hash);
    struct buf request = {0};
    struct scan_totals totals;
    scan_of(&request, "m");
    size_t filter = wire_begin(&request, 8);
    wire_put_str(&request, 1, "up");
    wire_put_str(&request, 2, "true");
    wire_end(&request, filter);
    EXPECT_OK(scan_view(&f, old, buf_bytes(&request), 1 << 20, &totals));
    EXPECT_STR((const char *)f.text.data, "a,1,true 1 1 - - -\nc,2,true 1 1 - - -\n");
    tsdb_view_unpin(old);
    EXPECT_STR(scan_text(&f, buf_bytes(&request)), "c,2,true 1 1 - - -\n");
    buf_deinit(&request);
    fixture_close(&f);
}

static void toggle(struct fixture *f, int count)
{
    for (int i = 0; i < count; i++) {
        EXPECT_OK(set_tag(f, "host", "a", "up", i % 2 == 0 ? "false" : "true"));
    }
}

/* Nobody ends a reader for memory that is not counted. */
TEST(tag_change, what_a_reader_keeps_of_old_tags_is_counted)
{
    enum { CHANGES = 1000 };
    struct fixture f = with_rows();
    const struct table *t = catalog_table(f.db->versions.current->catalog, 0);
    size_t size = series_tags(active_series_at(t->series, 0), UINT64_MAX).size;
    struct tsdb_view *old = tsdb_view_pin(f.db);
    EXPECT_UINT(tsdb_retained_size(f.db), 0);
    toggle(&f, CHANGES);
    EXPECT(tsdb_retained_size(f.db) > CHANGES * size);
    tsdb_view_unpin(old);
    EXPECT_OK(put(&f, "b 1 -", "1 1"));
    EXPECT_UINT(tsdb_retained_size(f.db), 0);
    fixture_close(&f);
}

/* To end readers would not give it back. */
TEST(tag_change, what_a_checkpoint_keeps_of_old_tags_is_no_readers_fault)
{
    struct fixture f = with_rows();
    EXPECT_OK(freeze(&f));
    EXPECT_OK(put(&f, "b 1 -", "1 1"));
    struct tsdb_view *later = tsdb_view_pin(f.db);
    toggle(&f, 10);
    EXPECT_UINT(tsdb_retained_size(f.db), 0);
    tsdb_view_unpin(later);
    EXPECT_OK(finish_frozen(&f, NULL));
    fixture_close(&f);
}

TEST(tag_change, a_checkpoint_has_the_values_of_its_index)
{
    struct fixture f = with_rows();
    EXPECT_OK(set_tag(&f, "host", "a", "up", "false"));
    EXPECT_OK(freeze(&f));
    uint64_t index = f.index;
    struct hash128 hash = state_hash(&f);
    EXPECT_OK(set_tag(&f, "host", "a", "up", "-"));
    struct tsdb_checkpoint written;
    EXPECT_OK(tsdb_checkpoint_write(f.db, &written, &f.err));
    EXPECT_OK(tsdb_checkpoint_finish(f.db, &f.err));
    EXPECT_STR(scan_all(&f), "a,1,- 1 1 - - -\nb,1,- 1 1 - - -\nc,2,true 1 1 - - -\n");
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, index));
    EXPECT_SAME_HASH(state_hash(&f), hash);
    EXPECT_STR(scan_all(&f), "a,1,false 1 1 - - -\nb,1,- 1 1 - - -\nc,2,true 1 1 - - -\n");
    fixture_close(&f);
}

TEST(tag_change, refuses_primary_tags_and_bad_values)
{
    struct fixture f = with_rows();
    struct hash128 hash = state_hash(&f);
    EXPECT_ERR(set_tag(&f, "host", "a", "rack", "7"), ERR_INVALID);
    EXPECT_STR(f.result.text, "tag \"rack\" is primary: it names the series and can't change");
    EXPECT_ERR(set_tag(&f, "host", "a", "up", "7"), ERR_INVALID);
    EXPECT_CONTAINS(f.result.text, "tag \"up\": ");
    EXPECT_ERR(set_tag(&f, "host", "a", "moon", "7"), ERR_NOT_FOUND);
    EXPECT_ERR(set_tag(&f, "moon", "a", "up", "true"), ERR_NOT_FOUND);
    EXPECT_OK(set_tag(&f, "host", "nobody", "up", "false"));
    EXPECT_UINT(f.result.rows, 0);
    EXPECT_SAME_HASH(state_hash(&f), hash);
    fixture_close(&f);
}
