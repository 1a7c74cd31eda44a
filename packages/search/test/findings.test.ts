// From runs of a command to what `corral try` says of it.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { requestFaultKinds } from '@corral/witness';
import type { RequestFault, RecordedRequest } from '@corral/witness';
import type { TestRun } from '../src/runs/test-run.js';
import { confirm, judgedAnew, outcomeOf } from '../src/runs/examine.js';
import type { Outcome, PlainRuns } from '../src/runs/examine.js';
import {
  findFailedTests,
  hasCrashedOutsideTest,
  findFailureLocation,
  extractFailureMessage,
} from '../src/runners/output.js';
import { findingsOf } from '../src/findings/findings.js';
import { getVerdict } from '../src/findings/verdict.js';
import { pairOf } from '../src/plan/pairs.js';
import { formatFaultId, parseFaultId } from '../src/runs/fault-id.js';
import { writeJunit } from '../src/report/junit.js';
import { toReportObject } from '../src/report/object.js';
import { writeFindingsPage } from '../src/report/page/page.js';
import { renderFindings } from '../src/report/report.js';
import { findingsIn, runOf } from './support/runs.js';

const lost: RequestFault = { name: 'Put queue/0', count: 1, kind: 'answer-lost' };

function seenOf(given: Partial<RecordedRequest> = {}): RecordedRequest {
  const request = { text: lost.name, name: lost.name, count: 1, answer: 'taken' };
  return { at: 386, ...request, sort: 'write', parts: [], ...given };
}

function attempt(code: number, given: Partial<TestRun> = {}): TestRun {
  const { failure = lost } = given;
  const seen = [seenOf({ failure: failure.kind })];
  const ran = {
    protocol: 'etcd' as const,
    from: 0,
    isHung: false,
    lengthMs: 500,
    output: [],
    seen,
  };
  return { failure, code, ...ran, ...given };
}

/** Exit codes of the runs with the failure, and of those without; the last of each goes on. */
function commandWith(failing: readonly number[], plain: readonly number[]) {
  const left = { failing: [...failing], plain: [...plain] };
  const next = (codes: number[]): number => (codes.length > 1 ? codes.shift() : codes[0]) ?? 0;
  return (failure?: RequestFault): Promise<TestRun> =>
    Promise.resolve(
      failure === undefined
        ? { ...attempt(next(left.plain)), failure, seen: [seenOf()] }
        : attempt(next(left.failing), { failure }),
    );
}

async function examine(
  failure: RequestFault,
  run: (failure?: RequestFault) => Promise<TestRun | undefined>,
  { plain }: { plain: PlainRuns },
): Promise<Outcome> {
  const first = outcomeOf(failure, (await run(failure))!, plain);
  return first.verdict === 'unclear' ? confirm(first, run, plain) : first;
}

/** Two in three fail. */
const cycle = [1, 1, 0, 1, 1, 0, 1, 1, 0, 1, 1, 0];

