// SPDX-License-Identifier: Apache-2.0
// Writes the SQL that explores a table (catalog.js).
//
// A view is {table, value, tags, filters, search, zone}. 'value' names the charted column, or is undefined to count the rows.
// 'tags' name the lines, and 'search' is a part of their values. 'filters' are pairs of a tag and a value.
import { quoteName, quoteText, tableName } from './catalog.js';
import { DAY, HOUR, MINUTE, SECOND, WEEK_ORIGIN, hasZone, parseTime, roundStep, timeText } from './format.js';
import { LINES_MAX } from './lines.js';
import { wallOf } from './zone.js';

const STEPS_WANTED = 100; // of a line; a table with rare rows shows more than its newest hour
const BUCKETS_MAX = 400;
const RESULT_SIZE_MAX = 900000; // bytes of JSON
const ROW_SIZE = 130; // without the tags
const YEAR_1 = Date.parse('0001-01-01T00:00Z'); // timeText() and parseTime() know no earlier time

const nameList = names => names.map(quoteName).join(', ');
const seriesKey = tags => `ROW(${nameList(tags)})::text`; // unlike the tags themselves, it is never null
const whereClause = (conditions, separator = ' ') => conditions.length > 0 ? `WHERE ${conditions.join(`${separator}AND `)}` : '';

// The first value of the time column that is not before 'ms'.
function timeLiteral({ time, unit }, ms) {
  if (unit) {
    return String(unit < 1 ? BigInt(ms) * BigInt(Math.round(1 / unit)) : Math.ceil(ms / unit));
  }
  const text = time.type === 'date' ? timeText(Math.ceil(ms / DAY) * DAY).split(' ')[0] : timeText(ms);
  return `'${text}${hasZone(time.type) ? 'Z' : ''}'`;
}

// A value of the time column in milliseconds. NaN: it is null, or cannot be charted.
export const readTime = ({ unit }, text) => unit ? Math.floor(parseFloat(text) * unit) : parseTime(text);

function tagConditions({ filters, tags, search }) {
  const valuesOf = tag => filters.filter(([each]) => each === tag).map(([, value]) => quoteText(value));
  return [
    ...[...new Set(filters.map(([tag]) => tag))].map(tag => `${quoteName(tag)} IN (${valuesOf(tag).join(', ')})`),
    ...search && tags.length > 0 ? [`strpos(lower(concat_ws(' · ', ${nameList(tags)})), lower(${quoteText(search)})) > 0`] : [],
  ];
}

function rowConditions(view, range) {
  const { table } = view;
  const limit = (operator, ms) => `${quoteName(table.time.name)} ${operator} ${timeLiteral(table, ms)}`;
  return [...range ? [`${limit('>=', range.from)} AND ${limit('<', range.to)}`] : [], ...tagConditions(view)];
}

// An aggregate reads the table's history only with a lower bound.
const sinceEver = ({ isSeries, isView, time }) =>
  isSeries && !isView && time.type.startsWith('timestamp') ? [`${quoteName(time.name)} >= '-infinity'`] : [];

// One row with the number of lines, and the size of the longest name. Without a range, it also has the first and the last time,
// the newest one before 'end', and the time from which the series of that row has enough steps.
export function surveyQuery(view, range, end) {
  const { table, tags } = view;
  const from = (...more) =>
    `FROM ${tableName(table)} ${whereClause([...range ? [] : sinceEver(table), ...rowConditions(view, range), ...more])}`;
  const lines = tags.length === 0 ? 'SELECT 1 AS lines, 0 AS name_size' : 'SELECT count(*) AS lines, max(size) AS name_size ' +
    `FROM (SELECT octet_length(to_json(${seriesKey(tags)})::text) AS size ${from()} GROUP BY ${nameList(tags)}) AS series`;
  if (range) {
    return lines;
  }
  const time = quoteName(table.time.name);
  const isPast = `${time} < ${timeLiteral(table, end)}`;
  const key = seriesKey(table.keys);
  const isOfNewest = table.keys.length > 0 ? [`${key} = (SELECT ${key} ${from(isPast)} ORDER BY ${time} DESC LIMIT 1)`] : [];
  return `SELECT * FROM (${lines}) AS a, (SELECT min(${time}) AS first, max(${time}) AS last ${from()}) AS b,
(SELECT max(t) AS newest, min(t) AS recent
 FROM (SELECT ${time} AS t ${from(isPast, ...isOfNewest)} ORDER BY 1 DESC LIMIT ${STEPS_WANTED}) AS steps) AS c`;
}

function intervalText(ms) {
  const [length, unit] = [[DAY, 'day'], [HOUR, 'hour'], [MINUTE, 'minute'], [SECOND, 'second'], [1, 'millisecond']]
    .find(([each]) => ms % each === 0);
  return `${ms / length} ${unit}${ms === length ? '' : 's'}`;
}

