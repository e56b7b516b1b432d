/* SPDX-License-Identifier: Apache-2.0 */
/* Translates OpenTelemetry metric names, units and attribute keys to Prometheus names. */
#include "ingest/otlp/otlp_names.h"

#include "base/check.h"
#include "base/text/ascii.h"

struct spelling {
    const char *symbol;
    const char *word;
};

static const struct spelling units[] = {
    {"d", "days"},
    {"h", "hours"},
    {"min", "minutes"},
    {"s", "seconds"},
    {"ms", "milliseconds"},
    {"us", "microseconds"},
    {"ns", "nanoseconds"},
    {"By", "bytes"},
    {"KiBy", "kibibytes"},
    {"MiBy", "mebibytes"},
    {"GiBy", "gibibytes"},
    {"TiBy", "tibibytes"}, /* Prometheus uses this misspelling */
    {"KBy", "kilobytes"},
    {"MBy", "megabytes"},
    {"GBy", "gigabytes"},
    {"TBy", "terabytes"},
    {"m", "meters"},
    {"V", "volts"},
    {"A", "amperes"},
    {"J", "joules"},
    {"W", "watts"},
    {"g", "grams"},
    {"Cel", "celsius"},
    {"Hz", "hertz"},
    {"1", ""},
    {"%", "percent"},
    {0},
};

static const struct spelling divisors[] = {
    {"s", "second"}, {"m", "minute"}, {"h", "hour"}, {"d", "day"},
    {"w", "week"},   {"mo", "month"}, {"y", "year"}, {0},
};

static bool is_digit(uint8_t c)
{
    return c >= '0' && c <= '9';
}

static bool is_alphanumeric(uint8_t c)
{
    return is_digit(c) || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

/* Takes the next run of the characters that a metric's name may have. Empty: there is none. */
static struct bytes take_word(struct bytes *text)
{
    size_t start = 0;
    size_t end = 0;
    for (; end < text->size; end++) {
        if (!is_alphanumeric(text->data[end]) && text->data[end] != ':') {
            if (end > start) {
                break;
            }
            start = end + 1;
        }
    }
    if (end == start) {
        return (struct bytes){0};
    }
    struct bytes word = bytes_of(text->data + start, end - start);
    *text = bytes_of(text->data + end, text->size - end);
    return word;
}

/* Appends the words of 'text', except 'omitted', separated by underscores. */
static void put_words(struct buf *out, struct bytes text, const char *omitted)
{
    for (struct bytes word = take_word(&text); word.size > 0; word = take_word(&text)) {
        if (!bytes_equal(word, bytes_str(omitted))) {
            buf_put_bytes(out, bytes_str(out->size > 0 ? "_" : ""));
            buf_put_bytes(out, word);
        }
    }
}

static bool has_word(struct bytes text, struct bytes wanted)
{
    struct bytes word = take_word(&text);
    while (word.size > 0 && !bytes_equal(word, wanted)) {
        word = take_word(&text);
    }
    return word.size > 0;
}

/* Translates a unit symbol to its word. A unit in braces is only an annotation, and gives an empty
 * result. */
static struct bytes spell(struct bytes symbol, const struct spelling *list)
{
    symbol = ascii_trim_spaces(symbol);
    if (symbol.size == 0 || memchr(symbol.data, '{', symbol.size) != NULL ||
        memchr(symbol.data, '}', symbol.size) != NULL) {
        return (struct bytes){0};
    }
    while (list->symbol != NULL && !bytes_equal(symbol, bytes_str(list->symbol))) {
        list++;
    }
    return list->symbol != NULL ? bytes_str(list->word) : symbol;
}

static void split_unit(struct bytes unit, struct bytes *main, struct bytes *divisor)
{
    const uint8_t *slash = unit.size > 0 ? memchr(unit.data, '/', unit.size) : NULL;
    size_t size = slash != NULL ? (size_t)(slash - unit.data) : unit.size;
    *main = spell(bytes_of(unit.data, size), units);
    *divisor = slash != NULL ? spell(bytes_of(slash + 1, unit.size - size - 1), divisors)
                             : (struct bytes){0};
}

/* Appends "per" and the unit's divisor. Returns false if there is no divisor. */
static bool put_divisor(struct buf *out, struct bytes divisor, const char *omitted)
{
    struct bytes rest = divisor;
    if (take_word(&rest).size == 0) {
        return false;
    }
    put_words(out, bytes_str("per"), "");
    put_words(out, divisor, omitted);
    return true;
}

void otlp_names_put_unit(struct buf *out, struct bytes unit)
{
    struct bytes main;
    struct bytes divisor;
    CHECK(out->size == 0);
    split_unit(unit, &main, &divisor);
    put_words(out, main, "");
    (void)put_divisor(out, divisor, "");
}

void otlp_names_put_metric(struct buf *out, struct bytes name, struct bytes unit,
                           enum otlp_kind kind)
{
    const char *last = kind == OTLP_MONOTONIC_SUM ? "total" : "";
    if (kind == OTLP_GAUGE && bytes_equal(unit, bytes_str("1"))) {
        last = "ratio";
    }
    struct bytes main;
    struct bytes divisor;
    CHECK(out->size == 0);
    split_unit(unit, &main, &divisor);
    put_words(out, name, last);
    size_t size = out->size;
    if (!has_word(name, main)) {
        put_words(out, main, last);
    }
    /* Prometheus leaves a trailing underscore if a unit ends in characters that a name cannot
     * have. */
    bool has_tail = main.size > 0 && out->size > size &&
                    out->data[out->size - 1] != main.data[main.size - 1] &&
                    !has_word(main, bytes_str(last));
    if (!put_divisor(out, divisor, "") && has_tail) {
        buf_put_u8(out, '_');
    }
    put_words(out, bytes_str(last), "");
    if (out->size > 0 && is_digit(out->data[0])) {
        buf_put_u8(out, 0);
        memmove(out->data + 1, out->data, out->size - 1);
        out->data[0] = '_';
    }
}

bool otlp_names_put_label(struct buf *out, struct bytes key)
{
    size_t lead_count = 0; /* characters before the first letter or digit */
    size_t first = 0;
    for (; first < key.size && !is_alphanumeric(key.data[first]); first++) {
        lead_count += (key.data[first] & 0xc0) != 0x80 ? 1 : 0;
    }
    if (first == key.size) {
        return false;
    }
    if (lead_count == 1 || (lead_count == 0 && is_digit(key.data[first]))) {
        buf_put_bytes(out, bytes_str(lead_count == 1 ? "key" : "key_"));
    }
    for (size_t i = 0; i < key.size; i++) {
        if ((key.data[i] & 0xc0) != 0x80) { /* one output byte for each UTF-8 character */
            buf_put_u8(out, is_alphanumeric(key.data[i]) ? key.data[i] : '_');
        }
    }
    return true;
}
