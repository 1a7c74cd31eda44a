// How outcomes are grouped into findings and runs to review, and which verdict they lead to.
import { describe, expect, it } from 'vitest';
import type { Category, Classification, ClassifiedOutcome } from '../../src/classifier/outcome.js';
import { encodeEntry, toAcceptedFault } from '../../src/findings/accepted-entries.js';
import { haveSameCause } from '../../src/findings/causes.js';
import { collectFindings, listOutcomes } from '../../src/findings/findings.js';
import type { Coverage, Finding } from '../../src/findings/findings.js';
import { explainVerdict, getVerdict } from '../../src/findings/verdict.js';
import { createFindings, createOutcome, parseRun } from '../support/runs.js';

function failAt(
  key: string,
  test: string,
  line: number,
  classification?: Partial<Classification>,
): ClassifiedOutcome {
  const failure = { kind: 'assertion', message: `lost ${key}`, file: 'a_test.go', line } as const;
  const run = parseRun(`${key} !refused`, { test, result: { status: 'failed', failure } });
  return createOutcome(run, classification);
}

function failWithOutput(request: string, ...lines: string[]): ClassifiedOutcome {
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

describe('grouping', () => {
  it('merges the faults that fail the same assertion of one test', () => {
    const outcomes = [
      failAt('a', 'A', 7),
      failAt('b', 'A', 7),
      failAt('c', 'A', 9),
      failAt('d', 'B', 7),
    ];

    expect(listGroups(createFindings(outcomes).findings)).toEqual(['ab', 'c', 'd']);
  });

  it('merges a cause across tests, with other findings on its assertions, and names its rule', () => {
    const { findings } = createFindings([
      failAt('c', 'B', 9),
      failAt('a', 'A', 7, leakedLock),
      failAt('b', 'B', 9, leakedLock),
    ]);

    expect(listGroups(findings)).toEqual(['abc']);
    expect(findings[0]?.ranking.evidence).toBe('leaked-lock');
  });

  it('adds a run to review to a confirmed finding with the same cause, but not the reverse', () => {
    const finding = failAt('a', 'A', 7, leakedLock);
    const toReview = failAt('b', 'A', 7, { ...leakedLock, rank: 'to-review' });

    expect(haveSameCause(finding, toReview)).toBe(true);
    expect(haveSameCause(toReview, finding)).toBe(false);
  });

  it('keeps a finding accepted if another test has a run to review with its cause', () => {
    const finding = failAt('a', 'A', 7, leakedLock);
    const toReview = failAt('b', 'B', 7, { ...leakedLock, rank: 'to-review' });
    const accepted = new Set([encodeEntry(toAcceptedFault(finding))]);

    expect(getVerdict(collectFindings([finding, toReview], accepted))).toBe('survived');
  });

  it('separates the failures of a whole command at different lines', () => {
    const outcomes = [7, 9].map((line) =>
      failWithOutput('a !refused', '[FAILED] Timed out', `In [It] at: /a_test.go:${line} @ 12:00`),
    );

    expect(createFindings(outcomes).findings).toHaveLength(2);
  });

  it('merges the failures of a script by their message', () => {
    const { findings } = createFindings([
      failWithOutput('a !refused', 'Ann is lost'),
      failWithOutput('b !refused', 'Ann is lost'),
      failWithOutput('c !refused', 'Bob twice'),
    ]);

    expect(listGroups(findings)).toEqual(['ab', 'c']);
  });

  it('counts an unconfirmed outcome as part of a confirmed finding with the same cause', () => {
    const result = createFindings([
      { ...failAt('a', 'A', 7), ...unconfirmed },
      failAt('b', 'A', 7),
    ]);

    expect(listGroups(result.findings)).toEqual(['ba']);
    expect(result).toMatchObject({ toReview: [], unclear: [] });
  });
});

describe('runs to review', () => {
  it('include an unconfirmed finding, whose message names its rule', () => {
    const { findings, toReview } = createFindings([
      { ...failAt('a', 'A', 7, leakedLock), ...unconfirmed },
    ]);

    expect(findings).toEqual([]);
    expect(toReview[0]?.ranking).toMatchObject({ rank: 'to-review', evidence: 'unconfirmed' });
    expect(toReview[0]?.ranking.said).toContain('leaked-lock');
  });

  it('include a suspicious passing run of a flaky test', () => {
    const run = parseRun('a !watch-ended');
    const counts = { ...unconfirmed, plainFailed: 2, shown: run };

    expect(
      createFindings([createOutcome(run, { rank: 'to-review' }, counts)]).toReview,
    ).toHaveLength(1);
  });

  it('are ranked by how specific their rule is, and then by how often they occur', () => {
    const review = (key: string, test: string, evidence: string): ClassifiedOutcome =>
      failAt(key, test, 7, { rank: 'to-review', evidence });
    const { toReview } = createFindings([
      review('a', 'A', 'unexplained'),
      review('b', 'B', 'timed-out'),
      review('c', 'B', 'timed-out'),
      review('d', 'D', 'dead-watch'),
    ]);

    expect(listGroups(toReview)).toEqual(['d', 'bc', 'a']);
  });
});

describe('the verdict', () => {
  const classify = (rank: Category): ClassifiedOutcome =>
    createOutcome(parseRun('a !refused'), { rank });
  const survived = classify('survived');
  const fault = survived.failure;

  it.each<[Category, string, string]>([
    ['survived', 'survived', 'Your application survived the fault'],
    ['undecided', 'survived', 'No findings with the fault: 0 survived, 1 undecided'],
    [
      'expected',
      'passed-up',
      'No findings with the fault: 0 survived, 1 failed a test as expected',
    ],
    ['passed-up', 'passed-up', 'No findings with the fault: 0 survived, 1 propagated to the tests'],
    ['skipped', 'untested', 'No result: the test skipped itself after the fault'],
    ['to-review', 'untested', 'No findings, but 1 run to review'],
    ['finding', 'broken', '1 finding, caused by 1 of 1 fault'],
  ])('for the category %s is %s', (category, verdict, headline) => {
    expect(explainVerdict(createFindings([classify(category)]))).toEqual({ verdict, headline });
  });

  it('is untested if most faults have no result, or if all tests are flaky', () => {
    expect(getVerdict(createFindings([survived], { untried: [fault] }))).toBe('survived');
    expect(getVerdict(createFindings([survived], { untried: [fault, fault] }))).toBe('untested');
    expect(getVerdict(createFindings([]))).toBe('untested');
    expect(getVerdict(createFindings([survived], { failsAlone: true }))).toBe('untested');
  });

  it('counts redundant faults and their tests as covered', () => {
    const counts = { tests: 4, faulted: 1, idle: 0, spentMs: 1, completeMs: 1 };
    const coverage: Coverage = {
      runner: 'go',
      isShard: false,
      ...counts,
      unrun: ['A', 'B'],
      setAside: [],
    };
    const judge = (redundant: number): string =>
      getVerdict(
        createFindings([survived], {
          redundant: [fault, fault],
          coverage: { ...coverage, redundant },
        }),
      );

    expect([judge(0), judge(1)]).toEqual(['untested', 'survived']);
  });
});
