// Compares the quorum arithmetic with a brute-force search over all subsets. Set CORRAL_SEED to
// repeat a run.
import { randomInt } from 'node:crypto';
import { seededPrng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { majorityIndex, quorumSize, tallyVotes } from '../src/quorum.js';

const seed = Number(process.env['CORRAL_SEED'] ?? randomInt(2 ** 31));
const configurations = 50_000;

/** Returns every subset with more than half of the members, as a bit mask. */
function listMajorities(size: number): number[] {
  const subsets = Array.from({ length: 2 ** size }, (_, bits) => bits);
  return subsets.filter((bits) => 2 * countBits(bits) > size);
}

function countBits(bits: number): number {
  let count = 0;
  for (let rest = bits; rest > 0; rest >>= 1) count += rest & 1;
  return count;
}

const majoritiesBySize = Array.from({ length: 8 }, (_, size) => listMajorities(size));

describe(`quorum arithmetic versus brute force (seed ${seed})`, () => {
  it(`computes the majority index for ${configurations} configurations`, () => {
    const prng = seededPrng(seed);
    for (let n = 0; n < configurations; n += 1) {
      const matches = Array.from({ length: prng.below(8) }, () => prng.below(6));
      // The highest index that every member of some majority has reached.
      let best = 0;
      for (const bits of majoritiesBySize[matches.length]!) {
        const memberMatches = matches.filter((_, i) => (bits >> i) & 1);
        best = Math.max(best, Math.min(...memberMatches));
      }

      const index = majorityIndex(matches);

      if (index !== best) expect({ matches, index }).toEqual({ matches, index: best });
    }
  });

  it(`tallies the votes for ${configurations} configurations`, () => {
    const prng = seededPrng(seed).fork('votes');
    const results = new Set<string>();
    for (let n = 0; n < configurations; n += 1) {
      const voters = Array.from({ length: prng.below(8) }, (_, i) => i);
      const votes = new Map<number, boolean>();
      for (const id of [...voters, 100, 101]) {
        if (prng.next() < 0.7) votes.set(id, prng.next() < 0.5);
      }
      const everyMember = (bits: number, predicate: (id: number) => boolean): boolean =>
        voters.every((id, i) => ((bits >> i) & 1) === 0 || predicate(id));
      const majorities = majoritiesBySize[voters.length]!;
      const won = majorities.some((bits) => everyMember(bits, (id) => votes.get(id) === true));
      const canStillWin = majorities.some((bits) =>
        everyMember(bits, (id) => votes.get(id) !== false),
      );
      const expected = won ? 'won' : canStillWin ? 'open' : 'lost';

      const tally = tallyVotes(voters, votes);

      results.add(tally);
      if (tally !== expected) expect({ voters, votes, tally }).toEqual({ tally: expected });
    }
    expect([...results].sort()).toEqual(['lost', 'open', 'won']);
  });

  it('makes any two majorities overlap, also across cluster sizes that differ by one', () => {
    for (let size = 1; size < 100; size += 1) {
      expect(2 * quorumSize(size)).toBeGreaterThan(size);
      expect(quorumSize(size) + quorumSize(size + 1)).toBeGreaterThan(size + 1);
    }
  });
});
