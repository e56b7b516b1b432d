/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the limits on the number and size of series, and builds error messages that name the
 * largest table and its tag with the most values. */
#include "tsdb/series/series_limits.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include "proto/cluster_version.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/series.h"

enum {
    SIZE_PER_SERIES = 1024,  /* bytes of keys and tags allowed per series of ts.series.max_count */
    MEMORY_PER_SERIES = 160, /* bytes, excluding the tags */
    NAME_SIZE_SHOWN = 48,    /* so that the advice still fits into the text */
    CULPRIT_SIZE = 4 * NAME_SIZE_SHOWN + 64,
};

#define REFUSAL_START "cannot add series: "
#define ADVICE_START ": delete rows or "
#define OF_OWN_TABLE " for each table"

struct series_limits series_limits_of(const struct catalog *c, const struct settings *settings)
{
    if (catalog_cluster_version(c) < CLUSTER_VERSION_2) {
        return (struct series_limits){.count_max = LIMIT_SERIES_MAX,
                                      .size_max = LIMIT_SERIES_SIZE_MAX};
    }
    struct settings *defaults = settings == NULL ? settings_new() : NULL;
    if (settings == NULL) {
        settings = defaults;
    }
    struct series_limits l = {
        .count_max = (uint64_t)settings_value(settings, SETTING_KEY_SERIES_MAX_COUNT),
        .table_count_max = (uint64_t)settings_value(settings, SETTING_KEY_SERIES_MAX_PER_TABLE),
    };
    l.size_max = l.count_max * SIZE_PER_SERIES;
    l.size_max = l.size_max > LIMIT_SERIES_SIZE_MAX ? l.size_max : LIMIT_SERIES_SIZE_MAX;
    settings_unref(defaults);
    return l;
}

struct series_usage series_usage_of_table(const struct table *t)
{
    return table_counts_series(t)
               ? (struct series_usage){active_series_count(t->series), series_set_size(t->series)}
               : (struct series_usage){0};
}

static struct series_usage usage_in(const struct catalog *c, struct table_range range)
{
    struct series_usage usage = {0};
    for (size_t i = range.first; i < range.end; i++) {
        struct series_usage more = series_usage_of_table(catalog_table(c, i));
        usage.count += more.count;
        usage.size += more.size;
    }
    return usage;
}

struct series_usage series_usage_of(const struct catalog *c)
{
    return usage_in(c, (struct table_range){0, catalog_table_count(c)});
}

struct series_usage series_limits_usage(const struct series_limits *l, const struct catalog *c)
{
    return l->has_used ? l->used : series_usage_of(c);
}

struct series_usage series_usage_of_changed(const struct catalog *c, const struct catalog *other)
{
    return usage_in(c, catalog_changed_tables(c, other));
}

/* usage.size counts the primary tags twice, although memory holds them once. The second count
 * stands for the label index that PromQL builds on first use. */
uint64_t series_usage_memory(struct series_usage usage)
{
    return usage.count * MEMORY_PER_SERIES + usage.size;
}

const struct tag *series_widest_tag(const struct table *t, uint64_t *value_count)
{
    const struct tag *widest = NULL;
    *value_count = 0;
    for (size_t i = 0; i < t->tag_count; i++) {
        uint64_t count = active_series_value_count(t->series, t->tags[i].id);
        if (t->tags[i].primary && (widest == NULL || count > *value_count)) {
            widest = &t->tags[i];
            *value_count = count;
        }
    }
    return widest;
}

/* Only active series are indexed. The ended ones are taken to differ in the tag with most values. */
double series_estimate_tag_values(const struct table *t, const struct tag *tag)
{
    double count = (double)active_series_value_count(t->series, tag->id);
    if (series_set_ended(t->series) == NULL || series_widest_tag(t, &(uint64_t){0}) != tag) {
        return count;
    }
    return fmax(count, 1) * (double)series_set_total(t->series) /
           fmax((double)active_series_count(t->series), 1);
}

const struct table *series_largest_table(const struct catalog *c)
{
    const struct table *largest = NULL;
    for (size_t i = 0; i < catalog_table_count(c); i++) {
        const struct table *t = catalog_table(c, i);
        if (table_counts_series(t) && table_is_base_table(t) &&
            (largest == NULL ||
             active_series_count(t->series) > active_series_count(largest->series))) {
            largest = t;
        }
    }
    return largest;
}

/* Builds the error for a series limit. Checkpoints store the text, so it must be identical on every
 * node. */
