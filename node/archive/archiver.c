/* SPDX-License-Identifier: Apache-2.0 */
/* Schedules the copying of due archive files, retries after failures, records each outcome in the
 * log, and checks the archive directory periodically. */
#include "node/archive/archiver.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/backoff.h"
#include "base/utf8.h"
#include "io/object_url.h"
#include "node/archive/archive_copy.h"
#include "node/member/member_internal.h"
#include "tsdb/settings/settings.h"

enum {
    PAUSE_MS_MIN = 1000, /* delay before the same file is tried again; doubles with each failure */
    PAUSE_MS_MAX = 30000,
    PLACE_CHECK_MS = 10 * 60 * 1000,
    PLACE_LOST_CHECK_MS = 2000,
    /* How long a new leader waits for the other members to check their archive directories. */
    PLACE_REPORTS_WAIT_MS = 5000,
    PLACE_RENEWAL_MS = 60 * 60 * 1000,
    BACKLOG_SHARE = 2, /* the status reports a backlog from archive_keep_size divided by this */
};

struct archiver {
    char dir[IO_PATH_MAX];              /* the archive directory or URL; "": none */
    const struct object_stores *stores; /* NULL, unless 'dir' is a URL */
    bool commands_allowed;
    bool woken;

    struct archive_copy *copy;    /* NULL: no copy is running */
    struct archive_header header; /* describes the file that is being copied, or was tried last */
    char command[SETTING_VALUE_SIZE];
    uint64_t pause_ms;
    uint64_t retry_ms;
    uint64_t proposed_index; /* log index of the last command that this archiver proposed */

    /* Number of the open archive file that was last seen to contain changes. */
    uint64_t changed_number;
    uint64_t changed_ms; /* when file changed_number was first seen to contain changes */
    uint64_t gaps_logged;
    /* When the next check of the directory is due; UINT64_MAX: a check is running. */
    uint64_t place_check_ms;
    uint64_t place_renewal_ms;   /* when the marker object in an S3 bucket is rewritten next */
    uint64_t place_stored_count; /* how many files the cluster had stored at the last check */
    uint64_t place_term;         /* the Raft term in which the last finished check began */
    uint64_t place_lost_id;      /* the directory's id if the last check found it lost, or else 0 */
    struct err place_loss;       /* why the directory counts as lost */
};

struct archiver *archiver_open(const struct member_options *options)
{
    struct archiver *a = mem_zalloc(sizeof *a);
    const char *place = options->archive_dir != NULL ? options->archive_dir : "";
    (void)snprintf(a->dir, sizeof a->dir, "%s", place);
    a->stores = object_url_is(place) ? options->archive_stores : NULL;
    a->commands_allowed = options->archive_command_allowed;
    a->gaps_logged = UINT64_MAX;
    return a;
}

void archiver_close(struct archiver *a)
{
    archive_copy_close(a->copy);
    mem_free(a);
}

struct archive_status archiver_status(const struct member *m)
{
    if (m->db == NULL) {
        return (struct archive_status){0};
    }
    struct archive_status s = archive_state_status(m->db);
    s.cluster_id = member_hard(m)->cluster_id;
    return s;
}

/* --- reporting --- */

/* Returns the longest valid UTF-8 prefix of 'text' that fits in an archive event. */
static struct bytes fit_text(const char *text)
{
    struct bytes all = bytes_str(text);
    size_t size = 0;
    for (;;) {
        size_t more = utf8_size(bytes_of(all.data + size, all.size - size));
        if (more == 0 || size + more >= ARCHIVE_TEXT_SIZE) {
            return bytes_of(text, size);
        }
        size += more;
    }
}

static void propose(struct member *m, enum archive_event_kind kind, uint64_t number,
                    const char *text)
{
    if (!member_may_propose(m)) {
        return;
    }
    struct buf body = {0};
    struct archive_event event = {kind, number, fit_text(text), 0};
    if (kind == ARCHIVE_FAILED && m->archiver->copy != NULL) {
        event.lost_place_id = archive_copy_lost_place(m->archiver->copy);
    }
    archive_event_put(&body, &event);
    member_propose_own(m, COMMAND_ARCHIVE, buf_bytes(&body));
    m->archiver->proposed_index = member_last_proposed(m);
    buf_deinit(&body);
}

