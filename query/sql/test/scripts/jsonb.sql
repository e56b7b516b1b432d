-- SPDX-License-Identifier: Apache-2.0
-- The type jsonb, and the functions that json shares with it.

-- The normal form.
SELECT ''::jsonb ==> ERROR 22P02
SELECT '{"a":1,}'::jsonb ==> ERROR 22P02
SELECT ' {"b" :1,"aa":[ ],"a":{ },"b":[1,2 ,{"z":null,"y":true}]} '::jsonb ==> TYPES jsonb ==> {"a": {}, "b": [1, 2, {"y": true, "z": null}], "aa": []}
SELECT '{"é":1,"ab":2,"":3,"\u0061":4,"a":5}'::jsonb ==> TYPES jsonb ==> {"": 3, "a": 5, "ab": 2, "é": 1}
SELECT '[1e2, 1.50, -0, -0.0, -0.5, 1E-3, 12.5e1, 0e5, 123456789012345678901234567890]'::jsonb ==> TYPES jsonb ==> [100, 1.50, 0, 0.0, -0.5, 0.001, 125, 0, 123456789012345678901234567890]
SELECT '"\u00e9\/\b\f\n\r\t\u0001\u007f\"\\\ud83d\ude00"'::jsonb = to_jsonb(E'é/\b\f\n\r\t\x01\x7f"\\😀'::text) ==> TYPES boolean ==> t
SELECT '"\u00e9\/\b\t\u001f\"\\"'::jsonb ==> TYPES jsonb ==> "é/\b\t\u001f\"\\"
SELECT '"\u0000"'::jsonb ==> ERROR 22P05
SELECT '{"\u0000":1}'::jsonb ==> ERROR 22P05
SELECT '"\ud83d"'::jsonb ==> ERROR 22P02
SELECT '{"b":1, "a":2}'::json::jsonb::json ==> TYPES json ==> {"a": 2, "b": 1}
SELECT '{"b":1, "a":2}'::jsonb::text ==> TYPES text ==> {"a": 2, "b": 1}
SELECT '{"b":1}'::text::jsonb ==> TYPES jsonb ==> {"b": 1}
SELECT ARRAY['{"b":1, "a":"x"}'::jsonb, 'null', NULL] ==> TYPES jsonb[] ==> {"{\"a\": \"x\", \"b\": 1}","null",NULL}
SELECT '{"{\"b\":1,\"a\":2}",1}'::jsonb[] ==> TYPES jsonb[] ==> {"{\"a\": 2, \"b\": 1}",1}

-- Order, equality and grouping.
SELECT j FROM unnest('{"{}","[]",null,"null",true,false,1,-1,-10,-9.5,0.5,10,9.99,"\"\"","\"a\"","\"a b\"","\"a\\n\"","\"B\"","[[]]","[null]","[2]","[1,2]","{\"b\":1}","{\"aa\":1}","{\"aa\":0}","{\"a\":1,\"b\":1}"}'::jsonb[]) j ORDER BY j ==> TYPES jsonb ==> [] ==> null ==> "" ==> "B" ==> "a" ==> "a\n" ==> "a b" ==> -10 ==> -9.5 ==> -1 ==> 0.5 ==> 1 ==> 9.99 ==> 10 ==> false ==> true ==> [null] ==> [2] ==> [[]] ==> [1, 2] ==> {} ==> {"aa": 0} ==> {"aa": 1} ==> {"b": 1} ==> {"a": 1, "b": 1} ==> NULL
SELECT count(DISTINCT j) FROM unnest('{1,1.0,1.00,10,100,"[1.0]","[1]","{\"a\":2.50}","{\"a\":2.5}","\"1.0\"","\"1\""}'::jsonb[]) j ==> TYPES bigint ==> 7
SELECT count(*) FROM (SELECT to_jsonb(round(g / 10, g % 3)) j FROM generate_series(1, 500) g GROUP BY 1) s ==> TYPES bigint ==> 51
SELECT string_agg(j::text, '' ORDER BY j) FROM (SELECT to_jsonb(g * 7 % 300 - 100) j FROM generate_series(1, 300) g ORDER BY 1 OFFSET 90 LIMIT 25) s ==> TYPES text ==> -10-9-8-7-6-5-4-3-2-101234567891011121314
SELECT count(*) FROM (VALUES ('1.0'::jsonb), ('[2]')) a(j) JOIN (VALUES ('1'::jsonb), ('[2.00]')) b(j) USING (j) ==> TYPES bigint ==> 2
SELECT '{"a":1}'::jsonb = '{"a":1.0}', '[1,2]'::jsonb <> '[2,1]', '1'::jsonb IN ('2', '1.0') ==> TYPES boolean, boolean, boolean ==> t|t|t
SELECT '1.0'::jsonb, '1'::jsonb, count(*) FROM (VALUES (1)) v GROUP BY 1, 2 ==> TYPES jsonb, jsonb, bigint ==> 1.0|1|1
SELECT '1'::jsonb = 1 ==> ERROR 42883
SELECT '1'::jsonb = '1'::json ==> ERROR 42883

