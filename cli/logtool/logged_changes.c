/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes the transaction steps in log entries, and formats their rows and definitions as text. */
#include "cli/logtool/logged_changes.h"

#include <inttypes.h>
#include <math.h>

#include "base/text/digits.h"
#include "base/text/quote.h"
#include "base/text/utc_text.h"
#include "base/utf8.h"
#include "csv/time_text.h"
#include "proto/command.h"
#include "proto/packed.h"
#include "proto/row_change.h"
#include "proto/table_steps.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "proto/wire.h"

enum { SUMMARY_CHANGES_MAX = 4, SUMMARY_TEXT_SIZE_MAX = 200 };

/* --- entries --- */

void logged_changes_deinit(struct logged_changes *l)
{
    large_change_drop(&l->large);
    buf_deinit(&l->unpacked);
}

static void add_fragment(struct logged_changes *l, uint64_t term, struct bytes body)
{
    struct command_part part;
    if (command_read_part(body, &part, NULL) == ERR_OK &&
        large_change_add(&l->large, &part, l->index, term) == LARGE_WHOLE) {
        l->commands = buf_bytes(&l->large.bytes);
    }
}

void logged_changes_read(struct logged_changes *l, uint64_t index, uint64_t term,
                         struct bytes payload)
{
    struct cursor c = cursor_of(payload);
    struct command first;
    l->index = index;
    l->commands = (struct bytes){0};
    if (payload.size == 0 || command_next(&c, &first, NULL) != ERR_OK) {
        return;
    }
    if (first.kind == COMMAND_PART) {
        add_fragment(l, term, first.body);
    } else if (first.kind != COMMAND_PACKED) {
        l->commands = payload;
    } else if (packed_read(first.body, &l->unpacked, NULL) == ERR_OK) {
        l->commands = buf_bytes(&l->unpacked);
    }
}

_Static_assert(COMMAND_KIND_COUNT == 35,
               "has the new command a transaction id, or changes to print?");

uint64_t logged_changes_id(const struct logged_changes *l)
{
    struct cursor c = cursor_of(l->commands);
    struct command command;
    while (c.size > 0 && command_next(&c, &command, NULL) == ERR_OK) {
        if (command.kind == COMMAND_TRANSACTION) {
            return transaction_id(command.body, l->index);
        }
        if (command.kind == COMMAND_WRITE || command.kind == COMMAND_DELETE ||
            command.kind == COMMAND_SET_TAGS) {
            return l->index;
        }
    }
    return 0;
}

/* --- values as text --- */

static struct bytes bytes_of_data(ProtobufCBinaryData data)
{
    return bytes_of(data.data, data.len);
}

static bool has_bit(ProtobufCBinaryData bits, size_t position)
{
    return position / 8 < bits.len && (bits.data[position / 8] >> (position % 8) & 1) != 0;
}

/* Appends valid text as a quoted SQL string, and other bytes in hex. */
static void put_string(struct buf *out, struct bytes value)
{
    bool is_text =
        value.size == 0 || (utf8_is_valid(value) && memchr(value.data, 0, value.size) == NULL);
    if (is_text) {
        quote_put(out, value, '\'', '\'');
    } else {
        quote_put_hex(out, "\\x", value);
    }
}

static void put_real(struct buf *out, double real, bool narrow)
{
    char text[DIGITS_SIZE];
    if (isfinite(real)) {
        buf_printf(out, "%s", digits_print_real(real, narrow, text));
    } else {
        buf_printf(out, "%g", real);
    }
}

static void put_name(struct buf *out, const char *name)
{
    buf_printf(out, "%s%s=", out->size > 0 ? ", " : "", name);
}

static void put_value(struct buf *out, const Tidemark__V1__Column *c, size_t row)
{
    put_name(out, c->name);
    if (has_bit(c->nulls, row)) {
        buf_printf(out, "null");
    } else if (row < c->n_int64_values) {
        buf_printf(out, "%" PRId64, c->int64_values[row]);
    } else if (row < c->n_uint64_values) {
        buf_printf(out, "%" PRIu64, c->uint64_values[row]);
    } else if (row < c->n_double_values) {
        put_real(out, c->double_values[row], false);
    } else if (row < c->n_float_values) {
        put_real(out, (double)c->float_values[row], true);
    } else if (row < c->bool_values.len) {
        buf_printf(out, "%s", c->bool_values.data[row] != 0 ? "true" : "false");
    } else if (row < c->n_string_values) {
        put_string(out, bytes_of_data(c->string_values[row]));
    }
}

