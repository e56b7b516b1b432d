/* SPDX-License-Identifier: Apache-2.0 */
/* Finds and parses TZif files and POSIX TZ rules, and looks up UTC offsets in them. */
#include "io/time_zone.h"

#include <stdbool.h>
#include <stdio.h>
#include <strings.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/text/ascii.h"
#include "base/text/calendar.h"

enum {
    FILE_SIZE_MAX = 256 * 1024,
    INDEX_SIZE_MAX = 4 * 1024 * 1024,
    LINK_DEPTH_MAX = 4,
    HOUR_S = 3600,
    OFFSET_MAX_S = 26 * HOUR_S,
    TYPE_SIZE = 6, /* offset i32 | is_dst u8 | abbreviation u8 */
};

/* The day of the year on which a POSIX rule changes the clocks. */
struct rule_day {
    char form; /* 'M': weekday of a month; 'J': day without February 29; 'n': day from 0 */
    int32_t month, week, day;
    int32_t time_s; /* local time of the change */
};

struct rule {
    bool present;
    bool has_summer;
    int32_t standard_s, summer_s; /* UTC offsets, positive to the east */
    struct rule_day start, end;   /* when summer time starts and ends */
    struct time_zone_label standard, summer;
};

/* The offset that holds from 'start_s' on. */
struct change {
    int64_t start_s;
    int32_t offset_s;
    struct time_zone_label label;
};

struct time_zone {
    char name[TIME_ZONE_NAME_SIZE_MAX + 1];
    struct change *changes; /* owned; ascending; the first starts at INT64_MIN */
    size_t count;           /* at least 1 */
    struct rule rule;       /* holds from the last change on */
};

/* --- the POSIX TZ rule: CET-1CEST,M3.5.0,M10.5.0/3 --- */

static uint8_t peek(const struct cursor *c)
{
    return c->size == 0 ? 0 : c->data[0];
}

static bool take(struct cursor *c, char wanted)
{
    return peek(c) == (uint8_t)wanted && cursor_u8(c) != 0;
}

static int32_t take_number(struct cursor *c, int32_t low, int32_t high)
{
    int32_t number = 0;
    bool some = false;
    while (ascii_is_digit(peek(c)) && number <= high) {
        number = number * 10 + (cursor_u8(c) - '0');
        some = true;
    }
    if (!some || number < low || number > high) {
        c->bad = true;
        c->size = 0;
        return low;
    }
    return number;
}

static int32_t take_clock(struct cursor *c, int32_t hours_max)
{
    bool negative = !take(c, '+') && take(c, '-');
    int32_t seconds = take_number(c, 0, hours_max) * HOUR_S;
    for (int32_t unit = 60; unit > 0 && take(c, ':'); unit /= 60) {
        seconds += take_number(c, 0, 59) * unit;
    }
    return negative ? -seconds : seconds;
}

static void set_abbreviation(struct time_zone_label *label, struct bytes text)
{
    for (size_t i = 0; i < text.size && i + 1 < sizeof label->abbreviation; i++) {
        uint8_t c = text.data[i];
        if (!ascii_is_letter(c) && !ascii_is_digit(c) && c != '+' && c != '-' && c != ':') {
            break;
        }
        label->abbreviation[i] = (char)c;
    }
}

/* Parses a zone abbreviation. For a name such as SystemV/EST, only the last part is kept. */
static bool take_abbreviation(struct cursor *c, struct time_zone_label *label)
{
    size_t size = c->size;
    bool quoted = take(c, '<');
    struct bytes text = bytes_of(c->data, c->size);
    while (!c->bad && (quoted ? peek(c) != '>'
                              : ascii_is_letter(peek(c)) || peek(c) == '/' || peek(c) == '_' ||
                                    peek(c) == ' ')) {
        if (cursor_u8(c) == '/') {
            text = bytes_of(c->data, c->size);
        }
    }
    text.size -= c->size;
    set_abbreviation(label, text);
    return (!quoted || take(c, '>')) && c->size < size;
}

