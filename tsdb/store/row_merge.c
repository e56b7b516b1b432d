/* SPDX-License-Identifier: Apache-2.0 */
/* A k-way merge of one series' rows from memtables and parts. Each step copies rows from the
 * earliest source up to the next time of any other source. Rows with equal times are combined by
 * the deduplication rule. Blocks are read only when their rows are next. */
#include "tsdb/store/row_merge.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/codec/shared_block.h"
#include "tsdb/store/part_summary.h"
#include "tsdb/store/row_merge_state.h"

/* Below this many rows, merging a piece of a block is faster than returning it as a run. */
enum { ROW_RUN_ROWS_MIN = 32 };

/* Removes deleted rows from a part's batch. Deletes up to the part's index_deletes were already
 * applied when it was written. */
static void remove_hidden(struct row_merge *m, struct source *s)
{
    struct rows *rows = &s->head;
    for (size_t i = 0; i < m->hidden_count; i++) {
        const struct hidden *h = &m->hidden[i];
        if (h->index <= part_info(s->part.part)->index_deletes) {
            continue;
        }
        size_t from = rows_find(rows, 0, h->from);
        rows_remove(rows, from, rows_find_after(rows, from, h->until));
    }
    if (m->tombstones.count > 0 && rows->count > 0) {
        buf_reset(&m->kept_rows);
        uint8_t *keep = memset(buf_extend(&m->kept_rows, rows->count), 1, rows->count);
        series_tombstones_strike(&m->tombstones, part_info(s->part.part)->index_deletes,
                                 rows->times, rows->count, keep);
        if (memchr(keep, 0, rows->count) != NULL) {
            rows_select(rows, 0, keep);
        }
    }
}

/* Loads the next batch of a part. Deletes may leave it empty although more rows follow. */
static enum err_code load_part(struct row_merge *m, struct source *s, struct err *e)
{
    row_merge_lend_scratch(m, &s->part);
    uint64_t before = s->part.rows_read;
    enum err_code code = part_source_next(&s->part, &s->head, e);
    m->rows_read += s->part.rows_read - before;
    if (!s->keeps) {
        part_source_release(&s->part);
    }
    if (code == ERR_OK) {
        remove_hidden(m, s);
    }
    return code;
}

/* Gives a source without a row buffer the buffer of an exhausted source. A decoded block may take
 * megabytes, so only the sources in use at one time should have buffers. The oldest sources are
 * tried first, because their rows usually come first. */
static void take_room(struct row_merge *m, struct source *s)
{
    for (size_t i = m->kept; i-- > 0 && s->head.capacity == 0;) {
        struct source *other = m->sources[i];
        if (other->head.capacity > 0 && other->at == other->head.count) {
            rows_swap(&s->head, &other->head);
            other->at = 0;
        }
    }
}

/* Refills a source. Afterwards it has a row at s->at or has ended. A part may instead need
 * look_ahead() to find out whether more rows follow. */
static enum err_code load(struct row_merge *m, struct source *s, struct err *e)
{
    if (s->ended || s->at < s->head.count) {
        return ERR_OK;
    }
    if (s->unopened != NULL) {
        row_merge_open_cold(m, s);
        return ERR_OK;
    }
    s->at = 0;
    s->waits = false;
    take_room(m, s);
    if (s->is_part) {
        return load_part(m, s, e);
    }
    memory_source_next(&s->memory, &s->head, rows_batch_max(m->range.place_count + 1));
    m->rows_read += s->head.count;
    s->ended = s->head.count == 0;
    return ERR_OK;
}

/* Returns whether the source has a loaded row that is not consumed yet. */
static bool has_row(const struct source *s)
{
    return s->at < s->head.count;
}

static int64_t head_time(const struct source *s)
{
    CHECK(has_row(s));
    return s->head.times[s->at];
}

static bool has_time(const struct source *s, int64_t time)
{
    return has_row(s) && head_time(s) == time;
}

