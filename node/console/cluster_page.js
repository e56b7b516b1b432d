// SPDX-License-Identifier: Apache-2.0
// The Cluster page. It polls only /api/v1/nodes, which needs no leader.
import { getNodes, isAbort, poll, readRecords } from './api.js';
import { announce, blank, byId, element, failure, fill, link, loading, notice, table, tableRow } from './dom.js';
import { findingsCard } from './findings.js';
import { HOUR, MINUTE, SECOND, compareNames, count, counted, duration, size } from './format.js';
import { withGaps } from './lines.js';
import { Plot } from './plot.js';
import { currentZone, wallText } from './zone.js';

const SETTINGS = `SELECT name, current_setting(name) AS value, short_desc, extra_desc FROM pg_settings
  WHERE category = 'Cluster' ORDER BY extra_desc NULLS FIRST, name`;
const SETTING_COLUMNS = [['Setting', 'subject'], ['Value'], ['Meaning', 'advice']];
const RATE_SPAN_MIN = MINUTE / 2, RATE_SPAN_MAX = 5 * MINUTE;
const ROLE_TONES = { leader: 'accent', standalone: 'accent', follower: '', spare: '' };
const BACKUP_AGE_MAX = 26 * HOUR; // as in the alert TidemarkBackupOld

let plot = null;
const counters = new Map(); // of a node's id: its last status, also if it has missed a poll since
let rates = [];

const isUp = node => node.role !== 'unreachable';
const sum = numbers => numbers.reduce((a, b) => a + b, 0);

// A leader that was cut off may not know yet that a later term has begun.
function leaderOf(nodes) {
  const term = Math.max(...nodes.map(node => node.term));
  return nodes.find(node => node.role === 'standalone' || (node.role === 'leader' && node.term === term));
}

function health({ nodes, healthy }) {
  const leader = leaderOf(nodes);
  const down = nodes.filter(node => !isUp(node)).map(node => node.self);
  const names = isReplica => down.filter(self => Boolean(self.read_replica) === isReplica).map(self => self.name).join(', ');
  const missing = names(false) !== '' && `Unreachable: ${names(false)}. Check the process and its network.`;
  const replicas = names(true) !== '' && `Read replicas that do not answer: ${names(true)}. The voters do not wait for them.`;
  if (!leader) {
    return notice('bad', 'No leader', 'Writes wait until a majority of the voters has elected one.', missing);
  }
  const summary = leader.role === 'standalone' ? `${leader.self.name} is a standalone node.`
    : `${leader.self.name} leads, and ${nodes.length - down.length} of ${counted(nodes.length, 'node')} answer.`;
  return healthy && !missing ? notice('good', 'Healthy', summary, replicas)
    : notice('warn', 'Degraded', summary, missing || 'See the warnings and repairs below.', replicas);
}

function warningsOf(node) {
  return [...new Set([
    node.message,
    ...node.logs.map(log => log.waiting),
    node.archive && node.archive.failure && !(node.message || '').includes(node.archive.failure)
      && `The archive fails: ${node.archive.failure}`,
    node.security_warning,
  ])].filter(Boolean);
}

function warningsOfAll(nodes) {
  return nodes.length < 2 ? [] : warningsOf(nodes[0]).filter(warning => nodes.every(node => warningsOf(node).includes(warning)));
}

// Returns pairs of a name and its bytes.
function diskUsers({ storage, logs }) {
  const { bytes = 0, cold_bytes: cold = 0, cold_bytes_local: local = 0, cache_bytes: cache = 0, spill_bytes: spill = 0 } = storage || {};
  return [
    ['Tables and views', bytes - cold + local - cache],
    ['Logs', sum(logs.map(log => (log.segments + log.segments_recycled) * log.segment_size))],
    ...[['Cache', cache], ['Spill files', spill]].filter(([, used]) => used > 0),
  ];
}

// A node that lags may know only an earlier backup.
function lastBackup(nodes) {
  const [last] = nodes.map(node => node.last_backup).filter(Boolean).sort((a, b) => b.time_ms - a.time_ms);
  if (!last) {
    return notice('warn', 'No backup is recorded', 'Run "tidemark backup" on a schedule.');
  }
  const age = Math.max(Date.now() - last.time_ms, 0);
  const time = wallText(last.time_ms - last.time_ms % SECOND, currentZone());
  return notice(age > BACKUP_AGE_MAX ? 'warn' : 'good', `Last backup ${age < MINUTE ? 'less than a minute' : duration(age)} ago`,
    `${size(last.bytes)} in ${last.place}, ${last.verified ? 'verified' : 'not verified'}, at ${time} ${currentZone()}.`);
}

function nodeCard(node, committed, sharedWarnings) {
  const { name, client_address: address, read_replica: isReplica } = node.self;
  const kind = isReplica ? 'read replica' : node.self.kind;
  const downTone = isReplica ? 'warn' : 'bad';
  const upTone = node.role in ROLE_TONES ? ROLE_TONES[node.role] : 'warn';
  const tone = isUp(node) ? upTone : downTone;
  const facts = isUp(node) && [
    ['Lag', counted(Math.max(committed - node.applied_index, 0), 'entry', 'entries')],
    ...isReplica ? [['Recovery point', node.recovery_point_known ? `${count(node.recovery_point_seconds)} s` : 'unknown']] : [],
    ['Disk used', size(sum(diskUsers(node).map(([, used]) => used)))],
    ...diskUsers(node).map(([user, used]) => [user, size(used)]),
    ['Disk free', node.disk_free_bytes ? size(node.disk_free_bytes) : 'unknown'],
    ...node.storage && node.storage.cold_parts > 0 ? [['In the object store', size(node.storage.cold_bytes)]] : [],
    ['Memory', size(node.memory_bytes)],
    ['Uptime', duration(node.uptime_ms)],
    ['Version', node.version],
  ];
  return element('div.card',
    element('div.row.head', element('h2', name), element(`span.badge.${tone}`, node.role),
      kind && kind !== 'voter' && kind !== node.role && element('span.badge', kind), element('span.muted.end', address),
      link('Console', node.console_url && `${node.console_url}#cluster`)),
    facts ? element('dl', facts.map(([term, value]) => element('div', element('dt', term), element('dd', value))))
      : notice(downTone, '', 'This node does not answer. Start it again, and it catches up by itself.'),
    facts && warningsOf(node).filter(warning => !sharedWarnings.includes(warning)).map(warning => notice('warn', '', warning)));
}

