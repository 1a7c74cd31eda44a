// Scenarios that truncate, corrupt, delete or roll back a member's files.
import { cpSync, existsSync, readFileSync, rmSync } from 'node:fs';
import type { ClusterStatus } from '@corral/cluster';
import { errorMessage } from '@corral/kit';
import { centralConfig } from '../faults/cloud-config.js';
import {
  zeroRange,
  findDataDir,
  flipBit,
  overwriteWithGarbage,
  listWalSegments,
  listSnapshots,
  findEndOfData,
} from '../faults/data-dir.js';
import type { ScenarioContext } from '../harness/context.js';
import type { Scenario } from './scenario.js';

const lostEntriesPattern = /entries that (it|this member) had acknowledged are gone/;

/** Frequent snapshots keep the log after the latest snapshot short. */
const frequentSnapshotsConfig = centralConfig({ etcd2: { 'snapshot-count': 500 } });

export const corruptionScenarios: readonly Scenario[] = [
  {
    id: 'E18',
    needsCorral: true,
    fault: 'a member is killed during a write, leaving a torn record at the end of its log',
    guarantee: 'the member starts, backs up the bytes that it discards, and catches up',
    async run(context) {
      const [, follower = ''] = await context.memberNames();
      const workload = await context.startWorkload();
      let backupCount = 0;
      for (const bytes of [1, 40 + context.prng.below(100), 600]) {
        await context.waitForWrites(workload, 50);
        await context.kill(follower);
        const path = listWalSegments(await findDataDir(context, follower)).at(-1) ?? '';
        const end = findEndOfData(path);
        overwriteWithGarbage(path, end, end + bytes);
        context.recordFault('torn record');
        await context.cluster.heal();
        await context.waitForHealthy();
        if (hasBackupOfTornTail(path, end)) backupCount += 1;
      }
      context.recordMetric('backup files', backupCount, '', { min: 3 });
    },
  },
  {
    id: 'E18b',
    needsCorral: true,
    fault: 'the last 600 bytes of a log are lost after they were acknowledged',
    guarantee:
      'the member learns of the loss from the leader and stops with a clear error; replacing it restores the cluster',
    run: (context) =>
      corruptFollower(context, lostEntriesPattern, (dataDir) => {
        const path = listWalSegments(dataDir).at(-1) ?? '';
        const end = findEndOfData(path);
        zeroRange(path, end - 600, end);
      }),
  },
  {
    id: 'E19',
    needsCorral: true,
    fault: 'a bit flips in the middle of a member’s log',
    guarantee:
      'the member refuses to start and logs why; the others continue; replacing it restores the cluster',
    run: (context) =>
      corruptFollower(context, /is damaged at offset/, (dataDir) => {
        const path = listWalSegments(dataDir)[0] ?? '';
        flipBit(path, Math.floor(findEndOfData(path) / 2));
      }),
  },
  {
    id: 'E19b',
    needsCorral: true,
    fault: 'a segment of a member’s log is deleted',
    guarantee:
      'the member refuses to start and logs why; the others continue; replacing it restores the cluster',
    run: (context) =>
      corruptFollower(
        context,
        /no valid snapshot .* covers the earlier entries|are missing/,
        (dataDir) => rmSync(listWalSegments(dataDir)[0] ?? ''),
        { mebibytes: 10 },
      ),
  },
  {
    id: 'E19c',
    needsCorral: true,
    fault: 'the newest snapshot of a member is corrupted, then deleted',
    guarantee: 'the member falls back to the previous snapshot and catches up',
    cluster: { cloudConfigs: { central: frequentSnapshotsConfig } },
    async run(context) {
      const [, follower = ''] = await context.memberNames();
      const workload = await context.startWorkload({ clients: 12 });
      for (const damageKind of ['flipped', 'gone']) {
        // Trigger at least two snapshots, so that there is an older one to fall back to.
        await context.waitForWrites(workload, 1_500);
        await context.kill(follower);
        const snapshots = listSnapshots(await findDataDir(context, follower));
        const path = snapshots.at(-1) ?? '';
        context.recordMetric(`${damageKind}: snapshots on disk`, snapshots.length, '', { min: 2 });
        if (damageKind === 'gone') rmSync(path);
        else flipBit(path, Math.floor(findEndOfData(path) / 2));
        context.recordFault(`snapshot ${damageKind}`);
        await context.cluster.heal();
        await context.waitForHealthy();
      }
    },
  },
  {
    id: 'E20',
    needsCorral: true,
    fault: 'a member restarts with the same flags but without its data',
    guarantee:
      'the member does not vote under its old ID, and stops with a remedy; replacing it restores the cluster',
    run: (context) =>
      corruptFollower(
        context,
        /has previously registered|has already been bootstrapped/,
        (dataDir) => rmSync(dataDir, { recursive: true }),
      ),
  },
  {
    id: 'E21',
    needsCorral: true,
    fault: 'a member restarts with an older copy of its data',
    guarantee:
      'the member learns of the loss from the leader and stops with a clear error; replacing it restores the cluster',
    run: rollBackFollower,
  },
];