-- Casts.
SELECT '1.5'::jsonb::int, '2'::jsonb::smallint, '3e2'::jsonb::bigint, '1.50'::jsonb::numeric, '0.1'::jsonb::real, '0.1'::jsonb::float8, 'true'::jsonb::bool ==> TYPES integer, smallint, bigint, numeric, real, double precision, boolean ==> 2|2|300|1.50|0.1|0.1|t
SELECT '"1"'::jsonb::int ==> ERROR 22023
SELECT 'null'::jsonb::int ==> ERROR 22023
SELECT '1'::jsonb::bool ==> ERROR 22023
SELECT '[1]'::jsonb::numeric ==> ERROR 22023
SELECT '1e10'::jsonb::int ==> ERROR 22003
SELECT 1::jsonb ==> ERROR 42846

-- Parts.
SELECT j -> 'a', j ->> 'a', j -> 'n', j ->> 'n', j -> 'x', j -> 0, j ->> 'o' FROM (VALUES ('{"a":"x\ny","n":null,"o":{"k":[1.0]}}'::jsonb)) v(j) ==> TYPES jsonb, text, jsonb, text, jsonb, jsonb, text ==> "x\ny"|'x\ny'|null|NULL|NULL|NULL|{"k": [1.0]}
SELECT j -> 0, j -> -1, j -> 3, j -> -4, j ->> 1, j -> '0' FROM (VALUES ('[1,"b",[3]]'::jsonb)) v(j) ==> TYPES jsonb, jsonb, jsonb, jsonb, text, jsonb ==> 1|[3]|NULL|NULL|b|NULL
SELECT j -> 0, j ->> -1, j -> 1, j -> 'a', j #> '{0}', j #>> '{}' FROM (VALUES ('"a"'::jsonb)) v(j) ==> TYPES jsonb, text, jsonb, jsonb, jsonb, text ==> "a"|a|NULL|NULL|NULL|a
SELECT j #> '{a,1,b}', j #>> '{a,-1,b}', j #> '{a,x}', j #> '{a,NULL}', j #> '{}' FROM (VALUES ('{"a":[0,{"b":"c"}]}'::jsonb)) v(j) ==> TYPES jsonb, text, jsonb, jsonb, jsonb ==> "c"|c|NULL|NULL|{"a": [0, {"b": "c"}]}
SELECT jsonb_extract_path(j, 'a', '0'), jsonb_extract_path_text(j, 'a', '1', 'b') FROM (VALUES ('{"a":[0,{"b":"c"}]}'::jsonb)) v(j) ==> TYPES jsonb, text ==> 0|c
SELECT j['a'], j['a'][1]['b'], j['a'][-2], j['a']['1'], j['x'][0], j[NULL], (j['a'])[0], j[0] FROM (VALUES ('{"a":[0,{"b":"c"}],"0":5}'::jsonb)) v(j) ==> TYPES jsonb, jsonb, jsonb, jsonb, jsonb, jsonb, jsonb, jsonb ==> [0, {"b": "c"}]|"c"|0|{"b": "c"}|NULL|NULL|0|5
SELECT ('[1]'::jsonb)[0:1] ==> ERROR 42804
SELECT ('[1]'::jsonb)[1.5] ==> ERROR 42804
SELECT ('[1]'::jsonb)[true] ==> ERROR 42804
SELECT ('[1]'::json)[0] ==> ERROR 42804
SELECT jsonb_typeof(j) FROM jsonb_array_elements('[1,{},[],"",true,null]') j ==> TYPES text ==> number ==> object ==> array ==> string ==> boolean ==> null
SELECT jsonb_array_length('[]'), jsonb_array_length('[1,[2,3]]') ==> TYPES integer, integer ==> 0|2
SELECT jsonb_array_length('{}') ==> ERROR 22023
SELECT jsonb_array_length('1') ==> ERROR 22023
SELECT * FROM jsonb_each('{"b":[1],"a":"x","n":null}') ==> TYPES text, jsonb ==> a|"x" ==> b|[1] ==> n|null
SELECT * FROM jsonb_each_text('{"b":[1],"a":"x","n":null}') ==> TYPES text, text ==> a|x ==> b|[1] ==> n|NULL
SELECT * FROM jsonb_each('[]') ==> ERROR 22023
SELECT value, e FROM jsonb_array_elements('[1,"a",null]') e ==> TYPES jsonb, jsonb ==> 1|1 ==> "a"|"a" ==> null|null
SELECT e.value FROM json_array_elements_text('[1,"a",null]') e ==> TYPES text ==> 1 ==> a ==> NULL
SELECT * FROM jsonb_array_elements_text('["a",{"b":1}]') WITH ORDINALITY t(v, n) ==> TYPES text, bigint ==> a|1 ==> {"b": 1}|2
SELECT jsonb_array_elements('{}') ==> ERROR 22023
SELECT jsonb_object_keys('{"bb":1,"c":2,"a\"":3}') ==> TYPES text ==> c ==> a" ==> bb
SELECT jsonb_object_keys('[1]') ==> ERROR 22023

