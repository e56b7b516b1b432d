/* SPDX-License-Identifier: Apache-2.0 */
/* Stamps new entries with their commit time, and tracks the latest commit time in the log. */
#include "node/member/commit/member_commit_time.h"

#include <string.h>

#include "node/member/member_internal.h"
#include "proto/clock_change.h"

struct entry *member_entry_new(const struct member *m, struct bytes commands)
{
    CHECK(commands.size > 0);
    /* The first cluster version has no commit times, and every log begins at it. */
    if (member_upgrade_is_starting(m) && m->commit_time.seen.time_us == 0 &&
        tsdb_commit_time_us(m->db) == 0) {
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

struct clock_state member_commit_time_last(struct member *m)
{
    struct clock_state *seen = &m->commit_time.seen;
    if (m->db == NULL) {
        return *seen;
    }
    struct clock_state applied = clock_state_of(m->db);
    if (applied.index == seen->index) {
        seen->time_us = later(seen->time_us, applied.time_us);
    } else if (applied.index > seen->index || m->applied_index >= seen->index) {
        /* The applied state is newer: it came from a checkpoint, a snapshot or the local WAL. */
        *seen = applied;
    }
    return *seen;
}

bool member_commit_time_is_ahead(uint64_t commit_us, uint64_t now_us)
{
    return commit_us > now_us + (UINT64_C(2000) * CLOCK_SKEW_MS_MAX);
}

void member_commit_time_stamp(struct member *m, struct entry **entries, size_t count)
{
    if (commit_time_of_entry(entry_payload(entries[0])) == 0) {
        return;
    }
    uint64_t time_us = member_clock_read_us(m);
    uint64_t last_us = member_commit_time_last(m).time_us;
    if (entries[0]->payload[0] != COMMAND_ACCEPT_CLOCK ||
        last_us <= time_us + (UINT64_C(1000) * CLOCK_SKEW_MS_MAX)) {
        time_us = later(time_us, last_us);
    }
    for (size_t i = 0; i < count; i++) {
        CHECK(entries[i]->size > COMMIT_TIME_SIZE);
        commit_time_write(entries[i]->payload + entries[i]->size - COMMIT_TIME_SIZE, time_us);
    }
}

void member_commit_time_seen(struct member *m, struct entry *const *entries, size_t count)
{
    struct member_commit_time *t = &m->commit_time;
    if (count > 0 && entries[0]->index <= t->seen.index && t->seen.index > m->applied_index) {
        t->seen = t->before.index < entries[0]->index ? t->before : (struct clock_state){0};
    }
    (void)member_commit_time_last(m);
    for (size_t i = 0; i < count; i++) {
        if (entries[i]->type != ENTRY_COMMAND || entries[i]->index <= t->seen.index) {
            continue;
        }
        struct bytes payload = entry_payload(entries[i]);
        struct clock_change change;
        if (clock_change_of_entry(payload, &change)) {
            t->before = t->seen;
            t->seen = (struct clock_state){.index = entries[i]->index, .ahead_ms = change.ahead_ms};
        }
        t->seen.time_us = later(t->seen.time_us, commit_time_of_entry(payload));
    }
}
