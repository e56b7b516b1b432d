/* SPDX-License-Identifier: Apache-2.0 */
/* Copies, encodes and decodes the state of users, grants and tokens, and validates their names. */
#include "tsdb/access/access_state.h"

#include "base/mem.h"
#include "base/text/ascii.h"
#include "base/utf8.h"
#include "tsdb/catalog/policy_links.h"

enum { ROLE_ADMIN = 1, ROLE_BACKUP = 2 };

static void *copy_items(const void *items, size_t count, size_t size)
{
    return count == 0 ? NULL : mem_dup(items, count * size);
}

struct access *access_copy(const struct access *a)
{
    struct access *n = access_new();
    n->id_next = a->id_next;
    n->seed = a->seed;
    n->users = copy_items(a->users, a->user_count, sizeof *a->users);
    n->grants = copy_items(a->grants, a->grant_count, sizeof *a->grants);
    n->tokens = copy_items(a->tokens, a->token_count, sizeof *a->tokens);
    n->user_count = a->user_count;
    n->grant_count = a->grant_count;
    n->token_count = a->token_count;
    n->defaults = copy_items(a->defaults, a->default_count, sizeof *a->defaults);
    n->default_count = a->default_count;
    n->cluster_defaults_hash = a->cluster_defaults_hash;
    n->links = copy_items(a->links, a->link_count, sizeof *a->links);
    n->link_count = a->link_count;
    return n;
}

struct access *access_follow_links(struct access *a, const struct catalog *catalog)
{
    struct buf links = {0};
    for (size_t i = 0; i < catalog_database_count(catalog); i++) {
        struct bytes name = bytes_str(catalog_database(catalog, i));
        struct policy_link link;
        if (policy_link_of(catalog_find_database(catalog, name), &link) &&
            catalog_has_database(catalog, link.parent)) {
            struct access_link added = {{0}, {0}};
            memcpy(added.database, name.data, name.size);
            memcpy(added.parent, link.parent.data, link.parent.size);
            buf_put(&links, &added, sizeof added);
        }
    }
    struct access *n = a;
    if (!bytes_equal(buf_bytes(&links), bytes_of(a->links, a->link_count * sizeof *a->links))) {
        n = access_copy(a);
        mem_free(n->links);
        n->link_count = links.size / sizeof *n->links;
        n->links = copy_items(links.data, n->link_count, sizeof *n->links);
        access_unref(a);
    }
    buf_deinit(&links);
    return n;
}

static int compare_grant(const struct access_grant *g, uint64_t user, struct bytes database,
                         struct bytes table)
{
    if (g->user != user) {
        return g->user < user ? -1 : 1;
    }
    int order = bytes_compare(bytes_str(g->database), database);
    return order != 0 ? order : bytes_compare(bytes_str(g->table), table);
}

