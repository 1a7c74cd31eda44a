// Benchmarks the time from process start to the first response, for a single member and for three
// that must hold an election.
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { exchange, until } from '../http.js';
import { figure, turns } from '../row.js';
import type { Context, Row } from '../row.js';
import { Trio, environment } from '../trio.js';

const startTimeoutMs = 30_000;

export const startRows: readonly Row[] = [
  {
    id: 'start',
    what: 'start of one member, until the first response',
    play: async (context) => {
      const results = await turns(context, (side, round) => measureStart(context, side, round, 1));
      // Node's own startup time is a floor that Corral cannot improve on.
      const nodeBaseline = await turns(context, (side) =>
        Promise.resolve(side === 0 ? measureEmptyNodeMs() : 0),
      );
      return [
        figure(results, 'time', 'ms', (ms) => ms, { most: 150 }),
        { what: 'an empty Node program', unit: 'ms', values: [nodeBaseline[0], []] },
      ];
    },
  },
  {
    id: 'boot',
    what: 'start of three members, until the first write',
    play: async (context) => {
      const results = await turns(context, (side, round) => measureStart(context, side, round, 3));
      return [figure(results, 'time', 'ms', (ms) => ms, { ratioMost: 0.5 })];
    },
  },
];

function measureEmptyNodeMs(): number {
  const startMs = performance.now();
  execFileSync(process.execPath, ['-e', '0'], { env: environment });
  return performance.now() - startMs;
}

async function measureStart(
  context: Context,
  side: 0 | 1,
  round: number,
  members: number,
): Promise<number> {
  const roundDir = join(context.folder, `${round}`);
  mkdirSync(roundDir, { recursive: true });
  await using cluster = new Trio({ side: context.sides[side], folder: roundDir, members });
  const startMs = performance.now();
  for (const member of cluster.members) cluster.begin(member);
  const clientUrl = cluster.members[0]?.client ?? '';
  if (members === 1) {
    const isResponding = async (): Promise<true | undefined> => {
      const { status } = await exchange('GET', `${clientUrl}/v2/keys/`, undefined, {
        agent: false,
      });
      return status === 200 ? true : undefined;
    };
    await cluster.whileAllRun((signal) =>
      until('a response', startTimeoutMs, isResponding, signal),
    );
  } else await cluster.ready();
  return performance.now() - startMs;
}
