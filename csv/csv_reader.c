/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/csv_reader.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"

_Static_assert(CSV_RECORD_SIZE_MAX == 3 * LIMIT_MIB, "as the messages say");

enum byte_kind { ORDINARY, SEPARATOR, QUOTE, LINE_FEED, RETURN, ZERO };

/* Where the search for the end of a record stands.
 *
 *   FIELD_START ─ other ─► BARE ─ separator ─► FIELD_START
 *        └─ quote ─► QUOTED ◄─ quote ─► QUOTE_SEEN ─ other ─► BARE
 *
 * A line end in any state but QUOTED ends the record. */
enum state { FIELD_START, BARE, QUOTED, QUOTE_SEEN };

/* The search resumes where the input ran out, so it reads each byte once. */
struct search {
    enum state state;
    size_t seen;       /* bytes from the record's start */
    size_t quoted_end; /* of the line on which the open quote stands; 0: still on that line */
};

struct csv_reader {
    struct csv_syntax syntax;
    uint8_t kinds[256];
    struct buf input; /* fed and not yet consumed, from 'at' on */
    size_t at;        /* where the next record begins */
    uint64_t line;    /* of 'at' */
    bool ended;       /* nothing more will be fed */
    bool started;     /* the byte order mark was looked for */
    bool skipping;    /* to the end of a line that is too long to hold */
    bool after_cr;    /* the last line ended with CR, so an LF belongs to it */
    struct search search;
    struct buf text;          /* of the record's quoted fields */
    struct csv_field *fields; /* owned; CSV_FIELDS_MAX of them at most */
    size_t capacity;
    size_t count;
};

struct csv_reader *csv_reader_open(struct csv_syntax syntax)
{
    CHECK(syntax.separator != '"');
    CHECK(syntax.separator != '\n');
    CHECK(syntax.separator != '\r');
    struct csv_reader *r = mem_zalloc(sizeof *r);
    r->syntax = syntax;
    r->syntax.trims = syntax.trims && syntax.separator != ' ';
    r->kinds[0] = ZERO;
    r->kinds['"'] = QUOTE;
    r->kinds['\n'] = LINE_FEED;
    r->kinds['\r'] = syntax.cr_ends_lines ? LINE_FEED : RETURN;
    r->kinds[(uint8_t)syntax.separator] = SEPARATOR;
    r->line = 1;
    return r;
}

void csv_reader_close(struct csv_reader *r)
{
    if (r == NULL) {
        return;
    }
    buf_deinit(&r->input);
    buf_deinit(&r->text);
    mem_free(r->fields);
    mem_free(r);
}

void csv_reader_feed(struct csv_reader *r, struct bytes piece)
{
    CHECK(!r->ended);
    if (r->at > 0) {
        memmove(r->input.data, r->input.data + r->at, r->input.size - r->at);
        r->input.size -= r->at;
        r->at = 0;
    }
    buf_put_bytes(&r->input, piece);
}

void csv_reader_end(struct csv_reader *r)
{
    r->ended = true;
}

/* --- finding the end of a record --- */

/* Whether only blanks stand between the start of a field and the byte at 'at'. */
static bool starts_field(const struct csv_reader *r, const uint8_t *data, size_t at)
{
    while (r->syntax.trims && at > 0 && data[at - 1] == ' ') {
        at--;
    }
    return at == 0 || r->kinds[data[at - 1]] == SEPARATOR || r->kinds[data[at - 1]] == LINE_FEED;
}

/* The size of the record without its last line end. False: it does not end within 'size'. */
static bool find_end(struct csv_reader *r, const uint8_t *data, size_t size, size_t *end)
{
    struct search *s = &r->search;
    for (; s->seen < size; s->seen++) {
        enum byte_kind kind = r->kinds[data[s->seen]];
        bool blank = r->syntax.trims && data[s->seen] == ' ';
        if (s->state == QUOTED) {
            s->state = kind == QUOTE ? QUOTE_SEEN : QUOTED;
            s->quoted_end = kind == LINE_FEED && s->quoted_end == 0 ? s->seen : s->quoted_end;
        } else if (kind == LINE_FEED) {
            *end = s->seen;
            return true;
        } else if (kind == SEPARATOR) {
            s->state = FIELD_START;
            s->quoted_end = 0;
        } else if (kind == QUOTE && s->state != BARE) {
            s->state = QUOTED;
        } else if (s->state == QUOTE_SEEN && s->quoted_end > 0 && kind != RETURN && !blank &&
                   starts_field(r, data, s->seen - 1)) {
            *end = s->quoted_end; /* the quote was a stray one */
            return true;
        } else if (s->state != FIELD_START || !blank) {
            s->state = BARE;
        }
    }
    return false;
}

