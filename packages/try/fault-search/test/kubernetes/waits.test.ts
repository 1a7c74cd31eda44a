// Tests that Corral reports a failed test as a bug only if giving the operator more time would not
// have helped.
import { describe, expect, it } from 'vitest';
import { renderFindings, getVerdict } from '../../src/index.js';
import type { ScriptedRun } from './scripted-run.js';
import { stuckOperator } from './rules/evidence.js';
import { listRules, searchOperator } from './scripted-search.js';

/**
 * Simulates a test in which the fault hits the operator's only write. If Corral pauses the test,
 * the operator has time to call `recover`.
 */
function runOrderTest(run: ScriptedRun, recover?: () => void, timeoutMs = 0): void {
  run.watch();
  run.write('test', 'create', 'Order tea');
  let isDone = run.write('operator', 'update', 'Order tea', { status: { phase: 'Done' } });
  run.read(() => {
    if (isDone || recover === undefined) return;
    recover();
    isDone = true;
  });
  if (isDone) return;
  run.now += timeoutMs;
  run.fail('the order is not done');
}

function completeOrder(run: ScriptedRun): void {
  run.write('operator', 'update', 'Order tea', { status: { phase: 'Done' } });
}

it('reports a bug when the operator stays stuck even though the test is paused to give it time', async () => {
  const { result, runs } = await searchOperator((run) => {
    runOrderTest(run);
    run.cleanUp('Order tea');
  });

  expect(listRules(result)).toEqual({ findings: ['wrong-result'], toReview: [] });
  expect(runs).toContain('update order tea#1=refused, 32000 ms');
  const report = renderFindings(result, ['./a.test']);
  expect(report).toContain('at order_test.go:7');
  expect(report).toContain('Order tea\n    - status.phase: "Done"\n    + status.phase: (not set)');
  expect(report).toContain('no object changed for 32 s');
  expect(report).toMatch(
    /\[body\]\n.*<- injected fault\n +40 ms {2}the test fails\n +50 ms {2}\[clean-up\]\n.*delete order tea/s,
  );
});

it('asks for a manual review when the failed test passes once the operator gets more time', async () => {
  const { result } = await searchOperator((run) => runOrderTest(run, () => completeOrder(run)));

  expect(listRules(result)).toEqual({ findings: [], toReview: ['short-wait'] });
  expect(renderFindings(result, [])).toContain('The test finished before the operator could react');
  expect(getVerdict(result)).toBe('untested');
});

it('asks for a manual review when the operator finishes its work after the test has failed', async () => {
  const { result } = await searchOperator((run) => {
    runOrderTest(run);
    if (run.failure !== undefined) completeOrder(run);
    run.cleanUp('Order tea');
  });

  expect(listRules(result)).toEqual({ findings: [], toReview: ['short-wait'] });
  expect(result.toReview[0]?.ranking.said).toContain('still changing 10 ms later');
});

it('asks for a manual review when the failed test cannot be paused to give the operator more time', async () => {
  const { result } = await searchOperator((run) => {
    run.read = () => undefined;
    runOrderTest(run);
  });

  expect(listRules(result)).toEqual({ findings: [], toReview: ['short-wait'] });
});

it('does not pause a test that already waits long enough for the operator', async () => {
  const { result, runs } = await searchOperator((run) => runOrderTest(run, undefined, 40_000));

  expect(listRules(result)).toEqual({ findings: ['wrong-result'], toReview: [] });
  expect(runs.join()).not.toContain('ms');
});

it('asks for a manual review when the test fails although all objects end up correct', async () => {
  const { result } = await searchOperator((run) => {
    run.watch();
    run.write('test', 'create', 'Order tea');
    const hasSucceeded = run.write('operator', 'update', 'Order tea', {
      status: { phase: 'Done' },
    });
    if (!hasSucceeded) completeOrder(run);
    run.read();
    if (!hasSucceeded) run.fail('the mock was called twice');
  });

  expect(listRules(result)).toEqual({ findings: [], toReview: ['unexplained'] });
});

it('reports a failed test as a bug with --strict, even if more time would have helped', async () => {
  const { result, runs } = await searchOperator(
    (run) => runOrderTest(run, () => completeOrder(run)),
    { isStrict: true },
  );

  expect(listRules(result)).toEqual({ findings: ['test-failed'], toReview: [] });
  expect(runs.join()).not.toContain('ms');
});

describe('--only on a test that does not wait long enough', () => {
  const script = (run: ScriptedRun): void => runOrderTest(run, () => completeOrder(run));
  const only = [{ name: 'update order tea', count: 1, kind: 'refused' }] as const;

  it('names the rule of the search, and says why it is a finding', async () => {
    const { result } = await searchOperator(script, { only });

    expect(listRules(result)).toEqual({ findings: ['short-wait'], toReview: [] });
    expect(result.findings[0]?.ranking.said).toContain('Only --only and --strict report this');
  });

  it('has a finding even if the search ends during the paused run', async () => {
    const controller = new AbortController();
    const interrupted = (run: ScriptedRun): void => runOrderTest(run, () => controller.abort());

    const { result } = await searchOperator(interrupted, { only, signal: controller.signal });

    expect(controller.signal.aborted).toBe(true);
    expect(listRules(result)).toEqual({ findings: ['test-failed'], toReview: [] });
  });
});

