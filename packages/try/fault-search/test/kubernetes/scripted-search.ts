// Runs a complete fault search without a cluster, by simulating each test run with a script.
import type { SearchOptions } from '../../src/execution/options.js';
import { runSearch } from '../../src/index.js';
import type { Findings, Protocol, RunOptions } from '../../src/index.js';
import { kubernetesProtocol } from '../../src/kubernetes/protocol.js';
import type { Runner, Test, TestBatch, TestResult } from '../../src/runners/runner.js';
import { formatFaultId } from '../../src/runs/fault-id.js';
import type { RunResult } from '../../src/runs/test-environment.js';
import { ScriptedBatch } from './scripted-batch.js';
import { ScriptedRun } from './scripted-run.js';
import type { Script } from './scripted-run.js';
import { missingProjectDir } from '../support/missing-project.js';

export type ScriptedSearchOptions = Partial<SearchOptions> & {
  /** The kinds of faults to try. Faults are injected only into write requests. */
  readonly kinds?: readonly string[];
  readonly tests?: readonly string[];
  /** Whether all tests belong to one batch. */
  readonly isBatched?: boolean;
  /** Whether the tests of the batch form one sequence. */
  readonly isSequence?: boolean;
};

export type ScriptedSearchResult = {
  readonly result: Findings;
  /**
   * One entry per run: the fault ID (or `baseline`), followed by the length of the pause if there
   * was one.
   */
  readonly runs: readonly string[];
  /** The runs of each process. */
  readonly processes: readonly (readonly string[])[];
  /** How many of the processes belonged to a batch. */
  readonly batchCount: number;
  readonly progress: string;
};

export async function searchOperator(
  script: Script,
  {
    kinds = ['refused'],
    tests = ['orders'],
    isBatched,
    isSequence,
    ...options
  }: ScriptedSearchOptions = {},
): Promise<ScriptedSearchResult> {
  const processes: string[][] = [];
  const testResults = new Map<string, TestResult>();
  const batches = new Map<string, ScriptedBatch>();
  let progress = '';
  const runTest = (testId: string, runOptions: RunOptions, isInBatch: boolean): ScriptedRun => {
    const earlierRunCount = processes.at(-1)!.push(describeRun(runOptions)) - 1;
    const scripted = new ScriptedRun(runOptions, processes.flat().length);
    const processNumber = processes.length;
    const aliveCount = [...batches.values()].filter(({ isAlive }) => isAlive).length;
    scripted.otherProcessCount = aliveCount - Number(isInBatch);
    script(
      Object.assign(scripted, { testId, processNumber, isBatched: isInBatch, earlierRunCount }),
    );
    return scripted;
  };
  const run = (runOptions: RunOptions): Promise<RunResult> => {
    processes.push([]);
    const [runId = '', testId = ''] = runOptions.invocation?.words ?? [];
    const batchProcess = batches.get(runId);
    if (batchProcess !== undefined) return batchProcess.runProcess(runOptions);
    const scripted = runTest(testId, runOptions, false);
    testResults.set(runId, scripted.getResult());
    return Promise.resolve(scripted.toTestRun());
  };
  const batch: TestBatch = {
    start(members) {
      const batchProcess = new ScriptedBatch(members, (id, runOptions) =>
        runTest(id, runOptions, true),
      );
      batches.set(batchProcess.invocation.words[0]!, batchProcess);
      return Promise.resolve(batchProcess);
    },
  };
  const sequence = isSequence === true ? Symbol() : undefined;
  const createTest = (id: string): Test => ({
    id,
    group: '',
    batch: isBatched === true ? batch : undefined,
    sequence,
    start() {
      const runId = crypto.randomUUID();
      return { invocation: { words: [runId, id] }, read: () => testResults.get(runId)! };
    },
  });
  const runner: Runner = {
    name: 'scripted',
    recognizes: () => true,
    list: () => Promise.resolve(tests.map(createTest)),
  };
  const result = await runSearch({
    protocol: createProtocol(kinds),
    open: () => Promise.resolve({ run }),
    suite: { command: ['./a.test'], cwd: missingProjectDir, env: {}, runner },
    jobs: 1,
    only: [],
    timeMs: Infinity,
    limitMs: undefined,
    kill: undefined,
    accepted: new Set(),
    signal: new AbortController().signal,
    say: (text) => void (progress += text),
    ...options,
  });
  return { result, runs: processes.flat(), processes, batchCount: batches.size, progress };
}

/**
 * Returns the names of the rules that matched, separately for findings and for runs that need a
 * review.
 */
export function listRules({ findings, toReview }: Findings): object {
  const getRule = ({ ranking }: Findings['findings'][number]): string => ranking.evidence;
  return { findings: findings.map(getRule), toReview: toReview.map(getRule) };
}

function describeRun({ failure: fault, pause }: RunOptions): string {
  const name = fault === undefined ? 'baseline' : formatFaultId(fault);
  return pause === undefined ? name : `${name}, ${pause.quietMs} ms`;
}

function createProtocol(kinds: readonly string[]): Protocol {
  const protocol = kubernetesProtocol({ operator: undefined });
  return {
    ...protocol,
    choose(baselines, vocabulary) {
      const selection = protocol.choose(baselines, vocabulary);
      const cases = selection.cases.filter(
        ({ kind, name }) => kinds.includes(kind) && !name.startsWith('watch'),
      );
      return { ...selection, cases, similar: [] };
    },
  };
}