/* Whether one delete hides all rows of a block. */
static bool hides_all(const struct row_merge *m, const struct part *p, const struct part_block *b)
{
    for (size_t i = 0; i < m->hidden_count; i++) {
        const struct hidden *h = &m->hidden[i];
        if (h->index > part_info(p)->index_deletes && h->from <= b->time_first &&
            h->until >= b->time_last) {
            return true;
        }
    }
    return series_tombstones_cover(&m->tombstones, part_info(p)->index_deletes, b->time_first,
                                   b->time_last);
}

/* Finds the start time of a part's next block. Fully deleted blocks are skipped unread. There may
 * be a gigabyte of them, and a scan could not be cancelled while reading them. */
static void look_ahead(const struct row_merge *m, struct source *s)
{
    const struct part_block *b = part_source_peek(&s->part);
    while (b != NULL && hides_all(m, s->part.part, b)) {
        part_source_skip(&s->part);
        b = part_source_peek(&s->part);
    }
    s->waits = s->part.lost || b != NULL;
    s->ended = !s->waits;
    if (s->part.lost) {
        s->begins = INT64_MIN; /* without its index, the part may have rows at any time */
    } else if (b != NULL) {
        s->begins = b->time_first > s->part.from ? b->time_first : s->part.from;
    } else if (!s->keeps) {
        part_source_release(&s->part);
    }
}

/* Sets *bound to a lower bound on the source's next time, without reading a block. Returns false if
 * the source has ended. */
static bool find_bound(struct row_merge *m, struct source *s, int64_t *bound)
{
    if (!has_row(s) && !s->waits && !s->ended) {
        if (s->is_part) {
            look_ahead(m, s);
        } else {
            enum err_code code = load(m, s, NULL);
            CHECK(code == ERR_OK); /* reading a memtable cannot fail */
        }
    }
    *bound = has_row(s) ? head_time(s) : s->begins;
    return !s->ended;
}

/* Returns the source with the lowest bound on its next time, or NULL if all have ended. A tie goes
 * to a part whose block is unread, and then to the newest source. Under DEDUP_KEEP it goes to the
 * oldest source. */
static struct source *find_first(struct row_merge *m)
{
    struct source *first = NULL;
    int64_t least = 0;
    for (size_t i = 0; i < m->count; i++) {
        struct source *s = m->sources[i];
        int64_t bound = 0;
        if (s->beneath || !find_bound(m, s, &bound)) {
            continue;
        }
        if (first == NULL || bound < least ||
            (bound == least && (m->keeps_all || (s->waits && !first->waits)))) {
            first = s;
            least = bound;
        }
    }
    return first;
}

/* Loads blocks until *first, a result of find_first(), has the next row, or is NULL at the end.
 * Parts that begin later stay unread. Otherwise a scan would read and hold a block of every part
 * before returning a row. */
static enum err_code load_first(struct row_merge *m, struct source **first, struct err *e)
{
    enum err_code code = ERR_OK;
    while (code == ERR_OK && *first != NULL && (*first)->waits) {
        code = load(m, *first, e);
        *first = find_first(m);
    }
    return code;
}

/* Returns whether a part has an unreadable index, but the manifest shows that it has no row at or
 * after 'time'. A checkpoint of newer rows can then write the same bytes without waiting for the
 * repair. */
static bool is_passed(const struct row_merge *m, const struct source *s, int64_t time)
{
    return s->part.lost &&
           extents_find(part_extents(s->part.part), m->range.table->id)->time_last < time;
}

/* Advances the sources from row_merge_add_beneath() to 'time'. Blocks that do not span that time
 * are not read. */
static enum err_code follow_beneath(struct row_merge *m, int64_t time, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < m->count && code == ERR_OK; i++) {
        struct source *s = m->sources[i];
        s->ended = s->ended || (s->beneath && is_passed(m, s, time));
        if (!s->beneath || s->ended) {
            continue;
        }
        s->at = rows_find(&s->head, s->at, time);
        s->part.from = time;
        s->waits = s->waits && s->begins > time;
        int64_t bound = 0;
        if (find_bound(m, s, &bound) && bound <= time) {
            code = load(m, s, e);
        }
    }
    return code;
}

