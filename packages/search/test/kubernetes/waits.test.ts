// A test that fails with a fault is a finding only if more time would not have helped its operator.
import { expect, it } from 'vitest';
import { renderFindings, getVerdict } from '../../src/index.js';
import { ranksOf, searchOperator } from './played.js';
import type { Play } from './played.js';

/** The operator's write fails once. `recover` is what it does then, if it gets the time. */
function ordering(play: Play, recover?: () => void, waitsMs = 0): void {
  play.watch();
  play.write('test', 'create', 'Order tea');
  let isDone = play.write('operator', 'update', 'Order tea', { status: { phase: 'Done' } });
  play.read(() => {
    if (isDone || recover === undefined) return;
    recover();
    isDone = true;
  });
  if (isDone) return;
  play.now += waitsMs;
  play.fail('the order is not done');
}

const retry = (play: Play) => () =>
  void play.write('operator', 'update', 'Order tea', { status: { phase: 'Done' } });

it('is a finding when the operator stays stuck while the test is made to wait', async () => {
  const { found, runs } = await searchOperator((play) => {
    ordering(play);
    play.cleanUp('Order tea');
  });

  expect(ranksOf(found)).toEqual({ findings: ['wrong-result'], toReview: [] });
  expect(runs).toContain('update order tea#1=refused, 32000 ms');
  const report = renderFindings(found, ['./a.test']);
  expect(report).toContain('at order_test.go:7');
  expect(report).toContain('Order tea\n    - status.phase: "Done"\n    + status.phase: (not set)');
  expect(report).toContain('no object changed for 32 s');
  expect(report).toMatch(
    /\[body\]\n.*<- injected fault\n +40 ms {2}the test fails\n +50 ms {2}\[clean-up\]\n.*delete order tea/s,
  );
});

it('is to review when the test passes once it is made to wait', async () => {
  const { found } = await searchOperator((play) => ordering(play, retry(play)));

  expect(ranksOf(found)).toEqual({ findings: [], toReview: ['short-wait'] });
  expect(renderFindings(found, [])).toContain('the test finished before the operator could react');
  expect(getVerdict(found)).toBe('untested');
});

it('is to review when the operator finishes after the test has given up', async () => {
  const { found } = await searchOperator((play) => {
    ordering(play);
    if (play.failure !== undefined) retry(play)();
    play.cleanUp('Order tea');
  });

  expect(ranksOf(found)).toEqual({ findings: [], toReview: ['short-wait'] });
  expect(found.toReview[0]?.ranking.said).toContain('still changing 10 ms later');
});

it('is to review when the test cannot be made to wait', async () => {
  const { found } = await searchOperator((play) => {
    play.read = () => undefined;
    ordering(play);
  });

  expect(ranksOf(found)).toEqual({ findings: [], toReview: ['short-wait'] });
});

it('does not make a test wait that waits long enough by itself', async () => {
  const { found, runs } = await searchOperator((play) => ordering(play, undefined, 40_000));

  expect(ranksOf(found)).toEqual({ findings: ['wrong-result'], toReview: [] });
  expect(runs.join()).not.toContain('ms');
});

it('is to review when the objects end as usual, and the test counts something else', async () => {
  const { found } = await searchOperator((play) => {
    play.watch();
    play.write('test', 'create', 'Order tea');
    const isFirst = play.write('operator', 'update', 'Order tea', { status: { phase: 'Done' } });
    if (!isFirst) retry(play)();
    play.read();
    if (!isFirst) play.fail('the mock was called twice');
  });

  expect(ranksOf(found)).toEqual({ findings: [], toReview: ['unexplained'] });
});

it('is a finding at once with --strict', async () => {
  const { found } = await searchOperator((play) => ordering(play, retry(play)), { isStrict: true });

  expect(ranksOf(found)).toEqual({ findings: ['test-failed'], toReview: [] });
});

