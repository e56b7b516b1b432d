// SPDX-License-Identifier: Apache-2.0
// Numbers and times as text, and back. Times are milliseconds since 1970.

export const SECOND = 1000, MINUTE = 60 * SECOND, HOUR = 60 * MINUTE, DAY = 24 * HOUR;
export const WEEK_ORIGIN = Date.UTC(2000, 0, 3); // a Monday, from which time_bucket() counts too

export const isNumberType = type => /^(smallint|integer|bigint|real|double precision|numeric)$/.test(type);
export const isTimeType = type => /^(timestamp.* zone|date)$/.test(type);
export const hasZone = type => type === 'timestamp with time zone';

export const count = number => Math.round(Number(number)).toLocaleString('en-US');
export const counted = (number, one, many = `${one}s`) => `${count(number)} ${Number(number) === 1 ? one : many}`;

const withUnit = (number, unit) => `${number.toFixed(number < 10 && number % 1 ? 1 : 0)} ${unit}`;

export function size(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), units.length - 1);
  return withUnit(bytes / 1024 ** power, units[power]);
}

export function duration(ms) {
  const [length, unit] = [[DAY, 'd'], [HOUR, 'h'], [MINUTE, 'min'], [SECOND, 's']].find(([each]) => ms >= each) || [1, 'ms'];
  return withUnit(ms / length, unit);
}

export const compareNames = new Intl.Collator('en', { numeric: true }).compare;

export const clip = (text, length) => text.length > length ? `${text.slice(0, length)}…` : text;

// Reads PostgreSQL's ISO format. Anything else, such as infinity, gives NaN.
export function parseTime(text) {
  const parts = /^(\d{4}-\d\d-\d\d)(?: ([\d:.]+))?(?:([+-]\d\d)(:\d\d)?)?$/.exec(text);
  return parts ? Date.parse(`${parts[1]}T${parts[2] || '00:00'}${parts[3] || '+00'}${parts[4] || ':00'}`) : NaN;
}

export const timeText = ms => new Date(ms).toISOString().replace(/^\+0/, '').replace('T', ' ').replace(/(\.000)?Z$/, '');

const STEPS = [
  ...[1, 2, 5, 10, 20, 50, 100, 200, 500],
  ...[SECOND, MINUTE].flatMap(unit => [1, 2, 5, 10, 15, 30].map(n => n * unit)),
  ...[1, 2, 3, 6, 12].map(n => n * HOUR),
  ...[1, 2, 7, 14, 30, 90, 180, 365, 730, 1825, 3650, 36500].map(n => n * DAY),
];

// The smallest round interval that cuts 'span' into at most 'parts' pieces.
export const roundStep = (span, parts) => STEPS.find(step => span / step <= parts) || STEPS[STEPS.length - 1];
