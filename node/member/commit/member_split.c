/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the fragments of very large commands, one per tick, so that the event loop stays
 * responsive. */
#include "node/member/commit/member_split.h"

#include "node/member/member_internal.h"

size_t member_split_count(const struct member *m, struct bytes command)
{
    size_t count = (command.size - 1) / m->options.part_size + 1;
    CHECK(count <= COMMAND_PARTS_MAX);
    return count;
}

struct entry *member_split_part(const struct member *m, struct bytes command, size_t place)
{
    size_t offset = place * m->options.part_size;
    CHECK(offset < command.size);
    size_t left = command.size - offset;
    struct command_part part = {
        .place = place,
        .count = member_split_count(m, command),
        .piece = bytes_of(command.data + offset,
                          left < m->options.part_size ? left : m->options.part_size),
    };
    struct buf payload = {0};
    command_put_part(&payload, &part);
    struct entry *entry = member_entry_new(m, buf_bytes(&payload));
    buf_deinit(&payload);
    return entry;
}

void member_split_hold(struct member *m, const struct command *command, struct member_request *r)
{
    r->token = member_next_token(m);
    if (!member_hold(&m->proposer.splitter.waiting, command, r)) {
        member_reply_error(r, ERR_UNAVAILABLE,
                           "other large transactions are being proposed; retry");
    }
}

void member_split_close(struct member *m)
{
    struct member_splitter *s = &m->proposer.splitter;
    while (s->count > 0) {
        entry_unref(s->entries[--s->count]);
    }
}

void member_split_tick(struct member *m)
{
    struct member_splitter *s = &m->proposer.splitter;
    const struct member_request *r = s->waiting.first;
    /* The request that was being split was cancelled or has expired. */
    if (r == NULL || r->token != s->token) {
        member_split_close(m);
    }
    if (r == NULL) {
        return;
    }
    s->token = r->token;
    s->entries[s->count] = member_split_part(m, buf_bytes(&r->held), s->count);
    s->count++;
    if (s->count == member_split_count(m, buf_bytes(&r->held))) {
        s->finished = true;
        member_propose_held(m, &s->waiting);
        s->finished = false;
        member_split_close(m);
    }
}

uint64_t member_split_deadline_ms(const struct member *m)
{
    return m->proposer.splitter.waiting.first != NULL ? m->jobs.ticked_ms + 1 : UINT64_MAX;
}
