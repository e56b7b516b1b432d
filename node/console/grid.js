// SPDX-License-Identifier: Apache-2.0
// A result as a table on the page.
import { blank, button, element, fill, table } from './dom.js';
import { clip, compareNames, count, hasZone, isNumberType, isTimeType, parseTime } from './format.js';
import { inChosenZone } from './zone.js';

const CELLS_PER_STEP = 2000; // a browser takes seconds to lay out 10,000 rows
const CELL_LENGTH_MAX = 2000;

// The order that a state (address.js) asks for, as {place, name, isDescending}, or null. Its key 'sort' counts the columns from 1.
export function orderOf(state, columns) {
  const place = Number(state.get('sort')) - 1;
  return columns[place] === undefined ? null : { place, name: columns[place], isDescending: state.get('order') === 'desc' };
}

const compareTexts = (a, b) => a < b ? -1 : a > b ? 1 : 0;

// Values that are equal as doubles or in milliseconds may still differ in their last digits.
function comparisonOf(type) {
  if (isNumberType(type)) {
    return (a, b) => (a === 'NaN') - (b === 'NaN') || a - b || compareTexts(a, b) * (a < 0 ? -1 : 1);
  }
  return isTimeType(type) ? (a, b) => parseTime(a) - parseTime(b) || compareTexts(a, b) : compareNames;
}

// As in SQL, null is above all values.
export function sorted(result, order) {
  if (!order) {
    return result;
  }
  const compare = comparisonOf(result.types[order.place]);
  const rising = (a, b) => a === null || b === null ? (a === null) - (b === null) : compare(a, b);
  return { ...result, rows: [...result.rows].sort((a, b) => (order.isDescending ? -1 : 1) * rising(a[order.place], b[order.place])) };
}

// A click sorts upwards, a second one downwards, and a third one restores the order of the result.
function makeSortable(heading, place, order, onSort) {
  const direction = order && order.place === place ? order.isDescending ? 'descending' : 'ascending' : 'none';
  const next = { sort: direction === 'descending' ? null : place + 1, order: direction === 'ascending' ? 'desc' : null };
  heading.setAttribute('aria-sort', direction);
  fill(heading, button('sort', [...heading.childNodes], () => onSort(next)));
}

// The rows are in the 'order' already. onSort() gets a patch of the state.
export function showGrid(parent, { columns, types, rows, truncated }, { order, onSort } = {}) {
  const kinds = types.map(type => isNumberType(type) ? 'number' : '');
  const cell = (value, i) => value === null
    ? element(`td.null.${kinds[i]}`, 'null')
    : element(`td.${kinds[i]}`, hasZone(types[i]) ? inChosenZone(value) : clip(value, CELL_LENGTH_MAX));
  const grid = table('Result', columns.map((name, i) => [[name, element('small', types[i])], kinds[i]]), []);
  const body = grid.querySelector('tbody');
  const step = Math.min(200, Math.ceil(CELLS_PER_STEP / columns.length));
  const more = button('quiet.more', '', addRows);

  function addRows() {
    const shown = body.rows.length;
    body.append(...rows.slice(shown, shown + step).map(row => element('tr', row.map(cell))));
    more.hidden = body.rows.length === rows.length;
    fill(more, `Show more (${count(body.rows.length)} of ${count(rows.length)})`);
  }

  addRows();
  grid.append(more);
  if (onSort) {
    grid.querySelectorAll('th').forEach((heading, i) => makeSortable(heading, i, order, onSort));
  }
  const focused = [...parent.querySelectorAll('.sort')].indexOf(document.activeElement);
  const { scrollLeft = 0 } = parent.firstChild || {};
  fill(parent, grid, rows.length === 0 && !truncated && blank('The query returned no rows.'));
  grid.scrollLeft = scrollLeft;
  if (focused >= 0 && focused < columns.length) {
    grid.querySelectorAll('.sort')[focused].focus();
  }
}
