// Tests the dashboard in a browser against a real cluster. Its buttons must affect the cluster, and
// the cluster's events must appear on the page.
import { browserOptions, hasBrowserFor } from '@corral/kit/testing';
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { World, runtimes } from '../../support/world.js';

describe.skipIf(!hasBrowserFor('the dashboard on a real cluster'))('the dashboard', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await chromium.launch(browserOptions);
  });
  afterAll(() => browser.close());

  const verdict = (page: Page, text: string) => page.getByRole('status').filter({ hasText: text });
  const told = (page: Page, text: string) => page.locator('.events').getByText(text);

  it.each(runtimes)(
    'kills the leader of %s nodes on a click and keeps the events across a reload',
    async (runtime) => {
      await using world = await World.share({ runtime });
      const { cluster } = world;
      const page = await browser.newPage();
      const requests: string[] = [];
      page.on('request', (request) => requests.push(new URL(request.url()).origin));
      await page.goto(cluster.pageUrl!);
      await verdict(page, 'Healthy').waitFor();
      const { leader } = await cluster.status();
      const load = await world.load();

      await page.getByRole('button', { name: 'Kill the leader' }).click();
      // Reload while the failover is in progress.
      await page.reload();

      await verdict(page, `Degraded: ${leader!} killed`).waitFor();
      const next = await cluster.waitFor.leader({ not: leader! });
      await told(page, `${next.name} became leader, term ${next.raft!.term}`).waitFor();
      await told(page, `${leader!} was killed`).first().waitFor();
      for (const label of [`${leader!} killed`, `${next.name} leader`]) {
        await page.getByRole('option', { name: label }).waitFor();
      }

      await page.getByRole('button', { name: 'Heal all' }).click();
      await verdict(page, 'Healthy').waitFor();
      await world.expectNothingLost(load);
      expect([...new Set(requests)]).toEqual([new URL(cluster.pageUrl!).origin]);
      await page.close();
    },
  );

  it("reports a write rate that matches the members' own counters", async () => {
    await using world = await World.share();
    const { cluster } = world;
    const { nodes } = await cluster.status();
    const stored = async (): Promise<number> => {
      const response = await fetch(`${nodes[0]!.clientUrls[0]!}/v2/stats/store`);
      return ((await response.json()) as { readonly setsSuccess: number }).setsSuccess;
    };
    const client = await world.client();

    let before = 0;
    let last: number | undefined;
    let counted = 0;
    for await (const news of cluster.watch()) {
      if (news.kind !== 'rates') continue;
      const { at, writesPerSecond } = news.rates;
      // Start writing after the first sample, so that every write is counted in a later sample.
      if (last === undefined) {
        before = await stored();
        for (let i = 0; i < 50; i += 1) await client.keys.set('/counted', String(i));
      } else counted += (writesPerSecond * (at - last)) / 1_000;
      last = at;
      if (counted > 0 && writesPerSecond === 0) break;
    }

    expect(Math.round(counted)).toBe((await stored()) - before);
  });
});
