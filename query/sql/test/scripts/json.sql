-- SPDX-License-Identifier: Apache-2.0
-- The type json.
SELECT ''::json ==> ERROR 22P02
SELECT ' '::json ==> ERROR 22P02
SELECT '1 2'::json ==> ERROR 22P02
SELECT '01'::json ==> ERROR 22P02
SELECT '1.'::json ==> ERROR 22P02
SELECT '.5'::json ==> ERROR 22P02
SELECT '-'::json ==> ERROR 22P02
SELECT '1e'::json ==> ERROR 22P02
SELECT '1E+2'::json ==> TYPES json ==> 1E+2
SELECT '-0.0'::json ==> TYPES json ==> -0.0
SELECT 'tru'::json ==> ERROR 22P02
SELECT 'truex'::json ==> ERROR 22P02
SELECT '[1,]'::json ==> ERROR 22P02
SELECT '[,1]'::json ==> ERROR 22P02
SELECT '{"a"}'::json ==> ERROR 22P02
SELECT '{a:1}'::json ==> ERROR 22P02
SELECT '{"a":1,}'::json ==> ERROR 22P02
SELECT '"a'::json ==> ERROR 22P02
SELECT '"\x"'::json ==> ERROR 22P02
SELECT '"\u12"'::json ==> ERROR 22P02
SELECT '"\u0000"'::json ==> TYPES json ==> "\u0000"
SELECT '[1}'::json ==> ERROR 22P02
SELECT '[[]] '::json ==> TYPES json ==> '[[]] '
SELECT 'NaN'::json ==> ERROR 22P02
SELECT '"\/"'::json ==> TYPES json ==> "\/"
SELECT json_typeof('{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}') ==> TYPES text ==> object
SELECT json_typeof(' [1, [2,3], {"a":"b"}, "s", null] ') ==> TYPES text ==> array
SELECT json_array_length('{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}') ==> ERROR 22023
SELECT json_array_length(' [1, [2,3], {"a":"b"}, "s", null] ') ==> TYPES integer ==> 5
SELECT json_array_length('"s"') ==> ERROR 22023
SELECT json_array_length('-1e5') ==> ERROR 22023
SELECT json_array_length('[ ]') ==> TYPES integer ==> 0
SELECT json_array_elements(' [1, [2,3], {"a":"b"}, "s", null] ') ==> TYPES json ==> 1 ==> [2,3] ==> {"a":"b"} ==> "s" ==> null
SELECT json_array_elements('"s"') ==> ERROR 22023
SELECT json_array_elements('null') ==> ERROR 22023
SELECT json_array_elements_text(' [1, [2,3], {"a":"b"}, "s", null] ') ==> TYPES text ==> 1 ==> [2,3] ==> {"a":"b"} ==> s ==> NULL
SELECT json_array_elements_text('"s"') ==> ERROR 22023
SELECT json_array_elements_text('{}') ==> ERROR 22023
SELECT json_array_elements_text('[ ]') ==> TYPES text ==> NO ROWS
SELECT json_object_keys('null') ==> ERROR 22023
SELECT json_each('{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}') ==> TYPES record ==> (a,"{""b"": [1, ""x\\n\\u00e4\\ud83d\\ude00"", null]}") ==> (c,true) ==> (c,1.50) ==> ("",[])
SELECT json_each(' [1, [2,3], {"a":"b"}, "s", null] ') ==> ERROR 22023
SELECT json_each('"s"') ==> ERROR 22023
SELECT json_each('null') ==> ERROR 22023
SELECT json_each('-1e5') ==> ERROR 22023
SELECT json_each('{}') ==> TYPES record ==> NO ROWS
SELECT json_each('[ ]') ==> ERROR 22023
SELECT json_each_text('"s"') ==> ERROR 22023
SELECT json_each_text('{}') ==> TYPES record ==> NO ROWS
SELECT '{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}'::json -> 'c' ==> TYPES json ==> 1.50
SELECT '{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}'::json -> 4 ==> TYPES json ==> NULL
SELECT '{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}'::json -> -2 ==> TYPES json ==> NULL
SELECT '{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}'::json -> -9 ==> TYPES json ==> NULL
SELECT '{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}'::json -> 9 ==> TYPES json ==> NULL
SELECT '{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}'::json ->> -9 ==> TYPES text ==> NULL
SELECT ' [1, [2,3], {"a":"b"}, "s", null] '::json -> 'a' ==> TYPES json ==> NULL
SELECT ' [1, [2,3], {"a":"b"}, "s", null] '::json -> 4 ==> TYPES json ==> null
SELECT ' [1, [2,3], {"a":"b"}, "s", null] '::json ->> 0 ==> TYPES text ==> 1
SELECT '"s"'::json -> 9 ==> TYPES json ==> NULL
SELECT '"s"'::json ->> 'z' ==> TYPES text ==> NULL
SELECT '"s"'::json ->> 4 ==> TYPES text ==> NULL
SELECT 'null'::json -> '' ==> TYPES json ==> NULL
SELECT 'null'::json -> 3 ==> TYPES json ==> NULL
SELECT 'null'::json ->> 'z' ==> TYPES text ==> NULL
SELECT 'null'::json ->> -2 ==> TYPES text ==> NULL
SELECT '-1e5'::json -> 'c' ==> TYPES json ==> NULL
SELECT '-1e5'::json -> -2 ==> TYPES json ==> NULL
SELECT '-1e5'::json ->> 'c' ==> TYPES text ==> NULL
SELECT '-1e5'::json ->> 0 ==> TYPES text ==> NULL
SELECT '{}'::json -> 'z' ==> TYPES json ==> NULL
SELECT '{}'::json ->> 3 ==> TYPES text ==> NULL
SELECT '[ ]'::json -> 3 ==> TYPES json ==> NULL
SELECT '[ ]'::json ->> 9 ==> TYPES text ==> NULL
SELECT '{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}'::json #> '{}' ==> TYPES json ==> {"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}
SELECT '{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}'::json #> '{a,b,1}' ==> TYPES json ==> "x\n\u00e4\ud83d\ude00"
SELECT '{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}'::json #>> '{a,NULL}' ==> TYPES text ==> NULL
SELECT ' [1, [2,3], {"a":"b"}, "s", null] '::json #> '{a,b}' ==> TYPES json ==> NULL
SELECT ' [1, [2,3], {"a":"b"}, "s", null] '::json #> '{a,b,-1}' ==> TYPES json ==> NULL
SELECT ' [1, [2,3], {"a":"b"}, "s", null] '::json #>> '{a,b,1}' ==> TYPES text ==> NULL
SELECT '"s"'::json #>> '{a,b,1}' ==> TYPES text ==> NULL
SELECT '"s"'::json #>> '{1,0}' ==> TYPES text ==> NULL
SELECT '"s"'::json #>> '{x}' ==> TYPES text ==> NULL
SELECT 'null'::json #> '{a,b,-1}' ==> TYPES json ==> NULL
SELECT 'null'::json #> '{x}' ==> TYPES json ==> NULL
SELECT 'null'::json #>> '{a,b,1}' ==> TYPES text ==> NULL
SELECT 'null'::json #>> '{a,b,-1}' ==> TYPES text ==> NULL
SELECT '-1e5'::json #> '{a,b}' ==> TYPES json ==> NULL
SELECT '-1e5'::json #>> '{x}' ==> TYPES text ==> NULL
SELECT '{}'::json #> '{2,a}' ==> TYPES json ==> NULL
SELECT '{}'::json #>> '{a,b}' ==> TYPES text ==> NULL
SELECT '[ ]'::json #> '{a,b,1}' ==> TYPES json ==> NULL
SELECT '[ ]'::json #> '{2,a}' ==> TYPES json ==> NULL
SELECT '[ ]'::json #>> '{}' ==> TYPES text ==> [ ]
SELECT '[ ]'::json #>> '{a,b}' ==> TYPES text ==> NULL
SELECT '[ ]'::json #>> '{a,b,1}' ==> TYPES text ==> NULL
SELECT '[ ]'::json #>> '{a,b,-1}' ==> TYPES text ==> NULL
SELECT '[ ]'::json #>> '{x}' ==> TYPES text ==> NULL
SELECT json_extract_path('{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}', '1') ==> TYPES json ==> NULL
SELECT json_extract_path(' [1, [2,3], {"a":"b"}, "s", null] ', 'a', 'b', '1') ==> TYPES json ==> NULL
SELECT json_extract_path(' [1, [2,3], {"a":"b"}, "s", null] ', '1') ==> TYPES json ==> [2,3]
SELECT json_extract_path('"s"', 'a', 'b', '1') ==> TYPES json ==> NULL
SELECT json_extract_path('"s"', '1') ==> TYPES json ==> NULL
SELECT json_extract_path('null', 'a', 'b', '1') ==> TYPES json ==> NULL
SELECT json_extract_path('null', '1') ==> TYPES json ==> NULL
SELECT json_extract_path('-1e5', 'a', 'b', '1') ==> TYPES json ==> NULL
SELECT json_extract_path('-1e5', '1') ==> TYPES json ==> NULL
SELECT json_extract_path('{}', 'a', 'b', '1') ==> TYPES json ==> NULL
SELECT json_extract_path('{}', '1') ==> TYPES json ==> NULL
SELECT json_extract_path('[ ]', 'a', 'b', '1') ==> TYPES json ==> NULL
SELECT json_extract_path('[ ]', '1') ==> TYPES json ==> NULL
SELECT json_extract_path_text('{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}', 'a', 'b', '1') ==> TYPES text ==> 'x\nä😀'
SELECT json_extract_path_text('{"a": {"b": [1, "x\n\u00e4\ud83d\ude00", null]}, "c" : true, "c":1.50 , "":[]}', '1') ==> TYPES text ==> NULL
SELECT json_extract_path_text(' [1, [2,3], {"a":"b"}, "s", null] ', 'a', 'b', '1') ==> TYPES text ==> NULL
SELECT json_extract_path_text(' [1, [2,3], {"a":"b"}, "s", null] ', '1') ==> TYPES text ==> [2,3]
SELECT json_extract_path_text('"s"', 'a', 'b', '1') ==> TYPES text ==> NULL
SELECT json_extract_path_text('"s"', '1') ==> TYPES text ==> NULL
SELECT json_extract_path_text('null', 'a', 'b', '1') ==> TYPES text ==> NULL
SELECT json_extract_path_text('-1e5', 'a', 'b', '1') ==> TYPES text ==> NULL
SELECT json_extract_path_text('{}', 'a', 'b', '1') ==> TYPES text ==> NULL
SELECT json_extract_path_text('{}', '1') ==> TYPES text ==> NULL
SELECT json_extract_path_text('[ ]', '1') ==> TYPES text ==> NULL
SELECT '["\u0000"]'::json ->> 0 ==> ERROR 22P05
SELECT '["\ud83d"]'::json ->> 0 ==> ERROR 22P02
SELECT '["\ud83d\u0041"]'::json ->> 0 ==> ERROR 22P02
SELECT '["\ude00"]'::json ->> 0 ==> ERROR 22P02
SELECT * FROM json_each('{"a":"x","b":null}') ==> TYPES text, json ==> a|"x" ==> b|null
SELECT * FROM json_each_text('{"a":"x","b":null}') ==> TYPES text, text ==> a|x ==> b|NULL
SELECT to_json(1) ==> TYPES json ==> 1
SELECT to_json(1.50) ==> TYPES json ==> 1.50
SELECT to_json(1e20::float8) ==> TYPES json ==> 1e+20
SELECT to_json('NaN'::float8) ==> TYPES json ==> "NaN"
SELECT to_json('-Infinity'::numeric) ==> TYPES json ==> "-Infinity"
SELECT to_json(true) ==> TYPES json ==> true
SELECT to_json(NULL::int) ==> TYPES json ==> NULL
SELECT to_json(E'a"\\/\n\t\b\f\r\x01\x7fä'::text) ==> TYPES json ==> "a\"\\/\n\t\b\f\r\u0001ä"
SELECT to_json(date '2024-01-02') ==> TYPES json ==> "2024-01-02"
SELECT to_json(timestamp '2024-01-02 03:04:05.6') ==> TYPES json ==> "2024-01-02T03:04:05.6"
SELECT to_json(timestamptz '2024-01-02 03:04Z') ==> TYPES json ==> "2024-01-02T03:04:00+00:00"
SELECT to_json(timestamptz 'infinity') ==> TYPES json ==> "infinity"
SELECT to_json(interval '1 day') ==> TYPES json ==> "1 day"
SELECT to_json(ARRAY[1,NULL]) ==> TYPES json ==> [1,null]
SELECT to_json(ARRAY['a']) ==> TYPES json ==> ["a"]
SELECT to_json('{"a" :1}'::json) ==> TYPES json ==> {"a" :1}
SELECT to_json('\x01'::bytea) ==> TYPES json ==> "\\x01"
SELECT to_json(12::oid) ==> TYPES json ==> "12"
SELECT json_build_array() ==> TYPES json ==> []
SELECT json_build_array(NULL) ==> TYPES json ==> [null]
SELECT json_build_array('a', 1) ==> TYPES json ==> ["a", 1]
SELECT json_build_array(ARRAY[1], 'x') ==> TYPES json ==> [[1], "x"]
SELECT json_build_object() ==> TYPES json ==> {}
SELECT json_build_object('a') ==> ERROR 22023
SELECT json_build_object('a', NULL, 'b', 'c') ==> TYPES json ==> {"a" : null, "b" : "c"}
SELECT json_build_object('k', 1) ==> TYPES json ==> {"k" : 1}
SELECT json_build_object('k', 1.50) ==> TYPES json ==> {"k" : 1.50}
SELECT json_build_object('k', 1e20::float8) ==> TYPES json ==> {"k" : 1e+20}
SELECT json_build_object('k', 'NaN'::float8) ==> TYPES json ==> {"k" : "NaN"}
SELECT json_build_object('k', '-Infinity'::numeric) ==> TYPES json ==> {"k" : "-Infinity"}
SELECT json_build_object('k', true) ==> TYPES json ==> {"k" : true}
SELECT json_build_object('k', NULL::int) ==> TYPES json ==> {"k" : null}
SELECT json_build_object('k', E'a"\\/\n\t\b\f\r\x01\x7fä'::text) ==> TYPES json ==> {"k" : "a\"\\/\n\t\b\f\r\u0001ä"}
SELECT json_build_object('k', date '2024-01-02') ==> TYPES json ==> {"k" : "2024-01-02"}
SELECT json_build_object('k', timestamp '2024-01-02 03:04:05.6') ==> TYPES json ==> {"k" : "2024-01-02T03:04:05.6"}
SELECT json_build_object('k', timestamptz '2024-01-02 03:04Z') ==> TYPES json ==> {"k" : "2024-01-02T03:04:00+00:00"}
SELECT json_build_object('k', timestamptz 'infinity') ==> TYPES json ==> {"k" : "infinity"}
SELECT json_build_object('k', interval '1 day') ==> TYPES json ==> {"k" : "1 day"}
SELECT json_build_object('k', ARRAY[1,NULL]) ==> TYPES json ==> {"k" : [1,null]}
SELECT json_build_object('k', ARRAY['a']) ==> TYPES json ==> {"k" : ["a"]}
SELECT json_build_object('k', '{"a" :1}'::json) ==> TYPES json ==> {"k" : {"a" :1}}
SELECT json_build_object('k', '\x01'::bytea) ==> TYPES json ==> {"k" : "\\x01"}
SELECT json_build_object('k', 12::oid) ==> TYPES json ==> {"k" : "12"}
SELECT json_build_object(1, 1) ==> TYPES json ==> {"1" : 1}
SELECT json_build_object(1.50, 1) ==> TYPES json ==> {"1.50" : 1}
SELECT json_build_object(1e20::float8, 1) ==> TYPES json ==> {"1e+20" : 1}
SELECT json_build_object('NaN'::float8, 1) ==> TYPES json ==> {"NaN" : 1}
SELECT json_build_object('-Infinity'::numeric, 1) ==> TYPES json ==> {"-Infinity" : 1}
SELECT json_build_object(true, 1) ==> TYPES json ==> {"true" : 1}
SELECT json_build_object(NULL::int, 1) ==> ERROR 22023
SELECT json_build_object(E'a"\\/\n\t\b\f\r\x01\x7fä'::text, 1) ==> TYPES json ==> {"a\"\\/\n\t\b\f\r\u0001ä" : 1}
SELECT json_build_object(date '2024-01-02', 1) ==> TYPES json ==> {"2024-01-02" : 1}
SELECT json_build_object(timestamp '2024-01-02 03:04:05.6', 1) ==> TYPES json ==> {"2024-01-02T03:04:05.6" : 1}
SELECT json_build_object(timestamptz '2024-01-02 03:04Z', 1) ==> TYPES json ==> {"2024-01-02T03:04:00+00:00" : 1}
SELECT json_build_object(timestamptz 'infinity', 1) ==> TYPES json ==> {"infinity" : 1}
SELECT json_build_object(interval '1 day', 1) ==> TYPES json ==> {"1 day" : 1}
SELECT json_build_object(ARRAY[1,NULL], 1) ==> ERROR 22023
SELECT json_build_object(ARRAY['a'], 1) ==> ERROR 22023
SELECT json_build_object('{"a" :1}'::json, 1) ==> ERROR 22023
SELECT json_build_object('\x01'::bytea, 1) ==> TYPES json ==> {"\\x01" : 1}
SELECT json_build_object(12::oid, 1) ==> TYPES json ==> {"12" : 1}
SELECT array_to_json(ARRAY[1.0]) ==> TYPES json ==> [1.0]
SELECT array_to_json('{}'::text[]) ==> TYPES json ==> []
SELECT json_agg(g) FROM generate_series(1, 0) g ==> TYPES json ==> NULL
SELECT json_agg(g) FROM generate_series(1, 3) g ==> TYPES json ==> [1, 2, 3]
SELECT json_agg(nullif(g, 2)) FROM generate_series(1, 0) g ==> TYPES json ==> NULL
SELECT json_agg(nullif(g, 2)) FROM generate_series(1, 3) g ==> TYPES json ==> [1, null, 3]
SELECT json_agg(ARRAY[g]) FROM generate_series(1, 0) g ==> TYPES json ==> NULL
SELECT json_agg(ARRAY[g]) FROM generate_series(1, 3) g ==> TYPES json ==> '[[1], \n [2], \n [3]]'
SELECT json_agg(g::text ORDER BY g DESC) FROM generate_series(1, 0) g ==> TYPES json ==> NULL
SELECT json_agg(g::text ORDER BY g DESC) FROM generate_series(1, 3) g ==> TYPES json ==> ["3", "2", "1"]
SELECT json_object_agg(g, nullif(g, 1)) FROM generate_series(1, 0) g ==> TYPES json ==> NULL
SELECT json_object_agg(g, nullif(g, 1)) FROM generate_series(1, 3) g ==> TYPES json ==> { "1" : null, "2" : 2, "3" : 3 }
SELECT json_object_agg('k' || g, nullif(g, 1)) FROM generate_series(1, 0) g ==> TYPES json ==> NULL
SELECT json_object_agg('k' || g, nullif(g, 1)) FROM generate_series(1, 3) g ==> TYPES json ==> { "k1" : null, "k2" : 2, "k3" : 3 }
SELECT json_object_agg(nullif(g, 2), nullif(g, 1)) FROM generate_series(1, 0) g ==> TYPES json ==> NULL
SELECT json_object_agg(nullif(g, 2), nullif(g, 1)) FROM generate_series(1, 3) g ==> ERROR 22023
