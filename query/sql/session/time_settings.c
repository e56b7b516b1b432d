/* SPDX-License-Identifier: Apache-2.0 */
/* Validates the settings TimeZone and DateStyle, and applies them and IntervalStyle to the
 * session. */
#include "sql/session/time_settings.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/text/ascii.h"
#include "sql/session/session_state.h"
#include "sql/types/sql_zone.h"

enum { ZONE_HOURS_MAX = 24, OFFSET_TEXT_SIZE = 32, NO_ORDER = -1, ISO = -2, OTHER_FORMAT = -3 };

static const char *const date_styles[] = {
    [SQL_DATE_MDY] = "ISO, MDY", [SQL_DATE_DMY] = "ISO, DMY", [SQL_DATE_YMD] = "ISO, YMD"};

/* Classifies a word of DateStyle. Returns an enum sql_date_order, ISO, OTHER_FORMAT, or NO_ORDER
 * for an unknown word. */
static int meaning_of(const char *word, size_t size)
{
    static const struct {
        const char *word;
        int meaning;
    } words[] = {{"iso", ISO},
                 {"mdy", SQL_DATE_MDY},
                 {"us", SQL_DATE_MDY},
                 {"noneuro", SQL_DATE_MDY},
                 {"noneuropean", SQL_DATE_MDY},
                 {"dmy", SQL_DATE_DMY},
                 {"euro", SQL_DATE_DMY},
                 {"european", SQL_DATE_DMY},
                 {"ymd", SQL_DATE_YMD},
                 {"sql", OTHER_FORMAT},
                 {"postgres", OTHER_FORMAT},
                 {"german", OTHER_FORMAT}};
    for (size_t i = 0; i < SQL_COUNT(words); i++) {
        if (ascii_is_word(bytes_of(word, size), words[i].word)) {
            return words[i].meaning;
        }
    }
    return NO_ORDER;
}

/* The order that a value of DateStyle names, or NO_ORDER. Fails if the value is wrong. */
static int read_order(struct sql_context *c, const char *text)
{
    int order = NO_ORDER;
    for (const char *word = text + strspn(text, ", "); *word != 0; word += strspn(word, ", ")) {
        size_t size = strcspn(word, ", ");
        int meaning = meaning_of(word, size);
        if (meaning == OTHER_FORMAT) {
            sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "the value \"%.100s\" of parameter \"DateStyle\" is not supported", text);
        } else if (meaning == NO_ORDER || (meaning >= 0 && order >= 0 && meaning != order)) {
            sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "invalid value for parameter \"DateStyle\": \"%.100s\"", text);
        }
        if (sql_failed(c)) {
            sql_hint(c, "Dates are printed as ISO. Use 'ISO, MDY', 'ISO, DMY' or 'ISO, YMD'.");
            break;
        }
        if (meaning >= 0) {
            order = meaning;
        }
        word += size;
    }
    return order;
}

bool sql_variable_read_date_style(struct sql_context *c, const struct sql_variable_definition *d,
                                  const char *text, struct buf *out)
{
    (void)d;
    int order = read_order(c, text);
    buf_put_bytes(out, bytes_str(date_styles[order >= 0 ? order : (int)c->settings->date_order]));
    return !sql_failed(c);
}

/* Prints the absolute value of a UTC offset as 05, 05:30 or 05:30:15. */
static void print_offset_size(long seconds, char out[OFFSET_TEXT_SIZE])
{
    unsigned size = (unsigned)labs(seconds);
    (void)snprintf(out, OFFSET_TEXT_SIZE, "%02u:%02u:%02u", size / 3600, size / 60 % 60, size % 60);
    if (size % 60 == 0) {
        out[size % 3600 == 0 ? 2 : 5] = 0;
    }
}

