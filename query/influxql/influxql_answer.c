/* SPDX-License-Identifier: Apache-2.0 */
/* Formats InfluxQL results as JSON, chunked JSON or CSV. */
#include "influxql/influxql_answer.h"

#include <math.h>
#include <stdlib.h>

#include "base/text/calendar.h"
#include "base/text/digits.h"
#include "base/text/json_text.h"
#include "base/text/quote.h"
#include "base/text/utc_text.h"
#include "sql/types/sql_time.h"

static void put(struct buf *out, const char *text)
{
    buf_put(out, text, strlen(text));
}

/* --- values --- */

bool influxql_is_absent(struct influxql_value v)
{
    return v.type == INFLUXQL_NULL || (v.type == INFLUXQL_FLOAT && !isfinite(v.real));
}

static bool is_printed_as_integer(struct influxql_value v)
{
    return v.type == INFLUXQL_FLOAT && fabs(v.real) < 1e15 && v.real == trunc(v.real);
}

void influxql_put_plain(struct buf *out, struct influxql_value v)
{
    if (v.type == INFLUXQL_BOOLEAN) {
        put(out, v.integer != 0 ? "true" : "false");
        return;
    }
    buf_reserve(out, DIGITS_SIZE);
    uint8_t *text = out->data + out->size;
    if (v.type == INFLUXQL_FLOAT) {
        out->size += digits_of_real(v.real, false, DIGITS_POSTGRES, text);
    } else {
        out->size += v.type == INFLUXQL_UNSIGNED ? digits_of_unsigned(v.natural, text)
                                                 : digits_of_integer(v.integer, text);
    }
}

/* RFC 3339 without zeros at the end of the fraction. */
static void put_time_text(struct buf *out, int64_t time, const struct time_zone *zone)
{
    char text[UTC_TEXT_SIZE];
    int64_t second = calendar_floor_div(time, SQL_SECOND);
    int64_t fraction = calendar_floor_rest(time, SQL_SECOND);
    int32_t offset = zone != NULL ? time_zone_offset(zone, second) : 0;
    put(out, "\"");
    put(out, utc_text_print(second + offset, 0, text));
    out->size--; /* remove the trailing Z */
    if (fraction > 0) {
        put(out, ".");
        digits_put_fixed(buf_extend(out, 9), (uint64_t)fraction, 9);
        while (out->data[out->size - 1] == '0') {
            out->size--;
        }
    }
    if (offset == 0) {
        put(out, "Z\"");
    } else {
        buf_printf(out, "%c%02d:%02d\"", offset < 0 ? '-' : '+', abs(offset) / 3600,
                   abs(offset) / 60 % 60);
    }
}

static void put_time(const struct influxql_answer *a, int64_t time)
{
    if (a->epoch_ns == 0 && !a->is_csv) {
        put_time_text(a->out, time, a->heading.zone);
    } else {
        influxql_put_plain(a->out, influxql_integer(a->epoch_ns > 1 ? time / a->epoch_ns : time));
    }
}

void influxql_put_key_part(struct buf *out, struct bytes text, const char *special)
{
    for (size_t i = 0; i < text.size; i++) {
        put(out, text.data[i] != 0 && strchr(special, text.data[i]) != NULL ? "\\" : "");
        buf_put_u8(out, text.data[i]);
    }
}

void influxql_put_tags(struct buf *out, struct sql_list names, const struct bytes *tags)
{
    for (uint32_t i = 0; i < names.count; i++) {
        if (tags[i].size > 0) {
            put(out, out->size > 0 ? "," : "");
            influxql_put_key_part(out, bytes_str(sql_name_at(names, i)), ", =");
            put(out, "=");
            influxql_put_key_part(out, tags[i], ", =");
        }
    }
}

/* --- CSV --- */

static void put_cell(struct buf *out, struct bytes text)
{
    bool needs_quotes = text.size > 0 && (text.data[0] == ' ' || text.data[0] == '\t');
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        needs_quotes |= c == ',' || c == '"' || c == '\r' || c == '\n';
    }
    if (needs_quotes) {
        quote_put(out, text, '"', '"');
    } else {
        buf_put_bytes(out, text);
    }
}

