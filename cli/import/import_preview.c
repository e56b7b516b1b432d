/* SPDX-License-Identifier: Apache-2.0 */
/* Formats the parsed values of CSV rows for the preview of `import --dry-run`. */
#include "cli/import/import_preview.h"

#include "base/mem.h"
#include "base/text/ascii.h"
#include "base/text/utc_text.h"
#include "csv/value_text.h"

const char **import_preview_names(const struct import_plan *plan, size_t *count)
{
    const char **names = mem_array(1 + plan->tag_count + plan->column_count, sizeof *names);
    *count = 0;
    if (plan->time_name != NULL) {
        names[(*count)++] = plan->time_name;
    }
    for (size_t i = 0; i < plan->tag_count; i++) {
        names[(*count)++] = plan->tags[i].name;
    }
    for (size_t i = 0; i < plan->column_count; i++) {
        names[(*count)++] = plan->columns[i].name;
    }
    return names;
}

static void put_value(const struct import_column *c, const struct csv_record *record,
                      struct record_writer *w)
{
    struct csv_field field = {.text = bytes_str(c->constant == NULL ? "" : c->constant),
                              .quoted = c->constant != NULL};
    if (c->field != IMPORT_NO_FIELD) {
        field = record->fields[c->field];
    }
    bool is_text = value_is_long(c->type) || c->type == VALUE_TIMESTAMP;
    bool is_real = value_is_real(c->type);
    bool truth = false;
    double real = 0;
    int64_t whole = 0;
    if (field.text.size == 0 && !(field.quoted && import_column_is_text(c))) {
        record_null(w);
    } else if (c->type == VALUE_BOOL && ascii_read_bool(field.text, &truth)) {
        record_bool(w, truth);
    } else if (is_real && value_text_double(field.text, &real)) {
        record_double(w, real);
    } else if (!is_text && value_text_int64(field.text, &whole)) {
        record_int(w, whole);
    } else {
        record_text(w, field.text);
    }
}

void import_preview_row(const struct import_plan *plan, const struct csv_row *row,
                        struct record_writer *w)
{
    char time[UTC_TEXT_SIZE];
    if (plan->time_name != NULL) {
        record_str(w, utc_text_print(row->time, plan->precision, time));
    }
    for (size_t i = 0; i < plan->tag_count; i++) {
        put_value(&plan->tags[i], &row->record, w);
    }
    for (size_t i = 0; i < plan->column_count; i++) {
        put_value(&plan->columns[i], &row->record, w);
    }
}
