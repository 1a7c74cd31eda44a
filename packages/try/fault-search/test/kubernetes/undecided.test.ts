// Tests that a passed run only counts as survived if its objects were compared with those of the baseline runs.
import { notObserved, observed } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { ClassifiedOutcome } from '../../src/classifier/outcome.js';
import { applyRules } from '../../src/classifier/rule.js';
import { kubernetesProtocol } from '../../src/kubernetes/protocol.js';
import { uncomparedObjects } from '../../src/kubernetes/rules/uncompared.js';
import {
  createEvidence,
  recordBaseline,
  retryingOperator,
  startOrder,
  stuckOperator,
  writeInvoice,
} from './rules/evidence.js';
import type { Script, ScriptedRun } from './scripted-run.js';
import { listRules, searchOperator } from './scripted-search.js';
import type { ScriptedSearchOptions } from './scripted-search.js';

const only = [{ name: 'create claim a', count: 1, kind: 'refused' }] as const;

const correct = retryingOperator(() => undefined);
const createsDuplicate = retryingOperator((run, isFaulted) => {
  writeInvoice(run, 'create', 1);
  if (isFaulted) writeInvoice(run, 'create', 2);
});
const keepsError = retryingOperator((run, isFaulted) => {
  run.write('operator', 'update', 'Order tea', {
    status: { phase: isFaulted ? 'Failed' : 'Done' },
  });
});

const isFaulted = ({ options }: ScriptedRun): boolean => options.failure !== undefined;
const isBaseline = (run: ScriptedRun): boolean => !isFaulted(run);
/** The search starts with three baseline runs. */
const isRepetition = (run: ScriptedRun): boolean => isFaulted(run) && run.number > 4;

const loseRecording: Script = (run) => {
  run.overrides = { objectChanges: notObserved('the watch failed') };
};
const omitFields: Script = (run) => {
  const changes = run.changes.map(({ object: { apiVersion, kind, metadata }, ...change }) => ({
    ...change,
    omissionReason: 'too large',
    object: { apiVersion, kind, metadata },
  }));
  run.overrides = { objectChanges: observed(changes) };
};
const guessLastSender: Script = (run) =>
  void Object.assign(run.requests.at(-1)!, { isSenderGuessed: true });
const lagWatch: Script = (run) => {
  run.overrides = { objectChanges: { ...notObserved('the watch lagged'), isTransient: true } };
};
const missLastReport: Script = (run) => {
  const { sender: _, phase: _phase, ...uninspected } = run.requests.pop()!;
  run.requests.push({ ...uninspected, isSpared: false });
};

/** Returns a script that calls `damage` at the end of the runs that `isAffected` selects. */
function affect(script: Script, damage: Script, isAffected: (run: ScriptedRun) => boolean): Script {
  return (run) => {
    script(run);
    if (isAffected(run)) damage(run);
  };
}

/** Searches with one fault, and summarizes its outcome. */
async function search(script: Script, options: ScriptedSearchOptions = { only }) {
  const { result, runs } = await searchOperator(script, options);
  const grouped = [...result.findings, ...result.toReview].map(({ outcome }) => outcome);
  const [outcome] = [...grouped, ...result.survived, ...(result.undecided ?? [])];
  const { classification, verdict } = outcome as ClassifiedOutcome;
  return {
    result: `${classification.rank} (${classification.evidence})`,
    verdict,
    skipped: classification.skippedChecks?.map(({ rule, reason }) => `${rule}: ${reason}`),
    runCount: runs.length,
  };
}

const survived = { result: 'survived (survived)', skipped: undefined };
const finding = (rule: string): object => ({ result: `finding (${rule})`, verdict: 'broken' });
const undecided = (reason: string, rules = ['duplicate', 'changed-state']): object => ({
  result: 'undecided (uncompared-objects)',
  verdict: 'unclear',
  skipped: rules.map((rule) => `${rule}: ${reason}`),
});
const unconfirmed = 'the objects differed, but further runs could not confirm that, because';

