/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out whether the cluster has users before the node has caught up, from a marker file and
 * from peers. */
#include "node/access/user_report.h"

#include "base/mem.h"
#include "node/member/member.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"

enum { PEERS_MAX = 2 * LIMIT_NODES_MAX, ASK_PAUSE_MS = 250, ASK_LIMIT_MS = 2000 };

struct user_report {
    struct member_request request; /* must be the first field */
    struct io *io;
    const struct log *log;
    const char *dir;
    struct access_gate *gate;

    struct job job;
    bool stored; /* the marker file exists or is being written */
    struct err err;

    uint64_t peers[PEERS_MAX]; /* ring buffer of the ids of peers that have connected; 0: unused */
    size_t added_count, asked_count;
    bool asked; /* 'request' is submitted and awaits its reply */
    uint64_t next_ms;
};

bool user_report_is_stored(struct io *io, const char *dir)
{
    char path[IO_PATH_MAX];
    bool exists = false;
    /* If the directory cannot be read, the node does not start anyway. */
    return io_join(path, dir, USER_REPORT_FILE, NULL) == ERR_OK &&
           io_exists(io, path, &exists, NULL) == ERR_OK && exists;
}

struct user_report *user_report_open(struct io *io, const struct log *log, const char *dir,
                                     struct access_gate *gate)
{
    struct user_report *r = mem_zalloc(sizeof *r);
    *r = (struct user_report){.io = io, .log = log, .dir = dir, .gate = gate};
    bool exists = dir != NULL && user_report_is_stored(io, dir);
    gate->users_reported = gate->users_reported || exists;
    r->stored = exists || dir == NULL;
    return r;
}

void user_report_close(struct user_report *r, struct member *m)
{
    if (r->asked) {
        member_cancel(m, &r->request);
    }
    mem_free(r);
}

/* --- the file --- */

static void work_store(struct job *job)
{
    struct user_report *r = job->context;
    r->err.code = io_replace_file(r->io, r->dir, USER_REPORT_FILE, bytes_str(""), &r->err);
}

static void done_store(struct job *job)
{
    struct user_report *r = job->context;
    if (r->err.code != ERR_OK) {
        r->stored = false;
        log_warn(r->log, "node", "users-not-recorded", "reason=\"%s\"", r->err.text);
    }
}

void user_report_store(struct user_report *r, struct member *m)
{
    if (r->stored) {
        return;
    }
    r->stored = true;
    r->job = (struct job){
        .lane = LANE_POOL, .first = true, .work = work_store, .done = done_store, .context = r};
    const struct member_host *host = member_host(m);
    host->submit(host->context, &r->job);
}

/* --- peers --- */

void user_report_add_peer(struct user_report *r, uint64_t peer_id)
{
    for (size_t i = 0; i < PEERS_MAX; i++) {
        if (r->peers[i] == peer_id) {
            return;
        }
    }
    r->peers[r->added_count++ % PEERS_MAX] = peer_id;
}

static void done_ask(struct member_request *request, const struct member_reply *reply)
{
    struct user_report *r = (struct user_report *)request;
    r->asked = false;
    struct cursor c = cursor_of(reply->data);
    struct wire_field f;
    while (reply->code == ERR_OK && wire_next(&c, &f)) {
        if (f.number == PB_NODE_STATUS_RESPONSE_HAS_USERS && wire_bool(&c, &f)) {
            r->gate->users_reported = true;
        }
    }
}

void user_report_ask_peers(struct user_report *r, struct member *m)
{
    if (r->asked || r->added_count == 0 || r->gate->caught_up ||
        access_gate_expects_users(r->gate)) {
        return;
    }
    uint64_t now_ms = io_monotonic_us(r->io) / 1000;
    if (now_ms < r->next_ms) {
        return;
    }
    size_t count = r->added_count < PEERS_MAX ? r->added_count : PEERS_MAX;
    r->next_ms = now_ms + ASK_PAUSE_MS;
    r->request = (struct member_request){.done = done_ask, .deadline_ms = now_ms + ASK_LIMIT_MS};
    r->asked = true;
    member_ask_status(m, r->peers[r->asked_count++ % count], &r->request);
}
