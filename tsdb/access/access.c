/* SPDX-License-Identifier: Apache-2.0 */
/* Looks up users, grants and tokens, and checks logins and permissions against them. */
#include "tsdb/access/access.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/sorted.h"
#include "base/text/ascii.h"
#include "base/utf8.h"
#include "tsdb/access/access_state.h"
#include "tsdb/catalog/hidden_database.h"

static const struct {
    unsigned right;
    const char *name;
} right_names[] = {
    {ACCESS_SELECT, "SELECT"}, {ACCESS_INSERT, "INSERT"}, {ACCESS_UPDATE, "UPDATE"},
    {ACCESS_DELETE, "DELETE"}, {ACCESS_ALL, "ALL"},
};

enum { RIGHT_NAME_COUNT = sizeof right_names / sizeof right_names[0] };

struct access *access_new(void)
{
    struct access *a = mem_zalloc(sizeof *a);
    atomic_init(&a->references, 1);
    a->id_next = 1;
    return a;
}

struct access *access_ref(struct access *a)
{
    if (a != NULL) {
        unsigned before = atomic_fetch_add_explicit(&a->references, 1, memory_order_relaxed);
        CHECK(before > 0);
    }
    return a;
}

void access_unref(struct access *a)
{
    if (a != NULL && atomic_fetch_sub_explicit(&a->references, 1, memory_order_acq_rel) == 1) {
        mem_free(a->users);
        mem_free(a->grants);
        mem_free(a->tokens);
        mem_free(a->defaults);
        mem_free(a->links);
        mem_free(a);
    }
}

/* --- lookups --- */

bool access_has_users(const struct access *a)
{
    return a->user_count > 0;
}

const struct access_user *access_users(const struct access *a, size_t *count)
{
    *count = a->user_count;
    return a->users;
}

const struct access_grant *access_grants(const struct access *a, size_t *count)
{
    *count = a->grant_count;
    return a->grants;
}

const struct access_token *access_tokens(const struct access *a, size_t *count)
{
    *count = a->token_count;
    return a->tokens;
}

const struct access_user *access_find_user(const struct access *a, struct bytes name)
{
    for (size_t i = 0; i < a->user_count; i++) {
        if (bytes_equal(bytes_str(a->users[i].name), name)) {
            return &a->users[i];
        }
    }
    return NULL;
}

static const void *find_id(const void *items, size_t count, size_t size, uint64_t id)
{
    return count == 0 ? NULL : bsearch(&id, items, count, size, sorted_compare_u64);
}

const struct access_user *access_user_by_id(const struct access *a, uint64_t id)
{
    return find_id(a->users, a->user_count, sizeof *a->users, id);
}

void access_put_rights(struct buf *text, unsigned rights)
{
    if (rights == ACCESS_ALL) {
        buf_printf(text, "ALL");
        return;
    }
    const char *separator = "";
    for (size_t i = 0; i < RIGHT_NAME_COUNT; i++) {
        if ((rights & right_names[i].right) == right_names[i].right) {
            buf_printf(text, "%s%s", separator, right_names[i].name);
            separator = ", ";
        }
    }
}

unsigned access_right_named(struct bytes word)
{
    for (size_t i = 0; i < RIGHT_NAME_COUNT; i++) {
        if (ascii_is_word(word, right_names[i].name)) {
            return right_names[i].right;
        }
    }
    return 0;
}

/* --- logging in --- */

struct scram_verifier access_verifier(const struct access *a, struct bytes name,
                                      struct actor *actor)
{
    /* Always computed, so that timing does not reveal whether the user exists. */
    struct scram_verifier mock = scram_verifier_mock(&a->seed, name);
    const struct access_user *u = access_find_user(a, name);
    *actor = (struct actor){.user = u != NULL ? u->id : 0};
    return u != NULL ? u->verifier : mock;
}

bool access_login_token(const struct access *a, struct bytes token, struct actor *actor)
{
    /* The comparison need not be constant-time. Its timing can leak only information about a hash,
     * not about a token. */
    struct secret_hash hash = secret_sha256(token);
    *actor = (struct actor){0};
    for (size_t i = 0; i < a->token_count; i++) {
        if (memcmp(a->tokens[i].hash.bytes, hash.bytes, SECRET_HASH_SIZE) == 0) {
            *actor = (struct actor){.user = a->tokens[i].user, .token = a->tokens[i].id};
            return true;
        }
    }
    return false;
}

/* --- rights --- */

/* Returns the actor's user, or NULL if the actor is not logged in or its user or token was
 * dropped. */
static const struct access_user *user_of(const struct access *a, struct actor actor)
{
    if (actor.token != 0 &&
        find_id(a->tokens, a->token_count, sizeof *a->tokens, actor.token) == NULL) {
        return NULL;
    }
    return access_user_by_id(a, actor.user);
}

static bool is_unrestricted(const struct access *a, struct actor actor)
{
    return a->user_count == 0 || actor.user == ACTOR_NODE;
}

bool access_knows(const struct access *a, struct actor actor)
{
    return is_unrestricted(a, actor) || user_of(a, actor) != NULL;
}

