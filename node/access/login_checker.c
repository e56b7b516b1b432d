/* SPDX-License-Identifier: Apache-2.0 */
/* Verifies the logins of gRPC and HTTP requests. Passwords are hashed on a worker thread, and
 * accepted ones are cached. */
#include "node/access/login_checker.h"

#include <stdio.h>
#include <sys/queue.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/access/login_secret.h"
#include "node/member/member.h"
#include "node/member/member_current.h"
#include "rpc/net_address.h"
#include "tsdb/access/access.h"

enum { CACHE_SETS = 4096, CACHE_WAYS = 4, READ_MS_MAX = 500 };

/* A connection's login state. A login by password stores an odd value. */
enum { LOGIN_WITHOUT_PASSWORD = 2 };

enum state { READING, QUEUED, HASHING, ACCEPTED, REJECTED, THROTTLED };

static const unsigned allowed[] = {
    [READING] = 1U << QUEUED,
    [QUEUED] = 1U << HASHING | 1U << THROTTLED,
    [HASHING] = 1U << ACCEPTED | 1U << REJECTED,
    [ACCEPTED] = 0,
    [REJECTED] = 0,
    [THROTTLED] = 0,
};

/* A password that was accepted. */
struct cached {
    struct secret_hash digest; /* salted hash of client address, user name and password */
    /* The SCRAM verifier's stored key, which changes with the password. */
    struct secret_hash stored_key;
    uint64_t user; /* the user's id; 0: the entry is free */
};

struct attempt {
    struct member_request request; /* must be the first field */
    struct job job;
    enum state state;
    struct login_checker *checker;
    TAILQ_ENTRY(attempt) entry;
    uint64_t began_ms;
    struct secret_hash digest;
    struct login_address address;
    char peer[NET_ADDRESS_TEXT_SIZE];
    const char *interface;
    bool current; /* the read barrier has succeeded */
    size_t user_size, secret_size;
    uint8_t text[LOGIN_SECRET_SIZE_MAX]; /* the user name, then the secret */

    /* The following fields are valid from the state HASHING on. */
    /* The users and their rights; NULL: the node has no replicated state now. */
    struct access *access;
    struct scram_verifier verifier;
    struct actor actor;
    bool correct;
};

struct login_checker {
    struct login_checker_options options;
    struct secret_hash salt; /* salts the digests, so that they mean nothing outside this process */
    TAILQ_HEAD(, attempt) attempts; /* oldest first */
    size_t attempt_count;
    bool hashing;
    struct cached cache[CACHE_SETS][CACHE_WAYS]; /* each set from newest to oldest */
};

static void set_state(struct attempt *t, enum state next)
{
    CHECK((allowed[t->state] & 1U << next) != 0);
    t->state = next;
}

static uint64_t now_ms(const struct login_checker *c)
{
    return io_monotonic_us(c->options.io) / 1000;
}

/* --- the cache --- */

static struct secret_hash digest_of(const struct login_checker *c,
                                    const struct login_address *address,
                                    const struct login_secret *s)
{
    enum { HEAD_SIZE = SECRET_HASH_SIZE + sizeof *address + 2 };
    uint8_t text[HEAD_SIZE + LOGIN_SECRET_SIZE_MAX];
    memcpy(text, c->salt.bytes, SECRET_HASH_SIZE);
    memcpy(text + SECRET_HASH_SIZE, address, sizeof *address);
    bytes_put_u16(text + HEAD_SIZE - 2, (uint16_t)s->user.size);
    memcpy(text + HEAD_SIZE, s->user.data, s->user.size);
    memcpy(text + HEAD_SIZE + s->user.size, s->secret.data, s->secret.size);
    return secret_sha256(bytes_of(text, HEAD_SIZE + s->user.size + s->secret.size));
}

/* A client cannot choose a salted digest, so the time that a comparison takes tells it nothing. */
static bool is_same(const struct secret_hash *a, const struct secret_hash *b)
{
    return memcmp(a->bytes, b->bytes, SECRET_HASH_SIZE) == 0;
}

static struct cached *set_of(struct login_checker *c, const struct secret_hash *digest)
{
    return c->cache[bytes_get_u32(digest->bytes) % CACHE_SETS];
}

/* Returns the user id that is cached for this login digest, or 0 if the password is not known to be
 * correct. */
static uint64_t find_cached(struct login_checker *c, const struct access *a,
                            const struct secret_hash *digest)
{
    const struct cached *set = set_of(c, digest);
    for (size_t i = 0; i < CACHE_WAYS; i++) {
        if (set[i].user != 0 && is_same(&set[i].digest, digest)) {
            const struct access_user *u = access_user_by_id(a, set[i].user);
            return u != NULL && is_same(&u->verifier.stored_key, &set[i].stored_key) ? u->id : 0;
        }
    }
    return 0;
}

static void add_cached(const struct attempt *t)
{
    struct cached *set = set_of(t->checker, &t->digest);
    memmove(set + 1, set, (CACHE_WAYS - 1) * sizeof *set);
    set[0] = (struct cached){t->digest, t->verifier.stored_key, t->actor.user};
}

