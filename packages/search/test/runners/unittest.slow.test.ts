import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { TestListingError } from '../../src/runners/runner.js';
import { python, hasModules, idsOf, lineOf, listOf, resultsOf } from './python.js';
import { runAlone, workbenchIn } from './workbench.js';

const unittest = [python, '-B', '-m', 'unittest'];
const moduleWith = (...names: string[]): string =>
  [
    'import unittest',
    'print("imported", __name__)',
    'class T(unittest.TestCase):',
    ...names.map((name) => `    def ${name}(self): self.fail("ran ${name}")`),
  ].join('\n');
const project = {
  'tests/__init__.py': '',
  'tests/test_a.py': moduleWith('test_one', 'test_one_more'),
  'tests/test_b.py': moduleWith('test_größe'),
  'tests/check_c.py': moduleWith('test_one'),
};

describe.runIf(hasModules(['unittest'], 'The unittest adapter'))('unittest', () => {
  it.each([
    [[], ['test_a.T.test_one', 'test_a.T.test_one_more', 'test_b.T.test_größe']],
    [['-k', 'more'], ['test_a.T.test_one_more']],
    [['discover', '-s', 'tests', '-t', '.', '-p', 'check*'], ['check_c.T.test_one']],
    [
      ['-v', 'tests/test_b.py', 'tests.test_a.T.test_one', 'tests.test_b'],
      ['test_b.T.test_größe', 'test_a.T.test_one'],
    ],
  ])('lists what %j selects, and runs each of them', async (args, ids) => {
    const results = await resultsOf([...unittest, ...args], workbenchIn(project), 'tests.');
    expect(Object.entries(results).map(([id, { failure }]) => [id, failure?.message])).toEqual(
      ids.map((id) => [id, `AssertionError: ran ${id.split('.').at(-1)}`]),
    );
  });

  it('imports one module for one test, keeps the usual output, and writes nothing', async () => {
    const bench = workbenchIn(project);
    const [test] = await listOf(unittest, bench);
    const { exit } = await runAlone(test!, bench);
    expect(test?.group).toBe('tests.test_a.T');
    expect(exit.code).toBe(1);
    expect(exit.lines.filter((line) => /^(imported|FAIL:)/.test(line)).toSorted()).toEqual([
      expect.stringMatching(/^FAIL: test_one \(tests\.test_a\.T/),
      'imported tests.test_a',
    ]);
    expect(readdirSync(bench.cwd, { recursive: true })).toHaveLength(5);
  });

  it('tells how, where and in which phase a test failed', async () => {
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
    const bench = workbenchIn({ 'test_x.py': source, 'library.py': library });
    const at = (mark: string): object => ({ file: 'test_x.py', line: lineOf(source, mark) });
    const message = 'ValueError: no lock\ncaused by OSError: refused';
    const error = { kind: 'error', origin: 'application', message };
    const failed = (failure: unknown): object => ({ status: 'failed', failure });
    const unequal = (text: string): object => ({
      kind: 'assertion',
      message: `AssertionError: ${text}`,
    });
    expect(await resultsOf(unittest, bench, 'test_x.')).toEqual({
      'Body.test_passes': { status: 'passed' },
      'Body.test_asserts': failed({ ...unequal('1 != 2'), ...at('asserts') }),
      'Body.test_raises': failed({ ...error, ...at('raises') }),
      'Body.test_subtest': failed({ ...unequal('1 != 0'), ...at('subtest') }),
      'Body.test_cleanup': failed(expect.objectContaining({ ...error, phase: 'clean-up' })),
      'Body.test_dies': failed({
        kind: 'crash',
        message: 'Python exited with 137 during the test',
      }),
      'Body.test_exits': { status: 'not-run' },
      'Body.test_skips': { status: 'skipped' },
      'Body.test_expected': { status: 'skipped' },
      'Body.test_unexpected': failed({ kind: 'assertion', message: 'Unexpected success' }),
      'SetUp.test': failed({ ...error, ...at('setUp'), phase: 'set-up' }),
      'SetUpClass.test': failed({ ...error, ...at('setUpClass'), phase: 'set-up' }),
      'TearDownClass.test': failed(expect.objectContaining({ phase: 'clean-up' })),
    });
  });

  it("gives a test the surroundings of the user's command", async () => {
    const bench = workbenchIn({
      'test_x.py': `
import multiprocessing, os, sys, unittest, __main__
def double(n): return 2 * n
class T(unittest.TestCase):
    def test(self):
        with multiprocessing.get_context("spawn").Pool(1) as pool: four = pool.apply(double, [2])
        print("seen", four, sys.path, sys.argv, sys.flags, sys.warnoptions, __main__.__spec__.name,
              [name for name in os.environ if "PYTHON" in name])
`,
    });
    const words = [python, '-W', 'error', '-uBm', 'unittest', '-f', 'test_x'];
    const seen = ({ lines }: { lines: readonly string[] }): unknown =>
      lines.find((line) => line.startsWith('seen 4'));
    const [test] = await listOf(words, bench);
    const { exit, result } = await runAlone(test!, bench);
    expect(result.status).toBe('passed');
    expect(seen(exit)).toContain('unittest.__main__');
    expect(seen(exit)).toBe(seen(await bench.exec({ words })));
  });

  it('keeps the result of a process that is killed while it exits', async () => {
    const bench = workbenchIn({
      'test_x.py': `
import atexit, os, unittest
class T(unittest.TestCase):
    def test(self): atexit.register(os.kill, os.getpid(), 9)
`,
    });
    expect(await resultsOf(unittest, bench)).toEqual({ 'test_x.T.test': { status: 'passed' } });
  });

  it('follows load_tests: namesakes, tests of other modules, and suites that set up', async () => {
    const bench = workbenchIn({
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
    made = [cases.T("test"), cases.T("test")]
    made[0].value, made[1].value = "a", "b"
    return Suite(made)
`,
      'other_test.py': 'from cases import T\nT.value = T.ready = "imported"',
    });
    expect(await resultsOf(unittest, bench)).toMatchObject({
      'cases.T.test': { failure: { message: 'AssertionError: a True' } },
      'cases.T.test #2': { failure: { message: 'AssertionError: b True' } },
    });
    expect(await resultsOf([...unittest, 'other_test'], bench)).toMatchObject({
      'cases.T.test': { failure: { message: 'AssertionError: imported imported' } },
    });
  });

  it('lists a module that cannot be imported as a failing test among the others', async () => {
    const bench = workbenchIn({ 'test_a.py': moduleWith('test'), 'test_b.py': 'import absent' });
    expect(await idsOf(unittest, bench)).toEqual([
      'test_a.T.test',
      'unittest.loader._FailedTest.test_b',
    ]);
  });

  it('reports a test that is gone as not run', async () => {
    const bench = workbenchIn({ 'test_a.py': moduleWith('test_old') });
    const [test] = await listOf(unittest, bench);
    writeFileSync(join(bench.cwd, 'test_a.py'), moduleWith('test_new'));
    expect((await runAlone(test!, bench)).result).toEqual({ status: 'not-run' });
  });

  it.each([
    [['absent'], /No module named 'absent'/],
    [['--nonsense'], /exited with 2[^]*--nonsense/],
    [['-k', 'nothing'], /found no tests/],
  ])('says why it cannot list %j', async (args, reason) => {
    const listing = listOf([...unittest, ...args], workbenchIn(project));
    await expect(listing).rejects.toThrow(TestListingError);
    await expect(listing).rejects.toThrow(reason);
  });
});

const hasTesttools = hasModules(['testtools', 'testscenarios'], 'testtools');

describe.runIf(hasTesttools)('unittest with testtools', () => {
  it('runs one scenario, and reads the exceptions behind the strings', async () => {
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
        line: lineOf(source, mark),
        phase,
        origin: kind === 'error' ? 'test' : undefined,
      },
    });
    expect(await resultsOf(unittest, workbenchIn({ 'test_x.py': source }), 'test_x.')).toEqual({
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
