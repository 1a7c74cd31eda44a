// Tests whole searches in which the tests share a process.
import { notObserved } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { formatFaultId } from '../../src/runs/fault-id.js';
import { runOrderTest } from './order-test.js';
import type { Script, ScriptedRun } from './scripted-run.js';
import { listRules, searchOperator } from './scripted-search.js';

const options = { isBatched: true, tests: ['tea', 'coffee', 'milk'] };

it('runs the baselines and the harmless faults of all tests in one process', async () => {
  const { result, processes } = await searchOperator(runOrderTest, options);

  expect(result.survived.map(({ failure }) => formatFaultId(failure)).sort()).toEqual([
    'update order coffee#1=refused',
    'update order milk#1=refused',
    'update order tea#1=refused',
  ]);
  expect(processes).toHaveLength(1);
});

it('starts a new process after a failure, and confirms the finding in isolation after the first pass', async () => {
  const script: Script = (run) =>
    runOrderTest(run, run.testId === 'tea' ? () => run.fail('not done') : undefined);

  const { result, processes } = await searchOperator(script, options);

  expect(listRules(result)).toEqual({ findings: ['wrong-result'], toReview: [] });
  expect(result.findings[0]?.outcome).toMatchObject({ tries: 3, failed: 3 });
  expect(result.findings[0]?.outcome.shown.batch).toBeUndefined();
  const [first = [], second = [], ...isolated] = processes;
  expect(first.at(-1)).toBe('update order tea#1=refused');
  expect(second).toContain('update order milk#1=refused');
  expect(isolated.map(({ length }) => length)).toEqual(isolated.map(() => 1));
});

it('does not report a failure that only occurs after other runs in the same process', async () => {
  const script: Script = (run) => {
    runOrderTest(run);
    if (run.testId === 'tea' && run.options.failure && run.earlierRunCount > 0)
      run.fail('polluted');
  };

  const { result } = await searchOperator(script, {
    ...options,
    kinds: ['refused', 'answer-lost'],
  });

  expect(listRules(result)).toEqual({ findings: [], toReview: [] });
  const survivedByTea = result.survived.filter(({ shown }) => shown.test === 'tea');
  expect(survivedByTea.map(({ shown }) => shown.batch)).toEqual([undefined, undefined]);
});

it('moves a polluted test out of its batch even if its objects cannot be compared', async () => {
  const script: Script = (run) => {
    runOrderTest(run);
    run.overrides = { objectChanges: notObserved('the objects are encrypted') };
    if (run.testId === 'tea' && run.options.failure && run.earlierRunCount > 0)
      run.fail('polluted');
  };

  const { processes } = await searchOperator(script, options);

  const secondFault = 'update order tea#1=refused-twice';
  expect(processes.filter((runs) => runs.includes(secondFault))).toEqual([[secondFault]]);
});

it("finds a logged panic that more than 2,000 lines follow in the runner's log", async () => {
  const script: Script = (run) => {
    runOrderTest(run);
    if (run.options.failure === undefined) return;
    run.outputAt = run.now;
    const lines = ['Observed a panic: nil map', ...Array<string>(2_000).fill('reconciling')];
    (run.isBatched ? run.runnerLog : run.output).push(...lines);
  };

  const { result } = await searchOperator(script, options);

  expect(listRules(result)).toEqual({ findings: ['crashed'], toReview: [] });
  expect(result.survived).toEqual([]);
});

it('runs a test in processes of its own if it cannot be repeated in one', async () => {
  const script: Script = (run) => {
    runOrderTest(run);
    if (run.testId === 'tea' && run.earlierRunCount > 0) run.fail('already exists');
  };

  const { result } = await searchOperator(script, options);

  expect(result.coverage?.setAside).toEqual([]);
  expect(
    Object.fromEntries(result.survived.map(({ shown }) => [shown.test, shown.batch !== undefined])),
  ).toEqual({ tea: false, coffee: true, milk: true });
});

it('starts no more batches once several tests have failed in them', async () => {
  const script: Script = (run) => {
    runOrderTest(run);
    if (run.isBatched) run.fail('needs its own process');
  };
  const tests = ['tea', 'coffee', 'milk', 'juice', 'water'];

  const { result, batchCount } = await searchOperator(script, { isBatched: true, tests });

  expect(result.survived).toHaveLength(tests.length);
  expect(batchCount).toBe(3);
});

