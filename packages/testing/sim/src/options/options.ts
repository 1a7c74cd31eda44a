// The settings that a seed chooses: the cluster's size and configuration, and which faults are
// enabled at what rate. Each seed enables only some faults (swarm testing), because having all of
// them active at once hides most bugs.
import type { Prng } from '@corral/kit';
import { defaultConfig } from '@corral/raft';
import type { RaftConfig } from '@corral/raft';
import type { DiskConfig } from '../disk/disk.js';
import type { LinkTimes } from '../network/network.js';

/** The faults that a seed can enable, each with the mean time between two injections. */
export const meanIntervalMs = {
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
export type FaultKind = keyof typeof meanIntervalMs;
export const faultKinds = Object.keys(meanIntervalMs) as readonly FaultKind[];

/**
 * Faults of the `fleet` profile. They hit the machines that run units, or make etcd unavailable,
 * sometimes for longer than the machines' TTL.
 */
export const fleetFaultKinds = [
  'machine lost',
  'fleetd killed',
  'fleetd stopped',
  'machine cut off',
  'fleetd killed while cut off',
  'link to a member cut',
  'connections refused',
  'machines partitioned',
  'store without majority',
  'machine drained',
  'clock jump while cut off',
  'clock of a member ahead',
] as const;
export type FleetFaultKind = (typeof fleetFaultKinds)[number];

/** What hinders the machines' votes in the `outage` profile. */
export type FleetOutageKind = 'cut links' | 'slow machines';

export type FleetOptions = {
  readonly machines: number;
  /** A machine loses its units after this long without a heartbeat. */
  readonly ttlMs: number;
  /** The interval at which a machine's engine reconciles all units. Default: one second. */
  readonly engineIntervalMs?: number;
  /** Whether a disconnected machine stops its units before other machines start them. */
  readonly isFencing: boolean;
  /** With 0, machines hold no outage votes. Defaults to 4002. */
  readonly reportsPort?: number;
  /** The fault kinds to inject. By default the seed picks some. */
  readonly faults?: readonly FleetFaultKind[];
  /** Adds one long loss of the store's quorum, and launches a unit for each machine before it. */
  readonly outage?: FleetOutageKind;
  /** From this time until the faults end, some machines that run units cannot reach the store. */
  readonly cutOffAtMs?: number;
};

export type SimOptions = {
  readonly members: number;
  /** The number of extra machines that start without a member. */
  readonly spares: number;
  /** The duration of the phase in which faults are injected. */
  readonly faultyMs: number;
  readonly tickMs: number;
  /** The virtual duration of one event-loop iteration. */
  readonly passMs: number;
  readonly raft: Omit<RaftConfig, 'id' | 'random'>;
  readonly snapshotCount: number;
  readonly keptEntries: number;
  readonly segmentBytes: number;
  /** Disk space that a member reserves for when the disk is full. */
  readonly reserveBytes: number;
  readonly quorumRead: 'index' | 'log';
  /** How members handle pending requests when they lose their leader. */
  readonly failover: 'etcd' | 'quick';
  readonly network: LinkTimes;
  readonly disk: DiskConfig & { readonly slowMs: number };
  /** The maximum relative drift of a machine's clock rate. */
  readonly clockSpread: number;
  readonly clients: number;
  readonly keys: number;
  /** The fraction of requests that go through the HTTP handlers. */
  readonly http: number;
  readonly watchers: number;
  /** The mean time between writes of keys with a TTL. 0 disables them. */
  readonly leaseMs: number;
  /** A client's mean pause between a response and its next request. */
  readonly thinkMs: number;
  /** The clients' request timeout. */
  readonly patienceMs: number;
  /** The mean time between two faults, for each enabled kind. */
  readonly everyMs: Readonly<Partial<Record<FaultKind, number>>>;
  /** Adds machines that run fleet units. Set only by a profile or `--settings`, never at random. */
  readonly fleet?: FleetOptions;
  /** Enables the v3 API and its clients. Set only by a profile or `--settings`, never at random. */
  readonly v3?: boolean;
  /** The number of keys in the large v3 requests. 0 disables them. Set by profiles. */
  readonly largeKeys?: number;
  /** Whether the large v3 requests also attach their keys to leases. */
  readonly largeLeases?: boolean;
  /** Faults to skip, by kind and number, such as "kill 3". */
  readonly skip: readonly string[];
};

/** Returns the minimum time that a follower waits for a silent leader before it campaigns. */
export function electionTimeoutMs({ raft, tickMs }: SimOptions): number {
  return raft.electionTicks * tickMs;
}

export function drawOptions(prng: Prng): SimOptions {
  const chance = (probability: number): boolean => prng.next() < probability;
  const pick = <T>(first: T, ...others: readonly T[]): T => {
    return others[prng.below(others.length + 1) - 1] ?? first;
  };
  const members = pick(3, 3, 3, 3, 5, 5, 1, 2, 4, 7);
  const enabled = new Set<FaultKind>(faultKinds.filter(() => chance(0.3)));
  // Disk damage is survivable only if the undamaged members form a majority, which a membership
  // change could break.
  if (members < 3 || enabled.has('membership')) enabled.delete('damage');
  const everyMs = Object.fromEntries(
    [...enabled].map((kind) => [kind, meanIntervalMs[kind] * (0.5 + prng.next())]),
  );
  const hasFastTicks = chance(0.3);
  const options: SimOptions = {
    members,
    spares: enabled.has('membership') ? pick(1, 2) : 0,
    faultyMs: 8_000,
    tickMs: hasFastTicks ? 20 : 100,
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
  // `copiesOnWrite` and `failover` were added later. Choosing them last keeps the other settings of
  // existing seeds unchanged.
  const disk = { ...options.disk, copiesOnWrite: chance(0.3) };
  return { ...options, disk, failover: chance(0.5) ? 'etcd' : 'quick' };
}