// Returns the expression of a bucket's start, and the start of the first one. Buckets begin at the zone's midnight,
// as it is at the end of the range.
function bucketOf({ table, zone }, { from, to }, width) {
  const time = quoteName(table.time.name);
  if (table.unit) {
    const seconds = table.unit < SECOND ? `/ ${Math.round(SECOND / table.unit)}.0` : `* ${table.unit / SECOND}.0`;
    return [`to_timestamp(time_bucket(${BigInt(Math.round(width / table.unit))}, ${time}) ${seconds})`, Math.floor(from / width) * width];
  }
  const shift = (to - wallOf(to, zone)) % width;
  const start = WEEK_ORIGIN + shift + Math.floor((from - WEEK_ORIGIN - shift) / width) * width;
  const origin = shift === 0 ? '' : `, timestamptz ${timeLiteral(table, WEEK_ORIGIN + shift)}`;
  const bucket = `time_bucket(${quoteText(intervalText(width))}, ${time}${origin})`;
  return start > YEAR_1 ? [bucket, start] : [`greatest(${bucket}, ${timeLiteral(table, YEAR_1)})`, YEAR_1];
}

// Returns the statement, the width of its buckets, and the start of the first one. Of many lines, it selects the highest.
// The width is a multiple of 'resolution'.
export function chartQuery(view, range, { lines, nameSize }, resolution = 1) {
  const { table, tags } = view;
  const rowsMax = RESULT_SIZE_MAX / (ROW_SIZE + nameSize + 3 * tags.length);
  const finest = table.time.type === 'date' ? DAY : table.unit || 1;
  const bucketsMax = Math.min(BUCKETS_MAX, rowsMax / Math.min(Math.max(lines, 1), LINES_MAX) - 2);
  const step = Math.max(roundStep(range.to - range.from, Math.max(bucketsMax, 1)), finest);
  const bucket = Math.ceil(step / resolution) * resolution;
  const [bucketStart, start] = bucketOf(view, range, bucket);
  const value = view.value === undefined ? null : quoteName(view.value);
  const conditions = rowConditions(view, { from: start, to: range.to });
  const highest = `${seriesKey(tags)} = ANY (ARRAY( -- the ${LINES_MAX} highest series
    SELECT ${seriesKey(tags)} FROM ${tableName(table)} ${whereClause(conditions)}
    GROUP BY ${nameList(tags)} ORDER BY ${value ? `max(${value})` : 'count(*)'} DESC NULLS LAST LIMIT ${LINES_MAX}))`;
  const isText = tag => table.columns.find(({ name }) => name === tag).type === 'text';
  const keys = [`${bucketStart} AS ${quoteName(table.time.name)}`, ...tags.map(tag => quoteName(tag) + (isText(tag) ? '' : '::text'))];
  const places = keys.map((_, i) => i + 1).join(', ');
  const sql = `SELECT ${[...keys, ...value ? ['avg', 'min', 'max'].map(name => `${name}(${value})`) : [], 'count(*)'].join(', ')}
FROM ${tableName(table)}
${whereClause([...conditions, ...lines > LINES_MAX ? [highest] : []], '\n  ')}
GROUP BY ${places} ORDER BY ${places}`;
  return { sql, bucket, start };
}

// 'order' is {name, isDescending}, or null.
export const rowsQuery = (view, range, order) => [
  `SELECT * FROM ${tableName(view.table)}`,
  whereClause(rowConditions(view, range), '\n  '),
  order && `ORDER BY ${quoteName(order.name)}${order.isDescending ? ' DESC' : ''}`,
].filter(Boolean).join('\n');

// The first values of a tag that contain a text, among the series that pass the filters of other tags.
export function valuesQuery(view, tag, text) {
  const conditions = tagConditions({ filters: view.filters.filter(([each]) => each !== tag), tags: [tag], search: text });
  return `SELECT ${quoteName(tag)}::text FROM ${tableName(view.table)}
${whereClause([...sinceEver(view.table), ...conditions, `${quoteName(tag)} IS NOT NULL`])} GROUP BY 1 ORDER BY 1 LIMIT 50`;
}

// A row from a clock that is far ahead would stay the newest one. A time without a zone may be local, and so up to 14 hours ahead.
function untilNow({ time, unit }) {
  const name = quoteName(time.name);
  if (unit) {
    return `${name} <= (extract(epoch FROM now()) * ${Math.round(1000 / unit)})::int8`;
  }
  return `${name} <= now()${hasZone(time.type) ? '' : " + interval '14 hours'"}`;
}

// The subject of alert_form.js, or null. The alert watches the newest value of each series.
export function alertOf(view) {
  const { table, value } = view;
  if (view.show !== 'chart' || value === undefined) {
    return null;
  }
  const tags = table.isSeries && table.keys.length > 0 ? table.keys : view.tags;
  const last = `last(${quoteName(value)}, ${quoteName(table.time.name)})`;
  const queryOf = comparison => [
    `SELECT ${[...tags.map(tag => `${quoteName(tag)}::text`), `${last} AS value`].join(', ')} FROM ${tableName(table)}`,
    whereClause([...tagConditions(view), ...sinceEver(table), untilNow(table), `${quoteName(value)} IS NOT NULL`]),
    `${tags.length > 0 ? `GROUP BY ${nameList(tags)} ` : ''}HAVING ${last} ${comparison}`,
  ].join('\n');
  return { database: table.database, name: `${table.name}_${value}`, queryOf };
}
