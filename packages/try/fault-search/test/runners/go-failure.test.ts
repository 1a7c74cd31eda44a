// Tests how the Go runner finds and classifies a failure, given a test's source, its output and the plug-in's events.
import { describe, expect, it } from 'vitest';
import { parseOutput } from '../../src/runners/go/output.js';
import type { PluginEvent } from '../../src/runners/go/plugin.js';
import { toGoResult } from '../../src/runners/go/result.js';
import type { TestFailure } from '../../src/runners/runner.js';
import { createRunnerContext } from './runner-context.js';

const failLine = '--- FAIL: TestA (0.00s)';
const zapWarning = '{"level":"warn","msg":"retrying of unary invoker failed"}';
const helpers = `package p
func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
`;

const runner = 'testing.tRunner /go/src/testing/testing.go:1';

/** An event for a failure on a line of `TestA`. Each of the `inner` frames has the form `FUNCTION FILE:LINE`. */
function failAt(
  line: number,
  message: string,
  inner: string[] = [],
  outer = [runner],
): PluginEvent {
  const frames = [...inner, `p.TestA a_test.go:${line}`, ...outer].map((frame) => {
    const [name = '', file = '', lineNumber] = frame.split(/[ :]/);
    return { name, file, line: Number(lineNumber) };
  });
  const location = { file: 'a_test.go', line };
  return { type: 'failure', at: 7, location, message, frames, isInBubble: false };
}

/** Returns the failure that the runner finds. `body` is the test function's body, from line 2 of `a_test.go`. */
function readFailure(
  body: string | undefined,
  output: string[],
  events: readonly PluginEvent[] = [],
  code = 1,
): TestFailure | undefined {
  const source = `func TestA(t *testing.T) {\n${body?.replace(/^/gm, '\t')}\n}\n`;
  const { cwd } = createRunnerContext(
    body === undefined
      ? {}
      : {
          'a_test.go': source,
          'b_test.go': helpers,
          'app.go': 'func Each(visit func()) {\n\tvisit()\n}',
        },
  );
  const lines = ['=== RUN   TestA', ...output].flatMap((text) => text.split('\n'));
  const roots = { directory: cwd, cwd };
  return toGoResult('TestA', parseOutput(lines, 'TestA'), { code, lines }, roots, events).failure;
}

const outputLine = (line: number, text: string, file = 'a_test.go'): string =>
  `    ${file}:${line}: ${text.replaceAll('\n', '\n        ')}`;

describe('the failure that the plug-in reports', () => {
  const mark = '=== FIRST FAILURE';

  it('is the first one, with its time and its stack', () => {
    const events = [failAt(2, 'first\n'), failAt(3, 'second\n')];

    expect(readFailure('t.Error("first")\nt.Fatal("second")', [failLine], events)).toEqual({
      kind: 'assertion',
      message: 'first',
      file: 'a_test.go',
      line: 2,
      at: 7,
      stack: 'a_test.go:2',
      isHoldable: true,
    });
  });

  it.each(['have: connection reset', 'have: 0'])(
    'has the message %j that was printed before t.Fail, and not the last lines of output',
    (text) => {
      const output = [text, zapWarning, mark, ...Array<string>(20).fill('have: 2'), failLine];

      expect(readFailure('t.Fail()', output, [failAt(2, '')])).toMatchObject({
        message: text,
        line: 2,
      });
    },
  );

  it('has the t.Log message that t.FailNow follows', () => {
    const output = [outputLine(2, 'EOF'), mark, failLine];

    expect(readFailure('t.Log(err)\nt.FailNow()', output, [failAt(3, '')])).toMatchObject({
      kind: 'error',
      message: 'EOF',
    });
  });

  it('is classified by the check inside a helper, and located at the call of the helper', () => {
    const events = [failAt(2, 'EOF', ['p.must b_test.go:5'])];

    expect(readFailure('must(t, put())', [failLine], events)).toMatchObject({
      kind: 'error',
      file: 'a_test.go',
      stack: 'b_test.go:5\na_test.go:2',
    });
  });

  it('is reported even if the process was killed later', () => {
    const failure = readFailure('t.Error(err)\n<-done', [], [failAt(2, 'EOF')], 137);

    expect(failure).toMatchObject({ kind: 'error', message: 'EOF', line: 2 });
  });

  it.each([
    [
      false,
      'a callback of the application',
      ['p.TestA.func1 a_test.go:2', 'p.Each app.go:2'],
      [runner],
    ],
    [
      false,
      'the end of a gocheck suite',
      ['gopkg.in/check%2ev1.TestingT /check/run.go:1'],
      [runner],
    ],
    [undefined, 'another goroutine', [], []],
  ])('has isHoldable %s in %s', (expected, _, inner, outer) => {
    const failure = readFailure('run()', [failLine], [failAt(2, '', inner, outer)]);

    expect(failure?.isHoldable).toBe(expected);
  });
});

