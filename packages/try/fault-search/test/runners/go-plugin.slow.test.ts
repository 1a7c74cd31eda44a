// Tests the plug-in that the overlay adds to Go tests, with the `go` on PATH and with a newer one.
import { spawnSync } from 'node:child_process';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findNewerGo, reportNotTested } from '@corral/kit/testing';
import type { RecordedRequest } from '@corral/fault-proxy';
import { describe, expect, it, vi } from 'vitest';
import { goRunner } from '../../src/runners/go-commands/go-test.js';
import { holdFileVariable } from '../../src/runners/runner.js';
import { createRunnerContext, runAlone } from './runner-context.js';

const goEnv = spawnSync('go', ['env', 'GOROOT'], { encoding: 'utf8' });
const hasGo = goEnv.status === 0;
if (!hasGo) reportNotTested('go is not installed: its plug-in is not tested');
const newerGo = findNewerGo('the Go plug-in with testing/synctest');

const files = {
  'go.mod': 'module example.com/m\n\ngo 1.19\n',
  'app.go': 'package p\n\nfunc Listen(started chan<- bool) {\n\tstarted <- true\n\tselect {}\n}\n',
  'a_test.go': `package p
import ("fmt"; "os"; "testing")
func touch(name string) { os.WriteFile(name, nil, 0o644) }
func start() { started := make(chan bool)
  go Listen(started)
  <-started; touch("started") }
func helper() { defer func() {
  }() }
type suite struct{}
func (suite) TestMethod() { start() }
func TestDefer(t *testing.T) { helper(); defer touch("next"); start() }
func TestCleanup(t *testing.T) {
  t.Cleanup(func() { touch("next") })
  defer helper() // This runs before the parallel subtest.
  t.Run("sub", func(t *testing.T) { t.Parallel(); start() })
}
func TestMethod(t *testing.T) { suite{}.TestMethod(); touch("next") }
func TestFail(t *testing.T) {
  fmt.Fprintln(os.Stderr, "first"); start(); t.Fail(); touch("next")
  for i := 0; i < 20; i++ { fmt.Fprintln(os.Stderr, "later"); t.Fail() }
}`,
};

describe.skipIf(!hasGo)('the plug-in for Go', () => {
  it('holds a test at its first failure or before its cleanup, and dumps its goroutines', async () => {
    const context = createRunnerContext(files);
    const [holdFile, started, next] = ['hold', 'started', 'next'].map((name) =>
      join(context.cwd, name),
    ) as [string, string, string];
    const results = [];

    for (const test of await goRunner.list(['go', 'test'], context)) {
      writeFileSync(holdFile, '');
      const run = test.start();
      const env = { ...run.invocation.env, [holdFileVariable]: holdFile };
      const exit = context.exec({ ...run.invocation, env });
      await vi.waitUntil(() => existsSync(started), { timeout: 30_000 });
      // Without the hold, the process would exit during these dumps. A missing dump gives the path `discarded`.
      const event = { name: 'Watch a: put a', sort: 'event' } as RecordedRequest;
      const callers = Array.from({ length: 20 }, () => run.findCaller?.(event));
      expect([test.id, existsSync(next), callers.at(-1)?.errorPath]).toEqual([
        test.id,
        false,
        undefined,
      ]);
      const releasedAt = Date.now();
      rmSync(holdFile);
      const { failure, phases } = run.read(await exit);
      expect(phases?.[0]?.at).toBeGreaterThanOrEqual(releasedAt);
      expect(failure?.at ?? 0).toBeLessThan(releasedAt);
      results.push(failure?.message);
      for (const file of [started, next]) rmSync(file);
    }

    expect(results).toEqual([undefined, undefined, undefined, 'first']);
  });

  it('also works with a toolchain in the module cache, for which Go accepts no overlay', async () => {
    const context = createRunnerContext(files, { GOMODCACHE: dirname(goEnv.stdout.trim()) });

    const [test] = await goRunner.list(['go', 'test', '-run=Fail'], context);

    expect((await runAlone(test!, context)).result.failure?.isHoldable).toBe(true);
  });

  it('is left out with a notice if the tests do not compile with it', async () => {
    const warn = vi.fn<(message: string) => void>();
    const context = {
      ...createRunnerContext({ ...files, 'clash.go': 'package p\n\nvar corralTesting int\n' }),
      warn,
    };

    const [test] = await goRunner.list(['go', 'test', '-run=Fail'], context);

    expect(warn.mock.calls).toEqual([[expect.stringMatching(/undecided.*corralTesting/s)]]);
    expect((await runAlone(test!, context)).result.failure).toMatchObject({
      isHoldable: false,
      mayIgnoreErrors: true,
    });
  });
});

