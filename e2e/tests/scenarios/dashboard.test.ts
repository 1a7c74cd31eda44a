// Tests the dashboard in a browser against a real cluster. Its buttons must affect the cluster, and
// the cluster's events must appear on the page.
import { browserOptions, hasBrowserFor } from '@corral/kit/testing';
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect } from 'vitest';
import { it, runtimes } from '../../support/fixtures.js';
import { createClient, expectNoDataLoss, startWorkload } from '../../support/helpers.js';

describe.skipIf(!hasBrowserFor('the dashboard on a real cluster'))('the dashboard', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await chromium.launch(browserOptions);
  });
  afterAll(() => browser.close());

  const statusBanner = (page: Page, text: string) =>
    page.getByRole('status').filter({ hasText: text });
  const eventLogEntry = (page: Page, text: string) => page.locator('.events').getByText(text);

  it.for(runtimes)(
    'kills the leader from a button and shows the failover after a page reload (%s)',
    async (runtime, { sharedCluster }) => {
      const cluster = await sharedCluster({ runtime });
      const page = await browser.newPage();
      const requestOrigins: string[] = [];
      page.on('request', (request) => requestOrigins.push(new URL(request.url()).origin));
      await page.goto(cluster.pageUrl!);
      await statusBanner(page, 'Healthy').waitFor();
      const { leader } = await cluster.status();
      const workload = await startWorkload(cluster);

      await page.getByRole('button', { name: 'Kill the leader' }).click();
      // Reload while the failover is in progress.
      await page.reload();

      await statusBanner(page, `Degraded: ${leader!} killed`).waitFor();
      const newLeader = await cluster.waitFor.leader({ not: leader! });
      await eventLogEntry(
        page,
        `${newLeader.name} became leader, term ${newLeader.raft!.term}`,
      ).waitFor();
      await eventLogEntry(page, `${leader!} was killed`).first().waitFor();
      for (const label of [`${leader!} killed`, `${newLeader.name} leader`]) {
        await page.getByRole('option', { name: label }).waitFor();
      }

      await page.getByRole('button', { name: 'Heal all' }).click();
      await statusBanner(page, 'Healthy').waitFor();
      await expectNoDataLoss(workload);
      expect([...new Set(requestOrigins)]).toEqual([new URL(cluster.pageUrl!).origin]);
      await page.close();
    },
  );

  it("reports a write rate that matches the members' own counters", async ({ sharedCluster }) => {
    const cluster = await sharedCluster();
    const { nodes } = await cluster.status();
    const fetchSetCount = async (): Promise<number> => {
      const response = await fetch(`${nodes[0]!.clientUrls[0]!}/v2/stats/store`);
      return ((await response.json()) as { readonly setsSuccess: number }).setsSuccess;
    };
    const client = await createClient(cluster);

    let setsBefore = 0;
    let previousSampleAt: number | undefined;
    let countedWrites = 0;
    for await (const update of cluster.watch()) {
      if (update.kind !== 'rates') continue;
      const { at: sampledAt, writesPerSecond } = update.rates;
      // Start writing after the first sample, so that every write is counted in a later sample.
      if (previousSampleAt === undefined) {
        setsBefore = await fetchSetCount();
        for (let i = 0; i < 50; i += 1) await client.keys.set('/counted', String(i));
      } else countedWrites += (writesPerSecond * (sampledAt - previousSampleAt)) / 1_000;
      previousSampleAt = sampledAt;
      if (countedWrites > 0 && writesPerSecond === 0) break;
    }

    expect(Math.round(countedWrites)).toBe((await fetchSetCount()) - setsBefore);
  });
});
