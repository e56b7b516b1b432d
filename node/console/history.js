// SPDX-License-Identifier: Apache-2.0
// The statements that were run in this tab, newest first, as {sql, database}.
import { load, mayKeep, save } from './storage.js';

const ENTRIES_MAX = 50;
const LENGTH_MAX = 20000;

let entries = null; // loaded at the first use, after a login has cleared the storage

export const historyEntries = () => entries || load('history') || [];

export function remember(sql, database) {
  if (mayKeep(sql) && sql.length <= LENGTH_MAX) {
    entries = [{ sql, database }, ...historyEntries().filter(entry => entry.sql !== sql)].slice(0, ENTRIES_MAX);
    save('history', entries);
  }
}
