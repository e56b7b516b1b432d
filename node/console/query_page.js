// SPDX-License-Identifier: Apache-2.0
// The Query page: connects the tree, the editor, the result and the address.
//
// Its state (address.js) has either the keys of explorer.js, or 'sql', 'database' and perhaps 'plan'.
// Only runEditor() may change data. A link, a reload and a refresh go through read(), so the node refuses their changes.
import { changed, stateOf, writeAddress } from './address.js';
import { execute, isAbort, read } from './api.js';
import { loadDatabases, loadTables } from './catalog.js';
import { button, byId, element, failure, fill, loading, notice, on, otherConsoles, setOptions } from './dom.js';
import { Editor } from './editor.js';
import { explore, viewOf } from './explorer.js';
import { clip, counted, duration } from './format.js';
import { editorGuide, firstRowsGuide } from './guide.js';
import { historyEntries, remember } from './history.js';
import { ResultView } from './result_view.js';
import { load, mayKeep, save } from './storage.js';
import { keepRefreshing } from './time_range.js';
import { showTree } from './tree.js';
import { wallText, withZone } from './zone.js';

const DEFAULT_DATABASE = 'defaultdb';
const UNKNOWN_OUTCOME = 'A change that was being committed may have taken effect.';
// After an option list the node accepts only a query, so the user's text cannot add ANALYZE.
const PLAN_PREFIXES = new Map([['explain', 'EXPLAIN (ANALYZE false) '], ['analyze', 'EXPLAIN (ANALYZE, FORMAT JSON) ']]);
const EXPLAIN_ADVICE = 'Explain takes one query and never runs it. Select the query, or use Run with your own EXPLAIN.';
const STALE_ADVICE = 'To query without a leader, choose "Stale reads". ' +
  'With users, that works only for about 10 s after the node has lost the leader.';

let editor = null; // it needs a visible page, so show() creates it
let resultView = null;
let databases = [];
let database = null; // null: none is chosen yet
let state = stateOf({});
let table = null; // that the state explores
let result = null;
let written = ''; // the last text that the console has put into the editor
let running = null; // {controller, isUsers} of the request in progress

export const hasAlteredUser = () => Boolean(result && result.response) && result.response.commands.includes('ALTER ROLE');
const say = (...messages) => fill(byId('messages'), ...messages);

// --- the tree, the lists and the editor ---

function chooseDatabase(name) {
  database = name;
  const names = [...new Set([...databases.map(each => each.name), name])];
  setOptions(byId('database'), names.map(each => [each, each]), name);
}

function drawTree() {
  const onChoose = chosen => {
    runTable(stateOf({ database: chosen.database, table: chosen.name }), { isStep: true, known: chosen });
    scrollTo(0, 0); // on a phone, the chart is above the tree
  };
  showTree(byId('tree'), databases, { filter: byId('tree-filter').value, chosen: table, onChoose });
}

async function refreshTree() {
  if (databases.length === 0) {
    fill(byId('tree'), loading('Loading tables…'));
  }
  try {
    databases = await loadDatabases();
  } catch (error) {
    fill(byId('tree'), failure('The tables could not be listed', error, refreshTree));
    return;
  }
  const filled = databases.find(each => each.tables.length > 0);
  chooseDatabase(database || (filled ? filled.name : DEFAULT_DATABASE));
  drawTree();
  fill(byId('welcome'), filled ? editorGuide() : firstRowsGuide());
}

function drawHistory() {
  const choices = historyEntries().map((entry, i) => [i, clip(entry.sql.replace(/\s+/g, ' '), 90)]);
  setOptions(byId('history'), [['', 'History'], ...choices], '');
  byId('history').disabled = choices.length === 0;
}

const saveDraft = () => save('draft', { text: mayKeep(editor.text) ? editor.text : '', isWritten: editor.text === written, database });

// With 'keepsEdits', what the user has typed stays.
function writeEditor(text, keepsEdits) {
  if (editor.text !== text && (!keepsEdits || editor.text === written || editor.text === '')) {
    written = text;
    editor.text = text;
  }
}

// --- results ---

function setState(next, isStep) {
  state = changed(next, { stale: String(next) !== '' && byId('stale').checked && 'true' });
  writeAddress('query', state, isStep);
}

function draw() {
  resultView.show(state, result, table && viewOf(table, state));
  byId('welcome').hidden = Boolean(table) || Boolean(result && result.response && result.response.columns.length > 0);
}

function clearResult() {
  result = table = null;
  say();
  if (resultView) {
    draw();
  }
}

const serverNotices = ({ notices = [] }) =>
  notices.map(each => notice(each.severity === 'WARNING' ? 'warn' : '', '', each.message, each.hint));

