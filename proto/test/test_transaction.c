/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/tidemark/log/v1/log.pb-c.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "testkit/test.h"

static void put_delete(struct buf *body)
{
    transaction_put_change(body, &(struct series_change){.database = bytes_str("d"),
                                                         .table = bytes_str("t"),
                                                         .table_id = 7,
                                                         .first = -5,
                                                         .last = 9});
    transaction_put_key(body, bytes_str("a"));
    transaction_put_key(body, (struct bytes){0});
}

TEST(transaction, steps_come_back_in_order_whatever_their_size)
{
    static const size_t sizes[] = {0, 1, 125, 126, 127, 128, 20000};
    enum { COUNT = sizeof sizes / sizeof sizes[0] };
    struct buf zeros = {0};
    struct buf steps = {0};
    buf_put_zeros(&zeros, sizes[COUNT - 1]);
    for (size_t i = 0; i < COUNT; i++) {
        struct step step = {(enum step_kind)(1 + i % 3), bytes_of(zeros.data, sizes[i])};
        transaction_put_step(&steps, &step);
    }
    struct cursor c = cursor_of(buf_bytes(&steps));
    for (size_t i = 0; i < COUNT; i++) {
        struct step step;
        REQUIRE_OK(transaction_next_step(&c, &step, NULL));
        EXPECT_UINT(step.kind, 1 + i % 3);
        EXPECT_UINT(step.body.size, sizes[i]);
    }
    EXPECT(cursor_done(&c));
    buf_deinit(&steps);
    buf_deinit(&zeros);
}

TEST(transaction, the_generated_code_reads_the_same_message)
{
    struct buf body = {0};
    struct buf steps = {0};
    put_delete(&body);
    transaction_put_step(&steps, &(struct step){STEP_DELETE, buf_bytes(&body)});
    Tidemark__Log__V1__Transaction *t =
        tidemark__log__v1__transaction__unpack(NULL, steps.size, steps.data);
    REQUIRE(t != NULL);
    REQUIRE_UINT(t->n_steps, 1);
    REQUIRE_INT(t->steps[0]->change_case, TIDEMARK__LOG__V1__STEP__CHANGE_DELETE_ROWS);
    EXPECT_STR(t->steps[0]->delete_rows->table, "t");
    EXPECT_INT(t->steps[0]->delete_rows->first, -5);
    EXPECT_UINT(t->steps[0]->delete_rows->n_keys, 2);
    tidemark__log__v1__transaction__free_unpacked(t, NULL);
    buf_deinit(&steps);
    buf_deinit(&body);
}

TEST(transaction, a_change_keeps_its_range_and_its_keys_also_an_empty_one)
{
    struct buf body = {0};
    struct series_change change;
    struct bytes key;
    put_delete(&body);
    REQUIRE_OK(transaction_read_change(buf_bytes(&body), &change, NULL));
    EXPECT_UINT(change.table_id, 7);
    EXPECT_INT(change.first, -5);
    EXPECT_INT(change.last, 9);
    EXPECT_UINT(change.key_count, 2);
    struct cursor c = cursor_of(buf_bytes(&body));
    EXPECT(transaction_next_key(&c, &key) && key.size == 1);
    EXPECT(transaction_next_key(&c, &key) && key.size == 0);
    EXPECT(!transaction_next_key(&c, &key));
    buf_deinit(&body);
}

TEST(transaction, what_a_later_release_may_add_is_refused)
{
    static const char *const bodies[] = {"\x10\x01", "\x0a\x03\x7a\x01x", "\x0a\x02\x08\x01",
                                         "\x0a\x06\x0a\x01x\x0a\x01x", "\x0a\x05"};
    for (size_t i = 0; i < sizeof bodies / sizeof bodies[0]; i++) {
        struct cursor c = cursor_of(bytes_str(bodies[i]));
        struct step step;
        EXPECT_ERR(transaction_next_step(&c, &step, NULL), ERR_INVALID);
    }
    struct buf body = {0};
    struct series_change change;
    put_delete(&body);
    wire_put_uint(&body, 99, 1);
    EXPECT_ERR(transaction_read_change(buf_bytes(&body), &change, NULL), ERR_INVALID);
    buf_deinit(&body);
}

