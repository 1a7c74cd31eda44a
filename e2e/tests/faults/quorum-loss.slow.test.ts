// Takes away the quorum, by killing all members or by cutting the links between them.
import { linksBetween, listMemberLinks } from '@corral/cluster';
import type { Cluster, DirectedLink } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import { expect } from 'corral/vitest';
import { interrupt } from './support/faults.js';
import { measureMs } from './support/latency.js';
import {
  eventually,
  failoverMsMax,
  listMembers,
  shortTimeout,
  test,
  testWith,
  waitForWrites,
} from './support/matrix-test.js';

test('after all members are killed, a restarted majority has every acknowledged write and accepts new ones', async ({
  cluster,
  startLoad,
  limits,
}) => {
  const [leader, ...followers] = await listMembers(cluster);
  const workload = await startLoad({ ...shortTimeout, rate: undefined });
  await waitForWrites(workload, 200);

  await interrupt(cluster, 'kill', leader, ...followers);
  await Promise.all(followers.map((node) => cluster.act(node, 'start')));

  limits.expectDuration(
    'the first write',
    await measureMs(() => waitForWrites(workload, 1)),
    failoverMsMax,
  );
});

const partitions: readonly [string, number, (cluster: Cluster) => readonly DirectedLink[]][] = [
  ['every link is cut', 3, ({ plan }) => listMemberLinks(plan)],
  ['four members are split in half', 4, () => linksBetween(['n1', 'n2'], ['n3', 'n4'])],
];

for (const [situation, central, listLinks] of partitions) {
  testWith({ central })(
    `no write succeeds while ${situation}, and writes resume after an election`,
    async ({ cluster, startLoad, limits }) => {
      const workload = await startLoad({
        ...shortTimeout,
        clients: central,
        through: await listMembers(cluster),
      });

      await cluster.inject({ kind: 'cut', links: listLinks(cluster) });
      await cluster.waitFor.until(
        'the leader to step down',
        ({ leader }) => leader === null || undefined,
        eventually,
      );
      const before = workload.counts;
      await systemClock.sleep(2_000);
      await expect
        .poll(() => workload.counts.operations)
        .toBeGreaterThan(before.operations + central);

      expect(workload.counts.acknowledged).toBe(before.acknowledged);
      await cluster.heal();
      limits.expectDuration(
        'the first write',
        await measureMs(() => waitForWrites(workload, 1)),
        failoverMsMax,
      );
    },
  );
}