-- Containment and existence.
SELECT j @> '{}', j @> '{"a":1.0}', j @> '{"b":[2]}', j @> '{"b":2}', j @> '{"c":{"d":[]}}', j @> '{"a":1,"z":1}', j @> '[]', j @> '1', '{"a":1}' <@ j FROM (VALUES ('{"a":1,"b":[1,2],"c":{"d":[3],"e":4}}'::jsonb)) v(j) ==> TYPES boolean, boolean, boolean, boolean, boolean, boolean, boolean, boolean, boolean ==> t|t|t|f|t|f|f|f|t
SELECT j @> '[]', j @> '1', j @> '[2,1,1]', j @> '[3]', j @> '[[3]]', j @> '[[]]', j @> '[{}]', j @> '{"a":1}', j @> '[{"a":1}]', j @> 'null' FROM (VALUES ('[1,2,[3,4],{"a":1,"b":2}]'::jsonb)) v(j) ==> TYPES boolean, boolean, boolean, boolean, boolean, boolean, boolean, boolean, boolean, boolean ==> t|t|t|f|t|t|t|f|t|f
SELECT '1'::jsonb @> '1.0', '1'::jsonb @> '[1]', '1'::jsonb @> '[]', '"a"'::jsonb <@ '["a"]' ==> TYPES boolean, boolean, boolean, boolean ==> t|f|f|t
SELECT j ? 'a', j ? 'x', j ? 'b"', j ?| '{x,a}', j ?| '{}', j ?& '{a,x}', j ?& '{a,NULL}', j ?& '{}' FROM (VALUES ('{"a":"x","b\"":1}'::jsonb), ('["a",1,["x"]]'), ('"a"'), ('1')) v(j) ==> TYPES boolean, boolean, boolean, boolean, boolean, boolean, boolean, boolean ==> t|f|t|t|f|f|t|t ==> t|f|f|t|f|f|t|t ==> t|f|f|t|f|f|t|t ==> f|f|f|f|f|f|f|t
SELECT jsonb_exists('{"a":1}', 'a'), jsonb_exists_any('["a"]', '{b}'), jsonb_exists_all('["a"]', '{a}'), '[1]'::jsonb ? '1' ==> TYPES boolean, boolean, boolean, boolean ==> t|f|t|f

