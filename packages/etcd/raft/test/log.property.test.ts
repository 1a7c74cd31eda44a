// Compares `Log` with a naive model, an array that keeps every entry. fast-check prints the seed on
// failure.
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Log } from '../src/log.js';
import type { Entry } from '../src/index.js';
import { entry } from './support/harness.js';

/** A naive log that never discards entries. Compaction only advances `first`, the first visible index. */
class Model {
  entries: Entry[] = [];
  first = 1;
  commit = 0;
  submitted = 0;
  stable = 0;
  snapshotIndex = 0;
  snapshotTerm = 0;

  get last(): number {
    return this.entries.length;
  }

  term(index: number): number | undefined {
    if (index === 0) return this.first === 1 ? 0 : undefined;
    if (index === this.snapshotIndex) return this.snapshotTerm;
    if (index < this.first - 1) return undefined;
    return this.entries[index - 1]?.term;
  }
}

type Step =
  | { readonly kind: 'append'; readonly count: number; readonly newTerm: boolean }
  | { readonly kind: 'replace'; readonly back: number }
  | { readonly kind: 'take' | 'save' | 'commit' | 'restore' }
  | { readonly kind: 'compact'; readonly keep: number };

const stepsArbitrary = fc.array(
  fc.oneof(
    fc.record({
      kind: fc.constant('append' as const),
      count: fc.integer({ min: 1, max: 4 }),
      newTerm: fc.boolean(),
    }),
    fc.record({ kind: fc.constant('replace' as const), back: fc.integer({ min: 0, max: 4 }) }),
    fc.record({ kind: fc.constantFrom('take' as const, 'save', 'commit', 'restore') }),
    fc.record({ kind: fc.constant('compact' as const), keep: fc.integer({ min: 0, max: 4 }) }),
  ),
  { maxLength: 60 },
) as fc.Arbitrary<readonly Step[]>;

function applyStep(log: Log, model: Model, step: Step, term: number): void {
  const push = (): void => {
    const newEntry = entry(model.last + 1, term);
    log.push(newEntry);
    model.entries.push(newEntry);
  };
  switch (step.kind) {
    case 'append':
      for (let i = 0; i < step.count; i += 1) push();
      break;
    case 'replace': {
      const index = Math.max(model.commit + 1, model.last - step.back);
      if (index > model.last) return;
      log.truncateFrom(index, model.commit);
      model.entries.length = index - 1;
      model.submitted = Math.min(model.submitted, index - 1);
      model.stable = Math.min(model.stable, index - 1);
      push();
      break;
    }
    case 'take':
      expect(log.takeUnsubmitted()).toEqual(model.entries.slice(model.submitted));
      model.submitted = model.last;
      break;
    case 'save':
      log.markStable(model.submitted);
      model.stable = model.submitted;
      break;
    case 'commit':
      model.commit = Math.max(model.commit, model.stable - 2);
      break;
    case 'restore': {
      const index = model.last + 3;
      log.restore({ index, term, voters: ['a'] });
      while (model.entries.length < index) model.entries.push(entry(model.last + 1, term));
      Object.assign(model, { first: index + 1, submitted: index, stable: index, commit: index });
      Object.assign(model, { snapshotIndex: index, snapshotTerm: term });
      break;
    }
    case 'compact': {
      const index = model.commit;
      const commitTerm = model.term(index);
      if (index <= model.snapshotIndex || commitTerm === undefined) return;
      log.compact({ index, term: commitTerm, voters: ['a'] }, index - step.keep + 1);
      model.first = Math.max(model.first, index - step.keep + 1);
      Object.assign(model, { snapshotIndex: index, snapshotTerm: commitTerm });
      break;
    }
    default:
      step satisfies never;
  }
}

function expectMatchesModel(log: Log, model: Model): void {
  expect([log.firstIndex, log.lastIndex, log.stableIndex, log.submittedIndex]).toEqual([
    model.first,
    model.last,
    model.stable,
    model.submitted,
  ]);
  for (let index = 0; index <= model.last + 2; index += 1) {
    // `expect` would take most of the test's time here.
    assert.equal(log.term(index), model.term(index), `term of ${index}`);
    const expectedEntry = index >= model.first ? model.entries[index - 1] : undefined;
    assert.equal(log.at(index), expectedEntry, `entry ${index}`);
  }
  const heldEntries = model.entries.slice(model.first - 1);
  expect(log.slice(model.first, Infinity)).toEqual(heldEntries);
  // Entries without data count as 16 bytes each.
  if (heldEntries.length > 0) expect(log.slice(model.first, 40).length).toBeLessThan(3);
}

describe('Log', () => {
  it('matches a naive array model', async () => {
    await fc.assert(
      fc.property(stepsArbitrary, (stepList) => {
        const log = new Log(undefined, []);
        const model = new Model();
        let term = 1;
        for (const step of stepList) {
          if (step.kind === 'replace' || (step.kind === 'append' && step.newTerm)) term += 1;
          applyStep(log, model, step, term);
          expectMatchesModel(log, model);
        }
      }),
      { numRuns: 1_000 },
    );
  });

  it('finds the same index in lastIndexWithTermAtMost as a linear search', async () => {
    const terms = fc.array(fc.integer({ min: 0, max: 3 }), { maxLength: 20 });
    const query = fc.record({ index: fc.nat(25), term: fc.nat(12) });
    await fc.assert(
      fc.property(terms, query, (termIncrements, { index, term }) => {
        let currentTerm = 1;
        const entries = termIncrements.map((increment, i) =>
          entry(i + 1, (currentTerm += increment)),
        );
        const expected = entries
          .filter((candidate) => candidate.index <= index && candidate.term <= term)
          .at(-1);

        const actual = new Log(undefined, entries).lastIndexWithTermAtMost(index, term);

        expect(actual).toBe(expected?.index ?? 0);
      }),
      { numRuns: 2_000 },
    );
  });

  it('throws when asked to truncate committed entries', () => {
    const log = new Log(undefined, [entry(1, 1), entry(2, 1)]);

    expect(() => log.truncateFrom(2, 2)).toThrow(/entry 2 is committed/);
  });
});
