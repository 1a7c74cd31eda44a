// The page in a browser, narrow and wide, by day and by night.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { browserOptions, hasBrowserFor } from '@corral/kit/testing';
import axe from 'axe-core';
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { writeFindingsPage } from '../../src/report/page/page.js';
import { findingsIn, recorded, runOf } from '../support/runs.js';

const { command, found } = recorded();
const letters = 'ABCDEFGHIJ'.split('');
const long = `Txn: if ${'/registry/a/very/long/key'.repeat(20)} exists`;
const crowd = [
  ...letters.map((letter) => `${letter}: Put /registry/workers/${letter} -> taken`),
  `C: Put /registry/jobs -> taken !overtaken\nD: ${long} -> condition held`,
  'E: Put /registry/jobs -> taken\nF: Event /registry/jobs -> delivered',
].join('\n');
const output = [{ at: 11, text: `--- FAIL: TestOf${'ALongName'.repeat(20)}` }];
const crowded = findingsIn([runOf(crowd, { output })], runOf(crowd.replace(/ !\S+/, '')));

describe.skipIf(!hasBrowserFor('the page of corral try'))('the page in a browser', () => {
  const folder = mkdtempSync(join(tmpdir(), 'corral-try-'));
  let browser: Browser;
  beforeAll(async () => {
    browser = await chromium.launch(browserOptions);
    writeFindingsPage(join(folder, 'recorded.html'), found, command);
    writeFindingsPage(join(folder, 'crowded.html'), crowded, ['go', 'test', long]);
  });
  afterAll(async () => {
    await browser.close();
    rmSync(folder, { recursive: true });
  });

  async function open(name: string, width: number): Promise<Page> {
    const page = await browser.newPage({ viewport: { width, height: 900 } });
    await page.goto(pathToFileURL(join(folder, `${name}.html`)).href);
    return page;
  }

  it.each(
    ['recorded', 'crowded'].flatMap((name) =>
      [400, 1000, 1400].map((width) => [name, width] as const),
    ),
  )(
    '%s fits %i pixels: no word is cut off, and each arrow ends at its lanes',
    async (name, width) => {
      await using page = await open(name, width);
      const { scrolled, cut, loose, arrows } = await page.evaluate(measure);

      expect(scrolled).toBe(width);
      expect(cut).toEqual([]);
      expect(loose).toEqual([]);
      expect(arrows).toBeGreaterThan(10);
    },
  );

  it.each(['recorded', 'crowded'])(
    '%s has no serious fault of access, light or dark',
    async (name) => {
      await using page = await open(name, 400);
      await page.evaluate(axe.source);
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.emulateMedia({ colorScheme });
        const { violations } = await page.evaluate(() => window.axe.run());
        const faults = violations.flatMap(({ id, nodes }) =>
          nodes.map(({ html }) => `${id}: ${html}`),
        );
        expect(faults, colorScheme).toEqual([]);
      }
    },
  );

  it('is printed with dark words, whatever the screen has', async () => {
    await using page = await open('recorded', 1400);
    const colour = () => page.evaluate(() => getComputedStyle(document.body).color);
    const ofDay = await colour();
    await page.emulateMedia({ colorScheme: 'dark' });
    expect(await colour()).not.toBe(ofDay);

    await page.emulateMedia({ colorScheme: 'dark', media: 'print' });
    expect(await colour()).toBe(ofDay);
  });

  it('needs no mouse', async () => {
    await using page = await open('recorded', 1400);
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    expect(await page.locator(':target').textContent()).toContain('condition did not hold');

    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    expect(await page.locator('.output[open] pre').textContent()).toContain('not ok 1');
  });
});

/** Runs in the page. */
function measure() {
  const isNear = (a: number, b: number): boolean => Math.abs(a - b) < 1.5;
  const shown = [...document.querySelectorAll('.step > svg')].filter((svg) =>
    svg.checkVisibility(),
  );
  const loose = shown.filter((svg) => {
    const run = svg.closest('.run')!;
    const lanes = [...run.querySelectorAll('.heads i')].map(
      (lane) => lane.getBoundingClientRect().x,
    );
    const { left, right } = svg.getBoundingClientRect();
    const lane = Number(getComputedStyle(svg.parentElement!).getPropertyValue('--lane'));
    // Beside the letter of a client that only hears.
    const isEvent = svg.parentElement!.querySelector('.who.event') !== null;
    return !isNear(left - (isEvent ? 9 : 0), lanes[lane]!) || !isNear(right, lanes.at(-1)!);
  });
  // The first line of the output is short for what opens below it.
  const words = [...document.querySelectorAll('h1, h2, h3, p, pre, li, .text, .said, b')];
  const cut = words.filter((one) => one.clientWidth > 0 && one.scrollWidth > one.clientWidth + 1);
  return {
    scrolled: document.documentElement.scrollWidth,
    cut: cut.map((one) => one.outerHTML.slice(0, 200)),
    loose: loose.map((svg) => svg.parentElement!.outerHTML.slice(0, 200)),
    arrows: shown.length,
  };
}
