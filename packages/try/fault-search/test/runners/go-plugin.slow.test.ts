// Tests the plug-in that the overlay adds to Go tests, with the `go` on PATH.
import { spawnSync } from 'node:child_process';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import type { RecordedRequest } from '@corral/fault-proxy';
import { describe, expect, it, vi } from 'vitest';
import { goRunner } from '../../src/runners/go-commands/go-test.js';
import { holdFileVariable } from '../../src/runners/runner.js';
import { createRunnerContext, runAlone } from './runner-context.js';

const goEnv = spawnSync('go', ['env', 'GOROOT'], { encoding: 'utf8' });
const hasGo = goEnv.status === 0;
if (!hasGo) reportNotTested('go is not installed: its plug-in is not tested');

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
