// Measures what an open page costs the nodes of an idle cluster, by their processor time. Usage: node page-cost.mjs FOLDER_OF_KV_UP [SECONDS]
import { readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { end, page } from './page-browser.mjs';

const [folder, seconds = '60'] = process.argv.slice(2);
/** @type {{ Pid: number, HttpPort: number }[]} */
const nodes = JSON.parse(readFileSync(`${folder}/cluster.json`, 'utf8')).Nodes;
const site = `http://127.0.0.1:${nodes[0].HttpPort}/page/`;

/** User and system time of each node, in hundredths of a second (proc(5)). */
const ticks = () => nodes.map(node => readFileSync(`/proc/${node.Pid}/stat`, 'utf8').split(') ')[1].split(' ')).map(fields => +fields[11] + +fields[12]);

// The first rounds include the compiler's work on code that has not run before.
for (const view of ['playground', 'playground', 'playground', '', 'overview', '', 'playground', '', 'overview', '', 'playground', '']) {
  await page.goto(view ? `${site}#${view}` : 'about:blank');
  const before = ticks();
  await setTimeout(1000 * +seconds);
  console.log((view || 'closed').padEnd(12), ticks().map((after, place) => `${((after - before[place]) / +seconds).toFixed(2)} %`).join('  '));
}
await end();
