/* SPDX-License-Identifier: Apache-2.0 */
/* The Admin methods for users, grants and tokens.
 *
 *   decode ──► hash the password on the pool ──► propose ──► wait until applied here ──► respond
 *
 * The last wait lets the client rely on the change in its next request to this node. */
#include <stdio.h>

#include "base/text/ascii.h"
#include "node/service/service_internal.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/users.fields.h"
#include "tsdb/access/access_change.h"

enum { APPLY_WAIT_MS = 2000 };

struct user_call {
    struct call call; /* must be the first field */
    struct buf request;
    struct access_change change; /* borrows from 'request' and 'own_name' */
    struct bytes password;
    bool names_backup; /* the rights of the grant include BACKUP */
    char own_name[LIMIT_NAME_SIZE_MAX + 1];
    char token[SECRET_TOKEN_SIZE]; /* the new token for the response; "": none */
    uint64_t index;
    struct err err;
};

static void release(struct call *c)
{
    struct user_call *u = (struct user_call *)c;
    if (u->request.size > 0) {
        secret_wipe(u->request.data, u->request.size);
    }
    secret_wipe(u->token, sizeof u->token);
    buf_deinit(&u->request);
    mem_free(u);
}

/* Returns the call of a finished job, or NULL if the client has disconnected. */
static struct user_call *resume(struct job *job)
{
    struct call *c = call_of_job(job);
    (void)call_job_ended(c);
    return call_is_over(c) ? NULL : (struct user_call *)c;
}

/* --- changes --- */

/* Responds with success even if the wait for the local apply has failed, because the change is
 * committed. */
static void done_applied(struct member_request *r, const struct member_reply *reply)
{
    (void)reply;
    struct user_call *u = (struct user_call *)r;
    struct buf answer = {0};
    call_answered(&u->call);
    wire_put_uint(&answer, PB_CHANGE_RESPONSE_INDEX, u->index);
    wire_put_str(&answer, PB_CREATE_TOKEN_RESPONSE_TOKEN, u->token);
    call_reply(&u->call, buf_bytes(&answer));
    buf_deinit(&answer);
}

static void await_applied(struct job *job)
{
    struct user_call *u = resume(job);
    if (u != NULL) {
        call_prepare(&u->call, done_applied);
        u->call.request.deadline_ms = io_monotonic_us(u->call.service->io) / 1000 + APPLY_WAIT_MS;
        member_read(u->call.member, true, u->index, &u->call.request);
    }
}

static void done_propose(struct member_request *r, const struct member_reply *reply)
{
    struct user_call *u = (struct user_call *)r;
    if (!call_take_reply(&u->call, reply)) {
        return;
    }
    u->index = reply->index;
    call_defer(&u->call, await_applied);
}

static void propose(struct user_call *u)
{
    struct buf body = {0};
    access_change_put(&body, &u->change);
    call_prepare(&u->call, done_propose);
    member_propose(u->call.member,
                   &(struct command){.kind = COMMAND_ACCESS, .body = buf_bytes(&body)},
                   &u->call.request);
    buf_deinit(&body);
}

static void work_hash(struct job *job)
{
    struct user_call *u = (struct user_call *)call_of_job(job);
    u->err.code = scram_verifier_make(u->password, &u->change.verifier, &u->err);
}

static void done_hash(struct job *job)
{
    struct user_call *u = resume(job);
    if (u != NULL && u->err.code != ERR_OK) {
        call_fail(&u->call, u->err.code, u->err.text, NULL);
    } else if (u != NULL) {
        propose(u);
    }
}

/* --- decoding. Field 1 of every request is the user --- */

static void read_right(struct user_call *u, struct bytes word)
{
    static const char admin[] = "admin";
    unsigned right = access_right_named(word);
    if (ascii_is_word(word, admin)) {
        u->change.admin = true;
    } else if (ascii_is_word(word, "backup")) {
        u->names_backup = true;
    } else if (right == 0) {
        (void)err_set(
            &u->err, ERR_INVALID,
            "a privilege must be one of SELECT, INSERT, UPDATE, DELETE, ALL, BACKUP and ADMIN");
    }
    u->change.rights |= right;
}

