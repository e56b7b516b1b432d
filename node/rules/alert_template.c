/* SPDX-License-Identifier: Apache-2.0 */
/* Expands a template in one pass, with a stack of the open blocks. */
#include "node/rules/alert_template.h"

#include "base/text/ascii.h"
#include "base/text/json_reader.h"
#include "node/rules/sightings.h"

enum { DEPTH_MAX = 16, ARGUMENTS_MAX = 8 };

struct block {
    bool is_shown;
    bool is_text; /* the block is unsupported, so its "else" and "end" stay as text too */
    bool has_dot;
    struct template_value dot;
};

struct expansion {
    struct template_data *data;
    struct buf *out;
    struct buf scratch;
    struct buf kept; /* the texts that actions have computed; its memory never moves */
    struct block blocks[DEPTH_MAX];
    size_t depth;
};

static bool is(struct bytes word, const char *text)
{
    return bytes_equal(word, bytes_str(text));
}

static struct bytes take(struct bytes *rest, size_t size)
{
    struct bytes head = bytes_of(rest->data, size);
    *rest = bytes_of(rest->data + size, rest->size - size);
    return head;
}

static void skip_blanks(struct bytes *rest)
{
    while (rest->size > 0 && ascii_is_space(rest->data[0])) {
        (void)take(rest, 1);
    }
}

/* Returns the size of the string at the start of a text, or 1 if there is none. */
static size_t step_size(struct bytes text)
{
    uint8_t quote = text.data[0];
    for (size_t i = 1; (quote == '"' || quote == '`') && i < text.size; i++) {
        if (text.data[i] == quote) {
            return i + 1;
        }
        i += quote == '"' && text.data[i] == '\\' ? 1 : 0;
    }
    return quote == '"' || quote == '`' ? text.size : 1;
}

/* Returns an empty word at a "|" and at the end. */
static struct bytes take_word(struct bytes *rest)
{
    skip_blanks(rest);
    struct bytes start = *rest;
    while (rest->size > 0 && rest->data[0] != '|' && !ascii_is_space(rest->data[0])) {
        (void)take(rest, step_size(*rest));
    }
    return bytes_of(start.data, start.size - rest->size);
}

/* --- pipelines --- */

static bool keep_scratch(struct expansion *x, struct template_value *out)
{
    if (x->kept.capacity == 0) {
        buf_reserve(&x->kept, TEMPLATE_OUTPUT_SIZE_MAX);
    }
    if (x->scratch.size > x->kept.capacity - x->kept.size) {
        return false;
    }
    *out = (struct template_value){.text = bytes_of(x->kept.data + x->kept.size, x->scratch.size)};
    buf_put_bytes(&x->kept, buf_bytes(&x->scratch));
    return true;
}

static bool is_identifier(struct bytes word)
{
    for (size_t i = 0; i < word.size; i++) {
        if (!ascii_is_alnum(word.data[i]) && word.data[i] != '_' && word.data[i] < 0x80) {
            return false;
        }
    }
    return word.size > 0;
}

static bool read_literal(struct expansion *x, struct bytes word, struct template_value *out)
{
    size_t offset = 0;
    if (word.size >= 2 && word.data[0] == '`' && word.data[word.size - 1] == '`') {
        out->text = bytes_of(word.data + 1, word.size - 2);
        return true;
    }
    if (word.data[0] == '"') {
        buf_reset(&x->scratch);
        return json_reader_check(word, &offset) == JSON_FINE &&
               json_reader_unquote(word, &x->scratch) == JSON_FINE && keep_scratch(x, out);
    }
    out->kind = TEMPLATE_NUMBER;
    return promql_read_number(word, &out->number);
}

static bool read_operand(struct expansion *x, struct bytes word, struct template_value *out)
{
    const struct block *b = &x->blocks[x->depth];
    bool is_at_root = !b->has_dot && !b->is_text;
    *out = (struct template_value){.text = bytes_str("")};
    if (is(word, ".")) {
        *out = b->dot;
        return b->has_dot;
    }
    if (is(word, "$value") || (is_at_root && is(word, ".Value"))) {
        *out = (struct template_value){.kind = TEMPLATE_NUMBER, .number = x->data->value};
        return true;
    }
    if (bytes_take_prefix(&word, "$externalLabels.")) {
        return is_identifier(word);
    }
    if (!bytes_take_prefix(&word, "$labels") &&
        !(is_at_root && bytes_take_prefix(&word, ".Labels"))) {
        return read_literal(x, word, out);
    }
    if (!bytes_take_prefix(&word, ".")) {
        *out = (struct template_value){.kind = TEMPLATE_LABELS, .text = x->data->labels};
        return word.size == 0;
    }
    out->text = promql_labels_get(x->data->labels, word);
    x->data->missing = out->text.size == 0 ? word : x->data->missing;
    return is_identifier(word);
}

