/* SPDX-License-Identifier: Apache-2.0 */
/* Parses InfluxDB's line protocol in place. A fast path compares the expected field names and
 * converts digits eight bytes at a time. */
#include "proto/influx/line_protocol.h"

#include "base/check.h"
#include "base/text/ascii.h"
#include "base/utf8.h"
#include "proto/number_text.h"

const char *line_type_name(enum line_type type)
{
    switch (type) {
    case LINE_FLOAT:
        return "float";
    case LINE_INTEGER:
        return "integer";
    case LINE_UNSIGNED:
        return "unsigned integer";
    case LINE_BOOL:
        return "boolean";
    case LINE_STRING:
        return "string";
    }
    PANIC("line type %d", (int)type);
}

/* --- lines --- */

static const uint8_t *find(const uint8_t *from, const uint8_t *end, uint8_t byte)
{
    const uint8_t *found = from == end ? NULL : memchr(from, byte, (size_t)(end - from));
    return found == NULL ? end : found;
}

/* Sets the end of the line to the next newline from r->at on. */
static void set_limit(struct line_reader *r)
{
    r->newline = find(r->at, r->end, '\n');
    r->limit = r->newline > r->at && r->newline[-1] == '\r' ? r->newline - 1 : r->newline;
}

static void skip_blanks(struct line_reader *r)
{
    while (r->at < r->limit && (*r->at == ' ' || *r->at == '\t')) {
        r->at++;
    }
}

/* Returns the quote that closes a string, or NULL if there is none. */
static const uint8_t *find_quote(const uint8_t *p, const uint8_t *end)
{
    for (; p < end && *p != '"'; p++) {
        if (*p == '\\' && p + 1 < end) {
            p++;
        }
    }
    return p < end ? p : NULL;
}

/* Moves r->newline to the real end of the line, past newlines inside quoted strings. An unclosed
 * quote is ignored, and makes the result false. No other quote can follow it, so the rest of the
 * text is searched in vain only once. */
static bool skip_rest(struct line_reader *r)
{
    const uint8_t *p = find(r->at, r->newline, '"');
    for (; p < r->newline; p = find(p + 1, r->newline, '"')) {
        if (p[-1] != '=') {
            continue;
        }
        p = find_quote(p + 1, r->end);
        if (p == NULL) {
            return false;
        }
        if (p > r->newline) {
            r->newline = find(p, r->end, '\n');
        }
    }
    return true;
}

size_t line_swallowed(struct line_reader *r)
{
    size_t count = 0;
    (void)skip_rest(r);
    for (const uint8_t *p = r->first; p < r->newline; p = find(p + 1, r->newline, '\n')) {
        count++;
    }
    return count;
}

const uint8_t *line_end(struct line_reader *r)
{
    (void)skip_rest(r);
    return r->newline;
}

static void leave_line(struct line_reader *r)
{
    if (r->newline == NULL) {
        return; /* no line has been read yet */
    }
    r->number += line_swallowed(r) + 1;
    r->at = r->newline < r->end ? r->newline + 1 : r->end;
}

void line_reader_init(struct line_reader *r, struct bytes text)
{
    static const uint8_t nothing;
    (void)utf8_take_mark(&text);
    const uint8_t *data = text.data == NULL ? &nothing : text.data;
    *r = (struct line_reader){.number = 1, .at = data, .end = data + text.size};
}

void line_reader_go_to(struct line_reader *r, const uint8_t *at, uint64_t number)
{
    CHECK(r->newline == NULL);
    CHECK(at <= r->end);
    r->at = at;
    r->number = number;
}

/* Returns the first unescaped space, or the end of the line. */
static const uint8_t *find_blank(const struct line_reader *r)
{
    const uint8_t *p = find(r->at, r->limit, ' ');
    while (p < r->limit && p > r->at && p[-1] == '\\') {
        p = find(p + 1, r->limit, ' ');
    }
    return p;
}

