/* SPDX-License-Identifier: Apache-2.0 */
/* INSERT ... SELECT in batches (change_batches.h). */
#include "sql/dml/change_batches.h"

struct batched_insert {
    struct sql_batches *batches;
    struct sql_row_writer *writer;
    struct sql_upsert *upsert;
};

static bool end_row(void *insert)
{
    const struct batched_insert *i = insert;
    struct sql_batches *b = i->batches;
    if (!sql_batches_count_row(b)) {
        return true;
    }
    if (!sql_row_writer_finish(i->writer)) {
        return false;
    }
    if (i->upsert == NULL) {
        return !sql_batches_is_full(b, 0) ||
               sql_batches_commit(b, sql_row_writer_row_count(i->writer));
    }
    if (!sql_batches_is_full(b, sql_upsert_measure(i->upsert))) {
        return true;
    }
    if (!sql_batches_commit(b, sql_upsert_end_batch(i->upsert))) {
        return false;
    }
    sql_upsert_begin_batch(i->upsert, b->view, b->table);
    return true;
}

void sql_write_in_batches(struct sql_batches *b, const struct sql_query *query,
                          struct sql_row_writer *w, struct sql_upsert *upsert)
{
    sql_write_query_rows(b->execution, query, w, b->is_on ? end_row : NULL,
                         &(struct batched_insert){b, w, upsert});
}
