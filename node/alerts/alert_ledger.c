/* SPDX-License-Identifier: Apache-2.0 */
/* Moves alerts through their phases, and tracks which are stored and delivered. */
#include "node/alerts/alert_ledger.h"

#include <stdlib.h>

#include "base/hash.h"

enum { VERSION = 1, ORIGIN_KEY = 1 };

static const bool may_move[ALERT_GONE + 1][ALERT_GONE + 1] = {
    [ALERT_PENDING] = {[ALERT_FIRING] = true, [ALERT_GONE] = true},
    [ALERT_FIRING] = {[ALERT_RESOLVED] = true},
    [ALERT_RESOLVED] = {[ALERT_GONE] = true},
};

const char *alert_phase_name(enum alert_phase phase)
{
    static const char *const names[] = {"pending", "firing", "resolved", "gone"};
    return names[phase];
}

static void replace(struct bytes *owned, struct bytes text)
{
    if (!bytes_equal(*owned, text)) {
        mem_free((void *)(uintptr_t)owned->data);
        *owned = bytes_of(text.size > 0 ? mem_dup(text.data, text.size) : NULL, text.size);
    }
}

static void unref(struct alert *a)
{
    if (--a->references == 0) {
        replace(&a->labels, bytes_str(""));
        replace(&a->annotations, bytes_str(""));
        mem_free(a->receivers);
        mem_free(a);
    }
}

static size_t size_of(const struct alert *a)
{
    return sizeof *a + a->labels.size + a->annotations.size;
}

static size_t *total_of(struct alert_ledger *l, const struct alert *a)
{
    return a->phase == ALERT_RESOLVED ? &l->resolved_size : &l->active_size;
}

static void mark_changed(struct alert_ledger *l, struct alert *a)
{
    if (!a->is_changed) {
        a->is_changed = true;
        a->references++;
        TAILQ_INSERT_TAIL(&l->changes, a, change);
    }
}

static void move(struct alert_ledger *l, struct alert *a, enum alert_phase to, int64_t now_ms)
{
    CHECK(may_move[a->phase][to]);
    mark_changed(l, a);
    *total_of(l, a) -= size_of(a);
    a->phase = to;
    if (to == ALERT_GONE) {
        TAILQ_REMOVE(&l->alerts, a, entry);
        a->references--; /* the list of changes holds another */
        return;
    }
    *total_of(l, a) += size_of(a);
    l->has_moves = true;
    if (to == ALERT_FIRING) {
        a->fired_ms = now_ms;
    } else {
        a->missing_ms = now_ms;
        a->resolved_ms = now_ms > a->fired_ms ? now_ms : a->fired_ms;
    }
}

static enum alert_phase end_of(const struct alert *a)
{
    return a->phase == ALERT_FIRING ? ALERT_RESOLVED : ALERT_GONE;
}

static struct alert *new_alert(const struct alert_ledger *l)
{
    struct alert *a = mem_zalloc(sizeof *a + (l->receivers->count * sizeof a->deliveries[0]));
    a->references = 1;
    return a;
}

static void insert(struct alert_ledger *l, struct alert *a)
{
    CHECK(a->id > l->last_id);
    l->last_id = a->id;
    a->fingerprint = hash64(a->labels);
    *total_of(l, a) += size_of(a);
    TAILQ_INSERT_TAIL(&l->alerts, a, entry);
}

/* A URL stays with a firing alert, so that it learns of its end. */
static void address(const struct alert_ledger *l, struct alert *a, uint32_t urls)
{
    struct bytes unknown;
    a->urls = a->phase == ALERT_PENDING ? 0 : a->urls;
    a->urls |= receivers_select(l->receivers, a->receivers, &unknown) | urls;
    a->lacks_receiver = unknown.size > 0;
}

bool alert_is_delivered(const struct alert_ledger *l, const struct alert *a)
{
    for (size_t i = 0; i < l->receivers->count; i++) {
        if ((a->urls & 1U << i) != 0 && a->deliveries[i].phase < a->phase) {
            return false;
        }
    }
    return !a->lacks_receiver;
}