bool line_next(struct line_reader *r)
{
    do {
        leave_line(r);
        set_limit(r);
        r->first = r->newline;
        skip_blanks(r);
        if (r->at < r->limit && *r->at == '#') {
            r->at = r->newline; /* quotes have no meaning in a comment line */
        }
    } while (r->at >= r->limit && r->newline < r->end);
    if (r->at >= r->limit) {
        r->at = r->newline;
        return false;
    }
    const uint8_t *blank = find_blank(r);
    r->series = bytes_of(r->at, (size_t)(blank - r->at));
    r->at = blank;
    r->why = NULL;
    r->in_time = false;
    r->has_time = false;
    r->time = 0;
    skip_blanks(r);
    return true;
}

/* The time at the end of a line, as written; empty: there is none. */
static struct bytes written_time(const struct line_reader *r)
{
    const uint8_t *end = r->newline;
    while (end > r->at && (end[-1] == ' ' || end[-1] == '\r')) {
        end--;
    }
    const uint8_t *p = end;
    while (p > r->at && (p[-1] == '-' || ascii_is_digit(p[-1]))) {
        p--;
    }
    return p > r->at && p[-1] == ' ' ? bytes_of(p, (size_t)(end - p)) : (struct bytes){0};
}

size_t line_whole(struct bytes text, size_t lines_max, bool more)
{
    struct line_reader r;
    struct bytes series = {0}; /* the series of the last row */
    struct bytes time = {0};
    size_t size = 0;
    size_t begin = 0; /* offset at which the last row begins */
    line_reader_init(&r, text);
    for (size_t i = 0; line_next(&r) && skip_rest(&r) && r.newline < r.end; i++) {
        struct bytes now = written_time(&r);
        bool same = size > 0 && bytes_equal(r.series, series) && bytes_equal(now, time);
        if (i == lines_max) {
            return same && begin > 0 ? begin : size;
        }
        if (!same) {
            begin = size;
        }
        series = r.series;
        time = now;
        size = (size_t)(r.newline + 1 - text.data);
    }
    /* A row without a time is not held back, since it gets its request's time. */
    return more && time.size > 0 ? begin : size;
}

/* --- fields --- */

static enum line_step bad(struct line_reader *r, const char *why)
{
    r->why = why;
    return LINE_BAD;
}

/* Whether the next field has the name r->expected. Equal bytes have equal escapes, so the name ends
 * where it did in the earlier line. */
static bool is_expected(const struct line_reader *r)
{
    size_t size = r->expected.size;
    return size > 0 && size < (size_t)(r->limit - r->at) && r->at[size] == '=' &&
           memcmp(r->at, r->expected.data, size) == 0;
}

static bool read_name(struct line_reader *r, struct line_field *f)
{
    if (is_expected(r)) {
        f->name = r->expected;
        r->at += f->name.size + 1;
        return true;
    }
    const uint8_t *p = r->at;
    while (p < r->limit && *p != '=' && *p != ',' && *p != ' ') {
        p += *p == '\\' && p + 1 < r->limit ? 2 : 1;
    }
    f->name = bytes_of(r->at, (size_t)(p - r->at));
    if (p >= r->limit || *p != '=' || f->name.size == 0) {
        return false;
    }
    r->at = p + 1;
    return true;
}

static bool read_text(struct line_reader *r, struct line_field *f)
{
    const uint8_t *first = r->at + 1;
    const uint8_t *quote = find_quote(first, r->end);
    if (quote == NULL) {
        return false;
    }
    f->type = LINE_STRING;
    f->text = bytes_of(first, (size_t)(quote - first));
    r->at = quote + 1;
    if (quote > r->newline) {
        set_limit(r);
    }
    return true;
}

static bool read_bool(struct line_reader *r, struct line_field *f)
{
    static const char *const words[] = {"t", "true",  "T", "True",  "TRUE",
                                        "f", "false", "F", "False", "FALSE"};
    const uint8_t *p = r->at;
    while (p < r->limit && *p != ',' && *p != ' ') {
        p++;
    }
    struct bytes word = bytes_of(r->at, (size_t)(p - r->at));
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (bytes_equal(word, bytes_str(words[i]))) {
            f->type = LINE_BOOL;
            f->word = i < 5 ? 1 : 0;
            r->at = p;
            return true;
        }
    }
    return false;
}

