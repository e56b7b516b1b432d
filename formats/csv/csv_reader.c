/* SPDX-License-Identifier: Apache-2.0 */
/* The incremental CSV parser. A fast path, take_plain(), splits a simple line in one pass.
 * Any other record takes two passes: find_end() finds its end with a state machine that
 * can resume when more input arrives, and split() decodes its fields into a buffer. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier): rawmemchr */
#endif
#include "csv/csv_reader.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/utf8.h"

_Static_assert(CSV_RECORD_SIZE_MAX == 3 * LIMIT_MIB, "as the messages say");

static const char *const fault_texts[] = {
    [CSV_OPEN_QUOTE] = "a quote is not closed",
    [CSV_STRAY_RETURN] = "a carriage return inside a line",
    [CSV_STRAY_LINE_FEED] = "a line feed inside a line",
    [CSV_STRAY_QUOTE] = "a quote inside a field that is not quoted",
    [CSV_STRAY_ZERO] = "a zero byte outside quotes",
    [CSV_AFTER_QUOTE] = "text after a closing quote",
    [CSV_TOO_WIDE] = "too many fields",
    [CSV_TOO_LONG] = "longer than 3 MiB",
    [CSV_QUOTE_TOO_LONG] = "a quote is not closed within 3 MiB",
};

/* ODD is a zero byte or an escape, and unless the quoting is strict any byte that is not ASCII. */
enum byte_kind { ORDINARY, SEPARATOR, QUOTE, LINE_END, RETURN, ODD };

/* The state of the search for the end of a record.
 *
 *   FIELD_START ─ other ─► BARE ─ separator ─► FIELD_START
 *        └─ quote ─► QUOTED ◄─ quote ─► QUOTE_SEEN ─ other ─► BARE
 *
 * A line end in any state but QUOTED ends the record. */
enum state { FIELD_START, BARE, QUOTED, QUOTE_SEEN };

enum { SHORT_SIZE = 256 };

/* The progress of find_end(). In a record of at least SHORT_SIZE bytes, the search resumes here
 * when more input arrives. */
struct search {
    enum state state;
    size_t seen; /* bytes scanned from the record's start */
    /* Strict quoting: offset of the first line end after the open quote; 0: none yet. */
    size_t quoted_end;
};

struct csv_reader {
    struct csv_syntax syntax;
    bool strict;
    int escape;      /* the escape character; -1: quotes are escaped by doubling */
    int plain_quote; /* the quote character for take_plain(); -1 if there is an escape character */
    uint8_t kinds[256];
    struct buf input;   /* unread from 'at' on; followed by a line feed, which stops every scan */
    size_t at;          /* where the next record begins */
    uint64_t line;      /* line number at 'at' */
    bool ended;         /* nothing more will be fed */
    bool started;       /* the byte order mark was looked for */
    bool skipping;      /* discarding the rest of an overlong line */
    bool has_line_feed; /* an LF or CRLF line end has been seen */
    bool has_lone_return;
    bool tries_plain; /* take_plain() may read the next record */
    bool has_waited;  /* it has met the end of the input since its last record */
    struct search search;
    struct buf text;          /* the decoded fields of the record */
    struct csv_field *fields; /* owned; has one extra slot as scratch for fields beyond the width */
    const struct csv_field *field_last; /* the last slot of 'fields' within the width */
    size_t count;
    struct csv_details details;
};

