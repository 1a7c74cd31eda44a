// Measures the load that fleet workers put on a cluster. It runs more copies of the real fleetd
// than one host could, on virtual time. The only fault is the death of the leader near the end.
import { defaultConfig } from '@corral/raft';
import type { Answered } from '../fleet/exchange.js';
import type { FleetOptions, SimOptions } from '../options/options.js';
import { World } from '../world/world.js';

export type Scale = {
  readonly workers: number;
  readonly members: number;
  readonly seed: number;
};

/** The average number of responses per second, summed over all members. */
export type Demand = {
  readonly writes: number;
  readonly reads: number;
  /** Long-polling reads, which are sent again after each change. */
  readonly watches: number;
  readonly kilobytes: number;
  /** The total number of responses in the busiest second. */
  readonly busiest: number;
};

export type ScaleReport = Scale & {
  /** The load while all workers start at once. */
  readonly start: Demand;
  /** The load in the steady state. */
  readonly calm: Demand;
  /** The load after the leader is killed. */
  readonly failover: Demand;
};

type Answer = Answered & { readonly second: number };

const [calmFromS, killedAtS, endS] = [20, 50, 60];
const restartMs = 5_000;

/** Rejects with a `Violation` if an invariant is violated, or if units do not run where they should. */
export async function measureScale({ workers, members, seed }: Scale): Promise<ScaleReport> {
  const answers: Answer[] = [];
  const world = new World({
    seed,
    change: (drawn) => ({ ...drawn, ...calmWorld, members, fleet: fleetOf(workers) }),
    onAnswer: (at, answered) => answers.push({ ...answered, second: Math.floor(at / 1_000) }),
  });
  world.later(killedAtS * 1_000, () => {
    const { leader } = world;
    leader?.kill('process');
    world.later(restartMs, () => leader?.start());
  });
  await world.run();
  return {
    workers,
    members,
    seed,
    start: demandIn(answers, 0, calmFromS),
    calm: demandIn(answers, calmFromS, killedAtS),
    failover: demandIn(answers, killedAtS, endS),
  };
}

/** Computes the load between the seconds `from` and `to`. */
function demandIn(all: readonly Answer[], from: number, to: number): Demand {
  const answers = all.filter(({ second }) => second >= from && second < to);
  const mean = (sum: number): number => Math.round(sum / (to - from));
  const gets = answers.filter(({ method }) => method === 'GET');
  const watches = gets.filter(({ path }) => /[?&]wait=true/.test(path)).length;
  const perSecond = new Array<number>(to - from).fill(0);
  for (const { second } of answers) perSecond[second - from] = (perSecond[second - from] ?? 0) + 1;
  return {
    writes: mean(answers.length - gets.length),
    reads: mean(gets.length - watches),
    watches: mean(watches),
    kilobytes: mean(answers.reduce((sum, { size }) => sum + size, 0) / 1_000),
    busiest: Math.max(...perSecond),
  };
}

/** The settings of a healthy cluster without faults. */
const calmWorld = {
  spares: 0,
  faultyMs: endS * 1_000,
  everyMs: {},
  tickMs: 100,
  passMs: 0,
  raft: { ...defaultConfig },
  snapshotCount: 10_000,
  keptEntries: 5_000,
  segmentBytes: 65_536,
  reserveBytes: 0,
  network: { delayMs: 0.2, tailMs: 0.5, loss: 0, resendMs: 200 },
  disk: { writeMs: 0.02, syncMs: 1, slowMs: 50 },
  clockSpread: 0.001,
  clients: 1,
  thinkMs: 1_000,
  watchers: 0,
  leaseMs: 0,
} as const satisfies Partial<SimOptions>;

/** Returns fleet's default settings, without faults. */
function fleetOf(machines: number): FleetOptions {
  return { machines, ttlMs: 30_000, engineIntervalMs: 2_000, isFencing: false, faults: [] };
}

/** Formats the report as a table that ends with a newline. */
export function describeScale({ workers, members, start, calm, failover }: ScaleReport): string {
  const columns = ['', 'writes', 'reads', 'watches', 'kB', 'busiest second'];
  const row = (name: string, demand: Demand): readonly string[] => [
    name,
    ...[demand.writes, demand.reads, demand.watches, demand.kilobytes, demand.busiest].map(String),
  ];
  const rows = [
    columns,
    row('all workers start', start),
    row('steady state', calm),
    row('leader is killed', failover),
  ];
  const lines = rows.map(([name = '', ...cells]) =>
    [
      name.padEnd(18),
      ...cells.map((cell, i) => cell.padStart((columns[i + 1]?.length ?? 0) + 3)),
    ].join(''),
  );
  return [
    `${workers} workers on ${members} members: responses per second, summed over all members`,
    ...lines,
    '',
  ].join('\n');
}
