// Tests that everything which `corral check run` observed, or left out, reaches its saved results.
import { ClusterError } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { describeScope } from '../../src/commands/check/corral-target.js';
import {
  evaluateEtcdOutcome,
  reevaluateHistories,
  saveOutcome,
} from '../../src/commands/check/results.js';
import type { EtcdOutcome } from '../../src/commands/check/target.js';
import { readCommit, version } from '../../src/context/version.js';
import { createTempHome, runInProcess } from '../run-cli.js';
import { emptyOutcome, writeAndRead } from './etcd-outcome.js';

const round = {
  restMs: 0,
  holdMs: 1_000,
  faults: [{ kind: 'kill', nodes: ['n1'], atMs: 0 }],
} as const;
const rounds = {
  ...emptyOutcome.rounds,
  injected: [round],
  faults: { kill: 1 },
  situations: ['a'],
};

it.each<[string, Partial<EtcdOutcome>, object]>([
  [
    'a run without faults',
    { equalAfterMs: 0, code: 'abc' },
    {
      verdict: 'passed',
      notes: [{ kind: 'no-fault' }],
      details: {
        tested: 'etcd',
        workload: 'watch,lock',
        seed: 7,
        faults: 'none',
        tookMs: 1_000,
        equalAfterMs: 0,
        code: 'abc',
      },
    },
  ],
  [
    'the rounds, and the one that failed',
    { rounds, failedRound: 'round 1' },
    {
      notes: [],
      rounds: [{ text: 'round 1: kill n1 for 1 s', hasFailed: true }],
      details: { faults: 'kill 1', situations: 'a' },
    },
  ],
  [
    'a failed recovery',
    { trouble: new ClusterError('E_TIMEOUT', 'no leader') },
    { verdict: 'violation', findings: [{ kind: 'not-recovered', text: 'no leader' }] },
  ],
  [
    'an error of the host, which is no finding',
    { trouble: new ClusterError('E_DISK_LOW', 'the disk is full') },
    {
      verdict: 'undecided',
      findings: [],
      gaps: [{ kind: 'unproven', reason: 'the disk is full' }],
    },
  ],
  [
    'each violation once',
    { violations: ['a', 'b', 'a'] },
    { verdict: 'violation', findings: [{ kind: 'violation', text: 'a; b' }] },
  ],
])('reports %s, also after saving it', async (_name, changes, expected) => {
  const dir = createTempHome(onTestFinished);
  const histories = [writeAndRead('x')];
  const outcome = evaluateEtcdOutcome({ ...emptyOutcome, histories, ...changes }, 7);

  saveOutcome(dir, outcome, dir);

  expect(outcome.result).toMatchObject(expected);
  expect((await reevaluateHistories(dir)).report).toMatchObject(expected);
});

it.each([
  ['x', 'x', 'passed', 'timeline.html'],
  ['y', 'x', 'violation', 'timeline.html'],
  ['x', 'y', 'violation', 'v3/timeline.html'],
])(
  'evaluates the history of each API, also after saving it (v2 reads %s, v3 reads %s)',
  async (v2, v3, verdict, page) => {
    const dir = createTempHome(onTestFinished);
    const histories = [writeAndRead(v2), writeAndRead(v3)];
    const outcome = evaluateEtcdOutcome({ ...emptyOutcome, histories, apis: ['v2', 'v3'] }, 7);
    const expected = { report: { verdict, acknowledged: 2 }, page };

    expect(saveOutcome(dir, outcome, dir)).toMatchObject(expected);
    expect(await reevaluateHistories(dir)).toMatchObject(expected);
  },
);

it("saves Corral's version and commit, which the report shows", async () => {
  const dir = createTempHome(onTestFinished);
  const histories = [writeAndRead('x')];
  saveOutcome(dir, evaluateEtcdOutcome({ ...emptyOutcome, histories }, 7), dir);

  const saved = (await reevaluateHistories(dir)).report.details;
  const { stdout } = await runInProcess(['check', 'report', dir], { home: dir });

  expect([saved.corral, saved.commit]).toEqual([version(), readCommit()]);
  const [, corral, commit] = /^ checked with +corral (\S+?)(?:, commit (.+))?$/m.exec(stdout) ?? [];
  expect([corral, commit]).toEqual([version(), readCommit()]);
});

it("saves Corral's version with the history of the second API too", async () => {
  const dir = createTempHome(onTestFinished);
  const histories = [writeAndRead('x'), writeAndRead('x')];
  saveOutcome(dir, evaluateEtcdOutcome({ ...emptyOutcome, histories, apis: ['v2', 'v3'] }, 7), dir);

  expect((await reevaluateHistories(`${dir}/v3`)).report.details.corral).toBe(version());
});

it('leaves out nothing on a cluster without services or other members', () => {
  expect(describeScope({ nodes: [{}] }, false)).toEqual({ gaps: [], notes: [] });
});

it('names the services of all nodes, and the crashes and members that are not checked', () => {
  const unit = (name: string) => ({ name, state: 'running' }) as const;
  const status = {
    nodes: [
      {},
      { userUnits: [unit('app.service')] },
      { userUnits: [unit('app.service'), unit('db.service')] },
    ],
    otherMembers: [
      { id: 'a1', name: 'extra' },
      { id: 'b2', name: '' },
    ],
  };

  expect(describeScope(status, true)).toEqual({
    notes: [{ kind: 'untested', names: ['app.service', 'db.service'] }],
    gaps: [
      { kind: 'limit', subject: 'crashes', reason: 'a member exits on purpose if its disk fails' },
      { kind: 'limit', subject: 'the data of extra and b2', reason: 'on no node' },
    ],
  });
});
