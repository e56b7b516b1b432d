// SPDX-License-Identifier: Apache-2.0
// The Writes page: the lost and doubtful records of all nodes, with what to do about them.
import { isAbort, read, recordsOf } from './api.js';
import { blank, byId, element, failure, fill, loading, notice, table, tableRow } from './dom.js';
import { counted, duration, SECOND } from './format.js';

const ACCOUNT = `SELECT datname, relname, max(attname::text) AS attname, outcome, reason, cure, sum(total) AS total,
  string_agg(DISTINCT node, ', ') AS nodes, extract(epoch FROM now() - max(last_seen)) * 1000 AS ms
FROM tidemark_write_account GROUP BY datname, relname, outcome, reason, cure
ORDER BY outcome = 'duplicate', outcome = 'doubtful', max(last_seen) DESC`;
const COLUMNS = [['Table', 'subject'], ['Outcome'], ['Reason'], ['Total', 'number'], ['Last', 'number'], ['Nodes'],
  ['What to do', 'advice']];
const TONES = { lost: 'bad', failed: 'bad', doubtful: 'warn', duplicate: '' };

function subjectOf({ datname, relname, attname }) {
  if (!relname) {
    return [datname, element('span.muted', datname ? ' · unknown table' : 'unknown')];
  }
  return [`${datname}.${relname}`, attname && element('span.muted', ` · ${attname}`)];
}

const rowOf = entry => tableRow(COLUMNS, [
  subjectOf(entry), element(`span.badge.${TONES[entry.outcome]}`, entry.outcome), entry.reason,
  counted(entry.total, entry.outcome === 'failed' ? 'request' : 'record'),
  `${duration(Math.max(Number(entry.ms), SECOND))} ago`, entry.nodes, entry.cure,
]);

export async function show(signal) {
  byId('writes-refresh').onclick = () => show(signal);
  fill(byId('account'), loading('Loading…'));
  try {
    const response = await read(ACCOUNT, { signal });
    const missing = response.notices.map(each => each.message).sort();
    const rows = recordsOf(response).map(rowOf);
    fill(byId('account'), missing.length > 0 && notice('warn', 'Not every node has answered', ...missing),
      rows.length > 0 ? table('Lost and doubtful records', COLUMNS, rows) : blank('No record of your tables is lost or doubtful.'));
  } catch (error) {
    if (!isAbort(error)) {
      fill(byId('account'), failure('The write account is not available', error, () => show(signal)));
    }
  }
}
