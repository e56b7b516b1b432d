/* SPDX-License-Identifier: Apache-2.0 */
/* Presents decoded metric rows as a line_source, and defines the metric tables for their automatic
 * creation. */
#include "ingest/metrics/metric_points.h"

#include "base/check.h"
#include "ingest/metrics/sample_requests.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/value_type.h"
#include "proto/wire.h"
#include "tsdb/metrics/metric_tables.h"

#define NAME(text) {(const uint8_t *)(text), sizeof(text) - 1}
#define LABEL_TAGS {NAME("__name__"), NAME("job"), NAME("instance"), NAME("labels")}

/* The schema of each metric table. An empty name ends the list of tags or columns. The first tag is
 * NOT NULL. */
static const struct layout {
    const char *name;
    struct bytes tags[METRIC_TAG_COUNT];
    struct {
        struct bytes name;
        enum value_type type;
    } columns[METRIC_COLUMNS_MAX];
} layouts[METRIC_TABLE_COUNT] = {
    {METRIC_SAMPLES_TABLE, LABEL_TAGS, {{NAME(METRIC_VALUE_COLUMN), VALUE_DOUBLE}}},
    {METRIC_HISTOGRAMS_TABLE,
     LABEL_TAGS,
     {{NAME(METRIC_COUNT_COLUMN), VALUE_DOUBLE},
      {NAME(METRIC_SUM_COLUMN), VALUE_DOUBLE},
      {NAME(METRIC_BUCKETS_COLUMN), VALUE_BYTES}}},
    {.name = METRIC_METADATA_TABLE,
     .tags = {NAME(METRIC_METADATA_NAME_TAG), NAME(METRIC_METADATA_TYPE_TAG),
              NAME(METRIC_METADATA_UNIT_TAG), NAME(METRIC_METADATA_HELP_TAG)}},
    {METRIC_REPLICAS_TABLE,
     {NAME(METRIC_CLUSTER_LABEL), NAME(METRIC_REPLICA_TAG)},
     {{NAME(METRIC_SINCE_COLUMN), VALUE_TIMESTAMP},
      {NAME(METRIC_REACHED_COLUMN), VALUE_TIMESTAMP}}},
};

const char *metric_table_name(enum metric_table table)
{
    return layouts[table].name;
}

static enum metric_table table_at(const struct metric_points *p, size_t offset)
{
    size_t table = 0;
    while (offset >= p->sources[table].end) {
        table++;
        CHECK(table < METRIC_TABLE_COUNT);
    }
    return (enum metric_table)table;
}

enum metric_table metric_points_read(struct metric_points *p, size_t offset,
                                     struct line_point *point)
{
    enum metric_table table = table_at(p, offset);
    const struct layout *l = &layouts[table];
    const struct metric_write_rows *rows = &p->write->tables[table];
    const struct metric_write_row *row =
        &rows->items[rows->count - (p->sources[table].end - offset)];
    *point = (struct line_point){.number = offset + 1,
                                 .offset = offset,
                                 .series = row->series->key,
                                 .tags = p->tags,
                                 .fields = p->fields,
                                 .time = row->time_ms,
                                 .is_canonical = true};
    for (size_t i = 0; i < METRIC_TAG_COUNT; i++) {
        if (row->series->tags[i].size > 0) {
            p->tags[point->tag_count++] = (struct line_tag){l->tags[i], row->series->tags[i]};
        }
    }
    size_t count = metric_write_is_stale(table, row) ? 0 : METRIC_COLUMNS_MAX;
    for (size_t i = 0; i < count && l->columns[i].name.size > 0; i++) {
        struct line_field *f = &p->fields[point->field_count++];
        enum value_type type = l->columns[i].type;
        *f = (struct line_field){l->columns[i].name, LINE_STRING, 0, row->buckets};
        if (type != VALUE_BYTES) {
            CHECK(i < sizeof row->words / sizeof row->words[0]);
            *f = (struct line_field){.name = f->name,
                                     .type = type == VALUE_DOUBLE ? LINE_FLOAT : LINE_INTEGER,
                                     .word = row->words[i]};
        }
    }
    return table;
}

