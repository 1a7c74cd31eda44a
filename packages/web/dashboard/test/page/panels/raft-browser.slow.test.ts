// Browser tests of the Raft view, with a real cluster of three members.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { browserOptions, hasBrowserFor, rawFetch } from '@corral/kit/testing';
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';

describe.skipIf(!hasBrowserFor('the dashboard'))('the Raft view in a browser', () => {
  let home: string;
  let cluster: Cluster;
  let browser: Browser;
  let page: Page;

  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'corral-raft-view-'));
    // The isolated leader must receive a write before CheckQuorum deposes it, even on a busy host.
    const set = { 'election-timeout': 5_000 };
    const spec = { name: `raft-view-${process.pid}`, central: 3, workers: 0, set };
    cluster = await Cluster.up({ home, spec, environment: process.env });
    browser = await chromium.launch(browserOptions);
  });
  afterAll(async () => {
    await browser.close();
    await cluster.down();
    rmSync(home, { recursive: true });
  });
  beforeEach(async () => {
    page = await browser.newPage();
    page.setDefaultTimeout(60_000);
    await page.goto(`${cluster.pageUrl}#raft`);
  });
  afterEach(async () => {
    await page.close();
    await cluster.heal();
    await cluster.waitFor.healthy({ within: '60s' });
  });

  const findRow = (node: string) =>
    page
      .frameLocator('iframe.current')
      .locator(`section:visible tr:has(td:first-child:text-is("${node}"))`);
  const put = (url: string | undefined, signal: AbortSignal | null = null) =>
    fetch(`${url}/v2/keys/hidden-key?value=hidden-value`, { method: 'PUT', signal });

  it("shows an isolated leader's uncommitted entry, and its replacement after the healing", async () => {
    const { name, clientUrls } = await cluster.resolve('leader');
    const links = ['n1', 'n2', 'n3']
      .filter((other) => other !== name)
      .flatMap((other) => [
        { from: name, to: other },
        { from: other, to: name },
      ]);
    const uncommitted = findRow(name).locator('.entry:not(.committed)');
    const request = new AbortController();

    await cluster.inject({ kind: 'cut', links });
    const write = put(clientUrls[0], request.signal).catch(() => undefined);
    await uncommitted.first().waitFor();
    await cluster.waitFor.until(
      'a new leader',
      ({ leader }) => (leader ?? name) !== name || undefined,
      { within: '60s' },
    );
    request.abort();
    await write;
    await cluster.heal();

    const steps = page.frameLocator('iframe.current').locator('label');
    await steps
      .filter({ hasText: new RegExp(`${name} .*replaces its entries .* deletes \\d+/\\d+`) })
      .waitFor();
    await uncommitted.first().waitFor({ state: 'detached' });
  });

  it.each([
    ['pause', 'paused'],
    ['kill', 'killed'],
  ] as const)('shows no log for a member after a %s', async (kind, state) => {
    const { name } = await cluster.resolve('follower');
    await findRow(name).locator('.entry').first().waitFor();

    await cluster.inject({ kind, node: name });

    await findRow(name).getByText(`${state}: its events are unavailable`).waitFor();
    expect(await findRow(name).locator('.entry').count()).toBe(0);
  });

  it('says that it is paused once the user interacts with the steps', async () => {
    await findRow('n1').waitFor();

    await page.locator('.raft').click();

    await page.getByText('Paused: this is not the current state.').waitFor();
    expect(await page.locator('iframe').count()).toBe(1);
  });

  it.each(['Resume', 'a return to the tab'])('says that it is updating after %s', async (cause) => {
    const setHidden = (isHidden: boolean) =>
      page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${isHidden}, configurable: true });
        document.dispatchEvent(new Event('visibilitychange'))`);
    const status = page.locator('.raft [role=status]');
    const release = Promise.withResolvers<undefined>();
    await findRow('n1').waitFor();
    await (cause === 'Resume'
      ? page.locator('.raft').getByText('Pause', { exact: true }).click()
      : setHidden(true));
    await page.route('**/raft', (route) => release.promise.then(() => route.continue()));

    await (cause === 'Resume' ? page.getByText('Resume').click() : setHidden(false));

    await page.locator('iframe:not(.current)').waitFor({ state: 'attached' });
    expect(await status.textContent()).toBe('Updating…');
    release.resolve(undefined);
    await status.getByText('Live.').waitFor();
  });

  it('gets events without keys or values from a member', async () => {
    const { clientUrls } = await cluster.resolve('leader');
    await put(clientUrls[0]);

    const { body } = await rawFetch(`${clientUrls[0]}/debug/raft`);

    expect(body).toContain('append term');
    expect(body).not.toContain('hidden');
  });
});
