/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes, validates and writes the hard state, and maintains its lists of
 * starts. */
#include "node/disk/hard_state.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "io/io_twin.h"
#include "proto/cluster_version.h"
#include "raft/configuration.h"

enum {
    FLAG_FORMED = 1,
    FLAG_REMOVED = 1,
    /* This many of the latest starts are kept, even if peers may ask for older ones. */
    STARTS_LATEST = HARD_STATE_STARTS_MAX / 2,
    /* Upper bounds of the encoded size. The fixed portion includes the length prefixes of the
     * blobs. */
    FIXED_SIZE_MAX = 512,
    SIZE_MAX_ENCODED = FIXED_SIZE_MAX + 3 * HARD_STATE_BLOB_SIZE_MAX + HARD_STATE_STARTS_MAX * 16 +
                       HARD_STATE_SEEN_MAX * 33,
};

_Static_assert((int)SIZE_MAX_ENCODED <= (int)IO_TWIN_SIZE - (int)IO_TWIN_HEADER_SIZE,
               "the largest hard state fits in its twin");
_Static_assert((int)HARD_STATE_SEEN_MAX > (int)LIMIT_NODES_MAX,
               "every member's start can be remembered");
_Static_assert((int)HARD_STATE_STARTS_MAX - (int)STARTS_LATEST > 2 * ((int)LIMIT_NODES_MAX - 1),
               "every other member can pin two of our older starts");

_Static_assert((int)IO_TWIN_FORMAT_MAX == (int)CLUSTER_VERSION_MAX,
               "the format of the twin is the cluster version");

struct hard_state_file {
    struct io *io;        /* borrowed */
    struct io_twin *twin; /* owned */
    struct buf scratch;
    struct hard_state state; /* the content that is on disk */
};

static void check_invariants(const struct hard_state *s)
{
    CHECK(s->directory_id != 0);
    CHECK(s->name[0] != '\0');
    CHECK(s->start_count <= HARD_STATE_STARTS_MAX);
    CHECK((s->start_count == 0) == (s->start_counter == 0));
    CHECK(s->start_count == 0 || s->starts[s->start_count - 1].counter == s->start_counter);
    CHECK(s->seen_count <= HARD_STATE_SEEN_MAX);
    CHECK(s->committed.size <= HARD_STATE_BLOB_SIZE_MAX);
    CHECK(s->pending.size <= HARD_STATE_BLOB_SIZE_MAX);
    CHECK(s->bootstrap.size <= HARD_STATE_BLOB_SIZE_MAX);
}

/* --- encoding and decoding --- */

static void encode_blob(const struct hard_state_blob *blob, struct buf *out)
{
    buf_put_u64(out, blob->index);
    buf_put_blob(out, hard_state_blob_bytes(blob));
}

static enum err_code decode_blob(struct cursor *c, const char *what, struct hard_state_blob *blob,
                                 struct err *e)
{
    uint64_t index = cursor_u64(c);
    struct bytes data = cursor_blob(c);
    if (index == 0 && data.size > 0) {
        return err_set(e, ERR_CORRUPT, "%s has no index", what);
    }
    if (hard_state_set_blob(blob, index, data, e) != ERR_OK) {
        (void)err_wrap(e, "%s", what);
        return e != NULL ? e->code = ERR_CORRUPT : ERR_CORRUPT;
    }
    return ERR_OK;
}

void hard_state_encode(const struct hard_state *s, struct buf *out)
{
    check_invariants(s);
    size_t start = out->size;
    buf_put_u32(out, HARD_STATE_FORMAT);
    buf_put_u64(out, s->cluster_id);
    buf_put_u64(out, s->directory_id);
    buf_put_str(out, s->name);
    buf_put_u64(out, s->start_counter);
    buf_put_u16(out, (uint16_t)s->start_count);
    for (size_t i = 0; i < s->start_count; i++) {
        buf_put_u64(out, s->starts[i].counter);
        buf_put_u64(out, s->starts[i].nonce);
    }
    buf_put_u64(out, s->term);
    buf_put_u64(out, s->voted_for);
    buf_put_u64(out, s->repair_term);
    buf_put_u8(out, s->cluster_formed ? FLAG_FORMED : 0);
    wal_extent_encode(&s->raft_extent, out);
    encode_blob(&s->committed, out);
    encode_blob(&s->pending, out);
    encode_blob(&s->bootstrap, out);
    buf_put_u16(out, (uint16_t)s->seen_count);
    for (size_t i = 0; i < s->seen_count; i++) {
        const struct hard_state_seen *seen = &s->seen[i];
        buf_put_u64(out, seen->directory_id);
        buf_put_u64(out, seen->counter);
        buf_put_u64(out, seen->nonce);
        buf_put_u64(out, seen->welcomed);
        buf_put_u8(out, seen->removed ? FLAG_REMOVED : 0);
    }
    CHECK(out->size - start <= SIZE_MAX_ENCODED);
}

