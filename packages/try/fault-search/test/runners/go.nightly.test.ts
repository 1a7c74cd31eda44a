// Tests the Go runner against the real `go` that is on PATH.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { goRunner } from '../../src/runners/go-commands/go-test.js';
import { hasCrashedOutsideTest } from '../../src/runners/output.js';
import { TestListingError } from '../../src/runners/runner.js';
import type { Test, TestResult, RunnerContext } from '../../src/runners/runner.js';
import { runAlone, createRunnerContext } from './runner-context.js';

const version = spawnSync('go', ['version'], { encoding: 'utf8' });
const hasGo = version.status === 0;
if (!hasGo) reportNotTested('go is not installed: running Go tests one at a time is not tested');
const hasSkip = hasGo && Number(/go1\.(\d+)/.exec(version.stdout)?.[1]) >= 20;
if (hasGo && !hasSkip) reportNotTested('go is older than 1.20: -skip is not tested with it');
const debianPath = '/usr/share/gocode';
const hasTestify = existsSync(join(debianPath, 'src/github.com/stretchr/testify'));
if (!hasTestify)
  reportNotTested(
    'golang-github-stretchr-testify-dev is not installed: its failures are not tested',
  );

const goMod = { 'go.mod': 'module example.com/m\n\ngo 1.19\n' };
const goFile = (imports: string, body: string): string =>
  `package p\nimport (${imports
    .split(' ')
    .map((name) => `"${name}"`)
    .join('; ')})\n${body}`;
const findLine = (text: string, part: string): number =>
  text.split('\n').findIndex((line) => line.includes(part)) + 1;
const toIds = (tests: readonly Test[] = []): string[] => tests.map(({ id }) => id);
const list = (command: string, context: RunnerContext): Promise<readonly Test[]> =>
  goRunner.list(command.split(' '), context);

async function runAll(
  tests: readonly Test[],
  context: RunnerContext,
): Promise<Record<string, TestResult>> {
  const results: Record<string, TestResult> = {};
  for (const test of tests) {
    results[test.id.replace('example.com/m.', '')] = (await runAlone(test, context)).result;
  }
  return results;
}

const nested = goFile(
  'fmt testing',
  `func TestA(t *testing.T) {
  for _, name := range []string{"b", "b", "bb", "with space", "x/y", "(a+|[\\"é\\"]$\\\\", ""} {
    t.Run(name, func(t *testing.T) { fmt.Println("ran", t.Name()) })
  }
  t.Run("skipped", func(t *testing.T) { t.Skip() })
  t.Run("deep", func(t *testing.T) {
    t.Run("one", func(t *testing.T) { t.Parallel(); fmt.Println("ran", t.Name()) })
    t.Run("two", func(t *testing.T) { fmt.Println("ran", t.Name()); t.Error("no") })
  })
}
func TestAB(t *testing.T) {}`,
);

