// Tests the dashboard in a browser against a real cluster. Its buttons must affect the cluster, and
// the cluster's events must appear on the page.
import { withNodeImage } from '@corral/cluster/testing';
import { browserOptions, findRealEtcds, hasBrowserFor, reportNotTested } from '@corral/kit/testing';
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { test } from 'corral/vitest';
import { afterAll, beforeAll, describe, expect, onTestFinished } from 'vitest';
import { canBoot, describeEachRuntime } from '../../support/each-runtime.js';
import { createClient, expectNoDataLoss, startWorkload } from '../../support/helpers.js';
import { stableLeader } from '../../support/stable-leader.js';

const hasRealEtcd = findRealEtcds(process.env['PATH'] ?? '').length > 0;
if (!hasRealEtcd)
  reportNotTested('the dashboard of a real etcd is not tested here: apt-get install etcd-server');

const applicationConfig = `#cloud-config
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/3f1c9a7be2d04c58a6e1b7d09c4f2e85
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://0.0.0.0:2379
    listen-peer-urls: http://$private_ipv4:2380
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
    - name: db.service
      command: start
      content: |
        [Service]
        ExecStart=/bin/sleep infinity
`;

describe.skipIf(!hasBrowserFor('the dashboard on a real cluster'))('the dashboard', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await chromium.launch(browserOptions);
  });
  afterAll(() => browser.close());

  const openPage = async (url: string): Promise<Page> => {
    const page = await browser.newPage();
    onTestFinished(() => page.close());
    await page.goto(url);
    return page;
  };
  const statusBanner = (page: Page, text: string) =>
    page.getByRole('status').filter({ hasText: text });
  const eventLogEntry = (page: Page, text: string) => page.locator('.events').getByText(text);

  describeEachRuntime('on %s nodes', (runtime) => {
    test.extend('spec', { runtime, workers: 2, failover: 'quick', set: stableLeader })(
      'kills the leader from a button and shows the failover after a page reload',
      async ({ cluster }) => {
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

    test.extend('spec', { runtime, failover: 'quick', set: stableLeader })(
      'follows membership changes made with etcdctl',
      async ({ cluster }) => {
        const page = await openPage(cluster.pageUrl!);
        const [leader, follower] = [
          await cluster.resolve('leader'),
          await cluster.resolve('follower'),
        ];
        /** etcd rejects membership changes until the members have been connected for 5 s. */
        const changeMembers = (args: string) => {
          const command = ['sh', '-c', `ETCDCTL_API=3 etcdctl member ${args} 2>&1; true`];
          const change = async () => (await cluster.exec(leader.name, command)).stdout;
          return expect.poll(change, { interval: 1_000, timeout: 60_000 }).toMatch(/^Member /);
        };

        await changeMembers(`add a --peer-urls=http://${leader.address}:12380`);
        await page.getByText('3 of 4 voting members').waitFor();
        const { id } = (await cluster.status()).otherMembers![0]!;
        await statusBanner(page, `Degraded: member ${id} not started`).waitFor();

        await changeMembers(`remove ${id}`);
        await changeMembers(`add b --learner --peer-urls=http://${leader.address}:22380`);
        await expect
          .poll(() => cluster.status(), { timeout: 60_000 })
          .toMatchObject({ state: 'healthy', tolerates: 1, otherMembers: [{ learner: true }] });

        await changeMembers(`remove ${follower.memberId!}`);
        await statusBanner(page, 'Healthy, 2 of 2 central nodes').waitFor();
        await page.getByRole('option', { name: `${follower.name} removed` }).waitFor();

        await cluster.stop();
        await cluster.start();
        await cluster.waitFor.healthy({ within: '60s' });
        expect(await cluster.resolve(follower.name)).toMatchObject({ removed: true });
      },
    );

    const cloudConfigs = { central: { file: 'application.yaml', text: applicationConfig } };

    test.extend('spec', { runtime, central: 1, cloudConfigs })(
      "shows the application, fleet's units and the reboot lock",
      async ({ cluster }) => {
        const page = await openPage(cluster.pageUrl!);
        const application = page.getByRole('region', { name: 'Application' });
        await application.getByRole('row', { name: /^db.service running .* n1$/ }).waitFor();

        await cluster.fleet().start('web.service', '[Service]\nExecStart=/bin/sleep infinity\n');
        await page.getByRole('link', { name: 'Units' }).click();
        await page.getByRole('row', { name: 'web.service running active (running)' }).waitFor();

        expect(await cluster.exec('n1', 'locksmithctl lock')).toMatchObject({ code: 0 });
        await page.getByRole('link', { name: 'Locks' }).click();
        await page.getByText('1 of 1 reboot slots in use').waitFor();
        const command = (await page.locator('.command code').textContent())!;
        expect(await cluster.exec('n1', command.split(' -- ')[1]!)).toMatchObject({ code: 0 });
        await page.getByText('No machine holds the lock').waitFor();
      },
    );
  });

  const containerTest = test.extend('spec', { runtime: 'docker', central: 1, failover: 'quick' });

  containerTest.runIf(canBoot('docker'))(
    withNodeImage('names the full disk of a container until it has space again'),
    async ({ cluster }) => {
      const page = await openPage(cluster.pageUrl!);
      const sh = async (script: string) => (await cluster.exec('n1', ['sh', '-ec', script])).stdout;
      const moveToSmallDisk = `systemctl stop etcd2; cp -a /var/lib/etcd2 /tmp/saved
      mount -t tmpfs -o size=32m small /var/lib/etcd2; cp -a /tmp/saved/. /var/lib/etcd2
      systemctl start etcd2; echo moved`;
      expect(await sh(moveToSmallDisk)).toBe('moved\n');
      await cluster.waitFor.healthy({ within: '60s' });

      // The writes use up the space that the member has reserved.
      await sh(`head -c 32m /dev/zero >/var/lib/etcd2/fill || true
      for i in $(seq 40); do head -c 1000000 /dev/zero | etcdctl put k$i || break; done`);

      await statusBanner(page, 'n1 disk full').waitFor();
      await page.getByText('What to do: the disk of n1 is full').click();
      await page.getByText('docker system df').waitFor();
      await expect(cluster.waitFor.healthy({ within: '1s' })).rejects.toThrow(/disk/);

      await sh('rm /var/lib/etcd2/fill');
      await statusBanner(page, 'Healthy').waitFor();
      expect(await sh('etcdctl put a b')).toBe('OK\n');
    },
  );

  const etcdTest = test.extend('spec', { runtime: 'process', store: 'etcd' });

  etcdTest.runIf(canBoot('process') && hasRealEtcd)(
    'shows the failover, the keys and the logs of a real etcd',
    async ({ cluster }) => {
      const page = await openPage(cluster.pageUrl!);
      const leader = await cluster.waitFor.leader();
      await statusBanner(page, 'Healthy').waitFor();
      await page.getByRole('button', { name: 'Kill the leader' }).click();
      const { name } = await cluster.waitFor.leader({ not: leader });
      await eventLogEntry(page, `${name} became leader, term`).first().waitFor();

      await using etcd = await cluster.etcd3({ node: name });
      await etcd.put('color', 'red');
      await page.getByRole('link', { name: 'Keys' }).click();
      await page.getByRole('listbox', { name: 'Keys' }).selectOption({ label: 'color' });
      await page.getByRole('region', { name: 'Value' }).getByText('red').waitFor();

      await page.getByRole('link', { name: 'Logs' }).click();
      await page.getByRole('searchbox').fill(`${name} became leader`);
      const line = page.locator('.log-line', { hasText: 'became leader' }).last();
      expect(await line.textContent()).toMatch(/\d\d:\d\d:\d\d\.\d{3} n\d/);
    },
  );

  const processTest = test.extend('spec', { runtime: 'process', workers: 2, failover: 'quick' });

  processTest.runIf(canBoot('process'))(
    "reports a write rate that matches the members' own counters",
    async ({ cluster }) => {
      const { nodes } = await cluster.status();
      const fetchSetCount = async (): Promise<number> => {
        const response = await fetch(`${nodes[0]!.clientUrls[0]!}/v2/stats/store`);
        return ((await response.json()) as { readonly setsSuccess: number }).setsSuccess;
      };
      await using client = await createClient(cluster);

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
    },
  );
});
