/* SPDX-License-Identifier: Apache-2.0 */
/* Reads, checks and removes the objects of cold parts. It uses the cluster's identity object to
 * distinguish corruption from an outage. */
#include "tsdb/cold/cold_objects.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/mem.h"

enum { IDENTITY_SIZE_MAX = 64, REMOVED_MAX = 16 };

static struct bytes print_identity(uint64_t cluster_id, char text[IDENTITY_SIZE_MAX])
{
    (void)snprintf(text, IDENTITY_SIZE_MAX, "tidemark cluster %016" PRIx64 "\n", cluster_id);
    return bytes_str(text);
}

static enum err_code set_code(struct err *e, enum err_code code)
{
    if (e != NULL) {
        e->code = code;
    }
    return code;
}

enum err_code cold_objects_result(enum err_code code, struct err *e)
{
    return code == ERR_OK || code == ERR_CANCELLED ? code : set_code(e, ERR_UNAVAILABLE);
}

enum err_code cold_identity_put(const struct cold_place *p, uint64_t cluster_id, struct err *e)
{
    char url[IO_PATH_MAX];
    char text[IDENTITY_SIZE_MAX];
    cold_cluster_url(p->url, cluster_id, "identity", url);
    return cold_objects_result(object_store_put(p->store, url, print_identity(cluster_id, text), e),
                               e);
}

enum err_code cold_identity_check(const struct cold_place *p, uint64_t cluster_id, struct err *e)
{
    char url[IO_PATH_MAX];
    char text[IDENTITY_SIZE_MAX];
    struct buf found = {0};
    struct object_info info;
    cold_cluster_url(p->url, cluster_id, "identity", url);
    enum err_code code = object_store_get(
        p->store, url, (struct object_range){0, IDENTITY_SIZE_MAX}, &found, &info, e);
    if (code == ERR_NOT_FOUND ||
        (code == ERR_OK && !bytes_equal(buf_bytes(&found), print_identity(cluster_id, text)))) {
        code = err_set(e, ERR_UNAVAILABLE,
                       "%.200s is missing or wrong, so this may not be the cluster's store; check "
                       "--object-store",
                       url);
    }
    buf_deinit(&found);
    return cold_objects_result(code, e);
}

enum err_code cold_objects_judge(const struct cold_place *p, uint64_t cluster_id, struct err *e)
{
    enum err_code code = cold_identity_check(p, cluster_id, e);
    return code == ERR_OK ? set_code(e, ERR_CORRUPT) : code;
}

enum err_code cold_objects_fail_in_transit(const char *url, const struct cold_key *key,
                                           struct err *e)
{
    char text[COLD_KEY_TEXT_SIZE];
    cold_key_text(key, text);
    return err_set(e, ERR_UNAVAILABLE,
                   "bytes change in transit, so check the network and any proxy: repeated reads "
                   "of %.100s/%s differ",
                   url, text);
}

enum err_code cold_objects_get(const struct cold_place *p, const struct cold_key *key,
                               uint64_t number, struct object_range range, struct buf *out,
                               struct err *e)
{
    char url[IO_PATH_MAX];
    struct object_info info;
    size_t before = out->size;
    cold_object_url(p->url, key, number, url);
    enum err_code code = object_store_get(p->store, url, range, out, &info, e);
    if (code == ERR_OK && out->size - before != range.size) {
        out->size = before;
        code = err_set(e, ERR_NOT_FOUND, "%.200s: the object is too short", url);
    }
    return code == ERR_NOT_FOUND ? cold_objects_judge(p, key->cluster_id, e)
                                 : cold_objects_result(code, e);
}

enum err_code cold_objects_remove(const struct cold_place *p, const struct cold_key *key,
                                  bool *done, struct err *e)
{
    char text[COLD_KEY_TEXT_SIZE];
    cold_key_text(key, text);
    char *prefix = mem_format("%s/%s/", p->url, text);
    struct object_listing found = {0};
    enum err_code code = object_store_list(p->store, prefix, true, &found, e);
    for (size_t i = 0; i < found.count && i < REMOVED_MAX && code == ERR_OK; i++) {
        char *url = mem_format("%s%s", prefix, found.items[i].name);
        code = object_store_remove(p->store, url, e);
        mem_free(url);
    }
    *done = code == ERR_OK && found.count <= REMOVED_MAX;
    object_listing_deinit(&found);
    mem_free(prefix);
    return cold_objects_result(code, e);
}
