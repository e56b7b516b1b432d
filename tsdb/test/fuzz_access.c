/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as stored users and as an ACCESS command. What a command makes can be stored and read. */
#include "base/check.h"
#include "proto/cluster_version.h"
#include "tsdb/access/access_change.h"
#include "tsdb/access/access_state.h"
#include "tsdb/access/command_rights.h"
#include "tsdb/catalog/catalog.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_round_trip(const struct access *a)
{
    struct buf encoded = {0};
    access_encode(a, &encoded);
    struct cursor in = cursor_of(buf_bytes(&encoded));
    struct access *users = access_has_users(a) ? access_decode(&in) : access_new();
    CHECK(cursor_done(&in));
    buf_reset(&encoded);
    access_limits_encode(a, &encoded);
    in = cursor_of(buf_bytes(&encoded));
    access_unref(access_limits_decode(users, &in));
    CHECK(cursor_done(&in) == (encoded.size > 0));
    access_unref(users);
    buf_deinit(&encoded);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cursor in = cursor_of(bytes_of(data, size));
    struct access *a = access_decode(&in);
    if (in.bad) {
        access_unref(a);
        a = access_new();
        in = cursor_of(bytes_of(data, size));
    }
    struct command command = {.kind = COMMAND_ACCESS, .body = bytes_of(in.data, in.size)};
    access_unref(access_limits_decode(a, &in));
    struct catalog *first = catalog_new();
    struct catalog *empty = catalog_with_cluster_version(first, CLUSTER_VERSION_MAX);
    catalog_unref(first);
    struct catalog *catalog = NULL;
    enum err_code code = catalog_create_database(empty, bytes_str("\n\001d"), &catalog, NULL);
    CHECK(code == ERR_OK);
    struct access *next = NULL;
    if (access_change_apply(a, catalog, command.body, &next, NULL) == ERR_OK) {
        check_round_trip(next);
    }
    struct buf text = {0};
    (void)command_rights_describe(catalog, &command, &(size_t){0}, &text);
    buf_deinit(&text);
    access_unref(next);
    access_unref(a);
    catalog_unref(catalog);
    catalog_unref(empty);
    return 0;
}
