// Tests which mutations are generated for a source, and that each can be activated on its own.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInThisContext } from 'node:vm';
import { describe, expect, it } from 'vitest';
import {
  mutationKey,
  readAccepted,
  readAllAccepted,
  formatMutation,
} from '../src/survivors/accepted.js';
import { instrument, addStepCounters } from '../src/survivors/instrument.js';
import { StepLimitError, MutationSwitch } from '../src/survivors/mutation-switch.js';
import { repoRoot } from '../src/trial/plant.js';

/** Runs a JavaScript function unmodified and with each mutation that it reaches, and returns the results. */
function runWithMutations(source: string, ...args: readonly unknown[]): Record<string, unknown> {
  const { code, mutations } = instrument(source, 1);
  const mutationSwitch = new MutationSwitch();
  const factory = runInThisContext(`($mutation) => ${addStepCounters(code)}`) as (
    mutationSwitch: MutationSwitch,
  ) => (...args: readonly unknown[]) => unknown;
  const run = factory(mutationSwitch);
  const runWith = (id: number): unknown => {
    mutationSwitch.start(id, 1_000);
    try {
      return run(...structuredClone(args));
    } catch (error) {
      return error instanceof StepLimitError ? 'endless' : 'error';
    }
  };
  const unchanged = runWith(0);
  const reached = new Set(mutationSwitch.reached.keys());
  const reachedMutations = mutations.filter(({ id }) => reached.has(id));
  const results = reachedMutations.map((mutation) => [
    formatMutation({ file: '', ...mutation }),
    runWith(mutation.id),
  ]);
  return { unchanged, ...(Object.fromEntries(results) as Record<string, unknown>) };
}

describe('instrument', () => {
  it('mutates conditions, boundaries, numbers and statements', () => {
    const source = `(log) => {
      if (log.commit < 5) log.commit += 1;
      return log.commit;
    }`;

    expect(runWithMutations(source, { commit: 4, last: 9 })).toEqual({
      unchanged: 5,
      'log.commit < 5 -> true': 5,
      'log.commit < 5 -> false': 4,
      'log.commit < 5 -> log.commit <= 5': 5,
      'log.commit += 1; -> nothing': 4,
      'log.commit -> log.commit + 1': 6,
      'log.commit -> log.commit - 1': 4,
    });
  });

  it('replaces a numeric property with another property of the same object', () => {
    const source = '({ log, last }) => { const all = log.last; return { index: log.commit }; }';

    expect(runWithMutations(source, { log: { commit: 4, last: 9 } })).toMatchObject({
      unchanged: { index: 4 },
      'log.commit -> another number of log': { index: 9 },
    });
  });

  it("does not trigger a getter's own mutations when it reads the getter as a replacement value", () => {
    const source = `(given) => {
      const log = { commit: given, get last() { return log.commit + 5; } };
      const [a, b, c] = [Number(log.commit), Number(log.last), Number(log.commit)];
      return a + b - c;
    }`;

    const results = runWithMutations(source, 4);

    expect(results).toMatchObject({ unchanged: 9, 'a + b - c -> a + b + c': 17 });
    expect(Object.values(results)).not.toContain('endless');
  });

  it('stops a loop that a mutation has made infinite', () => {
    const source = '(n) => { let i = 0; while (i < n) { i += 1; } return i; }';

    expect(runWithMutations(source, 3)).toMatchObject({
      'i < n -> true': 'endless',
      'i += 1; -> nothing': 'endless',
    });
  });

  it('skips log calls, thrown errors and module-level code', () => {
    const source = `const size = 1 + 1;
      function f(log) { log.warn(size + 1); throw new Error(String(size + 1)); }`;

    expect(instrument(source, 1).mutations).toEqual([]);
  });
});

it('identifies an accepted surviving mutant by the text of its source line', () => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-accepted-'));
  try {
    const file = join(dir, 'accepted.txt');
    writeFileSync(
      file,
      '# why\n\na.ts:3, 17\n  return a < b;\n    a < b -> a <= b\n      They\n      differ.\n',
    );
    const mutation = { file: 'a.ts', lineText: 'return a < b;', from: 'a < b', to: 'a <= b' };

    expect(readAccepted(file)).toEqual([
      { key: mutationKey(mutation), file: 'a.ts', reason: 'They differ.' },
    ]);
  } finally {
    rmSync(dir, { recursive: true });
  }
});

it('finds the quoted line of every accepted surviving mutant in its source file', () => {
  const accepted = readAllAccepted(join(repoRoot, 'packages/testing/mutants/accepted-survivors'));

  const outdated = accepted.filter(({ file, key }) => {
    const lines = readFileSync(join(repoRoot, file), 'utf8').split('\n');
    return !lines.some((line) => line.trim() === key.split('\n')[1]);
  });

  expect(accepted.length).toBeGreaterThan(0);
  expect(outdated.map(({ key }) => key)).toEqual([]);
});
