/* SPDX-License-Identifier: Apache-2.0 */
/* Prints values as Go's package fmt does.
 *
 * Go prints a complaint if a verb does not fit the type, as in printf "%d" $value. The verbs d, e,
 * f, g, q and s convert the value instead, because stored rules rely on that. */
#include <inttypes.h>

#include "base/text/ascii.h"
#include "base/utf8.h"
#include "promql/templates/template_parts.h"

enum { WIDTH_MAX = 10000 };

/* One verb of a format, such as %-8.2f. */
struct verb {
    struct template_expansion *x;
    struct buf *out;
    uint8_t letter;
    bool has_plus, has_minus, has_sharp, has_space, has_zero;
    size_t width;
    int precision; /* negative: none */
    bool is_unsupported;
};

const char *template_type_name(struct template_value v)
{
    static const char *const names[] = {[TEMPLATE_UNKNOWN] = "unknown",
                                        [TEMPLATE_NIL] = "<nil>",
                                        [TEMPLATE_BOOL] = "bool",
                                        [TEMPLATE_INT] = "int",
                                        [TEMPLATE_FLOAT] = "float64",
                                        [TEMPLATE_STRING] = "string",
                                        [TEMPLATE_LABELS] = "map[string]string",
                                        [TEMPLATE_SAMPLE] = "*template.sample",
                                        [TEMPLATE_VECTOR] = "template.queryResult",
                                        [TEMPLATE_ARGS] = "map[string]interface {}",
                                        [TEMPLATE_ALERT] = "the alert",
                                        [TEMPLATE_TIME] = "*time.Time",
                                        [TEMPLATE_DURATION] = "*time.Duration"};
    return names[v.type];
}

/* Knows the controls, the blanks, the marks of direction and the private area. */
bool template_is_printable(int32_t c)
{
    return c >= ' ' && (c < 0x7f || c > 0xa0) && c != 0xad && (c < 0x2000 || c > 0x200f) &&
           (c < 0x2028 || c > 0x202f) && (c < 0x205f || c > 0x206f) && c != 0x3000 &&
           (c < 0xe000 || c > 0xf8ff) && c != 0xfeff;
}

static bool is_one_of(const struct verb *f, const char *letters)
{
    return bytes_has(bytes_str(letters), f->letter);
}

/* Fills what was printed since 'start' up to the width. Zeros come after 'sign_size' bytes. */
static void pad(const struct verb *f, size_t start, size_t sign_size, bool takes_zeros)
{
    struct buf *out = f->out;
    size_t count = f->width > 0 ? utf8_count(sql_part(buf_bytes(out), start, out->size)) : 0;
    if (count >= f->width) {
        return;
    }
    bool has_zeros = takes_zeros && f->has_zero && !f->has_minus;
    size_t at = f->has_minus ? out->size : start + (has_zeros ? sign_size : 0);
    size_t moved = out->size - at;
    size_t size = f->width - count;
    (void)buf_extend(out, size);
    memmove(out->data + at + size, out->data + at, moved);
    memset(out->data + at, has_zeros ? '0' : ' ', size);
}

/* --- numbers --- */

static size_t put_sign(const struct verb *f, bool is_negative)
{
    const char *positive = f->has_plus ? "+" : " ";
    size_t size = is_negative || f->has_plus || f->has_space;
    buf_put(f->out, is_negative ? "-" : positive, size);
    return size;
}

static void put_finite(const struct verb *f, double size)
{
    uint8_t letter = ascii_lower(f->letter);
    size_t start = f->out->size;
    if (letter == 'f' || letter == 'd') {
        buf_printf(f->out, "%.*f", letter == 'd' ? 0 : f->precision, size);
    } else if (letter == 'e') {
        buf_printf(f->out, "%.*e", f->precision, size);
    } else if (f->precision >= 0) {
        buf_printf(f->out, "%.*g", f->precision, size);
    } else {
        promql_put_number(f->out, size, PROMQL_NUMBER_GENERAL);
    }
    for (size_t i = start; is_one_of(f, "EG") && i < f->out->size; i++) {
        f->out->data[i] = ascii_upper(f->out->data[i]);
    }
}

