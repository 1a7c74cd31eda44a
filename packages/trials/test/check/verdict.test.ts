// Tests the evaluation of a history and the results directory, with a correct store and one that
// loses writes.
import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { History } from '@corral/checker';
import { describe, expect, it, onTestFinished } from 'vitest';
import { checkEmpty, readFolder, writeFolder } from '../../src/check/folder.js';
import { fromZero } from '../../src/check/histories.js';
import { judge, reasonOf } from '../../src/check/verdict.js';
import { historyOf } from '../support/lying.js';

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'corral-verdict-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

describe('evaluateHistory', () => {
  it('passes a history from a correct store', async () => {
    const judgement = judge(await historyOf('well'));

    expect(judgement).toMatchObject({ verdict: 'passed', lost: [], unknown: 0, notTaken: 0 });
    expect(judgement.acknowledged).toBeGreaterThan(20);
    expect(reasonOf(judgement)).toBeUndefined();
  });

  it('names the key that lost an acknowledged write', async () => {
    const judgement = judge(await historyOf('forgetful'));

    expect(judgement.verdict).toBe('violation');
    expect(judgement.lost.length).toBeGreaterThan(0);
    expect(reasonOf(judgement)).toMatch(/^\/corral-check\/\w+\/0\/k\d+: .*(absent|not found)/);
  });

  it('is undecided if a write was never read back, or the search gave up', () => {
    const node = { value: 'v', modifiedIndex: 3, createdIndex: 3 };
    const outcome = { kind: 'ok', node, previous: undefined, index: 3 } as const;
    const write = { client: 1, key: '/a', action: { kind: 'set', value: 'v' } } as const;
    const history: History = {
      operations: [{ ...write, invokedAt: 1, returnedAt: 2, outcome }],
      marks: [],
    };
    const judgement = judge(history);
    const undecided = { kind: 'unknown', key: '/a', steps: 9 } as const;

    expect(judgement).toMatchObject({ verdict: 'undecided', lost: [], unread: 1 });
    expect(reasonOf(judgement)).toMatch(/^1 acknowledged write could not be verified/);
    expect(reasonOf({ ...judgement, linearizable: undecided })).toMatch(
      /^\/a: the linearizability search gave up/,
    );
  });

  it('does not pass a history without writes', () => {
    const judgement = judge({ operations: [], marks: [] });

    expect(judgement.verdict).toBe('undecided');
    expect(reasonOf(judgement)).toBe('no write was acknowledged, so the history proves nothing');
  });
});

describe('results directory', () => {
  it('saves a history that evaluates the same, the report and the repro script', async () => {
    const folder = join(newFolder(), 'new');
    const history = fromZero(await historyOf('forgetful'));
    const judgement = judge(history);

    const repeat = 'corral check run --seed 7';
    const page = writeFolder(folder, { history, judgement, meta: { seed: 7 }, repeat });
    const read = await readFolder(folder);

    expect(read.meta).toEqual({ seed: 7, repeat });
    expect(reasonOf(judge(read.history))).toBe(reasonOf(judgement));
    expect(readFileSync(page, 'utf8')).toMatch(/Not linearizable.*Timeline of the whole run/s);
    expect(readFileSync(join(folder, 'repro.sh'), 'utf8')).toContain(`\n${repeat}\n`);
    expect(statSync(join(folder, 'repro.sh')).mode & 0o777).toBe(0o755);
    expect(Math.min(...history.operations.map(({ invokedAt }) => invokedAt))).toBe(0);
  });

  it('reports missed watch events and unguarded writes in the HTML report', async () => {
    const folder = join(newFolder(), 'new');
    const { operations, marks } = fromZero(await historyOf('well'));
    const times = { ttl: 1, renewedAt: 0, leftAt: 0, seenAt: 0 };
    const hold = { client: 1, lock: '/l', createRevision: 2, lastWrite: 9, goneFrom: 4, ...times };
    const watcher = { name: '1', key: '/corral-check', recursive: true, changes: [] };
    const history: History = {
      operations,
      marks,
      holds: [hold],
      watchers: [{ ...watcher, from: 1, until: 99 }],
    };
    const judgement = judge(history);
    const page = writeFolder(folder, { history, judgement, meta: {}, repeat: 'corral' });
    const read = judge((await readFolder(folder)).history);

    expect(judgement).toMatchObject({
      verdict: 'violation',
      linearizable: { kind: 'linearizable' },
    });
    expect(reasonOf(read)).toBe(reasonOf(judgement));
    expect(reasonOf(judgement)).toMatch(/^watcher 1 missed/);
    expect(readFileSync(page, 'utf8')).toMatch(/✗<\/b> Watcher 1 missed.*✗<\/b> Client 1 wrote/s);
  });

  it('rejects a non-empty or uncreatable directory, and an unreadable history', async () => {
    const folder = newFolder();
    checkEmpty(folder);
    writeFileSync(join(folder, 'history.ndjson'), 'x\n');

    expect(() => checkEmpty(folder)).toThrow(/is not empty \(it contains history.ndjson\)/);
    for (const place of [join(folder, 'history.ndjson/x'), '/proc/x/y']) {
      expect(() => checkEmpty(place)).toThrow(/cannot create the results directory/);
    }
    checkEmpty(join(folder, 'a/b'));
    expect(readdirSync(folder)).toEqual(['history.ndjson']);
    await expect(readFolder(folder)).rejects.toThrow(
      /history.ndjson is not a valid history: line 1: /,
    );
    await expect(readFolder(`${folder}/none`)).rejects.toThrow(/cannot be read: ENOENT/);
  });
});
