/* SPDX-License-Identifier: Apache-2.0 */
/* Warns when this node loses a voter or the majority of the voters, and logs their return. */
#include <string.h>

#include "node/member/member_internal.h"
#include "node/member/member_protection.h"

/* A link that is made again, or a pause of this node itself, causes no warning. */
enum { GRACE_MS = 2 * MEMBER_PROGRESS_MS };

static struct absent_voter absence_of(const struct member *m, uint64_t id)
{
    for (size_t i = 0; i < m->peers.absent_count; i++) {
        if (m->peers.absent[i].id == id) {
            return m->peers.absent[i];
        }
    }
    return (struct absent_voter){.id = id, .since_ms = m->now_ms};
}

bool member_voter_is_empty(const struct member *m, uint64_t id)
{
    const struct server *s = configuration_find(&m->configuration, id);
    if (s == NULL || s->role != SERVER_VOTER || id == member_hard(m)->directory_id ||
        member_peer_connected(m, id)) {
        return false;
    }
    struct bytes name = bytes_of(s->address, strcspn(s->address, "@"));
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (p->connected && p->applied_index == 0 && bytes_equal(bytes_str(p->name), name)) {
            return true;
        }
    }
    return false;
}

size_t member_empty_voter_count(const struct member *m)
{
    size_t count = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        count += member_voter_is_empty(m, m->configuration.servers[i].id) ? 1 : 0;
    }
    return count;
}

bool member_lacks_voters(const struct member *m)
{
    return m->options.peer_count > 1 &&
           (m->state == MEMBER_STANDALONE ||
            (member_is_leader(m) && configuration_voters(&m->configuration) == 1));
}

static const char *why_absent(const struct member *m, const struct peer *p)
{
    if (p == NULL || !p->connected) {
        return "it is not connected";
    }
    return member_peer_is_stalled(m, p) ? "its disk is stalled" : "it does not respond";
}

/* Returns whether the voter is absent now. */
static bool watch_voter(const struct member *m, struct absent_voter *v)
{
    const struct peer *p = member_peer_find(m, v->id);
    if (p != NULL && member_peer_is_lively(m, p)) {
        if (v->is_reported) {
            log_info(m->log, "node", "voter-back", "name=%s", member_name_of(m, v->id).text);
        }
        return false;
    }
    if (!v->is_reported && m->now_ms >= v->since_ms + GRACE_MS) {
        v->is_reported = true;
        log_warn(m->log, "node", "voter-lost", "name=%s reason=\"%s\"",
                 member_name_of(m, v->id).text, why_absent(m, p));
    }
    if (v->is_reported && !v->is_reported_empty && m->peers.majority_is_lost &&
        member_voter_is_empty(m, v->id)) {
        v->is_reported_empty = true;
        log_warn(m->log, "node", "voter-empty",
                 "name=%s reason=\"it has come back with an empty data directory; start it on its "
                 "old volume, or run 'tidemark recover'\"",
                 member_name_of(m, v->id).text);
    }
    return true;
}

static void watch_majority(struct member *m)
{
    size_t voters = configuration_voters(&m->configuration);
    size_t present = voters;
    struct buf names = {0};
    for (size_t i = 0; i < m->peers.absent_count; i++) {
        if (m->peers.absent[i].is_reported) {
            buf_printf(&names, "%s%s", names.size > 0 ? "," : "",
                       member_name_of(m, m->peers.absent[i].id).text);
            present--;
        }
    }
    bool is_lost = names.size > 0 && present <= voters / 2;
    if (is_lost && !m->peers.majority_is_lost) {
        log_warn(m->log, "node", "majority-lost",
                 "missing=%.*s reason=\"%zu of %zu voters connected, %zu needed\"", (int)names.size,
                 (const char *)names.data, present, voters, (voters / 2) + 1);
    } else if (!is_lost && m->peers.majority_is_lost) {
        log_info(m->log, "node", "majority-back", "connected=%zu voters=%zu", present, voters);
    }
    m->peers.majority_is_lost = is_lost;
    buf_deinit(&names);
}

void member_voters_tick(struct member *m)
{
    if (m->state != MEMBER_RUNNING || !m->formed) {
        return;
    }
    struct absent_voter absent[LIMIT_NODES_MAX];
    size_t count = 0;
    CHECK(m->configuration.count <= LIMIT_NODES_MAX);
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (s->role == SERVER_VOTER && s->id != member_hard(m)->directory_id) {
            absent[count] = absence_of(m, s->id);
            count += watch_voter(m, &absent[count]) ? 1 : 0;
        }
    }
    memcpy(m->peers.absent, absent, count * sizeof *absent);
    m->peers.absent_count = count;
    watch_majority(m);
}
