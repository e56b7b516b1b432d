/* SPDX-License-Identifier: Apache-2.0 */
/* The series of a line: its measurement and tags, read into a table of line_table.h.
 *
 *   line_series_find ── not seen yet ──► line_series_read ──┬─ stored ───► line_series_keep
 *                                                           └─ refused ──► line_series_forget
 *
 * A batch reads the text of each series once and then finds it by that text. Texts that differ
 * only in the order or spelling of their tags share one series.
 *
 * A text is plain if it has no escapes, and only primary string tags in the table's order. Two
 * plain texts never name one series. So a table's series get keys, by which other spellings find
 * them, only when the first text comes that is not plain.
 *
 * A tag that has the name of a column is stored as NAME_tag. One thread. */
#ifndef TIDEMARK_TSDB_LINES_LINE_SERIES_H
#define TIDEMARK_TSDB_LINES_LINE_SERIES_H

#include "ingest/lines/line_source.h"
#include "ingest/lines/line_table.h"

struct line_series {
    struct bytes written; /* or its key; empty: not kept yet, and it has no key */
    struct line_table *table;
    struct draft_series *draft;       /* one for all ways to write its tags */
    const struct draft_series *given; /* the tags of this text; NULL: all are in the key */
    struct line_series *older;        /* in line_table.unkeyed */
};

/* The tags of the series that is being read, by their place in the draft. */
struct line_tag_list {
    struct bytes values[LIMIT_TAGS_MAX]; /* data NULL: the series lacks the tag */
    struct bytes stored[LIMIT_TAGS_MAX]; /* equal values have equal bytes here */
    size_t end;                          /* all places from here on are empty */
    size_t count;
    size_t size;
};

/* A struct of zeros is empty and ready. */
struct line_series_map {
    struct index_map items; /* struct line_series, in the arena of the tables */
    uint64_t hash;          /* of the text that was looked up last */
    size_t tag_mark;        /* tags of the table before the last series was read */
    struct line_tag_list tags;
};

/* Makes room for the series that a text of this size may name. */
void line_series_expect(struct line_series_map *m, size_t text_size);
void line_series_clear(struct line_series_map *m);

/* NULL: no stored line had this text. */
const struct line_series *line_series_find(struct line_series_map *m, struct bytes written);
/* Adds the tags that the table lacks to its draft. An error is the reason to refuse the line. */
MUST_CHECK enum err_code line_series_read(struct line_series_map *m, struct line_tables *set,
                                          struct bytes written, struct line_series *out,
                                          struct err *e);
/* The same for the tags of a point. out->table is set. */
MUST_CHECK enum err_code line_series_take(struct line_series_map *m, struct line_tables *set,
                                          const struct line_point *point, struct line_series *out,
                                          struct err *e);
void line_series_keep(struct line_series_map *m, struct line_tables *set, struct bytes written,
                      const struct line_series *s);
/* Takes back the tags that the last line_series_read() added, also if it failed. */
void line_series_forget(const struct line_series_map *m, const struct line_series *s);

#endif
