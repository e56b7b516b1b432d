/* SPDX-License-Identifier: Apache-2.0 */
/* Logs a checkpoint just before a destructive change: ten in a row, and then one a minute.
 *
 * A transaction that has read is refused after a checkpoint, and its session proposes it again
 * (tsdb/transaction/conflicts.h). That second attempt must not get another checkpoint. */
#include "node/member/kept/kept_state.h"
#include "node/member/member_internal.h"
#include "proto/transaction.h"
#include "tsdb/kept/kept_search.h"

enum {
    FORCED_EVERY_MS = 60 * 1000,
    ATTEMPT_MS = 60 * 1000,
    EXPIRY_ATTEMPT_MS = 60 * 60 * 1000, /* a materialized view can hold an expiry back for long */
};

static uint64_t hash_of(struct kept_cause cause)
{
    return kept_causes_hash(&(struct kept_causes){.items = &cause, .count = 1});
}

void kept_forcing_succeeded(struct kept_forcing *f, const struct kept_cause *cause)
{
    uint64_t hash = hash_of(*cause);
    for (size_t i = 0; i < KEPT_ATTEMPTS_MAX; i++) {
        if (f->attempts[i].hash == hash) {
            f->attempts[i].until_ms = 0;
        }
    }
}

static bool is_repeated(const struct member *m, uint64_t hash)
{
    const struct kept_forcing *f = &m->kept->forcing;
    for (size_t i = 0; i < KEPT_ATTEMPTS_MAX; i++) {
        if (f->attempts[i].hash == hash && m->now_ms < f->attempts[i].until_ms) {
            return true;
        }
    }
    return false;
}

static bool take_allowance(uint64_t *rested_ms, uint64_t now_ms)
{
    uint64_t next_ms = (*rested_ms > now_ms ? *rested_ms : now_ms) + FORCED_EVERY_MS;
    if (next_ms > now_ms + ((uint64_t)KEPT_FORCED_IN_A_ROW * FORCED_EVERY_MS)) {
        return false;
    }
    *rested_ms = next_ms;
    return true;
}

/* All entries would wait behind a checkpoint that cannot begin, also those that free space. */
static bool may_force(const struct member *m)
{
    return m->level == NULL && m->membership.removed_count == 0 &&
           !member_checkpoint_is_blocked(m) && !member_disk_space_is_low(m) &&
           !member_disk_space_of_peer_is_low(m);
}

static bool is_at_checkpoint(const struct member *m)
{
    return member_may_propose(m) && member_proposer_is_idle(m) &&
           m->schedule.index_changed < m->kept->last_index;
}

static enum kept_allowance allowance_of(const struct kept_causes *causes)
{
    enum kept_kind kind = causes->items[causes->count - 1].kind; /* definitions come last */
    if (kept_causes_row_count(causes) > KEPT_SMALL_ROWS_MAX) {
        return KEPT_FOR_LARGE;
    }
    if (kind == KEPT_IMPORT) {
        return KEPT_FOR_IMPORTS;
    }
    return kind == KEPT_DELETE || kind == KEPT_UPDATE ? KEPT_FOR_SMALL_EDITS : KEPT_FOR_OTHERS;
}

static bool force(struct member *m, enum command_kind kind, const struct kept_causes *causes)
{
    struct kept_forcing *f = &m->kept->forcing;
    uint64_t hash = hash_of(causes->items[0]);
    bool may_repeat = kind == COMMAND_TRANSACTION || kind == COMMAND_EXPIRE;
    if (is_at_checkpoint(m) || (may_repeat && is_repeated(m, hash))) {
        f->is_denying = false;
        return false;
    }
    f->is_denying =
        !may_force(m) || !take_allowance(&f->rested_ms[allowance_of(causes)], m->now_ms);
    if (f->is_denying) {
        return false;
    }
    f->attempts[f->count++ % KEPT_ATTEMPTS_MAX] = (struct kept_attempt){
        hash, m->now_ms + (kind == COMMAND_EXPIRE ? EXPIRY_ATTEMPT_MS : ATTEMPT_MS)};
    member_checkpoint_propose_plain(m);
    return true;
}

/* Replaces a transaction that applying would refuse by an empty one that it refuses too. The log
 * then has the rows only once. The leader cannot refuse it itself: the command may be a repetition,
 * whose first result only applying knows. */
static bool replace_outdated(struct member *m, struct command command, struct member_request *r)
{
    struct stamp stamp;
    if (command.kind != COMMAND_TRANSACTION || !transaction_find_stamp(command.body, &stamp) ||
        stamp.snapshot == 0 || !member_may_propose(m)) {
        return false;
    }
    struct buf body = {0};
    transaction_put_stamp(&body, &(struct stamp){.snapshot = UINT64_MAX});
    command.body = buf_bytes(&body);
    member_propose_now(m, &command, r);
    buf_deinit(&body);
    return true;
}

bool member_kept_precede(struct member *m, const struct command *command, struct member_request *r)
{
    struct kept_causes causes = {0};
    kept_search_predict(m->db, command, &causes);
    bool is_forced = causes.count > 0 && force(m, command->kind, &causes);
    kept_causes_deinit(&causes);
    return is_forced && replace_outdated(m, *command, r);
}