static void end_attempt(struct member *m, enum archive_outcome outcome, const char *why)
{
    struct archiver *a = m->archiver;
    const struct archive_header *h = &a->header;
    char name[ARCHIVE_NAME_SIZE];
    (void)archive_name(h, name);
    uint64_t pause_ms =
        backoff_next(PAUSE_MS_MIN, PAUSE_MS_MAX, outcome == ARCHIVE_COPY_FAILED ? a->pause_ms : 0);
    a->retry_ms = m->now_ms + pause_ms;
    a->pause_ms = outcome == ARCHIVE_COPY_FAILED ? pause_ms : 0;
    if (outcome == ARCHIVE_COPY_STORED) {
        log_info(m->log, "node", "archived", "file=%s first=%" PRIu64 " last=%" PRIu64, name,
                 h->range.index_first, h->range.index_last);
        propose(m, h->is_gap ? ARCHIVE_GAP_STORED : ARCHIVE_STORED, h->range.number, "");
    } else if (outcome != ARCHIVE_COPY_ABANDONED) {
        log_warn(m->log, "node", "archive-failed", "file=%s reason=\"%s\"", name, why);
        propose(m, outcome == ARCHIVE_COPY_LOST ? ARCHIVE_LOST : ARCHIVE_FAILED, h->range.number,
                why);
    }
    archive_copy_close(a->copy);
    a->copy = NULL;
}

/* --- the directory --- */

/* Returns the peer at 'position' in the configuration, or NULL if it is this node or is not
 * connected. */
static const struct peer *connected_member(const struct member *m, size_t position)
{
    const struct peer *p = member_peer_find(m, m->configuration.servers[position].id);
    return p != NULL && p->connected ? p : NULL;
}

static bool awaits_reports(const struct member *m)
{
    if (m->now_ms >= m->leadership.role_ms + PLACE_REPORTS_WAIT_MS) {
        return false;
    }
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct peer *p = connected_member(m, i);
        if (p != NULL && member_peer_is_awaited(m, p) &&
            p->archive_check_term < member_hard(m)->term) {
            return true;
        }
    }
    return false;
}

static bool is_missed_by_member(const struct member *m, uint64_t place_id)
{
    for (size_t i = 0; i < m->configuration.count && place_id != 0; i++) {
        const struct peer *p = connected_member(m, i);
        if (p != NULL && p->archive_lost_id == place_id) {
            return true;
        }
    }
    return false;
}

static bool may_start(const struct member *m)
{
    return m->level == NULL && !member_is_draining(m) && member_may_propose(m) &&
           (m->state == MEMBER_STANDALONE ||
            (!member_leadership_is_behind(m) && !awaits_reports(m))) &&
           !member_is_open(m, m->archiver->proposed_index);
}

static struct archive_place place_of(const struct member *m, const struct archive_status *s)
{
    struct archive_place p = {.io = storage_io(m->storage),
                              .log = m->log,
                              .data_dir = storage_dir(m->storage),
                              .dir = m->archiver->dir,
                              .stores = m->archiver->stores,
                              .stop = &m->stop.closed,
                              .cluster_id = s->cluster_id,
                              .node_id = member_hard(m)->directory_id,
                              .stored_count = s->stats.stored_count,
                              .leads = may_start(m)};
    uint64_t id = archive_place_id(&p);
    p.is_missed = (id != 0 && id == s->lost_place_id) || is_missed_by_member(m, id);
    return p;
}

struct place_job {
    struct job job;
    struct member *member;
    struct archive_place place;
    uint64_t term;
    bool is_lost;
    struct err err;
};

/* Checks only whether the archive directory is lost. Other errors are reported when the node has a
 * file to store. */
static void work_place(struct job *job)
{
    struct place_job *j = (struct place_job *)job;
    j->is_lost = archive_place_check(&j->place, &j->err) == ERR_STATE && j->place.stored_count > 0;
}

static void done_place(struct job *job)
{
    struct place_job *j = (struct place_job *)job;
    struct member *m = j->member;
    if (member_job_ended(m, job)) {
        struct archiver *a = m->archiver;
        if (j->is_lost && a->place_lost_id == 0) {
            log_warn(m->log, "node", "archive-dir-lost", "reason=\"%s\"", j->err.text);
        }
        a->place_term = j->term;
        a->place_lost_id = j->is_lost ? archive_place_id(&j->place) : 0;
        a->place_loss = j->err;
        a->place_check_ms = m->now_ms + (j->is_lost ? PLACE_LOST_CHECK_MS : PLACE_CHECK_MS);
    }
    mem_free(j);
}

/* Starts a check of the archive directory if one is due. Followers check too: a node can notice the
 * loss of the marker file as leader only if it has seen the marker before. A check follows each
 * stored file, because the leader may have created the marker for that file. One also runs in each
 * term, to report to the new leader. */
