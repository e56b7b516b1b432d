/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the unacknowledged bytes of one peer. */
#include "raft/raft_flight.h"

#include <string.h>

#include "base/check.h"

void raft_flight_add(struct raft_flight *f, uint64_t first, struct raft_batch batch)
{
    CHECK(first <= batch.last);
    CHECK(f->count <= RAFT_FLIGHT_BATCHES);
    if (first != f->last + 1) {
        *f = (struct raft_flight){0};
    }
    f->size += batch.size;
    f->last = batch.last;
    if (f->count == RAFT_FLIGHT_BATCHES) {
        batch.size += f->batches[--f->count].size;
    }
    f->batches[f->count++] = batch;
}

bool raft_flight_acknowledge(struct raft_flight *f, uint64_t index, uint64_t *sent_ms)
{
    CHECK(f->count == 0 || f->batches[f->count - 1].last == f->last);
    size_t done = 0;
    for (; done < f->count && f->batches[done].last <= index; done++) {
        CHECK(f->size >= f->batches[done].size);
        f->size -= f->batches[done].size;
        *sent_ms = f->batches[done].sent_ms;
    }
    f->count -= done;
    memmove(f->batches, f->batches + done, f->count * sizeof f->batches[0]);
    CHECK(f->count > 0 || f->size == 0);
    return done > 0;
}

bool raft_flight_is_large(const struct raft_flight *f)
{
    CHECK(f->count > 0 || f->size == 0);
    return f->size >= RAFT_FLIGHT_LARGE_SIZE;
}
