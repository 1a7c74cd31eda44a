// What one seed draws: the size of the cluster, its settings, and which faults are on and how strong
// (swarm testing: with all faults always on, most bugs hide behind the others).
import type { Prng } from '@corral/kit';
import { defaultConfig } from '@corral/raft';
import type { RaftConfig } from '@corral/raft';
import type { DiskTimes } from '../disk/disk.js';
import type { LinkTimes } from '../network/network.js';

/** The faults that a seed may draw, and the mean time between two of a kind. */
export const meanMs = {
  stop: 2_500,
  kill: 2_500,
  power: 3_000,
  powerAll: 5_000,
  pause: 3_000,
  isolate: 3_000,
  partition: 3_000,
  oneWay: 2_500,
  clog: 2_000,
  reset: 1_500,
  drop: 1_500,
  duplicate: 1_500,
  reorder: 1_500,
  slowDisk: 2_000,
  membership: 1_500,
  clock: 2_000,
  diskError: 3_000,
  diskFull: 3_000,
  damage: 4_000,
} as const;
export type FaultKind = keyof typeof meanMs;
export const faultKinds = Object.keys(meanMs) as readonly FaultKind[];

/** Faults of machines that run units, and of the store for longer than machines live without it. */
export const fleetFaultKinds = [
  'machine lost',
  'fleetd killed',
  'fleetd stopped',
  'machine cut off',
  'fleetd killed while cut off',
  'link to a member cut',
  'store without majority',
] as const;
export type FleetFaultKind = (typeof fleetFaultKinds)[number];

export type FleetOptions = {
  readonly machines: number;
  /** After this time without a sign of life, a machine loses its units. */
  readonly ttlMs: number;
  /** Between two looks of a machine at the units of all; default: a second. */
  readonly engineIntervalMs?: number;
  /** Machines stop their units before others start them. */
  readonly isFencing: boolean;
  /** Default: the seed draws some kinds. */
  readonly faults?: readonly FleetFaultKind[];
};

export type SimOptions = {
  readonly members: number;
  /** Machines without a member at first. */
  readonly spares: number;
  /** How long the faults last. */
  readonly faultyMs: number;
  readonly tickMs: number;
  readonly passMs: number;
  readonly raft: Omit<RaftConfig, 'id' | 'random'>;
  readonly snapshotCount: number;
  readonly keptEntries: number;
  readonly segmentBytes: number;
  /** Kept free for a full disk. */
  readonly reserveBytes: number;
  readonly quorumRead: 'index' | 'log';
  /** What members do with requests when their leader is lost. */
  readonly failover: 'etcd' | 'quick';
  readonly network: LinkTimes;
  readonly disk: DiskTimes & { readonly slowMs: number };
  /** Clocks of machines run at rates that differ by up to this much. */
  readonly clockSpread: number;
  readonly clients: number;
  readonly keys: number;
  /** Share of the requests that go through the HTTP handlers. */
  readonly http: number;
  readonly watchers: number;
  /** Mean time between keys that live for a while only; 0: there are none. */
  readonly leaseMs: number;
  /** Mean pause of a client between an answer and its next request. */
  readonly thinkMs: number;
  /** How long a client waits for an answer. */
  readonly patienceMs: number;
  /** Mean time between two faults, per kind that is on. */
  readonly everyMs: Readonly<Partial<Record<FaultKind, number>>>;
  /** Machines that run units; no seed draws them. */
  readonly fleet?: FleetOptions;
  /** Members serve the v3 API, and clients use it; no seed draws it. */
  readonly v3?: boolean;
  /** How many keys the large requests of the v3 API are about; 0: there are none. Profiles set it. */
  readonly largeKeys?: number;
  /** These keys also go with their leases. */
  readonly largeLeases?: boolean;
  /** Faults to leave out, by name and number, such as "kill 3". */
  readonly skip: readonly string[];
};

/** How long a follower waits for its leader. */
export function electionMsOf({ raft, tickMs }: SimOptions): number {
  return raft.electionTicks * tickMs;
}

export function drawOptions(prng: Prng): SimOptions {
  const chance = (share: number): boolean => prng.next() < share;
  const pick = <T>(first: T, ...others: readonly T[]): T => {
    return others[prng.below(others.length + 1) - 1] ?? first;
  };
  const members = pick(3, 3, 3, 3, 5, 5, 1, 2, 4, 7);
  const on = new Set<FaultKind>(faultKinds.filter(() => chance(0.3)));
  // One damaged disk is survived where the others are a majority, and stay one.
  if (members < 3 || on.has('membership')) on.delete('damage');
  const everyMs = Object.fromEntries(
    [...on].map((kind) => [kind, meanMs[kind] * (0.5 + prng.next())]),
  );
  const quick = chance(0.3);
  const drawn: SimOptions = {
    members,
    spares: on.has('membership') ? pick(1, 2) : 0,
    faultyMs: 8_000,
    tickMs: quick ? 20 : 100,
    passMs: pick(0, 0.05, 1),
    raft: {
      ...defaultConfig,
      maxAppendBytes: pick(defaultConfig.maxAppendBytes, defaultConfig.maxAppendBytes, 500),
      maxInflightMessages: pick(64, 64, 2),
      commitDelayMs: pick(2, 2, 0, 50),
      askerConfirms: true,
      maxCommittedBytes: pick(defaultConfig.maxCommittedBytes, 500),
    },
    snapshotCount: pick(10_000, 100, 20, 5),
    keptEntries: pick(5_000, 20, 0),
    segmentBytes: pick(65_536, 16_384, 4_096),
    reserveBytes: pick(0, 16_384),
    quorumRead: chance(0.9) ? 'index' : 'log',
    failover: 'etcd',
    network: {
      delayMs: pick(0.2, 1, 5),
      tailMs: pick(0, 0.5, 5, 30),
      loss: pick(0, 0, 0.01, 0.1),
      resendMs: 200,
    },
    disk: { writeMs: 0.02, syncMs: pick(0.2, 1, 5), slowMs: pick(50, 500, 3_000) },
    clockSpread: pick(0, 0.01, 0.2),
    clients: pick(4, 2, 8, 16),
    keys: pick(3, 1, 10),
    http: pick(0, 0.2, 1),
    watchers: pick(0, 0, 1, 3),
    leaseMs: pick(0, 0, 200),
    thinkMs: pick(100, 50, 300),
    patienceMs: pick(8_000, 2_000, 500),
    everyMs,
    skip: [],
  };
  // Drawn last: the seeds of before keep the rest of their settings.
  const disk = { ...drawn.disk, copiesOnWrite: chance(0.3) };
  return { ...drawn, disk, failover: chance(0.5) ? 'etcd' : 'quick' };
}