static void put_float(struct verb *f, double v)
{
    size_t start = f->out->size;
    size_t sign_size = put_sign(f, signbit(v) && !isnan(v));
    f->is_unsupported |= f->has_sharp || is_one_of(f, "bxX");
    if (isfinite(v)) {
        put_finite(f, fabs(v));
    } else {
        buf_printf(f->out, "%s", isnan(v) ? "NaN" : (sign_size > 0 ? "Inf" : "+Inf"));
    }
    pad(f, start, sign_size, isfinite(v));
}

static void put_integer(const struct verb *f, int64_t v)
{
    unsigned base = is_one_of(f, "xX") ? 16 : 10;
    base = is_one_of(f, "ob") ? (f->letter == 'o' ? 8 : 2) : base;
    uint8_t digits[64];
    size_t count = 0;
    for (uint64_t rest = v < 0 ? 0 - (uint64_t)v : (uint64_t)v; rest > 0; rest /= base) {
        uint8_t digit = (uint8_t)"0123456789abcdef"[rest % base];
        digits[sizeof digits - ++count] = f->letter == 'X' ? ascii_upper(digit) : digit;
    }
    size_t start = f->out->size;
    size_t sign_size = v != 0 || f->precision != 0 ? put_sign(f, v < 0) : 0;
    for (size_t i = count; i < (f->precision < 0 ? 1 : (size_t)f->precision); i++) {
        buf_put_u8(f->out, '0');
    }
    buf_put(f->out, digits + sizeof digits - count, count);
    pad(f, start, sign_size, f->precision < 0);
}

/* --- strings --- */

static void put_escaped(const struct verb *f, int32_t c)
{
    if (c >= '\a' && c <= '\r') {
        buf_printf(f->out, "\\%c", "abtnvfr"[c - '\a']);
    } else if (template_is_printable(c) && (c < 0x80 || !f->has_plus)) {
        buf_put(f->out, "\\", c == '"' || c == '\\');
        sql_char_put(f->out, c);
    } else if (c < 0x80) {
        buf_printf(f->out, "\\x%02x", (unsigned)c);
    } else {
        buf_printf(f->out, c > 0xffff ? "\\U%08x" : "\\u%04x", (unsigned)c);
    }
}

static void put_quoted(const struct verb *f, struct bytes text)
{
    buf_put_u8(f->out, '"');
    for (size_t at = 0; at < text.size;) {
        if (utf8_size(sql_part(text, at, text.size)) == 0) {
            buf_printf(f->out, "\\x%02x", text.data[at++]);
        } else {
            put_escaped(f, sql_char_next(text, &at));
        }
    }
    buf_put_u8(f->out, '"');
}

static void put_string(const struct verb *f, struct bytes text)
{
    size_t start = f->out->size;
    bool is_hex = is_one_of(f, "xX");
    if (f->precision >= 0 && (size_t)f->precision < text.size) {
        text.size = is_hex ? (size_t)f->precision : sql_char_offset(text, f->precision);
    }
    for (size_t i = 0; is_hex && i < text.size; i++) {
        buf_put(f->out, " ", i > 0 && f->has_space);
        buf_printf(f->out, f->letter == 'x' ? "%02x" : "%02X", text.data[i]);
    }
    if (f->letter == 'q') {
        put_quoted(f, text);
    } else if (!is_hex) {
        buf_put_bytes(f->out, text);
    }
    pad(f, start, 0, true);
}

/* --- any value --- */

static void put_value(struct verb *f, struct template_value v);

static void put_complaint(const struct verb *f, struct template_value v)
{
    struct verb plain = *f;
    plain.letter = 'v';
    buf_printf(f->out, "%%!%c(%s", f->letter, template_type_name(v));
    if (v.type != TEMPLATE_NIL) {
        buf_put_u8(f->out, '=');
        put_value(&plain, v);
    }
    buf_put_u8(f->out, ')');
}

/* Prints a value that its verb does not fit. */
static void put_converted(struct verb *f, struct template_value v)
{
    struct verb plain = *f;
    double number = 0;
    plain.letter = 'v';
    if (is_one_of(f, "defg") && template_to_number(v, &number)) {
        put_float(f, number);
    } else if (is_one_of(f, "defgqs") && v.type != TEMPLATE_BOOL && v.type != TEMPLATE_NIL) {
        plain.precision = -1;
        put_value(&plain, v);
    } else {
        put_complaint(f, v);
    }
}

