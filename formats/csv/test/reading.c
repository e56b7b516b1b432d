/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/test/reading.h"

#include <inttypes.h>

#include "base/text/utc_text.h"

static void feed(struct csv_source *s, struct bytes *file, size_t piece_size)
{
    size_t size = file->size < piece_size ? file->size : piece_size;
    if (size == 0) {
        csv_source_end(s);
        return;
    }
    csv_source_feed(s, bytes_of(file->data, size));
    *file = bytes_of(file->data + size, file->size - size);
}

static void put_row(const struct csv_layout *l, const struct csv_row *row, struct buf *out)
{
    char time[UTC_TEXT_SIZE];
    (void)utc_text_print(row->time, l->time.precision, time);
    const char *zeros = strstr(time, ".000Z");
    buf_put(out, time, zeros == NULL ? strlen(time) : (size_t)(zeros - time));
    for (size_t i = 0; i < l->count; i++) {
        if (l->columns[i].role == CSV_ROLE_VALUE || l->columns[i].role == CSV_ROLE_TAG) {
            buf_put_u8(out, '|');
            buf_put_bytes(out, row->record.fields[i].text);
        }
    }
    buf_put_u8(out, '\n');
}

/* Keeps the end of a long text. */
static void keep(struct buf *text, char dst[READING_SIZE])
{
    buf_put_u8(text, 0);
    size_t size = text->size < READING_SIZE ? text->size : READING_SIZE;
    memcpy(dst, text->data + text->size - size, size);
    buf_deinit(text);
}

const struct reading *reading_of(struct bytes file, const struct csv_options *options,
                                 size_t piece_size)
{
    static struct reading r;
    struct buf rows = {0};
    struct buf said = {0};
    struct err e = {0};
    struct csv_source *s = csv_source_open(options);
    while (!csv_source_has_sample(s)) {
        feed(s, &file, piece_size);
    }
    r.refused = csv_source_detect(s, &e) != ERR_OK;
    for (enum csv_result result = CSV_MORE; !r.refused && result != CSV_END;) {
        struct csv_row row;
        result = csv_source_next(s, &row, &e);
        if (result == CSV_MORE) {
            feed(s, &file, piece_size);
        } else if (result == CSV_RECORD) {
            put_row(csv_source_layout(s), &row, &rows);
        } else if (result == CSV_BAD) {
            buf_printf(&rows, "line %" PRIu64 ": %s\n", row.record.line, e.text);
        }
    }
    if (!r.refused) {
        csv_source_describe(s, &said);
        csv_source_report(s, &said);
    }
    if (r.refused || csv_source_status(s, &e) != ERR_OK) {
        buf_printf(&rows, "%s", e.text);
    }
    csv_source_close(s);
    keep(&rows, r.rows);
    keep(&said, r.said);
    return &r;
}
