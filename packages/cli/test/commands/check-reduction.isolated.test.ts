// Tests how `corral check run` reduces a failure of etcd, on a fake cluster that every `kill` corrupts.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { noFacts } from '@corral/check/check';
import type { Schedule } from '@corral/cluster';
import { expect, it, onTestFinished, vi } from 'vitest';
import { describeSearch } from '../../src/commands/check/reduction.js';
import { addEarlierRuns } from '../../src/commands/check/repetition.js';
import { evaluateEtcdOutcome } from '../../src/commands/check/results.js';
import type { CheckFlags, CheckOutcome, CheckTarget } from '../../src/commands/check/target.js';
import { createTempHome, runInProcess } from '../run-cli.js';
import { emptyOutcome, writeAndRead } from './etcd-outcome.js';

const rounds = (['pause', 'kill', 'stop'] as const).map((kind) => ({
  restMs: 0,
  holdMs: 1_000,
  faults: [{ kind, nodes: ['primary'], atMs: 0 }],
}));

/** How many of the rounds the next runs inject. By default, they inject all. */
let roundCounts: number[] = [];

vi.mock('../../src/commands/check/corral-target.js', () => ({
  createCorralTarget: (_params: unknown, { fresh }: CheckFlags): CheckTarget => ({
    run: () => runSchedule({ version: 1, rounds: rounds.slice(0, roundCounts.shift()) }),
    rerun: fresh === true ? runSchedule : undefined,
  }),
}));

function runSchedule(schedule: Schedule): Promise<CheckOutcome> {
  const kinds = schedule.rounds.flatMap(({ faults }) => faults.map(({ kind }) => kind));
  const outcome = {
    ...emptyOutcome,
    apis: ['v2', 'v3'] as const,
    histories: [writeAndRead('x'), writeAndRead(kinds.includes('kill') ? 'y' : 'x')],
    rounds: {
      ...emptyOutcome.rounds,
      schedule,
      faults: Object.fromEntries(kinds.map((kind) => [kind, 1])),
    },
  };
  return Promise.resolve(evaluateEtcdOutcome(outcome, 1));
}

it('saves the smallest schedule beside the whole run, and points repro.sh at it', async () => {
  const home = createTempHome(onTestFinished);
  const corral = (line: string) => runInProcess(line.split(' '), { home });
  const read = (path: string): string => readFileSync(join(home, 'out', path), 'utf8');

  const { code, stdout, stderr } = await corral('check run --fresh --shrink-time 10m --out out');

  expect(code, stderr).toBe(9);
  expect(stdout).toMatch(
    /\n smallest schedule +kill primary for 1 s, which failed in 3 of 3 reruns\n/,
  );
  expect(stdout).toMatch(/\n report +out\/v3\/timeline.html\n reproduce +out\/repro.sh\n/);
  expect(JSON.parse(read('schedule.json'))).toEqual({ version: 1, rounds });
  expect(JSON.parse(read('smallest/schedule.json'))).toEqual({ version: 1, rounds: [rounds[1]] });
  expect(read('repro.sh')).toContain(' --repeat 3 --schedule "$results/smallest/schedule.json"');
  expect(await corral('check report out')).toMatchObject({ code, stdout });
});

it.each([
  ['--fresh', 'to search, run repro.sh with --shrink-time'],
  ['--shrink-time 10m', 'a check replaces only a cluster that it has booted'],
])('does not search with only %s, and says why', async (flags, reason) => {
  const home = createTempHome(onTestFinished);

  const { code, stdout } = await runInProcess(`check run ${flags} --out out`.split(' '), { home });

  expect(code).toBe(9);
  expect(stdout).toContain(`not searched: ${reason}`);
  expect(existsSync(join(home, 'out/smallest'))).toBe(false);
  expect(readFileSync(join(home, 'out/repro.sh'), 'utf8')).toContain(' --repeat 8 ');
});

it.each([
  [[1, 3], 9, '1 of 2 passed'],
  [[1, 1, 1], 0, '3 of 3 passed'],
])('repeats a check until it fails or the runs are used up: %j', async (counts, code, runs) => {
  const home = createTempHome(onTestFinished);
  roundCounts = [...counts];

  const result = await runInProcess('check run --repeat 3 --out out'.split(' '), { home });

  expect(result.code, result.stderr).toBe(code);
  expect(result.stdout).toMatch(new RegExp(`\n runs +${runs}\n`));
  expect(existsSync(join(home, 'out/run-1/history.ndjson'))).toBe(true);
});

it.each([
  [{ isOutOfTime: true }, 'increase --shrink-time'],
  [{ undecided: 1 }, 'the reruns of 1 candidate were undecided'],
  [{ error: new Error('no space') }, 'no space'],
])('says why a search is unfinished: %o', (cause, reason) => {
  const search = { smallest: undefined, reruns: 2, undecided: 0, isOutOfTime: false, ...cause };

  expect(describeSearch(search)).toBe(
    `none found in 2 reruns; the search is unfinished: ${reason}`,
  );
});

it('reports the exits and manual recoveries of earlier runs', () => {
  const exit = (text: string) => ({ kind: 'unexpected-exit', text }) as const;
  const earlierRuns = [
    { ...noFacts, notes: [exit('a'), { kind: 'no-fault' } as const] },
    { ...noFacts, notes: [{ kind: 'manual-recovery', text: 'b' } as const] },
  ];

  expect(addEarlierRuns({ ...noFacts, notes: [exit('c')] }, earlierRuns, true).notes).toEqual([
    exit('a (saved in run-1)'),
    { kind: 'manual-recovery', text: 'b (saved in run-2)' },
    exit('c'),
  ]);
});
