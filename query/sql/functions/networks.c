/* SPDX-License-Identifier: Apache-2.0 */
/* The functions and operators of inet and cidr. */
#include "sql/functions/sql_function.h"
#include "sql/types/sql_inet.h"
#include "sql/types/sql_numeric.h"

static struct sql_inet argument(const struct sql_call *call, size_t index)
{
    return sql_inet_of(call->args[index]);
}

static uint8_t all_bits(struct sql_inet inet)
{
    return (uint8_t)(8 * inet.size);
}

static bool return_inet(struct sql_call *call, struct sql_inet inet)
{
    call->result =
        sql_inet_value(call->arena, call->result_type == SQL_CIDR ? sql_inet_network(inet) : inet);
    return true;
}

/* The number of leading bits in which two addresses of one family agree, within both prefixes. */
static uint8_t common_bits(struct sql_inet a, struct sql_inet b)
{
    uint8_t bits = 0;
    while (bits < a.bits && bits < b.bits &&
           ((a.address[bits / 8] ^ b.address[bits / 8]) & 0x80 >> bits % 8) == 0) {
        bits++;
    }
    return bits;
}

/* The 'variant' of the tests of containment: how the left network may relate to the right. */
enum { INSIDE = 1, SAME = 2, AROUND = 4 };

static bool relates(struct sql_call *call)
{
    struct sql_inet a = argument(call, 0);
    struct sql_inet b = argument(call, 1);
    int relation = a.bits > b.bits ? INSIDE : AROUND;
    if (a.bits == b.bits) {
        relation = SAME;
    }
    return sql_return_integer(call, a.size == b.size && (call->function->variant & relation) != 0 &&
                                        common_bits(a, b) == (a.bits < b.bits ? a.bits : b.bits));
}

static bool need_one_family(struct sql_call *call)
{
    return argument(call, 0).size == argument(call, 1).size ||
           sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "%s cannot combine an IPv4 address with an IPv6 address", call->function->name);
}

static bool bitwise(struct sql_call *call)
{
    char operation = call->function->name[0];
    if (operation != '~' && !need_one_family(call)) {
        return false;
    }
    struct sql_inet a = argument(call, 0);
    struct sql_inet b = argument(call, call->count - 1);
    for (size_t i = 0; i < a.size; i++) {
        int both = operation == '&' ? a.address[i] & b.address[i] : a.address[i] | b.address[i];
        a.address[i] = (uint8_t)(operation == '~' ? ~a.address[i] : both);
    }
    a.bits = a.bits > b.bits ? a.bits : b.bits;
    return return_inet(call, a);
}

static bool fail_out_of_range(struct sql_call *call)
{
    return sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "result is out of range");
}

/* Adds a number to an address, or subtracts it if 'variant' is -1. */
static bool add(struct sql_call *call)
{
    size_t number_at = call->types[0] == SQL_INT8 ? 0 : 1;
    struct sql_inet inet = argument(call, 1 - number_at);
    sql_wide carry = (sql_wide)call->args[number_at].integer * call->function->variant;
    for (size_t i = inet.size; i-- > 0;) {
        carry += inet.address[i];
        inet.address[i] = (uint8_t)carry;
        carry = (carry - inet.address[i]) / 256;
    }
    return carry == 0 ? return_inet(call, inet) : fail_out_of_range(call);
}

static bool difference(struct sql_call *call)
{
    if (!need_one_family(call)) {
        return false;
    }
    struct sql_inet a = argument(call, 0);
    struct sql_inet b = argument(call, 1);
    sql_wide result = 0;
    for (size_t i = 0; i < a.size && result == (int64_t)result; i++) {
        result = (result * 256) + a.address[i] - b.address[i];
    }
    return result == (int64_t)result ? sql_return_integer(call, (int64_t)result)
                                     : fail_out_of_range(call);
}

/* 'variant' is an enum sql_inet_prefix. */
static bool print(struct sql_call *call)
{
    struct buf text = {0};
    sql_inet_print(argument(call, 0), (enum sql_inet_prefix)call->function->variant, &text);
    return sql_return_buf(call, &text);
}

/* Leaves out the octets of an IPv4 network that are outside its prefix. */
static bool abbreviate_network(struct sql_call *call)
{
    struct sql_inet inet = argument(call, 0);
    if (inet.size != SQL_IPV4_SIZE) {
        return print(call);
    }
    struct buf text = {0};
    for (size_t i = 0; i == 0 || 8 * i < inet.bits; i++) {
        buf_printf(&text, "%s%u", i > 0 ? "." : "", inet.address[i]);
    }
    buf_printf(&text, "/%u", inet.bits);
    return sql_return_buf(call, &text);
}