/* --- attempts --- */

static void free_attempt(struct login_checker *c, struct attempt *t)
{
    TAILQ_REMOVE(&c->attempts, t, entry);
    c->attempt_count--;
    access_unref(t->access);
    secret_wipe(t->text, sizeof t->text);
    mem_free(t);
}

static void work_hash(struct job *job)
{
    struct attempt *t = job->context;
    struct bytes secret = bytes_of(t->text + t->user_size, t->secret_size);
    if (t->access == NULL) {
        return;
    }
    t->correct = access_login_token(t->access, secret, &t->actor);
    if (!t->correct) {
        t->verifier = access_verifier(t->access, bytes_of(t->text, t->user_size), &t->actor);
        t->correct = scram_verifier_accepts(&t->verifier, secret);
    }
}

static void start_next(struct login_checker *c);

static void done_hash(struct job *job)
{
    struct attempt *t = job->context;
    struct login_checker *c = t->checker;
    set_state(t, t->correct ? ACCEPTED : REJECTED);
    if (t->correct && t->actor.token == 0) {
        add_cached(t);
    } else if (!t->correct && t->access != NULL) {
        const struct access_user *u = access_user_by_id(t->access, t->actor.user);
        login_throttle_failed(c->options.throttle, t->peer, t->interface,
                              u != NULL ? u->name : NULL);
    }
    c->options.ready(c->options.context);
    free_attempt(c, t);
    c->hashing = false;
    start_next(c);
}

static void start_next(struct login_checker *c)
{
    struct attempt *t = c->hashing ? NULL : TAILQ_FIRST(&c->attempts);
    while (t != NULL &&
           (t->state != QUEUED || login_throttle_wait_ms(c->options.throttle, t->peer) > 0)) {
        t = TAILQ_NEXT(t, entry);
    }
    if (t == NULL) {
        return;
    }
    set_state(t, HASHING);
    c->hashing = true;
    t->access = member_access(c->options.member);
    t->job = (struct job){.lane = LANE_POOL, .work = work_hash, .done = done_hash, .context = t};
    const struct member_host *host = member_host(c->options.member);
    host->submit(host->context, &t->job);
}

static void done_read(struct member_request *r, const struct member_reply *reply)
{
    struct attempt *t = (struct attempt *)r;
    t->current = reply->code == ERR_OK;
    set_state(t, QUEUED);
    start_next(t->checker);
}

static void begin_attempt(struct login_checker *c, const struct guard_request *r,
                          const struct login_secret *s, const struct secret_hash *digest)
{
    struct attempt *t = mem_zalloc(sizeof *t);
    t->checker = c;
    t->began_ms = now_ms(c);
    t->digest = *digest;
    t->address = login_address_of(r->peer);
    (void)snprintf(t->peer, sizeof t->peer, "%s", r->peer);
    t->interface = r->method == NULL ? "grpc" : "http";
    t->user_size = s->user.size;
    t->secret_size = s->secret.size;
    memcpy(t->text, s->user.data, s->user.size);
    memcpy(t->text + s->user.size, s->secret.data, s->secret.size);
    TAILQ_INSERT_TAIL(&c->attempts, t, entry);
    c->attempt_count++;
    t->request.done = done_read;
    member_read(c->options.member, false, 0, &t->request);
}

void login_checker_tick(struct login_checker *c)
{
    uint64_t now = now_ms(c);
    bool expired = false;
    struct attempt *t;
    TAILQ_FOREACH(t, &c->attempts, entry)
    {
        if (t->state == READING && now - t->began_ms >= READ_MS_MAX) {
            member_cancel(c->options.member, &t->request);
            set_state(t, QUEUED);
        } else if (t->state == QUEUED && now - t->began_ms >= LOGIN_WAIT_MS_MAX) {
            set_state(t, THROTTLED);
            expired = true;
        }
    }
    if (expired) {
        c->options.ready(c->options.context);
    }
    struct attempt *next = NULL;
    for (t = TAILQ_FIRST(&c->attempts); t != NULL; t = next) {
        next = TAILQ_NEXT(t, entry);
        if (t->state == THROTTLED) {
            free_attempt(c, t);
        }
    }
    start_next(c);
}

/* --- requests --- */

static enum guard_verdict refuse_unconfirmed(struct err *why)
{
    (void)err_set(
        why, ERR_UNAVAILABLE,
        "this node does not know the login, but lags or has no contact with the "
        "leader and may have missed a new user, password or token; retry, or use another node");
    return GUARD_UNAVAILABLE;
}

static enum guard_verdict refuse(const struct login_checker *c, const struct guard_request *r,
                                 struct err *why, enum guard_verdict verdict)
{
    if (member_is_cut_off(c->options.member)) {
        return refuse_unconfirmed(why);
    }
    (void)err_set(why, ERR_PERMISSION, "%s",
                  verdict == GUARD_THROTTLED ? LOGIN_THROTTLED_TEXT
                                             : "login failed: wrong user, password or token");
    return verdict == GUARD_THROTTLED && r->pass->batch ? GUARD_UNAVAILABLE : verdict;
}