TEST(transaction, a_body_is_valid_exactly_when_it_is_cut_between_steps)
{
    struct buf body = {0};
    struct buf steps = {0};
    put_delete(&body);
    transaction_put_step(&steps, &(struct step){STEP_DELETE, buf_bytes(&body)});
    size_t step_size = steps.size;
    transaction_put_step(&steps, &(struct step){STEP_SET_TAGS, buf_bytes(&body)});
    for (size_t size = 0; size <= steps.size; size++) {
        struct cursor c = cursor_of(bytes_of(steps.data, size));
        struct step step;
        enum err_code code = ERR_OK;
        while (code == ERR_OK && c.size > 0) {
            code = transaction_next_step(&c, &step, NULL);
        }
        test_context("%zu bytes", size);
        EXPECT((code == ERR_OK) == (size % step_size == 0));
    }
    buf_deinit(&steps);
    buf_deinit(&body);
}

TEST(transaction, a_change_names_either_all_series_or_keys)
{
    struct buf body = {0};
    struct series_change change;
    transaction_put_change(&body, &(struct series_change){.all_series = true});
    EXPECT_OK(transaction_read_change(buf_bytes(&body), &change, NULL));
    EXPECT(change.all_series);
    transaction_put_key(&body, bytes_str("a"));
    EXPECT_ERR(transaction_read_change(buf_bytes(&body), &change, NULL), ERR_INVALID);
    buf_deinit(&body);
}

TEST(transaction, a_range_may_hold_all_times_but_not_end_before_its_start)
{
    struct buf body = {0};
    struct series_change change;
    transaction_put_change(&body, &(struct series_change){.first = INT64_MIN, .last = INT64_MAX});
    EXPECT_OK(transaction_read_change(buf_bytes(&body), &change, NULL));
    EXPECT(change.first == INT64_MIN);
    EXPECT(change.last == INT64_MAX);
    buf_reset(&body);
    wire_put_fixed64(&body, PB_SERIES_CHANGE_FIRST, 1);
    EXPECT_ERR(transaction_read_change(buf_bytes(&body), &change, NULL), ERR_INVALID);
    buf_deinit(&body);
}

TEST(transaction, a_field_of_another_wire_type_is_refused)
{
    for (uint32_t field = PB_SERIES_CHANGE_DATABASE; field <= PB_SERIES_CHANGE_VALUES; field++) {
        struct buf body = {0};
        struct series_change change;
        wire_put_tag(&body, field, WIRE_FIXED32);
        buf_put_u32(&body, 1);
        test_context("field %u", (unsigned)field);
        EXPECT_ERR(transaction_read_change(buf_bytes(&body), &change, NULL), ERR_INVALID);
        buf_deinit(&body);
    }
}

static Tidemark__V1__TagValue *unpack_value(const Tidemark__Log__V1__SeriesChange *c, size_t i)
{
    REQUIRE(i < c->n_values);
    Tidemark__V1__TagValue *v =
        tidemark__v1__tag_value__unpack(NULL, c->values[i].len, c->values[i].data);
    REQUIRE(v != NULL);
    return v;
}

TEST(transaction, an_empty_tag_value_is_not_null)
{
    struct buf body = {0};
    transaction_put_tag(&body, "site", &(struct bytes){0});
    transaction_put_tag(&body, "rack", NULL);
    Tidemark__Log__V1__SeriesChange *c =
        tidemark__log__v1__series_change__unpack(NULL, body.size, body.data);
    REQUIRE(c != NULL);
    Tidemark__V1__TagValue *site = unpack_value(c, 0);
    Tidemark__V1__TagValue *rack = unpack_value(c, 1);
    EXPECT_STR(site->tag, "site");
    EXPECT(!site->null);
    EXPECT_STR(rack->tag, "rack");
    EXPECT(rack->null);
    tidemark__v1__tag_value__free_unpacked(site, NULL);
    tidemark__v1__tag_value__free_unpacked(rack, NULL);
    tidemark__log__v1__series_change__free_unpacked(c, NULL);
    buf_deinit(&body);
}

TEST(transaction, its_id_is_the_reserved_one_or_the_index_of_its_entry)
{
    struct buf b = {0};
    struct stamp stamp;
    transaction_put_step(&b, &(struct step){STEP_WRITE, bytes_str("rows")});
    EXPECT(!transaction_find_stamp(buf_bytes(&b), &stamp));
    EXPECT(transaction_id(buf_bytes(&b), 9) == 9);
    transaction_put_stamp(&b, &(struct stamp){.id = 7, .snapshot = 5});
    EXPECT(transaction_find_stamp(buf_bytes(&b), &stamp) && stamp.snapshot == 5);
    EXPECT(transaction_id(buf_bytes(&b), 9) == 7);
    transaction_put_step(&b, &(struct step){STEP_WRITE, bytes_str("after the stamp")});
    EXPECT(!transaction_find_stamp(buf_bytes(&b), &stamp));
    buf_reset(&b);
    transaction_put_stamp(&b, &(struct stamp){.begins = true});
    EXPECT(transaction_id(buf_bytes(&b), 9) == 0);
    buf_deinit(&b);
}

