/* SPDX-License-Identifier: Apache-2.0 */
/* Asks one voter after another for the digest of its receivers. Any voter may become the leader, so
 * all need the same. A node without receivers does not ask. */
#include "node/alerts/alert_report.h"
#include "node/alerts/alerting_parts.h"

enum { EVERY_MS = 3000 };

struct receiver_survey {
    struct member_request request; /* must be the first field */
    struct alerting *alerting;
    bool is_asking;
    size_t position; /* in the configuration */
    bool differs[LIMIT_NODES_MAX];
    int64_t next_ms;
};

static void take_reply(struct member_request *r, const struct member_reply *reply)
{
    struct receiver_survey *s = (struct receiver_survey *)r;
    s->is_asking = false;
    bool has_digest = reply->code == ERR_OK && reply->data.size >= sizeof(uint64_t);
    s->differs[s->position] =
        has_digest && bytes_get_u64(reply->data.data) != receivers_digest(s->alerting->receivers);
}

static bool may_ask(const struct member *m, const struct configuration *c, size_t position)
{
    return position < c->count && c->servers[position].role == SERVER_VOTER &&
           member_peer_connected(m, c->servers[position].id);
}

struct receiver_survey *receiver_survey_open(struct alerting *a)
{
    return mem_dup(&(struct receiver_survey){.alerting = a}, sizeof(struct receiver_survey));
}

void receiver_survey_advance(struct receiver_survey *s)
{
    static const uint8_t request[] = {SQL_ACTIVITY_ALERTS, REPORT_DIGEST};
    const struct alerting *a = s->alerting;
    struct member *m = a->service->member;
    if (a->receivers->count == 0 || s->is_asking || member_state(m) != MEMBER_RUNNING ||
        a->monotonic_ms < s->next_ms) {
        return;
    }
    const struct configuration *c = member_configuration(m);
    s->next_ms = a->monotonic_ms + EVERY_MS / a->speed;
    for (size_t i = 0; i < LIMIT_NODES_MAX; i++) {
        s->position = (s->position + 1) % LIMIT_NODES_MAX;
        if (may_ask(m, c, s->position)) {
            const struct server *peer = &c->servers[s->position];
            s->is_asking = true;
            s->request = (struct member_request){
                .done = take_reply, .deadline_ms = (uint64_t)a->monotonic_ms + EVERY_MS};
            member_ask_sessions(m, peer->id, bytes_of(request, sizeof request), &s->request);
            return;
        }
        s->differs[s->position] = false;
    }
}

bool receiver_survey_differs(const struct receiver_survey *s)
{
    return !bytes_is_zero(bytes_of(s->differs, sizeof s->differs));
}

void receiver_survey_close(struct receiver_survey *s)
{
    if (s->is_asking) {
        member_cancel(s->alerting->service->member, &s->request);
    }
    mem_free(s);
}
