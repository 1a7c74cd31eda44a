// Tests how the results of individual faults are grouped for the report, and which overall verdict
// they produce.
import type { RequestFaultKind } from '@corral/fault-proxy';
import { describe, expect, it } from 'vitest';
import type { Category, Classification, ClassifiedOutcome } from '../../src/classifier/outcome.js';
import { encodeEntry, toAcceptedFault } from '../../src/findings/accepted-entries.js';
import { withAccepted } from '../../src/findings/accepted.js';
import { haveSameCause, haveSameSuspectedCause } from '../../src/findings/causes.js';
import { collectFindings, listOutcomes } from '../../src/findings/findings.js';
import type { Coverage, Finding, Findings } from '../../src/findings/findings.js';
import { explainVerdict, getVerdict } from '../../src/findings/verdict.js';
import type { TestRun } from '../../src/runs/test-run.js';
import type { Exclusion } from '../../src/state/test-state.js';
import { createFindings, createOutcome, parseRun } from '../support/runs.js';
import { searchSuite, surviving } from '../support/simulated-search.js';

function createFailureAt(
  key: string,
  test: string,
  line: number,
  classification?: Partial<Classification>,
): ClassifiedOutcome {
  const failure = { kind: 'assertion', message: `lost ${key}`, file: 'a_test.go', line } as const;
  const run = parseRun(`${key} !refused`, { test, result: { status: 'failed', failure } });
  return createOutcome(run, classification);
}

/** Adds the lines of the application that sent the faulted request, innermost first. */
function sentFrom(outcome: ClassifiedOutcome, ...lines: number[]): ClassifiedOutcome {
  const caller = { frames: lines.map((line) => ({ file: 'app.go', line })) };
  const seen = outcome.shown.seen.map((request) => ({ ...request, caller }));
  return { ...outcome, shown: { ...outcome.shown, seen } };
}

function createFailureWithOutput(request: string, ...lines: string[]): ClassifiedOutcome {
  return createOutcome(parseRun(request, { output: lines.map((text) => ({ at: 0, text })) }));
}

function listGroups(findings: readonly Finding[]): readonly string[] {
  return findings.map((finding) =>
    listOutcomes(finding)
      .map(({ failure }) => failure.name)
      .join(''),
  );
}

const leakedLock = { evidence: 'leaked-lock', cause: 'leaked-lock locks/*' };
const unconfirmed = { verdict: 'unclear', failed: 1, tries: 1 } as const;

