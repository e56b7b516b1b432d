// SPDX-License-Identifier: Apache-2.0
// Starts the console, and shows the page that the URL's fragment names.
import * as activity from './activity_page.js';
import { getStatus, session } from './api.js';
import * as cluster from './cluster_page.js';
import { byId, failure, fill, loading } from './dom.js';
import { clearHistory } from './history.js';
import { askForLogin } from './login.js';
import * as query from './query_page.js';
import * as tables from './tables_page.js';

// A page has show(signal, parameters). The signal aborts when the user leaves the page.
const PAGES = new Map(Object.entries({ query, cluster, tables, activity }));

let visit = null; // the AbortController of the page on display; null: none is

function showSection(id) {
  if (visit) {
    visit.abort();
  }
  visit = PAGES.has(id) ? new AbortController() : null;
  for (const section of document.querySelectorAll('main > section')) {
    section.hidden = section.id !== id;
  }
  byId('navigation').hidden = !visit;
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

function showPage() {
  const [, name, parameters] = /^#?([^?]*)\??(.*)$/s.exec(location.hash);
  const id = PAGES.has(name) ? name : 'query';
  history.replaceState(null, '', `#${id}`); // a statement in a link stays out of the browser's history
  showSection(id);
  PAGES.get(id).show(visit.signal, new URLSearchParams(parameters));
}

function enter(status, user) {
  fill(byId('identity'), `${user ? `${user} on ` : ''}${status.self.name} · ${status.version}`);
  byId('log-out').hidden = !user;
  showPage();
}

async function logIn(reason) {
  showSection('login');
  byId('log-out').hidden = true;
  fill(byId('identity'));
  query.clearResult();
  const { status, user } = await askForLogin(reason);
  enter(status, user);
}

async function start() {
  fill(byId('start'), loading('Connecting to the node…'));
  try {
    enter(await getStatus('status'), null);
  } catch (error) {
    if (error.status === 401) {
      logIn(null);
    } else {
      fill(byId('start'), failure('The console cannot start', error, start));
    }
  }
}

window.addEventListener('hashchange', () => visit && showPage());
session.addEventListener('unauthorized', () => visit &&
  logIn(`${query.hasAlteredUser() ? 'ALTER USER succeeded. ' : ''}The node asks for a new login.`));
byId('log-out').addEventListener('click', () => {
  clearHistory();
  location.reload();
});
start();
