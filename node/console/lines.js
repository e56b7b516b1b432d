// SPDX-License-Identifier: Apache-2.0
// Turns rows into the lines of a chart. A line is {label, points}, with points {x, y} in the order of x.
// A point whose y is null breaks the line. That of a bucket also has its lowest and highest value, and its number of rows.
import { compareNames, isNumberType, isTimeType, parseTime } from './format.js';

export const LINES_MAX = 10;
const SILENT_STEPS = 4; // a weekend with a holiday is no gap in daily values

export const finite = text => Number.isFinite(parseFloat(text)) ? parseFloat(text) : null;
const median = numbers => numbers.sort((a, b) => a - b)[(numbers.length - 1) >> 1];

// Breaks a line where it has no rows for much longer than usual. In buckets of many rows, a single empty one is such a gap.
export function withGaps(points, bucket) {
  const distances = points.slice(1).map((point, i) => point.x - points[i].x).filter(distance => distance > 0);
  const step = median(distances) / median(points.map(point => point.rows || 1));
  return points.flatMap((point, i) => {
    const distance = i > 0 ? point.x - points[i - 1].x : 0;
    const isGap = distance > 1.5 * bucket && distance - bucket > SILENT_STEPS * step;
    return isGap ? [{ x: point.x - distance / 2, y: null }, point] : [point];
  });
}

function groupRows(rows, places) {
  const groups = new Map();
  for (const row of rows) {
    const key = JSON.stringify(places.map(i => row[i]));
    groups.set(key, groups.get(key) || []).get(key).push(row);
  }
  return [...groups.values()];
}

const tagText = value => value === null ? 'null' : value || '(empty)';

const lineOf = (names, points, bucket) => ({
  label: names.join(' · '),
  points: withGaps(points.filter(point => Number.isFinite(point.x)).sort((a, b) => a.x - b.x), bucket),
});

export const hasValues = line => line.points.some(point => point.y !== null);

// The first time column is the x axis. Each number column gives a line for each combination of the
// other columns' values. Returns [] for a result that cannot be drawn.
export function linesOf({ columns, types, rows }) {
  const places = test => types.flatMap((type, i) => test(type) ? [i] : []);
  const [time] = places(isTimeType);
  const values = places(isNumberType);
  const tags = places(type => !isTimeType(type) && !isNumberType(type));
  return groupRows(time === undefined ? [] : rows, tags).flatMap(group => values.map(value => lineOf(
    [...tags.map(i => tagText(group[0][i])), ...(values.length > 1 || tags.length === 0 ? [columns[value]] : [])],
    group.map(row => ({ x: parseTime(row[time]), y: finite(row[value]) })), 0))).filter(hasValues);
}

// For the rows of table_query.js: the time, the tags, and then the mean, minimum, maximum and count, or only the count.
export function bucketLines(rows, { tagCount, bucket, name }) {
  const tags = Array.from({ length: tagCount }, (_, i) => i + 1);
  return groupRows(rows, tags).map(group => lineOf(tagCount > 0 ? tags.map(i => tagText(group[0][i])) : [name], group.map(row => {
    const [y, low, high, rowCount] = row.slice(1 + tagCount).map(finite);
    return { x: parseTime(row[0]), y, low, high, rows: rowCount === undefined ? y : rowCount };
  }), bucket)).filter(hasValues);
}

const peakOf = line => line.points.reduce((peak, { y, high }) => y === null ? peak : Math.max(peak, y, high || -Infinity), -Infinity);

// Returns the lines with the highest peaks among those whose label contains 'search', and how many do contain it.
export function highestLines(lines, search) {
  const found = lines.filter(line => line.label.toLowerCase().includes(search.toLowerCase()));
  const highest = found.map(line => [peakOf(line), line]).sort(([a], [b]) => b - a).slice(0, LINES_MAX).map(([, line]) => line);
  return { lines: highest.sort((a, b) => compareNames(a.label, b.label)), total: found.length };
}
