import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { History, Operation } from '@corral/history-checker';
import { describe, expect, it, onTestFinished } from 'vitest';
import { claimResultsDir, readResults, writeResults } from '../../src/report/results-dir.js';
import { shiftToZero } from '../../src/check/histories.js';
import { describeLost, mergeResults } from '../../src/report/history-result.js';
import type { HistoryResult } from '../../src/report/history-result.js';
import { createReport, evaluateHistory, explainFailure, noFacts } from '../../src/report/report.js';
import type { CheckResult } from '../../src/report/report.js';
import { recordHistory } from '../support/record-history.js';

function createTempDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-verdict-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

describe('evaluateHistory', () => {
  it('passes a history from a correct store', async () => {
    const result = evaluateHistory(await recordHistory('healthy'));

    expect(result).toMatchObject({ verdict: 'passed', lost: [], unknown: 0, notTaken: 0 });
    expect(result.acknowledged).toBeGreaterThan(20);
    expect(explainFailure(result)).toBeUndefined();
  });

  it('names the key that lost an acknowledged write', async () => {
    const result = evaluateHistory(await recordHistory('lose-writes'));

    expect(result.verdict).toBe('violation');
    expect(result.lost.length).toBeGreaterThan(0);
    expect(explainFailure(result)).toMatch(/^\/corral-check\/\w+\/0\/k\d+: .*(absent|not found)/);
  });

  it('names the nodes of a violation, if the history has them', async () => {
    const history = await recordHistory('lose-writes');
    const operations = history.operations.map((operation) => ({ ...operation, node: 'n2' }));
    const result = evaluateHistory({ ...history, operations });

    expect(explainFailure(result)).toContain(' via n2 and ');
    expect(describeLost(result.lost)).toContain('written via n2');
  });

  it('returns `undecided` if a write was not read back or the linearizability search gave up', () => {
    const node = { value: 'v', modifiedIndex: 3, createdIndex: 3 };
    const outcome = { kind: 'ok', node, previous: undefined, index: 3 } as const;
    const write = { client: 1, key: '/a', action: { kind: 'set', value: 'v' } } as const;
    const history: History = {
      operations: [{ ...write, invokedAt: 1, returnedAt: 2, outcome }],
      marks: [],
    };
    const result = evaluateHistory(history);
    const undecided = { kind: 'unknown', key: '/a', steps: 9 } as const;

    expect(result).toMatchObject({ verdict: 'undecided', lost: [], unread: 1 });
    expect(explainFailure(result)).toMatch(/^1 acknowledged write could not be verified/);
    expect(explainFailure(createReport({ ...result, linearizable: undecided }, noFacts))).toMatch(
      /^\/a: the linearizability search gave up/,
    );
  });

  it('does not pass a history without writes', () => {
    const result = evaluateHistory({ operations: [], marks: [] });

    expect(result.verdict).toBe('undecided');
    expect(explainFailure(result)).toBe('no write was acknowledged, so the history proves nothing');
  });
});

const write: Operation = {
  client: 1,
  key: '/a',
  action: { kind: 'set', value: 'v' },
  invokedAt: 1,
  returnedAt: 2,
  outcome: { kind: 'ok', node: undefined, previous: undefined },
};
const passed: HistoryResult = {
  linearizable: { kind: 'linearizable', operations: 2, keys: 1, open: 0, steps: 2 },
  lost: [],
  acknowledged: 1,
  unread: 0,
  unknown: 0,
  notTaken: 0,
  gap: undefined,
};
const searchGaveUp = { kind: 'unknown', key: '/a', steps: 9 } as const;

it('counts indeterminate writes, and reads and writes that had no effect', () => {
  const read: Operation = { ...write, action: { kind: 'get', quorum: true } };
  const operations = [write, write, read].flatMap((operation): Operation[] => [
    { ...operation, outcome: { kind: 'unknown' } },
    { ...operation, outcome: { kind: 'not-taken' } },
  ]);
  const slowWrite = { ...write, invokedAt: 10, returnedAt: 30 };

  expect(
    evaluateHistory({
      operations: [...operations, { ...write, returnedAt: 3 }, slowWrite],
      marks: [],
    }),
  ).toMatchObject({
    acknowledged: 2,
    unknown: 2,
    notTaken: 3,
    gap: { milliseconds: 20 },
  });
});

