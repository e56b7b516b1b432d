// SPDX-License-Identifier: Apache-2.0
// The Alerts page: the alerts and rules of one database, and the cluster's health. Its state (address.js) has 'database'.
import { stateOf } from './address.js';
import { execute, isAbort, poll, read, readRecords, recordsOf } from './api.js';
import { loadDatabaseNames, quoteName } from './catalog.js';
import { blank, button, byId, element, failure, fill, loading, notice, setOptions, table, tableRow } from './dom.js';
import { SECOND, parseTime } from './format.js';
import { currentZone, wallText } from './zone.js';

const PAUSE_MS = 3 * SECOND;
const TONES = { firing: 'bad', failing: 'bad', pending: 'warn' };
const ALERT_COLUMNS = [['Alert', 'subject'], ['State'], ['Labels', 'advice'], ['Value', 'number'], ['Since'], ['Delivery']];
const RULE_COLUMNS = [['Rule', 'subject'], ['State'], ['Alerts', 'number'], ['Every', 'number'], ['Definition', 'advice'], ['Action']];

const badge = state => element(`span.badge.${TONES[state] || ''}`, state);

const alertRow = ({ name, state, labels, annotations, value, since, delivery, node }) => tableRow(ALERT_COLUMNS, [
  [name, node && element('span.muted', ` · seen by ${node}`)], badge(state),
  [element('div', Object.entries(JSON.parse(labels)).map(pair => pair.join('=')).join(', ')),
    element('div.muted', JSON.parse(annotations).summary)],
  value, wallText(parseTime(since), currentZone()).replace(/\.\d+$/, ''), delivery,
]);

async function toggle({ name, state }, options) {
  try {
    await execute(`ALTER ALERT ${quoteName(name)} ${state === 'paused' ? 'RESUME' : 'PAUSE'}`, options);
    fill(byId('alerts-messages'));
    await refresh(options);
  } catch (error) {
    fill(byId('alerts-messages'), !isAbort(error) && failure('The rule is unchanged', error));
  }
}

const ruleRow = (rule, options) => tableRow(RULE_COLUMNS, [
  [rule.name, element('div.muted', rule.file)], badge(rule.state), rule.alerts, rule.every,
  [element('code', rule.definition.replace(/\s+/g, ' ')), rule.error && notice('bad', '', rule.error)],
  button('', rule.state === 'paused' ? 'Resume' : 'Pause', () => toggle(rule, options)),
]);

// An unchanged list stays, so that a refresh keeps the focus and the selection.
async function showList(id, sql, options, { title, columns, rowOf, empty }) {
  let content;
  try {
    const response = await read(sql, options);
    const rows = recordsOf(response).map(row => rowOf(row, options));
    content = element('div', response.notices.map(each => notice('warn', '', each.message)),
      rows.length > 0 ? table(title, columns, rows) : blank(empty));
  } catch (error) {
    content = error.status === 403 ? blank(error.message) : failure(`${title} are not available`, error);
  }
  if (!options.signal.aborted && !content.isEqualNode(byId(id).firstChild)) {
    fill(byId(id), content);
  }
}

function refresh(options) {
  return Promise.all([
    showList('active-alerts', 'SHOW ALERTS', options,
      { title: 'Alerts', columns: ALERT_COLUMNS, rowOf: alertRow, empty: 'No alert is pending or firing.' }),
    showList('rules', 'SHOW RULES', options,
      { title: 'Rules', columns: RULE_COLUMNS, rowOf: ruleRow, empty: 'No rules yet. Choose Alert above a chart, or run CREATE ALERT.' }),
  ]);
}

async function firstWithRules(databases, signal) {
  for (const database of databases) {
    if ((await readRecords('SHOW RULES', { database, signal }).catch(() => [])).length > 0) {
      return database;
    }
  }
  return databases[0] || 'defaultdb';
}

export async function show(signal, state) {
  fill(byId('alerts-messages'));
  ['active-alerts', 'rules', 'health-alerts'].forEach(id => fill(byId(id), loading('Loading…')));
  // Unlike the other lists, this one needs no leader.
  poll(signal, PAUSE_MS, () => showList('health-alerts', 'SHOW HEALTH ALERTS', { signal },
    { title: 'Health alerts', columns: ALERT_COLUMNS, rowOf: alertRow, empty: 'No node reports a problem.' }));
  const databases = await loadDatabaseNames(signal).catch(() => []);
  const database = state.get('database') || await firstWithRules(databases, signal);
  if (!signal.aborted) {
    setOptions(byId('alerts-database'), [...new Set([...databases, database])].map(name => [name, name]), database);
    byId('alerts-database').onchange = event => location.assign(`#alerts?${stateOf({ database: event.target.value })}`);
    poll(signal, PAUSE_MS, () => refresh({ database, signal }));
  }
}
