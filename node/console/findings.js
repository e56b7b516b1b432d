// SPDX-License-Identifier: Apache-2.0
// The list of "tidemark doctor" on the Cluster page. The node has merged and ranked it.
import { element, table, tableRow } from './dom.js';

const COLUMNS = [['Kind'], ['Problem', 'subject'], ['Nodes'], ['What to do', 'advice']];
const TONES = { 'data at risk': 'bad', unavailable: 'bad', 'protection off': 'warn' };

const findingRow = ({ name, category, nodes, summary, cure }) => tableRow(COLUMNS, [
  element(`span.badge.${TONES[category] || ''}`, category), [summary, element('div.muted', name)], nodes.join(', '), cure,
]);

export const findingsCard = ({ findings = [] }) => findings.length > 0 && element('div.card',
  element('div.row.head', element('h2', 'Problems'), element('span.muted', 'the most urgent first')),
  table('Problems', COLUMNS, findings.map(findingRow)));