static enum err_code decode_starts(struct cursor *c, struct hard_state *out, struct err *e)
{
    out->start_counter = cursor_u64(c);
    size_t count = cursor_u16(c);
    if (count > HARD_STATE_STARTS_MAX) {
        return err_set(e, ERR_CORRUPT, "invalid number of starts: %zu", count);
    }
    uint64_t before = 0;
    for (size_t i = 0; i < count; i++) {
        struct hard_state_start *start = &out->starts[i];
        start->counter = cursor_u64(c);
        start->nonce = cursor_u64(c);
        if (start->counter <= before || start->nonce == 0) {
            return err_set(e, ERR_CORRUPT, "start %" PRIu64 " cannot follow start %" PRIu64,
                           start->counter, before);
        }
        before = start->counter;
    }
    if (before != out->start_counter) {
        return err_set(e, ERR_CORRUPT,
                       "start counter %" PRIu64 " does not match the last start %" PRIu64,
                       out->start_counter, before);
    }
    out->start_count = count;
    return ERR_OK;
}

static enum err_code decode_seen(struct cursor *c, struct hard_state *out, struct err *e)
{
    size_t count = cursor_u16(c);
    if (count > HARD_STATE_SEEN_MAX) {
        return err_set(e, ERR_CORRUPT, "invalid number of peer starts: %zu", count);
    }
    for (size_t i = 0; i < count; i++) {
        struct hard_state_seen *seen = &out->seen[i];
        seen->directory_id = cursor_u64(c);
        seen->counter = cursor_u64(c);
        seen->nonce = cursor_u64(c);
        seen->welcomed = cursor_u64(c);
        uint8_t flags = cursor_u8(c);
        bool twice = hard_state_find_seen(out, seen->directory_id) != NULL;
        if (twice || seen->directory_id == 0 || (flags & ~FLAG_REMOVED) != 0) {
            return err_set(e, ERR_CORRUPT, "invalid start of peer %016" PRIx64 ", flags %u",
                           seen->directory_id, flags);
        }
        seen->removed = (flags & FLAG_REMOVED) != 0;
        out->seen_count = i + 1;
    }
    return ERR_OK;
}

static enum err_code decode_rest(struct cursor *c, struct hard_state *out, struct err *e)
{
    out->term = cursor_u64(c);
    out->voted_for = cursor_u64(c);
    out->repair_term = cursor_u64(c);
    uint8_t flags = cursor_u8(c);
    if ((flags & ~FLAG_FORMED) != 0) {
        return err_set(e, ERR_CORRUPT, "invalid flags %u", flags);
    }
    out->cluster_formed = (flags & FLAG_FORMED) != 0;
    wal_extent_decode(c, &out->raft_extent);
    enum err_code code = decode_blob(c, "committed configuration", &out->committed, e);
    if (code == ERR_OK) {
        code = decode_blob(c, "pending configuration", &out->pending, e);
    }
    if (code == ERR_OK) {
        code = decode_blob(c, "bootstrap record", &out->bootstrap, e);
    }
    return code == ERR_OK ? decode_seen(c, out, e) : code;
}

enum err_code hard_state_decode(struct bytes b, struct hard_state *out, struct err *e)
{
    struct cursor c = cursor_of(b);
    memset(out, 0, sizeof *out);
    uint32_t format = cursor_u32(&c);
    if (!c.bad && format > HARD_STATE_FORMAT) {
        return err_set(e, ERR_UNSUPPORTED,
                       "hard state was written by a newer tidemarkd (format %" PRIu32
                       ", this one knows up to %d): run the newer release",
                       format, HARD_STATE_FORMAT);
    }
    if (format != HARD_STATE_FORMAT) {
        return err_set(e, ERR_CORRUPT, "hard state has the invalid format %" PRIu32, format);
    }
    out->cluster_id = cursor_u64(&c);
    out->directory_id = cursor_u64(&c);
    cursor_str(&c, out->name, sizeof out->name);
    enum err_code code = decode_starts(&c, out, e);
    if (code == ERR_OK) {
        code = decode_rest(&c, out, e);
    }
    if (code == ERR_OK && !cursor_done(&c)) {
        code =
            err_set(e, ERR_CORRUPT, "wrong size: of %zu bytes, %zu are left over", b.size, c.size);
    }
    if (code == ERR_OK && (out->directory_id == 0 || out->name[0] == '\0')) {
        code = err_set(e, ERR_CORRUPT, "the node id or the name is missing");
    }
    if (code != ERR_OK) {
        (void)err_wrap(e, "hard state");
        return code;
    }
    check_invariants(out);
    return ERR_OK;
}

