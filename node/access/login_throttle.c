/* SPDX-License-Identifier: Apache-2.0 */
/* Counts failed logins per client address in a set-associative table, and computes how long each
 * address must wait. */
#include "node/access/login_throttle.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>

#include "base/backoff.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"

enum {
    SETS = 512,
    WAYS = 8,
    FAILURES_MAX = 30, /* the most failures that are remembered for one address */
    BLOCK_MS_MAX = 60000,
};

struct record {
    struct login_address address;
    unsigned failures;
    uint64_t counted_ms; /* from this time on, one failure is forgotten every LOGIN_FORGET_MS */
    uint64_t blocked_ms; /* the address is blocked until this time */
};

struct login_throttle {
    struct io *io;
    const struct log *log;
    /* Hash seed, so that clients cannot choose addresses that collide in one set. */
    struct hash128 seed;
    pthread_mutex_t mutex;
    uint64_t failure_count;
    struct record records[SETS][WAYS];
};

struct login_throttle *login_throttle_open(struct io *io, const struct log *log)
{
    struct login_throttle *t = mem_zalloc(sizeof *t);
    t->io = io;
    t->log = log;
    t->seed.low = io_entropy_u64(io);
    int rv = pthread_mutex_init(&t->mutex, NULL);
    CHECK(rv == 0);
    return t;
}

void login_throttle_close(struct login_throttle *t)
{
    if (t != NULL) {
        (void)pthread_mutex_destroy(&t->mutex);
        mem_free(t);
    }
}

struct login_address login_address_of(const char *peer)
{
    /* Prefix of an IPv4-mapped IPv6 address. */
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
    struct login_address a = {0};
    char host[INET6_ADDRSTRLEN];
    bool v6 = peer[0] == '[';
    const char *start = v6 ? peer + 1 : peer;
    (void)snprintf(host, sizeof host, "%.*s", (int)strcspn(start, v6 ? "]%" : ":"), start);
    if (!v6 && inet_pton(AF_INET, host, a.bytes + sizeof mapped) == 1) {
        memcpy(a.bytes, mapped, sizeof mapped);
    } else if (v6 && inet_pton(AF_INET6, host, a.bytes) == 1 &&
               memcmp(a.bytes, mapped, sizeof mapped) != 0) {
        memset(a.bytes + 8, 0, 8);
    }
    return a;
}

static void forget_old_failures(struct record *r, uint64_t now_ms)
{
    uint64_t count = (now_ms - r->counted_ms) / LOGIN_FORGET_MS;
    if (count >= r->failures) {
        r->failures = 0;
        r->counted_ms = now_ms;
    } else {
        r->failures -= (unsigned)count;
        r->counted_ms += count * LOGIN_FORGET_MS;
    }
}

/* Returns the record of the address. If there is none, returns the record to evict: the one with
 * the fewest failures in the set. */
static struct record *find_record(struct login_throttle *t, const struct login_address *a,
                                  uint64_t now_ms)
{
    struct record *set = t->records[hash128_chain(t->seed, bytes_of(a, sizeof *a)).low % SETS];
    struct record *least = &set[0];
    for (size_t i = 0; i < WAYS; i++) {
        forget_old_failures(&set[i], now_ms);
        if (memcmp(&set[i].address, a, sizeof *a) == 0) {
            return &set[i];
        }
        if (set[i].failures < least->failures) {
            least = &set[i];
        }
    }
    return least;
}

uint64_t login_throttle_wait_ms(struct login_throttle *t, const char *peer)
{
    struct login_address a = login_address_of(peer);
    (void)pthread_mutex_lock(&t->mutex);
    uint64_t now_ms = io_monotonic_us(t->io) / 1000;
    const struct record *r = find_record(t, &a, now_ms);
    bool blocked = memcmp(&r->address, &a, sizeof a) == 0 && r->blocked_ms > now_ms;
    uint64_t wait_ms = blocked ? r->blocked_ms - now_ms : 0;
    (void)pthread_mutex_unlock(&t->mutex);
    return wait_ms;
}

static uint64_t penalty_ms(unsigned failures)
{
    if (failures <= LOGIN_FAILURES_FREE) {
        return 0;
    }
    return backoff_pause(LOGIN_PENALTY_MS_MIN, LOGIN_PENALTY_MS_MAX,
                         failures - LOGIN_FAILURES_FREE - 1);
}

void login_throttle_failed(struct login_throttle *t, const char *peer, const char *interface,
                           const char *user)
{
    struct login_address a = login_address_of(peer);
    (void)pthread_mutex_lock(&t->mutex);
    uint64_t now_ms = io_monotonic_us(t->io) / 1000;
    struct record *r = find_record(t, &a, now_ms);
    if (memcmp(&r->address, &a, sizeof a) != 0) {
        *r = (struct record){.address = a, .counted_ms = now_ms};
    }
    r->failures += r->failures < FAILURES_MAX ? 1 : 0;
    uint64_t wait_ms =
        (r->blocked_ms > now_ms ? r->blocked_ms - now_ms : 0) + penalty_ms(r->failures);
    wait_ms = wait_ms < BLOCK_MS_MAX ? wait_ms : BLOCK_MS_MAX;
    r->blocked_ms = now_ms + wait_ms;
    t->failure_count++;
    (void)pthread_mutex_unlock(&t->mutex);
    log_warn(t->log, "node", "login-failed", "peer=%s interface=%s user=\"%s\" delay_ms=%u", peer,
             interface, user != NULL ? user : "(unknown)", (unsigned)wait_ms);
}

uint64_t login_throttle_failure_count(struct login_throttle *t)
{
    (void)pthread_mutex_lock(&t->mutex);
    uint64_t count = t->failure_count;
    (void)pthread_mutex_unlock(&t->mutex);
    return count;
}
