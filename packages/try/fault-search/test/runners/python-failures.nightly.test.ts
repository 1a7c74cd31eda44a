// Checks how both Python runners describe a failure.
import { describe, expect, it } from 'vitest';
import { findSkipMessage } from '../../src/runners/output.js';
import { hasModules, listTests, findLine, pytestEnv, python, runEachTest } from './python.js';
import { createRunnerContext, runAlone } from './runner-context.js';

const application = `
def load(key): return None
def save(step):
    if step == 1: raise OSError("first request")
    raise OSError("second request")
def check_invariant(): assert False, "corrupt"
def parse(): __import__('json').loads(None)
async def save_async(): save(1)
`;

describe.each(['unittest', 'pytest'])('the failure report of the %s runner', (runner) => {
  const hasRunner = hasModules([runner], `The ${runner} adapter`);
  const prefix = runner === 'pytest' ? 'test_x.py::T::' : 'test_x.T.';
  const runTests = (source: string): ReturnType<typeof runEachTest> => {
    const files = {
      'test_x.py': source,
      'app.py': application,
      'tests/helpers.py': 'def wait_for_key(): assert False, "no key"',
    };
    return runEachTest([python, '-m', runner], createRunnerContext(files, pytestEnv), prefix);
  };

  it.runIf(hasRunner)('shows why a test was skipped', async () => {
    const source = `
import unittest
class T(unittest.TestCase):
    def test_skips(self): self.skipTest("set STORE")
`;
    const context = createRunnerContext({ 'test_x.py': source }, pytestEnv);
    const [test] = await listTests([python, '-m', runner], context);

    expect(findSkipMessage((await runAlone(test!, context)).exit.lines)).toBe('set STORE');
  });

  it.runIf(hasRunner)(
    'includes the kind of failure, whose code raised it, and the line in the test file',
    async () => {
      const source = `
import unittest, app
from tests import helpers
class T(unittest.TestCase):
    def test_own_error(self): app.load("a")["name"] # own
    def test_first_request(self): self.save(1)
    def test_second_request(self): self.save(2)
    def save(self, step): app.save(step) # save
    def test_invariant(self): app.check_invariant() # invariant
    def test_helper(self): helpers.wait_for_key() # helper
`;
      const failure = (mark: string, kind: string, origin?: string): object => ({
        status: 'failed',
        failure: {
          kind,
          origin,
          message: expect.any(String) as unknown,
          file: 'test_x.py',
          line: findLine(source, mark),
        },
      });
      expect(await runTests(source)).toEqual({
        test_own_error: failure('own', 'error', 'test'),
        test_first_request: failure('save', 'error', 'application'),
        test_second_request: failure('save', 'error', 'application'),
        test_invariant: failure('invariant', 'error', 'application'),
        test_helper: failure('helper', 'assertion'),
      });
    },
  );

  it.runIf(hasRunner)('blames the awaited code when an async test raises an error', async () => {
    const source = `
import asyncio, unittest, app
class T(unittest.IsolatedAsyncioTestCase):
    async def test_raises(self): await app.save_async() # raises
    async def test_times_out(self): await asyncio.wait_for(asyncio.Event().wait(), 0) # wait
    async def test_asserts(self): self.assertEqual(1, 2) # asserts
`;
    const error = { kind: 'error', origin: 'application' };
    expect(await runTests(source)).toMatchObject({
      test_raises: { failure: { ...error, line: findLine(source, 'raises') } },
      test_times_out: {
        failure: { kind: 'error', origin: 'test', line: findLine(source, 'wait') },
      },
      test_asserts: { failure: { kind: 'assertion', line: findLine(source, 'asserts') } },
    });
  });

  it.runIf(hasRunner)(
    'blames the calling code when the standard library raises an error',
    async () => {
      const source = `
import json, os, queue, signal, subprocess, threading, unittest, app
class T(unittest.TestCase):
    def test_waits(self): queue.Queue().get(timeout=0)
    def test_parses(self): json.loads(app.load("a"))
    def test_application_parses(self): app.parse()
    def test_runs_application(self): subprocess.check_call("false")
    def test_thread_waits(self):
        thread = threading.Thread(target=lambda: queue.Queue().get(timeout=0))
        thread.start()
        thread.join()
        os.kill(os.getpid(), signal.SIGTERM)
`;
      const from = (origin: string): object => ({ failure: { kind: 'error', origin } });
      expect(await runTests(source)).toMatchObject({
        test_waits: from('test'),
        test_parses: from('test'),
        test_application_parses: from('application'),
        test_runs_application: from('application'),
        test_thread_waits: from('test'),
      });
    },
  );

  const hasTesttools = hasModules([runner, 'testtools', 'fixtures'], `testtools under ${runner}`);

  it.runIf(hasTesttools)('omits the logs and output that testtools has captured', async () => {
    const source = `
import fixtures, logging, testtools, app
class Server(fixtures.Fixture):
    def _setUp(self):
        self.useFixture(fixtures.FakeLogger())
        logging.error("captured")
        app.save(1) # fixture
class T(testtools.TestCase):
    def setUp(self):
        super().setUp()
        self.useFixture(fixtures.FakeLogger())
        logging.error("captured")
        print("captured")
    def test_asserts(self): self.assertEqual(1, 2) # asserts
    def test_raises(self): app.save(1) # raises
    def test_fixture(self): self.useFixture(Server())
    def test_skips(self): self.skipTest("no server")
`;
    const failed = (mark: string, failure: object): object => ({
      status: 'failed',
      failure: { ...failure, file: 'test_x.py', line: findLine(source, mark) },
    });
    const error = { kind: 'error', origin: 'application', message: 'OSError: first request' };
    expect(await runTests(source)).toEqual({
      test_asserts: failed('asserts', {
        kind: 'assertion',
        message: 'testtools.matchers._impl.MismatchError: 1 != 2',
      }),
      test_raises: failed('raises', error),
      test_fixture: failed('fixture', error),
      test_skips: { status: 'skipped' },
    });
  });

  it.runIf(hasRunner)(
    "reports a background thread's exception only if the test was killed and had not failed itself",
    async () => {
      const source = `
import os, signal, threading, unittest, app
class T(unittest.TestCase):
    def setUp(self):
        thread = threading.Thread(target=app.save, args=[1])
        thread.start()
        thread.join()
    def test_is_killed(self): os.kill(os.getpid(), signal.SIGTERM)
    def test_passes(self): pass
    def test_fails(self): self.fail("own")
    def test_fails_and_is_killed(self):
        self.addCleanup(os.kill, os.getpid(), signal.SIGKILL)
        self.fail("own")
`;
      const ownFailure = { failure: { kind: 'assertion', message: 'AssertionError: own' } };
      expect(await runTests(source)).toMatchObject({
        test_is_killed: {
          status: 'failed',
          failure: { kind: 'error', origin: 'application', message: 'OSError: first request' },
        },
        test_passes: { status: 'passed' },
        test_fails: ownFailure,
        test_fails_and_is_killed: ownFailure,
      });
    },
  );
});

it.runIf(hasModules(['pytest'], 'The pytest adapter'))(
  'reports pytest.fail() as a failed assertion without captured output, and pytest.skip() as a skip',
  async () => {
    const source = `
import logging, pytest
def test_fails():
    print("captured")
    logging.error("captured")
    pytest.fail("no key")
def test_skips():
    try: raise OSError()
    except OSError: pytest.skip("no server")
`;
    const context = createRunnerContext({ 'test_x.py': source }, pytestEnv);
    expect(await runEachTest([python, '-m', 'pytest'], context, 'test_x.py::')).toMatchObject({
      test_fails: { failure: { kind: 'assertion', message: 'Failed: no key' } },
      test_skips: { status: 'skipped' },
    });
  },
);