// Returns triples of what was damaged, how much is done, and how much is left.
function repairsOf({ logs, damage, snapshot }) {
  return [
    ...logs.flatMap(log => [
      [log.holes_found, `Corrupt records in the ${log.name} log`,
        `${count(log.holes_filled)} repaired, ${count(log.holes_dropped)} dropped`, log.holes],
      [log.labels_found, `Corrupt headers in the ${log.name} log`,
        `${count(log.labels_repaired)} repaired`, log.labels_found - log.labels_repaired],
    ]),
    damage ? [damage.parts_found, 'Corrupt data files',
      `${count(damage.parts_refilled)} repaired, ${count(damage.parts_dropped)} no longer needed`, damage.parts_waiting] : [],
    snapshot ? [1, `Snapshot from ${snapshot.from}`, `${size(snapshot.bytes_done)} copied`, snapshot.files - snapshot.files_done] : [],
  ].filter(([found]) => found > 0).map(([, ...repair]) => repair);
}

function repairTable(nodes) {
  const columns = [['Node'], ['State'], ['Subject'], ['Progress']];
  const rows = nodes.flatMap(node => repairsOf(node).map(([subject, done, left]) => tableRow(columns, [
    node.self.name, left > 0 ? element('span.badge.warn', `${count(left)} left`) : element('span.badge.good', 'done'), subject, done,
  ])));
  return rows.length > 0 ? table('Repairs', columns, rows) : blank('No node has found any corruption.');
}

// A node counts the rows that it has acknowledged, and starts again from 0 after a restart.
// Its start_counter shows no restart, because each checkpoint raises that too.
function drawRate(nodes) {
  const now = Date.now();
  const parts = nodes.flatMap(node => {
    const old = counters.get(node.self.id);
    const continues = old && node.uptime_ms > old.uptime_ms && node.rows_written >= old.rows_written;
    return continues ? [(node.rows_written - old.rows_written) * SECOND / (node.uptime_ms - old.uptime_ms)] : [];
  });
  nodes.forEach(node => counters.set(node.self.id, node));
  rates = rates.filter(point => point.x > now - RATE_SPAN_MAX);
  if (parts.length > 0) {
    rates.push({ x: now, y: Math.round(sum(parts)) });
  }
  fill(byId('rate'), parts.length > 0 && count(sum(parts)));
  plot = plot || new Plot(byId('rate-chart'), { label: 'Rows written per second', empty: 'Measuring…', isRate: true });
  plot.show(rates.length > 0 ? [{ label: 'rows per second', points: withGaps(rates, 0) }] : [],
    { from: Math.min(now - RATE_SPAN_MIN, ...rates.map(point => point.x)), to: now }, currentZone());
  fill(byId('rate-zone'), `times in ${currentZone()}`);
}

async function refresh(signal) {
  const cluster = await getNodes().catch(error => ({ error }));
  if (signal.aborted) {
    return;
  }
  byId('cluster-details').classList.toggle('outdated', Boolean(cluster.error));
  if (cluster.error) {
    announce(byId('health'), failure('The status is not available', cluster.error));
    return;
  }
  const nodes = [...cluster.nodes].sort((a, b) => compareNames(a.self.name, b.self.name));
  const committed = Math.max(...nodes.map(node => node.commit_index));
  announce(byId('health'), health({ ...cluster, nodes }));
  byId('cluster-details').hidden = false;
  announce(byId('findings'), findingsCard(cluster));
  byId('findings').hidden = !byId('findings').firstChild;
  const shared = warningsOfAll(nodes.filter(isUp));
  fill(byId('shared-warnings'), shared.map(warning => notice('warn', 'A warning of all running nodes', warning)));
  announce(byId('last-backup'), lastBackup(nodes.filter(isUp)));
  if (!byId('nodes').querySelector('a:active, a:focus-visible')) { // a new card would swallow the click
    fill(byId('nodes'), nodes.map(node => nodeCard(node, committed, shared)));
  }
  fill(byId('repairs'), repairTable(nodes));
  drawRate(nodes.filter(isUp));
}

const settingRow = row => tableRow(SETTING_COLUMNS,
  [[row.name, row.extra_desc && element('div.muted', row.extra_desc)], row.value, row.short_desc]);

// Only on request, because it needs SQL and a leader.
async function showSettings(signal) {
  fill(byId('settings'), loading('Loading settings…'));
  try {
    fill(byId('settings'), table('Settings', SETTING_COLUMNS, (await readRecords(SETTINGS, { signal })).map(settingRow)));
  } catch (error) {
    fill(byId('settings'), !isAbort(error) && failure('The settings could not be listed', error));
  }
}

export function show(signal) {
  byId('settings-show').onclick = () => showSettings(signal);
  fill(byId('settings'));
  fill(byId('health'), loading('Asking the nodes…'));
  poll(signal, SECOND, () => refresh(signal));
}
