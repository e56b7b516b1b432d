/* SPDX-License-Identifier: Apache-2.0 */
/* Adapts the records of a JSON request to the point interface of the line protocol writer, and to
 * SQL's writer. */
#include "node/ingest/json_points.h"

#include "base/check.h"
#include "base/mem.h"
#include "node/ingest/ingest_records.h"

static void start(void *self, const struct table *table, size_t offset)
{
    json_records_start(((struct json_points *)self)->records, table, offset);
}

static void keep(void *self)
{
    json_records_keep(((struct json_points *)self)->records);
}

static void stop(void *self)
{
    json_records_stop(((struct json_points *)self)->records);
}

static void fill_point(struct json_points *p, const struct sql_record *r, struct line_point *point)
{
    if (r->value_count > p->field_capacity || r->value_count > p->tag_capacity) {
        p->tags = mem_grow(p->tags, &p->tag_capacity, r->value_count, sizeof *p->tags);
        p->fields = mem_grow(p->fields, &p->field_capacity, r->value_count, sizeof *p->fields);
    }
    point->tags = p->tags;
    point->fields = p->fields;
    for (size_t i = 0; i < r->value_count; i++) {
        const struct sql_record_value *v = &r->values[i];
        CHECK(v->type >= SQL_RECORD_TAG);
        if (v->type == SQL_RECORD_TAG) {
            p->tags[point->tag_count++] = (struct line_tag){v->name, v->text};
        } else {
            p->fields[point->field_count++] =
                (struct line_field){v->name, json_records_line_type(v->type), v->word, v->text};
        }
    }
}

static enum line_step next(void *self, struct line_point *point, struct err *e)
{
    struct json_points *p = self;
    struct json_row row;
    enum json_step step = json_records_next(p->records, &row, e);
    if (step == JSON_STEP_END) {
        return LINE_DONE;
    }
    *point = (struct line_point){.number = row.record.position,
                                 .offset = row.offset,
                                 .series = row.series,
                                 .time = row.record.time,
                                 .doubts = row.record.doubts,
                                 .is_type_conflict = row.is_type_conflict,
                                 .bad_column = row.bad_column,
                                 .uses_clock = row.uses_clock};
    if (step == JSON_STEP_BAD) {
        return LINE_BAD;
    }
    CHECK(row.record.has_time);
    fill_point(p, &row.record, point);
    return LINE_FIELD;
}

void json_points_init(struct json_points *p, struct json_records *records, struct bytes table)
{
    *p = (struct json_points){
        .source = {.table = table,
                   .time_name = json_records_time_name(records),
                   .start = start,
                   .next = next,
                   .keep = keep,
                   .stop = stop,
                   .self = p},
        .records = records,
    };
}

void json_points_deinit(struct json_points *p)
{
    mem_free(p->tags);
    mem_free(p->fields);
}

void json_points_add_rest(struct json_points *p, const struct table *table, size_t offset,
                          struct ingest_records *r)
{
    json_records_start(p->records, table, offset);
    bool goes_on = true;
    while (goes_on) {
        struct json_row row;
        struct err why;
        enum json_step step = json_records_next(p->records, &row, &why);
        if (step == JSON_STEP_BAD && row.is_type_conflict) {
            ingest_records_refuse_conflict(r, &row.record, row.bad_column, why.text);
        } else if (step == JSON_STEP_BAD) {
            ingest_records_refuse(r, row.record.position, 1, why.text);
        } else {
            goes_on = step == JSON_STEP_RECORD && ingest_records_add(r, &row.record);
        }
    }
}
