/* SPDX-License-Identifier: Apache-2.0 */
/* The alerts of rules or of health checks, from their first sighting to their last notification.
 *
 *   PENDING ── FOR has passed ──► FIRING ── not seen ──► RESOLVED ── delivered ──► GONE
 *      └── not seen ───────────────────────────────────────────────────────────────▲
 *
 * Labels that return make a new alert, so the ledger is also the queue of notifications. Its owner
 * takes the changed alerts, stores them, and then releases their phases for delivery. An
 * Alertmanager forgets its alerts when it restarts, so an end stays for ALERT_END_REPEAT_MS.
 *
 *   encoded:  version u8 | phase u8 | id, source, value, five times: u64 | receivers str
 *             | labels, annotations: blobs | (key of a URL u64 | phase u8 | time u64) ...
 *
 * An origin is stored like a URL: 1 | is shared | origin.
 * Times are milliseconds since 1970. A ledger does no I/O, and belongs to one thread. */
#ifndef TIDEMARK_NODE_ALERTS_ALERT_LEDGER_H
#define TIDEMARK_NODE_ALERTS_ALERT_LEDGER_H

#include <sys/queue.h>

#include "base/limits.h"
#include "node/config/receivers.h"
#include "node/rules/sightings.h"

enum {
    ALERTS_ACTIVE_SIZE_MAX = 32 * LIMIT_MIB,
    ALERTS_RESOLVED_SIZE_MAX = 32 * LIMIT_MIB,
    ALERT_RETRY_MS = 24 * 3600 * 1000,
    ALERT_END_REPEAT_MS = 15 * 60 * 1000,
    ALERT_BATCH_COUNT_MAX = 1000,
    ALERT_BATCH_SIZE = LIMIT_MIB, /* a batch ends with the alert that exceeds it */
};

enum alert_phase { ALERT_PENDING, ALERT_FIRING, ALERT_RESOLVED, ALERT_GONE };

/* What one URL knows of an alert. */
struct alert_delivery {
    enum alert_phase phase; /* ALERT_PENDING: nothing */
    uint32_t turn;          /* the URL's last request that had the alert */
    int64_t time_ms;
};

/* Tells the alerts of one sender from those of others with the same source. An alert keeps the
 * origin with which it has fired. */
struct alert_origin {
    uint64_t id;    /* of the cluster, or a hash of the node; 0: none, as in release 0.5.0 */
    bool is_shared; /* other nodes send alerts with the same labels */
};

struct alert {
    TAILQ_ENTRY(alert) entry, change;
    unsigned references;
    bool is_changed;
    uint64_t id;
    uint64_t source; /* the rule or check */
    struct alert_origin origin;
    enum alert_phase phase;
    enum alert_phase released; /* the phase up to which notifications may be sent */
    struct bytes labels, annotations;
    uint64_t fingerprint;
    double value;
    int64_t every_ms;
    int64_t since_ms, fired_ms, resolved_ms;
    int64_t missing_ms; /* since when it has not been seen, or has been resolved; 0: it is seen */
    char *receivers;
    uint32_t urls;                      /* a bit for each URL that gets it */
    uint32_t superseded_urls;           /* those that have got a firing alert with its labels */
    uint32_t held_urls;                 /* webhooks at which another source still fires them */
    bool lacks_receiver;                /* this node has no URL for one of the receivers */
    struct alert_delivery deliveries[]; /* one for each URL of the node */
};

struct alert_ledger {
    const struct receivers *receivers;
    TAILQ_HEAD(, alert) alerts; /* oldest first, without those that are gone */
    TAILQ_HEAD(, alert) changes;
    int64_t speed; /* tests divide the time between repeats to an Alertmanager by it */
    uint64_t last_id;
    bool has_moves;         /* since alert_ledger_supersede() */
    uint64_t release_count; /* grows when there may be something new to send */
    size_t active_size, resolved_size;
    uint64_t dropped_count; /* resolved alerts that were given up undelivered */
};

/* The pending and firing alerts of one source, sorted by their labels. Starts as {0}. It borrows
 * them from the ledger, and the owner frees 'items'. */
struct alert_set {
    struct alert **items;
    size_t count;
};

struct alert_source {
    uint64_t id;
    struct alert_origin origin;
    bool is_partial; /* the run may have missed alerts, so none ends */
    int64_t every_ms, for_ms, keep_ms;
    const char *receivers;
    uint32_t urls; /* a bit for each further URL */
    /* Called before a run changes the phase of an alert. May be NULL. */
    void (*moves)(void *owner, const struct alert *a, enum alert_phase to);
    /* Returns the alert of a removed source that these labels continue, or NULL. May be NULL. */
    const struct alert *(*find_predecessor)(void *owner, struct bytes labels);
    void *owner;
};

