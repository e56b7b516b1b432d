/* SPDX-License-Identifier: Apache-2.0 */
/* Collects the last term and index of each voter, and derives the minimum log that this node may
 * elect. */
#include "raft/tail_doubt.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/random.h"
#include "raft/repair_wire.h"

/* What one peer has reported. */
struct report {
    uint64_t id;
    uint64_t request;    /* id of the latest request that the peer answered, or 0 */
    bool known;          /* last_term is valid */
    uint64_t last_index; /* the end of the peer's log or snapshot */
    uint64_t last_term;
    uint64_t until_ms;    /* end of the peer's grace period; 0 until its log is known */
    uint64_t leader_term; /* the latest term in which the peer reported leading, or 0 */
    uint64_t leader_last; /* its last index, as reported first in that term */
};

struct tail_doubt {
    struct tail_doubt_options options;
    uint64_t until_ms;      /* end of the grace period for voters whose log is unknown */
    uint64_t request_first; /* the first request id; later ids count up */
    uint64_t request_next;
    struct report reports[LIMIT_REPAIR_PEERS];
    size_t report_count;
};

static uint64_t period_end(const struct tail_doubt *d, uint64_t now_ms)
{
    CHECK(d->options.id != 0);
    CHECK(now_ms < UINT64_MAX);
    uint64_t grace_ms = d->options.grace_ms;
    return grace_ms < UINT64_MAX - now_ms ? now_ms + grace_ms : UINT64_MAX;
}

struct tail_doubt *tail_doubt_open(const struct tail_doubt_options *options, uint64_t now_ms)
{
    CHECK(options != NULL);
    CHECK(options->id != 0);
    struct tail_doubt *d = mem_zalloc(sizeof *d);
    struct random random = random_seeded(options->seed);
    d->options = *options;
    d->until_ms = period_end(d, now_ms);
    d->request_first = random_u64(&random) >> 1 | 1;
    d->request_next = d->request_first;
    return d;
}

void tail_doubt_close(struct tail_doubt *d)
{
    CHECK(d == NULL || d->report_count <= LIMIT_REPAIR_PEERS);
    mem_free(d);
}

static const struct report *find_report(const struct tail_doubt *d, uint64_t id)
{
    CHECK(id != 0);
    CHECK(d->report_count <= LIMIT_REPAIR_PEERS);
    for (size_t i = 0; i < d->report_count; i++) {
        if (d->reports[i].id == id) {
            return &d->reports[i];
        }
    }
    return NULL;
}

/* A full table forgets the peer that has been silent longest, which then counts as silent. */
static struct report *get_report(struct tail_doubt *d, uint64_t id)
{
    CHECK(id != d->options.id);
    const struct report *found = find_report(d, id);
    if (found != NULL) {
        return &d->reports[found - d->reports];
    }
    size_t place = d->report_count;
    if (place < LIMIT_REPAIR_PEERS) {
        d->report_count++;
    } else {
        place = 0;
        for (size_t i = 1; i < d->report_count; i++) {
            place = d->reports[i].request < d->reports[place].request ? i : place;
        }
    }
    CHECK(place < d->report_count);
    d->reports[place] = (struct report){.id = id};
    return &d->reports[place];
}

/* A response names terms only inside the range of the request. The range begins at the index that
 * the peer reported last, so that the peer need not walk through its whole log. */
void tail_doubt_request(struct tail_doubt *d, uint64_t peer_id, uint64_t last_index,
                        struct buf *out)
{
    CHECK(peer_id != d->options.id);
    CHECK(d->request_next >= d->request_first);
    const struct report *report = find_report(d, peer_id);
    uint64_t first = report != NULL && report->request != 0 ? report->last_index : last_index;
    const struct repair_question q = {
        .question = d->request_next++,
        .ranges = {{.first = first > 0 ? first : 1}},
        .range_count = 1,
    };
    repair_question_encode(&q, out);
}