describe('the grouping of failures into findings', () => {
  it('merges failures of the same assertion in the same test', () => {
    const outcomes = [
      createFailureAt('a', 'A', 7),
      createFailureAt('b', 'A', 7),
      createFailureAt('c', 'A', 9),
      createFailureAt('d', 'B', 7),
    ];

    expect(listGroups(createFindings(outcomes).findings)).toEqual(['ab', 'c', 'd']);
  });

  it('merges failures that are linked by a shared cause or a shared assertion into one finding', () => {
    const { findings } = createFindings([
      createFailureAt('c', 'B', 9),
      createFailureAt('a', 'A', 7, leakedLock),
      createFailureAt('b', 'B', 9, leakedLock),
    ]);

    expect(listGroups(findings)).toEqual(['abc']);
    expect(findings[0]?.ranking.evidence).toBe('leaked-lock');
  });

  const hung = { ...leakedLock, evidence: 'hung' };

  it.each([
    ['in the same test', 'A'],
    ['in another test', 'B'],
  ])(
    'keeps a failure %s separate if its rule or its line of the application differs',
    (_, test) => {
      const first = sentFrom(createFailureAt('a', 'A', 7, leakedLock), 1, 8);
      const others = [
        sentFrom(createFailureAt('b', test, 7, hung), 1, 8),
        sentFrom(createFailureAt('c', test, 7, leakedLock), 2, 8),
        sentFrom(createFailureAt('d', test, 7, leakedLock), 1, 9),
        createFailureAt('e', test, 7, leakedLock),
      ];

      expect(listGroups(createFindings([first, ...others]).findings)).toEqual(['ade', 'b', 'c']);
      // The scheduler skips the runs that would confirm or decide a known cause.
      for (const isKnown of [haveSameCause, haveSameSuspectedCause])
        expect(others.map((other) => isKnown(first, other))).toEqual([false, false, true, true]);
    },
  );

  it('does not link two bugs through a failure whose rule or line is unknown', () => {
    const unexplained = { ...leakedLock, rank: 'to-review', evidence: 'unexplained' } as const;
    const { findings, toReview } = createFindings([
      createFailureAt('a', 'A', 7, leakedLock),
      sentFrom(createFailureAt('b', 'B', 7, leakedLock), 1),
      sentFrom(createFailureAt('c', 'C', 7, leakedLock), 2),
      createFailureAt('d', 'D', 7, unexplained),
      createFailureAt('e', 'D', 7, { ...unexplained, evidence: 'hung' }),
    ]);

    expect([listGroups(findings), listGroups(toReview)]).toEqual([['abd', 'c'], ['e']]);
  });

  it.each<[RequestFaultKind, readonly string[]]>([
    ['lease-expired', ['ab']],
    ['unavailable', ['ab']],
    ['leader-killed', ['ab']],
    ['refused', ['a', 'b']],
    ['answer-lost', ['a', 'b']],
  ])('groups the same crash after %s at two lines as %j', (kind, groups) => {
    const crashed = { evidence: 'crashed', cause: 'panic: nil map' };
    const outcomes = ['a', 'b'].map((name, i) =>
      sentFrom(createOutcome(parseRun(`${name} !${kind}`), crashed), i + 1),
    );

    expect(listGroups(createFindings(outcomes).findings)).toEqual(groups);
  });

  it("separates failures after an outage by the line of the rule's evidence", () => {
    const outcomes = [1, 1, 2].map((line, i) => {
      const run = parseRun(`${'abc'.charAt(i)} !unavailable`);
      const request = sentFrom(createFailureAt('x', 'A', 7), line).shown.seen[0]!;
      const proof = [{ request, label: 'failed' }];
      return sentFrom(createOutcome(run, { ...hung, proof }), 10 + i);
    });

    expect(listGroups(createFindings(outcomes).findings)).toEqual(['ab', 'c']);
  });

  it('reports a client that does not fail over once for all its lines', () => {
    const noFailover = { evidence: 'no-failover', cause: 'endpoints' };
    const { findings } = createFindings([
      sentFrom(createFailureAt('a', 'A', 7, noFailover), 1),
      sentFrom(createFailureAt('b', 'B', 7, noFailover), 2),
    ]);

    expect(listGroups(findings)).toEqual(['ab']);
  });

  it('treats a run to review as a duplicate of a finding with the same cause, but never the reverse', () => {
    const finding = createFailureAt('a', 'A', 7, leakedLock);
    const toReview = createFailureAt('b', 'A', 7, { ...leakedLock, rank: 'to-review' });

    expect(haveSameCause(finding, toReview)).toBe(true);
    expect(haveSameCause(toReview, finding)).toBe(false);
  });

  it('does not ask for a review of a run that has the same cause as an accepted finding', () => {
    const finding = createFailureAt('a', 'A', 7, leakedLock);
    const toReview = createFailureAt('b', 'B', 7, { ...leakedLock, rank: 'to-review' });
    const accepted = new Set([encodeEntry(toAcceptedFault(finding))]);

    expect(getVerdict(collectFindings([finding, toReview], accepted))).toBe('survived');
  });

  it("keeps failures separate when the command's output locates them at different lines", () => {
    const outcomes = [7, 9].map((line) =>
      createFailureWithOutput(
        'a !refused',
        '[FAILED] Timed out',
        `In [It] at: /a_test.go:${line} @ 12:00`,
      ),
    );

    expect(createFindings(outcomes).findings).toHaveLength(2);
  });

  it('merges failures without a source location when they print the same message', () => {
    const { findings } = createFindings([
      createFailureWithOutput('a !refused', 'Ann is lost'),
      createFailureWithOutput('b !refused', 'Ann is lost'),
      createFailureWithOutput('c !refused', 'Bob twice'),
    ]);

    expect(listGroups(findings)).toEqual(['ab', 'c']);
  });

  it('adds an unconfirmed failure to a confirmed finding with the same cause', () => {
    const result = createFindings([
      { ...createFailureAt('a', 'A', 7), ...unconfirmed },
      createFailureAt('b', 'A', 7),
    ]);

    expect(listGroups(result.findings)).toEqual(['ba']);
    expect(result).toMatchObject({ toReview: [], unclear: [] });
  });
});

