// Whole searches of played suites: a test is a function from its fault to its requests and its result.
import { once } from 'node:events';
import type { RequestFault, RecordedRequest } from '@corral/witness';
import { etcdProtocol, runSearch } from '../../src/index.js';
import type { Findings, RunOptions, TestEnvironment } from '../../src/index.js';
import type { Runner, Test, TestFailure, TestResult } from '../../src/runners/runner.js';
import { formatFaultId } from '../../src/runs/fault-id.js';
import type { SearchOptions } from '../../src/whole-search.js';
import { runOf } from './runs.js';

export type Play = {
  /** As `runOf` takes them. The fault hits the request that it names, and those after it are left out if the test fails. */
  readonly requests: string;
  readonly failure?: Partial<TestFailure> | undefined;
  readonly result?: Partial<TestResult>;
  /** It goes on until the search ends it. */
  readonly waits?: boolean;
  readonly lengthMs?: number;
  readonly hasOwnServer?: boolean;
};

/** `run` counts the runs of this test from 1; `others` are the runs that are under way beside it. */
export type PlayedTest = (
  fault: RequestFault | undefined,
  run: number,
  others: () => number,
) => Play;

export const injected = { kind: 'error', message: '14 UNAVAILABLE: read ECONNRESET' } as const;

/** Survives every fault. */
export const robust =
  (requests: string): PlayedTest =>
  () => ({ requests });

/** Fails with the injected error at every fault. */
export const passingUp =
  (requests: string): PlayedTest =>
  (fault) => ({ requests, failure: fault && injected });

export type Played = {
  readonly found: Findings;
  /** `TEST` for a baseline run, else `TEST: FAULT`. */
  readonly runs: readonly string[];
  readonly said: string;
  /** How many runs were under way at once, at most. */
  readonly width: number;
};

/** Of the kinds that etcd's protocol plans, only `kinds` are tried. */
export async function searchPlayed(
  tests: Readonly<Record<string, PlayedTest>>,
  {
    kinds = ['answer-lost'],
    test,
    ...wishes
  }: Partial<SearchOptions> & { kinds?: readonly string[]; test?: string } = {},
): Promise<Played> {
  const runs: string[] = [];
  const counts = new Map<string, number>();
  const underWay = { now: 0, most: 0 };
  let said = '';
  const run: TestEnvironment['run'] = async (options) => {
    const [id = ''] = options.invocation?.words ?? [];
    runs.push(options.failure === undefined ? id : `${id}: ${formatFaultId(options.failure)}`);
    counts.set(id, (counts.get(id) ?? 0) + 1);
    underWay.most = Math.max(underWay.most, (underWay.now += 1));
    const count = counts.get(id) ?? 0;
    // Runs of other jobs begin meanwhile.
    await new Promise((resolve) => setImmediate(resolve));
    const play = tests[id]!(options.failure, count, () => underWay.now - 1);
    if (play.waits === true && !options.signal?.aborted) await once(options.signal!, 'abort');
    await new Promise((resolve) => setImmediate(resolve));
    underWay.now -= 1;
    return ranOf(play, options);
  };
  const protocol = etcdProtocol({ canLoseLeader: true });
  const isWanted = ({ kind }: RequestFault): boolean => kinds.includes(kind);
  const found = await runSearch({
    protocol: {
      ...protocol,
      choose(plain, vocabulary) {
        const { cases, similar, ...rest } = protocol.choose(plain, vocabulary);
        return { cases: cases.filter(isWanted), similar: similar.filter(isWanted), ...rest };
      },
    },
    open: () => Promise.resolve({ run }),
    suite: { command: ['played'], cwd: '/', env: {}, runner: runnerOf(Object.keys(tests)), test },
    jobs: 1,
    only: [],
    timeMs: Infinity,
    limitMs: undefined,
    kill: undefined,
    accepted: new Set(),
    signal: new AbortController().signal,
    say: (text) => void (said += text),
    ...wishes,
  });
  return { found, runs, said, width: underWay.most };
}

/** `a/b` is a subtest of `a`, `a>b` is listed in its place, and `x.b` is in the group `x`. */
function runnerOf(ids: readonly string[]): Runner {
  const parents = new Map<string, Test>();
  const parentOf = (id: string): Test | undefined =>
    parents.set(id, parents.get(id) ?? testOf(id)).get(id);
  const testOf = (id: string): Test => ({
    id,
    group: id.split('.')[0] ?? '',
    parent: id.includes('>') ? parentOf(id.split('>')[0] ?? '') : undefined,
    start: () => ({
      invocation: { words: [id] },
      read: ({ lines }) => ({
        ...(JSON.parse(lines[0] ?? '') as TestResult),
        subtests: ids.filter((one) => one.startsWith(`${id}/`)).map(testOf),
      }),
    }),
  });
  const listed = ids
    .filter((id) => !id.includes('/') && !ids.some((one) => one.startsWith(`${id}>`)))
    .map(testOf);
  return { name: 'played', recognizes: () => true, list: () => Promise.resolve(listed) };
}

function ranOf(play: Play, { failure: fault, vocabulary }: RunOptions) {
  const failure = play.failure && { kind: 'assertion', message: 'wrong', ...play.failure };
  const result = { status: failure ? 'failed' : 'passed', failure, ...play.result };
  const run = runOf(play.requests, {}, vocabulary);
  const at = run.seen.findIndex(({ name, count }) => name === fault?.name && count === fault.count);
  const isCut = at !== -1 && play.failure === injected;
  const seen = run.seen
    .map((one, i): RecordedRequest => (i === at && fault ? { ...one, failure: fault.kind } : one))
    .slice(0, isCut ? at + 1 : undefined);
  const output = [{ at: 0, text: JSON.stringify(result) }];
  return {
    ...run,
    failure: fault,
    seen,
    output,
    code: failure ? 1 : 0,
    hasOwnServer: play.hasOwnServer ?? false,
    lengthMs: play.lengthMs ?? 1,
  };
}