/* A repeat would end the alert of another sender that has the same labels. */
bool alert_repeats_end(const struct alert_ledger *l, const struct alert *a, size_t url,
                       int64_t now_ms)
{
    return a->phase == ALERT_RESOLVED && a->origin.id != 0 && !a->origin.is_shared &&
           !l->receivers->urls[url].is_webhook &&
           (a->urls & ~a->superseded_urls & 1U << url) != 0 &&
           now_ms - a->missing_ms < ALERT_END_REPEAT_MS;
}

/* Returns the position of the first alert whose labels do not sort before these. */
static size_t place_of(const struct alert_set *set, struct bytes labels)
{
    size_t low = 0;
    for (size_t high = set->count; low < high;) {
        size_t middle = low + ((high - low) / 2);
        if (bytes_compare(set->items[middle]->labels, labels) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

const struct alert *alert_set_find(const struct alert_set *set, struct bytes labels)
{
    size_t at = place_of(set, labels);
    return at < set->count && bytes_equal(set->items[at]->labels, labels) ? set->items[at] : NULL;
}

void alert_ledger_init(struct alert_ledger *l, const struct receivers *receivers)
{
    *l = (struct alert_ledger){.receivers = receivers, .speed = 1};
    TAILQ_INIT(&l->alerts);
    TAILQ_INIT(&l->changes);
}

void alert_ledger_clear(struct alert_ledger *l)
{
    for (struct alert *a = TAILQ_FIRST(&l->changes), *next; a != NULL; a = next) {
        next = TAILQ_NEXT(a, change);
        unref(a);
    }
    for (struct alert *a = TAILQ_FIRST(&l->alerts), *next; a != NULL; a = next) {
        next = TAILQ_NEXT(a, entry);
        a->phase = ALERT_GONE;
        unref(a);
    }
    TAILQ_INIT(&l->alerts);
    TAILQ_INIT(&l->changes);
    l->last_id = l->active_size = l->resolved_size = 0;
}

/* --- the stored form --- */

void alert_encode(const struct alert_ledger *l, const struct alert *a, struct buf *out)
{
    const int64_t times[] = {a->every_ms, a->since_ms, a->fired_ms, a->resolved_ms, a->missing_ms};
    buf_put_u8(out, VERSION);
    buf_put_u8(out, (uint8_t)a->phase);
    buf_put_u64(out, a->id);
    buf_put_u64(out, a->source);
    buf_put_u64(out, metric_value_bits(a->value));
    for (size_t i = 0; i < SQL_COUNT(times); i++) {
        buf_put_u64(out, (uint64_t)times[i]);
    }
    buf_put_str(out, a->receivers);
    buf_put_blob(out, a->labels);
    buf_put_blob(out, a->annotations);
    if (a->origin.id != 0) {
        buf_put_u64(out, ORIGIN_KEY);
        buf_put_u8(out, a->origin.is_shared ? 1 : 0);
        buf_put_u64(out, a->origin.id);
    }
    for (size_t i = 0; i < l->receivers->count; i++) {
        if ((a->urls & 1U << i) != 0) {
            buf_put_u64(out, l->receivers->urls[i].key);
            buf_put_u8(out, (uint8_t)a->deliveries[i].phase);
            buf_put_u64(out, (uint64_t)a->deliveries[i].time_ms);
        }
    }
}

static enum alert_phase read_phase(struct cursor *in)
{
    uint8_t phase = cursor_u8(in);
    in->bad |= phase >= ALERT_GONE;
    return in->bad ? ALERT_PENDING : (enum alert_phase)phase;
}

static void read_delivery(const struct alert_ledger *l, struct cursor *in, struct alert *a)
{
    uint64_t key = cursor_u64(in);
    if (key == ORIGIN_KEY) {
        a->origin.is_shared = cursor_u8(in) != 0;
        a->origin.id = cursor_u64(in);
        return;
    }
    struct alert_delivery d = {.phase = read_phase(in)};
    d.time_ms = (int64_t)cursor_u64(in);
    for (size_t i = 0; i < l->receivers->count; i++) {
        if (l->receivers->urls[i].key == key) {
            a->urls |= 1U << i;
            a->deliveries[i] = d;
        }
    }
}

static struct alert *decode(const struct alert_ledger *l, struct bytes encoded)
{
    struct alert *a = new_alert(l);
    struct cursor in = cursor_of(encoded);
    int64_t *const times[] = {&a->every_ms, &a->since_ms, &a->fired_ms, &a->resolved_ms,
                              &a->missing_ms};
    uint8_t version = cursor_u8(&in);
    a->phase = a->released = read_phase(&in);
    a->id = cursor_u64(&in);
    a->source = cursor_u64(&in);
    a->value = metric_value_of(cursor_u64(&in));
    for (size_t i = 0; i < SQL_COUNT(times); i++) {
        *times[i] = (int64_t)cursor_u64(&in);
    }
    struct bytes names = cursor_blob(&in);
    a->receivers =
        mem_format("%.*s", (int)names.size, names.size > 0 ? (const char *)names.data : "");
    replace(&a->labels, labels_read(&in));
    replace(&a->annotations, labels_read(&in));
    while (in.size > 0 && !in.bad) {
        read_delivery(l, &in, a);
    }
    if (in.bad || version != VERSION || a->id <= l->last_id) {
        unref(a);
        return NULL;
    }
    address(l, a, 0);
    return a;
}

/* An older alert with equal labels ends. Its end was in a batch that was not stored. */
static void adopt(struct alert_ledger *l, struct alert_set *set, struct alert *a, int64_t now_ms)
{
    size_t at = place_of(set, a->labels);
    if (at < set->count && bytes_equal(set->items[at]->labels, a->labels)) {
        move(l, set->items[at], end_of(set->items[at]), now_ms);
    } else {
        set->items =
            (struct alert **)mem_resize((void *)set->items, (set->count + 1) * sizeof(void *));
        memmove((void *)(set->items + at + 1), (void *)(set->items + at),
                (set->count - at) * sizeof(void *));
        set->count++;
    }
    set->items[at] = a;
}

bool alert_ledger_load(struct alert_ledger *l, struct bytes stored, int64_t now_ms,
                       struct alert_set *(*find)(void *owner, uint64_t source), void *owner)
{
    bool is_intact = true;
    for (struct cursor in = cursor_of(stored); in.size > 0 && !in.bad;) {
        struct alert *a = decode(l, cursor_blob(&in));
        if (a == NULL) {
            is_intact = false;
            continue;
        }
        insert(l, a);
        struct alert_set *set = a->phase != ALERT_RESOLVED ? find(owner, a->source) : NULL;
        if (set != NULL) {
            adopt(l, set, a, now_ms);
        } else if (a->phase != ALERT_RESOLVED) {
            move(l, a, end_of(a), now_ms);
        }
    }
    l->release_count++;
    l->has_moves = true;
    return is_intact;
}

/* --- runs --- */

bool alert_ledger_fits(const struct alert_ledger *l, const struct alert_set *set,
                       const struct sightings *seen)
{
    size_t before = 0;
    size_t after = seen->size + (seen->count * (sizeof(struct alert) - sizeof(struct sighting)));
    for (size_t i = 0; i < set->count; i++) {
        before += set->items[i]->missing_ms == 0 ? size_of(set->items[i]) : 0;
    }
    return after == 0 ||
           (after <= before && l->active_size <= 2 * (size_t)ALERTS_ACTIVE_SIZE_MAX) ||
           l->active_size - before + after <= ALERTS_ACTIVE_SIZE_MAX;
}

/* What the new alerts of a result may still take. */
struct room {
    const struct alert_set *set;
    size_t count, size;
};

static size_t size_of_sighting(const struct sighting *s)
{
    return sizeof(struct alert) + s->labels.size + s->detail.size;
}

static bool take_room(void *room, const struct sighting *s)
{
    struct room *r = room;
    if (alert_set_find(r->set, s->labels) != NULL) {
        return true;
    }
    if (r->count == 0 || r->size < size_of_sighting(s)) {
        return false;
    }
    r->count--;
    r->size -= size_of_sighting(s);
    return true;
}

size_t alert_ledger_trim(const struct alert_ledger *l, const struct alert_set *set,
                         struct sightings *seen, bool is_partial, size_t count_max)
{
    size_t count = is_partial ? set->count : 0;
    size_t size = l->active_size;
    for (size_t i = 0; !is_partial && i < set->count; i++) {
        size -= set->items[i]->missing_ms == 0 ? size_of(set->items[i]) : 0;
    }
    for (size_t i = 0; !is_partial && i < seen->count; i++) {
        if (alert_set_find(set, seen->items[i].labels) != NULL) {
            count++;
            size += size_of_sighting(&seen->items[i]);
        }
    }
    struct room room = {set, count < count_max ? count_max - count : 0,
                        size < ALERTS_ACTIVE_SIZE_MAX ? ALERTS_ACTIVE_SIZE_MAX - size : 0};
    return sightings_filter(seen, take_room, &room);
}

static void announce_and_move(struct alert_ledger *l, struct alert *a,
                              const struct alert_source *source, enum alert_phase to,
                              int64_t now_ms)
{
    if (source->moves != NULL) {
        source->moves(source->owner, a, to);
    }
    move(l, a, to, now_ms);
}

/* The alert goes on with the timer of its predecessor, and looks to receivers as that did. */
static void advance_pending(struct alert_ledger *l, struct alert *a,
                            const struct alert_source *source, int64_t now_ms)
{
    const struct alert *old = source->find_predecessor != NULL
                                  ? source->find_predecessor(source->owner, a->labels)
                                  : NULL;
    if (old != NULL && old->since_ms < a->since_ms) {
        a->since_ms = old->since_ms;
        mark_changed(l, a);
    }
    if (now_ms - a->since_ms >= source->for_ms) {
        bool has_fired = old != NULL && old->phase == ALERT_FIRING;
        a->origin = has_fired ? old->origin : source->origin;
        announce_and_move(l, a, source, ALERT_FIRING, has_fired ? old->fired_ms : now_ms);
    }
}

/* 'a' is NULL for labels that are new. */
static struct alert *see(struct alert_ledger *l, struct alert *a, const struct alert_source *source,
                         const struct sighting *s, int64_t now_ms)
{
    if (a == NULL) {
        a = new_alert(l);
        a->id = l->last_id + 1;
        a->source = source->id;
        a->since_ms = now_ms;
        replace(&a->labels, s->labels);
        insert(l, a);
    }
    if (a->receivers == NULL || a->missing_ms != 0 ||
        strcmp(a->receivers, source->receivers) != 0) {
        mem_free(a->receivers);
        a->receivers = mem_strdup(source->receivers);
        a->missing_ms = 0;
        mark_changed(l, a);
    }
    address(l, a, source->urls);
    l->active_size = l->active_size + s->detail.size - a->annotations.size;
    replace(&a->annotations, s->detail);
    a->value = s->value;
    a->every_ms = source->every_ms;
    if (a->phase == ALERT_PENDING) {
        advance_pending(l, a, source, now_ms);
    }
    return a;
}

/* Returns whether the alert goes on firing. */
static bool miss(struct alert_ledger *l, struct alert *a, const struct alert_source *source,
                 int64_t now_ms)
{
    if (a->missing_ms == 0) {
        a->missing_ms = now_ms;
        mark_changed(l, a);
    }
    if (a->phase == ALERT_FIRING && source->keep_ms > 0 &&
        now_ms - a->missing_ms < source->keep_ms) {
        return true;
    }
    announce_and_move(l, a, source, end_of(a), now_ms);
    return false;
}

void alert_ledger_update(struct alert_ledger *l, struct alert_set *set,
                         const struct alert_source *source, const struct sightings *seen,
                         int64_t now_ms)
{
    if (set->count + seen->count == 0) {
        return;
    }
    struct alert_set next = {(struct alert **)mem_array(set->count + seen->count, sizeof(void *)),
                             0};
    for (size_t i = 0, k = 0; i < set->count || k < seen->count;) {
        int order = i < set->count ? -1 : 1;
        if (i < set->count && k < seen->count) {
            order = bytes_compare(set->items[i]->labels, seen->items[k].labels);
        }
        struct alert *a = order <= 0 ? set->items[i++] : NULL;
        if (order >= 0) {
            next.items[next.count++] = see(l, a, source, &seen->items[k++], now_ms);
        } else if (source->is_partial || miss(l, a, source, now_ms)) {
            next.items[next.count++] = a;
        }
    }
    mem_free((void *)set->items);
    *set = next;
}

void alert_ledger_inherit(struct alert_ledger *l, struct alert_set *set,
                          const struct alert_source *source, const struct alert_set *from)
{
    if (set->count > 0 || from->count == 0) {
        return;
    }
    mem_free((void *)set->items);
    set->items = (struct alert **)mem_array(from->count, sizeof(void *));
    for (size_t i = 0; i < from->count; i++) {
        const struct alert *a = from->items[i];
        if (l->active_size + size_of(a) > ALERTS_ACTIVE_SIZE_MAX) {
            return;
        }
        struct alert_source successor = *source;
        successor.origin = a->origin;
        successor.for_ms = a->phase == ALERT_FIRING ? 0 : INT64_MAX;
        struct alert *copy =
            see(l, NULL, &successor, &(struct sighting){a->labels, a->annotations, a->value},
                a->fired_ms);
        copy->since_ms = a->since_ms;
        set->items[set->count++] = copy;
    }
}

void alert_ledger_hand_over(struct alert_ledger *l, struct alert_set *set,
                            const struct alert_set *successor, int64_t now_ms)
{
    size_t kept_count = 0;
    for (size_t i = 0; i < set->count; i++) {
        struct alert *a = set->items[i];
        const struct alert *next = successor != NULL ? alert_set_find(successor, a->labels) : NULL;
        if (successor == NULL ||
            (next != NULL && next->phase >= a->phase && (a->urls & ~next->urls) == 0)) {
            move(l, a, end_of(a), now_ms);
        } else {
            set->items[kept_count++] = a;
        }
    }
    set->count = kept_count;
}

/* --- resolved alerts --- */

static int compare_labels(const void *first, const void *second)
{
    return bytes_compare((*(struct alert *const *)first)->labels,
                         (*(struct alert *const *)second)->labels);
}

/* 'was_held' has the URLs from which the end has been held back so far. If its own source fires
 * again, the new alert will close the group there. */
static void supersede(struct alert_ledger *l, struct alert *ended, const struct alert *firing,
                      uint32_t was_held)
{
    bool is_own = ended->source == firing->source;
    ended->superseded_urls |= firing->urls;
    for (size_t i = 0; i < l->receivers->count; i++) {
        uint32_t url = 1U << i;
        if ((ended->urls & firing->urls & url) == 0 ||
            ended->deliveries[i].phase == ALERT_RESOLVED) {
            continue;
        }
        if (!is_own && l->receivers->urls[i].is_webhook) {
            ended->held_urls |= url;
        } else if (!is_own || (was_held & url) != 0) {
            ended->deliveries[i].phase = ALERT_RESOLVED;
            mark_changed(l, ended);
        }
    }
}

void alert_ledger_supersede(struct alert_ledger *l)
{
    struct alert_set firing = {0};
    size_t capacity = 0;
    if (!l->has_moves || l->resolved_size == 0) {
        return;
    }
    l->has_moves = false;
    for (struct alert *a = TAILQ_FIRST(&l->alerts); a != NULL; a = TAILQ_NEXT(a, entry)) {
        if (a->phase == ALERT_FIRING) {
            firing.items = (struct alert **)mem_grow((void *)firing.items, &capacity,
                                                     firing.count + 1, sizeof(void *));
            firing.items[firing.count++] = a;
        }
    }
    if (firing.count > 0) {
        qsort((void *)firing.items, firing.count, sizeof(void *), compare_labels);
    }
    for (struct alert *a = TAILQ_FIRST(&l->alerts); a != NULL; a = TAILQ_NEXT(a, entry)) {
        uint32_t was_held = a->held_urls;
        a->held_urls = 0;
        for (size_t i = a->phase == ALERT_RESOLVED ? place_of(&firing, a->labels) : firing.count;
             i < firing.count && bytes_equal(firing.items[i]->labels, a->labels); i++) {
            if (firing.items[i]->origin.id == a->origin.id) {
                supersede(l, a, firing.items[i], was_held);
            }
        }
    }
    mem_free((void *)firing.items);
}

static bool repeats_any_end(const struct alert_ledger *l, const struct alert *a, int64_t now_ms)
{
    bool repeats = false;
    for (size_t i = 0; i < l->receivers->count; i++) {
        repeats |= alert_repeats_end(l, a, i, now_ms);
    }
    return repeats;
}

static void remove_resolved(struct alert_ledger *l, bool delivered, int64_t now_ms)
{
    for (struct alert *a = TAILQ_FIRST(&l->alerts), *next; a != NULL && l->resolved_size > 0;
         a = next) {
        next = TAILQ_NEXT(a, entry);
        if (a->phase != ALERT_RESOLVED || alert_is_delivered(l, a) != delivered) {
            continue;
        }
        if (a->held_urls != 0 && !delivered) {
            a->missing_ms = now_ms; /* the time for its delivery has not begun */
        }
        bool is_over =
            delivered ? !repeats_any_end(l, a, now_ms) : now_ms - a->missing_ms > ALERT_RETRY_MS;
        if (is_over || l->resolved_size > ALERTS_RESOLVED_SIZE_MAX) {
            l->dropped_count += delivered ? 0 : 1;
            move(l, a, ALERT_GONE, now_ms);
        }
    }
}

/* The delivered ones go first, so that their repeats take no other's place. */
void alert_ledger_sweep(struct alert_ledger *l, int64_t now_ms)
{
    alert_ledger_supersede(l);
    remove_resolved(l, true, now_ms);
    remove_resolved(l, false, now_ms);
}

/* --- timers --- */

void alert_ledger_shift(struct alert_ledger *l, int64_t jump_ms)
{
    for (struct alert *a = TAILQ_FIRST(&l->alerts); a != NULL; a = TAILQ_NEXT(a, entry)) {
        a->since_ms += jump_ms;
        a->missing_ms += a->missing_ms != 0 ? jump_ms : 0;
        for (size_t i = 0; i < l->receivers->count; i++) {
            a->deliveries[i].time_ms += jump_ms;
        }
        mark_changed(l, a);
    }
}

void alert_ledger_restart(struct alert_ledger *l, int64_t now_ms)
{
    for (struct alert *a = TAILQ_FIRST(&l->alerts); a != NULL; a = TAILQ_NEXT(a, entry)) {
        if (a->phase == ALERT_PENDING) {
            a->since_ms = now_ms;
            mark_changed(l, a);
        }
    }
}

/* --- batches --- */

void alert_ledger_take_changes(struct alert_ledger *l, struct alert_batch *batch, struct buf *out)
{
    struct buf data = {0};
    while (!TAILQ_EMPTY(&l->changes) && out->size < ALERT_BATCH_SIZE &&
           batch->count < ALERT_BATCH_COUNT_MAX) {
        struct alert *a = TAILQ_FIRST(&l->changes);
        TAILQ_REMOVE(&l->changes, a, change);
        a->is_changed = false;
        alert_batch_add(batch, a, a->phase);
        a->references--;
        buf_reset(&data);
        if (a->phase != ALERT_GONE) {
            alert_encode(l, a, &data);
        }
        buf_put_u64(out, a->id);
        buf_put_blob(out, buf_bytes(&data));
    }
    buf_deinit(&data);
}

void alert_ledger_return_changes(struct alert_ledger *l, const struct alert_batch *batch)
{
    for (size_t i = 0; i < batch->count; i++) {
        mark_changed(l, batch->items[i].alert);
    }
}

void alert_ledger_release(struct alert_ledger *l, const struct alert_batch *batch)
{
    for (size_t i = 0; i < batch->count; i++) {
        struct alert_item item = batch->items[i];
        CHECK(item.phase >= item.alert->released);
        l->release_count += item.phase > item.alert->released ? 1 : 0;
        item.alert->released = item.phase;
    }
}

void alert_ledger_note_delivery(struct alert_ledger *l, const struct alert_batch *batch, size_t url,
                                int64_t now_ms)
{
    for (size_t i = 0; i < batch->count; i++) {
        struct alert_item item = batch->items[i];
        struct alert_delivery *d = &item.alert->deliveries[url];
        /* The frequent repeats to an Alertmanager are not stored. */
        if (item.alert->phase != ALERT_GONE &&
            (d->phase < item.phase || (l->receivers->urls[url].is_webhook && !item.is_known))) {
            mark_changed(l, item.alert);
        }
        d->phase = item.phase > d->phase ? item.phase : d->phase;
        d->time_ms = now_ms;
    }
}

void alert_batch_add(struct alert_batch *b, struct alert *a, enum alert_phase phase)
{
    b->items = mem_grow(b->items, &b->capacity, b->count + 1, sizeof *b->items);
    b->items[b->count++] = (struct alert_item){.alert = a, .phase = phase};
    a->references++;
}

void alert_batch_deinit(struct alert_batch *b)
{
    for (size_t i = 0; i < b->count; i++) {
        unref(b->items[i].alert);
    }
    mem_free(b->items);
    *b = (struct alert_batch){0};
}
