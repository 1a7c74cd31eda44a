// Tests how the Ginkgo runner parses command lines and Ginkgo's output. No process is started.
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { parseCommand } from '../../src/runners/ginkgo/command.js';
import { findPrintedFailure } from '../../src/runners/ginkgo/failure.js';
import { parseSuiteFlags } from '../../src/runners/ginkgo/flags.js';
import { ProgressInspector } from '../../src/runners/ginkgo/inspector.js';
import { findUnits } from '../../src/runners/ginkgo/ordered.js';
import { findTestGoroutines } from '../../src/runners/ginkgo/progress.js';
import { ginkgoRunner } from '../../src/runners/go-commands/ginkgo.js';
import { toSpecKey, joinTexts } from '../../src/runners/ginkgo/specs.js';
import type { Spec } from '../../src/runners/ginkgo/specs.js';
import { TestListingError } from '../../src/runners/runner.js';
import { detectRunner } from '../../src/execution/detect-runner.js';
import { createRunnerContext } from './runner-context.js';

describe('the parsing of a ginkgo command line', () => {
  it.each([
    ['ginkgo', 'ginkgo'],
    ['./bin/ginkgo-v2.28.1 run -r', 'ginkgo'],
    ['go run -mod=mod github.com/onsi/ginkgo/v2/ginkgo@v2.28.1 ./...', 'ginkgo'],
    ['go run ./vendor/github.com/onsi/ginkgo/v2/ginkgo', 'ginkgo'],
    ['go tool ginkgo -r', 'ginkgo'],
    ['ginkgo watch', undefined],
    ['go run github.com/onsi/ginkgo/ginkgo', undefined],
    ['go run . ginkgo', undefined],
  ])('maps the command `%s` to the runner %s', (command, name) => {
    expect(detectRunner(command.split(' '), { cwd: '/', env: {} })?.name).toBe(name);
  });

  it('separates the flags for the Go build from the flags for the test suite', () => {
    const command =
      'go tool ginkgo -r --procs 4 -race --tags e2e --focus=a --junit-report r.xml --skip-package x,y ./a -- -b c';

    expect(parseCommand(command.split(' '))).toEqual({
      go: 'go',
      targets: ['./a'],
      isRecursive: true,
      skippedPackages: ['x', 'y'],
      buildFlags: ['-race=true', '-tags=e2e'],
      suiteArgs: ['-ginkgo.focus=a', '-b', 'c'],
    });
  });

  it.each([
    [
      'ginkgo --after-run-hook=x',
      "ginkgo's flag --after-run-hook cannot be used when running a single spec",
    ],
    ['ginkgo --focus', "ginkgo's flag --focus needs a value"],
    ['ginkgo . -v', 'ginkgo accepts -v only before the packages'],
    ['ginkgo ./missing/...', './missing/... is neither a directory nor a test binary'],
    ['ginkgo -r', './old uses Ginkgo 1'],
  ])('explains why it cannot list the tests of `%s`', async (command, reason) => {
    const context = createRunnerContext({ 'old/a_test.go': 'import . "github.com/onsi/ginkgo"' });

    await expect(ginkgoRunner.list(command.split(' '), context)).rejects.toEqual(
      new TestListingError(reason),
    );
  });
});

describe('parseSuiteFlags', () => {
  it('drops the flags for retries, verbosity and report files', () => {
    const args =
      '-ginkgo.focus a --ginkgo.seed=7 -ginkgo.flake-attempts 3 -ginkgo.succinct -ginkgo.junit-report r -ginkgo.skip b -own';

    expect(parseSuiteFlags(args.split(' '))).toEqual({
      focus: ['-ginkgo.focus=a'],
      seed: '7',
      forwarded: ['-ginkgo.skip', 'b', '-own'],
    });
  });

  it('throws when the flags include -ginkgo.dry-run', () => {
    expect(() => parseSuiteFlags(['-ginkgo.dry-run'])).toThrow(TestListingError);
  });
});

describe('the detection of Ordered containers by shuffling the specs', () => {
  const createSpecs = (names: string): Spec[] =>
    names.split(' ').map((name) => {
      const path = name.split('/').map((text) => ({ text, file: 'a_test.go', line: 1 }));
      return { path, key: toSpecKey(path), text: joinTexts(path), state: 'passed' };
    });

  it('does not treat a container as Ordered when only one shuffle happens to keep its order', async () => {
    const shuffles = ['b/1 b/2 a/1 a/2', 'b/2 a/1 a/2 b/1'];

    const units = await findUnits(createSpecs('a/1 a/2 b/1 b/2'), (seed) =>
      Promise.resolve(createSpecs(shuffles[seed - 1] ?? 'a/1 a/2 b/1 b/2')),
    );

    expect(units.map(({ path }) => joinTexts(path))).toEqual(['a', 'b 1', 'b 2']);
  });
});

