// SPDX-License-Identifier: Apache-2.0
// The Upload page. The node reads the file, with the code of `tidemark import`: this page only shows what it has found.
import { stateOf } from './address.js';
import { execute, isAbort, request } from './api.js';
import { loadDatabaseNames, quoteName } from './catalog.js';
import { button, byId, codeBlock, element, failure, fill, loading, notice, on, table, tableRow, visible } from './dom.js';
import { CsvFile } from './download.js';
import { count, counted, size } from './format.js';
import { showGrid } from './grid.js';

const FILE_SIZE_MAX = 32 * 1024 * 1024; // of a request
const PREVIEW_SIZE = 2 * 1024 * 1024;
const TAGS_PROPOSED_MAX = 8;
const REFUSALS_SHOWN = 100;
const REFUSAL_COLUMNS = [['Line', 'number'], ['Reason', 'statement']];
const FLAG_ADVICE = 'A flag such as --time-format is the field of that name under "More options".';

const form = byId('upload-form');
let file = null;
let preview = null; // of the file with the present fields; null: there is none
let proposals = null; // pairs of a field and the value that it was given; null: they are still to be made
let work = new AbortController();
let databases = [];

const say = (...messages) => fill(byId('upload-messages'), ...messages);
const field = name => form.elements.namedItem(name);
const namesIn = name => field(name).value.split(',').map(each => each.trim()).filter(Boolean);
const parameters = more => stateOf({ ...Object.fromEntries(new FormData(form)), ...more });

function restart() {
  work.abort();
  work = new AbortController();
  return work.signal;
}

function noteList(notes) {
  const isWarning = note => note.startsWith('warning: ');
  const others = notes.filter(note => !isWarning(note));
  return [
    ...notes.filter(isWarning).map(note => notice('warn', '', note.replace(/^warning: (.)/, (_, first) => first.toUpperCase()))),
    others.length > 0 && element('div.muted', others.map(note => element('p', note))),
  ];
}

function refusalTable({ refused, refusals }) {
  const rows = refusals.map(({ line, reason }) => [line > 0 ? String(line) : null, reason]);
  const save = () => new CsvFile().add({ columns: ['line', 'reason'], types: ['bigint', 'text'], rows }).save('rejected.csv');
  const shown = rows.slice(0, REFUSALS_SHOWN);
  return refused > 0 && element('div.card.refusals',
    element('div.row.head', element('h2', counted(refused, 'rejected row')),
      shown.length < refused && element('span.muted', `the first ${shown.length}`),
      button('end', rows.length < refused ? `Download the first ${count(rows.length)}` : 'Download the list', save)),
    table('Rejected rows', REFUSAL_COLUMNS, shown.map(row => tableRow(REFUSAL_COLUMNS, row))));
}

// --- the preview ---

const mayBeTag = ({ name, role }) => role !== 'array' && !name.includes(',');

function tagSwitch({ name, role }) {
  const box = Object.assign(element('input'), { type: 'checkbox', checked: role === 'tag' });
  box.setAttribute('aria-label', `${visible(name)} is a tag`);
  box.addEventListener('change', () => {
    field('tags').value = [...namesIn('tags').filter(tag => tag !== name), ...box.checked ? [name] : []].join(',');
    showPreview();
  });
  return element('label', box, 'tag');
}

function drawPreview() {
  const { columns, rows, exists, accepted, refused } = preview;
  const names = columns.map(column => column.name);
  const target = `${field('db').value}.${field('table').value}`;
  fill(byId('preview-summary'), `${preview.format.toUpperCase()} · the first ${counted(accepted + refused, 'row')} checked · ` +
    `${exists ? 'adds rows to' : 'creates'} the table ${target}`);
  showGrid(byId('preview-rows'), {
    columns: names,
    types: columns.map(column => column.type),
    rows: rows.map(row => names.map(name => Object.hasOwn(row, name) ? row[name] : null)),
  });
  byId('preview-rows').querySelectorAll('th').forEach((heading, i) => {
    const { role } = columns[i];
    heading.append(role === 'time' || exists || !mayBeTag(columns[i]) ? element('small', role) : tagSwitch(columns[i]));
  });
  fill(byId('preview-notes'), noteList(preview.notes),
    !exists && names.some(name => name.includes(',')) &&
      notice('warn', '', 'A field with a comma in its name cannot be a tag. In CSV, rename it with Names under "More options".'),
    element('p.muted', 'The import checks types and constraints in full, so it may reject further rows.'),
    preview.create_statement && element('details', element('summary', 'The new table'), codeBlock(preview.create_statement)));
  fill(byId('field-names'), names.map(value => Object.assign(element('option'), { value })));
  fill(byId('upload-refusals'), refusalTable(preview));
}

const askForPreview = signal => request(`api/v1/preview?${parameters({ partial: file.size > PREVIEW_SIZE && 'true' })}`,
  { method: 'POST', body: file.slice(0, PREVIEW_SIZE), signal });

// Fills empty fields, and returns whether it has. A new table gets its texts as tags. Without them, the rows of one device
// would replace those of another. JSON has no time unless a field is named.
function propose({ format, columns, exists }) {
  const time = columns.find(({ name, role }) => role === 'value' && /^(ts|time|timestamp|date|datetime)(_field)?$/i.test(name));
  const tags = columns.filter(column => column !== time && column.type === 'text' && mayBeTag(column));
  proposals = Object.entries({
    time: format === 'json' && time && time.name.replace(/_field$/, ''),
    tags: !exists && tags.slice(0, TAGS_PROPOSED_MAX).map(column => column.name).join(','),
  }).filter(([name, value]) => value && field(name).value === '');
  proposals.forEach(([name, value]) => Object.assign(field(name), { value }));
  return proposals.length > 0;
}

