/* SPDX-License-Identifier: Apache-2.0 */
/* Classifies the dates in an input row by parsing each one both month first and day first. */
#include "sql/statements/sql_date_trial.h"

#include "base/text/ascii.h"
#include "sql/types/sql_time.h"

bool sql_date_order_is_stated(const struct sql_settings *s)
{
    return s->date_order != SQL_DATE_MDY ||
           strcmp(s->setting(s->session, "date_order_stated"), "on") == 0;
}

void sql_date_trial_init(struct sql_date_trial *t, const struct sql_settings *s)
{
    t->settings = (struct sql_settings){.io = s->io, .now = s->now};
    sql_context_init(&t->context, &t->settings, NULL);
}

void sql_date_trial_deinit(struct sql_date_trial *t)
{
    sql_context_deinit(&t->context);
}

static bool try_order(struct sql_date_trial *t, enum sql_date_order order, struct bytes text,
                      int64_t *day)
{
    t->settings.date_order = order;
    *day = sql_time_parse(&t->context, SQL_DATE, text);
    if (!sql_failed(&t->context)) {
        return true;
    }
    t->context.error = (struct sql_error){0};
    return false;
}

static enum sql_date_reading reading_of(struct sql_date_trial *t, struct bytes text)
{
    int64_t month_first = 0;
    int64_t day_first = 0;
    bool fits_month_first = try_order(t, SQL_DATE_MDY, text, &month_first);
    bool fits_day_first = try_order(t, SQL_DATE_DMY, text, &day_first);
    if (fits_month_first != fits_day_first) {
        return fits_month_first ? SQL_DATES_MONTH_FIRST : SQL_DATES_DAY_FIRST;
    }
    return fits_month_first && month_first != day_first ? SQL_DATES_AMBIGUOUS : SQL_DATES_SAME;
}

/* Whether the text starts with a four-digit year, as 2025-02-03 does. */
static inline bool starts_with_year(struct bytes text)
{
    return text.size > 4 && text.data[4] == '-' && ascii_is_digit(text.data[1]) &&
           ascii_is_digit(text.data[2]);
}

enum sql_date_reading sql_date_trial_read(struct sql_date_trial *t,
                                          const struct sql_targets *targets,
                                          const struct csv_field *fields, struct bytes *text)
{
    enum sql_date_reading found = SQL_DATES_YEAR_FIRST;
    for (size_t i = 0; i < targets->count; i++) {
        const struct csv_field *field = &fields[i];
        enum sql_type type = targets->columns[i].type;
        if (type < SQL_DATE || type > SQL_TIMESTAMPTZ || field->null ||
            starts_with_year(field->text)) {
            continue;
        }
        enum sql_date_reading reading = reading_of(t, field->text);
        if (reading > found) {
            *text = field->text;
        }
        found = reading > found ? reading : found;
    }
    return found;
}
