-- SPDX-License-Identifier: Apache-2.0
-- The types uuid, inet and cidr.
SELECT 'A0EEBC999C0B4EF8BB6D6BB9BD380A11'::uuid ==> TYPES uuid ==> a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11
SELECT '{a0ee-bc99-9c0b4ef8-bb6d6bb9-bd380a11}'::uuid ==> TYPES uuid ==> a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11
SELECT 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a1'::uuid ==> ERROR 22P02
SELECT 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11-'::uuid ==> ERROR 22P02
SELECT 'a0-eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'::uuid ==> ERROR 22P02
SELECT ' a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'::uuid ==> ERROR 22P02
SELECT ''::uuid ==> ERROR 22P02
SELECT md5('a')::uuid::text, md5('a')::uuid || '!', ARRAY[md5('a')::uuid, NULL], to_json(md5('a')::uuid) ==> TYPES text, text, uuid[], json ==> 0cc175b9-c0f1-b6a8-31c3-99e269772661|0cc175b9-c0f1-b6a8-31c3-99e269772661!|{0cc175b9-c0f1-b6a8-31c3-99e269772661,NULL}|"0cc175b9-c0f1-b6a8-31c3-99e269772661"
SELECT md5(g::text)::uuid FROM generate_series(1, 300) g ORDER BY 1 DESC LIMIT 2 ==> TYPES uuid ==> fe9fc289-c3ff-0af1-42b6-d3bead98a923 ==> fe131d7f-5a6b-38b2-3cc9-67316c13dae2
SELECT count(DISTINCT md5((g % 7)::text)::uuid) FROM generate_series(1, 100) g ==> TYPES bigint ==> 7
SELECT md5('a')::uuid = md5('a') ==> ERROR 42883
SELECT md5('a')::uuid::bytea ==> ERROR 42846
SELECT count(DISTINCT u), bool_and(u::text ~ '^.{14}4.{4}[89ab]') FROM (SELECT gen_random_uuid() u FROM generate_series(1, 200)) s ==> TYPES bigint, boolean ==> 200|t

