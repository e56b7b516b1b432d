/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes, authorizes and applies changes to users, grants and tokens. */
#include "tsdb/access/access_change.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/access/access_state.h"
#include "tsdb/catalog/catalog.h"
#include <stdlib.h>

enum { FLAG_ADMIN = 1, FLAG_LENIENT = 2 };

/* The arguments of "%.*s" for bytes that access_change_next() has bounded. */
#define TEXT(b) (int)(b).size, (b).size > 0 ? (const char *)(b).data : ""

/* One change being applied to a state that nobody shares yet. */
struct run {
    struct access *a;
    const struct catalog *catalog;
    const struct access_change *change;
    struct access_user *user; /* the user that the change names, or NULL if it does not exist */
};

/* --- arrays --- */

/* Inserts a zeroed item at position 'place', and returns the reallocated array. */
static void *insert_item(void *items, size_t *count, size_t size, size_t place)
{
    uint8_t *all = mem_resize(items, (*count + 1) * size);
    memmove(all + (place + 1) * size, all + place * size, (*count - place) * size);
    memset(all + place * size, 0, size);
    ++*count;
    return all;
}

static void remove_item(void *items, size_t *count, size_t size, size_t place)
{
    uint8_t *all = items;
    --*count;
    memmove(all + place * size, all + (place + 1) * size, (*count - place) * size);
}

/* Removes the grants whose rights were cleared. */
static void sweep_grants(struct access *a)
{
    size_t kept = 0;
    for (size_t i = 0; i < a->grant_count; i++) {
        if (a->grants[i].rights != 0) {
            a->grants[kept++] = a->grants[i];
        }
    }
    a->grant_count = kept;
}

/* 'dst' must already be zeroed, because no terminator is written. */
static void copy_name(char *dst, size_t dst_size, struct bytes name)
{
    CHECK(name.size < dst_size);
    if (name.size > 0) {
        memcpy(dst, name.data, name.size);
    }
}

/* --- users --- */

static enum err_code add_user(struct run *r, bool admin, struct err *e)
{
    struct access *a = r->a;
    const struct access_change *c = r->change;
    if (bytes_equal(c->user, bytes_str("public"))) {
        return err_set(e, ERR_INVALID, "the user name \"public\" is reserved");
    }
    if (a->user_count >= ACCESS_USERS_MAX) {
        return err_set(e, ERR_RANGE, "a cluster has at most %d users", ACCESS_USERS_MAX);
    }
    bool first = a->user_count == 0;
    if (first) {
        a->seed = c->hash;
    }
    a->users = insert_item(a->users, &a->user_count, sizeof *a->users, a->user_count);
    struct access_user *u = &a->users[a->user_count - 1];
    u->id = a->id_next++;
    u->admin = admin || first;
    u->verifier = c->verifier;
    copy_name(u->name, sizeof u->name, c->user);
    return ERR_OK;
}

static enum err_code create_user(struct run *r, struct err *e)
{
    if (r->user == NULL) {
        return add_user(r, r->change->admin, e);
    }
    return r->change->lenient ? ERR_OK
                              : err_set(e, ERR_EXISTS, "user \"%s\" already exists", r->user->name);
}

static enum err_code first_admin(struct run *r, struct err *e)
{
    return r->a->user_count == 0 ? add_user(r, true, e) : ERR_OK;
}

static enum err_code reset_admin(struct run *r, struct err *e)
{
    if (r->user == NULL) {
        return add_user(r, true, e);
    }
    r->user->verifier = r->change->verifier;
    r->user->admin = true;
    r->user->login = (struct access_login){0};
    return ERR_OK;
}

static enum err_code set_password(struct run *r, struct err *e)
{
    (void)e;
    r->user->verifier = r->change->verifier;
    return ERR_OK;
}

static enum err_code grant_admin(struct run *r, struct err *e)
{
    (void)e;
    r->user->admin = true;
    return ERR_OK;
}