/* --- splitting a record --- */

static inline void add_field(struct csv_reader *r, const uint8_t *start, const uint8_t *end,
                             bool quoted)
{
    while (!quoted && start < end && (start[0] == ' ' || end[-1] == ' ') && r->syntax.trims) {
        if (start[0] == ' ') {
            start++;
        } else {
            end--;
        }
    }
    if (r->count == r->capacity) {
        r->fields = mem_grow(r->fields, &r->capacity, r->count + 1, sizeof *r->fields);
    }
    r->fields[r->count++] = (struct csv_field){bytes_of(start, (size_t)(end - start)), quoted};
}

static const uint8_t *skip_blanks(const struct csv_reader *r, const uint8_t *p, const uint8_t *end)
{
    while (p < end && *p == ' ' && r->syntax.trims) {
        p++;
    }
    return p;
}

/* 'p' is after the opening quote. Returns the place after the closing one, NULL without one. */
static const uint8_t *take_quoted(struct csv_reader *r, const uint8_t *p, const uint8_t *end)
{
    uint8_t *start = r->text.data + r->text.size;
    uint8_t *out = start;
    for (; p < end; p++) {
        bool quote = *p == '"';
        p += quote ? 1 : 0;
        if (quote && (p == end || *p != '"')) {
            r->text.size += (size_t)(out - start);
            add_field(r, start, out, true);
            return p;
        }
        *out++ = *p;
    }
    return NULL;
}

static const char *fault_of(enum byte_kind kind, bool quoted)
{
    if (kind == RETURN) {
        return "a carriage return inside a line";
    }
    if (quoted) {
        return "text after a closing quote";
    }
    return kind == ZERO ? "a zero byte outside quotes"
                        : "a quote inside a field that is not quoted";
}

/* Splits a complete record. Returns its fault, or NULL. */
static const char *split(struct csv_reader *r, const uint8_t *p, const uint8_t *end)
{
    end -= p < end && end[-1] == '\r' ? 1 : 0;
    while (r->syntax.aligned && p < end && end[-1] == ' ') {
        end--;
    }
    r->count = 0;
    buf_reset(&r->text);
    buf_reserve(&r->text, (size_t)(end - p) + 1); /* fields point into it */
    for (;; p++) {
        while (r->syntax.aligned && p < end && *p == ' ') {
            p++;
        }
        const uint8_t *start = skip_blanks(r, p, end);
        bool quoted = start < end && *start == '"';
        if (quoted) {
            p = take_quoted(r, start + 1, end);
            if (p == NULL) {
                return "a quote is not closed";
            }
            p = skip_blanks(r, p, end);
        } else {
            for (p = start; p < end && r->kinds[*p] == ORDINARY; p++) {
            }
            add_field(r, start, p, false);
        }
        if (p == end) {
            return NULL;
        }
        if (r->kinds[*p] != SEPARATOR) {
            return fault_of(r->kinds[*p], quoted);
        }
        if (r->count == CSV_FIELDS_MAX) {
            return "too many fields";
        }
    }
}

/* The common case in one pass and without copies: one line whose quoted fields hold no quotes.
 * Returns its size with the line end, or 0 if the record needs split(). */
static size_t split_plain(struct csv_reader *r, const uint8_t *data, size_t size)
{
    bool may_be = r->search.seen == 0 && !r->syntax.cr_ends_lines && !r->syntax.aligned;
    const uint8_t *end = may_be ? memchr(data, '\n', size) : NULL;
    r->count = 0;
    for (const uint8_t *p = data; end != NULL && r->count < CSV_FIELDS_MAX; p++) {
        const uint8_t *start = p;
        if (*p == '"') {
            p = memchr(start + 1, '"', (size_t)(end - start) - 1);
            if (p == NULL) {
                return 0;
            }
            add_field(r, start + 1, p++, true);
        } else {
            while (r->kinds[*p] == ORDINARY) { /* stops at the line feed at the latest */
                p++;
            }
            add_field(r, start, p, false);
        }
        if (r->kinds[*p] != SEPARATOR) {
            p += *p == '\r' ? 1 : 0;
            return p == end ? (size_t)(p - data) + 1 : 0;
        }
    }
    return 0;
}

