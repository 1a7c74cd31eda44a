// Browser tests of the logs, units, locks and discovery panels, and of behavior that all panels share.
import { browserOptions, hasBrowserFor } from '@corral/kit/testing';
import axe from 'axe-core';
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { startDashboard } from '../../../src/index.js';
import type { RunningDashboard } from '../../../src/index.js';
import { FakeSource } from '../../support/fake-source.js';
import { addStore } from '../../support/fake-store.js';

const running = { active: 'active', sub: 'running' };

describe.skipIf(!hasBrowserFor('the dashboard'))('panels in a browser', () => {
  let store: Awaited<ReturnType<typeof addStore>>;
  let storeUrl: string;
  let source: FakeSource;
  let server: RunningDashboard;
  let browser: Browser;
  let page: Page;
  const wrong: string[] = [];

  beforeAll(async () => {
    const source = new FakeSource();
    store = await addStore(source);
    storeUrl = (await source.status()).nodes[0]!.clientUrls[0]!;
    browser = await chromium.launch(browserOptions);
  });
  afterAll(async () => {
    await browser.close();
    await store.close();
  });
  beforeEach(async () => {
    source = new FakeSource();
    source.useStore(storeUrl);
    server = await startDashboard({ source, token: 'fake' });
    page = await open();
  });
  afterEach(async () => {
    await page.close();
    await server.close();
    expect(wrong.splice(0)).toEqual([]);
  });

  async function open(options: Parameters<Browser['newPage']>[0] = {}): Promise<Page> {
    const opened = await browser.newPage(options);
    opened.on('console', (message) => {
      if (message.type() === 'error') wrong.push(message.text());
    });
    opened.on('pageerror', ({ message }) => wrong.push(message));
    await opened.goto(server.url);
    return opened;
  }
  async function look(title: string, on = page): Promise<void> {
    await on.getByRole('link', { name: title }).click();
    await on.getByRole('main', { name: title }).waitFor();
  }
  async function put(path: string, value: string): Promise<void> {
    const body = new URLSearchParams({ value });
    expect((await fetch(`${storeUrl}/v2/keys${path}`, { method: 'PUT', body })).ok).toBe(true);
  }
  function log(node: string, msg: string, level = 'info'): void {
    const time = new Date().toISOString();
    source.logLines.push({ node, time, text: JSON.stringify({ time, level, msg }) });
  }
  const button = (name: string | RegExp) => page.getByRole('button', { name, exact: true });
  const line = (text: string) => page.getByRole('log').getByText(text);

  it('follows the logs with a text filter, a pause and a node filter', async () => {
    log('n1', 'lost leader', 'warn');
    log('n2', 'stood for election');
    await look('Logs');
    await line('warn lost leader').waitFor();
    await line('stood for election').waitFor();
    log('n2', 'won <b>the</b> election');
    await line('won <b>the</b> election').waitFor();

    await page.getByRole('searchbox').fill('won');
    await line('lost leader').waitFor({ state: 'detached' });
    await page.getByRole('searchbox').fill('');

    await button('Pause').click();
    log('n1', 'said during the pause');
    await button('Pause (1 new)').click();
    await line('said during the pause').waitFor();

    await button('n1').click();
    await line('won').waitFor({ state: 'detached' });
    await line('lost leader').waitFor();
  });

  it('shows units by machine, or a hint if no node runs fleet', async () => {
    await look('Units');
    await page.getByText('No node runs fleet').waitFor();
    source.fleetStatus = {
      nodes: ['n1', 'n2'],
      units: [
        { name: 'web.service', wanted: 'launched', places: [{ node: 'n2', ...running }] },
        { name: 'db.service', wanted: 'launched', places: [], why: 'no machine has disk=ssd' },
      ],
    };
    await page
      .getByRole('heading', { name: '2 units: 1 not in the desired state, 1 in the desired state' })
      .waitFor();

    const row = page.getByRole('row', { name: /^web.service/ });
    expect(await row.getByRole('cell').allTextContents()).toEqual([
      'running',
      '',
      '● active (running)',
    ]);
    await page.getByText('no machine has disk=ssd').waitFor();
  });

  it('shows a loading message until the response arrives', async () => {
    let answer = (): void => undefined;
    const asked = new Promise<void>((resolve) => (answer = resolve));
    await page.route('**/api/v1/*', async (route) => {
      await asked;
      await route.continue();
    });
    for (const title of ['Units', 'Locks', 'Discovery']) {
      await look(title);
      await page.getByText('Loading …').waitFor();
    }
    answer();
    await page.getByText('Loading …').waitFor({ state: 'detached' });
  });

  it('shows the holder of the reboot lock and the unlock command', async () => {
    await look('Locks');
    await page.getByText('No machine holds the lock').waitFor();
    const id = source.plan.nodes[3]!.machineId;
    const held = JSON.stringify({ semaphore: 0, max: 1, holders: [id] });
    await put('/coreos.com/updateengine/rebootlock/semaphore', held);

    await page.getByText('1 of 1 reboot slots in use').waitFor();
    await page.getByText(`corral exec n1 -n fake -- locksmithctl unlock ${id}`).waitFor();
  });

  it('shows the registered and free slots of the discovery token', async () => {
    await look('Discovery');
    await page.getByText('This cluster has no discovery token').waitFor();
    const seat = (name: string) => put(`/token/${name}`, `${name}=http://${name}:2380`);
    for (const name of ['n3', 'n1']) await seat(name);
    source.change({ discovery: { url: `${storeUrl}/v2/keys`, token: 'token', size: 3 } });

    await page.getByText('n2 is missing').waitFor();
    const seats = await page.getByRole('table').locator('td:nth-child(2)').allTextContents();
    expect(seats).toEqual(['n3', 'n1', 'free']);
    await seat('n2');
    await page.getByText('All 3 members have registered').waitFor();
  });

  it('has no serious accessibility violations and fits a narrow screen', async () => {
    log('n1', 'the disk is slow', 'warn');
    log('n2', 'the disk is full', 'error');
    await put('/app', 'shop');
    source.fleetStatus = {
      nodes: ['n1', 'n2'],
      units: [
        { name: 'web.service', wanted: 'launched', places: [{ node: 'n2', ...running }] },
        { name: 'db.service', wanted: 'launched', places: [], why: 'no machine has disk=ssd' },
      ],
    };
    // The page's Content-Security-Policy would block the injected axe script.
    const judged = await open({ bypassCSP: true });
    await judged.evaluate(axe.source);
    const seen = {
      Keys: async () => {
        await judged.getByRole('treeitem', { name: 'app' }).click();
        await judged.getByRole('button', { name: 'Edit' }).click();
      },
      Logs: () => judged.getByText('the disk is full').waitFor(),
      Units: () => judged.getByRole('table').waitFor(),
      Locks: () => judged.locator('.panel').waitFor(),
      Discovery: () => judged.locator('.panel, .empty').waitFor(),
    };
    const found: string[] = [];
    for (const [title, isThere] of Object.entries(seen)) {
      await judged.setViewportSize({ width: 1_280, height: 800 });
      await look(title, judged);
      await isThere();
      for (const colorScheme of ['light', 'dark'] as const) {
        await judged.emulateMedia({ colorScheme });
        const { violations } = await judged.evaluate(() => window.axe.run());
        const serious = violations.filter(({ impact }) => /serious|critical/.test(impact ?? ''));
        const places = serious.flatMap(({ id, nodes }) =>
          nodes.map(({ html }) => `${id}: ${html}`),
        );
        found.push(...places.map((place) => `${title}, ${colorScheme}: ${place}`));
      }
      await judged.setViewportSize({ width: 320, height: 640 });
      const width = await judged.evaluate(() => document.documentElement.scrollWidth);
      if (width > 320) found.push(`${title} is ${width} pixels wide`);
    }
    await judged.close();

    expect(found).toEqual([]);
  });
});
