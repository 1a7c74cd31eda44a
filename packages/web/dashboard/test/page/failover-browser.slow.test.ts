// Browser tests of what the dashboard shows while a real three-node cluster fails over.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { linksAmong, linksBetween } from '@corral/check/faults';
import type { DirectedLink } from '@corral/check/faults';
import { Cluster } from '@corral/cluster';
import { browserOptions, hasBrowserFor } from '@corral/kit/testing';
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';

describe.skipIf(!hasBrowserFor('the dashboard'))('dashboard during a failover', () => {
  const members = ['n1', 'n2', 'n3'];
  let home: string;
  let cluster: Cluster;
  let browser: Browser;
  let page: Page;

  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'corral-dashboard-'));
    const spec = { name: `failover-${process.pid}`, runtime: 'process', workers: 0 } as const;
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
  });
  afterEach(async () => {
    await page.close();
    await cluster.heal();
    await cluster.waitFor.healthy();
  });

  const cut = (links: readonly DirectedLink[]) => cluster.inject({ kind: 'cut', links });
  const waitForUpdates = (state: string) => page.getByText(state, { exact: true }).waitFor();
  const waitForValue = (value: string) =>
    page.getByRole('region', { name: 'Value' }).getByText(value, { exact: true }).waitFor();

  const keyspaces = {
    v2: {
      put: async (node: string, value: string) => {
        await using client = await cluster.client({ node });
        await client.keys.set('/color', value);
      },
      select: () => page.getByRole('treeitem', { name: 'color', exact: true }).click(),
    },
    v3: {
      put: async (node: string, value: string) => {
        await using client = await cluster.etcd3({ node });
        await client.put('color', value);
      },
      select: () => page.getByRole('listbox', { name: 'Keys' }).selectOption({ label: 'color' }),
    },
  };

  describe.each(['v2', 'v3'] as const)('the %s keys', (api) => {
    const { put, select } = keyspaces[api];

    beforeEach(async () => {
      await put('n1', 'old');
      await page.goto(`${cluster.pageUrl}#keys`);
      await page.getByRole('button', { name: `${api} keyspace` }).click();
      await select();
      await waitForValue('old');
      await waitForUpdates('live');
    });

    it.each(['cut', 'pause', 'kill'] as const)('follow a new leader after a %s', async (kind) => {
      const { name: leader } = await cluster.resolve('leader');
      const others = members.filter((name) => name !== leader);

      await (kind === 'cut'
        ? cut(linksBetween([leader], others))
        : cluster.inject({ kind, node: leader }));
      await expect
        .poll(async () => (await cluster.status()).leader, { timeout: 30_000 })
        .toBeOneOf(others);
      // The view must recover by itself, before a write wakes its watch.
      await waitForUpdates('live');
      await put(others[0]!, 'new');

      await waitForValue('new');
    });

    it('are marked as possibly stale while there is no leader', async () => {
      await cut(linksAmong(members));

      await waitForUpdates('may be stale: no leader');
    });
  });

  it('reports an outage that includes the whole time without a quorum', async () => {
    await cut(linksAmong(members));
    const cutAt = Date.now();
    const hasSteppedDown = async () =>
      (await cluster.status()).nodes.every(({ raft }) => raft !== null && raft.role !== 'leader');
    await expect.poll(hasSteppedDown, { timeout: 30_000 }).toBe(true);
    const healedAt = Date.now();

    await cluster.heal();
    await cluster.waitFor.healthy();

    const election = (await cluster.events()).events.findLast(
      (event) => event.kind === 'election',
    )!;
    expect(election.at).toBeGreaterThanOrEqual(healedAt);
    expect(election.at - election.waitedMs!).toBeLessThanOrEqual(cutAt);
  });
});
