// SPDX-License-Identifier: Apache-2.0
// Starts the console, and shows the page that the URL's fragment names.
import * as activity from './activity_page.js';
import { beginLogin, claimAddress, readAddress } from './address.js';
import * as alerts from './alerts_page.js';
import { getNodes, getStatus, session } from './api.js';
import * as cluster from './cluster_page.js';
import { byId, failure, fill, loading, on, setOptions } from './dom.js';
import { askForLogin } from './login.js';
import * as metrics from './metrics_page.js';
import * as query from './query_page.js';
import { clearStorage, keepOnlyImpersonal, save, take } from './storage.js';
import * as tables from './tables_page.js';
import * as upload from './upload_page.js';
import * as writes from './writes_page.js';
import { chooseZone, currentZone, zoneNames } from './zone.js';

// A page has show(signal, state, isResumed), and perhaps changeZone(). The signal aborts when the user leaves the page.
const PAGES = new Map(Object.entries({ query, metrics, alerts, upload, cluster, tables, writes, activity }));

let visit = null; // the AbortController of the page on display; null: none is
const isReloaded = performance.getEntriesByType('navigation').some(entry => entry.type === 'reload');

function showSection(id) {
  if (visit) {
    visit.abort();
  }
  visit = PAGES.has(id) ? new AbortController() : null;
  for (const section of document.querySelectorAll('main > section')) {
    section.hidden = section.id !== id;
  }
  byId('navigation').hidden = byId('zone').hidden = !visit;
  document.title = 'Tidemark';
  for (const link of byId('navigation').children) {
    if (link.hash === `#${id}`) {
      link.setAttribute('aria-current', 'page');
      document.title = `${link.textContent} · Tidemark`;
    } else {
      link.removeAttribute('aria-current');
    }
  }
}

function showPage(isResumed) {
  claimAddress();
  const { page, state } = readAddress();
  const id = PAGES.has(page) ? page : 'query';
  if (id !== page) {
    history.replaceState(history.state, '', `#${id}`);
  }
  if (state.has('zone')) {
    chooseZone(state.get('zone'));
  }
  setOptions(byId('zone'), zoneNames().map(name => [name, name]), currentZone());
  showSection(id);
  PAGES.get(id).show(visit.signal, state, isResumed);
}

function enter(status, user) {
  fill(byId('identity'), `${user ? `${user} on ` : ''}${status.self.name} · ${status.version}`);
  byId('log-out').hidden = !user;
  showPage(isReloaded);
  getNodes().catch(() => null); // without it, an error only lacks the links to the other consoles
}

async function logIn(reason) {
  keepOnlyImpersonal();
  claimAddress();
  showSection('login');
  const { status, user } = await askForLogin(reason);
  beginLogin();
  enter(status, user);
}

// Only a reload clears every page of what the user has typed and seen.
function endLogin() {
  save('reason', `${query.hasAlteredUser() ? 'ALTER USER succeeded. ' : ''}The node asks for a new login.`);
  showSection('start');
  location.reload();
}

async function start() {
  const reason = take('reason');
  fill(byId('start'), loading('Connecting to the node…'));
  try {
    enter(await getStatus('status'), null);
  } catch (error) {
    if (error.status === 401) {
      logIn(reason);
    } else {
      fill(byId('start'), failure('The console cannot start', error, start));
    }
  }
}

window.addEventListener('hashchange', () => visit && showPage(false));
session.addEventListener('unauthorized', () => visit && endLogin());
on('zone', 'change', event => {
  chooseZone(event.target.value);
  const page = PAGES.get(readAddress().page);
  if (page.changeZone) {
    page.changeZone();
  }
});
on('log-out', 'click', () => {
  addEventListener('pagehide', clearStorage); // a response that is under way may still save something
  history.replaceState(null, '', '#query');
  location.reload();
});
start();
