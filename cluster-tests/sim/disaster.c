/* SPDX-License-Identifier: Apache-2.0 */
/* The script of a disaster: its faults and its operator. */
#include "sim/disaster.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/disk/salvage.h"
#include "node/member/member_internal.h"
#include "proto/recovery_plan.h"
#include "sim/connection.h"
#include "sim/disaster_internal.h"
#include "sim/read_replicas.h"

enum { TICK_MS = 50, PHASE_TICKS_MAX = 2400, OPEN_CALLS_MAX = 400, OPEN_RENAMES_MAX = 26 };

unsigned disaster_weaken_named(const char *name)
{
    static const struct world_rule rules[] = {
        {"new-id", SUCCESSION_WEAKEN_NEW_ID},
        {"best-seed", SUCCESSION_WEAKEN_BEST_SEED},
        {"all-named", SUCCESSION_WEAKEN_ALL_NAMED},
        {"steps", SUCCESSION_WEAKEN_STEPS},
        {"trials", SUCCESSION_WEAKEN_TRIALS},
        {"salvage-first", SUCCESSION_WEAKEN_SALVAGE_FIRST},
        {"old-hellos", SUCCESSION_WEAKEN_OLD_HELLOS},
        {"synced", SUCCESSION_WEAKEN_SYNCED},
        {"sequences", SUCCESSION_WEAKEN_SEQUENCES},
        {"fence", SUCCESSION_WEAKEN_FENCE},
        {"answers", SUCCESSION_WEAKEN_ANSWERS},
        {"hold", SUCCESSION_WEAKEN_HOLD},
        {"hold-stored", SUCCESSION_WEAKEN_HOLD_STORED},
        {"cancel", SUCCESSION_WEAKEN_CANCEL},
        {"no-founding", SUCCESSION_WEAKEN_NO_FOUNDING},
        {"strangers", SUCCESSION_WEAKEN_STRANGERS},
    };
    return world_find_rule(rules, sizeof rules / sizeof rules[0], name);
}

bool disaster_one_in(struct disaster *d, uint32_t n)
{
    return random_chance(&d->world->random, 1, n);
}

uint64_t disaster_within_ms(struct disaster *d, uint64_t low, uint64_t high)
{
    return d->world->now_us + (random_between(&d->world->random, low, high) * WORLD_MS);
}

bool disaster_answers(const struct node *n)
{
    return n->up && !member_is_ending(n->member);
}

/* --- faults --- */

static struct succession stored_succession(const struct node *n)
{
    struct succession s;
    struct err e;
    /* Reading syncs the directory, so it gets a copy of the disk. */
    struct fake_disk *copy = world_copy_disk(n->disk, 1);
    if (succession_read(fake_disk_io(copy), n->world->data_dir, &s, &e) != ERR_OK) {
        world_fail(n->world, "%s: %s", n->name, e.text);
    }
    fake_disk_destroy(copy);
    return s;
}

void disaster_crash(struct disaster *d, struct disaster_node *dn)
{
    if (!dn->node->up) {
        return;
    }
    if (member_is_ending(dn->node->member)) {
        dn->met_cluster = 0; /* it may not have stored the notice yet */
    }
    node_crash(dn->node, disaster_one_in(d, 2));
    dn->start_us = disaster_within_ms(d, 0, 300);
    d->counts->crashes[SUCCESSION_NONE]++;
}

/* The steps after the salvage take few calls, and are found by their renames. */
static void stop_after_renames(void *context)
{
    struct disaster_node *dn = context;
    struct node *n = dn->node;
    if (fake_disk_calls_of(n->disk, FAKE_DISK_RENAME) >= dn->rename_last) {
        dn->rename_last = UINT64_MAX;
        fake_disk_stop_after(n->disk, random_below(&n->world->random, 16));
    }
}

