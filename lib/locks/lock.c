/* SPDX-License-Identifier: Apache-2.0 */
/* The conflict table of the lock modes, and the encoding of a lock. */
#include "locks/lock.h"

#include "base/check.h"

#define BIT(mode) (1U << (mode))
#define FROM(mode) (BIT(LOCK_MODE_COUNT) - BIT(mode)) /* that mode and all stronger ones */

static const struct {
    const char *name;
    unsigned conflicts;
} modes[LOCK_MODE_COUNT] = {
    [LOCK_ACCESS_SHARE] = {"AccessShareLock", FROM(LOCK_ACCESS_EXCLUSIVE)},
    [LOCK_ROW_SHARE] = {"RowShareLock", FROM(LOCK_EXCLUSIVE)},
    [LOCK_ROW_EXCLUSIVE] = {"RowExclusiveLock", FROM(LOCK_SHARE)},
    [LOCK_SHARE_UPDATE_EXCLUSIVE] = {"ShareUpdateExclusiveLock", FROM(LOCK_SHARE_UPDATE_EXCLUSIVE)},
    [LOCK_SHARE] = {"ShareLock", FROM(LOCK_ROW_EXCLUSIVE) - BIT(LOCK_SHARE)},
    [LOCK_SHARE_ROW_EXCLUSIVE] = {"ShareRowExclusiveLock", FROM(LOCK_ROW_EXCLUSIVE)},
    [LOCK_EXCLUSIVE] = {"ExclusiveLock", FROM(LOCK_ROW_SHARE)},
    [LOCK_ACCESS_EXCLUSIVE] = {"AccessExclusiveLock", FROM(LOCK_ACCESS_SHARE)},
};

unsigned lock_conflicts(unsigned mode)
{
    CHECK(mode < LOCK_MODE_COUNT);
    return modes[mode].conflicts;
}

unsigned lock_modes_of(unsigned space)
{
    return space == LOCK_SPACE_TABLE ? FROM(LOCK_ACCESS_SHARE)
                                     : BIT(LOCK_SHARE) | BIT(LOCK_EXCLUSIVE);
}

bool lock_is_valid(struct lock lock)
{
    return lock.space < LOCK_SPACE_COUNT && lock.mode < LOCK_MODE_COUNT &&
           (lock_modes_of(lock.space) & BIT(lock.mode)) != 0;
}

bool lock_covers(unsigned mode, unsigned other)
{
    return (lock_conflicts(other) & ~lock_conflicts(mode)) == 0;
}

const char *lock_space_name(unsigned space)
{
    static const char *const names[LOCK_SPACE_COUNT] = {
        [LOCK_SPACE_ADVISORY] = "advisory", [LOCK_SPACE_ADVISORY_PAIR] = "advisory",
        [LOCK_SPACE_TABLE] = "relation",    [LOCK_SPACE_ROW] = "tuple",
        [LOCK_SPACE_KEY] = "key",           [LOCK_SPACE_NAME] = "object",
    };
    CHECK(space < LOCK_SPACE_COUNT);
    return names[space];
}

const char *lock_mode_name(unsigned mode)
{
    CHECK(mode < LOCK_MODE_COUNT);
    return modes[mode].name;
}

void lock_put(struct buf *out, struct lock lock)
{
    CHECK(lock_is_valid(lock));
    uint8_t *dst = buf_extend(out, LOCK_ENCODED_SIZE);
    dst[0] = lock.space;
    dst[1] = lock.mode;
    bytes_put_u32(dst + 2, lock.scope);
    bytes_put_u64(dst + 6, lock.key);
}

struct lock lock_read(struct cursor *in)
{
    struct lock lock;
    lock.space = cursor_u8(in);
    lock.mode = cursor_u8(in);
    lock.scope = cursor_u32(in);
    lock.key = cursor_u64(in);
    in->bad |= !lock_is_valid(lock);
    return lock;
}
