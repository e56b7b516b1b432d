/* SPDX-License-Identifier: Apache-2.0 */
/* The name, outcome and advice text of each reason for a lost or doubtful record. */
#include "tsdb/account/write_reason.h"

#include "base/check.h"

static const struct write_reason_info reasons[WRITE_REASON_COUNT] = {
    [WRITE_REASON_REFUSED] =
        {"refused", WRITE_OUTCOME_LOST,
         "The records are malformed or break a rule of the table. The response to the writer gives "
         "the reason for each: read the writer's log, or send one of them again by hand. For times "
         "in JSON, see the options round_time (--round-time) and clock_change (--clock-change)."},

    [WRITE_REASON_TYPE_CONFLICT] =
        {"type_conflict", WRITE_OUTCOME_LOST,
         "A value has another type than its column. Correct the writer, or change the column with "
         "ALTER TABLE ... ALTER COLUMN ... TYPE. JSON and MQTT have the options missing "
         "(--missing), skip (--skip) and keep_good_fields (--keep-good-fields). The last keeps "
         "only records that have a good field."},

    [WRITE_REASON_SERIES_LIMIT] =
        {"series_limit", WRITE_OUTCOME_LOST,
         "The records would add series beyond a limit. Find the tag with too many values with SHOW "
         "CARDINALITY, or raise the cluster setting ts.series.max_count or "
         "ts.series.max_per_table."},

    [WRITE_REASON_QUOTA] =
        {"quota", WRITE_OUTCOME_LOST,
         "The records would add tables, columns or series beyond a quota of their database. See "
         "SHOW QUOTAS and SHOW CARDINALITY. Correct the writer, or raise the quota with ALTER "
         "DATABASE ... SET max_tables, max_columns or max_series."},

    [WRITE_REASON_EXPIRED] = {"expired", WRITE_OUTCOME_LOST,
                              "The records are older than the table's retention. Check the "
                              "writer's clock and precision, or extend the retention with ALTER "
                              "TABLE ... SET RETENTIONS and write them again."},

    [WRITE_REASON_REPLACED] =
        {"replaced", WRITE_OUTCOME_LOST,
         "Different records of one request have the same series and time, so "
         "the table keeps only one. Send finer times, or write to a new table "
         "with the field that tells them apart as a tag (tags= or --tags "
         "for JSON and CSV)."},

    [WRITE_REASON_TAG_OUTSIDE_KEY] =
        {"tag_outside_key", WRITE_OUTCOME_LOST,
         "Records of one request have the same key and time, and differ in a tag that is not part "
         "of the key, so the table keeps only one. Use a table whose primary key has that tag."},

    [WRITE_REASON_INVALID_SAMPLE] = {"invalid_sample", WRITE_OUTCOME_LOST,
                                     "The samples have labels, a time or a type that cannot be "
                                     "stored. The sender's log has the reason."},

    [WRITE_REASON_DELTA_TEMPORALITY] =
        {"delta_temporality", WRITE_OUTCOME_LOST,
         "OTLP sums and histograms must be cumulative. Set "
         "OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE=cumulative, or use the collector's "
         "processor deltatocumulative."},

    [WRITE_REASON_MESSAGE_REJECTED] =
        {"message_rejected", WRITE_OUTCOME_LOST,
         "The MQTT subscriber could not read these messages, or has no pattern for their topics. "
         "Its file --rejects has them with their reasons. Check --payload and --topic."},

    [WRITE_REASON_PAIR_DUPLICATE] =
        {"pair_duplicate", WRITE_OUTCOME_DUPLICATE,
         "The other sender of a pair has delivered these series. No action is needed."},

    [WRITE_REASON_NUMBER_AS_TEXT] =
        {"number_as_text", WRITE_OUTCOME_DOUBTFUL,
         "Numbers went into a text column that a write has created. Change it with ALTER TABLE ... "
         "ALTER COLUMN ... TYPE ... USING, and name the markers for null with the option missing "
         "(--missing). To keep the text, change the type to varchar(N)."},

    [WRITE_REASON_FIELD_DROPPED] = {"field_dropped", WRITE_OUTCOME_DOUBTFUL,
                                    "The records are stored without a field that does not fit its "
                                    "column. Change the column's type, or use the option missing "
                                    "(--missing) or skip (--skip)."},

    [WRITE_REASON_TAG_RENAMED] =
        {"tag_renamed", WRITE_OUTCOME_DOUBTFUL,
         "A tag has the name of a column, so it is stored as NAME_tag, and queries by NAME miss "
         "these rows. Write to a new table, or query NAME_tag."},

    [WRITE_REASON_TOPICS_SHARE_SERIES] =
        {"topics_share_series", WRITE_OUTCOME_DOUBTFUL,
         "Different MQTT topics fill one series, so messages of one time replace each other. Store "
         "the levels that differ as tags, with {NAME} for + and {NAME#} for # in --topic."},

    [WRITE_REASON_RESOURCES_SHARE_SERIES] =
        {"resources_share_series", WRITE_OUTCOME_DOUBTFUL,
         "Different OTLP resources fill one series. Give each sender its own service.instance.id, "
         "or make the attributes that differ into labels, with a header such as tidemark-promote: "
         "host.name,k8s.pod.name. Rename a point's attribute job or instance, which the resource "
         "replaces."},

    [WRITE_REASON_PAIR_DIFFERS] =
        {"pair_differs", WRITE_OUTCOME_DOUBTFUL,
         "The samples come from the second sender of a pair, because the first lacks them. That is "
         "normal after missed scrapes. If the senders are shards, give each shard its own label "
         "cluster, or name another label with cluster_label= in the URL."},

    [WRITE_REASON_PAIR_UNCHECKED] =
        {"pair_unchecked", WRITE_OUTCOME_DOUBTFUL,
         "Both senders of a pair may be stored. Let each write directly, with the labels of "
         "cluster_label= and replica_label= on all its series, into tables with the tags that the "
         "first write creates."},

    [WRITE_REASON_SHARED_POLICY] =
        {"shared_policy", WRITE_OUTCOME_DOUBTFUL,
         "The records name a retention policy that shares its tables with the other policies, so "
         "their rows can replace each other. Check the policy's name. To keep it apart, run "
         "InfluxQL's CREATE RETENTION POLICY. If separate_policies is off, first run ALTER "
         "DATABASE ... SET separate_policies = on."},

    [WRITE_REASON_TIME_IN_1970] =
        {"time_in_1970", WRITE_OUTCOME_DOUBTFUL,
         "The records have a time in 1970. Set the device's clock, or give the unit of its times, "
         "such as precision=s over HTTP, --time-format epoch_s for an import, or --time-unit s for "
         "MQTT."},

    [WRITE_REASON_FUTURE_TIME] =
        {"future_time", WRITE_OUTCOME_DOUBTFUL,
         "The records have a time far in the future. Check the writer's clock and precision, or "
         "raise the cluster setting ts.future_rows.after."},

    [WRITE_REASON_TAG_VALUE_DROPPED] = {"tag_value_dropped", WRITE_OUTCOME_DOUBTFUL,
                                        "A write sets a tag outside the primary key only when it "
                                        "creates the series. Change the tag with UPDATE."},

    [WRITE_REASON_FROZEN_BUCKET] =
        {"frozen_bucket", WRITE_OUTCOME_DOUBTFUL,
         "The table has the rows, but a materialized view does not count them, because their "
         "buckets are "
         "frozen. Write all rows of that time, and then run REFRESH MATERIALIZED VIEW with "
         "RECOMPUTE FROZEN."},

    [WRITE_REASON_REQUEST_REFUSED] =
        {"request_refused", WRITE_OUTCOME_FAILED,
         "Whole requests were refused, and a repeat cannot help. Check the writer's database, "
         "table, parameters, format and request size. Its log has the reason."},

    [WRITE_REASON_REQUEST_DENIED] =
        {"request_denied", WRITE_OUTCOME_FAILED,
         "Whole requests were refused for lack of a login or a privilege. "
         "Check the writer's credentials, or use GRANT INSERT."},
};

const struct write_reason_info *write_reason_info(enum write_reason reason)
{
    CHECK(reason < WRITE_REASON_COUNT);
    return &reasons[reason];
}

const char *write_outcome_name(enum write_outcome outcome)
{
    static const char *const names[] = {[WRITE_OUTCOME_LOST] = "lost",
                                        [WRITE_OUTCOME_DUPLICATE] = "duplicate",
                                        [WRITE_OUTCOME_DOUBTFUL] = "doubtful",
                                        [WRITE_OUTCOME_FAILED] = "failed"};
    return names[outcome];
}
