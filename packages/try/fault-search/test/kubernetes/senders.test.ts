// Tests how Corral decides whether the test or the operator sent a request, when both use the same
// client and no stack traces are available.
import { expect, it } from 'vitest';
import { toReportObject, renderFindings, getVerdict } from '../../src/index.js';
import { injectedError, reconcilerErrorLine } from './scripted-run.js';
import type { ScriptedRun } from './scripted-run.js';
import { listRules, searchOperator } from './scripted-search.js';

/**
 * Runs a fault search on a test with a single write. What `onError` does after that write fails is
 * the only clue to who sent it.
 */
function searchSingleWrite(onError: (run: ScriptedRun) => void, options = {}) {
  const script = (run: ScriptedRun): void => {
    run.isInspected = false;
    run.watch();
    if (!run.write('operator', 'create', 'Pod web')) onError(run);
  };
  return searchOperator(script, options);
}

const retry = (run: ScriptedRun): void => void run.write('operator', 'create', 'Pod web');

it.each([
  ['zap', `  2026-12-25T18:00:00Z\tERROR\tReconciler error\t{"error": "${injectedError}"}`],
  ['zap in JSON', `{"level":"error","controller":"pod","error":"${injectedError}"}`],
  ['klog', reconcilerErrorLine],
  ['logr in t.Log', `    testr.go:9: "msg"="Reconciler error" "error"="${injectedError}"`],
  [
    'slf4j',
    `[pool-1-thread-2] ERROR ReconciliationDispatcher - Error during event processing: ${injectedError}`,
  ],
])(
  'identifies the operator as the sender when it logs the injected error with %s',
  async (_, line) => {
    const { result } = await searchSingleWrite((run) => {
      run.output.push(line);
      retry(run);
    });

    expect([getVerdict(result), result.survived.length]).toEqual(['survived', 1]);
  },
);

it.each<[string, (run: ScriptedRun) => void]>([
  ['a retry, which test code can make too', retry],
  [
    'a test that logs the error from a controller test file',
    (run) => {
      run.output.push(
        `E1225 18:00:00.1 1 order_controller_test.go:42] "retrying" err="${injectedError}"`,
      );
      retry(run);
    },
  ],
  [
    'a test that logs the error',
    (run) => {
      run.output.push(`2026-12-25T18:00:00Z INFO clean-up failed: ${injectedError}`);
      retry(run);
    },
  ],
])('reports the sender of the request as unknown when the only clue is %s', async (_, onError) => {
  const { result } = await searchSingleWrite(onError);

  expect(toReportObject(result, [])).toMatchObject({
    verdict: 'untested',
    survived: [],
    unattributed: [{ id: 'create pod web#1=refused' }],
  });
  expect(renderFindings(result, ['./a.test'])).toContain(
    'rest.AddUserAgent(rest.CopyConfig(cfg), "manager")',
  );
  expect(renderFindings(result, ['mvn', 'test'])).toContain('withUserAgent("manager")');
});

it.each([{}, { isStrict: true }])(
  'asks for a manual review when the test fails and nobody reports the injected error (options: %j)',
  async (options) => {
    const { result } = await searchSingleWrite((run) => {
      run.now += 40_000;
      run.fail('there is no pod');
    }, options);

    expect(listRules(result)).toEqual({ findings: [], toReview: ['unknown-sender'] });
    expect(renderFindings(result, [])).toContain('a separate user agent');
  },
);

it('injects no more faults into a request once it is known to come from the test code', async () => {
  const { result, runs } = await searchOperator(
    (run) => {
      run.isInspected = false;
      run.watch();
      if (!run.write('test', 'create', 'Order tea')) run.fail(injectedError);
      if (run.failure || run.write('operator', 'create', 'Pod web')) return;
      run.output.push(reconcilerErrorLine);
      if (run.options.failure?.kind === 'refused') retry(run);
    },
    { kinds: ['refused', 'answer-lost', 'throttled'] },
  );

  expect(runs.filter((description) => description.startsWith('create order'))).toEqual([
    'create order tea#1=refused',
  ]);
  expect(toReportObject(result, [])).toMatchObject({
    findings: [],
    toReview: [],
    ofTest: ['create order tea#1'],
  });
  expect(result.ofTest).toHaveLength(2);
});

it('reports too little coverage when most faults hit the test instead of the operator', async () => {
  const { result } = await searchOperator((run) => {
    run.isInspected = false;
    run.watch();
    for (const object of ['Order tea', 'Claim a']) {
      if (!run.write('test', 'create', object)) run.fail(injectedError);
    }
    if (run.failure || run.write('operator', 'create', 'Pod web')) return;
    run.output.push(reconcilerErrorLine);
    retry(run);
  });

  expect(renderFindings(result, [])).toMatch(
    /^Not enough coverage: no findings, but only 1 of 4 faults/,
  );
});

it('reports a bug when the operator logs the injected error and the test then fails', async () => {
  const { result } = await searchSingleWrite((run) => {
    run.output.push(reconcilerErrorLine);
    run.now += 40_000;
    run.fail(`the status says: ${injectedError}`);
  });

  expect(listRules(result)).toEqual({ findings: ['wrong-result'], toReview: [] });
});

it('reports a failure for a fault selected with --only, regardless of who sent the request', async () => {
  const only = [{ name: 'create pod web', count: 1, kind: 'refused' }];

  const { result } = await searchSingleWrite((run) => run.fail(injectedError), { only });

  expect(listRules(result)).toEqual({ findings: ['short-wait'], toReview: [] });
});

it('finds out who sent a request whose response was lost, by rejecting that request in an extra run', async () => {
  const script = (run: ScriptedRun): void => {
    run.isInspected = false;
    run.watch();
    if (run.write('operator', 'create', 'Pod web') || run.options.failure?.kind !== 'refused')
      return;
    run.output.push(reconcilerErrorLine);
    retry(run);
  };

  const { result, runs } = await searchOperator(script, { kinds: ['answer-lost'] });

  expect(runs.filter((description) => description !== 'baseline')).toEqual([
    'create pod web#1=answer-lost',
    'create pod web#1=refused',
  ]);
  expect(result.survived.map(({ failure }) => failure.kind)).toContain('answer-lost');
});
