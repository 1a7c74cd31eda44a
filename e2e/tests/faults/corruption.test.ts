// Truncates, corrupts, deletes or rolls back a member's files.
import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs';
import type { Cluster, Workload } from '@corral/cluster';
import { expect } from 'corral/vitest';
import type { ClusterMonitor } from 'corral/vitest';
import { readMemberLog } from '../../support/helpers.js';
import {
  findDataDir,
  findEndOfData,
  flipBit,
  listSnapshots,
  listWalSegments,
  overwriteWithGarbage,
  zeroRange,
} from './support/data-dir.js';
import { interrupt, recover } from './support/faults.js';
import {
  corralTest,
  eventually,
  listMembers,
  testWith,
  waitForWrites,
} from './support/matrix-test.js';

const lostEntriesPattern = /entries that (it|this member) had acknowledged are gone/;

corralTest(
  'a member with a torn record at the end of its log backs up those bytes, and catches up',
  async ({ cluster, startLoad, prng }) => {
    const [, follower] = await listMembers(cluster);
    const workload = await startLoad();

    for (const bytes of [1, 40 + prng.below(100), 600]) {
      await waitForWrites(workload, 50);
      const path = listWalSegments(await killAndFindData(cluster, follower)).at(-1)!;
      const end = findEndOfData(path);
      overwriteWithGarbage(path, end, end + bytes);
      await recover(cluster);

      expect(readFileSync(`${path}.broken`)[end]).toBeGreaterThan(0);
    }
  },
);

testWith({ store: 'corral', set: { 'snapshot-count': 500 } })(
  'a member whose newest snapshot is corrupted or deleted falls back to the previous one',
  async ({ cluster, startLoad }) => {
    const [, follower] = await listMembers(cluster);
    const workload = await startLoad({ clients: 12, rate: undefined });

    for (const damage of [flipMiddleBit, rmSync]) {
      await waitForWrites(workload, 1_500);
      const snapshots = listSnapshots(await killAndFindData(cluster, follower));
      expect(snapshots.length).toBeGreaterThanOrEqual(2);
      damage(snapshots.at(-1)!);
      await recover(cluster);
    }
  },
);

corralTest.for(
  [
    {
      damage: 'lost the last 600 acknowledged bytes of its log',
      error: lostEntriesPattern,
      corrupt: (dir: string) => {
        const path = listWalSegments(dir).at(-1)!;
        zeroRange(path, findEndOfData(path) - 600, findEndOfData(path));
      },
    },
    {
      damage: 'has a flipped bit in its log',
      error: /is damaged at offset/,
      corrupt: (dir: string) => flipMiddleBit(listWalSegments(dir)[0]!),
    },
    {
      damage: 'lost a segment of its log',
      error: /no valid snapshot .* covers the earlier entries|are missing/,
      writtenMiB: 10,
      corrupt: (dir: string) => rmSync(listWalSegments(dir)[0]!),
    },
    {
      damage: 'lost all its data',
      error: /has previously registered|has already been bootstrapped/,
      corrupt: (dir: string) => rmSync(dir, { recursive: true }),
    },
  ].map((row) => [row.damage, row] as const),
)(
  'a member that %s stops with a clear error, and can be replaced',
  async ([, { error, corrupt, writtenMiB = 0 }], { cluster, monitor, startLoad, connect }) => {
    const [leader, follower, other] = await listMembers(cluster);
    const workload = await startLoad({ through: [leader, other] });
    await waitForWrites(workload, 200);
    const { keys } = await connect([leader]);
    for (let i = 0; i < writtenMiB * 4; i += 1) await keys.set('/large', 'x'.repeat(256 * 1024));

    corrupt(await killAndFindData(cluster, follower));

    await expectExitAndReplace(monitor, workload, follower, error);
  },
);

corralTest(
  'a member with an older copy of its data stops with a clear error, and can be replaced',
  async ({ cluster, monitor, startLoad }) => {
    const [leader, follower, other] = await listMembers(cluster);
    const workload = await startLoad({ through: [leader, other] });
    await cluster.act(follower, 'stop');
    const dataDir = await findDataDir(cluster, follower);
    cpSync(dataDir, `${dataDir}.copy`, { recursive: true });
    await cluster.act(follower, 'start');
    await cluster.waitFor.healthy(eventually);
    await waitForWrites(workload, 100);

    rmSync(await killAndFindData(cluster, follower), { recursive: true });
    renameSync(`${dataDir}.copy`, dataDir);

    await expectExitAndReplace(monitor, workload, follower, lostEntriesPattern);
  },
);

async function killAndFindData(cluster: Cluster, node: string): Promise<string> {
  await interrupt(cluster, 'kill', node);
  return findDataDir(cluster, node);
}

function flipMiddleBit(path: string): void {
  flipBit(path, Math.floor(findEndOfData(path) / 2));
}

async function expectExitAndReplace(
  monitor: ClusterMonitor,
  workload: Workload,
  node: string,
  error: RegExp,
): Promise<void> {
  const { cluster } = monitor;
  monitor.allowCrash(node);
  // The member detects some damage at startup, and other damage only when the leader contacts it.
  await cluster.act(node, 'start').catch(() => undefined);
  await expect.poll(() => readMemberLog(cluster, node, 60)).toContain('Main process exited');
  const lines = (await readMemberLog(cluster, node, 60)).split('\n');
  expect(lines.findLast((line) => line.includes('"level":"error"'))).toMatch(error);
  await waitForWrites(workload, 50);
  await cluster.removeNode(node);
  await cluster.addNode('central');
  await cluster.waitFor.healthy(eventually);
}
