/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/row_change.h"

#include "base/hash.h"
#include "proto/packed.h"
#include "proto/wire.h"
#include "testkit/test.h"

static void expect_rows(struct bytes stored, struct bytes expected)
{
    struct buf scratch = {0};
    struct bytes request;
    EXPECT_OK(row_change_unpack(stored, (struct bytes){0}, &scratch, &request, NULL));
    EXPECT(bytes_equal(request, expected));
    buf_deinit(&scratch);
}

TEST(row_change, large_rows_are_compressed_and_small_ones_are_not)
{
    struct buf large = {0};
    struct buf body = {0};
    buf_put_zeros(&large, 100000);
    row_change_put(&body, &(struct row_change){bytes_str("d"), bytes_str("t"), 3, buf_bytes(&large),
                                               bytes_str("new"), 9});
    EXPECT(body.size < 1000);
    struct row_change read;
    EXPECT_OK(row_change_read(&(struct step){STEP_UPDATE_ROWS, buf_bytes(&body)}, &read, NULL));
    EXPECT(bytes_equal(read.table, bytes_str("t")));
    EXPECT(read.row_count == 3);
    EXPECT_UINT(read.precision, 9);
    EXPECT_UINT(row_change_plain_size(&read), large.size + 3);
    expect_rows(read.old_rows, buf_bytes(&large));
    expect_rows(read.new_rows, bytes_str("new"));
    buf_deinit(&large);
    buf_deinit(&body);
}

TEST(row_change, a_body_must_fit_its_kind_and_have_only_known_fields)
{
    struct buf body = {0};
    struct buf scratch = {0};
    struct row_change read;
    struct bytes request;
    row_change_put(&body, &(struct row_change){.old_rows = bytes_str("old")});
    EXPECT_OK(row_change_read(&(struct step){STEP_REMOVE_ROWS, buf_bytes(&body)}, &read, NULL));
    EXPECT(row_change_read(&(struct step){STEP_UPDATE_ROWS, buf_bytes(&body)}, &read, NULL) ==
           ERR_INVALID);
    wire_put_uint(&body, 99, 1);
    EXPECT(row_change_read(&(struct step){STEP_REMOVE_ROWS, buf_bytes(&body)}, &read, NULL) ==
           ERR_INVALID);
    EXPECT(row_change_unpack(bytes_str("\2broken"), (struct bytes){0}, &scratch, &request, NULL) ==
           ERR_INVALID);
    buf_deinit(&body);
    buf_deinit(&scratch);
}

TEST(row_change, a_removal_can_be_marked_as_a_move)
{
    struct buf body = {0};
    struct row_change read;
    row_change_put(&body, &(struct row_change){.row_count = 2, .old_rows = bytes_str("old")});
    EXPECT(!row_change_is_move(buf_bytes(&body)));
    row_change_mark_move(&body);
    EXPECT(row_change_is_move(buf_bytes(&body)));
    EXPECT_OK(row_change_read(&(struct step){STEP_REMOVE_ROWS, buf_bytes(&body)}, &read, NULL));
    EXPECT_UINT(read.row_count, 2);
    expect_rows(read.old_rows, bytes_str("old"));
    body.size--;
    EXPECT(!row_change_is_move(buf_bytes(&body)));
    buf_deinit(&body);
}

TEST(row_change, rows_that_do_not_shrink_stay_plain)
{
    struct buf noise = {0};
    struct buf body = {0};
    for (uint64_t i = 0; i < 4096; i++) {
        buf_put_u64(&noise, hash64(bytes_of(&i, sizeof i)));
    }
    row_change_put(&body, &(struct row_change){.old_rows = buf_bytes(&noise)});
    struct row_change read;
    EXPECT_OK(row_change_read(&(struct step){STEP_REMOVE_ROWS, buf_bytes(&body)}, &read, NULL));
    EXPECT_UINT(read.old_rows.size, noise.size + 1);
    expect_rows(read.old_rows, buf_bytes(&noise));
    buf_deinit(&noise);
    buf_deinit(&body);
}

TEST(row_change, an_update_that_is_cut_anywhere_is_refused)
{
    struct buf body = {0};
    row_change_put(&body, &(struct row_change){bytes_str("d"), bytes_str("t"), 1, bytes_str("old"),
                                               bytes_str("new"), 9});
    for (size_t size = 0; size < body.size; size++) {
        struct row_change read;
        struct step step = {STEP_UPDATE_ROWS, bytes_of(body.data, size)};
        EXPECT_ERR(row_change_read(&step, &read, NULL), ERR_INVALID);
    }
    buf_deinit(&body);
}

