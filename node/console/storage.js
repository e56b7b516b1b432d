// SPDX-License-Identifier: Apache-2.0
// What outlives a reload. It ends with the tab, or when the user logs out.

const LENGTH_MAX = 200000;

// A browser may refuse storage. Everything then lasts until the next reload.
function withStorage(action) {
  try {
    return action(window.sessionStorage);
  } catch (error) {
    return null;
  }
}

export const load = key => withStorage(storage => JSON.parse(storage.getItem(`tidemark.${key}`)));
export const save = (key, value) => withStorage(storage => storage.setItem(`tidemark.${key}`, JSON.stringify(value)));
export const clearStorage = () => withStorage(storage => storage.clear());

// Whether a statement may be stored, or become a part of the address.
export const mayKeep = sql => !/password/i.test(sql) && sql.length <= LENGTH_MAX;
