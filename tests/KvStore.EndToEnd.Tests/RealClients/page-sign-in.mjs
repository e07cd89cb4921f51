// Tests the web UI of a single node whose HTTP port has a password. Usage: node page-sign-in.mjs ADDRESS PASSWORD
import { context, end, page, sees, step, view } from './page-browser.mjs';

const [site, password] = process.argv.slice(2);

await step('who gives the password when the browser asks sees the cluster and its buckets', async () => {
  await context.setHTTPCredentials({ username: 'default', password });
  await page.goto(site);
  await sees('1 of 1');
  await view('Buckets');
  await page.getByRole('row', { name: /^default siblings/ }).waitFor();
});

await end();
