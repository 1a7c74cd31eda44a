// A custom test runner that runs in vitest's workers. It extends the user's runner, or the built-in
// one if there is none. It skips all tests except the selected one, and reports that test's result
// to Corral.
import { createRequire } from 'node:module';
import * as vitest from 'vitest';

/** @import { RunnerTask, RunnerTestCase, RunnerTestFile, RunnerTestSuite, SerializedConfig, VitestTestRunner } from 'vitest' */
/** @import { FailureDetails } from './failures.cjs' */

/** @typedef {{ retry: number, repeats: number }} Attempt */

// Use `require`, because vitest transforms imported modules and cannot transform CommonJS.
const require = createRequire(import.meta.url);
/** @type {typeof import('./events.cjs')} */
const { createTitleNormalizer, emit, isSelected, now, request } = require('./events.cjs');
/** @type {typeof import('./failures.cjs')} */
const { emitFailure } = require('./failures.cjs');
/** @type {typeof import('./hold.cjs')} */
const { holdCleanup } = require('./hold.cjs');

const { selected } = request;
/** @type {{ custom?: string, builtIn: string }} */
const { custom, builtIn } = JSON.parse(process.env['CORRAL_VITEST_RUNNERS'] ?? '');
/**
 * @type {{
 *   new (config: unknown): Pick<VitestTestRunner, 'onCollected'> & {
 *     onBeforeTryTask?(test: RunnerTestCase, attempt: Attempt): unknown,
 *     onAfterTryTask?(test: RunnerTestCase, attempt: Attempt): unknown,
 *     onTaskFinished?(test: RunnerTestCase): unknown,
 *     onAfterRunFiles?(files: RunnerTestFile[]): unknown,
 *   },
 * }}
 */
const BaseRunner = custom
  ? (await import(custom)).default
  : (vitest.TestRunner ?? (await import(builtIn)).VitestTestRunner);

export default class CorralRunner extends BaseRunner {
  /**
   * The selected test. If a whole file is selected, this is the file.
   *
   * @type {RunnerTask | undefined}
   */
  #target;
  #hasBodyPassed = false;
  /** The time of the first failure in the body or in `beforeEach`. @type {number | undefined} */
  #failedAt;

  /** @param {SerializedConfig} config */
  constructor(config) {
    super(config);
    // vitest replaces `onCollected` with a wrapper that sends the collected tests to the reporters.
    // Intercept that assignment and select the test first, so that the reporters see the other
    // tests as skipped.
    let onCollected = this.onCollected;
    const visitedFiles = new WeakSet();
    Object.defineProperty(this, 'onCollected', {
      set(wrapper) {
        onCollected = wrapper;
      },
      get: () => {
        const next = onCollected;
        return (/** @type {RunnerTestFile[]} */ files) => {
          protectSnapshots(config.snapshotOptions);
          for (const file of files) {
            if (!visitedFiles.has(file)) this.#target = selectTest(file);
            visitedFiles.add(file);
          }
          return next?.call(this, files);
        };
      },
    });
  }

  /** @override @param {RunnerTestCase} test @param {Attempt} attempt */
  onBeforeTryTask(test, attempt) {
    emit({ type: 'running' });
    this.#hasBodyPassed = false;
    return super.onBeforeTryTask?.(test, attempt);
  }

  /** @override @param {RunnerTestCase} test @param {Attempt} attempt */
  async onAfterTryTask(test, attempt) {
    await super.onAfterTryTask?.(test, attempt);
    // Check the state, because `expect.soft` fails a test without throwing.
    this.#hasBodyPassed = test.result?.state !== 'fail';
  }

