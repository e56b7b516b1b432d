/* SPDX-License-Identifier: Apache-2.0 */
/* Sums the edited rows by table, and counts the rows of the tables that may be small. */
#include "tsdb/cold/cold_wait.h"
#include "tsdb/effect/effect_reader.h"
#include "tsdb/kept/kept_list.h"
#include "tsdb/kept/kept_rows.h"
#include "tsdb/query/scan.h"
#include "tsdb/settings/settings.h"
#include "tsdb/view.h"

enum {
    SHARE = 4,
    /* Stored rows include dead ones. With more than so many for each edit, a table counts as large,
     * which keeps the cost of counting in proportion to the change. */
    STORED_PER_EDIT_MAX = 256,
    EDITED_TABLES_MAX = 64,
    COUNTED_BATCHES_MAX = 4,
    COLD_POLLS_MAX = 25, /* a quarter of a second */
};

struct edited_table {
    const struct table *table;
    uint64_t row_count;
};

/* True also if the rows cannot be read. */
static bool has_at_most(struct tsdb_view *v, const struct table *t, uint64_t count)
{
    const struct tsdb_query query = {
        .database = bytes_str(t->database), .table = bytes_str(t->name), .count_only = true};
    struct tsdb_scan *scan = NULL;
    const struct scan_batch *batch = NULL;
    struct err e;
    if (tsdb_scan_open_query(v, &query, &scan, &e) != ERR_OK) {
        return true;
    }
    uint64_t total = 0;
    for (size_t i = 0;
         i < COUNTED_BATCHES_MAX && tsdb_scan_next_batch(scan, LIMIT_MIB, &batch, &e) == ERR_OK;
         i++) {
        total = batch->rows_total;
        if (batch->done || total > count) {
            break;
        }
    }
    tsdb_scan_close(scan);
    return total <= count;
}

/* An outage of the object store must not hold up a commit. */
static bool has_waited_long(void *poll_count)
{
    return ++*(unsigned *)poll_count > COLD_POLLS_MAX;
}

static bool is_large_share(struct tsdb_view *v, const struct table *t, uint64_t edit_count)
{
    uint64_t stored_max = edit_count * STORED_PER_EDIT_MAX;
    if (edit_count < KEPT_SHARE_ROWS_MIN || series_set_total(t->series) > stored_max) {
        return false;
    }
    uint64_t stored = kept_rows_in_parts(v->version, t, INT64_MIN, INT64_MAX);
    stored += stored <= stored_max ? kept_rows_in_memory(v->version, t) : 0;
    if (stored > stored_max) {
        return false;
    }
    unsigned poll_count = 0;
    struct cold_wait before =
        cold_wait_set((struct cold_wait){.is_cancelled = has_waited_long, .context = &poll_count});
    bool is_large = has_at_most(v, t, edit_count * SHARE);
    (void)cold_wait_set(before);
    return is_large;
}

bool kept_share_is_large(struct tsdb_view *v, struct bytes steps)
{
    if (settings_value(v->version->settings, SETTING_KEY_CHECKPOINT_KEEP) == 0) {
        return false;
    }
    struct edited_table tables[EDITED_TABLES_MAX] = {0};
    struct effect_reader r = effect_reader_of_steps(steps);
    for (struct logged_effect x; effect_reader_next(&r, &x);) {
        bool edits = x.kind == EFFECT_UPDATE || x.kind == EFFECT_REMOVE;
        const struct table *t = edits ? logged_effect_table(&x, v->version->catalog) : NULL;
        for (size_t i = 0; t != NULL && i < EDITED_TABLES_MAX; i++) {
            if (tables[i].table == NULL || tables[i].table == t) {
                tables[i] = (struct edited_table){t, tables[i].row_count + x.old_count};
                break;
            }
        }
    }
    for (size_t i = 0; i < EDITED_TABLES_MAX && tables[i].table != NULL; i++) {
        if (is_large_share(v, tables[i].table, tables[i].row_count)) {
            return true;
        }
    }
    return false;
}