static void read_grant_field(struct user_call *u, struct cursor *c, const struct wire_field *f)
{
    if (f->number == PB_GRANT_REQUEST_RIGHTS) {
        read_right(u, wire_bytes(c, f));
    } else if (f->number == PB_GRANT_REQUEST_DATABASE) {
        u->change.database = wire_bytes(c, f);
    } else if (f->number == PB_GRANT_REQUEST_TABLE) {
        u->change.table = wire_bytes(c, f);
    }
}

/* Also reads SetPasswordRequest, whose fields are a prefix of CreateUserRequest's. */
static void read_user_field(struct user_call *u, struct cursor *c, const struct wire_field *f)
{
    if (f->number == PB_CREATE_USER_REQUEST_PASSWORD) {
        u->password = wire_bytes(c, f);
    } else if (f->number == PB_CREATE_USER_REQUEST_ADMIN) {
        u->change.admin = wire_bool(c, f);
    } else if (f->number == PB_CREATE_USER_REQUEST_IF_NOT_EXISTS) {
        u->change.lenient = wire_bool(c, f);
    }
}

static void read_drop_field(struct user_call *u, struct cursor *c, const struct wire_field *f)
{
    if (f->number == PB_DROP_USER_REQUEST_IF_EXISTS) {
        u->change.lenient = wire_bool(c, f);
    }
}

/* Also reads CreateTokenRequest, whose fields are a prefix of RevokeTokenRequest's. */
static void read_token_field(struct user_call *u, struct cursor *c, const struct wire_field *f)
{
    if (f->number == PB_REVOKE_TOKEN_REQUEST_NAME) {
        u->change.token = wire_bytes(c, f);
    } else if (f->number == PB_REVOKE_TOKEN_REQUEST_IF_EXISTS) {
        u->change.lenient = wire_bool(c, f);
    }
}

static void settle_grant(struct user_call *u)
{
    struct access_change *c = &u->change;
    bool has_more = c->rights != 0 || c->database.size > 0 || c->table.size > 0;
    if (c->admin && (has_more || u->names_backup)) {
        (void)err_set(&u->err, ERR_INVALID, "ADMIN takes no other privilege and no database");
    } else if (u->names_backup && has_more) {
        (void)err_set(&u->err, ERR_INVALID, "BACKUP takes no other privilege and no database");
    } else if (u->names_backup) {
        c->operation = c->operation == ACCESS_GRANT ? ACCESS_GRANT_BACKUP : ACCESS_REVOKE_BACKUP;
    } else if (c->admin) {
        c->operation = c->operation == ACCESS_GRANT ? ACCESS_GRANT_ADMIN : ACCESS_REVOKE_ADMIN;
    } else if (c->rights == 0 || c->database.size == 0) {
        (void)err_set(&u->err, ERR_INVALID, "a privilege and a database are required");
    }
}

/* Defaults the target user to the caller for password and token changes. Refuses an invalid or
 * forbidden request before any work is done. */