-- Changed copies.
SELECT a || b FROM unnest('{1,[],"[1,2]","{}","{\"a\":1,\"b\":2}"}'::jsonb[]) a, unnest('{"null",[],[3],"{}","{\"b\":[]}"}'::jsonb[]) b ORDER BY a, b ==> TYPES jsonb ==> [] ==> [null] ==> [3] ==> [{}] ==> [{"b": []}] ==> [1] ==> [1, null] ==> [1, 3] ==> [1, {}] ==> [1, {"b": []}] ==> [1, 2] ==> [1, 2, null] ==> [1, 2, 3] ==> [1, 2, {}] ==> [1, 2, {"b": []}] ==> [{}] ==> [{}, null] ==> [{}, 3] ==> {} ==> {"b": []} ==> [{"a": 1, "b": 2}] ==> [{"a": 1, "b": 2}, null] ==> [{"a": 1, "b": 2}, 3] ==> {"a": 1, "b": 2} ==> {"a": 1, "b": []}
SELECT '{"a":1}'::jsonb || '{"b":2}' ==> TYPES jsonb ==> {"a": 1, "b": 2}
SELECT '{"a":1}'::jsonb || 'x'::text ==> TYPES text ==> {"a": 1}x
SELECT j - 'a', j - 'x', j - '{a,b,NULL}'::text[] FROM (VALUES ('{"a":1,"b":"a","c":3}'::jsonb), ('["a",1,"b","a",["a"]]'), ('[]')) v(j) ==> TYPES jsonb, jsonb, jsonb ==> {"b": "a", "c": 3}|{"a": 1, "b": "a", "c": 3}|{"c": 3} ==> [1, "b", ["a"]]|["a", 1, "b", "a", ["a"]]|[1, ["a"]] ==> []|[]|[]
SELECT '[1,2,3]'::jsonb - g FROM generate_series(-4, 3) g ==> TYPES jsonb ==> [1, 2, 3] ==> [2, 3] ==> [1, 3] ==> [1, 2] ==> [2, 3] ==> [1, 3] ==> [1, 2] ==> [1, 2, 3]
SELECT '{"a":1}'::jsonb - 0 ==> ERROR 22023
SELECT '1'::jsonb - 'a' ==> ERROR 22023
SELECT '1'::jsonb - 0 ==> ERROR 22023
SELECT j #- '{a}', j #- '{a,0}', j #- '{a,-1,b}', j #- '{a,9}', j #- '{x,y}', j #- '{}', j #- '{a,0,z}' FROM (VALUES ('{"a":[0,{"b":"c"}],"z":1}'::jsonb)) v(j) ==> TYPES jsonb, jsonb, jsonb, jsonb, jsonb, jsonb, jsonb ==> {"z": 1}|{"a": [{"b": "c"}], "z": 1}|{"a": [0, {}], "z": 1}|{"a": [0, {"b": "c"}], "z": 1}|{"a": [0, {"b": "c"}], "z": 1}|{"a": [0, {"b": "c"}], "z": 1}|{"a": [0, {"b": "c"}], "z": 1}
SELECT '[1]'::jsonb #- '{a}' ==> ERROR 22P02
SELECT '[]'::jsonb #- '{a}' ==> TYPES jsonb ==> []
SELECT '[1]'::jsonb #- '{NULL}' ==> ERROR 22004
SELECT '1'::jsonb #- '{a}' ==> ERROR 22023
SELECT jsonb_set('{"a":[1,2],"b":3}', p, '"n"'), jsonb_set('{"a":[1,2],"b":3}', p, '"n"', false) FROM (VALUES ('{b}'::text[]), ('{c}'), ('{a,0}'), ('{a,-1}'), ('{a,2}'), ('{a,-3}'), ('{c,d}'), ('{b,c}'), ('{a,5,x}'), ('{}'), ('{"q\""}')) v(p) ==> TYPES jsonb, jsonb ==> {"a": [1, 2], "b": "n"}|{"a": [1, 2], "b": "n"} ==> {"a": [1, 2], "b": 3, "c": "n"}|{"a": [1, 2], "b": 3} ==> {"a": ["n", 2], "b": 3}|{"a": ["n", 2], "b": 3} ==> {"a": [1, "n"], "b": 3}|{"a": [1, "n"], "b": 3} ==> {"a": [1, 2, "n"], "b": 3}|{"a": [1, 2], "b": 3} ==> {"a": ["n", 1, 2], "b": 3}|{"a": [1, 2], "b": 3} ==> {"a": [1, 2], "b": 3}|{"a": [1, 2], "b": 3} ==> {"a": [1, 2], "b": 3}|{"a": [1, 2], "b": 3} ==> {"a": [1, 2], "b": 3}|{"a": [1, 2], "b": 3} ==> {"a": [1, 2], "b": 3}|{"a": [1, 2], "b": 3} ==> {"a": [1, 2], "b": 3, "q\"": "n"}|{"a": [1, 2], "b": 3}
SELECT jsonb_set('[]', '{-1}', '1'), jsonb_set('[]', '{3}', '1'), jsonb_set('{}', '{a}', '1', create_if_missing => false), jsonb_set('{}', '{a}', NULL) ==> TYPES jsonb, jsonb, jsonb, jsonb ==> [1]|[1]|{}|NULL
SELECT jsonb_set('1', '{a}', '1') ==> ERROR 22023
SELECT jsonb_set('{"a":[]}', '{a,x}', '1') ==> ERROR 22P02
SELECT jsonb_set('{"a":1}', '{a,NULL}', '1') ==> ERROR 22004
SELECT jsonb_insert('{"a":[1,2]}', p, '0'), jsonb_insert('{"a":[1,2]}', p, '0', true) FROM (VALUES ('{b}'::text[]), ('{a,0}'), ('{a,-1}'), ('{a,2}'), ('{a,-3}'), ('{c,d}')) v(p) ==> TYPES jsonb, jsonb ==> {"a": [1, 2], "b": 0}|{"a": [1, 2], "b": 0} ==> {"a": [0, 1, 2]}|{"a": [1, 0, 2]} ==> {"a": [1, 0, 2]}|{"a": [1, 2, 0]} ==> {"a": [1, 2, 0]}|{"a": [1, 2, 0]} ==> {"a": [0, 1, 2]}|{"a": [0, 1, 2]} ==> {"a": [1, 2]}|{"a": [1, 2]}
SELECT jsonb_insert('{"a":1}', '{a}', '2') ==> ERROR 22023
SELECT jsonb_set_lax('{"a":1}', '{a}', '2'), jsonb_set_lax('{"a":1}', '{a}', NULL), jsonb_set_lax('{"a":1}', '{a}', NULL, true, 'delete_key'), jsonb_set_lax('{"a":1}', '{a}', NULL, null_value_treatment => 'return_target') ==> TYPES jsonb, jsonb, jsonb, jsonb ==> {"a": 2}|{"a": null}|{}|{"a": 1}
SELECT jsonb_set_lax('{"a":1}', '{a}', NULL, true, 'raise_exception') ==> ERROR 22004
SELECT jsonb_set_lax('{"a":1}', '{a}', NULL, true, 'other') ==> ERROR 22023
SELECT jsonb_strip_nulls('{"a":null,"b":[null,{"c":null}],"d":{"e":null,"f":1}}'), jsonb_strip_nulls('null') ==> TYPES jsonb, jsonb ==> {"b": [null, {}], "d": {"f": 1}}|null
SELECT json_strip_nulls(' {"b\u0041" : [null, {"c":null}, "\/"], "a":null, "n": 1e2} ') ==> TYPES json ==> {"bA":[null,{},"/"],"n":1e2}
SELECT jsonb_pretty('{"a":[1,{"b":[]},{}],"c":"x"}') ==> TYPES text ==> '{\n    "a": [\n        1,\n        {\n            "b": [\n            ]\n        },\n        {\n        }\n    ],\n    "c": "x"\n}'
SELECT jsonb_pretty('1') ==> TYPES text ==> 1

