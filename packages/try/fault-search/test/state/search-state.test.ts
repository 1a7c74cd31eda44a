// Tests that `deriveState` and `scheduleRun` are pure functions, so that the log of runs is the
// only state of a search.
import { expect, it } from 'vitest';
import { formatFaultId } from '../../src/index.js';
import type { Test, TestResult } from '../../src/runners/runner.js';
import { scheduleRun } from '../../src/scheduler/scheduler.js';
import type { RunLog } from '../../src/state/run-log.js';
import { deriveState } from '../../src/state/search-state.js';
import type { SearchSettings } from '../../src/state/settings.js';
import {
  buggyLock,
  createProtocol,
  propagating,
  simulateRun,
  surviving,
} from '../support/simulated-search.js';

const behaviors = { a: propagating('Put a'), b: surviving('Put b\nGet b'), c: buggyLock };
const settings: SearchSettings = {
  tests: Object.keys(behaviors).map((id) => ({ id, group: '' }) as Test),
  protocol: createProtocol(['answer-lost']),
  selectedTest: undefined,
  only: [],
  isStrict: false,
  timeMs: 120_000,
  runTimeoutMs: undefined,
  accepted: new Set(),
};
const categories = [
  'a Put a#1=answer-lost passed-up',
  'b Put b#1=answer-lost survived',
  'b Get b#1=answer-lost survived',
  'c Txn lock#1=answer-lost finding',
];

/**
 * Simulates a complete search and returns its log of runs. The log is deeply frozen, so any attempt
 * to modify it throws.
 */
function recordLog(): RunLog {
  let log: RunLog = [];
  for (let spec; (spec = scheduleRun(deriveState(settings, log), [], 0));) {
    const { test, fault, planned } = spec;
    const context = { fault, runNumber: 0, isConcurrent: false, options: {}, interrupt() {} };
    const behavior = behaviors[test!.id as keyof typeof behaviors](context);
    const rawRun = simulateRun(behavior, { failure: fault });
    const result = JSON.parse(rawRun.output[0]!.text) as TestResult;
    const run = { ...rawRun, test: test!.id, result, baseline: planned?.context.baseline };
    log = freezeDeeply([...log, { spec, run, wasConcurrent: false }]);
  }
  return log;
}

function freezeDeeply<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  for (const child of Object.values(Object.freeze(value))) freezeDeeply(child);
  return value;
}

function listCategories(log: RunLog, overrides?: Partial<SearchSettings>): readonly string[] {
  const { tests } = deriveState(overrides ? { ...settings, ...overrides } : settings, log);
  return tests.flatMap(({ test, trials }) =>
    trials.map(
      ({ outcome }) =>
        `${test?.id} ${formatFaultId(outcome.failure)} ${outcome.classification.rank}`,
    ),
  );
}

it('classifies each run the same way no matter how early the search is stopped', () => {
  const log = recordLog();

  const lines = new Set(log.flatMap((_, i) => listCategories(log.slice(0, i + 1))));

  expect([...lines].sort()).toEqual(categories.toSorted());
});

it('classifies each run the same way regardless of the time limit and of other tests', () => {
  const log = recordLog();

  const separately = ['a', 'b', 'c'].flatMap((id) =>
    listCategories(log.filter(({ run }) => run.test === id)),
  );

  expect(separately).toEqual(categories);
  expect(listCategories(log, { timeMs: 1 })).toEqual(categories);
});

it('makes the same scheduling decisions when a log of runs is replayed', () => {
  const log = recordLog();

  const specs = log.map((_, i) => scheduleRun(deriveState(settings, log.slice(0, i)), [], 0));

  expect(specs.map((spec) => [spec?.test, spec?.purpose, spec?.fault])).toEqual(
    log.map(({ spec }) => [spec.test, spec.purpose, spec.fault]),
  );
});

it('does not return cached state when the settings have changed', () => {
  const log = recordLog();

  expect(listCategories(log, { isStrict: true })).toContain('a Put a#1=answer-lost finding');
});

it('does not return cached state when an entry is removed from the middle of the log', () => {
  const log = recordLog().filter(({ spec }) => spec.fault?.name !== 'Put b');

  expect(listCategories(log)).toEqual(categories.filter((line) => !line.includes('Put b')));
});
