/* SPDX-License-Identifier: Apache-2.0 */
/* An expiring lock on a prefix of an object store, built from one object per contender. */
#include "s3/bucket_lock.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text/digits.h"

enum { RENEWAL_US = 30 * 1000 * 1000, MACHINE_DIGITS = 16, NAME_SIZE = 16 + 1 + 10 + 1 + 16 };

/* Identifies the machine's boot and PID namespace, or returns 0 if unknown. Processes with the same
 * result can check each other's PIDs. */
static uint64_t identify_machine(struct io *io)
{
    struct stat status;
    uint64_t boot_id = io_boot_id(io);
    return boot_id != 0 && stat("/proc/self/ns/pid", &status) == 0 ? boot_id ^ status.st_ino : 0;
}

static bool is_lock_name(const char *name)
{
    return strlen(name) == NAME_SIZE && strspn(name, "0123456789abcdef-") == NAME_SIZE;
}

static bool has_ended(const char *name, const char *own_name)
{
    struct bytes rest = bytes_str(name + MACHINE_DIGITS + 1);
    uint64_t pid = 0;
    return strspn(name, "0") < MACHINE_DIGITS && memcmp(name, own_name, MACHINE_DIGITS) == 0 &&
           digits_take(&rest, INT32_MAX, &pid) && pid > 0 && kill((pid_t)pid, 0) != 0 &&
           errno == ESRCH;
}

static enum err_code judge_others(struct object_store *s, const char *dir, const char *own_name,
                                  const struct object_listing *locks, struct err *e)
{
    const struct object_entry *own = object_listing_find(locks, own_name);
    if (own == NULL) {
        return err_set(e, ERR_STATE, "%s: the store does not list a new object at once", dir);
    }
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < locks->count && code == ERR_OK; i++) {
        const struct object_entry *other = &locks->items[i];
        char url[IO_PATH_MAX];
        if (other == own || !is_lock_name(other->name)) {
            continue;
        }
        int64_t left_s = BUCKET_LOCK_EXPIRY_S - (own->time_s - other->time_s);
        code = io_join(url, dir, other->name, e);
        if (code == ERR_OK && left_s > 0 && !has_ended(other->name, own_name)) {
            return err_set(e, ERR_STATE,
                           "another backup or pruning holds %s; run the command again when it has "
                           "ended; if it was killed, its lock expires in %" PRId64 " seconds",
                           url, left_s);
        }
        if (code == ERR_OK) {
            code = object_store_remove(s, url, e);
        }
    }
    return code;
}

enum err_code bucket_lock_take(struct bucket_lock *l, struct object_store *s, const char *place,
                               struct err *e)
{
    char dir[IO_PATH_MAX];
    char name[NAME_SIZE + 1];
    struct object_listing locks = {0};
    (void)snprintf(name, sizeof name, "%016" PRIx64 "-%010" PRIu32 "-%016" PRIx64,
                   identify_machine(s->io), (uint32_t)getpid(), io_entropy_u64(s->io));
    enum err_code code = io_join(dir, place, "locks/", e);
    if (code == ERR_OK) {
        code = io_join(l->url, dir, name, e);
    }
    if (code == ERR_OK) {
        code = object_store_put(s, l->url, bytes_str(""), e);
    }
    l->store = code == ERR_OK ? s : NULL;
    l->renewed_us = io_monotonic_us(s->io);
    if (code == ERR_OK) {
        code = object_store_list(s, dir, false, &locks, e);
    }
    if (code == ERR_OK) {
        code = judge_others(s, dir, name, &locks, e);
    }
    object_listing_deinit(&locks);
    if (code != ERR_OK) {
        bucket_lock_release(l);
    }
    return code;
}

enum err_code bucket_lock_keep(struct bucket_lock *l, struct err *e)
{
    uint64_t now_us = io_monotonic_us(l->store->io);
    if (now_us - l->renewed_us < RENEWAL_US) {
        return ERR_OK;
    }
    struct object_listing found = {0};
    enum err_code code = object_store_list(l->store, l->url, true, &found, e);
    if (code == ERR_OK && found.count == 0) {
        code = err_set(e, ERR_STATE,
                       "the lock %s has expired, and another backup or pruning has removed it; run "
                       "the command again",
                       l->url);
    }
    object_listing_deinit(&found);
    if (code == ERR_OK) {
        code = object_store_put(l->store, l->url, bytes_str(""), e);
    }
    if (code == ERR_OK) {
        l->renewed_us = now_us;
    }
    return code;
}

void bucket_lock_release(struct bucket_lock *l)
{
    if (l->store != NULL) {
        enum err_code code = object_store_remove(l->store, l->url, NULL);
        (void)code; /* if the removal fails, the lock expires by itself */
    }
    l->store = NULL;
}