static bool read_number(struct line_reader *r, struct line_field *f)
{
    struct number n = number_read(bytes_of(r->at, (size_t)(r->limit - r->at)));
    switch (n.type) {
    case NUMBER_NONE:
        return false;
    case NUMBER_FLOAT:
        f->type = LINE_FLOAT;
        break;
    case NUMBER_INTEGER:
        f->type = LINE_INTEGER;
        break;
    case NUMBER_UNSIGNED:
        f->type = LINE_UNSIGNED;
        break;
    }
    f->word = n.word;
    r->at += n.size;
    return true;
}

static const char *read_value(struct line_reader *r, struct line_field *f)
{
    if (r->at >= r->limit) {
        return "a field has no value";
    }
    uint8_t first = *r->at;
    if (ascii_is_digit(first) || first == '-' || first == '.') {
        return read_number(r, f) ? NULL : "a field's value is not a number, or is out of range";
    }
    if (first == '"') {
        return read_text(r, f) ? NULL : "a field's text has no closing quote";
    }
    return read_bool(r, f) ? NULL : "a field's value is neither number, boolean nor text in quotes";
}

/* Whether all eight bytes of the word are ASCII digits. */
static bool are_digits(uint64_t word)
{
    const uint64_t each = UINT64_C(0x0101010101010101);
    return (word & 0xf0 * each) == 0x30 * each && ((word + 6 * each) & 0xf0 * each) == 0x30 * each;
}

/* Converts eight ASCII digits to their value, by combining neighbours into numbers of two, four and
 * eight digits. The first digit is the low byte. */
static uint64_t value_of_digits(uint64_t word)
{
    word &= UINT64_C(0x0f0f0f0f0f0f0f0f);
    word = (word * 10 + (word >> 8)) & UINT64_C(0x00ff00ff00ff00ff);
    word = (word * 100 + (word >> 16)) & UINT64_C(0x0000ffff0000ffff);
    return (word * 10000 + (word >> 32)) & UINT32_MAX;
}

static enum line_step read_time(struct line_reader *r)
{
    skip_blanks(r);
    if (r->at == r->limit) {
        return LINE_DONE;
    }
    bool negative = *r->at == '-';
    const uint8_t *first = r->at + (negative ? 1 : 0);
    const uint8_t *p = first;
    uint64_t sum = 0;
    uint64_t max = (uint64_t)INT64_MAX + (negative ? 1 : 0);
    for (int i = 0; i < 2 && r->limit - p >= 8 && are_digits(bytes_get_u64(p)); i++, p += 8) {
        sum = sum * 100000000 + value_of_digits(bytes_get_u64(p)); /* 16 digits cannot overflow */
    }
    for (; p < r->limit && ascii_is_digit(*p); p++) {
        uint64_t digit = (uint64_t)(*p - '0');
        if (sum > (max - digit) / 10) {
            return bad(r, "the time is out of range");
        }
        sum = sum * 10 + digit;
    }
    bool any = p > first;
    r->at = p;
    skip_blanks(r);
    if (!any || r->at < r->limit) {
        return bad(r, "the time is not an integer");
    }
    r->has_time = true;
    r->time = (int64_t)(negative ? 0 - sum : sum);
    return LINE_DONE;
}

enum line_step line_step(struct line_reader *r, struct line_field *field)
{
    if (r->in_time) {
        return read_time(r);
    }
    if (r->at == r->limit) {
        return bad(r, "a field is missing");
    }
    if (!read_name(r, field)) {
        return bad(r, "a field is not written as name=value");
    }
    const char *why = read_value(r, field);
    if (why != NULL) {
        return bad(r, why);
    }
    r->in_time = r->at >= r->limit || *r->at == ' ';
    if (!r->in_time && *r->at != ',') {
        return bad(r, "unexpected text follows a field's value");
    }
    r->at += r->in_time ? 0 : 1;
    return LINE_FIELD;
}

