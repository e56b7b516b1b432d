/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/lines/line_pieces.h"

#include "base/mem.h"
#include "ingest/test/line_fixture.h"

enum { LINES = 3000, PIECES = 3 };

static struct lines begin_with_table(void)
{
    struct lines l = begin();
    (void)read_lines(&l, "m,host=a,rack=b v=1,s=\"x\" 1");
    EXPECT_STR(changes(&l), "6 ");
    return l;
}

static void put_lines(struct buf *text, int from, int until)
{
    for (int i = from; i < until; i++) {
        buf_printf(text, "m,host=host-%d,rack=r%d v=%d,s=\"text\" %d\n", i % 700, i % 7, i, i);
    }
}

/* Takes the text. If the pieces are joined, they must hold the rows of one batch. */
static bool is_joined(struct buf *text)
{
    struct lines l = begin_with_table();
    REQUIRE_OK(line_batch_read(l.batch, l.catalog, &l.options, buf_bytes(text), &l.err));
    struct line_batch *whole = l.batch;
    struct line_batch *joined = line_batch_open();
    struct line_pieces *p = line_pieces_open(l.catalog, &l.options, buf_bytes(text), PIECES);
    REQUIRE(p != NULL);
    EXPECT_UINT(line_pieces_count(p), PIECES);
    for (size_t i = PIECES; i-- > 0;) {
        EXPECT(line_pieces_read(p, i) == (i == 0));
    }
    bool ok = line_pieces_join(p, joined);
    line_pieces_close(p);
    size_t count = 0;
    (void)line_batch_writes(joined, &count);
    EXPECT_UINT(count, ok ? PIECES : 0);
    if (ok) {
        char *expected = mem_strdup(rows(&l));
        l.batch = joined;
        EXPECT(strcmp(rows(&l), expected) == 0);
        EXPECT_UINT(line_batch_counts(joined)->lines, line_batch_counts(whole)->lines);
        EXPECT_UINT(line_batch_counts(joined)->size, text->size);
        l.batch = whole;
        mem_free(expected);
    }
    line_batch_close(joined);
    buf_deinit(text);
    end(&l);
    return ok;
}

static bool is_joined_with(const char *last_line)
{
    struct buf text = {0};
    put_lines(&text, 0, LINES);
    buf_printf(&text, "%s", last_line);
    return is_joined(&text);
}

TEST(line_pieces, joined_pieces_hold_the_rows_of_one_batch)
{
    EXPECT(is_joined_with(""));
    EXPECT(is_joined_with("# a comment\n\nm,rack=r0,host=host-0 v=1 123456"));
}

TEST(line_pieces, lines_of_one_row_in_two_pieces_are_left_to_one_batch)
{
    EXPECT(!is_joined_with("m,rack=r0,host=host-0 v=1 0"));
}

TEST(line_pieces, refusals_and_changes_are_left_to_one_batch)
{
    EXPECT(!is_joined_with("m,host=a v=\"text\" 1"));
    EXPECT(!is_joined_with("m,host=a new=1 1"));
}

/* Each piece would be valid by itself: the closing quote stands in a comment. */
TEST(line_pieces, a_cut_in_a_quoted_text_is_noticed)
{
    struct buf text = {0};
    put_lines(&text, 0, LINES / 3 - 100);
    buf_printf(&text, "m,host=a s=\"");
    for (int i = 0; i < 1000; i++) {
        buf_printf(&text, "m,host=q%d v=1 1\n", i);
    }
    buf_printf(&text, "#\" 1\n");
    put_lines(&text, LINES / 3, LINES);
    EXPECT(!is_joined(&text));
}

TEST(line_pieces, a_text_stays_whole_if_it_is_short_or_near_a_limit)
{
    struct buf text = {0};
    put_lines(&text, 0, LINES);
    struct lines l = begin_with_table();
    EXPECT(line_pieces_open(l.catalog, &l.options, buf_bytes(&text), 1) == NULL);
    EXPECT(line_pieces_open(l.catalog, &l.options, bytes_of(text.data, 1000), PIECES) == NULL);
    l.options.series_limits = series_limits_of(l.catalog, NULL);
    l.options.series_limits.count_max = 100;
    EXPECT(line_pieces_open(l.catalog, &l.options, buf_bytes(&text), PIECES) == NULL);
    end(&l);
    buf_deinit(&text);
}
