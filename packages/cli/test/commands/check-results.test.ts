// Tests that everything which `corral check run` observed, or left out, reaches its saved results.
import { ClusterError } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { describeScope } from '../../src/commands/check/corral-target.js';
import {
  evaluateEtcdOutcome,
  reevaluateHistories,
  saveOutcome,
  toCheckMetadata,
} from '../../src/commands/check/results.js';
import type { EtcdOutcome } from '../../src/commands/check/target.js';
import { readCommit, version } from '../../src/context/version.js';
import { createTempHome, runInProcess } from '../run-cli.js';
import { emptyOutcome, writeAndRead } from './etcd-outcome.js';

const metadata = {
  tested: 'etcd',
  workload: 'watch,lock',
  seed: 7,
  faults: 'none',
  tookMs: 1_000,
  repeat: 'corral check run',
};

it.each<[string, Partial<EtcdOutcome>, object]>([
  ['no convergence, violation or service unless there was one', {}, {}],
  ['the time until the members converged', { equalAfterMs: 0 }, { equalAfterMs: 0 }],
  [
    'the faults that were injected, and those that were not',
    { faults: { kill: 2, pause: 1 }, skippedFaults: ['slow', 'drop'] },
    { faults: 'kill 2, pause 1 (no time left for slow and drop)' },
  ],
  [
    'a failed recovery',
    { trouble: new ClusterError('E_TIMEOUT', 'no leader') },
    { trouble: 'no leader', troubleId: 'E_TIMEOUT' },
  ],
  ['a single violation', { violations: ['n1 crashed'] }, { violation: 'n1 crashed' }],
  ['each violation once', { violations: ['a', 'b', 'a'] }, { violation: 'a; b' }],
  ['the round that failed', { failedRound: 'round 2' }, { failedRound: 'round 2' }],
  ['that the cluster existed before', { isExisting: true }, { cluster: 'existing' }],
  [
    'the situations of a default check',
    { apis: ['v3'], rounds: { ...emptyOutcome.rounds, situations: ['compaction'] } },
    { apis: 'v3', situations: 'compaction' },
  ],
  ['what was not covered', { notCovered: ['power loss'] }, { notCovered: 'power loss' }],
  ['the APIs and the code', { apis: ['v2', 'v3'], code: 'abc' }, { apis: 'v2,v3', code: 'abc' }],
  [
    'the untested services, and how to test them',
    { userUnits: ['app.service'] },
    {
      notTested: 'app.service',
      advice: expect.stringContaining('check-your-service.md') as string,
    },
  ],
])('records %s', (_name, changes, expected) => {
  expect(toCheckMetadata({ ...emptyOutcome, ...changes }, 7)).toStrictEqual({
    ...metadata,
    ...expected,
  });
});

it.each([
  ['x', 'x', 'passed', 'timeline.html'],
  ['y', 'x', 'violation', 'timeline.html'],
  ['x', 'y', 'violation', 'v3/timeline.html'],
])(
  'evaluates the history of each API, also after saving it (v2 reads %s, v3 reads %s)',
  async (v2, v3, verdict, report) => {
    const dir = createTempHome(onTestFinished);
    const histories = [writeAndRead(v2), writeAndRead(v3)];
    const outcome = evaluateEtcdOutcome({ ...emptyOutcome, histories, apis: ['v2', 'v3'] }, 7);
    const expected = { result: { verdict, acknowledged: 2 }, report };

    expect(saveOutcome(dir, outcome, dir)).toMatchObject(expected);
    expect(await reevaluateHistories(dir)).toMatchObject(expected);
  },
);

it("saves Corral's version and commit, which the report shows", async () => {
  const dir = createTempHome(onTestFinished);
  const histories = [writeAndRead('x')];
  saveOutcome(dir, evaluateEtcdOutcome({ ...emptyOutcome, histories }, 7), dir);

  const { metadata: saved } = await reevaluateHistories(dir);
  const { stdout } = await runInProcess(['check', 'report', dir], { home: dir });

  expect([saved.corral, saved.commit]).toEqual([version(), readCommit()]);
  const [, corral, commit] = /^ checked with +corral (\S+?)(?:, commit (.+))?$/m.exec(stdout) ?? [];
  expect([corral, commit]).toEqual([version(), readCommit()]);
});

it("saves Corral's version with the history of the second API too", async () => {
  const dir = createTempHome(onTestFinished);
  const histories = [writeAndRead('x'), writeAndRead('x')];
  saveOutcome(dir, evaluateEtcdOutcome({ ...emptyOutcome, histories, apis: ['v2', 'v3'] }, 7), dir);

  expect((await reevaluateHistories(`${dir}/v3`)).metadata.corral).toBe(version());
});

it('leaves out nothing on a cluster without services or other members', () => {
  const scope = describeScope({ nodes: [{}] }, { expectsExits: false, notCovered: [] });

  expect(scope).toEqual({ notCovered: [], userUnits: [] });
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

  expect(describeScope(status, { expectsExits: true, notCovered: ['power loss'] })).toEqual({
    userUnits: ['app.service', 'db.service'],
    notCovered: [
      'power loss',
      'crashes (a member exits on purpose if its disk fails)',
      'the data of extra and b2 (on no node)',
    ],
  });
});
