// Tests which results of the suite and of a check count as a catch.
import { describe, expect, it } from 'vitest';
import { formatLiveRun, formatLiveVerdict, toLiveVerdict } from '../src/command/live-command.js';
import { classifyCheck, classifySuite, isDecided } from '../src/live/outcomes.js';
import type { Outcome } from '../src/live/outcomes.js';
import type { LiveRun } from '../src/live/run-live.js';

describe('classifyCheck', () => {
  it.each([
    ['pass', 0, 'survived'],
    ['fail', 9, 'caught'],
    ['fail', 6, 'caught'],
    ['fail', 5, 'error'],
    ['undecided', 1, 'undecided'],
  ])('treats the verdict %s with exit code %i as %s', (verdict, exitCode, outcome) => {
    const stdout = JSON.stringify({ verdict, reason: 'the reason\nmore', repeat: 'command' });

    const result = classifyCheck({ exitCode, stdout, stderr: '' });

    expect(result).toEqual({ outcome, found: 'the reason', message: 'command' });
  });

  it.each(['', '{"error":{}}'])('does not count a timeout without a verdict (%j)', (stdout) => {
    const result = classifyCheck({ exitCode: 6, stdout, stderr: 'seed 1\nerror: timed out\n' });

    expect(result).toMatchObject({ outcome: 'error', found: 'error: timed out' });
  });
});

describe('classifySuite', () => {
  const report = { passed: 2, skipped: 1, errors: [] };
  const firstFailure = { test: 'a > b', message: 'stale' };

  it.each([
    ['a failed test', { ...report, firstFailure }, 1, 'caught', 'a > b'],
    ['passed tests', report, 0, 'survived', 'tests: 2 passed, 1 skipped'],
    ['a file that does not load', { ...report, errors: ['no module'] }, 1, 'error', 'no module'],
    ['a run without tests', { ...report, passed: 0 }, 0, 'error', 'no test ran'],
    ['an unexplained failure', report, 1, 'error', 'exit code 1'],
    ['a crash of vitest', undefined, 134, 'error', 'exit code 134'],
  ])('classifies %s', (_scenario, suiteReport, exitCode, outcome, found) => {
    const result = classifySuite(suiteReport, { exitCode, stdout: '', stderr: '' });

    expect(result.outcome).toBe(outcome);
    expect(result.found).toContain(found);
  });
});

describe('repeated runs', () => {
  it.each([
    ['', 1, false],
    ['caught', 3, false],
    ['caught caught', 3, true],
    ['caught survived', 3, false],
    ['undecided survived', 3, true],
    ['caught', 2, false],
    ['survived', 2, true],
  ])('after "%s" of %i, the majority is decided: %s', (outcomes, runsMax, expected) => {
    expect(isDecided(toRuns(outcomes), runsMax)).toBe(expected);
  });

  it.each([
    ['bug', 'survived caught caught', 3, 'caught'],
    ['bug', 'caught undecided undecided', 3, 'undecided'],
    ['bug', 'caught survived', 2, 'survived'],
    ['bug', 'no-build', 3, 'no-build'],
    ['none', 'survived survived', 2, 'passed'],
    ['none', 'survived undecided survived', 3, 'undecided'],
    ['none', 'undecided survived caught', 3, 'false-alarm'],
  ])('gives %s with "%s" of %i the outcome %s', (name, outcomes, runs, outcome) => {
    expect(toLiveVerdict(name, toRuns(outcomes), { against: 'check', runs }).outcome).toBe(outcome);
  });

  it('prints the failed test, its violated invariant and the times', () => {
    const message = 'an invariant was violated: a write was lost\n  timeline   file';
    const run = { outcome: 'caught', found: 'a > b', message, ms: 12_300 } as const;

    const text = formatLiveVerdict(toLiveVerdict('bug', [run, run], { against: 'suite', runs: 3 }));

    expect(text.replace(/(?<=\S) +/g, ' ')).toBe(
      'caught bug caught in 2 of 2 (12 s, 12 s)\n  a > b\n  an invariant was violated: a write was lost\n',
    );
  });
});

describe('runs with --fresh', () => {
  const run = { outcome: 'caught', found: 'lost', message: '', ms: 9_000, seed: 7 } as const;

  it('prints the seed, time and reason of a run', () => {
    expect(formatLiveRun('bug', run, 1)).toBe('  bug, seed 7: caught in 9 s: lost\n');
  });

  it('prints the number of catches and the median time of all runs', () => {
    const runs: LiveRun[] = [
      run,
      { ...run, outcome: 'undecided', ms: 100_000 },
      { ...run, ms: 20_000 },
    ];

    const text = formatLiveVerdict(toLiveVerdict('bug', runs, { against: 'check', runs: 3 }));

    expect(text).toContain('caught in 2 of 3 (median 20 s)');
  });
});

function toRuns(outcomes: string): readonly LiveRun[] {
  const words = outcomes.split(' ').filter((word) => word !== '') as Outcome[];
  return words.map((outcome) => ({ outcome, found: '', message: '', ms: 0 }));
}