static enum err_code revoke_admin(struct run *r, struct err *e)
{
    r->user->admin = false;
    for (size_t i = 0; i < r->a->user_count; i++) {
        if (r->a->users[i].admin) {
            return ERR_OK;
        }
    }
    return err_set(e, ERR_STATE, "user \"%s\" is the last admin: make another user an admin first",
                   r->user->name);
}

static enum err_code set_backup(struct run *r, struct err *e)
{
    if (catalog_cluster_version(r->catalog) < CLUSTER_VERSION_4) {
        return cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_4, "the right backup");
    }
    r->user->backs_up = r->change->operation == ACCESS_GRANT_BACKUP;
    return ERR_OK;
}

static enum err_code drop_user(struct run *r, struct err *e)
{
    struct access *a = r->a;
    enum err_code code = revoke_admin(r, e);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < a->grant_count; i++) {
        if (a->grants[i].user == r->user->id) {
            a->grants[i].rights = 0;
        }
    }
    sweep_grants(a);
    for (size_t i = a->token_count; i-- > 0;) {
        if (a->tokens[i].user == r->user->id) {
            remove_item(a->tokens, &a->token_count, sizeof *a->tokens, i);
        }
    }
    remove_item(a->users, &a->user_count, sizeof *a->users, (size_t)(r->user - a->users));
    return ERR_OK;
}

/* --- grants --- */

static enum err_code find_object(const struct catalog *catalog, struct bytes database,
                                 struct bytes table, struct err *e)
{
    struct table *found = NULL;
    if (table.size > 0) {
        return catalog_find(catalog, database, table, &found, e);
    }
    return catalog_has_database(catalog, database)
               ? ERR_OK
               : err_set(e, ERR_NOT_FOUND, "database \"%.*s\" does not exist", TEXT(database));
}

static enum err_code check_grant(const struct run *r, struct err *e)
{
    unsigned rights = r->change->rights;
    if (rights == 0 || ((rights & ACCESS_DEFINE) != 0 && rights != ACCESS_ALL)) {
        return err_set(e, ERR_INVALID, "the rights are SELECT, INSERT, UPDATE, DELETE and ALL");
    }
    return find_object(r->catalog, r->change->database, r->change->table, e);
}

static enum err_code grant_rights(struct run *r, struct err *e)
{
    struct access *a = r->a;
    const struct access_change *c = r->change;
    enum err_code code = check_grant(r, e);
    if (code != ERR_OK) {
        return code;
    }
    size_t i = access_grant_place(a, r->user->id, c->database, c->table);
    if (!access_grant_is_in(a, i, r->user->id, c->database) ||
        !bytes_equal(bytes_str(a->grants[i].table), c->table)) {
        if (a->grant_count >= ACCESS_GRANTS_MAX) {
            return err_set(e, ERR_RANGE,
                           "a cluster has at most %d grants: grant on databases, not on tables",
                           ACCESS_GRANTS_MAX);
        }
        a->grants = insert_item(a->grants, &a->grant_count, sizeof *a->grants, i);
        a->grants[i].user = r->user->id;
        copy_name(a->grants[i].database, sizeof a->grants[i].database, c->database);
        copy_name(a->grants[i].table, sizeof a->grants[i].table, c->table);
    }
    a->grants[i].rights |= c->rights;
    return ERR_OK;
}

static enum err_code revoke_rights(struct run *r, struct err *e)
{
    struct access *a = r->a;
    const struct access_change *c = r->change;
    enum err_code code = check_grant(r, e);
    if (code != ERR_OK) {
        return code;
    }
    size_t i = access_grant_place(a, r->user->id, c->database, bytes_str(""));
    for (; access_grant_is_in(a, i, r->user->id, c->database); i++) {
        struct access_grant *g = &a->grants[i];
        if (c->table.size == 0 || bytes_equal(bytes_str(g->table), c->table)) {
            g->rights &= ~(c->rights | ACCESS_DEFINE);
        } else if (g->table[0] == '\0' && (g->rights & c->rights) != 0) {
            /* Succeeding would let the admin believe that the right is gone. */
            return err_set(e, ERR_STATE,
                           "user \"%s\" has this right on the whole database: revoke it there, "
                           "then grant it on the other tables",
                           r->user->name);
        }
    }
    sweep_grants(a);
    return ERR_OK;
}

