// SPDX-License-Identifier: Apache-2.0
// A result as a table on the page, and as a CSV file.
import { blank, button, element, fill, table } from './dom.js';
import { clip, count, isNumberType } from './format.js';

const CELLS_PER_STEP = 2000; // a browser takes seconds to lay out 10,000 rows
const CELL_LENGTH_MAX = 2000;

export function showGrid(parent, { columns, types, rows, truncated }) {
  const kinds = types.map(type => isNumberType(type) ? 'number' : '');
  const cell = (value, i) => value === null
    ? element(`td.null.${kinds[i]}`, 'null')
    : element(`td.${kinds[i]}`, clip(value, CELL_LENGTH_MAX));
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
  fill(parent, grid, rows.length === 0 && !truncated && blank('The query returned no rows.'));
}

// A spreadsheet runs a text that begins like a formula, unless an apostrophe precedes it.
function csvText(text) {
  const isFormula = /^[\t\r\n]|^[\s\p{C}]*[=+\-@＝＋－＠]/u.test(text);
  return `"${isFormula ? "'" : ''}${text.replaceAll('"', '""')}"`;
}

function csvField(value, type) {
  if (value === null) {
    return '';
  }
  return isNumberType(type) && /^-?(\d|Infinity$)/.test(value) ? value : csvText(value);
}

export function downloadCsv({ columns, types, rows }) {
  const lines = [columns.map(csvText), ...rows.map(row => row.map((value, i) => csvField(value, types[i])))];
  const href = URL.createObjectURL(new Blob(lines.map(line => `${line.join(',')}\r\n`), { type: 'text/csv' }));
  Object.assign(element('a'), { href, download: 'result.csv' }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}
