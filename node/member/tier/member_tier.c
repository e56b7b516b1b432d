/* SPDX-License-Identifier: Apache-2.0 */
/* Assembles the tiering status and its message. tier_requests.c handles the requests. */
#include "node/member/tier/member_tier.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/member/member_internal.h"
#include "node/member/tier/tier_mover.h"

static const char *const cause_names[TIER_CAUSE_COUNT] = {
    [TIER_UNBLOCKED] = "",
    [TIER_NO_STORE] = "no_store",
    [TIER_OTHER_STORE] = "other_store",
    [TIER_STORE_FAILS] = "store_fails",
    [TIER_MEMBER_SILENT] = "member_silent",
    [TIER_MEMBER_NEEDS] = "member_needs",
    [TIER_DIVERGED] = "diverged",
    [TIER_NO_SPACE] = "no_space",
    [TIER_DAMAGED] = "damaged",
    [TIER_FOREIGN_CLAIM] = "foreign_claim",
};

const char *tier_cause_name(enum tier_cause cause)
{
    CHECK(cause < TIER_CAUSE_COUNT);
    return cause_names[cause];
}

struct cold_store *member_cold_store(const struct member *m)
{
    return m->options.tier.cold;
}

/* Returns how long reads of cold parts have been failing (cold_store_failing_ms()), or 0 without a
 * store. */
static uint64_t reads_failing_ms(const struct member *m, struct err *last)
{
    *last = (struct err){0};
    return member_cold_store(m) != NULL ? cold_store_failing_ms(member_cold_store(m), last) : 0;
}

static void add_read_failures(const struct member *m, struct member_tier_status *out)
{
    struct err last;
    uint64_t ms = reads_failing_ms(m, &last);
    out->failing_ms = ms > out->failing_ms ? ms : out->failing_ms;
    if (ms > 0 || out->last_error[0] == '\0') {
        (void)snprintf(out->last_error, sizeof out->last_error, "%.*s",
                       (int)sizeof out->last_error - 1, last.text);
    }
}

void member_tier_status(const struct member *m, struct member_tier_status *out)
{
    const struct tier_mover *t = m->tier;
    const struct tier_survey *s = &t->surveyor.last;
    *out = (struct member_tier_status){
        .has_store = m->options.tier.url != NULL,
        .url = m->options.tier.url != NULL ? m->options.tier.url : "",
        .cold = s->cold,
        .uploading = s->uploading,
        .thawed = s->thawed,
        .borrowed = s->borrowed.all,
        .retired = s->retired,
        .released = s->released,
        .due = {s->due.count + s->uploading.count, s->due.size + s->uploading.size},
        .held = {s->due.held_count, s->due.held_size},
        .due_thaw = s->thaws.all,
        .unverified = s->unverified.all,
        .failing_ms = t->is_used ? tier_jobs_failing_ms(m) : 0,
        .counters = t->counters,
    };
    memcpy(out->last_error, t->jobs.last_error, sizeof out->last_error);
    add_read_failures(m, out);
    tsdb_tier_explain_held(&s->due, s->time_ms, out->held_text, sizeof out->held_text);
    if (member_cold_store(m) != NULL) {
        out->cache = cold_store_counts(member_cold_store(m));
    }
    const struct tier_report *leader = tier_mover_leader(m);
    if (leader != NULL) {
        memcpy(out->blockers, leader->blockers, sizeof out->blockers);
        out->damaged_count = leader->damaged_count;
        out->orphans = leader->orphans;
        memcpy(out->foreign_claims, leader->foreign_claims, sizeof out->foreign_claims);
        out->foreign_claim_count = leader->foreign_claim_count;
    }
}

void member_tier_message(const struct member *m, char *dst, size_t size)
{
    const struct tier_mover *t = m->tier;
    const struct tier_report *leader = tier_mover_leader(m);
    dst[0] = '\0';
    if (leader != NULL && leader->damaged_count > 0) {
        (void)snprintf(dst, size,
                       "cold parts with missing or corrupt objects: %" PRIu64
                       "; the event tier-object-damaged names their keys",
                       leader->damaged_count);
    } else if (t->is_used && t->report.trouble.cause == TIER_NO_STORE) {
        (void)snprintf(dst, size, "%s", t->report.trouble.text);
    }
    for (size_t i = 0; leader != NULL && i < TIER_WORK_COUNT && dst[0] == '\0'; i++) {
        if (leader->blockers[i].cause != TIER_UNBLOCKED) {
            (void)snprintf(dst, size, MEMBER_TIER_BLOCKED "%s", leader->blockers[i].text);
        }
    }
    struct err last;
    if (dst[0] == '\0' && reads_failing_ms(m, &last) > 0) {
        (void)snprintf(dst, size, "reads of cold rows fail: %s", last.text);
    }
}
