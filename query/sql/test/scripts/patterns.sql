-- SPDX-License-Identifier: Apache-2.0
-- LIKE, SIMILAR TO and regular expressions.
SELECT '' NOT LIKE '_' ==> TYPES boolean ==> t
SELECT '' NOT LIKE '%b%' ==> TYPES boolean ==> t
SELECT '' NOT ILIKE 'a%' ==> TYPES boolean ==> t
SELECT 'abc' LIKE 'a\\c' ==> TYPES boolean ==> f
SELECT 'ABC' NOT LIKE '%c' ==> TYPES boolean ==> t
SELECT 'a%c' ILIKE NULL ==> TYPES boolean ==> NULL
SELECT 'aäc' LIKE '%b_' ==> TYPES boolean ==> f
SELECT 'aäc' LIKE '%\c' ==> TYPES boolean ==> t
SELECT 'aäc' ILIKE 'a_c' ==> TYPES boolean ==> t
SELECT 'aäc' ILIKE '___' ==> TYPES boolean ==> t
SELECT 'a\c' LIKE NULL ==> TYPES boolean ==> NULL
SELECT 'a\c' LIKE '%_c' ==> TYPES boolean ==> t
SELECT 'a\c' NOT ILIKE '%c' ==> TYPES boolean ==> f
SELECT 'a\c' NOT ILIKE 'a\\c' ==> TYPES boolean ==> f
SELECT 'a\c' NOT ILIKE '%\c' ==> TYPES boolean ==> f
SELECT 'abcabc' LIKE '%b_' ==> TYPES boolean ==> t
SELECT 'abcabc' NOT LIKE '%%_%c' ==> TYPES boolean ==> f
SELECT 'aÄC' ILIKE '_' ==> TYPES boolean ==> f
SELECT '' LIKE 'a##' ESCAPE 'ab' ==> ERROR 22025
SELECT '' LIKE 'aää%' ESCAPE '#' ==> TYPES boolean ==> f
SELECT '' LIKE 'a#' ESCAPE '\' ==> TYPES boolean ==> f
SELECT 'abc' LIKE 'aää%' ESCAPE '' ==> TYPES boolean ==> f
SELECT 'abc' LIKE 'aää%' ESCAPE 'ä' ==> TYPES boolean ==> f
SELECT 'ABC' LIKE 'a\c' ESCAPE 'ä' ==> TYPES boolean ==> f
SELECT 'a%c' LIKE 'a#%c' ESCAPE '' ==> TYPES boolean ==> f
SELECT 'a%c' LIKE 'a##' ESCAPE '' ==> TYPES boolean ==> f
SELECT 'aäc' LIKE 'a##' ESCAPE '\' ==> TYPES boolean ==> f
SELECT 'aäc' LIKE 'aää%' ESCAPE '' ==> TYPES boolean ==> f
SELECT 'a\c' LIKE 'a#%c' ESCAPE '' ==> TYPES boolean ==> f
SELECT 'a\c' LIKE 'aää%' ESCAPE 'ab' ==> ERROR 22025
SELECT 'abcabc' LIKE 'a#%c' ESCAPE 'ä' ==> TYPES boolean ==> f
SELECT 'abcabc' LIKE 'a#' ESCAPE '\' ==> TYPES boolean ==> f
SELECT '\x00c3a4'::bytea LIKE '___' ==> TYPES boolean ==> t
SELECT '\x00c3a4'::bytea LIKE '__' ==> TYPES boolean ==> f
SELECT '\x00c3a4'::bytea LIKE '%\244' ==> TYPES boolean ==> t
SELECT '\x00c3a4'::bytea LIKE '\000%' ==> TYPES boolean ==> t
SELECT '\x00c3a4'::bytea NOT LIKE '___' ==> TYPES boolean ==> f
SELECT '\x00c3a4'::bytea NOT LIKE '__' ==> TYPES boolean ==> t
SELECT '\x00c3a4'::bytea NOT LIKE '%\244' ==> TYPES boolean ==> f
SELECT '\x00c3a4'::bytea NOT LIKE '\000%' ==> TYPES boolean ==> f
SELECT 'abc' LIKE ANY (ARRAY['a%', 'A', 'b']) ==> TYPES boolean ==> t
SELECT 'abc' LIKE ALL (ARRAY['a%', 'A', 'b']) ==> TYPES boolean ==> f
SELECT 'abc' ILIKE ANY (ARRAY['a%', 'A', 'b']) ==> TYPES boolean ==> t
SELECT 'abc' ILIKE ALL (ARRAY['a%', 'A', 'b']) ==> TYPES boolean ==> f
SELECT 'abc' ~ ANY (ARRAY['a%', 'A', 'b']) ==> TYPES boolean ==> t
SELECT 'abc' ~ ALL (ARRAY['a%', 'A', 'b']) ==> TYPES boolean ==> f
SELECT 'abc' NOT LIKE ANY (ARRAY['a%', 'A', 'b']) ==> TYPES boolean ==> t
SELECT 'abc' NOT LIKE ALL (ARRAY['a%', 'A', 'b']) ==> TYPES boolean ==> f
SELECT '' SIMILAR TO 'a\%c' ==> TYPES boolean ==> f
SELECT '' SIMILAR TO '(' ==> ERROR 2201B
SELECT 'abc' SIMILAR TO 'a' ==> TYPES boolean ==> f
SELECT 'abc' SIMILAR TO 'a.c' ==> TYPES boolean ==> f
SELECT 'abc' SIMILAR TO 'a\%c' ==> TYPES boolean ==> f
SELECT 'a%c' NOT SIMILAR TO '[^b]{3}' ==> TYPES boolean ==> f
SELECT 'a%c' NOT SIMILAR TO 'a[[:alpha:]]_' ==> TYPES boolean ==> t
SELECT 'aäc' NOT SIMILAR TO 'a\%c' ==> TYPES boolean ==> t
SELECT 'a\c' SIMILAR TO 'a' ==> TYPES boolean ==> f
SELECT 'a\c' SIMILAR TO '(abc)+' ==> TYPES boolean ==> f
SELECT 'a\c' NOT SIMILAR TO 'a[a-z%]c' ==> TYPES boolean ==> t
SELECT 'abcabc' NOT SIMILAR TO '(abc)+' ==> TYPES boolean ==> f
SELECT 'abcabc' NOT SIMILAR TO 'a\%c' ==> TYPES boolean ==> t
SELECT 'aÄC' SIMILAR TO 'a[[:alpha:]]_' ==> TYPES boolean ==> t
SELECT similar_to_escape('a%_.^$(b)') ==> TYPES text ==> ^(?:a.*.\.\^\$(?:b))$
SELECT similar_to_escape('a%_.^$(b)', '#') ==> TYPES text ==> ^(?:a.*.\.\^\$(?:b))$
SELECT similar_to_escape('[%_\]]%', '') ==> TYPES text ==> ^(?:[%_\\]].*)$
SELECT similar_to_escape('[%_\]]%', 'ab') ==> ERROR 22025
SELECT similar_to_escape('[^]%]%', '') ==> TYPES text ==> ^(?:[^]%].*)$
SELECT similar_to_escape('[^]%]%', 'ab') ==> ERROR 22025
SELECT similar_to_escape('[]%]%', '#') ==> TYPES text ==> ^(?:[]%].*)$
SELECT similar_to_escape('[]%]%', 'ab') ==> ERROR 22025
SELECT similar_to_escape('[[:alpha:]%]%', 'ab') ==> ERROR 22025
SELECT similar_to_escape('a#"b#"c', '#') ==> TYPES text ==> ^(?:a){1,1}?(b){1,1}(?:c)$
SELECT similar_to_escape('a#"b#"c', '') ==> TYPES text ==> ^(?:a#"b#"c)$
SELECT similar_to_escape('a#"b#"c', 'ab') ==> ERROR 22025
SELECT similar_to_escape('#"#"#"', '#') ==> ERROR 2200C
SELECT similar_to_escape('a\"b') ==> TYPES text ==> ^(?:a){1,1}?(b)$
SELECT substring('foobar', '%#"o_b#"%', '#') ==> TYPES text ==> oob
SELECT substring('foobar', '#"o_b#"%', '#') ==> TYPES text ==> NULL
SELECT substring('foobar', 'f%', '#') ==> TYPES text ==> foobar
SELECT substring('foobar', '%#"b%', '#') ==> TYPES text ==> bar
SELECT regexp_match('', '(.*)(\d+)(.*)') ==> TYPES text[] ==> NULL
SELECT regexp_match('', '[\d.]+') ==> TYPES text[] ==> NULL
SELECT regexp_match('', '[[:upper:]]+') ==> TYPES text[] ==> NULL
SELECT regexp_match('', '[[:punct:]]') ==> TYPES text[] ==> NULL
SELECT regexp_match('', '(.)\1') ==> TYPES text[] ==> NULL
SELECT regexp_match('', '(?i)ä') ==> TYPES text[] ==> NULL
SELECT regexp_match('', '(?<!a)b') ==> TYPES text[] ==> NULL
SELECT regexp_match('', 'a{,2}') ==> TYPES text[] ==> NULL
SELECT regexp_match('abcd', 'a?(ab)?') ==> TYPES text[] ==> {ab}
SELECT regexp_match('abcd', '(.*)(\d+)(.*)') ==> TYPES text[] ==> NULL
SELECT regexp_match('abcd', '\d{2,}') ==> TYPES text[] ==> NULL
SELECT regexp_match('abcd', '[^a-c]+') ==> TYPES text[] ==> {d}
SELECT regexp_match('abcd', '\w+') ==> TYPES text[] ==> {abcd}
SELECT regexp_match('abcd', '\s') ==> TYPES text[] ==> NULL
SELECT regexp_match('abcd', '\S+') ==> TYPES text[] ==> {abcd}
SELECT regexp_match('abcd', 'b\M') ==> TYPES text[] ==> NULL
SELECT regexp_match('abcd', '\y') ==> TYPES text[] ==> {""}
SELECT regexp_match('abcd', 'a(?!b)') ==> TYPES text[] ==> NULL
SELECT regexp_match('abcd', '\x61') ==> TYPES text[] ==> {a}
SELECT regexp_match('abcd', '\Aa') ==> TYPES text[] ==> {a}
SELECT regexp_match('abcd', 'a{') ==> TYPES text[] ==> NULL
SELECT regexp_match('abcd', '\.') ==> TYPES text[] ==> NULL
SELECT regexp_match('abcd', '\B') ==> TYPES text[] ==> NULL
SELECT regexp_match('abcd', '(b+?)(c*)') ==> TYPES text[] ==> {b,""}
SELECT regexp_match('abcabc', 'a') ==> TYPES text[] ==> {a}
SELECT regexp_match('abcabc', 'b*') ==> TYPES text[] ==> {""}
SELECT regexp_match('abcabc', '\d{2,}') ==> TYPES text[] ==> NULL
SELECT regexp_match('abcabc', '[^a-c]+') ==> TYPES text[] ==> NULL
SELECT regexp_match('abcabc', '[a-]') ==> TYPES text[] ==> {a}
SELECT regexp_match('abcabc', '(?i)ä') ==> TYPES text[] ==> NULL
SELECT regexp_match('abcabc', 'a(?=b)') ==> TYPES text[] ==> {a}
SELECT regexp_match('abcabc', '\141') ==> TYPES text[] ==> {a}
SELECT regexp_match('abcabc', '\.') ==> TYPES text[] ==> NULL
SELECT regexp_match('abcabc', '(b+?)(c*)') ==> TYPES text[] ==> {b,""}
SELECT regexp_match('web-012.eu', '(a|ab)(c|bcd)?') ==> TYPES text[] ==> NULL
SELECT regexp_match('web-012.eu', '\y') ==> TYPES text[] ==> {""}
SELECT regexp_match('web-012.eu', '[[:upper:]]+') ==> TYPES text[] ==> NULL
SELECT regexp_match('web-012.eu', 'a(?!b)') ==> TYPES text[] ==> NULL
SELECT regexp_match('web-012.eu', '\B') ==> TYPES text[] ==> NULL
SELECT regexp_match(E'ab\nbbc\n', 'a') ==> TYPES text[] ==> {a}
SELECT regexp_match(E'ab\nbbc\n', '[^a-c]+') ==> TYPES text[] ==> '{"\n"}'
SELECT regexp_match(E'ab\nbbc\n', '[\d.]+') ==> TYPES text[] ==> NULL
SELECT regexp_match(E'ab\nbbc\n', '[[:<:]].') ==> TYPES text[] ==> {a}
SELECT regexp_match(E'ab\nbbc\n', '\Aa') ==> TYPES text[] ==> {a}
SELECT regexp_match(E'ab\nbbc\n', 'a{,2}') ==> TYPES text[] ==> NULL
SELECT regexp_match(E'ab\nbbc\n', '(?#x)a') ==> TYPES text[] ==> {a}
SELECT regexp_match(E'ab\nbbc\n', '()') ==> TYPES text[] ==> {""}
SELECT regexp_match('Ää a{,2}\ B', '') ==> TYPES text[] ==> {""}
SELECT regexp_match('Ää a{,2}\ B', 'c$') ==> TYPES text[] ==> NULL
SELECT regexp_match('Ää a{,2}\ B', '\d{1,2}?') ==> TYPES text[] ==> {2}
SELECT regexp_match('Ää a{,2}\ B', '[^a-c]+') ==> TYPES text[] ==> {"Ää "}
SELECT regexp_match('Ää a{,2}\ B', '\w+') ==> TYPES text[] ==> {Ää}
SELECT regexp_match('Ää a{,2}\ B', '\Y.') ==> TYPES text[] ==> {ä}
SELECT regexp_match('Ää a{,2}\ B', '(a)|(b)') ==> TYPES text[] ==> {a,NULL}
SELECT regexp_match('Ää a{,2}\ B', '(?x) a b # c') ==> TYPES text[] ==> NULL
SELECT regexp_match('Ää a{,2}\ B', '(?<!a)b') ==> TYPES text[] ==> NULL
SELECT regexp_match('Ää a{,2}\ B', '\x61') ==> TYPES text[] ==> {a}
SELECT regexp_match('Ää a{,2}\ B', 'a{') ==> TYPES text[] ==> {"a{"}
SELECT regexp_match('Ää a{,2}\ B', '\b') ==> TYPES text[] ==> NULL
SELECT regexp_match('Ää a{,2}\ B', '\B') ==> TYPES text[] ==> {"\\"}
SELECT regexp_match('Ää a{,2}\ B', '(\w+)-(\d+)') ==> TYPES text[] ==> NULL
SELECT regexp_replace('', '', '<\&>', 'gn') ==> TYPES text ==> <>
SELECT regexp_replace('', 'a?(ab)?', '<\&>', 'gi') ==> TYPES text ==> <>
SELECT regexp_replace('', 'a?(ab)?', '<\&>', 'gn') ==> TYPES text ==> <>
SELECT regexp_replace('', '(.*?)(\d+)(.*)', '<\&>', 'gn') ==> TYPES text ==> ''
SELECT regexp_replace('', '\d{1,2}?', '<\&>', 'gn') ==> TYPES text ==> ''
SELECT regexp_replace('', '[]a]', '<\&>', 'gn') ==> TYPES text ==> ''
SELECT regexp_replace('', '\w+', '<\&>', 'gn') ==> TYPES text ==> ''
SELECT regexp_replace('', '\S+', '<\&>', 'g') ==> TYPES text ==> ''
SELECT regexp_replace('', '\S+', '<\&>', 'gi') ==> TYPES text ==> ''
SELECT regexp_replace('', '***=.', '<\&>', 'gi') ==> TYPES text ==> ''
SELECT regexp_replace('', 'a(?=b)', '<\&>', 'gi') ==> TYPES text ==> ''
SELECT regexp_replace('', '(?<=a).', '<\&>', 'gi') ==> TYPES text ==> ''
SELECT regexp_replace('', '(?<!a)b', '<\&>', 'gn') ==> TYPES text ==> ''
SELECT regexp_replace('', 'a{,2}', '<\&>', 'gn') ==> TYPES text ==> ''
SELECT regexp_replace('', '(?#x)a', '<\&>', 'gn') ==> TYPES text ==> ''
SELECT regexp_replace('', '(b+?)(c*)', '<\&>', 'gi') ==> TYPES text ==> ''
SELECT regexp_replace('abcd', 'a.c', '<\&>', 'g') ==> TYPES text ==> <abc>d
SELECT regexp_replace('abcd', '\d{2,}', '<\&>', 'gi') ==> TYPES text ==> abcd
SELECT regexp_replace('abcd', '[]a]', '<\&>', 'gn') ==> TYPES text ==> <a>bcd
SELECT regexp_replace('abcd', '[\d.]+', '<\&>', 'gn') ==> TYPES text ==> abcd
SELECT regexp_replace('abcd', '[[:upper:]]+', '<\&>', 'g') ==> TYPES text ==> abcd
SELECT regexp_replace('abcd', '[[:upper:]]+', '<\&>', 'gi') ==> TYPES text ==> <abcd>
SELECT regexp_replace('abcd', 'a(?!b)', '<\&>', 'g') ==> TYPES text ==> abcd
SELECT regexp_replace('abcd', '\u00e4', '<\&>', 'gn') ==> TYPES text ==> abcd
SELECT regexp_replace('abcd', '\141', '<\&>', 'g') ==> TYPES text ==> <a>bcd
SELECT regexp_replace('abcd', '(a*)+', '<\&>', 'gn') ==> TYPES text ==> <a><>b<>c<>d<>
SELECT regexp_replace('abcd', '(?#x)a', '<\&>', 'gi') ==> TYPES text ==> <a>bcd
SELECT regexp_replace('abcd', '\.', '<\&>', 'g') ==> TYPES text ==> abcd
SELECT regexp_replace('abcd', '\.', '<\&>', 'gi') ==> TYPES text ==> abcd
SELECT regexp_replace('abcabc', 'c$', '<\&>', 'gi') ==> TYPES text ==> abcab<c>
SELECT regexp_replace('abcabc', '\d{2,}', '<\&>', 'g') ==> TYPES text ==> abcabc
SELECT regexp_replace('abcabc', '[^a-c]+', '<\&>', 'gi') ==> TYPES text ==> abcabc
SELECT regexp_replace('abcabc', '(?i)ä', '<\&>', 'gn') ==> TYPES text ==> abcabc
SELECT regexp_replace('abcabc', '(a*)+', '<\&>', 'gi') ==> TYPES text ==> <a><>b<>c<a><>b<>c<>
SELECT regexp_replace('web-012.eu', 'b*?', '<\&>', 'gi') ==> TYPES text ==> <>w<>e<>b<>-<>0<>1<>2<>.<>e<>u<>
SELECT regexp_replace('web-012.eu', '\s', '<\&>', 'g') ==> TYPES text ==> web-012.eu
SELECT regexp_replace('web-012.eu', 'c\Z', '<\&>', 'g') ==> TYPES text ==> web-012.eu
SELECT regexp_replace('web-012.eu', '(a*)+', '<\&>', 'g') ==> TYPES text ==> <>w<>e<>b<>-<>0<>1<>2<>.<>e<>u<>
SELECT regexp_replace('web-012.eu', '(?#x)a', '<\&>', 'gi') ==> TYPES text ==> web-012.eu
SELECT regexp_replace('web-012.eu', '(\w+)-(\d+)', '<\&>', 'gi') ==> TYPES text ==> <web-012>.eu
SELECT regexp_replace(E'ab\nbbc\n', 'a', '<\&>', 'gi') ==> TYPES text ==> '<a>b\nbbc\n'
SELECT regexp_replace(E'ab\nbbc\n', '(a|ab)(c|bcd)?', '<\&>', 'gn') ==> TYPES text ==> '<ab>\nbbc\n'
SELECT regexp_replace(E'ab\nbbc\n', '(.*)(\d+)(.*)', '<\&>', 'gn') ==> TYPES text ==> 'ab\nbbc\n'
SELECT regexp_replace(E'ab\nbbc\n', '[]a]', '<\&>', 'gi') ==> TYPES text ==> '<a>b\nbbc\n'
SELECT regexp_replace(E'ab\nbbc\n', '\S+', '<\&>', 'gi') ==> TYPES text ==> '<ab>\n<bbc>\n'
SELECT regexp_replace(E'ab\nbbc\n', '\mw', '<\&>', 'g') ==> TYPES text ==> 'ab\nbbc\n'
SELECT regexp_replace(E'ab\nbbc\n', '[[:alpha:]]+', '<\&>', 'gi') ==> TYPES text ==> '<ab>\n<bbc>\n'
SELECT regexp_replace(E'ab\nbbc\n', '(.)\1', '<\&>', 'gn') ==> TYPES text ==> 'ab\n<bb>c\n'
SELECT regexp_replace(E'ab\nbbc\n', '***=.', '<\&>', 'g') ==> TYPES text ==> 'ab\nbbc\n'
SELECT regexp_replace(E'ab\nbbc\n', '(?<=a).', '<\&>', 'gi') ==> TYPES text ==> 'a<b>\nbbc\n'
SELECT regexp_replace(E'ab\nbbc\n', '\x61', '<\&>', 'gi') ==> TYPES text ==> '<a>b\nbbc\n'
SELECT regexp_replace(E'ab\nbbc\n', 'a{,2}', '<\&>', 'gn') ==> TYPES text ==> 'ab\nbbc\n'
SELECT regexp_replace(E'ab\nbbc\n', '\b', '<\&>', 'gn') ==> TYPES text ==> 'ab\nbbc\n'
SELECT regexp_replace('Ää a{,2}\ B', '\mw', '<\&>', 'gi') ==> TYPES text ==> Ää a{,2}\ B
SELECT regexp_replace('Ää a{,2}\ B', '***=.', '<\&>', 'gn') ==> TYPES text ==> Ää a{,2}\ B
SELECT regexp_replace('Ää a{,2}\ B', '(?<=a).', '<\&>', 'g') ==> TYPES text ==> Ää a<{>,2}\ B
SELECT regexp_replace('Ää a{,2}\ B', '(?<=a).', '<\&>', 'gn') ==> TYPES text ==> Ää a<{>,2}\ B
SELECT regexp_replace('Ää a{,2}\ B', '\Aa', '<\&>', 'g') ==> TYPES text ==> Ää a{,2}\ B
SELECT regexp_replace('Ää a{,2}\ B', '(a*)+', '<\&>', 'g') ==> TYPES text ==> <>Ä<>ä<> <a><>{<>,<>2<>}<>\<> <>B<>
SELECT regexp_replace('Ää a{,2}\ B', '\.', '<\&>', 'gi') ==> TYPES text ==> Ää a{,2}\ B
SELECT regexp_replace('Ää a{,2}\ B', '\B', '<\&>', 'gn') ==> TYPES text ==> Ää a{,2}<\> B
SELECT regexp_split_to_array('', '(a|ab)(c|bcd)?') ==> TYPES text[] ==> {""}
SELECT regexp_split_to_array('', '***=.') ==> TYPES text[] ==> {""}
SELECT regexp_split_to_array('', '\x61') ==> TYPES text[] ==> {""}
SELECT regexp_split_to_array('', '\b') ==> TYPES text[] ==> {""}
SELECT regexp_split_to_array('', '\B') ==> TYPES text[] ==> {""}
SELECT regexp_split_to_array('', '(\w+)-(\d+)') ==> TYPES text[] ==> {""}
SELECT regexp_split_to_array('abcd', '\s') ==> TYPES text[] ==> {abcd}
SELECT regexp_split_to_array('abcd', '\y') ==> TYPES text[] ==> {abcd}
SELECT regexp_split_to_array('abcd', '\n') ==> TYPES text[] ==> {abcd}
SELECT regexp_split_to_array('abcd', 'a{,2}') ==> TYPES text[] ==> {abcd}
SELECT regexp_split_to_array('abcd', '(a*)+') ==> TYPES text[] ==> {"",b,c,d}
SELECT regexp_split_to_array('abcd', '(\w+)-(\d+)') ==> TYPES text[] ==> {abcd}
SELECT regexp_split_to_array('abcabc', 'a') ==> TYPES text[] ==> {"",bc,bc}
SELECT regexp_split_to_array('abcabc', '\d{1,2}?') ==> TYPES text[] ==> {abcabc}
SELECT regexp_split_to_array('abcabc', '[[:alpha:]]+') ==> TYPES text[] ==> {"",""}
SELECT regexp_split_to_array('abcabc', 'a(?!b)') ==> TYPES text[] ==> {abcabc}
SELECT regexp_split_to_array('abcabc', '\u00e4') ==> TYPES text[] ==> {abcabc}
SELECT regexp_split_to_array('abcabc', '\141') ==> TYPES text[] ==> {"",bc,bc}
SELECT regexp_split_to_array('abcabc', '\n') ==> TYPES text[] ==> {abcabc}
SELECT regexp_split_to_array('abcabc', '\b') ==> TYPES text[] ==> {abcabc}
SELECT regexp_split_to_array('abcabc', '\B') ==> TYPES text[] ==> {abcabc}
SELECT regexp_split_to_array('web-012.eu', '(a|ab)(c|bcd)?') ==> TYPES text[] ==> {web-012.eu}
SELECT regexp_split_to_array('web-012.eu', '[\d.]+') ==> TYPES text[] ==> {web-,eu}
SELECT regexp_split_to_array('web-012.eu', '\s') ==> TYPES text[] ==> {web-012.eu}
SELECT regexp_split_to_array('web-012.eu', '(a)|(b)') ==> TYPES text[] ==> {we,-012.eu}
SELECT regexp_split_to_array('web-012.eu', '(?x) a b # c') ==> TYPES text[] ==> {web-012.eu}
SELECT regexp_split_to_array('web-012.eu', '***=.') ==> TYPES text[] ==> {web-012,eu}
SELECT regexp_split_to_array('web-012.eu', '\u00e4') ==> TYPES text[] ==> {web-012.eu}
SELECT regexp_split_to_array('web-012.eu', '\141') ==> TYPES text[] ==> {web-012.eu}
SELECT regexp_split_to_array('web-012.eu', '^.*$') ==> TYPES text[] ==> {"",""}
SELECT regexp_split_to_array('web-012.eu', '(a*)+') ==> TYPES text[] ==> {w,e,b,-,0,1,2,.,e,u}
SELECT regexp_split_to_array(E'ab\nbbc\n', '') ==> TYPES text[] ==> '{a,b,"\n",b,b,c,"\n"}'
SELECT regexp_split_to_array(E'ab\nbbc\n', 'c$') ==> TYPES text[] ==> '{"ab\nbbc\n"}'
SELECT regexp_split_to_array(E'ab\nbbc\n', 'a|ab|abc') ==> TYPES text[] ==> '{"","\nbbc\n"}'
SELECT regexp_split_to_array(E'ab\nbbc\n', 'b*') ==> TYPES text[] ==> '{a,"\n",c,"\n"}'
SELECT regexp_split_to_array(E'ab\nbbc\n', '\s') ==> TYPES text[] ==> {ab,bbc,""}
SELECT regexp_split_to_array(E'ab\nbbc\n', '\y') ==> TYPES text[] ==> '{ab,"\n",bbc,"\n"}'
SELECT regexp_split_to_array(E'ab\nbbc\n', '\Y.') ==> TYPES text[] ==> '{a,"\nb","","\n"}'
SELECT regexp_split_to_array(E'ab\nbbc\n', '***=.') ==> TYPES text[] ==> '{"ab\nbbc\n"}'
SELECT regexp_split_to_array(E'ab\nbbc\n', '\141') ==> TYPES text[] ==> '{"","b\nbbc\n"}'
SELECT regexp_split_to_array(E'ab\nbbc\n', 'c\Z') ==> TYPES text[] ==> '{"ab\nbbc\n"}'
SELECT regexp_split_to_array(E'ab\nbbc\n', '(?#x)a') ==> TYPES text[] ==> '{"","b\nbbc\n"}'
SELECT regexp_split_to_array(E'ab\nbbc\n', '()') ==> TYPES text[] ==> '{a,b,"\n",b,b,c,"\n"}'
SELECT regexp_split_to_array(E'ab\nbbc\n', '(\w+)-(\d+)') ==> TYPES text[] ==> '{"ab\nbbc\n"}'
SELECT regexp_split_to_array(E'ab\nbbc\n', '(b+?)(c*)') ==> TYPES text[] ==> '{a,"\n","","c\n"}'
SELECT regexp_split_to_array('Ää a{,2}\ B', 'a|ab|abc') ==> TYPES text[] ==> {"Ää ","{,2}\\ B"}
SELECT regexp_split_to_array('Ää a{,2}\ B', '(a|ab)(c|bcd)?') ==> TYPES text[] ==> {"Ää ","{,2}\\ B"}
SELECT regexp_split_to_array('Ää a{,2}\ B', '(.*)(\d+)(.*)') ==> TYPES text[] ==> {"",""}
SELECT regexp_split_to_array('Ää a{,2}\ B', 'a.*?c.*') ==> TYPES text[] ==> {"Ää a{,2}\\ B"}
SELECT regexp_split_to_array('Ää a{,2}\ B', '[]a]') ==> TYPES text[] ==> {"Ää ","{,2}\\ B"}
SELECT regexp_split_to_array('Ää a{,2}\ B', '\w+') ==> TYPES text[] ==> {""," ","{,","}\\ ",""}
SELECT regexp_split_to_array('Ää a{,2}\ B', '\s') ==> TYPES text[] ==> {Ää,"a{,2}\\",B}
SELECT regexp_split_to_array('Ää a{,2}\ B', '\D+') ==> TYPES text[] ==> {"",2,""}
SELECT regexp_split_to_array('Ää a{,2}\ B', '[[:upper:]]+') ==> TYPES text[] ==> {"","ä a{,2}\\ ",""}
SELECT regexp_split_to_array('Ää a{,2}\ B', '[[:punct:]]') ==> TYPES text[] ==> {"Ää a","",2,""," B"}
SELECT regexp_split_to_array('Ää a{,2}\ B', '(.)\1') ==> TYPES text[] ==> {"Ää a{,2}\\ B"}
SELECT regexp_split_to_array('Ää a{,2}\ B', '(?x) a b # c') ==> TYPES text[] ==> {"Ää a{,2}\\ B"}
SELECT regexp_split_to_array('Ää a{,2}\ B', '\x61') ==> TYPES text[] ==> {"Ää ","{,2}\\ B"}
SELECT regexp_split_to_array('Ää a{,2}\ B', '(a*)+') ==> TYPES text[] ==> {Ä,ä," ","{",",",2,"}","\\"," ",B}
SELECT regexp_split_to_array('Ää a{,2}\ B', '(?#x)a') ==> TYPES text[] ==> {"Ää ","{,2}\\ B"}
SELECT regexp_split_to_array('Ää a{,2}\ B', '()') ==> TYPES text[] ==> {Ä,ä," ",a,"{",",",2,"}","\\"," ",B}
SELECT 'a' ~ '(' ==> ERROR 2201B
SELECT 'a' ~ ')' ==> ERROR 2201B
SELECT 'a' ~ '[' ==> ERROR 2201B
SELECT 'a' ~ '[]' ==> ERROR 2201B
SELECT 'a' ~ '[b-a]' ==> ERROR 2201B
SELECT 'a' ~ '*' ==> ERROR 2201B
SELECT 'a' ~ 'a**' ==> ERROR 2201B
SELECT 'a' ~ 'a*+' ==> ERROR 2201B
SELECT 'a' ~ 'a{2,1}' ==> ERROR 2201B
SELECT 'a' ~ 'a{256}' ==> ERROR 2201B
SELECT 'a' ~ 'a{1' ==> ERROR 2201B
SELECT 'a' ~ '\' ==> ERROR 2201B
SELECT 'a' ~ '\q' ==> ERROR 2201B
SELECT 'a' ~ '\1' ==> ERROR 2201B
SELECT 'a' ~ '(a)\2' ==> ERROR 2201B
SELECT 'a' ~ '[[:foo:]]' ==> ERROR 2201B
SELECT 'a' ~ '(?z)a' ==> ERROR 2201B
SELECT 'a' ~ '(?<n>a)' ==> ERROR 2201B
SELECT 'a' ~ 'a(?i)' ==> ERROR 2201B
SELECT 'a' ~ '^*' ==> ERROR 2201B
SELECT 'a' ~ '\p{L}' ==> ERROR 2201B
SELECT 'a' ~ '(*FAIL)' ==> ERROR 2201B
SELECT 'a' ~ '[a-c-e]' ==> ERROR 2201B
SELECT 'a' ~ '[\d-z]' ==> ERROR 2201B
SELECT 'a' ~ '\u12' ==> ERROR 2201B
SELECT 'a' ~ 'a|*' ==> ERROR 2201B
SELECT 'a' ~ '(?=a)*' ==> ERROR 2201B
SELECT 'a' ~ '\Qa\E' ==> ERROR 2201B
SELECT 'a' ~ '{1}' ==> ERROR 2201B
SELECT 'a' ~ '[\y]' ==> ERROR 2201B
SELECT 'abc' ~ 'B' ==> TYPES boolean ==> f
SELECT 'abc' ~ 'b' ==> TYPES boolean ==> t
SELECT 'abc' ~ NULL ==> TYPES boolean ==> NULL
SELECT 'abc' !~ 'B' ==> TYPES boolean ==> t
SELECT 'abc' !~ 'b' ==> TYPES boolean ==> f
SELECT 'abc' !~ NULL ==> TYPES boolean ==> NULL
SELECT 'abc' ~* 'B' ==> TYPES boolean ==> t
SELECT 'abc' ~* 'b' ==> TYPES boolean ==> t
SELECT 'abc' ~* NULL ==> TYPES boolean ==> NULL
SELECT 'abc' !~* 'B' ==> TYPES boolean ==> f
SELECT 'abc' !~* 'b' ==> TYPES boolean ==> f
SELECT 'abc' !~* NULL ==> TYPES boolean ==> NULL
SELECT substring('web-012.eu' from '\d+') ==> TYPES text ==> 012
SELECT substring('web-012.eu' from '-(\d)') ==> TYPES text ==> 0
SELECT substring('web-012.eu' from '(x)?w') ==> TYPES text ==> NULL
SELECT substring('web-012.eu' from 'z') ==> TYPES text ==> NULL
SELECT regexp_match('aB ab', 'b', 'x') ==> TYPES text[] ==> {b}
SELECT regexp_match('aB ab', '(a)(x)?') ==> TYPES text[] ==> {a,NULL}
SELECT regexp_match('aB ab', '(a)(x)?', 'x') ==> TYPES text[] ==> {a,NULL}
SELECT regexp_match('aB ab', '(a)(x)?', 'ic') ==> TYPES text[] ==> {a,NULL}
SELECT regexp_matches('aB ab', 'b') ==> TYPES text[] ==> {b}
SELECT regexp_matches('aB ab', 'b', 'ic') ==> TYPES text[] ==> {b}
SELECT regexp_matches('aB ab', '(a)(x)?', 'z') ==> ERROR 22023
SELECT regexp_matches('aB ab', '\s*', 'g') ==> TYPES text[] ==> {""} ==> {""} ==> {" "} ==> {""} ==> {""} ==> {""}
SELECT regexp_matches('aB ab', '\s*', 'q') ==> TYPES text[] ==> NO ROWS
SELECT regexp_matches('aB ab', 'a b', 'x') ==> TYPES text[] ==> {ab}
SELECT regexp_like('aB ab', '(a)(x)?', 'q') ==> TYPES boolean ==> f
SELECT regexp_like('aB ab', '\s*', 'z') ==> ERROR 22023
SELECT regexp_split_to_array('aB ab', '(a)(x)?', 'q') ==> TYPES text[] ==> {"aB ab"}
SELECT regexp_split_to_table('aB ab', '\s*', 'g') ==> ERROR 22023
SELECT regexp_replace('abcäbc', '(b)(x)?', '\1\1', 0) ==> ERROR 22023
SELECT regexp_replace('abcäbc', '(b)(x)?', '\1\1', 1, 0) ==> TYPES text ==> abbcäbbc
SELECT regexp_replace('abcäbc', '(b)(x)?', '\1\1', 1, -1) ==> ERROR 22023
SELECT regexp_replace('abcäbc', '(b)(x)?', '\1\1', 1, 2, 'g') ==> TYPES text ==> abcäbbc
SELECT regexp_replace('abcäbc', '(b)(x)?', '\2', 1, 2) ==> TYPES text ==> abcäc
SELECT regexp_replace('abcäbc', '(b)(x)?', '\\1', 'g') ==> TYPES text ==> a\1cä\1c
SELECT regexp_replace('abcäbc', '(b)(x)?', '\\1', 1, 2, 'g') ==> TYPES text ==> abcä\1c
SELECT regexp_replace('abcäbc', '(b)(x)?', '\q', 3) ==> TYPES text ==> abcä\qc
SELECT regexp_replace('abcäbc', '(b)(x)?', '', 0) ==> ERROR 22023
SELECT regexp_replace('abcäbc', '(b)(x)?', '', 1, 2) ==> TYPES text ==> abcäc
SELECT regexp_replace('abcäbc', '(b)(x)?', '', 1, 2, 'g') ==> TYPES text ==> abcäc
SELECT regexp_replace('abcäbc', '(b)(x)?', '\0', 3) ==> TYPES text ==> abcä\0c
SELECT regexp_replace('abcäbc', '(b)(x)?', '\0', 0) ==> ERROR 22023
SELECT regexp_replace('abcäbc', '(b)(x)?', '\0', 1, -1) ==> ERROR 22023
SELECT regexp_count('abcäbc', 'b', 3) ==> TYPES integer ==> 1
SELECT regexp_count('abcäbc', 'b', 7) ==> TYPES integer ==> 0
SELECT regexp_count('abcäbc', 'b', 1, 'g') ==> ERROR 22023
SELECT regexp_count('abcäbc', '') ==> TYPES integer ==> 7
SELECT regexp_count('abcäbc', '', 3) ==> TYPES integer ==> 5
SELECT regexp_count('abcäbc', '', 0) ==> ERROR 22023
SELECT regexp_count('abcäbc', '', 7) ==> TYPES integer ==> 1
SELECT regexp_count('abcäbc', '', 1, 'i') ==> TYPES integer ==> 7
SELECT regexp_count('abcäbc', '', 1, 'g') ==> ERROR 22023
SELECT regexp_count('abcäbc', 'B.') ==> TYPES integer ==> 0
SELECT regexp_count('abcäbc', 'B.', 3) ==> TYPES integer ==> 0
SELECT regexp_count('abcäbc', 'B.', 0) ==> ERROR 22023
SELECT regexp_count('abcäbc', 'B.', 1, 'i') ==> TYPES integer ==> 2
SELECT regexp_count('abcäbc', 'B.', 1, 'g') ==> ERROR 22023
SELECT regexp_substr('abcäbc', '(.)(b)', 2) ==> TYPES text ==> äb
SELECT regexp_substr('abcäbc', '(.)(b)', 1, 3) ==> TYPES text ==> NULL
SELECT regexp_substr('abcäbc', '(.)(b)', 1, 0) ==> ERROR 22023
SELECT regexp_substr('abcäbc', '(.)(b)', 1, 2, '', 2) ==> TYPES text ==> b
SELECT regexp_substr('abcäbc', 'c', 2) ==> TYPES text ==> c
SELECT regexp_substr('abcäbc', 'c', 1, 2) ==> TYPES text ==> c
SELECT regexp_substr('abcäbc', 'c', 1, 3) ==> TYPES text ==> NULL
SELECT regexp_substr('abcäbc', 'c', 1, 2, '', 2) ==> TYPES text ==> NULL
SELECT regexp_substr('abcäbc', 'c', 1, 1, '', -1) ==> ERROR 22023
SELECT regexp_substr('abcäbc', '(x)?b', 2) ==> TYPES text ==> b
SELECT regexp_substr('abcäbc', '(x)?b', 1, 0) ==> ERROR 22023
SELECT regexp_substr('abcäbc', '(x)?b', 1, 1, 'i', 1) ==> TYPES text ==> NULL
SELECT regexp_substr('abcäbc', '(x)?b', 1, 1, '', 3) ==> TYPES text ==> NULL
SELECT regexp_substr('abcäbc', '(x)?b', 1, 1, '', -1) ==> ERROR 22023
SELECT regexp_instr('abcäbc', '(.)(b)') ==> TYPES integer ==> 1
SELECT regexp_instr('abcäbc', '(.)(b)', 2) ==> TYPES integer ==> 4
SELECT regexp_instr('abcäbc', '(.)(b)', 1, 2, 1) ==> TYPES integer ==> 6
SELECT regexp_instr('abcäbc', '(.)(b)', 1, 1, 0, 'i', 1) ==> TYPES integer ==> 1
SELECT regexp_instr('abcäbc', '(.)(b)', 1, 1, 0, '', 3) ==> TYPES integer ==> 0
SELECT regexp_instr('abcäbc', 'c', 1, 2) ==> TYPES integer ==> 6
SELECT regexp_instr('abcäbc', 'c', 1, 2, 1) ==> TYPES integer ==> 7
SELECT regexp_instr('abcäbc', 'c', 1, 1, 0, 'i', 1) ==> TYPES integer ==> 3
SELECT regexp_instr('abcäbc', 'c', 1, 2, 1, '', 2) ==> TYPES integer ==> 0
SELECT regexp_instr('abcäbc', 'c', 1, 1, 0, '', 3) ==> TYPES integer ==> 0
SELECT regexp_instr('abcäbc', '(x)?b', 2) ==> TYPES integer ==> 2
SELECT regexp_instr('abcäbc', '(x)?b', 1, 1, 0, 'i', 1) ==> TYPES integer ==> 0
SELECT regexp_instr('abcäbc', '(x)?b', 1, 2, 1, '', 2) ==> TYPES integer ==> 0
SELECT regexp_instr('abcäbc', '(x)?b', 1, 1, 0, '', 3) ==> TYPES integer ==> 0
-- The classes of C.UTF-8, and rare syntax
SELECT regexp_replace('km² ½ हिन्दी', '\W', '', 'g') ==> TYPES text ==> kmहिनदी
SELECT regexp_replace('a²b-c_d', '[\Wc]', '.', 'g') ==> TYPES text ==> a.b.._d
SELECT regexp_replace('a²b-c_d', '[^\W_]', '.', 'g') ==> TYPES text ==> .².-._.
SELECT regexp_replace('m² x', '\y', '|', 'g') ==> TYPES text ==> '|m|² |x|'
SELECT E'\u00a0\u202f' ~ '\s' ==> TYPES boolean ==> f
SELECT E'\u00a0\u2003' ~ '^\S\s$' ==> TYPES boolean ==> t
SELECT 'a_b' ~ '[[.underscore.]]' ==> TYPES boolean ==> t
SELECT regexp_match('bbbb', 'b{ 2, 3 }', 'x') ==> TYPES text[] ==> {bbb}
SELECT substring('abcdef' SIMILAR '%#"c_e#"%' ESCAPE '#') ==> TYPES text ==> cde
SELECT (SELECT count(*) FROM generate_series(0, 40) a, generate_series(0, 40) b WHERE repeat('a', a) || 'abcd' || repeat('d', b) LIKE '%abcd%') ==> TYPES bigint ==> 1681
SELECT (SELECT count(*) FROM generate_series(0, 40) a, generate_series(0, 40) b WHERE repeat('a', a) || 'abcd' || repeat('d', b) LIKE '%ab%bc%') ==> TYPES bigint ==> 0
SELECT regexp_match('abcd', '(a|ab)(c|bcd)?') ==> TYPES text[] ==> {a,bcd}
SELECT regexp_match('abb', '(a+?)(b*)') ==> TYPES text[] ==> {a,""}
