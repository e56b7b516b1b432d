/* SPDX-License-Identifier: Apache-2.0 */
/* Remembers which nodes have answered lately, and whether a cluster dials this empty node. */
#include "node/member/membership/member_reach.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/member/member_internal.h"

/* Both exceed the longest pause between two dials of rpc/peer_net.h. */
enum {
    ANSWER_MS = 3000, /* after a refusal */
    LISTEN_MS = 700,  /* at a closed port */
};

/* --- nodes of this cluster --- */

void member_peer_answered(struct member *m, const struct peer_hello *hello)
{
    if (hello->cluster_id == 0 || hello->cluster_id != member_hard(m)->cluster_id ||
        storage_is_weakened(m->storage, SUCCESSION_WEAKEN_ANSWERS)) {
        return;
    }
    member_reach_forget(m, hello->directory_id);
    struct member_answer *oldest = &m->reach.answers[0];
    for (size_t i = 1; i < MEMBER_ANSWERS_MAX; i++) {
        oldest = m->reach.answers[i].until_ms < oldest->until_ms ? &m->reach.answers[i] : oldest;
    }
    oldest->id = hello->directory_id;
    oldest->until_ms = m->now_ms + ANSWER_MS;
    memcpy(oldest->name, hello->name, sizeof oldest->name);
}

void member_reach_forget(struct member *m, uint64_t peer_id)
{
    for (size_t i = 0; i < MEMBER_ANSWERS_MAX; i++) {
        if (m->reach.answers[i].id == peer_id) {
            m->reach.answers[i].until_ms = 0;
        }
    }
}

const struct member_answer *member_reach_answer(const struct member *m, size_t position)
{
    CHECK(position < MEMBER_ANSWERS_MAX);
    const struct member_answer *a = &m->reach.answers[position];
    /* A copy that has found its original dials no more, so that answer does not expire. */
    bool is_original = m->copy.phase == COPY_FOUND && a->id == member_hard(m)->directory_id;
    return m->now_ms < a->until_ms || is_original ? a : NULL;
}

/* --- an empty node --- */

static bool is_listed(const struct member *m, const char *address)
{
    for (size_t i = 0; i < m->options.peer_count; i++) {
        if (strcmp(m->options.peers[i], address) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_barred(const struct member *m)
{
    return member_hard(m)->cluster_id == 0 && m->reach.bar[0] != '\0';
}

static void bar_founding(struct member *m, const struct peer_hello *hello)
{
    (void)snprintf(m->reach.bar, sizeof m->reach.bar,
                   "this empty node founds no cluster, because %.64s of cluster %016" PRIx64
                   " dials it; it joins that cluster once a listed peer has it, or after a restart "
                   "with %.100s in --peers; "
                   "to found a new one, stop that node and restart this one",
                   hello->name, hello->cluster_id, hello->peer_address);
    log_warn(m->log, "node", "founding-barred", "reason=\"%s\"", m->reach.bar);
    /* A peer forgets with the link that this node has called itself empty. */
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (p->connected && p->cluster_id == 0 && p->id != hello->directory_id) {
            m->host.disconnect(m->host.context, p->id, "a cluster exists already");
        }
    }
}

void member_reach_hello(struct member *m, const struct peer_hello *hello)
{
    member_peer_answered(m, hello);
    /* The bootstrap protocol asks the listed peers itself. */
    if (member_hard(m)->cluster_id == 0 && hello->cluster_id != 0 && m->options.peer_count > 1 &&
        !is_barred(m) && !is_listed(m, hello->peer_address) &&
        !storage_is_weakened(m->storage, SUCCESSION_WEAKEN_NO_FOUNDING)) {
        bar_founding(m, hello);
    }
}

bool member_reach_bars_founding(const struct member *m)
{
    bool listens = m->options.listens_first && m->now_ms < m->succession.opened_ms + LISTEN_MS;
    return is_barred(m) || (member_hard(m)->cluster_id == 0 && listens);
}

bool member_reach_message(const struct member *m, char *dst, size_t size)
{
    if (is_barred(m)) {
        (void)snprintf(dst, size, "%s", m->reach.bar);
    }
    return is_barred(m);
}