describe.each([
  ['are not recorded', loseRecording, 'the watch failed'],
  [
    'depend on a request whose sender was guessed',
    guessLastSender,
    'a request at the final checks may have come from either the test or the operator',
  ],
])('objects that %s', (_, damage, reason) => {
  it('leave the faulted run undecided, without further runs', async () => {
    expect(await search(affect(correct, damage, isFaulted))).toEqual({
      ...undecided(reason),
      runCount: 4,
    });
  });

  it('in every baseline run leave the faulted run undecided', async () => {
    expect(await search(affect(createsDuplicate, damage, isBaseline))).toMatchObject(
      undecided(`without the fault, ${reason}`),
    );
  });

  it('in one baseline run do not matter if the others show no difference', async () => {
    expect(await search(affect(correct, damage, (run) => run.number === 1))).toMatchObject(
      survived,
    );
  });

  it('in every repetition do not make a difference count as chance', async () => {
    expect(await search(affect(keepsError, damage, isRepetition))).toMatchObject(
      undecided(`${unconfirmed} ${reason}`),
    );
  });

  it('in every later baseline run do not confirm a difference', async () => {
    const isControl = (run: ScriptedRun): boolean => isBaseline(run) && run.number > 4;

    expect(await search(affect(createsDuplicate, damage, isControl))).toMatchObject(
      undecided(`${unconfirmed} ${reason}`),
    );
  });

  it('in two repetitions and two baseline runs are replaced by further runs', async () => {
    const isAffected = (run: ScriptedRun): boolean => [1, 2, 7, 8].includes(run.number);

    expect(await search(affect(createsDuplicate, damage, isAffected))).toMatchObject({
      ...finding('duplicate'),
      runCount: 4 + 3 + 2 + 2,
    });
  });
});

it('names the skipped checks of a failed test, which is still a finding', async () => {
  expect(await search(affect(stuckOperator(40_000), loseRecording, isFaulted))).toMatchObject({
    ...finding('wrong-result'),
    skipped: ['duplicate: the watch failed', 'changed-state: the watch failed'],
  });
});

describe.each([
  ['the watch has lagged', lagWatch],
  ["Ginkgo's report came too late for the cleanup", missLastReport],
])('a failed test whose objects cannot be compared because %s', (_, damage) => {
  const failing = (isDamaged: boolean): Script =>
    retryingOperator((run, hasFault) => {
      if (!hasFault) return;
      if (isDamaged) run.write('operator', 'update', 'Order tea', { status: { phase: 'Failed' } });
      run.now += 40_000;
      run.fail('too many calls');
    });

  it.each([
    ['faulted', isFaulted],
    ['baseline', isBaseline],
  ])('is only to review if that affects all %s runs', async (_kind, isAffected) => {
    expect(await search(affect(failing(false), damage, isAffected), {})).toMatchObject({
      result: 'to-review (unexplained)',
      skipped: [expect.stringMatching(/^duplicate: /), expect.stringMatching(/^changed-state: /)],
    });
  });

  it.each([
    [true, 'finding (wrong-result)'],
    [false, 'to-review (unexplained)'],
  ])('is judged by a repetition (objects damaged: %s)', async (isDamaged, result) => {
    const script = affect(failing(isDamaged), damage, (run) => run.number === 4);

    expect(await search(script, {})).toMatchObject({ result, skipped: undefined });
  });
});

describe("a write that the proxy attributes to the test's cleanup", () => {
  const searchWithCleanup = (
    createsInvoice: (run: ScriptedRun) => boolean,
    isOperatorWrite = true,
  ) =>
    search((run) => {
      retryingOperator(() => isOperatorWrite && writeInvoice(run, 'create', 1))(run);
      if (!createsInvoice(run)) return;
      run.requests.pop();
      run.changes.pop();
      run.write('test', 'create', 'Invoice invoice-2', { metadata: { generateName: 'invoice-' } });
    });

  it('leaves the run undecided if only the operator normally makes such writes', async () => {
    expect(await searchWithCleanup(isFaulted)).toMatchObject(
      undecided('a request at the final checks may have come from either the test or the operator'),
    );
  });

  it('is trusted if the cleanup also makes it without the fault', async () => {
    expect(await searchWithCleanup(() => true)).toMatchObject(survived);
  });

  it('is trusted if the operator makes no such writes', async () => {
    expect(await searchWithCleanup(isFaulted, false)).toMatchObject(survived);
  });
});