static struct rule_day take_rule_day(struct cursor *c)
{
    struct rule_day d = {.form = 'n'};
    bool good = take(c, ',');
    if (take(c, 'M')) {
        d.form = 'M';
        d.month = take_number(c, 1, 12);
        good = take(c, '.') && good;
        d.week = take_number(c, 1, 5);
        good = take(c, '.') && good;
        d.day = take_number(c, 0, 6);
    } else if (take(c, 'J')) {
        d.form = 'J';
        d.day = take_number(c, 1, 365);
    } else {
        d.day = take_number(c, 0, 365);
    }
    d.time_s = take(c, '/') ? take_clock(c, 167) : 2 * HOUR_S;
    c->bad = c->bad || !good;
    return d;
}

/* Parses the rest of a rule after the standard-time name. Its offsets are positive to the west. */
static void take_offsets(struct cursor *c, struct rule *rule)
{
    rule->standard_s = -take_clock(c, 24);
    rule->has_summer = take_abbreviation(c, &rule->summer);
    if (!rule->has_summer) {
        return;
    }
    rule->summer.is_summer = true;
    rule->summer_s =
        peek(c) == ',' || c->size == 0 ? rule->standard_s + HOUR_S : -take_clock(c, 24);
    if (c->size == 0) {
        rule->start = (struct rule_day){'M', 3, 2, 0, 2 * HOUR_S};
        rule->end = (struct rule_day){'M', 11, 1, 0, 2 * HOUR_S};
        return;
    }
    rule->start = take_rule_day(c);
    rule->end = take_rule_day(c);
}

/* Parses the TZif footer, which is a possibly empty rule between two newlines. */
static bool take_rule(struct cursor *c, struct rule *rule)
{
    if (!take(c, '\n')) {
        return false;
    }
    rule->present = take_abbreviation(c, &rule->standard);
    if (rule->present) {
        take_offsets(c, rule);
    }
    return !c->bad && take(c, '\n');
}

static int64_t rule_local_s(const struct rule_day *d, int64_t year)
{
    unsigned month = d->form == 'M' ? (unsigned)d->month : 1;
    int64_t first = calendar_days((struct calendar_date){year, month, 1});
    int64_t days = d->day;
    if (d->form == 'M') {
        days = (d->day + 7 - (int64_t)calendar_weekday(first)) % 7 + 7 * ((int64_t)d->week - 1);
        days -= days >= calendar_month_days(year, month) ? 7 : 0; /* week 5 is the last */
    } else if (d->form == 'J') {
        days -= d->day >= 60 && calendar_month_days(year, 2) == 29 ? 0 : 1;
    }
    return (first + days) * CALENDAR_DAY_S + d->time_s;
}

static struct time_zone_period rule_period(const struct rule *rule, int64_t utc_s)
{
    struct time_zone_period period = {INT64_MIN, INT64_MAX, rule->standard_s, rule->standard};
    if (!rule->has_summer) {
        return period;
    }
    int64_t year = calendar_date_of(calendar_floor_div(utc_s, CALENDAR_DAY_S)).year;
    for (int64_t y = year - 1; y <= year + 1; y++) {
        struct change changes[] = {
            {rule_local_s(&rule->start, y) - rule->standard_s, rule->summer_s, rule->summer},
            {rule_local_s(&rule->end, y) - rule->summer_s, rule->standard_s, rule->standard},
        };
        for (size_t i = 0; i < 2; i++) {
            /* On a tie the later year wins: that is how a rule says "summer time all year". */
            if (changes[i].start_s <= utc_s && changes[i].start_s >= period.start_s) {
                period.start_s = changes[i].start_s;
                period.offset_s = changes[i].offset_s;
                period.label = changes[i].label;
            } else if (changes[i].start_s > utc_s && changes[i].start_s < period.end_s) {
                period.end_s = changes[i].start_s;
            }
        }
    }
    return period;
}

/* --- the TZif file --- */

struct block {
    uint8_t version; /* 0 for TZif version 1 */
    size_t time_size;
    uint32_t leap_count;
    struct bytes times, type_of_time, types, characters;
};

static int64_t big_endian(const uint8_t *p, size_t size)
{
    uint64_t v = p[0] >= 0x80 ? UINT64_MAX : 0;
    for (size_t i = 0; i < size; i++) {
        v = v << 8 | p[i];
    }
    return (int64_t)v;
}

