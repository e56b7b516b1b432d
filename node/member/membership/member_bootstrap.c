/* SPDX-License-Identifier: Apache-2.0 */
/* Makes an empty data directory part of a cluster. The node creates a cluster
 * alone, bootstraps one with the peers of its list, or joins an existing one. */
#include "node/member/membership/member_bootstrap.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/cluster/bootstrap.h"
#include "node/cluster/bootstrap_wire.h"
#include "node/member/member_internal.h"
#include "proto/tidemark/log/v1/log.pb-c.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "tsdb/settings/settings.h"

enum { JOIN_INTERVAL_MS = 500 };

static uint64_t fresh_random(struct member *m)
{
    uint64_t v = io_entropy_u64(storage_io(m->storage));
    return v != 0 ? v : 1;
}

/* --- making the decision durable --- */

struct bootstrap_job {
    struct job job;
    struct member *member;
    struct hard_state hard;
    struct control control;
    bool raft;
    uint32_t cluster_version; /* the version that the new directory requires */
    struct buf entry;         /* payload of entry 1; empty: none to write */
    bool refused;
    struct err why;
};

/* Refuses to create a cluster in a directory that holds checkpoints. The new cluster's first
 * checkpoint would delete them, and they may be the only backup, given to a node instead of to
 * 'tidemarkd salvage'. A joining node is exempt. It reuses the parts that it has, including those
 * of its former identity. */
static enum err_code check_no_state(const struct bootstrap_job *f, struct err *e)
{
    struct storage *s = f->member->storage;
    struct io_name *names = NULL;
    size_t count = 0;
    if (f->raft && f->entry.size == 0) {
        return ERR_OK;
    }
    enum err_code code = io_list(storage_io(s), storage_tsdb_dir(s), &names, &count, e);
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        if (strncmp(names[i].name, "checkpoint-", 11) == 0 && tsdb_name_is_valid(names[i].name)) {
            code = err_set(e, ERR_EXISTS,
                           "%s contains checkpoints of another node; run 'tidemarkd restore' or "
                           "'tidemarkd salvage'",
                           storage_tsdb_dir(s));
        }
    }
    mem_free(names);
    return code;
}

/* Writes entry 1. As in libraft's bootstrap, every initial member starts from the same entry 1 of
 * term 1. A log that has lost its end since an interrupted bootstrap takes no append, and gets the
 * entry through log repair. */
static enum err_code write_first_entry(struct storage *s, struct bytes payload, struct err *e)
{
    struct wal *w = storage_wal(s, STORAGE_RAFT);
    if (payload.size == 0 || wal_index_last(w) > 0 || wal_index_first(w) > 1 ||
        wal_end_unknown(w)) {
        return ERR_OK;
    }
    struct wal_entry first = {.index = 1, .term = 1, .type = WAL_CHANGE, .payload = payload};
    enum err_code code = wal_append(w, &first, 1, 0, e);
    return code == ERR_OK ? wal_sync(w, e) : code;
}

/* Makes the bootstrap durable. The control file's era is written last, so a start that finds no era
 * repeats the bootstrap. */
static enum err_code found(struct bootstrap_job *f, struct err *e)
{
    struct storage *s = f->member->storage;
    enum err_code code = storage_require_version(s, f->cluster_version, e);
    if (code == ERR_OK) {
        code = storage_put_hard(s, &f->hard, e);
    }
    if (code == ERR_OK && f->raft && storage_wal(s, STORAGE_RAFT) == NULL) {
        code = storage_make_log(s, STORAGE_RAFT, 0, 0, e);
    }
    if (code == ERR_OK && f->raft) {
        code = write_first_entry(s, buf_bytes(&f->entry), e);
    }
    if (code == ERR_OK && storage_wal(s, STORAGE_LOCAL) == NULL) {
        code = storage_make_log(s, STORAGE_LOCAL, 0, 0, e);
    }
    return code == ERR_OK ? storage_put_control(s, &f->control, e) : code;
}

static void work_bootstrap(struct job *job)
{
    struct bootstrap_job *f = (struct bootstrap_job *)job;
    struct err e;
    f->refused = check_no_state(f, &f->why) != ERR_OK;
    if (!f->refused && storage_failed(f->member->storage) == NULL && found(f, &e) != ERR_OK) {
        (void)storage_fail(f->member->storage, &e);
    }
}

