// The module that `node --test` preloads into the process of each test file.
//
// Node cannot list tests without running them, and its name patterns cannot tell tests with the
// same title apart. Wrapping `node:test` would change the source locations in the output. So this
// plug-in uses an async hook to get the runner's internal test objects, and patches their
// `createSubtest` method to control which tests are created. Node still applies the user's filters.
'use strict';
const { createHook: createAsyncHook } = require('node:async_hooks');
const { setInterval } = require('node:timers');
const { pathToFileURL } = require('node:url');
const { isMainThread } = require('node:worker_threads');
const { createTitleNormalizer, emit, exit, now, request } = require('./events.cjs');
const { emitFailure, readField } = require('./failures.cjs');
const { holdCleanup } = require('./hold.cjs');

/** @import { FailureDetails } from './failures.cjs' */

/** @typedef {Error & { failureType?: string }} TestError */
/** @typedef {'before' | 'beforeEach' | 'afterEach' | 'after'} HookName */
/**
 * Node's internal class for tests, suites and hooks.
 *
 * @typedef {{
 *   parent: Test | null,
 *   hooks: Record<HookName, Test[]>,
 *   error: TestError | null,
 *   passed: boolean,
 *   finished: boolean,
 *   skipped: boolean,
 *   isTodo: boolean,
 *   timeout: number | null,
 *   fail(this: Test, error: TestError): void,
 *   runHook(name: HookName, args: unknown): Promise<void>,
 *   createSubtest(this: Test, TestClass: unknown, ...args: unknown[]): Test,
 *   createHook(this: Test, name: HookName, fn: () => void, options?: unknown): Test,
 * }} Test
 */

const { selected } = request;
const file = String(process.argv[1]);
const major = parseInt(process.versions.node, 10);
const isWholeFile = selected?.titles.length === 0;
const normalizeTitles = createTitleNormalizer();
/**
 * Maps each suite to its title path, outermost first. The root test counts as a suite.
 *
 * @type {Map<Test, string[]>}
 */
const titlesBySuite = new Map();
/** @type {Test[]} */
const createdTests = [];
/** @type {Map<Test, number>} */
const failedAtByTest = new Map();
/** @type {{ error: unknown, at: number }[]} */
const uncaughtErrors = [];
/** @type {Test | undefined} */
let root;
/** The selected test, once the file has defined it. @type {Test | undefined} */
let target;
/** The titles of the suite that is being constructed. @type {string[] | undefined} */
let pendingSuiteTitles;

// Start only in the process of a test file. The parent process also loads this module, and so do
// the threads and processes that a test starts.
if (request.path && process.env['NODE_TEST_CONTEXT'] && isMainThread) start();

function start() {
  delete process.env['CORRAL_TEST_REQUEST'];
  createAsyncHook({
    init(_id, type, _triggerId, resource) {
      if (type === 'Test') onTestConstructed(/** @type {Test} */ (resource));
    },
  }).enable();
  process.on('uncaughtExceptionMonitor', (error) => uncaughtErrors.push({ error, at: now() }));
  if (!selected) {
    emit({ type: 'runner', major });
    process.on('exit', listFileIfBroken);
  } else if (file === selected.file) {
    emit({ type: 'running' });
    process.on('exit', (code) => {
      emitResult(process.exitCode ?? code);
      emit({ type: 'exited' });
    });
  }
}

/** @param {Test} test */
function onTestConstructed(test) {
  if (root === undefined) {
    root = test;
    titlesBySuite.set(root, []);
    patchTestClass(root);
    process.on('unhandledRejection', (error) => uncaughtErrors.push({ error, at: now() }));
    exitWhenDone(root);
  } else if (pendingSuiteTitles) titlesBySuite.set(test, pendingSuiteTitles);
  pendingSuiteTitles = undefined;
}

/** @param {Test} rootTest */
function patchTestClass(rootTest) {
  const prototype = Object.getPrototypeOf(rootTest);
  /** @type {Partial<Test>} */
  const { createSubtest, createHook, fail } = prototype;
  if (!createSubtest || !createHook || !fail) {
    emit({ type: 'runner', major, modes: ['unknown'] });
    exit(1);
    return;
  }
  if (!selected) {
    /** @type {Test['createHook']} */
    prototype.createHook = function (name, _fn, options) {
      return createHook.call(this, name, () => {}, options);
    };
  }
  /** @type {Test['fail']} */
  prototype.fail = function (error) {
    if (!failedAtByTest.has(this)) failedAtByTest.set(this, now());
    fail.call(this, error);
  };
  /** @this {Test} @param {unknown} TestClass @param {unknown[]} args */
  prototype.createSubtest = function (TestClass, ...args) {
    const create = () => {
      const test = createSubtest.call(this, TestClass, ...args);
      createdTests.push(test);
      return test;
    };
    const parentTitles = titlesBySuite.get(this);
    if (isWholeFile || parentTitles === undefined) return create();
    const body = args.slice(0, 3).find((arg) => typeof arg === 'function');
    const name = (typeof args[0] === 'string' && args[0]) || body?.name || '<anonymous>';
    const titles = normalizeTitles('', [...parentTitles, name]);
    if (isExcluded(titles)) return { root: rootTest, start: async () => {} };
    if (TestClass !== rootTest.constructor) {
      // Node runs a suite's callback inside the suite's constructor, so store the titles before
      // creating it.
      pendingSuiteTitles = titles;
      return create();
    }
    if (!selected && body) {
      const listTest = () => {
        if (!test.isTodo) emit({ type: 'test', file, titles });
      };
      args[args.indexOf(body)] = Object.defineProperty(listTest, 'name', { value: body.name });
    }
    const test = create();
    if (selected) target = test;
    if (selected && !request.isHoldDisabled) holdAfterEachHooks(this);
    return test;
  };
}

