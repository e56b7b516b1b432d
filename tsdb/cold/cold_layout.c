/* SPDX-License-Identifier: Apache-2.0 */
/* Formats and parses the object names of cold parts, and encodes their keys and locations. */
#include "tsdb/cold/cold_layout.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"

enum { HEX_DIGITS = 16, NUMBER_DIGITS_MAX = 18 };

int cold_key_compare(const struct cold_key *a, const struct cold_key *b)
{
    const uint64_t x[] = {a->cluster_id, a->hash.high, a->hash.low, a->random};
    const uint64_t y[] = {b->cluster_id, b->hash.high, b->hash.low, b->random};
    for (size_t i = 0; i < sizeof x / sizeof x[0]; i++) {
        if (x[i] != y[i]) {
            return x[i] < y[i] ? -1 : 1;
        }
    }
    return 0;
}

bool cold_key_equal(const struct cold_key *a, const struct cold_key *b)
{
    return cold_key_compare(a, b) == 0;
}

void cold_key_text(const struct cold_key *k, char dst[COLD_KEY_TEXT_SIZE])
{
    char hash[HASH128_TEXT_SIZE];
    hash128_text(k->hash, hash);
    (void)snprintf(dst, COLD_KEY_TEXT_SIZE, "%016" PRIx64 "/%s-%016" PRIx64, k->cluster_id, hash,
                   k->random);
}

void cold_key_encode(const struct cold_key *k, struct buf *out)
{
    buf_put_u64(out, k->cluster_id);
    buf_put_u64(out, k->hash.low);
    buf_put_u64(out, k->hash.high);
    buf_put_u64(out, k->random);
}

struct cold_key cold_key_decode(struct cursor *in)
{
    struct cold_key k = {.cluster_id = cursor_u64(in)};
    k.hash.low = cursor_u64(in);
    k.hash.high = cursor_u64(in);
    k.random = cursor_u64(in);
    return k;
}

void cold_location_encode(const struct cold_location *l, struct buf *out)
{
    cold_key_encode(&l->key, out);
    buf_put_varint(out, l->object_size);
    buf_put_varint(out, l->summary_size);
    buf_put_u64(out, l->summary_hash.low);
    buf_put_u64(out, l->summary_hash.high);
}

static uint32_t get_size(struct cursor *in, uint32_t size_max)
{
    uint64_t size = cursor_varint(in);
    in->bad = in->bad || size == 0 || size > size_max;
    return in->bad ? 1 : (uint32_t)size;
}

struct cold_location cold_location_decode(struct cursor *in)
{
    struct cold_location l = {.key = cold_key_decode(in)};
    l.object_size = get_size(in, COLD_OBJECT_SIZE);
    l.summary_size = get_size(in, COLD_SUMMARY_SIZE_MAX);
    l.summary_hash.low = cursor_u64(in);
    l.summary_hash.high = cursor_u64(in);
    return l;
}

uint64_t cold_object_count(const struct cold_location *l, uint64_t part_size)
{
    CHECK(l->object_size > 0);
    return part_size / l->object_size + (part_size % l->object_size != 0 ? 1 : 0);
}

size_t cold_object_size(const struct cold_location *l, uint64_t part_size, uint64_t number)
{
    if (number == COLD_SUMMARY) {
        return l->summary_size;
    }
    CHECK(number < cold_object_count(l, part_size));
    uint64_t left = part_size - number * l->object_size;
    return left < l->object_size ? (size_t)left : l->object_size;
}

void cold_object_url(const char *url, const struct cold_key *k, uint64_t number,
                     char dst[IO_PATH_MAX])
{
    char key[COLD_KEY_TEXT_SIZE];
    cold_key_text(k, key);
    int size = number == COLD_SUMMARY
                   ? snprintf(dst, IO_PATH_MAX, "%s/%s/summary", url, key)
                   : snprintf(dst, IO_PATH_MAX, "%s/%s/%06" PRIu64, url, key, number);
    CHECK(size < IO_PATH_MAX);
}

void cold_cluster_url(const char *url, uint64_t cluster_id, const char *name, char dst[IO_PATH_MAX])
{
    int size = snprintf(dst, IO_PATH_MAX, "%s/%016" PRIx64 "/%s", url, cluster_id, name);
    CHECK(size < IO_PATH_MAX);
}

static uint64_t get_number(struct bytes digits, unsigned base)
{
    uint64_t number = 0;
    for (size_t i = 0; i < digits.size; i++) {
        number = number * base + (uint64_t)(bytes_hex_digit(digits.data[i]) & 15);
    }
    return number;
}

/* Parses without validating the characters, and then accepts the name only if the result formats
 * back to the same text. */
bool cold_object_parse(uint64_t cluster_id, const char *name, struct cold_key *key,
                       uint64_t *number)
{
    struct cursor in = cursor_of(bytes_str(name));
    key->cluster_id = cluster_id;
    key->hash.high = get_number(cursor_take(&in, HEX_DIGITS), 16);
    key->hash.low = get_number(cursor_take(&in, HEX_DIGITS), 16);
    (void)cursor_u8(&in);
    key->random = get_number(cursor_take(&in, HEX_DIGITS), 16);
    (void)cursor_u8(&in);
    if (in.bad || in.size > NUMBER_DIGITS_MAX) {
        return false;
    }
    struct bytes last = cursor_take(&in, in.size);
    *number = bytes_equal(last, bytes_str("summary")) ? COLD_SUMMARY : get_number(last, 10);
    char printed[IO_PATH_MAX];
    cold_object_url("", key, *number, printed);
    return strcmp(printed + 1 + HEX_DIGITS + 1, name) == 0;
}