describe('a cleanup that waits in plain net/http, possibly for a mock', () => {
  /** A write during the cleanup. The sender `?` stands for an unconfirmed attribution to the test. */
  type Write = readonly [
    sender: '?' | 'test' | 'operator',
    verb: 'create' | 'update' | 'delete',
    object: string,
    status?: object,
  ];

  const createScript =
    (usual: readonly Write[], faulted: readonly Write[]): Script =>
    (run) => {
      correct(run);
      // The given writes replace the delete of the usual cleanup.
      run.requests.pop();
      run.changes.pop();
      for (const [sender, verb, object, status] of isFaulted(run) ? faulted : usual) {
        run.write(sender === '?' ? 'test' : sender, verb, object, status && { status });
        if (sender === '?') Object.assign(run.requests.at(-1)!, { isSenderUnconfirmed: true });
      }
    };
  const setPhase = (phase: string): Write => ['?', 'update', 'Claim a', { phase }];
  const [done, failed] = [setPhase('Done'), setPhase('Failed')];
  const deleteOrder: Write = ['?', 'delete', 'Order tea'];
  const deleteClaim: Write = ['?', 'delete', 'Claim a'];
  const confirmedDelete: Write = ['test', 'delete', 'Order tea'];

  it.each<[string, Write[], Write[]]>([
    ['an extra update', [deleteOrder], [failed, deleteOrder]],
    ['an extra delete', [deleteOrder], [deleteOrder, deleteClaim]],
    ['a write where there is usually none', [], [failed]],
    ['another value in an object that is then deleted', [done, deleteClaim], [failed, deleteClaim]],
    ['another value in the last write', [deleteOrder, done], [deleteOrder, failed]],
    ['a missing value', [done, confirmedDelete], [['?', 'update', 'Claim a'], confirmedDelete]],
  ])('leaves the run undecided after %s', async (_, usual, faulted) => {
    expect(await search(createScript(usual, faulted))).toMatchObject(
      undecided('a write during the cleanup may have come from either the test or the operator'),
    );
  });

  it.each<[string, Write[], Write[]]>([
    ['it omits its last write', [done, failed], [done]],
    [
      'it only differs in a minor way',
      [done],
      [['?', 'update', 'Claim a', { phase: 'Done', reason: 'Retry' }]],
    ],
    ['its writes are the usual ones', [done, deleteOrder], [done, deleteOrder]],
    [
      'the operator has not yet reacted to a delete',
      [deleteOrder, ['operator', 'delete', 'Claim a']],
      [deleteOrder],
    ],
    ['it starts with a confirmed write', [deleteClaim], [confirmedDelete, failed]],
    [
      'it only differs after a confirmed write',
      [done, confirmedDelete],
      [done, confirmedDelete, failed],
    ],
  ])('lets the run survive if %s', async (_, usual, faulted) => {
    expect(await search(createScript(usual, faulted))).toMatchObject({ ...survived, runCount: 4 });
  });

  it('takes a write as usual if one baseline run has it', () => {
    const baselines = [[done], []].map((usual) => recordBaseline(createScript(usual, [])));

    expect(
      uncomparedObjects.check(createEvidence(createScript([], [done]), { baselines })),
    ).toBeUndefined();
  });

  it('includes a change that is recorded after the run has ended', () => {
    const evidence = createEvidence((run) => {
      createScript([done], [failed])(run);
      run.changes.push({ ...run.changes.pop()!, at: run.now + 500 });
    });

    expect(uncomparedObjects.check(evidence)?.category).toBe('undecided');
  });

  it('needs more baseline runs to tell whether a value varies anyway', () => {
    const script = createScript([done], [failed]);
    const evidence = createEvidence(script, { baselines: [recordBaseline(script)] });

    expect(uncomparedObjects.check(evidence)).toMatchObject({ next: { purpose: 'control' } });
  });
});

it('still injects a fault twice if the run with the single fault is undecided', async () => {
  const { runs } = await searchOperator(affect(correct, loseRecording, () => true));

  expect(runs).toContain('create claim a#1=refused-twice');
});

it('names the skipped checks of a run in which the sender of the faulted request is unknown', () => {
  const script: Script = (run) => {
    run.isInspected = false;
    correct(run);
    loseRecording(run);
  };
  const { rules = [] } = kubernetesProtocol({ operator: undefined }).choose(
    [recordBaseline(script)],
    {
      paths: [],
      words: [],
    },
  );

  expect(applyRules(rules, createEvidence(script))).toMatchObject({
    category: 'unattributed',
    skippedChecks: [{ rule: 'duplicate' }, { rule: 'changed-state' }],
  });
});

