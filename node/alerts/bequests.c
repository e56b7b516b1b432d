/* SPDX-License-Identifier: Apache-2.0 */
/* Holds the alerts of a rule that has left its file, because it may have moved to another one.
 *
 * They stay as they are for GRACE_MS, and until each rule of that name has a result. A rule that
 * finds the same labels meanwhile continues the alert. A bequest is stored simply as alerts whose
 * rule is missing, so a new leader holds them too. */
#include "node/alerts/alerting_parts.h"

enum { GRACE_MS = 60 * 1000 };

struct bequest {
    struct bequest *next;
    uint64_t source;
    struct alert_set alerts;
    int64_t since_ms; /* monotonic */
};

static struct bequest **find_link(struct rule_states *s, uint64_t source)
{
    struct bequest **link = &s->bequests;
    while (*link != NULL && (*link)->source != source) {
        link = &(*link)->next;
    }
    return link;
}

static struct alert_set unlink_bequest(struct bequest **link)
{
    struct bequest b = **link;
    mem_free(*link);
    *link = b.next;
    return b.alerts;
}

static bool is_failure(const struct bequest *b)
{
    return b->source > INT64_MAX;
}

static bool may_inherit(const struct rule *r, const struct bequest *b)
{
    if (b->alerts.count == 0 || r->file[0] == '\0') {
        return false;
    }
    struct bytes labels = b->alerts.items[0]->labels;
    return bytes_equal(bytes_str(r->name),
                       promql_labels_get(labels, is_failure(b) ? LABEL_RULE : LABEL_ALERT_NAME)) &&
           bytes_equal(bytes_str(r->database), promql_labels_get(labels, LABEL_DATABASE));
}

/* An heir with KEEP FIRING FOR would hold the alerts that it does not see. */
static bool awaits_heir(const struct alerting *a, const struct bequest *b)
{
    int64_t age_ms = a->monotonic_ms - b->since_ms;
    bool waits = age_ms < GRACE_MS / a->speed;
    for (size_t i = 0; i < a->rules.count && !waits; i++) {
        const struct rule_state *s = &a->rules.states[i];
        waits = (!s->has_result || (!is_failure(b) && age_ms < s->rule->keep_ms)) &&
                may_inherit(s->rule, b);
    }
    return waits;
}

struct alert_set *bequests_add(struct alerting *a, uint64_t source)
{
    struct bequest **link = find_link(&a->rules, source);
    if (*link == NULL) {
        *link = mem_dup(&(struct bequest){.source = source, .since_ms = a->monotonic_ms},
                        sizeof **link);
    }
    return &(*link)->alerts;
}

struct alert_set bequests_take(struct rule_states *s, uint64_t source)
{
    struct bequest **link = find_link(s, source);
    return *link != NULL ? unlink_bequest(link) : (struct alert_set){0};
}

const struct alert *bequests_find(const struct rule_states *s, struct bytes labels)
{
    const struct alert *oldest = NULL;
    for (const struct bequest *b = s->bequests; b != NULL; b = b->next) {
        const struct alert *found = alert_set_find(&b->alerts, labels);
        if (found != NULL && (oldest == NULL || found->since_ms < oldest->since_ms)) {
            oldest = found;
        }
    }
    return oldest;
}

const struct alert *bequests_find_failure(const struct rule_states *s, const struct rule *r)
{
    for (const struct bequest *b = s->bequests; b != NULL; b = b->next) {
        if (is_failure(b) && may_inherit(r, b)) {
            return b->alerts.items[0];
        }
    }
    return NULL;
}

void bequests_hand_over(struct alerting *a, const struct alert_set *heir)
{
    for (struct bequest *b = a->rules.bequests; b != NULL && heir->count > 0; b = b->next) {
        alert_ledger_hand_over(&a->rules.ledger, &b->alerts, heir, a->now_ms);
    }
}

void bequests_sweep(struct alerting *a)
{
    for (struct bequest **link = &a->rules.bequests; *link != NULL;) {
        if ((*link)->alerts.count > 0 && awaits_heir(a, *link)) {
            link = &(*link)->next;
            continue;
        }
        struct alert_set alerts = unlink_bequest(link);
        alert_ledger_hand_over(&a->rules.ledger, &alerts, NULL, a->now_ms);
        mem_free((void *)alerts.items);
    }
}

void bequests_forget(struct rule_states *s)
{
    while (s->bequests != NULL) {
        mem_free((void *)unlink_bequest(&s->bequests).items);
    }
}
