// SPDX-License-Identifier: Apache-2.0
// The statements that were run in this tab, newest first, as {sql, database}.

const KEY = 'tidemark.history';
const ENTRIES_MAX = 50;
const LENGTH_MAX = 20000;

// A browser may refuse storage. The history then lasts until the next reload.
function withStorage(action) {
  try {
    return action(window.sessionStorage);
  } catch (error) {
    return null;
  }
}

let entries = withStorage(storage => JSON.parse(storage.getItem(KEY))) || [];

export const historyEntries = () => entries;

export function remember(sql, database) {
  if (!/password/i.test(sql) && sql.length <= LENGTH_MAX) {
    entries = [{ sql, database }, ...entries.filter(entry => entry.sql !== sql)].slice(0, ENTRIES_MAX);
    withStorage(storage => storage.setItem(KEY, JSON.stringify(entries)));
  }
}

export function clearHistory() {
  entries = [];
  withStorage(storage => storage.removeItem(KEY));
}
