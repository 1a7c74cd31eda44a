// Builds Go tests that call `Reconcile` directly, with the real `go` that is on PATH.
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { createInterface } from 'node:readline';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { goRunner } from '../../src/runners/go-commands/go-test.js';
import type { RunnerContext, TestResult } from '../../src/runners/runner.js';
import { createRunnerContext, runAlone } from './runner-context.js';

const hasGo = spawnSync('go', ['version']).status === 0;
if (!hasGo) reportNotTested('go is not installed: direct calls of Reconcile are not tested');

const reconciler = `package p
import ("errors"; "time")
type Request struct{ Name string }
type Result struct{ RequeueAfter time.Duration }
type terminalError struct{ error }
var ErrTerminal = &terminalError{errors.New("terminal")}
type R struct{ Calls int; Err error }
func (r *R) Reconcile(Request) (Result, error) {
  if r.Calls++; r.Calls == 1 { return Result{}, r.Err }
  return Result{}, nil
}
type Step struct{ R }
func (s *Step) Reconcile(object *Request) (Result, error) { return s.R.Reconcile(*object) }`;

/** The test always fails at line 7, with the number of calls. */
const testFile = (call: string, name = 'p'): string => `package ${name}
import ("fmt"; "testing"${name === 'p' ? '' : '; . "example.com/m"'})
func TestCalls(t *testing.T) {
  s := &Step{R{Err: fmt.Errorf("refused")}}
  r := &s.R
  ${call}
  t.Errorf("calls: %d", r.Calls)
}`;
const directCall = 'r.Reconcile(Request{})';

/** Responds as if every foreground call that asks for a requeue had got a fault. Records the kind of each call. */
async function serveCalls(kinds: string[]): Promise<string> {
  const server = createServer((socket) => {
    const input = createInterface(socket);
    input.once('line', (kind) => {
      kinds.push(kind);
      socket.write('call false\n');
      input.on('line', (line) =>
        socket.write(
          kind === 'foreground' && line === 'requeue' ? 'call true\n' : 'return false\n',
        ),
      );
    });
  });
  await once(server.listen({ host: '127.0.0.1', port: 0 }), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

type Outcome = {
  readonly result: TestResult;
  readonly warnings: readonly string[];
  readonly fileNames: readonly string[];
  readonly kinds: readonly string[];
  readonly buildCount: number;
};

async function runTest(
  files: Record<string, string>,
  { flags = [] as readonly string[], env = {} } = {},
): Promise<Outcome> {
  const [warnings, kinds]: [string[], string[]] = [[], []];
  let buildCount = 0;
  const base = createRunnerContext(
    { 'go.mod': 'module example.com/m\n\ngo 1.19\n', 'p.go': reconciler, ...files },
    { CORRAL_RECONCILE_ADDRESS: await serveCalls(kinds), ...env },
  );
  const context: RunnerContext = {
    ...base,
    isOperatorSuite: true,
    warn: (message) => void warnings.push(message),
    compile(invocation) {
      buildCount += Number(invocation.words.includes('test'));
      return base.compile(invocation);
    },
  };
  const [test] = await goRunner.list(['go', 'test', ...flags], context);
  const { result } = await runAlone(test!, context);
  return { result, warnings, fileNames: readdirSync(context.cwd), kinds, buildCount };
}

describe.runIf(hasGo)('a Go test that calls Reconcile directly', { timeout: 180_000 }, () => {
  it('is built once, with a retry, its own line numbers, and no new file in the project', async () => {
    const files = { 'p_test.go': testFile(directCall, 'p_test') };

    const { result, fileNames, buildCount } = await runTest(files, { flags: ['-cover'] });

    expect(result.failure).toMatchObject({ message: 'calls: 2', file: 'p_test.go', line: 7 });
    expect(fileNames).toEqual(['go.mod', 'p.go', 'p_test.go']);
    expect(buildCount).toBe(1);
  });

  it('is also retried in a directory that ./... skips', async () => {
    const files = { '_hidden/p_test.go': testFile(directCall, 'hidden') };

    expect((await runTest(files, { flags: ['./_hidden'] })).result.failure?.message).toBe(
      'calls: 2',
    );
  });

  it('reports a call on another goroutine as a background call, and does not report a nested call', async () => {
    const calls = `c := make(chan int); go func() { Outer{r}.Reconcile(Request{}); close(c) }(); <-c; Outer{r}.Reconcile(Request{})`;
    const outer = `type Outer struct{ r *R }
func (o Outer) Reconcile(request Request) (Result, error) { return o.r.Reconcile(request) }`;

    const { kinds } = await runTest({ 'p_test.go': `${testFile(calls)}\n${outer}` });

    expect(kinds).toEqual(['background', 'foreground']);
  });

  it('runs parallel subtests one after the other, also if a helper in another file starts them', async () => {
    const { result } = await runTest({
      'p_test.go': testFile(`inParallel(t, func() { ${directCall} })`),
      'helper_test.go': `package p
import "testing"
func inParallel(t *testing.T, run func()) { t.Run("a", func(t *testing.T) { t.Parallel(); run() }) }`,
    });

    // A parallel subtest would only start after its parent has counted the calls.
    expect(result.failure?.message).toBe('calls: 2');
  });

  it.each([
    ['a flag', { flags: ['-overlay', 'overlay.json'] }],
    ['GOFLAGS', { env: { GOFLAGS: '-overlay=overlay.json' } }],
  ])("keeps the user's overlay from %s", async (_, options) => {
    const files = {
      'p_test.go': testFile(directCall),
      'other.txt': testFile(`${directCall}; r.Calls *= 10`),
      'overlay.json': '{"Replace": {"p_test.go": "other.txt"}}',
    };

    expect((await runTest(files, options)).result.failure?.message).toBe('calls: 20');
  });

  it.each([
    ['after a terminal error', `r.Err = fmt.Errorf("%w", ErrTerminal); ${directCall}`],
    ['if it takes an object', 's.Reconcile(&Request{})'],
    ['on another goroutine', `c := make(chan int); go func() { ${directCall}; close(c) }(); <-c`],
  ])('is not retried %s', async (_, call) => {
    const { result, warnings } = await runTest({ 'p_test.go': testFile(call) });

    expect([result.failure?.message, warnings]).toEqual(['calls: 1', []]);
  });

  it('runs unchanged, with a warning, if the wrapper does not compile', async () => {
    const files = {
      'go.mod': 'module example.com/m\n\ngo 1.17\n',
      'p_test.go': testFile(directCall),
    };

    const { result, warnings } = await runTest(files);

    expect(result.failure?.message).toBe('calls: 1');
    expect(warnings).toEqual([expect.stringMatching(/^direct calls of Reconcile .*go1\.18/s)]);
  });
});