/** @param {Test} suite The parent of the selected test. */
function holdAfterEachHooks(suite) {
  // Add an empty `afterEach` hook. If the suite has no such hook, Node does not call `runHook`
  // after the test body.
  suite.createHook('afterEach', () => {}, { parent: suite, hookType: 'afterEach' });
  const runHook = suite.runHook.bind(suite);
  suite.runHook = async (name, args) => {
    if (name === 'afterEach') await new Promise(holdCleanup);
    return runHook(name, args);
  };
  // Disable the timeouts of the enclosing suites, because delaying the cleanup could exceed them.
  // The test itself keeps the timeout that it has already inherited.
  for (let ancestor = suite; ancestor.parent; ancestor = ancestor.parent) ancestor.timeout = null;
}

/**
 * Returns true unless the titles identify the selected test or one of its enclosing suites.
 *
 * @param {readonly string[]} titles
 */
function isExcluded(titles) {
  if (!selected) return false;
  return file !== selected.file || titles.some((title, index) => title !== selected.titles[index]);
}

/**
 * Exits the process when the tests are done, even if handles are still open. The code that would
 * close them may be in a test or hook that was skipped.
 *
 * @param {Test} rootTest
 */
function exitWhenDone(rootTest) {
  // If the test file is CommonJS, it has already been loaded, and `process.mainModule` is set.
  // `require.main` cannot be used for this check, because it is not set in a preloaded module.
  let isLoaded = readField(process, 'mainModule') !== undefined;
  const markLoaded = () => (isLoaded = true);
  // If the test file is an ES module, import it again to wait for its top-level awaits. This does
  // not run the file a second time.
  if (!isLoaded) import(pathToFileURL(file).href).then(markLoaded, markLoaded);
  const intervalMs = 50;
  let doneMs = 0;
  setInterval(() => {
    const { after } = rootTest.hooks;
    const isCleanedUp =
      !target || after.every((hook) => hook.passed) || after.some((hook) => hook.error);
    const haveTestsFinished = createdTests.every(
      (test) => test.parent !== rootTest || test.finished,
    );
    const isDone = isLoaded && isCleanedUp && haveTestsFinished;
    doneMs = isDone ? doneMs + intervalMs : 0;
    if (isDone && !selected) exit();
    // Wait one second in case an error is thrown after the test. Then emit `beforeExit`, which
    // makes Node's runner write its report.
    if (doneMs === 1000) process.emit('beforeExit', 0);
    if (doneMs === 1200) exit();
  }, intervalMs).unref();
}

/** Lists the whole file as a single test if it fails to load or defines no tests. */
function listFileIfBroken() {
  const hasBrokenSuite = createdTests.some(
    (test) => titlesBySuite.has(test) && test.error?.failureType === 'testCodeFailure',
  );
  if (root === undefined || uncaughtErrors.length > 0 || hasBrokenSuite) {
    emit({ type: 'test', file, titles: [] });
  }
}

/**
 * Emits the result of the selected test. When a test fails, Node also fails its parents and cancels
 * its children. Those secondary errors are emitted after the original ones.
 *
 * @param {number | string} exitCode
 */
function emitResult(exitCode) {
  // Ignore the errors of a skipped test. `t.skip()` does not stop the test body, so it may still
  // throw.
  if (target?.skipped) {
    emit({ type: 'skipped' });
    emit({ type: 'ended' });
    return;
  }
  const failedTests = createdTests.filter((test) => !test.isTodo && !test.passed);
  const hasOwnError = (/** @type {Test} */ test) =>
    !/^(subtestsFailed|cancelledByParent|hookFailed)$/.test(test.error?.failureType ?? '');
  emitErrors(findHooks('before', 'beforeEach'), 'set-up');
  emitErrors(failedTests.filter(hasOwnError));
  emitErrors(findHooks('afterEach', 'after'), 'clean-up');
  if (exitCode !== 0) {
    const phase = target || isWholeFile ? undefined : 'set-up';
    for (const { error, at } of uncaughtErrors) emitFailure(error, { kind: 'crash', phase, at });
  }
  emitErrors(failedTests);
  if (target?.isTodo) emit({ type: 'skipped' });
  else if (target?.passed || isWholeFile) emit({ type: 'passed' });
  if (exitCode === 0 && (!target || target.passed)) emit({ type: 'ended' });
}

/** @param {HookName[]} names */
function findHooks(...names) {
  const tests = root ? [root, ...createdTests] : [];
  return tests.flatMap((test) => names.flatMap((name) => test.hooks?.[name] ?? []));
}

/** @param {readonly Test[]} tests @param {FailureDetails['phase']} [phase] */
function emitErrors(tests, phase) {
  for (const test of tests) {
    const { error } = test;
    const at = failedAtByTest.get(test);
    if (error) emitFailure(unwrapError(error), { kind: classifyError(error), phase, at });
  }
}

/**
 * @param {unknown} error
 * @returns {unknown}
 */
function unwrapError(error) {
  const cause = readField(error, 'cause');
  const isWrapper = readField(error, 'code') === 'ERR_TEST_FAILURE' && cause !== undefined;
  return isWrapper ? unwrapError(cause) : error;
}

/** @param {TestError} error */
function classifyError({ failureType = '' }) {
  if (failureType === 'testTimeoutFailure') return 'timeout';
  return /^(uncaughtException|unhandledRejection)$/.test(failureType) ? 'crash' : 'error';
}