static void check_place(struct member *m, const struct archive_status *s)
{
    struct archiver *a = m->archiver;
    bool has_news =
        a->place_stored_count != s->stats.stored_count || a->place_term != member_hard(m)->term;
    bool is_due = m->now_ms >= a->place_check_ms || (a->place_check_ms != UINT64_MAX && has_news);
    if (!s->on || a->dir[0] == '\0' || !is_due || m->level != NULL || member_is_draining(m)) {
        return;
    }
    struct place_job *j = mem_zalloc(sizeof *j);
    j->member = m;
    j->term = member_hard(m)->term;
    j->place = place_of(m, s);
    j->place.renews = j->place.leads && m->now_ms >= a->place_renewal_ms;
    if (j->place.renews) {
        a->place_renewal_ms = m->now_ms + PLACE_RENEWAL_MS;
    }
    a->place_check_ms = UINT64_MAX;
    a->place_stored_count = s->stats.stored_count;
    member_submit(m, &j->job, LANE_ARCHIVE, work_place, done_place);
}

void archiver_put_progress(const struct member *m, Tidemark__Peer__V1__Progress *progress)
{
    const struct archiver *a = m->archiver;
    if (m->db != NULL) {
        progress->archive_check_term = a->dir[0] != '\0' ? a->place_term : member_hard(m)->term;
        progress->archive_lost_id = a->place_lost_id;
    }
}

bool archiver_has_place(const struct member *m)
{
    return m->archiver->dir[0] != '\0' ||
           (m->settings.values != NULL &&
            settings_value_text(m->settings.values, SETTING_KEY_ARCHIVE_COMMAND)[0] != '\0');
}

/* --- starting a copy --- */

static enum err_code check_target(const struct member *m, struct err *e)
{
    const struct archiver *a = m->archiver;
    const char *node = member_hard(m)->name;
    if (a->command[0] != '\0' && !a->commands_allowed) {
        return err_set(e, ERR_PERMISSION,
                       "node %s may not run archive_command; start it with --allow-archive-command",
                       node);
    }
    if (a->command[0] == '\0' && a->dir[0] == '\0') {
        return err_set(e, ERR_STATE,
                       "node %s has no destination; start it with --archive-dir, or set "
                       "archive_command",
                       node);
    }
    return ERR_OK;
}

static void store_next(struct member *m, const struct archive_status *s)
{
    struct archiver *a = m->archiver;
    const struct archive_range gap = {.number = s->marker_number, .index_first = s->marker_index};
    const struct archive_range *range = gap.number != 0 ? &gap : &s->next;
    struct archive_header h = archive_state_header(s, range->number);
    h.is_gap = gap.number != 0;
    h.range = *range;
    bool again = h.range.number == a->header.range.number && h.is_gap == a->header.is_gap;
    if (h.range.number == 0 || (again && m->now_ms < a->retry_ms)) {
        return;
    }
    a->header = h;
    (void)snprintf(a->command, sizeof a->command, "%s",
                   settings_value_text(m->settings.values, SETTING_KEY_ARCHIVE_COMMAND));
    struct err e;
    if (check_target(m, &e) != ERR_OK) {
        end_attempt(m, ARCHIVE_COPY_FAILED, e.text);
        return;
    }
    struct archive_target target = {
        .place = place_of(m, s), .command = a->command, .node_id = member_hard(m)->directory_id};
    a->copy = archive_copy_start(m, &target, &h, end_attempt);
}

/* Whether archive_timeout requires closing the open archive file. Every node tracks the timeout, so
 * that a new leader does not restart it. While files are pending, closing another one would not
 * archive anything sooner. */
static bool is_switch_due(struct member *m, const struct archive_status *s)
{
    struct archiver *a = m->archiver;
    if (s->open_has_changes && a->changed_number != s->open.number) {
        a->changed_number = s->open.number;
        a->changed_ms = m->now_ms;
    }
    uint64_t timeout_ms = (uint64_t)settings_value(m->settings.values, SETTING_KEY_ARCHIVE_TIMEOUT);
    return s->open_has_changes && s->pending_count == 0 && timeout_ms != 0 &&
           m->now_ms >= a->changed_ms + timeout_ms;
}

static void log_gap(struct member *m, const struct archive_gaps *gaps)
{
    if (gaps->count > m->archiver->gaps_logged) {
        log_error(m->log, "node", "archive-gap", "first=%" PRIu64 " last=%" PRIu64,
                  gaps->index_first, gaps->index_last);
    }
    m->archiver->gaps_logged = gaps->count;
}