struct csv_reader *csv_reader_open(struct csv_syntax syntax)
{
    syntax.quote = (char)(syntax.quote != 0 ? syntax.quote : '"');
    syntax.trims = syntax.trims && syntax.separator != ' ';
    syntax.width = syntax.width > 0 ? syntax.width : CSV_FIELDS_MAX;
    bool quotes = syntax.quoting != CSV_QUOTING_BACKSLASH;
    CHECK(!quotes || syntax.separator != syntax.quote);
    CHECK(syntax.separator != '\n');
    CHECK(syntax.separator != '\r');
    struct csv_reader *r = mem_zalloc(sizeof *r);
    r->syntax = syntax;
    r->strict = syntax.quoting == CSV_QUOTING_STRICT;
    r->escape = syntax.escape != 0 && syntax.escape != syntax.quote ? (uint8_t)syntax.escape : -1;
    if (!quotes) {
        r->escape = '\\';
    }
    r->plain_quote = r->escape < 0 ? (uint8_t)syntax.quote : -1;
    memset(r->kinds + 0x80, r->strict ? ORDINARY : ODD, 0x80);
    r->kinds[(uint8_t)syntax.quote] = quotes ? QUOTE : ORDINARY;
    r->kinds[0] = r->kinds[r->escape > 0 ? r->escape : 0] = ODD;
    r->kinds['\n'] = LINE_END;
    r->kinds['\r'] = syntax.cr_ends_lines ? LINE_END : RETURN;
    r->kinds[(uint8_t)syntax.separator] = SEPARATOR;
    r->fields = mem_alloc((syntax.width + 1) * sizeof *r->fields);
    r->field_last = r->fields + syntax.width - 1;
    r->line = 1;
    r->started = syntax.keeps_mark;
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
    r->input.size -= r->at;
    if (r->at > 0 && r->input.size > 0) {
        memmove(r->input.data, r->input.data + r->at, r->input.size);
    }
    r->at = 0;
    buf_reserve(&r->input, piece.size + 1);
    buf_put_bytes(&r->input, piece);
    r->input.data[r->input.size] = '\n';
}

void csv_reader_end(struct csv_reader *r)
{
    r->ended = true;
}

const struct csv_details *csv_reader_details(const struct csv_reader *r)
{
    return &r->details;
}

size_t csv_reader_pending(const struct csv_reader *r)
{
    return r->input.size - r->at;
}

/* Skips ordinary bytes. It needs no bounds check, because a sentinel line feed follows the
 * input. */
static inline const uint8_t *skip_ordinary(const struct csv_reader *r, const uint8_t *p)
{
#pragma GCC unroll 8
    while (r->kinds[*p] == ORDINARY) {
        p++;
    }
    return p;
}

/* --- finding the end of a record --- */

/* Whether only blanks stand between the start of a field and the byte at 'at'. */
static bool starts_field(const struct csv_reader *r, const uint8_t *data, size_t at)
{
    while (r->syntax.trims && at > 0 && data[at - 1] == ' ') {
        at--;
    }
    return at == 0 || r->kinds[data[at - 1]] == SEPARATOR || r->kinds[data[at - 1]] == LINE_END;
}

/* Advances the state by one byte that is outside quotes and not a line end. Returns false if the
 * opening quote turns out to be stray. */
static bool step_outside(const struct csv_reader *r, const uint8_t *data, struct search *s)
{
    enum byte_kind kind = r->kinds[data[s->seen]];
    bool blank = r->syntax.trims && data[s->seen] == ' ';
    if (kind == SEPARATOR) {
        s->state = FIELD_START;
        s->quoted_end = 0;
    } else if (kind == QUOTE && (s->state != BARE || r->syntax.quoting == CSV_QUOTING_ANYWHERE)) {
        s->state = QUOTED;
    } else if (s->state == QUOTE_SEEN && s->quoted_end > 0 && kind != RETURN && !blank &&
               starts_field(r, data, s->seen - 1)) {
        return false;
    } else if (s->state != FIELD_START || !blank) {
        s->state = BARE;
    }
    return true;
}

/* Sets *end to the size of the record without its final line end. Returns false if the record does
 * not end within 'size' bytes. */
static bool find_end(const struct csv_reader *r, struct search *s, size_t size, size_t *end)
{
    const uint8_t *data = r->input.data + r->at;
    for (; s->seen < size; s->seen++) {
        enum byte_kind kind = r->kinds[data[s->seen]];
        if (kind == ORDINARY && (s->state == BARE || s->state == QUOTED)) {
            s->seen = (size_t)(skip_ordinary(r, data + s->seen) - data) - 1;
        } else if (data[s->seen] == r->escape &&
                   (s->state == QUOTED || r->syntax.quoting == CSV_QUOTING_BACKSLASH)) {
            s->seen++; /* skip the escaped byte, which may not have arrived yet */
        } else if (s->state == QUOTED) {
            bool first_break = r->strict && kind == LINE_END && s->quoted_end == 0;
            s->state = kind == QUOTE ? QUOTE_SEEN : QUOTED;
            if (first_break) {
                s->quoted_end = s->seen;
            }
        } else if (kind == LINE_END || !step_outside(r, data, s)) {
            *end = kind == LINE_END ? s->seen : s->quoted_end;
            return true;
        }
    }
    return false;
}

