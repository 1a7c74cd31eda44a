// Two checks of one member's files. Crash points: the machine stops at each disk operation of a run in
// turn, and its next life must find all that was acknowledged. Corruption: bytes at rest are damaged at
// random, which must be noticed or make no difference.
import { seededPrng, silentLogger } from '@corral/kit';
import { DiskError, openMember } from '@corral/kv-raft/parts';
import { damageKinds } from '../disk/disk-tree.js';
import type { SimDisk } from '../disk/disk.js';
import { Durable, checkTail } from '../judges/durable.js';
import type { Tail } from '../judges/durable.js';
import { profile } from '../options/profiles.js';
import { Loop } from '../time/loop.js';
import { SimProcess } from '../time/process.js';
import { World } from '../world/world.js';

export type DiskCheck = {
  /** Disk operations, or damages. */
  points: number;
  recoveries: number;
  /** Members that did not start, by the code of their reason. */
  readonly refused: Record<string, number>;
  /** The first rule that was broken. */
  violation: string | undefined;
};

type Copy = { readonly disk: SimDisk; readonly tails: readonly Tail[]; readonly where: string };

const begin = (): DiskCheck => ({ points: 0, recoveries: 0, refused: {}, violation: undefined });
/** By then a member has read its files. */
const openedMs = 60_000;

/** A cluster whose links break now and then, so that logs conflict and snapshots travel. */
function worldFor(seed: number): World {
  const change = profile('network', {
    members: 3,
    tickMs: 20,
    segmentBytes: 8_192,
    snapshotCount: 50,
    keptEntries: 20,
    clients: 8,
    thinkMs: 50,
    watchers: 0,
  });
  return new World({ seed, change });
}

/** Each operation of member n2 in a run of `operations` requests, `variants` times torn otherwise. */
export async function checkCrashPoints(options: {
  readonly seed: number;
  readonly operations: number;
  readonly variants: number;
  readonly onProgress: (points: number) => void;
}): Promise<DiskCheck> {
  const { seed, operations, variants, onProgress } = options;
  const world = worldFor(seed);
  const machine = world.machine('n2');
  const prng = seededPrng(seed).fork('crash points');
  const copies: Copy[] = [];
  const found = begin();
  machine.disk.onOperation = ({ kind, path }) => {
    // Before its log is open there is nothing that it has promised.
    if (machine.view === undefined) return;
    const number = machine.disk.operations;
    const where = `crashed at disk operation ${number} (${kind} ${path})`;
    const tails = machine.possibleTails;
    for (let i = 0; i < variants; i += 1) {
      copies.push({ disk: machine.disk.copy(prng.fork(`${number} ${i}`)), tails, where });
    }
    world.loop.stop();
  };
  world.begin();
  while (world.clients.operations.length < operations && found.violation === undefined) {
    await world.loop.runUntil(world.loop.now + 1_000);
    if (copies.length > 0) found.points += 1;
    for (const copy of copies.splice(0)) {
      copy.disk.crash();
      const refused = await recover(world, found, copy);
      if (refused !== undefined)
        found.violation ??= `${copy.where}: the member failed to start with ${refused}`;
    }
    onProgress(found.points);
  }
  return found;
}

/** Damages to copies of what one member's disk holds at different times. */
export async function checkCorruption(options: {
  readonly seed: number;
  readonly damages: number;
  readonly onProgress: (points: number) => void;
}): Promise<DiskCheck> {
  const { seed, damages, onProgress } = options;
  const world = worldFor(seed);
  const machine = world.machine('n2');
  const prng = seededPrng(seed).fork('corruption');
  const found = begin();
  const perMoment = 100;
  world.begin();
  while (found.points < damages && found.violation === undefined) {
    await world.loop.runUntil(world.loop.now + 200 + 500 * prng.next());
    const tails = machine.possibleTails;
    for (let i = 0; i < perMoment && found.points < damages; i += 1) {
      const disk = machine.disk.copy(prng);
      const where = disk.damage(prng, damageKinds[i % damageKinds.length]);
      found.points += 1;
      await recover(world, found, { disk, tails, where });
    }
    onProgress(found.points);
  }
  return found;
}

/**
 * Starts a member from a copy of its disk; gives the code of a refusal. `tails` are what may be there; anything
 * else is a violation.
 */
async function recover(
  world: World,
  check: DiskCheck,
  { disk, tails, where }: Copy,
): Promise<string | undefined> {
  check.recoveries += 1;
  const loop = new Loop();
  const state = { rate: 1, offsetMs: 0 };
  const process = new SimProcess(loop, { number: 1, state, passMs: 0 });
  const opening = openMember(
    {
      dataDir: '/data',
      clock: process,
      logger: silentLogger,
      pid: 1,
      segmentBytes: world.options.segmentBytes,
      reserveBytes: 0,
      fs: disk.mount(process),
    },
    () => undefined,
  );
  const settled = opening.then(
    () => loop.stop(),
    () => loop.stop(),
  );
  await loop.runUntil(openedMs);
  await settled;
  let refusal: string | undefined;
  try {
    const { recovered } = await opening;
    const found = { ...recovered, snapshot: recovered.snapshot?.meta };
    checkTail(world.verdicts, 'a2', found, tails);
    world.judge.raft.wouldStart('a2', new Durable(), found);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    refusal = error.code;
    check.refused[refusal] = (check.refused[refusal] ?? 0) + 1;
  }
  const { first } = world.verdicts;
  if (first !== undefined) check.violation ??= `${where}: ${first.message}`;
  return refusal;
}
