// The adapter for Ginkgo 2, against the real one.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { findGinkgo } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Activity, Exit, Test, TestResult, RunnerContext } from '../../src/runners/runner.js';
import { detectRunner } from '../../src/runners/detect-runner.js';
import { entrySource, specsSource, suiteFiles } from './ginkgo-suite.js';
import { runAlone, workbenchIn } from './workbench.js';

const ginkgo = findGinkgo();

const idsOf = (tests: readonly Test[]): string[] => tests.map(({ id }) => id);
const ranIn = ({ lines }: Exit): string[] =>
  lines.filter((line) => line.startsWith('ran ')).map((line) => line.slice(4));
const lineOf = (part: string, source = specsSource): number =>
  source.split('\n').findIndex((line) => line.includes(part)) + 1;
const at = (part: string): object => ({ file: 'specs_test.go', line: lineOf(part) });

async function list(words: readonly string[], bench: RunnerContext): Promise<readonly Test[]> {
  const runner = detectRunner(words, bench);
  if (runner === undefined) throw new Error(`no runner recognizes ${words.join(' ')}`);
  return runner.list(words, bench);
}

function named(id: string, tests: readonly Test[]): Test {
  const test = tests.flatMap((one) => [one, one.parent ?? one]).find((one) => one.id === id);
  if (test === undefined) throw new Error(`no ${id} among ${idsOf(tests).join(', ')}`);
  return test;
}

