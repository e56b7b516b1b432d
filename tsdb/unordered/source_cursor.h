/* SPDX-License-Identifier: Apache-2.0 */
/* Visits the row groups at one position of a source list (source_list.h), without testing their rows.
 *
 * Where a source has no row groups, as in memory, the cursor reads it series by series and presents
 * those rows as row groups. Errors are those of row_merge_next(). One thread at a time. */
#ifndef TIDEMARK_TSDB_UNORDERED_SOURCE_CURSOR_H
#define TIDEMARK_TSDB_UNORDERED_SOURCE_CURSOR_H

#include "tsdb/store/row_group_reader.h"
#include "tsdb/unordered/source_list.h"

struct source_cursor {
    const struct source_list *list;
    int64_t from; /* the caller may narrow these two inclusive times at any moment */
    int64_t until;
    struct listed_source *source;
    const struct row_group *group; /* NULL: the last step found none */
    bool is_stored; /* the group may have deleted rows, and series that are not selected */
    uint64_t work;  /* so far, in rows */
    /* The remaining fields are private to source_cursor.c. */
    const struct row_groups *groups;
    size_t at; /* the groups or the series [at, end) are left */
    size_t end;
    struct row_group_reader *reader;
    struct row_merge *merge;
    bool is_merging; /* series 'at' has begun */
    struct rows rows;
    struct row_group merged;
    struct series_rows *series;
    size_t series_capacity;
    struct flat_column *columns; /* of 'rows', each made on its first use */
};

void source_cursor_init(struct source_cursor *c, const struct source_list *l);
void source_cursor_deinit(struct source_cursor *c);
size_t source_cursor_size(const struct source_cursor *c); /* bytes of memory */
/* Positions must not descend. */
void source_cursor_begin(struct source_cursor *c, size_t position);

static inline bool source_cursor_has_more(const struct source_cursor *c)
{
    return c->at < c->end;
}

/* Sets c->group. It may be NULL although more groups follow. */
MUST_CHECK enum err_code source_cursor_step(struct source_cursor *c, struct err *e);

/* These are like those of row_group_reader.h, with the columns that the request reads. The time has
 * a summary too. */
MUST_CHECK enum err_code source_cursor_column(struct source_cursor *c, size_t column,
                                              const struct flat_column **out, struct err *e);
MUST_CHECK enum err_code source_cursor_summary(struct source_cursor *c, size_t column,
                                               struct block_column *out, bool *is_known,
                                               struct err *e);
MUST_CHECK enum err_code source_cursor_series(struct source_cursor *c,
                                              const struct series_rows **out, struct err *e);

#endif
