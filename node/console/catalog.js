// SPDX-License-Identifier: Apache-2.0
// The databases, tables and columns that the user may see, and their names in SQL.
import { readAll, readRecords, recordsOf } from './api.js';
import { DAY, SECOND, isNumberType, isTimeType } from './format.js';

export const quoteName = name => `"${name.replaceAll('"', '""')}"`;
export const quoteText = text => `'${text.replaceAll("'", "''")}'`;

// A table of the system catalog would hide a table of the same name.
export const tableName = table => (/^(pg|sys)_/.test(table.name) ? 'public.' : '') + quoteName(table.name);

const RELATIONS = `SELECT c.relname, c.relkind, to_json(c.reloptions) AS options, m.definition, a.columns
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace AND n.nspname = 'public'
JOIN (SELECT attrelid, json_agg(json_build_array(attname, format_type(atttypid, NULL)) ORDER BY attnum) AS columns
  FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped GROUP BY attrelid) a ON a.attrelid = c.oid
LEFT JOIN pg_matviews m ON m.matviewname = c.relname
WHERE c.relkind IN ('r', 'm', 'v') ORDER BY c.relkind <> 'r', c.relname`;
const UNITS = { d: DAY, s: SECOND, ms: 1, us: 1e-3, ns: 1e-6 }; // in milliseconds

const namesIn = (list = '') => [...list.matchAll(/"((?:[^"]|"")*)"|[^\s,;.]+/g)]
  .map(([word, quoted]) => quoted === undefined ? word : quoted.replaceAll('""', '"'));

// What is not stored by time has no tags, so the columns that name something serve as such.
// A materialized view may also group by numbers.
function guessTags(columns, definition) {
  const keys = namesIn(((definition || '').match(/\n {2}GROUP BY (.*)/) || [])[1]);
  return columns.filter(({ name, type }, i) => /^(text|char.*|boolean|uuid|name)$/.test(type) ||
    (isNumberType(type) && (keys.includes(name) || keys.includes(String(i + 1))))).map(column => column.name);
}

// A table is {database, name, isView, isSeries, columns, time, unit, lacksUnit, tags, keys}, and a column {name, type}.
// 'time' is the column for a time axis, or undefined. 'unit' is set if that column is an integer.
// 'keys' are the tags that identify a series.
function tableOf(database, row) {
  const columns = JSON.parse(row.columns).map(([name, type]) => ({ name, type }));
  const options = Object.fromEntries((JSON.parse(row.options) || []).map(option => /^(.*?)=(.*)$/s.exec(option).slice(1)));
  const declared = columns.find(({ name }) => name === options.time);
  const unit = UNITS[options.time_unit];
  const time = declared && (unit || isTimeType(declared.type)) ? declared : columns.find(({ type }) => isTimeType(type));
  const keys = declared ? namesIn(options.primary_tags) : guessTags(columns, row.definition);
  return {
    database, name: row.relname, columns, time, keys,
    isView: row.relkind !== 'r',
    isSeries: Boolean(time) && (time === declared || row.relkind === 'm'),
    lacksUnit: Boolean(declared) && !time,
    unit: time && isNumberType(time.type) ? unit : undefined,
    tags: [...keys, ...namesIn(options.tags)],
  };
}

// The views come last.
export async function loadTables(database, signal) {
  const rows = [];
  const keep = piece => rows.push(...recordsOf(piece));
  keep(await readAll(RELATIONS, { database, signal, stale: true }, keep));
  return rows.map(row => tableOf(database, row));
}

export const loadDatabaseNames = async signal => (await readRecords('SHOW DATABASES', { signal })).map(row => row.database_name);

// Returns [{name, tables}].
export async function loadDatabases(signal) {
  const databases = [];
  for (const name of await loadDatabaseNames(signal)) {
    databases.push({ name, tables: await loadTables(name, signal) });
  }
  return databases;
}

// Runs a statement that ends with the table's name.
export const showTable = (what, table, signal) =>
  readRecords(`SHOW ${what} ${tableName(table)}`, { database: table.database, signal });
