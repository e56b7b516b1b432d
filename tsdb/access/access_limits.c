/* SPDX-License-Identifier: Apache-2.0 */
/* Looks up, changes and encodes login restrictions, default session settings and per-user resource
 * caps. */
#include "tsdb/access/access_limits.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/hash.h"
#include "base/mem.h"
#include "base/sorted.h"
#include "base/text/ascii.h"
#include "base/utf8.h"
#include "tsdb/access/access_change.h"
#include "tsdb/access/access_state.h"

static const char *const cap_names[ACCESS_CAP_COUNT] = {
    [ACCESS_CAP_TIME_MS] = "max_statement_time",
    [ACCESS_CAP_MEMORY] = "max_user_memory",
    [ACCESS_CAP_RUNNING] = "max_running_statements",
};

/* --- lookups --- */

const struct access_default *access_defaults(const struct access *a, size_t *count)
{
    *count = a->default_count;
    return a->defaults;
}

uint64_t access_cluster_defaults_hash(const struct access *a)
{
    return a->cluster_defaults_hash;
}

const char *access_cap_name(enum access_cap cap)
{
    return cap_names[cap];
}

enum access_cap access_cap_named(struct bytes name)
{
    unsigned cap = 0;
    while (cap < ACCESS_CAP_COUNT && !ascii_is_word(name, cap_names[cap])) {
        cap++;
    }
    return (enum access_cap)cap;
}

uint64_t access_cap(const struct access *a, struct actor actor, enum access_cap cap)
{
    const struct access_user *u = a != NULL ? access_user_by_id(a, actor.user) : NULL;
    return u != NULL ? u->caps[cap] : 0;
}

const struct access_default *access_cap_entry(const struct access *a, struct actor actor,
                                              enum access_cap cap)
{
    const struct access_default *found = NULL;
    size_t count = a == NULL || access_is_admin(a, actor) ? 0 : a->default_count;
    for (size_t i = 0; i < count; i++) {
        const struct access_default *d = &a->defaults[i];
        if ((d->user == actor.user || (d->user == 0 && found == NULL)) &&
            access_cap_named(bytes_str(d->name)) == cap) {
            found = d;
        }
    }
    return found;
}

static struct access_token *token_by_id(const struct access *a, uint64_t id)
{
    return a->token_count == 0
               ? NULL
               : bsearch(&id, a->tokens, a->token_count, sizeof *a->tokens, sorted_compare_u64);
}

static bool has_expired(uint64_t valid_until_ms, int64_t now_us)
{
    return valid_until_ms != 0 && now_us > 0 && (uint64_t)now_us / 1000 >= valid_until_ms;
}

enum err_code access_check_login(const struct access *a, struct actor actor, int64_t now_us,
                                 struct err *e)
{
    const struct access_user *u = access_user_by_id(a, actor.user);
    const struct access_token *t = actor.token != 0 ? token_by_id(a, actor.token) : NULL;
    if (u != NULL && u->login.is_off) {
        return err_set(e, ERR_PERMISSION,
                       "role \"%s\" is not permitted to log in; an admin can allow it with ALTER "
                       "USER ... LOGIN",
                       u->name);
    }
    if (u != NULL && has_expired(u->login.valid_until_ms, now_us)) {
        return err_set(e, ERR_PERMISSION,
                       "the login of user \"%s\" has expired; an admin can extend it with ALTER "
                       "USER ... VALID UNTIL",
                       u->name);
    }
    if (t != NULL && has_expired(t->valid_until_ms, now_us)) {
        return err_set(e, ERR_PERMISSION, "token \"%s\" has expired; create a new one", t->name);
    }
    return ERR_OK;
}

/* --- changing --- */

static bool is_text(struct bytes text, size_t size_max)
{
    return text.size == 0 || (text.size <= size_max && utf8_is_valid(text) &&
                              memchr(text.data, 0, text.size) == NULL);
}

static void copy_text(char *dst, struct bytes text)
{
    if (text.size > 0) {
        memcpy(dst, text.data, text.size);
    }
    dst[text.size] = '\0';
}

static bool is_cap(struct bytes name)
{
    return access_cap_named(name) != ACCESS_CAP_COUNT;
}

