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

/** Takes snapshots often, which keeps the log after the latest snapshot short. */
const frequentSnapshotsConfig = centralConfig({ etcd2: { 'snapshot-count': 500 } });

export const corruptionScenarios: readonly Scenario[] = [
  {
    id: 'E18',
    needsCorral: true,
    fault: 'a member was killed in the middle of a write: half a record at the end of its log',
    guarantee: 'it starts, keeps a copy of what it clears, and catches up',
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
        context.recordFault('half a record');
        await context.cluster.heal();
        await context.fixture.waitForHealthy();
        if (hasBackupOfTornTail(path, end)) backupCount += 1;
      }
      context.recordMetric('copies kept', backupCount, '', { min: 3 });
    },
  },
  {
    id: 'E18b',
    needsCorral: true,
    fault: 'the last 600 bytes of a log are gone, though they had been acknowledged',
    guarantee: 'the member is told by the leader, and stops in clear words; replacing it heals',
    run: (context) =>
      damageFollower(context, lostEntriesPattern, (dataDir) => {
        const path = listWalSegments(dataDir).at(-1) ?? '';
        const end = findEndOfData(path);
        zeroRange(path, end - 600, end);
      }),
  },
  {
    id: 'E19',
    needsCorral: true,
    fault: 'a bit flips in the middle of a member’s log',
    guarantee: 'it does not start and says why; the others go on; replacing it heals',
    run: (context) =>
      damageFollower(context, /is damaged at offset/, (dataDir) => {
        const path = listWalSegments(dataDir)[0] ?? '';
        flipBit(path, Math.floor(findEndOfData(path) / 2));
      }),
  },
  {
    id: 'E19b',
    needsCorral: true,
    fault: 'a segment of a member’s log is gone',
    guarantee: 'it does not start and says why; the others go on; replacing it heals',
    run: (context) =>
      damageFollower(
        context,
        /no valid snapshot .* covers the earlier entries|are missing/,
        (dataDir) => rmSync(listWalSegments(dataDir)[0] ?? ''),
        { mebibytes: 10 },
      ),
  },
  {
    id: 'E19c',
    needsCorral: true,
    fault: 'the newest snapshot of a member is flipped, then gone',
    guarantee: 'it falls back to the one before and catches up',
    cluster: { cloudConfigs: { central: frequentSnapshotsConfig } },
    async run(context) {
      const [, follower = ''] = await context.memberNames();
      const workload = await context.startWorkload({ clients: 12 });
      for (const damageKind of ['flipped', 'gone']) {
        // Write enough for a second snapshot, after which the member keeps two.
        await context.waitForWrites(workload, 1_500);
        await context.kill(follower);
        const snapshots = listSnapshots(await findDataDir(context, follower));
        const path = snapshots.at(-1) ?? '';
        context.recordMetric(`${damageKind}: snapshots there`, snapshots.length, '', { min: 2 });
        if (damageKind === 'gone') rmSync(path);
        else flipBit(path, Math.floor(findEndOfData(path) / 2));
        context.recordFault(`snapshot ${damageKind}`);
        await context.cluster.heal();
        await context.fixture.waitForHealthy();
      }
    },
  },
  {
    id: 'E20',
    needsCorral: true,
    fault: 'the data of a member are gone, its flags are the same',
    guarantee: 'it does not vote under its old id: refused, with the way out; replacing it heals',
    run: (context) =>
      damageFollower(
        context,
        /has previously registered|has already been bootstrapped/,
        (dataDir) => rmSync(dataDir, { recursive: true }),
      ),
  },
  {
    id: 'E21',
    needsCorral: true,
    fault: 'a member comes back with an older copy of its data',
    guarantee: 'the member is told by the leader, and stops in clear words; replacing it heals',
    run: rollBackFollower,
  },
];

/**
 * Kills a follower and corrupts its data. The follower must refuse to rejoin with an error that
 * matches `expectedError`, while the other members keep serving. It is then replaced with a new
 * member.
 */
async function damageFollower(
  context: ScenarioContext,
  expectedError: RegExp,
  corrupt: (dataDir: string) => void,
  options: { readonly mebibytes?: number } = {},
): Promise<void> {
  const [leader = '', follower = '', otherFollower = ''] = await context.memberNames();
  const workload = await context.startWorkload({ through: [leader, otherFollower] });
  await context.waitForWrites(workload, 200);
  const client = await context.fixture.createClient([leader]);
  for (let i = 0; i < (options.mebibytes ?? 0) * 4; i += 1) {
    await client.keys.set('/large', 'x'.repeat(256 * 1024));
  }
  await context.kill(follower);
  corrupt(await findDataDir(context, follower));
  context.recordFault('files damaged');
  await expectExitAndReplace(context, follower, expectedError);
}

/** Starts a node whose member must exit on its own, checks its error, and replaces it. */
async function expectExitAndReplace(
  context: ScenarioContext,
  node: string,
  expectedError: RegExp,
): Promise<void> {
  const [workload] = context.workloads;
  // Starting may fail. Some damage is detected at startup, and some only when the leader contacts
  // the member.
  await context.cluster.act(node, 'start').catch(() => undefined);
  const outcome = await context.fixture
    .waitUntil((status) => (isDown(status, node) ? true : undefined), `${node} to refuse`)
    .then(() => 'it ended', errorMessage);
  const lastError = findLastError(await context.fixture.readLog(node, 60));
  context.check(
    'it refuses and says why',
    expectedError.test(lastError),
    `${outcome}; its log: ${lastError}`,
  );
  if (workload !== undefined) await context.waitForWrites(workload, 50);
  await context.cluster.removeNode(node);
  await context.cluster.addNode('central');
  await context.fixture.waitForHealthy();
}

function isDown({ nodes }: ClusterStatus, name: string): boolean {
  return nodes.find((node) => node.name === name)?.raft === null;
}

/** Returns the last error message in a JSON Lines log. */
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
  await context.fixture.waitForHealthy();
  await context.waitForWrites(workload, 100);
  await context.kill(follower);
  rmSync(dataDir, { recursive: true });
  cpSync(backupPath, dataDir, { recursive: true });
  rmSync(backupPath, { recursive: true });
  context.recordFault('data rolled back');
  await expectExitAndReplace(context, follower, lostEntriesPattern);
}

/**
 * Returns true if the segment's `.broken` backup contains the torn bytes that the member cleared at
 * `offset`. Each backup overwrites the previous one.
 */
function hasBackupOfTornTail(path: string, offset: number): boolean {
  const backupPath = `${path}.broken`;
  return existsSync(backupPath) && readFileSync(backupPath)[offset] !== 0;
}