/* --- the fast path for expected fields ---
 *
 * These functions read eight bytes at a time, up to eight past the end of the line. */

enum { USUAL_MISSING_MAX = 2, EXACT_DIGITS_MAX = 15 };

static const uint64_t powers_of_ten[] = {1,      10,      100,      1000,     10000,
                                         100000, 1000000, 10000000, 100000000};

/* Whether the text at p begins with 'name' followed by '='. */
static inline bool is_named(const uint8_t *p, const uint8_t *limit, struct bytes name)
{
    size_t size = name.size;
    if (size >= (size_t)(limit - p) || p[size] != '=') {
        return false;
    }
    uint64_t different = 0;
    if (size < 8) {
        for (size_t i = 0; i < size; i++) {
            different |= (uint64_t)(p[i] ^ name.data[i]);
        }
        return different == 0;
    }
    for (size_t i = 0; i + 8 < size; i += 8) {
        different |= bytes_get_u64(p + i) ^ bytes_get_u64(name.data + i);
    }
    return different == 0 && bytes_get_u64(p + size - 8) == bytes_get_u64(name.data + size - 8);
}

/* Appends the next digits, at most eight, to *number, and returns how many there are. */
static inline size_t take_eight(const uint8_t *p, uint64_t *number)
{
    const uint64_t each = UINT64_C(0x0101010101010101);
    uint64_t word = bytes_get_u64(p) ^ 0x30 * each;
    uint64_t others = (word | (word + 0x76 * each)) & 0x80 * each;
    size_t count = others == 0 ? 8 : (size_t)__builtin_ctzll(others) / 8;
    if (count > 0) {
        *number = *number * powers_of_ten[count] + value_of_digits(word << (64 - 8 * count));
    }
    return count;
}

/* Parses a number with few digits and no exponent, and returns its size or 0. The caller must check
 * that it is not just the start of a longer number. */
static inline size_t read_short_number(const uint8_t *start, enum line_type type, uint64_t *word)
{
    bool negative = *start == '-';
    const uint8_t *p = start + (negative ? 1 : 0);
    uint64_t number = 0;
    size_t count = take_eight(p, &number);
    count += count == 8 ? take_eight(p + 8, &number) : 0;
    p += count;
    if (type == LINE_INTEGER) {
        *word = negative ? 0 - number : number;
        return count > 0 && *p == 'i' ? (size_t)(p + 1 - start) : 0;
    }
    size_t decimals = 0;
    if (*p == '.') {
        decimals = take_eight(p + 1, &number);
        p += 1 + decimals;
    }
    if (count == 0 || count + decimals > EXACT_DIGITS_MAX) {
        return 0;
    }
    /* Both operands are exact doubles, so the quotient is correctly rounded, as in
     * number_text.h. */
    double v = (double)(int64_t)number / (double)(int64_t)powers_of_ten[decimals];
    if (negative) {
        v = -v;
    }
    memcpy(word, &v, sizeof v);
    return (size_t)(p - start);
}

static inline bool ends_value(const uint8_t *p, const uint8_t *limit)
{
    return *p == ',' || *p == ' ' || p == limit;
}

/* Parses a complete field value of that type. Returns its end, or NULL on failure. */
static inline const uint8_t *read_usual_value(const uint8_t *p, const uint8_t *limit,
                                              enum line_type type, uint64_t *word)
{
    size_t size = read_short_number(p, type, word);
    if (size > 0 && ends_value(p + size, limit)) {
        return p + size;
    }
    struct number n = number_read(bytes_of(p, (size_t)(limit - p)));
    *word = n.word;
    bool fits = n.type == (type == LINE_INTEGER ? NUMBER_INTEGER : NUMBER_FLOAT);
    return fits && ends_value(p + n.size, limit) ? p + n.size : NULL;
}

