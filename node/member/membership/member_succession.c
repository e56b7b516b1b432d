/* SPDX-License-Identifier: Apache-2.0 */
/* Starts successions, and obeys the notices of peers. */
#include "node/member/membership/member_succession.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/member/member_internal.h"
#include "proto/cluster_version.h"

/* The old addresses are given up in the end, because other clusters may come to use them. */
#define OLD_ADDRESSES_MS (UINT64_C(30) * 24 * 3600 * 1000)

static const char held_text[] =
    "this node has left its cluster for a recovery; repeat 'tidemark recover' to finish that, or "
    "add --cancel to let the node return";

bool member_succession_message(const struct member *m, char *dst, size_t size)
{
    if (m->succession.file.is_held) {
        (void)snprintf(dst, size, "%s", held_text);
    }
    return m->succession.file.is_held;
}

static void log_hold(const struct member *m)
{
    if (m->succession.file.is_held) {
        log_warn(m->log, "node", "held", "reason=\"%s\"", held_text);
    }
}

void member_succession_open(struct member *m)
{
    m->succession.file = *storage_succession(m->storage);
    m->succession.opened_ms = m->now_ms;
    m->succession.file.is_held &= !storage_is_weakened(m->storage, SUCCESSION_WEAKEN_HOLD_STORED);
    member_fence_open(m);
    log_hold(m);
}

/* --- the file --- */

struct succession_job {
    struct job job;
    struct member *member;
    struct succession file;
};

static void work_succession(struct job *job)
{
    const struct succession_job *j = (struct succession_job *)job;
    struct err e;
    if (storage_put_succession(j->member->storage, &j->file, &e) != ERR_OK) {
        (void)storage_fail(j->member->storage, &e);
    }
}

static void done_succession(struct job *job)
{
    struct member *m = ((struct succession_job *)job)->member;
    m->succession.stores_out--;
    (void)member_job_ended(m, job);
    mem_free(job);
}

static void store_succession(struct member *m)
{
    struct succession_job *j = mem_zalloc(sizeof *j);
    j->member = m;
    j->file = m->succession.file;
    memcpy(j->file.name, member_hard(m)->name, sizeof j->file.name);
    m->succession.stores_out++;
    member_submit(m, &j->job, LANE_LOG, work_succession, done_succession);
}

/* A starting node has its newest configuration only in the hard state. */
static void add_stored_members(struct succession *f, const struct hard_state_blob *blob)
{
    struct configuration c;
    if (configuration_decode(hard_state_blob_bytes(blob), blob->index, &c, NULL) != ERR_OK) {
        return;
    }
    for (size_t i = 0; i < c.count; i++) {
        const char *at = strchr(c.servers[i].address, '@');
        succession_add_address(f, at != NULL ? at + 1 : "");
    }
}

/* Ends this node's part in its cluster at once. The next open takes the step. */
static void leave_cluster(struct member *m, enum succession_step step, const char *why)
{
    struct succession *f = &m->succession.file;
    const struct succession *before = storage_succession(m->storage);
    f->step = step;
    f->failure[0] = '\0';
    f->time_ms = member_wall_ms(m);
    f->address_count = 0;
    succession_add_address(f, f->next.seed_address);
    succession_add_address(f, f->notice.seed_address);
    for (size_t i = 0; i < m->configuration.count; i++) {
        succession_add_address(f, member_addresses_of(m, m->configuration.servers[i].id).peer);
    }
    add_stored_members(f, &member_hard(m)->pending);
    add_stored_members(f, &member_hard(m)->committed);
    for (size_t i = 0; i < before->address_count; i++) {
        succession_add_address(f, before->addresses[i]);
    }
    member_restart(m, why);
    store_succession(m);
}

static void join_successor(struct member *m, const struct succession_notice *notice)
{
    m->succession.file.next = *notice;
    leave_cluster(m, SUCCESSION_JOIN, "this node joins the recovered cluster");
}

/* --- peers --- */

void member_succession_hear(struct member *m, const struct succession_notice *notice)
{
    struct succession_notice *known = &m->succession.file.notice;
    const struct hard_state *own = member_hard(m);
    if (notice->cluster_id == 0 || notice->cluster_id == known->cluster_id ||
        succession_ids_have(&known->replaced, notice->cluster_id)) {
        return;
    }
    bool is_replaced = succession_ids_have(&notice->replaced, own->cluster_id);
    bool is_newer =
        !member_is_fenced(m) || succession_ids_have(&notice->replaced, known->cluster_id);
    if (notice->cluster_id == own->cluster_id) {
        *known = *notice; /* this node was added after the recovery */
        store_succession(m);
        m->host.hello_changed(m->host.context);
    } else if ((is_replaced || own->cluster_id == 0) &&
               succession_ids_have(&notice->survivors, own->directory_id)) {
        join_successor(m, notice);
    } else if (is_replaced && is_newer &&
               !storage_is_weakened(m->storage, SUCCESSION_WEAKEN_FENCE)) {
        *known = *notice;
        m->succession.file.is_held = false;
        leave_cluster(m, SUCCESSION_NONE, "a recovery has replaced this node's cluster");
    }
}

