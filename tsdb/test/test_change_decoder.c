/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/changes/change_decoder.h"

#include "testkit/test.h"

#define TAKE(d, kind, body, out)                                                                   \
    change_decoder_take(d, kind, bytes_of(body, sizeof(body) - 1), out, NULL)

/* In table d.t, with the primary tag k = "x" and the column v of type int64. */
static struct change_decoder *open_in_series(void)
{
    struct change_decoder *d = change_decoder_open();
    const struct change *c = NULL;
    EXPECT_OK(TAKE(d, CHANGE_BEGIN, "\11\10\0", &c));
    EXPECT_OK(TAKE(d, CHANGE_SHAPE, "\1d\1t\3\1\1\0\5\1\1k\2\1\2ts\2\1v", &c));
    EXPECT_OK(TAKE(d, CHANGE_SERIES, "\0\1x", &c));
    EXPECT(c == NULL);
    return d;
}

static const char update[] = "\1\5\0\0\0\0\0\0\0\0\1\7\0\0\0\0\0\0\0";

TEST(change_decoder, reads_the_stored_form_of_an_update)
{
    struct change_decoder *d = open_in_series();
    const struct change *c = NULL;
    REQUIRE_OK(TAKE(d, CHANGE_UPDATE, update, &c));
    EXPECT_UINT(c->lsn, 9);
    EXPECT_UINT(c->xid, 8);
    EXPECT_UINT(c->sequence, 1);
    EXPECT_INT(c->time, 5);
    EXPECT(bytes_equal(c->tags[0].value.text, bytes_str("x")));
    EXPECT(c->columns[1].before.null);
    EXPECT_UINT(c->columns[1].value.word, 7);
    change_decoder_close(d);
}

TEST(change_decoder, refuses_a_record_that_is_cut_short)
{
    for (size_t size = 0; size < sizeof update - 1; size++) {
        struct change_decoder *d = open_in_series();
        const struct change *c = NULL;
        EXPECT_ERR(change_decoder_take(d, CHANGE_UPDATE, bytes_of(update, size), &c, NULL),
                   ERR_CORRUPT);
        change_decoder_close(d);
    }
}

TEST(change_decoder, refuses_a_record_out_of_place)
{
    const struct change *c = NULL;
    struct change_decoder *d = open_in_series();
    EXPECT_ERR(TAKE(d, CHANGE_BEGIN, "\11\10\0", &c), ERR_CORRUPT);
    change_decoder_close(d);
    d = open_in_series();
    EXPECT_ERR(TAKE(d, CHANGE_SET_TAGS, "\2", &c), ERR_CORRUPT);
    change_decoder_close(d);
    d = change_decoder_open();
    EXPECT_ERR(TAKE(d, CHANGE_COMMIT, "", &c), ERR_CORRUPT);
    change_decoder_close(d);
}
