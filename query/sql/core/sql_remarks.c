/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the remarks of a statement as a deferred object of its context. */
#include "sql/core/sql_remarks.h"

#include <stdio.h>

#include "base/check.h"
#include "sql/core/client_behaviour.h"

enum { KIND_COUNT = SQL_REMARK_ADVICE + 1 };

struct remarks {
    struct sql_remark items[KIND_COUNT * SQL_REMARKS_MAX];
    size_t count;
    size_t taken_count;
};

static void release(void *remarks)
{
    mem_free(remarks);
}

static struct remarks *remarks_of(const struct sql_context *c)
{
    return sql_find_deferred(c, release, NULL, NULL);
}

/* pg_dump reads the rows and the history of a table separately, so its dump lacks nothing. */
void sql_refuse_if_short(struct sql_context *c, const char *warning)
{
    const struct sql_settings *s = c->settings;
    const char *action = s->setting != NULL ? s->setting(s->session, "on_short_history") : NULL;
    if (action != NULL && strcmp(action, "error") == 0 &&
        !client_has(c, CLIENT_ACCEPTS_SHORT_HISTORY) && !sql_failed(c)) {
        sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE, "%s", warning);
        sql_hint(c, "Limit the query to recent times, or accept its result with SET "
                    "on_short_history = 'warn'.");
    }
}

void sql_remark_add(struct sql_context *c, enum sql_remark_kind kind, struct buf *text)
{
    CHECK(text->size > 0);
    struct sql_remark remark = {.kind = kind};
    (void)snprintf(remark.text, sizeof remark.text, "%.*s", (int)text->size,
                   (const char *)text->data);
    buf_deinit(text);
    if (kind == SQL_REMARK_INCOMPLETE) {
        sql_refuse_if_short(c, remark.text);
    }
    struct remarks *all = remarks_of(c);
    if (all == NULL) {
        all = mem_zalloc(sizeof *all);
        sql_defer(c, release, all);
    }
    size_t of_kind = 0;
    for (size_t i = 0; i < all->count; i++) {
        if (strcmp(all->items[i].text, remark.text) == 0) {
            return;
        }
        of_kind += all->items[i].kind == kind ? 1 : 0;
    }
    if (of_kind < SQL_REMARKS_MAX) {
        all->items[all->count++] = remark;
    }
}

const struct sql_remark *sql_remark_take(struct sql_context *c)
{
    struct remarks *all = remarks_of(c);
    return all != NULL && all->taken_count < all->count ? &all->items[all->taken_count++] : NULL;
}
