/* SPDX-License-Identifier: Apache-2.0 */
/* Translates setting values between PostgreSQL's syntax and units and the form that the log
 * stores. */
#include "tsdb/settings/parameter.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/check.h"
#include "base/text/ascii.h"
#include "base/text/duration.h"

struct unit {
    const char *name;
    int64_t factor;
};

/* Largest first. A number is printed in the first unit that divides it. */
static const struct unit size_units[] = {
    {"TB", INT64_C(1) << 40}, {"GB", 1 << 30}, {"MB", 1 << 20}, {"kB", 1 << 10}, {"B", 1},
    {"8kB", 8 << 10},         {NULL, 0}};

static const struct {
    const char *name;
    enum setting_key key;
    const char *unit;
} other_names[] = {{"checkpoint_timeout", SETTING_KEY_CHECKPOINT_INTERVAL, "s"}};

static const char *unit_of(const struct setting *s)
{
    if (s->postgres_unit != NULL) {
        return s->postgres_unit;
    }
    if (s->type == SETTING_DURATION) {
        return "ms";
    }
    return s->type == SETTING_BYTES ? "B" : NULL;
}

bool parameter_at(size_t i, struct parameter *out)
{
    if (i < settings_count()) {
        const struct setting *s = settings_at(i);
        *out = (struct parameter){s->name, i, s, unit_of(s)};
        return true;
    }
    i -= settings_count();
    if (i >= sizeof other_names / sizeof other_names[0]) {
        return false;
    }
    size_t index = other_names[i].key;
    *out = (struct parameter){other_names[i].name, index, settings_at(index), other_names[i].unit};
    return true;
}

