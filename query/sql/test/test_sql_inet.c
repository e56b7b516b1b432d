/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/types/sql_inet.h"

#include "testkit/test.h"

#define VALUE(literal) bytes_of(literal, sizeof(literal) - 1)

TEST(sql_inet, a_value_agrees_with_its_own_network)
{
    EXPECT(sql_inet_is_valid(SQL_INET, VALUE("\4\12\0\0\0\10\12\1\2\3")));
    EXPECT(sql_inet_is_valid(SQL_CIDR, VALUE("\4\12\0\0\0\10\12\0\0\0")));
    EXPECT(!sql_inet_is_valid(SQL_CIDR, VALUE("\4\12\0\0\0\10\12\1\2\3")));
    EXPECT(!sql_inet_is_valid(SQL_INET, VALUE("\4\12\1\0\0\10\12\1\2\3")));
    EXPECT(!sql_inet_is_valid(SQL_INET, VALUE("\4\12\1\2\3\41\12\1\2\3")));
    EXPECT(!sql_inet_is_valid(SQL_INET, VALUE("\20\12\0\0\0\10\12\1\2\3")));
    EXPECT(!sql_inet_is_valid(SQL_INET, VALUE("")));
}
