/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and checks the links between databases and retention policies. */
#include "tsdb/catalog/policy_links.h"

#include <stdio.h>

#include "base/text/ascii.h"
#include "proto/cluster_version.h"
#include "proto/command.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire_message.h"
#include "tsdb/catalog/catalog_state.h"
#include "tsdb/catalog/schema_rules.h"

const char *policy_setting_named(struct bytes name)
{
    static const char *const names[] = {POLICY_SEPARATE_SETTING, POLICY_LINK_SETTING,
                                        POLICY_FORMER_SETTING, POLICY_SHARED_SETTING,
                                        POLICY_DEFAULT_SETTING};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (ascii_is_word(name, names[i])) {
            return names[i];
        }
    }
    return NULL;
}

bool policy_link_read(struct bytes text, struct policy_link *out)
{
    const uint8_t *slash = text.size > 0 ? memchr(text.data, '/', text.size) : NULL;
    if (slash == NULL) {
        return false;
    }
    size_t size = (size_t)(slash - text.data);
    *out =
        (struct policy_link){bytes_of(text.data, size), bytes_of(slash + 1, text.size - size - 1)};
    return true;
}

bool policy_link_of(const struct database *d, struct policy_link *out)
{
    const char *value = database_setting(d, POLICY_LINK_SETTING);
    return value != NULL && policy_link_read(bytes_str(value), out);
}

bool policy_is_linked_to(const struct database *d, struct bytes parent)
{
    struct policy_link link;
    return policy_link_of(d, &link) && bytes_equal(link.parent, parent);
}

bool policy_is_separating(const struct database *d)
{
    const char *value = database_setting(d, POLICY_SEPARATE_SETTING);
    bool is_on = false;
    return value != NULL && ascii_read_bool(bytes_str(value), &is_on) && is_on;
}

const char *policy_advice(const struct database *d)
{
    return policy_is_separating(d)
               ? "check the policy's name, or add it with CREATE RETENTION POLICY"
               : POLICY_ADVICE;
}

const struct database *policy_next_linked(const struct catalog *c, struct bytes parent,
                                          size_t *place)
{
    while (*place < c->database_count) {
        const struct database *d = &c->databases[(*place)++];
        if (policy_is_linked_to(d, parent)) {
            return d;
        }
    }
    return NULL;
}

const struct database *policy_find_linked(const struct catalog *c, struct policy_link link)
{
    for (size_t i = 0; i < c->database_count; i++) {
        struct policy_link other;
        if (policy_link_of(&c->databases[i], &other) && bytes_equal(other.parent, link.parent) &&
            bytes_equal(other.policy, link.policy)) {
            return &c->databases[i];
        }
    }
    return NULL;
}

static bool is_former(const struct database *d, struct bytes policy)
{
    const char *name = database_setting(d, POLICY_FORMER_SETTING);
    while (name != NULL) {
        size_t size = strcspn(name, "/");
        if (bytes_equal(bytes_of(name, size), policy)) {
            return true;
        }
        name = name[size] == '/' ? name + size + 1 : NULL;
    }
    return false;
}

const struct database *policy_resolve(const struct catalog *c, const struct database *d,
                                      struct bytes policy)
{
    const struct database *linked =
        policy_find_linked(c, (struct policy_link){bytes_str(d->name), policy});
    if (linked != NULL) {
        return linked;
    }
    return bytes_equal(policy, bytes_str(database_policy(d))) || is_former(d, policy) ? d : NULL;
}

const struct database *policy_default(const struct catalog *c, const struct database *d)
{
    const char *name = database_setting(d, POLICY_DEFAULT_SETTING);
    const struct database *holder = name != NULL ? policy_resolve(c, d, bytes_str(name)) : NULL;
    return holder != NULL ? holder : d;
}

const char *policy_held_by(const struct database *d)
{
    struct policy_link link; /* its policy ends where the setting's string does */
    return policy_link_of(d, &link) ? (const char *)link.policy.data : database_policy(d);
}

/* --- changes --- */

/* The value is 'first', a slash and 'second', or only 'second' if 'first' is empty. */
static void put_setting(struct buf *request, const char *name, struct bytes first,
                        struct bytes second)
{
    wire_put_str(request, PB_DATABASE_SETTING_NAME, name);
    size_t mark = wire_begin(request, PB_DATABASE_SETTING_VALUE);
    if (first.size > 0) {
        buf_put_bytes(request, first);
        buf_put_u8(request, '/');
    }
    buf_put_bytes(request, second);
    wire_end(request, mark);
}

