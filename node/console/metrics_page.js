// SPDX-License-Identifier: Apache-2.0
// The Metrics page: a PromQL query over a time range. Its state (address.js) has 'database' and 'query'.
// PromQL cannot change anything, so a link runs at once.
import { changed, stateOf, writeAddress } from './address.js';
import { isAbort, request } from './api.js';
import { loadDatabaseNames, quoteText } from './catalog.js';
import { ChartCard } from './chart_card.js';
import { button, byId, codeBlock, element, failure, fill, loading, notice, on, setOptions } from './dom.js';
import { CsvFile } from './download.js';
import { SECOND, counted, duration, roundStep, timeText } from './format.js';
import { orderOf, showGrid, sorted } from './grid.js';
import { finite, hasValues, highestLines, withGaps } from './lines.js';
import { newPromqlEditor } from './promql_editor.js';
import { load, save } from './storage.js';
import { SPANS, keepRefreshing, rangeOf } from './time_range.js';
import { currentZone } from './zone.js';

const STEPS_MAX = 300;
const NAMES_KEPT_MS = 30 * SECOND;
const NAMES_SHOWN = 30;
const NUMBER = 'double precision';

let editor = null;
let card = null;
let state = stateOf({});
let result = null; // {series: [{label, metric, values}], range, step}
let running = new AbortController();
const names = new Map(); // of a path: {time, list}

const say = (...messages) => fill(byId('metrics-messages'), ...messages);
const pathOf = (database, rest) => `prometheus/${encodeURIComponent(database)}/api/v1/${rest}`;

// Completion works without the names that the node does not give.
function listNames(rest, metric, database = byId('metrics-database').value) {
  const path = pathOf(database, metric ? `${rest}?${stateOf({ 'match[]': metric })}` : rest);
  if (!names.has(path) || Date.now() - names.get(path).time > NAMES_KEPT_MS) {
    names.set(path, { time: Date.now(), list: request(path, {}).then(response => response.data, () => []) });
  }
  return names.get(path).list;
}

function labelOf({ __name__: name = '', ...labels }) {
  const pairs = Object.entries(labels).map(([key, value]) => `${key}=${JSON.stringify(value)}`);
  return pairs.length > 0 || !name ? `${name}{${pairs.join(', ')}}` : name;
}

// A legend has little room, so it leaves out the labels that all series share.
function shortLabels(series) {
  const isShared = ([key, value]) => series.length > 1 && series.every(({ metric }) => metric[key] === value);
  return series.map(({ metric }) => labelOf(Object.fromEntries(Object.entries(metric).filter(pair => !isShared(pair)))));
}

// The node leaves out a step without a value, so each missing one is a gap.
const lineOf = (label, values, step) =>
  ({ label, points: withGaps(values.map(([time, value]) => ({ x: time * SECOND, y: finite(value), rows: Infinity })), step) });

function summaryOf({ label, values }) {
  const numbers = values.map(([, value]) => finite(value)).filter(value => value !== null);
  return [label, values[values.length - 1][1], ...[Math.min, Math.max].map(pick => numbers.length > 0 ? String(pick(...numbers)) : null)];
}

function draw() {
  byId('metrics-chart-card').hidden = byId('series-card').hidden = !result;
  byId('metrics-guide').hidden = state.has('query');
  if (!result) {
    return;
  }
  const { series, range, step } = result;
  const lines = shortLabels(series).map((label, i) => lineOf(label, series[i].values, step)).filter(hasValues);
  const queryOf = comparison => `PROMQL ${quoteText(`(${state.get('query')}\n) ${comparison}`)}`;
  const alert = { database: state.get('database'), name: '', queryOf };
  card.show(state, { title: 'Chart', spans: SPANS, range, alert, zone: currentZone(), ...highestLines(lines, state.get('search') || '') });
  const rows = { columns: ['series', 'last', 'min', 'max'], types: ['text', NUMBER, NUMBER, NUMBER], rows: series.map(summaryOf) };
  const order = orderOf(state, rows.columns);
  fill(byId('series-summary'), `${counted(series.length, 'series', 'series')}, in steps of ${duration(step)}`);
  showGrid(byId('series'), sorted(rows, order), { order, onSort: change });
}

function setState(next, isStep) {
  state = next;
  writeAddress('metrics', state, isStep);
}

