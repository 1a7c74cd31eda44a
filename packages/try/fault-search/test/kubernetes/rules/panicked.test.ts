import { expect, it } from 'vitest';
import { panicked } from '../../../src/kubernetes/rules/crashed.js';
import type { Script } from '../scripted-run.js';
import { listRules, searchOperator } from '../scripted-search.js';
import { createEvidence, stuckOperator } from './evidence.js';

const controller =
  'sigs.k8s.io/controller-runtime/pkg/internal/controller.(*Controller[...]).Reconcile';
const reconciler = ['shop.(*Reconciler).Reconcile(0xc0)', '\t/src/controller.go:12 +0x1d'];
const mock = ['shop.(*fakeBank).Charge(0xc0)', '\t/src/bank_test.go:30 +0x1d'];

function formatTrace(frames: readonly string[]): string[] {
  return [
    'goroutine 7 [running]:',
    `${controller}.func1()`,
    '\t/mod/controller.go:198 +0x112',
    'panic({0x1, 0x2})',
    '\t/go/src/runtime/panic.go:783 +0x132',
    ...frames,
    `${controller}(0xc0)`,
    '\t/mod/controller.go:216 +0xbf',
  ];
}

function logWithZap(frames = reconciler, message = 'nil map'): string[] {
  const fields = { panic: message, stacktrace: formatTrace(frames).join('\n') };
  return [`  2026-01-01T00:00:00Z\tERROR\tObserved a panic\t${JSON.stringify(fields)}`];
}

function logs(lines: readonly string[], { always = false, at = 1_000 } = {}): Script {
  return (run) => {
    stuckOperator()(run);
    run.outputAt = at;
    if (always || run.options.failure !== undefined) run.output.push(...lines);
  };
}

it.for([
  ['zap', logWithZap()],
  [
    'klog',
    [
      'E0101 00:00:00.0 1 panic.go:262] "Observed a panic" panic="nil map" stacktrace=<',
      ...formatTrace(reconciler).map((line) => `\t${line}`),
    ],
  ],
  [
    'zap, with the fields cut off before its own stack trace',
    [
      '  2026-01-01T00:00:00Z\tERROR\tObserved a panic\t{"panic": "nil map", "stacktrace": "gorou',
      '  runtime.gopanic',
      '  \t/go/src/runtime/panic.go:783',
      '  shop.(*Reconciler).Reconcile',
      '  \t/src/controller.go:12',
    ],
  ],
] as const)('reports the line of a panic that is logged by %s', ([, lines]) => {
  expect(panicked.check(createEvidence(logs(lines)))).toMatchObject({
    category: 'finding',
    message: 'The operator panicked at controller.go:12: nil map.',
  });
});

it.for([
  ['a baseline run logs it too', logs(logWithZap(), { always: true })],
  ['it was logged before the fault', logs(logWithZap(), { at: 0 })],
  ['it comes from a mock', logs(logWithZap([...mock, ...reconciler]))],
  ['it is a failed assertion', logs(logWithZap(reconciler, 'Your Test Panicked'))],
] as const)('ignores a panic if %s', ([, script]) => {
  expect(panicked.check(createEvidence(script))).toBeUndefined();
});

it('confirms a panic with a single run, and without a pause', async () => {
  const { result, runs } = await searchOperator(logs(logWithZap()));

  expect(listRules(result)).toEqual({ findings: ['crashed'], toReview: [] });
  expect(runs.filter((run) => run !== 'baseline')).toHaveLength(1);
});

it.for([
  [29, undefined],
  [30, 'The operator panicked: nil map.'],
] as const)(
  'judges a panic without a stack trace at %i ms, if the fault hits at 30 ms',
  ([at, message]) => {
    const script = logs(['Observed a panic: nil map'], { at });

    expect(panicked.check(createEvidence(script))?.message).toBe(message);
  },
);
