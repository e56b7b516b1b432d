/* SPDX-License-Identifier: Apache-2.0 */
/* Injects block corruption into simulated disks, and compares the Raft logs before and after to
 * find lost committed entries. */
#include "sim/damage.h"

#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "testkit/fake_disk_damage.h"
#include "tsdb/tsdb_install.h"
#include "wal/wal_inspect.h"

#define LOG_DIR "/data/raft"
#define STATE_DIR "/data/tsdb"

/* --- inspecting the disks --- */

struct looking {
    struct damage_view *view;
    size_t node;
};

static uint64_t *term_at(struct damage_view *v, size_t node, uint64_t index)
{
    CHECK(index < UINT64_C(1) << 24);
    if (index >= v->count) {
        uint64_t count = 2 * index + 64;
        for (size_t i = 0; i < WORLD_NODES_MAX; i++) {
            uint64_t *grown = mem_zalloc(count * sizeof *grown);
            if (v->count > 0) {
                memcpy(grown, v->terms[i], v->count * sizeof *grown);
            }
            mem_free(v->terms[i]);
            v->terms[i] = grown;
        }
        v->count = count;
    }
    return &v->terms[node][index];
}

static bool see_slot(void *context, const struct wal_view *view)
{
    struct looking *l = context;
    bool lost = view->state == WAL_SLOT_LOST && strcmp(view->verdict, "unknown") == 0;
    l->view->unknown[l->node] = l->view->unknown[l->node] || lost;
    return true;
}

/* Records the term of each entry in the log. Returns false if the log cannot be read. */
static bool see_entries(struct looking *l, struct wal_inspection *log)
{
    struct wal_entry entry;
    struct err e;
    bool found = true;
    enum err_code code = ERR_OK;
    while (found && code == ERR_OK) {
        code = wal_inspection_next(log, &entry, &found, &e);
        if (found && code == ERR_OK) {
            *term_at(l->view, l->node, entry.index) = entry.term;
        }
    }
    return code == ERR_OK;
}

bool damage_read_manifest(const struct node *n, struct manifest *out)
{
    const struct control *control = n->up ? storage_control(n->storage) : &n->control;
    struct err e;
    return control->checkpoint_index != 0 &&
           manifest_read(fake_disk_io(n->disk), STATE_DIR, control->checkpoint_index, true, out,
                         &e) == ERR_OK;
}

bool damage_read_manifest_copy(const struct node *n, struct manifest *out)
{
    const struct control *control = n->up ? storage_control(n->storage) : &n->control;
    const struct world *w = n->world;
    struct err e;
    for (size_t i = 0; i < w->node_count && control->checkpoint_index != 0; i++) {
        if (manifest_read(fake_disk_io(w->nodes[i].disk), STATE_DIR, control->checkpoint_index,
                          true, out, &e) == ERR_OK) {
            return true;
        }
    }
    return false;
}

static uint64_t find_checkpoint(const struct node *n)
{
    struct manifest manifest;
    if (!damage_read_manifest(n, &manifest)) {
        return 0;
    }
    uint64_t index = manifest.index;
    manifest_deinit(&manifest);
    return index;
}

void damage_look(struct world *w, struct damage_view *v)
{
    *v = (struct damage_view){0};
    for (size_t i = 0; i < w->node_count; i++) {
        struct looking l = {v, i};
        struct wal_visitor visitor = {.slot = see_slot, .context = &l};
        struct wal_inspection *log = NULL;
        struct wal_report report;
        struct err e;
        CHECK(!w->nodes[i].up);
        (void)term_at(v, i, 1);
        if (wal_inspection_open(fake_disk_io(w->nodes[i].disk), LOG_DIR, &visitor, &report, &log,
                                &e) != ERR_OK ||
            !see_entries(&l, log)) {
            v->unknown[i] = true;
        }
        wal_inspection_close(log);
        uint64_t checkpoint = find_checkpoint(&w->nodes[i]);
        v->checkpoint = checkpoint > v->checkpoint ? checkpoint : v->checkpoint;
    }
}

void damage_view_deinit(struct damage_view *v)
{
    for (size_t i = 0; i < WORLD_NODES_MAX; i++) {
        mem_free(v->terms[i]);
    }
    *v = (struct damage_view){0};
}

static uint64_t held_term(const struct damage_view *v, size_t node, uint64_t index)
{
    return index < v->count ? v->terms[node][index] : 0;
}

struct sights {
    const struct damage_view *before;
    const struct damage_view *after;
};

/* Whether an entry may be committed: a node applied it, or a majority had it on disk. A log with an
 * unidentifiable record counts as a holder, because that cannot be ruled out. */
static bool may_be_committed(const struct world *w, const struct sights *s, uint64_t index,
                             uint64_t term)
{
    size_t holders = 0;
    for (size_t i = 0; i < w->node_count; i++) {
        holders += held_term(s->before, i, index) == term || s->after->unknown[i];
    }
    bool applied = index < w->applied_count && w->term_of_index[index] == term;
    return applied || holders > w->node_count / 2;
}

/* Returns the last index that may be committed, and sets *holder to a node that held it. By Raft's
 * Log Matching, all earlier entries of that log may be committed too. The highest term wins,
 * because an older term at a higher index is a leftover on a lagging node. */
