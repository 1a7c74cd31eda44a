// Vitest matchers for workload histories. A failed assertion saves the history, its HTML report and
// the command that reproduces the test.
import { randomInt } from 'node:crypto';
import { join, relative } from 'node:path';
import type { History } from '@corral/history-checker';
import { ClusterError, shellQuote, toMilliseconds } from '@corral/kit';
import type { Duration } from '@corral/kit';
import { expect, test as base } from 'vitest';
import { writeResults } from './results-dir.js';
import { shiftToZero } from './histories.js';
import { lostWriteMsMax, suggestQuickFailover } from '../store/failover-advice.js';
import type { WorkloadHistory } from '../store/failover-advice.js';
import { describeLost, describeUnread, evaluateHistory, explainFailure } from './verdict.js';
import type { CheckResult } from './verdict.js';

const seed = readSeed(process.env['CORRAL_SEED']);

/** Vitest's `test` with a `seed` fixture for workloads. Set CORRAL_SEED to reproduce a run. */
export const test = base.extend('seed', seed);

/** Returns a random seed if `text` is empty. Throws `ClusterError` E_CONFIG if it is invalid. */
function readSeed(text = ''): number {
  if (text === '') return randomInt(1_000_000);
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new ClusterError('E_CONFIG', `CORRAL_SEED=${text}: expected a non-negative integer`);
}

/** A test or a suite of vitest. */
type Task = { readonly name: string; readonly suite?: Task | undefined };
/** `task` is undefined outside of a test, for example in `beforeAll`. */
type MatcherContext = {
  readonly isNot?: boolean;
  readonly testPath?: string;
  readonly task?: Task | undefined;
};
type MatcherResult = { readonly pass: boolean; readonly message: () => string };

/** `undecided` fails the assertion with and without `.not`. */
type Finding = {
  readonly kind: 'holds' | 'violated' | 'undecided';
  readonly reason?: string | undefined;
};

function createMatcher(
  property: string,
  check: (result: CheckResult) => Finding,
): (this: MatcherContext, received: History) => MatcherResult {
  return function (received) {
    // Validate the argument at run time, because test runners do not type-check.
    if (!Array.isArray((received as Partial<History> | undefined)?.operations)) {
      throw new TypeError('this matcher expects a history, as returned by stop() of a workload');
    }
    const history = shiftToZero(received);
    const result = evaluateHistory(history);
    const { kind, reason }: Finding =
      result.acknowledged === 0 || result.set?.kind === 'unknown'
        ? { kind: 'undecided', reason: explainFailure(result) }
        : check(result);
    const { isNot = false } = this;
    const expectation = `expected a history that is ${isNot ? 'not ' : ''}${property}`;
    return {
      pass: kind === 'undecided' ? isNot : kind === 'holds',
      message: () =>
        reason === undefined
          ? expectation
          : `${expectation}, but ${reason}\n${saveResults(this, result, history)}`,
    };
  };
}

function checkLinearizable(result: CheckResult): Finding {
  if (result.set !== undefined) {
    const reason =
      'this matcher cannot tell: a workload with add and read only reads at the end. ' +
      'Use toHaveLostNoAcknowledgedWrite()';
    return { kind: 'undecided', reason };
  }
  const { kind } = result.linearizable;
  if (kind === 'linearizable') return { kind: 'holds' };
  return { kind: kind === 'violation' ? 'violated' : 'undecided', reason: explainFailure(result) };
}

function checkNoLostWrite({ lost, unread, set }: CheckResult): Finding {
  if (lost.length > 0) return { kind: 'violated', reason: set?.reason ?? describeLost(lost) };
  // Duplicated and invented IDs fail, but must not satisfy a test that expects a loss.
  if (set !== undefined)
    return { kind: set.kind === 'complete' ? 'holds' : 'undecided', reason: set.reason };
  if (unread === 0) return { kind: 'holds' };
  return {
    kind: 'undecided',
    reason: `${describeUnread(unread)}; use the history that stop() returns`,
  };
}

