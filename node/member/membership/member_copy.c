/* SPDX-License-Identifier: Apache-2.0 */
/* Tells a member that has moved from a copy of one that still runs. */
#include "node/member/membership/member_copy.h"

#include <stdio.h>
#include <string.h>

#include "node/member/member_internal.h"

/* The address in the node list, or else in the configuration of the hard state; "": none. */
static void find_known_address(const struct member *m, char dst[LIMIT_ADDRESS_SIZE_MAX + 1])
{
    const struct hard_state *hard = member_hard(m);
    const struct tsdb_node *node = nodes_find(&m->peers.nodes, hard->directory_id);
    const char *address = node != NULL ? node->peer_address : "";
    const struct hard_state_blob *blob =
        hard->pending.index != 0 ? &hard->pending : &hard->committed;
    struct configuration c;
    if (address[0] == '\0' && blob->index != 0 &&
        configuration_decode(hard_state_blob_bytes(blob), blob->index, &c, NULL) == ERR_OK) {
        const struct server *self = configuration_find(&c, hard->directory_id);
        const char *at = self != NULL ? strchr(self->address, '@') : NULL;
        address = at != NULL ? at + 1 : "";
    }
    (void)snprintf(dst, LIMIT_ADDRESS_SIZE_MAX + 1, "%s", address);
}

void member_copy_begin(struct member *m)
{
    struct member_copy *c = &m->copy;
    if (c->phase == COPY_FOUND) {
        return;
    }
    find_known_address(m, c->address);
    /* A copy of a node that commits alone is a database of its own, and rule B8 applies. */
    bool asks = c->address[0] != '\0' && strcmp(c->address, m->options.peer_address) != 0 &&
                !member_commits_alone(m) && !member_breaks(m, HISTORY_WEAKEN_COPY_ASKS);
    c->phase = asks ? COPY_ASKING : COPY_NONE;
    c->until_ms = m->now_ms + MEMBER_COPY_ASK_MS;
}

void member_copy_tick(struct member *m)
{
    if (m->now_ms >= member_copy_deadline_ms(m)) {
        m->copy.phase = m->copy.phase == COPY_FOUND ? COPY_FOUND : COPY_UNANSWERED;
        m->copy.until_ms = UINT64_MAX;
        member_dial(m);
    }
}

uint64_t member_copy_deadline_ms(const struct member *m)
{
    bool is_timed = member_copy_is_hidden(m) && m->state != MEMBER_OPENING;
    return is_timed ? m->copy.until_ms : UINT64_MAX;
}

bool member_copy_is_hidden(const struct member *m)
{
    return m->copy.phase == COPY_ASKING || m->copy.phase == COPY_FOUND;
}

void member_copy_linked(struct member *m)
{
    if (m->copy.phase == COPY_UNANSWERED) {
        m->copy.phase = COPY_NONE;
    }
}

void member_copy_hear(struct member *m, uint64_t peer_id)
{
    bool is_open = m->copy.phase == COPY_ASKING || m->copy.phase == COPY_UNANSWERED;
    if (is_open && peer_id == member_hard(m)->directory_id) {
        char text[ERR_TEXT_SIZE];
        m->copy.phase = COPY_FOUND;
        m->copy.until_ms = m->now_ms; /* the next tick ends the dialling, outside this handshake */
        (void)member_copy_message(m, text, sizeof text);
        log_error(m->log, "node", "directory-copied", "reason=\"%s\"", text);
    }
}

void member_copy_judge(const struct member *m, const struct peer_hello *hello,
                       struct identity_judgement *judgement)
{
    const struct peer *linked = member_peer_find(m, hello->directory_id);
    bool is_new_start = judgement->verdict == IDENTITY_STORE || judgement->verdict == IDENTITY_ASK;
    if (member_copy_is_hidden(m)) {
        judgement->verdict = IDENTITY_BAD;
        (void)snprintf(judgement->text, sizeof judgement->text,
                       "%s has a new address, and joins once its directory runs nowhere else",
                       member_hard(m)->name);
    } else if (is_new_start && linked != NULL && linked->connected &&
               strcmp(linked->peer_address, hello->peer_address) != 0 &&
               !member_breaks(m, HISTORY_WEAKEN_LINKED_STAYS)) {
        judgement->verdict = IDENTITY_BAD;
        (void)snprintf(judgement->text, sizeof judgement->text,
                       "%.64s runs on a copy of the directory of the member at %.64s; start it "
                       "with an empty directory, or stop that member",
                       hello->name, linked->peer_address);
    }
}

bool member_copy_message(const struct member *m, char *dst, size_t size)
{
    if (m->copy.phase == COPY_FOUND) {
        (void)snprintf(dst, size,
                       "this node's data directory is a copy of that of the member at %s, so the "
                       "node takes no part in the cluster; start it on its own directory or on an "
                       "empty one",
                       m->copy.address);
    }
    return m->copy.phase == COPY_FOUND;
}
