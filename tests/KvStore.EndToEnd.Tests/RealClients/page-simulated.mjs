// Tests the web UI with simulated responses: a cluster too large to start, and failures that are hard to cause.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { card, context, dialog, fitsPhone, isLong, page, picture, press, sees, step, told, view } from './page-browser.mjs';

const NODES = 100, PARTITIONS = 4096;
let isChanging = true;
const ids = Array.from({ length: NODES }, (_, place) => ((place + 1) * 0x28f_5c27).toString(16).padStart(8, '0').repeat(4));
const owners = Array.from({ length: PARTITIONS }, (_, partition) => [0, 1, 2].map(copy => (partition + copy) % NODES));

const START = Date.UTC(2025, 0, 1), VERSION = readFileSync(new URL('../../Directory.Build.props', import.meta.url), 'utf8').match(/<Version>(.*)</)?.[1] ?? '';
/** An hour of history, with a gap in the middle. @type {Point[]} */
const points = Array.from({ length: 360 }, (_, place) => ({
  at: START - 10_000 * place, nodes: NODES, rate: 5000, failed: 0, median: 1200, slow: 1400, cpu: 0.2, highestCpu: 0.5, memory: 3e8, highestMemory: 4e8,
})).filter((_, place) => place < 170 || place > 190);

/** The hardest case: every response has a new ring. @param {number} beat @param {string} focus @returns {Snapshot} */
const snapshot = (beat, focus) => ({
  self: ids[0], version: VERSION, account: { name: 'default', role: 'admin', mayReadSlowLog: true }, playground: null,
  now: START + 1000 * beat, history: { cursor: '', isWhole: true, points, events: [] },
  safety: { level: 'safe', summary: 'The data is safe.', problems: [] },
  backups: [{ name: 'nightly', from: START - 86_400_000, through: START, ageSeconds: 3, stalled: false, lost: false, summary: '', remedy: '' }],
  ring: {
    cluster: ids[7], epoch: `1.${beat}`, replicas: 3, changing: isChanging, quorum: { n: 3, r: 2, w: 2 }, databases: [], owners, moved: 37,
    buckets: [{ name: 'default', strong: false, spare: 1 }, { name: 'strict', strong: false, spare: 0 }],
    members: ids.map((id, place) => ({ id, address: `192.0.2.${place + 1}:4053`, rack: `rack ${place % 5 + 1}`, status: 'valid' })),
    moves: [11, 727, 1443, 2160, 2872].map(partition => ({ partition, begun: true, from: owners[partition], to: [...owners[partition].slice(1), 2] })),
  },
  nodes: ids.map(id => ({ reachable: true, silent: false, slow: '', http: '', report: {
    start: 1, milliseconds: 1000 * beat, epoch: `1.${beat}`, staged: 0, unreachable: [],
    requests: { failed: 0, times: Array.from({ length: 48 }, (_, step) => step === 20 ? 50 * beat : 0) },
    disk: { keys: 1e6, bytes: 1e9, free: 5e10, total: 1e11, isFull: false, damaged: 0, incomplete: 0 },
    process: { cpuMilliseconds: 1000 * beat, processors: 4, memoryBytes: 2 ** 28 },
    healing: { hints: [], delivered: 0, compared: 0, repaired: 0 },
    heartbeats: id === focus ? ids.map(node => ({ node, count: beat, suspicion: 10 })) : [],
  } })),
});