static void put_csv_message(struct buf *out, const char *title, const char *message)
{
    buf_printf(out, "%s%s\n", out->size > 0 ? "\n" : "", title);
    put_cell(out, bytes_str(message));
    put(out, "\n");
}

static void put_csv_header(struct influxql_answer *a)
{
    const struct influxql_heading *h = &a->heading;
    put(a->out, a->out->size > 0 ? "\nname,tags" : "name,tags");
    if (h->time_name != NULL) {
        put(a->out, ",");
        put_cell(a->out, bytes_str(h->time_name));
    }
    for (uint32_t i = 0; i < h->columns.count; i++) {
        put(a->out, ",");
        put_cell(a->out, bytes_str(sql_name_at(h->columns, i)));
    }
    put(a->out, "\n");
}

static void put_csv_row(struct influxql_answer *a, int64_t time,
                        const struct influxql_value *values)
{
    const struct influxql_heading *h = &a->heading;
    /* One header is enough, because all series of a result have the same columns. */
    if (!a->has_series) {
        put_csv_header(a);
        a->has_series = true;
    }
    struct buf tags = {0};
    influxql_put_tags(&tags, h->tag_names, h->tags);
    put_cell(a->out, bytes_str(h->name != NULL ? h->name : ""));
    put(a->out, ",");
    put_cell(a->out, buf_bytes(&tags));
    buf_deinit(&tags);
    if (h->time_name != NULL) {
        put(a->out, ",");
        put_time(a, time);
    }
    for (uint32_t i = 0; i < h->columns.count; i++) {
        put(a->out, ",");
        if (values[i].type == INFLUXQL_STRING) {
            put_cell(a->out, *values[i].text);
        } else if (!influxql_is_absent(values[i])) {
            influxql_put_plain(a->out, values[i]);
        }
    }
    put(a->out, "\n");
}

/* --- JSON --- */

static void put_json_heading(const struct influxql_answer *a)
{
    const struct influxql_heading *h = &a->heading;
    put(a->out, a->has_series ? ",{" : ",\"series\":[{");
    if (h->name != NULL) {
        put(a->out, "\"name\":");
        json_text_put(a->out, bytes_str(h->name));
        put(a->out, ",");
    }
    for (uint32_t i = 0; i < h->tag_names.count; i++) {
        put(a->out, i == 0 ? "\"tags\":{" : ",");
        json_text_put(a->out, bytes_str(sql_name_at(h->tag_names, i)));
        put(a->out, ":");
        json_text_put(a->out, h->tags[i]);
    }
    put(a->out, h->tag_names.count > 0 ? "},\"columns\":[" : "\"columns\":[");
    if (h->time_name != NULL) {
        json_text_put(a->out, bytes_str(h->time_name));
    }
    for (uint32_t i = 0; i < h->columns.count; i++) {
        put(a->out, i > 0 || h->time_name != NULL ? "," : "");
        json_text_put(a->out, bytes_str(sql_name_at(h->columns, i)));
    }
    put(a->out, "],\"values\":[");
}

static void end_series(struct influxql_answer *a)
{
    put(a->out, a->row_count > 0 && !a->is_csv ? "]}" : "");
    a->row_count = 0;
}

/* Ends the current chunk and starts the next. A chunk holds one series. Its result is marked
 * "partial", and so is the series if it continues. */
static void break_chunk(struct influxql_answer *a)
{
    put(a->out, a->row_count > 0 ? "],\"partial\":true}" : "");
    put(a->out, "],\"partial\":true}]}\n");
    influxql_answer_begin_result(a, a->statement);
}

static void put_json_row(struct influxql_answer *a, int64_t time,
                         const struct influxql_value *values)
{
    struct buf *out = a->out;
    if (a->chunk_rows > 0 && a->has_series && a->row_count % a->chunk_rows == 0) {
        break_chunk(a);
    }
    if (a->row_count++ == 0) {
        put_json_heading(a);
        a->has_series = true;
    } else {
        buf_put_u8(out, ',');
    }
    buf_put_u8(out, '[');
    if (a->heading.time_name != NULL) {
        put_time(a, time);
        buf_put_u8(out, ',');
    }
    for (uint32_t i = 0; i < a->heading.columns.count; i++) {
        if (values[i].type == INFLUXQL_STRING) {
            json_text_put(out, *values[i].text);
        } else if (influxql_is_absent(values[i])) {
            put(out, "null");
        } else {
            influxql_put_plain(out, values[i]);
            if (a->marks_floats && is_printed_as_integer(values[i])) {
                put(out, ".0");
            }
        }
        buf_put_u8(out, ',');
    }
    out->data[out->size - 1] = ']';
}