static void check_caller(struct user_call *u)
{
    struct access_change *c = &u->change;
    struct access *a = member_access(u->call.member);
    if (a == NULL) {
        (void)err_set(&u->err, ERR_UNAVAILABLE, "the node is starting");
        return;
    }
    const struct access_user *own = access_user_by_id(a, c->actor.user);
    bool may_be_own = c->operation == ACCESS_SET_PASSWORD || c->operation == ACCESS_CREATE_TOKEN ||
                      c->operation == ACCESS_DROP_TOKEN;
    if (c->user.size == 0 && may_be_own && own != NULL) {
        (void)snprintf(u->own_name, sizeof u->own_name, "%s", own->name);
        c->user = bytes_str(u->own_name);
    }
    u->err.code = c->user.size == 0 ? err_set(&u->err, ERR_INVALID, "the user's name is missing")
                                    : access_change_check(a, c->actor, c, &u->err);
    if (u->err.code == ERR_PERMISSION && c->actor.token != 0 && own != NULL &&
        bytes_equal(c->user, bytes_str(own->name))) {
        (void)err_set(&u->err, ERR_PERMISSION,
                      "permission denied: a token cannot change the password or tokens of its "
                      "user; log in with the password");
    }
    if (u->err.code == ERR_OK && c->operation == ACCESS_GRANT_ADMIN &&
        access_change_check_new_admin(a, c, &u->err) != ERR_OK) {
        (void)err_wrap(&u->err, "run 'tidemark user password' first");
    }
    access_unref(a);
}

typedef void read_field(struct user_call *u, struct cursor *c, const struct wire_field *f);

static read_field *const readers[] = {
    [ACCESS_CREATE_USER] = read_user_field, [ACCESS_SET_PASSWORD] = read_user_field,
    [ACCESS_DROP_USER] = read_drop_field,   [ACCESS_GRANT] = read_grant_field,
    [ACCESS_REVOKE] = read_grant_field,     [ACCESS_CREATE_TOKEN] = read_token_field,
    [ACCESS_DROP_TOKEN] = read_token_field,
};

static void decode(struct user_call *u, read_field *read)
{
    struct cursor c = cursor_of(buf_bytes(&u->request));
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == PB_CREATE_USER_REQUEST_USER) {
            u->change.user = wire_bytes(&c, &f);
        } else {
            read(u, &c, &f);
        }
    }
    if (c.bad) {
        (void)err_set(&u->err, ERR_INVALID, "not a valid message");
    }
    if (u->err.code == ERR_OK && read == read_grant_field) {
        settle_grant(u);
    }
    if (u->err.code == ERR_OK) {
        check_caller(u);
    }
}

static void change(struct grpc_call *grpc, struct bytes message, struct service *s,
                   unsigned variant)
{
    enum access_operation operation = (enum access_operation)variant;
    struct user_call *u = mem_zalloc(sizeof *u);
    call_begin(&u->call, s, grpc, release);
    buf_put_bytes(&u->request, message);
    u->change = (struct access_change){.operation = operation, .actor = u->call.actor};
    read_field *read = readers[operation];
    decode(u, read);
    if (u->err.code != ERR_OK) {
        call_fail(&u->call, u->err.code, u->err.text, NULL);
    } else if (read == read_user_field) {
        call_submit(&u->call, LANE_POOL, work_hash, done_hash);
    } else {
        if (operation == ACCESS_CREATE_TOKEN) {
            u->change.hash = secret_new_token(u->token);
            u->change.time_ms = (uint64_t)io_wall_us(s->io) / 1000;
        }
        propose(u);
    }
}

/* --- ListUsers --- */

static void put_grant(struct buf *out, const struct access_grant *g)
{
    static const char *const names[] = {"SELECT", "INSERT", "UPDATE", "DELETE"};
    size_t mark = wire_begin(out, PB_USER_GRANTS);
    if (g->rights == ACCESS_ALL) {
        wire_put_str(out, PB_USER_GRANT_RIGHTS, "ALL");
    }
    for (size_t i = 0; i < sizeof names / sizeof names[0] && g->rights != ACCESS_ALL; i++) {
        if ((g->rights & access_right_named(bytes_str(names[i]))) != 0) {
            wire_put_str(out, PB_USER_GRANT_RIGHTS, names[i]);
        }
    }
    wire_put_str(out, PB_USER_GRANT_DATABASE, g->database);
    wire_put_str(out, PB_USER_GRANT_TABLE, g->table);
    wire_end(out, mark);
}

