// Tests `ReplayedEntries`, using a plain array of entries as the reference model.
import { seededPrng } from '@corral/kit';
import type { Entry } from '@corral/raft';
import { expect, it } from 'vitest';
import { ReplayedEntries } from '../../src/disk/replayed-entries.js';
import { encodeEntries } from '../../src/disk/entry-codec.js';
import { entries } from '../support/disk/entries.js';

it('matches a plain array under random overwrites and resets', () => {
  for (let seed = 1; seed <= 60; seed += 1) {
    const prng = seededPrng(seed);
    let baseIndex = prng.below(5);
    const logged = new ReplayedEntries(baseIndex);
    let model: Entry[] = [];
    for (let term = 1; term <= 20; term += 1) {
      if (prng.below(10) === 0) {
        baseIndex = logged.lastIndex + prng.below(5);
        logged.reset(baseIndex);
        model = [];
      }
      const lastIndex = model.at(-1)?.index ?? baseIndex;
      const firstIndex = Math.max(1, lastIndex + 1 - prng.below(8));
      const added = entries(firstIndex, firstIndex + prng.below(6), term);
      logged.add(encodeEntries(added));
      model = [...model.filter(({ index }) => index < firstIndex), ...added];
      model = model.filter(({ index }) => index > baseIndex);

      const afterIndex = baseIndex + prng.below(10) - 3;
      expect(logged.lastIndex, `seed ${seed}`).toBe(model.at(-1)?.index ?? baseIndex);
      expect(logged.after(afterIndex), `seed ${seed}`).toEqual(
        model.filter(({ index }) => index > afterIndex),
      );
    }
  }
});

it('returns all entries after an index, and earlier ones only within the limits', () => {
  const logged = new ReplayedEntries(0);
  const blocks = [1, 3, 5, 7, 9].map((firstIndex) =>
    encodeEntries(entries(firstIndex, firstIndex + 1, 1)),
  );
  for (const block of blocks) logged.add(block);
  const bytesMax = 2 * (blocks[0]?.length ?? 0);
  const firstIndexWith = (limits: { entriesMax: number; bytesMax: number }): number | undefined =>
    logged.after(8, limits)[0]?.index;

  expect(firstIndexWith({ entriesMax: 100, bytesMax: 1e6 })).toBe(1);
  expect(firstIndexWith({ entriesMax: 3, bytesMax: 1e6 })).toBe(6);
  expect(firstIndexWith({ entriesMax: 100, bytesMax })).toBe(5);
  expect(firstIndexWith({ entriesMax: 100, bytesMax: 0 })).toBe(9);
  expect(logged.after(8, { entriesMax: 0, bytesMax: 0 })).toEqual(entries(9, 10, 1));
});

it('omits entries that a conflict or a snapshot replaced', () => {
  const logged = new ReplayedEntries(0);
  for (const firstIndex of [1, 3, 5])
    logged.add(encodeEntries(entries(firstIndex, firstIndex + 1, 1)));

  logged.add(encodeEntries(entries(2, 4, 2)));
  expect(logged.after(0)).toEqual([...entries(1, 1, 1), ...entries(2, 4, 2)]);

  logged.reset(3);
  expect(logged.after(0)).toEqual([]);
  logged.add(encodeEntries(entries(4, 4, 3)));
  expect(logged.after(0)).toEqual(entries(4, 4, 3));
});

it('rejects a block that would leave a gap', () => {
  const logged = new ReplayedEntries(7);
  expect(() => logged.add(encodeEntries(entries(9, 9, 1)))).toThrow('entry 9 does not follow 7');
  logged.add(encodeEntries(entries(8, 9, 1)));

  expect(() => logged.add(encodeEntries(entries(11, 11, 1)))).toThrow('entry 11 does not follow 9');
  expect(logged.lastIndex).toBe(9);
  logged.reset(20);
  expect(() => logged.add(encodeEntries(entries(22, 22, 1)))).toThrow('does not follow 20');
});

it.each([
  ['copies blocks out of a segment that is mostly unused', 10_000, false],
  ['keeps blocks as views into a segment that is mostly used', 100, true],
])('%s', (_scenario, unusedBytes, isKept) => {
  const blocks = [entries(1, 3, 1), entries(4, 6, 1)].map(encodeEntries);
  const content = Buffer.concat(blocks);
  const segment = Buffer.alloc(content.length + unusedBytes);
  segment.set(content);
  const logged = new ReplayedEntries(0);
  let offset = 0;
  for (const { length } of blocks) logged.add(segment.subarray(offset, (offset += length)));

  const [first] = logged.after(0);

  expect(first?.data.buffer === segment.buffer).toBe(isKept);
});

it('decodes only the needed blocks, and does not re-encode their entries', () => {
  const logged = new ReplayedEntries(0);
  const oldBlock = Buffer.from(encodeEntries(entries(1, 3, 1)));
  for (const block of [oldBlock, encodeEntries(entries(4, 6, 1))]) logged.add(block);
  oldBlock.fill(0xff);

  const result = logged.after(3, { entriesMax: 0, bytesMax: 1e6 });

  expect(result).toEqual(entries(4, 6, 1));
  // The entry's data is a view into the cached block, after the block and entry headers (25 bytes).
  expect(encodeEntries(result).byteOffset + 25).toBe(result[0]?.data.byteOffset);
});
