// SPDX-License-Identifier: Apache-2.0
// The resolutions of a result that comes partly from a table's history (docs/reference/history-queries.md).
import { DAY, HOUR, MINUTE, SECOND } from './format.js';

const UNITS = { d: DAY, h: HOUR, m: MINUTE, s: SECOND, ms: 1 };
const NOTICE = /" is read from its history, at a resolution of ([^"]*)$/;

// Returns [{name, width, end}]. The times before 'end' have buckets of 'width'.
export const resolutionsOf = ({ notices = [] }) => notices
  .flatMap(({ message }) => [...(NOTICE.exec(message) || ['', ''])[1].matchAll(/(\d+)(ms|[dhms]) before (\S+Z)/g)])
  .map(([, number, unit, end]) => ({ name: number + unit, width: number * UNITS[unit], end: Date.parse(end) }));