/* --- moving on --- */

static void advance(struct csv_reader *r, size_t size)
{
    CHECK(size <= r->input.size - r->at);
    const uint8_t *data = r->input.data + r->at;
    for (size_t i = 0; i < size; i++) {
        if (r->kinds[data[i]] == LINE_FEED) {
            bool after_cr = i == 0 ? r->after_cr : data[i - 1] == '\r' && r->syntax.cr_ends_lines;
            r->line += data[i] == '\n' && after_cr ? 0 : 1;
        }
    }
    r->after_cr = size == 0 ? r->after_cr : data[size - 1] == '\r' && r->syntax.cr_ends_lines;
    r->at += size;
    r->search = (struct search){0};
}

/* Past the next line end. If it is not here yet, the rest is skipped as it comes. */
static void skip_line(struct csv_reader *r)
{
    size_t end = r->at;
    while (end < r->input.size && r->kinds[r->input.data[end]] != LINE_FEED) {
        end++;
    }
    r->skipping = end == r->input.size;
    advance(r, end - r->at + (r->skipping ? 0 : 1));
}

/* Past the byte order mark and all lines that are no records. False: feed more first. */
static bool skip_to_record(struct csv_reader *r)
{
    static const uint8_t mark[] = {0xef, 0xbb, 0xbf};
    if (!r->started) {
        if (r->input.size < sizeof mark && !r->ended) {
            return false;
        }
        r->started = true;
        if (r->input.size >= sizeof mark && memcmp(r->input.data, mark, sizeof mark) == 0) {
            advance(r, sizeof mark);
        }
    }
    while (r->at < r->input.size) {
        const uint8_t *data = r->input.data + r->at;
        bool empty = r->kinds[data[0]] == LINE_FEED ||
                     (data[0] == '\r' && r->input.size - r->at > 1 && data[1] == '\n');
        if (!empty && !r->skipping && r->line >= r->syntax.line_first) {
            return true;
        }
        skip_line(r);
    }
    return false;
}

static enum csv_result refuse_long(struct csv_reader *r, struct err *e)
{
    bool quoted = r->search.state == QUOTED;
    advance(r, quoted && r->search.quoted_end > 0 ? r->search.quoted_end : r->search.seen);
    skip_line(r);
    (void)err_set(e, ERR_INVALID, "%s",
                  quoted ? "a quote is not closed within 3 MiB" : "longer than 3 MiB");
    return CSV_BAD;
}

enum csv_result csv_reader_next(struct csv_reader *r, struct csv_record *record, struct err *e)
{
    if (!skip_to_record(r)) {
        return r->ended ? CSV_END : CSV_MORE;
    }
    const uint8_t *data = r->input.data + r->at;
    size_t size = r->input.size - r->at;
    size = size < CSV_RECORD_SIZE_MAX ? size : CSV_RECORD_SIZE_MAX;
    size_t end = split_plain(r, data, size);
    if (end > 0) {
        *record = (struct csv_record){r->line++, r->fields, r->count};
        r->at += end;
        return CSV_RECORD;
    }
    *record = (struct csv_record){.line = r->line};
    if (!find_end(r, data, size, &end)) {
        if (size == CSV_RECORD_SIZE_MAX) {
            return refuse_long(r, e);
        }
        if (!r->ended) {
            return CSV_MORE;
        }
        end = r->search.state == QUOTED && r->search.quoted_end > 0 ? r->search.quoted_end : size;
    }
    const char *fault = split(r, data, data + end);
    advance(r, end);
    uint64_t line_last = r->line;
    advance(r, end < size ? 1 : 0);
    if (fault == NULL) {
        *record = (struct csv_record){record->line, r->fields, r->count};
        return CSV_RECORD;
    }
    if (line_last > record->line) {
        (void)err_set(e, ERR_INVALID, "%s (the record ends on line %" PRIu64 ")", fault, line_last);
    } else {
        (void)err_set(e, ERR_INVALID, "%s", fault);
    }
    return CSV_BAD;
}
