// Corral passes this module to jest's `--testRunner` option. It wraps jest-circus to receive the
// test events. A reporter or a setup file would not work, because passing one on the command line
// replaces those in the user's configuration.
'use strict';
const { createTitleNormalizer, emit, isSelected, now, request } = require('./events.cjs');
const { emitFailure } = require('./failures.cjs');
const { holdCleanup } = require('./hold.cjs');

/** @import { Circus, Config } from '@jest/types' */
/** @import { FailureDetails } from './failures.cjs' */

/** @typedef {(event: Circus.Event, state: Circus.State) => unknown} EventHandler */
/** @typedef {{ test: Circus.TestEntry, titles: string[] }} TitledTest */
/**
 * @typedef {(
 *   globalConfig: Config.GlobalConfig,
 *   config: Config.ProjectConfig,
 *   environment: { handleTestEvent?: EventHandler },
 *   runtime: unknown,
 *   file: string,
 *   ...rest: unknown[]
 * ) => Promise<unknown>} TestRunner
 */

const { selected, circusPath = 'jest-circus/runner' } = request;
const circusModule = require(circusPath);
/** @type {TestRunner} */
const runCircus = circusModule.default || circusModule;

/**
 * This function is deliberately not async. Otherwise it would appear in the stack traces that jest
 * prints.
 *
 * @type {TestRunner}
 */
module.exports = (globalConfig, config, environment, runtime, file, ...rest) => {
  const project = config.displayName ? config.displayName.name : undefined;
  const userHandler = environment.handleTestEvent;
  const handleEvent = createEventHandler(file, project);
  environment.handleTestEvent = (event, state) => {
    const userResult = userHandler && userHandler.call(environment, event, state);
    handleEvent(event, state);
    // Delay the test's cleanup when its body has ended. This is a safe place to wait: jest awaits
    // the handler of these two events, and no test timeout is running.
    const hasBodyEnded = event.name === 'test_fn_success' || event.name === 'test_fn_failure';
    return hasBodyEnded ? Promise.all([userResult, new Promise(holdCleanup)]) : userResult;
  };
  return runCircus(globalConfig, config, environment, runtime, file, ...rest).catch((error) => {
    if (!selected) emit({ type: 'test', file, titles: [], project });
    else if (project === selected.project)
      emitFailure(error, { kind: 'error', phase: 'set-up', at: now() });
    throw error;
  });
};

/**
 * @param {string} file @param {string | undefined} project
 * @returns {EventHandler}
 */
function createEventHandler(file, project) {
  /** @type {Circus.TestEntry | undefined} */
  let target;
  /**
   * The failures of the current attempt. They are not emitted until the run ends, because a retry
   * discards them.
   *
   * @type {[unknown, FailureDetails][]}
   */
  let failures = [];
  /** @type {number | undefined} */
  let bodyEndedAt;
  return (event, state) => {
    if (event.name === 'run_start') target = selectTest(state, file, project);
    if (!target) return;
    const at = now();
    switch (event.name) {
      case 'run_start':
      case 'test_fn_start':
        emit({ type: 'running' });
        break;
      case 'hook_start':
        emit({ type: 'running', phase: getHookPhase(event.hook) });
        break;
      case 'hook_failure':
        failures.push([event.error, { kind: 'error', phase: getHookPhase(event.hook), at }]);
        break;
      case 'test_fn_failure':
        failures.push([event.error, { kind: 'error', at }]);
        bodyEndedAt = at;
        break;
      case 'test_fn_success':
        bodyEndedAt = at;
        break;
      case 'error':
        failures.push([event.error, { kind: 'crash', at }]);
        break;
      case 'test_retry':
        emit({ type: 'retried' });
        failures = [];
        break;
      case 'run_finish':
        // Some failures have no event, such as those of `expect.assertions` and of snapshots.
        for (const error of target.errors) {
          failures.push([
            Array.isArray(error) ? error[0] : error,
            { kind: 'assertion', at: bodyEndedAt },
          ]);
        }
        for (const error of state.unhandledErrors) failures.push([error, { kind: 'crash' }]);
        for (const [error, details] of failures) emitJestFailure(error, details);
        emit({ type: target.status === 'done' ? 'passed' : 'skipped' });
        emit({ type: 'ended' });
    }
  };
}

/**
 * Skips all tests except the selected one, and returns that test if it is in this file. If no test
 * is selected, Corral is only listing tests, so this emits each test that jest would run.
 *
 * @param {Circus.State} state @param {string} file @param {string | undefined} project
 */
function selectTest(state, file, project) {
  const normalizeTitles = createTitleNormalizer();
  let target;
  for (const entry of collectTests(state.rootDescribeBlock, [])) {
    const titles = normalizeTitles(file, entry.titles);
    if (!selected && wouldRun(entry, state)) emit({ type: 'test', file, titles, project });
    const isWanted =
      selected &&
      project === selected.project &&
      (selected.titles.length === 0 || isSelected({ file, titles }));
    if (isWanted) target = entry.test;
    else entry.test.mode = 'skip';
  }
  return target;
}

/**
 * @param {Circus.DescribeBlock} block @param {readonly string[]} blockTitles
 * @returns {TitledTest[]}
 */
function collectTests(block, blockTitles) {
  return block.children.flatMap((child) => {
    const titles = [...blockTitles, child.name];
    return child.type === 'test' ? [{ test: child, titles }] : collectTests(child, titles);
  });
}

/** @param {TitledTest} entry @param {Circus.State} state */
function wouldRun({ test, titles }, state) {
  /** @type {Circus.TestEntry | Circus.DescribeBlock | undefined} */
  let node = test;
  for (; node; node = node.parent) {
    if (node.mode === 'skip' || node.mode === 'todo') return false;
  }
  if (state.hasFocusedTests && test.mode !== 'only') return false;
  return !state.testNamePattern || state.testNamePattern.test(titles.join(' '));
}

/** @param {Circus.Hook} hook */
function getHookPhase(hook) {
  return hook.type.startsWith('before') ? 'set-up' : 'clean-up';
}

/** @param {unknown} error @param {FailureDetails} details */
function emitJestFailure(error, details) {
  if (typeof error === 'string' && error.startsWith('Exceeded timeout of')) {
    emitFailure(error.split('\n')[0], { ...details, kind: 'timeout' });
  } else emitFailure(error, details);
}
