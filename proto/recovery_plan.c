/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the seed of a recovery (rules S2 and S3), and the steps before and after it. */
#include "proto/recovery_plan.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "proto/cluster_version.h"

enum { REPLICATED_LEVEL = 3 };

struct planner {
    const struct recovery_survey *survey;
    const struct recovery_wish *wish;
    struct recovery_plan plan;
};

/* Returns true, as do all functions below that have decided the step. */
static bool decide(struct planner *p, enum recovery_step_kind kind, const char *format, ...)
    ERR_FORMAT(3, 4);
static bool decide(struct planner *p, enum recovery_step_kind kind, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(p->plan.text, sizeof p->plan.text, format, args);
    va_end(args);
    p->plan.kind = kind;
    return true;
}

static bool is_lost(const struct planner *p, const char *name)
{
    for (const char *at = p->wish->lost; *at != '\0'; at += strspn(at, ",")) {
        size_t size = strcspn(at, ",");
        if (size == strlen(name) && memcmp(at, name, size) == 0) {
            return true;
        }
        at += size;
    }
    return false;
}

/* Finds a survivor by its name, or else by its id. Returns the count if there is none. */
static size_t find_survivor(const struct recovery_survey *s, const char *name, uint64_t id)
{
    size_t i = 0;
    while (i < s->count &&
           (name != NULL ? strcmp(s->reports[i]->name, name) != 0 : s->reports[i]->id != id)) {
        i++;
    }
    return i;
}

static bool is_fenced(const Tidemark__V1__RecoverResponse *r)
{
    return r->successor_id != 0 && r->successor_id != r->cluster_id;
}

static bool is_held(const Tidemark__V1__RecoverResponse *r)
{
    return r != NULL && r->hold == TIDEMARK__V1__RECOVER_HOLD__RECOVER_HOLD_ON;
}

static bool has_lost_voter(const struct planner *p, const Tidemark__V1__RecoverResponse *r)
{
    for (size_t i = 0; i < r->n_peers; i++) {
        if (r->peers[i]->voter && is_lost(p, r->peers[i]->name)) {
            return true;
        }
    }
    return false;
}

/* --- after the seed --- */

static const Tidemark__V1__RecoverPeer *find_member(const Tidemark__V1__RecoverResponse *r,
                                                    uint64_t id)
{
    for (size_t i = 0; i < r->n_peers; i++) {
        if (r->peers[i]->id == id && r->peers[i]->member) {
            return r->peers[i];
        }
    }
    return NULL;
}

static bool plan_survivor(struct planner *p, const Tidemark__V1__RecoverResponse *seed,
                          const Tidemark__V1__RecoverResponse *r)
{
    if (r == NULL) {
        return decide(p, RECOVERY_STEP_WAIT, "a survivor gives no report");
    }
    if (is_fenced(r) && r->successor_id == seed->cluster_id) {
        return decide(p, RECOVERY_STEP_REFUSE,
                      "%s was not a survivor when this recovery began, and is fenced; leave it out "
                      "of --endpoints",
                      r->name);
    }
    const Tidemark__V1__RecoverPeer *member = find_member(seed, r->id);
    if (member == NULL || (r != seed && !member->connected)) {
        return decide(p, RECOVERY_STEP_WAIT, "%s has not joined the new cluster yet", r->name);
    }
    if (!member->voter) {
        return decide(p, RECOVERY_STEP_PROMOTE, "%s", member->name);
    }
    return !r->healthy && decide(p, RECOVERY_STEP_WAIT, "%s is not healthy yet", r->name);
}

static bool plan_rest(struct planner *p, const Tidemark__V1__RecoverResponse *seed)
{
    if (!seed->has_leader || !seed->healthy) {
        return decide(p, RECOVERY_STEP_WAIT, "the new cluster has no leader yet");
    }
    if (seed->wal_level != REPLICATED_LEVEL) {
        return decide(p, RECOVERY_STEP_SET_LEVEL, "%s", "");
    }
    for (size_t i = 0; i < p->survey->count; i++) {
        if (plan_survivor(p, seed, p->survey->reports[i])) {
            return true;
        }
    }
    bool archives = seed->archive_was_on && !seed->archive_on;
    return decide(p, archives ? RECOVERY_STEP_ARCHIVE : RECOVERY_STEP_FINISH, "%s", "");
}