/* --- results --- */

static bool is_one_object(const struct influxql_answer *a)
{
    return !a->is_csv && a->chunk_rows == 0;
}

void influxql_answer_begin(struct influxql_answer *a)
{
    /* Allocate the buffer now. A buffer first allocated under sql_guard_run() is freed if the
     * statement is aborted. */
    buf_reserve(a->out, 1);
    put(a->out, is_one_object(a) ? "{\"results\":[" : "");
}

void influxql_answer_begin_result(struct influxql_answer *a, size_t statement)
{
    a->statement = statement;
    a->row_count = 0;
    a->has_series = false;
    if (!a->is_csv) {
        const char *comma = statement > 0 ? "," : "";
        buf_printf(a->out, "%s{\"statement_id\":%zu", is_one_object(a) ? comma : "{\"results\":[",
                   statement);
    }
}

void influxql_answer_series(struct influxql_answer *a, const struct influxql_heading *heading)
{
    end_series(a);
    a->heading = *heading;
}

void influxql_answer_row(struct influxql_answer *a, int64_t time,
                         const struct influxql_value *values)
{
    if (a->is_csv) {
        put_csv_row(a, time, values);
    } else {
        put_json_row(a, time, values);
    }
}

void influxql_answer_keep_series(struct influxql_answer *a)
{
    if (!a->is_csv && !a->has_series) {
        put_json_heading(a);
        put(a->out, "]}");
        a->has_series = true;
    }
}

void influxql_answer_end_result(struct influxql_answer *a, const char *error, const char *warning)
{
    if (a->is_csv) {
        if (error != NULL || warning != NULL) {
            put_csv_message(a->out, error != NULL ? "error" : "warning",
                            error != NULL ? error : warning);
        }
        return;
    }
    end_series(a);
    put(a->out, a->has_series ? "]" : "");
    if (warning != NULL) {
        put(a->out, ",\"messages\":[{\"level\":");
        put(a->out, a->only_informs ? "\"info\",\"text\":" : "\"warning\",\"text\":");
        json_text_put(a->out, bytes_str(warning));
        put(a->out, "}]");
    }
    if (error != NULL) {
        put(a->out, ",\"error\":");
        json_text_put(a->out, bytes_str(error));
    }
    put(a->out, is_one_object(a) ? "}" : "}]}\n");
}

void influxql_answer_end(struct influxql_answer *a)
{
    put(a->out, is_one_object(a) ? "]}\n" : "");
}

void influxql_answer_refusal(const struct influxql_answer *a, const char *message)
{
    buf_reset(a->out);
    if (a->is_csv) {
        put_csv_message(a->out, "error", message);
        return;
    }
    put(a->out, "{\"error\":");
    json_text_put(a->out, bytes_str(message));
    put(a->out, "}\n");
}

void influxql_answer_indent(struct buf *json)
{
    struct buf out = {0};
    bool in_string = false;
    int depth = 0;
    for (size_t i = 0; i < json->size; i++) {
        uint8_t c = json->data[i];
        if (!in_string && (c == '}' || c == ']')) {
            buf_printf(&out, "\n%*s", 4 * --depth, "");
        }
        buf_put_u8(&out, c);
        if (in_string && c == '\\') {
            buf_put_u8(&out, json->data[++i]);
        } else if (c == '"') {
            in_string = !in_string;
        } else if (!in_string && (c == '{' || c == '[' || c == ',')) {
            depth += c != ',' ? 1 : 0;
            buf_printf(&out, "\n%*s", 4 * depth, "");
        } else if (!in_string && c == ':') {
            buf_put_u8(&out, ' ');
        }
    }
    buf_deinit(json);
    *json = out;
}