static enum err_code refuse(enum err_cause cause, const struct table *t, const char *limit,
                            const char *advice, struct err *e)
{
    char culprit[CULPRIT_SIZE] = "";
    uint64_t values = 0;
    const struct tag *tag = t == NULL ? NULL : series_widest_tag(t, &values);
    if (tag != NULL) {
        (void)snprintf(culprit, sizeof culprit,
                       "; %.*s.%.*s has %zu, and its tag %.*s has %" PRIu64 " values",
                       NAME_SIZE_SHOWN, t->database, NAME_SIZE_SHOWN, t->name,
                       active_series_count(t->series), NAME_SIZE_SHOWN, tag->name, values);
    }
    return err_set_caused(e, ERR_FULL, cause, REFUSAL_START "%s%s" ADVICE_START "%s", limit,
                          culprit, advice);
}

static bool names_table(const char *culprit, const struct table *t)
{
    char start[CULPRIT_SIZE];
    (void)snprintf(start, sizeof start, "; %.*s.%.*s has ", NAME_SIZE_SHOWN, t->database,
                   NAME_SIZE_SHOWN, t->name);
    return strncmp(culprit, start, strlen(start)) == 0;
}

void series_limits_hide_table(char *text, const struct table *shown)
{
    char *start = strstr(text, REFUSAL_START);
    char *culprit = start == NULL ? NULL : strchr(start, ';');
    if (culprit == NULL || (shown != NULL && names_table(culprit, shown))) {
        return;
    }
    const char *own = strstr(start, OF_OWN_TABLE);
    if (own != NULL && own < culprit) {
        return;
    }
    const char *advice = ""; /* stays empty if truncation has cut off the advice */
    for (const char *p = strstr(culprit, ADVICE_START); p != NULL;
         p = strstr(p + 1, ADVICE_START)) {
        advice = p;
    }
    memmove(culprit, advice, strlen(advice) + 1);
}

/* These are the texts of release 0.1.0. */
static enum err_code refuse_version_1(bool by_count, struct series_usage now, struct err *e)
{
    if (by_count) {
        return err_set(e, ERR_FULL, "there are %" PRIu64 " series, at most %d are allowed",
                       now.count, LIMIT_SERIES_MAX);
    }
    return err_set(e, ERR_FULL,
                   "the tags of all series take %" PRIu64 " bytes, at most %d are allowed",
                   now.size, LIMIT_SERIES_SIZE_MAX);
}

static const struct table *largest_of(const struct series_limits *l, const struct catalog *c)
{
    return l->largest != NULL ? l->largest : series_largest_table(c);
}

enum err_code series_limits_check(const struct series_limits *l, const struct catalog *c,
                                  struct series_usage now, struct series_usage more, struct err *e)
{
    char limit[NAME_SIZE_SHOWN * 2];
    if (more.count > 0 && l->budget_reached > 0) {
        (void)snprintf(limit, sizeof limit,
                       "they fill the %" PRIu64 " MiB that a voter has for them",
                       l->budget_reached / LIMIT_MIB);
        return refuse(ERR_CAUSE_ALL_SERIES, largest_of(l, c), limit, "add memory", e);
    }
    bool by_count = more.count > 0 && now.count + more.count > l->count_max;
    if (!by_count && (more.size == 0 || now.size + more.size <= l->size_max)) {
        return ERR_OK;
    }
    if (catalog_cluster_version(c) < CLUSTER_VERSION_2) {
        return refuse_version_1(by_count, now, e);
    }
    (void)snprintf(limit, sizeof limit, "the limit is %" PRIu64 "%s",
                   by_count ? l->count_max : l->size_max, by_count ? "" : " bytes of tags");
    return refuse(ERR_CAUSE_ALL_SERIES, largest_of(l, c), limit, "raise ts.series.max_count", e);
}

enum err_code series_limits_check_table(const struct series_limits *l, const struct table *t,
                                        uint64_t more, struct err *e)
{
    if (more == 0 || l->table_count_max == 0 || !table_counts_series(t) ||
        active_series_count(t->series) + more <= l->table_count_max) {
        return ERR_OK;
    }
    char limit[NAME_SIZE_SHOWN * 2];
    (void)snprintf(limit, sizeof limit, "the limit is %" PRIu64 OF_OWN_TABLE, l->table_count_max);
    return refuse(ERR_CAUSE_TABLE_SERIES, t, limit, "raise ts.series.max_per_table", e);
}