/* Alerts, each with a reference and the phase that it had. Starts as {0}. */
struct alert_batch {
    struct alert_item {
        struct alert *alert;
        enum alert_phase phase;
        bool is_known; /* the URL gets it again only because it belongs to the group */
    } *items;
    size_t count, capacity;
    size_t omitted_count; /* alerts of the group that did not fit */
};

const char *alert_phase_name(enum alert_phase phase);
void alert_encode(const struct alert_ledger *l, const struct alert *a, struct buf *out);
/* Whether all its receivers know its phase. */
bool alert_is_delivered(const struct alert_ledger *l, const struct alert *a);
/* Whether the URL should hear again that the alert has resolved. */
bool alert_repeats_end(const struct alert_ledger *l, const struct alert *a, size_t url,
                       int64_t now_ms);
const struct alert *alert_set_find(const struct alert_set *set, struct bytes labels); /* or NULL */

/* The ledger must not move, and borrows the receivers. */
void alert_ledger_init(struct alert_ledger *l, const struct receivers *receivers);
/* Forgets all alerts, without recording that as a change. Batches may outlive this call. */
void alert_ledger_clear(struct alert_ledger *l);
/* Adds stored alerts, which are blobs, oldest first. find() returns the set of a source, or NULL to
 * resolve its alerts. Returns false if some were malformed. */
bool alert_ledger_load(struct alert_ledger *l, struct bytes stored, int64_t now_ms,
                       struct alert_set *(*find)(void *owner, uint64_t source), void *owner);

/* Whether the result of a run stays within ALERTS_ACTIVE_SIZE_MAX, or at least does not grow. */
bool alert_ledger_fits(const struct alert_ledger *l, const struct alert_set *set,
                       const struct sightings *seen);
/* Removes the new alerts from a result that would exceed 'count_max' in the set, or
 * ALERTS_ACTIVE_SIZE_MAX. The alerts of the set always stay. Returns how many were removed. */
size_t alert_ledger_trim(const struct alert_ledger *l, const struct alert_set *set,
                         struct sightings *seen, bool is_partial, size_t count_max);
/* Applies the sorted result of a run. */
void alert_ledger_update(struct alert_ledger *l, struct alert_set *set,
                         const struct alert_source *source, const struct sightings *seen,
                         int64_t now_ms);
/* If the set of a new source is empty, fills it with copies of another's alerts, as far as they fit. */
void alert_ledger_inherit(struct alert_ledger *l, struct alert_set *set,
                          const struct alert_source *source, const struct alert_set *from);
/* Ends the alerts of a removed source that 'successor' continues. With NULL, it ends all. */
void alert_ledger_hand_over(struct alert_ledger *l, struct alert_set *set,
                            const struct alert_set *successor, int64_t now_ms);
/* An Alertmanager knows an alert only by its labels. So this stops the repeats of an end whose
 * labels fire again. If they fire for another source, the end is not sent to it at all. A webhook
 * may also track the group, so it gets that end when the other source's alert has ended too. */
void alert_ledger_supersede(struct alert_ledger *l);
/* Removes the resolved alerts that need no further message, are too old, or are too many. */
void alert_ledger_sweep(struct alert_ledger *l, int64_t now_ms);
/* Follows a jump of the clock, so that no timer ends early or late. */
void alert_ledger_shift(struct alert_ledger *l, int64_t jump_ms);
/* Starts FOR again for all pending alerts. */
void alert_ledger_restart(struct alert_ledger *l, int64_t now_ms);

/* Moves the oldest changes into a batch, and appends them as rule_store_put_alerts() takes them. */
void alert_ledger_take_changes(struct alert_ledger *l, struct alert_batch *batch, struct buf *out);
/* Marks the alerts of a batch as changed again, because they were not stored. */
void alert_ledger_return_changes(struct alert_ledger *l, const struct alert_batch *batch);
void alert_ledger_release(struct alert_ledger *l, const struct alert_batch *batch);
void alert_ledger_note_delivery(struct alert_ledger *l, const struct alert_batch *batch, size_t url,
                                int64_t now_ms);

void alert_batch_add(struct alert_batch *b, struct alert *a, enum alert_phase phase);
void alert_batch_deinit(struct alert_batch *b);

#endif
