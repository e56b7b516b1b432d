/* SPDX-License-Identifier: Apache-2.0 */
/* Checks that all nodes wrote the same checkpoint.
 *
 * Each node reports the hash of its manifest with its progress. If two hashes
 * differ at one index, the nodes read that checkpoint and report a hash of its
 * decoded content, because different encodings are no divergence (safety-rules.md
 * E2). All nodes read the same checkpoint, even if newer ones are made
 * meanwhile. A node waits for peers that still read another one, and joins a
 * read that a peer has begun. The outcome depends on who has a majority:
 *
 *   ours     the nodes that differ are logged
 *   another  this node has diverged. It drops its checkpoint and restarts from
 *            its log or from a peer's snapshot (safety-rules.md E4).
 *   nobody   both sides report the difference, and this node sends its
 *            checkpoint to no peer */
#include "node/member/repair/member_divergence.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/member/member_internal.h"

/* The pause after hashing, as a multiple of its duration. Two releases may write different
 * manifests for as long as both run, so hashing is limited to a fifth of the time. */
enum { PAUSE_FACTOR = 4 };

static bool is_none(struct hash128 h)
{
    return h.low == 0 && h.high == 0;
}

/* --- hashing a checkpoint's decoded content --- */

/* Hashes a checkpoint's content. It opens the checkpoint as a second tsdb beside the live one, and
 * only reads its files. */
struct content_job {
    struct job job; /* reused for opening, reading and closing */
    struct member *member;
    uint64_t index;
    struct tsdb *db;
    struct tsdb_view *view;
    struct hash128 hash;
    enum err_code code;
    struct err err;
};

bool member_long_read_begin(struct member *m)
{
    bool begins = !m->divergence.long_read;
    m->divergence.long_read = true;
    return begins;
}

void member_long_read_end(struct member *m)
{
    CHECK(m->divergence.long_read);
    m->divergence.long_read = false;
}

static void work_close(struct job *job)
{
    struct content_job *c = (struct content_job *)job;
    if (c->view != NULL) {
        tsdb_view_unpin(c->view);
    }
    tsdb_close(c->db);
}

static void done_close(struct job *job)
{
    struct content_job *c = (struct content_job *)job;
    (void)member_job_ended(c->member, job);
    member_long_read_end(c->member);
    mem_free(c);
}

static void judge(struct member *m);

static void end_content(struct content_job *c, bool go)
{
    struct member *m = c->member;
    struct member_divergence *a = &m->divergence;
    if (go && c->index == a->reading_index) { /* otherwise the hashing was cancelled */
        a->reading_index = 0;
        a->again_ms = m->now_ms + PAUSE_FACTOR * (m->now_ms - a->begun_ms);
        if (c->code == ERR_OK) {
            a->read_index = c->index;
            a->content = c->hash;
        } else { /* the checkpoint was replaced or is corrupt; a later one will be compared */
            log_warn(m->log, "node", "checkpoint-not-compared", "index=%" PRIu64 " reason=\"%s\"",
                     c->index, c->err.text);
        }
        member_send_progress(m);
        judge(m);
    }
    member_submit(m, &c->job, LANE_POOL, work_close, done_close);
}

static void work_read(struct job *job)
{
    struct content_job *c = (struct content_job *)job;
    c->code = tsdb_view_hash(c->view, &c->hash, &c->err);
}

static void done_read(struct job *job)
{
    struct content_job *c = (struct content_job *)job;
    c->member->divergence.view = NULL;
    end_content(c, member_job_ended(c->member, job));
}

static void work_open(struct job *job)
{
    struct content_job *c = (struct content_job *)job;
    struct tsdb_options options = {
        .io = storage_io(c->member->storage),
        .dir = storage_tsdb_dir(c->member->storage),
        .checkpoint_index = c->index,
    };
    c->code = tsdb_open(&options, &c->db, &c->err);
    if (c->code == ERR_OK) {
        c->view = tsdb_view_pin(c->db);
    }
}

static void done_open(struct job *job)
{
    struct content_job *c = (struct content_job *)job;
    struct member *m = c->member;
    bool go = member_job_ended(m, job);
    if (!go || c->code != ERR_OK || c->index != m->divergence.reading_index) {
        end_content(c, go);
        return;
    }
    m->divergence.view = c->view;
    member_submit_long(m, &c->job, work_read, done_read);
}