/* The next rows to take: those of 'winner' before time 'limit'. With 'tie', an older source has a
 * row at the same time, and only one row is taken. */
struct choice {
    struct source *winner;
    bool has_limit;
    int64_t limit;
    bool tie;
};

static struct choice choose(struct row_merge *m, struct source *winner)
{
    struct choice c = {.winner = winner};
    for (size_t i = 0; i < m->count; i++) {
        struct source *s = m->sources[i];
        int64_t bound = 0;
        if (s == c.winner || !find_bound(m, s, &bound)) {
            continue;
        }
        /* Exact, because every source that may have this time is loaded. */
        c.tie = c.tie || bound == head_time(c.winner);
        if (!c.has_limit || bound < c.limit) {
            c.has_limit = true;
            c.limit = bound;
        }
    }
    return c;
}

/* Like choose(), for DEDUP_KEEP: the winner's rows come before rows with equal times in newer
 * sources. */
static struct choice choose_kept(struct row_merge *m, struct source *winner)
{
    struct choice c = {.winner = winner};
    bool is_newer = m->keeps_all;
    for (size_t i = 0; i < m->count; i++) {
        struct source *s = m->sources[i];
        int64_t bound = 0;
        is_newer = is_newer && s != winner;
        if (s == winner || !find_bound(m, s, &bound) || (is_newer && bound == INT64_MAX)) {
            continue;
        }
        bound += is_newer ? 1 : 0;
        if (!c.has_limit || bound < c.limit) {
            c.has_limit = true;
            c.limit = bound;
        }
    }
    return c;
}

/* Returns the oldest source that contributes to the row at 'time'. Sources older than an overriding
 * row do not contribute. */
static size_t find_base(const struct row_merge *m, int64_t time)
{
    size_t base = m->count;
    for (size_t i = 0; i < m->count; i++) {
        if (has_time(m->sources[i], time)) {
            base = i;
            if (m->sources[i]->rule == DEDUP_OVERRIDE) {
                break;
            }
        }
    }
    CHECK(base < m->count);
    return base;
}

/* Combines all rows at 'time' into one output row. Outputs nothing if the result is just the
 * unchanged row of a source from row_merge_add_beneath(). */
static void take_tied(struct row_merge *m, int64_t time, struct rows *out)
{
    size_t base = find_base(m, time);
    bool put = !m->sources[base]->beneath;
    for (size_t i = 0; i < base; i++) {
        put = put || (has_time(m->sources[i], time) && m->sources[i]->rule == DEDUP_MERGE);
    }
    if (put) {
        const struct source *s = m->sources[base];
        rows_append(out, &s->head, s->at, s->at + 1);
    }
    for (size_t i = base; put && i-- > 0;) {
        const struct source *s = m->sources[i];
        if (has_time(s, time) && s->rule == DEDUP_MERGE) {
            rows_overlay(out, &s->head, s->at);
        }
    }
    for (size_t i = 0; i < m->count; i++) {
        m->sources[i]->at += has_time(m->sources[i], time) ? 1 : 0;
    }
}

static void take(struct row_merge *m, const struct choice *c, struct rows *out, size_t max)
{
    struct source *w = c->winner;
    if (c->tie) {
        take_tied(m, head_time(w), out);
        return;
    }
    size_t end = c->has_limit ? rows_find(&w->head, w->at, c->limit) : w->head.count;
    CHECK(end > w->at);
    if (out->count == 0 && w->at == 0 && end == w->head.count && end <= max) {
        /* The usual case: no other source overlaps the batch, so it needs no copy. */
        rows_swap(out, &w->head);
        return;
    }
    end = end - w->at < max - out->count ? end : w->at + (max - out->count);
    rows_append(out, &w->head, w->at, end);
    w->at = end;
}