/* --- splitting a record --- */

static inline struct bytes trim(const struct csv_reader *r, const uint8_t *start,
                                const uint8_t *end)
{
    while (start < end && (start[0] == ' ' || end[-1] == ' ') && r->syntax.trims) {
        if (start[0] == ' ') {
            start++;
        } else {
            end--;
        }
    }
    return bytes_of(start, (size_t)(end - start));
}

static inline bool is_null_marker(const struct csv_reader *r, struct bytes text)
{
    return text.size == r->syntax.null.size && bytes_equal(text, r->syntax.null);
}

static const uint8_t *skip_blanks(bool skips, const uint8_t *p, const uint8_t *end)
{
    while (skips && p < end && *p == ' ') {
        p++;
    }
    return p;
}

/* The rest of a record, and where its decoded text goes. */
struct decoding {
    const uint8_t *p;
    const uint8_t *end;
    uint8_t *out;
};

/* Decodes a quoted section, including both quotes. Returns false if the closing quote is
 * missing. */
static inline bool take_quoted(const struct csv_reader *r, struct decoding *d)
{
    uint8_t quote = *d->p++;
    bool doubles = r->escape < 0 || r->syntax.quoting != CSV_QUOTING_ANYWHERE;
    while (d->p < d->end) {
        uint8_t c = *d->p++;
        if (c == quote && (d->p == d->end || *d->p != quote || !doubles)) {
            return true;
        }
        bool escapes = c == r->escape && d->p < d->end && (*d->p == quote || *d->p == c);
        *d->out++ = c == quote || escapes ? *d->p++ : c;
    }
    return false;
}

/* Decodes what follows a backslash. */
static uint8_t unescape(const struct csv_reader *r, struct decoding *d)
{
    static const char letters[] = "bfnrtv";
    static const char controls[] = "\b\f\n\r\t\v";
    uint8_t c = *d->p++;
    bool octal = c >= '0' && c <= '7';
    int base = octal ? 8 : 16;
    int value = octal ? c - '0' : 0;
    int count = 0;
    for (; (octal || c == 'x') && count < 2 && d->p < d->end; count++, d->p++) {
        int digit = r->kinds[*d->p] == SEPARATOR ? -1 : bytes_hex_digit(*d->p);
        if (digit < 0 || digit >= base) {
            break;
        }
        value = (value * base) + digit;
    }
    if (octal || count > 0) {
        return (uint8_t)value;
    }
    const char *letter = memchr(letters, c, sizeof letters - 1);
    return letter != NULL ? (uint8_t)controls[letter - letters] : c;
}

static enum csv_fault strict_fault(enum byte_kind kind, bool quoted)
{
    if (kind == RETURN) {
        return CSV_STRAY_RETURN;
    }
    if (quoted) {
        return CSV_AFTER_QUOTE;
    }
    return kind == ODD ? CSV_STRAY_ZERO : CSV_STRAY_QUOTE;
}

/* Decodes a field up to its separator. */
static inline enum csv_fault take_field(const struct csv_reader *r, struct decoding *d,
                                        bool *quoted)
{
    const uint8_t *start = d->p;
    while (d->p < d->end && r->kinds[*d->p] != SEPARATOR) {
        enum byte_kind kind = r->kinds[*d->p];
        if (kind == ORDINARY && !(*quoted && r->strict)) {
            *d->out++ = *d->p++;
        } else if (kind == QUOTE && (d->p == start || r->syntax.quoting == CSV_QUOTING_ANYWHERE)) {
            *quoted = true;
            if (!take_quoted(r, d)) {
                return CSV_OPEN_QUOTE;
            }
            d->p = skip_blanks(r->syntax.trims, d->p, d->end);
        } else if (r->strict) {
            return strict_fault(kind, *quoted);
        } else {
            uint8_t c = *d->p++;
            bool escapes = c == '\\' && r->syntax.quoting == CSV_QUOTING_BACKSLASH && d->p < d->end;
            if (escapes) {
                c = unescape(r, d);
            }
            *d->out++ = c;
        }
    }
    return CSV_FINE;
}