describe('a failure is examined until it is clear', () => {
  it.each<[string, number[], number[], Partial<Outcome>]>([
    ['survived at once', [0], [0], { verdict: 'survived', tries: 1, plainTries: 3 }],
    ['the cause in three of three', [1], [0], { verdict: 'broken', failed: 3, plainTries: 4 }],
    ['the cause two times in three', cycle, [0], { verdict: 'broken', failed: 5, tries: 7 }],
    ['no cause of one end in many', [1, 0], [0], { verdict: 'unclear', failed: 1, tries: 6 }],
    ['beside a test that always fails by itself', [1], [1], { verdict: 'unclear', tries: 6 }],
    ['the cause beside a test that once fails by itself', [1], [1, 0], { verdict: 'broken' }],
  ])('%s', async (_, failing, plain, expected) => {
    expect(
      await examine(lost, commandWith(failing, plain), { plain: { tries: 3, failed: 0 } }),
    ).toMatchObject(expected);
  });

  it('and judged anew by all runs without a failure in the end: a test that often fails deceives', () => {
    const outcome = { ...brokenBy(lost), plainTries: 4 };

    expect(judgedAnew(outcome, { tries: 12, failed: 0 })).toMatchObject({
      verdict: 'broken',
      plainTries: 12,
    });
    expect(judgedAnew(outcome, { tries: 12, failed: 3 }).verdict).toBe('unclear');
  });

  it('and no longer once the search is over', async () => {
    let runs = 0;
    const run = () => Promise.resolve((runs += 1) === 2 ? undefined : attempt(1));

    const outcome = await examine(lost, run, { plain: { tries: 3, failed: 0 } });

    expect([outcome.verdict, outcome.tries, runs]).toEqual(['unclear', 1, 2]);
  });

  it('and keeps its counts when it is examined again, so that one pass does not undo them', async () => {
    const plain = { tries: 5, failed: 1 };

    const again = await confirm(brokenBy(lost), commandWith([0, 1], [0]), plain);

    expect(again.verdict).toBe('broken');
    expect(again.tries - again.failed).toBe(1);
  });

  it.each<[string, Partial<TestRun>]>([
    [
      'a late start that met no connection',
      { failure: { name: '', count: 1, kind: 'late-start' } },
    ],
    [
      'a compaction that was denied',
      { failure: { ...lost, kind: 'watch-compacted' }, seen: [seenOf({ failure: 'watch-ended' })] },
    ],
    ['a test that skipped itself at the error', { result: { status: 'skipped' } }],
  ])('%s is not survived', (_, given) => {
    const run = attempt(0, given);

    expect(outcomeOf(run.failure!, run, { tries: 3, failed: 0 }).verdict).toBe('missed');
  });

  it('a request that did not come again says nothing', async () => {
    const run = (): Promise<TestRun> => Promise.resolve(attempt(1, { seen: [seenOf()] }));

    expect((await examine(lost, run, { plain: { tries: 3, failed: 0 } })).verdict).toBe('missed');
  });
});

function brokenBy(failure: RequestFault, shown: Partial<TestRun> = {}): Outcome {
  const counts = { failed: 3, tries: 3, plainFailed: 0, plainTries: 1 };
  return { failure, verdict: 'broken', ...counts, shown: attempt(1, { failure, ...shown }) };
}

const output = [{ at: 0, text: 'sent: ["to Bob"]' }];
const none: ReadonlySet<string> = new Set();

it('two in a row are worth a run where the program has sent the request again, and survived', () => {
  const hit = seenOf({ failure: 'answer-lost' });
  const withSeen = (verdict: Outcome['verdict'], ...seen: RecordedRequest[]): Outcome => ({
    ...brokenBy(lost, { seen }),
    verdict,
  });
  const again = seenOf({ at: 900 });

  expect(pairOf(withSeen('survived', hit, again))).toEqual({ ...lost, times: 2 });
  expect(pairOf(withSeen('survived', hit))).toBeUndefined();
  expect(pairOf(withSeen('broken', hit, again))).toBeUndefined();
});

