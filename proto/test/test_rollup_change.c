/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rollup_change.h"

#include "proto/cluster_version.h"
#include "proto/command.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/tidemark/log/v1/log.pb-c.h"
#include "proto/wire.h"
#include "testkit/test.h"

static struct buf make_body(enum rollup_action action)
{
    struct buf body = {0};
    rollup_change_put(&body, &(struct rollup_change){.database = bytes_str("plant"),
                                                     .view = bytes_str("hourly"),
                                                     .view_id = 7,
                                                     .action = action,
                                                     .first = INT64_MIN,
                                                     .last = -1,
                                                     .time_ms = 9});
    return body;
}

static enum err_code read_body(struct bytes body)
{
    struct rollup_change change;
    struct err e;
    return rollup_change_read(body, &change, &e);
}

TEST(rollup_change, a_body_gives_back_its_fields)
{
    for (enum rollup_action action = ROLLUP_AWAIT; action <= ROLLUP_KEEP; action++) {
        struct buf body = make_body(action);
        struct rollup_change read;
        struct err e;
        EXPECT_OK(rollup_change_read(buf_bytes(&body), &read, &e));
        EXPECT(bytes_equal(read.database, bytes_str("plant")));
        EXPECT(bytes_equal(read.view, bytes_str("hourly")));
        EXPECT_UINT(read.view_id, 7);
        EXPECT_UINT(read.action, action);
        EXPECT_INT(read.first, INT64_MIN);
        EXPECT_INT(read.last, -1);
        EXPECT_UINT(read.time_ms, 9);
        buf_deinit(&body);
    }
}

TEST(rollup_change, the_generated_code_reads_the_same)
{
    struct buf body = make_body(ROLLUP_DELETE);
    rollup_change_put_key(&body, bytes_str("key"));
    rollup_change_put_record(&body, bytes_str("record"));
    Tidemark__Log__V1__RollupChange *read =
        tidemark__log__v1__rollup_change__unpack(NULL, body.size, body.data);
    REQUIRE(read != NULL);
    EXPECT_STR(read->database, "plant");
    EXPECT_STR(read->view, "hourly");
    EXPECT_UINT(read->view_id, 7);
    EXPECT_UINT(read->action, TIDEMARK__LOG__V1__ROLLUP_CHANGE__ACTION__DELETE);
    EXPECT_INT(read->first, INT64_MIN);
    EXPECT_INT(read->last, -1);
    EXPECT_UINT(read->time_ms, 9);
    EXPECT_UINT(read->n_keys, 1);
    EXPECT_UINT(read->n_records, 1);
    tidemark__log__v1__rollup_change__free_unpacked(read, NULL);
    buf_deinit(&body);
}

TEST(rollup_change, the_actions_that_freeze_have_their_numbers_of_the_log)
{
    EXPECT_UINT(ROLLUP_FREEZE, TIDEMARK__LOG__V1__ROLLUP_CHANGE__ACTION__FREEZE);
    EXPECT_UINT(ROLLUP_KEEP, TIDEMARK__LOG__V1__ROLLUP_CHANGE__ACTION__KEEP);
}

TEST(rollup_change, keys_and_records_come_in_their_order_wherever_they_stand)
{
    struct buf body = {0};
    struct bytes item;
    rollup_change_put_key(&body, bytes_str("a"));
    rollup_change_put_record(&body, bytes_str("one"));
    rollup_change_put(&body, &(struct rollup_change){.action = ROLLUP_LOAD});
    rollup_change_put_record(&body, bytes_str("two"));
    rollup_change_put_key(&body, bytes_str("b"));
    EXPECT_OK(read_body(buf_bytes(&body)));

    struct cursor c = cursor_of(buf_bytes(&body));
    EXPECT(rollup_change_next_key(&c, &item) && bytes_equal(item, bytes_str("a")));
    EXPECT(rollup_change_next_key(&c, &item) && bytes_equal(item, bytes_str("b")));
    EXPECT(!rollup_change_next_key(&c, &item));
    c = cursor_of(buf_bytes(&body));
    EXPECT(rollup_change_next_record(&c, &item) && bytes_equal(item, bytes_str("one")));
    EXPECT(rollup_change_next_record(&c, &item) && bytes_equal(item, bytes_str("two")));
    EXPECT(!rollup_change_next_record(&c, &item));
    buf_deinit(&body);
}

