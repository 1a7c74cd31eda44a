// The entry point through which @corral/mutants runs the simulation against planted bugs. Its
// presets bias the options toward schedules that are otherwise rare.
import { RaftNode } from '../../src/index.js';
import { Violation } from '../../src/testing/index.js';
import { faultKinds } from './options.js';
import type { FaultKind, SimOptions } from './options.js';
import { runSeed } from './run.js';

type Aim = (drawn: SimOptions) => SimOptions;

const aims: Readonly<Record<string, Aim>> = {
  'old leaders': aimAtOldLeaders,
  minorities: aimAtMinorities,
  leftovers: aimAtLeftovers,
  'leaving leaders': aimAtLeavingLeaders,
  'old snapshots': aimAtOldSnapshots,
  learners: aimAtLearners,
};

/** Runs one seed and returns its failure, if any. */
export function failureOf(
  seed: number,
  aim: string,
): { readonly invariant: string; readonly message: string } | undefined {
  const { failure } = runSeed(seed, RaftNode, aims[aim]);
  if (failure === undefined) return undefined;
  // Any other error means that the core threw, which would crash a real server.
  const invariant = failure instanceof Violation ? failure.invariant : 'a member goes on';
  return { invariant, message: failure.message };
}

const noFaults = Object.fromEntries(faultKinds.map((kind) => [kind, Infinity])) as Record<
  FaultKind,
  number
>;

const wideWindow = {
  maxInflightMessages: 64,
  maxInflightBytes: 1_000_000,
  maxUncommittedBytes: 1_000_000,
};

/** Deposed leaders keep running in isolation, and clients keep using them. */
function aimAtOldLeaders(drawn: SimOptions): SimOptions {
  return {
    ...drawn,
    voters: 3,
    spares: 0,
    faultyMs: 1_600,
    core: { ...drawn.core, ...wideWindow, checkQuorum: false, maxAppendBytes: 1_000_000 },
    network: { ...drawn.network, loss: 0 },
    everyMs: { ...noFaults, isolateLeader: 150 },
    proposeEveryMs: 3,
    readEveryMs: 3,
    snapshotEvery: Infinity,
  };
}

/**
 * Like `oldLeadersPreset`, but with one entry per append, so that a deposed leader's leftover
 * entries are not overwritten in one step.
 */
function aimAtLeftovers(drawn: SimOptions): SimOptions {
  const aimed = aimAtOldLeaders(drawn);
  return {
    ...aimed,
    core: { ...aimed.core, maxAppendBytes: 1 },
    disk: { ...aimed.disk, syncMs: 1 },
    turnDelayMs: 0,
    proposeEveryMs: 6,
    readEveryMs: 100,
  };
}

/** Five voters, where a deposed leader keeps a follower whose clients read. */
function aimAtMinorities(drawn: SimOptions): SimOptions {
  const everyMs = { ...noFaults, partition: 300 };
  return { ...aimAtOldLeaders(drawn), voters: 5, everyMs };
}

/** Two voters, where the leader is removed and may crash at that moment. */
function aimAtLeavingLeaders(drawn: SimOptions): SimOptions {
  return {
    ...drawn,
    voters: 2,
    spares: 1,
    everyMs: { ...noFaults, membership: 60, crash: 120, partition: 200 },
    proposeEveryMs: 3,
    stopsRemoved: false,
  };
}

/** Few voters, with learners that get ahead of them. */
function aimAtLearners(drawn: SimOptions): SimOptions {
  return {
    ...drawn,
    voters: 2,
    spares: 2,
    everyMs: { ...noFaults, membership: 100, slowDisk: 200, partition: 300 },
    proposeEveryMs: 3,
    stopsRemoved: false,
  };
}

/** Frequent snapshots that keep no log entries, on a network that delays, duplicates and replays messages. */
function aimAtOldSnapshots(drawn: SimOptions): SimOptions {
  return {
    ...drawn,
    voters: 3,
    spares: 0,
    network: { ...drawn.network, loss: 0.05, duplicate: 0.2, replay: 0.2, reorder: true },
    everyMs: { ...noFaults, partition: 200, crash: 400 },
    proposeEveryMs: 3,
    snapshotEvery: 5,
    keepEntries: 0,
  };
}