it('starts a new process if the operator has not recovered from the previous fault', async () => {
  const script: Script = (run) => {
    runOrderTest(run);
    run.isRecovered = run.options.failure === undefined;
  };

  const { result, processes } = await searchOperator(script, options);

  expect(result.survived).toHaveLength(3);
  const faultCounts = processes.map((runs) => runs.filter((run) => run !== 'baseline').length);
  expect(new Set(faultCounts)).toEqual(new Set([1]));
});

it('confirms a difference in the objects in the batch, and reproduces it once in isolation', async () => {
  const script: Script = (run) => {
    const recordError = (): boolean =>
      run.write('operator', 'update', 'Order tea', { state: 'done', error: 'refused' });
    runOrderTest(run, run.testId === 'tea' ? recordError : undefined);
  };

  const { result, processes } = await searchOperator(script, options);

  expect(listRules(result)).toEqual({ findings: ['changed-state'], toReview: [] });
  expect(
    processes
      .slice(1)
      .flat()
      .filter((run) => run !== 'baseline'),
  ).toEqual(['update order tea#1=refused']);
});

it('does not report a difference in the objects that only occurs in the batch', async () => {
  const script: Script = (run) => {
    const recordError = (): boolean =>
      run.write('operator', 'update', 'Order tea', { state: 'done', error: 'refused' });
    runOrderTest(run, run.testId === 'tea' && run.isBatched ? recordError : undefined);
  };

  const { result } = await searchOperator(script, options);

  expect(listRules(result)).toEqual({ findings: [], toReview: [] });
  expect(result.survived).toHaveLength(3);
});

it('reproduces a fault whose request has another name and count in a process of its own', async () => {
  const script: Script = (run) => {
    const name = `tea-${'x'.repeat(run.processNumber)}`;
    if (!run.isBatched) {
      run.write('operator', 'update', `Order ${name}`, { state: 'new' });
      run.startedAt = run.now += 5;
    }
    runOrderTest(run, () => run.fail('not done'), name);
  };

  const { result } = await searchOperator(script, { isBatched: true, tests: ['tea'] });

  expect(result.findings.map(({ outcome }) => formatFaultId(outcome.failure))).toEqual([
    'update order tea-*#2=refused',
  ]);
});

describe("an informer whose list arrives after the suite's setup in a new process", () => {
  /** The informer retries its list. The operator lists the same kind, and gives up after an error. */
  const search = (isInformerListCounted: (run: ScriptedRun) => boolean = () => true) =>
    searchOperator(
      (run) => {
        if (run.isBatched) run.list({ at: 0, isCarriedOver: true });
        else if (isInformerListCounted(run) && !run.list()) run.list();
        run.watch();
        run.write('test', 'create', 'Order tea');
        const isListed = run.list();
        if (isListed) while (!run.write('operator', 'update', 'Order tea', { state: 'done' }));
        run.read();
        if (!isListed) run.fail('not done');
        run.cleanUp('Order tea');
      },
      { isBatched: true, tests: ['tea'] },
    );

  it("does not take the place of the operator's list when a fault is repeated", async () => {
    const { result } = await search();

    expect(result.findings.map(({ outcome }) => formatFaultId(outcome.failure))).toEqual([
      'list order#2=refused',
    ]);
  });

  it('does not clear the suspicious run if the fault hits it anyway', async () => {
    const { result } = await search(({ options }) => options.failure !== undefined);

    expect(listRules(result)).toEqual({ findings: [], toReview: ['unconfirmed'] });
  });
});

it('learns that a name is chosen once for each process', async () => {
  const script: Script = (run) => {
    runOrderTest(run, undefined, `tea-${'x'.repeat(run.processNumber)}`);
    run.isRecovered = run.earlierRunCount < 2;
  };

  const { result } = await searchOperator(script, { isBatched: true, tests: ['tea'] });

  expect(result.survived.map(({ failure }) => failure.name)).toEqual(['update order tea-*']);
});

it('ends the processes of all other jobs before it confirms a finding', async () => {
  const otherProcessCounts = { batched: new Set<number>(), isolated: new Set<number>() };
  const script: Script = (run) => {
    if (run.options.failure !== undefined)
      otherProcessCounts[run.isBatched ? 'batched' : 'isolated'].add(run.otherProcessCount);
    runOrderTest(run, run.testId === 'coffee' ? () => run.fail('not done') : undefined);
  };

  await searchOperator(script, {
    ...options,
    tests: [...options.tests, 'juice', 'water'],
    jobs: 3,
  });

  expect(otherProcessCounts.batched).toContain(2);
  expect(otherProcessCounts.isolated).toEqual(new Set([0]));
});
