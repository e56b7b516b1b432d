/* SPDX-License-Identifier: Apache-2.0 */
/* The input is the body of a ROLLUP, of a ROLLUP_REFRESH, and the section of the manifest. The view
 * d.fine has the sum and the last value of d.m's column v, in buckets of 10. */
#include "base/check.h"
#include "tsdb/catalog/table_edit.h"
#include "tsdb/rollup/rollup.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_refresh.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_words.h"

enum { SOURCE_ID = 1, VIEW_ID };

/* Takes the catalog and the table. */
static struct catalog *add_table(struct catalog *c, struct table *t, uint64_t id)
{
    struct catalog *after = NULL;
    t->id = id;
    enum err_code code = table_finish(t, NULL);
    code = code == ERR_OK ? catalog_exchange(c, NULL, t, &after, NULL) : code;
    CHECK(code == ERR_OK);
    catalog_unref(c);
    return after;
}

static struct catalog *make_catalog(void)
{
    struct catalog *empty = catalog_new();
    struct catalog *c = NULL;
    enum err_code code = catalog_create_database(empty, bytes_str("\n\001d"), &c, NULL);
    CHECK(code == ERR_OK);
    catalog_unref(empty);
    struct table *source = table_edit_new(TABLE_REPLACING, "d", "m");
    table_edit_add_column(source, "time", VALUE_TIMESTAMP)->not_null = true;
    (void)table_edit_add_column(source, "v", VALUE_INT32);
    table_edit_add_tag(source, "host", VALUE_STRING)->primary = true;
    c = add_table(c, source, SOURCE_ID);
    const struct query_aggregate aggregates[] = {{AGGREGATE_SUM, bytes_str("v"), false},
                                                 {AGGREGATE_LAST, bytes_str("v"), true}};
    struct table *view = table_edit_new(TABLE_VIEW, "d", "fine");
    view->declared.query = declarations_keep_text(view, "SELECT");
    code = rollup_define(view, c, source, &(struct rollup_wish){{10, 0}, aggregates, 2, 0, false},
                         NULL);
    CHECK(code == ERR_OK);
    return add_table(c, view, VIEW_ID);
}

static void read_refresh(const struct rollup_definition *d, struct bytes body)
{
    struct rollup_refresh refresh;
    if (rollup_refresh_read(body, &refresh, NULL) != ERR_OK) {
        return;
    }
    struct cursor in = cursor_of(refresh.series);
    (void)cursor_blob(&in);
    struct bytes encoded = cursor_blob(&in);
    bool is_valid = rollup_run_is_valid(d, encoded);
    struct rollup_run run;
    rollup_run_begin(&run, d, encoded);
    while (is_valid && rollup_run_next(&run)) {
        CHECK(run.start % d->width == 0 || run.start == INT64_MIN);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct catalog *c = make_catalog();
    struct cursor in = cursor_of(bytes_of(data, size));
    struct rollups *state = rollups_decode(&in, c);
    CHECK(in.bad || state->items[0]->frozen <= state->items[0]->watermark);
    if (!in.bad) {
        rollup_coverage_close(&state->items[0]->coverage, (struct rollup_gap){.times = {0, 9}});
    }
    rollups_unref(state);
    struct rollup_coverage coverage = {0};
    rollup_coverage_apply(&coverage, catalog_table_of_id(c, SOURCE_ID), bytes_of(data, size));
    CHECK(coverage.count <= ROLLUP_GAPS_MAX);
    rollup_coverage_deinit(&coverage);
    read_refresh(&catalog_table_of_id(c, VIEW_ID)->declared.rollup, bytes_of(data, size));
    uint64_t series_count = 0;
    uint64_t series_size = 0;
    (void)!rollup_check_change(c, bytes_of(data, size), &series_count, &series_size, NULL);
    CHECK(series_count <= size);
    catalog_unref(c);
    return 0;
}
