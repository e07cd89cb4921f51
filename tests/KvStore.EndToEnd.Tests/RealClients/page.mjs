// Tests the web UI of node 1 in a three-node cluster, through failures and ring changes. Usage: node page.mjs FOLDER_OF_KV_UP
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import { card, context, dialog, end, inTheDark, isAccessible, isLong, page, PHONE, picture, press, sees, step, told, type, view } from './page-browser.mjs';
import { storedValues } from './page-keys.mjs';
import { monitoring } from './page-monitoring.mjs';
import { simulatedClusters } from './page-simulated.mjs';
import { storedTables } from './page-tables.mjs';

/** @param {number} number @returns {{ Pid: number, HttpPort: number, RespPort: number }} */
const node = number => JSON.parse(readFileSync(`${process.argv[2]}/cluster.json`, 'utf8')).Nodes[number - 1];
const site = `http://127.0.0.1:${node(1).HttpPort}`;

/** @param {string} key @param {string} body */
const put = async (key, body) => assert.equal((await fetch(`${site}/v1/keys/${key}`, { method: 'PUT', body })).status, 204);

/** Prints how long the UI takes to show a change. page-simulated.mjs asserts the delay with a fake clock. @param {string} text */
async function follows(text) {
  const began = Date.now();
  const shown = await page.waitForFunction(text => document.body.textContent?.includes(text) && Date.now(), text, { polling: 25 });
  console.log(`  "${text}" after ${Number(await shown.jsonValue()) - began} ms`);
}

/** @param {string} through @param {string} value */
async function write(through, value) {
  await type('Value', value);
  await page.getByLabel('Through').selectOption(through);
  await press('Write');
  await told(/has confirmed the write/);
}

/** @param {string} members */
async function changeIsOver(members) {
  await view('Overview');
  // The verdict counts copies in the same words.
  const nodesUp = page.locator('.tiles').getByText(members, { exact: true });
  await page.locator('main', { has: nodesUp, hasNotText: 'The ring is changing' }).getByText('All is well').waitFor({ timeout: 400_000 });
}

/** Uses the keyboard, because the link moves while the search finds other keys. */
async function openCart() {
  await view('Keys');
  await page.getByRole('link', { name: 'cart' }).press('Enter');
}

await step('a browser is redirected to the web UI, which reports a healthy cluster and counts requests', async () => {
  await page.goto(site);
  await sees('All is well', card('Verdict'));
  for (const name of ['ada', 'alan', 'barbara', 'edsger', 'grace', 'leslie']) await put(`user:${name}`, name);
  await card('Requests per second').locator('.line').first().waitFor({ state: 'attached' });
  if (process.env.KV_REWRITE) {
    // The manual's charts show two minutes of nodes that have warmed up.
    await press('Last 2 minutes');
    for (let until = Date.now() + 130_000, turn = 0; Date.now() < until; turn++) {
      await (await fetch(`http://127.0.0.1:${node(1 + turn % 3).HttpPort}/v1/keys/user:ada`)).text();
      await setTimeout(5);
    }
  }
  await picture('overview');
});

await step('a killed node is shown as down in every view, and gets its hints when it is back', async () => {
  process.kill(node(3).Pid, 'SIGKILL');
  await follows('Node 3 is stopped.');
  await sees('A copy is missing for 256 of 256 partitions.');
  await sees('The data is degraded. Intact copies: 2 of 3 for keys');
  await put('cart', 'bread');
  await follows('for node 3.');
  await inTheDark(() => isAccessible(true));
  await inTheDark(() => picture('phone', PHONE));
  await view('Ring');
  await page.locator('.seat circle').nth(1).hover();
  await sees('256 partitions, 100 %', card('Node 2'));
  await page.getByRole('row', { name: /^node 3 unreachable \d+/ }).waitFor();
  await isAccessible();
  await view('Operations');
  await page.getByRole('button', { name: 'Replace: node 3' }).waitFor();
  await isAccessible();
  await openCart();
  await sees('2 of 3 nodes answered');
  await sees(/^dot node [12] · \d+/, card('Copies'));
  await sees(/^clock node [12] · \d+/, card('Copies'));
  await view('Buckets');
  await page.getByRole('row', { name: /^default siblings 3 2 2/ }).waitFor();
  await view('Playground');
  await press('Start node 3');
  await told(/Node 3 is starting/);
  await sees('bread', page.locator('.copy').nth(2));
  await sees(/has handed over \d+ hint/);
  await view('Ring');
  await page.locator('.seat circle').nth(1).hover();
  await page.getByRole('row', { name: /^node 3 (?!unreachable)/ }).waitFor();
  await view('Operations');
  await page.getByRole('button', { name: 'Leave: node 3' }).waitFor();
  await openCart();
  await sees('3 of 3 nodes answered');
  await view('Playground');
});

await step('a frozen node is noticed, and thawed by the keyboard', async () => {
  await press('Freeze node 2');
  await told(/Node 2 is frozen/);
  await follows('Thaw');
  assert.match(readFileSync(`/proc/${node(2).Pid}/stat`, 'utf8'), /\) T /);
  await page.keyboard.press('Enter'); // the focus has survived the updates
  await told(/Node 2 runs again/);
  await sees('All is well');
});