void member_succession_judge(const struct member *m, const struct peer_hello *hello,
                             struct identity_judgement *judgement)
{
    const struct succession_notice *known = &m->succession.file.notice;
    const struct hard_state *own = member_hard(m);
    bool is_fenced = succession_ids_have(&hello->notice.replaced, hello->cluster_id);
    if (is_fenced && member_is_fenced(m) && hello->cluster_id == own->cluster_id) {
        return;
    }
    bool is_old = is_fenced || succession_ids_have(&known->replaced, hello->cluster_id);
    if (member_is_fenced(m) ||
        (is_old && !storage_is_weakened(m->storage, SUCCESSION_WEAKEN_OLD_HELLOS))) {
        /* Not IDENTITY_FOREIGN, which stops the writes of a sole voter (rule S7). */
        judgement->verdict = IDENTITY_BAD;
        (void)snprintf(judgement->text, sizeof judgement->text,
                       "%s belongs to cluster %016" PRIx64 ", which a recovery has replaced",
                       is_old ? hello->name : own->name,
                       is_old ? hello->cluster_id : own->cluster_id);
    } else if (m->succession.file.is_held) {
        judgement->verdict = IDENTITY_BAD;
        (void)snprintf(judgement->text, sizeof judgement->text,
                       "%s has left its cluster for 'tidemark recover'", own->name);
    } else if (judgement->verdict == IDENTITY_FOREIGN && known->cluster_id == own->cluster_id &&
               hello->notice.cluster_id == 0 &&
               !storage_is_weakened(m->storage, SUCCESSION_WEAKEN_STRANGERS)) {
        /* A node with the notice of its own cluster has not lost its disk (rule S16). */
        judgement->verdict = IDENTITY_BAD;
    }
}

size_t member_succession_dial_count(const struct member *m)
{
    const struct succession *f = &m->succession.file;
    bool dials = f->notice.cluster_id != 0 && member_wall_ms(m) < f->time_ms + OLD_ADDRESSES_MS;
    return dials ? f->address_count : 0;
}

/* --- requests --- */

/* Checks rules S3 and S11 again, because the old nodes may have returned since the plan was made. */
static enum err_code check_cut_off(const struct member *m, const struct succession_ids *survivors,
                                   struct err *e)
{
    if (storage_is_weakened(m->storage, SUCCESSION_WEAKEN_ALL_NAMED)) {
        return ERR_OK;
    }
    if (member_has_live_leader(m)) {
        return err_set(e, ERR_STATE, "the cluster has a leader, so it needs no recovery");
    }
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (p->connected && !succession_ids_have(survivors, p->id)) {
            return err_set(e, ERR_STATE, "%s is running; name it as a survivor, or stop it",
                           p->name);
        }
    }
    for (size_t i = 0; i < MEMBER_ANSWERS_MAX; i++) {
        const struct member_answer *a = member_reach_answer(m, i);
        if (a != NULL &&
            (a->id == member_hard(m)->directory_id || !succession_ids_have(survivors, a->id))) {
            return err_set(e, ERR_STATE, "%s is running; name it as a survivor, or stop it",
                           a->name);
        }
    }
    return ERR_OK;
}

static enum err_code read_survivors(const struct member *m,
                                    const Tidemark__V1__RecoverRequest *request,
                                    struct succession_ids *out, struct err *e)
{
    for (size_t i = 0; i < request->n_survivors; i++) {
        succession_ids_add(out, request->survivors[i]);
    }
    if (request->n_survivors > LIMIT_VOTERS_MAX ||
        !succession_ids_have(out, member_hard(m)->directory_id)) {
        return err_set(e, ERR_STATE, "the survivors must be at most %d nodes, and include this one",
                       LIMIT_VOTERS_MAX);
    }
    return ERR_OK;
}