const leakChecks = {
  'go.mod': files['go.mod'],
  'a_test.go': `package p
import ("os"; "runtime"; "runtime/pprof"; "strings"; "syscall"; "testing")
// The counts must not change while the plug-in serves dumps. Like goleak, the test also rejects unknown goroutines.
func check(t *testing.T) {
  runtime.GC() // The collector's workers are counted for a moment while they start.
  os.WriteFile("started", nil, 0o644)
  before, buffer := runtime.NumGoroutine(), make([]byte, 1<<16)
  for _, err := os.Stat("done"); err != nil; _, err = os.Stat("done") {
    dump := string(buffer[:runtime.Stack(buffer, true)])
    for _, stack := range strings.Split(dump, "\\n\\n") {
      if !strings.Contains(stack, "testing.tRunner") { t.Fatal(stack) }
    }
    if runtime.NumGoroutine() > before || pprof.Lookup("goroutine").Count() > before { t.Fatal("leak") }
  }
  if syscall.Fstat(2, new(syscall.Stat_t)) != nil { t.Fatal("a finalizer has closed stderr") }
}
func TestPlain(t *testing.T) { check(t) }
func TestParallel(t *testing.T) { t.Parallel(); t.Run("sub", func(t *testing.T) { t.Parallel(); check(t) }) }`,
};

describe.each([
  ['the Go on PATH', hasGo ? {} : undefined],
  ['a newer Go', newerGo],
])('the plug-in with %s', (_, env) => {
  it.runIf(env)('is invisible to tests that look for leaked goroutines', async () => {
    const context = createRunnerContext(leakChecks, env);
    const [started, done] = [join(context.cwd, 'started'), join(context.cwd, 'done')];
    const results = [];

    for (const test of await goRunner.list(['go', 'test'], context)) {
      const run = test.start();
      const exit = context.exec(run.invocation);
      await vi.waitUntil(() => existsSync(started), { timeout: 30_000 });
      const event = { name: 'Watch a: put a', sort: 'event' } as RecordedRequest;
      for (let i = 0; i < 20; i++) run.findCaller?.(event);
      writeFileSync(done, '');
      const { status, failure, phases } = run.read(await exit);
      results.push([failure?.message ?? status, phases?.length]);
      for (const file of [started, done]) rmSync(file);
    }

    expect(results).toEqual([
      ['passed', 1],
      ['passed', 1],
    ]);
  });
});

const bubbles = {
  'go.mod': 'module example.com/m\n\ngo 1.25\n',
  'a_test.go': `package p
import ("os"; "testing"; "testing/synctest"; "time")
func touch(name string) { os.WriteFile(name, nil, 0o644) }
func bubble(t *testing.T) { t.Cleanup(func() {}); defer time.Sleep(time.Hour) }
func TestPass(t *testing.T) {
  defer touch("next")
  synctest.Test(t, bubble); synctest.Test(t, bubble); touch("ended")
}
func TestFail(t *testing.T) {
  defer touch("next")
  synctest.Test(t, func(t *testing.T) {
    start := time.Now(); t.Error("wrong")
    if time.Since(start) == 0 { touch("ended") }
  })
}
func TestFailInGoroutine(t *testing.T) {
  defer touch("next")
  synctest.Test(t, func(t *testing.T) { go t.Error("wrong"); synctest.Wait(); touch("ended") })
}`,
};

describe.runIf(newerGo)('the plug-in in a test with a testing/synctest bubble', () => {
  it('reports real times, and only holds the test after the bubble has ended', async () => {
    const context = createRunnerContext(bubbles, newerGo);
    const [holdFile, ended, next] = ['hold', 'ended', 'next'].map((name) =>
      join(context.cwd, name),
    ) as [string, string, string];
    const results = [];

    for (const test of await goRunner.list(['go', 'test'], context)) {
      writeFileSync(holdFile, '');
      const startedAt = Date.now();
      const run = test.start();
      const env = { ...run.invocation.env, [holdFileVariable]: holdFile };
      const exit = context.exec({ ...run.invocation, env });
      await vi.waitUntil(() => existsSync(ended), { timeout: 30_000 });
      expect([test.id, existsSync(next)]).toEqual([test.id, false]);
      const releasedAt = Date.now();
      rmSync(holdFile);
      const { failure, phases } = run.read(await exit);
      expect(phases?.[0]?.at).toBeGreaterThanOrEqual(releasedAt);
      expect(failure?.at ?? startedAt).toBeGreaterThanOrEqual(startedAt);
      results.push(failure?.isHoldable);
      for (const file of [ended, next]) rmSync(file);
    }

    expect(results).toEqual([undefined, false, false]);
  });
});