static void arm_fault(struct disaster *d, struct disaster_node *dn, enum succession_step step)
{
    struct node *n = dn->node;
    struct random *r = &d->world->random;
    d->faults_left--;
    if (step == SUCCESSION_SALVAGE && disaster_one_in(d, 8)) {
        fake_disk_fail(n->disk, (struct fake_disk_fault){.call = FAKE_DISK_WRITE,
                                                         .path = "successor/tsdb",
                                                         .nth = 1,
                                                         .for_ever = true,
                                                         .code = ERR_NO_SPACE});
        d->counts->failed_salvages++;
    } else if (disaster_one_in(d, 3)) {
        fake_disk_stop_after(
            n->disk,
            random_below(r, step == SUCCESSION_SALVAGE ? OPEN_CALLS_MAX : OPEN_CALLS_MAX / 8));
    } else {
        dn->rename_last =
            fake_disk_calls_of(n->disk, FAKE_DISK_RENAME) + random_below(r, OPEN_RENAMES_MAX);
        fake_disk_watch(n->disk, stop_after_renames, dn);
    }
}

static void start_node(struct disaster *d, struct disaster_node *dn)
{
    struct node *n = dn->node;
    enum succession_step step = stored_succession(n).step;
    d->world->may_refuse = step != SUCCESSION_NONE && d->faults_left > 0 && !disaster_one_in(d, 3);
    if (d->world->may_refuse) {
        arm_fault(d, dn, step);
    }
    node_start(n);
    d->world->may_refuse = false;
    fake_disk_watch(n->disk, NULL, NULL);
    fake_disk_clear_faults(n->disk);
    if (!n->up) {
        fake_disk_kill(n->disk);
        if (disaster_one_in(d, 2)) {
            fake_disk_power_fail(n->disk, &d->world->random);
        }
        d->counts->crashes[stored_succession(n).step]++;
    }
}

void disaster_set_away(struct disaster *d, bool is_away)
{
    struct world *w = d->world;
    unsigned groups[WORLD_NODES_MAX] = {0};
    world_say(w, "the lost nodes %s", is_away ? "leave" : "return");
    d->is_away = is_away;
    d->change_us = is_away ? disaster_within_ms(d, 500, 14000) : disaster_within_ms(d, 10, 2000);
    for (size_t i = 0; i < w->node_count && is_away; i++) {
        groups[i] = d->nodes[i].is_survivor ? 0 : 1;
        if (!d->nodes[i].is_survivor && !d->is_partition) {
            disaster_crash(d, &d->nodes[i]);
        }
    }
    fake_net_partition(w->net, groups, w->now_us);
}

void disaster_tick(struct disaster *d)
{
    struct world *w = d->world;
    world_run_for(w, random_between(&w->random, 1, UINT64_C(2) * TICK_MS) * WORLD_MS);
    if (w->counts.fail_stops > 0) {
        world_fail(w, "a node has stopped with an error");
    }
    for (size_t i = 0; i < w->node_count; i++) {
        struct disaster_node *dn = &d->nodes[i];
        bool is_gone = dn->is_off || (!dn->is_survivor && d->is_away && !d->is_partition);
        if (!dn->node->up && !is_gone && w->now_us >= dn->start_us) {
            start_node(d, dn);
        }
        if (!dn->node->up) {
            continue;
        }
        member_time(dn->node->member, w->now_us / WORLD_MS);
        if (dn->is_stranger) {
            continue;
        }
        disaster_check_node(dn);
        bool is_alone = member_state(dn->node->member) == MEMBER_STANDALONE;
        uint32_t rarity = d->cluster_count == d->cluster_count_max ? 80 : 600;
        if (d->faults_left > 0 &&
            disaster_one_in(d, is_alone || !disaster_answers(dn->node) ? 6 : rarity)) {
            d->faults_left--;
            disaster_crash(d, dn);
        } else if (d->writes && (is_alone || disaster_one_in(d, 6))) {
            disaster_write(dn);
        }
    }
}

static void run_ticks(struct disaster *d, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++) {
        disaster_tick(d);
    }
}

void disaster_run_until(struct disaster *d, bool (*holds)(struct disaster *d), const char *failure)
{
    for (unsigned i = 0; !holds(d); i++) {
        if (i == PHASE_TICKS_MAX) {
            world_fail(d->world, "%s", failure);
        }
        disaster_tick(d);
    }
}

