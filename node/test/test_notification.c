/* SPDX-License-Identifier: Apache-2.0 */
#include "node/alerts/notification.h"
#include "node/test/alert_fixture.h"

/* Delivers a request, and returns the phase of its only alert. ALERT_PENDING: there is none. */
static enum alert_phase deliver(struct alert_fixture *f, size_t url, int64_t now_ms)
{
    struct alert_batch batch = {0};
    notification_choose(&f->ledger, url, 1, now_ms, &batch);
    EXPECT(batch.count <= 1);
    enum alert_phase phase = batch.count > 0 ? batch.items[0].phase : ALERT_PENDING;
    alert_ledger_note_delivery(&f->ledger, &batch, url, now_ms);
    alert_batch_deinit(&batch);
    return phase;
}

TEST(notification, transitions_follow_their_commit_in_order_and_firing_alerts_repeat)
{
    static const int64_t repeats_ms[] = {14400000, 60000};
    struct alert_fixture f;
    alert_fixture_init(&f);
    alert_fixture_see(&f, "a", 1);
    alert_fixture_see(&f, "", 2);
    alert_fixture_see(&f, "a", 3);
    EXPECT_UINT(deliver(&f, 0, 4), ALERT_PENDING);
    EXPECT_UINT(alert_fixture_commit(&f), 2);
    for (size_t url = 0; url < 2; url++) {
        EXPECT_UINT(deliver(&f, url, 4), ALERT_FIRING);
        EXPECT_UINT(deliver(&f, url, 4), ALERT_RESOLVED);
        EXPECT_UINT(deliver(&f, url, 4), ALERT_FIRING);
        EXPECT_UINT(deliver(&f, url, 3 + repeats_ms[url]), ALERT_PENDING);
        EXPECT_UINT(deliver(&f, url, 4 + repeats_ms[url]), ALERT_FIRING);
    }
    alert_fixture_deinit(&f);
}

TEST(notification, a_refused_request_holds_up_no_other_source)
{
    struct alert_fixture f;
    alert_fixture_init(&f);
    alert_fixture_see(&f, "a", 1);
    f.source.id = 2;
    alert_fixture_see(&f, "ab", 1);
    EXPECT_UINT(alert_fixture_commit(&f), 2);
    for (uint32_t turn = 1; turn < 5; turn++) {
        struct alert_batch batch = {0};
        notification_choose(&f.ledger, 0, turn, 1, &batch);
        REQUIRE(batch.count == 1);
        EXPECT_UINT(batch.items[0].alert->source, 2 - (turn % 2));
        alert_batch_deinit(&batch);
    }
    alert_fixture_deinit(&f);
}