describe('findings', () => {
  it('are one only if the same assertion fails', () => {
    const failing = (name: string, test: string, line: number, message = 'lost'): Outcome =>
      brokenBy(
        { ...lost, name },
        {
          test,
          result: {
            status: 'failed',
            failure: { kind: 'assertion', message, file: 'a_test.go', line },
          },
        },
      );
    const found = findingsOf(
      [
        failing('a', 'TestA', 7),
        failing('b', 'TestA', 7, 'twice'),
        failing('c', 'TestA', 9),
        failing('d', 'TestB', 7),
      ],
      [],
      none,
    );

    expect(found.findings.map(({ alike }) => alike.map(({ failure }) => failure.name))).toEqual([
      ['b'],
      [],
      [],
    ]);
    const report = renderFindings(found, ['go', 'test'], ['--port 4001'], ['GOFLAGS=-race']);
    expect(report).toMatch(/^3 findings, caused by 4 of 4 faults\n/);
    expect(report).toContain('    failed: TestA\n    at a_test.go:7\n    lost\n');
    expect(report).toContain('  The same assertion fails with:\n    b#1=answer-lost\n');
    expect(report).toContain(
      "Reproduce:  GOFLAGS=-race corral try --test TestA --only 'a#1=answer-lost' --port 4001 -- go test\n",
    );
  });

  it('of a whole command are two where its output names two lines', () => {
    const failing = (name: string, line: number): Outcome =>
      brokenBy(
        { ...lost, name },
        {
          output: ['[FAILED] Timed out', `In [It] at: /shop/a_test.go:${line} @ 12:00`].map(
            (text) => ({ at: 0, text }),
          ),
        },
      );

    expect(findingsOf([failing('a', 7), failing('b', 9)], [], none).findings).toHaveLength(2);
  });

  it('of a script without names of tests are one where it says the same of the same request', () => {
    const failing = (kind: RequestFault['kind'], text: string): Outcome =>
      brokenBy({ ...lost, kind }, { output: [{ at: 0, text }] });
    const outcomes = [failing('answer-lost', 'Ann is lost'), failing('refused', 'Ann is lost')];

    const { findings } = findingsOf([...outcomes, failing('no-leader', 'Bob twice')], [], none);

    expect(findings.map(({ alike }) => alike.length)).toEqual([1, 0]);
  });

  it('are named by what --only takes', () => {
    const kinds = requestFaultKinds.etcd;
    const failure: RequestFault = { name: 'Txn: if a#1=b: put a', count: 12, kind: 'refused' };

    expect(parseFaultId(formatFaultId(failure), kinds)).toEqual(failure);
    expect(formatFaultId({ ...lost, times: 2 })).toBe('Put queue/0#1=answer-lost-twice');
    expect(parseFaultId('Put queue/0#1=answer-lost-twice', kinds)).toEqual({ ...lost, times: 2 });
    expect(parseFaultId('delete queue/0', kinds)).toBeUndefined();
    expect(parseFaultId('a#1=stale-cache', kinds)).toBeUndefined();
  });
});

