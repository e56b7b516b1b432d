/* SPDX-License-Identifier: Apache-2.0 */
/* Test switches for the fast paths (docs/internals/fast-paths.md).
 *
 * A fast path is a second way to a result, and exists only for speed. A switch holds for the whole
 * process, and no switch may change what applying a log entry stores. Only sources include this
 * header, so that a new path recompiles little. */
#ifndef TIDEMARK_BASE_FAST_PATH_H
#define TIDEMARK_BASE_FAST_PATH_H

#include <stdbool.h>

#include "base/err.h"

#define FAST_PATHS(X)                                                                              \
    X(SUBQUERY_JOINS, "subquery_joins")                                                            \
    X(BATCHED_SUBQUERIES, "batched_subqueries")                                                    \
    X(LATERAL_LIFTS, "lateral_lifts")                                                              \
    X(JOIN_ORDER, "join_order")                                                                    \
    X(OR_CONDITIONS, "or_conditions")                                                              \
    X(ANTI_JOINS, "anti_joins")                                                                    \
    X(RANGE_JOINS, "range_joins")                                                                  \
    X(MERGE_JOINS, "merge_joins")                                                                  \
    X(JOIN_KEYS, "join_keys")                                                                      \
    X(KEY_FILTERS, "key_filters")                                                                  \
    X(INDEX_SCANS, "index_scans")                                                                  \
    X(NEWEST_ROWS, "newest_rows")                                                                  \
    X(TOP_ROWS, "top_rows")                                                                        \
    X(EARLY_GROUPS, "early_groups")                                                                \
    X(SHARED_CONDITIONS, "shared_conditions")                                                      \
    X(SHIFTED_SUMS, "shifted_sums")                                                                \
    X(DEPENDENT_KEYS, "dependent_keys")                                                            \
    X(SEMI_JOINS, "semi_joins")                                                                    \
    X(CONSTANT_ARGUMENTS, "constant_arguments")                                                    \
    X(LAST_MERGE, "last_merge")                                                                    \
    X(TOP_GROUPS, "top_groups")                                                                    \
    X(DAY_RESULTS, "day_results")                                                                  \
    X(REPEATS, "repeats")                                                                          \
    X(SHARED_TEXTS, "shared_texts")                                                                \
    X(KEY_RUNS, "key_runs")                                                                        \
    X(KEY_ARRAY, "key_array")                                                                      \
    X(KEY_RANKS, "key_ranks")                                                                      \
    X(MATCH_INDEX, "match_index")                                                                  \
    X(REPEATED_SCAN, "repeated_scan")                                                              \
    X(ASCENT, "ascent")                                                                            \
    X(SCAN_LABELS, "scan_labels")                                                                  \
    X(SCAN_SIEVES, "scan_sieves")                                                                  \
    X(SAMPLE_SORT, "sample_sort")                                                                  \
    X(SQL_SLICES, "sql_slices")                                                                    \
    X(FLOAT_STRIPS, "float_strips")                                                                \
    X(PROMQL_SLICES, "promql_slices")                                                              \
    X(SLIDING_WINDOWS, "sliding_windows")                                                          \
    X(SLIDING_QUANTILES, "sliding_quantiles")                                                      \
    X(SERIES_GAPS, "series_gaps")                                                                  \
    X(LABEL_WALKS, "label_walks")                                                                  \
    X(SERIES_PROBE, "series_probe")                                                                \
    X(BLOCK_STATISTICS, "block_statistics")                                                        \
    X(COLUMN_CACHE, "column_cache")                                                                \
    X(GATHERED_ROWS, "gathered_rows")                                                              \
    X(UNORDERED_SCANS, "unordered_scans")                                                          \
    X(LATE_COLUMNS, "late_columns")                                                                \
    X(LAST_ROWS, "last_rows")                                                                      \
    X(LITERAL_ROWS, "literal_rows")                                                                \
    X(PLAIN_JSONB, "plain_jsonb")                                                                  \
    X(DEFERRED_INDEXES, "deferred_indexes")                                                        \
    X(USUAL_FIELDS, "usual_fields")                                                                \
    X(LINE_PIECES, "line_pieces")                                                                  \
    X(SAMPLE_REQUESTS, "sample_requests")

#define FAST_PATH_CONSTANT(constant, name) FAST_PATH_##constant,
enum fast_path { FAST_PATHS(FAST_PATH_CONSTANT) FAST_PATH_COUNT };

/* Switches off the paths in 'off', and switches on all others. 'off' is empty, "all", or names with
 * commas between them. 'on_first_use' may be NULL. It runs once for each path, on the thread that
 * takes it. ERR_INVALID: a name is unknown, and nothing has changed. No path may be running. */
MUST_CHECK enum err_code fast_path_configure(const char *off,
                                             void (*on_first_use)(const char *name), struct err *e);

/* Returns false if the path is off, and otherwise notes its use. So ask after the path's other
 * conditions. Ask for a plan, a series or a batch, and never for a row. Any thread. */
bool fast_path_take(enum fast_path path);

#endif
