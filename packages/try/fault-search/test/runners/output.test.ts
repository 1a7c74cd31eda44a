// Tests how failures are extracted from the output of a command that uses no known test runner.
import { describe, expect, it } from 'vitest';
import {
  extractFailureMessage,
  findFailedTests,
  findFailureLocation,
  findSkipMessage,
  hasCrashedOutsideTest,
} from '../../src/runners/output.js';

describe('findFailedTests', () => {
  it.each([
    ['--- FAIL: TestQueue (0.51s)', 'TestQueue'],
    ['FAILED tests/test_queue.py::test_pop - AssertionError', 'tests/test_queue.py::test_pop'],
    ['FAIL: test_pop (queue.PopTest)', 'test_pop (queue.PopTest)'],
    ['\u001b[31m × takes each job once\u001b[39m 12ms', 'takes each job once'],
    ['not ok 2 - takes each job once', 'takes each job once'],
    ['✖ takes each job once (12.3ms)', 'takes each job once'],
    ['test queue::pop ... FAILED', 'queue::pop'],
  ])('finds the test name in the line %j', (line, name) =>
    expect(findFailedTests(['ok', line, line])).toEqual([name]),
  );
});

describe('extractFailureMessage', () => {
  it('returns the last lines when the output format is unknown', () => {
    expect(extractFailureMessage(['a', 'b', 'c'], 2)).toEqual(['b', 'c']);
  });

  it('returns the message of an uncaught Node.js error without its stack trace', () => {
    const lines = [
      'file:///a.mjs:3',
      '    ^',
      '',
      'TypeError: no slot',
      '    at a.mjs:3:9',
      '',
      'Node.js v20.20.2',
    ];

    expect(extractFailureMessage(lines, 1)).toEqual(['TypeError: no slot']);
  });

  it('returns the message of a failed Go test without the log lines of the etcd client', () => {
    const log = '{"level":"warn","msg":"retrying of unary invoker failed"}';
    const lines = [log, '--- FAIL: TestLetters (0.28s)', '    jobs_test.go:25: sent ["to Bob"]'];

    expect(extractFailureMessage([...lines, 'FAIL', 'FAIL\tjobs\t0.284s', 'FAIL'], 9)).toEqual([
      lines[2],
    ]);
    expect(extractFailureMessage(['--- FAIL: TestLetters (0.28s)', 'panic: no slot'], 1)).toEqual([
      'panic: no slot',
    ]);
  });

  const goLog = [
    '    a_test.go:3: put: EOF',
    '    a_test.go:5: gone',
    '        for good',
    '    logger.go:9: closed',
  ];

  it.each([
    [['--- FAIL: TestA (0.1s)', ...goLog, '--- FAIL: TestB (0.1s)', '    a_test.go:9: other']],
    [['=== RUN   TestA', ...goLog, '--- FAIL: TestA (0.1s)', 'FAIL']],
  ])('returns only the last message that a Go test file printed, given the output %j', (lines) => {
    expect(extractFailureMessage(lines, 9)).toEqual(goLog.slice(1, 3));
    expect(findFailureLocation(lines)).toEqual({ file: 'a_test.go', line: 5 });
  });

  it('returns the error message that follows a Python traceback', () => {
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

  it('returns the error field of TAP output, and joins short arrays into one line', () => {
    const message = ['Expected:', '', '[', "  'a',", "  'b'", ']', 'should equal', '[]'];
    const before = ['not ok 1 - a slot', '  ---', '  error: |-'];
    const after = ["  code: 'ERR_ASSERTION'", '  ...', '1..1', '# pass 0', '# fail 1'];
    const lines = [...before, ...message.map((line) => `    ${line}`), ...after];

    expect(extractFailureMessage(lines, 9)).toEqual([
      'Expected:',
      "[ 'a', 'b' ]",
      'should equal',
      '[]',
    ]);
    expect(
      extractFailureMessage(['not ok 1 - a', '  ---', "  error: 'no slot'", ...after], 9),
    ).toEqual(['no slot']);
  });
});

describe('findFailureLocation', () => {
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
  ])('finds the file and line of the failure in the output %j', (lines, file, line) =>
    expect(findFailureLocation(lines)).toEqual({ file, line }),
  );
});

describe('hasCrashedOutsideTest', () => {
  it.each([
    [true, 'example.com/shop.Get', '/shop/store.go'],
    [true, 'example.com/shop/internal/db.Get', '/src/internal/db/db.go'],
    [true, 'go.etcd.io/etcd/client/v3.(*Client).Close', '/home/test/client.go'],
    [false, 'example.com/shop.TestGet.func1', '/shop/store_test.go'],
    [false, 'example.com/shop/test/utils.Load', '/shop/test/utils/utils.go'],
    [false, 'net/http.(*Client).Do', 'net/http/client.go'],
    [false, 'github.com/stretchr/testify/assert.Len', '/mod/assert/assertions.go'],
  ])('returns %s for a panic in the function %s', (expected, name, file) => {
    const lines = [
      'panic: nil map',
      'goroutine 6 [running]:',
      'testing.tRunner.func1.2({0x1, 0x2})',
      '\t/usr/lib/go/src/testing/testing.go:1396 +0x24e',
      `${name}(0x0, {0x1, 0x2})`,
      `\t${file}:12 +0x1d`,
      'example.com/shop.TestGet(0x0?)',
      '\t/shop/store_test.go:7 +0x1d',
    ];

    expect(hasCrashedOutsideTest(lines)).toBe(expected);
  });

  it('returns false when the panic is a test timeout', () => {
    expect(hasCrashedOutsideTest(['panic: test timed out after 1s'])).toBe(false);
  });
});

it.each([
  ['Go', '    a_test.go:8: starting\n    a_test.go:10: set STORE\n--- SKIP: TestA (0.00s)\nPASS'],
  [
    'Ginkgo',
    'S [SKIPPED] [0.000 seconds]\n  [SKIPPED] in [It] - a_test.go:9\n  [SKIPPED] set STORE',
  ],
  ['pytest', 'SKIPPED [1] test_a.py:3: set STORE'],
  ['unittest', "test_a (a.T) ... skipped 'set STORE'"],
  ['TAP', 'ok 1 - a # SKIP\nok 2 - b # SKIP set STORE'],
  ['node --test', '﹣ a (0.4ms) # SKIP\n﹣ b (0.5ms) # set STORE'],
])('finds the message of a skipped test in the output of %s', (_, output) => {
  expect(findSkipMessage(output.split('\n'))).toBe('set STORE');
});

it('finds no skip message in the log of a Go test that passed', () => {
  expect(findSkipMessage(['    a_test.go:8: starting', '--- PASS: TestA (0.00s)'])).toBeUndefined();
});