it('names the same rule when --only repeats a finding', async () => {
  const { result } = await searchOperator(stuckOperator());
  const only = result.findings.map(({ outcome }) => outcome.failure);

  const repeated = await searchOperator(stuckOperator(), { only });

  expect(listRules(result)).toEqual({ findings: ['wrong-result'], toReview: [] });
  expect(listRules(repeated.result)).toEqual(listRules(result));
});

it('reports a leftover object when the test deletes an Order and the operator fails to delete its Claim', async () => {
  const { result } = await searchOperator((run) => {
    Object.assign(run, { isInspected: false, hasOperatorProcess: true });
    run.watch();
    run.write('test', 'create', 'Order tea');
    if (!run.write('operator', 'create', 'Claim a')) run.write('operator', 'create', 'Claim a');
    run.write('test', 'delete', 'Order tea');
    if (run.write('operator', 'delete', 'Claim a')) return;
    run.now += 40_000;
    run.fail('the claim is still there');
  });

  expect(result.findings.map(({ outcome }) => outcome.differences)).toMatchObject([
    [{ object: 'Claim a', expected: '0', actual: '1' }],
  ]);
});

it('asks for a manual review instead of reporting a bug when the operator needs over 30 s to retry', async () => {
  const { result } = await searchOperator((run) => {
    const isLong = (run.options.pause?.quietMs ?? 0) > 30_000;
    runOrderTest(run, isLong ? () => completeOrder(run) : undefined, 10_000);
  });

  expect(listRules(result)).toEqual({ findings: [], toReview: ['short-wait'] });
});

it('asks for a manual review when the test checks a temporary state that is gone after a pause', async () => {
  const { result } = await searchOperator((run) => {
    run.watch();
    run.write('test', 'create', 'Order tea');
    let isRunning = run.write('operator', 'update', 'Order tea', { status: { phase: 'Running' } });
    run.read(() => {
      const status = { phase: 'Done', after: run.options.failure?.kind };
      run.write('operator', 'update', 'Order tea', { status });
      isRunning = false;
    });
    if (!isRunning) run.fail('it is not running');
  });

  expect(listRules(result)).toEqual({ findings: [], toReview: ['short-wait'] });
});

it('asks for a manual review when the operator keeps logging an error that also occurs without the fault', async () => {
  const { result } = await searchOperator((run) => {
    runOrderTest(run, undefined, 40_000);
    run.outputAt = run.failure === undefined ? 0 : 20_000;
    run.output.push('ERROR Reconciler error {"error": "the mock has no lease"}');
  });

  expect(listRules(result)).toEqual({ findings: [], toReview: ['unexplained'] });
});

it('reports a crash when the operator shuts down after the injected error', async () => {
  const { result } = await searchOperator((run) => {
    runOrderTest(run, undefined, 10_000);
    if (run.failure !== undefined) run.closeWatch(50);
  });

  expect(listRules(result)).toEqual({ findings: ['crashed'], toReview: [] });
});

it.each([
  ['a run that hung and was stopped', { isHung: true }],
  ['a test whose requests have no known sender', {}],
])('does not mistake the cleanup of %s for delayed work by the operator', async (_, overrides) => {
  const { result } = await searchOperator((run) => {
    runOrderTest(run, undefined, 40_000);
    if (run.failure !== undefined) Object.assign(run, { overrides, isInspected: false });
    run.cleanUp('Order tea');
  });

  expect(listRules(result)).toEqual({ findings: ['wrong-result'], toReview: [] });
});

it('still reports the bug when the pause has a side effect only on the cleanup of the test', async () => {
  const { result } = await searchOperator((run) => {
    runOrderTest(run);
    if (run.failure !== undefined || run.options.pause === undefined) return;
    run.failure = { kind: 'assertion', message: 'timed out', phase: 'clean-up', at: run.now };
  });

  expect(listRules(result)).toEqual({ findings: ['wrong-result'], toReview: [] });
});

it('still reports the bug when one run without the fault makes an extra write', async () => {
  const { result } = await searchOperator((run) => {
    run.watch();
    run.write('test', 'create', 'Order tea');
    if (run.number === 2) run.write('test', 'update', 'Order tea');
    if (!run.write('operator', 'update', 'Order tea', { status: { phase: 'Done' } })) {
      run.now += 40_000;
      run.fail('the order is not done');
    }
    run.cleanUp('Order tea');
  });

  expect(listRules(result)).toEqual({ findings: ['wrong-result'], toReview: [] });
});
