/* SPDX-License-Identifier: Apache-2.0 */
/* The clients of the operator's machines, which must see one database. */
#include "node/member/member_internal.h"
#include "sim/operator_internal.h"

/* Returns whether the request was served. */
static bool take_reply(struct machine *m, const struct member_reply *reply)
{
    m->is_asked = false;
    if (reply->code == ERR_OK) {
        m->served_count++;
        return true;
    }
    if (m->must_serve) {
        world_fail(m->site->world, "%s refuses needlessly: %s", m->node->name, reply->text);
    }
    m->site->counts->refusals += member_alone_refuses(m->node->member) ? 1 : 0;
    return false;
}

static void on_written(struct member_request *r, const struct member_reply *reply)
{
    struct machine *m = (struct machine *)r;
    if (take_reply(m, reply)) {
        m->site->acked[m->site->acked_count++] = m->row;
        m->site->counts->writes++;
    }
}

static void on_readable(struct member_request *r, const struct member_reply *reply)
{
    struct machine *m = (struct machine *)r;
    if (!take_reply(m, reply)) {
        return;
    }
    bool has[NUMBERED_ROWS_MAX] = {0};
    numbered_rows_mark(m->node, has);
    for (size_t i = 0; i < m->owed_count; i++) {
        if (!has[m->site->acked[i]]) {
            world_fail(m->site->world, "%s serves a read without the acknowledged row %zu",
                       m->node->name, m->site->acked[i]);
        }
    }
    m->site->counts->reads++;
}

void machine_use(struct machine *m)
{
    enum { DEADLINE_MS = 2000 };
    struct site *s = m->site;
    struct node *n = m->node;
    if (m->is_asked || m->is_hidden || !n->up || member_is_ending(n->member)) {
        return;
    }
    uint64_t now_ms = s->world->now_us / WORLD_MS;
    member_time(n->member, now_ms);
    m->is_asked = true;
    if (s->row_count == NUMBERED_ROWS_MAX || site_one_in(s, 2)) {
        m->request =
            (struct member_request){.done = on_readable, .deadline_ms = now_ms + DEADLINE_MS};
        m->owed_count = s->acked_count;
        member_read(n->member, false, 0, &m->request);
        return;
    }
    struct buf body = {0};
    m->request = (struct member_request){.done = on_written, .deadline_ms = now_ms + DEADLINE_MS};
    m->row = s->row_count++;
    numbered_row_put(&body, m->row);
    member_propose(n->member, &(struct command){.kind = COMMAND_WRITE, .body = buf_bytes(&body)},
                   &m->request);
    buf_deinit(&body);
}
