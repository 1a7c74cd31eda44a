// The text report, and the parts of the other formats that have to agree with it.
import { describe, expect, it } from 'vitest';
import type { Category, ClassifiedOutcome } from '../../src/classifier/outcome.js';
import { withAccepted } from '../../src/findings/accepted.js';
import type { Findings } from '../../src/findings/findings.js';
import { toReportObject } from '../../src/report/json.js';
import { renderFindings } from '../../src/report/text.js';
import { categoryMarks } from '../../src/report/wording.js';
import type { TestRun } from '../../src/runs/test-run.js';
import {
  createFinding,
  createFindings,
  createOutcome,
  parseRun,
  renderJunit,
  renderPage,
} from '../support/runs.js';

const render = (result: Findings): string => renderFindings(result, ['true']);
const renderRun = (requests: string, overrides?: Partial<TestRun>): string =>
  render(createFinding(requests, overrides));
const listPuts = (count: number, client = ''): string =>
  Array.from({ length: count }, (_, i) => `${client}Put n${i} -> taken`).join('\n');

describe('a finding', () => {
  function leakLock(test: string, requests: string): ClassifiedOutcome {
    const failure = {
      kind: 'assertion',
      message: 'still locked',
      file: 'test_a.py',
      line: 7,
    } as const;
    const run = parseRun(requests, { test, result: { status: 'failed', failure } });
    return createOutcome(run, {
      evidence: 'leaked-lock',
      said: 'The lock was never released.',
      advice: 'Release the lock after an error.',
      proof: [{ request: run.seen[0]!, label: 'lock <acquired>' }],
      cause: 'leaked-lock lock',
    });
  }
  const result = createFindings([
    leakLock('test_a', `Put lock -> taken\n${listPuts(5)}\nPut owner !refused`),
    leakLock('test_b', 'Put lock -> taken\nGet owner !refused'),
  ]);

  it('has its rule, its proof, the other faults, and a way to reproduce it', () => {
    expect(renderFindings(result, ['pytest', 'my test.py'], ['--port 4001'], ['PYTHONPATH=src']))
      .toBe(`\
1 finding, caused by 2 of 2 faults

✗ leaked-lock: The lock was never released.
  Your test exited with 1:
    failed: test_a
    at test_a.py:7
    still locked

  This request failed, and etcd did not apply it:
    Put owner   (occurrence #1)

      0 ms  Put lock   OK  <- lock <acquired>
         …
      3 ms  Put n2   OK
      4 ms  Put n3   OK
      5 ms  Put n4   OK
      6 ms  Put owner   refused  <- injected fault

  Release the lock after an error.
  Failed in 3 of 3 runs with this fault, and in 0 of 4 without it.
  Found by 2 faults in 2 tests. The others:
    test_b: Get owner#1=refused
  Reproduce:  PYTHONPATH=src corral try --test test_a --only 'Put owner#1=refused' --port 4001 -- pytest 'my test.py'
  In a Python test:  with corral.fail_next("Put owner", "refused"):  # from examples/testing/corral.py

2 faults tried:
  ✗ 2 caused 1 finding
`);
  });

  it('has its rule and its proof in the other formats', () => {
    expect(toReportObject(result, [])).toMatchObject({
      findings: [
        {
          evidence: 'leaked-lock',
          advice: 'Release the lock after an error.',
          proof: [{ request: 0, label: 'lock <acquired>' }],
          tests: ['test_a', 'test_b'],
        },
      ],
    });
    expect(renderJunit(result)).toMatch(/>leaked-lock: The lock was never released.\n.*&lt;- lock/);
    expect(renderPage(result)).toMatch(/leaked-lock: The lock.*<mark>lock &#60;acquired&#62;</s);
  });

  it('has a timeout in its reproduce command if the run hung', () => {
    const hung = createFinding('Put a !refused', { isHung: true, lengthMs: 20_400 });

    expect(render(hung)).toContain("=refused' --run-timeout 21s -- true");
    expect(renderFindings(hung, ['true'], ['--run-timeout 20s'])).toContain(
      "=refused' --run-timeout 20s -- true",
    );
    expect(renderRun('Put a !refused')).not.toContain('--run-timeout');
  });

  it('mentions the direct endpoint unless the test already uses it', () => {
    expect(renderRun('Put a !refused', { usesDirect: false })).toContain('CORRAL_DIRECT_ENDPOINTS');
    expect(renderRun('Put a !refused', { usesDirect: true })).not.toContain(
      'CORRAL_DIRECT_ENDPOINTS',
    );
  });

  it.each([
    ['Get a !answer-lost', 'Retry the read.'],
    ['Delete a !answer-lost', 'treat "not found" as success'],
    ['LeaseRevoke !answer-lost', 'treat "not found" as success'],
    ['LeaseGrant !answer-lost', 'Request another lease.'],
    ['Put a !answer-lost', 'Retry it with the same key and value'],
    ['Txn a !answer-lost', 'Make the write idempotent'],
    ['Watch a !refused', 'Open the watch again'],
    ['Watch a !overtaken', 'Watch from the revision after the one that you read'],
    ['Put a -> taken !lease-expired', 'Make each write conditional'],
    ['Get a !lease-expired', 'Request a new lease'],
    ['Put a -> refused: requested lease not found !lease-expired', 'Request a new lease'],
  ])('has advice that fits %s', (request, advice) => {
    expect(renderRun(request)).toContain(advice);
  });

  it('omits the advice to retry if the application has retried', () => {
    expect(renderRun('Put a !refused')).toContain('Retry the request');
    expect(renderRun('Put a !refused\nPut a')).not.toContain('Retry the request');
  });
});

describe('a trace', () => {
  it('prefers requests with the same key, and names their clients', () => {
    const report = renderRun(
      `A: Put a -> taken !answer-lost\n${listPuts(20, 'B: ')}\nC: Put a -> taken`,
    );

    expect(report).toContain('      0 ms  A  Put a   OK, response lost  <- injected fault\n');
    expect(report).toContain(`
      7 ms  B  Put n6   OK
         …
     21 ms  C  Put a   OK
    (Each letter stands for one client.)
`);
  });

  it('shows a successful write as OK, while the JSON keeps the released value', () => {
    const result = createFinding('Put a -> taken\nPut b !refused');

    expect(render(result)).toContain('Put a   OK\n');
    expect(toReportObject(result, [])).toMatchObject({
      findings: [{ requests: [{ answer: 'taken' }, {}] }],
    });
  });

  it.each([
    ['Put a -> taken !answer-lost', true],
    ['Put a -> refused: requested lease not found !lease-expired', true],
    ['Put a -> taken !lease-expired', false],
    ['Put a -> taken !no-leader', false],
  ])('marks the same request after "%s" as a retry: %s', (first, isRetry) => {
    const result = createFinding(`${first}\nPut a -> taken`);

    expect(render(result).includes('<- retry')).toBe(isRetry);
    expect(renderPage(result).includes('<mark>retry</mark>')).toBe(isRetry);
  });

  it('does not mark the cleanup as a retry', () => {
    const baseline = parseRun('Delete all -> no keys deleted\nPut a\nDelete all -> 1 key deleted');

    expect(
      renderRun('Delete all !refused\nDelete all -> no keys deleted', { baseline }),
    ).not.toContain('<- retry');
    expect(renderRun('Delete all !refused\nDelete all\nPut a\nDelete all', { baseline })).toContain(
      '<- retry',
    );
  });

  it('explains client letters and value comparisons only where they occur', () => {
    expect(renderRun('A: Put a !refused\nA: Put a')).not.toContain('Each letter');
    expect(renderRun('Txn: if a has the same value: put a !refused')).toContain(
      "the key's value equals the one that the request expects",
    );
  });

  it.each([
    [
      '',
      412,
      '412 ms  the test finished before etcd had started\n\n  The application gave up after 0.4 s.',
    ],
    [
      '',
      9_000,
      '2000 ms  etcd accepts connections\n\n  etcd was available after 2.0 s, but the application never',
    ],
    [
      'Put a -> taken',
      9_000,
      '5120 ms  Put a   OK\n\n  The first request arrived after 5.1 s, but the test still',
    ],
  ])('explains a late start with the requests "%s" in %i ms', (requests, lengthMs, expected) => {
    const seen = parseRun(requests).seen.map((request) => ({ ...request, at: 5_120 }));
    const result = createFinding('', { seen, lengthMs });

    expect(render(result)).toContain('0 ms  etcd refuses connections  <- injected fault');
    expect(render(result)).toContain(expected);
    expect(renderPage(result)).toContain('etcd refuses connections');
  });
});

describe('runs to review', () => {
  const deadWatch = {
    rank: 'to-review',
    evidence: 'dead-watch',
    said: 'The watch stayed closed.',
  } as const;
  const passWithDeadWatch = (test: string): ClassifiedOutcome => {
    const run = parseRun(`Event a !watch-ended\n${listPuts(9)}`, { test });
    return createOutcome(run, deadWatch, { shown: run, failed: 1, tries: 1 });
  };

  it('have their rule and a short trace, and do not speak of objects if the test passed', () => {
    expect(render(createFindings([passWithDeadWatch('A')]))).toContain(`
? dead-watch: The watch stayed closed.
  A: Event a#1=watch-ended
  Your test passed, but does not check for this
      0 ms  Event a   watch closed  <- injected fault
      1 ms  Put n0   OK
      2 ms  Put n1   OK
      3 ms  Put n2   OK
  Seen in 1 of 1 runs with this fault, and in 0 of 4 without it.
  Reproduce:  corral try --test A --only 'Event a#1=watch-ended' -- true
`);
  });

  it('are limited to five in the text, but not on the page', () => {
    const result = createFindings('AABCDEFG'.split('').map(passWithDeadWatch));

    expect(render(result)).toMatch(/^No findings, but 7 runs to review, caused by 8 faults\n/);
    expect(render(result).match(/dead-watch/g)).toHaveLength(5);
    expect(render(result)).toContain('and 2 more runs to review (-o json and --html list all)');
    expect(renderPage(result).match(/dead-watch/g)).toHaveLength(7);
  });
});

describe('the summary', () => {
  const classify = (rank: Category): ClassifiedOutcome =>
    createOutcome(parseRun(`Put ${rank} !refused`), { rank });
  const inconclusive = { ...classify('finding'), verdict: 'unclear', failed: 1, tries: 6 } as const;
  const faults = [inconclusive.failure, inconclusive.failure];
  const everything = createFindings(
    [...(Object.keys(categoryMarks) as Category[]).map(classify), inconclusive],
    { untried: faults, similar: faults, redundant: faults, ofTest: faults },
  );

  it('counts each fault exactly once', () => {
    expect(render(everything)).toMatch(/^1 finding, caused by 1 of 11 faults\n/);
    expect(render(everything)).toContain(`
11 faults tried:
  ✗  1 caused 1 finding
  ?  1 caused 1 run to review
  ✓  1 survived: refused (1)
  ↑  1 propagated to the test (to report these as findings, add --strict)
  ~  1 expected: the test observed the fault's own effect, or did not wait for the recovery
  …  1 undecided: the test passed, but ended too early to tell whether the application recovers
  -  1 inconclusive:
      Put finding#1=refused   Failed in 1 of 6 runs with this fault, and in 0 of 4 without it.
  -  1 without a result: the test skipped itself after the fault:
      Put skipped#1=refused
  -  1 not injected:
      the request was not sent (1)
  -  1 not counted: the request may come from the test code:
      Put unattributed#1=refused
  -  1 not counted: the request came from the test code
2 faults not tried: --time ran out
2 faults not tried: a similar request has priority (Corral tries these once the findings are fixed or accepted)
2 faults not tried: the same kind of request had already propagated its error twice (--strict tries them)
2 faults not tried: the request seems to come from the test code
`);
  });

  it('has the same counts in the other formats', () => {
    expect(toReportObject(everything, [])).toMatchObject({
      tried: 11,
      counts: { finding: 1, inconclusive: 1, 'test-request': 1 },
      expected: [{ id: 'Put expected#1=refused' }],
      undecided: [{ id: 'Put undecided#1=refused' }],
      skipped: [{ id: 'Put skipped#1=refused' }],
      redundant: { length: 2 },
    });
    expect(renderJunit(everything)).toContain('tests="19" failures="1" skipped="16" errors="1"');
    expect(renderPage(everything)).toContain('11 faults tried');
  });

  it('works without the fields that earlier releases lacked', () => {
    const { classification: _, ...outcome } = classify('survived');
    const lists = {
      findings: [],
      toReview: [],
      passedUp: [],
      unattributed: [],
      unclear: [],
      missed: [],
    };
    const rest = { untried: [], similar: [], ofTest: [], problems: [], failsAlone: false };
    const result: Findings = { ...lists, ...rest, survived: [outcome] };

    expect(render(result)).toMatch(/^Your application survived the fault\n/);
    expect(toReportObject(result, [])).toMatchObject({ tried: 1, expected: [] });
  });

  it('does not say that the fault was not injected if the test skipped itself', () => {
    expect(render(createFindings([classify('skipped')]))).not.toMatch(/not injected|did not send/);
  });

  it('names the accepted faults, and explains the ID of a late start', () => {
    const outcomes = ['Put a !refused', ''].map((requests) => createOutcome(parseRun(requests)));

    expect(render(withAccepted(createFindings(outcomes)))).toContain(
      '- 2 accepted in corral-try.json:\n      Put a#1=refused\n      #1=late-start (etcd starts 2 s late)\n',
    );
  });

  it('says why a fault could not be injected into a request that was sent', () => {
    const run = parseRun('Put a');
    const shown = { ...run, seen: [{ ...run.seen[0]!, problem: 'no process may be killed' }] };

    expect(render(createFindings([{ ...classify('missed'), shown }]))).toMatch(
      /^No fault was injected: no process may be killed\n/,
    );
  });

  it.each([
    ['Get a\nPut misses', 'Requests that were sent:\n    Put misses\n    Get a\n'],
    [listPuts(4), 'The 3 closest matches among the 4 different requests'],
  ])('suggests names for a request that was not sent: %#', (requests, expected) => {
    expect(
      render(createFindings([{ ...classify('missed'), shown: parseRun(requests) }])),
    ).toContain(expected);
  });

  it('reports too little coverage in every format', () => {
    const result = createFindings([classify('survived')], { untried: faults });
    const headline = 'Not enough coverage: no findings, but only 1 of 3 faults produced a result';

    expect(render(result)).toContain(headline);
    expect(toReportObject(result, [])).toMatchObject({ verdict: 'untested' });
    expect(renderPage(result)).toContain(`<b>?</b> ${headline}`);
    expect(renderJunit(result)).toContain('tests="4" failures="0" skipped="2" errors="1"');
  });
});

describe('the JUnit report', () => {
  it('escapes markup, and drops characters that XML forbids', () => {
    // A truncated line can end with half a surrogate pair.
    const output = [{ at: 0, text: '<a> & "b"\u0007\ud83d\uffff' }];

    expect(renderJunit(createFinding('Put a !refused', { output }))).toContain(
      '&lt;a&gt; &amp; &quot;b&quot;</failure>',
    );
  });

  it('names a case by its fault ID, in a class that does not depend on the timeout', () => {
    expect(renderJunit(createFinding(''), ['--tls', '--run-timeout 5s'])).toMatch(
      /classname="corral try --tls -- go test \(\S+\)" name="#1=late-start"/,
    );
  });
});