static void put_values(struct buf *out, const Tidemark__V1__WriteRequest *rows, size_t row)
{
    buf_reset(out);
    for (size_t i = 1; rows != NULL && i < rows->n_columns; i++) {
        put_value(out, rows->columns[i], row);
    }
}

static void put_tags(struct buf *out, const Tidemark__V1__WriteRequest *rows, size_t row)
{
    size_t place = row < rows->n_series_of_row ? rows->series_of_row[row] : 0;
    const Tidemark__V1__SeriesTags *tags = place < rows->n_series ? rows->series[place] : NULL;
    buf_reset(out);
    for (size_t i = 0; tags != NULL && i < tags->n_values && i < rows->n_tag_names; i++) {
        if (!has_bit(tags->nulls, i)) {
            put_name(out, rows->tag_names[i]);
            put_string(out, bytes_of_data(tags->values[i]));
        }
    }
}

/* Formats a series key. It holds the stored values of the primary tags, but not their names. */
static void put_key(struct buf *out, struct bytes key)
{
    struct cursor c = cursor_of(key);
    buf_reset(out);
    while (c.size > 0 && !c.bad) {
        (void)cursor_varint(&c);
        buf_put(out, ", ", out->size > 0 ? 2 : 0);
        put_string(out, cursor_blob(&c));
    }
}

static void put_new_tags(struct buf *out, struct bytes step)
{
    struct cursor c = cursor_of(step);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        Tidemark__V1__TagValue *tag =
            f.number == PB_SERIES_CHANGE_VALUES
                ? tidemark__v1__tag_value__unpack(NULL, f.bytes.size, f.bytes.data)
                : NULL;
        if (tag == NULL) {
            continue;
        }
        put_name(out, tag->tag);
        if (tag->null) {
            buf_printf(out, "null");
        } else {
            put_string(out, bytes_of_data(tag->value));
        }
        tidemark__v1__tag_value__free_unpacked(tag, NULL);
    }
}

/* --- steps --- */

struct visit {
    logged_change_visitor *visitor;
    void *context;
    uint64_t transaction_id;
    bool stopped;
    struct buf table, series, time, old_values, new_values;
};

static void begin_step(struct visit *v, struct bytes database, struct bytes table)
{
    struct buf *texts[] = {&v->table, &v->series, &v->time, &v->old_values, &v->new_values};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        buf_reset(texts[i]);
    }
    buf_put_bytes(&v->table, database);
    buf_put(&v->table, ".", table.size > 0 ? 1 : 0);
    buf_put_bytes(&v->table, table);
}

static void tell(struct visit *v, const char *kind)
{
    const struct logged_change change = {v->transaction_id,        kind,
                                         buf_bytes(&v->table),     buf_bytes(&v->series),
                                         buf_bytes(&v->time),      buf_bytes(&v->old_values),
                                         buf_bytes(&v->new_values)};
    v->stopped = !v->visitor(v->context, &change);
}

/* Decodes the old rows into out[0] and the new rows into out[1], which the caller frees. Each is
 * NULL if absent or malformed. */
static void unpack_rows(const struct row_change *change, Tidemark__V1__WriteRequest *out[2])
{
    const struct bytes stored[2] = {change->old_rows, change->new_rows};
    struct buf scratch[2] = {{0}, {0}};
    struct bytes request = {0};
    for (size_t i = 0; i < 2; i++) {
        out[i] = row_change_unpack(stored[i], request, &scratch[i], &request, NULL) == ERR_OK
                     ? tidemark__v1__write_request__unpack(NULL, request.size, request.data)
                     : NULL;
    }
    buf_deinit(&scratch[0]);
    buf_deinit(&scratch[1]);
}

/* Whether the rows have the hidden row id fields of an ordinary table (tsdb/catalog/table.h). */
static bool has_row_ids(const Tidemark__V1__WriteRequest *rows)
{
    return rows->n_tag_names == 1 && strcmp(rows->tag_names[0], "ctid_block") == 0 &&
           strcmp(rows->columns[0]->name, "ctid") == 0;
}

