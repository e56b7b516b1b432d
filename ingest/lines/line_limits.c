/* SPDX-License-Identifier: Apache-2.0 */
/* Checks each line of a batch against the limits on tables, columns and series. */
#include "ingest/lines/line_limits.h"

#include "base/check.h"
#include "tsdb/catalog/series.h"

enum {
    /* Lower bound on the bytes of a line with a new series, such as "m,t=a v=1". */
    LINE_SIZE_MIN = 8,
    STORED_MAX = 8, /* most stored bytes that one byte of tag text can become */
};

static size_t rest(size_t limit, size_t used)
{
    return used < limit ? limit - used : 0;
}

static bool may_reach_quota(struct line_limits *r, size_t line_count)
{
    struct quota_meter *m = &r->quotas[QUOTA_SERIES];
    if (m->max == 0 || r->series.count + line_count <= m->max) {
        return false;
    }
    /* Looking up the series of a few lines is faster than counting those of many tables. */
    return quota_meter_used(&r->quotas[QUOTA_TABLES]) > line_count ||
           quota_meter_used(m) + line_count > m->max;
}

void line_limits_init(struct line_limits *r, const struct catalog *c, struct bytes database,
                      const struct series_limits *limits, size_t text_size)
{
    struct catalog_share max = catalog_limits(c);
    struct catalog_share used = catalog_totals(c);
    r->left =
        (struct catalog_share){rest(max.tables, used.tables), rest(max.columns, used.columns)};
    r->kept = (struct catalog_share){0};
    r->series_kept = 0;
    r->catalog = c;
    for (enum quota q = 0; q < QUOTA_COUNT; q++) {
        r->quotas[q] = quota_meter_of(c, database, q);
    }
    r->series_limits =
        limits != NULL && limits->count_max > 0 ? *limits : series_limits_of(c, NULL);
    limits = &r->series_limits;
    r->series = series_limits_usage(limits, c);
    /* A source of points may have one series for each unit of 'text_size'. */
    r->series_counted = limits->budget_reached > 0 || limits->table_count_max > 0 ||
                        rest(limits->count_max, r->series.count) < text_size / LINE_SIZE_MIN ||
                        rest(limits->size_max, r->series.size) / STORED_MAX < text_size ||
                        may_reach_quota(r, text_size);
    extents_deinit(&r->table_series);
    line_limits_begin(r);
}

void line_limits_deinit(struct line_limits *r)
{
    buf_deinit(&r->key);
    extents_deinit(&r->table_series);
}

void line_limits_begin(struct line_limits *r)
{
    r->taken = (struct catalog_share){0};
    r->series_taken = (struct series_usage){0};
    r->table_taken = 0;
}

void line_limits_keep(struct line_limits *r)
{
    CHECK(r->taken.tables <= r->left.tables);
    CHECK(r->taken.columns <= r->left.columns);
    r->left.tables -= r->taken.tables;
    r->left.columns -= r->taken.columns;
    r->kept.tables += r->taken.tables;
    r->kept.columns += r->taken.columns;
    r->series_kept += r->series_taken.count;
    r->series.count += r->series_taken.count;
    r->series.size += r->series_taken.size;
    if (r->table_taken != 0) {
        extents_add(&r->table_series, &(struct extent){.table_id = r->table_taken, .row_count = 1});
    }
    line_limits_begin(r);
}

enum err_code line_limits_take_table(struct line_limits *r, struct err *e)
{
    if (r->taken.tables == r->left.tables) {
        return catalog_limits_refuse(r->catalog, e, "the limit on tables is reached (%zu)",
                                     catalog_limits(r->catalog).tables);
    }
    if (quota_meter_check(&r->quotas[QUOTA_TABLES], r->kept.tables + r->taken.tables + 1, e) !=
        ERR_OK) {
        return ERR_RANGE;
    }
    r->taken.tables++;
    return line_limits_take_column(r, e);
}

enum err_code line_limits_take_column(struct line_limits *r, struct err *e)
{
    if (r->taken.columns == r->left.columns) {
        return catalog_limits_refuse(
            r->catalog, e, "the limit on the columns and tags of all tables is reached (%zu)",
            catalog_limits(r->catalog).columns);
    }
    size_t more = r->kept.columns + r->taken.columns + 1;
    if (quota_meter_check(&r->quotas[QUOTA_COLUMNS], more, e) != ERR_OK) {
        return ERR_RANGE;
    }
    struct catalog_share totals = catalog_totals(r->catalog);
    totals.tables += r->kept.tables + r->taken.tables;
    totals.columns += more;
    if (catalog_check_memory(totals, r->series_limits.budget, e) != ERR_OK) {
        return ERR_FULL;
    }
    r->taken.columns++;
    return ERR_OK;
}

/* Builds the series key in the same way as a write request. Returns false if the series has a tag
 * that the table lacks. The draft has the table's primary tags first, in the table's order. */
static bool make_key(struct line_limits *r, const struct row_draft *d, const struct bytes *tags)
{
    size_t place = 0;
    buf_reset(&r->key);
    for (size_t i = 0; i < d->table->tag_count; i++) {
        const struct tag *tag = &d->table->tags[i];
        if (tag->primary && tags[place].data != NULL) {
            tags_put(&r->key, tag->id, tags[place]);
        }
        place += tag->primary || tag->not_null ? 1 : 0;
    }
    for (; place < d->tag_count; place++) {
        if (d->tags[place].primary && tags[place].data != NULL) {
            return false;
        }
    }
    return true;
}

static bool is_known(struct line_limits *r, const struct row_draft *d, const struct bytes *tags)
{
    if (d->table == NULL || !make_key(r, d, tags)) {
        return false;
    }
    struct bytes key = buf_bytes(&r->key);
    if (r->series_limits.distrusts_filters && r->series_limits.budget_reached == 0) {
        return series_set_find(d->table->series, series_key_hash(key), key) != NULL;
    }
    return series_set_may_have(d->table->series, series_key_hash(key), key);
}

enum err_code line_limits_take_series(struct line_limits *r, const struct row_draft *d,
                                      const struct bytes *tags, struct err *e)
{
    enum { TAG_SIZE = 8 }; /* approximate bytes for a tag's id and length */
    if (!r->series_counted || is_known(r, d, tags)) {
        return ERR_OK;
    }
    size_t size = 0; /* each tag counts twice: in the key and in the list of all tags */
    for (size_t i = 0; i < d->tag_count; i++) {
        size += tags[i].data == NULL ? 0 : 2 * (tags[i].size + TAG_SIZE);
    }
    struct series_usage more = {r->series_taken.count + 1, r->series_taken.size + size};
    if (quota_meter_check(&r->quotas[QUOTA_SERIES], r->series_kept + more.count, e) != ERR_OK) {
        return ERR_RANGE;
    }
    if (series_limits_check(&r->series_limits, r->catalog, r->series, more, e) != ERR_OK) {
        if (r->series_limits.largest == NULL) {
            r->series_limits.largest = series_largest_table(r->catalog);
        }
        return ERR_FULL;
    }
    if (d->table != NULL && r->series_limits.table_count_max > 0) {
        const struct extent *added = extents_find(&r->table_series, d->table->id);
        uint64_t count = 1 + (added == NULL ? 0 : added->row_count);
        if (series_limits_check_table(&r->series_limits, d->table, count, e) != ERR_OK) {
            return ERR_FULL;
        }
        r->table_taken = d->table->id;
    }
    r->series_taken = more;
    return ERR_OK;
}
