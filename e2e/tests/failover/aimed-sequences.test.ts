// The aimed sequences that a default `corral check run` also uses. Each proves that its situation
// arose, and returns `not-covered` otherwise. Their steps are in packages/harness/check/src/check/sequences.
import {
  expect,
  failoverTest,
  loseResponseToWorker,
  readFromDeposedLeader,
  readFromLaggingFollower,
  runSequence,
  withTimeToStepDown,
  writeToIsolatedLeader,
} from 'corral/vitest';
import type { Sequence } from 'corral/vitest';

const test = failoverTest.extend('spec', { workers: 1 });
const deposedLeaderTest = failoverTest.extend('spec', withTimeToStepDown({ workers: 1 }));

deposedLeaderTest.concurrent(
  'a deposed leader does not serve a stale read',
  async ({ cluster, client }) => {
    await expectPass(readFromDeposedLeader, cluster, client);
  },
);

test.concurrent('an isolated leader acknowledges no write, steps down, and drops its uncommitted entries', async ({
  cluster,
  client,
}) => {
  // The write of an attempt that came too late may take effect, so each attempt has its own key.
  let attempt = 0;
  const sequence: Sequence = () => writeToIsolatedLeader(cluster, client, `job-${++attempt}`);
  await expectPass(sequence, cluster, client);

  const { leader, followers } = await cluster.waitFor.roles();
  for (const member of [leader, ...followers])
    expect(
      await client.via(member).get(`job-${attempt}`),
      `${member} has a write that the isolated leader could not commit`,
    ).toBeUndefined();
});

test.concurrent('a lagging follower catches up before it serves a linearizable read', async ({
  cluster,
  client,
}) => {
  await expectPass(readFromLaggingFollower, cluster, client);
});

test.concurrent('a worker does not repeat a write whose response was lost', async ({
  cluster,
  client,
  skip,
}) => {
  const result = await runSequence(loseResponseToWorker, cluster, client);
  if (result.kind === 'passed') return;
  // Another proxy may keep no idle connections, which this sequence needs. `proxies` still tests the guarantee.
  skip(result.kind === 'not-covered' && cluster.plan.replace?.proxy !== undefined, result.reason);
  expect.fail(`${result.kind}: ${result.reason}`);
});

async function expectPass(...args: Parameters<typeof runSequence>): Promise<void> {
  const result = await runSequence(...args);
  if (result.kind !== 'passed') expect.fail(`${result.kind}: ${result.reason}`);
}
