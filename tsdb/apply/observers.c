/* SPDX-License-Identifier: Apache-2.0 */
/* The table of observers. */
#include "tsdb/apply/observers.h"

#include "base/check.h"
#include "tsdb/apply/loss_account.h"
#include "tsdb/changes/change_capture.h"
#include "tsdb/effect/effect.h"
#include "tsdb/rollup/history_hooks.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_policy.h"
#include "tsdb/vacuum/vacuum.h"

typedef void observer(const struct effect_context *c, const struct effect *x);

/* The first four change the replicated state, so all releases must call them in this order. */
static observer *const observers[] = {
    change_capture_observe, /* the change stream */
    vacuum_observe,         /* the undo list */
    history_observe,        /* frozen history; a purge freezes buckets before they become dirty */
    rollup_observe,         /* the dirty marks of views and history */
    loss_account_observe,   /* warnings about rows */
    rollup_policy_observe,  /* warnings about buckets */
};

void observers_announce(const struct effect_context *c, const struct effect *x)
{
    CHECK(x->kind != EFFECT_NONE);
    CHECK(x->table != NULL);
    CHECK(x->old == NULL || x->old->table == x->table);
    CHECK(x->new == NULL || x->new->table == x->table);
    CHECK(x->kind != EFFECT_DELETE_RANGE || x->times.first <= x->times.last);
    for (size_t i = 0; i < sizeof observers / sizeof observers[0]; i++) {
        observers[i](c, x);
    }
}
