// Opens a node's web UI in Debian's Chromium, and provides the helpers that the UI tests share.
import assert from 'node:assert/strict';
import axe from 'axe-core';
import { chromium } from 'playwright-core';

export const isLong = process.env.KV_TEST_LONG === '1';
export const DESK = { width: 1280, height: 800 }, PHONE = { width: 375, height: 760 };

const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--disable-gpu', '--disable-lcd-text', '--no-proxy-server'] });
export const context = await browser.newContext({ viewport: DESK, timezoneId: 'UTC', reducedMotion: 'reduce' });
context.setDefaultTimeout(90_000);
export const page = await context.newPage();

/** @type {string[]} */
const complaints = [];
page.on('pageerror', error => complaints.push(String(error.stack)));
// The browser also reports each answer that is not 2xx.
page.on('console', line => line.type() === 'error' && !line.text().startsWith('Failed to load resource') && complaints.push(line.text()));
page.on('request', request => request.isNavigationRequest() || new URL(request.url()).origin === new URL(page.url()).origin || complaints.push(request.url()));

/** @typedef {import('playwright-core').Locator} Locator */

/** @param {string} name */
export const card = name => page.getByRole('region', { name, exact: true });
export const dialog = page.getByRole('dialog');

/** @param {string | RegExp} text @param {Locator} [within] */
export const sees = (text, within = page.locator('body')) => within.getByText(text).first().waitFor();

/** @param {string} name @param {Locator} [within] */
export const press = (name, within = page.locator('body')) => within.getByRole('button', { name, exact: true }).click();

/** @param {string} label @param {string} text */
export const type = (label, text) => page.getByRole('textbox', { name: label, exact: true }).fill(text);

/** Waits for the result of a change, and dismisses it. @param {RegExp} expected */
export async function told(expected) {
  assert.match(await page.locator('.notice:has(button) p').innerText(), expected);
  await page.evaluate(() => document.querySelector('.notice button')?.dispatchEvent(new Event('click')));
}

/** @param {string} name */
export async function view(name) {
  await page.getByRole('navigation').getByRole('link', { name }).click();
  await sees(name, page.locator('nav [aria-current]'));
}

/** @param {string} sentence @param {() => Promise<unknown>} body */
export async function step(sentence, body) {
  const began = performance.now();
  try {
    await body();
    assert.deepEqual(complaints, []);
  } catch (problem) {
    console.error(`FAILED: ${sentence}\n`, problem, complaints, `\nThe page says:\n${(await page.locator('body').innerText()).slice(0, 3000)}`);
    await end(1);
  }
  console.log(`${sentence} (${((performance.now() - began) / 1000).toFixed(1)} s)`);
}

/** Checks that the view passes axe-core's rules and fits a phone. This takes a second, so most views do it only in long runs. */
export async function isAccessible(always = false) {
  if (!always && !isLong) return;
  if (!await page.evaluate('"axe" in window')) await page.evaluate(axe.source);
  const check = async () => assert.deepEqual(await page.evaluate(`axe.run({ preload: false, resultTypes: ['violations'] })
    .then(found => found.violations.map(rule => [rule.id, rule.nodes[0].html, rule.nodes[0].failureSummary]))`), []);
  await check();
  await page.setViewportSize(PHONE);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
  if (isLong) await inTheDark(check);
  await page.setViewportSize(DESK);
}

/** Checks that nothing on a phone needs scrolling sideways, and that stored values have most of its width. */
export async function fitsPhone() {
  await page.setViewportSize(PHONE);
  const misfits = await page.evaluate(() => [
    ...[...document.querySelectorAll('html, .scroll')].filter(box => box.scrollWidth > box.clientWidth),
    ...[...document.querySelectorAll('pre')].filter(value => value.clientWidth < 0.7 * innerWidth),
  ].map(element => element.ariaLabel ?? element.tagName));
  assert.deepEqual(misfits, []);
  await page.setViewportSize(DESK);
}

/** @param {() => Promise<unknown>} body */
export async function inTheDark(body) {
  await page.emulateMedia({ colorScheme: 'dark' });
  await body();
  await page.emulateMedia({ colorScheme: 'light' });
}

/** Takes a screenshot for the manual, if screenshots are being updated. @param {string} name */
export async function picture(name, screen = DESK) {
  if (!process.env.KV_REWRITE) return;
  await page.setViewportSize(screen);
  await page.screenshot({ path: new URL(`../../docs/operations/web-ui/${name}.png`, import.meta.url).pathname, fullPage: screen === DESK });
  await page.setViewportSize(DESK);
}

export async function end(code = 0) {
  await browser.close();
  process.exit(code);
}
