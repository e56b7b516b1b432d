/* SPDX-License-Identifier: Apache-2.0 */
/* Decides what each field of a CSV file is: its name, whether it is the time, a tag or a
 * value, and its type.
 *
 * A name in the options or in the table matches a field in any letter case, unless another
 * field matches it exactly. The field then takes the spelling of the table or of --tags.
 *
 * A field without a name is left out if it is empty or numbers the rows. Otherwise it is
 * called "time" if it holds the time, and "field_N" if it does not. */
#ifndef TIDEMARK_CSV_CSV_LAYOUT_H
#define TIDEMARK_CSV_CSV_LAYOUT_H

#include <stddef.h>

#include "base/bytes.h"
#include "base/err.h"
#include "csv/csv_column.h"
#include "csv/csv_dialect.h"
#include "csv/csv_time.h"

struct csv_layout {
    struct csv_column *columns; /* owned; one for each field */
    size_t count;
    struct csv_time time;
    char *time_name;  /* owned; for a new table's time column */
    char *time_about; /* owned; describes the time's fields and format in messages */
    size_t *tags;     /* owned; the fields of a new table's tags, in order */
    size_t tag_count;
};

/* 'sample' holds the data rows; those without a time are removed from it. Appends lines to
 * 'notes'. ERR_INVALID says why the file is refused. *out needs csv_layout_deinit() in any case. */
MUST_CHECK enum err_code csv_layout_detect(const struct csv_dialect *dialect,
                                           struct csv_sample *sample,
                                           const struct csv_options *options,
                                           struct csv_layout *out, struct buf *notes,
                                           struct err *e);
void csv_layout_deinit(struct csv_layout *l);

#endif