static bool take_block(struct cursor *c, size_t time_size, struct block *b)
{
    enum { UT_FLAGS, STANDARD_FLAGS, LEAPS, TIMES, TYPES, CHARACTERS, COUNTS };
    struct bytes header = cursor_take(c, 20 + 4 * COUNTS);
    if (c->bad || memcmp(header.data, "TZif", 4) != 0) {
        return false;
    }
    size_t counts[COUNTS];
    for (size_t i = 0; i < COUNTS; i++) {
        counts[i] = (uint32_t)big_endian(header.data + 20 + 4 * i, 4);
        if (counts[i] > c->size) {
            return false;
        }
    }
    b->version = header.data[4];
    b->time_size = time_size;
    b->leap_count = (uint32_t)counts[LEAPS];
    b->times = cursor_take(c, counts[TIMES] * time_size);
    b->type_of_time = cursor_take(c, counts[TIMES]);
    b->types = cursor_take(c, counts[TYPES] * TYPE_SIZE);
    b->characters = cursor_take(c, counts[CHARACTERS]);
    (void)cursor_take(c,
                      counts[LEAPS] * (time_size + 4) + counts[STANDARD_FLAGS] + counts[UT_FLAGS]);
    return !c->bad;
}

static struct time_zone_label read_label(const struct block *b, const uint8_t *type)
{
    struct time_zone_label label = {.is_summer = type[4] != 0};
    if (type[5] < b->characters.size) {
        set_abbreviation(&label,
                         bytes_of(b->characters.data + type[5], b->characters.size - type[5]));
    }
    return label;
}

static bool read_changes(const struct block *b, struct time_zone *z)
{
    for (size_t i = 0; i < z->count; i++) {
        size_t type = i == 0 ? 0 : b->type_of_time.data[i - 1];
        if (type >= b->types.size / TYPE_SIZE) {
            return false;
        }
        struct change *change = &z->changes[i];
        change->offset_s = (int32_t)big_endian(b->types.data + type * TYPE_SIZE, 4);
        change->label = read_label(b, b->types.data + type * TYPE_SIZE);
        change->start_s =
            i == 0 ? INT64_MIN : big_endian(b->times.data + (i - 1) * b->time_size, b->time_size);
        if (change->offset_s < -OFFSET_MAX_S || change->offset_s > OFFSET_MAX_S ||
            (i > 1 && change->start_s <= z->changes[i - 1].start_s)) {
            return false;
        }
    }
    return true;
}

static struct time_zone *make_zone(const char *name, size_t count)
{
    struct time_zone *z = mem_zalloc(sizeof *z);
    (void)snprintf(z->name, sizeof z->name, "%s", name);
    z->changes = mem_array(count, sizeof *z->changes);
    z->count = count;
    return z;
}

/* --- names --- */

/* Rejects names that could lead outside the zoneinfo directory: any name with a dot, and the
 * link "localtime". */
static bool name_is_safe(const char *name)
{
    size_t size = 0;
    for (; name[size] != '\0'; size++) {
        uint8_t c = (uint8_t)name[size];
        if (!ascii_is_letter(c) && !ascii_is_digit(c) && strchr("/_+-", c) == NULL) {
            return false;
        }
    }
    return size > 0 && size <= TIME_ZONE_NAME_SIZE_MAX && strcasecmp(name, "localtime") != 0;
}

/* Looks up 'word' in the directory 'path', ignoring case, and appends the entry's name to
 * 'path'. */
static bool enter(struct io *io, char path[IO_PATH_MAX], struct bytes word)
{
    struct io_name *names = NULL;
    size_t count = 0;
    struct err ignored = {0};
    if (io_list(io, path, &names, &count, &ignored) != ERR_OK) {
        return false;
    }
    bool found = false;
    for (size_t i = 0; i < count && !found; i++) {
        found = strlen(names[i].name) == word.size &&
                strncasecmp(names[i].name, (const char *)word.data, word.size) == 0;
        if (found) {
            size_t size = strlen(path);
            (void)snprintf(path + size, IO_PATH_MAX - size, "/%s", names[i].name);
        }
    }
    mem_free(names);
    return found;
}

static bool find_file(struct io *io, const char *name, char path[IO_PATH_MAX])
{
    for (;;) {
        size_t size = strcspn(name, "/");
        if (!enter(io, path, bytes_of(name, size))) {
            return false;
        }
        if (name[size] == '\0') {
            return true;
        }
        name += size + 1;
    }
}

