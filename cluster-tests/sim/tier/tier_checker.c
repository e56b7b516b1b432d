/* SPDX-License-Identifier: Apache-2.0 */
/* Opens checkpoints on copies of the simulated disks, verifies their cold objects, and compares
 * their rows with the expected rows. */
#include "sim/tier/tier_checker.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "io/content_hash.h"
#include "testkit/fake_disk_damage.h"
#include "tsdb/cold/cold_store.h"
#include "tsdb/query/scan.h"
#include "tsdb/store/cold_transfer.h"
#include "tsdb/tier/tier_state.h"
#include "tsdb/tsdb_tier.h"

enum { READ_PERIOD = 8 }; /* rows are compared in every eighth new checkpoint */

struct seen_checkpoint {
    uint64_t index;
    struct key_list keys;
};

struct tier_checker {
    struct world *world;
    struct tier_bucket *bucket;
    const struct tier_ledger *ledger;
    struct seen_checkpoint *seen; /* sorted by index */
    size_t seen_count;
    size_t seen_capacity;
    struct key_list verified; /* all keys that any checkpoint has listed */
    struct key_list thawed;
    uint64_t index_reached[WORLD_NODES_MAX]; /* the newest checkpoint that the node has ever had */
    /* Rule O10 covers the node's checkpoints from this index on. */
    uint64_t index_covered[WORLD_NODES_MAX];
    /* The node's disk has been full during its current rebuild. */
    bool rebuilds_full[WORLD_NODES_MAX];
};

/* A checkpoint that is open on a copy of its disk. */
struct opened {
    struct fake_disk *disk;
    struct cold_store *cold;
    struct tsdb *db; /* NULL if opening failed with 'err' */
    struct err err;
    struct tier_inspection inspection;
};

struct tier_checker *tier_checker_open(struct world *w, struct tier_bucket *bucket,
                                       const struct tier_ledger *ledger)
{
    struct tier_checker *a = mem_zalloc(sizeof *a);
    *a = (struct tier_checker){.world = w, .bucket = bucket, .ledger = ledger};
    return a;
}

void tier_checker_close(struct tier_checker *a)
{
    for (size_t i = 0; i < a->seen_count; i++) {
        mem_free(a->seen[i].keys.items);
    }
    mem_free(a->seen);
    mem_free(a->verified.items);
    mem_free(a->thawed.items);
    mem_free(a);
}

/* --- reading a checkpoint --- */

static void open_checkpoint(struct tier_checker *a, const struct tier_directory *d, uint64_t index,
                            struct opened *o)
{
    char dir[IO_PATH_MAX];
    (void)snprintf(dir, sizeof dir, "%s/tsdb", d->path);
    *o = (struct opened){.disk = world_copy_disk(d->disk, 0),
                         .inspection = tier_bucket_begin_inspection(a->bucket)};
    o->cold = cold_store_open(&(struct cold_store_options){
        .io = fake_disk_io(o->disk), .stores = &d->store->stores, .url = TIER_BUCKET_URL});
    const struct tsdb_options options = {
        .io = fake_disk_io(o->disk), .dir = dir, .checkpoint_index = index, .cold = o->cold};
    if (tsdb_open(&options, &o->db, &o->err) != ERR_OK) {
        o->db = NULL;
    }
}

static void open_of_node(struct tier_checker *a, const struct node *n, uint64_t index,
                         struct opened *o)
{
    open_checkpoint(a, &(struct tier_directory){n->disk, a->world->data_dir, &a->bucket->store},
                    index, o);
}

static void close_checkpoint(struct tier_checker *a, struct opened *o)
{
    tsdb_close(o->db);
    cold_store_close(o->cold);
    fake_disk_destroy(o->disk);
    tier_bucket_end_inspection(a->bucket, &o->inspection);
}

static void add_batch(struct world *w, const struct scan_batch *b, struct tier_rows *rows)
{
    int64_t per_second = 1;
    for (unsigned i = 0; i < b->table->precision; i++) {
        per_second *= 10;
    }
    for (size_t row = 0; row < b->row_count; row++) {
        size_t series = b->series_of_row != NULL ? b->series_of_row[row] : 0;
        tier_rows_add(w, rows, (int64_t)scan_batch_tag(b, series, 0).word,
                      (int64_t)b->columns[0].words[row] / per_second,
                      (struct tier_values){(int32_t)b->columns[1].words[row],
                                           (int32_t)b->columns[2].words[row]});
    }
}