enum { NETMASK, HOSTMASK, BROADCAST };

static bool mask(struct sql_call *call)
{
    int variant = call->function->variant;
    struct sql_inet inet = argument(call, 0);
    for (size_t i = 0; i < inet.size; i++) {
        int network = sql_inet_mask(inet.bits, i);
        int kept = variant == BROADCAST ? inet.address[i] : 0;
        inet.address[i] = (uint8_t)(variant == NETMASK ? network : kept | ~network);
    }
    if (variant != BROADCAST) {
        inet.bits = all_bits(inet);
    }
    return return_inet(call, inet);
}

static bool network(struct sql_call *call)
{
    return return_inet(call, argument(call, 0));
}

static bool family(struct sql_call *call)
{
    return sql_return_integer(call, argument(call, 0).size == SQL_IPV4_SIZE ? 4 : 6);
}

static bool same_family(struct sql_call *call)
{
    return sql_return_integer(call, argument(call, 0).size == argument(call, 1).size);
}

static bool mask_length(struct sql_call *call)
{
    return sql_return_integer(call, argument(call, 0).bits);
}

static bool set_mask_length(struct sql_call *call)
{
    struct sql_inet inet = argument(call, 0);
    int64_t bits = call->args[1].integer == -1 ? all_bits(inet) : call->args[1].integer;
    if (bits < 0 || bits > all_bits(inet)) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "invalid mask length: it must be from 0 to %u", all_bits(inet));
    }
    inet.bits = (uint8_t)bits;
    return return_inet(call, inet);
}

static bool merge(struct sql_call *call)
{
    struct sql_inet inet = argument(call, 0);
    if (!need_one_family(call)) {
        return false;
    }
    inet.bits = common_bits(inet, argument(call, 1));
    return return_inet(call, inet);
}

static const struct sql_function functions[] = {
    {"<<", SQL_BOOL, {SQL_INET, SQL_INET}, relates, .variant = INSIDE},
    {"<<=", SQL_BOOL, {SQL_INET, SQL_INET}, relates, .variant = INSIDE | SAME},
    {">>", SQL_BOOL, {SQL_INET, SQL_INET}, relates, .variant = AROUND},
    {">>=", SQL_BOOL, {SQL_INET, SQL_INET}, relates, .variant = AROUND | SAME},
    {"&&", SQL_BOOL, {SQL_INET, SQL_INET}, relates, .variant = INSIDE | SAME | AROUND},
    {"~", SQL_INET, {SQL_INET}, .call = bitwise},
    {"&", SQL_INET, {SQL_INET, SQL_INET}, .call = bitwise},
    {"|", SQL_INET, {SQL_INET, SQL_INET}, .call = bitwise},
    {"+", SQL_INET, {SQL_INET, SQL_INT8}, add, .variant = 1},
    {"+", SQL_INET, {SQL_INT8, SQL_INET}, add, .variant = 1},
    {"-", SQL_INET, {SQL_INET, SQL_INT8}, add, .variant = -1},
    {"-", SQL_INT8, {SQL_INET, SQL_INET}, .call = difference},
    {"host", SQL_TEXT, {SQL_INET}, print, .variant = SQL_PREFIX_NEVER},
    {"abbrev", SQL_TEXT, {SQL_INET}, print, .variant = SQL_PREFIX_OF_NETWORK},
    {"abbrev", SQL_TEXT, {SQL_CIDR}, abbreviate_network, .variant = SQL_PREFIX_ALWAYS},
    {"netmask", SQL_INET, {SQL_INET}, mask, .variant = NETMASK},
    {"hostmask", SQL_INET, {SQL_INET}, mask, .variant = HOSTMASK},
    {"broadcast", SQL_INET, {SQL_INET}, mask, .variant = BROADCAST},
    {"network", SQL_CIDR, {SQL_INET}, .call = network},
    {"family", SQL_INT4, {SQL_INET}, .call = family},
    {"masklen", SQL_INT4, {SQL_INET}, .call = mask_length},
    {"set_masklen", SQL_INET, {SQL_INET, SQL_INT4}, .call = set_mask_length},
    {"set_masklen", SQL_CIDR, {SQL_CIDR, SQL_INT4}, .call = set_mask_length},
    {"inet_merge", SQL_CIDR, {SQL_INET, SQL_INET}, .call = merge},
    {"inet_same_family", SQL_BOOL, {SQL_INET, SQL_INET}, .call = same_family},
};

const struct sql_function_set sql_network_functions = {functions, SQL_COUNT(functions)};