/* Returns a copy of 'a' without the defaults of dropped databases, or NULL if it has no such
 * defaults. */
static struct access *without_dropped_defaults(const struct access *a,
                                               const struct catalog *catalog)
{
    struct access *n = NULL;
    for (size_t i = a->default_count; i-- > 0;) {
        const char *database = a->defaults[i].database;
        if (database[0] != '\0' && !catalog_has_database(catalog, bytes_str(database))) {
            n = n != NULL ? n : access_copy(a);
            remove_item(n->defaults, &n->default_count, sizeof *n->defaults, i);
        }
    }
    return n;
}

struct access *access_without_dropped(const struct access *a, const struct catalog *catalog)
{
    struct access *n = without_dropped_defaults(a, catalog);
    for (size_t i = 0; i < a->grant_count; i++) {
        const struct access_grant *g = &a->grants[i];
        if (find_object(catalog, bytes_str(g->database), bytes_str(g->table), NULL) != ERR_OK) {
            if (n == NULL) {
                n = access_copy(a);
            }
            n->grants[i].rights = 0;
        }
    }
    if (n != NULL) {
        sweep_grants(n);
    }
    return n;
}

static int compare_grants(const void *a, const void *b)
{
    const struct access_grant *x = a;
    const struct access_grant *y = b;
    int order = (x->user > y->user) - (x->user < y->user);
    if (order == 0) {
        order = strcmp(x->database, y->database);
    }
    return order != 0 ? order : strcmp(x->table, y->table);
}

struct access *access_with_renamed(const struct access *a, const char *database, const char *table,
                                   const char *new_name)
{
    struct access *n = access_copy(a);
    for (size_t i = 0; i < n->grant_count; i++) {
        struct access_grant *g = &n->grants[i];
        if (strcmp(g->database, database) == 0 && strcmp(g->table, table) == 0) {
            memset(g->table, 0, sizeof g->table);
            copy_name(g->table, sizeof g->table, bytes_str(new_name));
        }
    }
    if (n->grant_count > 0) {
        qsort(n->grants, n->grant_count, sizeof *n->grants, compare_grants);
    }
    return n;
}

/* --- tokens --- */

/* Returns the position of the token that the change names, or token_count if the user has no such
 * token. */
static size_t find_token(const struct run *r)
{
    size_t i = 0;
    while (i < r->a->token_count &&
           (r->a->tokens[i].user != r->user->id ||
            !bytes_equal(bytes_str(r->a->tokens[i].name), r->change->token))) {
        i++;
    }
    return i;
}

static enum err_code create_token(struct run *r, struct err *e)
{
    /* So that one user cannot exhaust the cluster's token limit. */
    enum { TOKENS_OF_USER_MAX = ACCESS_TOKENS_MAX / 16 };
    struct access *a = r->a;
    const struct access_change *c = r->change;
    enum err_code code = access_check_name(c->token, "token", e);
    if (code != ERR_OK) {
        return code;
    }
    if (find_token(r) < a->token_count) {
        return err_set(e, ERR_EXISTS, "token \"%.*s\" of user \"%s\" already exists",
                       TEXT(c->token), r->user->name);
    }
    size_t own_count = 0;
    for (size_t i = 0; i < a->token_count; i++) {
        own_count += a->tokens[i].user == r->user->id ? 1 : 0;
        if (bytes_equal(secret_bytes(&a->tokens[i].hash), secret_bytes(&c->hash))) {
            return err_set(e, ERR_EXISTS, "this token is already in use");
        }
    }
    if (a->token_count >= ACCESS_TOKENS_MAX || own_count >= TOKENS_OF_USER_MAX) {
        return err_set(e, ERR_RANGE, "a user has at most %d tokens, and a cluster %d",
                       TOKENS_OF_USER_MAX, ACCESS_TOKENS_MAX);
    }
    a->tokens = insert_item(a->tokens, &a->token_count, sizeof *a->tokens, a->token_count);
    struct access_token *t = &a->tokens[a->token_count - 1];
    t->id = a->id_next++;
    t->user = r->user->id;
    t->created_ms = c->time_ms;
    t->hash = c->hash;
    copy_name(t->name, sizeof t->name, c->token);
    return ERR_OK;
}