await step('writes on both sides of a split become siblings, which one click merges', async () => {
  await press('Split off');
  await told(/The network is partitioned/);
  await follows('Node 3 is split off.');
  await write('1', 'milk');
  await write('3', 'tea');
  await sees('3 of 3 nodes answered');
  for (const [place, value] of ['milk', 'milk', 'tea'].entries()) await sees(value, page.locator('.copy').nth(place));
  await sees('The copies differ');
  await isAccessible();
  await picture('playground');
  await press('Heal the split');
  await told(/The network partition is healed/);
  await card('Copies').filter({ hasText: '3 of 3' }).getByText('The copies agree').waitFor();
  await page.getByRole('link', { name: 'Merge them' }).click();
  await sees('This key has 2 siblings');
  await sees('The search is complete');
  await isAccessible(true);
  await picture('key');
  await press('Merge: keep all lines');
  await told(/was written/);
  assert.deepEqual((await (await fetch(`${site}/v1/keys/cart`)).text()).split('\n').sort(), ['milk', 'tea']);
});

await monitoring(site, [1, 2, 3].map(number => node(number).RespPort));
await storedValues(site);
await storedTables(site);

await step('a page of another origin can neither read, change nor frame', async () => {
  const server = createServer((_, answer) => answer.setHeader('Content-Type', 'text/html').end(`<iframe src="${site}/page/"></iframe>`));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const other = await context.newPage();
  await other.goto(`http://127.0.0.1:${Object(server.address()).port}`);
  assert.equal(await other.evaluate(async site => {
    await fetch(`${site}/page/api/playground/split?node=2`, { method: 'POST', mode: 'no-cors' }).catch(() => null);
    return fetch(`${site}/page/api/cluster`).then(() => 'read', () => 'refused');
  }, site), 'refused');
  assert.doesNotMatch(await (await fetch(`${site}/page/api/cluster`)).text(), /"apart":true/);
  assert.equal(await other.frames()[1].locator('#page').count(), 0);
  await other.close();
});

await step('repair and leave show their plan first, and a plan that is declined moves nothing', async () => {
  await view('Operations');
  await press('Leave: node 2');
  await sees('Leave node 2', dialog);
  await page.keyboard.press('Escape');
  await told(/Nothing has moved/);
  await press('Discard');
  await told(/Nothing is staged now/);
  await press('Repair now');
  await sees('compares its 256 partitions', dialog);
  await press('Repair', dialog);
  await told(/has begun/);
});

await step('a node joins after its plan, and the ring shows what moves', async () => {
  await press('Start a new node');
  await dialog.getByRole('row', { name: 'node 4 0 192 0 192' }).waitFor();
  await isAccessible();
  await sees('Join node 4', card('Change of the ring'));
  await picture('plan');
  process.kill(node(4).Pid, 'SIGSTOP'); // otherwise the move might finish before the checks
  await press('Commit');
  await told(/Committed/);
  await follows('partitions moved');
  await view('Overview');
  await sees('The ring is changing');
  await view('Buckets');
  await page.getByRole('row', { name: /^default siblings/ }).waitFor();
  await openCart();
  await sees('tea', card('Value'));
  await view('Playground');
  await page.getByRole('button', { name: 'Thaw node 4' }).waitFor();
  await view('Ring');
  await sees(/from node \d to node 4/);
  process.kill(node(4).Pid, 'SIGCONT');
  if (process.env.KV_REWRITE) await sees(/^([3-9]|1\d)\d of 192 partitions moved/);
  await inTheDark(() => picture('ring'));
  if (isLong) await changeIsOver('4 of 4');
});

if (isLong) {
  await step('a stopped node is replaced, and another one leaves', async () => {
    await view('Playground');
    await press('Stop node 2');
    await told(/was killed/);
    await view('Operations');
    await press('Start a new node');
    await press('Cancel');
    await told(/stays staged/);
    await press('Replace: node 2');
    await press('Show the plan', dialog);
    await sees('Replace node 2 by node 5', dialog);
    await press('Commit');
    await told(/Committed/);
    await changeIsOver('4 of 4');
    await view('Operations');
    await press('Leave: node 3');
    await press('Commit');
    await told(/Committed/);
    await changeIsOver('3 of 3');
  });

  await step('a join is cancelled, and the ring stays as it was', async () => {
    await view('Operations');
    await press('Start a new node');
    await dialog.getByRole('row', { name: /^node 6 0 / }).waitFor();
    process.kill(node(6).Pid, 'SIGSTOP'); // so that it serves no read yet
    await press('Commit');
    await told(/Committed/);
    await press('Cancel the change');
    await press('Cancel the change', dialog);
    await told(/was cancelled/);
    process.kill(node(6).Pid, 'SIGCONT');
    await changeIsOver('3 of 3');
  });
}

await step('the web UI reports that its own node does not respond, and recovers afterwards', async () => {
  process.kill(node(1).Pid, 'SIGSTOP');
  await follows('Node 1 does not answer.');
  process.kill(node(1).Pid, 'SIGCONT');
  await page.getByRole('alert').waitFor({ state: 'detached' });
});

await simulatedClusters(site);
await end();
