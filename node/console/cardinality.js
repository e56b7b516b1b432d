// SPDX-License-Identifier: Apache-2.0
// The quotas of a database, and its series by metric and label, for the Tables page.
import { readRecords } from './api.js';
import { quoteText } from './catalog.js';
import { element, expander, table, tableRow } from './dom.js';
import { count } from './format.js';

const SHOWN_MAX = 50;
const METRICS = [['Metric', 'subject'], ['Active series', 'number']];
const LABELS = [['Label', 'subject'], ['Values', 'number'], ['Active series', 'number']];

const largest = (title, columns, records, rowsOf) => element('div', table(title, columns, records.slice(0, SHOWN_MAX).flatMap(rowsOf)),
  records.length > SHOWN_MAX && element('p.muted', `These are the largest ${SHOWN_MAX}. SHOW CARDINALITY lists all.`));

async function labels(database, metric) {
  const records = await readRecords(`SHOW CARDINALITY BY LABEL${metric ? ` FOR ${quoteText(metric)}` : ''}`, { database });
  return largest('Labels', LABELS, records, row => [tableRow(LABELS, [row.label_name, count(row.label_values), count(row.series)])]);
}

async function metrics(database) {
  return largest('Metrics', METRICS, await readRecords('SHOW CARDINALITY BY METRIC', { database }), ({ metric_name: name, series }) => {
    const details = element('tr', Object.assign(element('td'), { colSpan: METRICS.length }));
    return [tableRow(METRICS, [expander('quiet.expander', name, details, () => labels(database, name)), count(series)]), details];
  });
}

// Counting visits all series, so it waits for a click.
export function metricCardinality({ name, tables }) {
  if (!tables.some(each => ['samples', 'histograms'].includes(each.name) && each.keys.includes('__name__'))) {
    return false;
  }
  const details = element('div');
  const load = async () => element('div.definition', await metrics(name), await labels(name));
  return element('div.cardinality', expander('quiet.expander', 'Series by metric and label', details, load), details);
}

// 'row' is from SHOW QUOTAS, which has none for a user with rights only on single tables.
export function quotaNote(row = {}) {
  const uses = ['tables', 'columns', 'series'].filter(what => row[`max_${what}`])
    .map(what => `${count(row[what])} of ${count(row[`max_${what}`])} ${what}`);
  return uses.length > 0 && element('span.muted.quotas', `Quotas: ${uses.join(', ')}`);
}