static enum err_code read_with_lasts(const int64_t *lasts, size_t count, struct buf *body,
                                     struct series_change *out)
{
    struct buf packed = {0};
    for (size_t i = 0; i < count; i++) {
        buf_put_u64(&packed, (uint64_t)lasts[i]);
    }
    buf_reset(body);
    transaction_put_key(body, bytes_str("a"));
    transaction_put_key(body, bytes_str("b"));
    transaction_put_change(
        body, &(struct series_change){.first = -5, .last = 9, .lasts = buf_bytes(&packed)});
    buf_deinit(&packed);
    return transaction_read_change(buf_bytes(body), out, NULL);
}

TEST(transaction, a_delete_may_end_earlier_in_each_series)
{
    struct buf body = {0};
    struct series_change change;
    EXPECT_OK(read_with_lasts((int64_t[]){-5, 9}, 2, &body, &change));
    EXPECT(transaction_last_of(&change, 0) == -5);
    EXPECT(transaction_last_of(&change, 1) == 9);
    EXPECT_OK(read_with_lasts(NULL, 0, &body, &change));
    EXPECT(transaction_last_of(&change, 0) == 9);
    buf_deinit(&body);
}

TEST(transaction, the_ends_of_a_delete_match_its_keys_and_lie_in_its_range)
{
    struct buf body = {0};
    struct series_change change;
    EXPECT_ERR(read_with_lasts((int64_t[]){1}, 1, &body, &change), ERR_INVALID);
    EXPECT_ERR(read_with_lasts((int64_t[]){1, 2, 3}, 3, &body, &change), ERR_INVALID);
    EXPECT_ERR(read_with_lasts((int64_t[]){-6, 1}, 2, &body, &change), ERR_INVALID);
    EXPECT_ERR(read_with_lasts((int64_t[]){1, 10}, 2, &body, &change), ERR_INVALID);
    buf_deinit(&body);
}

TEST(transaction, a_stamp_is_what_protobuf_reads)
{
    struct buf b = {0};
    transaction_put_stamp(&b, &(struct stamp){.id = UINT64_MAX, .snapshot = 3, .begins = true});
    Tidemark__Log__V1__Transaction *t =
        tidemark__log__v1__transaction__unpack(NULL, b.size, b.data);
    bool has_stamp = t != NULL && t->n_steps == 1 &&
                     t->steps[0]->change_case == TIDEMARK__LOG__V1__STEP__CHANGE_STAMP;
    EXPECT(has_stamp);
    if (has_stamp) {
        EXPECT_UINT(t->steps[0]->stamp->id, UINT64_MAX);
        EXPECT_UINT(t->steps[0]->stamp->snapshot, 3);
        EXPECT(t->steps[0]->stamp->begins);
    }
    tidemark__log__v1__transaction__free_unpacked(t, NULL);
    buf_deinit(&b);
}

TEST(transaction, a_stamp_with_an_unknown_condition_is_refused)
{
    struct buf body = {0};
    struct stamp stamp;
    wire_put_uint(&body, PB_STAMP_SNAPSHOT, 4);
    EXPECT_OK(transaction_read_stamp(buf_bytes(&body), &stamp, NULL));
    wire_put_uint(&body, 99, 1);
    EXPECT_ERR(transaction_read_stamp(buf_bytes(&body), &stamp, NULL), ERR_INVALID);
    EXPECT_UINT(stamp.snapshot, 0);
    buf_deinit(&body);
}

TEST(transaction, a_delete_carries_the_number_of_its_rows)
{
    struct buf body = {0};
    struct series_change change;
    transaction_put_change(&body, &(struct series_change){.all_series = true, .row_count = 12});
    EXPECT_OK(transaction_read_change(buf_bytes(&body), &change, NULL));
    EXPECT_UINT(change.row_count, 12);
    buf_deinit(&body);
}