-- Builders and aggregates.
SELECT to_jsonb(1.50), to_jsonb('a"'::text), to_jsonb(true), to_jsonb(1e20::float8), to_jsonb('NaN'::float8), to_jsonb(ARRAY[1,NULL]), to_jsonb('{"b":1, "a":2}'::json), to_jsonb(NULL::int) ==> TYPES jsonb, jsonb, jsonb, jsonb, jsonb, jsonb, jsonb, jsonb ==> 1.50|"a\""|true|100000000000000000000|"NaN"|[1, null]|{"a": 2, "b": 1}|NULL
SELECT to_jsonb(timestamptz '2024-01-02 03:04:05.5+00'), to_jsonb(date '2024-01-02'), to_jsonb('10.0.0.1'::inet), to_json('{"a":1}'::jsonb) ==> TYPES jsonb, jsonb, jsonb, json ==> "2024-01-02T03:04:05.5+00:00"|"2024-01-02"|"10.0.0.1"|{"a": 1}
SELECT to_jsonb(v) FROM (SELECT 1 bb, 'x' a, '[1]'::jsonb c) v ==> TYPES jsonb ==> {"a": "x", "c": [1], "bb": 1}
SELECT jsonb_build_object('b', 1, 'a', ARRAY['x'], 'b', NULL, 1, '{"z":1}'::jsonb), jsonb_build_object(), jsonb_build_array(), jsonb_build_array(1, 'a', NULL, ROW(1, 2)) ==> TYPES jsonb, jsonb, jsonb, jsonb ==> {"1": {"z": 1}, "a": ["x"], "b": null}|{}|[]|[1, "a", null, {"f1": 1, "f2": 2}]
SELECT jsonb_build_object('a') ==> ERROR 22023
SELECT jsonb_build_object(NULL, 1) ==> ERROR 22023
SELECT jsonb_build_object('{}'::jsonb, 1) ==> ERROR 22023
SELECT jsonb_agg(g ORDER BY g DESC), jsonb_agg(ARRAY[g]), jsonb_object_agg(g % 2, g), jsonb_agg(g) FILTER (WHERE g > 5) FROM generate_series(1, 3) g ==> TYPES jsonb, jsonb, jsonb, jsonb ==> [3, 2, 1]|[[1], [2], [3]]|{"0": 2, "1": 3}|NULL
SELECT jsonb_agg(g) OVER (ORDER BY g) FROM generate_series(1, 2) g ==> TYPES jsonb ==> [1] ==> [1, 2]
SELECT jsonb_agg(DISTINCT to_jsonb(g % 2)) FROM generate_series(1, 4) g ==> TYPES jsonb ==> [0, 1]
SELECT jsonb_object('{b,1,a,NULL}'), json_object('{b,1,a,NULL}'), jsonb_object('{b,a}', '{1,2}'), json_object('{}') ==> TYPES jsonb, json, jsonb, json ==> {"a": null, "b": "1"}|{"b" : "1", "a" : null}|{"a": "2", "b": "1"}|{}
SELECT json_object('{a}') ==> ERROR 2202E
SELECT jsonb_object('{a}', '{1,2}') ==> ERROR 2202E
SELECT json_object('{NULL,1}') ==> ERROR 22004
SELECT array_to_json(ARRAY[1,2], true), row_to_json(ROW(1, ARRAY[2,3]), true), row_to_json(ROW(1, 2), false) ==> TYPES json, json, json ==> '[1,\n 2]'|'{"f1":1,\n "f2":[2,3]}'|{"f1":1,"f2":2}

