// Scenarios that truncate, corrupt, delete or roll back a member's files.
import { cpSync, existsSync, readFileSync, rmSync } from 'node:fs';
import type { ClusterStatus } from '@corral/cluster';
import { errorMessage } from '@corral/kit';
import { centralConfig } from '../means/cloud-config.js';
import {
  clear,
  dataFolder,
  flipBit,
  scribble,
  segmentsOf,
  snapshotsOf,
  writtenEnd,
} from '../means/data-folder.js';
import type { Stage } from '../stage/stage.js';
import type { Row } from './row.js';

const acknowledgedIsGone = /entries that (it|this member) had acknowledged are gone/;

/** Takes snapshots often, which keeps the log after the latest snapshot short. */
const manySnapshots = centralConfig({ etcd2: { 'snapshot-count': 500 } });

export const damage: readonly Row[] = [
  {
    id: 'E18',
    needsCorral: true,
    fault: 'a member was killed in the middle of a write: half a record at the end of its log',
    promise: 'it starts, keeps a copy of what it clears, and catches up',
    async run(stage) {
      const [, follower = ''] = await stage.names();
      const load = await stage.load();
      let copies = 0;
      for (const bytes of [1, 40 + stage.prng.below(100), 600]) {
        await stage.progress(load, 50);
        await stage.kill(follower);
        const path = segmentsOf(await dataFolder(stage, follower)).at(-1) ?? '';
        const end = writtenEnd(path);
        scribble(path, end, end + bytes);
        stage.broke('half a record');
        await stage.cluster.heal();
        await stage.world.healthy();
        if (isKept(path, end)) copies += 1;
      }
      stage.saw('copies kept', copies, '', { least: 3 });
    },
  },
  {
    id: 'E18b',
    needsCorral: true,
    fault: 'the last 600 bytes of a log are gone, though they had been acknowledged',
    promise: 'the member is told by the leader, and stops in clear words; replacing it heals',
    run: (stage) =>
      damaged(stage, acknowledgedIsGone, (folder) => {
        const path = segmentsOf(folder).at(-1) ?? '';
        const end = writtenEnd(path);
        clear(path, end - 600, end);
      }),
  },
  {
    id: 'E19',
    needsCorral: true,
    fault: 'a bit flips in the middle of a member’s log',
    promise: 'it does not start and says why; the others go on; replacing it heals',
    run: (stage) =>
      damaged(stage, /is damaged at offset/, (folder) => {
        const path = segmentsOf(folder)[0] ?? '';
        flipBit(path, Math.floor(writtenEnd(path) / 2));
      }),
  },
  {
    id: 'E19b',
    needsCorral: true,
    fault: 'a segment of a member’s log is gone',
    promise: 'it does not start and says why; the others go on; replacing it heals',
    run: (stage) =>
      damaged(
        stage,
        /no valid snapshot .* covers the earlier entries|are missing/,
        (folder) => rmSync(segmentsOf(folder)[0] ?? ''),
        { mebibytes: 10 },
      ),
  },
  {
    id: 'E19c',
    needsCorral: true,
    fault: 'the newest snapshot of a member is flipped, then gone',
    promise: 'it falls back to the one before and catches up',
    cluster: { cloudConfigs: { central: manySnapshots } },
    async run(stage) {
      const [, follower = ''] = await stage.names();
      const load = await stage.load({ clients: 12 });
      for (const how of ['flipped', 'gone']) {
        // Write enough for a second snapshot, after which the member keeps two.
        await stage.progress(load, 1_500);
        await stage.kill(follower);
        const snapshots = snapshotsOf(await dataFolder(stage, follower));
        const path = snapshots.at(-1) ?? '';
        stage.saw(`${how}: snapshots there`, snapshots.length, '', { least: 2 });
        if (how === 'gone') rmSync(path);
        else flipBit(path, Math.floor(writtenEnd(path) / 2));
        stage.broke(`snapshot ${how}`);
        await stage.cluster.heal();
        await stage.world.healthy();
      }
    },
  },
  {
    id: 'E20',
    needsCorral: true,
    fault: 'the data of a member are gone, its flags are the same',
    promise: 'it does not vote under its old id: refused, with the way out; replacing it heals',
    run: (stage) =>
      damaged(stage, /has previously registered|has already been bootstrapped/, (folder) =>
        rmSync(folder, { recursive: true }),
      ),
  },
  {
    id: 'E21',
    needsCorral: true,
    fault: 'a member comes back with an older copy of its data',
    promise: 'the member is told by the leader, and stops in clear words; replacing it heals',
    run: rollBack,
  },
];