TEST(transaction, a_write_is_lone_without_other_changes_and_definitions)
{
    static const struct {
        enum step_kind other;
        bool is_lone;
    } cases[] = {
        {STEP_BASIS, true},    {STEP_RESERVATIONS, true}, {STEP_WRITE, false},
        {STEP_DELETE, false},  {STEP_REMOVE_ROWS, false}, {STEP_DEFINITION, false},
        {STEP_CONTROL, false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buf b = {0};
        test_context("case %zu", i);
        transaction_put_step(&b, &(struct step){cases[i].other, bytes_str("other")});
        transaction_put_step(&b, &(struct step){STEP_WRITE, bytes_str("rows")});
        EXPECT(bytes_equal(transaction_lone_write(buf_bytes(&b)),
                           bytes_str(cases[i].is_lone ? "rows" : "")));
        b.size--;
        EXPECT_UINT(transaction_lone_write(buf_bytes(&b)).size, 0);
        buf_deinit(&b);
    }
}

TEST(transaction, one_that_continues_has_its_id_but_is_not_completed)
{
    static const struct {
        struct stamp stamp;
        uint64_t id, completed;
    } cases[] = {
        {{.id = 5, .continues = true}, 5, 0},
        {{.continues = true}, 9, 0},
        {{.id = 5}, 5, 5},
        {{.snapshot = 3}, 9, 9},
        {{.begins = true}, 0, 0},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buf body = {0};
        test_context("case %zu", i);
        transaction_put_stamp(&body, &cases[i].stamp);
        EXPECT_UINT(transaction_id(buf_bytes(&body), 9), cases[i].id);
        EXPECT_UINT(transaction_id_completed(buf_bytes(&body), 9), cases[i].completed);
        buf_deinit(&body);
    }
}

TEST(transaction, a_recall_is_the_last_known_kind_and_changes_no_rows)
{
    struct buf steps = {0};
    struct step step;
    transaction_put_step(&steps, &(struct step){STEP_RECALL, bytes_str("old rows")});
    transaction_put_step(&steps, &(struct step){STEP_WRITE, bytes_str("request")});
    struct cursor c = cursor_of(buf_bytes(&steps));
    EXPECT_OK(transaction_next_step(&c, &step, NULL));
    EXPECT(step.kind == STEP_RECALL);
    EXPECT(bytes_equal(step.body, bytes_str("old rows")));
    EXPECT(!step_changes_rows(step.kind));
    EXPECT_UINT(transaction_lone_write(buf_bytes(&steps)).size, 0);

    buf_reset(&steps);
    /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): that is the test */
    transaction_put_step(&steps, &(struct step){(enum step_kind)(STEP_RECALL + 1), {0}});
    c = cursor_of(buf_bytes(&steps));
    EXPECT(transaction_next_step(&c, &step, NULL) == ERR_INVALID);
    buf_deinit(&steps);
}

TEST(transaction, ids_stand_in_place_of_keys_values_and_all_series)
{
    struct series_change given = {.ids = bytes_str("ids")};
    struct series_change change;
    struct buf body = {0};
    transaction_put_change(&body, &given);
    size_t size = body.size;
    REQUIRE_OK(transaction_read_change(buf_bytes(&body), &change, NULL));
    EXPECT(bytes_equal(change.ids, given.ids));

    transaction_put_key(&body, bytes_str("key"));
    EXPECT_ERR(transaction_read_change(buf_bytes(&body), &change, NULL), ERR_INVALID);

    body.size = size;
    transaction_put_tag(&body, "tag", NULL);
    EXPECT_ERR(transaction_read_change(buf_bytes(&body), &change, NULL), ERR_INVALID);

    buf_reset(&body);
    given.all_series = true;
    transaction_put_change(&body, &given);
    EXPECT_ERR(transaction_read_change(buf_bytes(&body), &change, NULL), ERR_INVALID);
    buf_deinit(&body);
}

TEST(transaction, a_stamp_has_its_hints_for_kept_checkpoints)
{
    for (unsigned bits = 0; bits < 4; bits++) {
        const struct stamp sent = {.is_wide = (bits & 1) != 0, .is_later_batch = (bits & 2) != 0};
        struct stamp found;
        struct buf body = {0};
        transaction_put_stamp(&body, &sent);
        EXPECT(transaction_find_stamp(buf_bytes(&body), &found));
        EXPECT(found.is_wide == sent.is_wide);
        EXPECT(found.is_later_batch == sent.is_later_batch);
        buf_deinit(&body);
    }
}
