// Tests the layout and accessibility of the HTML report in a browser, at several widths and in
// light and dark mode.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { browserOptions, hasBrowserFor } from '@corral/kit/testing';
import axe from 'axe-core';
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { writeFindingsPage } from '../../../src/report/page/page.js';
import { createFinding, loadRecordedSearch, parseRun } from '../../support/runs.js';

const { command, result } = loadRecordedSearch();
const letters = 'ABCDEFGHIJ'.split('');
const longRequest = `Txn: if ${'/registry/a/very/long/key'.repeat(20)} exists`;
const requests = [
  ...letters.map((letter) => `${letter}: Put /registry/workers/${letter} -> taken`),
  `C: Put /registry/jobs -> taken !overtaken\nD: ${longRequest} -> condition held`,
  'E: Put /registry/jobs -> taken\nF: Event /registry/jobs -> delivered',
].join('\n');
const output = [{ at: 11, text: `--- FAIL: TestOf${'ALongName'.repeat(20)}` }];
const crowded = createFinding(requests, {
  output,
  baseline: parseRun(requests.replace(/ !\S+/, '')),
});

describe.skipIf(!hasBrowserFor('the page of corral try'))('the HTML report in a browser', () => {
  const directory = mkdtempSync(join(tmpdir(), 'corral-try-'));
  let browser: Browser;
  beforeAll(async () => {
    browser = await chromium.launch(browserOptions);
    writeFindingsPage(join(directory, 'recorded.html'), result, command);
    writeFindingsPage(join(directory, 'crowded.html'), crowded, ['go', 'test', longRequest]);
  });
  afterAll(async () => {
    await browser.close();
    rmSync(directory, { recursive: true });
  });

  async function open(name: string, width: number): Promise<Page> {
    const page = await browser.newPage({ viewport: { width, height: 900 } });
    await page.goto(pathToFileURL(join(directory, `${name}.html`)).href);
    return page;
  }

  it.each(
    ['recorded', 'crowded'].flatMap((name) =>
      [400, 1000, 1400].map((width) => [name, width] as const),
    ),
  )(
    'shows the %s report at a width of %i pixels without clipped text or misaligned arrows',
    async (name, width) => {
      await using page = await open(name, width);
      const { scrollWidth, clipped, misaligned, arrowCount } = await page.evaluate(measureLayout);

      expect(scrollWidth).toBe(width);
      expect(clipped).toEqual([]);
      expect(misaligned).toEqual([]);
      expect(arrowCount).toBeGreaterThan(10);
    },
  );

  it.each(['recorded', 'crowded'])(
    'shows the %s report without accessibility violations in light and dark mode',
    async (name) => {
      await using page = await open(name, 400);
      await page.evaluate(axe.source);
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.emulateMedia({ colorScheme });
        const { violations } = await page.evaluate(() => window.axe.run());
        const problems = violations.flatMap(({ id, nodes }) =>
          nodes.map(({ html }) => `${id}: ${html}`),
        );
        expect(problems, colorScheme).toEqual([]);
      }
    },
  );

  it('uses dark text for printing, even in dark mode', async () => {
    await using page = await open('recorded', 1400);
    const readColor = () => page.evaluate(() => getComputedStyle(document.body).color);
    const lightModeColor = await readColor();
    await page.emulateMedia({ colorScheme: 'dark' });
    expect(await readColor()).not.toBe(lightModeColor);

    await page.emulateMedia({ colorScheme: 'dark', media: 'print' });
    expect(await readColor()).toBe(lightModeColor);
  });

  it('lets the user follow a link and expand the output with the keyboard', async () => {
    await using page = await open('recorded', 1400);
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    expect(await page.locator(':target').textContent()).toContain('condition did not hold');

    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    expect(await page.locator('.output[open] pre').textContent()).toContain('not ok 1');
  });
});

/** Finds clipped text and misaligned arrows. This function runs inside the browser. */
function measureLayout() {
  const isNear = (a: number, b: number): boolean => Math.abs(a - b) < 1.5;
  const arrows = [...document.querySelectorAll('.step > svg')].filter((svg) =>
    svg.checkVisibility(),
  );
  const misaligned = arrows.filter((svg) => {
    const run = svg.closest('.run')!;
    const lanes = [...run.querySelectorAll('.heads i')].map(
      (lane) => lane.getBoundingClientRect().x,
    );
    const { left, right } = svg.getBoundingClientRect();
    const lane = Number(getComputedStyle(svg.parentElement!).getPropertyValue('--lane'));
    // The arrow of a watch event stops 9 pixels short, to leave room for the client's label.
    const isEvent = svg.parentElement!.querySelector('.client.event') !== null;
    return !isNear(left - (isEvent ? 9 : 0), lanes[lane]!) || !isNear(right, lanes.at(-1)!);
  });
  // This list omits <summary> elements, because their text is truncated on purpose.
  const texts = [...document.querySelectorAll('h1, h2, h3, p, pre, li, .text, .status, b')];
  const clipped = texts.filter(
    (element) => element.clientWidth > 0 && element.scrollWidth > element.clientWidth + 1,
  );
  return {
    scrollWidth: document.documentElement.scrollWidth,
    clipped: clipped.map((element) => element.outerHTML.slice(0, 200)),
    misaligned: misaligned.map((svg) => svg.parentElement!.outerHTML.slice(0, 200)),
    arrowCount: arrows.length,
  };
}