/**
 * Kills a follower and corrupts its data. The follower must refuse to rejoin with an error that
 * matches `expectedError`, while the other members keep serving. It is then replaced with a new
 * member.
 */
async function damaged(
  stage: Stage,
  says: RegExp,
  harm: (folder: string) => void,
  options: { readonly mebibytes?: number } = {},
): Promise<void> {
  const [leader = '', follower = '', other = ''] = await stage.names();
  const load = await stage.load({ through: [leader, other] });
  await stage.progress(load, 200);
  const client = await stage.world.client([leader]);
  for (let i = 0; i < (options.mebibytes ?? 0) * 4; i += 1) {
    await client.keys.set('/large', 'x'.repeat(256 * 1024));
  }
  await stage.kill(follower);
  harm(await dataFolder(stage, follower));
  stage.broke('files damaged');
  await refusesAndIsReplaced(stage, follower, says);
}

/** Starts a node whose member must exit on its own, checks its error, and replaces it. */
async function refusesAndIsReplaced(stage: Stage, node: string, says: RegExp): Promise<void> {
  const [load] = stage.loads;
  // Starting may fail. Some damage is detected at startup, and some only when the leader contacts
  // the member.
  await stage.cluster.act(node, 'start').catch(() => undefined);
  const seen = await stage.world
    .until((status) => (isDown(status, node) ? true : undefined), `${node} to refuse`)
    .then(() => 'it ended', errorMessage);
  const errors = errorsIn(await stage.world.log(node, 60));
  stage.holds('it refuses and says why', says.test(errors), `${seen}; its log: ${errors}`);
  if (load !== undefined) await stage.progress(load, 50);
  await stage.cluster.removeNode(node);
  await stage.cluster.addNode('central');
  await stage.world.healthy();
}

function isDown({ nodes }: ClusterStatus, name: string): boolean {
  return nodes.find((node) => node.name === name)?.raft === null;
}

/** Returns the last error message in a JSON Lines log. */
function errorsIn(log: string): string {
  const messages = log.split('\n').flatMap((line) => {
    const [, text = ''] =
      /"level":"error","msg":("(?:[^"\\]|\\.)*"(?:,"error":"(?:[^"\\]|\\.)*")?)/.exec(line) ?? [];
    return text === '' ? [] : [text];
  });
  return messages.at(-1) ?? 'no error';
}

async function rollBack(stage: Stage): Promise<void> {
  const [leader = '', follower = '', other = ''] = await stage.names();
  const load = await stage.load({ through: [leader, other] });
  await stage.progress(load, 50);
  await stage.cluster.act(follower, 'stop');
  const folder = await dataFolder(stage, follower);
  const copy = `${folder}.copy`;
  cpSync(folder, copy, { recursive: true });
  await stage.cluster.act(follower, 'start');
  await stage.world.healthy();
  await stage.progress(load, 100);
  await stage.kill(follower);
  rmSync(folder, { recursive: true });
  cpSync(copy, folder, { recursive: true });
  rmSync(copy, { recursive: true });
  stage.broke('data rolled back');
  await refusesAndIsReplaced(stage, follower, acknowledgedIsGone);
}

/**
 * Returns true if the segment's `.broken` backup contains the torn bytes that the member cleared at
 * `offset`. Each backup overwrites the previous one.
 */
function isKept(path: string, at: number): boolean {
  const copy = `${path}.broken`;
  return existsSync(copy) && readFileSync(copy)[at] !== 0;
}