static void read_content(struct member *m)
{
    if (!member_long_read_begin(m)) {
        return;
    }
    struct content_job *c = mem_zalloc(sizeof *c);
    c->member = m;
    c->index = m->divergence.index;
    m->divergence.reading_index = c->index;
    m->divergence.tried_index = c->index;
    m->divergence.begun_ms = m->now_ms;
    member_submit(m, &c->job, LANE_POOL, work_open, done_open);
}

void member_divergence_forget(struct member *m)
{
    member_divergence_close(m);
    m->divergence.read_index = 0;
    m->divergence.content = (struct hash128){0};
    m->divergence.reading_index = 0;
    m->divergence.tried_index = 0;
    m->divergence.again_ms = 0;
}

void member_divergence_close(struct member *m)
{
    if (m->divergence.view != NULL) {
        tsdb_view_stop(m->divergence.view);
    }
}

/* --- comparing with the peers --- */

/* The voters' content hashes of the checkpoint that we hashed last. */
struct views {
    size_t voters;
    size_t with_us; /* voters that agree with us, including this node if it votes */
    struct hash128 others[LIMIT_NODES_MAX];
    const struct peer *names[LIMIT_NODES_MAX];
    size_t count;
    size_t differ; /* voters that differed at their last comparison */
    bool awaited;  /* some voter is still hashing that checkpoint */
    /* The following fields concern our newest checkpoint. */
    bool unlike; /* some peer has a different manifest */
    bool asked;  /* some peer is hashing our newest checkpoint, or has done so */
    bool busy;   /* some peer is still hashing another checkpoint */
    bool slower; /* some peer is still hashing the checkpoint that we have finished */
};

/* Compares the manifest hashes of a checkpoint that both we and the peer have. */
static void compare_manifests(const struct member_divergence *a, struct views *v, struct peer *p)
{
    if (hash128_equal(p->checkpoint_hash, a->manifest)) {
        p->equal_index = a->index;
        p->compared = false;
        p->differs = false;
        return;
    }
    v->unlike = true;
    /* Assume a difference until contents are compared; after that the last result stands. */
    p->differs |= !p->compared;
}

static void add_view(const struct member_divergence *a, struct views *v, struct peer *p)
{
    if (p->checkpoint_index == 0) { /* the peer has dropped its checkpoint */
        p->equal_index = 0;
        p->compared = false;
        p->differs = false;
    } else if (p->checkpoint_index == a->index && !is_none(p->checkpoint_hash)) {
        compare_manifests(a, v, p);
    }
    if (p->equal_index >= a->read_index) {
        v->with_us++;
    } else if (p->read_index == a->read_index) {
        p->compared = true;
        p->differs = !hash128_equal(p->content, a->content);
        if (p->differs) {
            v->names[v->count] = p;
            v->others[v->count++] = p->content;
        } else {
            v->with_us++;
        }
    } else {
        v->awaited |= p->connected && p->reading_index == a->read_index;
    }
    v->differ += p->differs ? 1 : 0;
}

static struct views collect(struct member *m)
{
    const struct member_divergence *a = &m->divergence;
    struct views v = {0};
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        bool self = s->id == member_hard(m)->directory_id;
        struct peer *p = self ? NULL : member_peer(m, s->id);
        if (p != NULL) { /* non-voters can ask for a comparison too */
            v.asked |= p->reading_index == a->index || p->read_index == a->index;
            bool reads = member_peer_is_awaited(m, p) && p->reading_index != 0;
            v.busy |= reads && p->reading_index != a->index;
            v.slower |= reads && p->reading_index == a->tried_index && a->reading_index == 0;
        }
        if (s->role != SERVER_VOTER) {
            continue;
        }
        v.voters++;
        v.with_us += self ? 1 : 0;
        if (p != NULL) {
            add_view(a, &v, p);
        }
    }
    return v;
}

/* Returns the size of the largest group of differing voters that agree with each other. *one gets
 * the index of one of them. */
static size_t largest(const struct views *v, size_t *one)
{
    size_t most = 0;
    for (size_t i = 0; i < v->count; i++) {
        size_t count = 0;
        for (size_t k = 0; k < v->count; k++) {
            count += hash128_equal(v->others[k], v->others[i]) ? 1 : 0;
        }
        if (count > most) {
            most = count;
            *one = i;
        }
    }
    return most;
}

