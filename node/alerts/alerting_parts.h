/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a node's alerting. The loop owns them all. Another thread gets a copy of what it
 * needs, and wakes the loop when it is done. */
#ifndef TIDEMARK_NODE_ALERTS_ALERTING_PARTS_H
#define TIDEMARK_NODE_ALERTS_ALERTING_PARTS_H

#include "node/alerts/alert_ledger.h"
#include "node/alerts/outage_watch.h"
#include "node/alerts/scheduler.h"
#include "node/rules/rule_store.h"
#include "node/service/alerting.h"
#include "node/service/service_internal.h"
#include "rpc/net_wake.h"

struct rule_query;

enum { ALERTING_JUMP_MS_MIN = 2000 }; /* a smaller step of the clock is ignored */

#define LABEL_RULE bytes_str("rule") /* of TidemarkRuleFailing */

/* --- rule_states.c: the rules that the leader has loaded --- */

struct rule_state {
    struct rule *rule;
    struct alert_set alerts;
    struct alert_set failure;  /* TidemarkRuleFailing, whose source is the complement of the id */
    struct sightings recorded; /* the series of the last run, if 'knows_recorded' is set */
    bool knows_recorded;
    bool is_changed;    /* its next run counts, even in a period that is already recorded */
    bool is_outdated;   /* its newest samples are from another query, group or interval */
    int64_t owed_ms;    /* the period whose run was void, because the rule was replaced */
    bool has_result;    /* since it was loaded, and since a rule of its name was removed */
    int64_t run_ms;     /* 0: it has not run on this leader */
    int64_t written_ms; /* the time of its newest samples on this leader, or 0 */
    bool expects_table; /* its loaded alerts imply a table of samples, which it has not yet seen */
    uint64_t lineage;   /* of the table of samples that it saw last; 0: none, or dropped */
    uint64_t duration_us;
    char *error;  /* of the last run; may be NULL */
    char *remark; /* a fault of its annotations, which fails nothing; may be NULL */

    /* Of a continuous query: */
    int64_t due_ms; /* when to look at its stored progress again */
    bool has_gap;   /* 'error' tells of missing results, and stays until the next run */
};

struct rule_states {
    bool is_loaded;
    uint64_t generation;       /* grows when the states are forgotten, which voids running work */
    struct rule_list rules;    /* in the order in which they run, with the paused ones */
    struct rule_state *states; /* of the rules that are not paused, sorted by id */
    size_t count;
    struct scheduler scheduler; /* has a job for each group */
    struct alert_ledger ledger;
    struct held_set *held;
    uint64_t run_count;
    bool has_recorded; /* since the last heartbeat */
    /* Another node may have taken over during a freeze. So nothing is sent until a read of the
     * store has followed the last one, which makes these equal. */
    uint64_t freeze_count, checked_freeze_count;
};

struct alerting {
    struct service *service;
    const struct receivers *receivers;
    int64_t speed; /* tests divide the fixed periods of health checks and outages by it */
    struct net_loop loop;
    struct net_wake wake;
    struct net_timer timer;       /* runs while there are rules */
    int64_t now_ms, monotonic_ms; /* of this turn */
    int64_t sweep_ms;             /* monotonic */
    uint64_t term;                /* one more than the term in which this node leads; else 0 */
    uint64_t cluster_id;
    struct outage_watch outages;
    struct rule_states rules;
    struct alert_ledger health_ledger;
    struct rule_runs *runs;
    struct rule_sync *sync;
    struct health *health;
    struct sender *senders[RECEIVER_URLS_MAX];
    struct receiver_survey *survey;
};

struct rule_state *rule_states_find(const struct rule_states *s, uint64_t id); /* or NULL */
/* Takes the rules. The alerts of rules that are gone or paused resolve, or are held. */
void rule_states_replace(struct alerting *a, struct rule_list *rules);
void rule_states_load_alerts(struct alerting *a, struct bytes stored);
void rule_states_forget(struct rule_states *s);
/* Makes the rules wait for the senders after an outage of this length. They have run up to
 * 'since_ms'. */
