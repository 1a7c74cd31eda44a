import { expect, it } from 'vitest';
import { crashed } from '../../../src/kubernetes/rules/crashed.js';
import type { Script } from '../scripted-run.js';
import { createEvidence, fault, record, recordBaseline, stuckOperator } from './evidence.js';

const stopsAtError: Script = (run) => {
  stuckOperator(10_000)(run);
  if (run.failure !== undefined) run.closeWatch(50);
};

function panicsIn(...frames: string[]): Script {
  return (run) => {
    stuckOperator()(run);
    if (run.failure !== undefined)
      run.output.push('panic: nil map', '', 'goroutine 7 [running]:', ...frames);
  };
}

it('reports a crash when the operator panics', () => {
  const script = panicsIn('shop.(*Reconciler).Reconcile()', '\t/src/controller.go:12 +0x1d');

  expect(crashed.check(createEvidence(script))).toEqual({
    category: 'finding',
    message: 'The operator crashed.',
    differences: [],
  });
});

it('reports no crash when the panic is in the test code', () => {
  const script = panicsIn('shop.TestOrder()', '\t/src/order_test.go:12 +0x1d', 'testing.tRunner()');

  expect(crashed.check(createEvidence(script))).toBeUndefined();
});

it('reports a crash when the operator closes its watches long before the test fails', () => {
  expect(crashed.check(createEvidence(stopsAtError))?.message).toMatch(/^The operator stopped/);
});

it('reports no crash when the injected fault itself closes the watches', () => {
  const run = record(stopsAtError, { failure: { ...fault, kind: 'restarted' } });

  expect(crashed.check(createEvidence(stopsAtError, { run }))).toBeUndefined();
});

it('reports no crash when the operator also closes its watches without a fault', () => {
  const baseline = recordBaseline((run) => {
    stuckOperator()(run);
    run.closeWatch();
    run.now += 10_000;
  });

  expect(crashed.check(createEvidence(stopsAtError, { baselines: [baseline] }))).toBeUndefined();
});