static void settled(struct member *m, bool raft)
{
    log_info(m->log, "node", "cluster", "id=%016" PRIx64 " directory=%016" PRIx64,
             member_hard(m)->cluster_id, member_hard(m)->directory_id);
    if (m->bootstrap.protocol == NULL) {
        member_bootstrap_open(m);
    } else if (!bootstrap_is_settled(m->bootstrap.protocol)) {
        bootstrap_settle(m->bootstrap.protocol, member_hard(m)->cluster_id,
                         hard_state_blob_bytes(&member_hard(m)->bootstrap));
    }
    if (member_is_ending(m)) {
        return;
    }
    member_hello_changed(m);
    if (!raft) {
        member_enter_standalone(m);
        return;
    }
    member_alone_begin(m);
    member_dial(m);
    member_raft_load(m);
}

static void done_bootstrap(struct job *job)
{
    struct bootstrap_job *f = (struct bootstrap_job *)job;
    struct member *m = f->member;
    bool raft = f->raft;
    uint64_t term = f->hard.term;
    bool go = member_job_ended(m, job);
    if (go && f->refused) {
        member_fail(m, "%s", f->why.text);
        go = false;
    }
    buf_deinit(&f->entry);
    mem_free(f);
    if (go) {
        member_set_term_durable(m, term);
        settled(m, raft);
    }
}

static void submit_bootstrap(struct member *m, bool raft, struct bytes entry)
{
    member_set_first_era(m, raft ? CONTROL_LOG_RAFT : CONTROL_LOG_LOCAL,
                         raft ? WAL_LEVEL_BYRL : (enum wal_level)m->options.wal_level);
    bool joins = raft && entry.size == 0;
    if (!joins) {
        (void)member_raise_term(m, 1);
    }
    struct bootstrap_job *f = mem_zalloc(sizeof *f);
    f->member = m;
    f->hard = *member_hard(m);
    f->control = *member_control(m);
    f->raft = raft;
    f->cluster_version = raft ? m->options.cluster_version_min : m->options.cluster_version_new;
    buf_put_bytes(&f->entry, entry);
    member_submit(m, &f->job, LANE_LOG, work_bootstrap, done_bootstrap);
}

/* --- bootstrapping a single node --- */

void member_own_configuration(const struct member *m, struct configuration *out)
{
    *out = (struct configuration){.index = 1, .count = 1};
    struct server *s = &out->servers[0];
    s->id = member_hard(m)->directory_id;
    s->role = SERVER_VOTER;
    (void)snprintf(s->address, sizeof s->address, "%s@%s", member_hard(m)->name,
                   m->options.peer_address);
}

void member_bootstrap_single(struct member *m)
{
    if (member_hard(m)->cluster_id == 0) {
        member_set_cluster_id(m, fresh_random(m));
    }
    bool raft = m->options.wal_level == WAL_LEVEL_BYRL;
    struct buf entry = {0};
    if (raft) {
        struct configuration own;
        member_own_configuration(m, &own);
        configuration_encode(&own, &entry);
        /* From now on the hard state shows that the node commits alone (rule B7). */
        enum err_code code = member_set_pending_configuration(m, 1, buf_bytes(&entry), NULL);
        CHECK(code == ERR_OK);
    }
    submit_bootstrap(m, raft, buf_bytes(&entry));
    buf_deinit(&entry);
}

/* --- bootstrapping with peers --- */

static void send_request(struct member *m, const struct bootstrap_action *a)
{
    uint64_t id = member_peer_at(m, a->address);
    if (id == 0) {
        return;
    }
    struct buf body = {0};
    bootstrap_question_encode(a->question, &body);
    member_send_bytes(m, id, PEER_FIELD_FOUND_QUESTION, buf_bytes(&body));
    buf_deinit(&body);
}

static void send_response(struct member *m, uint64_t peer_id, const struct bootstrap_action *a)
{
    struct buf body = {0};
    bootstrap_answer_encode(a->answer, &body);
    member_send_bytes(m, peer_id, PEER_FIELD_FOUND_ANSWER, buf_bytes(&body));
    buf_deinit(&body);
}

