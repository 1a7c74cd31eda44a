// Runs complete fault searches without starting processes. Each simulated test is a function that
// receives the injected fault and returns its requests and its result.
import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import type { RequestFault } from '@corral/fault-proxy';
import type { SearchOptions } from '../../src/execution/options.js';
import { etcdProtocol, formatFaultId, runSearch } from '../../src/index.js';
import type { Findings, Protocol, RunOptions, TestRun } from '../../src/index.js';
import type { Runner, Test, TestFailure, TestResult } from '../../src/runners/runner.js';
import type { FaultSelection } from '../../src/state/protocol.js';
import { parseRun } from './runs.js';
import { missingProjectDir } from './missing-project.js';

export type Behavior = {
  /**
   * The requests that the test sends, in the notation of `parseRun`. If `failure` is
   * `injectedError`, the requests after the faulted one are dropped.
   */
  readonly requests: string;
  readonly failure?: Partial<TestFailure> | undefined;
  readonly result?: Partial<TestResult>;
  /** If true, the run does not end until the search aborts it. */
  readonly blocks?: boolean;
  readonly overrides?: Partial<TestRun>;
};

export type SimulatedTest = (context: {
  readonly fault: RequestFault | undefined;
  /** How many times this test has been run, including this run. */
  readonly runNumber: number;
  /** Whether another run is in progress. */
  readonly isConcurrent: boolean;
  readonly options: RunOptions;
  /** Interrupts the search, as if the user had pressed Ctrl-C. */
  readonly interrupt: () => void;
}) => Behavior;

export type SimulationOptions = Partial<SearchOptions> & {
  /** The kinds of etcd faults to try. Default: `answer-lost`. */
  readonly kinds?: readonly string[];
  /** Overrides the faults and rules that `etcdProtocol` would select. */
  readonly selection?: Partial<FaultSelection>;
  readonly test?: string;
};

export type Simulation = {
  readonly result: Findings;
  /** One entry per run: the test ID, followed by `: ` and the fault ID if the run had a fault. */
  readonly runs: readonly string[];
  readonly faultedRuns: readonly string[];
  readonly progress: string;
  readonly concurrencyMax: number;
};

export const injectedError = { kind: 'error', message: '14 UNAVAILABLE: read ECONNRESET' } as const;

export function surviving(requests: string, lengthMs = 1): SimulatedTest {
  return () => ({ requests, overrides: { lengthMs } });
}

export function propagating(requests: string): SimulatedTest {
  return ({ fault }) => ({ requests, failure: fault && injectedError });
}

/**
 * A test with a locking bug. After a lost response it retries, finds the lock that it has just
 * acquired, and wrongly concludes that another client holds it.
 */
export const buggyLock: SimulatedTest = ({ fault }) =>
  fault === undefined
    ? { requests: 'Txn lock -> condition held' }
    : {
        requests: 'Txn lock -> condition held\nTxn lock -> condition did not hold',
        failure: { message: 'no lock', file: 'lock.js', line: 7 },
      };

/** Returns one test for each of the space-separated names. */
export function createTests(
  names: string,
  createTest: (name: string) => SimulatedTest,
): Readonly<Record<string, SimulatedTest>> {
  return Object.fromEntries(names.split(' ').map((name) => [name, createTest(name)]));
}

export function refusePut(key: string): RequestFault {
  return { name: `Put ${key}`, count: 1, kind: 'refused' };
}

export function listExclusions({ coverage }: Findings): readonly string[] | undefined {
  return coverage?.setAside.map(({ shown: run, reason }) => `${run.test} ${reason}`);
}

/**
 * Runs a fault search on simulated tests. The keys of `tests` encode the structure of the suite:
 * `a/b` is a subtest of `a`, `a>b` is a step of the ordered group `a`, and `x.b` is a test in the
 * group `x`.
 */