static void note_log(const struct tail_doubt *d, struct report *report,
                     const struct repair_said *said, uint64_t now_ms)
{
    CHECK(said->question >= report->request);
    CHECK(said->first > 0);
    struct slot slot = {0};
    uint64_t last = said->last > said->snapshot_index ? said->last : said->snapshot_index;
    bool named = last > 0 && repair_said_slot(said, last, &slot) && slot.term != 0;
    report->request = said->question;
    report->last_index = last;
    report->last_term = named ? slot.term : 0;
    report->known = named || (last == 0 && !said->end_unknown);
    if (report->known && report->until_ms == 0) {
        report->until_ms = period_end(d, now_ms);
    }
    if (said->leader == report->id && said->leader_term > report->leader_term) {
        report->leader_term = said->leader_term;
        report->leader_last = last;
    }
}

bool tail_doubt_response(struct tail_doubt *d, uint64_t peer_id, struct bytes message,
                         uint64_t now_ms)
{
    CHECK(peer_id != 0);
    CHECK(peer_id != d->options.id);
    struct repair_said said;
    struct err e;
    if (repair_said_decode(message, &said, &e) != ERR_OK) {
        return false;
    }
    bool ours = said.question >= d->request_first && said.question < d->request_next;
    struct report *report = ours ? get_report(d, peer_id) : NULL;
    if (report != NULL && said.question > report->request) {
        note_log(d, report, &said, now_ms);
    }
    repair_said_deinit(&said);
    return ours;
}

void tail_doubt_voter_wiped(struct tail_doubt *d, uint64_t id, uint64_t now_ms)
{
    CHECK(id != 0);
    CHECK(id != d->options.id);
    struct report *report = get_report(d, id);
    uint64_t until_ms = report->until_ms != 0 ? report->until_ms : period_end(d, now_ms);
    *report = (struct report){
        .id = id, .request = d->request_next - 1, .known = true, .until_ms = until_ms};
}

static bool is_ahead(const struct report *report, uint64_t term, uint64_t index)
{
    CHECK(report->known);
    CHECK(report->last_term != 0 || report->last_index == 0);
    return report->last_term > term || (report->last_term == term && report->last_index > index);
}

static void judge_voter(const struct tail_doubt *d, uint64_t id, const struct replica_status *own,
                        uint64_t now_ms, struct tail_doubt_verdict *v)
{
    CHECK(id != d->options.id);
    CHECK(own != NULL);
    const struct report *report = find_report(d, id);
    bool known = report != NULL && report->known;
    uint64_t until_ms = report != NULL && report->until_ms != 0 ? report->until_ms : d->until_ms;
    if (now_ms >= until_ms) {
        v->ignored = !known || is_ahead(report, own->last_term, own->last_index) ? id : v->ignored;
        return;
    }
    v->expired = false;
    if (!known) {
        v->floor.closed = true;
        v->awaited = id;
        v->silent = v->silent || report == NULL;
    } else if (is_ahead(report, v->floor.term, v->floor.index)) {
        v->floor.term = report->last_term;
        v->floor.index = report->last_index;
    }
}

struct tail_doubt_verdict tail_doubt_judge(const struct tail_doubt *d,
                                           const struct configuration *c,
                                           const struct replica_status *own, uint64_t now_ms)
{
    CHECK(c->count <= LIMIT_NODES_MAX);
    struct tail_doubt_verdict v = {.expired = now_ms >= d->until_ms};
    v.floor.closed = c->count == 0 && !v.expired; /* the voters are not known */
    for (size_t i = 0; i < c->count; i++) {
        const struct server *s = &c->servers[i];
        if (s->role == SERVER_VOTER && s->id != d->options.id) {
            judge_voter(d, s->id, own, now_ms, &v);
        }
    }
    CHECK(!v.expired || (!v.floor.closed && v.floor.term == 0));
    return v;
}

bool tail_doubt_is_caught_up(const struct tail_doubt *d, const struct replica *replica)
{
    CHECK(d != NULL);
    CHECK(replica != NULL);
    struct replica_status s = replica_status(replica);
    uint64_t term = 0;
    if (s.leader == 0 || !replica_term_at(replica, s.durable_index, &term) || term != s.term) {
        return false;
    }
    if (s.leader == d->options.id) {
        return s.leader_ready;
    }
    const struct report *leader = find_report(d, s.leader);
    return leader != NULL && leader->leader_term == s.term &&
           s.durable_index >= leader->leader_last;
}