static void put_scalar(struct verb *f, struct template_value v)
{
    struct verb whole = *f;
    whole.precision = -1;
    f->is_unsupported |= f->has_sharp || (v.type == TEMPLATE_INT && is_one_of(f, "cUO"));
    if (v.type == TEMPLATE_STRING && is_one_of(f, "vsqxX")) {
        put_string(f, v.text);
    } else if (v.type == TEMPLATE_FLOAT && is_one_of(f, "vbeEfFgGxX")) {
        put_float(f, v.number);
    } else if (v.type == TEMPLATE_INT && is_one_of(f, "vbdoxX")) {
        put_integer(f, v.integer);
    } else if (v.type == TEMPLATE_BOOL && is_one_of(f, "vt")) {
        put_string(&whole, bytes_str(v.integer != 0 ? "true" : "false"));
    } else if (v.type == TEMPLATE_NIL && f->letter == 'v') {
        put_string(&whole, bytes_str("<nil>"));
    } else {
        put_converted(f, v);
    }
}

static bool has_room(const struct verb *f)
{
    return f->out->size <= TEMPLATE_TEXT_SIZE_MAX && template_charge(f->x, TEMPLATE_WORK_STEP);
}

static void put_labels(struct verb *f, struct bytes labels)
{
    buf_printf(f->out, "map[");
    for (struct metric_label l; has_room(f) && promql_labels_next(&labels, &l);) {
        put_scalar(f, template_string(l.name));
        buf_put_u8(f->out, ':');
        put_scalar(f, template_string(l.value));
        buf_put(f->out, " ", labels.size > 0);
    }
    buf_put_u8(f->out, ']');
}

static void put_items(struct verb *f, struct template_value v)
{
    bool is_map = v.type == TEMPLATE_ARGS;
    buf_printf(f->out, "%s[", is_map ? "map" : "");
    for (size_t i = 0; i < v.count * (is_map ? 2 : 1) && has_room(f); i++) {
        buf_put(f->out, is_map && i % 2 == 1 ? ":" : " ", i > 0);
        put_value(f, v.items[i]);
    }
    buf_put_u8(f->out, ']');
}

static void put_value(struct verb *f, struct template_value v)
{
    if (!has_room(f)) {
        return;
    }
    if (v.type == TEMPLATE_LABELS) {
        put_labels(f, v.text);
    } else if (v.type == TEMPLATE_VECTOR || v.type == TEMPLATE_ARGS) {
        put_items(f, v);
    } else if (v.type == TEMPLATE_SAMPLE || v.type == TEMPLATE_ALERT) {
        buf_put_u8(f->out, '{');
        put_labels(f, v.text);
        buf_printf(f->out, "%s", v.type == TEMPLATE_ALERT ? " map[]  " : " ");
        put_scalar(f, template_float(v.number));
        buf_put_u8(f->out, '}');
    } else if (v.type == TEMPLATE_TIME || v.type == TEMPLATE_DURATION) {
        struct buf text = {0};
        (v.type == TEMPLATE_TIME ? template_put_time : template_put_duration)(v.integer, &text);
        put_scalar(f, template_string(buf_bytes(&text)));
        buf_deinit(&text);
    } else {
        put_scalar(f, v);
    }
}

void template_print(struct template_expansion *x, struct template_value v, struct buf *out)
{
    put_value(&(struct verb){.x = x, .out = out, .letter = 'v', .precision = -1}, v);
}

/* --- printf --- */

struct format {
    const struct template_call *call;
    struct bytes rest;
    size_t next;       /* the argument of the next verb */
    bool has_position; /* a verb has named its argument, as in %[2]s */
};

static size_t take_digits(struct format *s, struct verb *f)
{
    size_t n = 0;
    while (s->rest.size > 0 && ascii_is_digit(s->rest.data[0]) && n <= WIDTH_MAX) {
        n = (n * 10) + s->rest.data[0] - '0';
        s->rest = sql_part(s->rest, 1, s->rest.size);
    }
    f->is_unsupported |= n > WIDTH_MAX;
    return n <= WIDTH_MAX ? n : 0;
}

