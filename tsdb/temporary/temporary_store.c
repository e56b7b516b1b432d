/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a session's temporary tables as a list of steps, with rollback, garbage estimates and
 * compaction. */
#include "tsdb/temporary/temporary_store.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/table_exchange.h"
#include "tsdb/catalog/temporary_catalog.h"
#include "tsdb/effect/effect_reader.h"
#include "tsdb/transaction/transaction_size.h"

enum {
    ROW_OVERHEAD_SIZE = 24, /* extra bytes per row in a memory table and its journal */
    GARBAGE_SHARE = 4,
    COMPACTED_SIZE_MIN = 64 * LIMIT_KIB,
};

/* Running totals over a step and all earlier steps. */
struct totals {
    size_t steps_size;
    size_t size;
    size_t garbage_size; /* an estimate of what a compaction would save */
    size_t row_count;    /* rows written */
};

struct record {
    struct totals totals;
    uint64_t table_id; /* the table whose rows the step changes or drops; 0: none */
    bool clears;       /* the step removes all earlier rows of the table */
    /* For an uncommitted step: the catalog after it; holds one reference. */
    struct catalog *catalog;
};

/* The steps since the last compaction, and the state derived from them. A compaction replaces all
 * of it. */
struct history {
    struct catalog *base; /* the catalog before the first step; holds one reference */
    struct buf steps;
    struct record *records; /* one for each step */
    size_t count;
    size_t capacity;
    struct temporary_reading *reading; /* holds one reference, or NULL */
};

struct temporary_store {
    struct settings *settings;
    struct history history;
    size_t committed_count;
    struct catalog *committed; /* the catalog after the committed steps; holds one reference */
    size_t compacted_size;     /* size of the store after the last compaction */
};

static void history_deinit(struct history *h)
{
    catalog_unref(h->base);
    buf_deinit(&h->steps);
    mem_free(h->records);
    temporary_reading_unref(h->reading);
}

static struct totals totals_before(const struct history *h, size_t index)
{
    return index > 0 ? h->records[index - 1].totals : (struct totals){0};
}

struct temporary_store *temporary_store_open(struct settings *settings)
{
    struct temporary_store *s = mem_zalloc(sizeof *s);
    s->settings = settings;
    s->committed = temporary_catalog_new();
    s->history.base = catalog_ref(s->committed);
    return s;
}

void temporary_store_close(struct temporary_store *s)
{
    if (s != NULL) {
        temporary_store_rewind(s, 0);
        history_deinit(&s->history);
        catalog_unref(s->committed);
        settings_unref(s->settings);
        mem_free(s);
    }
}

struct catalog *temporary_store_catalog(const struct temporary_store *s)
{
    const struct history *h = &s->history;
    return h->count > s->committed_count ? h->records[h->count - 1].catalog : s->committed;
}

size_t temporary_store_size(const struct temporary_store *s)
{
    return totals_before(&s->history, s->history.count).size;
}

size_t temporary_store_open_count(const struct temporary_store *s)
{
    return s->history.count - s->committed_count;
}

bool temporary_store_has_written(const struct temporary_store *s, const struct table *table)
{
    const struct history *h = &s->history;
    for (size_t i = s->committed_count; i < h->count; i++) {
        if (h->records[i].table_id == table->id &&
            h->records[i].totals.row_count > totals_before(h, i).row_count) {
            return true;
        }
    }
    return false;
}

/* --- adding steps --- */

/* Appends a step and returns its record, which is valid until the next append. 'table' is NULL for
 * a DDL step. */
static struct record *append(struct history *h, const struct catalog *catalog,
                             const struct table *table, const struct step *step)
{
    size_t start = h->steps.size;
    transaction_put_step(&h->steps, step);
    struct transaction_size added =
        transaction_size_of(catalog, bytes_of(h->steps.data + start, h->steps.size - start));
    size_t rows_size = table != NULL ? added.row_count * (table->row_size + ROW_OVERHEAD_SIZE) : 0;
    struct totals totals = totals_before(h, h->count);
    totals.steps_size = h->steps.size;
    totals.size += sizeof(struct record) + (rows_size > added.plain ? rows_size : added.plain);
    totals.row_count += added.row_count;
    h->records = mem_grow(h->records, &h->capacity, h->count + 1, sizeof *h->records);
    h->records[h->count] =
        (struct record){.totals = totals, .table_id = table != NULL ? table->id : 0};
    return &h->records[h->count++];
}

static size_t size_of_step(const struct history *h, size_t index)
{
    return h->records[index].totals.size - totals_before(h, index).size;
}

/* Records that the last step removes all rows of the table, which makes the table's earlier steps
 * garbage. */
static void note_clearing(struct history *h, uint64_t table_id)
{
    struct record *last = &h->records[h->count - 1];
    last->table_id = table_id;
    last->clears = true;
    for (size_t i = h->count - 1; i-- > 0;) {
        if (h->records[i].table_id != table_id) {
            continue;
        }
        if (h->records[i].clears) {
            return;
        }
        last->totals.garbage_size += size_of_step(h, i);
    }
}

