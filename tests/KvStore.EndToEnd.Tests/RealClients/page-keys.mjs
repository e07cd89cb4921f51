// Tests the web UI's bucket list and key browser on a real cluster.
import assert from 'node:assert/strict';
import { card, dialog, isAccessible, page, picture, press, sees, step, told, type, view } from './page-browser.mjs';

const MARKUP = '<img src=x onerror="window.ran=1">', SCRIPT = '</pre><script>window.ran=1</script>';

/** What is stored, and how it is shown. @type {[string | Buffer, string][]} */
const ODD = [
  [MARKUP, MARKUP], [SCRIPT, SCRIPT], ['שלום مرحبا', 'שלום مرحبا'], ['a\0\x1b[2J\rb\u202etxt.exe', 'a‹00›‹1B›[2J‹0D›b‹U+202E›txt.exe'],
  ['../?#%', '../?#%'],
];

/** @param {string} key */
async function open(key) {
  await type('Open or create', key);
  await page.keyboard.press('Enter');
  await sees(key, page.locator('h3.key'));
}

/**
 * Presses the first such button, and confirms its dialog.
 * @param {string} name @param {Record<string, string>} typed @param {string} verb
 */
async function change(name, typed, verb) {
  await page.getByRole('button', { name, exact: true }).first().click();
  for (const [label, text] of Object.entries(typed)) await dialog.getByLabel(label).fill(text);
  await press(verb, dialog);
  await told(/^The [a-z ]+ was (added|written|removed|deleted|set)\.$/);
}