-- Records.
SELECT * FROM jsonb_to_record('{"a":1,"b":"x","c":[1,null],"d":{"e":1},"f":null,"g":"2024-01-02","h":1.255}') AS t(a int, b text, c int[], d jsonb, f json, g date, h numeric(3,2), z bool) ==> TYPES integer, text, integer[], jsonb, json, date, numeric, boolean ==> 1|x|{1,NULL}|{"e": 1}|NULL|2024-01-02|1.26|NULL
SELECT * FROM json_to_record('{"a":"s","b":{"k" : 1},"c":"{1,2}","Q":"x"}') AS (a json, b text, c int[], "Q" char(2)) ==> TYPES json, text, integer[], character ==> "s"|{"k" : 1}|{1,2}|'x '
SELECT t.a, t FROM jsonb_to_recordset('[{"a":1},{"b":2}]') t(a int) ==> TYPES integer, record ==> 1|(1) ==> NULL|()
SELECT a FROM (VALUES ('[{"a":1},{"a":2}]'::json), ('[]'), (NULL)) v(j), json_to_recordset(j) t(a int) ==> TYPES integer ==> 1 ==> 2
SELECT * FROM jsonb_to_record(NULL) t(a int) ==> TYPES integer ==> NULL
SELECT * FROM jsonb_to_record('{"a":"x"}') t(a int) ==> ERROR 22P02
SELECT * FROM jsonb_to_record('{"a":"abc"}') t(a varchar(2)) ==> ERROR 22001
SELECT * FROM jsonb_to_record('[]') t(a int) ==> ERROR 22023
SELECT * FROM jsonb_to_recordset('[1]') t(a int) ==> ERROR 22023
SELECT * FROM jsonb_to_record('{}') t(a nothing) ==> ERROR 42704
SELECT jsonb_to_record('{}') ==> ERROR 0A000
