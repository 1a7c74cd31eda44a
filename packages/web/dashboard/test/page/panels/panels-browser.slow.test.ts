// Browser tests of the logs, units, locks and discovery panels, and of behavior that all panels share.
import { browserOptions, hasBrowserFor } from '@corral/kit/testing';
import axe from 'axe-core';
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { startDashboard } from '../../../src/index.js';
import type { RunningDashboard } from '../../../src/index.js';
import { bufferedLinesMax } from '../../../src/page/panels/logs/log-buffer.js';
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
  const pageErrors: string[] = [];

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
    page = await openDashboard();
  });
  afterEach(async () => {
    await page.close();
    await server.close();
    expect(pageErrors.splice(0)).toEqual([]);
  });

  async function openDashboard(options: Parameters<Browser['newPage']>[0] = {}): Promise<Page> {
    const newPage = await browser.newPage(options);
    newPage.on('console', (message) => {
      if (message.type() === 'error') pageErrors.push(message.text());
    });
    newPage.on('pageerror', ({ message }) => pageErrors.push(message));
    await newPage.goto(server.url);
    return newPage;
  }
  async function openView(title: string, target = page): Promise<void> {
    await target.getByRole('link', { name: title }).click();
    await target.getByRole('main', { name: title }).waitFor();
  }
  async function put(path: string, value: string): Promise<void> {
    const body = new URLSearchParams({ value });
    expect((await fetch(`${storeUrl}/v2/keys${path}`, { method: 'PUT', body })).ok).toBe(true);
  }
  function log(node: string, msg: string, level = 'info', loggedAt = Date.now()): void {
    const time = new Date(loggedAt).toISOString();
    source.logLines.push({ node, time, text: JSON.stringify({ time, level, msg }) });
  }
  const button = (name: string | RegExp) => page.getByRole('button', { name, exact: true });
  const logLine = (text: string) => page.getByRole('log').getByText(text);

  it('streams log lines, and can pause them or filter them by text and node', async () => {
    log('n1', 'lost leader', 'warn');
    log('n2', 'started an election');
    await openView('Logs');
    await logLine('warn lost leader').waitFor();
    await logLine('started an election').waitFor();
    log('n2', 'won <b>the</b> election');
    await logLine('won <b>the</b> election').waitFor();

    await page.getByRole('searchbox').fill('won');
    await logLine('lost leader').waitFor({ state: 'detached' });
    await page.getByRole('searchbox').fill('');

    await button('Pause').click();
    log('n1', 'logged during the pause');
    await button('Pause (1 new)').click();
    await logLine('logged during the pause').waitFor();

    await button('n1').click();
    await logLine('won').waitFor({ state: 'detached' });
    await logLine('lost leader').waitFor();
  });

  it('finds a log line from an earlier day, and shows its date', async () => {
    log('n1', 'lost leader', 'info', Date.parse('2026-01-02T10:20:30.456Z'));
    log('n2', 'won the election');
    await openView('Logs');
    await logLine('won the election').waitFor();
    await page.getByRole('searchbox').fill('lost');
    await logLine('won the election').waitFor({ state: 'detached' });

    expect(await page.getByRole('log').textContent()).toMatch(/^Jan 2, 10:20:30.456 n1 +lost/);
  });

  it('says which command searches the log lines beyond its limit', async () => {
    for (let i = 0; i <= bufferedLinesMax; i += 1) log('n1', `line ${i}`);
    await openView('Logs');
    await logLine(`line ${bufferedLinesMax}`).waitFor();

    expect(await page.getByRole('main').textContent()).toMatch(
      /Lines before [\d:.]+ are not shown or searched.*corral logs -n fake --unit etcd2.service --grep/,
    );
  });

  it('names the time of the oldest log line that it has kept', async () => {
    const start = Date.parse('2026-01-02T10:00:00Z');
    for (let i = 0; i < bufferedLinesMax; i += 1) log('n1', `line ${i}`, 'info', start + i);
    await openView('Logs');

    expect(await page.getByText('are not shown or searched').textContent()).toContain(
      'Lines before Jan 2, 10:00:00.000 ',
    );
  });

  it('shows the timeline and the logs in the same time zone, and names it', async () => {
    source.now = Date.now();
    const timeOfDay = new Date(source.now).toISOString().slice(11, 19);
    source.emit({ kind: 'rollout', text: 'new code' });
    log('n1', 'started', 'info', source.now);
    await page.close();
    page = await openDashboard({ timezoneId: 'Asia/Kolkata' });

    expect(await page.locator('.event time').textContent()).toContain(timeOfDay);
    await openView('Logs');
    expect(await page.locator('.log-line .clock').textContent()).toContain(timeOfDay);
    expect(await page.getByRole('banner').textContent()).toContain('Times are in UTC');
  });

  it("keeps the validator's text across views and reloads", async () => {
    const validator = page.frameLocator('iframe');
    const editor = validator.getByRole('textbox', { name: 'Cloud-config' });
    const text = '#cloud-config\nunitz: []';
    await openView('Cloud-config');
    await editor.fill(text);

    await openView('Overview');
    await openView('Cloud-config');
    await expect.poll(() => editor.inputValue()).toBe(text);
    await page.reload();
    await validator.getByRole('button', { name: 'unrecognized key "unitz"' }).waitFor();
    expect(await editor.inputValue()).toBe(text);
  });

  it('shows the application without fleet, and names a restart loop as text', async () => {
    const status = await source.status();
    const userUnits = [
      { name: '<i>db</i>.service', state: 'running', restarts: 4, problem: 'restart-loop' },
    ] as const;
    source.updateStatus({
      nodes: status.nodes.map((node) => (node.role === 'worker' ? { ...node, userUnits } : node)),
      publishedPorts: [{ node: 'w1', port: 5432, hostPort: 15432 }],
    });

    const application = page.getByRole('region', { name: 'Application' });
    await application.getByText('localhost:15432 → w1:5432').waitFor();
    expect(await application.locator('tbody tr > *').allTextContents()).toEqual([
      '<i>db</i>.service',
      'keeps restarting',
      '4',
      'w1 w2',
    ]);
    expect(await page.getByRole('region', { name: 'Cluster health' }).textContent()).toMatch(
      /^Healthy.* · <i>db<\/i>.service keeps restarting on w1 w2/,
    );
  });

  it('shows the units of many machines in one column, failures first', async () => {
    const nodes = Array.from({ length: 50 }, (_, index) => `w${index + 1}`);
    const failed = { active: 'failed', sub: 'failed' };
    const places = nodes.map((node) => ({ node, ...(node === 'w50' ? failed : running) }));
    source.fleetStatus = {
      nodes,
      units: [
        { name: 'db.service', wanted: 'launched', places: places.slice(0, 1) },
        { name: 'log.service', wanted: 'launched', places },
      ],
    };

    await openView('Units');
    await page.getByRole('heading', { name: '2 units' }).waitFor();

    expect(await page.locator('.units td .state').allTextContents()).toEqual([
      '✕ failed (failed) on w50',
      '● active (running) on w1..w49',
      '● active (running) on w1',
    ]);
  });

  it('shows units by machine, or a hint if no node runs fleet', async () => {
    await openView('Units');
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

    const [web] = source.fleetStatus.units;
    source.fleetStatus = { nodes: ['n2'], units: [{ ...web!, duplicatedOn: ['n1', 'n2'] }] };
    await page.getByText('running on n1, n2, but should run on only one node').waitFor();
  });

  it("shows a loading message until a panel's data arrives", async () => {
    let releaseResponses = (): void => undefined;
    const responsesReleased = new Promise<void>((resolve) => (releaseResponses = resolve));
    await page.route('**/api/v1/*', async (route) => {
      await responsesReleased;
      await route.continue();
    });
    for (const title of ['Units', 'Locks', 'Discovery']) {
      await openView(title);
      await page.getByText('Loading …').waitFor();
    }
    releaseResponses();
    await page.getByText('Loading …').waitFor({ state: 'detached' });
  });

  it('shows the holder of the reboot lock and the unlock command', async () => {
    await openView('Locks');
    await page.getByText('No machine holds the lock').waitFor();
    const id = source.plan.nodes[3]!.machineId;
    const semaphore = JSON.stringify({ semaphore: 0, max: 1, holders: [id] });
    await put('/coreos.com/updateengine/rebootlock/semaphore', semaphore);

    await page.getByText('1 of 1 reboot slots in use').waitFor();
    await page.getByText(`corral exec n1 -n fake -- locksmithctl unlock ${id}`).waitFor();
  });

  it('shows the registered and free slots of the discovery token', async () => {
    await openView('Discovery');
    await page.getByText('This cluster has no discovery token').waitFor();
    const register = (name: string) => put(`/token/${name}`, `${name}=http://${name}:2380`);
    for (const name of ['n3', 'n1']) await register(name);
    source.updateStatus({ discovery: { url: `${storeUrl}/v2/keys`, token: 'token', size: 3 } });

    await page.getByText('n2 is missing').waitFor();
    const slotNames = await page.getByRole('table').locator('td:nth-child(2)').allTextContents();
    expect(slotNames).toEqual(['n3', 'n1', 'free']);
    await register('n2');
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
    const auditedPage = await openDashboard({ bypassCSP: true });
    await auditedPage.evaluate(axe.source);
    const prepareByView = {
      Keys: async () => {
        await auditedPage.getByRole('treeitem', { name: 'app' }).click();
        await auditedPage.getByRole('button', { name: 'Edit' }).click();
      },
      Logs: () => auditedPage.getByText('the disk is full').waitFor(),
      Units: () => auditedPage.getByRole('table').waitFor(),
      Locks: () => auditedPage.locator('.panel').waitFor(),
      Discovery: () => auditedPage.locator('.panel, .empty').waitFor(),
    };
    const problems: string[] = [];
    for (const [title, prepare] of Object.entries(prepareByView)) {
      await auditedPage.setViewportSize({ width: 1_280, height: 800 });
      await openView(title, auditedPage);
      await prepare();
      for (const colorScheme of ['light', 'dark'] as const) {
        await auditedPage.emulateMedia({ colorScheme });
        const { violations } = await auditedPage.evaluate(() => window.axe.run());
        const serious = violations.filter(({ impact }) => /serious|critical/.test(impact ?? ''));
        const descriptions = serious.flatMap(({ id, nodes }) =>
          nodes.map(({ html }) => `${id}: ${html}`),
        );
        problems.push(
          ...descriptions.map((description) => `${title}, ${colorScheme}: ${description}`),
        );
      }
      await auditedPage.setViewportSize({ width: 320, height: 640 });
      const width = await auditedPage.evaluate(() => document.documentElement.scrollWidth);
      if (width > 320) problems.push(`${title} is ${width} pixels wide`);
    }
    await auditedPage.close();

    expect(problems).toEqual([]);
  });
});
