/* SPDX-License-Identifier: Apache-2.0 */
/* Normalizes, compares and hashes jsonb values, and tests containment. The recursion is bounded,
 * because sql_jsonb_input() limits the nesting. */
#include "sql/types/sql_jsonb.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/text/json_text.h"
#include "sql/core/sql_guard.h"
#include "sql/types/jsonb_members.h"
#include "sql/types/sql_json.h"
#include "sql/types/sql_numeric.h"

enum sql_json_kind sql_json_kind_of(struct bytes value)
{
    switch (value.data[0]) {
    case 'n':
        return SQL_JSON_NULL;
    case '"':
        return SQL_JSON_STRING;
    case 't':
    case 'f':
        return SQL_JSON_BOOLEAN;
    case '[':
        return SQL_JSON_ARRAY;
    case '{':
        return SQL_JSON_OBJECT;
    default:
        return SQL_JSON_NUMBER;
    }
}

const char *sql_json_kind_name(enum sql_json_kind kind)
{
    static const char *const names[] = {"null", "string", "number", "boolean", "array", "object"};
    return names[kind];
}

int64_t sql_json_member_count(struct bytes value)
{
    int64_t count = 0;
    for (struct json_members m = {.text = value}; json_reader_next(&m);) {
        count++;
    }
    return count;
}

/* --- the normal form --- */

struct member {
    struct bytes key; /* without quotes and escapes */
    struct bytes value;
};

static void put_normal(struct sql_arena *scratch, struct bytes value, struct buf *out);

static struct bytes characters_of(struct sql_arena *scratch, struct bytes string)
{
    if (!bytes_has(string, '\\')) {
        return bytes_of(string.data + 1, string.size - 2);
    }
    struct buf text = {0};
    sql_json_unquote(scratch->context, string, &text);
    struct bytes copy = *sql_text(scratch, buf_bytes(&text)).text;
    buf_deinit(&text);
    return copy;
}

static void put_number(struct sql_arena *scratch, struct bytes number, struct buf *out)
{
    bool may_be_minus_zero = number.data[0] == '-' && number.data[1] == '0';
    if (may_be_minus_zero || number.size > SQL_LIMIT_NUMERIC_DIGITS || bytes_has(number, 'e') ||
        bytes_has(number, 'E')) {
        sql_numeric_print(sql_numeric_parse(scratch, number), out);
    } else {
        buf_put_bytes(out, number);
    }
}

static int compare_members(const void *left, const void *right)
{
    const struct member *a = left;
    const struct member *b = right;
    if (a->key.size != b->key.size) {
        return a->key.size < b->key.size ? -1 : 1;
    }
    int order = bytes_compare(a->key, b->key);
    return order != 0 ? order : (a->value.data > b->value.data) - (a->value.data < b->value.data);
}

static bool may_go_on(const struct sql_arena *scratch, const struct buf *out)
{
    return sql_check_size(scratch->context, out->size) && !sql_failed(scratch->context);
}

static void put_object(struct sql_arena *scratch, struct bytes object, struct buf *out)
{
    struct buf list = {0};
    for (struct json_members m = {.text = object};
         !sql_failed(scratch->context) && json_reader_next(&m);) {
        struct member member = {characters_of(scratch, m.key), m.value};
        buf_put(&list, &member, sizeof member);
    }
    struct member *members = (void *)list.data;
    size_t count = list.size / sizeof *members;
    if (count > 1) {
        qsort(members, count, sizeof *members, compare_members);
    }
    buf_put_u8(out, '{');
    size_t start = out->size;
    for (size_t i = 0; i < count && may_go_on(scratch, out); i++) {
        if (i + 1 < count && bytes_equal(members[i].key, members[i + 1].key)) {
            continue;
        }
        buf_put(out, ", ", out->size > start ? 2 : 0);
        json_text_put_with(out, members[i].key, JSON_ESCAPES_POSTGRES);
        buf_put(out, ": ", 2);
        put_normal(scratch, members[i].value, out);
    }
    buf_put_u8(out, '}');
    buf_deinit(&list);
}

static void put_array(struct sql_arena *scratch, struct bytes array, struct buf *out)
{
    buf_put_u8(out, '[');
    size_t start = out->size;
    for (struct json_members m = {.text = array};
         may_go_on(scratch, out) && json_reader_next(&m);) {
        buf_put(out, ", ", out->size > start ? 2 : 0);
        put_normal(scratch, m.value, out);
    }
    buf_put_u8(out, ']');
}

static void put_normal(struct sql_arena *scratch, struct bytes value, struct buf *out)
{
    enum sql_json_kind kind = sql_json_kind_of(value);
    if (kind == SQL_JSON_OBJECT) {
        put_object(scratch, value, out);
    } else if (kind == SQL_JSON_ARRAY) {
        put_array(scratch, value, out);
    } else if (kind == SQL_JSON_NUMBER) {
        put_number(scratch, value, out);
    } else if (kind == SQL_JSON_STRING && bytes_has(value, '\\')) {
        json_text_put_with(out, characters_of(scratch, value), JSON_ESCAPES_POSTGRES);
    } else {
        buf_put_bytes(out, value);
    }
}

bool sql_jsonb_input(struct sql_arena *a, struct bytes text, union sql_value *out)
{
    if (!sql_json_check(a->context, text)) {
        return false;
    }
    struct sql_arena scratch = {.context = a->context};
    struct buf normal = {0};
    put_normal(&scratch, json_reader_trim(text), &normal);
    bool ok = may_go_on(&scratch, &normal);
    *out = sql_text(a, ok ? buf_bytes(&normal) : bytes_str("null"));
    buf_deinit(&normal);
    sql_arena_deinit(&scratch);
    return ok;
}

/* --- order and equality --- */