async function run(next, isStep) {
  running.abort();
  const { signal } = running = new AbortController();
  setState(rangeOf(next) ? next : changed(next, { range: '1h' }), isStep);
  const range = rangeOf(state);
  const step = Math.max(roundStep(range.to - range.from, STEPS_MAX), SECOND);
  const [start, end] = [Math.ceil(range.from / step) * step, range.to].map(time => String(Math.min(time, range.to) / SECOND));
  say(!result && loading('Running…'));
  try {
    const body = stateOf({ query: state.get('query'), start, end, step: step / SECOND });
    const path = pathOf(state.get('database'), 'query_range');
    const { data, warnings = [], infos = [] } = await request(path, { method: 'POST', body, signal });
    const floats = data.result.filter(each => each.values);
    result = { range, step, series: floats.map(({ metric, values }) => ({ label: labelOf(metric), metric, values })) };
    say(warnings.map(warning => notice('warn', '', warning)), infos.map(info => notice('', '', info)),
      data.result.some(each => each.histograms) && notice('warn', 'Native histograms are not drawn',
        'Chart a number of them, as with histogram_quantile(0.9, ...) or histogram_count(...).'));
  } catch (error) {
    if (isAbort(error)) {
      return;
    }
    result = result && { range, step, series: [] }; // the picker stays, because another range may help
    say(failure('The query has failed', error));
  }
  draw();
}

function change(patch) {
  const next = changed(state, patch);
  if ('range' in patch) {
    run(next, true);
  } else {
    setState(next, false);
    if (!('hide' in patch)) {
      draw();
    }
  }
}

function runEditor() {
  editor.closeHint();
  if (editor.getValue().trim() !== '') {
    run(changed(state, { database: byId('metrics-database').value, query: editor.getValue(), hide: null, search: null }), true);
  }
}

function download() {
  const rows = result.series.flatMap(({ label, values }) => values.map(([time, value]) => [`${timeText(time * SECOND)}+00`, label, value]));
  new CsvFile().add({ columns: ['time', 'series', 'value'], types: ['text', 'text', NUMBER], rows }).save('metrics.csv');
}

async function showGuide() {
  const database = byId('metrics-database').value;
  const all = await listNames('label/__name__/values');
  const choose = name => () => {
    editor.setValue(/^[a-zA-Z_:][\w:]*$/.test(name) ? name : `{__name__=${JSON.stringify(name)}}`);
    runEditor();
  };
  fill(byId('metrics-guide'), element('div.card.guide', all.length > 0 ? [
    element('h2', 'Choose a metric, or write a query'),
    element('div.row', all.slice(0, NAMES_SHOWN).map(name => button('', name, choose(name)))),
    element('p.muted', `The database has ${counted(all.length, 'metric')}. Ctrl+Space completes a metric, a label or its value.`),
  ] : [
    element('h2', `The database ${database} has no metrics`),
    element('p', 'Choose another database, or let Prometheus write to this one:'),
    codeBlock(`remote_write:\n  - url: ${new URL(`../${pathOf(database, 'write')}`, location.href)}`),
  ]));
}

// Without a wish, it chooses the first database that has metrics.
async function listDatabases(signal, wanted) {
  const databases = await loadDatabaseNames(signal);
  let chosen = wanted;
  for (const database of databases) {
    chosen = chosen || ((await listNames('label/__name__/values', null, database)).length > 0 ? database : null);
  }
  chosen = chosen || databases[0] || 'defaultdb';
  setOptions(byId('metrics-database'), [...new Set([...databases, chosen])].map(name => [name, name]), chosen);
  await showGuide();
}

function setUp() {
  editor = newPromqlEditor(byId('metrics-editor'), { list: listNames, onRun: runEditor });
  editor.setValue(load('promql') || '');
  editor.on('change', () => save('promql', editor.getValue()));
  card = new ChartCard('metrics-chart', change);
  on('metrics-run', 'click', runEditor);
  on('metrics-database', 'change', showGuide);
  on('series-download', 'click', download);
}

export function changeZone() {
  setState(state, false);
  draw();
}

export function show(signal, wanted, isResumed) {
  if (!editor) {
    setUp();
  }
  editor.refresh();
  if (wanted.has('query') && wanted.has('database')) {
    if (!isResumed || editor.getValue() === '') {
      editor.setValue(wanted.get('query'));
    }
    setOptions(byId('metrics-database'), [[wanted.get('database'), wanted.get('database')]], wanted.get('database'));
    run(wanted, false);
  } else {
    changeZone();
  }
  listDatabases(signal, byId('metrics-database').value)
    .catch(error => isAbort(error) || say(failure('The metrics are not available', error)));
  keepRefreshing(signal, () => state, () => state.has('query') && run(state, false));
}