static enum err_code no_such_zone(struct io *io, const char *name, struct err *e)
{
    bool installed = false;
    struct err ignored = {0};
    if (io_exists(io, TIME_ZONE_DIRECTORY, &installed, &ignored) == ERR_OK && !installed) {
        return err_set(e, ERR_NOT_FOUND,
                       "time zone \"%.130s\" not recognized: " TIME_ZONE_DIRECTORY
                       " is missing; install the package tzdata",
                       name);
    }
    return err_set(e, ERR_NOT_FOUND,
                   "time zone \"%.130s\" not recognized: use an IANA name such as Europe/Berlin",
                   name);
}

static struct bytes take_until(struct cursor *c, char end)
{
    const uint8_t *found = c->size > 0 ? memchr(c->data, end, c->size) : NULL;
    struct bytes text = cursor_take(c, found != NULL ? (size_t)(found - c->data) : c->size);
    (void)take(c, end);
    return text;
}

/* The file tzdata.zi has a line "Z name ..." for each zone, and "L target name" for each link. */
struct index_entry {
    struct bytes name;
    struct bytes target; /* empty for a zone */
};

static enum err_code read_index(struct io *io, struct buf *index, struct err *e)
{
    return io_read_file(io, TIME_ZONE_DIRECTORY "/tzdata.zi", INDEX_SIZE_MAX, index, e);
}

static bool take_entry(struct cursor *lines, struct index_entry *out)
{
    while (lines->size > 0) {
        struct cursor line = cursor_of(take_until(lines, '\n'));
        bool is_link = take(&line, 'L');
        if ((is_link || take(&line, 'Z')) && take(&line, ' ')) {
            out->target = is_link ? take_until(&line, ' ') : bytes_str("");
            out->name = take_until(&line, ' ');
            return true;
        }
    }
    return false;
}

