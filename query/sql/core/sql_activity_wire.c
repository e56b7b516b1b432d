/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and serves the requests with which a node lists or interrupts the sessions of another
 * node, or reads its statement statistics. */
#include "sql/core/sql_activity_wire.h"

#include "base/utf8.h"
#include "sql/core/sql_statement_stats.h"

/* Texts are truncated, so that all statements fit in one message. */
enum { STATEMENT_TEXT_SIZE_MAX = LIMIT_KIB };

struct selection {
    struct sql_activity_request request;
    struct buf *response;
};

void sql_activity_request_put(struct buf *out, const struct sql_activity_request *request)
{
    buf_put_u8(out, (uint8_t)request->action);
    buf_put_varint(out, (uint32_t)request->process_id);
    buf_put_str(out, request->user);
}

static void put_record(struct buf *out, const struct sql_activity_record *r)
{
    const uint64_t numbers[] = {(uint32_t)r->process_id, r->client.port, r->transaction.id,
                                r->transaction.xmin};
    const int64_t times[] = {r->session_start, r->transaction_start, r->query_start,
                             r->state_change,  r->commit_start,      r->commit_end};
    const char *const texts[] = {r->client.address, r->user,  r->database,
                                 r->application,    r->query, r->lock_wait};
    for (size_t i = 0; i < SQL_COUNT(numbers); i++) {
        buf_put_varint(out, numbers[i]);
    }
    for (size_t i = 0; i < SQL_COUNT(times); i++) {
        buf_put_u64(out, (uint64_t)times[i]);
    }
    buf_put_u8(out, (uint8_t)r->state);
    for (size_t i = 0; i < SQL_COUNT(texts); i++) {
        buf_put_str(out, texts[i] != NULL ? texts[i] : "");
    }
}

static void select_record(void *context, const struct sql_activity_record *r)
{
    const struct selection *s = context;
    if ((s->request.action == SQL_ACTIVITY_LIST || r->process_id == s->request.process_id) &&
        (s->request.user[0] == 0 || strcmp(r->user, s->request.user) == 0)) {
        put_record(s->response, r);
    }
}

static uint64_t microseconds(double ms)
{
    return ms > 0 && ms < 1e15 ? (uint64_t)(ms * 1000) : 0;
}

static void select_statement(void *context, const struct sql_statement_record *r)
{
    const struct selection *s = context;
    if (s->request.user[0] != 0 && strcmp(r->user, s->request.user) != 0) {
        return;
    }
    const uint64_t numbers[] = {r->calls, r->rows, microseconds(r->total_ms),
                                microseconds(r->max_ms)};
    for (size_t i = 0; i < SQL_COUNT(numbers); i++) {
        buf_put_varint(s->response, numbers[i]);
    }
    struct bytes text = bytes_of(r->text, strnlen(r->text, STATEMENT_TEXT_SIZE_MAX));
    /* Do not cut inside a UTF-8 character. */
    while (text.size > 0 && (text.data[text.size] & 0xc0) == 0x80) {
        text.size--;
    }
    buf_put_str(s->response, r->user);
    buf_put_str(s->response, r->database);
    buf_put_blob(s->response, text);
}

void sql_activity_respond(struct sql_activities *all, struct bytes request, struct buf *response)
{
    char user[SQL_LIMIT_NAME_SIZE + 1];
    struct cursor in = cursor_of(request);
    uint8_t action = cursor_u8(&in);
    uint64_t process_id = cursor_varint(&in);
    cursor_str(&in, user, sizeof user);
    if (!cursor_done(&in) || action > SQL_ACTIVITY_STATEMENTS || process_id > INT32_MAX) {
        return;
    }
    struct selection s = {{(enum sql_activity_action)action, (int32_t)process_id, user}, response};
    if (action == SQL_ACTIVITY_STATEMENTS) {
        sql_statement_stats_visit(sql_activities_statements(all), select_statement, &s);
        return;
    }
    size_t size = response->size;
    sql_activities_visit(all, select_record, &s);
    if (action != SQL_ACTIVITY_LIST && response->size > size &&
        !sql_activities_signal(all, s.request.process_id, action == SQL_ACTIVITY_TERMINATE)) {
        response->size = size;
    }
}

static void read_text(struct cursor *in, char *dst, size_t dst_size)
{
    cursor_str(in, dst, dst_size);
    in->bad = in->bad || !utf8_is_valid(bytes_str(dst));
}

struct sql_activity_record *sql_activity_record_next(struct cursor *in, struct sql_arena *a)
{
    if (in->size == 0 || in->bad) {
        return NULL;
    }
    struct sql_activity_record *r = sql_new(a, 1, sizeof *r);
    r->process_id = (int32_t)(cursor_varint(in) & INT32_MAX);
    r->client.port = (uint16_t)cursor_varint(in);
    r->transaction.id = cursor_varint(in);
    r->transaction.xmin = cursor_varint(in);
    int64_t *const times[] = {&r->session_start, &r->transaction_start, &r->query_start,
                              &r->state_change,  &r->commit_start,      &r->commit_end};
    for (size_t i = 0; i < SQL_COUNT(times); i++) {
        *times[i] = (int64_t)cursor_u64(in);
    }
    r->state = (char)cursor_u8(in);
    read_text(in, r->client.address, sizeof r->client.address);
    read_text(in, r->user, sizeof r->user);
    read_text(in, r->database, sizeof r->database);
    read_text(in, r->application, sizeof r->application);
    read_text(in, r->query, sizeof r->query);
    char lock[SQL_LIMIT_NAME_SIZE + 1];
    read_text(in, lock, sizeof lock);
    if (in->bad) {
        return NULL;
    }
    r->lock_wait = lock[0] != 0 ? sql_string(a, bytes_str(lock)) : NULL;
    return r;
}

struct sql_statement_record *sql_activity_statement_next(struct cursor *in, struct sql_arena *a)
{
    if (in->size == 0 || in->bad) {
        return NULL;
    }
    struct sql_statement_record *r = sql_new(a, 1, sizeof *r);
    r->calls = cursor_varint(in) & INT64_MAX;
    r->rows = cursor_varint(in) & INT64_MAX;
    r->total_ms = (double)cursor_varint(in) / 1000;
    r->max_ms = (double)cursor_varint(in) / 1000;
    const char **const texts[] = {&r->user, &r->database, &r->text};
    for (size_t i = 0; i < SQL_COUNT(texts); i++) {
        char text[STATEMENT_TEXT_SIZE_MAX + 1];
        read_text(in, text, sizeof text);
        *texts[i] = sql_string(a, bytes_str(text));
    }
    in->bad = in->bad || r->calls == 0;
    return in->bad ? NULL : r;
}