static enum err_code drop_token(struct run *r, struct err *e)
{
    size_t i = find_token(r);
    if (i < r->a->token_count) {
        remove_item(r->a->tokens, &r->a->token_count, sizeof *r->a->tokens, i);
        return ERR_OK;
    }
    return r->change->lenient
               ? ERR_OK
               : err_set(e, ERR_NOT_FOUND, "token \"%.*s\" of user \"%s\" does not exist",
                         TEXT(r->change->token), r->user->name);
}

/* --- operations --- */

static enum err_code set_limit(struct run *r, struct err *e)
{
    const struct access_change *c = r->change;
    enum err_code code =
        c->database.size > 0 ? find_object(r->catalog, c->database, bytes_str(""), e) : ERR_OK;
    return code == ERR_OK ? access_limits_apply(r->a, r->user, c, e) : code;
}

static bool is_limit(enum access_operation operation)
{
    return operation >= ACCESS_SET_LOGIN && operation <= ACCESS_SET_CAP;
}

static bool is_of_cluster(const struct access_change *c)
{
    return c->user.size == 0 &&
           (c->operation == ACCESS_SET_DEFAULT || c->operation == ACCESS_SET_CAP);
}

static const struct operation {
    enum err_code (*apply)(struct run *r, struct err *e);
    const char *name;   /* for logs; the user's name follows */
    const char *action; /* for access_need_admin() */
    bool creates;       /* the user need not exist */
    bool own;           /* users may do this to their own account */
} operations[ACCESS_OPERATION_END] = {
    [ACCESS_CREATE_USER] = {create_user, "create user", "create users", true, false},
    [ACCESS_SET_PASSWORD] = {set_password, "set password of", "change this password", false, true},
    [ACCESS_DROP_USER] = {drop_user, "drop user", "drop users", false, false},
    [ACCESS_GRANT] = {grant_rights, "to", "grant rights", false, false},
    [ACCESS_REVOKE] = {revoke_rights, "from", "revoke rights", false, false},
    [ACCESS_GRANT_ADMIN] = {grant_admin, "grant admin to", "grant rights", false, false},
    [ACCESS_REVOKE_ADMIN] = {revoke_admin, "revoke admin from", "revoke rights", false, false},
    [ACCESS_CREATE_TOKEN] = {create_token, "for", "create this token", false, true},
    [ACCESS_DROP_TOKEN] = {drop_token, "for", "drop this token", false, true},
    [ACCESS_FIRST_ADMIN] = {first_admin, "create first admin", "create users", true, false},
    [ACCESS_RESET_ADMIN] = {reset_admin, "reset admin", "create users", true, false},
    [ACCESS_SET_LOGIN] = {set_limit, "for", "limit users", false, false},
    [ACCESS_SET_CONNECTIONS] = {set_limit, "for", "limit users", false, false},
    [ACCESS_SET_EXPIRY] = {set_limit, "for", "limit users", false, false},
    [ACCESS_SET_TOKEN_EXPIRY] = {set_limit, "for", "change this token", false, true},
    [ACCESS_SET_DEFAULT] = {set_limit, "for", "change these defaults", false, true},
    [ACCESS_SET_CAP] = {set_limit, "for", "limit users", false, false},
    [ACCESS_GRANT_BACKUP] = {set_backup, "grant backup to", "grant rights", false, false},
    [ACCESS_REVOKE_BACKUP] = {set_backup, "revoke backup from", "revoke rights", false, false},
};

static bool has_verifier(enum access_operation operation)
{
    return operations[operation].creates || operation == ACCESS_SET_PASSWORD;
}

