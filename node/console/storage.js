// SPDX-License-Identifier: Apache-2.0
// What outlives a reload. It ends with the tab. A login does not outlive a reload, so neither does what its user writes.

const LENGTH_MAX = 200000;
const IMPERSONAL_KEYS = ['zone', 'consoles', 'reason'];

let hasLogin = false;

// A browser may refuse storage. Everything then lasts until the next reload.
function withStorage(action) {
  try {
    return action(window.sessionStorage);
  } catch (error) {
    return null;
  }
}

export const load = key => withStorage(storage => JSON.parse(storage.getItem(`tidemark.${key}`)));
export const save = (key, value) => (!hasLogin || IMPERSONAL_KEYS.includes(key)) &&
  withStorage(storage => storage.setItem(`tidemark.${key}`, JSON.stringify(value)));
export const clearStorage = () => withStorage(storage => storage.clear());

// Removes all other keys, and stores none of them from now on.
export function keepOnlyImpersonal() {
  hasLogin = true;
  withStorage(storage => Object.keys(storage).filter(name => !IMPERSONAL_KEYS.some(key => name === `tidemark.${key}`))
    .forEach(name => storage.removeItem(name)));
}

export function take(key) {
  const value = load(key);
  withStorage(storage => storage.removeItem(`tidemark.${key}`));
  return value;
}

// Whether a statement may be stored, or become a part of the address.
export const mayKeep = sql => !/password/i.test(sql) && sql.length <= LENGTH_MAX;