/* --- the operator --- */

static void on_step_done(struct member_request *r, const struct member_reply *reply)
{
    (void)reply; /* the next reports show the outcome */
    ((struct disaster *)r)->is_asking = false;
}

static struct member_request *new_request(struct disaster *d)
{
    d->is_asking = true;
    d->request = (struct member_request){.done = on_step_done,
                                         .deadline_ms = (d->world->now_us / WORLD_MS) + 3000};
    return &d->request;
}

static void request_action(struct node *n, Tidemark__V1__RecoverAction action,
                           const struct recovery_survey *s)
{
    Tidemark__V1__RecoverRequest request = TIDEMARK__V1__RECOVER_REQUEST__INIT;
    uint64_t ids[LIMIT_VOTERS_MAX];
    struct err e;
    request.action = action;
    request.survivors = ids;
    for (size_t i = 0; s != NULL && i < s->count; i++) {
        ids[request.n_survivors++] = s->reports[i]->id;
    }
    if (member_succession_act(n->member, &request, &e) != ERR_OK) {
        world_fail(n->world, "%s refuses action %d: %s", n->name, (int)action, e.text);
    }
}

static void promote_at_leader(struct disaster *d, const struct node *seed, const char *name)
{
    uint64_t leader = member_status(seed->member).replica.leader;
    for (size_t i = 0; i < d->world->node_count; i++) {
        struct node *n = d->nodes[i].node;
        if (disaster_answers(n) && member_hard(n->member)->directory_id == leader) {
            member_change(n->member,
                          &(struct member_change_request){.change = MEMBER_PROMOTE, .name = name},
                          new_request(d));
        }
    }
}

static void note_inheritance(struct disaster *d)
{
    /* The fenced nodes of an undo include a majority of the first cluster. */
    d->inherited_index = d->cluster_count > 1 ? UINT64_MAX : 0;
    for (size_t i = 0; i < d->world->node_count; i++) {
        if (d->nodes[i].is_survivor && d->nodes[i].stored_index > d->inherited_index) {
            d->inherited_index = d->nodes[i].stored_index;
        }
    }
}

static void follow_plan(struct disaster *d, const struct recovery_plan *plan,
                        struct node *const *named, const struct recovery_survey *s)
{
    struct node *seed = named[plan->seed];
    struct buf body = {0};
    switch (plan->kind) {
    case RECOVERY_STEP_HOLD:
        request_action(named[plan->target], TIDEMARK__V1__RECOVER_ACTION__RECOVER_HOLD, s);
        break;
    case RECOVERY_STEP_RELEASE:
        request_action(named[plan->target], TIDEMARK__V1__RECOVER_ACTION__RECOVER_RELEASE, NULL);
        break;
    case RECOVERY_STEP_SEED:
        note_inheritance(d);
        request_action(seed, TIDEMARK__V1__RECOVER_ACTION__RECOVER_SEED, s);
        d->change_us = disaster_one_in(d, 2) ? disaster_within_ms(d, 0, 1500) : d->change_us;
        d->seed_requests++;
        disaster_prolong_copy(d, seed);
        break;
    case RECOVERY_STEP_SET_LEVEL:
        member_put_level(&body, WAL_LEVEL_BYRL);
        member_propose(seed->member,
                       &(struct command){.kind = COMMAND_SET_SETTING, .body = buf_bytes(&body)},
                       new_request(d));
        break;
    case RECOVERY_STEP_PROMOTE:
        promote_at_leader(d, seed, plan->text);
        break;
    case RECOVERY_STEP_FINISH:
        request_action(seed, TIDEMARK__V1__RECOVER_ACTION__RECOVER_FINISH, NULL);
        break;
    case RECOVERY_STEP_REFUSE:
    case RECOVERY_STEP_ARCHIVE:
        world_fail(d->world, "the recovery cannot go on: %s", plan->text);
    case RECOVERY_STEP_WAIT:
    case RECOVERY_STEP_DONE:
        break;
    }
    buf_deinit(&body);
}