static enum csv_fault split(struct csv_reader *r, struct bytes record)
{
    r->text.size = 0;
    buf_reserve(&r->text, record.size + 1);
    struct decoding d = {record.data, record.data + record.size, r->text.data};
    while (r->syntax.aligned && d.p < d.end && d.end[-1] == ' ') {
        d.end--;
    }
    for (r->count = 0; !r->strict || r->count < r->syntax.width; d.p++) {
        const uint8_t *start = skip_blanks(r->syntax.trims || r->syntax.aligned, d.p, d.end);
        const uint8_t *text = d.out;
        struct csv_field *f = &r->fields[r->count < r->syntax.width ? r->count : r->syntax.width];
        bool quoted = false;
        d.p = start;
        r->count++;
        enum csv_fault fault = take_field(r, &d, &quoted);
        f->quoted = quoted;
        f->null = !r->strict && is_null_marker(r, bytes_of(start, (size_t)(d.p - start)));
        f->text = quoted ? bytes_of(text, (size_t)(d.out - text)) : trim(r, text, d.out);
        if (f->null) {
            f->text = r->syntax.null;
        }
        if (fault != CSV_FINE || d.p == d.end) {
            return fault;
        }
    }
    return CSV_TOO_WIDE;
}

/* Skips ordinary bytes and those that are not ASCII. */
static inline const uint8_t *skip_any_text(const struct csv_reader *r, const uint8_t *p,
                                           bool *is_ascii)
{
    p = skip_ordinary(r, p);
    if (__builtin_expect(*p < 0x80, 1)) {
        return p;
    }
    *is_ascii = false;
    while ((r->kinds[*p] == ORDINARY) | ((*p >= 0x80) & (r->kinds[*p] == ODD))) {
        p++;
    }
    return p;
}

/* Reads the quoted field at 'start', and returns its end. NULL: it does not end within the line.
 * A field with doubled quotes is appended to r->text. */
static inline const uint8_t *take_quoted_in_line(struct csv_reader *r, const uint8_t *start,
                                                 const uint8_t *line_feed, struct csv_field *f)
{
    uint8_t quote = *start++;
    const uint8_t *p = *start == quote ? start : memchr(start, quote, (size_t)(line_feed - start));
    if (p == NULL) {
        return NULL;
    }
    *f = (struct csv_field){bytes_of(start, (size_t)(p - start)), true, false};
    if (p[1] != quote) {
        return p + 1;
    }
    /* Only the first such field of a line can move the buffer, because decoding shortens text. */
    buf_reserve(&r->text, (size_t)(line_feed - start));
    uint8_t *text = r->text.data + r->text.size;
    size_t size = 0;
    for (p = start; p < line_feed; text[size++] = *p++) {
        if (*p != quote) {
            continue;
        }
        if (*++p != quote) {
            f->text = bytes_of(text, size);
            r->text.size += size;
            return p;
        }
    }
    return NULL;
}

/* The common case in one pass: a record of one line that ends with a line feed and has no escape
 * character. False: the record needs split(). Inlined, so that 'strict' is a constant. */