static void initial_configuration(const struct bootstrap_record *record, struct buf *out)
{
    struct configuration c = {.index = 1, .count = record->count};
    for (size_t i = 0; i < record->count; i++) {
        const struct bootstrap_member *f = &record->members[i];
        c.servers[i].id = f->directory_id;
        c.servers[i].role = SERVER_VOTER;
        (void)snprintf(c.servers[i].address, sizeof c.servers[i].address, "%s@%s", f->name,
                       f->peer_address);
    }
    configuration_encode(&c, out);
}

static void decide(struct member *m, const struct bootstrap_record *record, struct bytes entry)
{
    struct bootstrap_record whole = *record;
    whole.configuration = entry;
    member_set_cluster_id(m, record->cluster_id);
    struct buf bytes = {0};
    if (entry.size > 0) {
        bootstrap_record_encode(&whole, &bytes);
        struct err e;
        if (member_set_bootstrap_record(m, buf_bytes(&bytes), &e) != ERR_OK) {
            member_fail(m, "founding: %s", e.text);
        }
    }
    buf_deinit(&bytes);
    if (!member_is_ending(m)) {
        submit_bootstrap(m, true, entry);
    }
}

static void run_bootstrap(struct member *m, uint64_t peer_id, const struct bootstrap_actions *list)
{
    for (size_t i = 0; i < list->count && !member_is_ending(m); i++) {
        const struct bootstrap_action *a = &list->items[i];
        struct buf entry = {0};
        switch (a->type) {
        case BOOTSTRAP_ASK:
            send_request(m, a);
            break;
        case BOOTSTRAP_REPLY:
            send_response(m, peer_id, a);
            break;
        case BOOTSTRAP_FOUND:
            initial_configuration(a->record, &entry);
            decide(m, a->record, buf_bytes(&entry));
            break;
        case BOOTSTRAP_ADOPT:
            decide(m, a->record, a->record->configuration);
            break;
        case BOOTSTRAP_JOIN:
            decide(m, a->record, (struct bytes){0});
            break;
        case BOOTSTRAP_WAIT:
            member_set_message(m, "%s", a->text);
            break;
        }
        buf_deinit(&entry);
    }
}

static void step_bootstrap(struct member *m, uint64_t peer_id, struct bootstrap_event *event)
{
    if (m->bootstrap.protocol == NULL) {
        return;
    }
    event->now_ms = m->now_ms;
    event->random = fresh_random(m);
    struct bootstrap_actions *actions = mem_zalloc(sizeof *actions);
    bootstrap_step(m->bootstrap.protocol, event, actions);
    run_bootstrap(m, peer_id, actions);
    mem_free(actions);
}

/* Whether this node holds any entries of its cluster. A node that has joined but received no log
 * must not vouch for the cluster. If the other nodes were wiped, it would lead them to join a
 * cluster that no longer exists. */
static bool holds_entries(const struct member *m)
{
    bool alone =
        member_control(m)->era_count > 0 && control_log(member_control(m)) == CONTROL_LOG_LOCAL;
    bool log = storage_has(m->storage, STORAGE_RAFT) &&
               wal_index_last(storage_wal(m->storage, STORAGE_RAFT)) > 0;
    return member_hard(m)->cluster_id != 0 && (m->applied_index > 0 || alone || log);
}

void member_bootstrap_open(struct member *m)
{
    struct bootstrap_peers peers;
    struct err e;
    if (bootstrap_peers_make((const char *const *)m->options.peers, m->options.peer_count, &peers,
                             &e) != ERR_OK) {
        member_fail(m, "peers: %s", e.text);
        return;
    }
    struct bootstrap_options options = {
        .self = {.directory_id = member_hard(m)->directory_id},
        .peers = &peers,
        .cluster_id = member_hard(m)->cluster_id,
        .holds_entries = holds_entries(m),
        .record = hard_state_blob_bytes(&member_hard(m)->bootstrap),
    };
    memcpy(options.self.name, member_hard(m)->name, sizeof options.self.name);
    memcpy(options.self.peer_address, m->options.peer_address, sizeof options.self.peer_address);
    memcpy(options.self.client_address, m->options.client_address,
           sizeof options.self.client_address);
    if (bootstrap_open(&options, &m->bootstrap.protocol, &e) != ERR_OK) {
        member_fail(m, "peers: %s", e.text);
    }
}