static bool is_meant(const struct access_default *d, uint64_t user, const struct access_change *c)
{
    if (d->user != user || !bytes_equal(bytes_str(d->database), c->database)) {
        return false;
    }
    return c->name.size > 0 ? ascii_is_word(c->name, d->name)
                            : is_cap(bytes_str(d->name)) == (c->operation == ACCESS_SET_CAP);
}

static void remove_defaults(struct access *a, uint64_t user, const struct access_change *c)
{
    size_t kept = 0;
    for (size_t i = 0; i < a->default_count; i++) {
        if (!is_meant(&a->defaults[i], user, c)) {
            a->defaults[kept++] = a->defaults[i];
        }
    }
    a->default_count = kept;
}

/* Checks that another default fits within the limits. Caps are not counted, so that users cannot
 * block a cap by filling their quota with defaults. */
static enum err_code check_room(const struct access *a, uint64_t user, struct err *e)
{
    size_t count = 0;
    size_t own_count = 0;
    for (size_t i = 0; i < a->default_count; i++) {
        bool counts = !is_cap(bytes_str(a->defaults[i].name));
        count += counts ? 1 : 0;
        own_count += counts && a->defaults[i].user == user ? 1 : 0;
    }
    return count < ACCESS_DEFAULTS_MAX && own_count < ACCESS_OWN_DEFAULTS_MAX
               ? ERR_OK
               : err_set(e, ERR_RANGE,
                         "a user or ALTER SYSTEM has at most %d defaults, and all together %d: "
                         "reset some of them",
                         ACCESS_OWN_DEFAULTS_MAX, ACCESS_DEFAULTS_MAX);
}

static enum err_code check_default(uint64_t user, const struct access_change *c, struct err *e)
{
    bool of_cap = c->operation == ACCESS_SET_CAP;
    if (!is_text(c->name, LIMIT_NAME_SIZE_MAX) || !is_text(c->value, ACCESS_VALUE_SIZE_MAX)) {
        return err_set(e, ERR_RANGE, "the name of a default has at most %d bytes, and its value %d",
                       LIMIT_NAME_SIZE_MAX, ACCESS_VALUE_SIZE_MAX);
    }
    if ((c->name.size > 0 ? is_cap(c->name) != of_cap : c->sets) ||
        (c->database.size > 0 && (of_cap || user == 0))) {
        return err_set(e, ERR_INVALID, "the change of a default is malformed");
    }
    return ERR_OK;
}

static enum err_code set_default(struct access *a, uint64_t user, const struct access_change *c,
                                 struct err *e)
{
    enum err_code code = check_default(user, c, e);
    if (code != ERR_OK) {
        return code;
    }
    if (!c->sets) {
        remove_defaults(a, user, c);
        return ERR_OK;
    }
    size_t i = 0;
    while (i < a->default_count && !is_meant(&a->defaults[i], user, c)) {
        i++;
    }
    if (i == a->default_count) {
        code = c->operation == ACCESS_SET_CAP ? ERR_OK : check_room(a, user, e);
        if (code != ERR_OK) {
            return code;
        }
        a->defaults = mem_resize(a->defaults, ++a->default_count * sizeof *a->defaults);
    }
    struct access_default *d = &a->defaults[i];
    *d = (struct access_default){.user = user, .number = c->number};
    copy_text(d->database, c->database);
    copy_text(d->name, c->name);
    copy_text(d->value, c->value);
    return ERR_OK;
}

static enum err_code set_token_expiry(struct access *a, const struct access_user *user,
                                      const struct access_change *c, struct err *e)
{
    for (size_t i = 0; i < a->token_count; i++) {
        struct access_token *t = &a->tokens[i];
        if (t->user == user->id && bytes_equal(bytes_str(t->name), c->token)) {
            t->valid_until_ms = c->time_ms;
            return ERR_OK;
        }
    }
    return err_set(e, ERR_NOT_FOUND, "user \"%s\" has no such token", user->name);
}

/* False: the number is out of range. */
static bool set_connections(struct access_login *login, uint64_t number)
{
    login->limits_connections = number > 0;
    login->connections_max = number > 0 ? (uint32_t)(number - 1) : 0;
    return number <= (uint64_t)INT32_MAX + 1;
}

