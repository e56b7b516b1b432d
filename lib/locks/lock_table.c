/* SPDX-License-Identifier: Apache-2.0 */
/* Grants, queues and releases locks.
 *
 * A request takes its locks in order, and waits in at most one queue at a time. When its wait
 * ends, the owner moves to the 'ready' list. continue_ready() then resumes the request, so that
 * serving a queue never recurses. */
#include "locks/lock_table.h"

#include "base/check.h"
#include "base/mem.h"
#include "locks/lock_table_state.h"

enum { RELEASE_SLOTS = 1 << 16, SPACE_BITS = 8 };

struct lock_table {
    struct lock_table_options options;
    struct lock_map objects;
    struct lock_map holds;
    struct lock_map owners;
    struct table_owners all;
    struct table_owners ready; /* owners whose wait has ended and whose request must be resumed */
    size_t requested_count;    /* locks in open requests */
    uint64_t search_count;
    struct lock_table_stats stats;
    uint64_t floor;
    uint64_t *released; /* the highest log index of a release, by hash of object and mode */
};

static uint64_t higher(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* --- owners, objects and holds --- */

static struct table_owner *find_owner(const struct lock_table *t, struct lock_owner id)
{
    return lock_map_find(&t->owners, (struct lock_map_key){id.lease, id.session});
}

static struct table_owner *add_owner(struct lock_table *t, struct lock_owner id)
{
    struct table_owner *o = mem_zalloc(sizeof *o);
    o->id = id;
    lock_map_add(&t->owners, &o->entry, (struct lock_map_key){id.lease, id.session});
    TAILQ_INSERT_TAIL(&t->all, o, of_table);
    return o;
}

static void drop_owner_if_idle(struct lock_table *t, struct table_owner *o)
{
    if (LIST_EMPTY(&o->holds) && o->request.locks == NULL) {
        lock_map_remove(&t->owners, &o->entry);
        TAILQ_REMOVE(&t->all, o, of_table);
        mem_free(o);
    }
}

static struct lock_map_key object_key(struct lock lock)
{
    return (struct lock_map_key){(uint64_t)lock.scope << SPACE_BITS | lock.space, lock.key};
}

static struct lock lock_on(const struct table_object *x, unsigned mode)
{
    struct lock_map_key key = x->entry.key;
    return (struct lock){key.low, (uint32_t)(key.high >> SPACE_BITS), (uint8_t)key.high,
                         (uint8_t)mode};
}

static struct table_object *add_object(struct lock_table *t, struct lock lock)
{
    struct table_object *x = mem_zalloc(sizeof *x);
    TAILQ_INIT(&x->queue);
    lock_map_add(&t->objects, &x->entry, object_key(lock));
    return x;
}

static struct lock_map_key hold_key(const struct table_object *x, const struct table_owner *o)
{
    return (struct lock_map_key){(uintptr_t)x, (uintptr_t)o};
}

static unsigned modes_held(const struct lock_table *t, const struct table_object *x,
                           const struct table_owner *o)
{
    const struct table_hold *hold = lock_map_find(&t->holds, hold_key(x, o));
    return hold != NULL ? hold->modes : 0;
}

/* Returns the modes held on 'x', not counting one owner that holds the modes 'own'. */
static unsigned modes_of_others(const struct table_object *x, unsigned own)
{
    unsigned modes = 0;
    for (unsigned mode = 0; mode < LOCK_MODE_COUNT; mode++) {
        modes |= x->holder_counts[mode] > (own >> mode & 1) ? 1U << mode : 0;
    }
    return modes;
}

static void add_mode(struct lock_table *t, struct table_object *x, struct table_owner *o,
                     unsigned mode)
{
    struct table_hold *hold = lock_map_find(&t->holds, hold_key(x, o));
    if (hold == NULL) {
        hold = mem_alloc(sizeof *hold);
        *hold = (struct table_hold){.object = x, .owner = o};
        lock_map_add(&t->holds, &hold->entry, hold_key(x, o));
        LIST_INSERT_HEAD(&x->holds, hold, of_object);
        LIST_INSERT_HEAD(&o->holds, hold, of_owner);
    }
    CHECK((hold->modes & 1U << mode) == 0);
    hold->modes |= 1U << mode;
    x->holder_counts[mode]++;
    t->stats.held_count++;
}

/* --- the index of a grant --- */

static uint64_t *release_slot(const struct lock_table *t, struct lock lock, unsigned mode)
{
    return &t->released[(lock_map_hash(&t->objects, object_key(lock)) + mode) % RELEASE_SLOTS];
}

static uint64_t index_of_grant(const struct lock_table *t, struct lock lock)
{
    unsigned modes = lock_conflicts(lock.mode) & lock_modes_of(lock.space);
    uint64_t index = 0;
    for (unsigned mode = 0; mode < LOCK_MODE_COUNT; mode++) {
        if ((modes & 1U << mode) != 0) {
            index = higher(index, *release_slot(t, lock, mode));
        }
    }
    return index;
}

/* --- queues --- */

/* Grants the next lock of the owner's request. 'takes' is false if the owner already holds it. */
static void grant(struct lock_table *t, struct table_object *x, struct table_owner *o, bool takes)
{
    struct table_request *r = &o->request;
    struct lock lock = r->locks[r->position];
    if (takes) {
        add_mode(t, x, o, lock.mode);
    }
    r->index = higher(r->index, index_of_grant(t, lock));
    r->granted[r->position] = true;
    r->taken[r->position++] = takes;
}

static void leave_queue(struct lock_table *t, struct table_owner *o)
{
    TAILQ_REMOVE(&o->awaited->queue, o, in_queue);
    o->awaited = NULL;
    t->stats.waiting_count--;
}

/* Grants what the queue now allows. The object may be freed. */
static void serve_queue(struct lock_table *t, struct table_object *x)
{
    unsigned before = 0;
    for (struct table_owner *o = TAILQ_FIRST(&x->queue), *next; o != NULL; o = next) {
        next = TAILQ_NEXT(o, in_queue);
        unsigned conflicts = lock_conflicts(o->mode);
        if ((!o->passes && (conflicts & before) != 0) ||
            (conflicts & modes_of_others(x, modes_held(t, x, o))) != 0) {
            before |= 1U << o->mode;
            continue;
        }
        leave_queue(t, o);
        grant(t, x, o, true);
        TAILQ_INSERT_TAIL(&t->ready, o, in_queue);
    }
    if (LIST_EMPTY(&x->holds)) {
        CHECK(TAILQ_EMPTY(&x->queue));
        lock_map_remove(&t->objects, &x->entry);
        mem_free(x);
    }
}

static void remove_modes(struct lock_table *t, struct table_hold *hold, unsigned modes)
{
    struct table_object *x = hold->object;
    for (unsigned mode = 0; mode < LOCK_MODE_COUNT; mode++) {
        if ((hold->modes & modes & 1U << mode) != 0) {
            x->holder_counts[mode]--;
            t->stats.held_count--;
        }
    }
    hold->modes &= ~modes;
    if (hold->modes == 0) {
        lock_map_remove(&t->holds, &hold->entry);
        LIST_REMOVE(hold, of_object);
        LIST_REMOVE(hold, of_owner);
        mem_free(hold);
    }
    serve_queue(t, x);
}

static void remove_lock(struct lock_table *t, struct table_owner *o, struct lock lock)
{
    const struct table_object *x = lock_map_find(&t->objects, object_key(lock));
    struct table_hold *hold = lock_map_find(&t->holds, hold_key(x, o));
    if (hold != NULL) {
        remove_modes(t, hold, 1U << lock.mode);
    }
}

/* Whether an owner that holds the modes 'own' must wait for 'mode'. Sets *behind to the first
 * waiter that the owner blocks, before which it must be queued, or to NULL for the end of the
 * queue. */
static bool must_wait(const struct table_object *x, unsigned own, unsigned mode,
                      struct table_owner **behind)
{
    unsigned modes = modes_of_others(x, own);
    struct table_owner *o = TAILQ_FIRST(&x->queue);
    for (; o != NULL && (lock_conflicts(o->mode) & own) == 0; o = TAILQ_NEXT(o, in_queue)) {
        modes |= 1U << o->mode;
    }
    *behind = o;
    return (lock_conflicts(mode) & modes) != 0;
}

/* Queues the owner for its next lock. Returns false if that causes a deadlock. */
static bool join_queue(struct lock_table *t, struct table_object *x, struct table_owner *o,
                       struct table_owner *behind)
{
    o->awaited = x;
    o->mode = o->request.locks[o->request.position].mode;
    o->passes = false;
    if (behind != NULL) {
        TAILQ_INSERT_BEFORE(behind, o, in_queue);
    } else {
        TAILQ_INSERT_TAIL(&x->queue, o, in_queue);
    }
    t->stats.waiting_count++;
    t->stats.waits++;
    if (LIST_EMPTY(&o->holds)) {
        return true; /* an owner without locks cannot close a cycle */
    }
    if (lock_cycles_is_deadlocked(o, ++t->search_count)) {
        t->stats.deadlocks++;
        return false;
    }
    struct table_owner *passer;
    while (o->awaited != NULL && (passer = lock_cycles_find_passer(o, ++t->search_count)) != NULL) {
        passer->passes = true;
        serve_queue(t, passer->awaited);
    }
    return true;
}

/* --- requests --- */

static void close_request(struct lock_table *t, struct table_owner *o)
{
    t->requested_count -= o->request.count;
    mem_free(o->request.locks);
    o->request = (struct table_request){0};
}

/* Releases the locks that the open request has taken. The owner must not be in the 'ready' list. */
static void undo_request(struct lock_table *t, struct table_owner *o)
{
    const struct table_request *r = &o->request;
    struct table_object *x = o->awaited;
    if (x != NULL) {
        leave_queue(t, o);
        serve_queue(t, x);
    }
    for (size_t i = 0; i < r->position; i++) {
        if (r->taken[i]) {
            remove_lock(t, o, r->locks[i]);
        }
    }
    close_request(t, o);
}

static void finish_request(struct lock_table *t, struct table_owner *o, enum lock_outcome outcome)
{
    const struct table_request *r = &o->request;
    struct lock_answer answer = {.owner = o->id, .token = r->token, .response.outcome = outcome};
    if (outcome == LOCK_GRANTED) {
        answer.response.index = higher(r->index, t->floor);
        answer.granted = r->granted;
        answer.granted_count = r->policy == LOCK_SKIP ? r->count : 0;
    } else {
        answer.response.position = r->position;
    }
    t->options.answer(t->options.context, &answer);
    (outcome == LOCK_GRANTED ? close_request : undo_request)(t, o);
    drop_owner_if_idle(t, o);
}

static void continue_request(struct lock_table *t, struct table_owner *o)
{
    struct table_request *r = &o->request;
    while (r->position < r->count) {
        struct lock lock = r->locks[r->position];
        struct table_object *x = lock_map_find(&t->objects, object_key(lock));
        if (x == NULL) {
            x = add_object(t, lock);
        }
        unsigned own = modes_held(t, x, o);
        bool is_new = (own & 1U << lock.mode) == 0;
        struct table_owner *behind = NULL;
        if (!is_new || !must_wait(x, own, lock.mode, &behind)) {
            grant(t, x, o, is_new);
        } else if (r->policy == LOCK_SKIP) {
            r->position++;
        } else {
            if (r->policy == LOCK_NOWAIT || !join_queue(t, x, o, behind)) {
                finish_request(t, o, r->policy == LOCK_NOWAIT ? LOCK_BUSY : LOCK_DEADLOCK);
            }
            return;
        }
    }
    finish_request(t, o, LOCK_GRANTED);
}

/* Resumes the requests whose wait has ended. Public functions call it after they change any
 * lock. */
static void continue_ready(struct lock_table *t)
{
    struct table_owner *o;
    while ((o = TAILQ_FIRST(&t->ready)) != NULL) {
        TAILQ_REMOVE(&t->ready, o, in_queue);
        continue_request(t, o);
    }
}

/* Removes all owners, or the owners of 'lease'. They leave their queues first, so that none is
 * granted a lock that another one releases. The 'ready' list must be empty. */
static void remove_owners(struct lock_table *t, bool all, uint64_t lease)
{
    struct table_owner *o;
    TAILQ_FOREACH(o, &t->all, of_table)
    {
        if (o->awaited != NULL && (all || o->id.lease == lease)) {
            leave_queue(t, o);
        }
    }
    o = TAILQ_FIRST(&t->all);
    for (struct table_owner *next; o != NULL; o = next) {
        next = TAILQ_NEXT(o, of_table);
        if (all || o->id.lease == lease) {
            close_request(t, o);
            for (struct table_hold *hold = LIST_FIRST(&o->holds), *more; hold != NULL;
                 hold = more) {
                more = LIST_NEXT(hold, of_owner);
                remove_modes(t, hold, hold->modes);
            }
            drop_owner_if_idle(t, o);
        } else if (o->awaited != NULL) {
            serve_queue(t, o->awaited); /* an earlier waiter may have left */
        }
    }
}

/* --- the interface --- */

struct lock_table *lock_table_open(const struct lock_table_options *options)
{
    struct lock_table *t = mem_zalloc(sizeof *t);
    t->options = *options;
    t->options.count_max = options->count_max != 0 ? options->count_max : LOCK_LIMIT_CLUSTER;
    t->objects.seed = options->seed;
    TAILQ_INIT(&t->all);
    TAILQ_INIT(&t->ready);
    t->released = mem_array(RELEASE_SLOTS, sizeof *t->released);
    return t;
}

void lock_table_close(struct lock_table *t)
{
    if (t == NULL) {
        return;
    }
    remove_owners(t, true, 0);
    CHECK(t->requested_count == 0);
    lock_map_deinit(&t->objects);
    lock_map_deinit(&t->holds);
    lock_map_deinit(&t->owners);
    mem_free(t->released);
    mem_free(t);
}

void lock_table_acquire(struct lock_table *t, struct lock_owner owner, uint64_t token,
                        const struct lock_request *request)
{
    size_t count = request->count;
    CHECK(count <= LOCK_LIMIT_REQUEST);
    lock_table_cancel(t, owner);
    if (t->stats.held_count + t->requested_count + count > t->options.count_max) {
        t->options.answer(
            t->options.context,
            &(struct lock_answer){.owner = owner, .token = token, .response.outcome = LOCK_FULL});
        return;
    }
    struct table_owner *o = find_owner(t, owner);
    if (o == NULL) {
        o = add_owner(t, owner);
    }
    struct lock *locks = mem_array(count + 1, sizeof *locks + 2 * sizeof(bool));
    for (size_t i = 0; i < count; i++) {
        CHECK(lock_is_valid(request->locks[i]));
        locks[i] = request->locks[i];
    }
    bool *granted = (bool *)(locks + count);
    o->request = (struct table_request){locks, granted,         granted + count, count,
                                        0,     request->policy, token,           0};
    t->requested_count += count;
    continue_request(t, o);
    continue_ready(t);
}

void lock_table_cancel(struct lock_table *t, struct lock_owner owner)
{
    struct table_owner *o = find_owner(t, owner);
    if (o != NULL && o->request.locks != NULL) {
        undo_request(t, o);
        drop_owner_if_idle(t, o);
        continue_ready(t);
    }
}

void lock_table_release(struct lock_table *t, struct lock_owner owner, struct lock lock,
                        uint64_t index)
{
    CHECK(lock_is_valid(lock));
    lock_table_cancel(t, owner);
    struct table_owner *o = find_owner(t, owner);
    if (o == NULL) {
        return;
    }
    uint64_t *slot = release_slot(t, lock, lock.mode);
    *slot = higher(*slot, index);
    remove_lock(t, o, lock);
    drop_owner_if_idle(t, o);
    continue_ready(t);
}

void lock_table_end_lease(struct lock_table *t, uint64_t lease, uint64_t index)
{
    lock_table_raise_floor(t, index);
    remove_owners(t, false, lease);
    continue_ready(t);
}

void lock_table_raise_floor(struct lock_table *t, uint64_t index)
{
    t->floor = higher(t->floor, index);
}

/* --- listing and statistics --- */

static void visit_hold(const struct table_hold *hold, lock_visitor *visit, void *context)
{
    for (unsigned mode = 0; mode < LOCK_MODE_COUNT; mode++) {
        if ((hold->modes & 1U << mode) != 0) {
            visit(context,
                  &(struct lock_listing){hold->owner->id, lock_on(hold->object, mode), true});
        }
    }
}

static void visit_wait(const struct table_owner *o, lock_visitor *visit, void *context)
{
    visit(context, &(struct lock_listing){o->id, lock_on(o->awaited, o->mode), false});
}

void lock_table_list(const struct lock_table *t, lock_visitor *visit, void *context)
{
    const struct table_owner *o;
    TAILQ_FOREACH(o, &t->all, of_table)
    {
        const struct table_hold *hold;
        LIST_FOREACH(hold, &o->holds, of_owner)
        {
            visit_hold(hold, visit, context);
        }
        if (o->awaited != NULL) {
            visit_wait(o, visit, context);
        }
    }
}

void lock_table_list_rivals(const struct lock_table *t, struct lock_owner owner, struct lock lock,
                            lock_visitor *visit, void *context)
{
    const struct table_object *x = lock_map_find(&t->objects, object_key(lock));
    const struct table_owner *self = find_owner(t, owner);
    unsigned own = modes_held(t, x, self);
    struct table_owner *o = NULL;
    if (x == NULL || (own & 1U << lock.mode) != 0 || !must_wait(x, own, lock.mode, &o)) {
        return;
    }
    const struct table_hold *hold;
    LIST_FOREACH(hold, &x->holds, of_object)
    {
        if (hold->owner != self) {
            visit_hold(hold, visit, context);
        }
    }
    TAILQ_FOREACH(o, &x->queue, in_queue)
    {
        visit_wait(o, visit, context);
    }
}

struct lock_table_stats lock_table_stats(const struct lock_table *t)
{
    return t->stats;
}