/* Reads all rows of a table. A missing table counts as empty. */
static enum err_code read_table(struct world *w, struct tsdb_view *v, struct tier_rows *rows,
                                struct err *e)
{
    const struct bytes columns[] = {bytes_str("a"), bytes_str("b")};
    const struct tsdb_query query = {.database = bytes_str("sim"),
                                     .table = bytes_str(tier_table_name(rows->table)),
                                     .columns = columns,
                                     .column_count = 2};
    struct tsdb_scan *s = NULL;
    enum err_code code = tsdb_scan_open_query(v, &query, &s, e);
    if (code == ERR_NOT_FOUND) {
        return ERR_OK;
    }
    for (const struct scan_batch *b = NULL; code == ERR_OK && (b == NULL || !b->done);) {
        code = tsdb_scan_next_batch(s, LIMIT_MIB, &b, e);
        if (code == ERR_OK) {
            add_batch(w, b, rows);
        }
    }
    tsdb_scan_close(s);
    return code;
}

static void compare_rows(struct tier_checker *a, struct opened *o, struct tier_moment moment,
                         const char *name)
{
    if (o->db == NULL) {
        world_fail(a->world, "%s cannot be read: %s", name, o->err.text);
    }
    struct tsdb_view *v = tsdb_view_pin(o->db);
    for (unsigned table = 0; table < TIER_TABLES; table++) {
        struct tier_rows *rows = mem_zalloc(sizeof *rows);
        rows->table = table;
        if (read_table(a->world, v, rows, &o->err) != ERR_OK) {
            world_fail(a->world, "%s cannot be read: %s", name, o->err.text);
        }
        tier_ledger_compare(a->world, a->ledger, moment, rows, name);
        mem_free(rows);
    }
    tsdb_view_unpin(v);
    a->world->tier_counts.audits++;
}

void tier_checker_directory(struct tier_checker *a, const struct tier_directory *d,
                            struct tier_moment moment, const char *name)
{
    struct control_file *control = NULL;
    struct hard_state_file *hard = NULL;
    struct opened o;
    if (hard_state_open(fake_disk_io(d->disk), d->path, &hard, &o.err) != ERR_OK ||
        control_open(fake_disk_io(d->disk), d->path, hard_state_get(hard)->directory_id, &control,
                     &o.err) != ERR_OK) {
        world_fail(a->world, "%s cannot be read: %s", name, o.err.text);
    }
    open_checkpoint(a, d, control_get(control)->checkpoint_index, &o);
    compare_rows(a, &o, moment, name);
    close_checkpoint(a, &o);
    control_close(control);
    hard_state_close(hard);
}

/* --- new checkpoints --- */

static void verify_objects(struct tier_checker *a, const struct part *p, uint64_t index)
{
    const struct cold_place place = {fake_store_open(&a->bucket->store), TIER_BUCKET_URL};
    struct cold_download *d = cold_download_open(
        &(struct cold_download_options){.location = *part_location(p), .size = part_info(p)->size});
    struct err e;
    for (struct cold_progress progress = {0}; !progress.done;) {
        if (cold_download_step(d, &place, &progress, &e) != ERR_OK) {
            world_fail(a->world, "checkpoint %" PRIu64 " lists a part that is not in the store: %s",
                       index, e.text);
        }
    }
    cold_download_close(d);
    object_store_close(place.store);
}

static void note_keys(struct tier_checker *a, struct tsdb *db, struct seen_checkpoint *c)
{
    struct version *v = tsdb_tier_pin(db);
    const struct tier_state *s = tier_state_of(v);
    for (unsigned vgroup = 0; vgroup < HASH_VGROUP_COUNT; vgroup++) {
        for (size_t i = 0; i < s->part_counts[vgroup]; i++) {
            const struct part *p = s->parts[vgroup][i].part;
            const struct cold_key *key = &part_location(p)->key;
            key_list_add(&c->keys, key);
            if (!key_list_has(&a->verified, key) && !key_list_has(&a->bucket->damaged, key)) {
                verify_objects(a, p, c->index);
            }
            key_list_add(&a->verified, key);
            if (s->parts[vgroup][i].is_thawed) {
                key_list_add(&a->thawed, key);
            }
        }
    }
    a->world->tier_counts.cooled = a->verified.count;
    a->world->tier_counts.thawed = a->thawed.count;
    version_unpin(v);
}