enum err_code access_limits_apply(struct access *a, struct access_user *user,
                                  const struct access_change *c, struct err *e)
{
    if (user == NULL || c->operation == ACCESS_SET_DEFAULT || c->operation == ACCESS_SET_CAP) {
        return set_default(a, user != NULL ? user->id : 0, c, e);
    }
    if (c->operation == ACCESS_SET_TOKEN_EXPIRY) {
        return set_token_expiry(a, user, c, e);
    }
    if (c->operation == ACCESS_SET_LOGIN) {
        user->login.is_off = c->number == 0;
    } else if (c->operation == ACCESS_SET_EXPIRY) {
        user->login.valid_until_ms = c->time_ms;
    } else if (!set_connections(&user->login, c->number)) {
        return err_set(e, ERR_INVALID, "the limit on connections is out of range");
    }
    return ERR_OK;
}

static struct access_user *user_by_id(struct access *a, uint64_t id)
{
    const struct access_user *u = access_user_by_id(a, id);
    return u != NULL ? &a->users[u - a->users] : NULL;
}

static void resolve_caps(struct access *a)
{
    uint64_t of_cluster[ACCESS_CAP_COUNT + 1] = {0};
    for (size_t i = 0; i < a->default_count; i++) {
        const struct access_default *d = &a->defaults[i];
        if (d->user == 0) {
            of_cluster[access_cap_named(bytes_str(d->name))] = d->number;
        }
    }
    for (size_t i = 0; i < a->user_count; i++) {
        for (size_t cap = 0; cap < ACCESS_CAP_COUNT; cap++) {
            a->users[i].caps[cap] = a->users[i].admin ? 0 : of_cluster[cap];
        }
    }
    for (size_t i = 0; i < a->default_count; i++) {
        const struct access_default *d = &a->defaults[i];
        struct access_user *u = user_by_id(a, d->user);
        enum access_cap cap = access_cap_named(bytes_str(d->name));
        if (u != NULL && !u->admin && cap != ACCESS_CAP_COUNT) {
            u->caps[cap] = d->number;
        }
    }
}

/* Removes the defaults of dropped users, and recomputes the hash of the cluster-wide defaults. */
static void sweep_defaults(struct access *a)
{
    struct buf texts = {0};
    size_t kept = 0;
    for (size_t i = 0; i < a->default_count; i++) {
        const struct access_default *d = &a->defaults[i];
        if (d->user == 0) {
            buf_put_str(&texts, d->name);
            buf_put_str(&texts, d->value);
        }
        if (d->user == 0 || access_user_by_id(a, d->user) != NULL) {
            a->defaults[kept++] = *d;
        }
    }
    a->default_count = kept;
    a->cluster_defaults_hash = texts.size > 0 ? hash64(buf_bytes(&texts)) | 1 : 0;
    buf_deinit(&texts);
}

enum err_code access_limits_settle(struct access *a, struct err *e)
{
    sweep_defaults(a);
    resolve_caps(a);
    bool has_way_in = a->user_count == 0;
    for (size_t i = 0; i < a->user_count; i++) {
        const struct access_user *u = &a->users[i];
        has_way_in |= u->admin && !u->login.is_off && u->login.valid_until_ms == 0;
    }
    return has_way_in ? ERR_OK
                      : err_set(e, ERR_STATE,
                                "this would lock out the last admin: keep one admin without "
                                "NOLOGIN and without VALID UNTIL");
}

void access_limits_describe(const struct access_change *c, struct buf *text)
{
    if (c->operation == ACCESS_SET_LOGIN) {
        buf_printf(text, "set %s ", c->number != 0 ? "login" : "nologin");
    } else if (c->operation == ACCESS_SET_CONNECTIONS) {
        buf_printf(text, "set connection limit %" PRId64 " ", (int64_t)(c->number - 1));
    } else if (c->operation == ACCESS_SET_EXPIRY || c->operation == ACCESS_SET_TOKEN_EXPIRY) {
        buf_printf(text, "%s expiry %s", c->time_ms != 0 ? "set" : "reset",
                   c->token.size > 0 ? "of token " : "");
        buf_put_bytes(text, c->token);
        buf_put(text, " ", c->token.size > 0 ? 1 : 0);
    } else {
        const char *all = c->operation == ACCESS_SET_CAP ? "all caps" : "all defaults";
        bool is_shown = c->name.size > 0 && is_text(c->name, LIMIT_NAME_SIZE_MAX);
        buf_printf(text, "%s ", c->sets ? "set" : "reset");
        buf_put_bytes(text, is_shown ? c->name : bytes_str(all));
        buf_put(text, " in ", c->database.size > 0 ? 4 : 0);
        buf_put_bytes(text, c->database);
        buf_put_u8(text, ' ');
    }
}

