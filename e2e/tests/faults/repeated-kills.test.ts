import { systemClock } from '@corral/kit';
import { interrupt } from '../faults/support/faults.js';
import { compareThirds, measureMs } from '../faults/support/latency.js';
import { eventually, listMembers, readDurationMs, test } from '../faults/support/matrix-test.js';

test('killing random members again and again loses no data, and does not slow down their restarts', async ({
  cluster,
  startLoad,
  prng,
  limits,
}) => {
  const members = await listMembers(cluster);
  await startLoad({ rate: undefined });
  const deadline = systemClock.now() + readDurationMs(0.5);
  const restartTimesMs: number[] = [];

  // The previous member may still be catching up when the next one is killed.
  while (systemClock.now() < deadline || restartTimesMs.length < 3) {
    const node = members[prng.below(members.length)]!;
    await interrupt(cluster, 'kill', node);
    await systemClock.sleep(500 + prng.below(1_500));
    restartTimesMs.push(await measureMs(() => cluster.act(node, 'start')));
    await cluster.waitFor.healthy(eventually);
    await systemClock.sleep(prng.below(1_000));
  }

  const { first, last } = compareThirds(restartTimesMs);
  limits.expectDuration('a late restart', last, Math.max(2 * first, first + 500));
});
