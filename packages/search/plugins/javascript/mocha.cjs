// The module for mocha's `--require`. It acts once the tree of tests is complete, and leaves the
// user's reporter in place.
'use strict';
const fs = require('fs');
const path = require('path');
const {
  createTitleNormalizer,
  emit,
  exit,
  isSelected,
  now,
  request,
  startDir,
} = require('./events.cjs');
const { emitFailure, readField, readString } = require('./failures.cjs');
const { holdCleanup } = require('./hold.cjs');

// mocha ships no types. These describe the parts that versions 3 and later have in common.
/** @typedef {{ type: string, title: string }} Runnable */
/** @typedef {Runnable & { file?: string, fullTitle(): string, isPending(): boolean }} Test */
/** @typedef {{ title: string, file?: string, tests: Test[], suites: Suite[] }} Suite */
/** @typedef {{ options: Record<string, unknown>, files: string[] }} Mocha */
/**
 * @typedef {import('events').EventEmitter & {
 *   suite: Suite,
 *   total: number,
 *   _grep: RegExp,
 *   _invert?: boolean,
 *   grepTotal(suite: Suite): number,
 *   hookUp(hookName: string, done: unknown): void,
 * }} Runner
 */

const { selected } = request;
const mochaDir = findMochaDir();
const mochaModule = require(mochaDir);
const MochaClass = mochaModule.default || mochaModule;
const major = parseInt(require(path.join(mochaDir, 'package.json')).version, 10);
/** @type {Map<Test, { file: string, titles: string[] }>} */
const nameByTest = new Map();
const normalizeTitles = createTitleNormalizer();
let isAttached = false;

runBefore(MochaClass.prototype, 'run', (/** @type {Mocha} */ mocha) => {
  if (selected) return;
  const modes = ['parallel', 'watch'].filter((mode) => mocha.options[mode]);
  if (major < 6 && process.argv.some((arg) => /^(-w|--watch)$/.test(arg))) modes.push('watch');
  emit({ type: 'runner', major, modes });
  if (modes.length > 0) exit(0);
  // Skip the global setup, because a listing exits before the global teardown could undo it.
  if (!mocha.options['delay']) mocha.options['enableGlobalSetup'] = false;
});

runBefore(MochaClass.prototype, 'loadFilesAsync', (/** @type {Mocha} */ mocha) => {
  if (selected && request.loadsOneFile) mocha.files = [selected.file];
});

runBefore(MochaClass.Runner.prototype, 'run', (/** @type {Runner} */ runner) => {
  // A test may start a runner of its own.
  if (isAttached) return;
  isAttached = true;
  // Name the tests before `.only` removes some, and again for those that `--delay` adds.
  nameTests(runner.suite);
  runner.prependListener('start', () => {
    nameTests(runner.suite);
    if (selected) runSelectedTest(runner);
    else listTests(runner);
  });
});

/** Finds the copy of mocha that is running, which need not be the one nearest to the tests. */
function findMochaDir() {
  let dir = fs.realpathSync(require.resolve(String(process.argv[1])));
  while (dir !== path.dirname(dir)) {
    dir = path.dirname(dir);
    const manifest = path.join(dir, 'package.json');
    if (fs.existsSync(manifest) && require(manifest).name === 'mocha') return dir;
  }
  return path.dirname(require.resolve('mocha/package.json', { paths: [startDir] }));
}

/**
 * Calls `action` before each call of a method. Does nothing if this version lacks the method.
 *
 * @template T
 * @param {Record<string, ((this: T, ...args: unknown[]) => unknown) | undefined>} prototype
 * @param {string} methodName
 * @param {(instance: T) => void} action
 */
function runBefore(prototype, methodName, action) {
  const method = prototype[methodName];
  if (method === undefined) return;
  prototype[methodName] = function (...args) {
    action(this);
    return method.apply(this, args);
  };
}

/**
 * @param {Suite} suite
 * @param {(suite: Suite, titles: string[]) => void} visit
 * @param {string[]} titles
 */
function forEachSuite(suite, visit, titles = []) {
  visit(suite, titles);
  suite.suites.forEach((child) => forEachSuite(child, visit, titles.concat(child.title || [])));
}

/** @param {Suite} rootSuite */
function nameTests(rootSuite) {
  forEachSuite(rootSuite, (suite, titles) => {
    for (const test of suite.tests) {
      if (nameByTest.has(test)) continue;
      const file = path.resolve(test.file || suite.file || '.');
      nameByTest.set(test, { file, titles: normalizeTitles(file, titles.concat(test.title)) });
    }
  });
}

/** @param {Runner} runner */
function listTests(runner) {
  forEachSuite(runner.suite, (suite) => {
    for (const test of suite.tests) {
      const name = nameByTest.get(test);
      const matches = test.fullTitle().search(runner._grep) >= 0;
      if (name && matches !== Boolean(runner._invert) && !test.isPending()) {
        emit({ type: 'test', file: name.file, titles: name.titles });
      }
    }
  });
  emit({ type: 'ended' });
  exit(0);
}

/** @param {Runner} runner */
function runSelectedTest(runner) {
  // mocha skips the hooks of suites that have no tests left.
  forEachSuite(runner.suite, (suite) => {
    suite.tests = suite.tests.filter((test) => isSelected(nameByTest.get(test)));
  });
  runner.total = runner.grepTotal(runner.suite);
  let attempts = 0;
  runner.on('test', () => emit({ type: ++attempts > 1 ? 'retried' : 'running' }));
  runner.on('hook', (hook) => emit({ type: 'running', phase: getPhase(hook) }));
  runner.on('hook end', () => emit({ type: 'running' }));
  runner.on('pass', () => emit({ type: 'passed' }));
  runner.on('pending', () => emit({ type: 'skipped' }));
  runner.on('fail', (runnable, error) =>
    emitFailure(error, { kind: classifyError(error), phase: getPhase(runnable), at: now() }),
  );
  runner.on('end', () => emit({ type: 'ended' }));
  holdAfterEachHooks(runner);
}

/**
 * mocha calls `hookUp` after the body of a test, even if there are no hooks. No timeout is running
 * at that point.
 *
 * @param {Runner} runner
 */
function holdAfterEachHooks(runner) {
  const hookUp = runner.hookUp.bind(runner);
  // If a hook fails, mocha calls `hookUp` again for the outer suites.
  let hasHeld = false;
  runner.on('test', () => (hasHeld = false));
  runner.hookUp = (hookName, done) => {
    if (hookName !== 'afterEach' || hasHeld) return hookUp(hookName, done);
    hasHeld = true;
    holdCleanup(() => hookUp(hookName, done));
  };
}

/** @param {Runnable} runnable */
function getPhase(runnable) {
  if (runnable.type !== 'hook') return undefined;
  return runnable.title.startsWith('"before') ? 'set-up' : 'clean-up';
}

/** @param {unknown} error */
function classifyError(error) {
  if (/^timeout of \d+ms exceeded/i.test(readString(error, 'message'))) return 'timeout';
  return readField(error, 'uncaught') ? 'crash' : 'error';
}
