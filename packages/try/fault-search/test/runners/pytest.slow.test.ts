import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { TestListingError } from '../../src/runners/runner.js';
import {
  python,
  hasModules,
  listTestIds,
  findLine,
  listTests,
  omitTimes,
  pytestEnv,
  runEachTest,
} from './python.js';
import { runAlone, createRunnerContext } from './runner-context.js';

const pytest = [python, '-m', 'pytest'];
const project = {
  'pytest.ini': '[pytest]\naddopts = -m "not slow"\nmarkers = slow',
  'tests/test_a.py': `
import pytest
def test_one(): assert False
@pytest.mark.slow
def test_slow(): pass
class TestB:
    def test_two(self): pass
`,
  'tests/test_b.py': 'print("imported b")\ndef test_three(): pass',
};

describe.runIf(hasModules(['pytest'], 'The pytest adapter'))('the runner for pytest', () => {
  it.each([
    [[], ['a.py::test_one', 'a.py::TestB::test_two', 'b.py::test_three']],
    [['-m', 'slow'], ['a.py::test_slow']],
    [
      ['-k', 'not one', '--', 'tests/test_b.py::test_three', 'tests/test_a.py'],
      ['b.py::test_three', 'a.py::TestB::test_two'],
    ],
  ])('lists the tests that the arguments %j select', async (args, ids) => {
    const listedIds = await listTestIds(
      [...pytest, ...args],
      createRunnerContext(project, pytestEnv),
    );
    expect(listedIds).toEqual(ids.map((id) => `tests/test_${id}`));
  });

  it("imports only the selected test's file, prints pytest's usual output, and leaves the --lf cache alone", async () => {
    const context = createRunnerContext(project, pytestEnv);
    const tests = await listTests([...pytest, '-s', 'tests'], context);
    expect(tests.map(({ group }) => group)).toEqual([
      'tests/test_a.py',
      'tests/test_a.py::TestB',
      'tests/test_b.py',
    ]);
    const output = (await runAlone(tests[0]!, context)).exit.lines.join('\n');
    expect(output).toMatch(/^FAILED tests\/test_a\.py::test_one/m);
    expect(output).not.toContain('imported b');
    expect(existsSync(join(context.cwd, '.pytest_cache/v/cache/lastfailed'))).toBe(false);
  });

  it('runs each case of a parametrized test on its own', async () => {
    const source = `
import os, pytest
@pytest.mark.parametrize("text", ["a b", "a b]::[c", "größe", os.getcwd() + "/data"])
def test(text): raise ValueError(os.path.basename(text))
`;
    const context = createRunnerContext({ 'in [1]/test_x.py': source }, pytestEnv);
    const results = await runEachTest(pytest, context, 'in [1]/test_x.py::');
    expect(Object.entries(results).map(([id, { failure }]) => [id, failure?.message])).toEqual([
      ['test[a b]', 'ValueError: a b'],
      ['test[a b]::[c]', 'ValueError: a b]::[c'],
      [String.raw`test[gr\xf6\xdfe]`, 'ValueError: größe'],
      ['test[./data]', 'ValueError: data'],
    ]);
  });

  it('reports the kind, location and phase of a failure', async () => {
    const source = `
import os, pytest, sys, unittest, library
@pytest.fixture
def after():
    yield
    library.call() # after
def test_passes(): assert "plugin-" not in repr([sys.path, os.environ.get("PYTHONPATH")])
def test_asserts(after): assert 1 == 2 # asserts
def test_raises(): library.call() # raises
def test_before(before): pass
def test_after(after): pass
def test_dies(): os.abort()
@pytest.mark.skip
def test_skips(): pass
@pytest.mark.xfail
def test_expected(): assert False
class TestOld(unittest.TestCase):
    def setUp(self): library.call() # setUp
    def test(self): pass
`;
    const files = {
      'test_x.py': source,
      'conftest.py': 'import pytest, library\n@pytest.fixture\ndef before(): library.call()',
      'library.py': `
def call():
    try: raise OSError("refused")
    except OSError: raise ValueError("no lock")
`,
    };
    const location = (mark: string): object => ({
      file: 'test_x.py',
      line: findLine(source, mark),
    });
    const message = 'ValueError: no lock\ncaused by OSError: refused';
    const error = { kind: 'error', origin: 'application', message };
    const failed = (failure: object): object => ({ status: 'failed', failure });
    expect(await runEachTest(pytest, createRunnerContext(files, pytestEnv), 'test_x.py::')).toEqual(
      {
        test_passes: { status: 'passed' },
        test_asserts: failed({
          kind: 'assertion',
          message: 'AssertionError: assert 1 == 2',
          ...location('asserts'),
        }),
        test_raises: failed({ ...error, ...location('raises') }),
        test_before: failed({ ...error, file: 'conftest.py', line: 3, phase: 'set-up' }),
        test_after: failed({ ...error, ...location('after'), phase: 'clean-up' }),
        test_dies: failed({ kind: 'crash', message: 'Fatal Python error: Aborted' }),
        test_skips: { status: 'skipped' },
        test_expected: { status: 'skipped' },
        'TestOld::test': failed({ ...error, ...location('setUp'), phase: 'set-up' }),
      },
    );
  });

  it('prefixes test IDs with the package name when the tests are in an installed package', async () => {
    const files = {
      'lib/site-packages/pkg/__init__.py': '',
      'lib/site-packages/pkg/test_x.py': 'def test(): pass',
    };
    const context = createRunnerContext(files, { ...pytestEnv, PYTHONPATH: 'lib/site-packages' });
    expect(await runEachTest([...pytest, '--pyargs', 'pkg'], context)).toEqual({
      'pkg/test_x.py::test': { status: 'passed' },
    });
  });

  it.each([
    [[...pytest, 'test_broken.py'], /No module named 'absent'/],
    [[...pytest, 'tests', '-k', 'nothing'], /found no tests/],
    [[...pytest, 'tests', '--collect-only'], /runs no tests/],
    [[python, '-I', '-m', 'pytest'], /ignores PYTHONPATH/],
  ])('explains why it cannot list the tests of the command %j', async (command, reason) => {
    const context = createRunnerContext(
      { ...project, 'test_broken.py': 'import absent' },
      pytestEnv,
    );
    const listing = listTests(command, context);
    await expect(listing).rejects.toThrow(TestListingError);
    await expect(listing).rejects.toThrow(reason);
  });
});

