/* SPDX-License-Identifier: Apache-2.0 */
/* Holds the alerts of a rule that has left its file, because it may have moved to another one.
 *
 * They stay as they are for GRACE_MS, and until each rule of that name has a result. A rule that
 * finds the same labels meanwhile continues the alert. They are stored simply as alerts whose
 * rule is missing, so a new leader holds them too. */
#include "node/alerts/alerting_parts.h"

enum { GRACE_MS = 60 * 1000 };

struct held_set {
    struct held_set *next;
    uint64_t source;
    struct alert_set alerts;
    int64_t since_ms; /* monotonic */
};

static struct held_set **find_link(struct rule_states *s, uint64_t source)
{
    struct held_set **link = &s->held;
    while (*link != NULL && (*link)->source != source) {
        link = &(*link)->next;
    }
    return link;
}

static struct alert_set unlink_set(struct held_set **link)
{
    struct held_set h = **link;
    mem_free(*link);
    *link = h.next;
    return h.alerts;
}

static bool is_failure(const struct held_set *h)
{
    return h->source > INT64_MAX;
}

static bool may_inherit(const struct rule *r, const struct held_set *h)
{
    if (h->alerts.count == 0 || r->file[0] == '\0') {
        return false;
    }
    struct bytes labels = h->alerts.items[0]->labels;
    return bytes_equal(bytes_str(r->name),
                       promql_labels_get(labels, is_failure(h) ? LABEL_RULE : LABEL_ALERT_NAME)) &&
           bytes_equal(bytes_str(r->database), promql_labels_get(labels, LABEL_DATABASE));
}

/* A successor with KEEP FIRING FOR would hold the alerts that it does not see. */
static bool awaits_successor(const struct alerting *a, const struct held_set *h)
{
    int64_t age_ms = a->monotonic_ms - h->since_ms;
    bool waits = age_ms < GRACE_MS / a->speed;
    for (size_t i = 0; i < a->rules.count && !waits; i++) {
        const struct rule_state *s = &a->rules.states[i];
        waits = (!s->has_result || (!is_failure(h) && age_ms < s->rule->keep_ms)) &&
                may_inherit(s->rule, h);
    }
    return waits;
}

struct alert_set *held_alerts_add(struct alerting *a, uint64_t source)
{
    struct held_set **link = find_link(&a->rules, source);
    if (*link == NULL) {
        *link = mem_dup(&(struct held_set){.source = source, .since_ms = a->monotonic_ms},
                        sizeof **link);
    }
    return &(*link)->alerts;
}

struct alert_set held_alerts_take(struct rule_states *s, uint64_t source)
{
    struct held_set **link = find_link(s, source);
    return *link != NULL ? unlink_set(link) : (struct alert_set){0};
}

const struct alert *held_alerts_find(const struct rule_states *s, struct bytes labels)
{
    const struct alert *oldest = NULL;
    for (const struct held_set *h = s->held; h != NULL; h = h->next) {
        const struct alert *found = alert_set_find(&h->alerts, labels);
        if (found != NULL && (oldest == NULL || found->since_ms < oldest->since_ms)) {
            oldest = found;
        }
    }
    return oldest;
}

const struct alert *held_alerts_find_failure(const struct rule_states *s, const struct rule *r)
{
    for (const struct held_set *h = s->held; h != NULL; h = h->next) {
        if (is_failure(h) && may_inherit(r, h)) {
            return h->alerts.items[0];
        }
    }
    return NULL;
}

void held_alerts_hand_over(struct alerting *a, const struct alert_set *successor)
{
    for (struct held_set *h = a->rules.held; h != NULL && successor->count > 0; h = h->next) {
        alert_ledger_hand_over(&a->rules.ledger, &h->alerts, successor, a->now_ms);
    }
}

void held_alerts_sweep(struct alerting *a)
{
    for (struct held_set **link = &a->rules.held; *link != NULL;) {
        if ((*link)->alerts.count > 0 && awaits_successor(a, *link)) {
            link = &(*link)->next;
            continue;
        }
        struct alert_set alerts = unlink_set(link);
        alert_ledger_hand_over(&a->rules.ledger, &alerts, NULL, a->now_ms);
        mem_free((void *)alerts.items);
    }
}

void held_alerts_forget(struct rule_states *s)
{
    while (s->held != NULL) {
        mem_free((void *)unlink_set(&s->held).items);
    }
}