/* --- opening, writing and closing --- */

static uint64_t draw(struct io *io)
{
    uint64_t number = 0;
    while (number == 0) {
        number = io_entropy_u64(io);
    }
    return number;
}

static struct hard_state_file *file_new(struct io *io)
{
    struct hard_state_file *f = mem_zalloc(sizeof *f);
    f->io = io;
    return f;
}

static enum err_code set_name(struct hard_state *s, const char *name, struct err *e)
{
    size_t size = strlen(name);
    if (size == 0 || size > LIMIT_NAME_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "the node's name has %zu bytes, not 1 to %d", size,
                       LIMIT_NAME_SIZE_MAX);
    }
    memcpy(s->name, name, size + 1);
    return ERR_OK;
}

enum err_code hard_state_create(struct io *io, const char *dir, const char *name,
                                struct hard_state_file **out, struct err *e)
{
    struct hard_state_file *f = file_new(io);
    f->state.directory_id = draw(io);
    enum err_code code = set_name(&f->state, name, e);
    if (code == ERR_OK) {
        hard_state_encode(&f->state, &f->scratch);
        code = io_twin_create(io, dir, "hard-state", HARD_STATE_MAGIC, buf_bytes(&f->scratch),
                              &f->twin, e);
    }
    if (code != ERR_OK) {
        hard_state_close(f);
        return code;
    }
    *out = f;
    return ERR_OK;
}

enum err_code hard_state_open(struct io *io, const char *dir, struct hard_state_file **out,
                              struct err *e)
{
    struct hard_state_file *f = file_new(io);
    enum err_code code = io_twin_open(io, dir, "hard-state", HARD_STATE_MAGIC, &f->twin, e);
    if (code == ERR_OK) {
        code = hard_state_decode(io_twin_payload(f->twin), &f->state, e);
    }
    if (code != ERR_OK) {
        hard_state_close(f);
        return code;
    }
    *out = f;
    return ERR_OK;
}

enum err_code hard_state_start(struct hard_state_file *f, const char *name, struct err *e)
{
    struct hard_state next = f->state;
    enum err_code code = name == NULL ? ERR_OK : set_name(&next, name, e);
    if (code != ERR_OK) {
        return code;
    }
    hard_state_add_start(&next, draw(f->io));
    return hard_state_write(f, &next, e);
}

enum err_code hard_state_raise_counter(struct hard_state_file *f, struct err *e)
{
    CHECK(f->state.start_counter > 0); /* hard_state_start() must have been called */
    return hard_state_start(f, NULL, e);
}

const struct hard_state *hard_state_get(const struct hard_state_file *f)
{
    return &f->state;
}

bool hard_state_nonce(const struct hard_state *s, uint64_t counter, uint64_t *nonce)
{
    for (size_t i = 0; i < s->start_count; i++) {
        if (s->starts[i].counter == counter) {
            *nonce = s->starts[i].nonce;
            return true;
        }
    }
    return false;
}

/* Aborts the process on a change of the hard state that would break a safety rule. */
static void check_step(const struct hard_state *from, const struct hard_state *to)
{
    CHECK(to->directory_id == from->directory_id);
    CHECK(from->cluster_id == 0 || to->cluster_id == from->cluster_id);
    CHECK(to->start_counter >= from->start_counter);
    CHECK(to->term >= from->term);
    bool voted = to->term == from->term && from->voted_for != 0;
    CHECK(!voted || to->voted_for == from->voted_for);
    CHECK(!from->cluster_formed || to->cluster_formed);
}

static enum err_code put(struct hard_state_file *f, const struct hard_state *next, struct err *e)
{
    buf_reset(&f->scratch);
    hard_state_encode(next, &f->scratch);
    enum err_code code = io_twin_write(f->twin, buf_bytes(&f->scratch), e);
    if (code != ERR_OK) {
        (void)err_wrap(e, "hard state");
        return code;
    }
    f->state = *next;
    return ERR_OK;
}