static void visit_rows(struct visit *v, const struct step *step)
{
    struct row_change change;
    if (row_change_read(step, &change, NULL) != ERR_OK) {
        return;
    }
    Tidemark__V1__WriteRequest *both[2];
    unpack_rows(&change, both);
    Tidemark__V1__WriteRequest *old_rows = both[0];
    Tidemark__V1__WriteRequest *new_rows = both[1];
    size_t count =
        old_rows != NULL && old_rows->n_columns > 0 ? old_rows->columns[0]->n_int64_values : 0;
    begin_step(v, change.database, change.table);
    for (size_t row = 0; row < count && !v->stopped; row++) {
        int64_t time = old_rows->columns[0]->int64_values[row];
        char text[UTC_TEXT_SIZE];
        buf_reset(&v->time);
        bool is_id = has_row_ids(old_rows);
        if (!is_id && (change.precision == 3 || change.precision == 6 || change.precision == 9)) {
            buf_printf(&v->time, "%s", utc_text_print(time, change.precision, text));
        } else {
            buf_printf(&v->time, "%" PRId64, time);
        }
        if (!is_id) {
            put_tags(&v->series, old_rows, row);
        }
        put_values(&v->old_values, old_rows, row);
        put_values(&v->new_values, new_rows, row);
        tell(v, step_traits(step->kind)->action);
    }
    tidemark__v1__write_request__free_unpacked(old_rows, NULL);
    tidemark__v1__write_request__free_unpacked(new_rows, NULL);
}

static void visit_series(struct visit *v, const struct step *step)
{
    struct series_change change;
    if (transaction_read_change(step->body, &change, NULL) != ERR_OK) {
        return;
    }
    struct cursor keys = cursor_of(step->body);
    struct bytes key = {0};
    begin_step(v, change.database, change.table);
    put_new_tags(&v->new_values, step->body);
    const char *unlisted = change.all_series ? "*" : change.ids.size > 0 ? "(ended)" : "";
    for (size_t i = 0;
         !v->stopped && (unlisted[0] != 0 ? i == 0 : transaction_next_key(&keys, &key)); i++) {
        put_key(&v->series, key);
        buf_put(&v->series, unlisted, strlen(unlisted));
        buf_reset(&v->time);
        if (step->kind == STEP_DELETE) {
            buf_printf(&v->time, "%" PRId64 "..%" PRId64, change.first,
                       transaction_last_of(&change, i));
        }
        tell(v, step->kind == STEP_DELETE ? "delete_range" : "set_tags");
    }
}

static void put_number(struct buf *out, const char *name, uint64_t number)
{
    if (number != 0) {
        put_name(out, name);
        buf_printf(out, "%" PRIu64, number);
    }
}

static void put_added(struct buf *out, struct bytes added)
{
    struct added_table t = added_table_read(added);
    put_number(out, "id", t.id);
    put_number(out, "version", t.version);
    if (t.name.size > 0) {
        put_name(out, "name");
        put_string(out, t.name);
    }
}

static void visit_definition(struct visit *v, struct bytes body)
{
    struct definition_step d;
    if (definition_step_read(body, &d, NULL) != ERR_OK || d.command >= COMMAND_KIND_COUNT) {
        return;
    }
    begin_step(v, d.database, d.table);
    put_number(&v->old_values, "id", d.removed_id);
    put_number(&v->old_values, "version", d.removed_version);
    put_added(&v->new_values, d.added);
    tell(v, d.command != 0 ? command_name((enum command_kind)d.command) : "define");
}

static void visit_control(struct visit *v, struct bytes body)
{
    static const char *const kinds[] = {[CONTROL_RESERVE_TABLE_IDS] = "reserve_table_ids",
                                        [CONTROL_DRAW] = "draw",
                                        [CONTROL_SET_COUNTER] = "set_counter",
                                        [CONTROL_CLOSE] = "close",
                                        [CONTROL_REOPEN] = "reopen",
                                        [CONTROL_BEGIN_FILLING] = "begin_filling",
                                        [CONTROL_DOUBT_CONSTRAINTS] = "doubt_constraints",
                                        [CONTROL_ANNOUNCE_IMPORT] = "announce_import"};
    struct table_control k;
    if (table_control_read(body, &k, NULL) != ERR_OK) {
        return;
    }
    begin_step(v, k.database, k.table);
    put_number(&v->new_values, "id", k.table_id);
    put_added(&v->new_values, k.added);
    put_number(&v->new_values, "count", k.count);
    put_number(&v->new_values, "lease", k.lease);
    put_number(&v->new_values, "closed_index", k.closed_index);
    if (k.action == CONTROL_SET_COUNTER) {
        put_name(&v->new_values, k.is_used ? "last" : "next");
        buf_printf(&v->new_values, "%" PRId64, k.value);
    }
    tell(v, kinds[k.action]);
}