describe.skipIf(ginkgo === undefined)('a prebuilt binary with a Ginkgo suite', () => {
  let built = '';
  let binary = '';

  beforeAll(async () => {
    built = realpathSync(mkdtempSync(join(tmpdir(), 'corral-ginkgo-')));
    for (const [name, text] of Object.entries(suiteFiles)) writeFileSync(join(built, name), text);
    binary = (await ginkgo?.build(built)) ?? '';
  });

  afterAll(() => rmSync(built, { recursive: true, force: true }));

  /** In the directory of the source, where paths are relative. */
  function benchWith(env: RunnerContext['env'] = {}): RunnerContext {
    const bench = workbenchIn({}, env);
    return {
      ...bench,
      cwd: built,
      exec: (invocation) => bench.exec({ ...invocation, cwd: built }),
    };
  }

  async function resultOf(id: string, MODE = ''): Promise<TestResult> {
    return (await runAlone(named(id, await list([binary], benchWith())), benchWith({ MODE })))
      .result;
  }

  /** Runs a test with its inspector, and calls `onPause` wherever the suite waits for a byte on stdin. */
  async function drive(
    id: string,
    env: RunnerContext['env'],
    onPause: (
      line: string,
      look: () => Promise<Activity | undefined>,
      child: ChildProcess,
    ) => Promise<void> | void,
  ): Promise<{ result: TestResult; lines: string[] }> {
    const run = named(id, await list([binary], benchWith())).start();
    const { inspector, invocation } = run;
    const [program = '', ...args] = invocation.words;
    const child = spawn(program, args, { cwd: built, env: { ...invocation.env, ...env } });
    onTestFinished(() => void child.kill('SIGKILL'));
    if (inspector === undefined || child.pid === undefined) throw new Error('nothing to inspect');
    inspector.attach(child.pid);
    child.once('exit', () => inspector.detach());
    const lines: string[] = [];
    createInterface(child.stdout).on('line', (line) => {
      if (line.trim() === '' || !inspector.keeps(line)) return;
      lines.push(line);
      if (/^paused |^ran AfterSuite/.test(line)) void onPause(line, () => inspector.look(), child);
    });
    await once(child, 'close');
    return { result: run.read({ code: child.exitCode ?? 137, lines }), lines };
  }

  it('has a test for each spec, and one for its outermost Ordered container, which runs exactly that', async () => {
    const bench = benchWith();
    const tests = await list([binary, '-ginkgo.skip', 'outcome'], bench);
    expect(existsSync(join(built, 'plain-ran'))).toBe(false);

    const runs = [];
    for (const test of new Set(tests.flatMap((one) => [one.parent ?? [], one].flat()))) {
      const { exit, result } = await runAlone(test, bench);
      expect(result.status, test.id).toBe('passed');
      runs.push([test.id, test.group, ranIn(exit).filter((name) => !name.endsWith('Each'))]);
    }

    expect(runs).toEqual([
      ['TestPlain', '', []],
      ['cart adds', 'cart', ['adds']],
      ['cart adds twice', 'cart', ['adds twice']],
      ['cart takes (a+|[é]$\\ and more: 1', 'cart', ['takes']],
      ['cart repeats', 'cart', ['first']],
      ['cart repeats #2', 'cart', ['second']],
      ['cart loop 1', 'cart', ['loop 1']],
      ['cart loop 10', 'cart', ['loop 10']],
      ['cart table a', 'cart table', ['entry a']],
      ['cart table b', 'cart table', ['entry b']],
      ['cart twin is shared', 'cart twin', ['left']],
      ['cart twin is shared #2', 'cart twin', ['right']],
      ['order lifecycle', 'order', ['placed', 'paid', 'sent']],
      ['order lifecycle is placed', 'order lifecycle', ['placed']],
      ['order lifecycle later is paid', 'order lifecycle later', ['paid']],
      ['order lifecycle later is sent', 'order lifecycle later', ['sent']],
      ['order stands alone', 'order', ['alone']],
    ]);
  });

  it.each([
    [['-ginkgo.label-filter=fast'], ['cart adds', 'cart repeats #2']],
    [['-ginkgo.focus', 'loop', '--ginkgo.skip=10'], ['cart loop 1']],
    [
      [`-ginkgo.focus-file=specs_test.go:${lineOf('DescribeTable')}`],
      ['cart table a', 'cart table b'],
    ],
    [['-ginkgo.focus=is paid'], ['order lifecycle later is paid']],
    [['-test.run=Plain'], ['TestPlain']],
  ])('applies %j and keeps the ids', async (filters, ids) => {
    const bench = benchWith();

    const tests = await list([binary, '-test.run=Shop', ...filters], bench);

    expect(idsOf(tests)).toEqual(ids);
    const { exit, result } = await runAlone(named(ids[0] ?? '', tests), bench);
    expect(result.status).toBe('passed');
    expect(ranIn(exit).filter((name) => !name.endsWith('Each')).length).toBeLessThanOrEqual(1);
  });

  it("finds the suite without its source, and leaves the user's report files alone", async () => {
    const bench = workbenchIn({});
    cpSync(binary, join(bench.cwd, 'moved.test'));
    const flags = ['-ginkgo.json-report', 'r.json', '-ginkgo.junit-report=r.xml', '-ginkgo.vv'];

    const test = named('cart repeats #2', await list(['./moved.test', ...flags], bench));

    expect(ranIn((await runAlone(test, bench)).exit)).toEqual(['second']);
    expect(['r.json', 'r.xml'].filter((file) => existsSync(join(bench.cwd, file)))).toEqual([]);
  });

  it('does not inspect a binary with the race detector', async () => {
    const bench = workbenchIn({});
    cpSync(binary, join(bench.cwd, 'race.test'));
    // A real build with -race takes a minute. This is the name of the detector's runtime.
    appendFileSync(join(bench.cwd, 'race.test'), 'ThreadSanitizer');

    const test = named('cart adds', await list(['./race.test'], bench));

    expect(test.start().inspector).toBeUndefined();
  });

  it('passes a spec with programmatic focus', async () => {
    const bench = benchWith({ MODE: 'focused' });

    const tests = await list([binary], bench);

    expect(idsOf(tests)).toEqual(['TestPlain', 'cart is focused']);
    const { exit, result } = await runAlone(named('cart is focused', tests), bench);
    expect([exit.code, result.status]).toEqual([0, 'passed']);
  });

  it.each(['own-focus', 'own-report'])('claims nothing of a suite with its %s', async (MODE) => {
    expect(idsOf(await list([binary], benchWith({ MODE })))).toEqual(['TestPlain', 'TestShop']);
    await expect(list([binary, '-test.run=Shop'], benchWith({ MODE }))).rejects.toThrow(
      'TestShop calls RunSpecs with a configuration that overrides',
    );
    expect(await resultOf('cart loop 1', MODE)).toEqual({ status: 'not-run' });
  });

  it("shows Ginkgo's reason for refusing a filter", async () => {
    await expect(list([binary, '-ginkgo.label-filter=a &&'], benchWith())).rejects.toThrow(
      /dry run of TestShop exited with 1:.*Syntax Error/s,
    );
  });

  const inEntry = (part: string): object => ({
    file: 'entry_test.go',
    line: lineOf(part, entrySource),
  });

  it.each([
    [
      'outcome fails',
      '',
      {
        kind: 'assertion',
        message: 'Expected\n    <int>: 1\nto equal\n    <int>: 2',
        ...at('"fails"'),
      },
    ],
    [
      'outcome errs',
      '',
      { kind: 'error', message: 'Unexpected error:\n    get: refused\noccurred', ...at('"errs"') },
    ],
    [
      'outcome panics',
      '',
      {
        kind: 'crash',
        origin: 'test',
        message: 'panic: assignment to entry in nil map',
        ...at('"panics"'),
      },
    ],
    [
      'outcome panics in the application',
      '',
      { kind: 'crash', origin: 'application', ...at('divide(0)') },
    ],
    ['outcome gets an error', '', { kind: 'error', origin: 'application', mayIgnoreErrors: false }],
    ['outcome gets no error', '', { kind: 'assertion', mayIgnoreErrors: false }],
    ['outcome ignores an error', '', { kind: 'assertion', mayIgnoreErrors: true }],
    ['outcome flakes', '', { kind: 'assertion', ...at('"flakes"') }],
    [
      'outcome times out',
      '',
      {
        kind: 'timeout',
        message: expect.stringMatching(/^A spec timeout occurred\n.*<int>: 3$/s) as unknown,
        ...at('Eventually(ctx'),
      },
    ],
    [
      'outcome crashes',
      '',
      { kind: 'crash', message: 'panic: address already in use', ...at('"crashes"') },
    ],
    [
      'outcome asserts in a goroutine',
      '',
      {
        kind: 'crash',
        message: expect.stringMatching(/GinkgoRecover.*\n.*Expect\(4\)/) as unknown,
        ...at('Expect(4)'),
      },
    ],
    ['outcome cleans up badly', '', { message: 'left over', phase: 'clean-up' }],
    ['cart adds', 'before-suite', { phase: 'set-up', ...inEntry('"before-suite"') }],
    ['cart adds', 'after-suite', { phase: 'clean-up', ...inEntry('"after-suite"') }],
    ['cart adds', 'fail-after', { message: 'leaked a goroutine' }],
    ['order lifecycle', 'unpaid', at('"unpaid"')],
  ])('tells why "%s" fails %s', async (id, mode, failure) => {
    const result = await resultOf(id, mode);

    expect(result).toMatchObject({ status: 'failed', failure });
    expect(result.failure?.phase).toBe('phase' in failure ? failure.phase : undefined);
  });

  it('tells of skipped specs and of retries', async () => {
    expect(await resultOf('outcome skips')).toEqual({ status: 'skipped' });
    expect(await resultOf('cart adds', 'skip-suite')).toEqual({ status: 'skipped' });
    expect(await resultOf('outcome flakes', 'own-retries')).toMatchObject({
      status: 'passed',
      isRetried: true,
    });
  });

  it('tells when each phase began and when the test gave up', async () => {
    const before = Date.now();

    const { phases = [], failure } = await resultOf('order lifecycle', 'unpaid');

    expect(phases.map(({ phase }) => phase)).toEqual(['set-up', 'body', 'clean-up']);
    const [setUp, body, cleanUp] = phases.map((one) => one.at);
    const times = [before, setUp, body, failure?.at, cleanUp, Date.now()].map(Number);
    expect(times).toEqual(times.filter(Number.isFinite).toSorted((a, b) => a - b));
  });

  it.each(['', 'slow-clean-up'])('shows where a stopped spec was waiting %s', async (MODE) => {
    const { result } = await drive('outcome hangs', { MODE }, async (line, look, child) => {
      const isPaused = line.startsWith('paused');
      // The line arrives before the spec has got from printing it to waiting.
      const functions = async (): Promise<string> => ((await look())?.stacks ?? []).join();
      if (isPaused)
        await vi.waitUntil(async () => (await functions()).includes('waitForGate'), 10_000);
      child.kill(isPaused ? 'SIGTERM' : 'SIGKILL');
    });

    expect(result.failure).toMatchObject({
      kind: 'timeout',
      message:
        'still waiting in [It] when the run was stopped, at the step "waiting for the invoice"',
      ...at('func waitForGate'),
    });
  });

  it('keeps the failure of a spec whose suite is killed during its clean-up', async () => {
    const { result } = await drive(
      'outcome errs',
      { MODE: 'slow-clean-up' },
      (_line, _look, child) => {
        child.kill('SIGKILL');
      },
    );

    expect(result.failure).toEqual({
      kind: 'error',
      origin: 'application',
      mayIgnoreErrors: false,
      message: 'Unexpected error:\n    get: refused\noccurred',
      ...at('"errs"'),
    });
  });

  it("shows the stacks of the test's own goroutines, and hides the reports", async () => {
    const stacks: string[][] = [];

    const { result, lines } = await drive(
      'outcome has goroutines',
      { PAUSES: '1' },
      async (_line, look, child) => {
        for (let i = 0; i < 100; i += 1) {
          const own = (await look())?.stacks.map((stack) =>
            stack.filter((name) => /\.(?:pause|worker|controller)$/.test(name)),
          );
          if (own !== undefined) stacks.push(own.flat().map((name) => name.replace(/.*\./, '')));
        }
        child.stdin?.write('.');
      },
    );

    expect([...new Set(stacks.map(String))]).toEqual(['pause,worker']);
    expect(result.failure?.message).toBe('at the end');
    expect(
      lines.filter((line) => /progress report|goroutine \d|Runtime|^ +-+$/.test(line)),
    ).toEqual([]);
  });

  it.each([
    ['', 'set-up body body body body body body body clean-up'],
    ['unpaid', 'set-up body body body body clean-up'],
  ])('takes the hooks between Ordered specs for the body %s', async (MODE, expected) => {
    const phases: unknown[] = [];

    await drive('order lifecycle', { PAUSES: '1', MODE }, async (_line, look, child) => {
      phases.push((await look())?.phase);
      child.stdin?.write('.');
    });

    expect(phases.join(' ')).toBe(expected);
  });
});

