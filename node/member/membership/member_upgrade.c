/* SPDX-License-Identifier: Apache-2.0 */
/* Proposes a higher cluster version once all members support it, and refuses commands and peers
 * that do not match the current version. */
#include "node/member/membership/member_upgrade.h"

#include <inttypes.h>
#include <string.h>

#include "node/member/member_internal.h"
#include "proto/cluster_version.h"

/* --- recording the required version in the data directory --- */

struct mark_job {
    struct job job;
    struct member *member;
    uint32_t version;
};

static void work_mark(struct job *job)
{
    struct mark_job *j = (struct mark_job *)job;
    struct err e;
    if (storage_require_version(j->member->storage, j->version, &e) != ERR_OK) {
        (void)storage_fail(j->member->storage, &e);
    }
}

static void done_mark(struct job *job)
{
    struct mark_job *j = (struct mark_job *)job;
    (void)member_job_ended(j->member, job);
    mem_free(j);
}

void member_upgrade_applied(struct member *m, uint32_t version)
{
    if (version <= m->upgrade.version) {
        return;
    }
    if (m->upgrade.version != 0) {
        log_info(m->log, "node", "cluster-version", "from=%" PRIu32 " to=%" PRIu32,
                 m->upgrade.version, version);
    }
    m->upgrade.version = version;
    /* A spare of an older release is marked like a new node, before it gets the first entries. */
    if (storage_awaits_log(member_hard(m), member_control(m)) &&
        version < m->options.cluster_version_min) {
        version = m->options.cluster_version_min;
    }
    /* Any other directory's version is lower only if an older release has logged the upgrade entry
     * and then stopped at it. */
    if (version > storage_cluster_version(m->storage)) {
        struct mark_job *j = mem_zalloc(sizeof *j);
        j->member = m;
        j->version = version;
        member_submit(m, &j->job, LANE_LOG, work_mark, done_mark);
    }
}

void member_upgrade_apply(struct member *m, const struct command *command, uint64_t index)
{
    uint32_t version = 0;
    enum err_code code = cluster_version_read(command->body, &version, NULL);
    CHECK(code == ERR_OK); /* the tsdb has already accepted this command */
    bool reaches_7 = m->upgrade.version < CLUSTER_VERSION_7 && version >= CLUSTER_VERSION_7;
    member_upgrade_applied(m, version);
    if (reaches_7) {
        member_upgrade_settings(m, index);
    }
}

uint32_t member_upgrade_required(const struct member *m)
{
    uint32_t marked = storage_cluster_version(m->storage);
    return marked > m->options.cluster_version_min ? marked : m->options.cluster_version_min;
}

static void disconnect_old_peers(struct member *m)
{
    uint32_t required = member_upgrade_required(m);
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (p->connected && p->cluster_version_max < required) {
            m->host.disconnect(m->host.context, p->id, "it does not support the cluster version");
        }
    }
}

enum err_code member_upgrade_allows(const struct member *m, enum command_kind kind, struct err *e)
{
    uint32_t needed = command_cluster_version(kind);
    if (needed > m->upgrade.version) {
        return cluster_version_refuse(e, ERR_STATE, needed, "this request");
    }
    return ERR_OK;
}

/* --- raising the version --- */

static void propose_own(struct member *m, uint32_t version)
{
    struct buf body = {0};
    cluster_version_put(&body, version);
    member_propose_own(m, COMMAND_CLUSTER_VERSION, buf_bytes(&body));
    buf_deinit(&body);
}

/* Raises the state of an older release. A majority is enough, because every node that can talk to
 * this one supports the version. The raise may already be in the log, so that is applied first. */
static void migrate(struct member *m)
{
    if (m->upgrade.version < m->options.cluster_version_min && member_is_proposer(m) &&
        m->replica != NULL && m->applied_index >= replica_status(m->replica).commit_index &&
        m->level == NULL && !member_is_open(m, m->upgrade.first_index)) {
        propose_own(m, m->options.cluster_version_min);
        m->upgrade.first_index = member_last_proposed(m);
    }
}

void member_upgrade_tick(struct member *m)
{
    disconnect_old_peers(m);
    migrate(m);
}

bool member_upgrade_new_cluster(struct member *m)
{
    const struct control *control = member_control(m);
    /* A standalone node that switches to Raft forms a cluster too, but keeps its version. */
    if (control->era_count != 1 || control->eras[0].index_first != 1) {
        return true;
    }
    uint32_t version = m->options.cluster_version_new;
    for (size_t i = 0; i < m->configuration.count; i++) {
        uint64_t id = m->configuration.servers[i].id;
        const struct peer *p = member_peer_find(m, id);
        uint32_t supported = p == NULL ? m->options.cluster_version_min : p->cluster_version_max;
        if (id != member_hard(m)->directory_id && supported < version) {
            version = supported;
        }
    }
    if (version <= m->upgrade.version) {
        return true;
    }
    /* A node that joined an existing cluster takes it for forming until it has applied the log. */
    if (m->applied_index < replica_status(m->replica).commit_index) {
        return false;
    }
    propose_own(m, version);
    return true;
}