/* With 'is_piped', *value is the last argument. */
static bool run_command(struct expansion *x, struct bytes *rest, bool is_piped,
                        struct template_value *value)
{
    struct template_value args[ARGUMENTS_MAX + 1];
    size_t count = 0;
    struct bytes name = take_word(rest);
    for (struct bytes word = take_word(rest); word.size > 0; word = take_word(rest)) {
        if (count == ARGUMENTS_MAX || !read_operand(x, word, &args[count])) {
            return false;
        }
        count++;
    }
    if (is_piped) {
        args[count++] = *value;
    }
    if (count == 0) {
        return name.size > 0 && read_operand(x, name, value);
    }
    buf_reset(&x->scratch);
    return template_function_call(name, args, count, &x->scratch) && keep_scratch(x, value);
}

static bool run_pipeline(struct expansion *x, struct bytes rest, struct template_value *value)
{
    bool ok = run_command(x, &rest, false, value);
    while (ok && bytes_take_prefix(&rest, "|")) {
        ok = run_command(x, &rest, true, value);
    }
    return ok;
}

/* --- actions. These return false for one that is unsupported. --- */

static bool open_block(struct expansion *x, struct bytes word, struct bytes rest)
{
    if (x->depth + 1 == DEPTH_MAX) {
        return false;
    }
    struct block b = x->blocks[x->depth];
    struct template_value v = {0};
    b.is_text = (!is(word, "if") && !is(word, "with")) || !run_pipeline(x, rest, &v);
    b.is_shown &= b.is_text || (v.kind == TEMPLATE_NUMBER ? v.number != 0 : v.text.size > 0);
    if (!is(word, "if")) {
        b.has_dot = !b.is_text;
        b.dot = v;
    }
    x->blocks[++x->depth] = b;
    return !b.is_text;
}

static bool run_action(struct expansion *x, struct bytes action)
{
    struct block *b = &x->blocks[x->depth];
    struct bytes rest = action;
    struct bytes word = take_word(&rest);
    if (is(word, "if") || is(word, "with") || is(word, "range") || is(word, "define")) {
        return open_block(x, word, rest);
    }
    if (x->depth > 0 && is(word, "end")) {
        x->depth--;
        return !b->is_text;
    }
    if (x->depth > 0 && is(word, "else") && !b->is_text) {
        bool was_shown = b->is_shown;
        *b = x->blocks[x->depth - 1];
        b->is_shown &= !was_shown;
        b->is_text = take_word(&rest).size > 0;
        return !b->is_text;
    }
    struct template_value v = {0};
    bool ok = bytes_take_prefix(&word, "/*") || run_pipeline(x, action, &v);
    if (ok && b->is_shown) {
        template_value_print(v, x->out);
    }
    return ok;
}

static void put_text(struct expansion *x, struct bytes text)
{
    if (x->blocks[x->depth].is_shown) {
        buf_put_bytes(x->out, text);
    }
}

/* Consumes the text before the first double 'brace'. */
static struct bytes take_until(struct bytes *rest, uint8_t brace)
{
    struct bytes start = *rest;
    while (rest->size > 0 && (rest->size < 2 || rest->data[0] != brace || rest->data[1] != brace)) {
        (void)take(rest, brace == '}' ? step_size(*rest) : 1);
    }
    return bytes_of(start.data, start.size - rest->size);
}

/* Expands a stretch of text, and the action after it. */
static void expand_next(struct expansion *x, struct bytes *rest)
{
    struct bytes text = take_until(rest, '{');
    struct bytes whole = *rest;
    bool trims = bytes_take_prefix(rest, "{{- ");
    while (trims && text.size > 0 && ascii_is_space(text.data[text.size - 1])) {
        text.size--;
    }
    put_text(x, text);
    if (!trims && !bytes_take_prefix(rest, "{{")) {
        return;
    }
    struct bytes action = take_until(rest, '}');
    trims = action.size >= 2 && memcmp(action.data + action.size - 2, " -", 2) == 0;
    action.size -= trims ? 2 : 0;
    if (!bytes_take_prefix(rest, "}}") || !run_action(x, action)) {
        whole.size -= rest->size;
        x->data->unsupported = x->data->unsupported.size == 0 ? whole : x->data->unsupported;
        put_text(x, whole);
    } else if (trims) {
        skip_blanks(rest);
    }
}

void alert_template_expand(struct bytes text, struct template_data *data, struct buf *out)
{
    struct expansion x = {.data = data, .out = out, .blocks = {{.is_shown = true}}};
    buf_reset(out);
    while (text.size > 0 && out->size <= TEMPLATE_OUTPUT_SIZE_MAX) {
        expand_next(&x, &text);
    }
    buf_deinit(&x.scratch);
    buf_deinit(&x.kept);
}

void alert_template_expand_all(struct bytes pairs, struct template_data *data, struct buf *labels)
{
    struct buf text = {0};
    for (struct metric_label l; promql_labels_next(&pairs, &l);) {
        alert_template_expand(l.value, data, &text);
        labels_set(labels, l.name, buf_bytes(&text));
    }
    buf_deinit(&text);
}
