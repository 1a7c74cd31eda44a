// Two checks of a member's on-disk state. The crash-point check crashes the machine at each disk
// operation of a run, and the restarted member must recover everything that it acknowledged. The
// corruption check damages files at random, which the member must either detect or be unaffected
// by.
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
  /** The number of disk operations or corruptions tested. */
  points: number;
  recoveries: number;
  /** The number of failed starts, by error code. */
  readonly refused: Record<string, number>;
  /** The first invariant violation. */
  violation: string | undefined;
};

type Copy = { readonly disk: SimDisk; readonly tails: readonly Tail[]; readonly where: string };

const begin = (): DiskCheck => ({ points: 0, recoveries: 0, refused: {}, violation: undefined });
/** The virtual time that a member gets to read its files. */
const openedMs = 60_000;

/** Creates a cluster with network faults, so that logs conflict and snapshots are transferred. */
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

/**
 * Crashes member n2 at each of its disk operations during a run of `operations` requests. Each
 * crash is tried with `variants` different torn writes.
 */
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
    // The member has acknowledged nothing before its log is open.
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

/** Corrupts copies of one member's disk, taken at different times during a run. */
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
 * Starts a member from a copy of its disk, and returns the error code if it fails to start.
 * Recovering any state other than one of `tails` is a violation.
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