describe('a recording that has only the names of the objects', () => {
  it('still shows a duplicate', async () => {
    expect(await search(affect(createsDuplicate, omitFields, () => true))).toMatchObject(
      finding('duplicate'),
    );
  });

  it.each([
    ['the faulted run', isFaulted],
    ['one baseline run', (run: ScriptedRun) => run.number === 2],
  ])('skips the comparison of the fields if it is that of %s', async (_, isAffected) => {
    expect(await search(affect(keepsError, omitFields, isAffected))).toMatchObject(
      undecided('too large', ['changed-state']),
    );
  });

  it('leaves the run undecided even if an extra object turns out to be chance', async () => {
    const isFirst = (run: ScriptedRun): boolean => run.number === 4;
    const script = retryingOperator((run) => isFirst(run) && writeInvoice(run, 'create', 1));

    expect(await search(affect(script, omitFields, isFirst))).toMatchObject(
      undecided('too large', ['changed-state']),
    );
  });
});

it('is undecided if the test environment sets no `objectChanges`', async () => {
  const script: Script = (run) => {
    createsDuplicate(run);
    const { objectChanges: _, ...testRun } = run.toTestRun();
    run.toTestRun = () => testRun;
  };

  expect(await search(script)).toMatchObject(undecided('the objects were not recorded'));
});

it('finds a duplicate whose change is recorded after the run has ended', async () => {
  const script: Script = (run) => {
    const hasClaim = startOrder(run);
    if (!hasClaim) run.write('operator', 'create', 'Claim a');
    writeInvoice(run, 'create', 1);
    if (hasClaim) return;
    writeInvoice(run, 'create', 2);
    run.changes.push({ ...run.changes.pop()!, at: run.now + 500 });
  };

  expect(await search(script)).toMatchObject(finding('duplicate'));
});

it("is undecided if the cleanup seems to start with a write that Ginkgo's reports did not cover", async () => {
  const script: Script = (run) => {
    const hasClaim = startOrder(run);
    run.cleanUp('Order tea');
    if (!hasClaim) missLastReport(run);
  };

  expect(await search(script)).toMatchObject(
    undecided('a request at the final checks may have come from either the test or the operator'),
  );
});

describe("a fault that hits after the test's final checks", () => {
  const searchLateFault = (retries: boolean) =>
    search((run) => {
      run.watch();
      run.write('test', 'create', 'Order tea');
      run.cleanUp('Order tea');
      if (!run.write('operator', 'create', 'Claim a') && retries) {
        run.write('operator', 'create', 'Claim a');
        // The recording receives the last change only after the run has ended.
        run.changes.push({ ...run.changes.pop()!, at: run.now + 500 });
      }
    });

  it('is survived if the run ends with the usual objects', async () => {
    expect(await searchLateFault(true)).toMatchObject(survived);
  });

  it.each([
    [1, { category: 'undecided', next: { purpose: 'control', isUrgent: true } }],
    [3, undefined],
  ])('needs more baseline runs to mask a random value (%i so far)', (count, diagnosis) => {
    const script: Script = (run) => {
      run.watch();
      run.write('test', 'create', 'Order tea');
      run.cleanUp('Order tea');
      const body = { spec: { token: `token ${'x'.repeat(++runCount)}` } };
      if (!run.write('operator', 'create', 'Claim a', body))
        run.write('operator', 'create', 'Claim a', body);
    };
    let runCount = 0;
    const baselines = Array.from({ length: count }, () => recordBaseline(script));

    expect(uncomparedObjects.check(createEvidence(script, { baselines }))).toEqual(
      diagnosis && expect.objectContaining(diagnosis),
    );
  });

  it('is undecided if the run ends with other objects', async () => {
    expect(await searchLateFault(false)).toMatchObject(
      undecided("the fault hit after the test's final checks"),
    );
  });
});

it('is undecided if the operator lags behind, and the test cannot be paused', async () => {
  const script: Script = (run) => {
    if (startOrder(run))
      run.write('operator', 'update', 'Order tea', { status: { phase: 'Done' } });
  };

  expect(await search(script)).toMatchObject(
    undecided('the test ended before the operator had finished its work'),
  );
});

it('is survived after a long output', async () => {
  const script: Script = (run) => {
    correct(run);
    run.outputAt = run.now;
    run.output.push(...Array<string>(2_000).fill('reconciling'));
  };

  expect(await search(script)).toMatchObject(survived);
});

it("does not blame the operator for a failure if the pause may have held the operator's request", async () => {
  const isPaused = ({ options }: ScriptedRun): boolean => options.pause !== undefined;

  const { result } = await searchOperator(affect(stuckOperator(), guessLastSender, isPaused));

  expect(listRules(result)).toEqual({ findings: [], toReview: ['short-wait'] });
});
