/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/settings/settings.h"

#include "proto/cluster_version.h"
#include "testkit/test.h"

static size_t find(const char *name)
{
    size_t i = 0;
    struct err e;
    EXPECT_OK(settings_find(bytes_str(name), &i, &e));
    return i;
}

static const char *parse(const char *name, const char *text, struct err *e)
{
    static char canonical[SETTING_VALUE_SIZE];
    int64_t number = 0;
    e->text[0] = '\0';
    enum err_code code =
        settings_parse(settings_at(find(name)), bytes_str(text), canonical, &number, e);
    return code == ERR_OK ? canonical : err_name(code);
}

static const char *change(struct settings **s, const char *name, const char *text, struct err *e)
{
    struct settings *changed = NULL;
    struct bytes value = bytes_str(text == NULL ? "" : text);
    enum err_code code =
        settings_change(*s, bytes_str(name), text == NULL ? NULL : &value, 77, &changed, e);
    if (code == ERR_OK) {
        settings_unref(*s);
        *s = changed;
    }
    return err_name(code);
}

TEST(settings, the_table_is_sorted_and_complete)
{
    for (size_t i = 0; i < settings_count(); i++) {
        const struct setting *s = settings_at(i);
        EXPECT(i == 0 || strcmp(settings_at(i - 1)->name, s->name) < 0);
        EXPECT(strlen(s->description) > 20);
        EXPECT_STR(s->scope, "cluster");
        EXPECT(s->unit != NULL);
        EXPECT(strlen(settings_type_name(s->type)) > 2);
    }
    EXPECT(settings_count() >= 11);
}

TEST(settings, every_default_is_canonical_and_in_range)
{
    for (size_t i = 0; i < settings_count(); i++) {
        const struct setting *s = settings_at(i);
        struct err e;
        EXPECT_STR(parse(s->name, s->initial, &e), s->initial);
        if (s->type == SETTING_INT || s->type == SETTING_DURATION || s->type == SETTING_BYTES) {
            EXPECT(s->min <= s->max);
        }
    }
}

