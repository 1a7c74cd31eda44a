// Tests the text report, and checks that the JSON, JUnit and HTML reports agree with it.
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

describe('the report of a finding', () => {
  function createLeakedLockOutcome(test: string, requests: string): ClassifiedOutcome {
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
    createLeakedLockOutcome('test_a', `Put lock -> taken\n${listPuts(5)}\nPut owner !refused`),
    createLeakedLockOutcome('test_b', 'Put lock -> taken\nGet owner !refused'),
  ]);

  it("shows the application's line in the text, the page and the JSON", () => {
    const outcome = createLeakedLockOutcome('test_a', 'Put lock -> taken\nPut owner !refused');
    const source = [
      { file: 'store.go', line: 4 },
      { file: 'lock.go', line: 9 },
    ];
    Object.assign(outcome.shown.seen[1]!, { caller: { frames: source } });
    const located = createFindings([outcome]);

    for (const report of [render(located), renderPage(located)])
      expect(report).toContain('In your application: store.go:4, called from lock.go:9');
    expect(toReportObject(located, ['true'])).toMatchObject({ findings: [{ source }] });
  });

  it('shows the rule, the relevant requests, related faults and a command to reproduce the bug', () => {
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

  it('also shows the rule and the relevant requests in JSON, JUnit and HTML', () => {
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

  it('adds --run-timeout to the suggested command when the run hung', () => {
    const hung = createFinding('Put a !refused', { isHung: true, lengthMs: 20_400 });

    expect(render(hung)).toContain("=refused' --run-timeout 21s -- true");
    expect(renderFindings(hung, ['true'], ['--run-timeout 20s'])).toContain(
      "=refused' --run-timeout 20s -- true",
    );
    expect(renderRun('Put a !refused')).not.toContain('--run-timeout');
  });

  it('suggests CORRAL_DIRECT_ENDPOINTS unless the test already uses it', () => {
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
  ])('gives advice that is specific to the faulted request "%s"', (request, advice) => {
    expect(renderRun(request)).toContain(advice);
  });

  it('omits the advice to retry when the application already retried', () => {
    expect(renderRun('Put a !refused')).toContain('Retry the request');
    expect(renderRun('Put a !refused\nPut a')).not.toContain('Retry the request');
  });
});

describe('the list of requests in a report', () => {
  it('shows the end of a late start after the requests that came before it', () => {
    const failure = { name: '', count: 1, kind: 'late-start' } as const;

    const report = renderRun('Put a -> taken', { failure, outage: { from: 0 }, lengthMs: 3000 });

    expect(report).toMatch(/etcd refuses connections.*\n.*Put a.*\n.*etcd accepts connections/);
  });

  it('keeps requests for the faulted key when it shortens the list, and labels each client', () => {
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

  it('shows a successful write as "OK" in text, but as "taken" in JSON for compatibility', () => {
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
  ])(
    'labels a repeated request as a retry only if the first one failed (first: "%s", retry: %s)',
    (first, isRetry) => {
      const result = createFinding(`${first}\nPut a -> taken`);

      expect(render(result).includes('<- retry')).toBe(isRetry);
      expect(renderPage(result).includes('<mark>retry</mark>')).toBe(isRetry);
    },
  );

  it("does not label an identical request from the test's cleanup as a retry", () => {
    const baseline = parseRun('Delete all -> no keys deleted\nPut a\nDelete all -> 1 key deleted');

    expect(
      renderRun('Delete all !refused\nDelete all -> no keys deleted', { baseline }),
    ).not.toContain('<- retry');
    expect(renderRun('Delete all !refused\nDelete all\nPut a\nDelete all', { baseline })).toContain(
      '<- retry',
    );
  });

  it('omits the legend for client letters with a single client, and explains "has the same value"', () => {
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
  ])(
    'explains a delayed start of etcd when the test sent "%s" and ran for %i ms',
    (requests, lengthMs, expected) => {
      const seen = parseRun(requests).seen.map((request) => ({ ...request, at: 5_120 }));
      const result = createFinding('', { seen, lengthMs });

      expect(render(result)).toContain('0 ms  etcd refuses connections  <- injected fault');
      expect(render(result)).toContain(expected);
      expect(renderPage(result)).toContain('etcd refuses connections');
    },
  );
});

describe('the report of runs that need a manual review', () => {
  const deadWatch = {
    rank: 'to-review',
    evidence: 'dead-watch',
    said: 'The watch stayed closed.',
  } as const;
  const createDeadWatchOutcome = (test: string): ClassifiedOutcome => {
    const run = parseRun(`Event a !watch-ended\n${listPuts(9)}`, { test });
    return createOutcome(run, deadWatch, { shown: run, failed: 1, tries: 1 });
  };

  it('shows the rule and the first few requests for a suspicious run that passed', () => {
    expect(render(createFindings([createDeadWatchOutcome('A')]))).toContain(`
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

  it('lists at most five runs as text, but all of them in HTML', () => {
    const result = createFindings('AABCDEFG'.split('').map(createDeadWatchOutcome));

    expect(render(result)).toMatch(/^No findings, but 7 runs to review, caused by 8 faults\n/);
    expect(render(result).match(/dead-watch/g)).toHaveLength(5);
    expect(render(result)).toContain('and 2 more runs to review (-o json and --html list all)');
    expect(renderPage(result).match(/dead-watch/g)).toHaveLength(7);
  });
});

describe('the summary of a report', () => {
  const createOutcomeInCategory = (rank: Category): ClassifiedOutcome =>
    createOutcome(parseRun(`Put ${rank} !refused`), { rank });
  const inconclusive = {
    ...createOutcomeInCategory('finding'),
    verdict: 'unclear',
    failed: 1,
    tries: 6,
  } as const;
  const faults = [inconclusive.failure, inconclusive.failure];
  const allCategories = createFindings(
    [...(Object.keys(categoryMarks) as Category[]).map(createOutcomeInCategory), inconclusive],
    { untried: faults, similar: faults, redundant: faults, ofTest: faults },
  );

  it('counts each fault in exactly one category', () => {
    expect(render(allCategories)).toMatch(/^1 finding, caused by 1 of 11 faults\n/);
    expect(render(allCategories)).toContain(`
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
      the request was sent, but the fault did not take effect (1)
  -  1 not counted: the request may come from the test code:
      Put unattributed#1=refused
  -  1 not counted: the request came from the test code
2 faults not tried: --time ran out
2 faults not tried: a similar request has priority (Corral tries these once the findings are fixed or accepted)
2 faults not tried: the same kind of request had already propagated its error twice (--strict tries them)
2 faults not tried: the request seems to come from the test code
`);
  });

  it('has the same counts in JSON, JUnit and HTML', () => {
    expect(toReportObject(allCategories, [])).toMatchObject({
      tried: 11,
      counts: { finding: 1, inconclusive: 1, 'test-request': 1 },
      expected: [{ id: 'Put expected#1=refused' }],
      undecided: [{ id: 'Put undecided#1=refused' }],
      skipped: [{ id: 'Put skipped#1=refused' }],
      redundant: { length: 2 },
    });
    expect(renderJunit(allCategories)).toContain('tests="19" failures="1" skipped="16" errors="1"');
    expect(renderPage(allCategories)).toContain('11 faults tried');
  });

  it('can be rendered from a result of an earlier release, which lacks the newer fields', () => {
    const { classification: _, ...outcome } = createOutcomeInCategory('survived');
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

  it('does not claim that the fault was never injected when the test skipped itself', () => {
    expect(render(createFindings([createOutcomeInCategory('skipped')]))).not.toMatch(
      /not injected|did not send/,
    );
  });

  it('lists the faults accepted in corral-try.json, and explains the ID "#1=late-start"', () => {
    const outcomes = ['Put a !refused', ''].map((requests) => createOutcome(parseRun(requests)));

    expect(render(withAccepted(createFindings(outcomes)))).toContain(
      '- 2 accepted in corral-try.json:\n      Put a#1=refused\n      #1=late-start (etcd starts 2 s late)\n',
    );
  });

  it('gives the reason when the request was sent but the fault could not be injected', () => {
    const run = parseRun('Put a');
    const shown = { ...run, seen: [{ ...run.seen[0]!, problem: 'no process may be killed' }] };

    expect(render(createFindings([{ ...createOutcomeInCategory('missed'), shown }]))).toMatch(
      /^No fault was injected: no process may be killed\n/,
    );
  });

  it.each([
    ['Get a\nPut misses', 'Requests that were sent:\n    Put misses\n    Get a\n'],
    [listPuts(4), 'The 3 closest matches among the 4 different requests'],
  ])(
    'suggests similar request names when the targeted request was never sent (case %#)',
    (requests, expected) => {
      expect(
        render(
          createFindings([{ ...createOutcomeInCategory('missed'), shown: parseRun(requests) }]),
        ),
      ).toContain(expected);
    },
  );

  it('warns in every format when too few faults produced a result', () => {
    const result = createFindings([createOutcomeInCategory('survived')], { untried: faults });
    const headline = 'Not enough coverage: no findings, but only 1 of 3 faults produced a result';

    expect(render(result)).toContain(headline);
    expect(toReportObject(result, [])).toMatchObject({ verdict: 'untested' });
    expect(renderPage(result)).toContain(`<b>?</b> ${headline}`);
    expect(renderJunit(result)).toContain('tests="4" failures="0" skipped="2" errors="1"');
  });
});

describe('the JUnit report', () => {
  it('escapes markup, and drops characters that XML forbids', () => {
    // `\ud83d` is half of a surrogate pair. Truncating a line of output can leave one behind.
    const output = [{ at: 0, text: '<a> & "b"\u0007\ud83d\uffff' }];

    expect(renderJunit(createFinding('Put a !refused', { output }))).toContain(
      '&lt;a&gt; &amp; &quot;b&quot;</failure>',
    );
  });

  it('names each test case after its fault ID, and its class after the command without --run-timeout', () => {
    expect(renderJunit(createFinding(''), ['--tls', '--run-timeout 5s'])).toMatch(
      /classname="corral try --tls -- go test \(\S+\)" name="#1=late-start"/,
    );
  });
});