void access_change_put(struct buf *body, const struct access_change *c)
{
    CHECK(c->operation > 0);
    CHECK(c->operation < ACCESS_OPERATION_END);
    struct buf verifier = {0};
    if (has_verifier(c->operation)) {
        scram_verifier_put(&c->verifier, &verifier);
    }
    struct secret_hash hash = c->hash;
    bool creates = operations[c->operation].creates;
    if (creates) {
        secret_random(hash.bytes, sizeof hash.bytes);
    }
    buf_put_u8(body, (uint8_t)c->operation);
    buf_put_u8(body, (uint8_t)((c->admin ? FLAG_ADMIN : 0) | (c->lenient ? FLAG_LENIENT : 0)));
    buf_put_varint(body, c->actor.user);
    buf_put_varint(body, c->actor.token);
    buf_put_blob(body, c->user);
    buf_put_blob(body, buf_bytes(&verifier));
    buf_put_varint(body, c->rights);
    buf_put_blob(body, c->database);
    buf_put_blob(body, c->table);
    buf_put_blob(body, c->token);
    buf_put_blob(body, creates || c->operation == ACCESS_CREATE_TOKEN ? secret_bytes(&hash)
                                                                      : bytes_str(""));
    buf_put_varint(body, c->time_ms);
    if (is_limit(c->operation)) {
        buf_put_varint(body, c->number);
        buf_put_blob(body, c->name);
        buf_put_blob(body, c->value);
        buf_put_u8(body, c->sets ? 1 : 0);
    }
    buf_deinit(&verifier);
}

/* False: the number is no operation. */
static bool read_operation(struct cursor *body, uint8_t operation, struct access_change *out)
{
    if (operation >= ACCESS_OPERATION_END || operations[operation].apply == NULL) {
        return false;
    }
    out->operation = (enum access_operation)operation;
    if (is_limit(out->operation)) {
        out->number = cursor_varint(body);
        out->name = cursor_blob(body);
        out->value = cursor_blob(body);
        out->sets = cursor_u8(body) != 0;
    }
    return true;
}

enum err_code access_change_next(struct cursor *body, struct access_change *out, struct err *e)
{
    memset(out, 0, sizeof *out);
    uint8_t operation = cursor_u8(body);
    uint8_t flags = cursor_u8(body);
    out->admin = (flags & FLAG_ADMIN) != 0;
    out->lenient = (flags & FLAG_LENIENT) != 0;
    out->actor.user = cursor_varint(body);
    out->actor.token = cursor_varint(body);
    out->user = cursor_blob(body);
    struct bytes verifier = cursor_blob(body);
    uint64_t rights = cursor_varint(body);
    out->database = cursor_blob(body);
    out->table = cursor_blob(body);
    out->token = cursor_blob(body);
    struct bytes hash = cursor_blob(body);
    out->time_ms = cursor_varint(body);
    if (!read_operation(body, operation, out) || body->bad || rights > ACCESS_ALL ||
        flags > (FLAG_ADMIN | FLAG_LENIENT) || (hash.size != 0 && hash.size != SECRET_HASH_SIZE)) {
        return err_set(e, ERR_INVALID, "the change of users or rights is malformed");
    }
    out->rights = (unsigned)rights;
    if (hash.size > 0) {
        memcpy(out->hash.bytes, hash.data, hash.size);
    }
    if (out->database.size > LIMIT_SCHEMA_NAME_SIZE_MAX ||
        out->table.size > LIMIT_SCHEMA_NAME_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "the name of a database or table has at most %d bytes",
                       LIMIT_SCHEMA_NAME_SIZE_MAX);
    }
    enum err_code code = is_of_cluster(out) ? ERR_OK : access_check_name(out->user, "user", e);
    if (code == ERR_OK && out->token.size > 0) {
        code = access_check_name(out->token, "token", e);
    }
    if (code == ERR_OK && has_verifier(out->operation)) {
        code = scram_verifier_read(verifier, &out->verifier, e);
    }
    return code;
}