/* A bare number means hours east of Greenwich. It becomes a POSIX rule, which counts hours west. */
bool sql_variable_read_zone(struct sql_context *c, const struct sql_variable_definition *d,
                            const char *text, struct buf *out)
{
    (void)d;
    char rule[3 * OFFSET_TEXT_SIZE];
    char *end = NULL;
    double hours = strtod(text, &end);
    if (end != text && *end == 0 && fabs(hours) <= (double)ZONE_HOURS_MAX) {
        long seconds = lround(hours * 3600);
        char size[OFFSET_TEXT_SIZE];
        print_offset_size(seconds, size);
        (void)snprintf(rule, sizeof rule, "<%c%s>%c%s", seconds < 0 ? '-' : '+', size,
                       seconds < 0 ? '+' : '-', size);
        text = rule;
    }
    struct time_zone *zone = sql_zone_open_for_session(c, text, NULL);
    if (zone == NULL) {
        return false;
    }
    buf_put_bytes(out, bytes_str(time_zone_name(zone)));
    time_zone_close(zone);
    return true;
}

static void warn_of_abbreviation(struct sql_session *s, struct sql_context *c, const char *name)
{
    bool abbreviated = false;
    struct time_zone *zone =
        sql_zone_is_abbreviation(name) ? sql_zone_open_for_session(c, name, &abbreviated) : NULL;
    if (abbreviated) {
        int32_t offset = time_zone_offset(zone, s->backend.now_ns(s->backend.self) / SQL_SECOND);
        sql_session_notice(s, "WARNING", SQLSTATE_WARNING,
                           "time zone \"%s\" is an abbreviation, and is taken as the offset "
                           "%c%02d:%02d from UTC. It may mean another place to your client, and it "
                           "may lack summer time. Set a name such as 'Asia/Kolkata' instead.",
                           time_zone_name(zone), offset < 0 ? '-' : '+', abs(offset) / 3600,
                           abs(offset) / 60 % 60);
    }
    time_zone_close(zone);
}

void sql_session_note_time_setting(struct sql_session *s, struct sql_context *c, const char *name,
                                   const char *value, enum sql_variable_scope scope)
{
    if (strcasecmp(name, "TimeZone") == 0 && value != NULL) {
        warn_of_abbreviation(s, c, value);
    }
    /* A startup value does not count as the user's choice, because some drivers always send 'ISO,
     * MDY'. */
    if (strcasecmp(name, "DateStyle") == 0 && scope != SQL_VARIABLE_STARTUP &&
        (value == NULL || read_order(c, value) != NO_ORDER)) {
        sql_variables_set(s->variables, c, "date_order_stated", value != NULL ? "on" : NULL, scope);
    }
}

static enum sql_date_order date_order_of(const char *style)
{
    size_t order = SQL_COUNT(date_styles) - 1;
    while (order > 0 && strcmp(style, date_styles[order]) != 0) {
        order--;
    }
    return (enum sql_date_order)order;
}

static enum sql_interval_style interval_style_of(const char *name)
{
    const char *styles = SQL_INTERVAL_STYLES;
    unsigned style = 0;
    for (const char *at = strstr(styles, name); at != NULL && at > styles; at--) {
        style += at[-1] == '|' ? 1 : 0;
    }
    return (enum sql_interval_style)style;
}

bool sql_session_follow_time_settings(struct sql_session *s)
{
    struct sql_settings *now = &s->settings;
    const char *name = sql_variables_get(s->variables, "TimeZone");
    const struct time_zone *zone =
        strcmp(name, "UTC") == 0 ? NULL : sql_zone_find_for_session(&s->zones, name);
    enum sql_date_order order = date_order_of(sql_variables_get(s->variables, "DateStyle"));
    enum sql_interval_style style =
        interval_style_of(sql_variables_get(s->variables, "IntervalStyle"));
    bool changed = zone != now->zone || order != now->date_order || style != now->interval_style;
    now->zone = zone;
    now->date_order = order;
    now->interval_style = style;
    return changed;
}
