-- SPDX-License-Identifier: Apache-2.0
-- Strings: measuring, cutting, joining, letter case and quoting.
SELECT length('a') ==> TYPES integer ==> 1
SELECT length('Größe €5') ==> TYPES integer ==> 8
SELECT char_length('Größe €5') ==> TYPES integer ==> 8
SELECT character_length('  x y  ') ==> TYPES integer ==> 7
SELECT bit_length('abcabc') ==> TYPES integer ==> 48
SELECT upper(NULL) ==> TYPES text ==> NULL
SELECT lower('  x y  ') ==> TYPES text ==> '  x y  '
SELECT reverse('a') ==> TYPES text ==> a
SELECT btrim('') ==> TYPES text ==> ''
SELECT btrim('abcabc') ==> TYPES text ==> abcabc
SELECT ltrim('') ==> TYPES text ==> ''
SELECT ltrim('abcabc') ==> TYPES text ==> abcabc
SELECT quote_ident(NULL) ==> TYPES text ==> NULL
SELECT quote_literal('Größe €5') ==> TYPES text ==> '''Größe €5'''
SELECT quote_literal('abcabc') ==> TYPES text ==> '''abcabc'''
SELECT quote_nullable('abcabc') ==> TYPES text ==> '''abcabc'''
SELECT length(''::bytea) ==> TYPES integer ==> 0
SELECT length('\x00ff80c3'::bytea) ==> TYPES integer ==> 4
SELECT length('abc'::bytea) ==> TYPES integer ==> 3
SELECT octet_length(''::bytea) ==> TYPES integer ==> 0
SELECT octet_length('\x00ff80c3'::bytea) ==> TYPES integer ==> 4
SELECT octet_length('abc'::bytea) ==> TYPES integer ==> 3
SELECT bit_length(''::bytea) ==> TYPES integer ==> 0
SELECT bit_length('\x00ff80c3'::bytea) ==> TYPES integer ==> 32
SELECT bit_length('abc'::bytea) ==> TYPES integer ==> 24
SELECT upper('ßǅİıſµÿ') ==> TYPES text ==> ßǄİISΜŸ
SELECT upper('ΟΔΟΣ οδος') ==> TYPES text ==> ΟΔΟΣ ΟΔΟΣ
SELECT upper('o''neil mc-x_y 1st éa') ==> TYPES text ==> O'NEIL MC-X_Y 1ST ÉA
SELECT upper('ПРИВЕТ мир') ==> TYPES text ==> ПРИВЕТ МИР
SELECT upper('ᾀᾈ ⓐ Ⅷ') ==> TYPES text ==> ᾈᾈ Ⓐ Ⅷ
SELECT lower('ßǅİıſµÿ') ==> TYPES text ==> ßǆiıſµÿ
SELECT lower('ΟΔΟΣ οδος') ==> TYPES text ==> οδοσ οδος
SELECT lower('o''neil mc-x_y 1st éa') ==> TYPES text ==> o'neil mc-x_y 1st éa
SELECT lower('ПРИВЕТ мир') ==> TYPES text ==> привет мир
SELECT lower('ᾀᾈ ⓐ Ⅷ') ==> TYPES text ==> ᾀᾀ ⓐ ⅷ
SELECT initcap('ßǅİıſµÿ') ==> TYPES text ==> ßǆiıſµÿ
SELECT initcap('o''neil mc-x_y 1st éa') ==> TYPES text ==> O'Neil Mc-X_Y 1st Éa
SELECT initcap('ПРИВЕТ мир') ==> TYPES text ==> Привет Мир
SELECT initcap('ᾀᾈ ⓐ Ⅷ') ==> TYPES text ==> ᾈᾀ Ⓐ Ⅷ
SELECT substr('', -2147483647) ==> TYPES text ==> ''
SELECT substr('', 0) ==> TYPES text ==> ''
SELECT substr('', 2) ==> TYPES text ==> ''
SELECT substr('abcabc', 1) ==> TYPES text ==> abcabc
SELECT substr('  x y  ', 100) ==> TYPES text ==> ''
SELECT substr(NULL, -2147483647) ==> TYPES text ==> NULL
SELECT substring('', -3) ==> TYPES text ==> ''
SELECT substring('Größe €5', 2) ==> TYPES text ==> röße €5
SELECT left('', -2147483647) ==> TYPES text ==> ''
SELECT left(NULL, 7) ==> TYPES text ==> NULL
SELECT left(NULL, 100) ==> TYPES text ==> NULL
SELECT right('', 1) ==> TYPES text ==> ''
SELECT right('  x y  ', -1) ==> TYPES text ==> ' x y  '
SELECT right('  x y  ', 1) ==> TYPES text ==> ' '
SELECT substr('', -1, -1) ==> ERROR 22011
SELECT substr('', 0, 7) ==> TYPES text ==> ''
SELECT substr('', 7, 100) ==> TYPES text ==> ''
SELECT substr('', 2147483647, 100) ==> TYPES text ==> ''
SELECT substr('a', -2147483647, -1) ==> ERROR 22011
SELECT substr('a', 0, 7) ==> TYPES text ==> a
SELECT substr('Größe €5', -1, -2147483647) ==> ERROR 22011
SELECT substr('Größe €5', 0, 1) ==> TYPES text ==> ''
SELECT substr('Größe €5', 100, 7) ==> TYPES text ==> ''
SELECT substr('abcabc', 0, 1) ==> TYPES text ==> ''
SELECT substr('abcabc', 7, 2147483647) ==> TYPES text ==> ''
SELECT substr('  x y  ', -3, 100) ==> TYPES text ==> '  x y  '
SELECT substr(NULL, -2147483647, 1) ==> TYPES text ==> NULL
SELECT substr(NULL, 100, 1) ==> TYPES text ==> NULL
SELECT substring(''::bytea from 0 for -3) ==> ERROR 22011
SELECT substring(''::bytea from 1 for 7) ==> TYPES bytea ==> \x
SELECT substring(''::bytea from 2147483647 for 100) ==> TYPES bytea ==> \x
SELECT substring('\x00ff80c3'::bytea from -2147483647 for 2) ==> TYPES bytea ==> \x
SELECT substring('\x00ff80c3'::bytea from -3 for 2147483647) ==> TYPES bytea ==> \x00ff80c3
SELECT substring('\x00ff80c3'::bytea from 2 for -1) ==> ERROR 22011
SELECT substring('\x00ff80c3'::bytea from 2 for 2) ==> TYPES bytea ==> \xff80
SELECT substring('\x00ff80c3'::bytea from 100 for 7) ==> TYPES bytea ==> \x
SELECT substring('\x00ff80c3'::bytea from 2147483647 for 2147483647) ==> TYPES bytea ==> \x
SELECT substring('abc'::bytea from -3 for -3) ==> ERROR 22011
SELECT substring('abc'::bytea from -3 for 2) ==> TYPES bytea ==> \x
SELECT substring('abc'::bytea from 0 for 1) ==> TYPES bytea ==> \x
SELECT substring('abc'::bytea from 7 for -2147483647) ==> ERROR 22011
SELECT substring('abc'::bytea from 2147483647 for -3) ==> ERROR 22011
SELECT substring('abcdef' from 2) ==> TYPES text ==> bcdef
SELECT substring('abcdef' for 2) ==> TYPES text ==> ab
SELECT substring('abcdef' from 2 for 3) ==> TYPES text ==> bcd
SELECT substring('abcdef' for 2 from 3) ==> TYPES text ==> cd
SELECT substring('abcdef' from '2') ==> TYPES text ==> NULL
SELECT overlay('' placing 'Üx' from -3) ==> ERROR 22011
SELECT overlay('' placing 'Üx' from 2) ==> TYPES text ==> Üx
SELECT overlay('' placing 'Üx' from 2147483647) ==> ERROR 22003
SELECT overlay('a' placing 'Üx' from -2147483647) ==> ERROR 22011
SELECT overlay('a' placing 'Üx' from -1) ==> ERROR 22011
SELECT overlay('Größe €5' placing 'Üx' from -1) ==> ERROR 22011
SELECT overlay('Größe €5' placing 'Üx' from 0) ==> ERROR 22011
SELECT overlay('Größe €5' placing 'Üx' from 100) ==> TYPES text ==> Größe €5Üx
SELECT overlay('  x y  ' placing 'Üx' from -2147483647) ==> ERROR 22011
SELECT overlay('  x y  ' placing 'Üx' from -1) ==> ERROR 22011
SELECT overlay('  x y  ' placing 'Üx' from 0) ==> ERROR 22011
SELECT overlay(NULL placing 'Üx' from -3) ==> TYPES text ==> NULL
SELECT overlay(NULL placing 'Üx' from 0) ==> TYPES text ==> NULL
SELECT overlay(NULL placing 'Üx' from 1) ==> TYPES text ==> NULL
SELECT overlay('Größe €5' placing '' from 1 for 1) ==> TYPES text ==> röße €5
SELECT overlay('Größe €5' placing '' from 2 for 0) ==> TYPES text ==> Größe €5
SELECT overlay('Größe €5' placing '' from 2 for 7) ==> TYPES text ==> G
SELECT overlay('Größe €5' placing '' from 7 for 1) ==> TYPES text ==> Größe 5
SELECT overlay('Größe €5' placing '' from 100 for -2147483647) ==> TYPES text ==> Größe €5Größe €5
SELECT overlay('Größe €5' placing '' from 100 for 7) ==> TYPES text ==> Größe €5
SELECT overlay('Größe €5' placing '' from 2147483647 for 2) ==> ERROR 22003
SELECT overlay('Größe €5' placing 'xy' from -3 for 7) ==> ERROR 22011
SELECT overlay('Größe €5' placing 'xy' from -1 for -2147483647) ==> ERROR 22011
SELECT overlay('Größe €5' placing 'xy' from -1 for 1) ==> ERROR 22011
SELECT overlay('Größe €5' placing 'xy' from 0 for -1) ==> ERROR 22011
SELECT overlay('Größe €5' placing 'xy' from 1 for -2147483647) ==> TYPES text ==> xyGröße €5
SELECT overlay('Größe €5' placing 'xy' from 1 for -3) ==> TYPES text ==> xyGröße €5
SELECT overlay('Größe €5' placing 'xy' from 100 for 2147483647) ==> ERROR 22003
SELECT overlay(''::bytea placing '\x01'::bytea from 2 for 0) ==> TYPES bytea ==> \x01
SELECT overlay(''::bytea placing '\x01'::bytea from 2 for 1) ==> TYPES bytea ==> \x01
SELECT overlay(''::bytea placing '\x01'::bytea from 2 for 9) ==> TYPES bytea ==> \x01
SELECT overlay('\x00ff80c3'::bytea placing '\x01'::bytea from 2 for 0) ==> TYPES bytea ==> \x0001ff80c3
SELECT overlay('\x00ff80c3'::bytea placing '\x01'::bytea from 2 for 1) ==> TYPES bytea ==> \x000180c3
SELECT overlay('\x00ff80c3'::bytea placing '\x01'::bytea from 2 for 9) ==> TYPES bytea ==> \x0001
SELECT overlay('abc'::bytea placing '\x01'::bytea from 2 for 0) ==> TYPES bytea ==> \x61016263
SELECT overlay('abc'::bytea placing '\x01'::bytea from 2 for 1) ==> TYPES bytea ==> \x610163
SELECT overlay('abc'::bytea placing '\x01'::bytea from 2 for 9) ==> TYPES bytea ==> \x6101
SELECT lpad('a', -1, 'äb') ==> TYPES text ==> ''
SELECT lpad('a', 0, 'äb') ==> TYPES text ==> ''
SELECT lpad('Größe €5', -1, 'äb') ==> TYPES text ==> ''
SELECT lpad('Größe €5', 3, '') ==> TYPES text ==> Grö
SELECT lpad('abcabc', 0, 'äb') ==> TYPES text ==> ''
SELECT lpad('abcabc', 3) ==> TYPES text ==> abc
SELECT lpad('  x y  ', -1, '') ==> TYPES text ==> ''
SELECT lpad('  x y  ', 9, 'äb') ==> TYPES text ==> 'äb  x y  '
SELECT rpad('a', 0) ==> TYPES text ==> ''
SELECT rpad('a', 0, '') ==> TYPES text ==> ''
SELECT rpad('a', 9, 'äb') ==> TYPES text ==> aäbäbäbäb
SELECT rpad('Größe €5', -1) ==> TYPES text ==> ''
SELECT rpad('Größe €5', 0) ==> TYPES text ==> ''
SELECT rpad(NULL, 3) ==> TYPES text ==> NULL
SELECT repeat('a', -1) ==> TYPES text ==> ''
SELECT repeat('a', 0) ==> TYPES text ==> ''
SELECT repeat('a', 1) ==> TYPES text ==> a
SELECT repeat('Größe €5', -1) ==> TYPES text ==> ''
SELECT repeat('Größe €5', 0) ==> TYPES text ==> ''
SELECT repeat('Größe €5', 1) ==> TYPES text ==> Größe €5
SELECT repeat('abcabc', 0) ==> TYPES text ==> ''
SELECT repeat('  x y  ', -1) ==> TYPES text ==> ''
SELECT repeat('  x y  ', 0) ==> TYPES text ==> ''
SELECT repeat('  x y  ', 1) ==> TYPES text ==> '  x y  '
SELECT repeat('  x y  ', 3) ==> TYPES text ==> '  x y    x y    x y  '
SELECT repeat(NULL, -1) ==> TYPES text ==> NULL
SELECT repeat(NULL, 0) ==> TYPES text ==> NULL
SELECT repeat(NULL, 3) ==> TYPES text ==> NULL
SELECT repeat('ab', 2147483647) ==> ERROR 54000
SELECT lpad('a', 2147483647) ==> ERROR 54000
SELECT btrim('  x y  ', 'ac') ==> TYPES text ==> '  x y  '
SELECT btrim('  x y  ', '5G€ ') ==> TYPES text ==> x y
SELECT btrim(NULL, 'ac') ==> TYPES text ==> NULL
SELECT btrim(NULL, '5G€ ') ==> TYPES text ==> NULL
SELECT ltrim('a', '5G€ ') ==> TYPES text ==> a
SELECT ltrim('Größe €5', 'ac') ==> TYPES text ==> Größe €5
SELECT ltrim('abcabc', '5G€ ') ==> TYPES text ==> abcabc
SELECT ltrim('  x y  ', '5G€ ') ==> TYPES text ==> 'x y  '
SELECT ltrim(NULL, '') ==> TYPES text ==> NULL
SELECT ltrim(NULL, 'ac') ==> TYPES text ==> NULL
SELECT rtrim('a', '') ==> TYPES text ==> a
SELECT rtrim('a', '5G€ ') ==> TYPES text ==> a
SELECT rtrim('Größe €5', '5G€ ') ==> TYPES text ==> Größe
SELECT rtrim('  x y  ', '') ==> TYPES text ==> '  x y  '
SELECT btrim(''::bytea, 'ac') ==> TYPES bytea ==> \x
SELECT btrim('\x00ff80c3'::bytea, '\xc300'::bytea) ==> TYPES bytea ==> \xff80
SELECT btrim('\x00ff80c3'::bytea, 'ac') ==> TYPES bytea ==> \x00ff80c3
SELECT btrim('abc'::bytea, '\xc300'::bytea) ==> TYPES bytea ==> \x616263
SELECT btrim('abc'::bytea, 'ac') ==> TYPES bytea ==> \x62
SELECT ltrim(''::bytea, '\xc300'::bytea) ==> TYPES bytea ==> \x
SELECT ltrim(''::bytea, 'ac') ==> TYPES bytea ==> \x
SELECT ltrim('\x00ff80c3'::bytea, '\xc300'::bytea) ==> TYPES bytea ==> \xff80c3
SELECT ltrim('abc'::bytea, '\xc300'::bytea) ==> TYPES bytea ==> \x616263
SELECT ltrim('abc'::bytea, 'ac') ==> TYPES bytea ==> \x6263
SELECT rtrim(''::bytea, 'ac') ==> TYPES bytea ==> \x
SELECT rtrim('\x00ff80c3'::bytea, '\xc300'::bytea) ==> TYPES bytea ==> \x00ff80
SELECT rtrim('\x00ff80c3'::bytea, 'ac') ==> TYPES bytea ==> \x00ff80c3
SELECT rtrim('abc'::bytea, 'ac') ==> TYPES bytea ==> \x6162
SELECT trim(both 'x' from ' xax') ==> TYPES text ==> ' xa'
SELECT trim(both from ' xax') ==> TYPES text ==> xax
SELECT trim(leading 'x' from ' xax') ==> TYPES text ==> ' xax'
SELECT trim(leading from ' xax') ==> TYPES text ==> xax
SELECT trim(trailing 'x' from ' xax') ==> TYPES text ==> ' xa'
SELECT trim(trailing from ' xax') ==> TYPES text ==> ' xax'
SELECT trim( 'x' from ' xax') ==> TYPES text ==> ' xa'
SELECT trim( from ' xax') ==> TYPES text ==> xax
SELECT position('' in '') ==> TYPES integer ==> 1
SELECT position('' in NULL) ==> TYPES integer ==> NULL
SELECT position('c' in 'abcabc') ==> TYPES integer ==> 3
SELECT position('c' in '  x y  ') ==> TYPES integer ==> 0
SELECT position('c' in NULL) ==> TYPES integer ==> NULL
SELECT position('€' in '') ==> TYPES integer ==> 0
SELECT position('€' in 'a') ==> TYPES integer ==> 0
SELECT position('€' in 'Größe €5') ==> TYPES integer ==> 7
SELECT position('€' in NULL) ==> TYPES integer ==> NULL
SELECT position('bca' in '') ==> TYPES integer ==> 0
SELECT position('bca' in 'a') ==> TYPES integer ==> 0
SELECT position('bca' in 'Größe €5') ==> TYPES integer ==> 0
SELECT position('bca' in '  x y  ') ==> TYPES integer ==> 0
SELECT position('bca' in NULL) ==> TYPES integer ==> NULL
SELECT position('\x80'::bytea in ''::bytea) ==> TYPES integer ==> 0
SELECT position('\x80'::bytea in '\x00ff80c3'::bytea) ==> TYPES integer ==> 3
SELECT position('\x80'::bytea in 'abc'::bytea) ==> TYPES integer ==> 0
SELECT strpos('', 'a') ==> TYPES integer ==> 0
SELECT strpos('', 'Grö') ==> TYPES integer ==> 0
SELECT strpos('a', 'a') ==> TYPES integer ==> 1
SELECT strpos('a', 'abcabcd') ==> TYPES integer ==> 0
SELECT strpos('Größe €5', 'a') ==> TYPES integer ==> 0
SELECT strpos('abcabc', 'a') ==> TYPES integer ==> 1
SELECT strpos('  x y  ', '') ==> TYPES integer ==> 1
SELECT starts_with('', 'Grö') ==> TYPES boolean ==> f
SELECT starts_with('a', '') ==> TYPES boolean ==> t
SELECT starts_with('a', 'a') ==> TYPES boolean ==> t
SELECT starts_with('Größe €5', 'Grö') ==> TYPES boolean ==> t
SELECT starts_with('  x y  ', 'a') ==> TYPES boolean ==> f
SELECT starts_with('  x y  ', 'Grö') ==> TYPES boolean ==> f
SELECT starts_with('  x y  ', 'abcabcd') ==> TYPES boolean ==> f
SELECT '' ^@ 'ab' ==> TYPES boolean ==> f
SELECT 'a' ^@ 'ab' ==> TYPES boolean ==> f
SELECT 'Größe €5' ^@ 'ab' ==> TYPES boolean ==> f
SELECT 'abcabc' ^@ 'ab' ==> TYPES boolean ==> t
SELECT '  x y  ' ^@ 'ab' ==> TYPES boolean ==> f
SELECT NULL ^@ 'ab' ==> TYPES boolean ==> NULL
SELECT replace('', '', '') ==> TYPES text ==> ''
SELECT replace('', '', 'aa') ==> TYPES text ==> ''
SELECT replace('', 'bc', 'aa') ==> TYPES text ==> ''
SELECT replace('a', 'a', 'aa') ==> TYPES text ==> aa
SELECT replace('Größe €5', 'a', '') ==> TYPES text ==> Größe €5
SELECT replace('Größe €5', 'bc', '') ==> TYPES text ==> Größe €5
SELECT replace('Größe €5', 'bc', 'aa') ==> TYPES text ==> Größe €5
SELECT replace('Größe €5', 'ö', '') ==> TYPES text ==> Grße €5
SELECT replace('Größe €5', 'ö', 'aa') ==> TYPES text ==> Graaße €5
SELECT replace('abcabc', 'ö', '') ==> TYPES text ==> abcabc
SELECT replace('  x y  ', 'a', '') ==> TYPES text ==> '  x y  '
SELECT replace(NULL, '', 'aa') ==> TYPES text ==> NULL
SELECT replace(NULL, 'ö', '') ==> TYPES text ==> NULL
SELECT replace(NULL, 'ö', 'aa') ==> TYPES text ==> NULL
SELECT translate('', '', '') ==> TYPES text ==> ''
SELECT translate('', '', 'ñ') ==> TYPES text ==> ''
SELECT translate('', 'aba', '') ==> TYPES text ==> ''
SELECT translate('a', '', '') ==> TYPES text ==> a
SELECT translate('a', 'aba', 'ñ') ==> TYPES text ==> ñ
SELECT translate('Größe €5', '', 'ñ') ==> TYPES text ==> Größe €5
SELECT translate('Größe €5', 'aba', '') ==> TYPES text ==> Größe €5
SELECT translate('Größe €5', 'aba', '123456') ==> TYPES text ==> Größe €5
SELECT translate('Größe €5', 'ö€c', '') ==> TYPES text ==> Grße 5
SELECT translate('Größe €5', 'ö€c', '123456') ==> TYPES text ==> Gr1ße 25
SELECT translate('abcabc', '', '') ==> TYPES text ==> abcabc
SELECT translate('abcabc', 'aba', 'ñ') ==> TYPES text ==> ñcñc
SELECT translate('abcabc', 'ö€c', '123456') ==> TYPES text ==> ab3ab3
SELECT translate(NULL, '', '123456') ==> TYPES text ==> NULL
SELECT split_part('', '', 1) ==> TYPES text ==> ''
SELECT split_part('', ',', 2) ==> TYPES text ==> ''
SELECT split_part('', ',,', -2) ==> TYPES text ==> ''
SELECT split_part('a,b,,c', '', -5) ==> TYPES text ==> ''
SELECT split_part(',,', ',,', 1) ==> TYPES text ==> ''
SELECT split_part(',,', ',,', 5) ==> TYPES text ==> ''
SELECT split_part('a', '', -2) ==> TYPES text ==> ''
SELECT split_part('a', '', 0) ==> ERROR 22023
SELECT split_part('a', ',', -2) ==> TYPES text ==> ''
SELECT split_part('a', ',,', -5) ==> TYPES text ==> ''
SELECT split_part('a', ',,', 0) ==> ERROR 22023
SELECT split_part('a,,,b', '', 0) ==> ERROR 22023
SELECT split_part('a,,,b', ',', 2) ==> TYPES text ==> ''
SELECT split_part('a,,,b', ',,', -2) ==> TYPES text ==> a
SELECT string_to_array('', NULL, NULL) ==> TYPES text[] ==> {}
SELECT string_to_array('a,b,,ç', ',,') ==> TYPES text[] ==> {"a,b",ç}
SELECT string_to_array('a,b,,ç', NULL, '') ==> TYPES text[] ==> {a,",",b,",",",",ç}
SELECT string_to_array('a,b,,ç', NULL, 'b') ==> TYPES text[] ==> {a,",",NULL,",",",",ç}
SELECT string_to_array(',', NULL) ==> TYPES text[] ==> {","}
SELECT string_to_array(NULL, ',,', 'b') ==> TYPES text[] ==> NULL
SELECT string_to_table('', '', 'b') ==> TYPES text ==> NO ROWS
SELECT string_to_table('', NULL, 'b') ==> TYPES text ==> NO ROWS
SELECT string_to_table('', NULL, NULL) ==> TYPES text ==> NO ROWS
SELECT string_to_table(',', ',,', '') ==> TYPES text ==> ,
SELECT string_to_table(',', ',,', 'b') ==> TYPES text ==> ,
SELECT string_to_table(',', NULL, 'b') ==> TYPES text ==> ,
SELECT string_to_table(NULL, ',,', '') ==> TYPES text ==> NO ROWS
SELECT string_to_table(NULL, NULL, '') ==> TYPES text ==> NO ROWS
SELECT chr(-1) ==> ERROR 22023
SELECT chr(0) ==> ERROR 54000
SELECT chr(65) ==> TYPES text ==> A
SELECT chr(223) ==> TYPES text ==> ß
SELECT chr(8364) ==> TYPES text ==> €
SELECT chr(55296) ==> ERROR 54000
SELECT chr(128512) ==> TYPES text ==> 😀
SELECT chr(1114112) ==> ERROR 54000
SELECT 'a' || 1.50 ==> TYPES text ==> a1.50
SELECT 'a' || true ==> TYPES text ==> atrue
SELECT 'a' || interval '1 day' ==> TYPES text ==> a1 day
SELECT 'a' || 'b'::varchar ==> TYPES text ==> ab
SELECT 'a'::text || 1 ==> TYPES text ==> a1
SELECT 'a'::text || interval '1 day' ==> TYPES text ==> a1 day
SELECT 'a'::varchar || 2.5::float8 ==> TYPES text ==> a2.5
SELECT 'a'::varchar || 'b'::varchar ==> TYPES text ==> ab
SELECT 'a'::name || 2.5::float8 ==> TYPES text ==> a2.5
SELECT 'a'::name || true ==> TYPES text ==> atrue
SELECT 'a '::char(2) || 1 ==> TYPES text ==> a1
SELECT 'a '::char(2) || 2.5::float8 ==> TYPES text ==> a2.5
SELECT NULL || true ==> TYPES text ==> NULL
SELECT NULL || date '2024-01-02' ==> TYPES text ==> NULL
SELECT 1 || 'b' ==> TYPES text ==> 1b
SELECT 1 || 'b'::text ==> TYPES text ==> 1b
SELECT 1 || 1 ==> ERROR 42883
SELECT true || 'b' ==> TYPES text ==> trueb
SELECT true || 'b'::text ==> TYPES text ==> trueb
SELECT true || 1 ==> ERROR 42883
SELECT timestamptz '2024-01-02 03:04Z' || 'b' ==> TYPES text ==> 2024-01-02 03:04:00+00b
SELECT timestamptz '2024-01-02 03:04Z' || 'b'::text ==> TYPES text ==> 2024-01-02 03:04:00+00b
SELECT timestamptz '2024-01-02 03:04Z' || 1 ==> ERROR 42883
SELECT ''::bytea || '\x01' ==> TYPES bytea ==> \x01
SELECT ''::bytea || '\x01'::bytea ==> TYPES bytea ==> \x01
SELECT '\x00ff80c3'::bytea || '\x01' ==> TYPES bytea ==> \x00ff80c301
SELECT '\x00ff80c3'::bytea || '\x01'::bytea ==> TYPES bytea ==> \x00ff80c301
SELECT 'abc'::bytea || '\x01' ==> TYPES bytea ==> \x61626301
SELECT 'abc'::bytea || '\x01'::bytea ==> TYPES bytea ==> \x61626301
SELECT concat(NULL, NULL) ==> TYPES text ==> ''
SELECT concat(NULL, true) ==> TYPES text ==> t
SELECT concat(NULL, ARRAY[1,2]) ==> TYPES text ==> {1,2}
SELECT concat(NULL, '\x01'::bytea) ==> TYPES text ==> \x01
SELECT concat('a', NULL) ==> TYPES text ==> a
SELECT concat('a', true) ==> TYPES text ==> at
SELECT concat('a', ARRAY[1,2]) ==> TYPES text ==> a{1,2}
SELECT concat('a', '\x01'::bytea) ==> TYPES text ==> a\x01
SELECT concat(1.0, NULL) ==> TYPES text ==> 1.0
SELECT concat(1.0, true) ==> TYPES text ==> 1.0t
SELECT concat(1.0, ARRAY[1,2]) ==> TYPES text ==> 1.0{1,2}
SELECT concat(1.0, '\x01'::bytea) ==> TYPES text ==> 1.0\x01
SELECT concat_ws(NULL, NULL, NULL, NULL) ==> TYPES text ==> NULL
SELECT concat_ws(NULL, NULL, NULL, 2) ==> TYPES text ==> NULL
SELECT concat_ws(NULL, NULL, '', NULL) ==> TYPES text ==> NULL
SELECT concat_ws(NULL, NULL, '', 2) ==> TYPES text ==> NULL
SELECT concat_ws(NULL, 'a', NULL, 2) ==> TYPES text ==> NULL
SELECT concat_ws(NULL, 'a', '', NULL) ==> TYPES text ==> NULL
SELECT concat_ws('', NULL, NULL, NULL) ==> TYPES text ==> ''
SELECT concat_ws('', NULL, '', NULL) ==> TYPES text ==> ''
SELECT concat_ws(', ', NULL, NULL, 2) ==> TYPES text ==> 2
SELECT concat_ws(', ', NULL, '', NULL) ==> TYPES text ==> ''
SELECT concat_ws(', ', NULL, '', 2) ==> TYPES text ==> , 2
SELECT concat_ws(', ', 'a', NULL, NULL) ==> TYPES text ==> a
SELECT concat_ws(', ', 'a', NULL, 2) ==> TYPES text ==> a, 2
SELECT concat_ws(', ', 'a', '', 2) ==> TYPES text ==> a, , 2
SELECT quote_ident('time') ==> TYPES text ==> "time"
SELECT quote_ident('select') ==> TYPES text ==> "select"
SELECT quote_ident('user') ==> TYPES text ==> "user"
SELECT quote_ident('Ab') ==> TYPES text ==> "Ab"
SELECT quote_ident('a"b') ==> TYPES text ==> "a""b"
SELECT quote_ident('a1') ==> TYPES text ==> a1
SELECT quote_ident('1a') ==> TYPES text ==> "1a"
SELECT quote_ident('a$') ==> TYPES text ==> "a$"
SELECT quote_ident('name') ==> TYPES text ==> name
SELECT quote_ident('left') ==> TYPES text ==> "left"
SELECT quote_ident('values') ==> TYPES text ==> "values"
SELECT quote_ident('_x') ==> TYPES text ==> _x
SELECT quote_ident('é') ==> TYPES text ==> "é"
SELECT quote_literal('a''b') ==> TYPES text ==> '''a''''b'''
SELECT quote_literal('a\b') ==> TYPES text ==> E'a\\b'
SELECT quote_literal(1.5) ==> TYPES text ==> '''1.5'''
SELECT quote_literal(true) ==> TYPES text ==> '''true'''
SELECT quote_literal(NULL::int) ==> TYPES text ==> NULL
SELECT quote_nullable('a''b') ==> TYPES text ==> '''a''''b'''
SELECT quote_nullable('a\b') ==> TYPES text ==> E'a\\b'
SELECT quote_nullable(1.5) ==> TYPES text ==> '''1.5'''
SELECT quote_nullable(true) ==> TYPES text ==> '''true'''
SELECT quote_nullable(NULL::int) ==> TYPES text ==> 'NULL'
SELECT parse_ident('a', strict => false) ==> TYPES text[] ==> {a}
SELECT parse_ident('"A"."b""c"', false) ==> TYPES text[] ==> {A,"b\"c"}
SELECT parse_ident(' a . b ', false) ==> TYPES text[] ==> {a,b}
SELECT parse_ident('a.') ==> ERROR 22023
SELECT parse_ident('a.', false) ==> ERROR 22023
SELECT parse_ident('.a', strict => false) ==> ERROR 22023
SELECT parse_ident('', false) ==> ERROR 22023
SELECT parse_ident('', strict => false) ==> ERROR 22023
SELECT parse_ident('""') ==> ERROR 22023
SELECT parse_ident('a b', false) ==> TYPES text[] ==> {a}
SELECT parse_ident('a b', strict => false) ==> TYPES text[] ==> {a}
SELECT parse_ident('1a') ==> ERROR 22023
SELECT parse_ident('1a', strict => false) ==> ERROR 22023
SELECT parse_ident('a..b', strict => false) ==> ERROR 22023
SELECT format('%s', 'É x', 3) ==> TYPES text ==> É x
SELECT format('%%%s%%', NULL, NULL) ==> TYPES text ==> %%
SELECT format('%%%s%%', -4, 3) ==> TYPES text ==> %-4%
SELECT format('%5s|', 'É x', NULL) ==> TYPES text ==> '  É x|'
SELECT format('%5s|', -4, 3) ==> TYPES text ==> '   -4|'
SELECT format('%5s|', true, 3) ==> TYPES text ==> '    t|'
SELECT format('%2$s %1$s %s', 'É x', NULL) ==> TYPES text ==> ' É x '
SELECT format('%2$s %1$s %s', -4, 3) ==> TYPES text ==> 3 -4 3
SELECT format('%*2$s|', true, 3) ==> ERROR 22023
SELECT format('%1$*2$L', true, 3) ==> TYPES text ==> '''t'''
SELECT format('%s %s %s', -4, 3) ==> ERROR 22023
SELECT format('%d', NULL, 3) ==> ERROR 22023
SELECT format('%1$', 'É x', NULL) ==> ERROR 22023
SELECT format('%05s', 'É x', NULL) ==> TYPES text ==> '  É x'
SELECT format('%05s', NULL, NULL) ==> TYPES text ==> '     '
SELECT format('%05s', -4, NULL) ==> TYPES text ==> '   -4'
SELECT format(NULL, 'É x', 3) ==> TYPES text ==> NULL
SELECT format(NULL, true, NULL) ==> TYPES text ==> NULL
SELECT format('%99999999999s', NULL, NULL) ==> ERROR 22003
SELECT format('%99999999999s', true, 3) ==> ERROR 22003
SELECT format('a') ==> TYPES text ==> a
SELECT format('%s') ==> ERROR 22023
SELECT format('%%') ==> TYPES text ==> %
SELECT format(NULL) ==> TYPES text ==> NULL
-- Unicode escapes
SELECT E'\ud83d\U0000de00' ==> TYPES text ==> 😀
SELECT E'\ud83c\u0042' ==> ERROR 42601
SELECT E'\udc00' ==> ERROR 42601
SELECT E'\U00110000' ==> ERROR 42601
SELECT E'\u12' ==> ERROR 22025

