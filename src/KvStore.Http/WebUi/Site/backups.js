// Shows the continuous backups, and the times to which each can be restored.

import { h } from './dom.js';
import { badge, card, quiet, records } from './parts.js';
import { duration } from './words.js';

/** @param {Cluster} cluster */
export function backupsCard({ backups }) {
  if (backups.length === 0) {
    return card('Backups', quiet('There is no continuous backup. Start one with ', h('code', {}, 'kv backup DEST --follow'),
      '. The nodes keep no record of single backups; ', h('code', {}, 'kv backup DEST --list'), ' shows those.'));
  }
  const columns = ['Backup', 'State', 'Restorable from', 'Restorable through', '>Behind by'];
  return card('Backups', records('Continuous backups', columns, backups.map(backup => [
    backup.name, stateOf(backup), inUtc(backup.from, Math.ceil), inUtc(backup.through, Math.floor),
    backup.through === null ? '–' : duration(Math.max(1, backup.ageSeconds) * 1e6),
  ]), ['Restorable from', 'Restorable through']));
}

/** @param {Backup} backup */
function stateOf({ lost, stalled, through }) {
  if (lost) return badge('bad', 'files lost');
  if (through === null) return badge(stalled ? 'warn' : 'note', 'not restorable yet');
  return stalled ? badge('warn', 'stalled') : badge('good', 'up to date');
}

/**
 * Formats a time in UTC, as kv backup does.
 * @param {number | null} time
 * @param {(seconds: number) => number} round Rounds toward the restorable period, so that kv restore accepts the time shown.
 */
function inUtc(time, round) {
  if (time === null) return '–';
  const date = new Date(1000 * round(time / 1000));
  return `${date.toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}
