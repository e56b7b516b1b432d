/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a node that commits alone from serving until its peers have confirmed its history. */
#include "node/member/membership/member_alone.h"

#include <stdio.h>
#include <string.h>

#include "node/member/member_internal.h"

enum { POLL_MS = 50 };

bool member_commits_alone(const struct member *m)
{
    return control_log(member_control(m)) == CONTROL_LOG_LOCAL || member_is_sole_voter(m);
}

static bool has_peers(const struct member *m)
{
    return m->options.peer_count > 1;
}

static bool is_successor(const struct member *m)
{
    uint64_t successor = m->succession.file.notice.cluster_id;
    return successor != 0 && successor == member_hard(m)->cluster_id;
}

/* Whether this directory has been in one cluster with other nodes. It is then alone by that
 * cluster's own decision, and its --peers may name nodes that are gone. A restore inherits the list
 * of nodes, but has met none of them. */
static bool has_had_members(const struct member *m)
{
    const struct hard_state *hard = member_hard(m);
    for (size_t i = 0; i < hard->seen_count; i++) {
        uint64_t id = hard->seen[i].directory_id;
        const struct tsdb_node *node = nodes_find(&m->peers.nodes, id);
        if ((node != NULL && node->removed != 0) ||
            configuration_find(&m->configuration, id) != NULL) {
            return true;
        }
    }
    return is_successor(m);
}

static void set_asking(struct member *m, bool is_asking)
{
    if (m->alone.is_asking != is_asking) {
        m->alone.is_asking = is_asking;
        m->alone.lacks_peers = false;
        m->alone.asked_ms = m->now_ms;
        m->host.hello_changed(m->host.context);
    }
}

/* --- asking (rule B7) --- */

static bool has_waited(const struct member *m)
{
    return m->now_ms >= m->alone.asked_ms + MEMBER_ALONE_ASK_MS;
}

/* Counts the nodes of --peers that belong to this cluster, and lists the others in 'missing'. */
static size_t count_confirmed(const struct member *m, struct buf *missing)
{
    size_t count = 0;
    for (size_t i = 0; i < m->options.peer_count; i++) {
        const char *address = m->options.peers[i];
        const struct peer *p = member_peer_find(m, member_peer_at(m, address));
        if (strcmp(address, m->options.peer_address) == 0 ||
            (p != NULL && p->cluster_id == member_hard(m)->cluster_id)) {
            count++;
        } else {
            buf_printf(missing, "%s%s", missing->size > 0 ? ", " : "", address);
        }
    }
    return count;
}

void member_alone_tick(struct member *m)
{
    if (!m->alone.is_asking || member_alone_is_disputed(m)) {
        return;
    }
    if (!has_peers(m)) {
        (void)snprintf(m->alone.text, sizeof m->alone.text,
                       "this node is starting, and listens whether a cluster dials it; retry");
        set_asking(m, !has_waited(m));
        return;
    }
    struct buf missing = {0};
    size_t count = count_confirmed(m, &missing);
    bool is_enough = 2 * count > m->options.peer_count || has_had_members(m) ||
                     member_breaks(m, HISTORY_WEAKEN_MAJORITY);
    if (!member_commits_alone(m) || count == m->options.peer_count ||
        (has_waited(m) && is_enough)) {
        log_info(m->log, "node", "peers-asked", "confirmed=%zu peers=%zu", count,
                 m->options.peer_count);
        set_asking(m, false);
    } else {
        (void)snprintf(m->alone.text, sizeof m->alone.text,
                       "this node's data directory would commit alone, so the node serves only "
                       "once most of its --peers have joined it, and %.*s %s not; start them, or "
                       "start this node without --peers to run it alone",
                       (int)missing.size, (const char *)missing.data,
                       count + 1 == m->options.peer_count ? "has" : "have");
        m->alone.lacks_peers = has_waited(m);
        if (m->alone.lacks_peers && log_news_take(&m->news, m->now_ms, 0, m->alone.text)) {
            log_warn(m->log, "node", "peers-awaited", "reason=\"%s\"", m->alone.text);
        }
    }
    buf_deinit(&missing);
}

void member_alone_begin(struct member *m)
{
    bool listens = m->options.may_be_dialed && !member_breaks(m, HISTORY_WEAKEN_LISTENS);
    /* The operator of a recovery has named the lost nodes, and its successor must not wait. */
    if ((has_peers(m) || listens) && member_commits_alone(m) && !is_successor(m) &&
        !member_is_fenced(m)) {
        set_asking(m, true);
        member_alone_tick(m);
    }
}

uint64_t member_alone_deadline_ms(const struct member *m)
{
    return m->alone.is_asking ? m->jobs.ticked_ms + POLL_MS : UINT64_MAX;
}

/* --- another history (rule B8) --- */

static void dispute(struct member *m, uint64_t peer_id, const char *why, const char *ways_on)
{
    if (member_breaks(m, HISTORY_WEAKEN_DISPUTES)) {
        return;
    }
    (void)snprintf(m->alone.text, sizeof m->alone.text, "%s; %s", why, ways_on);
    if (log_news_take(&m->news, m->now_ms, peer_id, m->alone.text)) {
        log_error(m->log, "node", "other-history", "reason=\"%s\"", m->alone.text);
    }
    m->alone.disputed_until_ms = m->now_ms + MEMBER_REFUSED_MS;
    set_asking(m, has_peers(m));
}

void member_alone_hear_foreign(struct member *m, const struct peer_hello *hello, const char *why)
{
    /* A node that only asks serves nobody, and does not take this one for its member. */
    bool only_asks = hello->is_asking && !member_breaks(m, HISTORY_WEAKEN_ASKERS);
    if (member_commits_alone(m) && !only_asks) {
        dispute(m, hello->directory_id, why,
                "if this node lost its disk, start it with --peers and an empty directory, else "
                "remove it from the other cluster ('tidemark node remove') and its address from "
                "the --peers of that cluster's nodes");
    }
}

bool member_alone_hear_refusal(struct member *m, uint64_t peer_id,
                               const struct peer_refusal *refusal)
{
    if (!member_commits_alone(m)) {
        return false;
    }
    char text[IDENTITY_TEXT_SIZE];
    const struct identity_standing standing = {.state = member_hard(m)};
    bool is_copy = peer_id == member_hard(m)->directory_id;
    if (identity_judge_refusal(&standing, peer_id, refusal, text) != IDENTITY_GO_ON) {
        dispute(m, peer_id, text,
                "another copy of the directory may have later writes, so this node does not serve; "
                "keep the copy that has them, and start the other node with --peers and an empty "
                "directory");
    } else if (has_peers(m) && (is_copy || (refusal->foreign && !has_had_members(m)))) {
        dispute(m, peer_id, refusal->reason,
                "the nodes of --peers have separate data, so this node does not serve; keep the "
                "directories of one cluster and start the other nodes with empty ones, or run "
                "each without --peers");
    }
    return true;
}

bool member_alone_is_disputed(const struct member *m)
{
    return m->now_ms < m->alone.disputed_until_ms && member_commits_alone(m);
}

bool member_alone_refuses(const struct member *m)
{
    return m->alone.is_asking || member_alone_is_disputed(m);
}

bool member_alone_needs_operator(const struct member *m)
{
    return m->alone.lacks_peers || member_alone_is_disputed(m);
}
