/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/test/random_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/check.h"
#include "base/random.h"

#define PICK(r, array) ((array)[random_below((r), sizeof(array) / sizeof((array)[0]))])

/* Times are written by the C library, so that the reader's own calendar is not the judge. */
struct spelling {
    const char *pattern; /* for strftime(); '|' starts a new field */
    const char *names;
    const char *format;
};

static const struct spelling spellings[] = {
    {"%Y-%m-%dT%H:%M:%S%z", "time", "auto"},
    {"%Y-%m-%d %H:%M:%S", "", "auto"},
    {"%Y/%m/%d %H:%M", "Logged", "auto"},
    {"%d.%m.%Y %H:%M:%S", "Zeitpunkt", "dmy"},
    {"%d/%m/%y %H:%M", "time", "dmy"},
    {"%m/%d/%Y %I:%M:%S %p", "Timestamp", "mdy"},
    {"%-m/%-d/%Y %-H:%M", "when", "mdy"},
    {"%d-%b-%y %H:%M", "time", "auto"},
    {"%a, %d %b %Y %H:%M:%S %z", "time", "auto"},
    {"%B %-d, %Y %-I:%M %p", "date", "auto"},
    {"%Y%m%dT%H%M%S", "time", "auto"},
    {"%s", "at", "auto"},
    {"%s000", "ts", "auto"},
    {"%d.%m.%Y|%H:%M", "Date|Time", "dmy"},
    {"%Y|%-m|%-d|%-H|%-M", "Year|Month|Day|Hour|Minute", "auto"},
};

struct writer {
    struct random random;
    struct buf text;
    struct spelling spelling;
    char separator;
    const char *line_end, *padding, *group, *minus, *marker;
    bool comma, quotes_all, trailing, time_last;
    size_t fields;      /* on the current line so far */
    bool shows_mark[2]; /* the column has a number that only the file's decimal mark reads */
    bool has_open[2];   /* ...and one that both marks read */
};

static void put_field(struct writer *w, const char *text)
{
    if (w->fields++ > 0) {
        buf_printf(&w->text, "%c%s", w->separator, w->padding);
    }
    if (!w->quotes_all && strchr(text, w->separator) == NULL && strpbrk(text, "\"\n") == NULL) {
        buf_printf(&w->text, "%s", text);
        return;
    }
    buf_put_u8(&w->text, '"');
    for (const char *p = text; *p != '\0'; p++) {
        buf_printf(&w->text, *p == '"' ? "%c\"" : "%c", *p);
    }
    buf_put_u8(&w->text, '"');
}

static void put_fields(struct writer *w, const char *list)
{
    do {
        char field[64];
        size_t size = strcspn(list, "|");
        (void)snprintf(field, sizeof field, "%.*s", (int)size, list);
        put_field(w, field);
        list += size;
    } while (*list++ != '\0');
}

static void end_line(struct writer *w)
{
    if (w->trailing) {
        put_field(w, "");
    }
    buf_printf(&w->text, "%s", w->line_end);
    w->fields = 0;
}

static void put_number(struct writer *w, size_t column, const char *plain)
{
    struct buf text = {0};
    buf_printf(&text, "%s", plain[0] == '\0' ? w->marker : "");
    buf_printf(&text, "%s", plain[0] == '-' ? w->minus : "");
    plain += plain[0] == '-' ? 1 : 0;
    size_t whole = strcspn(plain, ".");
    for (size_t i = 0; i < whole; i++) {
        buf_printf(&text, "%s%c", i > 0 && (whole - i) % 3 == 0 ? w->group : "", plain[i]);
    }
    size_t marks = w->group[0] == ',' || w->group[0] == '.' ? (whole + 2) / 3 - (whole > 0) : 0;
    bool open = marks == 1;
    if (plain[whole] == '.') {
        buf_printf(&text, "%c%s", w->comma ? ',' : '.', plain + whole + 1);
        open = marks == 0 && strlen(plain + whole + 1) == 3 && plain[0] != '0' &&
               (whole <= 3 || w->group[0] != '\0');
        marks++;
    }
    w->has_open[column] = w->has_open[column] || open;
    w->shows_mark[column] = w->shows_mark[column] || (marks > 0 && !open);
    buf_put_u8(&text, 0);
    put_field(w, (const char *)text.data);
    buf_deinit(&text);
}

static void make_number(struct writer *w, bool may_be_null, char dst[24])
{
    static const uint64_t limits[] = {10, 1000, 100000, 50000000};
    static const char *const fractions[] = {"", "", ".5", ".25", ".125", ".0625"};
    const char *sign = random_chance(&w->random, 1, 4) ? "-" : "";
    unsigned whole = 1 + (unsigned)random_below(&w->random, PICK(&w->random, limits));
    (void)snprintf(dst, 24, "%s%u%s", sign, whole, PICK(&w->random, fractions));
    if (may_be_null && random_chance(&w->random, 1, 8)) {
        dst[0] = '\0';
    }
}

/* A time within an hour of a clock change may be one that occurs twice. */
static bool is_near_clock_change(time_t time_s)
{
    struct tm before;
    struct tm after;
    CHECK(localtime_r(&(time_t){time_s - 3600}, &before) != NULL);
    CHECK(localtime_r(&(time_t){time_s + 3600}, &after) != NULL);
    return before.tm_gmtoff != after.tm_gmtoff;
}

