/* SPDX-License-Identifier: Apache-2.0 */
/* Simulates backups, restores, salvages and clones of a tiered cluster, and checks that copies and
 * original do not destroy each other's data. */
#include "sim/tier/tier_copies.h"

#include "base/check.h"
#include "base/mem.h"
#include "node/archive/backup_source.h"
#include "node/archive/restore.h"
#include "sim/tier/tier_script.h"

#define BACKUP_DIR "/backup"
#define COPY_DIR "/copy"

enum { START_MS_MIN = 5000, START_MS_MAX = 12000, HOLD_MS_MAX = 4000, RETRY_MS = 300 };

struct tier_backup {
    struct world *world;
    struct random random;
    uint64_t next_us;
    struct node *source; /* the node that pins a checkpoint for the backup, or NULL */
    struct member_checkpoint_held held;
    struct fake_disk *disk; /* holds the finished backup; NULL: none yet */
};

/* --- backups --- */

struct tier_backup *tier_backup_open(struct world *w)
{
    struct tier_backup *b = mem_zalloc(sizeof *b);
    b->world = w;
    b->random = random_seeded((w->seed * UINT64_C(0x9E3779B97F4A7C15)) + 53);
    b->next_us = w->calm || w->seed % 2 != 0
                     ? UINT64_MAX
                     : random_between(&b->random, START_MS_MIN, START_MS_MAX) * WORLD_MS;
    return b;
}

void tier_backup_close(struct tier_backup *b)
{
    if (b->disk != NULL) {
        fake_disk_destroy(b->disk);
    }
    mem_free(b);
}

static enum err_code copy_file(struct backup_source *s, size_t file, struct io *to, struct err *e)
{
    struct buf content = {0};
    enum err_code code = ERR_OK;
    backup_source_seek(s, file, 0);
    while (code == ERR_OK && backup_source_next_size(s) > 0) {
        code = backup_source_read(s, buf_extend(&content, backup_source_next_size(s)), e);
    }
    if (code == ERR_OK) {
        code = io_replace_file(to, BACKUP_DIR "/" BACKUP_FILES_DIR,
                               backup_source_description(s)->files[file]->name, buf_bytes(&content),
                               e);
    }
    buf_deinit(&content);
    return code;
}

static enum err_code copy_files(struct backup_source *s, struct io *to, struct err *e)
{
    struct buf description = {0};
    enum err_code code = io_mkdir(to, BACKUP_DIR, e);
    code = code == ERR_OK ? io_mkdir(to, BACKUP_DIR "/" BACKUP_FILES_DIR, e) : code;
    for (size_t i = 0; code == ERR_OK && i < backup_source_description(s)->n_files; i++) {
        code = copy_file(s, i, to, e);
    }
    backup_description_encode(backup_source_description(s), &description);
    if (code == ERR_OK) {
        code = io_replace_file(to, BACKUP_DIR, BACKUP_DESCRIPTION_NAME, buf_bytes(&description), e);
    }
    buf_deinit(&description);
    return code;
}

/* Copies the pinned checkpoint. It reads a copy of the disk, so only corruption or a removed
 * checkpoint can make it fail. */
static bool finish(struct tier_backup *b)
{
    struct world *w = b->world;
    struct tiering *t = w->tiering;
    struct node *n = b->source;
    struct fake_disk *from = world_copy_disk(n->disk, 0);
    struct fake_disk *to = fake_disk_create(random_u64(&b->random));
    struct tier_inspection inspection = tier_bucket_begin_inspection(t->bucket);
    const struct backup_source_options options = {
        .io = fake_disk_io(from),
        .dir = storage_tsdb_dir(n->storage),
        .held = b->held,
        .place = {fake_store_open(&t->bucket->store), TIER_BUCKET_URL},
        .tier_weaken = t->weaken};
    struct backup_source *s = NULL;
    struct err e;
    enum err_code code = backup_source_open(&options, &s, &e);
    code = code == ERR_OK ? copy_files(s, fake_disk_io(to), &e) : code;
    /* Rule O10 does not protect a read replica's objects. */
    bool may_be_deleted = code == ERR_CORRUPT && n->is_read_replica;
    if (code != ERR_OK && code != ERR_NOT_FOUND && !may_be_deleted && !tiering_may_see_damage(n)) {
        world_fail(w, "the backup of %s fails: %s", n->name, e.text);
    }
    backup_source_close(s);
    object_store_close(options.place.store);
    tier_bucket_end_inspection(t->bucket, &inspection);
    fake_disk_destroy(from);
    member_checkpoint_release(n->member, b->held.index);
    b->source = NULL;
    if (code != ERR_OK) {
        fake_disk_destroy(to);
        return false;
    }
    b->disk = to;
    w->tier_counts.backups++;
    return true;
}