describe('ProgressInspector, which samples a running suite by requesting Ginkgo progress reports', () => {
  const delimiter = `  ${'-'.repeat(30)}`;
  const goroutine = (id: number, ...calls: string[]): string[] => [
    `      goroutine ${id} [select]`,
    ...calls.flatMap((call) => {
      const [name, file = 'lib.go'] = call.split(' @');
      return [`        ${name}`, `          /src/${file}:7`];
    }),
  ];
  const report = (nodeType: string, ...others: string[]): string[] => [
    delimiter,
    "  You've requested a progress report:",
    '    cart adds (Spec Runtime: 1s)',
    '      /src/a_test.go:3',
    `      In [${nodeType}] (Node Runtime: 1s)`,
    '        /src/a_test.go:3',
    '      Spec Goroutine',
    ...goroutine(9, 'net/http.(*Client).Do(0xc0, {0x1, 0x2})'),
    '      > shop.init.func1(...)',
    '          /src/a_test.go:4',
    '            | // see b.go:1',
    '            > get(a.go:2)',
    '        ginkgo.(*Suite).runNode in goroutine 6',
    '          /src/suite.go:1',
    '      Goroutines of Interest',
    ...others,
    delimiter,
  ];

  function startInspector() {
    const clock = new ManualClock();
    const signals: number[] = [];
    const inspector = new ProgressInspector([], { clock, signal: (pid) => signals.push(pid) });
    const print = (lines: string[]): string[] => lines.filter((line) => inspector.keeps(line));
    inspector.attach(42);
    return { clock, signals, inspector, print };
  }

  function startInSuite(): ReturnType<typeof startInspector> {
    const run = startInspector();
    run.print(['Running Suite: Shop - /src']);
    return run;
  }

  it("returns the stacks of the test's goroutines, but not of controllers and servers", async () => {
    const { inspector, print } = startInSuite();
    const testCall = 'shop.init.func2() @a_test.go';
    const activity = inspector.look();

    print(
      report(
        'It',
        ...goroutine(10, 'shop.get()', testCall, 'shop.init in goroutine 5'),
        ...goroutine(11, testCall, 'errgroup.(*Group).Go.func1()', 'errgroup.Go in goroutine 9'),
        ...goroutine(
          12,
          'sigs.k8s.io/controller-runtime/pkg/manager.(*controllerManager).Start()',
          testCall,
        ),
        ...goroutine(13, 'k8s.io/apimachinery/pkg/util/wait.BackoffUntil()', testCall),
        ...goroutine(14, testCall, 'net/http.(*conn).serve()', 'net/http.Serve in goroutine 9'),
        ...goroutine(15, 'shop.Run()', 'shop.init in goroutine 9 @a_test.go'),
        ...goroutine(16, testCall, 'shop.evict()', 'shop.Reconcile in goroutine 70'),
      ),
    );

    expect(await activity).toEqual({
      phase: 'body',
      stacks: [
        ['net/http.(*Client).Do', 'shop.init.func1'],
        ['shop.get', 'shop.init.func2'],
        ['shop.init.func2', 'errgroup.(*Group).Go.func1'],
      ],
    });
  });

  it('hides the progress reports that it requested, but keeps other reports and interleaved log lines', () => {
    const { inspector, print } = startInSuite();
    const logged = ['  12:00 INFO reconciled', '  \t/src/operator.go:9', 'level=info'];

    expect(print(report('It'))).toEqual(report('It'));
    void inspector.look();
    expect(print([...report('It', ...logged), '    later'])).toEqual([...logged, '    later']);
  });

  it('batches the calls that arrive while a report is pending into one further report', async () => {
    const { inspector, print, signals } = startInSuite();

    const samples = [inspector.look(), inspector.look(), inspector.look()];
    expect(signals).toEqual([42]);
    print([...report('BeforeEach'), ...report('DeferCleanup (Each)')]);

    const phases = (await Promise.all(samples)).map((activity) => activity?.phase);
    expect(phases).toEqual(['set-up', 'clean-up', 'clean-up']);
    expect(signals).toEqual([42, 42]);
  });

  it('returns the previous phase and no stacks when no spec or hook is running', async () => {
    const { inspector, print } = startInSuite();
    const samples = [inspector.look(), inspector.look()];

    print([...report('It'), "  You've requested a progress report:", delimiter]);

    expect(await samples[1]).toEqual({ phase: 'body', stacks: [] });
  });

  it('detects the end of a report when Ginkgo prints only the delimiter of the next spec', async () => {
    const { inspector, print } = startInSuite();
    const activity = inspector.look();
    const after = [delimiter.trim(), '[AfterSuite]', '    later'];

    expect(print([...report('It').slice(0, -1), ...after])).toEqual(after);
    expect((await activity)?.stacks).toEqual([]);
  });

  it('discards a report that arrives after its call has timed out', async () => {
    const { clock, inspector, print } = startInSuite();
    const first = inspector.look();
    await clock.advance(1_000);
    expect(await first).toBeUndefined();

    const second = inspector.look();
    expect(print([...report('BeforeEach'), ...report('It')])).toEqual([]);

    expect((await second)?.phase).toBe('body');
  });

  it('stops waiting for reports after three requests have timed out', async () => {
    const { clock, inspector } = startInSuite();
    for (let i = 0; i < 3; i += 1) {
      void inspector.look();
      await clock.advance(1_000);
    }

    expect(await inspector.look()).toBeUndefined();
  });

  it('sends no signal before the suite starts, after it ends, or after the process exits', async () => {
    const [early, ended, exited] = [startInspector(), startInSuite(), startInSuite()];
    ended.print(['Ran 1 of 2 Specs in 0.1 seconds']);
    const pending = [exited.inspector.look(), exited.inspector.look()];
    exited.inspector.detach();
    exited.print(report('It'));

    const samples = [
      ...pending,
      ...[early, ended, exited].map(({ inspector }) => inspector.look()),
    ];

    expect((await Promise.all(samples)).filter((activity) => activity !== undefined)).toEqual([]);
    expect([early.signals, ended.signals, exited.signals]).toEqual([[], [], [42]]);
  });
});