static int sign_of(int64_t difference)
{
    return (difference > 0) - (difference < 0);
}

static struct bytes without_trailing_zeros(struct bytes number)
{
    if (bytes_has(number, '.')) {
        while (number.data[number.size - 1] == '0') {
            number.size--;
        }
        number.size -= number.data[number.size - 1] == '.' ? 1 : 0;
    }
    return number;
}

static int64_t size_before_point(struct bytes number)
{
    const uint8_t *point = memchr(number.data, '.', number.size);
    return point != NULL ? point - number.data : (int64_t)number.size;
}

static int compare_numbers(struct bytes a, struct bytes b)
{
    int sign = a.data[0] == '-' ? -1 : 1;
    if ((a.data[0] == '-') != (b.data[0] == '-')) {
        return sign;
    }
    int64_t order = size_before_point(a) - size_before_point(b);
    if (order == 0) {
        order = bytes_compare(without_trailing_zeros(a), without_trailing_zeros(b));
    }
    return sign * sign_of(order);
}

static int compare_strings(struct bytes a, struct bytes b)
{
    CHECK(a.size >= 2); /* the quotes */
    CHECK(b.size >= 2);
    if (!bytes_has(a, '\\') && !bytes_has(b, '\\')) {
        return sign_of(
            bytes_compare(bytes_of(a.data + 1, a.size - 2), bytes_of(b.data + 1, b.size - 2)));
    }
    struct buf x = {0};
    struct buf y = {0};
    (void)json_reader_unquote(a, &x);
    (void)json_reader_unquote(b, &y);
    int order = bytes_compare(buf_bytes(&x), buf_bytes(&y));
    buf_deinit(&x);
    buf_deinit(&y);
    return sign_of(order);
}

static int compare_values(struct bytes a, struct bytes b)
{
    enum sql_json_kind kind = sql_json_kind_of(a);
    if (kind != sql_json_kind_of(b)) {
        return kind < sql_json_kind_of(b) ? -1 : 1;
    }
    sql_charge(a.size);
    if (bytes_equal(a, b)) {
        return 0;
    }
    if (kind == SQL_JSON_BOOLEAN) {
        return a.data[0] == 't' ? 1 : -1;
    }
    if (kind < SQL_JSON_ARRAY) {
        return kind == SQL_JSON_STRING ? compare_strings(a, b) : compare_numbers(a, b);
    }
    int order = sign_of(sql_json_member_count(a) - sql_json_member_count(b));
    struct json_members x = {.text = a};
    struct json_members y = {.text = b};
    while (order == 0 && sql_jsonb_next(&x) && sql_jsonb_next(&y)) {
        order = kind == SQL_JSON_OBJECT ? compare_strings(x.key, y.key) : 0;
        if (order == 0) {
            order = compare_values(x.value, y.value);
        }
    }
    return order;
}

int sql_jsonb_compare(struct bytes a, struct bytes b)
{
    /* PostgreSQL sorts an empty array before all other values, but only at the top level. */
    bool a_is_empty = bytes_equal(a, bytes_str("[]"));
    bool b_is_empty = bytes_equal(b, bytes_str("[]"));
    return a_is_empty || b_is_empty ? (int)b_is_empty - (int)a_is_empty : compare_values(a, b);
}

uint64_t sql_jsonb_hash(struct bytes value)
{
    enum sql_json_kind kind = sql_json_kind_of(value);
    sql_charge(value.size);
    if (kind < SQL_JSON_ARRAY) {
        return hash64(kind == SQL_JSON_NUMBER ? without_trailing_zeros(value) : value);
    }
    uint64_t hash = kind;
    for (struct json_members m = {.text = value}; sql_jsonb_next(&m);) {
        uint8_t words[24];
        bytes_put_u64(words, hash);
        bytes_put_u64(words + 8, kind == SQL_JSON_OBJECT ? hash64(m.key) : 0);
        bytes_put_u64(words + 16, sql_jsonb_hash(m.value));
        hash = hash64(bytes_of(words, sizeof words));
    }
    return hash;
}

/* --- containment --- */

static bool contains(struct bytes whole, struct bytes part);

static bool any_item_contains(struct bytes array, struct bytes part)
{
    for (struct json_members m = {.text = array}; sql_jsonb_next(&m);) {
        if (contains(m.value, part)) {
            return true;
        }
    }
    return false;
}

/* Advances 'm' to 'key'. All jsonb objects sort their keys alike, so each search continues after
 * the previous key. */
static bool seek_key(struct json_members *m, struct bytes key)
{
    while (sql_jsonb_next(m)) {
        if (bytes_equal(m->key, key)) {
            return true;
        }
    }
    return false;
}

static bool contains(struct bytes whole, struct bytes part)
{
    enum sql_json_kind kind = sql_json_kind_of(whole);
    if (kind == SQL_JSON_STRING) { /* a string has only one normal form */
        return bytes_equal(whole, part);
    }
    if (kind < SQL_JSON_ARRAY || kind != sql_json_kind_of(part)) {
        return compare_values(whole, part) == 0;
    }
    struct json_members have = {.text = whole};
    for (struct json_members want = {.text = part}; sql_jsonb_next(&want);) {
        bool found = kind == SQL_JSON_ARRAY
                         ? any_item_contains(whole, want.value)
                         : seek_key(&have, want.key) && contains(have.value, want.value);
        if (!found) {
            return false;
        }
    }
    return true;
}

bool sql_jsonb_contains(struct bytes whole, struct bytes part)
{
    /* Only at the top level does an array contain a scalar. */
    return sql_json_kind_of(whole) == SQL_JSON_ARRAY && sql_json_kind_of(part) < SQL_JSON_ARRAY
               ? any_item_contains(whole, part)
               : contains(whole, part);
}