/* Left out, it would turn the delete of one series into that of all. */
TEST(rollup_change, the_empty_key_of_a_series_without_tags_is_a_key)
{
    struct buf body = make_body(ROLLUP_DELETE);
    struct bytes key = bytes_str("other");
    rollup_change_put_key(&body, (struct bytes){0});
    struct cursor c = cursor_of(buf_bytes(&body));
    EXPECT(rollup_change_next_key(&c, &key));
    EXPECT_UINT(key.size, 0);
    buf_deinit(&body);
}

TEST(rollup_change, a_discard_has_the_number_of_its_schema)
{
    struct buf body = make_body(ROLLUP_AWAIT);
    struct rollup_change change;
    wire_put_uint(&body, PB_ROLLUP_CHANGE_ACTION, 7);
    EXPECT_OK(rollup_change_read(buf_bytes(&body), &change, NULL));
    EXPECT_UINT(change.action, ROLLUP_DISCARD);
    buf_deinit(&body);
}

TEST(rollup_change, an_unfreeze_names_the_state_of_its_comparison)
{
    struct buf body = {0};
    struct rollup_change change = {.action = ROLLUP_UNFREEZE, .index = 77};
    rollup_change_put(&body, &change);
    EXPECT_OK(rollup_change_read(buf_bytes(&body), &change, NULL));
    EXPECT_UINT(change.action, TIDEMARK__LOG__V1__ROLLUP_CHANGE__ACTION__UNFREEZE);
    EXPECT_UINT(change.index, 77);
    buf_deinit(&body);
}

TEST(rollup_change, no_other_action_takes_an_index)
{
    for (enum rollup_action action = ROLLUP_AWAIT; action < ROLLUP_UNFREEZE; action++) {
        struct buf body = make_body(action);
        wire_put_uint(&body, PB_ROLLUP_CHANGE_INDEX, 1);
        EXPECT_UINT(read_body(buf_bytes(&body)), ERR_INVALID);
        buf_deinit(&body);
    }
}

TEST(rollup_change, an_action_that_is_missing_or_unknown_is_refused)
{
    EXPECT_UINT(read_body((struct bytes){0}), ERR_INVALID);
    struct buf body = make_body(ROLLUP_AWAIT);
    wire_put_uint(&body, PB_ROLLUP_CHANGE_ACTION, ROLLUP_ABSORB_COPIES + 1);
    EXPECT_UINT(read_body(buf_bytes(&body)), ERR_INVALID);
    buf_deinit(&body);
}

/* A later release can then narrow a delete without the risk that this one deletes more. */
TEST(rollup_change, an_unknown_field_is_refused)
{
    struct buf body = make_body(ROLLUP_DELETE);
    wire_put_uint(&body, PB_ROLLUP_CHANGE_INDEX + 1, 1);
    EXPECT_UINT(read_body(buf_bytes(&body)), ERR_INVALID);
    buf_deinit(&body);
}

TEST(rollup_change, a_field_of_another_wire_type_is_refused)
{
    for (uint32_t field = PB_ROLLUP_CHANGE_DATABASE; field <= PB_ROLLUP_CHANGE_RECORDS; field++) {
        struct buf body = make_body(ROLLUP_DELETE);
        wire_put_tag(&body, field, WIRE_FIXED32);
        buf_put_u32(&body, 1);
        test_context("field %u", field);
        EXPECT_UINT(read_body(buf_bytes(&body)), ERR_INVALID);
        buf_deinit(&body);
    }
}

