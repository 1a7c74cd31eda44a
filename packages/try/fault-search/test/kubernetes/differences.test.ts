// Tests how Corral finds bugs that no assertion catches. When a test passes with a fault, Corral
// compares the final Kubernetes objects with those of the runs without a fault.
import { describe, expect, it } from 'vitest';
import { toReportObject, renderFindings, getVerdict } from '../../src/index.js';
import { renderPage } from '../support/runs.js';
import { injectedError } from './scripted-run.js';
import type { ScriptedRun } from './scripted-run.js';
import { listRules, searchOperator } from './scripted-search.js';

const only = [{ name: 'create claim a', count: 1, kind: 'refused' }] as const;

/**
 * Runs a fault search in which the operator's first write is rejected. The operator retries the
 * write and then calls `reconcile`.
 */
function searchPassingTest(reconcile: (run: ScriptedRun, isFaulted: boolean) => void) {
  const script = (run: ScriptedRun): void => {
    run.watch();
    run.write('test', 'create', 'Order tea');
    const isFaulted = !run.write('operator', 'create', 'Claim a');
    if (isFaulted) run.write('operator', 'create', 'Claim a');
    reconcile(run, isFaulted);
    run.read();
    run.cleanUp('Order tea');
  };
  return searchOperator(script, { only });
}

function searchWithStatus(baseline: object, faulted: object) {
  return searchPassingTest((run, isFaulted) => {
    run.write('operator', 'update', 'Order tea', { status: isFaulted ? faulted : baseline });
  });
}

function writeInvoice(run: ScriptedRun, verb: 'create' | 'delete', number: number): boolean {
  const metadata = { generateName: 'invoice-' };
  return run.write('operator', verb, `Invoice invoice-x${run.number}z${number}`, { metadata });
}

it('reports a field whose final value changes with the fault, and shows a diff in every report format', async () => {
  const { result, runs } = await searchWithStatus(
    { phase: 'Done' },
    { phase: 'Done', lastError: '<503>' },
  );

  expect(listRules(result)).toEqual({ findings: ['changed-state'], toReview: [] });
  expect(runs.filter((description) => description.startsWith('create'))).toHaveLength(3);
  expect(runs).toEqual(
    expect.arrayContaining(['baseline, 6000 ms', 'create claim a#1=refused, 6000 ms']),
  );
  const report = renderFindings(result, ['./a.test']);
  expect(report).toContain('Your test passed, but the objects ended up in a different state');
  expect(report).toContain(
    'Order tea\n    - status.lastError: (not set)\n    + status.lastError: "<503>"',
  );
  expect(report).toContain('Seen in 3 of 3 runs with this fault, and in 0 of 4 without it.');
  expect(renderPage(result)).toContain('<b>+ status.lastError: &#34;&#60;503&#62;&#34;</b>');
  const difference = {
    object: 'Order tea',
    what: 'status.lastError',
    expected: '(not set)',
    actual: '"<503>"',
  };
  expect(toReportObject(result, [])).toMatchObject({
    verdict: 'broken',
    findings: [{ differences: [difference] }],
  });
});

const ready = (status: string, fields = {}): object => ({ type: 'Ready', status, ...fields });

it.each([
  ['a condition', { conditions: [ready('True')] }, { conditions: [ready('False')] }],
  [
    'a new condition that is true',
    { conditions: [ready('True')] },
    { conditions: [ready('True'), { type: 'Degraded', status: 'True' }] },
  ],
  ['a number that is too small', { pods: 2 }, {}],
  ['the injected error in a list', {}, { failedClaims: [{ claim: 'a', message: injectedError }] }],
  ['the injected error in a named entry', {}, { claims: [{ name: 'a', error: injectedError }] }],
  ['the error of a lost response', { message: 'ok' }, { message: 'socket hang up' }],
])('reports a bug when the final status differs in %s', async (_, baseline, faulted) => {
  expect(listRules((await searchWithStatus(baseline, faulted)).result)).toEqual({
    findings: ['changed-state'],
    toReview: [],
  });
});

it.each([
  ['a counter in a string', { attempts: '1' }, { attempts: '2' }],
  ['a duration', { took: '0s' }, { took: '1.5s' }],
  ['a history', { history: [{ was: 'Ok' }] }, { history: [{ was: 'Failed' }, { was: 'Ok' }] }],
  [
    'a history that records the injected error and the later success',
    { history: [{ message: 'ok' }] },
    { history: [{ message: injectedError }, { message: 'ok' }] },
  ],
  ['a history of failures', {}, { failures: [{ claim: 'a', message: injectedError }] }],
  ['the last failure', {}, { lastFailure: { step: 'claim', message: injectedError } }],
  ['a new list without the injected error', {}, { steps: [{ conditions: [ready('True')] }] }],
  ['a counter', { attempts: 1 }, { attempts: 2 }],
  ['the time of the last error', {}, { failedAt: '2026-12-26T10:00:00Z' }],
  [
    'a reason',
    { conditions: [ready('True', { reason: 'Created' })] },
    { conditions: [ready('True', { reason: 'Found' })] },
  ],
  ['a new condition that is false', {}, { conditions: [{ type: 'Degraded', status: 'False' }] }],
])('asks for a manual review when only %s differs', async (_, baseline, faulted) => {
  expect(listRules((await searchWithStatus(baseline, faulted)).result)).toEqual({
    findings: [],
    toReview: ['minor-change'],
  });
});