void policy_put_link(struct buf *request, const char *database, struct policy_link link)
{
    wire_put_str(request, PB_DATABASE_SETTING_DATABASE, database);
    put_setting(request, POLICY_LINK_SETTING, link.parent, link.policy);
}

static enum err_code check_names(struct policy_link link, struct err *e)
{
    enum err_code code = schema_check_database(CLUSTER_VERSION_5, link.parent, e);
    return code == ERR_OK ? value_check_name("retention policy", link.policy, e) : code;
}

enum err_code policy_name_database(struct policy_link link, struct database *d, struct err *e)
{
    char name[2 * sizeof d->name];
    enum err_code code = check_names(link, e);
    if (code != ERR_OK) {
        return code;
    }
    (void)snprintf(name, sizeof name, "%.*s_%.*s", (int)link.parent.size,
                   (const char *)link.parent.data, (int)link.policy.size,
                   (const char *)link.policy.data);
    code = schema_check_database(CLUSTER_VERSION_5, bytes_str(name), e);
    if (code != ERR_OK) {
        return code;
    }
    memcpy(d->name, name, strlen(name) + 1);
    struct buf request = {0};
    policy_put_link(&request, d->name, link);
    code = database_change_setting(buf_bytes(&request), d, e);
    buf_deinit(&request);
    return code;
}

void policy_keep_former(struct database *d, const char *name)
{
    if (strchr(name, '/') != NULL || is_former(d, bytes_str(name))) {
        return;
    }
    const char *earlier = database_setting(d, POLICY_FORMER_SETTING);
    struct buf request = {0};
    put_setting(&request, POLICY_FORMER_SETTING, bytes_str(earlier != NULL ? earlier : ""),
                bytes_str(name));
    (void)!database_change_setting(buf_bytes(&request), d, NULL);
    buf_deinit(&request);
}

static enum err_code check_link(const struct catalog *c, const struct database *d,
                                struct policy_link link, struct err *e)
{
    enum err_code code = check_names(link, e);
    if (code != ERR_OK) {
        return code;
    }
    const struct database *parent = catalog_find_database(c, link.parent);
    size_t place = 0;
    if (bytes_equal(link.parent, bytes_str(d->name)) ||
        policy_next_linked(c, bytes_str(d->name), &place) != NULL ||
        (parent != NULL && database_setting(parent, POLICY_LINK_SETTING) != NULL)) {
        return err_set(e, ERR_INVALID,
                       "cannot link \"%.100s\": a database that holds a retention policy cannot "
                       "have linked policies of its own",
                       d->name);
    }
    const struct database *holder = policy_find_linked(c, link);
    if (holder != NULL && strcmp(holder->name, d->name) != 0) {
        return err_set(e, ERR_INVALID,
                       "database \"%.100s\" already holds that retention policy: reset its "
                       "setting " POLICY_LINK_SETTING " first",
                       holder->name);
    }
    return ERR_OK;
}

enum err_code policy_check_database(const struct catalog *c, const struct database *d,
                                    struct err *e)
{
    const char *separates = database_setting(d, POLICY_SEPARATE_SETTING);
    bool is_on = false;
    if (separates != NULL && !ascii_read_bool(bytes_str(separates), &is_on)) {
        return err_set(e, ERR_INVALID, POLICY_SEPARATE_SETTING " must be on or off");
    }
    if (database_setting(d, POLICY_LINK_SETTING) == NULL) {
        return ERR_OK;
    }
    struct policy_link link;
    return policy_link_of(d, &link)
               ? check_link(c, d, link, e)
               : err_set(e, ERR_INVALID, POLICY_LINK_SETTING " must be 'DATABASE/POLICY'");
}

bool policy_link_of_command(const struct command *command, struct policy_link *out)
{
    if (command->kind == COMMAND_CREATE_DATABASE) {
        struct command_object object = command_object(command);
        return !object.bad && policy_link_read(object.database, out);
    }
    struct bytes name = {0};
    struct bytes value = {0};
    const struct wire_target fields[] = {wire_to_bytes(PB_DATABASE_SETTING_NAME, &name),
                                         wire_to_bytes(PB_DATABASE_SETTING_VALUE, &value)};
    return command->kind == COMMAND_DATABASE_SETTING && WIRE_READ(command->body, fields) &&
           ascii_is_word(name, POLICY_LINK_SETTING) && policy_link_read(value, out);
}
