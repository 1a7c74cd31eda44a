// Scenarios that pause a node with SIGSTOP or `docker pause`, and later resume it.
import { systemClock } from '@corral/kit';
import { centralConfig } from '../means/cloud-config.js';
import { memoryMiB } from '../stage/process-facts.js';
import type { Stage } from '../stage/stage.js';
import { longestGapMs } from './latency.js';
import type { Row } from './row.js';

export const pauses: readonly Row[] = [
  {
    id: 'E5',
    fault: 'the leader stands still for 0.5, 2 and 20 s',
    promise: 'another leads; back, it answers nothing old; at most 2 new terms each',
    async run(stage) {
      for (const seconds of [0.5, 2, 20]) await pauseLeader(stage, seconds);
    },
  },
  {
    id: 'E5b',
    fault: 'the leader stands still for 3 s',
    promise: 'as E5, in short',
    run: (stage) => pauseLeader(stage, 3),
  },
  {
    id: 'E6',
    needsCorral: true,
    fault: 'a follower stands still until the log behind it is gone',
    promise: "it catches up by snapshot; the leader's memory stays bounded",
    cluster: { cloudConfigs: { central: centralConfig({ etcd2: { 'snapshot-count': 200 } }) } },
    async run(stage) {
      const [leader = '', follower = ''] = await stage.names();
      const load = await stage.load({ clients: 16, through: [leader] });
      const before = await memoryMiB(stage, leader);
      await stage.pause(follower);
      // Write more entries than `snapshot-count` plus the 5,000 that are kept after a snapshot.
      await stage.progress(load, 7_000);
      const after = await memoryMiB(stage, leader);
      await stage.cluster.heal();
      await stage.world.healthy();
      await stage.world.everywhere('/corral/ready', await ready(stage));
      const log = await stage.world.log(follower, 400);
      stage.holds(
        'caught up by snapshot',
        log.includes('restored snapshot of the leader'),
        'the log of the follower tells of no snapshot',
      );
      stage.saw('memory of the leader before', before, 'MiB');
      stage.saw('with 7,000 writes behind', after, 'MiB', { most: before + 150 });
    },
  },
];

/**
 * Pauses the leader while each client is pinned to one node. The paused leader's clients therefore
 * get its first responses after it resumes, which must not be stale.
 */
async function pauseLeader(stage: Stage, seconds: number): Promise<void> {
  const names = await stage.names();
  const [leader = ''] = names;
  const load = stage.loads[0] ?? (await stage.load({ clients: 6, through: names }));
  const term = stage.leaders.highestTerm;
  const from = systemClock.now();
  await stage.pause(leader);
  await stage.sleep(seconds * 1_000);
  await stage.cluster.heal({ node: leader });
  await stage.progress(load, 20);
  await stage.world.healthy();
  const about = `${seconds} s:`;
  stage.saw(`${about} no write for`, longestGapMs(load.history, { from }), 'ms', { most: 3_000 });
  stage.lasts(`${about} new terms`, stage.leaders.highestTerm - term, 2);
}

async function ready(stage: Stage): Promise<string> {
  const client = await stage.world.client();
  return (await client.keys.set('/corral/ready', String(stage.seed))).node.value ?? '';
}