static enum err_code hold(struct member *m, const Tidemark__V1__RecoverRequest *request,
                          struct err *e)
{
    struct succession_ids survivors = {0};
    if (read_survivors(m, request, &survivors, e) != ERR_OK ||
        check_cut_off(m, &survivors, e) != ERR_OK) {
        return ERR_STATE;
    }
    if (m->succession.file.is_held || member_is_fenced(m)) {
        return ERR_OK;
    }
    m->succession.file.is_held = true;
    store_succession(m);
    log_hold(m);
    for (size_t i = 0; i < m->peers.count; i++) {
        if (m->peers.items[i].connected) {
            m->host.disconnect(m->host.context, m->peers.items[i].id, "this node is held");
        }
    }
    return ERR_OK;
}

static void release(struct member *m)
{
    if (m->succession.file.is_held) {
        m->succession.file.is_held = false;
        store_succession(m);
        log_info(m->log, "node", "released", "cluster=%016" PRIx64, member_hard(m)->cluster_id);
    }
}

static enum err_code become_seed(struct member *m, const Tidemark__V1__RecoverRequest *request,
                                 struct err *e)
{
    struct succession *f = &m->succession.file;
    const struct hard_state *own = member_hard(m);
    struct succession_notice next = {0};
    if (read_survivors(m, request, &next.survivors, e) != ERR_OK) {
        return ERR_STATE;
    }
    if (!member_has_read_logs(m) || own->cluster_id == 0) {
        return err_set(e, ERR_UNAVAILABLE, "this node is starting; retry");
    }
    if (storage_cluster_version(m->storage) < CLUSTER_VERSION_MIN) {
        return err_set(e, ERR_STATE, "%s", MEMBER_MIGRATION_TEXT);
    }
    if (check_cut_off(m, &next.survivors, e) != ERR_OK) {
        return ERR_STATE;
    }
    if (next.survivors.count > 1 && !f->is_held && !member_is_fenced(m) &&
        !storage_is_weakened(m->storage, SUCCESSION_WEAKEN_HOLD)) {
        return err_set(e, ERR_STATE,
                       "the survivors have not left the old cluster; repeat 'tidemark recover' "
                       "with the program of this node's release");
    }
    /* The last place is kept for this node's own cluster. */
    succession_ids_add(&next.replaced, f->notice.cluster_id);
    for (size_t i = 0; i < f->notice.replaced.count; i++) {
        if (next.replaced.count + 1 == SUCCESSION_IDS_MAX) {
            succession_ids_add(&next.replaced, own->cluster_id);
        }
        succession_ids_add(&next.replaced, f->notice.replaced.items[i]);
    }
    succession_ids_add(&next.replaced, own->cluster_id);
    memcpy(next.seed_address, m->options.peer_address, sizeof next.seed_address);
    f->sequence_leaps = 1;
    while (next.replaced.items[f->sequence_leaps - 1] != own->cluster_id) {
        f->sequence_leaps++;
    }
    f->next = next;
    f->accepts_damage = request->accepts_damage;
    leave_cluster(m, SUCCESSION_SALVAGE, "a recovery starts a new cluster from this node's data");
    return ERR_OK;
}

enum err_code member_succession_act(struct member *m, const Tidemark__V1__RecoverRequest *request,
                                    struct err *e)
{
    if (member_is_ending(m)) {
        return err_set(e, ERR_UNAVAILABLE, "the node is stopping");
    }
    switch (request->action) {
    case TIDEMARK__V1__RECOVER_ACTION__RECOVER_REPORT:
        return ERR_OK;
    case TIDEMARK__V1__RECOVER_ACTION__RECOVER_HOLD:
        return hold(m, request, e);
    case TIDEMARK__V1__RECOVER_ACTION__RECOVER_RELEASE:
        release(m);
        return ERR_OK;
    case TIDEMARK__V1__RECOVER_ACTION__RECOVER_SEED:
        return become_seed(m, request, e);
    case TIDEMARK__V1__RECOVER_ACTION__RECOVER_FINISH:
        if (m->succession.file.is_unfinished) {
            m->succession.file.is_unfinished = false;
            store_succession(m);
        }
        return ERR_OK;
    case TIDEMARK__V1__RECOVER_ACTION__RECOVER_REJOIN:
        if (!member_is_fenced(m)) {
            return err_set(e, ERR_STATE, "%s is not fenced, so it has no cluster to rejoin",
                           member_hard(m)->name);
        }
        join_successor(m, &m->succession.file.notice);
        return ERR_OK;
    case _TIDEMARK__V1__RECOVER_ACTION_IS_INT_SIZE:
        break;
    }
    return err_set(e, ERR_INVALID, "unknown action %d", (int)request->action);
}
