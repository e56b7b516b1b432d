/* SPDX-License-Identifier: Apache-2.0 */
/* Records how far a session has read each replication slot, and advances the slot only past the
 * changes that the client has received. */
#include "sql/session/sql_slot_advances.h"

#include "base/check.h"
#include "base/lsn.h"
#include "base/mem.h"
#include "sql/planner/sql_plan.h"
#include "sql/session/session_state.h"
#include "tsdb/changes/change_reader.h"

#define ALL_ROWS UINT64_MAX

struct sql_slot_advance {
    char slot[sizeof((struct replication_slot *)NULL)->name];
    uint64_t from_lsn;                 /* the changes that were read start after this LSN */
    uint64_t lsn;                      /* the last LSN that was read */
    const struct sql_context *context; /* the portal's context; NULL once the portal has stopped */
    uint64_t portal_serial;
    bool returns_rows; /* the portal's statement returns rows to the client */
    bool keeps_order; /* the query outputs the changes in their original order: see keeps_order() */
    uint64_t rows_kept; /* rows that the client kept of a truncated result; otherwise ALL_ROWS */
};

static struct sql_slot_advances *advances_of(const struct sql_context *c)
{
    return &((struct sql_session *)c->settings->session)->slot_advances;
}

static bool is_of_slot(const struct sql_slot_advance *a, struct bytes slot)
{
    return bytes_equal(bytes_str(a->slot), slot);
}

/* Returns the last advance of 'slot' among the first 'count' advances, or NULL. */
static struct sql_slot_advance *find_last(const struct sql_slot_advances *all, size_t count,
                                          struct bytes slot)
{
    for (size_t i = count; i-- > 0;) {
        if (is_of_slot(&all->items[i], slot)) {
            return &all->items[i];
        }
    }
    return NULL;
}

static void remove_at(struct sql_slot_advances *all, size_t position)
{
    all->count--;
    memmove(all->items + position, all->items + position + 1,
            (all->count - position) * sizeof *all->items);
}

static void remove_from(struct sql_slot_advances *all, size_t first, struct bytes slot)
{
    for (size_t i = all->count; i-- > first;) {
        if (is_of_slot(&all->items[i], slot)) {
            remove_at(all, i);
        }
    }
}

/* --- called by the SQL functions on slots --- */

bool sql_slot_propose(struct sql_context *c, const struct slot_change *change, uint64_t *lsn)
{
    const struct sql_backend *backend = c->settings->backend;
    struct buf body = {0};
    struct slot_change checked;
    struct tsdb_result result = {0};
    struct err e;
    slot_change_put(&body, change);
    enum err_code code = slot_change_read(buf_bytes(&body), &checked, &e);
    if (code == ERR_OK) {
        code = backend->propose(backend->self, COMMAND_SLOT, buf_bytes(&body), &result, &e);
    }
    buf_deinit(&body);
    *lsn = result.rows;
    if (code == ERR_RANGE) {
        return sql_fail(c,
                        change->action == SLOT_CREATE ? SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED
                                                      : SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                        "%s", e.text);
    }
    return code == ERR_OK || sql_fail_with(c, &e);
}

uint64_t sql_slot_advances_position(const struct sql_context *c, struct bytes slot)
{
    const struct sql_slot_advances *all = advances_of(c);
    const struct sql_slot_advance *last = find_last(all, all->count, slot);
    return last != NULL ? last->lsn : 0;
}

void sql_slot_advances_add(const struct sql_context *c, const struct slot_change *change)
{
    struct sql_slot_advances *all = advances_of(c);
    struct sql_slot_advance *a = find_last(all, all->count, change->name);
    if (a == NULL || a->context != c) {
        all->items = mem_grow(all->items, &all->capacity, all->count + 1, sizeof *all->items);
        a = &all->items[all->count++];
        *a = (struct sql_slot_advance){
            .from_lsn = change->from_lsn, .context = c, .rows_kept = ALL_ROWS};
        CHECK(change->name.size < sizeof a->slot);
        memcpy(a->slot, change->name.data, change->name.size);
    }
    a->lsn = change->lsn;
}

void sql_slot_advances_forget(const struct sql_context *c, struct bytes slot)
{
    remove_from(advances_of(c), 0, slot);
}

/* --- what the client has got --- */

/* Whether the query only projects, filters and limits the rows of one function. If the client has n
 * result rows, the function's first n rows have then been consumed. */
static bool keeps_order(const struct sql_portal *portal)
{
    if (portal->prepared->parsed->kind != &sql_query_kind) {
        return false;
    }
    const struct sql_program *program = ((const struct sql_query *)portal->execution.plan)->program;
    const struct sql_plan *p = program->root;
    while (p->kind == SQL_PLAN_PROJECT || p->kind == SQL_PLAN_FILTER || p->kind == SQL_PLAN_LIMIT) {
        p = p->left;
    }
    return program->subquery_count == 0 && p->kind == SQL_PLAN_EXPAND && p->calls.count == 1 &&
           p->left->kind == SQL_PLAN_VALUES && p->left->row_count == 1;
}

bool sql_slot_advances_await(const struct sql_portal *portal)
{
    const struct sql_slot_advances *all = &portal->execution.session->slot_advances;
    for (size_t i = 0; i < all->count; i++) {
        if (all->items[i].context == &portal->context) {
            return true;
        }
    }
    return false;
}

