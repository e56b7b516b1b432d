/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/client/row_selection.h"

#include <string.h>

#include "csv/time_text.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"

/* Who names a year means no second of 1970, and would delete all rows. */
static const struct time_format time_format = {.kind = TIME_AUTO, .short_dates = true};

static enum err_code put_time(const struct flag_set *flags, const char *flag, uint32_t has,
                              unsigned precision, struct buf *out, struct err *e)
{
    const char *text = flag_text(flags, flag);
    if (text == NULL) {
        return ERR_OK;
    }
    int64_t time = 0;
    if (time_text_parse(&time_format, bytes_str(text), precision, &time, e) != ERR_OK) {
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

/* "NAME=A,B": any of these; "NAME=": only where the tag has no value. */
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
        if (text != NULL &&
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
    unsigned precision = table->precision == 0 ? 3 : table->precision;
    wire_put_fixed64(request, PB_SCAN_REQUEST_TABLE_ID, table->id);
    enum err_code code = put_time(flags, "from", PB_SCAN_REQUEST_HAS_FROM, precision, request, e);
    if (code == ERR_OK) {
        code = put_time(flags, "until", PB_SCAN_REQUEST_HAS_UNTIL, precision, request, e);
    }
    return code == ERR_OK ? row_selection_put_tags(flags, request, e) : code;
}
