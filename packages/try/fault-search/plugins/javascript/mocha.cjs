// Corral passes this module to mocha's `--require` option. After mocha has loaded all tests, it
// either lists them or runs the selected one. The user's reporter is kept, unless it may write files.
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

// mocha has no type definitions. These typedefs cover the API that all versions since 3 share.
/** @typedef {{ type: string, title: string }} Runnable */
/** @typedef {Runnable & { file?: string, fullTitle(): string, isPending(): boolean }} Test */
/** @typedef {{ title: string, file?: string, tests: Test[], suites: Suite[] }} Suite */
/** @typedef {{ options: Record<string, unknown>, files: string[], reporter(name: string): void }} Mocha */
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
const terminalReporter =
  /^(spec|dot|list|min|nyan|landing|progress|tap|doc|markdown|json-stream)$/i;
let isAttached = false;

runBefore(MochaClass.prototype, 'run', (/** @type {Mocha} */ mocha) => {
  const { reporter = 'spec' } = mocha.options;
  if (typeof reporter !== 'string' || !terminalReporter.test(reporter)) mocha.reporter('spec');
  if (selected) return;
  const modes = ['parallel', 'watch'].filter((mode) => mocha.options[mode]);
  if (major < 6 && process.argv.some((arg) => /^(-w|--watch)$/.test(arg))) modes.push('watch');
  emit({ type: 'runner', major, modes });
  if (modes.length > 0) exit(0);
  // Skip the global setup when only listing tests, because the process exits before the global
  // teardown would run.
  if (!mocha.options['delay']) mocha.options['enableGlobalSetup'] = false;
});

runBefore(MochaClass.prototype, 'loadFilesAsync', (/** @type {Mocha} */ mocha) => {
  if (selected && request.loadsOneFile) mocha.files = [selected.file];
});

runBefore(MochaClass.Runner.prototype, 'run', (/** @type {Runner} */ runner) => {
  // Attach only to the first runner, because a test may start a mocha runner of its own.
  if (isAttached) return;
  isAttached = true;
  // Name the tests twice. The first pass runs now, before `.only` removes some tests. The second
  // pass runs on `start`, because more tests may have been added with `--delay`.
  nameTests(runner.suite);
  runner.prependListener('start', () => {
    nameTests(runner.suite);
    if (selected) runSelectedTest(runner);
    else listTests(runner);
  });
});

/**
 * Finds the directory of the running mocha, which may differ from the one that the tests would
 * resolve.
 */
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
 * Patches a method so that `action` runs before each call. Does nothing if this version of mocha
 * lacks the method.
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
  // Remove all other tests. mocha then also skips the hooks of the suites that are left empty.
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
 * Delays the `afterEach` hooks by wrapping `hookUp`. mocha calls that method after every test body,
 * even if there are no hooks, and no timeout is running at that point.
 *
 * @param {Runner} runner
 */
function holdAfterEachHooks(runner) {
  const hookUp = runner.hookUp.bind(runner);
  // Delay only once per test. If a hook fails, mocha calls `hookUp` again for the outer suites.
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