void rule_states_wait(struct alerting *a, int64_t since_ms, int64_t outage_ms);
/* Whether the rule waits for senders, or for the recording rules of its database. */
bool rule_state_is_behind(const struct alerting *a, const struct rule_state *s);
/* Whether the rule uses PromQL, and the table of samples may have been renamed. PromQL would take
 * it for empty, although its rows still exist. It notes in 's' which table it has seen. */
bool rule_state_misses_table(const struct alerting *a, struct rule_state *s);
/* Returns the later of 'sample_ms' and the time of the rule's newest samples. Those lie ahead after
 * its OFFSET was raised. */
int64_t rule_state_newest_ms(const struct alerting *a, const struct rule_state *s,
                             int64_t sample_ms);
/* Applies the result of an alerting rule, and appends the samples of the metric ALERTS. */
void rule_state_update(struct alerting *a, struct rule_state *s, const struct rule_query *q,
                       bool is_partial, int64_t time_ms, struct buf *samples);
/* Ends a run. 'error' is "" after a success. */
void rule_state_conclude(struct alerting *a, struct rule_state *s, const char *error);

/* --- held_alerts.c: the alerts of removed rules, which a rule of that name may continue --- */

/* Returns the set for the alerts of a source, and creates it if there is none. */
struct alert_set *held_alerts_add(struct alerting *a, uint64_t source);
/* Removes the set of a source that has returned. The caller owns it, and it may be empty. */
struct alert_set held_alerts_take(struct rule_states *s, uint64_t source);
/* Returns the oldest held alert with these labels, or NULL. */
const struct alert *held_alerts_find(const struct rule_states *s, struct bytes labels);
/* Returns TidemarkRuleFailing of a removed rule with this rule's name, or NULL. */
const struct alert *held_alerts_find_failure(const struct rule_states *s, const struct rule *r);
/* Ends the alerts that 'successor' now has too. */
void held_alerts_hand_over(struct alerting *a, const struct alert_set *successor);
/* Ends the alerts that have found no successor. */
void held_alerts_sweep(struct alerting *a);
void held_alerts_forget(struct rule_states *s);

/* --- rule_runs.c: runs the groups that are due --- */

struct rule_runs *rule_runs_open(struct alerting *a);
void rule_runs_advance(struct rule_runs *r);
/* Takes the samples, and writes them as the rule's author. Nobody waits for the result. */
void rule_runs_write(struct rule_runs *r, struct rule *rule, struct buf *samples);
void rule_runs_close(struct rule_runs *r);

/* --- continuous_runs.c --- */

/* One turn of a continuous query. Its task has it while it runs. */
struct continuous_turn {
    struct rule *const *rules; /* the query, and those that run after it */
    size_t count;
    int64_t time_ms; /* up to which its runs are due */
    int64_t clock_ms;

    struct rule_progress progress;
    bool has_run;
    bool has_rewound; /* later queries have become due */
    struct err gap;   /* which results are missing for good */
};

void continuous_turn_run(struct continuous_turn *t, struct sql_task *task, struct sql_error *error);

/* --- rule_sync.c: loads rules and alerts from the store, and commits changed alerts --- */

struct rule_sync *rule_sync_open(struct alerting *a);
void rule_sync_advance(struct rule_sync *s);
bool rule_sync_is_failing(const struct rule_sync *s);
void rule_sync_close(struct rule_sync *s);

/* --- health.c --- */

struct health *health_open(struct alerting *a, const char *data_dir);
void health_advance(struct health *h);
void health_close(struct health *h);

/* --- sender.c: delivers to one URL --- */

struct sender_status {
    uint64_t sent_count, failed_count; /* requests */
    struct err error;                  /* of the last request */
};

struct sender *sender_open(struct alerting *a, size_t url);
void sender_advance(struct sender *s);
const struct sender_status *sender_status(const struct sender *s);
void sender_close(struct sender *s);
/* Sends one request, and blocks for up to ten seconds. Any thread. */
MUST_CHECK enum err_code sender_post_once(struct io *io, const struct receivers *r, size_t url,
                                          struct bytes body, struct err *e);

/* --- receiver_survey.c: compares this node's receivers with those of the other voters --- */

struct receiver_survey *receiver_survey_open(struct alerting *a);
void receiver_survey_advance(struct receiver_survey *s);
bool receiver_survey_differs(const struct receiver_survey *s);
void receiver_survey_close(struct receiver_survey *s);

#endif
