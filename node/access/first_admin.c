/* SPDX-License-Identifier: Apache-2.0 */
/* Proposes the command that creates the user "admin" or resets its password. */
#include "node/access/first_admin.h"

#include "base/mem.h"
#include "node/member/member.h"
#include "tsdb/access/access_change.h"

struct first_admin {
    struct member_request request; /* must be the first field */
    const struct log *log;
    struct scram_verifier verifier;
    bool reset;
    bool asked; /* 'request' is submitted and awaits its reply */
    bool done;
    bool warned;
};

struct first_admin *first_admin_open(const struct log *log, const struct scram_verifier *verifier,
                                     bool reset)
{
    struct first_admin *f = mem_zalloc(sizeof *f);
    f->log = log;
    f->verifier = *verifier;
    f->reset = reset;
    return f;
}

void first_admin_close(struct first_admin *f, struct member *m)
{
    if (f != NULL && f->asked) {
        member_cancel(m, &f->request);
    }
    mem_free(f);
}

static void done_propose(struct member_request *r, const struct member_reply *reply)
{
    struct first_admin *f = (struct first_admin *)r;
    f->asked = false;
    f->done = reply->code == ERR_OK;
    if (f->done && f->reset) {
        log_warn(f->log, "node", "admin-password-reset",
                 "remedy=\"leave out --reset-admin-password at the next start\"");
    } else if (!f->done && !f->warned) {
        f->warned = true;
        log_warn(f->log, "node", "admin-not-created", "reason=\"%s\"", reply->text);
    }
}

void first_admin_propose(struct first_admin *f, struct member *m)
{
    if (f->asked || f->done) {
        return;
    }
    struct access *a = member_access(m);
    f->done = !f->reset && a != NULL && access_has_users(a);
    access_unref(a);
    if (f->done) {
        return;
    }
    struct access_change change = {
        .operation = f->reset ? ACCESS_RESET_ADMIN : ACCESS_FIRST_ADMIN,
        .actor = {.user = ACTOR_NODE},
        .user = bytes_str("admin"),
        .verifier = f->verifier,
    };
    struct buf body = {0};
    access_change_put(&body, &change);
    f->request = (struct member_request){.done = done_propose, .actor = change.actor};
    f->asked = true;
    member_propose(m, &(struct command){.kind = COMMAND_ACCESS, .body = buf_bytes(&body)},
                   &f->request);
    buf_deinit(&body);
}