/** @param {string} site */
export async function storedValues(site) {
  /** @param {string | Buffer} key */
  const url = (key, bucket = 'default') => `${site}/v1/buckets/${bucket}/keys?hex=${Buffer.from(key).toString('hex')}`;
  /** @param {string | Buffer} key @param {string | Buffer} body */
  const put = async (key, body, more = '') => assert.equal((await fetch(url(key) + more, { method: 'PUT', body })).status, 204);
  const value = page.getByRole('group', { name: 'The value' });

  await step('markup, control characters, right-to-left text and a megabyte are shown as text', async () => {
    const large = MARKUP.repeat(40_000).slice(0, 1 << 20);
    for (const [text] of ODD) await put(text, text);
    await put('k'.repeat(2048), large);
    await view('Keys');
    await sees('The search is complete.');
    for (const [, shown] of ODD) {
      await page.getByRole('link', { name: shown, exact: true }).click();
      await sees(shown, page.locator('h3.key'));
      assert.equal(await value.textContent(), shown);
      assert.equal(await page.locator('main img, main script').count(), 0);
    }
    await page.getByRole('link', { name: 'kkkk' }).click();
    await press('Show all 1 MiB');
    assert.ok(await value.textContent() === large);
    assert.deepEqual(await page.evaluate(() => ['ran' in window, document.documentElement.scrollWidth - innerWidth]), [false, 0]);
  });

  await step('a focused key stays focused while the search finds others', async () => {
    const link = page.getByRole('link', { name: 'z', exact: true }), searches = /\/page\/api\/keys\?/;
    await page.route(searches, async route => {
      const isFirst = new URL(route.request().url()).searchParams.get('from') === '0';
      if (!isFirst) await link.focus();
      await route.fulfill({ json: { keys: [isFirst ? '7a' : '61'], next: isFirst ? '1' : null, searched: 1 } });
    });
    await press('Find');
    await sees(/^2 keys/);
    assert.equal(await page.evaluate(() => document.activeElement?.textContent), 'z');
    await page.unroute(searches);
    await press('Find');
    await sees('The search is complete.');
  });

  await step('a row keeps the focus when it moves, and when its text is expanded', async () => {
    assert.deepEqual(await page.evaluate(`(async () => {
      const [{ h, mount, redraw }, { table }] = await Promise.all([import('/page/dom.js?separate'), import('/page/parts.js')]);
      const root = document.body.appendChild(document.createElement('div')), long = 'b'.repeat(5000), kept = [];
      let names = ['a', long];
      mount(root, () => table('Rows', ['Name'], names.map(name => [h('button', {}, name)])), () => {});
      const focused = root.querySelectorAll('button')[1];
      focused.focus();
      for (names of [[long, 'a'], [long + long, 'a']]) {
        await redraw();
        kept.push(document.activeElement === focused && focused.textContent === names[0]);
      }
      root.remove();
      return kept;
    })()`), [true, true]);
  });

  await step('an edit keeps bytes and the time to live, and replaces nothing unseen', async () => {
    const bytes = Buffer.from([0xff, 0, 13, 10]);
    await put('bytes', bytes, '&ttl=5000');
    await open('bytes');
    await press('Edit');
    await press('Save');
    await told(/was written/);
    assert.deepEqual(Buffer.from(await (await fetch(url('bytes'))).arrayBuffer()), bytes);
    assert.doesNotMatch(await (await fetch(`${site}/v1/explain?key=bytes`)).text(), /"expires":null/);
    await press('Edit');
    await put('bytes', 'theirs');
    await press('Save');
    await told(/Another client has written/);
    await sees('Saving again replaces this newer value');
    assert.equal(await page.getByLabel('Seconds to live').inputValue(), ''); // theirs has none
    await press('Cancel');
    await sees('theirs', value);
    await press('Delete');
    await press('Delete', dialog);
    await told(/was deleted/);
    assert.equal((await fetch(url('bytes'))).status, 404);
  });

  await step('siblings are merged by lines or by hand, or one is kept', async () => {
    /** @param {string} key @param {(string | Buffer)[]} values */
    const openSiblings = async (key, ...values) => {
      for (const one of values) await put(key, one, '&overwrite=false');
      await open(key);
      await sees('This key has 2 siblings');
    };
    /** @param {string} key @param {string} verb */
    const written = async (key, verb) => {
      await press(verb);
      await told(/was written/);
      return (await fetch(url(key))).text();
    };
    await openSiblings('lines', 'milk\n', 'tea\n');
    assert.match(await written('lines', 'Merge: keep all lines'), /^(milk\ntea|tea\nmilk)\n$/);
    await openSiblings('one', 'milk', 'tea');
    const second = await page.getByRole('group', { name: 'Sibling 2' }).textContent();
    assert.equal(await written('one', 'Keep only sibling 2'), second);
    await openSiblings('binary', Buffer.from([0xff, 1]), Buffer.from([0xff, 2]));
    await press('Merge by hand');
    for (const bytes of ['0x ff 01', '0x ff 02']) await sees(bytes, card('Value').locator('form'));
    await type('New value', '68 69');
    assert.equal(await written('binary', 'Save'), 'hi');
  });

  await step('hashes, lists, sets, sorted sets and streams are read and written', async () => {
    /** @param {string} key */
    const items = async key => (await (await fetch(`${site}/v1/objects/${key}`)).json()).items;
    /** @param {string} path @param {object[]} items */
    const add = async (path, items) =>
      assert.ok((await fetch(`${site}/v1/${path}`, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ items }) })).ok);
    await open('profile');
    await change('New hash', { Field: MARKUP, Value: 'old' }, 'Add');
    await change('Edit', { Value: SCRIPT }, 'Save');
    await page.getByRole('row', { name: `${MARKUP} ${SCRIPT}` }).waitFor();
    assert.deepEqual(await items('profile'), [{ field: MARKUP, value: SCRIPT }]);
    await change('Delete', {}, 'Delete');
    await sees('This key has no value');

    await add('lists/jobs', Array.from({ length: 22 }, (_, index) => ({ value: `job ${index}` })));
    await open('jobs');
    await press('Next');
    await sees('job 20');
    assert.equal(await page.evaluate(() => document.activeElement?.ariaLabel), 'Value'); // Next is disabled now
    await press('Add element');
    await dialog.getByLabel('Value').fill('no digits');
    await dialog.getByLabel('Read it as').selectOption('hex');
    await press('Add', dialog);
    await sees('That is not hexadecimal', dialog);
    assert.equal(await dialog.getByLabel('Value').inputValue(), 'no digits');
    await press('Cancel', dialog);
    await change('Remove', {}, 'Remove');
    await change('Edit', { Value: 'edited' }, 'Save');
    await change('Add element', { Value: 'last' }, 'Add');
    assert.deepEqual((await items('jobs')).slice(19), ['job 19', 'edited', 'last'].map(value => ({ value })));

    await add('sets/tags', [{ member: { base64: 'ACv/' } }, { member: 'red' }]);
    await open('tags');
    await change('Remove', {}, 'Remove');
    assert.deepEqual(await items('tags'), [{ member: 'red' }]);

    await open('events');
    await change('New stream', { Field: MARKUP, Value: SCRIPT }, 'Add');
    await page.getByRole('row', { name: `${MARKUP} ${SCRIPT}` }).waitFor();
    assert.deepEqual((await items('events'))[0].fields, [{ field: MARKUP, value: SCRIPT }]);
    await change('Remove', {}, 'Remove');
    await sees('0 entries');
    await change('Delete', {}, 'Delete');
    await sees('This key has no value');

    await open('scores');
    await change('New sorted set', { Member: 'ada', Score: '-inf' }, 'Add');
    await change('Edit', { Score: '18.5' }, 'Save');
    assert.deepEqual(await items('scores'), [{ member: 'ada', score: 18.5 }]);
    await change('Time to live', { Seconds: '5000' }, 'Save');
    await add('sorted-sets/scores', [{ member: 'grace', score: 42 }, { member: 'alan', score: 7 }]);
    await sees('3 members, expires');
    await change('Time to live', {}, 'Save');
    assert.ok((await (await fetch(`${site}/v1/objects/scores`)).json()).expires);
    await isAccessible();
    await picture('items');
    await type('Search', 'user:a');
    await press('Find');
    await sees(/^2 keys. The search is complete/);
    await fetch(url('elsewhere', 'db3'), { method: 'PUT', body: 'x' });
    const bucket = page.getByRole('combobox', { name: 'Bucket' });
    await bucket.selectOption('db3');
    await sees('elsewhere');
    await bucket.selectOption('db4');
    await sees(/^0 keys/);
    await page.goBack();
    await sees('elsewhere');
    assert.equal(await bucket.inputValue(), 'db3');
  });

  await step('buckets are created, written to, changed, emptied and dropped', async () => {
    await view('Buckets');
    await press('New bucket');
    await type('Name', 'locks');
    await page.getByLabel('Policy').selectOption('strong');
    await press('Show the plan');
    await sees('needs a majority', dialog);
    await press('Create');
    await told(/is ready|is done/);
    await isAccessible();
    await page.getByRole('link', { name: 'locks' }).click();
    await open('door');
    await press('New string');
    await type('New value', 'mine');
    await press('Save');
    await told(/was written/);
    await sees(/version \d+, log at slot/, card('Copies'));
    assert.equal(await (await fetch(url('door', 'locks'))).text(), 'mine');
    await open('keyring');
    await change('New set', { Member: 'brass' }, 'Add');
    await sees(/^set, /, card('Copies'));
    await view('Buckets');
    await press('Change default');
    await page.getByLabel('Time to live in seconds').fill('3600');
    await press('Show the plan');
    await sees('The Redis databases without rules of their own change too', dialog);
    await press('Change', dialog);
    await told(/is ready|is done/);
    await page.getByRole('row', { name: /^default.*60 min/ }).waitFor();
    await press('Change locks');
    await page.getByLabel('Size limit').fill('64 MiB');
    await press('Show the plan');
    await sees('writes that add data are refused', dialog);
    await press('Change', dialog);
    await page.getByRole('row', { name: /^locks.*B, refuse/ }).waitFor();
    await press('Empty locks');
    await type('Type the name of the bucket', 'locks');
    await press('Empty', dialog);
    await told(/is empty|is done/);
    assert.equal((await fetch(url('door', 'locks'))).status, 404);
    await press('Drop locks');
    await type('Type the name of the bucket', 'locks');
    await press('Drop', dialog);
    await told(/is gone|is done/);
    assert.equal((await fetch(url('door', 'locks'))).status, 400);
  });
}
