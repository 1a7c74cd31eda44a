// Named sets of faults and workloads, for runs that focus on one area.
import type { Prng } from '@corral/kit';
import { defaultConfig } from '@corral/raft';
import { faultKinds, meanIntervalMs } from './options.js';
import type { FaultKind, SimOptions } from './options.js';

/** Adjusts the settings that a seed has chosen. `prng` is for random choices that only this profile makes. */
type OptionsTransform = (base: SimOptions, prng: Prng) => SimOptions;

const profiles = {
  swarm: (base) => base,
  load: (base) => ({
    ...base,
    members: 3,
    spares: 0,
    tickMs: 100,
    clients: 4,
    thinkMs: 100,
    everyMs: {},
    v3: true,
    largeKeys: 15_000,
    // Take few snapshots, because each one takes as much CPU time as the rest of the run.
    snapshotCount: Math.max(500, base.snapshotCount),
  }),
  fleet: withFleet,
  v3: withV3,
  calm: onlyFaults(),
  crash: onlyFaults('stop', 'kill', 'power', 'powerAll'),
  network: onlyFaults('isolate', 'partition', 'oneWay', 'clog', 'reset'),
  frames: onlyFaults('drop', 'duplicate', 'reorder', 'pause', 'reset'),
  disk: (base) => ({
    ...onlyFaults('power', 'slowDisk', 'diskError', 'diskFull', 'damage')(base),
    members: Math.max(3, base.members),
  }),
  membership: (base) => ({ ...onlyFaults('membership', 'kill', 'isolate')(base), spares: 2 }),
  pause: onlyFaults('pause', 'clock', 'clog'),
  outage: withFleetOutage,
} as const satisfies Record<string, OptionsTransform>;

export type ProfileName = keyof typeof profiles;
export const profileNames = Object.keys(profiles) as readonly ProfileName[];

/** The overrides in `settings` are applied after the profile. */
export function profile(name: ProfileName, settings: Partial<SimOptions> = {}): OptionsTransform {
  return (base, prng) => {
    const options = { ...profiles[name](base, prng), ...settings };
    return settings.raft === undefined && (options.largeKeys ?? 0) > 0
      ? withDefaultAppendSize(options)
      : options;
  };
}

/**
 * Restores the default size of append messages. Small ones carry only a few hundred entries per
 * second, so large requests would queue for minutes.
 */
function withDefaultAppendSize(options: SimOptions): SimOptions {
  const { maxAppendBytes } = defaultConfig;
  return { ...options, raft: { ...options.raft, maxAppendBytes } };
}

/** Also removes the spare machines. */
function onlyFaults(...kinds: readonly FaultKind[]): (base: SimOptions) => SimOptions {
  const enabled = faultKinds.filter((kind) => kinds.includes(kind));
  const everyMs = Object.fromEntries(enabled.map((kind) => [kind, meanIntervalMs[kind]]));
  return (base) => ({ ...base, spares: 0, everyMs });
}

/**
 * Enables the v3 workload. Only one run in five includes large requests, because they make a run
 * several times slower.
 */
function withV3(base: SimOptions, prng: Prng): SimOptions {
  const settings = { ...base, v3: true, largeLeases: true };
  if (prng.next() >= 0.2) return settings;
  return { ...settings, largeKeys: 6_000, snapshotCount: Math.max(20, base.snapshotCount) };
}

function withFleet(base: SimOptions, prng: Prng): SimOptions {
  // Inject store faults less often than usual, because fleet machines take seconds to be lost and
  // to come back.
  const kinds = ['kill', 'power', 'isolate', 'partition', 'pause', 'slowDisk', 'reset'] as const;
  const everyMs = Object.fromEntries(
    kinds.flatMap((kind) => {
      const ms = base.everyMs[kind];
      return ms === undefined ? [] : [[kind, 10 * ms]];
    }),
  );
  return {
    ...base,
    members: 3,
    spares: 0,
    faultyMs: 90_000,
    tickMs: 100,
    everyMs,
    clients: 1,
    thinkMs: 1_000,
    watchers: 0,
    leaseMs: 0,
    // Take snapshots rarely, because they dominate the run time, but often enough that some are
    // sent to members.
    snapshotCount: Math.max(200, base.snapshotCount),
    // fleet relies on clocks that run at nearly the same rate.
    clockSpread: Math.min(base.clockSpread, 0.01),
    fleet: { ...drawFleetSize(prng), isFencing: true },
  };
}

function withFleetOutage(base: SimOptions, prng: Prng): SimOptions {
  const outage = prng.next() < 0.5 ? 'cut links' : 'slow machines';
  return {
    ...withFleet(base, prng),
    everyMs: {},
    clients: 0,
    fleet: { ...drawFleetSize(prng), ttlMs: 30_000, isFencing: true, faults: [], outage },
  };
}

/** Large clusters are rare, because their runs take much longer. */
function drawFleetSize(prng: Prng): { readonly machines: number; readonly ttlMs: number } {
  const roll = prng.next();
  if (roll < 0.6) return { machines: 4, ttlMs: 6_000 };
  return roll < 0.9 ? { machines: 12, ttlMs: 10_000 } : { machines: 50, ttlMs: 30_000 };
}
