// Runs a complete fault search without a cluster, by simulating each test run with a script.
import type { SearchOptions } from '../../src/execution/options.js';
import { runSearch } from '../../src/index.js';
import type { Findings, Protocol, RunOptions, TestRun } from '../../src/index.js';
import { kubernetesProtocol } from '../../src/kubernetes/protocol.js';
import type { Runner, TestResult } from '../../src/runners/runner.js';
import { formatFaultId } from '../../src/runs/fault-id.js';
import { ScriptedRun } from './scripted-run.js';
import type { Script } from './scripted-run.js';

export type ScriptedSearchOptions = Partial<SearchOptions> & {
  /** The kinds of faults to try. Faults are injected only into write requests. */
  readonly kinds?: readonly string[];
  readonly tests?: readonly string[];
};

export type ScriptedSearchResult = {
  readonly result: Findings;
  /**
   * One entry per run: the fault ID (or `baseline`), followed by the length of the pause if there
   * was one.
   */
  readonly runs: readonly string[];
  readonly progress: string;
};

export async function searchOperator(
  script: Script,
  { kinds = ['refused'], tests = ['orders'], ...options }: ScriptedSearchOptions = {},
): Promise<ScriptedSearchResult> {
  const runs: string[] = [];
  const testResults = new Map<string, TestResult>();
  let progress = '';
  const run = (runOptions: RunOptions): Promise<TestRun> => {
    runs.push(describeRun(runOptions));
    const scripted = new ScriptedRun(runOptions, runs.length);
    script(scripted);
    testResults.set(runOptions.invocation?.words[0] ?? '', scripted.getResult());
    return Promise.resolve(scripted.toTestRun());
  };
  const start = () => {
    const id = crypto.randomUUID();
    return { invocation: { words: [id] }, read: () => testResults.get(id)! };
  };
  const runner: Runner = {
    name: 'scripted',
    recognizes: () => true,
    list: () => Promise.resolve(tests.map((id) => ({ id, group: '', start }))),
  };
  const result = await runSearch({
    protocol: createProtocol(kinds),
    open: () => Promise.resolve({ run }),
    suite: { command: ['./a.test'], cwd: '/', env: {}, runner },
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
  return { result, runs, progress };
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