enum err_code hard_state_write(struct hard_state_file *f, const struct hard_state *next,
                               struct err *e)
{
    check_invariants(next);
    check_step(&f->state, next);
    return put(f, next, e);
}

enum err_code hard_state_renew(struct hard_state_file *f, struct err *e)
{
    struct hard_state next = {.cluster_id = f->state.cluster_id,
                              .directory_id = draw(f->io),
                              .seen_count = 1,
                              .seen = {{.directory_id = f->state.directory_id, .removed = true}}};
    memcpy(next.name, f->state.name, sizeof next.name);
    return put(f, &next, e);
}

uint32_t hard_state_cluster_version(const struct hard_state_file *f)
{
    return io_twin_format(f->twin);
}

enum err_code hard_state_require_version(struct hard_state_file *f, uint32_t version, struct err *e)
{
    enum err_code code = io_twin_raise_format(f->twin, version, e);
    if (code != ERR_OK) {
        (void)err_wrap(e, "hard state");
    }
    return code;
}

unsigned hard_state_bad_copies(const struct hard_state_file *f)
{
    return io_twin_bad_copies(f->twin);
}

void hard_state_close(struct hard_state_file *f)
{
    if (f == NULL) {
        return;
    }
    io_twin_close(f->twin);
    buf_deinit(&f->scratch);
    mem_free(f);
}

/* --- changes in memory --- */

struct members {
    size_t count;
    uint64_t ids[2 * LIMIT_NODES_MAX];
};

/* Collects the member ids of the two configurations in the hard state. A node that is starting has
 * no other configuration. */
static void find_members(const struct hard_state *s, struct members *out)
{
    const struct hard_state_blob *blobs[] = {&s->committed, &s->pending};
    out->count = 0;
    for (size_t i = 0; i < 2; i++) {
        struct configuration c;
        if (blobs[i]->size == 0 || configuration_decode(hard_state_blob_bytes(blobs[i]),
                                                        blobs[i]->index, &c, NULL) != ERR_OK) {
            continue;
        }
        for (size_t k = 0; k < c.count; k++) {
            out->ids[out->count++] = c.servers[k].id;
        }
    }
}

/* Whether a peer may still ask for the nonce of our start 'counter'. That holds for the last start
 * that the peer has confirmed, and for the next one, whose confirmation a power failure may have
 * lost. Only the peers in 'by' count, or all peers if it is NULL. */
static bool is_pinned(const struct hard_state *s, uint64_t counter, const struct members *by)
{
    for (size_t i = 0; i < s->seen_count; i++) {
        const struct hard_state_seen *seen = &s->seen[i];
        bool asks = seen->welcomed == counter || seen->welcomed + 1 == counter;
        if (asks && !seen->removed &&
            (by == NULL || directory_id_is_in(seen->directory_id, by->ids, by->count))) {
            return true;
        }
    }
    return false;
}

/* Returns the index of the first start that is not pinned, among the oldest 'count'. Returns
 * 'count' if all are pinned. */
static size_t first_not_pinned(const struct hard_state *s, size_t count, const struct members *by)
{
    size_t at = 0;
    while (at < count && is_pinned(s, s->starts[at].counter, by)) {
        at++;
    }
    return at;
}

/* Returns how far 'counter' is above the nearest start that a member has confirmed, or UINT64_MAX
 * if no confirmed start is at or below it. */
static uint64_t distance_from_members(const struct hard_state *s, uint64_t counter,
                                      const struct members *members)
{
    uint64_t distance = UINT64_MAX;
    for (size_t i = 0; i < s->seen_count; i++) {
        const struct hard_state_seen *seen = &s->seen[i];
        if (seen->welcomed != 0 && seen->welcomed <= counter &&
            counter - seen->welcomed < distance && !seen->removed &&
            directory_id_is_in(seen->directory_id, members->ids, members->count)) {
            distance = counter - seen->welcomed;
        }
    }
    return distance;
}

/* Chooses which of the oldest 'count' starts to forget: the unpinned one farthest above a confirmed
 * start. A member may have stored a few more starts than it has confirmed, from the log or from
 * hellos queued while it was paused. Returns 'count' if all are pinned. */
static size_t farthest_not_pinned(const struct hard_state *s, size_t count,
                                  const struct members *members)
{
    size_t farthest = count;
    uint64_t distance_max = 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t distance = distance_from_members(s, s->starts[i].counter, members);
        if (distance > distance_max && !is_pinned(s, s->starts[i].counter, NULL)) {
            farthest = i;
            distance_max = distance;
        }
    }
    return farthest;
}

