/* SPDX-License-Identifier: Apache-2.0 */
/* Parses committed entries on the worker pool, ahead of the apply lane. */
#include "node/member/commit/member_parse.h"

#include "node/member/member_internal.h"
#include "tsdb/store/parsed_write.h"

enum {
    JOBS_MAX = 8,
    /* Bytes of entries; for less, two thread switches cost more than the job saves. */
    JOB_SIZE_MIN = 8 * LIMIT_KIB,
    JOB_SIZE_MAX = 128 * LIMIT_KIB, /* a job takes no more entries once it has this many bytes */
};

struct parse_job {
    struct job job;
    struct member *member;
    struct parse_job *next;
    atomic_bool is_taken;
    bool out; /* the job is in flight: its done() has not run */
    bool released;
    struct catalog *catalog;
    struct write_batch reader; /* holds the memory of 'parsed' */
    size_t count;
    struct entry *entries[MEMBER_APPLY_ENTRIES_MAX];
    struct parsed_writes parsed[MEMBER_APPLY_ENTRIES_MAX];
};

static void work_parse(struct job *job)
{
    struct parse_job *p = (struct parse_job *)job;
    if (!job_take(&p->is_taken)) {
        return;
    }
    for (size_t i = 0; i < p->count; i++) {
        if (p->entries[i]->type == ENTRY_COMMAND) {
            p->parsed[i] = parsed_writes_read(&p->reader, p->catalog, entry_payload(p->entries[i]));
        }
    }
}

void member_parse_release(struct parse_job *job)
{
    if (job == NULL) {
        return;
    }
    if (job->out) {
        (void)job_take(&job->is_taken);
        job->released = true;
        return;
    }
    for (size_t i = 0; i < job->count; i++) {
        entry_unref(job->entries[i]);
    }
    write_batch_deinit(&job->reader);
    catalog_unref(job->catalog);
    mem_free(job);
}

static void done_parse(struct job *job)
{
    struct parse_job *p = (struct parse_job *)job;
    struct member *m = p->member;
    (void)member_job_ended(m, job);
    m->apply.parser.jobs_out--;
    p->out = false;
    if (p->released) {
        member_parse_release(p);
    } else {
        member_apply_parsed(m, p);
    }
}

/* Returns how many entries the next parse job covers, or 0 if they are too few for a job. It stops
 * at a checkpoint, which is a batch of its own. */
static size_t choose_count(struct entry *const *entries, size_t available)
{
    size_t count = 0;
    size_t size = 0;
    while (count < available && count < MEMBER_APPLY_ENTRIES_MAX && size < JOB_SIZE_MAX &&
           !member_is_checkpoint(entries[count])) {
        size += entries[count++]->size;
    }
    return size >= JOB_SIZE_MIN || count == MEMBER_APPLY_ENTRIES_MAX ? count : 0;
}

static void submit_job(struct member *m, struct entry *const *entries, size_t count)
{
    struct member_parser *parser = &m->apply.parser;
    struct parse_job *p = mem_zalloc(sizeof *p);
    p->member = m;
    p->out = true;
    p->catalog = tsdb_catalog(m->db);
    p->count = count;
    atomic_init(&p->is_taken, false);
    for (size_t i = 0; i < count; i++) {
        p->entries[i] = entry_ref(entries[i]);
    }
    *(parser->last != NULL ? &parser->last->next : &parser->first) = p;
    parser->last = p;
    parser->job_count++;
    parser->entry_count += count;
    parser->jobs_out++;
    member_submit(m, &p->job, LANE_POOL, work_parse, done_parse);
}

void member_parse_ahead(struct member *m)
{
    const struct entry_queue *q = &m->apply.queue;
    const struct member_parser *parser = &m->apply.parser;
    if (m->db == NULL || member_last_proposed(m) != 0) {
        return;
    }
    while (parser->job_count < JOBS_MAX && parser->jobs_out < JOBS_MAX &&
           q->head + parser->entry_count < q->count) {
        size_t from = q->head + parser->entry_count;
        size_t count = choose_count(q->items + from, q->count - from);
        if (count == 0) {
            return;
        }
        submit_job(m, q->items + from, count);
    }
}

static struct parse_job *pop_job(struct member_parser *parser)
{
    struct parse_job *p = parser->first;
    parser->first = p->next;
    if (p->next == NULL) {
        parser->last = NULL;
    }
    parser->job_count--;
    parser->entry_count -= p->count;
    return p;
}

struct parse_job *member_parse_take(struct member *m, size_t *count)
{
    const struct entry_queue *q = &m->apply.queue;
    *count = 0;
    if (m->apply.parser.first == NULL) {
        return NULL;
    }
    struct parse_job *p = pop_job(&m->apply.parser);
    CHECK(p->count <= q->count - q->head);
    CHECK(p->entries[0] == q->items[q->head]);
    *count = p->count;
    if (job_take(&p->is_taken)) {
        member_parse_release(p);
        return NULL;
    }
    return p;
}

const struct parsed_writes *member_parse_result(const struct parse_job *job)
{
    return job->out ? NULL : job->parsed;
}

void member_parse_clear(struct member *m)
{
    while (m->apply.parser.first != NULL) {
        member_parse_release(pop_job(&m->apply.parser));
    }
}