static bool lists_damage(const struct tier_checker *a, const struct seen_checkpoint *c)
{
    for (size_t i = 0; i < a->bucket->damaged.count; i++) {
        if (key_list_has(&c->keys, &a->bucket->damaged.items[i])) {
            return true;
        }
    }
    return false;
}

static void compare_checkpoint(struct tier_checker *a, const struct node *n, struct opened *o,
                               uint64_t index)
{
    char name[64];
    (void)snprintf(name, sizeof name, "checkpoint %" PRIu64 " of %s", index, n->name);
    compare_rows(a, o, tier_ledger_moment(a->ledger, index), name);
}

static void see_checkpoint(struct tier_checker *a, const struct node *n, uint64_t index)
{
    struct opened o;
    open_of_node(a, n, index, &o);
    a->seen = mem_grow(a->seen, &a->seen_capacity, a->seen_count + 1, sizeof *a->seen);
    struct seen_checkpoint *c = &a->seen[a->seen_count++];
    *c = (struct seen_checkpoint){.index = index};
    if (o.db != NULL) {
        note_keys(a, o.db, c);
    }
    if (o.db == NULL || (a->seen_count % READ_PERIOD == 0 && !lists_damage(a, c))) {
        compare_checkpoint(a, n, &o, index);
    }
    close_checkpoint(a, &o);
}

static void file_path(const struct node *n, const char *name, char path[IO_PATH_MAX])
{
    (void)snprintf(path, IO_PATH_MAX, "%s/tsdb/%s", n->world->data_dir, name);
}

static bool has_file(const struct node *n, const char *name)
{
    char path[IO_PATH_MAX];
    file_path(n, name, path);
    return fake_disk_has(n->disk, path);
}

static void check_last_copies(struct tier_checker *a)
{
    struct world *w = a->world;
    for (size_t i = 0; i < a->bucket->damaged.count && a->seen_count > 0; i++) {
        const struct cold_key *key = &a->bucket->damaged.items[i];
        char name[PART_NAME_SIZE];
        bool is_lost = key_list_has(&a->seen[a->seen_count - 1].keys, key);
        part_name(key->hash, name);
        for (size_t k = 0; k < w->node_count; k++) {
            is_lost = is_lost && !has_file(&w->nodes[k], name) && !a->rebuilds_full[k];
        }
        if (is_lost) {
            world_fail(w, "the last intact copy of %s is gone", name);
        }
    }
}

/* Updates the index from which a node's checkpoints are checked. A node that has discarded its
 * checkpoint rewrites older ones, whose keys it has already released. */
static void follow_cover(struct tier_checker *a, const struct node *n, uint64_t newest)
{
    uint64_t index = storage_control(n->storage)->checkpoint_index;
    uint64_t *reached = &a->index_reached[n->number];
    uint64_t *covered = &a->index_covered[n->number];
    *reached = index > *reached ? index : *reached;
    bool was_full = a->rebuilds_full[n->number] || n->full_until_us != 0;
    a->rebuilds_full[n->number] = index < *reached && !n->replaced && was_full;
    if (n->replaced) {
        *covered = newest;
    } else if (index == 0 && *reached > *covered) {
        *covered = *reached;
    }
}

void tier_checker_node(struct tier_checker *a, struct node *n, uint64_t checkpoint_index)
{
    uint64_t newest = a->seen_count > 0 ? a->seen[a->seen_count - 1].index : 0;
    follow_cover(a, n, newest);
    if (checkpoint_index > newest && !n->hurt) {
        see_checkpoint(a, n, checkpoint_index);
        check_last_copies(a);
    }
}

bool tier_checker_has_damage(const struct tier_checker *a)
{
    return a->seen_count > 0 && lists_damage(a, &a->seen[a->seen_count - 1]);
}

/* Whether the node has the part's file with the right hash. The node may not know, because
 * corruption goes unnoticed if the part goes cold before its next read. */
