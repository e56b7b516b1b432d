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
    /* The series text or its canonical key; empty for a series without a key that is not yet
     * kept. */
    struct bytes written;
    struct line_table *table;
    struct draft_series *draft;       /* shared by all spellings of the series */
    const struct draft_series *given; /* the tags as this text gave them; NULL if all are primary */
    struct line_series *older;        /* next in the list line_table.unkeyed */
};

/* The tags of the series that is being read, by their position in the draft. */
struct line_tag_list {
    struct bytes values[LIMIT_TAGS_MAX]; /* data NULL: the series lacks the tag */
    /* Canonical stored form, in which equal values have equal bytes. */
    struct bytes stored[LIMIT_TAGS_MAX];
    size_t end; /* all positions from here on are empty */
    size_t count;
    size_t size;
};

/* A struct of zeros is empty and ready. */
struct line_series_map {
    struct index_map items; /* struct line_series, in the arena of the tables */
    uint64_t hash;          /* hash of the text that was looked up last */
    size_t tag_mark;        /* the draft's tag count before the last series was read */
    struct line_tag_list tags;
};

/* Makes room for the series that a text of this size may name. */
void line_series_expect(struct line_series_map *m, size_t text_size);
void line_series_clear(struct line_series_map *m);

/* Finds a series by its text. Returns NULL if no accepted line had this text. */
const struct line_series *line_series_find(struct line_series_map *m, struct bytes written);
/* Parses the measurement and tags of a line, and adds missing tags to the table's draft. An error
 * means that the line is refused. */
MUST_CHECK enum err_code line_series_read(struct line_series_map *m, struct line_tables *set,
                                          struct bytes written, struct line_series *out,
                                          struct err *e);
/* Like line_series_read(), for a parsed point. The caller sets out->table first. */
MUST_CHECK enum err_code line_series_take(struct line_series_map *m, struct line_tables *set,
                                          const struct line_point *point, struct line_series *out,
                                          struct err *e);
void line_series_keep(struct line_series_map *m, struct line_tables *set, struct bytes written,
                      const struct line_series *s);
/* Removes the tags that the last line_series_read() added to the draft, even if that call
 * failed. */
void line_series_forget(const struct line_series_map *m, const struct line_series *s);

#endif