describe('the failure of a Go test without the plug-in', () => {
  it('is the first failed check that the source shows', () => {
    const output = [
      outputLine(2, 'connecting'),
      outputLine(3, 'first'),
      outputLine(4, 'second'),
      failLine,
    ];

    expect(readFailure('t.Log("connecting")\nt.Error("first")\nt.Fatal("second")', output)).toEqual(
      {
        kind: 'assertion',
        message: 'first',
        file: 'a_test.go',
        line: 3,
        isHoldable: false,
      },
    );
  });

  it('is the last message from a test file when the source code is unavailable', () => {
    const output = [
      outputLine(2, 'connecting'),
      outputLine(3, 'gone'),
      outputLine(9, 'closed', 'a.go'),
      failLine,
    ];

    expect(readFailure(undefined, output)?.message).toBe('gone');
  });

  it.each([1, 137])(
    'states only the exit code when the process logs messages and then exits with %i',
    (code) => {
      const failure = readFailure('t.Log(err)', [outputLine(2, 'EOF'), zapWarning], [], code);

      expect(failure?.message).toBe(`the test binary exited with ${code}`);
    },
  );
});

describe('the classification of a failed Go check as a returned error or a failed assertion', () => {
  const testify = (text: string): string =>
    `\n\tError Trace:\ta_test.go:2\n\tError:      \t${text.replaceAll('\n', '\n\t            \t')}`;

  it.each([
    ['error', 't.Fatal(err)', 'EOF'],
    ['error', 't.Errorf("put: %v", putErr)', 'put: EOF'],
    ['error', 't.Fatal(response.Err())', 'EOF'],
    ['error', 't.Fatalf("got %v, %v", response, err)', 'got <nil>, EOF'],
    ['error', 't.Fatalf("got %v, want %v", err, test.wantErr)', 'got EOF, want <nil>'],
    ['error', 'if err := put(); err != nil { t.Fatal("cannot put") }', 'cannot put'],
    ['error', 'testutil.Ok(t, err)', 'EOF'],
    ['error', 'require.NoError(t, put())', testify('Received unexpected error:\nEOF')],
    ['error', 'assert.Nil(t, put())', testify('Expected nil, but got: &errors.errorString{}')],
    ['error', 'g.Expect(put()).To(Succeed())', '\nExpected success, but got an error:\n    EOF'],
    ['assertion', 't.Fatal("no err, (err)")', 'no err, (err)'],
    ['assertion', 't.Fatalf("got %d, %v", count, err)', 'got 2, <nil>'],
    ['assertion', 't.Fatalf("got %v, want %v", err, ErrLocked)', 'got <nil>, want locked'],
    ['assertion', 'if err == nil { t.Fatalf("want %v", e) }', 'want locked'],
    ['assertion', 'require.Error(t, err)', testify('An error is expected but got nil.')],
    ['assertion', 'assert.True(t, errors.Is(err, ErrLocked))', testify('Should be true')],
    ['assertion', 'assert.Nil(t, value)', testify('Expected nil, but got: "a"')],
    [
      'assertion',
      'g.Eventually(put).Should(Succeed())',
      '\nTimed out after 1.0s.\nUnexpected error:',
    ],
  ])('is "%s" when the statement `%s` prints %j', (kind, statement, message) => {
    const failure = readFailure(statement, [failLine], [failAt(2, message)]);

    expect([failure?.kind, failure?.origin]).toEqual([
      kind,
      kind === 'error' ? 'application' : undefined,
    ]);
  });

  it.each([
    ['assertion', 'select {\ncase <-ctx.Done():\n\tt.Fatalf("no event: %v", ctx.Err())'],
    ['assertion', 'if err := waitCtx.Err(); err != nil {\n\tt.Fatalf("no event: %v", err)'],
    ['assertion', 'require.NoError(t, ctx.Err())'],
    ['error', 'select {\ncase <-session.Done():\n\tt.Fatalf("no event: %v", session.Err())'],
    ['error', 'for ctx.Err() == nil {\n\tt.Fatal(err)'],
  ])('is "%s" when the code %j reports an expired context', (kind, code) => {
    const output = [
      outputLine(code.split('\n').length + 1, 'no event: context deadline exceeded'),
      failLine,
    ];

    expect(readFailure(code, output)?.kind).toBe(kind);
  });

  it.each([
    [
      'error',
      'c.Assert(err, IsNil)',
      '... value *errors.errorString = &errors.errorString{} ("EOF")',
    ],
    ['assertion', 'c.Assert(err, NotNil)', '... value = nil'],
  ])('is "%s" for the gocheck statement `%s`', (kind, statement, message) => {
    const output = ['a_test.go:2:', `    ${statement}`, message, 'OOPS: 1 FAILED', failLine];

    expect(readFailure(statement, output)).toMatchObject({ kind, message, line: 2 });
  });

  it.each([
    ['error', 'So(err, ShouldBeNil)'],
    ['assertion', 'So(value, ShouldBeNil)'],
  ])('is "%s" for the GoConvey statement `%s`', (kind, statement) => {
    const output = [
      "  * a_test.go \n  Line 2:\n  Expected: nil\n  Actual:   'EOF'\n1 total",
      failLine,
    ];

    expect(readFailure(statement, output)).toMatchObject({
      kind,
      message: "Expected: nil\nActual:   'EOF'",
      line: 2,
    });
  });
});

