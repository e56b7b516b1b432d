/* SPDX-License-Identifier: Apache-2.0 */
/* Validates names, types and tag counts against the rules of a cluster version. */
#include "tsdb/catalog/schema_rules.h"

#include "base/limits.h"
#include "base/text/ascii.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/hidden_database.h"

enum err_code schema_check_name_size(uint32_t cluster_version, const char *what, size_t size,
                                     struct err *e)
{
    if (size > LIMIT_SCHEMA_NAME_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "the name of the %s has %zu bytes, at most %d are allowed",
                       what, size, LIMIT_SCHEMA_NAME_SIZE_MAX);
    }
    if (cluster_version < CLUSTER_VERSION_2 && size > LIMIT_V1_SCHEMA_NAME_SIZE_MAX) {
        return cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_2,
                                      "a %s name of more than %d bytes", what,
                                      LIMIT_V1_SCHEMA_NAME_SIZE_MAX);
    }
    return ERR_OK;
}

/* 'name' is not empty. */
static bool has_quote_or_outer_blank(struct bytes name)
{
    return name.data[0] == ' ' || name.data[name.size - 1] == ' ' ||
           memchr(name.data, '"', name.size) != NULL;
}

enum err_code schema_check_name(uint32_t cluster_version, const char *what, struct bytes name,
                                struct err *e)
{
    enum err_code code = value_check_name(what, name, e);
    if (code == ERR_OK && cluster_version < CLUSTER_VERSION_2 && has_quote_or_outer_blank(name)) {
        return cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_2,
                                      "a %s name with a quote, or with a blank at either end,",
                                      what);
    }
    return code == ERR_OK ? schema_check_name_size(cluster_version, what, name.size, e) : code;
}

static bool is_identifier(struct bytes name)
{
    for (size_t i = 0; i < name.size; i++) {
        uint8_t c = name.data[i];
        bool letter = ascii_is_lower(c) || c == '_';
        if (!letter && (i == 0 || !ascii_is_digit(c))) {
            return false;
        }
    }
    return true;
}

enum err_code schema_check_database(uint32_t cluster_version, struct bytes name, struct err *e)
{
    enum err_code code = value_check_name("database", name, e);
    if (code != ERR_OK || (cluster_version >= CLUSTER_VERSION_5 && database_is_hidden(name))) {
        return code;
    }
    if (has_quote_or_outer_blank(name)) {
        return err_set(e, ERR_INVALID,
                       "the name of the database holds a quote, or a blank at either end");
    }
    /* InfluxDB forbids slashes and backslashes in database names, and splits its bucket names at a
     * slash. */
    if (memchr(name.data, '/', name.size) != NULL || memchr(name.data, '\\', name.size) != NULL) {
        return err_set(e, ERR_INVALID, "the name of the database holds a slash or a backslash");
    }
    if (cluster_version < CLUSTER_VERSION_2 && !is_identifier(name)) {
        return cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_2,
                                      "a database name that is not lower-case letters, digits "
                                      "and _, or that begins with a digit,");
    }
    return schema_check_name_size(cluster_version, "database", name.size, e);
}

enum err_code schema_check_type(uint32_t cluster_version, enum value_type type, struct err *e)
{
    uint32_t needed = value_type_is_valid(type) ? value_types[type].cluster_version : 0;
    return cluster_version < needed ? cluster_version_refuse(e, ERR_INVALID, needed, "the type %s",
                                                             value_type_name(type))
                                    : ERR_OK;
}

enum err_code schema_check_tag_count(uint32_t cluster_version, size_t count, struct err *e)
{
    if (count > LIMIT_TAGS_MAX) {
        return err_set(e, ERR_RANGE, "at most %d tags are allowed", LIMIT_TAGS_MAX);
    }
    if (cluster_version < CLUSTER_VERSION_2 && count > LIMIT_V1_TAGS_MAX) {
        return cluster_version_refuse(e, ERR_RANGE, CLUSTER_VERSION_2, "naming more than %d tags",
                                      LIMIT_V1_TAGS_MAX);
    }
    return ERR_OK;
}

enum err_code schema_check_primary_count(uint32_t cluster_version, size_t count, struct err *e)
{
    if (cluster_version < CLUSTER_VERSION_2 && count > LIMIT_V1_PRIMARY_TAGS_MAX) {
        return cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_2,
                                      "a table with more than %d primary tags",
                                      LIMIT_V1_PRIMARY_TAGS_MAX);
    }
    return ERR_OK;
}
