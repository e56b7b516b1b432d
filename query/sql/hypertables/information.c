/* SPDX-License-Identifier: Apache-2.0 */
/* The views of timescaledb_information. A column for which Tidemark has no data is null. */
#include "sql/catalog/sql_class.h"
#include "sql/rollups/rollups.h"
#include "tsdb/catalog/table_role.h"

/* Steps through the visible hypertables of the session's database. Returns NULL after the last. */
static const struct table *next_hypertable(const struct sql_context *c, size_t *position)
{
    const struct table *t = NULL;
    while ((t = catalog_next(c->catalog, TABLES_LISTED, c->settings->database, position)) != NULL) {
        if (table_traits(t)->tags_are_columns && sql_class_may_see(c, t)) {
            return t;
        }
    }
    return NULL;
}

static void fill_hypertables(struct sql_row *r)
{
    const struct table *t = NULL;
    for (size_t position = 0; (t = next_hypertable(r->context, &position)) != NULL;) {
        sql_row_text(r, "hypertable_name", t->name);
        sql_row_text(r, "owner", r->context->settings->user);
        sql_row_integer(r, "num_dimensions", 1 + (int64_t)t->tag_count);
        sql_row_text(r, "primary_dimension", t->columns[0].name);
        sql_row_integer(r, "primary_dimension_type",
                        sql_type_oid(sql_stored_type_of(t, table_column_index(0)).type));
        sql_row_add(r);
    }
}

/* Lists the dimensions of each hypertable: the time column, then the primary tags. */
static void fill_dimensions(struct sql_row *r)
{
    const struct table *t = NULL;
    for (size_t position = 0; (t = next_hypertable(r->context, &position)) != NULL;) {
        for (size_t i = 0; i <= t->primary_count; i++) {
            struct stored_index index = table_key_field(t, i);
            sql_row_text(r, "hypertable_name", t->name);
            sql_row_integer(r, "dimension_number", (int64_t)i + 1);
            sql_row_text(r, "column_name", table_field(t, index).name);
            sql_row_integer(r, "column_type", sql_type_oid(sql_stored_type_of(t, index).type));
            sql_row_text(r, "dimension_type", i == 0 ? "Time" : "Space");
            sql_row_add(r);
        }
    }
}

/* Reports the tags as segmentby columns and the time as the orderby column, because the rows of a
 * series are stored together in ascending time order. */
static void fill_compression_settings(struct sql_row *r)
{
    const struct table *t = NULL;
    for (size_t position = 0; (t = next_hypertable(r->context, &position)) != NULL;) {
        for (size_t i = 0; i < t->tag_count; i++) {
            sql_row_text(r, "hypertable_name", t->name);
            sql_row_text(r, "attname", t->tags[i].name);
            sql_row_integer(r, "segmentby_column_index", (int64_t)i + 1);
            sql_row_add(r);
        }
        sql_row_text(r, "hypertable_name", t->name);
        sql_row_text(r, "attname", t->columns[0].name);
        sql_row_integer(r, "orderby_column_index", 1);
        sql_row_integer(r, "orderby_asc", true);
        sql_row_integer(r, "orderby_nullsfirst", false);
        sql_row_add(r);
    }
}

static const struct sql_virtual_table tables[] = {
    {"hypertables", SQL_OID_TIMESCALE_SCHEMA + 1, 'v',
     "hypertable_schema:name=public hypertable_name:name owner:name num_dimensions:int2 "
     "num_chunks:int8=0 compression_enabled:bool=t is_distributed:bool=f replication_factor:int2 "
     "data_nodes:_name tablespaces:_name primary_dimension:name primary_dimension_type:regtype",
     fill_hypertables},
    {"continuous_aggregates", SQL_OID_TIMESCALE_SCHEMA + 2, 'v',
     "hypertable_schema:name=public hypertable_name:name view_schema:name=public view_name:name "
     "view_owner:name materialized_only:bool=f compression_enabled:bool=t "
     "materialization_hypertable_schema:name=public materialization_hypertable_name:name "
     "view_definition:text finalized:bool=t",
     sql_fill_continuous_aggregates},
    {"jobs", SQL_OID_TIMESCALE_SCHEMA + 3, 'v',
     "job_id:int4 application_name:name schedule_interval:interval max_runtime:interval "
     "max_retries:int4 retry_period:interval proc_schema:name=_timescaledb_functions "
     "proc_name:name owner:name scheduled:bool fixed_schedule:bool=f config:jsonb "
     "next_start:timestamptz initial_start:timestamptz hypertable_schema:name=public "
     "hypertable_name:name check_schema:name check_name:name",
     fill_jobs},
    {"job_stats", SQL_OID_TIMESCALE_SCHEMA + 4, 'v',
     "hypertable_schema:name=public hypertable_name:name job_id:int4 "
     "last_run_started_at:timestamptz last_successful_finish:timestamptz last_run_status:text "
     "job_status:text last_run_duration:interval next_start:timestamptz total_runs:int8 "
     "total_successes:int8 total_failures:int8",
     fill_job_stats},
    {"chunks", SQL_OID_TIMESCALE_SCHEMA + 5, 'v',
     "hypertable_schema:name hypertable_name:name chunk_schema:name chunk_name:name "
     "primary_dimension:name primary_dimension_type:regtype range_start:timestamptz "
     "range_end:timestamptz range_start_integer:int8 range_end_integer:int8 is_compressed:bool "
     "chunk_tablespace:name data_nodes:_name chunk_creation_time:timestamptz",
     NULL},
    {"dimensions", SQL_OID_TIMESCALE_SCHEMA + 6, 'v',
     "hypertable_schema:name=public hypertable_name:name dimension_number:int8 column_name:name "
     "column_type:regtype dimension_type:text time_interval:interval integer_interval:int8 "
     "integer_now_func:name num_partitions:int2",
     fill_dimensions},
    {"compression_settings", SQL_OID_TIMESCALE_SCHEMA + 7, 'v',
     "hypertable_schema:name=public hypertable_name:name attname:name segmentby_column_index:int2 "
     "orderby_column_index:int2 orderby_asc:bool orderby_nullsfirst:bool",
     fill_compression_settings},
};
const struct sql_virtual_set sql_timescale_tables = {tables, SQL_COUNT(tables), true};