void sql_slot_advances_stop(const struct sql_portal *portal, bool is_cut)
{
    const struct sql_slot_advances *all = &portal->execution.session->slot_advances;
    for (size_t i = 0; i < all->count; i++) {
        struct sql_slot_advance *a = &all->items[i];
        if (a->context == &portal->context) {
            a->context = NULL;
            a->portal_serial = portal->serial;
            a->returns_rows = portal->shape.returns_rows;
            a->keeps_order = keeps_order(portal);
            if (is_cut && a->returns_rows && portal->rows_given < a->rows_kept) {
                a->rows_kept = portal->rows_given;
            }
        }
    }
}

void sql_slot_advances_undo(const struct sql_portal *portal)
{
    struct sql_slot_advances *all = &portal->execution.session->slot_advances;
    for (size_t i = all->count; i-- > 0;) {
        if (all->items[i].context == &portal->context) {
            remove_at(all, i);
        }
    }
}

void sql_slot_advances_keep_last(const struct sql_portal *portal, size_t older_count)
{
    struct sql_session *s = portal->execution.session;
    uint64_t kept = 0;
    bool is_cut = s->client.is_last_result_cut(s->client.self, &kept);
    for (size_t i = 0; i < s->slot_advances.count; i++) {
        struct sql_slot_advance *a = &s->slot_advances.items[i];
        bool is_own = a->context == &portal->context || a->portal_serial == portal->serial;
        bool has_rows = a->returns_rows || a->context != NULL;
        if (has_rows && (is_cut || (i < older_count && !is_own))) {
            a->rows_kept = is_own ? kept : 0;
        }
    }
}

/* --- advancing --- */

/* Reads the changes again, to find the last LSN whose rows the client has all got. */
static enum err_code find_kept_lsn(const struct sql_backend *b, const struct sql_slot_advance *a,
                                   uint64_t *lsn, struct err *e)
{
    struct tsdb_view *view = NULL;
    struct change_reader *reader = NULL;
    enum err_code code = b->pin(b->self, false, &view, e);
    if (code != ERR_OK) {
        return code;
    }
    code = change_reader_open(view, bytes_str(a->slot), a->from_lsn, &reader, e);
    uint64_t current = a->from_lsn;
    for (uint64_t row = 0; code == ERR_OK && row <= a->rows_kept && *lsn < a->lsn; row++) {
        const struct change *change = NULL;
        code = change_reader_next(reader, view, &change, e);
        if (code == ERR_OK && (change == NULL || change->lsn > current)) {
            *lsn = current;
            current = change != NULL ? change->lsn : a->lsn;
        }
    }
    change_reader_close(reader);
    b->unpin(b->self, view);
    return code;
}

/* Advances the slot past the changes that the client has received. Sets *lsn to the slot's new
 * position. */
static bool advance(struct sql_context *c, const struct sql_slot_advance *a, uint64_t *lsn)
{
    struct err e;
    *lsn = a->rows_kept == ALL_ROWS ? a->lsn : a->from_lsn;
    if (*lsn < a->lsn && a->keeps_order) {
        enum err_code code = find_kept_lsn(c->settings->backend, a, lsn, &e);
        if (code == ERR_RANGE) {
            return sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                            "replication slot \"%s\" was advanced by another consumer", a->slot);
        }
        if (code != ERR_OK) {
            return sql_fail_with(c, &e);
        }
    }
    const struct slot_change change = {
        .action = SLOT_ADVANCE, .name = bytes_str(a->slot), .lsn = *lsn, .from_lsn = a->from_lsn};
    return *lsn == a->from_lsn || sql_slot_propose(c, &change, lsn);
}

/* Performs one advance. If the slot does not reach a->lsn, tells the client and returns false. */
static bool make_one(struct sql_session *s, struct sql_context *c, const struct sql_slot_advance *a,
                     bool has_committed)
{
    struct sql_context own;
    uint64_t lsn = 0;
    char text[LSN_TEXT_SIZE];
    sql_context_init(&own, &s->settings, NULL);
    bool ok = advance(&own, a, &lsn);
    if (ok && lsn < a->lsn) {
        sql_session_notice(s, "WARNING", SQLSTATE_WARNING,
                           "replication slot \"%s\" keeps the changes after %s, because a part of "
                           "the result was not delivered; call the function again, with a lower "
                           "upto_nchanges if the slot does not move",
                           a->slot, lsn_print(lsn, text));
    } else if (!ok && (has_committed ||
                       sqlstate_is(own.error.state, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN))) {
        sql_session_notice(s, "WARNING", SQLSTATE_WARNING,
                           "the changes of replication slot \"%s\" up to %s may be read twice, "
                           "because advancing it failed: %s",
                           a->slot, lsn_print(a->lsn, text), own.error.message);
    } else if (!ok) {
        c->error = own.error;
    }
    sql_context_deinit(&own);
    return ok && lsn >= a->lsn;
}

/* A slot's advances cover consecutive LSN ranges. Each therefore waits for the earlier ones, and is
 * discarded if one of them is incomplete. */
bool sql_slot_advances_make(struct sql_session *s, struct sql_context *c, bool has_committed)
{
    struct sql_slot_advances *all = &s->slot_advances;
    if (all->count > 0) {
        sql_portal_stop_closed(s);
    }
    for (size_t i = 0; i < all->count && !sql_failed(c);) {
        const struct sql_slot_advance a = all->items[i];
        if (a.context != NULL || find_last(all, i, bytes_str(a.slot)) != NULL) {
            i++;
        } else if (make_one(s, c, &a, has_committed)) {
            remove_at(all, i);
        } else {
            remove_from(all, i, bytes_str(a.slot));
        }
    }
    return !sql_failed(c);
}

void sql_slot_advances_clear(struct sql_slot_advances *advances)
{
    mem_free(advances->items);
    *advances = (struct sql_slot_advances){0};
}