void access_change_describe(const struct access_change *c, struct buf *text)
{
    if (c->operation == ACCESS_GRANT || c->operation == ACCESS_REVOKE) {
        buf_printf(text, "%s ", c->operation == ACCESS_GRANT ? "grant" : "revoke");
        access_put_rights(text, c->rights);
        buf_printf(text, " on %.*s%s%.*s ", TEXT(c->database), c->table.size > 0 ? "." : "",
                   TEXT(c->table));
    } else if (c->operation == ACCESS_CREATE_TOKEN || c->operation == ACCESS_DROP_TOKEN) {
        buf_printf(text, "%s token %.*s ", c->operation == ACCESS_DROP_TOKEN ? "drop" : "create",
                   TEXT(c->token));
    } else if (is_limit(c->operation)) {
        access_limits_describe(c, text);
    }
    struct bytes user = is_of_cluster(c) ? bytes_str("(cluster)") : c->user;
    buf_printf(text, "%s %.*s%s", operations[c->operation].name, TEXT(user),
               c->admin ? " as admin" : "");
}

enum err_code access_change_check(const struct access *a, struct actor actor,
                                  const struct access_change *c, struct err *e)
{
    /* Users must have logged in with a password to change their own account. Otherwise a stolen
     * token could outlive its revocation by setting a password or creating a token. */
    const struct access_user *u = access_find_user(a, c->user);
    if (operations[c->operation].own && u != NULL && u->id == actor.user && actor.token == 0) {
        return ERR_OK;
    }
    return access_need_admin(a, actor, operations[c->operation].action, e);
}

/* A verifier without a password has an all-zero stored key (see scram_verifier_mock()). */
static bool has_password(const struct scram_verifier *v)
{
    static const struct secret_hash none;
    return !bytes_equal(secret_bytes(&v->stored_key), secret_bytes(&none));
}

enum err_code access_change_check_new_admin(const struct access *a, const struct access_change *c,
                                            struct err *e)
{
    const struct access_user *u = access_find_user(a, c->user);
    bool creates = c->operation == ACCESS_CREATE_USER && c->admin && u == NULL;
    bool promotes = c->operation == ACCESS_GRANT_ADMIN && u != NULL && !has_password(&u->verifier);
    /* Only admins get this error. Other actors are denied the change anyway, and must not learn who
     * has a password. */
    if ((creates || promotes) && !has_password(&c->verifier) && access_is_admin(a, c->actor)) {
        return err_set(e, ERR_STATE, "user \"%.*s\" needs a password to be an admin",
                       TEXT(c->user));
    }
    return ERR_OK;
}

static enum err_code apply_one(struct access *a, const struct catalog *catalog,
                               const struct access_change *c, struct err *e)
{
    const struct access_user *u = access_find_user(a, c->user);
    struct run r = {a, catalog, c, u != NULL ? &a->users[u - a->users] : NULL};
    if (u != NULL || operations[c->operation].creates || is_of_cluster(c)) {
        return operations[c->operation].apply(&r, e);
    }
    return c->lenient ? ERR_OK
                      : err_set(e, ERR_NOT_FOUND, "user \"%.*s\" does not exist", TEXT(c->user));
}

enum err_code access_change_apply(const struct access *a, const struct catalog *catalog,
                                  struct bytes body, struct access **out, struct err *e)
{
    struct access *n = access_copy(a);
    struct cursor in = cursor_of(body);
    enum err_code code = ERR_OK;
    do {
        struct access_change c;
        code = access_change_next(&in, &c, e);
        if (code == ERR_OK && is_limit(c.operation) &&
            catalog_cluster_version(catalog) < CLUSTER_VERSION_4) {
            code = cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_4, "a default or limit");
        }
        if (code == ERR_OK) {
            code = access_change_check(a, c.actor, &c, e);
        }
        if (code == ERR_OK) {
            code = apply_one(n, catalog, &c, e);
        }
    } while (code == ERR_OK && in.size > 0);
    if (code == ERR_OK) {
        code = access_limits_settle(n, e);
    }
    if (code != ERR_OK) {
        access_unref(n);
        n = NULL;
    }
    *out = n;
    return code;
}