size_t line_take_usual(struct line_reader *r, const struct line_usual *usual, size_t count,
                       uint64_t *words, uint32_t *places)
{
    const uint8_t *p = r->at;
    const uint8_t *limit = r->limit;
    size_t taken = 0;
    if (r->end - limit < 8) {
        return 0;
    }
    for (size_t i = 0; i < count && i - taken <= USUAL_MISSING_MAX; i++) {
        if (!is_named(p, limit, usual[i].name)) {
            continue;
        }
        p = read_usual_value(p + usual[i].name.size + 1, limit, usual[i].type, &words[taken]);
        if (p == NULL) {
            return 0;
        }
        places[taken++] = (uint32_t)i;
        if (*p != ',') {
            r->at = p;
            r->in_time = true;
            return taken;
        }
        p++;
    }
    return 0;
}

/* --- the measurement and tags --- */

/* Returns the offset of the first unescaped 'a' or 'b', or the size of the text. */
static size_t find_stop(struct bytes text, uint8_t a, uint8_t b)
{
    size_t i = 0;
    while (i < text.size &&
           ((text.data[i] != a && text.data[i] != b) || (i > 0 && text.data[i - 1] == '\\'))) {
        i++;
    }
    return i;
}

static struct bytes take(struct bytes *from, size_t size)
{
    struct bytes taken = bytes_of(from->data, size);
    *from = bytes_of(from->data + size, from->size - size);
    return taken;
}

struct bytes line_take_measurement(struct bytes *series)
{
    return take(series, find_stop(*series, ',', ','));
}

enum err_code line_take_tag(struct bytes *left, struct bytes *name, struct bytes *value,
                            struct err *e)
{
    CHECK(left->size > 0);
    CHECK(left->data[0] == ',');
    (void)take(left, 1);
    *name = take(left, find_stop(*left, '=', ','));
    bool has_value = left->size > 0 && left->data[0] == '=';
    if (has_value) {
        (void)take(left, 1);
        /* InfluxDB accepts an unescaped '=' as the first byte of a value. */
        size_t skipped = left->size > 0 && left->data[0] == '=' ? 1 : 0;
        struct bytes rest = bytes_of(left->data + skipped, left->size - skipped);
        *value = take(left, skipped + find_stop(rest, '=', ','));
    }
    if (!has_value || name->size == 0 || value->size == 0 ||
        (left->size > 0 && left->data[0] == '=')) {
        return err_set(e, ERR_INVALID, "a tag is not written as name=value");
    }
    return ERR_OK;
}

/* --- escapes --- */

static bool is_escaped(enum line_part part, uint8_t c)
{
    switch (part) {
    case LINE_MEASUREMENT: /* some clients escape '=' in a measurement too */
    case LINE_FIELD_NAME:
        return c == ',' || c == ' ' || c == '=' || c == '"';
    case LINE_TAG:
        return c == ',' || c == ' ' || c == '=';
    case LINE_TEXT:
        return c == '"' || c == '\\';
    }
    PANIC("line part %d", (int)part);
}

struct bytes line_unescape(enum line_part part, struct bytes written, struct buf *scratch)
{
    if (written.size == 0 || memchr(written.data, '\\', written.size) == NULL) {
        return written;
    }
    buf_reset(scratch);
    uint8_t *out = buf_extend(scratch, written.size);
    size_t size = 0;
    for (size_t i = 0; i < written.size; i++) {
        bool escape = written.data[i] == '\\' && i + 1 < written.size;
        i += escape && is_escaped(part, written.data[i + 1]) ? 1 : 0;
        out[size++] = written.data[i];
    }
    return bytes_of(out, size);
}

/* --- times --- */

bool line_precision(struct bytes name, int64_t *unit_ns)
{
    static const struct {
        const char *name;
        int64_t unit_ns;
    } units[] = {
        {"", 1},         {"ns", 1},         {"n", 1},           {"us", 1000},         {"u", 1000},
        {"ms", 1000000}, {"s", 1000000000}, {"m", 60000000000}, {"h", 3600000000000},
    };
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (bytes_equal(name, bytes_str(units[i].name))) {
            *unit_ns = units[i].unit_ns;
            return true;
        }
    }
    return false;
}
