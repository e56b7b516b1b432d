/* SPDX-License-Identifier: Apache-2.0 */
/* Allocates loans from mapped segments, and chooses the segments to revoke.
 *
 * A segment's generation and pin count share one atomic word, so pinning needs no lock. Revoking
 * an unpinned segment increments its generation, which invalidates all its loans. */
#include "base/idle_memory.h"

#include <pthread.h>
#include <stdatomic.h>
#include <sys/mman.h>

#include "base/check.h"
#include "base/mem.h"

enum {
    SEGMENTS_MAX = 4096, /* searches are linear, so more memory has larger segments */
    HINTS = 251,
    ALIGNMENT = 64,
    PINNED_PART = 8, /* "many pins" means that more than 1/8 of the limit is pinned */
    GENERATION_SHIFT = 32,
};

/* The mutex guards all non-atomic fields. Nothing allocates from the heap while it is held. */
struct segment {
    _Atomic uint64_t state;     /* high 32 bits: generation; low 32 bits: pin count */
    _Atomic uint64_t pass;      /* the newest pass that has used the segment */
    _Atomic uint64_t step;      /* the step of that pass at the time */
    _Atomic uint64_t pass_last; /* idle.pass_last when the segment was last used */
    uint8_t *data;              /* NULL: this slot is free */
    uint64_t kind;
    size_t filled_size;
    size_t loan_count;
};

static struct {
    atomic_size_t size_max;
    atomic_size_t segment_size;
    atomic_size_t ceiling;
    atomic_size_t size;
    size_t slot_count;            /* segments[] from this index on were never used */
    struct segment *hints[HINTS]; /* the segment of the latest loan, by kind % HINTS */
    struct segment segments[SEGMENTS_MAX];
    _Atomic uint64_t pass_last;
    atomic_long pinned_count; /* pinned segments */
} idle;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

/* --- segments --- */

