// The entry point that @corral/mutants calls to run the simulation against a planted bug. Each
// preset adjusts the simulation's options to make a rare situation more likely.
import { RaftNode } from '../../src/index.js';
import { Violation } from '../../src/testing/index.js';
import { faultKinds } from './options.js';
import type { FaultKind, SimOptions } from './options.js';
import { runSeed } from './run.js';

type Preset = (base: SimOptions) => SimOptions;

const presets: Readonly<Record<string, Preset>> = {
  'old leaders': oldLeadersPreset,
  minorities: minoritiesPreset,
  leftovers: leftoversPreset,
  'leaving leaders': leavingLeadersPreset,
  'old snapshots': oldSnapshotsPreset,
  learners: learnersPreset,
};

export function findFailure(
  seed: number,
  preset: string,
): { readonly invariant: string; readonly message: string } | undefined {
  const { failure } = runSeed(seed, RaftNode, presets[preset]);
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
function oldLeadersPreset(base: SimOptions): SimOptions {
  return {
    ...base,
    voters: 3,
    spares: 0,
    faultPhaseMs: 1_600,
    core: { ...base.core, ...wideWindow, checkQuorum: false, maxAppendBytes: 1_000_000 },
    network: { ...base.network, loss: 0 },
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
function leftoversPreset(base: SimOptions): SimOptions {
  const options = oldLeadersPreset(base);
  return {
    ...options,
    core: { ...options.core, maxAppendBytes: 1 },
    disk: { ...options.disk, syncMs: 1 },
    batchDelayMs: 0,
    proposeEveryMs: 6,
    readEveryMs: 100,
  };
}

/**
 * Partitions a five-voter cluster, so that a deposed leader can be left with one follower that
 * forwards reads to it.
 */
function minoritiesPreset(base: SimOptions): SimOptions {
  const everyMs = { ...noFaults, partition: 300 };
  return { ...oldLeadersPreset(base), voters: 5, everyMs };
}

/**
 * A two-voter cluster with frequent membership changes and crashes, so that a leader may crash
 * while it is being removed.
 */
function leavingLeadersPreset(base: SimOptions): SimOptions {
  return {
    ...base,
    voters: 2,
    spares: 1,
    everyMs: { ...noFaults, membership: 60, crash: 120, partition: 200 },
    proposeEveryMs: 3,
    stopsRemoved: false,
  };
}

/** A two-voter cluster with learners, slow disks and partitions, so that learners get ahead of the voters. */
function learnersPreset(base: SimOptions): SimOptions {
  return {
    ...base,
    voters: 2,
    spares: 2,
    everyMs: { ...noFaults, membership: 100, slowDisk: 200, partition: 300 },
    proposeEveryMs: 3,
    stopsRemoved: false,
  };
}

/** Frequent snapshots that keep no log entries, on a network that delays, duplicates and replays messages. */
function oldSnapshotsPreset(base: SimOptions): SimOptions {
  return {
    ...base,
    voters: 3,
    spares: 0,
    network: { ...base.network, loss: 0.05, duplicate: 0.2, replay: 0.2, reorder: true },
    everyMs: { ...noFaults, partition: 200, crash: 400 },
    proposeEveryMs: 3,
    snapshotEvery: 5,
    keepEntries: 0,
  };
}