static bool find_entry(struct bytes index, struct bytes name, struct index_entry *out)
{
    for (struct cursor lines = cursor_of(index); take_entry(&lines, out);) {
        if (out->name.size == name.size &&
            strncasecmp((const char *)out->name.data, (const char *)name.data, name.size) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns false for anything but a TZif file, such as a subdirectory or a text file. */
static bool read_zone_file(struct io *io, const char *path, struct buf *file)
{
    struct err ignored = {0};
    buf_reset(file);
    return name_is_safe(path + sizeof TIME_ZONE_DIRECTORY) &&
           io_read_file(io, path, FILE_SIZE_MAX, file, &ignored) == ERR_OK && file->size >= 4 &&
           memcmp(file->data, "TZif", 4) == 0;
}

static void set_path(char path[IO_PATH_MAX], struct bytes name)
{
    (void)snprintf(path, IO_PATH_MAX, TIME_ZONE_DIRECTORY "/%.*s", (int)name.size,
                   (const char *)name.data);
}

/* Debian 13 has the files of old names in another package, but the index still has their links. */
static bool read_entry(struct io *io, struct bytes index, struct index_entry entry,
                       struct buf *file)
{
    char path[IO_PATH_MAX];
    for (int depth = 0; depth < LINK_DEPTH_MAX; depth++) {
        set_path(path, entry.name);
        if (read_zone_file(io, path, file)) {
            return true;
        }
        if (entry.target.size == 0 || !find_entry(index, entry.target, &entry)) {
            break;
        }
    }
    return false;
}

/* Reads a zone through tzdata.zi. Sets 'path' with the index's spelling of the name. */
static bool read_by_index(struct io *io, const char *name, char path[IO_PATH_MAX], struct buf *file)
{
    struct buf index = {0};
    struct index_entry entry;
    struct err ignored = {0};
    bool found = read_index(io, &index, &ignored) == ERR_OK &&
                 find_entry(buf_bytes(&index), bytes_str(name), &entry) &&
                 read_entry(io, buf_bytes(&index), entry, file);
    if (found) {
        set_path(path, entry.name);
    }
    buf_deinit(&index);
    return found;
}

/* --- the interface --- */

enum err_code time_zone_open(struct io *io, const char *name, struct time_zone **out, struct err *e)
{
    *out = NULL;
    bool gmt = strcasecmp(name, "GMT") == 0;
    if (gmt || strcasecmp(name, "UTC") == 0 || strcasecmp(name, "Z") == 0) {
        *out = time_zone_fixed(gmt ? "GMT" : "UTC", 0);
        return ERR_OK;
    }
    char path[IO_PATH_MAX] = TIME_ZONE_DIRECTORY;
    struct buf file = {0};
    bool found =
        name_is_safe(name) && ((find_file(io, name, path) && read_zone_file(io, path, &file)) ||
                               read_by_index(io, name, path, &file));
    enum err_code code =
        found ? time_zone_parse(path + sizeof TIME_ZONE_DIRECTORY, buf_bytes(&file), out, e)
              : no_such_zone(io, name, e);
    buf_deinit(&file);
    return code;
}

enum err_code time_zone_each(struct io *io, time_zone_visitor *visit, void *context, struct err *e)
{
    struct buf index = {0};
    struct buf file = {0};
    enum err_code code = read_index(io, &index, e);
    struct cursor lines = cursor_of(buf_bytes(&index));
    struct index_entry entry;
    for (bool more = code == ERR_OK; more && take_entry(&lines, &entry);) {
        char path[IO_PATH_MAX];
        struct time_zone *z = NULL;
        struct err ignored = {0};
        set_path(path, entry.name);
        if (read_entry(io, buf_bytes(&index), entry, &file) &&
            time_zone_parse(path + sizeof TIME_ZONE_DIRECTORY, buf_bytes(&file), &z, &ignored) ==
                ERR_OK) {
            more = visit(context, z);
        }
        time_zone_close(z);
    }
    buf_deinit(&file);
    buf_deinit(&index);
    return code;
}

enum err_code time_zone_parse(const char *name, struct bytes file, struct time_zone **out,
                              struct err *e)
{
    *out = NULL;
    struct cursor c = cursor_of(file);
    struct block block = {0};
    struct rule rule = {0};
    bool good = take_block(&c, 4, &block);
    if (good && block.version != 0) { /* version 2+ adds a 64-bit block and a rule */
        good = take_block(&c, 8, &block) && take_rule(&c, &rule);
    }
    if (good && block.leap_count > 0) {
        return err_set(e, ERR_UNSUPPORTED,
                       "time zone \"%s\" counts leap seconds: use its name without \"right/\"",
                       name);
    }
    struct time_zone *z = good ? make_zone(name, block.type_of_time.size + 1) : NULL;
    if (z == NULL || !read_changes(&block, z)) {
        time_zone_close(z);
        return err_set(e, ERR_CORRUPT, "the file of time zone \"%s\" is corrupt: reinstall tzdata",
                       name);
    }
    z->rule = rule;
    *out = z;
    return ERR_OK;
}

struct time_zone *time_zone_fixed(const char *name, int32_t offset_s)
{
    CHECK(offset_s >= -OFFSET_MAX_S);
    CHECK(offset_s <= OFFSET_MAX_S);
    struct time_zone *z = make_zone(name, 1);
    z->changes[0] = (struct change){.start_s = INT64_MIN, .offset_s = offset_s};
    set_abbreviation(&z->changes[0].label, bytes_str(name));
    return z;
}

struct time_zone *time_zone_of_rule(const char *text)
{
    char name[TIME_ZONE_NAME_SIZE_MAX + 1] = "";
    size_t size = strlen(text);
    if (size >= sizeof name) {
        return NULL;
    }
    for (size_t i = 0; i < size; i++) {
        name[i] = (char)(ascii_is_letter((uint8_t)text[i]) ? text[i] & ~0x20 : text[i]);
    }
    struct cursor c = cursor_of(bytes_of(name, size));
    struct rule rule = {.present = true};
    (void)take_abbreviation(&c, &rule.standard);
    take_offsets(&c, &rule);
    if (c.bad || c.size > 0) {
        return NULL;
    }
    struct time_zone *z = make_zone(name, 1);
    z->changes[0] = (struct change){INT64_MIN, rule.standard_s, rule.standard};
    z->rule = rule.has_summer ? rule : (struct rule){0};
    return z;
}

void time_zone_narrow(struct time_zone *z, const char *abbreviation)
{
    (void)snprintf(z->name, sizeof z->name, "%s", abbreviation);
    size_t count = 0;
    for (size_t i = 0; i < z->count; i++) {
        if (strcasecmp(z->changes[i].label.abbreviation, abbreviation) == 0) {
            z->changes[count++] = z->changes[i];
        }
    }
    if (count > 0) {
        z->count = count;
        z->changes[0].start_s = INT64_MIN;
        z->rule = (struct rule){0};
    }
}

void time_zone_close(struct time_zone *z)
{
    if (z != NULL) {
        mem_free(z->changes);
        mem_free(z);
    }
}

const char *time_zone_name(const struct time_zone *z)
{
    return z->name;
}

static struct time_zone_period period_at(const struct time_zone *z, int64_t utc_s)
{
    size_t low = 0; /* the last change that is known to be no later than utc_s */
    size_t high = z->count;
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;
        *(z->changes[middle].start_s <= utc_s ? &low : &high) = middle;
    }
    const struct change *last = &z->changes[low];
    if (high < z->count || !z->rule.present) {
        return (struct time_zone_period){last->start_s,
                                         high < z->count ? z->changes[high].start_s : INT64_MAX,
                                         last->offset_s, last->label};
    }
    struct time_zone_period period = rule_period(&z->rule, utc_s);
    period.start_s = period.start_s > last->start_s ? period.start_s : last->start_s;
    return period;
}

struct time_zone_period time_zone_period_at(const struct time_zone *z, int64_t utc_s)
{
    CHECK(utc_s >= -TIME_ZONE_SECONDS_MAX);
    CHECK(utc_s <= TIME_ZONE_SECONDS_MAX);
    return period_at(z, utc_s);
}

int32_t time_zone_offset(const struct time_zone *z, int64_t utc_s)
{
    CHECK(utc_s >= -TIME_ZONE_SECONDS_MAX);
    CHECK(utc_s <= TIME_ZONE_SECONDS_MAX);
    return period_at(z, utc_s).offset_s;
}

struct time_zone_label time_zone_label(const struct time_zone *z, int64_t utc_s)
{
    return period_at(z, utc_s).label;
}

bool time_zone_is_fixed(const struct time_zone *z)
{
    return z->count == 1 && !z->rule.has_summer;
}

static int32_t common_divisor(int32_t divisor, int64_t seconds)
{
    while (seconds != 0) {
        int32_t rest = (int32_t)((seconds < 0 ? -seconds : seconds) % divisor);
        seconds = rest == 0 ? 0 : divisor;
        if (rest != 0) {
            divisor = rest;
        }
    }
    return divisor;
}

int32_t time_zone_grain(const struct time_zone *z, int64_t since_s)
{
    const struct rule *r = &z->rule;
    int32_t grain = common_divisor(CALENDAR_DAY_S, time_zone_offset(z, since_s));
    for (size_t i = 1; i < z->count; i++) {
        if (z->changes[i].start_s > since_s &&
            z->changes[i].offset_s != z->changes[i - 1].offset_s) {
            grain = common_divisor(grain, z->changes[i].start_s);
            grain = common_divisor(grain, z->changes[i].offset_s);
        }
    }
    const int32_t parts[] = {r->standard_s, r->summer_s, r->start.time_s, r->end.time_s};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        grain = common_divisor(grain, parts[i]);
    }
    return grain;
}

/* Visits each period that could hold the answer, in order of time. */
struct time_zone_utc time_zone_to_utc(const struct time_zone *z, int64_t local_s)
{
    CHECK(local_s >= -TIME_ZONE_SECONDS_MAX);
    CHECK(local_s <= TIME_ZONE_SECONDS_MAX);
    struct time_zone_utc found = {TIME_ZONE_SKIPPED, local_s, local_s};
    int64_t previous_s = INT64_MIN; /* local_s converted with the previous period's offset */
    for (int64_t start_s = local_s - OFFSET_MAX_S; start_s <= local_s + OFFSET_MAX_S;) {
        struct time_zone_period period = period_at(z, start_s);
        int64_t utc_s = local_s - period.offset_s;
        bool inside = utc_s >= start_s && utc_s < period.end_s;
        if (inside && found.match == TIME_ZONE_SKIPPED) {
            found = (struct time_zone_utc){TIME_ZONE_UNIQUE, utc_s, utc_s};
        } else if (inside) {
            found = (struct time_zone_utc){TIME_ZONE_REPEATED, found.before_s, utc_s};
        } else if (found.match == TIME_ZONE_SKIPPED && previous_s >= start_s && utc_s < start_s) {
            found = (struct time_zone_utc){TIME_ZONE_SKIPPED, previous_s, utc_s};
        }
        previous_s = utc_s;
        start_s = period.end_s;
    }
    return found;
}
