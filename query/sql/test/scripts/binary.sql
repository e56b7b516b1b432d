-- SPDX-License-Identifier: Apache-2.0
-- bytea, encodings and digests.
SELECT encode(''::bytea, 'hex') ==> TYPES text ==> ''
SELECT encode(''::bytea, 'base64') ==> TYPES text ==> ''
SELECT encode(''::bytea, 'escape') ==> TYPES text ==> ''
SELECT encode(''::bytea, 'HEX') ==> TYPES text ==> ''
SELECT encode(''::bytea, 'rot13') ==> ERROR 22023
SELECT encode('\x00ff5c80'::bytea, 'hex') ==> TYPES text ==> 00ff5c80
SELECT encode('\x00ff5c80'::bytea, 'base64') ==> TYPES text ==> AP9cgA==
SELECT encode('\x00ff5c80'::bytea, 'escape') ==> TYPES text ==> \000\377\\\200
SELECT encode('\x00ff5c80'::bytea, 'HEX') ==> TYPES text ==> 00ff5c80
SELECT encode('\x00ff5c80'::bytea, 'rot13') ==> ERROR 22023
SELECT encode('abc'::bytea, 'hex') ==> TYPES text ==> 616263
SELECT encode('abc'::bytea, 'base64') ==> TYPES text ==> YWJj
SELECT encode('abc'::bytea, 'escape') ==> TYPES text ==> abc
SELECT encode('abc'::bytea, 'HEX') ==> TYPES text ==> 616263
SELECT encode('abc'::bytea, 'rot13') ==> ERROR 22023
SELECT encode('\xc3a40a'::bytea, 'hex') ==> TYPES text ==> c3a40a
SELECT encode('\xc3a40a'::bytea, 'base64') ==> TYPES text ==> w6QK
SELECT encode('\xc3a40a'::bytea, 'escape') ==> TYPES text ==> '\\303\\244\n'
SELECT encode('\xc3a40a'::bytea, 'HEX') ==> TYPES text ==> c3a40a
SELECT encode('a'::bytea, 'hex') ==> TYPES text ==> 61
SELECT encode('a'::bytea, 'base64') ==> TYPES text ==> YQ==
SELECT encode('a'::bytea, 'escape') ==> TYPES text ==> a
SELECT encode('a'::bytea, 'HEX') ==> TYPES text ==> 61
SELECT encode('a'::bytea, 'rot13') ==> ERROR 22023
SELECT encode(repeat('a', 56)::bytea, 'base64') ==> TYPES text ==> YWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWE=
SELECT encode(repeat('a', 57)::bytea, 'base64') ==> TYPES text ==> 'YWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFh\n'
SELECT encode(repeat('a', 58)::bytea, 'base64') ==> TYPES text ==> 'YWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFh\nYQ=='
SELECT encode(repeat('a', 120)::bytea, 'base64') ==> TYPES text ==> 'YWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFh\nYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFh\nYWFhYWFh'
SELECT decode('', 'hex') ==> TYPES bytea ==> \x
SELECT decode('', 'x') ==> ERROR 22023
SELECT decode('00fF', 'escape') ==> TYPES bytea ==> \x30306646
SELECT decode('00fF', 'x') ==> ERROR 22023
SELECT decode('00 ff', 'base64') ==> TYPES bytea ==> \xd347df
SELECT decode('zz', 'hex') ==> ERROR 22023
SELECT decode('zz', 'base64') ==> ERROR 22023
SELECT decode('zz', 'x') ==> ERROR 22023
SELECT decode('YQ==', 'hex') ==> ERROR 22023
SELECT decode('YQ==', 'x') ==> ERROR 22023
SELECT decode('YWI=', 'base64') ==> TYPES bytea ==> \x6162
SELECT decode('YWI=', 'escape') ==> TYPES bytea ==> \x5957493d
SELECT decode('YWJj', 'base64') ==> TYPES bytea ==> \x616263
SELECT decode('YW Jj', 'escape') ==> TYPES bytea ==> \x5957204a6a
SELECT decode('YW Jj', 'x') ==> ERROR 22023
SELECT decode('YQ', 'base64') ==> ERROR 22023
SELECT decode('Y===', 'base64') ==> ERROR 22023
SELECT decode('Y===', 'escape') ==> TYPES bytea ==> \x593d3d3d
SELECT decode('=', 'escape') ==> TYPES bytea ==> \x3d
SELECT decode('a\000\\', 'escape') ==> TYPES bytea ==> \x61005c
SELECT decode('a\9', 'escape') ==> ERROR 22P02
SELECT decode('\x00', 'hex') ==> ERROR 22023
SELECT decode('ä', 'base64') ==> ERROR 22023
SELECT decode('ä', 'x') ==> ERROR 22023
SELECT md5(''::bytea) ==> TYPES text ==> d41d8cd98f00b204e9800998ecf8427e
SELECT md5('\x00ff5c80'::bytea) ==> TYPES text ==> 7752cc22fb3df7880f8a9d21dddd7831
SELECT md5('abc'::bytea) ==> TYPES text ==> 900150983cd24fb0d6963f7d28e17f72
SELECT md5('\xc3a40a'::bytea) ==> TYPES text ==> 914cf3b7c6c29c2825add417a605f6f7
SELECT md5('a'::bytea) ==> TYPES text ==> 0cc175b9c0f1b6a831c399e269772661
SELECT sha256(''::bytea) ==> TYPES bytea ==> \xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855
SELECT sha256('\x00ff5c80'::bytea) ==> TYPES bytea ==> \x73362b6a73993a81d9c8417e8ea853f4aa45abab293bda385ce543f29b5384b9
SELECT sha256('abc'::bytea) ==> TYPES bytea ==> \xba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad
SELECT sha256('\xc3a40a'::bytea) ==> TYPES bytea ==> \xac6f010e65c9ea739dbdaa21427edd5ef60c6d461ef4d619c003e3ab62453a56
SELECT sha256('a'::bytea) ==> TYPES bytea ==> \xca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb
SELECT sha384(''::bytea) ==> TYPES bytea ==> \x38b060a751ac96384cd9327eb1b1e36a21fdb71114be07434c0cc7bf63f6e1da274edebfe76f65fbd51ad2f14898b95b
SELECT sha384('\x00ff5c80'::bytea) ==> TYPES bytea ==> \xeb691d4c4e08ff3c10b3204eb2e93050d264c3a48015e621394354d453b80f9c85f468066856aa530f62db68a473a20d
SELECT sha384('abc'::bytea) ==> TYPES bytea ==> \xcb00753f45a35e8bb5a03d699ac65007272c32ab0eded1631a8b605a43ff5bed8086072ba1e7cc2358baeca134c825a7
SELECT sha384('\xc3a40a'::bytea) ==> TYPES bytea ==> \xc64a5c5bd14af6c96fbe63821bd980258730fc843a2d2933ba1090c3b42a5b82e1190a7163d1c1ab70822d6467a1c4e7
SELECT sha384('a'::bytea) ==> TYPES bytea ==> \x54a59b9f22b0b80880d8427e548b7c23abd873486e1f035dce9cd697e85175033caa88e6d57bc35efae0b5afd3145f31
SELECT sha512(''::bytea) ==> TYPES bytea ==> \xcf83e1357eefb8bdf1542850d66d8007d620e4050b5715dc83f4a921d36ce9ce47d0d13c5d85f2b0ff8318d2877eec2f63b931bd47417a81a538327af927da3e
SELECT sha512('\x00ff5c80'::bytea) ==> TYPES bytea ==> \x28fb9cc01f67ed48461f7e3ffb10610691a95f08c02aef56e330baae686433dfddc215ce5e5d159f4eaabb4b6f958f96c4866525ecef1cdd3dc1fd67225b9a24
SELECT sha512('abc'::bytea) ==> TYPES bytea ==> \xddaf35a193617abacc417349ae20413112e6fa4e89a97ea20a9eeee64b55d39a2192992a274fc1a836ba3c23a3feebbd454d4423643ce80e2a9ac94fa54ca49f
SELECT sha512('\xc3a40a'::bytea) ==> TYPES bytea ==> \xae0f8695003be38cf6f6339dab306453dbc972f2a0fe74f464cec5f918b7267a2f67ae4071df5aa5756fd33812f7eeab72f871e08e58972adfc45a7834bd3335
SELECT sha512('a'::bytea) ==> TYPES bytea ==> \x1f40fc92da241694750979ee6cf582f2d5d7d28e18335de05abc54d0560e0f5302860c652bf08d560252aa5e74210546f369fbbbce8c12cfc7957b2652fe9a75
SELECT bit_count(''::bytea) ==> TYPES bigint ==> 0
SELECT bit_count('abc'::bytea) ==> TYPES bigint ==> 10
SELECT bit_count('\xc3a40a'::bytea) ==> TYPES bigint ==> 9
SELECT bit_count('a'::bytea) ==> TYPES bigint ==> 3
SELECT md5('') ==> TYPES text ==> d41d8cd98f00b204e9800998ecf8427e
SELECT md5('ä') ==> TYPES text ==> 8419b71c87a225a2c70b50486fbee545
SELECT md5('a'::varchar) ==> TYPES text ==> 0cc175b9c0f1b6a831c399e269772661
SELECT md5(NULL) ==> TYPES text ==> NULL
SELECT to_hex(0) ==> TYPES text ==> 0
SELECT to_hex(255) ==> TYPES text ==> ff
SELECT to_hex(-1) ==> TYPES text ==> ffffffff
SELECT to_hex(-1::int8) ==> TYPES text ==> ffffffffffffffff
SELECT to_hex(4294967296) ==> TYPES text ==> 100000000
SELECT get_byte(''::bytea, -1) ==> ERROR 2202E
SELECT get_byte(''::bytea, 31) ==> ERROR 2202E
SELECT get_byte('\x00ff5c80'::bytea, -1) ==> ERROR 2202E
SELECT get_byte('\x00ff5c80'::bytea, 1) ==> TYPES integer ==> 255
SELECT get_byte('abc'::bytea, 9) ==> ERROR 2202E
SELECT get_byte('abc'::bytea, 31) ==> ERROR 2202E
SELECT get_byte('\xc3a40a'::bytea, 1) ==> TYPES integer ==> 164
SELECT get_byte('\xc3a40a'::bytea, 31) ==> ERROR 2202E
SELECT get_byte('\xc3a40a'::bytea, 32) ==> ERROR 2202E
SELECT get_byte('a'::bytea, 1) ==> ERROR 2202E
SELECT get_byte('a'::bytea, 32) ==> ERROR 2202E
SELECT get_bit(''::bytea, -1) ==> ERROR 2202E
SELECT get_bit(''::bytea, 9) ==> ERROR 2202E
SELECT get_bit(''::bytea, 31) ==> ERROR 2202E
SELECT get_bit('\x00ff5c80'::bytea, -1) ==> ERROR 2202E
SELECT get_bit('\x00ff5c80'::bytea, 0) ==> TYPES integer ==> 0
SELECT get_bit('\x00ff5c80'::bytea, 31) ==> TYPES integer ==> 1
SELECT get_bit('abc'::bytea, 31) ==> ERROR 2202E
SELECT get_bit('abc'::bytea, 32) ==> ERROR 2202E
SELECT get_bit('\xc3a40a'::bytea, -1) ==> ERROR 2202E
SELECT get_bit('\xc3a40a'::bytea, 31) ==> ERROR 2202E
SELECT get_bit('a'::bytea, 0) ==> TYPES integer ==> 1
SELECT get_bit('a'::bytea, 31) ==> ERROR 2202E
SELECT get_bit('a'::bytea, 32) ==> ERROR 2202E
SELECT set_byte(''::bytea, 2, 257) ==> ERROR 2202E
SELECT set_byte('\x00ff5c80'::bytea, 0, 1) ==> TYPES bytea ==> \x01ff5c80
SELECT set_byte('\x00ff5c80'::bytea, 23, -1) ==> ERROR 2202E
SELECT set_byte('abc'::bytea, 0, 1) ==> TYPES bytea ==> \x016263
SELECT set_byte('abc'::bytea, 0, -1) ==> TYPES bytea ==> \xff6263
SELECT set_byte('\xc3a40a'::bytea, 2, 0) ==> TYPES bytea ==> \xc3a400
SELECT set_byte('a'::bytea, 0, -1) ==> TYPES bytea ==> \xff
SELECT set_byte('a'::bytea, 2, 0) ==> ERROR 2202E
SELECT set_byte('a'::bytea, 2, 1) ==> ERROR 2202E
SELECT set_byte('a'::bytea, 2, 257) ==> ERROR 2202E
SELECT set_byte('a'::bytea, 2, -1) ==> ERROR 2202E
SELECT set_byte('a'::bytea, 23, -1) ==> ERROR 2202E
SELECT set_bit(''::bytea, 2, 0) ==> ERROR 2202E
SELECT set_bit(''::bytea, 23, 257) ==> ERROR 2202E
SELECT set_bit('\x00ff5c80'::bytea, 0, 0) ==> TYPES bytea ==> \x00ff5c80
SELECT set_bit('\x00ff5c80'::bytea, 0, 257) ==> ERROR 22023
SELECT set_bit('\x00ff5c80'::bytea, 2, 257) ==> ERROR 22023
SELECT set_bit('\x00ff5c80'::bytea, 23, -1) ==> ERROR 22023
SELECT set_bit('abc'::bytea, 0, 0) ==> TYPES bytea ==> \x606263
SELECT set_bit('abc'::bytea, 2, 1) ==> TYPES bytea ==> \x656263
SELECT set_bit('abc'::bytea, 23, 0) ==> TYPES bytea ==> \x616263
SELECT set_bit('\xc3a40a'::bytea, 0, 257) ==> ERROR 22023
SELECT set_bit('a'::bytea, 0, 0) ==> TYPES bytea ==> \x60
SELECT set_bit('a'::bytea, 23, -1) ==> ERROR 2202E
SELECT convert_from(''::bytea, 'UTF8') ==> TYPES text ==> ''
SELECT convert_from(''::bytea, 'utf-8') ==> TYPES text ==> ''
SELECT convert_from(''::bytea, 'LATIN1') ==> TYPES text ==> ''
SELECT convert_from(''::bytea, 'nope') ==> ERROR 22023
SELECT convert_from('\x00ff5c80'::bytea, 'UTF8') ==> ERROR 22021
SELECT convert_from('\x00ff5c80'::bytea, 'utf-8') ==> ERROR 22021
SELECT convert_from('\x00ff5c80'::bytea, 'LATIN1') ==> ERROR 22021
SELECT convert_from('\x00ff5c80'::bytea, 'nope') ==> ERROR 22023
SELECT convert_from('abc'::bytea, 'UTF8') ==> TYPES text ==> abc
SELECT convert_from('abc'::bytea, 'utf-8') ==> TYPES text ==> abc
SELECT convert_from('abc'::bytea, 'LATIN1') ==> TYPES text ==> abc
SELECT convert_from('abc'::bytea, 'nope') ==> ERROR 22023
SELECT convert_from('\xc3a40a'::bytea, 'UTF8') ==> TYPES text ==> 'ä\n'
SELECT convert_from('\xc3a40a'::bytea, 'utf-8') ==> TYPES text ==> 'ä\n'
SELECT convert_from('\xc3a40a'::bytea, 'LATIN1') ==> TYPES text ==> 'Ã¤\n'
SELECT convert_from('\xc3a40a'::bytea, 'nope') ==> ERROR 22023
SELECT convert_from('a'::bytea, 'UTF8') ==> TYPES text ==> a
SELECT convert_from('a'::bytea, 'utf-8') ==> TYPES text ==> a
SELECT convert_from('a'::bytea, 'LATIN1') ==> TYPES text ==> a
SELECT convert_from('a'::bytea, 'nope') ==> ERROR 22023
SELECT convert_to('', 'UTF8') ==> TYPES bytea ==> \x
SELECT convert_to('', 'latin1') ==> TYPES bytea ==> \x
SELECT convert_to('ä', 'UTF8') ==> TYPES bytea ==> \xc3a4
SELECT convert_to('ä', 'latin1') ==> TYPES bytea ==> \xe4
SELECT convert_to('€', 'UTF8') ==> TYPES bytea ==> \xe282ac
SELECT convert_to('€', 'latin1') ==> ERROR 22P05
SELECT convert_to('€', 'win1252') ==> TYPES bytea ==> \x80