describe('a map with UIDs in its keys', () => {
  const searchWithValues = (baseline: readonly string[], faulted: readonly string[]) =>
    searchPassingTest((run, isFaulted) => {
      const annotations = Object.fromEntries(
        (isFaulted ? faulted : baseline).map((value) => [`seen-${crypto.randomUUID()}`, value]),
      );
      run.write('operator', 'update', 'Order tea', { metadata: { annotations } });
    });

  it.each([
    ['its only entry', ['yes'], []],
    ['one of two entries', ['yes', 'yes'], ['yes']],
  ])('is a finding if it lacks %s', async (_, baseline, faulted) => {
    const { result } = await searchWithValues(baseline, faulted);

    expect(result.findings).toMatchObject([
      { outcome: { differences: [{ what: 'metadata.annotations.seen-<uid>' }] } },
    ]);
  });

  it('is unchanged if it has the same values in another order', async () => {
    const { result } = await searchWithValues(['yes', 'no'], ['no', 'yes']);

    expect(getVerdict(result)).toBe('survived');
  });
});

describe('the comparison of Kubernetes objects with and without the fault', () => {
  it.each<[string, (run: ScriptedRun, isFaulted: boolean) => void, object]>([
    [
      'reports an object that is left over',
      (run, isFaulted) => isFaulted && writeInvoice(run, 'create', 1),
      { findings: ['changed-state'] },
    ],
    [
      'reports an object that is missing',
      (run, isFaulted) => isFaulted || writeInvoice(run, 'create', 1),
      { findings: ['changed-state'] },
    ],
    [
      'reports a duplicate object even if it is deleted again',
      (run, isFaulted) => {
        writeInvoice(run, 'create', 1);
        if (isFaulted) for (const verb of ['create', 'delete'] as const) writeInvoice(run, verb, 2);
      },
      { findings: ['duplicate'] },
    ],
    [
      'asks for a manual review of an object that is recreated',
      (run, isFaulted) => {
        writeInvoice(run, 'create', 1);
        if (!isFaulted) return;
        writeInvoice(run, 'delete', 1);
        writeInvoice(run, 'create', 2);
      },
      { toReview: ['minor-change'] },
    ],
  ])('%s', async (_, reconcile, rules) => {
    expect(listRules((await searchPassingTest(reconcile)).result)).toEqual({
      findings: [],
      toReview: [],
      ...rules,
    });
  });

  it('never prints the data of a Secret in a report', async () => {
    const { result } = await searchPassingTest((run, isFaulted) => {
      run.write('operator', 'create', 'Secret db', {
        data: { password: isFaulted ? 'b3RoZXI=' : 'c2VjcmV0' },
      });
    });

    expect(JSON.stringify(toReportObject(result, [])) + renderFindings(result, [])).not.toMatch(
      /b3RoZXI|c2VjcmV0/,
    );
    expect(renderFindings(result, [])).toContain('+ data.password: (another secret)');
  });
});

it.each<[string, (run: ScriptedRun, isFaulted: boolean) => void]>([
  [
    'generated names, even if other objects refer to them',
    (run) => {
      writeInvoice(run, 'create', 1);
      run.write('operator', 'update', 'Order tea', {
        status: { invoice: `invoice-x${run.number}z1` },
      });
    },
  ],
  ['random names', (run) => void run.write('operator', 'create', `Job run-r${run.number}`)],
  [
    'random values',
    (run) =>
      void run.write('operator', 'update', 'Order tea', { status: { token: `t${run.number}` } }),
  ],
  [
    'times, and the order of conditions',
    (run, isFaulted) => {
      const conditions = [
        ready('True', { at: `2026-12-26T10:00:0${Number(isFaulted)}Z` }),
        { type: 'Paid', status: 'True' },
      ];
      run.write('operator', 'update', 'Order tea', {
        status: { conditions: isFaulted ? conditions.toReversed() : conditions },
      });
    },
  ],
  [
    'the injected error in a list that the operator clears again',
    (run, isFaulted) => {
      for (const failures of isFaulted ? [[{ message: injectedError }], []] : [[]])
        run.write('operator', 'update', 'Order tea', { status: { failures } });
    },
  ],
  ['events', (run, isFaulted) => isFaulted && run.write('operator', 'create', 'Event failed')],
  [
    'an extra object that also appears in a later run without the fault',
    (run, isFaulted) => {
      writeInvoice(run, 'create', 1);
      if (isFaulted || run.number === 7) writeInvoice(run, 'create', 2);
    },
  ],
  [
    'a difference that does not recur',
    (run, isFaulted) => isFaulted && run.number === 4 && writeInvoice(run, 'create', 1),
  ],
  [
    'a difference that the operator repairs during a pause',
    (run, isFaulted) => {
      const isLate = isFaulted && run.options.pause?.quietMs !== 6_000;
      run.write('operator', 'update', 'Order tea', {
        status: { phase: isLate ? 'Pending' : 'Done' },
      });
    },
  ],
  [
    'work that the operator also does without the fault, only later',
    (run, isFaulted) =>
      (isFaulted || run.options.pause !== undefined) && writeInvoice(run, 'create', 1),
  ],
])('reports no bug for %s', async (_, reconcile) => {
  const { result } = await searchPassingTest(reconcile);

  expect([getVerdict(result), result.survived.length]).toEqual(['survived', 1]);
});

