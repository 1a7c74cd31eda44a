// Tests the Ginkgo runner with real Ginkgo 2 suites.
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
import { detectRunner } from '../../src/execution/detect-runner.js';
import { entrySource, specsSource, suiteFiles } from './ginkgo-suite.js';
import { runAlone, createRunnerContext } from './runner-context.js';

const ginkgo = findGinkgo();

const toIds = (tests: readonly Test[]): string[] => tests.map(({ id }) => id);
const findExecuted = ({ lines }: Exit): string[] =>
  lines.filter((line) => line.startsWith('ran ')).map((line) => line.slice(4));
const findLine = (part: string, source = specsSource): number =>
  source.split('\n').findIndex((line) => line.includes(part)) + 1;
const locate = (part: string): object => ({ file: 'specs_test.go', line: findLine(part) });

async function list(command: readonly string[], context: RunnerContext): Promise<readonly Test[]> {
  const runner = detectRunner(command, context);
  if (runner === undefined) throw new Error(`no runner recognizes ${command.join(' ')}`);
  return runner.list(command, context);
}

function findTest(id: string, tests: readonly Test[]): Test {
  const match = tests.flatMap((test) => [test, test.parent ?? test]).find((test) => test.id === id);
  if (match === undefined) throw new Error(`no ${id} among ${toIds(tests).join(', ')}`);
  return match;
}

