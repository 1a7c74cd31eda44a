// Searches of played suites: their order, the tests that they set aside, jobs, shards and time.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  toReportObject,
  renderFindings,
  getVerdict,
  withAccepted,
  writeJunit,
} from '../src/index.js';
import type { Findings, TestEnvironment } from '../src/index.js';
import { injected, passingUp, robust, searchPlayed } from './support/played.js';
import type { PlayedTest } from './support/played.js';
import { pageOf, runOf } from './support/runs.js';

const faultsIn = (runs: readonly string[]) => runs.filter((run) => run.includes('='));
const asideIn = ({ coverage }: Findings) =>
  coverage?.setAside.map(({ shown, reason }) => `${shown.test} ${reason}`);

/** Retries a lost response, and takes its own write for another's. */
const lock: PlayedTest = (fault) =>
  fault === undefined
    ? { requests: 'Txn lock -> condition held' }
    : {
        requests: 'Txn lock -> condition held\nTxn lock -> condition did not hold',
        failure: { message: 'no lock', file: 'lock.js', line: 7 },
      };

function junitOf(found: Findings): string {
  const directory = mkdtempSync(join(tmpdir(), 'corral-try-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeJunit(join(directory, 'junit.xml'), found, ['played']);
  return readFileSync(join(directory, 'junit.xml'), 'utf8');
}

describe('the order', () => {
  it('is a fault for every test before a second for any, writes before reads, and the shared clean-up once and last', async () => {
    const test = (key: string) => robust(`Delete all\nGet ${key}\nPut ${key}`);

    const { runs } = await searchPlayed({
      a: test('a'),
      b: test('b'),
      c: test('c'),
      idle: robust('Delete all'),
    });

    expect(faultsIn(runs).map((run) => run.replace('#1=answer-lost', ''))).toEqual([
      'a: Put a',
      'b: Put b',
      'c: Put c',
      'a: Get a',
      'b: Get b',
      'c: Get c',
      'idle: Delete all',
    ]);
  });

  it('visits every group before it returns to one', async () => {
    const { runs } = await searchPlayed({
      'x.1': robust('Put a'),
      'x.2': robust('Put b'),
      'y.1': robust('Put c'),
    });

    expect([...new Set(runs)].slice(0, 3)).toEqual(['x.1', 'y.1', 'x.2']);
  });

  it('tries a request in each test that sends it', async () => {
    const { found } = await searchPlayed({
      a: robust('Txn lock'),
      b: robust('Txn lock'),
      c: robust('Txn lock'),
      d: lock,
    });

    expect(found.findings.map(({ outcome }) => outcome.shown.test)).toEqual(['d']);
  });

  it('tries a conditional write in each test, also where they all begin with it', async () => {
    const test =
      (key: string, isBuggy = false): PlayedTest =>
      (fault) => {
        const isHit = isBuggy && fault?.name.startsWith('Txn') === true;
        const retry = isHit ? 'Txn lock if free -> condition did not hold\n' : '';
        return {
          requests: `Txn lock if free -> condition held\n${retry}Put ${key}`,
          failure: isHit ? {} : undefined,
        };
      };

    const { found } = await searchPlayed({
      a: test('a'),
      b: test('b'),
      c: test('c'),
      d: test('d', true),
    });

    expect(found.findings.map(({ outcome }) => outcome.shown.test)).toEqual(['d']);
  });

  it('searches the parent of a subtest that needs its siblings', async () => {
    const alone: PlayedTest = () => ({ requests: '', failure: {} });

    const { found } = await searchPlayed({ a: lock, 'a/create': robust('Put x'), 'a/lock': alone });

    expect(found.findings.map(({ outcome }) => outcome.shown.test)).toEqual(['a']);
  });

  it('leaves the other tests of an ordered group to their parent when two fail alone', async () => {
    const alone: PlayedTest = () => ({ requests: '', failure: {} });

    const { runs } = await searchPlayed({ a: lock, 'a>1': alone, 'a>2': alone, 'a>3': alone });

    expect(runs).toEqual(expect.arrayContaining(['a>2', 'a']));
    expect(runs).not.toContain('a>3');
  });

  it('takes subtests in place of their test', async () => {
    const tests = { a: robust('Put x\nPut y'), 'a/x': robust('Put x'), 'a/y': robust('Put y') };

    expect(faultsIn((await searchPlayed(tests)).runs)).toEqual([
      'a/x: Put x#1=answer-lost',
      'a/y: Put y#1=answer-lost',
    ]);
    expect(faultsIn((await searchPlayed(tests, { test: 'a/y' })).runs)).toEqual([
      'a/y: Put y#1=answer-lost',
    ]);
    await expect(searchPlayed(tests, { test: 'a/z' })).rejects.toThrow('no such test');
  });
});

describe('a slow test', () => {
  const slow =
    (key: (run: number) => string): PlayedTest =>
    (_, run) => ({ requests: `Put ${key(run)}`, lengthMs: 30_000 });

  it('gets its first fault after one baseline run, also with a UUID in its key', async () => {
    const { runs } = await searchPlayed({
      a: slow((run) => `jobs/0000000${run}-aaaa-4bbb-8ccc-123456789abc`),
    });

    expect(runs).toEqual(['a', 'a: Put jobs/*#1=answer-lost']);
  });

  it('learns from a missed fault that another key is random', async () => {
    const { found, runs } = await searchPlayed({ a: slow((run) => `jobs/${'xyz'[run - 1]}`) });

    expect(runs).toEqual(['a', 'a: Put jobs/x#1=answer-lost', 'a: Put jobs/*#1=answer-lost']);
    expect([found.survived.length, found.missed.length]).toEqual([1, 0]);
  });

  it('has faults that --only finds again, although that makes more baseline runs', async () => {
    const tests = { a: slow(() => 'jobs/constant1') };
    const [{ failure }] = (await searchPlayed(tests)).found.survived as [Findings['survived'][0]];

    const { found } = await searchPlayed(tests, { only: [failure], test: 'a' });

    expect([failure.name, found.survived.length]).toEqual(['Put jobs/*', 1]);
  });
});

it('sets aside the tests that cannot be judged, says why, and searches the others', async () => {
  const { found } = await searchPlayed({
    red: () => ({ requests: 'Put a', failure: { message: 'always wrong' } }),
    flaky: (_, run) => ({ requests: 'Put b', failure: run === 2 ? {} : undefined }),
    retried: (fault) => ({ requests: 'Put c', result: { isRetried: fault !== undefined } }),
    skipped: () => ({ requests: '', result: { status: 'skipped' } }),
    lock,
  });

  expect(asideIn(found)).toEqual([
    'red fails-alone',
    'flaky flaky',
    'retried retried',
    'skipped skipped',
  ]);
  expect([getVerdict(found), found.survived]).toEqual(['broken', []]);
  expect(renderFindings(found, ['played'])).toContain(
    '    red fails without a fault: it is broken, or depends on other tests (always wrong)\n',
  );
});

it('sets aside a test that turns out to be flaky while a failure is repeated', async () => {
  const late: PlayedTest = (fault, run) => ({
    requests: 'Put a',
    failure: fault || run > 4 ? {} : undefined,
  });

  const { found } = await searchPlayed({ late, b: robust('Put b') });

  expect([asideIn(found), found.findings]).toEqual([['late flaky'], []]);
});

it('keeps a failure that the retries of a runner did not hide', async () => {
  const retried: PlayedTest = (...given) => ({
    ...lock(...given),
    result: { isRetried: given[0] !== undefined },
  });

  expect(getVerdict((await searchPlayed({ retried })).found)).toBe('broken');
});

it('ranks a fault by its first failure, whatever its repeats show', async () => {
  const wavering: PlayedTest = (fault, run, others) =>
    fault && run > 5 ? passingUp('Txn lock')(fault, run, others) : lock(fault, run, others);

  expect(getVerdict((await searchPlayed({ wavering })).found)).toBe('broken');
});

it('is no success where most tests were set aside', async () => {
  const red: PlayedTest = () => ({ requests: 'Put a', failure: {} });

  const { found } = await searchPlayed({ x: red, y: red, a: robust('Put a\nPut b\nPut c') });

  expect(getVerdict(found)).toBe('untested');
});

it('shows why a run died before its fault', async () => {
  const dying: PlayedTest = (fault) =>
    fault
      ? { requests: '', failure: { message: 'address already in use' } }
      : { requests: 'Put a' };

  const { found } = await searchPlayed({ dying });

  expect(getVerdict(found)).toBe('untested');
  for (const form of [
    renderFindings(found, ['played']),
    JSON.stringify(toReportObject(found, [])),
    junitOf(found),
    pageOf(found),
  ]) {
    expect(form).toContain('the test failed before the fault: address already in use');
  }
});

describe('the three ranks', () => {
  const puzzling: PlayedTest = (fault) => ({
    requests: 'Put b',
    failure: fault && { message: 'odd' },
  });

  it('an error that was passed up takes one run, and is no finding and not survived', async () => {
    const { found, runs } = await searchPlayed({ a: passingUp('Put a') });

    expect(faultsIn(runs)).toHaveLength(1);
    expect(toReportObject(found, [])).toMatchObject({
      verdict: 'passed-up',
      survived: [],
      findings: [],
      passedUp: [{ test: 'a' }],
    });
    expect(renderFindings(found, ['played'])).toMatch(
      /^No findings with the fault: 0 survived, 1 propagated.*add --strict/s,
    );
    expect(junitOf(found)).toContain(
      `<skipped message="error propagated to the test: ${injected.message}"/>`,
    );
  });

  it.each([{ isStrict: true }, { only: [{ name: 'Put a', count: 1, kind: 'refused' } as const] }])(
    'it is a finding with %j',
    async (wishes) => {
      expect(getVerdict((await searchPlayed({ a: passingUp('Put a') }, wishes)).found)).toBe(
        'broken',
      );
    },
  );

  it('a run to review gives no verdict until it is accepted', async () => {
    const { found } = await searchPlayed({ a: passingUp('Put a'), puzzling });

    expect([getVerdict(found), getVerdict(withAccepted(found))]).toEqual(['untested', 'passed-up']);
    const again = "corral try --test puzzling --only 'Put b#1=answer-lost' -- played";
    expect(renderFindings(found, ['played'])).toContain(again);
    expect(toReportObject(found, ['played'])).toMatchObject({
      toReview: [{ evidence: 'unexplained', again }],
    });
    expect(junitOf(found)).toContain('<error message="To review: odd">');
    expect(pageOf(found)).toMatch(/To review.*puzzling: Put b#1=answer-lost.*odd/s);
  });

  it('a finding has its test, assertion and evidence in every form', async () => {
    const { found } = await searchPlayed({ a: passingUp('Put a'), locking: lock });

    for (const form of [renderFindings(found, ['played']), junitOf(found), pageOf(found)]) {
      for (const part of ['locking', 'no lock', 'lock.js:7', 'mistook its own write'])
        expect(form).toContain(part);
    }
    expect(toReportObject(found, [])).toMatchObject({
      findings: [
        {
          test: 'locking',
          evidence: 'own-write',
          failed: 3,
          assertion: { message: 'no lock', file: 'lock.js', line: 7 },
        },
      ],
    });
  });

  it('the one request at which an application gives up becomes a finding when it has survived the others', async () => {
    const retrying =
      (request: string): PlayedTest =>
      (fault) => ({ requests: fault ? `${request}\n${request}` : request });

    const { found } = await searchPlayed({
      a: passingUp('Put a'),
      b: retrying('Put b'),
      c: retrying('Put c'),
    });

    expect(found.findings).toMatchObject([{ givesUp: true, outcome: { failed: 3 } }]);
  });
});

describe('jobs', () => {
  const many = (test: (key: string) => PlayedTest) =>
    Object.fromEntries('abcdef'.split('').map((key) => [key, test(key)]));
  const withPort =
    (key: string): PlayedTest =>
    (_, __, others) =>
      others() > 0
        ? { requests: '', failure: { message: 'address already in use' } }
        : { requests: `Put ${key}` };

  it('run side by side, and each fault once', async () => {
    const { found, width } = await searchPlayed(
      many((key) => robust(`Put ${key}\nGet ${key}`)),
      { jobs: 4 },
    );

    expect([width, found.survived.length, found.untried]).toEqual([4, 12, []]);
  });

  it('stay one where the tests fail beside each other', async () => {
    const { found, said } = await searchPlayed(many(withPort), { jobs: 4 });

    expect(said).toMatch(
      /one job at a time: a fails when it runs in parallel with itself\n +address already in use/,
    );
    expect([found.survived.length, found.missed, asideIn(found)]).toEqual([6, [], []]);
  });

  it('leave a later test alone that does', async () => {
    const tests = { ...many((key) => robust(`Put ${key}`)), x: withPort('x'), y: withPort('y') };

    const { found, said } = await searchPlayed(tests, { jobs: 4 });

    expect(said).toContain('fails when other tests run in parallel, so it runs serially');
    expect([found.survived.length, found.missed, asideIn(found)]).toEqual([8, [], []]);
  });

  it('stay one where the tests start servers of their own', async () => {
    const tests = many((key) => () => ({ requests: `Put ${key}`, hasOwnServer: true }));

    const { found, width } = await searchPlayed(tests, { jobs: 4 });

    expect([width, found.survived.length]).toEqual([1, 6]);
  });

  it('go on when the cluster of one breaks down', async () => {
    let broken = false;
    const breaking: PlayedTest = (fault) => {
      if (fault === undefined || broken) return { requests: 'Put z' };
      broken = true;
      throw new Error('no leader within 60 s');
    };

    const { found } = await searchPlayed(
      { ...many((key) => robust(`Put ${key}`)), breaking },
      { jobs: 2 },
    );

    expect([found.problems.length, found.survived.length, getVerdict(found)]).toEqual([
      1,
      7,
      'untested',
    ]);
  });
});

it.each([
  ['tests', Object.fromEntries('abcdefg'.split('').map((key) => [key, robust(`Put ${key}`)]))],
  [
    'the faults of one test',
    {
      a: robust(
        'abcdefghijkl'
          .split('')
          .map((key) => `Put ${key}`)
          .join('\n'),
      ),
    },
  ],
])('shards split %s, and leave nothing out', async (_, tests) => {
  const whole = faultsIn((await searchPlayed(tests)).runs);
  const shards = [1, 2, 3].map((index) => searchPlayed(tests, { shard: { index, count: 3 } }));

  const parts = (await Promise.all(shards)).map(({ runs }) => faultsIn(runs));

  expect(parts.flat().sort()).toEqual(whole.toSorted());
  expect(parts.every(({ length }) => length > 0)).toBe(true);
});

describe('the time', () => {
  const waiting: PlayedTest = () => ({ requests: 'Put a', waits: true });

  it('ends a baseline run, and the report says what is needed', async () => {
    const { found, runs } = await searchPlayed({ waiting }, { timeMs: 50 });

    expect(runs.length).toBeLessThan(2);
    expect(renderFindings(found, ['played'])).toMatch(
      /^No fault was tried: time ran out.*A single run takes longer than .* Raise --time/s,
    );
    expect(getVerdict(found)).toBe('untested');
  });

  it('leaves an account of the tests that it did not reach, which count as unknown', async () => {
    const off = new AbortController();
    const cut: PlayedTest = () => {
      off.abort();
      return { requests: 'Put z' };
    };
    const rest = Object.fromEntries('uvwx'.split('').map((key) => [key, robust(`Put ${key}`)]));

    const { found } = await searchPlayed(
      { a: robust('Put a'), b: robust('Put b'), c: robust('Put c'), cut, ...rest },
      { signal: off.signal },
    );

    expect(renderFindings(found, ['played'])).toMatch(
      /^Not enough coverage: no findings, but 5 tests could not be checked\n.*injected into 3 of 8 tests; 5 not run \(interrupted\)\.\nThe search was interrupted before it finished\.\n$/s,
    );
    const late = { ...found, coverage: { ...found.coverage!, isInterrupted: false } };
    expect(renderFindings(late, ['played'])).toMatch(
      /5 not run \(out of time\)\.\nA complete search would take about .* Raise --time/,
    );
  });
});

describe('before any request has arrived', () => {
  type Setting = {
    readonly isFree?: boolean;
    /** Where the tests send their request; the one named `pure` sends none. */
    readonly asks?: 'at-port' | 'by-variable' | 'never';
    readonly waits?: boolean;
    readonly isNamed?: boolean;
    readonly isWhole?: boolean;
  };

  function searchOn({
    isFree = true,
    asks = 'at-port',
    waits = false,
    isNamed = false,
    isWhole = false,
  }: Setting) {
    const state = { hasPort: false, runs: [] as string[], requests: 0, onPort: () => {} };
    const stage: TestEnvironment = {
      usualPort: {
        number: 2379,
        isFree: () => Promise.resolve(isFree),
        take() {
          state.hasPort = isFree && !isNamed;
          state.onPort();
          return Promise.resolve(state.hasPort);
        },
        releaseIfUnused: () => asks !== 'at-port',
      },
      requestsSoFar: () => state.requests,
      async run({ failure, invocation }) {
        const [test = 'whole'] = invocation?.words ?? [];
        state.runs.push(test);
        if (waits && !state.hasPort) await new Promise<void>((resolve) => (state.onPort = resolve));
        const sends =
          test !== 'pure' && (asks === 'at-port' ? state.hasPort : asks === 'by-variable');
        const run = runOf(sends ? `Put a${failure ? ` !${failure.kind}` : ''}` : '', { failure });
        state.requests = run.seen.length;
        return { ...run, output: [{ at: 0, text: '{"status":"passed"}' }] };
      },
    };
    const tests = { pure: robust(''), a: robust(''), b: robust(''), c: robust(''), d: robust('') };
    const wishes = { open: () => Promise.resolve(stage), jobs: 4, silenceMs: waits ? 1 : Infinity };
    return {
      state,
      searched: searchPlayed(tests, { ...wishes, ...(isWhole && { suite: undefined }) }),
    };
  }

  it.each<Setting>([{}, { isWhole: true }, { waits: true }])(
    'a search takes the usual port, for one job: %j',
    async (setting) => {
      const { found, said } = await searchOn(setting).searched;

      expect(said).toContain('now also listens on localhost:2379');
      expect(said).not.toContain('in parallel');
      expect(getVerdict(found)).toBe('survived');
    },
  );

  it('it gives the port up for more jobs where only the first test was silent', async () => {
    expect((await searchOn({ asks: 'by-variable' }).searched).said).toContain('jobs in parallel');
  });

  it.each<Setting>([{}, { isWhole: true }, { isNamed: true }])(
    'it stops after one run when somebody else has that port: %j',
    async (setting) => {
      const { state, searched } = searchOn({ ...setting, isFree: false });

      await expect(searched).rejects.toThrow(/port 2379 is in use.*embedded etcd/s);
      expect(state.runs).toEqual(['whole']);
    },
  );

  it('but goes on where the tests reach the cluster in that run', async () => {
    const { found } = await searchOn({ isFree: false, asks: 'by-variable' }).searched;

    expect(getVerdict(found)).toBe('survived');
  });

  it('it names the options when that port does not help', async () => {
    await expect(searchOn({ asks: 'never' }).searched).rejects.toMatchObject({
      message: expect.stringContaining(
        'no request reached the cluster, and the tests passed',
      ) as string,
      remedies: ['--port', '--env', '--kubernetes'].map(
        (flag) => expect.stringContaining(flag) as string,
      ),
    });
  });
});