static void start(void *self, const struct table *table, size_t offset)
{
    struct metric_points *p = self;
    (void)table;
    p->table = table_at(p, offset);
    p->offset = offset;
}

static enum line_step next(void *self, struct line_point *point, struct err *e)
{
    struct metric_points *p = self;
    (void)e;
    if (p->offset == p->sources[p->table].end) {
        return LINE_DONE;
    }
    (void)metric_points_read(p, p->offset++, point);
    return LINE_FIELD;
}

static bool fits_whole(void *self, const struct table *table, int64_t *latest)
{
    const struct metric_points *p = self;
    return p->table == METRIC_TABLE_SAMPLES &&
           sample_requests_fit(table, &p->write->tables[p->table], latest);
}

static size_t put_request(void *self, const struct table *table, size_t offset, size_t size_max,
                          struct buf *out)
{
    const struct metric_points *p = self;
    return sample_requests_put(table, &p->write->tables[p->table], offset, size_max, out);
}

static void put_column(struct buf *out, struct bytes name, enum value_type type, bool not_null)
{
    size_t mark = wire_begin(out, PB_TABLE_DEFINITION_COLUMNS);
    wire_put_bytes(out, PB_COLUMN_DEFINITION_NAME, name);
    wire_put_uint(out, PB_COLUMN_DEFINITION_TYPE, type);
    wire_put_uint(out, PB_COLUMN_DEFINITION_NOT_NULL, not_null ? 1 : 0);
    wire_end(out, mark);
}

static void define(void *self, struct buf *out)
{
    const struct layout *l = &layouts[((const struct metric_points *)self)->table];
    put_column(out, bytes_str(METRIC_TIME_COLUMN), VALUE_TIMESTAMP, true);
    for (size_t i = 0; i < METRIC_COLUMNS_MAX && l->columns[i].name.size > 0; i++) {
        put_column(out, l->columns[i].name, l->columns[i].type, false);
    }
    for (size_t i = 0; i < METRIC_TAG_COUNT && l->tags[i].size > 0; i++) {
        size_t mark = wire_begin(out, PB_TABLE_DEFINITION_TAGS);
        wire_put_bytes(out, PB_TAG_DEFINITION_NAME, l->tags[i]);
        wire_put_uint(out, PB_TAG_DEFINITION_TYPE, VALUE_STRING);
        wire_put_uint(out, PB_TAG_DEFINITION_PRIMARY, 1);
        wire_put_uint(out, PB_TAG_DEFINITION_NOT_NULL, i == 0 ? 1 : 0);
        wire_end(out, mark);
    }
    wire_put_uint(out, PB_TABLE_DEFINITION_PRECISION, METRIC_PRECISION);
}

void metric_points_init(struct metric_points *p, const struct metric_write *w)
{
    *p = (struct metric_points){.write = w};
    const struct line_source **link = &p->first;
    size_t end = 0;
    for (size_t i = 0; i < METRIC_TABLE_COUNT; i++) {
        end += w->tables[i].count;
        p->sources[i] = (struct line_source){.table = bytes_str(layouts[i].name),
                                             .start = start,
                                             .next = next,
                                             .self = p,
                                             .define = define,
                                             .fits_whole = fits_whole,
                                             .put_request = put_request,
                                             .end = end};
        if (w->tables[i].count > 0) {
            *link = &p->sources[i];
            link = &p->sources[i].following;
        }
    }
    /* The batch uses this size to estimate the number and size of new series. */
    p->text_size = end > 0 ? end + w->size : 0;
}

bool metric_points_are_in(struct bytes write_request)
{
    struct cursor c = cursor_of(write_request);
    struct wire_field f = {0};
    while (wire_next(&c, &f) && f.number != PB_WRITE_REQUEST_TAG_NAMES &&
           f.number != PB_WRITE_REQUEST_SERIES && f.number != PB_WRITE_REQUEST_COLUMNS) {
    }
    return !c.bad && f.number == PB_WRITE_REQUEST_TAG_NAMES &&
           bytes_equal(f.bytes, layouts[METRIC_TABLE_SAMPLES].tags[0]);
}
