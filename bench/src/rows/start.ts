// Benchmarks the time from process start to the first response, for a single member and for three
// that must hold an election.
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { exchange, until } from '../http.js';
import { figure, turns } from '../row.js';
import type { Context, Row } from '../row.js';
import { Trio, environment } from '../trio.js';

const startMs = 30_000;

export const startRows: readonly Row[] = [
  {
    id: 'start',
    what: 'start of one member, until the first response',
    play: async (context) => {
      const results = await turns(context, (side, round) => begin(context, side, round, 1));
      // Node's own startup time is a floor that Corral cannot improve on.
      const node = await turns(context, (side) => Promise.resolve(side === 0 ? emptyNodeMs() : 0));
      return [
        figure(results, 'time', 'ms', (ms) => ms, { most: 150 }),
        { what: 'an empty Node program', unit: 'ms', values: [node[0], []] },
      ];
    },
  },
  {
    id: 'boot',
    what: 'start of three members, until the first write',
    play: async (context) => {
      const results = await turns(context, (side, round) => begin(context, side, round, 3));
      return [figure(results, 'time', 'ms', (ms) => ms, { ratioMost: 0.5 })];
    },
  },
];

function emptyNodeMs(): number {
  const begun = performance.now();
  execFileSync(process.execPath, ['-e', '0'], { env: environment });
  return performance.now() - begun;
}

async function begin(
  context: Context,
  side: 0 | 1,
  round: number,
  members: number,
): Promise<number> {
  const folder = join(context.folder, `${round}`);
  mkdirSync(folder, { recursive: true });
  await using trio = new Trio({ side: context.sides[side], folder, members });
  const begun = performance.now();
  for (const member of trio.members) trio.begin(member);
  const client = trio.members[0]?.client ?? '';
  if (members === 1) {
    const answers = async (): Promise<true | undefined> => {
      const { status } = await exchange('GET', `${client}/v2/keys/`, undefined, { agent: false });
      return status === 200 ? true : undefined;
    };
    await trio.whileAllRun((signal) => until('a response', startMs, answers, signal));
  } else await trio.ready();
  return performance.now() - begun;
}
