// SPDX-License-Identifier: Apache-2.0
// Explores a table without SQL: turns a state (address.js) into a few queries, and their rows into a result.
//
//   table, database   what is explored         value, by    the charted column, and 'series', 'all' or 'tag.NAME' for its lines
//   show              'chart' or 'rows'        tag.NAME     a value of a tag; it may repeat
//   range, from, to   see time_range.js; without them, the newest rows
import { changed } from './address.js';
import { read, recordsOf } from './api.js';
import { HOUR, MINUTE, compareNames, hasZone, isNumberType } from './format.js';
import { orderOf } from './grid.js';
import { bucketLines } from './lines.js';
import { resolutionsOf } from './resolution.js';
import { chartQuery, readTime, rowsQuery, surveyQuery } from './table_query.js';
import { SPANS, endOfNow, rangeOf } from './time_range.js';
import { currentZone, wallOf } from './zone.js';

export const ROWS_LISTED = 1000;
const CLOCK_SKEW = 5 * MINUTE; // rows up to so far ahead are not worth a warning

export const valuesOf = table => table.columns
  .filter(column => column !== table.time && isNumberType(column.type) && !table.tags.includes(column.name)).map(column => column.name);

// Triples of a name, a label and the tags. The first one is the default.
export function groupingsOf({ keys, tags, isSeries }) {
  const all = ['all', 'all together', []];
  const byTag = tags.map(tag => [`tag.${tag}`, `by ${tag}`, [tag]]);
  const bySeries = keys.length > 1 ? [['series', 'by series', keys]] : [];
  return isSeries && keys.length > 0 ? [...bySeries, ...byTag, all] : [all, ...byTag];
}

export function spansOf(table) {
  const [newest, all] = [['newest', 'Newest'], ['all', 'All time']];
  return !table.time ? null : table.isSeries ? [newest, ...SPANS, all] : [all, newest, ...SPANS];
}

// The view of table_query.js, with the names of the chosen 'grouping' and of what to 'show'.
export function viewOf(table, state) {
  const groupings = groupingsOf(table);
  const [grouping, , tags] = groupings.find(([name]) => name === state.get('by')) || groupings[0];
  const values = valuesOf(table);
  const wanted = state.get('show') || (table.isSeries ? 'chart' : 'rows');
  return {
    table, grouping, tags,
    show: table.time && wanted === 'chart' ? 'chart' : 'rows',
    value: values.includes(state.get('value')) ? state.get('value') : values[0],
    filters: [...state].filter(([key]) => key.startsWith('tag.')).map(([key, value]) => [key.slice(4), value]),
    search: state.get('search') || '',
    zone: table.time && (table.unit || hasZone(table.time.type)) ? currentZone() : null,
  };
}

const around = (from, to) => to - from > 1 ? { from, to } : { from: from - MINUTE, to: to + MINUTE };

// Returns the range of the newest rows, and its name if it ends now. Rows with a wrong clock in the future do not count.
function newestRange({ first, last, newest, recent }, end) {
  if (Number.isNaN(newest)) {
    return { range: around(first, last + 1) };
  }
  const [name, , span] = SPANS.find(([, , each]) => each >= Math.max(newest - recent, HOUR)) || [null, null, 1.1 * (newest - recent)];
  return name && end - newest < span ? { name, range: { from: end - span, to: end } }
    : { range: around(Math.max(first, Math.floor(newest + 1 - span)), newest + 1) };
}

// Returns {lines, nameSize, range}, and perhaps the range's 'name' and the last time in the 'future'. Without rows, the range is null.
async function survey(view, range, wantsAll, options) {
  const end = view.zone === null ? wallOf(endOfNow(), currentZone()) : endOfNow();
  const [row] = view.tags.length === 0 && range ? [{ lines: 1 }] : recordsOf(await read(surveyQuery(view, range, end), options));
  const counts = { lines: Number(row.lines), nameSize: Number(row.name_size || 0) };
  if (range || row.last === null) {
    return { ...counts, range };
  }
  const times = Object.fromEntries(['first', 'last', 'newest', 'recent'].map(key => [key, readTime(view.table, row[key])]));
  const found = wantsAll ? { range: around(times.first, times.last + 1) } : newestRange(times, end);
  if (!(Math.abs(found.range.from) < 8e15 && Math.abs(found.range.to) < 8e15)) {
    throw new Error(`The times of this table, from ${row.first} to ${row.last}, cannot be charted. Choose a range.`);
  }
  return { ...counts, ...found, future: times.last > end + CLOCK_SKEW ? times.last : null };
}

// Times without a zone are taken for those of the chosen zone's clocks.
function askedRange(view, state) {
  const range = view.table.time ? rangeOf(state) : null;
  const shift = range && view.zone === null && !state.has('from') ? wallOf(range.to, currentZone()) - range.to : 0;
  return range && { from: range.from + shift, to: range.to + shift };
}

// Reads again if the buckets would cut those of the table's history.
async function readChart(view, found, options, resolution = 1) {
  const chart = chartQuery(view, found.range, found, resolution);
  const response = await read(chart.sql, options);
  const widest = Math.max(1, ...resolutionsOf(response).map(each => each.width));
  return chart.bucket % widest === 0 || widest <= resolution ? { ...chart, response } : readChart(view, found, options, widest);
}

// Returns {state, sql, response, range}. The state names the range if that ends now. The response is null if there are no rows at all.
// A chart adds {lines, total, start}, and rows add 'allRows', the statement without its limit.
export async function explore(table, state, request) {
  const options = { ...request, database: table.database };
  const view = viewOf(table, state);
  const asked = askedRange(view, state);
  const wantsAll = !table.time || (state.get('range') || spansOf(table)[0][0]) === 'all';
  const found = view.show === 'rows' && (asked || wantsAll) ? { range: asked } : await survey(view, asked, wantsAll, options);
  const result = { range: found.range, future: found.future, state: found.name ? changed(state, { range: found.name }) : state };
  if (view.show === 'rows') {
    const order = orderOf(state, table.columns.map(column => column.name)) ||
      (table.isSeries ? { name: table.time.name, isDescending: true } : null);
    const allRows = rowsQuery(view, found.range, order);
    const sql = `${allRows}\nLIMIT ${ROWS_LISTED}`;
    return { ...result, sql, allRows, response: await read(sql, options) };
  }
  if (!found.range) {
    return { ...result, response: null };
  }
  const { sql, bucket, start, response } = await readChart(view, found, options);
  const lines = bucketLines(response.rows, { tagCount: view.tags.length, bucket, name: view.value || 'rows' });
  return { ...result, sql, response, start, total: found.lines, lines: lines.sort((a, b) => compareNames(a.label, b.label)) };
}