/** An outage that lasts until the end of a set history may be longer than any limit. */
function checkRecovery({ set, marks, operations }: History): Finding {
  const fault = marks.findLast(({ kind }) => kind === 'fault');
  if (set === undefined || fault === undefined) return { kind: 'holds' };
  // A fault is marked before it takes effect, so writes can still succeed after its mark.
  const adds = operations.filter(({ invokedAt }) => invokedAt > fault.at);
  const failedAt = adds.find(({ outcome }) => outcome.kind !== 'ok')?.invokedAt ?? fault.at;
  if (adds.some(({ outcome, invokedAt }) => outcome.kind === 'ok' && invokedAt > failedAt))
    return { kind: 'holds' };
  const reason = `the workload stopped before writes resumed after "${fault.text}"; call progress() first`;
  return { kind: 'undecided', reason };
}

/** Saves the results, and returns the message lines that point to them. */
function saveResults(context: MatcherContext, result: CheckResult, history: History): string {
  const { testPath = 'test', task } = context;
  const { dir, reproduceCommand } = locateTestResults(testPath, task);
  const reportPath = writeResults(dir, {
    history,
    judgement: result,
    meta: { seed },
    repeat: reproduceCommand,
  });
  return `  report     ${reportPath}\n  reproduce  ${reproduceCommand}`;
}

/**
 * Returns the directory for the results of a failed test, and the command that repeats the test.
 * Without a `task`, the command repeats the whole file.
 */
export function locateTestResults(
  testPath: string,
  task: Task | undefined,
): { readonly dir: string; readonly reproduceCommand: string } {
  const file = relative(process.cwd(), testPath);
  const toFileName = (text: string): string => text.replace(/[^\w.]+/g, '-').slice(0, 80);
  const titles = listTitles(task);
  const dir = join('test-results', toFileName(file), toFileName(titles.join(' ') || 'test'));
  const filter = task === undefined ? '' : ` -t ${shellQuote(toNamePattern(titles))}`;
  const selection = ['CORRAL_RUNTIME', 'CORRAL_STORE', 'CORRAL_API']
    .filter((variable) => /^\w+$/.test(process.env[variable] ?? ''))
    .map((variable) => `${variable}=${process.env[variable] ?? ''} `)
    .join('');
  // In Corral's own repository, tests load the sources, but the nodes run the last build.
  const rebuild = import.meta.url.endsWith('.ts') ? 'npm run package && ' : '';
  const reproduceCommand = `${rebuild}${selection}CORRAL_SEED=${seed} npx vitest run ${shellQuote(file)}${filter}`;
  return { dir, reproduceCommand };
}

function listTitles(task: Task | undefined): readonly string[] {
  return task === undefined ? [] : [...listTitles(task.suite), task.name];
}

/** Returns a regular expression for a test's full name. vitest 4 joins the titles with " ", and vitest 5 with " > ". */
function toNamePattern(titles: readonly string[]): string {
  const escape = (title: string): string =>
    title
      .replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')
      .replace(/\p{Cc}/gu, (char) => `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`);
  return `^${titles.map(escape).join(' (> )?')}$`;
}

expect.extend({
  toBeLinearizable: createMatcher('linearizable', checkLinearizable),
  toHaveLostNoAcknowledgedWrite: createMatcher('free of lost writes', checkNoLostWrite),
  toHaveWriteGapBelow(received: History, limit: Duration): MatcherResult {
    const property = `free of write gaps of ${limit} or longer`;
    const matcher = createMatcher(property, ({ gap }) => {
      if (gap === undefined || gap.milliseconds < toMilliseconds(limit))
        return checkRecovery(received);
      const during = gap.fault === undefined ? '' : `, during ${gap.fault.text}`;
      const { couldBeQuicker } = received as WorkloadHistory;
      const advice = suggestQuickFailover(toMilliseconds(limit), couldBeQuicker, lostWriteMsMax);
      const reason = `no write was acknowledged for ${Math.round(gap.milliseconds)} ms${during}${advice}`;
      return { kind: 'violated', reason };
    });
    return matcher.call(this, received);
  },
});

declare module 'vitest' {
  // The type parameters are left out, because vitest 4 and 5 declare different ones.
  interface Matchers {
    /** Asserts that some sequential order of the operations, consistent with real time, explains every response. */
    toBeLinearizable: () => void;
    /**
     * Asserts that the final reads found every acknowledged write, or a later write to the same key.
     * Duplicated and invented IDs fail too. With `.not`, asserts that a write was lost.
     */
    toHaveLostNoAcknowledgedWrite: () => void;
    /**
     * Asserts that clients that were trying to write never went `limit` or longer without an
     * acknowledged write.
     */
    toHaveWriteGapBelow: (limit: Duration) => void;
  }
}

export { expect };