bool access_is_admin(const struct access *a, struct actor actor)
{
    const struct access_user *u = user_of(a, actor);
    return is_unrestricted(a, actor) || (u != NULL && u->admin);
}

static unsigned granted(const struct access *a, uint64_t user, struct bytes database,
                        struct bytes table)
{
    size_t i = access_grant_place(a, user, database, table);
    return access_grant_is_in(a, i, user, database) &&
                   bytes_equal(bytes_str(a->grants[i].table), table)
               ? a->grants[i].rights
               : 0;
}

static int compare_link(const void *database, const void *link)
{
    return bytes_compare(*(const struct bytes *)database,
                         bytes_str(((const struct access_link *)link)->database));
}

/* Returns the name of the parent of a linked database, or NULL if the database is not linked. */
static const char *parent_of(const struct access *a, struct bytes database)
{
    const struct access_link *link =
        a->link_count == 0
            ? NULL
            : bsearch(&database, a->links, a->link_count, sizeof *a->links, compare_link);
    return link != NULL ? link->parent : NULL;
}

static unsigned granted_in(const struct access *a, uint64_t user, struct bytes database,
                           struct bytes table)
{
    return granted(a, user, database, bytes_str("")) | granted(a, user, database, table);
}

static bool has_grant_in(const struct access *a, uint64_t user, struct bytes database)
{
    return access_grant_is_in(a, access_grant_place(a, user, database, bytes_str("")), user,
                              database);
}

unsigned access_rights(const struct access *a, struct actor actor, struct bytes database,
                       struct bytes table)
{
    if (database_is_hidden_from(database, actor)) {
        return 0;
    }
    if (access_is_admin(a, actor)) {
        return ACCESS_ALL;
    }
    if (user_of(a, actor) == NULL) {
        return 0;
    }
    const char *parent = parent_of(a, database);
    return granted_in(a, actor.user, database, table) |
           (parent != NULL ? granted_in(a, actor.user, bytes_str(parent), table) : 0);
}

bool access_may_see(const struct access *a, struct actor actor, struct bytes database,
                    struct bytes table)
{
    if (access_rights(a, actor, database, table) != 0) {
        return true;
    }
    const char *parent = parent_of(a, database);
    return table.size == 0 && user_of(a, actor) != NULL &&
           (has_grant_in(a, actor.user, database) ||
            (parent != NULL && has_grant_in(a, actor.user, bytes_str(parent))));
}

const char *access_actor_name(const struct access *a, struct actor actor)
{
    const struct access_user *u = access_user_by_id(a, actor.user);
    return u != NULL ? u->name : actor.user == ACTOR_NODE ? "(node)" : "(none)";
}

enum err_code access_need_login(const struct access *a, struct actor actor, struct err *e)
{
    if (access_knows(a, actor)) {
        return ERR_OK;
    }
    return err_set(e, ERR_PERMISSION, "%s",
                   actor.user == 0 ? "this cluster has users: log in with a user and a password"
                                   : "the login has ended, because its user or token was dropped");
}

enum err_code access_need_admin(const struct access *a, struct actor actor, const char *action,
                                struct err *e)
{
    if (!access_knows(a, actor)) {
        return access_need_login(a, actor, e);
    }
    if (access_is_admin(a, actor)) {
        return ERR_OK;
    }
    return err_set(e, ERR_PERMISSION,
                   "permission denied: user \"%s\" may not %s; only an admin may",
                   access_actor_name(a, actor), action);
}

enum err_code access_need_backup(const struct access *a, struct actor actor, const char *action,
                                 struct err *e)
{
    const struct access_user *u = user_of(a, actor);
    if (u == NULL || u->admin || u->backs_up) {
        return access_need_login(a, actor, e);
    }
    return err_set(e, ERR_PERMISSION,
                   "permission denied: user \"%s\" may not %s; only an admin may, or a user with "
                   "the privilege backup",
                   u->name, action);
}

static int shown_size(struct bytes name)
{
    return name.size <= LIMIT_SCHEMA_NAME_SIZE_MAX && utf8_is_valid(name) ? (int)name.size : 0;
}

static const char *shown_text(struct bytes name)
{
    return name.size > 0 ? (const char *)name.data : "";
}

enum err_code access_need(const struct access *a, struct actor actor, unsigned rights,
                          struct bytes database, struct bytes table, struct err *e)
{
    if ((access_rights(a, actor, database, table) & rights) != 0) {
        return ERR_OK;
    }
    if (!access_knows(a, actor)) {
        return access_need_login(a, actor, e);
    }
    size_t i = 0;
    while (i + 1 < RIGHT_NAME_COUNT && (right_names[i].right & rights) == 0) {
        i++;
    }
    return err_set(e, ERR_PERMISSION,
                   "permission denied for %s %.*s%s%.*s: user \"%s\" needs the privilege %s",
                   table.size > 0 ? "table" : "database", shown_size(database),
                   shown_text(database), table.size > 0 ? "." : "", shown_size(table),
                   shown_text(table), access_actor_name(a, actor), right_names[i].name);
}