-- char(n) is padded. Comparisons and casts to text ignore the padding.
SELECT c, c || '|', concat(c, '|'), length(c), octet_length(c), c::text, c::varchar, c::char(1), c::char(6), upper(c), to_json(c), ARRAY[c] FROM (VALUES ('äb'::char(4))) v(c) ==> TYPES character, text, text, integer, integer, text, character varying, character, character, text, json, character[] ==> 'äb  '|'äb|'|'äb  |'|2|5|äb|äb|ä|'äb    '|ÄB|"äb  "|{"äb  "}
SELECT c = 'ab', c = 'ab ', c = 'ab '::text, c = 'ab '::varchar, c = 'ab'::char(9), c < 'ab!', c IN ('x', 'ab '), c LIKE 'ab', c LIKE 'ab%', c ILIKE 'AB__', c ~ 'b$' FROM (VALUES ('ab'::char(4))) v(c) ==> TYPES boolean, boolean, boolean, boolean, boolean, boolean, boolean, boolean, boolean, boolean, boolean ==> t|t|f|t|t|t|t|f|t|t|f
SELECT count(DISTINCT c) FROM (VALUES ('a'::bpchar), ('a '), ('a  '), (' a')) v(c) ==> TYPES bigint ==> 2
SELECT c FROM (SELECT (CASE WHEN g = 7 THEN 'a' ELSE E'a\t' END)::char(3) c FROM generate_series(1, 300) g) s ORDER BY c LIMIT 1 ==> TYPES character ==> 'a  '
SELECT 'b'::char(3) INTERSECT SELECT 'b '::varchar ==> TYPES character ==> 'b  '
SELECT count(*) FROM (SELECT 'b'::char(3) UNION SELECT 'b '::text) q ==> TYPES bigint ==> 1
SELECT count(*) FROM (SELECT 'b '::text UNION SELECT 'b'::char(3)) q ==> TYPES bigint ==> 2
SELECT '[' || concat(h) || ']' FROM (SELECT 'b'::char(3) h) x JOIN (SELECT 'b'::text h) y USING (h) ==> TYPES text ==> [b  ]
SELECT (SELECT count(*) FROM generate_series(0, 40) a, generate_series(0, 9) b WHERE length(repeat('a', a) || repeat('é€😀', b)) = a + 3 * b) ==> TYPES bigint ==> 410