static bool begin(struct tier_backup *b, struct node *n)
{
    CHECK(b->disk == NULL);
    struct err e;
    if (node_is_serving(n) && !n->replaced &&
        member_checkpoint_hold(n->member, b->world->tiering->ledger->index_max / 2, &b->held, &e) ==
            ERR_OK) {
        b->source = n;
    }
    return b->source != NULL;
}

bool tier_backup_take(struct tier_backup *b, struct node *n)
{
    return begin(b, n) && finish(b);
}

void tier_backup_run(struct tier_backup *b)
{
    struct world *w = b->world;
    if (w->now_us < b->next_us) {
        return;
    }
    b->next_us = w->now_us + (RETRY_MS * WORLD_MS);
    if (b->source != NULL) {
        b->next_us = finish(b) ? UINT64_MAX : b->next_us;
    } else if (begin(b, &w->nodes[random_below(&b->random, w->node_count)])) {
        b->next_us = w->now_us + (random_below(&b->random, HOLD_MS_MAX) * WORLD_MS);
    }
}

void tier_backup_node_ended(struct tier_backup *b, const struct node *n)
{
    b->source = b->source == n ? NULL : b->source;
}

/* --- new directories --- */

/* Copies a disk and creates COPY_DIR on it, by restoring its backup or salvaging its data
 * directory. The caller owns the result. Returns NULL and sets 'e' on failure. */
static struct fake_disk *make_directory(struct world *w, const struct fake_disk *source,
                                        bool has_store, struct err *e)
{
    struct tiering *t = w->tiering;
    bool restores = source == t->backup->disk;
    struct fake_disk *disk = world_copy_disk(source, random_u64(&t->backup->random));
    const struct salvage_options options = {
        .io = fake_disk_io(disk),
        .from = restores ? BACKUP_DIR : w->data_dir,
        .to = COPY_DIR,
        .name = "n1",
        .segment_size = WORLD_SEGMENT_SIZE,
        .place = {has_store ? fake_store_open(&t->bucket->store) : NULL, TIER_BUCKET_URL},
        .tier_weaken = t->weaken};
    struct salvage_figures figures;
    struct buf report = {0};
    struct cold_wait before = cold_wait_set((struct cold_wait){0});
    fake_disk_set_wall(disk, world_wall_us(w));
    enum err_code code = restores ? restore_run(&options, NULL, &report, e)
                                  : salvage_run(&options, &figures, &report, e);
    (void)cold_wait_set(before);
    world_say(w, "%s: %s %.*s", restores ? "restore" : "salvage", code == ERR_OK ? "" : e->text,
              (int)report.size, report.size > 0 ? (const char *)report.data : "");
    buf_deinit(&report);
    object_store_close(options.place.store);
    *(restores ? &w->tier_counts.restores : &w->tier_counts.salvages) += 1;
    if (code != ERR_OK) {
        fake_disk_destroy(disk);
        return NULL;
    }
    return disk;
}

static struct fake_disk *restore(struct tier_backup *b, struct fake_store *store)
{
    struct tiering *t = b->world->tiering;
    struct err e;
    struct fake_disk *disk = make_directory(b->world, b->disk, store == &t->bucket->store, &e);
    if (disk == NULL) {
        world_fail(b->world, "the backup cannot be read: %s", e.text);
    }
    tier_checker_directory(t->checker, &(struct tier_directory){disk, COPY_DIR, store},
                           tier_ledger_moment(t->ledger, b->held.index), "the backup");
    return disk;
}