TEST(row_change, a_removal_with_new_rows_is_refused)
{
    struct buf body = {0};
    struct row_change read;
    row_change_put(
        &body, &(struct row_change){.old_rows = bytes_str("old"), .new_rows = bytes_str("new")});
    EXPECT_ERR(row_change_read(&(struct step){STEP_REMOVE_ROWS, buf_bytes(&body)}, &read, NULL),
               ERR_INVALID);
    buf_deinit(&body);
}

TEST(row_change, compressed_rows_that_are_cut_are_refused)
{
    struct buf large = {0};
    struct buf body = {0};
    struct buf scratch = {0};
    struct row_change read;
    buf_put_zeros(&large, 100000);
    row_change_put(&body, &(struct row_change){.old_rows = buf_bytes(&large)});
    EXPECT_OK(row_change_read(&(struct step){STEP_REMOVE_ROWS, buf_bytes(&body)}, &read, NULL));
    for (size_t size = 0; size < read.old_rows.size; size++) {
        struct bytes request;
        EXPECT_ERR(row_change_unpack(bytes_of(read.old_rows.data, size), (struct bytes){0},
                                     &scratch, &request, NULL),
                   ERR_INVALID);
    }
    buf_deinit(&large);
    buf_deinit(&body);
    buf_deinit(&scratch);
}

TEST(row_change, a_stated_size_counts_only_up_to_what_may_be_unpacked)
{
    struct buf rows = {0};
    struct buf scratch = {0};
    struct bytes request;
    buf_put_u8(&rows, PACKED_ZSTD);
    buf_put_varint(&rows, UINT64_MAX);
    buf_put_zeros(&rows, 8);
    const struct row_change change = {.old_rows = buf_bytes(&rows)};
    EXPECT_UINT(row_change_plain_size(&change), PACKED_SIZE_MAX);
    EXPECT_ERR(row_change_unpack(change.old_rows, (struct bytes){0}, &scratch, &request, NULL),
               ERR_INVALID);
    buf_deinit(&rows);
    buf_deinit(&scratch);
}

static void put_noise(struct buf *out)
{
    for (uint64_t i = 0; i < 4096; i++) {
        buf_put_u64(out, hash64(bytes_of(&i, sizeof i)));
    }
}

TEST(row_change, the_values_that_an_update_keeps_are_stored_once)
{
    struct buf rows[2] = {{0}, {0}};
    struct buf body = {0};
    struct buf scratch = {0};
    struct row_change read;
    struct bytes request;
    put_noise(&rows[0]);
    put_noise(&rows[1]);
    rows[1].data[77]++;
    row_change_put(&body, &(struct row_change){.old_rows = buf_bytes(&rows[0]),
                                               .new_rows = buf_bytes(&rows[1])});
    EXPECT_OK(row_change_read(&(struct step){STEP_UPDATE_ROWS, buf_bytes(&body)}, &read, NULL));
    EXPECT(read.new_rows.size < 100);
    EXPECT_UINT(row_change_plain_size(&read), 2 * rows[0].size);
    EXPECT_OK(row_change_unpack(read.new_rows, buf_bytes(&rows[0]), &scratch, &request, NULL));
    EXPECT(bytes_equal(request, buf_bytes(&rows[1])));
    EXPECT_ERR(row_change_unpack(read.new_rows, bytes_str("other"), &scratch, &request, NULL),
               ERR_INVALID);
    buf_deinit(&rows[0]);
    buf_deinit(&rows[1]);
    buf_deinit(&body);
    buf_deinit(&scratch);
}

TEST(row_change, new_rows_that_share_nothing_with_the_old_ones_are_stored_by_themselves)
{
    struct buf noise = {0};
    struct buf zeros = {0};
    struct buf body = {0};
    struct row_change read;
    put_noise(&noise);
    buf_put_zeros(&zeros, noise.size);
    row_change_put(
        &body, &(struct row_change){.old_rows = buf_bytes(&noise), .new_rows = buf_bytes(&zeros)});
    EXPECT_OK(row_change_read(&(struct step){STEP_UPDATE_ROWS, buf_bytes(&body)}, &read, NULL));
    EXPECT(read.new_rows.size < 100);
    expect_rows(read.new_rows, buf_bytes(&zeros));
    buf_deinit(&noise);
    buf_deinit(&zeros);
    buf_deinit(&body);
}
