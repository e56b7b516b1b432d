/* SPDX-License-Identifier: Apache-2.0 */
/* Asks every peer about its SQL connections, and merges the responses and failures into one
 * result. */
#include "node/sql/sql_peer_survey.h"

#include <stdio.h>

#include "base/mem.h"
#include "sql/core/sql_activity_wire.h"

struct question {
    struct member_request request; /* must be the first field */
    struct survey *survey;
    char name[LIMIT_NAME_SIZE_MAX + 1];
};

struct survey {
    struct question questions[LIMIT_NODES_MAX];
    size_t open_count; /* unanswered requests, plus one while requests are still being sent */
    struct buf result;
    void (*done)(void *context, struct bytes result);
    void *context;
};

static void close_one(struct survey *s)
{
    if (--s->open_count == 0) {
        s->done(s->context, buf_bytes(&s->result));
        buf_deinit(&s->result);
        mem_free(s);
    }
}

static const char *failure_of(enum err_code code)
{
    return code == ERR_DEADLINE ? "it has not answered in time" : "it is not connected";
}

static void take_reply(struct member_request *r, const struct member_reply *reply)
{
    const struct question *q = (struct question *)r;
    struct survey *s = q->survey;
    buf_put_str(&s->result, q->name);
    buf_put_str(&s->result, reply->code == ERR_OK ? "" : failure_of(reply->code));
    buf_put_blob(&s->result, reply->data);
    close_one(s);
}

static void ask_self(struct member *m, const char *name, struct bytes request, struct buf *result)
{
    const struct member_host *host = member_host(m);
    struct buf response = {0};
    host->sessions(host->context, request, &response);
    buf_put_str(result, name);
    buf_put_str(result, "");
    buf_put_blob(result, buf_bytes(&response));
    buf_deinit(&response);
}

void sql_peer_survey_run(struct member *m, struct bytes request, uint64_t deadline_ms,
                         void (*done)(void *context, struct bytes result), void *context)
{
    const struct configuration *members = member_configuration(m);
    struct member_status own = member_status(m);
    struct survey *s = mem_zalloc(sizeof *s);
    s->open_count = 1;
    s->done = done;
    s->context = context;
    buf_put_str(&s->result, own.name);
    if (request.size > 0 && request.data[0] == SQL_ACTIVITY_ALERTS) {
        ask_self(m, own.name, request, &s->result);
    }
    for (size_t i = 0; i < members->count; i++) {
        const struct server *server = &members->servers[i];
        if (server->id == own.directory_id) {
            continue;
        }
        struct question *q = &s->questions[i];
        q->request = (struct member_request){.done = take_reply, .deadline_ms = deadline_ms};
        q->survey = s;
        (void)snprintf(q->name, sizeof q->name, "%.*s", (int)strcspn(server->address, "@"),
                       server->address);
        s->open_count++;
        member_ask_sessions(m, server->id, request, &q->request);
    }
    close_one(s);
}
