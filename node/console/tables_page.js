// SPDX-License-Identifier: Apache-2.0
// The Tables page: sizes, retention, series and definitions, and what uses the node's disk.
import { stateOf } from './address.js';
import { isAbort, readRecords } from './api.js';
import { metricCardinality, quotaNote } from './cardinality.js';
import { loadDatabases, quoteName, showTable } from './catalog.js';
import { button, byId, codeBlock, element, expander, failure, fill, loading, table, tableRow } from './dom.js';
import { clip, count, counted, DAY, duration, parseTime, SECOND, size, timeText } from './format.js';
import { firstRowsGuide } from './guide.js';

const COLUMNS = [['Table', 'subject'], ['Rows (estimate)', 'number'], ['Size', 'number'], ['Series', 'number'], ['Widest tag'],
  ['Retention'], ['Lag', 'number'], [element('span.unseen', 'Actions'), 'number']];
const SIZES = 'SELECT relname, n_live_tup, pg_total_relation_size(relid) AS bytes FROM pg_stat_user_tables';
const BUCKETS = `SELECT relname, stored_buckets AS n_live_tup, size_bytes AS bytes, 1000 * extract(epoch FROM lag) AS lag_ms,
  1000 * extract(epoch FROM retention) AS retention_ms, fill_series_done, fill_series_total, omits, gaps
  FROM pg_stat_materialized_views ORDER BY bucket_width`;
const DISK = 'SELECT kind, sum(bytes) AS bytes FROM pg_stat_disk GROUP BY kind ORDER BY 2 DESC, 1';
const DISK_COLUMNS = [['Used by', 'subject'], ['Size', 'number'], ['Share', 'number']];
const DISK_USERS = {
  'table': 'Tables', 'materialized view': 'Materialized views', 'checkpoint overhead': 'Indexes, series and older checkpoints',
  'raft log': 'Raft log', 'local wal': 'Local WAL', 'cache': 'Cache of the object store', 'spill': 'Spill files of queries',
  'exports': 'Exports', 'set aside': 'Data that was set aside', 'other': 'Other files', 'kept checkpoints': 'Kept checkpoints',
};
const KEPT_COLUMNS = [['Checkpoint', 'subject'], ['Time (UTC)'], ['Cause'], ['Relations'], ['Size', 'number'], ['Try the undo']];

async function definition(subject) {
  const [{ create_statement: statement }] = await showTable('CREATE TABLE', subject);
  const tags = subject.isView ? [] : await showTable('CARDINALITY FROM', subject);
  const columns = [['Primary tag'], ['Values', 'number']];
  return element('div.definition', codeBlock(statement),
    tags.length > 0 && table('Primary tags', columns, tags.map(tag => tableRow(columns, [tag.tag_name, count(tag.tag_values)]))));
}

function openChart(subject) {
  location.hash = `query?${stateOf({ database: subject.database, table: subject.name })}`;
}

function retentionOf(subject, sizes) {
  if (sizes && sizes.retention_ms) {
    return sizes.retention_ms % DAY === 0 ? `${sizes.retention_ms / DAY}d` : duration(Number(sizes.retention_ms));
  }
  return subject.retention || element('span.muted', subject.isView && !sizes ? 'view' : 'for ever');
}

// A level of history is named after its table and its width, as in air@1h.
function levelsOf({ name }, tables, sizes) {
  const levels = [...sizes.values()].filter(({ relname }) => relname.replace(/@\w+$/, '') === name && !tables.has(relname));
  const lines = levels.map(level => element('div.muted', `${level.relname.slice(name.length + 1)} history: `, retentionOf({}, level)));
  const { omits, gaps } = levels[levels.length - 1] || sizes.get(name) || {}; // the last level has the gaps of all
  const note = (label, text) => (text ? [Object.assign(element('div.muted', label + clip(text, 60)), { title: text })] : []);
  return [...lines, ...note('omits ', omits), ...note('', gaps)];
}

function lagOf({ lag_ms: lag, fill_series_done: done, fill_series_total: total }) {
  return total ? `filling, ${count(done)} of ${count(total)} series` : lag && duration(Number(lag));
}

// 'series' is only of time-series tables. A plain view has no 'sizes', and a new table may lack both.
function rowsOf(subject, sizes, series) {
  const details = element('tr', Object.assign(element('td'), { colSpan: COLUMNS.length }));
  return [tableRow(COLUMNS, [
    expander('quiet.expander', subject.name, details, () => definition(subject)),
    sizes && count(sizes.n_live_tup),
    sizes && size(Number(sizes.bytes)),
    series && count(series.series),
    series && series.widest_tag && [series.widest_tag, element('span.muted', ` · ${counted(series.tag_values, 'value')}`)],
    [retentionOf(subject, sizes), ...subject.levels],
    sizes && lagOf(sizes),
    button('quiet', subject.isSeries ? 'Chart' : 'Rows', () => openChart(subject)),
  ]), details];
}