function changeField({ target }) {
  if (['db', 'table'].includes(target.name)) { // another table gets its own proposals
    (proposals || []).filter(([name, value]) => field(name).value === value).forEach(([name]) => Object.assign(field(name), { value: '' }));
    proposals = null;
  }
  showPreview();
}

async function showPreview() {
  const signal = restart();
  preview = null;
  byId('upload-start').disabled = true;
  try {
    const found = await askForPreview(signal);
    preview = !proposals && propose(found) ? await askForPreview(signal) : found;
    say();
    drawPreview();
  } catch (error) {
    if (isAbort(error)) {
      return;
    }
    fill(byId('upload-refusals'));
    say(failure('The file cannot be imported', Object.assign(error, { hint: / --\w/.test(error.message) ? FLAG_ADVICE : error.hint })));
    byId('upload-more').open = byId('upload-more').open || error.hint === FLAG_ADVICE;
  }
  byId('preview-card').hidden = !preview;
  byId('upload-start').disabled = !preview || preview.accepted === 0;
}

function chooseFile(chosen) {
  restart();
  const isTooLarge = Boolean(chosen) && chosen.size > FILE_SIZE_MAX;
  file = isTooLarge ? null : chosen;
  byId('preview-card').hidden = true;
  byId('upload-fields').hidden = !file;
  fill(byId('upload-refusals'));
  say(isTooLarge && notice('bad', `The file has ${size(chosen.size)}, and an upload takes ${size(FILE_SIZE_MAX)}`,
    'Compress a CSV file with gzip, or load a file of any size with "tidemark import".'));
  if (file) {
    const database = field('db').value;
    form.reset();
    field('db').value = database || databases[0] || 'defaultdb';
    field('table').value = file.name.replace(/(\.\w+)?(\.gz)?$/, '').toLowerCase().replace(/[^\p{L}\p{N}]+/gu, '_');
    say(loading('Reading the file…'));
    proposals = null;
    showPreview();
  }
}

// --- the import ---

// The node creates the table of a JSON file by itself.
async function createTable(signal) {
  const database = field('db').value;
  if (preview.create_statement) {
    if (!(await loadDatabaseNames(signal)).includes(database)) {
      await execute(`CREATE DATABASE IF NOT EXISTS ${quoteName(database)}`, { signal });
    }
    await execute(preview.create_statement, { database, signal });
  }
}

async function send(signal) {
  const bar = byId('upload-progress');
  const [first, second] = new Uint8Array(await file.slice(0, 2).arrayBuffer());
  const isPacked = preview.format === 'json' && first === 0x1f && second === 0x8b; // the route of CSV unpacks by itself
  bar.removeAttribute('value');
  fill(byId('upload-status'), `Sending ${size(file.size)}…`);
  await createTable(signal);
  return request(`api/v1/${preview.format}?${parameters({ progress: 'true' })}`, {
    method: 'POST',
    headers: isPacked ? { 'Content-Encoding': 'gzip' } : {},
    body: file,
    signal,
    onPiece: ({ bytes_read: bytes, rows_read: rows }) => {
      if (!isPacked) {
        bar.value = bytes / file.size;
      }
      fill(byId('upload-status'), `${counted(rows, 'row')} read`);
    },
  });
}

function setImporting(isImporting) {
  byId('upload-running').hidden = !isImporting;
  byId('upload-start').hidden = isImporting;
  byId('upload-fields').inert = byId('upload-file').disabled = byId('preview-rows').inert = isImporting;
}

async function start() {
  const target = stateOf({ database: field('db').value, table: field('table').value });
  const chart = Object.assign(element('a', 'Show the table'), { href: `#query?${target}` });
  setImporting(true);
  try {
    const report = await send(restart());
    say(notice(report.refused === 0 ? 'good' : report.stored === 0 ? 'bad' : 'warn',
      `${counted(report.stored, 'row')} stored${report.refused > 0 ? `, ${count(report.refused)} rejected` : ''}`, chart),
    preview.format === 'json' && noteList(preview.notes.filter(note => !report.notes.includes(note))),
    noteList(report.notes.filter(note => !preview.notes.includes(note) || note.startsWith('warning: '))));
    fill(byId('upload-refusals'), refusalTable(report));
    byId('preview-card').hidden = byId('upload-fields').hidden = true;
  } catch (error) {
    const isRefused = [400, 401, 403, 404, 413].includes(error.status);
    say(notice('bad', isAbort(error) ? 'Cancelled' : 'The import has failed', !isAbort(error) && error.message, error.hint,
      !isRefused && ['Some rows may be stored. Check that before you import the file again. ', chart]));
  }
  setImporting(false);
  byId('upload-start').disabled = true; // until the next preview, for the table may exist now
  byId('upload-file').value = ''; // so that the same file can be chosen again
}

on('upload-file', 'change', event => chooseFile(event.target.files[0]));
on('upload', 'dragover', event => event.preventDefault());
on('upload', 'drop', event => {
  event.preventDefault();
  if (!byId('upload-file').disabled && event.dataTransfer.files.length > 0) {
    byId('upload-file').files = event.dataTransfer.files;
    chooseFile(event.dataTransfer.files[0]);
  }
});
on('upload-form', 'change', changeField);
on('upload-form', 'submit', event => event.preventDefault());
on('upload-start', 'click', start);
on('upload-cancel', 'click', () => work.abort());
addEventListener('beforeunload', event => byId('upload-running').hidden || event.preventDefault());

// An import goes on while the user looks at other pages.
export async function show(signal) {
  databases = await loadDatabaseNames(signal).catch(() => []); // the preview reports a node that is gone
  fill(byId('database-names'), databases.map(value => Object.assign(element('option'), { value })));
}
