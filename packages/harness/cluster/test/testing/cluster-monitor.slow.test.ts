import { ClusterMonitor } from '../../src/testing/cluster-monitor.js';
import { expect, test } from '../../src/vitest.js';

test('the monitor reports a lock that is deleted while a client holds it, and times the convergence', async ({
  cluster,
  seed,
}) => {
  const monitor = new ClusterMonitor(cluster, { apis: ['v3'], seed, environment: process.env });
  const { directory } = await monitor.startWorkload({ keys: 'lock' });
  await using client = await cluster.etcd3();

  await expect
    .poll(async () => (await client.delete({ prefix: `${directory}/locks/` })).deleted)
    .toBeGreaterThan(0);

  expect(await monitor.finish(true)).toEqual([
    expect.stringMatching(/locks\/\d: client \d+ lost its lease \d+ ms after a renewal/),
  ]);
  expect(monitor.convergenceMs).toBeGreaterThan(0);
});

test("the monitor finds the winners of elections in the members' logs, also if their clocks are behind", async ({
  cluster,
  seed,
}) => {
  const monitor = new ClusterMonitor(cluster, { apis: ['v3'], seed, environment: process.env });
  await monitor.leaders.stop();
  await cluster.shiftClock('all', { offsetMs: -3_600_000 });
  const oldLeader = await cluster.waitFor.leader();
  await cluster.kill(oldLeader.name);
  const { name, raft } = await cluster.waitFor.leader({ not: oldLeader });

  // The monitor no longer polls, so only the logs can contradict this.
  monitor.leaders.record({ nodes: [{ name: oldLeader.name, raft }] });

  expect(await monitor.finish(false)).toEqual([
    `two leaders in term ${raft?.term}: ${oldLeader.name} and ${name}`,
  ]);
});