SELECT i, i::text, host(i), abbrev(i), family(i), masklen(i), network(i), netmask(i), hostmask(i), broadcast(i), ~i FROM unnest('{10.1.2.3,10.1.2.3/13,0.0.0.0/0,2001:DB8:0:0:1::1/65,::ffff:1.2.3.4,::}'::inet[]) i ==> TYPES inet, text, text, text, integer, integer, cidr, inet, inet, inet, inet ==> 10.1.2.3|10.1.2.3/32|10.1.2.3|10.1.2.3|4|32|10.1.2.3/32|255.255.255.255|0.0.0.0|10.1.2.3|245.254.253.252 ==> 10.1.2.3/13|10.1.2.3/13|10.1.2.3|10.1.2.3/13|4|13|10.0.0.0/13|255.248.0.0|0.7.255.255|10.7.255.255/13|245.254.253.252/13 ==> 0.0.0.0/0|0.0.0.0/0|0.0.0.0|0.0.0.0/0|4|0|0.0.0.0/0|0.0.0.0|255.255.255.255|255.255.255.255/0|255.255.255.255/0 ==> 2001:db8::1:0:0:1/65|2001:db8::1:0:0:1/65|2001:db8::1:0:0:1|2001:db8::1:0:0:1/65|6|65|2001:db8::/65|ffff:ffff:ffff:ffff:8000::|::7fff:ffff:ffff:ffff|2001:db8::7fff:ffff:ffff:ffff/65|dffe:f247:ffff:ffff:fffe:ffff:ffff:fffe/65 ==> ::ffff:1.2.3.4|::ffff:1.2.3.4/128|::ffff:1.2.3.4|::ffff:1.2.3.4|6|128|::ffff:1.2.3.4/128|ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff|::|::ffff:1.2.3.4|ffff:ffff:ffff:ffff:ffff:0:fefd:fcfb ==> ::|::/128|::|::|6|128|::/128|ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff|::|::|ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff
SELECT c, c::text, abbrev(c), c::inet FROM unnest('{10,128.1,192.168,192.168.1.1,224,240,10.1/16,10.128/9,0/0,10.1.2,::1,2001:db8:1:2:3:4:5:0/112}'::cidr[]) c WHERE family(c) = 4 ==> TYPES cidr, text, text, inet ==> 10.0.0.0/8|10.0.0.0/8|10/8|10.0.0.0/8 ==> 128.1.0.0/16|128.1.0.0/16|128.1/16|128.1.0.0/16 ==> 192.168.0.0/24|192.168.0.0/24|192.168.0/24|192.168.0.0/24 ==> 192.168.1.1/32|192.168.1.1/32|192.168.1.1/32|192.168.1.1 ==> 224.0.0.0/4|224.0.0.0/4|224/4|224.0.0.0/4 ==> 240.0.0.0/32|240.0.0.0/32|240.0.0.0/32|240.0.0.0 ==> 10.1.0.0/16|10.1.0.0/16|10.1/16|10.1.0.0/16 ==> 10.128.0.0/9|10.128.0.0/9|10.128/9|10.128.0.0/9 ==> 0.0.0.0/0|0.0.0.0/0|0/0|0.0.0.0/0 ==> 10.1.2.0/24|10.1.2.0/24|10.1.2/24|10.1.2.0/24
SELECT '10.1/16'::inet, '010.001.2.3'::inet, '10.1.2.3/08'::inet, '::1'::cidr, '10.1.2.3/8'::inet::cidr ==> TYPES inet, inet, inet, cidr, cidr ==> 10.1.0.0/16|10.1.2.3|10.1.2.3/8|::1/128|10.0.0.0/8
SELECT '10.1'::inet ==> ERROR 22P02
SELECT '10/16'::inet ==> ERROR 22P02
SELECT '10.1.2.3.4'::inet ==> ERROR 22P02
SELECT '10.1.2.256'::inet ==> ERROR 22P02
SELECT '10.1..3'::inet ==> ERROR 22P02
SELECT '10.1.2.3/33'::inet ==> ERROR 22P02
SELECT '10.1.2.3/'::inet ==> ERROR 22P02
SELECT '::1/129'::inet ==> ERROR 22P02
SELECT ':::'::inet ==> ERROR 22P02
SELECT ' 10.1.2.3'::inet ==> ERROR 22P02
SELECT ''::inet ==> ERROR 22P02
SELECT '10.1.2.3/8'::cidr ==> ERROR 22P02
SELECT i FROM unnest('{::1,10.1.0.0/16,10.0.0.5/8,10.0.0.1,10.0.0.0/8,9.255.255.255,10.0.0.0/9,0.0.0.0/0,::/0}'::inet[]) i ORDER BY i ==> TYPES inet ==> 0.0.0.0/0 ==> 9.255.255.255 ==> 10.0.0.0/8 ==> 10.0.0.5/8 ==> 10.0.0.0/9 ==> 10.0.0.1 ==> 10.1.0.0/16 ==> ::/0 ==> ::1
SELECT min(i), max(i), count(DISTINCT i) FROM (SELECT '10.0.0.250'::inet + g % 9 i FROM generate_series(1, 300) g) s ==> TYPES inet, inet, bigint ==> 10.0.0.250|10.0.1.2|9
SELECT i << n, i <<= n, i >> n, i >>= n, i && n, i = n FROM unnest('{10.1.2.3,10.1.2.3/16,10.0.0.0/8,10.2.0.1,::1}'::inet[]) i, (VALUES ('10.1/16'::cidr)) v(n) ==> TYPES boolean, boolean, boolean, boolean, boolean, boolean ==> t|t|f|f|t|f ==> f|t|f|t|t|f ==> f|f|t|t|t|f ==> f|f|f|f|f|f ==> f|f|f|f|f|f
SELECT '10.1.2.3'::inet << '10.0.0.0/8', '10.0.0.0/8'::cidr = '10.0.0.0/8'::inet, '10.1.2.3'::inet <<= ANY ('{::/0,10/8}'::cidr[]) ==> TYPES boolean, boolean, boolean ==> t|t|t
SELECT '10.1.2.3/8'::inet & '0.0.255.0/16', '10.1.2.3'::inet | '0.0.0.252', '10.1.2.255/24'::inet + 1, 256 + '::1'::inet, '10.0.0.0'::inet - 1, '10.0.0.0'::inet - '10.0.1.0'::inet, '::1:0'::inet - '::1'::inet ==> TYPES inet, inet, inet, inet, inet, bigint, bigint ==> 0.0.2.0/16|10.1.2.255|10.1.3.0/24|::101|9.255.255.255|-256|65535
SELECT '255.255.255.255'::inet + 1 ==> ERROR 22003
SELECT '::'::inet - 1 ==> ERROR 22003
SELECT '1::'::inet - '::'::inet ==> ERROR 22003
SELECT '::1'::inet - '1.1.1.1'::inet ==> ERROR 22023
SELECT '::1'::inet & '1.1.1.1' ==> ERROR 22023
SELECT set_masklen('10.1.2.3'::inet, 8), set_masklen('10.1.2.0/24'::cidr, 8), set_masklen('10.1.2.3/8'::inet, -1), inet_merge('10.1.2.3', '10.1.9.0/24'), inet_same_family('::1', '1.1.1.1') ==> TYPES inet, cidr, inet, cidr, boolean ==> 10.1.2.3/8|10.0.0.0/8|10.1.2.3|10.1.0.0/20|f
SELECT set_masklen('10.1.2.3'::inet, 33) ==> ERROR 22023
SELECT inet_merge('::1', '1.1.1.1') ==> ERROR 22023
SELECT '10.1.2.3'::inet || '', concat('10.1.2.3'::inet), text('10.1.2.3'::inet), coalesce('10/8'::cidr, '1.1.1.1'::inet) ==> TYPES text, text, text, inet ==> 10.1.2.3/32|10.1.2.3|10.1.2.3/32|10.0.0.0/8
