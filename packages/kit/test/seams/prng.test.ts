// Tests that seeded streams are reproducible, evenly distributed and independent by label.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { randomPrng, seededPrng } from '../../src/seams/prng.js';

/** The reference implementation of xoshiro128**, using bigints. */
function referenceXoshiro(state: [bigint, bigint, bigint, bigint]): () => bigint {
  const mask = 0xffff_ffffn;
  const rotate = (value: bigint, bits: bigint): bigint =>
    ((value << bits) | (value >> (32n - bits))) & mask;
  return () => {
    const result = (rotate((state[1] * 5n) & mask, 7n) * 9n) & mask;
    const shifted = (state[1] << 9n) & mask;
    state[2] ^= state[0];
    state[3] ^= state[1];
    state[1] ^= state[2];
    state[0] ^= state[3];
    state[2] ^= shifted;
    state[3] = rotate(state[3], 11n);
    return result;
  };
}

/** The first four outputs of splitmix32, using bigints. */
function referenceSplitmix(seed: bigint): bigint[] {
  const mask = 0xffff_ffffn;
  return [1n, 2n, 3n, 4n].map((round) => {
    let mixed = (seed + round * 0x9e3779b9n) & mask;
    mixed = ((mixed ^ (mixed >> 16n)) * 0x21f0aaadn) & mask;
    mixed = ((mixed ^ (mixed >> 15n)) * 0x735a2d97n) & mask;
    return mixed ^ (mixed >> 15n);
  });
}

describe('seededPrng', () => {
  it('matches xoshiro128** seeded by splitmix32, for any 32-bit seed', async () => {
    await fc.assert(
      fc.property(fc.nat(0xffff_ffff), (seed) => {
        const next = referenceXoshiro(
          referenceSplitmix(BigInt(seed)) as [bigint, bigint, bigint, bigint],
        );
        const prng = seededPrng(seed);

        for (let i = 0; i < 20; i += 1) {
          expect(prng.next() * 4_294_967_296).toBe(Number(next()));
        }
      }),
      { numRuns: 50 },
    );
  });

  it('produces the same numbers as all earlier versions', () => {
    const prng = seededPrng(1);
    const numbers = [1, 2, 3, 4].map(() => prng.below(1_000_000));
    expect(numbers).toEqual([91_569, 506_197, 888_192, 487_255]);
    expect(prng.fork('x').below(1_000_000)).toBe(875_689);
  });

  it('stays below the limit and covers a small range evenly', () => {
    const prng = seededPrng(42);
    const counts = new Array<number>(8).fill(0);

    for (let i = 0; i < 16_000; i += 1) counts[prng.below(8)]! += 1;

    expect(counts).toHaveLength(8);
    expect(Math.min(...counts)).toBeGreaterThan(1_850);
    expect(Math.max(...counts)).toBeLessThan(2_150);
  });
});

describe('Prng.fork', () => {
  it('depends only on the seed and label, not on earlier draws', () => {
    const unused = seededPrng(5);
    const used = seededPrng(5);
    for (let i = 0; i < 100; i += 1) used.next();

    expect(used.fork('disk').next()).toBe(unused.fork('disk').next());
  });

  it('produces different streams for different labels and seeds', () => {
    const firstValues = [1, 2, 3].flatMap((seed) =>
      ['', 'disk', 'disc', 'network'].map((label) => seededPrng(seed).fork(label).next()),
    );

    expect(new Set(firstValues).size).toBe(12);
  });

  it('does not advance the parent stream', () => {
    const forked = seededPrng(9);
    forked.fork('x').next();

    expect(forked.next()).toBe(seededPrng(9).next());
  });
});

it('seeds each randomPrng stream differently', () => {
  const firstValues = Array.from({ length: 8 }, () => randomPrng().next());

  expect(new Set(firstValues).size).toBeGreaterThan(6);
});
