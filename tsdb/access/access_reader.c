/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the users and grants of a single reader. */
#include "tsdb/access/access_reader.h"

#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/access/access_state.h"

static bool may_read(const struct access *a, struct actor actor, const char *database,
                     const char *table)
{
    return (access_rights(a, actor, bytes_str(database), bytes_str(table)) & ACCESS_SELECT) != 0;
}

static void grant(struct access *to, size_t *capacity, const char *database, const char *table)
{
    uint64_t user = to->users[0].id;
    size_t at = access_grant_place(to, user, bytes_str(database), bytes_str(table));
    if (at < to->grant_count && strcmp(to->grants[at].table, table) == 0) {
        return;
    }
    to->grants = mem_grow(to->grants, capacity, to->grant_count + 1, sizeof *to->grants);
    struct access_grant *g = &to->grants[at];
    memmove(g + 1, g, (to->grant_count++ - at) * sizeof *g);
    *g = (struct access_grant){.user = user, .rights = ACCESS_SELECT};
    (void)snprintf(g->database, sizeof g->database, "%s", database);
    (void)snprintf(g->table, sizeof g->table, "%s", table);
}

struct access *access_reader_new(const struct access *a, struct actor actor, const char *database,
                                 const char *name)
{
    CHECK(access_has_users(a));
    CHECK(actor.user != ACTOR_NODE);
    struct access *reader = access_new();
    size_t capacity = 0;
    reader->users = mem_zalloc(sizeof *reader->users);
    reader->user_count = 1;
    reader->users[0].id = actor.user;
    (void)snprintf(reader->users[0].name, sizeof reader->users[0].name, "%s", name);
    if (may_read(a, actor, database, "")) {
        grant(reader, &capacity, database, "");
        return reader;
    }
    /* A grant in a linked database counts too, so each of the user's tables is a candidate. */
    for (size_t i = 0; i < a->grant_count; i++) {
        if (a->grants[i].user == actor.user && may_read(a, actor, database, a->grants[i].table)) {
            grant(reader, &capacity, database, a->grants[i].table);
        }
    }
    return reader;
}
