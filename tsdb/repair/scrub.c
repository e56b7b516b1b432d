/* SPDX-License-Identifier: Apache-2.0 */
/* The scrubber, which reads parts in small steps to verify their hashes. Its position is a VGroup
 * and a first log index, which stays meaningful when parts are compacted. A part that is replaced
 * while it is being read is abandoned. */
#include "base/check.h"
#include "base/mem.h"
#include "io/content_hash.h"
#include "tsdb/state/db.h"
#include "tsdb/tsdb_repair.h"

struct tsdb_scrub {
    unsigned vgroup;
    uint64_t index_from;    /* the VGroup's parts that begin before this index are done */
    struct hash128 reading; /* hash of the part being read; unused if 'offset' is 0 */
    uint64_t offset;
    struct content_hash hash;
    bool only_new;
    uint64_t index_verified; /* see tsdb_scrub_open_new(); 0 after the first step */
};

struct tsdb_scrub *tsdb_scrub_open(const struct tsdb_scrub_position *start)
{
    struct tsdb_scrub *s = mem_zalloc(sizeof *s);
    if (start != NULL) {
        s->vgroup = start->vgroup;
        s->index_from = start->index_from;
    }
    return s;
}

struct tsdb_scrub *tsdb_scrub_open_new(uint64_t index_verified)
{
    struct tsdb_scrub *s = tsdb_scrub_open(NULL);
    s->only_new = true;
    s->index_verified = index_verified;
    return s;
}

struct tsdb_scrub_position tsdb_scrub_position(const struct tsdb_scrub *s)
{
    return (struct tsdb_scrub_position){s->vgroup, s->index_from};
}

void tsdb_scrub_close(struct tsdb_scrub *s)
{
    if (s != NULL) {
        content_hash_deinit(&s->hash);
        mem_free(s);
    }
}

/* Returns the next part to scrub, or NULL. It skips parts already known to be corrupt, and cold
 * parts, whose objects are scrubbed separately. */
static struct part *find(const struct tsdb_scrub *s, const struct part_set *parts)
{
    for (unsigned i = s->vgroup; i < PART_GROUP_COUNT; i++) {
        for (size_t j = parts->counts[i]; j-- > 0;) { /* the oldest first */
            struct part *p = parts->items[i][j];
            bool read = i == s->vgroup && part_info(p)->index_from < s->index_from;
            read |= s->only_new && part_is_scrubbed(p);
            if (!read && !part_is_damaged(p) && !part_is_cold(p)) {
                return p;
            }
        }
    }
    return NULL;
}

/* Returns whether any part is marked as corrupt. Some readers, such as the search for empty series,
 * mark a part without reporting it. */
static bool has_damaged(const struct part_set *parts)
{
    bool has = false;
    for (unsigned i = 0; i < PART_GROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->counts[i]; j++) {
            has |= part_is_damaged(parts->items[i][j]);
        }
    }
    return has;
}

static void mark_verified(const struct part_set *parts, uint64_t index)
{
    for (unsigned i = 0; i < PART_GROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->counts[i]; j++) {
            /* A series file's range consists of series ids, not log indexes, so it does not show
             * the file's age. */
            if (i == PART_GROUP_SERIES || i == PART_GROUP_ENDED ||
                part_info(parts->items[i][j])->index_until <= index) {
                part_set_scrubbed(parts->items[i][j]);
            }
        }
    }
}

static void begin(struct tsdb_scrub *s, const struct part_info *info)
{
    content_hash_deinit(&s->hash);
    s->reading = info->hash;
    s->offset = 0;
    s->vgroup = info->vgroup;
    s->index_from = info->index_from;
}

static void move_past_part(struct tsdb_scrub *s, const struct part_info *info)
{
    begin(s, info);
    s->index_from = info->index_from + 1;
}

/* Reads and hashes up to 'size_max' more bytes of a part, and returns the number of bytes. */
static size_t read_some(struct tsdb_scrub *s, struct part *p, size_t size_max)
{
    const struct part_info *info = part_info(p);
    bool same = hash128_equal(s->reading, info->hash);
    if (!same || s->offset == 0) {
        begin(s, info);
    }
    size_t size = info->size - s->offset < size_max ? (size_t)(info->size - s->offset) : size_max;
    struct buf bytes = {0};
    if (part_read_raw(p, s->offset, buf_extend(&bytes, size), size, NULL) == ERR_OK) {
        content_hash_add(&s->hash, buf_bytes(&bytes));
        s->offset += size;
    }
    buf_deinit(&bytes);
    if (s->offset == info->size) {
        struct hash128 hash = content_hash_end(&s->hash);
        if (!hash128_equal(hash, info->hash)) {
            part_set_damaged(p);
        } else {
            part_set_scrubbed(p);
        }
    }
    if (s->offset == info->size || part_is_damaged(p)) {
        move_past_part(s, info);
    }
    return size;
}

struct tsdb_scrubbed tsdb_scrub_step(struct tsdb_scrub *s, struct tsdb *db, size_t size_max)
{
    CHECK(size_max > 0);
    struct tsdb_scrubbed done = {0};
    struct version *version = versions_pin(&db->versions);
    if (s->index_verified != 0) {
        mark_verified(version->parts, s->index_verified);
        s->index_verified = 0;
    }
    while (done.size < size_max && !done.all_read) {
        struct part *p = find(s, version->parts);
        if (p == NULL) {
            done.all_read = true;
            done.damaged |= has_damaged(version->parts);
            begin(s, &(struct part_info){0});
        } else {
            done.size += read_some(s, p, size_max - done.size);
            done.damaged |= part_is_damaged(p);
        }
    }
    version_unpin(version);
    return done;
}
