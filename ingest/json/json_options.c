/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the options of a JSON request, and decides which values are markers for null. */
#include <math.h>

#include "base/text/ascii.h"
#include "csv/csv_number.h"
#include "ingest/json/json_parts.h"
#include "proto/number_text.h"

/* Reads a boolean option. An option given without a value is true. */
static enum err_code read_switch(const struct json_request *r, enum json_option option, bool *out,
                                 struct err *e)
{
    struct bytes text = r->options[option];
    *out = text.data != NULL;
    return text.size == 0 || ascii_read_bool(text, out)
               ? ERR_OK
               : err_set(e, ERR_INVALID, "%s must be true or false", json_option_name(option));
}

/* Reads the rule for local times that a clock change skips or repeats. The CSV rule "order" is
 * accepted for uploads, but such JSON times are then rejected with a message that names the rules
 * that work. */
static enum err_code read_clock_change(struct bytes rule, struct json_options *o, struct err *e)
{
    if (rule.size == 0 || ascii_is_word(rule, "refuse") || ascii_is_word(rule, "order")) {
        o->clock_change = TIME_CHOICE_REFUSE;
        o->always_refuses = ascii_is_word(rule, "refuse");
    } else if (ascii_is_word(rule, "earlier")) {
        o->clock_change = TIME_CHOICE_EARLIER;
    } else if (ascii_is_word(rule, "later")) {
        o->clock_change = TIME_CHOICE_LATER;
    } else if (ascii_is_word(rule, "nearest")) {
        o->takes_nearest = true;
    } else {
        return err_set(e, ERR_INVALID, "clock_change must be refuse, earlier, later or nearest");
    }
    return ERR_OK;
}

/* Parses a number that can safely be compared as a double. Returns false from 2^53 on, where
 * different integers round to the same double. */
static bool read_comparable(struct bytes text, double *out)
{
    if (text.size == 0) {
        return false;
    }
    struct number n = number_read(text);
    memcpy(out, &n.word, sizeof *out);
    return n.type == NUMBER_FLOAT && n.size == text.size && fabs(*out) < 0x1p53;
}

enum err_code json_options_read(const struct json_request *request, struct json_options *out,
                                struct err *e)
{
    for (enum json_option i = 0; i < JSON_OPTION_COUNT; i++) {
        if (request->options[i].size > JSON_OPTION_SIZE_MAX) {
            return err_set(e, ERR_INVALID, "the option %s has more than %d bytes",
                           json_option_name(i), JSON_OPTION_SIZE_MAX);
        }
    }
    struct bytes list = request->options[JSON_OPTION_MISSING];
    *out = (struct json_options){.has_common_markers = list.data == NULL || list.size > 0};
    for (struct bytes marker; json_request_next_item(&list, &marker);) {
        if (out->marker_count == JSON_MARKERS_MAX) {
            return err_set(e, ERR_INVALID, "the option missing has more than %d markers",
                           JSON_MARKERS_MAX);
        }
        out->markers[out->marker_count++] = marker;
        if (read_comparable(marker, &out->numbers[out->number_count])) {
            out->number_count++;
        }
    }
    if (read_switch(request, JSON_OPTION_ROUND_TIME, &out->rounds_time, e) != ERR_OK ||
        read_switch(request, JSON_OPTION_KEEP_GOOD_FIELDS, &out->keeps_good_fields, e) != ERR_OK) {
        return ERR_INVALID;
    }
    return read_clock_change(request->options[JSON_OPTION_CLOCK_CHANGE], out, e);
}

/* Unless the request lists null markers, a common marker in a new column is kept as text, because
 * other text may follow. */
bool json_options_mean_null(const struct json_options *o, struct bytes text,
                            enum json_target target)
{
    for (size_t i = 0; i < o->marker_count; i++) {
        if (bytes_equal(text, o->markers[i])) {
            return true;
        }
    }
    bool is_value = target == JSON_TO_TEXT || target == JSON_TO_JSON ||
                    (target == JSON_TO_NEW && o->marker_count == 0) ||
                    (target == JSON_TO_NUMERIC && ascii_is_word(text, "nan"));
    return o->has_common_markers && !is_value &&
           (text.size == 0 || (!ascii_is_digit(text.data[0]) && csv_number_is_marker(text)));
}

bool json_options_name_number(const struct json_options *o, struct bytes text)
{
    double value = 0;
    if (o->number_count == 0 || !read_comparable(text, &value)) {
        return false;
    }
    for (size_t i = 0; i < o->number_count; i++) {
        if (o->numbers[i] == value) {
            return true;
        }
    }
    return false;
}