void tier_backup_check(struct tier_backup *b)
{
    if (b->disk != NULL) {
        struct fake_store empty;
        fake_store_init(&empty, b->disk);
        fake_disk_destroy(restore(b, &empty));
        fake_store_deinit(&empty);
    }
}

static struct tier_moment moment_now(const struct world *w)
{
    return (struct tier_moment){w->tiering->ledger->count, w->tiering->ledger->count};
}

static void check_salvaged(struct world *w, struct fake_disk *disk, struct tier_moment moment)
{
    tier_checker_directory(w->tiering->checker,
                           &(struct tier_directory){disk, COPY_DIR, &w->tiering->bucket->store},
                           moment, "the salvaged cluster");
}

static struct fake_disk *salvage(struct world *w)
{
    struct err e;
    struct fake_disk *disk = make_directory(w, tier_script_leader(w)->disk, true, &e);
    if (disk == NULL) {
        world_fail(w, "the salvage fails: %s", e.text);
    }
    check_salvaged(w, disk, moment_now(w));
    return disk;
}

/* --- scenarios --- */

/* Starts a copy of the cluster, and takes ownership of options.disks. */
static void start_copy(struct world *w, struct world_options options)
{
    options.versions = WORLD_NEWEST;
    options.seed = w->seed;
    options.weaken_tier = w->tiering->weaken;
    options.verbose = w->verbose;
    options.calm = true;
    options.tier = true;
    options.parent = w;
    world_say(w, "a copy starts");
    w->tiering->copy = world_create(&options);
}

void tier_copies_drop_and_end(struct world *w)
{
    struct world *copy = w->tiering->copy;
    tier_script_run(copy, "DROP TABLE IF EXISTS meter, gauge");
    for (uint64_t since_us = w->now_us; tier_script_status(copy).cold.count > 0;) {
        tier_script_wait(copy, since_us, "the end of a copy's cold parts");
    }
    tier_script_pass_claims(w);
    w->tiering->copy = NULL;
    world_destroy(copy);
    world_say(w, "the copy has ended");
    tier_script_read(w);
}

static void play_single(struct world *w, struct fake_disk *disk, bool has_all_rows)
{
    start_copy(w, (struct world_options){.nodes = 1, .disks = {disk}, .data_dir = COPY_DIR});
    if (has_all_rows) {
        tier_script_read(w->tiering->copy);
    }
    tier_copies_drop_and_end(w);
}

void tier_copies_start_clone(struct world *w)
{
    struct world_options options = {.nodes = w->node_count - w->replica_count,
                                    .replicas = w->replica_count};
    for (size_t i = 0; i < w->node_count; i++) {
        options.disks[i] =
            world_copy_disk(w->nodes[i].disk, random_u64(&w->tiering->backup->random));
    }
    w->tier_counts.clones++;
    start_copy(w, options);
    tier_script_read(w->tiering->copy);
}

void tier_copies_play_salvage(struct world *w)
{
    struct err e;
    tier_bucket_set_down(w->tiering->bucket, true);
    struct fake_disk *disk = make_directory(w, tier_script_leader(w)->disk, true, &e);
    tier_bucket_set_down(w->tiering->bucket, false);
    if (disk != NULL) {
        check_salvaged(w, disk, moment_now(w));
        fake_disk_destroy(disk);
    }
    play_single(w, salvage(w), true);
}

void tier_copies_play_borrowing(struct world *w)
{
    struct tier_moment moment = moment_now(w);
    struct fake_disk *disk = salvage(w);
    tier_script_erase(w);
    tier_script_pass_claims(w);
    check_salvaged(w, disk, moment);
    fake_disk_destroy(disk);
}

void tier_copies_play_restore(struct world *w)
{
    CHECK(w->tiering->backup->disk != NULL);
    play_single(w, restore(w->tiering->backup, &w->tiering->bucket->store), false);
}