static uint64_t find_last(const struct world *w, const struct sights *s, size_t *holder)
{
    uint64_t last = 0;
    uint64_t last_term = 0;
    for (uint64_t index = s->before->count - 1; index > 0; index--) {
        for (size_t i = 0; i < w->node_count; i++) {
            uint64_t term = held_term(s->before, i, index);
            if (term > last_term && may_be_committed(w, s, index, term)) {
                *holder = i;
                last = index;
                last_term = term;
            }
        }
    }
    return last;
}

uint64_t damage_lost(const struct world *w, const struct damage_view *before,
                     const struct damage_view *after)
{
    size_t holder = 0;
    uint64_t last = find_last(w, &(struct sights){before, after}, &holder);
    CHECK(last > 0);
    for (uint64_t index = after->checkpoint + 1; index <= last; index++) {
        uint64_t term = held_term(before, holder, index); /* 0: already truncated on the holder */
        bool held = false;
        for (size_t i = 0; i < w->node_count && !held; i++) {
            uint64_t left = held_term(after, i, index);
            held = left != 0 && (left == term || term == 0);
        }
        if (!held) {
            return index;
        }
    }
    return 0;
}

/* ---- damage ---- */

static bool is_log_file(const struct io_name *name)
{
    enum { SEGMENT_NAME_SIZE = 24 };
    return !name->is_dir && strlen(name->name) == SEGMENT_NAME_SIZE;
}

static bool is_block_used(struct node *n, const char *path, uint64_t offset)
{
    uint8_t block[DAMAGE_BLOCK_SIZE];
    size_t size = fake_disk_peek(n->disk, path, offset, block, sizeof block);
    for (size_t i = 0; i < size; i++) {
        if (block[i] != 0) {
            return true;
        }
    }
    return false;
}

/* Picks a used block of the log uniformly at random, or the last one for DAMAGE_AT_END. */
static bool pick_block(struct node *n, enum damage_place place, char picked[IO_PATH_MAX],
                       uint64_t *offset)
{
    struct io_name *names = NULL;
    size_t count = 0;
    uint64_t used = 0;
    struct err e;
    if (io_list(fake_disk_io(n->disk), LOG_DIR, &names, &count, &e) != ERR_OK) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        if (!is_log_file(&names[i]) || io_join(path, LOG_DIR, names[i].name, &e) != ERR_OK) {
            continue;
        }
        uint64_t size = fake_disk_file_size(n->disk, path);
        for (uint64_t at = 0; at + DAMAGE_BLOCK_SIZE <= size; at += DAMAGE_BLOCK_SIZE) {
            if (!is_block_used(n, path, at)) {
                continue;
            }
            used++;
            bool later = used == 1 || strcmp(path, picked) >= 0;
            if (place == DAMAGE_AT_END ? later : random_below(&n->world->random, used) == 0) {
                memcpy(picked, path, sizeof path);
                *offset = at;
            }
        }
    }
    mem_free(names);
    return used > 0;
}

static void lose_block(struct node *n, enum damage_kind kind, const char *path, uint64_t offset)
{
    uint64_t left = fake_disk_file_size(n->disk, path) - offset;
    uint64_t size = left < DAMAGE_BLOCK_SIZE ? left : DAMAGE_BLOCK_SIZE;
    switch (kind) {
    case DAMAGE_GARBAGE:
        fake_disk_garbage(n->disk, path, offset, size, &n->world->random);
        break;
    case DAMAGE_READ_ERROR:
        fake_disk_read_error(n->disk, path, offset, size);
        break;
    }
    world_say(n->world, "%s: a block of %s is lost at %" PRIu64, n->name, path, offset);
    n->damaged = true;
    n->world->counts.damages++;
}

bool damage_block(struct node *n, enum damage_kind kind, enum damage_place place)
{
    char path[IO_PATH_MAX];
    uint64_t offset = 0;
    CHECK(!n->up);
    bool found = pick_block(n, place, path, &offset);
    if (found) {
        lose_block(n, kind, path, offset);
    }
    return found;
}

/* Corrupts a random block of a checkpoint's file. */
static void lose_of_file(struct node *n, enum damage_kind kind, const char *name)
{
    char path[IO_PATH_MAX];
    struct err e;
    enum err_code code = io_join(path, STATE_DIR, name, &e);
    CHECK(code == ERR_OK);
    uint64_t blocks = (fake_disk_file_size(n->disk, path) - 1) / DAMAGE_BLOCK_SIZE + 1;
    lose_block(n, kind, path, random_below(&n->world->random, blocks) * DAMAGE_BLOCK_SIZE);
}

bool damage_manifest(struct node *n, enum damage_kind kind)
{
    char name[TSDB_NAME_SIZE];
    uint64_t index = find_checkpoint(n);
    if (index != 0) {
        tsdb_manifest_name(index, name);
        lose_of_file(n, kind, name);
    }
    return index != 0;
}

bool damage_part(struct node *n, enum damage_kind kind, size_t place)
{
    struct manifest manifest;
    if (!damage_read_manifest(n, &manifest)) {
        return false;
    }
    bool found = manifest.part_count >= n->world->node_count;
    if (found) {
        char name[PART_NAME_SIZE];
        part_name(manifest.parts[place % manifest.part_count].hash, name);
        lose_of_file(n, kind, name);
    }
    manifest_deinit(&manifest);
    return found;
}
