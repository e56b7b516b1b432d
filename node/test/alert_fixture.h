/* SPDX-License-Identifier: Apache-2.0 */
/* A ledger with a webhook (URL 0) and an Alertmanager (URL 1), and one source. */
#ifndef TIDEMARK_NODE_TEST_ALERT_FIXTURE_H
#define TIDEMARK_NODE_TEST_ALERT_FIXTURE_H

#include "node/alerts/alert_ledger.h"
#include "testkit/test.h"

struct alert_fixture {
    struct receivers receivers;
    struct alert_ledger ledger;
    struct alert_set set;
    struct alert_source source;
};

static inline void alert_fixture_init(struct alert_fixture *f)
{
    *f = (struct alert_fixture){.source = {.id = 1, .receivers = "chat,ops"}};
    REQUIRE_OK(receivers_add(&f->receivers, "chat=http://127.0.0.1/", true, NULL));
    REQUIRE_OK(receivers_add(&f->receivers, "ops=http://127.0.0.1/", false, NULL));
    alert_ledger_init(&f->ledger, &f->receivers);
}

static inline void alert_fixture_deinit(struct alert_fixture *f)
{
    alert_ledger_clear(&f->ledger);
    mem_free((void *)f->set.items);
    f->set = (struct alert_set){0};
}

/* A run that sees one alert for each letter. */
static inline void alert_fixture_see(struct alert_fixture *f, const char *letters, int64_t now_ms)
{
    struct sightings seen = {0};
    struct buf labels = {0};
    for (; *letters != '\0'; letters++) {
        labels_set(&labels, LABEL_ALERT_NAME, bytes_of(letters, 1));
        sightings_add(&seen, (struct sighting){.labels = buf_bytes(&labels)});
    }
    alert_ledger_update(&f->ledger, &f->set, &f->source, &seen, now_ms);
    sightings_deinit(&seen);
    buf_deinit(&labels);
}

/* Returns the number of changed alerts. */
static inline size_t alert_fixture_commit(struct alert_fixture *f)
{
    struct alert_batch batch = {0};
    struct buf changes = {0};
    alert_ledger_take_changes(&f->ledger, &batch, &changes);
    alert_ledger_release(&f->ledger, &batch);
    size_t count = batch.count;
    alert_batch_deinit(&batch);
    buf_deinit(&changes);
    return count;
}

#endif