static enum guard_verdict refuse_attempt(const struct guard_request *r, const struct attempt *t,
                                         struct err *why)
{
    if (t->state == THROTTLED) {
        return refuse(t->checker, r, why, GUARD_THROTTLED);
    }
    if (r->pass->batch && (!t->current || t->access == NULL)) {
        return refuse_unconfirmed(why);
    }
    return refuse(t->checker, r, why, GUARD_UNAUTHENTICATED);
}

/* Returns the login attempt with this digest, or NULL. Adds the number of attempts from 'address'
 * to *count. */
static const struct attempt *find_attempt(const struct login_checker *c,
                                          const struct login_address *address,
                                          const struct secret_hash *digest, size_t *count)
{
    const struct attempt *found = NULL;
    const struct attempt *t;
    TAILQ_FOREACH(t, &c->attempts, entry)
    {
        if (memcmp(&t->address, address, sizeof *address) == 0) {
            ++*count;
            if (is_same(&t->digest, digest)) {
                found = t;
            }
        }
    }
    return found;
}

static enum guard_verdict check_password(struct login_checker *c, const struct access *a,
                                         const struct guard_request *r,
                                         const struct login_secret *s, struct err *why)
{
    struct login_address address = login_address_of(r->peer);
    struct secret_hash digest = digest_of(c, &address, s);
    uint64_t user = find_cached(c, a, &digest);
    uint64_t login = bytes_get_u64(digest.bytes) | 1;
    size_t count = 0;
    const struct attempt *t =
        user != 0 && *r->login == login ? NULL : find_attempt(c, &address, &digest, &count);
    bool crowded = count >= LOGIN_ATTEMPTS_OF_ADDRESS;
    if (user != 0 && (!crowded || (t != NULL && t->state == ACCEPTED))) {
        r->pass->actor = (struct actor){.user = user};
        *r->login = login;
        return GUARD_ADMIT;
    }
    if (t != NULL && t->state <= HASHING) {
        return GUARD_WAIT;
    }
    /* The attempt has ended. If it was accepted, the password or token has changed since. */
    if (t != NULL) {
        return refuse_attempt(r, t, why);
    }
    if (crowded || c->attempt_count >= LOGIN_ATTEMPTS_MAX) {
        return refuse(c, r, why, GUARD_THROTTLED);
    }
    begin_attempt(c, r, s, &digest);
    return GUARD_WAIT;
}

enum guard_verdict login_checker_ask(struct login_checker *c, const struct access *a,
                                     const struct guard_request *r, struct err *why)
{
    struct login_secret s;
    struct actor actor;
    enum guard_verdict verdict = GUARD_ADMIT;
    if (login_secret_read(r, &s, why) != ERR_OK) {
        verdict = GUARD_UNAUTHENTICATED;
    } else if (s.secret.size == SECRET_TOKEN_SIZE - 1 && access_login_token(a, s.secret, &actor)) {
        r->pass->actor = actor;
        if (*r->login == 0) {
            *r->login = LOGIN_WITHOUT_PASSWORD;
        }
    } else {
        verdict = check_password(c, a, r, &s, why);
    }
    login_secret_deinit(&s);
    return verdict;
}

enum guard_verdict login_checker_certify(struct login_checker *c, const struct access *a,
                                         const struct guard_request *r, struct err *why)
{
    if (r->certified_name == NULL) {
        (void)err_set(why, ERR_PERMISSION,
                      "login required: this port needs TLS and a client certificate whose common "
                      "name is a user; see 'tidemark cert create --client'");
        return GUARD_UNAUTHENTICATED;
    }
    const struct access_user *user = access_find_user(a, bytes_str(r->certified_name));
    if (user != NULL) {
        r->pass->actor = (struct actor){.user = user->id};
        *r->login = LOGIN_WITHOUT_PASSWORD;
        return GUARD_ADMIT;
    }
    if (member_is_cut_off(c->options.member)) {
        return refuse_unconfirmed(why);
    }
    login_throttle_failed(c->options.throttle, r->peer, "grpc", NULL);
    (void)err_set(
        why, ERR_PERMISSION,
        "login failed: the certificate names the user \"%s\", who does not exist; create that user",
        r->certified_name);
    return GUARD_UNAUTHENTICATED;
}

/* --- opening and closing --- */

struct login_checker *login_checker_open(const struct login_checker_options *options)
{
    struct login_checker *c = mem_zalloc(sizeof *c);
    c->options = *options;
    secret_random(c->salt.bytes, sizeof c->salt.bytes);
    TAILQ_INIT(&c->attempts);
    return c;
}

void login_checker_close(struct login_checker *c)
{
    if (c == NULL) {
        return;
    }
    CHECK(!c->hashing);
    struct attempt *next = NULL;
    for (struct attempt *t = TAILQ_FIRST(&c->attempts); t != NULL; t = next) {
        next = TAILQ_NEXT(t, entry);
        if (t->state == READING) {
            member_cancel(c->options.member, &t->request);
        }
        free_attempt(c, t);
    }
    mem_free(c);
}