describe('the list of runs that need a manual review', () => {
  it('includes an unconfirmed failure, with a message that names the matching rule', () => {
    const { findings, toReview } = createFindings([
      { ...createFailureAt('a', 'A', 7, leakedLock), ...unconfirmed },
    ]);

    expect(findings).toEqual([]);
    expect(toReview[0]?.ranking).toMatchObject({ rank: 'to-review', evidence: 'unconfirmed' });
    expect(toReview[0]?.ranking.said).toContain('leaked-lock');
  });

  it('includes a run that passed but looks suspicious, even if the test is flaky', () => {
    const run = parseRun('a !watch-ended');
    const counts = { ...unconfirmed, plainFailed: 2, shown: run };

    expect(
      createFindings([createOutcome(run, { rank: 'to-review' }, counts)]).toReview,
    ).toHaveLength(1);
  });

  it('lists the most specific rules first, and then the most frequent failures', () => {
    const review = (key: string, test: string, evidence: string): ClassifiedOutcome =>
      createFailureAt(key, test, 7, { rank: 'to-review', evidence });
    const { toReview } = createFindings([
      review('a', 'A', 'unexplained'),
      review('b', 'B', 'timed-out'),
      review('c', 'B', 'timed-out'),
      review('d', 'D', 'dead-watch'),
    ]);

    expect(listGroups(toReview)).toEqual(['d', 'bc', 'a']);
  });
});

describe('the overall verdict of a fault search', () => {
  const classify = (rank: Category): ClassifiedOutcome =>
    createOutcome(parseRun('a !refused'), { rank });
  const survived = classify('survived');
  const fault = survived.failure;

  it.each<[Category, string, string]>([
    ['survived', 'survived', 'Your application survived the fault'],
    ['undecided', 'untested', 'No result: no run with a fault could be decided'],
    [
      'expected',
      'passed-up',
      'No findings with the fault: 0 survived, 1 failed a test as expected',
    ],
    ['passed-up', 'passed-up', 'No findings with the fault: 0 survived, 1 propagated to the tests'],
    ['skipped', 'untested', 'No result: the test skipped itself after the fault'],
    ['to-review', 'untested', 'No findings, but 1 run to review'],
    ['finding', 'broken', '1 finding, caused by 1 of 1 fault'],
  ])('maps a single run of the category %s to the verdict %s', (category, verdict, headline) => {
    expect(explainVerdict(createFindings([classify(category)]))).toEqual({ verdict, headline });
  });

  it('is "untested" when one of the faults from --only was never injected', async () => {
    const only = ['Put a', 'Put b'].map((name) => ({ name, count: 1, kind: 'refused' }) as const);

    const { result } = await searchSuite({ a: surviving('Put a') }, { only });

    expect(explainVerdict(result)).toEqual({
      verdict: 'untested',
      headline: 'No findings, but no result for Put b#1=refused',
    });
  });

  it('is "untested" when most runs are undecided', () => {
    const undecided = classify('undecided');

    expect(getVerdict(createFindings([survived, undecided]))).toBe('survived');
    expect(explainVerdict(createFindings([survived, undecided, undecided]))).toEqual({
      verdict: 'untested',
      headline: 'Not enough coverage: no findings, but only 1 of 3 faults produced a result',
    });
  });

  it('is "untested" when most faults produced no result, or when the tests fail without a fault', () => {
    expect(getVerdict(createFindings([survived], { untried: [fault] }))).toBe('survived');
    expect(getVerdict(createFindings([survived], { untried: [fault, fault] }))).toBe('untested');
    expect(getVerdict(createFindings([]))).toBe('untested');
    expect(getVerdict(createFindings([survived], { failsAlone: true }))).toBe('untested');
  });

  it('counts a test toward the coverage when its faults were skipped as redundant', () => {
    const counts = { tests: 4, faulted: 1, idle: 0, spentMs: 1, completeMs: 1 };
    const coverage: Coverage = {
      runner: 'go',
      isShard: false,
      ...counts,
      unrun: ['A', 'B'],
      setAside: [],
    };
    const getVerdictFor = (redundant: number): string =>
      getVerdict(
        createFindings([survived], {
          redundant: [fault, fault],
          coverage: { ...coverage, redundant },
        }),
      );

    expect([getVerdictFor(0), getVerdictFor(1)]).toEqual(['untested', 'survived']);
  });
});