TEST(settings, values_become_canonical)
{
    static const char *const cases[][3] = {
        {"ts.wal.wal_level", " 3 ", "3"},
        {"ts.wal.wal_level", "003", "3"},
        {"ts.wal.checkpoint_interval", "60000ms", "1m"},
        {"ts.wal.checkpoint_interval", "1m30s", "90s"},
        {"ts.wal.checkpoint_interval", "1500MS", "1500ms"},
        {"ts.wal.checkpoint_interval", "24h", "1d"},
        {"checkpoint_completion_target", "0.50", "0.5"},
        {"checkpoint_completion_target", "0", "0"},
        {"checkpoint_completion_target", "1.000", "1"},
        {"checkpoint_completion_target", "0.125", "0.125"},
        {"checkpoint_completion_target", "0.07", "0.07"},
        {"max_wal_size", "1073741824", "1GiB"},
        {"max_wal_size", "65536kib", "64MiB"},
        {"max_wal_size", "100000001B", "100000001"},
        {"max_wal_size", "1GiB1B", "1073741825"},
        {"node.replace", "MANUAL", "manual"},
        {"ts.wal.recovery_mode", "Absolute_Consistency", "absolute_consistency"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct err e;
        EXPECT_STR(parse(cases[i][0], cases[i][1], &e), cases[i][2]);
    }
}

TEST(settings, bad_values_are_refused_with_the_range)
{
    struct err e;
    EXPECT_STR(parse("ts.wal.wal_level", "4", &e), "RANGE");
    EXPECT_STR(
        e.text,
        "ts.wal.wal_level: \"4\" is outside 0..3; the levels' names are off, sync, flush and byrl");
    EXPECT_STR(parse("ts.wal.wal_level", "-1", &e), "RANGE");
    EXPECT_STR(parse("ts.wal.wal_level", "high", &e), "INVALID");
    EXPECT_STR(e.text, "ts.wal.wal_level: \"high\" is not a whole number (0..3); the levels' names "
                       "are off, sync, flush and byrl");
    EXPECT_STR(parse("ts.wal.wal_level", "", &e), "INVALID");
    EXPECT_STR(parse("ts.wal.wal_level", "3 4", &e), "INVALID");
    EXPECT_STR(parse("ts.wal.wal_level", "99999999999999999999", &e), "INVALID");
    EXPECT_STR(parse("ts.wal.checkpoint_interval", "0s", &e), "RANGE");
    EXPECT_STR(e.text, "ts.wal.checkpoint_interval: \"0s\" is outside 1ms..365d");
    EXPECT_STR(parse("ts.wal.checkpoint_interval", "60", &e), "INVALID");
    EXPECT_CONTAINS(e.text, "is not a time such as 500ms");
    EXPECT_STR(parse("ts.wal.checkpoint_interval", "5 minutes", &e), "INVALID");
    EXPECT_STR(parse("ts.wal.checkpoint_interval", "9223372036854775807d", &e), "INVALID");
    EXPECT_STR(parse("max_wal_size", "64MB", &e), "INVALID");
    EXPECT_CONTAINS(e.text, "is not a size such as");
    EXPECT_STR(parse("node.replace", "maybe", &e), "INVALID");
    EXPECT_STR(e.text, "node.replace: \"maybe\" is not one of the choices (auto | manual)");
    EXPECT_STR(parse("ts.dedup.rule", "newest", &e), "INVALID");
}

TEST(settings, an_unknown_name_is_answered_with_what_may_have_been_meant)
{
    size_t i = 0;
    struct err e;
    EXPECT_ERR(settings_find(bytes_str("ts.wal.wal_levle"), &i, &e), ERR_NOT_FOUND);
    EXPECT_STR(e.text, "no setting \"ts.wal.wal_levle\"; did you mean \"ts.wal.wal_level\"?");
    EXPECT_ERR(settings_find(bytes_str("recovery_mode"), &i, &e), ERR_NOT_FOUND);
    EXPECT_CONTAINS(e.text, "did you mean \"ts.wal.recovery_mode\"?");
    EXPECT_ERR(settings_find(bytes_str("nothing.like.it"), &i, &e), ERR_NOT_FOUND);
    EXPECT_STR(e.text, "no setting \"nothing.like.it\"; list them to see all");
    EXPECT_ERR(settings_find(bytes_str(""), &i, &e), ERR_NOT_FOUND);
    char name[1000];
    memset(name, 'x', sizeof name);
    EXPECT_ERR(settings_find(bytes_of(name, sizeof name), &i, &e), ERR_NOT_FOUND);
    EXPECT(strlen(e.text) < 200);
}

TEST(settings, a_change_makes_new_values_and_leaves_the_old)
{
    struct settings *s = settings_new();
    struct settings *old = settings_ref(s);
    struct err e;
    size_t level = find("ts.wal.wal_level");
    EXPECT_STR(change(&s, "ts.wal.wal_level", "3", &e), "OK");
    EXPECT_STR(settings_text(s, level), "3");
    EXPECT_INT(settings_number(s, level), 3);
    EXPECT_UINT(settings_changed(s, level), 77);
    EXPECT_STR(settings_text(old, level), "2");
    EXPECT_UINT(settings_changed(old, level), 0);
    EXPECT_STR(change(&s, "ts.wal.wal_level", NULL, &e), "OK");
    EXPECT_STR(settings_text(s, level), "1");
    EXPECT_UINT(settings_changed(s, level), 77);
    settings_unref(old);
    settings_unref(s);
}

TEST(settings, relations_between_settings_hold_whichever_is_changed)
{
    struct settings *s = settings_new();
    struct err e;
    EXPECT_STR(change(&s, "raft.heartbeat_interval", "200ms", &e), "RANGE");
    EXPECT_STR(e.text, "raft.election_timeout (500ms) must be at least three times "
                       "raft.heartbeat_interval (200ms)");
    EXPECT_STR(change(&s, "raft.election_timeout", "299ms", &e), "RANGE");
    EXPECT_STR(change(&s, "raft.election_timeout", "300ms", &e), "OK");
    EXPECT_STR(change(&s, "raft.election_timeout", "600ms", &e), "OK");
    EXPECT_STR(change(&s, "raft.heartbeat_interval", "200ms", &e), "OK");
    EXPECT_STR(change(&s, "raft.election_timeout", NULL, &e), "RANGE");
    EXPECT_STR(change(&s, "min_wal_size", "2GiB", &e), "RANGE");
    EXPECT_CONTAINS(e.text, "min_wal_size must be at most max_wal_size");
    EXPECT_STR(change(&s, "max_wal_size", "64MiB", &e), "RANGE");
    settings_unref(s);
}

TEST(settings, values_survive_encoding)
{
    struct settings *s = settings_new();
    struct err e;
    EXPECT_STR(change(&s, "ts.wal.wal_level", "3", &e), "OK");
    EXPECT_STR(change(&s, "node.replace", "manual", &e), "OK");
    EXPECT_STR(change(&s, "ts.scan.batch_size", NULL, &e), "OK");
    struct buf b = {0};
    settings_encode(s, &b);
    struct cursor c = cursor_of(buf_bytes(&b));
    struct settings *decoded = NULL;
    REQUIRE_OK(settings_decode(&c, &decoded, &e));
    EXPECT(cursor_done(&c));
    for (size_t i = 0; i < settings_count(); i++) {
        EXPECT_STR(settings_text(decoded, i), settings_text(s, i));
        EXPECT_INT(settings_number(decoded, i), settings_number(s, i));
        EXPECT_UINT(settings_changed(decoded, i), settings_changed(s, i));
    }
    EXPECT_INT(settings_value(decoded, SETTING_KEY_NODE_REPLACE), 1);
    settings_unref(decoded);
    for (size_t size = 0; size < b.size; size++) {
        c = cursor_of(bytes_of(b.data, size));
        EXPECT_ERR(settings_decode(&c, &decoded, &e), ERR_CORRUPT);
    }
    settings_unref(s);
    buf_deinit(&b);
}

TEST(settings, what_a_newer_program_wrote_is_refused_not_forgotten)
{
    struct buf b = {0};
    buf_put_varint(&b, 1);
    buf_put_str(&b, "a.later.setting");
    buf_put_str(&b, "on");
    buf_put_varint(&b, 5);
    struct cursor c = cursor_of(buf_bytes(&b));
    struct settings *s = NULL;
    struct err e;
    EXPECT_ERR(settings_decode(&c, &s, &e), ERR_UNSUPPORTED);
    EXPECT_CONTAINS(e.text, "a newer program wrote this: no setting \"a.later.setting\"");
    buf_deinit(&b);
}

TEST(settings, a_new_setting_is_unknown_at_cluster_version_1)
{
    size_t i = 0;
    struct err e;
    EXPECT_ERR(settings_find_at(bytes_str("wal_level"), 1, &i, &e), ERR_NOT_FOUND);
    EXPECT_CONTAINS(e.text, "tidemark upgrade finalize");
    EXPECT_OK(settings_find_at(bytes_str("wal_level"), 2, &i, &e));
    size_t released = 0;
    for (i = 0; i < settings_count(); i++) {
        released += settings_exists_at(settings_at(i), 1) ? 1 : 0;
    }
    EXPECT_UINT(released, 22);
}

TEST(settings, a_text_is_one_line_that_is_kept_as_it_was_given)
{
    struct err e;
    EXPECT_STR(parse("archive_command", " cp %p '/a b'/%f ", &e), " cp %p '/a b'/%f ");
    EXPECT_STR(parse("archive_command", "a\nb", &e), err_name(ERR_INVALID));
    EXPECT_STR(parse("archive_command", "\xff", &e), err_name(ERR_INVALID));
    char text[SETTING_VALUE_SIZE + 1] = "";
    memset(text, 'x', SETTING_VALUE_SIZE - 1);
    EXPECT_STR(parse("archive_command", text, &e), text);
    text[SETTING_VALUE_SIZE - 1] = 'x';
    EXPECT_STR(parse("archive_command", text, &e), err_name(ERR_INVALID));
}

TEST(settings, the_archive_and_the_minimal_level_exclude_each_other)
{
    struct err e;
    struct settings *s = settings_new();
    EXPECT_STR(change(&s, "archive_mode", "on", &e), err_name(ERR_OK));
    EXPECT_STR(change(&s, "wal_level", "minimal", &e), err_name(ERR_RANGE));
    EXPECT_STR(change(&s, "archive_mode", NULL, &e), err_name(ERR_OK));
    EXPECT_STR(change(&s, "wal_level", "minimal", &e), err_name(ERR_OK));
    EXPECT_STR(change(&s, "archive_mode", "on", &e), err_name(ERR_RANGE));
    settings_unref(s);
}

static enum err_code apply_at(struct settings **s, enum setting_key key, const char *value,
                              uint32_t version)
{
    const struct setting_change c = {.name = bytes_str(settings_at(key)->name),
                                     .key = key,
                                     .value = bytes_str(value != NULL ? value : ""),
                                     .reset = value == NULL};
    struct settings *next = NULL;
    struct err e;
    enum err_code code = settings_apply(*s, &c, version, 9, &next, &e);
    if (code == ERR_OK) {
        settings_unref(*s);
        *s = next;
    }
    return code;
}

TEST(settings, version_6_keeps_its_defaults_and_its_values)
{
    struct settings *s = settings_new();
    EXPECT_STR(settings_value_text(s, SETTING_KEY_TS_WAL_LEVEL), "2");
    EXPECT_ERR(apply_at(&s, SETTING_KEY_RECOVERY_MODE, "auto", CLUSTER_VERSION_6), ERR_INVALID);
    for (uint32_t version = CLUSTER_VERSION_6; version <= CLUSTER_VERSION_7; version++) {
        bool is_old = version == CLUSTER_VERSION_6;
        EXPECT_OK(apply_at(&s, SETTING_KEY_TS_WAL_LEVEL, NULL, version));
        EXPECT_OK(apply_at(&s, SETTING_KEY_RECOVERY_MODE, NULL, version));
        EXPECT_STR(settings_value_text(s, SETTING_KEY_TS_WAL_LEVEL), is_old ? "2" : "1");
        EXPECT_STR(settings_value_text(s, SETTING_KEY_RECOVERY_MODE),
                   is_old ? "point_in_time_recovery" : "auto");
    }
    EXPECT_INT(settings_value(s, SETTING_KEY_RECOVERY_MODE), SETTING_RECOVERY_AUTO);
    settings_unref(s);
}

TEST(settings, version_7_replaces_the_level_of_an_old_restore_but_not_that_of_a_user)
{
    struct settings *s = settings_new();
    EXPECT_OK(apply_at(&s, SETTING_KEY_TS_WAL_LEVEL, "2", CLUSTER_VERSION_6));
    EXPECT_OK(apply_at(&s, SETTING_KEY_RECOVERY_MODE, NULL, CLUSTER_VERSION_6));
    struct settings *restored = settings_upgrade_to_7(s, 9, 20);
    struct settings *chosen = settings_upgrade_to_7(s, 5, 20);
    EXPECT_STR(settings_value_text(restored, SETTING_KEY_TS_WAL_LEVEL), "1");
    EXPECT_UINT(settings_changed(restored, SETTING_KEY_TS_WAL_LEVEL), 9);
    EXPECT_STR(settings_value_text(chosen, SETTING_KEY_TS_WAL_LEVEL), "2");
    EXPECT_STR(settings_value_text(chosen, SETTING_KEY_RECOVERY_MODE), "auto");
    settings_unref(restored);
    settings_unref(chosen);
    settings_unref(s);
}
