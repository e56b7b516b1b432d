/* SPDX-License-Identifier: Apache-2.0 */
/* Turns recorded scrapes into the remote write requests of many targets.
 *
 *   metrics_requests <PLAN >REQUESTS
 *
 *   plan:      start ms | interval ms | scrapes | samples in a request | recorded scrapes |
 *              count | track ... | count | target ...                    all numbers are varints
 *   track:     is a counter | decimal places | a float64 for each recorded scrape
 *   target:    count | (track | size | the labels of a prometheus.TimeSeries) ...
 *   requests:  (size u32 | Snappy block) ...
 *
 * Each target replays the recording from random places, so that no series repeats itself or
 * another. A gauge takes the recorded values, and a counter the recorded increases. The targets are
 * spread over the interval, and some scrapes are late. The same plan gives the same requests. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/random.h"
#include "proto/ingest/body_encoding.h"
#include "proto/wire.h"
#include "tsdb/metrics/metric_tables.h"

enum { REQUEST_SERIES = 1, SERIES_SAMPLES = 2, SAMPLE_VALUE = 1, SAMPLE_TIME = 2 };
enum {
    RUN_SCRAPES = 8, /* average number of consecutive scrapes replayed before a jump */
    LATE_ONE_IN = 20,
    LATE_MS_MIN = 3, /* Prometheus rounds away a shorter delay */
    LATE_MS_MAX = 20,
    DECIMALS_MAX = 9,
    READ_SIZE = 1 << 20,
};

struct track {
    bool is_counter;
    double scale; /* factor that makes the values integers; 0: there is none */
    struct bytes values;
};

struct copy {
    const struct track *track;
    struct bytes labels;
    double value;
};

struct target {
    struct copy *series;
    size_t series_count;
    size_t at; /* the current scrape in the recording */
};

struct generator {
    uint64_t start_ms, interval_ms, scrape_count, request_samples, recorded_count;
    struct track *tracks;
    size_t track_count;
    struct target *targets;
    size_t target_count;
    struct random random;
    struct buf sample, request, packed;
    uint64_t sample_count;
};

static double recorded(const struct track *t, size_t at)
{
    return metric_value_of(bytes_get_u64(t->values.data + (at * sizeof(double))));
}

static void read_target(const struct generator *g, struct cursor *plan, struct target *t)
{
    t->series_count = cursor_varint(plan);
    t->series = mem_array(t->series_count, sizeof *t->series);
    for (size_t i = 0; i < t->series_count; i++) {
        size_t track = cursor_varint(plan);
        CHECK(!plan->bad);
        CHECK(track < g->track_count);
        t->series[i] =
            (struct copy){&g->tracks[track], cursor_blob(plan), recorded(&g->tracks[track], 0)};
    }
}

static void read_plan(struct generator *g, struct cursor *plan)
{
    g->start_ms = cursor_varint(plan);
    g->interval_ms = cursor_varint(plan);
    g->scrape_count = cursor_varint(plan);
    g->request_samples = cursor_varint(plan);
    g->recorded_count = cursor_varint(plan);
    CHECK(g->recorded_count > 1);
    g->track_count = cursor_varint(plan);
    g->tracks = mem_array(g->track_count, sizeof *g->tracks);
    for (size_t i = 0; i < g->track_count; i++) {
        g->tracks[i].is_counter = cursor_varint(plan) != 0;
        uint64_t decimals = cursor_varint(plan);
        g->tracks[i].scale = decimals <= DECIMALS_MAX ? pow(10, (double)decimals) : 0;
        g->tracks[i].values = cursor_take(plan, g->recorded_count * sizeof(double));
    }
    g->target_count = cursor_varint(plan);
    g->targets = mem_array(g->target_count, sizeof *g->targets);
    for (size_t i = 0; i < g->target_count; i++) {
        read_target(g, plan, &g->targets[i]);
    }
    CHECK(cursor_done(plan));
}

static void print_request(struct generator *g)
{
    buf_reset(&g->packed);
    buf_put_u32(&g->packed, 0);
    body_encoding_put_snappy(&g->packed, buf_bytes(&g->request));
    bytes_put_u32(g->packed.data, (uint32_t)(g->packed.size - sizeof(uint32_t)));
    if (fwrite(g->packed.data, 1, g->packed.size, stdout) != g->packed.size) {
        perror("metrics_requests");
        exit(1);
    }
    buf_reset(&g->request);
    g->sample_count = 0;
}

static void advance(struct copy *s, size_t at)
{
    const struct track *t = s->track;
    if (!t->is_counter) {
        s->value = recorded(t, at);
        return;
    }
    s->value += recorded(t, at) - recorded(t, at - 1);
    s->value = t->scale > 1 ? round(s->value * t->scale) / t->scale : s->value;
}

static void scrape(struct generator *g, struct target *t, uint64_t time_ms)
{
    t->at++;
    if (t->at == 1 || t->at == g->recorded_count || random_below(&g->random, RUN_SCRAPES) == 0) {
        t->at = random_between(&g->random, 1, g->recorded_count - 1);
    }
    if (random_below(&g->random, LATE_ONE_IN) == 0) {
        time_ms += random_between(&g->random, LATE_MS_MIN, LATE_MS_MAX);
    }
    for (size_t i = 0; i < t->series_count; i++) {
        struct copy *s = &t->series[i];
        advance(s, t->at);
        buf_reset(&g->sample);
        wire_put_fixed64(&g->sample, SAMPLE_VALUE, metric_value_bits(s->value));
        wire_put_uint(&g->sample, SAMPLE_TIME, time_ms);
        wire_put_tag(&g->request, REQUEST_SERIES, WIRE_BYTES);
        buf_put_varint(&g->request, s->labels.size + WIRE_SHORT_HEAD_SIZE + g->sample.size);
        buf_put_bytes(&g->request, s->labels);
        wire_put_item(&g->request, SERIES_SAMPLES, buf_bytes(&g->sample));
        if (++g->sample_count == g->request_samples) {
            print_request(g);
        }
    }
}

static void generate(struct bytes plan)
{
    struct generator g = {.random = random_seeded(1)};
    struct cursor in = cursor_of(plan);
    read_plan(&g, &in);
    for (uint64_t step = 0; step < g.scrape_count; step++) {
        for (size_t i = 0; i < g.target_count; i++) {
            uint64_t offset_ms = i * g.interval_ms / g.target_count;
            scrape(&g, &g.targets[i], g.start_ms + (step * g.interval_ms) + offset_ms);
        }
    }
    if (g.sample_count > 0) {
        print_request(&g);
    }
    for (size_t i = 0; i < g.target_count; i++) {
        mem_free(g.targets[i].series);
    }
    mem_free(g.targets);
    mem_free(g.tracks);
    buf_deinit(&g.sample);
    buf_deinit(&g.request);
    buf_deinit(&g.packed);
}

int main(void)
{
    struct buf plan = {0};
    for (size_t size = READ_SIZE; size == READ_SIZE; plan.size += size) {
        buf_reserve(&plan, READ_SIZE);
        size = fread(plan.data + plan.size, 1, READ_SIZE, stdin);
    }
    generate(buf_bytes(&plan));
    buf_deinit(&plan);
    return fflush(stdout) == 0 ? 0 : 1;
}
