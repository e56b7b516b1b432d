/* SPDX-License-Identifier: Apache-2.0 */
/* The faults, the limits and the memory of an expansion. */
#include <stdarg.h>
#include <stdio.h>

#include "base/utf8.h"
#include "io/io.h"
#include "promql/templates/template_parts.h"

enum { ACTION_SHOWN_SIZE_MAX = 100, FAULT_WORK = 1024, CLOCK_PERIOD = 64 * 1024 };

struct bytes template_cut(struct bytes text, size_t size_max)
{
    size_t size = text.size < size_max ? text.size : size_max;
    while (size > 0 && size < text.size && (text.data[size] & 0xc0) == 0x80) {
        size--;
    }
    return bytes_of(text.data, size);
}

static void put_valid(struct bytes text, struct buf *out)
{
    for (size_t at = 0; at < text.size;) {
        size_t size = utf8_size(sql_part(text, at, text.size));
        buf_put_bytes(out, size > 0 ? sql_part(text, at, at + size) : bytes_str("\xef\xbf\xbd"));
        at += size > 0 ? size : 1;
    }
}

struct bytes template_valid(struct template_expansion *x, struct bytes text)
{
    if (utf8_is_valid(text)) {
        return text;
    }
    struct buf valid = {0};
    put_valid(text, &valid);
    (void)template_charge(x, valid.size);
    text = promql_copy(&x->scratch, buf_bytes(&valid));
    buf_deinit(&valid);
    return text;
}

/* --- faults --- */

void template_fault_add(struct sql_arena *a, struct sql_list *faults, enum template_fault_kind kind,
                        struct bytes action, const char *reason)
{
    struct buf text = {0};
    put_valid(template_cut(action, ACTION_SHOWN_SIZE_MAX), &text);
    buf_printf(&text, "%s: ", action.size > ACTION_SHOWN_SIZE_MAX ? "..." : "");
    put_valid(bytes_str(reason), &text);
    struct bytes kept = template_cut(buf_bytes(&text), TEMPLATE_FAULT_SIZE_MAX);
    bool is_new = faults->count < TEMPLATE_FAULTS_MAX;
    for (uint32_t i = 0; is_new && i < faults->count; i++) {
        const struct template_fault *old = faults->items[i];
        is_new = !template_is(kept, old->text);
    }
    if (is_new) {
        struct template_fault *f = sql_take(a, sizeof *f);
        *f = (struct template_fault){kind, sql_string(a, kept)};
        sql_list_add(a, faults, f);
    }
    buf_deinit(&text);
}

struct template_value template_fail(struct template_expansion *x, enum template_fault_kind kind,
                                    const char *format, ...)
{
    char reason[2 * TEMPLATE_FAULT_SIZE_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(reason, sizeof reason, format, arguments);
    va_end(arguments);
    x->work += FAULT_WORK;
    if (kind == TEMPLATE_STARVED && x->data->starved == NULL) {
        struct sql_list alone = {0};
        template_fault_add(x->batch->arena, &alone, kind, x->action, reason);
        x->data->starved = alone.items[0];
    }
    if (kind == TEMPLATE_MISUSED || !x->batch->is_trial || !x->has_guessed) {
        template_fault_add(x->batch->arena, &x->data->faults, kind, x->action, reason);
    }
    return (struct template_value){0};
}

struct template_value template_fail_with(const struct template_call *c,
                                         const struct sql_error *error)
{
    /* The classes of SQLSTATE that depend only on a request, the data and the rights. */
    static const char *const lasting[] = {"0A", "21", "22", "42", "54"};
    struct sql_context *context = c->x->scratch.context;
    if (sqlstate_is(error->state, SQLSTATE_QUERY_CANCELED)) {
        context->error = *error;
        promql_leave(context);
    }
    bool is_certain = c->x->batch->is_trial && c->args[0].is_literal;
    for (size_t i = 0; i < SQL_COUNT(lasting); i++) {
        if (strncmp(error->state, lasting[i], 2) == 0) {
            return template_fail(c->x, is_certain ? TEMPLATE_MISUSED : TEMPLATE_FAILED, "%s",
                                 error->message);
        }
    }
    return template_fail(c->x, TEMPLATE_STARVED, "%s", error->message);
}

/* --- limits --- */

uint64_t template_clock_us(const struct template_batch *batch)
{
    struct io *io = batch->arena->context->settings->io;
    return io != NULL ? io_monotonic_us(io) : 0;
}

bool template_has_time(struct template_expansion *x)
{
    uint64_t spent_us = x->batch->spent_us + template_clock_us(x->batch) - x->start_us;
    if (x->batch->ms_max == 0 || spent_us / 1000 < x->batch->ms_max) {
        return true;
    }
    template_fail(x, TEMPLATE_STARVED, "the templates of this run have taken more than %u ms",
                  x->batch->ms_max);
    return false;
}

bool template_charge(struct template_expansion *x, size_t work)
{
    size_t before = x->work;
    sql_charge(work);
    x->work += work;
    if (x->is_stopped) {
        return false;
    }
    if (x->work > TEMPLATE_WORK_MAX) {
        template_fail(x, TEMPLATE_FAILED, "the template takes too many steps; shorten its ranges");
        x->is_stopped = true;
    } else if (x->work / CLOCK_PERIOD != before / CLOCK_PERIOD) {
        x->is_stopped = !template_has_time(x);
    }
    return !x->is_stopped;
}

bool template_descend(struct template_expansion *x)
{
    if (x->depth == TEMPLATE_DEPTH_MAX) {
        template_fail(x, TEMPLATE_FAILED, "blocks and calls are nested more than %d levels deep",
                      TEMPLATE_DEPTH_MAX);
        x->is_stopped = true;
        return false;
    }
    x->depth++;
    return true;
}

struct template_value template_keep(struct template_expansion *x)
{
    struct template_value v = {0};
    bool has_room = template_charge(x, x->text.size);
    if (x->text.size > TEMPLATE_TEXT_SIZE_MAX) {
        template_fail(x, TEMPLATE_FAILED, "a text has more than %d bytes", TEMPLATE_TEXT_SIZE_MAX);
    } else if (has_room) {
        v = template_string(promql_copy(&x->scratch, buf_bytes(&x->text)));
    }
    buf_reset(&x->text);
    return v;
}
