// Tests how `corral check run` reduces a failure of etcd, on a fake cluster that every `kill` corrupts.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Schedule } from '@corral/cluster';
import { expect, it, onTestFinished, vi } from 'vitest';
import { evaluateEtcdOutcome } from '../../src/commands/check/results.js';
import type { CheckFlags, CheckOutcome, CheckTarget } from '../../src/commands/check/target.js';
import { createTempHome, runInProcess } from '../run-cli.js';
import { emptyOutcome, writeAndRead } from './etcd-outcome.js';

const rounds = (['pause', 'kill', 'stop'] as const).map((kind) => ({
  restMs: 0,
  holdMs: 1_000,
  faults: [{ kind, nodes: ['primary'], atMs: 0 }],
}));

vi.mock('../../src/commands/check/corral-target.js', () => ({
  createCorralTarget: (_params: unknown, { fresh }: CheckFlags): CheckTarget => ({
    run: () => runSchedule({ version: 1, rounds }),
    rerun: fresh === true ? runSchedule : undefined,
  }),
}));

function runSchedule(schedule: Schedule): Promise<CheckOutcome> {
  const kinds = schedule.rounds.flatMap(({ faults }) => faults.map(({ kind }) => kind));
  const outcome = {
    ...emptyOutcome,
    apis: ['v2', 'v3'] as const,
    histories: [writeAndRead('x'), writeAndRead(kinds.includes('kill') ? 'y' : 'x')],
    faults: Object.fromEntries(kinds.map((kind) => [kind, 1])),
    rounds: { ...emptyOutcome.rounds, schedule },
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
  expect(read('repro.sh')).toContain('=$PWD/smallest/schedule.json\n');
  expect(await corral('check report out')).toMatchObject({ code, stdout });
});

it.each([
  ['--fresh', 'to search, run repro.sh with --shrink-time'],
  ['--shrink-time 10m', 'a check resets only a cluster that it has booted'],
])('does not search with only %s, and says why', async (flags, reason) => {
  const home = createTempHome(onTestFinished);

  const { code, stdout } = await runInProcess(`check run ${flags} --out out`.split(' '), { home });

  expect(code).toBe(9);
  expect(stdout).toContain(`not searched: ${reason}`);
  expect(existsSync(join(home, 'out/smallest'))).toBe(false);
});
