// Scenarios that pause a node with SIGSTOP or `docker pause`, and later resume it.
import { systemClock } from '@corral/kit';
import { centralConfig } from '../faults/cloud-config.js';
import { readMemberMemoryMiB } from '../harness/process-info.js';
import type { ScenarioContext } from '../harness/context.js';
import { longestGapMs } from './latency.js';
import type { Scenario } from './scenario.js';

export const pauseScenarios: readonly Scenario[] = [
  {
    id: 'E5',
    fault: 'the leader stands still for 0.5, 2 and 20 s',
    guarantee: 'another leads; back, it answers nothing old; at most 2 new terms each',
    async run(context) {
      for (const seconds of [0.5, 2, 20]) await pauseLeader(context, seconds);
    },
  },
  {
    id: 'E5b',
    fault: 'the leader stands still for 3 s',
    guarantee: 'as E5, in short',
    run: (context) => pauseLeader(context, 3),
  },
  {
    id: 'E6',
    needsCorral: true,
    fault: 'a follower stands still until the log behind it is gone',
    guarantee: "it catches up by snapshot; the leader's memory stays bounded",
    cluster: { cloudConfigs: { central: centralConfig({ etcd2: { 'snapshot-count': 200 } }) } },
    async run(context) {
      const [leader = '', follower = ''] = await context.memberNames();
      const workload = await context.startWorkload({ clients: 16, through: [leader] });
      const memoryBefore = await readMemberMemoryMiB(context, leader);
      await context.pause(follower);
      // Write more entries than `snapshot-count` plus the 5,000 that are kept after a snapshot.
      await context.waitForWrites(workload, 7_000);
      const memoryAfter = await readMemberMemoryMiB(context, leader);
      await context.cluster.heal();
      await context.fixture.waitForHealthy();
      await context.fixture.waitForReplication('/corral/ready', await writeMarker(context));
      const log = await context.fixture.readLog(follower, 400);
      context.check(
        'caught up by snapshot',
        log.includes('restored snapshot of the leader'),
        'the log of the follower tells of no snapshot',
      );
      context.recordMetric('memory of the leader before', memoryBefore, 'MiB');
      context.recordMetric('with 7,000 writes behind', memoryAfter, 'MiB', {
        max: memoryBefore + 150,
      });
    },
  },
];

/**
 * Pauses the leader while each client is pinned to one node. The paused leader's clients therefore
 * get its first responses after it resumes, which must not be stale.
 */
async function pauseLeader(context: ScenarioContext, seconds: number): Promise<void> {
  const names = await context.memberNames();
  const [leader = ''] = names;
  const workload =
    context.workloads[0] ?? (await context.startWorkload({ clients: 6, through: names }));
  const term = context.leaders.highestTerm;
  const from = systemClock.now();
  await context.pause(leader);
  await context.sleep(seconds * 1_000);
  await context.cluster.heal({ node: leader });
  await context.waitForWrites(workload, 20);
  await context.fixture.waitForHealthy();
  const label = `${seconds} s:`;
  context.recordMetric(`${label} no write for`, longestGapMs(workload.history, { from }), 'ms', {
    max: 3_000,
  });
  context.recordElections(`${label} new terms`, context.leaders.highestTerm - term, 2);
}

async function writeMarker(context: ScenarioContext): Promise<string> {
  const client = await context.fixture.createClient();
  return (await client.keys.set('/corral/ready', String(context.seed))).node.value ?? '';
}
