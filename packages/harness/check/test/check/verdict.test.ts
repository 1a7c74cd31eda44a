import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { History } from '@corral/history-checker';
import { describe, expect, it, onTestFinished } from 'vitest';
import { assertEmptyDir, readResults, writeResults } from '../../src/check/results-dir.js';
import { shiftToZero } from '../../src/check/histories.js';
import { describeLost, evaluateHistory, explainFailure } from '../../src/check/verdict.js';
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
    expect(explainFailure({ ...result, linearizable: undecided })).toMatch(
      /^\/a: the linearizability search gave up/,
    );
  });

  it('does not pass a history without writes', () => {
    const result = evaluateHistory({ operations: [], marks: [] });

    expect(result.verdict).toBe('undecided');
    expect(explainFailure(result)).toBe('no write was acknowledged, so the history proves nothing');
  });
});

describe('results directory', () => {
  it('saves the history, the HTML report and the repro script', async () => {
    const dir = join(createTempDir(), 'new');
    const history = shiftToZero(await recordHistory('lose-writes'));
    const result = evaluateHistory(history);

    const reproduceCommand = 'corral check run --seed 7';
    const reportPath = writeResults(dir, {
      history,
      judgement: result,
      meta: { seed: 7 },
      repeat: reproduceCommand,
    });
    const saved = await readResults(dir);

    expect(saved.meta).toEqual({ seed: 7, repeat: reproduceCommand });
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
    const reportPath = writeResults(dir, {
      history,
      judgement: result,
      meta: {},
      repeat: 'corral',
    });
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

  it('throws a descriptive error for an unusable directory or history file', async () => {
    const dir = createTempDir();
    assertEmptyDir(dir);
    writeFileSync(join(dir, 'history.ndjson'), 'x\n');

    expect(() => assertEmptyDir(dir)).toThrow(/is not empty \(it contains history.ndjson\)/);
    for (const path of [join(dir, 'history.ndjson/x'), '/proc/x/y']) {
      expect(() => assertEmptyDir(path)).toThrow(/cannot create the results directory/);
    }
    assertEmptyDir(join(dir, 'a/b'));
    expect(readdirSync(dir)).toEqual(['history.ndjson']);
    await expect(readResults(dir)).rejects.toThrow(
      /history.ndjson is not a valid history: line 1: /,
    );
    await expect(readResults(`${dir}/none`)).rejects.toThrow(/cannot be read: ENOENT/);
  });
});