__attribute__((always_inline)) static inline bool take_plain(struct csv_reader *r, bool strict,
                                                             struct csv_record *record)
{
    const uint8_t *data = r->input.data + r->at;
    const uint8_t *p = data;
    const uint8_t *line_feed = NULL; /* the line's end; searched for only once a quote is seen */
    struct csv_field *f = r->fields;
    bool is_ascii = true;
    for (;; p++, f++) {
        const uint8_t *start = p;
        if (*p != r->plain_quote) {
            p = strict ? skip_ordinary(r, p) : skip_any_text(r, p, &is_ascii);
            struct bytes text = strict ? trim(r, start, p) : bytes_of(start, (size_t)(p - start));
            *f = (struct csv_field){text, false, !strict && is_null_marker(r, text)};
        } else {
            if (line_feed == NULL) {
                line_feed = rawmemchr(p, '\n');
                r->text.size = 0;
            }
            p = take_quoted_in_line(r, start, line_feed, f);
            if (p == NULL) {
                return false;
            }
        }
        if (r->kinds[*p] != SEPARATOR || f == r->field_last) {
            break;
        }
    }
    size_t raw_size = (size_t)(p - data);
    size_t size = raw_size + (*p == '\r' ? 2 : 1);
    if (data[size - 1] != '\n' || size > csv_reader_pending(r) || raw_size == 0 ||
        (strict && size > CSV_RECORD_SIZE_MAX)) {
        return false;
    }
    *record = (struct csv_record){r->line++, r->fields, (size_t)(f - r->fields) + 1};
    r->details.raw = bytes_of(data, raw_size);
    r->details.is_ascii = !strict && is_ascii && line_feed == NULL;
    r->has_waited = false;
    r->at += size;
    return true;
}

/* --- advancing through the input --- */

/* Consumes 'size' bytes of a record, and counts the line ends in them. */
static void advance(struct csv_reader *r, size_t size)
{
    CHECK(size <= csv_reader_pending(r));
    const uint8_t *data = r->input.data + r->at;
    bool counts_returns = r->syntax.cr_ends_lines && !r->syntax.one_line_end;
    for (size_t i = 0; i < size; i++) {
        if (data[i] <= '\r' &&
            (data[i] == '\n' || (counts_returns && data[i] == '\r' && data[i + 1] != '\n'))) {
            r->line++;
        }
    }
    r->at += size;
    r->search = (struct search){0};
}

/* Whether the line end that is 'offset' bytes ahead may be the first half of a CRLF. */
static bool is_undecided(const struct csv_reader *r, size_t offset)
{
    return !r->ended && offset + 1 == csv_reader_pending(r) &&
           r->input.data[r->at + offset] == '\r';
}

/* Consumes the next line end, if any. With one_line_end, a change between bare CR and LF is a
 * fault, because that byte more likely belongs to a value. */
static enum csv_fault take_line_end(struct csv_reader *r)
{
    const uint8_t *data = r->input.data + r->at;
    size_t left = csv_reader_pending(r);
    r->line++;
    if (left == 0) {
        return CSV_FINE;
    }
    bool pair = data[0] == '\r' && left > 1 && data[1] == '\n';
    bool lone_return = data[0] == '\r' && !pair;
    r->at += pair ? 2 : 1;
    if (r->syntax.one_line_end && (lone_return ? r->has_line_feed : r->has_lone_return)) {
        return lone_return ? CSV_STRAY_RETURN : CSV_STRAY_LINE_FEED;
    }
    *(lone_return ? &r->has_lone_return : &r->has_line_feed) = true;
    return CSV_FINE;
}

/* Skips the byte order mark, the lines before line_first, and the rest of an overlong line. Returns
 * false if more input is needed. */
static bool skip_unread(struct csv_reader *r)
{
    if (!r->started) {
        struct bytes rest = buf_bytes(&r->input);
        if (rest.size < 3 && !r->ended) {
            return false;
        }
        r->at = utf8_take_mark(&rest) ? r->input.size - rest.size : r->at;
        r->started = true;
    }
    while (r->at < r->input.size && (r->skipping || r->line < r->syntax.line_first)) {
        while (r->kinds[r->input.data[r->at]] != LINE_END) {
            r->at++;
        }
        if (r->at == r->input.size || is_undecided(r, 0)) {
            return false;
        }
        r->skipping = false;
        (void)take_line_end(r);
    }
    return r->at < r->input.size;
}

static enum csv_result refuse(struct csv_reader *r, enum csv_fault fault, struct err *e)
{
    r->details.fault = fault;
    (void)err_set(e, ERR_INVALID, "%s", fault_texts[fault]);
    return CSV_BAD;
}