bool parameter_find(const char *name, struct parameter *out)
{
    for (size_t i = 0; parameter_at(i, out); i++) {
        if (strcasecmp(out->name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the bytes in a size unit, or 0 for an unknown unit. */
static int64_t factor_of(const char *name, size_t size)
{
    const struct unit *u = size_units;
    while (u->name != NULL && !ascii_is_word(bytes_of(name, size), u->name)) {
        u++;
    }
    return u->factor;
}

static bool read_duration(const struct parameter *p, const char *text, uint64_t *ms)
{
    const struct duration_rules rules = {
        .ms_max = INT64_MAX, .bare_unit = p->unit, .capital_m = true, .nearest = true};
    return duration_parse(text, rules, ms);
}

static bool is_bare_number(const char *text)
{
    return text[strspn(text, "0123456789.+ ")] == '\0';
}

/* ts.tier.cold_after requires a unit, because a forgotten "d" would send all rows to the object
 * store. */
static bool lacks_unit(const struct parameter *p, const char *text)
{
    return p->setting->key == SETTING_KEY_TIER_COLD_AFTER && is_bare_number(text);
}

bool parameter_read_size(const char *text, const char *bare_unit, int64_t *out)
{
    const char *digits = text + strspn(text, " ");
    char *end = NULL;
    double number = strtod(digits, &end);
    if (end == digits || (size_t)(end - digits) != strspn(digits, "0123456789.")) {
        return false;
    }
    const char *unit = end + strspn(end, " ");
    size_t size = strcspn(unit, " ");
    int64_t factor = size > 0 ? factor_of(unit, size) : factor_of(bare_unit, strlen(bare_unit));
    double total = (number * (double)factor) + 0.5;
    if (factor == 0 || unit[size + strspn(unit + size, " ")] != 0 || total >= (double)INT64_MAX) {
        return false;
    }
    *out = (int64_t)total;
    return true;
}

static const char *translate_size(const struct parameter *p, const char *text,
                                  char room[PARAMETER_NUMBER_SIZE])
{
    int64_t size = 0;
    if (!parameter_read_size(text, p->unit, &size)) {
        return text;
    }
    (void)snprintf(room, PARAMETER_NUMBER_SIZE, "%" PRId64, size);
    return room;
}

/* PostgreSQL's enums with the choices on and off also take the other Boolean words. */
static const char *translate_word(const struct parameter *p, const char *text)
{
    const struct setting *s = p->setting;
    bool compression = p->setting->key == SETTING_KEY_WAL_COMPRESSION;
    const char *on = compression ? "lz4" : "on";
    bool is_switch = compression || s->type == SETTING_BOOL ||
                     (s->type == SETTING_ENUM && strstr(s->choices, "|on") != NULL);
    bool value = false;
    if (is_switch && ascii_read_bool(bytes_str(text), &value)) {
        return value ? on : "off";
    }
    return text;
}

/* The log has the number, which every release can apply. */
static const char *translate_wal_level(const char *text)
{
    static const char *const levels[][2] = {
        {"off", "0"}, {"sync", "1"}, {"flush", "2"}, {"byrl", "3"}};
    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        if (ascii_is_word(bytes_str(text), levels[i][0])) {
            return levels[i][1];
        }
    }
    return text;
}

const char *parameter_translate(const struct parameter *p, const char *text, bool own_first,
                                char room[PARAMETER_NUMBER_SIZE])
{
    char canonical[SETTING_VALUE_SIZE];
    int64_t number = 0;
    if (own_first &&
        settings_parse(p->setting, bytes_str(text), canonical, &number, NULL) != ERR_INVALID) {
        return text;
    }
    if (strcmp(text, "-1") == 0 && p->setting->key == SETTING_KEY_WAL_BUFFERS) {
        return NULL; /* -1 means automatic, so use the default */
    }
    if (strcmp(text, "-1") == 0 && p->setting->key == SETTING_KEY_MAX_SLOT_WAL_KEEP_SIZE) {
        /* -1 means no limit. */
        (void)snprintf(room, PARAMETER_NUMBER_SIZE, "%" PRId64, p->setting->max);
        return room;
    }
    if (p->setting->key == SETTING_KEY_TS_WAL_LEVEL) {
        return translate_wal_level(text);
    }
    if (p->setting->type == SETTING_DURATION) {
        uint64_t ms = 0;
        bool is_read = read_duration(p, text, &ms);
        return is_read && (ms == 0 || !lacks_unit(p, text)) ? duration_print(ms, room) : text;
    }
    return p->unit != NULL ? translate_size(p, text, room) : translate_word(p, text);
}

void parameter_warn_of_unit(const struct parameter *p, const char *text,
                            char warning[PARAMETER_WARNING_SIZE])
{
    uint64_t ms = 0;
    char taken[DURATION_TEXT_SIZE];
    warning[0] = '\0';
    _Static_assert((int)PARAMETER_WARNING_SIZE >= (int)DURATION_WARNING_SIZE, "either one fits");
    if (p->setting->type == SETTING_DURATION &&
        duration_warn_of_capital_m(bytes_str(text), warning)) {
        return;
    }
    if (p->setting->type == SETTING_DURATION && is_bare_number(text) &&
        read_duration(p, text, &ms) && text[strspn(text, "0.+ ")] != '\0') {
        (void)snprintf(warning, PARAMETER_WARNING_SIZE,
                       "%.20s has no unit, so it counts %s and %.64s is now %s; add a unit such as "
                       "ms, s, min or h",
                       text, strcmp(p->unit, "s") == 0 ? "seconds" : "milliseconds", p->name,
                       duration_print(ms, taken));
    }
}

const char *parameter_print(const struct parameter *p, int64_t number,
                            char dst[PARAMETER_NUMBER_SIZE])
{
    CHECK(p->unit != NULL);
    if (p->setting->type == SETTING_DURATION) {
        return duration_print_postgres((uint64_t)number, dst);
    }
    return parameter_print_size(number, dst);
}

const char *parameter_print_size(int64_t number, char dst[PARAMETER_NUMBER_SIZE])
{
    const struct unit *u = size_units;
    while (number % u->factor != 0) {
        u++;
    }
    (void)snprintf(dst, PARAMETER_NUMBER_SIZE, "%" PRId64 "%s", number / u->factor,
                   number != 0 ? u->name : "");
    return dst;
}

const char *parameter_print_bare(const struct parameter *p, int64_t number,
                                 char dst[PARAMETER_NUMBER_SIZE])
{
    if (p->setting->type == SETTING_FRACTION) {
        (void)snprintf(dst, PARAMETER_NUMBER_SIZE, "%g", (double)number / 1000);
        return dst;
    }
    uint64_t unit_ms = 0;
    int64_t factor = p->unit != NULL ? factor_of(p->unit, strlen(p->unit)) : 1;
    if (p->setting->type == SETTING_DURATION && read_duration(p, "1", &unit_ms)) {
        factor = (int64_t)unit_ms;
    }
    CHECK(factor > 0);
    (void)snprintf(dst, PARAMETER_NUMBER_SIZE, "%" PRId64,
                   (number / factor) + (number % factor > 0 ? 1 : 0));
    return dst;
}
