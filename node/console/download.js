// SPDX-License-Identifier: Apache-2.0
// Saves rows as a CSV file.
import { element } from './dom.js';
import { isNumberType } from './format.js';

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

const csvLine = fields => `${fields.join(',')}\r\n`;

export class CsvFile {
  constructor() {
    this.parts = []; // the browser may keep a Blob on the disk
    this.rowCount = 0;
  }

  add({ columns, types, rows }) {
    const head = this.parts.length === 0 ? csvLine(columns.map(csvText)) : '';
    this.parts.push(new Blob([head + rows.map(row => csvLine(row.map((value, i) => csvField(value, types[i])))).join('')]));
    this.rowCount += rows.length;
    return this;
  }

  save(name) {
    const href = URL.createObjectURL(new Blob(this.parts, { type: 'text/csv' }));
    Object.assign(element('a'), { href, download: name }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60000);
  }
}
