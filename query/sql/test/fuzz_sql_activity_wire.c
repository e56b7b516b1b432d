/* SPDX-License-Identifier: Apache-2.0 */
/* The input is taken as a peer's request, and as its response. */
#include "base/check.h"
#include "base/utf8.h"
#include "sql/core/sql_activity_wire.h"
#include "sql/core/sql_statement_stats.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool check_signal(void *owner, int32_t process_id, bool terminate)
{
    (void)owner;
    CHECK(process_id == 7);
    return terminate;
}

/* Whether all of it is valid. */
static bool read_records(struct bytes response)
{
    static const struct sql_settings none = {0};
    struct sql_context c;
    sql_context_init(&c, &none, NULL);
    struct sql_arena arena = {.context = &c};
    struct cursor in = cursor_of(response);
    const struct sql_activity_record *r;
    const struct sql_statement_record *statement;
    while ((r = sql_activity_record_next(&in, &arena)) != NULL) {
        CHECK(utf8_is_valid(bytes_str(r->query)));
    }
    for (struct cursor rest = cursor_of(response);
         (statement = sql_activity_statement_next(&rest, &arena)) != NULL;) {
        CHECK(utf8_is_valid(bytes_str(statement->text)));
    }
    sql_arena_deinit(&arena);
    sql_context_deinit(&c);
    return cursor_done(&in);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sql_activities *all = sql_activities_open(1, check_signal, NULL);
    struct sql_activity *a =
        sql_activity_open(all, &(struct sql_activity_record){.process_id = 7, .user = "ann"});
    struct buf response = {0};
    sql_activity_respond(all, bytes_of(data, size), &response);
    bool is_valid = read_records(buf_bytes(&response));
    CHECK(is_valid);
    (void)read_records(bytes_of(data, size));
    buf_deinit(&response);
    sql_activity_close(a);
    sql_activities_close(all);
    return 0;
}