static void visit_reservations(struct visit *v, struct bytes body)
{
    struct reservations_step reservations;
    if (reservations_step_read(body, &reservations, NULL) == ERR_OK) {
        begin_step(v, (struct bytes){0}, (struct bytes){0});
        put_number(&v->new_values, "checked", reservations.checked);
        put_number(&v->new_values, "exclusive", reservations.exclusive.size / sizeof(uint64_t));
        put_number(&v->new_values, "shared", reservations.shared.size / sizeof(uint64_t));
        tell(v, "claim_keys");
    }
}

static void visit_steps(struct visit *v, struct bytes transaction)
{
    struct cursor c = cursor_of(transaction);
    struct step step;
    while (!v->stopped && c.size > 0 && transaction_next_step(&c, &step, NULL) == ERR_OK) {
        switch (step.kind) {
        case STEP_UPDATE_ROWS:
        case STEP_REMOVE_ROWS:
            visit_rows(v, &step);
            break;
        case STEP_DELETE:
        case STEP_SET_TAGS:
            visit_series(v, &step);
            break;
        case STEP_DEFINITION:
            visit_definition(v, step.body);
            break;
        case STEP_CONTROL:
            visit_control(v, step.body);
            break;
        case STEP_RESERVATIONS:
            visit_reservations(v, step.body);
            break;
        case STEP_WRITE:
        case STEP_STAMP:
        case STEP_BASIS:
        case STEP_RECALL:
            break;
        }
    }
}

void logged_changes_visit(const struct logged_changes *l, logged_change_visitor *visitor,
                          void *context)
{
    struct visit v = {.visitor = visitor, .context = context};
    struct cursor c = cursor_of(l->commands);
    struct command command;
    while (!v.stopped && c.size > 0 && command_next(&c, &command, NULL) == ERR_OK) {
        if (command.kind == COMMAND_TRANSACTION) {
            v.transaction_id = transaction_id(command.body, l->index);
            visit_steps(&v, command.body);
        } else if (command.kind == COMMAND_TABLE_CONTROL) {
            v.transaction_id = 0;
            visit_control(&v, command.body);
        }
    }
    buf_deinit(&v.table);
    buf_deinit(&v.series);
    buf_deinit(&v.time);
    buf_deinit(&v.old_values);
    buf_deinit(&v.new_values);
}

/* --- the summary --- */

struct summary {
    struct buf *out;
    size_t count;
};

static void put_short(struct buf *out, const char *before, struct bytes text, const char *after)
{
    size_t size = text.size < SUMMARY_TEXT_SIZE_MAX ? text.size : SUMMARY_TEXT_SIZE_MAX;
    while (size > 0 && size < text.size && (text.data[size] & 0xc0) == 0x80) {
        size--;
    }
    if (size > 0) {
        buf_printf(out, "%s", before);
        buf_put(out, text.data, size);
        buf_printf(out, "%s%s", size < text.size ? "..." : "", after);
    }
}

static bool add_to_summary(void *summary, const struct logged_change *change)
{
    struct summary *s = summary;
    buf_put(s->out, "; ", s->count > 0 ? 2 : 0);
    if (s->count++ == SUMMARY_CHANGES_MAX) {
        buf_printf(s->out, "and more (see --rows)");
        return false;
    }
    buf_printf(s->out, "%s", change->kind);
    put_short(s->out, " ", change->table, "");
    put_short(s->out, " (", change->series, ")");
    put_short(s->out, " at ", change->time, "");
    put_short(s->out, " old (", change->old_values, ")");
    put_short(s->out, " new (", change->new_values, ")");
    return true;
}

void logged_changes_summarize(const struct logged_changes *l, struct buf *out)
{
    logged_changes_visit(l, add_to_summary, &(struct summary){out, 0});
}
