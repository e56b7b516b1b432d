/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes and validates the transaction steps that update or delete single rows. */
#include "tsdb/transaction/row_step.h"

static enum err_code refuse(struct err *e)
{
    return err_set(e, ERR_INVALID, "the rows of a row change do not match it, or each other");
}

static enum err_code read_rows(struct write_batch *w, const struct catalog *catalog,
                               const struct row_change *change, struct bytes request, struct err *e)
{
    enum err_code code = write_batch_read(w, catalog, request, e);
    if (code != ERR_OK) {
        return code;
    }
    /* The rows must belong to the table that the step names, because rights are checked for that
     * table. */
    return bytes_equal(change->database, bytes_str(w->table->database)) &&
                   bytes_equal(change->table, bytes_str(w->table->name)) &&
                   change->row_count == w->row_count
               ? ERR_OK
               : refuse(e);
}

static bool have_same_keys(const struct write_batch *a, const struct write_batch *b)
{
    if (a->series_count != b->series_count ||
        !bytes_equal(a->columns[0].values, b->columns[0].values)) {
        return false;
    }
    for (size_t i = 0; i < a->series_count; i++) {
        if (!bytes_equal(a->series[i].key, b->series[i].key)) {
            return false;
        }
    }
    for (size_t row = 0; row < a->row_count; row++) {
        if (write_batch_series(a, row) - a->series != write_batch_series(b, row) - b->series) {
            return false;
        }
    }
    return true;
}

enum err_code row_step_read(struct row_step *s, const struct catalog *catalog,
                            const struct step *step, bool after_gaps, struct err *e)
{
    struct row_change change;
    struct bytes request = {0};
    s->old.after_gaps = after_gaps;
    s->new.after_gaps = after_gaps;
    enum err_code code = row_change_read(step, &change, e);
    s->updates = change.new_rows.size > 0;
    if (code == ERR_OK) {
        code = row_change_unpack(change.old_rows, (struct bytes){0}, &s->old_request, &request, e);
    }
    if (code == ERR_OK) {
        s->old_size = request.size;
        code = read_rows(&s->old, catalog, &change, request, e);
    }
    if (code != ERR_OK || !s->updates) {
        return code;
    }
    code = row_change_unpack(change.new_rows, request, &s->new_request, &request, e);
    if (code == ERR_OK) {
        code = read_rows(&s->new, catalog, &change, request, e);
    }
    return code == ERR_OK && !have_same_keys(&s->old, &s->new) ? refuse(e) : code;
}

void row_step_deinit(struct row_step *s)
{
    write_batch_deinit(&s->old);
    write_batch_deinit(&s->new);
    buf_deinit(&s->old_request);
    buf_deinit(&s->new_request);
}

void row_step_draft(const struct row_step *s, series_resolver *resolve, void *context,
                    struct row_tombstones_draft *out)
{
    const struct write_batch *w = &s->old;
    for (size_t row = 0; row < w->row_count;) {
        size_t end = write_batch_run_end(w, row, w->row_count);
        const struct write_series *x = write_batch_series(w, row);
        struct marked_series series = {resolve(context, w->table, x->hash, x->key), w->table->id,
                                       series_set_vgroup(w->table->series, x->hash)};
        for (; row < end && series.id != 0; row++) {
            row_tombstones_draft_add(out, series, write_batch_time(w, row),
                                     write_batch_time(w, row));
        }
        row = end;
    }
}
