// Formats numbers, times and lists for display.

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const rough = new Intl.NumberFormat('en', { maximumSignificantDigits: 2 });
const listing = new Intl.ListFormat('en-GB');
const clock = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });

/** @param {number} value */
export const number = value => (value < 10 ? rough : whole).format(value);

/** @param {number} value @param {string} one */
export const count = (value, one, many = `${one}s`) => `${number(value)} ${value === 1 ? one : many}`;

/** @param {number} part */
export const percent = part => `${number(100 * part)} %`;

/** @param {string} text */
export const capital = text => text.charAt(0).toUpperCase() + text.slice(1);

/** @param {number} instant */
export const timeOfDay = instant => clock.format(instant);

/** @param {number[]} values */
export const sum = values => values.reduce((total, value) => total + value, 0);

/** @param {number} bytes */
export function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(bytes || 1) / 10));
  return `${number(bytes / 1024 ** power)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

/** @param {number} microseconds */
export function duration(microseconds) {
  if (microseconds === 0) return '–';
  const seconds = microseconds / 1e6;
  if (seconds < 1) return `${rough.format(seconds * 1000)} ms`;
  if (seconds < 120) return `${number(seconds)} s`;
  if (seconds < 7200) return `${number(seconds / 60)} min`;
  return seconds < 172_800 ? `${number(seconds / 3600)} h` : `${number(seconds / 86_400)} days`;
}

/** @param {Member[]} members */
export function names(members) {
  const labels = members.map(member => member.label);
  return `${labels.length === 1 ? 'node' : 'nodes'} ${listing.format(labels.length > 5 ? [...labels.slice(0, 4), `${labels.length - 4} more`] : labels)}`;
}

/** @param {string | number} time A date as text, or Unix time in milliseconds. */
export function instant(time) {
  const date = new Date(time);
  return date.toDateString() === new Date().toDateString() ? date.toLocaleTimeString('en-GB') : date.toLocaleString('en-GB');
}

/**
 * Converts an expiry time to a time to live. Returns at least 1, even if the browser's clock is ahead, or undefined for no
 * expiry.
 * @param {number} milliseconds Unix time.
 */
export const secondsUntil = milliseconds => Number.isFinite(milliseconds) ? Math.max(1, Math.ceil((milliseconds - Date.now()) / 1000)) : undefined;