describe('mayIgnoreErrors, which tells whether a Go test may have discarded an error', () => {
  it.each([
    [true, 'err != nil || v != "x"', 't.Fatalf("got %q", v)', 'got ""'],
    [true, 'v, err := get(); v != "x" || err != nil', 't.Fatal("wrong")', 'wrong'],
    [undefined, 'err != nil || v != "x"', 't.Fatalf("got %q, %v", v, err)', 'got "", <nil>'],
    [undefined, 'v == "" || v == "y"', 't.Fatal("wrong")', 'wrong'],
  ])('is %s when the failed check is `if %s { %s }`', (expected, condition, statement, message) => {
    const failure = readFailure(`if ${condition} {\n\t${statement}\n}`, [
      outputLine(3, message),
      failLine,
    ]);

    expect([failure?.kind, failure?.mayIgnoreErrors]).toEqual(['assertion', expected]);
  });

  it.each([
    [true, 't.Fatal(err)'],
    [undefined, 't.Fatal(count)'],
  ])('is %s when a later failure is `%s`', (expected, statement) => {
    const events = [failAt(2, 'wrong'), failAt(3, 'EOF')];

    expect(
      readFailure(`t.Errorf("wrong")\n${statement}`, [failLine], events)?.mayIgnoreErrors,
    ).toBe(expected);
  });
});