static Tidemark__V1__RecoverResponse *report_of(const struct node *n)
{
    if (!disaster_answers(n)) {
        return NULL;
    }
    struct buf packed = {0};
    member_succession_report(n->member, &packed);
    Tidemark__V1__RecoverResponse *r =
        tidemark__v1__recover_response__unpack(NULL, packed.size, packed.data);
    CHECK(r != NULL);
    buf_deinit(&packed);
    return r;
}

enum recovery_step_kind disaster_operate(struct disaster *d, struct disaster_command command)
{
    struct recovery_survey survey = {0};
    struct node *named[WORLD_NODES_MAX] = {0};
    struct buf lost = {0};
    for (size_t i = 0; i < d->world->node_count; i++) {
        struct node *n = d->nodes[i].node;
        if (command.endpoints != 0 ? (command.endpoints >> i & 1) != 0 : d->nodes[i].is_survivor) {
            named[survey.count] = n;
            survey.reports[survey.count++] = report_of(n);
        }
        bool is_named = survey.count > 0 && named[survey.count - 1] == n;
        if (command.original != NULL ? command.original != n : !is_named) {
            buf_printf(&lost, "%s,", n->name);
        }
    }
    buf_put_u8(&lost, 0);
    const struct recovery_wish wish = {.lost = (const char *)lost.data,
                                       .undoes = d->cluster_count_max == DISASTER_CLUSTERS_MAX,
                                       .cancels = command.cancels,
                                       .weaken = d->world->weaken_succession};
    struct recovery_plan plan = recovery_plan_next(&survey, &wish);
    world_say(d->world, "operator: step %d %s", (int)plan.kind, plan.text);
    CHECK(named[plan.seed] != NULL);
    bool is_mistake = command.cancels || d->needs_no_recovery;
    if (!(is_mistake && plan.kind == RECOVERY_STEP_REFUSE) &&
        !(command.stops_at_seed && plan.kind == RECOVERY_STEP_SEED)) {
        follow_plan(d, &plan, named, &survey);
    }
    recovery_survey_clear(&survey);
    buf_deinit(&lost);
    return plan.kind;
}

/* --- the phases --- */

static bool recovers(struct disaster *d)
{
    if (d->world->now_us >= d->change_us) {
        disaster_set_away(d, !d->is_away);
    }
    if (d->is_asking || !disaster_one_in(d, 3)) {
        return false;
    }
    if (d->hesitates && disaster_one_in(d, 8)) {
        (void)disaster_operate(d, (struct disaster_command){.cancels = true});
        return false;
    }
    return disaster_operate(d, (struct disaster_command){0}) == RECOVERY_STEP_DONE;
}

static bool has_settled(struct disaster *d)
{
    uint64_t index = 0;
    for (size_t i = 0; i < d->world->node_count; i++) {
        const struct disaster_node *dn = &d->nodes[i];
        if (dn->is_stranger) {
            continue;
        }
        if (!disaster_answers(dn->node) || dn->is_writing) {
            return false;
        }
        struct member_status s;
        member_status_poll(dn->node->member, &s);
        index = index == 0 && dn->is_survivor ? s.applied_index : index;
        bool is_current = s.healthy && s.applied_index == index && s.replica.last_index == index;
        bool is_final =
            member_fence_is_readable(dn->node->member) && s.checkpoint_index == s.applied_index;
        if (dn->is_survivor ? !is_current : !is_final) {
            return false;
        }
    }
    return true;
}

static void recover_and_check(struct disaster *d)
{
    d->faults_left = (unsigned)random_between(&d->world->random, 1, 10);
    d->writes = true;
    d->hesitates = disaster_one_in(d, 4);
    disaster_run_until(d, recovers, "the recovery does not finish");
    disaster_set_away(d, false);
    run_ticks(d, 10);
    d->faults_left = 0;
    d->writes = false;
    for (size_t i = 0; i < d->world->node_count; i++) {
        if (disaster_one_in(d, 3)) {
            disaster_crash(d, &d->nodes[i]);
        }
    }
    disaster_run_until(d, has_settled,
                       "the survivors do not converge, or a lost node is not fenced");
    disaster_check_rows(d);
    d->counts->recoveries++;
}

