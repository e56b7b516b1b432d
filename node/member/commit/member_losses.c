/* SPDX-License-Identifier: Apache-2.0 */
/* Adds up the data that acknowledged writes have dropped or replaced, and logs rate-limited
 * warnings about it. */
#include "node/member/commit/member_losses.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/member/member_internal.h"
#include "tsdb/catalog/catalog.h"

enum { QUIET_MS = 60 * 1000 };

static void log_loss(struct member *m, const struct write_losses *losses, enum write_loss_kind kind)
{
    struct catalog *catalog = tsdb_catalog(m->db);
    const struct table *t = write_loss_table(&losses->of[kind], catalog);
    char table[2 * sizeof t->name] = "";
    if (t != NULL) {
        (void)snprintf(table, sizeof table, "%s.%s", t->database, t->name);
    }
    catalog_unref(catalog);
    for (char *quote = strchr(table, '"'); quote != NULL; quote = strchr(quote, '"')) {
        *quote = '\''; /* a quote in the name would end the log field */
    }
    uint64_t total = m->proposer.losses.total.of[kind].count;
    if (kind == WRITE_LOSS_EXPIRED_ROWS) {
        log_warn(m->log, "node", "rows-expired-on-arrival",
                 "table=\"%s\" rows=%" PRIu64 " total=%" PRIu64, table, losses->of[kind].count,
                 total);
    } else if (kind == WRITE_LOSS_FUTURE_ROWS) {
        log_warn(m->log, "node", "rows-in-the-future",
                 "table=\"%s\" rows=%" PRIu64 " total=%" PRIu64, table, losses->of[kind].count,
                 total);
    } else if (kind == WRITE_LOSS_FROZEN_ROWS) {
        log_warn(m->log, "node", "rows-in-frozen-buckets",
                 "view=\"%s\" rows=%" PRIu64 " total=%" PRIu64, table, losses->of[kind].count,
                 total);
    } else if (kind == WRITE_LOSS_FOLLOWED) {
        log_warn(m->log, "node", "old-buckets-changed", "view=\"%s\" total=%" PRIu64, table, total);
    } else if (kind == WRITE_LOSS_TAG_VALUES) {
        log_warn(m->log, "node", "tag-values-not-stored",
                 "table=\"%s\" values=%" PRIu64 " total=%" PRIu64, table, losses->of[kind].count,
                 total);
    }
}

void member_losses_note(struct member *m, const struct write_losses *losses)
{
    struct member_losses *l = &m->proposer.losses;
    write_losses_add(&l->total, losses);
    for (size_t kind = 0; kind < WRITE_LOSS_KIND_COUNT; kind++) {
        if (losses->of[kind].count > 0 && m->now_ms >= l->quiet_until_ms[kind]) {
            l->quiet_until_ms[kind] = m->now_ms + QUIET_MS;
            log_loss(m, losses, (enum write_loss_kind)kind);
        }
    }
}
