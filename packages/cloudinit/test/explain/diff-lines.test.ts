// Tests that applying the hunks of a diff to the first text yields the second.
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { diffLines } from '../../src/explain/diff-lines.js';

/** Applies hunks like patch(1). Throws if a context or removed line does not match `before`. */
function applyHunks(before: readonly string[], hunks: readonly string[]): readonly string[] {
  const after: string[] = [];
  let index = 0;
  for (const line of hunks) {
    const [, oldStart, count = '1', newStart] =
      /^@@ -(\d+)(?:,(\d+))? \+(\d+)(?:,\d+)? @@$/.exec(line) ?? [];
    if (oldStart !== undefined) {
      const hunkStart = Number(oldStart) - (count === '0' ? 0 : 1);
      after.push(...before.slice(index, hunkStart));
      index = hunkStart;
      expect(after.length + (line.endsWith(',0 @@') ? 0 : 1)).toBe(Number(newStart));
    } else if (line.startsWith('+')) after.push(line.slice(1));
    else {
      expect(before[index]).toBe(line.slice(1));
      index += 1;
      if (line.startsWith(' ')) after.push(line.slice(1));
    }
  }
  return [...after, ...before.slice(index)];
}

it('produces hunks that transform any text into any other', async () => {
  const text = fc.array(fc.constantFrom('a', 'b', 'c', ''), { maxLength: 30 });
  await fc.assert(
    fc.property(text, text, (before, after) => {
      const hunks = diffLines(before, after);
      expect(applyHunks(before, hunks)).toEqual(after);
      expect(hunks.length === 0).toBe(
        before.join('\n') === after.join('\n') && before.length === after.length,
      );
    }),
    { numRuns: Number(process.env['CORRAL_RUNS'] ?? 500) },
  );
});

it('produces valid hunks for texts that are too long for a minimal diff', () => {
  const before = Array.from({ length: 5000 }, (_, i) => `a${i}`);
  const after = ['first', ...before.map((line, i) => (i % 2 === 0 ? line : `b${i}`))];

  expect(applyHunks(before, diffLines(before, after))).toEqual(after);
});
