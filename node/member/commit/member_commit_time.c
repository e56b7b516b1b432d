/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/commit/member_commit_time.h"

#include <string.h>

#include "node/member/member_internal.h"
#include "proto/cluster_version.h"

/* How far the leader's clock may be ahead of the voters' median. One clock that is years ahead
 * would otherwise freeze the commit time for years. */
enum { AHEAD_MS_MAX = 60 * 1000 };

struct entry *member_entry_new(const struct member *m, struct bytes commands)
{
    CHECK(commands.size > 0);
    /* A new leader may not have applied the upgrade yet. A time in its log proves it. */
    if (m->upgrade.version < CLUSTER_VERSION_2 && m->commit_time.seen_us == 0) {
        return entry_new(ENTRY_COMMAND, 0, 0, commands);
    }
    struct bytes space = {NULL, commands.size + COMMIT_TIME_SIZE};
    struct entry *entry = entry_new(ENTRY_COMMAND, 0, 0, space);
    memcpy(entry->payload, commands.data, commands.size);
    commit_time_write(entry->payload + commands.size, 1);
    return entry;
}

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t read_clock_us(const struct member *m)
{
    int64_t wall_us = io_wall_us(storage_io(m->storage));
    uint64_t now_us = wall_us > 0 ? (uint64_t)wall_us : 1;
    uint64_t voters_ms = member_time_of_voters_ms(m);
    bool ahead = voters_ms != 0 && now_us / 1000 > voters_ms + AHEAD_MS_MAX;
    return ahead ? voters_ms * 1000 : now_us;
}

void member_commit_time_stamp(struct member *m, struct entry **entries, size_t count)
{
    if (commit_time_of_entry(entry_payload(entries[0])) == 0) {
        return;
    }
    uint64_t applied_us = m->db == NULL ? 0 : tsdb_commit_time_us(m->db);
    m->commit_time.seen_us = later(read_clock_us(m), later(m->commit_time.seen_us, applied_us));
    for (size_t i = 0; i < count; i++) {
        CHECK(entries[i]->size > COMMIT_TIME_SIZE);
        commit_time_write(entries[i]->payload + entries[i]->size - COMMIT_TIME_SIZE,
                          m->commit_time.seen_us);
    }
}

void member_commit_time_seen(struct member *m, struct entry *const *entries, size_t count)
{
    for (size_t i = count; i-- > 0;) {
        if (entries[i]->type == ENTRY_COMMAND) {
            uint64_t time_us = commit_time_of_entry(entry_payload(entries[i]));
            m->commit_time.seen_us = later(m->commit_time.seen_us, time_us);
            return;
        }
    }
}
