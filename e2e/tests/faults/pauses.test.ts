// Pauses a node with SIGSTOP or `docker pause`, and later resumes it.
import { systemClock } from '@corral/kit';
import { expect } from 'corral/vitest';
import { readMemberLog } from '../../support/helpers.js';
import { readMemberMemoryMiB } from '../../support/member-process.js';
import { interrupt, recover } from './support/faults.js';
import { longestGapMs } from './support/latency.js';
import {
  eventually,
  failoverMsMax,
  listMembers,
  shortTimeout,
  test,
  testWith,
  waitForWrites,
} from './support/matrix-test.js';

test.for([0.5, 2, 3, 20])(
  'a leader that is paused for %s s serves nothing stale, and causes at most two new terms',
  async (seconds, { cluster, monitor, startLoad, limits }) => {
    const members = await listMembers(cluster);
    const [leader] = members;
    // The leader's own clients get its first responses after it resumes, which are the likeliest to be stale.
    const workload = await startLoad({ ...shortTimeout, clients: 6, through: members });
    const term = monitor.leaders.highestTerm;
    const from = systemClock.now();

    await interrupt(cluster, 'pause', leader);
    await systemClock.sleep(seconds * 1_000);
    if (seconds >= 3) await cluster.waitFor.leader({ ...eventually, not: leader });
    await recover(cluster);
    await waitForWrites(workload, 20);

    limits.expectDuration(
      'the longest write gap',
      longestGapMs(workload.history, { from }),
      failoverMsMax,
    );
    limits.expectElections('new terms', monitor.leaders.highestTerm - term, 2);
  },
);

testWith({ store: 'corral', set: { 'snapshot-count': 200 } })(
  "a follower that is paused during a log compaction catches up from a snapshot, and the leader's memory stays bounded",
  async ({ cluster, startLoad }) => {
    const [leader, follower, other] = await listMembers(cluster);
    const workload = await startLoad({ clients: 16, through: [leader, other], rate: undefined });
    const memoryBefore = await readMemberMemoryMiB(cluster, leader);

    await interrupt(cluster, 'pause', follower);
    // The leader keeps 5,000 entries after a snapshot.
    await waitForWrites(workload, 7_000);
    expect(await readMemberMemoryMiB(cluster, leader)).toBeLessThanOrEqual(memoryBefore + 150);
    await recover(cluster);

    await expect
      .poll(() => readMemberLog(cluster, follower, 400))
      .toContain('restored snapshot of the leader');
  },
);
