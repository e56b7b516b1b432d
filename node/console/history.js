// SPDX-License-Identifier: Apache-2.0
// The statements that were run in this tab, newest first, as {sql, database}.
import { load, mayKeep, save } from './storage.js';

const ENTRIES_MAX = 50;
const LENGTH_MAX = 20000;

let entries = load('history') || [];

export const historyEntries = () => entries;

export function remember(sql, database) {
  if (mayKeep(sql) && sql.length <= LENGTH_MAX) {
    entries = [{ sql, database }, ...entries.filter(entry => entry.sql !== sql)].slice(0, ENTRIES_MAX);
    save('history', entries);
  }
}