static bool all_rejoin(struct disaster *d)
{
    bool is_complete = false;
    for (size_t i = 0; i < d->world->node_count; i++) {
        struct node *n = d->nodes[i].node;
        if (disaster_answers(n) && member_is_fenced(n->member)) {
            request_action(n, TIDEMARK__V1__RECOVER_ACTION__RECOVER_REJOIN, NULL);
        }
        is_complete |= d->nodes[i].is_survivor && disaster_answers(n) &&
                       member_configuration(n->member)->count == d->world->node_count;
    }
    return is_complete;
}

/* Rule S5: a salvaged copy runs at a member's address for a while. */
static void try_a_copy(struct disaster *d)
{
    struct world *w = d->world;
    struct node *n = &w->nodes[0];
    struct salvage_figures figures;
    struct buf text = {0};
    struct err e;
    node_crash(n, false);
    const struct salvage_options o = {.io = fake_disk_io(n->disk),
                                      .from = w->data_dir,
                                      .to = "/trial",
                                      .name = n->name,
                                      .segment_size = WORLD_SEGMENT_SIZE};
    enum err_code code = salvage_run(&o, &figures, &text, &e);
    buf_deinit(&text);
    if (code == ERR_OK && succession_is_weakened(w->weaken_succession, SUCCESSION_WEAKEN_TRIALS)) {
        const struct succession s = {
            .notice = {.cluster_id = figures.cluster_id, .replaced = {1, {n->hard.cluster_id}}},
            .name = "trial"};
        code = succession_write(o.io, o.to, &s, &e);
    }
    CHECK(code == ERR_OK);
    w->data_dir = o.to;
    node_start(n);
    w->data_dir = o.from;
    member_dial(n->member);
    world_run_for(w, 200 * WORLD_MS);
    node_crash(n, false);
    for (size_t i = 1; i < w->node_count; i++) {
        if (!disaster_answers(&w->nodes[i])) {
            world_fail(w, "a trial copy has fenced %s", w->nodes[i].name);
        }
    }
    run_ticks(d, 20);
}

static void strike(struct disaster *d)
{
    struct world *w = d->world;
    /* Rule S3: two operators each take one node for the only survivor. */
    d->cluster_count_max = 2;
    (void)disaster_operate(d, (struct disaster_command){.endpoints = 1});
    (void)disaster_operate(d, (struct disaster_command){.endpoints = 2});
    /* Rule S2: the first survivor falls behind. */
    fake_net_partition(w->net, (unsigned[WORLD_NODES_MAX]){1}, w->now_us);
    run_ticks(d, random_below(&w->random, 12));
    d->was_wiped = disaster_one_in(d, 4);
    d->is_partition = !d->was_wiped && disaster_one_in(d, 2);
    disaster_set_away(d, true);
    if (d->was_wiped && w->replica_count > 0) {
        disaster_start_empty_voters(d);
        return;
    }
    for (size_t i = 0; i < w->node_count && d->was_wiped; i++) {
        if (!d->nodes[i].is_survivor) {
            node_wipe(&w->nodes[i]);
            d->nodes[i] = (struct disaster_node){.node = &w->nodes[i], .is_survivor = true};
        }
    }
}

static bool has_tables(const struct world *w)
{
    return w->counts.acked_writes > 0 && read_replicas_have_joined(w);
}

static void await_statement(struct world *w, const struct connection *c)
{
    for (unsigned i = 0; i < PHASE_TICKS_MAX && connection_is_busy(c); i++) {
        world_run_for(w, 5 * WORLD_MS);
    }
    if (connection_is_busy(c) || connection_result(c)->state[0] != '\0') {
        world_fail(w, "a statement fails: %s", connection_result(c)->message);
    }
}

