// Tests searches of suites that call `Reconcile` directly, and the advice for suites without an operator.
import { notObserved } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { renderFindings } from '../../src/index.js';
import { kubernetesProtocol } from '../../src/kubernetes/protocol.js';
import { record, writeInvoice } from './rules/evidence.js';
import type { Script, ScriptedRun } from './scripted-run.js';
import { listRules, searchOperator } from './scripted-search.js';

/** Returns whether a manager would call the reconciler again. */
type Reconciler = (run: ScriptedRun) => boolean;

const has = (run: ScriptedRun, name: string): boolean =>
  run.changes.some(({ object }) => object.metadata.name === name);
const countInvoices = (run: ScriptedRun): number =>
  run.changes.filter(({ object }) => object.kind === 'Invoice').length;

/** A test that calls the reconciler once. Like the proxy, it repeats the call after a fault, and in a paused run. */
function callOnce(reconcile: Reconciler, check?: (run: ScriptedRun) => boolean): Script {
  return (run) => {
    run.write('test', 'create', 'Order tea');
    run.reconcileCall = 1;
    for (let attempt = 1; attempt <= 4; attempt += 1) {
      const start = run.requests.length;
      const isRequeued = reconcile(run);
      const requests = run.requests.slice(start);
      const faulted = requests.find(({ failure }) => failure !== undefined);
      if (faulted && !isRequeued) Object.assign(faulted, { isErrorSwallowed: true });
      const hasWritten = requests.some(({ wrote }) => wrote?.length);
      const isPaused = run.options.pause?.reconcileCall === 1;
      if (!(isPaused ? isRequeued || hasWritten : isRequeued && faulted)) break;
    }
    run.reconcileCall = undefined;
    if (check?.(run) === false) run.fail('unexpected objects');
    run.cleanUp('Order tea', 0);
  };
}

function loseRecordingIfPaused(script: Script): Script {
  return (run) => {
    script(run);
    if (run.options.pause !== undefined) run.overrides = { objectChanges: notObserved('lost') };
  };
}

/** Creates one claim in each call, until there are three. */
const stepwise: Reconciler = (run) => {
  const name = ['a', 'b', 'c'].find((candidate) => !has(run, candidate));
  if (name !== undefined) run.write('operator', 'create', `Claim ${name}`);
  return name !== undefined;
};

