// Tests the web UI while nodes 1 and 2 run this release, and node 3 runs release 0.5.0.
// Usage: node page-upgrade.mjs URL_OF_NODE_1 REDIS_PORT_OF_NODE_2 URL_OF_NODE_3
import assert from 'node:assert/strict';
import { card, end, page, sees, step, view } from './page-browser.mjs';
import { redis } from './page-monitoring.mjs';

const [site, redisPort, earlierSite] = process.argv.slice(2);

await step('the overview has the processor time and the memory of all nodes', async () => {
  await page.goto(site);
  await sees('3 of 3', page.locator('.tiles'));
  await card('Nodes').getByRole('row', { name: / % [\d.]+ [MG]iB / }).nth(2).waitFor();
  await card('Memory').locator('.line').first().waitFor({ state: 'attached' });
  assert.doesNotMatch(await page.getByRole('main').innerText(), /NaN|undefined/);
});

await step('the slow log has the commands of the upgraded nodes', async () => {
  redis(Number(redisPort), 'CONFIG', 'SET', 'slowlog-log-slower-than', '0');
  redis(Number(redisPort), 'ECHO', 'upgraded');
  await view('Slow log');
  await page.getByRole('row', { name: /ECHO upgraded/ }).waitFor();
});

await step('the web UI of the earlier release reads the reports of the upgraded nodes', async () => {
  await page.goto(earlierSite);
  await sees('KvStore 0.5.0');
  await card('Nodes').getByRole('row', { name: /MiB/ }).nth(2).waitFor();
});

await end();