it('describes a lost write with only the details that its history has', () => {
  const outcome = { kind: 'ok', node: undefined, previous: undefined, index: 5 } as const;
  const deletion: Operation = { ...write, action: { kind: 'delete' }, node: 'n2', outcome };

  expect(describeLost([write])).toBe('an acknowledged write was lost: /a = v');
  expect(describeLost([deletion, write])).toBe(
    '2 acknowledged writes were lost; the first: the deletion of /a, index 5, written via n2',
  );
});

describe('the check of watches', () => {
  const indexed = (key: string): Operation => ({
    ...write,
    key,
    outcome: { kind: 'ok', node: undefined, previous: undefined, index: 5 },
  });
  const changes = ['/d/a', '/d/b'].map((key) => ({ index: 5, key, value: 'v' }));
  const watchers = [
    { name: 'busy', key: '/d', recursive: true, changes },
    { name: 'idle', key: '/idle', recursive: false, changes: [] },
  ];

  it.each([
    ['is made although a write to a key that nobody watches has no index', '/a', false],
    ['is skipped if one write to a watched key has no index', '/d/c', true],
  ])('%s', (_name, key, isSkipped) => {
    const operations = [indexed('/d/a'), { ...write, key }];
    const { watch, skippedChecks } = evaluateHistory({ operations, marks: [], watchers });

    expect(watch?.kind).toBe('complete');
    expect(skippedChecks?.some(({ check }) => check === 'watches')).toBe(isSkipped);
  });

  it('is absent without watchers, like that of a set in a register history', () => {
    const result = evaluateHistory({ operations: [write], marks: [] });

    expect(['watch', 'locks', 'set'].filter((name) => name in result)).toEqual([]);
  });
});

describe('mergeResults', () => {
  const reportBoth = (a: HistoryResult, b: HistoryResult) =>
    createReport(mergeResults(a, b), noFacts);
  const watch = { kind: 'complete', watchers: 2, changes: 3 } as const;
  const locks = { kind: 'exclusive', locks: 1, holds: 1 } as const;
  const gap = (milliseconds: number) => ({
    from: 0,
    to: milliseconds,
    milliseconds,
    fault: undefined,
  });

  it.each<[string, Partial<HistoryResult>, CheckResult['verdict'], string]>([
    ['a search that gave up', { linearizable: searchGaveUp }, 'undecided', 'gave up'],
    [
      'unread writes',
      { unread: 2 },
      'undecided',
      '2 acknowledged writes could not be verified: their keys were',
    ],
    ['a lost write', { lost: [write] }, 'violation', 'was lost'],
    [
      'a lost write, although the search gave up',
      { lost: [write], linearizable: searchGaveUp },
      'violation',
      'was lost',
    ],
    [
      'a missed event',
      { watch: { kind: 'violation', watcher: 'w', index: 1, reason: 'missed' } },
      'violation',
      'missed',
    ],
    [
      'a broken lock',
      { locks: { kind: 'violation', lock: '/l', client: 1, reason: 'wrote' } },
      'violation',
      '/l: wrote',
    ],
  ])('keeps %s from either history', (_name, findings, verdict, reason) => {
    const [good, bad] = [
      { ...passed, watch, locks },
      { ...passed, ...findings },
    ];

    for (const merged of [reportBoth(good, bad), reportBoth(bad, good)]) {
      expect(merged.verdict).toBe(verdict);
      expect(explainFailure(merged)).toContain(reason);
    }
  });

  it('adds up the counts, and keeps the longer gap', () => {
    const a = { ...passed, watch, unread: 1, unknown: 1, notTaken: 2, gap: gap(0.5) };
    const b = { ...passed, watch, locks, unread: 2, unknown: 3, notTaken: 4, gap: gap(0.75) };
    const totals = { acknowledged: 2, unread: 3, unknown: 4, notTaken: 6, gap: b.gap };

    for (const merged of [mergeResults(a, b), mergeResults(b, a)])
      expect(merged).toMatchObject({ ...totals, locks, watch: { watchers: 4, changes: 6 } });
    expect(mergeResults(passed, a)).toMatchObject({ gap: a.gap, watch });
    expect(mergeResults(a, passed)).toMatchObject({ gap: a.gap, watch });
  });

  it('adds no check that neither history had', () => {
    expect(mergeResults(passed, passed)).toStrictEqual({
      ...passed,
      acknowledged: 2,
      skippedChecks: [],
    });
  });

  it('is undecided if either history has no acknowledged write', () => {
    const empty = evaluateHistory({ operations: [], marks: [] });

    expect(reportBoth(passed, empty).verdict).toBe('undecided');
    expect(reportBoth(empty, passed).verdict).toBe('undecided');
  });
});

