// Tests the web UI of node 1 after kv up --sites 3 --delay 20ms,80ms,80ms. Usage: node page-sites.mjs URL
import assert from 'node:assert/strict';
import { card, DESK, end, isAccessible, page, picture, press, sees, step, told, view } from './page-browser.mjs';

const origin = process.argv[2];

await step('the overview groups the nodes by site, and says what losing each would do', async () => {
  await page.goto(origin);
  await sees('All is well', card('Verdict'));
  for (const [place, site] of ['a', 'b', 'c'].entries()) {
    await sees(`node ${place + 1}`, card(`Site ${site}`));
    await sees('the other sites keep serving', card(`Site ${site}`));
  }
  await sees('preferred', card('Site a'));
  await sees(/round trip \d+ ms/, card('Site c'));
  await isAccessible(true);
  await picture('sites', { ...DESK, height: 590 });
});

await step('the preferred site follows the ring', async () => {
  assert.ok((await fetch(`${origin}/v1/sites?order=b,a,c`, { method: 'PUT' })).ok);
  await sees('preferred', card('Site b'));
  assert.equal(await card('Sites').getByText('preferred').count(), 1);
});

await step('the playground changes a round trip, and refuses invalid input', async () => {
  await view('Playground');
  await page.getByLabel('Round trip a-b').fill('30');
  await press('Set the delay');
  await told(/a-b 30 ms, a-c 80 ms, b-c 80 ms/);
  for (const wrong of ['cut', 'cut?site=d', 'reconnect?site=--help', 'delay', 'delay?ms=-1']) {
    assert.equal((await fetch(`${origin}/page/api/playground/${wrong}`, { method: 'POST' })).status, 400, wrong);
  }
});

await step('while a site is cut off, the loss of another would stop writes', async () => {
  await press('Cut off site c');
  await told(/Site c is cut off/);
  await isAccessible(true);
  await view('Overview');
  await sees('cut off', card('Site c'));
  await sees('Quorum writes stop', card('Site b'));
});

await step('a site that is alone says so, and recovers when the others are reconnected', async () => {
  await view('Playground');
  await press('Cut off site b');
  await told(/Site b is cut off/);
  await view('Overview');
  await sees('This site reaches no other site');
  await view('Playground');
  for (const site of ['b', 'c']) {
    await press(`Reconnect site ${site}`);
    await told(/is reconnected/);
  }
  await view('Overview');
  await sees('All is well', card('Verdict'));
});

await end();
