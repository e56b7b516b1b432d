/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/step_list.h"

#include "proto/row_change.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "testkit/test.h"

/* Logs are applied again by later releases, so a kind keeps its number and its version. */
static const struct {
    enum step_kind kind;
    uint32_t number;
    uint32_t cluster_version;
    const char *action;
} released[] = {
    {STEP_WRITE, 1, 1, "write"},        {STEP_DELETE, 2, 1, "delete"},
    {STEP_SET_TAGS, 3, 1, "set_tags"},  {STEP_UPDATE_ROWS, 4, 1, "update"},
    {STEP_REMOVE_ROWS, 5, 1, "delete"}, {STEP_STAMP, 6, 1, NULL},
    {STEP_BASIS, 7, 3, NULL},           {STEP_RESERVATIONS, 8, 3, NULL},
    {STEP_DEFINITION, 9, 3, NULL},      {STEP_CONTROL, 10, 3, NULL},
    {STEP_RECALL, 11, 3, NULL},
};

TEST(step_list, released_kinds_keep_their_numbers_versions_and_actions)
{
    for (size_t i = 0; i < sizeof released / sizeof released[0]; i++) {
        const struct step_traits *traits = step_traits(released[i].kind);
        test_context("kind %u", released[i].number);
        EXPECT_UINT(released[i].kind, released[i].number);
        EXPECT_UINT(traits->cluster_version, released[i].cluster_version);
        EXPECT(step_changes_rows(released[i].kind) == (released[i].action != NULL));
        if (released[i].action != NULL) {
            EXPECT_STR(traits->action, released[i].action);
        }
    }
}

#define KIND(kind, ...) kind,
static const enum step_kind kinds[] = {STEP_LIST(KIND)};

TEST(step_list, each_kind_is_read_as_it_was_put)
{
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        struct buf steps = {0};
        struct step step;
        transaction_put_step(&steps, &(struct step){kinds[i], bytes_str("body")});
        struct cursor c = cursor_of(buf_bytes(&steps));
        EXPECT_OK(transaction_next_step(&c, &step, NULL));
        EXPECT(step.kind == kinds[i]);
        EXPECT(bytes_equal(step.body, bytes_str("body")));
        buf_deinit(&steps);
    }
}

static void put_names(struct buf *body, enum step_form form)
{
    if (form == STEP_FORM_WRITE) {
        wire_put_str(body, PB_WRITE_REQUEST_DATABASE, "d");
        wire_put_str(body, PB_WRITE_REQUEST_TABLE, "t");
    } else if (form == STEP_FORM_SERIES) {
        transaction_put_change(
            body, &(struct series_change){.database = bytes_str("d"), .table = bytes_str("t")});
    } else {
        wire_put_str(body, PB_ROW_CHANGE_DATABASE, "d");
        wire_put_str(body, PB_ROW_CHANGE_TABLE, "t");
    }
}

TEST(step_list, each_step_that_changes_rows_names_its_table)
{
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (!step_changes_rows(kinds[i])) {
            continue;
        }
        struct buf body = {0};
        put_names(&body, step_traits(kinds[i])->form);
        struct command_object o = step_object(&(struct step){kinds[i], buf_bytes(&body)});
        EXPECT(!o.bad);
        EXPECT(bytes_equal(o.database, bytes_str("d")));
        EXPECT(bytes_equal(o.table, bytes_str("t")));
        EXPECT(step_object(&(struct step){kinds[i], bytes_of(body.data, body.size - 1)}).bad);
        buf_deinit(&body);
    }
}

TEST(step_list, a_write_stays_lone_only_before_a_stamp_a_basis_or_reservations)
{
    for (size_t i = 0; i < sizeof released / sizeof released[0]; i++) {
        enum step_kind kind = released[i].kind;
        bool is_lone = kind == STEP_STAMP || kind == STEP_BASIS || kind == STEP_RESERVATIONS;
        struct buf steps = {0};
        test_context("kind %u", released[i].number);
        transaction_put_step(&steps, &(struct step){STEP_WRITE, bytes_str("rows")});
        transaction_put_step(&steps, &(struct step){kind, bytes_str("other")});
        struct bytes request = transaction_lone_write(buf_bytes(&steps));
        EXPECT(bytes_equal(request, bytes_str(is_lone ? "rows" : "")));
        buf_deinit(&steps);
    }
}

TEST(step_list, only_a_write_is_a_lone_write_by_itself)
{
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        struct buf steps = {0};
        test_context("kind %d", (int)kinds[i]);
        transaction_put_step(&steps, &(struct step){kinds[i], bytes_str("body")});
        EXPECT((transaction_lone_write(buf_bytes(&steps)).size > 0) == (kinds[i] == STEP_WRITE));
        buf_deinit(&steps);
    }
}
