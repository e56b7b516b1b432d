/* SPDX-License-Identifier: Apache-2.0 */
/* Derives the settings and the context of a helper thread from those of its statement. */
#include "sql/core/sql_fork.h"

static const char *ask_interrupted(void *session)
{
    const struct sql_fork *f = session;
    if (f->is_dropped == NULL) {
        return NULL;
    }
    if (atomic_load_explicit(f->is_dropped, memory_order_relaxed)) {
        return "the slice is dropped";
    }
    const struct sql_settings *s = f->statement;
    return s->interrupted != NULL ? s->interrupted(s->session) : NULL;
}

static const char *refuse_setting(void *session, const char *name)
{
    sql_fail(&((struct sql_fork *)session)->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
             "a slice cannot read the setting %s", name);
    return NULL;
}

void sql_fork_init(struct sql_fork *f, const struct sql_context *statement, size_t memory_limit,
                   const atomic_bool *is_dropped)
{
    f->statement = statement->settings;
    f->is_dropped = is_dropped;
    f->settings = *statement->settings;
    f->settings.memory_limit = memory_limit;
    f->settings.spill = NULL;
    f->settings.helpers = NULL;
    /* If a backend were set, 'session' would be mistaken for a real session. */
    f->settings.backend = NULL;
    f->settings.activities = NULL;
    f->settings.session = f;
    f->settings.interrupted = ask_interrupted;
    f->settings.setting = refuse_setting;
    f->settings.set_setting = NULL;
    sql_context_init(&f->context, &f->settings, statement->catalog);
    f->context.view = statement->view;
    f->context.all_digits = statement->all_digits;
}
