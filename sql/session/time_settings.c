/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/session/time_settings.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "sql/types/sql_time.h"

enum { ZONE_HOURS_MAX = 24 };

bool sql_variable_read_date_style(struct sql_context *c, const struct sql_variable_definition *d,
                                  const char *text, struct buf *out)
{
    for (const char *word = text; *word != 0; word += strspn(word, ", ")) {
        size_t size = strcspn(word, ", ");
        if (!(size == 3 &&
              (strncasecmp(word, "iso", 3) == 0 || strncasecmp(word, "mdy", 3) == 0)) &&
            !(size == 2 && strncasecmp(word, "us", 2) == 0) && size > 0) {
            sql_fail(c, "0A000", "the value \"%.100s\" of parameter \"%s\" is not supported", text,
                     d->name);
            sql_hint(c, "Supported values: %s.", d->choices);
            return false;
        }
        word += size;
    }
    buf_put_bytes(out, bytes_str(d->initial));
    return true;
}

/* In a timestamp these are fixed offsets. As a session's zone they are tzdata's aliases. */
static const char *with_summer_time(const char *name)
{
    static const char *const aliases[][2] = {{"CET", "Europe/Brussels"},
                                             {"MET", "Europe/Brussels"},
                                             {"EET", "Europe/Athens"},
                                             {"WET", "Europe/Lisbon"}};
    for (size_t i = 0; i < SQL_COUNT(aliases); i++) {
        if (strcasecmp(name, aliases[i][0]) == 0) {
            return aliases[i][1];
        }
    }
    return name;
}

/* A bare number counts hours east of Greenwich, but the name of a fixed zone counts west. */
bool sql_variable_read_zone(struct sql_context *c, const struct sql_variable_definition *d,
                            const char *text, struct buf *out)
{
    char fixed[32];
    char *end = NULL;
    double hours = strtod(text, &end);
    if (end != text && *end == 0 && fabs(hours) <= (double)ZONE_HOURS_MAX) {
        long minutes = lround(fabs(hours) * 60);
        (void)snprintf(fixed, sizeof fixed, "UTC%c%02d:%02d", hours > 0 ? '-' : '+',
                       (int)(minutes / 60), (int)(minutes % 60));
        text = fixed;
    }
    const struct time_zone *zone = sql_zone_find(c, bytes_str(with_summer_time(text)));
    (void)d;
    if (zone != NULL) {
        buf_put_bytes(out, bytes_str(time_zone_name(zone)));
    }
    return zone != NULL;
}