static bool changes_default_level(const struct member *m, uint32_t version)
{
    return m->state == MEMBER_STANDALONE && m->upgrade.version < CLUSTER_VERSION_7 &&
           version >= CLUSTER_VERSION_7;
}

/* Version 7 raises a level that the settings do not name to sync. If the node's options ask for no
 * syncs, the level is therefore named first, unless a change of the level is about to do that. */
static void keep_level(struct member *m, uint32_t version)
{
    bool asks_for_less =
        m->options.wal_level == WAL_LEVEL_FLUSH || m->options.wal_level == WAL_LEVEL_OFF;
    if (changes_default_level(m, version) && asks_for_less && m->level == NULL &&
        !member_is_level_chosen(m)) {
        member_propose_level(m, m->settings.wal_level);
    }
}

/* Gives a new node the level of its options, unless that is its level by default. */
static void set_first_level(struct member *m, uint32_t version)
{
    bool is_default = changes_default_level(m, version)
                          ? m->options.is_wal_level_default
                          : m->options.wal_level == m->settings.wal_level;
    if (!is_default) {
        member_propose_level(m, m->options.wal_level);
    }
}

void member_upgrade_standalone(struct member *m)
{
    CHECK(m->state == MEMBER_STANDALONE);
    uint32_t required = member_upgrade_required(m);
    if (m->applied_index == 0 && m->standalone.index == 0) {
        set_first_level(m, required);
    } else {
        keep_level(m, required);
    }
    if (required > m->upgrade.version) {
        propose_own(m, required);
        m->upgrade.first_index = member_last_proposed(m);
    }
}

bool member_upgrade_is_starting(const struct member *m)
{
    return m->upgrade.version < m->options.cluster_version_min ||
           (m->upgrade.version < storage_cluster_version(m->storage) &&
            member_is_open(m, m->upgrade.first_index));
}

bool member_upgrade_is_migrating(const struct member *m)
{
    /* A new cluster's log begins at the first version too, but its directories have the mark. */
    bool is_old = storage_cluster_version(m->storage) < m->options.cluster_version_min ||
                  m->upgrade.version > 1;
    return m->formed && m->upgrade.version < m->options.cluster_version_min && is_old;
}

/* Lists the members that are not known to support the version now. A member that is not connected
 * may have gone back to an older program since its last hello. Spares count, because they can
 * become voters. */
static void list_blockers(const struct member *m, uint32_t version, struct buf *text)
{
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        const struct peer *p = member_peer_find(m, s->id);
        bool connected = p != NULL && p->connected;
        if (s->id == member_hard(m)->directory_id ||
            (connected && p->cluster_version_max >= version)) {
            continue;
        }
        buf_printf(text, "%s%.*s ", text->size == 0 ? "" : ", ", (int)strcspn(s->address, "@"),
                   s->address);
        if (connected) {
            buf_printf(text, "runs tidemarkd %s", p->version);
        } else {
            buf_printf(text, "is unreachable");
        }
    }
}

static void finalize_here(struct member *m, uint32_t version, struct member_request *r)
{
    struct buf text = {0};
    list_blockers(m, version, &text);
    if (text.size > 0) {
        member_start_request(m, r);
        member_reply_error(r, ERR_STATE,
                           "cannot raise the cluster version to %" PRIu32
                           ": %.*s; upgrade and start every member, then retry",
                           version, (int)text.size, (const char *)text.data);
    } else {
        keep_level(m, version);
        cluster_version_put(&text, version);
        struct command command = {.kind = COMMAND_CLUSTER_VERSION, .body = buf_bytes(&text)};
        member_propose(m, &command, r);
    }
    buf_deinit(&text);
}

void member_finalize(struct member *m, struct member_request *r)
{
    uint32_t version = m->options.cluster_version_max;
    if (m->upgrade.version < version && member_may_propose(m)) {
        finalize_here(m, version, r);
        return;
    }
    member_start_request(m, r);
    if (m->upgrade.version >= version) {
        member_reply_ok(r, 0);
    } else if (m->replica == NULL || member_is_leader(m)) {
        member_reply_error(r, ERR_UNAVAILABLE, "the node is starting; retry");
    } else {
        member_reply_error(r, ERR_NOT_LEADER, "%s",
                           member_why_not_here(m, "only the leader raises the cluster version"));
    }
}
