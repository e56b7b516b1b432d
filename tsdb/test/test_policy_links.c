/* SPDX-License-Identifier: Apache-2.0 */
/* The links between databases, as the catalog's commands change them. */
#include "tsdb/catalog/policy_links.h"

#include "proto/command.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "testkit/test.h"

static enum err_code apply(struct catalog **c, enum command_kind kind, struct buf *body)
{
    struct catalog *next = NULL;
    struct err e;
    enum err_code code =
        catalog_change(*c, &(struct command){.kind = kind, .body = buf_bytes(body)}, 1, &next, &e);
    if (code == ERR_OK) {
        catalog_unref(*c);
        *c = next;
    }
    buf_deinit(body);
    return code;
}

/* The requests to create, alter and drop a database share these fields. */
static enum err_code change(struct catalog **c, enum command_kind kind, const char *database,
                            const char *policy)
{
    struct buf body = {0};
    wire_put_str(&body, PB_CREATE_DATABASE_REQUEST_DATABASE, database);
    wire_put_str(&body, PB_CREATE_DATABASE_REQUEST_POLICY, policy);
    return apply(c, kind, &body);
}

static enum err_code set(struct catalog **c, const char *database, const char *name,
                         const char *value)
{
    struct buf body = {0};
    wire_put_str(&body, PB_DATABASE_SETTING_DATABASE, database);
    wire_put_str(&body, PB_DATABASE_SETTING_NAME, name);
    wire_put_str(&body, PB_DATABASE_SETTING_VALUE, value);
    return apply(c, COMMAND_DATABASE_SETTING, &body);
}

static struct catalog *catalog_with_d_and_e(uint32_t version)
{
    struct catalog *first = catalog_new();
    struct catalog *c = catalog_with_cluster_version(first, version);
    catalog_unref(first);
    REQUIRE_OK(change(&c, COMMAND_CREATE_DATABASE, "d", ""));
    REQUIRE_OK(change(&c, COMMAND_CREATE_DATABASE, "e", ""));
    return c;
}

static const char *holder_of(const struct catalog *c, const char *policy)
{
    const struct database *d =
        policy_resolve(c, catalog_find_database(c, bytes_str("d")), bytes_str(policy));
    return d != NULL ? d->name : "";
}

TEST(policy_links, a_linked_database_needs_the_setting_and_goes_with_its_parent)
{
    struct catalog *c = catalog_with_d_and_e(5);
    EXPECT_ERR(change(&c, COMMAND_CREATE_DATABASE, "d/p", ""), ERR_INVALID);
    EXPECT_ERR(set(&c, "d", POLICY_SEPARATE_SETTING, "perhaps"), ERR_INVALID);
    EXPECT_OK(set(&c, "d", POLICY_SEPARATE_SETTING, "on"));
    EXPECT_OK(change(&c, COMMAND_CREATE_DATABASE, "d/p", ""));
    EXPECT_ERR(change(&c, COMMAND_CREATE_DATABASE, "d/p/q", ""), ERR_INVALID);
    EXPECT_STR(holder_of(c, "p"), "d_p");
    EXPECT_STR(holder_of(c, "P"), "");
    EXPECT_OK(change(&c, COMMAND_DROP_DATABASE, "d", ""));
    REQUIRE_UINT(catalog_database_count(c), 1);
    EXPECT_STR(catalog_database(c, 0), "e");
    catalog_unref(c);
}

TEST(policy_links, links_form_no_chain_and_share_no_policy)
{
    static const char *const refused[][2] = {{"f", "d/p"}, {"f", "e/q"}, {"d", "f/q"}, {"f", "f/q"},
                                             {"f", "d"},   {"f", "d/"},  {"f", "/q"}};
    struct catalog *c = catalog_with_d_and_e(5);
    EXPECT_OK(change(&c, COMMAND_CREATE_DATABASE, "f", ""));
    EXPECT_OK(set(&c, "e", POLICY_LINK_SETTING, "d/p"));
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        EXPECT_ERR(set(&c, refused[i][0], POLICY_LINK_SETTING, refused[i][1]), ERR_INVALID);
    }
    EXPECT_OK(set(&c, "e", POLICY_LINK_SETTING, "d/p"));
    catalog_unref(c);
}

TEST(policy_links, a_renamed_default_keeps_each_name_until_a_link_takes_it)
{
    struct catalog *c = catalog_with_d_and_e(5);
    EXPECT_OK(change(&c, COMMAND_ALTER_DATABASE, "d", "week"));
    EXPECT_OK(change(&c, COMMAND_ALTER_DATABASE, "d", "month"));
    EXPECT_STR(holder_of(c, "autogen"), "d");
    EXPECT_STR(holder_of(c, "week"), "d");
    EXPECT_STR(holder_of(c, "auto"), "");
    EXPECT_OK(set(&c, "e", POLICY_LINK_SETTING, "d/week"));
    EXPECT_STR(holder_of(c, "week"), "e");
    catalog_unref(c);
}

TEST(policy_links, at_version_4_the_commands_have_their_old_effects)
{
    struct catalog *c = catalog_with_d_and_e(4);
    EXPECT_OK(change(&c, COMMAND_ALTER_DATABASE, "d", "week"));
    EXPECT_UINT(catalog_find_database(c, bytes_str("d"))->settings_size, 0);
    EXPECT_OK(set(&c, "d", POLICY_SEPARATE_SETTING, "on"));
    EXPECT_ERR(change(&c, COMMAND_CREATE_DATABASE, "d/p", ""), ERR_INVALID);
    EXPECT_OK(set(&c, "e", POLICY_LINK_SETTING, "d/p"));
    EXPECT_OK(change(&c, COMMAND_DROP_DATABASE, "d", ""));
    EXPECT_UINT(catalog_database_count(c), 1);
    catalog_unref(c);
}