static void dispute(struct member *m, const struct views *v, size_t one, size_t majority)
{
    char ours[HASH128_TEXT_SIZE];
    char theirs[HASH128_TEXT_SIZE];
    char text[sizeof m->divergence.text];
    hash128_text(m->divergence.content, ours);
    hash128_text(v->others[one], theirs);
    (void)snprintf(
        text, sizeof text, "checkpoint %" PRIu64 " differs from that of %s (%.8s, %.8s): %s",
        m->divergence.read_index, v->names[one]->name, ours, theirs,
        v->with_us >= majority
            ? "that node has diverged, because a majority has the same checkpoint as this node"
            : "no majority agrees with either, so neither node is repaired");
    if (strcmp(text, m->divergence.text) != 0) {
        memcpy(m->divergence.text, text, sizeof text);
        log_error(m->log, "node", "checkpoints-differ", "reason=\"%s\"", text);
    }
    m->divergence.disputed = v->with_us < majority;
}

static bool must_read(const struct member *m, const struct views *v)
{
    const struct member_divergence *a = &m->divergence;
    bool begins = v->unlike && !v->busy && m->now_ms >= a->again_ms;
    return a->tried_index != a->index && (v->asked || begins);
}

static void judge(struct member *m)
{
    if (member_is_ending(m) || m->state != MEMBER_RUNNING || is_none(m->divergence.manifest)) {
        return;
    }
    struct views v = collect(m);
    if (v.slower) { /* the pause must scale with the slowest node's hashing time */
        m->divergence.again_ms = m->now_ms + PAUSE_FACTOR * (m->now_ms - m->divergence.begun_ms);
    }
    if (member_disk_space_is_low(m) && v.differ == 0) {
        member_divergence_close(m); /* hashing keeps obsolete parts on the full disk */
    } else if (must_read(m, &v)) {
        read_content(m);
    }
    if (v.count == 0 && v.differ > 0) {
        /* The differing voters have no hash for our index right now, so keep the last verdict. */
        return;
    }
    if (v.count == 0) {
        m->divergence.disputed = false;
        m->divergence.text[0] = '\0';
        return;
    }
    size_t majority = v.voters / 2 + 1;
    size_t one = 0;
    size_t against = largest(&v, &one);
    if (against >= majority || is_weakened(m->options.weaken, WEAKEN_MAJORITY)) {
        char why[ERR_TEXT_SIZE];
        (void)snprintf(why, sizeof why,
                       "this node has diverged: its checkpoint %" PRIu64
                       " differs from that of a majority, which includes %s",
                       m->divergence.read_index, v.names[one]->name);
        member_checkpoint_lost(m, why);
        return;
    }
    if (!v.awaited) {
        dispute(m, &v, one, majority);
    }
}

void member_divergence_own(struct member *m, struct hash128 manifest)
{
    m->divergence.index = member_control(m)->checkpoint_index;
    m->divergence.manifest = manifest;
    judge(m);
}

void member_divergence_peer(struct member *m, struct peer *p,
                            const Tidemark__Peer__V1__Progress *progress)
{
    p->checkpoint_hash =
        (struct hash128){.low = progress->manifest_low, .high = progress->manifest_high};
    p->read_index = progress->read_index;
    p->reading_index = progress->reading_index;
    p->content = (struct hash128){.low = progress->content_low, .high = progress->content_high};
    judge(m);
}

struct hash128 member_manifest_hash(const struct member *m, uint64_t index)
{
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    struct buf bytes = {0};
    struct hash128 hash = {0};
    tsdb_manifest_name(index, name);
    if (index > 0 && io_join(path, storage_tsdb_dir(m->storage), name, NULL) == ERR_OK &&
        io_read_file(storage_io(m->storage), path, LIMIT_MANIFEST_SIZE_MAX, &bytes, NULL) ==
            ERR_OK) {
        hash = hash128(buf_bytes(&bytes));
    }
    buf_deinit(&bytes);
    return hash;
}

void member_divergence_opened(struct member *m, struct hash128 manifest)
{
    m->divergence.index = member_control(m)->checkpoint_index;
    m->divergence.manifest = manifest;
}
