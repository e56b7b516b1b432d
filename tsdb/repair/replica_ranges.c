/* SPDX-License-Identifier: Apache-2.0 */
/* Buffers the file ranges fetched from each replica, and repairs a corrupt range from one good copy
 * or from a merge of all copies. */
#include "tsdb/repair/replica_ranges.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"

/* What has been fetched from one replica. */
struct window {
    uint64_t offset;
    struct buf data;
    uint64_t paged_end; /* a longer read up to here failed, so single pages are requested */
};

struct replica_ranges {
    uint32_t replicas; /* bit mask of the replicas that can still be asked */
    unsigned preferred;
    struct window windows[REPLICAS_MAX];
    struct replica_request wanted;
    struct replica_totals totals;
};

struct replica_ranges *replica_ranges_open(uint32_t replicas)
{
    struct replica_ranges *r = mem_zalloc(sizeof *r);
    r->replicas = replicas;
    return r;
}

void replica_ranges_close(struct replica_ranges *r)
{
    for (size_t i = 0; r != NULL && i < REPLICAS_MAX; i++) {
        buf_deinit(&r->windows[i].data);
    }
    mem_free(r);
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Makes the window start at 'offset', and keeps what it holds from there on. */
static void slide(struct window *w, uint64_t offset)
{
    uint64_t end = w->offset + w->data.size;
    size_t kept = offset >= w->offset && offset < end ? (size_t)(end - offset) : 0;
    if (kept > 0) {
        memmove(w->data.data, w->data.data + (offset - w->offset), kept);
    }
    w->data.size = kept;
    w->offset = offset;
}

static enum range_result read_range(struct replica_ranges *r, struct replica_request request,
                                    uint64_t read_ahead_end, const uint8_t **out)
{
    CHECK(request.replica < REPLICAS_MAX);
    CHECK(request.size > 0);
    struct window *w = &r->windows[request.replica];
    uint64_t end = request.offset + request.size;
    if (request.offset >= w->offset && end <= w->offset + w->data.size) {
        *out = w->data.data + (request.offset - w->offset);
        return RANGE_DONE;
    }
    if ((r->replicas & UINT32_C(1) << request.replica) == 0) {
        return RANGE_FAILED;
    }
    slide(w, request.offset);
    uint64_t next = w->offset + w->data.size;
    uint64_t size_max =
        next < w->paged_end ? REPLICA_PAGE_SIZE - next % REPLICA_PAGE_SIZE : LIMIT_CHUNK_SIZE_MAX;
    end = read_ahead_end > end ? read_ahead_end : end;
    r->wanted =
        (struct replica_request){request.replica, next, (size_t)smaller(end - next, size_max)};
    return RANGE_WAITS;
}

enum range_result replica_ranges_read(struct replica_ranges *r, struct replica_request request,
                                      struct bytes *out)
{
    *out = (struct bytes){.size = request.size};
    enum range_result result = read_range(r, request, 0, &out->data);
    r->totals.used |= result == RANGE_DONE ? UINT32_C(1) << request.replica : 0;
    return result;
}

static bool merge_copies(const struct checked_range *range, const uint8_t *const *copies,
                         size_t count, uint8_t *content)
{
    uint8_t *merged = mem_alloc(range->size);
    bool found = count > 1 && copy_merge(range, copies, count, merged);
    if (found) {
        memcpy(content, merged, range->size);
    }
    mem_free(merged);
    return found;
}

enum range_result replica_ranges_repair(struct replica_ranges *r, const struct checked_range *range,
                                        uint64_t read_ahead_end, uint8_t *content)
{
    const uint8_t *copies[COPY_MERGE_COPIES_MAX] = {content};
    size_t count = 1;
    uint32_t merged = 0;
    for (unsigned i = 0; i < REPLICAS_MAX; i++) {
        struct replica_request request = {(r->preferred + i) % REPLICAS_MAX, range->offset,
                                          range->size};
        uint32_t bit = UINT32_C(1) << request.replica;
        const uint8_t *copy = NULL;
        enum range_result result = read_range(r, request, read_ahead_end, &copy);
        if (result == RANGE_WAITS) {
            return result;
        }
        if (result == RANGE_FAILED) {
            continue;
        }
        if (range->mismatch(range->context, bytes_of(copy, range->size)) == 0) {
            memcpy(content, copy, range->size);
            r->preferred = request.replica;
            r->totals.used |= bit;
            return RANGE_DONE;
        }
        r->totals.corrupt |= bit;
        if (count < COPY_MERGE_COPIES_MAX) {
            copies[count++] = copy;
            merged |= bit;
        }
    }
    if (!merge_copies(range, copies, count, content)) {
        return RANGE_FAILED;
    }
    r->totals.used |= merged;
    return RANGE_DONE;
}

struct replica_request replica_ranges_wanted(const struct replica_ranges *r)
{
    CHECK(r->wanted.size > 0);
    return r->wanted;
}

void replica_ranges_give(struct replica_ranges *r, struct bytes data)
{
    struct replica_request wanted = replica_ranges_wanted(r);
    struct window *w = &r->windows[wanted.replica];
    CHECK(data.size <= wanted.size);
    r->wanted.size = 0;
    r->totals.size_fetched += data.size;
    if (data.size > 0) {
        buf_put_bytes(&w->data, data);
        return;
    }
    r->totals.corrupt |= UINT32_C(1) << wanted.replica;
    if (wanted.offset % REPLICA_PAGE_SIZE + wanted.size <= REPLICA_PAGE_SIZE) {
        buf_put_zeros(&w->data, wanted.size);
    } else {
        w->paged_end = wanted.offset + wanted.size;
    }
}

void replica_ranges_drop(struct replica_ranges *r)
{
    r->replicas &= ~(UINT32_C(1) << replica_ranges_wanted(r).replica);
    r->wanted.size = 0;
}

struct replica_totals replica_ranges_totals(const struct replica_ranges *r)
{
    return r->totals;
}