function showResult(next, ...messages) {
  const { response, elapsedMs } = result = next;
  draw();
  say(...messages, ...!response ? [] : [
    response.columns.length === 0 && notice('good', `Done in ${duration(elapsedMs)}`, clip(response.commands.join(', '), 500)),
    response.truncated && notice('warn', `The result is cut off after ${counted(response.rows.length, 'row')}`,
      response.rows.length === 0 ? 'The first row is larger than 16 MiB. Read it with "tidemark sql".'
        : 'The chart and the sorting have only these rows. The download has all rows, in the order of the query.'),
    response.commands[response.commands.length - 1] === 'SET' && notice('warn', 'The next run forgets SET and USE',
      'Each run has its own session. Run them together with the query, or choose the database from the list.'),
    serverNotices(response)]);
}

function showError(error, isUsers) {
  result = null;
  draw();
  byId('welcome').hidden = true;
  if (isAbort(error)) {
    say(notice('warn', 'Cancelled', isUsers && UNKNOWN_OUTCOME));
    return;
  }
  const completed = error.sqlstate === '40003' ? [] : error.commands || []; // 40003 says itself how far it got
  say(
    notice('bad', error.message, [error.place, error.sqlstate && `SQLSTATE ${error.sqlstate}`].filter(Boolean).join(' · '),
      error.context, error.hint, error.advice, error.status === 0 && otherConsoles(), isUsers && error.status === 0 && UNKNOWN_OUTCOME,
      completed.length > 0 && `Before the error: ${clip(completed.join(', '), 300)}. Row changes without a COMMIT were rolled back.`),
    serverNotices(error));
}

function setRunning(next, isQuiet) {
  running = next;
  if (!next && document.activeElement === byId('cancel')) {
    byId('run').focus();
  }
  byId('cancel').disabled = !next;
  document.querySelector('.workspace').classList.toggle('busy', Boolean(next) && !isQuiet);
}

// Runs task(options) as the page's one request. It replaces the console's own query, but never the user's statement.
async function perform({ isUsers = false, isQuiet = false }, task) {
  if (running && running.isUsers) {
    say(loading('A statement is still running. Wait for it, or cancel it.'));
    return;
  }
  if (running) {
    running.controller.abort();
  }
  const mine = { controller: new AbortController(), isUsers };
  setRunning(mine, isQuiet);
  editor.clearMark();
  if (!isQuiet && (isUsers || byId('chart-card').hidden)) { // a message would move the chart while the user zooms
    say(loading('Running…'));
  }
  try {
    await task({ signal: mine.controller.signal, stale: byId('stale').checked });
  } catch (error) {
    if (error.sqlstate === '57P03' && !byId('stale').checked) {
      error.advice = STALE_ADVICE;
    }
    if (running === mine) {
      showError(error, isUsers);
    }
  }
  if (running === mine) {
    setRunning(null);
  }
}

async function measure(send, sql, options) {
  const began = performance.now();
  const response = await send(sql, options);
  return { sql, options, response, elapsedMs: performance.now() - began };
}

// --- the user's statements ---

// A typed EXPLAIN ANALYZE gets the tree, too.
function statementToRun(wantedPlan) {
  const { sql, start } = editor.statement();
  const [typed = ''] = (!wantedPlan && /^\s*explain\s+analy[sz]e\s+(?=select|with)/i.exec(sql)) || [];
  return { sql: sql.slice(typed.length), start: start + typed.length, plan: typed ? 'analyze' : wantedPlan, whole: sql };
}

// EXPLAIN covers only the first statement of a text, so the buttons refuse a second one.
function runEditor(wantedPlan) {
  const { sql, start, plan, whole } = statementToRun(wantedPlan);
  const prefix = PLAN_PREFIXES.get(plan) || '';
  const text = editor.text;
  if (sql.trim() === '') {
    editor.view.focus();
    return;
  }
  perform({ isUsers: true }, async options => {
    remember(whole, database);
    drawHistory();
    table = null;
    setState(stateOf({}), true);
    try {
      const next = await measure(execute, prefix + sql, { ...options, database, read_only: Boolean(wantedPlan) });
      const isQuery = /^(SELECT \d+|EXPLAIN|SHOW)$/.test(next.response.commands.join()) && next.response.columns.length > 0;
      setState(stateOf(isQuery && mayKeep(sql) ? { database: next.options.database, sql, plan } : {}), false);
      showResult(next);
    } catch (error) {
      if (error.position > prefix.length && editor.text === text) {
        // The position counts characters, and JavaScript counts UTF-16 units.
        const before = [...sql].slice(0, error.position - prefix.length - 1).join('');
        error.place = `At ${editor.markError(start + before.length)}`;
      }
      if (wantedPlan === 'explain' && ['42601', '0A000'].includes(error.sqlstate)) {
        error.advice = EXPLAIN_ADVICE;
      }
      if (wantedPlan === 'analyze' && error.sqlstate === '25006') {
        Object.assign(error, { message: 'Analyze runs only queries', advice: 'To carry out and measure a change, run EXPLAIN ANALYZE.' });
      }
      throw error;
    } finally {
      if (/\b(create|drop|alter|import)\b/i.test(sql)) {
        refreshTree();
      }
    }
  });
}

// --- the statements of links and of the console itself ---

