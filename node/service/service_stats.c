/* SPDX-License-Identifier: Apache-2.0 */
/* Collects the statistics of the logs, the process and the disk for status and metrics. It runs
 * as a job on the log lane, which owns the logs. */
#include <string.h>

#include "node/service/service_internal.h"

/* Counts the corrupt log entries that need repair. One that the checkpoint covers and whose term is
 * lost does not count, because the next truncation removes it. */
static size_t count_holes(const struct wal *w, uint64_t checkpoint_index)
{
    size_t count = 0;
    size_t wanted = 0;
    const struct wal_hole *holes = wal_holes(w, &count);
    for (size_t i = 0; i < count; i++) {
        wanted += !holes[i].unknown || holes[i].index > checkpoint_index ? 1 : 0;
    }
    return wanted;
}

static void read_log(struct storage *storage, enum storage_log log, uint64_t checkpoint_index,
                     struct log_figures *f)
{
    struct wal *w = storage_wal(storage, log);
    *f = (struct log_figures){.has = w != NULL};
    if (w == NULL) {
        return;
    }
    f->index_first = wal_index_first(w);
    f->index_last = wal_index_last(w);
    f->index_durable = wal_index_durable(w);
    f->lsn_end = wal_lsn_end(w);
    f->lsn_durable = wal_lsn_durable(w);
    f->holes = count_holes(w, checkpoint_index);
    f->segment_size = storage_segment_size(storage);
    f->stats = wal_stats(w);
    f->position = wal_position(w, checkpoint_index);
}

static void work(struct job *job)
{
    struct figures *f = job->context;
    struct storage *storage = member_storage(f->service->member);
    uint64_t index = storage_control(storage)->checkpoint_index;
    read_log(storage, STORAGE_RAFT, index, &f->logs[STORAGE_RAFT]);
    read_log(storage, STORAGE_LOCAL, index, &f->logs[STORAGE_LOCAL]);
    f->process = process_stats_read(f->service->io);
    if (io_space(f->service->io, storage_dir(storage), &f->disk_free, NULL) != ERR_OK) {
        f->disk_free = 0;
    }
}

static void answer_first(struct service *s)
{
    struct figures *f = STAILQ_FIRST(&s->figures.requests);
    STAILQ_REMOVE_HEAD(&s->figures.requests, entry);
    memcpy(f->logs, s->figures.last.logs, sizeof f->logs);
    f->process = s->figures.last.process;
    f->disk_free = s->figures.last.disk_free;
    f->done(f);
}

static void start_job(struct service *s);

static void done(struct job *job)
{
    struct service *s = ((struct figures *)job->context)->service;
    struct figures_reader *r = &s->figures;
    r->last = r->reading;
    while (!STAILQ_EMPTY(&r->requests) && STAILQ_FIRST(&r->requests)->job_number <= r->job_count) {
        answer_first(s);
    }
    r->is_reading = false;
    if (!STAILQ_EMPTY(&r->requests)) {
        start_job(s);
    }
}

static void start_job(struct service *s)
{
    struct figures_reader *r = &s->figures;
    CHECK(!r->is_reading);
    r->is_reading = true;
    r->job_count++;
    r->reading.service = s;
    r->job = (struct job){.lane = LANE_LOG, .work = work, .done = done, .context = &r->reading};
    const struct member_host *host = member_host(s->member);
    host->submit(host->context, &r->job);
}

void service_read_figures(struct service *s, struct figures *f, void (*then)(struct figures *f))
{
    struct figures_reader *r = &s->figures;
    f->service = s;
    f->done = then;
    f->asked_us = io_monotonic_us(s->io);
    f->job_number = r->job_count + 1;
    if (STAILQ_EMPTY(&r->requests)) {
        STAILQ_INIT(&r->requests);
    }
    STAILQ_INSERT_TAIL(&r->requests, f, entry);
    if (!r->is_reading) {
        start_job(s);
    }
}

/* A sick disk is when the status is needed most. */
void service_figures_tick(struct service *s, struct member_sickness sickness)
{
    enum { WAIT_US = 1000000, SICK_WAIT_US = 200000 }; /* a peer waits two seconds for a status */
    struct figures_reader *r = &s->figures;
    uint64_t wait_us = sickness.is_slow || sickness.is_stalled ? SICK_WAIT_US : WAIT_US;
    uint64_t now_us = io_monotonic_us(s->io);
    while (!STAILQ_EMPTY(&r->requests) &&
           STAILQ_FIRST(&r->requests)->asked_us + wait_us <= now_us) {
        answer_first(s);
    }
}