static void take_position(struct format *s, struct verb *f)
{
    if (bytes_take_prefix(&s->rest, "[")) {
        s->next = take_digits(s, f);
        s->has_position = true;
        f->is_unsupported |=
            !bytes_take_prefix(&s->rest, "]") || s->next == 0 || s->next >= s->call->count;
    }
}

/* Takes a width or a precision, which a * reads from the arguments. */
static size_t take_size(struct format *s, struct verb *f)
{
    if (!bytes_take_prefix(&s->rest, "*")) {
        return take_digits(s, f);
    }
    const struct template_value *v = s->next < s->call->count ? &s->call->args[s->next++] : NULL;
    bool ok = v != NULL && v->type == TEMPLATE_INT && (uint64_t)v->integer <= WIDTH_MAX;
    f->is_unsupported |= !ok;
    return ok ? (size_t)v->integer : 0;
}

static void take_verb(struct format *s, struct verb *f)
{
    static const char *const marks[] = {"+", "-", "#", " ", "0"};
    bool *const flags[] = {&f->has_plus, &f->has_minus, &f->has_sharp, &f->has_space, &f->has_zero};
    for (size_t i = 0; i < SQL_COUNT(marks);) {
        bool is_found = bytes_take_prefix(&s->rest, marks[i]);
        *flags[i] |= is_found;
        i = is_found ? 0 : i + 1;
    }
    take_position(s, f);
    f->width = take_size(s, f);
    f->precision = s->rest.size > 1 && bytes_take_prefix(&s->rest, ".") ? (int)take_size(s, f) : -1;
    take_position(s, f);
    if (s->rest.size > 0) {
        f->letter = s->rest.data[0];
        s->rest = sql_part(s->rest, 1, s->rest.size);
    }
    f->is_unsupported |= f->letter >= 0x80 || f->letter == 'p';
}

static void put_verb(struct format *s, struct verb *f)
{
    if (f->letter == 0 || f->letter == '%') {
        buf_printf(f->out, "%s", f->letter == 0 ? "%!(NOVERB)" : "%");
        return;
    }
    if (s->next >= s->call->count) {
        buf_printf(f->out, "%%!%c(MISSING)", f->letter);
        return;
    }
    struct template_value v = s->call->args[s->next++];
    if (f->letter == 'v') {
        /* With v, the plus asks for the names of fields, and not for a sign. */
        f->is_unsupported |= f->has_plus && (v.type == TEMPLATE_SAMPLE || v.type == TEMPLATE_ALERT);
        f->has_plus = false;
    }
    if (f->letter == 'T') {
        put_string(f, bytes_str(template_type_name(v)));
    } else {
        put_value(f, v);
    }
}

static void put_unused(const struct format *s, struct buf *out)
{
    for (size_t i = s->next; i < s->call->count; i++) {
        struct template_value v = s->call->args[i];
        buf_printf(out, "%s", i == s->next ? "%!(EXTRA " : ", ");
        if (v.type != TEMPLATE_NIL) {
            buf_printf(out, "%s=", template_type_name(v));
        }
        template_print(s->call->x, v, out);
        buf_put(out, ")", i + 1 == s->call->count);
    }
}

struct template_value template_run_printf(const struct template_call *c)
{
    struct template_expansion *x = c->x;
    struct format s = {.call = c, .rest = c->args[0].text, .next = 1};
    while (s.rest.size > 0 && x->text.size <= TEMPLATE_TEXT_SIZE_MAX) {
        struct bytes start = s.rest;
        s.rest = sql_part(start, 1, start.size);
        if (start.data[0] != '%') {
            buf_put_u8(&x->text, start.data[0]);
            continue;
        }
        struct verb f = {.x = x, .out = &x->text};
        take_verb(&s, &f);
        put_verb(&s, &f);
        if (f.is_unsupported) {
            (void)template_keep(x);
            return template_fail(x, TEMPLATE_MISUSED, "printf does not support %.*s for this value",
                                 (int)(start.size - s.rest.size), (const char *)start.data);
        }
    }
    if (!s.has_position) {
        put_unused(&s, &x->text);
    }
    return template_keep(x);
}
