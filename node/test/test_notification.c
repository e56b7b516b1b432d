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

/* Delivers a request. Returns a letter for each alert, which is a capital if it fires. */
static const char *deliver_all(struct alert_fixture *f, size_t url, int64_t now_ms, char dst[8])
{
    struct alert_batch batch = {0};
    notification_choose(&f->ledger, url, 1, now_ms, &batch);
    REQUIRE(batch.count < 8);
    for (size_t i = 0; i < batch.count; i++) {
        uint8_t letter = promql_labels_get(batch.items[i].alert->labels, LABEL_ALERT_NAME).data[0];
        dst[i] = (char)(batch.items[i].phase == ALERT_FIRING ? letter - 'a' + 'A' : letter);
    }
    dst[batch.count] = '\0';
    alert_ledger_note_delivery(&f->ledger, &batch, url, now_ms);
    alert_batch_deinit(&batch);
    return dst;
}

static void see_and_commit(struct alert_fixture *f, const char *letters, int64_t now_ms)
{
    alert_fixture_see(f, letters, now_ms);
    (void)alert_fixture_commit(f);
}

TEST(notification, a_change_brings_its_whole_group_but_stores_only_itself)
{
    char got[8];
    struct alert_fixture f;
    alert_fixture_init(&f);
    see_and_commit(&f, "abc", 1);
    EXPECT_STR(deliver_all(&f, 0, 1, got), "ABC");
    see_and_commit(&f, "ac", 2);
    EXPECT_STR(deliver_all(&f, 0, 2, got), "bAC");
    EXPECT_UINT(alert_fixture_commit(&f), 1);
    EXPECT_STR(deliver_all(&f, 0, 3, got), "");
    f.source.origin.id = 7; /* the older alerts keep their group */
    see_and_commit(&f, "acd", 4);
    EXPECT_STR(deliver_all(&f, 0, 4, got), "D");
    alert_fixture_deinit(&f);
}

TEST(notification, an_alertmanager_hears_an_end_again_until_the_labels_return)
{
    char got[8];
    struct alert_fixture f;
    alert_fixture_init(&f);
    f.source.origin.id = 7;
    see_and_commit(&f, "ab", 1);
    see_and_commit(&f, "", 2);
    for (size_t url = 0; url < 2; url++) {
        EXPECT_STR(deliver_all(&f, url, 2, got), "AB");
        EXPECT_STR(deliver_all(&f, url, 2, got), "ab");
    }
    alert_ledger_sweep(&f.ledger, 60002);
    EXPECT_STR(deliver_all(&f, 0, 60002, got), "");
    EXPECT_STR(deliver_all(&f, 1, 60002, got), "ab");
    see_and_commit(&f, "a", 60003);
    EXPECT_STR(deliver_all(&f, 1, 60003, got), "Ab");
    EXPECT_STR(deliver_all(&f, 1, 120003, got), "bA");
    alert_ledger_sweep(&f.ledger, 2 + ALERT_END_REPEAT_MS);
    EXPECT_UINT(f.ledger.resolved_size, 0);
    EXPECT_UINT(f.ledger.dropped_count, 0);
    alert_fixture_deinit(&f);
}

TEST(notification, no_end_reaches_an_alertmanager_while_another_rule_has_those_labels)
{
    char got[8];
    struct alert_fixture f;
    alert_fixture_init(&f);
    f.source.origin.id = 7;
    see_and_commit(&f, "a", 1);
    EXPECT_STR(deliver_all(&f, 1, 1, got), "A");
    alert_fixture_see(&f, "", 2);
    f.source.id = 2;
    see_and_commit(&f, "a", 3);
    EXPECT_STR(deliver_all(&f, 1, 3, got), "A");
    EXPECT_STR(deliver_all(&f, 1, 3, got), "");
    alert_fixture_deinit(&f);
}

TEST(notification, a_webhook_gets_an_end_when_no_rule_has_those_labels_any_more)
{
    char got[8];
    struct alert_fixture f;
    struct alert_set own = {0};
    struct sightings none = {0};
    alert_fixture_init(&f);
    f.source.receivers = "chat";
    see_and_commit(&f, "a", 1);
    own = f.set;
    f.set = (struct alert_set){0};
    f.source.id = 2;
    see_and_commit(&f, "a", 1);
    EXPECT_STR(deliver_all(&f, 0, 1, got), "A");
    EXPECT_STR(deliver_all(&f, 0, 1, got), "A");
    alert_ledger_update(&f.ledger, &own, &(struct alert_source){.id = 1}, &none, 2);
    (void)alert_fixture_commit(&f);
    EXPECT_STR(deliver_all(&f, 0, 2, got), "");
    const int64_t later_ms = 3 + ALERT_RETRY_MS;
    alert_ledger_sweep(&f.ledger, later_ms);
    see_and_commit(&f, "", later_ms);
    alert_ledger_sweep(&f.ledger, later_ms);
    EXPECT_STR(deliver_all(&f, 0, later_ms, got), "a");
    EXPECT_STR(deliver_all(&f, 0, later_ms, got), "a");
    EXPECT_UINT(f.ledger.dropped_count, 0);
    mem_free((void *)own.items);
    alert_fixture_deinit(&f);
}

TEST(notification, an_end_that_other_senders_share_is_sent_once)
{
    static const struct alert_origin origins[] = {{0, false}, {7, true}};
    for (size_t i = 0; i < SQL_COUNT(origins); i++) {
        char got[8];
        struct alert_fixture f;
        alert_fixture_init(&f);
        f.source.origin = origins[i];
        see_and_commit(&f, "a", 1);
        see_and_commit(&f, "", 2);
        EXPECT_STR(deliver_all(&f, 1, 2, got), "A");
        EXPECT_STR(deliver_all(&f, 1, 2, got), "a");
        EXPECT_STR(deliver_all(&f, 1, 60002, got), "");
        alert_fixture_deinit(&f);
    }
}