/* If the new cluster has lost its own majority, it needs a recovery of its own. */
static bool resume(struct planner *p)
{
    for (size_t i = 0; i < p->survey->count; i++) {
        const Tidemark__V1__RecoverResponse *r = p->survey->reports[i];
        if (r != NULL && r->unfinished && (r->has_leader || !has_lost_voter(p, r))) {
            p->plan.has_begun = true;
            p->plan.seed = i;
            return plan_rest(p, r);
        }
    }
    return false;
}

static bool find_done(struct planner *p)
{
    for (size_t i = 0; i < p->survey->count; i++) {
        const Tidemark__V1__RecoverResponse *r = p->survey->reports[i];
        if (r == NULL || r->successor_id == 0 || !r->has_leader || has_lost_voter(p, r) ||
            r->cluster_id != p->survey->reports[0]->cluster_id) {
            return false;
        }
    }
    p->plan.has_begun = true;
    return decide(p, RECOVERY_STEP_DONE, "%s", "");
}

/* --- choosing the seed --- */

static bool check_reports(struct planner *p)
{
    const struct recovery_survey *s = p->survey;
    for (size_t i = 0; i < s->count; i++) {
        const Tidemark__V1__RecoverResponse *r = s->reports[i];
        if (r == NULL) {
            return decide(p, RECOVERY_STEP_WAIT, "a survivor gives no report");
        }
        if (!r->settled) {
            return decide(p, RECOVERY_STEP_WAIT, "%s is starting", r->name);
        }
        if (is_lost(p, r->name) || find_survivor(s, r->name, 0) != i) {
            return decide(p, RECOVERY_STEP_REFUSE,
                          "%s is named twice; name each node once, in --endpoints or in --lost",
                          r->name);
        }
        if (is_fenced(r) && !p->wish->undoes) {
            return decide(
                p, RECOVERY_STEP_REFUSE,
                "%s is fenced, because a recovery has replaced its cluster with %016" PRIx64
                "; leave it out, or add --undo if that recovery was a mistake",
                r->name, r->successor_id);
        }
    }
    return false;
}

static bool is_better(const struct planner *p, const Tidemark__V1__RecoverResponse *a,
                      const Tidemark__V1__RecoverResponse *b)
{
    if (succession_is_weakened(p->wish->weaken, SUCCESSION_WEAKEN_BEST_SEED)) {
        return b->last_index == 0;
    }
    if (a->last_term != b->last_term) {
        return a->last_term > b->last_term;
    }
    if (a->last_index != b->last_index) {
        return a->last_index > b->last_index;
    }
    return a->damaged != b->damaged ? b->damaged != 0 : strcmp(a->name, b->name) < 0;
}

/* Returns the count if --from names no survivor. */
static size_t find_seed(const struct planner *p)
{
    const struct recovery_survey *s = p->survey;
    size_t best = 0;
    for (size_t i = 1; i < s->count; i++) {
        best = is_better(p, s->reports[i], s->reports[best]) ? i : best;
    }
    return p->wish->from != NULL ? find_survivor(s, p->wish->from, 0) : best;
}