void archiver_tick(struct member *m)
{
    struct archiver *a = m->archiver;
    a->woken = false;
    if (a->copy != NULL) {
        archive_copy_tick(a->copy);
    }
    if (m->db == NULL) {
        return;
    }
    struct archive_status s = archiver_status(m);
    log_gap(m, &s.gaps);
    check_place(m, &s);
    bool switch_due =
        s.on && (is_switch_due(m, &s) || member_erasure_awaits_archive(m, s.open.index_first));
    if (!s.on || a->copy != NULL || !may_start(m)) {
        return;
    }
    if (switch_due) {
        propose(m, ARCHIVE_SWITCH, 0, "");
    } else {
        store_next(m, &s);
    }
}

uint64_t archiver_deadline_ms(const struct member *m)
{
    return m->archiver->woken ? m->now_ms : UINT64_MAX;
}

void archiver_applied(struct member *m, enum command_kind kind)
{
    struct archiver *a = m->archiver;
    bool may_be_mended = kind == COMMAND_SET_SETTING && a->pause_ms != 0;
    if (may_be_mended) {
        a->pause_ms = 0;
        a->retry_ms = 0;
    }
    a->woken = a->woken || may_be_mended || kind == COMMAND_ARCHIVE;
}

void archiver_response(struct member *m, uint64_t peer_id,
                       const Tidemark__Peer__V1__ArchiveResponse *response)
{
    if (m->archiver->copy != NULL) {
        archive_copy_response(m->archiver->copy, peer_id, response);
    }
}

bool archiver_is_failing(const struct member *m)
{
    struct archive_status s = archiver_status(m);
    return s.failure[0] != '\0' || (s.on && m->archiver->place_lost_id != 0);
}

void archiver_message(const struct member *m, char *dst, size_t size)
{
    struct archive_status s = archiver_status(m);
    if (!s.on) {
        return;
    }
    uint64_t keep_size =
        (uint64_t)settings_value(m->settings.values, SETTING_KEY_ARCHIVE_KEEP_SIZE);
    if (s.failure[0] != '\0' || s.held_size > keep_size / BACKLOG_SHARE) {
        (void)snprintf(dst, size,
                       "the archive %s%s; %" PRIu64 " MiB of log are waiting, and beyond %" PRIu64
                       " MiB (archive_keep_size) the archive gets a gap",
                       s.failure[0] != '\0' ? "is failing: " : "is too slow", s.failure,
                       s.held_size / LIMIT_MIB, keep_size / LIMIT_MIB);
    } else if (m->archiver->place_lost_id != 0) {
        (void)snprintf(dst, size, "%s", m->archiver->place_loss.text);
    }
}

/* --- restrictions that archiving imposes --- */

static const struct control_era *current_era(const struct member *m)
{
    const struct control *control = member_control(m);
    CHECK(control->era_count > 0);
    return &control->eras[control->era_count - 1];
}

uint64_t archiver_truncation_max(const struct member *m, bool local)
{
    uint64_t held = archiver_status(m).held_index;
    if (held == 0) {
        return UINT64_MAX;
    }
    const struct control_era *era = current_era(m);
    bool only_copies = local && era->log == CONTROL_LOG_RAFT && held >= era->index_first;
    return only_copies ? UINT64_MAX : held - 1;
}

enum err_code archiver_allows_command(const struct member *m, const struct command *command,
                                      struct err *e)
{
    struct setting_change c;
    struct settings *next = NULL;
    if (command->kind != COMMAND_SET_SETTING || m->state != MEMBER_STANDALONE ||
        m->settings.wal_level != WAL_LEVEL_OFF ||
        settings_read_change(command->body, &c, NULL) != ERR_OK ||
        settings_apply(m->settings.values, &c, m->upgrade.version, 0, &next, NULL) != ERR_OK) {
        return ERR_OK;
    }
    bool on = settings_value(next, SETTING_KEY_ARCHIVE_MODE) != 0;
    settings_unref(next);
    return on ? err_set(e, ERR_STATE,
                        "archive_mode stays off: a standalone node logs no rows at "
                        "ts.wal.wal_level 0; set that to 1, 2 or 3 first")
              : ERR_OK;
}

enum err_code archiver_allows_level(const struct member *m, unsigned level, struct err *e)
{
    struct archive_status s = archiver_status(m);
    if (s.on && level == WAL_LEVEL_OFF) {
        return err_set(e, ERR_STATE,
                       "the archive needs the rows in the log; set archive_mode to off first");
    }
    /* Switching to WAL level 3 begins a new Raft log, which discards the earlier one. */
    if (s.on && level == WAL_LEVEL_BYRL && s.held_index < current_era(m)->index_first) {
        return err_set(e, ERR_UNAVAILABLE,
                       "the archive still needs the earlier Raft log; retry when 'tidemark status' "
                       "shows no waiting archive file");
    }
    return ERR_OK;
}
