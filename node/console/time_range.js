// SPDX-License-Identifier: Apache-2.0
// The time range and the refresh of a state (address.js). 'range' names a span up to now, or 'from' and 'to' give the ends.
import { now, poll } from './api.js';
import { DAY, HOUR, MINUTE, SECOND } from './format.js';

// Triples of a name, a label and a span.
export const SPANS = [
  ['5m', 'Last 5 minutes', 5 * MINUTE], ['15m', 'Last 15 minutes', 15 * MINUTE], ['1h', 'Last hour', HOUR],
  ['6h', 'Last 6 hours', 6 * HOUR], ['24h', 'Last 24 hours', DAY], ['7d', 'Last 7 days', 7 * DAY],
  ['30d', 'Last 30 days', 30 * DAY], ['1y', 'Last year', 365 * DAY],
];
export const PAUSES = [['5s', 'Every 5 s', 5 * SECOND], ['30s', 'Every 30 s', 30 * SECOND], ['5m', 'Every 5 min', 5 * MINUTE]];

const lengthOf = (list, name) => (list.find(([each]) => each === name) || [])[2];

export const endOfNow = () => (Math.floor(now() / SECOND) + 1) * SECOND;

// Returns {from, to}, or null if the range depends on the rows.
export function rangeOf(state) {
  const [from, to] = ['from', 'to'].map(key => Date.parse(state.get(key)));
  if (from < to) {
    return { from, to };
  }
  const span = lengthOf(SPANS, state.get('range'));
  const end = endOfNow();
  return span ? { from: end - span, to: end } : null;
}

// A patch of a state.
export const fixedRange = ({ from, to }) => ({ range: null, from: new Date(from).toISOString(), to: new Date(to).toISOString() });

// Calls 'step' as often as the present state asks for, until the signal aborts.
export function keepRefreshing(signal, currentState, step) {
  let last = Date.now();
  poll(signal, SECOND / 2, async () => {
    const pause = lengthOf(PAUSES, currentState().get('refresh'));
    if (pause && Date.now() - last >= pause) {
      await step();
      last = Date.now();
    }
  });
}