it('compares with the end of a test whose last step is a delete, where the operator has its own process', async () => {
  const { found } = await searchOperator((play) => {
    Object.assign(play, { isInspected: false, hasOwnProcess: true });
    play.watch();
    play.write('test', 'create', 'Order tea');
    if (!play.write('operator', 'create', 'Claim a')) play.write('operator', 'create', 'Claim a');
    play.write('test', 'delete', 'Order tea');
    if (play.write('operator', 'delete', 'Claim a')) return;
    play.now += 40_000;
    play.fail('the claim is still there');
  });

  expect(found.findings.map(({ outcome }) => outcome.differences)).toMatchObject([
    [{ object: 'Claim a', expected: '0', actual: '1' }],
  ]);
});

it('gives an operator that has not retried the time of a long requeue', async () => {
  const { found } = await searchOperator((play) => {
    const isLong = (play.options.pause?.quietMs ?? 0) > 30_000;
    ordering(play, isLong ? retry(play) : undefined, 10_000);
  });

  expect(ranksOf(found)).toEqual({ findings: [], toReview: ['short-wait'] });
});

it('is to review when the pause alone fails the test, which expects a transient state', async () => {
  const { found } = await searchOperator((play) => {
    play.watch();
    play.write('test', 'create', 'Order tea');
    let isSeen = play.write('operator', 'update', 'Order tea', { status: { phase: 'Running' } });
    play.read(() => {
      const status = { phase: 'Done', after: play.options.failure?.kind };
      play.write('operator', 'update', 'Order tea', { status });
      isSeen = false;
    });
    if (!isSeen) play.fail('it is not running');
  });

  expect(ranksOf(found)).toEqual({ findings: [], toReview: ['short-wait'] });
});

it('is to review when the operator keeps failing with an error that the test provokes', async () => {
  const { found } = await searchOperator((play) => {
    ordering(play, undefined, 40_000);
    play.logAt = play.failure === undefined ? 0 : 20_000;
    play.output.push('ERROR Reconciler error {"error": "the mock has no lease"}');
  });

  expect(ranksOf(found)).toEqual({ findings: [], toReview: ['unexplained'] });
});

it('is a finding when the operator stops at the error', async () => {
  const { found } = await searchOperator((play) => {
    ordering(play, undefined, 10_000);
    if (play.failure !== undefined) play.seen[0] = { ...play.seen[0]!, endedAt: 50 };
  });

  expect(ranksOf(found)).toEqual({ findings: ['crashed'], toReview: [] });
});

it.each([
  ['a run that hung and was stopped', { isHung: true }],
  ['a test that cannot be inspected any more', {}],
])("does not take the clean-up of %s for the operator's late work", async (_, extra) => {
  const { found } = await searchOperator((play) => {
    ordering(play, undefined, 40_000);
    if (play.failure !== undefined) Object.assign(play, { extra, isInspected: false });
    play.cleanUp('Order tea');
  });

  expect(ranksOf(found)).toEqual({ findings: ['wrong-result'], toReview: [] });
});

it('stays a finding when the pause fails only the clean-up of the baseline run', async () => {
  const { found } = await searchOperator((play) => {
    ordering(play);
    if (play.failure !== undefined || play.options.pause === undefined) return;
    play.failure = { kind: 'assertion', message: 'timed out', phase: 'clean-up', at: play.now };
  });

  expect(ranksOf(found)).toEqual({ findings: ['wrong-result'], toReview: [] });
});

it('compares with the end of the baseline runs where one of their steps is optional', async () => {
  const { found } = await searchOperator((play) => {
    play.watch();
    play.write('test', 'create', 'Order tea');
    if (play.number === 2) play.write('test', 'update', 'Order tea');
    if (!play.write('operator', 'update', 'Order tea', { status: { phase: 'Done' } })) {
      play.now += 40_000;
      play.fail('the order is not done');
    }
    play.cleanUp('Order tea');
  });

  expect(ranksOf(found)).toEqual({ findings: ['wrong-result'], toReview: [] });
});
