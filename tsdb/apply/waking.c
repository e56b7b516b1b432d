/* SPDX-License-Identifier: Apache-2.0 */
/* Wakes the ended series of a command, and refuses commands that would wait for a corrupt file. */
#include "tsdb/apply/waking.h"
#include "base/check.h"
#include "base/mem.h"
#include "tsdb/ended/id_selection.h"
#include "tsdb/query/series_search.h"
#include "tsdb/state/db.h"
#include "tsdb/transaction/named_series.h"

struct waker {
    struct tsdb *db;
    uint64_t index;
};

struct series *waking_take(struct tsdb *db, const struct table *t, const struct ended_scan *scan,
                           uint64_t index)
{
    CHECK(scan->woken == NULL);
    struct series *s = ended_scan_take(scan);
    series_set_wake(t->series, s, index);
    if (scan->retagged_index != 0) { /* conflict checks need the index of that change */
        void *older = series_set_tags(t->series, s, scan->retagged_index, scan->record.tags);
        CHECK(older == NULL);
    }
    db->series_size += s->key.size + scan->record.tags.size;
    (void)atomic_fetch_add_explicit(&db->series_woken, 1, memory_order_relaxed);
    return s;
}

static enum err_code wake(void *waker, const struct table *t, uint64_t hash, struct bytes key,
                          struct err *e)
{
    const struct waker *w = waker;
    if (!series_set_may_have(t->series, hash, key) ||
        ended_is_weakened(w->db->weaken, ENDED_WEAKEN_WAKING)) {
        return ERR_OK;
    }
    const struct tsdb_view now = view_of_current(w->db->versions.current);
    struct ended_scan scan;
    ended_scan_init(&scan, &now, t, series_all());
    if (ended_scan_find(&scan, hash, key) != NULL) {
        (void)waking_take(w->db, t, &scan, w->index);
    }
    return ended_scan_end(&scan, e);
}

/* The change stream and rule Y11 read the records of series that a step names by id. */
static enum err_code verify_ids(void *waker, const struct table *t, struct bytes encoded,
                                struct err *e)
{
    const struct tsdb_view now = view_of_current(((struct waker *)waker)->db->versions.current);
    struct id_selection ids;
    if (id_selection_init(&ids, t, encoded, &(struct err){0}) != ERR_OK) {
        return ERR_OK; /* applying refuses the step */
    }
    struct ended_scan scan;
    ended_scan_init(&scan, &now, t, id_selection_choice(&ids));
    enum err_code code = ended_scan_verify(&scan, e);
    id_selection_deinit(&ids);
    return code;
}

static enum err_code verify_filters(void *waker, const struct scan_request *r, struct err *e)
{
    const struct tsdb_view now = view_of_current(((struct waker *)waker)->db->versions.current);
    struct ended_scan scan;
    ended_scan_init(&scan, &now, r->table, series_search_choice(r));
    return ended_scan_verify(&scan, e);
}

enum err_code waking_prepare(struct tsdb *db, const struct command *command,
                             struct parsed_write *parsed, uint64_t index, struct err *e)
{
    struct waker waker = {db, index};
    struct series_naming n = {.index = index,
                              .after_gaps = index <= db->gaps_until,
                              .visit = wake,
                              .visit_ids = verify_ids,
                              .visit_filters = verify_filters,
                              .context = &waker};
    named_series_of_command(&n, db->versions.current->catalog, command, parsed);
    return n.failure.code == ERR_OK ? ERR_OK : err_set(e, n.failure.code, "%s", n.failure.text);
}

/* --- before proposing --- */

/* Checks the files that may have the key with *hash, or all if 'hash' is NULL. */
static enum err_code check_files(const struct version *v, const struct table *t,
                                 const uint64_t *hash, struct err *e)
{
    const struct ended_set *ended = series_set_ended(t->series);
    for (size_t i = 0; i < ended->count; i++) {
        const struct ended_head *h = ended->files[i].head;
        const struct part *p = h->has_failed ? ended_part(v->parts, h->number) : NULL;
        if (p != NULL && part_is_damaged(p) && (hash == NULL || ended_head_may_have(h, *hash))) {
            return err_set(e, ERR_UNAVAILABLE,
                           "the change needs ended series of table \"%s\" from a corrupt file: "
                           "retry after its repair, and see `tidemark status`",
                           t->name);
        }
    }
    return ERR_OK;
}

static enum err_code check_key(void *version, const struct table *t, uint64_t hash,
                               struct bytes key, struct err *e)
{
    (void)key;
    return check_files(version, t, &hash, e);
}

static enum err_code check_ids(void *version, const struct table *t, struct bytes ids,
                               struct err *e)
{
    (void)ids;
    return check_files(version, t, NULL, e);
}

static enum err_code check_filters(void *version, const struct scan_request *r, struct err *e)
{
    return check_files(version, r->table, NULL, e);
}

enum err_code waking_check(struct version *v, const struct command *command, struct err *e)
{
    bool has_damage = false;
    for (size_t i = 0; i < v->parts->counts[PART_GROUP_ENDED] && !has_damage; i++) {
        has_damage = part_is_damaged(v->parts->items[PART_GROUP_ENDED][i]);
    }
    if (!has_damage) {
        return ERR_OK;
    }
    struct series_naming n = {.index = UINT64_MAX,
                              .visit = check_key,
                              .visit_ids = check_ids,
                              .visit_filters = check_filters,
                              .context = v};
    named_series_of_command(&n, v->catalog, command, NULL);
    return n.failure.code == ERR_OK ? ERR_OK : err_set(e, n.failure.code, "%s", n.failure.text);
}
