/* SPDX-License-Identifier: Apache-2.0 */
/* Parses, prints and encodes inet and cidr values. */
#include "sql/types/sql_inet.h"

#include <arpa/inet.h>

#include "base/text/ascii.h"

/* The address family codes of PostgreSQL's binary format. */
enum { FAMILY_IPV4 = 2, FAMILY_IPV6 = 3 };

uint8_t sql_inet_mask(unsigned bits, size_t index)
{
    if (bits <= 8 * index) {
        return 0;
    }
    return (uint8_t)(bits >= 8 * (index + 1) ? 0xffU : 0xff00U >> (bits % 8));
}

struct sql_inet sql_inet_network(struct sql_inet inet)
{
    for (size_t i = 0; i < inet.size; i++) {
        inet.address[i] &= sql_inet_mask(inet.bits, i);
    }
    return inet;
}

static struct bytes pack(struct sql_inet inet, uint8_t out[SQL_INET_SIZE_MAX])
{
    struct sql_inet network = sql_inet_network(inet);
    out[0] = inet.size;
    memcpy(out + 1, network.address, inet.size);
    out[1 + inet.size] = inet.bits;
    memcpy(out + 2 + inet.size, inet.address, inet.size);
    return bytes_of(out, 2 + (2 * (size_t)inet.size));
}

union sql_value sql_inet_value(struct sql_arena *a, struct sql_inet inet)
{
    uint8_t packed[SQL_INET_SIZE_MAX];
    return sql_text(a, pack(inet, packed));
}

struct sql_inet sql_inet_of(union sql_value value)
{
    const uint8_t *data = value.text->data;
    struct sql_inet inet = {.size = data[0], .bits = data[1 + data[0]]};
    memcpy(inet.address, data + 2 + inet.size, inet.size);
    return inet;
}

static bool fits_type(enum sql_type type, struct sql_inet inet)
{
    struct sql_inet network = sql_inet_network(inet);
    return inet.bits <= 8 * inet.size &&
           (type == SQL_INET || memcmp(network.address, inet.address, inet.size) == 0);
}

bool sql_inet_is_valid(enum sql_type type, struct bytes value)
{
    size_t size = value.size > 0 ? value.data[0] : 0;
    if ((size != SQL_IPV4_SIZE && size != SQL_IPV6_SIZE) || value.size != 2 + (2 * size)) {
        return false;
    }
    struct sql_inet inet = sql_inet_of((union sql_value){.text = &value});
    uint8_t packed[SQL_INET_SIZE_MAX];
    return fits_type(type, inet) && bytes_equal(pack(inet, packed), value);
}

/* A decimal number up to 255. */
static bool take_octet(struct cursor *in, uint8_t *out)
{
    size_t before = in->size;
    unsigned value = 0;
    while (in->size > 0 && ascii_is_digit(in->data[0]) && value <= UINT8_MAX) {
        value = (value * 10) + (cursor_u8(in) - (unsigned)'0');
    }
    *out = (uint8_t)value;
    return in->size < before && value <= UINT8_MAX;
}

/* Returns the default prefix length of a cidr: that of its address class, but long enough to cover
 * the given octets. */
static uint8_t classful_bits(uint8_t first, size_t octet_count)
{
    unsigned bits = 8;
    if (first >= 240) {
        bits = 32;
    } else if (first >= 128 && first < 224) {
        bits = first >= 192 ? 24 : 16;
    }
    if (bits < 8 * octet_count) {
        bits = 8 * (unsigned)octet_count;
    }
    return (uint8_t)(bits == 8 && first == 224 ? 4 : bits);
}

/* Parses an IPv4 address. A cidr may omit any trailing octets, and an inet only those outside its
 * prefix. */
static bool parse_ipv4(enum sql_type type, struct bytes text, bool has_bits, struct sql_inet *out)
{
    struct cursor in = cursor_of(text);
    size_t count = 0;
    do {
        if (count == SQL_IPV4_SIZE || !take_octet(&in, &out->address[count]) ||
            (in.size > 0 && in.data[0] != '.') || (in.size == 1 && type == SQL_CIDR)) {
            return false;
        }
        count++;
    } while (cursor_u8(&in) == '.' && in.size > 0);
    out->size = SQL_IPV4_SIZE;
    if (!has_bits) {
        out->bits = type == SQL_CIDR ? classful_bits(out->address[0], count) : 32;
    }
    return type == SQL_CIDR || out->bits / 8 <= count;
}

static bool parse_ipv6(struct bytes text, bool has_bits, struct sql_inet *out)
{
    char copy[INET6_ADDRSTRLEN] = "";
    if (text.size >= sizeof copy || memchr(text.data, 0, text.size) != NULL) {
        return false;
    }
    memcpy(copy, text.data, text.size);
    out->size = SQL_IPV6_SIZE;
    if (!has_bits) {
        out->bits = 128;
    }
    return inet_pton(AF_INET6, copy, out->address) == 1;
}

bool sql_inet_parse(enum sql_type type, struct bytes text, struct sql_inet *out)
{
    *out = (struct sql_inet){0};
    if (text.size == 0) {
        return false;
    }
    const uint8_t *slash = memchr(text.data, '/', text.size);
    struct bytes address =
        bytes_of(text.data, slash != NULL ? (size_t)(slash - text.data) : text.size);
    if (slash != NULL) {
        struct cursor in = cursor_of(bytes_of(slash + 1, text.size - address.size - 1));
        if (!take_octet(&in, &out->bits) || in.size > 0) {
            return false;
        }
    }
    bool parsed = memchr(address.data, ':', address.size) != NULL
                      ? parse_ipv6(address, slash != NULL, out)
                      : parse_ipv4(type, address, slash != NULL, out);
    return parsed && fits_type(type, *out);
}

/* The binary form is: family u8 | bits u8 | is cidr u8 | size u8 | address */
bool sql_inet_decode(enum sql_type type, struct bytes data, struct sql_inet *out)
{
    struct cursor in = cursor_of(data);
    uint8_t family = cursor_u8(&in);
    *out = (struct sql_inet){.size = family == FAMILY_IPV4 ? SQL_IPV4_SIZE : SQL_IPV6_SIZE,
                             .bits = cursor_u8(&in)};
    (void)cursor_u8(&in);
    if (cursor_u8(&in) != out->size || in.size != out->size ||
        (family != FAMILY_IPV4 && family != FAMILY_IPV6)) {
        return false;
    }
    memcpy(out->address, in.data, out->size);
    return fits_type(type, *out);
}

void sql_inet_encode(enum sql_type type, struct sql_inet inet, struct buf *out)
{
    buf_put_u8(out, inet.size == SQL_IPV4_SIZE ? FAMILY_IPV4 : FAMILY_IPV6);
    buf_put_u8(out, inet.bits);
    buf_put_u8(out, type == SQL_CIDR ? 1 : 0);
    buf_put_u8(out, inet.size);
    buf_put(out, inet.address, inet.size);
}

void sql_inet_print(struct sql_inet inet, enum sql_inet_prefix prefix, struct buf *out)
{
    char text[INET6_ADDRSTRLEN] = "";
    (void)inet_ntop(inet.size == SQL_IPV4_SIZE ? AF_INET : AF_INET6, inet.address, text,
                    sizeof text);
    buf_put_bytes(out, bytes_str(text));
    if (prefix == SQL_PREFIX_ALWAYS ||
        (prefix == SQL_PREFIX_OF_NETWORK && inet.bits < 8 * inet.size)) {
        buf_printf(out, "/%u", inet.bits);
    }
}