static bool has_intact_part(const struct node *n, struct hash128 hash)
{
    char name[PART_NAME_SIZE];
    char path[IO_PATH_MAX];
    part_name(hash, name);
    file_path(n, name, path);
    if (!fake_disk_has(n->disk, path)) {
        return false;
    }
    size_t size = (size_t)fake_disk_file_size(n->disk, path);
    uint8_t *content = mem_alloc(size + 1);
    size = fake_disk_peek(n->disk, path, 0, content, size);
    struct content_hash found = {0};
    content_hash_add(&found, bytes_of(content, size));
    bool is_intact = hash128_equal(content_hash_end(&found), hash);
    content_hash_deinit(&found);
    mem_free(content);
    return is_intact;
}

const struct cold_key *tier_checker_key_on_disk(const struct tier_checker *a, const struct node *n)
{
    const struct key_list *keys = a->seen_count > 0 ? &a->seen[a->seen_count - 1].keys : NULL;
    for (size_t i = 0; keys != NULL && i < keys->count; i++) {
        if (has_intact_part(n, keys->items[i].hash)) {
            return &keys->items[i];
        }
    }
    return NULL;
}

/* --- kept checkpoints --- */

static bool keeps(const struct tier_checker *a, const struct node *n, uint64_t index)
{
    char name[TSDB_NAME_SIZE];
    tsdb_manifest_name(index, name);
    return !n->replaced && index >= a->index_covered[n->number] && has_file(n, name);
}

static void check_unneeded(struct tier_checker *a, const struct cold_key *key)
{
    struct world *w = a->world;
    for (size_t i = 0; i < a->seen_count; i++) {
        bool is_listed = key_list_has(&a->seen[i].keys, key);
        for (size_t k = 0; is_listed && k < w->node_count; k++) {
            char text[COLD_KEY_TEXT_SIZE];
            if (!w->nodes[k].is_read_replica && keeps(a, &w->nodes[k], a->seen[i].index)) {
                cold_key_text(key, text);
                world_fail(w, "an object is destroyed that checkpoint %" PRIu64 " of %s needs: %s",
                           a->seen[i].index, w->nodes[k].name, text);
            }
        }
    }
}

void tier_checker_store(struct tier_checker *a)
{
    struct key_list *destroyed = &a->bucket->destroyed;
    for (; destroyed->count > 0; destroyed->count--) {
        check_unneeded(a, &destroyed->items[destroyed->count - 1]);
    }
}

static bool lists_deleted(const struct tier_checker *a, const struct seen_checkpoint *c)
{
    for (size_t i = 0; i < c->keys.count; i++) {
        if (tier_bucket_find(a->bucket, &c->keys.items[i]) == NULL) {
            return true;
        }
    }
    return false;
}

void tier_checker_kept(struct tier_checker *a)
{
    struct world *w = a->world;
    for (size_t i = 0; i < a->seen_count; i++) {
        for (size_t k = 0; k < w->node_count && !lists_damage(a, &a->seen[i]); k++) {
            struct opened o;
            bool is_outdated = w->nodes[k].is_read_replica && lists_deleted(a, &a->seen[i]);
            if (keeps(a, &w->nodes[k], a->seen[i].index) && !w->nodes[k].hurt && !is_outdated) {
                open_of_node(a, &w->nodes[k], a->seen[i].index, &o);
                compare_checkpoint(a, &w->nodes[k], &o, a->seen[i].index);
                close_checkpoint(a, &o);
            }
        }
    }
}

static bool is_known(const struct tier_state *s, const struct cold_key *key)
{
    for (size_t i = 0; i < s->retired_count; i++) {
        if (cold_key_equal(&s->retired[i].key, key)) {
            return true;
        }
    }
    return tier_state_find_key(s, key) != NULL;
}

void tier_checker_deleted(struct tier_checker *a)
{
    struct world *w = a->world;
    struct version *v = tsdb_tier_pin(member_tsdb(w->nodes[0].member));
    w->tier_counts.deleted = 0;
    for (size_t i = 0; i < a->verified.count; i++) {
        const struct cold_key *key = &a->verified.items[i];
        char text[COLD_KEY_TEXT_SIZE];
        if (is_known(tier_state_of(v), key) || key_list_has(&a->bucket->orphaned, key)) {
            continue;
        }
        if (tier_bucket_find(a->bucket, key) != NULL) {
            cold_key_text(key, text);
            world_fail(w, "the objects of a forgotten key are still there: %s", text);
        }
        w->tier_counts.deleted++;
    }
    version_unpin(v);
}
