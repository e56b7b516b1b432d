/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the losses of a line protocol batch (line_batch.h) that storage cannot see, for the write
 * account. These are lines merged into one row, lines whose tags are dropped, and lines that
 * replace a row of another write. One thread. */
#ifndef TIDEMARK_TSDB_LINES_LINE_ACCOUNT_H
#define TIDEMARK_TSDB_LINES_LINE_ACCOUNT_H

#include "ingest/lines/line_batch.h"
#include "ingest/lines/line_fields.h"
#include "ingest/lines/line_series.h"

struct line_account {
    struct write_tally tally;
    const struct catalog *catalog;
    const struct line_options *options;
    /* The writes that a line_source encoded directly, whose rows the batch has not seen. */
    struct whole_writes {
        const struct table *table;
        size_t first, count;
    } whole;
};

/* Returns the loss that results from merging 'fields' into the series' last row, or
 * WRITE_REASON_COUNT if nothing is lost. */
enum write_reason line_account_judge_join(const struct line_account *a, const struct line_series *s,
                                          const struct line_fields *fields);
/* Counts the line's tags outside the key that differ from those of the series' first line. */
void line_account_count_tags(struct line_account *a, const struct line_series *s);
/* Completes the counts of a table after its last write was encoded. 'writes' lists the writes of
 * all tables. */
void line_account_end_table(struct line_account *a, const struct line_table *t,
                            const struct line_command *writes, size_t count);

/* Counts the rows of a->whole that replace a row of another write. 'writes' lists all writes of the
 * batch. */
void line_account_compare_whole(struct line_account *a, const struct line_command *writes);

/* Counts a line before it is added to its row. If the line merges into an existing row, 'loss' is
 * the result of line_account_judge_join(). */
static inline void line_account_take(struct line_account *a, const struct line_series *s,
                                     int64_t time, bool joins, enum write_reason loss)
{
    struct line_table *t = s->table;
    t->line_count++;
    t->has_falling_times |= !joins && s->draft->request != 0 && time <= s->draft->time_last;
    if (!joins || s->draft->row_given == NULL) {
        s->draft->row_given = s->given;
    }
    if (s->given != NULL) {
        line_account_count_tags(a, s);
    }
    if (loss != WRITE_REASON_COUNT) {
        write_tally_add(&a->tally, t->draft.name, loss, 1, (struct bytes){0});
    }
}

#endif
