// Tests how the Go runner finds and classifies a failure, given a test's source and its output.
import { describe, expect, it } from 'vitest';
import { parseOutput } from '../../src/runners/go/output.js';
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
func load(t *testing.T) {
	t.Helper()
	t.Logf("loading %s", key)
	value, err := get()
	must(t, err)
	if value == "" {
		t.Errorf("empty %s", key)
	}
}`;

/**
 * Returns the failure that the runner finds in `output`. `body` is the source of the test function,
 * and starts at line 2 of `a_test.go`. If it is undefined, no source files exist.
 */
function readFailure(
  body: string | undefined,
  output: string[],
  code = 1,
): TestFailure | undefined {
  const source = `func TestA(t *testing.T) {\n${body?.replace(/^/gm, '\t')}\n}\n`;
  const { cwd } = createRunnerContext(
    body === undefined
      ? {}
      : {
          'a_test.go': source,
          'b_test.go': helpers,
          'go.mod': 'module p',
          'conformance/suite.go': 't.Errorf("update: %v", err)\nt.Errorf("wrong token")',
          'app.go': 'logf("put: %v", err)\nmock.Send()',
        },
  );
  const lines = ['=== RUN   TestA', ...output].flatMap((text) => text.split('\n'));
  const roots = { directory: cwd, cwd };
  return toGoResult('TestA', parseOutput(lines, 'TestA'), { code, lines }, roots).failure;
}

const outputLine = (line: number, text: string, file = 'a_test.go'): string =>
  `    ${file}:${line}: ${text.replaceAll('\n', '\n        ')}`;

describe('the failure that is extracted from the output of a Go test', () => {
  it('is the first failed check, ignoring log messages and later failures', () => {
    const output = [
      outputLine(2, 'connecting'),
      outputLine(130, '2026-01-02T10:00:00.000Z\tWARN\tlease lost', 'logger.go'),
      outputLine(3, 'first'),
      zapWarning,
      outputLine(4, 'second'),
      failLine,
    ];

    expect(readFailure('t.Log("connecting")\nt.Error("first")\nt.Fatal("second")', output)).toEqual(
      {
        kind: 'assertion',
        message: 'first',
        file: 'a_test.go',
        line: 3,
        mayIgnoreErrors: false,
      },
    );
  });

  it('is the first failed check even when the checks are in another package of the module', () => {
    const output = [
      outputLine(1, 'update: EOF', 'suite.go'),
      outputLine(2, 'wrong token', 'suite.go'),
      failLine,
    ];

    expect(readFailure('conformance.Run(t)', output)).toMatchObject({
      kind: 'error',
      message: 'update: EOF',
      file: 'conformance/suite.go',
    });
  });

  it('is the t.Errorf message when a helper calls both t.Logf and t.Errorf', () => {
    const output = [
      outputLine(2, 'loading a'),
      outputLine(2, 'empty a'),
      outputLine(2, 'loading b'),
      failLine,
    ];

    expect(readFailure('load(t)', output)?.message).toBe('empty a');
  });

  it('is the t.Log message when t.FailNow follows it', () => {
    const failure = readFailure('t.Log(err)\nt.FailNow()', [outputLine(2, 'EOF'), failLine]);

    expect(failure).toMatchObject({ kind: 'error', message: 'EOF' });
  });

  it('says "failed without a message" when the test only called t.Log', () => {
    const output = [outputLine(2, 'EOF'), zapWarning, failLine];

    expect(readFailure('t.Log(err)', output)?.message).toBe('TestA failed without a message');
  });

  it('is the message of a mock, not a log message that the application prints afterward', () => {
    const output = [
      outputLine(2, 'Unexpected call', 'app.go'),
      outputLine(1, 'put: EOF', 'app.go'),
      failLine,
    ];

    expect(readFailure('run()', output)?.message).toBe('Unexpected call');
  });

  it('is the last message from a test file when the source code is unavailable', () => {
    const output = [
      outputLine(2, 'connecting'),
      outputLine(3, 'gone'),
      outputLine(9, 'closed', 'a.go'),
      failLine,
    ];

    expect(readFailure(undefined, output)).toMatchObject({
      message: 'gone',
      mayIgnoreErrors: true,
    });
  });

  it('is the failed check when the process was killed after that check', () => {
    const failure = readFailure('t.Error(err)\n<-done', [outputLine(2, 'EOF'), zapWarning], 137);

    expect(failure).toMatchObject({ kind: 'error', message: 'EOF', line: 2 });
  });

  it.each([1, 137])(
    'states only the exit code when the process logs messages and then exits with %i',
    (code) => {
      const failure = readFailure('t.Log(err)', [outputLine(2, 'EOF'), zapWarning], code);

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
    ['error', 'must(t, put())', 'EOF'],
    ['error', 'load(t)', 'EOF'],
    ['error', 'testutil.Ok(t, err)', 'EOF'],
    ['error', 'require.NoError(t, put())', testify('Received unexpected error:\nEOF')],
    ['error', 'assert.Nil(t, put())', testify('Expected nil, but got: &errors.errorString{}')],
    ['error', 'g.Expect(put()).To(Succeed())', '\nExpected success, but got an error:\n    EOF'],
    ['assertion', 't.Fatal("no err, (err)")', 'no err, (err)'],
    ['assertion', 't.Fatalf("got %d, %v", count, err)', 'got 2, <nil>'],
    ['assertion', 't.Fatalf("got %v, want %v", err, ErrLocked)', 'got <nil>, want locked'],
    ['assertion', 'if err == nil { t.Fatalf("want %v", e) }', 'want locked'],
    ['assertion', 'load(t)', 'empty a'],
    ['assertion', 'require.Error(t, err)', testify('An error is expected but got nil.')],
    ['assertion', 'assert.True(t, errors.Is(err, ErrLocked))', testify('Should be true')],
    ['assertion', 'assert.Nil(t, value)', testify('Expected nil, but got: "a"')],
    [
      'assertion',
      'g.Eventually(put).Should(Succeed())',
      '\nTimed out after 1.0s.\nUnexpected error:',
    ],
  ])('is "%s" when the statement `%s` prints %j', (kind, statement, message) => {
    const failure = readFailure(statement, [outputLine(2, message), failLine]);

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
    ['error', 'for ctx.Err() == nil {\n\tmust(t, put(ctx))'],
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
    [true, 'value, _ := store.Get(key)'],
    [true, '_ = store.Put(key)'],
    [true, 'store.Put(ctx,\n\tkey)'],
    [true, 'go store.Run()'],
    [true, 'go func() { b.Put(key) }()'],
    [true, 'mutex.Lock(ctx)'],
    [true, 'if value, _ := get(); value != "" {\n}'],
    [false, '_, err := store.Get(key)'],
    [false, 'value, _ := item.(string)\nfor i, _ := range keys() {\n}'],
    [false, 'if err := put(); isFatal(err) {\n}'],
    [false, 'defer store.Close()\ndefer func() {\n\t_ = store.Delete(key)\n}()'],
    [false, 't.Cleanup(func() { store.Close() })\nseed(t, store)\nrequire.NoError(t, put())'],
    [false, 'wg.Add(1)\nmu.Lock()\ncancel()\nclose(done)\ntime.Sleep(1)\nfmt.Println()'],
    [false, 'ops := []Op{\n\tOpPut(a),\n\tOpPut(b),\n}'],
    [false, '// store.Put(key)\ntext := `\nstore.Put(key)\n`'],
  ])('is %s when the code before the failure is %j', (expected, code) => {
    const output = [outputLine(code.split('\n').length + 2, 'gone'), failLine];

    const failure = readFailure(`${code}\nt.Fatal("gone")\nstore.Delete(key)`, output);

    expect(failure).toMatchObject({ message: 'gone', mayIgnoreErrors: expected });
  });

  it.each([
    [true, 'err != nil || v != "x"', 't.Fatalf("got %q", v)', 'got ""'],
    [true, 'v, err := get(); v != "x" || err != nil', 't.Fatal("wrong")', 'wrong'],
    [false, 'err != nil || v != "x"', 't.Fatalf("got %q, %v", v, err)', 'got "", <nil>'],
    [false, 'v == "" || v == "y"', 't.Fatal("wrong")', 'wrong'],
  ])('is %s when the failed check is `if %s { %s }`', (expected, condition, statement, message) => {
    const failure = readFailure(`if ${condition} {\n\t${statement}\n}`, [
      outputLine(3, message),
      failLine,
    ]);

    expect(failure).toMatchObject({ kind: 'assertion', mayIgnoreErrors: expected });
  });

  it('is true when a later t.Fatal reports an error, and false when t.Log reports it', () => {
    const output = [outputLine(2, 'wrong'), outputLine(3, 'EOF'), failLine];

    expect(readFailure('t.Errorf("wrong")\nt.Fatal(err)', output)?.mayIgnoreErrors).toBe(true);
    expect(readFailure('t.Errorf("wrong")\nt.Log(err)', output)?.mayIgnoreErrors).toBe(false);
  });

  it('also considers the calling test function when the failure is inside a helper', () => {
    const output = [outputLine(14, 'empty a', 'b_test.go'), failLine];

    expect(readFailure('load(t)', output)?.mayIgnoreErrors).toBe(false);
    expect(readFailure('store.Put(key)\nload(t)', output)?.mayIgnoreErrors).toBe(true);
  });
});
