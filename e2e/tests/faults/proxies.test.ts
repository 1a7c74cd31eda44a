// Flaps, kills or replaces the members behind a worker's proxy.
import { systemClock } from '@corral/kit';
import { expect } from 'corral/vitest';
import { interrupt } from './support/faults.js';
import { failedOperations, measureMs } from './support/latency.js';
import { listMembers, longTimeout, testWith, waitForWrites } from './support/matrix-test.js';

testWith({ store: 'corral', workers: 1 })(
  'a proxy sends reads past a flapping member, and responds with an error only when no member is left',
  async ({ cluster, startLoad, prng, limits }) => {
    const members = await listMembers(cluster);
    const [, follower] = members;
    const workload = await startLoad({ ...longTimeout, clients: 6, through: ['w1'] });
    const from = systemClock.now();

    for (let i = 0; i < 4; i += 1) {
      await interrupt(cluster, 'kill', follower);
      await systemClock.sleep(200 + prng.below(400));
      await cluster.act(follower, 'start');
    }
    await waitForWrites(workload, 50);

    const failures = failedOperations(workload.history, { from });
    expect(failures.filter(({ action }) => action.kind === 'get')).toEqual([]);

    await interrupt(cluster, 'kill', ...members);
    const { clientUrls } = await cluster.resolve('w1');
    const responseMs = await measureMs(async () => {
      const { status } = await fetch(`${clientUrls[0]!}/v2/keys/any`, {
        signal: AbortSignal.timeout(30_000),
      });
      expect(status).toBeOneOf([502, 503]);
    });
    limits.expectDuration('the error response', responseMs, 6_000);
  },
);

testWith({ workers: 1 })(
  'a proxy that was down finds new members through the only one that it still knows',
  async ({ cluster, startLoad, limits }) => {
    const workload = await startLoad({ clients: 2, through: ['w1'] });
    await cluster.act('w1', 'stop');
    const [, ...followers] = await listMembers(cluster);
    const listIds = async (): Promise<unknown[]> =>
      (await cluster.status()).nodes.flatMap(({ memberId }) => memberId ?? []);
    const knownIds = await listIds();
    for (const node of followers) {
      await cluster.addNode('central');
      await cluster.removeNode(node);
    }
    expect((await listIds()).filter((id) => knownIds.includes(id))).toHaveLength(1);

    await cluster.act('w1', 'start');

    limits.expectDuration(
      'the first write',
      await measureMs(() => waitForWrites(workload, 1)),
      10_000,
    );
  },
);