  /**
   * Delays the cleanup when Corral requests it. vitest awaits this method between the test body and
   * the cleanup, while no timeout is running.
   *
   * @override @param {RunnerTestCase} test
   */
  async onTaskFinished(test) {
    if (test.result?.state === 'fail') this.#failedAt ??= now();
    if (test === this.#target) await new Promise(holdCleanup);
    await super.onTaskFinished?.(test);
  }

  /** @override @param {RunnerTestFile[]} files */
  onAfterRunFiles(files) {
    if (selected) for (const file of files) this.#emitResult(file);
    return super.onAfterRunFiles?.(files);
  }

  /** @param {RunnerTestFile} file */
  #emitResult(file) {
    const test = this.#target;
    const suites = test && test !== file ? getTaskPath(test).slice(0, -1) : [file];
    // A hook that is still in the state `run` has failed: vitest does not update the state when a
    // hook throws.
    for (const suite of suites) {
      if (!test || suite.result?.hooks?.beforeAll === 'run') emitErrors(suite, { phase: 'set-up' });
    }
    if (test?.result?.retryCount) emit({ type: 'retried' });
    if (test?.result?.state === 'fail') {
      const at = this.#failedAt;
      if (test === file) for (const { task } of collectTests(file)) emitErrors(task, { at });
      else if (test.result.hooks?.beforeEach === 'run') emitErrors(test, { phase: 'set-up', at });
      else emitErrors(test, { phase: this.#hasBodyPassed ? 'clean-up' : undefined, at });
    }
    for (const suite of suites) emitErrors(suite, { phase: 'clean-up' });
    if (test) emit({ type: test.result?.state === 'pass' ? 'passed' : 'skipped' });
    emit({ type: 'ended' });
  }
}

/**
 * Skips all tests except the selected one, and returns that test if it is in this file. If no test
 * is selected, Corral is only listing tests, so this emits each test that vitest would run.
 *
 * @param {RunnerTestFile} testFile
 */
function selectTest(testFile) {
  const file = testFile.filepath;
  const project = testFile.projectName || undefined;
  if (selected) emit({ type: 'running', phase: 'set-up' });
  if (testFile.result?.state === 'fail') {
    if (!selected) emit({ type: 'test', file, project, titles: [] });
    return undefined;
  }
  if (selected?.titles.length === 0) return testFile;
  const normalizeTitles = createTitleNormalizer();
  let target;
  for (const { task, titles: rawTitles } of collectTests(testFile)) {
    const titles = normalizeTitles(file, rawTitles);
    const wouldRun = getTaskPath(task).every(({ mode }) => mode !== 'skip' && mode !== 'todo');
    if (!selected && wouldRun) emit({ type: 'test', file, project, titles });
    if (isSelected({ file, titles })) target = task;
  }
  skipAllExcept(target ? getTaskPath(target) : [], testFile);
  return target;
}

/**
 * @param {RunnerTestSuite} suite @param {readonly string[]} suiteTitles
 * @returns {{ task: RunnerTask, titles: string[] }[]}
 */
function collectTests(suite, suiteTitles = []) {
  return suite.tasks.flatMap((task) => {
    const titles = [...suiteTitles, task.name];
    return task.type === 'suite' ? collectTests(task, titles) : [{ task, titles }];
  });
}

/**
 * Returns the path to a task: its file, its enclosing suites, and the task itself.
 *
 * @param {RunnerTask} task
 * @returns {RunnerTask[]}
 */
function getTaskPath(task) {
  if (task.suite) return [...getTaskPath(task.suite), task];
  return task.file && task.file !== task ? [task.file, task] : [task];
}

/** @param {readonly RunnerTask[]} wantedTasks @param {RunnerTask} task */
function skipAllExcept(wantedTasks, task) {
  if (!wantedTasks.includes(task) && task.mode !== 'todo') task.mode = 'skip';
  if (task.type === 'suite') for (const child of task.tasks) skipAllExcept(wantedTasks, child);
}

/** @param {RunnerTask} task @param {Omit<FailureDetails, 'kind'>} [details] */
function emitErrors(task, details) {
  for (const error of task.result?.errors ?? []) {
    if (/^(Test|Hook) timed out in \d+ms/.test(error.message)) {
      const [message] = error.message.split('\n');
      emitFailure({ message, stack: error.stack }, { ...details, kind: 'timeout' });
    } else emitFailure(error, { ...details, kind: 'error' });
  }
}

/**
 * Makes a test compare its snapshots and write none, whatever the flags and the configuration say. The mode `none`
 * is not used, because it also fails a file that has obsolete snapshots.
 *
 * @param {SerializedConfig['snapshotOptions']} options
 */
function protectSnapshots(options) {
  if (options.updateSnapshot === 'all') options.updateSnapshot = 'new';
  options.snapshotEnvironment.saveSnapshotFile = () => Promise.resolve();
}
