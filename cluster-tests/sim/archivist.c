/* SPDX-License-Identifier: Apache-2.0 */
/* Simulates the operator of the log archive. Turns archiving on, and repeatedly breaks and repairs
 * it, so that files wait across elections, snapshots and changes of the WAL level. Each node
 * archives to its own disk. The archivist has its own random stream. */
#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/archive/archiver.h"
#include "proto/wire.h"
#include "sim/world.h"
#include "testkit/fake_disk_damage.h"

enum { RETRY_MS = 100, PHASE_MIN_MS = 500, PHASE_MAX_MS = 8000, FILES_MAX = 4096 };

/* The settings to apply in order. The last two then alternate. Simulated nodes may not run
 * commands, so setting archive_command breaks archiving. */
static const char *const steps[][2] = {{"archive_timeout", "1s"},
                                       {"archive_file_size", "64KiB"},
                                       {"archive_mode", "on"},
                                       {"archive_command", "false"},
                                       {"archive_command", ""}};

enum { BREAK = 3, MEND = 4 };

struct archivist {
    struct member_request request; /* must be the first member */
    struct world *world;
    struct random random;
    size_t step;
    bool asked;
    uint64_t next_us;
    uint64_t hashes[FILES_MAX]; /* hash of each archive file when first seen; 0: not seen yet */
    uint64_t looked_at[WORLD_NODES_MAX];
};

void archivist_open(struct world *w, bool on)
{
    if (on) {
        w->archivist = mem_zalloc(sizeof *w->archivist);
        w->archivist->world = w;
        w->archivist->random = random_seeded(w->seed * UINT64_C(0x9E3779B97F4A7C15) + 11);
    }
}

void archivist_close(struct world *w)
{
    mem_free(w->archivist);
}

static void on_answer(struct member_request *r, const struct member_reply *reply)
{
    struct archivist *a = (struct archivist *)r;
    a->asked = false;
    if (reply->code == ERR_OK) {
        a->step = a->step == MEND ? BREAK : a->step + 1;
        uint64_t ms = a->step < BREAK ? 0 : random_between(&a->random, PHASE_MIN_MS, PHASE_MAX_MS);
        a->next_us = a->world->now_us + ms * WORLD_MS;
    }
}

void archivist_run(struct world *w)
{
    struct archivist *a = w->archivist;
    if (w->now_us < archivist_next_us(w)) {
        return;
    }
    a->next_us = w->now_us + RETRY_MS * WORLD_MS;
    struct node *n = &w->nodes[random_below(&a->random, w->node_count)];
    if (!node_is_serving(n)) {
        return;
    }
    struct buf body = {0};
    wire_put_str(&body, 1, steps[a->step][0]);
    wire_put_str(&body, 2, steps[a->step][1]);
    struct command command = {.kind = COMMAND_SET_SETTING, .body = buf_bytes(&body)};
    a->asked = true;
    a->request = (struct member_request){.done = on_answer};
    member_propose(n->member, &command, &a->request);
    buf_deinit(&body);
}

uint64_t archivist_next_us(const struct world *w)
{
    const struct archivist *a = w->archivist;
    return a == NULL || a->asked || (world_is_healing(w) && a->step == BREAK) ? UINT64_MAX
                                                                              : a->next_us;
}

static void compare_file(struct node *n, const char *path, uint64_t number)
{
    struct world *w = n->world;
    struct buf file = {0};
    size_t size = (size_t)fake_disk_file_size(n->disk, path);
    (void)fake_disk_peek(n->disk, path, 0, buf_extend(&file, size), size);
    uint64_t hash = hash64(buf_bytes(&file)) | 1;
    buf_deinit(&file);
    CHECK(number < FILES_MAX);
    uint64_t *first = &w->archivist->hashes[number];
    if (*first != 0 && *first != hash) {
        world_fail(w, "%s stored %s with other bytes than another node", n->name, path);
    }
    *first = hash;
}

void archivist_check_step(struct node *n)
{
    struct world *w = n->world;
    struct archivist *a = w->archivist;
    if (a == NULL) {
        return;
    }
    struct archive_status s = archiver_status(n->member);
    const struct archive_header next = archive_state_header(&s, s.next.number);
    char name[ARCHIVE_NAME_SIZE];
    char path[IO_PATH_MAX];
    if (s.next.number != 0 && s.next.number != a->looked_at[n->number] &&
        io_join(path, WORLD_ARCHIVE_DIR, archive_name(&next, name), NULL) == ERR_OK &&
        fake_disk_has(n->disk, path)) {
        a->looked_at[n->number] = s.next.number;
        compare_file(n, path, s.next.number);
    }
    if (s.stats.stored_number != 0 && a->hashes[s.stats.stored_number] == 0) {
        world_fail(w, "file %" PRIu64 " counts as stored, and no node has it",
                   s.stats.stored_number);
    }
    /* Only a standalone node must have no gaps. In a cluster, corruption and wiped disks together
     * can destroy all copies of an old entry. */
    if (s.gaps.count > 0 && w->node_count == 1) {
        world_fail(w, "the archive has lost entry %" PRIu64, s.gaps.index_first);
    }
    if (s.stats.stored_count > w->counts.archive_files) {
        w->counts.archive_files = s.stats.stored_count;
    }
    if (s.gaps.count > w->counts.archive_gaps) {
        w->counts.archive_gaps = s.gaps.count;
    }
}