static bool check_cut_off(struct planner *p, const Tidemark__V1__RecoverResponse *r)
{
    if (p->wish->is_dry || p->wish->cancels ||
        succession_is_weakened(p->wish->weaken, SUCCESSION_WEAKEN_ALL_NAMED)) {
        return false;
    }
    if (r->has_leader) {
        return decide(p, RECOVERY_STEP_WAIT, "%s has a leader, so the cluster needs no recovery",
                      r->name);
    }
    for (size_t i = 0; i < r->n_peers; i++) {
        const Tidemark__V1__RecoverPeer *peer = r->peers[i];
        bool survives = find_survivor(p->survey, NULL, peer->id) < p->survey->count;
        if (peer->answers && peer->id == r->id) {
            return decide(p, RECOVERY_STEP_WAIT,
                          "%s runs twice, once on a copy of its directory; stop the copy", r->name);
        }
        if ((peer->connected || peer->answers) && !survives) {
            return decide(p, RECOVERY_STEP_WAIT,
                          "%s is running and %s %s; name it in --endpoints, or stop it", peer->name,
                          peer->connected ? "connected to" : "answers", r->name);
        }
    }
    return false;
}

static bool choose_seed(struct planner *p)
{
    const struct recovery_survey *s = p->survey;
    size_t best = find_seed(p);
    if (best == s->count) {
        return decide(p, RECOVERY_STEP_REFUSE, "--from names none of the nodes in --endpoints");
    }
    const Tidemark__V1__RecoverResponse *r = s->reports[best];
    p->plan.seed = best;
    if (r->last_index == 0) {
        /* An old copy has set its data aside if it has reached its cluster. */
        return check_cut_off(p, r) ||
               decide(p, RECOVERY_STEP_REFUSE,
                      "%s has no data; name a survivor that has, or restore a backup with "
                      "'tidemarkd restore'",
                      r->name);
    }
    if (r->cluster_version < CLUSTER_VERSION_MIN) {
        return decide(
            p, RECOVERY_STEP_REFUSE,
            "a recovery needs cluster version 6, because older nodes cannot be fenced; start a "
            "majority with --upgrade-data, or else run 'tidemarkd salvage' on %s",
            r->name);
    }
    return r->damaged && p->wish->from == NULL &&
           decide(p, RECOVERY_STEP_REFUSE,
                  "%s has the newest data, but some of it is corrupt; accept that loss with --from "
                  "%s, "
                  "or choose another survivor with --from",
                  r->name, r->name);
}

static bool check_survivors(struct planner *p)
{
    const Tidemark__V1__RecoverResponse *seed = p->survey->reports[p->plan.seed];
    for (size_t i = 0; i < p->survey->count; i++) {
        const Tidemark__V1__RecoverResponse *r = p->survey->reports[i];
        if (r->cluster_id != 0 && r->cluster_id != seed->cluster_id) {
            return decide(p, RECOVERY_STEP_REFUSE,
                          "%s and %s belong to different clusters; check --endpoints", seed->name,
                          r->name);
        }
        if (check_cut_off(p, r)) {
            return true;
        }
    }
    return false;
}

static bool check_named(struct planner *p)
{
    const struct recovery_survey *s = p->survey;
    const Tidemark__V1__RecoverResponse *seed = s->reports[p->plan.seed];
    for (size_t i = 0; i < seed->n_peers; i++) {
        const Tidemark__V1__RecoverPeer *peer = seed->peers[i];
        bool survives = find_survivor(s, NULL, peer->id) < s->count;
        if (peer->member && !survives && !is_lost(p, peer->name) &&
            find_survivor(s, peer->name, 0) == s->count) {
            return decide(
                p, RECOVERY_STEP_REFUSE,
                "the member %s is not named; add its address to --endpoints, or its name to --lost",
                peer->name);
        }
    }
    return false;
}

static bool check_members(struct planner *p)
{
    const struct recovery_survey *s = p->survey;
    const Tidemark__V1__RecoverResponse *seed = s->reports[p->plan.seed];
    size_t voter_count = 0;
    size_t surviving_count = 0;
    for (size_t i = 0; i < seed->n_peers; i++) {
        const Tidemark__V1__RecoverPeer *peer = seed->peers[i];
        voter_count += peer->voter ? 1 : 0;
        surviving_count += peer->voter && find_survivor(s, NULL, peer->id) < s->count ? 1 : 0;
    }
    /* A majority can be stuck for ever if every copy of an entry is corrupt. */
    bool is_forced = false;
    for (size_t i = 0; i < s->count; i++) {
        is_forced = is_forced || (p->wish->from != NULL && s->reports[i]->damaged);
    }
    if (surviving_count > voter_count / 2 && !is_fenced(seed) && !is_forced) {
        return decide(p, RECOVERY_STEP_WAIT,
                      "the survivors are a majority of the voters, so they need no recovery; see "
                      "'tidemark status'");
    }
    return p->wish->undoes && !is_fenced(seed) &&
           decide(p, RECOVERY_STEP_REFUSE,
                  "--undo needs the fenced nodes in --endpoints, and %s is not fenced", seed->name);
}