void member_bootstrap_start(struct member *m)
{
    CHECK(m->state == MEMBER_FORMING);
    CHECK(m->bootstrap.protocol != NULL);
    member_dial(m);
    /* Peers that connected while this node was opening. */
    for (size_t i = 0; i < m->peers.count; i++) {
        if (m->peers.items[i].connected) {
            member_bootstrap_peer(m, m->peers.items[i].peer_address, true);
        }
    }
    struct bootstrap_event ev = {.type = BOOTSTRAP_TICK};
    step_bootstrap(m, 0, &ev);
}

/* Resumes a first start that crashed between writing the hard state and the control file. With a
 * bootstrap record, the node continues with the recorded members, whatever --peers says now. With a
 * term but no record, it was bootstrapping alone. With neither, it has joined a cluster or taken a
 * new id (safety-rules.md B3), and must not serve that cluster by itself. */
void member_bootstrap_resume(struct member *m)
{
    CHECK(member_control(m)->era_count == 0);
    if (member_hard(m)->bootstrap.size == 0 && member_hard(m)->term > 0) {
        member_bootstrap_single(m);
        return;
    }
    struct bytes blob = hard_state_blob_bytes(&member_hard(m)->bootstrap);
    struct bootstrap_record *record = mem_zalloc(sizeof *record);
    struct err e;
    if (blob.size > 0 && bootstrap_record_decode(blob, record, &e) != ERR_OK) {
        member_fail(m, "founding record: %s", e.text);
    } else {
        submit_bootstrap(m, true, record->configuration);
    }
    mem_free(record);
}

void member_bootstrap_peer(struct member *m, const char *address, bool up)
{
    struct bootstrap_event ev = {.type = up ? BOOTSTRAP_PEER_UP : BOOTSTRAP_PEER_DOWN,
                                 .address = address};
    step_bootstrap(m, 0, &ev);
}

void member_bootstrap_request(struct member *m, uint64_t peer_id, struct bytes question)
{
    struct bootstrap_question *q = mem_zalloc(sizeof *q);
    struct err e;
    if (bootstrap_question_decode(question, q, &e) == ERR_OK && !member_reach_bars_founding(m)) {
        struct bootstrap_event ev = {.type = BOOTSTRAP_QUESTION, .question = q};
        step_bootstrap(m, peer_id, &ev);
    }
    mem_free(q);
}

void member_bootstrap_response(struct member *m, struct bytes answer)
{
    struct bootstrap_answer *a = mem_zalloc(sizeof *a);
    struct err e;
    if (bootstrap_answer_decode(answer, a, &e) == ERR_OK &&
        !(a->empty && member_reach_bars_founding(m))) {
        struct bootstrap_event ev = {.type = BOOTSTRAP_ANSWER, .answer = a};
        step_bootstrap(m, 0, &ev);
    }
    mem_free(a);
}

/* --- joining --- */

static void ask_to_join(struct member *m)
{
    Tidemark__Peer__V1__JoinRequest request;
    tidemark__peer__v1__join_request__init(&request);
    request.name = (char *)(uintptr_t)member_hard(m)->name;
    request.peer_address = m->options.peer_address;
    request.client_address = m->options.client_address;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_JOIN_REQUEST;
    message.join_request = &request;
    for (size_t i = 0; i < m->peers.count; i++) {
        if (m->peers.items[i].connected) {
            member_send_message(m, m->peers.items[i].id, &message);
        }
    }
}

static bool is_anybody_connected(const struct member *m)
{
    for (size_t i = 0; i < m->peers.count; i++) {
        if (m->peers.items[i].connected) {
            return true;
        }
    }
    return false;
}

static void join_tick(struct member *m)
{
    bool member = configuration_find(&m->configuration, member_hard(m)->directory_id) != NULL;
    if (member && m->bootstrap.join_ms != 0) {
        m->bootstrap.join_ms = 0;
        member_set_message(m, "%s", ""); /* the node no longer waits to be added */
        /* Resend the hello, because the leader records starts only for members. */
        member_hello_changed(m);
    }
    if (m->state != MEMBER_RUNNING || member || m->now_ms < m->bootstrap.join_ms) {
        return;
    }
    m->bootstrap.join_ms = m->now_ms + JOIN_INTERVAL_MS;
    bool lost = m->options.peer_count <= 1 && !is_anybody_connected(m);
    member_set_message(m, "waiting to join cluster %016" PRIx64 "%s", member_hard(m)->cluster_id,
                       lost ? ", but none of its nodes is reachable; start this node with --peers"
                            : "");
    ask_to_join(m);
}

