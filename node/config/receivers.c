/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the options that name receivers, and looks receivers up by name. */
#include "node/config/receivers.h"

#include <stdio.h>

#include "base/hash.h"
#include "base/mem.h"
#include "base/text/ascii.h"

#define ALERTS_PATH "/api/v2/alerts"

bool receivers_next(const char **list, struct bytes *item)
{
    *list += strspn(*list, ", ");
    *item = bytes_of(*list, strcspn(*list, ", "));
    *list += item->size;
    return item->size > 0;
}

bool receivers_is_name(struct bytes name)
{
    for (size_t i = 0; i < name.size; i++) {
        if (!ascii_is_alnum(name.data[i]) && name.data[i] != '_' && name.data[i] != '-') {
            return false;
        }
    }
    return name.size > 0 && name.size < RECEIVER_NAME_SIZE;
}

static struct bytes name_of(struct bytes item)
{
    const uint8_t *equals = memchr(item.data, '=', item.size);
    return bytes_of(item.data, equals != NULL ? (size_t)(equals - item.data) : 0);
}

static bool has_scheme(struct bytes url, const char *scheme)
{
    return url.size > strlen(scheme) && memcmp(url.data, scheme, strlen(scheme)) == 0;
}

static enum err_code read_url(struct bytes item, struct receiver_url *u, struct err *e)
{
    struct bytes name = name_of(item);
    if (!receivers_is_name(name)) {
        return err_set(e, ERR_INVALID,
                       "expected NAME=URL, with a name of up to 63 letters, digits, '_' and '-'; "
                       "write a comma in a URL as %%2C");
    }
    memcpy(u->name, name.data, name.size);
    struct bytes url = bytes_of(item.data + name.size + 1, item.size - name.size - 1);
    size_t size_max = sizeof u->url - sizeof ALERTS_PATH;
    if ((!has_scheme(url, "http://") && !has_scheme(url, "https://")) || url.size > size_max) {
        return err_set(
            e, ERR_INVALID,
            "the URL of %s must begin with http:// or https://, and have at most %zu bytes",
            u->name, size_max);
    }
    url.size -= !u->is_webhook && url.data[url.size - 1] == '/' ? 1 : 0;
    memcpy(u->url, url.data, url.size);
    if (!u->is_webhook && strstr(u->url, ALERTS_PATH) == NULL) {
        memcpy(u->url + url.size, ALERTS_PATH, sizeof ALERTS_PATH);
    }
    return ERR_OK;
}

enum err_code receivers_add(struct receivers *r, const char *option, bool is_webhook, struct err *e)
{
    for (struct bytes item; receivers_next(&option, &item);) {
        struct receiver_url u = {.is_webhook = is_webhook};
        if (r->count == RECEIVER_URLS_MAX) {
            return err_set(e, ERR_INVALID, "all receivers together may have at most %d URLs",
                           RECEIVER_URLS_MAX);
        }
        if (read_url(item, &u, e) != ERR_OK) {
            return ERR_INVALID;
        }
        u.key = hash64(bytes_str(u.name)) * (is_webhook ? 3 : 1);
        for (size_t i = 0; i < r->count; i++) {
            u.key += strcmp(r->urls[i].name, u.name) == 0 ? 1 : 0;
        }
        r->urls[r->count++] = u;
    }
    return ERR_OK;
}

/* Returns the first file that the list gives for the name. It is empty if there is none. */
static struct bytes find_file(const char *list, struct bytes name)
{
    for (struct bytes item; receivers_next(&list, &item);) {
        if (bytes_equal(name_of(item), name)) {
            return bytes_of(item.data + name.size + 1, item.size - name.size - 1);
        }
    }
    return bytes_str("");
}

/* Returns what is wrong with an item of the option, or NULL. 'rest' has the items after it. */
static const char *judge_file(const struct receivers *r, enum receiver_file kind, struct bytes item,
                              const char *rest)
{
    struct bytes name = name_of(item);
    bool is_known = false;
    bool is_plain = false;
    for (size_t i = 0; i < r->count; i++) {
        if (bytes_equal(name, bytes_str(r->urls[i].name))) {
            is_known = true;
            is_plain |= has_scheme(bytes_str(r->urls[i].url), "http://");
        }
    }
    if (name.size == 0 || item.size == name.size + 1) {
        return "expected NAME=FILE, without a comma or a blank in the path";
    }
    if (!is_known) {
        return "it names an unknown receiver; define it with --webhook or --alertmanager";
    }
    if (find_file(rest, name).size > 0) {
        return "it names a receiver twice";
    }
    if (kind == RECEIVER_TOKEN) {
        return NULL;
    }
    if (find_file(r->files[kind == RECEIVER_CERT ? RECEIVER_KEY : RECEIVER_CERT], name).size == 0) {
        return "a receiver needs both --notify-cert-file and --notify-key-file";
    }
    return is_plain ? "a certificate needs URLs that begin with https://" : NULL;
}

enum err_code receivers_check_files(const struct receivers *r, struct err *e)
{
    static const char *const options[RECEIVER_FILE_COUNT] = {"token", "cert", "key"};
    for (enum receiver_file kind = 0; kind < RECEIVER_FILE_COUNT; kind++) {
        const char *list = r->files[kind];
        for (struct bytes item; receivers_next(&list, &item);) {
            const char *fault = judge_file(r, kind, item, list);
            if (fault != NULL) {
                return err_set(e, ERR_INVALID, "--notify-%s-file: %s", options[kind], fault);
            }
        }
    }
    return ERR_OK;
}

char *receivers_find_file(const struct receivers *r, const char *name, enum receiver_file kind)
{
    struct bytes path = find_file(r->files[kind], bytes_str(name));
    return path.size > 0 ? mem_format("%.*s", (int)path.size, (const char *)path.data) : NULL;
}

uint32_t receivers_select(const struct receivers *r, const char *names, struct bytes *unknown)
{
    uint32_t all = 0;
    *unknown = bytes_str("");
    for (struct bytes name; receivers_next(&names, &name);) {
        uint32_t found = 0;
        for (size_t i = 0; i < r->count; i++) {
            found |= bytes_equal(name, bytes_str(r->urls[i].name)) ? 1U << i : 0;
        }
        *unknown = found == 0 ? name : *unknown;
        all |= found;
    }
    return all;
}

uint64_t receivers_digest(const struct receivers *r)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < r->count; i++) {
        sum += r->urls[i].key;
    }
    return sum;
}

void receivers_print_option(const char *option, struct buf *out)
{
    const char *separator = "";
    for (struct bytes item; receivers_next(&option, &item); separator = ",") {
        struct bytes name = name_of(item);
        buf_printf(out, "%s%.*s%s", separator, (int)(name.size > 0 ? name.size : item.size),
                   (const char *)item.data, name.size > 0 ? "=(hidden)" : "");
    }
}