describe('results directory', () => {
  it('saves the history, the HTML report and the repro script', async () => {
    const dir = join(createTempDir(), 'new');
    const history = shiftToZero(await recordHistory('lose-writes'));
    const result = evaluateHistory(history);

    const reproduceCommand = 'corral check run --seed 7';
    const facts = { ...noFacts, details: { seed: 7, repeat: reproduceCommand } };
    const reportPath = writeResults(dir, history, facts);
    const saved = await readResults(dir);

    expect(saved.facts).toEqual(facts);
    expect(explainFailure(evaluateHistory(saved.history))).toBe(explainFailure(result));
    expect(readFileSync(reportPath, 'utf8')).toMatch(
      /Not linearizable.*Timeline of the whole run/s,
    );
    expect(readFileSync(join(dir, 'repro.sh'), 'utf8')).toContain(`\n${reproduceCommand}\n`);
    expect(statSync(join(dir, 'repro.sh')).mode & 0o777).toBe(0o755);
    expect(Math.min(...history.operations.map(({ invokedAt }) => invokedAt))).toBe(0);
  });

  it('reports missed watch events and unguarded writes in the HTML report', async () => {
    const dir = join(createTempDir(), 'new');
    const { operations, marks } = shiftToZero(await recordHistory('healthy'));
    const times = { ttl: 1, renewedAt: 0, leftAt: 0, seenAt: 0 };
    const lockAttempt = {
      client: 1,
      lock: '/l',
      createRevision: 2,
      lastWrite: 9,
      goneFrom: 4,
      ...times,
    };
    const watcher = { name: '1', key: '/corral-check', recursive: true, changes: [] };
    const history: History = {
      operations,
      marks,
      holds: [lockAttempt],
      watchers: [{ ...watcher, from: 1, until: 99 }],
    };
    const result = evaluateHistory(history);
    const reportPath = writeResults(dir, history, noFacts);
    const saved = evaluateHistory((await readResults(dir)).history);

    expect(result).toMatchObject({
      verdict: 'violation',
      linearizable: { kind: 'linearizable' },
    });
    expect(explainFailure(saved)).toBe(explainFailure(result));
    expect(explainFailure(result)).toMatch(/^watcher 1 missed/);
    expect(readFileSync(reportPath, 'utf8')).toMatch(
      /✗<\/b> Watcher 1 missed.*✗<\/b> \/l: client 1 wrote/s,
    );
  });

  it('shows a lost write on the page if the linearizability search gave up', () => {
    const result = { ...passed, linearizable: searchGaveUp, lost: [write] };
    const path = writeResults(createTempDir(), { operations: [write], marks: [] }, noFacts, result);

    expect(readFileSync(path, 'utf8')).toContain('✗</b> An acknowledged write was lost');
  });

  it('throws a descriptive error for an unusable directory or history file', async () => {
    const dir = createTempDir();
    claimResultsDir(dir)[Symbol.dispose]();
    writeFileSync(join(dir, 'history.ndjson'), 'x\n');

    expect(() => claimResultsDir(dir)).toThrow(/is not empty \(it contains history.ndjson\)/);
    for (const path of [join(dir, 'history.ndjson/x'), '/proc/x/y']) {
      expect(() => claimResultsDir(path)).toThrow(/cannot create the results directory/);
    }
    claimResultsDir(join(dir, 'a/b'))[Symbol.dispose]();
    expect(readdirSync(dir)).toEqual(['history.ndjson']);
    await expect(readResults(dir)).rejects.toThrow(
      /history.ndjson is not a valid history: line 1: /,
    );
    await expect(readResults(`${dir}/none`)).rejects.toThrow(/cannot be read: ENOENT/);
  });
});
