// Tests the history, the figures of CPU and memory, and the slow log in the web UI of a running cluster.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { card, fitsPhone, isAccessible, page, picture, press, sees, step, view } from './page-browser.mjs';

const MARKUP = '<img src=x onerror=window.ran=1>';

/** @param {number} port @param {...string} words */
export const redis = (port, ...words) => execFileSync('redis-cli', ['-e', '-p', String(port), ...words], { encoding: 'utf8' });

/** Returns the oldest time that a chart shows, in seconds before now. @param {string} title */
async function secondsOf(title) {
  const [amount, unit] = (await card(title).getByText(/ ago$/).innerText()).split(' ');
  return Number(amount) * (unit === 'min' ? 60 : 1);
}

/** Node 3 must have been killed and restarted by now. @param {string} site @param {number[]} redisPorts */
export async function monitoring(site, redisPorts) {
  await step('a reload keeps the charts and the events', async () => {
    await view('Overview');
    await card('CPU').getByText(/^([4-9]\d|\d{3}) s ago$|min ago$/).waitFor();
    await page.reload();
    await sees('Node 3 is unreachable.', card('What happened'));
    for (const title of ['Requests per second', 'Latency', 'CPU', 'Memory']) {
      assert.ok(await secondsOf(title) >= 30, title);
      assert.ok(await card(title).locator('.line').count() > 0, title);
    }
    await press('Last 2 minutes');
    await page.reload();
    await page.getByRole('button', { name: 'Last 2 minutes', pressed: true }).waitFor();
  });

  await step('each node has its CPU and memory, and the size of the data is that of the keys', async () => {
    for (const number of [1, 2, 3]) await page.getByRole('row', { name: new RegExp(`^node ${number} .* [\\d.]+ % [\\d.]+ [MG]iB `) }).waitFor();
    await sees(/^\d+ B one copy of all buckets$/, page.locator('.tiles'));
    await sees('There is no continuous backup.', card('Backups'));
    await fitsPhone();
  });

  await step('the slow log has the commands of all nodes, and shows their arguments as text', async () => {
    for (const port of redisPorts) redis(port, 'CONFIG', 'SET', 'slowlog-log-slower-than', '0');
    redis(redisPorts[0], 'MGET', 'user:ada', 'user:alan', 'user:grace');
    redis(redisPorts[1], 'SET', 'user:ada', 'ada');
    redis(redisPorts[2], 'GET', 'user:leslie');
    await view('Slow log');
    await page.getByRole('row', { name: /node 2 .* SET user:ada ada/ }).waitFor();
    await page.getByRole('row', { name: /node 3 .* GET user:leslie/ }).waitFor();
    await sees('Every command is logged.');
    await picture('slow-log');
    redis(redisPorts[2], 'ECHO', `${MARKUP}\u202e`);
    await page.getByRole('combobox', { name: 'Node' }).selectOption({ label: 'node 3' });
    await sees(`${MARKUP}‹U+202E›`);
    assert.equal(await page.getByRole('row', { name: /node 2/ }).count(), 0);
    assert.equal(await page.locator('main img').count(), 0);
    await isAccessible(true);
    await fitsPhone();
    for (const port of redisPorts) redis(port, 'CONFIG', 'SET', 'slowlog-log-slower-than', '10000');
  });

  await step('a phone shows the actions of a bucket', async () => {
    await page.goto(`${site}/page/#buckets`);
    await page.getByRole('button', { name: 'Empty default' }).waitFor();
    await fitsPhone();
  });
}
