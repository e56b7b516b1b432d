/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates the default of a tag. */
#include "sql/core/sql_strings.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/row_rules.h"
#include "sql/sql.h"

const struct bytes *sql_tag_default(struct sql_arena *a, struct tsdb_view *v, const struct table *t,
                                    size_t place)
{
    struct sql_tag_encoder encoder;
    struct sql_list values = {0};
    const struct bytes *kept = NULL;
    sql_tag_encoder_init(&encoder, a, t);
    sql_list_add(a, &values, sql_default_of(a, t, table_tag_index(t, place)));
    const struct sql_query *query =
        sql_bind_stored(a, values, NULL, &encoder.targets.columns[place]);
    struct sql_cursor *cursor = query != NULL ? sql_cursor_open(a->context, query, v, NULL) : NULL;
    struct sql_batch batch;
    struct bytes text = {0};
    if (cursor != NULL) {
        sql_cursor_supply(cursor, (struct sql_batch){.row_count = 1});
    }
    if (cursor != NULL && sql_cursor_next(cursor, &batch) &&
        !sql_datum_at(batch.columns[0], 0).null &&
        sql_row_writer_tag_text(encoder.writer, place, query->columns[0].type,
                                sql_datum_at(batch.columns[0], 0).value, &text)) {
        kept = sql_text(a, text).text;
    }
    sql_cursor_close(cursor);
    sql_tag_encoder_deinit(&encoder);
    return kept;
}