/* Returns the day of the month. */
static int put_row(struct writer *w, const struct random_row *row)
{
    char time[64];
    struct tm local;
    CHECK(localtime_r(&(time_t){row->time_s}, &local) != NULL);
    /* The compiler checks the format of a direct call, and this one is no literal. */
    size_t (*print)(char *, size_t, const char *, const struct tm *) = strftime;
    CHECK(print(time, sizeof time, w->spelling.pattern, &local) > 0);
    if (!w->time_last) {
        put_fields(w, time);
    }
    put_field(w, row->site);
    put_number(w, 0, row->numbers[0]);
    put_number(w, 1, row->numbers[1]);
    put_field(w, row->note);
    if (w->time_last) {
        put_fields(w, time);
    }
    end_line(w);
    return local.tm_mday;
}

static void choose_dialect(struct writer *w)
{
    static const char separators[] = {',', ';', '\t', '|'};
    static const char *const line_ends[] = {"\n", "\r\n", "\r"};
    static const char *const markers[] = {"", "NA", "#N/A", "null", "-"};
    struct random *r = &w->random;
    w->spelling = PICK(r, spellings);
    w->separator = PICK(r, separators);
    w->line_end = PICK(r, line_ends);
    w->marker = PICK(r, markers);
    w->padding = random_chance(r, 1, 4) ? " " : "";
    w->minus = random_chance(r, 1, 4) ? "\xe2\x88\x92" : "-";
    w->comma = random_chance(r, 1, 2);
    /* Between commas, 1.234 is always read with a decimal point. */
    const char *points = w->separator == ',' ? "" : ".";
    const char *groups[] = {"", "", w->comma ? points : ",", "\xc2\xa0", "'"};
    w->group = PICK(r, groups);
    w->quotes_all = random_chance(r, 1, 4);
    w->trailing = random_chance(r, 1, 6);
    w->time_last = random_chance(r, 1, 4);
}

static void put_head(struct writer *w)
{
    static const char *const preambles[] = {
        "Monthly report",
        "# exported by the logger",
        "Serial|4711",
        "Exported|2024-07-19",
        "",
        "Station|Mill road|||",
        "Readings, all sites; unchecked",
    };
    for (uint64_t lines = random_below(&w->random, 6); lines > 2; lines--) {
        put_fields(w, PICK(&w->random, preambles));
        end_line(w);
    }
    if (!w->time_last) {
        put_fields(w, w->spelling.names);
    }
    put_fields(w, random_chance(&w->random, 1, 3) ? "Site|Flow, l/s|Head|Note" : "site|a|b|note");
    if (w->time_last) {
        put_fields(w, w->spelling.names);
    }
    end_line(w);
}

static bool numbers_are_ambiguous(const struct writer *w)
{
    bool shown = w->shows_mark[0] || w->shows_mark[1];
    bool borrows = shown && !(w->comma && w->separator == ',');
    return !borrows &&
           ((w->has_open[0] && !w->shows_mark[0]) || (w->has_open[1] && !w->shows_mark[1]));
}

void random_file_make(uint64_t seed, struct random_file *out)
{
    static const char *const zones[] = {"UTC", "Europe/Berlin", "America/Chicago", "Asia/Kolkata",
                                        "Australia/Sydney"};
    static const char *const sites[] = {"north", "Z\xc3\xbcrich", "mill road", "a,b"};
    static const char *const notes[] = {"ok", "NA", "a;b;c", "two\nlines", "say \"hi\"", "x|y"};
    static const uint64_t steps[] = {2, 600, 20000};
    struct writer w = {.random = random_seeded(seed)};
    choose_dialect(&w);
    *out = (struct random_file){
        .row_count = 1 + random_below(&w.random, RANDOM_FILE_ROWS_MAX),
        .zone = PICK(&w.random, zones),
        .time_format = w.spelling.format,
        .decimal = w.comma ? "comma" : "point",
    };
    CHECK(setenv("TZ", out->zone, 1) == 0);
    tzset();
    put_head(&w);
    int64_t time_s = 60 * (int64_t)random_between(&w.random, 16000000, 30000000);
    uint64_t step = PICK(&w.random, steps);
    bool shows_order = strcmp(w.spelling.format, "auto") == 0;
    for (size_t i = 0; i < out->row_count; i++) {
        struct random_row *row = &out->rows[i];
        do {
            time_s += 60 * (int64_t)random_between(&w.random, 1, step);
        } while (is_near_clock_change(time_s));
        row->time_s = time_s;
        row->site = PICK(&w.random, sites);
        row->note = PICK(&w.random, notes);
        make_number(&w, i > 0, row->numbers[0]);
        make_number(&w, i > 0, row->numbers[1]);
        shows_order = put_row(&w, row) > 12 || shows_order;
        if (random_chance(&w.random, 1, 20)) {
            put_fields(&w, "||");
            end_line(&w);
        }
    }
    out->ambiguous =
        !shows_order || strstr(w.spelling.pattern, "/%y") != NULL || numbers_are_ambiguous(&w);
    buf_printf(&out->bytes, "%s", random_chance(&w.random, 1, 5) ? "\xef\xbb\xbf" : "");
    buf_put_bytes(&out->bytes, buf_bytes(&w.text));
    buf_deinit(&w.text);
}
