import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { TestListingError } from '../../src/runners/runner.js';
import { python, hasModules, listTestIds, findLine, listTests, runEachTest } from './python.js';
import { runAlone, createRunnerContext } from './runner-context.js';

const unittest = [python, '-B', '-m', 'unittest'];
const createFailingModule = (...names: string[]): string =>
  [
    'import unittest',
    'print("imported", __name__)',
    'class T(unittest.TestCase):',
    ...names.map((name) => `    def ${name}(self): self.fail("ran ${name}")`),
  ].join('\n');
const project = {
  'tests/__init__.py': '',
  'tests/test_a.py': createFailingModule('test_one', 'test_one_more'),
  'tests/test_b.py': createFailingModule('test_größe'),
  'tests/check_c.py': createFailingModule('test_one'),
};

describe.runIf(hasModules(['unittest'], 'The unittest adapter'))('the runner for unittest', () => {
  it.each([
    [[], ['test_a.T.test_one', 'test_a.T.test_one_more', 'test_b.T.test_größe']],
    [['-k', 'more'], ['test_a.T.test_one_more']],
    [['discover', '-s', 'tests', '-t', '.', '-p', 'check*'], ['check_c.T.test_one']],
    [
      ['-v', 'tests/test_b.py', 'tests.test_a.T.test_one', 'tests.test_b'],
      ['test_b.T.test_größe', 'test_a.T.test_one'],
    ],
  ])('lists the tests that the arguments %j select, and runs each of them', async (args, ids) => {
    const results = await runEachTest(
      [...unittest, ...args],
      createRunnerContext(project),
      'tests.',
    );
    expect(Object.entries(results).map(([id, { failure }]) => [id, failure?.message])).toEqual(
      ids.map((id) => [id, `AssertionError: ran ${id.split('.').at(-1)}`]),
    );
  });

  it("imports only the selected test's module, prints unittest's usual output, and creates no files", async () => {
    const context = createRunnerContext(project);
    const [test] = await listTests(unittest, context);
    const { exit } = await runAlone(test!, context);
    expect(test?.group).toBe('tests.test_a.T');
    expect(exit.code).toBe(1);
    expect(exit.lines.filter((line) => /^(imported|FAIL:)/.test(line)).toSorted()).toEqual([
      expect.stringMatching(/^FAIL: test_one \(tests\.test_a\.T/),
      'imported tests.test_a',
    ]);
    expect(readdirSync(context.cwd, { recursive: true })).toHaveLength(5);
  });

  it('reports the kind, location and phase of a failure', async () => {
    const source = `
import os, unittest, library
class Body(unittest.TestCase):
    def test_passes(self): pass
    def test_asserts(self):
        self.addCleanup(library.call)
        self.assertEqual(1, 2) # asserts
    def test_raises(self):
        library.call() # raises
    def test_subtest(self):
        for n in (0, 1, 2):
            with self.subTest(n=n):
                if n == 2: self.skipTest("no")
                self.assertEqual(n, 0) # subtest
    def test_cleanup(self): self.addCleanup(library.call)
    def test_dies(self): os.kill(os.getpid(), 9)
    def test_exits(self): os._exit(0)
    def test_skips(self): self.skipTest("no")
    @unittest.expectedFailure
    def test_expected(self): self.fail()
    @unittest.expectedFailure
    def test_unexpected(self): pass
class SetUp(unittest.TestCase):
    def setUp(self): library.call() # setUp
    def test(self): pass
class SetUpClass(unittest.TestCase):
    @classmethod
    def setUpClass(cls): library.call() # setUpClass
    def test(self): pass
class TearDownClass(unittest.TestCase):
    @classmethod
    def tearDownClass(cls): library.call()
    def test(self): pass
`;
    const library = `
def call():
    try: raise OSError("refused")
    except OSError as error: raise ValueError("no lock") from error
`;
    const context = createRunnerContext({ 'test_x.py': source, 'library.py': library });
    const location = (mark: string): object => ({
      file: 'test_x.py',
      line: findLine(source, mark),
    });
    const message = 'ValueError: no lock\ncaused by OSError: refused';
    const error = { kind: 'error', origin: 'application', message };
    const failed = (failure: unknown): object => ({ status: 'failed', failure });
    const assertion = (text: string): object => ({
      kind: 'assertion',
      message: `AssertionError: ${text}`,
    });
    expect(await runEachTest(unittest, context, 'test_x.')).toEqual({
      'Body.test_passes': { status: 'passed' },
      'Body.test_asserts': failed({ ...assertion('1 != 2'), ...location('asserts') }),
      'Body.test_raises': failed({ ...error, ...location('raises') }),
      'Body.test_subtest': failed({ ...assertion('1 != 0'), ...location('subtest') }),
      'Body.test_cleanup': failed(expect.objectContaining({ ...error, phase: 'clean-up' })),
      'Body.test_dies': failed({
        kind: 'crash',
        message: 'Python exited with 137 during the test',
      }),
      'Body.test_exits': { status: 'not-run' },
      'Body.test_skips': { status: 'skipped' },
      'Body.test_expected': { status: 'skipped' },
      'Body.test_unexpected': failed({ kind: 'assertion', message: 'Unexpected success' }),
      'SetUp.test': failed({ ...error, ...location('setUp'), phase: 'set-up' }),
      'SetUpClass.test': failed({ ...error, ...location('setUpClass'), phase: 'set-up' }),
      'TearDownClass.test': failed(expect.objectContaining({ phase: 'clean-up' })),
    });
  });

  it('runs a test with the same sys.path, arguments and flags as the original command', async () => {
    const context = createRunnerContext({
      'test_x.py': `
import multiprocessing, os, sys, unittest, __main__
def double(n): return 2 * n
class T(unittest.TestCase):
    def test(self):
        with multiprocessing.get_context("spawn").Pool(1) as pool: four = pool.apply(double, [2])
        print("environment", four, sys.path, sys.argv, sys.flags, sys.warnoptions, __main__.__spec__.name,
              [name for name in os.environ if "PYTHON" in name])
`,
    });
    const command = [python, '-W', 'error', '-uBm', 'unittest', '-f', 'test_x'];
    const findEnvironmentLine = ({ lines }: { lines: readonly string[] }): unknown =>
      lines.find((line) => line.startsWith('environment 4'));
    const [test] = await listTests(command, context);
    const { exit, result } = await runAlone(test!, context);
    expect(result.status).toBe('passed');
    expect(findEnvironmentLine(exit)).toContain('unittest.__main__');
    expect(findEnvironmentLine(exit)).toBe(
      findEnvironmentLine(await context.exec({ words: command })),
    );
  });

  it('keeps the test result when the process is killed during shutdown', async () => {
    const context = createRunnerContext({
      'test_x.py': `
import atexit, os, unittest
class T(unittest.TestCase):
    def test(self): atexit.register(os.kill, os.getpid(), 9)
`,
    });
    expect(await runEachTest(unittest, context)).toEqual({ 'test_x.T.test': { status: 'passed' } });
  });

  it('supports load_tests functions, duplicate test IDs, imported test classes and custom suites', async () => {
    const context = createRunnerContext({
      'cases.py': `
import unittest
class T(unittest.TestCase):
    def test(self): self.fail("%s %s" % (self.value, T.ready))
`,
      'test_x.py': `
import unittest, cases
class Suite(unittest.TestSuite):
    def run(self, result):
        cases.T.ready = True
        return super().run(result)
def load_tests(loader, tests, pattern):
    cases_to_run = [cases.T("test"), cases.T("test")]
    cases_to_run[0].value, cases_to_run[1].value = "a", "b"
    return Suite(cases_to_run)
`,
      'other_test.py': 'from cases import T\nT.value = T.ready = "imported"',
    });
    expect(await runEachTest(unittest, context)).toMatchObject({
      'cases.T.test': { failure: { message: 'AssertionError: a True' } },
      'cases.T.test #2': { failure: { message: 'AssertionError: b True' } },
    });
    expect(await runEachTest([...unittest, 'other_test'], context)).toMatchObject({
      'cases.T.test': { failure: { message: 'AssertionError: imported imported' } },
    });
  });

  it('lists a module that fails to import as one test, next to the tests of other modules', async () => {
    const context = createRunnerContext({
      'test_a.py': createFailingModule('test'),
      'test_b.py': 'import absent',
    });
    expect(await listTestIds(unittest, context)).toEqual([
      'test_a.T.test',
      'unittest.loader._FailedTest.test_b',
    ]);
  });

  it('reports a test as not run when it was removed after being listed', async () => {
    const context = createRunnerContext({ 'test_a.py': createFailingModule('test_old') });
    const [test] = await listTests(unittest, context);
    writeFileSync(join(context.cwd, 'test_a.py'), createFailingModule('test_new'));
    expect((await runAlone(test!, context)).result).toEqual({ status: 'not-run' });
  });

  it.each([
    [['absent'], /No module named 'absent'/],
    [['--nonsense'], /exited with 2[^]*--nonsense/],
    [['-k', 'nothing'], /found no tests/],
  ])('explains why it cannot list the tests for the arguments %j', async (args, reason) => {
    const listing = listTests([...unittest, ...args], createRunnerContext(project));
    await expect(listing).rejects.toThrow(TestListingError);
    await expect(listing).rejects.toThrow(reason);
  });
});

const hasTesttools = hasModules(['testtools', 'testscenarios'], 'testtools');

describe.runIf(hasTesttools)('the runner for unittest with the testtools library', () => {
  it('runs each scenario as a separate test, and reports the original exception of each failure', async () => {
    const source = `
import testscenarios, testtools
from testtools.matchers import Equals
class S(testscenarios.WithScenarios, testtools.TestCase):
    scenarios = [("v1.0", {"n": 0}), ("a b", {"n": 1})]
    def test(self): self.assertEqual(0, self.n) # scenario
class T(testtools.TestCase):
    def test_expects(self): self.expectThat(1, Equals(2))
    def test_cleanup(self): self.addCleanup(lambda: 1 / 0) # cleanup
    def test_skips(self): self.skipTest("no")
    def test_expected(self): self.expectFailure("known", self.assertEqual, 1, 2)
class U(testtools.TestCase):
    def setUp(self):
        super().setUp()
        1 / 0 # setUp
    def test(self): pass
`;
    const failed = (kind: string, text: string, mark: string, phase?: string): object => ({
      status: 'failed',
      failure: {
        kind,
        message: expect.stringContaining(text) as unknown,
        file: 'test_x.py',
        line: findLine(source, mark),
        phase,
        origin: kind === 'error' ? 'test' : undefined,
      },
    });
    expect(
      await runEachTest(unittest, createRunnerContext({ 'test_x.py': source }), 'test_x.'),
    ).toEqual({
      'S.test(v1.0)': { status: 'passed' },
      'S.test(a b)': failed('assertion', 'MismatchError: 0 != 1', 'scenario'),
      'T.test_expects': {
        status: 'failed',
        failure: { kind: 'assertion', message: 'MismatchError: 1 != 2' },
      },
      'T.test_cleanup': failed('error', 'ZeroDivisionError', 'cleanup', 'clean-up'),
      'T.test_skips': { status: 'skipped' },
      'T.test_expected': { status: 'skipped' },
      'U.test': failed('error', 'ZeroDivisionError', 'setUp', 'set-up'),
    });
  });
});
