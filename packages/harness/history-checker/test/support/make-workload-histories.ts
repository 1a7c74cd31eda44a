// Generates set and lock histories that are correct by construction.
import type { Prng } from '@corral/kit';
import type { History, LockAttempt, Operation, Outcome } from '../../src/index.js';

const addOutcomes: readonly Outcome[] = [
  { kind: 'ok', node: undefined, previous: undefined },
  { kind: 'unknown' },
  { kind: 'not-taken' },
];

/** Adds fewer than 1,000 IDs, with each outcome at least twice. The final read has about half of the indeterminate ones. */
export function makeSetHistory(random: Prng): History {
  const operations = Array.from({ length: 6 + random.below(50) }, (_, i): Operation => {
    const key = String(i + 1);
    const outcome = addOutcomes[i < 6 ? i % 3 : random.below(3)]!;
    const times = { invokedAt: i, returnedAt: i + random.below(10) };
    return { client: i, key, action: { kind: 'create', value: key }, ...times, outcome };
  });
  const stored = operations.filter(
    ({ outcome }) => outcome.kind === 'ok' || (outcome.kind === 'unknown' && random.below(2) === 0),
  );
  return {
    operations,
    marks: [],
    set: { finalRead: shuffle(stored, random).map(({ key }) => key) },
  };
}

/**
 * Returns the attempts on two locks, in random order. A client may give up while it waits, hold the
 * lock without writing, or let its lease expire as early or as late as is allowed.
 */
export function makeLockAttempts(random: Prng): readonly LockAttempt[] {
  const attempts = ['/lock0', '/lock1'].flatMap((lock, lockNumber) => {
    let revision = 100;
    return Array.from({ length: 12 }, (_, i): LockAttempt => {
      const [ttl, renewedAt] = [2_000, i * 1_000];
      const leftAt = renewedAt + random.below(100);
      const expiry = {
        seenAt: leftAt + ttl + random.below(2) * 10_000,
        goneAt: renewedAt + ttl + random.below(2) * 20_000,
      };
      const lease = {
        ttl,
        renewedAt,
        leftAt,
        ...(random.below(2) === 0 ? { seenAt: leftAt } : expiry),
      };
      const attempt = { client: 100 * lockNumber + i, lock, createRevision: i + 1, ...lease };
      if (i % 2 === 1 && random.below(2) === 0) return attempt;
      const heldFrom = revision;
      const lastWrite = heldFrom + 1 + random.below(3);
      revision = lastWrite + random.below(3);
      return {
        ...attempt,
        heldFrom,
        goneFrom: revision,
        ...(random.below(4) === 0 ? {} : { lastWrite }),
      };
    });
  });
  return shuffle(attempts, random);
}

function shuffle<T>(items: readonly T[], random: Prng): T[] {
  return items
    .map((item) => ({ item, rank: random.next() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);
}
