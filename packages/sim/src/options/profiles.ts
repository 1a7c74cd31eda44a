// Fault sets by name, for runs that look at one thing.
import type { Prng } from '@corral/kit';
import { defaultConfig } from '@corral/raft';
import { faultKinds, meanMs } from './options.js';
import type { FaultKind, SimOptions } from './options.js';

/** `prng` is for what only this profile draws. */
type Change = (drawn: SimOptions, prng: Prng) => SimOptions;

const profiles = {
  swarm: (drawn) => drawn,
  load: (drawn) => ({
    ...drawn,
    members: 3,
    spares: 0,
    tickMs: 100,
    clients: 4,
    thinkMs: 100,
    everyMs: {},
    v3: true,
    largeKeys: 15_000,
    // Each costs as much as all the rest.
    snapshotCount: Math.max(500, drawn.snapshotCount),
  }),
  fleet: withFleet,
  v3: withV3,
  calm: only(),
  crash: only('stop', 'kill', 'power', 'powerAll'),
  network: only('isolate', 'partition', 'oneWay', 'clog', 'reset'),
  frames: only('drop', 'duplicate', 'reorder', 'pause', 'reset'),
  disk: (drawn) => ({
    ...only('power', 'slowDisk', 'diskError', 'diskFull', 'damage')(drawn),
    members: Math.max(3, drawn.members),
  }),
  membership: (drawn) => ({ ...only('membership', 'kill', 'isolate')(drawn), spares: 2 }),
  pause: only('pause', 'clock', 'clog'),
} as const satisfies Record<string, Change>;

export type ProfileName = keyof typeof profiles;
export const profileNames = Object.keys(profiles) as readonly ProfileName[];

/** What a profile makes of the settings that a seed has drawn; those of `settings` replace them. */
export function profile(name: ProfileName, world: Partial<SimOptions> = {}): Change {
  return (drawn, prng) => {
    const options = { ...profiles[name](drawn, prng), ...world };
    return world.raft === undefined && (options.largeKeys ?? 0) > 0 ? withRoom(options) : options;
  };
}

/** Small messages carry some hundred entries a second. Large requests would wait behind each other for minutes. */
function withRoom(options: SimOptions): SimOptions {
  const { maxAppendBytes } = defaultConfig;
  return { ...options, raft: { ...options.raft, maxAppendBytes } };
}

/** No other faults, and every machine has a member. */
function only(...kinds: readonly FaultKind[]): (drawn: SimOptions) => SimOptions {
  const chosen = faultKinds.filter((kind) => kinds.includes(kind));
  const everyMs = Object.fromEntries(chosen.map((kind) => [kind, meanMs[kind]]));
  return (drawn) => ({ ...drawn, spares: 0, everyMs });
}

/** Some worlds have large requests, which cost as much as several other worlds. */
function withV3(drawn: SimOptions, prng: Prng): SimOptions {
  const world = { ...drawn, v3: true, largeLeases: true };
  if (prng.next() >= 0.2) return world;
  return { ...world, largeKeys: 6_000, snapshotCount: Math.max(20, drawn.snapshotCount) };
}

function withFleet(drawn: SimOptions): SimOptions {
  // Rarer than elsewhere: machines need seconds to be lost and to come back.
  const kinds = ['kill', 'power', 'isolate', 'partition', 'pause', 'slowDisk', 'reset'] as const;
  const everyMs = Object.fromEntries(
    kinds.flatMap((kind) => {
      const ms = drawn.everyMs[kind];
      return ms === undefined ? [] : [[kind, 10 * ms]];
    }),
  );
  return {
    ...drawn,
    members: 3,
    spares: 0,
    faultyMs: 90_000,
    tickMs: 100,
    everyMs,
    clients: 1,
    thinkMs: 1_000,
    watchers: 0,
    leaseMs: 0,
    // Often enough that members get snapshots, and no more: they cost most of the time.
    snapshotCount: Math.max(200, drawn.snapshotCount),
    // Fleets count on clocks that run alike.
    clockSpread: Math.min(drawn.clockSpread, 0.01),
    fleet: { machines: 4, ttlMs: 6_000, isFencing: true },
  };
}