/* The usual clients create the table, and then rest. */
static void prepare(struct disaster *d, struct connection *c)
{
    struct world *w = d->world;
    for (unsigned i = 0; i < PHASE_TICKS_MAX && !has_tables(w); i++) {
        world_run_for(w, TICK_MS * WORLD_MS);
    }
    CHECK(has_tables(w));
    w->disaster = d;
    connection_connect(c, &w->nodes[w->node_count - 1], "0");
    await_statement(w, c);
    connection_send(c, "CREATE SEQUENCE ids");
    await_statement(w, c);
    size_t survivor_count = w->replica_count > 0 ? w->replica_count : w->node_count / 2;
    for (size_t i = 0; i < w->node_count; i++) {
        d->nodes[i].node = &w->nodes[i];
        d->nodes[i].is_survivor = i < survivor_count;
    }
    d->cluster_count_max = 1;
    d->writes = true;
    run_ticks(d, random_between(&w->random, 10, 40));
}

void disaster_play(uint64_t seed, unsigned weaken, bool verbose, struct disaster_counts *counts)
{
    static const struct {
        size_t voters, replicas;
    } shapes[] = {{3, 0}, {3, 3}, {3, 1}, {5, 0}, {3, 2}};
    size_t shape = seed % (sizeof shapes / sizeof shapes[0]);
    struct disaster *d = mem_zalloc(sizeof *d);
    struct world *w = world_create(&(struct world_options){.versions = WORLD_NEWEST,
                                                           .seed = seed,
                                                           .verbose = verbose,
                                                           .calm = true,
                                                           .nodes = shapes[shape].voters,
                                                           .replicas = shapes[shape].replicas,
                                                           .weaken_succession = weaken});
    struct connection *c = connection_open(w, NULL);
    d->world = w;
    d->counts = counts;
    prepare(d, c);
    if (w->replica_count > 0 && disaster_one_in(d, 8)) {
        try_a_copy(d);
    }
    disaster_recover_needlessly(d);
    disaster_abandon_recovery(d);
    strike(d);
    recover_and_check(d);
    if (!d->was_wiped && disaster_one_in(d, 5)) {
        for (size_t i = 0; i < w->node_count; i++) {
            d->nodes[i].is_survivor = !d->nodes[i].is_survivor;
        }
        d->cluster_count_max++;
        recover_and_check(d);
        counts->undone++;
    }
    if (d->was_wiped && w->replica_count > 0) {
        disaster_start_empty_voters(d);
    } else {
        d->faults_left = 2;
        disaster_run_until(d, all_rejoin, "a fenced node does not rejoin");
    }
    for (size_t i = 0; i < w->node_count; i++) {
        if (w->nodes[i].up) {
            node_crash(&w->nodes[i], false);
        }
    }
    connection_close(c);
    world_destroy(w);
    mem_free(d);
}

void disaster_print(const struct disaster_counts *c)
{
    (void)printf("recoveries %" PRIu64 " (undoing one %" PRIu64 ") failed salvages %" PRIu64
                 " fenced nodes %" PRIu64 "; crashes in salvage %" PRIu64 " join %" PRIu64
                 " set-aside %" PRIu64 " install %" PRIu64 " elsewhere %" PRIu64
                 "; writes of successors %" PRIu64 ", of replaced clusters %" PRIu64 "\n",
                 c->recoveries, c->undone, c->failed_salvages, c->fenced,
                 c->crashes[SUCCESSION_SALVAGE], c->crashes[SUCCESSION_JOIN],
                 c->crashes[SUCCESSION_SET_ASIDE], c->crashes[SUCCESSION_INSTALL],
                 c->crashes[SUCCESSION_NONE], c->new_writes, c->late_writes);
    (void)printf(
        "mistakes: on a healthy cluster %" PRIu64 " on an old copy %" PRIu64 " abandoned %" PRIu64
        "; long copies %" PRIu64 "; empty voters that hear %" PRIu64 ", that do not %" PRIu64 "\n",
        c->needless, c->old_copies, c->abandoned, c->long_copies, c->empty_heard, c->empty_unheard);
}