/* Maps memory that is aligned for huge pages. Returns NULL on failure. */
static uint8_t *map_aligned(size_t size)
{
    uint8_t *start = mmap(NULL, size + MEM_LARGE_SIZE, PROT_READ | PROT_WRITE,
                          MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (start == MAP_FAILED) {
        return NULL;
    }
    size_t behind = (uintptr_t)start % MEM_LARGE_SIZE;
    uint8_t *data = start + (MEM_LARGE_SIZE - behind);
    (void)munmap(start, MEM_LARGE_SIZE - behind);
    if (behind > 0) {
        (void)munmap(data + size, behind);
    }
    (void)madvise(data, size, MADV_HUGEPAGE);
    return data;
}

static bool is_over_ceiling(size_t more)
{
    return mem_in_use() + idle.size + more > idle.ceiling;
}

static struct segment *add_segment(void)
{
    size_t size = idle.segment_size;
    bool fits = idle.size + size <= idle.size_max && !is_over_ceiling(size);
    uint8_t *data = fits ? map_aligned(size) : NULL;
    if (data == NULL) {
        return NULL;
    }
    size_t i = 0;
    while (i < idle.slot_count && idle.segments[i].data != NULL) {
        i++;
    }
    CHECK(i < SEGMENTS_MAX);
    idle.slot_count += i == idle.slot_count ? 1 : 0;
    idle.size += size;
    idle.segments[i].data = data;
    return &idle.segments[i];
}

static void remove_segment(struct segment *s)
{
    (void)munmap(s->data, idle.segment_size);
    s->data = NULL;
    idle.size -= idle.segment_size;
}

/* Returns false if the segment is pinned. */
static bool revoke_loans(struct segment *s)
{
    uint64_t generation = s->state >> GENERATION_SHIFT;
    uint64_t unpinned = generation << GENERATION_SHIFT;
    if (!atomic_compare_exchange_strong(&s->state, &unpinned,
                                        (generation + 1) << GENERATION_SHIFT)) {
        return false;
    }
    s->filled_size = 0;
    s->loan_count = 0;
    return true;
}

static bool goes_before(const struct segment *a, const struct segment *b)
{
    return a->pass != b->pass ? a->pass < b->pass : a->step > b->step;
}

/* Empties and returns an unpinned segment that was not used since 'pass' began, or returns NULL. */
static struct segment *revoke_next(uint64_t pass)
{
    for (size_t tries = 0; tries < idle.slot_count; tries++) {
        struct segment *next = NULL;
        for (struct segment *s = idle.segments; s < idle.segments + idle.slot_count; s++) {
            if (s->data != NULL && (uint32_t)s->state == 0 && s->pass_last < pass &&
                (next == NULL || goes_before(s, next))) {
                next = s;
            }
        }
        if (next == NULL || revoke_loans(next)) {
            return next;
        }
    }
    return NULL;
}

static bool has_room(const struct segment *s, uint64_t kind, size_t size)
{
    return s != NULL && s->data != NULL && s->kind == kind &&
           s->filled_size + size <= idle.segment_size;
}

static struct segment *find_room(uint64_t pass, uint64_t kind, size_t size)
{
    struct segment *s = idle.hints[kind % HINTS];
    bool is_of_other_kind = s != NULL && s->kind != kind;
    for (size_t i = 0; is_of_other_kind && i < idle.slot_count && !has_room(s, kind, size); i++) {
        s = &idle.segments[i];
    }
    if (has_room(s, kind, size)) {
        return s;
    }
    s = add_segment();
    return s != NULL ? s : revoke_next(pass);
}

/* --- sizes --- */

void idle_memory_configure(size_t size_max)
{
    (void)pthread_mutex_lock(&mutex);
    CHECK(idle.size == 0 || idle.size_max == size_max);
    idle.size_max = size_max;
    idle.segment_size = (size_max / SEGMENTS_MAX / MEM_LARGE_SIZE + 1) * MEM_LARGE_SIZE;
    (void)pthread_mutex_unlock(&mutex);
}

void idle_memory_set_ceiling(size_t size)
{
    idle.ceiling = size;
    idle_memory_make_room(0);
}

size_t idle_memory_size(void)
{
    return idle.size;
}

size_t idle_memory_limit(void)
{
    return idle.size_max;
}

void idle_memory_make_room(size_t size)
{
    for (bool goes_on = true; goes_on && idle.size > 0 && is_over_ceiling(size);) {
        (void)pthread_mutex_lock(&mutex);
        struct segment *s = revoke_next(UINT64_MAX);
        goes_on = s != NULL;
        if (goes_on) {
            remove_segment(s);
        }
        (void)pthread_mutex_unlock(&mutex);
    }
}

/* --- loans --- */

static uint64_t number_of(struct idle_pass *pass)
{
    if (pass->number == 0) {
        pass->number = ++idle.pass_last;
    }
    return pass->number;
}

bool idle_memory_borrow(struct idle_pass *pass, uint64_t kind, size_t size, struct idle_loan *out)
{
    CHECK(size <= IDLE_LOAN_SIZE_MAX);
    size = (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    (void)pthread_mutex_lock(&mutex);
    struct segment *s = idle.size_max > 0 ? find_room(number_of(pass), kind, size) : NULL;
    if (s != NULL) {
        *out = (struct idle_loan){s->data + s->filled_size, (uint32_t)(s - idle.segments),
                                  (uint32_t)(s->state >> GENERATION_SHIFT)};
        idle.hints[kind % HINTS] = s;
        s->kind = kind;
        s->filled_size += size;
        s->loan_count++;
        bool is_pinned = idle_memory_pin(pass, *out);
        CHECK(is_pinned);
    }
    (void)pthread_mutex_unlock(&mutex);
    return s != NULL;
}

/* A race between two passes only changes which segment is revoked first. */
static void note_use(struct segment *s, struct idle_pass *pass)
{
    pass->step++;
    if (number_of(pass) >= s->pass) {
        atomic_store_explicit(&s->pass, pass->number, memory_order_relaxed);
        atomic_store_explicit(&s->step, pass->step, memory_order_relaxed);
    }
    atomic_store_explicit(&s->pass_last, idle.pass_last, memory_order_relaxed);
}

bool idle_memory_pin(struct idle_pass *pass, struct idle_loan loan)
{
    struct segment *s = &idle.segments[loan.segment];
    uint64_t state = s->state;
    do {
        if (state >> GENERATION_SHIFT != loan.generation) {
            return false;
        }
    } while (!atomic_compare_exchange_weak(&s->state, &state, state + 1));
    if ((uint32_t)state == 0) {
        idle.pinned_count++;
    }
    note_use(s, pass);
    return true;
}

void idle_memory_unpin(struct idle_loan loan)
{
    uint64_t state = atomic_fetch_sub(&idle.segments[loan.segment].state, 1);
    CHECK(state >> GENERATION_SHIFT == loan.generation);
    CHECK((uint32_t)state > 0);
    if ((uint32_t)state == 1) {
        idle.pinned_count--;
    }
}

bool idle_memory_has_many_pins(void)
{
    return idle.pinned_count * (long)idle.segment_size > (long)(idle.size_max / PINNED_PART);
}

void idle_memory_return(struct idle_loan loan)
{
    struct segment *s = &idle.segments[loan.segment];
    (void)pthread_mutex_lock(&mutex);
    if (s->state >> GENERATION_SHIFT == loan.generation && --s->loan_count == 0) {
        bool is_revoked = revoke_loans(s);
        CHECK(is_revoked);
        remove_segment(s);
    }
    (void)pthread_mutex_unlock(&mutex);
}
