// Tests the web UI of a single node whose HTTP port has a password. Usage: node page-sign-in.mjs ADDRESS PASSWORD
import assert from 'node:assert/strict';
import { card, context, end, isAccessible, page, press, sees, step, told, type, view } from './page-browser.mjs';

const [site, password] = process.argv.slice(2);

/** Sends a request as the account default. @param {string} method @param {string} path @param {string} [body] */
async function asAdmin(method, path, body) {
  const answer = await fetch(`${site}/v1/${path}`, { method, body, headers: { Authorization: `Basic ${btoa(`default:${password}`)}` } });
  const text = await answer.text();
  assert.ok(answer.ok, text);
  return text;
}

const buttons = () => page.getByRole('main').getByRole('button').allInnerTexts();

await step('who gives the password when the browser asks sees the cluster and its buckets', async () => {
  await context.setHTTPCredentials({ username: 'default', password });
  await page.goto(site);
  await sees('1 of 1');
  await view('Buckets');
  await page.getByRole('row', { name: /^default siblings/ }).waitFor();
});

await step('a read account sees its name, its buckets and its keys, and is offered no change', async () => {
  await asAdmin('PUT', 'buckets/carts');
  for (const key of ['cart:1?ttl=5000', 'other']) await asAdmin('PUT', `buckets/carts/keys/${key}`, 'milk');
  await asAdmin('PUT', 'buckets/carts/hashes/cart:2?field=tea', 'green');
  await asAdmin('PUT', 'accounts/anna', JSON.stringify({ role: 'read', buckets: ['carts'], keys: ['cart:*'], password: 'her password' }));
  // Another host name, for which the browser has no credentials yet.
  await context.setHTTPCredentials({ username: 'anna', password: 'her password' });
  await page.goto(site.replace('127.0.0.1', 'localhost'));
  await sees('Account anna (read)');
  assert.deepEqual(await page.getByRole('navigation').getByRole('link').allInnerTexts(), ['Overview', 'Ring', 'Keys', 'Buckets', 'Tables', 'Journals']);
  await view('Buckets');
  await page.getByRole('row', { name: /^carts siblings/ }).waitFor();
  assert.deepEqual([await page.getByRole('row').count(), await buttons()], [2, ['Count again']]);
  await view('Keys');
  await sees('2 keys. The search is complete.');
  for (const [key, value] of [['cart:2', 'green'], ['cart:1', 'milk']]) {
    await page.getByRole('link', { name: key }).click();
    await sees(value, card('Value'));
    assert.deepEqual(await buttons(), ['Open', 'Find']);
  }
  await isAccessible(true);
});

await step('with the role write it can edit the value, which keeps its time to live', async () => {
  await asAdmin('PATCH', 'accounts/anna', JSON.stringify({ role: 'write' }));
  await sees('Account anna (write)');
  await press('Edit');
  await type('New value', 'cream');
  await press('Save');
  await told(/was written/);
  assert.ok(JSON.parse(await asAdmin('GET', 'buckets/carts/objects/cart:1')).expires);
});

await step('an account without buckets is told so', async () => {
  await asAdmin('PATCH', 'accounts/anna', JSON.stringify({ buckets: [] }));
  await sees('This account may not read any bucket of keys.');
});

await step('a disabled account is told that it is logged out', async () => {
  await asAdmin('PATCH', 'accounts/anna', JSON.stringify({ enabled: false }));
  await sees('This login is no longer valid.');
});

await end();