describe('a test that calls Reconcile directly', () => {
  it('exposes a duplicate that the retry creates', async () => {
    const script = callOnce((run) => {
      if (has(run, 'done')) return false;
      writeInvoice(run, 'create', countInvoices(run));
      return !run.write('operator', 'create', 'Claim done');
    });

    const { result, progress } = await searchOperator(script);

    expect(result.findings.map(({ ranking }) => ranking.evidence)).toContain('duplicate');
    expect(progress).toContain('the tests call Reconcile directly');
  });

  it('exposes a swallowed error', async () => {
    const script = callOnce((run) => {
      if (!has(run, 'a')) run.write('operator', 'create', 'Claim a');
      return false;
    });

    const { result } = await searchOperator(script);

    expect(listRules(result)).toEqual({ findings: ['changed-state'], toReview: [] });
  });

  describe.each([
    ['checks the result', (run: ScriptedRun) => has(run, 'a')],
    ['does not check the result', undefined],
  ])('and %s', (_, check) => {
    /** Records in the status whether the claim exists. That write makes a paused run call it again. */
    const searchClaim = (returnsError: boolean) => {
      const reconcile: Reconciler = (run) => {
        if (has(run, 'a')) return false;
        const isCreated = run.write('operator', 'create', 'Claim a');
        const status = { phase: isCreated ? 'Running' : 'Pending' };
        while (!run.write('operator', 'update', 'Order tea', { status }));
        return returnsError && !isCreated;
      };
      return searchOperator(callOnce(reconcile, check));
    };

    it('is marked for review if only a call that Reconcile did not ask for repairs the state', async () => {
      const { result } = await searchClaim(false);

      expect(listRules(result)).toEqual({ findings: [], toReview: ['swallowed-error'] });
      expect(result.toReview[0]?.outcome.differences).toContainEqual(
        expect.objectContaining({ key: 'Claim missing' }),
      );
      expect(result.survived.map(({ failure }) => failure.name)).toEqual(['update order tea']);
    });

    it('survives if Reconcile returns the error', async () => {
      const { result } = await searchClaim(true);

      expect(result.survived.map(({ failure }) => failure.name)).toContain('create claim a');
      expect(listRules(result)).toEqual({ findings: [], toReview: [] });
    });
  });

  it('survives if the retry only takes the operator one step further', async () => {
    const { result, runs } = await searchOperator(callOnce(stepwise), { kinds: ['answer-lost'] });

    expect(runs).toContain('create claim a#1=answer-lost');
    expect(listRules(result)).toEqual({ findings: [], toReview: [] });
  });

  it('is marked for review if it fails because of that further step', async () => {
    const script = callOnce(stepwise, (run) => !has(run, 'b'));

    const { result } = await searchOperator(script, { kinds: ['answer-lost'] });

    expect(result.findings).toEqual([]);
    expect(result.toReview[0]?.ranking.said).toContain('depends on how often Reconcile is called');
  });

  it('is marked for review if every call creates an object, even without a fault', async () => {
    const script = callOnce((run) => {
      writeInvoice(run, 'create', countInvoices(run));
      return true;
    });

    const { result } = await searchOperator(script, { kinds: ['answer-lost'] });

    expect(result.findings).toEqual([]);
    expect(result.toReview[0]?.ranking.said).toContain('not idempotent');
  });

  it.each<[string, string, Reconciler]>([
    [
      'a duplicate',
      'answer-lost',
      (run) => {
        writeInvoice(run, 'create', countInvoices(run));
        return true;
      },
    ],
    [
      'a swallowed error',
      'refused',
      (run) => {
        if (!has(run, 'a')) run.write('operator', 'create', 'Claim a');
        return false;
      },
    ],
  ])(
    'is undecided about %s if the runs with extra calls are not recorded',
    async (_, kind, reconcile) => {
      const script = loseRecordingIfPaused(callOnce(reconcile));

      const { result } = await searchOperator(script, { kinds: [kind] });

      expect(listRules(result)).toEqual({ findings: [], toReview: [] });
      expect([result.survived.length, result.undecided?.length]).toEqual([0, 1]);
    },
  );

  it('gets no faults that need watches or a second client', () => {
    const baseline = record((run) => {
      run.watch();
      callOnce(stepwise)(run);
    });

    const { cases, similar } = kubernetesProtocol({ operator: undefined }).choose([baseline], {
      paths: ['a'],
      words: [],
    });

    const faults = [...cases, ...similar].filter(({ name }) => name === 'create claim a');
    expect(faults.map(({ kind }) => kind)).toEqual(['answer-lost', 'refused']);
  });
});

it('counts the tests without a detected operator apart from those without requests', async () => {
  const script: Script = (run) => {
    if (run.testId === 'called') callOnce(stepwise)(run);
    if (run.testId === 'unwatched') run.write('operator', 'create', 'Claim a');
  };

  const { result } = await searchOperator(script, { tests: ['called', 'unwatched', 'silent'] });

  expect(renderFindings(result, []).replace(/\s+/g, ' ')).toContain(
    '1 of 3 tests; 1 sent no requests, or only shared setup and cleanup requests; 1 in which no operator was detected.',
  );
});

describe('the error for a suite without an operator', () => {
  const createError = (sender: 'test' | 'operator', operator?: string): Error =>
    kubernetesProtocol({ operator }).unasked([
      record((run) => void run.write(sender, 'create', 'Claim a')),
    ]);

  it('suggests a value for --operator that leads to faults', async () => {
    const protocol = kubernetesProtocol({ operator: 'a.test' });

    const { runs } = await searchOperator(
      (run) => void run.write('operator', 'create', 'Claim a'),
      {
        protocol,
      },
    );

    expect(createError('operator')).toMatchObject({
      remedies: [expect.anything(), expect.stringMatching(/^--operator a\.test /)],
    });
    expect(runs).toContain('create claim a#1=refused');
  });

  it('does not suggest --operator if only the test code sent requests', () => {
    expect(createError('test')).toMatchObject({ remedies: [expect.stringMatching(/^start /)] });
  });

  it('says that --operator matches no client only if that is true', () => {
    expect(createError('test', 'a.test').message).toContain('only for the test code');
    expect(createError('test', 'manager').message).toContain('no client matches this text');
  });
});
