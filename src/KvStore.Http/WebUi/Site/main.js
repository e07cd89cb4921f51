// The entry point: the layout around the views, routing, and the polling loop.

import { account, isAdmin } from './account.js';
import { overlays, showQuestion } from './actions.js';
import { LoginError } from './api.js';
import { buckets } from './buckets.js';
import { readCluster } from './cluster.js';
import { h, mount, redraw } from './dom.js';
import { recordEvents } from './events.js';
import { record } from './history.js';
import { journals } from './journals.js';
import { keys } from './keys.js';
import { operations } from './operations.js';
import { overview } from './overview.js';
import { badge, button, heading, pageOf, row } from './parts.js';
import { playground } from './playground.js';
import { problemsOf, verdictOf } from './problems.js';
import { ring } from './ring.js';
import { slowLog } from './slow-log.js';
import { tables } from './tables.js';
import { capital, timeOfDay } from './words.js';

const BEAT = 1000;
/** A busy node answers a poll late, and a connection can break once. Neither means that the node is lost. */
const BEATS_UNTIL_LOST = 5;
const views = new Map(Object.entries({ overview, ring, keys, buckets, tables, journals, 'slow-log': slowLog, operations, playground }));

/** @type {Cluster | null} */
let cluster = null;
let view = overview;
let heardAt = 0;
let beatsWithoutAnswer = 0;
let isAsking = false;
let isLoggedOut = false;

async function beat() {
  // A hidden tab sends no requests. Rejected credentials are not sent again, because each attempt is a failed login.
  if (document.hidden || isLoggedOut) return redraw();
  beatsWithoutAnswer++;
  if (isAsking) return redraw();
  const last = cluster;
  const next = await poll();
  redraw();
  if (!next) return;
  cluster = next;
  heardAt = Date.now();
  beatsWithoutAnswer = 0;
  record(next);
  recordEvents(last, next);
  if (last) view.refresh?.(next);
  else enter();
}

/** Returns null if the node does not answer, or rejects the login. */
async function poll() {
  isAsking = true;
  try {
    return await readCluster(cluster);
  } catch (problem) {
    isLoggedOut = problem instanceof LoginError;
    return null;
  } finally {
    isAsking = false;
  }
}

function enter() {
  const [name, query] = location.hash.slice(1).split('?');
  view = views.get(name) ?? overview;
  if (cluster) {
    view.enter?.(cluster, new URLSearchParams(query));
    view.refresh?.(cluster);
  }
  redraw();
}

function render() {
  const isLost = isLoggedOut || beatsWithoutAnswer > BEATS_UNTIL_LOST;
  /** @type {{ tone: Tone, text: string }} */
  const verdict = isLost ? { tone: 'bad', text: isLoggedOut ? 'Logged out' : 'No contact' }
    : cluster ? verdictOf(problemsOf(cluster)) : { tone: 'note', text: 'Connecting' };
  // A background tab does not poll, so a status in its title would become stale.
  const title = `${document.hidden ? '' : `${verdict.text} · `}${view.title} · KvStore`;
  if (document.title !== title) document.title = title;
  return [
    h('header', {}, h('div', {},
      h('a.brand', { href: '#overview' }, h('img', { src: '/page/icon.svg', alt: '' }), 'KvStore'),
      h('nav', { 'aria-label': 'Views' }, [...views].filter(([, other]) => isOffered(other)).map(([name, other]) =>
        h('a', { href: `#${name}`, 'aria-current': other === view && 'page' }, other.title))),
      cluster && h('p.account', {}, 'Account ', h('b', {}, account.name), ` (${account.role}) `,
        account.name === 'default' && !isAdmin() && h('a', { href: '/login' }, 'Log in')),
      h('p', { role: 'status', 'aria-label': 'Cluster' }, badge(verdict.tone, verdict.text)))),
    h('main', {},
      isLoggedOut ? loggedOut() : isLost && cluster && lost(cluster),
      h('div.stack', { key: view.title, class: isLost && 'stale' }, cluster ? view.render(cluster) : heading('Waiting for the node', 'Retrying…')),
      overlays()),
    h('footer', {}, cluster && `As ${cluster.self.name} sees it · cluster ${cluster.ring.cluster.slice(0, 8)} · epoch ${cluster.ring.epoch} · `
      + `KvStore ${cluster.version}`),
  ];
}

/** @param {View} other */
function isOffered(other) {
  if (other === playground) return cluster?.playground;
  if (other === slowLog) return account.mayReadSlowLog;
  return other !== operations || isAdmin();
}

function loggedOut() {
  return h('div.callout.bad.lost', { role: 'alert' },
    h('p', {}, h('b', {}, 'This login is no longer valid. '), 'The password has changed, or the account has been disabled.'),
    row(button('Log in again', () => location.reload())));
}

/** @param {Cluster} last */
function lost({ self, members }) {
  return h('div.callout.bad.lost', { role: 'alert' },
    h('p', {}, h('b', {}, `${capital(self.name)} does not answer. `), `What you see is from ${timeOfDay(heardAt)}. Retrying…`),
    row(members.filter(member => member !== self && member.reachable).slice(0, 3).map(pageOf)));
}

mount(/** @type {Element} */ (document.getElementById('page')), render, showQuestion);
addEventListener('hashchange', () => {
  const left = view;
  enter();
  // Move the focus to the opened content, so that screen readers announce it and phones scroll to it.
  queueMicrotask(() => /** @type {HTMLElement | null} */ (document.querySelector(view === left ? 'h3.key' : 'h1'))?.focus());
});
document.addEventListener('visibilitychange', () => isAsking || beat());
setInterval(beat, BEAT);
beat();