/* Reads any record, or an empty line, which has no fields. */
static enum csv_result take_record(struct csv_reader *r, struct err *e)
{
    size_t size = csv_reader_pending(r);
    if (r->strict && size > CSV_RECORD_SIZE_MAX) {
        size = CSV_RECORD_SIZE_MAX;
    }
    struct search s = r->search;
    size_t end = size;
    bool found = find_end(r, &s, size, &end);
    size_t stray_end = !found && s.state == QUOTED ? s.quoted_end : 0;
    if (stray_end > 0) {
        end = stray_end;
    }
    if (!found && r->strict && size == CSV_RECORD_SIZE_MAX) {
        advance(r, end);
        r->skipping = true;
        return refuse(r, s.state == QUOTED ? CSV_QUOTE_TOO_LONG : CSV_TOO_LONG, e);
    }
    if (found ? is_undecided(r, end) : !r->ended) {
        /* Restart a short record, so that take_plain() can try it again. */
        r->search = size < SHORT_SIZE ? (struct search){0} : s;
        return CSV_MORE;
    }
    const uint8_t *data = r->input.data + r->at;
    struct bytes raw = bytes_of(data, end - (end > 0 && r->kinds[data[end - 1]] == RETURN ? 1 : 0));
    r->count = 0;
    r->details.raw = raw;
    r->details.is_ascii = false;
    enum csv_fault fault =
        raw.size > 0 || !found || r->syntax.keeps_empty ? split(r, raw) : CSV_FINE;
    uint64_t line_first = r->line;
    advance(r, end);
    uint64_t line_last = r->line;
    enum csv_fault end_fault = take_line_end(r);
    if (fault == CSV_FINE) {
        fault = end_fault;
    }
    if (fault != CSV_FINE && line_last > line_first) {
        r->details.fault = fault;
        (void)err_set(e, ERR_INVALID, "%s (the record ends on line %" PRIu64 ")",
                      fault_texts[fault], line_last);
        return CSV_BAD;
    }
    return fault == CSV_FINE ? CSV_RECORD : refuse(r, fault, e);
}

static bool may_be_plain(const struct csv_reader *r)
{
    bool ends_at_cr = r->syntax.one_line_end ? r->has_lone_return : r->syntax.cr_ends_lines;
    return r->has_line_feed && !ends_at_cr && !r->syntax.aligned && !r->skipping &&
           r->line >= r->syntax.line_first && r->search.seen == 0;
}

/* The slow path of csv_reader_next(). It is not inlined, so that the fast path stays short. */
__attribute__((noinline)) static enum csv_result take_any(struct csv_reader *r,
                                                          struct csv_record *record, struct err *e)
{
    for (;; r->details.empty_count++) {
        enum csv_result result = r->ended ? CSV_END : CSV_MORE;
        bool has_input = skip_unread(r);
        uint64_t line = r->line;
        if (has_input) {
            result = take_record(r, e);
        }
        *record = (struct csv_record){line, r->fields, result == CSV_RECORD ? r->count : 0};
        if (result != CSV_RECORD || r->count > 0) {
            r->tries_plain = may_be_plain(r);
            return result;
        }
    }
}

/* Whether take_plain() gets another try at a line that the end of the input has cut. It gets only
 * one, so that a line in many pieces takes linear time. */
static bool awaits_line_end(const struct csv_reader *r)
{
    if (!r->tries_plain || r->has_waited || r->ended) {
        return false;
    }
    struct bytes rest = bytes_of(r->input.data + r->at, csv_reader_pending(r));
    return rest.size < CSV_RECORD_SIZE_MAX && !bytes_has(rest, '\n') && !bytes_has(rest, '\r');
}

enum csv_result csv_reader_next(struct csv_reader *r, struct csv_record *record, struct err *e)
{
    if (r->at == r->input.size && !r->ended) { /* some clients feed one line at a time */
        *record = (struct csv_record){r->line, r->fields, 0};
        return CSV_MORE;
    }
    bool taken =
        r->tries_plain && (r->strict ? take_plain(r, true, record) : take_plain(r, false, record));
    if (!taken && awaits_line_end(r)) {
        r->has_waited = true;
        *record = (struct csv_record){r->line, r->fields, 0};
        return CSV_MORE;
    }
    return taken ? CSV_RECORD : take_any(r, record, e);
}