describe('the headline of a fault search', () => {
  const create = (rank: Category, trace = 'a !refused'): ClassifiedOutcome =>
    createOutcome(parseRun(trace), { rank });
  const survived = create('survived');
  const fault = survived.failure;
  const missed = create('missed', '');
  const inconclusive = { ...create('finding'), ...unconfirmed, plainFailed: 4 };
  const kubernetesRequest = createOutcome(parseRun('a !refused', { protocol: 'kubernetes' }), {
    rank: 'test-request',
  });
  const exclude = (...reasons: Exclusion['reason'][]): readonly Exclusion[] =>
    reasons.map((reason) => ({ reason, shown: parseRun('') }));
  const cover = (fields: Partial<Coverage>): Partial<Findings> => {
    const counts = { tests: 2, faulted: 1, idle: 0, spentMs: 1, completeMs: 1 };
    return {
      coverage: { runner: 'go', isShard: false, unrun: [], setAside: [], ...counts, ...fields },
    };
  };
  const miss = (overrides: Partial<TestRun>): ClassifiedOutcome => ({
    ...missed,
    shown: parseRun('', { failure: fault, ...overrides }),
  });
  const withProblem = (problem: string): ClassifiedOutcome =>
    miss({ seen: parseRun('a').seen.map((request) => ({ ...request, problem })) });
  type Case = [
    headline: string,
    outcomes: readonly ClassifiedOutcome[],
    details?: Partial<Findings>,
  ];

  it.each<Case>([
    [
      'No result: the search was aborted: no leader',
      [survived],
      { problems: [new Error('no leader')] },
    ],
    [
      'No findings, but 1 run to review, caused by 2 faults',
      [create('to-review'), create('to-review')],
    ],
    [
      'Your tests are flaky, and reordering their requests did not reveal the cause',
      [survived],
      { failsAlone: true },
    ],
    [
      'Not enough coverage: no findings, but only 1 of 3 faults produced a result',
      [survived, missed, create('unattributed')],
    ],
    [
      'Not enough coverage: no findings, but only 1 of 3 faults produced a result',
      [survived, create('skipped'), inconclusive],
    ],
    [
      'Not enough coverage: no findings, but only 1 of 3 faults produced a result',
      [survived, kubernetesRequest],
      { ofTest: [fault] },
    ],
    [
      'Not enough coverage: no findings, but 1 test could not be checked',
      [survived],
      cover({ faulted: 0, unrun: ['A'] }),
    ],
    [
      'Not enough coverage: no findings, but only 1 of 2 faults produced a result, and 2 tests could not be checked',
      [survived, missed],
      cover({ unrun: ['A'], setAside: exclude('flaky', 'skipped', 'racy') }),
    ],
    ['All runs with a fault were inconclusive', [inconclusive]],
    [
      'Corral could not confirm that any fault hit a request from the application',
      [create('test-request')],
    ],
    [
      'Corral could not confirm that any fault hit a request from the operator',
      [create('unattributed')],
    ],
    ['No fault was tried', []],
    ['No fault was tried', [], cover({ unrun: ['A'] })],
    ['No fault was tried', [], cover({})],
    [
      'No fault was tried: --time ran out before the first run finished',
      [],
      cover({ unrun: ['A', 'B'] }),
    ],
    [
      'No fault was tried: the search was interrupted before the first run finished',
      [],
      cover({ unrun: ['A', 'B'], isInterrupted: true }),
    ],
    ['No fault was injected: x; y', ['x', 'y', 'x'].map(withProblem)],
    ['No fault was injected: the tests failed first', [miss({ code: 1 })]],
    ['Your application did not send the request, so no fault was injected', [miss({})]],
    [
      'Your application did not send the requests, so no fault was injected',
      [miss({ code: 1 }), withProblem('x')],
    ],
    // A shard is only empty if it has checked all of its tests.
    ['No fault was tried', [], cover({ isShard: true, isInterrupted: true })],
    ['No fault was tried', [], cover({ isShard: true, unrun: ['A'] })],
    ['No fault was tried', [], cover({ isShard: true, setAside: exclude('skipped', 'flaky') })],
    ['No fault was tried', [], { ...cover({ isShard: true }), untried: [fault] }],
    ['No fault was tried', [], { ...cover({ isShard: true }), similar: [fault] }],
    [
      'No result: the search was aborted: x',
      [],
      { ...cover({ isShard: true }), problems: [new Error('x')] },
    ],
  ])('is "%s" for a search without enough results (%#)', (headline, outcomes, details) => {
    expect(explainVerdict(createFindings(outcomes, details))).toEqual({
      verdict: 'untested',
      headline,
    });
  });

  const raceWithoutRival = { ...missed, failure: { ...fault, kind: 'overtaken' } } as const;

  it.each<Case>([
    ['Your application survived all 2 faults', [survived, survived]],
    [
      'Your application survived the fault',
      [survived],
      cover({ setAside: exclude('skipped', 'racy') }),
    ],
    ['Your application survived the 1 fault that was tried', [survived], cover({ unrun: ['A'] })],
    [
      'Your application survived the 2 faults that were tried (out of 5)',
      [survived, survived],
      { untried: [fault], similar: [fault], redundant: [fault] },
    ],
    [
      'No findings with all 4 faults: 2 survived, 1 undecided, 1 without a result',
      [survived, survived, create('undecided'), missed],
    ],
    [
      'No findings with all 4 faults: 1 survived, 3 without a result',
      [survived, missed, raceWithoutRival, raceWithoutRival],
    ],
    [
      'No findings with the 2 faults that were tried (out of 3): 1 survived, 1 without a result',
      [survived, create('test-request')],
      { ofTest: [fault] },
    ],
  ])('is "%s" for a search without findings', (headline, outcomes, details) => {
    expect(explainVerdict(createFindings(outcomes, details))).toEqual({
      verdict: 'survived',
      headline,
    });
  });

  it.each([
    [1, 'survived'],
    [2, 'untested'],
  ])(
    "does not count faults on the test's own etcd requests as a gap, next to %i untried",
    (length, verdict) => {
      const untried = Array.from({ length }, () => fault);
      const result = createFindings([survived, create('test-request')], {
        untried,
        ofTest: [fault],
      });

      expect(getVerdict(result)).toBe(verdict);
    },
  );

  it('says that a shard is empty if it has no fault to try', () => {
    const result = createFindings([], cover({ isShard: true, setAside: exclude('skipped') }));

    expect(explainVerdict(result)).toEqual({
      verdict: 'empty',
      headline:
        'This shard is empty: it has no fault to try in its 2 tests. If all shards are empty, your tests do not connect to Corral',
    });
  });

  it('counts accepted findings and runs to review as results, even in flaky tests', () => {
    const result = createFindings([create('finding'), create('to-review')], { failsAlone: true });

    expect(explainVerdict(withAccepted(result))).toEqual({
      verdict: 'survived',
      headline: 'No new findings: the tests fail with 2 accepted faults',
    });
  });

  it('counts the faults of all findings, out of all that were tried', () => {
    const result = createFindings([create('finding'), create('finding'), survived]);

    expect(explainVerdict(result).headline).toBe('1 finding, caused by 2 of 3 faults');
  });
});