describe.skipIf(!hasGo)('the runner for `go test`', () => {
  it('lists the tests of several packages without running any of their code', async () => {
    const context = createRunnerContext({
      ...goMod,
      'a/store/a_test.go': goFile(
        'fmt os testing',
        `func TestMain(m *testing.M) { os.WriteFile("ran", nil, 0o644); os.Exit(m.Run()) }
func TestÄ(t *testing.T) {}
// func TestInComment(t *testing.T) {}
func BenchmarkA(b *testing.B) {}
func FuzzA(f *testing.F) { f.Add(1); f.Fuzz(func(*testing.T, int) {}) }
func Example_silent() {}
func Example() {
  fmt.Println(1)
  // Output: 1
}`,
      ),
      'a/store/tagged_test.go': `//go:build other\n\n${goFile('testing', 'func TestTagged(t *testing.T) {}')}`,
      'b/store/b_test.go': 'package p_test\nimport "testing"\nfunc TestB(t *testing.T) {}',
      'none/none.go': 'package none',
    });

    const tests = await list('go test ./...', context);

    expect(tests.map(({ id, group }) => [id, group])).toEqual([
      ['example.com/m/a/store.TestÄ', 'example.com/m/a/store/a_test.go'],
      ['example.com/m/a/store.FuzzA', 'example.com/m/a/store/a_test.go'],
      ['example.com/m/a/store.Example', 'example.com/m/a/store/a_test.go'],
      ['example.com/m/b/store.TestB', 'example.com/m/b/store/b_test.go'],
    ]);
    expect(existsSync(join(context.cwd, 'a/store/ran'))).toBe(false);
    const results = Object.values(await runAll(tests, context));
    expect(results.map(({ status }) => status)).toEqual(Array(4).fill('passed'));
    expect(existsSync(join(context.cwd, 'a/store/ran'))).toBe(true);
    const inside = await list('go test', {
      ...context,
      compile: (step) => context.compile({ ...step, cwd: 'b/store' }),
    });
    expect(toIds(inside)).toEqual(['example.com/m/b/store.TestB']);
  });

  it('applies the flags from the command and from GOFLAGS, but runs the test only once despite -count', async () => {
    const body = `var word = flag.String("word", "", "")
func TestFlags(t *testing.T) { fmt.Println("got", *word, testing.Short(), flag.Args()) }
func TestOther(t *testing.T) {}`;
    const context = createRunnerContext(
      { ...goMod, 'a_test.go': `//go:build e2e\n\n${goFile('flag fmt testing', body)}` },
      { GOFLAGS: '-short' },
    );
    const flags =
      '-tags e2e -json -count 3 -cpu 1,2 -coverprofile c.out . -run (?i)flags -args -word';

    const tests = await goRunner.list(
      ['go', 'test', ...flags.split(' '), "it's two", 'rest'],
      context,
    );
    const { exit, result } = await runAlone(tests[0]!, context);

    expect(toIds(tests)).toEqual(['example.com/m.TestFlags']);
    expect(exit.lines.filter((line) => line.startsWith('got'))).toEqual([
      "got it's two true [rest]",
    ]);
    expect(result.status).toBe('passed');
  });

  it('discovers the leaf subtests by running their parent, and can then run each one on its own', async () => {
    const context = createRunnerContext({ ...goMod, 'a_test.go': nested });
    const [parent] = await list('go test', context);

    const { exit, result } = await runAlone(parent!, context);

    expect(exit.lines).toContainEqual(expect.stringMatching(/^--- FAIL: TestA /));
    const names = [
      'b',
      'b#01',
      'bb',
      'with_space',
      'x/y',
      '(a+|["é"]$\\',
      '#00',
      'deep/two',
      'deep/one',
    ];
    expect(toIds(result.subtests)).toEqual(names.map((name) => `example.com/m.TestA/${name}`));
    for (const [i, subtest] of result.subtests!.entries()) {
      const alone = await runAlone(subtest, context);
      expect(alone.exit.lines.filter((line) => line.startsWith('ran'))).toEqual([
        `ran TestA/${names[i]}`,
      ]);
      expect(alone.result.status).toBe(names[i] === 'deep/two' ? 'failed' : 'passed');
      expect(alone.result.subtests).toBeUndefined();
    }
  });

  it('runs a precompiled test binary, and applies its -test.run filter to subtests too', async () => {
    const context = createRunnerContext({ ...goMod, 'a_test.go': nested });
    await context.compile({ words: ['go', 'test', '-c', '-o', 'x.test'] });
    const command = './x.test -test.run A$/bb|TestA$/deep/one|Nothing';

    const tests = await list(command, context);
    const { result } = await runAlone(tests[0]!, context);

    expect(goRunner.recognizes(command.split(' '), context)).toBe(true);
    expect(toIds(tests)).toEqual(['TestA']);
    expect(toIds(result.subtests)).toEqual(['TestA/bb', 'TestA/deep/one']);
    await expect(list('./x.test -test.bench=.', context)).rejects.toThrow(/with -bench/);
    await expect(list('./x.test -unknown', context)).rejects.toThrow(/not defined: -unknown/);
  });

  it.skipIf(!hasSkip)('respects the -skip and -C flags', async () => {
    const context = createRunnerContext({ 'm/go.mod': goMod['go.mod'], 'm/a_test.go': nested });

    const tests = await list('go test -C m -skip AB|A/^[^d]', context);
    const { result } = await runAlone(tests[0]!, context);

    expect(toIds(tests)).toEqual(['example.com/m.TestA']);
    expect(toIds(result.subtests)).toEqual([
      'example.com/m.TestA/deep/two',
      'example.com/m.TestA/deep/one',
    ]);
  });

  it('reports the kind, message and location of each failure', async () => {
    const text = goFile(
      'fmt log os testing time',
      `func TestMain(m *testing.M) {
  code := m.Run()
  if _, err := os.Stat("leak"); err == nil { os.Remove("leak"); fmt.Println("found a leak"); code = 1 }
  os.Exit(code)
}
func TestFatal(t *testing.T) {
  t.Log("connecting")
  fmt.Print("no newline")
  t.Fatalf("put: %v", "first\\nsecond")
}
func TestPanic(t *testing.T) {
  var m map[int]int
  m[1] = 1
}
func TestElsewhere(t *testing.T) {
  go func() { panic("in the background") }()
  select {}
}
func TestHang(t *testing.T) {
  t.Run("sub", func(t *testing.T) {
    time.Sleep(time.Hour)
  })
}
func TestExit(t *testing.T) { log.SetFlags(0); log.Fatal("giving up") }
func TestLeak(t *testing.T) { os.WriteFile("leak", nil, 0o644) }
func TestSkip(t *testing.T) { t.Skip("no etcd") }
func Example() {
  fmt.Println(1)
  // Output: 2
}`,
    );
    const context = createRunnerContext({ ...goMod, 'a_test.go': text });
    const locate = (part: string): object => ({ file: 'a_test.go', line: findLine(text, part) });
    const others = (await list('go test', context)).filter(({ id }) => !id.endsWith('Hang'));

    const results = await runAll(
      [...others, ...(await list('go test -timeout 1s -run Hang', context))],
      context,
    );

    expect(results['TestSkip']?.status).toBe('skipped');
    expect(
      Object.fromEntries(Object.entries(results).map(([id, { failure }]) => [id, failure])),
    ).toMatchObject({
      TestFatal: {
        kind: 'assertion',
        message: 'put: first\nsecond',
        ...locate('t.Fatalf'),
      },
      TestPanic: {
        kind: 'crash',
        message: 'panic: assignment to entry in nil map',
        ...locate('m[1]'),
      },
      TestElsewhere: { kind: 'crash', message: 'panic: in the background', ...locate('go func') },
      TestHang: {
        kind: 'timeout',
        message: 'panic: test timed out after 1s',
        ...locate('time.Sleep'),
      },
      TestExit: { kind: 'crash', message: 'giving up\nthe test binary exited with 1' },
      TestLeak: {
        kind: 'error',
        message: 'found a leak\nthe test binary exited with 1',
        phase: 'clean-up',
      },
      Example: { kind: 'assertion', message: 'got:\n1\nwant:\n2' },
    });
  });

  it.each([
    ['go test ./src/notes', 'on'],
    ['go test -trimpath ./src/notes', 'on'],
    ['go test notes', 'off'],
    ['go test -trimpath notes', 'off'],
  ])(
    'tells panics in the test from panics in the application for `%s` with GO111MODULE=%s',
    async (command, GO111MODULE) => {
      const text = goFile(
        'io testing',
        `func TestIndex(t *testing.T) { var notes []int; t.Log(notes[0]) }
func TestNilArgument(t *testing.T) { io.ReadAll(nil) }
func TestApplication(t *testing.T) { Read(nil) }
func TestRepanic(t *testing.T) { defer func() { panic(recover()) }(); Read(nil) }`,
      );
      const context = createRunnerContext({
        ...(GO111MODULE === 'on' && goMod),
        'src/notes/notes.go': goFile('io', 'func Read(r io.Reader) { io.ReadAll(r) }'),
        'src/notes/a_test.go': text,
      });
      const env = { GO111MODULE, ...(GO111MODULE === 'off' && { GOPATH: context.cwd }) };
      const tests = await list(command, {
        ...context,
        compile: (step) => context.compile({ ...step, env: { ...step.env, ...env } }),
      });

      const runs = await Promise.all(tests.map((test) => runAlone(test, context)));

      expect(runs.map(({ result }) => result.failure)).toMatchObject(
        ['test', 'test', 'application', 'application'].map((origin, i) => ({
          kind: 'crash',
          origin,
          file: 'src/notes/a_test.go',
          line: 3 + i,
        })),
      );
      const crashes = runs.map(({ exit }) => hasCrashedOutsideTest(exit.lines));
      expect(crashes).toEqual([false, false, true, true]);
    },
  );

  it('reports the t.Fatal message as the failure, not an error that the application logs with t.Logf', async () => {
    const context = createRunnerContext({
      ...goMod,
      'notes.go': goFile('io', 'func Save(logf func(string, ...any)) { logf("put: %v", io.EOF) }'),
      'a_test.go': goFile(
        'testing',
        'func TestA(t *testing.T) {\n  defer Save(t.Logf)\n  Save(t.Logf)\n  t.Fatal("the note is gone")\n}',
      ),
    });

    const { TestA } = await runAll(await list('go test', context), context);

    expect(TestA?.failure).toMatchObject({
      kind: 'assertion',
      message: 'the note is gone',
      line: 6,
    });
  });

  it('reports the status of a subtest that never starts because its parent fails, skips or no longer has it', async () => {
    const text = goFile(
      'os testing',
      `func TestA(t *testing.T) {
  if os.Getenv("MODE") == "down" { t.Fatal("cannot connect") }
  if os.Getenv("MODE") == "skip" { t.Skip() }
  t.Run("b"+os.Getenv("MODE"), func(t *testing.T) {})
}`,
    );
    const context = createRunnerContext({ ...goMod, 'p/a_test.go': text });
    const [parent] = await list('go test ./p', context);
    const [subtest] = (await runAlone(parent!, context)).result.subtests!;
    const runInMode = async (MODE: string): Promise<TestResult> => {
      const run = subtest!.start();
      return run.read(
        await context.exec({ ...run.invocation, env: { ...run.invocation.env, MODE } }),
      );
    };

    expect(await runInMode('down')).toMatchObject({
      status: 'failed',
      failure: {
        kind: 'assertion',
        message: 'cannot connect',
        file: 'p/a_test.go',
        line: 4,
        phase: 'set-up',
      },
    });
    expect(await runInMode('skip')).toEqual({ status: 'skipped' });
    expect(await runInMode('renamed')).toEqual({ status: 'not-run' });
    expect(subtest!.start().read({ code: 137, lines: [] })).toEqual({ status: 'not-run' });
  });

  it.skipIf(!hasTestify)('reports the first failed testify assertion in GOPATH mode', async () => {
    const text = goFile(
      'errors testing github.com/stretchr/testify/assert',
      `func TestA(t *testing.T) {
  assert.NoError(t, errors.New("leader changed"), "put %d", 1)
  t.Log("later")
}`,
    );
    const context = createRunnerContext({ 'src/old/a_test.go': text });
    const env = { GO111MODULE: 'off', GOPATH: `${context.cwd}:${debianPath}` };

    const tests = await list('go test old', {
      ...context,
      compile: (step) => context.compile({ ...step, env: { ...step.env, ...env } }),
    });

    expect((await runAll(tests, context))['old.TestA']?.failure).toMatchObject({
      kind: 'error',
      origin: 'application',
      message: 'Received unexpected error:\nleader changed\nput 1',
      file: 'src/old/a_test.go',
      line: 4,
    });
  });

  it('throws the compiler error when the tests do not compile', async () => {
    const context = createRunnerContext({
      ...goMod,
      'a_test.go': goFile('testing', 'func TestA(t *testing.T) { missing() }'),
    });

    const listing = list('go test -json', context);

    await expect(listing).rejects.toThrow(TestListingError);
    await expect(listing).rejects.toThrow(/a_test.go:3:\d+: undefined: missing/);
  });
});
