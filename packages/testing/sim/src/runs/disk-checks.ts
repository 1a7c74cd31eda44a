// Two checks of how a member recovers from its disk:
// - Crash points: crash the machine at each disk operation of a run. The restarted member must
//   recover everything that it acknowledged.
// - Corruption: damage its files at random. The member must detect the damage or be unaffected by
//   it.
import { seededPrng, silentLogger } from '@corral/kit';
import { DiskError, openMember } from '@corral/kv-raft/parts';
import { damageKinds } from '../disk/disk-tree.js';
import type { SimDisk } from '../disk/disk.js';
import { DurabilityTracker, checkRecoveredTail } from '../checkers/durability-tracker.js';
import type { LogTail } from '../checkers/durability-tracker.js';
import { profile } from '../options/profiles.js';
import { EventLoop } from '../time/event-loop.js';
import { SimProcess } from '../time/process.js';
import { Simulation } from '../simulation/simulation.js';

type DiskCheckResult = {
  /** The number of disk operations or corruptions tested. */
  points: number;
  recoveries: number;
  /** The number of failed starts, by error code. */
  readonly refused: Record<string, number>;
  /** The first invariant violation. */
  violation: string | undefined;
};

type DiskCopy = {
  readonly disk: SimDisk;
  readonly tails: readonly LogTail[];
  readonly description: string;
};

const emptyResult = (): DiskCheckResult => ({
  points: 0,
  recoveries: 0,
  refused: {},
  violation: undefined,
});
/** The virtual time that a member gets to read its files. */
const openTimeoutMs = 60_000;

/** Creates a cluster with network faults, so that logs conflict and snapshots are transferred. */
function createSimulation(seed: number): Simulation {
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
  return new Simulation({ seed, change });
}

/**
 * Runs `operations` client requests, and tests a crash of the member `n2` at each of its disk
 * operations. Each crash is repeated `variants` times, losing different parts of the unsynced data.
 */
export async function checkCrashPoints(options: {
  readonly seed: number;
  readonly operations: number;
  readonly variants: number;
  readonly onProgress: (points: number) => void;
}): Promise<DiskCheckResult> {
  const { seed, operations, variants, onProgress } = options;
  const sim = createSimulation(seed);
  const machine = sim.machine('n2');
  const prng = seededPrng(seed).fork('crash points');
  const copies: DiskCopy[] = [];
  const result = emptyResult();
  machine.disk.onOperation = ({ kind, path }) => {
    // Skip operations before the member has opened its log, since it cannot have acknowledged
    // anything yet.
    if (machine.view === undefined) return;
    const operationNumber = machine.disk.operationCount;
    const description = `crashed at disk operation ${operationNumber} (${kind} ${path})`;
    const tails = machine.possibleTails;
    for (let i = 0; i < variants; i += 1) {
      copies.push({
        disk: machine.disk.copy(prng.fork(`${operationNumber} ${i}`)),
        tails,
        description,
      });
    }
    sim.loop.stop();
  };
  sim.start();
  while (sim.clients.operations.length < operations && result.violation === undefined) {
    await sim.loop.runUntil(sim.loop.now + 1_000);
    if (copies.length > 0) result.points += 1;
    for (const copy of copies.splice(0)) {
      copy.disk.crash();
      const errorCode = await recover(sim, result, copy);
      if (errorCode !== undefined)
        result.violation ??= `${copy.description}: the member failed to start with ${errorCode}`;
    }
    onProgress(result.points);
  }
  return result;
}

/** Corrupts copies of one member's disk, taken at different times during a run. */
export async function checkCorruption(options: {
  readonly seed: number;
  readonly corruptions: number;
  readonly onProgress: (points: number) => void;
}): Promise<DiskCheckResult> {
  const { seed, corruptions, onProgress } = options;
  const sim = createSimulation(seed);
  const machine = sim.machine('n2');
  const prng = seededPrng(seed).fork('corruption');
  const result = emptyResult();
  const corruptionsPerState = 100;
  sim.start();
  while (result.points < corruptions && result.violation === undefined) {
    await sim.loop.runUntil(sim.loop.now + 200 + 500 * prng.next());
    const tails = machine.possibleTails;
    for (let i = 0; i < corruptionsPerState && result.points < corruptions; i += 1) {
      const disk = machine.disk.copy(prng);
      const description = disk.damage(prng, damageKinds[i % damageKinds.length]);
      result.points += 1;
      await recover(sim, result, { disk, tails, description });
    }
    onProgress(result.points);
  }
  return result;
}

/**
 * Opens a copy of a member's disk, and returns the error code if that fails. Records a violation
 * unless the recovered log ends in one of `tails`.
 */
async function recover(
  sim: Simulation,
  result: DiskCheckResult,
  { disk, tails, description }: DiskCopy,
): Promise<string | undefined> {
  result.recoveries += 1;
  const loop = new EventLoop();
  const state = { rate: 1, offsetMs: 0 };
  const process = new SimProcess(loop, { number: 1, state, passMs: 0 });
  const opening = openMember(
    {
      dataDir: '/data',
      clock: process,
      logger: silentLogger,
      pid: 1,
      segmentBytes: sim.options.segmentBytes,
      reserveBytes: 0,
      fs: disk.mount(process),
    },
    () => undefined,
  );
  const settled = opening.then(
    () => loop.stop(),
    () => loop.stop(),
  );
  await loop.runUntil(openTimeoutMs);
  await settled;
  let errorCode: string | undefined;
  try {
    const { recovered } = await opening;
    const recoveredLog = { ...recovered, snapshot: recovered.snapshot?.meta };
    checkRecoveredTail(sim.verdicts, 'a2', recoveredLog, tails);
    sim.checkers.raft.wouldStart('a2', new DurabilityTracker(), recoveredLog);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    errorCode = error.code;
    result.refused[errorCode] = (result.refused[errorCode] ?? 0) + 1;
  }
  const { first: firstViolation } = sim.verdicts;
  if (firstViolation !== undefined)
    result.violation ??= `${description}: ${firstViolation.message}`;
  return errorCode;
}