export async function searchSuite(
  tests: Readonly<Record<string, SimulatedTest>>,
  { kinds = ['answer-lost'], selection, test, ...overrides }: SimulationOptions = {},
): Promise<Simulation> {
  const runs: string[] = [];
  const runCounts = new Map<string, number>();
  const interruption = new AbortController();
  let [concurrency, concurrencyMax, progress] = [0, 0, ''];
  const run = async (options: RunOptions): Promise<TestRun> => {
    const { invocation, failure: fault, signal } = options;
    const [id = 'command'] = invocation?.words ?? [];
    const runNumber = (runCounts.get(id) ?? 0) + 1;
    runCounts.set(id, runNumber);
    runs.push(fault === undefined ? id : `${id}: ${formatFaultId(fault)}`);
    concurrency += 1;
    concurrencyMax = Math.max(concurrencyMax, concurrency);
    try {
      // Let the other jobs start their runs.
      await setImmediate();
      const interrupt = (): void => interruption.abort();
      const isConcurrent = concurrency > 1;
      const behavior = tests[id]!({ fault, runNumber, isConcurrent, options, interrupt });
      if (behavior.blocks === true && !signal?.aborted) await once(signal!, 'abort');
      await setImmediate();
      return simulateRun(behavior, options);
    } finally {
      concurrency -= 1;
    }
  };
  const runner = createRunner(Object.keys(tests));
  const result = await runSearch({
    protocol: createProtocol(kinds, selection),
    open: () => Promise.resolve({ run }),
    suite: { command: ['tests'], cwd: missingProjectDir, env: {}, runner, test },
    jobs: 1,
    only: [],
    timeMs: Infinity,
    limitMs: undefined,
    kill: undefined,
    accepted: new Set(),
    signal: interruption.signal,
    say: (text) => void (progress += text),
    ...overrides,
  });
  const faultedRuns = runs.filter((description) => description.includes('='));
  return { result, runs, faultedRuns, progress, concurrencyMax };
}

/**
 * Runs a fault search on a simulated command that writes the keys a, b and c. Only the faults and
 * rules in `selection` are used.
 */
export function searchCommand(
  shouldFail: (context: Parameters<SimulatedTest>[0]) => boolean,
  selection: Partial<FaultSelection>,
  options: SimulationOptions = {},
): Promise<Simulation> {
  const command: SimulatedTest = (context) => ({
    requests: 'Put a\nPut b\nPut c',
    failure: shouldFail(context) ? { message: context.fault?.name ?? 'wrong' } : undefined,
  });
  const nothing = { cases: [], similar: [], races: [], rules: [], tierOf: () => 0 };
  const defaults = { suite: undefined, selection: { ...nothing, ...selection } };
  return searchSuite({ command }, { ...defaults, ...options });
}

export function createProtocol(
  kinds: readonly string[],
  overrides?: Partial<FaultSelection>,
): Protocol {
  const protocol = etcdProtocol({ canLoseLeader: true });
  const isWanted = ({ kind }: RequestFault): boolean => kinds.includes(kind);
  return {
    ...protocol,
    choose(baselines, vocabulary) {
      const selection = protocol.choose(baselines, vocabulary);
      const cases = selection.cases.filter(isWanted);
      return { ...selection, cases, similar: selection.similar.filter(isWanted), ...overrides };
    },
  };
}

/**
 * Builds the run that `behavior` describes. The test result is written to the output as one line of
 * JSON, which the simulated runner parses.
 */
export function simulateRun(behavior: Behavior, options: RunOptions): TestRun {
  const { failure: fault, vocabulary } = options;
  const failure = behavior.failure && { kind: 'assertion', message: 'wrong', ...behavior.failure };
  const result = { status: failure ? 'failed' : 'passed', failure, ...behavior.result };
  const run = parseRun(behavior.requests, {}, vocabulary);
  const index = run.seen.findIndex(
    ({ name, count }) => name === fault?.name && count === fault.count,
  );
  const endsAtFault = index !== -1 && behavior.failure === injectedError;
  const requests = run.seen
    .map((request, i) => (i === index && fault ? { ...request, failure: fault.kind } : request))
    .slice(0, endsAtFault ? index + 1 : undefined);
  return {
    ...run,
    failure: fault,
    seen: requests,
    output: [{ at: 0, text: JSON.stringify(result) }],
    code: failure ? 1 : 0,
    lengthMs: 1,
    ...behavior.overrides,
  };
}

function createRunner(ids: readonly string[]): Runner {
  const tests = new Map<string, Test>();
  const getTest = (id: string): Test => {
    const test = tests.get(id) ?? {
      id,
      group: id.split('.')[0]!,
      parent: id.includes('>') ? getTest(id.split('>')[0]!) : undefined,
      start: () => ({
        invocation: { words: [id] },
        read: ({ lines }) => ({
          ...(JSON.parse(lines[0]!) as TestResult),
          subtests: ids.filter((other) => other.startsWith(`${id}/`)).map(getTest),
        }),
      }),
    };
    tests.set(id, test);
    return test;
  };
  const listed = ids
    .filter((id) => !id.includes('/') && !ids.some((other) => other.startsWith(`${id}>`)))
    .map(getTest);
  return { name: 'simulated', recognizes: () => true, list: () => Promise.resolve(listed) };
}