static void put_user(struct buf *out, const struct access *a, const struct access_user *user)
{
    size_t grant_count = 0;
    size_t token_count = 0;
    const struct access_grant *grants = access_grants(a, &grant_count);
    const struct access_token *tokens = access_tokens(a, &token_count);
    size_t mark = wire_begin(out, PB_LIST_USERS_RESPONSE_USERS);
    wire_put_str(out, PB_USER_NAME, user->name);
    wire_put_uint(out, PB_USER_ADMIN, user->admin ? 1 : 0);
    wire_put_uint(out, PB_USER_BACKUP, user->backs_up ? 1 : 0);
    for (size_t i = 0; i < grant_count; i++) {
        if (grants[i].user == user->id) {
            put_grant(out, &grants[i]);
        }
    }
    for (size_t i = 0; i < token_count; i++) {
        if (tokens[i].user == user->id) {
            size_t inner = wire_begin(out, PB_USER_TOKENS);
            wire_put_str(out, PB_USER_TOKEN_NAME, tokens[i].name);
            wire_put_uint(out, PB_USER_TOKEN_CREATED_MS, tokens[i].created_ms);
            wire_end(out, inner);
        }
    }
    wire_end(out, mark);
}

struct list_call {
    struct call call; /* must be the first field */
    struct access *access;
    struct buf answer;
};

static void release_list(struct call *c)
{
    struct list_call *l = (struct list_call *)c;
    access_unref(l->access);
    buf_deinit(&l->answer);
    mem_free(l);
}

static void work_list(struct job *job)
{
    struct list_call *l = job->context;
    size_t count = 0;
    const struct access_user *users = access_users(l->access, &count);
    bool all = access_is_admin(l->access, l->call.actor);
    for (size_t i = 0; i < count; i++) {
        if (all || users[i].id == l->call.actor.user) {
            put_user(&l->answer, l->access, &users[i]);
        }
    }
}

static void done_list(struct job *job)
{
    struct list_call *l = job->context;
    (void)call_job_ended(&l->call);
    call_reply(&l->call, buf_bytes(&l->answer));
}

static void done_read(struct member_request *r, const struct member_reply *reply)
{
    struct list_call *l = (struct list_call *)r;
    call_answered(&l->call);
    l->access = member_access(l->call.member);
    if (reply->code != ERR_OK) {
        call_fail(&l->call, reply->code, reply->text, reply->leader);
    } else if (l->access == NULL) {
        call_fail(&l->call, ERR_UNAVAILABLE, "the node is starting", NULL);
    } else {
        call_submit(&l->call, LANE_POOL, work_list, done_list);
    }
}

static void on_list_users(struct grpc_call *grpc, struct bytes message, void *context)
{
    (void)message;
    struct service *s = context;
    struct list_call *l = mem_zalloc(sizeof *l);
    call_begin(&l->call, s, grpc, release_list);
    call_prepare(&l->call, done_read);
    member_read(s->member, false, 0, &l->call.request);
}

const struct service_method service_users_methods[] = {
    {"/tidemark.v1.Admin/CreateUser", .serve_variant = change, .variant = ACCESS_CREATE_USER},
    {"/tidemark.v1.Admin/SetPassword", .serve_variant = change, .variant = ACCESS_SET_PASSWORD},
    {"/tidemark.v1.Admin/DropUser", .serve_variant = change, .variant = ACCESS_DROP_USER},
    {"/tidemark.v1.Admin/Grant", .serve_variant = change, .variant = ACCESS_GRANT},
    {"/tidemark.v1.Admin/Revoke", .serve_variant = change, .variant = ACCESS_REVOKE},
    {"/tidemark.v1.Admin/CreateToken", .serve_variant = change, .variant = ACCESS_CREATE_TOKEN},
    {"/tidemark.v1.Admin/RevokeToken", .serve_variant = change, .variant = ACCESS_DROP_TOKEN},
    {"/tidemark.v1.Admin/ListUsers", .serve = on_list_users},
    {0},
};
