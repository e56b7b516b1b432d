// SPDX-License-Identifier: Apache-2.0
// The ticks of a time axis. They fall on the round hours, days, months and years of a zone's calendar.
import { DAY, HOUR, MINUTE, SECOND, WEEK_ORIGIN, roundStep, timeText } from './format.js';
import { timeOfWall, wallOf } from './zone.js';

const MONTH = 30.44 * DAY;
const MONTH_STEPS = [1, 2, 3, 6, ...[1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000].map(years => 12 * years)];

function monthTicks(min, max, step, zone) {
  const first = new Date(wallOf(min, zone));
  const ticks = [];
  for (let month = Math.floor((12 * first.getUTCFullYear() + first.getUTCMonth()) / step) * step; ; month += step) {
    const wall = new Date(0).setUTCFullYear(0, month, 1);
    const value = timeOfWall(wall, zone);
    if (!(value <= max)) {
      return ticks;
    }
    ticks.push({ value, text: timeText(wall).replace(step < 12 ? /-01 .*/ : /-01-01 .*/, '') });
  }
}

// Steps of up to an hour count real time, so that an hour which a clock change repeats has its ticks twice.
function fixedTicks(min, max, step, zone) {
  let wall = WEEK_ORIGIN + Math.floor((wallOf(min, zone) - WEEK_ORIGIN) / step) * step;
  let value = step <= HOUR ? min + (wall - wallOf(min, zone)) : timeOfWall(wall, zone);
  const ticks = [];
  while (value <= max) {
    const [date, time] = new Date(wallOf(value, zone)).toISOString().split('T');
    const isDay = step >= DAY || time.startsWith('00:00:00.000');
    ticks.push({ value, text: isDay ? date : time.slice(0, step >= MINUTE ? 5 : step >= SECOND ? 8 : 12) });
    wall += step;
    value = step <= HOUR ? value + step : timeOfWall(wall, zone);
  }
  return ticks;
}

// Returns about 'count' ticks or fewer, as {value, text}.
export function timeTicks(min, max, count, zone) {
  const step = roundStep(max - min, count);
  const months = MONTH_STEPS.find(each => (max - min) / (each * MONTH) <= count) || MONTH_STEPS[MONTH_STEPS.length - 1];
  const ticks = step <= 14 * DAY ? fixedTicks(min, max, step, zone) : monthTicks(min, max, months, zone);
  return ticks.filter(tick => tick.value >= min);
}