/* Fast path for a short series, which usually has one shared block in each part, without overlap in
 * time. Concatenates the sources from the oldest on, for as long as that holds. */
static enum err_code take_in_sequence(struct row_merge *m, struct rows *out, size_t max,
                                      struct err *e)
{
    /* For each source, the earliest time in any newer source. */
    int64_t limits[KEEPING_SOURCES_MAX];
    const struct source *oldest = m->count == 0 ? NULL : m->sources[m->count - 1];
    if (oldest == NULL || oldest->beneath || !oldest->is_part || m->count > KEEPING_SOURCES_MAX) {
        return ERR_OK;
    }
    int64_t limit = INT64_MAX;
    for (size_t i = 0; i < m->count; i++) {
        int64_t bound = 0;
        limits[i] = limit;
        if (find_bound(m, m->sources[i], &bound) && bound < limit) {
            limit = bound;
        }
    }
    enum err_code code = ERR_OK;
    for (size_t i = m->count; i-- > 0 && code == ERR_OK;) {
        struct source *s = m->sources[i];
        if (s->unopened != NULL && s->begins < limits[i] &&
            out->count + SHARED_SERIES_ROWS_MAX <= max) {
            row_merge_open_cold(m, s);
            look_ahead(m, s);
        }
        if (s->ended) {
            continue;
        }
        const struct part_block *b =
            s->waits && s->unopened == NULL ? part_source_peek(&s->part) : NULL;
        if (b == NULL || b->table_id == 0 || b->time_last >= limits[i] ||
            out->count + SHARED_SERIES_ROWS_MAX > max) {
            break;
        }
        s->waits = false;
        code = load_part(m, s, e);
        s->at = 0;
        if (out->count + s->head.count > max) {
            break; /* a bundle may have more rows of a series than another shared block */
        }
        if (s->head.count > 0) {
            rows_append(out, &s->head, 0, s->head.count);
        }
        s->at = s->head.count;
        s->ended = code == ERR_OK;
    }
    return code;
}

static bool find_run(struct row_merge *m, struct source *s, int64_t *until);

static bool stops_before(struct row_merge *m, struct source *first)
{
    int64_t until = 0;
    return m->stops_at_runs && find_run(m, first, &until);
}

enum err_code row_merge_next(struct row_merge *m, struct rows *out, size_t max, bool *done,
                             struct err *e)
{
    CHECK(max > 0);
    *done = false;
    enum err_code first_code = m->begun ? ERR_OK : take_in_sequence(m, out, max, e);
    m->begun = true;
    if (first_code != ERR_OK) {
        return first_code;
    }
    size_t count_before = out->count;
    while (out->count < max && out->heap.size <= ROWS_HEAP_SIZE) {
        struct source *first = find_first(m);
        if (out->count > count_before && stops_before(m, first)) {
            break;
        }
        enum err_code code = load_first(m, &first, e);
        if (code != ERR_OK) {
            return code;
        }
        if (first == NULL) {
            *done = true;
            return ERR_OK;
        }
        code = follow_beneath(m, head_time(first), e);
        if (code != ERR_OK) {
            return code;
        }
        struct choice c = m->keeps_all ? choose_kept(m, first) : choose(m, first);
        take(m, &c, out, max);
        if (m->stops_at_blocks && !has_row(first) && row_merge_whole_block(m) != NULL) {
            break;
        }
    }
    return ERR_OK;
}

uint64_t row_merge_rows_read(const struct row_merge *m)
{
    return m->rows_read;
}

static bool hides_some(const struct row_merge *m, const struct part *p, const struct part_block *b)
{
    for (size_t i = 0; i < m->hidden_count; i++) {
        const struct hidden *h = &m->hidden[i];
        if (h->index > part_info(p)->index_deletes && h->from <= b->time_last &&
            h->until >= b->time_first) {
            return true;
        }
    }
    return series_tombstones_touch(&m->tombstones, part_info(p)->index_deletes, b->time_first,
                                   b->time_last);
}

