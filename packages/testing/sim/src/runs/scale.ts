// Measures the load that fleet workers put on a cluster. Virtual time lets it run far more
// instances of the real fleetd than a host could. The only fault is that the leader is killed near
// the end.
import { defaultConfig } from '@corral/raft';
import type { ResponseRecord } from '../fleet/client-transport.js';
import type { FleetOptions, SimOptions } from '../options/options.js';
import { Simulation } from '../simulation/simulation.js';

type ScaleOptions = {
  readonly workers: number;
  readonly members: number;
  readonly seed: number;
};

/** The average number of responses per second, summed over all members. */
type Load = {
  readonly writes: number;
  readonly reads: number;
  /** Long-polling reads, which are sent again after each change. */
  readonly watches: number;
  readonly kilobytes: number;
  /** The total number of responses in the busiest second. */
  readonly busiest: number;
};

type ScaleReport = ScaleOptions & {
  /** The load while all workers start at once. */
  readonly start: Load;
  /** The load in the steady state. */
  readonly calm: Load;
  /** The load after the leader is killed. */
  readonly failover: Load;
};

type TimedResponse = ResponseRecord & { readonly second: number };

const [steadyStateAtSeconds, killedAtSeconds, endSeconds] = [20, 50, 60];
const restartMs = 5_000;

/** Rejects with a `Violation` if an invariant is violated, or if units do not run where they should. */
export async function measureScale({ workers, members, seed }: ScaleOptions): Promise<ScaleReport> {
  const responses: TimedResponse[] = [];
  const sim = new Simulation({
    seed,
    change: (base) => ({
      ...base,
      ...faultFreeSettings,
      members,
      fleet: defaultFleetOptions(workers),
    }),
    onResponse: (time, response) =>
      responses.push({ ...response, second: Math.floor(time / 1_000) }),
  });
  sim.schedule(killedAtSeconds * 1_000, () => {
    const { leader } = sim;
    leader?.kill('process');
    sim.schedule(restartMs, () => leader?.start());
  });
  await sim.run();
  return {
    workers,
    members,
    seed,
    start: measureLoad(responses, 0, steadyStateAtSeconds),
    calm: measureLoad(responses, steadyStateAtSeconds, killedAtSeconds),
    failover: measureLoad(responses, killedAtSeconds, endSeconds),
  };
}

/** `from` and `to` are in seconds. */
function measureLoad(allResponses: readonly TimedResponse[], from: number, to: number): Load {
  const responses = allResponses.filter(({ second }) => second >= from && second < to);
  const mean = (sum: number): number => Math.round(sum / (to - from));
  const gets = responses.filter(({ method }) => method === 'GET');
  const watches = gets.filter(({ path }) => /[?&]wait=true/.test(path)).length;
  const perSecond = new Array<number>(to - from).fill(0);
  for (const { second } of responses)
    perSecond[second - from] = (perSecond[second - from] ?? 0) + 1;
  return {
    writes: mean(responses.length - gets.length),
    reads: mean(gets.length - watches),
    watches: mean(watches),
    kilobytes: mean(responses.reduce((sum, { size }) => sum + size, 0) / 1_000),
    busiest: Math.max(...perSecond),
  };
}

const faultFreeSettings = {
  spares: 0,
  faultyMs: endSeconds * 1_000,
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

function defaultFleetOptions(machines: number): FleetOptions {
  return { machines, ttlMs: 30_000, engineIntervalMs: 2_000, isFencing: true, faults: [] };
}

export function describeScale({
  workers,
  members,
  start,
  calm: steadyState,
  failover,
}: ScaleReport): string {
  const columns = ['', 'writes', 'reads', 'watches', 'kB', 'busiest second'];
  const row = (name: string, load: Load): readonly string[] => [
    name,
    ...[load.writes, load.reads, load.watches, load.kilobytes, load.busiest].map(String),
  ];
  const rows = [
    columns,
    row('all workers start', start),
    row('steady state', steadyState),
    row('leader is killed', failover),
  ];
  const lines = rows.map(([name = '', ...cells]) =>
    [
      name.padEnd(18),
      ...cells.map((cell, i) =>
        cell.padStart(Math.max(...rows.map((other) => other[i + 1]?.length ?? 0)) + 3),
      ),
    ].join(''),
  );
  return [
    `${workers} workers on ${members} members: responses per second, summed over all members`,
    ...lines,
    '',
  ].join('\n');
}