describe('findPrintedFailure, which parses the output when Ginkgo wrote no JSON report', () => {
  const roots = { directory: '/src', cwd: '/src' };

  it('reports the location of a failure whose message was never printed', () => {
    const lines = ['  [FAILED] in [BeforeEach] - /src/a_test.go:9 @ 01/02/26 10:00:00.1'];

    expect(findPrintedFailure(lines, roots)).toMatchObject({
      kind: 'assertion',
      file: 'a_test.go',
      line: 9,
      phase: 'set-up',
    });
  });

  it('classifies a failure by its line of source code when no message was printed', () => {
    const { cwd } = createRunnerContext({ 'a_test.go': 'Expect(save()).To(Succeed())' });
    const lines = [`  [FAILED] in [It] - ${cwd}/a_test.go:1 @ 01/02/26 10:00:00.1`];

    expect(findPrintedFailure(lines, { directory: cwd, cwd })?.kind).toBe('error');
  });

  it('reports a failed assertion in a goroutine, and the errors logged before it', () => {
    const lines = [
      '  10:00\tERROR\tlisten tcp :8080: bind: address already in use',
      'panic: Your Test Panicked',
      '\tExpect(manager.Start(ctx)).To(Succeed())',
      '\t/src/a_test.go:12',
      'goroutine 7 [running]:',
      'shop.init.func1()',
      '\t/src/a_test.go:12 +0x63',
    ];

    expect(findPrintedFailure(lines, roots)).toEqual({
      kind: 'crash',
      origin: 'test',
      message: expect.stringMatching(
        /GinkgoRecover.*\nExpect\(manager.*\nlogged before: .*already in use$/,
      ) as unknown,
      file: 'a_test.go',
      line: 12,
    });
  });
});

it("finds the goroutine of the running spec even when Ginkgo's report marks the wrong one", () => {
  const node = { name: 'ginkgo/v2/internal.(*Suite).runNode.func3', file: 'suite.go', line: 1 };
  const body = { name: 'shop.init.func1', file: 'shop_test.go', line: 2 };
  const goroutines = [
    { id: '7', isSpec: true, frames: [node] },
    { id: '8', isSpec: false, frames: [body, node] },
  ];

  expect(findTestGoroutines({ goroutines }).map(({ id }) => id)).toContain('8');
});
