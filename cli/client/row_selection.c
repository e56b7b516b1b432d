/* SPDX-License-Identifier: Apache-2.0 */
/* Parses --from, --until and --tags, and encodes them as the row filter of a scan or delete
 * request. */
#include "cli/client/row_selection.h"

#include <string.h>

#include "base/text/calendar.h"
#include "base/text/digits.h"
#include "csv/time_text.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"

/* Rejects a short date such as 2026. Read as seconds since 1970, it could make a delete remove all
 * rows. */
static const struct time_format time_format = {.kind = TIME_AUTO, .short_dates = true};

enum { MS_NS = 1000000 };

enum table_time row_selection_time_of(const Tidemark__V1__TableDefinition *table)
{
    if (table->n_columns == 0 || table->columns[0]->type == TIDEMARK__V1__TYPE__TIMESTAMP) {
        return TABLE_TIME_TIMESTAMP;
    }
    return table->columns[0]->sql_type_oid != 0 ? TABLE_TIME_DATE : TABLE_TIME_INTEGER;
}

enum err_code row_selection_read_ns(const char *text, int64_t *out, struct err *e)
{
    return time_text_parse(&time_format, bytes_str(text), 9, out, e);
}

static bool read_integer(const char *text, int64_t *out)
{
    bool is_negative = text[0] == '-';
    uint64_t size = 0;
    bool is_good =
        digits_read(bytes_str(is_negative || text[0] == '+' ? text + 1 : text), INT64_MAX, &size);
    *out = is_negative ? -(int64_t)size : (int64_t)size;
    return is_good;
}

/* Parses a time into the table's unit, rounding up to the next value that the table can store. */
static enum err_code read_time(const Tidemark__V1__TableDefinition *table, const char *text,
                               int64_t *out, struct err *e)
{
    enum table_time time = row_selection_time_of(table);
    unsigned precision = table->precision == 0 ? 3 : table->precision;
    if (time == TABLE_TIME_INTEGER && read_integer(text, out)) {
        return ERR_OK;
    }
    if (time != TABLE_TIME_TIMESTAMP && table->time_unit_ns == 0) {
        return err_set(e, ERR_INVALID, "the time is an integer without a time_unit: give a number");
    }
    if (time != TABLE_TIME_TIMESTAMP) {
        precision = table->time_unit_ns < MS_NS ? 9 : 3;
    }
    enum err_code code = time_text_parse(&time_format, bytes_str(text), precision, out, e);
    if (code == ERR_OK && time != TABLE_TIME_TIMESTAMP) {
        int64_t unit = (int64_t)(table->time_unit_ns / (precision == 3 ? MS_NS : 1));
        *out = calendar_floor_div(*out, unit) + (*out % unit != 0 ? 1 : 0);
    }
    return code;
}

static enum err_code put_time(const struct flag_set *flags, const char *flag, uint32_t has,
                              const Tidemark__V1__TableDefinition *table, struct buf *out,
                              struct err *e)
{
    const char *text = flag_text(flags, flag);
    if (text == NULL) {
        return ERR_OK;
    }
    int64_t time = 0;
    if (read_time(table, text, &time, e) != ERR_OK) {
        return err_wrap(e, "--%s", flag);
    }
    wire_put_uint(out, has, 1);
    wire_put_fixed64(out, has + 1, (uint64_t)time);
    return ERR_OK;
}

const char *row_selection_take_value(const char *p, struct buf *value)
{
    buf_reset(value);
    for (; *p != '\0' && *p != ','; p++) {
        bool escaped = p[0] == '\\' && (p[1] == ',' || p[1] == '\\');
        p += escaped ? 1 : 0;
        buf_put_u8(value, (uint8_t)*p);
    }
    return p;
}

/* Encodes one --tags filter. "NAME=A,B" matches either value, and "NAME=" matches series whose tag
 * is null. */
static enum err_code put_filter(const char *text, struct buf *out, struct err *e)
{
    const char *equals = strchr(text, '=');
    if (equals == NULL || equals == text) {
        return err_set(e, ERR_INVALID, "--tags: '%.80s' is not of the form TAG=VALUE,...", text);
    }
    size_t mark = wire_begin(out, PB_SCAN_REQUEST_TAGS);
    wire_put_bytes(out, PB_TAG_FILTER_TAG, bytes_of(text, (size_t)(equals - text)));
    struct buf value = {0};
    for (const char *p = equals + 1; *p != '\0';) {
        p = row_selection_take_value(p, &value);
        p += *p == ',' ? 1 : 0;
        wire_put_item(out, PB_TAG_FILTER_ANY_OF, buf_bytes(&value));
    }
    buf_deinit(&value);
    wire_end(out, mark);
    return ERR_OK;
}

enum err_code row_selection_put_tags(const struct flag_set *flags, struct buf *request,
                                     struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < flag_list_count(flags, "tags"); i++) {
        code = put_filter(flag_list_item(flags, "tags", i), request, e);
    }
    return code;
}

enum err_code row_selection_check(const struct flag_set *flags, struct err *e)
{
    static const char *const names[] = {"from", "until"};
    for (size_t i = 0; i < 2; i++) {
        const char *text = flag_text(flags, names[i]);
        int64_t time = 0;
        bool is_signed = text != NULL && strspn(text, "+-") == 1 && read_integer(text, &time);
        if (text != NULL && !is_signed &&
            time_text_parse(&time_format, bytes_str(text), 3, &time, e) == ERR_INVALID) {
            return err_wrap(e, "--%s", names[i]);
        }
    }
    struct buf ignored = {0};
    enum err_code code = row_selection_put_tags(flags, &ignored, e);
    buf_deinit(&ignored);
    return code;
}

enum err_code row_selection_put(const struct flag_set *flags,
                                const Tidemark__V1__TableDefinition *table, struct buf *request,
                                struct err *e)
{
    wire_put_fixed64(request, PB_SCAN_REQUEST_TABLE_ID, table->id);
    enum err_code code = put_time(flags, "from", PB_SCAN_REQUEST_HAS_FROM, table, request, e);
    if (code == ERR_OK) {
        code = put_time(flags, "until", PB_SCAN_REQUEST_HAS_UNTIL, table, request, e);
    }
    return code == ERR_OK ? row_selection_put_tags(flags, request, e) : code;
}