function runLink(next, { keepsEdits, isQuiet }) {
  return perform({ isQuiet }, async options => {
    const name = next.get('database') || DEFAULT_DATABASE;
    table = null;
    setState(next, false);
    if (!isQuiet) {
      chooseDatabase(name);
      writeEditor(next.get('sql'), keepsEdits);
    }
    try {
      showResult(await measure(read, (PLAN_PREFIXES.get(next.get('plan')) || '') + next.get('sql'), { ...options, database: name }));
    } catch (error) {
      if (!['25006', '42601'].includes(error.sqlstate)) {
        throw error;
      }
      clearResult();
      setState(stateOf({}), false);
      say(notice('', 'This statement has not run', 'Only a single query that changes nothing runs by itself.',
        error.sqlstate === '42601' && error.message,
        `It has ${counted(next.get('sql').split('\n').length, 'line')}. Read it to the end, and then choose Run.`));
    }
  });
}

function tableMessages({ response, future }) {
  const { zone, filters, search } = viewOf(table, state);
  return [
    !response && (filters.length > 0 || search ? notice('', 'No row matches the filters and the search')
      : notice('', `The table ${table.name} has no rows`, 'Write rows with INSERT or line protocol, or upload a file.')),
    future && element('div.notice.warn.row', `There are rows in the future, up to ${withZone(wallText(future, zone), zone)}.`,
      button('quiet', 'Show them', () => change({ show: 'rows', range: 'all', from: null, to: null, sort: null }))),
    table.lacksUnit && notice('', 'The time of this table is a number without a unit, so it has no chart',
      "Declare what it counts since 1970, as in ALTER TABLE ... SET (time_unit = 's')."),
  ];
}

// 'known' is the table of the state, if the caller has it.
function runTable(next, { isStep = false, known = null, keepsEdits = false, isQuiet = false }) {
  return perform({ isQuiet }, async options => {
    const name = next.get('database') || DEFAULT_DATABASE;
    table = known;
    setState(next, isStep);
    table = known || (await loadTables(name, options.signal)).find(each => each.name === next.get('table')) || null;
    if (!table) {
      throw new Error(`The database ${name} has no table ${next.get('table')} that you may see.`);
    }
    const began = performance.now();
    const found = await explore(table, next, options);
    if (found.state !== next) {
      setState(changed(state, { range: found.state.get('range') }), false);
    }
    if (!isQuiet) {
      chooseDatabase(name);
    }
    writeEditor(found.sql || editor.text, keepsEdits);
    showResult({ ...found, options: { ...options, database: name }, elapsedMs: performance.now() - began }, tableMessages(found));
  });
}

// Most changes of a table's state need other rows. Those of a statement's state only show its rows differently.
function change(patch) {
  const next = changed(state, patch);
  const keys = Object.keys(patch);
  const isSorting = keys.every(key => ['sort', 'order'].includes(key));
  if (keys.every(key => ['hide', 'refresh'].includes(key))) {
    setState(next, false);
  } else if (table && !(isSorting && viewOf(table, state).show === 'chart')) {
    runTable(next, { isStep: !keys.includes('search'), known: table });
  } else {
    setState(next, false);
    draw();
  }
}

function runState(next, options) {
  return next.has('table') ? runTable(next, options) : runLink(next, options);
}

const runAgain = () => (state.has('table') || state.has('sql')) && !running &&
  runState(state, { known: table, keepsEdits: true, isQuiet: true });

// --- the page ---

function setUp() {
  editor = new Editor(byId('editor'), { databases: () => databases, chosen: () => database, onRun: () => runEditor(null) });
  resultView = new ResultView(change);
  const draft = load('draft');
  if (draft) {
    editor.text = draft.text;
    written = draft.isWritten ? draft.text : '';
    database = draft.database;
  }
  editor.view.on('change', saveDraft);
  on('run', 'click', () => runEditor(null));
  on('explain', 'click', () => runEditor('explain'));
  on('analyze', 'click', () => runEditor('analyze'));
  on('cancel', 'click', () => running.controller.abort());
  on('stale', 'change', () => setState(state, false));
  on('database', 'change', event => {
    chooseDatabase(event.target.value);
    saveDraft();
  });
  on('tree-filter', 'input', drawTree);
  on('tree-refresh', 'click', refreshTree);
  on('history', 'change', event => {
    const entry = historyEntries()[event.target.value];
    if (entry) {
      chooseDatabase(entry.database || DEFAULT_DATABASE);
      editor.text = entry.sql;
    }
  });
  on('history', 'blur', drawHistory);
  drawHistory();
}

export function changeZone() {
  setState(state, false);
  if (table && result && result.lines) { // its buckets begin at midnight
    runAgain();
  } else if (result) {
    draw();
  }
}

// 'isResumed': the user has not followed a link, but has reloaded the page or logged in again.
export function show(signal, wanted, isResumed) {
  if (!editor) {
    setUp();
  }
  editor.view.refresh();
  if (wanted.has('table') || wanted.has('sql')) {
    byId('stale').checked = wanted.has('stale');
    runState(wanted, { keepsEdits: isResumed }).then(() => wanted.has('table') && drawTree());
  } else {
    changeZone();
  }
  refreshTree();
  keepRefreshing(signal, () => state, runAgain);
}
