/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/settings/parameter.h"

#include "testkit/test.h"

/* The canonical value, "default", or the name of the error. */
static const char *set(const char *name, const char *text, bool own_first)
{
    static char canonical[SETTING_VALUE_SIZE];
    char room[PARAMETER_NUMBER_SIZE];
    struct parameter p;
    int64_t number = 0;
    REQUIRE(parameter_find(name, &p));
    const char *own = parameter_translate(&p, text, own_first, room);
    if (own == NULL) {
        return "default";
    }
    enum err_code code = settings_parse(p.setting, bytes_str(own), canonical, &number, NULL);
    return code == ERR_OK ? canonical : err_name(code);
}

TEST(parameter, a_wal_level_has_a_name)
{
    for (int own_first = 0; own_first <= 1; own_first++) {
        EXPECT_STR(set("ts.wal.wal_level", "off", own_first), "0");
        EXPECT_STR(set("ts.wal.wal_level", "SYNC", own_first), "1");
        EXPECT_STR(set("ts.wal.wal_level", "flush", own_first), "2");
        EXPECT_STR(set("ts.wal.wal_level", "byrl", own_first), "3");
        EXPECT_STR(set("ts.wal.wal_level", "on", own_first), err_name(ERR_INVALID));
    }
}

TEST(parameter, the_age_for_tiering_needs_a_unit)
{
    for (int own_first = 0; own_first <= 1; own_first++) {
        EXPECT_STR(set("ts.tier.cold_after", "30", own_first), err_name(ERR_INVALID));
        EXPECT_STR(set("ts.tier.cold_after", "30 days", own_first), "30d");
        EXPECT_STR(set("ts.tier.cold_after", "0", own_first), "0ms");
    }
}

TEST(parameter, values_are_read_in_the_units_of_postgresql)
{
    static const char *const cases[][3] = {
        {"checkpoint_timeout", "10min", "10m"},
        {"Checkpoint_Timeout", "300", "5m"},
        {"checkpoint_timeout", " 1.5 h ", "90m"},
        {"checkpoint_timeout", "1m30s", "90s"},
        {"checkpoint_timeout", "1 hour 30min", "90m"},
        {"wal_writer_delay", "200", "200ms"},
        {"wal_writer_delay", "2400us", "2ms"},
        {"archive_timeout", "0", "0ms"},
        {"max_wal_size", "4GB", "4GiB"},
        {"max_wal_size", "1024", "1GiB"},
        {"max_wal_size", "64MiB", "64MiB"},
        {"wal_buffers", "16", "128KiB"},
        {"wal_buffers", "-1", "default"},
        {"max_slot_wal_keep_size", "-1", "16TiB"},
        {"archive_mode", "true", "on"},
        {"wal_compression", "on", "lz4"},
        {"wal_compression", "false", "off"},
        {"synchronous_commit", "0", "off"},
        {"wal_keep_segments", "1", "1"},
        {"archive_command", "true", "true"},
        {"max_wal_size", "-1", "INVALID"},
        {"max_wal_size", "4 GB x", "INVALID"},
        {"max_wal_size", "10min", "INVALID"},
        {"max_wal_size", "0x100", "INVALID"},
        {"max_wal_size", "nan", "INVALID"},
        {"max_wal_size", "", "INVALID"},
        {"max_wal_size", "99999999999999999999TB", "INVALID"},
        {"max_wal_size", "1kB", "RANGE"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        test_context("%s = %s", cases[i][0], cases[i][1]);
        EXPECT_STR(set(cases[i][0], cases[i][1], false), cases[i][2]);
    }
}

TEST(parameter, a_text_of_the_own_grammar_can_keep_its_meaning)
{
    EXPECT_STR(set("max_wal_size", "1073741824", true), "1GiB");
    EXPECT_STR(set("max_wal_size", "1024", true), "RANGE");
    EXPECT_STR(set("max_wal_size", "4GB", true), "4GiB");
}

TEST(parameter, every_printed_default_and_limit_reads_back)
{
    struct parameter p;
    size_t count = 0;
    for (size_t i = 0; parameter_at(i, &p); i++) {
        char canonical[SETTING_VALUE_SIZE];
        char text[PARAMETER_NUMBER_SIZE];
        int64_t number = 0;
        if (p.unit == NULL) {
            continue;
        }
        test_context("%s", p.name);
        EXPECT_OK(
            settings_parse(p.setting, bytes_str(p.setting->initial), canonical, &number, NULL));
        EXPECT_STR(set(p.name, parameter_print(&p, number, text), false), p.setting->initial);
        EXPECT_STR(set(p.name, parameter_print_bare(&p, number, text), false), p.setting->initial);
        count++;
    }
    EXPECT(count > 10);
}
