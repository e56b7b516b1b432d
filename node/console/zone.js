// SPDX-License-Identifier: Apache-2.0
// The time zone that the user has chosen. A wall time is what the zone's clocks show, counted as if it were UTC.
// The zone null stands for times that have none.
import { HOUR, MINUTE, SECOND, parseTime, timeText } from './format.js';
import { load, save } from './storage.js';

const formats = new Map();

// Throws for a name that the browser does not know.
function formatOf(zone) {
  if (!formats.has(zone)) {
    formats.set(zone, new Intl.DateTimeFormat('en-US', { timeZone: zone, timeZoneName: 'longOffset' }));
  }
  return formats.get(zone);
}

let chosen = load('zone') || 'UTC';

export const currentZone = () => chosen;

export function chooseZone(zone) {
  try {
    formatOf(zone);
  } catch (error) {
    return;
  }
  chosen = zone;
  save('zone', zone);
}

// Browsers list some zones only under their former names.
const allNames = () => [...Intl.supportedValuesOf('timeZone'), 'Asia/Ho_Chi_Minh', 'Asia/Kathmandu', 'Asia/Kolkata', 'Europe/Kyiv'].sort();

export const zoneNames = () =>
  [...new Set(['UTC', Intl.DateTimeFormat().resolvedOptions().timeZone, chosen, ...allNames()])];

// As "+09:00".
const offsetText = (time, zone) => formatOf(zone).format(time).split('GMT')[1] || '+00:00';

function offsetOf(time, zone) {
  if (zone === null || zone === 'UTC') {
    return 0;
  }
  const text = offsetText(time, zone);
  const [hours, minutes, seconds = 0] = text.slice(1).split(':').map(Number);
  return (text[0] === '+' ? 1 : -1) * (hours * HOUR + minutes * MINUTE + seconds * SECOND);
}

export const wallOf = (time, zone) => time + offsetOf(time, zone);
export const timeOfWall = (wall, zone) => wall - offsetOf(wall - offsetOf(wall, zone), zone);
export const wallText = (time, zone) => timeText(wallOf(time, zone));
export const withZone = (text, zone) => zone === null ? text : `${text} ${zone}`;

// A timestamptz of a result in the chosen zone, with all its digits.
export function inChosenZone(text) {
  const [, whole, fraction = '', offset] = /^([^.]*?:\d\d:\d\d)(\.\d+)?([+-].*)$/.exec(text) || [];
  const time = parseTime(whole + offset);
  return Number.isNaN(time) ? text : wallText(time, chosen) + fraction + offsetText(time, chosen).replace(/:00$/, '');
}
