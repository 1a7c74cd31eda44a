// Benchmarks the time from process start to the first response, for a single member and for three
// that must hold an election.
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { sendRequest, retryUntil } from '../harness/http.js';
import { toMetric, runRounds } from '../harness/benchmark.js';
import type { BenchContext, Benchmark } from '../harness/benchmark.js';
import { BenchCluster, environment } from '../harness/bench-cluster.js';

const startTimeoutMs = 30_000;

export const startBenchmarks: readonly Benchmark[] = [
  {
    id: 'start',
    description: 'start of one member, until the first response',
    run: async (context) => {
      const results = await runRounds(context, (side, round) =>
        measureStart(context, side, round, 1),
      );
      // Also measure Node's own startup time, which is a lower bound for Corral's.
      const nodeBaseline = await runRounds(context, (side) =>
        Promise.resolve(side === 0 ? measureEmptyNodeMs() : 0),
      );
      return [
        toMetric(results, 'time', 'ms', (ms) => ms, { most: 150 }),
        { what: 'an empty Node program', unit: 'ms', values: [nodeBaseline[0], []] },
      ];
    },
  },
  {
    id: 'boot',
    description: 'start of three members, until the first write',
    run: async (context) => {
      const results = await runRounds(context, (side, round) =>
        measureStart(context, side, round, 3),
      );
      return [toMetric(results, 'time', 'ms', (ms) => ms, { ratioMost: 0.5 })];
    },
  },
];

function measureEmptyNodeMs(): number {
  const startMs = performance.now();
  execFileSync(process.execPath, ['-e', '0'], { env: environment });
  return performance.now() - startMs;
}

async function measureStart(
  context: BenchContext,
  side: 0 | 1,
  round: number,
  members: number,
): Promise<number> {
  const roundDir = join(context.dir, `${round}`);
  mkdirSync(roundDir, { recursive: true });
  await using cluster = new BenchCluster({ side: context.sides[side], dir: roundDir, members });
  const startMs = performance.now();
  for (const member of cluster.members) cluster.startMember(member);
  const clientUrl = cluster.members[0]?.clientUrl ?? '';
  if (members === 1) {
    const isResponding = async (): Promise<true | undefined> => {
      const { status } = await sendRequest('GET', `${clientUrl}/v2/keys/`, undefined, {
        agent: false,
      });
      return status === 200 ? true : undefined;
    };
    await cluster.abortOnMemberExit((signal) =>
      retryUntil('a response', startTimeoutMs, isResponding, signal),
    );
  } else await cluster.waitUntilReady();
  return performance.now() - startMs;
}