/** @param {string} site */
export async function simulatedClusters(site) {
  let beat = 0;
  /** @type {(nodes: Contact[], safety: Safety) => void} */
  let trouble = () => {};
  await page.goto('about:blank');
  await page.clock.install();
  await page.route('**/page/api/cluster?*', route => {
    const json = snapshot(++beat, new URL(route.request().url()).searchParams.get('focus') || ids[0]);
    trouble(json.nodes, json.safety);
    return route.fulfill({ json });
  });
  await page.goto(`${site}/page/`);

  await step('a hundred nodes and 4,096 partitions are drawn with few elements', async () => {
    await sees('5,000 answered');
    await sees('1.2 ms median');
    await sees('25 % busiest node');
    await sees('256 MiB largest node');
    await sees('60 min ago', card('CPU'));
    assert.equal(await card('CPU').locator('.line').count(), 4, 'two series, each interrupted by the gap');
    await page.getByRole('row', { name: 'nightly up to date 2024-12-31 00:00:00 UTC 2025-01-01 00:00:00 UTC 3 s' }).waitFor();
    await fitsPhone();
    await cost('an update of the overview', () => page.waitForResponse(/cluster/));
    assert.equal(await page.getByRole('link', { name: 'Playground' }).count(), 0);
    await view('Ring');
    await sees('rack 5', page.locator('.picture'));
    await picture('hundred');
    await cost('an update of the ring', () => page.waitForResponse(/cluster/));
    await cost('pointing at a node', round => page.evaluate(round => {
      document.querySelectorAll('.seat')[round].dispatchEvent(new Event('pointerenter'));
      return new Promise(requestAnimationFrame);
    }, round));
    await press(`node ${ids[5].slice(0, 8)}`);
    await sees('123 partitions, 3 %', card(`Node ${ids[5].slice(0, 8)}`));
    assert.ok(await page.locator('.picture *').count() < 6 * NODES);
  });

  await step('a search counts the keys that have left its list too', async () => {
    await page.route('**/page/api/keys?*', route => {
      const isFirst = new URL(route.request().url()).searchParams.get('from') === '0';
      const keys = Array.from({ length: isFirst ? 1000 : 150 }, (_, place) => Buffer.from(`${isFirst}${place}`).toString('hex'));
      return route.fulfill({ json: { keys, next: isFirst ? '1' : null, searched: 0.5 } });
    });
    await view('Keys');
    await page.getByText('Find more').click();
    await sees('1,150 keys, the last 150 in the list. The search is complete.');
  });

  await step('a plan that may lose writes is committed only when that is accepted', async () => {
    const plan = { changes: [`remove ${ids[1].slice(0, 8)}`], at_risk: true, warnings: ['Confirmed writes may be lost.'], moves: [] };
    /** @type {string[]} */
    const commits = [];
    await page.route('**/v1/ring/**', route => {
      if (route.request().url().includes('commit')) commits.push(new URL(route.request().url()).search);
      return route.fulfill({ json: plan });
    });
    trouble = nodes => nodes[1].reachable = false;
    isChanging = false;
    await view('Operations');
    await page.getByLabel(/^Remove: /).click();
    await press('Commit', dialog);
    await dialog.getByRole('checkbox').check();
    assert.deepEqual(commits, []);
    await press('Commit', dialog);
    await told(/Committed/);
    assert.deepEqual(commits, ['?acceptRisk=true']);
  });

  await step('each trouble is a sentence after one second of the clock', async () => {
    await view('Overview');
    await page.clock.pauseAt(Date.now() + 3_600_000);
    await page.reload();
    await sees('99 of 100');
    trouble = (nodes, safety) => {
      safety.problems.push({ kind: 'damaged', node: ids[22], what: 'has damaged data', remedy: 'Run kv repair.' });
      for (const place of [1, 2, 3]) Object.assign(nodes[place], { reachable: false, report: null });
      nodes[10].silent = true;
      [{ isFull: true }, { free: 1 }].forEach((disk, place) => Object.assign(nodes[20 + place].report?.disk ?? {}, disk));
      nodes[30].report?.unreachable.push(ids[31]);
    };
    await page.clock.runFor(1000);
    await sees('Act now', card('Verdict'));
    const said = await card('Verdict').innerText();
    for (const words of ['are unreachable', 'No copy of 41 of 4,096', 'not answering', 'has a full disk', 'less than 10 %', 'damaged data', 'Run kv repair',
      'cannot reach all', 'may fail already: strict.']) assert.ok(said.includes(words), words);
  });

  await step('a late poll leaves the page as it is, and a node that stays silent greys it', async () => {
    const held = new Promise(hold => page.route('**/page/api/cluster?*', hold, { times: 1 }));
    await page.clock.runFor(1000);
    const route = await held;
    await page.clock.runFor(4000);
    assert.equal(await page.locator('.stale, .lost').count(), 0);
    await page.clock.runFor(1000);
    await sees('does not answer');
    await route.fallback();
    await page.locator('.stale').waitFor({ state: 'detached' });
  });

  await step('failed and slow requests are a sentence each after some seconds', async () => {
    trouble = nodes => {
      for (const { requests } of nodes.flatMap(node => node.report ?? [])) requests.failed = requests.times[40] = 10 * beat;
    };
    await page.clock.resume();
    await sees('More than 1 % of the requests failed', card('Verdict'));
    await sees('The slowest requests take more than', card('Verdict'));
  });

  await step('hints that a late report first counts are announced', async () => {
    const [earlier, lateUntil] = [trouble, beat + 2];
    trouble = nodes => {
      earlier(nodes);
      Object.assign(nodes[5].report?.healing ?? {}, { delivered: 3 });
      nodes[5].silent = beat <= lateUntil;
    };
    await sees('has handed over 3 hints', card('What happened'));
  });
}

/**
 * Prints the processor time of the page's thread, in long runs.
 * @param {string} what @param {(round: number) => Promise<unknown>} once
 */
async function cost(what, once) {
  if (!isLong) return;
  const tools = await context.newCDPSession(page);
  await tools.send('Performance.enable');
  const used = async () => (await tools.send('Performance.getMetrics')).metrics.filter(metric => metric.name === 'ThreadTime')[0].value;
  const [before, rounds] = [await used(), 20];
  for (let round = 0; round < rounds; round++) await once(round);
  console.log(`  ${what}: ${(1000 * (await used() - before) / rounds).toFixed(1)} ms`);
}
