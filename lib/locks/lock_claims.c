/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the set of a node's granted locks, and encodes it for a new leader. */
#include "locks/lock_claims.h"

#include "base/mem.h"
#include "locks/lock_wire.h"

enum { KINDS = (int)LOCK_SPACE_COUNT * (int)LOCK_MODE_COUNT, RECORD_LOCKS_MAX = 256 };

_Static_assert(KINDS <= 64, "the spaces and modes of one key are one word");

/* The locks of one session with the same scope and key. */
struct lock_claim {
    struct lock_map_entry entry; /* must be the first member */
    LIST_ENTRY(lock_claim) link;
    uint64_t kinds; /* bit mask; see bit_of() */
};

static struct lock_map_key key_of(uint32_t session, struct lock lock)
{
    return (struct lock_map_key){(uint64_t)session << 32 | lock.scope, lock.key};
}

static uint64_t bit_of(struct lock lock)
{
    return UINT64_C(1) << (lock.space * LOCK_MODE_COUNT + lock.mode);
}

static void drop_claim(struct lock_claims *c, struct lock_claim *claim)
{
    lock_map_remove(&c->by_key, &claim->entry);
    LIST_REMOVE(claim, link);
    mem_free(claim);
}

void lock_claims_deinit(struct lock_claims *c)
{
    for (struct lock_claim *claim = LIST_FIRST(&c->all), *next; claim != NULL; claim = next) {
        next = LIST_NEXT(claim, link);
        drop_claim(c, claim);
    }
    lock_map_deinit(&c->by_key);
}

void lock_claims_add(struct lock_claims *c, uint32_t session, struct lock lock)
{
    struct lock_claim *claim = lock_map_find(&c->by_key, key_of(session, lock));
    if (claim == NULL) {
        claim = mem_zalloc(sizeof *claim);
        lock_map_add(&c->by_key, &claim->entry, key_of(session, lock));
        LIST_INSERT_HEAD(&c->all, claim, link);
    }
    claim->kinds |= bit_of(lock);
}

void lock_claims_remove(struct lock_claims *c, uint32_t session, struct lock lock)
{
    struct lock_claim *claim = lock_map_find(&c->by_key, key_of(session, lock));
    if (claim == NULL) {
        return;
    }
    claim->kinds &= ~bit_of(lock);
    if (claim->kinds == 0) {
        drop_claim(c, claim);
    }
}

void lock_claims_put(const struct lock_claims *c, struct buf *out)
{
    struct lock locks[RECORD_LOCKS_MAX];
    size_t count = 0;
    for (const struct lock_claim *claim = LIST_FIRST(&c->all); claim != NULL;) {
        struct lock_map_key key = claim->entry.key;
        for (unsigned kind = 0; kind < KINDS; kind++) {
            if ((claim->kinds >> kind & 1) != 0) {
                locks[count++] =
                    (struct lock){key.low, (uint32_t)key.high, (uint8_t)(kind / LOCK_MODE_COUNT),
                                  (uint8_t)(kind % LOCK_MODE_COUNT)};
            }
        }
        claim = LIST_NEXT(claim, link);
        if (claim == NULL || claim->entry.key.high >> 32 != key.high >> 32 ||
            count + KINDS > RECORD_LOCKS_MAX) {
            const struct lock_record record = {.kind = LOCK_RECORD_CLAIM,
                                               .session = (uint32_t)(key.high >> 32)};
            lock_record_put(out, &record, locks, count);
            count = 0;
        }
    }
}
