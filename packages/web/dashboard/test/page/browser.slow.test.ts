// Browser tests of the dashboard, backed by a fake cluster.
import { ClusterError, poll, systemClock } from '@corral/kit';
import { browserOptions, hasBrowserFor } from '@corral/kit/testing';
import axe from 'axe-core';
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { startDashboard } from '../../src/index.js';
import type { RunningDashboard } from '../../src/index.js';
import { FakeSource } from '../support/fake-source.js';
import { addLongHistory, longHistoryLastTerm } from '../support/long-history.js';

describe.skipIf(!hasBrowserFor('the dashboard'))('dashboard in a browser', () => {
  let browser: Browser;
  let source: FakeSource;
  let server: RunningDashboard;
  let page: Page;
  /** Cross-origin requests, console errors and page errors. Must be empty after each test. */
  const problems: string[] = [];

  beforeAll(async () => {
    browser = await chromium.launch(browserOptions);
  });
  afterAll(() => browser.close());
  beforeEach(async () => {
    source = new FakeSource();
    source.now = Date.now() - 10_000;
    server = await startDashboard({ source, token: 'fake', port: 0 });
    page = await openDashboard();
  });
  afterEach(async () => {
    await page.context().close();
    await server.close();
    expect(problems.splice(0)).toEqual([]);
  });

  async function openDashboard(options: Parameters<Browser['newPage']>[0] = {}): Promise<Page> {
    const permissions = ['clipboard-read', 'clipboard-write'];
    const newPage = await browser.newPage({ permissions, ...options });
    newPage.on('request', (request) => {
      const url = request.url();
      if (!url.startsWith(new URL(server.url).origin) && !url.startsWith('data:'))
        problems.push(url);
    });
    newPage.on('console', (message) => {
      if (message.type() === 'error') problems.push(`${message.text()} ${message.location().url}`);
    });
    newPage.on('pageerror', ({ message }) => problems.push(message));
    await newPage.goto(server.url);
    await healthBanner('Healthy, can lose 1', newPage).waitFor();
    return newPage;
  }

  const setHidden = (isHidden: boolean) =>
    page.evaluate((value) => {
      Object.defineProperty(document, 'hidden', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }, isHidden);
  const healthBanner = (text: string, target = page) =>
    target.getByRole('status').filter({ hasText: text });
  const eventEntry = (text: string) => page.locator('.events').getByText(text);
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const node = (name: string) => page.getByRole('option', { name: new RegExp(`^${name} `) });

  it('shows the failover and the CLI command after "Kill the leader" is clicked', async () => {
    await button('Kill the leader').click();

    await healthBanner('Degraded: n1 killed').waitFor();
    await eventEntry('n2 became leader, term 3').waitFor();
    await eventEntry('n1 was killed. n2 lost contact with it').waitFor();
    expect(await node('n1').getAttribute('aria-label')).toBe('n1 killed');
    await page.getByRole('group', { name: 'Equivalent command' }).getByText('Copy').click();
    await page.getByText('Copied').waitFor();
    const copied = await page.evaluate(() => navigator.clipboard.readText());
    expect(copied).toBe('corral fault kill n1 -n fake');

    await button('Heal all').click();
    await healthBanner('Healthy, can lose 1').waitFor();
  });

  it('can be operated with the keyboard alone', async () => {
    const tabTo = async (text: string): Promise<void> => {
      for (let presses = 0; presses < 40; presses += 1) {
        await page.keyboard.press('Tab');
        const focused = await page.evaluate(() => {
          const element = document.activeElement;
          const label = element instanceof HTMLSelectElement ? element.labels[0] : element;
          return element?.getAttribute('aria-label') ?? label?.textContent ?? '';
        });
        if (focused.startsWith(text)) return;
      }
      throw new Error(`pressing Tab never focused ${text}`);
    };
    await tabTo('Nodes');
    await page.keyboard.press('ArrowRight');
    await page.keyboard.press('ArrowRight');
    expect(await node('n2').getAttribute('aria-selected')).toBe('true');
    await tabTo('Link from n2 to');
    await page.keyboard.press('ArrowDown');
    await page.getByRole('heading', { name: 'n2 ⇄ n1' }).waitFor();
    await page.keyboard.press('ArrowDown');
    await page.getByRole('heading', { name: 'n2 ⇄ n3' }).waitFor();
    await tabTo('Slow');
    await page.keyboard.press('Enter');
    await healthBanner('Degraded: n2 ⇄ n3 slow, 100 ms').waitFor();
    await tabTo('Heal: n2 ⇄ n3');
    await page.keyboard.press('Enter');
    await healthBanner('Healthy').waitFor();
  });

  it('keeps the focus on a button that its own action disables', async () => {
    await node('n2').click();
    await button('Kill').press('Enter');
    await page.getByRole('button', { name: 'Kill', exact: true, disabled: true }).waitFor();
    await page.keyboard.press('Enter');

    expect(await page.locator(':focus').allTextContents()).toEqual(['Kill']);
    await button('Heal').click();
    await healthBanner('Healthy').waitFor();
    expect(source.history.filter(({ kind }) => kind === 'fault')).toHaveLength(1);
  });

  it.each([
    ['Heal all', 'Cluster health'],
    ['Heal: n1 killed', 'Inject and heal faults'],
  ])('moves the focus from the removed button "%s" to its section', async (name, section) => {
    await button('Kill the leader').click();
    await button(name).press('Enter');
    await button(name).waitFor({ state: 'detached' });

    expect(await page.evaluate(() => document.activeElement?.ariaLabel)).toBe(section);
  });

  it('offers only the faults that the nodes support', async () => {
    await node('n2').click();
    await button('Shift clock').waitFor();
    source.updateStatus({ etcd: { file: '/usr/bin/etcd', version: '3.5.0' } });
    await button('Shift clock').waitFor({ state: 'detached' });
    expect(await button('Cut power').count()).toBe(0);
    await page.getByLabel('Link from n2 to').selectOption('n3');
    await button('Slow').waitFor();
    expect(await button('Drop').count()).toBe(0);

    source.updateStatus({ runtime: 'docker' });
    await button('Drop').waitFor();
  });

  it('cuts a link that was selected by dragging between two nodes', async () => {
    await node('n2').hover();
    await page.mouse.down();
    await node('n3').hover();
    await page.mouse.up();
    await page.getByLabel('only traffic from n2').check();
    await button('Cut').click();

    await page.getByText('corral fault partition n2 / n3 --one-way -n fake').first().waitFor();
    expect(await page.locator('.broken title').textContent()).toBe('n2 → n3: cut');
  });

  it('injects a node fault with the parameter from its input', async () => {
    await node('n2').click();
    await page.getByLabel('s', { exact: true }).fill('-90');
    await button('Shift clock').click();

    await page.getByText('corral fault clock n2 --offset -90s -n fake').first().waitFor();
    expect(await page.getByLabel('s', { exact: true }).inputValue()).toBe('-90');
  });

  it('injects the delay that was typed, and none while that is invalid', async () => {
    await node('n2').click();
    await page.getByLabel('Link from n2 to').selectOption('n3');
    const delay = page.getByLabel('ms', { exact: true });
    for (const invalid of ['-1', '']) {
      await delay.fill('100');
      await page.getByRole('button', { name: 'Slow', exact: true, disabled: false }).waitFor();
      await delay.fill(invalid);
      await page.getByRole('button', { name: 'Slow', exact: true, disabled: true }).waitFor();
    }
    await delay.pressSequentially('90000');
    await button('Slow').click();

    await healthBanner('n2 ⇄ n3 slow, 90000 ms').waitFor();
  });

  it('injects faults on client links when the cluster has client proxies', async () => {
    expect(await node('client').count()).toBe(0);
    const { nodes } = await source.status();
    source.updateStatus({
      nodes: nodes.map((member) => ({ ...member, doorUrls: [`http://${member.name}`] })),
    });
    await node('client').hover();
    await page.mouse.down();
    await node('n2').hover();
    await page.mouse.up();
    await button('Refuse').click();
    await healthBanner('Degraded: client ⇄ n2 refused').waitFor();
    await page.getByLabel('Link from client to').selectOption('');
    await button('Isolate').click();

    await page.getByText('corral fault isolate client -n fake').first().waitFor();
    await expect.poll(() => page.locator('.broken').count()).toBe(5);
  });

  it('shows the error and its remedies when a fault is rejected', async () => {
    const remedies = ['corral up --runtime docker'] as const;
    source.inject = () =>
      Promise.reject(new ClusterError('E_FAULT_UNAVAILABLE', 'no packets to lose', { remedies }));
    await button('Kill the leader').click();

    const alert = page.getByRole('alert');
    await alert.getByText('no packets to lose').waitFor();
    expect(await alert.locator('code').allTextContents()).toEqual(remedies);
    expect(problems.splice(0)).toEqual([expect.stringContaining('409')]);
  });

  it('keeps events and recorded actions across a reload', async () => {
    await button('Kill the leader').click();
    await eventEntry('n2 became leader, term 3').waitFor();
    await page.reload();
    await eventEntry('n2 became leader, term 3').waitFor();
    await button('Save as a test').click();

    const text = await page.locator('.test-file pre').textContent();
    expect(text).toContain("await cluster.kill('n1');");
  });

  it('keeps the long lines of a saved test inside their card', async () => {
    await page.setViewportSize({ width: 500, height: 800 });
    await button('Kill the leader').click();
    await button('Save as a test').click();
    await page.locator('.test-file').waitFor();

    const card = page.getByRole('region', { name: 'Recorded actions' });
    expect(await card.evaluate(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)).toBe(
      0,
    );
  });

  it('reports a lost connection and resumes when the server is back', async () => {
    const port = Number(new URL(server.url).port);
    await server.close();
    await page.getByRole('alert').getByText('The cluster is not responding').waitFor();
    expect(await healthBanner('Healthy').count()).toBe(0);
    problems.splice(0);
    await source.inject({ kind: 'kill', node: 'n1' });
    server = await startDashboard({ source, token: 'fake', port });

    await healthBanner('Degraded: n1 killed').waitFor();
    await eventEntry('n2 became leader, term 3').waitFor();
    expect(await page.getByRole('alert').count()).toBe(0);
    problems.splice(0);
  });

  it('stops reconnecting and suggests `corral open` when the token changes', async () => {
    const port = Number(new URL(server.url).port);
    await page.clock.install();
    await server.close();
    server = await startDashboard({ source, token: 'new', port });

    const alert = page.getByRole('alert');
    await alert.getByText("does not contain the cluster's current token").waitFor();
    expect(await alert.locator('code').allTextContents()).toEqual(['corral open']);
    const requestedUrls: string[] = [];
    page.on('request', (request) => requestedUrls.push(request.url()));
    await page.clock.runFor(10_000);
    expect(requestedUrls).toEqual([]);
    problems.splice(0);
  });

  it('closes the event stream while the tab is hidden, and resumes afterward', async () => {
    const waitForWatchers = (count: number): Promise<unknown> =>
      poll(() => source.watcherCount === count || undefined, {
        clock: systemClock,
        what: `${count} watchers`,
        timeoutMs: 10_000,
      });
    source.emit({ kind: 'rollout', text: 'received' });
    await eventEntry('received').waitFor();
    await setHidden(true);
    await waitForWatchers(0);
    for (const text of ['evicted', 'still in history']) source.emit({ kind: 'rollout', text });
    source.history.splice(0, 2);
    await setHidden(false);

    await eventEntry('still in history').waitFor();
    await eventEntry('Some events before this one are no longer retained.').waitFor();
    expect(await page.locator('.event').count()).toBe(2);
    await waitForWatchers(1);
  });

  it('shows the cluster health in the title of a background tab', async () => {
    await page.addInitScript(() => Object.defineProperty(document, 'hidden', { value: true }));
    await page.reload();
    await page.waitForFunction(() => document.title === 'Healthy · fake · Corral');

    expect(await page.getByRole('status').textContent()).toContain('Healthy');
  });

  it('treats a double click as a single click', async () => {
    await button('Kill the leader').hover();
    for (const clickCount of [1, 2]) {
      await page.mouse.down({ clickCount });
      await page.mouse.up({ clickCount });
      // Let the first click take effect before the second one.
      await eventEntry('n2 became leader, term 3').waitFor();
    }
    await button('Heal all').click();
    await healthBanner('Healthy').waitFor();

    expect(source.history.filter(({ kind }) => kind === 'fault')).toHaveLength(1);
  });

  it('clears the selection when the selected node leaves the cluster', async () => {
    await node('w2').click();
    await page.getByLabel('Link from w2 to').selectOption('n1');
    await page.getByRole('heading', { name: 'w2 ⇄ n1' }).waitFor();
    const { nodes } = await source.status();
    source.updateStatus({ nodes: nodes.filter(({ name }) => name !== 'w2') });

    await button('Kill the leader').waitFor();
  });

  it('escapes HTML in event text', async () => {
    const markup = '<img src=x onerror="document.title=1">';
    source.emit({ kind: 'rollout', text: markup });

    await eventEntry(markup).waitFor();
    expect(await page.locator('img').count()).toBe(0);
  });

  it('has no serious accessibility violations and fits a phone screen', async () => {
    // The page's Content-Security-Policy would block the injected axe script.
    const auditedPage = await openDashboard({
      bypassCSP: true,
      viewport: { width: 360, height: 740 },
    });
    await auditedPage.evaluate(axe.source);
    await source.inject({ kind: 'kill', node: 'n1' });
    await source.inject({ kind: 'pause', node: 'w1' }).catch(() => undefined);
    await auditedPage.getByRole('button', { name: 'Heal all' }).waitFor();
    for (const colorScheme of ['light', 'dark'] as const) {
      await auditedPage.emulateMedia({ colorScheme });
      const { violations } = await auditedPage.evaluate(() => window.axe.run());
      const serious = violations.filter(({ impact }) => /serious|critical/.test(impact ?? ''));
      const descriptions = serious.flatMap(({ id, nodes }) =>
        nodes.map(({ html }) => `${id}: ${html}`),
      );
      expect(descriptions, colorScheme).toEqual([]);
    }
    expect(await auditedPage.evaluate(() => document.documentElement.scrollWidth)).toBe(360);
    await auditedPage.context().close();
  });

  it('shows a new event with 60 nodes and 10,000 earlier events', async () => {
    source = new FakeSource({ central: 5, workers: 55 });
    addLongHistory(source, Date.now());
    await page.goto('about:blank');
    await server.close();
    server = await startDashboard({ source, token: 'fake', port: 0 });
    await page.goto(server.url);
    await eventEntry(`n1 became leader, term ${longHistoryLastTerm}`).waitFor();
    await button('All').click();

    source.now = Date.now();
    source.emit({ kind: 'rollout', text: 'a new event' });

    await eventEntry('a new event').waitFor();
  });
});