/* Drops one start from the full list. Starts that members may ask for are kept longest, because a
 * returning member would be locked out without that nonce. Any number of non-members may store a
 * start and never return. */
static void forget_a_start(struct hard_state *s)
{
    size_t older_count = s->start_count - STARTS_LATEST;
    struct members members;
    find_members(s, &members);
    size_t at = farthest_not_pinned(s, older_count, &members);
    if (at == older_count) {
        at = first_not_pinned(s, s->start_count, &members);
    }
    if (at == s->start_count) {
        at = 0; /* all starts are pinned, which takes two almost disjoint configurations */
    }
    s->start_count--;
    memmove(&s->starts[at], &s->starts[at + 1], (s->start_count - at) * sizeof s->starts[0]);
}

void hard_state_add_start(struct hard_state *s, uint64_t nonce)
{
    CHECK(nonce != 0);
    CHECK(s->start_counter < UINT64_MAX);
    if (s->start_count == HARD_STATE_STARTS_MAX) {
        forget_a_start(s);
    }
    s->start_counter++;
    s->starts[s->start_count++] = (struct hard_state_start){s->start_counter, nonce};
    check_invariants(s);
}

enum err_code hard_state_set_blob(struct hard_state_blob *blob, uint64_t index, struct bytes data,
                                  struct err *e)
{
    CHECK(index > 0 || data.size == 0);
    if (data.size > HARD_STATE_BLOB_SIZE_MAX) {
        return err_set(e, ERR_RANGE, "%zu bytes, more than %d", data.size,
                       HARD_STATE_BLOB_SIZE_MAX);
    }
    memset(blob, 0, sizeof *blob);
    blob->index = index;
    blob->size = (uint32_t)data.size;
    if (data.size > 0) {
        memcpy(blob->data, data.data, data.size);
    }
    return ERR_OK;
}

struct bytes hard_state_blob_bytes(const struct hard_state_blob *blob)
{
    CHECK(blob->size <= HARD_STATE_BLOB_SIZE_MAX);
    return bytes_of(blob->data, blob->size);
}

const struct hard_state_seen *hard_state_find_seen(const struct hard_state *s,
                                                   uint64_t directory_id)
{
    for (size_t i = 0; i < s->seen_count; i++) {
        if (s->seen[i].directory_id == directory_id) {
            return &s->seen[i];
        }
    }
    return NULL;
}

/* Returns an entry of s->seen that may be evicted, or NULL. Forgetting a non-member is safe,
 * because it does not vote. */
static struct hard_state_seen *forgettable(struct hard_state *s, const uint64_t *members,
                                           size_t member_count)
{
    struct members own;
    find_members(s, &own);
    for (size_t i = 0; i < s->seen_count; i++) {
        uint64_t id = s->seen[i].directory_id;
        if (!directory_id_is_in(id, members, member_count) &&
            !directory_id_is_in(id, own.ids, own.count)) {
            return &s->seen[i];
        }
    }
    return NULL;
}

enum err_code hard_state_see(struct hard_state *s, const struct hard_state_seen *seen,
                             const uint64_t *members, size_t member_count, struct err *e)
{
    CHECK(seen->directory_id != 0);
    for (size_t i = 0; i < s->seen_count; i++) {
        struct hard_state_seen *known = &s->seen[i];
        if (known->directory_id != seen->directory_id) {
            continue;
        }
        if (seen->counter > known->counter) {
            known->counter = seen->counter;
            known->nonce = seen->nonce;
        }
        known->welcomed = seen->welcomed > known->welcomed ? seen->welcomed : known->welcomed;
        known->removed = known->removed || seen->removed;
        return ERR_OK;
    }
    if (s->seen_count < HARD_STATE_SEEN_MAX) {
        s->seen[s->seen_count++] = *seen;
        return ERR_OK;
    }
    struct hard_state_seen *place = forgettable(s, members, member_count);
    if (place == NULL) {
        return err_set(e, ERR_FULL,
                       "cannot record another node: all %d known node ids belong to members",
                       HARD_STATE_SEEN_MAX);
    }
    /* Evict the oldest non-member and append the new entry, so that the list stays ordered by
     * age. */
    size_t at = (size_t)(place - s->seen);
    memmove(place, place + 1, (s->seen_count - at - 1) * sizeof *place);
    s->seen[s->seen_count - 1] = *seen;
    return ERR_OK;
}
