/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/core/sql_activity_wire.h"

#include "sql/core/sql_statement_stats.h"
#include "sql/test/sql_fixture.h"

static bool note_signal(void *owner, int32_t process_id, bool terminate)
{
    buf_printf(owner, "%s %d;", terminate ? "end" : "cancel", process_id);
    return true;
}

/* Appends the selected connections to 'text'. */
static void ask(struct sql_activities *all, struct sql_activity_request request, struct buf *text)
{
    static const struct sql_settings none = {0};
    struct sql_context c;
    sql_context_init(&c, &none, NULL);
    struct sql_arena arena = {.context = &c};
    struct buf encoded = {0};
    struct buf response = {0};
    sql_activity_request_put(&encoded, &request);
    sql_activity_respond(all, buf_bytes(&encoded), &response);
    struct cursor in = cursor_of(buf_bytes(&response));
    const struct sql_activity_record *r;
    while ((r = sql_activity_record_next(&in, &arena)) != NULL) {
        buf_printf(text, "%d %s %c %s %s;", r->process_id, r->user, r->state, r->query,
                   r->lock_wait != NULL ? r->lock_wait : "-");
    }
    EXPECT(cursor_done(&in));
    buf_put_u8(text, '\n');
    buf_deinit(&encoded);
    buf_deinit(&response);
    sql_arena_deinit(&arena);
    sql_context_deinit(&c);
}

TEST(sql_activity_wire, a_request_reaches_only_the_connections_of_its_user)
{
    struct buf text = {0};
    struct sql_activities *all = sql_activities_open(1, note_signal, &text);
    struct sql_activity *ann = sql_activity_open(
        all, &(struct sql_activity_record){.process_id = INT32_MAX, .user = "ann"});
    struct sql_activity *bob = sql_activity_open(
        all, &(struct sql_activity_record){.process_id = 8, .user = "bob", .state = 'I'});
    sql_activity_begin(ann, bytes_str("LOCK t"), 2);
    sql_activity_set_lock_wait(ann, "relation");
    ask(all, (struct sql_activity_request){SQL_ACTIVITY_LIST, 0, ""}, &text);
    ask(all, (struct sql_activity_request){SQL_ACTIVITY_LIST, 0, "bob"}, &text);
    ask(all, (struct sql_activity_request){SQL_ACTIVITY_CANCEL, 8, "ann"}, &text);
    ask(all, (struct sql_activity_request){SQL_ACTIVITY_CANCEL, -1, ""}, &text);
    ask(all, (struct sql_activity_request){SQL_ACTIVITY_CANCEL, 8, "bob"}, &text);
    ask(all, (struct sql_activity_request){SQL_ACTIVITY_TERMINATE, 8, ""}, &text);
    buf_put_u8(&text, 0);
    EXPECT_STR((const char *)text.data, "2147483647 ann A LOCK t relation;8 bob I  -;\n"
                                        "8 bob I  -;\n\n\n"
                                        "cancel 8;8 bob I  -;\n"
                                        "end 8;8 bob I  -;\n");
    sql_activity_close(ann);
    sql_activity_close(bob);
    sql_activities_close(all);
    buf_deinit(&text);
}

TEST(sql_activity_wire, a_user_gets_its_own_statements_cut_between_characters)
{
    static const struct sql_settings none = {0};
    struct sql_context c;
    sql_context_init(&c, &none, NULL);
    struct sql_arena arena = {.context = &c};
    struct sql_activities *all = sql_activities_open(1, note_signal, NULL);
    struct buf text = {0};
    buf_printf(&text, "%1023sé", "");
    buf_put_u8(&text, 0);
    const struct sql_statement_run runs[] = {{"bob", "d", "SELECT $1", 1, 1},
                                             {"ann", "d", (const char *)text.data, 7, 2.5}};
    for (size_t i = 0; i < SQL_COUNT(runs); i++) {
        sql_statement_stats_add(sql_activities_statements(all), &runs[i]);
    }
    struct buf request = {0};
    struct buf response = {0};
    sql_activity_request_put(&request,
                             &(struct sql_activity_request){SQL_ACTIVITY_STATEMENTS, 0, "ann"});
    sql_activity_respond(all, buf_bytes(&request), &response);
    struct cursor in = cursor_of(buf_bytes(&response));
    const struct sql_statement_record *r = sql_activity_statement_next(&in, &arena);
    REQUIRE(r != NULL);
    EXPECT(cursor_done(&in));
    EXPECT_UINT(strlen(r->text), 1023);
    EXPECT_UINT(r->rows, 7);
    EXPECT_INT((int64_t)(r->total_ms * 10), 25);
    buf_deinit(&text);
    buf_deinit(&request);
    buf_deinit(&response);
    sql_activities_close(all);
    sql_arena_deinit(&arena);
    sql_context_deinit(&c);
}
