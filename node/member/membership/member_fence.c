/* SPDX-License-Identifier: Apache-2.0 */
/* Makes all data of a fenced node readable. */
#include "node/member/membership/member_fence.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/member/member_internal.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire.h"

static void describe_fence(struct member *m, const char *service)
{
    const struct succession_notice *n = &m->succession.file.notice;
    (void)snprintf(
        m->fence.text, sizeof m->fence.text,
        "this node is fenced: a recovery at %.100s has replaced its cluster with %016" PRIx64
        "; %s; fetch its last writes, then run 'tidemark node rejoin'",
        n->seed_address, n->cluster_id, service);
    log_error(m->log, "node", "fenced", "reason=\"%s\"", m->fence.text);
}

void member_fence_open(struct member *m)
{
    const struct succession_notice *n = &m->succession.file.notice;
    uint64_t own = member_hard(m)->cluster_id;
    if (n->cluster_id != own && succession_ids_have(&n->replaced, own)) {
        m->fence.phase = FENCE_LOADING;
        describe_fence(m, "it serves only stale reads and backups");
    }
}

static struct entry *last_checkpoint(uint64_t index, uint64_t term)
{
    struct buf body = {0};
    struct buf payload = {0};
    wire_put_uint(&body, PB_CHECKPOINT_MERGE_GOES_ON, 1);
    command_put(&payload, &(struct command){.kind = COMMAND_CHECKPOINT, .body = buf_bytes(&body)});
    struct entry *entry = entry_new(ENTRY_COMMAND, index, term, buf_bytes(&payload));
    buf_deinit(&body);
    buf_deinit(&payload);
    return entry;
}

void member_fence_apply(struct member *m, struct entry *const *entries, size_t count)
{
    CHECK(m->fence.phase == FENCE_LOADING);
    CHECK(m->replica == NULL);
    uint64_t index = count > 0 ? entries[count - 1]->index : m->applied_index;
    uint64_t term = count > 0 ? entries[count - 1]->term : m->apply.term;
    for (size_t i = 0; i < count; i++) {
        member_apply_push(m, entry_ref(entries[i]));
    }
    if (index > member_control(m)->checkpoint_index) {
        index++;
        member_apply_push(m, last_checkpoint(index, term));
    }
    m->fence.phase = FENCE_APPLYING;
    m->fence.index_last = index;
    member_checkpoint_need(m, index);
    member_apply_pump(m);
}

void member_fence_damaged(struct member *m)
{
    CHECK(m->fence.phase == FENCE_LOADING);
    m->fence.phase = FENCE_DAMAGED;
    describe_fence(m, "its log is corrupt, so only 'tidemarkd salvage' can read its data");
}

bool member_is_fenced(const struct member *m)
{
    return m->fence.phase != FENCE_NONE;
}

bool member_fence_is_readable(const struct member *m)
{
    return m->fence.phase == FENCE_APPLYING && m->applied_index >= m->fence.index_last &&
           !member_is_ending(m);
}

void member_fence_checkpoint(struct member *m, struct member_request *r)
{
    if (member_fence_is_readable(m) && member_checkpoint_complete_index(m) >= m->fence.index_last) {
        member_reply_ok(r, m->fence.index_last);
    } else {
        member_reply_error(r, ERR_UNAVAILABLE, "the last checkpoint is not written yet: %s",
                           m->fence.text);
    }
}