/* Opens the cold parts that may have the next row. */
static void open_first(struct row_merge *m)
{
    for (size_t i = 0; i < m->count; i++) {
        m->sources[i]->waits = m->sources[i]->unopened != NULL;
    }
    for (struct source *s = find_first(m); s != NULL && s->unopened != NULL; s = find_first(m)) {
        row_merge_open_cold(m, s);
    }
}

struct part_source *row_merge_whole_block(struct row_merge *m)
{
    if (m->ahead.part_count > 0) {
        open_first(m);
    }
    struct source *first = NULL;
    int64_t first_bound = 0;
    int64_t next_bound = INT64_MAX;
    for (size_t i = 0; i < m->count; i++) {
        struct source *s = m->sources[i];
        int64_t bound = 0;
        if (s->beneath || (s->is_part && s->unopened == NULL && s->part.lost)) {
            return NULL;
        }
        /* The caller may have skipped a block, so recompute the bound. */
        s->waits = s->unopened != NULL;
        if (!find_bound(m, s, &bound)) {
            continue;
        }
        if (first == NULL || bound < first_bound) {
            next_bound = first == NULL ? INT64_MAX : first_bound;
            first = s;
            first_bound = bound;
        } else {
            next_bound = bound < next_bound ? bound : next_bound;
        }
    }
    if (first == NULL || !first->is_part || first->unopened != NULL ||
        first->at < first->head.count) {
        return NULL;
    }
    const struct part_block *b = part_source_peek(&first->part);
    if (b == NULL || b->table_id != 0) {
        return NULL;
    }
    /* A run from the column cache may have taken the first rows of the block. */
    bool whole = b->time_first >= m->range.from && b->time_first >= first->part.from &&
                 b->time_last <= m->range.until;
    bool alone = b->time_last < next_bound && !hides_some(m, first->part.part, b);
    if (!whole || !alone) {
        return NULL;
    }
    row_merge_lend_scratch(m, &first->part);
    return &first->part;
}

/* Returns whether [from, until] ends inside the block and probably covers fewer than
 * ROW_RUN_ROWS_MIN of its rows. */
static bool is_short_run(const struct part_block *b, int64_t from, int64_t until)
{
    double length = (double)((uint64_t)until - (uint64_t)from) + 1;
    double whole = (double)((uint64_t)b->time_last - (uint64_t)b->time_first) + 1;
    return until < b->time_last && length * b->row_count < whole * (double)ROW_RUN_ROWS_MIN;
}

/* Returns whether 's', the result of find_first(), starts a run for row_merge_next_run(). Sets
 * *until to the run's last time. */
static bool find_run(struct row_merge *m, struct source *s, int64_t *until)
{
    if (s == NULL || !s->waits || s->unopened != NULL || s->part.lost ||
        part_is_cold(s->part.part) || s->part.block.table_id != 0) {
        return false;
    }
    struct choice c = choose_kept(m, s);
    if ((c.has_limit && c.limit <= s->begins) || s->begins > m->range.until ||
        hides_some(m, s->part.part, &s->part.block)) {
        return false;
    }
    struct part_block run = s->part.block;
    run.time_last = c.has_limit && c.limit <= m->range.until ? c.limit - 1 : m->range.until;
    *until = hides_some(m, s->part.part, &run) ? s->part.block.time_last : run.time_last;
    /* A short run that ends the range spares decoding a large block. */
    return (m->stops_at_runs && *until == m->range.until) ||
           !is_short_run(&s->part.block, s->begins, *until);
}

struct part_source *row_merge_next_run(struct row_merge *m, int64_t *until)
{
    for (size_t i = 0; i < m->count; i++) {
        /* The caller may have advanced a source, so recompute the bounds. */
        m->sources[i]->waits = m->sources[i]->unopened != NULL;
    }
    struct source *s = find_first(m);
    if (!find_run(m, s, until)) {
        return NULL;
    }
    s->waits = false;
    return &s->part;
}