async function databaseCard({ name, tables }, cardinality, quotas, signal) {
  const read = query => readRecords(query, { database: name, signal });
  const sizes = new Map([...await read(SIZES), ...await read(BUCKETS)].map(row => [row.relname, row]));
  const retentions = new Map((await read('SHOW TABLES')).map(row => [row.table_name, row.retention]));
  const series = new Map(cardinality.filter(row => row.database_name === name).map(row => [row.table_name, row]));
  const names = new Set(tables.map(each => each.name));
  const bytes = [...sizes.values()].reduce((total, row) => total + Number(row.bytes), 0);
  return element('div.card',
    element('div.row.head', element('h2', name), element('span.muted', `${counted(tables.length, 'table')} · ${size(bytes)}`),
      quotaNote(quotas.find(row => row.database_name === name))),
    table('Tables', COLUMNS, tables.flatMap(each =>
      rowsOf({ ...each, retention: retentions.get(each.name), levels: levelsOf(each, names, sizes) },
        sizes.get(each.name), series.get(each.name)))),
    metricCardinality({ name, tables }));
}

async function showDisk(signal) {
  fill(byId('disk'), loading('Measuring…'));
  try {
    const kinds = await readRecords(DISK, { signal });
    const total = kinds.reduce((sum, each) => sum + Number(each.bytes), 0);
    fill(byId('disk-total'), size(total));
    fill(byId('disk'), table('Disk', DISK_COLUMNS, kinds.map(({ kind, bytes }) => tableRow(DISK_COLUMNS,
      [DISK_USERS[kind] || kind, size(Number(bytes)), `${count(100 * bytes / Math.max(total, 1))} %`]))));
  } catch (error) {
    if (!isAbort(error)) {
      fill(byId('disk'), failure('The disk could not be measured', error));
    }
  }
}

// The list joins unquoted names. A dropped database is not among the known ones, and has the form "name.*".
function splitRelation(text, databases) {
  const database = text.endsWith('.*') ? text.slice(0, -2)
    : databases.filter(name => text.startsWith(`${name}.`)).sort().at(-1) ?? text.split('.')[0];
  return { database, name: text.slice(database.length + 1) };
}

function dryRuns({ id, relations }, databases) {
  const changed = (relations ?? '').split(/, (?=[^,]*\.)/).filter(Boolean).map(text => splitRelation(text, databases));
  const objects = changed.length === 1 && changed[0].name !== '*'
    ? [`TABLE ${quoteName(changed[0].database)}.${quoteName(changed[0].name)}`]
    : [...new Set(changed.map(each => `DATABASE ${quoteName(each.database)}`))];
  return (objects.length > 0 ? objects : ['TABLE name']).map(object => `RESTORE ${object} FROM CHECKPOINT ${id} DRY RUN;`).join('\n');
}

const keptRow = (kept, databases) => tableRow(KEPT_COLUMNS, [String(kept.id),
  kept.time && timeText(Math.floor(parseTime(kept.time) / SECOND) * SECOND),
  kept.cause, clip(kept.relations, 200), size(Number(kept.bytes)), codeBlock(dryRuns(kept, databases))]);

// Only on request, because it needs an admin, and the node logs each refusal.
async function showKept(signal) {
  fill(byId('kept'), loading('Loading checkpoints…'));
  try {
    const kept = (await readRecords('SHOW CHECKPOINTS', { signal })).reverse();
    const databases = (await loadDatabases(signal)).map(each => each.name);
    fill(byId('kept'), kept.length === 0 ? element('p.muted', 'This node keeps no checkpoint.')
      : table('Kept checkpoints', KEPT_COLUMNS, kept.map(each => keptRow(each, databases))));
  } catch (error) {
    if (!isAbort(error)) {
      fill(byId('kept'), failure('The checkpoints could not be listed', error));
    }
  }
}

export async function show(signal) {
  byId('tables-refresh').onclick = () => show(signal);
  byId('kept-show').onclick = () => showKept(signal);
  fill(byId('kept'));
  showDisk(signal);
  fill(byId('databases'), loading('Loading tables…'));
  try {
    const databases = await loadDatabases(signal);
    const cardinality = await readRecords('SHOW CARDINALITY', { signal });
    const quotas = await readRecords('SHOW QUOTAS', { signal });
    const cards = [];
    for (const database of databases.filter(each => each.tables.length > 0)) {
      cards.push(await databaseCard(database, cardinality, quotas, signal));
    }
    fill(byId('databases'), cards.length > 0 ? cards : firstRowsGuide());
  } catch (error) {
    if (!isAbort(error)) {
      fill(byId('databases'), failure('The tables could not be listed', error, () => show(signal)));
    }
  }
}