const setPhase = (run: ScriptedRun, name: string): void =>
  void run.write('operator', 'update', 'Order tea', { status: { phase: name } });

it.each<[string, (run: ScriptedRun, isFaulted: boolean) => void, object]>([
  [
    'a replica count that is too high',
    (run, isFaulted) =>
      void run.write('operator', 'update', 'Order tea', { spec: { replicas: isFaulted ? 4 : 3 } }),
    { findings: ['changed-state'] },
  ],
  [
    'a wrong value in a field that is still changing in runs without the fault',
    (run, isFaulted) =>
      setPhase(run, isFaulted ? 'Failed' : run.options.pause ? 'Done' : 'Running'),
    { findings: ['changed-state'] },
  ],
  [
    'a duplicate object that appears in all reruns but one',
    (run, isFaulted) => {
      writeInvoice(run, 'create', 1);
      if (isFaulted && run.number !== 5) writeInvoice(run, 'create', 2);
    },
    { findings: ['duplicate'] },
  ],
  [
    'a wrong field in a test that cannot be paused',
    (run, isFaulted) => {
      Object.assign(run, { read: () => undefined, cleanUp: () => undefined });
      setPhase(run, isFaulted ? 'Failed' : 'Done');
    },
    { toReview: ['short-wait'] },
  ],
  [
    'a duplicate object that appears in only one run',
    (run) => {
      writeInvoice(run, 'create', 1);
      if (run.number === 4) writeInvoice(run, 'create', 2);
    },
    { toReview: ['unexplained'] },
  ],
  [
    'a test that passes at first but fails in the reruns',
    (run, isFaulted) => {
      if (isFaulted && run.number > 4) run.fail('no order');
      if (isFaulted) writeInvoice(run, 'create', 2);
      writeInvoice(run, 'create', 1);
    },
    { toReview: ['unexplained'] },
  ],
])('reports a bug or asks for a manual review for %s', async (_, reconcile, rules) => {
  const { result } = await searchPassingTest(reconcile);

  expect(listRules(result)).toEqual({ findings: [], toReview: [], ...rules });
});

it('does not merge a fault that only delays the operator into the finding of another fault', async () => {
  const { result } = await searchOperator((run) => {
    run.watch();
    run.write('test', 'create', 'Order tea');
    const [failed] = ['Claim a', 'Volume a'].filter(
      (object) => !run.write('operator', 'create', object),
    );
    if (failed !== undefined) run.write('operator', 'create', failed);
    const isLate = failed === 'Volume a' && run.options.pause?.quietMs !== 6_000;
    run.write('operator', 'create', 'Status a', {
      phase: failed === 'Claim a' ? 'Failed' : isLate ? 'Pending' : 'Done',
    });
    run.read();
    run.cleanUp('Order tea');
  });

  expect(result.findings.map(({ alike }) => alike)).not.toContainEqual([expect.anything()]);
  expect(result.survived.map(({ failure }) => failure.name)).toContain('create volume a');
});

it('reports nothing when the operator never reconnects after a restart, because the test may have stopped it', async () => {
  const script = (run: ScriptedRun): void => {
    run.watch();
    run.write('test', 'create', 'Order tea');
    const isFaulted = !run.write('operator', 'create', 'Claim a');
    // The simulated restart closes the watch. The proxy then delays the cleanup while it waits for
    // a new watch, which never comes.
    if (isFaulted) run.changes.pop();
    run.closeWatch();
    run.cleanUp('Order tea', isFaulted ? 6_300 : 0);
  };

  const { result } = await searchOperator(script, { only: [{ ...only[0], kind: 'restarted' }] });

  expect(listRules(result)).toEqual({ findings: [], toReview: [] });
});

it('does not repeat the confirmation runs when a second fault causes the same difference', async () => {
  const { result, runs } = await searchOperator((run) => {
    run.watch();
    run.write('test', 'create', 'Order tea');
    const rejected = ['Claim a', 'Volume a'].filter(
      (object) => !run.write('operator', 'create', object),
    );
    for (const object of rejected) run.write('operator', 'create', object);
    run.write('operator', 'update', 'Order tea', {
      status: { lastError: rejected.map((object) => `the server has refused ${object}`).join() },
    });
    run.read();
    run.cleanUp('Order tea');
  });

  const stale = result.findings.filter(
    ({ outcome }) => outcome.differences?.[0]?.what === 'status.lastError',
  );
  expect(stale.map(({ alike }) => alike.length)).toEqual([1]);
  expect(runs.filter((description) => description.startsWith('create volume'))).toHaveLength(1);
});