/**
 * Kills a follower and corrupts its data. On restart, the follower must exit with an error that
 * matches `expectedError`, while the other members keep serving. It is then replaced with a new
 * member.
 */
async function corruptFollower(
  context: ScenarioContext,
  expectedError: RegExp,
  corrupt: (dataDir: string) => void,
  options: { readonly mebibytes?: number } = {},
): Promise<void> {
  const [leader = '', follower = '', otherFollower = ''] = await context.memberNames();
  const workload = await context.startWorkload({ through: [leader, otherFollower] });
  await context.waitForWrites(workload, 200);
  const client = await context.createClient([leader]);
  for (let i = 0; i < (options.mebibytes ?? 0) * 4; i += 1) {
    await client.keys.set('/large', 'x'.repeat(256 * 1024));
  }
  await context.kill(follower);
  corrupt(await findDataDir(context, follower));
  context.recordFault('files damaged');
  await expectExitAndReplace(context, follower, expectedError);
}

async function expectExitAndReplace(
  context: ScenarioContext,
  node: string,
  expectedError: RegExp,
): Promise<void> {
  const [workload] = context.workloads;
  // Ignore a failed start. The member detects some corruption at startup, and other corruption only
  // when the leader contacts it.
  await context.cluster.act(node, 'start').catch(() => undefined);
  const outcome = await context
    .waitUntil((status) => (isDown(status, node) ? true : undefined), `${node} to refuse to start`)
    .then(() => 'it exited', errorMessage);
  const lastError = findLastError(await context.readLog(node, 60));
  context.check(
    'the member refuses to start and logs why',
    expectedError.test(lastError),
    `${outcome}; its log: ${lastError}`,
  );
  if (workload !== undefined) await context.waitForWrites(workload, 50);
  await context.cluster.removeNode(node);
  await context.cluster.addNode('central');
  await context.waitForHealthy();
}

function isDown({ nodes }: ClusterStatus, name: string): boolean {
  return nodes.find((node) => node.name === name)?.raft === null;
}

/** `log` is in JSON Lines format. */
function findLastError(log: string): string {
  const messages = log.split('\n').flatMap((line) => {
    const [, text = ''] =
      /"level":"error","msg":("(?:[^"\\]|\\.)*"(?:,"error":"(?:[^"\\]|\\.)*")?)/.exec(line) ?? [];
    return text === '' ? [] : [text];
  });
  return messages.at(-1) ?? 'no error';
}

async function rollBackFollower(context: ScenarioContext): Promise<void> {
  const [leader = '', follower = '', otherFollower = ''] = await context.memberNames();
  const workload = await context.startWorkload({ through: [leader, otherFollower] });
  await context.waitForWrites(workload, 50);
  await context.cluster.act(follower, 'stop');
  const dataDir = await findDataDir(context, follower);
  const backupPath = `${dataDir}.copy`;
  cpSync(dataDir, backupPath, { recursive: true });
  await context.cluster.act(follower, 'start');
  await context.waitForHealthy();
  await context.waitForWrites(workload, 100);
  await context.kill(follower);
  rmSync(dataDir, { recursive: true });
  cpSync(backupPath, dataDir, { recursive: true });
  rmSync(backupPath, { recursive: true });
  context.recordFault('data rolled back');
  await expectExitAndReplace(context, follower, lostEntriesPattern);
}

/**
 * Returns true if the member saved the torn bytes at `offset` in the segment's `.broken` file
 * before it cleared them. Each new backup overwrites that file.
 */
function hasBackupOfTornTail(path: string, offset: number): boolean {
  const backupPath = `${path}.broken`;
  return existsSync(backupPath) && readFileSync(backupPath)[offset] !== 0;
}
