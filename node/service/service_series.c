/* SPDX-License-Identifier: Apache-2.0 */
/* Exports metrics about series and their limits, and about the samples ingested through
 * Prometheus's protocols. */
#include "node/service/metrics_text.h"
#include "node/service/service_internal.h"
#include "tsdb/query/key_paging.h"
#include "tsdb/series/retirement.h"
#include "tsdb/series/series_limits.h"
#include "tsdb/tsdb_series.h"

static void put_value(struct buf *out, const char *name, enum metrics_type type, const char *help,
                      uint64_t value)
{
    metrics_text_family(out, name, type, help);
    metrics_text_uint(out, name, (struct metrics_label){0}, value);
}

static uint64_t count_of_largest(const struct catalog *c)
{
    const struct table *largest = series_largest_table(c);
    return largest != NULL ? series_usage_of_table(largest).count : 0;
}

void service_series_metrics(const struct service *s, struct buf *out)
{
    struct tsdb *db = member_tsdb(s->member);
    if (db == NULL) {
        return;
    }
    struct catalog *c = tsdb_catalog(db);
    struct series_limits limits = tsdb_series_limits(db);
    uint64_t active = series_usage_of(c).count;
    uint64_t total = retirement_total(c);
    put_value(out, "tidemark_series", METRICS_GAUGE, "Series of all tables.", total);
    put_value(out, "tidemark_series_active", METRICS_GAUGE,
              "Series in memory. Only these count toward the limits on series.", active);
    put_value(out, "tidemark_series_ended", METRICS_GAUGE,
              "Series that have moved from memory to disk, because they have no recent rows.",
              total - active);
    put_value(out, "tidemark_series_woken_total", METRICS_COUNTER,
              "Ended series that a change has brought back into memory.", tsdb_series_woken(db));
    put_value(out, "tidemark_series_limit", METRICS_GAUGE, "The limit on the series of all tables.",
              limits.count_max);
    put_value(out, "tidemark_series_largest_table", METRICS_GAUGE,
              "Series of the table that has the most.", count_of_largest(c));
    put_value(out, "tidemark_series_table_limit", METRICS_GAUGE,
              "The limit on the series of one table.",
              limits.table_count_max > 0 ? limits.table_count_max : limits.count_max);
    put_value(out, "tidemark_series_memory_bytes", METRICS_GAUGE,
              "The estimated memory of all series.", tsdb_series_memory(db));
    put_value(out, "tidemark_series_memory_limit_bytes", METRICS_GAUGE,
              "The memory for series on the voter with the least memory; 0 if it is unknown.",
              tsdb_series_budget(db));
    put_value(out, "tidemark_series_removed_total", METRICS_COUNTER,
              "Series that were removed because they had no rows.", tsdb_series_removed(db));
    put_value(out, "tidemark_index_memory_bytes", METRICS_GAUGE,
              "The memory of the indexes of ordinary tables.", tsdb_key_cache_size(db));
    put_value(out, "tidemark_index_memory_limit_bytes", METRICS_GAUGE,
              "The memory limit for the indexes of ordinary tables.", tsdb_key_cache_limit(db));
    put_value(out, "tidemark_index_disk_bytes", METRICS_GAUGE,
              "The disk space of the indexes that do not fit into memory.",
              key_paging_space(db)->size);
    catalog_unref(c);
}

void service_intake_metrics(const struct service *s, struct buf *out)
{
    put_value(out, "tidemark_metric_samples_stored_total", METRICS_COUNTER,
              "Samples of remote write and OTLP that this node has acknowledged as stored.",
              s->intake.stored_count);
    put_value(out, "tidemark_metric_samples_dropped_total", METRICS_COUNTER,
              "Samples of remote write and OTLP that were invalid, expired or beyond a limit.",
              s->intake.dropped_count);
    put_value(out, "tidemark_metric_samples_duplicate_total", METRICS_COUNTER,
              "Samples that were discarded because the other Prometheus server of a redundant pair "
              "has delivered the series.",
              s->intake.duplicate_count);
    put_value(out, "tidemark_metric_exemplars_dropped_total", METRICS_COUNTER,
              "Exemplars that this node has received. None is stored.", s->intake.exemplar_count);
}
