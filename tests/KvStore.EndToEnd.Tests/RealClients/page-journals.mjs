// Tests the web UI's Journals view on the journal that JournalToolsSpec writes. Usage: node page-journals.mjs SITE
import assert from 'node:assert/strict';
import { card, end, fitsPhone, isAccessible, page, press, sees, step, type, view } from './page-browser.mjs';

const MARKUP = '<img src=x onerror=window.ran=1>', ID = `${MARKUP}/?#&`;

/** @param {string} name */
const open = name => page.getByRole('link', { name, exact: true }).click();

async function isInert() {
  assert.equal(await page.locator('main img, main script').count(), 0);
  assert.equal(await page.evaluate('window.ran'), undefined);
}

await step('a journal lists its ids and tags in pages', async () => {
  await page.goto(process.argv[2]);
  await view('Journals');
  await open('browsed');
  await sees(ID, card('Persistence ids'));
  await fitsPhone();
  const tags = card('Tags').getByRole('link');
  await tags.nth(19).waitFor();
  const first = await tags.allInnerTexts();
  await isInert();
  await press('Next', card('Tags'));
  await tags.nth(5).waitFor({ state: 'detached' });
  assert.equal(new Set([...first, ...await tags.allInnerTexts()]).size, 25);
  await isAccessible();
  await type('Id begins with', '<img');
  await press('Search');
  await page.getByRole('link', { name: 'clock' }).waitFor({ state: 'detached' });
});

await step('events and snapshots show JSON exactly, and markup and control characters as text', async () => {
  await open(ID);
  for (const name of ['Events', 'Snapshots']) {
    assert.equal(await card(name).locator('pre').first().textContent(), `{\n  "note": "${MARKUP}\\u009b",\n  "n": 12345678901234567891\n}`);
  }
  for (const shown of ['</pre><script>window.ran=1</script>‹1B›‹U+202E›', '0x ff 00']) await sees(shown, card('Events'));
  await isInert();
  await isAccessible(true);
  await fitsPhone();
  await press('Next');
  await card('Events').getByRole('row', { name: /^25 / }).waitFor();
  await press('Previous');
  await open(MARKUP);
  await sees(ID, card('Events'));
  await fitsPhone();
  await isInert();
});

await step('a tag is followed', async () => {
  await open('Ids and tags');
  await type('Tag', 'ticks');
  await press('Open');
  await press('Follow');
  const events = page.getByRole('group', { name: 'New events' });
  await sees('"tick"', events);
  // The application waits for this signal.
  assert.ok((await fetch(`${process.argv[2]}/v1/lists/following?push=last`, { method: 'POST', body: 'now' })).ok);
  await sees('"tock"', events);
  assert.deepEqual(await events.getByRole('rowheader').allInnerTexts(), ['2', '1']);
  await page.goto(`${process.argv[2]}/page/#journals?bucket=missing`);
  await sees("There is no journal in bucket 'missing'.");
});

await end();