describe.skipIf(ginkgo === undefined)('the Ginkgo runner with a precompiled test binary', () => {
  let buildDirectory = '';
  let binary = '';

  beforeAll(async () => {
    buildDirectory = realpathSync(mkdtempSync(join(tmpdir(), 'corral-ginkgo-')));
    for (const [name, text] of Object.entries(suiteFiles))
      writeFileSync(join(buildDirectory, name), text);
    binary = (await ginkgo?.build(buildDirectory)) ?? '';
  });

  afterAll(() => rmSync(buildDirectory, { recursive: true, force: true }));

  /**
   * Creates a context that runs commands in the source directory, so that reported paths are
   * relative.
   */
  function createContext(env: RunnerContext['env'] = {}): RunnerContext {
    const context = createRunnerContext({}, env);
    return {
      ...context,
      cwd: buildDirectory,
      exec: (invocation) => context.exec({ ...invocation, cwd: buildDirectory }),
    };
  }

  async function runById(id: string, MODE = ''): Promise<TestResult> {
    return (
      await runAlone(findTest(id, await list([binary], createContext())), createContext({ MODE }))
    ).result;
  }

  /**
   * Runs one test, and calls `onPause` each time the suite prints that it has paused. The callback
   * can sample what the process is doing, and resume it by writing a byte to its stdin.
   */
  async function runWithPauses(
    id: string,
    env: RunnerContext['env'],
    onPause: (
      line: string,
      sampleActivity: () => Promise<Activity | undefined>,
      child: ChildProcess,
    ) => Promise<void> | void,
  ): Promise<{ result: TestResult; lines: string[] }> {
    const run = findTest(id, await list([binary], createContext())).start();
    const { inspector, invocation } = run;
    const [program = '', ...args] = invocation.words;
    const child = spawn(program, args, { cwd: buildDirectory, env: { ...invocation.env, ...env } });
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

  it('lists each spec and each outermost Ordered container as a test that can run on its own', async () => {
    const context = createContext();
    const tests = await list([binary, '-ginkgo.skip', 'outcome'], context);
    expect(existsSync(join(buildDirectory, 'plain-ran'))).toBe(false);

    const runs = [];
    for (const test of new Set(tests.flatMap((test) => [test.parent ?? [], test].flat()))) {
      const { exit, result } = await runAlone(test, context);
      expect(result.status, test.id).toBe('passed');
      runs.push([test.id, test.group, findExecuted(exit).filter((name) => !name.endsWith('Each'))]);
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
      [`-ginkgo.focus-file=specs_test.go:${findLine('DescribeTable')}`],
      ['cart table a', 'cart table b'],
    ],
    [['-ginkgo.focus=is paid'], ['order lifecycle later is paid']],
    [['-test.run=Plain'], ['TestPlain']],
  ])(
    'lists only the specs that match the flags %j, without changing their IDs',
    async (filters, ids) => {
      const context = createContext();

      const tests = await list([binary, '-test.run=Shop', ...filters], context);

      expect(toIds(tests)).toEqual(ids);
      const { exit, result } = await runAlone(findTest(ids[0] ?? '', tests), context);
      expect(result.status).toBe('passed');
      expect(
        findExecuted(exit).filter((name) => !name.endsWith('Each')).length,
      ).toBeLessThanOrEqual(1);
    },
  );

  it("runs a spec when the source is unavailable, and does not write the user's report files", async () => {
    const context = createRunnerContext({});
    cpSync(binary, join(context.cwd, 'moved.test'));
    const flags = ['-ginkgo.json-report', 'r.json', '-ginkgo.junit-report=r.xml', '-ginkgo.vv'];

    const test = findTest('cart repeats #2', await list(['./moved.test', ...flags], context));

    expect(findExecuted((await runAlone(test, context)).exit)).toEqual(['second']);
    expect(['r.json', 'r.xml'].filter((file) => existsSync(join(context.cwd, file)))).toEqual([]);
  });

  it('does not sample stack traces when the binary was built with the race detector', async () => {
    const context = createRunnerContext({});
    cpSync(binary, join(context.cwd, 'race.test'));
    // A real build with -race takes a minute, so fake one by appending the name of the race
    // detector's runtime, which is what the runner looks for.
    appendFileSync(join(context.cwd, 'race.test'), 'ThreadSanitizer');

    const test = findTest('cart adds', await list(['./race.test'], context));

    expect(test.start().inspector).toBeUndefined();
  });

  it('reports a spec that is focused with FIt as passed, with exit code 0', async () => {
    const context = createContext({ MODE: 'focused' });

    const tests = await list([binary], context);

    expect(toIds(tests)).toEqual(['TestPlain', 'cart is focused']);
    const { exit, result } = await runAlone(findTest('cart is focused', tests), context);
    expect([exit.code, result.status]).toEqual([0, 'passed']);
  });

  it.each(['own-focus', 'own-report'])(
    "does not list individual specs when the suite overrides Ginkgo's configuration (%s)",
    async (MODE) => {
      expect(toIds(await list([binary], createContext({ MODE })))).toEqual([
        'TestPlain',
        'TestShop',
      ]);
      await expect(list([binary, '-test.run=Shop'], createContext({ MODE }))).rejects.toThrow(
        'TestShop calls RunSpecs with a configuration that overrides',
      );
      expect(await runById('cart loop 1', MODE)).toEqual({ status: 'not-run' });
    },
  );

  it("throws Ginkgo's error message when a filter is invalid", async () => {
    await expect(list([binary, '-ginkgo.label-filter=a &&'], createContext())).rejects.toThrow(
      /dry run of TestShop exited with 1:.*Syntax Error/s,
    );
  });

  const locateInEntry = (part: string): object => ({
    file: 'entry_test.go',
    line: findLine(part, entrySource),
  });

  it.each([
    [
      'outcome fails',
      '',
      {
        kind: 'assertion',
        message: 'Expected\n    <int>: 1\nto equal\n    <int>: 2',
        ...locate('"fails"'),
      },
    ],
    [
      'outcome errs',
      '',
      {
        kind: 'error',
        message: 'Unexpected error:\n    get: refused\noccurred',
        ...locate('"errs"'),
      },
    ],
    [
      'outcome panics',
      '',
      {
        kind: 'crash',
        origin: 'test',
        message: 'panic: assignment to entry in nil map',
        ...locate('"panics"'),
      },
    ],
    [
      'outcome panics in the application',
      '',
      { kind: 'crash', origin: 'application', ...locate('divide(0)') },
    ],
    ['outcome gets an error', '', { kind: 'error', origin: 'application' }],
    ['outcome gets no error', '', { kind: 'assertion' }],
    ['outcome ignores an error', '', { kind: 'assertion' }],
    ['outcome flakes', '', { kind: 'assertion', ...locate('"flakes"') }],
    [
      'outcome times out',
      '',
      {
        kind: 'timeout',
        message: expect.stringMatching(/^A spec timeout occurred\n.*<int>: 3$/s) as unknown,
        ...locate('Eventually(ctx'),
      },
    ],
    [
      'outcome crashes',
      '',
      { kind: 'crash', message: 'panic: address already in use', ...locate('"crashes"') },
    ],
    [
      'outcome asserts in a goroutine',
      '',
      {
        kind: 'crash',
        message: expect.stringMatching(/GinkgoRecover.*\n.*Expect\(4\)/) as unknown,
        ...locate('Expect(4)'),
      },
    ],
    ['outcome cleans up badly', '', { message: 'left over', phase: 'clean-up' }],
    ['cart adds', 'before-suite', { phase: 'set-up', ...locateInEntry('"before-suite"') }],
    ['cart adds', 'after-suite', { phase: 'clean-up', ...locateInEntry('"after-suite"') }],
    ['cart adds', 'fail-after', { message: 'leaked a goroutine' }],
    ['order lifecycle', 'unpaid', locate('"unpaid"')],
  ])(
    'reports the cause of the failure of the spec "%s" (suite mode "%s")',
    async (id, mode, failure) => {
      const result = await runById(id, mode);

      expect(result).toMatchObject({ status: 'failed', failure });
      expect(result.failure?.phase).toBe('phase' in failure ? failure.phase : undefined);
    },
  );

  it('reports when a spec was skipped or retried', async () => {
    expect(await runById('outcome skips')).toEqual({ status: 'skipped' });
    expect(await runById('cart adds', 'skip-suite')).toEqual({ status: 'skipped' });
    expect(await runById('outcome flakes', 'own-retries')).toMatchObject({
      status: 'passed',
      isRetried: true,
    });
  });

  it('reports the start time of each phase and the time of the failure', async () => {
    const before = Date.now();

    const { phases = [], failure } = await runById('order lifecycle', 'unpaid');

    expect(phases.map(({ phase }) => phase)).toEqual(['set-up', 'body', 'clean-up']);
    const [setUp, body, cleanUp] = phases.map((phase) => phase.at);
    const times = [before, setUp, body, failure?.at, cleanUp, Date.now()].map(Number);
    expect(times).toEqual(times.filter(Number.isFinite).toSorted((a, b) => a - b));
  });

  it.each(['', 'slow-clean-up'])(
    'reports where a hanging spec was waiting when it was stopped (suite mode "%s")',
    async (MODE) => {
      const { result } = await runWithPauses(
        'outcome hangs',
        { MODE },
        async (line, sampleActivity, child) => {
          const isPaused = line.startsWith('paused');
          // The spec prints "paused" just before it blocks, so poll until its stack shows the blocking
          // call.
          const readStackFunctions = async (): Promise<string> =>
            ((await sampleActivity())?.stacks ?? []).join();
          if (isPaused)
            await vi.waitUntil(
              async () => (await readStackFunctions()).includes('waitForGate'),
              10_000,
            );
          child.kill(isPaused ? 'SIGTERM' : 'SIGKILL');
        },
      );

      expect(result.failure).toMatchObject({
        kind: 'timeout',
        message:
          'still waiting in [It] when the run was stopped, at the step "waiting for the invoice"',
        ...locate('func waitForGate'),
      });
    },
  );

  it('keeps the failure of a spec when the process is killed during the suite cleanup', async () => {
    const { result } = await runWithPauses(
      'outcome errs',
      { MODE: 'slow-clean-up' },
      (_line, _sampleActivity, child) => {
        child.kill('SIGKILL');
      },
    );

    expect(result.failure).toEqual({
      kind: 'error',
      origin: 'application',
      // A precompiled binary lacks the plug-in.
      mayIgnoreErrors: true,
      message: 'Unexpected error:\n    get: refused\noccurred',
      ...locate('"errs"'),
    });
  });

  it("samples only the test's own goroutines, and removes Ginkgo's progress reports from the output", async () => {
    const stacks: string[][] = [];

    const { result, lines } = await runWithPauses(
      'outcome has goroutines',
      { PAUSES: '1' },
      async (_line, sampleActivity, child) => {
        for (let i = 0; i < 100; i += 1) {
          const testFrames = (await sampleActivity())?.stacks.map((stack) =>
            stack.filter((name) => /\.(?:pause|worker|controller)$/.test(name)),
          );
          if (testFrames !== undefined)
            stacks.push(testFrames.flat().map((name) => name.replace(/.*\./, '')));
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
  ])(
    'counts the hooks between Ordered specs as part of the test body (suite mode "%s")',
    async (MODE, expected) => {
      const phases: unknown[] = [];

      await runWithPauses(
        'order lifecycle',
        { PAUSES: '1', MODE },
        async (_line, sampleActivity, child) => {
          phases.push((await sampleActivity())?.phase);
          child.stdin?.write('.');
        },
      );

      expect(phases.join(' ')).toBe(expected);
    },
  );
});

describe.skipIf(ginkgo === undefined)('the Ginkgo runner with Go source packages', () => {
  const createSuiteSource = (specs: string, head = ''): string => `${head}package p
import ("flag"; "fmt"; "testing"; . "github.com/onsi/ginkgo/v2")
var shop = flag.String("shop", "none", "")
func TestIt(t *testing.T) { RunSpecs(t, "Suite") }
func say() { fmt.Println("\\nran", *shop) }
${specs}`;
  const project = (): RunnerContext =>
    createRunnerContext(
      {
        'a/a_test.go': createSuiteSource(
          'var _ = It("one", say)\nvar _ = It("two", Label("slow"), say)',
        ),
        'b/plain_test.go': 'package p\nimport "testing"\nfunc TestPlain(t *testing.T) {}',
        'e2e/e2e_test.go': createSuiteSource('var _ = It("one", say)', '//go:build e2e\n\n'),
        'vendor/v/v_test.go': 'not Go',
      },
      ginkgo?.env,
    );

  it('prefixes test IDs with the package name when `go test` covers several packages', async () => {
    const context = project();

    const tests = await list('go test -vet=off -tags e2e ./...'.split(' '), context);

    expect(toIds(tests)).toEqual(['a: one', 'a: two', 'b.TestPlain', 'e2e: one']);
    expect((await runAlone(findTest('e2e: one', tests), context)).result.status).toBe('passed');
  });

  it.each(['go test -vet=off ./...', 'ginkgo -r --vet=off'])(
    'treats a whole suite as one test when its specs cannot be listed (command: `%s`)',
    async (command) => {
      const failing = createSuiteSource('').replace(
        'RunSpecs(',
        't.Fatal("no cluster"); RunSpecs(',
      );
      const context = createRunnerContext(
        { 'a/a_test.go': createSuiteSource('var _ = It("one", say)'), 'e2e/e2e_test.go': failing },
        ginkgo?.env,
      );

      const tests = await list(command.split(' '), context);

      expect(toIds(tests)).toEqual(['a: one', 'e2e.TestIt']);
      const { result } = await runAlone(findTest('e2e.TestIt', tests), context);
      expect(result.failure?.message).toBe('no cluster');
    },
  );

  it('passes the filters and arguments of `ginkgo -r` to Ginkgo suites, but not to plain Go tests', async () => {
    const context = project();
    const command = 'ginkgo -r -p --vet off --label-filter !slow -- -shop tea';

    const tests = await list(command.split(' '), context);

    expect(toIds(tests)).toEqual(['a: one', 'b.TestPlain']);
    expect(findExecuted((await runAlone(findTest('a: one', tests), context)).exit)).toEqual([
      'tea',
    ]);
    expect((await runAlone(findTest('b.TestPlain', tests), context)).result.status).toBe('passed');
  });

  it('supports `ginkgo run` with --tags, --skip-package and precompiled binaries', async () => {
    const context = project();
    await ginkgo?.build(join(context.cwd, 'a'));
    const command = 'ginkgo run --vet=off --tags=e2e --skip-package=./b a/suite.test ./b ./e2e/...';

    const tests = await list(command.split(' '), context);

    expect(toIds(tests)).toEqual(['a/suite.test: one', 'a/suite.test: two', 'e2e: one']);
    const { exit, result } = await runAlone(findTest('a/suite.test: two', tests), context);
    expect(result.status).toBe('passed');
    expect(exit.lines).toContain(`Running Suite: Suite - ${join(context.cwd, 'a')}`);
  });
});
