// SPDX-License-Identifier: Apache-2.0
// The result of EXPLAIN (FORMAT JSON) as a tree of steps, each with its rows and its share of the time.
import { element, fill } from './dom.js';
import { count, counted, duration } from './format.js';

const NAMING_KEYS = ['Node Type', 'Relation Name', 'Plans', 'Parent Relationship', 'Subplan Name', 'Plan Rows'];

// Returns the parts of the plan, of which a change with WITH has several. Null: the result is something else.
export function planOf({ columns, types, rows }) {
  const parts = columns.join() === 'QUERY PLAN' && types[0] === 'json' && rows.length === 1 && JSON.parse(rows[0][0]);
  return Array.isArray(parts) && parts.length > 0 && parts.every(part => part && part.Plan) ? parts : null;
}

const childrenOf = step => step.Plans || [];
// A step has the averages of one loop, and its time includes that of its inputs.
const totalOf = (step, key) => (step[key] || 0) * (step['Actual Loops'] || 0);
const timeOf = step => totalOf(step, 'Actual Total Time');
const ownTimeOf = step => Math.max(childrenOf(step).reduce((rest, child) => rest - timeOf(child), timeOf(step)), 0);
const timeText = ms => ms < 1 ? `${ms.toFixed(2)} ms` : duration(ms);
const valueText = value => Array.isArray(value) ? value.join(', ') : typeof value === 'object' ? JSON.stringify(value) : String(value);

function figuresOf(step, wholeMs) {
  const bar = element('i');
  bar.style.width = `${Math.min(100 * ownTimeOf(step) / wholeMs, 100)}%`;
  return element('span.figures',
    element('span.muted', counted(totalOf(step, 'Actual Rows'), 'row'), step['Actual Loops'] > 1 && ` in ${step['Actual Loops']} loops`,
      'Plan Rows' in step && ` (${count(totalOf(step, 'Plan Rows'))} expected)`),
    'Actual Total Time' in step && [
      Object.assign(element('span.time', timeText(ownTimeOf(step))), { title: `${timeText(timeOf(step))} with its inputs` }),
      element('span.bar', bar),
    ]);
}

function stepItem(step, wholeMs) {
  const details = Object.entries(step).filter(([key]) => !NAMING_KEYS.includes(key) && !key.startsWith('Actual '));
  const { 'Subplan Name': part, 'Node Type': type, 'Relation Name': relation } = step;
  const name = [part && `${part}: `, type, relation && ` on ${relation}`];
  return element('li',
    element('div.step', element('strong', name), 'Actual Loops' in step && figuresOf(step, wholeMs)),
    details.map(([key, value]) => element('p.detail', element('span.muted', `${key}: `), valueText(value))),
    childrenOf(step).length > 0 && element('ul', childrenOf(step).map(child => stepItem(child, wholeMs))));
}

export function showPlan(parent, summary, parts) {
  const times = ['Planning', 'Execution'].filter(phase => `${phase} Time` in parts[0])
    .map(phase => `${phase.toLowerCase()} ${timeText(parts[0][`${phase} Time`])}`);
  fill(summary, times.length > 0 && [...times, "a step's time is without that of its inputs"].join(' · '));
  fill(parent, element('ul', parts.map(({ Plan: root }) => stepItem(root, timeOf(root) || 1))));
}
