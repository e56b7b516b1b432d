/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which stored rows a frozen bucket lacks, and adds them. */
#include "tsdb/rollup/late_join.h"

#include "tsdb/query/buckets.h"
#include "tsdb/rollup/bucket_merge.h"

enum verdict { IGNORE, ADD, REPLACE };

static enum verdict judge(const struct late_join *j, const uint64_t *frozen, const uint64_t *rows,
                          bool are_copies)
{
    const struct table *t =
        catalog_table_of_id(j->view->version->catalog, j->level->declared.rollup.source_id);
    bool has_first = rows[LEVEL_WORD_EARLIEST] == frozen[LEVEL_WORD_EARLIEST];
    bool has_last = rows[LEVEL_WORD_LATEST] == frozen[LEVEL_WORD_LATEST];
    if (frozen[LEVEL_WORD_TIMES] ==
        0) { /* LOAD HISTORY has given it no times, so only the count tells */
        has_first = has_last = rows[LEVEL_WORD_ROWS] >= frozen[LEVEL_WORD_ROWS];
    }
    if (are_copies) {
        return has_first && has_last && rows[LEVEL_WORD_ROWS] > frozen[LEVEL_WORD_ROWS] ? REPLACE
                                                                                        : IGNORE;
    }
    if (has_first && table_traits(t)->keeps_equal_times && t->tag_count == 0) {
        return ADD;
    }
    if (has_first && has_last && rows[LEVEL_WORD_ROWS] >= frozen[LEVEL_WORD_ROWS]) {
        return REPLACE;
    }
    return has_first || has_last ? IGNORE : ADD;
}

static void join_within(struct late_join *j, struct bucket_words frozen, bool are_copies)
{
    const struct rollup_definition *d = &j->level->declared.rollup;
    const struct bucket_words rows = rollup_compute_bucket(j->rows, 0);
    if (rollup_buckets_match(d, frozen, rows)) {
        return;
    }
    j->is_in_doubt = !are_copies;
    enum verdict verdict = judge(j, frozen.words, rows.words, are_copies);
    if (verdict == ADD) {
        bucket_sum_add(&j->sum, d, rows);
    } else if (verdict == REPLACE) { /* a column that the rows leave out keeps its history */
        struct bucket_merge merge = {.rule = BUCKET_MERGE_BY_MEASURE};
        (void)bucket_merge(&merge, d, rows, &frozen);
        bucket_sum_set(&j->sum, d, frozen);
        bucket_merge_deinit(&merge);
    }
}

static enum err_code add_rows(struct late_join *j, const struct series *s, int64_t first,
                              int64_t last, struct err *e)
{
    enum err_code code = rollup_compute_run(j->rows, s, first, last, &(int64_t){0}, e);
    if (code == ERR_OK && rollup_compute_count(j->rows) > 0) {
        bucket_sum_add(&j->sum, &j->level->declared.rollup, rollup_compute_bucket(j->rows, 0));
    }
    return code;
}

enum err_code late_join_run(struct late_join *j, const struct series *s, struct bucket_words frozen,
                            bool are_copies, struct err *e)
{
    const struct rollup_definition *d = &j->level->declared.rollup;
    struct time_range whole;
    bucket_range(&(struct bucket_scale){d->width, d->origin}, frozen.start, &whole.first,
                 &whole.last);
    const struct time_range span = bucket_row_span(d, frozen);
    if (j->rows == NULL) {
        j->rows = rollup_compute_open(j->view, j->level, 0, NULL);
    }
    j->is_in_doubt = false;
    bucket_sum_set(&j->sum, d, frozen);
    enum err_code code = rollup_compute_run(j->rows, s, span.first, span.last, &(int64_t){0}, e);
    if (code == ERR_OK && rollup_compute_count(j->rows) > 0) {
        join_within(j, frozen, are_copies);
    }
    if (code == ERR_OK && whole.first < span.first) {
        code = add_rows(j, s, whole.first, span.first - 1, e);
    }
    if (code == ERR_OK && span.last < whole.last) {
        code = add_rows(j, s, span.last + 1, whole.last, e);
    }
    return code;
}

void late_join_deinit(struct late_join *j)
{
    rollup_compute_close(j->rows);
    bucket_sum_deinit(&j->sum);
}