TEST(rollup_change, a_record_that_is_cut_short_is_refused)
{
    struct buf body = make_body(ROLLUP_LOAD);
    size_t whole = body.size;
    rollup_change_put_record(&body, bytes_str("record"));
    for (size_t size = whole + 1; size < body.size; size++) {
        test_context("%zu bytes", size);
        EXPECT_UINT(read_body(bytes_of(body.data, size)), ERR_INVALID);
    }
    buf_deinit(&body);
}

/* --- the commands --- */

TEST(rollup_change, the_command_names_its_view_for_the_check_of_rights)
{
    struct buf body = make_body(ROLLUP_RECOMPUTE);
    struct command_object o =
        command_object(&(struct command){.kind = COMMAND_ROLLUP, .body = buf_bytes(&body)});
    EXPECT(!o.bad);
    EXPECT(bytes_equal(o.database, bytes_str("plant")));
    EXPECT(bytes_equal(o.table, bytes_str("hourly")));
    buf_deinit(&body);
}

TEST(rollup_change, only_a_leader_advances_a_watermark_or_refreshes_buckets)
{
    EXPECT(command_has(COMMAND_ROLLUP, COMMAND_OF_CLIENT));
    EXPECT(!command_has(COMMAND_ROLLUP_ADVANCE, COMMAND_OF_CLIENT));
    EXPECT(!command_has(COMMAND_ROLLUP_REFRESH, COMMAND_OF_CLIENT));
}

/* A WAL level that keeps no rows must not keep a refresh that has counted them. */
TEST(rollup_change, the_commands_are_as_durable_as_rows_and_need_the_third_cluster_version)
{
    static const enum command_kind kinds[] = {COMMAND_ROLLUP, COMMAND_ROLLUP_ADVANCE,
                                              COMMAND_ROLLUP_REFRESH};
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        test_context("%s", command_name(kinds[i]));
        EXPECT(!command_is_metadata(kinds[i]));
        EXPECT_UINT(command_cluster_version(kinds[i]), CLUSTER_VERSION_3);
    }
}

TEST(rollup_change, records_of_gaps_and_of_buckets_are_read_apart)
{
    static const uint8_t gap[] = {ROLLUP_GAP_FORMAT, 0};
    struct buf body = {0};
    rollup_change_put(&body, &(struct rollup_change){.action = ROLLUP_COVER});
    rollup_change_put_record(&body, bytes_str(""));
    rollup_change_put_record(&body, bytes_of(gap, sizeof gap));
    rollup_change_put_record(&body, bytes_str("buckets"));
    struct rollup_change change;
    EXPECT_OK(rollup_change_read(buf_bytes(&body), &change, NULL));
    struct bytes record = {0};
    struct cursor in = cursor_of(buf_bytes(&body));
    EXPECT(rollup_change_next_record(&in, &record));
    EXPECT_UINT(record.size, 0);
    EXPECT(rollup_change_next_record(&in, &record));
    EXPECT(bytes_equal(record, bytes_str("buckets")));
    EXPECT(!rollup_change_next_record(&in, &record));
    in = cursor_of(buf_bytes(&body));
    EXPECT(rollup_change_next_gap(&in, &record));
    EXPECT(bytes_equal(record, bytes_of(gap, sizeof gap)));
    EXPECT(!rollup_change_next_gap(&in, &record));
    buf_deinit(&body);
}

TEST(rollup_change, the_actions_that_absorb_have_their_numbers_in_the_log)
{
    for (uint64_t number = 1; number <= 11; number++) {
        struct buf body = {0};
        struct rollup_change read;
        wire_put_uint(&body, PB_ROLLUP_CHANGE_ACTION, number);
        EXPECT_OK(rollup_change_read(buf_bytes(&body), &read, NULL));
        EXPECT(rollup_action_absorbs(read.action) == (number >= 10));
        EXPECT((read.action == ROLLUP_ABSORB_COPIES) == (number == 11));
        buf_deinit(&body);
    }
}