size_t access_grant_place(const struct access *a, uint64_t user, struct bytes database,
                          struct bytes table)
{
    size_t low = 0;
    size_t high = a->grant_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare_grant(&a->grants[middle], user, database, table) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

bool access_grant_is_in(const struct access *a, size_t place, uint64_t user, struct bytes database)
{
    return place < a->grant_count && a->grants[place].user == user &&
           bytes_equal(bytes_str(a->grants[place].database), database);
}

/* A colon would end the name in HTTP's Basic scheme. Quotes and blanks would make log lines
 * ambiguous. */
static bool is_name_byte(uint8_t c)
{
    return ascii_is_alnum(c) || c == '_' || c == '-' || c == '.' || c == '@' || c == '+' ||
           c == '$' || c >= 0x80;
}

enum err_code access_check_name(struct bytes name, const char *what, struct err *e)
{
    bool valid = name.size > 0 && name.size <= LIMIT_NAME_SIZE_MAX && utf8_is_valid(name);
    for (size_t i = 0; valid && i < name.size; i++) {
        valid = is_name_byte(name.data[i]);
    }
    return valid ? ERR_OK
                 : err_set(e, ERR_INVALID,
                           "a %s name has 1 to %d bytes of letters, digits and _ - . @ + $", what,
                           LIMIT_NAME_SIZE_MAX);
}

/* --- encoding --- */

void access_encode(const struct access *a, struct buf *out)
{
    if (a->user_count == 0) {
        return;
    }
    buf_put_varint(out, a->id_next);
    buf_put_bytes(out, secret_bytes(&a->seed));
    buf_put_varint(out, a->user_count);
    struct buf verifier = {0};
    for (size_t i = 0; i < a->user_count; i++) {
        const struct access_user *u = &a->users[i];
        buf_reset(&verifier);
        scram_verifier_put(&u->verifier, &verifier);
        buf_put_varint(out, u->id);
        buf_put_u8(out, (uint8_t)((u->admin ? ROLE_ADMIN : 0) | (u->backs_up ? ROLE_BACKUP : 0)));
        buf_put_str(out, u->name);
        buf_put_blob(out, buf_bytes(&verifier));
    }
    buf_deinit(&verifier);
    buf_put_varint(out, a->grant_count);
    for (size_t i = 0; i < a->grant_count; i++) {
        const struct access_grant *g = &a->grants[i];
        buf_put_varint(out, g->user);
        buf_put_varint(out, g->rights);
        buf_put_str(out, g->database);
        buf_put_str(out, g->table);
    }
    buf_put_varint(out, a->token_count);
    for (size_t i = 0; i < a->token_count; i++) {
        const struct access_token *t = &a->tokens[i];
        buf_put_varint(out, t->id);
        buf_put_varint(out, t->user);
        buf_put_varint(out, t->created_ms);
        buf_put_bytes(out, secret_bytes(&t->hash));
        buf_put_str(out, t->name);
    }
}

static size_t read_count(struct cursor *in, size_t count_max)
{
    uint64_t count = cursor_varint(in);
    in->bad |= count > count_max || count > in->size;
    return in->bad ? 0 : (size_t)count;
}

static void read_hash(struct cursor *in, struct secret_hash *out)
{
    struct bytes b = cursor_take(in, SECRET_HASH_SIZE);
    if (!in->bad) {
        memcpy(out->bytes, b.data, SECRET_HASH_SIZE);
    }
}

static void decode_users(struct cursor *in, struct access *a)
{
    a->user_count = read_count(in, ACCESS_USERS_MAX);
    a->users = mem_array(a->user_count + 1, sizeof *a->users);
    bool has_admin = false;
    for (size_t i = 0; i < a->user_count && !in->bad; i++) {
        struct access_user *u = &a->users[i];
        u->id = cursor_varint(in);
        uint8_t roles = cursor_u8(in);
        u->admin = (roles & ROLE_ADMIN) != 0;
        u->backs_up = (roles & ROLE_BACKUP) != 0;
        cursor_str(in, u->name, sizeof u->name);
        struct bytes verifier = cursor_blob(in);
        in->bad |= scram_verifier_read(verifier, &u->verifier, NULL) != ERR_OK ||
                   access_check_name(bytes_str(u->name), "user", NULL) != ERR_OK ||
                   u->id <= (i == 0 ? 0 : u[-1].id) || u->id >= a->id_next;
        has_admin |= u->admin;
    }
    in->bad |= !has_admin;
}

static void decode_grants(struct cursor *in, struct access *a)
{
    a->grant_count = read_count(in, ACCESS_GRANTS_MAX);
    a->grants = mem_array(a->grant_count + 1, sizeof *a->grants);
    for (size_t i = 0; i < a->grant_count && !in->bad; i++) {
        struct access_grant *g = &a->grants[i];
        g->user = cursor_varint(in);
        uint64_t rights = cursor_varint(in);
        g->rights = (unsigned)(rights & ACCESS_ALL);
        cursor_str(in, g->database, sizeof g->database);
        cursor_str(in, g->table, sizeof g->table);
        in->bad |= rights == 0 || rights != g->rights || access_user_by_id(a, g->user) == NULL ||
                   (i > 0 && compare_grant(&g[-1], g->user, bytes_str(g->database),
                                           bytes_str(g->table)) >= 0);
    }
}

static void decode_tokens(struct cursor *in, struct access *a)
{
    a->token_count = read_count(in, ACCESS_TOKENS_MAX);
    a->tokens = mem_array(a->token_count + 1, sizeof *a->tokens);
    for (size_t i = 0; i < a->token_count && !in->bad; i++) {
        struct access_token *t = &a->tokens[i];
        t->id = cursor_varint(in);
        t->user = cursor_varint(in);
        t->created_ms = cursor_varint(in);
        read_hash(in, &t->hash);
        cursor_str(in, t->name, sizeof t->name);
        in->bad |= t->id <= (i == 0 ? 0 : t[-1].id) || t->id >= a->id_next ||
                   access_user_by_id(a, t->user) == NULL;
    }
}

struct access *access_decode(struct cursor *in)
{
    struct access *a = access_new();
    a->id_next = cursor_varint(in);
    in->bad |= a->id_next > UINT64_MAX / 2;
    read_hash(in, &a->seed);
    decode_users(in, a);
    decode_grants(in, a);
    decode_tokens(in, a);
    return a;
}
