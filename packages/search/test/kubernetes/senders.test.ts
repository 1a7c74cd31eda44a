// Whose request it is, where test and operator share one client and the test's process cannot be asked.
import { expect, it } from 'vitest';
import { toReportObject, renderFindings, getVerdict } from '../../src/index.js';
import { ranksOf, searchOperator } from './played.js';
import type { Play } from './played.js';

const error = 'the server is currently unable to handle the request (injected by corral)';

/** One write, of which `onError` tells whose it is. */
function searchWith(onError: (play: Play) => void, wishes = {}) {
  const script = (play: Play): void => {
    play.isInspected = false;
    play.watch();
    if (!play.write('operator', 'create', 'Pod web')) onError(play);
  };
  return searchOperator(script, wishes);
}

const retry = (play: Play): void => void play.write('operator', 'create', 'Pod web');

it.each([
  ['zap', `  2026-12-25T18:00:00Z\tERROR\tReconciler error\t{"error": "${error}"}`],
  ['zap in JSON', `{"level":"error","controller":"pod","error":"${error}"}`],
  ['klog', `E1225 18:00:00.1 1 controller.go:3] "Reconciler error" err="${error}"`],
  ['logr in t.Log', `    testr.go:9: "msg"="Reconciler error" "error"="${error}"`],
  [
    'slf4j',
    `[pool-1-thread-2] ERROR ReconciliationDispatcher - Error during event processing: ${error}`,
  ],
])('is the operator, which logs the error: %s', async (_, line) => {
  const { found } = await searchWith((play) => {
    play.output.push(line);
    retry(play);
  });

  expect([getVerdict(found), found.survived.length]).toEqual(['survived', 1]);
});

it.each<[string, (play: Play) => void]>([
  ['a retry, as in Eventually or by fabric8', retry],
  [
    'a test that logs it from a file of a controller',
    (play) => {
      play.output.push(`E1225 18:00:00.1 1 order_controller_test.go:42] "retrying" err="${error}"`);
      retry(play);
    },
  ],
  [
    'a test that logs the error',
    (play) => {
      play.output.push(`2026-12-25T18:00:00Z INFO clean-up failed: ${error}`);
      retry(play);
    },
  ],
])('is not survived, and counts as unknown: %s', async (_, onError) => {
  const { found } = await searchWith(onError);

  expect(toReportObject(found, [])).toMatchObject({
    verdict: 'untested',
    survived: [],
    unattributed: [{ id: 'create pod web#1=refused' }],
  });
  expect(renderFindings(found, ['./a.test'])).toContain(
    'rest.AddUserAgent(rest.CopyConfig(cfg), "manager")',
  );
  expect(renderFindings(found, ['mvn', 'test'])).toContain('withUserAgent("manager")');
});

it.each([{}, { isStrict: true }])(
  'is to review where the test fails and nobody shows the error: %j',
  async (wishes) => {
    const { found } = await searchWith((play) => {
      play.now += 40_000;
      play.fail('there is no pod');
    }, wishes);

    expect(ranksOf(found)).toEqual({ findings: [], toReview: ['unknown-sender'] });
    expect(renderFindings(found, [])).toContain('a separate user agent');
  },
);

it('is the test, which fails with the error: one run shows that, and the rest counts as unknown', async () => {
  const { found, runs } = await searchOperator(
    (play) => {
      play.isInspected = false;
      play.watch();
      if (!play.write('test', 'create', 'Order tea')) play.fail(error);
      if (play.failure || play.write('operator', 'create', 'Pod web')) return;
      play.output.push(`E1225 18:00:00.1 1 controller.go:3] "Reconciler error" err="${error}"`);
      if (play.options.failure?.kind === 'refused') retry(play);
    },
    { kinds: ['refused', 'answer-lost', 'throttled'] },
  );

  expect(runs.filter((one) => one.startsWith('create order'))).toEqual([
    'create order tea#1=refused',
  ]);
  expect(toReportObject(found, [])).toMatchObject({
    findings: [],
    toReview: [],
    ofTest: ['create order tea#1'],
  });
  expect(found.ofTest).toHaveLength(2);
});

it('is no success when more was left out than tried', async () => {
  const { found } = await searchOperator((play) => {
    play.isInspected = false;
    play.watch();
    for (const one of ['Order tea', 'Claim a'])
      if (!play.write('test', 'create', one)) play.fail(error);
    if (play.failure || play.write('operator', 'create', 'Pod web')) return;
    play.output.push(`E1225 18:00:00.1 1 controller.go:3] "Reconciler error" err="${error}"`);
    retry(play);
  });

  expect(renderFindings(found, [])).toMatch(
    /^Not enough coverage: no findings, but only 1 of 4 faults/,
  );
});

it('keeps the run that shows whose request it is, where that exposes a bug', async () => {
  const { found } = await searchWith((play) => {
    play.output.push(`E1225 18:00:00.1 1 controller.go:3] "Reconciler error" err="${error}"`);
    play.now += 40_000;
    play.fail(`the status says: ${error}`);
  });

  expect(ranksOf(found)).toEqual({ findings: ['wrong-result'], toReview: [] });
});

it('tries a fault that the user names, whoever sends its request', async () => {
  const only = [{ name: 'create pod web', count: 1, kind: 'refused' }];

  const { found } = await searchWith((play) => play.fail(error), { only });

  expect(ranksOf(found)).toEqual({ findings: ['test-failed'], toReview: [] });
});
