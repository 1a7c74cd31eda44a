// Tests whole searches in which the tests form a sequence, as the specs of an Ordered container do.
import { expect, it } from 'vitest';
import { formatFaultId } from '../../src/runs/fault-id.js';
import { runOrderTest } from './order-test.js';
import type { Script, ScriptedRun } from './scripted-run.js';
import { listRules, searchOperator } from './scripted-search.js';
import type { ScriptedSearchOptions, ScriptedSearchResult } from './scripted-search.js';

const tests = ['tea', 'coffee', 'milk'];

/** `passes` has one entry for each process of the batch. A `!` marks a run with a fault. */
async function searchSequence(
  script: Script,
  options: ScriptedSearchOptions = {},
): Promise<ScriptedSearchResult & { passes: string[]; batchedRuns: ScriptedRun[] }> {
  const batchedRuns: ScriptedRun[] = [];
  const passes: string[][] = [];
  const record: Script = (run) => {
    script(run);
    if (!run.isBatched) return;
    batchedRuns.push(run);
    if (run.earlierRunCount === 0) passes.push([]);
    passes.at(-1)!.push(run.testId + (run.options.failure ? '!' : ''));
  };
  const defaults = { isBatched: true, isSequence: true, tests, timeMs: 3_600_000 };
  const result = await searchOperator(record, { ...defaults, ...options });
  return { ...result, batchedRuns, passes: passes.map((pass) => pass.join(' ')) };
}

const listPassesWithFaults = (passes: readonly string[]): string[] =>
  passes.filter((pass) => pass.includes('!'));

it('gives each test one fault in each pass, and keeps the objects during a pass', async () => {
  const { result, passes, batchedRuns } = await searchSequence(runOrderTest);

  expect(result.survived).toHaveLength(3);
  expect(passes[0]).toBe('tea coffee milk');
  // The second pass also fails each retry.
  expect(listPassesWithFaults(passes)).toEqual(['tea! coffee! milk!', 'tea! coffee! milk!']);
  expect(batchedRuns.map(({ options }) => options.keepsObjects)).toEqual(
    batchedRuns.map(({ earlierRunCount }) => earlierRunCount > 0),
  );
});

it('leaves out a test without faults, unless it runs the shared setup', async () => {
  const script: Script = (run) => {
    run.hasSharedHook = run.earlierRunCount === 0;
    if (run.testId === 'milk') runOrderTest(run);
  };

  const { passes } = await searchSequence(script);

  expect(listPassesWithFaults(passes)).toEqual(['tea milk!', 'tea milk!']);
});

it('does not blame a fault for the failure of the test that runs the shared setup', async () => {
  const script: Script = (run) => {
    run.hasSharedHook = run.earlierRunCount === 0;
    if (run.testId === 'milk') runOrderTest(run);
    else if (run.testId === 'tea' && run.isBatched && run.processNumber > 1) run.fail('flaky');
  };

  const { result, passes } = await searchSequence(script);

  expect(passes.filter((pass) => pass.includes('tea'))).toEqual(['tea coffee milk', 'tea']);
  expect(listRules(result)).toEqual({ findings: [], toReview: [] });
  expect(result.survived).toHaveLength(1);
});

it('continues after a failure in a new process, and confirms the finding in isolation', async () => {
  const script: Script = (run) =>
    runOrderTest(run, run.testId === 'coffee' ? () => run.fail('not done') : undefined);

  const { result, passes } = await searchSequence(script);

  expect(listPassesWithFaults(passes)).toEqual(['tea! coffee!', 'milk!']);
  expect(listRules(result)).toEqual({ findings: ['wrong-result'], toReview: [] });
  expect(result.findings[0]?.outcome.shown.batch).toBeUndefined();
});

it('repeats a fault in isolation at the same request, although the shared setup sends it too', async () => {
  const script: Script = (run) => {
    if (run.earlierRunCount === 0) {
      const from = run.now;
      const update = (): boolean =>
        run.write('operator', 'update', 'Order coffee', { state: 'new' });
      if (!update()) update();
      run.hasSharedHook = true;
      run.sharedSetups = [{ from, to: run.now }];
      run.now += 5;
    }
    runOrderTest(run, run.testId === 'coffee' ? () => run.fail('not done') : undefined);
  };

  const { result, runs } = await searchSequence(script);

  expect(result.findings.map(({ outcome }) => formatFaultId(outcome.failure))).toEqual([
    'update order coffee#2=refused',
  ]);
  expect(
    result.survived.filter(({ shown }) => shown.test === 'coffee'),
    runs.join('\n'),
  ).toEqual([]);
});

it('does not report a failure that the fault of an earlier test has caused', async () => {
  let damagedProcess = 0;
  const script: Script = (run) => {
    runOrderTest(run);
    if (run.processNumber === damagedProcess) run.fail('polluted');
    if (run.testId === 'tea' && run.options.failure) damagedProcess = run.processNumber;
  };

  const { result, batchedRuns } = await searchSequence(script);

  expect(batchedRuns.find(({ failure }) => failure)?.testId).toBe('coffee');
  expect(listRules(result)).toEqual({ findings: [], toReview: [] });
  expect(result.survived).toHaveLength(3);
});

it('keeps the order of the sequence in each of several jobs', async () => {
  const { result, batchedRuns } = await searchSequence(runOrderTest, {
    kinds: ['refused', 'answer-lost', 'throttled'],
    jobs: 2,
  });

  expect(result.problems).toEqual([]);
  expect(result.survived).toHaveLength(9);
  expect(batchedRuns.some(({ otherProcessCount }) => otherProcessCount === 1)).toBe(true);
});
