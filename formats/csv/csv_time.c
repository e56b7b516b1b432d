/* SPDX-License-Identifier: Apache-2.0 */
/* Joins and parses the time fields of a CSV row. It can resolve the repeated hour of a clock change
 * from the order of the rows. */
#include "csv/csv_time.h"

#include "base/hash.h"
#include "base/limits.h"
#include "base/mem.h"

enum { VISITS_MAX = 4 * LIMIT_SERIES_MAX };

/* The progress of one series through an hour that a clock change repeats. */
struct csv_time_visit {
    uint64_t key;  /* 0: a free slot */
    int64_t last;  /* the time of the series' last row, read as the hour's first occurrence */
    unsigned pass; /* 0: no row yet; 1: first time through the hour; 2: second */
};

static const char *glue_before(const struct csv_time *t, size_t part)
{
    if (part == 0) {
        return "";
    }
    if (t->format.kind == TIME_PATTERN) {
        return " ";
    }
    if (part <= t->date_count) {
        return part == t->date_count ? " " : "-";
    }
    return ":";
}

static bool append(char dst[CSV_TIME_TEXT_SIZE], size_t *size, struct bytes text)
{
    if (text.size > CSV_TIME_TEXT_SIZE - *size) {
        return false;
    }
    if (text.size > 0) {
        memcpy(dst + *size, text.data, text.size);
    }
    *size += text.size;
    return true;
}

struct bytes csv_time_text(const struct csv_time *t, const struct csv_record *row,
                           char dst[CSV_TIME_TEXT_SIZE])
{
    struct bytes part = row->fields[t->fields[0]].text;
    if (t->count == 1) {
        return part;
    }
    size_t size = 0;
    for (size_t i = 0; i < t->count; i++) {
        part = row->fields[t->fields[i]].text;
        if (!append(dst, &size, bytes_str(glue_before(t, i))) || !append(dst, &size, part)) {
            return bytes_str("(too long)");
        }
    }
    const char *end = t->count == 2 && t->date_count == 2 ? "-1" : "";
    if (t->count == t->date_count + 1 && part.size <= 2) {
        end = ":00"; /* the time of day is only an hour */
    }
    if (t->format.kind != TIME_PATTERN) {
        (void)append(dst, &size, bytes_str(end));
    }
    return bytes_of(dst, size);
}

static struct csv_time_visit *slot_of(struct csv_time_visit *visits, size_t capacity, uint64_t key)
{
    size_t i = (size_t)(key >> 1) & (capacity - 1);
    while (visits[i].key != 0 && visits[i].key != key) {
        i = (i + 1) & (capacity - 1);
    }
    return &visits[i];
}

static struct csv_time_visit *visit_of(struct csv_time_state *s, uint64_t key)
{
    if (2 * s->visit_count >= s->visit_capacity) {
        size_t capacity = s->visit_capacity == 0 ? 16 : 2 * s->visit_capacity;
        struct csv_time_visit *visits = mem_array(capacity, sizeof *visits);
        for (size_t i = 0; i < s->visit_capacity; i++) {
            if (s->visits[i].key != 0) {
                *slot_of(visits, capacity, s->visits[i].key) = s->visits[i];
            }
        }
        mem_free(s->visits);
        s->visits = visits;
        s->visit_capacity = capacity;
    }
    struct csv_time_visit *visit = slot_of(s->visits, s->visit_capacity, key);
    s->visit_count += visit->key == 0 ? 1 : 0;
    visit->key = key;
    return visit;
}

/* Resolves a local time that a clock change repeats, from the order of the series' rows. Returns
 * false if that is not possible. */
static bool settle_by_order(const struct csv_time *t, struct csv_time_state *state,
                            struct bytes text, uint64_t series, int64_t *out)
{
    struct time_format format = t->format;
    int64_t seconds[2] = {0};
    int64_t per_second = 1;
    for (unsigned i = 0; i < t->precision; i++) {
        per_second *= 10;
    }
    int64_t readings[2] = {0};
    for (size_t i = 0; i < 2; i++) {
        format.choice = i == 0 ? TIME_CHOICE_EARLIER : TIME_CHOICE_LATER;
        if (time_text_parse(&format, text, t->precision, &readings[i], NULL) != ERR_OK) {
            return false;
        }
        seconds[i] = calendar_floor_div(readings[i], per_second);
    }
    int32_t offset_s = time_zone_offset(format.zone, seconds[0]);
    if (offset_s < time_zone_offset(format.zone, seconds[1]) || state->visit_count >= VISITS_MAX) {
        return false; /* the clock change skips this time, or the table is full */
    }
    uint64_t key[2] = {series, (uint64_t)calendar_floor_div(seconds[0] + offset_s, CALENDAR_DAY_S)};
    struct csv_time_visit *visit = visit_of(state, hash64(bytes_of(key, sizeof key)) | 1);
    visit->pass += visit->pass == 0 || readings[0] <= visit->last ? 1 : 0;
    visit->last = readings[0];
    *out = readings[visit->pass == 1 ? 0 : 1];
    return visit->pass <= 2;
}

enum err_code csv_time_read(const struct csv_time *t, struct csv_time_state *state,
                            const struct csv_record *row, uint64_t series, int64_t *out,
                            struct err *e)
{
    char joined[CSV_TIME_TEXT_SIZE];
    struct bytes text = csv_time_text(t, row, joined);
    /* An epoch time's unit is inferred from its magnitude, which fails near 1970. So all rows of a
     * file must have the same unit. */
    enum time_kind unit = time_text_unit(&t->format, text);
    if (unit != TIME_AUTO && state->unit != TIME_AUTO && unit != state->unit) {
        return err_set(e, ERR_INVALID,
                       "by its size this time has another unit than those before: name the unit "
                       "with --time-format, and check the times of the rows before it");
    }
    enum err_code code = time_text_parse(&t->format, text, t->precision, out, e);
    if (code == ERR_OK) {
        if (unit != TIME_AUTO) {
            state->unit = unit;
        }
        return ERR_OK;
    }
    if (code == ERR_STATE && t->by_order && settle_by_order(t, state, text, series, out)) {
        return ERR_OK;
    }
    if (code == ERR_STATE && e != NULL) {
        struct err cause = *e;
        (void)err_set(e, code, "%s; %s", cause.text,
                      t->by_order ? "the order of the rows does not settle it: use --clock-change "
                                    "earlier or later"
                                  : "choose with --clock-change earlier, later or order");
    }
    (void)err_wrap(e, "time");
    return code;
}

void csv_time_state_deinit(struct csv_time_state *state)
{
    mem_free(state->visits);
    *state = (struct csv_time_state){0};
}
