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
import type { TestResult } from '../../src/runners/runner.js';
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

/** Responds as if every call that asks for a requeue had got a fault. */
async function serveCalls(): Promise<string> {
  const server = createServer((socket) => {
    socket.write('call false\n');
    createInterface(socket).on('line', (line) =>
      socket.write(line === 'requeue' ? 'call true\n' : 'return false\n'),
    );
  });
  await once(server.listen({ host: '127.0.0.1', port: 0 }), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function runTest(
  files: Record<string, string>,
  { flags = [] as readonly string[], env = {} } = {},
): Promise<{ result: TestResult; warnings: readonly string[]; fileNames: readonly string[] }> {
  const warnings: string[] = [];
  const context = {
    ...createRunnerContext(
      { 'go.mod': 'module example.com/m\n\ngo 1.19\n', 'p.go': reconciler, ...files },
      { CORRAL_RECONCILE_ADDRESS: await serveCalls(), ...env },
    ),
    isOperatorSuite: true,
    warn: (message: string) => void warnings.push(message),
  };
  const [test] = await goRunner.list(['go', 'test', ...flags], context);
  const { result } = await runAlone(test!, context);
  return { result, warnings, fileNames: readdirSync(context.cwd) };
}

describe.runIf(hasGo)('a Go test that calls Reconcile directly', { timeout: 180_000 }, () => {
  it('is built with a retry, its own line numbers, and no new file in the project', async () => {
    const files = { 'p_test.go': testFile(directCall, 'p_test') };

    const { result, fileNames } = await runTest(files, { flags: ['-cover'] });

    expect(result.failure).toMatchObject({ message: 'calls: 2', file: 'p_test.go', line: 7 });
    expect(fileNames).toEqual(['go.mod', 'p.go', 'p_test.go']);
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