enum err_code temporary_store_define(struct temporary_store *s, const struct definition_step *d,
                                     struct err *e)
{
    struct history *h = &s->history;
    struct catalog *catalog = catalog_ref(temporary_store_catalog(s));
    enum err_code code = table_exchange_apply(&catalog, d, TEMPORARY_INDEX, e);
    if (code != ERR_OK) {
        catalog_unref(catalog);
        return code;
    }
    struct buf body = {0};
    definition_step_put(&body, d);
    struct record *r = append(h, catalog, NULL, &(struct step){STEP_DEFINITION, buf_bytes(&body)});
    buf_deinit(&body);
    r->catalog = catalog;
    r->totals.garbage_size += size_of_step(h, h->count - 1);
    if (d->removed_id != 0 && catalog_table_of_id(catalog, d->removed_id) == NULL) {
        note_clearing(h, d->removed_id);
    }
    return ERR_OK;
}

void temporary_store_change(struct temporary_store *s, const struct table *table,
                            const struct step *step)
{
    struct history *h = &s->history;
    struct catalog *catalog = catalog_ref(temporary_store_catalog(s));
    struct record *r = append(h, catalog, table, step);
    r->catalog = catalog;
    const struct logged_effect x = logged_effect_of_step(step);
    size_t row_size = r->totals.size / (r->totals.row_count + 1); /* average bytes per row */
    switch (x.kind) {
    case EFFECT_INSERT:
        return;
    case EFFECT_DELETE_RANGE:
    case EFFECT_REMOVE:
        r->totals.garbage_size += x.old_count * row_size;
        break;
    case EFFECT_UPDATE:
    case EFFECT_RETAG:
    case EFFECT_BUCKETS:
    case EFFECT_REFRESH:
    case EFFECT_RECALL:
    case EFFECT_NONE:
        break;
    }
    r->totals.garbage_size += size_of_step(h, h->count - 1);
    if (x.kind == EFFECT_DELETE_RANGE && x.series == SERIES_OF_TABLE &&
        x.times.first == INT64_MIN && x.times.last == INT64_MAX) {
        note_clearing(h, table->id);
    }
}

/* --- reading --- */

static void drop_reading(struct history *h)
{
    temporary_reading_unref(h->reading);
    h->reading = NULL;
}

static enum err_code catch_up(struct history *h, struct settings *settings, struct err *e)
{
    if (h->reading != NULL && h->reading->references > 1 &&
        h->reading->steps_size < h->steps.size) {
        drop_reading(h);
    }
    if (h->reading == NULL) {
        h->reading = temporary_reading_open(h->base, settings);
    }
    enum err_code code = temporary_reading_extend(h->reading, buf_bytes(&h->steps), e);
    if (code != ERR_OK) {
        drop_reading(h);
    }
    return code;
}

enum err_code temporary_store_read(struct temporary_store *s, struct temporary_reading **out,
                                   struct err *e)
{
    enum err_code code = catch_up(&s->history, s->settings, e);
    *out = s->history.reading;
    if (*out != NULL) {
        (*out)->references++;
    }
    return code;
}

bool temporary_store_keeps(const struct temporary_store *s, const struct temporary_reading *r)
{
    return s->history.reading == r;
}

/* --- rollback and commit --- */

void temporary_store_rewind(struct temporary_store *s, size_t open_count)
{
    struct history *h = &s->history;
    CHECK(open_count <= temporary_store_open_count(s));
    size_t size_before = h->steps.size;
    while (h->count > s->committed_count + open_count) {
        catalog_unref(h->records[--h->count].catalog);
    }
    h->steps.size = totals_before(h, h->count).steps_size;
    if (h->reading != NULL && h->reading->steps_size > h->steps.size) {
        drop_reading(h);
    }
    if (size_before > COMPACTED_SIZE_MIN && h->steps.size < size_before / 2) {
        struct buf smaller = {0};
        buf_put_bytes(&smaller, buf_bytes(&h->steps));
        buf_deinit(&h->steps);
        h->steps = smaller;
    }
}

static void take_request(void *history, const struct table *table, struct bytes request)
{
    struct history *h = history;
    (void)append(h, h->base, table, &(struct step){STEP_WRITE, request});
}

/* Rewrites the history as plain writes of the live rows. The new steps replace the old steps only
 * after they have been read back, so a failure loses nothing. */
static void compact(struct temporary_store *s)
{
    struct history next = {.base = catalog_ref(s->committed)};
    struct err e;
    bool is_copied =
        catalog_table_count(s->committed) == 0 ||
        (catch_up(&s->history, s->settings, &e) == ERR_OK &&
         temporary_reading_copy(s->history.reading, take_request, &next, &e) == ERR_OK);
    drop_reading(&s->history);
    if (is_copied && catch_up(&next, s->settings, &e) == ERR_OK) {
        history_deinit(&s->history);
        s->history = next;
        s->committed_count = next.count;
    } else {
        history_deinit(&next);
    }
    s->compacted_size = temporary_store_size(s);
}

void temporary_store_commit(struct temporary_store *s)
{
    struct history *h = &s->history;
    struct catalog *catalog = catalog_ref(temporary_store_catalog(s));
    bool has_removed = false;
    catalog_unref(s->committed);
    s->committed = catalog;
    for (; s->committed_count < h->count; s->committed_count++) {
        struct record *r = &h->records[s->committed_count];
        has_removed |= r->table_id != 0 &&
                       r->totals.garbage_size > totals_before(h, s->committed_count).garbage_size;
        catalog_unref(r->catalog);
        r->catalog = NULL;
    }
    /* The garbage estimate can be too low, so any removal triggers a compaction once the size has
     * doubled. */
    struct totals now = totals_before(h, h->count);
    if (now.size >= COMPACTED_SIZE_MIN && (now.garbage_size >= now.size / GARBAGE_SHARE ||
                                           (has_removed && now.size >= 2 * s->compacted_size))) {
        compact(s);
    }
}
