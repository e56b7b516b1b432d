/* SPDX-License-Identifier: Apache-2.0 */
/* Converts line protocol into records for SQL's writer. */
#include "node/ingest/line_records.h"

#include "base/mem.h"
#include "ingest/lines/line_value.h"
#include "proto/influx/line_protocol.h"

/* Doubled, because a line may repeat a field. */
enum { VALUES_MAX = 2 * (LIMIT_COLUMNS_MAX + LIMIT_TAGS_MAX) };

/* The line that is being parsed. */
struct parsed_line {
    struct sql_record_value *values;
    size_t count;
    size_t capacity;
    struct arena arena; /* holds the unescaped strings */
    struct buf scratch;
};

static struct bytes unescape(struct parsed_line *p, enum line_part part, struct bytes written)
{
    struct bytes text = line_unescape(part, written, &p->scratch);
    return text.data == written.data ? text : arena_copy(&p->arena, text);
}

static enum err_code add_value(struct parsed_line *p, struct sql_record_value value, struct err *e)
{
    if (p->count == VALUES_MAX) {
        return err_set(e, ERR_RANGE, "it has more than %d tags and fields", VALUES_MAX);
    }
    p->values = mem_grow(p->values, &p->capacity, p->count + 1, sizeof *p->values);
    p->values[p->count++] = value;
    return ERR_OK;
}

static enum err_code parse_tags(struct parsed_line *p, struct bytes left, struct err *e)
{
    enum err_code code = ERR_OK;
    while (left.size > 0 && code == ERR_OK) {
        struct sql_record_value tag = {.type = SQL_RECORD_TAG};
        code = line_take_tag(&left, &tag.name, &tag.text, e);
        if (code == ERR_OK) {
            tag.name = unescape(p, LINE_TAG, tag.name);
            tag.text = unescape(p, LINE_TAG, tag.text);
            code = add_value(p, tag, e);
        }
    }
    return code;
}

static enum err_code parse_fields(struct parsed_line *p, struct line_reader *reader, struct err *e)
{
    static const enum sql_record_type types[] = {
        [LINE_FLOAT] = SQL_RECORD_FLOAT,       [LINE_INTEGER] = SQL_RECORD_INTEGER,
        [LINE_UNSIGNED] = SQL_RECORD_UNSIGNED, [LINE_BOOL] = SQL_RECORD_BOOL,
        [LINE_STRING] = SQL_RECORD_STRING,
    };
    struct line_field f = {.type = LINE_FLOAT};
    enum line_step step = line_step(reader, &f);
    for (; step == LINE_FIELD; step = line_step(reader, &f)) {
        struct sql_record_value field = {
            .name = unescape(p, LINE_FIELD_NAME, f.name), .type = types[f.type], .word = f.word};
        if (f.type == LINE_STRING) {
            field.text = unescape(p, LINE_TEXT, f.text);
        }
        if (add_value(p, field, e) != ERR_OK) {
            return e->code;
        }
    }
    return step == LINE_BAD ? err_set(e, ERR_INVALID, "%s", reader->why) : ERR_OK;
}

/* Parses one line, and adds or refuses its record. Returns false if the whole request has
 * failed. */
static bool parse_line(struct ingest_records *r, struct parsed_line *p, struct line_reader *reader)
{
    struct bytes tags = reader->series;
    struct err e;
    p->count = 0;
    arena_reset(&p->arena);
    struct bytes table = unescape(p, LINE_MEASUREMENT, line_take_measurement(&tags));
    if (parse_tags(p, tags, &e) != ERR_OK || parse_fields(p, reader, &e) != ERR_OK) {
        size_t count = line_batch_count_refused(reader, &e);
        r->table = table;
        ingest_records_refuse(r, reader->number, count, e.text);
        return true;
    }
    int64_t time = r->options.guesses_unit ? line_value_guess_ns(reader->time) : reader->time;
    return ingest_records_add(
        r, &(struct sql_record){.position = reader->number,
                                .table = table,
                                .values = p->values,
                                .has_written_names = !r->options.has_stored_names,
                                .value_count = p->count,
                                .has_time = reader->has_time,
                                .time = time});
}

void line_records_parse(struct ingest_records *r, struct bytes text, const struct line_span *spans,
                        size_t span_count)
{
    struct parsed_line p = {0};
    bool ok = true;
    for (size_t i = 0; i < span_count && ok; i++) {
        struct line_reader reader;
        line_reader_init(&reader, bytes_of(text.data, spans[i].end));
        line_reader_go_to(&reader, text.data + spans[i].start, spans[i].number);
        while (ok && line_next(&reader)) {
            ok = parse_line(r, &p, &reader);
        }
    }
    mem_free(p.values);
    arena_deinit(&p.arena);
    buf_deinit(&p.scratch);
}