/* --- forming: waiting until all initial members have adopted the cluster --- */

bool member_serves_clients(const struct member *m)
{
    return (m->formed && !member_upgrade_is_starting(m)) ||
           is_weakened(m->options.weaken, WEAKEN_FORMING);
}

void member_put_level(struct buf *body, unsigned level)
{
    Tidemark__Log__V1__SetSetting set;
    tidemark__log__v1__set_setting__init(&set);
    set.name = (char *)(uintptr_t)settings_at(SETTING_KEY_TS_WAL_LEVEL)->name;
    char value[16];
    (void)snprintf(value, sizeof value, "%u", level);
    set.value = value;
    tidemark__log__v1__set_setting__pack(
        &set, buf_extend(body, tidemark__log__v1__set_setting__get_packed_size(&set)));
}

void member_propose_level(struct member *m, unsigned level)
{
    struct buf body = {0};
    member_put_level(&body, level);
    member_propose_own(m, COMMAND_SET_SETTING, buf_bytes(&body));
    buf_deinit(&body);
}

void member_propose_formed(struct member *m)
{
    Tidemark__Log__V1__ClusterFormed formed;
    tidemark__log__v1__cluster_formed__init(&formed);
    formed.cluster_id = member_hard(m)->cluster_id;
    struct buf body = {0};
    tidemark__log__v1__cluster_formed__pack(
        &formed, buf_extend(&body, tidemark__log__v1__cluster_formed__get_packed_size(&formed)));
    member_propose_own(m, COMMAND_CLUSTER_FORMED, buf_bytes(&body));
    buf_deinit(&body);
}

void member_formed_tick(struct member *m)
{
    if (m->formed || !member_is_leader(m)) {
        return;
    }
    struct replica_status status = replica_status(m->replica);
    struct bootstrap_voter voters[LIMIT_NODES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (s->role != SERVER_VOTER) {
            continue;
        }
        uint64_t match = s->id == member_hard(m)->directory_id ? status.last_index : 0;
        uint64_t silent = 0;
        (void)replica_peer(m->replica, s->id, &match, &silent);
        voters[count++] = (struct bootstrap_voter){s->address, match};
    }
    char text[BOOTSTRAP_TEXT_SIZE];
    bool open = member_is_open(m, m->bootstrap.formed_proposed);
    if (bootstrap_is_formed(voters, count, text) && !open && status.leader_ready &&
        member_upgrade_new_cluster(m)) {
        /* A leadership transfer refuses these proposals. They are then not pending, so a later tick
         * repeats them. */
        member_propose_level(m, WAL_LEVEL_BYRL);
        member_propose_formed(m);
        m->bootstrap.formed_proposed = member_last_proposed(m);
    } else if (!open) {
        member_set_message(m, "%s", text);
    }
}

/* --- the tick --- */

void member_bootstrap_tick(struct member *m)
{
    if (m->state == MEMBER_FORMING && m->now_ms >= m->bootstrap.retry_ms) {
        m->bootstrap.retry_ms = m->now_ms + BOOTSTRAP_ASK_INTERVAL_MS;
        struct bootstrap_event ev = {.type = BOOTSTRAP_TICK};
        step_bootstrap(m, 0, &ev);
    }
    join_tick(m);
    member_formed_tick(m);
}

uint64_t member_bootstrap_deadline_ms(const struct member *m)
{
    if (m->state == MEMBER_FORMING) {
        return m->bootstrap.retry_ms;
    }
    bool forming = m->state == MEMBER_RUNNING && !m->formed;
    return forming ? m->now_ms + BOOTSTRAP_ASK_INTERVAL_MS / 4 : UINT64_MAX;
}

void member_bootstrap_close(struct member *m)
{
    bootstrap_close(m->bootstrap.protocol);
    m->bootstrap.protocol = NULL;
}
