// SPDX-License-Identifier: Apache-2.0
// The form of a chart that makes a threshold alert. It shows the statement before the user runs it.
import { stateOf } from './address.js';
import { execute, readRecords } from './api.js';
import { quoteName } from './catalog.js';
import { codeBlock, element, failure, fill, notice, setOptions } from './dom.js';

export class AlertForm {
  // 'parts' are those of a ChartCard.
  constructor(parts) {
    this.parts = parts;
    this.key = null;
    parts.alert.addEventListener('click', () => this.toggle());
    ['input', 'change'].forEach(type => parts.rule.addEventListener(type, () => this.preview()));
    parts.rule.addEventListener('submit', event => {
      event.preventDefault();
      this.create();
    });
  }

  // 'subject' is {database, name, queryOf(comparison)}, or null if the chart cannot have an alert.
  show(subject) {
    const key = subject && subject.database + subject.queryOf('');
    if (key !== this.key) {
      this.parts.rule.hidden = true;
      fill(this.parts.outcome);
    }
    Object.assign(this, { subject, key });
    this.parts.alert.hidden = !subject;
  }

  async toggle() {
    const { rule, name, receiver, threshold } = this.parts;
    rule.hidden = !rule.hidden;
    name.value = this.subject.name;
    threshold.focus();
    const names = new Set((await readRecords('SHOW RECEIVERS', {}).catch(() => [])).map(row => row.name));
    setOptions(receiver, [...[...names].map(each => [each, each]), ['', 'nobody']], [...names][0] || '');
    this.preview();
  }

  statement() {
    const { name, wait, receiver, side, threshold } = this.parts;
    return `CREATE ALERT ${quoteName(name.value)} FOR ${wait.value}${receiver.value && ` NOTIFY ${quoteName(receiver.value)}`}
ANNOTATIONS (summary = 'The value is {{ $value }}')
AS ${this.subject.queryOf(`${side.value} ${threshold.valueAsNumber || 0}`)}`;
  }

  preview() {
    fill(this.parts.outcome, !this.parts.rule.hidden && codeBlock(this.statement()));
  }

  async create() {
    const { database } = this.subject;
    try {
      const { notices } = await execute(this.statement(), { database });
      this.parts.rule.hidden = true;
      fill(this.parts.outcome, notice('', 'The alert is created', ...notices.map(each => each.message),
        Object.assign(element('a', 'Show the alerts'), { href: `#alerts?${stateOf({ database })}` })));
    } catch (error) {
      fill(this.parts.outcome, failure('The alert is not created', error));
    }
  }
}