/* --- encoding --- */

static bool has_limit(const struct access_login *login)
{
    return login->is_off || login->limits_connections || login->valid_until_ms != 0;
}

void access_limits_encode(const struct access *a, struct buf *out)
{
    size_t login_count = 0;
    size_t token_count = 0;
    for (size_t i = 0; i < a->user_count; i++) {
        login_count += has_limit(&a->users[i].login) ? 1 : 0;
    }
    for (size_t i = 0; i < a->token_count; i++) {
        token_count += a->tokens[i].valid_until_ms != 0 ? 1 : 0;
    }
    if (login_count + token_count + a->default_count == 0) {
        return;
    }
    buf_put_varint(out, login_count);
    for (size_t i = 0; i < a->user_count; i++) {
        const struct access_login *login = &a->users[i].login;
        if (has_limit(login)) {
            buf_put_varint(out, a->users[i].id);
            buf_put_u8(out, login->is_off ? 1 : 0);
            buf_put_varint(out, login->limits_connections ? login->connections_max + 1U : 0);
            buf_put_varint(out, login->valid_until_ms);
        }
    }
    buf_put_varint(out, token_count);
    for (size_t i = 0; i < a->token_count; i++) {
        if (a->tokens[i].valid_until_ms != 0) {
            buf_put_varint(out, a->tokens[i].id);
            buf_put_varint(out, a->tokens[i].valid_until_ms);
        }
    }
    buf_put_varint(out, a->default_count);
    for (size_t i = 0; i < a->default_count; i++) {
        const struct access_default *d = &a->defaults[i];
        buf_put_varint(out, d->user);
        buf_put_str(out, d->database);
        buf_put_str(out, d->name);
        buf_put_str(out, d->value);
        buf_put_varint(out, d->number);
    }
}

static void decode_logins(struct access *a, struct cursor *in)
{
    for (uint64_t left = cursor_varint(in); left > 0 && !in->bad; left--) {
        struct access_user *u = user_by_id(a, cursor_varint(in));
        struct access_login login = {.is_off = cursor_u8(in) != 0};
        bool fits = set_connections(&login, cursor_varint(in));
        login.valid_until_ms = cursor_varint(in);
        in->bad |= u == NULL || !fits;
        if (u != NULL) {
            u->login = login;
        }
    }
    for (uint64_t left = cursor_varint(in); left > 0 && !in->bad; left--) {
        struct access_token *t = token_by_id(a, cursor_varint(in));
        uint64_t valid_until_ms = cursor_varint(in);
        in->bad |= t == NULL;
        if (t != NULL) {
            t->valid_until_ms = valid_until_ms;
        }
    }
}

static void decode_defaults(struct access *a, struct cursor *in)
{
    enum { COUNT_MAX = ACCESS_DEFAULTS_MAX + ((ACCESS_USERS_MAX + 1) * ACCESS_CAP_COUNT) };
    uint64_t count = cursor_varint(in);
    in->bad |= count > COUNT_MAX || count > in->size;
    a->default_count = in->bad ? 0 : (size_t)count;
    mem_free(a->defaults);
    a->defaults = mem_array(a->default_count + 1, sizeof *a->defaults);
    for (size_t i = 0; i < a->default_count && !in->bad; i++) {
        struct access_default *d = &a->defaults[i];
        d->user = cursor_varint(in);
        cursor_str(in, d->database, sizeof d->database);
        cursor_str(in, d->name, sizeof d->name);
        cursor_str(in, d->value, sizeof d->value);
        d->number = cursor_varint(in);
        in->bad |= d->name[0] == '\0' || (d->user != 0 && access_user_by_id(a, d->user) == NULL);
    }
}

struct access *access_limits_decode(const struct access *a, struct cursor *in)
{
    struct access *n = access_copy(a);
    decode_logins(n, in);
    decode_defaults(n, in);
    if (!in->bad) {
        in->bad = access_limits_settle(n, NULL) != ERR_OK;
    }
    return n;
}
