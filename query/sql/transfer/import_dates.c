/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps an import from storing dates with day and month swapped. */
#include "sql/transfer/import_state.h"

enum { HELD_SIZE_MAX = 32 * LIMIT_MIB, SHOWN_SIZE_MAX = 60 };

void import_dates_init(struct import_dates *d, struct sql_context *c)
{
    *d = (struct import_dates){.state = sql_date_order_is_stated(c->settings)
                                            ? IMPORT_DATES_STATED
                                            : IMPORT_DATES_WATCHING,
                               .context = c,
                               .arena = {.context = c}};
    sql_date_trial_init(&d->trial, c->settings);
}

void import_dates_deinit(struct import_dates *d)
{
    sql_arena_deinit(&d->arena);
    sql_date_trial_deinit(&d->trial);
}

static enum sql_date_reading examine(struct import_dates *d, const struct sql_targets *targets,
                                     const struct import_row *row, struct bytes *text)
{
    return row->field_count == targets->count
               ? sql_date_trial_read(&d->trial, targets, row->fields, text)
               : SQL_DATES_YEAR_FIRST;
}

static bool fail(struct import_dates *d, struct bytes text, const char *problem)
{
    sql_fail(d->context, SQLSTATE_INVALID_DATETIME_FORMAT,
             "the order of day and month is not given, and \"%.*s\" %s",
             (int)(text.size < SHOWN_SIZE_MAX ? text.size : SHOWN_SIZE_MAX),
             (const char *)text.data, problem);
    sql_hint(d->context, "Before the import, run SET DateStyle = 'ISO, DMY' if the day comes "
                         "first, 'ISO, MDY' if the month does, or 'ISO, YMD' if the year does.");
    return false;
}

static bool fail_day_first(struct import_dates *d, struct bytes text)
{
    return fail(d, text, "does not start with a month");
}

static struct bytes copy_text(struct import_dates *d, struct bytes text)
{
    d->held_size += text.size + sizeof(max_align_t);
    return bytes_of(sql_string(&d->arena, text), text.size);
}

static void copy_row(struct import_dates *d, const struct import_row *row, size_t width)
{
    size_t count = row->field_count < width ? row->field_count : width;
    struct import_row *copy = sql_take(&d->arena, sizeof *copy);
    *copy = *row;
    copy->raw = copy_text(d, row->raw);
    copy->fields = sql_new(&d->arena, count, sizeof *copy->fields);
    for (size_t i = 0; i < count; i++) {
        copy->fields[i] = row->fields[i];
        copy->fields[i].text = copy_text(d, row->fields[i].text);
    }
    d->held_size += sizeof *copy + (count * sizeof *copy->fields);
    sql_list_add(&d->arena, &d->held, copy);
}

bool import_dates_hold(struct import_dates *d, const struct sql_targets *targets,
                       const struct import_row *row)
{
    if (d->state != IMPORT_DATES_WATCHING && d->state != IMPORT_DATES_HOLDING) {
        return false;
    }
    struct bytes text = {0};
    enum sql_date_reading reading = examine(d, targets, row, &text);
    if (reading <= SQL_DATES_SAME && d->state == IMPORT_DATES_WATCHING) {
        return false;
    }
    if (reading == SQL_DATES_DAY_FIRST) {
        return !fail_day_first(d, text);
    }
    if (d->state == IMPORT_DATES_WATCHING) {
        d->state = IMPORT_DATES_HOLDING;
        d->first = copy_text(d, text);
    }
    d->has_proof |= reading == SQL_DATES_MONTH_FIRST;
    copy_row(d, row, targets->count);
    return true;
}

bool import_dates_are_full(const struct import_dates *d)
{
    return d->held_size >= HELD_SIZE_MAX;
}

bool import_dates_decide(struct import_dates *d)
{
    d->state = IMPORT_DATES_MONTH_FIRST;
    return d->has_proof || fail(d, d->first, "can be read in both ways");
}

bool import_dates_check_reject(struct import_dates *d, const struct sql_targets *targets,
                               const struct import_row *row)
{
    struct bytes text = {0};
    if (d->state != IMPORT_DATES_MONTH_FIRST ||
        examine(d, targets, row, &text) != SQL_DATES_DAY_FIRST) {
        return true;
    }
    d->context->error = (struct sql_error){0};
    return fail_day_first(d, text);
}
