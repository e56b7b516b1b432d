// SPDX-License-Identifier: Apache-2.0
// The Activity page: the connections and the statements of all nodes.
import { execute, isAbort, poll, read, readRecords, recordsOf } from './api.js';
import { quoteText } from './catalog.js';
import { announce, blank, button, byId, element, failure, fill, loading, notice, table, tableRow } from './dom.js';
import { SECOND, clip, count, duration } from './format.js';

const CONNECTIONS = `SELECT node, pid, usename, datname, application_name, client_addr, state, query, query_start,
  extract(epoch FROM now() - state_change) * 1000 AS ms
FROM pg_stat_cluster_activity WHERE pid <> pg_backend_pid() ORDER BY node, pid`;
const STATEMENTS = `SELECT query, usename, string_agg(DISTINCT node, ', ') AS nodes, sum(calls) AS calls, sum(total_time) AS total_time,
  sum(total_time) / sum(calls) AS mean_time, sum(rows) AS rows
FROM pg_stat_cluster_statements GROUP BY query, usename ORDER BY total_time DESC LIMIT 100`;
const STATEMENTS_SHOWN = 20;
const PATIENCE_MS = 2 * SECOND;

// The page's own queries as pg_stat_statements lists them: on one line, with parameters for constants.
const OWN_STATEMENTS = new Set([CONNECTIONS, STATEMENTS].map(sql => {
  let parameter = 0;
  return sql.replace(/\s+/g, ' ').replace(/'[^']*'|\b\d+\b/g, () => `$${++parameter}`);
}));

const CONNECTION_COLUMNS = [['Node'], ['PID', 'number'], ['User'], ['Database'], ['Client'], ['State'], ['For', 'number'],
  ['Statement', 'statement'], [element('span.unseen', 'Actions')]];
const STATEMENT_COLUMNS = [['Statement', 'statement'], ['User'], ['Nodes'], ['Calls', 'number'], ['Total', 'number'],
  ['Mean', 'number'], ['Rows', 'number']];
const TIME_CELL = 6;

let rowsByKey = new Map();

const oneLine = sql => clip((sql || '').replace(/[ \t\n]+/g, ' '), 400);

// The connection may have begun another statement since the page was drawn.
async function cancel(connection, control) {
  control.disabled = true;
  try {
    await execute(`SELECT pg_cancel_backend(pid) FROM pg_stat_cluster_activity
WHERE pid = ${Number(connection.pid)} AND query_start::text = ${quoteText(connection.query_start)}`, { stale: true, read_only: true });
  } catch (error) {
    control.replaceWith(failure('Not cancelled', error));
  }
}

function connectionRow(connection) {
  const isActive = connection.state === 'active';
  const tone = isActive ? 'accent' : connection.state === 'idle' ? '' : 'warn';
  return tableRow(CONNECTION_COLUMNS, [
    connection.node, connection.pid, connection.usename, connection.datname,
    [connection.client_addr, element('span.muted', ` ${connection.application_name || ''}`)],
    element(`span.badge.${tone}`, connection.state), '', oneLine(connection.query),
    isActive && connection.query_start && button('danger', 'Cancel', event => cancel(connection, event.currentTarget)),
  ]);
}

// Puts the rows into the parent's table. Rows that stay are not moved, so they keep the focus.
function updateTable(parent, columns, rows, emptyText) {
  if (rows.length === 0) {
    fill(parent, blank(emptyText));
    return;
  }
  const body = parent.querySelector('tbody') || fill(parent, table(parent.id, columns, [])).querySelector('tbody');
  const wanted = new Set(rows);
  [...body.rows].filter(row => !wanted.has(row)).forEach(row => row.remove());
  rows.forEach((row, i) => body.rows[i] === row || body.insertBefore(row, body.rows[i] || null));
}

function drawConnections(response) {
  const missing = response.notices.map(each => each.message).sort();
  announce(byId('missing-nodes'), missing.length > 0 && notice('warn', 'Not every node has answered', ...missing));
  rowsByKey = new Map(recordsOf(response).map(connection => {
    const key = [connection.pid, connection.state, connection.query_start].join();
    const row = rowsByKey.get(key) || connectionRow(connection);
    fill(row.cells[TIME_CELL], duration(Math.max(Number(connection.ms), 0)));
    return [key, row];
  }));
  updateTable(byId('connections'), CONNECTION_COLUMNS, [...rowsByKey.values()],
    'No other SQL client is connected.');
}

function drawStatements(all) {
  const statements = all.filter(each => !OWN_STATEMENTS.has(each.query)).slice(0, STATEMENTS_SHOWN);
  updateTable(byId('statements'), STATEMENT_COLUMNS, statements.map(each => tableRow(STATEMENT_COLUMNS, [
    oneLine(each.query), each.usename, each.nodes, count(each.calls), duration(Number(each.total_time)),
    duration(Number(each.mean_time)), count(each.rows),
  ])), 'No statement has run yet.');
}

// 'error' is null when the node answers again.
function showFailure(error) {
  announce(byId('activity-messages'), error && failure('The activity is not available', error));
  for (const card of byId('activity').querySelectorAll('.card')) {
    card.hidden = Boolean(error);
  }
}

function showWaiting() {
  announce(byId('activity-messages'), notice('warn', 'Waiting for the node',
    'A node runs at most 8 SQL requests of a user over HTTP at a time, and this page waits for its turn behind them.',
    'The SQL port has no such queue. With "tidemark sql" or psql, run SELECT pid, query FROM pg_stat_activity, ' +
    'and then SELECT pg_cancel_backend(pid) with the pid of the statement to stop.'));
}

async function refresh(signal) {
  const timer = setTimeout(showWaiting, PATIENCE_MS);
  try {
    drawConnections(await read(CONNECTIONS, { signal }));
    drawStatements(await readRecords(STATEMENTS, { signal }));
    showFailure(null);
  } catch (error) {
    if (!isAbort(error)) {
      showFailure(error);
    }
  } finally {
    clearTimeout(timer);
  }
}

export function show(signal) {
  showFailure(null);
  for (const id of ['connections', 'statements']) {
    fill(byId(id), loading('Loading…'));
  }
  poll(signal, 2 * SECOND, () => refresh(signal));
}
