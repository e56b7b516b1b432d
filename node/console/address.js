// SPDX-License-Identifier: Apache-2.0
// The state of a page, as the parameters after its name in the URL's fragment: #query?table=cpu&range=1h.
// A state is a URLSearchParams that nobody changes. Whoever wrote the link chose its values.
import { currentZone } from './zone.js';

let login = null; // marks the entries of the browser's history that the present login has seen

export function beginLogin() {
  login = crypto.getRandomValues(new Uint32Array(2)).join();
}

// A reload and the Back button lead to the addresses of earlier logins, which lose their state. A new link has no mark.
export function claimAddress() {
  const isForeign = history.state !== null && history.state !== login;
  history.replaceState(login, '', isForeign ? `#${readAddress().page}` : location.href);
}

export function readAddress() {
  const [, page, parameters] = /^#?([^?]*)\??(.*)$/s.exec(location.hash);
  return { page, state: new URLSearchParams(parameters) };
}

// A copy with other values. An array repeats its key, and null or '' removes it.
export function changed(state, patch) {
  const next = new URLSearchParams(state);
  for (const [key, value] of Object.entries(patch)) {
    next.delete(key);
    (Array.isArray(value) ? value : [value].filter(Boolean)).forEach(each => next.append(key, each));
  }
  return next;
}

export const stateOf = values => changed('', values);

// The browser's Back button undoes a step. A page that the user has left writes nothing.
export function writeAddress(page, state, isStep) {
  const isEmpty = String(changed(state, { zone: null })) === '';
  const hash = isEmpty ? `#${page}` : `#${page}?${changed(state, { zone: currentZone() })}`;
  if (readAddress().page === page && hash !== location.hash) {
    history[isStep ? 'pushState' : 'replaceState'](login, '', hash);
  }
}