const plugins = ['xdist', 'pytest_cov', 'pytest_rerunfailures', 'pytest_timeout', 'flaky'];

describe.runIf(hasModules(plugins, 'pytest with plug-ins'))('pytest with plug-ins', () => {
  const flakySource = `
import flaky, pytest
attempts = []
@DECORATOR
def test():
    attempts.append(1)
    assert len(attempts) == 2
`;

  it.each([
    ['pytest_rerunfailures', 'pytest.mark.flaky(reruns=1)'],
    ['flaky.flaky_pytest_plugin', 'flaky.flaky'],
  ])('reports that the plug-in %s retried a test', async (plugin, decorator) => {
    const context = createRunnerContext(
      { 'test_x.py': flakySource.replace('DECORATOR', decorator) },
      pytestEnv,
    );
    expect(await runEachTest([...pytest, '-p', 'xdist.plugin', '-p', plugin], context)).toEqual({
      'test_x.py::test': { status: 'passed', isRetried: true },
    });
  });

  it('disables xdist workers and coverage when it runs a single test', async () => {
    const context = createRunnerContext({
      'pytest.ini': '[pytest]\naddopts = -n 2 --cov=. --cov-fail-under=100 -p no:flaky',
      'test_x.py': `
import os
def test(): assert "PYTEST_XDIST_WORKER" not in os.environ
def unused():
    pass
`,
    });
    const [test] = await listTests(pytest, context);
    const { exit, result } = await runAlone(test!, context);
    expect([exit.code, omitTimes(result)]).toEqual([0, { status: 'passed' }]);
    expect(readdirSync(context.cwd)).not.toContain('.coverage');
  });

  it.each(['signal', 'thread'])(
    'reports a timeout when pytest-timeout stops the test with its %s method',
    async (method) => {
      const source = 'import threading\ndef test(): threading.Event().wait()';
      const command = [...pytest, '-p', 'pytest_timeout', '-o', 'timeout_func_only=true'];
      const timeoutArgs = ['--timeout=0.1', `--timeout-method=${method}`];
      const context = createRunnerContext({ 'test_x.py': source }, pytestEnv);
      expect(await runEachTest([...command, ...timeoutArgs], context)).toMatchObject({
        'test_x.py::test': { status: 'failed', failure: { kind: 'timeout' } },
      });
    },
  );
});
