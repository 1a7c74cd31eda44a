// Tests how both Python runners delay a test's cleanup on request, and how they detect that a run
// has finished.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { holdFileVariable } from '../../src/runners/runner.js';
import { hasModules, listTests, pytestEnv, python } from './python.js';
import { runAlone, createRunnerContext } from './runner-context.js';

/**
 * A Python module for the fixtures. Corral's plug-in delays the cleanup while the file `hold`
 * exists. This module deletes the file once the plug-in is waiting, and logs the order of events.
 */
const holdObserver = `
import asyncio, os, signal, sys, threading, time, traceback
def log(text):
    with open("log", "a") as file: print(text, file=file)
def try_release():
    stack = traceback.extract_stack(sys._current_frames()[threading.main_thread().ident])
    if not any("corral" in frame.filename and frame.name == "sleep" for frame in stack): return False
    with open("released-at", "w") as file: print(int(time.time() * 1000), file=file)
    log("released, alarm %s" % bool(signal.getitimer(signal.ITIMER_REAL)[0]))
    os.remove("hold")
    return True
def poll():
    while not try_release(): time.sleep(0.001)
async def poll_async():
    while not try_release(): await asyncio.sleep(0.001)
def start_thread():
    signal.alarm(600)
    threading.Thread(target=poll, daemon=True).start()
def start_task():
    signal.alarm(600)
    return asyncio.ensure_future(poll_async())
def clean_up(): log("cleanup, alarm %s" % bool(signal.alarm(0)))
`;

const testCase = (base: string, body: string): string => `
import ${base}, observer
class T(${base}.TestCase):
    def tearDown(self):
        observer.clean_up()
        super().tearDown()
    def test(self):
        observer.start_thread()
        ${body}
`;
const asyncTestCase = `
import unittest, observer
class T(unittest.IsolatedAsyncioTestCase):
    async def asyncTearDown(self): observer.clean_up()
    async def test(self):
        self.task = observer.start_task()
        self.fail()
`;
const pytestFunction = (signature: string, start: string): string => `
import asyncio, pytest, observer
@pytest.fixture(autouse=True)
def resource():
    yield
    observer.clean_up()
@pytest.fixture
def event_loop(): return asyncio.new_event_loop()
${signature}:
    observer.${start}()
    assert False
`;
/**
 * A conftest.py that imitates pytest-asyncio. It runs an async test on the test's `event_loop`
 * fixture if there is one, and on a new loop otherwise.
 */
const asyncConftest = `
import asyncio
def pytest_pyfunc_call(pyfuncitem):
    if asyncio.iscoroutinefunction(pyfuncitem.obj):
        loop = pyfuncitem.funcargs.get("event_loop")
        (loop or asyncio.new_event_loop()).run_until_complete(pyfuncitem.obj(*filter(None, [loop])))
        return True
`;

describe('the delay between the body of a Python test and its cleanup', () => {
  const testCases = [
    ['a passing TestCase', 'unittest', testCase('unittest', 'pass'), 'passed'],
    ['a failing TestCase', 'unittest', testCase('unittest', 'self.fail()'), 'failed'],
    ['a testtools test', 'testtools', testCase('testtools', '1 / 0'), 'failed'],
    ['an IsolatedAsyncioTestCase', 'asyncio', asyncTestCase, 'failed'],
  ] as const;
  const functions = [
    ['a function', 'pytest', pytestFunction('def test()', 'start_thread'), 'failed'],
    ['a coroutine', 'pytest', pytestFunction('async def test(event_loop)', 'start_task'), 'failed'],
  ] as const;

  for (const runner of ['unittest', 'pytest']) {
    const cases = runner === 'pytest' ? [...testCases, ...functions] : testCases;
    for (const [subject, module, source, status] of cases) {
      it.runIf(hasModules([runner, module], `The hold of ${subject} under ${runner}`))(
        `postpones the cleanup of ${subject} under ${runner}, and suspends the alarm timer meanwhile`,
        async () => {
          const context = createProject(source);
          const [test] = await listTests([python, '-m', runner], context);
          const { result } = await runAlone(test!, context);
          const read = (name: string): string => readFileSync(join(context.cwd, name), 'utf8');

          expect(read('log')).toBe('released, alarm False\ncleanup, alarm True\n');
          expect(result.status).toBe(status);
          const { phases = [], failure } = result;
          expect(phases.map(({ phase }) => phase)).toEqual(['set-up', 'body', 'clean-up']);
          const [setUp, body, cleanUp] = phases.map(({ at }) => at);
          const failedAt = failure === undefined ? [] : [failure.at];
          const times = [setUp, body, ...failedAt, Number(read('released-at')), cleanUp];
          expect(times).toEqual(times.map(Number).toSorted((a, b) => a - b));
        },
      );
    }
  }

  it.runIf(hasModules(['pytest'], 'The pytest adapter'))(
    'does not happen for an async test whose event loop is unknown',
    async () => {
      const context = createProject('async def test(): pass');
      const [test] = await listTests([python, '-m', 'pytest'], context);
      expect((await runAlone(test!, context)).result).toEqual({ status: 'passed' });
    },
  );
});

describe.each(['unittest', 'pytest'])('hasFinished() under %s', (runner) => {
  it.runIf(hasModules([runner], `The ${runner} adapter`)).each([
    ['pass', 'passed'],
    ['self.fail()', 'failed'],
  ])(
    'becomes true after the teardown, when killing the process no longer changes the result (test body: `%s`)',
    async (body, status) => {
      const context = createProject(`
import os, threading, time, unittest
def tearDownModule():
    with open("pid", "w") as file: file.write(str(os.getpid()))
    while not os.path.exists("resume"): time.sleep(0.001)
class T(unittest.TestCase):
    def test(self):
        os.remove("hold")
        threading.Thread(target=threading.Event().wait).start()
        ${body}
`);
      const [test] = await listTests([python, '-m', runner], context);
      const run = test!.start();
      const exited = context.exec(run.invocation);
      const pidFile = join(context.cwd, 'pid');
      await expect.poll(() => existsSync(pidFile)).toBe(true);
      expect(run.hasFinished?.()).toBe(false);

      writeFileSync(join(context.cwd, 'resume'), '');
      await expect.poll(() => run.hasFinished?.()).toBe(true);
      process.kill(Number(readFileSync(pidFile, 'utf8')), 'SIGTERM');
      const exit = await exited;
      expect([exit.code, run.read(exit).status]).toEqual([143, status]);
      expect(exit.lines.at(-1)).toMatch(/^OK|^FAILED|1 (passed|failed)/);
    },
  );
});

function createProject(source: string): ReturnType<typeof createRunnerContext> {
  const files = {
    'test_x.py': source,
    'observer.py': holdObserver,
    'conftest.py': asyncConftest,
    hold: '',
  };
  return createRunnerContext(files, { ...pytestEnv, [holdFileVariable]: 'hold' });
}
