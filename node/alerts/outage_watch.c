/* SPDX-License-Identifier: Apache-2.0 */
/* Measures outages by the gaps in this node's service, and by the last signs of life before it. */
#include "node/alerts/outage_watch.h"

#include "base/check.h"

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static int64_t greatest(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static void extend_wait(struct outage_watch *w, int64_t end_ms, int64_t length_ms)
{
    CHECK(w->speed > 0);
    int64_t wait_max_ms = OUTAGE_WAIT_MS_MAX / w->speed;
    int64_t wait_ms = least(greatest(length_ms, 0) + (OUTAGE_MARGIN_MS / w->speed), wait_max_ms);
    w->resume_ms = greatest(w->resume_ms, end_ms + wait_ms);
}

void outage_watch_note_commit(struct outage_watch *w, int64_t wall_ms)
{
    if (wall_ms < w->opened_wall_ms) {
        w->commit_wall_ms = greatest(w->commit_wall_ms, wall_ms);
    }
}

int64_t outage_watch_note_service(struct outage_watch *w, int64_t now_ms, int64_t wall_ms)
{
    int64_t gap_ms = w->has_served ? now_ms - w->served_ms : 0;
    if (!w->has_served) {
        w->has_served = true;
        w->first_ms = now_ms;
        w->first_wall_ms = wall_ms;
    }
    w->served_ms = now_ms;
    if (gap_ms < OUTAGE_MS_MIN) {
        return 0;
    }
    extend_wait(w, now_ms, gap_ms);
    return gap_ms;
}

int64_t outage_watch_note_disks(struct outage_watch *w, bool is_blocked, int64_t now_ms)
{
    int64_t length_ms = w->is_blocked && !is_blocked ? now_ms - w->blocked_ms : 0;
    w->blocked_ms = w->is_blocked ? w->blocked_ms : now_ms;
    w->is_blocked = is_blocked;
    if (length_ms < OUTAGE_MS_MIN) {
        return 0;
    }
    extend_wait(w, now_ms, length_ms);
    return length_ms;
}

void outage_watch_note_takeover(struct outage_watch *w, int64_t beat_wall_ms, int64_t now_ms,
                                int64_t wall_ms)
{
    if (w->has_served) {
        extend_wait(w, w->first_ms, w->first_wall_ms - greatest(w->commit_wall_ms, beat_wall_ms));
    }
    /* An overdue beat also shows that the last leader was itself still waiting. */
    extend_wait(w, now_ms, wall_ms - beat_wall_ms - OUTAGE_BEAT_MS);
}

void outage_watch_begin_wait(struct outage_watch *w, int64_t now_ms, int64_t wall_ms)
{
    struct outage_streak *s = &w->streak;
    int64_t gap_ms = greatest(wall_ms - s->last_wall_ms, 0);
    if (s->last_wall_ms == 0 || gap_ms > OUTAGE_STREAK_GAP_MS_MAX) {
        s->silence_ms = 0;
    } else {
        /* With this limit, the second outage of a streak still gets its full wait. */
        s->silence_ms += least(gap_ms, OUTAGE_WAIT_MS_MAX / w->speed);
    }
    s->last_wall_ms = wall_ms;
    w->behind_ms = now_ms;
    w->resume_ms = least(w->resume_ms, now_ms + (OUTAGE_SILENCE_MS_MAX / w->speed) - s->silence_ms);
}

void outage_watch_note_rules(struct outage_watch *w, bool has_rules, bool is_behind, int64_t now_ms)
{
    /* A wait that the streak has cut short does not show that the outages have ended. */
    bool may_be_cut = w->streak.silence_ms > OUTAGE_WAIT_MS_MAX / w->speed;
    int64_t calm_ms = has_rules && !may_be_cut ? OUTAGE_MARGIN_MS : OUTAGE_WAIT_MS_MAX;
    if (is_behind) {
        w->behind_ms = now_ms;
    } else if (now_ms - w->behind_ms >= calm_ms / w->speed) {
        w->streak = (struct outage_streak){0};
    }
}

bool outage_watch_is_overdue(const struct outage_watch *w)
{
    return w->streak.silence_ms >= OUTAGE_SILENCE_MS_MAX / w->speed;
}

int64_t outage_watch_wait_ms(const struct outage_watch *w, int64_t now_ms)
{
    return greatest(w->resume_ms - now_ms, 0);
}