/* --- leaving the old cluster, and returning to it --- */

/* Rule S12. A sole survivor leaves as the seed. A fenced node has left already, and a spare that
 * can check no login serves no client. */
static bool hold_survivors(struct planner *p)
{
    const struct recovery_survey *s = p->survey;
    if (s->count == 1 || succession_is_weakened(p->wish->weaken, SUCCESSION_WEAKEN_HOLD)) {
        return false;
    }
    bool holds = false;
    for (size_t i = 0; i < s->count; i++) {
        const Tidemark__V1__RecoverResponse *r = s->reports[i];
        if (is_held(r) || is_fenced(r) || r->cluster_version == 0) {
            continue;
        }
        if (r->hold == TIDEMARK__V1__RECOVER_HOLD__RECOVER_HOLD_UNSUPPORTED) {
            return decide(p, RECOVERY_STEP_REFUSE,
                          "%s runs release 0.6.0, which could acknowledge writes for the old "
                          "cluster during the recovery; start it with this release, or stop it and "
                          "name it in --lost",
                          r->name);
        }
        holds = true;
        p->plan.target = i;
    }
    return holds && !p->wish->is_dry && decide(p, RECOVERY_STEP_HOLD, "%s", "");
}

static void release_survivors(struct planner *p)
{
    const struct recovery_survey *s = p->survey;
    /* The seed goes first, because it then refuses a request that is still on its way. */
    for (size_t k = 0; k < s->count; k++) {
        p->plan.target = (p->plan.seed + k) % s->count;
        if (is_held(s->reports[p->plan.target])) {
            (void)decide(p, RECOVERY_STEP_RELEASE, "%s", "");
            return;
        }
    }
    (void)decide(p, RECOVERY_STEP_DONE, "%s", "");
}

/* Rule S14: true unless the reports show that no survivor copies its data or has done so. */
static bool check_no_seed(struct planner *p)
{
    if (resume(p)) {
        return decide(p, RECOVERY_STEP_REFUSE,
                      "the new cluster exists, so the recovery cannot be cancelled; finish it "
                      "without --cancel, and then use --undo if it was a mistake");
    }
    if (check_reports(p)) {
        return true;
    }
    p->plan.seed = find_seed(p) % p->survey->count;
    return check_survivors(p) || check_named(p);
}

struct recovery_plan recovery_plan_next(const struct recovery_survey *s,
                                        const struct recovery_wish *wish)
{
    CHECK(s->count > 0);
    CHECK(s->count <= LIMIT_VOTERS_MAX);
    struct planner p = {.survey = s, .wish = wish};
    if (wish->cancels) {
        if (succession_is_weakened(wish->weaken, SUCCESSION_WEAKEN_CANCEL) || !check_no_seed(&p)) {
            release_survivors(&p);
        }
    } else if (!resume(&p) && !find_done(&p) && !check_reports(&p) && !choose_seed(&p) &&
               !check_survivors(&p) && !check_named(&p) && !check_members(&p) &&
               !hold_survivors(&p)) {
        p.plan.kind = RECOVERY_STEP_SEED;
    }
    return p.plan;
}

void recovery_survey_clear(struct recovery_survey *s)
{
    for (size_t i = 0; i < s->count; i++) {
        if (s->reports[i] != NULL) {
            tidemark__v1__recover_response__free_unpacked(s->reports[i], NULL);
        }
    }
    *s = (struct recovery_survey){0};
}