describe('the report', () => {
  it('proves a finding by what the program asked and was told', () => {
    const seen = [
      seenOf({ failure: 'answer-lost' }),
      seenOf({ at: 496.4, answer: 'condition did not hold' }),
      seenOf({ at: 700 }),
    ];
    const found = findingsOf([brokenBy(lost, { output, seen })], [], none);

    expect(renderFindings(found, ['python3', 'my test.py'])).toBe(`1 finding, caused by 1 of 1 fault

✗ Your test exited with 1:
    sent: ["to Bob"]

  The response to this request was lost after etcd had applied the request:
    Put queue/0   (occurrence #1)

    386 ms  Put queue/0   OK, response lost  <- injected fault
    496 ms  Put queue/0   condition did not hold  <- retry
    700 ms  Put queue/0   OK

  The condition of the retry failed because the first attempt had already been applied.
  Make the write idempotent: store a request ID with it, and check for that ID after an error or a failed condition. Note that some clients retry automatically.
  Failed in 3 of 3 runs with this fault, and in 0 of 1 without it.
  Reproduce:  corral try --only 'Put queue/0#1=answer-lost' -- python3 'my test.py'
  In a Python test:  with corral.fail_next("Put queue/0", "answer-lost"):  # from examples/testing/corral.py

`);
  });

  it('shows the requests that matter, with the client of each', () => {
    const range = (key: string): Pick<RecordedRequest, 'keys' | 'text'> => ({
      text: `Put ${key}`,
      keys: [{ from: key, to: `${key}\0` }],
    });
    const noise = Array.from({ length: 20 }, (_, i) =>
      seenOf({ at: 400 + i, client: 'B', ...range(`n${i}`) }),
    );
    const hit = seenOf({ client: 'A', failure: 'answer-lost', ...range('a') });
    const later = seenOf({ at: 900, client: 'C', ...range('a') });
    const found = findingsOf([brokenBy(lost, { output, seen: [hit, ...noise, later] })], [], none);

    expect(renderFindings(found, ['true'])).toContain(`
    386 ms  A  Put a   OK, response lost  <- injected fault
    400 ms  B  Put n0   OK
`);
    expect(renderFindings(found, ['true'])).toContain(`
    406 ms  B  Put n6   OK
         …
    900 ms  C  Put a   OK
    (Each letter stands for one client.)
`);
  });

  it('tells a test that sends requests where none fails, unless it knows', () => {
    const reportOf = (shown: Partial<TestRun>): string =>
      renderFindings(findingsOf([brokenBy(lost, shown)], [], none), ['go', 'test']);

    expect(reportOf({ usesDirect: false })).toContain(`without it.
  If this request comes from the test code, send it to CORRAL_DIRECT_ENDPOINTS, where no faults are injected.
  Reproduce:  corral try `);
    expect(reportOf({ usesDirect: true })).not.toContain('CORRAL_DIRECT_ENDPOINTS');
  });

  it.each<[string, Partial<TestRun>, string]>([
    [
      'that gave up',
      { lengthMs: 412 },
      `      0 ms  etcd refuses connections  <- injected fault
    412 ms  the test finished before etcd had started

  The application gave up after 0.4 s.
`,
    ],
    [
      'that never came back',
      { lengthMs: 9_000 },
      `      0 ms  etcd refuses connections  <- injected fault
   2000 ms  etcd accepts connections

  etcd was available after 2.0 s, but the application never sent a request.
`,
    ],
    [
      'that came back too late for its test',
      { lengthMs: 9_000, seen: [seenOf({ at: 5_120 })] },
      `   2000 ms  etcd accepts connections
   5120 ms  Put queue/0   OK

  The first request arrived after 5.1 s, but the test still failed.
`,
    ],
  ])('tells of a store that came up late to a program %s', (_, given, story) => {
    const late: RequestFault = { name: '', count: 1, kind: 'late-start' };
    const found = findingsOf([brokenBy(late, { seen: [], ...given })], [], none);
    const folder = mkdtempSync(join(tmpdir(), 'corral-try-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'page.html');
    writeFindingsPage(file, found, ['go', 'test']);

    expect(renderFindings(found, ['go', 'test'])).toContain(story);
    expect(readFileSync(file, 'utf8')).toContain('etcd refuses connections');
  });

  it.each([
    ['Get a', 'read', 'Retry the read.'],
    ['Delete a', 'write', 'treat "not found" as success'],
  ] as const)('fits its advice to a lost response of %s', (name, sort, advice) => {
    const outcome = brokenBy(lost, { seen: [seenOf({ name, sort, failure: 'answer-lost' })] });
    const report = renderFindings(findingsOf([outcome], [], none), ['true']);

    expect(report).toContain(advice);
    expect(report).not.toContain('idempotent');
  });

  it('does not call the clean-up a retry', () => {
    const baseline = runOf('Delete all -> no keys deleted\nPut a\nDelete all -> 1 key deleted');
    const reportOf = (requests: string): string =>
      renderFindings(findingsIn([runOf(requests, { baseline })]), ['true']);

    expect(reportOf('Delete all !refused\nDelete all -> no keys deleted')).not.toContain(
      '<- retry',
    );
    expect(reportOf('Delete all !refused\nDelete all\nPut a\nDelete all')).toContain('<- retry');
  });

  it('gives no advice that the program has followed', () => {
    const refused: RequestFault = { ...lost, kind: 'refused' };
    const hit = seenOf({ failure: 'refused' });
    const reportOf = (...seen: RecordedRequest[]): string =>
      renderFindings(findingsOf([brokenBy(refused, { output, seen })], [], none), ['true']);

    expect(reportOf(hit)).toContain('Retry the request');
    expect(reportOf(hit, seenOf({ at: 900 }))).not.toContain('Retry the request');
  });

  it.each([
    ['lease-expired', 'write', "The application's leases expired just before this request:"],
    ['overtaken', 'watch', 'Watch from the revision after the one that you read'],
  ] as const)('has words of its own for %s at a %s', (kind, sort, words) => {
    const outcome = brokenBy({ ...lost, kind }, { seen: [seenOf({ failure: kind, sort })] });

    expect(renderFindings(findingsOf([outcome], [], none), ['true'])).toContain(words);
  });

  it('tells why a request that came could not fail', () => {
    const seen = [
      seenOf({ problem: 'the request did not come from a process that may be killed' }),
    ];
    const missed: Outcome = { ...brokenBy(lost, { seen }), verdict: 'missed' };

    expect(renderFindings(findingsOf([missed], [], none), ['true'])).toMatch(
      /^No fault was injected: the request did not come from a process that may be killed\n/,
    );
  });

  it('names what the program sent in place of the request that did not come', () => {
    const missed: Outcome = { ...brokenBy(lost), verdict: 'missed' };
    const seen = ['Get a', 'Put queue/1'].map((name) => seenOf({ name, text: name }));
    const found = findingsOf([{ ...missed, shown: attempt(0, { seen }) }], [], none);

    expect(renderFindings(found, ['true'])).toContain(
      'Requests that were sent:\n    Put queue/1\n    Get a\n',
    );
  });

  it('calls nobody safe with whom little was tried, in whatever form', () => {
    const folder = mkdtempSync(join(tmpdir(), 'corral-try-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const [page, junit] = [join(folder, 'page.html'), join(folder, 'junit.xml')];
    const survived: Outcome = { ...brokenBy(lost), verdict: 'survived' };
    const other: RequestFault = { ...lost, count: 2 };
    const found = findingsOf([survived], [other, other], none);
    writeFindingsPage(page, found, ['true']);
    writeJunit(junit, found, ['true']);

    expect(renderFindings(found, ['true'])).toBe(
      'Not enough coverage: no findings, but only 1 of 3 faults produced a result\n\n' +
        '✓ survived: answer-lost (1)\n- 2 faults not tried (out of time):\n' +
        '    Put queue/0#2=answer-lost\n    Put queue/0#2=answer-lost\n',
    );
    expect(getVerdict(found)).toBe('untested');
    expect(toReportObject(found, ['true'])).toMatchObject({ verdict: 'untested' });
    expect(readFileSync(page, 'utf8')).toContain('Not enough coverage');
    expect(readFileSync(junit, 'utf8')).toMatch(/tests="4" failures="0" skipped="2" errors="1"/);
    expect(getVerdict(findingsOf([survived], [other], none))).toBe('survived');
    expect(getVerdict(findingsOf([], [], none))).toBe('untested');
    expect(getVerdict(findingsOf([survived], [], none, { failsAlone: true }))).toBe('untested');
  });

  it("goes into JUnit's XML with what XML would take for its own", () => {
    const folder = mkdtempSync(join(tmpdir(), 'corral-try-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'junit.xml');
    // Half a pair, as from a line that was cut, is no character.
    const text = '<a> & "b"\u0007\ud83d\uffff';
    const found = findingsOf([brokenBy(lost, { output: [{ at: 0, text }] })], [lost], none);
    writeJunit(file, found, ['go', 'test']);
    const xml = readFileSync(file, 'utf8');

    expect(xml).toContain('tests="2" failures="1" skipped="1"');
    expect(xml).toContain('classname="corral try -- go test (');
    expect(xml).toContain('&lt;a&gt; &amp; &quot;b&quot;</failure>');
  });
});

describe('names of failed tests', () => {
  it.each([
    ['--- FAIL: TestQueue (0.51s)', 'TestQueue'],
    ['FAILED tests/test_queue.py::test_pop - AssertionError', 'tests/test_queue.py::test_pop'],
    ['FAIL: test_pop (queue.PopTest)', 'test_pop (queue.PopTest)'],
    ['\u001b[31m × takes each job once\u001b[39m 12ms', 'takes each job once'],
    ['not ok 2 - takes each job once', 'takes each job once'],
    ['✖ takes each job once (12.3ms)', 'takes each job once'],
    ['test queue::pop ... FAILED', 'queue::pop'],
  ])('%s', (line, name) => expect(findFailedTests(['ok', line, line])).toEqual([name]));
});

describe('the output that says why a test failed', () => {
  it('is the end, as most runners have it', () => {
    expect(extractFailureMessage(['a', 'b', 'c'], 2)).toEqual(['b', 'c']);
  });

  it('stands before the places in the code where a program in JavaScript has ended by it', () => {
    const lines = [
      'file:///a.mjs:3',
      '    ^',
      '',
      'TypeError: no seat',
      '    at a.mjs:3:9',
      '',
      'Node.js v20.20.2',
    ];

    expect(extractFailureMessage(lines, 1)).toEqual(['TypeError: no seat']);
  });

  it('stands below the name of the test in Go, whose clients log much', () => {
    const log = '{"level":"warn","msg":"retrying of unary invoker failed"}';
    const lines = [log, '--- FAIL: TestLetters (0.28s)', '    jobs_test.go:25: sent ["to Bob"]'];

    expect(extractFailureMessage([...lines, 'FAIL', 'FAIL\tjobs\t0.284s', 'FAIL'], 9)).toEqual([
      lines[2],
    ]);
    expect(extractFailureMessage(['--- FAIL: TestLetters (0.28s)', 'panic: no seat'], 1)).toEqual([
      'panic: no seat',
    ]);
  });

  it('stands behind the places in the code in Python', () => {
    const lines = [
      'Traceback (most recent call last):',
      '  File "test_jobs.py", line 30, in test_letters',
      '    self.assertEqual(sent, all)',
      "AssertionError: Lists differ: ['b'] != ['a', 'b']",
      '',
      "- ['b']",
      '-'.repeat(70),
      'FAILED (failures=1)',
    ];

    expect(extractFailureMessage(lines, 9)).toEqual([lines[3], lines[5]]);
  });

  it('stands before the numbers in TAP, which node --test prints', () => {
    const said = ['Expected:', '', '[', "  'a',", "  'b'", ']', 'should equal', '[]'];
    const before = ['not ok 1 - a seat', '  ---', '  error: |-'];
    const behind = ["  code: 'ERR_ASSERTION'", '  ...', '1..1', '# pass 0', '# fail 1'];
    const lines = [...before, ...said.map((line) => `    ${line}`), ...behind];

    expect(extractFailureMessage(lines, 9)).toEqual([
      'Expected:',
      "[ 'a', 'b' ]",
      'should equal',
      '[]',
    ]);
    expect(
      extractFailureMessage(['not ok 1 - a', '  ---', "  error: 'no seat'", ...behind], 9),
    ).toEqual(['no seat']);
  });
});

describe('the place of a failure in the output', () => {
  it.each([
    [['--- FAIL: TestA', '    a_test.go:9: log', '    a_test.go:25: lost'], 'a_test.go', 25],
    [
      ['  File "/x/test_a.py", line 30, in test_a', '  File "/x/a.py", line 4, in f'],
      '/x/test_a.py',
      30,
    ],
    [
      ["  location: '/x/a.test.js:3:1'", '  stack: |-', '    f (file:///x/a.test.js:8:3)'],
      '/x/a.test.js',
      8,
    ],
  ])('%j', (lines, file, line) => expect(findFailureLocation(lines)).toEqual({ file, line }));

  it.each([
    ['/shop/store.go', true],
    ['/shop/store_test.go', false],
  ])('of a panic in %s is outside the test: %s', (file, is) => {
    const frames = ['\t/usr/lib/go/src/testing/testing.go:1396 +0x24e', `\t${file}:12 +0x1d`];

    expect(hasCrashedOutsideTest(['panic: nil map', ...frames])).toBe(is);
  });
});