describe.skipIf(ginkgo === undefined)('packages with Ginkgo suites', () => {
  const suiteWith = (specs: string, head = ''): string => `${head}package p
import ("flag"; "fmt"; "testing"; . "github.com/onsi/ginkgo/v2")
var shop = flag.String("shop", "none", "")
func TestIt(t *testing.T) { RunSpecs(t, "Suite") }
func say() { fmt.Println("\\nran", *shop) }
${specs}`;
  const project = (): RunnerContext =>
    workbenchIn(
      {
        'a/a_test.go': suiteWith('var _ = It("one", say)\nvar _ = It("two", Label("slow"), say)'),
        'b/plain_test.go': 'package p\nimport "testing"\nfunc TestPlain(t *testing.T) {}',
        'e2e/e2e_test.go': suiteWith('var _ = It("one", say)', '//go:build e2e\n\n'),
        'vendor/v/v_test.go': 'not Go',
      },
      ginkgo?.env,
    );

  it('go test names the package where there are several', async () => {
    const bench = project();

    const tests = await list('go test -vet=off -tags e2e ./...'.split(' '), bench);

    expect(idsOf(tests)).toEqual(['a: one', 'a: two', 'b.TestPlain', 'e2e: one']);
    expect((await runAlone(named('e2e: one', tests), bench)).result.status).toBe('passed');
  });

  it.each(['go test -vet=off ./...', 'ginkgo -r --vet=off'])(
    '%s keeps a suite that cannot be listed as one Go test',
    async (command) => {
      const failing = suiteWith('').replace('RunSpecs(', 't.Fatal("no cluster"); RunSpecs(');
      const bench = workbenchIn(
        { 'a/a_test.go': suiteWith('var _ = It("one", say)'), 'e2e/e2e_test.go': failing },
        ginkgo?.env,
      );

      const tests = await list(command.split(' '), bench);

      expect(idsOf(tests)).toEqual(['a: one', 'e2e.TestIt']);
      const { result } = await runAlone(named('e2e.TestIt', tests), bench);
      expect(result.failure?.message).toBe('no cluster');
    },
  );

  it('ginkgo -r passes filters and arguments only to the suites, and skips what tags exclude', async () => {
    const bench = project();
    const command = 'ginkgo -r -p --vet off --label-filter !slow -- -shop tea';

    const tests = await list(command.split(' '), bench);

    expect(idsOf(tests)).toEqual(['a: one', 'b.TestPlain']);
    expect(ranIn((await runAlone(named('a: one', tests), bench)).exit)).toEqual(['tea']);
    expect((await runAlone(named('b.TestPlain', tests), bench)).result.status).toBe('passed');
  });

  it('ginkgo takes tags, skipped packages and precompiled binaries', async () => {
    const bench = project();
    await ginkgo?.build(join(bench.cwd, 'a'));
    const command = 'ginkgo run --vet=off --tags=e2e --skip-package=./b a/suite.test ./b ./e2e/...';

    const tests = await list(command.split(' '), bench);

    expect(idsOf(tests)).toEqual(['a/suite.test: one', 'a/suite.test: two', 'e2e: one']);
    const { exit, result } = await runAlone(named('a/suite.test: two', tests), bench);
    expect(result.status).toBe('passed');
    expect(exit.lines).toContain(`Running Suite: Suite - ${join(bench.cwd, 'a')}`);
  });
});
