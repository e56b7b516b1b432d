/* SPDX-License-Identifier: Apache-2.0 */
/* Zeroes, truncates or garbles the end of the newest Raft log segment on a simulated disk. */
#include "sim/lost_tail.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "testkit/fake_disk_damage.h"
#include "wal/wal_segment.h"

/* The offset after the last byte that is not zero. */
static uint64_t used_end(const struct node *n, const char *path)
{
    uint8_t *bytes = mem_alloc(WORLD_SEGMENT_SIZE);
    size_t end = fake_disk_peek(n->disk, path, 0, bytes, WORLD_SEGMENT_SIZE);
    while (end > 0 && bytes[end - 1] == 0) {
        end--;
    }
    mem_free(bytes);
    return end;
}

/* Finds the newest segment with records and returns their end offset, or 0 if there is none. */
static uint64_t find_tail(struct node *n, char path[IO_PATH_MAX])
{
    struct io_name *names = NULL;
    size_t count = 0;
    uint64_t end = 0;
    if (io_list(fake_disk_io(n->disk), "/data/raft", &names, &count, NULL) != ERR_OK) {
        return 0;
    }
    for (size_t i = count; i-- > 0 && end == 0;) {
        uint32_t timeline = 0;
        uint64_t number = 0;
        if (wal_segment_name_parse(WORLD_SEGMENT_SIZE, names[i].name, &timeline, &number) &&
            io_join(path, "/data/raft", names[i].name, NULL) == ERR_OK) {
            end = used_end(n, path);
            end = end > wal_segment_records_at(WORLD_SEGMENT_SIZE) ? end : 0;
        }
    }
    mem_free(names);
    return end;
}

bool lost_tail_inflict(struct node *n, const struct lost_tail *loss)
{
    CHECK(!n->up);
    CHECK(loss->size > 0);
    char path[IO_PATH_MAX];
    uint64_t begin = wal_segment_records_at(WORLD_SEGMENT_SIZE);
    uint64_t end = find_tail(n, path);
    if (end == 0) {
        return false;
    }
    uint64_t from = end - begin > loss->size ? end - loss->size : begin;
    if (from < loss->offset_min && loss->offset_min < end) {
        from = loss->offset_min;
    }
    if (loss->kind == LOST_TAIL_ZEROED) {
        fake_disk_zero(n->disk, path, from, end - from);
    } else if (loss->kind == LOST_TAIL_TRUNCATED) {
        fake_disk_truncate(n->disk, path, from);
    } else {
        fake_disk_garbage(n->disk, path, from, end - from, &n->world->random);
    }
    if (loss->identifiers) {
        fake_disk_zero(n->disk, path, WAL_SEGMENT_HEADER_SIZE, begin - WAL_SEGMENT_HEADER_SIZE);
    }
    world_say(n->world, "%s: %s is lost from %" PRIu64 " on", n->name, path, from);
    n->damaged = true;
    n->world->counts.lost_tails++;
    return true;
}
