/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the sent, stored and dropped samples of `tidemark prometheus copy`, and warns about
 * losses. */
#include "cli/prometheus/copy_tally.h"

#include <inttypes.h>

#include "base/text/digits.h"
#include "proto/wire.h"
#include "s3/http_client.h"

enum { SERIES_SAMPLES = 2, SERIES_HISTOGRAMS = 4 };

static const struct {
    const char *header, *what, *remedy;
} kinds[COPY_LOSS_COUNT] = {
    [COPY_EXPIRED] = {"x-tidemark-expired-rows", "samples dropped as older than the retention",
                      "Extend it with ALTER TABLE ... SET RETENTIONS, and copy again"},
    [COPY_FROZEN] = {"x-tidemark-frozen-rows",
                     "samples stored, but not counted in the frozen buckets of a materialized view",
                     "The history of KEEP counts them from cluster version 6 on, a repeated one "
                     "possibly twice. For another view: "
                     "Before they expire, run REFRESH MATERIALIZED VIEW ... RECOMPUTE FROZEN FROM "
                     "... TO ... for their times. That replaces the buckets of all series by what "
                     "the table has now"},
    [COPY_TAG_VALUES] = {"x-tidemark-dropped-tag-values", "values of non-primary tags not stored",
                         "Copy into a table whose tags are all primary"},
    [COPY_FUTURE] = {"x-tidemark-future-rows", "samples stored with a time far in the future",
                     "Check the clocks, or raise the setting ts.future_rows.after"},
};

static uint64_t count_samples(struct bytes request)
{
    uint64_t count = 0;
    struct wire_field f;
    for (struct cursor all = cursor_of(request); wire_next(&all, &f);) {
        for (struct cursor series = cursor_of(wire_bytes(&all, &f)); wire_next(&series, &f);) {
            count += f.number == SERIES_SAMPLES || f.number == SERIES_HISTOGRAMS ? 1 : 0;
        }
    }
    return count;
}

static bool read_count(struct http_client *http, const char *header, uint64_t *count)
{
    return digits_read(bytes_str(http_client_header(http, header)), UINT32_MAX, count);
}

bool copy_tally_add(struct copy_tally *t, struct bytes request, struct http_client *http,
                    long status)
{
    uint64_t floats = 0;
    uint64_t histograms = 0;
    if (!read_count(http, "x-prometheus-remote-write-samples-written", &floats) ||
        !read_count(http, "x-prometheus-remote-write-histograms-written", &histograms)) {
        return false;
    }
    uint64_t sent = count_samples(request);
    uint64_t explained = floats + histograms;
    for (size_t kind = 0; kind < COPY_LOSS_COUNT; kind++) {
        uint64_t count = 0;
        if (read_count(http, kinds[kind].header, &count)) {
            t->losses[kind] += count;
            explained += kind == COPY_EXPIRED ? count : 0;
        }
    }
    t->sent_count += sent;
    t->stored_count += floats + histograms;
    t->refused_count += status >= 300 && sent > explained ? sent - explained : 0;
    return true;
}

static void warn(FILE *out, const char *what, uint64_t count, const char *remedy)
{
    if (count > 0) {
        (void)fprintf(out, "tidemark: warning: %s: %" PRIu64 ". %s\n", what, count, remedy);
    }
}

void copy_tally_warn(const struct copy_tally *t, FILE *out)
{
    warn(out, "samples refused", t->refused_count,
         "The first reason is above. Remove the cause, and copy again");
    for (size_t kind = 0; kind < COPY_LOSS_COUNT; kind++) {
        warn(out, kinds[kind].what, t->losses[kind], kinds[kind].remedy);
    }
}

enum err_code copy_tally_check(const struct copy_tally *t, struct err *e)
{
    uint64_t dropped = t->refused_count + t->losses[COPY_EXPIRED];
    if (dropped > 0) {
        return err_set(e, ERR_INVALID, "the target has dropped %" PRIu64 " of %" PRIu64 " samples",
                       dropped, t->sent_count);
    }
    if (t->losses[COPY_FROZEN] > 0 || t->losses[COPY_TAG_VALUES] > 0) {
        return err_set(e, ERR_INVALID, "the copy is incomplete: see the warnings above");
    }
    return ERR_OK;
}
